"""The conditions of Export."""

from hvgui.requests.conditions.condition import Condition, Handling, JobConditions
from hvgui.requests.vms.import_and_clone import RecordExport

NO_ROOM_FOR_REAL_EXPORT = "export-needs-room"
"""Only a warning, because the script of a followed cluster asks for its folder again, and measures it."""

EXPORT: JobConditions[RecordExport] = JobConditions(
    "Export",
    (RecordExport,),
    (
        Condition(
            "E1",
            "The VM is in a state in which its release can export it",
            Handling.REFUSES,
            "Wait, or shut it down.",
            codes=("wrong-state", "vm-not-off"),
        ),
        Condition(
            "E2",
            "No fault is known that keeps its node from reading its files",
            Handling.WARNS,
            "Follow the advice in Health.",
            codes=("node-down", "no-way", "no-path", "volume-away", "vm-without-storage"),
        ),
        Condition(
            "E3",
            "No checkpoint has left a fault",
            Handling.WARNS,
            "Follow the advice in Health.",
            codes=("checkpoint-failed", "chain-broken", "leftover-files"),
        ),
        Condition(
            "E4",
            "The folder on this computer has space for the files",
            Handling.REFUSES,
            "Select another folder, or export less.",
            codes=(NO_ROOM_FOR_REAL_EXPORT,),
        ),
        Condition(
            "E5",
            "It has no device, shared disk or Fibre Channel adapter that hinders an export",
            Handling.WARNS,
            "Shut it down, and back up its LUNs separately.",
            codes=("assigned-device", "shared-disk", "fibre-channel"),
        ),
    ),
    lists_other_problems=True,
)
