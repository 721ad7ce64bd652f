"""The state that a plan is based on: the location of each VM and the available nodes. Differences are reported before
a round starts."""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.cluster.balance_plan import PlannedMove
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.nodes import Node
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.node_labels import node_state
from hvgui.gui.model.wording import node_name, vm_status

MOST_SAID = 4
"""Maximum number of differences that are listed."""


class Expected:
    """The cluster as the plan expects it, including the plan's completed moves."""

    def __init__(self, cluster: Cluster) -> None:
        self._place: dict[VmId, NodeId] = {}
        self._names: dict[VmId, str] = {}
        self._nodes: dict[NodeId, tuple[str, bool, bool, int]] = {}
        self.take(cluster)

    def take(self, cluster: Cluster) -> None:
        """Use this cluster as the expected state."""
        running = [vm for vm in cluster.vms.values() if vm.state.holds_memory]
        self._place = {vm.id: vm.owner for vm in running}
        self._names = {vm.id: vm.name for vm in running}
        self._nodes = {node.id: _of_node(node) for node in cluster.nodes.values()}

    def moved(self, moves: Iterable[PlannedMove]) -> None:
        """Add completed moves of the plan."""
        for move in moves:
            self._place[move.vm] = move.target

    def differences(
        self, cluster: Cluster, under_way: Iterable[VmId] = (), balanced: Iterable[VmId] = ()
    ) -> tuple[str, ...]:
        """Return the differences as sentences, nodes first. `under_way` contains VMs that the plan is moving, and
        `balanced` those that may be on any node because load balancing has moved them."""
        return (*self._of_nodes(cluster), *self._of_vms(cluster, frozenset(under_way), frozenset(balanced)))

    def _of_nodes(self, cluster: Cluster) -> Iterable[str]:
        for node in cluster.nodes.values():
            known = self._nodes.get(node.id)
            if known is None:
                yield tr("{node} has joined the cluster.", node=node.name)
            elif known[1:3] != (node.is_up, node.takes_vms):
                yield tr("{node} is {state}.", node=node.name, state=node_state(node).lower())
            elif known[3] != node.memory_bytes:
                yield tr("The memory of {node} has changed.", node=node.name)
        for node_id, (name, *_) in self._nodes.items():
            if node_id not in cluster.nodes:
                yield tr("{node} was removed.", node=name)

    def _of_vms(self, cluster: Cluster, under_way: frozenset[VmId], balanced: frozenset[VmId]) -> Iterable[str]:
        for vm, place in self._place.items():
            record = cluster.vms.get(vm)
            if vm in under_way:
                continue
            if record is None:
                yield tr("{vm} was deleted.", vm=self._names[vm])
            elif not record.state.holds_memory:
                yield tr("{vm} is {state}.", vm=record.name, state=vm_status(cluster, record).lower())
            elif record.owner != place and vm not in balanced:
                yield tr("{vm} is on {node}.", vm=record.name, node=node_name(cluster, record.owner))
        for record in cluster.vms.values():
            if record.state.holds_memory and record.id not in self._place:
                yield tr("{vm} is running on {node}.", vm=record.name, node=node_name(cluster, record.owner))


def _of_node(node: Node) -> tuple[str, bool, bool, int]:
    return node.name, node.is_up, node.takes_vms, node.memory_bytes


def told(differences: tuple[str, ...]) -> str:
    """Summarize the differences, listing the first few."""
    more = len(differences) - MOST_SAID
    said = list(differences[:MOST_SAID])
    if more > 0:
        said.append(counted(more, "{count} more change.", "{count} more changes."))
    return " ".join(said)
