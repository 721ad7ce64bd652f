"""Builds an object's graphs, and imports pyqtgraph, when the Graphs tab is first shown."""

from __future__ import annotations

import enum
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.peak_demand import may_demand_more
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.deferred_call import DeferredCall, PreloadedCall
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ScrollArea, discard, vbox

if TYPE_CHECKING:
    from hvgui.cluster.values.ids import VmId
    from hvgui.gui.measurements.history import GraphHistory
    from hvgui.gui.measurements.ring_buffers import Series


class GraphTopic(enum.Enum):
    """The subject of a graphs tab. The value is its name in the settings."""

    FIGURES = "graphs"
    MEMORY = "memory graphs"
    GLANCE = "graphs at a glance"
    """The two small graphs on a VM's Summary tab."""


_NAMES = {
    GraphTopic.FIGURES: "Graphs",
    GraphTopic.MEMORY: "Memory",
    GraphTopic.GLANCE: "Processor and memory",
}


class GraphsTab(QWidget):
    """Graphs of the selected object."""

    def __init__(self, bridge: Bridge, topic: GraphTopic = GraphTopic.FIGURES, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._topic = topic
        self._wanted: Ref | None = None
        self._built: Ref | None = None
        self._panel: QWidget | None = None
        self.setObjectName(topic.value)
        self.setAccessibleName(tr(_NAMES[topic]))
        # Deferred, because each tab is briefly visible while tabs are being swapped.
        self._build_soon = PreloadedCall("build graphs", self, self._build)
        self._place_soon = DeferredCall("place graphs", self, self._place)
        # The graphs scroll if bands and notices leave little height. The window must not outgrow its screen.
        self._scroll = ScrollArea(self, scrolls_sideways=False)
        self.setLayout(vbox(self._scroll, margins=0))

    def show_ref(self, ref: Ref) -> None:
        """Select the object to show. Nothing is built while the tab is hidden."""
        self._wanted = ref
        if self.isVisible():
            self._build_soon.start()

    def showEvent(self, event: QShowEvent) -> None:
        """Build the graphs when the tab is first shown."""
        super().showEvent(event)
        self._build_soon.start()

    def _build(self) -> None:
        if self._wanted is None or self._wanted == self._built or not self.isVisible():
            return
        if self._panel is not None:
            self._scroll.takeWidget()
            discard(self._panel)
        self._panel = self._new_panel(self._wanted)
        self._built = self._wanted
        self._panel.setParent(self._scroll.viewport())
        if Pacing.is_on:
            self._place_soon.start()
        else:
            self._place()

    def _place(self) -> None:
        """Style and show the panel, which takes as long as making it."""
        if self._panel is not None:
            self._scroll.setWidget(self._panel)

    def _new_panel(self, ref: Ref) -> QWidget:
        # These take 300 ms, which the first paint must not wait for.
        from hvgui.gui.graphs.pages import metric_panels, node_memory  # noqa: PLC0415

        bridge = self._bridge
        if self._topic is GraphTopic.MEMORY:
            return node_memory.HostMemoryPanel(bridge, ref.node)
        if self._topic is GraphTopic.GLANCE:
            vm = bridge.cluster.vms.get(ref.vm)
            total_bytes = vm.memory_bytes if vm else 0
            if vm is not None and _outgrows_static_memory(vm):
                return metric_panels.SummaryGraphs(bridge, partial(_demand_series, vm.id), total_bytes, "Demand", vm.id)
            series = partial(_glance_series, ref.vm)
            return metric_panels.SummaryGraphs(bridge, series, total_bytes, _memory_name(vm), ref.vm)
        panels: dict[Kind, Callable[[Bridge, Any], QWidget]] = {
            Kind.VM: metric_panels.VmPanel,
            Kind.NODE: metric_panels.NodePanel,
            Kind.VOLUME: metric_panels.VolumePanel,
            Kind.LUN: metric_panels.LunPanel,
            Kind.SAN: metric_panels.SanPanel,
            Kind.POOL: metric_panels.SanPanel,
        }
        return panels.get(ref.kind, metric_panels.VmPanel)(bridge, ref.number)


def _memory_name(vm: VirtualMachine | None) -> str:
    """Return the name of the memory curve. Hyper-V only knows what a guest uses if it has Dynamic Memory."""
    if vm is not None and not is_simulated() and not vm.memory.settings.dynamic:
        return "Assigned"
    return "Used"


def _glance_series(vm: VmId, history: GraphHistory, since_seconds: float) -> tuple[Series, ...]:
    """Return times, the processor usage and the memory in use, which is the same as in the tile above the graph."""
    import numpy as np  # noqa: PLC0415  not before the first paint

    times, cpu, _, assigned, demand = history.vm_series(vm, since_seconds)
    return times, cpu, np.fmin(demand, assigned)


def _outgrows_static_memory(vm: VirtualMachine) -> bool:
    """The memory in use of such a VM would be a level line, which hides how much it lacks."""
    settings = vm.memory.settings
    return is_simulated() and not settings.dynamic and may_demand_more(vm, settings.startup_bytes)


def _demand_series(vm: VmId, history: GraphHistory, since_seconds: float) -> tuple[Series, ...]:
    times, cpu, _, _, demand = history.vm_series(vm, since_seconds)
    return times, cpu, demand
