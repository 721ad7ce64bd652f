"""What a job notes of each frame while it runs, for its graphs."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.records.tasks import Phase, Task
from hvgui.cluster.results.job_route import JobRoute, RouteSeries, read_job_route
from hvgui.cluster.results.metrics import DiskActivity, MigrationProgress
from hvgui.cluster.results.storage_load import LoadSeries
from hvgui.cluster.values.ids import SanId, TaskId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.jobs.graphs.recorded_series import RecordedSeries
from hvgui.gui.jobs.graphs.storage_readings import StorageReadings
from hvgui.gui.jobs.times import JobTimes

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

_MAX_ROUTES = 600
"""A longer job keeps every second route, then every fourth."""


class JobReadings:
    """The lines of a job since it was sent. A job that starts over gets new ones."""

    def __init__(self, bridge: Bridge, times: JobTimes) -> None:
        self._bridge = bridge
        self._times = times
        self._storages: dict[SanId, StorageReadings] = {}
        self.bytes_left = RecordedSeries()
        """What the job's tasks still had to write."""
        self.written_by_vm: defaultdict[VmId, RecordedSeries] = defaultdict(RecordedSeries)
        """What each VM's task had written."""
        self.whole_bytes = 0
        """The most that they had to write in all."""
        self.routes = RouteSeries()
        """The route of each sample in which they wrote."""
        self.foreseen_route: JobRoute | None = None
        """The typical route of the forecast with which the job was sent."""
        self.unassigned_traffic: dict[int, DiskActivity] = {}
        """By time: the samples that wait until it's known which VMs are the job's."""

    @property
    def latest_route(self) -> JobRoute | None:
        """The route of the last sample in which the job wrote."""
        return self.routes.routes[-1] if self.routes.routes else None

    def note_progress(self, progress_by_task: Mapping[TaskId, MigrationProgress], running: Sequence[Task]) -> None:
        """Note what the job's running tasks have left to write."""
        own = [progress_by_task[task.id] for task in running if task.id in progress_by_task]
        writing = [progress for progress in own if progress.phase is not Phase.FORMATTING]
        vms = {task.id: task.vm for task in running}
        for progress in writing:
            self.written_by_vm[vms[progress.task]].add(in_seconds(progress.time_ns), progress.sent_bytes)
        if writing:
            # While the lab runs fast, several frames repeat one reading.
            read_seconds = in_seconds(max(progress.time_ns for progress in writing))
            self.bytes_left.add(read_seconds, sum(progress.rest_bytes for progress in writing))
            whole_bytes = sum(progress.sent_bytes + progress.rest_bytes for progress in writing)
            self.whole_bytes = max(self.whole_bytes, whole_bytes)
        elif self.bytes_left.last_value and running:
            self.bytes_left.add(self._times.now_seconds, 0.0)

    def note_success(self) -> None:
        """Let `bytes_left` reach 0 at the job's end, which falls between two frames."""
        if self.bytes_left.has_readings:
            self.bytes_left.add(in_seconds(self._times.ended_ns or 0), 0.0)

    def note_traffic(self, frame: Frame) -> None:
        """Keep what the tasks of all VMs have taken of the storage, until `assign_traffic`."""
        for sample in frame.samples:
            if isinstance(sample.disks, DiskActivity) and sample.time_ns >= self._times.since_ns:
                self.unassigned_traffic[sample.time_ns] = sample.disks

    def assign_traffic(self, own_vms: set[VmId]) -> None:
        """Note the route of the job's VMs, and the load of the SANs that they use."""
        sans = set(self._storages)
        for time_ns, disks in self.unassigned_traffic.items():
            if route := read_job_route(disks, own_vms):
                self._add_route(in_seconds(time_ns), route)
            sans.update(san for san, by_vm in disks.job_bytes_per_second.items() if not own_vms.isdisjoint(by_vm))
        self.unassigned_traffic.clear()
        for san in sans:
            self._readings_of(san).collect(own_vms)

    def _add_route(self, seconds: float, route: JobRoute) -> None:
        """Later routes are dropped, because an undo has taken their time back."""
        known = self.routes
        kept = slice(0, int(known.seconds.searchsorted(seconds)), 1 if len(known.routes) < _MAX_ROUTES else 2)
        self.routes = RouteSeries(np.append(known.seconds[kept], seconds), [*known.routes[kept], route])

    def read_load(self, san: SanId, own_vms: set[VmId]) -> LoadSeries:
        """Return the load of a SAN, from a while before the job up to now."""
        readings = self._readings_of(san)
        readings.collect(own_vms)
        return readings.series()

    def _readings_of(self, san: SanId) -> StorageReadings:
        if san not in self._storages:
            self._storages[san] = StorageReadings(self._bridge, self._times, san)
        return self._storages[san]
