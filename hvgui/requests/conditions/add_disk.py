"""The conditions of Add disk. `ADD_DISK` at the end is the table, and the functions before it fill its rows."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.conditions import add_disk_fixes as fixes
from hvgui.requests.conditions.condition import Condition, Handling, JobConditions
from hvgui.requests.core.problems import FILLS_VOLUME
from hvgui.requests.storage.disks import AddDisks


# When a condition applies
def _new_disks(request: AddDisks) -> list[NewDisk]:
    return [disk for disk in request.disks if isinstance(disk, NewDisk)]


def _creates_files(_cluster: Cluster, request: AddDisks) -> bool:
    return bool(_new_disks(request))


def _uses_existing_files(_cluster: Cluster, request: AddDisks) -> bool:
    if any(isinstance(disk, ExistingDisk) for disk in request.disks):
        return True
    return any(disk.kind is DiskKind.DIFFERENCING for disk in _new_disks(request))


def _shares_disks(_cluster: Cluster, request: AddDisks) -> bool:
    return any(disk.shared for disk in request.disks if not isinstance(disk, PassThroughDisk))


def _is_clustered(cluster: Cluster, request: AddDisks) -> bool:
    return cluster.vms[request.vm].highly_available


ADD_DISK: JobConditions[AddDisks] = JobConditions(
    "Add disk",
    (AddDisks,),
    (
        Condition(
            "D1",
            "The location on the controller is free",
            Handling.REFUSES,
            "Use the next free location.",
            codes=("place-taken", "usual-dvd-place", "no-such-place"),
            fix=fixes.use_free_slot,
        ),
        Condition(
            "D2",
            "A controller has room, and allows adding a disk now",
            Handling.REFUSES,
            "Use SCSI, or add a controller while the VM is off.",
            codes=(
                "ide-while-running",
                "no-place",
                "no-such-controller",
                "controller-while-running",
                "too-many-controllers",
                "no-integration-components",
                "no-heartbeat",
            ),
            fix=fixes.make_room_on_controller,
        ),
        Condition(
            "D3",
            "The disk is on cluster storage",
            Handling.WARNS,
            "Select a Cluster Shared Volume.",
            codes=("local-disk", "no-way"),
            applies=_is_clustered,
            fix=fixes.use_other_volume,
        ),
        Condition(
            "D4",
            "No file has the new disk's name",
            Handling.REFUSES,
            "Enter another name.",
            codes=("file-exists", "same-file-name"),
            applies=_creates_files,
            fix=fixes.use_free_name,
        ),
        Condition(
            "D5",
            "The volume has space for the disk and its growth",
            Handling.REFUSES,
            "Select another volume, or extend this one.",
            codes=("no-room", "little-room", "volume-full", FILLS_VOLUME, "overcommitted"),
            applies=_creates_files,
            fix=fixes.find_space,
        ),
        Condition(
            "D6",
            "The VM isn't saved, migrating, merging or being backed up",
            Handling.REFUSES,
            "Start the VM, or wait.",
            codes=("wrong-state", "busy", "merging", "backing-up"),
            fix=fixes.start_saved_vm,
        ),
        Condition(
            "D7",
            "A replicated VM's new disk is replicated too",
            Handling.WARNS,
            "Add the disk to the replication of the primary VM.",
            codes=("unreplicated-disk", "is-replica", "cannot-replicate"),
            fix=fixes.replicate_too,
        ),
        Condition(
            "D8",
            "The VM has no checkpoint that would detach the disk when applied",
            Handling.WARNS,
            "Attach the file again after you apply one.",
            codes=("older-checkpoints", "has-snapshots"),
        ),
        Condition(
            "D9",
            "No other VM or disk needs the existing file",
            Handling.REFUSES,
            "Use a copy, or a differencing disk.",
            codes=("no-such-disk", "is-parent", "parent-attached", "no-parent", "attached-already"),
            applies=_uses_existing_files,
            fix=fixes.build_on_parent,
        ),
        Condition(
            "D10",
            "The node and the VM have the right to use the file",
            Handling.CANNOT_KNOW,
            "On a share, give the accounts of all nodes full control, and set up delegation.",
            codes=("file-rights",),
            on_host="The host and the VM have the right to use the file",
        ),
        Condition(
            "D11",
            "A shared disk is a VHD Set",
            Handling.WARNS,
            "Create a VHD Set, or back the disk up from inside the guest.",
            codes=("shared-vhdx",),
            applies=_shares_disks,
            fix=fixes.use_vhd_set,
        ),
        Condition(
            "D12",
            "The guest brings the disk online",
            Handling.CANNOT_KNOW,
            "Bring it online in the guest. In Linux, mount it by its UUID; a dynamic disk gets blocks of 1 MB.",
            codes=("unused-in-guest", "mount-by-uuid"),
        ),
    ),
)
