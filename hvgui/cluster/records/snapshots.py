"""The checkpoints (snapshots) of a VM as a tree, each with frozen disks, settings and sometimes memory.

Taking a snapshot freezes the file of every disk, and the VM continues in a differencing disk based on it. Each snapshot
therefore has its own files, whose parents belong to the previous snapshot, and the tree of snapshots is the tree of
files. A deleted snapshot disappears from the tree immediately. Its files stay while others depend on them
(`is_deleted`), and are merged once only one does.
"""

import enum

import msgspec
from msgspec import UNSET, UnsetType

from hvgui.cluster.records.storage import DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vm_settings import (
    AS_INSTALLED,
    NO_CLAIMS,
    AutomaticActions,
    CheckpointType,
    DvdImage,
    Guest,
    GuestMemory,
    HostDevice,
    IntegrationService,
    NetworkAdapter,
    Scheduling,
    StartDevice,
    TpmGuardian,
)
from hvgui.cluster.values.units import format_clock


class TakenOf(enum.Enum):
    """The state of the VM when a snapshot was taken."""

    RUNNING = "running"
    SAVED = "saved"
    OFF = "off"


class CheckpointPurpose(enum.Enum):
    """Who took a checkpoint of a real cluster. The values are those of SnapshotType."""

    STANDARD = "Standard"
    BACKUP = "Recovery"
    """A backup program, which deletes it when it has finished."""
    RECOVERY_POINT = "Replica"
    """Hyper-V Replica, which merges it by itself."""


class HeldSettings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The VM's settings in a snapshot, besides processors and memory. They are named as in `VirtualMachine`.

    UNSET: the version that took the snapshot didn't store this setting, so applying it leaves the setting alone.
    """

    adapters: tuple[NetworkAdapter, ...] = ()
    guest: Guest = AS_INSTALLED
    scheduling: Scheduling = NO_CLAIMS
    notes: str = ""
    scsi_controllers: int = 1
    booted_vendor: str = ""
    """The vendor of the processor that a guest with saved memory has seen."""
    has_only_adapters: bool = False
    """Whether only the adapters were read, as from an inventory. Applying the snapshot then leaves the rest alone."""
    minimum_features: bool | UnsetType = UNSET
    allows_nesting: bool | UnsetType | None = UNSET
    without_adapters: bool | UnsetType = UNSET
    dvd: DvdImage | UnsetType | None = UNSET
    more_dvds: tuple[DvdImage, ...] | UnsetType = UNSET
    dvd_slots: tuple[Slot, ...] | UnsetType | None = UNSET
    start_order: tuple[StartDevice, ...] | UnsetType = UNSET
    tpm_guardians: tuple[TpmGuardian, ...] | UnsetType = UNSET
    devices: tuple[HostDevice, ...] | UnsetType = UNSET
    virtual_sans: tuple[str, ...] | UnsetType = UNSET
    services_off: tuple[IntegrationService, ...] | UnsetType = UNSET
    checkpoints: CheckpointType | UnsetType | None = UNSET
    automatic_checkpoints: bool | UnsetType | None = UNSET
    storage_pause_seconds: float | UnsetType | None = UNSET
    automatic: AutomaticActions | UnsetType = UNSET


class Snapshot(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One snapshot. `disks` are the VM's disks at that time, whose files no longer change."""

    id: int
    """Counted from 1 in each VM, never used again."""
    name: str
    taken_ns: int
    """The lab's clock."""
    disks: tuple[VirtualDisk, ...]
    vcpus: int
    memory: GuestMemory
    parent: int = 0
    """The snapshot before it; 0: none."""
    memory_bytes: int = 0
    """The saved memory of a VM that was running or saved. 0 if it was off."""
    seen_features: tuple[str, ...] = ()
    processor_compatibility: bool = False
    is_deleted: bool = False
    """Whether the snapshot is gone from the tree. Its files are waiting to be merged, or other files depend on them."""
    held: HeldSettings | None = None
    """None: they aren't known. Applying the snapshot leaves them unchanged."""
    taken_of: TakenOf | None = None
    """None: not known. See `state_of`."""
    is_put_off: bool = False
    """Whether the snapshot's merge was canceled. It then starts on request, or the next time its VM stops."""
    is_short: bool = False
    """Whether the snapshot's merge is waiting for space and that has been reported."""
    created: str = ""
    """When the snapshot was taken on the real cluster, in ISO 8601.

    Empty: it was taken in the lab, or the date isn't known.
    """
    purpose: CheckpointPurpose | None = None
    """None: it was taken in the lab, or its type wasn't read."""
    is_automatic: bool = False
    """Whether Hyper-V took it when the VM started: see `rules/vms/automatic_checkpoints.py`."""
    guid: str = ""
    """Hyper-V's ID of it, in lower case. Empty: it was taken in the lab, or its ID wasn't read."""
    is_memory_read: bool = False
    """Whether an inventory had its memory sizes. Otherwise, an imported snapshot has those of its VM."""
    are_vcpus_assumed: bool = False
    """Whether an inventory lacked its number of processors, so that it has that of its VM."""

    @property
    def has_all_settings(self) -> bool:
        """Return whether the snapshot has all settings that the lab restores, as one that is taken there does."""
        return self.held is not None and all(value is not UNSET for value in msgspec.structs.astuple(self.held))

    @property
    def is_memory_known(self) -> bool:
        """Return whether the snapshot's memory sizes are known to be its own."""
        return self.is_memory_read or (self.held is not None and not self.held.has_only_adapters)

    @property
    def state_of(self) -> TakenOf:
        """Return the VM's state when the snapshot was taken. If that isn't known, one with memory counts as running."""
        if self.taken_of is not None:
            return self.taken_of
        return TakenOf.RUNNING if self.memory_bytes else TakenOf.OFF


Tree = tuple[Snapshot, ...]
"""All snapshots of a VM, oldest first."""


def by_id(tree: Tree) -> dict[int, Snapshot]:
    """Return the snapshots by ID."""
    return {snapshot.id: snapshot for snapshot in tree}


def children(tree: Tree, snapshot: int) -> tuple[Snapshot, ...]:
    """Return the snapshots whose files directly depend on this one."""
    return tuple(child for child in tree if child.parent == snapshot)


def descendants(tree: Tree, snapshot: int) -> tuple[Snapshot, ...]:
    """Return all snapshots that depend on this one, the nearest first."""
    below = list(children(tree, snapshot))
    seen = {snapshot}
    for descendant in below:
        if descendant.id not in seen:
            seen.add(descendant.id)
            below.extend(child for child in children(tree, descendant.id) if child.id not in seen)
    return tuple(below)


def checkpoints_below(tree: Tree, snapshot: int) -> Tree:
    """Return a snapshot and all that it builds on, the nearest first. Empty for 0.

    It's the only walk toward the root. Even in a damaged tree it ends: at a parent that is missing or comes again.
    """
    unvisited = by_id(tree)
    chain = []
    while snapshot in unvisited:
        chain.append(unvisited.pop(snapshot))
        snapshot = chain[-1].parent
    return tuple(chain)


def shown(tree: Tree) -> Tree:
    """Return the snapshots that people see, without deleted ones."""
    return tuple(snapshot for snapshot in tree if not snapshot.is_deleted)


def shown_parent(tree: Tree, snapshot: int) -> int:
    """Return the ID of the nearest earlier snapshot that isn't deleted. 0: none."""
    remaining = shown(checkpoints_below(tree, snapshot))
    return remaining[0].id if remaining else 0


def shown_base(tree: Tree, current: int) -> Snapshot | None:
    """Return the checkpoint that Hyper-V names as the base of a VM. A VM can have checkpoints, but no base."""
    return by_id(tree).get(shown_parent(tree, current))


def mergeable(tree: Tree, current: int) -> Snapshot | None:
    """Return the oldest deleted snapshot whose files can be merged, because only one other depends on them."""
    for snapshot in tree:
        if snapshot.is_deleted and is_single(tree, current, snapshot.id):
            return snapshot
    return None


def is_single(tree: Tree, current: int, snapshot: int) -> bool:
    """Return whether only one other snapshot, or the current state, depends on a snapshot's files."""
    return len(children(tree, snapshot)) + (current == snapshot) == 1


def deleted(tree: Tree) -> Tree:
    """Return the deleted snapshots whose files haven't been merged yet."""
    return tuple(snapshot for snapshot in tree if snapshot.is_deleted)


def taken_up_again(tree: Tree) -> Tree:
    """Return the snapshots with canceled merges rescheduled."""
    if not any(snapshot.is_put_off for snapshot in tree):
        return tree
    return tuple(
        msgspec.structs.replace(snapshot, is_put_off=False) if snapshot.is_put_off else snapshot for snapshot in tree
    )


def disks_above(tree: Tree, snapshot: int, now: tuple[VirtualDisk, ...]) -> tuple[VirtualDisk, ...]:
    """Return the disks that directly depend on those of a snapshot."""
    above = children(tree, snapshot)
    return above[0].disks if above else now


def file_bytes(snapshot: Snapshot) -> int:
    """Return the size of a snapshot's files and memory."""
    return snapshot.memory_bytes + sum(disk.file_bytes for disk in snapshot.disks)


def grown_bytes(tree: Tree, snapshot: int, current: int, now: tuple[VirtualDisk, ...]) -> int:
    """Return the size of the differencing disks that build on a snapshot: what keeping it costs."""
    disks = [disk for child in children(tree, snapshot) for disk in child.disks]
    if current == snapshot:
        disks += now
    return sum(disk.file_bytes for disk in disks if disk.kind is DiskKind.DIFFERENCING)


def checkpoint_bytes(tree: Tree, now: tuple[VirtualDisk, ...]) -> int:
    """Return the space that all snapshots of a VM take: their memory, and the differencing disks that build on them."""
    if not tree:
        return 0
    disks = [*(disk for snapshot in tree for disk in snapshot.disks), *now]
    changes_bytes = sum(disk.file_bytes for disk in disks if disk.kind is DiskKind.DIFFERENCING)
    return changes_bytes + sum(snapshot.memory_bytes for snapshot in tree)


def merged_bytes(tree: Tree, disk: VirtualDisk) -> int:
    """Return the most that the file of a VM's disk takes once its checkpoints are merged."""
    frozen_bytes = sum(frozen.file_bytes for one in tree for frozen in one.disks if frozen.slot == disk.slot)
    return max(disk.file_bytes, min(disk.size_bytes, disk.file_bytes + frozen_bytes))


def taken_text(snapshot: Snapshot) -> str:
    """Return when a snapshot was taken: its real date, or else the time on the lab's clock."""
    if snapshot.is_deleted and not (snapshot.created or snapshot.taken_ns):
        return ""  # Only its files were read.
    if not snapshot.created:
        return format_clock(snapshot.taken_ns)
    moment = snapshot.created[:16].replace("T", " ")
    # Hyper-V Manager and the checkpoint's name have the local time, which can be hours apart.
    return f"{moment} UTC" if snapshot.created.endswith("+00:00") else moment


def files(tree: Tree, now: tuple[VirtualDisk, ...]) -> dict[str, VirtualDisk]:
    """Return every disk file of a VM by path, including those of its snapshots."""
    by_path = {disk.path: disk for snapshot in tree for disk in snapshot.disks}
    for disk in now:
        by_path[disk.path] = disk
    return by_path
