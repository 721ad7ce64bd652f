"""The rows of the table as a Qt model. Only those that somebody looks at are worded, so thousands cost nothing."""

import enum
from collections.abc import Callable, Hashable, Sequence
from typing import Any, NamedTuple

from PySide6.QtCore import QAbstractTableModel, QModelIndex, QObject, QPersistentModelIndex, Qt

from hvgui.gui.jobs.vm_table.rows import Cell, Column, VmRow
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.style.translate import tr

type Index = QModelIndex | QPersistentModelIndex

_Role = Qt.ItemDataRole
_FLAGS = Qt.ItemFlag.ItemIsEnabled | Qt.ItemFlag.ItemIsSelectable | Qt.ItemFlag.ItemNeverHasChildren
_CHECKABLE_FLAGS = _FLAGS | Qt.ItemFlag.ItemIsUserCheckable
"""The view asks each row for its flags, and joining them takes longer than all else."""


class Content(enum.Enum):
    """What a column of the table holds."""

    NAME = enum.auto()
    OWN = enum.auto()
    TARGET = enum.auto()
    LANE = enum.auto()
    TAKES = enum.auto()
    LINK = enum.auto()
    """A cure, or Cancel."""


class TableColumn(NamedTuple):
    """A column as the table has it."""

    content: Content
    column: Column
    cell_number: int = 0
    """For one of the job's own columns, its place in a row's `cells`."""

    def cell_of(self, row: VmRow) -> Cell:
        """Return what a row has in this column."""
        match self.content:
            case Content.NAME:
                return Cell(row.name)
            case Content.OWN:
                return row.cells[self.cell_number] if self.cell_number < len(row.cells) else Cell()
            case Content.TARGET:
                return Cell(row.target)
            case Content.LANE:
                stages = dict.fromkeys(tr(stretch.stage.value) for stretch in row.stretches)
                return Cell(row.reason or ", ".join(stages))
            case Content.TAKES:
                return Cell(row.takes, row.rating)
            case Content.LINK:
                return Cell(link_text(row))


def link_text(row: VmRow) -> str:
    """Return the text of the link at the end of a row, if it has one."""
    if row.cure is not None:
        return row.cure.label
    return "" if row.why_not_cancel is None else tr("Cancel")


def arrange_columns(own: Sequence[Column], target_title: str, lane_title: str) -> list[TableColumn]:
    """Return all columns from left to right."""
    numbered = [TableColumn(Content.OWN, column, number) for number, column in enumerate(own)]
    columns = [TableColumn(Content.NAME, Column(tr("VM")))]
    columns += [entry for entry in numbered if not entry.column.follows_lane]
    if target_title:
        columns.append(TableColumn(Content.TARGET, Column(target_title)))
    lane_share = 1.0 - sum(column.share for column in own)
    columns.append(TableColumn(Content.LANE, Column(lane_title, lane_share)))
    columns.append(TableColumn(Content.TAKES, Column(tr("Takes"), follows_lane=True)))
    columns += [entry for entry in numbered if entry.column.follows_lane]
    columns.append(TableColumn(Content.LINK, Column("", follows_lane=True)))
    return columns


class VmTableModel[K: Hashable](QAbstractTableModel):
    """A row for each key. The first column has its check box."""

    def __init__(self, columns: Sequence[TableColumn], parent: QObject) -> None:
        super().__init__(parent)
        self.columns = columns
        self.keys: Sequence[K] = ()
        self.steering: Steering[K, Any] | None = None
        """None while the rows can't be steered."""
        self._row_of: Callable[[int], VmRow] = lambda _: VmRow("")
        self._worded: dict[int, VmRow] = {}

    def show_rows(self, keys: Sequence[K], row_of: Callable[[int], VmRow]) -> None:
        """Take the rows as they are now. They come and go at the end, because a reset would scroll to the top."""
        old_count = len(self.keys)
        if len(keys) < old_count:
            self.beginRemoveRows(QModelIndex(), len(keys), old_count - 1)
        elif len(keys) > old_count:
            self.beginInsertRows(QModelIndex(), old_count, len(keys) - 1)
        self.keys = keys
        self._row_of = row_of
        self._worded = {}
        if len(keys) < old_count:
            self.endRemoveRows()
        elif len(keys) > old_count:
            self.endInsertRows()

    def row(self, number: int) -> VmRow:
        """Return what a row shows."""
        if number not in self._worded:
            self._worded[number] = self._row_of(number)
        return self._worded[number]

    def is_ticked(self, number: int) -> bool:
        """Return whether a row takes part, if it can."""
        if self.steering is None or self.keys[number] not in self.steering.unticked:
            return True
        return bool(self.row(number).why_ticked)

    def text_of(self, number: int) -> str:
        """Return all that a row says, a line for each column."""
        row = self.row(number)
        lines = [row.name]
        for entry in self.columns[1:]:
            text = entry.cell_of(row).text
            if text and entry.column.title and entry.content is not Content.LANE:
                lines.append(f"{entry.column.title}: {text}")
        lines += (row.reason, row.why_ticked, row.tip)
        return "\n".join(dict.fromkeys(filter(None, lines)))

    def _tip_of(self, number: int, entry: TableColumn) -> str:
        row = self.row(number)
        own = entry.cell_of(row).text
        if entry.content is Content.LINK and own:
            return "\n".join(filter(None, (own, row.why_not_cancel)))
        whole = self.text_of(number)
        return whole if own in whole else f"{whole}\n{own}"

    def rowCount(self, parent: Index | None = None) -> int:
        return 0 if parent is not None and parent.isValid() else len(self.keys)

    def columnCount(self, parent: Index | None = None) -> int:
        del parent
        return len(self.columns)

    def headerData(self, section: int, orientation: Qt.Orientation, role: int = _Role.DisplayRole) -> Any:
        if orientation is not Qt.Orientation.Horizontal:
            return None
        if role == _Role.ToolTipRole and section == 0 and self.steering is not None:
            return tr("The check box selects all VMs, or none.")
        return self.columns[section].column.title if role == _Role.DisplayRole else None

    def flags(self, index: Index) -> Qt.ItemFlag:
        if not index.isValid():
            return Qt.ItemFlag.NoItemFlags
        return _CHECKABLE_FLAGS if self.steering is not None and index.column() == 0 else _FLAGS

    def data(self, index: Index, role: int = _Role.DisplayRole) -> Any:
        number = index.row()
        is_name = index.column() == 0
        if not index.isValid():
            return None
        if role == _Role.DisplayRole:
            return self.columns[index.column()].cell_of(self.row(number)).text
        if role == _Role.ToolTipRole:
            return self._tip_of(number, self.columns[index.column()])
        if role == _Role.AccessibleTextRole and is_name:
            return "\n".join(filter(None, (self.text_of(number), link_text(self.row(number)))))
        if role == _Role.CheckStateRole and is_name and self.steering is not None:
            return Qt.CheckState.Checked if self.is_ticked(number) else Qt.CheckState.Unchecked
        return None

    def setData(self, index: Index, value: Any, role: int = _Role.EditRole) -> bool:
        if role != _Role.CheckStateRole or self.steering is None or self.row(index.row()).why_ticked:
            return False
        together = {self.keys[index.row()], *self.row(index.row()).takes_along}
        self.steering.tick((key for key in self.keys if key in together), Qt.CheckState(value) is Qt.CheckState.Checked)
        self.dataChanged.emit(index, index, [_Role.CheckStateRole])
        return True
