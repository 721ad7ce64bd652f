"""Where everything of the map stands: nodes in a row, each network as a rail below, a line from each to each."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.ids import NetworkId, NodeId

GUTTER = 222.0
"""The left margin, which holds the network names."""
MARGIN = 16.0
NODE_HEIGHT = 44.0
RAIL_HEIGHT = 22.0
LEAST_NODE = 92.0
MOST_NODE = 168.0
LEAST_MACHINE = 138.0
_GAP = 18.0
_BELOW_NODES = 66.0
_BETWEEN_RAILS = 62.0
_NEAR = 7.0
"""A click within this distance of a line selects it."""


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
            if line.start.y() - 2 <= place.y() <= line.end.y() + _NEAR
        ]
        distance, key = min(near, default=(_NEAR + 1, None))
        return key if distance <= _NEAR else None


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
    found: list[tuple[str, str, NetworkId | None, str]] = [(san.name, "storage", san.network, "") for san in sans]
    found += [(one.name, one.role.value, one.network, one.address) for one in cluster.surroundings.machines]
    placed: dict[str, Machine] = {}
    each = min(MOST_NODE, max(LEAST_MACHINE, room / max(1, len(found)) - _GAP))
    for number, (name, role, network, address) in enumerate(found):
        box = QRectF(GUTTER + MARGIN + number * (each + _GAP), top, each, NODE_HEIGHT)
        # Off center, so that it doesn't cover a node's line.
        across = box.left() + 12
        rail = rails.get(network) if network is not None else None
        line = None if rail is None else Line(QPointF(across, rail.bottom()), QPointF(across, box.top()))
        placed[name] = Machine(box, line, role, address)
    return placed


def lay_out(cluster: Cluster, width: float) -> MapLayout:
    """Lay out a cluster at this width, or wider if the nodes need it."""
    nodes, networks = sorted(cluster.nodes), sorted(cluster.networks)
    room = width - GUTTER - 2 * MARGIN
    each = min(MOST_NODE, max(LEAST_NODE, room / max(1, len(nodes)) - _GAP))
    boxes = {
        node: QRectF(GUTTER + MARGIN + number * (each + _GAP), MARGIN, each, NODE_HEIGHT)
        for number, node in enumerate(nodes)
    }
    end = GUTTER + MARGIN + max(1, len(nodes)) * (each + _GAP)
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


def _line(box: QRectF, rail: QRectF, number: int, of: int) -> Line:
    """Return a link's line. A node's lines are side by side, so that those to lower rails pass the upper ones."""
    across = box.left() + (number + 1) * box.width() / (of + 1)
    return Line(QPointF(across, box.bottom()), QPointF(across, rail.top()))
