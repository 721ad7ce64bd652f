"""Lists with check boxes whose order can be changed if it matters: of nodes, and of networks."""

from __future__ import annotations

from collections.abc import Iterable

from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QIcon
from PySide6.QtWidgets import QListWidget, QListWidgetItem, QPushButton, QVBoxLayout, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId, NodeId
from hvgui.cluster.networks import Network
from hvgui.gui.kit.boxes import called, hbox
from hvgui.gui.kit.fields import Field
from hvgui.gui.look.icons import icon
from hvgui.gui.look.translate import tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.node_labels import node_look, node_state

_FEW_ROWS = 120
_KEY = int(Qt.ItemDataRole.UserRole)


def node_ticks(
    name: str, spoken: str, cluster: Cluster, ticked: tuple[NodeId, ...], *, ordered: bool = False
) -> Field[tuple[NodeId, ...]]:
    """Create a field for selecting nodes."""
    owners = OwnerList(cluster, ticked, f"{name} list", None, ordered=ordered)
    owners.list.setAccessibleName(spoken)
    return Field(name, "", owners, (owners.nodes, owners.show_ticks), (owners.changed,))


def network_ticks(
    name: str, spoken: str, networks: Iterable[Network], ticked: tuple[NetworkId, ...]
) -> Field[tuple[NetworkId, ...]]:
    """Create a field for selecting and ordering networks. They are listed in the given order."""
    rows = [(one.id, icon("network"), one.name) for one in networks]
    found = TickList(rows, ticked, f"{name} list", None, ordered=True)
    found.list.setAccessibleName(spoken)
    found.list.setToolTip(tr("If no network is selected, all are used in the usual order."))
    found.list.setFixedHeight(_FEW_ROWS)

    def chosen() -> tuple[NetworkId, ...]:
        return tuple(map(NetworkId, found.chosen()))

    return Field(name, "", found, (chosen, found.show_ticks), (found.changed,))


class TickList(QWidget):
    """A list with check boxes. If `ordered`, rows can be moved with buttons, or with Alt+Up and Alt+Down."""

    changed = Signal()

    def __init__(
        self,
        rows: Iterable[tuple[int, QIcon, str]],
        ticked: tuple[int, ...],
        name: str,
        parent: QWidget | None,
        *,
        ordered: bool,
    ) -> None:
        super().__init__(parent)
        self.list = called(QListWidget(self), name)
        self.list.setProperty("role", "ticks")
        self.list.setMinimumHeight(_FEW_ROWS)
        for key, look, title in rows:
            item = QListWidgetItem(look, title)
            item.setData(_KEY, int(key))
            item.setFlags(item.flags() | Qt.ItemFlag.ItemIsUserCheckable)
            item.setCheckState(Qt.CheckState.Checked if key in ticked else Qt.CheckState.Unchecked)
            self.list.addItem(item)
        self.list.setCurrentRow(0)
        row = hbox((self.list, 1), margins=0)
        self.setLayout(row)
        self.up, self.down = QPushButton(tr("Up"), self), QPushButton(tr("Down"), self)
        if ordered:
            row.addLayout(self._buttons(name))
        else:
            self.up.hide()
            self.down.hide()
        self.list.itemChanged.connect(self.changed)

    def chosen(self) -> tuple[int, ...]:
        """The selected rows in their order."""
        items = (self.list.item(row) for row in range(self.list.count()))
        return tuple(int(one.data(_KEY)) for one in items if one.checkState() is Qt.CheckState.Checked)

    def tick(self, key: int, ticked: bool = True) -> None:
        """Select or clear a row."""
        for row in range(self.list.count()):
            if self.list.item(row).data(_KEY) == int(key):
                self.list.item(row).setCheckState(Qt.CheckState.Checked if ticked else Qt.CheckState.Unchecked)

    def show_ticks(self, keys: tuple[int, ...]) -> None:
        """Select only these rows."""
        for row in range(self.list.count()):
            item = self.list.item(row)
            item.setCheckState(Qt.CheckState.Checked if item.data(_KEY) in keys else Qt.CheckState.Unchecked)

    def _buttons(self, name: str) -> QVBoxLayout:
        column = QVBoxLayout()
        for button, keys, slot in ((self.up, "Alt+Up", self._go_up), (self.down, "Alt+Down", self._go_down)):
            button.setObjectName(f"{name} {button.text().lower()}")
            button.setShortcut(keys)
            button.setToolTip(f"{button.text()} ({keys})")
            button.setAutoDefault(False)
            button.clicked.connect(slot)
            column.addWidget(button)
        column.addStretch()
        self.list.currentRowChanged.connect(self._judge)
        self._judge(self.list.currentRow())
        return column

    def _judge(self, row: int) -> None:
        self.up.setEnabled(row > 0)
        self.down.setEnabled(0 <= row < self.list.count() - 1)

    def _go_up(self) -> None:
        self._move(-1)

    def _go_down(self) -> None:
        self._move(+1)

    def _move(self, step: int) -> None:
        row = self.list.currentRow()
        item = self.list.takeItem(row)
        self.list.insertItem(row + step, item)
        self.list.setCurrentRow(row + step)
        self.changed.emit()


class OwnerList(TickList):
    """Lists nodes with their status. If `ordered`, the selected ones come first."""

    def __init__(
        self, cluster: Cluster, ticked: tuple[NodeId, ...], name: str, parent: QWidget | None, *, ordered: bool
    ) -> None:
        rest = [node.id for node in sorted(cluster.nodes.values(), key=lambda one: name_key(one.name))]
        order = [*(node for node in ticked if node in cluster.nodes), *(node for node in rest if node not in ticked)]
        nodes = (cluster.nodes[node] for node in (order if ordered else rest))
        rows = [(node.id, icon(*node_look(node)), f"{node.name}  ({node_state(node)})") for node in nodes]
        super().__init__(rows, ticked, name, parent, ordered=ordered)

    def nodes(self) -> tuple[NodeId, ...]:
        """The selected nodes in their order."""
        return tuple(map(NodeId, self.chosen()))
