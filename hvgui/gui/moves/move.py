"""One VM of a job that moves many: where it goes, what is expected, and how far it has got."""

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.blackout import blackout_kind, harm_of_move, is_noticed
from hvgui.cluster.rules.measurements.time_ranges import planned_range, range_of_task
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.model.migration import share_of, steps_in


class MoveCourse(msgspec.Struct, frozen=True):
    """How a migration goes according to a forecast, or has gone."""

    start_ns: int
    end_ns: int
    blackout_seconds: float | None = None
    """None: it isn't known."""
    is_noticed: bool = False
    connections_lost: int = 0
    may_keep_connections: bool = False
    failure: str = ""
    """Why the VM doesn't arrive."""
    kind: TaskKind = TaskKind.LIVE_MIGRATION
    task: Task | None = None
    """The task that has succeeded in this way. An estimate has none."""

    @classmethod
    def of_task(cls, task: Task) -> MoveCourse:
        """Return the course of a task that has ended."""
        start_ns = task.asked_ns if task.started_ns is None else task.started_ns
        end_ns = task.ended_ns or start_ns
        if task.state is not TaskState.SUCCEEDED:
            return cls(start_ns, end_ns, failure=task.message or task.state.value, kind=task.kind)
        if task.result is None:
            return cls(start_ns, end_ns, kind=task.kind)
        result = task.result
        lost = result.connections_lost
        return cls(start_ns, end_ns, result.blackout_seconds, is_noticed(task), lost, kind=task.kind, task=task)

    @property
    def seconds(self) -> float:
        """How long the migration takes, without the wait for its turn."""
        return in_seconds(self.end_ns - self.start_ns)

    @property
    def copy_start_ns(self) -> int | None:
        """When the migration's first pass begins, if that is known."""
        task = self.task
        if task is None or task.result is None or not task.result.memory_passes:
            return None
        first_pass = task.result.memory_passes[0]
        if first_pass.number != 1:  # The readings of a real cluster have missed it.
            return None
        delay_ns = self.end_ns - (task.ended_ns or 0)
        return first_pass.started_ns + delay_ns

    def time_range(self, cluster: Cluster) -> TimeRange | None:
        """Return the range of a forecast, where a real cluster's speed is a guess."""
        if self.task is None:
            return planned_range(cluster, self.seconds)
        return range_of_task(cluster, self.task)

    def judged(self, cluster: Cluster) -> MoveCourse:
        """Return a forecast course with what its range means for clients."""
        if self.task is None:
            kind = blackout_kind(self.blackout_seconds or 0.0, self.time_range(cluster))
            return replace(self, is_noticed=kind is not None)
        harm = harm_of_move(cluster, self.task)
        may_keep_connections = harm is None or harm.may_keep_connections
        return replace(self, is_noticed=harm is not None, may_keep_connections=may_keep_connections)

    def delayed(self, delay_ns: int) -> MoveCourse:
        """Return a copy of the course that begins and ends later."""
        return replace(self, start_ns=self.start_ns + delay_ns, end_ns=self.end_ns + delay_ns)


class VmMove(msgspec.Struct, eq=False):
    """A job makes these whenever it is drawn, so they hold no state of their own."""

    vm: VmId
    name: str
    size_bytes: int
    target: NodeId | None = None
    expected: MoveCourse | None = None
    task: Task | None = None
    progress: MigrationProgress | None = None
    status: Remark | None = None
    """A few words in place of the course, for a VM that stays or is still being checked."""
    note: str = ""
    """Why the VM stays, or what else is to know."""
    risk: str = ""
    """Why the move may fail on the real cluster, although it succeeds in the forecast."""
    round: int = 0
    """The round of a plan, which can move a VM twice."""

    @property
    def key(self) -> VmId | tuple[VmId, int]:
        """What tells its row from the others."""
        return (self.vm, self.round) if self.round else self.vm

    @property
    def is_running(self) -> bool:
        """Whether the VM is moving right now."""
        return self.task is not None and self.task.state is TaskState.RUNNING

    @property
    def has_ended(self) -> bool:
        """Whether the VM's migration is over, in whatever way."""
        return self.task is not None and self.task.state.has_ended

    @property
    def has_arrived(self) -> bool:
        """Whether the VM's migration has succeeded."""
        return self.task is not None and self.task.state is TaskState.SUCCEEDED

    @property
    def is_ahead(self) -> bool:
        """Whether the VM is still going to arrive, as far as is known."""
        if self.has_ended or self.status is not None:
            return False
        return self.expected is None or not self.expected.failure

    @property
    def course(self) -> MoveCourse | None:
        """How the move has gone, or else how it's expected to go."""
        if self.task is not None and self.has_ended:
            return MoveCourse.of_task(self.task)
        if self.status is not None:
            return None
        return self.expected

    @property
    def expected_from_start(self) -> MoveCourse | None:
        """The forecast, moved to when the migration has really begun. Canceling another one makes that earlier."""
        if self.expected is None or self.task is None or not self.is_running:
            return self.expected
        start_ns = self.task.asked_ns if self.task.started_ns is None else self.task.started_ns
        return self.expected.delayed(start_ns - self.expected.start_ns)

    def done_share(self, now_ns: int) -> float:
        """Return how far a running migration has got, 0..1: by its time if it's on time, and else by its steps."""
        if self.task is None or not self.is_running:
            return 0.0
        expected = self.expected_from_start
        if expected is not None and expected.start_ns <= now_ns < expected.end_ns:
            return (now_ns - expected.start_ns) / (expected.end_ns - expected.start_ns)
        return share_of(steps_in(self.task, self.progress))
