"""Draws the progress and the latency of a job at an invented speed, with those at the real one behind in gray."""

from collections.abc import Sequence
from dataclasses import replace
from operator import itemgetter
from typing import TYPE_CHECKING, Any

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.metrics import Column
from hvgui.cluster.results.storage_load import LoadSeries, rank_by_harm
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_rate, nanoseconds
from hvgui.gui.graphs.axes import Clock, Quantity, steady_span
from hvgui.gui.graphs.chart import share_time_axis
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.experiment.timeless_chart import TimelessChart
from hvgui.gui.jobs.experiment.tracks import ConditionScale
from hvgui.gui.jobs.graphs.latency_view import describe_estimate, slow_limit, title_of_latency
from hvgui.gui.jobs.graphs.load_curves import with_sharp_edges
from hvgui.gui.jobs.graphs.progress_view import written_view
from hvgui.gui.jobs.graphs.route import device_exists, name_device
from hvgui.gui.jobs.graphs.views import writing_seconds_of
from hvgui.gui.jobs.graphs.written_curve import foreseen_written_line, held_until
from hvgui.gui.jobs.real_writing.job import WritingJob
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, vbox
from hvgui.lab.forecasts.experiments.writing_experiment import WritingForecast, WritingRoute
from hvgui.lab.forecasts.preview import BytesLeft

if TYPE_CHECKING:
    from hvgui.lab.forecasts.preview import Preview

_AFTER_SHARE = 0.05
_LOWER_PLOT_HEIGHT = 48


def worst_load_of(preview: Preview) -> LoadSeries | None:
    """Return the load of the storage on which the other VMs fare worst. None: there are no other VMs."""
    shared = [(series.worst, series) for series in preview.storage_loads.values()]
    ranked = [(rank_by_harm(worst), series) for worst, series in shared if worst is not None and worst.has_other_vms]
    return max(ranked, key=itemgetter(0))[1] if ranked else None


def peak_latency_seconds(loads: LoadSeries) -> float:
    """Return the top of the line of the mean latency."""
    return float(np.nanmax(loads.latency_seconds))


class WritingGraphs(QWidget):
    """The two lanes of a job's stage, each with two forecasts."""

    def __init__(self, job: WritingJob[Any], scale: ConditionScale) -> None:
        super().__init__()
        self._job = job
        self._scale = scale
        self._until_seconds = 0.0
        self.limit = WrappedLabel(parent=self, name="limit of the experiment")
        self.written = TimelessChart("", Quantity.BYTES, self)
        self.latency = TimelessChart("", Quantity.LATENCY, self, min_plot_height=_LOWER_PLOT_HEIGHT)
        for chart in (self.written, self.latency):
            chart.restyle(replace(chart.style_of_chart, clock=Clock.SINCE))
        share_time_axis(self.written, self.latency)
        self.latency.hide()
        self.setLayout(vbox(self.limit, (self.written, 5), (self.latency, 4), margins=0, spacing=4))

    def show_forecasts(self, route: WritingRoute, forecast: WritingForecast, real: WritingForecast) -> None:
        """Draw a forecast. That of the `real` conditions stands behind it, unless they are one."""
        runs = [forecast] if forecast.trial.conditions == real.trial.conditions else [forecast, real]
        seconds = max(run.preview.duration_seconds or float(run.preview.seconds.max(initial=1.0)) for run in runs)
        _, self._until_seconds = steady_span(0.0, (1 + _AFTER_SHARE) * seconds)
        loads = worst_load_of(forecast.preview) if route.has_tracks else None
        self.latency.setVisible(loads is not None)
        self.written.show_time_ruler(is_shown=loads is None)
        self.limit.setText(self._describe_limit(route, forecast.preview))
        self._draw_written(runs)
        if loads is not None:
            self._draw_latency(runs, loads)

    def _describe_limit(self, route: WritingRoute, preview: Preview) -> str:
        """Say what limits the job, and whether that is another device than the slider's."""
        cluster = self._job.cluster
        typical = preview.routes.typical
        if typical is None or not all(device_exists(cluster, stop.device) for stop in typical.stops):
            return ""
        rate = format_rate(sum(stop.written_bytes_per_second for stop in typical.stops))
        if typical.limit is None:
            return tr("At {rate}, the job has reached a limit of its own. More speed wouldn't help.", rate=rate)
        if typical.limit.device == route.device:
            return tr("{device} limits the job to {rate}.", device=name_device(cluster, route.device), rate=rate)
        other = name_device(cluster, typical.limit.device)
        return tr("{device} takes over the limit, at {rate}. More speed wouldn't help.", device=other, rate=rate)

    def _draw_written(self, runs: Sequence[WritingForecast]) -> None:
        curves = self._compare(runs, ColorRole.MAIN, [_written_line(run.preview) for run in runs])
        self.written.goal = float(curves[0].forecast[1].max(initial=0.0))
        heading = written_view(self._job, self._job.place, 0.0, (0.0, 0.0)).heading
        bands = []
        if (end_seconds := writing_seconds_of(runs[0].preview)) is not None:
            bands.append(ShadedBand(0.0, end_seconds, ColorRole.STEP))
        self._draw(self.written, heading, curves, bands=bands)

    def _draw_latency(self, runs: Sequence[WritingForecast], loads: LoadSeries) -> None:
        tried = runs[0].preview
        lines = []
        for run in runs:
            series = worst_load_of(run.preview) or LoadSeries()
            lines.append(_latency_line(run.preview, series, series.latency_seconds))
        curves = self._compare(runs, ColorRole.PAUSE, lines)
        edges = tuple(self._held(_latency_line(tried, loads, edge)) for edge in loads.range_seconds)
        curves[0] = replace(curves[0], edges=edges, edge_labels=(tr("low"), tr("high")), writes_edge_labels=False)
        worst = [series.worst for series in tried.storage_loads.values() if series.worst is not None]
        top = max(worst, key=rank_by_harm)
        estimate = describe_estimate(top, tried.slow_disks)
        curves.append(Curve(tr("Estimated"), ColorRole.PAUSE, is_band=True, figure=estimate))
        self.latency.mark_as_assumed(is_imported(self._job.cluster))
        self._draw(self.latency, title_of_latency(worst, tried.slow_disks), curves, [slow_limit(top.range_seconds[1])])

    def _compare(self, runs: Sequence[WritingForecast], role: ColorRole, lines: Sequence[Line]) -> list[Curve]:
        """The real conditions get a solid line, so that the two don't differ only in their color."""
        names = [tr("At {values}", values=self._scale.format(run.trial.conditions.bytes_per_second)) for run in runs]
        curves = [Curve(names[0], role, forecast=self._held(lines[0]), keeps_forecast=True)]
        if len(runs) > 1:
            curves.append(Curve(names[1], ColorRole.LIMIT, self._held(lines[1])))
        return curves

    def _held(self, line: Line) -> Line:
        return held_until(line, self._until_seconds)

    def _draw(
        self,
        chart: TimelessChart,
        title: str,
        curves: Sequence[Curve],
        limits: Sequence[LimitLine] = (),
        bands: Sequence[ShadedBand] = (),
    ) -> None:
        now_out_of_view_seconds = 2 * self._until_seconds
        span = (0.0, self._until_seconds)
        chart.refit_scale()
        chart.show_curves(
            curves, now_out_of_view_seconds, began_seconds=0.0, limits=limits, bands=bands, title=title, span=span
        )


def _written_line(preview: Preview) -> Line:
    whole_bytes = float(preview.values[BytesLeft()].max(initial=0.0))
    return foreseen_written_line(preview, whole_bytes)


def _latency_line(preview: Preview, loads: LoadSeries, values: Column) -> Line:
    writing_seconds = writing_seconds_of(preview)
    end_ns = None if writing_seconds is None else nanoseconds(writing_seconds)
    times, latencies = with_sharp_edges((loads.seconds, values), 0, end_ns)
    is_known = ~np.isnan(latencies)
    return times[is_known], latencies[is_known]
