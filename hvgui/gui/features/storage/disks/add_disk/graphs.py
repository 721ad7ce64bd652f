"""What is below the answer: the VM's slots, and the stage."""

from dataclasses import replace

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import DiskKind
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.add_disk.space_lane import SpaceLane
from hvgui.gui.features.storage.disks.slot_cards import SlotCards
from hvgui.gui.features.storage.disks.traffic_curves import guest_views
from hvgui.gui.features.storage.disks.try_drive.job import GuestWriteJob
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.graphs.course import JobWords, list_courses
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.graphs.load_views import writing_views
from hvgui.gui.jobs.graphs.progress_view import phase_bands, phases_view
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.lanes.stretches import LaneStage
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.real_writing.curves import measured_view
from hvgui.gui.model.followed_job_texts import jobs_of
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted
from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.graph_dialog import MIN_GRAPH_HEIGHT

_MIN_PLOT_HEIGHT = 80
"""As that of the space below it."""


class AddDiskGraphs(QWidget):
    """The VM's slots above the stage."""

    def __init__(self, job: AddDiskJob) -> None:
        super().__init__()
        self._job = job
        self.slots = SlotCards(self)
        self.stage = QWidget(self)
        self.graph = JobGraph(job, self.stage, plot_height=_MIN_PLOT_HEIGHT)
        self.space = SpaceLane(job, self.stage)
        lanes = hbox(vbox((self.graph, 1), (self.space, 1), margins=0, spacing=8), margins=0)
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
        if write is not None:
            self.space.hide()
            self.graph.show_views(write.views(), _phase_bands(job))
            return
        self.slots.show_vm(job.cluster, job.vm_afterward, job.filled_shares())
        if job.written is None:
            self.graph.show_views(list_views(job), job_bands(jobs_of(job.bridge, job.vm.id), job.bridge.time_ns))
        else:
            self.graph.show_views([measured_view(job, job.written)])
        self.space.draw()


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
