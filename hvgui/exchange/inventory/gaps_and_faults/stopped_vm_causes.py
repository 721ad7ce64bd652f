"""Gives each VM that was read as paused or failed its cause. Without one, a simulation would simply let it run again.

A cause that the lab simulates keeps the VM down until it's mended there. Any other VM gets a `ReadFault`, and stays
down until a user tries it again. The VMs of an absent node are left to its failover.
"""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import ReadFault, VirtualMachine, VmState
from hvgui.cluster.rules.storage.storage_access import needed_disks
from hvgui.cluster.values.ids import NetworkId, NodeId, VolumeId
from hvgui.requests.checks.memory.memory_files import first_without_room
from hvgui.requests.checks.read_faults import unknown_cause
from hvgui.requests.checks.storage.storage_checks import lost_disk, without_room


def with_causes(record: ClusterRecord) -> ClusterRecord:
    """Return a cluster that was just read, with a cause for each VM that is down. Earlier causes are replaced."""
    down = [vm for vm in record.vms if vm.state is VmState.PAUSED_CRITICAL or vm.is_failed or vm.read_fault]
    if not down:
        return record
    cluster = Cluster(replace(record, vms=tuple(down), tasks=()))
    explained = {vm.id: _with_cause(cluster, vm) for vm in down}
    return replace(record, vms=tuple(explained.get(vm.id, vm) for vm in record.vms))


def _with_cause(cluster: Cluster, read: VirtualMachine) -> VirtualMachine:
    vm = replace(read, read_fault=None, lacks_room=False)
    has_failed_role = read.is_failed and read.read_fault is not ReadFault.CRITICAL
    if has_failed_role:
        return _with_cause_of_failed_role(cluster, vm)
    if not cluster.nodes[vm.owner].is_up or _lost_storage(cluster, vm):
        return replace(vm, is_failed=False, pending="")
    without_space = replace(vm, read_fault=ReadFault.NO_ROOM)
    if vm.state is VmState.PAUSED_CRITICAL and without_room(cluster, without_space):
        rules = cluster.profile.failures
        return replace(without_space, lacks_room=rules.full_volume_needs_resume or not rules.full_volume_pauses_all)
    return _with_unknown_cause(cluster, vm, ReadFault.CRITICAL)


def _with_cause_of_failed_role(cluster: Cluster, vm: VirtualMachine) -> VirtualMachine:
    vm = replace(vm, left_file_bytes=0)  # For Hyper-V it's off, and so has no memory file.
    if lost := _lost_storage(cluster, vm):
        return replace(vm, pending=f"{vm.name} can't start because {lost}.")
    if lack := first_without_room(cluster, (vm,)):
        _, refusal = lack
        return replace(vm, pending=refusal.message)
    return _with_unknown_cause(cluster, vm, ReadFault.ROLE_FAILED)


def _with_unknown_cause(cluster: Cluster, vm: VirtualMachine, fault: ReadFault) -> VirtualMachine:
    vm = replace(vm, read_fault=fault)
    if vm.state is not VmState.CRITICAL:
        return vm
    return replace(vm, is_failed=True, failed_ns=0, pending=unknown_cause(cluster, vm))


def _lost_storage(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return why a VM's node can't access one of its disks, or an empty string. A node that is down tells nothing."""
    if not cluster.nodes[vm.owner].is_up:
        return ""
    reasons = (lost_disk(cluster, vm.owner, disk) for disk in needed_disks(cluster, vm))
    return next(filter(None, reasons), "")


def offline_volumes(cluster: Cluster) -> tuple[VolumeId, ...]:
    """Return the volumes that are offline. An inventory doesn't say why."""
    return tuple(volume.id for volume in cluster.volumes.values() if volume.state is VolumeState.OFFLINE)


def failed_links(cluster: Cluster) -> tuple[tuple[NodeId, NetworkId], ...]:
    """Return the links that are down, although their nodes aren't."""
    down = (link for link in cluster.links.values() if not link.up)
    return tuple((link.node, link.network) for link in down if cluster.nodes[link.node].has_power)
