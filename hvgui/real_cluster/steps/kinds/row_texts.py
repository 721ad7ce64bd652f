"""The sentences with which a confirmation warns of a step on a VM. What it changes is in `steps/difference`."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import CheckpointPurpose, Snapshot, by_id, descendants, shown
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vm_settings import StartDevice
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.storage.file_users import other_users, real_path
from hvgui.cluster.rules.vms.automatic_checkpoints import checkpoint_merged_by_stop
from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.cluster.values.names import list_names, plural
from hvgui.real_cluster.steps.kinds.row_limits import applied_checkpoint, deleted_checkpoints
from hvgui.requests.checks.disks.needed_files import user_names
from hvgui.requests.core.request import Request
from hvgui.requests.difference.vm_values import format_moment_taken, format_name_and_date
from hvgui.requests.network.adapters import RemoveAdapter
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.settings import SetStartOrder
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm

_MAX_NAMED_CHECKPOINTS = 10
_UNSAVED = "all that its programs haven't written to disk"

# The way back


def way_back_from_memory(request: SetMemory, _cluster: Cluster, vm: VirtualMachine) -> str:
    """Return that a running VM keeps a wider range of Dynamic Memory, or an empty text."""
    old = vm.memory.settings
    new = request.settings
    is_wider = new.least_bytes < old.least_bytes or new.most_bytes > old.most_bytes
    if vm.state.holds_memory and old.dynamic and is_wider:
        return f"There is no way back while {vm.name} runs: its minimum can only fall, and its maximum only rise."
    return ""


def way_back_from_new_disk(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> str:
    """Return that checkpoints are in the way of removing the disk again, or an empty text."""
    if not vm.snapshots:
        return ""
    return f"There is no Undo. Remove disk only takes it back once all checkpoints of {vm.name} have been deleted."


# What is lost


def loss_by_delete(request: DeleteSnapshot, _cluster: Cluster, vm: VirtualMachine) -> str:
    """Name the checkpoints that the VM can no longer return to."""
    checkpoints = deleted_checkpoints(request, vm)
    kept = "Its present state stays as it is."
    if len(checkpoints) == 1:
        return f"{vm.name} loses the checkpoint {format_name_and_date(checkpoints[0])}. {kept}"
    names = list_names([f"'{checkpoint.name}'" for checkpoint in checkpoints], _MAX_NAMED_CHECKPOINTS)
    return f"{vm.name} loses {len(checkpoints)} checkpoints: {names}. {kept}"


def loss_by_apply(request: ApplySnapshot | RevertVm, _cluster: Cluster, vm: VirtualMachine) -> str:
    """Name the changes that no checkpoint keeps. They begin at the one that the VM is based on."""
    target = applied_checkpoint(request, vm)
    returns = f"It returns to the checkpoint {format_name_and_date(target)}."
    if isinstance(request, ApplySnapshot) and request.takes_first:
        if vm.state.holds_memory:
            return f"{vm.name} is turned off, and loses all that its new checkpoint doesn't keep. {returns}"
        return f"{vm.name} loses its present state, which only its new checkpoint keeps. {returns}"
    base = by_id(vm.snapshots).get(vm.base_snapshot)
    if base is None:
        return f"{vm.name} loses all changes that no checkpoint keeps. {returns}"
    if _is_later(target, base, vm):
        # The VM has gone back before, and what it did between the two checkpoints now returns.
        return f"{vm.name} loses all changes since it last returned to a checkpoint. {returns}"
    since = f"the checkpoint '{base.name}'"
    if moment := format_moment_taken(base):
        since = f"{moment}, when '{base.name}' was taken"
    lost = f"{vm.name} loses all changes since {since}."
    return lost if base is target else f"{lost} {returns}"


def _is_later(checkpoint: Snapshot, other: Snapshot, vm: VirtualMachine) -> bool:
    if checkpoint in descendants(vm.snapshots, other.id):
        return True
    return bool(other.created) and checkpoint.created > other.created


def _with_lost_checkpoint(loss: str, cluster: Cluster, vm: VirtualMachine) -> str:
    checkpoint = checkpoint_merged_by_stop(cluster, vm)
    if checkpoint is None:
        return loss
    return f"{loss} It also loses its automatic checkpoint {format_name_and_date(checkpoint)}."


def loss_by_turn_off(_request: Request, cluster: Cluster, vm: VirtualMachine) -> str:
    """Name what a VM loses with its power."""
    if vm.state is VmState.SAVED:
        return _with_lost_checkpoint(f"{vm.name} loses its saved memory, with {_UNSAVED}.", cluster, vm)
    return _with_lost_checkpoint(f"{vm.name} loses {_UNSAVED}, as in a power failure.", cluster, vm)


def loss_by_force(_request: Request, cluster: Cluster, vm: VirtualMachine) -> str:
    """Name what a forced shutdown loses at worst."""
    loss = f"{vm.name} loses {_UNSAVED}. If its guest doesn't shut down, Hyper-V may turn it off."
    return _with_lost_checkpoint(loss, cluster, vm)


def loss_by_reset(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> str:
    """Name what a reset loses."""
    return f"{vm.name} loses {_UNSAVED}, and its clients are disconnected until it has started again."


def loss_by_removed_adapter(request: RemoveAdapter, cluster: Cluster, vm: VirtualMachine) -> str:
    """Name the clients that are cut off, and what a new adapter wouldn't bring back."""
    for_good = "A new adapter gets another MAC address, and the guest may not give it the old IP settings."
    switch = switch_name(cluster, vm.adapters[request.adapter])
    if not switch:
        return f"{vm.name} loses a network adapter that isn't connected. {for_good}"
    if len(vm.adapters) == 1:
        when = "From then on" if vm.is_running else "After its next start"
        return f"{when}, no client reaches {vm.name}, because this is its last network adapter. {for_good}"
    if vm.is_running:
        return f"This cuts off the clients that reach {vm.name} through its adapter on {switch}. {for_good}"
    return f"After its next start, no client reaches {vm.name} through its adapter on {switch}. {for_good}"


def loss_by_removed_disk(request: RemoveDisk, cluster: Cluster, vm: VirtualMachine) -> str:
    """Name the disk, and its file that stays. The request's own check warns of what that means to the guest."""
    disk = request.disk(cluster)
    if disk is None:
        return ""
    return f"{vm.name} loses the disk {disk.name}. {describe_kept_disks(cluster, vm, (disk,))}"


def describe_kept_disks(cluster: Cluster, vm: VirtualMachine, disks: Sequence[VirtualDisk]) -> str:
    """Name the files that stay, and the other VMs that need one. People delete such files by hand afterward."""
    sentences = [describe_kept_files([real_path(vm, disk) for disk in disks])]
    for disk in disks:
        if users := other_users(cluster, (disk.local_node, real_path(vm, disk)), vm.id):
            need = plural(len(users), "needs", "need")
            sentences.append(f"Don't delete {disk.name}, because {user_names(cluster, users, vm)} {need} it.")
    return " ".join(sentences)


def describe_kept_files(paths: Sequence[str]) -> str:
    """Return the sentence that names every disk file that a step leaves behind."""
    if not paths:
        return ""
    if len(paths) == 1:
        return f"The file {paths[0]} stays, and still takes up its space."
    return f"These files stay, and still take up their space: {list_names(paths, len(paths))}."


def warn_of_bitlocker(request: SetStartOrder, _cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Warn of a device before the disk, which Microsoft's overview of BitLocker recovery lists as a cause."""
    first = next(device for device in request.order if device in boot_order_of(vm))
    if (vm.tpm_guardians or vm.reported.has_tpm) and first is not StartDevice.HARD_DISK:
        yield f"{vm.name} has a virtual TPM. With this order, BitLocker may ask for its recovery key."


def warn_of_backup(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Warn of a backup's checkpoint. It doesn't tell whether that backup still runs, or has left it behind."""
    if any(checkpoint.purpose is CheckpointPurpose.BACKUP for checkpoint in shown(vm.snapshots)):
        yield f"{vm.name} has a backup's checkpoint, so a backup may be reading its disks. Make sure that it has ended."
