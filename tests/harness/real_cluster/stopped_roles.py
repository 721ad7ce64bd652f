"""Clusters with a role that is stopped, or that holds two VMs."""

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState


def with_role(record: ClusterRecord, *vms: int, **report: object) -> ClusterRecord:
    """Return a cluster in which this was read of the roles of some VMs."""

    def reported(vm: VirtualMachine) -> VirtualMachine:
        return replace(vm, reported=replace(vm.reported, role=replace(vm.reported.role, **report)))

    return replace(record, vms=tuple(reported(vm) if vm.id in vms else vm for vm in record.vms))


def with_changed(record: ClusterRecord, number: int, **changes: object) -> ClusterRecord:
    """Return a cluster with other fields of one VM."""
    return replace(record, vms=tuple(replace(vm, **changes) if vm.id == number else vm for vm in record.vms))


def with_off(record: ClusterRecord, *vms: int) -> ClusterRecord:
    """Return a cluster in which some VMs are off."""
    for vm in vms:
        record = with_changed(record, vm, state=VmState.OFF, assigned_bytes=0)
    return record


def with_stopped_role(record: ClusterRecord, *vms: int) -> ClusterRecord:
    """Return a cluster in which no node lists some VMs."""
    return with_role(with_off(record, *vms), *vms, is_unlisted=True)


def with_shared_role(record: ClusterRecord, first: int, second: int) -> ClusterRecord:
    """Return a cluster in which a VM is in the role of another one."""
    holder = record.vms[first]
    return with_role(
        with_changed(record, second, role=holder.role_name, owner=holder.owner), first, second, is_shared=True
    )


def with_child(record: ClusterRecord, parent: int, child: int) -> ClusterRecord:
    """Return a cluster in which the first disk of a VM builds on that of another one. Both are off."""
    first, *others = record.vms[child].disks
    on_parent = replace(first, kind=DiskKind.DIFFERENCING, parent=record.vms[parent].disks[0].path)
    return with_changed(with_off(record, parent, child), child, disks=(on_parent, *others))
