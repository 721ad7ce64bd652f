"""When the steps of a runbook begin and end, and what clients notice of them."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import MaintenancePlan, RepairWait
from hvgui.cluster.records.snapshots import by_id
from hvgui.cluster.records.storage import TimedJob
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.unread_sizes import has_unbounded_files
from hvgui.cluster.rules.measurements.time_ranges import (
    WorkKind,
    copies_stand_in,
    copy_work,
    range_of_task,
    storage_work,
    time_range_of,
)
from hvgui.cluster.rules.measurements.timed_jobs import MIN_TIMED_BYTES
from hvgui.cluster.rules.storage.offloading import merging_offload
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.runbook.core.plan import RunbookStep, StepForecast
from hvgui.exchange.runbook.steps.maintenance_steps import DRAIN, TIMED_PARTS
from hvgui.requests.checks.disks.merging import is_merge_unread, merged_chains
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
        has_made_up_clients=not counts_clients(cluster, (vm.id for vm in vms)),
        moves=tuple(_move_text(cluster, task) for task in tasks if task.source != task.target),
        range_seconds=None if time_range is None else time_range.ends_seconds,
        doubt="" if time_range is None else time_range.doubt,
        is_real=is_imported(cluster),
        is_assumed=time_range is not None and time_range.is_assumed,
        slow_interruption_seconds=max((_slow_blackout_seconds(cluster, task) for task in tasks), default=0.0),
        job_to_time=_job_to_time(cluster, tasks),
    )


def _job_to_time(cluster: Cluster, tasks: Sequence[Task]) -> TimedJob | None:
    """Return what the tasks write, if all of it takes one route and its size is known."""
    works = [work for task in tasks for work in task.storage_work]
    routes = {work.route for work in works}
    route = routes.pop() if len(routes) == 1 else None
    size_bytes = sum(work.size_bytes for work in works)
    if route is None or size_bytes < MIN_TIMED_BYTES:
        return None
    if any(work.unread_bytes for work in works) or any(_has_unknown_size(cluster, task) for task in tasks):
        return None
    return TimedJob(route, size_bytes)


def _has_unknown_size(cluster: Cluster, task: Task) -> bool:
    if task.kind is TaskKind.ADD_DISKS:
        return False
    vm = cluster.vms.get(task.vm)
    return vm is None or has_unbounded_files(cluster, vm) or copies_stand_in(cluster, task)


def with_export_time(forecast: StepForecast, cluster: Cluster, vm_id: VmId) -> StepForecast:
    """Return the forecast of an export, which takes no time in a lab but copies the files on a real cluster."""
    vm = cluster.vms.get(vm_id)
    if vm is None:
        return forecast
    if has_unbounded_files(cluster, vm):
        return replace(forecast, has_unread_size=True)
    work = copy_work(cluster, vm)
    if work is None:
        return forecast
    return replace(forecast, range_seconds=(work.low_seconds, work.high_seconds))


def merge_forecast(cluster: Cluster, vm_id: VmId) -> StepForecast:
    """Return the time of merging all checkpoints of a VM, which a lab skips when it deletes the VM."""
    vm = cluster.vms[vm_id]
    if is_merge_unread(cluster, vm):
        return StepForecast(has_unread_size=True)
    low_seconds = high_seconds = 0.0
    for *children, base in merged_chains(vm, by_id(vm.snapshots)):
        size_bytes = sum(child.file_bytes for child in children)
        work = storage_work(cluster, WorkKind.MERGE, base, size_bytes, merging_offload(cluster, base, size_bytes))
        if work is None:
            return StepForecast(has_unread_size=True)  # Only a simulated merge would tell.
        low_seconds += work.low_seconds
        high_seconds += work.high_seconds
    return StepForecast(range_seconds=(low_seconds, high_seconds) if high_seconds else None)


def _slow_blackout_seconds(cluster: Cluster, task: Task) -> float:
    time_range = range_of_task(cluster, task)
    if task.result is None or time_range is None:
        return 0.0
    _, high_seconds = time_range.stretched(task.result.blackout_seconds)
    return high_seconds


def _move_text(cluster: Cluster, task: Task) -> str:
    text = f"{vm_name(cluster, task.vm)} to {node_name(cluster, task.target)}"
    if task.result is None or task.result.blackout_seconds < 1.0:
        return text
    time_range = range_of_task(cluster, task)
    if time_range is not None and time_range.is_assumed:
        return text
    blackout = blackout_text(task.result.blackout_seconds, time_range, is_real=is_imported(cluster))
    return f"{text} (blackout of {blackout})"


def is_within(task: Task, began_ns: int, ended_ns: int) -> bool:
    """Return whether a task began and ended during a step."""
    if task.ended_ns is None or began_ns == ended_ns:
        return False
    return began_ns <= task.asked_ns and task.ended_ns <= ended_ns


def start_of_part_ns(plan: MaintenancePlan, batch: Sequence[NodeId], part: str) -> int | None:
    """Return when a batch began a part of its maintenance. None: it takes no time."""
    timed_steps = [timed for node in batch for timed in plan.turn_of(node).steps]
    if part == DRAIN and plan.repair_wait is RepairWait.BEFORE_NEXT_DRAIN:
        return timed_steps[0].began_ns  # the script waits for the repair in this step
    return min((timed.began_ns for timed in timed_steps if timed.step is TIMED_PARTS.get(part)), default=None)


def spans_between(starts_ns: Sequence[int | None], end_ns: int) -> list[tuple[int, int]]:
    """Return the start and the end of steps that follow each other without a gap."""
    spans = []
    for start_ns in reversed(starts_ns):
        began_ns = end_ns if start_ns is None else start_ns
        spans.append((began_ns, end_ns))
        end_ns = began_ns
    return spans[::-1]


def with_deadline(
    calendar: Calendar, step: RunbookStep, steps: Sequence[RunbookStep], start_ns: int, end_ns: int
) -> RunbookStep:
    """Return a drain with the time by which it has to begin, so that its nodes are back when the window ends."""
    if step.phase is not NightStep.DRAIN:
        return step
    steps_of_nodes = [other for other in steps if not set(other.nodes).isdisjoint(step.nodes)]
    if not steps_of_nodes or steps_of_nodes[0] is not step:
        return step
    needed_ns = nanoseconds(sum(other.forecast.slow_seconds for other in steps_of_nodes))
    return replace(step, begin_by=calendar.night_time(max(0, end_ns - needed_ns), start_ns))
