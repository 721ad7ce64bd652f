"""Dialogs that look like a job but run none: Create lab, Compare, lists, and whatever reads or writes files."""

from collections.abc import Sequence

import shiboken6
from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QWidget

from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.dialogs import BottomRow
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.graph_dialog import FORM_WIDTH, SIZE, GraphDialog

SMALL_SIZE = QSize(860, 400)
"""For a short form whose answer has a small picture."""
WIDE_SIZE = QSize(1180, 648)
"""For an answer with a table of many columns."""


class AnswerPage(FormPage):
    """A form, and the answer that stands beside it around a picture. Without `next_text`, it can only be closed."""

    form_width = FORM_WIDTH
    opening_size = SIZE
    fits_contents = False
    """See `GraphDialog`."""

    def __init__(self, title: str, name: str, rows: Sequence[QWidget] = (), picture: QWidget | None = None) -> None:
        super().__init__(title, name, rows)
        self.next_text = ""
        self.cancel_text = tr("Close")
        self.answer = AnswerView(None, "verdict", picture)
        self.own_buttons: list[QWidget] = []
        """The page's own buttons, which stand at the left of the bottom row."""
        # A list takes the remaining height. Otherwise the rows stay together at the top.
        if self.form.expandingDirections() & Qt.Orientation.Vertical:
            self.column.setStretchFactor(self.form, 1)
        else:
            self.column.addStretch(1)

    def in_dialog(self, parent: QWidget) -> FormDialog:
        """Return a dialog around the page."""
        return FormDialog(self, parent)


class FormDialog(GraphDialog):
    """The dialog around an `AnswerPage`. The page defines what the main button does, and whether the dialog closes."""

    page: AnswerPage

    def __init__(self, page: AnswerPage, parent: QWidget | None, header: QWidget | None = None) -> None:
        """`header` stays above the form, for example to choose among several pages."""
        super().__init__(parent, page, None, page.form_width, answer=page.answer)
        self.fits_contents = page.fits_contents
        self.buttons = BottomRow(self, only_close=not page.next_text)
        if page.next_text:
            self.buttons.main.clicked.connect(self.accept)
        for button in page.own_buttons:
            self.buttons.put_left(button)
        self.lay_out(self.buttons, header)
        self.prepare()
        self._enter_page()
        self.focus_first_field()

    @property
    def opening_size(self) -> QSize:
        """The size that the page asks for, with the current size of text."""
        return self.page.opening_size * text_scale(self)

    def show_page(self, page: AnswerPage) -> None:
        """Show another form with its answer. The previous one is only hidden."""
        self.page.changed.disconnect(self.update_buttons)
        self.replace_contents(page, page.answer)
        self._enter_page()

    def _enter_page(self) -> None:
        self.page.changed.connect(self.update_buttons)
        self.page.entered()
        self.update_buttons()

    def focus_first_field(self) -> None:
        """Focus the form, or Close if there is nothing to fill in."""
        first = self.page.first_field() or self.buttons.cancel
        first.setFocus(Qt.FocusReason.TabFocusReason)

    def update_buttons(self) -> None:
        """Enable the main button, unless the page has a reason against it. The page's answer tells that reason."""
        self.buttons.cancel.setText(self.page.cancel_text)
        if self.buttons.main is not self.buttons.cancel:
            reason = self.page.why_not()
            self.buttons.offer(self.page.next_text, is_enabled=not reason, why_not=reason)

    def redraw(self) -> None:
        """Do nothing, because the page keeps its own answer up to date."""

    def accept(self) -> None:
        """Let the page perform its action."""
        if self.page.pressed():
            super().accept()

    def reject(self) -> None:
        # A closing lab also calls this for a deleted dialog that Python still refers to.
        if shiboken6.isValid(self):
            super().reject()
