"""Plans an export: its files, their sizes, and the content of the simulated disks.

A simulated guest writes no real data. In each allocated block, one piece contains a mark that identifies the data, and
bytes generated from that mark. The rest is a hole, which takes no space on file systems with sparse files. Everything
is derived from the disk's mark (`content_mark`), so a copy's file has the same bytes, ID and time stamp as the
original.
"""

import hashlib
import math
import re
import uuid
from collections.abc import Iterator
from pathlib import Path, PureWindowsPath

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, VirtualDisk, content_mark
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.storage.base_images import all_images_of
from hvgui.cluster.rules.versions import version_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import is_device_name
from hvgui.exchange.export.configuration import ConfigurationContext, encode_exported_vm, exported_vm, file_key
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.vhd_format import BLOCK_BYTES, MAX_BYTES, SECTOR_BYTES
from hvgui.requests.checks.vms.incoming_vm import USUAL_DISK_FOLDER
from hvgui.requests.core.problems import busy_problem
from hvgui.requests.vms.import_and_clone import export_problem

DISKS = USUAL_DISK_FOLDER
SNAPSHOTS = "Snapshots"
MACHINES = "Virtual Machines"
"""The folders of an export, named as in Hyper-V."""
_NOT_IN_NAMES = re.compile(r'[<>:"/\\|?*\x00-\x1f]')
_NAME_BYTES = 200
"""File systems allow 255 bytes; the rest is reserved for the extension."""
_CONFIGURATION_BYTES = 64 * 1024
_TABLES_BYTES = 4 * 1024 * 1024
"""Headers, log and tables of a disk file, as a VHDX has them. A VHD needs less."""

PIECE_BYTES = 4096
_ID_NAMESPACE = uuid.uuid5(uuid.NAMESPACE_DNS, "exports.hvgui")
_GOLDEN = (math.sqrt(5) - 1) / 2
_FIRST_SECONDS = 315_532_800
_SPAN_SECONDS = 126_230_400
"""File time stamps fall between 2010 and 2013, the years of the platform, and count from the format's epoch."""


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
    around: ConfigurationContext
    """Everything outside the VM that the configuration files refer to."""
    configuration_only: bool
    shown_bytes: int
    """Total apparent size of the files."""
    written_bytes: int
    """Bytes that are actually written. The rest are holes."""
    privacy: Privacy

    @property
    def configuration_name(self) -> str:
        """The name of the VM's configuration file, without its extension. As in Hyper-V, it's the VM's ID."""
        return safe_file_name(self.vm.guid.upper())

    @property
    def has_disk_data(self) -> bool:
        """Whether the disk files would be smaller as empty dynamic disks."""
        return any(planned.disk.file_bytes or planned.disk.kind is DiskKind.FIXED for planned in self.disks)

    def needed_bytes(self, *, has_holes: bool) -> int:
        """Return about how much space the export takes on a drive that can or can't store sparse files."""
        if has_holes:
            return self.written_bytes
        return self.written_bytes + self.shown_bytes + len(self.disks) * _TABLES_BYTES


def plan_export(
    cluster: Cluster, vm_id: VmId, *, configuration_only: bool = False, dynamic_disks: bool = False
) -> ExportPlan:
    """Return what exporting a VM will write.

    Raises VhdError if it can't be exported in its current state. A running VM is exported without its memory, so it is
    off when it is imported.
    """
    vm = cluster.vms[vm_id]
    problem = export_problem(cluster, vm)
    if problem is None and vm.task is not None:
        problem = busy_problem(cluster, vm, vm.task)
    if problem is not None:
        raise VhdError(str(problem).replace("Can't", "can't", 1).rstrip("."))
    vm = replace(vm, version=version_of(cluster, vm))
    if vm.state.holds_memory:
        vm = replace(vm, state=VmState.OFF, assigned_bytes=0, saved_bytes=0, seen_features=(), booted_vendor="")
    images = () if configuration_only else _exported_images(cluster, vm)
    if dynamic_disks:
        images = _emptied(images, vm.guid)
        snapshots = tuple(replace(snapshot, disks=_emptied(snapshot.disks, vm.guid)) for snapshot in vm.snapshots)
        vm = replace(vm, disks=_emptied(vm.disks, vm.guid), snapshots=snapshots)
    disks = () if configuration_only else _disks(vm, images)
    places = {file_key(planned.disk): planned.place for planned in disks}
    disk_bytes = sum(_apparent_bytes(planned.disk) for planned in disks)
    memory_bytes = vm.saved_bytes + sum(snapshot.memory_bytes for snapshot in vm.snapshots)
    return ExportPlan(
        vm=vm,
        folder=safe_file_name(vm.name),
        privacy=privacy_of_cluster(cluster),
        disks=disks,
        around=ConfigurationContext(
            places=places,
            networks={int(network.id): network.name for network in cluster.networks.values()},
            merges=any(snapshot.is_deleted for snapshot in vm.snapshots),
            record=encode_exported_vm(
                exported_vm(cluster, vm, places, configuration_only=configuration_only, images=images)
            ),
        ),
        configuration_only=configuration_only,
        shown_bytes=disk_bytes + (0 if configuration_only else memory_bytes),
        written_bytes=sum(_written_bytes(planned.disk) for planned in disks)
        + _CONFIGURATION_BYTES * (1 + len(vm.snapshots)),
    )


def _exported_images(cluster: Cluster, vm: VirtualMachine) -> tuple[VirtualDisk, ...]:
    """Return a VM's base images, which Hyper-V exports too. Each gets its child's size, which can be larger."""
    child_sizes = {disk.parent.lower(): disk.size_bytes for disk in (*vm.checkpoint_disks, *vm.disks)}
    images = []
    for image in all_images_of(cluster, vm):
        size_bytes = child_sizes.get(image.path.lower(), image.size_bytes)
        child_sizes[image.parent.lower()] = size_bytes
        images.append(replace(image, size_bytes=size_bytes))
    return tuple(images)


def _emptied(disks: tuple[VirtualDisk, ...], guid: str) -> tuple[VirtualDisk, ...]:
    """Return the disks as empty dynamic disks. With its blocks, a dynamic disk would be no smaller than a fixed one.

    They get marks of their own, because their files differ from the full ones.
    """
    return tuple(
        replace(
            disk,
            kind=DiskKind.DYNAMIC if disk.kind is DiskKind.FIXED else disk.kind,
            file_bytes=0,
            rewritten_bytes=0,
            origin=f"empty {disk_mark(disk, guid)}",
        )
        for disk in disks
    )


def _apparent_bytes(disk: VirtualDisk) -> int:
    return disk.size_bytes if disk.kind is DiskKind.FIXED else disk.file_bytes


def _written_bytes(disk: VirtualDisk) -> int:
    # Each piece touches two pages of the file system: its own, and that of the bitmap before it.
    return used_blocks(disk) * 2 * PIECE_BYTES + 2 * PIECE_BYTES + 4 * (disk.size_bytes // BLOCK_BYTES)


def _disks(vm: VirtualMachine, images: tuple[VirtualDisk, ...]) -> tuple[PlannedDisk, ...]:
    """Return all disk files of the VM and its base images, parents first."""
    snapshot_disks = vm.checkpoint_disks
    disks = {file_key(disk): disk for disk in (*snapshot_disks, *vm.disks, *images)}
    places: dict[str, str] = {}
    for key, disk in disks.items():
        if disk.kind is DiskKind.PHYSICAL:
            raise VhdError(
                f"can't export {disk.name} of {vm.name} because it is a pass-through disk, which has no file"
            )
        is_vhdx = _is_vhdx(disk, disks)
        if size_in_whole_sectors(disk) > MAX_BYTES and not is_vhdx:
            raise VhdError(
                f"can't export {disk.name} of {vm.name} because it is larger than 2,040 GB, the maximum for a VHD"
            )
        places[key] = _unused_place(disk, set(places.values()), "x" if is_vhdx else "")
    return tuple(PlannedDisk(disk, places[key], _parent_place(disk, places)) for key, disk in _parents_first(disks))


def _parent_place(disk: VirtualDisk, places: dict[str, str]) -> str:
    """Return the parent's location, or an empty text if the lab doesn't have it (the disk is then standalone)."""
    if disk.kind is DiskKind.DIFFERENCING:
        return places.get(disk.parent.lower(), "")
    return ""


def _parents_first(disks: dict[str, VirtualDisk]) -> list[tuple[str, VirtualDisk]]:
    depths: dict[str, int] = {}
    for key, disk in disks.items():
        depth = 0
        visited = {key}
        parent = disk.parent.lower()
        if parent in disks and size_in_whole_sectors(disks[parent]) != size_in_whole_sectors(disk):
            raise VhdError(f"{disk.name} and its parent disk have different sizes")
        while parent in disks:
            if parent in visited:
                raise VhdError(f"{disk.name} has a circular disk chain")
            visited.add(parent)
            depth += 1
            parent = disks[parent].parent.lower()
        depths[key] = depth
    return sorted(disks.items(), key=lambda item: depths[item[0]])


def _is_vhdx(disk: VirtualDisk, disks: dict[str, VirtualDisk]) -> bool:
    """Decide by the name of the base disk of the chain, because all disks in a chain have its format."""
    # A loop with a bound, because the chain may be circular.
    for _ in disks:
        parent = disks.get(disk.parent.lower()) if disk.kind is DiskKind.DIFFERENCING else None
        if parent is None:
            break
        disk = parent
    return (disk.path or disk.name).lower().endswith((".vhdx", ".avhdx", ".vhds"))


def _unused_place(disk: VirtualDisk, taken: set[str], extension_suffix: str) -> str:
    """Return a path inside the export for a disk's file that isn't among `taken`."""
    folder = SNAPSHOTS if disk.path.lower().endswith((".avhd", ".avhdx")) else DISKS
    stem = safe_file_name(PureWindowsPath(disk.path or disk.name).stem)
    ending = ("avhd" if folder == SNAPSHOTS else "vhd") + extension_suffix
    place = f"{folder}/{stem}.{ending}"
    number = 1
    taken_lowercase = {name.lower() for name in taken}
    while place.lower() in taken_lowercase:
        number += 1
        place = f"{folder}/{stem}-{number}.{ending}"
    return place


def safe_file_name(name: str) -> str:
    """Return a file name that is valid on every file system and can't lead to another folder."""
    safe_name = _NOT_IN_NAMES.sub("_", name).strip(" .")[:100]
    safe_name = safe_name.encode("utf-8", errors="replace")[:_NAME_BYTES].decode("utf-8", errors="ignore").strip(" .")
    safe_name = safe_name or "unnamed"
    return f"_{safe_name}" if is_device_name(safe_name) else safe_name


def export_folder(plan: ExportPlan, into: Path) -> Path:
    """Return the folder that the export will create."""
    return into / plan.folder


def disk_mark(disk: VirtualDisk, guid: str) -> str:
    """Return the mark that distinguishes a disk's data from that of all other disks. See `content_mark`."""
    if disk.path or disk.origin:
        return content_mark(disk, guid)
    return f"{guid.lower()} {disk.name.lower()}"


def disk_id(mark: str, parent: uuid.UUID | None = None) -> uuid.UUID:
    """Return the unique ID of a disk's file, which also depends on its parent."""
    return uuid.uuid5(parent or _ID_NAMESPACE, mark)


def created_seconds(identity: uuid.UUID) -> int:
    """Return the time stamp of a disk's file. It is derived from the ID, so that repeated exports are identical."""
    return _FIRST_SECONDS + identity.int % _SPAN_SECONDS


def size_in_whole_sectors(disk: VirtualDisk) -> int:
    """Return the size of the disk in whole sectors, as a VHD stores it."""
    return max(SECTOR_BYTES, disk.size_bytes // SECTOR_BYTES * SECTOR_BYTES)


def used_blocks(disk: VirtualDisk) -> int:
    """Return the blocks that contain data, as many as the size of the file implies."""
    return min(-(-disk.file_bytes // BLOCK_BYTES), -(-size_in_whole_sectors(disk) // BLOCK_BYTES))


def block_contents(disk: VirtualDisk, identity: uuid.UUID) -> Iterator[tuple[int, bytes]]:
    """Yield the offset and bytes of the data in each used block: its first `PIECE_BYTES`.

    They come in the order of allocation, so existing pieces stay the same as a file grows.
    """
    size = size_in_whole_sectors(disk)
    total = -(-size // BLOCK_BYTES)
    stride = _stride(total)
    for number in range(used_blocks(disk)):
        block = number * stride % total
        offset = block * BLOCK_BYTES
        yield offset, _piece(identity, block, min(PIECE_BYTES, size - offset))


def _stride(total: int) -> int:
    """Return a step that visits every block once and spreads few blocks over the entire disk."""
    step = max(1, int(total * _GOLDEN))
    while math.gcd(step, total) != 1:
        step += 1
    return step


def _piece(identity: uuid.UUID, block: int, length: int) -> bytes:
    head = f"{identity} {block}\n".encode()
    drawn = hashlib.shake_256(head).digest(length)
    return (head + drawn)[:length]
