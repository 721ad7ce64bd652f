"""The passes of a live migration as bars: the memory that each has to copy, and the pause at the end."""

import math
from dataclasses import dataclass, replace

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QFont, QFontMetricsF, QPainter, QPainterPath, QPen, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import MIB, PAGE_BYTES, format_bytes, format_seconds
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.graphs.axes import Quantity, labels_in_one_unit, log_grid_lines
from hvgui.gui.graphs.colors import ColorRole, line_color, pale, tint_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.measurements.migration_series import MigrationSeries
from hvgui.gui.style.painting import draw_line, line_pen, semibold
from hvgui.gui.style.theme import colors, text_scale
from hvgui.gui.style.translate import counted, tr

PLOT_HEIGHT = 150
"""The height in pixels that the bars get wherever there is room for it."""
_GAP = 6
_CORNER = 3.0
_SAMPLE_WIDTH = 18
_BAR_SHARE = 0.62
_MAX_BAR = 76.0
_SAMPLE_SIDE = 11.0
_PAIRED_BAR_SHARE = 0.52
_REFERENCE_SHARE = 0.42
_REFERENCE_SHADE = 0.38
_FORECAST_MARGIN = 4.0
_ROOM_BELOW, _MIN_RATIO = 2.5, 12.0
"""The scale starts this far below the smallest bar, and spans enough to include a grid line."""
_TITLE = "Memory in each pass, log scale"
_CENTER = int(Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextSingleLine)
_RIGHT = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)


@dataclass(frozen=True)
class PassBar:
    """One pass, or the pause at the end of the migration."""

    title: str
    to_send_bytes: float
    seconds: float
    sent: float = 0.0
    """The share that has been sent, 0..1. The rest is a forecast."""
    is_pause: bool = False
    threshold_bytes: float = 0.0
    """The threshold that decided whether this is a pass or the pause. 0 if unknown."""
    number: int = 0
    """Of the pass. The pause has none."""
    forecast_bytes: float = 0.0
    """Outlined around a measured bar, whose `to_send_bytes` is 0 if no reading has seen it."""
    note: str | None = None
    """Written below a measured bar instead of `seconds`."""
    rough_text: str = ""
    """Written instead of `seconds` below a forecast bar whose time is a guess."""
    reference_bytes: float = 0.0
    """The bytes of this pass in another forecast, which stands beside it in gray."""
    is_missing: bool = False
    """Whether only that other forecast has this pass."""

    @property
    def below(self) -> str:
        """The line below its title."""
        if self.is_missing:
            return tr("not run")
        if self.rough_text:
            return self.rough_text
        if self.note is not None:
            return self.note
        return format_seconds(self.seconds)

    @property
    def text(self) -> str:
        """The bar in words."""
        size = format_bytes(self.to_send_bytes) if self.to_send_bytes else ""
        forecast = ""
        if self.forecast_bytes:
            forecast = tr("forecast {size}", size=format_bytes(self.forecast_bytes))
        return f"{self.title}: {', '.join(filter(None, (size, self.below, forecast)))}"


def bars_of(series: MigrationSeries | None, *, is_forecast: bool = False) -> tuple[PassBar, ...]:
    """Return the passes of a finished, running or forecast live migration."""
    if series is None:
        return ()
    bars = []
    threshold = series.passes[0].threshold_bytes if series.passes else 0.0
    for memory_pass in series.passes:
        title = tr("Pass {number}", number=memory_pass.number)
        took = memory_pass.end_seconds - memory_pass.start_seconds
        sent = 0.0 if is_forecast else memory_pass.done
        bars.append(
            PassBar(
                title,
                _bar_bytes(memory_pass.memory_bytes),
                took,
                sent,
                threshold_bytes=threshold,
                number=memory_pass.number,
            )
        )
        threshold = memory_pass.threshold_bytes
    if series.blackout is not None and series.passes:
        rest = _bar_bytes(series.passes[-1].rest_bytes or 0.0)
        sent = 0.0 if is_forecast else 1.0
        bars.append(PassBar(tr("Blackout"), rest, series.blackout_seconds, sent, True, threshold))
    return tuple(bars)


def _bar_bytes(size_bytes: float) -> float:
    """Return 0 for less than a page, which is only a remainder of the calculation. It gets no bar."""
    if size_bytes < PAGE_BYTES:
        return 0.0
    return size_bytes


def with_forecast(bars: tuple[PassBar, ...], forecast: tuple[PassBar, ...]) -> tuple[PassBar, ...]:
    """Return the passes so far, followed by the forecast ones."""
    if bars and bars[-1].is_pause:
        return bars
    if bars and bars[-1].sent < 1.0 and len(forecast) > len(bars):
        bars = (*bars[:-1], replace(bars[-1], seconds=max(bars[-1].seconds, forecast[len(bars) - 1].seconds)))
    return (*bars, *forecast[len(bars) :])


def pair_bars(bars: tuple[PassBar, ...], reference: tuple[PassBar, ...]) -> tuple[PassBar, ...]:
    """Return the bars of a forecast with those of another one. Passes pair by number, and the blackouts come last."""
    own = {bar.number: bar for bar in bars}
    others = {bar.number: bar for bar in reference}
    paired = []
    for number in sorted(own.keys() | others.keys(), key=lambda number: number or math.inf):
        bar = own.get(number) or replace(others[number], to_send_bytes=0.0, is_missing=True)
        reference_bytes = others[number].to_send_bytes if number in others else 0.0
        # The two forecasts have different thresholds, and one line would be wrong for the other.
        paired.append(replace(bar, reference_bytes=reference_bytes, threshold_bytes=0.0))
    return tuple(paired)


def forced_stop_text(bars: tuple[PassBar, ...], max_passes: int) -> str:
    """Return why the VM is paused although more than the threshold is left. Empty if it isn't."""
    if len(bars) < 2 or not bars[-1].is_pause or not 0 < bars[-1].threshold_bytes <= bars[-1].to_send_bytes:
        return ""
    if bars[-2].number == max_passes:
        return counted(max_passes, "Limit: {count} pass", "Limit: {count} passes")
    return tr("The passes stop shrinking")


class PassChart(PaintedGraph):
    """A bar for each pass of a live migration, on a logarithmic scale.

    Filled bars have been sent, pale ones are forecast. Below the threshold, the VM is paused to send the rest.
    """

    takes_input = False

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("passes", tr(_TITLE), parent)
        self.bars: tuple[PassBar, ...] = ()
        self._vm = ""
        self._empty_text = ""
        self._stop_text = ""
        self._compared_names: tuple[str, ...] = ()
        """The names of the forecast and of its reference, while two are compared."""
        self._compared_bars: tuple[tuple[PassBar, ...], ...] = ()
        self.setToolTip(
            tr("Filled: sent. Dashed: forecast. The last bar is sent in the blackout, while the VM doesn't run.")
        )
        self.setMinimumSize(240, self.height_for(PLOT_HEIGHT // 4))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def sizeHint(self) -> QSize:
        return QSize(480, self.height_for(PLOT_HEIGHT))

    def height_for(self, plot_height: int) -> int:
        """Return the height that leaves so many pixels for the bars, between the heading and the labels."""
        return plot_height + 4 * self.fontMetrics().height() + 2 * _GAP

    @property
    def plot_area(self) -> QRectF:
        """Where the bars are."""
        line = self.fontMetrics().height()
        left = self.fontMetrics().horizontalAdvance("0.001 GB") + 2 * _GAP
        return QRectF(left, 2 * line + 1.5 * _GAP, self.width() - left - 2, self.height() - self.height_for(0))

    def mark_as_assumed(self, is_assumed: bool) -> None:
        """Say in the heading whether the bars rest on a stand-in."""
        title = marked(tr(_TITLE), is_assumed)
        if title != self.accessibleName():  # It's called for each frame.
            self.setAccessibleName(title)
            self.update()

    def show_passes(self, bars: tuple[PassBar, ...], vm: str = "", empty: str = "", max_passes: int = 0) -> None:
        """Set the bars of the VM with this name. `empty` is shown if there are none."""
        if (bars, vm, empty) != (self.bars, self._vm, self._empty_text) or self._compared_names:
            self.bars = bars
            self._compared_names = ()
            self._vm = vm
            self._empty_text = empty
            self._stop_text = forced_stop_text(bars, max_passes)
            bar_texts = [bar.text for bar in bars]
            self.setAccessibleDescription("; ".join(filter(None, (*bar_texts, self._stop_text))))
            self.update()

    def show_comparison(
        self, bars: tuple[PassBar, ...], reference: tuple[PassBar, ...], names: tuple[str, str], max_passes: int
    ) -> None:
        """Set the bars of a forecast, with those of another one in gray beside them."""
        self.bars = pair_bars(bars, reference)
        self._compared_names = names
        self._compared_bars = (bars, reference)
        self._stop_text = forced_stop_text(bars, max_passes)
        forecasts = zip(names, (bars, reference), strict=True)
        texts = [f"{name}: {'; '.join(bar.text for bar in passes)}" for name, passes in forecasts]
        self.setAccessibleDescription(". ".join(filter(None, (*texts, self._stop_text))))
        self.update()

    def table(self) -> GraphTable:
        if not self._compared_names:
            return self._tabulate(self.bars)
        tables = [self._tabulate(bars) for bars in self._compared_bars]
        named_tables = zip(self._compared_names, tables, strict=True)
        rows = [(name, *row) for name, table in named_tables for row in table.rows]
        return GraphTable(("forecast", *tables[0].headings), rows)

    def _tabulate(self, bars: tuple[PassBar, ...]) -> GraphTable:
        rows = []
        for bar in bars:
            # A time that is only given in words, or as a range, isn't known as a number.
            seconds = None if bar.rough_text or bar.note is not None else bar.seconds
            is_unseen = bar.note is not None and not bar.to_send_bytes
            size_bytes = None if is_unseen else round(bar.to_send_bytes)
            threshold_bytes = round(bar.threshold_bytes) or None
            forecast_bytes = round(bar.forecast_bytes) or None
            rows.append((bar.title, size_bytes, seconds, bar.sent, threshold_bytes, forecast_bytes, bar.below))
        headings = ("pass", "size_bytes", "seconds", "sent_share", "threshold_bytes", "forecast_bytes", "shown_as")
        return GraphTable(headings, rows)

    def shows_title(self) -> bool:
        return True

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        self._paint_heading(painter)
        if not self.bars:
            painter.setPen(colors().muted)
            painter.drawText(self.rect(), _CENTER, self._empty_text or tr("No passes to show"))
            return
        area = self.plot_area
        scale = self._scale(area)
        width = area.width() / len(self.bars)
        self._paint_grid(painter, area, scale)
        for place, bar in enumerate(self.bars):
            slot = QRectF(area.left() + place * width, area.top(), width, area.height())
            self._paint_bar(painter, slot, bar, scale)
        self._paint_threshold(painter, area, scale)
        self._paint_stop(painter, area)

    def _paint_heading(self, painter: QPainter) -> None:
        metrics = self.fontMetrics()
        title = self.accessibleName()
        row = QRectF(2, 0, self.width() - 4, metrics.height())
        write(painter, row, title, colors().text, bold=True)
        if self._compared_names:
            self._paint_compared_names(painter, row.adjusted(1.15 * metrics.horizontalAdvance(title), 0, 0, 0))
        if any(bar.note is not None for bar in self.bars):
            rest_of_row = row
            if any(bar.forecast_bytes for bar in self.bars):
                rest_of_row = self._paint_legend_entry(painter, row, tr("Forecast"), _forecast_pen())
            self._paint_legend_entry(painter, rest_of_row, tr("Measured"), line_pen(line_color(ColorRole.MAIN), 2.0))
        if not self.bars or not self.bars[-1].threshold_bytes:
            return
        size = format_bytes(self.bars[-1].threshold_bytes)
        room = row.width() - 1.3 * metrics.horizontalAdvance(title)
        legend = tr("{vm} switches below {size}", size=size, vm=self._vm)
        if not self._vm or metrics.horizontalAdvance(legend) + _SAMPLE_WIDTH + _GAP > room:
            legend = tr("Threshold {size}", size=size)
        self._paint_legend_entry(painter, row, legend, _threshold_pen())

    def _paint_compared_names(self, painter: QPainter, row: QRectF) -> None:
        """Paint a sample of each kind of bar with its name, from the right, as far as they fit."""
        name, reference_name = self._compared_names
        for text, is_reference in ((name, False), (reference_name, True)):
            end = row.right() - self.fontMetrics().horizontalAdvance(text) - _GAP
            sample = QRectF(end - _SAMPLE_SIDE, row.center().y() - _SAMPLE_SIDE / 2, _SAMPLE_SIDE, _SAMPLE_SIDE)
            if sample.left() < row.left():
                return
            write(painter, row, text, colors().text, is_right=True)
            if is_reference:
                _paint_reference(painter, sample)
            else:
                self._paint_size(painter, sample, PassBar("", 0.0, 0.0))
            row = row.adjusted(0, 0, sample.left() - 3 * _GAP - row.right(), 0)

    def _paint_legend_entry(self, painter: QPainter, row: QRectF, name: str, pen: QPen) -> QRectF:
        """Paint a sample of a line and its name at the right end of a row, and return what is left of the row."""
        write(painter, row, name, colors().text, is_right=True)
        end = row.right() - self.fontMetrics().horizontalAdvance(name) - _GAP
        middle = row.center().y()
        draw_line(painter, pen, end - _SAMPLE_WIDTH, middle, end, middle)
        return row.adjusted(0, 0, end - _SAMPLE_WIDTH - 3 * _GAP - row.right(), 0)

    def _scale(self, area: QRectF) -> _LogScale:
        sizes: list[float] = []
        for bar in self.bars:
            sizes += filter(None, (bar.to_send_bytes, bar.threshold_bytes, bar.forecast_bytes, bar.reference_bytes))
        sizes = sizes or [MIB]
        low = min(sizes) / _ROOM_BELOW
        high = max(sizes)
        low = min(low, high / _MIN_RATIO)
        if self._stop_text:  # The last bars leave a line free for that label.
            share = min(0.5, (self.fontMetrics().height() + 2) / max(1.0, area.height()))
            last = max(max(bar.to_send_bytes, bar.reference_bytes) for bar in self.bars[len(self.bars) // 2 - 1 :])
            high = max(high, low * (last / low) ** (1 / (1 - share)))
        return _LogScale(log_grid_lines(Quantity.BYTES, low, high), low, high, area)

    def _paint_grid(self, painter: QPainter, area: QRectF, scale: _LogScale) -> None:
        scheme = colors()
        has_room = area.height() >= self.fontMetrics().height() * math.log10(scale.high / scale.low)
        painter.fillRect(QRectF(area.left(), round(area.bottom()), area.width(), 1), scheme.border)
        painter.setPen(scheme.muted)
        lines = scale.lines[:: 1 if has_room else 2]
        for line, label in zip(lines, labels_in_one_unit(Quantity.BYTES, lines), strict=True):
            top = round(scale.y_of(line))
            painter.fillRect(QRectF(area.left(), top, area.width(), 1), scheme.border)
            painter.drawText(QRectF(0, top - 20, area.left() - _GAP, 40), _RIGHT, label)

    def _paint_threshold(self, painter: QPainter, area: QRectF, scale: _LogScale) -> None:
        # It follows the speed of the migration, so each pass has its own.
        slot = area.width() / len(self.bars)
        edge = [
            QPointF(area.left() + end * slot, scale.y_of(bar.threshold_bytes))
            for place, bar in enumerate(self.bars)
            if bar.threshold_bytes > 0
            for end in (place, place + 1)
        ]
        if edge:
            painter.setPen(_threshold_pen())
            painter.drawPolyline(edge)

    def _paint_stop(self, painter: QPainter, area: QRectF) -> None:
        """Draw a line between the last pass and the pause, if it isn't the threshold that ends the passes."""
        if not self._stop_text:
            return
        line = self.fontMetrics().height()
        x = round(area.right() - area.width() / len(self.bars)) + 0.5
        width = self.fontMetrics().horizontalAdvance(self._stop_text)
        draw_line(painter, line_color(ColorRole.PAUSE), x, area.top() - line, x, area.bottom())
        label = QRectF(x - width - 2 * _GAP, area.top() - line - 2, width + 2 * _GAP - 1, line)
        self._write(painter, label, self._stop_text)

    def _paint_bar(self, painter: QPainter, slot: QRectF, bar: PassBar, scale: _LogScale) -> None:
        width = min(_MAX_BAR, slot.width() * _BAR_SHARE)
        line = self.fontMetrics().height()
        top = min(scale.y_of(bar.to_send_bytes), slot.bottom() - 2)
        forecast_top = min(scale.y_of(bar.forecast_bytes), slot.bottom() - 2)
        area = QRectF(slot.center().x() - width / 2, top, width, slot.bottom() - top)
        label = QRectF(slot)
        if self._compared_names:
            area, reference = _split_for_reference(slot, area, scale.y_of(bar.reference_bytes))
            label.moveCenter(QPointF(area.center().x(), slot.center().y()))
            if bar.reference_bytes:
                _paint_reference(painter, reference)
            if self.fontMetrics().horizontalAdvance("100.0 MB") > area.width() and bar.reference_bytes:
                top = min(top, reference.top())  # The label is wider than its bar.
        if bar.to_send_bytes:
            self._paint_size(painter, area, bar)
        if bar.forecast_bytes:
            painter.setPen(_forecast_pen())
            painter.setBrush(Qt.BrushStyle.NoBrush)
            painter.drawRoundedRect(
                area.adjusted(-_FORECAST_MARGIN, forecast_top - top, _FORECAST_MARGIN, 0), _CORNER, _CORNER
            )
            top = min(top, forecast_top)
        painter.setFont(semibold(self.font()) if bar.to_send_bytes else self.font())
        painter.setPen(colors().text if bar.to_send_bytes else colors().muted)
        if bar.threshold_bytes > 0 and 0 < top - scale.y_of(bar.threshold_bytes) < line + 2:
            top = scale.y_of(bar.threshold_bytes)  # The line would cross the label.
        size = tr("Nothing")
        if bar.to_send_bytes or bar.forecast_bytes:
            size = format_bytes(bar.to_send_bytes or bar.forecast_bytes)
        if not bar.is_missing:
            self._write(painter, QRectF(label.left(), top - line - 2, label.width(), line), size)
        painter.setFont(self.font())
        painter.setPen(colors().text)
        below = QRectF(slot.left(), slot.bottom() + _GAP / 2, slot.width(), line)
        self._write(painter, below, bar.title)
        painter.setPen(colors().muted)
        if bar.below:
            self._write(painter, below.translated(0, line), bar.below)

    def _paint_size(self, painter: QPainter, area: QRectF, bar: PassBar) -> None:
        role = ColorRole.PAUSE if bar.is_pause else ColorRole.MAIN
        shape = QPainterPath()
        shape.addRoundedRect(area, _CORNER, _CORNER)
        painter.setPen(line_pen(line_color(role), 1.2, is_dashed=bar.sent <= 0))
        painter.setBrush(tint_color(role))
        painter.drawPath(shape)
        painter.setClipRect(QRectF(area.left(), area.top(), area.width() * min(1.0, bar.sent), area.height()))
        painter.fillPath(shape, line_color(role))
        painter.setClipping(False)

    def _write(self, painter: QPainter, area: QRectF, text: str) -> None:
        """Write the label of a bar, shortened if there are many."""
        metrics = QFontMetricsF(painter.font())
        font = painter.font()
        smaller = QFont(painter.font())
        factor = (area.width() - _GAP / 2) / max(1.0, metrics.horizontalAdvance(text))
        if 1 / text_scale(self) <= factor < 1:  # Larger text gives way before a label does.
            smaller.setPointSizeF(font.pointSizeF() * factor)
            metrics = QFontMetricsF(smaller)
        elif metrics.horizontalAdvance(text) > area.width():
            # "Pass 12" becomes "12", and anything else is left out.
            last_word = text.rsplit(maxsplit=1)[-1]
            text = last_word if last_word.isdigit() else ""
        # No grid line strikes it through.
        ground_width = metrics.horizontalAdvance(text) + _GAP if text else 0
        ground = QRectF(0, 0, ground_width, area.height() - 2)
        ground.moveCenter(area.center())
        painter.fillRect(ground, colors().base)
        painter.setFont(smaller)
        painter.drawText(area, _CENTER, text)
        painter.setFont(font)


def _split_for_reference(slot: QRectF, bar: QRectF, reference_top: float) -> tuple[QRectF, QRectF]:
    """Return the places of a bar and of the narrower one beside it, which share the middle of their slot."""
    width = min(bar.width(), slot.width() * _PAIRED_BAR_SHARE)
    reference_width = width * _REFERENCE_SHARE
    gap = min(_GAP / 2, width / 10)
    left = slot.center().x() - (width + gap + reference_width) / 2
    reference_top = min(reference_top, slot.bottom() - 2)
    reference = QRectF(left + width + gap, reference_top, reference_width, slot.bottom() - reference_top)
    return QRectF(left, bar.top(), width, bar.height()), reference


def _paint_reference(painter: QPainter, area: QRectF) -> None:
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(pale(line_color(ColorRole.LIMIT), _REFERENCE_SHADE))
    painter.drawRoundedRect(area, _CORNER, _CORNER)


def _forecast_pen() -> QPen:
    return line_pen(line_color(ColorRole.LIMIT), 1.4, is_dashed=True)


def _threshold_pen() -> QPen:
    return line_pen(line_color(ColorRole.SECOND), 1.6, is_dashed=True)


@dataclass(frozen=True)
class _LogScale:
    """A logarithmic scale with its labeled lines."""

    lines: tuple[float, ...]
    low: float
    high: float
    area: QRectF

    def y_of(self, value: float) -> float:
        low = math.log(self.low)
        high = math.log(self.high)
        share = (math.log(max(value, self.low)) - low) / (high - low)
        return self.area.bottom() - min(1.0, share) * self.area.height()
