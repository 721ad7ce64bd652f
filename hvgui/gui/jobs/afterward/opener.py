"""Connects the row Afterward with its pictures, which take the place of a dialog's live graph."""

from typing import Any

from PySide6.QtCore import QObject, Signal
from PySide6.QtWidgets import QBoxLayout, QWidget

from hvgui.cluster.results.afterward import AfterwardAnswer, RowTopic
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT
from hvgui.gui.jobs.afterward.titles import JobSides
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
lazy from hvgui.gui.jobs.afterward.view import AfterwardView

_LINES_AROUND_PLOT = 4
"""The height of a picture's title and axes, in lines of text."""


class PictureOpener(QObject):
    """Only a click opens a picture. Its view is built when it's first needed, so that dialogs open sooner.

    A dialog whose own code shows and hides its live graph has to respect `hides_live_graph`.
    """

    moved = Signal()
    """Emitted when the live graph has gone or come back, or another picture has its place."""

    def __init__(self, job: Job[Any], answer: AnswerView, live_graph: QWidget, *, is_essential: bool) -> None:
        """`is_essential`: the dialog has more than a graph there, so its link only says Back."""
        super().__init__(answer)
        self._job = job
        self._answer = answer
        self._row = answer.banner.afterward
        self._live_graph = live_graph
        self._column: QBoxLayout = answer.column
        self._sides = JobSides("", "")
        self._is_refusal_shown = False
        self.shown_topic: RowTopic | None = None
        self._wanted_topic: RowTopic | None = None
        """The item that the user has opened. A refusal hides its picture for a while."""
        self._back_text = tr("Back") if is_essential else tr("Live graph")
        self.view: AfterwardView | None = None
        self.hides_live_graph = False
        self._row.offer_pictures()
        self._row.item_clicked.connect(self._on_item_clicked)

    def replace_only(self, stage: QWidget, column: QBoxLayout) -> None:
        """Let the pictures take the place of only this part of the dialog's picture."""
        self._live_graph = stage
        self._column = column

    # What the dialog and the user say

    def follow(self, sides: JobSides, *, is_refusal_shown: bool) -> None:
        """Show the picture for the answer that the dialog has now. The picture of a refusal goes before it."""
        self._sides = sides
        self._is_refusal_shown = is_refusal_shown
        self._show()

    @property
    def is_calculating(self) -> bool:
        """Whether the row's answers are still to come."""
        job = self._job
        if job.phase is not JobPhase.DRAFTING:
            return job.afterward.is_coming
        return job.draft.is_checking or (bool(job.draft.requests) and job.forecast.is_coming)

    def show_live_graph(self) -> None:
        """Close the picture."""
        self._wanted_topic = None
        self._show()

    def _on_link_clicked(self) -> None:
        if self.shown_topic is not None:
            self._row.focus_item(self.shown_topic)  # The link is about to disappear.
        self.show_live_graph()

    def _on_item_clicked(self, topic: RowTopic) -> None:
        self._wanted_topic = None if topic is self.shown_topic else topic
        self._show()

    # Showing it

    def _show(self) -> None:
        topic = None if self._is_refusal_shown else self._wanted_topic
        answer = next((answer for answer in self._row.answers if answer.question.topic is topic), None)
        self._row.show_opened(topic)
        if topic is not None:
            self._fill(self._built_view(), topic, answer)
        has_moved = topic is not self.shown_topic
        self.shown_topic = topic
        hides_live_graph = topic is not None
        self.hides_live_graph = hides_live_graph
        # Both at once would make the dialog grow.
        if hides_live_graph:
            self._live_graph.hide()
        if self.view is not None:
            self._place(self.view)
        if has_moved and not hides_live_graph and not self._is_hidden_by_refusal:
            self._live_graph.show()
        if has_moved:
            self.moved.emit()

    @property
    def _is_hidden_by_refusal(self) -> bool:
        return self._is_refusal_shown and self._column is self._answer.column

    @property
    def _is_between_answers(self) -> bool:
        draft = self._job.draft
        is_refused = self._job.phase is JobPhase.DRAFTING and bool(draft.obstacle or draft.input_error)
        return is_refused or self.is_calculating

    def _built_view(self) -> AfterwardView:
        if self.view is None:
            self.view = AfterwardView(self._live_graph.parentWidget() or self._answer, self._back_text)
            self.view.hide()
            self.view.live_graph_wanted.connect(self._on_link_clicked)
            self._column.insertWidget(self._column.indexOf(self._live_graph) + 1, self.view, 1)
        return self.view

    def _fill(self, view: AfterwardView, topic: RowTopic, answer: AfterwardAnswer | None) -> None:
        """Draw the answer. While the next one is calculated or the form is refused, the last one stays, dimmed."""
        job = self._job
        is_same_item = topic is self.shown_topic
        if not is_same_item:
            view.forget_resource()
        has_last_picture = is_same_item and view.picture is not None
        is_outdated = answer is None and has_last_picture and self._is_between_answers
        if answer is not None and answer.pictures:
            view.show_pictures(answer.pictures, self._sides, job.cluster.calendar, job.bridge.time_ns)
        elif not is_outdated:
            view.show_message(self._why_no_picture(answer))
        # Within the dialog's own picture, it's dimmed together with that.
        view.veil.setVisible(is_outdated and self._column is self._answer.column)
        view.veil.raise_()

    def _why_no_picture(self, answer: AfterwardAnswer | None) -> str:
        if answer is not None:
            return answer.sentence or answer.short_text
        if self.is_calculating:
            return tr("Calculating...")
        return tr("With these choices, the job doesn't change this.")

    def _place(self, view: AfterwardView) -> None:
        """Within the dialog's own picture, remarks give way before the plot does."""
        if self._column is not self._answer.column:
            view.setMinimumHeight(MAIN_PLOT_HEIGHT + _LINES_AROUND_PLOT * self._answer.fontMetrics().height())
        view.setVisible(self.shown_topic is not None)
