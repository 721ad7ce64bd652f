"""A form with several fields that creates or corrects something, in the layout of a job."""

from collections.abc import Callable

from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QWidget

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.theme import text_scale
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import Label, vbox
from hvgui.gui.widgets.dialogs import BottomRow
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.graph_dialog import FORM_WIDTH, SIZE, GraphDialog
from hvgui.gui.widgets.request_review import RequestReview, Requests


class RequestForm(GraphDialog):
    """A dialog with fields at the left, and their answer at the right. It closes when it sends its requests."""

    fits_contents = True

    def __init__(
        self,
        context: CommandContext,
        page: FormPage,
        requests: Requests,
        *,
        verb: str,
        picture: QWidget,
        summary: Callable[[], str] = str,
        form_width: int = FORM_WIDTH,
        size: QSize = SIZE,
    ) -> None:
        """`summary`: says what will happen, if there is nothing to warn about.

        `picture` may contain fields, such as a long list, and explanations.
        """
        self._size = size
        self._is_checked = False
        self.requests = requests
        answer = AnswerView(None, "verdict", picture)
        super().__init__(context.parent, page, None, form_width, answer=answer)
        self.buttons = BottomRow(self)
        self.buttons.main.clicked.connect(self.accept)
        page.column.addStretch(1)
        page.watch(picture)
        self.review = RequestReview(context, answer, self.buttons, requests, verb)
        self.review.fields = page.fields
        self.review.summary = summary
        self.review.checked.connect(page.refresh)
        self.review.follow_cluster()
        page.changed.connect(self.review.recheck)
        if context.bridge is not None:
            context.bridge.destroyed.connect(self.close_at_once)
        self.lay_out(self.buttons)
        self.prepare()
        (page.first_field() or picture).setFocus(Qt.FocusReason.TabFocusReason)

    @property
    def opening_size(self) -> QSize:
        """The size that the form asks for, with the current size of text."""
        return self._size * text_scale(self)

    def redraw(self) -> None:
        """Check the requests for the first time. The review then follows the form and the cluster."""
        if not self._is_checked:
            self._is_checked = True
            self.review.recheck()

    def accept(self) -> None:
        """Send the requests."""
        if self.review.send():
            super().accept()

    def done(self, result: int) -> None:
        """Stop checking."""
        self.review.stop()
        super().done(result)


def titled(title: str, *parts: QWidget) -> QWidget:
    """Return a picture with its heading. A list takes the remaining height."""
    picture = QWidget()
    column = vbox(Label(title, role="section"), *parts, margins=0, spacing=10)
    if not isinstance(parts[0], Field):
        column.addStretch(1)
    picture.setLayout(column)
    picture.setFocusProxy(parts[0])
    return picture
