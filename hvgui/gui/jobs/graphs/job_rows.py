"""The rows of a job on storage: one for each of several VMs, or for each phase. They share the stage's time axis."""

from collections.abc import Sequence
from typing import Any

from PySide6.QtCore import QRectF, QSize, Qt, Signal
from PySide6.QtGui import QKeyEvent, QPainter, QRegion
from PySide6.QtWidgets import QWidget

from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.card_style import LEFT, text_width, write
from hvgui.gui.graphs.chart_parts.gestures import ZOOM_STEP
from hvgui.gui.graphs.chart_parts.time_axis import TimeAxis, fitted, magnified
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.jobs.graphs.course import VmCourse
from hvgui.gui.jobs.graphs.views import Span
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.chart import Lanes, plot_area
from hvgui.gui.jobs.lanes.painting import SIGNS, LaneLabels, LaneScale
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import tr

_MIN_HEIGHT_LINES = 5
_ZOOM_FACTORS = {Qt.Key.Key_Plus: ZOOM_STEP, Qt.Key.Key_Equal: ZOOM_STEP, Qt.Key.Key_Minus: 1 / ZOOM_STEP}


class JobRows(Lanes):
    """The items are the numbers of the rows."""

    plot_moved = Signal()
    """Emitted when the bars may begin or end at other pixels."""

    max_lane_lines = 3.2

    def __init__(self, job: Job[Any], axis: TimeAxis, parent: QWidget) -> None:
        super().__init__(job, "job rows", "", parent)
        self.rows: Sequence[VmCourse] = ()
        self._span: Span = (0.0, 1.0)
        self._axis = axis
        axis.add(self)

    def show_rows(self, title: str, rows: Sequence[VmCourse], span: Span, *, is_assumed: bool) -> None:
        """Show these rows over a time span."""
        self.setAccessibleName(title)
        self.title_room = QSize(round(text_width(self.inks.bold, title)) + self.inks.line, self.inks.line + 4)
        self.rows = rows
        self._span = span
        self._now_ns = self._job.bridge.time_ns
        self._is_time_assumed = is_assumed
        if self.current not in self.items():
            self.current = None
        self._fit_scroll_bar()
        self._work_out_lanes()

    @property
    def usual_ending(self) -> str:
        return marked(format_time_left(3599), self._is_time_assumed)

    @property
    def plot_margins(self) -> tuple[int, int]:
        """The pixels at the left and at the right of the bars."""
        plot = plot_area(self.inks, self._area, list(self._lanes.values()), self.usual_ending)
        return round(plot.left()), round(self.width() - plot.right())

    @property
    def shows_now(self) -> bool:
        return True

    def _labels_of(self, row: VmCourse) -> LaneLabels:
        rating = row.rating_at(self._now_ns)
        ending = row.describe_duration(is_assumed=self._is_time_assumed)
        return LaneLabels(row.name, SIGNS[rating], rating, row.place, ending)

    def _work_out_lanes(self) -> None:
        first = self.scroll_bar.value()
        rows = self.rows[first : first + self._count_in_view]
        self._bars = [row.bars_at(self._now_ns) for row in rows]
        self._lanes = dict(enumerate(map(self._labels_of, rows), first))
        scale = LaneScale.of([bar for bars in self._bars for bar in bars])
        # A row that has the name of its phase needs no legend.
        names = {row.name for row in rows}
        stages = frozenset(stage for stage in scale.stages if tr(stage.value) not in names)
        self._scale = scale._replace(span=self._axis.zoom or self._span, stages=stages)
        self.show_change()
        self.plot_moved.emit()

    def items(self) -> range:
        return range(len(self.rows))

    def text_of(self, item: int) -> str:
        row = self.rows[item]
        lines = [row.name, row.place]
        for stage, start_ns, end_ns, _, is_mark in row.stretches:
            length = tr("at once") if is_mark else format_time_left(in_seconds(end_ns - start_ns))
            lines.append(f"{tr(stage.value)}: {marked(length, self._is_time_assumed)}")
        return "\n".join(filter(None, lines))

    def summary(self) -> str:
        return ", ".join(f"{lane.name} {lane.ending}" for lane in self._lanes.values()) or tr("No data yet")

    def table(self) -> GraphTable:
        """Return the phases of all rows, including those out of view. Times count from the start of the job."""
        rows = []
        for row in self.rows:
            bars = [bar for stretch in row.stretches for bar in stretch.split_at(self._now_ns)]
            for stage, start_ns, end_ns, is_forecast, _ in bars:
                times = (in_seconds(start_ns) - self._job.times.start_seconds, in_seconds(end_ns - start_ns))
                rows.append((row.name, tr(stage.value), *times, is_forecast, self._is_time_assumed))
        return GraphTable(("row", "stage", "start_seconds", "seconds", "forecast", "assumed"), rows)

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_HEIGHT_LINES * self.inks.line)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        title_place = QRectF(2, 0, self.title_room.width(), self.inks.line)
        write(painter, title_place, self.accessibleName(), self.inks.bold, self.inks.text, LEFT)
        super().paint(painter, visible)

    # Zooming

    def follow_zoom(self) -> None:
        """Draw the part of the time that the axis has."""
        self._work_out_lanes()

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
