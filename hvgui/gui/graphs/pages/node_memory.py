"""A node's memory: a graph by VM, available memory, overcommitment, and how many more VMs fit."""

from dataclasses import dataclass, replace
from itertools import chain, islice
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    MEMORY_DEMAND,
    MEMORY_IN_USE,
    with_mark,
)
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.panels import Panel
from hvgui.gui.graphs.axes import AxisOrigin, Quantity
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.colors import HUES, ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.pages.graph_panel import PAGE_PLOT_HEIGHT
from hvgui.gui.graphs.pages.metric_panels import MetricsPanel
from hvgui.gui.graphs.painted.overcommitment_picture import OvercommitmentPicture, collect_claims
from hvgui.gui.graphs.plotting.plot import ChartStyle, Drawing, LineStyle
from hvgui.gui.measurements.history import GraphHistory
from hvgui.gui.measurements.ring_buffers import Line, Series
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.style.icons import TONE_ICONS
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox, with_name
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.requests.checks.vms.start_checks import overcommitment, room_for, sizes_of

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_OFFERED_VMS = 400
_ANSWER_LINES = 3
_LIMITS = {
    "memory": "Memory is the limit.",
    "virtual processors": "Virtual processors are the limit.",
    "VMs": "The number of VMs is the limit.",
}

MAX_LAYERS = len(HUES) - 1
"""How many VMs get a color of their own. The last one is for all others together."""


class HostMemoryPanel(MetricsPanel):
    """The memory of one node."""

    def __init__(self, bridge: Bridge, node: NodeId) -> None:
        record = bridge.cluster.nodes.get(node)
        name = record.name if record is not None else tr("a node that was removed")
        super().__init__(bridge, tr("Memory of {name}", name=name))
        self.node = node
        self.stack = StackChart(self.charts.panel, min_plot_height=PAGE_PLOT_HEIGHT)
        self.charts.add(self.stack)
        shadow = LineStyle(tr("Shadow page tables, 1 MB per VM"), ColorRole.THIRD, filled=True)
        self.shadow = self.add_chart(ChartStyle(tr("Without SLAT"), Quantity.BYTES, (shadow,)))
        self.answer = MessageBanner(self, "host memory answer")
        self.answer.keep_steady(_ANSWER_LINES)
        self.kind = with_name(QComboBox(self), "consolidation kind", tr("How many more VMs like this one fit"))
        self.counter = WrappedLabel(parent=self, name="consolidation")
        self.page_column.insertWidget(0, self.answer)
        self._claims_panel = Panel(self)
        self.claims = OvercommitmentPicture(self._claims_panel)
        self._claims_panel.setLayout(vbox(self.claims, margins=(12, 6, 12, 4)))
        self.page_column.insertWidget(1, self._claims_panel)
        self._kind_label = Label(tr("VMs like"), self)
        self.controls.insertWidget(0, self._kind_label)
        self.controls.insertWidget(1, self.kind)
        self.controls.insertWidget(2, self.counter, 4)
        self._offer_vms()
        self.kind.currentIndexChanged.connect(self.refresh_if_seen)

    def _offer_vms(self) -> None:
        vms = self.bridge.cluster.vms
        here = [vm for vm in self.bridge.cluster.vms_on(self.node) if vm in vms]
        others = (vm.id for vm in vms.values() if vm.owner != self.node)
        offered = [vms[vm] for vm in islice(chain(here, others), _MAX_OFFERED_VMS)]
        for vm in offered:
            self.kind.addItem(vm_label(self.bridge.cluster, vm), int(vm.id))
        if offered:
            self.kind.setCurrentIndex(offered.index(max(offered, key=_worth_as_example)))

    def refresh(self) -> None:
        """Update graph and values."""
        cluster = self.bridge.cluster
        record = cluster.nodes.get(self.node)
        if record is None:
            self.status.show_message(tr("This node is no longer in the cluster."))
            return
        start, end = self.span_shown()
        times, *_ = self.history.node_series(self.node, start)
        self.explain_if_empty(times)
        self.stack.mark_as_assumed(is_sample_assumed(cluster, record, *MEMORY_IN_USE))
        self.stack.show_stack(stack_of(cluster, self.history, self.node, (start, end)))
        self._show_values()
        seen, _, shadow = self.history.overhead_series(self.node, start)
        has_shadow_tables = bool(len(shadow)) and float(shadow.max()) > 0.0
        self.charts.offer(self.shadow, is_offered=has_shadow_tables)
        if has_shadow_tables:
            description = tr("shadow page tables take {size}", size=format_bytes(float(shadow[-1])))
            self.shadow.draw(Drawing(((seen, shadow),), start, end, description=description))

    def _show_values(self) -> None:
        cluster = self.bridge.cluster
        doubt = _doubt_brief(cluster, self.node)
        self._kind_label.setVisible(doubt is None)
        self.kind.setVisible(doubt is None)
        self._claims_panel.setVisible(doubt is None)
        if doubt is not None:
            self.answer.show_brief(doubt, drawing=TONE_ICONS[Rating.UNKNOWN])
            self.counter.setText("")
            return
        self.answer.show_brief(_memory_brief(cluster, self.node))
        self.claims.show_claims(collect_claims(cluster, self.node, self.stack.hues))
        vm = cluster.vms.get(self.kind.currentData())
        self.counter.setText("" if vm is None else _room_text(cluster, self.node, vm))


def _worth_as_example(vm: VirtualMachine) -> tuple[bool, bool]:
    """A VM with a constant demand gains nothing from Dynamic Memory, so it's a poor example of it."""
    static_bytes, dynamic_bytes = sizes_of(vm)
    gains = dynamic_bytes < static_bytes
    return gains, gains and vm.memory.settings.dynamic


def _doubt_brief(cluster: Cluster, node: NodeId) -> Brief | None:
    """Return the answer for a node whose available memory can't be told."""
    record = cluster.nodes[node]
    unknown = tr("The available memory is unknown")
    if record.unanswered_since_ns is not None:
        return Brief(unknown, outcome=tr("{name} doesn't answer.", name=record.name))
    if not record.has_power:
        return Brief(tr("No memory is available"), outcome=tr("{name} is down.", name=record.name))
    if doubt_on_free_memory(cluster, node):
        return Brief(unknown, outcome=tr("The graph assumes the sizes that weren't read."))
    return None


def _memory_brief(cluster: Cluster, node: NodeId) -> Brief:
    """Return how much is available. It's information, because Dynamic Memory is meant to be overcommitted."""
    record = cluster.nodes[node]
    headline = tr(
        "{free} of {whole} is available",
        free=format_bytes(max(0, cluster.free_bytes_on(node))),
        whole=format_bytes(record.memory_for_vms_bytes),
    )
    ratio = overcommitment(cluster, node)
    outcome = tr("Memory isn't overcommitted: all VMs can have their maximum at once.")
    if ratio > 1.0:
        outcome = tr("Memory is overcommitted: the VMs can't all have their maximum at once.")
    figures = [
        Figure(f"{100 * ratio:,.0f} %", tr("needed at the VMs' maximum")),
        Figure(format_bytes(record.root_reserve_bytes), tr("reserved for the host")),
    ]
    if shadow_bytes := cluster.shadow_bytes_on(node):
        figures.append(Figure(format_bytes(shadow_bytes), tr("shadow page tables")))
    return Brief(headline, Rating.IN_PROGRESS, outcome=outcome, figures=tuple(figures))


def _room_text(cluster: Cluster, node: NodeId, vm: VirtualMachine) -> str:
    """Return how many more VMs like this one fit on the node."""
    room = room_for(cluster, node, vm)
    each = format_bytes(room.static_bytes)
    usual = format_bytes(room.dynamic_bytes)
    template = "Room for {static} more ({each} each), or {dynamic} with Dynamic Memory ({usual} each)"
    if room.static == room.dynamic and each == usual:
        template = "Room for {static} more ({each} each), with or without Dynamic Memory"
    text = tr(template, static=room.static, each=each, dynamic=room.dynamic, usual=usual)
    return f"{with_mark(text, cluster, vm, *MEMORY_DEMAND, Input.VM_PROCESSORS)}. {tr(_LIMITS[room.bound_by])}"


@dataclass(frozen=True)
class Layer:
    """One VM, or all others together, with bytes by moment."""

    name: str
    values: Series
    is_rest: bool = False


@dataclass(frozen=True)
class Stack:
    """The graph's data: layers from the bottom up, with common sample times in seconds."""

    times: Series
    layers: tuple[Layer, ...]
    start_seconds: float
    end_seconds: float
    capacity_bytes: float
    """Memory that is available to VMs: the line at the top."""


class StackChart(LiveChart):
    """The memory of a node as a stack of its VMs, each in its own color."""

    def __init__(self, parent: QWidget | None = None, *, min_plot_height: int = 100) -> None:
        super().__init__(tr("Host memory by VM"), Quantity.BYTES, parent, min_plot_height=min_plot_height)
        self._hues: dict[str, int] = {}
        """By the name of a VM. It keeps its color when the order changes."""

    @property
    def hues(self) -> dict[str, int]:
        """The colors of the VMs that have their own, by name, from the bottom up."""
        return {curve.name: self._hues[curve.name] for curve in self.curves if curve.name in self._hues}

    def show_stack(self, stack: Stack) -> None:
        """Show another graph."""
        self._assign_hues([layer.name for layer in stack.layers if not layer.is_rest])
        curves = []
        for layer in stack.layers:
            hue = self._hues.get(layer.name, MAX_LAYERS)
            curves.append(Curve(layer.name, ColorRole.MAIN, (stack.times, layer.values), stacked=True, hue=hue))
        capacity = LimitLine(stack.capacity_bytes, tr("For VMs: {size}", size=format_bytes(stack.capacity_bytes)))
        self.show_curves(curves, stack.end_seconds, limits=(capacity,), span=(stack.start_seconds, stack.end_seconds))

    def summary(self) -> tuple[str, Drawing]:
        """Return the memory of all VMs together."""
        _, drawing = super().summary()
        if not self.curves:
            return "", drawing
        times = drawing.lines[0][0]
        total = np.nansum([curve.measured[1] for curve in self.curves], axis=0)
        figure = format_bytes(float(total[-1])) if len(times) else ""
        return figure, replace(drawing, lines=((times, total),))

    def _assign_hues(self, names: list[str]) -> None:
        self._hues = {name: hue for name, hue in self._hues.items() if name in names}
        for name in names:
            if name not in self._hues:
                self._hues[name] = min(set(range(MAX_LAYERS)).difference(self._hues.values()))

    def _axis_origin(self, drawing: Drawing) -> AxisOrigin | None:
        # Its page decides between the clock and distances from now.
        return Chart._axis_origin(self, drawing)

    def _figure_of(self, line: Line) -> str | None:
        if not line[1][-1:].any():
            return None  # The VM has left the node, and so it leaves the legend.
        return super()._figure_of(line)


def stack_of(cluster: Cluster, history: GraphHistory, node: NodeId, span: tuple[float, float]) -> Stack:
    """Return the memory of the VMs that were on a node during a span of the lab's seconds."""
    start, end = span
    memory = history.memory_by_vm(node, start)
    assigned = memory.assigned_bytes
    peaks = np.nan_to_num(assigned).max(axis=0, initial=0.0)
    known = [place for place, vm in enumerate(memory.vms) if vm in cluster.vms]
    named = sorted(known, key=lambda place: -peaks[place])[:MAX_LAYERS]
    # By size, two VMs that take turns would keep changing places.
    named.sort(key=lambda place: name_key(cluster.vms[memory.vms[place]].name))
    layers = [Layer(vm_label(cluster, cluster.vms[memory.vms[place]]), assigned[:, place]) for place in named]
    if others := len(memory.vms) - len(named):
        name = counted(others, "{count} other VM", "{count} other VMs")
        layers.append(Layer(name, np.delete(assigned, named, axis=1).sum(axis=1), is_rest=True))
    return Stack(memory.times_seconds, tuple(layers), start, end, float(cluster.nodes[node].memory_for_vms_bytes))
