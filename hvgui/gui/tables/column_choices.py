"""Remembers which columns of a table are visible, their order, and the one that it's sorted by.

Only what the user has changed is stored, by the IDs of the columns. So it outlasts a release that has other columns,
and a column that was never touched follows that release's default.
"""

from typing import NamedTuple

from PySide6.QtCore import Qt
from PySide6.QtGui import QStandardItemModel
from PySide6.QtWidgets import QHeaderView

from hvgui.gui.style.settings import remember, remembered_bytes, remembered_flag, remembered_list, settings
from hvgui.gui.tables.table_model import TableKind

_COLUMNS_OF_0_7 = {
    "vms": (
        "name state owner doing cpu assigned demand memory-status (pressure) uptime ip (heartbeat) (vlan) "
        "(checkpoints) (iops) (latency) (vcpus) (startup) (storage) (site) (switch) (clients) (priority) (guest) "
        "(generation) (version) (tags) (notes)"
    ),
    "nodes": "name state release vms cpu memory free sent received migrations (logical) (processor) (site) (model)",
    "luns": "name state use drive owner size san (site) paths iops",
    "volumes": "name state coordinator size used free iops path",
    "pool volumes": "name state resiliency size footprint used free repair (coordinator) (iops) (path)",
    "networks": "name state role address links gateway metric",
    "links": "node network state speed latency address adapter",
    "switches": "name kind network nodes vms",
}
"""For the migration of settings: the tables that had other columns up to 0.7, with the hidden ones in parentheses.

Those releases stored the order by position, and the visibility of every column, so a choice is what differs from this.
"""


class ColumnChoices(NamedTuple):
    """What the user has chosen for a table, as IDs of columns."""

    shown: list[str]
    """Columns that are hidden by default."""
    hidden: list[str]
    order: list[str]
    """Empty unless a column was moved."""
    ascending: list[str]
    """The column that the table is sorted by, if any."""
    descending: list[str]


def remembered_choices(kind: TableKind) -> ColumnChoices:
    """Return the stored choices for a table."""
    if not settings().contains(f"tables/{kind.id}/choices/shown"):
        return _choices_of_0_7(kind)
    return ColumnChoices(*(remembered_list(f"tables/{kind.id}/choices/{name}") for name in ColumnChoices._fields))


def remember_choices(kind: TableKind, header: QHeaderView) -> None:
    """Store how a table's header differs from its default."""
    defaults = {column.id: column.shown for column in kind.columns}
    visible = {column.id: not header.isSectionHidden(number) for number, column in enumerate(kind.columns)}
    for name, ids in _choices(defaults, visible, header)._asdict().items():
        remember(f"tables/{kind.id}/choices/{name}", ids or "")


def apply_choices(kind: TableKind, header: QHeaderView, choices: ColumnChoices) -> None:
    """Arrange a new header."""
    numbers = {column.id: number for number, column in enumerate(kind.columns)}
    for place, column_id in enumerate(_order_of(list(numbers), choices.order)):
        header.moveSection(header.visualIndex(numbers[column_id]), place)
    for number, column in enumerate(kind.columns):
        is_visible = column.id not in choices.hidden if column.shown else column.id in choices.shown
        header.setSectionHidden(number, not is_visible)
        if not kind.can_sort or kind.sorted_by is None:
            continue
        if column.id in choices.ascending:
            header.setSortIndicator(number, Qt.SortOrder.AscendingOrder)
        elif column.id in choices.descending:
            header.setSortIndicator(number, Qt.SortOrder.DescendingOrder)


def _order_of(ids: list[str], chosen: list[str]) -> list[str]:
    """Return the chosen order without columns that are gone. A new one follows its usual neighbor."""
    order = [column_id for column_id in dict.fromkeys(chosen) if column_id in ids]
    place = 0
    for column_id in ids:
        if column_id not in order:
            order.insert(place, column_id)
        place = order.index(column_id) + 1
    return order


def _choices(defaults: dict[str, bool], visible: dict[str, bool], header: QHeaderView) -> ColumnChoices:
    ids = list(defaults)
    order = [ids[number] for number in sorted(range(len(ids)), key=header.visualIndex)]
    sorted_by = [column_id for number, column_id in enumerate(ids) if number == header.sortIndicatorSection()]
    is_ascending = header.sortIndicatorOrder() is Qt.SortOrder.AscendingOrder
    return ColumnChoices(
        shown=[column_id for column_id in ids if visible[column_id] and not defaults[column_id]],
        hidden=[column_id for column_id in ids if defaults[column_id] and not visible[column_id]],
        order=[] if order == ids else order,
        ascending=sorted_by if is_ascending else [],
        descending=[] if is_ascending else sorted_by,
    )


def _choices_of_0_7(kind: TableKind) -> ColumnChoices:
    defaults = {column.id: column.shown for column in kind.columns}
    if kind.id in _COLUMNS_OF_0_7:
        defaults = {word.strip("()"): not word.startswith("(") for word in _COLUMNS_OF_0_7[kind.id].split()}
    visible = {name: remembered_flag(f"tables/{kind.id}/columns/{name}", shown) for name, shown in defaults.items()}
    state = remembered_bytes(f"tables/{kind.id}/header")
    if state.isEmpty():
        return ColumnChoices([], [], [], [], [])
    model = QStandardItemModel(0, len(defaults))
    header = QHeaderView(Qt.Orientation.Horizontal)
    header.setModel(model)
    header.restoreState(state)
    return _choices(defaults, visible, header)
