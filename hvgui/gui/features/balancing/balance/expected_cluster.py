"""Finds the changes to the cluster that a balancing plan didn't expect."""

from collections.abc import Collection, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.model.labels.vms import node_name, vm_status
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import node_ref
from hvgui.gui.style.translate import counted, tr

_MAX_LISTED = 4


class ExpectedCluster:
    """The state that a plan assumes: which nodes work, and where the running VMs are."""

    def __init__(self, cluster: Cluster) -> None:
        running = [vm for vm in cluster.vms.values() if vm.state.holds_memory]
        self._owners = {vm.id: vm.owner for vm in running}
        self._vm_names = {vm.id: vm.name for vm in running}
        self._nodes = dict(cluster.nodes)

    def note_move(self, vm: VmId, target: NodeId) -> None:
        """Expect a VM on the node to which the plan has moved it."""
        self._owners[vm] = target

    def differences(self, cluster: Cluster, balanced: Collection[VmId] = ()) -> tuple[str, ...]:
        """Return what speaks against the plan, nodes first. The `balanced` VMs may be on any node."""
        return (*self._losses_of_nodes(cluster), *self._changes_of_vms(cluster, balanced))

    def _losses_of_nodes(self, cluster: Cluster) -> Iterator[str]:
        """A node that joins, resumes or gets more memory only adds room, so the plan still works."""
        for expected in self._nodes.values():
            node = cluster.nodes.get(expected.id)
            if node is None:
                if expected.is_up:
                    yield tr("{node} was removed.", node=expected.name)
            elif (expected.is_up and not node.is_up) or (expected.takes_vms and not node.takes_vms):
                yield tr("{node} is {state}.", node=node.name, state=look_of(cluster, node_ref(node.id)).state.lower())
            elif expected.is_up and node.memory_bytes < expected.memory_bytes:
                yield tr("{node} has less memory.", node=node.name)

    def _changes_of_vms(self, cluster: Cluster, balanced: Collection[VmId]) -> Iterator[str]:
        for vm_id, owner in self._owners.items():
            vm = cluster.vms.get(vm_id)
            if vm is None:
                yield tr("{vm} was deleted.", vm=self._vm_names[vm_id])
            elif not vm.state.holds_memory:
                yield tr("{vm} is {state}.", vm=vm.name, state=vm_status(cluster, vm).lower())
            elif vm.owner != owner and vm_id not in balanced and not self._is_on_added_node(vm.owner):
                yield tr("{vm} is on {node}.", vm=vm.name, node=node_name(cluster, vm.owner))
        for vm in cluster.vms.values():
            if vm.state.holds_memory and vm.id not in self._owners and not self._is_on_added_node(vm.owner):
                yield tr("{vm} is running on {node}.", vm=vm.name, node=node_name(cluster, vm.owner))

    def _is_on_added_node(self, owner: NodeId) -> bool:
        """The plan moves nothing to such a node. What starts there or fails back to it takes no room from the plan."""
        return owner not in self._nodes or not self._nodes[owner].is_up


def summary_of(differences: Sequence[str]) -> str:
    """Return the first few differences, and the number of the others."""
    sentences = list(differences[:_MAX_LISTED])
    if more := len(differences) - len(sentences):
        sentences.append(counted(more, "{count} more change.", "{count} more changes."))
    return " ".join(sentences)
