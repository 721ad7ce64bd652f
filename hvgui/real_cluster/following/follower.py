"""Turns the readings of a running cluster into its present state, with tasks and events. It has no thread or clock."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from itertools import count

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.past_readings import ClusterAsRead
from hvgui.cluster.records.tasks import KEPT, EndedTask, Operations, TaskKind, TaskState
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.values.ids import TaskId
from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.recording.happenings import (
    MEMBERSHIP_CHANGES,
    Change,
    DrainOutcome,
    Happening,
    JobOutcome,
    SeenChange,
)
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.lab.importing.present_state import with_reading
from hvgui.lab.messages.measured_work import MeasuredDrain, MeasuredJob, MeasuredWork
from hvgui.real_cluster.following.clock import WindowClock, with_first_day
from hvgui.real_cluster.following.configuration_changes import ConfigurationWatch
from hvgui.real_cluster.following.failed_queries import FailedQueryWatch
from hvgui.real_cluster.following.jobs import FollowedDrain, FollowedJob, JobWatch
from hvgui.real_cluster.following.known import KnownCluster, merged
from hvgui.real_cluster.following.narration import Narrator
from hvgui.real_cluster.following.read_times import ReadTimes
from hvgui.real_cluster.following.seen_changes import ChangeWatch
from hvgui.real_cluster.following.stable_ids import StableIds

_STALE_AFTER = (
    *MEMBERSHIP_CHANGES,
    *(Change.NODE_ANSWERS, Change.CONNECTION_BACK, Change.VM_REMOVED, Change.VOLUME_DIRECT, Change.WITNESS_ONLINE),
    *(Change.WITNESS_FAILED, Change.VM_FAILED_OVER),
)
"""What the full reading says about faults and configuration may no longer hold after these."""
_KEEP_CONFIGURATION = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION, TaskKind.START, TaskKind.SHUT_DOWN)
_KEEP_STATE = (TaskKind.STORAGE_MIGRATION, TaskKind.ADD_DISKS, TaskKind.SNAPSHOT, TaskKind.MERGE, TaskKind.EXPAND_DISK)
"""These jobs don't explain why their VM stops or moves."""
_READ_FULLY = (Topic.NODES, Topic.VM_DISKS, Topic.POOL)
"""A full reading closes these gaps of a light one."""
_KEPT_JOBS = 1_000

Forecaster = Callable[["Follower", Sequence[FollowedJob | FollowedDrain]], None]
"""Sets the forecasts of work that has begun. The follower still has the reading before its start."""


class Update(msgspec.Struct, frozen=True, eq=False):
    """The cluster after a light reading, and what has happened since the one before."""

    reading: LightReading
    """Completed."""
    record: ClusterRecord
    happenings: tuple[Happening, ...] = ()
    events: tuple[Event, ...] = ()
    ended: tuple[EndedTask, ...] = ()
    migrations: tuple[MigrationProgress, ...] = ()
    needs_full_reading: bool = False
    work: MeasuredWork = MeasuredWork()
    configuration: ClusterRecord = ClusterRecord()
    """What the reading was put on. It's another object after each reading of settings."""


class Follower:
    """Takes a full reading first, then any readings in the order of their time."""

    def __init__(self, clock: WindowClock, ids: StableIds, forecaster: Forecaster | None = None) -> None:
        self.clock = clock
        self.ids = ids
        self.narrator = Narrator(clock, ids)
        self._task_ids = count()
        self.work = JobWatch(self.next_task_id)
        self.known = KnownCluster()
        self.configuration = ClusterRecord()
        """The import of what is known."""
        self.last: Update | None = None
        self.gets_new_vms = False
        """Whether the source reads each new VM by itself, so that none needs a full reading."""
        self._forecaster = forecaster
        self._changes = ChangeWatch()
        self._failed_queries = FailedQueryWatch()
        self._configuration_watch = ConfigurationWatch()
        self._pending_changes: list[SeenChange] = []
        self._ended_drains: deque[MeasuredDrain] = deque(maxlen=KEPT)
        self._ended_jobs: deque[MeasuredJob] = deque(maxlen=_KEPT_JOBS)
        self._read_times = ReadTimes()
        self._members_changed_ms = 0
        self._requested_gaps: set[object] = set()

    @property
    def read_fully_ms(self) -> int:
        """Return when the newest reading of everything began."""
        return self._read_times.whole_ms

    def read_vm_ms(self, node: str, vm: str = "", name: str = "") -> int:
        """Return when the newest reading began that has covered a VM, which has this ID or else this name."""
        return self._read_times.of_vm(node, vm or self.vm_named(node, name))

    def vm_named(self, node: str, name: str) -> str:
        """Return the ID of the only VM with this name that a node lists, or nothing."""
        if self.last is None or not name:
            return ""
        wanted = (node.casefold(), name.casefold())
        namesakes = [vm.id for vm in self.last.reading.vms if (vm.node.casefold(), vm.name.casefold()) == wanted]
        if len(namesakes) != 1:
            return ""
        return namesakes[0]

    def next_task_id(self) -> TaskId:
        """Return an ID that no task or operation has had."""
        return TaskId(next(self._task_ids))

    def continue_from(self, known: KnownCluster, imported: ClusterRecord) -> None:
        """Begin with what a recording knew last, so that what has changed since then leaves events."""
        self.known = known
        self._configuration_watch.changes(imported, 0)

    def take_full(self, imported: ClusterRecord, time_ms: int, extent: ReadingExtent | None = None) -> None:
        """Use another configuration from the next light reading on. Its newest reading began at this moment."""
        record = with_first_day(self.ids.renumbered(imported), self.clock.first_day)
        self.configuration = _without_first_look(record)
        self._pending_changes += self._configuration_watch.changes(imported, time_ms)
        self._read_times.note(extent, time_ms)

    def take_earlier(self, happenings: Sequence[Happening]) -> tuple[tuple[Event, ...], tuple[EndedTask, ...]]:
        """Note what a recording has from before the first light reading, and return its events and tasks."""
        with_ids: list[tuple[TaskId | None, Happening]] = []
        for happening in happenings:
            task = None if isinstance(happening, SeenChange) else self.next_task_id()
            with_ids.append((task, happening))
        return self._narrate(with_ids)

    def take_light(self, raw: LightReading, later: Sequence[Happening] = ()) -> Update:
        """Return the cluster after a light reading. `later`: for a past one, what became of its work."""
        before = None if self.last is None else self.last.reading
        known_before = self.known.states
        self.known = merged(self.known, raw)
        reading = self.known.states or raw
        begun = self.work.take(reading, before)
        if later:
            self.work.recall(later, reading.time_ms)
        if begun and before is not None and self._forecaster is not None:
            self._forecaster(self, begun)
        seen = self._seen_changes(known_before, reading)
        seen += self._failed_queries.changes(raw)
        seen_events, _ = self._narrate([(None, change) for change in seen])
        moves = (job for job in begun if isinstance(job, FollowedJob) and job.last.kind.is_migration)
        beginnings = tuple(self.narrator.beginning(job) for job in moves)
        outcomes = self.work.ended(reading)
        end_events, ended = self._narrate(outcomes)
        happenings = (*seen, *(outcome for _, outcome in outcomes))
        record = self.present(reading)
        moving = (job for job in self.work.jobs.values() if job.last.kind.is_migration)
        self.last = Update(
            reading,
            record,
            happenings,
            (*seen_events, *beginnings, *end_events),
            ended,
            tuple(self.narrator.progress(job, reading.time_ms) for job in moving),
            self._has_new_gap(record) | any(map(_changes_configuration, happenings)),
            self._measured_work(),
            self.configuration,
        )
        return self.last

    def _seen_changes(self, before: LightReading | None, reading: LightReading) -> list[SeenChange]:
        seen = [replace(change, time_ms=reading.time_ms) for change in self._pending_changes]
        self._pending_changes.clear()
        if before is not None:
            busy = {job.last.vm for job in self.work.jobs.values() if job.last.kind not in _KEEP_STATE}
            seen += self._changes.changes(before, reading, busy)
        return seen

    def _measured_work(self) -> MeasuredWork:
        drains = [
            MeasuredDrain(self.narrator.operation(drain.id, drain), drain.forecast)
            for drain in self.work.drains.values()
        ]
        jobs = [self.narrator.measured(job) for job in self.work.jobs.values()]
        return MeasuredWork((*self._ended_jobs, *jobs), (*self._ended_drains, *drains))

    def _narrate(
        self, happenings: Sequence[tuple[TaskId | None, Happening]]
    ) -> tuple[tuple[Event, ...], tuple[EndedTask, ...]]:
        """Note the work that has ended, and return an event for each happening and the ended tasks."""
        ended = []
        for task, happening in happenings:
            if isinstance(happening, SeenChange):
                if happening.change in MEMBERSHIP_CHANGES:
                    self._members_changed_ms = happening.time_ms
            elif task is not None and isinstance(happening, DrainOutcome):
                self._ended_drains.append(MeasuredDrain(self.narrator.operation(task, happening), happening.forecast))
            elif task is not None and isinstance(happening, JobOutcome):
                self._ended_jobs.append(self.narrator.measured_end(task, happening))
                ended.append(EndedTask(self._ended_jobs[-1].task, happening.vm_name))
        return tuple(self.narrator.event(happening, task) for task, happening in happenings), tuple(ended)

    def present(self, reading: LightReading) -> ClusterRecord:
        """Return the cluster at a completed reading, with the work that is in progress."""
        is_pool_stale = self._members_changed_ms > self.read_fully_ms
        record = with_reading(
            self.configuration, reading, in_ns=self.clock.in_ns, id_of_vm=self.ids.vm, is_pool_stale=is_pool_stale
        )
        nodes = {node.id for node in record.nodes}
        drains = (self.narrator.operation(drain.id, drain) for drain in self.work.drains.values())
        over = tuple(drain.operation for drain in self._ended_drains)
        operations = Operations(tuple(drain for drain in drains if drain.node in nodes), over)
        if not self.work.jobs:
            return replace(record, operations=operations)
        vms = {vm.id: vm for vm in record.vms}
        tasks = []
        for task in map(self.narrator.task, self.work.jobs.values()):
            if task.vm in vms and {task.source, task.target} <= nodes:
                has_arrived = vms[task.vm].owner == task.target
                tasks.append(replace(task, reserved_bytes=0) if has_arrived else task)
                vms[task.vm] = replace(vms[task.vm], task=task.id)
        return replace(record, operations=operations, tasks=tuple(tasks), vms=tuple(vms.values()))

    def _has_new_gap(self, record: ClusterRecord) -> bool:
        """Return whether a gap has appeared. One that a full reading didn't close mustn't request another one."""
        if record.gaps.is_partial:
            return False
        gaps = {gap for gap in record.gaps.gaps if gap.cause is GapCause.UNANSWERED and gap.topic in _READ_FULLY}
        if self.gets_new_vms:
            gaps = {gap for gap in gaps if gap.topic is not Topic.VM_DISKS}
        requested = self._requested_gaps
        self._requested_gaps = set(gaps)
        return not gaps <= requested


def _changes_configuration(happening: Happening) -> bool:
    if isinstance(happening, SeenChange):
        return happening.change in _STALE_AFTER
    is_job = isinstance(happening, JobOutcome) and happening.kind not in _KEEP_CONFIGURATION
    return is_job and happening.state is not TaskState.FAILED


def _without_first_look(record: ClusterRecord) -> ClusterRecord:
    """Drop what a lab keeps to report the findings that it has lost since its import.

    Here, it's the real cluster that has lost them.
    """
    by_date = tuple(
        replace(reading, packed=replace(reading.details(), health=None).packed()) for reading in record.readings.by_date
    )
    return replace(record, readings=replace(record.readings, by_date=by_date, as_read=ClusterAsRead()))
