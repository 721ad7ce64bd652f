"""Tells a screen reader when work in the background has ended. On the screen, its chip just disappears."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.gui.features.history.task_list import TaskRow, status_of, what_of
from hvgui.gui.jobs.listing.open_jobs import Owner, open_jobs_of
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.widgets import announcer
lazy from hvgui.gui.jobs.answers.sent_answer import sent_answer

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job


class SpokenJobEnds(QObject):
    """Speaks each end once, unless the active window has an answer about it, which is spoken anyway."""

    def __init__(self, view: ClusterView, widget: QWidget) -> None:
        super().__init__(view)
        self._view = view
        self._widget = widget
        self._news = announcer.NewsAnnouncer(widget)
        self._known_ends_ns: WeakKeyDictionary[Job[Any], int | None] = WeakKeyDictionary()
        self._operations = view.cluster.operations
        view.refreshed.connect(self._on_refresh)

    def _on_refresh(self, refresh: Refresh) -> None:
        jobs = self._newly_ended_jobs()
        operations = self._newly_ended_operations()
        if refresh.replaced or not announcer.is_screen_reader_on():
            return
        for text in (*self._answers_of(jobs), *self._results_of([*operations, *refresh.ended_tasks])):
            self._news.add(text)

    def _newly_ended_jobs(self) -> list[Job[Any]]:
        ended = [job for job in open_jobs_of(self._view.bridge).kept() if job.phase.is_over]
        new = [job for job in ended if self._known_ends_ns.get(job) != job.times.ended_ns]
        self._known_ends_ns = WeakKeyDictionary({job: job.times.ended_ns for job in ended})
        return new

    def _newly_ended_operations(self) -> list[Operation]:
        before = self._operations
        self._operations = self._view.cluster.operations
        if before is self._operations:
            return []
        known = {operation.id for operation in before.ended}
        return [operation for operation in self._operations.ended if operation.id not in known]

    def _answers_of(self, jobs: list[Job[Any]]) -> Iterator[str]:
        for job in jobs:
            # A real step has a notice, which is spoken.
            if job.backend.is_simulated and not self._is_in_active_window(job):
                yield sent_answer(job, self._view).notice

    def _results_of(self, ended: list[Task | Operation]) -> Iterator[str]:
        """Describe the work that no job speaks for, as the list of tasks does."""
        open_jobs = open_jobs_of(self._view.bridge)
        speakers = [*open_jobs.kept(), *filter(self._is_in_active_window, open_jobs.owned_by(Owner.STATUS_LINE))]
        for work in ended:
            if not any(job.has_task(work) for job in speakers):
                name = work.subject if isinstance(work, Operation) else self._view.bridge.task_log.vm_name_of(work)
                row = TaskRow(work, name)
                yield f"{name}: {what_of(self._view, row)}. {status_of(self._view, row)}"

    def _is_in_active_window(self, job: Job[Any]) -> bool:
        if self._widget.isActiveWindow():
            return job.is_in_status_line
        return job.is_watched
