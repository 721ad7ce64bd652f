"""Tells the window what each turn of the loop has changed, by way of the `Outbox`."""

from hvgui.cluster.records.events import NO_DETAILS, Event, Level
from hvgui.engine import metrics
from hvgui.lab.messages.frames import Opening, Pace
from hvgui.lab.running.outbox import Outbox
from hvgui.lab.running.present import Present
from hvgui.lab.running.undo import UndoHistory

MAX_STREAMS_A_FRAME = 256
PROGRESS_SHARE = 0.05
"""Maximum share of the wall time spent on calculating progress bars. With a thousand migrations, frames go without."""


class Publisher:
    """Sends the world that is shown, which may be a past one. Only the simulation's thread may use it."""

    def __init__(self, outbox: Outbox, present: Present, past: UndoHistory) -> None:
        self._outbox = outbox
        self._present = present
        self._past = past
        self._next_progress_at = present.clock()
        self._event_count = 0

    def publish(self, pace: Pace) -> None:
        """Send the time, the changes, the timeline and the progress of tasks."""
        world = self._past.shown_world
        self._outbox.publish(world.now_ns, pace, world.cluster.drain_changes())
        timeline = self._past.news()
        if timeline is not None:
            self._outbox.timeline(timeline)
        now = self._present.clock()
        if pace.playing and not (self._outbox.wants_progress and now >= self._next_progress_at):
            return
        streams = metrics.stream_progress(world)[:MAX_STREAMS_A_FRAME]
        self._outbox.progress(metrics.migration_progress(world), streams)
        self._next_progress_at = now + (self._present.clock() - now) / PROGRESS_SHARE

    def replace_world(self, opening: Opening) -> None:
        """Send a whole state in place of changes."""
        self._past.shown_world.cluster.drain_changes()
        self._outbox.replace_world(opening, self._past.news())
        self.begin_graphs()

    def begin_graphs(self) -> None:
        """Send the first sample of a world."""
        if self._outbox.takes_next_sample():
            self._outbox.sample(metrics.metrics_sample(self._past.shown_world))

    def complete_graphs(self) -> None:
        """Let the graphs reach the moment at which time has stopped. At a high speed, most seconds aren't sent."""
        sink = self._present.sink
        if sink.has_skipped:
            sink.has_skipped = False
            self._outbox.sample(metrics.metrics_sample(self._past.shown_world))

    def send_event(self, code: str, message: str, level: Level = Level.ERROR) -> None:
        """Send an event of the session itself. Its serial is negative, so it never collides with the world's."""
        self._event_count += 1
        self._outbox.event(Event(-self._event_count, self._present.now_ns, level, code, message, details=NO_DETAILS))
