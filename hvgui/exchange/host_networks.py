"""Networks over which the hosts of an inventory accept live migrations: Get-VMMigrationNetwork."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping

from msgspec.structs import replace

from hvgui.cluster.networks import Network
from hvgui.cluster.nodes import Node
from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.inventory_nodes import short_name
from hvgui.exchange.powershell_json import PsObject

_NO_NETWORK = "0.0.0.0/32"
"""Placeholder for a subnet that belongs to none of the cluster's networks."""


def with_host_networks(
    nodes: tuple[Node, ...], networks: tuple[Network, ...], hosts: Mapping[str, PsObject]
) -> tuple[Node, ...]:
    """Return the nodes with the networks that their hosts accept."""
    return tuple(_with_networks(node, networks, hosts.get(short_name(node.name))) for node in nodes)


def _with_networks(node: Node, networks: tuple[Network, ...], host: PsObject | None) -> Node:
    # An unconfigured host leaves the choice to its cluster, although it reports that it accepts no network.
    if host is None or host.child("VMHost").flag("UseAnyNetworkForMigration"):
        return node
    subnets = [one.text("Subnet") for one in host.objects("MigrationNetworks")]
    subnets = [subnet for subnet in subnets if subnet]
    if not subnets:
        return node
    accepted = tuple(one.id for one in networks if any(_is_in(one.address, subnet) for subnet in subnets))
    return replace(node, migration_networks=accepted)


def _is_in(address: str, subnet: str) -> bool:
    try:
        return ipaddress.ip_address(address.partition("/")[0]) in ipaddress.ip_network(subnet, strict=False)
    except ValueError:
        return False


def host_networks(record: ClusterRecord, node: Node) -> dict[str, Value]:
    """Return the inventory properties of a host that accepts only certain networks."""
    if node.migration_networks is None:
        return {}
    accepted = [one.address for one in record.networks if one.id in node.migration_networks and one.address]
    return {"MigrationNetworks": [{"Subnet": subnet} for subnet in accepted or [_NO_NETWORK]]}
