"""Statements on the networks: VMs without one, links that are down, and partitions."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.switches import NetworkOutages
from hvgui.cluster.values.names import plural
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name


def without_network(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement for each node with running VMs that have no connection to a network there."""
    outages = NetworkOutages(cluster)
    for node in outages.nodes:
        running = (vm for vm in map(cluster.vms.__getitem__, sorted(cluster.vms_on(node))) if vm.is_running)
        vms = {vm.id: network for vm in running if (network := outages.network(vm, node))}
        if not vms:
            continue
        name, names, has = node_name(cluster, node), vm_names(cluster, list(vms)), plural(len(vms), "has", "have")
        networks, cause = " or ".join(dict.fromkeys(vms.values())), outages.cause(cluster.vms[next(iter(vms))], node)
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
        )


def network_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return what is wrong with the networks."""
    yield from without_network(cluster)
    for link in cluster.links.values():
        node, name = cluster.nodes[link.node], cluster.networks[link.network].name
        if not link.up and node.is_member:
            sentence = f"{node.name} has lost communication over {name}."
            title = f"{node.name}: {name} is down"
            yield Statement(
                Aspect.NETWORK, Rating.WARNING, title, sentence, subject=title, node=node.id, network=link.network
            )
    for network in cluster.networks.values():
        if network.partition:
            title = f"{network.name} is partitioned"
            yield Statement(Aspect.NETWORK, Rating.WARNING, title, f"The network {title}.", subject=network.name)
        elif network.is_reported_partitioned:
            title = f"{network.name} is partitioned"
            sentence = f"The network {title}. The inventory doesn't say between which nodes, so that isn't simulated."
            yield Statement(Aspect.NETWORK, Rating.WARNING, title, sentence, subject=network.name)
