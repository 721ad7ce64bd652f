"""Why a request that has a row, and that a lab accepts, still isn't sent to a real VM."""

from collections.abc import Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.protection import ReplicationRole
from hvgui.cluster.records.snapshots import CheckpointPurpose, Snapshot, by_id, shown, shown_base
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.cluster.values.names import list_names
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE
from hvgui.exchange.runbook.guards.removal_guards import may_be_replicated
from hvgui.real_cluster.steps.kinds.kind import AS_RUNBOOK, only_as_runbook
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.vms.revert_warnings import backup_base_warnings
from hvgui.requests.core.entered_values import is_assumed
from hvgui.requests.core.problems import Problem
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.settings import SetAutomaticActions, SetCheckpointType, SetNotes, SetStartOrder
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot

NO_FILE_IS_DELETED = Problem(
    "runbook-only",
    "hvgui deletes no disk file on a real cluster.",
    "Keep the files, and delete them yourself afterward.",
)
_OWNERS = {
    CheckpointPurpose.BACKUP: ("a backup", "Let the backup program remove it, or use Hyper-V's own tools."),
    CheckpointPurpose.RECOVERY_POINT: ("Hyper-V Replica", "Change the VM's replication instead."),
}


def _unread(facts: str) -> Problem:
    return Problem("unread", f"The last reading lacks {facts}.", "Read the settings again.")


def _is_replica(vm: VirtualMachine) -> bool:
    replication = vm.protection.replication
    return vm.is_replica or (replication is not None and replication.role is not ReplicationRole.PRIMARY)


def losing_limits(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield why nothing that loses something is done to a VM: a backup or Hyper-V Replica is in charge of it."""
    if _is_replica(vm):
        yield Problem("replica", f"hvgui doesn't do this to {vm.name}, because it's a replica.", "Use Hyper-V Manager.")
    else:
        yield from backup_limits(cluster, vm)


def backup_limits(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield that it isn't known whether a backup is working on a VM. One that is known is a guard's obstacle."""
    if not vm.protection.is_backing_up and has_reading_missed(cluster, (Topic.VM_OPERATIONS,), vm.owner, vm.id):
        yield _unread(f"whether {vm.name} is being backed up")


def _checkpoint_limits(vm: VirtualMachine, concerned: Iterable[Snapshot]) -> Iterator[Problem]:
    if not all(checkpoint.guid for checkpoint in shown(vm.snapshots)):
        yield _unread(f"the IDs of the checkpoints of {vm.name}")
        return
    for checkpoint in concerned:
        if checkpoint.purpose is None:
            yield _unread(f"whether '{checkpoint.name}' belongs to a backup")
        elif checkpoint.purpose in _OWNERS:
            owner, remedy = _OWNERS[checkpoint.purpose]
            yield Problem("foreign-checkpoint", f"The checkpoint '{checkpoint.name}' belongs to {owner}.", remedy)


def deleted_checkpoints(request: DeleteSnapshot, vm: VirtualMachine) -> list[Snapshot]:
    """Return the checkpoints that a request deletes, the oldest first."""
    deleted_ids = request.deleted_ids(vm)
    return [checkpoint for checkpoint in shown(vm.snapshots) if checkpoint.id in deleted_ids]


def applied_checkpoint(request: ApplySnapshot | RevertVm, vm: VirtualMachine) -> Snapshot:
    """Return the checkpoint that an accepted request returns its VM to."""
    number = request.snapshot if isinstance(request, ApplySnapshot) else vm.base_snapshot
    return by_id(vm.snapshots)[number]


def delete_limits(request: DeleteSnapshot, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield the limits of deleting checkpoints. A merge that can't end would leave the step without its result."""
    yield from _checkpoint_limits(vm, deleted_checkpoints(request, vm))
    for problem in request.problems_of(cluster, vm):
        if problem.code == "merge-needs-room":
            text = f"There isn't enough free space to merge the checkpoint of {vm.name}."
            yield Problem(problem.code, text, problem.remedy)


def apply_limits(request: ApplySnapshot | RevertVm, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield the limits of returning to a checkpoint."""
    if of_target := tuple(_checkpoint_limits(vm, (applied_checkpoint(request, vm),))):
        yield from of_target
        return
    base = shown_base(vm.snapshots, vm.current_snapshot)
    if base is not None and base.purpose is None:
        yield _unread(f"whether '{base.name}' belongs to a backup")
    keeps_state = isinstance(request, ApplySnapshot) and request.takes_first
    for problem in backup_base_warnings(vm, keeps_state=keeps_state):
        yield Problem(problem.code, problem.message, problem.remedy)


def new_checkpoint_limits(request: TakeSnapshot, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield the limits of taking a checkpoint. A reading finds it by its name, so that has to be unique."""
    taken = {checkpoint.name.casefold() for checkpoint in shown(vm.snapshots)}
    if request.name.strip().casefold() in taken:
        yield Problem("name-taken", f"{vm.name} already has a checkpoint with this name.", "Enter another name.")


def new_disk_limits(request: AddDisks, _cluster: Cluster, _vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only new, empty disks on a controller that the VM has."""
    if request.format or request.controllers:
        yield only_as_runbook("add controllers or format disks")
    elif request.replicate:
        yield only_as_runbook("change a replication")
    elif not all(isinstance(disk, NewDisk) and not disk.shared for disk in request.disks):
        yield only_as_runbook("attach existing, shared or pass-through disks")


def removed_disk_limits(request: RemoveDisk, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only an ordinary disk to go, without its file."""
    disk = request.disk(cluster)
    if request.delete_file:
        yield NO_FILE_IS_DELETED
    elif disk is None or disk.kind is DiskKind.PHYSICAL or disk.shared:
        yield only_as_runbook("remove shared or pass-through disks")
    elif not _is_replica(vm) and may_be_replicated(vm, disk):  # A replica has a refusal of its own.
        yield only_as_runbook("remove replicated disks")
    elif not real_path(vm, disk) or source_of(cluster, RecordFact.DISK_LIST, vm).is_guess:
        yield _unread(f"the file of {disk.name}")
    else:
        yield from unmerged_limits(cluster, vm)
        yield from replication_limits(cluster, vm)


def replication_limits(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield that it isn't known whether a VM is replicated."""
    if vm.protection.replication is None and has_reading_missed(cluster, (Topic.REPLICATION,), vm.owner, vm.id):
        yield _unread(f"whether {vm.name} is replicated")


def role_limits(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield that it isn't known whether a VM has a role, or what else that holds."""
    if has_reading_missed(cluster, (Topic.ROLES,), vm.owner, vm.id):
        yield _unread(f"the role of {vm.name}")


def unmerged_limits(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield that a VM has checkpoints or their files, or may have."""
    if shown(vm.snapshots):
        yield Problem("has-snapshots", f"{vm.name} has checkpoints.", "Delete them first, and wait for their merge.")
    elif vm.snapshots or vm.has_checkpoint_file:
        text = f"{vm.name} still uses the file of a checkpoint."
        yield Problem("has-snapshots", text, "Wait for its merge, or follow Health's advice for it.")
    elif has_reading_missed(cluster, (Topic.CHECKPOINTS,), vm.owner, vm.id):
        yield _unread(f"the checkpoints of {vm.name}")


def expand_limits(request: ExpandDisk, cluster: Cluster, _vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only the disk's file to grow, and only from a size that was read."""
    disk = request.disk(cluster)
    if request.extend_volume:
        text = "hvgui doesn't extend a volume in a real guest."
        yield Problem("runbook-only", text, "Expand only the disk, and then extend the volume in the guest.")
    elif disk is not None and (source_of(cluster, Input.DISK_SIZES, disk).is_guess or not disk.path):
        yield _unread(f"the file or the size of {disk.name}")


def adapter_limits(request: SetAdapter, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only the switch and the VLAN of an adapter that is untagged or in one VLAN."""
    adapter = vm.adapters[request.adapter]
    reported = vm.reported
    if request.protected is not None or request.static_mac is not None:
        yield only_as_runbook("change the MAC address or the protection of a network adapter")
    elif not adapter.real_id or not reported.are_vlans_read:
        yield _unread(f"the ID or the VLAN of {adapter.name}")
    elif not adapter.vlan and (reported.trunk_vlans or reported.private_vlans):
        # A reading has these for the whole VM, so only an adapter with a VLAN of its own is known not to have them.
        text = (
            f"hvgui doesn't change {adapter.name} on a real cluster, because {vm.name} has a trunk or a private VLAN."
        )
        yield Problem("runbook-only", text, AS_RUNBOOK)


def new_adapter_limits(request: AddAdapter, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow a VLAN only where readings show it."""
    if request.vlan and vm.adapters and not vm.reported.are_vlans_read:
        yield _unread(f"the VLANs of {vm.name}")


def removed_adapter_limits(request: RemoveAdapter, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only an adapter that the script finds by its ID."""
    adapter = vm.adapters[request.adapter]
    if not adapter.real_id:
        yield _unread(f"the ID of {adapter.name}")


def boot_order_limits(request: SetStartOrder, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only a boot order that was read, and in which an entry gets another place."""
    listed = boot_order_of(vm)
    if not vm.reported.is_boot_order_read:
        yield _unread(f"the boot order of {vm.name}")
    elif boot_order_of(replace(vm, start_order=request.order)) == listed:
        text = f"This changes nothing: the boot entries of {vm.name} are {list_names([label(one) for one in listed])}."
        yield Problem("same-order", text, "A new order only sorts these.")


def checkpoint_type_limits(request: SetCheckpointType, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only another type than the one that was read."""
    if is_assumed(cluster, "checkpoints", vm):
        yield _unread(f"the checkpoint type of {vm.name}")
    elif request.checkpoints is checkpoint_type(cluster, vm):
        yield Problem("same-type", f"This changes nothing: {vm.name} has the type '{label(request.checkpoints)}'.")


def notes_limits(request: SetNotes, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only notes that a reading has whole."""
    if max(len(request.notes_after(vm.notes)), len(vm.notes)) >= LONGEST_NOTE:
        yield only_as_runbook(f"change notes of {LONGEST_NOTE:,} characters or more")


def priority_limits(request: SetFailoverPolicy, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only the priority, and only if it was read."""
    others = (request.policy, request.anti_affinity, request.start_delay_seconds)
    if others != (vm.failover, vm.anti_affinity, vm.start_delay_seconds):
        yield only_as_runbook("change more of a failover policy than the priority")
    elif is_assumed(cluster, "priority", vm):
        yield _unread(f"the priority of {vm.name}")


def start_action_limits(request: SetAutomaticActions, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Allow only the start action and its delay."""
    if request.stop is not vm.automatic.stop:
        yield only_as_runbook("change the automatic stop action")
