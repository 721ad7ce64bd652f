"""Forecasts what draining a node will do. The whole cluster is simulated, because the free memory of every node
counts."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from hvgui.cluster.events import Event
from hvgui.cluster.ids import TaskId
from hvgui.cluster.tasks import Task, TaskState
from hvgui.cluster.units import format_seconds, in_seconds, nanoseconds
from hvgui.engine import run
from hvgui.engine.state.sink import Recorder
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.consequences import consequences
from hvgui.lab.messages.frames import Forecast, Span
from hvgui.requests.leaving import sentences, still_there
from hvgui.requests.node_service import DrainNode, StopClusterService
from hvgui.requests.request import Request

HORIZON_SECONDS = 86_400.0
"""Simulated time after which the forecast stops following a drain."""
MOST_SECONDS = 8.0
"""Processor time after which the forecast returns its partial result. 8,000 VMs take more than a second."""
SHARE = 0.05
"""Maximum relative error of the model's durations in 95 of 100 measured runs (see `forecast`)."""
_SAVED = re.compile(r" (?:is|are) saved (?=because)")
_STOPS = re.compile(r" stops? (?=together with)")
"""Replacements that put the events of a stopping Cluster service into the future tense."""
Drain = DrainNode | StopClusterService


def drains_in(asked: Request | tuple[Request, ...]) -> tuple[Drain, ...]:
    """Return the requests if all of them drain a node, and otherwise none."""
    requests = asked if isinstance(asked, tuple) else (asked,)
    drains = tuple(one for one in requests if isinstance(one, DrainNode | StopClusterService))
    return drains if len(drains) == len(requests) else ()


def forecast_drain(
    world: World,
    request: Drain | tuple[Drain, ...],
    pause: Callable[[], None] | None,
    clock: Callable[[], float],
) -> Forecast:
    """Return the forecast of one drain, or of several that are requested at once. The simulation isn't changed."""
    began, told, fork, drains = clock(), Recorder(), world.fork(), drains_in(request)
    outcomes = []
    for drain in drains:
        outcome = run.apply(fork, drain, told)
        if not outcome.accepted:
            return Forecast("refused", " ".join(str(one) for one in outcome.problems), outcome.problems)
        outcomes.append(outcome)
    deadline, nodes = began + MOST_SECONDS, {drain.node for drain in drains}

    def should_stop() -> bool:
        if pause is not None:
            pause()
        return nodes.isdisjoint(fork.drains) or clock() >= deadline

    run.advance_to(fork, world.now_ns + nanoseconds(HORIZON_SECONDS), told, should_stop)
    ended = tuple(task for task in told.tasks if task.source in nodes and task.source != task.target)
    seconds = in_seconds(fork.now_ns - world.now_ns)
    results = [_result(fork, outcome.operation) for outcome in outcomes]
    result = next((one for one in results if one != "succeeded"), "succeeded")
    worse = consequences(world.cluster, fork, ended)
    left = (_left_behind(fork, drain, told.events) for drain in drains)
    return Forecast(
        result,
        " ".join(filter(None, (_in_words(result, seconds, ended), *left, worse.warning))),
        tuple(dict.fromkeys(problem for outcome in outcomes for problem in outcome.problems)),
        duration_seconds=Span(seconds, seconds * (1.0 - SHARE), seconds * (1.0 + SHARE)),
        tasks=ended,
        seconds_of_work=clock() - began,
        consequences=worse,
        is_of_cluster=True,
    )


def _result(fork: World, begun: TaskId | None) -> str:
    operation = fork.cluster.operations.found(begun) if begun is not None else None
    return operation.state.value if operation is not None and operation.state.has_ended else "unfinished"


def _left_behind(fork: World, request: Drain, events: Sequence[Event]) -> str:
    """Return a text about the VMs that can't leave the node. Empty if all can."""
    codes = ("saved-on-stop", "drain-failed")
    told = [one for one in events if one.code in codes and one.node == request.node]
    if not told or isinstance(request, StopClusterService):
        text = " ".join(f"{one.message.rstrip('.')}." for one in told)
        return _STOPS.sub(" will stop ", _SAVED.sub(" will be saved ", text))
    return sentences(fork.cluster, still_there(fork.cluster, request.node), fork.missing)


def _in_words(result: str, seconds: float, ended: Sequence[Task]) -> str:
    moved = len({task.vm for task in ended if task.state is TaskState.SUCCEEDED})
    vms = "1 virtual machine will move" if moved == 1 else f"{moved:,} virtual machines will move"
    match result:
        case "unfinished":
            return f"Will take longer than {format_seconds(seconds)}, the end of the forecast. {vms} by then."
        case "succeeded" if not ended and seconds < 1.0:
            return "Will take effect immediately, because no virtual machines have to be moved."
        case "succeeded" if not ended:
            return f"Will take about {format_seconds(seconds)}."
        case _:
            return f"Will take about {format_seconds(seconds)}. {vms}."
