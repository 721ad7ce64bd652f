"""The forecast of a tip's move: source and target, each before and after, against the limit."""

from __future__ import annotations

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QAccessible, QColor, QFontMetrics, QPainter, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.graphs.painted_chart import write
from hvgui.gui.load_watch.tip_contents import Change
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr
from hvgui.gui.model.load_watch_labels import share_words

_NAMES, _FIGURES, _GAP = 0.24, 0.34, 8.0
"""Fractions of the total width."""
_LEAST_TOP = 1.0


class ChangeBars(QWidget):
    """Two rows that show the current load as an outline and the load after the move as a bar."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("forecast bars")
        speak_as(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Forecast"))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.changes: tuple[Change, ...] = ()
        self._limit = 1.0

    def show_changes(self, changes: tuple[Change, ...], limit: float) -> None:
        """Show the effects of this migration."""
        if changes == self.changes and limit == self._limit:
            return
        self.changes, self._limit = changes, limit
        words = ", ".join(self._words(change) for change in changes)
        self.setAccessibleDescription(words)
        self.setToolTip(words)
        self.setVisible(bool(changes))
        self.update()

    def sizeHint(self) -> QSize:
        """Return the size for two rows of text."""
        return QSize(300, 2 * self._row_height())

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint one row per node."""
        del event
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        top = 1.05 * max([_LEAST_TOP, self._limit, *(one.before for one in self.changes)])
        for number, change in enumerate(self.changes):
            place = QRectF(0, number * self._row_height(), self.width(), self._row_height())
            self._paint_row(painter, place, change, top)
        painter.end()

    def _paint_row(self, painter: QPainter, place: QRectF, change: Change, top: float) -> None:
        scheme = colours()
        names = QRectF(place.left(), place.top(), place.width() * _NAMES - _GAP, place.height())
        write(painter, names, change.node, scheme.text)
        wide = place.width() * (1.0 - _NAMES - _FIGURES) - _GAP
        bar = QRectF(place.width() * _NAMES, place.top() + 5, wide, place.height() - 10)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.alternate if scheme.name != "contrast" else scheme.base))
        painter.drawRect(bar)
        tone = scheme.bad if change.after > self._limit else scheme.good
        painter.setBrush(QColor(tone))
        painter.drawRect(QRectF(bar.left(), bar.top(), bar.width() * min(1.0, change.after / top), bar.height()))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.setPen(QPen(QColor(scheme.muted), 1, Qt.PenStyle.DashLine))
        painter.drawRect(QRectF(bar.left(), bar.top(), bar.width() * min(1.0, change.before / top), bar.height()))
        limit = bar.left() + bar.width() * self._limit / top
        painter.setPen(QPen(QColor(scheme.bad), 1.5))
        painter.drawLine(QPointF(limit, bar.top() - 3), QPointF(limit, bar.bottom() + 3))
        figures = QRectF(place.width() * (1.0 - _FIGURES), place.top(), place.width() * _FIGURES, place.height())
        words = f"{share_words(change.before)} → {share_words(change.after)}"
        write(painter, figures, words, scheme.text, is_right=True)

    @staticmethod
    def _words(change: Change) -> str:
        return tr(
            "{node} from {before} to {after}",
            node=change.node,
            before=share_words(change.before),
            after=share_words(change.after),
        )

    def _row_height(self) -> int:
        return QFontMetrics(self.font()).height() + 8
