"""The right side of the Migrate dialog: steps, passes, remaining memory, network and the client's buffer."""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from itertools import pairwise
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QAccessible, QColor, QFont, QPainter, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.features.migration.comparison import predicted_stream
from hvgui.gui.features.migration.results import shrinking_text
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.live_migration_panel import (
    PassChart,
    bars_of,
    blackout_bands,
    series_of,
    stall_bands,
    with_forecast,
)
from hvgui.gui.graphs.migration_series import MigrationSeries, saved_after_seconds, series_of_ended
from hvgui.gui.graphs.plot import EMPTY_LINE, Line, ShadedBand
from hvgui.gui.graphs.recordings import DIRTY, MARKS, TIME, Recording
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import steps_in
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, vbox
from hvgui.gui.widgets.progress import BarStep, StepBar

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Metric, Preview

SMALL_PLOT_HEIGHT = 100
_USUAL_SECONDS, _MIN_SECONDS = 30.0, 4.0
_AXIS_STEP = 1.15
"""The time axis grows and shrinks in steps of this size, so that it doesn't jitter with each new forecast."""
_PAST_SHARE, _ROOM_AHEAD = 0.4, 1.08
_ALMOST = 0.97
"""A step isn't shown as completed until it is."""

_CARD_SHARE, _CARD_HEIGHT, _PADDING, _ICON, _GAUGE, _HEAD = 0.235, 88.0, 10.0, 18, 10.0, 7.0
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
_CENTER = int(Qt.AlignmentFlag.AlignCenter)


def metrics_of(vm: VmId, source: NodeId) -> tuple[Metric, Metric]:
    """Return the metrics that the graphs need from a preview: the source's network and the VM's memory."""
    return ("node_sent_bytes_per_second", source), ("vm_memory_bytes", vm)


@dataclass(frozen=True)
class MigrationScene:
    """What is known of one VM's migration."""

    vm: VirtualMachine
    kind: TaskKind
    source: NodeId
    target: NodeId | None
    task: Task | None = None
    """The real task, once it has been requested."""
    expected: Task | None = None
    """The same task as it ends in the forecast."""
    preview: Preview | None = None
    """The run that `expected` comes from, if it has graphs."""
    phase_seconds: dict[Phase, float] = field(default_factory=dict)
    """The start of each phase relative to the request, as far as previews have shown."""

    def asked_ns(self, now_ns: int) -> int:
        """When the request was made. Until then, the forecast begins now."""
        return now_ns if self.task is None else self.task.asked_ns

    def end_ns(self, now_ns: int) -> int | None:
        """When the migration has ended or will end, on the lab's clock."""
        if self.task is not None and self.task.ended_ns is not None:
            return self.task.ended_ns
        if self.expected is None or self.expected.ended_ns is None:
            return None
        return self.asked_ns(now_ns) + self.expected.ended_ns - self.expected.asked_ns


class MigrationGraphs(QWidget):
    """Solid lines show what has happened, dashed lines the forecast. All graphs share one time axis."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge, self._history = bridge, history_of(bridge)
        self._previewed: tuple[Preview, MigrationSeries] | None = None
        self._foreseen: tuple[Task, Recording, Line] | None = None
        """The last preview with graphs. It outlasts the migration, whose end may be skipped as well."""
        self._skipped: tuple[Task | None, Line] = (None, EMPTY_LINE)
        """What the source node sent while that task's progress was skipped, according to previews that came true."""
        self.steps, self.passes, self.route = StepBar(self), PassChart(self), RoutePicture(self)
        self.threshold = Label(parent=self, name="threshold")
        self.threshold.setToolTip(
            tr("The dashed line shows how much memory this migration can send during a short pause.")
        )
        self.threshold.setProperty("tone", "warning")
        self.shrinking = Label(parent=self, role="muted", name="shrinking")
        for label in (self.shrinking, self.threshold):
            label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.threshold.setAlignment(Qt.AlignmentFlag.AlignRight)
        self.memory = LiveChart(tr("Memory"), Quantity.BYTES, self)
        self.network = LiveChart(tr("All networks"), Quantity.RATE, self, min_plot_height=SMALL_PLOT_HEIGHT)
        self.buffer = LiveChart(tr("Video"), Quantity.SECONDS, self, min_plot_height=SMALL_PLOT_HEIGHT)
        self._about_passes = QWidget(self)
        heading = hbox(Label(tr("Memory to copy in each pass"), self, role="strong"), (self.threshold, 1))
        self._about_passes.setLayout(vbox(heading, self.shrinking, (self.passes, 1), margins=0, spacing=1))
        small = hbox((self.network, 1), (self.buffer, 1), spacing=10)
        rows = (self.steps, (self._about_passes, 16), (self.route, 10), (self.memory, 18), (small, 12))
        self.setLayout(vbox(*rows, margins=0, spacing=6))
        self.buffer.setToolTip(tr("How much video the client has left to play."))
        self.route.hide()

    def show_scene(self, scene: MigrationScene) -> None:
        """Draw the current state."""
        now_ns = self._bridge.time_ns
        asked_ns = scene.asked_ns(now_ns)
        shift = 0.0 if scene.expected is None else in_seconds(asked_ns - scene.expected.asked_ns)
        has_begun = scene.task is not None and scene.task.started_ns is not None
        self._fill_gaps(scene.task)
        real = series_of(self._bridge, scene.task) if scene.task is not None and has_begun else None
        ahead = self._expected_series(scene)
        ahead = None if ahead is None else ahead.shifted(shift)
        whole = real if real is not None and real.has_ended else ahead
        steps = self._steps(scene, whole)
        self.steps.show_steps(steps)
        is_live = scene.kind is TaskKind.LIVE_MIGRATION
        self._about_passes.setVisible(is_live)
        self.route.setVisible(not is_live)
        if is_live:
            self._show_passes(scene, real, ahead)
        else:
            self._show_route(scene, steps)
        span = self._span(scene)
        previewed = [_previewed(scene.preview, metric, shift) for metric in metrics_of(scene.vm.id, scene.source)]
        bands = _pause_bands(scene.kind, real, whole)
        if scene.kind is TaskKind.MOVE:
            self._draw(self.memory, self._memory_by_node(scene, whole, previewed[1], span[0]), span, bands)
        else:
            self._draw(self.memory, self._remaining_memory(scene, real, ahead, span[0]), span, bands)
        plain = tuple(replace(band, label="") for band in bands)
        self._draw(self.network, self._network_curves(scene, previewed[0], shift, span[0]), span, plain)
        self._show_buffer(scene, ahead, span, plain)

    def _fill_gaps(self, task: Task | None) -> None:
        """Keep the solid lines from cutting straight across a stretch that was skipped."""
        if task is None or self._foreseen is None:
            return
        (expected, rows, (times, sent)), recording = self._foreseen, self._history.migrations.of_task(task.id)
        if recording is None or not _is_same(task, expected):
            return
        for start, end in recording.fill_gaps(rows.rows()):
            known = self._skipped[1] if _is_same(task, self._skipped[0]) else EMPTY_LINE
            inside = (times > start) & (times < end)
            self._skipped = task, _merged(known, (times[inside], sent[inside]))

    def _expected_series(self, scene: MigrationScene) -> MigrationSeries | None:
        """Return the forecast, at the times of its own run."""
        task, preview, timings = scene.expected, scene.preview, self._bridge.cluster.profile.timings
        if task is None or preview is None:
            return None if task is None else series_of_ended(task, timings=timings)
        if self._previewed is None or self._previewed[0] is not preview:
            recording = Recording()
            for progress in preview.progress:
                recording.take(progress)
            self._foreseen = task, recording, _previewed(preview, metrics_of(task.vm, scene.source)[0], 0.0)
            is_real = scene.task is not None and scene.task.asked_ns == task.asked_ns
            marks = dict(self._history.migrations.marks_of(task.id)) if is_real else {}
            told = (event for event in preview.events if event.task == task.id and event.code in MARKS)
            marks |= {event.code: in_seconds(event.time_ns) for event in told}
            self._previewed = preview, series_of_ended(task, recording, marks, timings)
        return self._previewed[1]

    def _span(self, scene: MigrationScene) -> tuple[float, float]:
        """Return the time range. It follows the clock until the request is sent, and is fixed after that."""
        now_ns = self._bridge.time_ns
        asked_ns, end_ns = scene.asked_ns(now_ns), scene.end_ns(now_ns)
        seconds = _USUAL_SECONDS if end_ns is None else in_seconds(end_ns - asked_ns)
        if scene.task is not None and not scene.task.state.has_ended:
            seconds = max(seconds, in_seconds(now_ns - asked_ns))
        seconds = _AXIS_STEP ** math.ceil(math.log(max(seconds, _MIN_SECONDS) * _ROOM_AHEAD, _AXIS_STEP))
        return in_seconds(asked_ns) - _PAST_SHARE * seconds, in_seconds(asked_ns) + seconds

    def _draw(
        self, chart: LiveChart, curves: tuple[Curve, ...], span: tuple[float, float], bands: tuple[ShadedBand, ...]
    ) -> None:
        chart.show_curves(curves, self._history.now_seconds, bands=bands, span=span)

    # Steps, and the picture below them

    def _steps(self, scene: MigrationScene, whole: MigrationSeries | None) -> tuple[BarStep, ...]:
        """Return the steps, numbered as in Microsoft's article. Durations are shown only if known."""
        titles = _step_titles(scene.kind)
        moments = self._step_moments(scene, whole)
        spans: list[tuple[float, float] | None] = [*pairwise(moments)] if moments else [None] * len(titles)
        steps = []
        for title, span, done in zip(titles, spans, self._shares_done(scene, spans), strict=True):
            seconds = 0.0 if span is None else max(0.0, span[1] - span[0])
            steps.append(BarStep(title, seconds, done, format_seconds(seconds) if seconds else ""))
        return tuple(steps)

    def _step_moments(self, scene: MigrationScene, whole: MigrationSeries | None) -> tuple[float, ...]:
        """Return when each step begins and the last one ends, or nothing if that isn't known."""
        ended = scene.task if scene.task is not None and scene.task.state.has_ended else scene.expected
        if whole is None or ended is None or ended.state is not TaskState.SUCCEEDED:
            return ()
        start, end, timings = whole.start_seconds, whole.end_seconds, self._bridge.cluster.profile.timings
        if scene.kind is TaskKind.LIVE_MIGRATION and whole.passes:
            first, last, arp = whole.passes[0], whole.passes[-1], end - timings.arp_seconds
            return (
                start,
                first.start_seconds,
                first.end_seconds,
                last.end_seconds,
                arp - timings.resume_seconds,
                arp,
                end,
            )
        saved = saved_after_seconds(whole)
        if saved is not None:
            return start, start + saved, end - timings.quick_fixed_seconds, end
        if scene.kind is TaskKind.MOVE and Phase.STARTING in scene.phase_seconds:
            moving = scene.phase_seconds.get(Phase.MOVING_OWNERSHIP, 0.0)
            return start, start + moving, start + scene.phase_seconds[Phase.STARTING], end
        is_off = scene.kind is TaskKind.MOVE and whole.blackout is None and not scene.vm.state.holds_memory
        return (start, start, end, end) if is_off else ()

    def _shares_done(self, scene: MigrationScene, spans: list[tuple[float, float] | None]) -> list[float]:
        """Return each step's progress. The task gives the current step, and the forecast how far along it is."""
        task = scene.task
        if task is None or task.state.has_ended:
            return [float(task is not None and task.state is TaskState.SUCCEEDED)] * len(spans)
        recording = self._history.migrations.of_task(task.id)
        shares = []
        for step, span in zip(steps_in(task, recording.latest if recording else None), spans, strict=True):
            if step.is_present and span is not None and span[1] > span[0]:
                shares.append(min(_ALMOST, max(0.0, (self._history.now_seconds - span[0]) / (span[1] - span[0]))))
            else:
                shares.append(step.done)
        return shares

    def _show_passes(self, scene: MigrationScene, real: MigrationSeries | None, ahead: MigrationSeries | None) -> None:
        bars = with_forecast(bars_of(real), bars_of(ahead, is_forecast=True))
        self.passes.show_passes(bars)
        threshold = bars[-1].threshold_bytes if bars else 0.0
        words = tr("Threshold {size}: below it, the VM is paused", size=format_bytes(threshold))
        self.threshold.setText(words if threshold else "")
        results = (task.result for task in (scene.task, scene.expected) if task is not None)
        self.shrinking.setText(shrinking_text(next(filter(None, results), None)))
        self.shrinking.setToolTip(self.shrinking.text())
        self.shrinking.setVisible(bool(self.shrinking.text()))

    def _show_route(self, scene: MigrationScene, steps: tuple[BarStep, ...]) -> None:
        cluster, (first, second, third) = self._bridge.cluster, steps
        target = "–" if scene.target is None else node_name(cluster, scene.target)
        if scene.kind is TaskKind.QUICK_MIGRATION:
            memory = format_bytes(scene.vm.memory_bytes)
            holds = (tr("Saves {size}", size=memory), tr("Stores the state"), tr("Restores the VM"))
            shares = (1.0 - first.done_share, first.done_share - third.done_share, second.done_share)
            legs = (
                Leg(tr("Write"), first.details, first.done_share),
                Leg(tr("Read"), second.details, second.done_share),
            )
        else:
            holds = (tr("Shuts the VM down"), tr("Disks don't move"), tr("Starts the VM"))
            if second.seconds and not third.seconds:  # The VM is off and stays off.
                holds = (tr("Releases the VM"), tr("Disks don't move"), tr("Takes ownership"))
            shares = (1.0 - first.done_share, 1.0, third.done_share)
            legs = (
                Leg(tr("Release"), first.details, first.done_share),
                Leg(tr("Take over"), second.details, second.done_share),
            )
        places = (("server", node_name(cluster, scene.source)), ("database", tr("Storage")), ("server", target))
        stations = (Station(*place, words, share) for place, words, share in zip(places, holds, shares, strict=True))
        self.route.show_route(tuple(stations), legs)

    # Graphs

    def _memory_by_node(
        self, scene: MigrationScene, whole: MigrationSeries | None, previewed: Line, since_seconds: float
    ) -> tuple[Curve, ...]:
        """Return each node's curve. A move copies nothing: memory is freed on one node and assigned on the other."""
        times, _, _, assigned, _ = self._history.vm_series(scene.vm.id, since_seconds)
        now, cluster = self._history.now_seconds, self._bridge.cluster
        measured = np.append(times, now), np.append(assigned, scene.vm.assigned_bytes)
        moments = self._step_moments(scene, whole)
        if moments:
            left, arrived = moments[1:3]
        else:
            left = arrived = math.inf if scene.vm.owner == scene.source else in_seconds(scene.asked_ns(0))
        stays = ((scene.source, ColorRole.MAIN, -math.inf, left), (scene.target, ColorRole.THIRD, arrived, math.inf))
        return tuple(
            Curve(
                tr("On {node}", node=node_name(cluster, node)),
                role,
                _zero_outside(measured, start, end),
                _zero_outside(previewed, start, end),
                filled=True,
                stepped=True,
            )
            for node, role, start, end in stays
            if node is not None
        )

    def _remaining_memory(
        self, scene: MigrationScene, real: MigrationSeries | None, ahead: MigrationSeries | None, since_seconds: float
    ) -> tuple[Curve, ...]:
        times, _, _, assigned, _ = self._history.vm_series(scene.vm.id, since_seconds)
        # Until the migration begins, all of the VM's memory remains to be moved.
        now = self._history.now_seconds
        before = times < (now if real is None else real.start_seconds)
        parts: list[Line] = [(times[before], assigned[before])]
        if real is None:
            parts.append((np.array([now]), np.array([float(scene.vm.assigned_bytes)])))
        else:
            parts.append(real.rest)
            if scene.task is not None and scene.task.state is TaskState.SUCCEEDED:
                parts.append((np.array([max(now, real.end_seconds)]), np.zeros(1)))
        measured = np.concatenate([part[0] for part in parts]), np.concatenate([part[1] for part in parts])
        rest = EMPTY_LINE if ahead is None else ahead.rest
        if ahead is not None and real is None and len(rest[0]):
            rest = np.append(now, rest[0]), np.append(rest[1][0], rest[1])  # It may have to wait in the queue.
        name = tr("Sent") if scene.kind is TaskKind.LIVE_MIGRATION else tr("Saved")
        return (
            Curve(tr("Remaining"), ColorRole.MAIN, measured, rest, filled=True),
            Curve(name, ColorRole.THIRD, real.sent if real else EMPTY_LINE, ahead.sent if ahead else EMPTY_LINE),
        )

    def _network_curves(
        self, scene: MigrationScene, sent: Line, shift_seconds: float, since_seconds: float
    ) -> tuple[Curve, ...]:
        """Return curves for what the node sends and, if there is room, the rate at which the guest changes memory."""
        times, _, _, measured, _ = self._history.node_series(scene.source, since_seconds)
        if _is_same(scene.task, self._skipped[0]):
            times, measured = self._history.up_to_now(*_merged((times, measured), self._skipped[1]))
        source = node_name(self._bridge.cluster, scene.source)
        words = "Data that {node} sends on all its networks: the migration, and the traffic of its VMs."
        self.network.setToolTip(tr(words, node=source))
        name = tr("Sent") if scene.vm.clients.video is not None else tr("Sent by {node}", node=source)
        curves = (Curve(name, ColorRole.MAIN, (times, measured), sent, filled=True),)
        if scene.kind is not TaskKind.LIVE_MIGRATION or scene.vm.clients.video is not None:
            return curves
        recording = None if scene.task is None else self._history.migrations.of_task(scene.task.id)
        recorded = EMPTY_LINE if recording is None else (recording.rows()[:, TIME], recording.rows()[:, DIRTY])
        points = () if scene.preview is None else scene.preview.progress
        expected = (
            np.array([in_seconds(one.time_ns) + shift_seconds for one in points]),
            np.array([one.dirty_bytes_per_second for one in points]),
        )
        times, rates = self._history.up_to_now(*recorded)
        return (*curves, Curve(tr("Memory changes"), ColorRole.SECOND, (times, rates), expected))

    def _show_buffer(
        self,
        scene: MigrationScene,
        ahead: MigrationSeries | None,
        span: tuple[float, float],
        bands: tuple[ShadedBand, ...],
    ) -> None:
        video, track = scene.vm.clients.video, self._history.streams.track(scene.vm.id)
        self.buffer.setVisible(video is not None)
        if video is None:
            return
        measured, stalls, expected = EMPTY_LINE, track.stalls() if track else (), EMPTY_LINE
        if track is not None:
            times, seconds = self._history.up_to_now(*track.line())
            measured = times, seconds
        if ahead is not None:
            (times, seconds), _ = predicted_stream(ahead.shifted(-ahead.start_seconds), video.buffer_seconds)
            expected = np.append(times + ahead.start_seconds, span[1]), np.append(seconds, seconds[-1])
        curve = Curve(tr("Buffer"), ColorRole.THIRD, measured, expected, filled=True)
        self._draw(self.buffer, (curve,), span, stall_bands(stalls) or bands)


def _step_titles(kind: TaskKind) -> tuple[str, ...]:
    """Return short titles for the steps of `steps_in`."""
    if kind is TaskKind.LIVE_MIGRATION:
        return tr("Set up"), tr("1 Copy memory"), tr("2 Copy changes"), tr("3 Pause"), tr("4 Start"), tr("ARP")
    if kind is TaskKind.QUICK_MIGRATION:
        return tr("1 Save state"), tr("2 Copy state"), tr("3 Start, ARP")
    return tr("1 Shut down"), tr("2 Move"), tr("3 Start")


def _previewed(preview: Preview | None, metric: Metric, shift_seconds: float) -> Line:
    if preview is None or metric not in preview.values:
        return EMPTY_LINE
    return preview.seconds + in_seconds(preview.asked_ns) + shift_seconds, preview.values[metric]


def _is_same(task: Task | None, other: Task | None) -> bool:
    """Return whether they are one task. Its number alone may belong to another one on another branch."""
    return task is not None and other is not None and (task.id, task.asked_ns) == (other.id, other.asked_ns)


def _merged(line: Line, more: Line) -> Line:
    """Return the points of both in their order. Where both have one, the first line counts."""
    times, places = np.unique(np.concatenate((line[0], more[0])), return_index=True)
    return times, np.concatenate((line[1], more[1]))[places]


def _zero_outside(line: Line, start_seconds: float, end_seconds: float) -> Line:
    times, values = line
    return times, np.where((times >= start_seconds) & (times < end_seconds), values, 0.0)


def _pause_bands(kind: TaskKind, real: MigrationSeries | None, whole: MigrationSeries | None) -> tuple[ShadedBand, ...]:
    """Return the periods in which the VM is unavailable. They are paler while they are only forecast."""
    series = whole or real
    if series is None:
        return ()
    bands = blackout_bands(series)
    if kind is not TaskKind.LIVE_MIGRATION:
        label = tr("downtime {length}", length=format_seconds(series.blackout_seconds))
        bands = tuple(replace(band, label=label) for band in bands)
    return tuple(replace(band, strong=series is real) for band in bands)


@dataclass(frozen=True)
class Station:
    """A node or the storage. `share` is how much of the VM is there, 0..1."""

    icon: str
    name: str
    holds: str
    share: float


@dataclass(frozen=True)
class Leg:
    """The arrow between two stations. `done` is 0..1."""

    action: str
    details: str
    done: float


class RoutePicture(QWidget):
    """Arrows are dashed until the VM has passed them, like the forecasts of the graphs."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("route")
        set_accessible_role(self, QAccessible.Role.Graphic)
        self.setAccessibleName(tr("Migration path"))
        self.stations: tuple[Station, ...] = ()
        self.legs: tuple[Leg, ...] = ()
        self.setMinimumSize(240, 100)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)

    def show_route(self, stations: tuple[Station, ...], legs: tuple[Leg, ...]) -> None:
        """Show the stations and the legs between them."""
        if (stations, legs) != (self.stations, self.legs):
            self.stations, self.legs = stations, legs
            self.setAccessibleDescription("; ".join(f"{one.name}: {one.holds}" for one in stations))
            self.setToolTip("\n".join(f"{one.name}: {one.holds}" for one in stations))
            self.update()

    def paintEvent(self, _event: QPaintEvent) -> None:
        if not self.legs:
            return
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        width, top = (self.width() - 2) * _CARD_SHARE, (self.height() - _CARD_HEIGHT) / 2
        gap = (self.width() - 2 - width * len(self.stations)) / len(self.legs)
        for place, station in enumerate(self.stations):
            self._paint_station(painter, QRectF(1 + place * (width + gap), top, width, _CARD_HEIGHT), station)
        for place, leg in enumerate(self.legs):
            self._paint_leg(painter, QRectF(width + place * (width + gap) + 6, top, gap - 10, _CARD_HEIGHT), leg)
        painter.end()

    def _paint_station(self, painter: QPainter, card: QRectF, station: Station) -> None:
        scheme, inner = colors(), card.adjusted(_PADDING, _PADDING, -_PADDING, -_PADDING)
        painter.setPen(QPen(QColor(scheme.accent if station.share > 0 else scheme.border), 1.2))
        painter.setBrush(QColor(scheme.alternate))
        painter.drawRoundedRect(card, 6, 6)
        painter.drawPixmap(inner.topLeft(), pixmap(station.icon, "accent" if station.share > 0 else "muted", _ICON))
        name = QRectF(inner.left() + _ICON + 6, inner.top(), inner.width() - _ICON - 2, _ICON)
        self._write(painter, name, station.name, _LEFT, is_strong=True)
        self._write(painter, QRectF(inner.left(), inner.top() + 28, inner.width() + 6, 18), station.holds, _LEFT)
        gauge = QRectF(inner.left(), inner.bottom() - _GAUGE, inner.width(), _GAUGE)
        painter.setPen(Qt.PenStyle.NoPen)
        for share, ground in ((1.0, scheme.border), (station.share, scheme.accent)):
            painter.setBrush(QColor(ground))
            painter.drawRoundedRect(QRectF(gauge.left(), gauge.top(), gauge.width() * share, _GAUGE), 3, 3)

    def _paint_leg(self, painter: QPainter, area: QRectF, leg: Leg) -> None:
        accent, middle = QColor(colors().accent), area.center().y()
        start, end = area.left(), area.right() - _HEAD
        painter.setPen(QPen(accent, 1.4, Qt.PenStyle.DashLine))
        painter.drawLine(QPointF(start, middle), QPointF(end, middle))
        painter.fillRect(QRectF(start, middle - 1.5, (end - start) * leg.done, 3), accent)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(accent)
        painter.drawPolygon([QPointF(end, middle - 5), QPointF(area.right(), middle), QPointF(end, middle + 5)])
        self._write(painter, QRectF(start, middle - 24, area.width(), 18), leg.action, _CENTER, is_strong=True)
        self._write(painter, QRectF(start, middle + 6, area.width(), 18), leg.details, _CENTER)

    def _write(self, painter: QPainter, area: QRectF, words: str, align: int, *, is_strong: bool = False) -> None:
        font = QFont(self.font())
        font.setWeight(QFont.Weight.DemiBold if is_strong else QFont.Weight.Normal)
        painter.setFont(font)
        painter.setPen(QColor(colors().text if is_strong else colors().muted))
        fitting = painter.fontMetrics().elidedText(words, Qt.TextElideMode.ElideRight, int(area.width()))
        painter.drawText(area, align, fitting)
