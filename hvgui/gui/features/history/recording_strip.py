"""The timeline of a followed cluster: its recording, with the events and the gaps."""

from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_title
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.gui.features.history.timeline import TimelineStrip
from hvgui.gui.features.history.timeline_marks import Marks, TimeScale
from hvgui.gui.model.live_query import LiveQuery
from hvgui.lab.messages.frames import CommandMark, Frame, RecordedSpan, Timeline

if TYPE_CHECKING:
    from hvgui.gui.model.undo import UndoController

_DEBOUNCE_MS = 150
_MAX_RECENT = 2_000


class RecordedMarks(Marks):
    """The marks of a followed cluster: its events in view. Informational ones look like the commands of a lab."""

    def __init__(self) -> None:
        super().__init__()
        self._recorded = RecordedSpan()
        self._recent: tuple[Event, ...] = ()
        """The events that this window has received. The recording may not have them yet, or there may be none."""
        self._outages: tuple[Event, ...] = ()

    def set_timeline(self, timeline: Timeline) -> None:
        """Do nothing: there are no commands."""

    def jump_to(self, timeline: Timeline | None, time_ns: int, events: tuple[Event, ...]) -> None:
        """Keep all marks, since what has really happened is never undone."""
        if timeline is None or timeline.looking_at_ns is None:
            self.add_events(events)

    def add_events(self, events: tuple[Event, ...]) -> None:
        self._recent = _distinct((*self._recent, *events))[-_MAX_RECENT:]
        self._mark()

    def set_recorded(self, recorded: RecordedSpan) -> None:
        """Replace what was read from the recording."""
        self._recorded = recorded
        self._mark()

    def set_outages(self, outages: Iterable[IncidentAccount]) -> None:
        """Mark the beginning of each outage. One that only Windows' logs tell has no events."""
        marks = tuple(Event(0, outage.began_ns, Level.ERROR, "", incident_title(outage)) for outage in outages)
        if marks != self._outages:
            self._outages = marks
            self._mark()

    def show_open_gap(self, gap_ns: tuple[int, int] | None) -> None:
        """Add the time since the connection was lost."""
        gaps_ns = self._recorded.gaps_ns
        if gap_ns is not None:
            gaps_ns = (*gaps_ns, gap_ns)
        if gaps_ns != self.gaps_ns:
            self.gaps_ns = gaps_ns
            self.version += 1

    def _mark(self) -> None:
        events = _distinct((*self._recorded.events, *self._recent, *self._outages))
        plain = (event for event in events if event.level < Level.WARNING)
        marks = tuple(CommandMark(number, 0, event.time_ns, event.message) for number, event in enumerate(plain))
        super().set_timeline(Timeline(0, "", 0, commands=marks))
        self.replace_events(event for event in events if event.level >= Level.WARNING)
        self.gaps_ns = self._recorded.gaps_ns


def _distinct(events: Iterable[Event]) -> tuple[Event, ...]:
    """Drop repeated events by their time and message, because an event has another serial each time it's read."""
    return tuple({(event.time_ns, event.message): event for event in events}.values())


class RecordingStrip(TimelineStrip):
    """The timeline of a followed cluster. It begins with the last day, and reads what comes into view."""

    step_ns = MINUTE_NS

    def __init__(self, past: UndoController, read: Callable[[int, int], Future[RecordedSpan]], parent: QWidget) -> None:
        self._recorded_marks = RecordedMarks()
        self._read = read
        status = past.bridge.following
        first_ns = past.present_ns
        if status is not None and status.recorded_from_ns is not None:
            first_ns = status.recorded_from_ns
        self._read_span_ns: tuple[int, int] | None = None
        self._account_revision = 0
        super().__init__(past, parent, self._recorded_marks)
        self._mark_outages()
        self._query = LiveQuery("read the timeline", past.bridge, self, self._read_span, debounce_ms=_DEBOUNCE_MS)
        self._query.answered.connect(self._on_recorded)  # The band says why there is no recording.
        self._scale = TimeScale(first_ns, first_ns, self._scale.pixels, first_ns, MINUTE_NS).whole(self.last_ns)
        if past.present_ns - first_ns > DAY_NS:
            self._shows_whole = False
            self._scale = self._scale.showing(past.present_ns - DAY_NS, DAY_NS * 21 // 20, self.last_ns)
        self._query.ask_once(at_once=True)

    def show_present(self) -> None:
        """Return to the present, and scroll to it."""
        self.past.return_to_present()
        span_ns = self._scale.span_ns
        present_ns = self.past.present_ns
        if not self._scale.shows(present_ns):
            self._scale = self._scale.showing(present_ns - span_ns * 19 // 20, span_ns, self.last_ns)
        self._redraw()

    def go_to(self, time_ns: int, command: int | None = None) -> None:
        """Show a moment. No poll is later than the present."""
        if time_ns >= self.past.present_ns:
            self.show_present()
        else:
            super().go_to(time_ns, command)

    def _on_frame(self, frame: Frame) -> None:
        super()._on_frame(frame)
        status = self.past.bridge.following
        before = self.marks.version
        self._mark_outages()
        gap_ns = None
        if status is not None and self.past.bridge.is_cut_off and status.read_ns is not None:
            gap_ns = (status.read_ns, self.past.present_ns)
        self._recorded_marks.show_open_gap(gap_ns)
        if any(event.code == "connection-back" for event in frame.events):
            self._query.ask_once(at_once=True)
        if self.marks.version != before:
            self.update()

    def _outages(self) -> Sequence[IncidentAccount]:
        """Return all outages, also those after the moment that is shown."""
        status = self.past.bridge.following
        if status is None or status.what_happened is None:
            return ()
        return status.what_happened.outages

    def _mark_outages(self) -> None:
        revision = self.past.bridge.account.revision()
        if revision != self._account_revision:
            self._account_revision = revision
            self._recorded_marks.set_outages(self._outages())

    def _scale_changed(self) -> None:
        if self._read_span_ns not in (None, (self._scale.begin_ns, self._scale.end_ns)):
            self._query.ask_once()

    def _read_span(self) -> Future[RecordedSpan]:
        scale = self._scale
        self._read_span_ns = (scale.begin_ns, scale.end_ns)
        # The keys go to marks that are out of view too.
        return self._read(max(0, scale.begin_ns - scale.span_ns), scale.end_ns + scale.span_ns // 4)

    def _on_recorded(self, recorded: RecordedSpan) -> None:
        self._recorded_marks.set_recorded(recorded)
        self._describe()
        self.update()
