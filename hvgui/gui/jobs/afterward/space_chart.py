"""How a volume, LUN or drive has filled, and how it goes on with and without a job."""

import math
from collections.abc import Sequence
from datetime import date, timedelta
from itertools import pairwise

from PySide6.QtCore import QPointF, Qt
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.margin_pictures import Point, SpacePicture
from hvgui.cluster.rules.storage.space_runway import runway_text
from hvgui.cluster.values.calendar import MONTH_DAYS, YEAR_DAYS, format_month
from hvgui.cluster.values.names import count_of
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.graphs.axes import Ticks
from hvgui.gui.graphs.colors import fill_color, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.plotting.plot import LineStyle
from hvgui.gui.jobs.afterward.margin_chart import SAME_LOOK, WITH_JOB, WITHOUT_JOB, MarginChart, curve_pen
from hvgui.gui.jobs.afterward.titles import JobSides, picture_title
from hvgui.gui.style.translate import tr

_TIME_UNITS = (
    ("minute", 1 / 1440, (1, 5, 10, 30)),
    ("hour", 1 / 24, (1, 2, 6, 12)),
    ("day", 1.0, (1, 2, 5, 10, 20)),
    ("month", MONTH_DAYS, (1, 2, 3, 6)),
    ("year", YEAR_DAYS, (1,)),
)
"""Each with its length in days, and the multiples that can lie between two ticks."""
_MAX_STEPS_AHEAD = 4
_MIN_DAYS_AHEAD = 1 / 288
_UNKNOWN_DAYS_AHEAD = YEAR_DAYS
_MAX_LATER_FACTOR = 3.0
"""If the space would last longer than this without the job, that end is left out, so that the job's stays readable."""
_ROOM_AFTER_FULL = 1.05
_LEAD_SHARE = 0.08
"""Without a history, this much of a step comes before now, to set it off from the axis."""
_WHOLE_STEP = 0.98
"""A year of daily readings spans a little less than a year."""
_READINGS_PER_STEP = 12
_MIN_DAYS_FOR_DATE = 2 * MONTH_DAYS
_DOT_RADIUS = 4.0
_GAP = 6


class SpaceChart(MarginChart):
    """The moments are days from now. What lies ahead is dashed, as in every graph."""

    columns = _READINGS_PER_STEP

    def __init__(self, parent: QWidget) -> None:
        super().__init__("space chart", parent)
        self.picture: SpacePicture | None = None
        self.full_text = ""
        """When the place is full with the job. Empty: not in the foreseeable time."""
        """The upper edge of the band for the growth of new files."""
        self._ticks: Ticks = []
        self._curves: list[tuple[str, Sequence[Point]]] = []

    def show_picture(self, picture: SpacePicture, sides: JobSides, today: date | None) -> None:
        """Draw another place. `today` is None in a lab without dates."""
        self.picture = picture
        self.lines = (LineStyle(sides.with_job, WITH_JOB, dashed=True),)
        if _look_alike(picture):
            self.lines = (LineStyle(tr("With or without it"), WITH_JOB, dashed=True),)
        elif picture.without_job:
            self.lines += (LineStyle(tr("Without"), WITHOUT_JOB, dashed=True),)
        self._curves = [
            (tr("Used"), picture.past),
            (sides.with_job, picture.with_job),
            (tr("Without"), picture.without_job),
        ]
        self.limit = picture.full_bytes
        self.limit_title = tr("Critically full")
        self.top = max(1.0, self.limit, *(used for _, points in self._curves for _, used in points))
        values = [0.0, self.limit / 2, self.limit]
        self.value_ticks = list(zip(values, _size_labels(values), strict=True))
        self.full_text = _full_text(picture, today)
        self._scale_time(picture)
        self.setAccessibleName(picture_title(picture))
        self.show_change()

    def _scale_time(self, picture: SpacePicture) -> None:
        """Show whole steps ahead, and one of the past."""
        wanted_days = _days_ahead(picture)
        steps = [(unit, days, count) for unit, days, counts in _TIME_UNITS for count in counts]
        fitting = (step for step in steps if _MAX_STEPS_AHEAD * step[1] * step[2] >= wanted_days)
        unit, unit_days, count = next(fitting, steps[-1])
        step_days = unit_days * count
        steps_ahead = math.ceil(wanted_days / step_days)
        known_days = -picture.past[0][0] if picture.past else 0.0
        past_days = min(step_days, max(_LEAD_SHARE * step_days, known_days))
        self.span = (-past_days, steps_ahead * step_days)
        self._ticks = [(0.0, tr("now"))]
        self._ticks += [(step * step_days, count_of(step * count, unit)) for step in range(1, steps_ahead + 1)]
        if past_days >= _WHOLE_STEP * step_days:
            self._ticks.append((-past_days, f"-{count_of(count, unit)}"))
        readings = range(-_READINGS_PER_STEP, steps_ahead * _READINGS_PER_STEP + 1)
        moments = (reading * step_days / _READINGS_PER_STEP for reading in readings)
        self.moments = [day for day in moments if day >= -past_days and self._values_on(day)]

    # Reading it

    def _values_on(self, day: float) -> list[tuple[str, float]]:
        values = ((name, _used_on(points, day)) for name, points in self._curves)
        return [(name, used) for name, used in values if used is not None]

    def text_of(self, item: int) -> str:
        """Return the use on a day."""
        day = self.moments[item]
        when = tr("Now")
        if day:
            # A reading is a little short of its whole month, which would be rounded down.
            when = tr("In {time}" if day > 0 else "{time} ago", time=runway_text(abs(day) * (1 + 1e-9)))
        return "\n".join([when, *(f"{name}: {format_bytes(round(used))}" for name, used in self._values_on(day))])

    def summary(self) -> str:
        """Return the use after the job, and when the place is full."""
        if self.picture is None or not self.picture.with_job:
            return ""
        used = format_bytes(round(self.picture.with_job[0][1]))
        full = format_bytes(round(self.limit))
        side = self.lines[0].name
        sentence = tr("{side}, {used} are used. The limit is {full}.", side=side, used=used, full=full)
        return f"{sentence} {self.full_text}." if self.full_text else sentence

    def table(self) -> GraphTable:
        rows = [(name, day, used, self.limit) for name, points in self._curves for day, used in points]
        return GraphTable(("line", "days_from_now", "used_bytes", "full_bytes"), rows)

    # Painting

    def time_ticks(self) -> Ticks:
        return self._ticks

    def paint_curves(self, painter: QPainter) -> None:
        picture = self.picture
        if picture is None:
            return
        if picture.past:
            past = self.points(picture.past)
            ground = [QPointF(point.x(), self.plot.bottom()) for point in (past[-1], past[0])]
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(fill_color(WITH_JOB))
            painter.drawPolygon(past + ground)
            painter.setPen(curve_pen(WITH_JOB))
            painter.drawPolyline(past)
        for role in (line.role for line in reversed(self.lines)):
            points = picture.with_job if role is WITH_JOB else picture.without_job
            painter.setPen(curve_pen(role, is_dashed=True))
            painter.drawPolyline(self.points(points))
            if len(points) == 1:
                painter.setPen(Qt.PenStyle.NoPen)
                painter.setBrush(line_color(role))
                painter.drawEllipse(self.points(points)[0], _DOT_RADIUS, _DOT_RADIUS)
        # What the job takes at once.
        painter.setPen(curve_pen(WITH_JOB))
        painter.drawPolyline(self.points([*picture.without_job[:1], *picture.with_job[:1]]))

    def paint_labels(self, painter: QPainter) -> None:
        plot = self.plot
        bottom = self.y_of(self.limit) - 2
        limit_place = self.label_place(self.limit_title, plot.left() + _GAP / 2, bottom)
        self.paint_limit_title(painter, limit_place)
        if self.picture is None or self.picture.full_days is None:
            return
        (dot,) = self.points([(self.picture.full_days, self.limit)])
        place = self.label_place(self.full_text, dot.x() + _GAP, bottom)
        if dot.x() > plot.center().x():
            place.moveRight(dot.x() - _GAP)
        place.moveLeft(max(place.left(), limit_place.right() + 2 * _GAP))
        self.paint_label(painter, place, self.full_text, line_color(WITH_JOB))
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(line_color(WITH_JOB))
        painter.drawEllipse(dot, _DOT_RADIUS, _DOT_RADIUS)


def _size_labels(sizes: Sequence[float]) -> list[str]:
    return [format_bytes(round(size)) if size else "0" for size in sizes]


def _look_alike(picture: SpacePicture) -> bool:
    pairs = ((used, _used_on(picture.without_job, day)) for day, used in picture.with_job)
    differences = [abs(used - without) for used, without in pairs if without is not None]
    return bool(differences) and max(differences) < SAME_LOOK * picture.full_bytes


def _days_ahead(picture: SpacePicture) -> float:
    if picture.full_days is None:
        return max((day for day, _ in picture.with_job), default=0.0) or _UNKNOWN_DAYS_AHEAD
    days = picture.full_days
    days_without = max((day for day, used in picture.without_job if used >= picture.full_bytes), default=math.inf)
    if days_without <= _MAX_LATER_FACTOR * days:
        days = max(days, days_without)
    return max(_MIN_DAYS_AHEAD, _ROOM_AFTER_FULL * days)


def _full_text(picture: SpacePicture, today: date | None) -> str:
    days = picture.full_days
    if days is None:
        return ""
    if days <= 0.0:
        return tr("Critical at once")
    time = runway_text(days)
    if today is not None and days >= _MIN_DAYS_FOR_DATE:
        time = format_month(today + timedelta(days=days))
    if picture.knows_all_growth:
        return tr("Critical in {time}", time=time)
    return tr("Critical in {time} at the latest", time=time)


def _used_on(points: Sequence[Point], day: float) -> float | None:
    """Return None where the curve doesn't reach."""
    if points and points[0][0] == day:
        return points[0][1]
    for (first_day, first_bytes), (last_day, last_bytes) in pairwise(points):
        if first_day < day <= last_day:
            return first_bytes + (last_bytes - first_bytes) * (day - first_day) / (last_day - first_day)
    return None
