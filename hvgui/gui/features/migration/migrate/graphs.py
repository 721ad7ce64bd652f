"""The charts of the Migrate dialog: the passes, and graphs of the remaining memory, network and video."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QRect, QSize
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.features.migration.comparison import forecast_stream
from hvgui.gui.features.migration.migrate.measured import MeasuredMigration
from hvgui.gui.features.migration.migrate.route_picture import Leg, RoutePicture, Station
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.migration_drawing import (
    pause_bands,
    series_of,
    stall_bands,
)
from hvgui.gui.graphs.migration_scene import MigrationScene, metrics_of, step_moments, steps_in_words
from hvgui.gui.graphs.migration_series import MigrationSeries, series_of_ended
from hvgui.gui.graphs.pass_chart import PLOT_HEIGHT, PassChart, bars_of, with_forecast
from hvgui.gui.graphs.plot import EMPTY_LINE, Line, ShadedBand
from hvgui.gui.graphs.recordings import DIRTY, MARKS, TIME, MigrationRecording
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button
from hvgui.gui.widgets.step_list import ListedStep

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Metric, Preview

_USUAL_SECONDS, _MIN_SECONDS = 30.0, 4.0
_AXIS_STEP = 1.15
"""The time axis grows and shrinks in steps of this size, so that it doesn't jitter with each new forecast."""
_PAST_SHARE, _ROOM_AHEAD = 0.4, 1.08
_MEASURED_BEFORE, _MEASURED_AFTER = 0.15, 1.12
_REFILL_SECONDS = 0.001
_SPACING = 14
_UPPER_SHARE, _UPPER_SHARE_OF_FOUR = 0.52, 0.38
_NETWORK_SHARE = 0.58
_MIN_GRAPH_HEIGHT, _HEIGHT_FOR_ALL = 110, 640
"""With less room than the first, only the passes are shown. With the second, all graphs are."""


class MigrationGraphs(QWidget):
    """Solid lines show what has happened, dashed lines the forecast. All graphs share one time axis."""

    def __init__(self, bridge: Bridge, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._bridge, self._history = bridge, history_of(bridge)
        self._previewed: tuple[Preview, MigrationSeries] | None = None
        self._last_preview: tuple[Task, MigrationRecording, Line] | None = None
        """The last preview with graphs. It outlasts the migration, whose end may be skipped as well."""
        self._skipped: tuple[Task | None, Line] = (None, EMPTY_LINE)
        """What the source node sent while that task's progress was skipped, according to previews that came true."""
        self.steps: tuple[ListedStep, ...] = ()
        self.passes, self.route = PassChart(self), RoutePicture(self)
        is_followed = bridge.session.following is not None
        self.memory = LiveChart(tr("Memory left"), Quantity.BYTES, self, min_plot_height=0, has_readings=is_followed)
        self.network = LiveChart(tr("Network"), Quantity.RATE, self, min_plot_height=0, has_readings=is_followed)
        self.buffer = LiveChart(tr("Client's buffer"), Quantity.SECONDS, self, min_plot_height=0)
        self.buffer.setToolTip(tr("How much video the client has left to play."))
        self._choice = QWidget(self)
        self.buttons = {
            chart: push_button(chart.accessibleName(), name, parent=self._choice)
            for chart, name in (
                (self.memory, "show memory"),
                (self.network, "show network"),
                (self.buffer, "show buffer"),
            )
        }
        for button in self.buttons.values():
            button.setProperty("role", "side")
            button.setCheckable(True)
            button.setAutoExclusive(True)
            button.toggled.connect(self._arrange)
        self._choice.setLayout(hbox(*self.buttons.values(), margins=(0, 0, 8, 6), spacing=6))
        self._is_live, self._has_video, self._is_only_network = True, False, False
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.buttons[self.memory].setChecked(True)

    def minimumSizeHint(self) -> QSize:
        return self.passes.minimumSize()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._arrange()

    def _arrange(self, *_: object) -> None:
        """Give the passes their height first, and the rest to the chosen graph, or to all if there is room."""
        width, height, upper = self.width(), self.height(), self.passes if self._is_live else self.route
        charts = [chart for chart in self.buttons if chart is not self.buffer or self._has_video]
        self.buttons[self.buffer].setVisible(self._has_video)
        shows_all = height >= _HEIGHT_FOR_ALL
        top = self.route.minimumHeight() + _SPACING
        if self._is_live:
            share = _UPPER_SHARE_OF_FOUR if shows_all else _UPPER_SHARE
            top = max(self.passes.height_for(PLOT_HEIGHT), round(share * height))
        rest = QRect(0, top + _SPACING, width, height - top - _SPACING)
        places: dict[QWidget, QRect] = {upper: QRect(0, 0, width, top)}
        if self._is_only_network:
            places, shows_all = {self.network: self.rect()}, True
        elif rest.height() < _MIN_GRAPH_HEIGHT:
            places[upper] = self.rect()
        elif shows_all:
            places |= dict(zip(charts, _split(rest, len(charts)), strict=True))
        else:
            places[next((chart for chart in charts if self.buttons[chart].isChecked()), self.memory)] = rest
            places[self._choice] = QRect(rest.topLeft(), self._choice.sizeHint())
        for chart in self.buttons:
            chart.replace_title(QSize(0, 0) if shows_all else self._choice.sizeHint())
        for part in (self.passes, self.route, *self.buttons, self._choice):
            if part in places:
                part.setGeometry(places[part])
            part.setVisible(part in places)

    def show_scene(self, scene: MigrationScene, empty: str = "") -> None:
        """Draw the current state, and update `steps`. `empty` stands in for the passes if there are none."""
        self._fit_to(is_live=scene.kind is TaskKind.LIVE_MIGRATION, has_video=scene.vm.clients.video is not None)
        self.memory.setToolTip(tr("What the target still lacks, including what has changed since it was sent."))
        asked_ns = scene.asked_ns(self._bridge.time_ns)
        shift = 0.0 if scene.expected is None else in_seconds(asked_ns - scene.expected.asked_ns)
        has_begun = scene.task is not None and scene.task.started_ns is not None
        self._fill_gaps(scene.task)
        real = series_of(self._bridge, scene.task) if scene.task is not None and has_begun else None
        ahead = self._expected_series(scene)
        ahead = None if ahead is None else ahead.shifted(shift)
        whole = real if real is not None and real.has_ended else ahead
        self.steps = steps_in_words(self._bridge, scene, whole)
        if self._is_live:
            bars = with_forecast(bars_of(real), bars_of(ahead, is_forecast=True))
            self.passes.show_passes(bars, scene.vm.name, empty, self._bridge.cluster.profile.pass_rule.max_passes)
        else:
            self._show_route(scene)
        span = self._span(scene)
        previewed = [_previewed(scene.preview, metric, shift) for metric in metrics_of(scene.vm.id, scene.source)]
        bands = _pause_bands(real, whole)
        if scene.kind is TaskKind.MOVE:
            self._draw(self.memory, self._memory_by_node(scene, whole, previewed[1], span[0]), span, bands)
        else:
            self._draw(self.memory, self._remaining_memory(scene, real, ahead, span[0]), span, bands)
        plain = tuple(replace(band, label="") for band in bands)
        self._draw(self.network, self._network_curves(scene, previewed[0], shift, span[0]), span, plain)
        self._show_buffer(scene, real, ahead, span, plain)

    def show_measured(self, measured: MeasuredMigration) -> None:
        """Draw a migration of a followed cluster. Its forecast stays as it was made."""
        self._fit_to(is_live=True, has_video=False, is_only_network=not measured.has_passes)
        self.passes.show_passes(measured.bars(), empty=tr("The passes appear here when the first one begins."))
        forecast_seconds = 0.0 if measured.forecast is None else measured.forecast.seconds
        seconds = max(measured.seconds, forecast_seconds, measured.expected_seconds or 0.0, _MIN_SECONDS)
        seconds = _AXIS_STEP ** math.ceil(math.log(seconds * _MEASURED_AFTER, _AXIS_STEP))
        span = measured.start_seconds - _MEASURED_BEFORE * seconds, measured.start_seconds + seconds
        times, _, _, sent, _ = self._history.node_series(measured.task.source, span[0])
        until = int(np.searchsorted(times, span[1])) + 1
        pause_seconds, end, bands = measured.outcome.blackout_seconds, measured.start_seconds + measured.seconds, []
        if pause_seconds is not None and measured.has_moved:
            label = tr("paused {length}", length=format_seconds(pause_seconds))
            bands.append(ShadedBand(end - pause_seconds, end, ColorRole.PAUSE, label))
        self.memory.setToolTip(tr("What the pass of each moment still has to copy."))
        self._describe_network(measured.task.source)
        lines = measured.memory_lines(), measured.network_lines((times[:until], sent[:until]))
        for chart, (real, ahead) in zip((self.memory, self.network), lines, strict=True):
            curves = (
                Curve(tr("Measured"), ColorRole.MAIN, real, filled=True),
                Curve(tr("Forecast"), ColorRole.LIMIT, forecast=ahead, keeps_forecast=True),
            )
            self._draw(chart, curves, span, tuple(bands))

    def _describe_network(self, source: NodeId) -> None:
        words = "Data that {node} sends on all its networks: the migration, and the traffic of its VMs."
        self.network.setToolTip(tr(words, node=node_name(self._bridge.cluster, source)))

    def _fit_to(self, *, is_live: bool, has_video: bool, is_only_network: bool = False) -> None:
        """Offer the charts that this kind of migration and this VM have."""
        shape = is_live, has_video, is_only_network
        if shape != (self._is_live, self._has_video, self._is_only_network):
            self._is_live, self._has_video, self._is_only_network = shape
            if not self._has_video and self.buttons[self.buffer].isChecked():
                self.buttons[self.memory].setChecked(True)
            self._arrange()

    def _fill_gaps(self, task: Task | None) -> None:
        """Keep the solid lines from cutting straight across a stretch that was skipped."""
        if task is None or self._last_preview is None:
            return
        (expected, rows, (times, sent)), recording = self._last_preview, self._history.migrations.of_task(task.id)
        if recording is None or not _is_same(task, expected):
            return
        gaps, latest = recording.fill_gaps(rows.rows()), recording.latest
        has_come_true = task.state is TaskState.SUCCEEDED and task.ended_ns == expected.ended_ns
        if has_come_true and latest is not None and self._previewed is not None:
            # No row follows a gap at the end, so the moment of the end confirms the preview.
            for point in self._previewed[0].progress:
                if point.time_ns > latest.time_ns:
                    recording.take(point)
            if recording.latest is not latest:
                gaps.append((in_seconds(latest.time_ns), in_seconds(task.ended_ns or 0)))
        for start, end in gaps:
            known = self._skipped[1] if _is_same(task, self._skipped[0]) else EMPTY_LINE
            inside = (times > start) & (times < end)
            self._skipped = task, _merged(known, (times[inside], sent[inside]))

    def _expected_series(self, scene: MigrationScene) -> MigrationSeries | None:
        """Return the forecast, at the times of its own run."""
        task, preview, timings = scene.expected, scene.preview, self._bridge.cluster.profile.timings
        if task is None or preview is None:
            return None if task is None else series_of_ended(task, timings=timings)
        if self._previewed is None or self._previewed[0] is not preview:
            recording = MigrationRecording()
            for progress in preview.progress:
                recording.take(progress)
            self._last_preview = task, recording, _previewed(preview, metrics_of(task.vm, scene.source)[0], 0.0)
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

    def _show_route(self, scene: MigrationScene) -> None:
        cluster, (first, second, third) = self._bridge.cluster, self.steps
        target = "–" if scene.target is None else node_name(cluster, scene.target)
        if scene.kind is TaskKind.QUICK_MIGRATION:
            memory = format_bytes(scene.vm.memory_bytes)
            holds = (tr("Saves {size}", size=memory), tr("Stores the state"), tr("Restores the VM"))
            shares = (1.0 - first.done_share, first.done_share - third.done_share, second.done_share)
            legs = (
                Leg(tr("Write"), first.duration, first.done_share),
                Leg(tr("Read"), second.duration, second.done_share),
            )
        else:
            holds = (tr("Shuts the VM down"), tr("Disks don't move"), tr("Starts the VM"))
            if second.seconds and not third.seconds:  # The VM is off and stays off.
                holds = (tr("Releases the VM"), tr("Disks don't move"), tr("Takes ownership"))
            shares = (1.0 - first.done_share, 1.0, third.done_share)
            legs = (
                Leg(tr("Release"), first.duration, first.done_share),
                Leg(tr("Take over"), second.duration, second.done_share),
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
        moments = step_moments(scene, whole, cluster.profile.timings)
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
        return (Curve(tr("Remaining"), ColorRole.MAIN, measured, rest, filled=True),)

    def _network_curves(
        self, scene: MigrationScene, sent: Line, shift_seconds: float, since_seconds: float
    ) -> tuple[Curve, ...]:
        """Return curves for what the node sends and the rate at which the guest changes memory."""
        times, _, _, measured, _ = self._history.node_series(scene.source, since_seconds)
        if _is_same(scene.task, self._skipped[0]):
            times, measured = self._history.up_to_now(*_merged((times, measured), self._skipped[1]))
        self._describe_network(scene.source)
        curves = (Curve(tr("Sent"), ColorRole.MAIN, (times, measured), sent, filled=True),)
        if scene.kind is not TaskKind.LIVE_MIGRATION:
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
        real: MigrationSeries | None,
        ahead: MigrationSeries | None,
        span: tuple[float, float],
        bands: tuple[ShadedBand, ...],
    ) -> None:
        video, track = scene.vm.clients.video, self._history.streams.track(scene.vm.id)
        if video is None:
            return
        measured, stalls, expected = EMPTY_LINE, track.stalls() if track else (), EMPTY_LINE
        if track is not None:
            times, seconds = self._history.up_to_now(*track.line())
            measured = _with_dent((times, seconds), real, video.buffer_seconds)
        if ahead is not None:
            (times, seconds), _ = forecast_stream(ahead.shifted(-ahead.start_seconds), video.buffer_seconds)
            expected = np.append(times + ahead.start_seconds, span[1]), np.append(seconds, seconds[-1])
        curve = Curve(tr("Buffer"), ColorRole.THIRD, measured, expected, filled=True)
        self._draw(self.buffer, (curve,), span, stall_bands(stalls) or bands)


def _split(area: QRect, count: int) -> list[QRect]:
    """Return a place across the top for the first chart, and places below it for one or two others."""
    height = (area.height() - _SPACING) // 2
    below = QRect(0, area.top() + height + _SPACING, area.width(), height)
    middle = round(_NETWORK_SHARE * area.width())
    beside = [below.adjusted(0, 0, middle - area.width(), 0), below.adjusted(middle + _SPACING, 0, 0, 0)]
    return [QRect(0, area.top(), area.width(), height), *(beside if count > 2 else [below])]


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


def _with_dent(buffer: Line, real: MigrationSeries | None, full_seconds: float) -> Line:
    """Add what a short pause took from the video buffer, if it fell between two measurements."""
    if real is None or real.result is None or real.blackout is None or real.stall_seconds:
        return buffer
    begin, end = real.blackout
    if ((buffer[0] > begin) & (buffer[0] <= end)).any() or not (buffer[0] < begin).any():
        return buffer
    levels = (full_seconds, max(0.0, full_seconds - (end - begin)), full_seconds)
    return _merged(buffer, (np.array([begin, end, end + _REFILL_SECONDS]), np.array(levels)))


def _zero_outside(line: Line, start_seconds: float, end_seconds: float) -> Line:
    times, values = line
    return times, np.where((times >= start_seconds) & (times < end_seconds), values, 0.0)


def _pause_bands(real: MigrationSeries | None, whole: MigrationSeries | None) -> tuple[ShadedBand, ...]:
    """Return the periods in which the VM is unavailable. They are paler while they are only forecast."""
    series = whole or real
    if series is None:
        return ()
    return tuple(replace(band, strong=series is real) for band in pause_bands(series))
