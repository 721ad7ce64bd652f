"""Tasks of a lab, such as a migration, a start or a clone, and what they have in common with operations."""

from abc import ABC, abstractmethod
from collections.abc import Iterable
from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import MigrationResult, Operation, Task, TaskState
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.simulation.records import Records, as_html, as_text

if TYPE_CHECKING:
    from hvgui.simulation.lab import Lab

TASK_HEADS = ("task", "VM", "node", "state", "duration", "message")


class WorkInProgress(ABC):
    """The base of tasks and operations. Its properties always give the current state."""

    _lab: Lab

    @property
    @abstractmethod
    def record(self) -> Task | Operation:
        """The full current record of the task or operation."""

    @property
    def state(self) -> str:
        """One of queued, running, succeeded, failed and cancelled."""
        return self.record.state.value

    @property
    def has_ended(self) -> bool:
        """Whether the task or operation has finished."""
        return self.record.state.has_ended

    @property
    def has_succeeded(self) -> bool:
        """Whether the task or operation has succeeded."""
        return self.record.state is TaskState.SUCCEEDED

    @property
    def message(self) -> str:
        """The progress of the work, or why it finished as it did."""
        return self.record.message

    @property
    def duration_seconds(self) -> float:
        """The time from the request to its end, or until now. Waiting in a queue counts."""
        record = self.record
        ended_ns = self._lab.world.now_ns if record.ended_ns is None else record.ended_ns
        return in_seconds(ended_ns - record.asked_ns)

    def __repr__(self) -> str:
        return as_text(*self._table(), whole=1)

    def _repr_html_(self) -> str:
        return as_html(*self._table(), whole=1)

    @abstractmethod
    def _table(self) -> tuple[tuple[str, ...], list[list[str]]]:
        """Return the headings and the only row of its table."""


class LabTask(WorkInProgress):
    """A task of a lab. Its properties always give the current state, so they change as time passes."""

    def __init__(self, lab: Lab, task: TaskId) -> None:
        self._lab = lab
        self.id = task

    @property
    def record(self) -> Task:
        """The full current record of the task."""
        return self._lab.task_record(self.id)

    @property
    def result(self) -> MigrationResult | None:
        """The measurements of a migration. None: it isn't one, or hasn't finished."""
        return self.record.result

    @property
    def passes(self) -> int:
        """Passes over the memory of a live migration, so far."""
        result = self.result
        return self.record.pass_number if result is None else result.passes

    @property
    def blackout_seconds(self) -> float:
        """How long a live migration paused the VM for the switchover. 0 until then."""
        result = self.result
        return 0.0 if result is None else result.blackout_seconds

    @property
    def sent_bytes(self) -> int:
        """How much data a migration has sent. 0 until it has finished."""
        result = self.result
        return 0 if result is None else result.sent_bytes

    def _table(self) -> tuple[tuple[str, ...], list[list[str]]]:
        return TASK_HEADS, [self.row()]

    def row(self) -> list[str]:
        """The task as a row of a table; see `TASK_HEADS`."""
        cluster = self._lab.world.cluster
        task = self.record
        vm = cluster.vms.get(task.vm)
        node = cluster.nodes.get(task.target)
        return [
            task.kind.value,
            "" if vm is None else vm.name,
            "" if node is None else node.name,
            task.state.value,
            format_seconds(self.duration_seconds),
            task.message,
        ]


def task_records(tasks: Iterable[LabTask]) -> Records[LabTask]:
    """Return the tasks as a list that prints as one table."""
    columns = {head: lambda task, place=place: task.row()[place] for place, head in enumerate(TASK_HEADS)}
    return Records("task", tasks, columns)
