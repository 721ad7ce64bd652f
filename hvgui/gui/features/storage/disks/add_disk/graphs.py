"""What is below the answer: the VM's slots, its graph, and the disk on its volume."""

from dataclasses import replace

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import DiskKind
from hvgui.gui.features.storage.disks.add_disk.claims import claim_of_one
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.slot_cards import SlotCards
from hvgui.gui.features.storage.disks.traffic_curves import guest_views
from hvgui.gui.features.storage.disks.try_drive.job import GuestWriteJob
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.answers.warned_places import WarnedPlaces
from hvgui.gui.jobs.graphs.course import JobWords, list_courses
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.graphs.load_views import writing_views
from hvgui.gui.jobs.graphs.progress_view import phase_bands, phases_view
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.lanes.stretches import LaneStage
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.real_writing.curves import measured_view
from hvgui.gui.model.followed_job_texts import jobs_of
from hvgui.gui.space.disk_on_volume import DiskOnVolume
from hvgui.gui.space.room import room_bars
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.graph_dialog import MIN_GRAPH_HEIGHT

_MIN_PLOT_HEIGHT = 80
"""For the guest's traffic. The graph of a disk that is being written is the main one."""


class AddDiskGraphs(QWidget):
    """The VM's slots above the stage."""

    def __init__(self, job: AddDiskJob) -> None:
        super().__init__()
        self._job = job
        self.slots = SlotCards(self)
        self.stage = QWidget(self)
        self.graph = JobGraph(job, self.stage, plot_height=_MIN_PLOT_HEIGHT)
        self.disk = DiskOnVolume(self.stage)
        self._warned = WarnedPlaces(job)
        lanes = hbox(vbox((self.graph, 1), self.disk, margins=0, spacing=8), margins=0)
        lanes.addStrut(MIN_GRAPH_HEIGHT)  # For a single lane. Two need more.
        self.stage.setLayout(lanes)
        self.column = vbox(self.slots, (self.stage, 1), margins=0, spacing=10)
        self.setLayout(self.column)
        self._write: GuestWriteJob | None = None
        self.graph.view_selected.connect(lambda: self.draw(self._write))

    def draw(self, write: GuestWriteJob | None = None) -> None:
        """Show the job as it is now, or the write that has followed it."""
        job = self._job
        self._write = write
        self.slots.setVisible(write is None)
        self.graph.plot_height = MAIN_PLOT_HEIGHT if job.moves_data else _MIN_PLOT_HEIGHT
        self._draw_disk()
        if write is not None:
            # The picture of the disk shows how far its file has filled.
            views = [replace(view, below=view.below if job.moves_data else None) for view in write.views()]
            self.graph.show_views(views, _phase_bands(job))
            return
        self.slots.show_vm(job.cluster, job.vm_afterward, job.filled_shares())
        if job.written is None:
            self.graph.show_views(list_views(job), job_bands(jobs_of(job.bridge, job.vm.id), job.bridge.time_ns))
        else:
            self.graph.show_views([measured_view(job, job.written)])

    def _draw_disk(self) -> None:
        job = self._job
        claim = claim_of_one(job)
        bars = [] if claim is None else room_bars(job.cluster, [claim], warned=self._warned.follow())
        self.disk.setVisible(bool(bars))
        activity = ""
        if self._write is not None and self._write.phase.is_active:
            activity = tr("The guest writes")
        elif job.phase.is_active and job.added.writing_bytes and not job.is_attached:
            activity = tr("It's being created")
        for bar in bars:
            self.disk.show_disk(bar, activity)


def words_of(job: AddDiskJob) -> JobWords:
    """Return what the job calls its traffic and its phases."""
    words = JobWords(counted(len(job.added.created), "New disk", "New disks"), last_mark=LaneStage.ATTACH)
    if job.added.created and not job.added.writing_bytes:
        return words._replace(first_mark=LaneStage.CREATE)
    return words


def list_views(job: AddDiskJob) -> list[GraphView]:
    """Return the views of a job that fills a file with zeros, or else the guest's own traffic, or else the phases."""
    words = words_of(job)
    if job.moves_data:
        return writing_views(job, job.places, job.added.writing_bytes, words)
    if job.is_for_several:
        return []
    of_guest = guest_views(job, job.vm, job.traffic, job.traffic_groups())
    if not of_guest:
        return [phases_view(job, list_courses(job, words))]
    if job.phase is not JobPhase.DRAFTING and not job.backend.is_simulated:
        return of_guest  # No poll tells the phases of a real disk that takes no time.
    return [replace(view, bands=_phase_bands(job)) for view in of_guest]


def _phase_bands(job: AddDiskJob) -> tuple[ShadedBand, ...]:
    return phase_bands([stretch for course in list_courses(job, words_of(job)) for stretch in course.stretches])


def space_change(job: AddDiskJob) -> SpaceChange:
    """Return what the job adds to the place that is shown."""
    whole_luns = [disk for disk in job.added.disks if disk.kind is DiskKind.PHYSICAL]
    disks = [disk for disk in (*job.added.created, *whole_luns) if job.place.holds(job.cluster, disk)]
    if job.has_added_nothing or not disks:
        return NO_CHANGE
    file_bytes = sum(disk.file_bytes or disk.size_bytes for disk in disks)
    is_booked = job.is_attached or (job.task is not None and job.place.is_booked)
    return SpaceChange(file_bytes, is_booked=is_booked)
