"""The tab with the network map, which can be used with mouse and keyboard."""

from PySide6.QtCore import QPointF, QRectF, QSize, Signal
from PySide6.QtGui import QPainter, QRegion, QResizeEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.network import MachineRole
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_link_speed
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.cards.panels import PageBackground, Panel, panel_color
from hvgui.gui.features.network.map_layout import MapLayout, lay_out
from hvgui.gui.features.network.map_painting import (
    MapPainter,
    link_text,
    network_text,
    node_text,
)
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.network import count_links
from hvgui.gui.model.labels.nodes import is_load_unknown
from hvgui.gui.model.link_traffic import UNKNOWN_TRAFFIC, Traffic, traffic_of
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, ScrollArea, vbox
from hvgui.gui.widgets.message_banner import MessageBanner

_PANEL_EDGE = 4


class NetworkMapTab(PageBackground):
    """The map, with a line that describes the selection."""

    chosen = Signal(object)
    """Forwarded from NetworkMap, like the next two signals."""
    opened = Signal(object)
    menu_wanted = Signal(object)

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("map")
        self.setAccessibleName(tr("Network map"))
        picture = Panel(self)
        self.equipment = MessageBanner(self, "map equipment")
        self._scroll = ScrollArea(picture)
        self.map = NetworkMap(cluster_view, self._scroll)
        self._scroll.setWidget(self.map)
        self.status = Label(parent=picture, tone=Ink.MUTED, name="map words")
        self.status.setContentsMargins(12, 4, 12, 6)
        self._cluster_view = cluster_view
        self._ref: Ref | None = None
        picture.setLayout(vbox((self._scroll, 1), self.status, margins=_PANEL_EDGE, spacing=0))
        self.setLayout(vbox(self.equipment, (picture, 1), margins=(16, 0, 16, 12), spacing=12))
        self.map.chosen.connect(self._on_chosen)
        self.map.opened.connect(self.opened)
        self.map.menu_wanted.connect(self.menu_wanted)

    def show_ref(self, ref: Ref) -> None:
        """Update the map. If the object is a network, select it."""
        if ref.kind is Kind.NETWORK and ref != self._ref:
            self.map.show_chosen(ref)
        self._ref = ref
        self.refresh()

    def refresh(self) -> None:
        """Update after new measurements or a change in the cluster."""
        self.map.refresh()
        self._update_status()
        self._show_equipment()

    def _show_equipment(self) -> None:
        """Show what a small lab consists of. Only such a lab names its switch."""
        cluster = self._cluster_view.cluster
        self.equipment.setVisible(bool(cluster.surroundings.switch))
        if cluster.surroundings.switch:
            self.equipment.show_brief(_equipment_brief(cluster), drawing=Kind.NODE.icon)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Resize the map to the available space."""
        super().resizeEvent(event)
        self.map.refresh()

    def _on_chosen(self, refs: tuple[Ref, ...]) -> None:
        self._update_status()
        self.chosen.emit(refs)

    def _update_status(self) -> None:
        hint = tr("Select a link, a node or a network. Right-click to change it.")
        text = self._selection_text()
        self.status.setText(" · ".join(text.splitlines()) or f"{self._missing_loads()} {hint}".strip())

    def _selection_text(self) -> str:
        """Describe the selection, unless the map says it all. A partition is too long for the label of a network."""
        ref = self.map.current
        if ref is None:
            return ""
        if ref.kind is Kind.NETWORK:
            network = self._cluster_view.cluster.networks.get(ref.network)
            if network is None or not network.partition:
                return ""
        return self.map.text_of(ref)

    def _missing_loads(self) -> str:
        """Say which links have no figure although they may be busy."""
        if not is_simulated():
            return tr("hvgui doesn't read the load of each link.")
        cluster = self._cluster_view.cluster
        count = sum(node.has_power and is_load_unknown(cluster, node.id) for node in cluster.nodes.values())
        if not count:
            return ""
        return counted(count, "The load of {count} node wasn't read.", "The load of {count} nodes wasn't read.")


def _equipment_brief(cluster: Cluster) -> Brief:
    """Count what somebody needs to build a small lab. It's information: Validate judges the lab."""
    roles = [machine.role for machine in cluster.surroundings.machines]
    node_count = len(cluster.nodes)
    target_count = sum(san.network is not None for san in cluster.sans.values())
    controller_count = roles.count(MachineRole.DOMAIN_CONTROLLER)
    parts = [counted(node_count, "{count} Hyper-V node", "{count} Hyper-V nodes")]
    if controller_count:
        parts.append(counted(controller_count, "a domain controller", "{count} domain controllers"))
    if target_count:
        parts.append(counted(target_count, "an iSCSI target", "{count} iSCSI targets"))
    elif cluster.sans:
        parts.append(tr("shared storage"))

    server_count = node_count + target_count + controller_count
    figures = [Figure(str(server_count), counted(server_count, "server", "servers")), Figure("1", tr("switch"))]
    if cluster.links:
        slowest = min(link.bytes_per_second for link in cluster.links.values())
        figures.append(Figure(format_link_speed(slowest), tr("slowest link")))
    headline = tr("What it takes to build this test lab")
    return Brief(headline, Rating.IN_PROGRESS, outcome=f"{list_names(parts)}.", figures=tuple(figures))


class NetworkMap(PaintedChart):
    """Shows nodes above, networks below and links between them. Its items are their Refs."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__("network map", tr("Network map"), parent)
        self._cluster_view = cluster_view
        self.places: MapLayout = lay_out(cluster_view.cluster, 0.0)
        self.traffic: dict[LinkKey, Traffic] = {}

    def refresh(self) -> None:
        """Update from the cluster and the latest measurements."""
        self.traffic = traffic_of(self._cluster_view)
        self._lay_out()
        self.show_change()

    def sizeHint(self) -> QSize:
        """Return the size that the map needs."""
        return QSize(round(self.places.width), round(self.places.height))

    def text_of(self, item: Ref) -> str:
        """Describe an object, or return an empty string if it isn't on the map."""
        cluster = self._cluster_view.cluster
        ref = item
        if ref.kind is Kind.LINK and ref.link in cluster.links:
            return link_text(self._cluster_view, ref.link, self.traffic.get(ref.link, UNKNOWN_TRAFFIC))
        if ref.kind is Kind.NODE and ref.node in cluster.nodes:
            return node_text(self._cluster_view, ref.node)
        if ref.kind is Kind.NETWORK and ref.network in cluster.networks:
            return "\n".join(network_text(self._cluster_view, ref.network))
        return ""

    def item_at(self, place: QPointF) -> Ref | None:
        """Return the object at a point on the map."""
        node = self.places.node_at(place)
        if node is not None:
            return node_ref(node)
        link = self.places.link_at(place)
        if link is not None:
            return link_ref(*link)
        network = self.places.network_at(place)
        return None if network is None else Ref(Kind.NETWORK, network)

    def place_of(self, item: Ref) -> QRectF:
        """Return an object's rectangle, for scrolling to it."""
        if item.kind is Kind.LINK and item.link in self.places.lines:
            line = self.places.lines[item.link]
            return QRectF(line.p1(), line.p2()).adjusted(-30, 0, 30, 0)
        if item.kind is Kind.NODE:
            return self.places.nodes.get(item.node, QRectF())
        # For a network, use its left end with the name, because the rail may be wider than the window.
        rail = self.places.rails.get(item.network, QRectF())
        return QRectF(0.0, rail.top(), min(rail.right(), 1.0), rail.height())

    def next_item(self, across: int, down: int) -> Ref | None:
        """Return the next item. Row 0 has the nodes, and the others each network's links. Gaps are skipped."""
        nodes = sorted(self.places.nodes)
        networks = sorted(self.places.rails)
        if not nodes:
            return None
        column = 0
        row = 0
        current = self.current
        if current is not None and current.kind in (Kind.NODE, Kind.LINK) and current.node in nodes:
            column = nodes.index(current.node) + across
            if current.kind is Kind.LINK:
                row = networks.index(current.network) + 1
            row += down
        node = nodes[min(len(nodes) - 1, max(0, column))]
        row = min(len(networks), max(0, row))
        if not row:
            return node_ref(node)
        if (node, networks[row - 1]) in self.places.lines:
            return link_ref(node, networks[row - 1])
        return None

    def summary(self) -> str:
        """Describe how many links there are, and what is wrong with them."""
        cluster = self._cluster_view.cluster
        counts = count_links(cluster, cluster.links.values())
        text = tr("{count} links, {cut} of them down", count=len(cluster.links), cut=counts.down)
        if counts.unknown:
            text += ", " + tr("{count} unknown", count=counts.unknown)
        if self.places.machines:
            text += ". " + tr("Other computers: {machines}", machines=", ".join(self.places.machines))
        if partitioned := sum(bool(network.partition) for network in cluster.networks.values()):
            text += ", " + counted(partitioned, "{count} network partitioned", "{count} networks partitioned")
        return text

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        painter.fillRect(visible.boundingRect(), panel_color())
        map_painter = MapPainter(painter, self._cluster_view, self.places, self.traffic)
        map_painter.paint(QRectF(visible.boundingRect()), self.current)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Resize the map to the available space."""
        super().resizeEvent(event)
        self._lay_out()

    def _lay_out(self) -> None:
        parent = self.parentWidget()
        room = self.size() if parent is None else parent.size()
        places = lay_out(self._cluster_view.cluster, float(room.width()), float(room.height()))
        # Only what doesn't fit scrolls. A map that was stretched to the room must be able to shrink with it.
        min_width = round(places.width) if places.width > room.width() else 0
        min_height = round(places.height) if places.height > room.height() else 0
        self.setMinimumSize(min_width, min_height)
        self.places = places
