"""A job that writes disks, and that follows its step if it runs on a real cluster."""

from typing import TYPE_CHECKING

from hvgui.cluster.results.metrics import MeasuredDisks
from hvgui.cluster.results.slow_disks import format_wait
from hvgui.cluster.rules.storage.neighbors import find_neighbors
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.jobs.graphs.views import SECONDS_BEFORE
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.jobs.real_writing.neighbors import NeighborWait
from hvgui.gui.jobs.real_writing.written import ALMOST_DONE, PlannedWrite, WrittenSoFar, join_progress
from hvgui.gui.measurements.history import history_of
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.messages.step_progress import StepProgress
from hvgui.requests.core.request import changed_vms

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

SECONDS_AFTER = 60.0
"""For so long after the end, the graphs show the other VMs recover."""
_STAGES = {
    FileWork.CREATE_DISK: LaneStage.WRITE,
    FileWork.EXPORT: LaneStage.EXPORT,
    FileWork.IMPORT: LaneStage.IMPORT,
    FileWork.MOVE: LaneStage.COPY,
}


class WritingJob[D: Draft](Job[D]):
    """Base class of Add disk, Import and Move storage. What it measures has no part in its `phase`."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        self.written: WrittenSoFar | None = None
        """None unless the job was sent as a real step that has something to write."""
        self.neighbor_wait = NeighborWait(0.0)
        self._phase_starts_ns: dict[LaneStage, int] = {}
        """When the polls first showed each phase of the real step."""
        super().__init__(bridge, vms)

    def describe_measured_wait(self) -> str:
        worst_seconds = self.neighbor_wait.worst_seconds
        if worst_seconds is None:
            return ""
        return tr("Other VMs waited up to a measured {time} per I/O.", time=format_wait(worst_seconds))

    # What each kind must write

    @property
    def place(self) -> StoragePlace | None:
        """Where the job writes most."""
        raise NotImplementedError

    def list_planned_writes(self) -> list[PlannedWrite]:
        """Return the jobs that Hyper-V runs for the real step, in their order. Empty: they take no time."""
        raise NotImplementedError

    def name_phase(self, progress: StepProgress) -> str:
        """Return what the job's real step is doing."""
        raise NotImplementedError

    @property
    def last_stage(self) -> LaneStage:
        """What the real step does once it has written everything."""
        return LaneStage.SETUP if self.creates_vms else LaneStage.ATTACH

    @property
    def knows_sizes(self) -> bool:
        """Whether the sizes of `list_planned_writes` were read, so that a percentage tells bytes."""
        return True

    @property
    def moves_data(self) -> bool:
        """False if its files take their space without any traffic, so that the storage's speed doesn't matter."""
        return True

    @property
    def volumes_on_assumed_refs(self) -> tuple[VolumeId, ...]:
        """The volumes on which it only writes no zeros because the lab assumes that they have ReFS."""
        return ()

    @property
    def own_vms(self) -> set[VmId]:
        return {task.vm for task in self.parts.tasks} | changed_vms(self.vms, self.draft.requests)

    # Following the step

    @property
    def has_measurements(self) -> bool:
        return self.written is not None and self.phase.is_active and not self.bridge.is_in_past

    @property
    def chip_title(self) -> str:
        # A real node lists no task for this work, by which the dialog could be opened again.
        return "" if self.written is None else self.name_phase(self.written.progress)

    def expected_end_ns(self) -> int | None:
        # The bars of a real step must not run by its forecast.
        return super().expected_end_ns() if self.written is None else None

    def update(self) -> None:
        self._follow_step()
        super().update()

    def _follow_step(self) -> None:
        gate = self.bridge.gate
        step_ids = self.backend.step_ids
        progress = None if gate is None else join_progress([gate.progress_of(step_id) for step_id in step_ids])
        if progress is None or not (planned := self.list_planned_writes()):
            self.written = None
            return
        if self.written is None:
            self.neighbor_wait = NeighborWait(self.times.start_seconds)
            # The first poll of its job can precede the window's news of the step.
            polled_ns = (nanoseconds(point.seconds) for point in progress.points[:1])
            self._phase_starts_ns = {_STAGES[planned[0].work]: min([self.times.since_ns, *polled_ns])}
        if self.written is None or progress != self.written.progress:
            self.written = WrittenSoFar(progress, planned)
            self._note_shares(self.written)
            self._note_phase(progress)
        self._note_latencies()

    def _note_shares(self, written: WrittenSoFar) -> None:
        if len(self.backend.step_ids) == 1:
            self.parts[0].own_share = written.done_share
        elif written.progress.points:
            position = written.progress.points[-1].position
            for number, part in enumerate(self.parts):
                part.own_share = min(ALMOST_DONE, max(0.0, position - number))

    def _note_phase(self, progress: StepProgress) -> None:
        now_ns = self.times.ended_ns or self.bridge.time_ns
        if progress.has_written:
            self._phase_starts_ns.setdefault(self.last_stage, now_ns)
        elif progress.work is not None:
            self._phase_starts_ns.setdefault(_STAGES[progress.work], now_ns)

    def list_measured_phases(self) -> list[Stretch]:
        """Return the phases that the polls of the real step have shown."""
        starts_ns = self._phase_starts_ns
        ends_ns = [*list(starts_ns.values())[1:], self.times.ended_ns or self.bridge.time_ns]
        phases = zip(starts_ns.items(), ends_ns, strict=True)
        return [Stretch(stage, start_ns, end_ns) for (stage, start_ns), end_ns in phases if end_ns >= start_ns]

    def _note_latencies(self) -> None:
        place = self.place
        if place is None or self.bridge.is_in_past:
            return
        after_seconds = max(self.neighbor_wait.polled_seconds, self.times.start_seconds - SECONDS_BEFORE)
        until_seconds = in_seconds(self.times.ended_ns or self.bridge.time_ns) + SECONDS_AFTER
        polls = [poll for poll in history_of(self.bridge).rings.disks if after_seconds < poll[0] <= until_seconds]
        if not polls:
            return
        neighbors = find_neighbors(self.cluster, place, self.vms)
        for seconds, disks in polls:
            if isinstance(disks, MeasuredDisks):
                self.neighbor_wait.add_poll(seconds, disks.vm_latency_seconds, neighbors)
