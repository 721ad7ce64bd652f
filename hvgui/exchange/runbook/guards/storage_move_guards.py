"""The guards around a storage migration. They call functions of storage-moves.ps1 and file-users.ps1.

Its guard of free space is in `space_guards`, and that against a backup in `backup_guards`.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.vm_settings import FOLDER_PROPERTIES, FOLDER_USES
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.live_migration import storage_migration_limit
from hvgui.cluster.rules.storage.base_images import all_images_of
from hvgui.cluster.rules.storage.file_users import disk_files, real_path
from hvgui.exchange.runbook.core.guard import (
    AsRead,
    Declared,
    Guard,
    Obstacle,
    Unseen,
    WayPast,
)
from hvgui.exchange.runbook.core.guard_tables import VM_NEEDS, VM_RESULTS, VM_STATE_NEEDS
from hvgui.exchange.runbook.core.plan import ONE
from hvgui.exchange.runbook.guards.file_guards import own_files_guard
from hvgui.exchange.runbook.guards.vm_guards import merged_file
from hvgui.requests.checks.disks.disk_plan import shared_file_name
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.checks.vms.incoming_vm import USUAL_DISK_FOLDER
from hvgui.requests.core.powershell import get_drive, is_2012, quoted, quoted_list
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover.high_availability import RefreshRole
from hvgui.requests.migration.moved_parts import files_of_disk
from hvgui.requests.migration.storage_migration import MoveStorage, busy_nodes, relocation

_ROLE_KNOWS_FILES = "Assert-RoleKnowsFiles $vm"


def _drives_at(slot: Slot) -> str:
    return f"@(Get-DrivesAt $vm {quoted(slot_text(slot))})"


@VM_STATE_NEEDS.register(MoveStorage)
def _nodes_are_below_their_limit(request: MoveStorage, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    line = "Wait-StorageSlot $vm"
    target = vm.owner
    if request.to is not None and request.takes_vm(vm):
        target = request.to
        line += f" {quoted_list(node_name(cluster, node) for node in (vm.owner, target))}"
    names = (node_name(cluster, node) for node in busy_nodes(cluster, vm.owner, target))
    yield Guard(line, tuple(_at_limit(name, storage_migration_limit(cluster)) for name in names))


def _at_limit(node: str, limit: int) -> Obstacle:
    text = f"{node} is at its limit of {limit} storage migrations, so Hyper-V would fail this one."
    return Obstacle("at-limit", text, "Wait until one has ended.", node, way_past=WayPast.WAITING)


@VM_NEEDS.register(MoveStorage)
def _files_can_move(request: MoveStorage, cluster: Cluster, vm: VirtualMachine) -> Iterator[Declared]:
    if not request.only:
        yield own_files_guard("Assert-OwnFiles $vm 'move'", cluster, vm, list(disk_files(vm)), "move")
        # The request's own check warns of the images that the lab knows.
        if vm.disks and not all_images_of(cluster, vm):
            yield Unseen("Assert-NoBaseImage $vm")
        return
    for disk in request.moved_disks(cluster, vm):
        drive = f"-Drive ({get_drive('$vm', disk.slot)}{ONE})"
        if path := real_path(vm, merged_file(vm, disk)):
            yield AsRead(f"Assert-Files $vm {quoted(path)} {drive}")
        line = f"Assert-OwnFiles $vm 'move' -Drive {_drives_at(disk.slot)}"
        yield own_files_guard(line, cluster, vm, files_of_disk(vm, disk), "move")


@VM_NEEDS.register(MoveStorage)
def _files_can_arrive(request: MoveStorage, cluster: Cluster, vm: VirtualMachine) -> Iterator[Declared]:
    if not _is_scripted(request, cluster):
        return
    if request.moves_parts(vm):
        for slot, folder in relocation(cluster, vm, request).folder_by_slot.items():
            yield Unseen(f"Assert-CanArrive $vm {quoted(folder)} -Drive {_drives_at(slot)}")
        return
    # Hyper-V puts the disks of a whole VM into a subfolder.
    disk_folder = f"{request.destination(cluster, vm)}\\{USUAL_DISK_FOLDER}"
    line = f"Assert-CanArrive $vm {quoted(disk_folder)}"
    if request.to is not None and request.takes_vm(vm):
        line += f" -On {quoted(node_name(cluster, request.to))}"
    name = shared_file_name(cluster, vm)
    twins = Obstacle("same-file-name", f"{vm.name} has two files named {name}.", "Move one disk at a time.", vm.name)
    yield Guard(line, (twins,) if name else ())


@VM_RESULTS.register(MoveStorage)
def _files_have_moved(request: MoveStorage, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    if not _is_scripted(request, before) or vm.id not in before.vms:
        return
    old = before.vms[vm.id]
    if request.moves_parts(old):
        going = relocation(before, old, request)
        for slot, folder in going.folder_by_slot.items():
            yield _files_are_below(f"A file of the disk at {slot_text(slot)}", _drives_at(slot), folder)
        folder_by_use = {moved.use: moved.path for moved in going.folders or ()}
    else:
        destination = request.destination(before, old)
        yield _files_are_below(f"A file of {vm.name}", "@(Get-AllDrives $vm)", destination)
        folder_by_use = dict.fromkeys(FOLDER_USES, destination)
    for use, folder in folder_by_use.items():
        yield f"Assert-Below {quoted(f'The {use.value} of {vm.name}')} $vm.{FOLDER_PROPERTIES[use]} {quoted(folder)}"
    if vm.highly_available:
        yield _ROLE_KNOWS_FILES


@VM_RESULTS.register(RefreshRole)
def _role_knows_files(_request: Request, before: Cluster, _vm: VirtualMachine) -> Iterator[str]:
    if is_2012(before):
        yield _ROLE_KNOWS_FILES


def _is_scripted(request: MoveStorage, cluster: Cluster) -> bool:
    """A person moves files to a dedicated LUN, whose drive letter the lab doesn't know."""
    return request.lun is None and (request.volume is None or request.volume in cluster.volumes)


def _files_are_below(subject: str, drives: str, folder: str) -> str:
    return f"Get-OwnFiles $vm {drives} | ForEach-Object {{ Assert-Below {quoted(subject)} $_ {quoted(folder)} }}"
