"""Banners with an icon for forecasts, warnings and errors."""

from __future__ import annotations

from PySide6.QtCore import QEvent, Qt
from PySide6.QtWidgets import QFrame, QLabel, QWidget

from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, spring, vbox
from hvgui.requests.core.problems import Problem, Severity

_SIGNS = {
    "good": "circle-check",
    "warning": "alert-triangle",
    "bad": "circle-x",
    "accent": "info-circle",
    "muted": "hourglass",
}
_SIGN_PIXELS = 16

_MAX_SHOWN = 3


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
        self.setLayout(vbox(*parts, margins=(10, 6, 10, 6), spacing=0))

    def show_message(self, words: str, tone: str = "muted", basis: str = "") -> None:
        """Set the text and its tone: `good`, `warning`, `bad`, `accent` (a plain fact) or `muted` (not known).
        `basis`: what a verdict assumed and didn't check, for the tooltip."""
        self.setToolTip(basis)
        if words == self.words.text() and self.property("tone") == tone:
            return
        self.words.setText(words)
        set_tone(self, tone)
        self._draw_sign()

    def _draw_sign(self) -> None:
        if tone := self.property("tone"):
            self._sign.setPixmap(pixmap(_SIGNS[tone], tone, _SIGN_PIXELS))

    def changeEvent(self, event: QEvent) -> None:
        """Redraw the icon when the color scheme changes."""
        super().changeEvent(event)
        if event.type() in (QEvent.Type.PaletteChange, QEvent.Type.StyleChange):
            self._draw_sign()


class Notices(QWidget):
    """Shows up to three problems, errors first. Others are counted and listed in the tooltip."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._layout = vbox(margins=0, spacing=4)
        self.setLayout(self._layout)
        self._notices = [MessageBanner(self, "notice") for _ in range(_MAX_SHOWN)]
        for notice in self._notices:
            self._layout.addWidget(notice)
        self.show_problems(())

    def sentences(self) -> tuple[str, ...]:
        """The sentences as text."""
        return tuple(notice.words.text() for notice in self._notices if not notice.isHidden())

    def show_problems(self, problems: tuple[Problem, ...]) -> None:
        """Replace the problems."""
        ordered = sorted(dict.fromkeys(problems), key=_is_warning)
        for number, notice in enumerate(self._notices):
            if number >= len(ordered):
                notice.hide()
                continue
            text = str(ordered[number])
            more = ordered[_MAX_SHOWN:] if number == _MAX_SHOWN - 1 else []
            if more:
                text = tr("{sentence} ({count} more)", sentence=text, count=len(more))
            notice.show_message(text, "warning" if _is_warning(ordered[number]) else "bad")
            notice.setToolTip("\n".join(str(problem) for problem in more))
            notice.show()

    def show_sentence(self, sentence: str, tone: str) -> None:
        """Show a sentence about something else, such as a refused request."""
        severity = Severity.WARNING if tone == "warning" else Severity.BLOCKER
        self.show_problems((Problem("sentence", sentence, severity=severity),) if sentence else ())


def _is_warning(problem: Problem) -> bool:
    return problem.severity is Severity.WARNING
