"""The marks on the timeline (commands, warnings and errors), their grouping, and the time scale."""

import enum
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.values.units import NANOSECONDS, format_clock, nanoseconds
from hvgui.gui.model.terms import real_tick_text, round_moments
from hvgui.gui.model.undo import holds_until

if TYPE_CHECKING:
    from hvgui.lab.messages.frames import CommandMark, Timeline

KEPT = 50_000
"""Maximum number of warnings and errors. The lab file has all of them."""

Moments = NDArray[np.int64]

MARK_REACH = 5
"""Half the width of a mark in pixels."""
COUNT_GAP = 2
"""Space between a mark and its number."""
_AFTER_COUNT = 8
"""Space after a number, so that it clearly belongs to the mark before it."""

_MINUTE_NS = 60 * NANOSECONDS
MIN_SPAN_NS = NANOSECONDS // 2
_STEPS_SECONDS = (
    *(0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30),
    *(60, 120, 300, 600, 900, 1_800),
    *(3_600, 7_200, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800, 2_592_000),
)
_LABEL_PIXELS = 96
_ROOM_AHEAD = 0.06
_FIRST_SPAN_NS = 600 * NANOSECONDS


class Marks:
    """The marks of the history that is shown."""

    def __init__(self) -> None:
        self.version = 0
        """Increases with every change."""
        self.commands: tuple[CommandMark, ...] = ()
        """The commands of this history, oldest first."""
        self.gaps_ns: tuple[tuple[int, int], ...] = ()
        """From when to when nothing is known."""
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

    def set_timeline(self, timeline: Timeline) -> None:
        """Update the commands from the timeline."""
        commands = tuple(command for command in timeline.commands if command.on_line)
        if commands != self.commands:
            self.commands = tuple(sorted(commands, key=lambda command: (command.time_ns, command.number)))
            self._command_times = np.array([command.time_ns for command in self.commands], np.int64)
            looks = (MarkLook.UNDONE if command.undone else MarkLook.COMMAND for command in self.commands)
            self._command_looks = np.fromiter(looks, np.int64, len(self.commands))
            self.version += 1

    def add_events(self, events: tuple[Event, ...]) -> None:
        """Add new events. Informational events aren't marked."""
        troubles = (event for event in events if event.level >= Level.WARNING)
        fresh = [event for event in troubles if _key(event) not in self._known]
        if not fresh:
            return
        self._events.extend(fresh)
        if len(self._events) > KEPT + KEPT // 10:
            del self._events[:-KEPT]
            self._known = set(map(_key, self._events))
        else:
            self._known.update(map(_key, fresh))
        self._changed()

    def replace_events(self, events: Iterable[Event]) -> None:
        """Mark these warnings and errors in place of all others."""
        self._events = list(events)
        self._changed()

    def jump_to(self, timeline: Timeline | None, time_ns: int, events: tuple[Event, ...]) -> None:
        """Show another moment: remove marks that were undone, and keep those that are still ahead."""
        until, comes_back = holds_until(self._timeline, timeline, time_ns)
        same_line = until == time_ns
        self._timeline = timeline
        if not (comes_back and same_line):
            # Events at exactly that moment may have been caused by the undone command. Others come with the new world.
            self._events = [event for event in self._events if event.time_ns < until]
            self._known = set(map(_key, self._events))
        self._changed()
        self.add_events(events)

    def note_timeline(self, timeline: Timeline | None) -> None:
        """Remember the history that belongs to the next world."""
        self._timeline = timeline

    def _changed(self) -> None:
        self._arrays = None
        self.version += 1

    def _event_arrays(self) -> tuple[Moments, NDArray[np.int8]]:
        if self._arrays is None:
            count = len(self._events)
            times = np.fromiter((event.time_ns for event in self._events), np.int64, count)
            levels = np.fromiter((int(event.level) for event in self._events), np.int8, count)
            order = np.argsort(times, kind="stable")
            if count and bool(np.any(order[1:] < order[:-1])):
                self._events = [self._events[index] for index in order.tolist()]
            self._arrays = (times[order], levels[order])
        return self._arrays

    # Drawing

    def columns(self, scale: TimeScale) -> tuple[list[int], list[int], list[int]]:
        """Return the visible pixels with marks, the most serious kind in each (see `MarkLook`), and the number."""
        times, levels = self._event_arrays()
        first, last = np.searchsorted(times, (scale.begin_ns, scale.end_ns + 1))
        begin, end = np.searchsorted(self._command_times, (scale.begin_ns, scale.end_ns + 1))
        moments = np.concatenate((times[first:last], self._command_times[begin:end]))
        grave = np.where(levels[first:last] >= Level.ERROR, MarkLook.ERROR, MarkLook.WARNING)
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
        times, _ = self._event_arrays()
        first, last = np.searchsorted(times, (begin_ns, end_ns + 1)).tolist()
        return tuple(self._events[first:last])

    def before(self, time_ns: int) -> int | None:
        """Return the last marked moment before this one."""
        candidates = []
        for times in (self._command_times, self._event_arrays()[0]):
            index = int(np.searchsorted(times, time_ns, side="left"))
            if index > 0:
                candidates.append(int(times[index - 1]))
        return max(candidates, default=None)

    def after(self, time_ns: int) -> int | None:
        """Return the next marked moment after this one."""
        candidates = []
        for times in (self._command_times, self._event_arrays()[0]):
            index = int(np.searchsorted(times, time_ns, side="right"))
            if index < len(times):
                candidates.append(int(times[index]))
        return min(candidates, default=None)


def _key(event: Event) -> tuple[int, int]:
    return event.time_ns, event.serial


class MarkLook(enum.IntEnum):
    """The kind of a mark. The highest kind in a group determines its look."""

    UNDONE = 0
    COMMAND = 1
    WARNING = 2
    ERROR = 3


class MarkGroup(msgspec.Struct, frozen=True):
    """One mark or group as drawn."""

    x: int
    """The pixel of the group's first mark."""
    last_x: int
    look: MarkLook
    count: int
    right: int
    """The pixel where the group ends, including its number."""

    def covers(self, x: float) -> bool:
        """Return whether the pointer is over it."""
        return self.x - MARK_REACH <= x <= max(self.right, self.last_x)


def mark_groups(scale: TimeScale, marks: Marks, width_of: Callable[[str], int]) -> tuple[MarkGroup, ...]:
    """Return the visible marks from left to right. `width_of` returns the width of a number's text."""
    groups: list[MarkGroup] = []
    for x, look, count in zip(*marks.columns(scale), strict=True):
        last = groups[-1] if groups else None
        if last is not None and x - MARK_REACH <= last.right:
            groups[-1] = _group(last.x, x, max(last.look, MarkLook(look)), last.count + count, width_of)
        else:
            groups.append(_group(x, x, MarkLook(look), count, width_of))
    return tuple(groups)


def _group(x: int, last_x: int, look: MarkLook, count: int, width_of: Callable[[str], int]) -> MarkGroup:
    count_width = 0
    if count > 1:
        count_width = COUNT_GAP + width_of(f"{count:,}") + _AFTER_COUNT
    # The first mark is drawn further right, so that it isn't cut off.
    return MarkGroup(x, last_x, look, count, max(x, MARK_REACH) + MARK_REACH + count_width)


class TimeScale(msgspec.Struct, frozen=True):
    """A span of time across a number of pixels."""

    begin_ns: int
    end_ns: int
    pixels: int
    first_ns: int = 0
    """Where the history begins."""
    min_span_ns: int = MIN_SPAN_NS

    @property
    def span_ns(self) -> int:
        """The visible span."""
        return self.end_ns - self.begin_ns

    def x(self, time_ns: int) -> float:
        """Return the pixel of a moment. It is outside 0..pixels if the moment isn't visible."""
        return (time_ns - self.begin_ns) * self.pixels / self.span_ns

    def moment(self, x: float) -> int:
        """Return the moment in ns at a pixel."""
        return self.begin_ns + round(x * self.span_ns / max(1, self.pixels))

    def shows(self, time_ns: int) -> bool:
        """Return whether the moment is visible."""
        return self.begin_ns <= time_ns <= self.end_ns

    def zoomed(self, factor: float, at_ns: int, last_ns: int) -> TimeScale:
        """Zoom in (factor < 1) or out around a moment, up to the whole history."""
        span = min(self.whole(last_ns).span_ns, max(self.min_span_ns, round(self.span_ns * factor)))
        share = (at_ns - self.begin_ns) / self.span_ns
        return self.showing(at_ns - round(share * span), span, last_ns)

    def moved(self, by_ns: int, last_ns: int) -> TimeScale:
        """Scroll, up to the ends of the history."""
        return self.showing(self.begin_ns + by_ns, self.span_ns, last_ns)

    def showing(self, begin_ns: int, span_ns: int, last_ns: int) -> TimeScale:
        """Return a scale with this span, within the history."""
        begin = max(self.first_ns, min(begin_ns, self.whole(last_ns).end_ns - span_ns))
        return replace(self, begin_ns=begin, end_ns=begin + span_ns)

    def whole(self, last_ns: int) -> TimeScale:
        """Return the scale of the whole history."""
        span_ns = whole(last_ns - self.first_ns, self.pixels).span_ns
        return replace(self, begin_ns=self.first_ns, end_ns=self.first_ns + span_ns)


def whole(last_ns: int, pixels: int) -> TimeScale:
    """Return a scale from the beginning to shortly after the last moment, which leaves the present room to go on."""
    return TimeScale(0, max(_FIRST_SPAN_NS, round(last_ns * (1 + _ROOM_AHEAD))), max(1, pixels))


def ticks(scale: TimeScale) -> tuple[tuple[float, str], ...]:
    """Return the pixels and labels of the visible ticks."""
    wanted = scale.span_ns * _LABEL_PIXELS / max(1, scale.pixels)
    step = next((nanoseconds(seconds) for seconds in _STEPS_SECONDS if nanoseconds(seconds) >= wanted), None)
    if step is None:
        step = nanoseconds(_STEPS_SECONDS[-1])
        step *= -(-round(wanted) // step)  # A multiple of the longest step, rounded up.
    moments_ns = round_moments(scale.begin_ns, scale.end_ns, step)
    return tuple((scale.x(moment_ns), _label(moment_ns, step)) for moment_ns in moments_ns)


def _label(moment_ns: int, step_ns: int) -> str:
    """Return a label that is as precise as the steps: `00:30`, `00:30:10` or `00:30:10.5`."""
    if real := real_tick_text(moment_ns, step_ns):
        return real
    clock = format_clock(moment_ns)
    if step_ns < NANOSECONDS:
        return clock
    clock = clock.rpartition(".")[0]
    return clock if step_ns % _MINUTE_NS else clock.rpartition(":")[0]
