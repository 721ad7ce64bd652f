"""Draws a migration in the charts of the Migrate dialog: its forecast, and then what happens."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.time_range import TimeRange, format_time_range
from hvgui.cluster.rules.knowledge.assumed_figures import (
    rests_on_stand_in,
)
from hvgui.cluster.rules.measurements.time_ranges import time_range_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.migration.migrate import curves
from hvgui.gui.features.migration.migrate.charts import ABOUT_MEMORY_LEFT, MigrationCharts, with_rough_blackout
from hvgui.gui.features.migration.migrate.course import CourseBuilder, MigrationCourse
from hvgui.gui.features.migration.migrate.figures import whole_seconds
from hvgui.gui.features.migration.migrate.route import route_of
from hvgui.gui.features.migration.migrate.steady_labels import label_bars, label_blackout, label_steps
from hvgui.gui.graphs.axes import steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.migration_drawing import (
    stall_bands,
)
from hvgui.gui.graphs.migration_scene import MigrationScene, steps_in_words
from hvgui.gui.graphs.painted.pass_chart import bars_of, with_forecast
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.model.steady_times import SteadyTimes
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep
lazy from hvgui.gui.features.migration.migrate.measured_migration import MeasuredMigration

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_USUAL_SECONDS = 30.0
_PAST_SHARE = 0.08
_PAST_SHARE_IF_MEASURED = 0.15
_PAST_SHARE_IF_REOPENED = 0.02


class TimeSpan(NamedTuple):
    """The ends of the time axis, and the start of the migration, from which it counts once that is long past."""

    since_seconds: float
    start_seconds: float
    until_seconds: float


class MigrationGraphs(MigrationCharts):
    """Solid lines show what has happened, dashed lines the forecast. All graphs share one time axis."""

    def __init__(self, bridge: Bridge, steady: SteadyTimes) -> None:
        self._steady = steady
        self._drawn: tuple[MigrationCourse, TimeSpan] | None = None
        super().__init__(bridge, has_readings=bridge.following is not None)
        self._history = history_of(bridge)
        self._courses = CourseBuilder(bridge)
        self._past_share = _PAST_SHARE_IF_REOPENED
        self.steps: tuple[ListedStep, ...] = ()
        """The steps of the scene that was drawn last."""

    def _draw_revealed(self) -> None:
        if self._drawn is not None and self._drawn[0].scene.source in self._bridge.cluster.nodes:
            self._draw_other_graphs(*self._drawn)

    # A simulated migration

    def show_scene(self, scene: MigrationScene, why_no_passes: str = "", *, is_refused: bool = False) -> None:
        """Draw the current state, and update `steps`. A refused migration has no passes, and shows its way."""
        cluster = self._bridge.cluster
        has_passes = scene.kind is TaskKind.LIVE_MIGRATION and not is_refused
        self._fit_to(is_live=has_passes, has_video=scene.vm.clients.video is not None and scene.has_guest)
        if scene.task is None:
            # A draft shows what leads up to now, and its axis must not jump when it is sent.
            self._past_share = _PAST_SHARE
        self._mark_as_assumed(is_assumed=rests_on_stand_in(cluster, scene.vm, Input.VM_MEMORY))
        course = self._courses.course_of(scene)
        self.steps = steps_in_words(self._bridge, scene, course.whole)
        if course.ahead is not None:
            self.steps = tuple(label_steps(self._steady, scene.vm.id, self.steps, course.ahead))
        time_range = None
        if scene.task is None and scene.expected is not None:
            time_range = time_range_of(cluster, (scene.expected,), whole_seconds(scene.expected))
        if self._is_live:
            ahead = label_bars(self._steady, scene.vm.id, bars_of(course.ahead, is_forecast=True))
            bars = with_forecast(bars_of(course.so_far), tuple(ahead))
            if scene.task is None and is_imported(cluster):
                bars = tuple(with_rough_blackout(bar, time_range) for bar in bars)
            self.passes.show_passes(bars, scene.vm.name, why_no_passes, cluster.profile.pass_rule.max_passes)
        else:
            self.steps = tuple(_with_range(step, time_range) for step in self.steps)
            self.route.show_route(*route_of(cluster, scene, self.steps))
        self._draw_course(course, self._span_of(scene, time_range), time_range)

    def _span_of(self, scene: MigrationScene, time_range: TimeRange | None) -> TimeSpan:
        """The axis follows the clock until the request is sent, and is fixed after that."""
        now_ns = self._bridge.time_ns
        asked_ns = scene.asked_ns(now_ns)
        seconds = _USUAL_SECONDS
        if (end_ns := scene.end_ns(now_ns)) is not None:
            seconds = in_seconds(end_ns - asked_ns)
        if scene.task is not None and not scene.task.state.has_ended:
            seconds = max(seconds, in_seconds(now_ns - asked_ns))
        if time_range is not None:
            seconds = max(seconds, time_range.high_seconds)
        return _steady_span(in_seconds(asked_ns), seconds, self._past_share)

    def _draw_course(self, course: MigrationCourse, span: TimeSpan, time_range: TimeRange | None) -> None:
        scene = course.scene
        history = self._history
        since_seconds = span.since_seconds
        blackout = curves.shaded_blackout(course)
        if scene.task is None and is_imported(self._bridge.cluster):
            blackout = tuple(replace(band, label=tr("blackout")) for band in blackout)
        elif course.ahead is not None and course.whole is course.ahead:
            blackout = tuple(label_blackout(self._steady, scene.vm.id, band, course.ahead) for band in blackout)
        if scene.kind is TaskKind.MOVE:
            memory = curves.memory_by_node(course, history, self._bridge.cluster, since_seconds)
            self.memory.setToolTip(tr("The VM's memory on each node. A move copies none of it."))
        else:
            memory = [curves.remaining_memory(course, history, since_seconds)]
            self.memory.setToolTip(tr(ABOUT_MEMORY_LEFT))
        if time_range is not None:
            memory[0] = memory[0].with_range(span.start_seconds, time_range)
        self._draw(self.memory, memory, span, (*curves.shaded_setup(course.whole or course.so_far), *blackout))
        self._drawn = (course, span)
        self._draw_other_graphs(course, span)

    def _draw_other_graphs(self, course: MigrationCourse, span: TimeSpan) -> None:
        """Draw the graphs of the network and the buffer, unless both are hidden, as they mostly are."""
        scene = course.scene
        if self.network.isHidden() and self.buffer.isHidden():
            return
        unlabeled_blackout = tuple(replace(band, label="") for band in curves.shaded_blackout(course))
        self._describe_network(scene.source, is_own_traffic=scene.kind is TaskKind.LIVE_MIGRATION)
        network = curves.network_curves(course, self._history, span.since_seconds)
        self._draw(self.network, network, span, unlabeled_blackout)
        if (video := scene.vm.clients.video) is not None:
            buffer = curves.video_buffer(course, self._history, video.buffer_seconds, span.until_seconds)
            self._draw(self.buffer, [buffer], span, self._shaded_stalls(scene.vm.id) or unlabeled_blackout)

    def _shaded_stalls(self, vm: VmId) -> tuple[ShadedBand, ...]:
        track = self._history.streams.track(vm)
        if track is None:
            return ()
        return stall_bands(track.stalls())

    # A migration of a real cluster

    def show_measured(self, measured: MeasuredMigration) -> None:
        """Draw the readings. The forecast stays as it was made."""
        self._drawn = None
        self._fit_to(is_live=True, has_video=False, is_only_network=not measured.has_passes)
        self._mark_as_assumed(is_assumed=False)
        self.passes.show_passes(measured.bars(), empty=tr("The passes appear here when the first one begins."))
        span = _steady_span(measured.start_seconds, measured.longest_seconds, _PAST_SHARE_IF_MEASURED)
        since_seconds, _, until_seconds = span
        times, _, _, sent, _ = self._history.node_series(measured.task.source, since_seconds)
        count = int(np.searchsorted(times, until_seconds)) + 1
        network_lines = measured.network_lines((times[:count], sent[:count]))
        blackout = measured.shaded_blackout()
        self.memory.setToolTip(tr("What the pass of each moment still has to copy."))
        self._draw(self.memory, _beside_forecast(*measured.memory_lines()), span, blackout)
        self._describe_network(measured.task.source)
        self._draw(self.network, _beside_forecast(*network_lines), span, blackout)

    # Both

    def _draw(self, chart: LiveChart, lines: Sequence[Curve], span: TimeSpan, bands: tuple[ShadedBand, ...]) -> None:
        lines = self._with_marks(chart, lines)
        ends = (span.since_seconds, span.until_seconds)
        chart.show_curves(lines, self._history.now_seconds, began_seconds=span.start_seconds, bands=bands, span=ends)


def _with_range(step: ListedStep, time_range: TimeRange | None) -> ListedStep:
    """Steps of less than a second don't wait for the storage."""
    if time_range is None or step.seconds is None or step.seconds < 1:
        return step
    text = format_time_range(*time_range.of_step(step.seconds))
    return replace(step, range_text=marked(text, time_range.is_assumed))


def _steady_span(start_seconds: float, seconds: float, past_share: float) -> TimeSpan:
    since_seconds, until_seconds = steady_span(start_seconds, seconds, past_share)
    return TimeSpan(since_seconds, start_seconds, until_seconds)


def _beside_forecast(measured: Line, forecast: Line) -> list[Curve]:
    return [
        Curve(tr("Measured"), ColorRole.MAIN, measured, filled=True),
        Curve(tr("Forecast"), ColorRole.LIMIT, forecast=forecast, keeps_forecast=True),
    ]
