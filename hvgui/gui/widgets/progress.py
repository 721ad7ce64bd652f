"""A spinner, for work whose progress isn't known."""

from __future__ import annotations

from PySide6.QtCore import QRectF, QSize, Qt, QTimer
from PySide6.QtGui import QColor, QHideEvent, QPainter, QPaintEvent, QPen, QShowEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_STEP_DEGREES = 30
_TURN_MS = 80


class Spinner(QWidget):
    """Keeps its place in the layout while hidden."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._angle = 0
        self._busy = False
        self._timer = QTimer(self)
        self._timer.setObjectName("spinner")
        self._timer.setInterval(_TURN_MS)
        self._timer.timeout.connect(self._turn)
        self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        self.setAccessibleName(tr("Calculating"))

    @property
    def is_turning(self) -> bool:
        """Whether it is rotating."""
        return self._busy

    def turn(self, busy: bool) -> None:
        """Start or stop rotating."""
        self._busy = busy
        if busy and self.isVisible():
            self._timer.start()
        elif not busy:
            self._timer.stop()
        self.update()

    def sizeHint(self) -> QSize:
        """Return the height of a line of text."""
        side = self.fontMetrics().height()
        return QSize(side, side)

    def _turn(self) -> None:
        self._angle = (self._angle + _STEP_DEGREES) % 360
        self.update()

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw three quarters of a circle."""
        if not self._busy:
            return
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        pen = QPen(QColor(colors().accent), 2.0)
        pen.setCapStyle(Qt.PenCapStyle.RoundCap)
        painter.setPen(pen)
        painter.drawArc(QRectF(self.rect()).adjusted(2, 2, -2, -2), -self._angle * 16, 270 * 16)
        painter.end()

    def showEvent(self, event: QShowEvent) -> None:
        """Continue rotating if it did before."""
        super().showEvent(event)
        if self._busy:
            self._timer.start()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop the timer while hidden."""
        super().hideEvent(event)
        self._timer.stop()
