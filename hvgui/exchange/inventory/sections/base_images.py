"""Reads and writes the base images of VMs: the parents of their disks, other than the files of checkpoints.

Each image becomes one detached disk, however many VMs use it. Its volume's used space was read with it. An image that
a VM has attached, as a template does, stays that VM's disk.
"""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.storage import DetachedDisk, DiskKey, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.base_images import images_of, parents_of
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.windows_paths import comparable_path, file_name_of, usual_path
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value
from hvgui.exchange.inventory.sections.checkpoint_files import ParentFiles
from hvgui.exchange.inventory.sections.hidden_files import with_hidden_sizes
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import InventoryStorage


class InventoryImages:
    """Links the disks of VMs to their images. An image in an unlisted location adds a volume to `storage`."""

    def __init__(self, storage: InventoryStorage) -> None:
        self._storage = storage
        self._attached: dict[DiskKey, VirtualDisk] = {}
        self._images: dict[DiskKey, VirtualDisk] = {}

    @property
    def records(self) -> tuple[DetachedDisk, ...]:
        """The images that no VM has attached."""
        return tuple(map(DetachedDisk, self._images.values()))

    def linked(self, vms: Sequence[VirtualMachine], listed: Mapping[VmId, PsObject]) -> list[VirtualMachine]:
        """Return the VMs in which the lowest file of each disk names its image."""
        children = {vm.id for vm in vms if vm.id in listed and _may_have_parents(vm)}
        if children:
            files = (file for vm in vms for file in disk_files(vm))
            self._attached = {(file.local_node, comparable_path(file.path)): file for file in files}
        return [self._linked_vm(vm, ParentFiles(listed[vm.id])) if vm.id in children else vm for vm in vms]

    def _linked_vm(self, vm: VirtualMachine, parents: ParentFiles) -> VirtualMachine:
        own_paths = {file.path.lower() for file in disk_files(vm)}
        missing_paths = {chain.missing_path.lower() for chain in vm.protection.chains}

        def linked_disk(disk: VirtualDisk) -> VirtualDisk:
            below = parents.paths_below(disk.path)
            if disk.parent or not own_paths.isdisjoint(map(str.lower, below)):
                return disk
            paths = _image_paths(disk.path, below, missing_paths)
            if not paths:
                return disk
            return replace(disk, kind=DiskKind.DIFFERENCING, parent=self._add_chain(vm, disk, paths, parents))

        snapshots = tuple(replace(state, disks=tuple(map(linked_disk, state.disks))) for state in vm.snapshots)
        return with_hidden_sizes(replace(vm, disks=tuple(map(linked_disk, vm.disks)), snapshots=snapshots), parents)

    def _add_chain(self, vm: VirtualMachine, child: VirtualDisk, paths: Sequence[str], parents: ParentFiles) -> str:
        """Note the images below a disk, and return the path of the first one as its record spells it."""
        parent = ""
        for path in reversed(paths):
            parent = self._add_image(vm, child, path, parent, parents.file_bytes(path)).path
        return parent

    def _add_image(
        self, vm: VirtualMachine, child: VirtualDisk, read_path: str, parent: str, file_bytes: int
    ) -> VirtualDisk:
        path = usual_path(read_path)
        node: NodeId | None = vm.owner if self._storage.is_local(path) else None
        key = (node, comparable_path(path))
        if key in self._attached:
            return self._attached[key]
        image = self._images.get(key) or self._new_image(vm, child, path)
        # More may have been read for one VM than for another.
        image = replace(image, parent=image.parent or parent, file_bytes=image.file_bytes or file_bytes)
        self._images[key] = replace(image, kind=_kind_of(image))
        return image

    def _new_image(self, vm: VirtualMachine, child: VirtualDisk, path: str) -> VirtualDisk:
        # A clustered VM with a local parent has a finding of its own.
        place = self._storage.place_of(path, vm.owner, vm.name, clustered=False)
        return VirtualDisk(
            name=file_name_of(path),
            size_bytes=child.size_bytes,
            path=path,
            volume=place.volume,
            lun=place.lun,
            local_node=place.local_node,
            is_size_assumed=child.is_size_assumed,
        )


def _may_have_parents(vm: VirtualMachine) -> bool:
    return bool(vm.snapshots or vm.protection.chains)


def _image_paths(path: str, below: Sequence[str], missing_paths: set[str]) -> list[str]:
    """Return the images among the files below one of a VM. The parent of a checkpoint's file is still the VM's own."""
    images: list[str] = []
    child = path
    for parent in below:
        if parent.lower() in missing_paths:
            break
        if images or not child.lower().endswith(CHECKPOINT_FILES):
            images.append(parent)
        child = parent
    return images


def _kind_of(image: VirtualDisk) -> DiskKind:
    """An inventory doesn't have the type of a parent, but only a fixed disk is as large as its size."""
    if image.parent:
        return DiskKind.DIFFERENCING
    return DiskKind.FIXED if image.file_bytes >= image.size_bytes else DiskKind.DYNAMIC


def images_table(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> dict[str, Value]:
    """Return the parents of a disk in inventory format, if it builds on an image."""
    parents = parents_of(cluster, vm, disk)
    if not parents or parents[-1] not in images_of(cluster, vm):
        return {}
    sizes = {comparable_path(file.path): file.file_bytes for file in parents}
    paths = [file.path for file in parents]
    # What was read can also have files of checkpoints that the lab doesn't know.
    for chain in vm.protection.chains:
        if chain.slot == disk.slot and any(comparable_path(path) not in sizes for path in chain.parents):
            below = set(map(comparable_path, chain.parents))
            paths = [*(path for path in paths if comparable_path(path) not in below), *chain.parents]
    table: dict[str, Value] = {"ParentFileSizes": [sizes.get(comparable_path(path)) or None for path in paths]}
    if vm.protection.has_unread_chain:
        return table | {"ParentPath": paths[0]}
    return table | {"ParentPaths": list(paths)}
