"""Paints a row of the tree: icon, name, the state at the right, and a progress line below.

A row is a single cell, so that long names can use the space that the state doesn't need.
"""

from __future__ import annotations

from PySide6.QtCore import QRect, QSize, Qt
from PySide6.QtGui import QColor, QFont, QPainter, QPen
from PySide6.QtWidgets import QStyle, QStyledItemDelegate, QStyleOptionViewItem, QWidget

from hvgui.gui.look.theme import colours
from hvgui.gui.model.migration_steps import share_done
from hvgui.gui.model.objects import Kind
from hvgui.gui.tables.cells import Index
from hvgui.gui.tables.inventory_model import InventoryModel

_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine)
_RIGHT = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine)
_SELECTED = QStyle.StateFlag.State_Selected
_FOCUSED = QStyle.StateFlag.State_HasFocus
_ICON, _MARGIN, _GAP, _BETWEEN, _EDGE = 16, 8, 6, 12, 8
_LEAST_HEIGHT = 20
_LEAST_STATE = 48
"""Minimum width for showing the state. Below that there is only the icon."""
_MOST_KEPT = 16_384


class TreeDelegate(QStyledItemDelegate):
    """Paints the first column. The second one is hidden and only for screen readers."""

    def __init__(self, model: InventoryModel, parent: QWidget) -> None:
        super().__init__(parent)
        self._model = model
        self._font = QFont()
        self._cut: dict[tuple[str, int], str] = {}
        self._widths: dict[str, int] = {}

    def sizeHint(self, option: QStyleOptionViewItem, index: Index) -> QSize:
        """All rows have the height of the first."""
        return QSize(_LEAST_HEIGHT, max(_LEAST_HEIGHT, option.fontMetrics.height() + 4))

    def paint(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        """Paint the row, starting at its icon."""
        cells = self._model.row_cells(index)
        if cells is None:
            return
        name, state = cells
        self._forget_other_font(option)
        scheme, area = colours(), option.rect
        chosen = bool(option.state & _SELECTED)
        if chosen:
            painter.fillRect(area, QColor(scheme.selected))
        if option.state & _FOCUSED and not chosen:
            painter.setPen(QPen(QColor(scheme.accent), 2))
            painter.drawRect(area.adjusted(1, 1, -1, -1))
        first = left = area.left() + _MARGIN
        if name.icon is not None:
            name.icon.paint(painter, left, area.top() + (area.height() - _ICON) // 2, _ICON, _ICON)
        left += _ICON + _GAP
        room = area.right() - _EDGE - left
        if room <= 0:
            return
        width = self._width(name.text, option)
        beside = room - width - _BETWEEN
        if state.text and beside >= min(_LEAST_STATE, self._width(state.text, option)):
            painter.setPen(QColor(scheme.on_selected if chosen else getattr(scheme, state.tint or "text")))
            words = self._elided(state.text, beside, option, Qt.TextElideMode.ElideRight)
            painter.drawText(QRect(left, area.top(), room, area.height()), _RIGHT, words)
        painter.setPen(QColor(scheme.on_selected if chosen else getattr(scheme, name.tint or "text")))
        # Names are shortened in the middle, because they often differ only at the end.
        words = self._elided(name.text, room, option, Qt.TextElideMode.ElideMiddle)
        painter.drawText(QRect(left, area.top(), room, area.height()), _LEFT, words)
        done = self._done(index)
        if done is not None:
            line = QRect(first, area.bottom() - 1, area.right() - _EDGE - first, 2)
            painter.fillRect(line, QColor(scheme.border))
            line.setWidth(max(2, round(line.width() * done)))
            painter.fillRect(line, QColor(scheme.accent))

    def _done(self, index: Index) -> float | None:
        """Return the progress of a VM's task, or None if there is none or it is unknown."""
        view, ref = self._model.cluster_view, self._model.ref_at(index)
        if ref is None or ref.kind is not Kind.VM:
            return None
        vm = view.cluster.vms.get(ref.vm)
        task = view.cluster.tasks.get(vm.task) if vm is not None and vm.task is not None else None
        if task is None or not (task.kind.is_migration or task.id in view.progress):
            return None
        return share_done(view, task)

    # Measuring text takes as long as drawing it, so the results are cached.

    def _forget_other_font(self, option: QStyleOptionViewItem) -> None:
        if len(self._cut) + len(self._widths) > _MOST_KEPT or option.font != self._font:
            self._cut.clear()
            self._widths.clear()
            self._font = QFont(option.font)

    def _width(self, text: str, option: QStyleOptionViewItem) -> int:
        kept = self._widths.get(text)
        if kept is None:
            kept = self._widths[text] = option.fontMetrics.horizontalAdvance(text)
        return kept

    def _elided(self, text: str, width: int, option: QStyleOptionViewItem, mode: Qt.TextElideMode) -> str:
        if self._width(text, option) <= width:
            return text
        kept = self._cut.get((text, width))
        if kept is None:
            kept = self._cut[text, width] = option.fontMetrics.elidedText(text, mode, width)
        return kept
