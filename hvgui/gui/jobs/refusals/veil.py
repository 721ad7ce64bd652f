"""Dims a picture that doesn't show what the form asks for, because that is refused or still being forecast."""

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.card_style import faded
from hvgui.gui.style.theme import colors

_VEIL_OPACITY = 0.5


class Veil(QWidget):
    """Dims its parent, which can still be used. It's hidden at first."""

    def __init__(self, picture: QWidget) -> None:
        super().__init__(picture)
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.resize(picture.size())
        picture.installEventFilter(self)
        self.hide()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        if event.type() is QEvent.Type.Resize and isinstance(watched, QWidget):
            self.resize(watched.size())
        return False

    def paintEvent(self, event: QPaintEvent) -> None:
        with QPainter(self) as painter:
            painter.fillRect(event.rect(), faded(QColor(colors().base), _VEIL_OPACITY))
