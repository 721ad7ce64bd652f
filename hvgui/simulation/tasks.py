"""Tasks of a lab, such as a migration, a start or a clone."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from hvgui.cluster.ids import TaskId
from hvgui.cluster.tasks import MigrationResult, Task
from hvgui.cluster.units import format_seconds
from hvgui.simulation.records import Records
from hvgui.simulation.work_in_progress import WorkInProgress

if TYPE_CHECKING:
    from hvgui.simulation.lab import Lab


class LabTask(WorkInProgress):
    """A task of a lab. Its values follow the lab's clock: ask again after time has passed."""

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
        cluster, task = self._lab.world.cluster, self.record
        vm, node = cluster.vms.get(task.vm), cluster.nodes.get(task.target)
        return [
            task.kind.value,
            "" if vm is None else vm.name,
            "" if node is None else node.name,
            task.state.value,
            format_seconds(self.duration_seconds),
            task.message,
        ]


TASK_HEADS = ("task", "VM", "node", "state", "duration", "message")


def task_records(tasks: Iterable[LabTask]) -> Records[LabTask]:
    """Return the tasks as a list that prints as one table."""
    columns = {head: lambda task, place=place: task.row()[place] for place, head in enumerate(TASK_HEADS)}
    return Records("task", tasks, columns)
