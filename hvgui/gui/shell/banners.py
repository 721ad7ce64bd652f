"""Banners of the main window for conditions of the whole lab.

Unlike a notice, the banner of a condition (read-only, not saved, random failures) stays as long as it lasts.
"""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QFrame, QLabel, QPushButton, QSizePolicy, QWidget

from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, vbox


class BandRow(QFrame):
    """One condition: an icon, a sentence and command buttons."""

    def __init__(self, name: str, tone: str, drawing: str, actions: tuple[QAction, ...], parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.setProperty("role", "band")
        self.setProperty("tone", tone)
        self._sign, self._drawing, self._tone = QLabel(self), drawing, tone
        self._text = QLabel(self)
        self._text.setObjectName(f"{name} text")
        self._text.setWordWrap(True)
        self._text.setTextFormat(Qt.TextFormat.PlainText)
        self._text.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self._text.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        row = hbox(self._sign, (self._text, 1), margins=(12, 5, 8, 5), spacing=10)
        self.setLayout(row)
        self.buttons = tuple(self._button(action) for action in actions)
        for button in self.buttons:
            row.addWidget(button)
        self.hide()

    @property
    def text(self) -> str:
        """The text, or empty while hidden."""
        return "" if self.isHidden() else self._text.text()

    def show_message(self, text: str) -> None:
        """Show the row with this text, or hide it if the text is empty."""
        if text != self._text.text():
            self._text.setText(text)
            self.setAccessibleName(text)
        if text:
            self.dress()
        self.setVisible(bool(text))

    def dress(self) -> None:
        """Draw the icon in the colors of the scheme."""
        self._sign.setPixmap(pixmap(self._drawing, self._tone, 20))

    def _button(self, action: QAction) -> QPushButton:
        button = QPushButton(action.text(), self)
        button.setObjectName(f"band {action.objectName()}")
        button.clicked.connect(action.trigger)
        return button


class WindowBand(QWidget):
    """All rows below the menu bar. Hidden if there are none."""

    def __init__(self, keeping: tuple[QAction, ...], chaos: tuple[QAction, ...], parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("band")
        column = vbox(margins=(8, 4, 8, 4), spacing=4)
        self.setLayout(column)
        self.reading = BandRow("reading band", "accent", "lock", keeping, self)
        self.failure = BandRow("keeping band", "bad", "alert-triangle", keeping, self)
        self.chaos = BandRow("chaos band", "warning", "dice-5", chaos, self)
        self._rows = (self.reading, self.failure, self.chaos)
        for row in self._rows:
            column.addWidget(row)
        self.hide()

    def show_read_only(self, is_read_only: bool) -> None:
        """Show whether the lab is read-only."""
        words = tr(
            "This lab is read-only, because it is open in another window, or its disk is full or can't be written. "
            "Your changes won't be saved."
        )
        self.reading.show_message(words if is_read_only else "")
        self._show()

    def show_save_error(self, sentence: str) -> None:
        """Show why the lab can't be saved, or hide the row if it can."""
        self.failure.show_message(sentence)
        self._show()

    def show_random_failures(self, chaos: str) -> None:
        """Show which random failures are on, or hide the row."""
        if chaos != self.chaos.text:
            self.chaos.show_message(chaos)
            self._show()

    def clear_all(self) -> None:
        """Hide all rows."""
        for row in self._rows:
            row.show_message("")
        self._show()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        for row in self._rows:
            row.dress()

    def _show(self) -> None:
        self.setVisible(any(not row.isHidden() for row in self._rows))
