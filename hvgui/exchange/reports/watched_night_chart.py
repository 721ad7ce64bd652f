"""Lays out the chart of a watched night: what was measured and what is forecast, above what was planned."""

from collections.abc import Sequence

from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.results.watched_night import Turn, WatchedNight
from hvgui.cluster.results.watched_night_text import (
    clock_time,
    doubts_about,
    minutes_between,
    state_clause,
    updates_phrase,
)
from hvgui.cluster.results.watched_night_times import (
    STEP_ORDER,
    MomentOf,
    TimedStep,
    measured_steps,
    outlook_of,
    planned_steps,
)
from hvgui.cluster.values.units import one_line
from hvgui.exchange.reports.chart_marks import ChartBox, ChartMark, ChartPath, ChartSpot, Measure, NightScale
from hvgui.exchange.reports.maintenance_chart import TICK_MINUTES, ChartDrawing, NightChart

NS_PER_MS = 1_000_000
_MINUTE_MS = 60_000
_GAP = 8.0
_MIN_STEP_WIDTH = 2.0
_PLAN_HEIGHT = 4
_MAX_WINDOW_RATIO = 2
"""A window that is more than this many times as long as the night is cut off."""
_MAX_TALL_ROWS = 6


def watched_night_chart(
    night: WatchedNight, now_ms: int, moment: MomentOf, width: float, measure: Measure, line_height: float
) -> NightChart:
    """Lay out the chart for a width and a font. Its scale is the recording's clock in nanoseconds."""
    return _ChartBuilder(night, now_ms, moment, width, measure, line_height).chart()


class _ChartBuilder(ChartDrawing):
    """Adds the axis, a row for each node, and the legend."""

    def __init__(
        self, night: WatchedNight, now_ms: int, moment: MomentOf, width: float, measure: Measure, line: float
    ) -> None:
        super().__init__(measure, line)
        self._night = night
        self._now_ms = now_ms
        self._moment = moment
        self._width = width - _GAP
        self._outlook = outlook_of(night, now_ms)
        self._spots: list[tuple[ChartSpot, ...]] = []
        self._drawn_steps: set[NightStep] = set()
        plan = night.plan
        length_ms = max(plan.end_ms, self._outlook.end_ms, plan.time_ms + _MINUTE_MS) - plan.time_ms
        end_ms = plan.time_ms + length_ms * 21 // 20
        if plan.window_end_ms <= plan.time_ms + _MAX_WINDOW_RATIO * length_ms:
            end_ms = max(end_ms, plan.window_end_ms)
        widest = max(measure(one_line(turn.node), True) for turn in night.turns)
        left = round(min(widest, width * 0.24) + line + 3 * _GAP)
        self._scale = NightScale(plan.time_ms * NS_PER_MS, end_ms * NS_PER_MS, left, self._width - _GAP)

    def chart(self) -> NightChart:
        ticks = self._add_axis()
        # The mark Now has its own line below the axis.
        top = y = (2 if self._night.end is None else 1) * (self._line + 4)
        pitch = round(self._line * (3.0 if len(self._night.turns) <= _MAX_TALL_ROWS else 1.9))
        for turn in self._night.turns:
            self._add_node(turn, y, pitch)
            y += pitch
        grid = ChartPath(self._verticals(ticks, top, y), Ink.BORDER)
        window_end_ms = self._night.plan.window_end_ms
        if window_end_ms * NS_PER_MS <= self._scale.end_ns:
            runs = self._verticals([self._x(window_end_ms)], top, y)
            self._marks.append(ChartPath(runs, self._window_color(), width=1.5, is_dashed=True))
        height = self._add_legend(y + _GAP)
        marks: tuple[ChartMark, ...] = (grid, *self._marks)
        summary = " ".join(row[0].text.partition("\n")[0] for row in self._spots)
        return NightChart(self._width + _GAP, height, marks, tuple(self._spots), self._scale, top, y, summary)

    def _x(self, time_ms: int) -> float:
        return self._scale.x(time_ms * NS_PER_MS)

    def _clock(self, time_ms: int) -> str:
        return clock_time(self._moment, time_ms)

    def _window_color(self) -> Tone:
        return Rating.BAD if self._outlook.end_ms > self._night.plan.window_end_ms else Ink.TEXT

    def _add_axis(self) -> list[float]:
        """Write round clock times and the window's end, and return where the former are."""
        scale = self._scale
        plan = self._night.plan
        y = self._line / 2 + 2
        end_ms = scale.end_ns // NS_PER_MS
        text = f"Window ends {self._clock(plan.window_end_ms)}" + (" →" if plan.window_end_ms > end_ms else "")
        half = self._measure(text, False) / 2
        middle = max(half, min(self._x(plan.window_end_ms), self._width - half))
        self._write(middle, y, text, self._window_color(), anchor="middle")
        room = self._measure("00:00", False) + 4 * _GAP
        least_ms = room * (end_ms - plan.time_ms) / (scale.right - scale.left)
        step_ms = _MINUTE_MS * next(
            (count for count in TICK_MINUTES if count * _MINUTE_MS >= least_ms), TICK_MINUTES[-1]
        )
        start = self._moment(plan.time_ms)
        since_midnight_ms = (start - start.replace(hour=0, minute=0, second=0, microsecond=0)).total_seconds() * 1000
        ticks_ms = range(plan.time_ms + -round(since_midnight_ms) % step_ms, end_ms, step_ms)
        for time_ms in ticks_ms:
            if abs(self._x(time_ms) - middle) > half + room / 2 - _GAP:
                self._write(self._x(time_ms), y, self._clock(time_ms), anchor="middle")
        return list(map(self._x, ticks_ms))

    def _add_node(self, turn: Turn, top: float, pitch: float) -> None:
        height = round(pitch / 2)
        y = top + (pitch - height - _PLAN_HEIGHT - 3) // 2
        middle = y + height / 2
        self._add_sign(turn, middle)
        name_x = self._line + _GAP
        name = self._elided(one_line(turn.node), self._scale.left - name_x - _GAP)
        self._write(name_x, middle, name, Ink.TEXT, is_bold=True)
        planned = planned_steps(self._night.plan, turn.node)
        lines = [f"{state_clause(turn) if turn.began_ms else f'{turn.node} is not begun'}."]
        if planned:
            whole = TimedStep(planned[0].step, planned[0].start_ms, planned[-1].end_ms)
            self._marks.append(self._box(whole, y + height + 3, _PLAN_HEIGHT)._replace(fill=Ink.BORDER, radius=2.0))
            lines.append(f"Planned: {self._times(whole)}")
        spots = [ChartSpot(ChartBox(0, top, self._width + _GAP, pitch), "\n".join(lines), turn.node)]
        for step in measured_steps(self._night, turn, self._now_ms):
            box = self._box(step, y, height)
            self._add_step(step.step, box)
            spots.append(self._spot(turn, step, box, "So far" if step.is_open else "Measured"))
        for step in self._outlook.steps.get(turn.node, ()):
            box = self._box(step, y, height)
            self._add_forecast(box)
            spots.append(self._spot(turn, step, box, "Forecast"))
        self._add_label(turn, [spot.box for spot in spots[1:]], middle)
        self._spots.append(tuple(spots))

    def _add_sign(self, turn: Turn, y: float) -> None:
        size = round(0.75 * self._line)
        color: Tone = Rating.IN_PROGRESS if turn.is_in_progress else Ink.MUTED
        if turn.done_ms is not None:
            color = Rating.WARNING if doubts_about(self._night, turn) else Rating.GOOD
        self._marks.append(ChartBox(2, y - size / 2, size, size, color if turn.is_in_progress else "", color, size / 2))
        if turn.done_ms is not None:
            check = [
                (2 + size * across, y + size * down) for across, down in ((0.27, 0.0), (0.45, 0.18), (0.75, -0.17))
            ]
            self._marks.append(ChartPath([check], color, width=1.3))

    def _box(self, step: TimedStep, y: float, height: float) -> ChartBox:
        left = self._x(step.start_ms)
        return ChartBox(left, y, max(_MIN_STEP_WIDTH, self._x(step.end_ms) - left - 1), height)

    def _add_forecast(self, box: ChartBox) -> None:
        self._marks.append(box._replace(edge=Ink.MUTED, radius=min(2.0, box.width / 4), is_dashed=True))

    def _times(self, step: TimedStep) -> str:
        duration = minutes_between(step.start_ms, step.end_ms)
        return f"{self._clock(step.start_ms)} to {self._clock(step.end_ms)} ({duration})"

    def _spot(self, turn: Turn, step: TimedStep, box: ChartBox, source: str) -> ChartSpot:
        if source != "Forecast":
            self._drawn_steps.add(step.step)
        return ChartSpot(box, f"{turn.node}: {step.step.title}\n{source}: {self._times(step)}", turn.node)

    def _add_label(self, turn: Turn, boxes: Sequence[ChartBox], y: float) -> None:
        if not boxes:
            self._write(self._scale.left + _GAP, y, "Left out" if turn.began_ms is None else "")
        if not boxes or turn.done_ms is None or turn.began_ms is None:
            return
        took = "Done" if turn.is_rough else f"Took {minutes_between(turn.began_ms, turn.done_ms)}"
        right = max(box.x + box.width for box in boxes) + _GAP
        for text in (f"{took}, with {updates_phrase(turn)}", took):
            now_x = self._x(self._now_ms) + _GAP
            crosses_now = self._night.end is None and right - _GAP < now_x < right + self._measure(text, False) + _GAP
            x = max(right, now_x) if crosses_now else right
            if x + self._measure(text, False) <= self._width:
                self._write(x, y, text)
                return
            if self._scale.left + self._measure(text, False) + _GAP <= boxes[0].x:
                self._write(boxes[0].x - _GAP, y, text, anchor="end")
                return

    def _add_legend(self, y: float) -> float:
        """Return the chart's height."""
        entries: list[tuple[NightStep | None, str]] = [
            (step, step.title) for step in STEP_ORDER if step in self._drawn_steps
        ]
        if any(self._outlook.steps.values()):
            entries.append((None, "Forecast"))
        size = round(0.85 * self._line)
        x = self._scale.left
        for number, (step, text) in enumerate((*entries, (None, "As planned"))):
            width = 1.4 * size + 5 + self._measure(text, False)
            if x + width > self._width:
                x = self._scale.left
                y += self._line + 4
            box = ChartBox(round(x), round(y + (self._line - size) / 2), round(1.4 * size), size)
            if step is not None:
                self._add_step(step, box)
            elif number < len(entries):
                self._add_forecast(box)
            else:
                thin_y = box.y + (size - _PLAN_HEIGHT) // 2
                self._marks.append(box._replace(y=thin_y, height=_PLAN_HEIGHT, fill=Ink.BORDER, radius=2.0))
            self._write(box.x + box.width + 5, y + self._line / 2, text)
            x += width + 2 * _GAP
        return y + self._line + 2
