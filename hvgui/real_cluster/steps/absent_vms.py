"""Finds the VMs that aren't up when Shut down and change would stop another one.

The journal only says which VMs to ask about, and which ones a step is about to stop. The latest reading says the rest.
"""

from __future__ import annotations

import enum
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import VmReading
from hvgui.exchange.recording.step_records import (
    INTERRUPTING_KINDS,
    RealStepKind,
    RealStepState,
    StepCause,
    StepGoal,
)
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.boot_watch import MAX_DOWNTIME_MS, BootWatch
from hvgui.real_cluster.steps.step_list import ExecutedStep, may_still_shut_down, unended_steps

_RECENT_MS = 3_600_000
_STARTING_KINDS = (RealStepKind.START, RealStepKind.RESUME_VM)


class Prospect(enum.Enum):
    """Whether a VM that isn't up is worth waiting for."""

    COMING_UP = enum.auto()
    MAY_RETURN = enum.auto()
    """A running sequence waits for it. A confirmation names it at once, because the user is there to decide."""
    STAYS_DOWN = enum.auto()


class AbsentVm(NamedTuple):
    """A VM that isn't up, or is about to stop."""

    id: str
    name: str
    condition: str
    """The words that complete "The VM is ..."."""
    prospect: Prospect

    @property
    def wait_sentence(self) -> str:
        """The sentence that is shown while something waits for it."""
        return f"hvgui waits until {self.name} is up. It's {self.condition}."


class VmPresence:
    """Which VMs are up, as of one reading. VMs are given by Hyper-V's IDs."""

    def __init__(self, steps: Sequence[ExecutedStep], update: Update, boots: BootWatch) -> None:
        self._update = update
        self._now_ms = update.reading.time_ms
        self._boots = boots
        self._vms = {vm.id: vm for vm in update.reading.vms}
        self._unended = unended_steps(steps)
        self._had_heartbeat: dict[str, bool] = {}
        self.last_steps: dict[str, ExecutedStep] = {}
        """The last step that has stopped or started each VM, or has changed it in between."""
        self.interrupted: dict[str, ExecutedStep] = {}
        """The step at which a sequence has left each VM off, unless a later one has started it."""
        self.stopping_ids: set[str] = set()
        """The VMs whose guests were asked to shut down, and may yet do so."""
        for step in filter(_concerns_power, steps):
            self._note(step)

    def _note(self, step: ExecutedStep) -> None:
        vm_id = step.sent.goal.vm
        self.last_steps[vm_id] = step
        if step.sent.interrupts_vm:
            self._had_heartbeat[vm_id] = step.sent.had_heartbeat
        if step.sent.goal.kind is RealStepKind.START and step.state is RealStepState.DONE:
            self.stopping_ids.discard(vm_id)
            self.interrupted.pop(vm_id, None)
        if may_still_shut_down(step, self._update.reading):
            self.stopping_ids.add(vm_id)
        if step.sent.place is not None and step.offers_start:
            self.interrupted[vm_id] = step

    def is_listed(self, vm_id: str) -> bool:
        """Return whether the reading has a VM at all."""
        return vm_id in self._vms

    def is_busy(self, vm_id: str) -> bool:
        """Return whether a step on a VM hasn't ended."""
        return any(step.sent.goal.vm == vm_id for step in self._unended)

    def expects_heartbeat(self, vm_id: str) -> bool:
        """Return whether a VM would only count as up with a heartbeat, if it were stopped now."""
        vm = self._vms.get(vm_id)
        had_heartbeat = self._had_heartbeat.get(vm_id, False)
        return vm is not None and self._boots.expects_heartbeat(vm, self._now_ms, had_heartbeat=had_heartbeat)

    def find_absent(self, selected_ids: Collection[str], own_step_ids: Collection[str] = ()) -> list[AbsentVm]:
        """Ask about the selected VMs, and about those of other steps. `own_step_ids` are those of who is asking."""
        other_steps = (step for step in self._unended if step.sent.id not in own_step_ids)
        planned: dict[str, list[RealStepKind]] = {}
        for goal in (goal for step in other_steps for goal in _list_pending_goals(step)):
            planned.setdefault(goal.vm, []).append(goal.kind)
        ids_of_steps = set(self.stopping_ids)
        ids_of_steps.update(vm_id for vm_id, step in self.interrupted.items() if step.has_open_failure)
        ids_of_steps.update(vm_id for vm_id, step in self.last_steps.items() if self._still_matters(step))
        ids_of_steps.update(vm_id for vm_id, kinds in planned.items() if set(kinds).intersection(INTERRUPTING_KINDS))
        # The VM of an earlier step may have been deleted since.
        asked_ids = {*selected_ids, *filter(self.is_listed, ids_of_steps)}
        judged = (self._judge(vm_id, planned.get(vm_id, ())) for vm_id in asked_ids)
        return sorted(filter(None, judged), key=lambda absent: (absent.name, absent.id))

    def as_read(self, vm_id: str) -> AbsentVm | None:
        """Return what the reading alone has against a VM. None: it's up."""
        vm = self._vms.get(vm_id)
        if vm is None:
            return self._absent(vm_id, "missing from the last poll", Prospect.MAY_RETURN)
        is_silent = any(node.silence and node.name == vm.node for node in self._update.reading.nodes)
        if vm.state is None or vm.is_last_known or is_silent:
            return self._absent(vm_id, "on a node that doesn't answer", Prospect.MAY_RETURN)
        if vm.state is not VmState.RUNNING:
            return self._absent(vm_id, label(vm.state), _prospect_of_state(vm))
        boot_seconds = self._update.record.profile.timings.boot_seconds
        had_heartbeat = self._had_heartbeat.get(vm_id, False)
        condition = self._boots.why_not_up(vm, self._now_ms, boot_seconds, had_heartbeat=had_heartbeat)
        if not condition:
            return None
        is_overdue = self._boots.uptime_ms(vm, self._now_ms) > MAX_DOWNTIME_MS
        return self._absent(vm_id, condition, Prospect.MAY_RETURN if is_overdue else Prospect.COMING_UP)

    def _still_matters(self, step: ExecutedStep) -> bool:
        if step.is_open or (step.has_open_failure and (step.offers_start or step.sent.place is not None)):
            return True
        vm = self._vms.get(step.sent.goal.vm)
        is_off = vm is not None and vm.state is not None and not vm.state.holds_memory
        if step.closing is not None and step.closing.is_dismissed and is_off:
            return False
        # A failure is closed when its VM runs again, whoever has started it.
        return self._now_ms - (step.closing or step.end or step.sent).time_ms <= _RECENT_MS

    def _judge(self, vm_id: str, planned_kinds: Sequence[RealStepKind]) -> AbsentVm | None:
        """`planned_kinds` are those of the other steps on the VM that are open, or yet to be sent."""
        absent = self.as_read(vm_id)
        will_stop = any(kind in INTERRUPTING_KINDS for kind in planned_kinds)
        will_start = any(kind in (*_STARTING_KINDS, RealStepKind.RESET) for kind in planned_kinds)
        is_down = absent is not None and absent.prospect is Prospect.STAYS_DOWN
        if will_stop and will_start:
            return self._absent(vm_id, "being restarted by other steps", Prospect.MAY_RETURN)
        if is_down and will_start:
            return self._absent(vm_id, "about to be started", Prospect.COMING_UP)
        if not is_down and (will_stop or vm_id in self.stopping_ids):
            return self._absent(vm_id, "expected to stop because of an earlier step", Prospect.STAYS_DOWN)
        return absent

    def _absent(self, vm_id: str, condition: str, prospect: Prospect) -> AbsentVm:
        read_name = self._vms[vm_id].name if self.is_listed(vm_id) else ""
        known_names = (vm.name for vm in self._update.configuration.vms if vm.guid.lower() == vm_id)
        return AbsentVm(vm_id, read_name or next(known_names, "a VM"), condition, prospect)


def _concerns_power(step: ExecutedStep) -> bool:
    sent = step.sent
    if sent.place is not None and sent.place.restarts_vm and not sent.stops_vm:
        return True
    was_sent = step.end is None or step.end.cause is not StepCause.NOT_SENT
    return was_sent and (sent.interrupts_vm or sent.goal.kind in _STARTING_KINDS)


def _list_pending_goals(step: ExecutedStep) -> Iterator[StepGoal]:
    if step.is_open:
        yield step.sent.goal
    if step.expects_next and step.sent.place is not None:
        yield from step.sent.place.later_goals


def _prospect_of_state(vm: VmReading) -> Prospect:
    awaits_failover = vm.state is VmState.CRITICAL and not vm.is_left_failed
    if awaits_failover or vm.state in (VmState.STARTING, VmState.RESTORING):
        return Prospect.COMING_UP
    # Hyper-V resumes such a VM by itself when its storage is back.
    return Prospect.MAY_RETURN if vm.state is VmState.PAUSED_CRITICAL else Prospect.STAYS_DOWN
