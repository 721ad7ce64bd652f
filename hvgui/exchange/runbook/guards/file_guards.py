"""The guards before a step creates, moves, merges or deletes the files of a VM."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.file_users import disk_files, real_path
from hvgui.cluster.rules.storage.storage_access import others_with
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.runbook.core.guard import AsRead, Checked, Declared, Guard, Unseen
from hvgui.exchange.runbook.core.guard_tables import NEEDS, VM_NEEDS
from hvgui.exchange.runbook.core.plan import ONE
from hvgui.exchange.runbook.guards.common_guards import file_is_gone, value_is
from hvgui.exchange.runbook.guards.file_obstacles import (
    KEEPING_VERBS,
    own_chain_obstacles,
    search_obstacles,
    stopped_role_obstacles,
)
from hvgui.exchange.runbook.guards.vm_guards import merged_file
from hvgui.requests.core.powershell import (
    HAS_FILE,
    get_drive,
    on_file,
    quoted,
    quoted_list,
)
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm, new_machine
from hvgui.requests.vms.settings import SetDvdDrive
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm


@VM_NEEDS.register(RemoveDisk, ExpandDisk)
def _is_the_same_disk(request: RemoveDisk | ExpandDisk, cluster: Cluster, vm: VirtualMachine) -> Iterator[Declared]:
    disk = request.disk(cluster)
    if disk is None or disk.kind is DiskKind.PHYSICAL:
        return
    drive = f"-Drive ({get_drive('$vm', disk.slot)}{ONE})"
    if isinstance(request, RemoveDisk) and not request.delete_file and own_chain_obstacles(vm, [disk]):
        # Removing such a disk is what mends the VM, and its file can't be opened to follow the chain.
        path = f"({get_drive('$vm', disk.slot)}{ONE}).Path"
        yield AsRead(value_is(f"The file of {disk.name}", path, real_path(vm, disk)))
    elif disk.path and disk.lun is None:
        yield AsRead(f"Assert-Files $vm {quoted(merged_file(vm, disk).path)} {drive}")
    if isinstance(request, ExpandDisk):
        yield Checked("Assert-NoCheckpoint $vm")
        yield own_files_guard(f"Assert-OwnFiles $vm 'change' {drive}", cluster, vm, [disk], "change")
    elif request.delete_file:
        yield Checked("Assert-NoCheckpoint $vm")
        yield own_files_guard(f"Assert-OwnFiles $vm 'delete' {drive}", cluster, vm, [disk], "delete")


def own_files_guard(line: str, cluster: Cluster, vm: VirtualMachine, files: Sequence[VirtualDisk], verb: str) -> Guard:
    """Return a line that follows the chains of some files of a VM, and then looks for their other users."""
    if verb in KEEPING_VERBS and vm.state is not VmState.RUNNING:
        line += " -AsIfOff"
    return Guard(line, (*own_chain_obstacles(vm, files), *search_obstacles(cluster, vm, files, verb)))


def _merged_files(vm: VirtualMachine) -> list[VirtualDisk]:
    """Return the files that `Assert-OwnCheckpoints` is about."""
    slots = {file.slot for file in disk_files(vm) if file.path.lower().endswith(CHECKPOINT_FILES)}
    return [file for file in disk_files(vm) if file.slot in slots]


@VM_NEEDS.register(DeleteVm)
def _files_are_its_own(request: DeleteVm, cluster: Cluster, vm: VirtualMachine) -> Iterator[Declared]:
    if not request.may_merge(vm):
        return
    if not request.delete_files:
        yield from _merged_files_are_its_own(request, cluster, vm)
        return
    paths = [real_path(vm, merged_file(vm, disk)) for disk in vm.disks]
    if any(paths):
        yield AsRead(f"Assert-Files $vm {quoted_list(filter(None, paths))}")
    guard = "Assert-OwnFiles $vm 'delete'"
    if shared_paths := quoted_list(disk.path for disk in vm.disks if others_with(cluster, disk, vm.id)):
        guard += f" -Kept {shared_paths}"
    yield own_files_guard(guard, cluster, vm, list(disk_files(vm)), "delete")


@VM_NEEDS.register(DeleteSnapshot)
def _merged_files_are_its_own(_request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Declared]:
    yield own_files_guard("Assert-OwnCheckpoints $vm", cluster, vm, _merged_files(vm), "merge")


@VM_NEEDS.register(ApplySnapshot, RevertVm)
def _discarded_files_are_its_own(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    keeps_state = isinstance(request, ApplySnapshot) and request.takes_first
    if not keeps_state:
        discarded = [disk for disk in vm.disks if disk.path.lower().endswith(CHECKPOINT_FILES)]
        yield Guard("Assert-OwnState $vm", search_obstacles(cluster, vm, discarded, "discard"))


@VM_NEEDS.register(SetDvdDrive)
def _disc_exists(request: SetDvdDrive, cluster: Cluster, vm: VirtualMachine) -> Iterator[Unseen]:
    yield from _image_exists(cluster, vm.owner, request.path)


@NEEDS.register(NewVm)
def _files_can_be_created(request: NewVm, cluster: Cluster) -> Iterator[Declared]:
    yield from _image_exists(cluster, request.node, request.iso)
    if request.located(cluster).lun is not None:
        return
    yield from _starting_file_is_usable(request, cluster)
    if not request.existing_disk:
        for disk in new_machine(cluster, request).disks:
            yield from map(Unseen, file_is_gone(cluster, request.node, disk.path))


def _starting_file_is_usable(request: NewVm, cluster: Cluster) -> Iterator[Guard]:
    file = request.starting_file(cluster)
    if file is None:
        return
    node = quoted(node_name(cluster, request.node))
    use = "parent disk" if request.image else "disk"
    # The VM doesn't exist yet, and the guard only asks it for its node.
    guard = f"Assert-UsableFile @{{ ComputerName = {node} }} {quoted(file.path)} -As {quoted(use)}"
    # On another node, a local path means another file.
    if file.local_node is not None:
        guard += f" -On {node}"
    yield Guard(guard, () if request.image else stopped_role_obstacles(cluster, file.path))


def _image_exists(cluster: Cluster, node: NodeId, path: str) -> Iterator[Unseen]:
    if path:
        yield Unseen(value_is(f"The existence of {path}", f"({on_file(cluster, node, HAS_FILE, path)})", True))
