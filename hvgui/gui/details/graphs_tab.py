"""Builds an object's graphs, and imports pyqtgraph, when the Graphs tab is first shown."""

from __future__ import annotations

import enum
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QFrame, QScrollArea, QWidget

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import LunId, SanId, VolumeId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling import Pacing, PreloadedCall, soon
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox

if TYPE_CHECKING:
    from hvgui.gui.graphs.history import GraphHistory
    from hvgui.gui.graphs.ring_buffers import Series


class GraphTopic(enum.Enum):
    """The subject of a graphs tab. The value is its name in the settings."""

    FIGURES = "graphs"
    MEMORY = "memory graphs"
    GLANCE = "graphs at a glance"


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
        self._place_soon = soon("place graphs", self, self._place)
        # The graphs scroll if bands and notices leave little height. The window must not outgrow its screen.
        self._scroll = QScrollArea(self)
        self._scroll.setWidgetResizable(True)
        self._scroll.setFrameShape(QFrame.Shape.NoFrame)
        self._scroll.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._scroll.setFocusPolicy(Qt.FocusPolicy.NoFocus)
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
            self._panel.hide()
            self._panel.deleteLater()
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
        from hvgui.gui.graphs import metric_panels  # noqa: PLC0415  300 ms, which the first paint must not wait for

        if self._topic is GraphTopic.MEMORY:
            return _host_memory(self._bridge, ref)
        if self._topic is GraphTopic.GLANCE:
            cluster = self._bridge.cluster
            subject = cluster.nodes.get(ref.node) if ref.kind is Kind.NODE else cluster.vms.get(ref.vm)
            total_bytes = subject.memory_bytes if subject else 0
            return metric_panels.SummaryGraphs(
                self._bridge, partial(_glance_series, ref), total_bytes, _memory_name(subject)
            )
        builders: dict[Kind, Callable[[], QWidget]] = {
            Kind.NODE: lambda: metric_panels.NodePanel(self._bridge, ref.node),
            Kind.VOLUME: lambda: metric_panels.VolumePanel(self._bridge, VolumeId(ref.number)),
            Kind.LUN: lambda: metric_panels.LunPanel(self._bridge, LunId(ref.number)),
            Kind.SAN: lambda: metric_panels.SanPanel(self._bridge, SanId(ref.number)),
            Kind.POOL: lambda: metric_panels.SanPanel(self._bridge, SanId(ref.number)),
        }
        return builders.get(ref.kind, lambda: metric_panels.VmPanel(self._bridge, ref.vm))()


def _memory_name(subject: Node | VirtualMachine | None) -> str:
    """Return the name of the memory curve. Hyper-V only knows what a guest uses if it has Dynamic Memory."""
    if isinstance(subject, VirtualMachine) and not is_simulated() and not subject.memory.settings.dynamic:
        return "Assigned"
    return "Used"


def _glance_series(ref: Ref, history: GraphHistory, since_seconds: float) -> tuple[Series, ...]:
    """Return times, the processor usage and the memory in use."""
    import numpy as np  # noqa: PLC0415  not before the first paint

    if ref.kind is Kind.VM:
        times, cpu, _, assigned, demand = history.vm_series(ref.vm, since_seconds)
        memory = np.fmin(demand, assigned)  # as in the tile above it
    else:
        times, cpu, memory, _, _ = history.node_series(ref.node, since_seconds)
    return times, cpu, memory


def _host_memory(bridge: Bridge, ref: Ref) -> QWidget:
    from hvgui.gui.graphs.node_memory import HostMemoryPanel  # noqa: PLC0415  as above

    return HostMemoryPanel(bridge, ref.node)
