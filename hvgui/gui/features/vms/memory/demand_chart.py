"""The graph of a guest's demand over a day, or over a few periods of its pattern, against the VM's limits."""

import math

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.vm_settings import CurveKind
from hvgui.cluster.rules.vms.dynamic_memory import QUANTUM_BYTES
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, PeakDemand
from hvgui.cluster.rules.vms.shortage_times import DAY_SECONDS
from hvgui.cluster.values.calendar import format_time_of_day
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.gui.features.vms.memory.limit_lines import list_limit_lines
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.graphs.axes import AxisOrigin, Quantity, Ticks
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.plotting.plot import Drawing, ShadedBand
from hvgui.gui.jobs.graphs.views import Span
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.sizes.demand_course import calculate_course, choose_span
from hvgui.requests.checks.memory.memory_shortage import has_weekdays, is_limit_assumed, name_peak

LOWER_PLOT_HEIGHT = 60
_TICK_SECONDS = DAY_SECONDS / 4
_TICK_SHARE = 0.14
_LABEL_SHARE = 0.25
"""The shares of the axis that the label of a tick, and the long label of a band, need."""
_REACHED_SHARE = 0.99
"""A course that stays below this share of the peak doesn't show it, so the peak gets a line."""


def name_demand_view(peak: PeakDemand | None, now_seconds: float) -> str:
    """Return the text of the graph's button."""
    if peak is not None and peak.curve.kind is CurveKind.RAMP:
        return tr("Demand ahead")
    if peak is not None:
        start_seconds, end_seconds = choose_span(peak.curve, now_seconds)
        if end_seconds - start_seconds != DAY_SECONDS:
            return tr("Demand over {time}", time=format_seconds(end_seconds - start_seconds))
    return tr("Demand over a day")


class DemandChart(LiveChart):
    """Draws only what the pattern or the readings give: a reading without a history is a level line."""

    def __init__(self, outlook: MemoryOutlook, parent: QWidget) -> None:
        super().__init__("", Quantity.BYTES, parent, min_plot_height=LOWER_PLOT_HEIGHT)
        self._outlook = outlook
        self._course_basis: object = None
        self._course: list[Curve] = []

    def show_demand(self, peak: PeakDemand, *, is_played: bool) -> None:
        """Draw the demand of the shown VM, with its drafted limits."""
        outlook = self._outlook
        vm = outlook.shown_vm
        settings = outlook.drafted_settings(vm)
        span = choose_span(peak.curve, outlook.now_seconds)
        basis = (vm.id, peak, span)
        if basis != self._course_basis:
            self._course_basis = basis
            self._course = self._calculate_curves(peak, span)
        curves = (*self._course, *_peak_lines(peak, self._course, span))
        limits = []
        bands = []
        if not is_limit_assumed(outlook.cluster, vm, settings):
            limits = list_limit_lines(settings, curves)
            bands = _shortage_bands(self._course, settings.most_bytes, peak.curve.noise)
        title = tr("Played demand") if is_played else self._title_for(peak, span)
        self.show_curves(curves, outlook.now_seconds, limits=limits, bands=bands, title=title, span=span)

    def _calculate_curves(self, peak: PeakDemand, span: Span) -> list[Curve]:
        """Return the line of the pattern or the history, if there is one."""
        if peak.basis is DemandBasis.MOMENTS:
            return []
        outlook = self._outlook
        times, shares = calculate_course(peak.curve, outlook.shown_vm.id, outlook.bridge.random_key, span)
        sizes = shares * peak.startup_bytes
        name = tr("Hourly mean") if peak.basis is DemandBasis.HOURLY_MEANS else tr("Demand")
        has_steps = peak.curve.kind in (CurveKind.BURSTY, CurveKind.RECORDED)
        return [Curve(name, ColorRole.SECOND, (times, sizes), stepped=has_steps)]

    def _title_for(self, peak: PeakDemand, span: Span) -> str:
        cluster = self._outlook.cluster
        if peak.basis is DemandBasis.MOMENTS:
            return tr("No history was read")
        if peak.basis is DemandBasis.PATTERN:
            return tr("Usual load")
        if has_weekdays(cluster, self._outlook.shown_vm, peak):
            return tr("{weekday}, its busiest day", weekday=cluster.calendar.weekday(nanoseconds(span[0])))
        return tr("The busiest day that was read")

    def _figure_of(self, line: Line) -> str | None:
        """The value at the end of the span would be taken for the present one."""
        return "" if len(line[0]) else None

    def _line_names(self) -> list[str]:
        """The dashed lines are no forecasts here."""
        return 2 * self._past_line_names()

    def _axis_origin(self, _drawing: Drawing) -> AxisOrigin | None:
        return None

    def _time_ticks(self, drawing: Drawing, most: int) -> Ticks:
        ticks = self._clock_ticks(drawing, most)
        if not drawing.start_seconds <= self.now_seconds <= drawing.end_seconds:
            return ticks
        room_seconds = _TICK_SHARE * (drawing.end_seconds - drawing.start_seconds)
        ticks = [(seconds, label) for seconds, label in ticks if abs(seconds - self.now_seconds) > room_seconds]
        return sorted([*ticks, (self.now_seconds, tr("now"))])

    def _clock_ticks(self, drawing: Drawing, most: int) -> Ticks:
        if drawing.end_seconds - drawing.start_seconds != DAY_SECONDS:
            return super()._time_ticks(drawing, most)
        first = math.ceil(drawing.start_seconds / _TICK_SECONDS)
        last = math.floor(drawing.end_seconds / _TICK_SECONDS)
        moments = (tick * _TICK_SECONDS for tick in range(first, last + 1))
        return [(seconds, format_time_of_day(nanoseconds(seconds))) for seconds in moments]


def _peak_lines(peak: PeakDemand, course: list[Curve], span: Span) -> list[Curve]:
    if course:
        _, sizes = course[0].measured
        if sizes.max() >= _REACHED_SHARE * peak.size_bytes:
            return []
    line = (np.array(span), np.full(2, float(peak.size_bytes)))
    return [Curve(tr(name_peak(peak).capitalize()), ColorRole.SECOND, forecast=line, keeps_forecast=True)]


def _shortage_bands(course: list[Curve], limit_bytes: int, noise: float) -> list[ShadedBand]:
    """Return a band for each time in which the demand can be above the limit. The longest has the label."""
    if not course:
        return []
    times, sizes = course[0].measured
    is_short = sizes[:-1] * (1.0 + noise) > limit_bytes + QUANTUM_BYTES
    edges = np.flatnonzero(np.diff(is_short, prepend=False, append=False))
    spans = times[edges].reshape(-1, 2).tolist()
    longest = max(spans, key=lambda span: span[1] - span[0], default=None)
    bands = []
    for span in spans:
        start_seconds, end_seconds = span
        label = ""
        if span is longest:
            is_wide = end_seconds - start_seconds >= _LABEL_SHARE * (times[-1] - times[0])
            label = tr("Short of memory") if is_wide else tr("Short")
        bands.append(ShadedBand(start_seconds, end_seconds, ColorRole.SECOND, label, strong=False))
    return bands
