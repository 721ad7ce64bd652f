"""The tree at the left. VMs can be dragged onto nodes and folders."""

from __future__ import annotations

from itertools import takewhile
from operator import itemgetter

from PySide6.QtCore import (
    QEvent,
    QItemSelection,
    QItemSelectionModel,
    QModelIndex,
    QPersistentModelIndex,
    QRect,
    QSize,
    Qt,
    Signal,
)
from PySide6.QtGui import (
    QColor,
    QContextMenuEvent,
    QDragLeaveEvent,
    QDragMoveEvent,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
)
from PySide6.QtWidgets import QAbstractItemView, QHeaderView, QTreeView, QWidget

from hvgui.cluster.ids import NodeId, VmId
from hvgui.gui.look.focus_line import paint_focus_line
from hvgui.gui.look.rich_tip import RichTip
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.inventory_text import cell_text
from hvgui.gui.model.objects import Kind, Ref, ref_of, tree_key
from hvgui.gui.shell.drop_hint import drop_hint
from hvgui.gui.shell.tree_cells import TreeDelegate
from hvgui.gui.tables.cells import Index
from hvgui.gui.tables.chosen_rows import chosen_spans, drag_many
from hvgui.gui.tables.inventory_model import InventoryModel, refs_as_mime

_NOBODY: tuple[tuple[VmId, ...], NodeId | None] = ((), None)
_INSET = 3
"""Space in pixels before the first arrow."""
_MODIFIERS = Qt.KeyboardModifier.AltModifier | Qt.KeyboardModifier.ControlModifier


class Tree(QTreeView):
    """The view. Expanded and selected rows are remembered by key."""

    chosen = Signal(object)
    """Emitted with the selected objects, the current one first."""
    menu_wanted = Signal(object)
    """Emitted with the position on the screen."""
    page_wanted = Signal()
    """Emitted after Enter, to focus the object's details."""

    def __init__(self, model: InventoryModel, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._model = model
        self.setObjectName("tree")
        self.setAccessibleName(tr("Inventory"))
        self.setModel(model)
        self.setUniformRowHeights(True)
        self.setHeaderHidden(True)
        self.setIndentation(12)
        self.setIconSize(QSize(16, 16))
        self.setSelectionMode(QAbstractItemView.SelectionMode.ExtendedSelection)
        self.setDragEnabled(True)
        self.setAcceptDrops(True)
        self.setDropIndicatorShown(True)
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
        self.setItemDelegate(TreeDelegate(model, self))
        self._dragged_over = _NOBODY
        self.drop_tip = RichTip(self)
        self._told: tuple[Ref, ...] = ()
        self.selectionModel().selectionChanged.connect(self._tell_chosen)
        # Qt keeps rows selected that a filter hides, without a signal. Commands must not act on hidden objects.
        model.layoutChanged.connect(self._tell_chosen)

    def refs(self) -> tuple[Ref, ...]:
        """Return the selected objects without duplicates, the current one first."""
        spans = chosen_spans(self.selectionModel())
        rows = [row for parent, first, last in spans for row in self._model.rows_below(parent, first, last)]
        current = self.currentIndex()
        rows.sort(key=itemgetter(0))
        found = [ref_of(key) for _, key in rows]
        if current.isValid() and self.selectionModel().isSelected(current):
            found.insert(0, ref_of(current.internalId()))
        return tuple(dict.fromkeys(found))

    def choose(self, ref: Ref) -> None:
        """Select one object, expand its parents, and scroll to it."""
        index = self._model.index_of_ref(ref)
        if index.isValid():
            self.setCurrentIndex(index)
            self.scrollTo(index)

    def selectionCommand(
        self, index: QModelIndex | QPersistentModelIndex, event: QEvent | None = None
    ) -> QItemSelectionModel.SelectionFlag:
        """Keep the selection on a click outside the rows, so that the page doesn't change."""
        if not index.isValid():
            return QItemSelectionModel.SelectionFlag.NoUpdate
        return super().selectionCommand(index, event)

    def selectAll(self) -> None:
        """Select all visible rows as contiguous ranges."""
        every, model = QItemSelection(), self._model
        for above in (QModelIndex(), *map(model.index_of, self.open_keys())):
            rows = model.rowCount(above)
            if rows:
                every.select(model.index(0, 0, above), model.index(rows - 1, 1, above))
        self.selectionModel().select(every, QItemSelectionModel.SelectionFlag.ClearAndSelect)

    def open_keys(self) -> list[int]:
        """Return the keys of expanded rows."""
        keys = [tree_key(Ref(Kind.CLUSTER))]
        found: list[int] = []
        while keys:
            key = keys.pop()
            index = self._model.index_of(key)
            if index.isValid() and self.isExpanded(index):
                found.append(key)
                keys += self._below(key, index)
        return found

    def _below(self, key: int, index: QModelIndex) -> list[int]:
        """Return the keys that can be expanded. VMs never can, and they come last."""
        rows = [one for _, one in self._model.rows_below(index, 0, self._model.rowCount(index) - 1)]
        return (
            [] if ref_of(key).kind is Kind.NODE else list(takewhile(lambda one: ref_of(one).kind is not Kind.VM, rows))
        )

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
        words = cell_text(self._model.cluster_view, refs[0], 0)
        if len(refs) > 1:
            are_vms = all(ref.kind is Kind.VM for ref in refs)
            words = (
                counted(len(refs), "{count} virtual machine", "{count} virtual machines")
                if are_vms
                else counted(len(refs), "{count} object", "{count} objects")
            )
        drag_many(self, refs_as_mime(refs), words)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Handle Enter, and leave other keys to the tree."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and not event.modifiers() & _MODIFIERS:
            self.page_wanted.emit()
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent) -> None:
        super().paintEvent(event)
        paint_focus_line(self)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Open the context menu for the row at this position, or for the selection if it was opened by keyboard."""
        place = event.globalPos()
        if event.reason() is QContextMenuEvent.Reason.Keyboard:
            place = self.viewport().mapToGlobal(self.visualRect(self.currentIndex()).bottomLeft())
        else:
            # Qt selects nothing beside a row's arrow or below the last row.
            index = self.indexAt(event.pos())
            index = index if index.isValid() else self._model.index(0, 0)
            if not self.selectionModel().isSelected(index):
                self.setCurrentIndex(index)
        self.tell_again()
        self.menu_wanted.emit(place)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Emit the selection again when a selected row is clicked, because a table row may have been selected
        meanwhile."""
        super().mousePressEvent(event)
        if event.button() is Qt.MouseButton.LeftButton:
            self.tell_again()

    def drawBranches(self, painter: QPainter, rect: QRect, index: Index) -> None:
        """Paint the selection across the full width."""
        if self.selectionModel().isSelected(index):
            painter.fillRect(rect, QColor(colours().selected))
            painter.fillRect(QRect(0, rect.top(), 3, rect.height()), QColor(colours().accent))
        painter.translate(_INSET, 0)
        super().drawBranches(painter, rect, index)
        painter.translate(-_INSET, 0)

    def dragMoveEvent(self, event: QDragMoveEvent) -> None:
        """Show how suitable the node under the pointer is for the dragged VM."""
        super().dragMoveEvent(event)
        place = event.position().toPoint()
        over = self._model.dragged_over(event.mimeData(), self.indexAt(place))
        if over != self._dragged_over:
            self._dragged_over = over
            self.drop_tip.show_at(self.viewport().mapToGlobal(place), drop_hint(self._model.cluster_view, *over))

    def dragLeaveEvent(self, event: QDragLeaveEvent) -> None:
        """Hide the hint."""
        super().dragLeaveEvent(event)
        self._dragged_over = _NOBODY
        self.drop_tip.hide()

    def tell_again(self) -> None:
        """Emit the selection again although it hasn't changed."""
        if self._told:
            self.chosen.emit(self._told)

    def _tell_chosen(self) -> None:
        refs = self.refs()
        if refs != self._told:
            self._told = refs
            self.chosen.emit(refs)
