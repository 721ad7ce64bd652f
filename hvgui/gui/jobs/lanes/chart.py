"""The base of graphs with lanes: their places, their painting and their scrolling."""

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QPointF, QRect, QRectF, QSize, Qt
from PySide6.QtGui import QFocusEvent, QPainter, QRegion, QResizeEvent, QWheelEvent
from PySide6.QtWidgets import QApplication, QScrollBar, QSizePolicy, QWidget

from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, faded, text_width, write
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.jobs.lanes.painting import LaneLabels, LanePainter, LaneScale
from hvgui.gui.jobs.lanes.stretches import Stretch
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_MIN_LANE_LINES = 1.25
_GAP = 8
_ICON_PIXELS = 16
_MAX_LABEL_SHARE = 0.22


def _label_widths(inks: CardStyle, area: QRectF, lanes: Sequence[LaneLabels]) -> tuple[float, float]:
    """Return the widths of the names and of the targets."""
    max_width = _MAX_LABEL_SHARE * area.width()
    name_width = max((text_width(inks.bold, lane.name) for lane in lanes), default=0.0)
    target_width = max((text_width(inks.small, lane.target) for lane in lanes), default=0.0)
    return min(max_width, name_width), min(max_width, target_width)


def plot_area(inks: CardStyle, area: QRectF, lanes: Sequence[LaneLabels], usual_ending: str) -> QRectF:
    """Return the room for the bars. With room for the usual ending, they stay in place when it replaces another."""
    endings = (usual_ending, *(lane.ending for lane in lanes))
    ending_width = max(text_width(inks.small, ending) for ending in endings)
    labels_width = _ICON_PIXELS + sum(_label_widths(inks, area, lanes)) + 4 * _GAP
    return area.adjusted(labels_width, 0, -ending_width - _GAP, 0)


class Lanes(PaintedGraph):
    """A subclass has the lanes' numbers as its items, and works out the lanes that are in view."""

    max_lane_lines = 2.1
    has_time_ruler = True
    """False above a chart with the same time axis."""

    def __init__(self, job: Job[Any], name: str, accessible_name: str, parent: QWidget) -> None:
        super().__init__(name, accessible_name, parent)
        self._job = job
        self.title_room = QSize()
        """The corner that is left empty for a title, or for the buttons above it."""
        self._now_ns = 0
        self._lanes: dict[int, LaneLabels] = {}
        """The lanes in view, by their numbers."""
        self._bars: list[list[Stretch]] = []
        self._scale = LaneScale.of(())
        self._is_time_assumed = False
        self._plot = QRect()
        self.scroll_bar = QScrollBar(Qt.Orientation.Vertical, self)
        self.scroll_bar.setAccessibleName(tr("Lanes in view"))
        self.scroll_bar.valueChanged.connect(self._work_out_lanes)
        self.scroll_bar.hide()
        self.setMouseTracking(True)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def _work_out_lanes(self) -> None:
        """Set `_lanes`, `_bars` and `_scale`."""
        raise NotImplementedError

    @property
    def usual_ending(self) -> str:
        """A text as wide as the ending that most lanes get."""
        raise NotImplementedError

    @property
    def shows_now(self) -> bool:
        """Whether the present has its line."""
        return self._job.phase.is_active

    # Places

    @property
    def _area(self) -> QRectF:
        """The room for the lanes, between the legend and the time axis."""
        right = 0 if self.scroll_bar.isHidden() else self.scroll_bar.width()
        bottom = self.inks.line + 2 if self.has_time_ruler else 0
        return QRectF(self.rect()).adjusted(0, self.title_room.height(), -right, -bottom)

    @property
    def _count_in_view(self) -> int:
        fitting = int(self._area.height() / (_MIN_LANE_LINES * self.inks.line))
        return max(1, min(fitting, len(self.items())))

    def place_of(self, item: int) -> QRectF:
        area = self._area
        height = math.floor(min(self.max_lane_lines * self.inks.line, area.height() / self._count_in_view))
        return QRectF(0, area.top() + (item - self.scroll_bar.value()) * height, area.width(), height)

    def item_at(self, place: QPointF) -> int | None:
        return next((number for number in self._lanes if self.place_of(number).contains(place)), None)

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        if not self._lanes:
            return
        job = self._job
        inks = self.inks
        if self.current in self._lanes:
            edge = inks.accent if self.hasFocus() or inks.is_contrast else None
            box(painter, self.place_of(self.current), 4, faded(inks.accent, 0.1), edge)
        first_place = self.place_of(min(self._lanes))
        area = first_place.united(self.place_of(max(self._lanes)))
        lanes = LanePainter(
            painter, inks, plot_area(inks, area, list(self._lanes.values()), self.usual_ending), self._scale
        )
        self._plot = lanes.plot.toAlignedRect()
        places = [first_place.translated(0, index * first_place.height()) for index in range(len(self._lanes))]
        with_labels = not self._plot.contains(visible.boundingRect())
        if with_labels:
            legend = QRectF(0, 0, self.width(), self.title_room.height()).adjusted(self.title_room.width(), 0, -2, -4)
            lanes.paint_legend(legend, tr("Forecast" if job.drawn_range is None else "At an assumed speed"), RIGHT)
            for labels, place in zip(self._lanes.values(), places, strict=True):
                self._paint_ends(painter, labels, place)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing, False)
        now_seconds = in_seconds(self._now_ns)
        began_seconds = now_seconds if job.times.began_seconds is None else job.times.began_seconds
        has_bars = any(self._bars)
        if has_bars and self.has_time_ruler:
            lanes.paint_grid(began_seconds)
            lanes.paint_ruler(began_seconds, now_seconds, is_assumed=self._is_time_assumed)
        for bars, place in zip(self._bars, places, strict=True):
            lanes.paint_bars(bars, place)
        if has_bars and self.shows_now:
            lanes.paint_now(now_seconds)

    def _paint_ends(self, painter: QPainter, lane: LaneLabels, place: QRectF) -> None:
        inks = self.inks
        name_width, target_width = _label_widths(inks, place, list(self._lanes.values()))
        corner = QPointF(place.left() + _GAP / 2, round(place.center().y() - _ICON_PIXELS / 2))
        painter.drawPixmap(corner, pixmap(*lane.sign, _ICON_PIXELS))
        label = QRectF(corner.x() + _ICON_PIXELS + _GAP, place.top(), name_width, place.height())
        write(painter, label, lane.name, inks.bold, inks.text, LEFT)
        label = QRectF(label.right() + _GAP, place.top(), target_width, place.height())
        write(painter, label, lane.target, inks.small, inks.muted, LEFT)
        ink = inks.tone(lane.rating) if lane.rating.is_trouble else inks.muted
        write(painter, place.adjusted(0, 0, -_GAP / 2, 0), lane.ending, inks.small, ink, RIGHT)

    # Scrolling

    def _fit_scroll_bar(self) -> None:
        bar = self.scroll_bar
        area = self._area.toRect()
        width = bar.sizeHint().width()
        bar.setGeometry(self.width() - width, area.top(), width, area.height())
        bar.setPageStep(self._count_in_view)
        bar.setMaximum(max(0, len(self.items()) - self._count_in_view))
        bar.setVisible(bar.maximum() > 0)

    def _scroll_to(self, number: int) -> None:
        first = min(self.scroll_bar.value(), number)
        self.scroll_bar.setValue(max(first, number + 1 - self._count_in_view))

    def show_chosen(self, item: int | None) -> None:
        if item is not None:
            self._scroll_to(item)
        super().show_chosen(item)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit_scroll_bar()
        self._work_out_lanes()

    def wheelEvent(self, event: QWheelEvent) -> None:
        QApplication.sendEvent(self.scroll_bar, event)

    def focusInEvent(self, event: QFocusEvent) -> None:
        super().focusInEvent(event)
        if self.current is None and event.reason() in (
            Qt.FocusReason.TabFocusReason,
            Qt.FocusReason.BacktabFocusReason,
        ):
            self.show_chosen(min(self._lanes, default=None))
