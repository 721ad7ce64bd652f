"""The bottom row of every dialog: other commands and the reason for a gray main button at the left, Cancel and the
main button at the right."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtWidgets import QDialog, QFrame, QHBoxLayout, QPushButton, QWidget

from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import tr

_WIDTH, _HEIGHT = 80, 32


class BottomRow(QFrame):
    """Enter presses the focused button, or else the main one. Read-only dialogs have only Close."""

    def __init__(self, dialog: QDialog, *, only_close: bool = False) -> None:
        super().__init__(dialog)
        self._row = QHBoxLayout(self)
        self._row.setContentsMargins(16, 12, 16, 12)
        self._row.setSpacing(8)
        self.reason = WrappedLabel(name="problems")
        self._row.addWidget(self.reason, 1)
        self.cancel = self.add(tr("Close") if only_close else tr("Cancel"), "cancel", dialog.reject)
        self.main = self.cancel if only_close else self.add("", "apply")
        self.main.setDefault(True)

    def add(self, words: str, name: str, run: Callable[[], object] | None = None, *, left: bool = False) -> QPushButton:
        """Add a button at the right end, or a command at the left."""
        button = push_button(words, name, run, self)
        if left:
            self.put_left(button)
        else:
            button.setMinimumSize(_WIDTH, _HEIGHT)
            self._row.addWidget(button)
        return button

    def put_left(self, widget: QWidget) -> None:
        """Add a widget of the page at the left, such as an option to start the VM afterwards."""
        if isinstance(widget, QPushButton):
            widget.setMinimumSize(_WIDTH, _HEIGHT)
        self._row.insertWidget(self._row.indexOf(self.reason), widget)

    def judge(self, words: str, reason: str, *, is_waiting: bool = False) -> None:
        """Set the main button's text and the reason why it is disabled. An empty reason enables it."""
        self.main.setText(words)
        self.main.setEnabled(not reason)
        self.main.setToolTip(reason)
        self.reason.setText(reason)
        # Not red: an incomplete form isn't an error. Invalid values are marked at their fields.
        set_tone(self.reason, "muted" if is_waiting else "")

    def hint(self, sentence: str) -> None:
        """Show a hint instead of the reason while the main button is enabled."""
        self.reason.setText(sentence)
        set_tone(self.reason, "muted")
