"""Shows the whole text of a cell as its tooltip if there isn't enough room for it in the list."""

from __future__ import annotations

from PySide6.QtCore import QEvent, QModelIndex, QPersistentModelIndex, Qt
from PySide6.QtGui import QHelpEvent
from PySide6.QtWidgets import (
    QAbstractItemView,
    QListWidget,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QToolTip,
    QTreeWidget,
)


class _CutCells(QStyledItemDelegate):
    """Qt's own delegate, except for the tooltip."""

    def helpEvent(
        self,
        event: QHelpEvent,
        view: QAbstractItemView,
        option: QStyleOptionViewItem,
        index: QModelIndex | QPersistentModelIndex,
    ) -> bool:
        text = index.data(Qt.ItemDataRole.DisplayRole)
        is_tip = event.type() is QEvent.Type.ToolTip and not index.data(Qt.ItemDataRole.ToolTipRole)
        if is_tip and isinstance(text, str) and self.sizeHint(option, index).width() > option.rect.width():
            QToolTip.showText(event.globalPos(), text, view)
            return True
        return super().helpEvent(event, view, option, index)


def tell_cut_cells(view: QTreeWidget | QListWidget) -> None:
    """Give a list tooltips for clipped cells, unless it draws its cells itself."""
    if type(view.itemDelegate()) is QStyledItemDelegate:
        view.setItemDelegate(_CutCells(view))
