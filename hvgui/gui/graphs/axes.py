"""The axes of graphs: units, ticks, number formats, and the rulers that show them."""

from __future__ import annotations

import enum
import math

import msgspec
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
    factor, unit = next((pair for pair in reversed(_UNITS[quantity]) if top >= pair[0]), _UNITS[quantity][0])
    return AxisScale(top, _step(top / factor, binary=quantity is Quantity.BYTES), factor, unit)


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

    def text_of(self, moment_seconds: float) -> str:
        """Format a moment."""
        if self is Clock.SINCE:
            return format_seconds(moment_seconds)
        return clock_text(nanoseconds(max(0.0, moment_seconds)))


def time_ticks(clock: Clock, start_seconds: float, end_seconds: float, max_ticks: int) -> Ticks:
    """Return up to `max_ticks` round moments in a span with their labels."""
    span = max(end_seconds - start_seconds, 1e-6)
    whole_days_step = math.ceil(span / max_ticks / 86_400) * 86_400.0
    step = next((seconds for seconds in _TIME_STEPS if span / seconds <= max_ticks), whole_days_step)
    if clock is not Clock.SINCE and not is_simulated():
        step_ns = nanoseconds(step)
        moments_ns = round_moments(nanoseconds(max(0.0, start_seconds)), nanoseconds(max(0.0, end_seconds)), step_ns)
        return [(moment_ns / NANOSECONDS, real_tick_text(moment_ns, step_ns)) for moment_ns in moments_ns]
    first = math.ceil(start_seconds / step - 1e-9)
    last = math.floor(end_seconds / step + 1e-9)
    return [(i * step, _time_label(clock, i * step, step)) for i in range(first, last + 1)]


def ticks_around_now(start_seconds: float, end_seconds: float, now_seconds: float, max_ticks: int) -> Ticks:
    """Return up to `max_ticks` round distances from the present: `-2 min`, `now`, `+30 s`."""
    distances = time_ticks(Clock.SINCE, start_seconds - now_seconds, end_seconds - now_seconds, max_ticks)
    return [(now_seconds + seconds, _distance_label(seconds)) for seconds, _ in distances]


def ticks_since(began_seconds: float, end_seconds: float, max_ticks: int) -> Ticks:
    """Return up to `max_ticks` round durations since something began: `0 s`, `10 s`, `20 s`."""
    durations = time_ticks(Clock.SINCE, 0.0, end_seconds - began_seconds, max_ticks)
    return [(began_seconds + seconds, label) for seconds, label in durations]


def _distance_label(seconds: float) -> str:
    if not seconds:
        return tr("now")
    size, unit = next((pair for pair in _DISTANCE_UNITS if seconds % pair[0] == 0), (1, "s"))
    return f"{seconds / size:+.4g} {unit}"


def _time_label(clock: Clock, moment_seconds: float, step_seconds: float) -> str:
    decimals = 2
    if step_seconds >= 1:
        decimals = 0
    elif step_seconds >= 0.1:
        decimals = 1
    if clock is Clock.SINCE:
        return _since_label(moment_seconds, decimals)
    days, rest = divmod(moment_seconds + 1e-9, 86_400)
    hours, rest = divmod(rest, 3600)
    minutes, seconds = divmod(rest, 60)
    width = 2 if not decimals else 3 + decimals
    text = f"{int(hours):02d}:{int(minutes):02d}:{seconds:0{width}.{decimals}f}"
    return f"{int(days)} d {text[:5]}" if days else text


def _since_label(seconds: float, decimals: int) -> str:
    if seconds >= 600 and decimals == 0:
        return f"{seconds / 60:g} min"
    return f"{seconds:.{decimals}f} s"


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
