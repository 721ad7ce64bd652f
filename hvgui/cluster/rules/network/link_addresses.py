"""The subnet of a cluster network, and the addresses that lie outside it."""

import ipaddress

from hvgui.cluster.records.network import Network

OUTSIDE_SUBNET = "The node may not be reachable on that network."


def subnet_of(network: Network) -> ipaddress.IPv4Network | ipaddress.IPv6Network | None:
    """Return a network's subnet, or None if its address is invalid or has no mask."""
    try:
        return ipaddress.ip_network(network.address, strict=False) if "/" in network.address else None
    except ValueError:
        return None


def is_outside_subnet(network: Network, address: str) -> bool:
    """Return whether an address is valid, and not in the known subnet of a network."""
    subnet = subnet_of(network)
    try:
        return subnet is not None and ipaddress.ip_address(address) not in subnet
    except ValueError:
        return False
