"""What the dialog says in each phase of an import. The worst reason comes first."""

from collections.abc import Iterator, Sequence
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.brief import (
    NO_SUBJECT,
    PENDING,
    Brief,
    Figure,
    Remark,
    add_lasting_warnings,
    brief_of,
)
from hvgui.cluster.results.harm import NOT_FORECAST
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.knowledge.assumed_figures import has_assumed_file, rests_on_stand_in
from hvgui.cluster.rules.knowledge.unread_sizes import has_unbounded_files
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.imports.copy_plan import CopyPlan
from hvgui.gui.features.vms.import_vm.graphs import space_change
from hvgui.gui.features.vms.import_vm.identities import IdCard, IdChange, ShownCopy
from hvgui.gui.features.vms.import_vm.job import ImportJob, place_of, switches_to_ask_for
from hvgui.gui.features.vms.import_vm.times import forecast_times, result_times, running_times
from hvgui.gui.jobs.answers.figures import copy_figures, mark_as_minimum, space_figures, speed_figures
from hvgui.gui.jobs.answers.sentences import result_of_rows, with_explanations, without_duration
from hvgui.gui.jobs.graphs.storage_contention import is_load_known
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.real_writing.answer import describe_writing
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.followed_job_texts import running_job_text
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.judge import NO_WORDS
from hvgui.lab.forecasts.preview import Preview
from hvgui.requests.core.problems import StopsScript, blockers
from hvgui.requests.vms.import_and_clone import CloneVm, memory_warnings

_MAX_FIGURES = 3
_MAX_PLACES = 2


def answer_of(job: ImportJob, _view: ClusterView | None = None) -> Brief:
    """Return the answer for the job's phase."""
    if job.phase is JobPhase.DRAFTING:
        words = _while_drafting(job)
        return replace(words, remarks=(*words.remarks, *_note_other_import(job)))
    if job.written is not None and job.phase.is_active:
        return describe_writing(job, job.written)
    if job.phase.is_active:
        return _while_running(job)
    if job.phase is JobPhase.DONE:
        return _when_done(job)
    return _after_a_bad_end(job)


# Before it's sent


def _while_drafting(job: ImportJob) -> Brief:
    draft = job.draft
    if draft.is_reading:
        return Brief(tr("Reading the files..."), code=PENDING)
    if draft.why_no_source:
        return Brief(draft.why_no_source, NEUTRAL if draft.is_reading_canceled else Rating.BAD)
    if draft.is_checking:
        return Brief(tr("Calculating the forecast..."), code=PENDING)
    return _on_plan(job)


def _on_plan(job: ImportJob) -> Brief:
    draft = job.draft
    if draft.plan.blockers:
        return refusal_brief(draft.plan)
    if switches := switches_to_ask_for(draft.plan):
        return _ask_for_switch(job.cluster, switches[0])
    if not draft.plan.copies:
        return Brief(draft.obstacle, NEUTRAL) if draft.plan.rows else _without_source()
    return _from_forecast(job)


def _ask_for_switch(cluster: Cluster, switch: str) -> Brief:
    question = tr("Which switch takes the place of {switch}?", switch=switch)
    reason = tr("This {noun} has none of that name. Select another one, or Not connected.", noun=cluster.noun)
    return Brief(question, Rating.WARNING, outcome=reason)


def _without_source() -> Brief:
    formats = tr("It can be of hvgui or Hyper-V, an OVF or OVA file, a libvirt domain or a list of Proxmox VE.")
    return Brief(tr("Select a VM or an export."), Rating.IN_PROGRESS, outcome=formats)


def _from_forecast(job: ImportJob) -> Brief:
    forecast = job.forecast
    if forecast.preview is None or not forecast.is_current:
        return without_duration(forecast)
    brief = _describe_forecast(job.cluster, job.draft.plan, forecast.preview)
    if not brief.figures:
        return brief
    times = brief.figures
    time_range = forecast.preview.time_range
    if time_range is None:
        times = _as_minimums(job, times)
    elif _copies_unbounded_files(job):
        times = _as_minimums(job, forecast_times(forecast.preview, only_fast_end=True))
    brief = replace(brief, figures=_with_sizes(job, times))
    if _knows_who_notices(job):
        return with_explanations(brief, [_where_files_go(job), *_list_lost_memory(job)])
    return brief


def list_reasons(job: ImportJob) -> Iterator[str]:
    """Yield the quiet line of a draft, unless that is needed for who notices."""
    if not _knows_who_notices(job):
        yield _where_files_go(job)
        yield from _list_lost_memory(job)


def _list_lost_memory(job: ImportJob) -> list[str]:
    """Every copy of a running VM lacks its memory, so that needs no line of its own."""
    originals = (copy.original for copy in job.draft.plan.copies if isinstance(copy.request, CloneVm))
    return list(dict.fromkeys(problem.message for original in originals for problem in memory_warnings(original)))


def _knows_who_notices(job: ImportJob) -> bool:
    """If so, the quiet line stays free for that."""
    harm = job.harm()
    return harm is not None and harm.slow_disks is not None and bool(harm.slow_disks.remarks())


def _copies_unbounded_files(job: ImportJob) -> bool:
    """The slow end of a range only counts the files whose size has a limit."""
    originals = filter(None, map(job.cluster.vms.get, job.draft.plan.cloned_vms))
    return any(has_unbounded_files(job.cluster, vm) for vm in originals)


def _as_minimums(job: ImportJob, times: Sequence[Figure]) -> tuple[Figure, ...]:
    """The lab copies nothing of a file whose size wasn't read, so the real copy takes longer."""
    place = job.place
    if place is None or job.draft.plan.choices.in_place or not space_change(job, place).is_minimum:
        return tuple(times)
    copy_time = [mark_as_minimum(time) for time in times[:1]]
    return (*copy_time, *times[1:])


def _with_sizes(job: ImportJob, times: Sequence[Figure]) -> tuple[Figure, ...]:
    """The form's list has the space that a copy leaves, so a draft only repeats it as a warning."""
    sizes = list(_sizes(job))
    if job.phase is JobPhase.DRAFTING:
        sizes[1:] = [space for space in sizes[1:] if space.rating is not None]
    return (*times, *sizes)


def _sizes(job: ImportJob) -> Iterator[Figure]:
    """Yield what is copied, and the space that is left afterward."""
    place = job.place
    if place is None:
        return
    change = space_change(job, place)
    originals = job.draft.plan.cloned_vms
    is_assumed = has_assumed_file(job.cluster, originals)
    size_bytes = sum(disk.file_bytes for vm in job.records for disk in vm.disks)
    if not job.draft.plan.choices.in_place:
        yield from copy_figures(job, size_bytes, is_assumed=is_assumed, is_minimum=change.is_minimum)
    if len(_places_of_copies(job)) > 1:
        return  # One figure can't tell what each of them has left.
    has_assumed_memory = any(
        rests_on_stand_in(job.cluster, job.cluster.vms.get(vm), Input.VM_MEMORY) for vm in originals
    )
    yield from space_figures(job.cluster, place, change, is_assumed=is_assumed or has_assumed_memory)


def _where_files_go(job: ImportJob) -> str:
    places = _places_text(job)
    if not places:
        return ""
    if job.draft.plan.choices.in_place:
        if any(copy.counted_in for copy in job.draft.plan.copies):
            return tr("No files are copied. They are assumed to be in the used space of {places}.", places=places)
        return tr("No files are copied. The lab adds them to the used space of {places}.", places=places)
    template = "The files are on {places}." if job.phase is JobPhase.DONE else "The files go to {places}."
    return tr(template, places=places)


def _places_of_copies(job: ImportJob) -> list[StoragePlace]:
    """Return where the new VMs are stored. On the nodes' own drives, that differs between them."""
    places = dict.fromkeys((job.place, *(place_of(job.cluster, vm) for vm in job.records)))
    return [place for place in places if place is not None and place.exists_in(job.cluster)]


def _places_text(job: ImportJob) -> str:
    return list_names([place.name_in_sentence(job.cluster) for place in _places_of_copies(job)], _MAX_PLACES)


def refusal_brief(plan: CopyPlan) -> Brief:
    """Say why a plan can't be carried out."""
    problem = plan.blockers[0]
    refused_count = sum(bool(blockers(copy.problems)) for copy in plan.copies)
    outcome = ""
    if len(plan.copies) > 1:
        outcome = tr("{count} of {all} can't be added.", count=refused_count, all=len(plan.copies))
    return Brief(str(problem), Rating.BAD, outcome=outcome, code=problem.code)


def _describe_forecast(cluster: Cluster, plan: CopyPlan, preview: Preview) -> Brief:
    if preview.refusals:
        return NO_WORDS
    figures = tuple(forecast_times(preview))
    if any(isinstance(problem, StopsScript) for problem in plan.warnings):
        return replace(NO_WORDS, figures=figures)  # The copy would only exist in the lab.
    sentence = _expected_result(cluster, plan, preview)
    if preview.duration_seconds is None:
        return Brief(sentence, code=NOT_FORECAST, figures=figures)
    return Brief(sentence, Rating.GOOD, figures=figures)


def _failed_starts(preview: Preview) -> list[str]:
    """Return why each VM isn't started."""
    return [event.message for event in preview.events if event.code == "not-started"]


def _expected_result(cluster: Cluster, plan: CopyPlan, preview: Preview) -> str:
    vms = _vms_text([copy.vm.name for copy in plan.copies])
    nodes = _nodes_text(cluster, {copy.vm.owner for copy in plan.copies})
    if preview.duration_seconds is None:
        span = format_seconds(float(preview.seconds[-1]))
        return tr("{vms} won't be ready within the forecast period of {span}.", vms=vms, span=span)
    if all(request.then_start for request in plan.requests) and not _failed_starts(preview):
        return tr("{vms} will run on {nodes}", vms=vms, nodes=nodes)
    return tr("{vms} will be on {nodes}", vms=vms, nodes=nodes)


def _note_other_import(job: ImportJob) -> Iterator[Remark]:
    if job.backend.is_simulated:
        return
    if other_import := running_job_text(job.measured_imports):
        yield Remark.note(other_import)


# After it was sent


def subject_text(job: ImportJob, original: IdCard) -> str:
    """Return the title of the steps."""
    vms, _ = _subjects(job)
    if original.is_export:
        return tr("{vms} from an export", vms=vms)
    return tr("{vms} from {original}", vms=vms, original=original.name)


def destination_text(job: ImportJob) -> str:
    """Return the line below that title."""
    if not job.records or all(part.phase.can_be_tried_again for part in job.parts):
        return ""
    nodes = _nodes_text(job.cluster, {vm.owner for vm in job.records})
    places = _places_text(job)
    if not places:
        return tr("On {nodes}", nodes=nodes)
    return tr("On {nodes}, stored on {places}", nodes=nodes, places=places)


def _while_running(job: ImportJob) -> Brief:
    vms, nodes = _subjects(job)
    figures = list(_as_minimums(job, running_times(job)))
    if job.parts.have_active:
        sentence = tr("Copying the files")
        quiet_line = "" if _knows_who_notices(job) else _where_files_go(job)
        if is_load_known(job, job.place):
            figures += speed_figures(job)
        figures += islice(_sizes(job), max(0, _MAX_FIGURES - len(figures)))
    else:
        sentence = tr("Starting {vms} on {nodes}", vms=vms, nodes=nodes)
        quiet_line = tr("The files are ready.")
    answer = brief_of(sentence, Rating.IN_PROGRESS, _troubles(job)[:1], figures=figures[:_MAX_FIGURES])
    return replace(answer, outcome=answer.outcome or quiet_line)


def _when_done(job: ImportJob) -> Brief:
    vms, nodes = _subjects(job)
    if all(new.start is not None for new in job.new_vms):
        sentence = tr("{vms} started on {nodes}", vms=vms, nodes=nodes)
    else:
        sentence = tr("Added {vms} to {nodes}", vms=vms, nodes=nodes)
    figures = _with_sizes(job, _as_minimums(job, result_times(job)))
    answer = add_lasting_warnings(Brief(sentence, Rating.GOOD, figures=figures), job.lasting_warnings())
    return replace(answer, outcome=answer.outcome or _new_identity(job) or _where_files_go(job))


def _new_identity(job: ImportJob) -> str:
    """Say what the cards show, if a single copy shares none of their IDs with its original."""
    if len(job.new_vms) != 1:
        return ""
    shown = ShownCopy(job, None)
    changes = [row.change for row in shown.pair().rows]
    has_new_unique_id = changes[:1] == [IdChange.NEW]
    if not has_new_unique_id or set(changes) - {IdChange.NEW, IdChange.KEPT}:
        return ""
    if original := shown.find_original_running_beside():
        return tr("With its new IDs, it runs beside {vm}.", vm=original.name)
    return tr("With its new IDs, it's a VM of its own.")


def _after_a_bad_end(job: ImportJob) -> Brief:
    failures = _failures(job)
    if not failures:
        return Brief(tr("It isn't known how the import has ended."))
    if len(job.parts) == 1:
        return Brief(failures[0].text, failures[0].rating)
    made_count = job.parts.count_in(JobPhase.DONE)
    headline = tr("{done} of {all} VMs were added", done=made_count, all=len(job.parts))
    canceled = [new.name for new in job.new_vms if new.phase is JobPhase.CANCELED]
    lasting = job.lasting_warnings() if made_count else []
    return result_of_rows(headline, canceled, (*_troubles(job), *lasting))


def _troubles(job: ImportJob) -> list[Remark]:
    """That a copy was canceled is up to its row."""
    return [failure for failure in _failures(job) if failure.rating is not NEUTRAL]


def _failures(job: ImportJob) -> list[Remark]:
    """Return the worst first."""
    failures = [Remark(new.phase.rating, new.failure, "failed", NO_SUBJECT) for new in job.new_vms if new.failure]
    return sorted(failures, key=lambda failure: -failure.rating.rank)


def _subjects(job: ImportJob) -> tuple[str, str]:
    """Return the new VMs and their nodes in words."""
    nodes = {task.target for task in job.parts.tasks}
    return _vms_text([new.name for new in job.new_vms]), _nodes_text(job.cluster, nodes)


def _vms_text(names: Sequence[str]) -> str:
    if len(names) == 1:
        return names[0]
    return tr("{count} virtual machines", count=len(names))


def _nodes_text(cluster: Cluster, nodes: set[NodeId]) -> str:
    if len(nodes) == 1:
        return node_name(cluster, min(nodes))
    return tr("{count} nodes", count=len(nodes))
