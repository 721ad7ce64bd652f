"""The model of every table: columns defined as data, sorting, filtering and check boxes.

Subclasses provide the rows. Views are only notified about the range of rows that has changed.

A view asks for the index and the flags of every row whenever it lays them out, which takes Python 40 ms for 8,000 rows.
So the model is a `QStandardItemModel` without items: Qt knows the number of rows and answers these questions itself.
"""

from collections.abc import Callable, Container, Hashable, Iterable
from functools import partial
from itertools import compress, count, repeat
from typing import TYPE_CHECKING, Any

import msgspec
from PySide6.QtCore import QMimeData, QModelIndex, QObject, QPersistentModelIndex, QSignalBlocker, Qt
from PySide6.QtGui import QStandardItemModel

from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import Cell, Gauge

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView
Index = QModelIndex | QPersistentModelIndex

_DISPLAY = int(Qt.ItemDataRole.DisplayRole)
_DECORATION = int(Qt.ItemDataRole.DecorationRole)
_ALIGNMENT = int(Qt.ItemDataRole.TextAlignmentRole)
_TOOL_TIP = int(Qt.ItemDataRole.ToolTipRole)
_DESCRIPTION = int(Qt.ItemDataRole.AccessibleDescriptionRole)
_CELL_ROLES = frozenset((_DISPLAY, _DECORATION, _TOOL_TIP, _DESCRIPTION))
GRAPH_EXPLANATION = "The graph shows up to the last 10 minutes."
LOAD_EXPLANATION = f"{GRAPH_EXPLANATION} Its scale is that of the busiest row."
_RIGHT = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)


class TableModel(QStandardItemModel):
    """A table of the rows that were added with `show_rows` or `put`, or of those that a subclass has as its `source`.

    `world` is passed to the functions of the columns, along with each row's record.
    """

    def __init__(self, kind: TableKind, world: Any = None, parent: QObject | None = None) -> None:
        super().__init__(0, len(kind.columns), parent)
        # Qt has connected it to a search for items to report, which would visit every changed cell and find none.
        self.dataChanged.disconnect()
        self.kind = kind
        self.columns = kind.columns
        self.world = world
        self.empty = tr(kind.empty)
        self.known: dict[Hashable, Any] = {}
        """The added rows by key."""
        self._rows: list[Any] = []
        self._positions: dict[Hashable, int] | None = None
        self._unsorted_rows: list[Any] = []
        """The rows of a sorted table in their original order."""
        self._sort_keys: list[Any] = []
        """The sort key of each row of a sorted table, from the top."""
        self._filter = ""
        self._sorted_by = kind.sorted_by
        self._descending = False

    # Data

    def source(self) -> Iterable[Any]:
        """Return the rows in their original order."""
        return self.known.values()

    def record(self, row: Any) -> Any:
        """Return the record for the columns, or None if it no longer exists."""
        return row

    def records(self, rows: list[Any]) -> Iterable[Any]:
        """Return the `record` of each row."""
        return map(self.record, rows)

    def passes(self, row: Any) -> bool:
        """Return whether a row matches the filter."""
        record = self.record(row)
        columns = (column for column in self.columns if not column.live and not column.numeric)
        return any(self._filter in column.written(self.world, record).casefold() for column in columns)

    # Contents

    @property
    def name(self) -> str:
        """The object name of its view."""
        return self.kind.id

    @property
    def rows(self) -> tuple[Any, ...]:
        """The rows in their current order."""
        return tuple(self._rows)

    @property
    def is_filtered(self) -> bool:
        """Whether the filter may hide rows."""
        return bool(self._filter)

    @property
    def nothing(self) -> str:
        """The text to show if there are no rows."""
        return tr(self.kind.unmatched) if self.is_filtered else self.empty

    def show_rows(self, rows: Iterable[Any]) -> None:
        """Show other rows."""
        self.known = self._by_key(rows)
        self.reset()

    def reset(self) -> None:
        """Show entirely different rows and clear the selection."""
        self.beginResetModel()
        self._rows = self._ordered()
        self._positions = None
        self._set_row_count(len(self._rows))
        self.endResetModel()

    def _set_row_count(self, number: int) -> None:
        """Tell Qt the number of rows, as part of a change that the caller announces."""
        with QSignalBlocker(self):
            self.setRowCount(number)

    def set_filter(self, text: str) -> None:
        """Show only rows that contain the text."""
        text = text.strip().casefold()
        if text != self._filter:
            self._filter = text
            self.rearrange()

    def notify_rows(self, numbers: Iterable[int], first: int = 0, last: int = -1) -> None:
        """Notify the views about changed rows, from the first to the last of these columns."""
        positions = list(numbers)
        if positions:
            end = self.index(max(positions), last % len(self.columns))
            self.dataChanged.emit(self.index(min(positions), first), end)

    def notify_all(self, first: int = 0, last: int = -1) -> None:
        """Notify the views that these columns have changed in all rows."""
        self.notify_rows((0, len(self._rows) - 1) if self._rows else (), first, last)

    # Searching

    def row_at(self, index: Index) -> Any:
        """Return a row, or None if the index is invalid."""
        number = index.row()
        return self._rows[number] if 0 <= number < len(self._rows) else None

    def record_at(self, index: Index) -> Any:
        """Return a row's record, or None if the index is invalid or the record no longer exists."""
        row = self.row_at(index)
        return None if row is None else self.record(row)

    def row_of(self, key: Hashable) -> int | None:
        """Return the position of the row with this key, or None if it is hidden."""
        if self._positions is None:
            self._positions = dict(zip(self.keys_of(self._rows), count()))
        return self._positions.get(key)

    def index_of(self, key: Hashable) -> QModelIndex:
        """Return the first cell of a row, which is invalid if the row is hidden."""
        number = self.row_of(key)
        return QModelIndex() if number is None else self.index(number, 0)

    def keys_of(self, rows: Iterable[Any]) -> Iterable[Hashable]:
        """Return the keys of rows."""
        return rows if self.kind.key is None else map(self.kind.key, rows)

    def keys_in(self, _parent: Index, /, first: int, last: int) -> Iterable[Hashable]:
        """Return the keys of a range of rows."""
        return self.keys_of(self._rows[first : last + 1])

    def rows_with(self, keys: Container[Hashable]) -> list[tuple[QModelIndex, list[int]]]:
        """See `KeyedRows`."""
        return [(QModelIndex(), self._find_rows(keys))]

    def _find_rows(self, keys: Container[Hashable]) -> list[int]:
        is_wanted = map(keys.__contains__, self.keys_of(self._rows))
        return list(compress(count(), is_wanted))

    def _by_key(self, rows: Iterable[Any]) -> dict[Hashable, Any]:
        row_list = tuple(rows)
        return dict(zip(self.keys_of(row_list), row_list, strict=True))

    # Sorting

    def sort(self, column: int, order: Qt.SortOrder = Qt.SortOrder.AscendingOrder) -> None:
        """Sort by a column, or restore the original order with -1. The selection is kept."""
        sorted_by = column if 0 <= column < len(self.columns) else None
        descending = order is Qt.SortOrder.DescendingOrder
        if (sorted_by, descending) != (self._sorted_by, self._descending):  # Qt calls this twice.
            self._sorted_by = sorted_by
            self._descending = descending
            self.rearrange()

    def sort_keys(self, rows: list[Any]) -> list[Any]:
        """Return the sort key of each row. Rows with None come first."""
        column = self.columns[self._sorted_by or 0]
        world = self.world
        if column.sort_keys is not None:
            return column.sort_keys(world, self.records(rows))
        order = column.order
        values = list(map(column.value, repeat(world), self.records(rows)))
        if order is None:
            return values
        return [None if cell_value is None else order(cell_value) for cell_value in values]

    def rearrange(self) -> None:
        """Apply the current source, filter and order. The selection is kept."""
        rows = self._ordered()
        if rows == self._rows:
            return
        self.layoutAboutToBeChanged.emit()
        before = self.persistentIndexList()
        keys = list(self.keys_of(self._rows))
        cells = [(keys[index.row()], index.column()) for index in before]
        self._rows = rows
        self._positions = None
        # These are few, and `row_of` would note the positions of all rows.
        new_keys = list(self.keys_of(rows))
        new_rows = {new_keys[row]: row for row in self._find_rows({key for key, _ in cells})}
        numbers = [(new_rows.get(key), column) for key, column in cells]
        # Both the old and the new indexes must exist while they are exchanged.
        self._set_row_count(max(len(keys), len(rows)))
        after = [QModelIndex() if row is None else self.index(row, column) for row, column in numbers]
        self.changePersistentIndexList(before, after)
        self._set_row_count(len(rows))
        self.layoutChanged.emit()

    def _ordered(self) -> list[Any]:
        rows = list(filter(self.passes, self.source()) if self.is_filtered else self.source())
        if self._sorted_by is None:
            return rows
        keys = self.sort_keys(rows)
        positions = _sort_positions(keys, descending=self._descending)
        self._unsorted_rows = rows
        self._sort_keys = [keys[position] for position in positions]
        return [rows[position] for position in positions]

    # QAbstractItemModel

    def headerData(self, section: int, orientation: Qt.Orientation, role: int = _DISPLAY) -> object:
        """Return the titles and tooltips of the columns."""
        if orientation is not Qt.Orientation.Horizontal or not 0 <= section < len(self.columns):
            return None
        column = self.columns[section]
        if role == _DISPLAY:
            return tr(column.title) if column.title else ""
        if role == _TOOL_TIP:
            return tr(column.explanation) if column.explanation else None
        if role == Qt.ItemDataRole.InitialSortOrderRole:
            return column.first_order.value
        return _RIGHT if role == _ALIGNMENT and column.numeric else None

    def data(self, index: Index, role: int = _DISPLAY) -> object:
        """Return a cell's data for screen readers and tooltips. Painting uses `cell` instead."""
        cell = self.cell(index) if role in _CELL_ROLES else None
        if cell is None:
            return None
        if role == _DECORATION:
            return cell.icon
        tip = self.columns[index.column()].tip
        if role != _DISPLAY and tip is not None:
            return tip(self.world, self.record_at(index))
        return None if role == _DESCRIPTION else cell.text

    def cell(self, index: Index) -> Cell | None:
        """Return the cell at an index, or None if there is no such row."""
        record = self.record_at(index)
        if record is None:
            return None
        return self.columns[index.column()].cell(self.world, record)

    def dragged(self, rows: tuple[Any, ...]) -> tuple[QMimeData, str] | None:
        """Return rows as data for dragging with a description, or None if they can't be dragged (see `TableKind`)."""
        del rows
        return None


def _sort_positions(keys: list[Any], *, descending: bool) -> list[int]:
    """Return the positions of the keys in sorted order. None can't be compared, and counts as the lowest."""
    filled = [position for position, key in enumerate(keys) if key is not None]
    filled.sort(key=keys.__getitem__, reverse=descending)
    if len(filled) == len(keys):
        return filled
    empty = [position for position, key in enumerate(keys) if key is None]
    return filled + empty if descending else empty + filled


class Column(msgspec.Struct, frozen=True):
    """One column. Its functions get the table's `world` (usually the `ClusterView`) and the row's record."""

    id: str
    """The column's name in the settings."""
    title: str
    value: Callable[[Any, Any], Any]
    """Returns the value, or None for an empty cell, which sorts before all others."""
    width: int = 12
    """Initial width in average characters. A gauge comes on top of that."""
    text: Callable[[Any], str] = str
    """Formats the value."""
    order: Callable[[Any], Any] | None = None
    """Returns the sort key for the value. None uses the value itself."""
    numeric: bool = False
    """Whether the column holds numbers, which are right-aligned and ignored by the filter."""
    live: bool = False
    """Whether the column changes with every measurement."""
    shown: bool = True
    """Whether the column is visible at first."""
    icon: Callable[[Any, Any], Drawing | None] | None = None
    tint: Callable[[Any, Any], Tone | None] | None = None
    """Returns the text color as a name in the scheme, or an empty string for the normal one."""
    per_mille: Callable[[Any, Any], int | None] | None = None
    """Returns the progress for a bar behind the text, or None."""
    tip: Callable[[Any, Any], str] | None = None
    """Tooltip of a cell if it differs from the text."""
    is_link: bool = False
    """Whether the text is a link (see `TableView.pressed_link`)."""
    is_name: bool = False
    """Whether the text is shortened in the middle, because names often differ at their ends."""
    takes_rest: bool = False
    """Whether the column takes the remaining width."""
    min_width: int = 0
    """The width in characters to which it shrinks if the column that takes the rest lacks room. 0: it doesn't."""
    explanation: str = ""
    """Tooltip of the header."""
    is_assumed: Callable[[Any, Any], bool] | None = None
    """Returns whether the value rests on a stand-in. Its text is then quiet and has the mark, and no gauge."""
    gauge: Callable[[Any, Any, Any], Gauge | None] | None = None
    """Returns the bar or the small graph before a number, and also gets that value. Only an `ObjectList` paints it."""
    sort_keys: Callable[[Any, Iterable[Any]], list[Any]] | None = None
    """Returns the sort keys of many records at once, where `value` and `order` are too slow for thousands."""

    @property
    def first_order(self) -> Qt.SortOrder:
        """The order after the first click on its title. Whoever sorts by a number looks for the largest."""
        return Qt.SortOrder.DescendingOrder if self.numeric else Qt.SortOrder.AscendingOrder

    def written(self, world: Any, record: Any) -> str:
        """Return the text of a cell."""
        value = self.value(world, record)
        if value is None:
            return ""
        if self.is_assumed is None:
            return self.text(value)
        return marked(self.text(value), self.is_assumed(world, record))

    def cell(self, world: Any, record: Any) -> Cell:
        """Return everything that a cell shows."""
        value = self.value(world, record)
        is_assumed = value is not None and self.is_assumed is not None and self.is_assumed(world, record)
        is_rated = value is not None and not is_assumed
        tint: Tone | None = None
        if is_assumed:
            tint = Ink.MUTED
        elif is_rated and self.tint is not None:
            tint = self.tint(world, record)
        drawn = self.icon(world, record) if self.icon is not None else None
        return Cell(
            "" if value is None else marked(self.text(value), is_assumed),
            icon(*drawn) if drawn is not None else None,
            self.numeric,
            tint,
            self.per_mille(world, record) if self.per_mille is not None else None,
            self.is_link,
            self.is_name,
            gauge=self.gauge(world, record, value) if is_rated and self.gauge is not None else None,
        )


Number = partial(Column, numeric=True)
"""Return a column of numbers."""
LiveNumber = partial(Column, numeric=True, live=True)
"""Return a column of numbers that change with every measurement."""


class TableKind(msgspec.Struct, frozen=True):
    """A table: its name in the settings, its title, its columns, and its initial sort order."""

    id: str
    rows: str
    columns: tuple[Column, ...]
    sorted_by: int | None = 0
    """None keeps the original order, which a third click on a header restores."""
    can_sort: bool = True
    empty: str = "No items."
    """Text for an empty table."""
    unmatched: str = "No items match the filter."
    """Text if the filter hides all rows."""
    key: Callable[[Any], Hashable] | None = None
    """Returns what identifies a row after it has changed. None uses the row itself."""
    one_at_a_time: bool = False
    """Whether only one row can be selected."""
    can_drag: bool = False
    """Whether rows can be dragged (see `TableModel.dragged`). Otherwise dragging selects rows."""

    def column(self, column_id: str) -> Column:
        """Return one of the columns, for use in another table."""
        return next(column for column in self.columns if column.id == column_id)


def sampled(view: ClusterView, metric: str, row: int) -> float:
    """Return one measurement of the latest sample, or -1 if there is none."""
    return metric_value(getattr(view.sample, metric, None), row)


def load_gauge(view: ClusterView, row: int, amount: float, *metrics: str) -> Gauge | None:
    """Return the gauge of a load that has no limit, such as IOPS. All rows have the scale of the busiest."""
    if amount < 0:
        return None
    loads: Any = sum(getattr(view.sample, metric) for metric in metrics)
    return Gauge(amount, float(loads[loads >= 0].max()), metrics, row, has_limit=False)


def share_gauge(_world: object, _record: object, share: float) -> Gauge | None:
    """Return the bar of a share, or None if that is unknown."""
    return None if share < 0 else Gauge(share)


def quiet(_world: object, _record: object) -> Tone:
    """Return the color of a column that matters less than those beside it."""
    return Ink.MUTED
