"""The list of target nodes with their rating, free memory and problems."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QEvent, QPoint, Qt, Signal
from PySide6.QtGui import QHelpEvent, QKeyEvent, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QAbstractItemView, QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.units import format_bytes
from hvgui.gui.kit.star_reasons import why_html, why_text
from hvgui.gui.kit.stars import STARS_ROLE, stars_words
from hvgui.gui.kit.target_cells import FREE, IS_BLOCKED_ROLE, NAME, NOTES, RATING, TargetDelegate
from hvgui.gui.look.focus_line import paint_focus_line
from hvgui.gui.look.rich_tip import RichTip
from hvgui.gui.look.translate import tr
from hvgui.gui.model.wording import node_name
from hvgui.requests.problems import blockers
from hvgui.requests.targets import Target

_NODE_ROLE = Qt.ItemDataRole.UserRole
_BEST = -1
_WHY_ROLE = Qt.ItemDataRole.UserRole + 100
"""Returns the explanation of a node's rating as HTML."""


@dataclass(frozen=True)
class TargetRow:
    """A node in the list. `node` is None in the row for the best node."""

    node: NodeId | None
    name: str
    stars: float
    free: str
    note: str
    tone: str = ""
    """Empty, `warning`, or `bad` for an error."""
    why: str = ""
    """The explanation of the rating as a tooltip."""
    spoken: str = ""
    """The same explanation with one sentence per line."""


def target_row(cluster: Cluster, target: Target) -> TargetRow:
    """Return the row for a rated node, with its first problem or what would be left."""
    first = next(iter(blockers(target.problems) or target.problems), None)
    tone = "" if first is None and not target.uncovered else "warning" if target.is_suitable else "bad"
    note = target.explanation if first is None else str(first)
    free = tr("{size} free", size=format_bytes(max(0, cluster.free_bytes_on(target.node))))
    why, spoken = why_html(cluster, target), why_text(cluster, target)
    return TargetRow(target.node, node_name(cluster, target.node), target.stars, free, note, tone, why, spoken)


class TargetList(QTreeWidget):
    """Rows may change while the list is open. The selection is kept."""

    target_chosen = Signal(object)
    """Emitted with a node's ID or None."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setRootIsDecorated(False)
        self.setSelectionMode(QAbstractItemView.SelectionMode.SingleSelection)
        self.setHeaderLabels([tr("Node"), tr("Rating"), tr("Free memory"), tr("Notes")])
        self.setItemDelegate(TargetDelegate(self))
        self.setObjectName("targets")
        self.setProperty("role", "choices")
        self.setAccessibleName(tr("Target node"))
        self.setMinimumHeight(110)
        self.setHeaderHidden(True)
        for column in (RATING, FREE, NOTES):
            self.setColumnHidden(column, True)
        self.setAccessibleDescription(tr("Press Shift+F1 for an explanation of the selected node's rating."))
        self._rows: list[TargetRow] = []
        self.tip = RichTip(self)
        self.currentItemChanged.connect(self._chosen)

    @property
    def rows(self) -> list[TargetRow]:
        """The rows in the list."""
        return self._rows

    def show_rows(self, rows: list[TargetRow], chosen: NodeId | None) -> None:
        """Show these rows and select one of them, without a signal."""
        self.blockSignals(True)
        if [row.node for row in rows] != [row.node for row in self._rows]:
            self.clear()
            self.addTopLevelItems([QTreeWidgetItem() for _ in rows])
        for number, row in enumerate(rows):
            item = self.topLevelItem(number)
            if item is not None and (number >= len(self._rows) or row != self._rows[number] or not item.text(NAME)):
                _fill(item, row)
            if item is not None and row.node == chosen and item is not self.currentItem():
                self.setCurrentItem(item)
        self._rows = rows
        self.blockSignals(False)

    def event(self, event: QEvent) -> bool:
        """Claim Shift+F1 before other widgets."""
        if isinstance(event, QKeyEvent) and event.type() is QEvent.Type.ShortcutOverride and _asks_why(event):
            event.accept()
            return True
        return super().event(event)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Explain the rating on Shift+F1, like the tooltip."""
        if not _asks_why(event):
            super().keyPressEvent(event)
            return
        item = self.currentItem()
        if item is not None:
            place = self.visualItemRect(item).bottomLeft()
            self.tip.show_at(self.viewport().mapToGlobal(place), str(item.data(NAME, _WHY_ROLE)))

    def viewportEvent(self, event: QEvent) -> bool:
        """Show the explanation as a table. The row for the best node has an ordinary tooltip."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            item = self.itemAt(event.pos())
            why = "" if item is None else str(item.data(NAME, _WHY_ROLE))
            if item is not None and why:
                row = self.visualItemRect(item)
                self.tip.show_at(event.globalPos(), why, row.translated(self.viewport().mapToGlobal(QPoint())))
                return True
        return super().viewportEvent(event)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Update the row heights, because sentences wrap differently."""
        super().resizeEvent(event)
        self.scheduleDelayedItemsLayout()

    def paintEvent(self, event: QPaintEvent) -> None:
        super().paintEvent(event)
        paint_focus_line(self)

    def dress(self) -> None:
        """Use the colors of the current scheme."""
        self.viewport().update()

    def _chosen(self, item: QTreeWidgetItem | None, _before: QTreeWidgetItem | None) -> None:
        if item is None:
            return
        node = item.data(NAME, _NODE_ROLE)
        self.target_chosen.emit(None if node == _BEST else NodeId(int(node)))


def _asks_why(event: QKeyEvent) -> bool:
    return event.key() == Qt.Key.Key_F1 and event.modifiers() == Qt.KeyboardModifier.ShiftModifier


def _fill(item: QTreeWidgetItem, row: TargetRow) -> None:
    rating = stars_words(row.stars) if row.node is not None else ""
    item.setData(NAME, _NODE_ROLE, _BEST if row.node is None else int(row.node))
    item.setData(NAME, _WHY_ROLE, row.why)
    item.setData(NAME, STARS_ROLE, float(row.stars))
    item.setData(NAME, IS_BLOCKED_ROLE, row.tone == "bad")
    for column, words in ((NAME, row.name), (RATING, rating), (FREE, row.free), (NOTES, row.note)):
        item.setText(column, words)
        item.setToolTip(column, row.spoken or row.note)
    item.setData(NAME, Qt.ItemDataRole.AccessibleTextRole, ", ".join(filter(None, (row.name, rating, row.free))))
    item.setData(NAME, Qt.ItemDataRole.AccessibleDescriptionRole, row.spoken or row.note)
