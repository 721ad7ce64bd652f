"""Lays out the chart of a maintenance night as boxes, lines and captions, in pixels."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby, pairwise
from statistics import median
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.maintenance_plan import (
    CanLose,
    FullestNode,
    MaintenanceForecast,
    NodeNight,
    NodeResult,
    Stage,
    StepSpan,
    format_minutes,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, format_time_of_day
from hvgui.cluster.values.units import format_seconds, in_seconds, one_line
from hvgui.exchange.reports.chart_marks import (
    ChartBox,
    ChartColor,
    ChartMark,
    ChartPath,
    ChartSpot,
    MarkDrawing,
    Measure,
    NightScale,
    Point,
    hatching,
)

CHART_COLORS = {
    NightStep.DRAIN.value: ("#1f5fbf", "#4a8cec"),
    NightStep.INSTALL.value: ("#8fb5ee", "#b3d0fb"),
    NightStep.RESTART.value: ("#5f6a7d", "#8b95a6"),
    NightStep.REPAIR.value: ("#8a4fa8", "#bd8ad8"),
    NightStep.MOVE_BACK.value: ("#e3edfc", "#1f3350"),
    "memory": ("#dbe5f5", "#22334b"),
}
"""Each color for a light and for a dark background. Steps of similar lightness also differ in their pattern."""

_GAP = 8.0
_INSET = 4.0
"""The margin at both sides, for the frame around a selected row."""
TICK_MINUTES = (1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880)
_MIN_STEP_WIDTH = 3.0
_MIN_TURN_WIDTH = 30.0
"""If a node's steps usually get less than this on the time axis, they are repeated at a larger scale."""
_MAX_WINDOW_RATIO = 3
"""A window that is more than this many times as long as the night is cut off."""
_MAX_ROWS_WITHOUT_GUIDES = 12
"""More rows get lines that lead the eye from a name to its bar, and a second axis below them."""
_BAND_FILLS = {Rating.GOOD: Ink.GREEN_BAND, Rating.WARNING: Ink.AMBER_BAND, Rating.BAD: Ink.RED_BAND}


@dataclass(frozen=True)
class NightChart:
    """Everything that is drawn, from back to front."""

    width: float
    height: float
    marks: tuple[ChartMark, ...]
    spots: tuple[tuple[ChartSpot, ...], ...]
    """By row. The first of a row covers it, and the others are its parts from left to right."""
    scale: NightScale
    top: float
    bottom: float
    """With `top`, the extent of the lines that mark a moment."""
    summary: str
    """The chart in words."""


class _LevelSegment(NamedTuple):
    """A stretch of the line of the fullest node's memory, from pixel to pixel."""

    left: float
    right: float
    level: FullestNode


def night_chart(
    forecast: MaintenanceForecast,
    width: float,
    measure: Measure,
    line_height: float,
    actual: Sequence[NodeNight] = (),
) -> NightChart:
    """Lay out the chart for a width and a font. `actual` is what really happened, by the names of the nodes."""
    return next(filter(None, night_chart_in_steps(forecast, width, measure, line_height, actual)))


def night_chart_in_steps(
    forecast: MaintenanceForecast, width: float, measure: Measure, line_height: float, actual: Sequence[NodeNight] = ()
) -> Iterator[NightChart | None]:
    """Yield None after each node, and then the chart. With many nodes, the window does other things in between."""
    return _ChartBuilder(forecast, width, measure, line_height, actual).steps()


def step_edges(steps: Sequence[StepSpan], scale: NightScale) -> list[Point]:
    """Return the left and right edge of each step. Short steps take space from their neighbors to stay visible."""
    first = scale.x(steps[0].start_ns)
    last = scale.x(max(span.end_ns for span in steps))
    min_width = max(1.0, min(_MIN_STEP_WIDTH, (last - first) / len(steps)))
    # First push steps to the right to give each its minimum width, then pull them back to end where the last one does.
    forward = []
    x = first
    for span in steps:
        left = max(x, scale.x(span.start_ns))
        x = max(left + min_width, scale.x(span.end_ns))
        forward.append((left, x))
    edges = []
    x = max(last, first + min_width * len(steps))
    for left, wanted in reversed(forward):
        right = min(x, wanted)
        x = min(left, right - min_width)
        edges.append((x, right))
    return edges[::-1]


def visible_stretches(can_lose: Sequence[CanLose], scale: NightScale) -> list[CanLose]:
    """Join equal neighbors. A stretch that is too short to see is absorbed by a worse one, never by a better one."""
    joined: list[CanLose] = []
    for stretch in can_lose:
        if stretch.start_ns >= scale.end_ns or stretch.end_ns <= scale.start_ns:
            continue
        if joined and joined[-1].end_ns >= stretch.start_ns:
            last = joined[-1]
            is_short = scale.x(stretch.end_ns) - scale.x(stretch.start_ns) < _MIN_STEP_WIDTH
            is_same = (last.label, last.rating) == (stretch.label, stretch.rating)
            if is_same or (is_short and _severity(last) > _severity(stretch)):
                joined[-1] = replace(last, end_ns=stretch.end_ns)
                continue
        joined.append(stretch)
    return joined


def _band_legend_of(stretch: CanLose) -> str:
    if stretch.nodes is None:
        return "Unknown"
    if stretch.nodes == 0:
        return "Can't lose a node"
    if stretch.rating is Rating.GOOD:
        return "Can lose a node"
    return "Can, with side effects"


def _severity(stretch: CanLose) -> tuple[int, int]:
    return stretch.rating.rank, -(stretch.nodes or 0)


def _end_of(row: NodeNight) -> int:
    return max(span.end_ns for span in row.steps)


def _row_height_in_lines(row_count: int) -> float:
    """Return the height of a node's row in lines of text. The more nodes there are, the closer they move together."""
    if row_count <= 6:
        return 2.4
    if row_count <= 12:
        return 1.85
    if row_count <= 24:
        return 1.4
    return 0.95


class ChartDrawing(MarkDrawing):
    """The base of the charts that show the steps of a night, which draws each step in its color and pattern."""

    def _add_step(self, step: NightStep, box: ChartBox) -> None:
        """Draw a step with the pattern that tells it from the others without color."""
        box = box._replace(fill=step.value, radius=min(2.0, box.width / 4))
        if step is NightStep.MOVE_BACK:
            inside = ChartBox(box.x + 0.5, box.y + 0.5, max(0.1, box.width - 1), box.height - 1)
            box = inside._replace(fill=box.fill, edge=NightStep.DRAIN.value, radius=box.radius)
        self._marks.append(box)
        if step is NightStep.REPAIR and box.width > _MIN_STEP_WIDTH:
            self._marks.append(ChartPath(list(hatching(box, 7.0)), Ink.BASE, width=0.9))
        elif step is NightStep.RESTART and box.width > _MIN_STEP_WIDTH:
            count = max(1, int(box.width / 6))
            size = min(2.5, box.height / 3)
            y = box.y + box.height / 2
            dot_xs = (box.x + box.width * (number + 0.5) / count for number in range(count))
            self._marks.append(
                ChartPath([[(x - size / 2, y), (x + size / 2, y)] for x in dot_xs], Ink.BASE, width=size)
            )


class _ChartBuilder(ChartDrawing):
    """Adds the parts of the chart from top to bottom."""

    def __init__(
        self, forecast: MaintenanceForecast, width: float, measure: Measure, line: float, actual: Sequence[NodeNight]
    ) -> None:
        super().__init__(measure, line)
        self._forecast = forecast
        self._night = forecast.night
        self._clock = forecast.clock
        self._width = width - _INSET
        names = {row.name.casefold() for row in forecast.night.nodes}
        self._actual = {row.name.casefold(): row for row in actual if row.steps and row.name.casefold() in names}
        self._spots: list[tuple[ChartSpot, ...]] = []
        self._band_legend: dict[str, CanLose] = {}
        """The legend of the band."""
        self._y = 0.0
        self._simulated_count = sum(bool(row.steps) for row in forecast.night.nodes)
        self._is_unfinished = Stage.FIRST_RUN not in forecast.stages
        """Whether the first run is unfinished.

        Then only the nodes that have been simulated are drawn, and no verdict on the night.
        """
        self._enlarged: NightScale | None = None
        self._scale = self._time_scale()

    def steps(self) -> Iterator[NightChart | None]:
        ticks = self._ticks()
        self._add_axis(ticks, self._add_headings())
        top = self._y
        self._y += 4
        is_long = len(self._night.nodes) > _MAX_ROWS_WITHOUT_GUIDES
        for number, row in enumerate(self._night.nodes):
            if is_long and number and number % 4 == 0:
                self._marks.append(
                    ChartPath([[(x, self._y - 0.5) for x in (_INSET, self._width)]], Ink.BORDER, width=0.7)
                )
            self._add_node(row)
            yield None
        self._y += 4
        if not self._is_unfinished:
            self._add_end()
            self._add_can_lose()
            self._add_fullest()
        bottom = self._y
        if is_long:
            self._add_axis(ticks)
        behind: list[ChartMark] = [
            *self._overrun(top, bottom),
            ChartPath(self._verticals([x for x, _ in ticks], top, bottom), Ink.BORDER),
        ]
        if self._forecast.end_ns <= self._scale.end_ns:
            runs = self._verticals([self._scale.x(self._forecast.end_ns)], top, bottom)
            self._marks.append(ChartPath(runs, self._window_color(), width=1.5, is_dashed=True))
        self._add_legend()
        marks: tuple[ChartMark, ...] = (*behind, *self._marks)
        yield NightChart(
            self._width + _INSET, self._y, marks, tuple(self._spots), self._scale, top, bottom, self._summary()
        )

    # The time axis

    def _time_scale(self) -> NightScale:
        """Fit the axis between the names and the labels of the rows, and make room for enlarged steps if needed."""
        forecast = self._forecast
        rows = self._night.nodes
        start_ns = self._forecast.start_ns
        begun = [row for row in (*rows, *self._actual.values()) if row.steps]
        last_ns = max(self._night.end_ns, *(forecast.outer_range_ns or (0,)), *map(_end_of, begun))
        if self._is_unfinished:  # Leave room for the other nodes, so that the bars stay nearly where they are.
            last_ns = start_ns + (last_ns - start_ns) * len(rows) // max(1, self._simulated_count)
        end_ns = max(last_ns, forecast.end_ns)
        if 0 < (last_ns - start_ns) * _MAX_WINDOW_RATIO < end_ns - start_ns:
            end_ns = min(end_ns, start_ns + max(2 * MINUTE_NS, (last_ns - start_ns) * 5 // 4))
        widest = max((self._measure(one_line(row.name), True) for row in rows), default=0.0)
        left = round(max(self._measure("Fullest node", False), min(widest, self._width * 0.24)) + _INSET + 1.5 * _GAP)
        scale = NightScale(start_ns, end_ns, left, self._width - self._measure("00:00", False) / 2 - 2)
        labels = [(row, self._measure(self._label(row)[0], False) + self._label_gap(row)) for row in rows if row.steps]
        usual_ns: float = end_ns
        if begun:
            usual_ns = median(_end_of(row) - row.steps[0].start_ns for row in begun)
        panel = self._measure("Steps, enlarged", False) + 3 * _GAP
        panel_left = self._width - panel - max((room for _, room in labels), default=0.0)
        has_several = len(rows if self._is_unfinished else labels) > 1
        is_crowded = has_several and scale.x(start_ns + round(usual_ns)) - left < _MIN_TURN_WIDTH
        if is_crowded and panel_left - left > 2 * panel:
            longest_ns = max(_end_of(row) - row.steps[0].start_ns for row in begun)
            self._enlarged = NightScale(0, longest_ns, panel_left, panel_left + panel)
            return scale._replace(right=panel_left - 3 * _GAP)
        for row, room in labels:
            share = max(1, self._bars_end_ns(row) - start_ns) / (end_ns - start_ns)
            scale = scale._replace(right=min(scale.right, left + max(_GAP, self._width - room - left - 1) / share))
        return scale

    def _ticks(self) -> list[tuple[float, str]]:
        """Return the position and the label of round clock times, as close together as the labels allow."""
        scale = self._scale
        has_days = scale.end_ns - scale.start_ns >= DAY_NS
        format_tick = self._forecast.calendar.weekday_and_time if has_days else format_time_of_day
        needed = self._measure("Wed 00:00" if has_days else "00:00", False) + 3 * _GAP
        least_ns = needed * (scale.end_ns - scale.start_ns) / max(1.0, scale.right - scale.left)
        fitting = (minutes * MINUTE_NS for minutes in TICK_MINUTES if minutes * MINUTE_NS >= least_ns)
        step_ns = next(fitting, (int(least_ns // DAY_NS) + 1) * DAY_NS)
        moments = range(-(-scale.start_ns // step_ns) * step_ns, scale.end_ns + 1, step_ns)
        later = [
            (scale.x(time_ns), format_tick(time_ns))
            for time_ns in moments
            if scale.x(time_ns) - scale.left >= needed - 2 * _GAP
        ]
        return [(scale.left, format_tick(scale.start_ns)), *later]

    def _add_headings(self) -> tuple[float, float]:
        """Write the end of the window into the line of the axis, and return the edges of that caption."""
        scale = self._scale
        end_ns = self._forecast.end_ns
        y = self._line / 2 + 2
        text = f"Window ends {self._clock(end_ns)}" + (" →" if end_ns > scale.end_ns else "")
        half = self._measure(text, False) / 2
        limit = self._width if self._enlarged is None else self._enlarged.left - 2.5 * _GAP
        x = max(half, min(scale.x(end_ns), limit - half))
        color = self._window_color()
        self._write(x, y, text, Ink.TEXT if color is Ink.MUTED else color, anchor="middle")
        if self._enlarged is not None:
            self._write(self._enlarged.left, y, "Steps, enlarged")
        return x - half, x + half

    def _add_axis(self, ticks: Sequence[tuple[float, str]], taken: tuple[float, float] | None = None) -> None:
        right = self._width
        if taken is not None and self._enlarged is not None:
            right = self._enlarged.left - _GAP
        for x, text in ticks:
            half = self._measure(text, False) / 2
            inside = min(x, right - half)
            if taken is None or not taken[0] - 1.5 * _GAP - half < inside < taken[1] + 1.5 * _GAP + half:
                self._write(inside, self._y + self._line / 2 + 2, text, anchor="middle")
        self._y += self._line + 4

    def _window_color(self) -> Tone:
        return Rating.BAD if self._night.end_ns > self._forecast.end_ns else Ink.MUTED

    def _overrun(self, top: float, bottom: float) -> Iterator[ChartBox]:
        """Shade the time after the window: in red up to the end of this run, in amber up to the latest of all."""
        x = self._scale.x(self._forecast.end_ns)
        _, latest_ns = self._forecast.outer_range_ns or (0, 0)
        for end_ns, fill in ((latest_ns, Ink.AMBER_BAND), (self._night.end_ns, Ink.RED_BAND)):
            if end_ns > self._forecast.end_ns:
                yield ChartBox(x, top, self._scale.x(end_ns) - x, bottom - top, fill)

    # A row for each node

    def _add_node(self, row: NodeNight) -> None:
        count = len(self._night.nodes)
        real = self._actual.get(row.name.casefold())
        pitch = round(self._line * _row_height_in_lines(count))
        height = round(pitch * 0.74)
        thin = max(3, round(height / 3.5)) if self._actual else 0
        if thin and count > 24:
            height -= 2  # Taller rows would be too small to read once they're shrunk to a printed page.
        elif thin:
            pitch += thin + 1
        top = self._y + (pitch - height - thin) // 2
        middle = top + height / 2
        name = self._elided(one_line(row.name), self._scale.left - _GAP - _INSET)
        self._write(_INSET, middle, name, Ink.TEXT if row.steps else Ink.MUTED, is_bold=True)
        spots = [ChartSpot(ChartBox(0, self._y, self._width + _INSET, pitch), self._node_text(row, real), row.name)]
        text, color = self._label(row)
        if real is not None:
            self._add_bars(real, top + height + 1, thin)
        if row.steps:
            boxes = self._add_bars(row, top, height)
            spots += [
                ChartSpot(box, self._step_text(row, span, real), row.name)
                for span, box in zip(row.steps, boxes, strict=True)
            ]
            if self._enlarged is None:
                x = max(boxes[-1].x + boxes[-1].width, self._scale.x(self._bars_end_ns(row)))
            else:
                x = self._enlarged.right
            self._write(x + self._label_gap(row), middle, text, color)
            if row.result is NodeResult.FAILED:
                self._add_cross(self._scale.x(_end_of(row)) + _GAP, middle)
        elif not self._is_unfinished or row is next(other for other in self._night.nodes if not other.steps):
            x = self._scale.x(self._night.end_ns)
            self._write_beside(x, x, middle, (text,), color)
        self._spots.append(tuple(spots))
        self._y += pitch

    def _add_bars(self, row: NodeNight, top: float, height: float) -> list[ChartBox]:
        """Draw the steps of a node, and return their boxes: the enlarged ones if there are any."""
        scales = [self._scale]
        if self._enlarged is not None:
            start_ns = row.steps[0].start_ns
            scales.append(self._enlarged._replace(start_ns=start_ns, end_ns=start_ns + self._enlarged.end_ns))
        for scale in scales:
            boxes = [ChartBox(left, top, right - left, height) for left, right in step_edges(row.steps, scale)]
            # A line bridges the time in which a node waits for the others of its batch.
            waits = [(a.x + a.width, b.x) for a, b in pairwise(boxes) if b.x - a.x - a.width > 1]
            if waits:
                self._marks.append(ChartPath([[(x, top + height / 2) for x in wait] for wait in waits], Ink.MUTED))
            for span, box in zip(row.steps, boxes, strict=True):
                gap = 1 if box.width >= _MIN_STEP_WIDTH else 0
                self._add_step(span.step, box._replace(width=box.width - gap))
        return boxes

    def _add_cross(self, x: float, y: float) -> None:
        runs = [[(x - 4, y - slope), (x + 4, y + slope)] for slope in (4, -4)]
        self._marks.append(ChartPath(runs, Rating.BAD, width=2.0))

    def _bars_end_ns(self, row: NodeNight) -> int:
        return max(_end_of(row), _end_of(self._actual.get(row.name.casefold(), row)))

    def _label_gap(self, row: NodeNight) -> float:
        if row.result is NodeResult.FAILED and self._enlarged is None:
            return 2.25 * _GAP
        return _GAP

    def _label(self, row: NodeNight) -> tuple[str, Tone]:
        """Return the text after a node's steps, and its color."""
        if row.result is NodeResult.FAILED:
            return "Stops here", Rating.BAD
        if row.steps:
            return self._duration_label(row)
        if self._is_unfinished:
            return "Not simulated yet", Ink.MUTED
        if row.result is NodeResult.NOT_REACHED:
            return "Not reached", Ink.MUTED
        return "No steps", Ink.MUTED

    def _duration_label(self, row: NodeNight) -> tuple[str, Tone]:
        duration = format_minutes(row.seconds)
        real = self._actual.get(row.name.casefold())
        if real is not None and real.result is NodeResult.FAILED:
            return f"{duration}, actually failed", Rating.BAD
        if real is not None and real.result is NodeResult.DONE and self._width > 36 * self._line:
            return f"{duration}, actual {format_minutes(real.seconds)}", Ink.MUTED
        if row.result is not NodeResult.DONE:
            return f"{duration}, not finished", Ink.MUTED
        return duration, Ink.MUTED

    def _times(self, start_ns: int, end_ns: int) -> str:
        first = self._clock(start_ns)
        last = self._clock(end_ns)
        span = first if first == last else f"{first} to {last}"
        return f"{span} ({format_seconds(in_seconds(end_ns - start_ns))})"

    def _node_text(self, row: NodeNight, real: NodeNight | None) -> str:
        if row.steps:
            summary = self._times(row.steps[0].start_ns, _end_of(row))
        else:
            summary, _ = self._label(row)
        lines = [f"{row.name}: {summary}"]
        lines += [
            f"{step.title}: {format_seconds(row.seconds_of(step))}"
            for step in dict.fromkeys(span.step for span in row.steps)
        ]
        if row.vms_interrupted:
            lines.append(f"VMs interrupted: {row.vms_interrupted:,}")
        if real is not None:
            ending = {NodeResult.DONE: "", NodeResult.FAILED: ", then it failed"}.get(real.result, ", incomplete")
            lines.append(f"Actual: {self._times(real.steps[0].start_ns, _end_of(real))}{ending}")
        if row.result is not NodeResult.DONE and self._night.stopped:
            lines.append(self._night.stopped)
        return "\n".join(lines)

    def _step_text(self, row: NodeNight, span: StepSpan, real: NodeNight | None) -> str:
        lines = [f"{row.name}: {span.step.title}", self._times(span.start_ns, span.end_ns)]
        if span.step is NightStep.DRAIN:
            lines.append(f"VMs moved: {row.vms_moved:,}")
        if real is not None:
            lines += [
                f"Actual: {self._times(actual.start_ns, actual.end_ns)}"
                for actual in real.steps
                if actual.step is span.step
            ]
        if row.result is NodeResult.FAILED and span is row.steps[-1]:
            lines.append(self._night.stopped)
        return "\n".join(lines)

    # The rows below the nodes

    def _begin_row(self, title: str, height: float, text: str, parts: Sequence[ChartSpot] = ()) -> float:
        """Add the title and the spots of a row, and return its vertical center."""
        self._spots.append((ChartSpot(ChartBox(0, self._y, self._width + _INSET, height), text), *parts))
        self._y += height
        self._write(_INSET, self._y - height / 2, title)
        return self._y - height / 2

    def _add_end(self) -> None:
        """Draw the end of this run on the range of all runs."""
        forecast = self._forecast
        night = self._night
        x = self._scale.x(self._night.end_ns)
        y = self._begin_row("End", round(1.7 * self._line), forecast.verdict)
        first = last = x
        if forecast.outer_range_ns is not None:
            first, last = map(self._scale.x, forecast.outer_range_ns)
        if last > first:
            ends = [[(edge, y - 5), (edge, y + 5)] for edge in (first, last)]
            self._marks.append(ChartPath([[(first, y), (last, y)], *ends], Ink.TEXT, width=1.5))
        color = Rating.BAD if night.stopped or night.end_ns > forecast.end_ns else Ink.TEXT
        if night.stopped:
            self._add_cross(x, y)
        else:
            self._marks.append(ChartPath([[(x - 5, y), (x, y - 5), (x + 5, y), (x, y + 5)]], fill=color))
        self._write_beside(min(first, x - 5), max(last, x + 5), y, self._end_texts(), color)

    def _end_texts(self) -> tuple[str, ...]:
        """Return the caption of the end, and shorter ones."""
        forecast = self._forecast
        night = self._night
        end = self._clock(self._night.end_ns)
        if night.stopped:
            if night.end_ns > night.start_ns:
                return (f"Stops at {end}", end)
            return ("Can't start",)
        head = end
        if night.end_ns > forecast.end_ns:
            minutes = night.end_ns // MINUTE_NS - forecast.end_ns // MINUTE_NS
            head += f", {format_minutes(60 * minutes)} late" if minutes else ", just too late"
        return self._texts_with_range(head, end)

    def _texts_with_range(self, head: str, end: str) -> tuple[str, ...]:
        """Return the captions of a night that doesn't stop, the longest first, with what the other runs add."""
        forecast = self._forecast
        night = self._night
        stops = sum(bool(run.stopped) for run in forecast.other_runs)
        if forecast.outer_range_ns is None and not stops:
            if Stage.RANGE in forecast.stages:
                return (head, end)
            return (f"{head} (range not known yet)", head, end)
        first, last = map(self._clock, forecast.outer_range_ns or (night.end_ns, night.end_ns))
        spread = "the same" if first == last else f"{first} to {last}"
        if stops:
            stopping = f"{stops} of {forecast.runs} runs {'stops' if stops == 1 else 'stop'}"
            texts = (f"{head} ({stopping})", stopping, end)
            if first == last:
                return texts
            return (f"{head} ({spread}; {stopping})", *texts)
        if forecast.depends_on_speed:
            return f"{head} ({spread}, depending on the speed)", f"{head} ({spread})", head, end
        return f"{head} ({spread} in {forecast.runs} runs)", f"{head} ({spread})", head, end

    def _add_can_lose(self) -> None:
        scale = self._scale
        forecast = self._forecast
        top = self._y + 4
        height = round(1.55 * self._line)

        def box_of(stretch: CanLose) -> ChartBox:
            left = scale.x(stretch.start_ns)
            return ChartBox(left, top, max(2.0, scale.x(stretch.end_ns) - left), height)

        parts = []
        for stretch in forecast.can_lose:
            if stretch.start_ns < scale.end_ns:
                tip = f"Can lose: {stretch.label}\n{self._times(stretch.start_ns, stretch.end_ns)}\n{stretch.why}"
                parts.append(ChartSpot(box_of(stretch), tip.strip()))
        y = self._begin_row("Can lose", height + 8, self._can_lose_text(), parts)
        missing = "unknown" if Stage.RISKS in forecast.stages else "not known yet"
        nothing_known = CanLose(scale.start_ns, scale.end_ns, None, missing, Rating.UNKNOWN)
        stretches = visible_stretches(forecast.can_lose or (nothing_known,), scale)
        # Parts of about the same width shouldn't alternate between words and digits, so only wide ones get words.
        words_from = 2 * self._measure("0 nodes", True)
        for stretch in sorted(stretches, key=_severity):
            box = box_of(stretch)
            short = "?" if stretch.nodes is None else str(stretch.nodes)
            texts = (stretch.label, short) if box.width >= words_from else (short,)
            is_known = stretch.nodes is not None
            text = next((text for text in texts if self._measure(text, is_known) + _GAP <= box.width), "")
            self._add_stretch(stretch, box, self._measure(text, is_known) if text else 0.0)
            if text:
                self._write(box.x + box.width / 2, y, text, stretch.rating, is_bold=is_known, anchor="middle")
            if is_known or text != stretch.label:
                self._band_legend[_band_legend_of(stretch)] = stretch

    def _add_stretch(self, stretch: CanLose, box: ChartBox, caption_width: float = 0.0) -> None:
        """Draw a part of the band: dashed if it's unknown, and hatched beside its caption if nothing may fail."""
        color = stretch.rating
        fill = _BAND_FILLS.get(stretch.rating, Ink.BASE)
        inside = ChartBox(box.x + 0.5, box.y + 0.5, box.width - 1, box.height - 1)
        self._marks.append(
            inside._replace(fill=fill, edge=color, radius=min(3.0, box.width / 4), is_dashed=stretch.nodes is None)
        )
        if stretch.nodes == 0:
            parts = [inside]
            if caption_width:
                side = (inside.width - caption_width - _GAP) / 2
                parts = [inside._replace(x=x, width=side) for x in (inside.x, inside.x + inside.width - side)]
            runs = [run for part in parts if part.width > 2 for run in hatching(part, 7.0)]
            self._marks.append(ChartPath(runs, color, width=0.6))

    def _can_lose_text(self) -> str:
        stretches = self._forecast.can_lose
        if not stretches:
            state = "is unknown" if Stage.RISKS in self._forecast.stages else "isn't known yet"
            return f"What the cluster can lose {state}."
        worst = max(stretches, key=_severity)
        return f"Can lose at worst: {worst.label}, from {self._clock(worst.start_ns)}. {worst.why}".strip()

    def _add_fullest(self) -> None:
        """Draw the memory use of the fullest node over time, with its peak as a caption."""
        scale = self._scale
        night = self._night
        if not night.fullest:
            return
        peak = max(night.fullest, key=lambda level: level.share)
        color = Rating.BAD if peak.share > 1 else Ink.MUTED
        text = f"Maximum {peak.share:.0%} of memory"
        room = scale.right - self._measure(text, False)
        self._write(
            max(0.0, min(max(scale.left + 4, scale.x(peak.time_ns)), room)), self._y + self._line / 2 + 2, text, color
        )
        self._y += self._line + 4
        top = self._y
        height = round(2.7 * self._line)
        right = scale.x(max(night.end_ns, self._forecast.end_ns))
        spots = []
        edges = [*(scale.x(level.time_ns) for level in night.fullest), right]
        for description, group in groupby(self._levels(edges, 12.0), key=lambda part: self._fullest_text(part.level)):
            first, *others = group
            last = others[-1] if others else first
            box = ChartBox(first.left, top, last.right - first.left, height)
            spots.append(ChartSpot(box, f"{self._clock(max(first.level.time_ns, scale.start_ns))}: {description}"))
        self._begin_row(
            "Fullest node", height, f"At worst ({self._clock(peak.time_ns)}), {self._fullest_text(peak)}", spots
        )
        full = max(1.0, peak.share)
        bottom = top + height
        line = []
        for left, end, level in self._levels(edges, 1.5):
            y = bottom - height * level.share / full
            line += [(left, y), (end, y)]
        self._marks.append(ChartPath([[(line[0][0], bottom), *line, (right, bottom)]], fill="memory"))
        limit = round(bottom - height / full) + 0.5
        self._marks.append(ChartPath([[(scale.left, limit), (right, limit)]], Ink.BORDER))
        self._marks.append(ChartPath([line], Ink.ACCENT, width=1.5))
        self._write(scale.left - 4, limit, "100%", anchor="end")

    def _levels(self, edges: Sequence[float], min_width: float) -> list[_LevelSegment]:
        """Return a segment for each level of memory. Of those closer than `min_width` pixels, the highest counts.

        `edges`: where each level begins, and where the last one ends.
        """
        starts: list[tuple[float, FullestNode]] = []
        right = edges[-1]
        for level, (begin, end) in zip(self._night.fullest, pairwise(edges), strict=True):
            x = begin
            if starts and x - starts[-1][0] < min_width:
                left, before = starts[-1]
                starts[-1] = (left, level if level.share > before.share else before)
                x = left + min_width
                if starts[-1][1] is level or end <= x:
                    continue
            starts.append((x, level))
        ends = [*(x for x, _ in starts[1:]), right]
        return [_LevelSegment(x, end, level) for (x, level), end in zip(starts, ends, strict=True)]

    def _fullest_text(self, level: FullestNode) -> str:
        name = next((row.name for row in self._night.nodes if row.node == level.node), "a node outside the plan")
        return f"{name} uses {level.share:.0%} of its memory for VMs."

    def _add_legend(self) -> None:
        used = {span.step for row in (*self._night.nodes, *self._actual.values()) for span in row.steps}
        entries: list[tuple[NightStep | CanLose | None, str]] = [
            (step, step.title) for step in NightStep if step in used
        ]
        if self._actual:
            entries.append((None, "Actual"))
        entries += [(stretch, text) for text, stretch in self._band_legend.items()]
        size = round(0.85 * self._line)
        widths = [1.4 * size + 5 + self._measure(text, False) for _, text in entries]
        fits = sum(widths) + 2 * _GAP * (len(widths) - 1) <= self._width - self._scale.left
        x = left = self._scale.left if fits else _INSET
        self._y += 1.25 * _GAP
        for (key, text), width in zip(entries, widths, strict=True):
            if x > left and x + width > self._width:
                x = left
                self._y = self._y + self._line + 4
            box = ChartBox(round(x), round(self._y + (self._line - size) / 2), round(1.4 * size), size)
            if isinstance(key, NightStep):
                self._add_step(key, box)
            elif key is not None:
                self._add_stretch(key, box)
            else:
                self._marks.append(box._replace(height=size - 5, fill=Ink.BORDER, radius=1.0))
                self._marks.append(box._replace(y=box.y + size - 4, height=4, fill=NightStep.DRAIN.value, radius=1.0))
            self._write(box.x + box.width + 5, self._y + self._line / 2, text)
            x += width + 2 * _GAP
        if entries:
            self._y += self._line + 2

    def _summary(self) -> str:
        rows = [row[0].text.partition("\n")[0] for row in self._spots]
        count = len(self._night.nodes)
        if self._is_unfinished and self._simulated_count == count:
            return "Unfinished: the night is still being checked."
        if self._is_unfinished:
            return f"Unfinished: {self._simulated_count:,} of {count:,} nodes have been simulated."
        return " ".join((*rows[count:], *(f"{text}." for text in rows[:count])))

    # Captions

    def _write_beside(self, left: float, right: float, y: float, texts: Sequence[str], color: ChartColor) -> None:
        """Write the first of the texts that fits to the right or to the left of something."""
        after = self._width - right - _GAP
        before = left - _GAP - self._scale.left
        text = next((text for text in texts if self._measure(text, False) <= max(after, before)), texts[-1])
        if self._measure(text, False) <= after:
            self._write(right + _GAP, y, text, color)
        else:
            self._write(left - _GAP, y, text, color, anchor="end")
