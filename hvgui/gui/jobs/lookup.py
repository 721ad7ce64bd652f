"""Finds the job of a task or a VM. Menus and bands ask this, so it loads nothing of the dialogs."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Operation, Task, TaskKind
from hvgui.cluster.values.ids import NodeId, VmId

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Bridge

JOB_OBJECT_NAME = "job"
LINE_JOB_OBJECT_NAME = "job of the status line"
"""A job that the status line has adopted has this name until a dialog takes it over."""
_MAX_FINISHED_JOBS = 10
"""So many are kept with their forecasts. An older one is made anew from its task."""
DRAIN_REQUESTS = ("drain-node", "stop-cluster-service", "shut-down-node")
JOB_TASK_KINDS = frozenset(
    {
        TaskKind.LIVE_MIGRATION,
        TaskKind.QUICK_MIGRATION,
        TaskKind.MOVE,
        TaskKind.FAILOVER,
        TaskKind.ADD_DISKS,
        TaskKind.EXPAND_DISK,
        TaskKind.IMPORT,
        TaskKind.CLONE,
        TaskKind.MEMORY_RESTART,
        TaskKind.STORAGE_MIGRATION,
        TaskKind.SNAPSHOT,
        TaskKind.APPLY_SNAPSHOT,
        TaskKind.MERGE,
        TaskKind.CREATE,
    }
)
"""The tasks that a job can be made from."""


def jobs_in(bridge: Bridge) -> list[Job[Any]]:
    """Return the jobs that are shown, running or recently finished, oldest first."""
    return [cast("Job[Any]", child) for child in bridge.children() if child.objectName() == JOB_OBJECT_NAME]


def discard_old_jobs(bridge: Bridge) -> None:
    """Delete all but the latest of the jobs that are neither shown nor running."""
    idle_jobs = [job for job in jobs_in(bridge) if not (job.is_watched or job.is_in_status_line or job.phase.is_active)]
    for job in idle_jobs[:-_MAX_FINISHED_JOBS]:
        job.deleteLater()


def job_with_task(bridge: Bridge, task: Task | Operation) -> Job[Any] | None:
    """Return the job that a task or an operation belongs to, if it's still kept."""
    for job in jobs_in(bridge)[::-1]:
        if job.has_task(task):
            return job
    return None


def take_over_job_of_line(bridge: Bridge, work: Task | Operation) -> Job[Any] | None:
    """Keep the job that the status line has adopted for some work, and return it. It already has its forecast."""
    for child in bridge.children():
        job = cast("Job[Any]", child)
        if child.objectName() == LINE_JOB_OBJECT_NAME and job.has_task(work):
            job.setObjectName(JOB_OBJECT_NAME)
            return job
    return None


def has_job(bridge: Bridge, task: Task) -> bool:
    """Return whether a task opens in a job's dialog. A start only does if it's a part of a job."""
    return bridge.task_log.first_of_job(task).kind in JOB_TASK_KINDS or job_with_task(bridge, task) is not None


def latest_drain(bridge: Bridge, node: NodeId) -> Operation | None:
    """Return the running drain of a node, or else its last one."""
    measured = bridge.session.measured_work.drain(node)
    if measured is not None:
        return measured.operation
    operations = bridge.cluster.operations
    latest_first = reversed((*operations.ended, *operations.running))
    return next((work for work in latest_first if work.node == node and work.request in DRAIN_REQUESTS), None)


def latest_work_on(bridge: Bridge, vm: VmId) -> Job[Any] | Task | Event | None:
    """Return the VM's running job or else its last one, or the task or event from which that can be made."""
    task = bridge.task_log.latest(vm, JOB_TASK_KINDS)
    if task is not None and not task.state.has_ended:
        return task
    # A change of memory without a restart has no task.
    kept_jobs = [job for job in jobs_in(bridge)[::-1] if job.parts and _is_about(job, vm)]
    job: Job[Any] | None = max(kept_jobs, key=lambda kept: kept.times.since_ns, default=None)
    change = _memory_change_after(bridge, vm, task)
    if change is not None and (job is None or _is_superseded(job, change)):
        return change
    if job is None:
        return task
    if task is not None and task.asked_ns >= job.times.since_ns:
        return task
    return job


def _is_about(job: Job[Any], vm: VmId) -> bool:
    """A job that creates a VM only has it in its parts."""
    return vm in job.vms or (not job.vms and any(part.vm == vm for part in job.parts))


def _memory_change_after(bridge: Bridge, vm: VmId, task: Task | None) -> Event | None:
    change = bridge.task_log.memory_changes.get(vm)
    if change is None or bridge.following is not None:
        return None
    if task is not None and change.time_ns <= (task.ended_ns or 0):
        return None
    return change


def _is_superseded(job: Job[Any], memory_change: Event) -> bool:
    """A job on memory shows the present settings, whoever has made them."""
    if TaskKind.MEMORY_RESTART in job.task_kinds:
        return False
    return job.phase.is_over and job.times.since_ns < memory_change.time_ns
