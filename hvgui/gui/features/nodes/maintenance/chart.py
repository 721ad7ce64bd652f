"""Paints the chart of a maintenance night, which `hvgui.exchange.reports.maintenance_chart` lays out."""

import textwrap
from collections.abc import Callable, Iterator, Sequence

from PySide6.QtCore import QRectF, QSize, Qt, Signal
from PySide6.QtGui import QFontMetricsF, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy

from hvgui.cluster.results.maintenance_plan import MaintenanceForecast, NodeNight
from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.reports.chart_marks import ChartBox, ChartCaption, ChartPath, ChartSpot, Measure
from hvgui.exchange.reports.last_night_chart import last_night_chart
from hvgui.exchange.reports.maintenance_chart import CHART_COLORS, NightChart, night_chart_in_steps
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.mark_painter import MarkPainter, measure_in
from hvgui.gui.graphs.painted.report_chart import ReportChart, SpotIndex
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr

ChartLayout = Callable[[float, Measure, float], NightChart]
"""Lays a chart out for a width, a font and the height of a line."""
_MIN_WIDTH = 420
_WIDTH = 760
_EMPTY_HEIGHT = 300
_NODES_IN_A_TURN = 13
_STALE_OPACITY = 0.4
_TOOLTIP_COLUMNS = 80


class MaintenanceChart(ReportChart):
    """Shows the steps of each node over time. Its height follows from the rows, and its signals name a node."""

    laid_out = Signal()
    """Emitted when the chart's height may have changed."""

    def __init__(self, title: str = "") -> None:
        super().__init__("maintenance_chart", title or tr("Maintenance schedule"))
        self._slices = Slices("lay out the night", self, steps=_NODES_IN_A_TURN)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.setFixedHeight(_EMPTY_HEIGHT)
        self.chart: NightChart | None = None
        self._forecast: MaintenanceForecast | None = None
        self._actual: tuple[NodeNight, ...] = ()
        self._comparison: NightComparison | None = None
        self._watched: ChartLayout | None = None
        self._now_ns: int | None = None
        self._is_stale = False

    def show_forecast(self, forecast: MaintenanceForecast | None, actual: Sequence[NodeNight] = ()) -> None:
        """Show a forecast, or nothing. `actual` is what really happened, and is drawn as thin bars."""
        if forecast is not self._forecast or tuple(actual) != self._actual:
            self._forecast = forecast
            self._actual = tuple(actual)
            self.lay_out()

    @property
    def has_forecast(self) -> bool:
        """Whether the chart was given a night to draw."""
        return self._forecast is not None

    def show_comparison(self, comparison: NightComparison) -> None:
        """Show a past night beside its forecast instead."""
        self._comparison = comparison
        self.lay_out()

    def show_watched(self, layout: ChartLayout) -> None:
        """Show a night as it happens instead."""
        self._watched = layout
        self.lay_out()

    def set_stale(self, is_stale: bool) -> None:
        """Dim the chart while it shows earlier choices."""
        if is_stale != self._is_stale:
            self._is_stale = is_stale
            self.show_change()

    def show_now(self, time_ns: int | None) -> None:
        """Mark the present during a rehearsal."""
        before = self._now_x()
        self._now_ns = time_ns
        if self._now_x() != before:
            self.update()

    # Items

    def spot_rows(self) -> Sequence[Sequence[ChartSpot]]:
        return () if self.chart is None else self.chart.spots

    def tooltip_of(self, item: SpotIndex) -> str:
        return "\n".join(textwrap.fill(line, _TOOLTIP_COLUMNS) for line in self.text_of(item).splitlines())

    def subject_of(self, item: SpotIndex) -> str | None:
        return self.spot(item).node

    def summary(self) -> str:
        if self.chart is None:
            return tr("There is no forecast yet.")
        if self._is_stale:
            return tr("Out of date: {summary}", summary=self.chart.summary)
        return self.chart.summary

    def table(self) -> GraphTable:
        """Return each step. Times count from the start of the night."""
        rows = []
        if self._comparison is not None:
            for node in self._comparison.nodes:
                for steps, is_forecast in ((node.real, False), (node.forecast, True)):
                    rows += [
                        (node.name, part.step.title, part.start_seconds, part.seconds, is_forecast) for part in steps
                    ]
        elif self._forecast is not None:
            planned = self._forecast.night
            for nights, is_forecast in ((planned.nodes, True), (self._actual, False)):
                for night in nights:
                    for span in night.steps:
                        start_seconds = in_seconds(span.start_ns - planned.start_ns)
                        rows.append((night.name, span.step.title, start_seconds, span.seconds, is_forecast))
        return GraphTable(("node", "step", "start_seconds", "seconds", "forecast"), rows)

    # Size

    def sizeHint(self) -> QSize:
        return QSize(_WIDTH, self.height())

    def minimumSizeHint(self) -> QSize:
        return QSize(_MIN_WIDTH, self.height())

    def lay_out(self) -> None:
        self._slices.begin(self._lay_out_in_steps())
        if self._forecast is None or len(self._forecast.night.nodes) < _NODES_IN_A_TURN:
            self._slices.finish()

    def _lay_out_in_steps(self) -> Iterator[None]:
        """The chart of a large cluster takes several turns. The one before is shown meanwhile."""
        chart = None
        measure = measure_in(self.font())
        width = max(_MIN_WIDTH, self.width())
        line = round(QFontMetricsF(self.font()).height())
        if self._watched is not None:
            chart = self._watched(width, measure, line)
        elif self._comparison is not None:
            chart = last_night_chart(self._comparison, width, measure, line)
        elif self._forecast is not None:
            for chart in night_chart_in_steps(self._forecast, width, measure, line, self._actual):
                if chart is None:
                    yield
        node = None if self.current is None else self.subject_of(self.current)
        self.chart = chart
        if self.chart is not None:
            self.setFixedHeight(round(self.chart.height))
            self.laid_out.emit()
        if self.current not in self.items() or self.subject_of(self.current) != node:
            self.current = next((item for item in self.items() if node and self.subject_of(item) == node), None)
        self.show_change()

    # Painting

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        if self.chart is None:
            return
        painter.setOpacity(_STALE_OPACITY if self._is_stale else 1.0)
        marks = MarkPainter(painter, CHART_COLORS)
        marks.paint_visible(self.chart.marks, visible)
        self._paint_now(marks, self.chart)
        item = self.current or ((0, 0) if self.hasFocus() else None)
        if item is not None:
            place = self.place_of(item).adjusted(-2, -1, 1, 1) & QRectF(self.rect()).adjusted(0.5, 0.5, -0.5, -0.5)
            painter.setPen(marks.pen(Ink.TEXT if self.hasFocus() else Ink.MUTED, 1.0, is_dashed=self.current is None))
            painter.setBrush(Qt.BrushStyle.NoBrush)
            painter.drawRoundedRect(place, 3, 3)

    def _now_x(self) -> int | None:
        chart, now_ns = self.chart, self._now_ns
        if chart is None or now_ns is None or not chart.scale.start_ns <= now_ns <= chart.scale.end_ns:
            return None
        return round(chart.scale.x(now_ns))

    def _paint_now(self, marks: MarkPainter, chart: NightChart) -> None:
        x = self._now_x()
        if x is not None:
            text = tr("Now")
            height = self.fontMetrics().height() + 2
            width = self.fontMetrics().horizontalAdvance(text) + 12
            left = min(x - width / 2, chart.width - width)
            marks.paint(ChartPath([[(x, chart.top), (x, chart.bottom)]], Ink.TEXT, width=1.5))
            marks.paint(ChartBox(left, chart.top - height, width, height, Ink.TEXT, radius=4.0))
            marks.paint(ChartCaption(left + 6, chart.top - height / 2, text, Ink.BASE, False, "start", width))
