"""Makes load balancing plans, and the requests that carry them out.

The planner chooses among thousands of moves by a quick estimate, which takes a link to be shared for a whole round.
The times that users read come from trying the plan on a copy of the simulation, as every other forecast does.
"""

from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import THE_CLUSTER, MarginKey, StandingQuestion
from hvgui.cluster.results.balance_plan import BalancePlan, LoadBasis, PlannedMove
from hvgui.cluster.results.brief import Remark, joined
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names
from hvgui.engine.balancing.planner import ProgressCallback, Wish, plan
from hvgui.engine.balancing.score import present_loads, usual_loads
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of_many_moves, finding_warnings
from hvgui.lab.forecasts.answers.job_caveats import with_doubts
from hvgui.lab.forecasts.trial.job_trial import JobTrial
from hvgui.requests.core.problems import NOT_READ
from hvgui.requests.migration.live_migration import LiveMigrate

__all__ = [
    "Wish",
    "plan_balance",
    "plan_balance_for_cluster",
    "request_for_move",
]
"""The window takes `Wish` from here, because it must not import the engine."""

MAX_TRIAL_STEPS = 10_000
"""Steps of the engine after which the remaining moves keep the planner's estimate.

They take a few seconds. A limit in time would make the plan depend on the computer.
"""
_ESTIMATED = "the times of moves that weren't simulated are those of a rough estimate"


def plan_balance(
    world: World, wish: Wish, loads: LoadBasis = LoadBasis.USUAL, on_progress: ProgressCallback = lambda _: None
) -> BalancePlan:
    """Return the plan for a running cluster, without changing it. `on_progress` receives the progress."""
    present = present_loads(world)
    planned_loads = present if loads is LoadBasis.NOW else usual_loads(world.cluster)
    estimated = plan(world.cluster, planned_loads, wish, on_progress, present)
    return _with_simulated_times(world, estimated, on_progress)


def _with_simulated_times(world: World, estimated: BalancePlan, on_progress: ProgressCallback) -> BalancePlan:
    """Return the plan with the times that its moves have on a copy of the simulation."""
    if not estimated.moves:
        return replace(estimated, harm=Harm(caveats=tuple(caveats_of_plan(world.cluster, estimated))))
    requests = [request_for_move(move) for move in estimated.moves]
    trial = JobTrial(world.fork(), requests, Recorder(), start=world)
    steps = 0

    def is_late() -> bool:
        nonlocal steps
        on_progress(1.0)
        steps += 1
        return steps > MAX_TRIAL_STEPS

    moves: list[PlannedMove] = []
    seconds = 0.0
    for number in range(1, estimated.rounds + 1):
        round_moves = estimated.round_of(number)
        if not is_late():
            round_moves = _try_round(trial, round_moves, is_late)
        moves += round_moves
        seconds += max(move.seconds for move in round_moves)
    assessment = estimated.assessment
    if any(move.task is None for move in moves):
        assessment = replace(assessment, assumed=(*assessment.assumed, _ESTIMATED))
    untried = (request_for_move(move) for move in moves if move.task is None)
    problems = with_doubts(world.cluster, requests, (*trial.problems, *finding_warnings(world.cluster, untried)))
    caveats = (*caveats_of_plan(world.cluster, estimated), *caveats_of_many_moves(problems))
    harm = replace(trial.find_harm(is_late), caveats=caveats)
    return replace(estimated, moves=tuple(moves), seconds=seconds, assessment=assessment, harm=harm)


def caveats_of_plan(cluster: Cluster, plan: BalancePlan) -> Iterator[Remark]:
    """Yield what the planner doesn't know, and the failover that its plan ends."""
    unread = plan.assessment.unread_facts
    yield from joined(Remark(Rating.UNKNOWN, unknown.forecast, NOT_READ, THE_CLUSTER) for unknown in unread)
    if plan.doubt:
        text = f"The effect of a node failure is unknown: {plan.doubt}."
        yield Remark(Rating.UNKNOWN, text, "failover-unknown", THE_CLUSTER)
    elif lost := [cluster.nodes[row.node].name for row in plan.nodes if row.covered_before and not row.covered_after]:
        # Unlike that of a drain, this loss has no end.
        text = f"The cluster will no longer survive the failure of {list_names(lost, word='or')}."
        question = StandingQuestion.FAILOVER
        yield Remark(Rating.WARNING, text, question.value, THE_CLUSTER, MarginKey(question))


def _try_round(trial: JobTrial, moves: Sequence[PlannedMove], is_late: Callable[[], bool]) -> tuple[PlannedMove, ...]:
    """Run one round to its end, and return its moves with the times that they had."""
    task_ids = [trial.apply(request_for_move(move)).task for move in moves]
    trial.run_to_end(is_late)
    ended = {task.id: task for task in trial.tasks}
    tried = []
    for move, task_id in zip(moves, task_ids, strict=True):
        if task_id is not None and task_id in ended:
            tried.append(move.as_tried(ended[task_id]))
        else:
            tried.append(move)
    return tuple(tried)


def plan_balance_for_cluster(cluster: Cluster, wish: Wish) -> BalancePlan:
    """Return the plan for a cluster, based on its usual loads."""
    estimated = plan(cluster, usual_loads(cluster), wish)
    return _with_simulated_times(new_world(cluster.record()), estimated, lambda _: None)


def request_for_move(move: PlannedMove) -> LiveMigrate:
    """Return the request for a move. It waits in the queue if the nodes are busy."""
    return LiveMigrate(vm=move.vm, to=move.target, queue=True)
