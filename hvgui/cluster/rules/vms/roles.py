"""The roles of real clusters, which may be stopped as a whole, and may hold several VMs."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState


def role_mates(cluster: Cluster, vm: VirtualMachine) -> list[VirtualMachine]:
    """Return the other VMs in the role of a VM."""
    if not vm.highly_available or not vm.reported.role.is_shared:
        return []
    sharing = (other for other in cluster.vms.values() if other.highly_available and other.reported.role.is_shared)
    return [other for other in sharing if other.id != vm.id and other.role_name == vm.role_name]


def has_stopped_role(vm: VirtualMachine) -> bool:
    """Return whether a VM's role is all that is known of its state. Whether it's saved or off can't be read."""
    return vm.is_unlisted and vm.state in (VmState.OFF, VmState.SAVED)
