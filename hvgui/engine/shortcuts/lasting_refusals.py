"""Remembers which nodes have refused a VM for a cause that no migration changes, so that drains don't ask them again.

A refusal is forgotten when the VM, a node, a network, a switch or what is known of them changes.
`tests/engine/shortcuts/test_lasting_refusals.py` compares drains with and without this.
"""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.engine.state.in_progress import RefusedMoves


def refused_moves(cluster: Cluster, vm: VirtualMachine) -> RefusedMoves:
    """Return the moves that were refused to a VM like this one. The caller adds to them."""
    by_vm = _refused_by_vm(cluster)
    # Dynamic Memory changes these all the time, and no lasting refusal reads them.
    lasting = replace(vm, assigned_bytes=0, surplus=None)
    if vm.id not in by_vm or by_vm[vm.id][0] != lasting:
        by_vm[vm.id] = (lasting, set())
    return by_vm[vm.id][1]


@remembered_until("profile", "sources", "parent_changes")
def _refused_by_vm(_cluster: Cluster) -> dict[VmId, tuple[VirtualMachine, RefusedMoves]]:
    """Return a table that copies of the cluster fill together, for as long as they agree in all of its causes."""
    return {}
