"""Finds the VMs that aren't up when steps would stop another one.

The latest reading says that. The journal only adds what other steps are about to do, and which VMs they have left off.
"""

import enum
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.recording.live_readings import VmReading
from hvgui.exchange.recording.step_records import (
    INTERRUPTING_KINDS,
    RealStepKind,
    RealStepState,
    StepCause,
    StepGoal,
)
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, may_still_shut_down, unended_steps
from hvgui.real_cluster.steps.readings.boot_watch import BootWatch, GuestTime, has_heartbeat
from hvgui.real_cluster.steps.readings.vm_facts import SAME_START_MS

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
    is_certain: bool = True
    """False: it may be up, but the reading doesn't show that."""

    @property
    def wait_sentence(self) -> str:
        """The sentence that is shown while something waits for it."""
        return f"hvgui waits until {self.name} is up. It's {self.condition}."


class VmPresence:
    """Which VMs are up, as of one reading. VMs are given by Hyper-V's IDs."""

    def __init__(
        self,
        steps: Sequence[ExecutedStep],
        update: Update,
        boots: BootWatch,
        guest_time: GuestTime,
        own_step_ids: Collection[str],
    ) -> None:
        """`own_step_ids` are the steps of whoever is asking. What those are about to do is left out."""
        self.steps = steps
        self.guest_time = guest_time
        self._update = update
        self._now_ms = update.reading.time_ms
        self._boots = boots
        self._boot_ms = 1000 * (guest_time.seconds or update.record.profile.timings.boot_seconds)
        self._vms = {vm.id: vm for vm in update.reading.vms}
        self._unended = unended_steps(steps)
        self._planned: dict[str, list[RealStepKind]] = {}
        """The kinds of the other steps on each VM that are open, or yet to be sent."""
        other_steps = (step for step in self._unended if step.sent.id not in own_step_ids)
        for goal in (goal for step in other_steps for goal in _list_pending_goals(step)):
            self._planned.setdefault(goal.vm, []).append(goal.kind)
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
        return vm is not None and self._boots.expects_heartbeat(vm, self._now_ms)

    def list_vms_of_steps(self) -> set[str]:
        """Return the VMs that other steps are stopping or restarting, or have left off."""
        vm_ids = set(self.stopping_ids)
        vm_ids.update(vm_id for vm_id, step in self.interrupted.items() if step.has_open_failure)
        vm_ids.update(vm_id for vm_id, step in self.last_steps.items() if self._is_unfinished(step))
        vm_ids.update(vm_id for vm_id, kinds in self._planned.items() if set(kinds).intersection(INTERRUPTING_KINDS))
        # The VM of an earlier step may have been deleted since.
        return set(filter(self.is_listed, vm_ids))

    def find_absent(self, vm_ids: Iterable[str]) -> list[AbsentVm]:
        """Return those of some VMs that aren't up, or are about to stop, by name."""
        judged = map(self.judge, vm_ids)
        return sorted(filter(None, judged), key=lambda absent: (absent.name, absent.id))

    def as_read(self, vm_id: str) -> AbsentVm | None:
        """Return what the reading alone has against a VM. None: it's up."""
        vm = self._vms.get(vm_id)
        if vm is None:
            return self._absent(vm_id, "missing from the last poll", Prospect.MAY_RETURN, is_certain=False)
        is_silent = any(node.silence and node.name == vm.node for node in self._update.reading.nodes)
        if vm.state is None or vm.is_last_known or is_silent:
            return self._absent(vm_id, "on a node that doesn't answer", Prospect.MAY_RETURN, is_certain=False)
        if vm.state is not VmState.RUNNING:
            return self._absent(vm_id, label(vm.state), _prospect_of_state(vm))
        uptime_ms = self._boots.uptime_ms(vm, self._now_ms)
        prospect = Prospect.MAY_RETURN if uptime_ms > self.guest_time.limit_ms else Prospect.COMING_UP
        if self.expects_heartbeat(vm_id) and not has_heartbeat(vm):
            return self._absent(vm_id, "running without a heartbeat", prospect)
        if uptime_ms < self._boot_ms:
            return self._absent(vm_id, self._describe_boot(), prospect, is_certain=False)
        return None

    def _describe_boot(self) -> str:
        if self.guest_time.seconds:
            return f"still within the {format_seconds(self.guest_time.seconds)} that a guest needs"
        return "still within its assumed boot"

    def _is_unfinished(self, step: ExecutedStep) -> bool:
        """Return whether the VM of a step is still to come back from it."""
        if step.is_open or (step.has_open_failure and (step.offers_start or step.sent.place is not None)):
            return True
        vm = self._vms.get(step.sent.goal.vm)
        if vm is None or vm.state not in (VmState.STARTING, VmState.RUNNING):
            return False
        # A failure is closed when its VM runs again, whoever has started it.
        ended_ms = (step.closing or step.end or step.sent).time_ms
        started_ms = self._now_ms - self._boots.uptime_ms(vm, self._now_ms)
        is_boot_of_step = step.sent.time_ms - SAME_START_MS <= started_ms <= ended_ms + SAME_START_MS
        has_been_up = (self._boots.heard_ms(vm.id) or 0) >= started_ms + self._boot_ms
        return is_boot_of_step and not has_been_up

    def judge(self, vm_id: str) -> AbsentVm | None:
        """Return what the reading and the other steps have against a VM. None: it's up, and stays so."""
        planned_kinds = self._planned.get(vm_id, ())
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

    def _absent(self, vm_id: str, condition: str, prospect: Prospect, *, is_certain: bool = True) -> AbsentVm:
        read_name = self._vms[vm_id].name if self.is_listed(vm_id) else ""
        known_names = (vm.name for vm in self._update.configuration.vms if vm.guid.lower() == vm_id)
        return AbsentVm(vm_id, read_name or next(known_names, "a VM"), condition, prospect, is_certain)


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
