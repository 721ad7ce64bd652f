"""Draws the forecast of an experiment, with that of the real conditions behind it in gray."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.migration.comparison_side import forecast_stream
from hvgui.gui.features.migration.migrate.charts import ABOUT_MEMORY_LEFT, MigrationCharts, with_rough_blackout
from hvgui.gui.features.migration.migrate.curves import shaded_setup
from hvgui.gui.features.migration.migrate.experiment.scales import SCALES
from hvgui.gui.features.migration.migrate.steady_labels import label_bars, label_blackout
from hvgui.gui.graphs.axes import Clock, steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart, until_moment
from hvgui.gui.graphs.migration_drawing import pause_bands, stall_bands
from hvgui.gui.graphs.painted.pass_chart import PassBar, bars_of
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.experiment.timeless_chart import TimelessChart
from hvgui.gui.measurements.migration_series import MigrationSeries, series_of_ended
from hvgui.gui.measurements.recordings import MigrationRecording
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.model.steady_times import SteadyTimes
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.experiments.migration_experiment import ExperimentForecast, MigrationConditions, MigrationRoute

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


@dataclass(frozen=True)
class _Run:
    """One forecast as lines, whose times count from the request."""

    name: str
    forecast: ExperimentForecast
    series: MigrationSeries | None
    """None: the migration didn't end."""

    @property
    def seconds(self) -> float:
        """How long the time axis has to be for it."""
        if self.series is None:
            return float(self.forecast.preview.seconds.max(initial=0.0))
        if self.forecast.time_range is None:
            return self.series.end_seconds
        return max(self.series.end_seconds, self.forecast.time_range.high_seconds)

    def memory_left(self) -> Line:
        if self.series is not None:
            return self.series.rest
        return self._progress_line([progress.remaining_memory_bytes for progress in self.forecast.preview.progress])

    def memory_changes(self) -> Line:
        return self._progress_line([progress.dirty_bytes_per_second for progress in self.forecast.preview.progress])

    def sent(self) -> Line:
        if self.series is not None:
            return self.series.sending_rate()
        return self._progress_line([progress.link_bytes_per_second for progress in self.forecast.preview.progress])

    def _progress_line(self, values: Sequence[float]) -> Line:
        preview = self.forecast.preview
        times = [in_seconds(progress.time_ns - preview.asked_ns) for progress in preview.progress]
        return np.array(times), np.array(values, dtype=float)


class ExperimentGraphs(MigrationCharts):
    """The charts of Migrate with two forecasts. They may have different numbers of passes."""

    def __init__(self, bridge: Bridge, steady: SteadyTimes) -> None:
        self._steady = steady
        super().__init__(bridge, TimelessChart)
        self._until_seconds = 0.0
        for chart in self.buttons:
            chart.restyle(replace(chart.style_of_chart, clock=Clock.SINCE))
        self.memory.setToolTip(tr(ABOUT_MEMORY_LEFT))
        self.passes.setToolTip(
            tr("Dashed: these conditions. Plain: the real ones. The last bar is sent in the blackout.")
        )

    def show_forecasts(self, route: MigrationRoute, forecast: ExperimentForecast, real: ExperimentForecast) -> None:
        """Draw a forecast. That of the `real` conditions stands behind it, unless they are one."""
        cluster = self._bridge.cluster
        vm = cluster.vms[route.migration.vm]
        self._fit_to(is_live=True, has_video=vm.clients.video is not None)
        self._mark_as_assumed(is_assumed=rests_on_stand_in(cluster, vm, Input.VM_MEMORY))
        self._describe_network(route.source, is_own_traffic=True)
        conditions = forecast.trial.conditions
        runs = [_make_run(forecast, route.real, cluster.profile.timings)]
        if forecast is not real:
            runs.append(_make_run(real, conditions, cluster.profile.timings))
            if all(scale.read(conditions) != scale.read(route.real) for scale in SCALES):
                runs[-1] = replace(runs[-1], name=tr("Unchanged"))  # Four values wouldn't fit into one row.
        _, self._until_seconds = steady_span(0.0, max(run.seconds for run in runs))
        self._draw_passes(vm, runs)
        self._draw_memory(vm, runs)
        self._draw_network(runs)
        if vm.clients.video is not None:
            self._draw_buffer(vm.clients.video.buffer_seconds, runs)

    def _draw_passes(self, vm: VirtualMachine, runs: list[_Run]) -> None:
        max_passes = self._bridge.cluster.profile.pass_rule.max_passes
        tried, real = runs[0], runs[-1]
        if tried is real or tried.series is None:
            bars = self._list_bars(tried)
            if not is_imported(self._bridge.cluster):
                bars = tuple(label_bars(self._steady, vm.id, bars))
            self.passes.show_passes(bars, vm.name, tr("The passes aren't known."), max_passes)
        else:
            names = (tried.name, real.name)
            self.passes.show_comparison(self._list_bars(tried), self._list_bars(real), names, max_passes)

    def _list_bars(self, run: _Run) -> tuple[PassBar, ...]:
        bars = bars_of(run.series, is_forecast=True)
        if is_imported(self._bridge.cluster):
            return tuple(with_rough_blackout(bar, run.forecast.time_range) for bar in bars)
        return bars

    def _draw_memory(self, vm: VirtualMachine, runs: list[_Run]) -> None:
        tried = runs[0]
        curves = _compare(runs, ColorRole.MAIN, _Run.memory_left)
        if tried.forecast.time_range is not None:
            curves[0] = curves[0].with_range(0.0, tried.forecast.time_range)
        blackout = _shade_blackout(tried)
        if is_imported(self._bridge.cluster):
            blackout = tuple(replace(band, label=tr("blackout")) for band in blackout)
        elif len(runs) == 1 and tried.series is not None:
            blackout = tuple(label_blackout(self._steady, vm.id, band, tried.series) for band in blackout)
        self._draw(self.memory, curves, (*shaded_setup(tried.series), *blackout))

    def _draw_network(self, runs: list[_Run]) -> None:
        curves = _compare(runs, ColorRole.MAIN, lambda run: until_moment(run.sent(), self._until_seconds))
        changes = runs[0].memory_changes()
        curves.append(Curve(tr("Memory changes"), ColorRole.SECOND, forecast=changes, keeps_forecast=True))
        self._draw(self.network, curves, tuple(replace(band, label="") for band in _shade_blackout(runs[0])))

    def _draw_buffer(self, full_seconds: float, runs: list[_Run]) -> None:
        def buffered(run: _Run) -> Line:
            if run.series is None:
                return EMPTY_LINE
            (times, seconds), _ = forecast_stream(run.series, full_seconds)
            return np.append(times, max(times[-1], self._until_seconds)), np.append(seconds, seconds[-1])

        tried = runs[0]
        bands = tuple(replace(band, label="") for band in _shade_blackout(tried))
        if tried.series is not None:
            _, stalls = forecast_stream(tried.series, full_seconds)
            bands = tuple(replace(band, strong=False) for band in stall_bands(stalls)) or bands
        self._draw(self.buffer, _compare(runs, ColorRole.THIRD, buffered), bands)

    def _draw(self, chart: LiveChart, curves: list[Curve], bands: tuple[ShadedBand, ...]) -> None:
        now_out_of_view_seconds = 2 * self._until_seconds
        lines = self._with_marks(chart, curves)
        span = (0.0, self._until_seconds)
        chart.show_curves(lines, now_out_of_view_seconds, began_seconds=0.0, bands=bands, span=span)


def name_conditions(conditions: MigrationConditions, other: MigrationConditions) -> str:
    """Return the name of a forecast in a legend: the values in which it differs from the other one."""
    differing = [scale for scale in SCALES if scale.read(conditions) != scale.read(other)]
    values = [scale.format(scale.read(conditions)) for scale in differing or SCALES[:1]]
    return tr("At {values}", values=", ".join(values))


def _make_run(forecast: ExperimentForecast, other: MigrationConditions, timings: MigrationTimings) -> _Run:
    series = None
    if forecast.task is not None:
        recording = MigrationRecording()
        for progress in forecast.preview.progress:
            recording.add(progress)
        series = series_of_ended(forecast.task, recording, timings=timings)
        series = series.shifted(-in_seconds(forecast.task.asked_ns))
    return _Run(name_conditions(forecast.trial.conditions, other), forecast, series)


def _compare(runs: list[_Run], role: ColorRole, line_of: Callable[[_Run], Line]) -> list[Curve]:
    """The real conditions get a solid line, so that the two don't differ only in their color."""
    tried, *real = runs
    curves = [Curve(tried.name, role, forecast=line_of(tried), keeps_forecast=True)]
    curves += [Curve(run.name, ColorRole.LIMIT, line_of(run)) for run in real]
    return curves


def _shade_blackout(run: _Run) -> tuple[ShadedBand, ...]:
    if run.series is None:
        return ()
    return tuple(replace(band, strong=False) for band in pause_bands(run.series))
