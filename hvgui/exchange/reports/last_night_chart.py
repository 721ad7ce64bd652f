"""Lays out a real patch night and its forecast as one chart: two bars for each node, on one axis of elapsed time."""

from collections.abc import Sequence

from hvgui.cluster.records.past_nights import NightStep, PastStep
from hvgui.cluster.results.maintenance_plan import StepSpan, format_minutes
from hvgui.cluster.results.night_comparison import ComparedNode, NightComparison
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.units import nanoseconds, one_line
from hvgui.exchange.reports.chart_marks import ChartBox, ChartPath, ChartSpot, Measure, NightScale
from hvgui.exchange.reports.maintenance_chart import ChartDrawing, NightChart, step_edges

_GAP = 8.0
_INSET = 4.0
_TICK_MINUTES = (1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440)
_REAL = "Real"
_FORECAST = "hvgui"


def last_night_chart(comparison: NightComparison, width: float, measure: Measure, line_height: float) -> NightChart:
    """Lay out the chart for a width and a font. The comparison must have nodes."""
    return _ComparisonChart(comparison, width, measure, line_height).chart()


def _total_text(steps: Sequence[PastStep], *, is_partial: bool = False) -> str:
    text = format_minutes(max(step.end_seconds for step in steps) - steps[0].start_seconds)
    return f"{text}, in part" if is_partial else text


class _ComparisonChart(ChartDrawing):
    """Lays out the chart from top to bottom. `_y` is the height that is used so far."""

    def __init__(self, comparison: NightComparison, width: float, measure: Measure, line: float) -> None:
        super().__init__(measure, line)
        self._comparison = comparison
        self._width = width
        self._y = 0.0
        nodes = comparison.nodes
        self._names_width = min(max(measure(one_line(node.name), True) for node in nodes), 0.22 * width)
        left = round(_INSET + self._names_width + measure(_FORECAST, False) + 2.5 * _GAP)
        labels = [_total_text(node.real, is_partial=bool(node.unknown)) for node in nodes]
        labels += (_total_text(node.forecast) for node in nodes if node.forecast)
        end_seconds = max(step.end_seconds for node in nodes for step in (*node.real, *node.forecast))
        right = width - max(measure(label, False) for label in labels) - _GAP - _INSET
        self._scale = NightScale(0, nanoseconds(end_seconds), left, max(right, left + _GAP))

    def chart(self) -> NightChart:
        tick_xs = self._add_axis()
        top = self._y
        spots = tuple(self._add_node(node) for node in self._comparison.nodes)
        bottom = self._y
        grid = ChartPath(self._verticals(tick_xs, top, bottom), Ink.BORDER)
        self._add_legend()
        summary = " ".join((self._comparison.sentence, *(row[0].text.partition("\n")[0] + "." for row in spots)))
        return NightChart(self._width, self._y, (grid, *self._marks), spots, self._scale, top, bottom, summary)

    def _add_axis(self) -> list[float]:
        scale = self._scale
        least_ns = (self._measure("00 h 00 min", False) + _GAP) * scale.end_ns / (scale.right - scale.left)
        fitting = (minutes * MINUTE_NS for minutes in _TICK_MINUTES if minutes * MINUTE_NS >= least_ns)
        moments = range(0, scale.end_ns + 1, next(fitting, scale.end_ns + 1))
        start_text = self._comparison.began[11:16]  # The hour and minute of an ISO time.
        for time_ns in moments:
            text = format_minutes(60 * (time_ns // MINUTE_NS)) if time_ns else start_text
            self._write(scale.x(time_ns), self._line / 2 + 2, text, anchor="middle")
        self._y = self._line + 6
        return [scale.x(time_ns) for time_ns in moments]

    def _add_node(self, node: ComparedNode) -> tuple[ChartSpot, ...]:
        is_roomy = len(self._comparison.nodes) <= 6
        pitch = round(self._line * (1.45 if is_roomy else 1.1))
        margin = 7 if is_roomy else 3
        sides = [(_REAL, node.real)]
        if node.forecast:
            sides.append((_FORECAST, node.forecast))
        top = self._y
        height = len(sides) * pitch + 2 * margin
        self._marks.append(ChartPath([[(_INSET, top + 0.5), (self._width - _INSET, top + 0.5)]], Ink.BORDER, width=0.7))
        name = self._elided(one_line(node.name), self._names_width)
        self._write(_INSET, top + height / 2, name, Ink.TEXT, is_bold=True)
        parts, totals = [], []
        for number, (side, steps) in enumerate(sides):
            y = top + margin + number * pitch
            color = Ink.TEXT if side == _REAL else Ink.MUTED
            self._write(self._scale.left - _GAP, y + pitch / 2, side, color, anchor="end")
            boxes = self._add_bar(steps, y + 1.5, pitch - 3)
            totals.append(_total_text(steps, is_partial=side == _REAL and bool(node.unknown)))
            self._write(boxes[-1].x + boxes[-1].width + _GAP / 2, y + pitch / 2, totals[-1], color)
            parts += [
                ChartSpot(box, f"{node.name}: {_step_text(node, step.step)}", node.name)
                for step, box in zip(steps, boxes, strict=True)
            ]
        self._y += height
        head = f"{node.name}: {'; hvgui '.join(totals)}"
        lines = (_step_text(node, step) for step in NightStep if any(node.seconds_of(step)))
        return ChartSpot(ChartBox(0, top, self._width, height), "\n".join((head, *lines)), node.name), *parts

    def _add_bar(self, steps: Sequence[PastStep], top: float, height: float) -> list[ChartBox]:
        spans = [StepSpan(step.step, nanoseconds(step.start_seconds), nanoseconds(step.end_seconds)) for step in steps]
        boxes = [ChartBox(left, top, right - left, height) for left, right in step_edges(spans, self._scale)]
        # This line is visible wherever a node's steps have a pause between them.
        middle = top + height / 2
        self._marks.append(ChartPath([[(boxes[0].x + 1, middle), (boxes[-1].x, middle)]], Ink.MUTED))
        for step, box in zip(steps, boxes, strict=True):
            self._add_step(step.step, box._replace(width=max(1.0, box.width - 1)))
        return boxes

    def _add_legend(self) -> None:
        used = {step.step for node in self._comparison.nodes for step in (*node.real, *node.forecast)}
        size = round(0.85 * self._line)
        x = self._scale.left
        self._y += _GAP
        for step in (step for step in NightStep if step in used):
            width = 1.4 * size + 5 + self._measure(step.title, False)
            if x > self._scale.left and x + width > self._width:
                x = self._scale.left
                self._y = self._y + self._line + 4
            box = ChartBox(round(x), round(self._y + (self._line - size) / 2), round(1.4 * size), size)
            self._add_step(step, box)
            self._write(box.x + box.width + 5, self._y + self._line / 2, step.title)
            x += width + 2 * _GAP
        self._y += self._line + 2


def _step_text(node: ComparedNode, step: NightStep) -> str:
    real, forecast = node.seconds_of(step)
    text = f"{step.title} is not in the logs"
    if real is not None:
        text = f"{step.title} took {format_minutes(real)}"
    if forecast is None:
        return text
    return f"{text}; hvgui {format_minutes(forecast)}"
