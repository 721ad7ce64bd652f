"""The conditions of taking a checkpoint."""

from hvgui.requests.conditions.condition import Condition, Handling, JobConditions
from hvgui.requests.core.problems import FILLS_VOLUME
from hvgui.requests.findings.blind_spots import LOGGED_ERROR
from hvgui.requests.vms.snapshots import TakeSnapshot

CHECKPOINT: JobConditions[TakeSnapshot] = JobConditions(
    "Checkpoint",
    (TakeSnapshot,),
    (
        Condition(
            "C1",
            "The VM isn't busy, or between two states",
            Handling.REFUSES,
            "Wait.",
            codes=("wrong-state", "vm-not-off", "busy", "vm-busy", "vm-in-transition"),
        ),
        Condition(
            "C2",
            "Its node is up, and can access its files",
            Handling.REFUSES,
            "Restore the node or its storage.",
            codes=(
                "node-down",
                "no-way",
                "no-path",
                "volume-away",
                "vm-without-storage",
                "local-checkpoint-folder",
                "local-paging-folder",
            ),
        ),
        Condition(
            "C3",
            "It has virtual hard disks, and no shared, pass-through or Fibre Channel disk",
            Handling.REFUSES,
            "Back such a disk up inside the guest.",
            codes=("no-disks", "pass-through", "shared-disk", "fibre-channel"),
        ),
        Condition(
            "C4",
            "Its checkpoint type is possible, and suits the guest",
            Handling.REFUSES,
            "Select another type, or turn on the integration service for VSS.",
            codes=(
                "checkpoints-disabled",
                "no-production",
                "standard-instead",
                "domain-controller",
                "assigned-device",
                "no-heartbeat",
                "may-not-resume",
            ),
        ),
        Condition(
            "C5",
            "It has fewer checkpoints than the maximum",
            Handling.REFUSES,
            "Delete one.",
            codes=("too-many-snapshots",),
        ),
        Condition(
            "C6",
            "No earlier checkpoint has left a fault",
            Handling.WARNS,
            "Follow the advice in Health.",
            codes=(
                "checkpoint-failed",
                "checkpoint-errors",
                "merge-failed",
                "chain-broken",
                "leftover-files",
                "vm-errors",
                LOGGED_ERROR,
            ),
        ),
        Condition(
            "C7",
            "Its storage shows no fault",
            Handling.WARNS,
            "Follow the advice in Health.",
            codes=("volume-paused", "left-paused", "storage", "storage-errors", "file-system-errors"),
        ),
        Condition(
            "C8",
            "There is space for the checkpoint and its growth",
            Handling.FORECASTS,
            "Extend the volume, or delete the checkpoint soon.",
            codes=("no-room", "little-room", "volume-full", "volume-rising", FILLS_VOLUME),
        ),
    ),
    lists_other_problems=True,
)
