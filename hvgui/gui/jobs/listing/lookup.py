"""Finds the job of a task or a VM. Menus and bands ask this, so it loads nothing of the dialogs."""

from typing import TYPE_CHECKING, Any

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.jobs.listing.open_jobs import job_kinds_of, open_jobs_of

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Bridge


def has_job(bridge: Bridge, task: Task) -> bool:
    """Return whether a task opens in a job's dialog. A start only does if it's a part of a job."""
    first_task = bridge.task_log.first_of_job(task)
    return first_task.kind in job_kinds_of(bridge).by_task or open_jobs_of(bridge).find_kept(task) is not None


def latest_drain(bridge: Bridge, node: NodeId) -> Operation | None:
    """Return the running drain of a node, or else its last one."""
    measured = bridge.session.measured_work.drain(node)
    if measured is not None:
        return measured.operation
    operations = bridge.cluster.operations
    kinds = job_kinds_of(bridge)
    for operation in reversed((*operations.ended, *operations.running)):
        if operation.node == node and kinds.is_drain(operation):
            return operation
    return None


def latest_work_on(bridge: Bridge, vm: VmId) -> Job[Any] | Task | Event | None:
    """Return the VM's running job or else its last one, or the task or event from which that can be made."""
    task = bridge.task_log.latest(vm, job_kinds_of(bridge).by_task)
    if task is not None and not task.state.has_ended:
        return task
    # A change of memory without a restart has no task.
    kept_jobs = [job for job in open_jobs_of(bridge).kept()[::-1] if job.parts and _is_about(job, vm)]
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
    if job.shows_present_memory:
        return False
    return job.phase.is_over and job.times.since_ns < memory_change.time_ns
