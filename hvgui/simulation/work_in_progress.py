"""What tasks and operations of a lab have in common: they are in progress for a while, and then have a result."""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import TYPE_CHECKING

from hvgui.cluster.operations import Operation
from hvgui.cluster.tasks import Task, TaskState
from hvgui.cluster.units import in_seconds
from hvgui.simulation.printed import as_html, as_text

if TYPE_CHECKING:
    from hvgui.simulation.lab import Lab


class WorkInProgress(ABC):
    """A task or an operation. Its values follow the lab's clock: ask again after time has passed."""

    _lab: Lab

    @property
    @abstractmethod
    def record(self) -> Task | Operation:
        """Its full current record."""

    @property
    def state(self) -> str:
        """One of queued, running, succeeded, failed and cancelled."""
        return self.record.state.value

    @property
    def has_ended(self) -> bool:
        """Whether it has finished."""
        return self.record.state.has_ended

    @property
    def has_succeeded(self) -> bool:
        """Whether it has succeeded."""
        return self.record.state is TaskState.SUCCEEDED

    @property
    def message(self) -> str:
        """Its progress, or why it finished as it did."""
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
