"""The phases of a job on one VM that has no line to draw, as rows. They share the stage's time axis."""

from collections.abc import Sequence
from typing import Any

from PySide6.QtCore import QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QKeyEvent, QPainter, QRegion, QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.graphs.chart_parts.gestures import ZOOM_STEP
from hvgui.gui.graphs.chart_parts.time_axis import TimeAxis, fitted, magnified
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.jobs.graphs.course import VmCourse
from hvgui.gui.jobs.graphs.views import Span
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.painting import SIGNS, LanePainter, LaneScale
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

_MIN_HEIGHT_LINES = 5
_MAX_ROW_LINES = 3.2
_GAP = 8
_ICON_PIXELS = 16
_LONGEST_SECONDS = 3599
"""With room for such a duration, the bars stay in place when it changes."""
_ZOOM_FACTORS = {Qt.Key.Key_Plus: ZOOM_STEP, Qt.Key.Key_Equal: ZOOM_STEP, Qt.Key.Key_Minus: 1 / ZOOM_STEP}


class PhaseRows(PaintedGraph):
    """The items are the numbers of the rows."""

    plot_moved = Signal()
    """Emitted when the bars may begin or end at other pixels."""

    has_time_ruler = True
    """False above a chart with the same time axis."""

    def __init__(self, job: Job[Any], axis: TimeAxis, parent: QWidget) -> None:
        super().__init__("job rows", tr("Phases"), parent)
        self._job = job
        self.rows: Sequence[VmCourse] = ()
        self._span: Span = (0.0, 1.0)
        self._now_ns = 0
        self._is_assumed = False
        self._axis = axis
        axis.add(self)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def show_rows(self, rows: Sequence[VmCourse], span: Span, *, is_assumed: bool) -> None:
        """Show these rows over a time span."""
        self.rows = rows
        self._span = span
        self._now_ns = self._job.bridge.time_ns
        self._is_assumed = is_assumed
        if self.current not in self.items():
            self.current = None
        self.follow_zoom()

    @property
    def plot_margins(self) -> tuple[int, int]:
        """The pixels at the left and at the right of the bars."""
        names_width = max((text_width(self.inks.bold, row.name) for row in self.rows), default=0)
        longest = marked(format_time_left(_LONGEST_SECONDS), self._is_assumed)
        return _ICON_PIXELS + names_width + 4 * _GAP, text_width(self.inks.small, longest) + _GAP

    def items(self) -> range:
        return range(len(self.rows))

    def place_of(self, item: int) -> QRectF:
        line = self.inks.line
        top = line + 4
        room = self.height() - top - (line + 2) * self.has_time_ruler
        height = int(min(_MAX_ROW_LINES * line, room / len(self.rows)))
        return QRectF(0, top + item * height, self.width(), height)

    def text_of(self, item: int) -> str:
        row = self.rows[item]
        return f"{row.name} {row.describe_duration(is_assumed=self._is_assumed)}"

    def summary(self) -> str:
        return ", ".join(map(self.text_of, self.items())) or tr("No data yet")

    def table(self) -> GraphTable:
        """Return the phases. Times count from the start of the job."""
        rows = []
        for row in self.rows:
            for stage, start_ns, end_ns, is_forecast, _ in row.bars_at(self._now_ns):
                times = (in_seconds(start_ns) - self._job.times.start_seconds, in_seconds(end_ns - start_ns))
                rows.append((row.name, tr(stage.value), *times, is_forecast, self._is_assumed))
        return GraphTable(("row", "stage", "start_seconds", "seconds", "forecast", "assumed"), rows)

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_HEIGHT_LINES * self.inks.line)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self.plot_moved.emit()

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        job = self._job
        title = QRectF(2, 0, self.width() - 4, inks.line)
        write(painter, title, self.accessibleName(), inks.bold, inks.text, LEFT)
        if not self.rows:
            return
        left, right = self.plot_margins
        plot = self.place_of(0).united(self.place_of(len(self.rows) - 1)).adjusted(left, 0, -right, 0)
        bars = [row.bars_at(self._now_ns) for row in self.rows]
        scale = LaneScale.of([bar for own in bars for bar in own])
        # A row that has the name of its phase needs no legend.
        lanes = LanePainter(
            painter, inks, plot, LaneScale(self._axis.zoom or self._span, frozenset(), scale.has_forecast)
        )
        lanes.paint_legend(title, tr("Forecast" if job.drawn_range is None else "At an assumed speed"), RIGHT)
        for number in self.items():
            self._paint_ends(painter, number)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
        if self.has_time_ruler:
            lanes.paint_grid(job.times.start_seconds)
            lanes.paint_ruler(job.times.start_seconds, job.times.now_seconds, is_assumed=self._is_assumed)
        for number, own in enumerate(bars):
            lanes.paint_bars(own, self.place_of(number))
        lanes.paint_now(in_seconds(self._now_ns))

    def _paint_ends(self, painter: QPainter, number: int) -> None:
        inks = self.inks
        row = self.rows[number]
        place = self.place_of(number)
        if number == self.current:
            box(painter, place, 4, faded(inks.accent, 0.1), inks.accent if self.hasFocus() else None)
        rating = row.rating_at(self._now_ns)
        corner = QPointF(_GAP / 2, round(place.center().y() - _ICON_PIXELS / 2))
        painter.drawPixmap(corner, pixmap(*SIGNS[rating], _ICON_PIXELS))
        place.adjust(corner.x() + _ICON_PIXELS + _GAP, 0, -_GAP / 2, 0)
        write(painter, place, row.name, inks.bold, inks.text, LEFT)
        ink = inks.tone(rating) if rating.is_trouble else inks.muted
        write(painter, place, row.describe_duration(is_assumed=self._is_assumed), inks.small, ink, RIGHT)

    # Zooming

    def follow_zoom(self) -> None:
        """Draw the part of the time that the axis has."""
        self.show_change()
        self.plot_moved.emit()

    def follow_pointer(self) -> None:
        """The rows are read one by one, and not at a moment."""

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Zoom with the keys of every graph."""
        key = Qt.Key(event.key())
        if key in _ZOOM_FACTORS:
            start, end = shown = self._axis.zoom or self._span
            wanted = magnified(shown, _ZOOM_FACTORS[key], (start + end) / 2, self._span)
            self._axis.set_zoom(fitted(wanted, self._span, self._span[0]))
        elif key is Qt.Key.Key_0:
            self._axis.set_zoom(None)
        else:
            super().keyPressEvent(event)
