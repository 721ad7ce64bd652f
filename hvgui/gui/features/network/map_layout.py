"""Places the parts of the network map: nodes at the top, a rail for each network below them, and other devices."""

from dataclasses import dataclass
from itertools import groupby

from PySide6.QtCore import QLineF, QPointF, QRectF

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.network import Network
from hvgui.cluster.values.ids import NetworkId, NodeId

GUTTER = 222.0
"""The left margin, which holds the network names."""
MARGIN = 16.0
NODE_HEIGHT = 44.0
RAIL_HEIGHT = 28.0
MIN_NODE = 92.0
MAX_NODE = 480.0
MIN_MACHINE = 138.0
PORT_LABEL_WIDTH = 60.0
_GAP = 18.0
_BELOW_NODES = 66.0
_MIN_BETWEEN_RAILS = 62.0
_MAX_BETWEEN_RAILS = 300.0
_CLICK_DISTANCE = 7.0
"""A click within this distance of a line selects it."""


@dataclass(frozen=True)
class MapLayout:
    """The positions of the map's parts, in pixels."""

    nodes: dict[NodeId, QRectF]
    rails: dict[NetworkId, QRectF]
    lines: dict[LinkKey, QLineF]
    """Each link runs from its node down to the middle of the rail of its network."""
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
            (abs(place.x() - line.x1()), key)
            for key, line in self.lines.items()
            if line.y1() - 2 <= place.y() <= line.y2() + _CLICK_DISTANCE
        ]
        distance, key = min(near, default=(_CLICK_DISTANCE + 1, None))
        return key if distance <= _CLICK_DISTANCE else None


@dataclass(frozen=True)
class Machine:
    """A device that isn't a node: its box below the networks, and the line up to its network."""

    box: QRectF
    line: QLineF | None
    """The device's line. None if it has a dedicated network."""
    role: str
    """`storage`, `client` or `domain controller`."""


def _machines(
    cluster: Cluster, rails: dict[NetworkId, QRectF], link_xs: list[float], room: float, top: float
) -> dict[str, Machine]:
    """Place the storage systems and then the other devices side by side."""
    sans = [san for san in cluster.sans.values() if san.network is not None or cluster.surroundings.switch]
    devices: list[tuple[str, str, NetworkId | None]] = [(san.name, "storage", san.network) for san in sans]
    devices += [(machine.name, machine.role.value, machine.network) for machine in cluster.surroundings.machines]
    placed: dict[str, Machine] = {}
    box_width = min(MAX_NODE, max(MIN_MACHINE, room / max(1, len(devices)) - _GAP))
    for number, (name, role, network) in enumerate(devices):
        box = QRectF(GUTTER + MARGIN + number * (box_width + _GAP), top, box_width, NODE_HEIGHT)
        x = _free_x(box, link_xs)
        line = None
        if network in rails:
            rail = rails[network]
            # In the middle of a partitioned rail, the plug would cover the name of a side.
            plug_y = rail.bottom() if cluster.networks[network].partition else rail.center().y()
            line = QLineF(x, plug_y, x, top)
        placed[name] = Machine(box, line, role)
    return placed


def _free_x(box: QRectF, link_xs: list[float]) -> float:
    """Return where a device's line meets neither a node's link nor the label of its port, if there is such a place."""
    first = box.left() + _GAP
    x = first
    for link_x in sorted(link_xs):
        if link_x - _GAP < x < link_x + PORT_LABEL_WIDTH:
            x = link_x + PORT_LABEL_WIDTH
    return x if x < box.right() else first


def lay_out(cluster: Cluster, width: float, height: float = 0.0) -> MapLayout:
    """Lay out a cluster so that it fills this size. The layout is larger if its parts need more room."""
    tight = _lay_out(cluster, width, _MIN_BETWEEN_RAILS)
    # The gaps between the rails share the room, and the one above the first rail gets half a share.
    spare_per_rail = (height - tight.height) / (max(1, len(tight.rails)) - 0.5)
    if spare_per_rail < 1:
        return tight
    return _lay_out(cluster, width, min(_MAX_BETWEEN_RAILS, _MIN_BETWEEN_RAILS + int(spare_per_rail)))


def _lay_out(cluster: Cluster, width: float, between_rails: float) -> MapLayout:
    nodes = sorted(cluster.nodes)
    networks = sorted(cluster.networks)
    room = width - GUTTER - 2 * MARGIN
    box_width = min(MAX_NODE, max(MIN_NODE, room / max(1, len(nodes)) - _GAP))
    boxes = {
        node: QRectF(GUTTER + MARGIN + number * (box_width + _GAP), MARGIN, box_width, NODE_HEIGHT)
        for number, node in enumerate(nodes)
    }
    end = GUTTER + MARGIN + max(1, len(nodes)) * (box_width + _GAP)
    # The labels of the links need the room below the nodes.
    gain = between_rails - _MIN_BETWEEN_RAILS
    first = MARGIN + NODE_HEIGHT + _BELOW_NODES + gain / 2
    rails = {
        network: QRectF(GUTTER, first + number * between_rails, end - GUTTER, RAIL_HEIGHT)
        for number, network in enumerate(networks)
    }
    lines = {
        (node, network): _line(boxes[node], rails[network], networks.index(network), len(networks))
        for node, network in cluster.links
        if node in boxes and network in rails
    }
    bottom = max((rail.bottom() for rail in rails.values()), default=first)
    link_xs = [line.x1() for line in lines.values()]
    machines = _machines(cluster, rails, link_xs, room, bottom + _GAP)
    if machines:
        bottom += _GAP + NODE_HEIGHT
        end = max(end, *(machine.box.right() for machine in machines.values()))
        for rail in rails.values():
            rail.setRight(end)
    return MapLayout(boxes, rails, lines, machines, max(width, end + MARGIN), bottom + MARGIN)


def _line(box: QRectF, rail: QRectF, number: int, count: int) -> QLineF:
    """Return a link's line. A node's lines are side by side, so that those to lower rails pass the upper ones."""
    x = box.left() + (number + 1) * box.width() / (count + 1)
    return QLineF(x, box.bottom(), x, rail.center().y())


def rail_segments(network: Network, places: MapLayout, rail: QRectF) -> list[tuple[QRectF, str]]:
    """Return the parts of a rail with the letters of their sides, split between nodes that are on different sides."""
    segments: list[tuple[QRectF, str]] = []
    for side, nodes in groupby(places.nodes, key=network.group_of):
        boxes = [places.nodes[node] for node in nodes]
        left = boxes[0].left() if segments else rail.left()
        place = QRectF(left, rail.top(), boxes[-1].right() - left, rail.height())
        segments.append((place, _letter(side, len(network.partition))))
    return segments


def _letter(side: int, groups: int) -> str:
    """Return a side's letter: A, B, C and so on. Nodes that are in no group come last."""
    return chr(ord("A") + (side if side >= 0 else groups) % 26)
