"""A dialog with one page and the bottom row."""

from __future__ import annotations

import shiboken6
from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QPalette
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.gui.kit.bottom_row import BottomRow
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.own_window import OwnWindow
from hvgui.gui.kit.page import Page
from hvgui.gui.look.screen_room import fit_on_screen


class PageDialog(OwnWindow):
    """The page defines what the main button does, and whether the dialog closes."""

    def __init__(self, page: Page, parent: QWidget | None) -> None:
        super().__init__(parent, f"{page.objectName()} dialog")
        self.setWindowTitle(page.title)
        self.page = page
        self.buttons = BottomRow(self, only_close=not page.next_text)
        line = QFrame(self)
        line.setFrameShape(QFrame.Shape.HLine)
        line.setFrameShadow(QFrame.Shadow.Plain)
        line.setForegroundRole(QPalette.ColorRole.Mid)
        page.column.setContentsMargins(24, 16, 24, 16)
        self.setLayout(vbox((page, 1), line, self.buttons, margins=0, spacing=0))
        if page.next_text:
            self.buttons.main.clicked.connect(self.accept)
        page.changed.connect(self.recheck)
        page.entered()
        self.recheck()
        self.resize(self.sizeHint().expandedTo(QSize(page.least_width, 0)))
        fit_on_screen(self)
        (page.first_field() or self.buttons.cancel).setFocus(Qt.FocusReason.TabFocusReason)

    def recheck(self) -> None:
        """Update whether the main button is available, and why not."""
        if self.page.next_text:
            self.buttons.judge(self.page.next_text, self.page.why_not(), is_waiting=self.page.is_waiting)
        self.buttons.cancel.setText(self.page.cancel_text)

    def accept(self) -> None:
        """Let the page perform its action."""
        if self.page.pressed():
            super().accept()

    def reject(self) -> None:
        """Close the dialog, unless the page has to complete something first."""
        # When the program ends, the page may be deleted before its dialog is closed.
        if not shiboken6.isValid(self.page) or self.page.left():
            super().reject()

    def done(self, result: int) -> None:
        """Stop all background work when the dialog closes."""
        if shiboken6.isValid(self.page):
            self.page.rest()
        super().done(result)
