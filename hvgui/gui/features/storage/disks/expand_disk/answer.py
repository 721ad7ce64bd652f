"""What the dialog says at its top, for each phase of the job."""

from __future__ import annotations

from hvgui.cluster.results.brief import Brief, brief_of, extended
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.guests import disk_at, is_linux
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.storage.disks.expand_disk.job import ExpandDiskJob
from hvgui.gui.jobs.answers import (
    forecast_seconds,
    problem_remarks,
    progress_answer,
    ready_time_text,
    time_taken,
    unfinished_answer,
    without_duration,
)
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.requests.storage.expand_disk import ExpandDisk, last_volume


def expansion_answer(job: ExpandDiskJob) -> Brief:
    """Return the answer for the job's phase."""
    request = job.draft.request
    if job.phase.is_active:
        return progress_answer(job, tr("Expanding the disk..."))
    if job.phase is JobPhase.DONE:
        return Brief(_result_text(job), Rating.GOOD, outcome=time_taken(job.task))
    if job.phase.is_over:
        return unfinished_answer(job)
    if request is None:
        return Brief(job.draft.input_error, Rating.BAD)
    if job.draft.obstacle:
        return brief_of("", Rating.UNKNOWN, problem_remarks(job.draft))
    return extended(_when_ready(job, request), problem_remarks(job.draft))


def _when_ready(job: ExpandDiskJob, request: ExpandDisk) -> Brief:
    size = format_bytes(request.new_bytes)
    if job.draft.writing_bytes:
        seconds = forecast_seconds(job.forecast)
        if seconds is None:
            return without_duration(job.forecast, job.draft.writing_bytes)
        written = format_bytes(job.draft.writing_bytes)
        when = tr("Writing the new {size} will take {time}.", size=written, time=ready_time_text(job, seconds))
    elif job.vm.is_running:
        when = tr("{vm} will see {size} immediately.", vm=job.vm.name, size=size)
    else:
        when = tr("{vm} will see {size} when it starts.", vm=job.vm.name, size=size)
    in_guest = _volume_text(job, request, "{volume} will have {size}.") or tr("The new space will be unallocated.")
    return Brief(f"{when} {in_guest}", Rating.GOOD)


def _result_text(job: ExpandDiskJob) -> str:
    request = job.draft.request
    if request is None:
        return tr("A disk of {vm} was expanded.", vm=job.vm.name)
    expanded = tr("The disk was expanded to {size}.", size=format_bytes(request.new_bytes))
    in_guest = _volume_text(job, request, "{volume} has {size} now.") or tr("The new space is unallocated.")
    return f"{expanded} {in_guest}"


def _volume_text(job: ExpandDiskJob, request: ExpandDisk, template: str) -> str:
    """Return a sentence on the guest's volume that takes the new space. Empty if none does."""
    seen = disk_at(job.vm_afterward, request.slot)
    if seen is None or not request.extend_volume:
        return ""
    volume = last_volume(seen.contents)
    if volume is None:
        return ""
    name = tr("Its last volume")
    if volume.letter and not is_linux(job.vm.guest) and not is_imported(job.cluster):
        name = f"{volume.letter}:"
    return tr(template, volume=name, size=format_bytes(volume.size_bytes))
