"""Labels that wrap their text to the available width without cutting it off."""

from __future__ import annotations

from collections.abc import Callable

from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QLabel, QWidget

from hvgui.gui.look.tone import set_tone

Said = str | tuple[str, str]
"""A text, or a text with its tone."""


class Label(QLabel):
    """A label with a role (`muted`, `section`, `title`) and a tone (`good`, `warning`, `bad`)."""

    def __init__(
        self, text: str = "", parent: QWidget | None = None, *, role: str = "", tone: str = "", name: str = ""
    ) -> None:
        super().__init__(text, parent)
        self.setProperty("role", role)
        self.setProperty("tone", tone)
        self.setObjectName(name)


class WrappedLabel(Label):
    """Reports its height again after its width is known, which a layout needs for wrapped text."""

    def __init__(
        self, text: str = "", parent: QWidget | None = None, *, role: str = "", tone: str = "", name: str = ""
    ) -> None:
        super().__init__(text, parent, role=role, tone=tone, name=name)
        self.setWordWrap(True)

    def setText(self, text: str) -> None:
        if text != self.text():
            super().setText(text)
            self._fit()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        if event.oldSize().width() != event.size().width():
            self._fit()

    def _fit(self) -> None:
        # QLabel never asks for less than its minimum height, so a wider label would stay too tall.
        self.setMinimumHeight(0)
        self.setFixedHeight(max(0, self.heightForWidth(self.width())) if self.text() else 0)


class Words(WrappedLabel):
    """An explanation in a form: constant, or computed again after every change."""

    def __init__(self, said: str | Callable[[], Said], *, name: str = "", role: str = "muted") -> None:
        super().__init__(said if isinstance(said, str) else "", role=role, name=name)
        self._say = None if isinstance(said, str) else said

    def refresh(self) -> None:
        """Update the text. It is empty while a field can't be read or its object no longer exists."""
        if self._say is None:
            return
        try:
            said = self._say()
        except (ValueError, LookupError):
            said = ""
        text, tone = (said, "") if isinstance(said, str) else said
        self.setText(text)
        set_tone(self, tone)
        self.setVisible(bool(text))
