"""When the steps of a runbook begin and end, and what clients notice of them."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import MaintenancePlan, RepairWait
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.maintenance_plan import NightStep
from hvgui.cluster.rules.time_ranges import time_range_of
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.exchange.runbook.maintenance_steps import DRAIN, TIMED_PARTS
from hvgui.exchange.runbook.plan import RunbookStep, StepForecast
from hvgui.requests.core.request import node_name, vm_name


def forecast_of_tasks(cluster: Cluster, tasks: Sequence[Task], seconds: float) -> StepForecast:
    """Return the forecast of a step that had these tasks in the rehearsal."""
    results = [task.result for task in tasks if task.result is not None]
    vms = [cluster.vms[task.vm] for task in tasks if task.result is not None and task.vm in cluster.vms]
    time_range = time_range_of(cluster, tasks, seconds)
    return StepForecast(
        seconds=seconds,
        interruption_seconds=max((result.blackout_seconds for result in results), default=0.0),
        connections_lost=sum(result.connections_lost for result in results),
        clients=sum(vm.clients.connections for vm in vms),
        moves=tuple(_move(cluster, task) for task in tasks if task.source != task.target),
        range_seconds=None if time_range is None else time_range.ends_seconds,
        doubt="" if time_range is None else time_range.doubt,
        is_real=is_imported(cluster),
    )


def _move(cluster: Cluster, task: Task) -> str:
    text = f"{vm_name(cluster, task.vm)} to {node_name(cluster, task.target)}"
    if task.result is None or task.result.blackout_seconds < 1.0:
        return text
    return f"{text} (blackout of {format_seconds(task.result.blackout_seconds)})"


def is_within(task: Task, began_ns: int, ended_ns: int) -> bool:
    """Return whether a task began and ended during a step."""
    return began_ns <= task.asked_ns and task.ended_ns is not None and task.ended_ns <= ended_ns != began_ns


def start_of_part_ns(plan: MaintenancePlan, batch: Sequence[NodeId], part: str) -> int | None:
    """Return when a batch began a part of its maintenance. None: it takes no time."""
    times = [one for node in batch for one in plan.turn_of(node).steps]
    if part == DRAIN and plan.repair_wait is RepairWait.BEFORE_NEXT_DRAIN:
        return times[0].began_ns  # the script waits for the repair in this step
    return min((one.began_ns for one in times if one.step is TIMED_PARTS.get(part)), default=None)


def spans_between(starts_ns: Sequence[int | None], end_ns: int) -> list[tuple[int, int]]:
    """Return the start and the end of steps that follow each other without a gap."""
    found = []
    for start_ns in reversed(starts_ns):
        found.append((end_ns if start_ns is None else start_ns, end_ns))
        end_ns = found[-1][0]
    return found[::-1]


def with_deadline(
    calendar: Calendar, step: RunbookStep, steps: Sequence[RunbookStep], start_ns: int, end_ns: int
) -> RunbookStep:
    """Tell by when a drain has to begin, so that its nodes are back in service when the window ends."""
    turn = [one for one in steps if not set(one.nodes).isdisjoint(step.nodes)] if step.phase is NightStep.DRAIN else []
    if not turn or turn[0] is not step:
        return step
    needed_ns = nanoseconds(sum(one.forecast.slow_seconds for one in turn))
    return replace(step, begin_by=calendar.night_time(max(0, end_ns - needed_ns), start_ns))
