"""Paints the chart of an incident, which `hvgui.exchange.reports.incident_chart` lays out."""

from collections.abc import Sequence

from PySide6.QtCore import Qt
from PySide6.QtGui import QKeyEvent, QMouseEvent, QPainter, QRegion
from PySide6.QtWidgets import QToolTip, QWidget

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST, RecoveryForecast
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.reports.chart_marks import ChartBox, ChartSpot
from hvgui.exchange.reports.incident_chart import INCIDENT_COLORS, ChartRoom, IncidentChart, incident_chart
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.exchange.reports.incident_rows import IncidentRow, incident_rows
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.mark_painter import MarkPainter, measure_in
from hvgui.gui.graphs.painted.report_chart import ReportChart, SpotIndex
from hvgui.gui.model.objects import Ref, node_ref, vm_ref
from hvgui.gui.style.translate import tr

_MIN_WIDTH = 280


class IncidentChartView(ReportChart):
    """The chart of an incident.

    Its height follows from its rows and `min_height`, and it's hidden without any. Opening a row emits its VM or node.
    """

    def __init__(self, parent: QWidget, min_height: int = 0) -> None:
        super().__init__("incident chart", tr("Course of the incident"), parent)
        self.setMinimumWidth(_MIN_WIDTH)
        self._min_height = min_height
        self.rows: list[IncidentRow] = []
        self.chart: IncidentChart | None = None
        self._account: IncidentAccount | None = None
        self._clock: IncidentClock | None = None
        self._forecast = NO_RECOVERY_FORECAST
        self._unfolded: dict[str, int] = {}
        self._now_ns = 0

    def show_incident(self, account: IncidentAccount | None, now_ns: int, clock: IncidentClock) -> None:
        """Show an incident. While the same one grows, its unfolded rows and the selection stay."""
        if account is not None and account is self._account:
            self.show_now(now_ns)
            return
        if account is None or self._account is None or account.key != self._account.key:
            self._unfolded.clear()
            self.current = None
        self._account = account
        self._now_ns = now_ns
        self._clock = clock
        self._select_rows()

    def show_forecast(self, forecast: RecoveryForecast) -> None:
        """Continue the bars that last with dashed ones."""
        if forecast != self._forecast:
            self._forecast = forecast
            self._select_rows()

    def show_now(self, now_ns: int) -> None:
        """Let the bars grow, if the present is on the axis."""
        before_ns, self._now_ns = self._now_ns, now_ns
        if self.chart is not None and now_ns != before_ns and min(before_ns, now_ns) < self.chart.scale.end_ns:
            self.lay_out()

    def rows_of(self, account: IncidentAccount) -> list[IncidentRow]:
        """Return the rows from top to bottom."""
        return incident_rows(account, self._unfolded, self._forecast)

    # Items

    def text_of(self, item: SpotIndex) -> str:
        text = super().text_of(item)
        fold = self.rows[item[0]].fold
        if fold is None:
            return text
        if fold.shown:
            return tr("{row}\nClick or press Enter to show them.", row=text)
        return tr("{row}\nClick or press Enter to gather them.", row=text)

    def subject_of(self, item: SpotIndex) -> Ref | None:
        row = self.rows[item[0]]
        if row.vm is not None:
            return vm_ref(row.vm)
        if row.node is not None:
            return node_ref(row.node)
        return None

    def summary(self) -> str:
        if self.chart is None:
            return ""
        return self.chart.summary

    def table(self) -> GraphTable:
        rows = []
        if self._clock is not None:
            for row in self.rows:
                spans = [(span, True) for span in row.coming]
                if not row.is_foreseen:
                    spans = [(span, False) for span in row.spans] + spans
                for span, is_forecast in spans:
                    seconds = None if span.ended_ns is None else in_seconds(span.ended_ns - span.began_ns)
                    rows.append((row.title, span.state.value, self._clock.exact(span.began_ns), seconds, is_forecast))
        return GraphTable(("object", "state", "began", "seconds", "forecast"), rows)

    def spot_rows(self) -> Sequence[Sequence[ChartSpot]]:
        if self.chart is None:
            return ()
        return self.chart.spots

    # Unfolding

    def mousePressEvent(self, event: QMouseEvent) -> None:
        super().mousePressEvent(event)
        if event.button() is Qt.MouseButton.LeftButton:
            self._toggle(self.item_at(event.position()))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        is_enter = event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter)
        if is_enter and self._toggle(self.current):
            return
        before = self.current
        super().keyPressEvent(event)
        if self.hasFocus() and self.current not in (None, before):
            corner = self.place_of(self.current).bottomLeft().toPoint()
            QToolTip.showText(self.mapToGlobal(corner), self.text_of(self.current), self)

    def _toggle(self, item: SpotIndex | None) -> bool:
        """Unfold or gather a row. Return False if it stands for one object."""
        if item is None or (fold := self.rows[item[0]].fold) is None:
            return False
        self._unfolded[fold.key] = fold.shown
        self._select_rows()
        return True

    # Layout and painting

    def _select_rows(self) -> None:
        before = self.rows
        self.rows = []
        if self._account is not None:
            self.rows = self.rows_of(self._account)
        if self.current is not None:
            number, column = self.current
            keys = [row.key for row in self.rows]
            # A row that has shown more of a list leaves the selection on the first of them.
            if before[number].key in keys and before[number].spans:
                self.current = (keys.index(before[number].key), column)
        self.lay_out()
        self.setVisible(bool(self.rows))

    def lay_out(self) -> None:
        self.chart = None
        if self.rows and self._account is not None and self._clock is not None:
            line_height = self.fontMetrics().height()
            measure = measure_in(self.font())
            room = ChartRoom(self.width(), measure, line_height, can_unfold=True, min_height=self._min_height)
            self.chart = incident_chart(self._account, self.rows, self._now_ns, self._clock, room)
            self.setFixedHeight(round(self.chart.height))
        if self.current not in self.items():
            self.current = None
        self.show_change()

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        if self.chart is None:
            return
        marks = MarkPainter(painter, INCIDENT_COLORS)
        marks.paint_visible(self.chart.marks, visible)
        if self.hasFocus():
            place = self.place_of(self.current or (0, 0)).adjusted(0.5, 0.5, -0.5, -0.5)
            frame = ChartBox(place.x(), place.y(), place.width(), place.height(), edge=Ink.ACCENT, radius=3.0)
            marks.paint(frame._replace(is_dashed=self.current is None))
