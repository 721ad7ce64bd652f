"""What the law of drawings compares, and what its parts share."""

from math import isclose
from typing import NamedTuple

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.tasks import Task
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase


class Pair(NamedTuple):
    """Something that is shown, and what the lab has."""

    subject: str
    shown: object
    recorded: object
    tolerance: float = 1e-4
    """A share of the record. The history of the graphs keeps fewer digits."""

    @property
    def is_equal(self) -> bool:
        if isinstance(self.shown, str | list) or self.shown is None or self.recorded is None:
            return self.shown == self.recorded
        return isclose(self.shown, self.recorded, rel_tol=self.tolerance, abs_tol=1e-5)


def visible(dialog: JobDialog, class_name: str) -> list[QWidget]:
    """By the name of their class, so that a story only imports the dialogs that it opens."""
    return [part for part in dialog.findChildren(QWidget) if part.inherits(class_name) and part.isVisible()]


def is_settled(dialog: JobDialog) -> bool:
    """Return whether what is drawn belongs to the form's choices, and isn't dimmed as outdated."""
    job = dialog.job
    if job.phase is JobPhase.DRAFTING:
        has_end = job.forecast.is_current and job.forecast.preview.duration_seconds is not None
        return has_end and bool(job.draft.requests) and not job.draft.is_checking
    return job.phase is not JobPhase.SENT


def tasks_of(dialog: JobDialog) -> list[Task]:
    """Return the tasks of a job, or those of a draft's forecast."""
    job = dialog.job
    if job.phase is JobPhase.DRAFTING:
        return list(job.forecast.preview.tasks)
    return [*job.parts.tasks, *job.later_tasks()]


def delay_ns_of(dialog: JobDialog) -> int:
    """Return how much later than its tasks a job is drawn. A draft would begin now."""
    job = dialog.job
    return dialog.bridge.time_ns - job.forecast.preview.asked_ns if job.phase is JobPhase.DRAFTING else 0


def start_ns_of(task: Task) -> int:
    return task.asked_ns if task.started_ns is None else task.started_ns
