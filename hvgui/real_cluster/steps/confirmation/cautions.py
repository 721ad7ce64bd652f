"""Warnings about a step that passes its own checks, shared by its dialog and its confirmation."""

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, RedundancyNote, Remark, extended, forecast_remarks
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import ReasonCode, StatedVerdict
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.cluster.values.names import plural
from hvgui.exchange.recording.step_records import RealStepState, StepGoal
from hvgui.real_cluster.steps.kinds.catalogue import kind_for
from hvgui.real_cluster.steps.outcome.failures import find_last_attempt
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.requests.core.request import Request

VERDICT_AFTERWARD = "verdict-afterward"
"""The code of the warning that a node can't fail after a step."""


def migrations_on(nodes: set[NodeId], cluster: Cluster) -> set[TaskId]:
    """Return the migrations from or to one of these nodes."""
    tasks = cluster.tasks.values()
    return {task.id for task in tasks if task.kind.is_migration and {task.source, task.target} & nodes}


def other_migrations_warning(requests: Iterable[Request], cluster: Cluster) -> str:
    """Return a warning if these steps may wait for migrations that their forecast leaves out, or an empty text."""
    nodes: set[NodeId] = set()
    for request in requests:
        kind = kind_for(request)
        if kind.waits_for_migrations:
            nodes |= kind.nodes_of(request, cluster)
    count = len(migrations_on(nodes, cluster))
    if not count:
        return ""
    others = f"{count:,} other {plural(count, 'migration', 'migrations')}"
    return f"This may wait or take longer: the forecast doesn't include {others} in progress on its nodes."


def steps_in_the_way(
    requests: Sequence[Request], cluster: Cluster, steps: Iterable[ExecutedStep]
) -> Iterator[ExecutedStep]:
    """Yield the earlier steps on the objects of these requests that may still be running."""
    for earlier in steps:
        may_run = (earlier.is_open and not earlier.is_put_off) or earlier.is_abandoned
        if may_run and any(_waits_for(request, cluster, earlier) for request in requests):
            yield earlier


def _waits_for(request: Request, cluster: Cluster, earlier: ExecutedStep) -> bool:
    kind = kind_for(request)
    # Only the goal's objects matter here, and they don't depend on the cluster afterward.
    goal = kind.goal(request, cluster, cluster)
    vm = kind.vm_of(request, cluster)
    if vm is None:
        return kind.waits_for(goal, goal.name, earlier.sent.goal)
    return kind.waits_for(goal, vm.name, earlier.sent.goal)


def earlier_step_warning(earlier: ExecutedStep) -> str:
    """Return the sentence on a step that is in the way."""
    if earlier.is_open:
        return f"This can't be sent until an earlier step is settled: {earlier.sent.title}."
    return f"An earlier step may still be running, although hvgui no longer waits for it: {earlier.sent.title}."


def recall_failures(goals: Iterable[StepGoal], steps: Sequence[ExecutedStep]) -> Iterator[Remark]:
    """Yield a remark for each goal whose last attempt has failed. A fixed or dismissed failure is only a note."""
    if all(step.state is not RealStepState.FAILED for step in steps):
        return
    for goal in dict.fromkeys(goals):
        last = find_last_attempt(goal, steps)
        if last is None or last.end is None or (explanation := last.explanation) is None:
            continue
        sentences = (*explanation.describe_cause(), *explanation.describe_cure())
        reason = " ".join(filter(None, sentences)) or last.end.error
        text = " ".join(f"The last attempt failed: {last.sent.title}. {reason}".split())
        yield Remark(
            Rating.WARNING if last.has_open_failure else Rating.IN_PROGRESS, text, "last-attempt", last.sent.title
        )


def before_a_step(rating: Rating) -> Rating:
    """Return the rating to show before a real change. Unknown becomes a warning, because gray would look harmless."""
    if rating is Rating.UNKNOWN:
        return Rating.WARNING
    return rating


def with_redundancy_as_warning(brief: Brief, consequences: Assessment) -> Brief:
    """Return a forecast for a real change. In a lab, lost redundancy is only a note."""
    notes = {remark.key for remark in brief.remarks if isinstance(remark, RedundancyNote)}
    return extended(brief, (remark for remark in forecast_remarks(consequences) if remark.key in notes))


def no_better_than_afterward(brief: Brief, afterward: StatedVerdict | None) -> Brief:
    """Return a summary that adds the verdict on a node failure after the step, if that is rated worse."""
    if afterward is None or afterward.has_only_partners_down:
        return brief
    if [reason.code for reason in afterward.reasons] == [ReasonCode.KNOWN_FAULT.value]:
        return brief  # If the fault concerns this step, the step's own check warns of it.
    rating = before_a_step(afterward.value.rating)
    if brief.afterward and rating is Rating.BAD:
        rating = Rating.WARNING  # What a lasting job leaves behind is amber, as in a lab.
    if rating.rank <= brief.rating.rank:
        return brief
    return extended(brief, [Remark(rating, f"Afterward: {afterward.sentence}", VERDICT_AFTERWARD, THE_CLUSTER)])
