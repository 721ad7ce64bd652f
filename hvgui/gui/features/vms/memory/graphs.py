"""The real-time graph of a VM's memory with its forecast, above the bar of its node."""

import math
from dataclasses import replace

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.dynamic_memory import is_dynamic
from hvgui.cluster.rules.vms.memory_surplus import balloon_wait_seconds
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.vms.memory.balloon_gauge import BalloonGauge, GuestShares
from hvgui.gui.features.vms.memory.demand_chart import DemandChart
from hvgui.gui.features.vms.memory.final_memory import NOTICEABLE_SHARE
from hvgui.gui.features.vms.memory.limit_lines import list_limit_lines, title_with_limit
from hvgui.gui.features.vms.memory.longer_forecast import (
    ForecastLines,
    find_balloon_wait,
    forecast_lines,
)
from hvgui.gui.features.vms.memory.lower_views import LowerViews
from hvgui.gui.features.vms.memory.outlook import ASSIGNED, BALLOON, DEMAND, MemoryOutlook
from hvgui.gui.features.vms.memory.wait_note import WaitNote
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.graphs.mark_bands import labeled_bands, marks_in_view
from hvgui.gui.graphs.plotting.plot import ShadedBand, value_at
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.metric_history import StoredMetrics
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line, Series
from hvgui.gui.model.followed_job_texts import jobs_of
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.vm_marks import MarkKind
from hvgui.gui.space.room_picture import RoomPicture
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox

_SAMPLE_SECONDS = 10.0
"""A fast clock sends fewer samples. The last one counts as current for this long."""
_SECONDS_BEFORE_FALL = 30.0
_MAX_SECONDS_BEFORE = 420.0
_BAR_LINES = 2.2


class MemoryGraphs(QWidget):
    """Draws the shown VM of an outlook."""

    def __init__(self, outlook: MemoryOutlook, verb: str) -> None:
        """`verb`: the button that applies a draft, for the legend."""
        super().__init__()
        self._outlook = outlook
        self._verb = verb
        self._present = GuestShares()
        self.chart = LiveChart("", Quantity.BYTES, has_readings=outlook.is_measured)
        self._usual_seconds_before = self.chart.seconds_before
        self._scaled_for: tuple[VmId, int] | None = None
        self._fall_seconds: dict[VmId, float] = {}
        """When the demand of a VM last fell so far that its balloon began to wait."""
        self.gauge = BalloonGauge(self.chart, has_balloon=not outlook.is_measured)
        self.wait_note = WaitNote(outlook, self.chart)
        self._ahead = ForecastLines(EMPTY_LINE, EMPTY_LINE, EMPTY_LINE)
        self.node_bar = RoomPicture(self, has_headings=False)
        self.node_bar.setMaximumHeight(round(_BAR_LINES * self.node_bar.inks.line))
        self.node_bar.setVisible(not outlook.is_for_several)
        self.chart.put_beside(self.gauge)
        self.views = LowerViews(outlook, self.wait_note)
        self.views.selected.connect(self.redraw)
        self.demand_chart: DemandChart | None = None
        """The graph of the demand is only made when it's first shown, so that the dialog opens sooner."""
        self.column = vbox((self.chart, 3), self.node_bar, self.views, margins=0, spacing=6)
        self.setLayout(self.column)
        self.chart.pointed_at.connect(self._show_pointed_shares)

    def redraw(self) -> None:
        """Draw the latest measurements and the forecast."""
        outlook = self._outlook
        vm = outlook.shown_vm
        settings = outlook.as_drafted(vm).memory.settings
        self._present = GuestShares(
            outlook.present(ASSIGNED, vm),
            outlook.present(DEMAND, vm),
            outlook.present(BALLOON, vm),
            settings.most_bytes,
            is_dynamic(outlook.cluster, vm),
            vm.memory.settings.buffer_percent,
            vm.memory.settings.least_bytes,
        )
        self._refit_scales(vm.id, settings.most_bytes)
        self._keep_fall_in_view(vm)
        wait = find_balloon_wait(outlook)
        self._ahead = forecast_lines(outlook, wait)
        curves = self._vm_curves(vm)
        limits = list_limit_lines(settings, curves)
        self.chart.mark_as_assumed(is_sample_assumed(outlook.cluster, vm, Input.VM_MEMORY))
        self.chart.show_curves(
            curves,
            outlook.now_seconds,
            limits=limits,
            bands=self._bands(vm),
            title=title_with_limit(outlook.cluster, outlook.as_drafted(vm), outlook.path_of(vm)),
        )
        self._show_lower_view(vm)
        self.wait_note.show_wait(wait)
        self.gauge.show_shares(self._pointed_shares())

    def _refit_scales(self, vm: VmId, limit_bytes: int) -> None:
        """A scale ignores a moderate fall of the lines, so that it doesn't jump. But it follows the user's limit."""
        if (vm, limit_bytes) == self._scaled_for:
            return
        self._scaled_for = (vm, limit_bytes)
        self.chart.refit_scale()
        if self.demand_chart is not None:
            self.demand_chart.refit_scale()

    def _keep_fall_in_view(self, vm: VirtualMachine) -> None:
        """A balloon waits for longer than the graph's usual past, which would then show it without its cause."""
        surplus = vm.surplus
        if surplus is not None and not surplus.is_read and vm.surplus_bytes > NOTICEABLE_SHARE * vm.assigned_bytes:
            self._fall_seconds[vm.id] = surplus.due_second - balloon_wait_seconds(vm.load.memory)
        now_seconds = self._outlook.now_seconds
        needed_seconds = now_seconds - self._fall_seconds.get(vm.id, now_seconds) + _SECONDS_BEFORE_FALL
        self.chart.seconds_before = self._usual_seconds_before
        if self._usual_seconds_before < needed_seconds <= _MAX_SECONDS_BEFORE:
            self.chart.seconds_before = 60.0 * math.ceil(needed_seconds / 60.0)

    def _until_now(self, times: Series, values: Series) -> Line:
        """Extend the last measurement to the "now" line."""
        if self._outlook.is_measured or not len(times):
            return times, values
        now_seconds = self._outlook.now_seconds
        if not 0.0 < now_seconds - times[-1] <= _SAMPLE_SECONDS:
            return times, values
        return np.append(times, now_seconds), np.append(values, values[-1])

    # The VM

    def _vm_curves(self, vm: VirtualMachine) -> tuple[Curve, ...]:
        outlook = self._outlook
        history = history_of(outlook.bridge)
        since_seconds = outlook.now_seconds - self.chart.seconds_before
        times, _cpu, _wanted_cpu, assigned, demand = history.vm_series(vm.id, since_seconds)
        balloon_times, _target, balloon = history.seen(StoredMetrics.VM_MEMORY, vm.id, since_seconds)
        has_balloon = self._present.is_dynamic or bool((balloon > 0).any())
        balloon_line = balloon_ahead = EMPTY_LINE
        if has_balloon and not outlook.is_measured:
            balloon_line = self._until_now(balloon_times, balloon)
            balloon_ahead = self._ahead.balloon
        assigned_ahead = EMPTY_LINE
        if not outlook.why_unknown(vm):
            assigned_ahead = self._ahead.assigned
        assigned_line = self._until_now(times, assigned)
        return (
            Curve(tr("Assigned"), ColorRole.MAIN, assigned_line, assigned_ahead, self._forecast_name(), filled=True),
            Curve(tr("Demand"), ColorRole.SECOND, self._until_now(times, demand), self._ahead.demand),
            Curve(tr("Balloon"), ColorRole.STALL, balloon_line, balloon_ahead, hatched=True),
        )

    def _forecast_name(self) -> str:
        if self._outlook.draft.requests:
            return tr("After {verb}", verb=self._verb)
        if self._present.is_dynamic:
            return tr("Forecast")
        return ""

    def _bands(self, vm: VirtualMachine) -> list[ShadedBand]:
        """Return what has happened to the VM, and the restart that is running or drafted."""
        outlook = self._outlook
        bridge = outlook.bridge
        start_seconds = outlook.now_seconds - self.chart.seconds_before
        marks = marks_in_view(bridge, vm, start_seconds, outlook.now_seconds)
        # The curve of the demand shows each move of the slider already.
        marks = [mark for mark in marks if mark.kind is not MarkKind.LOAD]
        bands = list(job_bands(jobs_of(bridge, vm.id), bridge.time_ns))
        if expected := outlook.restart_span(vm):
            marks = [mark for mark in marks if not mark.is_lasting]
            bands.append(ShadedBand(*expected, ColorRole.RESTART, tr("Restart")))
        return [*bands, *labeled_bands(marks, start_seconds, outlook.now_seconds)]

    # Its whole demand

    def _show_lower_view(self, vm: VirtualMachine) -> None:
        outlook = self._outlook
        shortage = outlook.find_shortage(vm)
        # The graph explains the answer, which may be about the usual load while another demand is played.
        is_put_aside = shortage is not None and shortage.is_put_aside
        peak = outlook.find_usual_peak(vm) if is_put_aside else outlook.find_peak(vm)
        self.views.refresh(peak)
        if peak is None or not self.views.demand.isChecked():
            if self.demand_chart is not None:
                self.demand_chart.hide()
            return
        if self.demand_chart is None:
            self.demand_chart = DemandChart(self._outlook, self)
            self.column.addWidget(self.demand_chart, 2)
        self.demand_chart.show()
        self.demand_chart.show_demand(peak, is_played=outlook.is_played(vm) and not is_put_aside)

    # The pointer

    def _show_pointed_shares(self) -> None:
        self.gauge.show_shares(self._pointed_shares())

    def _pointed_shares(self) -> GuestShares:
        """Return the guest's memory at the moment under the pointer, or else now."""
        outlook = self._outlook
        moment_seconds = self.chart.axis.pointed_seconds
        if moment_seconds is None or not self.chart.curves:
            return self._present
        lines = [curve.measured for curve in self.chart.curves]
        if moment_seconds > outlook.now_seconds:
            lines = list(self._ahead)
        assigned, demand, balloon = (_size_at(line, moment_seconds) for line in lines)
        if assigned is None:
            return self._present
        if outlook.is_measured:
            balloon = None
        return replace(self._present, assigned_bytes=assigned, demand_bytes=demand or 0.0, balloon_bytes=balloon or 0.0)


def _size_at(line: Line, moment_seconds: float) -> float | None:
    size_bytes = value_at(line, moment_seconds)
    if size_bytes is None or np.isnan(size_bytes):
        return None
    return size_bytes
