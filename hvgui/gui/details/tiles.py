"""Tiles with the key values of an object, each with a small graph of the last minute."""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QFrame, QWidget
lazy import numpy as np

from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import vms_on_switch
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import LunId, SanId, VolumeId
from hvgui.cluster.values.units import (
    format_bytes,
    format_link_speed,
    format_rate,
    format_seconds,
)
from hvgui.gui.cards.card_style import box, faded
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.figures import is_latency_assumed, is_sample_assumed
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.network import lacking_nodes, switch_of
from hvgui.gui.model.labels.nodes import is_load_unknown
from hvgui.gui.model.labels.states import count_or_dash, part_of, percent, rate_or_dash
from hvgui.gui.model.labels.storage import coordinator_text
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.painting import line_pen, smooth_painter
from hvgui.gui.style.theme import colors, set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.network_columns import latency_text
from hvgui.gui.tables.node_columns import is_measured, memory_used_bytes, node_cpu
from hvgui.gui.tables.table_model import sampled
from hvgui.gui.widgets.controls import Label, hbox, vbox
lazy from hvgui.gui.measurements.history import history_of

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.measurements.ring_buffers import Series
    from hvgui.gui.model.bridge import Bridge

_MIN_TILES = 3
_MAX_TILES = 5
_GAP = 8
_FRAME_WIDTH = 26
"""Margins and border."""

_TREND_SECONDS = 60.0
_GRAPH_SIZE = QSize(58, 30)
_HEADROOM = 1.15
"""Space above the largest value, as a factor."""


class ValueTile(msgspec.Struct, frozen=True):
    """A caption with its value."""

    caption: str
    figure: str
    tone: Tone | None = None
    trend: str = ""
    """Which of the object's `trends` is drawn beside it, or empty for none."""
    full: float = 0.0
    """The value that fills that graph. 0 for one without a limit."""

    def marked(self, is_assumed: bool) -> ValueTile:
        """Return the tile of a value that may rest on a stand-in. The caption has the room for the mark."""
        if not is_assumed or self.figure == "–":
            return self
        return replace(self, caption=marked(self.caption), tone=None)


def tiles(cluster_view: ClusterView, ref: Ref) -> tuple[ValueTile, ...]:
    """Return up to five tiles for an object."""
    match ref.kind:
        case Kind.CLUSTER:
            return _cluster(cluster_view)
        case Kind.VM:
            return ()  # Its figures are on its Summary.
        case Kind.NODE:
            return _node(cluster_view, ref)
        case _:
            return _storage_or_network(cluster_view, ref)


def _cluster(cluster_view: ClusterView) -> tuple[ValueTile, ...]:
    cluster = cluster_view.cluster
    up = len(cluster.up_nodes)
    saving = sum(node.saves_power for node in cluster.nodes.values())
    states = cluster_view.states
    running = states[VmState.RUNNING]
    critical = states[VmState.CRITICAL] + states[VmState.PAUSED_CRITICAL]
    migrating = sum(task.kind.is_migration for task in cluster.tasks.values())
    silent = [node.id for node in cluster.nodes.values() if node.unanswered_since_ns is not None]
    unknown = sum(map(cluster.vm_count_on, silent))
    nodes_up = tr("{up} of {all}", up=up, all=len(cluster.nodes))
    if is_unanswered(cluster):
        nodes_up = tr("Unknown")
    running_caption = tr("VMs running")
    if unknown:
        running_caption = tr("VMs running ({count} as last known)", count=f"{unknown:,}")
    return (
        ValueTile(tr("Nodes up"), nodes_up, Rating.BAD if up + saving < len(cluster.nodes) else None),
        ValueTile(running_caption, tr("{running} of {all}", running=f"{running:,}", all=f"{len(cluster.vms):,}")),
        ValueTile(tr("VMs in critical state"), f"{critical:,}", Rating.BAD if critical else None),
        _cluster_memory(cluster_view).marked(is_sample_assumed(cluster, None, *MEMORY_IN_USE)),
        ValueTile(tr("Migrations"), f"{migrating:,}"),
    )


def _cluster_memory(cluster_view: ClusterView) -> ValueTile:
    """Return the sum of the nodes' tiles, which is also what the overview draws."""
    nodes = [node for node in cluster_view.cluster.up_nodes if is_measured(node)]
    used_bytes = sum(memory_used_bytes(cluster_view, node_ref(node.id)) for node in nodes)
    installed_bytes = sum(node.memory_bytes for node in nodes)
    return ValueTile(tr("Memory in use"), part_of(used_bytes, installed_bytes) if nodes else "–")


def _node(cluster_view: ClusterView, ref: Ref) -> tuple[ValueTile, ...]:
    node = cluster_view.cluster.nodes[ref.node]
    sent = sampled(cluster_view, "node_sent_bytes_per_second", node.id)
    received = sampled(cluster_view, "node_received_bytes_per_second", node.id)
    if is_load_unknown(cluster_view.cluster, node.id):
        sent = received = -1.0
    memory = "–"
    if is_measured(node):
        used = format_bytes(memory_used_bytes(cluster_view, ref))
        memory = tr("{used} of {whole}", used=used, whole=format_bytes(node.memory_bytes))
    cpu_tile = ValueTile(tr("CPU usage"), percent(node_cpu(cluster_view, ref)), trend="cpu", full=1.0)
    memory_tile = ValueTile(tr("Memory in use"), memory, trend="memory", full=node.memory_bytes)
    return (
        cpu_tile.marked(is_sample_assumed(cluster_view.cluster, node, *CPU_USAGE)),
        memory_tile.marked(is_sample_assumed(cluster_view.cluster, node, *MEMORY_IN_USE)),
        ValueTile(tr("Sent"), rate_or_dash(sent), trend="network"),
        ValueTile(tr("Received"), rate_or_dash(received)),
    )


def _storage_or_network(cluster_view: ClusterView, ref: Ref) -> tuple[ValueTile, ...]:
    cluster = cluster_view.cluster
    match ref.kind:
        case Kind.VOLUME:
            return _volume(cluster_view, VolumeId(ref.number))
        case Kind.SAN:
            san = cluster.sans[SanId(ref.number)]
            is_assumed = rests_on_stand_in(cluster, san, Input.STORAGE_SPEED)
            return (
                ValueTile(tr("Bandwidth"), format_rate(san.bytes_per_second)).marked(is_assumed),
                ValueTile(tr("Latency"), latency_text(san.latency_seconds)).marked(is_imported(cluster)),
                ValueTile(tr("Operations"), tr("{iops} per second", iops=f"{san.iops:,.0f}")).marked(is_assumed),
                _state_tile(cluster, ref),
            )
        case Kind.LUN:
            lun = cluster.luns[LunId(ref.number)]
            owner = tr("None") if lun.owner is None else node_name(cluster, lun.owner)
            latency = sampled(cluster_view, "lun_latency_seconds", lun.id)
            iops = count_or_dash(sampled(cluster_view, "lun_iops", lun.id))
            is_size_assumed = rests_on_stand_in(cluster, lun, Input.VOLUME_SIZE)
            latency_figure = format_seconds(latency) if latency > 0 else "–"
            return (
                _state_tile(cluster, ref),
                ValueTile(tr("Owner node"), owner),
                ValueTile(tr("Capacity"), format_bytes(lun.size_bytes)).marked(is_size_assumed),
                ValueTile(tr("IOPS"), iops).marked(is_sample_assumed(cluster, lun, Input.DISK_LOAD)),
                ValueTile(tr("Latency"), latency_figure).marked(is_latency_assumed(cluster)),
            )
        case _:
            return _switch_or_link(cluster, ref)


def _state_tile(cluster: Cluster, ref: Ref) -> ValueTile:
    """The usual state is only green if all else is known to be in order too."""
    look = look_of(cluster, ref)
    return ValueTile(tr("State"), look.state, Rating.GOOD if look.rating is Rating.GOOD else look.state_tone)


def _volume(cluster_view: ClusterView, volume_id: VolumeId) -> tuple[ValueTile, ...]:
    cluster = cluster_view.cluster
    volume = cluster.volumes[volume_id]
    row = [_state_tile(cluster, Ref(Kind.VOLUME, volume_id))]
    if in_pool := cluster.pool.volume(volume.lun):
        row.append(ValueTile(tr("Resiliency"), tr(in_pool.resiliency.title)))
    size = free = tr("Not read")
    is_assumed = False
    if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        is_assumed = rests_on_stand_in(cluster, volume, Input.VOLUME_SIZE)
        size = format_bytes(max(0, volume.size_bytes))
        free = format_bytes(max(0, volume.size_bytes - volume.used_bytes))
    return (
        *row,
        ValueTile(tr("Coordinator"), coordinator_text(cluster, volume)),
        ValueTile(tr("Capacity"), size).marked(is_assumed),
        ValueTile(tr("Free"), free).marked(is_assumed),
    )


def _switch_or_link(cluster: Cluster, ref: Ref) -> tuple[ValueTile, ...]:
    if ref.kind is Kind.SWITCH:
        switch = switch_of(cluster, ref)
        lacking = len(lacking_nodes(cluster, switch))
        every = len(cluster.nodes)
        on_nodes = tr("{count} of {every}", count=every - lacking, every=every)
        connected = ValueTile(tr("Connected VMs"), f"{len(vms_on_switch(cluster, switch.name)):,}")
        if cluster.is_standalone:
            return (connected,)
        return (connected, ValueTile(tr("Nodes"), on_nodes, look_of(cluster, ref).state_tone))
    if ref.kind is Kind.LINK:
        link = cluster.links[ref.link]
        is_assumed = rests_on_stand_in(cluster, link, Input.LINK_SPEED)
        return (
            _state_tile(cluster, ref),
            ValueTile(tr("Speed"), format_link_speed(link.bytes_per_second)).marked(is_assumed),
            ValueTile(tr("Latency"), latency_text(link.latency_seconds)).marked(is_imported(cluster)),
            ValueTile(tr("Address"), link.address or "–"),
        )
    return ()


class TileWidget(QFrame):
    """One value with its caption."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "tile")
        self._caption = Label(parent=self, tone=Ink.MUTED)
        self._figure = Label(parent=self, role="figure")
        column = vbox(self._caption, self._figure, spacing=1)
        self.graph = TrendGraph(self)
        self.graph.hide()
        self.setLayout(hbox((column, 1), self.graph, margins=(12, 7, 12, 8), spacing=_GAP))
        self._shown: ValueTile | None = None

    def show_trend(self, values: Sequence[float]) -> None:
        """Draw the last minute of the value, unless the tile is too narrow for both."""
        has_room = self.width() >= self.minimumWidth() + _GAP + self.graph.width()
        self.graph.setVisible(has_room and len(values) > 1)
        self.graph.show_values(values, 0.0 if self._shown is None else self._shown.full)

    def show_tile(self, tile: ValueTile) -> None:
        """Show a value, and change only what differs."""
        if tile == self._shown:
            return
        set_tone(self._figure, tile.tone)
        if self._shown is None or tile.caption != self._shown.caption:
            self.setMinimumWidth(0)
        self._shown = tile
        self._caption.setText(tile.caption)
        self._figure.setText(tile.figure)
        self.setAccessibleName(f"{tile.caption}: {tile.figure}")
        self._widen()

    def _widen(self) -> None:
        """Grow with the value and never shrink, so that the row doesn't jump every second."""
        text_width = max(self._caption.sizeHint().width(), self._figure.sizeHint().width())
        self.setMinimumWidth(max(self.minimumWidth(), text_width + _FRAME_WIDTH))

    def event(self, event: QEvent) -> bool:
        """Measure the value again for another size of text."""
        if event.type() is QEvent.Type.FontChange:
            self.setMinimumWidth(0)
        elif event.type() is QEvent.Type.LayoutRequest:
            self._widen()
        return super().event(event)


class TileRow(QWidget):
    """Tiles side by side.

    A narrow row hides the last ones to leave room for the names in the tree. The Summary tab shows their values as
    well.
    """

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._tiles = tuple(TileWidget(self) for _ in range(_MAX_TILES))
        self._row = hbox(*((tile, 1) for tile in self._tiles), margins=0, spacing=8)
        self.setLayout(self._row)
        self._tile_count = 0

    def show_tiles(self, values: tuple[ValueTile, ...], trends: Mapping[str, Sequence[float]]) -> None:
        """Show values, the most important first, with their last minute."""
        self._tile_count = len(values)
        for widget, tile in zip(self._tiles, values, strict=False):
            widget.show_tile(tile)
            widget.show_trend(() if tile.figure == "–" else trends.get(tile.trend, ()))
        self._fit()

    def minimumSizeHint(self) -> QSize:
        """Return the size of the first tiles."""
        first_tiles = self._tiles[: min(self._tile_count, _MIN_TILES)]
        width = sum(tile.minimumWidth() for tile in first_tiles) + self._row.spacing() * max(0, len(first_tiles) - 1)
        height = max((tile.sizeHint().height() for tile in first_tiles), default=0)
        return QSize(width, height)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show as many tiles as fit."""
        super().resizeEvent(event)
        self._fit()

    def _fit(self) -> None:
        room = self.width()
        taken = 0
        for number, tile in enumerate(self._tiles):
            taken += tile.minimumWidth() + (self._row.spacing() if number else 0)
            fits = number < _MIN_TILES or taken <= room
            tile.setVisible(number < self._tile_count and fits)


def trends(bridge: Bridge, ref: Ref) -> dict[str, Sequence[float]]:
    """Return the last minute of an object's values, by the names that its tiles use."""
    history = history_of(bridge)
    since = history.now_seconds - _TREND_SECONDS
    if ref.kind is Kind.NODE:
        times, cpu, memory, sent, _ = history.node_series(ref.node, since)
        return {
            "cpu": _last_minute(times, cpu),
            "memory": _last_minute(times, memory),
            "network": _last_minute(times, sent),
        }
    return {}


def _last_minute(times: Series, values: Series) -> list[float]:
    """Return a value for each second of the last minute. At a high speed, samples are much further apart."""
    times = times[~np.isnan(values)]
    values = values[~np.isnan(values)]
    if not len(times):
        return []
    seconds = times[-1] - np.arange(_TREND_SECONDS)[::-1]
    return [float(value) for value in np.interp(seconds[seconds >= times[0]], times, values)]


class TrendGraph(QWidget):
    """A line over a tinted area. A value that has a limit is drawn to scale, in a frame that stands for the limit."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._values: Sequence[float] = ()
        self._full = 0.0
        self.setFixedSize(_GRAPH_SIZE)
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)

    def show_values(self, values: Sequence[float], full: float) -> None:
        """Show values, the oldest first. `full`: their limit, or 0."""
        self._values = values
        self._full = full
        self.update()

    @property
    def top(self) -> float:
        """The value at the upper edge."""
        highest = float(max(self._values, default=0.0))
        if self._full:
            return max(highest, self._full)
        return max(highest, 1e-9) * _HEADROOM

    def paintEvent(self, event: QPaintEvent) -> None:
        if len(self._values) < 2:
            return
        scheme = colors()
        area = QRectF(self.rect()).adjusted(0, 1, -1, 0)
        top = self.top
        # A minute takes the full width, so a new graph grows from the right.
        step = area.width() / (_TREND_SECONDS - 1)
        first = area.right() - step * (len(self._values) - 1)
        line = [
            QPointF(first + step * index, area.bottom() - area.height() * value / top)
            for index, value in enumerate(self._values)
        ]
        with smooth_painter(self) as painter:
            if self._full:
                box(painter, QRectF(self.rect()), 0, None, scheme.border)
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(faded(QColor(scheme.accent), 0.14))
            painter.drawPolygon([QPointF(first, area.bottom()), *line, area.bottomRight()])
            painter.setPen(line_pen(scheme.accent, 1.2))
            painter.drawPolyline(line)
