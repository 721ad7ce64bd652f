"""Lays out the rows of an incident on a time axis, for the window and for the report."""

import math
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, SpanState, StateSpan, VmRecovery, WhatHappened
from hvgui.cluster.results.incident_text import duration_text, incident_title, span_label
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, one_line
from hvgui.exchange.reports.chart_marks import (
    ChartBox,
    ChartColor,
    ChartMark,
    ChartPath,
    ChartSpot,
    MarkDrawing,
    Measure,
    NightScale,
    hatching,
)
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.exchange.reports.incident_rows import IncidentRow

INCIDENT_COLORS = {
    "up": ("#cfe8d9", "#224534"),
    "down": ("#f4c4c4", "#6b2f2e"),
    "waiting": ("#f8dcae", "#634a1c"),
    "starting": ("#b9d3f6", "#2b4d7e"),
    "pale-up": ("#eef7f1", "#1f2e28"),
    "pale-down": ("#fceeee", "#3a2628"),
    "pale-waiting": ("#fdf4e5", "#372f22"),
    "pale-starting": ("#eaf2fc", "#222f43"),
    "hatching": ("#aab2bf", "#66707f"),
}
"""Each color for a light and for a dark background."""


class _StateLook(NamedTuple):
    fill: ChartColor
    edge: ChartColor
    """The color of the state's forecast."""

    @property
    def pale_fill(self) -> ChartColor:
        """The fill of the state's forecast."""
        if self.fill not in INCIDENT_COLORS:
            return self.fill
        return f"pale-{self.fill}"


_LOOKS = {
    None: _StateLook("up", Rating.GOOD),
    SpanState.DOWN: _StateLook("down", Rating.BAD),
    SpanState.NO_NETWORK: _StateLook("down", Rating.BAD),
    SpanState.STARTING: _StateLook("starting", Rating.IN_PROGRESS),
    SpanState.PAUSED: _StateLook("waiting", Rating.WARNING),
    SpanState.ISOLATED: _StateLook("waiting", Rating.WARNING),
    SpanState.QUARANTINED: _StateLook("waiting", Rating.WARNING),
    SpanState.REDIRECTED: _StateLook("waiting", Rating.WARNING),
    SpanState.MOVING: _StateLook("starting", Rating.IN_PROGRESS),
    SpanState.UNKNOWN: _StateLook(Ink.BASE, Rating.UNKNOWN),
}
_INSET = 2.0
_PADDING = 6.0
_INDENT = 14.0
_MIN_BAR_WIDTH = 3.0
_BAR_LINES = 1.55
_MAX_BAR_LINES = 3.0
_ROW_GAP = 6
_MIN_LENGTH_NS = 20 * NANOSECONDS
_TICK_SECONDS = (5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600, 43_200)
_SHARE_BEFORE = 0.07
_MIN_SHARE_AFTER = 0.1
_MAX_SHARE_AFTER = 0.45
_SHORT_BAR_SHARE = 0.3
_MAX_TITLE_SHARE = 0.28
_MAX_STRETCH = 2
"""How many times longer the axis may get to show a node's return. A very late one would squeeze the VMs' bars."""


class ChartRoom(NamedTuple):
    """The width and the font that a chart is laid out for."""

    width: float
    measure: Measure
    line_height: float
    can_unfold: bool = False
    min_height: float = 0.0
    """A chart with few rows reaches it with taller ones."""


class IncidentChart(NamedTuple):
    """Everything that is drawn, from back to front."""

    width: float
    height: float
    marks: tuple[ChartMark, ...]
    spots: tuple[tuple[ChartSpot, ...], ...]
    """By row. The first of a row covers it, and the others are its spans from left to right."""
    scale: NightScale
    summary: str


class _Bar(NamedTuple):
    span: StateSpan | None
    """None: the object is up."""
    began_ns: int
    ended_ns: int
    is_forecast: bool = False

    @property
    def state(self) -> SpanState | None:
        if self.span is None:
            return None
        return self.span.state


def is_growing(account: IncidentAccount) -> bool:
    """Return whether an incident is in progress. One whose end merely isn't known doesn't grow."""
    if account.ended_ns is not None:
        return False
    if any(vm.recovery is VmRecovery.WAITING for vm in account.vms):
        return True
    return any(part.spans[-1].ended_ns is None for part in account.parts if part.spans)


def drawn_until_ns(happened: WhatHappened, account: IncidentAccount) -> int:
    """Return where the bars of an incident end: at its present, or where the next outage or gap begins."""
    until_ns = happened.logged_until_ns
    if account.is_simulated:
        until_ns = happened.simulated_until_ns
    if until_ns is None:
        until_ns = happened.ended_ns
    if account.ended_ns is None:
        return until_ns
    for later in happened.incidents:
        may_stop_vms = later.kind is IncidentKind.GAP or bool(later.vms) or not later.has_all_vms
        if may_stop_vms and account.ended_ns < later.began_ns < until_ns and later.is_simulated == account.is_simulated:
            until_ns = later.began_ns
    return max(until_ns, account.ended_ns)


def incident_chart(
    account: IncidentAccount, rows: Sequence[IncidentRow], now_ns: int, clock: IncidentClock, room: ChartRoom
) -> IncidentChart:
    """Lay out at least one row. After `now_ns`, only forecasts are drawn."""
    chart = _IncidentDrawing(account, rows, now_ns, clock, room).chart()
    # The members of an unfolded row don't count, so that the row stays under the pointer.
    member_count = sum(row.is_member for row in rows)
    lacking = room.min_height - (chart.height - member_count * _row_height(room))
    if lacking <= 0:
        return chart
    row_gain = math.ceil(lacking / (len(rows) - member_count))
    return _IncidentDrawing(account, rows, now_ns, clock, room).chart(row_gain)


def _row_height(room: ChartRoom) -> int:
    return round(_BAR_LINES * room.line_height) + _ROW_GAP


def _state_label(row: IncidentRow, span: StateSpan) -> str:
    if row.down_label and span.state is SpanState.DOWN:
        return row.down_label
    return span_label(span)


def _moments(spans: Sequence[StateSpan]) -> Iterator[int]:
    for span in spans:
        yield span.began_ns
        if span.ended_ns is not None:
            yield span.ended_ns


def _bars(spans: Sequence[StateSpan], from_ns: int, until_ns: int) -> Iterator[_Bar]:
    """Yield the spans between two moments, and the times between them."""
    reached_ns = from_ns
    for span in spans:
        began_ns = max(span.began_ns, from_ns)
        ended_ns = until_ns
        if span.ended_ns is not None:
            ended_ns = min(span.ended_ns, until_ns)
        is_cut_away = began_ns == ended_ns and span.ended_ns not in (None, span.began_ns)
        if began_ns > ended_ns or is_cut_away:
            continue
        if began_ns > reached_ns:
            yield _Bar(None, reached_ns, began_ns)
        yield _Bar(span, began_ns, ended_ns)
        reached_ns = max(reached_ns, ended_ns)
    if reached_ns < until_ns:
        yield _Bar(None, reached_ns, until_ns)


class _IncidentDrawing(MarkDrawing):
    """Lays out one chart from top to bottom. `_y` is the height that is used so far."""

    def __init__(
        self, account: IncidentAccount, rows: Sequence[IncidentRow], now_ns: int, clock: IncidentClock, room: ChartRoom
    ) -> None:
        super().__init__(room.measure, room.line_height)
        self._account = account
        self._rows = rows
        self._now_ns = now_ns
        self._clock = clock
        self._room = room
        self._is_growing = is_growing(account) or any(row.is_foreseen for row in rows)
        self._legend: dict[str, _Bar] = {}
        self._captioned: set[str] = set()
        self._y = 0.0
        self._scale = self._time_scale()

    def chart(self, row_gain: int = 0) -> IncidentChart:
        ticks = self._add_axis()
        top = self._y
        spots = tuple(self._add_row(row, 0 if row.is_member else row_gain) for row in self._rows)
        grid = ChartPath(self._verticals(ticks, top, self._y + 3), Ink.BORDER)
        if self._is_growing:
            present = self._verticals([self._scale.x(self._now_ns)], top, self._y + 3)
            self._marks.append(ChartPath(present, Ink.TEXT))
        self._y += 4
        self._add_legend()
        summary = f"{incident_title(self._account)}: {', '.join(row.title for row in self._rows)}."
        return IncidentChart(self._room.width, self._y, (grid, *self._marks), spots, self._scale, summary)

    # The time axis

    def _time_scale(self) -> NightScale:
        """Fit the axis beside the titles, with room for each row's ending."""
        widest = max(self._title_left(row) + self._measure(one_line(row.title), row.is_part) for row in self._rows)
        left = round(min(widest, _MAX_TITLE_SHARE * self._room.width) + 3 * _PADDING)
        right = self._room.width - _INSET
        first_ns, last_ns = self._extent()
        start_ns = first_ns - round(_SHARE_BEFORE * (last_ns - first_ns))
        length_ns = (last_ns - start_ns) / (1 - _MIN_SHARE_AFTER)
        for row in self._rows:
            recovered_ns = self._recovered_ns(row)
            if recovered_ns is not None and recovered_ns <= last_ns:
                # A caption begins after the present if the bar up to it is too short.
                if recovered_ns < self._now_ns < recovered_ns + _SHORT_BAR_SHARE * (last_ns - start_ns):
                    recovered_ns = self._now_ns
                share = (self._measure(row.ending, False) + 2 * _PADDING + 2) / (right - left)
                length_ns = max(length_ns, (recovered_ns - start_ns) / (1 - min(share, _MAX_SHARE_AFTER)))
        return NightScale(start_ns, start_ns + round(length_ns), left, right)

    def _extent(self) -> tuple[int, int]:
        """Return the first and last moment that the axis has to show."""
        optional_ns: list[int] = []
        needed_ns = [self._account.began_ns, self._account.ended_ns or self._account.began_ns]
        if self._is_growing:
            needed_ns.append(self._now_ns)
        for row in self._rows:
            if row.is_part and self._account.vms:
                optional_ns += _moments(row.spans + row.coming)
            else:
                needed_ns += _moments(row.spans + row.coming)
        first_ns = min(needed_ns + optional_ns)
        last_ns = max(*needed_ns, first_ns + _MIN_LENGTH_NS)
        limit_ns = first_ns + _MAX_STRETCH * (last_ns - first_ns)
        return first_ns, max([last_ns, *(time_ns for time_ns in optional_ns if time_ns <= limit_ns)])

    def _add_axis(self) -> list[float]:
        scale = self._scale
        longest_labels = (self._clock.tick(scale.end_ns, NANOSECONDS), self._clock.exact(scale.end_ns))
        label_width = max(self._measure(label, False) for label in longest_labels)
        least_ns = round(1.4 * label_width * (scale.end_ns - scale.start_ns) / (scale.right - scale.left))
        fitting = (seconds * NANOSECONDS for seconds in _TICK_SECONDS if seconds * NANOSECONDS >= least_ns)
        step_ns = next(fitting, (least_ns // DAY_NS + 1) * DAY_NS)
        first_ns = scale.start_ns + -self._clock.local_ns(scale.start_ns) % step_ns
        tick_xs = []
        for time_ns in range(first_ns, scale.end_ns, step_ns):
            x = scale.x(time_ns)
            text = self._clock.tick(time_ns, step_ns)
            if x + self._measure(text, False) / 2 <= self._room.width:
                self._write(x, self._line / 2 + 1, text, anchor="middle")
                tick_xs.append(x)
        self._y = self._line + 4
        return tick_xs

    # Rows

    def _add_row(self, row: IncidentRow, gain: int) -> tuple[ChartSpot, ...]:
        row_box = ChartBox(0, self._y, self._room.width, _row_height(self._room) + gain)
        bar_height = min(round(_BAR_LINES * self._line) + gain // 2, round(_MAX_BAR_LINES * self._line))
        bar_top = row_box.y + (row_box.height - bar_height) // 2
        middle = row_box.y + row_box.height / 2
        self._y += row_box.height
        self._add_title(row, middle)
        spots = []
        # A short interruption is widened to stay visible, so it has to lie on top.
        for bar in sorted(self._bars_of(row), key=lambda bar: bar.span is not None):
            left = round(self._scale.x(bar.began_ns))
            width = max(_MIN_BAR_WIDTH, round(self._scale.x(bar.ended_ns)) - left - 1)
            box = ChartBox(left, bar_top, width, bar_height)
            self._add_bar(bar, box, self._caption(row, bar, width))
            if bar.span is not None:
                text = self._span_text(row, bar.span, is_forecast=bar.is_forecast)
                spots.append(ChartSpot(box, f"{row.title}\n{text}"))
        self._add_ending(row, middle)
        return ChartSpot(row_box, row.tip), *spots

    def _title_left(self, row: IncidentRow) -> float:
        has_arrow = row.fold is not None and self._room.can_unfold
        return _INSET + _INDENT * (row.is_member + has_arrow)

    def _add_title(self, row: IncidentRow, y: float) -> None:
        x = self._title_left(row)
        title = one_line(row.title)
        room = self._scale.left - x - _PADDING
        if self._measure(title, row.is_part) > room:
            title = self._elided(title, room)
        self._write(x, y, title, Ink.TEXT, is_bold=row.is_part)
        if row.fold is None or not self._room.can_unfold:
            return
        x -= _INDENT - 1
        if row.fold.shown:
            arrow = [(x + 1, y - 4), (x + 6, y), (x + 1, y + 4)]
        else:
            arrow = [(x, y - 2), (x + 8, y - 2), (x + 4, y + 3)]
        self._marks.append(ChartPath([arrow], fill=Ink.MUTED))

    def _bars_of(self, row: IncidentRow) -> Iterator[_Bar]:
        if not row.spans and not row.ending:
            return
        until_ns = min(self._now_ns, self._scale.end_ns)
        spans = row.spans
        if spans and self._account.began_earlier and self._scale.start_ns < spans[0].began_ns <= self._account.began_ns:
            spans = (StateSpan(SpanState.UNKNOWN, self._scale.start_ns, spans[0].began_ns), *spans)
        for bar in _bars(spans, self._scale.start_ns, until_ns):
            if bar.span is not None or row.is_up_otherwise:
                yield bar
        if until_ns >= self._scale.end_ns or not (row.coming or row.is_foreseen):
            return
        from_ns = until_ns
        if not row.is_foreseen:
            from_ns = max(until_ns, row.coming[0].began_ns)
        for bar in _bars(row.coming, from_ns, self._scale.end_ns):
            yield bar._replace(is_forecast=True)

    def _caption(self, row: IncidentRow, bar: _Bar, width: float) -> str:
        """Return the longest caption that fits. The legend explains a state that has none anywhere."""
        if bar.span is None:
            return ""
        label = _state_label(row, bar.span)
        texts = [label]
        if bar.is_forecast:
            self._legend["Forecast"] = bar._replace(span=None)
            if bar.state is SpanState.ISOLATED and bar.span.ended_ns is not None:
                wait = duration_text(in_seconds(bar.span.ended_ns - bar.began_ns))
                texts = [f"{label}: the cluster waits {wait}", label]
        elif bar.state is SpanState.QUARANTINED and bar.span.ended_ns is not None:
            texts = [f"{label} for {duration_text(in_seconds(bar.span.ended_ns - bar.span.began_ns))}", label]
        elif bar.state is SpanState.ISOLATED and bar.span.ended_ns is not None:
            wait = duration_text(in_seconds(bar.span.ended_ns - bar.span.began_ns))
            if self._account.began_earlier and bar.span.began_ns <= self._account.began_ns:
                wait = f"at least {wait}"
            texts = [f"{label}: the cluster waited {wait}", f"{label} for {wait}", label]
        for text in texts:
            if self._measure(text, False) + 2 * _PADDING <= width:
                self._captioned.add(label)
                return text
        self._legend[label] = bar
        return ""

    def _add_bar(self, bar: _Bar, box: ChartBox, caption: str = "") -> None:
        look = _LOOKS[bar.state]
        outline = ChartBox(box.x + 0.5, box.y + 0.5, box.width - 1, box.height - 1, Ink.BASE, radius=2.0)
        if bar.is_forecast:
            self._marks.append(outline._replace(fill=look.pale_fill, edge=look.edge, is_dashed=True))
        elif bar.state is SpanState.UNKNOWN:
            self._marks.append(outline._replace(edge="hatching"))
            taken = self._measure(caption, False) + 2 * _PADDING if caption else 0.0
            rest = outline._replace(x=outline.x + taken, width=max(0.0, outline.width - taken))
            self._marks.append(ChartPath(list(hatching(rest, 7.0)), "hatching"))
        else:
            self._marks.append(box._replace(fill=look.fill, radius=2.0))
        if caption:
            color = Ink.MUTED if bar.is_forecast else Ink.TEXT
            self._write(box.x + _PADDING, box.y + box.height / 2, caption, color)

    def _recovered_ns(self, row: IncidentRow) -> int | None:
        """Return from when a row is up for good, or is expected to be."""
        spans = row.coming or row.spans
        if spans:
            return spans[-1].ended_ns
        if row.ending:
            return self._account.began_ns
        return None

    def _add_ending(self, row: IncidentRow, y: float) -> None:
        recovered_ns = self._recovered_ns(row)
        if recovered_ns is None or not row.ending or (recovered_ns > self._now_ns and not row.coming):
            return
        x = self._scale.x(recovered_ns) + _PADDING
        text = one_line(row.ending)
        width = self._measure(text, False)
        after_now = self._scale.x(self._now_ns) + _PADDING
        crosses_now = x < after_now < x + width + 2 * _PADDING
        if crosses_now and after_now + width <= self._scale.right:
            x = after_now
        room = self._scale.right - x
        if width > room:
            text = self._elided(text, room)
        if self._measure(text, False) <= room:
            self._write(x, y, text, Ink.MUTED if row.coming else Ink.TEXT)

    def _span_text(self, row: IncidentRow, span: StateSpan, *, is_forecast: bool) -> str:
        label = _state_label(row, span)
        began = self._clock.exact(span.began_ns)
        if span.ended_ns is None and is_forecast:
            return f"Forecast: stays {label.lower()}"
        if span.ended_ns is None:
            return f"{label} since {began}"
        ended = self._clock.exact(span.ended_ns)
        if is_forecast:
            return f"Forecast: {label.lower()} until {ended}"
        if span.began_ns <= self._scale.start_ns:
            return f"{label} before {ended}"
        return f"{label} from {began} to {ended} ({duration_text(in_seconds(span.ended_ns - span.began_ns))})"

    def _add_legend(self) -> None:
        for word in self._captioned:
            self._legend.pop(word, None)
        if not self._legend and not self._is_growing:  # What is below a growing chart must not jump.
            return
        size = round(0.85 * self._line)
        x = self._scale.left
        self._y += 4
        for text, bar in sorted(self._legend.items()):
            width = size + _PADDING + self._measure(text, False)
            if x + width > self._room.width:
                x = self._scale.left
                self._y += self._line + 4
            self._add_bar(bar, ChartBox(round(x), round(self._y + (self._line - size) / 2), size, size))
            self._write(x + size + _PADDING, self._y + self._line / 2, text)
            x += width + 3 * _PADDING
        self._y += self._line + 2
