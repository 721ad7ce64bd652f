"""Merging the files of deleted snapshots: when it can begin, and what space it needs and frees."""

from __future__ import annotations

import msgspec

from hvgui.cluster import differencing
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, VolumeId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.snapshots import Snapshot, deleted, disks_above, files, mergeable
from hvgui.cluster.storage import VirtualDisk
from hvgui.cluster.storage_access import disk_access
from hvgui.cluster.tasks import TaskKind
from hvgui.cluster.terms import in_terms_of
from hvgui.cluster.units import format_bytes
from hvgui.requests.cancelling import CancelRequest
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.powershell import comment
from hvgui.requests.problems import Problem
from hvgui.requests.request import vm_name
from hvgui.requests.storage_room import place_of

CANCELLABLE = frozenset({TaskKind.SNAPSHOT, TaskKind.APPLY_SNAPSHOT, TaskKind.MERGE})
"""Tasks that `CancelSnapshot` ends."""


class Merging(msgspec.Struct, frozen=True):
    """The files of a deleted snapshot and those based on them, before and after they are merged."""

    lower: Snapshot
    pairs: tuple[tuple[VirtualDisk, VirtualDisk], ...]
    """Each child file with the result of merging it. A file that isn't based on the snapshot stays unchanged."""

    @property
    def moved_bytes(self) -> int:
        """Return how much has to be read and written."""
        return sum(upper.file_bytes for upper, one in self.pairs if one.path != upper.path)

    @property
    def freed_bytes(self) -> int:
        """Return how much space the merge frees."""
        before = {disk.path: disk.file_bytes for disk in self.lower.disks}
        taken = sum(one.file_bytes - before.get(one.path, 0) for upper, one in self.pairs if one.path != upper.path)
        return self.moved_bytes - taken

    def growth(self) -> dict[tuple[VolumeId | None, LunId | None], int]:
        """Return how much the parent files grow in each location while the other files still exist."""
        before = {disk.path: disk.file_bytes for disk in self.lower.disks}
        found: dict[tuple[VolumeId | None, LunId | None], int] = {}
        for upper, one in self.pairs:
            if one.path != upper.path:
                home = (upper.volume, upper.lun)
                found[home] = found.get(home, 0) + max(0, one.file_bytes - before.get(one.path, 0))
        return found


def merging_of(vm: VirtualMachine, lower: Snapshot) -> Merging:
    """Return what merging the files of a deleted snapshot would do."""
    known = files(vm.snapshots, vm.disks)
    frozen = {disk.path: disk for disk in lower.disks}
    pairs = []
    for upper in disks_above(vm.snapshots, lower.id, vm.disks):
        below = frozen.get(upper.parent)
        hot = differencing.hot_bytes(differencing.bottom(known, upper))
        pairs.append((upper, upper if below is None else differencing.merged(upper, below, hot)))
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
        text = f"The files can only be merged while {vm.name} is {when}, and it is {label(vm.state)}."
        return Problem("not-off", text, "Shut down the virtual machine.")
    node = cluster.nodes[vm.owner]
    if not node.is_up:
        text = f"{node.name}, the owner of {vm.name}, is {label(node.state)}."
        return Problem("node-down", text, "Bring the node up, or move the virtual machine to another node.")
    for disk in (*merging.lower.disks, *(upper for upper, _ in merging.pairs)):
        if not disk_access(cluster, vm.owner, disk).is_there:
            text = f"{node.name} can't access {disk.name} of {vm.name}."
            return Problem("no-way", text, "Restore its storage (path, LUN, SAN or volume).")
    return None


def room_problem(cluster: Cluster, vm: VirtualMachine, merging: Merging) -> Problem | None:
    """Return the problem that there isn't enough space for the merge. None: there is."""
    needed = merging.growth()
    for upper, _ in merging.pairs:
        place = place_of(cluster, upper)
        wanted = needed.get((upper.volume, upper.lun), 0)
        if place is not None and wanted > place[2]:
            text = f"Merging the files of {vm.name} needs {format_bytes(wanted)} on {place[0]}, which has"
            return Problem("no-room", f"{text} {format_bytes(place[2])} of free space.", "Free some space there.")
    return None


def why_pending(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why the files of deleted snapshots haven't been merged yet. None: they're being merged, or will be at
    once."""
    problem = state_problem(cluster, vm)
    if problem is not None:
        return problem
    if any(one.is_put_off for one in vm.snapshots):
        text = f"Merging the files of {vm.name} was canceled."
        return Problem(
            "put-off",
            text,
            "It starts again when you select Merge, or the next time the virtual machine is turned off.",
        )
    merging = next_merging(vm)
    return room_problem(cluster, vm, merging) if merging is not None else None


class MergeSnapshots(FreeVmRequest, frozen=True, tag="merge-snapshots"):
    """Merge the files of deleted snapshots after merging was canceled."""

    title_text = "Merge the deleted snapshots of {vm}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if vm.task is not None:
            return (
                Problem(
                    "merges",
                    f"The files of {vm.name} are already being merged.",
                    "Wait until the operation has finished.",
                ),
            )
        problem = state_problem(cluster, vm)
        merging = next_merging(vm)
        if problem is None and merging is not None:
            problem = room_problem(cluster, vm, merging)
        return (problem,) if problem is not None else ()

    def powershell(self, cluster: Cluster) -> str:
        return comment(f"Hyper-V merges the files of {vm_name(cluster, self.vm)} by itself while it is off.")


class CancelSnapshot(CancelRequest, frozen=True, tag="cancel-snapshot"):
    """Cancel taking a snapshot or merging files. All existing files stay as they are."""

    cmdlet = "# No cmdlet cancels it. Cancel it in Hyper-V Manager."

    cancels = CANCELLABLE
    over = "This operation is no longer in progress."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task is None:
            return in_terms_of(cluster.profile, "Cancel a snapshot")
        merges = task.kind is TaskKind.MERGE
        text = "Cancel merging the snapshots of {vm}" if merges else "Cancel the snapshot of {vm}"
        return in_terms_of(cluster.profile, text).format(vm=vm_name(cluster, task.vm))
