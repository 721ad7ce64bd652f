"""Paints the network map: nodes, networks, links, partitions and traffic. `map_layout.py` places them."""

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPixmap

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.network import SLOW_LINK, Link
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.network.connectivity import can_communicate, is_alive
from hvgui.cluster.rules.network.switches import ports
from hvgui.cluster.values.assumed_marker import marked, with_short_marks
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import format_link_speed, format_rate
from hvgui.gui.cards.card_style import box, faded
from hvgui.gui.cards.painted_chart import fitting, write
from hvgui.gui.cards.panels import panel_color
from hvgui.gui.features.network.map_layout import GUTTER, PORT_LABEL_WIDTH, Machine, MapLayout, rail_segments
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import heartbeat_rows
from hvgui.gui.model.labels.network import is_link_down, is_link_unread, partition_text, role_of
from hvgui.gui.model.link_traffic import UNKNOWN_TRAFFIC, Traffic, is_link_load_assumed, load_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_RADIUS = 5.0
_TEXT_LEFT = 28
_LINE_WIDTH = 3.0
_FULL_LINE_WIDTH = 9.0
_PLUG_RADIUS = 7.0
_SWITCH_PADDING = 8.0
CLIENT_ICON = "device-desktop"
_MACHINES = {
    "storage": (Kind.SAN.icon, "Storage (iSCSI)"),
    "client": (CLIENT_ICON, "Client"),
    "domain controller": ("server", "Domain controller"),
}
"""Icons and labels of the devices that aren't nodes."""


PIECE_GAP = 14.0


class MapPainter:
    """Paints the map once."""

    def __init__(
        self, painter: QPainter, cluster_view: ClusterView, places: MapLayout, traffic: dict[LinkKey, Traffic]
    ) -> None:
        self._painter = painter
        self._cluster_view = cluster_view
        self._places = places
        self._traffic = traffic
        self._not_receiving: frozenset[NodeId] = frozenset()
        self._ports = ports(cluster_view.cluster) if cluster_view.cluster.surroundings.switch else {}
        self._scheme = colors()
        self._metrics = QFontMetrics(painter.font())

    def paint(self, area: QRectF, chosen: Ref | None) -> None:
        """Paint everything in the area: first the rails, then the lines, and the nodes on top."""
        self._not_receiving = nodes_not_receiving(self._cluster_view.cluster, chosen)
        self._paint_switch()
        for network, rail in self._places.rails.items():
            self._paint_rail(network, rail, chosen == Ref(Kind.NETWORK, network))
        for key, line in self._places.lines.items():
            if area.left() - 40 <= line.x1() <= area.right() + 40:
                self._paint_line(key, line.p1(), line.p2(), chosen == link_ref(*key))
        for name, machine in self._places.machines.items():
            self._paint_machine(name, machine)
        for node, place in self._places.nodes.items():
            if place.intersects(area):
                self._paint_node(node, place, chosen == node_ref(node))

    def _paint_switch(self) -> None:
        """Paint one case around all networks. Without it, each rail looks like a switch."""
        name = self._cluster_view.cluster.surroundings.switch
        rails = list(self._places.rails.values())
        if not name or not rails:
            return
        accent = self._scheme.accent
        line_height = self._metrics.height()
        title_top = rails[0].center().y() - 2 * line_height - _SWITCH_PADDING
        title = QRectF(12, title_top, GUTTER - 20, line_height)
        padding = QPointF(_SWITCH_PADDING, _SWITCH_PADDING)
        case = QRectF(title.topLeft() - padding, rails[-1].bottomRight() + padding)
        box(self._painter, case, _RADIUS, faded(QColor(accent), 0.07), self._scheme.border)
        write(self._painter, title, name, accent, bold=True)

    def _paint_machine(self, name: str, machine: Machine) -> None:
        scheme = self._scheme
        drawing, role = _MACHINES[machine.role]
        if machine.line is None:
            role = "Dedicated network"
        else:
            self._painter.setPen(line_pen(scheme.muted, 1.5))
            self._painter.drawLine(machine.line)
            self._painter.setBrush(QColor(scheme.muted))
            self._painter.drawEllipse(machine.line.p1(), _PLUG_RADIUS, _PLUG_RADIUS)
        box(self._painter, machine.box, _RADIUS, scheme.base, scheme.border, is_dashed=True)
        self._paint_captions(machine.box, pixmap(drawing, Ink.MUTED, 16), name, tr(role), scheme.muted)

    def _paint_frame(self, place: QRectF, ground: str, edge: str, is_chosen: bool) -> None:
        if is_chosen:
            box(self._painter, place, _RADIUS, self._scheme.selected, self._scheme.accent, 2)
        else:
            box(self._painter, place, _RADIUS, ground, edge)

    def _paint_captions(self, place: QRectF, drawing: QPixmap, name: str, state: str, state_color: str) -> None:
        """Paint the icon of a node or another device, and its two lines of text."""
        self._painter.drawPixmap(place.topLeft() + QPointF(7, 6), drawing)
        self._write_two_lines(place.adjusted(_TEXT_LEFT, 4, 0, 0), name, state, state_color)

    def _write_two_lines(self, place: QRectF, name: str, below: str, below_color: str) -> None:
        place.setHeight(self._metrics.height())
        write(self._painter, place, name, self._scheme.text, bold=True)
        write(self._painter, place.translated(0, place.height()), below, below_color)

    def _paint_rail(self, network: NetworkId, rail: QRectF, is_chosen: bool) -> None:
        scheme = self._scheme
        if self._cluster_view.cluster.networks[network].partition:
            self._paint_segments(network, rail, is_chosen)
        else:
            self._paint_frame(rail, scheme.raised, scheme.border, is_chosen)
            look = look_of(self._cluster_view.cluster, Ref(Kind.NETWORK, network))
            self._painter.drawPixmap(QPointF(rail.left() + 6, rail.center().y() - 8), pixmap(*look.drawing, 16))
        name, state = network_text(self._cluster_view, network)
        gutter = QRectF(12, rail.center().y() - self._metrics.height(), GUTTER - 20, 0)
        self._write_two_lines(gutter, name, state, scheme.muted)

    def _paint_segments(self, network: NetworkId, rail: QRectF, is_chosen: bool) -> None:
        """Paint a partitioned network: one segment, with its side's letter, for adjacent nodes on the same side."""
        scheme = self._scheme
        segments = rail_segments(self._cluster_view.cluster.networks[network], self._places, rail)
        for place, letter in segments:
            self._paint_frame(place, scheme.raised, scheme.bad, is_chosen)
            side = tr("Side {letter}", letter=letter)
            write(self._painter, place.adjusted(8, 0, -4, 0), side, scheme.on_selected if is_chosen else scheme.text)
        for place, _ in segments[1:]:
            self._paint_cross(QPointF(place.left() - PIECE_GAP / 2, rail.center().y()), scheme.bad)

    def _paint_line(self, key: LinkKey, start: QPointF, end: QPointF, is_chosen: bool) -> None:
        link = self._cluster_view.cluster.links[key]
        share = self._traffic.get(key, UNKNOWN_TRAFFIC).share_of(link)
        look = look_of(self._cluster_view.cluster, link_ref(*key))
        tone = look.state_tone or _speed_tone(link)
        is_unknown = look.rating is Rating.UNKNOWN
        is_down = is_link_down(self._cluster_view.cluster, link)
        if is_unknown or is_down:
            share = 0.0
        is_idle = not share and tone is Ink.ACCENT
        color = self._scheme.muted if is_idle else self._scheme.of(tone)
        pen = line_pen(color, _LINE_WIDTH + (_FULL_LINE_WIDTH - _LINE_WIDTH) * share)
        pen.setCapStyle(Qt.PenCapStyle.FlatCap)
        if is_down:
            pen.setWidthF(_LINE_WIDTH / 2)
            pen.setStyle(Qt.PenStyle.DashLine)
        elif is_unknown or loses_heartbeats(self._cluster_view, key):
            pen.setStyle(Qt.PenStyle.DotLine)
        painter = self._painter
        if is_chosen:
            painter.setPen(line_pen(self._scheme.selected, 15))
            painter.drawLine(start, end)
        painter.setPen(pen)
        painter.drawLine(start, end)
        painter.setPen(line_pen(color, 1.5))
        painter.setBrush(panel_color() if is_down else QColor(color))
        painter.drawEllipse(end, _PLUG_RADIUS, _PLUG_RADIUS)
        if self._ports:
            port = tr("port {port}", port=self._ports[key])
            top = self._places.rails[key[1]].top() - self._metrics.height() - 1
            place = QRectF(end.x() + 6, top, PORT_LABEL_WIDTH, self._metrics.height())
            write(painter, place, port, self._scheme.muted)
        if is_down:
            self._paint_cross(QPointF(start.x(), start.y() + 18), color)
        elif is_unknown:
            self._paint_label(start, "?", color)
        elif share:
            # Labels of adjacent lines alternate between two rows, so that they don't overlap.
            row = list(self._places.rails).index(key[1]) % 2
            below = QPointF(start.x(), start.y() + row * (self._metrics.height() + 2))
            load = marked(load_text(share), is_link_load_assumed(self._cluster_view.cluster, link))
            self._paint_label(below, with_short_marks(load), color)

    def _paint_cross(self, place: QPointF, color: str) -> None:
        self._painter.setPen(line_pen(color, 2.5))
        for slope in (1, -1):
            self._painter.drawLine(place + QPointF(-6, -6 * slope), place + QPointF(6, 6 * slope))

    def _paint_label(self, start: QPointF, text: str, color: str) -> None:
        """Paint a link's load on its own background, so that the lines behind don't obscure it."""
        width = self._metrics.horizontalAdvance(text) + 8
        place = QRectF(start.x() - width / 2, start.y() + 12, width, self._metrics.height())
        box(self._painter, place, 3, panel_color())
        self._painter.setPen(color)
        self._painter.drawText(place, Qt.AlignmentFlag.AlignCenter, text)

    def _paint_node(self, node: NodeId, place: QRectF, is_chosen: bool) -> None:
        scheme = self._scheme
        record = self._cluster_view.cluster.nodes[node]
        look = look_of(self._cluster_view.cluster, node_ref(node))
        self._paint_frame(place, scheme.base, scheme.of(look.trouble or Ink.BORDER), is_chosen)
        state = fitting(self._painter, place.width() - _TEXT_LEFT - 6, look.text, look.brief)
        state_color = scheme.of(look.state_tone or Ink.MUTED)
        self._paint_captions(place, pixmap(*look.drawing, 16), record.name, state, state_color)
        if node in self._not_receiving:
            self._painter.drawPixmap(place.topRight() + QPointF(-24, 5), pixmap("heartbeat", Rating.BAD, 16))
            self._paint_cross(place.topRight() + QPointF(-16, 13), scheme.bad)


def _speed_tone(link: Link) -> Tone:
    """Return the color of the line of a link that is in order."""
    return Rating.WARNING if link.bytes_per_second < SLOW_LINK else Ink.ACCENT


def link_text(cluster_view: ClusterView, key: LinkKey, traffic: Traffic) -> str:
    """Describe a link in a few lines."""
    link = cluster_view.cluster.links[key]
    node = cluster_view.cluster.nodes[key[0]].name
    network = cluster_view.cluster.networks[key[1]].name
    speed = with_mark(format_link_speed(link.bytes_per_second), cluster_view.cluster, link, Input.LINK_SPEED)
    lines = [tr("{node} to {network}: {speed}", node=node, network=network, speed=speed)]
    if not link.up:
        lines.append(tr("The link is down. Right-click to restore it."))
    elif is_link_down(cluster_view.cluster, link):
        lines.append(tr("The link is down because {node} is.", node=node))
    elif is_link_unread(cluster_view.cluster, link):
        lines.append(tr("Its state is unknown, because {node} doesn't answer.", node=node))
    elif traffic.sent_bytes_per_second >= 0.0:
        load = tr(
            "Sends {sent}, receives {received}: {share} of its capacity",
            sent=format_rate(traffic.sent_bytes_per_second),
            received=format_rate(max(0.0, traffic.received_bytes_per_second)),
            share=load_text(traffic.share_of(link)),
        )
        lines.append(marked(load, is_link_load_assumed(cluster_view.cluster, link)))
    else:
        lines.append(tr("Its load isn't known."))
    if link.up and loses_heartbeats(cluster_view, key):
        lost = max(link.heartbeat_loss, cluster_view.cluster.networks[key[1]].heartbeat_loss)
        lines.append(tr("Loses {share} of heartbeats.", share=f"{lost:.0%}"))
    if link.up and link.bytes_per_second < SLOW_LINK:
        lines.append(tr("Slow link. Live migration requires at least 1 Gbit/s."))
    if link.address:
        lines.append(link.address)
    return "\n".join(lines)


def network_text(cluster_view: ClusterView, network: NetworkId) -> tuple[str, str]:
    """Return a network's name, followed by its problem or else its role and subnet."""
    record = cluster_view.cluster.networks[network]
    problem = partition_text(cluster_view.cluster, record)
    look = look_of(cluster_view.cluster, Ref(Kind.NETWORK, network))
    if not problem and not look.has_usual_state:
        problem = look.state
    role = role_of(cluster_view.cluster, record)
    return record.name, problem or " · ".join(part for part in (role, record.address) if part)


def node_text(cluster_view: ClusterView, node: NodeId) -> str:
    """Describe a node's state and which nodes receive its heartbeats."""
    record = cluster_view.cluster.nodes[node]
    state = look_of(cluster_view.cluster, node_ref(node)).text
    if not is_simulated():
        return f"{record.name}: {state}"  # No poll has the heartbeats.
    hearing = "\n".join(f"{caption}: {value}" for caption, value in heartbeat_rows(cluster_view, node)[:-1])
    return f"{record.name}: {state}\n{hearing}"


def nodes_not_receiving(cluster: Cluster, chosen: Ref | None) -> frozenset[NodeId]:
    """Return the running nodes that get no heartbeats from the selected node.

    Empty if none is selected or it sends none.
    """
    if chosen is None or chosen.kind is not Kind.NODE or chosen.node not in cluster.nodes:
        return frozenset()
    if not is_simulated() or not is_alive(cluster, chosen.node):
        return frozenset()
    return frozenset(
        node for node in cluster.nodes if is_alive(cluster, node) and not can_communicate(cluster, chosen.node, node)
    )


def loses_heartbeats(cluster_view: ClusterView, key: LinkKey) -> bool:
    """Return whether a link loses heartbeats, because of its own setting or its network's."""
    return bool(cluster_view.cluster.links[key].heartbeat_loss or cluster_view.cluster.networks[key[1]].heartbeat_loss)
