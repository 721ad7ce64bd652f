"""Evaluates the conditions of a job for one request, and finds the fixes for its problems."""

import dataclasses
import enum
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Detail, GroupedDetail
from hvgui.requests.conditions.add_disk import ADD_DISK
from hvgui.requests.conditions.checkpoint import CHECKPOINT
from hvgui.requests.conditions.condition import Condition, Fix, Handling, JobConditions
from hvgui.requests.conditions.exporting import EXPORT
from hvgui.requests.conditions.importing import IMPORT
from hvgui.requests.conditions.memory import DYNAMIC_MEMORY
from hvgui.requests.conditions.migration import MIGRATE
from hvgui.requests.conditions.move_storage import MOVE_STORAGE
from hvgui.requests.conditions.new_vm import NEW_VM
from hvgui.requests.core.problems import NOT_KNOWN, NOT_READ, KnownFault, Problem, blockers, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.findings.blind_spots import LOGGED_ERROR
from hvgui.requests.findings.request_warnings import finding_behind
from hvgui.requests.findings.unknowns import unknown_reasons
from hvgui.requests.health.report import HealthReport

WHAT_WAS_CHECKED = "What was checked"
JOBS: tuple[JobConditions[Any], ...] = (
    MIGRATE,
    ADD_DISK,
    IMPORT,
    DYNAMIC_MEMORY,
    CHECKPOINT,
    MOVE_STORAGE,
    EXPORT,
    NEW_VM,
)

_OBJECT_IS_GONE = frozenset({"no-such-vm", "no-such-node", "no-such-volume"})


class ConditionState(enum.Enum):
    """The result of checking a condition, with the worst first."""

    NOT_MET = enum.auto()
    UNKNOWN = enum.auto()
    NOT_REACHED = enum.auto()
    """The request is refused for another reason, and its check may have stopped there."""
    IN_FORECAST = enum.auto()
    PASSED = enum.auto()


_HEADINGS = {
    ConditionState.NOT_MET: "Not met",
    ConditionState.UNKNOWN: "Unknown",
    ConditionState.NOT_REACHED: "Not checked yet",
    ConditionState.IN_FORECAST: "Answered by the forecast",
    ConditionState.PASSED: "Passed",
}
_MIN_SHARING_A_REASON = 3
"""If this many conditions are unknown for the same reason, it is stated once, as their heading."""
_MAX_OTHER_ERRORS = 3
_PRODUCT_NAMES = ("Azure", "Hyper-V", "Windows")
"""Words that keep their capital letter in the middle of a sentence."""
_OTHERS_NOT_REACHED = "The other conditions are listed once nothing refuses the job."


@dataclass(frozen=True)
class CheckedCondition:
    """A condition with its state for one request."""

    condition: Condition[Any]
    state: ConditionState
    why: str = ""


def conditions_of(request: Request) -> tuple[Condition[Any], ...]:
    """Return the conditions of the job that sends such requests. Other requests have none."""
    job = _job_of(request)
    return () if job is None else job.conditions


def _job_of(request: Request) -> JobConditions[Any] | None:
    return next((job for job in JOBS if isinstance(request, job.kinds)), None)


def _on_host(condition: Condition[Any]) -> Condition[Any]:
    return dataclasses.replace(condition, holds=condition.on_host or condition.holds)


def check_conditions(cluster: Cluster, request: Request, problems: Sequence[Problem]) -> list[CheckedCondition]:
    """Return the state of each condition that concerns the request. `problems` are those of its `check`."""
    if any(problem.code in _OBJECT_IS_GONE for problem in problems):
        return []
    conditions = conditions_of(request)
    if cluster.is_standalone:
        conditions = tuple(_on_host(condition) for condition in conditions if not condition.needs_cluster)
    is_refused = bool(blockers(tuple(problems)))
    reasons = unknown_reasons(cluster, request) if conditions and not is_refused else []
    checked = []
    for condition in conditions:
        problem = next((problem for problem in problems if condition.covers(problem)), None)
        if problem is not None:
            checked.append(_with_problem(condition, problem))
        elif condition.applies is not None and not condition.applies(cluster, request):
            continue
        elif is_refused:
            checked.append(CheckedCondition(condition, ConditionState.NOT_REACHED))
        else:
            checked.append(_without_own_problem(condition, reasons))
    return [*checked, *_other_problems(request, problems), *_other_errors(checked, reasons)]


def _other_errors(
    checked: Sequence[CheckedCondition], reasons: Sequence[tuple[frozenset[str], str]]
) -> Iterator[CheckedCondition]:
    """Yield the logged errors that name an object of the request, and that no row quotes yet."""
    quoted = {row.why for row in checked}
    quotes = dict.fromkeys(why for codes, why in reasons if LOGGED_ERROR in codes and why not in quoted)
    for quote in islice(quotes, _MAX_OTHER_ERRORS):
        error: Condition[Any] = Condition(quote, "This error matters", Handling.CANNOT_KNOW, "")
        yield CheckedCondition(error, ConditionState.UNKNOWN, quote)


def _other_problems(request: Request, problems: Sequence[Problem]) -> Iterator[CheckedCondition]:
    """Yield the problems that have no row, so that a list in which everything has passed never hides one."""
    job = _job_of(request)
    if job is None:
        return
    for problem in problems:
        # A table can't have a row for each of Health's checks.
        is_listed = job.lists_other_problems or isinstance(problem, KnownFault)
        if is_listed and not any(condition.covers(problem) for condition in job.conditions):
            key = problem.condition_code
            other: Condition[Any] = Condition(key, "Anything else is in the way", Handling.WARNS, "")
            yield _with_problem(other, problem)


def _with_problem(condition: Condition[Any], problem: Problem) -> CheckedCondition:
    state = ConditionState.UNKNOWN if is_unknown(problem) else ConditionState.NOT_MET
    return CheckedCondition(condition, state, problem.message)


def _without_own_problem(condition: Condition[Any], reasons: Sequence[tuple[frozenset[str], str]]) -> CheckedCondition:
    why_unknown = next((why for codes, why in reasons if not codes.isdisjoint(condition.codes)), "")
    if why_unknown or condition.handling is Handling.CANNOT_KNOW:
        return CheckedCondition(condition, ConditionState.UNKNOWN, why_unknown)
    if condition.handling is Handling.FORECASTS:
        return CheckedCondition(condition, ConditionState.IN_FORECAST)
    return CheckedCondition(condition, ConditionState.PASSED)


def checked_detail(conditions: Iterable[CheckedCondition]) -> Detail:
    """Return the link that lists conditions, worst first. For several VMs, each counts with its worst state."""
    worst_by_key: dict[str, CheckedCondition] = {}
    for checked in sorted(conditions, key=lambda checked: checked.state.value):
        worst_by_key.setdefault(checked.condition.key, checked)
    lines_by_heading = _grouped(list(worst_by_key.values()))
    lines = []
    for heading, group in lines_by_heading.items():
        lines += [heading, *dict.fromkeys(group)]
    return GroupedDetail(WHAT_WAS_CHECKED, tuple(lines), frozenset(lines_by_heading))


def without_passed_checks(detail: Detail) -> Detail:
    """Return a detail without the last group of `checked_detail`, which lists what was passed."""
    heading = _HEADINGS[ConditionState.PASSED]
    if not isinstance(detail, GroupedDetail) or heading not in detail.headings:
        return detail
    return GroupedDetail(detail.link, detail.lines[: detail.lines.index(heading)], detail.headings - {heading})


def _grouped(conditions: Sequence[CheckedCondition]) -> dict[str, list[str]]:
    """Return the lines by their heading. A reason that leaves many conditions unknown becomes a heading of its own."""
    reason_counts = Counter(checked.why for checked in conditions if checked.why)
    lines_by_heading: dict[str, list[str]] = {}
    for checked in conditions:
        heading = _HEADINGS[checked.state]
        line = _line(checked)
        if checked.state is ConditionState.UNKNOWN and reason_counts[checked.why] >= _MIN_SHARING_A_REASON:
            heading = f"{checked.why} That leaves unknown"
            line = _line(replace(checked, why=""))
        lines_by_heading.setdefault(heading, []).append(line)
    return lines_by_heading


def _line(checked: CheckedCondition) -> str:
    """Return a condition's line in the list. Only one that has passed is stated as a fact."""
    holds = checked.condition.holds
    if checked.state is ConditionState.PASSED:
        return f"{holds}."
    if checked.state is ConditionState.NOT_MET:
        return checked.why
    if checked.state is ConditionState.NOT_REACHED:
        return _OTHERS_NOT_REACHED
    if not holds.startswith(_PRODUCT_NAMES):
        holds = holds[0].lower() + holds[1:]
    return f"Whether {holds}. {checked.why}".rstrip()


def fix_of_health(cluster: Cluster, request: Request, problem: Problem, report: HealthReport | None) -> Fix | None:
    """Return the button that Health has for the finding behind a warning."""
    behind = finding_behind(request, cluster, problem)
    if behind is None or report is None:
        return None
    finding = report.finding(behind.key)
    if finding is None or not finding.fix.requests:
        return None
    # Health's label is only a verb, and a warning can stand for several objects.
    label = f"{finding.fix.label} ({finding.objects[0].name})"
    return Fix(label, finding.fix.requests, question=finding.fix.question)


def fix_for(cluster: Cluster, request: Request, problem: Problem) -> Fix | None:
    """Return what hvgui can do about one problem of a request."""
    for condition in conditions_of(request):
        if condition.fix is None or not condition.covers(problem) or problem.code in (NOT_KNOWN, NOT_READ):
            continue
        fix = condition.fix(cluster, request, problem)
        if fix is not None:
            return fix
    return None
