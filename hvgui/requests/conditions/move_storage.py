"""The conditions of Move storage."""

from hvgui.requests.conditions.condition import Condition, Handling, JobConditions
from hvgui.requests.core.problems import FILLS_VOLUME
from hvgui.requests.migration.moved_parts import NEEDS_WHOLE_VM
from hvgui.requests.migration.storage_migration import MoveStorage

MOVE_STORAGE: JobConditions[MoveStorage] = JobConditions(
    "Move storage",
    (MoveStorage,),
    (
        Condition(
            "S1",
            "The VM is running or off, and isn't busy",
            Handling.REFUSES,
            "Start it, or wait.",
            codes=("wrong-state", "vm-not-off", "busy", "vm-busy", "vm-in-transition"),
        ),
        Condition(
            "S2",
            "What moves includes no shared or pass-through disk",
            Handling.REFUSES,
            "Move only the other files, or remove such a disk first.",
            codes=("no-disks", "no-such-disk", "pass-through", "shared-disk"),
        ),
        Condition(
            "S3",
            "The node can access the old and the new location",
            Handling.REFUSES,
            "Restore its path, or select another location.",
            codes=("node-down", "no-way", "no-path", "volume-away", "vm-without-storage"),
            on_host="The host can access the old and the new location",
        ),
        Condition(
            "S4",
            "The new location can hold this VM",
            Handling.REFUSES,
            "For a clustered VM, select a volume or a LUN.",
            codes=("no-home", "lun-in-use", "same-place", "clustered"),
        ),
        Condition(
            "S5",
            "The new location has space for the files",
            Handling.REFUSES,
            "Free space there, or select another location.",
            codes=("no-room", "files-not-read", "volume-full", "volume-rising", "image-may-be-copied", FILLS_VOLUME),
        ),
        Condition(
            "S6",
            "No two files have the same name",
            Handling.WARNS,
            "Move one disk at a time.",
            codes=("same-file-name",),
        ),
        Condition(
            "S7",
            "Its checkpoints and its storage show no fault",
            Handling.WARNS,
            "Follow the advice in Health.",
            codes=(
                "checkpoint-failed",
                "merge-failed",
                "chain-broken",
                "leftover-files",
                "has-snapshots",
                "volume-paused",
                "left-paused",
                "storage",
                "storage-errors",
                "file-system-errors",
            ),
        ),
        Condition(
            "S8",
            "The nodes can take another storage migration",
            Handling.WARNS,
            "Wait. It starts when another one has ended.",
            codes=("will-wait",),
            on_host="The host can take another storage migration",
        ),
        Condition(
            "S9",
            "The selected files can move without the others",
            Handling.REFUSES,
            "Move all files of the VM.",
            codes=(NEEDS_WHOLE_VM,),
            applies=lambda _cluster, request: bool(request.only),
        ),
    ),
    lists_other_problems=True,
)
