"""Figures in pairs: the same one with and without something, as two bars on one scale."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QRectF, QSize
from PySide6.QtGui import QAccessible, QColor, QFont, QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.graphs.colours import ColourRole
from hvgui.gui.graphs.labelled_bar import LEFT, paint_labelled_bar
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_ROW, _BAR, _NAMES, _VALUES = 66, 14, 170, 110


@dataclass(frozen=True)
class Pair:
    """One value for both sides."""

    title: str
    has: float
    lacks: float
    has_words: str
    lacks_words: str


class PairBars(QWidget):
    """Draws pairs of bars, one pair below the other."""

    def __init__(self, names: tuple[str, str], parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("pairs")
        speak_as(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Side by side"))
        self._names = names
        self.pairs: tuple[Pair, ...] = ()

    def show_pairs(self, pairs: tuple[Pair, ...]) -> None:
        """Show these values."""
        self.pairs = pairs
        first, second = self._names
        words = (f"{one.title}: {first} {one.has_words}, {second} {one.lacks_words}" for one in pairs)
        self.setAccessibleDescription("; ".join(words))
        self.updateGeometry()
        self.update()

    def sizeHint(self) -> QSize:
        """Return the size for one row per pair."""
        return QSize(680, _ROW * max(3, len(self.pairs)))

    def minimumSizeHint(self) -> QSize:
        """Return a narrower size."""
        return QSize(460, self.sizeHint().height())

    def paintEvent(self, event: QPaintEvent) -> None:
        del event
        painter, scheme = QPainter(self), colours()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        for number, pair in enumerate(self.pairs):
            top = number * _ROW
            painter.setFont(bold)
            painter.setPen(QColor(scheme.text))
            painter.drawText(QRectF(0, top, self.width(), 20), LEFT, pair.title)
            painter.setFont(self.font())
            most = max(pair.has, pair.lacks) or 1.0
            sides = ((pair.has, pair.has_words, ColourRole.MAIN), (pair.lacks, pair.lacks_words, ColourRole.SECOND))
            for place, (value, words, role) in enumerate(sides):
                line = QRectF(0, top + 21 + place * 19, self.width(), 18)
                painter.setPen(QColor(scheme.muted))
                painter.drawText(line, LEFT, self._names[place])
                length = (self.width() - _NAMES - _VALUES) * value / most
                paint_labelled_bar(painter, line.adjusted(_NAMES, 0, 0, 0), length, _BAR, words, role)
        painter.end()
