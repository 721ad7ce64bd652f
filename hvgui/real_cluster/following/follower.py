"""Turns the readings of a running cluster into what the window shows: a cluster record, tasks and events.

A full reading supplies the configuration. Each light reading puts its states on top of that, is compared with the one
before, and results in an `Update`. There is no thread or timer here, so `past.py` uses it for recorded readings too.
"""

from collections import deque
from collections.abc import Callable, Sequence
from itertools import count

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.gaps import GapCause, ReportedFault, Topic
from hvgui.cluster.records.tasks import KEPT, EndedTask, Operations, TaskKind, TaskState
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.rules.vms.automatic_checkpoints import may_have_automatic_checkpoint
from hvgui.cluster.values.ids import TaskId
from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.recording.events import (
    MEMBERSHIP_CHANGES,
    Change,
    DrainOutcome,
    JobOutcome,
    RecordedEvent,
    SeenChange,
)
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.lab.importing.highest_demands import HighestDemands
from hvgui.lab.importing.present_state import with_reading
from hvgui.lab.importing.watched_past import without_import_snapshot
from hvgui.lab.incidents.log_faults.faults import with_faults
from hvgui.lab.messages.measured_work import MeasuredDrain, MeasuredJob, MeasuredWork
from hvgui.real_cluster.following.clock import WindowClock, with_first_day
from hvgui.real_cluster.following.configuration_changes import ConfigurationWatch
from hvgui.real_cluster.following.drained_vms import DrainedVms
from hvgui.real_cluster.following.failed_queries import FailedQueryWatch
from hvgui.real_cluster.following.jobs import FollowedDrain, FollowedJob, JobWatch
from hvgui.real_cluster.following.known_cluster import KnownCluster, merged
from hvgui.real_cluster.following.live_past import LivePast
from hvgui.real_cluster.following.narration import Narrator
from hvgui.real_cluster.following.read_times import ReadTimes
from hvgui.real_cluster.following.seen_changes import ChangeWatch
from hvgui.real_cluster.following.stable_ids import StableIds

_CHANGES_NEEDING_FULL_READING = (
    *MEMBERSHIP_CHANGES,
    Change.NODE_ANSWERS,
    Change.CONNECTION_BACK,
    Change.VM_REMOVED,
    Change.VOLUME_DIRECT,
    Change.WITNESS_ONLINE,
    Change.WITNESS_FAILED,
    Change.VM_FAILED_OVER,
)
"""After these, the faults and settings in the last full reading may be out of date."""
_JOBS_KEEPING_SETTINGS = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION, TaskKind.START, TaskKind.SHUT_DOWN)
"""Jobs that only change what light readings show, so they need no full reading afterward."""
_JOBS_KEEPING_STATE = (
    TaskKind.STORAGE_MIGRATION,
    TaskKind.ADD_DISKS,
    TaskKind.SNAPSHOT,
    TaskKind.MERGE,
    TaskKind.EXPAND_DISK,
)
"""Jobs that neither stop nor move their VM. If it stops or moves meanwhile, that gets an event of its own."""
_TOPICS_OF_FULL_READING = (Topic.NODES, Topic.VM_DISKS, Topic.POOL)
"""A gap is a fact that is unknown. A full reading can close the gaps with these topics."""
_MAX_ENDED_JOBS = 1_000

Forecaster = Callable[["Follower", Sequence[FollowedJob | FollowedDrain]], None]
"""Starts the forecasts of jobs and drains that have just begun. `Follower.last` is still the update before them."""


class Update(msgspec.Struct, frozen=True, eq=False):
    """The cluster after a light reading, and what has happened since the one before."""

    reading: LightReading
    """The light reading, with the last known states of whatever didn't answer."""
    record: ClusterRecord
    """The configuration with the states of the reading and the tasks in progress."""
    happenings: tuple[RecordedEvent, ...] = ()
    """The observed changes, and the outcomes of jobs and drains. These are recorded."""
    events: tuple[Event, ...] = ()
    ended: tuple[EndedTask, ...] = ()
    migrations: tuple[MigrationProgress, ...] = ()
    needs_full_reading: bool = False
    work: MeasuredWork = MeasuredWork()
    """The recent and the running jobs and drains, with their measurements and forecasts."""
    configuration: ClusterRecord = ClusterRecord()
    """The configuration that `record` is based on. It's a new object after each reading of settings."""


class Follower:
    """The present state of a followed cluster. Call `on_full_reading` first, then pass readings in time order."""

    def __init__(self, clock: WindowClock, ids: StableIds, forecaster: Forecaster | None = None) -> None:
        self.clock = clock
        self.ids = ids
        self.narrator = Narrator(clock, ids)
        self._task_ids = count()
        self.work = JobWatch(self.next_task_id)
        self.known = KnownCluster()
        """All readings so far, merged."""
        self.configuration = ClusterRecord()
        """The cluster as imported from the full readings."""
        self.last: Update | None = None
        self.recorded_states: LightReading | None = None
        """The last poll of an earlier run of hvgui."""
        self.drained_vms = DrainedVms()
        self.logged_faults: Sequence[ReportedFault] = ()
        """The faults in the account of the logs, which is built on another thread.

        They count from the next reading on.
        """
        self.past: LivePast | None = None
        """What Health needs of the earlier readings. None: a moment of the past is shown."""
        self.accepted_risks = AcceptedRisks()
        self.source_reads_new_vms = False
        """Whether the source reads the settings of each new VM by itself, so that none needs a full reading."""
        self._forecaster = forecaster
        self._changes = ChangeWatch()
        self._failed_queries = FailedQueryWatch()
        self._configuration_watch = ConfigurationWatch()
        self._pending_changes: list[SeenChange] = []
        self._ended_drains: deque[MeasuredDrain] = deque(maxlen=KEPT)
        self._ended_jobs: deque[MeasuredJob] = deque(maxlen=_MAX_ENDED_JOBS)
        self._highest_demands = HighestDemands()
        self._read_times = ReadTimes()
        self._members_changed_ms = 0
        self._known_gaps: set[object] = set()
        self._relisted_vms: set[str] = set()

    @property
    def read_fully_ms(self) -> int:
        """Return when the newest full reading of the whole cluster began."""
        return self._read_times.whole_ms

    def read_vm_ms(self, node: str, vm: str = "", name: str = "") -> int:
        """Return when the newest reading of a VM's settings began. The VM is given by its ID, or else by its name."""
        return self._read_times.of_vm(node, vm or self.vm_named(node, name))

    def vm_named(self, node: str, name: str) -> str:
        """Return the ID of the VM with this name on a node. It's empty unless there is exactly one."""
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
        """Start from the last state in a recording, so that the changes since then get events."""
        self.known = known
        self.recorded_states = known.states
        self.compare_settings_with(imported)

    def compare_settings_with(self, recorded: ClusterRecord) -> None:
        """Have the next full reading compared with the last one in a recording."""
        self._configuration_watch.changes(recorded, 0)

    def on_full_reading(self, imported: ClusterRecord, time_ms: int, extent: ReadingExtent | None = None) -> None:
        """Use a new configuration from the next light reading on.

        `time_ms` is when the reading began, and `extent` is what it has covered, or None for the whole cluster.
        """
        record = with_first_day(self.ids.renumbered(imported), self.clock.first_day)
        self._highest_demands.add_full_reading(record)
        self.configuration = without_import_snapshot(record)
        self.narrator.is_standalone = record.is_standalone
        self._pending_changes += self._configuration_watch.changes(imported, time_ms)
        self._read_times.note(extent, time_ms)

    def add_recorded(self, happenings: Sequence[RecordedEvent]) -> tuple[tuple[Event, ...], tuple[EndedTask, ...]]:
        """Add the recorded events from before the first light reading. Returns the window's events and ended tasks."""
        with_ids: list[tuple[TaskId | None, RecordedEvent]] = []
        for happening in happenings:
            task = None if isinstance(happening, SeenChange) else self.next_task_id()
            with_ids.append((task, happening))
        return self._log_happenings(with_ids)

    def on_light_reading(self, raw: LightReading, later: Sequence[RecordedEvent] = ()) -> Update:
        """Advance to a light reading, and return the cluster and what has happened.

        For a reading from the past, `later` has the recorded outcomes of the work that was in progress then.
        """
        before = None if self.last is None else self.last.reading
        known_before = self.known.states
        self.known = merged(self.known, raw)
        reading = self.known.states or raw

        # Forecasts start from `self.last`, so they must begin before that is replaced.
        begun = self.work.on_reading(reading, before)
        if later:
            self.work.restore_recorded(later, reading.time_ms)
        if begun and before is not None and self._forecaster is not None:
            self._forecaster(self, begun)

        # Ended jobs are only removed afterward, because they explain why their VMs have moved or stopped.
        changes = self._seen_changes(known_before, reading)
        changes += self._failed_queries.changes(raw)
        change_events, _ = self._log_happenings([(None, change) for change in changes])
        new_migrations = (job for job in begun if isinstance(job, FollowedJob) and job.last.kind.is_migration)
        start_events = tuple(self.narrator.beginning(job) for job in new_migrations)
        outcomes = self.work.pop_ended(reading)
        end_events, ended_tasks = self._log_happenings(outcomes)
        happenings = (*changes, *(outcome for _, outcome in outcomes))

        record = with_faults(self.present(reading), self.logged_faults)
        if reading.cluster_answers:
            self.drained_vms.on_reading(record, reading.time_ms)
        record = self.drained_vms.noted_in(record)
        self._highest_demands.add_reading(reading)
        record = self._highest_demands.note_in(record)
        record = replace(record, accepted_risks=self.accepted_risks)
        if self.past is not None:
            record = self.past.added_to(record, reading)
        migrations = (job for job in self.work.jobs.values() if job.last.kind.is_migration)
        progress = tuple(self.narrator.progress(job, reading.time_ms) for job in migrations)
        has_new_gap = self._note_gaps(record) | self._note_relisted_vms(reading)
        self.last = Update(
            reading,
            record,
            happenings,
            events=(*change_events, *start_events, *end_events),
            ended=ended_tasks,
            migrations=progress,
            needs_full_reading=has_new_gap or any(map(self._outdates_configuration, happenings)),
            work=self._measured_work(),
            configuration=self.configuration,
        )
        return self.last

    def _seen_changes(self, before: LightReading | None, reading: LightReading) -> list[SeenChange]:
        """Return the changed settings that full readings have brought meanwhile, and then the changed states."""
        changes = [replace(change, time_ms=reading.time_ms) for change in self._pending_changes]
        self._pending_changes.clear()
        if before is not None:
            busy_vms = {job.last.vm for job in self.work.jobs.values() if job.last.kind not in _JOBS_KEEPING_STATE}
            changes += self._changes.changes(before, reading, busy_vms)
        return changes

    def _measured_work(self) -> MeasuredWork:
        drains = [
            MeasuredDrain(self.narrator.operation(drain.id, drain), drain.forecast)
            for drain in self.work.drains.values()
        ]
        jobs = [self.narrator.measured(job) for job in self.work.jobs.values()]
        return MeasuredWork((*self._ended_jobs, *jobs), (*self._ended_drains, *drains))

    def _log_happenings(
        self, happenings: Sequence[tuple[TaskId | None, RecordedEvent]]
    ) -> tuple[tuple[Event, ...], tuple[EndedTask, ...]]:
        """Remember ended work and changes of membership. Returns the events for the window, and the ended tasks."""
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
        ended_drains = tuple(drain.operation for drain in self._ended_drains)
        operations = Operations(tuple(drain for drain in drains if drain.node in nodes), ended_drains)
        if not self.work.jobs:
            return replace(record, operations=operations)
        vms = {vm.id: vm for vm in record.vms}
        tasks = []
        for task in map(self.narrator.task, self.work.jobs.values()):
            if task.vm in vms and {task.source, task.target} <= nodes:
                # Once the VM is on its target, its memory counts there and needs no reservation.
                has_arrived = vms[task.vm].owner == task.target
                tasks.append(replace(task, reserved_bytes=0) if has_arrived else task)
                vms[task.vm] = replace(vms[task.vm], task=task.id)
        return replace(record, operations=operations, tasks=tuple(tasks), vms=tuple(vms.values()))

    def _note_gaps(self, record: ClusterRecord) -> bool:
        """Remember the gaps that a full reading could close, and return whether one of them is new.

        Only new ones count, because a gap that stays would otherwise cause one full reading after another.
        """
        if record.gaps.is_partial:
            return False
        unanswered = (gap for gap in record.gaps.gaps if gap.cause is GapCause.UNANSWERED)
        gaps = {gap for gap in unanswered if gap.topic in _TOPICS_OF_FULL_READING}
        if self.source_reads_new_vms:
            gaps = {gap for gap in gaps if gap.topic is not Topic.VM_DISKS}
        earlier_gaps = self._known_gaps
        self._known_gaps = set(gaps)
        return not gaps <= earlier_gaps

    def _note_relisted_vms(self, reading: LightReading) -> bool:
        """Remember the VMs that can be read again because their roles were started, and return whether one is new."""
        earlier = self._relisted_vms
        self._relisted_vms = set()
        if unread := {vm.guid.lower() for vm in self.configuration.vms if vm.is_unlisted}:
            self._relisted_vms = {vm.id for vm in reading.vms if vm.id in unread and vm.name and not vm.is_unlisted}
        return not self._relisted_vms <= earlier

    def _outdates_configuration(self, happening: RecordedEvent) -> bool:
        return _changes_configuration(happening) or self._may_change_automatic_checkpoint(happening)

    def _may_change_automatic_checkpoint(self, happening: RecordedEvent) -> bool:
        """A start takes such a checkpoint and a stop merges it, often between two light readings."""
        if isinstance(happening, SeenChange):
            is_start_or_stop = happening.change in (Change.VM_STARTED, Change.VM_STOPPED)
        elif isinstance(happening, JobOutcome):
            is_start_or_stop = happening.kind in (TaskKind.START, TaskKind.SHUT_DOWN)
        else:
            return False
        if not is_start_or_stop:
            return False
        profile = self.configuration.profile
        vms = (vm for vm in self.configuration.vms if vm.guid.lower() == happening.vm.lower())
        return any(may_have_automatic_checkpoint(profile, vm) for vm in vms)


def _changes_configuration(happening: RecordedEvent) -> bool:
    if isinstance(happening, SeenChange):
        return happening.change in _CHANGES_NEEDING_FULL_READING
    is_job = isinstance(happening, JobOutcome) and happening.kind not in _JOBS_KEEPING_SETTINGS
    return is_job and happening.state is not TaskState.FAILED
