"""Work on nodes and storage that continues in the background: a drain, a node that boots, maintenance."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import Operation
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_seconds
from hvgui.simulation.tasks import WorkInProgress

if TYPE_CHECKING:
    from hvgui.simulation.lab import Lab


class LabOperation(WorkInProgress):
    """An operation of a lab. Its properties always give the current state, so they change as time passes."""

    def __init__(self, lab: Lab, operation: Operation) -> None:
        self._lab = lab
        self._last = operation

    @property
    def id(self) -> TaskId:
        """The number of the operation. Tasks and operations are numbered together."""
        return self._last.id

    @property
    def record(self) -> Operation:
        """The full current record of the operation."""
        self._last = self._lab.world.cluster.operations.found(self._last.id) or self._last
        return self._last

    def _table(self) -> tuple[tuple[str, ...], list[list[str]]]:
        record = self.record
        took = format_seconds(self.duration_seconds)
        return OPERATION_HEADS, [[record.request, record.subject, record.state.value, took, record.message]]


OPERATION_HEADS = ("operation", "of", "state", "duration", "message")
