"""What the dialog says at its top when several VMs get a disk."""

from collections.abc import Iterator

import msgspec

from hvgui.cluster.results.brief import Brief, Figure, Remark, add_lasting_warnings
from hvgui.cluster.results.harm_answer import few_names
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.jobs.answers.figures import mark_if_speed_is_assumed, time_figures
from hvgui.gui.jobs.answers.sentences import forecast_seconds, refusal_answer, unfinished_answer, without_duration
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.drafts.equal_disks import SeveralDisksDraft
from hvgui.lab.forecasts.answers.left_out import left_out_warnings
from hvgui.requests.checks.storage.volume_choice import volume_option
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import vm_name


def answer_for_several(job: AddDiskJob, draft: SeveralDisksDraft) -> Brief:
    """Return the answer for the job's phase."""
    if job.phase is JobPhase.DRAFTING:
        return _draft_answer(job, draft)
    if job.phase.is_active:
        headline = counted(len(job.parts), "Adding the disk", "Adding {count} disks")
        return Brief(headline, Rating.IN_PROGRESS, figures=tuple(time_figures(job)))
    if job.phase is not JobPhase.DONE:
        return unfinished_answer(job)
    names = few_names([part.vm_name for part in job.parts])
    headline = counted(len(job.parts), "{vms} got a disk", "{vms} each got a disk", vms=names)
    times = tuple(mark_if_speed_is_assumed(job, time) for time in time_figures(job))
    result = Brief(headline, Rating.GOOD, outcome=_describe_blank_disks(job, draft), figures=times)
    left_out = left_out_warnings(job.cluster, draft.partial_refusals, is_over=True)
    return add_lasting_warnings(result, (*left_out, *_list_full_volumes(job)))


def _draft_answer(job: AddDiskJob, draft: SeveralDisksDraft) -> Brief:
    if draft.input_error:
        return Brief(draft.input_error, Rating.BAD)
    if not draft.checks:
        return Brief(draft.obstacle, NEUTRAL)
    if not draft.requests:
        # One refusal of each kind is enough.
        first_by_code: dict[str, Problem] = {}
        for refusal in blockers(draft.problems):
            first_by_code.setdefault(refusal.code, refusal)
        return refusal_answer(first_by_code.values())
    return _promise(job, draft)


def _promise(job: AddDiskJob, draft: SeveralDisksDraft) -> Brief:
    added = draft.added
    if forecast_seconds(job.forecast) is None:
        return without_duration(job.forecast, added.writing_bytes)
    names = [vm_name(job.cluster, request.named_vm) for request in draft.requests if request.named_vm is not None]
    templates = ("{vms} gets a disk of {size}", "{vms} each get a disk of {size}")
    headline = counted(len(names), *templates, vms=few_names(names), size=format_bytes(draft.choices.size_bytes))
    # The lab assumes the same time for formatting any disk.
    is_assumed = added.formats and not added.writing_bytes
    figures = [msgspec.structs.replace(time, label=marked(time.label, is_assumed)) for time in time_figures(job)]
    if added.writing_bytes:
        figures.append(Figure(format_bytes(added.writing_bytes), tr("to write")))
    return Brief(headline, Rating.GOOD, outcome=_describe_blank_disks(job, draft), figures=tuple(figures))


def _describe_blank_disks(job: AddDiskJob, draft: SeveralDisksDraft) -> str:
    """Name the VMs that can't format their disk, although the form asks for that."""
    if not draft.choices.formats:
        return ""
    names = [vm_name(job.cluster, request.vm) for request in job.add_requests if not request.format]
    return tr("Format it in {vms} later.", vms=few_names(names)) if names else ""


def _list_full_volumes(job: AddDiskJob) -> Iterator[Remark]:
    """A job that has filled a volume doesn't end in green."""
    for place in dict.fromkeys(StoragePlace.of(job.cluster, disk) for disk in job.added.created):
        if place.exists_in(job.cluster) and (volume := volume_option(job.cluster, place, 0)).concern:
            text = tr("{volume} only has {size} left.", volume=volume.name, size=format_bytes(volume.left_bytes))
            yield volume.concern_as_remark(text)
