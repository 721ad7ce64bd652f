"""The job of expanding a disk."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.volume_space import StoragePlace
from hvgui.gui.features.storage.disks.disk_job import DiskJob
from hvgui.gui.features.storage.disks.disk_traffic import DiskGroup
from hvgui.gui.jobs.draft import Draft
from hvgui.requests.storage.expand_disk import ExpandDisk


@dataclass(frozen=True, kw_only=True)
class ExpandDiskDraft(Draft):
    """What the form asks for."""

    request: ExpandDisk | None = None
    """It may be refused. None: `input_error` says why there is none."""
    old_disk: VirtualDisk | None = None

    @property
    def more_bytes(self) -> int:
        """By how much the disk grows."""
        if self.request is None or self.old_disk is None:
            return 0
        return max(0, self.request.new_bytes - self.old_disk.size_bytes)

    @property
    def writing_bytes(self) -> int:
        """By how much its file grows at once."""
        if self.request is None or self.old_disk is None:
            return 0
        return self.request.writing_bytes(self.old_disk)


class ExpandDiskJob(DiskJob[ExpandDiskDraft]):
    """Expands one disk of one VM."""

    empty_draft = ExpandDiskDraft()
    task_kinds = (TaskKind.EXPAND_DISK,)
    send_text = "E&xpand disk"
    cancel_text = "Ca&ncel expanding"
    again_text = "E&xpand another"

    @property
    def vm_afterward(self) -> VirtualMachine:
        """The VM with the larger disk, if that is still to come."""
        if self.draft.request is None or self.draft.obstacle or self.phase.is_over:
            return self.vm
        return self.draft.request.outcome(self.vm)

    @property
    def place(self) -> StoragePlace | None:
        """Where the disk's file is, if that is known."""
        disk = self.draft.old_disk
        if disk is None or disk.kind is DiskKind.PHYSICAL:
            return None
        return StoragePlace.of(disk)

    @property
    def done_share(self) -> float:
        """How much has been written, 0..1."""
        if not self.parts:
            return 0.0
        return self.parts[0].done_share

    def traffic_groups(self) -> list[DiskGroup]:
        return self.traffic.groups(self.vm, frozenset(), None)
