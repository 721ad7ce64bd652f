"""What is below the answer: the VM's slots, and the graphs."""

from __future__ import annotations

from dataclasses import replace

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.storage.offloading import zeroing_offload
from hvgui.gui.features.storage.disks.add_disk.guest_card import GuestCard
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.add_disk.steps import formatting_span
from hvgui.gui.features.storage.disks.slot_cards import SlotCards
from hvgui.gui.features.storage.disks.traffic_curves import guest_views
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.graphs.load_views import with_space, writing_views
from hvgui.gui.jobs.graphs.route import JobWords
from hvgui.gui.jobs.graphs.views import GraphView, Span, range_views, space_views
from hvgui.gui.jobs.real_writing.views import measured_views
from hvgui.gui.model.followed_job_texts import jobs_of
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, vbox

_MARGIN_SHARE = 0.03


class AddDiskGraphs(QWidget):
    """The VM's slots above the load of the storage, or its space."""

    def __init__(self, job: AddDiskJob) -> None:
        super().__init__()
        self._job = job
        self.slots = SlotCards(self)
        self.graph = JobGraph(job, self)
        self.guest = GuestCard(self)
        """The card with the guest's view of the disks.

        It takes the place of the graphs if none has anything to show.
        """
        why = tr("There is no graph, because the load and the free space weren't read.")
        self._why_no_graph = WrappedLabel(why, self, tone=Ink.MUTED)
        self.column = vbox(self.slots, self.guest, self._why_no_graph, (self.graph, 1), margins=0, spacing=10)
        self.setLayout(self.column)
        self.graph.view_selected.connect(self.draw)

    def live_height(self) -> int:
        """Return what the slots and the live graph need above another picture."""
        return self.slots.sizeHint().height() + self.graph.usual_height + 2 * self.column.spacing()

    def draw(self) -> None:
        """Show the job as it is now."""
        job = self._job
        self.slots.show_vm(job.cluster, job.vm_afterward, job.filled_shares())
        change = space_change(job)
        if job.written is None:
            views = with_space(job, _storage_views(job), job.place, change)
        else:
            views = [*measured_views(job, job.written), *space_views(job, job.place, change)]
        self.guest.setVisible(not views)
        self._why_no_graph.setVisible(not views)
        other_jobs = jobs_of(job.bridge, job.vm.id) if job.written is None else []
        bands = job_bands(other_jobs, job.bridge.time_ns)
        if formatting := formatting_span(job):
            bands += (ShadedBand(*formatting, ColorRole.STEP, tr("Formatting"), needs_label=True),)
            views = [_with_axis_until(view, formatting[1]) for view in views]
        self.graph.show_views(views, bands)
        self.graph.show_space(job.place, change, focus=job.vms)


def _with_axis_until(view: GraphView, end_seconds: float) -> GraphView:
    """Return the view with an axis that includes a moment. The usual axis, which has the whole forecast, stays."""
    own_span = view.span
    if own_span is None:
        return view

    def span() -> Span:
        first_seconds, last_seconds = own_span()
        margin_seconds = _MARGIN_SHARE * (end_seconds - first_seconds)
        return first_seconds, max(last_seconds, end_seconds + margin_seconds)

    return replace(view, span=span)


def _storage_views(job: AddDiskJob) -> list[GraphView]:
    """Return the route and the storage of a job that fills a file with zeros, or else the guest's own traffic."""
    of_guest = guest_views(job, job.traffic, job.traffic_groups())
    zeroed = (disk for disk in job.added.created if not zeroing_offload(job.cluster, disk).is_metadata_only)
    if not job.added.writing_bytes or not any(zeroed):
        return [*range_views(job), *of_guest]
    volume = job.place.name_in(job.cluster) if job.place.volume in job.cluster.volumes else ""
    words = JobWords(counted(len(job.added.created), "New disk", "New disks"), destination=volume)
    views = writing_views(job, [job.place], job.added.writing_bytes, words)
    if views and job.backend.is_simulated:
        return views
    return [*views, *of_guest]  # On a followed cluster, that is the only traffic that is measured.


def space_change(job: AddDiskJob) -> SpaceChange:
    """Return what the job adds to the place that is shown."""
    whole_luns = [disk for disk in job.added.disks if disk.kind is DiskKind.PHYSICAL]
    disks = [disk for disk in (*job.added.created, *whole_luns) if job.place.holds(job.cluster, disk)]
    if job.has_added_nothing or not disks:
        return NO_CHANGE
    file_bytes = sum(disk.file_bytes or disk.size_bytes for disk in disks)
    max_bytes = sum(disk.size_bytes for disk in disks)
    if job.is_attached:
        return SpaceChange(file_bytes, max_bytes, tr("New"), done_share=1.0, is_booked=True)
    is_booked = job.task is not None and job.place.is_booked
    return SpaceChange(file_bytes, max_bytes, tr("New"), job.done_share, is_booked)
