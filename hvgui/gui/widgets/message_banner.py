"""Banners with an icon for forecasts, warnings and errors."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtCore import QEvent, Qt
from PySide6.QtWidgets import QFrame, QLabel, QPushButton, QWidget

from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.widgets.controls import WrappedLabel, hbox, push_button, spring, vbox

_SIGNS = {
    "good": "circle-check",
    "warning": "alert-triangle",
    "bad": "circle-x",
    "accent": "info-circle",
    "muted": "hourglass",
}
_SIGN_PIXELS = 16


class MessageBanner(QFrame):
    """`role` is `band` or `notice`; `name` is the object name of its label."""

    def __init__(self, parent: QWidget, role: str, name: str = "") -> None:
        super().__init__(parent)
        self.setProperty("role", role)
        self._sign, self.words = QLabel(self), WrappedLabel(parent=self, name=name)
        self.words.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        row = hbox(vbox(self._sign, spring()), (vbox(self.words, spring()), 1), spacing=8)
        # Center the text vertically in a band that is taller than the text.
        parts = (spring(), row, spring()) if role == "object band" else (row,)
        self._row = hbox((vbox(*parts, spacing=0), 1), margins=(10, 6, 10, 6), spacing=10)
        self.setLayout(self._row)
        self.remedy_button: QPushButton | None = None
        self._apply_remedy: Callable[[], object] | None = None

    def offer_remedy(self, label: str, apply: Callable[[], object]) -> None:
        """Show a button beside the text."""
        if self.remedy_button is None:
            self.remedy_button = push_button("", "remedy", self._remedy_clicked, self)
            self._row.addWidget(self.remedy_button)
        self._apply_remedy = apply
        self.remedy_button.setText(escape_mnemonic(label))
        self.remedy_button.show()

    def withdraw_remedy(self) -> None:
        """Hide the button beside the text."""
        self._apply_remedy = None
        if self.remedy_button is not None:
            self.remedy_button.hide()

    def _remedy_clicked(self) -> None:
        if self._apply_remedy is not None:
            self._apply_remedy()

    def show_message(self, words: str, tone: str = "muted", basis: str = "", *, is_answer: bool = False) -> None:
        """Set the text and its tone: `good`, `warning`, `bad`, `accent` (a plain fact) or `muted` (not known).

        `basis`: what a verdict assumed and didn't check, for the tooltip. `is_answer`: a muted text isn't one that
        waits for a result.
        """
        self.setToolTip(basis)
        is_unknown = is_answer and tone == "muted"
        if is_unknown != bool(self.property("unknown")):
            self.setProperty("unknown", is_unknown)
            self.setProperty("tone", "")  # so that the style is applied again
        if words == self.words.text() and self.property("tone") == tone:
            return
        self.words.setText(words)
        set_tone(self, tone)
        self._draw_sign()

    def _draw_sign(self) -> None:
        if tone := self.property("tone"):
            self._sign.setPixmap(pixmap("help" if self.property("unknown") else _SIGNS[tone], tone, _SIGN_PIXELS))

    def changeEvent(self, event: QEvent) -> None:
        """Redraw the icon when the color scheme changes."""
        super().changeEvent(event)
        if event.type() in (QEvent.Type.PaletteChange, QEvent.Type.StyleChange):
            self._draw_sign()
