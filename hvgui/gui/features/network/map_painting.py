"""Lays out, labels and paints the network map: nodes, networks, links, partitions and traffic."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QFontMetrics, QPainter, QPen

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.network import SLOW_LINK, Link, Network
from hvgui.cluster.rules.connectivity import can_communicate, is_alive
from hvgui.cluster.rules.switches import ports
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import format_link_speed, format_rate
from hvgui.gui.cards.painted_chart import fitting, write
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import heartbeat_rows
from hvgui.gui.model.labels.network import is_link_unread, partition_text, role_of
from hvgui.gui.model.labels.nodes import node_look, node_state, short_node_state
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_RADIUS = 5.0
_MACHINES = {
    "storage": ("database", "Storage (iSCSI)"),
    "client": ("device-desktop", "Client"),
    "domain controller": ("server", "Domain controller"),
}
"""Icons and labels of the devices that aren't nodes."""

GUTTER = 222.0
"""The left margin, which holds the network names."""
MARGIN = 16.0
NODE_HEIGHT = 44.0
RAIL_HEIGHT = 22.0
MIN_NODE = 92.0
MAX_NODE = 168.0
MIN_MACHINE = 138.0
_GAP = 18.0
_BELOW_NODES = 66.0
_BETWEEN_RAILS = 62.0
_CLICK_DISTANCE = 7.0
"""A click within this distance of a line selects it."""

PIECE_GAP = 14.0


@dataclass(frozen=True)
class Traffic:
    """A link's current traffic. Negative values mean that it isn't known yet."""

    sent_bytes_per_second: float
    received_bytes_per_second: float

    def share_of(self, link: Link) -> float:
        """Return the busier direction as a share of the link's capacity, 0..1."""
        busiest = max(self.sent_bytes_per_second, self.received_bytes_per_second, 0.0)
        carries = link.goodput_bytes_per_second
        return min(1.0, busiest / carries) if carries > 0.0 else 0.0


_UNKNOWN_TRAFFIC = Traffic(-1.0, -1.0)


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
        for network, rail in self._places.rails.items():
            self._paint_rail(network, rail, chosen == Ref(Kind.NETWORK, network))
        for key, line in self._places.lines.items():
            if area.left() - 40 <= line.start.x() <= area.right() + 40:
                is_chosen = chosen is not None and chosen.kind is Kind.LINK and chosen.link == key
                self._paint_line(key, line.start, line.end, is_chosen)
        for name, machine in self._places.machines.items():
            self._paint_machine(name, machine)
        for node, box in self._places.nodes.items():
            if box.intersects(area):
                self._paint_node(node, box, chosen is not None and chosen.kind is Kind.NODE and chosen.node == node)

    def _paint_machine(self, name: str, machine: Machine) -> None:
        scheme = self._scheme
        painter = self._painter
        box = machine.box
        if machine.line is not None:
            painter.setPen(QPen(QColor(scheme.muted), 1.5))
            painter.drawLine(machine.line.start, machine.line.end)
        painter.setPen(QPen(QColor(scheme.border), 1, Qt.PenStyle.DashLine))
        painter.setBrush(QColor(scheme.base))
        painter.drawRoundedRect(box, _RADIUS, _RADIUS)
        drawing, role = _MACHINES[machine.role]
        if machine.line is None:
            role = "Dedicated network"
        painter.drawPixmap(QPointF(box.left() + 7, box.top() + 6), pixmap(drawing, "muted", 16))
        height = self._metrics.height()
        left = box.left() + 27
        room = box.width() - 28
        write(painter, QRectF(left, box.top() + 4, room, height), name, scheme.text, bold=True)
        write(painter, QRectF(left, box.top() + 4 + height, room, height), tr(role), scheme.muted)

    def _paint_rail(self, network: NetworkId, rail: QRectF, is_chosen: bool) -> None:
        scheme, painter = self._scheme, self._painter
        if self._cluster_view.cluster.networks[network].partition:
            self._paint_pieces(network, rail, is_chosen)
        else:
            painter.setPen(QPen(QColor(scheme.accent if is_chosen else scheme.border), 2 if is_chosen else 1))
            painter.setBrush(QColor(scheme.selected if is_chosen else scheme.raised))
            painter.drawRoundedRect(rail, _RADIUS, _RADIUS)
            painter.drawPixmap(QPointF(rail.left() + 6, rail.top() + 3), pixmap("network", "muted", 16))
        name, more = network_text(self._cluster_view, network)
        height = self._metrics.height()
        top = rail.center().y() - height
        write(self._painter, QRectF(10, top, GUTTER - 20, height), name, scheme.text, bold=True)
        write(self._painter, QRectF(10, top + height, GUTTER - 20, height), more, scheme.muted)

    def _paint_pieces(self, network: NetworkId, rail: QRectF, is_chosen: bool) -> None:
        """Paint a partitioned network: one segment, with its side's letter, for adjacent nodes on the same side."""
        scheme, painter = self._scheme, self._painter
        for piece in rail_segments(self._cluster_view.cluster.networks[network], self._places, rail):
            painter.setPen(QPen(QColor(scheme.accent if is_chosen else scheme.bad), 2 if is_chosen else 1))
            painter.setBrush(QColor(scheme.selected if is_chosen else scheme.raised))
            painter.drawRoundedRect(piece.place, _RADIUS, _RADIUS)
            side = tr("Side {letter}", letter=piece.letter)
            write(
                self._painter,
                piece.place.adjusted(8, 0, -4, 0),
                side,
                scheme.on_selected if is_chosen else scheme.text,
            )
            if not piece.is_first:
                self._cross(QPointF(piece.place.left() - PIECE_GAP / 2, rail.center().y()), QColor(scheme.bad))

    def _paint_line(self, key: LinkKey, start: QPointF, end: QPointF, is_chosen: bool) -> None:
        link = self._cluster_view.cluster.links[key]
        share = self._traffic.get(key, _UNKNOWN_TRAFFIC).share_of(link)
        tone = tone_of(link)
        is_unknown = link.up and is_link_unread(self._cluster_view.cluster, link)
        if is_unknown:
            tone = "warning"
            share = 0.0
        is_idle = share <= 0.005 and tone == "accent"
        colour = QColor(self._scheme.muted if is_idle else getattr(self._scheme, tone))
        pen = QPen(colour, 1.5 + 5.0 * share)
        if not link.up:
            pen.setStyle(Qt.PenStyle.DashLine)
        elif is_unknown or loses_heartbeats(self._cluster_view, key):
            pen.setStyle(Qt.PenStyle.DotLine)
        painter = self._painter
        if is_chosen:
            painter.setPen(QPen(QColor(self._scheme.selected), 13))
            painter.drawLine(start, end)
        painter.setPen(pen)
        painter.drawLine(start, end)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(colour)
        painter.drawEllipse(end, 4.0, 4.0)
        if self._ports:
            port = tr("port {port}", port=self._ports[key])
            place = QRectF(end.x() + 6, end.y() - self._metrics.height() - 1, 60, self._metrics.height())
            write(painter, place, port, self._scheme.muted)
        if not link.up:
            self._cross(QPointF(start.x(), start.y() + 18), colour)
        elif is_unknown:
            self._label(start, "?", colour)
        elif share > 0.005:
            # Labels of adjacent lines alternate between two rows, so that they don't overlap.
            row = list(self._places.rails).index(key[1]) % 2
            below = QPointF(start.x(), start.y() + row * (self._metrics.height() + 2))
            self._label(below, f"{share:.0%}" if share >= 0.01 else "<1 %", colour)

    def _cross(self, place: QPointF, colour: QColor) -> None:
        self._painter.setPen(QPen(colour, 2.5))
        for slope in (1, -1):
            self._painter.drawLine(place + QPointF(-6, -6 * slope), place + QPointF(6, 6 * slope))

    def _label(self, start: QPointF, text: str, colour: QColor) -> None:
        """Paint a link's load on its own background, so that the lines behind don't obscure it."""
        width = self._metrics.horizontalAdvance(text) + 8
        place = QRectF(start.x() - width / 2, start.y() + 12, width, self._metrics.height())
        self._painter.setPen(Qt.PenStyle.NoPen)
        self._painter.setBrush(QColor(self._scheme.base))
        self._painter.drawRoundedRect(place, 3, 3)
        self._painter.setPen(colour)
        self._painter.drawText(place, Qt.AlignmentFlag.AlignCenter, text)

    def _paint_node(self, node: NodeId, box: QRectF, is_chosen: bool) -> None:
        scheme, painter = self._scheme, self._painter
        record = self._cluster_view.cluster.nodes[node]
        name, tint = node_look(record)
        if is_chosen:
            edge = scheme.accent
        elif tint == "good":
            edge = scheme.border
        else:
            edge = getattr(scheme, tint)
        painter.setPen(QPen(QColor(edge), 2 if is_chosen else 1))
        painter.setBrush(QColor(scheme.selected if is_chosen else scheme.base))
        painter.drawRoundedRect(box, _RADIUS, _RADIUS)
        painter.drawPixmap(QPointF(box.left() + 7, box.top() + 6), pixmap(name, tint, 16))
        height = self._metrics.height()
        left = box.left() + 28
        room = box.width() - 34
        write(self._painter, QRectF(left, box.top() + 4, room, height), record.name, scheme.text, bold=True)
        state = fitting(painter, room, node_state(record), short_node_state(record))
        if is_cut_off(self._cluster_view, node):
            state = tr("Lost communication")
            tint = "bad"
        tone = scheme.muted if tint == "good" else getattr(scheme, tint)
        write(self._painter, QRectF(left, box.top() + 4 + height, room, height), state, tone)
        if node in self._not_receiving:
            painter.drawPixmap(QPointF(box.right() - 24, box.top() + 5), pixmap("heartbeat", "bad", 16))
            self._cross(QPointF(box.right() - 16, box.top() + 13), QColor(scheme.bad))


@dataclass(frozen=True)
class Line:
    """A link, drawn from the node down to the network's rail."""

    start: QPointF
    end: QPointF


@dataclass(frozen=True)
class MapLayout:
    """The positions of the map's parts, in pixels."""

    nodes: dict[NodeId, QRectF]
    rails: dict[NetworkId, QRectF]
    lines: dict[LinkKey, Line]
    machines: dict[str, Machine]
    """Devices other than nodes that are connected to a network, by name."""
    width: float
    height: float

    def node_at(self, place: QPointF) -> NodeId | None:
        """Return the node at a point."""
        return next((node for node, box in self.nodes.items() if box.contains(place)), None)

    def network_at(self, place: QPointF) -> NetworkId | None:
        """Return the network whose rail or name is at a point."""
        for network, rail in self.rails.items():
            if rail.adjusted(-GUTTER, -8, 0, 8).contains(place):
                return network
        return None

    def link_at(self, place: QPointF) -> LinkKey | None:
        """Return the link whose line is nearest to a point, if it is close enough."""
        near = [
            (abs(place.x() - line.start.x()), key)
            for key, line in self.lines.items()
            if line.start.y() - 2 <= place.y() <= line.end.y() + _CLICK_DISTANCE
        ]
        distance, key = min(near, default=(_CLICK_DISTANCE + 1, None))
        return key if distance <= _CLICK_DISTANCE else None


@dataclass(frozen=True)
class Machine:
    """A device that isn't a node: its box below the networks, and the line up to its network."""

    box: QRectF
    line: Line | None
    """None if it has a dedicated network."""
    role: str
    """`storage`, `client` or `domain controller`."""
    address: str


def _machines(cluster: Cluster, rails: dict[NetworkId, QRectF], room: float, top: float) -> dict[str, Machine]:
    """Place the storage systems and then the other devices side by side."""
    sans = [san for san in cluster.sans.values() if san.network is not None or cluster.surroundings.switch]
    devices: list[tuple[str, str, NetworkId | None, str]] = [(san.name, "storage", san.network, "") for san in sans]
    devices += [
        (machine.name, machine.role.value, machine.network, machine.address)
        for machine in cluster.surroundings.machines
    ]
    placed: dict[str, Machine] = {}
    box_width = min(MAX_NODE, max(MIN_MACHINE, room / max(1, len(devices)) - _GAP))
    for number, (name, role, network, address) in enumerate(devices):
        box = QRectF(GUTTER + MARGIN + number * (box_width + _GAP), top, box_width, NODE_HEIGHT)
        # Off center, so that it doesn't cover a node's line.
        across = box.left() + 12
        line = None
        if network is not None and network in rails:
            line = Line(QPointF(across, rails[network].bottom()), QPointF(across, box.top()))
        placed[name] = Machine(box, line, role, address)
    return placed


def lay_out(cluster: Cluster, width: float) -> MapLayout:
    """Lay out a cluster at this width, or wider if the nodes need it."""
    nodes = sorted(cluster.nodes)
    networks = sorted(cluster.networks)
    room = width - GUTTER - 2 * MARGIN
    box_width = min(MAX_NODE, max(MIN_NODE, room / max(1, len(nodes)) - _GAP))
    boxes = {
        node: QRectF(GUTTER + MARGIN + number * (box_width + _GAP), MARGIN, box_width, NODE_HEIGHT)
        for number, node in enumerate(nodes)
    }
    end = GUTTER + MARGIN + max(1, len(nodes)) * (box_width + _GAP)
    first = MARGIN + NODE_HEIGHT + _BELOW_NODES
    rails = {
        network: QRectF(GUTTER, first + number * _BETWEEN_RAILS, end - GUTTER, RAIL_HEIGHT)
        for number, network in enumerate(networks)
    }
    lines = {
        (node, network): _line(boxes[node], rails[network], networks.index(network), len(networks))
        for node, network in cluster.links
        if node in boxes and network in rails
    }
    height = first + len(networks) * _BETWEEN_RAILS + MARGIN
    machines = _machines(cluster, rails, room, height - 2 * MARGIN)
    if machines:
        height += NODE_HEIGHT - MARGIN / 2
        end = max(end, *(machine.box.right() for machine in machines.values()))
    return MapLayout(boxes, rails, lines, machines, max(width, end + MARGIN), height)


def _line(box: QRectF, rail: QRectF, number: int, count: int) -> Line:
    """Return a link's line. A node's lines are side by side, so that those to lower rails pass the upper ones."""
    across = box.left() + (number + 1) * box.width() / (count + 1)
    return Line(QPointF(across, box.bottom()), QPointF(across, rail.top()))


@dataclass(frozen=True)
class RailSegment:
    """A part of the rail, and the letter of its side."""

    place: QRectF
    letter: str
    is_first: bool


def rail_segments(network: Network, places: MapLayout, rail: QRectF) -> tuple[RailSegment, ...]:
    """Return the rail's segments from left to right, split wherever adjacent nodes are on different sides."""
    runs: list[tuple[int, float, float]] = []
    for node in sorted(places.nodes, key=lambda node: places.nodes[node].left()):
        side = network.group_of(node)
        box = places.nodes[node]
        if runs and runs[-1][0] == side:
            runs[-1] = (side, runs[-1][1], box.right())
        else:
            runs.append((side, box.left() if runs else rail.left(), box.right()))
    segments = []
    for number, (side, left, right) in enumerate(runs):
        area = QRectF(left, rail.top(), right - left, rail.height())
        segments.append(RailSegment(area, _letter(side, len(network.partition)), is_first=number == 0))
    return tuple(segments)


def _letter(side: int, groups: int) -> str:
    """Return a side's letter: A, B, C and so on. Nodes that are in no group come last."""
    return chr(ord("A") + (side if side >= 0 else groups) % 26)


def traffic_of(cluster_view: ClusterView) -> dict[LinkKey, Traffic]:
    """Return the traffic of every link from the latest sample."""
    sample = cluster_view.sample
    # A sample from before a server was added or removed refers to other links.
    if sample is not None and len(sample.link_sent_bytes_per_second) != len(cluster_view.cluster.links):
        sample = None
    sent = sample.link_sent_bytes_per_second if sample is not None else None
    received = sample.link_received_bytes_per_second if sample is not None else None
    return {
        key: Traffic(metric_value(sent, row), metric_value(received, row))
        for row, key in enumerate(sorted(cluster_view.cluster.links))
    }


def tone_of(link: Link) -> str:
    """Return `bad` if the link is down, `warning` if it is slow, otherwise `accent`."""
    if not link.up:
        return "bad"
    return "warning" if link.bytes_per_second < SLOW_LINK else "accent"


def link_text(cluster_view: ClusterView, key: LinkKey, traffic: Traffic) -> str:
    """Describe a link in a few lines."""
    link = cluster_view.cluster.links[key]
    node = cluster_view.cluster.nodes[key[0]].name
    network = cluster_view.cluster.networks[key[1]].name
    lines = [
        tr("{node} to {network}: {speed}", node=node, network=network, speed=format_link_speed(link.bytes_per_second))
    ]
    if not link.up:
        lines.append(tr("The link is down. Right-click to restore it."))
    elif is_link_unread(cluster_view.cluster, link):
        lines.append(tr("Its state is unknown, because {node} doesn't answer.", node=node))
    elif traffic.sent_bytes_per_second >= 0.0:
        lines.append(
            tr(
                "Sends {sent}, receives {received} ({share} of its capacity)",
                sent=format_rate(traffic.sent_bytes_per_second),
                received=format_rate(max(0.0, traffic.received_bytes_per_second)),
                share=f"{traffic.share_of(link):.0%}",
            )
        )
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
    if not problem and record.is_reported_partitioned:
        problem = tr("Partitioned")
    if not problem and record.heartbeat_loss:
        problem = tr("Loses {share} of heartbeats", share=f"{record.heartbeat_loss:.0%}")
    return record.name, problem or " · ".join(part for part in (role_of(record), record.address) if part)


def node_text(cluster_view: ClusterView, node: NodeId) -> str:
    """Describe a node's state and which nodes receive its heartbeats."""
    record = cluster_view.cluster.nodes[node]
    state = tr("Lost communication") if is_cut_off(cluster_view, node) else node_state(record)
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


def is_cut_off(cluster_view: ClusterView, node: NodeId) -> bool:
    """Return whether a node is running but isn't among those that continue as the cluster."""
    return is_alive(cluster_view.cluster, node) and node not in cluster_view.standing.active


def loses_heartbeats(cluster_view: ClusterView, key: LinkKey) -> bool:
    """Return whether a link loses heartbeats, because of its own setting or its network's."""
    return bool(cluster_view.cluster.links[key].heartbeat_loss or cluster_view.cluster.networks[key[1]].heartbeat_loss)
