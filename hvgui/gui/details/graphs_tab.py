"""Builds an object's graphs, and imports pyqtgraph, when the Graphs tab is first shown."""

import enum
from collections.abc import Callable
from typing import Any

from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.deferred_call import DeferredCall, PreloadedCall
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ScrollArea, discard, vbox
lazy from hvgui.gui.graphs.pages import metric_panels, node_memory


class GraphTopic(enum.Enum):
    """The subject of a graphs tab. The value is its name in the settings."""

    FIGURES = "graphs"
    MEMORY = "memory graphs"


_NAMES = {
    GraphTopic.FIGURES: "Graphs",
    GraphTopic.MEMORY: "Memory",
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
        bridge = self._bridge
        if self._topic is GraphTopic.MEMORY:
            return node_memory.HostMemoryPanel(bridge, ref.node)
        panels: dict[Kind, Callable[[Bridge, Any], QWidget]] = {
            Kind.VM: metric_panels.VmPanel,
            Kind.NODE: metric_panels.NodePanel,
            Kind.VOLUME: metric_panels.VolumePanel,
            Kind.LUN: metric_panels.LunPanel,
            Kind.SAN: metric_panels.SanPanel,
            Kind.POOL: metric_panels.SanPanel,
        }
        return panels.get(ref.kind, metric_panels.VmPanel)(bridge, ref.number)
