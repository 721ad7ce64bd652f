"""Connects the row Afterward with its pictures, which take the place of a dialog's live graph or stand below it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QEvent, QObject, Signal
from PySide6.QtWidgets import QBoxLayout, QWidget

from hvgui.cluster.results.afterward import AfterwardAnswer, RowTopic
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT
from hvgui.gui.jobs.afterward.choice import PictureChoice, has_drawing
from hvgui.gui.jobs.afterward.titles import JobSides
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.jobs.afterward.view import AfterwardView

_LINES_AROUND_PLOT = 4
"""The height of a picture's title and axes, in lines of text."""
_LINES_BELOW_GRAPHS = 2
"""What the link Details takes."""
_NO_LIMIT = 16_777_215
"""Qt's greatest height of a widget."""


class PictureOpener(QObject):
    """The view is built when it's first needed, so that dialogs open sooner.

    A dialog whose own code shows and hides its live graph has to respect `hides_live_graph`.
    """

    moved = Signal()
    """Emitted when the live graph has gone or come back."""

    def __init__(self, job: Job[Any], answer: AnswerView, live_graph: QWidget, *, is_essential: bool) -> None:
        """`is_essential`: the dialog has more than a graph there, so no picture opens by itself."""
        super().__init__(answer)
        self._job = job
        self._answer = answer
        self._row = answer.banner.afterward
        self._live_graph = live_graph
        self._column: QBoxLayout = answer.column
        self._live_height: Callable[[], int] | None = None
        self._spare_height = 0
        """What is left of two plots' room, as of the last change of the dialog's size."""
        self._first_requests: Sequence[Request] = ()
        self._sides = JobSides("", "")
        self._is_refusal_shown = False
        self._shown_topic: RowTopic | None = None
        self.choice = PictureChoice()
        if is_essential:
            self.choice.stop_waiting()
        self._back_text = tr("Back") if is_essential else tr("Live graph")
        self.view: AfterwardView | None = None
        self.hides_live_graph = False
        self._row.offer_pictures()
        self._row.item_clicked.connect(self._on_item_clicked)

    def share_with(self, live_graph: QWidget, column: QBoxLayout, live_height: Callable[[], int]) -> None:
        """Take the place of only this part of the dialog's picture, and show the space below it where both fit.

        `live_height` returns what the whole picture needs with a plot of the usual height.
        """
        self._live_graph = live_graph
        self._column = column
        self._live_height = live_height
        self._answer.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Only the dialog's size decides whether both fit. Remarks come and go while somebody types."""
        if event.type() is QEvent.Type.Resize:
            self._measure()
            self._show()
        return False

    def _measure(self) -> None:
        if self._live_height is None:
            return
        answer = self._answer
        room = answer.height() - answer.banner.height() - _LINES_BELOW_GRAPHS * answer.fontMetrics().height()
        self._spare_height = room - self._live_height() - self._height_below
        self.choice.has_room_below = self._spare_height >= 0

    @property
    def _height_below(self) -> int:
        return MAIN_PLOT_HEIGHT + _LINES_AROUND_PLOT * self._answer.fontMetrics().height()

    # What the dialog and the user say

    def follow(self, sides: JobSides, *, is_refusal_shown: bool) -> None:
        """Show the picture for the answer that the dialog has now. The picture of a refusal goes before it."""
        self._sides = sides
        self._is_refusal_shown = is_refusal_shown
        if self.choice.awaits_first_answer:
            self._wait_for_first_answer()
        self._show()

    def _wait_for_first_answer(self) -> None:
        job = self._job
        self._first_requests = self._first_requests or job.draft.requests
        if job.phase is not JobPhase.DRAFTING:
            self.choice.show_live_graph()
        elif job.draft.requests and job.draft.requests != self._first_requests:
            self.choice.stop_waiting()  # Somebody is typing already.
        elif not self._is_calculating:
            self.choice.take_first_answer(self._row.answers)

    @property
    def _is_calculating(self) -> bool:
        job = self._job
        if job.phase is not JobPhase.DRAFTING:
            return job.afterward.is_coming
        return job.draft.is_checking or (bool(job.draft.requests) and job.forecast.is_coming)

    def show_live_graph(self) -> None:
        """Close the picture if it hides the live graph."""
        self.choice.show_live_graph()
        self._show()

    def _on_link_clicked(self) -> None:
        if self._shown_topic is not None:
            self._row.focus_item(self._shown_topic)  # The link is about to disappear.
        self.show_live_graph()

    def _on_item_clicked(self, topic: RowTopic) -> None:
        self.choice.toggle(topic, is_closing=topic is self._shown_topic)
        self._show()

    # Showing it

    def _show(self) -> None:
        topic = self.choice.topic
        answer = next((answer for answer in self._row.answers if answer.question.topic is topic), None)
        if self._is_refusal_shown or self._would_only_take_room(answer):
            topic = None
        self._row.show_opened(topic)
        if topic is not None:
            self._fill(self._built_view(), topic, answer)
        self._shown_topic = topic
        hides_live_graph = topic is not None and not self.choice.has_room_below
        has_moved = hides_live_graph != self.hides_live_graph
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

    def _would_only_take_room(self, answer: AfterwardAnswer | None) -> bool:
        """Return whether a picture that nobody has asked for has nothing to draw. Between answers, nothing moves."""
        if self.choice.is_by_user or (answer is not None and has_drawing(answer)):
            return False
        if self.choice.awaits_first_answer:
            return False
        return self._shown_topic is None or not self._is_between_answers

    @property
    def _is_between_answers(self) -> bool:
        draft = self._job.draft
        is_refused = self._job.phase is JobPhase.DRAFTING and bool(draft.obstacle or draft.input_error)
        return is_refused or self._is_calculating

    def _built_view(self) -> AfterwardView:
        if self.view is None:
            from hvgui.gui.jobs.afterward.view import AfterwardView  # noqa: PLC0415  not before it is wanted

            self.view = AfterwardView(self._live_graph.parentWidget() or self._answer, self._back_text)
            self.view.hide()
            self.view.live_graph_wanted.connect(self._on_link_clicked)
            self._column.insertWidget(self._column.indexOf(self._live_graph) + 1, self.view, 1)
        return self.view

    def _fill(self, view: AfterwardView, topic: RowTopic, answer: AfterwardAnswer | None) -> None:
        """Draw the answer. While the next one is calculated or the form is refused, the last one stays, dimmed."""
        job = self._job
        is_same_item = topic is self._shown_topic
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
        if self._row.answers:
            return tr("With these choices, the job doesn't change this.")
        return self._row.placeholder

    def _place(self, view: AfterwardView) -> None:
        """Below the live graph, the picture gets a third of the spare height. Remarks take theirs from the rest."""
        shared_height = self._height_below + self._spare_height // 3
        view.setMaximumHeight(shared_height if self.choice.has_room_below else _NO_LIMIT)
        # Within the dialog's own picture, remarks give way before a plot that stands alone.
        stands_alone = not self.choice.has_room_below and self._live_height is not None
        view.setMinimumHeight(self._height_below if stands_alone else 0)
        view.live_link.setVisible(not self.choice.has_room_below)
        view.setVisible(self._shown_topic is not None)
