"""Live migration graphs: memory by pass, transfer rates, the blackout, and the client's video buffer."""

from __future__ import annotations

import math
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QAccessible, QColor, QFont, QFontMetricsF, QHideEvent, QPainter, QPaintEvent, QPen, QShowEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import GIB, MIB, format_bytes, format_clock, format_rate, format_seconds
from hvgui.gui.graphs.axes import Clock, Quantity
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.graph_panel import GraphPanel
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.migration_series import MigrationSeries, series_of_ended, series_of_running
from hvgui.gui.graphs.plot import EMPTY_LINE, ChartStyle, Drawing, Line, LineStyle, ShadedBand
from hvgui.gui.graphs.recordings import StallSpan, StreamTrack
from hvgui.gui.model.labels.states import PHASES, TASK_KINDS, TASK_STATES
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Forecast

_WHOLE, _BLACKOUT = "whole", "blackout"
_ROOM_AHEAD = 1.15
_MIN_SPAN_SECONDS = 4.0

_LEFT, _TOP, _BELOW, _RIGHT = 58, 20, 32, 6
_BAR_SHARE, _MAX_BAR = 0.62, 76.0
_ROOM_BELOW, _MIN_RATIO = 2.5, 12.0
"""The scale starts this far below the smallest bar, and spans enough to include a grid line."""
_LINES = tuple(float(count * unit) for unit in (1024, MIB, GIB, 1024 * GIB) for count in (1, 10, 100))
"""Round sizes, each about ten times the previous one."""
_CENTER = int(Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextSingleLine)
_BESIDE = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)


def memory_style(clock: Clock = Clock.LAB) -> ChartStyle:
    """Return the style of the chart for sent and remaining memory, with the forecast and the threshold below which
    the VM is paused."""
    return ChartStyle(
        tr("Memory"),
        Quantity.BYTES,
        (
            LineStyle(tr("Forecast"), ColorRole.LIMIT, dashed=True),
            LineStyle(tr("Sent"), ColorRole.SECOND),
            LineStyle(tr("Remaining"), ColorRole.MAIN, filled=True),
            LineStyle(tr("Threshold"), ColorRole.SECOND, dashed=True),
        ),
        clock,
    )


def rates_style(clock: Clock = Clock.LAB) -> ChartStyle:
    """Return the style of the chart that compares the guest's writes with the link."""
    return ChartStyle(
        tr("Rates"),
        Quantity.RATE,
        (LineStyle(tr("Dirty rate"), ColorRole.SECOND), LineStyle(tr("Link rate"), ColorRole.MAIN)),
        clock,
    )


class LiveMigrationPanel(GraphPanel):
    """Shows the running or last migration of a VM, or one particular task (`show_task`)."""

    def __init__(self, bridge: Bridge, vm: VmId, parent: QWidget | None = None) -> None:
        record = bridge.cluster.vms.get(vm)
        name = record.name if record is not None else tr("a virtual machine that was deleted")
        super().__init__(bridge, tr("Migration graphs of {name}", name=name), parent)
        self.vm = vm
        self._task: TaskId | None = None
        self._end_shown = 0.0
        self._last: Task | None = None
        self.choice.addItem(tr("Entire migration"), _WHOLE)
        self.choice.addItem(tr("Around the blackout"), _BLACKOUT)
        self.memory = self.add_chart(memory_style(), shows_time=False, stretch=5)
        self.rates = self.add_chart(rates_style(), shows_time=True, stretch=3)
        self.stream = self.add_chart(stream_style(), stretch=3)
        self.stream.hide()
        bridge.world_replaced.connect(self._take_world)

    def _take_world(self, _opening: object) -> None:
        """Forget the last migration, which may not have happened on this branch."""
        self._last = None

    def show_task(self, task: TaskId) -> None:
        """Show this task permanently."""
        self._task = task
        self.refresh_if_seen()

    def shown_task(self) -> Task | None:
        """Return the task to show: the selected one, the running one, or the last one that ended."""
        cluster, migrations = self.bridge.cluster, self.history.migrations
        if self._task is not None:
            return cluster.tasks.get(self._task) or migrations.ended_task(self._task) or self._last
        if self._last is not None and self._is_between(self._last):
            return self._last
        vm = cluster.vms.get(self.vm)
        running = cluster.tasks.get(vm.task) if vm is not None and vm.task is not None else None
        if running is not None and running.kind.is_migration and running.state is TaskState.RUNNING:
            return running
        ended = migrations.ended_of(self.vm)
        return ended[-1] if ended else None

    def _is_between(self, task: Task) -> bool:
        """Return whether the task has ended but its result is pending, because a video stream is still recovering."""
        if task.state.has_ended or task.id in self.bridge.cluster.tasks:
            return False
        return self.history.migrations.ended_task(task.id) is None

    def series_of(self, task: Task) -> MigrationSeries:
        """Return the task's data, which is exact once it has ended."""
        return series_of(self.bridge, task)

    def refresh(self) -> None:
        """Update the graphs."""
        task = self.shown_task()
        if task is None:
            self._show_nothing()
            return
        if self._last is None or task.id != self._last.id:
            self._end_shown = 0.0
        self._last = task
        series = self.series_of(task)
        words = series_text(self.bridge, task, series)
        self.status.show_message(words)
        start, end = self._window(series, self._forecast_seconds(task))
        blackout = blackout_bands(series)
        forecast = self._forecast_line(task, series)
        threshold = threshold_line(series, start, end)
        lines = (forecast, series.sent, series.rest, threshold)
        figures = {0: "" if len(forecast[0]) else None, **({} if len(threshold[0]) else {3: None})}
        if self._is_close_up(series):
            # The data sent earlier would dwarf what is sent during the blackout.
            lines, figures = (EMPTY_LINE, EMPTY_LINE, series.rest, threshold), {**figures, 0: None, 1: None}
        self.rates.setVisible(series.kind is TaskKind.LIVE_MIGRATION)
        self.memory.draw(Drawing(lines, start, end, (*pass_bands(series), *blackout), words, figures))
        bands = (*pass_bands(series, numbered=False), *(replace(band, label="") for band in blackout))
        self.rates.draw(Drawing((series.dirty, series.link), start, end, bands, words))
        self._draw_stream(start, end, blackout)

    def _show_nothing(self) -> None:
        self.status.show_message(tr("No migrations of this virtual machine yet."))
        end = self.history.now_seconds
        start = max(0.0, end - _MIN_SPAN_SECONDS)
        words = tr("No migrations of this virtual machine yet.")
        self.memory.draw(Drawing((EMPTY_LINE,) * 4, start, start + _MIN_SPAN_SECONDS, words=words))
        self.rates.draw(Drawing((EMPTY_LINE,) * 2, start, start + _MIN_SPAN_SECONDS, words=words))
        self._draw_stream(start, start + _MIN_SPAN_SECONDS, ())

    def _draw_stream(self, start: float, end: float, bands: tuple[ShadedBand, ...]) -> None:
        track = self.history.streams.track(self.vm)
        vm = self.bridge.cluster.vms.get(self.vm)
        has_stream = track is not None or (vm is not None and vm.clients.video is not None)
        if self.stream.isHidden() == has_stream:
            self.stream.setVisible(has_stream)
        if track is not None:
            self.stream.draw(draw_stream(track, start, end, bands))

    def _window(self, series: MigrationSeries, forecast_seconds: float) -> tuple[float, float]:
        """Return the entire migration with room for its future, which grows in steps to keep the axis stable, or the
        blackout."""
        if series.blackout is not None and self._is_close_up(series):
            return around_blackout(series.blackout)
        start = series.start_seconds
        span = max(series.end_seconds - start, _MIN_SPAN_SECONDS)
        margin = 0.02 * span
        if series.has_ended:
            return start - margin, start + max(span * 1.06, span + 1.0)
        if start + span > self._end_shown:
            self._end_shown = start + max(span * _ROOM_AHEAD, forecast_seconds * 1.06)
        return start - margin, self._end_shown

    def _is_close_up(self, series: MigrationSeries) -> bool:
        return self.choice.currentData() == _BLACKOUT and series.blackout is not None

    def _forecast(self, task: Task) -> Forecast | None:
        return self.history.migrations.forecast_of(task.id)

    def _forecast_seconds(self, task: Task) -> float:
        forecast = self._forecast(task)
        if forecast is None or forecast.duration_seconds is None:
            return 0.0
        return forecast.duration_seconds.middle

    def _forecast_line(self, task: Task, series: MigrationSeries) -> Line:
        """Return the forecast of remaining memory, moved to the start of the task."""
        predicted = forecast_series(self._forecast(task), task.vm, self.bridge.cluster.profile.timings)
        if predicted is None:
            return EMPTY_LINE
        return predicted.shifted(series.start_seconds - predicted.start_seconds).rest

    def showEvent(self, event: QShowEvent) -> None:
        """Record this VM's migrations, however many are running."""
        self.history.migrations.watch(self.vm)
        super().showEvent(event)

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop recording."""
        self.history.migrations.unwatch(self.vm)
        super().hideEvent(event)


def threshold_line(series: MigrationSeries, start_seconds: float, end_seconds: float) -> Line:
    """The threshold of a live migration, from one end of the chart to the other. It changes with the speed, so each
    pass has its own."""
    if series.threshold_bytes <= 0.0:
        return EMPTY_LINE
    changes = [one.end_seconds for one in series.passes[:-1]]
    times = np.repeat([start_seconds, *np.clip(changes, start_seconds, end_seconds), end_seconds], 2)[1:-1]
    return times, np.repeat([one.threshold_bytes for one in series.passes], 2).astype(float)


def series_of(bridge: Bridge, task: Task) -> MigrationSeries:
    """Return the data of a migration, which is exact once it has ended."""
    history = history_of(bridge)
    recording = history.migrations.of_task(task.id)
    if task.state.has_ended:
        marks = history.migrations.marks_of(task.id)
        return series_of_ended(task, recording, marks, bridge.cluster.profile.timings)
    return series_of_running(task, recording, history.now_seconds)


def forecast_series(forecast: Forecast | None, vm: VmId, timings: MigrationTimings) -> MigrationSeries | None:
    """Return the forecast data for a VM."""
    tasks = [task for task in forecast.tasks if task.vm == vm and task.kind.is_migration] if forecast else []
    return series_of_ended(tasks[-1], timings=timings) if tasks else None


def pass_bands(series: MigrationSeries, *, numbered: bool = True) -> tuple[ShadedBand, ...]:
    """Return a shaded area with its number for each pass."""
    if series.kind is not TaskKind.LIVE_MIGRATION:
        return ()
    return tuple(
        ShadedBand(
            one.start_seconds,
            one.end_seconds,
            ColorRole.STEP,
            str(one.number) if numbered else "",
            strong=one.number % 2 == 1,
        )
        for one in series.passes
    )


def blackout_bands(series: MigrationSeries) -> tuple[ShadedBand, ...]:
    """Return the area of the blackout with its duration."""
    if series.blackout is None:
        return ()
    label = tr("blackout {length}", length=format_seconds(series.blackout_seconds))
    return (ShadedBand(*series.blackout, ColorRole.BLACKOUT, label),)


def around_blackout(blackout: tuple[float, float]) -> tuple[float, float]:
    """Return a time span around the blackout."""
    length = blackout[1] - blackout[0]
    margin = max(2.0 * length, 0.25)
    return blackout[0] - margin, blackout[1] + margin


def series_text(bridge: Bridge, task: Task, series: MigrationSeries) -> str:
    """Describe the migration in one line: type, target, phase or result, and key values."""
    what = tr(
        "{kind} from {source} to {target}",
        kind=tr(TASK_KINDS[task.kind]),
        source=node_name(bridge.cluster, task.source),
        target=node_name(bridge.cluster, task.target),
    )
    if task.state.has_ended:
        return f"{what}, {_ended_text(task)}"
    parts = [tr(PHASES[task.phase]).lower()]
    if series.passes:
        parts = [tr("pass {number}", number=series.passes[-1].number)]
    if len(series.rest[1]):
        parts += _live_figures(series) if task.kind is TaskKind.LIVE_MIGRATION else _saved_figures(task, series)
    return f"{what}, {', '.join(parts)}"


def _live_figures(series: MigrationSeries) -> list[str]:
    return [
        tr("{rest} remaining", rest=format_bytes(float(series.rest[1][-1]))),
        tr(
            "memory changes at {dirty}, link speed {link}",
            dirty=format_rate(float(series.dirty[1][-1])),
            link=format_rate(float(series.link[1][-1])),
        ),
    ]


def _saved_figures(task: Task, series: MigrationSeries) -> list[str]:
    """Return how much of the saved state was written or remains to be read, and the disk's speed."""
    disk = tr("disk {rate}", rate=format_rate(float(series.link[1][-1])))
    match task.phase:
        case Phase.SAVING:
            return [tr("{saved} saved", saved=format_bytes(float(series.sent[1][-1]))), disk]
        case Phase.READING:
            return [tr("{rest} to read", rest=format_bytes(float(series.rest[1][-1]))), disk]
        case _:
            return []


def _ended_text(task: Task) -> str:
    state = tr(TASK_STATES[task.state]).lower()
    moment = format_clock(task.ended_ns or 0)
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return tr("{state} at {moment}: {why}", state=state, moment=moment, why=task.message or "–")
    return tr(
        "{state} at {moment} after {duration}: {passes} passes, {sent} sent, {blackout} blackout"
        if task.kind is TaskKind.LIVE_MIGRATION
        else "{state} at {moment} after {duration} of blackout",
        state=state,
        moment=moment,
        duration=format_seconds(result.duration_seconds),
        passes=result.passes,
        sent=format_bytes(result.sent_bytes),
        blackout=format_seconds(result.blackout_seconds),
    )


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


def bars_of(series: MigrationSeries | None, *, is_forecast: bool = False) -> tuple[PassBar, ...]:
    """Return the passes of a finished, running or forecast live migration."""
    if series is None:
        return ()
    bars, threshold = [], series.passes[0].threshold_bytes if series.passes else 0.0
    for one in series.passes:
        title, took = tr("Pass {number}", number=one.number), one.end_seconds - one.start_seconds
        sent = 0.0 if is_forecast else one.done
        bars.append(PassBar(title, max(one.memory_bytes, 1.0), took, sent, threshold_bytes=threshold))
        threshold = one.threshold_bytes
    if series.blackout is not None and series.passes:
        rest, sent = max(series.passes[-1].rest_bytes or 0.0, 1.0), 0.0 if is_forecast else 1.0
        bars.append(PassBar(tr("Paused"), rest, series.blackout_seconds, sent, True, threshold))
    return tuple(bars)


def with_forecast(bars: tuple[PassBar, ...], forecast: tuple[PassBar, ...]) -> tuple[PassBar, ...]:
    """Return the passes so far, followed by the forecast ones."""
    return bars if bars and bars[-1].is_pause else (*bars, *forecast[len(bars) :])


class PassChart(QWidget):
    """Filled bars have been sent, pale ones are forecast. Below the threshold, the VM is paused to send the rest."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("passes")
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Memory to copy in each pass"))
        self.bars: tuple[PassBar, ...] = ()
        self.setMinimumSize(240, 104)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def sizeHint(self) -> QSize:
        return QSize(480, 250)

    def show_passes(self, bars: tuple[PassBar, ...]) -> None:
        """Set the bars."""
        if bars != self.bars:
            self.bars = bars
            words = (f"{bar.title}: {format_bytes(bar.to_send_bytes)}, {format_seconds(bar.seconds)}" for bar in bars)
            self.setAccessibleDescription("; ".join(words))
            self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        painter = QPainter(self)
        if not self.bars:
            painter.setPen(QColor(colors().muted))
            painter.drawText(self.rect(), _CENTER, tr("No passes to show"))
            painter.end()
            return
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        area = QRectF(self.rect()).adjusted(_LEFT, _TOP, -_RIGHT, -_BELOW)
        scale = self._scale(area)
        self._paint_ground(painter, area, scale)
        slot = area.width() / len(self.bars)
        for place, bar in enumerate(self.bars):
            self._paint_bar(painter, QRectF(area.left() + place * slot, area.top(), slot, area.height()), bar, scale)
        painter.end()

    def _scale(self, area: QRectF) -> _Decades:
        sizes = [bar.to_send_bytes for bar in self.bars] + [
            bar.threshold_bytes for bar in self.bars if bar.threshold_bytes
        ]
        low, high = min(sizes) / _ROOM_BELOW, max(sizes)
        low = min(low, high / _MIN_RATIO)
        return _Decades(tuple(line for line in _LINES if low <= line <= high), low, high, area)

    def _paint_ground(self, painter: QPainter, area: QRectF, scale: _Decades) -> None:
        scheme = colors()
        has_room = area.height() >= self.fontMetrics().height() * math.log10(scale.high / scale.low)
        painter.setPen(QColor(scheme.border))
        painter.drawLine(area.bottomLeft(), area.bottomRight())
        for line in scale.lines[:: 1 if has_room else 2]:
            top = scale.y_of(line)
            painter.setPen(QPen(QColor(scheme.border), 1.0))
            painter.drawLine(QPointF(area.left(), top), QPointF(area.right(), top))
            painter.setPen(QColor(scheme.muted))
            painter.drawText(QRectF(0, top - 10, _LEFT - 8, 20), _BESIDE, format_bytes(line))
        slot, ground = area.width() / len(self.bars), line_color(ColorRole.STALL)
        ground.setAlphaF(0.09)
        edge: list[QPointF] = []
        for place, bar in enumerate(self.bars):
            if bar.threshold_bytes > 0:
                left, top = area.left() + place * slot, scale.y_of(bar.threshold_bytes)
                edge += [QPointF(left, top), QPointF(left + slot, top)]
        if edge:
            floor = [QPointF(edge[-1].x(), area.bottom()), QPointF(edge[0].x(), area.bottom())]
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(ground)
            painter.drawPolygon([*edge, *floor])
            painter.setPen(QPen(line_color(ColorRole.SECOND), 1.6, Qt.PenStyle.DashLine))
            painter.drawPolyline(edge)

    def _paint_bar(self, painter: QPainter, slot: QRectF, bar: PassBar, scale: _Decades) -> None:
        scheme, tone = colors(), line_color(ColorRole.STALL if bar.is_pause else ColorRole.MAIN)
        width = min(_MAX_BAR, slot.width() * _BAR_SHARE)
        top = min(scale.y_of(bar.to_send_bytes), slot.bottom() - 2)
        area = QRectF(slot.center().x() - width / 2, top, width, slot.bottom() - top)
        pale = QColor(tone)
        pale.setAlphaF(0.18)
        painter.setPen(QPen(tone, 1.2, Qt.PenStyle.SolidLine if bar.sent > 0 else Qt.PenStyle.DashLine))
        painter.setBrush(pale)
        painter.drawRect(area)
        if bar.sent > 0:
            painter.fillRect(QRectF(area.left(), area.top(), width * min(1.0, bar.sent), area.height()), tone)
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        painter.setFont(bold)
        painter.setPen(QColor(scheme.text))
        if bar.threshold_bytes > 0 and 0 < top - scale.y_of(bar.threshold_bytes) < 17:
            top = scale.y_of(bar.threshold_bytes)  # The line would cross the label.
        self._write(painter, QRectF(slot.left(), top - 17, slot.width(), 16), format_bytes(bar.to_send_bytes))
        painter.setFont(self.font())
        self._write(painter, QRectF(slot.left(), slot.bottom() + 2, slot.width(), 15), bar.title)
        painter.setPen(QColor(scheme.muted))
        self._write(painter, QRectF(slot.left(), slot.bottom() + 17, slot.width(), 15), format_seconds(bar.seconds))

    def _write(self, painter: QPainter, area: QRectF, words: str) -> None:
        """Write the label of a bar, shortened if there are many."""
        metrics = QFontMetricsF(painter.font())
        if metrics.horizontalAdvance(words) > area.width():
            words = words.rsplit(maxsplit=1)[-1] if words.rsplit(maxsplit=1)[-1].isdigit() else ""
        painter.drawText(area, _CENTER, words)


@dataclass(frozen=True)
class _Decades:
    """A logarithmic scale with its labeled lines."""

    lines: tuple[float, ...]
    low: float
    high: float
    area: QRectF

    def y_of(self, value: float) -> float:
        low, high = math.log(self.low), math.log(self.high)
        share = (math.log(max(value, self.low)) - low) / (high - low)
        return self.area.bottom() - min(1.0, share) * self.area.height()


def stream_style(clock: Clock = Clock.LAB) -> ChartStyle:
    """Return the style of the chart for one player."""
    return ChartStyle(
        tr("Client's video buffer"),
        Quantity.SECONDS,
        (LineStyle(tr("Buffered"), ColorRole.THIRD, filled=True),),
        clock,
        min_top=2.0,
    )


def draw_stream(
    track: StreamTrack,
    start_seconds: float,
    end_seconds: float,
    bands: tuple[ShadedBand, ...] = (),
) -> Drawing:
    """Draw a stream between two moments, with its stalls."""
    stalls = track.stalls()
    times, buffer = track.line()
    return Drawing(((times, buffer),), start_seconds, end_seconds, (*bands, *stall_bands(stalls)), stream_text(track))


def stall_bands(stalls: tuple[StallSpan, ...]) -> tuple[ShadedBand, ...]:
    """Return a highlighted area for each stall with its duration."""
    return tuple(
        ShadedBand(
            stall.start_seconds,
            stall.end_seconds,
            ColorRole.STALL,
            tr("stalled {length}", length=format_seconds(stall.end_seconds - stall.start_seconds)),
        )
        for stall in stalls
    )


def stream_text(track: StreamTrack) -> str:
    """Describe a stream: `buffer 1.8 s, 1 stall, 4.2 s in total`."""
    buffer = track.line()[1]
    left = format_seconds(float(buffer[-1])) if len(buffer) else tr("unknown")
    count, length = track.totals()
    if not count:
        return tr("buffer {left}, no stalls", left=left)
    stalls = counted(count, "{count} stall", "{count} stalls")
    return tr("buffer {left}, {stalls}, {length} in total", left=left, stalls=stalls, length=format_seconds(length))
