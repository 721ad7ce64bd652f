"""The last guard of every step that writes: there is room for it, wherever it writes. It calls space.ps1.

It follows from the step's cmdlets. Files that exist are measured when the guard runs, where the real VM has them. New
ones are checked where the commands put them.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import by_id
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import (
    VirtualMachine,
    VmState,
    first_memory_file_bytes,
    memory_file_bytes,
    reserves_memory_file,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, memory_file_place, place_size
from hvgui.cluster.rules.vms.automatic_checkpoints import checkpoint_merged_by_stop, may_have_automatic_checkpoint
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.exchange.runbook.core.cmdlet_registry import CmdletRegistry, WrittenLines
from hvgui.exchange.runbook.core.guard import Declared, Guard, Obstacle
from hvgui.exchange.runbook.core.plan import ONE
from hvgui.exchange.runbook.core.step_parts import vms_in
from hvgui.exchange.runbook.guards.import_guards import scripted_import
from hvgui.exchange.runbook.guards.vm_guards import vm_into_variable, vm_lookup
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.checks.disks.merging import max_merge_bytes
from hvgui.requests.checks.storage.space_checks import shortage
from hvgui.requests.checks.storage.storage_checks import bytes_to_save
from hvgui.requests.checks.vms.automatic_checkpoints import HAS_AUTOMATIC_BASE, powered_off_among
from hvgui.requests.checks.vms.import_checks import peak_bytes
from hvgui.requests.checks.vms.incoming_vm import IncomingVm, folder_of
from hvgui.requests.checks.vms.new_vm_checks import needs_by_place
from hvgui.requests.core.powershell import get_drive, is_2012, quoted, whole_megabytes
from hvgui.requests.core.problems import capitalized
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm, new_machine
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.import_script import home_folder
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.snapshots import DeleteSnapshot, memory_to_keep

SAVES = ("Save-VM", "Move-ClusterVirtualMachineRole Quick")
STARTS = ("Start-VM", "Start-ClusterGroup", "Restart-VM")

_EMPTY_FILE_BYTES = 4 * MIB
"""The size of a new differencing disk."""
_MOVE_FACTOR = 1.1
"""Our own margin for what disks grow by while they are copied, which takes the longer the larger they are."""
_KEPT_BY_MOVE_PERCENT = 2
"""Our own margin for what the other VMs on a shared volume write meanwhile."""
_KEPT_BY_COPY_PERCENT = 10
"""How much of a shared volume stays free beside the export and the copy. A full one pauses every VM on it."""
LEAVES_TOO_LITTLE = "leaves-too-little"
_FREE_SOME = "Select another location, or free some space."
_ITS_NODE = "$vm.ComputerName"
_ITS_FILES = "(Get-DiskFilesSize $vm)"
_ITS_MEMORY_FILE = "(Get-MemoryFileSize $vm)"
_ITS_MEMORY = "(Get-MemorySize $vm)"
_MAY_SAVE = f"Save-VM {HAS_AUTOMATIC_BASE}"
"""The usage with which a script saves a VM that the lab expects to be turned off."""


class _Write(NamedTuple):
    """Something that a step writes. `node`, `path` and `size` are PowerShell expressions."""

    purpose: str
    node: str
    path: str
    size: str
    in_lab: Mapping[StoragePlace, int] | None = None
    """The bytes written to each place, if the lab accepts the request even where they don't fit."""
    kept_percent: int = 0
    """How much of a shared volume has to stay free."""
    is_early: bool = False
    """Whether the need is the same whatever earlier steps do to the VM. What memory needs isn't."""


class _OwnGuard(NamedTuple):
    """Writes whose guard has to find the files first."""

    purpose: str
    line: str
    in_lab: Mapping[StoragePlace, int]


WRITES = CmdletRegistry[_Write | _OwnGuard]()
"""What the cmdlets write that create, copy, merge or enlarge a file."""


def space_guards(commands: WrittenLines) -> list[Declared]:
    """Return the guards of free space for a step. Without the Hyper-V module, a person does what writes."""
    cluster = commands.cluster
    guards: list[Declared] = []
    groups: dict[tuple[str, str], list[_Write]] = {}
    for write in _writes_of(commands):
        if isinstance(write, _OwnGuard):
            guards.append(Guard(write.line, tuple(_shortages(cluster, write))))
        else:
            groups.setdefault((write.purpose, write.node), []).append(write)
    for (purpose, node), writes in groups.items():
        paths = ", ".join(write.path for write in writes)
        sizes = ", ".join(write.size for write in writes)
        line = f"Assert-Space -On {node} -Path {paths} -Bytes {sizes} -For {quoted(purpose)}"
        obstacles = [obstacle for write in writes for obstacle in _shortages(cluster, write)]
        kept_percent = max(write.kept_percent for write in writes)
        if isinstance(commands.request, CloneVm):
            kept_percent = _KEPT_BY_COPY_PERCENT
            obstacles += _lack_beside_copy(cluster, commands.request.incoming(cluster).on_real_cluster)
        if kept_percent:
            line += f" -KeepPercent {kept_percent}"
        guards.append(Guard(line, tuple(obstacles), is_early=all(write.is_early for write in writes)))
    if guards and commands.named_vm is not None:
        guards.insert(0, vm_into_variable(cluster, commands.named_vm))
    return guards


def _shortages(cluster: Cluster, write: _Write | _OwnGuard) -> Iterator[Obstacle]:
    for place, size_bytes in (write.in_lab or {}).items():
        if lack := shortage(cluster, place, size_bytes):
            size = format_bytes(size_bytes + lack.reserved_bytes)
            text = f"{lack.name} has {lack.free} free, and hvgui needs {lack.needed} there for {write.purpose}."
            warning = f"The script stops unless {lack.name} has {size} free for {write.purpose}."
            yield _no_room("no-room-meanwhile", lack.with_reserve(capitalized(text)), lack.name, warning)


def _no_room(code: str, text: str, place: str, warning: str) -> Obstacle:
    return Obstacle(code, text, _FREE_SOME, place, runbook_warning=warning)


def peak_bytes_by_place(cluster: Cluster, incoming: IncomingVm) -> dict[StoragePlace, int]:
    """Return the most that a copy writes to each place. Its export and all files arrive in that of the first disk."""
    needs = dict(needs_by_place(cluster, incoming.vm))
    if incoming.vm.disks:
        needs[StoragePlace.of(cluster, incoming.vm.disks[0])] = peak_bytes(incoming)
    return needs


def _lack_beside_copy(cluster: Cluster, incoming: IncomingVm) -> Iterator[Obstacle]:
    refusal = f"Can't copy to {incoming.vm.name} because the export and the copy"
    for place, needed_bytes in peak_bytes_by_place(cluster, incoming).items():
        name = place.name_in_sentence(cluster)
        size = place_size(cluster, place)
        if lack := shortage(cluster, place, needed_bytes):
            text = f"{refusal} need {lack.needed} on {lack.name}, and {lack.free} is free."
            yield _no_room("no-room-meanwhile", lack.with_reserve(text), name, "")
        elif place.volume is not None and size is not None:
            left_bytes = size.room_bytes - needed_bytes
            if 100 * left_bytes < _KEPT_BY_COPY_PERCENT * size.size_bytes:
                text = f"{refusal} would leave {format_bytes(left_bytes)} on {name}, which is less than a tenth of it."
                warning = f"The script stops unless a tenth of {name} stays free beside the export and the copy."
                yield _no_room(LEAVES_TOO_LITTLE, text, name, warning)


def _writes_of(commands: WrittenLines) -> Iterable[_Write | _OwnGuard]:
    lacks_its_vm = commands.request.named_vm is not None and commands.named_vm is None
    if not is_2012(commands.cluster) or lacks_its_vm:
        return ()
    if isinstance(commands.request, PatchNodes):
        return ()  # Its scripts consist of `maintenance_steps`, whose drains have `save_guard`.
    return WRITES.of(commands)


def _unmeasured(commands: WrittenLines) -> TypeError:
    """Return the error for a new kind of request. Having no script is better than having one without its guard."""
    return TypeError(f"space_guards.py can't tell what the commands of {type(commands.request).__name__} write.")


def _its_vm(commands: WrittenLines) -> VirtualMachine:
    if commands.named_vm is None:
        raise _unmeasured(commands)
    return commands.named_vm


def _new_vm(commands: WrittenLines) -> VirtualMachine | None:
    """Return the VM that a step creates or imports."""
    request = commands.request
    if isinstance(request, NewVm):
        return new_machine(commands.cluster, request)
    if isinstance(request, ImportVm | CloneVm) and (incoming := scripted_import(request, commands.cluster)):
        return incoming.vm
    return None


def _of_new_vm(cluster: Cluster, vm: VirtualMachine, path: str, size: str) -> _Write:
    return _Write(f"the files of {vm.name}", _host(cluster, vm.owner), quoted(path), size)


def _size(size_bytes: int) -> str:
    return f"{whole_megabytes(size_bytes) // MIB}MB"


def _host(cluster: Cluster, node: NodeId) -> str:
    return quoted(node_name(cluster, node))


def _real_drive(disk: VirtualDisk) -> str:
    """Return the expression for the drive that the real VM has in the place of a disk."""
    return f"({get_drive('$vm', disk.slot)}{ONE})"


def _memory_in_lab(cluster: Cluster, vm: VirtualMachine, size_bytes: int) -> dict[StoragePlace, int]:
    place = memory_file_place(cluster, vm)
    if place is None or source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
        return {}
    return {place: size_bytes}


# Disks


@WRITES.register("New-VHD")
def _new_disks(commands: WrittenLines) -> Iterator[_Write]:
    if isinstance(commands.request, AddDisks):
        for disk in commands.request.commands(commands.cluster).created_disks:
            yield _Write("the new disks", _ITS_NODE, quoted(disk.path), _size(disk.file_bytes), is_early=True)
    elif vm := _new_vm(commands):
        for disk in vm.disks:
            yield _of_new_vm(commands.cluster, vm, disk.path, _size(disk.file_bytes))
    else:
        raise _unmeasured(commands)


@WRITES.register("Resize-VHD")
def _larger_disk(commands: WrittenLines) -> Iterator[_Write]:
    request = commands.request
    if not isinstance(request, ExpandDisk):
        raise _unmeasured(commands)
    if disk := request.disk(commands.cluster):
        path = f"{_real_drive(disk)}.Path"
        growth = f"(Get-ExpansionSize $vm {path} {_size(request.new_bytes)})"
        yield _Write(f"the expansion of {disk.name}", _ITS_NODE, path, growth, is_early=True)


@WRITES.register("Move-VMStorage", "Move-VM")
def _moved_files(commands: WrittenLines) -> Iterator[_Write]:
    request = commands.request
    if new_vm := _new_vm(commands):
        yield from _disks_that_move_on(commands, new_vm)
        return
    if not isinstance(request, MoveStorage):
        raise _unmeasured(commands)
    vm = _its_vm(commands)
    node = _ITS_NODE
    if request.to is not None and request.takes_vm(vm):
        node = _host(commands.cluster, request.to)
    folder = quoted(request.destination(commands.cluster, vm))
    sizes = _sizes_of_parts(commands.cluster, request, vm) if request.only else (_ITS_FILES, _ITS_MEMORY_FILE)
    size = f"({_MOVE_FACTOR} * ({' + '.join(sizes) or 0}))"
    in_lab = {request.target_place(commands.cluster): room_for_move(request, commands.cluster, vm)}
    yield _Write(f"the files of {vm.name}", node, folder, size, in_lab, _KEPT_BY_MOVE_PERCENT, is_early=True)


def room_for_move(request: MoveStorage, cluster: Cluster, vm: VirtualMachine) -> int:
    """Return the free space without which the guard of a storage migration stops it."""
    needed_bytes = round(_MOVE_FACTOR * stored_bytes(cluster, vm, request.only))
    if request.volume is not None:
        needed_bytes += cluster.volumes[request.volume].size_bytes * _KEPT_BY_MOVE_PERCENT // 100
    return needed_bytes


def _sizes_of_parts(cluster: Cluster, request: MoveStorage, vm: VirtualMachine) -> Iterator[str]:
    for disk in request.moved_disks(cluster, vm):
        yield f"(Get-OwnFilesSize $vm @(Get-DrivesAt $vm {quoted(slot_text(disk.slot))}))"
    uses = [folder.use for folder in request.moved_folders(cluster, vm)]
    if FileUse.CONFIGURATION in uses:
        yield _ITS_MEMORY_FILE
    if FileUse.CHECKPOINTS in uses:
        yield "(Get-CheckpointMemorySize $vm)"


def _disks_that_move_on(commands: WrittenLines, vm: VirtualMachine) -> Iterator[_Write]:
    """All files of an import arrive in one folder, and some disks belong elsewhere."""
    cluster = commands.cluster
    for disk in vm.disks:
        if folder_of(disk) in ("", home_folder(cluster, vm)):
            continue
        if commands.has("Export-VM"):
            size = f"(Get-ChainSize $vm {_real_drive(disk)})"
        else:
            file = f"{_host(cluster, vm.owner)} $ExportFolder {quoted(disk.name)}"
            size = f"(Get-ExportedFileSize {file} -AtLeast {_size(disk.file_bytes)})"
        yield _of_new_vm(cluster, vm, folder_of(disk), size)


# Exports and imports


@WRITES.register("Export-VM", "Export-VMSnapshot")
def _export(commands: WrittenLines) -> Iterator[_Write]:
    size = f"({_ITS_FILES} + {_ITS_MEMORY})"
    if copy := _new_vm(commands):
        yield _of_new_vm(commands.cluster, copy, home_folder(commands.cluster, copy), size)  # It's beside the copy.
    else:
        yield _Write(f"the export of {_its_vm(commands).name}", _ITS_NODE, "$ExportFolder", size)


@WRITES.register("Import-VM")
def _imported_files(commands: WrittenLines) -> Iterator[_Write]:
    cluster = commands.cluster
    vm = _new_vm(commands)
    if vm is None:
        raise _unmeasured(commands)
    if not commands.has("-Copy"):
        return
    size = _ITS_FILES
    if not commands.has("Export-VM"):
        size = f"(Get-FolderSize {_host(cluster, vm.owner)} $ExportFolder)"
    yield _of_new_vm(cluster, vm, home_folder(cluster, vm), size)


# Checkpoints


@WRITES.register("Checkpoint-VM")
def _new_checkpoint(commands: WrittenLines) -> Iterator[_Write]:
    vm = _its_vm(commands)
    purpose = f"the checkpoint of {vm.name}"
    is_saved = commands.has("Save-VM") and not commands.has(_MAY_SAVE)
    if is_saved:
        purpose = f"the checkpoint and the saved memory of {vm.name}"
    for disk in vm.disks:
        if disk.kind is not DiskKind.PHYSICAL:
            yield _Write(purpose, _ITS_NODE, f"{_real_drive(disk)}.Path", _size(_EMPTY_FILE_BYTES))
    memory_bytes = memory_to_keep(vm, commands.cluster)
    in_lab = _memory_in_lab(commands.cluster, vm, memory_bytes)
    if memory_bytes:
        yield _Write(purpose, _ITS_NODE, "$vm.SnapshotFileLocation", _ITS_MEMORY, None if is_saved else in_lab)
    # The memory is then written a second time, and both files have to fit.
    if is_saved:
        both = Counter(in_lab) + bytes_to_save(commands.cluster, (vm,))
        yield _Write(purpose, _ITS_NODE, "$vm.ConfigurationLocation", "(Get-SizeToSave $vm)", both)
    elif commands.has(_MAY_SAVE):
        yield _Write(purpose, _ITS_NODE, "$vm.ConfigurationLocation", "(Get-SizeToSaveIfAutomatic $vm)")


@WRITES.register("Remove-VMSnapshot", "Remove-VM")
def _merged_files(commands: WrittenLines) -> Iterator[_OwnGuard]:
    if commands.has("Import-VM"):
        return  # A copy is merged in the space that its deleted export leaves.
    vm = _its_vm(commands)
    if isinstance(commands.request, DeleteVm) and not commands.request.may_merge(vm):
        return
    line = "Assert-SpaceToMerge $vm"
    deleted = frozenset(by_id(vm.snapshots))
    if isinstance(commands.request, DeleteSnapshot):
        deleted = commands.request.deleted_ids(vm)
        line += f" -Checkpoint ({commands.text_after('$checkpoint = ')})"
        if commands.has("-IncludeAllChildSnapshots"):
            line += " -Subtree"
    yield _OwnGuard(f"the merge of {vm.name}", line, max_merge_bytes(commands.cluster, vm, deleted))


@WRITES.register("Stop-VM", "Move-ClusterVirtualMachineRole Shutdown", "Stop-Computer")
def _merged_automatic_checkpoints(commands: WrittenLines) -> Iterator[_OwnGuard]:
    cluster = commands.cluster
    vms = _powered_off_vms(commands)
    if line := stop_guard(cluster, vms):
        sizes = Counter[StoragePlace]()
        for vm in vms:
            if checkpoint := checkpoint_merged_by_stop(cluster, vm):
                sizes += max_merge_bytes(cluster, vm, (checkpoint.id,))
        yield _OwnGuard("merging automatic checkpoints", line, sizes)


def _powered_off_vms(commands: WrittenLines) -> list[VirtualMachine]:
    """Return the VMs that a step shuts down or turns off. Applying a checkpoint does that only if nothing is merged."""
    if isinstance(commands.request, ShutDownCluster | ShutDownNode):
        return powered_off_among(commands.request.stops(commands.cluster))
    if commands.changed_vm is None or commands.has("Restore-VMSnapshot"):
        return []
    return [commands.changed_vm]


def stop_guard(cluster: Cluster, vms: Iterable[VirtualMachine]) -> str:
    """Check that there is room to merge the automatic checkpoints of these VMs. Empty: none of them can have one."""
    lookups = [f"({vm_lookup(cluster, vm)})" for vm in vms if may_have_automatic_checkpoint(cluster.profile, vm)]
    return f"Assert-SpaceToStop {', '.join(lookups)}" if lookups else ""


# Memory files


@WRITES.register(*SAVES, "Set-VM -AutomaticStopAction Save")
def _saved_memory(commands: WrittenLines) -> Iterator[_OwnGuard]:
    cluster = commands.cluster
    vms = [cluster.vms[vm] for vm in vms_in(commands.request, cluster)]
    if not vms:
        return  # A new VM is off, and has no memory to save.
    if commands.has("Checkpoint-VM"):
        return  # `_new_checkpoint` counts both.
    guard = save_guard(cluster, vms)
    if commands.has(_MAY_SAVE):
        yield _OwnGuard("saved memory", f"if (Get-AutomaticCheckpoint $vm) {{ {guard} }}", {})
    else:
        yield _OwnGuard("saved memory", guard, bytes_to_save(cluster, vms))


def save_guard(cluster: Cluster, vms: Iterable[VirtualMachine]) -> str:
    """Check that there is room to save these VMs together."""
    lookups = (f"({vm_lookup(cluster, vm)})" for vm in vms)
    return f"Assert-SpaceToSave {', '.join(lookups)}"


@WRITES.register("Stop-Cluster")
def _memory_of_all_roles(commands: WrittenLines) -> Iterator[_OwnGuard]:
    cluster = commands.cluster
    vms = [vm for vm in cluster.vms.values() if vm.highly_available]
    if isinstance(commands.request, ShutDownCluster) and commands.has("Stop-VM"):
        stopped = {vm.id for vm in commands.request.stopped_first(cluster)}
        if left := [vm for vm in vms if vm.state.holds_memory and vm.id not in stopped]:
            yield _OwnGuard("saved memory", save_guard(cluster, left), bytes_to_save(cluster, left))
        return
    line = "Assert-SpaceToSave @(Get-NodeVM (Get-RunningNodes) | Where-Object { $_.IsClustered })"
    yield _OwnGuard("saved memory", line, bytes_to_save(cluster, vms))


@WRITES.register(*STARTS, "Set-VMMemory -StartupBytes")
def _memory_file(commands: WrittenLines) -> Iterator[_Write]:
    cluster = commands.cluster
    starts = commands.has(*STARTS)
    if new_vm := _new_vm(commands):
        size_bytes = first_memory_file_bytes(cluster.profile, new_vm, will_start=starts)
        if size_bytes and new_vm.disks:
            write = _of_new_vm(cluster, new_vm, home_folder(cluster, new_vm), _size(size_bytes))
            is_in_place = commands.has("Import-VM") and not commands.has("-Copy")
            yield write._replace(path="$ExportFolder") if is_in_place else write
        return
    vm = _its_vm(commands)
    if not cluster.nodes[vm.owner].is_up or not (starts or vm.state.holds_memory):
        return
    startup_bytes = startup_bytes_after(commands.request, vm)
    size = "(Get-MemoryFileGrowth $vm)"
    if commands.has("Set-VMMemory -StartupBytes"):
        size = f"(Get-MemoryFileGrowth $vm {_size(startup_bytes)})"
    in_lab = None
    if reserves_memory_file(cluster.profile, vm) and vm.state is not VmState.SAVED:
        in_lab = _memory_in_lab(cluster, vm, startup_bytes - memory_file_bytes(cluster.profile, vm))
    yield _Write(f"the memory of {vm.name}", _ITS_NODE, "$vm.ConfigurationLocation", size, in_lab)


def startup_bytes_after(request: Request, vm: VirtualMachine) -> int:
    """Return the startup memory that a VM has after a request."""
    if isinstance(request, RestartWithMemory | SetMemory):
        return request.settings.startup_bytes
    if isinstance(request, ResizeVm) and request.memory_bytes:
        return request.rounded_bytes(vm)
    return vm.memory.settings.startup_bytes
