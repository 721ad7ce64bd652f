"""How often a VM may fail over before the cluster leaves it failed."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.quorum import members


def default_failures(cluster: Cluster) -> int:
    """Return the default number of failovers in the period: one less than the number of nodes."""
    return max(1, len(members(cluster)) - 1)


def allowed_failovers(cluster: Cluster, vm: VirtualMachine) -> int:
    """Return how often a VM may fail over in its period."""
    if vm.failover.most_failures is None:
        return default_failures(cluster)
    return vm.failover.most_failures


def has_no_failover_left(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM is left failed instead of restarting on another node.

    No clock is needed, because the VM's record only has the failovers that still count.
    """
    if not vm.failed_over_ns:
        return vm.failover.most_failures == 0
    return len(vm.failed_over_ns) >= allowed_failovers(cluster, vm)
