"""Tooltips with a table or colors. Ordinary tooltips are plain text: see `plain_text`."""

from PySide6.QtCore import QEvent, QObject, QPoint, QRect, Qt, QTimer
from PySide6.QtGui import QCursor, QHideEvent
from PySide6.QtWidgets import QAbstractScrollArea, QLabel, QStyle, QWidget

_SHOWN_MS = 60_000
_BELOW_POINTER = QPoint(2, 18)
_CLOSING_EVENTS = frozenset(
    {
        QEvent.Type.DragLeave,
        QEvent.Type.Drop,
        QEvent.Type.FocusOut,
        QEvent.Type.Hide,
        QEvent.Type.KeyPress,
        QEvent.Type.Leave,
        QEvent.Type.MouseButtonPress,
        QEvent.Type.Wheel,
        QEvent.Type.WindowDeactivate,
    }
)


class RichTip(QLabel):
    """Shows HTML beside the pointer until the user's next action. Values in it must go through `html.escape`."""

    def __init__(self, owner: QWidget) -> None:
        # It accepts no clicks, and no drops while a VM is being dragged.
        super().__init__(owner, Qt.WindowType.ToolTip | Qt.WindowType.WindowTransparentForInput)
        self._around = QRect()
        self._watched = [owner]
        if isinstance(owner, QAbstractScrollArea):
            self._watched.append(owner.viewport())
        self.setObjectName("rich tip")
        self.setTextFormat(Qt.TextFormat.RichText)
        self.setWordWrap(True)
        self.setMargin(1 + self.style().pixelMetric(QStyle.PixelMetric.PM_ToolTipLabelFrameWidth, None, self))
        self._hide_timer = QTimer(self, singleShot=True)
        self._hide_timer.setObjectName("rich tip")
        self._hide_timer.timeout.connect(self.hide)

    def show_at(self, place: QPoint, html: str, around: QRect | None = None) -> None:
        """Show HTML beside a screen position, or nothing if it is empty.

        `around`: the screen area that it explains. The tip closes when the pointer leaves that area.
        """
        self._around = QRect() if around is None else around
        if not html:
            self.hide()
            return
        self.setText(html)
        self.adjustSize()
        self.move(self._position_beside(place))
        self.show()
        # Only while visible, because each event of a watched widget costs a call into Python.
        for widget in self._watched:
            widget.installEventFilter(self)
        self._hide_timer.start(_SHOWN_MS)

    def _position_beside(self, place: QPoint) -> QPoint:
        """Return a position that is fully on the screen and never under the pointer."""
        room = self.screen().availableGeometry()
        corner = place + _BELOW_POINTER
        if corner.y() + self.height() > room.bottom():
            corner.setY(place.y() - self.height() - 4)
        left = min(corner.x(), room.right() - self.width())
        return QPoint(max(room.left(), left), max(room.top(), corner.y()))

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Close the tip on the user's next action."""
        is_move = event.type() in (QEvent.Type.MouseMove, QEvent.Type.HoverMove)
        has_left = is_move and self._around.isValid() and not self._around.contains(QCursor.pos())
        if event.type() in _CLOSING_EVENTS or has_left:
            self.hide()
        return super().eventFilter(watched, event)

    def hideEvent(self, event: QHideEvent) -> None:
        self._hide_timer.stop()
        for widget in self._watched:
            widget.removeEventFilter(self)
        super().hideEvent(event)
