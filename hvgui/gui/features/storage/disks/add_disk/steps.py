"""The steps of a job that was sent: create, attach and format."""

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.jobs.request_job import step_state_of
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.step_list import ListedStep, StepState
from hvgui.requests.checks.disks.disk_slots import slot_text


def steps_of(job: AddDiskJob) -> tuple[ListedStep, ...]:
    """Return the steps with their states. A finished step has its duration, and the others that of the forecast."""
    steps = []
    if job.added.created or not job.added.disks:
        steps.append(_creating(job))
    steps.append(_attaching(job))
    if job.added.formats:
        steps.append(_formatting(job))
    return tuple(steps)


def _creating(job: AddDiskJob) -> ListedStep:
    title = counted(max(1, len(job.added.created)), "Create the file", "Create {count} files")
    place = job.place.name_in(job.cluster)
    if job.added.writing_bytes:
        explanation = tr("Writes {size} to {place}", size=format_bytes(job.added.writing_bytes), place=place)
    elif job.added.created:
        explanation = tr("Starts small, and grows on {place}", place=place)
    else:
        explanation = tr("Its size and place aren't known")
    seconds = _creating_seconds(job.task)
    if job.is_attached or _has_real_files(job):
        return ListedStep(title, explanation, seconds, StepState.DONE)
    seconds = _creating_seconds(_forecast_task(job))
    return ListedStep(title, explanation, seconds, step_state_of(job.phase), job.done_share)


def _has_real_files(job: AddDiskJob) -> bool:
    return job.phase.is_active and job.written is not None and job.written.progress.has_written


def _attaching(job: AddDiskJob) -> ListedStep:
    if job.is_attached:
        state = StepState.DONE
    elif _has_real_files(job) or (job.added.disks and not job.added.created):
        state = step_state_of(job.phase)
    else:
        state = StepState.PENDING
    slots = ", ".join(slot_text(disk.slot) for disk in job.added.disks)
    return ListedStep(tr("Attach to {vm}", vm=job.vm.name), slots, state=state)


def _formatting(job: AddDiskJob) -> ListedStep:
    state = StepState.PENDING
    if job.is_attached:
        state = step_state_of(job.phase)
    seconds = _formatting_seconds(_forecast_task(job) or job.task)
    return ListedStep(tr("Format in the guest"), tr("One volume on each blank disk"), seconds, state, job.done_share)


def _forecast_task(job: AddDiskJob) -> Task | None:
    preview = job.forecast.preview
    if job.phase.is_over or job.written is not None or preview is None or not preview.tasks:
        return None
    return preview.tasks[0]


def _attached_ns(task: Task | None) -> int | None:
    if task is None or task.added_disks is None:
        return None
    return task.added_disks.attached_ns


def _creating_seconds(task: Task | None) -> float | None:
    attached_ns = _attached_ns(task)
    if task is None or attached_ns is None:
        return None
    return in_seconds(attached_ns - task.asked_ns)


def _formatting_seconds(task: Task | None) -> float | None:
    attached_ns = _attached_ns(task)
    if task is None or task.ended_ns is None or attached_ns is None:
        return None
    return in_seconds(task.ended_ns - attached_ns)
