"""What the dialog says at its top, for each phase of the job. The worst reason comes first."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import RESTS_ON, Brief, Detail, Figure, Remark, add_lasting_warnings, brief_of
from hvgui.cluster.results.harm_answer import few_names
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.offloading import zeroing_offload
from hvgui.cluster.rules.vms.guests import guest_disks, is_blank, is_linux
from hvgui.cluster.rules.vms.protection import unreplicated_disks
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.gui.features.storage.disks.add_disk.graphs import space_change
from hvgui.gui.features.storage.disks.add_disk.guest_card import has_kept_running
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.disk_traffic import drive_letters
from hvgui.gui.jobs.answers.figures import (
    mark_if_speed_is_assumed,
    space_figures,
    speed_figures,
    time_figures,
    whole_time,
)
from hvgui.gui.jobs.answers.sentences import (
    forecast_seconds,
    refusal_answer,
    unfinished_answer,
    without_duration,
)
from hvgui.gui.jobs.graphs.storage_contention import is_load_known
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.real_writing.answer import describe_writing
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.followed_job_texts import jobs_of, running_job_text
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.answers.left_out import left_out_warnings
from hvgui.requests.checks.storage.volume_choice import volume_option
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import vm_name


def answer_of(job: AddDiskJob, view: ClusterView | None) -> Brief:
    """Return the answer for the job's phase."""
    if job.written is not None and job.phase.is_active and not job.is_for_several:
        return describe_writing(job, job.written)
    measured_job = "" if job.is_for_several else running_job_text(jobs_of(job.bridge, job.vms[0]))
    if measured_job and not job.phase.is_over:
        return Brief(measured_job, Rating.IN_PROGRESS)
    if job.phase is JobPhase.DRAFTING:
        return _draft_answer(job)
    if job.phase.is_active:
        return _running_answer(job)
    if job.phase is JobPhase.DONE:
        return _result(job, view)
    return add_lasting_warnings(unfinished_answer(job), _note_unformatted(job))


def _note_unformatted(job: AddDiskJob) -> Iterator[Remark]:
    """A row only says that it was canceled. The answer for one VM has the words of its task."""
    names = [part.vm_name for part in job.parts if part.is_left_unformatted]
    if names and len(job.parts) > 1:
        templates = ("{vms} keeps its new disk, unformatted.", "{vms} keep their new disks, unformatted.")
        yield Remark.note(counted(len(names), *templates, vms=few_names(names)))


def _list_vms(job: AddDiskJob) -> list[VirtualMachine]:
    return [job.cluster.vms[vm] for vm in job.vms if vm in job.cluster.vms]


def _space_left(job: AddDiskJob) -> Iterator[Figure]:
    """A disk that exists already, or a whole LUN, takes no space. Several rows have a bar for each volume."""
    if job.is_for_several and job.added.writing_bytes and job.phase is JobPhase.DRAFTING:
        yield Figure(format_bytes(job.added.writing_bytes), tr("to write"))
    elif job.added.created and not job.is_for_several:
        yield from space_figures(job.cluster, job.place, space_change(job))


def _mark_formatting(job: AddDiskJob, time: Figure) -> Figure:
    """Mark a time that is only that of formatting, which the lab assumes to be the same for every disk."""
    return replace(time, label=marked(time.label, job.added.formats and not job.added.writing_bytes))


# Before it's sent


def _draft_answer(job: AddDiskJob) -> Brief:
    if job.draft.input_error:
        return Brief(job.draft.input_error, Rating.BAD)
    if not job.draft.checks and job.is_for_several:
        return Brief(job.draft.obstacle, NEUTRAL)
    if not job.draft.requests:
        return refusal_answer(_one_of_each_kind(job.draft.problems) if job.is_for_several else job.draft.problems)
    assumptions = Detail(RESTS_ON, tuple(_assumptions(job)))
    return replace(_when_ready(job), remarks=tuple(_note_other_state(job)), details=(assumptions,))


def _one_of_each_kind(problems: tuple[Problem, ...]) -> Iterable[Problem]:
    first_by_code: dict[str, Problem] = {}
    for refusal in blockers(problems):
        first_by_code.setdefault(refusal.code, refusal)
    return first_by_code.values()


def _when_ready(job: AddDiskJob) -> Brief:
    added = job.added
    time = whole_time(0.0)
    if added.writing_bytes or added.formats:
        seconds = forecast_seconds(job.forecast)
        if seconds is None:
            return without_duration(job.forecast, added.writing_bytes)
        time = _mark_formatting(job, whole_time(seconds, job.time_range))
    return Brief(_promise(job), Rating.GOOD, outcome=_describe_blank_disks(job), figures=(time, *_space_left(job)))


def _promise(job: AddDiskJob) -> str:
    disks = job.added.disks
    if not job.is_for_several:
        return counted(len(disks), "{vm} gets another disk", "{vm} gets {count} more disks", vm=job.vm.name)
    names = [vm_name(job.cluster, request.vm) for request in job.add_requests]
    templates = ("{vms} gets a disk of {size}", "{vms} each get a disk of {size}")
    return counted(len(names), *templates, vms=few_names(names), size=format_bytes(disks[0].size_bytes))


def _describe_blank_disks(job: AddDiskJob) -> str:
    """Name the VMs that can't format their disk, although others do."""
    names = [vm_name(job.cluster, request.vm) for request in job.add_requests if not request.format]
    return tr("Format it in {vms} later.", vms=few_names(names)) if names and job.added.formats else ""


def _note_other_state(job: AddDiskJob) -> Iterator[Remark]:
    preview = job.forecast.preview
    if preview is None or not job.forecast.is_current or not preview.tasks:
        return
    for later in preview.vms:
        vm = job.cluster.vms.get(later.id)
        if later.id in job.vms and vm is not None and later.state is not vm.state:
            sentence = tr("{vm} will be {state} by the time this is done.", vm=later.name, state=label(later.state))
            yield Remark.note(sentence)


def list_side_effects(job: AddDiskJob) -> Iterator[str]:
    """Yield what else happens to the only VM of a draft."""
    added = job.added
    if added.controllers:
        yield counted(added.controllers, "A SCSI controller will be added.", "{count} SCSI controllers will be added.")
    blank_slots = {disk.slot for disk in added.disks if is_blank(disk)}
    if letters := _letters_at(job, added.slots - blank_slots):
        yield tr("The guest will recognize {letters} with the data on it.", letters=letters)
    if blank_slots and not added.formats and job.vm.is_running:
        yield counted(len(blank_slots), "It won't be initialized.", "They won't be initialized.")
    if added.formats and not added.writing_bytes:
        yield tr("Other VMs shouldn't notice.")
    if not added.formats and not job.vm.is_running:
        yield tr("The guest will detect new disks when it starts.")


def _assumptions(job: AddDiskJob) -> Iterator[str]:
    if job.added.writing_bytes:
        size = format_bytes(job.added.writing_bytes)
        if job.time_range is not None and job.time_range.guess is Guess.TIMED_JOBS:
            yield tr("The storage is as busy as it was when the earlier disks were created.")
        elif any(zeroing_offload(job.cluster, disk).is_metadata_only for disk in job.added.created):
            yield tr("The node writes no zeros, because of ReFS or ODX. The time rests on one published test.")
        else:
            yield tr(
                "All {size} are filled with zeros, at the storage's full speed. ReFS or ODX would skip that.", size=size
            )
        yield tr("A fixed-size disk takes its whole space on a volume from the start.")
    if job.added.formats:
        yield tr("The time for formatting is an estimate.")
    if not all(source_of(job.cluster, RecordFact.GUEST_SYSTEM, vm).is_known for vm in _list_vms(job)):
        yield tr("The guest is assumed to run Windows.")
    yield tr("The guest uses its disks with data equally. A new, empty disk has no traffic.")


# While it runs


def _running_answer(job: AddDiskJob) -> Brief:
    count = max(1, len(job.added.disks))
    headline = counted(count, "Adding the disk", "Adding {count} disks")
    if job.is_for_several:
        return Brief(headline, Rating.IN_PROGRESS, figures=tuple(time_figures(job)))
    if job.is_attached and job.added.formats:
        headline = counted(count, "Formatting the disk", "Formatting the disks")
    elif job.task is not None and job.added.writing_bytes:
        headline = counted(count, "Writing the new disk", "Writing the new disks")
    sentences = [tr("{vm} keeps running.", vm=job.vm.name)] if job.vm.is_running else []
    speeds = speed_figures(job) if is_load_known(job, job.place) else ()
    figures = (*time_figures(job), *speeds, *_space_left(job))
    return Brief(headline, Rating.IN_PROGRESS, outcome=" ".join(sentences), figures=figures)


# After its end


def _result(job: AddDiskJob, view: ClusterView | None) -> Brief:
    times = (_mark_formatting(job, mark_if_speed_is_assumed(job, time)) for time in time_figures(job))
    figures = (*times, *_space_left(job))
    if not job.is_for_several:
        return _result_of_one(job, view, figures)
    names = few_names([part.vm_name for part in job.parts])
    headline = counted(len(job.parts), "{vms} got a disk", "{vms} each got a disk", vms=names)
    result = Brief(headline, Rating.GOOD, outcome=_describe_blank_disks(job), figures=figures)
    left_out = left_out_warnings(job.cluster, job.draft.partial_refusals, is_over=True)
    return add_lasting_warnings(result, (*left_out, *_list_full_volumes(job)))


def _result_of_one(job: AddDiskJob, view: ClusterView | None, figures: tuple[Figure, ...]) -> Brief:
    count = max(1, len(job.added.disks))
    headline = counted(count, "The disk was added to {vm}", "{count} disks were added to {vm}", vm=job.vm.name)
    next_steps = []
    letters = _letters_at(job, job.new_slots)
    new_disks = [disk for disk in job.vm.disks if disk.slot in job.new_slots]
    if letters and view is not None and has_kept_running(job, view):
        next_steps.append(tr("The guest can use {letters} now, without a restart.", letters=letters))
    elif job.vm.is_running and letters:
        next_steps.append(tr("The guest can use {letters} now.", letters=letters))
    elif is_linux(job.vm.guest):
        next_steps.append(counted(count, "Mount it by its UUID.", "Mount them by their UUIDs."))
    elif job.vm.is_running and any(map(is_blank, new_disks)):
        next_steps.append(counted(count, "Initialize it in Disk Management.", "Initialize them in Disk Management."))
    answer = brief_of(headline, Rating.GOOD, _lasting_trouble(job), figures=figures)
    return replace(answer, outcome=" ".join(filter(None, (answer.outcome, *next_steps))))


def _list_full_volumes(job: AddDiskJob) -> Iterator[Remark]:
    """A job that has filled a volume doesn't end in green."""
    for place in job.places if job.added.created else ():
        volume = volume_option(job.cluster, place, 0)
        if volume.concern:
            sizes = {"share": format_percent(volume.share_after), "size": format_bytes(volume.left_bytes)}
            text = tr("{volume} is {share} full now, with {size} left.", volume=volume.name, **sizes)
            yield volume.concern_as_remark(text)


def _lasting_trouble(job: AddDiskJob) -> Iterator[Remark]:
    yield from _list_full_volumes(job)
    unreplicated = [disk.name for disk in unreplicated_disks(job.vm) if disk.slot in job.new_slots]
    if unreplicated:
        disks = list_names(unreplicated, 2)
        yield Remark(
            Rating.WARNING,
            tr("The replica of {vm} lacks {disks}.", vm=job.vm.name, disks=disks),
            "unreplicated-disk",
            job.vm.name,
        )


def _letters_at(job: AddDiskJob, slots: frozenset[Slot]) -> str:
    """Return the drive letters of some disks. Those of a real guest aren't known."""
    if not slots or is_imported(job.cluster):
        return ""
    vm = job.vm_afterward
    return drive_letters(vm, [seen for seen in guest_disks(vm) if seen.disk.slot in slots])
