"""Forecasts of maintenance with chosen times, for testing how they are shown without simulating them."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.maintenance_plan import (
    CanLose,
    FullestNode,
    MaintenanceChoices,
    MaintenanceForecast,
    NodeNight,
    NodeResult,
    OtherRun,
    SimulatedNight,
    Stage,
    StepSpan,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS

START_NS = 22 * 60 * MINUTE_NS


def made_up_night(
    nodes: int = 4,
    minutes: Sequence[float] = (7, 12, 8, 14, 6),
    *,
    window_minutes: float = 300,
    at_once: int = 1,
    name: str = "NODE",
) -> MaintenanceForecast:
    """A complete forecast from 22:00. `minutes` has a time for each kind of step, and 0 leaves it out."""
    rows, can_lose, fullest, now_ns = [], [], [FullestNode(START_NS, 0.6, 0)], START_NS
    for first in range(0, nodes, at_once):
        began_ns, spans = now_ns, []
        for step, length in zip(NightStep, minutes, strict=True):
            if length:
                spans.append(StepSpan(step, now_ns, now_ns := now_ns + round(length * MINUTE_NS)))
        batch = range(first, min(nodes, first + at_once))
        rows += [NodeNight(node, f"{name}{node + 1:02d}", NodeResult.DONE, tuple(spans), 25) for node in batch]
        can_lose.append(CanLose(began_ns, now_ns, 1, "1 node", Rating.GOOD, f"Reason {first}."))
        fullest += [FullestNode(spans[0].end_ns, 0.86, 0), FullestNode(spans[-1].start_ns, 0.6, 0)]
    end_ns = START_NS + round(window_minutes * MINUTE_NS)
    if now_ns < end_ns:
        can_lose.append(CanLose(now_ns, end_ns, 2, "2 nodes", Rating.GOOD))
    return MaintenanceForecast(
        cluster="LAB",
        title=f"Patch {nodes} nodes of LAB",
        time_ns=0,
        choices=MaintenanceChoices(nodes=tuple(range(nodes)), install_seconds=720.0, restart_seconds=480.0),
        start_ns=START_NS,
        end_ns=end_ns,
        night=SimulatedNight(1, START_NS, now_ns, nodes=tuple(rows), fullest=tuple(fullest)),
        other_runs=tuple(OtherRun(2 + n, now_ns + (now_ns - START_NS) * (n - 6) // 100) for n in range(19)),
        can_lose=tuple(can_lose),
        stages=tuple(Stage),
    )


def first_run_only(forecast: MaintenanceForecast) -> MaintenanceForecast:
    """The forecast as it is before its later stages."""
    return replace(forecast, other_runs=(), can_lose=(), stages=(Stage.FIRST_RUN,))


def unfinished(forecast: MaintenanceForecast, done: int) -> MaintenanceForecast:
    """What is drawn while the first run is in progress."""
    rows = forecast.night.nodes
    rest = (NodeNight(row.node, row.name, NodeResult.NOT_REACHED) for row in rows[done:])
    night = SimulatedNight(1, START_NS, rows[done - 1].steps[-1].end_ns, "It hasn't ended.", (*rows[:done], *rest))
    return replace(first_run_only(forecast), night=night, stages=())


def stopped_at(forecast: MaintenanceForecast, number: int, why: str) -> MaintenanceForecast:
    """The forecast if a node fails in its third step."""
    rows = forecast.night.nodes
    failed = replace(rows[number], result=NodeResult.FAILED, steps=rows[number].steps[:3])
    rest = (NodeNight(row.node, row.name, NodeResult.NOT_REACHED) for row in rows[number + 1 :])
    end_ns = failed.steps[-1].end_ns
    fullest = tuple(one for one in forecast.night.fullest if one.time_ns < end_ns)
    night = replace(forecast.night, nodes=(*rows[:number], failed, *rest), end_ns=end_ns, stopped=why, fullest=fullest)
    can_lose = (
        CanLose(START_NS, failed.steps[0].start_ns, None, "unknown", Rating.UNKNOWN),
        CanLose(failed.steps[0].start_ns, forecast.end_ns, 0, "0 nodes", Rating.WARNING),
    )
    return replace(forecast, night=night, other_runs=(), can_lose=can_lose)
