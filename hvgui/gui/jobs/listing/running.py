"""Gathers the running tasks into the jobs that a user has asked for: one drain, and not its twenty migrations."""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import TYPE_CHECKING, Any, NamedTuple

from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import Operation, Task, TaskKind
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.jobs.listing.names import job_name
from hvgui.gui.jobs.listing.open_jobs import job_kinds_of, open_jobs_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.drain_progress import DrainProgress
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.running_jobs import PLAN_REQUESTS, seconds_left, share_of_time
from hvgui.gui.model.migration import bar_share
from hvgui.gui.style.translate import counted

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_OF_WHOLE_CLUSTER = ("shut-down-cluster", "start-cluster")
_MAX_ALIKE = 3
"""More tasks of one kind than this are one job, such as the start of a folder of VMs."""


class RunningJob(NamedTuple):
    """A job that is queued or running."""

    title: str
    task: TaskId | None
    """The task or operation by which it's opened. None: it only has its rows in the list of tasks."""
    began_ns: int
    done_share: float
    seconds_left: float | None
    end_ns: int | None
    """Only set if a forecast of the lab has it."""
    job: Job[Any] | None = None
    """The job that opens, if it has a `chip_title`."""


def running_jobs(view: ClusterView) -> list[RunningJob]:
    """Return the jobs, the oldest first."""
    cluster = view.cluster
    kept_jobs = open_jobs_of(view.bridge).kept()
    titled = [job for job in kept_jobs if job.phase.is_active and job.chip_title]
    if view.bridge.is_in_past:
        titled = []
    if not titled and not cluster.tasks and not cluster.operations.running:
        return []

    def has_no_title(task: Task | Operation) -> bool:
        return not any(job.has_task(task) for job in titled)

    jobs = [_of_titled_job(view, job) for job in titled]
    jobs += [_of_operation(view, operation) for operation in filter(has_no_title, own_operations(view))]
    tasks = {task.id: task for task in filter(has_no_title, _own_tasks(view))}
    for job in kept_jobs:
        own = [tasks.pop(task.id) for task in job.running_tasks() if task.id in tasks]
        if own:
            jobs.append(_of_tasks(view, own, own[0].id, len(job.parts), job.times.began_ns))
    by_kind: dict[TaskKind, list[Task]] = {}
    for task in tasks.values():
        by_kind.setdefault(task.kind, []).append(task)
    for kind, alike in by_kind.items():
        if len(alike) > _MAX_ALIKE or (kind is TaskKind.FAILOVER and len(alike) > 1):
            jobs.append(_of_tasks(view, alike, None, len(alike)))
        else:
            jobs += [_of_tasks(view, [task], task.id, 1) for task in alike]
    return sorted(jobs, key=lambda job: job.began_ns)


def runs_other_job(view: ClusterView, job: Job[Any]) -> bool:
    """Return whether any work is running that isn't a part of this job."""
    work: Iterator[Task | Operation] = chain(own_operations(view), _own_tasks(view))
    return not all(map(job.has_task, work))


def progress_of(view: ClusterView, job: Job[Any]) -> float | None:
    """Return how full the bar of a running job's chip is. None: it has nothing that runs yet."""
    if job.chip_title:
        return _of_titled_job(view, job).done_share
    operations = [part.operation for part in job.parts if part.operation is not None and part.phase.is_active]
    if operations:
        return min(_of_operation(view, operation).done_share for operation in operations)
    tasks = job.running_tasks()
    return _of_tasks(view, tasks, None, len(job.parts), job.times.began_ns).done_share if tasks else None


def own_operations(view: ClusterView) -> list[Operation]:
    """Leave out the drains and restarts that rolling maintenance begins by itself."""
    running = view.cluster.operations.running
    if not any(operation.request in PLAN_REQUESTS for operation in running):
        return list(running)
    batch = view.cluster.maintenance.batch
    return [operation for operation in running if operation.request in PLAN_REQUESTS or operation.node not in batch]


def _own_tasks(view: ClusterView) -> Iterator[Task]:
    """Leave out the migrations that belong to a drain, a failback or rolling maintenance.

    The same goes for the stops and starts of VMs when the whole cluster stops or starts.
    """
    cluster = view.cluster
    running = cluster.operations.running
    busy_nodes = {operation.node for operation in running}
    targets = {operation.node for operation in running if operation.request == "resume-node"}
    if any(operation.request in PLAN_REQUESTS for operation in running):
        busy_nodes.update(cluster.maintenance.batch)
        targets.update(cluster.maintenance.batch)
    sources = busy_nodes & {node.id for node in cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS}
    is_whole_cluster_busy = any(operation.request in _OF_WHOLE_CLUSTER for operation in running)
    tasks_of_jobs = job_kinds_of(view.bridge).by_task
    for task in cluster.tasks.values():
        is_part = task.kind.is_migration and (task.source in sources or task.target in targets)
        is_part = is_part or (is_whole_cluster_busy and task.kind not in tasks_of_jobs)
        if not is_part and not task.state.has_ended:
            yield task


def _of_titled_job(view: ClusterView, job: Job[Any]) -> RunningJob:
    began_ns = job.times.since_ns
    end_ns = job.expected_end_ns()
    if end_ns is None or end_ns <= view.time_ns:
        return RunningJob(job.chip_title, None, began_ns, job.parts.done_share, None, None, job)
    left = in_seconds(end_ns - view.time_ns)
    return RunningJob(job.chip_title, None, began_ns, share_of_time(view, began_ns, left), left, end_ns, job)


def _of_operation(view: ClusterView, operation: Operation) -> RunningJob:
    title = job_name(view.bridge, operation)
    if operation.request not in PLAN_REQUESTS:
        title = f"{title} {operation.subject}"
    end_ns = job_clock_of(view.bridge).end_ns([operation.id])
    left = seconds_left(view, operation)
    share = share_of_time(view, operation.asked_ns, left)
    node = None if operation.node is None else view.cluster.nodes.get(operation.node)
    if node is not None and node.drain is DrainState.IN_PROGRESS:
        share = DrainProgress(view, [node]).bar_share
    return RunningJob(title, operation.id, operation.asked_ns, share, left, end_ns)


def _of_tasks(
    view: ClusterView, tasks: Sequence[Task], opened_by: TaskId | None, count: int, began_ns: int | None = None
) -> RunningJob:
    first = tasks[0]
    subject = counted(count, "{count} VM", "{count} VMs")
    if count == len(tasks) <= _MAX_ALIKE:
        subject = ", ".join(view.bridge.task_log.vm_name_of(task) for task in tasks)
    if began_ns is None:
        began_ns = view.bridge.task_log.first_of_job(first).asked_ns
    end_ns = job_clock_of(view.bridge).end_ns(task.id for task in tasks)
    if end_ns is not None:
        left: float | None = in_seconds(end_ns - view.time_ns)
    else:
        left = _longest_estimate(view, tasks)
    share = share_of_time(view, began_ns, left)
    if count == 1:
        share = bar_share(view, first) or 0.0
    return RunningJob(f"{job_name(view.bridge, first)} {subject}", opened_by, began_ns, share, left, end_ns)


def _longest_estimate(view: ClusterView, tasks: Sequence[Task]) -> float | None:
    longest = 0.0
    for task in tasks:
        estimate = seconds_left(view, task)
        if estimate is None:
            return None
        longest = max(longest, estimate)
    return longest
