"""Partitioning a network: which node stands on which side, and who goes on as the cluster then."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId
from hvgui.cluster.networks import NetworkRole
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.fields import choice
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.objects import Kind
from hvgui.gui.network.outlook import after_partition
from hvgui.gui.network.sides_list import SidesList
from hvgui.requests.network_faults import PartitionNetwork, networks_meant


def partition_network(context: CommandContext) -> RequestPage:
    """Return the page that partitions the selected network, or all networks that carry cluster traffic."""
    cluster = context.cluster
    selected = next(iter(context.chosen(frozenset({Kind.NETWORK}))), None)
    present = None if selected is None else selected.network
    network = choice("partitioned network", tr("Network"), present, _networks(cluster))
    sides = SidesList()
    nodes = sorted(cluster.nodes.values(), key=lambda one: name_key(one.name))
    chosen = {ref.node for ref in context.refs if ref.kind is Kind.NODE}
    for place, node in enumerate(nodes):
        # Put half of the nodes on each side, or the selected ones on the second side.
        sides.add_node(node, int(node.id in chosen) if chosen else int(2 * place >= len(nodes)))

    def request() -> PartitionNetwork:
        return PartitionNetwork(groups=sides.groups, network=network.value)

    def outlook() -> tuple[str, str]:
        found = after_partition(cluster, request())
        return found.sentence, found.tone

    hint = Words(tr("Click a side, or select nodes and press A, B, C or D."))
    about = tr(
        "Simulates a switch failure that separates groups of nodes. The side with quorum keeps running. On "
        "the other sides, the Cluster service stops."
    )
    page = RequestPage(
        context,
        tr("Partition network"),
        (network, sides, hint, Words(outlook, name="outlook", role="")),
        lambda: (request(),),
        name="partition network",
        verb=tr("Partition"),
        about=about,
    )
    sides.moved.connect(page.tell)
    return page


def _networks(cluster: Cluster) -> dict[NetworkId | None, str]:
    offered: dict[NetworkId | None, str] = {}
    if len(networks_meant(cluster, None)) > 1:
        offered[None] = tr("All cluster networks")
    for one in cluster.networks.values():
        remark = "" if one.role is not NetworkRole.NONE else tr(" (no cluster communication)")
        offered[one.id] = one.name + remark
    return offered
