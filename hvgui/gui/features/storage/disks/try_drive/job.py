"""The job in which a guest writes to one of its drives. It has no widgets."""

import math
from collections.abc import Iterator

from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.guest_drives import drive_name, filled_bytes, has_growing_file
from hvgui.cluster.rules.vms.guests import GuestDisk, disk_at
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.features.storage.disks.disk_traffic import DiskTraffic
from hvgui.gui.features.storage.disks.try_drive.views import drive_views
from hvgui.gui.jobs.answers.figures import space_figures, time_figures
from hvgui.gui.jobs.answers.sentences import end_text
from hvgui.gui.jobs.graphs.recorded_series import RecordedSeries
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import Frame
from hvgui.requests.storage.guest_write import WriteInGuest


class GuestWriteJob(RequestJob):
    """Lets a guest write to the disk at `slot`. Its graphs go on from one write to the next."""

    send_text = "&Write"
    cancel_text = "&Stop"
    again_text = "Write &again"

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = (), slot: Slot | None = None) -> None:
        super().__init__(bridge, vms)
        self.slot = slot
        """None until it has adopted a task."""
        self.attached_seconds = -math.inf
        """When the disk has arrived, if that is known. Its curves begin there."""
        self.traffic = DiskTraffic(is_simulated=True, knows_letters=not is_imported(bridge.cluster))
        self.filled = RecordedSeries()
        """The readings of `filled_bytes`."""
        self._noted_task: Task | None = None
        bridge.world_replaced.connect(self._forget_other_moment)

    def adopt(self, work: Task | Operation) -> None:
        if isinstance(work, Task) and work.guest_write is not None:
            self.slot = work.guest_write.slot
        super().adopt(work)

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now."""
        return self.cluster.vms[self.vms[0]]

    @property
    def drive(self) -> GuestDisk | None:
        """The disk as it is now. None: the VM doesn't have it at the moment that is shown."""
        if self.slot is None or self.has_lost_its_vms:
            return None
        return disk_at(self.vm, self.slot)

    @property
    def drive_name(self) -> str:
        """What the guest calls the drive."""
        seen = self.drive
        return tr("the drive") if seen is None else drive_name(self.cluster, self.vm, seen)

    @property
    def task(self) -> Task | None:
        """None until the lab has begun it."""
        return next(iter(self.parts.tasks), None)

    @property
    def wanted_bytes(self) -> int:
        """How much the guest is to write."""
        if self.task is not None and self.task.guest_write is not None:
            return self.task.guest_write.size_bytes
        return sum(request.size_bytes for request in self.draft.wanted if isinstance(request, WriteInGuest))

    def can_be_repeated(self) -> bool:
        return self.drive is not None

    # Its graphs

    def views(self) -> list[GraphView]:
        return drive_views(self)

    def follow(self, frame: Frame) -> None:
        del frame
        self.traffic.collect(history_of(self.bridge), self.vms[0])

    def update(self) -> None:
        super().update()
        if not self.bridge.is_in_past:
            self._note_filled()

    def _note_filled(self) -> None:
        """The lab books the data at whole seconds, and at the end of the write."""
        seen = self.drive
        task = self.task
        if seen is None or self.phase is JobPhase.SENT:
            return
        seconds = self.times.now_seconds
        if not self.filled.has_readings and task is None and math.isfinite(self.attached_seconds):
            self.filled.add(self.attached_seconds, filled_bytes(seen))
        if task is not None and task.guest_write is not None:
            began_seconds = in_seconds(task.asked_ns)
            noted = self._noted_task
            is_new = noted is None or noted.asked_ns != task.asked_ns
            if is_new:
                self.filled.add(began_seconds, task.guest_write.filled_before_bytes)
            if task.ended_ns is None:
                seconds = max(began_seconds, math.floor(seconds))
            elif is_new or (noted is not None and noted.ended_ns is None):
                seconds = in_seconds(task.ended_ns)
        self._noted_task = task
        if self.phase.is_active or filled_bytes(seen) != self.filled.last_value or seconds < self.times.now_seconds:
            self.filled.add(seconds, filled_bytes(seen))

    def _forget_other_moment(self) -> None:
        self.traffic.return_to(self.times.now_seconds)

    # Its words

    def promise(self) -> str:
        size = format_bytes(self.wanted_bytes)
        return tr("{vm} writes {size} to {drive}", vm=self.vm.name, size=size, drive=self.drive_name)

    def reasons(self) -> Iterator[str]:
        if sentence := self._describe_file():
            yield sentence

    def answer(self) -> Brief:
        if not self.phase.is_active:
            return super().answer()
        headline = tr("{vm} writes to {drive}", vm=self.vm.name, drive=self.drive_name)
        return Brief(headline, Rating.IN_PROGRESS, outcome=self._describe_file(), figures=tuple(self.figures()))

    def result(self) -> Brief:
        return Brief(end_text(self.parts[0]).removesuffix("."), Rating.GOOD)

    def _describe_file(self) -> str:
        seen = self.drive
        if seen is None:
            return ""
        if not has_growing_file(seen):
            return tr("The disk already has all its space.")
        before_bytes = seen.disk.file_bytes
        if self.task is not None and self.task.guest_write is not None:
            before_bytes = self.task.guest_write.filled_before_bytes
        template = "The file grows from {before}, up to {size}."
        return tr(template, before=format_bytes(before_bytes), size=format_bytes(seen.disk.size_bytes))

    def figures(self) -> Iterator[Figure]:
        seen = self.drive
        if seen is None or self.phase is JobPhase.DRAFTING or not has_growing_file(seen):
            yield from time_figures(self)
        else:
            yield Figure(format_bytes(seen.disk.file_bytes), tr("the file takes"))
        if seen is not None:
            yield from space_figures(self.cluster, StoragePlace.of(self.cluster, seen.disk), self._coming_growth(seen))

    def _coming_growth(self, seen: GuestDisk) -> SpaceChange:
        """Once the guest writes, the space that is left is shown as it falls."""
        if self.phase is not JobPhase.DRAFTING or not has_growing_file(seen):
            return NO_CHANGE
        return SpaceChange(min(self.wanted_bytes, seen.disk.size_bytes - seen.disk.file_bytes))
