"""The axes of graphs: units, ticks, number formats, and the rulers that show them."""

import enum
import math
from collections.abc import Sequence
from typing import NamedTuple

import msgspec
import numpy as np
from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QFont, QFontMetricsF, QPainter, QPaintEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.values.units import NANOSECONDS, format_bytes, format_rate, format_seconds, nanoseconds
from hvgui.gui.model.terms import clock_text, is_simulated, real_tick_text, round_moments
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import FontSizedWidget

_ROUND_STEPS = (1.0, 2.0, 5.0, 10.0)
_ROUND_BINARY_STEPS = (1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0, 512.0)
_MAX_TICKS = 4
_MIN_LOG_POWER = -3
"""Below a thousandth of its unit, a label is too long for its axis."""
_FINE_BELOW_SECONDS = 50.0
_ROOM_ABOVE = 1.12
_ROOM_AHEAD = 1.1
_MIN_JOB_SECONDS = 4.0
_AXIS_STEP = 1.15
"""A job's time axis grows and shrinks in steps of this size, so that it doesn't jitter with each new forecast."""

_TIME_STEPS = (
    0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30,
    60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400,
    *(days * 86_400 for days in (2, 5, 10, 30, 60, 90, 180, 360)),
)  # fmt: skip
_DISTANCE_UNITS = ((30 * 86_400, "mo"), (86_400, "d"), (3600, "h"), (60, "min"))

LEFT_WIDTH = 62
"""The common width of left rulers, which aligns charts above each other."""
_GAP = 5.0

Ticks = list[tuple[float, str]]


class Quantity(enum.Enum):
    """The quantity that a chart shows."""

    BYTES = "bytes"
    RATE = "rate"
    SHARE = "share"
    SECONDS = "seconds"
    OPERATIONS = "operations"
    """Disk operations per second."""
    LATENCY = "latency"
    """Short durations, from milliseconds up."""
    OVERHEAD = "overhead"
    """A small share with one decimal."""
    COUNT = "count"

    @property
    def base_unit(self) -> str:
        """The unit of the quantity's values in a table."""
        return _BASE_UNITS[self]

    def text_of(self, value: float) -> str:
        """Format a value: `340 MB`, `117 MB/s`, `42 %`, `1.8 s`."""
        match self:
            case Quantity.BYTES:
                return format_bytes(value)
            case Quantity.RATE:
                return format_rate(value)
            case Quantity.SECONDS | Quantity.LATENCY:
                return format_seconds(value)
            case Quantity.SHARE | Quantity.OVERHEAD:
                decimals = 1 if self is Quantity.OVERHEAD else 0
                return f"{100 * value:.{decimals}f} %"
            case Quantity.OPERATIONS:
                return f"{value:,.0f} IOPS"
            case Quantity.COUNT:
                return f"{value:,.0f}"


class AxisScale(msgspec.Struct, frozen=True):
    """A vertical axis from 0 to `top`, with the unit and distance of its ticks."""

    top: float
    step: float
    factor: float
    """The size of the unit in the base quantity."""
    unit: str

    def ticks(self) -> Ticks:
        """Return the positions in the base quantity with their labels."""
        count = math.floor(self.top / (self.step * self.factor) + 1e-9)
        return [(i * self.step * self.factor, self._label(i)) for i in range(count + 1)]

    def _label(self, index: int) -> str:
        value = index * self.step
        return f"{value:g} {self.unit}" if index else "0"


_UNITS: dict[Quantity, tuple[tuple[float, str], ...]] = {
    Quantity.BYTES: ((1.0, "B"), (1024.0, "KB"), (1024.0**2, "MB"), (1024.0**3, "GB"), (1024.0**4, "TB")),
    Quantity.RATE: ((1.0, "B/s"), (1e3, "kB/s"), (1e6, "MB/s"), (1e9, "GB/s")),
    Quantity.SHARE: ((0.01, "%"),),
    Quantity.OVERHEAD: ((0.01, "%"),),
    Quantity.SECONDS: ((1.0, "s"),),
    Quantity.OPERATIONS: ((1.0, "IOPS"), (1e3, "k IOPS")),
    Quantity.COUNT: ((1.0, ""), (1e3, "k")),
    Quantity.LATENCY: ((1e-3, "ms"), (1.0, "s")),
}

_BASE_UNITS = {
    Quantity.BYTES: "bytes",
    Quantity.RATE: "bytes per second",
    Quantity.SHARE: "share",
    Quantity.SECONDS: "seconds",
    Quantity.OPERATIONS: "operations per second",
    Quantity.LATENCY: "seconds",
    Quantity.OVERHEAD: "share",
    Quantity.COUNT: "count",
}

_MIN_TOP = {
    Quantity.BYTES: 16.0 * 1024**2,
    Quantity.RATE: 1e6,
    Quantity.SHARE: 1.05,
    Quantity.OVERHEAD: 0.05,
    Quantity.SECONDS: 1.0,
    Quantity.OPERATIONS: 10.0,
    Quantity.COUNT: 10.0,
    Quantity.LATENCY: 0.002,
}


def scale_for(quantity: Quantity, greatest: float) -> AxisScale:
    """Return a scale with round ticks that includes `greatest` with space above it for labels."""
    if quantity is Quantity.SHARE and greatest <= 1.0:
        return AxisScale(1.05, 25.0, 0.01, "%")
    top = max(greatest * _ROOM_ABOVE, _MIN_TOP[quantity])
    factor, unit = _unit_for(quantity, top)
    return AxisScale(top, _step(top / factor, binary=quantity is Quantity.BYTES), factor, unit)


def _unit_for(quantity: Quantity, value: float) -> tuple[float, str]:
    """Return the size and the name of the largest unit that a value reaches."""
    units = _UNITS[quantity]
    return next((unit for unit in reversed(units) if value >= unit[0]), units[0])


def labels_in_one_unit(quantity: Quantity, values: Sequence[float]) -> list[str]:
    """Return the labels of an axis whose ticks aren't those of an `AxisScale`: `0.1 GB`, `1 GB`, `10 GB`."""
    factor, unit = _unit_for(quantity, max(values, default=0.0))
    numbers = (np.format_float_positional(value / factor, precision=4, fractional=False, trim="-") for value in values)
    return ["0" if number == "0" else f"{number} {unit}" for number in numbers]


def log_grid_lines(quantity: Quantity, low: float, high: float) -> tuple[float, ...]:
    """Return the powers of ten between two values, in the unit of the higher one."""
    factor, _ = _unit_for(quantity, high)
    first = math.ceil(math.log10(low / factor) - 1e-9)
    last = math.floor(math.log10(high / factor) + 1e-9)
    return tuple(factor * 10.0**power for power in range(max(first, _MIN_LOG_POWER), last + 1))


def _step(span: float, *, binary: bool) -> float:
    least = span / _MAX_TICKS
    if binary and least >= 1:
        return next((step for step in _ROUND_BINARY_STEPS if step >= least), 512.0)
    power = 10.0 ** math.floor(math.log10(least))
    return next(power * step for step in _ROUND_STEPS if power * step >= least * (1 - 1e-9))


class Clock(enum.Enum):
    """The time on the horizontal axis: the lab's clock, or seconds since a start."""

    LAB = "lab"
    SINCE = "since"

    def text_of(self, moment_seconds: float, span_seconds: float) -> str:
        """Format a moment on an axis of this length."""
        if self is Clock.SINCE:
            return _duration_text(moment_seconds, span_seconds)
        # The clock would cut off what the distance beside it rounds.
        return clock_text(nanoseconds(max(0.0, round(moment_seconds, 1)) + 1e-6))


def _duration_text(seconds: float, span_seconds: float) -> str:
    """Format a duration so finely that neighboring places on an axis of this length differ."""
    if span_seconds >= _FINE_BELOW_SECONDS:
        return format_seconds(seconds)
    decimals = max(1, min(3, math.ceil(2 - math.log10(max(span_seconds, 1e-3)))))
    minutes, rest = divmod(round(abs(seconds), decimals), 60)
    sign = "-" if seconds < 0 else ""
    if minutes:
        return f"{sign}{minutes:,.0f} min {rest:.{decimals}f} s"
    return f"{sign}{rest:.{decimals}f} s"


class AxisOrigin(NamedTuple):
    """The moment from which a time axis counts, instead of showing the clock."""

    seconds: float
    is_now: bool
    """Whether the origin is the present. Otherwise it's the start of a job."""

    def text_of(self, moment_seconds: float, span_seconds: float) -> str:
        """Say how far a moment is from the origin: `in 12 s`, `12 s ago`, `after 12 s`."""
        distance = _duration_text(abs(moment_seconds - self.seconds), span_seconds)
        is_later = moment_seconds > self.seconds
        if not self.is_now:
            return tr("after {span}" if is_later else "{span} before the start", span=distance)
        if moment_seconds == self.seconds:
            return tr("now")
        return tr("in {span}" if is_later else "{span} ago", span=distance)


def time_ticks(clock: Clock, start_seconds: float, end_seconds: float, max_ticks: int) -> Ticks:
    """Return up to `max_ticks` round moments in a span with their labels."""
    if clock is Clock.SINCE:
        durations = _round_durations(start_seconds, end_seconds, max_ticks)
        return [(seconds, f"{number} {unit}") for seconds, number, unit in durations]
    step = _time_step(end_seconds - start_seconds, max_ticks)
    if not is_simulated():
        step_ns = nanoseconds(max(1.0, step))  # A real clock is shown in whole seconds.
        moments_ns = round_moments(nanoseconds(max(0.0, start_seconds)), nanoseconds(max(0.0, end_seconds)), step_ns)
        return [(moment_ns / NANOSECONDS, real_tick_text(moment_ns, step_ns)) for moment_ns in moments_ns]
    if step < 1 or (step < 60 and end_seconds >= 86_400):  # These labels are longer.
        step = _time_step(end_seconds - start_seconds, max(2, max_ticks * 2 // 3))
    moments = _multiples(step, max(0.0, start_seconds), end_seconds)
    return [(moment, _clock_label(moment, step)) for moment in moments]


def ticks_around_now(start_seconds: float, end_seconds: float, now_seconds: float, max_ticks: int) -> Ticks:
    """Return up to `max_ticks` round distances from the present, in one unit: `-30 s`, `now`, `+30 s`."""
    ticks = []
    for seconds, number, unit in _round_durations(start_seconds - now_seconds, end_seconds - now_seconds, max_ticks):
        sign = "+" if seconds > 0 else ""
        ticks.append((now_seconds + seconds, f"{sign}{number} {unit}" if seconds else tr("now")))
    return ticks


def ticks_since(began_seconds: float, start_seconds: float, end_seconds: float, max_ticks: int) -> Ticks:
    """Return up to `max_ticks` round durations since something began, in one unit: `0 s`, `10 s`, `20 s`."""
    if end_seconds > began_seconds:
        start_seconds = max(start_seconds, began_seconds)
    durations = time_ticks(Clock.SINCE, start_seconds - began_seconds, end_seconds - began_seconds, max_ticks)
    return [(began_seconds + seconds, label) for seconds, label in durations]


def _time_step(span_seconds: float, max_ticks: int) -> float:
    span = max(span_seconds, 1e-6)
    whole_days_step = math.ceil(span / max_ticks / 86_400) * 86_400.0
    return next((seconds for seconds in _TIME_STEPS if span / seconds <= max_ticks), whole_days_step)


def _multiples(step: float, start: float, end: float) -> list[float]:
    first = math.ceil(start / step - 1e-9)
    last = math.floor(end / step + 1e-9)
    return [count * step for count in range(first, last + 1)]


def _round_durations(start_seconds: float, end_seconds: float, max_ticks: int) -> list[tuple[float, str, str]]:
    """Return round durations in seconds, each with its number in the unit that they share, and that unit."""
    step = _time_step(end_seconds - start_seconds, max_ticks)
    size, unit = duration_unit(step, max(-start_seconds, end_seconds))
    durations = _multiples(step, start_seconds, end_seconds)
    if step < 1:
        return [(seconds, f"{seconds:.{_decimals(step)}f}", unit) for seconds in durations]
    return [(seconds, f"{seconds / size:.9g}", unit) for seconds in durations]


def duration_unit(step_seconds: float, farthest_seconds: float = 0.0) -> tuple[int, str]:
    """Return the size and name of the largest unit in which ticks are whole, or on a long axis halves: `4.5 min`."""
    for size, unit in _DISTANCE_UNITS:
        if step_seconds % size == 0 or (2 * step_seconds == size and farthest_seconds > 2 * size):
            return size, unit
    return 1, "s"


def _decimals(step_seconds: float) -> int:
    if step_seconds >= 1:
        return 0
    return 1 if step_seconds >= 0.1 else 2


def _clock_label(moment_seconds: float, step_seconds: float) -> str:
    decimals = _decimals(step_seconds)
    days, rest = divmod(moment_seconds + 1e-6, 86_400)
    hours, rest = divmod(rest, 3600)
    minutes, seconds = divmod(rest, 60)
    width = 2 if not decimals else 3 + decimals
    text = f"{int(hours):02d}:{int(minutes):02d}:{seconds:0{width}.{decimals}f}"
    if not days:
        return text
    return f"{int(days)} d {text if step_seconds < 60 else text[:5]}"


class Ruler(FontSizedWidget):
    """Ticks between two values: vertical at the left of a plot, or horizontal below it."""

    def __init__(self, parent: QWidget, *, is_vertical: bool) -> None:
        super().__init__(parent)
        self._is_vertical = is_vertical
        self._ticks: Ticks = []
        self._from = 0.0
        self._to = 1.0
        self.fit_to_font()

    def label_font(self) -> QFont:
        """Return the font of the labels, which is a little smaller than other text."""
        font = QFont(self.font())
        font.setPointSizeF(max(7.0, font.pointSizeF() - 1))
        return font

    def fit_to_font(self) -> None:
        if self._is_vertical:
            self.setFixedWidth(round(LEFT_WIDTH * text_scale(self)))
            self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Ignored)
        else:
            self.setFixedHeight(round(QFontMetricsF(self.label_font()).height()) + 5)
            self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def sizeHint(self) -> QSize:
        """Return the fixed size of its short side."""
        return QSize(self.minimumWidth(), self.minimumHeight())

    def show_ticks(self, start: float, end: float, ticks: Ticks) -> None:
        """Set the values at both ends and the ticks."""
        if (start, end, ticks) != (self._from, self._to, self._ticks):
            self._from = start
            self._to = end
            self._ticks = ticks
            self.update()

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Paint labels beside or below their ticks. Labels at the ends are moved inwards."""
        metrics = QFontMetricsF(self.label_font())
        with QPainter(self) as painter:
            painter.setPen(self.palette().placeholderText().color())
            painter.setFont(self.label_font())
            for value, label in self._ticks:
                share = (value - self._from) / (self._to - self._from or 1.0)
                if self._is_vertical:
                    self._paint_left(painter, metrics.height(), share, label)
                else:
                    self._paint_below(painter, metrics.horizontalAdvance(label), share, label)

    def _paint_left(self, painter: QPainter, height: float, share: float, label: str) -> None:
        top = min(max(self.height() * (1 - share) - height / 2, 0.0), self.height() - height)
        space = QRectF(0.0, top, self.width() - _GAP, height)
        painter.drawText(space, Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter, label)

    def _paint_below(self, painter: QPainter, width: float, share: float, label: str) -> None:
        middle = self.width() * share
        if -1 <= middle <= self.width() + 1:
            left = min(max(middle - width / 2, 0.0), self.width() - width)
            painter.drawText(QRectF(left, 2.0, width + 1, self.height() - 2), label)


def steady_span(start_seconds: float, seconds: float, past_share: float = 0.1) -> tuple[float, float]:
    """Return the ends of the time axis for a job that begins at a moment and takes so long."""
    steps = math.ceil(math.log(max(seconds, _MIN_JOB_SECONDS) * _ROOM_AHEAD, _AXIS_STEP))
    ahead_seconds = _AXIS_STEP**steps
    return start_seconds - past_share * ahead_seconds, start_seconds + ahead_seconds
