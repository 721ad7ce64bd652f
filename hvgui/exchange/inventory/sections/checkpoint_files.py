"""How the files of a VM's checkpoints build on each other, including those of checkpoints that were deleted.

Such files stay while several branches need them. Hyper-V doesn't list their checkpoint, so it only shows as a parent
file that several have in common. A lab needs it to know what Apply discards, and which deletion starts a merge.
"""

import math
from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise

from msgspec.structs import replace

from hvgui.cluster.records.protection import CHECKPOINT_FILES, guess_base_path
from hvgui.cluster.records.snapshots import Snapshot, checkpoints_below, deleted, files, is_single
from hvgui.cluster.records.storage import DiskKind, VirtualDisk, base_disk, hot_bytes
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_bytes, as_list
from hvgui.requests.vms.settings import LONGEST_PATH

_NAME = "Earlier checkpoint"
_NOW = -1
"""The ID under which the VM's present state takes part in the tree."""


def _is_checkpoint_file(path: str) -> bool:
    return path.lower().endswith(CHECKPOINT_FILES)


def _is_base_null(entry: PsObject) -> bool:
    return entry.names_property("ParentSnapshotId") and entry.raw("ParentSnapshotId") in (None, "")


class ParentFiles:
    """What the entry of a VM says of the parents of its files and of its checkpoints' files."""

    def __init__(self, entry: PsObject) -> None:
        self.by_child: dict[str, str] = {}
        """The path of each parent, by that of its child in lower case."""
        self._is_base_null = _is_base_null(entry)
        self._file_bytes: dict[str, int] = {}
        for holder in (entry, *entry.quiet_objects("Checkpoints")):
            for drive in holder.quiet_objects("HardDrives"):
                self._note_parents(drive, is_root=_is_base_null(holder))

    def _note_parents(self, drive: PsObject, *, is_root: bool) -> None:
        path = drive.text("Path", longest=LONGEST_PATH)
        parents = drive.names("ParentPaths", "ParentPath", longest=LONGEST_PATH)
        for child, parent in pairwise((path, *parents)):
            self.by_child[child.lower()] = parent
        if is_root and self._is_base_null:
            self.by_child.setdefault(path.lower(), guess_base_path(path))
        for parent, size in zip(parents, as_list(drive.raw("ParentFileSizes")), strict=False):
            if size_bytes := as_bytes(size):
                self._file_bytes[parent.lower()] = size_bytes

    def file_bytes(self, path: str) -> int:
        """Return the size of a parent's file. 0: it wasn't read."""
        return self._file_bytes.get(path.lower(), 0)

    def paths_below(self, path: str) -> list[str]:
        """Return the files that one builds on, the nearest first. A damaged chain ends before it repeats."""
        below: dict[str, str] = {}
        parent = self.by_child.get(path.lower()) if path else None
        while parent and parent.lower() != path.lower() and parent.lower() not in below:
            below[parent.lower()] = parent
            parent = self.by_child.get(parent.lower())
        return list(below.values())


class CheckpointFiles:
    """Finds deleted checkpoints by the parents of a VM's files. `vm` has the checkpoints that are listed."""

    def __init__(self, vm: VirtualMachine, entry: PsObject) -> None:
        self._vm = vm
        self._is_base_null = _is_base_null(entry)
        self._listed_paths = {path.lower() for path in files(vm.snapshots, vm.disks)}
        self._are_all_listed = "" not in self._listed_paths and all(checkpoint.disks for checkpoint in vm.snapshots)
        self._parents = ParentFiles(entry)

    def _paths_below(self, path: str) -> list[str]:
        """Return the files that a checkpoint file builds on, in lower case, down to the disk's own file."""
        chain = [path.lower()]
        while _is_checkpoint_file(chain[-1]):
            parent = self._parents.by_child.get(chain[-1], "").lower()
            if not parent or parent in chain:
                break
            chain.append(parent)
        return chain[1:]

    def is_without_base(self) -> bool:
        """Return whether the VM's base was read as null, and its files agree. One that fails to be read is null too."""
        below = (path for disk in self._vm.disks for path in self._paths_below(disk.path))
        return self._is_base_null and self._are_all_listed and self._listed_paths.isdisjoint(below)

    def with_deleted_checkpoints(self) -> VirtualMachine:
        """Return the VM with a deleted checkpoint wherever several of its states share a parent that none has."""
        vm = self._vm
        if not self._are_all_listed:
            return vm
        states = [*vm.snapshots, Snapshot(_NOW, "", 0, vm.disks, vm.vcpus, vm.memory, vm.current_snapshot)]
        known_paths = set(self._listed_paths)
        while branches := self._find_branches(states, known_paths):
            fork = self._make_fork(len(states), branches, known_paths)
            known_paths.update(disk.path.lower() for disk in fork.disks)
            states.insert(states.index(branches[0]), fork)
            states = [replace(state, parent=fork.id) if state in branches else state for state in states]
        if known_paths == self._listed_paths:
            return vm
        *tree, now = _renumber_and_link(states)
        return replace(vm, snapshots=tuple(tree), disks=now.disks, current_snapshot=now.parent, last_snapshot=len(tree))

    def _unlisted_parents(self, state: Snapshot, known_paths: set[str]) -> Iterator[tuple[VirtualDisk, str]]:
        for disk in state.disks:
            parent = self._parents.by_child.get(disk.path.lower(), "")
            if parent and _is_checkpoint_file(disk.path) and parent.lower() not in known_paths:
                yield disk, parent

    def _find_branches(self, states: list[Snapshot], known_paths: set[str]) -> list[Snapshot]:
        """Return the states that share an unlisted parent. The newest such file comes first, as it's a branch too."""
        users: dict[tuple[int, str], dict[int, Snapshot]] = defaultdict(dict)
        for state in states:
            for _, parent in self._unlisted_parents(state, known_paths):
                users[state.parent, parent.lower()][state.id] = state
        shared = [key for key in users if len(users[key]) > 1]
        if not shared:
            return []
        newest = max(shared, key=lambda key: len(self._paths_below(key[1])))
        return list(users[newest].values())

    def _make_fork(self, number: int, branches: list[Snapshot], known_paths: set[str]) -> Snapshot:
        pairs = (pair for branch in branches for pair in self._unlisted_parents(branch, known_paths))
        by_path = {parent.lower(): self._parent_disk(disk, parent) for disk, parent in pairs}
        disks = tuple({disk.slot: disk for disk in by_path.values()}.values())
        return Snapshot(number, _NAME, 0, disks, self._vm.vcpus, self._vm.memory, branches[0].parent, is_deleted=True)

    def _parent_disk(self, child: VirtualDisk, path: str) -> VirtualDisk:
        """Return the record of a parent file. A size of 0 counts as unread."""
        file_bytes = self._parents.file_bytes(path)
        kind = DiskKind.FIXED if file_bytes >= child.size_bytes else DiskKind.DYNAMIC
        if _is_checkpoint_file(path) or path.lower() in self._parents.by_child:
            kind = DiskKind.DIFFERENCING
        name = file_name_of(path)
        return replace(child, name=name, path=path, kind=kind, file_bytes=file_bytes, rewritten_bytes=0, parent="")


def _renumber_and_link(states: list[Snapshot]) -> list[Snapshot]:
    """Return the states with IDs in their order, and each with its files based on those of its parent."""
    by_old_id: dict[int, Snapshot] = {}
    for number, state in enumerate(states, start=1):
        parent = by_old_id.get(state.parent)
        disks = based_on(state.disks, parent, tuple(by_old_id.values()))
        by_old_id[state.id] = replace(state, id=number, parent=parent.id if parent else 0, disks=disks)
    return list(by_old_id.values())


def based_on(
    disks: tuple[VirtualDisk, ...], parent: Snapshot | None, tree: tuple[Snapshot, ...]
) -> tuple[VirtualDisk, ...]:
    """Return the disks with their checkpoint files based on the snapshot's disks at the same locations."""
    below = {disk.slot: disk.path for disk in parent.disks} if parent else {}
    known = files(tree, ())

    def based(disk: VirtualDisk) -> VirtualDisk:
        if not _is_checkpoint_file(disk.path) or not below.get(disk.slot):
            return disk
        disk = replace(disk, kind=DiskKind.DIFFERENCING, parent=below[disk.slot])
        # A guest first overwrites its hot data. Otherwise a file that is years old would grow as fast as a new one.
        return replace(disk, rewritten_bytes=min(disk.file_bytes, math.ceil(hot_bytes(base_disk(known, disk)))))

    return tuple(map(based, disks))


def kept_parents_table(vm: VirtualMachine, disk: VirtualDisk, base: int) -> dict[str, Value]:
    """Return the parents of a disk on `base` in inventory format, if a deleted checkpoint keeps its files."""
    gone = {checkpoint.id for checkpoint in deleted(vm.snapshots)}
    merging = {number for number in gone if is_single(vm.snapshots, vm.current_snapshot, number)}
    if gone == merging or not disk.parent:
        return {}
    below = [checkpoint for checkpoint in checkpoints_below(vm.snapshots, base) if checkpoint.id not in merging]
    parents = [file for checkpoint in below for file in checkpoint.disks if file.slot == disk.slot]
    others = [path for chain in vm.protection.chains if chain.slot == disk.slot for path in chain.parents]
    return {
        "ParentPaths": [*(file.path for file in parents), *others],
        "ParentFileSizes": [file.file_bytes for file in parents],
    }
