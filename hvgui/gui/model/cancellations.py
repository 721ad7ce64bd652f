"""Which request cancels which task."""

from __future__ import annotations

from hvgui.cluster.records.tasks import Task
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration
from hvgui.requests.migration.storage_migration import CancelStorageMigration
from hvgui.requests.storage.disks import CancelAddDisks
from hvgui.requests.storage.expand_disk import CancelExpandDisk
from hvgui.requests.vms.import_and_clone import CancelImport
from hvgui.requests.vms.memory_restart import CancelMemoryChange
from hvgui.requests.vms.restart import CancelRestart
from hvgui.requests.vms.snapshots import CancelSnapshot

_KINDS = (
    CancelMigration,
    CancelStorageMigration,
    CancelSnapshot,
    CancelAddDisks,
    CancelExpandDisk,
    CancelImport,
    CancelMemoryChange,
    CancelRestart,
)


def cancellation_of(task: Task) -> Request | None:
    """Return the request that cancels a task, or None if tasks of its kind always run to their end."""
    for request_kind in _KINDS:
        if task.kind in request_kind.cancels:
            return request_kind(task=task.id)
    return None
