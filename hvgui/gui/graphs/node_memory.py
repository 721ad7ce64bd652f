"""A node's memory: a graph by VM, available memory, overcommitment, and how many more VMs fit."""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import chain, islice
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.figures import (
    CPU_USAGE,
    MEMORY_DEMAND,
    MEMORY_IN_USE,
    with_mark,
)
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.vm_lookup import vm_label
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.graphs.axes import Quantity, Ticks
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.colors import HUES, ColorRole
from hvgui.gui.graphs.graph_panel import PAGE_PLOT_HEIGHT
from hvgui.gui.graphs.history import GraphHistory
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.metric_panels import MetricsPanel
from hvgui.gui.graphs.plot import ChartStyle, Drawing, Line, LineStyle
from hvgui.gui.graphs.ring_buffers import Series
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, with_name
from hvgui.requests.checks.start_checks import overcommitment, room_for

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_OFFERED_VMS = 400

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
        overhead = LineStyle(tr("Processor time for address translation and emulation"), ColorRole.SECOND, filled=True)
        self.overhead = self.add_chart(ChartStyle(tr("Hypervisor"), Quantity.OVERHEAD, (overhead,), min_top=0.05))
        self.charts.offer(self.overhead, is_offered=is_simulated())  # No reading measures it.
        shadow = LineStyle(tr("Shadow page tables, 1 MB per VM"), ColorRole.THIRD, filled=True)
        self.shadow = self.add_chart(ChartStyle(tr("Without SLAT"), Quantity.BYTES, (shadow,)))
        self.figures = WrappedLabel(parent=self, name="host memory figures")
        self.kind = with_name(QComboBox(self), "consolidation kind", tr("How many more VMs like this one fit"))
        self.counter = WrappedLabel(parent=self, name="consolidation")
        self.page_column.addWidget(self.figures)
        self.controls.insertWidget(0, Label(tr("Room for more VMs like"), self))
        self.controls.insertWidget(1, self.kind)
        self.controls.insertWidget(2, self.counter, 4)
        self.setTabOrder(self.kind, self.choice)
        self._offer_vms()
        self.kind.currentIndexChanged.connect(self.refresh_if_seen)

    def _offer_vms(self) -> None:
        vms = self.bridge.cluster.vms
        here = [vm for vm in self.bridge.cluster.vms_on(self.node) if vm in vms]
        others = (vm.id for vm in vms.values() if vm.owner != self.node)
        for vm in islice(chain(here, others), _MAX_OFFERED_VMS):
            self.kind.addItem(vm_label(self.bridge.cluster, vms[vm]), int(vm))
        dynamic = next((row for row, vm in enumerate(here) if vms[vm].memory.settings.dynamic), 0)
        self.kind.setCurrentIndex(dynamic if here else 0)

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
        self.overhead.mark_as_assumed(is_sample_assumed(cluster, record, *CPU_USAGE))
        self.stack.show_stack(stack_of(cluster, self.history, self.node, (start, end)))
        self._show_values()
        seen, overhead, shadow = self.history.overhead_series(self.node, start)
        now = Quantity.OVERHEAD.text_of(float(overhead[-1])) if len(overhead) else tr("unknown")
        description = tr("address translation and emulation take {share}", share=now)
        self.overhead.draw(Drawing(((seen, overhead),), start, end, description=description))
        has_shadow_tables = bool(len(shadow)) and float(shadow.max()) > 0.0
        self.charts.offer(self.shadow, is_offered=has_shadow_tables)
        if has_shadow_tables:
            description = tr("shadow page tables take {size}", size=format_bytes(float(shadow[-1])))
            self.shadow.draw(Drawing(((seen, shadow),), start, end, description=description))

    def _show_values(self) -> None:
        cluster = self.bridge.cluster
        record = cluster.nodes[self.node]
        self.counter.setText("")
        if record.unanswered_since_ns is not None:
            self.figures.setText(tr("{name} doesn't answer, so its available memory is unknown.", name=record.name))
            return
        if not record.has_power:
            self.figures.setText(tr("{name} is down, so it has no memory for VMs.", name=record.name))
            return
        if doubt_on_free_memory(cluster, self.node):
            self.figures.setText(tr("The available memory is unknown. The graph assumes the sizes that weren't read."))
            return
        self.counter.setText(self._room_text())
        free = max(0, cluster.free_bytes_on(self.node))
        ratio = overcommitment(cluster, self.node)
        overcommitted = "Memory isn't overcommitted: at their maximum, the VMs would need {share} % of it."
        if ratio > 1.0:
            overcommitted = "Memory is overcommitted: at their maximum, the VMs would need {share} % of it."
        shadow = cluster.shadow_bytes_on(self.node)
        reserved = "{reserve} is reserved for the host."
        if shadow:
            reserved = "{reserve} is reserved for the host, and {shadow} is used by shadow page tables."
        lines = (
            tr(
                "{free} of {whole} is available.",
                free=format_bytes(free),
                whole=format_bytes(record.memory_for_vms_bytes),
            ),
            tr(overcommitted, share=f"{100 * ratio:,.0f}"),
            tr(reserved, reserve=format_bytes(record.root_reserve_bytes), shadow=format_bytes(shadow)),
        )
        self.figures.setText(" ".join(lines))

    def _room_text(self) -> str:
        """Return how many more VMs like the selected one fit on the node."""
        cluster = self.bridge.cluster
        vm = cluster.vms.get(self.kind.currentData())
        if vm is None:
            return ""
        room = room_for(cluster, self.node, vm)
        text = tr(
            "{static} with static memory ({each} each), {dynamic} with Dynamic Memory ({usual} each),"
            " limited by {what}",
            static=room.static,
            each=format_bytes(room.static_bytes),
            dynamic=room.dynamic,
            usual=format_bytes(room.dynamic_bytes),
            what=tr(room.bound_by),
        )
        return with_mark(text, cluster, vm, *MEMORY_DEMAND, Input.VM_PROCESSORS)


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

    def _time_ticks(self, drawing: Drawing, most: int) -> Ticks:
        # Its page decides between the clock and distances from now.
        return Chart._time_ticks(self, drawing, most)

    def _figure_of(self, number: int, line: Line, moment: float | None) -> str | None:
        if moment is None and not line[1][-1:].any():
            return None  # The VM has left the node, and so it leaves the legend.
        return super()._figure_of(number, line, moment)


def stack_of(
    cluster: Cluster,
    history: GraphHistory,
    node: NodeId,
    span: tuple[float, float],
    first: VmId | None = None,
    max_layers: int = MAX_LAYERS,
) -> Stack:
    """Return the memory of the VMs that were on a node during a span of the lab's seconds."""
    start, end = span
    memory = history.memory_by_vm(node, start)
    assigned = memory.assigned_bytes
    peaks = np.nan_to_num(assigned).max(axis=0, initial=0.0)
    known = [place for place, vm in enumerate(memory.vms) if vm in cluster.vms]
    named = sorted(known, key=lambda place: (memory.vms[place] != first, -peaks[place]))[:max_layers]
    layers = [Layer(vm_label(cluster, cluster.vms[memory.vms[place]]), assigned[:, place]) for place in named]
    if others := len(memory.vms) - len(named):
        name = counted(others, "{count} other VM", "{count} other VMs")
        layers.append(Layer(name, np.delete(assigned, named, axis=1).sum(axis=1), is_rest=True))
    return Stack(memory.times_seconds, tuple(layers), start, end, float(cluster.nodes[node].memory_for_vms_bytes))
