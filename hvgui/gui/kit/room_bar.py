"""A bar that shows used, new and free capacity, with the values below."""

from __future__ import annotations

from PySide6.QtCore import QRectF, QSize
from PySide6.QtGui import QAccessible, QColor, QPainter, QPaintEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.units import format_bytes
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_HEIGHT = 12


class _Bar(QWidget):
    def __init__(self) -> None:
        super().__init__()
        speak_as(self, QAccessible.Role.ProgressBar)
        self.shares = (0.0, 0.0)
        """Shares for used and new, 0..1."""
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)

    def sizeHint(self) -> QSize:
        return QSize(200, _HEIGHT)

    def paintEvent(self, event: QPaintEvent) -> None:
        scheme, painter, left = colours(), QPainter(self), 0.0
        painter.fillRect(self.rect(), QColor(scheme.border))
        for share, color in zip(self.shares, (scheme.muted, scheme.accent), strict=True):
            width = share * self.width()
            painter.fillRect(QRectF(left, 0, width, self.height()), QColor(color))
            left += width
        painter.end()


class RoomBar(QWidget):
    """Shows the memory of a node or the space on a volume."""

    def __init__(self, name: str) -> None:
        super().__init__()
        self.setObjectName(name)
        self.title, self.bar = Label(role="section"), _Bar()
        self.words = WrappedLabel(role="muted", name=f"{name} words")
        self.setLayout(vbox(self.title, self.bar, self.words, margins=0, spacing=5))
        self.hide()

    def show_room(self, title: str, used_bytes: float, new_bytes: float, all_bytes: float) -> None:
        """Set the total and what will be used."""
        whole = max(1.0, all_bytes)
        used = min(1.0, max(0.0, used_bytes) / whole)
        self.bar.shares = (used, min(1.0 - used, max(0.0, new_bytes) / whole))
        sizes = (used_bytes, new_bytes, max(0.0, all_bytes - used_bytes - new_bytes))
        used_words, new_words, free_words = map(format_bytes, sizes)
        self.title.setText(title)
        self.words.setText(tr("Used {used}, new {new}, free {free}", used=used_words, new=new_words, free=free_words))
        self.bar.setAccessibleName(f"{title}: {self.words.text()}")
        self.bar.update()
        self.show()
