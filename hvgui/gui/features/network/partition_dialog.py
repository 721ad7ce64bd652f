"""The dialog that partitions a network, and shows which side keeps quorum and which VMs stop."""

from __future__ import annotations

from dataclasses import dataclass

from msgspec.structs import replace
from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QAbstractItemView, QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.rules.connectivity import is_alive, sides
from hvgui.cluster.rules.quorum import quorum_status_among
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.names import list_names
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.nodes import node_look
from hvgui.gui.model.objects import Kind
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import choice
from hvgui.gui.widgets.forms.lists import set_up_listing
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.core.problems import blockers
from hvgui.requests.network.cluster_networks import PartitionNetwork, networks_meant

LETTERS = ("A", "B", "C", "D")
_NODE = int(Qt.ItemDataRole.UserRole)


def partition_network(context: CommandContext) -> RequestPage:
    """Return the page that partitions the selected network, or all networks that carry cluster traffic."""
    cluster = context.cluster
    selected = next(iter(context.chosen(frozenset({Kind.NETWORK}))), None)
    present = None if selected is None else selected.network
    network = choice("partitioned network", tr("Network"), present, _networks(cluster))
    sides = SidesList()
    nodes = sorted(cluster.nodes.values(), key=lambda one: name_key(one.name))
    chosen = {ref.node for ref in context.refs if ref.kind is Kind.NODE}
    for place, node in enumerate(nodes):
        # Put half of the nodes on each side, or the selected ones on the second side.
        sides.add_node(node, int(node.id in chosen) if chosen else int(2 * place >= len(nodes)))

    def request() -> PartitionNetwork:
        return PartitionNetwork(groups=sides.groups, network=network.value)

    def forecast() -> tuple[str, str]:
        found = after_partition(cluster, request())
        return found.sentence, found.tone

    hint = Explanation(tr("Click a side, or select nodes and press A, B, C or D."))
    about = tr(
        "Simulates a switch failure that separates groups of nodes. The side with quorum keeps running. On "
        "the other sides, the Cluster service stops."
    )
    page = RequestPage(
        context,
        tr("Partition network"),
        (network, sides, hint, Explanation(forecast, name="partition forecast", role="")),
        lambda: (request(),),
        name="partition network",
        verb=tr("Partition"),
        about=about,
    )
    sides.moved.connect(page.emit_changed)
    return page


def _networks(cluster: Cluster) -> dict[NetworkId | None, str]:
    offered: dict[NetworkId | None, str] = {}
    if len(networks_meant(cluster, None)) > 1:
        offered[None] = tr("All cluster networks")
    for one in cluster.networks.values():
        remark = "" if one.role is not NetworkRole.NONE else tr(" (no cluster communication)")
        offered[one.id] = one.name + remark
    return offered


@dataclass(frozen=True)
class PartitionForecast:
    """A sentence and its tone."""

    sentence: str
    tone: str = ""


def after_partition(cluster: Cluster, request: PartitionNetwork) -> PartitionForecast:
    """Return which nodes would continue after a partition. Nothing if the request would be refused."""
    if blockers(request.check(cluster)):
        return PartitionForecast("")
    changed = cluster.fork()
    for network in networks_meant(cluster, request.network):
        changed.put(replace(network, partition=request.groups))
    alive = [node for node in changed.nodes if is_alive(changed, node)]
    if len(sides(changed, alive)) <= 1:
        return PartitionForecast(
            tr("All nodes will still communicate over another network. Nothing will stop."), "good"
        )
    return _of_standing(cluster, changed, alive)


def _of_standing(before: Cluster, changed: Cluster, alive: list[NodeId]) -> PartitionForecast:
    now = quorum_status_among(changed, alive)
    stopped = [node for node in alive if node not in now.active]
    vms = sum(
        before.vms[vm].highly_available and before.vms[vm].state.holds_memory
        for node in stopped
        for vm in before.vms_on(node)
    )
    if not now.active:
        loss = counted(vms, "{count} VM will stop", "{count} VMs will stop")
        return PartitionForecast(
            tr(
                "No side will have quorum ({tally}). The entire cluster will stop, and {loss}.",
                tally=now.tally,
                loss=loss,
            ),
            "bad",
        )
    words = tr(
        "The cluster will keep running on {active} ({tally}). The Cluster service will stop on {stopped}, and {loss}.",
        active=_names(changed, now.active),
        tally=now.tally,
        stopped=_names(changed, tuple(stopped)),
        loss=counted(vms, "{count} VM will fail over", "{count} VMs will fail over"),
    )
    return PartitionForecast(words, "warning")


def _names(cluster: Cluster, nodes: tuple[NodeId, ...]) -> str:
    return list_names([cluster.nodes[node].name for node in nodes], 4)


class SidesList(QTreeWidget):
    """A list that emits a signal when nodes are moved to another side."""

    moved = Signal()

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        titles = (tr("Node"), *(tr("Side {side}", side=letter) for letter in LETTERS))
        set_up_listing(self, "sides", tr("Side of each node"), titles)
        self.header().setStretchLastSection(False)
        self.setSelectionMode(QAbstractItemView.SelectionMode.ExtendedSelection)
        self.setMinimumSize(520, 220)
        self._sides: dict[NodeId, int] = {}
        self._rows: dict[NodeId, QTreeWidgetItem] = {}
        self.itemChanged.connect(self._take_tick)

    @property
    def groups(self) -> tuple[tuple[NodeId, ...], ...]:
        """Return the nodes by side, leaving out empty sides."""
        sides = [tuple(node for node, side in self._sides.items() if side == one) for one in range(len(LETTERS))]
        return tuple(side for side in sides if side)

    def add_node(self, node: Node, side: int) -> None:
        """Add a row for a node."""
        item = QTreeWidgetItem([node.name])
        item.setIcon(0, icon(*node_look(node)))
        item.setData(0, _NODE, int(node.id))
        item.setFlags(item.flags() | Qt.ItemFlag.ItemIsUserCheckable)
        self._rows[node.id], self._sides[node.id] = item, side
        self._tick(node.id)
        self.addTopLevelItem(item)

    def put(self, nodes: tuple[NodeId, ...], side: int) -> None:
        """Move nodes to a side."""
        self.blockSignals(True)
        for node in nodes:
            self._sides[node] = side
            self._tick(node)
        self.blockSignals(False)
        self.moved.emit()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Move the selected nodes to the side whose letter is typed."""
        letter = event.text().upper()
        nodes = tuple(_node_of(item) for item in self.selectedItems())
        if letter in LETTERS and nodes:
            self.put(nodes, LETTERS.index(letter))
        else:
            super().keyPressEvent(event)

    def _tick(self, node: NodeId) -> None:
        item, side = self._rows[node], self._sides[node]
        for column in range(len(LETTERS)):
            item.setCheckState(column + 1, Qt.CheckState.Checked if column == side else Qt.CheckState.Unchecked)

    def _take_tick(self, item: QTreeWidgetItem, column: int) -> None:
        """Move the node, and all nodes selected with it, to the side whose box was checked."""
        if column > 0:
            rows = self.selectedItems() if item.isSelected() else [item]
            self.put(tuple(map(_node_of, rows)), column - 1)


def _node_of(item: QTreeWidgetItem) -> NodeId:
    return NodeId(int(item.data(0, _NODE)))
