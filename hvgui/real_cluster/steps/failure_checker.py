"""Has the cluster read again after a step has failed, and records what its checks and Windows' logs then show."""

from collections.abc import Iterator, Sequence
from itertools import takewhile

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent
from hvgui.cluster.values.error_causes import ErrorClues
from hvgui.exchange.recording.step_records import FailureChecked, FoundProblem, RecheckState, ScriptEnd, StepGoal
from hvgui.lab.incidents.from_logs.logged_errors import SAME_SECOND_MS, find_clues, select_explaining
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.journal import StepJournal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.outcome.explanation import UNEXPLAINED_CAUSES
from hvgui.real_cluster.steps.outcome.repeated_checks import repeat_checks
from hvgui.real_cluster.steps.outcome.settling import MAX_UNREAD_MS, SILENCE_MS
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.readings.evidence import GoalInReading, StepEvidence
from hvgui.real_cluster.steps.readings.outages import OutageWatch
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import StartVm

_LOG_WAIT_MS = 90_000
"""A log that hasn't been read this long after a failure no longer holds up the checks."""
_LOG_MARGIN_MS = 5_000
"""The nodes' clocks are only measured roughly, and the other node logs its part a moment later."""
_ERROR_LEVELS = (1, 2)


class FailureChecker:
    """Checks each failed step of this session once. It only reads, and belongs to the session's thread."""

    def __init__(self, session: FollowedSession, journal: StepJournal) -> None:
        self._session = session
        self._journal = journal
        self._watched: dict[str, tuple[Request, OutageWatch]] = {}

    def watch(self, step_id: str, request: Request, record: ClusterRecord) -> None:
        """Keep the request of a step that is sent, and note from now on what happens to its nodes and storage."""
        goal = self._journal.step_with_id(step_id).sent.goal
        self._watched[step_id] = (request, OutageWatch(goal, request, Cluster(record)))

    def on_update(self, update: Update) -> None:
        """Ask for a reading for each new failure, and check those whose reading has come or is overdue."""
        for _, outages in self._watched.values():
            outages.note(update.happenings)
        for step in map(self._journal.step_with_id, list(self._watched)):
            if step.end is None or step.is_open:
                continue
            if step.end.cause in UNEXPLAINED_CAUSES:
                failed_ms = (step.answer or step.end).time_ms
                self._advance(step, update, failed_ms, waited_ms=update.reading.time_ms - step.end.time_ms)
            else:
                del self._watched[step.sent.id]

    def _advance(self, step: ExecutedStep, update: Update, failed_ms: int, waited_ms: int) -> None:
        goal = step.sent.goal
        # A reading of only the VM would miss the causes in its nodes and volumes.
        is_read = all(self._session.follower.read_vm_ms(node) > failed_ms for node in goal.nodes)
        if step.check is None:
            self._journal.note_reading_again(step.sent.id)
            if not is_read:
                self._session.live.source.read_fully(is_urgent=True)
        logs = self._list_logs(goal)
        is_ready = is_read and GoalInReading(goal, update.reading, update.configuration).is_answered
        awaits_logs = waited_ms < _LOG_WAIT_MS and not reach_until(logs, failed_ms)
        if awaits_logs or (not is_ready and waited_ms < MAX_UNREAD_MS):
            return
        request, outages = self._watched.pop(step.sent.id)
        cluster = Cluster(update.record)
        problems: tuple[FoundProblem, ...] = ()
        if not is_ready:
            state = RecheckState.UNREAD
        elif self._is_overtaken(step, update):
            state = RecheckState.SKIPPED
        else:
            state, problems = repeat_checks(_find_remainder(request, goal, cluster), cluster)
        problems = (*outages.list_until(_find_last_cause_ms(step, update)), *problems)
        span_ms = (step.sent.time_ms - _LOG_MARGIN_MS, failed_ms + _LOG_MARGIN_MS)
        logged = _find_logged_clues(logs, _list_vms(goal, cluster), *span_ms)
        self._journal.record_check(FailureChecked(update.reading.time_ms, step.sent.id, state, problems, logged))

    def _list_logs(self, goal: StepGoal) -> list[LogExcerpt]:
        nodes = {node.casefold() for node in goal.nodes}
        excerpts = self._session.live.logs.excerpts()
        return [excerpt for excerpt in excerpts if goal.is_of_node or excerpt.node.casefold() in nodes]

    def _is_overtaken(self, step: ExecutedStep, update: Update) -> bool:
        """Return whether the checks would only object to the step's own result, or to a later step on its object."""
        goal = step.sent.goal
        kind = kind_of(goal)
        later_steps = takewhile(lambda other: other.sent is not step.sent, reversed(self._journal.steps))
        if any(kind.waits_for(goal, goal.name, later.sent.goal) for later in later_steps):
            return True
        evidence = kind.evidence(goal, update.reading, update.configuration)
        is_half_made = goal.new_vm is not None and evidence is StepEvidence.PARTLY_REACHED
        return is_half_made or evidence is StepEvidence.REACHED


def _find_last_cause_ms(step: ExecutedStep, update: Update) -> int:
    """Return the last moment at which a poll can have seen what made a step fail."""
    if step.answer is not None and step.answer.end is ScriptEnd.ERROR:
        return step.answer.time_ms + SILENCE_MS  # The cluster needs a while to notice a failed node.
    return (step.end or update.reading).time_ms


def _find_logged_clues(
    logs: Sequence[LogExcerpt], vms: Sequence[VirtualMachine], from_ms: int, until_ms: int
) -> ErrorClues:
    errors = list(_errors_between(logs, from_ms, until_ms))
    own_errors = [(node, error) for node, error in errors if any(_is_about(error, vm) for vm in vms)]
    own_events = [error for _, error in own_errors]
    explaining = []
    for own_node, failure in own_errors:
        of_node = (error for node, error in errors if node == own_node)
        same_second = (error for error in of_node if abs(error.time_ms - failure.time_ms) <= SAME_SECOND_MS)
        explaining += select_explaining(failure, own_events, same_second)
    return find_clues([*explaining, *own_events], vms[0] if len(vms) == 1 else None)


def _find_remainder(request: Request, goal: StepGoal, cluster: Cluster) -> Request:
    """Return the request to check. Of an import or a copy whose VM exists, only the start can still be checked."""
    if goal.name and getattr(request, "then_start", False):
        for vm in cluster.vms.values():
            if vm.name == goal.name and not vm.is_running:
                return StartVm(vm.id)
    return request


def reach_until(logs: Sequence[LogExcerpt], time_ms: int) -> bool:
    """Return whether each of these logs has been read up to a time."""
    newest = {excerpt.key: excerpt for excerpt in logs}
    return all(excerpt.until_ms - (excerpt.clock_ahead_ms or 0) >= time_ms for excerpt in newest.values())


def _errors_between(logs: Sequence[LogExcerpt], from_ms: int, until_ms: int) -> Iterator[tuple[str, WindowsEvent]]:
    for excerpt in logs:
        ahead_ms = excerpt.clock_ahead_ms or 0
        for event in excerpt.events:
            if event.level in _ERROR_LEVELS and from_ms <= event.time_ms - ahead_ms <= until_ms:
                yield excerpt.node, event


def _list_vms(goal: StepGoal, cluster: Cluster) -> list[VirtualMachine]:
    """Return the VMs of a step. Those of a failed drain are the ones that have stayed."""
    if goal.is_of_node:
        return [vm for vm in cluster.vms.values() if cluster.nodes[vm.owner].name == goal.node]
    return [vm for vm in cluster.vms.values() if vm.guid.lower() in goal.vm_ids or vm.name == goal.name]


def _is_about(event: WindowsEvent, vm: VirtualMachine) -> bool:
    if event.provider in (EventProvider.CLUSTER, EventProvider.HIGH_AVAILABILITY):
        return (vm.role or vm.name) in event.fields or _has_id(event, vm)
    return _has_id(event, vm)


def _has_id(event: WindowsEvent, vm: VirtualMachine) -> bool:
    return bool(vm.guid) and any(vm.guid.lower() in field.lower() for field in event.fields)
