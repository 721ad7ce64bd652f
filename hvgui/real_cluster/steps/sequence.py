"""Steps that are confirmed together and sent one after the other, such as those of Shut down and change.

A VM that was shut down for a change is back before the next one is stopped.

What is still to be sent is only kept in memory, so no later run of hvgui can go on with it.
"""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from itertools import takewhile
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import STOPPING_KINDS, RealStepKind, RealStepState, SequencePlace, StepCause
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.boot_watch import MAX_DOWNTIME_MS, BootWatch, has_heartbeat
from hvgui.real_cluster.steps.evidence import GoalInReading
from hvgui.real_cluster.steps.journal import StepJournal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.proposal import StepProposal
from hvgui.real_cluster.steps.settling import READ_AGAIN_MS
from hvgui.real_cluster.steps.step_list import ExecutedStep

MAX_PAUSE_MS = 900_000
"""If the next step can't be checked this soon after the one before, the user no longer expects it."""
MADE_READ_ONLY = "The cluster was made read only."
STOPPED_WAITING = "Stop waiting was selected."
_STOPPED_AFTER_VM = "Stop after this VM was selected."
_LOST_CONTACT = "The connection was lost meanwhile."
_RESTARTED = "hvgui was closed or disconnected meanwhile."
_TOO_LATE = "The VM stayed busy, or its settings couldn't be read, for 15 minutes."
_WHOLE_NODE = (Topic.NODE, Topic.VMS)

SendNext = Callable[["StepSequence"], Future[str]]
"""Checks the next step of a sequence on the last reading, and sends it if it's still due.

The future may hold a LabError.
"""


class SequenceStatus(NamedTuple):
    """What the window shows of a running sequence, besides its recorded steps."""

    step_ids: tuple[str, ...]
    is_cut_short: bool = False
    """Whether nothing follows the step that is running."""
    stops_after_vm: bool = False
    awaited: str = ""
    """A sentence on what the next step waits for."""


class _Wait(NamedTuple):
    """What a step waits for: as a sentence while it does, and as a clause once it has given up."""

    sentence: str
    why_overdue: str


class StepSequence:
    """Follows one sequence. It belongs to the session's thread, but any may read `status`, or stop it."""

    def __init__(self, journal: StepJournal, boots: BootWatch, confirmed: StepProposal, last: Update) -> None:
        """`last` is the reading on which the first step is sent."""
        self.confirmed = confirmed
        self.confirmed_cluster = Cluster(last.record)
        self.step_ids = tuple(step.id for step in confirmed.every_step)
        self.why_stopped = ""
        self.is_over = False
        self._journal = journal
        self._boots = boots
        self._sent: list[StepProposal] = []
        self._waiting = list(confirmed.every_step)
        self._sending: Future[str] | None = None
        self._stops_after_vm = False
        self._awaited = ""
        self._asked_for_settings_ms = 0
        self._answered_ms = last.reading.time_ms
        self._silent_ms = 0
        """When a reading last lacked the node of the step that is running or due."""
        self._accepted_boots = set(boots.booting_since_ms) - _vms_of(self._waiting, RealStepKind.START)
        """The confirmation has warned of these VMs, so nothing waits for them."""
        self._vms_with_heartbeat: set[str] = set()
        self._note_heartbeats(last.reading)

    @property
    def status(self) -> SequenceStatus:
        """What the window shows of it."""
        return SequenceStatus(self.step_ids, bool(self.why_stopped), self._stops_after_vm, self._awaited)

    def stop(self, reason: str) -> None:
        """Send nothing more. The step that is running goes on."""
        self.why_stopped = self.why_stopped or reason

    def stop_after_vm(self) -> None:
        """Finish the steps of the VM whose turn it is, and send none for the others."""
        self._stops_after_vm = True

    @property
    def last_step(self) -> ExecutedStep:
        """The step that was sent last."""
        return self._journal.step_with_id(self._sent[-1].id)

    @property
    def stops_vm_next(self) -> bool:
        """Whether the next step stops a VM."""
        return self._waiting[0].goal.kind in STOPPING_KINDS and not self.has_vm_to_bring_back

    @property
    def has_vm_to_bring_back(self) -> bool:
        """Whether the next step is on a VM that the sequence has stopped, and is meant to start again."""
        vm = self._waiting[0].goal.vm
        return vm in _vms_of(self._sent, *STOPPING_KINDS) and vm in _vms_of(self._waiting, RealStepKind.START)

    def steps_to_check(self) -> list[StepProposal]:
        """Return the next step. A stop comes with the VM's later steps, because it's in vain if one is refused."""
        following = self._waiting[0]
        if not self.stops_vm_next:
            return [following]
        return list(takewhile(lambda step: step.goal.vm == following.goal.vm, self._waiting))

    def place_of_next(self) -> SequencePlace:
        """Return the place of the step that is to be sent next."""
        following, *later = self._waiting
        vm = following.goal.vm
        is_stopped = vm in _vms_of([*self._sent, following], *STOPPING_KINDS)
        restarts_vm = is_stopped and vm in _vms_of(self._waiting, RealStepKind.START)
        return SequencePlace(
            previous_id=self._sent[-1].id if self._sent else "",
            later_titles=tuple(step.step.title for step in later),
            restarts_vm=restarts_vm,
            earlier_titles=tuple(step.step.title for step in self._sent),
            later_goals=tuple(step.goal for step in later),
            awaits_heartbeat=restarts_vm and vm in self._vms_with_heartbeat,
        )

    def note_sent(self) -> None:
        """Note that the next step has been recorded as sent."""
        self._sent.append(self._waiting.pop(0))
        self._awaited = ""

    def on_update(self, update: Update, send_next: SendNext) -> None:
        """Send the next step if the last one is done, or record that nothing follows it."""
        self._note_sending()
        self._note_heartbeats(update.reading)
        last = self.last_step
        self._note_contact(last, update)
        if last.end is None or last.is_open or self._sending is not None or not update.reading.cluster_answers:
            return
        wait = self._find_wait(update) if last.expects_next else None
        self._awaited = "" if wait is None else wait.sentence
        if last.state is not RealStepState.DONE:
            self._break("", update)
        elif not last.expects_next:
            self.is_over = True
        elif self._has_finished_last_vm:
            self._break(_STOPPED_AFTER_VM, update, is_wanted=True)
        elif self.why_stopped:
            self._break(self.why_stopped, update)
        elif why_overdue := self._why_overdue(wait, last.end.time_ms, update.reading):
            self._break(why_overdue, update)
        elif wait is None and self._is_ready(last, last.end.time_ms, update):
            self._sending = send_next(self)

    def is_next_due(self, update: Update) -> bool:
        """Return whether the next step is still wanted and has nothing to wait for. Its forecast takes a moment."""
        return not self._has_finished_last_vm and self._find_wait(update) is None

    @property
    def _has_finished_last_vm(self) -> bool:
        return self._stops_after_vm and self._waiting[0].goal.vm != self._sent[-1].goal.vm

    def _note_contact(self, last: ExecutedStep, update: Update) -> None:
        """Stop after a lost connection. A node that is silent while the cluster answers gets some time."""
        reading = update.reading
        is_unknown = last.end is not None and last.state is RealStepState.UNKNOWN
        is_only_silence = last.end is not None and last.end.cause is StepCause.NO_ANSWER
        if not reading.cluster_answers or (is_unknown and not is_only_silence):
            self.stop(_LOST_CONTACT)
        goal = last.sent.goal if last.is_open or not self._waiting else self._waiting[0].goal
        seen = GoalInReading(goal, reading, update.configuration)
        if seen.is_answered:
            self._answered_ms = reading.time_ms
            return
        self._silent_ms = reading.time_ms
        if reading.time_ms - self._answered_ms > MAX_PAUSE_MS:
            self.stop(f"There was no answer from {_silent_names(seen)} for 15 minutes.")

    def _note_sending(self) -> None:
        sending = self._sending
        if sending is None or not sending.done():
            return
        self._sending = None
        if sending.cancelled():
            self.stop(_RESTARTED)
        elif (error := sending.exception()) is not None:
            self.stop(str(error) if isinstance(error, LabError) else f"Its check has failed: {error!r}.")

    def _note_heartbeats(self, reading: LightReading) -> None:
        self._vms_with_heartbeat.update(vm.id for vm in reading.vms if self._boots.expects_heartbeat(vm))

    def _find_wait(self, update: Update) -> _Wait | None:
        """Return what the next step waits for: its node, or a VM that has to be back before another is stopped."""
        seen = GoalInReading(self._waiting[0].goal, update.reading, update.configuration)
        if not seen.is_answered:
            nodes = _silent_names(seen)
            return _Wait(f"hvgui waits for an answer from {nodes}.", f"{nodes} didn't answer within 15 minutes")
        if not self.stops_vm_next:
            return None
        # An earlier VM may fail again, and one that other steps have left off may be started meanwhile.
        awaited_ids = _vms_of(self._sent, RealStepKind.START)
        if self._waiting[0].goal.vm in _vms_of(self._waiting, RealStepKind.START):
            awaited_ids |= self._boots.booting_since_ms.keys() - self._accepted_boots
        waits = (self._find_wait_for(vm_id, update.reading) for vm_id in sorted(awaited_ids))
        return next(filter(None, waits), None)

    def _find_wait_for(self, vm_id: str, reading: LightReading) -> _Wait | None:
        vm = next((vm for vm in reading.vms if vm.id == vm_id), None)
        name = self._name_of(vm_id)
        if vm is None or vm.is_last_known or vm.state is not VmState.RUNNING:
            return _Wait(f"hvgui waits until {name} runs again.", f"{name} wasn't seen running again within 15 minutes")
        if vm_id in self._vms_with_heartbeat and not has_heartbeat(vm):
            why_overdue = f"the heartbeat of {name} wasn't back within 15 minutes"
        elif vm_id in self._boots.booting_since_ms:
            why_overdue = f"{name} wasn't back within 15 minutes"
        else:
            return None
        return _Wait(self._boots.describe_wait(vm_id, name), why_overdue)

    def _why_overdue(self, wait: _Wait | None, done_ms: int, reading: LightReading) -> str:
        """Return why the next step is overdue, or an empty text."""
        last_vm = self._sent[-1].goal.vm
        if self.stops_vm_next and last_vm in _vms_of(self._sent, RealStepKind.START):
            first = next(step for step in self._sent if step.goal.vm == last_vm)
            if reading.time_ms - self._journal.step_with_id(first.id).sent.time_ms > MAX_DOWNTIME_MS:
                too_slow = f"more than 15 minutes have passed since the first step on {self._name_of(last_vm)}"
                return f"No further VM was stopped, because {too_slow if wait is None else wait.why_overdue}."
        if reading.time_ms - done_ms <= MAX_PAUSE_MS:
            return ""
        return _TOO_LATE if wait is None else f"hvgui has stopped, because {wait.why_overdue}."

    def _name_of(self, vm_id: str) -> str:
        return next((vm.name for vm in self.confirmed_cluster.vms.values() if vm.guid.lower() == vm_id), "a VM")

    def _is_ready(self, last: ExecutedStep, done_ms: int, update: Update) -> bool:
        """Return whether the next step's VM is idle, and its settings were read after the last step and any silence."""
        goal = self._waiting[0].goal
        seen = GoalInReading(goal, update.reading, update.configuration)
        if kind_of(last.sent.goal).is_in_progress(seen) or kind_of(goal).is_in_progress(seen):
            return False
        needed_ms = max(done_ms, self._silent_ms + 1)
        is_node_missed = self._is_node_missed(seen)
        if self._journal.settings_read_ms(goal) >= needed_ms and not is_node_missed:
            return True
        now_ms = update.reading.time_ms
        if self._asked_for_settings_ms < needed_ms or now_ms - self._asked_for_settings_ms >= READ_AGAIN_MS:
            self._asked_for_settings_ms = max(now_ms, needed_ms)
            self._journal.ask_for_settings(goal, with_node=is_node_missed)
        return False

    def _is_node_missed(self, seen: GoalInReading) -> bool:
        """Return whether a reading of settings since the confirmation has fallen into a silence of the VM's node."""
        vm = seen.configured_vm
        if vm is None or not seen.lacks(_WHOLE_NODE, vm):
            return False
        return not has_reading_missed(self.confirmed_cluster, _WHOLE_NODE, vm.owner, vm.id)

    def _break(self, reason: str, update: Update, *, is_wanted: bool = False) -> None:
        self.is_over = True
        self._journal.break_sequence(self._sent[-1].id, reason, update.reading, is_wanted=is_wanted)


def _silent_names(seen: GoalInReading) -> str:
    return list_names(seen.silent_nodes or (seen.goal.node,))


def _vms_of(steps: list[StepProposal], *kinds: RealStepKind) -> set[str]:
    return {step.goal.vm for step in steps if step.goal.kind in kinds}


def find_unfinished_sequences(journal: StepJournal) -> list[str]:
    """Return the IDs of the last steps of the sequences that an earlier run of hvgui may have left unfinished."""
    in_sequences = [(step, step.sent.place) for step in journal.steps if step.sent.place is not None]
    followed_ids = {place.previous_id for _, place in in_sequences}
    last_steps = (step for step, _ in in_sequences if step.sent.id not in followed_ids)
    return [step.sent.id for step in last_steps if step.sequence_break is None]


def end_unfinished_sequences(journal: StepJournal, last_ids: list[str], reading: LightReading) -> list[str]:
    """Record the end of each such sequence whose last step is settled, and return the IDs of the other last steps."""
    open_ids = []
    for step_id in last_ids:
        last = journal.step_with_id(step_id)
        if last.is_open or not reading.cluster_answers:
            open_ids.append(step_id)
        elif last.state is not RealStepState.DONE:
            journal.break_sequence(step_id, "", reading)
        elif last.expects_next:
            journal.break_sequence(step_id, _RESTARTED, reading)
    return open_ids
