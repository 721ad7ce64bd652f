"""An edge for dialogs on Wayland. The frame that Qt draws there has the color of the window behind it."""

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QPainter, QPalette, QPen
from PySide6.QtWidgets import QWidget

_WIDTH = 1


class WindowEdge(QObject):
    """Draws a line around the contents of a window. It's a child of that window."""

    def __init__(self, window: QWidget) -> None:
        super().__init__(window)
        window.setContentsMargins(_WIDTH, _WIDTH, _WIDTH, _WIDTH)
        window.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Paint the line before the window paints the rest."""
        if event.type() is QEvent.Type.Paint and isinstance(watched, QWidget):
            color = watched.palette().color(QPalette.ColorGroup.Disabled, QPalette.ColorRole.WindowText)
            with QPainter(watched) as painter:
                painter.setPen(QPen(color, 2 * _WIDTH))  # Its outer half is cut off.
                painter.drawRect(watched.rect())
        return False


def give_edge(window: QWidget) -> None:
    """Draw an edge around a window from now on. Further calls have no effect."""
    if window.findChild(WindowEdge, options=Qt.FindChildOption.FindDirectChildrenOnly) is None:
        WindowEdge(window)
