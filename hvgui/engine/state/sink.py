"""Receives what happens in a simulation: events, finished tasks, and whole seconds."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

from hvgui.cluster.events import Event
from hvgui.cluster.tasks import Task

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class Sink(Protocol):
    """The methods that the simulation calls, in the order of what happens."""

    def event(self, event: Event) -> None:
        """Something has happened."""

    def task_ended(self, task: Task) -> None:
        """A task has finished. Its record has the result.

        The cluster removes a task immediately. If a video stream is still stalled at that moment, the record is
        delivered when it plays again (or after a minute), so that the whole stall is counted.
        """

    def tick(self, world: World) -> None:
        """A whole second has begun. `metrics_sample(world)` returns its performance data."""


class Silent:
    """Ignores everything."""

    def event(self, event: Event) -> None:
        """See Sink.event."""

    def task_ended(self, task: Task) -> None:
        """See Sink.task_ended."""

    def tick(self, world: World) -> None:
        """See Sink.tick."""


class Recorder(Silent):
    """Collects events and finished tasks."""

    def __init__(self) -> None:
        self.events: list[Event] = []
        self.tasks: list[Task] = []

    def event(self, event: Event) -> None:
        self.events.append(event)

    def task_ended(self, task: Task) -> None:
        self.tasks.append(task)
