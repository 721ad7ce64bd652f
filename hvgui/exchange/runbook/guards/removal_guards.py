"""The guards before a disk is removed from a VM, or a VM is deleted. Those on their files are in `file_guards.py`."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab
from hvgui.cluster.rules.vms.roles import role_mates
from hvgui.cluster.values.names import count_of, list_names
from hvgui.exchange.runbook.core.guard import Guard, Obstacle, WayPast
from hvgui.exchange.runbook.core.guard_tables import VM_NEEDS, VM_STATE_NEEDS
from hvgui.exchange.runbook.core.plan import ONE
from hvgui.exchange.runbook.guards.common_guards import is_not_backed_up, merge_obstacles
from hvgui.requests.core.powershell import get_drive, get_role, is_2016
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.vms.create_and_delete import DeleteVm


def may_be_replicated(vm: VirtualMachine, disk: VirtualDisk) -> bool:
    """Return whether a disk is part of its VM's replication, or that wasn't read of a VM that has one."""
    replication = vm.protection.replication
    if replication is None:
        return vm.is_replica
    return disk.slot not in (replication.unreplicated or ())


@VM_STATE_NEEDS.register(RemoveDisk, DeleteVm)
def _is_not_backed_up(_request: RemoveDisk | DeleteVm, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if cluster.nodes[vm.owner].is_up:
        yield is_not_backed_up(vm)


@VM_NEEDS.register(RemoveDisk)
def _is_ordinary_disk(request: RemoveDisk, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """A runbook may remove a special disk, but only one that its rehearsal has known as that."""
    disk = request.disk(cluster)
    if disk is None or disk.kind is DiskKind.PHYSICAL or disk.shared:
        return
    drive = f"({get_drive('$vm', disk.slot)}{ONE})"
    yield Guard(f"Assert-OrdinaryDisk $vm {drive}")
    if not may_be_replicated(vm, disk):
        yield Guard(f"Assert-UnreplicatedDisk $vm {drive}")


@VM_STATE_NEEDS.register(DeleteVm)
def _has_nothing_to_merge(request: DeleteVm, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if not request.may_merge(vm):
        yield Guard("Wait-Merge $vm", merge_obstacles(cluster, vm))
        yield Guard("Assert-NothingToMerge $vm")


@VM_NEEDS.register(DeleteVm)
def _has_no_checkpoint(request: DeleteVm, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """This part of the guard above is also checked before the VM is shut down for the step."""
    if not request.may_merge(vm):
        yield Guard("Assert-NoCheckpointLeft $vm")


@VM_NEEDS.register(DeleteVm)
def _is_not_replicated(_request: DeleteVm, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    obstacle = Obstacle(
        "replicated",
        f"{vm.name} takes part in Hyper-V Replica.",
        "Remove its replication on both sides first.",
        vm.name,
        runbook_warning=f"The script stops unless the replication of {vm.name} is removed, or -Ignore names that VM.",
    )
    is_replicated = vm.is_replica or vm.protection.replication is not None
    yield Guard("Assert-Unreplicated $vm", (obstacle,) if is_replicated else ())


@VM_NEEDS.register(DeleteVm)
def _role_holds_nothing_else(_request: DeleteVm, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if not vm.highly_available:
        return
    held = [mate.name for mate in role_mates(cluster, vm)]
    # The cluster disk of a pass-through disk is in the role too.
    if count := vm.reported.role.other_resources or sum(disk.kind is DiskKind.PHYSICAL for disk in vm.disks):
        held.append(count_of(count, "other resource"))
    obstacle = Obstacle(
        "role-holds-more",
        f"The role {vm.role_name} also holds {list_names(held)}, which would be deleted with it.",
        "Take that out of the role in Failover Cluster Manager first.",
        vm.name,
        runbook_warning=f"The script stops while the role {vm.role_name} holds more, unless -Ignore names it.",
    )
    yield Guard(f"Assert-RoleHoldsOnly ({get_role(cluster, vm.id)}{ONE}) $vm", (obstacle,) if held else ())


@VM_NEEDS.register(DeleteVm)
def _keeps_no_keys(request: DeleteVm, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if is_2016(cluster) and not request.delete_files and not is_made_in_lab(cluster, vm):
        yield Guard("Assert-NoTpm $vm", tuple(_lost_tpm(cluster, vm)))


def _lost_tpm(cluster: Cluster, vm: VirtualMachine) -> Iterator[Obstacle]:
    if vm.tpm_guardians or vm.reported.has_tpm:
        text = f"The virtual TPM of {vm.name} is deleted with it"
    elif vm.generation == 2 and not source_of(cluster, Topic.VIRTUAL_TPMS, vm).is_known:
        text = f"It wasn't read whether {vm.name} has a virtual TPM. That would be deleted with it"
    else:
        return
    yield Obstacle(
        "lost-tpm",
        f"{text}, so that disks with BitLocker only open with their recovery keys.",
        "Make sure that you have those, or no longer need the data.",
        vm.name,
        way_past=WayPast.CHECK_BOX,
        object_id=vm.guid,
        acceptance=f"I have the recovery keys of the disks of {vm.name}, or don't need their data",
        runbook_warning=f"The script stops at a virtual TPM. With the recovery keys, let -Ignore name {vm.name}.",
    )
