"""Chooses the network for a live migration, as the cluster does, and checks that there is one that is fast enough.

`migration_network` makes the choice, and `network_problems` is the check.
"""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.network import GIGABIT, SLOW_LINK, Network
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.live_migration import (
    has_multichannel,
    smb_limit,
)
from hvgui.cluster.rules.network.connectivity import are_joined
from hvgui.cluster.rules.network.switchless import direct_networks, seconds_to_find
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_link_speed, format_seconds
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name

_FAST_ENOUGH = 10 * GIGABIT
"""From this speed on, a still faster network is probably kept for storage on purpose."""
_MUCH_FASTER = 2.0
"""Another network is recommended if it's more than this many times as fast."""


def network_order(cluster: Cluster, vm: VirtualMachine) -> tuple[Network, ...]:
    """Return the networks for live migration, in the order in which they are tried.

    This is the VM's own order if it has one, or else the cluster's configured order, or else the default order.
    """
    if cluster.migration.excludes_all_networks and vm.highly_available:
        return ()
    order = vm.migration_networks or cluster.migration.networks
    chosen = tuple(filter(None, map(cluster.networks.get, order))) if order else ()
    return chosen or usual_networks(cluster)


def usual_networks(cluster: Cluster) -> tuple[Network, ...]:
    """Return the networks for live migration in their default order.

    Networks without a gateway come first, and the cluster's own network (the one with the lowest metric, which carries
    redirected I/O of shared volumes) comes last. Networks without a role are never used. From 2012 on, the faster
    network comes first if the metrics are equal.
    """
    return _in_usual_order(cluster, cluster.profile.features.prefers_faster_networks)


@remembered
def _in_usual_order(cluster: Cluster, prefers_faster: bool) -> tuple[Network, ...]:
    usable = cluster.used_networks
    cluster_network = min(usable, key=lambda network: (network.metric, network.id), default=None)
    speed = _speeds(cluster) if prefers_faster else {}

    def preference(network: Network) -> tuple[bool, bool, float, float, NetworkId]:
        is_cluster_network = network is cluster_network
        return network.has_gateway, is_cluster_network, network.metric, -speed.get(network.id, 0.0), network.id

    return tuple(sorted(usable, key=preference))


def _speeds(cluster: Cluster) -> dict[NetworkId, float]:
    """Return the speed of the fastest adapter on each network, whether or not its link is up."""
    speeds: dict[NetworkId, float] = {}
    for (_, network), link in cluster.links.items():
        speeds[network] = max(speeds.get(network, 0.0), link.bytes_per_second)
    return speeds


def migration_network(
    cluster: Cluster, vm: VirtualMachine, to: NodeId, wanted: NetworkId | None = None
) -> Network | None:
    """Return the network that a live migration would use: the requested one, or the first that connects both nodes.

    If the hosts accept live migrations on none of those that the cluster prefers, it is the management network.
    """
    candidates = network_order(cluster, vm) if wanted is None else (cluster.networks[wanted],)
    refused: Network | None = None
    for network in candidates:
        if not are_joined(cluster, network.id, vm.owner, to):
            continue
        if wanted is not None or not _refusing_nodes(cluster, network, (vm.owner, to)):
            return network
        refused = refused or network
    if refused is not None:
        for network in cluster.networks.values():
            if network.has_gateway and are_joined(cluster, network.id, vm.owner, to):
                return network
    return refused


def added_networks(
    cluster: Cluster, vm: VirtualMachine, source: NodeId, target: NodeId, first: NetworkId
) -> tuple[NetworkId, ...]:
    """Return the networks that SMB Multichannel adds to the first one of a live migration.

    They are allowed for migrations, and as fast as the first: SMB only combines adapters of one speed. A network with a
    gateway isn't added to one without, because clients would suffer.
    """
    if not has_multichannel(cluster, vm):
        return ()
    nodes = (source, target)
    speeds = [cluster.links[node, first].bytes_per_second for node in nodes]
    added = []
    for network in network_order(cluster, vm):
        if network.id == first or network.has_gateway != cluster.networks[first].has_gateway:
            continue
        if not are_joined(cluster, network.id, source, target) or _refusing_nodes(cluster, network, nodes):
            continue
        if [cluster.links[node, network.id].bytes_per_second for node in nodes] == speeds:
            added.append(network.id)
    return tuple(added)


def migration_bytes_per_second(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> float:
    """Return what the networks let a single live migration send. 0: none connects the nodes."""
    network = migration_network(cluster, vm, to)
    if network is None:
        return 0.0
    rate = min(cluster.links[node, network.id].goodput_bytes_per_second for node in (vm.owner, to))
    rate *= 1 + len(added_networks(cluster, vm, vm.owner, to, network.id))
    return min(rate, smb_limit(cluster, vm.owner))


def _refusing_nodes(cluster: Cluster, network: Network, nodes: Iterable[NodeId]) -> list[NodeId]:
    """Return the nodes that don't accept live migrations on a network."""
    refusing = []
    for node in nodes:
        accepted = cluster.nodes[node].migration_networks
        if accepted is not None and network.id not in accepted and node not in refusing:
            refusing.append(node)
    return refusing


def speed_between(cluster: Cluster, source: NodeId, to: NodeId, network: Network) -> float:
    """Return the bytes per second of the slower link of two nodes on a network."""
    links = cluster.links
    return min(links[(source, network.id)].bytes_per_second, links[(to, network.id)].bytes_per_second)


def faster_network(cluster: Cluster, source: NodeId, to: NodeId, used: Network) -> Network | None:
    """Return a much faster network that two nodes could migrate over, if the one in use is slow."""
    speed = speed_between(cluster, source, to, used)
    if speed >= _FAST_ENOUGH:
        return None
    faster = _fastest_network(cluster, source, to)
    if faster is None or speed_between(cluster, source, to, faster) <= _MUCH_FASTER * speed:
        return None
    links = (cluster.links[(node, used.id)] for node in (source, to))
    if any(source_of(cluster, Input.LINK_SPEED, link).is_guess for link in links):
        return None
    return faster


@remembered
def _fastest_network(cluster: Cluster, source: NodeId, to: NodeId) -> Network | None:
    usable = cluster.used_networks
    joining = (network for network in usable if are_joined(cluster, network.id, source, to))
    accepted = (network for network in joining if not _refusing_nodes(cluster, network, (source, to)))
    return max(accepted, key=lambda network: speed_between(cluster, source, to, network), default=None)


# The checks


def network_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, wanted: NetworkId | None) -> tuple[Problem, ...]:
    """Check that a network connects the two nodes and is fast enough."""
    if wanted is not None and wanted not in cluster.networks:
        return (Problem("no-such-network", f"Network {wanted} wasn't found in this cluster."),)
    if to == vm.owner:
        return ()
    network = migration_network(cluster, vm, to, wanted)
    if network is None:
        if wanted is None and (excluded := excluded_network_problems(cluster, vm)):
            return excluded
        subject = "No network connects"
        if wanted is not None:
            subject = f"The network {cluster.networks[wanted].name} doesn't connect"
        return (
            Problem(
                "no-network",
                f"{subject} {_node_pair(cluster, vm, to)}.",
                "Restore the link, or allow cluster communication on a network.",
            ),
        )
    problems: tuple[Problem, ...] = ()
    host_choices = (cluster.nodes[vm.owner].migration_networks, cluster.nodes[to].migration_networks)
    if wanted is None and host_choices != (None, None):
        problems = tuple(_host_problems(cluster, vm, to, network))
    may_be_late = wanted is None and bool(direct_networks(cluster))
    if may_be_late and (seconds := seconds_to_find(cluster, network_order(cluster, vm), network.id)):
        text = f"The migration begins an estimated {format_seconds(seconds)} late, because the cluster tries the direct"
        problems += (
            warning("late-network", f"{text} networks of other nodes before {network.name}.", subject=network.name),
        )
    slowest = speed_between(cluster, vm.owner, to, network)
    # A made-up lab is meant to show the default order of networks, so it only warns if the order was changed.
    if slowest < _FAST_ENOUGH and wanted is None and (cluster.migration.networks or cluster.gaps.is_recorded):
        problems += _faster_network_problems(cluster, vm, to, network)
    if slowest >= SLOW_LINK:
        return problems
    return (
        *problems,
        warning(
            "slow-network",
            f"The network {network.name} connects {_node_pair(cluster, vm, to)} at {format_link_speed(slowest)}. "
            "At least 1 Gbit/s is recommended for live migration.",
            "Select a faster network if there is one.",
            subject=network.name,
        ),
    )


def excluded_network_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that the cluster's settings leave a network for live migration."""
    if not cluster.migration.excludes_all_networks or not vm.highly_available:
        return ()
    text = f"Can't live migrate {vm.name} because every network is excluded from live migration."
    return (Problem("networks-excluded", text, "Allow a network in the migration settings."),)


def _host_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, network: Network) -> Iterator[Problem]:
    """Warn if the hosts' own settings route a live migration over the management network."""
    joined = (candidate for candidate in network_order(cluster, vm) if are_joined(cluster, candidate.id, vm.owner, to))
    preferred = next(joined, network)
    refusing = _refusing_nodes(cluster, preferred, (vm.owner, to))
    if refusing and network is not preferred:
        names = " and ".join(node_name(cluster, node) for node in refusing)
        text = f"{names} {plural(len(refusing), 'accepts', 'accept')} no live migrations on {preferred.name}, which"
        yield warning(
            "hosts-refuse",
            f"{text} the cluster prefers, so the network {network.name} is used.",
            "Select the same networks for live migration in the cluster and on its nodes.",
            subject=network.name,
        )


def _faster_network_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, used: Network) -> tuple[Problem, ...]:
    faster = faster_network(cluster, vm.owner, to, used)
    if faster is None:
        return ()
    slow, fast = (format_link_speed(speed_between(cluster, vm.owner, to, network)) for network in (used, faster))
    text = f"Live migration uses {used.name} at {slow}, although {faster.name} has {fast}."
    return (
        warning(
            "faster-network", text, f"Use {faster.name}, or put it first in the migration settings.", subject=used.name
        ),
    )


def _node_pair(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> str:
    return f"{node_name(cluster, vm.owner)} and {node_name(cluster, to)}"
