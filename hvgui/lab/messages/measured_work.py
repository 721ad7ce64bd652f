"""The jobs and drains of a followed cluster with their measurements, and the forecasts from before they began."""

from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS

if TYPE_CHECKING:  # Every lab imports this file before its first paint.
    from hvgui.exchange.recording.events import FixedForecast, JobOutcome

_SAME_START_NS = 2 * NANOSECONDS


class MeasuredJob(msgspec.Struct, frozen=True):
    """A job of Hyper-V, in progress or over."""

    task: Task
    title: str
    outcome: JobOutcome
    """So far. Its state is None while it runs."""
    done_share: float | None = None
    """Hyper-V's percentage while it runs."""
    is_forecasting: bool = False
    """Whether the job's forecast is still being calculated."""


class MeasuredDrain(msgspec.Struct, frozen=True):
    """A drain, in progress or over."""

    operation: Operation
    forecast: FixedForecast | None


class MeasuredWork(msgspec.Struct, frozen=True):
    """What is known at the moment that is shown, oldest first. A lab has none."""

    jobs: tuple[MeasuredJob, ...] = ()
    drains: tuple[MeasuredDrain, ...] = ()

    def migration(self, vm: VmId, started_ns: int | None = None) -> MeasuredJob | None:
        """Return the latest migration of a VM, or the one with this start. Task IDs differ between past moments."""
        moves = (job for job in reversed(self.jobs) if job.task.vm == vm and job.task.kind.is_migration)
        if started_ns is not None:
            moves = (job for job in moves if abs(job.task.asked_ns - started_ns) <= _SAME_START_NS)
        return next(moves, None)

    def drain(self, node: NodeId, started_ns: int | None = None) -> MeasuredDrain | None:
        """Return the latest drain of a node, or the one with this start."""
        drains = (drain for drain in reversed(self.drains) if drain.operation.node == node)
        if started_ns is not None:
            drains = (drain for drain in drains if abs(drain.operation.asked_ns - started_ns) <= _SAME_START_NS)
        return next(drains, None)

    def moves_of(self, drain: MeasuredDrain) -> list[MeasuredJob]:
        """Return the migrations that have left a node during its drain, in the order of their start."""
        operation = drain.operation
        moves = (job for job in self.jobs if job.task.source == operation.node and job.task.kind.is_migration)
        moves = (job for job in moves if job.task.ended_ns is None or job.task.ended_ns > operation.asked_ns)
        moves = (job for job in moves if operation.ended_ns is None or job.task.asked_ns < operation.ended_ns)
        return sorted(moves, key=lambda job: (job.task.asked_ns, job.task.vm))
