"""What an export will write: each file with its place, how large it gets, and what stands in its way."""

from __future__ import annotations

import re
from pathlib import Path, PureWindowsPath

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.releases import version_of
from hvgui.cluster.storage import DiskKind, VirtualDisk
from hvgui.exchange.export.configuration import Surroundings
from hvgui.exchange.export.content import PIECE_BYTES, blocks_of, mark_of, whole_size
from hvgui.exchange.export.kept_machine import encoded, file_key, kept_machine
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.layout import BLOCK_BYTES, MOST_BYTES
from hvgui.requests.busy import busy_problem
from hvgui.requests.cloning import export_problem

DISKS, SNAPSHOTS, MACHINES = "Virtual Hard Disks", "Snapshots", "Virtual Machines"
"""The folders of an export, named as in Hyper-V."""
_NOT_IN_NAMES = re.compile(r'[<>:"/\\|?*\x00-\x1f]')
_NAME_BYTES = 200
"""File systems allow 255 bytes; the rest is reserved for the extension."""
_CONFIGURATION_BYTES = 64 * 1024
_TABLES_BYTES = 4 * 1024 * 1024
"""Headers, log and tables of a disk file, as a VHDX has them. A VHD needs less."""
_RESERVED = re.compile(r"(con|prn|aux|nul|com\d|lpt\d)(\..*)?", re.IGNORECASE)


class PlannedDisk(msgspec.Struct, frozen=True):
    """A disk file that will be written: its source, its place in the folder, and the VM that owns it."""

    disk: VirtualDisk
    place: str
    parent: str = ""


class ExportPlan(msgspec.Struct, frozen=True):
    """Everything that an export will write."""

    vm: VirtualMachine
    folder: str
    """Name of the folder to create."""
    disks: tuple[PlannedDisk, ...]
    """Parent disks come before their children."""
    around: Surroundings
    """Everything outside the VM that the configuration files refer to."""
    configuration_only: bool
    shown_bytes: int
    """Total apparent size of the files."""
    written_bytes: int
    """Bytes that are actually written. The rest are holes."""

    @property
    def has_disk_data(self) -> bool:
        """Whether the disk files would be smaller as empty dynamic disks."""
        return any(one.disk.file_bytes or one.disk.kind is DiskKind.FIXED for one in self.disks)

    def needed_bytes(self, *, has_holes: bool) -> int:
        """Return about how much space the export takes on a drive that can or can't store sparse files."""
        return self.written_bytes + (0 if has_holes else self.shown_bytes + len(self.disks) * _TABLES_BYTES)


def plan_export(
    cluster: Cluster, vm_id: VmId, *, configuration_only: bool = False, dynamic_disks: bool = False
) -> ExportPlan:
    """Return what exporting a VM will write.

    Raises VhdError if it can't be exported in its current state. A running VM is exported without its memory, so it is
    off when it is imported.
    """
    vm = cluster.vms[vm_id]
    found = export_problem(cluster, vm)
    if found is None and vm.task is not None:
        found = busy_problem(cluster, vm, vm.task)
    if found is not None:
        raise VhdError(str(found).replace("Can't", "can't", 1).rstrip("."))
    vm = replace(vm, version=version_of(cluster, vm))
    if vm.state.holds_memory:
        vm = replace(vm, state=VmState.OFF, assigned_bytes=0, saved_bytes=0, seen_features=(), booted_vendor="")
    if dynamic_disks:
        snapshots = tuple(replace(one, disks=_emptied(one.disks, vm.guid)) for one in vm.snapshots)
        vm = replace(vm, disks=_emptied(vm.disks, vm.guid), snapshots=snapshots)
    disks = () if configuration_only else _disks(vm)
    places = {file_key(one.disk): one.place for one in disks}
    shown = sum(one.disk.size_bytes if one.disk.kind is DiskKind.FIXED else one.disk.file_bytes for one in disks)
    memories = vm.saved_bytes + sum(one.memory_bytes for one in vm.snapshots)
    return ExportPlan(
        vm=vm,
        folder=safe_name(vm.name),
        disks=disks,
        around=Surroundings(
            places=places,
            networks={int(one.id): one.name for one in cluster.networks.values()},
            merges=any(one.is_deleted for one in vm.snapshots),
            record=encoded(kept_machine(cluster, vm, places, configuration_only=configuration_only)),
        ),
        configuration_only=configuration_only,
        shown_bytes=shown + (0 if configuration_only else memories),
        written_bytes=sum(_written_bytes(one.disk) for one in disks) + _CONFIGURATION_BYTES * (1 + len(vm.snapshots)),
    )


def _emptied(disks: tuple[VirtualDisk, ...], guid: str) -> tuple[VirtualDisk, ...]:
    """Return the disks as files that grow and have no blocks yet. With its blocks, a dynamic disk would be no smaller
    than a fixed one. They get marks of their own, because their files differ from the full ones."""
    return tuple(
        replace(
            disk,
            kind=DiskKind.DYNAMIC if disk.kind is DiskKind.FIXED else disk.kind,
            file_bytes=0,
            rewritten_bytes=0,
            origin=f"empty {mark_of(disk, guid)}",
        )
        for disk in disks
    )


def _written_bytes(disk: VirtualDisk) -> int:
    """Each piece touches two pages of the file system: its own, and that of the bitmap before it."""
    return blocks_of(disk) * 2 * PIECE_BYTES + 2 * PIECE_BYTES + 4 * (disk.size_bytes // BLOCK_BYTES)


def _disks(vm: VirtualMachine) -> tuple[PlannedDisk, ...]:
    """Return all disk files of the VM, parents first."""
    frozen = [disk for one in vm.snapshots for disk in one.disks]
    every = {file_key(disk): disk for disk in (*frozen, *vm.disks)}
    places: dict[str, str] = {}
    for key, disk in every.items():
        if disk.kind is DiskKind.PHYSICAL:
            raise VhdError(
                f"can't export {disk.name} of {vm.name} because it is a pass-through disk, which has no file"
            )
        is_new = _is_vhdx(disk, every)
        if whole_size(disk) > MOST_BYTES and not is_new:
            raise VhdError(
                f"can't export {disk.name} of {vm.name} because it is larger than 2,040 GB, the maximum for a VHD"
            )
        places[key] = _place(disk, set(places.values()), "x" if is_new else "")
    return tuple(PlannedDisk(disk, places[key], _parent_place(disk, places)) for key, disk in _parents_first(every))


def _parent_place(disk: VirtualDisk, places: dict[str, str]) -> str:
    """Return the parent's location, or an empty text if it isn't a file of this VM (the disk is then standalone)."""
    return places.get(disk.parent.lower(), "") if disk.kind is DiskKind.DIFFERENCING else ""


def _parents_first(every: dict[str, VirtualDisk]) -> list[tuple[str, VirtualDisk]]:
    depths: dict[str, int] = {}
    for key, disk in every.items():
        depth, above = 0, {key}
        parent = disk.parent.lower()
        if parent in every and whole_size(every[parent]) != whole_size(disk):
            raise VhdError(f"{disk.name} and its parent disk have different sizes")
        while parent in every:
            if parent in above:
                raise VhdError(f"{disk.name} is its own ancestor in its disk chain")
            above.add(parent)
            depth, parent = depth + 1, every[parent].parent.lower()
        depths[key] = depth
    return sorted(every.items(), key=lambda item: depths[item[0]])


def _is_vhdx(disk: VirtualDisk, every: dict[str, VirtualDisk]) -> bool:
    """Decide by the name of the base disk of the chain, because all disks in a chain have its format."""
    for _ in every:
        below = every.get(disk.parent.lower()) if disk.kind is DiskKind.DIFFERENCING else None
        if below is None:
            break
        disk = below
    return (disk.path or disk.name).lower().endswith((".vhdx", ".avhdx"))


def _place(disk: VirtualDisk, taken: set[str], newer: str) -> str:
    folder = SNAPSHOTS if disk.path.lower().endswith((".avhd", ".avhdx")) else DISKS
    stem = safe_name(PureWindowsPath(disk.path or disk.name).stem)
    ending = ("avhd" if folder == SNAPSHOTS else "vhd") + newer
    place, number, lower = f"{folder}/{stem}.{ending}", 1, {one.lower() for one in taken}
    while place.lower() in lower:
        number += 1
        place = f"{folder}/{stem}-{number}.{ending}"
    return place


def safe_name(name: str) -> str:
    """Return a file name that is valid on every file system and can't lead to another folder."""
    made = _NOT_IN_NAMES.sub("_", name).strip(" .")[:100]
    made = made.encode("utf-8", errors="replace")[:_NAME_BYTES].decode("utf-8", errors="ignore").strip(" .")
    made = made or "unnamed"
    return f"_{made}" if _RESERVED.fullmatch(made) else made


def target_of(plan: ExportPlan, into: Path) -> Path:
    """Return the folder that the export will create."""
    return into / plan.folder
