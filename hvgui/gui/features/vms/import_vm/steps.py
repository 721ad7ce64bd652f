"""The steps of an import that was sent. They take the place of the form."""

from dataclasses import replace

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.jobs.answers.copy_time import seconds_of
from hvgui.gui.jobs.phase import JobPhase, phase_of_whole
from hvgui.gui.jobs.real_writing.written import WrittenSoFar
from hvgui.gui.jobs.request_job import step_state_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState

_ALMOST_DONE = 0.99


def steps_of(job: ImportJob) -> tuple[ListedStep, ...]:
    """Return the steps in their order. A finished one has its real duration, and any other that of the forecast."""
    if job.written is not None:
        return _list_real_steps(job, job.written)
    steps = [_registering(job)]
    if not job.draft.plan.choices.in_place:
        steps.append(_copying(job))
    if any(new.is_to_start for new in job.new_vms):
        start = _starting(job)
        steps.append(replace(start, range_text=marked(start.duration)))
    return tuple(steps)


def _list_real_steps(job: ImportJob, written: WrittenSoFar) -> tuple[ListedStep, ...]:
    """Return the phases of a real step. If the polls don't tell in which it is or has failed, it's shown as one."""
    progress = written.progress
    state = step_state_of(job.phase)
    steps = [
        ListedStep(tr("Import with a new ID"), tr("Copies the files of the export")),
        ListedStep(tr("Set up the new VM"), tr("Applies its settings, and reads them")),
    ]
    if job.is_real_copy:
        steps.insert(0, ListedStep(tr("Export the original"), tr("The export is removed afterward")))
    if job.phase is JobPhase.DONE:
        return tuple(replace(step, state=state) for step in steps)
    if job.phase.is_over or (progress.work is None and not progress.has_written):
        return (ListedStep(tr("Export and import" if job.is_real_copy else "Import with a new ID"), "", state=state),)
    current = {FileWork.EXPORT: 0, FileWork.IMPORT: len(steps) - 2, None: len(steps) - 1}[progress.work]
    steps[:current] = [replace(step, state=StepState.DONE) for step in steps[:current]]
    steps[current] = replace(steps[current], state=state, done_share=written.done_share or 0.0)
    return tuple(steps)


def _registering(job: ImportJob) -> ListedStep:
    state = step_state_of(job.phase)
    if job.parts.tasks:
        state = StepState.DONE
    plan = job.draft.plan
    title = tr("Register with a new ID" if plan.copies and not plan.choices.restores else "Register")
    return ListedStep(title, tr("Reserves its name, its IDs and the space"), state=state)


def _copying(job: ImportJob) -> ListedStep:
    phase = phase_of_whole(part.phase for part in job.parts)
    title = tr("Copy the files")
    if size_bytes := sum(new.size_bytes for new in job.new_vms):
        title = tr("Copy {size}", size=format_bytes(size_bytes))
    seconds = _forecast_seconds(job, job.copy_kinds)
    if phase.is_over:
        seconds = seconds_of(part.task for part in job.parts)
    state = step_state_of(phase)
    if all(part.refusal for part in job.parts):
        state = StepState.PENDING
    return ListedStep(title, tr("The original stays as it is"), seconds, state, job.copied_share)


def _starting(job: ImportJob) -> ListedStep:
    title = tr("Start")
    explanation = tr("The guest boots")
    if is_generalized(job):
        title = tr("Generalize the copy")
        explanation = tr("It starts with an identity of its own")
    seconds = _forecast_seconds(job, (TaskKind.START,))
    copied = [new for new in job.new_vms if new.part.phase is JobPhase.DONE]
    if job.phase.is_over:
        seconds = seconds_of(new.start for new in copied)
    if not copied or job.parts.have_active:
        return ListedStep(title, explanation, seconds)
    state = step_state_of(phase_of_whole(new.phase for new in copied))
    return ListedStep(title, explanation, seconds, state, started_share(job))


def is_generalized(job: ImportJob) -> bool:
    """Return whether the copy gets an identity of its own when it starts."""
    was_generalized = job.origin is not None and job.origin.is_generalized
    return job.draft.plan.choices.generalised or was_generalized


def started_share(job: ImportJob) -> float:
    """Return how much of the forecast time for starting the VMs has passed."""
    seconds = _forecast_seconds(job, (TaskKind.START,))
    first_start = next((new.start for new in job.new_vms if new.start is not None), None)
    if not seconds or first_start is None:
        return 0.0
    return min(_ALMOST_DONE, in_seconds(job.bridge.time_ns - first_start.asked_ns) / seconds)


def _forecast_seconds(job: ImportJob, kinds: tuple[TaskKind, ...]) -> float | None:
    if job.forecast.preview is None:
        return None
    return seconds_of(task for task in job.forecast.preview.tasks if task.kind in kinds)
