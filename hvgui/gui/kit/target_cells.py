"""Paints a node in the list of targets: name, stars, free memory, and a sentence below."""

from __future__ import annotations

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QPointF, QRect, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFont, QFontMetrics, QPainter, QPen
from PySide6.QtWidgets import QStyle, QStyledItemDelegate, QStyleOptionViewItem, QTreeWidget

from hvgui.gui.kit.stars import STARS_ROLE, draw_stars
from hvgui.gui.look.theme import colours

Index = QModelIndex | QPersistentModelIndex

NAME, RATING, FREE, NOTES = range(4)
IS_BLOCKED_ROLE = Qt.ItemDataRole.UserRole + 101
_LEFT, _AIR, _GAP = 34, 7, 3
_STARS_AT, _STARS, _BESIDE_NAME = 74, 80, 14
_ONE_LINE = int(Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine)
_WRAPPED = int(Qt.AlignmentFlag.AlignTop | Qt.TextFlag.TextWordWrap)


class TargetDelegate(QStyledItemDelegate):
    """Paints the whole row. The other columns contain the texts for screen readers."""

    def __init__(self, parent: QTreeWidget) -> None:
        super().__init__(parent)
        self._view = parent

    def sizeHint(self, option: QStyleOptionViewItem, index: Index) -> QSize:
        """Return the height that the sentence needs."""
        note = _text(index, NOTES)
        width = max(80, self._view.viewport().width() - _LEFT - _AIR)
        height = option.fontMetrics.boundingRect(QRect(0, 0, width, 1000), _WRAPPED, note).height() if note else 0
        return QSize(width, 2 * _AIR + option.fontMetrics.height() + (_GAP + height if note else 0))

    def paint(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        scheme, area = colours(), QRect(option.rect)
        area.setRight(self._view.viewport().width() - 1)
        is_chosen = bool(option.state & QStyle.StateFlag.State_Selected)
        is_blocked = bool(index.data(IS_BLOCKED_ROLE))
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if is_chosen:
            painter.fillRect(area, QColor(scheme.selected))
        elif index.row():
            painter.setPen(QColor(scheme.border))
            painter.drawLine(_LEFT, area.top(), area.right() - _AIR, area.top())
        _paint_choice(painter, QPointF(18, area.center().y() + 0.5), is_chosen=is_chosen, is_blocked=is_blocked)
        line = QRect(_LEFT, area.top() + _AIR, area.right() - _AIR - _LEFT, option.fontMetrics.height())
        text = QColor(scheme.on_selected if is_chosen else scheme.muted if is_blocked else scheme.text)
        quiet = QColor(scheme.on_selected if is_chosen else scheme.muted)
        bold = QFont(option.font)
        bold.setWeight(QFont.Weight.DemiBold)
        self._paint_first_line(painter, line, index, (bold, text), quiet)
        painter.setFont(option.font)
        painter.setPen(quiet)
        painter.drawText(QRect(_LEFT, line.bottom() + _GAP, line.width(), area.height()), _WRAPPED, _text(index, NOTES))
        painter.restore()

    def _paint_first_line(
        self, painter: QPainter, line: QRect, index: Index, name_look: tuple[QFont, QColor], quiet: QColor
    ) -> None:
        free, plain = _text(index, FREE), QFont(name_look[0])
        plain.setWeight(QFont.Weight.Normal)
        stars = index.data(STARS_ROLE)
        has_stars = isinstance(stars, float) and stars > 0
        stars_width = _STARS + _BESIDE_NAME if has_stars else 0
        metrics, name = QFontMetrics(name_look[0]), _text(index, NAME)
        room = line.width() - stars_width
        beside = QFontMetrics(plain).horizontalAdvance(free) + _BESIDE_NAME
        if metrics.horizontalAdvance(name) + beside <= room:
            # In a narrow list, the sentence below says enough about the node's memory.
            room -= beside
            painter.setFont(plain)
            painter.setPen(quiet)
            painter.drawText(line, _ONE_LINE | int(Qt.AlignmentFlag.AlignRight), free)
        name = metrics.elidedText(name, Qt.TextElideMode.ElideMiddle, room)
        painter.setFont(name_look[0])
        painter.setPen(name_look[1])
        painter.drawText(line, _ONE_LINE | int(Qt.AlignmentFlag.AlignLeft), name)
        if has_stars:
            left = min(max(_STARS_AT, metrics.horizontalAdvance(name) + _BESIDE_NAME), room + _BESIDE_NAME)
            draw_stars(painter, QPointF(_LEFT + left, line.center().y()), stars, QColor(colours().accent))


def _text(index: Index, column: int) -> str:
    return str(index.sibling(index.row(), column).data(Qt.ItemDataRole.DisplayRole) or "")


def _paint_choice(painter: QPainter, center: QPointF, *, is_chosen: bool, is_blocked: bool) -> None:
    """Paint an option button."""
    scheme = colours()
    painter.setPen(
        QPen(QColor(scheme.accent if is_chosen else scheme.border if is_blocked else scheme.field_edge), 1.3)
    )
    painter.setBrush(QColor(scheme.base))
    painter.drawEllipse(QRectF(center.x() - 6, center.y() - 6, 12, 12))
    if is_chosen:
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QColor(scheme.accent))
        painter.drawEllipse(QRectF(center.x() - 3, center.y() - 3, 6, 6))
