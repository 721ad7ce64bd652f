"""The tasks of a simulation as Hyper-V's jobs, its counters and its event log would show them."""

from collections.abc import Collection, Container
from itertools import count

from msgspec.structs import replace

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.metrics import migration_progress
from hvgui.engine.state.world import Silent, World
from hvgui.exchange.recording.live_readings import CopyCounters, FileJobReading, JobReading, LoggedMigration
from hvgui.real_cluster.practice.simulated_file_jobs import FILE_TASKS, split_into_file_jobs

LINGER_SECONDS = 300
"""How long Hyper-V lists a finished job."""
_NS_PER_MS = 1_000_000
_WITHOUT_JOB = (TaskKind.FAILOVER, TaskKind.MOVE)
"""The cluster does these, and not Hyper-V."""


class SimulatedJobs(Silent):
    """The event sink of the simulation. It lists running and recently ended tasks as Hyper-V lists its jobs."""

    every_seconds = 0
    ignores_progress = True

    def __init__(self, world: World, start_ms: int) -> None:
        self.start_ms = start_ms
        """The moment of the simulation's time 0."""
        self.new_events: list[Event] = []
        """The events that haven't been written to the simulated Windows logs yet."""
        self.exporting_nodes: dict[TaskId, NodeId] = {}
        """For each copy of a VM, the node of its original."""
        self._world = world
        self._instant_ids = count(-1, -1)
        self._finished: list[tuple[Task, JobReading]] = []
        self._unlogged: dict[str, bool] = {}
        """The live migrations whose blackout isn't logged yet, by key, and whether a reading has shown their end."""
        self._guids: dict[VmId, str] = {}
        """The GUIDs of the VMs of running tasks. They are kept because a canceled import removes its VM."""

    def in_ms(self, time_ns: int) -> int:
        """Return a moment of the simulation as readings have it."""
        return self.start_ms + time_ns // _NS_PER_MS

    def event(self, event: Event) -> None:
        """Keep an event for the simulated Windows logs."""
        self.new_events.append(event)

    def task_ended(self, task: Task) -> None:
        """Keep the job of a task that has ended, unless its node has lost power."""
        if _has_job(task) and self._world.cluster.nodes[task.source].has_power:
            job = self._job(task)
            self._finished.append((task, job))
            if task.kind is TaskKind.LIVE_MIGRATION and task.state is TaskState.SUCCEEDED:
                self._unlogged[job.key] = False

    def done_at_once(self, kind: TaskKind, vm: VirtualMachine) -> None:
        """Note work that takes no time in the simulation, but for which Hyper-V has a job."""
        now_ns = self._world.now_ns
        task = TaskId(next(self._instant_ids))
        self.task_ended(
            Task(task, kind, vm.id, vm.owner, vm.owner, TaskState.SUCCEEDED, Phase.ENDED, now_ns, now_ns, now_ns)
        )

    def move_clock(self, later_ms: int) -> None:
        """Give every moment a later time, so that finished jobs stay as old as they are."""
        self.start_ms += later_ms
        self._finished = [(task, replace(job, started_ms=job.started_ms + later_ms)) for task, job in self._finished]

    def forget_old(self) -> None:
        """Remove the jobs that have lingered long enough, and those of nodes that have lost their power."""
        cluster = self._world.cluster
        oldest_ns = self._world.now_ns - nanoseconds(LINGER_SECONDS)
        running = {node.id for node in cluster.nodes.values() if node.has_power}
        self._finished = [
            (task, job) for task, job in self._finished if (task.ended_ns or 0) > oldest_ns and task.source in running
        ]
        self._unlogged = {job.key: self._unlogged[job.key] for _, job in self._finished if job.key in self._unlogged}
        self._guids = {task.vm: cluster.vms[task.vm].guid for task in cluster.tasks.values()}

    def listed(self, answering: Container[NodeId]) -> tuple[JobReading, ...]:
        """Return the finished and the running jobs of these nodes."""
        # The simulation reports a migration only when its clients have recovered, but its job is over before that.
        recovering = (recovery.task for recovery in self._world.recoveries.values())
        tasks = (*recovering, *self._world.cluster.tasks.values())
        finished = (job for task, job in self._finished if task.source in answering)
        running = (self._job(task) for task in tasks if _has_job(task) and task.source in answering)
        return (*finished, *running)

    def list_file_jobs(self, answering: Collection[NodeId]) -> dict[str, tuple[FileJobReading, ...]]:
        """Return the jobs that create disks or export, for each of these nodes."""
        cluster = self._world.cluster
        jobs: dict[NodeId, list[FileJobReading]] = {node: [] for node in answering}
        finished = (task for task, _ in self._finished)
        for task in (*finished, *cluster.tasks.values()):
            if task.kind not in FILE_TASKS or not _has_job(task):
                continue
            node = self.exporting_nodes.get(task.id, task.source)
            if node in jobs:
                jobs[node] += split_into_file_jobs(self._world, task)
        return {cluster.nodes[node].name: tuple(listed) for node, listed in jobs.items()}

    def pop_logged(self, answering: Container[NodeId]) -> tuple[LoggedMigration, ...]:
        """Return each blackout once, one reading after the end of its job, as a real event log lags behind."""
        logged = []
        for task, job in self._finished:
            if job.key not in self._unlogged or task.source not in answering or task.result is None:
                continue
            if self._unlogged[job.key]:
                del self._unlogged[job.key]
                logged.append(LoggedMigration(job.vm, job.started_ms + job.elapsed_ms, task.result.blackout_seconds))
            else:
                self._unlogged[job.key] = True
        return tuple(logged)

    def _job(self, task: Task) -> JobReading:
        world = self._world
        cluster = world.cluster
        started_ns = task.started_ns or 0
        progress = next(iter(migration_progress(world, task.id)), None)
        if task.kind in FILE_TASKS:
            progress = None  # A real node tells no percentage together with the VM.
        counters = None
        if progress and task.kind is TaskKind.LIVE_MIGRATION:
            counters = _counters(progress)
        guid = cluster.vms[task.vm].guid if task.vm in cluster.vms else self._guids.get(task.vm, "")
        return JobReading(
            f"{guid}/{task.id}/{started_ns}",
            task.kind,
            guid.lower(),
            cluster.nodes[task.source].name,
            task.state,
            self.in_ms(started_ns),
            ((task.ended_ns or world.now_ns) - started_ns) // _NS_PER_MS,
            cluster.nodes[task.target].name if task.kind.is_migration else "",
            1.0 if task.state is TaskState.SUCCEEDED else _done_share(progress, counters),
            task.message if task.state is TaskState.FAILED else "",
            counters,
        )


def _has_job(task: Task) -> bool:
    return task.started_ns is not None and task.state is not TaskState.QUEUED and task.kind not in _WITHOUT_JOB


def _counters(progress: MigrationProgress) -> CopyCounters | None:
    if progress.phase is Phase.SETUP:
        return None
    read_bytes = sum(copy_pass.memory_bytes for copy_pass in progress.passes)
    if progress.phase is not Phase.COPYING:
        rest_bytes = progress.passes[-1].rest_bytes if progress.passes else 0
        return CopyCounters(progress.pass_number, rest_bytes, read_bytes, progress.sent_bytes, is_blackout=True)
    share = progress.pass_sent_bytes / max(1, progress.pass_sent_bytes + progress.rest_bytes)
    read_bytes += round(share * progress.pass_memory_bytes)
    return CopyCounters(progress.pass_number, progress.pass_memory_bytes, read_bytes, progress.sent_bytes)


def _done_share(progress: MigrationProgress | None, counters: CopyCounters | None) -> float | None:
    """Return whole percents, and less than 100 until the end."""
    if progress is None:
        return None
    if counters is None:
        done_bytes = progress.sent_bytes
        rest_bytes = progress.rest_bytes
    else:
        done_bytes = counters.read_bytes
        rest_bytes = progress.remaining_memory_bytes
    return min(99, 100 * done_bytes // max(1, done_bytes + rest_bytes)) / 100
