"""A table with check boxes that the user can clear."""

from __future__ import annotations

from typing import Any

from PySide6.QtCore import QObject, Qt, Signal

from hvgui.gui.tables.column import TableKind
from hvgui.gui.tables.table import Index, TableModel

_TICK, _TOOL_TIP = int(Qt.ItemDataRole.CheckStateRole), int(Qt.ItemDataRole.ToolTipRole)


class TickTable(TableModel):
    """See `Column.has_tick`."""

    unticked = Signal(object)
    """Emitted with the row whose check box was clicked. The check mark stays until the rows are updated."""

    def __init__(self, kind: TableKind, world: Any = None, parent: QObject | None = None) -> None:
        super().__init__(kind, world, parent)
        self.may_tick = True

    def data(self, index: Index, role: int = int(Qt.ItemDataRole.DisplayRole)) -> object:
        has_tick = self.may_tick and index.isValid() and self.columns[index.column()].has_tick
        if role == _TICK:
            return Qt.CheckState.Checked if has_tick else None
        if role == _TOOL_TIP and not has_tick:
            return super().data(index)
        return super().data(index, role)

    def setData(self, index: Index, value: object, role: int = int(Qt.ItemDataRole.EditRole)) -> bool:
        """Report that a check box was cleared."""
        row = self.row_at(index)
        if row is None or role != _TICK or not self.columns[index.column()].has_tick or not self.may_tick:
            return False
        if Qt.CheckState(value) is Qt.CheckState.Unchecked:
            self.unticked.emit(row)
        return True

    def flags(self, index: Index) -> Qt.ItemFlag:
        flags = super().flags(index)
        has_tick = self.may_tick and index.isValid() and self.columns[index.column()].has_tick
        return flags | Qt.ItemFlag.ItemIsUserCheckable if has_tick else flags
