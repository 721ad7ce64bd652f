"""Which requests answer for what they leave behind: all, except those whose cost is their purpose, or passes."""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.requests.core.request import Request

_FAILURES = (
    *("crash-node", "crash-cluster-service", "hang-cluster-service", "misconfigure-node", "start-chaos"),
    *("fail-fault-domain", "fail-witness-share", "fail-drive", "fail-lun", "fail-path", "fail-san"),
    *("cut-link", "partition-network", "set-heartbeat-loss"),
)
_MAINTENANCE = (
    *("drain-node", "pause-node", "patch-nodes", "upgrade-nodes", "install-updates"),
    *("enable-storage-maintenance", "turn-on-maintenance", "take-volume-offline"),
)
_STOPPING_NODES = ("stop-cluster-service", "shut-down-node", "shut-down-cluster")
_CANCELLATIONS = (
    *("cancel-add-disks", "cancel-expand-disk", "cancel-import", "cancel-maintenance"),
    *("cancel-memory-change", "cancel-migration", "cancel-snapshot", "cancel-storage"),
)
_READINGS = ("add-readings", "confirm-table")
_CORRECTIONS = (
    *("correct-drive-space", "correct-memory-writes", "correct-node-memory", "correct-node-processors"),
    *("correct-san-speed", "correct-vm-size", "correct-volume-size"),
    *("enter-copy-time", "enter-job-time", "enter-migration-time"),
)
PASSING_REQUESTS = frozenset(
    (*_FAILURES, *_MAINTENANCE, *_STOPPING_NODES, *_CANCELLATIONS, *_READINGS, *_CORRECTIONS),
)


def is_any_lasting(requests: Iterable[Request]) -> bool:
    """Return whether one of the requests answers for what it leaves behind."""
    return any(request.__struct_config__.tag not in PASSING_REQUESTS for request in requests)
