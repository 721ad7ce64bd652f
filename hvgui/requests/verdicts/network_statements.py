"""Statements on the networks: VMs without one, links that are down, and partitions."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Link, Network
from hvgui.cluster.results.assessment import Aspect, Statement, stated
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.values.names import plural
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name

RESTORE_LINKS = "Restore the links, and check their switches."


def without_network(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement for each node with running VMs that have no connection to a network there."""
    outages = NetworkOutages(cluster)
    for node in outages.nodes:
        running = (vm for vm in map(cluster.vms.__getitem__, sorted(cluster.vms_on(node))) if vm.is_running)
        vms = {vm.id: network for vm in running if (network := outages.network(vm, node))}
        if not vms:
            continue
        name = node_name(cluster, node)
        names = vm_names(cluster, list(vms))
        has = plural(len(vms), "has", "have")
        networks = " or ".join(dict.fromkeys(vms.values()))
        cause = outages.cause(cluster.vms[next(iter(vms))], node)
        yield Statement(
            Aspect.NETWORK,
            Rating.BAD,
            f"{len(vms):,} {plural(len(vms), 'VM', 'VMs')} on {name} {has} no network",
            f"{names} {has} no connection to {networks}, because {cause}.",
            f"{names} will have no connection to {networks}, because {cause}.",
            subject=f"VMs on {name}",
            amount=len(vms),
            node=node,
            vms=tuple(vms),
            code="vms-without-network",
            remedy=RESTORE_LINKS,
        )


def network_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return what is wrong with the networks."""
    yield from without_network(cluster)
    for link in cluster.links.values():
        if not link.up and cluster.nodes[link.node].is_member:
            yield link_statement(cluster, link)
    for network in cluster.networks.values():
        if network.partition or network.is_reported_partitioned:
            yield partition_statement(network)


def link_statement(cluster: Cluster, link: Link) -> Statement:
    """Return the statement on a link that is down."""
    node = cluster.nodes[link.node].name
    network = cluster.networks[link.network].name
    title = f"{node}'s link to {network} is down"
    consequence = "The node can't communicate over that network."
    remedy = "Restore the link, and check its switch."
    # Accepted risks are stored under the subject.
    subject = f"{node}: {network} is down"
    statement = stated(Aspect.NETWORK, Rating.WARNING, title, consequence, remedy, "link-down", subject=subject)
    return replace(statement, node=link.node, network=link.network)


def partition_statement(network: Network) -> Statement:
    """Return the statement on a network that is partitioned, in the lab or when the cluster was read."""
    consequence = "Some nodes can't communicate over it."
    if not network.partition:
        consequence = "The inventory doesn't say between which nodes, so that isn't simulated."
    title = f"The network {network.name} is partitioned"
    return stated(
        Aspect.NETWORK,
        Rating.WARNING,
        title,
        consequence,
        "Check its switches and cables.",
        "partition",
        subject=network.name,
    )
