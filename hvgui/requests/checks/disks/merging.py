"""Merging the files of a deleted checkpoint: what the merge does, and what keeps it from starting.

The "lower" files are those of the deleted checkpoint, and the "upper" ones are the differencing disks based on them.
Each upper file is merged into its lower one.
"""

from collections import Counter
from collections.abc import Collection, Iterator

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records import storage
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.snapshots import (
    Snapshot,
    deleted,
    disks_above,
    files,
    mergeable,
    shown,
)
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import images_below
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.rules.storage.volume_space import StoragePlace, room_limit
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import LunId, VolumeId
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.checks.storage.space_checks import (
    read_again,
    reserve_warnings,
    shortage,
    unread_space_warnings,
)
from hvgui.requests.core.problems import Problem, warning


class Merging(msgspec.Struct, frozen=True):
    """The files of a deleted snapshot and those based on them, before and after they are merged."""

    lower: Snapshot
    pairs: tuple[tuple[VirtualDisk, VirtualDisk], ...]
    """Each child file with the result of merging it. A file that isn't based on the snapshot stays unchanged."""

    @property
    def moved_files(self) -> list[VirtualDisk]:
        """Return the files whose data goes into their parents."""
        return [upper for upper, merged in self.pairs if merged.path != upper.path]

    @property
    def moved_bytes(self) -> int:
        """Return how much has to be read and written."""
        return sum(file.file_bytes for file in self.moved_files)

    @property
    def freed_bytes(self) -> int:
        """Return how much space the merge frees."""
        before = {disk.path: disk.file_bytes for disk in self.lower.disks}
        taken = sum(
            merged.file_bytes - before.get(merged.path, 0) for upper, merged in self.pairs if merged.path != upper.path
        )
        return self.moved_bytes - taken

    def grown_files(self) -> list[tuple[VirtualDisk, int]]:
        """Return each file that is merged, with the bytes by which its parent grows while both still exist."""
        before = {disk.path: disk.file_bytes for disk in self.lower.disks}
        merged_pairs = ((upper, merged) for upper, merged in self.pairs if merged.path != upper.path)
        return [(upper, max(0, merged.file_bytes - before.get(merged.path, 0))) for upper, merged in merged_pairs]

    def growth(self) -> dict[tuple[VolumeId | None, LunId | None], int]:
        """Return how much the parent files grow on each volume and LUN."""
        bytes_by_home = Counter[tuple[VolumeId | None, LunId | None]]()
        for upper, growth_bytes in self.grown_files():
            bytes_by_home[upper.volume, upper.lun] += growth_bytes
        return dict(bytes_by_home)

    def growth_by_place(self, cluster: Cluster) -> Counter[StoragePlace]:
        """Return how much the parent files grow in each place."""
        bytes_by_place = Counter[StoragePlace]()
        for upper, growth_bytes in self.grown_files():
            bytes_by_place[StoragePlace.of(cluster, upper)] += growth_bytes
        return bytes_by_place


def merging_of(vm: VirtualMachine, lower: Snapshot) -> Merging:
    """Return what merging the files of a deleted snapshot would do."""
    known = files(vm.snapshots, vm.disks)
    frozen = {disk.path: disk for disk in lower.disks}
    pairs = []
    for upper in disks_above(vm.snapshots, lower.id, vm.disks):
        below = frozen.get(upper.parent)
        hot = storage.hot_bytes(storage.base_disk(known, upper))
        pairs.append((upper, upper if below is None else storage.merged_disk(upper, below, hot)))
    return Merging(lower, tuple(pairs))


def next_merging(vm: VirtualMachine) -> Merging | None:
    """Return the first merge that is possible. None: nothing to merge, or several snapshots depend on each file."""
    lower = mergeable(vm.snapshots, vm.current_snapshot)
    return merging_of(vm, lower) if lower is not None else None


def state_problem(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why the VM's state prevents merging. None: it doesn't."""
    if not deleted(vm.snapshots):
        return Problem("nothing-to-merge", f"No files of {vm.name} are waiting to be merged.")
    merging = next_merging(vm)
    if merging is None:
        text = f"Several {in_terms_of(cluster.profile, 'snapshots')} still depend on the deleted ones of {vm.name}."
        return Problem("branches", text, "Their files can be merged when only one of them is left.")
    live = cluster.profile.features.live_merge
    if vm.state is not VmState.OFF and not (live and vm.state is VmState.RUNNING):
        when = "off or running" if live else "off"
        text = f"The files can only be merged while {vm.name} is {when}, and it is {vm_state_words(cluster, vm)}."
        return Problem("not-off", text, "Shut down the virtual machine.")
    node = cluster.nodes[vm.owner]
    if not node.is_up:
        text = f"{node.name}, the owner of {vm.name}, is {label(node.state)}."
        remedy = cluster.wording(
            "Bring the node up, or move the virtual machine to another node.", on_host="Bring the host up."
        )
        return Problem("node-down", text, remedy)
    files = (*merging.lower.disks, *(upper for upper, _ in merging.pairs))
    for disk in (*files, *images_below(cluster, vm, files)):
        if not disk_access(cluster, vm.owner, disk).is_there:
            text = f"{node.name} can't access {disk.name} of {vm.name}."
            return Problem("no-way", text, "Restore its storage (path, LUN, SAN or volume).")
    return None


def room_problem(cluster: Cluster, vm: VirtualMachine, merging: Merging) -> Problem | None:
    """Return the problem that there isn't enough space for the merge. None: there is."""
    for place, needed_bytes in merging.growth_by_place(cluster).items():
        # Hyper-V merges whatever that leaves of a system drive.
        free_bytes = room_limit(cluster, place)
        if free_bytes is not None and needed_bytes > free_bytes:
            needed_text, free_text = format_compared_bytes(needed_bytes, free_bytes)
            text = f"Merging the files of {vm.name} needs {needed_text} on {place.name_in(cluster)}, which has"
            return Problem("no-room", f"{text} {free_text} of free space.", "Free some space there.")
    return None


def room_warnings(cluster: Cluster, merging: Merging) -> Iterator[Problem]:
    """Warn if a merge leaves too little of a system drive, or if it isn't known whether it fits."""
    for place, needed_bytes in merging.growth_by_place(cluster).items():
        yield from reserve_warnings(cluster, place, needed_bytes)
        if needed_bytes:
            yield from unread_space_warnings(cluster, place, needed_bytes, "the merge fits", read_again(cluster))


def merged_chains(vm: VirtualMachine, deleted_ids: Collection[int]) -> list[list[VirtualDisk]]:
    """Return the runs of files that each become one file when these checkpoints are deleted, newest file first."""
    frozen = files(vm.snapshots, ())
    kept = [*vm.disks]
    for checkpoint in shown(vm.snapshots):
        if checkpoint.id not in deleted_ids:
            kept += checkpoint.disks
    needed = {file.path: file for disk in kept for file in _chain(disk, frozen)}
    child_counts = Counter(file.parent for file in needed.values())
    unchanged = {disk.path: disk for disk in kept}
    unchanged |= {path: file for path, file in needed.items() if child_counts[path] > 1}
    receivers = {path: file for path, file in frozen.items() if path not in unchanged}
    chains = (_chain(disk, receivers) for disk in unchanged.values())
    return [chain for chain in chains if len(chain) > 1]


def _chain(disk: VirtualDisk, parents: dict[str, VirtualDisk]) -> list[VirtualDisk]:
    chain = [disk]
    unvisited = dict(parents)
    while chain[-1].parent and chain[-1].parent in unvisited:
        chain.append(unvisited.pop(chain[-1].parent))
    return chain


def max_merge_bytes(cluster: Cluster, vm: VirtualMachine, deleted_ids: Collection[int]) -> Counter[StoragePlace]:
    """Return the most that all those merges need in each place. `Assert-SpaceToMerge` of a script does the same."""
    sizes = Counter[StoragePlace]()
    for newest, *parents in merged_chains(vm, deleted_ids):
        peaks = Counter[StoragePlace]()
        carried_bytes = newest.file_bytes
        for parent in parents:
            place = StoragePlace.of(cluster, parent)
            peaks[place] = max(peaks[place], min(carried_bytes, parent.size_bytes - parent.file_bytes))
            carried_bytes += parent.file_bytes
        sizes += peaks
    return sizes


def is_merge_unread(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether merging the checkpoints of a VM involves files or sizes that weren't read."""
    if not vm.snapshots:
        return False
    read = [checkpoint for checkpoint in vm.snapshots if checkpoint.created]
    lacks_files = any(not checkpoint.disks for checkpoint in read)
    # A real differencing disk is never empty.
    parents = {disk.path for checkpoint in read for disk in checkpoint.disks}
    lacks_size = any(disk.parent in parents and not disk.file_bytes for disk in files(vm.snapshots, vm.disks).values())
    return lacks_files or lacks_size or source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess


def whole_merge_warnings(
    cluster: Cluster, vm: VirtualMachine, deleted_ids: Collection[int], remedy: str = "Free some space there."
) -> Iterator[Problem]:
    """Warn if the merges after deleting these checkpoints may not fit."""
    for place, needed_bytes in max_merge_bytes(cluster, vm, deleted_ids).items():
        if lack := shortage(cluster, place, needed_bytes):
            text = f"Merging the files of {vm.name} needs up to {lack.needed} on {lack.name}, which has"
            text = lack.with_reserve(f"{text} {lack.free} of free space.")
            # Health and a merge's own check have the estimate.
            yield warning(
                "merge-needs-room", f"{text} It needs less where new data replaces old data.", remedy, subject=vm.name
            )
        else:
            yield from reserve_warnings(cluster, place, needed_bytes)
            yield from unread_space_warnings(cluster, place, needed_bytes, "the merge fits", read_again(cluster))


def why_pending(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why the files of deleted snapshots haven't been merged yet. None: nothing holds the merge up."""
    problem = state_problem(cluster, vm)
    if problem is not None:
        return problem
    if any(snapshot.is_put_off for snapshot in vm.snapshots):
        text = f"Merging the files of {vm.name} was canceled."
        return Problem(
            "put-off",
            text,
            "It starts again when you select Merge, or the next time the virtual machine is turned off.",
        )
    merging = next_merging(vm)
    return room_problem(cluster, vm, merging) if merging is not None else None
