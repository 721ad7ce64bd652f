"""Dynamic Memory graphs: the memory of a VM and its node with their forecast, and the guest's balloon.

The Dynamic Memory dialog and the Memory page of the settings arrange the same parts.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace
from PySide6.QtCore import QObject, QPoint, QRectF, Qt
from PySide6.QtGui import QAccessible, QColor, QFont, QPainter, QPainterPath, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.dynamic_memory import is_dynamic
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.features.vms.memory.node_memory import stack_of
from hvgui.gui.features.vms.memory.verdict import (
    MemoryPath,
    Verdict,
    memory_state_text,
    migrations_text,
    restart_verdict,
    verdict,
    with_doubt,
)
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.bar_chart import CapacityBar
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.history import StoredMetrics, history_of
from hvgui.gui.graphs.job_bands import job_bands
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.plot import EMPTY_LINE, Line, ShadedBand, value_at
from hvgui.gui.graphs.ring_buffers import Series
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.model.live_preview import LivePreview
from hvgui.gui.model.measured import jobs_of
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import FontSizedWidget, Label, WrappedLabel, spring, vbox
from hvgui.lab.forecasts.preview import Metric, PreviewQuestion
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_AHEAD_SECONDS = 60.0
_SPARE_SECONDS = 20.0
"""The forecast reaches further than it is drawn, because time passes until the next one."""
_SAMPLE_SECONDS = 10.0
"""A fast clock sends fewer samples. The last one counts as current for this long."""
_SAME_DEMAND = 0.05
_NAMED_LAYERS = 3
_THIN_LAYER = 0.08
"""A VM that stays below this share of its node would be a hairline in the node's graph, so a bar replaces that."""
_USUAL_GROWTH = 4
_FLAT_BELOW = 0.2
"""The maximum is left out of the graph if the lines would stay below this share of it."""

_LETTERS = 13
_CORNER, _MIN_BALLOON = 5.0, 6.0


@dataclass(frozen=True)
class MemoryDraft:
    """Settings that aren't applied yet."""

    settings: MemorySettings
    restarts: bool = False
    """Whether the VM is restarted to apply them."""


class DynamicMemoryForecast(QObject):
    """Owns `vm_part` and `node_part`, which the caller places. `ask` says what to forecast, `redraw` shows it."""

    def __init__(self, vm: VmId, bridge: Bridge, forecast: LivePreview, verb: str) -> None:
        """`verb`: the button that applies a draft, for the legend."""
        super().__init__(forecast)
        self._vm, self._bridge, self._forecast, self._verb = vm, bridge, forecast, verb
        self._is_followed = bridge.session.following is not None
        self._assumed_bytes = 0.0
        """On a followed cluster: the measured demand that the forecast continues."""
        self._draft: MemoryDraft | None = None
        self._is_hypothetical = False
        self._is_demand_given = self._is_followed
        self._basis: object = None
        self._present = GuestShares()
        self._pointed_seconds: float | None = None
        self.chart = LiveChart("", Quantity.BYTES, has_readings=self._is_followed)
        self.gauge = BalloonGauge(self.chart, has_balloon=not self._is_followed)
        self.node_chart = LiveChart("", Quantity.BYTES, min_plot_height=80, has_readings=self._is_followed)
        self.state = WrappedLabel(role="muted", name="memory state")
        self.moves = WrappedLabel(role="muted", name="memory forecast")
        self._free = Label(role="strong", name="node memory available")
        self._maximums = Label(role="strong", name="sum of maximums")
        self.chart.put_beside(self.gauge)
        self.node_chart.put_beside(self._node_figures())
        self.node_bar = CapacityBar("node memory")
        self.vm_part, self.node_part = _part(self.chart, self.state), _part(self.node_chart, self.node_bar, self.moves)
        self.chart.pointed_at.connect(self._point_at)
        self.node_chart.pointed_at.connect(self._point_at)

    def _node_figures(self) -> QWidget:
        holder = BesideChart()
        holder.setToolTip(tr("The maximums of the running VMs may add up to more than the node has."))
        rows = (Label(tr("Available"), role="muted"), self._free, spring())
        more = (Label(tr("Maximums"), role="muted"), self._maximums)
        holder.setLayout(vbox(spring(3), *rows, *more, spring(3), margins=0, spacing=1))
        return holder

    @property
    def _record(self) -> VirtualMachine:
        return self._bridge.cluster.vms[self._vm]

    @property
    def _now_seconds(self) -> float:
        return in_seconds(self._bridge.time_ns)

    @property
    def _is_restart(self) -> bool:
        return self._draft is not None and self._draft.restarts

    # The forecast

    def ask(self, draft: MemoryDraft | None, trial: tuple[Request, ...] = ()) -> None:
        """Forecast a draft, or else the current settings, after the requests of a trial."""
        cluster, vm = self._bridge.cluster, self._record
        here = [cluster.vms[one] for one in cluster.vms_on(vm.owner)]
        basis = [(one.id, one.state, one.task, one.load.memory, one.memory.settings) for one in here]
        if basis != self._basis:
            # The old answer is about another cluster, although the question may be the same.
            self._basis = basis
            self._forecast.ask(None)
        self._draft, self._is_hypothetical = draft, draft is not None or bool(trial)
        self._is_demand_given = self._is_followed or bool(trial)
        if not vm.assigned_bytes or self._why_unknown():
            self._forecast.ask(None)
            return
        if self._is_followed:
            trial = self._measured_load()
        metrics = (
            ("vm_memory_demand_bytes", vm.id),
            ("vm_memory_balloon_bytes", vm.id),
            ("node_memory_bytes", vm.owner),
            *((column, one.id) for one in here for column in ("vm_memory_bytes", "vm_owner_node")),
        )
        question = PreviewQuestion(trial, metrics, min_seconds=_AHEAD_SECONDS + _SPARE_SECONDS)
        if draft is not None and draft.restarts:
            then = (SetMemory(vm.id, draft.settings), StartVm(vm.id))
            first = (*trial, ShutDownVm(vm.id))
            question = replace(question, requests=first, then=then, seconds_after=_AHEAD_SECONDS)
        elif draft is not None:
            question = replace(question, requests=(*trial, SetMemory(vm.id, draft.settings)))
        self._forecast.ask(question)

    def _measured_load(self) -> tuple[Request, ...]:
        """Return the request that keeps the demand as it was measured. Small changes don't need a new forecast."""
        vm, demand_bytes = self._record, self._measured("vm_memory_demand_bytes")
        if abs(demand_bytes - self._assumed_bytes) > _SAME_DEMAND * demand_bytes:
            self._assumed_bytes = demand_bytes
        curve = LoadCurve(CurveKind.CONSTANT, self._assumed_bytes / vm.memory.settings.startup_bytes)
        return (SetLoad(vm.id, replace(vm.load, memory=curve)),)

    def _why_unknown(self) -> str:
        """Return why a followed cluster doesn't tell the demand of a running VM, or an empty string."""
        vm = self._record
        if not self._is_followed or self._measured("vm_memory_demand_bytes") > 0:
            return ""
        node = self._bridge.cluster.nodes[vm.owner]
        if node.unanswered_since_ns is not None:
            return tr("{node} doesn't answer, so the memory of {vm} isn't known.", node=node.name, vm=vm.name)
        words = "Hyper-V doesn't report a demand for {vm}, so it isn't known how much memory it needs."
        return tr(words, vm=vm.name) if vm.assigned_bytes else ""

    def _ahead(self, metric: Metric) -> Line:
        """Return a line of the forecast on the lab's clock, from now on."""
        preview, now = self._forecast.preview, self._now_seconds
        times, values = self._forecast.line(metric)
        if preview is None or not len(times):
            return EMPTY_LINE
        if not self._is_hypothetical:
            times = preview.seconds + in_seconds(preview.asked_ns)
        if times[-1] <= now:
            # A fast clock has overtaken the forecast.
            return EMPTY_LINE
        first = max(0, int(np.searchsorted(times, now, side="right")) - 1)
        end = len(times) if self._is_restart else int(np.searchsorted(times, now + _AHEAD_SECONDS, side="right"))
        return times[first:end], values[first:end]

    def verdict(self) -> Verdict | None:
        """Return what the forecast says, or None while it is calculated."""
        cluster, vm, forecast, draft = self._bridge.cluster, self._record, self._forecast, self._draft
        if draft is not None:
            vm = replace(vm, memory=replace(vm.memory, settings=draft.settings))
        if why := self._why_unknown():
            return why, "warning"
        if not vm.assigned_bytes:
            found = verdict(cluster, vm, MemoryPath(np.zeros(1), np.zeros(1), np.zeros(1)))
            return with_doubt(found, cluster, vm, is_demand_given=self._is_demand_given)
        if forecast.failure:
            return forecast.failure, "warning"
        preview = forecast.preview
        if preview is None or not forecast.is_current:
            return None
        if preview.refusals:
            return str((blockers(preview.refusals) or preview.refusals)[0]), "bad"
        found = self._make_verdict(vm, preview.duration_seconds)
        return with_doubt(found, cluster, vm, is_demand_given=self._is_demand_given)

    def _make_verdict(self, vm: VirtualMachine, duration_seconds: float | None) -> Verdict:
        cluster = self._bridge.cluster
        metrics = (("vm_memory_bytes", vm.id), ("vm_memory_demand_bytes", vm.id), ("node_memory_bytes", vm.owner))
        assigned, demand, used = (self._ahead(metric)[1] for metric in metrics)
        # What happens on another node says nothing about this one.
        stay, target = self._stay_of(vm)
        path = MemoryPath(
            np.append(vm.assigned_bytes, assigned[1:stay]),
            np.append(self._present.demand_bytes, demand[1:stay]),
            np.append(cluster.free_bytes_on(vm.owner), cluster.nodes[vm.owner].memory_bytes - used[1:stay]),
            target,
        )
        if not self._is_restart:
            return verdict(cluster, vm, path, is_draft=self._is_hypothetical, sees_balloon=not self._is_followed)
        if duration_seconds is None:
            return tr("{vm} will restart. The forecast ended before it was running again.", vm=vm.name), "warning"
        return restart_verdict(vm, path, duration_seconds, knows_clients=not self._is_followed)

    def _stay_of(self, vm: VirtualMachine) -> tuple[int, str]:
        """Return for how many points of the forecast a VM stays on its node, and the node that it moves to, if any."""
        owners = self._ahead(("vm_owner_node", vm.id))[1]
        away = np.flatnonzero(owners != vm.owner)
        target = self._bridge.cluster.nodes.get(NodeId(int(owners[away[0]]))) if len(away) else None
        return (len(owners), "") if target is None else (int(away[0]), target.name)

    def _restart_bands(self) -> tuple[ShadedBand, ...]:
        preview, (times, _) = self._forecast.preview, self._forecast.line(("vm_memory_bytes", self._vm))
        if not self._is_restart or preview is None or preview.duration_seconds is None or not self._forecast.is_current:
            return ()
        return (ShadedBand(times[0], times[0] + preview.duration_seconds, ColorRole.BLACKOUT, tr("Restart")),)

    # Drawing

    def redraw(self) -> None:
        """Draw the latest measurements and the forecast."""
        cluster, vm = self._bridge.cluster, self._record
        self._present = GuestShares(
            self._measured("vm_memory_bytes"),
            self._measured("vm_memory_demand_bytes"),
            self._measured("vm_memory_balloon_bytes"),
            (vm.memory.settings if self._draft is None else self._draft.settings).most_bytes,
            is_dynamic(cluster, vm),
        )
        self._draw_vm(vm)
        self._show_node(vm)
        self._show_gauge()
        self.state.setText("" if self._why_unknown() else memory_state_text(cluster, vm, self._present.demand_bytes))

    def _measured(self, column: str) -> float:
        """Return a value of the VM now. Until the clock first runs, only the forecast knows it."""
        sample, preview = self._bridge.latest, self._forecast.preview
        if not self._record.assigned_bytes:
            return 0.0
        if sample is not None and (value := metric_value(getattr(sample, column), self._vm)) >= 0:
            return value
        values = None if preview is None or self._is_followed else preview.values.get((column, self._vm))
        return max(0.0, metric_value(values, 0))

    def _until_now(self, times: Series, values: Series) -> Line:
        """Extend the last measurement to the "now" line."""
        if self._is_followed or not len(times) or not 0.0 < self._now_seconds - times[-1] <= _SAMPLE_SECONDS:
            return times, values
        return np.append(times, self._now_seconds), np.append(values, values[-1])

    def _draw_vm(self, vm: VirtualMachine) -> None:
        history, since = history_of(self._bridge), self._now_seconds - self.chart.seconds_before
        times, _cpu, _wanted, assigned, demand = history.vm_series(vm.id, since)
        seen, _target, balloon = history.seen(StoredMetrics.VM_MEMORY, vm.id, since)
        ahead = self._ahead(("vm_memory_bytes", vm.id))
        has_balloon = self._present.is_dynamic or bool((balloon > 0).any())
        after = tr("Forecast") if has_balloon else ""
        if self._draft is not None:
            after = tr("After {verb}", verb=self._verb)
        demand_ahead = self._ahead(("vm_memory_demand_bytes", vm.id))
        inflated = self._until_now(seen, balloon) if has_balloon and not self._is_followed else EMPTY_LINE
        curves = (
            Curve(tr("Assigned"), ColorRole.MAIN, self._until_now(times, assigned), ahead, after, filled=True),
            Curve(tr("Demand"), ColorRole.SECOND, self._until_now(times, demand), demand_ahead),
            Curve(tr("Balloon"), ColorRole.STALL, inflated, hatched=True),
        )
        settings = vm.memory.settings if self._draft is None else self._draft.settings
        peak = max(settings.startup_bytes, *(np.fmax.reduce(one, initial=0.0) for one in (assigned, demand, ahead[1])))
        is_near = peak >= _FLAT_BELOW * settings.most_bytes or settings.most_bytes <= 8 * settings.startup_bytes
        label = tr("Maximum") if settings.dynamic else tr("Static memory")
        limits = [LimitLine(settings.most_bytes, label, always_in_view=is_near)]
        if settings.dynamic and settings.least_bytes <= 0.85 * settings.most_bytes:
            limits.append(LimitLine(settings.least_bytes, tr("Minimum")))
        title = tr("Memory of {name}", name=vm.name)
        bands = (*self._restart_bands(), *job_bands(jobs_of(self._bridge, vm.id), self._bridge.time_ns))
        self.chart.show_curves(curves, self._now_seconds, limits=limits, bands=bands, title=title)

    def _show_node(self, vm: VirtualMachine) -> None:
        cluster, settings = self._bridge.cluster, vm.memory.settings
        node, here = cluster.nodes[vm.owner], [cluster.vms[one] for one in cluster.vms_on(vm.owner)]
        free_bytes = max(0, cluster.free_bytes_on(node.id))
        is_silent = node.unanswered_since_ns is not None
        self._free.setText("–" if is_silent else format_bytes(free_bytes))
        self._maximums.setText(format_bytes(sum(one.memory.settings.most_bytes for one in here if one.assigned_bytes)))
        is_thin = min(settings.most_bytes, _USUAL_GROWTH * settings.startup_bytes) < _THIN_LAYER * node.memory_bytes
        self.node_chart.setVisible(not is_thin)
        self.node_part.setSizePolicy(
            QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed if is_thin else QSizePolicy.Policy.Preferred
        )
        if is_thin and is_silent:
            self.node_bar.hide()
        elif is_thin:
            others_bytes = node.memory_bytes - free_bytes - vm.assigned_bytes
            words = tr(
                "Others {others}, {vm} {own}, available {free}, sum of maximums {most}.",
                others=format_bytes(others_bytes),
                vm=vm.name,
                own=format_bytes(vm.assigned_bytes),
                free=self._free.text(),
                most=self._maximums.text(),
            )
            title = tr("Memory of {name}", name=node.name)
            self.node_bar.show_room(title, others_bytes, vm.assigned_bytes, node.memory_bytes, words)
        else:
            self.node_bar.hide()
            self._draw_node(vm)
        self.moves.setText(self._moves_text(here))

    def _draw_node(self, vm: VirtualMachine) -> None:
        cluster, drawing = self._bridge.cluster, self.chart.drawing
        node = cluster.nodes[vm.owner]
        if drawing is None:
            return
        span = (drawing.start_seconds, drawing.end_seconds)
        stack = stack_of(cluster, history_of(self._bridge), node.id, span, vm.id, _NAMED_LAYERS)
        host = np.full(len(stack.times), float(node.root_reserve_bytes + cluster.shadow_bytes_on(node.id)))
        if self._is_followed and stack.layers:
            host[np.all([np.isnan(layer.values) for layer in stack.layers], axis=0)] = np.nan
        curves = [Curve(tr("Host"), ColorRole.LIMIT, self._until_now(stack.times, host * node.is_up), stacked=True)]
        # The VM itself is on top, where its changes are easiest to see, and the others keep their places.
        for layer in sorted(stack.layers, key=lambda one: (one.name == vm.name, not one.is_rest, one.name)):
            role = ColorRole.MAIN if layer.name == vm.name else ColorRole.STEP
            curves.append(Curve(layer.name, role, self._until_now(stack.times, layer.values), stacked=True))
        curves.append(Curve("", ColorRole.MAIN, forecast=self._ahead(("node_memory_bytes", node.id))))
        installed = LimitLine(node.memory_bytes, tr("Installed"))
        title = tr("Memory of {name}", name=node.name)
        self.node_chart.show_curves(curves, self._now_seconds, limits=(installed,), title=title, span=span)

    def _moves_text(self, here: list[VirtualMachine]) -> str:
        if not self._forecast.is_current:
            return tr("Forecast: calculating...") if self._forecast.is_coming else tr("No forecast.")
        ahead = ((one, self._ahead(("vm_memory_bytes", one.id))[1]) for one in here)
        changes = {one.name: values[-1] - one.assigned_bytes for one, values in ahead if len(values)}
        targets = {one.name: target for one in here if (target := self._stay_of(one)[1])}
        if self._is_followed:
            return tr("The forecast assumes that the demand stays as it was measured.")
        return migrations_text(changes, targets) if changes else tr("No forecast.")

    def _point_at(self, moment_seconds: float | None) -> None:
        self._pointed_seconds = moment_seconds
        self.chart.read_at(moment_seconds)
        self.node_chart.read_at(moment_seconds)
        self._show_gauge()

    def _show_gauge(self) -> None:
        """Show the moment under the pointer, or else the present."""
        shares, moment = self._present, self._pointed_seconds
        if moment is not None and self.chart.curves:
            lines = [one.measured for one in self.chart.curves]
            if moment > self._now_seconds:
                names = ("vm_memory_bytes", "vm_memory_demand_bytes", "vm_memory_balloon_bytes")
                lines = [self._ahead((name, self._vm)) for name in names]
            values = (value_at(line, moment) for line in lines)
            assigned, demand, balloon = (None if value is None or np.isnan(value) else value for value in values)
            if assigned is not None:
                balloon = None if self._is_followed else balloon
                shares = GuestShares(assigned, demand or 0.0, balloon or 0.0, shares.maximum_bytes, shares.is_dynamic)
        self.gauge.show_shares(shares)


def _part(chart: LiveChart, *below: QWidget) -> QWidget:
    holder = QWidget()
    holder.setLayout(vbox((chart, 1), *below, margins=0, spacing=2))
    return holder


@dataclass(frozen=True)
class GuestShares:
    """A guest's memory at one moment."""

    assigned_bytes: float = 0.0
    demand_bytes: float = 0.0
    balloon_bytes: float = 0.0
    maximum_bytes: float = 0.0
    is_dynamic: bool = False

    @property
    def parts(self) -> dict[str, float]:
        """The sizes by name, from the bottom up."""
        used = min(self.demand_bytes, self.assigned_bytes)
        rest = tr("Buffer") if self.is_dynamic else tr("Unused")
        return {
            tr("In use"): used,
            # Without a demand, nothing says that the memory is spare.
            rest if used else tr("Assigned"): self.assigned_bytes - used,
            tr("Balloon"): self.balloon_bytes,
            tr("Missing"): max(0.0, self.demand_bytes - self.assigned_bytes),
        }


class BesideChart(FontSizedWidget):
    """Has the same width beside both charts, so that their times line up, with any size of text."""

    def __init__(self) -> None:
        super().__init__()
        self.fit_to_font()

    def fit_to_font(self) -> None:
        self.setFixedWidth(_LETTERS * self.fontMetrics().averageCharWidth())


class BalloonGauge(BesideChart):
    """Has the scale of the chart beside it, so that each line ends at the edge of its part."""

    def __init__(self, chart: Chart, *, has_balloon: bool = True) -> None:
        super().__init__()
        self._chart, self._has_balloon = chart, has_balloon
        self.shares = GuestShares()
        self.setObjectName("balloon gauge")
        set_accessible_role(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Inside the guest"))

    def show_shares(self, shares: GuestShares) -> None:
        """Draw another moment."""
        self.shares = shares
        sizes = ", ".join(f"{name} {format_bytes(size)}" for name, size in shares.parts.items() if size > 0)
        self.setAccessibleDescription(sizes or tr("No memory"))
        meaning = tr("The balloon is a driver in the guest. It occupies memory so that the node can take it back.")
        self.setToolTip(f"{sizes}\n{meaning}".strip() if self._has_balloon else sizes)
        self.update()

    def span(self, low_bytes: float, high_bytes: float) -> QRectF:
        """Return the area between two sizes. Empty until the chart is open."""
        canvas = self._chart.canvas
        if canvas is None:
            return QRectF()
        offset = self.mapFromGlobal(canvas.mapToGlobal(QPoint())).y()
        top, bottom = (offset + max(0.5, self._chart.pixel_of(size)) for size in (high_bytes, low_bytes))
        return QRectF(0.5, top, self.width() - 1.0, bottom - top)

    def paintEvent(self, event: QPaintEvent) -> None:
        del event
        shares, scheme = self.shares, colors()
        assigned = shares.assigned_bytes
        (in_use, used), (spare, unused), (balloon, inflated), (missing, lacking) = shares.parts.items()
        track = self.span(0.0, max(shares.maximum_bytes, assigned + inflated, shares.demand_bytes))
        if track.isEmpty():
            return
        outline = QPainterPath()
        outline.addRoundedRect(track, _CORNER, _CORNER)
        main, bad = line_color(ColorRole.MAIN), QColor(scheme.bad)
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.fillPath(outline, QColor(scheme.window))
            painter.setClipPath(outline)
            painter.fillRect(self.span(0.0, used), main)
            painter.fillRect(self.span(used, assigned), _pale(main, 0.3))
            # Memory that the balloon took from a guest that needs it is drawn as part of the balloon.
            beyond = self.span(assigned + inflated, assigned + max(inflated, lacking))
            painter.fillRect(beyond, _pale(bad, 0.16))
            painter.setClipping(False)
            painter.strokePath(outline, QPen(QColor(scheme.border)))
            self._label(painter, self.span(0.0, used), in_use, used, QColor(scheme.on_accent))
            self._label(painter, self.span(used, assigned), spare, unused, QColor(scheme.text))
            self._label(painter, beyond, missing, lacking, bad)
            if inflated > 0:
                self._paint_balloon(painter, self.span(assigned, assigned + inflated), balloon, inflated)

    def _paint_balloon(self, painter: QPainter, area: QRectF, name: str, size_bytes: float) -> None:
        colour = line_color(ColorRole.STALL)
        area.setTop(min(area.top(), area.bottom() - _MIN_BALLOON))
        body = area.adjusted(2.0, 1.0, -2.0, -1.0)
        radius = min(body.width(), body.height()) / 2
        painter.setPen(QPen(colour, 1.3))
        painter.setBrush(_pale(colour, 0.13))
        painter.drawRoundedRect(body, radius, radius)
        self._label(painter, body, name, size_bytes, colour)

    def _label(self, painter: QPainter, area: QRectF, name: str, size_bytes: float, colour: QColor) -> None:
        """Write the name, and the size below it, as far as there is room."""
        row = self.fontMetrics().height()
        rows = min(2, int((area.height() + 1) // row))
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        painter.setPen(colour)
        for number, (text, font) in enumerate(((name, bold), (format_bytes(size_bytes), self.font()))[: max(0, rows)]):
            painter.setFont(font)
            place = QRectF(area.left(), area.center().y() + (number - rows / 2) * row, area.width(), row)
            painter.drawText(place, Qt.AlignmentFlag.AlignCenter, text)


def _pale(colour: QColor, share: float) -> QColor:
    """Return a color mixed into the background."""
    ground = QColor(colors().base)
    channels = ((ground.redF(), colour.redF()), (ground.greenF(), colour.greenF()), (ground.blueF(), colour.blueF()))
    red, green, blue = (below + share * (above - below) for below, above in channels)
    return QColor.fromRgbF(red, green, blue)
