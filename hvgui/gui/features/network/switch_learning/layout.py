"""Places the parts of the switch's picture: two nodes above, the switch below them, and a client at the bottom."""

from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.network.switch_learning.story import NodePort, SwitchStory

MIN_WIDTH = 520.0
MIN_HEIGHT = 320.0
PADDING = 10.0
_MARGIN = 16.0
_MAX_HEIGHT = 440.0
_MAX_WIDTH = 900.0
_BETWEEN_CARDS = 56.0
_CARD_HEIGHT = 84.0
_TILE_HEIGHT = 32.0
_MIN_TILE_WIDTH = 78.0
_TILE_GAP = 6.0
_SWITCH_HEIGHT = 60.0
_CLIENT_WIDTH = 170.0
_CLIENT_HEIGHT = 44.0


class NodePlaces(NamedTuple):
    """A node's card, and the cable from the story's VM down to the node's port."""

    plug: NodePort
    card: QRectF
    tile: QRectF
    """For the story's VM, whether it's on this node or not."""
    neighbors: list[tuple[QRectF, VirtualMachine]]
    more: QRectF
    more_count: int
    """The VMs that have no room."""
    port: QPointF
    is_left: bool


class SwitchLayout(NamedTuple):
    """The positions of the parts, before they are zoomed."""

    nodes: dict[NodeId, NodePlaces]
    switch: QRectF
    client: QRectF


def lay_out_switch(cluster: Cluster, story: SwitchStory, width: float, height: float) -> SwitchLayout:
    """Return the layout for this room. A node keeps its side when the VM moves back."""
    area = QRectF(0, 0, min(width, _MAX_WIDTH), min(height, _MAX_HEIGHT))
    area.moveCenter(QPointF(width / 2, height / 2))
    area.adjust(_MARGIN, _MARGIN, -_MARGIN, -_MARGIN)
    cable_length = (area.height() - _CARD_HEIGHT - _SWITCH_HEIGHT - _CLIENT_HEIGHT) / 2
    switch = QRectF(area.left(), area.top() + _CARD_HEIGHT + 1.2 * cable_length, area.width(), _SWITCH_HEIGHT)
    client_left = area.center().x() - _CLIENT_WIDTH / 2
    client = QRectF(client_left, area.bottom() - _CLIENT_HEIGHT, _CLIENT_WIDTH, _CLIENT_HEIGHT)
    card_width = (area.width() - _BETWEEN_CARDS) / 2
    nodes = {}
    plugs = sorted(plug for plug in (story.known, story.other) if plug is not None)
    for number, plug in enumerate(plugs):
        card = QRectF(area.left() + number * (card_width + _BETWEEN_CARDS), area.top(), card_width, _CARD_HEIGHT)
        vms = [vm for vm in cluster.vms_owned_by(plug.node) if vm.is_running and vm.id != story.vm.id]
        nodes[plug.node] = _place_node(plug, card, vms, switch.top(), is_left=number == 0)
    return SwitchLayout(nodes, switch, client)


def _place_node(
    plug: NodePort, card: QRectF, vms: list[VirtualMachine], switch_top: float, *, is_left: bool
) -> NodePlaces:
    room = card.width() - 2 * PADDING + _TILE_GAP
    count = max(2, int(room // (_MIN_TILE_WIDTH + _TILE_GAP)))
    step = room / count
    top = card.bottom() - PADDING - _TILE_HEIGHT
    tiles = [
        QRectF(card.left() + PADDING + number * step, top, step - _TILE_GAP, _TILE_HEIGHT) for number in range(count)
    ]
    # The story's VM is nearest to the other node.
    tile = tiles.pop(-1 if is_left else 0)
    more = QRectF()
    if len(vms) > len(tiles):
        more = tiles.pop()
    neighbors = list(zip(tiles, sorted(vms, key=lambda vm: vm.name), strict=False))
    port = QPointF(tile.center().x(), switch_top)
    return NodePlaces(plug, card, tile, neighbors, more, len(vms) - len(neighbors), port, is_left)
