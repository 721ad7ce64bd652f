"""The marks on the timeline: commands, warnings and errors, stored as arrays to handle thousands of them."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.events import Event, Level
from hvgui.gui.model.lineage import holds_until

if TYPE_CHECKING:
    from hvgui.gui.timeline.ruler import TimeScale
    from hvgui.lab.messages.frames import CommandMark, Timeline

KEPT = 50_000
"""Maximum number of warnings and errors. The lab file has all of them."""

Moments = NDArray[np.int64]
_UNDONE, _COMMAND, _WARNING, _ERROR = range(4)
"""See `MarkLook`."""


class Marks:
    """The marks of the history that is shown."""

    def __init__(self) -> None:
        self.version = 0
        """Increases with every change."""
        self.commands: tuple[CommandMark, ...] = ()
        """The commands of this history, oldest first."""
        self._command_times: Moments = np.empty(0, np.int64)
        self._command_looks: Moments = np.empty(0, np.int64)
        self._events: list[Event] = []
        self._known: set[tuple[int, int]] = set()
        self._arrays: tuple[Moments, NDArray[np.int8]] | None = None
        self._timeline: Timeline | None = None

    @property
    def event_count(self) -> int:
        """Number of known warnings and errors."""
        return len(self._events)

    # Updating

    def take_timeline(self, timeline: Timeline) -> None:
        """Update the commands from the timeline."""
        commands = tuple(one for one in timeline.commands if one.on_line)
        if commands != self.commands:
            self.commands = tuple(sorted(commands, key=lambda one: (one.time_ns, one.number)))
            self._command_times = np.fromiter((one.time_ns for one in self.commands), np.int64, len(self.commands))
            looks = (_UNDONE if one.undone else _COMMAND for one in self.commands)
            self._command_looks = np.fromiter(looks, np.int64, len(self.commands))
            self.version += 1

    def take_events(self, events: tuple[Event, ...]) -> None:
        """Add new events. Informational events aren't marked."""
        fresh = [one for one in events if one.level >= Level.WARNING and (one.time_ns, one.serial) not in self._known]
        if not fresh:
            return
        self._events.extend(fresh)
        if len(self._events) > KEPT + KEPT // 10:
            del self._events[:-KEPT]
            self._known = {(one.time_ns, one.serial) for one in self._events}
        else:
            self._known.update((one.time_ns, one.serial) for one in fresh)
        self._changed()

    def take_world(self, timeline: Timeline | None, time_ns: int, events: tuple[Event, ...]) -> None:
        """Show another moment: remove marks that were undone, and keep those that are still ahead."""
        until, comes_back = holds_until(self._timeline, timeline, time_ns)
        same_line = until == time_ns
        self._timeline = timeline
        if not (comes_back and same_line):
            # Events at exactly that moment may have been caused by the undone command. Others come with the new world.
            self._events = [one for one in self._events if one.time_ns < until]
            self._known = {(one.time_ns, one.serial) for one in self._events}
        self._changed()
        self.take_events(events)

    def note_timeline(self, timeline: Timeline | None) -> None:
        """Remember the history that belongs to the next world."""
        self._timeline = timeline

    def _changed(self) -> None:
        self._arrays = None
        self.version += 1

    def _columns(self) -> tuple[Moments, NDArray[np.int8]]:
        if self._arrays is None:
            count = len(self._events)
            times = np.fromiter((one.time_ns for one in self._events), np.int64, count)
            levels = np.fromiter((int(one.level) for one in self._events), np.int8, count)
            order = np.argsort(times, kind="stable")
            if count and bool(np.any(order[1:] < order[:-1])):
                self._events = [self._events[place] for place in order.tolist()]
            self._arrays = (times[order], levels[order])
        return self._arrays

    # Drawing

    def columns(self, scale: TimeScale) -> tuple[list[int], list[int], list[int]]:
        """Return the visible pixels with marks, the most serious kind in each (see `MarkLook`), and the number."""
        times, levels = self._columns()
        first, last = np.searchsorted(times, (scale.begin_ns, scale.end_ns + 1))
        begin, end = np.searchsorted(self._command_times, (scale.begin_ns, scale.end_ns + 1))
        moments = np.concatenate((times[first:last], self._command_times[begin:end]))
        grave = np.where(levels[first:last] >= Level.ERROR, _ERROR, _WARNING)
        looks = np.concatenate((grave, self._command_looks[begin:end]))
        if not len(moments):
            return [], [], []
        pixels = ((moments - scale.begin_ns) * (scale.pixels / scale.span_ns)).astype(np.int64)
        order = np.argsort(pixels, kind="stable")
        places, starts, counts = np.unique(pixels[order], return_index=True, return_counts=True)
        return places.tolist(), np.maximum.reduceat(looks[order], starts).tolist(), counts.tolist()

    # Searching

    def commands_near(self, begin_ns: int, end_ns: int) -> tuple[CommandMark, ...]:
        """Return the commands between two moments."""
        first, last = np.searchsorted(self._command_times, (begin_ns, end_ns + 1)).tolist()
        return self.commands[first:last]

    def events_near(self, begin_ns: int, end_ns: int) -> tuple[Event, ...]:
        """Return the warnings and errors between two moments."""
        times, _ = self._columns()
        first, last = np.searchsorted(times, (begin_ns, end_ns + 1)).tolist()
        return tuple(self._events[first:last])

    def before(self, time_ns: int) -> int | None:
        """Return the last marked moment before this one."""
        found = [int(times[place - 1]) for times, place in self._places(time_ns, "left") if place > 0]
        return max(found, default=None)

    def after(self, time_ns: int) -> int | None:
        """Return the next marked moment after this one."""
        found = [int(times[place]) for times, place in self._places(time_ns, "right") if place < len(times)]
        return min(found, default=None)

    def _places(self, time_ns: int, side: str) -> list[tuple[Moments, int]]:
        both = (self._command_times, self._columns()[0])
        if side == "left":
            return [(times, int(np.searchsorted(times, time_ns, side="left"))) for times in both]
        return [(times, int(np.searchsorted(times, time_ns, side="right"))) for times in both]
