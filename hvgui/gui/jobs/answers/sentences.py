"""The sentences that the answers of most jobs share."""

from collections.abc import Iterable, Sequence
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.brief import (
    NO_SUBJECT,
    PENDING,
    WHY,
    Brief,
    Detail,
    Figure,
    Remark,
    add_lasting_warnings,
    brief_of,
)
from hvgui.cluster.results.harm import NOT_FORECAST
from hvgui.cluster.results.harm_answer import few_names, remark_with, with_quiet_line
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.gui.model.job_forecast import JobForecast
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.requests.core.problems import Problem, blockers


def forecast_seconds(forecast: JobForecast) -> float | None:
    """Return how long the draft takes. None: `without_duration` says why that isn't known."""
    preview = forecast.preview
    if preview is None or not forecast.is_current:
        return None
    if any(task.state is not TaskState.SUCCEEDED for task in preview.tasks):
        return None
    return preview.duration_seconds


def without_duration(forecast: JobForecast, writing_bytes: int = 0) -> Brief:
    """Return the words for a draft whose forecast is still to come, or lacks its end. The judge says if it fails."""
    if forecast.failure:
        return Brief(forecast.failure, code=NOT_FORECAST)
    if not forecast.is_current:
        return Brief(tr("Calculating how long this will take..."), code=PENDING)
    if not writing_bytes:
        return Brief(tr("This will take longer than the forecast period."), code=NOT_FORECAST)
    size = format_bytes(writing_bytes)
    return Brief(tr("Writing {size} will take longer than the forecast period.", size=size), code=NOT_FORECAST)


def refusal_answer(problems: Iterable[Problem]) -> Brief:
    """Return the answer on a draft that these problems refuse."""
    return brief_of("", Rating.UNKNOWN, caveats_of(blockers(tuple(problems))))


def progress_answer(job: Job[Any], before_task: str, figures: Iterable[Figure]) -> Brief:
    """Return what the task is doing, beside the figures that run with it."""
    part = job.parts[0]
    headline = before_task
    if part.task is not None and part.task.message and len(job.parts) == 1 and part.phase.is_active:
        headline = part.task.message
    return Brief(headline, Rating.IN_PROGRESS, figures=tuple(figures))


def with_reasons(answer: Brief, reasons: Iterable[str]) -> Brief:
    """Return the answer with the first reason as its quiet line, if that is free, and the others behind a link."""
    lines = list(filter(None, reasons))
    if lines and not answer.outcome:
        answer = replace(answer, outcome=lines.pop(0))
    return with_explanations(answer, lines)


def with_wait_in_quiet_line(answer: Brief) -> Brief:
    """Return the answer with how other VMs fare as its quiet line, if that is free. Who notices is worth it."""
    wait = remark_with(answer, SLOW_DISKS)
    if wait is None or answer.outcome:
        return answer
    return with_quiet_line(answer, wait)


def with_explanations(answer: Brief, lines: Iterable[str]) -> Brief:
    """Return the answer with sentences that are shown on request."""
    why = Detail(WHY, tuple(filter(None, lines)))
    if not why.lines:
        return answer
    return replace(answer, details=(why, *answer.details))


def unfinished_answer(job: Job[Any], later_tasks: Sequence[Task] = ()) -> Brief:
    """Return why a job has ended without success."""
    unfinished = [part for part in job.parts if part.phase is not JobPhase.DONE]
    remarks = [Remark(part.phase.rating, end_text(part), "unfinished", NO_SUBJECT) for part in unfinished]
    unfinished_tasks = [task for task in later_tasks if task.state is not TaskState.SUCCEEDED]
    remarks += [
        Remark(phase_of_task(task).rating, f"{task.message.removesuffix('.')}.", "unfinished", NO_SUBJECT)
        for task in unfinished_tasks
    ]
    if len(job.parts) == 1 and remarks:
        return Brief(remarks[0].text, remarks[0].rating)
    done = tr("{done} of {count} have succeeded.", done=len(job.parts) - len(remarks), count=len(job.parts))
    canceled = [part.vm_name for part in unfinished if part.phase is JobPhase.CANCELED]
    if len(job.parts) == 1 or not all(canceled):
        return brief_of(done, NEUTRAL, remarks)
    return result_of_rows(done, canceled, (remark for remark in remarks if remark.rating is not NEUTRAL))


def result_of_rows(headline: str, canceled_names: Sequence[str], failures: Iterable[Remark]) -> Brief:
    """Return the last card of several rows that haven't all succeeded. Each row says how its own work has ended."""
    outcome = ""
    if canceled_names:
        templates = ("The row of {vms} was canceled.", "The rows of {vms} were canceled.")
        outcome = counted(len(canceled_names), *templates, vms=few_names(canceled_names))
    return add_lasting_warnings(Brief(headline, NEUTRAL, outcome=outcome), failures)


def end_text(part: JobPart) -> str:
    """Return how a part has ended."""
    if part.work is None:
        return part.refusal or tr("It isn't known how this has ended.")
    return f"{part.work.message.removesuffix('.')}."
