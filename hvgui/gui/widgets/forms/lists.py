"""Lists for forms: with columns, check boxes, a filter, or an order that can be changed."""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import islice

from PySide6.QtCore import QModelIndex, Qt, Signal
from PySide6.QtGui import QIcon, QKeyEvent
from PySide6.QtWidgets import (
    QHeaderView,
    QLineEdit,
    QListWidget,
    QListWidgetItem,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Network
from hvgui.cluster.results.tones import Drawing
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.names import name_key
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.icons import icon
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button, spring, vbox, with_name
from hvgui.gui.widgets.forms.fields import Field

_CHECKED = Qt.CheckState.Checked
_UNCHECKED = Qt.CheckState.Unchecked
_MIN_HEIGHT, _MAX_WIDTH = 220, 640
_FRAME = 64
"""Space for the frame, a scroll bar and row margins."""
_FILTERED_FROM = 16
"""Lists with this many rows have a filter."""

_KEYS_TO_THE_LIST = (Qt.Key.Key_Return, Qt.Key.Key_Enter, Qt.Key.Key_Down)

_ROWS_PER_STEP = 200
_FEW_ROWS = 120
_KEY = int(Qt.ItemDataRole.UserRole)


@dataclass(frozen=True)
class ListedRow:
    """The texts of the columns. If there is a reason, the row can't be selected."""

    texts: tuple[str, ...]
    reason: str = ""
    drawing: Drawing | None = None
    tip: str = ""


def listing(
    name: str,
    accessible_name: str,
    titles: Sequence[str],
    parent: QWidget | None = None,
    *,
    widths: Sequence[int] | None = (),
) -> QTreeWidget:
    """Return an empty list with columns. See `set_up_listing`."""
    return set_up_listing(QTreeWidget(parent), name, accessible_name, titles, widths=widths)


def set_up_listing(
    tree: QTreeWidget, name: str, accessible_name: str, titles: Sequence[str], *, widths: Sequence[int] | None = ()
) -> QTreeWidget:
    """Give a list its names and columns. Without widths, the columns fit their contents. None leaves them unsized."""
    with_name(tree, name, accessible_name)
    tree.setHeaderLabels(list(titles))
    tree.setRootIsDecorated(False)
    tree.setUniformRowHeights(True)
    tree.setProperty("role", "ticks")  # where rows have check boxes
    if widths:
        for column, width in enumerate(widths):
            tree.header().resizeSection(column, width)
        tree.setMinimumWidth(min(_MAX_WIDTH, tree.header().length() + _FRAME))
    elif widths is not None:
        tree.header().setSectionResizeMode(QHeaderView.ResizeMode.ResizeToContents)
    return tree


def tree_listing(
    name: str, accessible_name: str, titles: Sequence[str], parent: QWidget, *, widths: Sequence[int] | None = None
) -> QTreeWidget:
    """Return an empty list whose rows can be expanded. Without titles, it has no header."""
    tree = listing(name, accessible_name, titles, parent, widths=widths)
    tree.setRootIsDecorated(True)
    tree.setHeaderHidden(not titles)
    return tree


def text_listing(name: str, accessible_name: str, parent: QWidget | None = None, *, wraps: bool = False) -> QListWidget:
    """Return an empty list with one text per row."""
    rows = with_name(QListWidget(parent), name, accessible_name)
    rows.setProperty("role", "ticks")  # where rows have check boxes
    rows.setWordWrap(wraps)
    return rows


def row_choice[K: Hashable](
    name: str, accessible_name: str, titles: Sequence[str], rows: Mapping[K, ListedRow], value: K | None
) -> Field[K | None]:
    """Create a field for selecting one row."""
    tree, items = _list_of_rows(name, accessible_name, titles, rows)

    def read() -> K | None:
        return next((key for key, item in items.items() if item is tree.currentItem()), None)

    def show(key: K | None) -> None:
        if key in items:
            tree.setCurrentItem(items[key])
        else:
            tree.clearSelection()

    show(value)
    return Field(name, "", tree, (read, show), (tree.currentItemChanged,))


def row_checks[K: Hashable](
    name: str, accessible_name: str, titles: Sequence[str], rows: Mapping[K, ListedRow], value: tuple[K, ...] = ()
) -> Field[tuple[K, ...]]:
    """Create a field with a check box in each row. A long list has a filter, and gets its rows in steps."""
    tree, items = _list_of_rows(name, accessible_name, titles, dict(islice(rows.items(), _ROWS_PER_STEP)))
    later_ticks: set[K] = set()  # The selected rows that aren't in the list yet.

    def read() -> tuple[K, ...]:
        ticked = [key for key, item in items.items() if item.checkState(0) is _CHECKED]
        if later_ticks:
            ticked += [key for key in rows if key in later_ticks]
        return tuple(ticked)

    def show(keys: tuple[K, ...]) -> None:
        ticked = frozenset(keys)
        later_ticks.clear()
        later_ticks.update(key for key in ticked - items.keys() if key in rows and not rows[key].reason)
        for key, item in items.items():
            if not rows[key].reason:
                item.setCheckState(0, _CHECKED if key in ticked else _UNCHECKED)

    def add_remaining_rows() -> Iterator[None]:
        remaining = islice(rows.items(), _ROWS_PER_STEP, None)
        while new_items := {key: _item_of(row) for key, row in islice(remaining, _ROWS_PER_STEP)}:
            for key, item in new_items.items():
                if not rows[key].reason:
                    item.setCheckState(0, _CHECKED if key in later_ticks else _UNCHECKED)
            later_ticks.difference_update(new_items)
            items.update(new_items)
            tree.addTopLevelItems(list(new_items.values()))
            yield

    show(value)
    if items:
        tree.setCurrentItem(next(iter(items.values())))
    if len(rows) > len(items):
        # Otherwise Qt measures a thousand rows again after each step.
        tree.header().setSectionResizeMode(QHeaderView.ResizeMode.Interactive)
        tree.header().resizeSections(QHeaderView.ResizeMode.ResizeToContents)
        Slices("list more rows", tree, steps=1).begin(add_remaining_rows(), at_once=False)
    field = Field(name, "", tree, (read, show), (tree.itemChanged,))
    if len(items) >= _FILTERED_FROM:
        row_filter = RowFilter(tree, accessible_name)
        field.put_above(row_filter)
        field.setFocusProxy(row_filter)  # Otherwise the Tab key skips from the field to the list.
    return field


def _item_of(row: ListedRow) -> QTreeWidgetItem:
    item = QTreeWidgetItem(list(row.texts))
    if row.drawing is not None:
        item.setIcon(0, icon(*row.drawing))  # Qt grays it if the row is disabled.
    if row.reason:
        item.setFlags(Qt.ItemFlag.NoItemFlags)
    for column, text in enumerate(row.texts):
        item.setToolTip(column, row.reason or row.tip or text)
    return item


def _list_of_rows[K: Hashable](
    name: str, accessible_name: str, titles: Sequence[str], rows: Mapping[K, ListedRow]
) -> tuple[QTreeWidget, dict[K, QTreeWidgetItem]]:
    tree = listing(name, accessible_name, titles)
    tree.setMinimumHeight(_MIN_HEIGHT)
    items = {key: _item_of(row) for key, row in rows.items()}
    tree.addTopLevelItems(list(items.values()))
    header = tree.header()
    columns = range(len(titles))
    width = sum(max(tree.sizeHintForColumn(column), header.sectionSizeHint(column)) for column in columns)
    tree.setMinimumWidth(min(_MAX_WIDTH, width + _FRAME))
    return tree, items


class RowFilter(QLineEdit):
    """A search field above a list. It hides the rows that lack one of its words, and they keep their check marks."""

    def __init__(self, tree: QTreeWidget, accessible_name: str) -> None:
        """`accessible_name`: what the list contains, for screen readers."""
        super().__init__(placeholderText=tr("Filter"), clearButtonEnabled=True)
        self._tree = tree
        self._texts: list[str] = []
        with_name(self, f"{tree.objectName()} filter", tr("Filter: {what}", what=accessible_name))
        self.textChanged.connect(self._filter)
        tree.model().rowsInserted.connect(self._on_rows_inserted)

    def _rows(self, first_row: int = 0) -> list[QTreeWidgetItem]:
        items = (self._tree.topLevelItem(row) for row in range(first_row, self._tree.topLevelItemCount()))
        return [item for item in items if item is not None]

    def _on_rows_inserted(self, _parent: QModelIndex, first_row: int, _last_row: int) -> None:
        if self.text():
            self._filter(self.text(), first_row)

    def _filter(self, text: str, first_row: int = 0) -> None:
        words = text.casefold().split()
        columns = range(self._tree.columnCount())
        for item in self._rows(len(self._texts)):
            self._texts.append(" ".join(item.text(column) for column in columns).casefold())
        for item, row_text in zip(self._rows(first_row), self._texts[first_row:], strict=True):
            is_hidden = any(word not in row_text for word in words)
            if item.isHidden() is not is_hidden:
                item.setHidden(is_hidden)
        current = self._tree.currentItem()
        if current is not None and current.isHidden():
            # Otherwise Space would toggle the check box of a hidden row.
            self._tree.setCurrentIndex(QModelIndex())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Go to the first row that was found. Enter would press the dialog's main button otherwise."""
        if event.key() not in _KEYS_TO_THE_LIST:
            super().keyPressEvent(event)
            return
        first_match = next((item for item in self._rows() if not item.isHidden()), None)
        if first_match is not None:
            self._tree.setCurrentItem(first_match)
            self._tree.setFocus(Qt.FocusReason.ShortcutFocusReason)


def node_check_list(
    name: str, accessible_name: str, cluster: Cluster, ticked: tuple[NodeId, ...], *, ordered: bool = False
) -> Field[tuple[NodeId, ...]]:
    """Create a field for selecting nodes."""
    owners = OwnerList(cluster, ticked, f"{name} list", None, ordered=ordered)
    owners.list.setAccessibleName(accessible_name)
    return Field(name, "", owners, (owners.nodes, owners.show_ticks), (owners.changed,))


def network_check_list(
    name: str, accessible_name: str, cluster: Cluster, networks: Iterable[Network], ticked: tuple[NetworkId, ...]
) -> Field[tuple[NetworkId, ...]]:
    """Create a field for selecting and ordering networks. They are listed in the given order."""
    rows = []
    for network in networks:
        look = look_of(cluster, Ref(Kind.NETWORK, network.id))
        rows.append((network.id, icon(*look.drawing), network.name))
    check_list = CheckList(rows, ticked, f"{name} list", None, ordered=True)
    check_list.list.setAccessibleName(accessible_name)
    check_list.list.setToolTip(tr("If no network is selected, all are used in the usual order."))
    check_list.list.setFixedHeight(_FEW_ROWS)

    def chosen() -> tuple[NetworkId, ...]:
        return tuple(map(NetworkId, check_list.chosen()))

    return Field(name, "", check_list, (chosen, check_list.show_ticks), (check_list.changed,))


class MovableRows(QWidget):
    """A list whose rows can be moved with buttons, or with Alt+Up and Alt+Down. Subclasses fill it and lay it out."""

    changed = Signal()

    def __init__(self, name: str, accessible_name: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.list = text_listing(name, accessible_name, self)
        self.up = push_button(tr("Up"), f"{name} up", partial(self._move, -1), self)
        self.down = push_button(tr("Down"), f"{name} down", partial(self._move, +1), self)
        for button, keys in ((self.up, "Alt+Up"), (self.down, "Alt+Down")):
            button.setShortcut(keys)
            button.setToolTip(f"{button.text()} ({keys})")
        self.list.currentRowChanged.connect(self._update_buttons)
        self._update_buttons(self.list.currentRow())

    def _update_buttons(self, row: int) -> None:
        self.up.setEnabled(row > 0)
        self.down.setEnabled(0 <= row < self.list.count() - 1)

    def _move(self, step: int) -> None:
        row = self.list.currentRow()
        item = self.list.takeItem(row)
        self.list.insertItem(row + step, item)
        self.list.setCurrentRow(row + step)
        self.changed.emit()


class CheckList(MovableRows):
    """A list with check boxes. Its rows can only be moved if it's `ordered`."""

    def __init__(
        self,
        rows: Iterable[tuple[int, QIcon, str]],
        ticked: tuple[int, ...],
        name: str,
        parent: QWidget | None,
        *,
        ordered: bool,
    ) -> None:
        super().__init__(name, "", parent)
        self.list.setMinimumHeight(_FEW_ROWS)
        self.show_rows(rows, ticked)
        row = hbox((self.list, 1), margins=0)
        self.setLayout(row)
        if ordered:
            add_layout(row, vbox(self.up, self.down, spring(0)))
        else:
            self.up.hide()
            self.down.hide()
        self.list.itemChanged.connect(self.changed)

    def show_rows(self, rows: Iterable[tuple[int, QIcon, str]], ticked: tuple[int, ...]) -> None:
        """Replace the rows, without a signal."""
        self.list.clear()
        for key, row_icon, title in rows:
            item = QListWidgetItem(row_icon, title)
            item.setData(_KEY, int(key))
            item.setFlags(item.flags() | Qt.ItemFlag.ItemIsUserCheckable)
            item.setCheckState(_CHECKED if key in ticked else _UNCHECKED)
            self.list.addItem(item)
        self.list.setCurrentRow(0)

    def chosen(self) -> tuple[int, ...]:
        """The selected rows in their order."""
        items = (self.list.item(row) for row in range(self.list.count()))
        return tuple(int(item.data(_KEY)) for item in items if item.checkState() is _CHECKED)

    def show_ticks(self, keys: tuple[int, ...]) -> None:
        """Select only these rows."""
        for row in range(self.list.count()):
            item = self.list.item(row)
            item.setCheckState(_CHECKED if item.data(_KEY) in keys else _UNCHECKED)


class OwnerList(CheckList):
    """Lists nodes with their status. If `ordered`, the selected ones come first."""

    def __init__(
        self, cluster: Cluster, ticked: tuple[NodeId, ...], name: str, parent: QWidget | None, *, ordered: bool
    ) -> None:
        super().__init__((), (), name, parent, ordered=ordered)
        self._is_ordered = ordered
        self.show_nodes(cluster, ticked)

    def show_nodes(self, cluster: Cluster, ticked: tuple[NodeId, ...]) -> None:
        """List the nodes that the cluster has now, without a signal."""
        nodes = sorted(cluster.nodes.values(), key=lambda node: name_key(node.name))
        if self._is_ordered:
            first = [cluster.nodes[node] for node in ticked if node in cluster.nodes]
            nodes = first + [node for node in nodes if node.id not in ticked]
        rows = []
        for node in nodes:
            look = look_of(cluster, node_ref(node.id))
            rows.append((node.id, icon(*look.drawing), f"{node.name}  ({look.text})"))
        self.show_rows(rows, ticked)

    def nodes(self) -> tuple[NodeId, ...]:
        """The selected nodes in their order."""
        return tuple(map(NodeId, self.chosen()))
