"""What the jobs of Add disk and Expand disk have in common."""

from __future__ import annotations

from typing import TypeVar

from hvgui.cluster.records.tasks import Task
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

D = TypeVar("D", bound=Draft)


class DiskJob(Job[D]):
    """Changes the disks of one VM with one request, and notes their traffic meanwhile."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        super().__init__(bridge, vms)
        self.traffic = DiskTraffic(is_simulated=self.backend.is_simulated)
        bridge.world_replaced.connect(self._forget_other_moment)

    @property
    def place(self) -> StoragePlace | None:
        """The volume or LUN that the graphs are about, if that is known."""
        raise NotImplementedError

    def traffic_groups(self) -> list[DiskGroup]:
        """Return the disks that share a curve."""
        raise NotImplementedError

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now."""
        return self.cluster.vms[self.vms[0]]

    @property
    def task(self) -> Task | None:
        """None before it's sent, and if it takes no time."""
        if not self.parts:
            return None
        return self.parts[0].task

    def question(self) -> PreviewQuestion | None:
        metrics: tuple[Metric, ...] = (BytesLeft(), *disk_metrics(self.vm, self.traffic_groups()))
        if self.place is not None:
            metrics += effect_metrics(self.cluster, self.place)
        if self.phase is JobPhase.DRAFTING:
            return PreviewQuestion(self.draft.requests, metrics, self.vms)
        if self.phase.is_active and self.task is not None and self.backend.is_simulated:
            return PreviewQuestion((), metrics, self.vms, awaited=(self.task.id,))
        return None

    def follow(self, frame: Frame) -> None:
        del frame
        self.traffic.collect(history_of(self.bridge), self.vms[0])

    def _forget_other_moment(self) -> None:
        self.traffic.return_to(self.now_seconds)
