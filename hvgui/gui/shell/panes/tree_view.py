"""The tree at the left: paints its rows, and lets VMs be dragged onto nodes, volumes and folders.

A row is a single cell, so that long names can use the space that the state doesn't need.
"""

from collections.abc import Sequence
from functools import partial
from itertools import takewhile
from operator import itemgetter
from typing import NamedTuple

from PySide6.QtCore import (
    QEvent,
    QItemSelection,
    QItemSelectionModel,
    QModelIndex,
    QPoint,
    QRect,
    QSize,
    Qt,
    Signal,
)
from PySide6.QtGui import (
    QAccessible,
    QContextMenuEvent,
    QDragLeaveEvent,
    QDragMoveEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QPen,
)
from PySide6.QtWidgets import (
    QAbstractItemView,
    QHeaderView,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QTreeView,
    QWidget,
)

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.migration import bar_share, cpu_shares
from hvgui.gui.model.objects import Kind, Ref, ref_of, tree_key
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.tree_text import cell_text
from hvgui.gui.style.accessibility import move_focus_line, paint_focus_line
from hvgui.gui.style.rich_tooltip import RichTip
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr, vm_count_text
from hvgui.gui.tables.cells import (
    Area,
    Cell,
    Index,
    LargeSelection,
    TextPainter,
    drag_many,
    ink,
    menu_position,
    runs_of,
    selected_spans,
)
from hvgui.gui.tables.tree_model import TreeModel, refs_as_mime
from hvgui.gui.widgets.controls import with_name
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
lazy from hvgui.gui.widgets.rating_texts import why_html

_NO_DRAG: tuple[tuple[VmId, ...], NodeId | None] = ((), None)
_INSET = 3
"""Space in pixels before the first arrow."""
_MODIFIERS = Qt.KeyboardModifier.AltModifier | Qt.KeyboardModifier.ControlModifier

_ICON_SIZE = 16
_MARGIN = 8
_GAP = 6
_BETWEEN = 12
_EDGE = 8
_MIN_HEIGHT = 20
_MIN_STATE = 48
"""Minimum width for showing the state. Below that there is only the icon."""


class Tree(QTreeView):
    """The view of the tree. Expanded and selected rows are remembered by key."""

    chosen = Signal(object)
    """Emitted with the selected objects, the current one first."""
    menu_wanted = Signal(object)
    """Emitted with the position on the screen."""
    page_wanted = Signal()
    """Emitted after Enter, to focus the object's details."""

    def __init__(self, model: TreeModel, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._model = model
        with_name(self, "tree", tr("Inventory"))
        LargeSelection(self, model, model)
        self.setModel(model)
        self.setUniformRowHeights(True)
        self.setHeaderHidden(True)
        self.setIndentation(12)
        self.setSelectionMode(QAbstractItemView.SelectionMode.ExtendedSelection)
        self.setEditTriggers(QAbstractItemView.EditTrigger.NoEditTriggers)
        # Rows are always sorted, so objects can be dropped on a row but not between two.
        self.setDragDropOverwriteMode(True)
        self.setDragDropMode(QAbstractItemView.DragDropMode.DragDrop)
        self.setDefaultDropAction(Qt.DropAction.MoveAction)
        self.setAutoExpandDelay(700)
        self.setFrameShape(QTreeView.Shape.NoFrame)
        header = self.header()
        header.setStretchLastSection(False)
        header.setSectionResizeMode(0, QHeaderView.ResizeMode.Stretch)
        self.setColumnHidden(1, True)
        self._rows = TreeDelegate(model, self)
        self.setItemDelegate(self._rows)
        self._repaint_timer = timer("repaint the tree", self, self._repaint_changed_rows)
        self._dragged_over = _NO_DRAG
        self.drop_tip = RichTip(self)
        self._emitted_refs: tuple[Ref, ...] = ()
        self.selectionModel().selectionChanged.connect(self._emit_chosen)
        # Qt would put this off, and give screen readers the old indexes until then.
        model.layoutChanged.connect(self.doItemsLayout)
        # Qt keeps rows selected that a filter hides, without a signal. Commands must not act on hidden objects.
        model.layoutChanged.connect(self._emit_chosen)

    def refs(self) -> tuple[Ref, ...]:
        """Return the selected objects in the tree's order. Of several kinds, the current one comes first."""
        spans = selected_spans(self.selectionModel())
        rows = [row for parent, first, last in spans for row in self._model.rows_below(parent, first, last)]
        current = self.currentIndex()
        rows.sort(key=itemgetter(0))
        refs = [ref_of(key) for _, key in rows]
        if len({ref.kind for ref in refs}) > 1 and self.selectionModel().isSelected(current):
            refs.insert(0, ref_of(self._model.key_at(current)))
        return tuple(dict.fromkeys(refs))

    def choose(self, ref: Ref) -> None:
        """Select one object, expand its parents, and scroll to it."""
        index = self._model.index_of_ref(ref)
        if index.isValid():
            # `setCurrentIndex` would toggle or extend the selection while Ctrl or Shift is held.
            flag = QItemSelectionModel.SelectionFlag
            self.selectionModel().setCurrentIndex(index, flag.ClearAndSelect | flag.Rows)
            self.scrollTo(self.currentIndex())

    def choose_all(self, refs: Sequence[Ref]) -> None:
        """Select several objects in one step, and scroll to the first."""
        indexes = [index for index in map(self._model.index_of_ref, refs) if index.isValid()]
        if not indexes:
            return
        rows_by_parent: dict[QModelIndex, set[int]] = {}
        for index in indexes:
            rows_by_parent.setdefault(index.parent(), set()).add(index.row())
        selection = QItemSelection()
        for parent, rows in rows_by_parent.items():
            # Qt compares each range with every other one, so neighbors are joined.
            for first, last in runs_of(rows):
                selection.select(self._model.index(first, 0, parent), self._model.index(last, 1, parent))
        flag = QItemSelectionModel.SelectionFlag
        self.selectionModel().setCurrentIndex(indexes[0], flag.NoUpdate)
        self.selectionModel().select(selection, flag.ClearAndSelect)
        self.scrollTo(indexes[0])

    def dataChanged(self, first: Index, last: Index, roles: Sequence[int] = ()) -> None:
        """Only repaint after a change of several rows.

        Qt would ask each of them whether it now has children, and also the thousands of rows that may be expanded
        between them.
        """
        if last.row() <= first.row() or QAccessible.isActive():
            super().dataChanged(first, last, list(roles))
        elif not self._repaint_timer.isActive():
            self._repaint_timer.start()

    def _repaint_changed_rows(self) -> None:
        """Repaint the rows in view that look different now. During a job, most changes are out of sight."""
        viewport = self.viewport()
        before = self._rows.shown
        self._rows.shown = {}
        if not self.isVisible():
            return
        index = self.indexAt(QPoint(0, 0))
        while index.isValid() and (area := self.visualRect(index)).top() < viewport.height():
            key = self._model.key_at(index)
            contents = self._rows.shown[key] = self._rows.read_row(index)
            if contents != before.get(key):
                viewport.update(0, area.top(), viewport.width(), area.height())
            index = self.indexBelow(index)

    def selectionCommand(self, index: Index, event: QEvent | None = None) -> QItemSelectionModel.SelectionFlag:
        """Keep the selection on a click outside the rows, so that the page doesn't change."""
        if not index.isValid():
            return QItemSelectionModel.SelectionFlag.NoUpdate
        return super().selectionCommand(index, event)

    def selectAll(self) -> None:
        """Select all visible rows as contiguous ranges."""
        all_rows = QItemSelection()
        model = self._model
        for above in (QModelIndex(), *map(model.index_of, self.open_keys())):
            rows = model.rowCount(above)
            if rows:
                all_rows.select(model.index(0, 0, above), model.index(rows - 1, 1, above))
        self.selectionModel().select(all_rows, QItemSelectionModel.SelectionFlag.ClearAndSelect)

    def open_keys(self) -> list[int]:
        """Return the keys of expanded rows."""
        keys = [tree_key(Ref(Kind.CLUSTER))]
        expanded: list[int] = []
        while keys:
            key = keys.pop()
            index = self._model.index_of(key)
            if index.isValid() and self.isExpanded(index):
                expanded.append(key)
                keys += self._expandable_children(key, index)
        return expanded

    def _expandable_children(self, key: int, index: QModelIndex) -> list[int]:
        """Return the keys that can be expanded. VMs never can, and they come last."""
        if ref_of(key).kind is Kind.NODE:
            return []
        rows = (child for _, child in self._model.rows_below(index, 0, self._model.rowCount(index) - 1))
        return list(takewhile(lambda child: ref_of(child).kind is not Kind.VM, rows))

    def open_at(self, keys: list[int]) -> None:
        """Expand the rows with these keys, if they exist."""
        for key in keys:
            index = self._model.index_of(key)
            if index.isValid():
                self.setExpanded(index, True)

    def startDrag(self, _actions: Qt.DropAction) -> None:
        """Start dragging VMs or folders. Only a label is shown, because pictures of the rows would hide the target."""
        refs = [ref for ref in self.refs() if ref.kind in (Kind.VM, Kind.FOLDER)]
        if not refs:
            return
        if len(refs) == 1:
            label = cell_text(self._model.cluster_view, refs[0], 0)
        elif all(ref.kind is Kind.VM for ref in refs):
            label = vm_count_text(len(refs))
        else:
            label = counted(len(refs), "{count} object", "{count} objects")
        drag_many(self, refs_as_mime(refs), label)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Handle Enter, and leave other keys to the tree."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and not event.modifiers() & _MODIFIERS:
            self.page_wanted.emit()
        else:
            super().keyPressEvent(event)

    def currentChanged(self, current: Index, previous: Index) -> None:
        super().currentChanged(current, previous)
        move_focus_line(self, current, previous)

    def paintEvent(self, event: QPaintEvent) -> None:
        self._rows.lettering.use_font(self.font())
        super().paintEvent(event)
        paint_focus_line(self)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Open the context menu for the row at this position, or for the selection if it was opened by keyboard."""
        if event.reason() is not QContextMenuEvent.Reason.Keyboard:
            # Qt selects nothing beside a row's arrow or below the last row.
            index = self.indexAt(event.pos())
            index = index if index.isValid() else self._model.index(0, 0)
            if not self.selectionModel().isSelected(index):
                self.setCurrentIndex(index)
        self.emit_selection()
        self.menu_wanted.emit(menu_position(self, event))

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Emit the selection again after a click on a selected row. A table's row may have been selected meanwhile."""
        super().mousePressEvent(event)
        if event.button() is Qt.MouseButton.LeftButton:
            self.emit_selection()

    def drawRow(self, painter: QPainter, option: QStyleOptionViewItem, index: Index) -> None:
        """Paint a row in one call, with the selection across the full width. Qt would consult the style sheet."""
        top = option.rect.top()
        height = option.rect.height()
        left = self.visualRect(index).left()
        chosen = self.selectionModel().isSelected(index)
        width = self.columnWidth(0)
        if chosen:
            painter.fillRect(0, top, width, height, ink(colors().selected))
            painter.fillRect(0, top, 3, height, ink(colors().accent))
        elif self.hasFocus() and index == self.currentIndex():
            painter.setPen(QPen(ink(colors().accent), 2))
            painter.drawRect(left + 1, top + 1, width - left - 2, height - 2)
        if self._model.hasChildren(index):
            self.drawBranches(painter, QRect(_INSET, top, left, height), index)
        self._rows.paint_row(painter, index, (left, top, width - left, height), chosen=chosen)

    def dragMoveEvent(self, event: QDragMoveEvent) -> None:
        """Show how suitable the node under the pointer is for the dragged VM."""
        super().dragMoveEvent(event)
        position = event.position().toPoint()
        over = self._model.dragged_over(event.mimeData(), self.indexAt(position))
        if over != self._dragged_over:
            self._dragged_over = over
            self.drop_tip.show_at(self.viewport().mapToGlobal(position), drop_hint(self._model.cluster_view, *over))

    def dragLeaveEvent(self, event: QDragLeaveEvent) -> None:
        """Hide the hint."""
        super().dragLeaveEvent(event)
        self._dragged_over = _NO_DRAG
        self.drop_tip.hide()

    def emit_selection(self) -> None:
        """Emit the selection again although it hasn't changed."""
        if self._emitted_refs:
            self.chosen.emit(self._emitted_refs)

    def _emit_chosen(self) -> None:
        refs = self.refs()
        before = self._emitted_refs
        self._emitted_refs = refs
        # Another order, after a VM has moved, isn't another selection.
        if refs[:1] != before[:1] or len(refs) != len(before) or set(refs) != set(before):
            self.chosen.emit(refs)


class RowContents(NamedTuple):
    """All that a row shows of its object."""

    name: Cell
    state: Cell
    done_share: float | None


class TreeDelegate(QStyledItemDelegate):
    """Paints the first column. The second one is hidden and only for screen readers."""

    def __init__(self, model: TreeModel, parent: QWidget) -> None:
        super().__init__(parent)
        self._model = model
        self.lettering = TextPainter()
        self.shown: dict[int, RowContents | None] = {}
        """What the rows with these keys are known to show."""

    def read_row(self, index: Index) -> RowContents | None:
        """Return what a row should show, or None if its object no longer exists."""
        cells = self._model.row_cells(index)
        if cells is None:
            return None
        return RowContents(*cells, self._done_share(index))

    def sizeHint(self, option: QStyleOptionViewItem, index: Index) -> QSize:
        """All rows have the height of the first."""
        return QSize(_MIN_HEIGHT, max(_MIN_HEIGHT, option.fontMetrics.height() + 4))

    def paint_row(self, painter: QPainter, index: Index, area: Area, *, chosen: bool) -> None:
        """Paint the row on its background, starting at its icon."""
        contents = self.read_row(index)
        if contents is None:
            self.shown.clear()
            return
        key = self._model.key_at(index)
        if contents != self.shown.get(key):
            self.shown.pop(key, None)  # Perhaps only a part of the row is painted.
        name, state, done = contents
        left, top, width, height = area
        scheme = colors()
        lettering = self.lettering
        first = left + _MARGIN
        right = left + width - 1 - _EDGE
        if name.icon is not None:
            name.icon.paint(painter, first, top + (height - _ICON_SIZE) // 2, _ICON_SIZE, _ICON_SIZE)
        left = first + _ICON_SIZE + _GAP
        if right <= left:
            return
        beside = right - left - lettering.width(name.text) - _BETWEEN
        if state.text and beside >= min(_MIN_STATE, lettering.width(state.text)):
            painter.setPen(ink(scheme.on_selected if chosen else scheme.of(state.tint or Ink.TEXT)))
            lettering.write(painter, (right - beside, top, beside, height), state.text, at_right=True, is_name=False)
        painter.setPen(ink(scheme.on_selected if chosen else scheme.of(name.tint or Ink.TEXT)))
        lettering.write(painter, (left, top, right - left, height), name.text, at_right=False, is_name=True)
        if done is not None:
            painter.fillRect(first, top + height - 2, right - first, 2, ink(scheme.border))
            painter.fillRect(first, top + height - 2, max(2, round((right - first) * done)), 2, ink(scheme.accent))

    def _done_share(self, index: Index) -> float | None:
        """Return the progress of a VM's task, or None if there is none or it is unknown."""
        view = self._model.cluster_view
        ref = self._model.ref_at(index)
        if ref is None or ref.kind is not Kind.VM:
            return None
        vm = view.cluster.vms.get(ref.vm)
        if vm is None or vm.task is None:
            return None
        task = view.cluster.tasks.get(vm.task)
        if task is None or not (task.kind.is_migration or task.id in view.progress):
            return None
        return bar_share(view, task)


def drop_hint(cluster_view: ClusterView, vms: tuple[VmId, ...], node: NodeId | None) -> str:
    """Return the text of the tooltip. Empty if several VMs are dragged, or if the VM is already on the node."""
    cluster = cluster_view.cluster
    vm = cluster.vms.get(vms[0]) if len(vms) == 1 else None
    if vm is None or node is None or node not in cluster.nodes or node == vm.owner:
        return ""
    request_for = partial(_request, vm.id, runs=vm.state is VmState.RUNNING)
    shares = cpu_shares(cluster_view.sample) if cluster_view.sample is not None else None
    target = next(
        rating for rating in HostRatings(cluster, shares).for_migration(vm, request_for) if rating.node == node
    )
    return why_html(cluster, target)


def _request(vm: VmId, node: NodeId, *, runs: bool) -> Request:
    return LiveMigrate(vm, node, queue=True) if runs else MoveVm(vm, node)
