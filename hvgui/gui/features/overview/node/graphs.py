"""The four small graphs of a node."""

from typing import NamedTuple

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import CPU_USAGE, MEMORY_IN_USE
from hvgui.gui.cards.graph_card import GraphCard
from hvgui.gui.cards.layout import GAP
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.card_lines import (
    MAX_CARD_SECONDS,
    MIN_CARD_SECONDS,
    card_points,
    latest_text,
    recent_part,
    roomy_top,
)
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import Series
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.nodes import is_load_unknown
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox


class _GraphedLoad(NamedTuple):
    title: str
    quantity: Quantity
    inputs: tuple[Input, ...]
    """The inputs of the load. If one of them is made up, the graph stays empty."""
    tooltip: str


_CPU = _GraphedLoad("CPU", Quantity.SHARE, CPU_USAGE, "Usage of the logical processors.")
_MEMORY = _GraphedLoad("Memory", Quantity.BYTES, MEMORY_IN_USE, "Memory in use, with the host's share.")
_DISKS = _GraphedLoad("Disks", Quantity.OPERATIONS, (Input.DISK_LOAD,), "Disk operations of the node's VMs.")
_NETWORK = _GraphedLoad("Network", Quantity.RATE, (Input.NETWORK_LOAD,), "Data sent and received.")


class NodeGraphs(QWidget):
    """CPU, memory, disks and network, in one row and over the same time."""

    clicked = Signal()

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.history = history_of(bridge)
        self.cards = {load: GraphCard(self) for load in (_CPU, _MEMORY, _DISKS, _NETWORK)}
        self._span_seconds = MIN_CARD_SECONDS
        row = hbox(margins=0, spacing=GAP)
        self.setLayout(row)
        for load, card in self.cards.items():
            card.setToolTip(tr("{meaning} Opens the Graphs tab.", meaning=tr(load.tooltip)))
            card.clicked.connect(self.clicked)
            row.addWidget(card, 1)

    def show_node(self, node: Node) -> None:
        """Draw the last minutes."""
        now_seconds = self.history.now_seconds
        since_seconds = now_seconds - MAX_CARD_SECONDS
        times, cpu, memory, sent, received = self.history.node_series(node.id, since_seconds)
        recent_times = times[times >= since_seconds]
        if len(recent_times):
            self._span_seconds = max(MIN_CARD_SECONDS, recent_times[-1] - recent_times[0])
        self._show(_CPU, node, times, cpu, top=1.0)
        self._show(_MEMORY, node, times, memory, top=node.memory_bytes)
        self._show(_DISKS, node, *self.history.node_iops(node.id, since_seconds))
        self._show(_NETWORK, node, times, sent + received)

    def _show(self, load: _GraphedLoad, node: Node, times: Series, values: Series, *, top: float = 0.0) -> None:
        cluster = self._bridge.cluster
        card = self.cards[load]
        if is_load_unknown(cluster, node.id) or is_sample_assumed(cluster, node, *load.inputs):
            card.when_empty = tr("Not fully measured")
            card.show_graph(tr(load.title), "–", [])
            return
        card.when_empty = tr("No data yet" if self._bridge.following is None else "Not measured")
        times, values = recent_part(self._bridge, times, values)
        figure = latest_text(load.quantity, values) if node.unanswered_since_ns is None else "–"
        points = card_points(times, values, self._span_seconds, top or roomy_top(values))
        card.show_graph(tr(load.title), figure, points)
