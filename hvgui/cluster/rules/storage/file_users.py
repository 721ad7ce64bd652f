"""Which VMs need a disk file: as a disk, in a checkpoint, or as the parent of one of those.

Windows only locks the files of VMs that run, so nothing else keeps such a file from being deleted.
"""

from collections.abc import Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.protection import VmProtection
from hvgui.cluster.records.storage import DiskKey, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.base_images import vms_on_file
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.windows_paths import comparable_path


def other_users(cluster: Cluster, key: DiskKey, vm: VmId | None) -> tuple[VirtualMachine, ...]:
    """Return the VMs besides `vm` that need a file."""
    node, path = key
    above = set(vms_on_file(cluster, (node, path.lower())))
    path = comparable_path(path)
    # The index also has the VMs that needed the file once.
    candidates = sorted(above.union(_users_by_path(cluster).get(path, ())))
    users = [cluster.vms[user] for user in candidates if user != vm and user in cluster.vms]
    users = [user for user in users if user.id in above or path in needed_paths(user)]
    # On another node, the path of a local file means another file.
    return tuple(user for user in users if node in (None, user.owner))


@remembered_until("disk_changes")
def vms_by_attached_path(cluster: Cluster, volume: VolumeId) -> dict[str, list[VmId]]:
    """Return the VMs of a volume by the lowercase paths of their disks. Unlike `other_users`, it's quick at first."""
    by_path: dict[str, list[VmId]] = {}
    for vm in cluster.vms_on_volume(volume):
        for disk in cluster.vms[vm].disks:
            by_path.setdefault(disk.path.lower(), []).append(vm)
    return by_path


def vms_built_on(cluster: Cluster, path: str) -> list[VirtualMachine]:
    """Return the VMs that have this file as a parent disk, according to the inventory."""
    children = _children_by_path(cluster).get(comparable_path(path), ())
    return [cluster.vms[vm] for vm in dict.fromkeys(children)]


@remembered_until("doubt_changes")
def _children_by_path(cluster: Cluster) -> dict[str, list[VmId]]:
    children: dict[str, list[VmId]] = {}
    for vm in cluster.vms.values():
        for chain in vm.protection.chains:
            for parent in chain.parents:
                children.setdefault(comparable_path(parent), []).append(vm.id)
    return children


def disk_files(vm: VirtualMachine) -> Iterator[VirtualDisk]:
    """Yield a VM's disks and those of its checkpoints."""
    yield from vm.disks
    for checkpoint in vm.snapshots:
        yield from checkpoint.disks


def real_path(vm: VirtualMachine, disk: VirtualDisk) -> str:
    """Return the path of a VM's disk on the real cluster, where it may be another VM's file."""
    for slot, path in vm.protection.borrowed_files:
        if slot == disk.slot:
            return path
    return disk.path


def protection_without(vm: VirtualMachine, slot: Slot) -> VmProtection:
    """Return a VM's `protection` without the files of a disk that is removed, since another disk may get its slot."""
    return replace(
        vm.protection,
        chains=tuple(chain for chain in vm.protection.chains if chain.slot != slot),
        borrowed_files=tuple((place, path) for place, path in vm.protection.borrowed_files if place != slot),
        unopened_files=tuple(file for file in vm.protection.unopened_files if file.slot != slot),
    )


class _FileIndex(NamedTuple):
    """The VMs that need each path. An index is never changed, because copies of a cluster share it."""

    revision: int | None
    vms: dict[VmId, VirtualMachine]
    users: dict[str, tuple[VmId, ...]]


_NO_INDEX = _FileIndex(None, {}, {})


def _users_by_path(cluster: Cluster) -> dict[str, tuple[VmId, ...]]:
    index: _FileIndex = cluster.remembered.get(_users_by_path, _NO_INDEX)
    if index.revision != cluster.disk_changes:
        index = cluster.remembered[_users_by_path] = _with_vms(index, cluster.vms.copy(), cluster.disk_changes)
    return index.users


def _with_vms(index: _FileIndex, vms: dict[VmId, VirtualMachine], revision: int) -> _FileIndex:
    users = index.users.copy()
    # Only the paths of changed VMs are read again, or moving many VMs would read all paths for each of them.
    changed = [vm for vm in vms.values() if index.vms.get(vm.id) is not vm]
    # Thousands of VMs can need one base image, so each path's users are put together once.
    added: dict[str, list[VmId]] = {}
    for vm in changed:
        for path in needed_paths(vm):
            added.setdefault(path, []).append(vm.id)
    for path, new_users in added.items():
        users[path] = tuple(dict.fromkeys((*users.get(path, ()), *new_users)))
    return _FileIndex(revision, vms, users)


def needed_paths(vm: VirtualMachine) -> set[str]:
    """Return the comparable paths of a VM's disk files, with those of its checkpoints and their parents."""
    paths: list[str] = []
    for disk in disk_files(vm):
        paths += (real_path(vm, disk), disk.parent)
    for chain in vm.protection.chains:
        if any(disk.slot == chain.slot for disk in vm.disks):
            paths += chain.parents
    return {comparable_path(path) for path in paths if path}
