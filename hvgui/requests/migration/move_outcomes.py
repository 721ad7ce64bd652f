"""Says what storage migrations leave: VMs that need several volumes, and what stays on a volume that they relieve."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, needs_folder
from hvgui.cluster.rules.storage.base_images import all_images_of, disks_and_images, is_base_image, vms_with_image_in
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.storage.volume_space import StoragePlace, disks_and_folders, places_of
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.windows_paths import comparable_path
from hvgui.requests.checks.disks.disk_plan import with_frozen_files
from hvgui.requests.core.problems import vm_names
from hvgui.requests.migration.storage_migration import MoveStorage, after_relocation, relocation

_MAX_NAMES = 3


def notes_on_parts(cluster: Cluster, moves: Sequence[MoveStorage]) -> Iterator[str]:
    """Yield the sentences on moves of only some files: which storage the VMs then need, and what is assumed."""
    partial = [move for move in moves if move.only and move.vm in cluster.vms]
    places = {move.vm: _needed_places(cluster, move) for move in partial}
    spread = [vm for vm in places if len(places[vm]) > 1]
    if len(spread) > 1:
        yield f"{vm_names(cluster, spread)} will then each need several volumes."
    elif spread:
        names = [place.name_in_sentence(cluster) for place in places[spread[0]]]
        both = "both " if len(names) == 2 else ""
        yield f"{vm_names(cluster, spread)} will then need {both}{list_names(names, _MAX_NAMES)}."
    if any(assumes_disk_load(cluster, move) for move in partial):
        yield "The load of a single disk is assumed."


def assumes_disk_load(cluster: Cluster, move: MoveStorage) -> bool:
    """Return whether a move divides the load of a VM's disks, which is only known for all of them together."""
    vm = cluster.vms[move.vm]
    return 0 < len(move.moved_disks(cluster, vm)) < len(vm.disks) and vm.load.disk_iops.busiest > 0.0


def _needed_places(cluster: Cluster, move: MoveStorage) -> list[StoragePlace]:
    after = _after(cluster, move)
    folders = (folder.as_file for folder in after.folders if needs_folder(after, folder.use))
    return places_of(cluster, (*folders, *disks_and_images(cluster, after)))


def _after(cluster: Cluster, move: MoveStorage) -> VirtualMachine:
    vm = cluster.vms[move.vm]
    return after_relocation(vm, relocation(cluster, vm, move))


def vms_with_files_on(cluster: Cluster, volume: VolumeId) -> list[VmId]:
    """Return the VMs that have anything on a volume, even if it's only a base image or an empty folder, by ID."""
    frozen = with_frozen_files(cluster, volume=volume) if cluster.has_snapshots else ()
    return sorted({*StoragePlace(volume).vms_in(cluster), *frozen, *vms_with_image_in(cluster, volume=volume)})


def left_behind_text(cluster: Cluster, volume: VolumeId, moves: Sequence[MoveStorage], *, empties: bool) -> str:
    """Return the sentence on what the moved VMs keep on a volume, or nothing. If it `empties`, all else counts too."""
    after = {move.vm: _after(cluster, move) for move in moves if move.vm in cluster.vms}
    left = [f"{name} of {vm.name}" for vm in after.values() for name in _names_on(cluster, vm, volume)]
    if empties:
        if staying := [vm for vm in vms_with_files_on(cluster, volume) if vm not in after]:
            left.append(f"files of {vm_names(cluster, staying)}")
        left += _loose_files(cluster, volume, set(after))
    if not left:
        return ""
    return f"{cluster.volumes[volume].name} keeps {list_names(list(dict.fromkeys(left)), _MAX_NAMES)}."


def _names_on(cluster: Cluster, vm: VirtualMachine, volume: VolumeId) -> Iterator[str]:
    for file in (*disks_and_folders(vm), *disk_files(vm)):
        if file.volume == volume:
            yield file.name
    for image in all_images_of(cluster, vm):
        if image.volume == volume:
            yield f"the base image {image.name}"
    yield from _discs_on(cluster, vm, volume)


def _discs_on(cluster: Cluster, vm: VirtualMachine, volume: VolumeId) -> Iterator[str]:
    root = comparable_path(f"{cluster.volumes[volume].path}\\")
    return (f"the disc {disc.file_name}" for disc in vm.discs if comparable_path(disc.path).startswith(root))


def _loose_files(cluster: Cluster, volume: VolumeId, moved: set[VmId]) -> Iterator[str]:
    """Yield what no storage migration moves: files that no VM has attached, and the discs of other VMs."""
    for detached in cluster.detached_disks.values():
        if detached.disk.volume == volume:
            kind = "base image" if is_base_image(cluster, detached.disk) else "detached disk"
            yield f"the {kind} {detached.disk.name}"
    for vm in cluster.vms.values():
        if vm.dvd is not None and vm.id not in moved:
            yield from (f"{disc} of {vm.name}" for disc in _discs_on(cluster, vm, volume))
