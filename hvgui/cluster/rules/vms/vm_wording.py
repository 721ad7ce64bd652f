"""Wording for a VM's state and disks that doesn't claim more than the cluster knows, or than was read."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.roles import has_stopped_role

WAIT_FOR_ISOLATED_NODE = "Wait until its node is back, or until it has failed over."


def is_lost_unnoticed(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM has gone down with a node that is only isolated so far. The cluster calls it unmonitored."""
    if vm.state is not VmState.CRITICAL or not vm.highly_available or vm.is_failed:
        return False
    is_isolated = cluster.nodes[vm.owner].isolated_since_ns is not None
    return is_isolated and vm.task is None and not vm.pending


def vm_state_words(cluster: Cluster | None, vm: VirtualMachine) -> str:
    """Return a VM's state as it follows `it is`, in the same words as the tree. Without a cluster, its own state."""
    if cluster is not None and is_lost_unnoticed(cluster, vm):
        return "unmonitored"
    if has_stopped_role(vm):
        return "stopped with its role"
    return label(vm.state)


def no_disks_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the sentence for a VM whose record has no disks."""
    if source_of(cluster, RecordFact.DISK_LIST, vm).is_guess:
        return f"No disks of {vm.name} were read."
    return f"{vm.name} has no disks."
