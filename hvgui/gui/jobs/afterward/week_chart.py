"""What the guests want of a node or a SAN in a usual week, with and without a job."""

from collections.abc import Sequence
from itertools import pairwise

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.margin_pictures import Resource, WeekPicture
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.calendar import DAY_NS, WEEK_NS, Calendar
from hvgui.cluster.values.units import format_bytes, format_percent, nanoseconds
from hvgui.gui.graphs.axes import Quantity, Ticks, scale_for
from hvgui.gui.graphs.colors import ColorRole, band_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.plotting.plot import LineStyle
from hvgui.gui.jobs.afterward.margin_chart import SAME_LOOK, WITH_JOB, WITHOUT_JOB, MarginChart, curve_pen
from hvgui.gui.jobs.afterward.titles import JobSides, picture_title
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_DAYS = 7
_BUFFERS = ColorRole.THIRD
_GAP = 4


class WeekChart(MarginChart):
    """Begins with Monday, whichever day the lab begins with. Its moments are days since then."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("week chart", parent)
        self.picture: WeekPicture | None = None
        self._calendar = Calendar()
        self._monday_ns = 0
        self._curves: list[Sequence[float]] = []
        """The values at `moments` for each of `lines`."""

    def show_picture(self, picture: WeekPicture, sides: JobSides, calendar: Calendar) -> None:
        """Draw another week."""
        self.picture = picture
        self._calendar = calendar
        self._monday_ns = next(ns for ns in range(0, WEEK_NS, DAY_NS) if calendar.weekday(ns) == "Monday")
        step_ns = nanoseconds(picture.step_seconds)
        self.columns = max(1, DAY_NS // step_ns)
        look_alike = _look_alike(picture)
        name = tr("With or without it") if look_alike else sides.with_job
        curves = (
            (LineStyle(marked(name, picture.is_assumed), WITH_JOB), picture.with_job),
            (LineStyle(tr("Without"), WITHOUT_JOB), () if look_alike else picture.without_job),
            (LineStyle(tr("With buffers"), _BUFFERS, dashed=True), _telling_buffers(picture)),
        )
        since_monday_ns = [(step * step_ns - self._monday_ns) % WEEK_NS for step in range(len(picture.with_job))]
        steps = sorted(range(len(since_monday_ns)), key=since_monday_ns.__getitem__)
        self.lines = tuple(style for style, values in curves if values)
        self._curves = [[values[step] for step in steps] for _, values in curves if values]
        self.moments = [since_monday_ns[step] / DAY_NS for step in steps]
        self.span = (0.0, _DAYS)
        self.now = (nanoseconds(picture.now_seconds) - self._monday_ns) % WEEK_NS / DAY_NS
        self._scale(picture)
        self.setAccessibleName(tr("{title} in a usual week", title=picture_title(picture)))
        self.show_change()

    @property
    def _is_memory(self) -> bool:
        return self.picture is not None and self.picture.resource is Resource.MEMORY

    def _format(self, value: float) -> str:
        return format_bytes(round(value)) if self._is_memory else format_percent(value)

    def _scale(self, picture: WeekPicture) -> None:
        greatest = max(picture.limit, *map(max, self._curves))
        scale = scale_for(Quantity.BYTES if self._is_memory else Quantity.SHARE, greatest)
        self.top = scale.top
        self.value_ticks = scale.ticks()
        self.limit = picture.limit
        template = "{subject} has {limit} for VMs" if self._is_memory else "Limit of {subject}, {limit}"
        self.limit_title = tr(template, subject=picture.subject, limit=self._format(picture.limit))

    # Reading it

    def _moment_ns(self, days: float) -> int:
        return self._monday_ns + round(days * DAY_NS / 1e9) * 10**9

    def _when(self, item: int) -> str:
        return self._calendar.weekday_and_time(self._moment_ns(self.moments[item]))

    def text_of(self, item: int) -> str:
        """Return the values of a moment."""
        pairs = zip(self.lines, self._curves, strict=True)
        return "\n".join([self._when(item), *(f"{line.name}: {self._format(values[item])}" for line, values in pairs)])

    def summary(self) -> str:
        """Return the values at the peak, and the limit."""
        if not self._curves:
            return ""
        peak = max(self.items(), key=self._curves[0].__getitem__)
        values = self.text_of(peak).replace("\n", ". ")
        return tr("Peak: {values}. {limit}.", values=values, limit=self.limit_title)

    def table(self) -> GraphTable:
        unit = "bytes" if self._is_memory else "share"
        rows = [
            (line.name, self._when(item), values[item], self.limit, unit)
            for line, values in zip(self.lines, self._curves, strict=True)
            for item in self.items()
        ]
        return GraphTable(("line", "time", "value", "limit", "unit"), rows)

    # Painting

    def time_ticks(self) -> Ticks:
        return [(day + 0.5, tr(self._calendar.weekday(self._moment_ns(day))[:3])) for day in range(_DAYS)]

    def _curve_points(self, values: Sequence[float]) -> list[QPointF]:
        """The week ends as it begins."""
        return self.points([*zip(self.moments, values, strict=True), (_DAYS, values[0])])

    def paint_curves(self, painter: QPainter) -> None:
        if not self._curves:
            return
        self._paint_excess(painter)
        # The curve with the job comes last, so that nothing covers it.
        for line, values in reversed(list(zip(self.lines, self._curves, strict=True))):
            painter.setPen(curve_pen(line.role, is_dashed=line.dashed))
            painter.drawPolyline(self._curve_points(values))

    def _paint_excess(self, painter: QPainter) -> None:
        """Shade what the guests want above the limit."""
        plot = self.plot
        painter.save()
        painter.setClipRect(QRectF(plot.topLeft(), QPointF(plot.right(), self.y_of(self.limit))))
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(band_color(ColorRole.RESTART))
        painter.drawPolygon([*self._curve_points(self._curves[0]), plot.bottomRight(), plot.bottomLeft()])
        painter.restore()

    def paint_labels(self, painter: QPainter) -> None:
        now = self.label_place(tr("now"), self.x_of(self.now) - _GAP, self.plot.top())
        self.paint_label(painter, now, tr("now"), colors().muted)
        self.paint_limit_title(painter, self._place_for_limit(now))

    def _place_for_limit(self, now_label: QRectF) -> QRectF:
        """Return a free place beside the limit's line, or else one above the plot. The weekend is usually quiet."""
        plot = self.plot
        limit_y = self.y_of(self.limit)
        curves = [self._curve_points(values) for values in self._curves]
        now_x = self.x_of(self.now)
        taken = [now_label, QRectF(now_x, plot.top(), 1, plot.height())]
        # A level piece has no height, and would intersect nothing.
        taken += [QRectF(*ends).normalized().adjusted(0, -1, 0, 1) for curve in curves for ends in pairwise(curve)]
        bottoms = (limit_y - 1, limit_y + self.fontMetrics().height() + 2, plot.top())
        lefts = (plot.right(), plot.left() + _GAP)
        places = [self.label_place(self.limit_title, left, bottom) for bottom in bottoms for left in lefts]
        free = (place for place in places if not any(map(place.adjusted(-_GAP, 0, _GAP, 0).intersects, taken)))
        return next(free, places[0])


def _look_alike(picture: WeekPicture) -> bool:
    differences = [abs(value - without) for value, without in zip(picture.with_job, picture.without_job, strict=False)]
    return bool(differences) and max(differences) < SAME_LOOK * picture.limit


def _telling_buffers(picture: WeekPicture) -> tuple[float, ...]:
    """Buffers only explain something where they don't fit."""
    if picture.with_buffers == picture.with_job or max(picture.with_buffers, default=0.0) <= picture.limit:
        return ()
    return picture.with_buffers
