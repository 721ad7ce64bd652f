"""The list of who has carried out what, and when: as sentences, and as a table for a file."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import one_line
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import (
    REVERTING_KINDS,
    SHUTDOWN_KINDS,
    FailureChecked,
    FailureClosed,
    FreedSpace,
    LaterRecord,
    RealStepKind,
    RealStepState,
    ScriptEnd,
    SentStep,
    SequenceBreak,
    SequenceFinished,
    SequencePlace,
    SkippedTurn,
    StepAnswer,
    StepCause,
    StepEnd,
    StepGoal,
    StepRecord,
)
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.outcome.explanation import FailureExplanation
from hvgui.real_cluster.steps.outcome.settling import TOO_LATE_MS
from hvgui.real_cluster.steps.readings.file_places import add_freed, describe_places, format_freed
from hvgui.real_cluster.steps.readings.vm_facts import start_time_ms
from hvgui.requests.core.console import as_one_statement

_SETTLED_LATER = "A later poll settles it. That can take several minutes, because its command may still arrive."
_SENTENCES = {
    StepCause.NOT_SENT: "Nothing was changed.",
    StepCause.ERROR: "Windows reported an error.",
    StepCause.WRONG_RESULT: "Its commands ran, but a check afterward has failed.",
    StepCause.NO_EFFECT: "The cluster doesn't show its result.",
    StepCause.LOST_RACE: "It came too late: the move had already ended.",
    StepCause.VM_FAILED: "The VM or its node failed meanwhile.",
    StepCause.POWERSHELL_ENDED: f"PowerShell ended before it had a result. {_SETTLED_LATER}",
    StepCause.HVGUI_ENDED: f"hvgui ended before it had a result. {_SETTLED_LATER}",
    StepCause.NO_ANSWER: "A node or the cluster doesn't answer. A later poll settles it.",
    StepCause.STOPPED_WAITING: "hvgui was told to stop waiting, which canceled nothing. Check the result yourself.",
    StepCause.READ_TOO_LATE: "The next poll came too late to tell what it did. Check the result yourself.",
    StepCause.SETTINGS_UNREAD: "The settings that would show its result couldn't be read. Check the result yourself.",
    StepCause.ROLE_UNCHECKED: "Its files have moved, but its script didn't get as far as its role.",
}
_STALLED = "It showed no progress, so hvgui has stopped waiting, which canceled nothing. Check the result yourself."
_UNWATCHED_ENDS = (StepCause.STOPPED_WAITING, StepCause.READ_TOO_LATE, StepCause.SETTINGS_UNREAD)
_MAX_NAMED_STEPS = 20
_MAX_SCRIPT_WARNINGS = 5
_MAY_BE_HALF_DONE = (StepCause.ERROR, StepCause.WRONG_RESULT, StepCause.NO_EFFECT)


class ExecutedStep(msgspec.Struct, frozen=True):
    """A step that was sent, with the latest answer of its script and the latest record of its end."""

    sent: SentStep
    end: StepEnd | None = None
    answer: StepAnswer | None = None
    sequence_break: SequenceBreak | None = None
    closing: FailureClosed | None = None
    check: FailureChecked | None = None
    is_sequence_finished: bool = False

    @property
    def is_failure_closed(self) -> bool:
        """Return whether the step has had a failure that was fixed or dismissed."""
        return self.closing is not None

    @property
    def state(self) -> RealStepState:
        """Return how far the step has got."""
        return RealStepState.RUNNING if self.end is None else self.end.cause.state

    @property
    def is_open(self) -> bool:
        """Return whether a reading is yet to settle it."""
        return self.end is None or not self.end.cause.is_final

    @property
    def is_abandoned(self) -> bool:
        """Return whether hvgui no longer waits for a script that may still be running."""
        return self.end is not None and self.end.cause is StepCause.STOPPED_WAITING and self.answer is None

    @property
    def is_put_off(self) -> bool:
        """Return whether the step's script has refused before any change, and its sequence may still try again."""
        return self.end is None and self.answer is not None and self.answer.end is ScriptEnd.REFUSED

    @property
    def is_canceled(self) -> bool:
        """Return whether the step has failed because a cancellation has worked."""
        return self.end is not None and self.end.cause is StepCause.CANCELED

    @property
    def has_unsettled_error(self) -> bool:
        """Return whether the step's script has reported an error, and no reading has yet shown what became of it."""
        return self.end is None and self.answer is not None and self.answer.end is not ScriptEnd.FINISHED

    @property
    def expects_next(self) -> bool:
        """Return whether another step follows it in a sequence that hasn't been broken off."""
        return self.sent.place is not None and bool(self.sent.place.later_titles) and self.sequence_break is None

    @property
    def awaits_boot(self) -> bool:
        """Return whether this step is the last of a sequence that only ends when a VM that it has started is up."""
        place = self.sent.place
        if place is None or place.later_titles or not place.started_vm:
            return False
        return self.sequence_break is None and not self.is_sequence_finished

    @property
    def is_sequence_going_on(self) -> bool:
        """Return whether another step follows it, or the wait for a boot."""
        return self.expects_next or self.awaits_boot

    @property
    def has_broken_sequence(self) -> bool:
        """Return whether the step's sequence has ended early, and not because the user has asked for that."""
        return self.sequence_break is not None and not self.sequence_break.is_wanted

    @property
    def skipped(self) -> tuple[SkippedTurn, ...]:
        """Return the turns that the step's sequence has left out, as far as that is recorded."""
        if self.sequence_break is not None and self.sequence_break.skipped:
            return self.sequence_break.skipped
        return () if self.sent.place is None else self.sent.place.skipped

    @property
    def has_only_skipped(self) -> bool:
        """Return whether the step's sequence has ended with all steps done that it hasn't skipped."""
        broken = self.sequence_break
        return broken is not None and bool(broken.skipped) and not broken.reason and self.state is RealStepState.DONE

    def later_titles_without(self, skipped: Sequence[SkippedTurn]) -> tuple[str, ...]:
        """Return the titles of the steps that were to follow it, apart from those of skipped turns."""
        place = self.sent.place or SequencePlace()
        if not skipped:
            return place.later_titles
        skipped_vms = {goal.vm for turn in skipped for goal in turn.goals}
        later = zip(place.later_titles, place.later_goals, strict=True)
        return tuple(title for title, goal in later if goal.vm not in skipped_vms)

    @property
    def offers_start(self) -> bool:
        """Return whether hvgui has told the step's VM to stop, and has then failed to finish its work on it."""
        sent = self.sent
        if self.end is None or (sent.stops_vm and self.end.cause is StepCause.NOT_SENT):
            return False
        if sent.stops_vm and sent.goal.kind in REVERTING_KINDS and self.state is RealStepState.FAILED:
            return True
        if self.sequence_break is None or sent.place is None:
            return False
        is_done = self.state is RealStepState.DONE
        state = self.sequence_break.vm_state
        if is_done and sent.goal.kind is RealStepKind.START:
            return self.has_broken_sequence and state is not None and not state.holds_memory
        if not sent.place.restarts_vm:
            return False
        may_still_stop = sent.stops_vm and not is_done
        return may_still_stop or state is None or not state.holds_memory

    @property
    def offers_refresh(self) -> bool:
        """Return whether files of a clustered VM have moved, and nothing has shown that its role knows that."""
        if self.end is None or not self.sent.goal.has_role:
            return False
        if self.end.cause in _UNWATCHED_ENDS and self.answer is not None and self.answer.end is ScriptEnd.FINISHED:
            return False
        return any(file.is_moved for file in self.end.files)

    @property
    def may_leave_stale_role(self) -> bool:
        """Return whether the script of a move has ended before the role's turn, and nobody has seen the files move."""
        if self.end is None or self.end.cause not in _UNWATCHED_ENDS or self.answer is None:
            return False
        has_broken_off = self.answer.end not in (ScriptEnd.FINISHED, ScriptEnd.REFUSED)
        return self.sent.goal.has_role and has_broken_off and not self.offers_refresh and not self.is_failure_closed

    @property
    def freed(self) -> tuple[FreedSpace, ...]:
        """Return the space that the step has freed, together with the steps before it in its sequence."""
        earlier = () if self.sent.place is None else self.sent.place.freed
        files = () if self.end is None else self.end.files
        has_moved = self.state is RealStepState.DONE or (bool(files) and all(file.is_moved for file in files))
        return add_freed((*earlier, *self.sent.frees)) if has_moved else earlier

    @property
    def gain(self) -> str:
        """Return the sentence on the space that was freed so far, or an empty text."""
        return f"About {format_freed(self.freed)} were freed." if self.freed else ""

    @property
    def has_open_failure(self) -> bool:
        """Return whether the step or its sequence has gone wrong, and that is neither fixed nor dismissed."""
        if self.end is None or self.is_open or self.is_failure_closed:
            return False
        if not self.sent.keeps_failure:
            return self.offers_start
        if self.sent.place is not None:
            return self.has_broken_sequence
        if self.end.cause is StepCause.STOPPED_WAITING:
            return self.end.has_stalled or self.offers_refresh
        return self.end.cause not in (StepCause.CONFIRMED, StepCause.CANCELED)

    @property
    def missed_goals(self) -> tuple[StepGoal, ...]:
        """Return the goals that a failure has left unreached, with those of the steps that were to follow."""
        later_goals = () if self.sent.place is None else self.sent.place.later_goals
        later_goals += tuple(goal for turn in self.skipped for goal in turn.goals if goal not in later_goals)
        if self.state is RealStepState.DONE:
            return later_goals
        return (self.sent.goal, *later_goals)

    @property
    def explanation(self) -> FailureExplanation | None:
        """Return what is known of the reason, if the step has failed."""
        if self.end is None or self.state is not RealStepState.FAILED or self.is_canceled:
            return None
        return FailureExplanation(self.sent, self.end, self.answer, self.check)

    @property
    def result(self) -> str:
        """Return sentences on how it has ended."""
        return " ".join(filter(None, (*self._sentences(), *self._sentences_on_sequence(), self.gain)))

    @property
    def why_failed(self) -> str:
        """Return only the sentences on what has gone wrong, without the state that its VM had at the time."""
        own_sentences = () if self.state is RealStepState.DONE else self._sentences()
        return " ".join(filter(None, (*own_sentences, *self._sentences_on_break(), self.gain)))

    @property
    def failure_paragraphs(self) -> list[str]:
        """Return `why_failed` with the cause, the cure, Windows' words and the rest each in a paragraph of its own."""
        explanation = self.explanation
        if self.end is None or explanation is None:
            return [self.why_failed]
        paragraphs = (*self._explain(self.end, explanation), _joined((*self._sentences_on_break(), self.gain)))
        return list(filter(None, paragraphs))

    def _explain(self, end: StepEnd, explanation: FailureExplanation) -> Iterator[str]:
        yield _joined(explanation.describe_cause())
        if cure := _joined(explanation.describe_cure()):
            yield f"What to do: {cure}"
        yield _joined((_describe_cause(end), explanation.error))
        yield _joined((self._describe_leftovers(end), *explanation.describe_evidence()))

    def _describe_leftovers(self, end: StepEnd) -> str:
        if end.files:
            return self._describe_files(end)
        if end.shows_result:
            return "A poll shows the change all the same, so check whether it's complete."
        goal = self.sent.goal
        return kind_of(goal).describe_leftovers(goal) if end.cause in _MAY_BE_HALF_DONE else ""

    def _describe_files(self, end: StepEnd) -> str:
        if not end.files:
            return ""
        refresh = "Refresh its role, or it may fail to start on another node." if self.offers_refresh else ""
        return _joined((refresh, *describe_places(self.sent.goal, end.files, is_canceled=self.is_canceled)))

    def _sentences_on_break(self) -> Iterator[str]:
        if self.sequence_break is None or self.sent.place is None:
            return
        yield _as_one_line(self.sequence_break.reason)
        yield from (turn.reason for turn in self.skipped)
        if unsent := self.later_titles_without(self.skipped):
            yield f"What was to follow wasn't sent: {_list_titles(unsent)}."

    def _sentences_on_sequence(self) -> Iterator[str]:
        broken = self.sequence_break
        if self.sent.place is None:
            return
        if broken is None:
            yield from (turn.reason for turn in self.skipped)
            if self.expects_next and self.state in (RealStepState.RUNNING, RealStepState.DONE):
                yield f"Next step: {self.sent.place.later_titles[0]}."
            elif self.state is RealStepState.DONE and self.awaits_boot:
                yield "The steps end when the last VM that they have started is up."
            elif self.state is RealStepState.DONE and self.sent.place.earlier_titles:
                yield f"The steps before it are done too: {_list_titles(self.sent.place.earlier_titles)}."
            return
        yield from self._sentences_on_break()
        yield self.vm_left

    @property
    def vm_left(self) -> str:
        """Return the sentence on the state in which a broken sequence has left its VM, or else an empty text."""
        broken = self.sequence_break
        if broken is None or broken.is_wanted or self.has_only_skipped or self.sent.place is None:
            return ""
        if self.sent.goal.kind is RealStepKind.MOVE_STORAGE and broken.vm_state is VmState.RUNNING:
            return ""  # A move never stops its VM.
        if broken.vm_state is None:
            return f"{broken.vm_name or 'The VM'} was left in a state that isn't known."
        return f"{broken.vm_name} was left {label(broken.vm_state)}."

    def _sentences(self) -> Iterator[str]:
        kind = kind_of(self.sent.goal)
        if self.is_put_off and self.answer is not None:
            yield f"It wasn't sent yet. {_as_one_line(self.answer.error)} hvgui checks whether it can try again."
            return
        if self.end is None:
            yield _answer_text(self.answer)
            yield self._describe_wait()
            return
        if self.is_canceled:
            yield kind.canceled_text  # Its script's error only says the same.
            yield self._describe_files(self.end)
            return
        if self.state is RealStepState.UNKNOWN and self.answer is not None:
            yield _answer_text(self.answer)
            yield _describe_cause(self.end)
            yield self._describe_files(self.end)
            return
        if (explanation := self.explanation) is not None:
            yield from self._explain(self.end, explanation)
            return
        if self.state is RealStepState.DONE:
            yield kind.confirmed_text
            yield kind.describe_remainder(self.sent.goal)
            yield from _warnings_of_script(self.end.output)
        else:
            yield _describe_cause(self.end)
        if self.end.error and self.state is RealStepState.DONE:
            yield "PowerShell had reported:"
        yield _as_one_line(self.end.error)

    def _describe_wait(self) -> str:
        goal = self.sent.goal
        long_work = kind_of(goal).describe_long_work(goal)
        if long_work and not self.has_unsettled_error:
            return long_work
        if self.answer is not None and kind_of(goal).shows_in_settings(goal):
            return "It waits until the VM's settings show the result."
        return "It's in progress until the cluster shows the result."

    def after(self, record: LaterRecord) -> ExecutedStep:
        """Return the step with a later record."""
        if isinstance(record, StepAnswer):
            return replace(self, answer=record)
        if isinstance(record, SequenceBreak):
            return replace(self, sequence_break=record)
        if isinstance(record, FailureClosed):
            return replace(self, closing=record)
        if isinstance(record, SequenceFinished):
            return replace(self, is_sequence_finished=True)
        if isinstance(record, FailureChecked):
            return replace(self, check=record)
        return replace(self, end=record)


def _list_titles(titles: Sequence[str]) -> str:
    named = "; ".join(titles[:_MAX_NAMED_STEPS])
    return named if len(titles) <= _MAX_NAMED_STEPS else f"{named}; and {len(titles) - _MAX_NAMED_STEPS:,} more"


def _describe_cause(end: StepEnd) -> str:
    if end.has_stalled:
        return _STALLED
    if end.silent_nodes:
        return f"There is no answer from {list_names(end.silent_nodes)}. A later poll settles it."
    return _SENTENCES[end.cause]


def _joined(sentences: Iterable[str]) -> str:
    return _as_one_line(" ".join(sentences))


def _as_one_line(error: str) -> str:
    return one_line(" ".join(error.split()))


def _warnings_of_script(output: str) -> list[str]:
    """Return what `Write-Advice` has printed: findings that didn't stop the step."""
    lines = (line.strip() for line in output.splitlines())
    return list(dict.fromkeys(line for line in lines if line.startswith("Warning: ")))[:_MAX_SCRIPT_WARNINGS]


def _answer_text(answer: StepAnswer | None) -> str:
    if answer is None or answer.end is ScriptEnd.LOST:
        return ""
    if answer.end is ScriptEnd.FINISHED:
        return "Its commands have run."
    return f"PowerShell reported an error. {_as_one_line(answer.error)}".rstrip()


def carried_steps(records: Iterable[StepRecord]) -> dict[str, ExecutedStep]:
    """Return the steps of a recording by ID, the oldest first."""
    steps: dict[str, ExecutedStep] = {}
    for record in records:
        if isinstance(record, SentStep):
            steps[record.id] = ExecutedStep(record)
        elif record.id in steps:
            steps[record.id] = steps[record.id].after(record)
    return steps


def last_steps_of_sequences(steps: Sequence[ExecutedStep]) -> list[ExecutedStep]:
    """Return the step that each sequence has sent last."""
    followed_ids = {step.sent.place.previous_id for step in steps if step.sent.place is not None}
    return [step for step in steps if step.sent.place is not None and step.sent.id not in followed_ids]


def unended_steps(steps: Sequence[ExecutedStep]) -> list[ExecutedStep]:
    """Return the steps that are open, and the last step of each sequence that goes on."""
    going_on_ids = {step.sent.id for step in last_steps_of_sequences(steps) if step.is_sequence_going_on}
    return [step for step in steps if step.is_open or step.sent.id in going_on_ids]


def may_still_shut_down(step: ExecutedStep, reading: LightReading) -> bool:
    """Return whether a step has asked a guest to shut down, which may yet do so. Its VM may show as running."""
    if step.sent.goal.kind not in SHUTDOWN_KINDS:
        return False
    if step.end is None or step.is_open:
        return True
    if step.end.cause in (StepCause.CONFIRMED, StepCause.CANCELED, StepCause.NOT_SENT):
        return False
    has_started_since = (start_time_ms(step.sent.goal.vm, reading) or 0) > step.sent.time_ms
    is_recent = reading.time_ms - step.end.time_ms <= TOO_LATE_MS
    return not has_started_since and (is_recent or step.is_abandoned)


def steps_of_recording(records: Iterable[StepRecord]) -> tuple[ExecutedStep, ...]:
    """Return the steps of a recording that is only shown. Nothing there tells how one without an end has ended."""
    return tuple(map(_without_waits, carried_steps(records).values()))


def _without_waits(step: ExecutedStep) -> ExecutedStep:
    cause = StepCause.NOT_SENT if step.is_put_off else StepCause.HVGUI_ENDED
    end = step.end or StepEnd(step.sent.time_ms, step.sent.id, cause)
    return replace(step, end=end, is_sequence_finished=True)


def step_rows(cluster: str, steps: Iterable[ExecutedStep], clock: WindowClock) -> Iterator[tuple[str, ...]]:
    """Yield the heading and a row for each step, for `write_csv`."""
    yield ("Sent", "User", "Cluster", "Step", "VM ID", "State", "Ended", "Result", "Commands")
    for step in steps:
        sent = step.sent
        state = "canceled" if step.is_canceled else step.state.value
        began = clock.moment(sent.time_ms).isoformat(timespec="seconds")
        ended = "" if step.end is None else clock.moment(step.end.time_ms).isoformat(timespec="seconds")
        yield (
            began,
            sent.user,
            cluster,
            sent.title,
            sent.goal.vm,
            state,
            ended,
            step.result,
            as_one_statement(sent.commands),
        )
