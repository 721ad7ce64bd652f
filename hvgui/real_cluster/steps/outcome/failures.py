"""Decides when the failure of a step is fixed. Until then, or until it's dismissed, the window keeps showing it."""

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import VmReading
from hvgui.exchange.recording.step_records import FactSubject, RealStepKind, RealStepState, StepCause, StepGoal
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence

_PART_SUBJECTS = {
    RealStepKind.DELETE_CHECKPOINT: (FactSubject.CHECKPOINT,),
    RealStepKind.EXPAND_DISK: (FactSubject.DISK_SIZE,),
    RealStepKind.ADAPTER: (FactSubject.SWITCH, FactSubject.VLAN),
    RealStepKind.REMOVE_ADAPTER: (FactSubject.ADAPTER,),
    RealStepKind.REMOVE_DISK: (FactSubject.DISK,),
    RealStepKind.MOVE_STORAGE: (FactSubject.DISK_PLACE, FactSubject.FOLDER_PLACE),
}
"""The kinds of steps that work on one of several parts of a VM, with the facts that name the part."""


def find_fixed_failures(steps: Sequence[ExecutedStep], update: Update) -> Iterator[ExecutedStep]:
    """Yield the steps with an open failure that a later step or a reading shows to be fixed."""
    for index, step in enumerate(steps):
        if step.has_open_failure:
            done_goals = [later.sent.goal for later in steps[index + 1 :] if later.state is RealStepState.DONE]
            if _is_fixed(step, done_goals, update):
                yield step


def _is_fixed(step: ExecutedStep, done_goals: Sequence[StepGoal], update: Update) -> bool:
    goal = step.sent.goal
    seen = GoalInReading(goal, update.reading, update.configuration)
    if not seen.is_answered:
        return False
    if step.offers_start:
        is_started = any(done.kind is RealStepKind.START and done.vm == goal.vm for done in done_goals)
        is_stopped_again = step.sent.stops_vm and _is_repeated(goal, done_goals)
        is_deleted = seen.vm is None and seen.configured_vm is None
        return is_started or is_stopped_again or is_deleted or _runs_again(step, seen.vm)
    has_role_again = any(done.kind is RealStepKind.CONFIGURE_ROLE and done.vm == goal.vm for done in done_goals)
    left = None if step.end is None else step.end.left_vm
    is_finished = left is not None and left.was_worked_on and not left.undone
    if is_finished or (goal.removed_role and has_role_again):
        return True
    missed_goals = [missed for missed in step.missed_goals if not _is_repeated(missed, done_goals)]
    if step.offers_refresh:
        if not is_role_refreshed(goal, done_goals):
            return False
    elif goal in missed_goals and _has_misleading_result(step):
        return False
    return all(_is_shown(missed, update) for missed in missed_goals)


def is_role_refreshed(goal: StepGoal, done_goals: Iterable[StepGoal]) -> bool:
    """Return whether one of some later steps has checked that the role of a move's VM knows its files."""
    checking_kinds = (RealStepKind.REFRESH_ROLE, RealStepKind.MOVE_STORAGE)
    return any(done.kind in checking_kinds and done.vm == goal.vm for done in done_goals)


def _runs_again(step: ExecutedStep, vm: VmReading | None) -> bool:
    """A guest that hasn't stopped yet may still do so, and then nothing would start it."""
    if vm is None or vm.state is not VmState.RUNNING:
        return False
    was_seen_off = step.sequence_break is not None and step.sequence_break.vm_state is VmState.OFF
    was_stopped = was_seen_off or not step.sent.stops_vm or step.state is RealStepState.DONE
    return was_stopped or (vm.started_ms is not None and vm.started_ms > step.sent.time_ms)


def _has_misleading_result(step: ExecutedStep) -> bool:
    """Return whether the step has failed although its goal may show, as it does after a failover to its target."""
    return step.end is not None and (step.end.shows_result or step.end.cause is StepCause.VM_FAILED)


def _is_shown(goal: StepGoal, update: Update) -> bool:
    # A VM with the name of an import may be somebody else's, or half finished.
    if not goal.vm and goal.new_vm is None:
        return False
    return kind_of(goal).evidence(goal, update.reading, update.configuration) is StepEvidence.REACHED


def _is_repeated(goal: StepGoal, done_goals: Sequence[StepGoal]) -> bool:
    """Return whether a step of the same kind has succeeded on the same object, even with other values."""
    similar = (done for done in done_goals if done.kind is goal.kind and _object_of(done) == _object_of(goal))
    return any(_parts_of(goal) <= _parts_of(done) for done in similar)


def find_last_attempt(goal: StepGoal, steps: Sequence[ExecutedStep]) -> ExecutedStep | None:
    """Return the newest step of the same kind on the same object, unless it's known to be about another part."""
    parts = _parts_of(goal)
    for step in reversed(steps):
        earlier = step.sent.goal
        is_alike = earlier.kind is goal.kind and _object_of(earlier) == _object_of(goal)
        if is_alike and not step.is_canceled and (not parts or parts & _parts_of(earlier)):
            return step
    return None


def _object_of(goal: StepGoal) -> str:
    return goal.vm or goal.name or goal.node


def _parts_of(goal: StepGoal) -> set[str]:
    subjects = _PART_SUBJECTS.get(goal.kind, ())
    return {fact.part for fact in goal.facts if fact.subject in subjects}
