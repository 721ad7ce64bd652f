"""A logarithmic slider whose track shows where others would notice a job, with a mark at the real value."""

from itertools import groupby, pairwise

from PySide6.QtCore import QEvent, QPointF, QRectF, QSignalBlocker, QSize, Qt, Signal
from PySide6.QtGui import QBrush, QColor, QHelpEvent, QMouseEvent, QPainter, QPaintEvent
from PySide6.QtWidgets import QSlider, QToolTip, QWidget

from hvgui.gui.graphs.colors import pale
from hvgui.gui.jobs.experiment.tracks import Track
from hvgui.gui.style.painting import draw_line, line_pen, smooth_painter
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.experiments.conditions import Notice

_HANDLE_RADIUS = 9.0
_TRACK_HEIGHT = 8.0
_UNTRIED_HEIGHT = 3.0
_MARK_REACH = 13.0
_MARGIN = _HANDLE_RADIUS + 1
_LABEL_GAP = 8.0
_PAGE_STEPS = 9
"""Page Up and Page Down change the value tenfold."""


class TrackSlider(QSlider):
    """A slider over the stops of a `Track`. Stretches in which others notice are hatched as well as amber."""

    stop_chosen = Signal(object)
    """Emitted with the value of the stop to which the user has moved it."""

    def __init__(self, track: Track, parent: QWidget) -> None:
        super().__init__(Qt.Orientation.Horizontal, parent)
        self.track = track
        self.setPageStep(_PAGE_STEPS)
        self.show_track(track)
        self.valueChanged.connect(self._report_stop)

    def show_track(self, track: Track) -> None:
        """Show other stops, results and another value, without a signal."""
        self.track = track
        with QSignalBlocker(self):
            self.setRange(0, len(track.stops) - 1)
            self.setValue(track.stops.index(track.value))
        self.update()

    def _report_stop(self, number: int) -> None:
        self.stop_chosen.emit(self.track.stops[number])

    def sizeHint(self) -> QSize:
        return QSize(240, round(2 * _MARK_REACH) + self.fontMetrics().height() + 2)

    def minimumSizeHint(self) -> QSize:
        return QSize(120, self.sizeHint().height())

    def point_of(self, value: float) -> QPointF:
        """Return where a value lies on the track."""
        return QPointF(_MARGIN + self.track.share_of(value) * (self.width() - 2 * _MARGIN), _MARK_REACH)

    def _stop_at(self, x: float) -> int:
        return self.track.find_nearest((x - _MARGIN) / max(1.0, self.width() - 2 * _MARGIN))

    # The mouse. Qt would place the stops evenly.

    def mousePressEvent(self, event: QMouseEvent) -> None:
        if event.button() is Qt.MouseButton.LeftButton:
            self.setFocus(Qt.FocusReason.MouseFocusReason)
            self.setSliderDown(True)
            self.setValue(self._stop_at(event.position().x()))

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        if self.isSliderDown():
            self.setValue(self._stop_at(event.position().x()))

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        if event.button() is Qt.MouseButton.LeftButton:
            self.setSliderDown(False)

    def event(self, event: QEvent) -> bool:
        """Say in a tooltip what the trial under the pointer has found."""
        if event.type() is not QEvent.Type.ToolTip or not isinstance(event, QHelpEvent) or not self.isEnabled():
            return super().event(event)
        track = self.track
        number = self._stop_at(event.pos().x())
        tip = tr(track.scale.tips[track.notices[number]], value=track.scale.format(track.stops[number]))
        if track.stops[number] == track.real:
            tip += " " + tr("That is the real value.")
        QToolTip.showText(event.globalPos(), tip, self)
        return True

    # Painting

    def paintEvent(self, _event: QPaintEvent) -> None:
        scheme = colors()
        with smooth_painter(self) as painter:
            self._paint_track(painter)
            self._paint_labels(painter)
            real = self.point_of(self.track.real)
            draw_line(painter, line_pen(scheme.text, 2.0), round(real.x()), 1.0, round(real.x()), 2 * _MARK_REACH - 1)
            handle = self.point_of(self.track.value)
            painter.setPen(line_pen(scheme.accent if self.isEnabled() else scheme.field_edge, 2.0))
            painter.setBrush(QColor(scheme.base))
            painter.drawEllipse(handle, _HANDLE_RADIUS - 1, _HANDLE_RADIUS - 1)
            if self.hasFocus():
                painter.setBrush(QColor(scheme.accent))
                painter.drawEllipse(handle, _HANDLE_RADIUS / 3, _HANDLE_RADIUS / 3)

    def _paint_track(self, painter: QPainter) -> None:
        """Each trial colors the track halfway to its neighbors."""
        places = [self.point_of(stop).x() for stop in self.track.stops]
        edges = [0.0, *((left + right) / 2 for left, right in pairwise(places)), float(self.width())]
        painter.setPen(Qt.PenStyle.NoPen)
        first = 0
        for notice, alike in groupby(self.track.notices):
            end = first + len(list(alike))
            height = _UNTRIED_HEIGHT if notice is None else _TRACK_HEIGHT
            area = QRectF(edges[first] + 0.5, _MARK_REACH - height / 2, edges[end] - edges[first] - 1, height)
            for brush in _brushes_for(notice):
                painter.setBrush(brush)
                painter.drawRoundedRect(area, 2.0, 2.0)
            first = end

    def _paint_labels(self, painter: QPainter) -> None:
        """Name both ends, and each power of ten between them that has room."""
        track = self.track
        scale = track.scale
        metrics = self.fontMetrics()
        baseline = 2 * _MARK_REACH + metrics.ascent() + 1
        painter.setPen(QColor(colors().muted))
        first_text = scale.format(scale.low)
        last_text = scale.format(track.high)
        free_from = float(metrics.horizontalAdvance(first_text))
        free_until = float(self.width() - metrics.horizontalAdvance(last_text))
        painter.drawText(QPointF(0.0, baseline), first_text)
        painter.drawText(QPointF(free_until, baseline), last_text)
        for decade in range(1, scale.decades + 1):
            value = scale.low * 10.0**decade
            text = scale.format(value)
            width = metrics.horizontalAdvance(text)
            left = self.point_of(value).x() - width / 2
            if left >= free_from + _LABEL_GAP and left + width <= free_until - _LABEL_GAP:
                painter.drawText(QPointF(left, baseline), text)
                free_from = left + width


def _brushes_for(notice: Notice | None) -> tuple[QBrush, ...]:
    scheme = colors()
    amber = QColor(scheme.warning)
    hatch = QBrush(pale(amber, 0.8), Qt.BrushStyle.BDiagPattern)
    if notice is Notice.NO:
        return (QBrush(pale(QColor(scheme.good), 0.5)),)
    if notice is Notice.YES:
        return QBrush(pale(amber, 0.4)), hatch
    if notice is Notice.MAYBE:
        return QBrush(pale(amber, 0.1)), hatch
    return (QBrush(pale(QColor(scheme.muted), 0.4)),)
