"""Steps that are confirmed together and sent one after the other, such as those of Shut down and change.

The VMs take turns. One that somebody else has changed while it was waiting is skipped.
A VM that was shut down for a change is up before the next one is stopped, and before the sequence ends.
After a *hiccup*, which is a missed poll or a move of its VM, a sequence only finishes the VM that it has shut down.
If a hiccup makes a script for that VM refuse, nothing was sent yet, so its step is *put off* and checked again.
What is still to be sent is only kept in memory, so no later run of hvgui can go on with it.
"""

from collections.abc import Callable
from concurrent.futures import Future
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.step_records import (
    STOPPING_KINDS,
    RealStepKind,
    RealStepState,
    SequencePlace,
    SkippedTurn,
    StepCause,
    StepGoal,
)
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.failure_checker import reach_until
from hvgui.real_cluster.steps.journal import StepJournal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.outcome.absent_vms import AbsentVm, Prospect
from hvgui.real_cluster.steps.outcome.settling import READ_AGAIN_MS, SILENCE_MS
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.partners.live_partners import LivePartners
from hvgui.real_cluster.steps.readings.evidence import GoalInReading
from hvgui.real_cluster.steps.readings.foreign_changes import OwnChange, has_logged_start, name_foreign_change
from hvgui.real_cluster.steps.series.sequence_end import RESTARTED, STOPPED_AFTER_VM, end_when_up
from hvgui.real_cluster.steps.series.turns import TurnQueue

MAX_PAUSE_MS = 900_000
"""If the next step can't be checked this soon after the one before, the user no longer expects it."""
MADE_READ_ONLY = "The cluster was made read only."
STOPPED_WAITING = "Stop waiting was selected."
_LOST_CONTACT = "The connection was lost meanwhile."
TOO_LATE = "The VM stayed busy, or its settings couldn't be read, for 15 minutes."
_NO_FURTHER_VM = "No further VM was stopped, because"
_STATES_WHILE_OFF = (VmState.OFF, VmState.CRITICAL)
"""A VM that is off shows as critical while its storage is away."""
_HICCUP_SHOWS_MS = 20_000
"""By then, the polls show a move or a silence that has made a script refuse."""
_LOG_WAIT_MS = 90_000
"""A log that hasn't been read this long after a time without polls no longer holds up the next step."""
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
    """A sentence on what the next step, or the end, waits for."""
    skipped: tuple[SkippedTurn, ...] = ()
    has_waiting_vms: bool = False
    """Whether the turn of another VM may still come."""


class StepSequence:
    """Follows one sequence. It belongs to the session's thread, but any may read `status`, or stop it."""

    max_silence_ms = MAX_PAUSE_MS

    def __init__(self, journal: StepJournal, confirmed: StepProposal, last: Update) -> None:
        """`last` is the reading on which the first step is sent."""
        self.confirmed = confirmed
        self.confirmed_cluster = Cluster(last.record)
        self.step_ids = tuple(step.id for step in confirmed.every_step)
        self.why_stopped = ""
        self.turns = TurnQueue(confirmed.every_step)
        self._journal = journal
        self._last_id = ""
        """The ID of the newest step in the journal. While that is put off, it's among the waiting ones."""
        self._own_change: OwnChange | None = None
        self._sending: Future[str] | None = None
        self._why_unwanted = ""
        """How the user has asked to leave the waiting VMs as they are."""
        self._deleted_vms: set[str] = set()
        self._hiccup = ""
        """A sentence on the first hiccup."""
        self._cluster_at_last_step: Cluster | None = None
        """The cluster on which the last step was sent. None: the settings of its VM hadn't been read again."""
        self._awaited = ""
        self._waited_ms = 0
        """The last poll of a wait for a VM's turn, or the first after it. Somebody may have changed it until then."""
        self._is_waiting = False
        self._asked_for_settings = ("", 0)
        """The VM whose settings were asked for last, and when."""
        self._answered_ms = last.reading.time_ms
        self._unwatched_ms = 0
        """The end of the last time in which the VM may have run without a poll showing that."""
        self._silent_ms = 0
        """When a reading last lacked the cluster, or the node of the step that is running or due."""

    @property
    def is_over(self) -> bool:
        """Whether the sequence's end has been recorded, or needs no record."""
        last = self.last_step
        return last.sequence_break is not None or (last.state is RealStepState.DONE and not last.is_sequence_going_on)

    @property
    def status(self) -> SequenceStatus:
        """What the window shows of it."""
        stops_after_vm = bool(self._why_unwanted or self._hiccup)
        is_cut_short = bool(self.why_stopped)
        has_waiting_vms = self.turns.has_waiting_vms and not (stops_after_vm or is_cut_short)
        return SequenceStatus(
            self.step_ids, is_cut_short, stops_after_vm, self._awaited, self.turns.skipped, has_waiting_vms
        )

    def stop(self, reason: str) -> None:
        """Send nothing more. The step that is running goes on."""
        self.why_stopped = self.why_stopped or reason

    def stop_after_vm(self, reason: str = STOPPED_AFTER_VM) -> None:
        """Finish the steps of the VM whose turn it is, and send none for the others."""
        self._why_unwanted = self._why_unwanted or reason

    @property
    def last_step(self) -> ExecutedStep:
        """The step that was sent last."""
        return self._journal.step_with_id(self._last_id)

    @property
    def waits_out_hiccups(self) -> bool:
        """Whether the next step is put off by a hiccup, and then sent wherever its VM is."""
        return self.turns.has_vm_to_bring_back

    def steps_to_check(self) -> list[StepProposal]:
        """Return the next step. A stop comes with the VM's later steps, because it's in vain if one is refused."""
        return self.turns.rest_of_turn if self.turns.stops_vm_next else [self.turns.next_step]

    def place_of_next(self) -> SequencePlace:
        """Return the place of the step that is to be sent next."""
        place = self.turns.place_of_next()
        freed = self._journal.step_with_id(place.previous_id).freed if place.previous_id else ()
        return replace(place, guest_seconds=self.confirmed.guest_time.seconds, freed=freed)

    def note_sent(self, step: StepProposal, cluster: Cluster) -> None:
        """Note that the next step has been recorded as sent. `step` is its rehearsal on this cluster."""
        if self.waits_out_hiccups:
            self._journal.put_off_if_refused(step.id)
        self.turns.advance()
        self._last_id = step.id
        self._own_change = None if step.rehearsed_vm is None else OwnChange(step.goal, step.rehearsed_vm)
        self._awaited = ""
        sent = self.last_step.sent
        is_read = sent.time_ms - self._journal.settings_read_ms(sent.goal) <= MAX_PAUSE_MS
        self._cluster_at_last_step = cluster if is_read else None

    def yields_to_others(self, cluster: Cluster) -> bool:
        """Skip the next VM if somebody else has changed it, and return whether that was done.

        Raises LabError if its turn has begun, which ends the sequence.
        """
        if self.turns.has_vm_to_bring_back and (why_not := self._why_not_brought_back(cluster)):
            raise LabError(why_not)
        change = self._describe_change_of_waiting_vm(cluster) if self.turns.is_next_vm_untouched else ""
        if change:
            self.skip_next_vm(change)
        return bool(change)

    def skip_next_vm(self, clause: str) -> None:
        """Leave the next VM as it is. `clause` says why."""
        reason = f"{self._name_of(self.turns.next_step.goal)} was skipped, because {clause}."
        if self._last_id == self.turns.next_step.id:
            self.stop(reason)  # Its script was right to refuse, so its step has failed.
        else:
            self.turns.skip_next_vm(reason)

    def _describe_change_of_waiting_vm(self, cluster: Cluster) -> str:
        # A start overwrites nothing, so its confirmation hasn't read the settings to compare with.
        if all(step.goal.kind is RealStepKind.START for step in self.turns.rest_of_turn):
            return ""
        subject = name_foreign_change(self.turns.next_step.goal.vm, self.confirmed_cluster, cluster, None)
        return f"somebody else has changed its {subject}" if subject else ""

    def _why_not_brought_back(self, cluster: Cluster) -> str:
        goal = self.turns.next_step.goal
        stop = next(
            step for step in reversed(self.turns.sent) if step.goal.kind in STOPPING_KINDS and step.goal.vm == goal.vm
        )
        if has_logged_start(self._journal.logs, goal.vm, self._journal.step_with_id(stop.id).sent.time_ms):
            return f"Somebody else has started {self._name_of(goal)} meanwhile."
        before = self._cluster_at_last_step
        if before is not None and (subject := name_foreign_change(goal.vm, before, cluster, self._own_change)):
            return f"Somebody else has changed the {subject} of {self._name_of(goal)} meanwhile."
        return ""

    def on_update(self, update: Update, send_next: SendNext) -> None:
        """Send the next step if the last one is done, or record that nothing follows it."""
        self._note_sending()
        last = self.last_step
        self._note_contact(last, update)
        self._note_refusal(last, update)
        last = self.last_step
        self._skip_deleted_vms(update)
        self._note_moves(update)
        self._note_takeover(last, update)
        if not update.reading.cluster_answers:
            self._awaited = f"hvgui waits for an answer from {update.configuration.name}."
            return
        # If the newest step is put off, the wait began with the end of the one before.
        ended = self._journal.step_with_id(self.turns.sent[-1].id)
        if ended.end is None or ended.is_open or self._sending is not None:
            self._awaited = ""
            return
        if ended.state is not RealStepState.DONE:
            self._break("", update)
        elif not self.turns.waiting or self._has_finished_last_vm:
            self._journal.give_up(self._last_id)
            why_cut_short = (self._why_unwanted or self._hiccup) if self.turns.waiting else ""
            is_wanted = bool(self._why_unwanted)
            self._awaited = end_when_up(
                self._journal, self.last_step, update, why_cut_short, self.turns.skipped, is_wanted=is_wanted
            )
        elif why_ended := self.why_stopped or self._why_given_up(ended.end.time_ms, update):
            self._break(why_ended, update)
        else:
            self._awaited = self._describe_wait(update)
            self._note_wait(update)
            # Settings that were read before a script has refused don't count for its next try.
            since_ms = last.answer.time_ms + 1 if last.is_put_off and last.answer else ended.end.time_ms
            if not self._awaited and self._is_ready(last, since_ms, update):
                self._sending = send_next(self)

    def is_next_due(self, update: Update) -> bool:
        """Return whether the next step is still wanted and has nothing to wait for. Its forecast takes a moment."""
        return not self._has_finished_last_vm and not self._describe_wait(update)

    def find_absent_vm(self, update: Update) -> AbsentVm | None:
        """Return a partner or a selected VM that the next step's restart waits for. Other stops never wait."""
        vm = self.turns.next_step.goal.vm
        if not self.turns.stops_vm_next or not self.turns.starts_next_vm:
            return None
        accepted_ids = (self.confirmed.named_absent_vms - self.turns.started_vms) | self._deleted_vms
        presence = self._journal.presence(update, self.confirmed.guest_time, self.step_ids)
        partner_ids = LivePartners(Cluster(update.record), presence).ids_for(self.turns.next_step.request.named_vm)
        all_absent = presence.find_absent(self.confirmed.selected_vms | partner_ids)
        # A booting guest refuses a shutdown. The confirmation has waited for the first one.
        is_booting = any(absent.id == vm and absent.prospect is Prospect.COMING_UP for absent in all_absent)
        if not is_booting or not self.turns.sent:
            accepted_ids |= {vm}
        missed = (absent for absent in all_absent if absent.id not in accepted_ids)
        return max(missed, key=lambda absent: absent.prospect is Prospect.STAYS_DOWN, default=None)

    @property
    def _has_finished_last_vm(self) -> bool:
        if self._hiccup:
            return not self.turns.has_vm_to_bring_back
        return bool(self._why_unwanted) and self.turns.is_between_turns

    def _note_hiccup(self, sentence: str) -> None:
        self._hiccup = self._hiccup or sentence

    def _note_wait(self, update: Update) -> None:
        was_waiting = self._is_waiting
        self._is_waiting = bool(self._awaited) and self.turns.is_next_vm_untouched
        if was_waiting or self._is_waiting:
            self._waited_ms = update.reading.time_ms

    def _skip_deleted_vms(self, update: Update) -> None:
        while self.turns.waiting and self.turns.is_next_vm_untouched and self._sending is None:
            seen = find_in(update, self.turns.next_step.goal)
            if not seen.is_answered or seen.vm is not None or seen.configured_vm is not None:
                return
            self._deleted_vms.add(seen.goal.vm)
            self.skip_next_vm("somebody else has deleted it")
            if self.why_stopped:
                return

    def _note_contact(self, last: ExecutedStep, update: Update) -> None:
        """Note a missed poll, and stop if the cluster or the node of the step stays silent for too long."""
        reading = update.reading
        is_unknown = last.end is not None and last.state is RealStepState.UNKNOWN
        is_only_silence = last.end is not None and last.end.cause is StepCause.NO_ANSWER
        if is_unknown and not is_only_silence:
            self.stop(_LOST_CONTACT)
        if not reading.cluster_answers:
            self._note_hiccup(_LOST_CONTACT)
        goal = last.sent.goal if last.is_open or not self.turns.waiting else self.turns.next_step.goal
        seen = find_in(update, goal)
        # This also holds for the first answer after a time without any poll, such as while the computer slept.
        if reading.time_ms - self._answered_ms > self.max_silence_ms:
            self.stop(f"There was no answer from {_silent_names(seen)} for {self.max_silence_ms // 60_000} minutes.")
        if not seen.is_answered:
            self._silent_ms = self._unwatched_ms = reading.time_ms
            return
        if reading.time_ms - self._answered_ms > 2 * SILENCE_MS:
            self._unwatched_ms = max(self._unwatched_ms, reading.time_ms - SILENCE_MS)
        self._answered_ms = reading.time_ms

    def _note_refusal(self, last: ExecutedStep, update: Update) -> None:
        """Let a step that is put off wait for another check if a hiccup explains that. Otherwise it has failed."""
        if not last.is_put_off or last.answer is None or self.turns.sent[-1].id != last.sent.id:
            return
        seen = find_in(update, last.sent.goal)
        is_moved = seen.goal.node != last.sent.goal.node
        if is_moved or self._silent_ms >= last.sent.time_ms or self._describe_obstacle(seen, update):
            self.turns.put_back()
            self._own_change = None
        elif self.why_stopped or not self._may_explain_refusal_later(last, last.answer.time_ms, update):
            self._journal.give_up(last.sent.id)

    def _may_explain_refusal_later(self, last: ExecutedStep, refused_ms: int, update: Update) -> bool:
        return update.reading.time_ms - refused_ms <= _HICCUP_SHOWS_MS

    def _note_moves(self, update: Update) -> None:
        """Note if the VM whose turn it is, or the next one, has left the node on which it was confirmed."""
        if not self.turns.waiting:
            return
        for goal in (self.turns.sent[-1].goal, self.turns.next_step.goal):
            node = find_in(update, goal).goal.node
            if node != goal.node:
                self._note_hiccup(f"{self._name_of(goal)} was moved to {node} meanwhile.")

    def _note_takeover(self, last: ExecutedStep, update: Update) -> None:
        """Stop if somebody else has started or deleted the VM that the sequence has shut down."""
        if not self.turns.waiting or not self.turns.has_vm_to_bring_back:
            return
        seen = find_in(update, self.turns.next_step.goal)
        if not seen.is_answered or (last.sent.stops_vm and last.state is not RealStepState.DONE):
            return
        name = self._name_of(seen.goal)
        if seen.vm is None and seen.configured_vm is None:
            self.stop(f"Somebody else has deleted {name} meanwhile.")
        elif seen.vm is not None and seen.vm.state not in _STATES_WHILE_OFF:
            self.stop(f"Somebody else has started {name} meanwhile.")

    def _name_of(self, goal: StepGoal) -> str:
        return next(vm.name for vm in self.confirmed_cluster.vms.values() if vm.guid.lower() == goal.vm)

    def _note_sending(self) -> None:
        sending = self._sending
        if sending is None or not sending.done():
            return
        self._sending = None
        if sending.cancelled():
            self.stop(RESTARTED)
        elif (error := sending.exception()) is not None:
            self.stop(str(error) if isinstance(error, LabError) else f"Its check has failed: {error!r}.")

    def _name_silent_nodes(self, update: Update) -> str:
        seen = find_in(update, self.turns.next_step.goal)
        return "" if seen.is_answered else _silent_names(seen)

    def _describe_wait(self, update: Update) -> str:
        if nodes := self._name_silent_nodes(update):
            return f"hvgui waits for an answer from {nodes}."
        if self.waits_out_hiccups:
            return self._describe_obstacle(find_in(update, self.turns.next_step.goal), update)
        absent = self.find_absent_vm(update)
        return "" if absent is None else absent.wait_sentence

    def _describe_obstacle(self, seen: GoalInReading, update: Update) -> str:
        """Return what would make the script of a step refuse now, and will pass."""
        return self._describe_coming_move(seen)

    def _describe_coming_move(self, seen: GoalInReading) -> str:
        """Return that the cluster is about to move a VM. A step would then look for it in vain."""
        name = self._name_of(seen.goal)
        if seen.vm is None:
            return f"hvgui waits until a poll shows {name} again."
        if seen.node is not None and seen.node.state is NodeState.DOWN:
            return f"hvgui waits until {name} is on a node that is up."
        is_clustered = seen.configured_vm is not None and seen.configured_vm.highly_available
        if is_clustered and seen.node is not None and seen.node.drain is DrainState.IN_PROGRESS:
            return f"hvgui waits until the drain of {seen.node.name} has moved {name}."
        return ""

    def _why_given_up(self, done_ms: int, update: Update) -> str:
        """Return why the next step is no longer waited for, or an empty text."""
        now_ms = update.reading.time_ms
        guest_time = self.confirmed.guest_time
        is_late = now_ms - done_ms > (MAX_PAUSE_MS if self.turns.has_vm_to_bring_back else guest_time.limit_ms)
        last_vm = self.turns.sent[-1].goal.vm
        first_on_vm = self._journal.step_with_id(next(step.id for step in self.turns.sent if step.goal.vm == last_vm))
        follows_restart = self.turns.stops_vm_next and last_vm in self.turns.started_vms
        is_slow = follows_restart and now_ms - first_on_vm.sent.time_ms > guest_time.limit_ms
        absent = self.find_absent_vm(update)
        if absent is not None and absent.prospect is Prospect.STAYS_DOWN:
            return f"{_NO_FURTHER_VM} {absent.name} was {absent.condition}."
        if not is_late and not is_slow:
            return ""
        if nodes := self._name_silent_nodes(update):
            return f"hvgui has stopped, because {nodes} didn't answer within 15 minutes."
        if absent is not None:
            return (
                f"{_NO_FURTHER_VM} {absent.name} wasn't up within {guest_time.limit_text}. It was {absent.condition}."
            )
        if is_slow:
            return f"{_NO_FURTHER_VM} the steps of the one before took more than {guest_time.limit_text}."
        return TOO_LATE

    def _is_ready(self, last: ExecutedStep, done_ms: int, update: Update) -> bool:
        """Return whether the next step's VM is idle, and its settings were read after the last step and any silence."""
        seen = find_in(update, self.turns.next_step.goal)
        goal = seen.goal
        if kind_of(last.sent.goal).is_in_progress(seen) or kind_of(goal).is_in_progress(seen):
            return False
        if self._awaits_logs(update):
            return False
        needed_ms = max(done_ms, self._silent_ms + 1, self._waited_ms)
        if self._journal.settings_read_ms(goal) >= needed_ms and not self._is_node_missed(seen):
            return True
        self._ask_for_settings(seen, needed_ms)
        return False

    def _ask_for_settings(self, seen: GoalInReading, needed_ms: int) -> None:
        """Ask for the settings of a VM once after `needed_ms`, and again every minute."""
        now_ms = seen.reading.time_ms
        asked_vm, asked_ms = self._asked_for_settings
        if asked_vm != seen.goal.vm or asked_ms < needed_ms or now_ms - asked_ms >= READ_AGAIN_MS:
            self._asked_for_settings = (seen.goal.vm, max(now_ms, needed_ms))
            self._journal.ask_for_settings(seen.goal, with_node=self._is_node_missed(seen))

    def _awaits_logs(self, update: Update) -> bool:
        """Return whether the logs are yet to tell if the VM that is to be brought back has run unseen."""
        is_recent = update.reading.time_ms - self._unwatched_ms < _LOG_WAIT_MS
        return is_recent and self.turns.has_vm_to_bring_back and not reach_until(self._journal.logs, self._unwatched_ms)

    def _is_node_missed(self, seen: GoalInReading) -> bool:
        """Return whether a reading of settings since the confirmation has fallen into a silence of the VM's node."""
        vm = seen.configured_vm
        if vm is None or not seen.lacks(_WHOLE_NODE, vm):
            return False
        return not has_reading_missed(self.confirmed_cluster, _WHOLE_NODE, vm.owner, vm.id)

    def _break(self, reason: str, update: Update) -> None:
        self._journal.give_up(self._last_id)
        self._journal.break_sequence(self._last_id, reason, update.reading, self.turns.skipped)


def find_in(update: Update, goal: StepGoal) -> GoalInReading:
    """Return a goal in a reading, with the node that its VM has now."""
    nodes = (vm.node for vm in update.reading.vms if vm.id == goal.vm)
    node = next(nodes, goal.node)
    if node.casefold() != goal.node.casefold():
        goal = replace(goal, node=node)
    return GoalInReading(goal, update.reading, update.configuration)


def _silent_names(seen: GoalInReading) -> str:
    if not seen.silent_nodes and (seen.is_answered or not seen.reading.cluster_answers):
        return seen.configuration.name
    return list_names(seen.silent_nodes or (seen.goal.node,))
