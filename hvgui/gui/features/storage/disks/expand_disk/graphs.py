"""The pictures below the answer: the volume's space, the guest's disks, and their activity in real time."""

from __future__ import annotations

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.rules.volume_space import StoragePlace
from hvgui.gui.features.storage.disks.disk_overview import DiskOverview
from hvgui.gui.features.storage.disks.expand_disk.job import ExpandDiskJob
from hvgui.gui.features.storage.disks.traffic_curves import traffic_curves
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.graphs.range_chart import RangeChart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, vbox


class ExpandDiskGraphs(QWidget):
    """What the disk gains is dashed until it's written."""

    def __init__(self, job: ExpandDiskJob) -> None:
        super().__init__()
        self._job = job
        self._space_title = Label(parent=self, role="section")
        self.space = SpaceBar(self)
        self.guest_disks = DiskOverview()
        self.activity = LiveChart(tr("Disk activity"), Quantity.RATE, self, seconds_before=120.0)
        self.range_chart = RangeChart(self, "Left to write, from fast to slow storage")
        disks_title = Label(tr("Disks of {vm}", vm=job.vm.name), self, role="section")
        rows = (self._space_title, self.space, disks_title, self.guest_disks)
        self.setLayout(vbox(*rows, (self.activity, 1), (self.range_chart, 1), margins=0, spacing=6))

    def draw(self) -> None:
        """Show the job as it is now."""
        job = self._job
        disk = job.draft.old_disk
        has_file = disk is not None and disk.kind is not DiskKind.PHYSICAL
        self._space_title.setVisible(has_file)
        self.space.setVisible(has_file)
        sees_guest = not is_imported(job.cluster)
        if disk is None:
            self.guest_disks.show_vm(job.vm, sees_guest=sees_guest)
        else:
            self.guest_disks.show_growth(
                job.vm_afterward, disk.slot, disk.size_bytes, job.done_share, sees_guest=sees_guest
            )
            self._draw_space(StoragePlace.of(disk))
        time_range = job.drawn_range
        self.activity.setVisible(time_range is None)
        self.range_chart.setVisible(time_range is not None)
        if time_range is not None:
            self.range_chart.show_range(time_range, job.now_seconds)
            return
        curves = traffic_curves(job, job.traffic, job.traffic_groups())
        self.activity.show_curves(curves, job.now_seconds, began_seconds=job.began_seconds)

    def _draw_space(self, place: StoragePlace) -> None:
        job = self._job
        draft = job.draft
        if not job.phase.is_over:
            change = SpaceChange(draft.writing_bytes, draft.more_bytes, tr("New"), job.done_share)
        elif job.phase is JobPhase.DONE:
            change = SpaceChange(draft.writing_bytes, draft.writing_bytes, tr("New"), done_share=1.0, is_booked=True)
        else:
            change = NO_CHANGE
        self._space_title.setText(tr("Space on {place}", place=place.name_in(job.cluster)))
        self.space.show_place(job.cluster, place, change, focus=job.vms)
