"""Which cluster networks a request sends its data over, and the findings on the addresses of their adapters."""

import ipaddress
from collections.abc import Iterator
from functools import lru_cache

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.network import Link, Network, NetworkRole
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.health.check import USE_OF_STORAGE
from hvgui.cluster.rules.storage.storage_access import storage_networks
from hvgui.cluster.values.names import list_names
from hvgui.requests.checks.migration.migration_networks import added_networks, migration_network
from hvgui.requests.findings.parts import WARNING, key_of, of_nodes
from hvgui.requests.health.report import HealthFinding, HealthFix

INVALID = ""
"""Stands for all addresses that are none, in `links_with_bad_address`."""


def uses_network(cluster: Cluster, effect: Effect, network: Network) -> bool:
    """Return whether an effect sends the memory or the disk traffic of VMs over a network."""
    if effect.action is RequestAction.LIVE_MIGRATE:
        return _migrates_over(cluster, effect, network)
    if effect.action not in USE_OF_STORAGE or not _carries_storage(cluster, network):
        return False
    return bool(effect.volumes) or any(disk.local_node is None for vm in effect.vms for disk in vm.disks)


def _migrates_over(cluster: Cluster, effect: Effect, network: Network) -> bool:
    # There can be thousands of VMs, and those that are alike use the same networks.
    examples = {(vm.owner, vm.migration_networks, vm.highly_available): vm for vm in effect.vms}
    for vm in examples.values():
        for target in set(effect.nodes) - {vm.owner}:
            if effect.network is not None:
                return effect.network == network.id
            first = migration_network(cluster, vm, target)
            if first is not None and network.id in (first.id, *added_networks(cluster, vm, vm.owner, target, first.id)):
                return True
    return False


def _carries_storage(cluster: Cluster, network: Network) -> bool:
    if cluster.has_pool:
        return network.id in storage_networks(cluster)
    # An inventory doesn't name the networks of iSCSI, but they are those that the cluster itself may not use.
    return network.role is NetworkRole.NONE or any(san.network == network.id for san in cluster.sans.values())


@remembered
def links_with_bad_address(cluster: Cluster) -> dict[str, list[Link]]:
    """Return the links that share an address, by that address, and under `INVALID` those whose address is none."""
    links_by_address: dict[str, list[Link]] = {}
    for link in cluster.links.values():
        if link.address:
            links_by_address.setdefault(_normalized(link.address), []).append(link)
    return {address: links for address, links in links_by_address.items() if address == INVALID or len(links) > 1}


@lru_cache(maxsize=4096)  # Each copy of the cluster asks again, and parsing is slow.
def _normalized(address: str) -> str:
    try:
        return str(ipaddress.ip_address(address))
    except ValueError:
        return INVALID


def address_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on the bad addresses that an effect uses. Health has them from Validate, with these keys."""
    for address, links in links_with_bad_address(cluster).items():
        of_its_nodes = (link for link in links if link.node in effect.nodes)
        if not any(uses_network(cluster, effect, cluster.networks[link.network]) for link in of_its_nodes):
            continue
        places = list_names(
            [f"{cluster.nodes[link.node].name} on {cluster.networks[link.network].name}" for link in links]
        )
        nodes = of_nodes(cluster, dict.fromkeys(link.node for link in links))
        if address == INVALID:
            key = key_of("validate", "network.ip enter a valid")
            title = f"The IP address of {places} isn't valid"
            consequence = "The adapter can't be reached."
            advice = "Enter a valid address."
        else:
            key = key_of("validate", "network.ip assign a unique")
            title = f"{places} have the same address {address}"
            consequence = "Their traffic can go to the wrong node."
            advice = "Assign a unique address to each adapter."
        yield HealthFinding(key, WARNING, title, consequence, nodes, HealthFix(advice))
