"""Describes networks, links, virtual switches and the connections of network adapters."""

from collections.abc import Iterable
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.network import Link, Network, NetworkRole, SwitchKind, VirtualSwitch
from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.model.objects import Ref, record_of
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr

ROLE_TEXTS = {
    NetworkRole.NONE: "Not used by the cluster",
    NetworkRole.CLUSTER_ONLY: "Cluster only",
    NetworkRole.CLUSTER_AND_CLIENT: "Cluster and client",
}
"""The roles of a network as in Failover Cluster Manager."""

KIND_TEXTS = {
    SwitchKind.EXTERNAL: "External",
    SwitchKind.INTERNAL: "Internal",
    SwitchKind.PRIVATE: "Private",
}
"""As in Hyper-V's Virtual Switch Manager."""


def are_networks_assumed(cluster: Cluster) -> bool:
    """Return whether the networks or their roles are made up, because the inventory lacks them."""
    return source_of(cluster, Topic.NETWORKS).is_stand_in


def is_network_state_assumed(cluster: Cluster, link: Link | None = None) -> bool:
    """Return whether a link is only assumed to be up. No link: the networks."""
    return are_networks_assumed(cluster) or source_of(cluster, Topic.NETWORK_STATES, link) is Source.FAILED


def role_of(cluster: Cluster, network: Network) -> str:
    """Return a network's role as text."""
    return marked(tr(ROLE_TEXTS[network.role]), are_networks_assumed(cluster))


class LinkCounts(NamedTuple):
    """Numbers of links, in the order by which they are sorted."""

    down: int
    unknown: int
    up: int

    def text(self) -> str:
        """Return `4 up`, or `3 up, 1 down`."""
        parts = ((self.up, "{count} up"), (self.down, "{count} down"), (self.unknown, "{count} unknown"))
        return ", ".join(tr(template, count=count) for count, template in parts if count) or "0"


def is_link_unread(cluster: Cluster, link: Link) -> bool:
    """Links are only in full readings, so "up" says nothing once their node no longer answers."""
    if is_simulated():
        return False
    node = cluster.nodes[link.node]
    return not node.has_power or node.unanswered_since_ns is not None


def is_link_down(cluster: Cluster, link: Link) -> bool:
    """Return whether a link is known to carry nothing, because it has failed or its node has no power."""
    if not link.up:
        return True
    return is_simulated() and not cluster.nodes[link.node].has_power


def count_links(cluster: Cluster, links: Iterable[Link]) -> LinkCounts:
    """Count links by their state."""
    down = unknown = up = 0
    for link in links:
        if is_link_down(cluster, link):
            down += 1
        elif is_link_unread(cluster, link):
            unknown += 1
        else:
            up += 1
    return LinkCounts(down, unknown, up)


def partition_sides(cluster: Cluster, network: Network) -> tuple[tuple[str, ...], ...]:
    """Return the names of the nodes on each side of a partition. Nodes that are in no group form the last side."""
    grouped = {node for group in network.partition for node in group}
    ungrouped = tuple(node for node in cluster.nodes if node not in grouped)
    groups = list(network.partition)
    if ungrouped:
        groups.append(ungrouped)
    return tuple(tuple(cluster.nodes[node].name for node in group if node in cluster.nodes) for group in groups)


def partition_text(cluster: Cluster, network: Network) -> str:
    """Return the sides of a partition as `NODE1, NODE2 | NODE3`, or an empty string."""
    if not network.partition:
        return ""
    return "  |  ".join(", ".join(side) for side in partition_sides(cluster, network))


def switch_of(cluster: Cluster, ref: Ref) -> VirtualSwitch:
    """Return the switch that is selected in the tree. Raises LookupError if it was deleted."""
    record = record_of(cluster, ref)
    if not isinstance(record, VirtualSwitch):
        raise LookupError(f"no virtual switch {ref.number}")
    return record


def lacking_nodes(cluster: Cluster, switch: VirtualSwitch) -> tuple[str, ...]:
    """Return the names of the nodes without this switch."""
    return tuple(node.name for node in cluster.nodes.values() if not switch.is_on(node.id))


def connection_text(cluster: Cluster, adapter: NetworkAdapter) -> str:
    """Return an adapter's connection: `Clients, VLAN 20`, or that it isn't connected."""
    name = switch_name(cluster, adapter)
    if not name:
        return tr("not connected")
    if adapter.vlan:
        return tr("{switch}, VLAN {vlan}", switch=name, vlan=adapter.vlan)
    return name


def connections_of(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the connections of a VM's adapters without duplicates."""
    return "; ".join(dict.fromkeys(connection_text(cluster, adapter) for adapter in vm.adapters))


def is_host_vlan_unread(cluster: Cluster, switch: VirtualSwitch) -> bool:
    """Return whether the host's adapter on a switch may be in a VLAN after all. The collector doesn't read that."""
    return is_imported(cluster) and not switch.host_vlan and switch.kind is not SwitchKind.PRIVATE


def switch_rows(cluster: Cluster, switch: VirtualSwitch) -> tuple[tuple[str, str], ...]:
    """Return the switch's settings with captions."""
    rows = [(tr("Connection type"), tr(KIND_TEXTS[switch.kind]))]
    if switch.network is not None:
        rows += [
            (tr("Network"), cluster.networks[switch.network].name),
            (tr("Physical adapters"), ", ".join(switch.team) or tr("The adapter of each node on this network")),
            (tr("Shared with the host"), tr("Yes") if switch.host_shares else tr("No")),
        ]
    if is_host_vlan_unread(cluster, switch):
        rows.append((tr("Host VLAN"), tr("Not read")))
    elif switch.kind is not SwitchKind.PRIVATE:
        rows.append((tr("Host VLAN"), str(switch.host_vlan) if switch.host_vlan else tr("Untagged")))
    lacking = lacking_nodes(cluster, switch)
    if lacking:
        rows.append((tr("Missing on"), ", ".join(lacking)))
    return tuple(rows)
