"""An icon by itself, and buttons with one."""

from collections.abc import Callable

from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QToolButton, QWidget

from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.icons import TONE_ICONS, icon, pixmap


class ToneIcon(QWidget):
    """An icon in the color of a tone."""

    def __init__(self, parent: QWidget, drawing: str = "", tone: Tone = Ink.MUTED, pixels: int = 18) -> None:
        super().__init__(parent)
        self._drawn = (drawing, tone)
        self.setFixedSize(pixels, pixels)

    def show_tone(self, tone: Tone, drawing: str = "") -> None:
        """Show a drawing, or else the usual one of the tone."""
        drawn = (drawing or TONE_ICONS[tone], tone)
        if drawn != self._drawn:
            self._drawn = drawn
            self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        if self._drawn[0]:
            with QPainter(self) as painter:
                painter.drawPixmap(0, 0, pixmap(*self._drawn, self.width()))


class IconButton(QToolButton):
    """A tool button with an icon, and optionally a text beside it."""

    def __init__(
        self, drawing: str, name: str, parent: QWidget | None = None, *, text: str = "", tint: Tone = Ink.TEXT
    ) -> None:
        super().__init__(parent)
        self._tint = tint
        self.show_icon(drawing)
        self.setObjectName(name)
        self.setIconSize(QSize(16, 16))
        if text:
            self.setText(text)
            self.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)

    def show_icon(self, drawing: str) -> None:
        """Show another icon."""
        self.setIcon(icon(drawing, self._tint))

    def describe(self, text: str) -> None:
        """Set the tooltip, which is also the name for screen readers."""
        self.setToolTip(text)
        self.setAccessibleName(text)


def tool_button(drawing: str, tooltip: str, name: str, run: Callable[[], object]) -> IconButton:
    """Return an icon button that calls `run` when clicked."""
    button = IconButton(drawing, name)
    button.describe(tooltip)
    button.clicked.connect(lambda *_: run())
    return button
