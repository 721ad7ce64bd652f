"""The job of expanding a disk."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.storage.disks.disk_traffic import DiskGroup, DiskTraffic, disk_metrics
from hvgui.gui.graphs.history import history_of
from hvgui.gui.jobs.draft import Draft
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.space.volume_effect import effect_metrics
from hvgui.lab.forecasts.preview import BytesLeft, Metric, PreviewQuestion
from hvgui.lab.messages.frames import Frame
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


class ExpandDiskJob(Job[ExpandDiskDraft]):
    """Expands one disk of one VM."""

    empty_draft = ExpandDiskDraft()
    task_kinds = (TaskKind.EXPAND_DISK,)
    send_text = "E&xpand disk"
    cancel_text = "Ca&ncel expanding"
    again_text = "E&xpand another"

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        super().__init__(bridge, vms)
        self.traffic = DiskTraffic(is_simulated=self.venue.is_simulated)
        bridge.world_replaced.connect(self._forget_other_moment)

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now."""
        return self.cluster.vms[self.vms[0]]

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
        """Return the disks that share a curve."""
        return self.traffic.groups(self.vm, frozenset(), None)

    def question(self) -> PreviewQuestion | None:
        metrics: tuple[Metric, ...] = (BytesLeft(), *disk_metrics(self.vm, self.traffic_groups()))
        if self.place is not None:
            metrics += effect_metrics(self.cluster, self.place)
        if self.phase is JobPhase.DRAFTING:
            return PreviewQuestion(self.draft.requests, metrics, self.vms)
        task = self.parts[0].task
        if self.phase.is_active and task is not None and self.venue.is_simulated:
            return PreviewQuestion((), metrics, self.vms, awaited=(task.id,))
        return None

    def follow(self, frame: Frame) -> None:
        del frame
        self.traffic.take_points(history_of(self.bridge), self.vms[0])

    def _forget_other_moment(self) -> None:
        self.traffic.return_to(self.now_seconds)
