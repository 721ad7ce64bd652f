"""Keeps the steps that were sent: records each answer and end at once, and settles them by the readings."""

import queue
from collections.abc import Callable, Collection, Iterable, Sequence
from itertools import takewhile

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import (
    FailureChecked,
    FailureClosed,
    FilePlace,
    RealStepKind,
    RealStepState,
    RecheckState,
    ScriptEnd,
    SentStep,
    SequenceBreak,
    SequenceFinished,
    SkippedTurn,
    StepAnswer,
    StepCause,
    StepEnd,
    StepGoal,
    StepRecord,
)
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.outcome.absent_vms import VmPresence
from hvgui.real_cluster.steps.outcome.failures import find_fixed_failures
from hvgui.real_cluster.steps.outcome.progress import ProgressWatch
from hvgui.real_cluster.steps.outcome.settling import READ_AGAIN_MS, OpenStep
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, carried_steps
from hvgui.real_cluster.steps.readings.boot_watch import ASSUMED_GUEST_TIME, BootWatch, GuestTime
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence
from hvgui.real_cluster.steps.readings.stopwatch import CLOCKS_DIFFER_MS, StepStopwatch
from hvgui.real_cluster.steps.step_process import OnResult, ScriptResult
from hvgui.real_cluster.steps.unfinished_vms import may_have_left_vm, read_left_vm


class StepJournal:
    """The sent steps and their results. It sends nothing. Only `steps` may be used outside the session's thread."""

    def __init__(self, session: FollowedSession, find_script: Callable[[str, OnResult], None]) -> None:
        self.steps: tuple[ExecutedStep, ...] = ()
        self.has_earlier_steps = False
        self.progress = ProgressWatch(session)
        self.boots = BootWatch()
        self._session = session
        self._find_script = find_script
        self._by_id: dict[str, ExecutedStep] = {}
        self._open: dict[str, OpenStep] = {}
        self._results: queue.SimpleQueue[tuple[str, ScriptResult]] = queue.SimpleQueue()
        self._asked_for_settings: set[tuple[str, int]] = set()
        self._put_off_if_refused: set[str] = set()
        self._configuration_of_left_vms: dict[str, ClusterRecord] = {}
        """The settings in which the VM of each failed New VM was last looked at, by the step's ID."""

    @property
    def logs(self) -> tuple[LogExcerpt, ...]:
        """What has been read of the nodes' logs."""
        return self._session.live.logs.excerpts()

    def begin(self, steps: Sequence[SentStep]) -> None:
        """Put all steps of a confirmation on the disk. Raises LabError, and then none of them may be sent."""
        for count, sent in enumerate(steps, start=1):
            if why_not := self._record(sent):
                # The recorder keeps trying, so the step may get there later.
                for unsent in steps[:count]:
                    self._record(StepEnd(unsent.time_ms, unsent.id, StepCause.NOT_SENT, why_not))
                raise LabError(f"Nothing was sent, because it can't be recorded. {why_not}")
        for sent in steps:
            self._open[sent.id] = OpenStep(sent, stopwatch=StepStopwatch(sent))
            self.progress.begin(sent)

    def stop_waiting(self, step_id: str) -> None:
        """Leave a step unknown for good, unless it has been settled meanwhile."""
        if step_id in self._open:
            self._end(self._open[step_id], StepCause.STOPPED_WAITING)

    def put_off_if_refused(self, step_id: str) -> None:
        """Keep a step open if its script refuses, until it's begun again or `give_up` is called."""
        self._put_off_if_refused.add(step_id)

    def give_up(self, step_id: str) -> None:
        """End a step as not sent, if it's put off."""
        known = self._by_id[step_id]
        if known.is_put_off and known.answer is not None:
            result = ScriptResult(known.answer.end, known.answer.error, known.answer.output)
            self._end(OpenStep(known.sent, result), StepCause.NOT_SENT)

    def close_failure(self, step_id: str, *, is_dismissed: bool = False) -> None:
        """Record that a step's failure needs no more attention."""
        if self._by_id[step_id].has_open_failure:
            self._record(FailureClosed(self._next_time_ms(step_id), step_id, is_dismissed))

    def note_reading_again(self, step_id: str) -> None:
        """Show that a failed step waits for the reading on which its checks are repeated."""
        waiting = FailureChecked(self._next_time_ms(step_id), step_id, RecheckState.READING)
        self._by_id[step_id] = self._by_id[step_id].after(waiting)
        self.steps = tuple(self._by_id.values())

    def record_check(self, check: FailureChecked) -> None:
        """Record what the repeated checks of a failed step have found."""
        self._record(replace(check, time_ms=self._next_time_ms(check.id)))

    def has_step(self, step_id: str) -> bool:
        """Return whether a step is listed."""
        return step_id in self._by_id

    def step_with_id(self, step_id: str) -> ExecutedStep:
        """Return a step that was sent."""
        return self._by_id[step_id]

    def presence(
        self, update: Update, guest_time: GuestTime = ASSUMED_GUEST_TIME, own_step_ids: Collection[str] = ()
    ) -> VmPresence:
        """Return which VMs are up in a reading. `own_step_ids` are the steps of whoever is asking."""
        return VmPresence(self.steps, update, self.boots, guest_time, own_step_ids)

    def finish_sequence(self, step_id: str) -> None:
        """Record that the VM is up for which the last step of a sequence has waited."""
        if self._by_id[step_id].awaits_boot:
            self._record(SequenceFinished(self._next_time_ms(step_id), step_id))

    def break_sequence(
        self,
        step_id: str,
        reason: str,
        reading: LightReading,
        skipped: tuple[SkippedTurn, ...] = (),
        *,
        is_wanted: bool = False,
    ) -> None:
        """Record that nothing follows a step, and in which state a reading shows its VM."""
        goal = self._by_id[step_id].sent.goal
        seen = GoalInReading(goal, reading, self._session.follower.configuration)
        broken = SequenceBreak(self._next_time_ms(step_id), step_id, reason, is_wanted=is_wanted, skipped=skipped)
        if seen.vm is not None:
            state = seen.vm.state if seen.is_answered else None
            broken = replace(broken, vm_name=seen.vm.name or "The VM", vm_state=state)
        self._record(broken)

    def _record(self, record: StepRecord) -> str:
        """Apply a record to its step and write it to the disk. Returns why the write has failed, or an empty text."""
        if isinstance(record, SentStep):
            self._by_id[record.id] = ExecutedStep(record)
        else:
            self._by_id[record.id] = self._by_id[record.id].after(record)
        self.steps = tuple(self._by_id.values())
        return self._session.live.record_step(record)

    def _next_time_ms(self, step_id: str) -> int:
        # A step's records are read in the order of their times, and the clock can be set back.
        step = self._by_id[step_id]
        return max(self._session.live.recording_clock.now_ms(), (step.end or step.sent).time_ms)

    def _end(
        self, step: OpenStep, cause: StepCause, silent_nodes: tuple[str, ...] = (), files: tuple[FilePlace, ...] = ()
    ) -> None:
        step_id = step.sent.id
        if cause.is_final or self._by_id[step_id].end is None:
            result = step.result or ScriptResult(ScriptEnd.LOST)
            error = f"{result.error} {step.job_error}".strip()
            timed_job = None
            if cause is StepCause.CONFIRMED and step.stopwatch is not None:
                timed_job = step.stopwatch.timed_job(result.output)
            shows_result = step.shows_result and cause in (StepCause.ERROR, StepCause.WRONG_RESULT)
            time_ms = self._next_time_ms(step_id)
            end = StepEnd(time_ms, step_id, cause, error, result.output, timed_job, shows_result, silent_nodes)
            self._record(replace(end, files=files, has_stalled=step.has_stalled))
        if cause.is_final:
            self._open.pop(step_id, None)

    # What the scripts say

    def listener_for(self, step_id: str) -> OnResult:
        """Return the callback for the result of a step's script. It may be called on any thread."""

        def pass_on(result: ScriptResult) -> None:
            self._results.put((step_id, result))
            self._session.thread.post(self.record_results)

        return pass_on

    def record_results(self) -> None:
        """Record the results that scripts have reported. Their output files have been deleted by now."""
        while not self._results.empty():
            self._on_result(*self._results.get())

    def _on_result(self, step_id: str, result: ScriptResult) -> None:
        known = self._by_id[step_id]
        if result.end is ScriptEnd.LOST and known.answer is not None:
            return  # An earlier run of hvgui has recorded its result.
        answer = StepAnswer(self._next_time_ms(step_id), step_id, result.end, result.error, result.output)
        self._record(replace(answer, error_id=result.error_id, category=result.category, codes=result.codes))
        if known.is_abandoned and result.end is ScriptEnd.REFUSED:
            self._end(OpenStep(known.sent, result), StepCause.NOT_SENT)
        step = self._open.get(step_id)
        if step is None:
            return
        step.result = result
        step.quiet_from_ms = self._session.live.recording_clock.now_ms()
        if result.end is ScriptEnd.LOST:
            self._end(step, StepCause.POWERSHELL_ENDED)
        elif result.end is ScriptEnd.REFUSED and step_id in self._put_off_if_refused:
            del self._open[step_id]
        elif result.end is ScriptEnd.REFUSED:
            self._end(step, StepCause.NOT_SENT)
            # Its checks may have found other settings or priorities than those that were read.
            if step.shows_in_settings or kind_of(step.sent.goal).loses_something:
                self.ask_for_settings(step.sent.goal)
            elif step.sent.goal.is_of_node:
                self._session.live.source.read_fully()

    # What the readings say

    def on_update(self, update: Update) -> None:
        """Check each open step against a light reading, and end those whose result is now known."""
        if not self.has_earlier_steps:
            self._load_earlier_steps(self._session.past.steps())
        self.boots.on_reading(update.reading)
        open_steps = [step.sent for step in self._open.values()]
        for step in list(self._open.values()):
            if step.stopwatch is not None:
                step.stopwatch.on_reading(update.reading, open_steps)
            self._note_circumstances(step, update)
            if not self._awaits_turn_off(step):
                self._judge(step, update)
        self._note_left_vms(update)
        self._note_stale_roles(update)
        for fixed in find_fixed_failures(self.steps, update):
            if not self._lacks_started_vm(fixed, update):
                self.close_failure(fixed.sent.id)
        self.progress.on_reading(update.reading, self._open)

    def _note_left_vms(self, update: Update) -> None:
        """Record what a failed New VM has left undone, and again when somebody has worked on that."""
        for step in filter(may_have_left_vm, self.steps):
            if step.end is None or self._configuration_of_left_vms.get(step.sent.id) is update.configuration:
                continue
            self._configuration_of_left_vms[step.sent.id] = update.configuration
            left_vm = read_left_vm(step, Cluster(update.record))
            if left_vm != step.end.left_vm:
                self._record(replace(step.end, left_vm=left_vm))

    def _note_stale_roles(self, update: Update) -> None:
        """Record that files have moved after hvgui had stopped watching, so that their role is offered its refresh."""
        for step in self.steps:
            if step.end is None or not step.may_leave_stale_role:
                continue
            seen = GoalInReading(step.sent.goal, update.reading, update.configuration)
            kind = kind_of(seen.goal)
            is_moving = any(job.vm == seen.goal.vm for job in seen.running_jobs)
            if seen.is_answered and not is_moving and any(file.is_moved for file in kind.file_places(seen)):
                self._record(replace(step.end, files=kind.file_places(seen)))

    def _lacks_started_vm(self, step: ExecutedStep, update: Update) -> bool:
        """Return whether a sequence has failed after its last step, and the VM that it waited for still isn't up."""
        place = step.sent.place
        if place is None or step.missed_goals or step.offers_start:
            return False
        presence = self.presence(update, GuestTime(place.guest_seconds))
        return presence.is_listed(place.started_vm) and presence.as_read(place.started_vm) is not None

    def _judge(self, step: OpenStep, update: Update) -> None:
        goal = step.sent.goal
        read_ms = update.reading.time_ms
        settings_read_ms = self.settings_read_ms(goal)
        evidence = kind_of(goal).evidence(goal, update.reading, self._session.follower.configuration)
        seen = GoalInReading(goal, update.reading, update.configuration)
        if evidence is StepEvidence.NO_ANSWER and seen.is_answered and step.shows_in_settings:
            cause = step.cause_without_settings(read_ms)
            needs_settings = step.result is not None and read_ms - settings_read_ms >= READ_AGAIN_MS
        else:
            step.note_work(seen)
            cause = step.cause_after(evidence, read_ms, settings_read_ms)
            needs_settings = step.needs_settings(read_ms, settings_read_ms)
        if cause is not None:
            is_read = evidence is not StepEvidence.NO_ANSWER and settings_read_ms > step.quiet_from_ms
            files = kind_of(goal).file_places(seen) if is_read and cause is not StepCause.CONFIRMED else ()
            self._end(step, cause, seen.silent_nodes, files)
            if cause is StepCause.READ_TOO_LATE and goal.has_role:
                self.ask_for_settings(goal)
            return
        if step.answered_ms == read_ms:
            self._forget_silence(step.sent.id)
        question = (step.sent.id, settings_read_ms)
        if needs_settings and question not in self._asked_for_settings:
            self._asked_for_settings.add(question)
            self.ask_for_settings(goal)

    def _forget_silence(self, step_id: str) -> None:
        """Show a step as in progress again, now that its node answers. The recording gets its next end."""
        known = self._by_id[step_id]
        if known.end is not None and known.end.cause is StepCause.NO_ANSWER:
            self._by_id[step_id] = replace(known, end=None)
            self.steps = tuple(self._by_id.values())

    def settings_read_ms(self, goal: StepGoal) -> int:
        """Return when the newest reading of the settings of a step's VM began."""
        return self._session.follower.read_vm_ms(self._present_node(goal), goal.vm, goal.name.strip())

    def ask_for_settings(self, goal: StepGoal, *, with_node: bool = False) -> None:
        """Have the settings of a step's VM read soon. Those of its node only come with a full reading."""
        if with_node:
            self._session.live.source.read_fully(is_urgent=True)
        else:
            self._session.live.read_vm(self._present_node(goal), goal.vm, goal.name.strip())

    def _present_node(self, goal: StepGoal) -> str:
        # The VM may have moved since its step was sent.
        last = self._session.follower.last
        if last is None:
            return goal.node
        return next((vm.node for vm in last.reading.vms if vm.id == goal.vm), goal.node)

    def _list_stopping_steps(self, sent: SentStep) -> list[ExecutedStep]:
        """Return the later steps that were meant to end the work of this one."""
        later = takewhile(lambda other: other.sent is not sent, reversed(self.steps))
        return [other for other in later if kind_of(other.sent.goal).stops(other.sent.goal, sent.goal)]

    def _awaits_turn_off(self, step: OpenStep) -> bool:
        """Only the script of Turn off can tell whether the guest has finished by itself."""
        stopping = self._list_stopping_steps(step.sent)
        turn_offs = (other for other in stopping if other.sent.goal.kind is RealStepKind.TURN_OFF)
        return any(other.end is None and other.answer is None for other in turn_offs)

    def _note_circumstances(self, step: OpenStep, update: Update) -> None:
        sent = step.sent
        vm = sent.goal.vm
        step.is_canceled = not all(map(_has_missed, self._list_stopping_steps(sent)))
        if not vm:
            return
        changes = (seen for seen in update.happenings if isinstance(seen, SeenChange))
        step.has_vm_failed |= any(seen.vm == vm and seen.change is Change.VM_FAILED for seen in changes)
        for job in update.reading.jobs:
            if job.vm == vm and job.error and job.started_ms >= sent.time_ms - CLOCKS_DIFFER_MS:
                step.job_error = job.error

    def _load_earlier_steps(self, records: Iterable[StepRecord]) -> None:
        """Load the recorded steps. Those that an earlier run has left open are watched, but never sent again."""
        self._by_id = carried_steps(records)
        self.steps = tuple(self._by_id.values())
        self.has_earlier_steps = True
        self._load_earlier_heartbeats()
        for known in self.steps:
            if known.is_open:
                self._reopen(known)
            if known.is_open or known.is_abandoned:
                self._find_script(known.sent.id, self.listener_for(known.sent.id))
        self.record_results()

    def _load_earlier_heartbeats(self) -> None:
        """A guest that has answered an earlier run of hvgui may be booting now."""
        if (recorded := self._session.follower.recorded_states) is not None:
            self.boots.note_heartbeats(recorded)
        telling = (step.sent for step in self.steps if step.sent.interrupts_vm or step.sent.had_heartbeat)
        last_steps = {sent.goal.vm: sent for sent in telling}
        for vm_id, sent in last_steps.items():
            if sent.had_heartbeat:
                self.boots.note_earlier_heartbeat(vm_id, sent.time_ms)

    def _reopen(self, known: ExecutedStep) -> None:
        step = OpenStep(known.sent, quiet_from_ms=self._session.live.recording_clock.now_ms())
        self._open[known.sent.id] = step
        step.has_lost_contact = known.end is not None and known.end.cause is StepCause.NO_ANSWER
        if known.answer is None:
            self._end(step, StepCause.HVGUI_ENDED)
            return
        step.result = ScriptResult(known.answer.end, known.answer.error, known.answer.output)
        if known.answer.end is ScriptEnd.REFUSED:
            self._end(step, StepCause.NOT_SENT)


def _has_missed(stopping: ExecutedStep) -> bool:
    """Return whether a step that was meant to end another is known not to have done that."""
    is_refused = stopping.answer is not None and stopping.answer.end is ScriptEnd.ERROR
    is_turn_off = stopping.sent.goal.kind is RealStepKind.TURN_OFF
    return stopping.state is RealStepState.FAILED or (is_turn_off and is_refused)
