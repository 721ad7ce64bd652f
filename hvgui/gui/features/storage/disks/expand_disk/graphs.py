"""What is below the answer: the disk as its guest sees it, and one graph."""

from __future__ import annotations

from PySide6.QtWidgets import QWidget

from hvgui.cluster.rules.guests import disk_at
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.gui.features.storage.disks.expand_disk.job import ExpandDiskJob
from hvgui.gui.features.storage.disks.partition_bars import DiskBars, DiskGrowth
from hvgui.gui.features.storage.disks.traffic_curves import traffic_view
from hvgui.gui.jobs.graph import JobGraph
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.views import step_view, storage_views, work_views
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox


class ExpandDiskGraphs(QWidget):
    """The disk's bar, on which the new space is dashed until it's written, above one graph."""

    def __init__(self, job: ExpandDiskJob) -> None:
        super().__init__()
        self._job = job
        self.guest_disk = DiskBars(self)
        self.graph = JobGraph(job, self)
        self.setLayout(vbox(self.guest_disk, (self.graph, 1), margins=0, spacing=6))
        self.graph.view_selected.connect(self.draw)

    def draw(self) -> None:
        """Show the job as it is now."""
        job = self._job
        draft = job.draft
        disk = draft.old_disk
        views = work_views(job, tr("Left to write"), draft.writing_bytes)
        if disk is not None and not views:
            views.append(step_view(job, tr("Size of the disk"), disk.size_bytes, disk.size_bytes + draft.more_bytes))
        views.append(traffic_view(job, job.traffic, job.traffic_groups()))
        self.graph.show_views([*views, *storage_views(job, job.place)])
        self.graph.show_space(job.place, self._space_change(), focus=job.vms)
        self._draw_disk()

    def _draw_disk(self) -> None:
        job = self._job
        old_disk = job.draft.old_disk
        seen = None if old_disk is None else disk_at(job.vm, old_disk.slot)
        self.guest_disk.setVisible(seen is not None)
        if seen is None:
            return
        more_bytes = 0 if job.phase.is_over or job.draft.obstacle else job.draft.more_bytes
        self.guest_disk.show_growth(seen, DiskGrowth(more_bytes, job.done_share, not is_imported(job.cluster)))

    def _space_change(self) -> SpaceChange:
        job = self._job
        draft = job.draft
        if not job.phase.is_over:
            return SpaceChange(draft.writing_bytes, draft.more_bytes, tr("New"), job.done_share)
        if job.phase is JobPhase.DONE:
            return SpaceChange(draft.writing_bytes, draft.writing_bytes, tr("New"), done_share=1.0, is_booked=True)
        return NO_CHANGE
