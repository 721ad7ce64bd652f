"""The order in which the cluster tries nodes for a VM.

It is that of 2008 R2: the current owner, then the preferred owners in their order, then the other nodes, those with the
fewest VMs first. From 2016 on, these others are first sorted by site: that of the VM's storage, its preferred site, the
cluster's preferred site, and its current site.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.fault_domains import storage_site
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.migration.host_rules import classmates_on, soft_conflicts

Sites = tuple[str, ...]
"""The sites that a VM prefers, the best one first."""


def candidates(cluster: Cluster, group: Sequence[VirtualMachine]) -> tuple[NodeId, ...]:
    """Return the owner and all other nodes, in the order in which they are tried."""
    return tuple(
        nodes_in_order(cluster, group[0], members(cluster), partial(by_site_and_crowd, cluster, cluster.crowd_on))
    )


def in_order_of_preference(cluster: Cluster, vm: VirtualMachine, nodes: Collection[NodeId]) -> list[NodeId]:
    """Return some nodes in the order in which they are tried for a VM."""
    ranked = partial(by_site_and_crowd, cluster, cluster.crowd_on)
    if vm.preferred_owners or vm.owner in nodes:
        return list(filter(set(nodes).__contains__, nodes_in_order(cluster, vm, nodes, ranked)))
    return ranked(frozenset(nodes), _sites_for(cluster, vm))


def nodes_in_order(
    cluster: Cluster,
    vm: VirtualMachine,
    others: Iterable[NodeId],
    ranked: Callable[[frozenset[NodeId], Sites], list[NodeId]],
) -> Iterator[NodeId]:
    """Return the nodes one by one, so that those after the first suitable one needn't be examined."""
    yield vm.owner
    if vm.preferred_owners:
        yield from dict.fromkeys(node for node in vm.preferred_owners if node in cluster.nodes and node != vm.owner)
    yield from ranked(frozenset(others).difference((vm.owner,), vm.preferred_owners), _sites_for(cluster, vm))


def by_site_and_crowd(
    cluster: Cluster, crowd_of: Callable[[NodeId], int], nodes: frozenset[NodeId], sites: Sites
) -> list[NodeId]:
    """Sort nodes by their sites, then by their number of VMs, then by ID."""
    ordered = sorted(nodes)
    ordered.sort(key=crowd_of)
    if sites:
        rank_by_site = {site: place for place, site in enumerate(sites)}
        last = len(sites)
        ordered.sort(key=lambda node: rank_by_site.get(cluster.nodes[node].site, last))
    return ordered


def _sites_for(cluster: Cluster, vm: VirtualMachine) -> Sites:
    """Return the storage's site, the VM's preferred site, the cluster's preferred site, then the VM's current site."""
    if not cluster.profile.failures.preferred_site:
        return ()
    wanted = (
        storage_site(cluster, vm),
        vm.preferred_site,
        cluster.quorum.preferred_site,
        cluster.nodes[vm.owner].site,
    )
    return tuple(dict.fromkeys(filter(None, wanted)))


def hosts_anti_affined(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> bool:
    """Return whether a node hosts, or will host, a VM that this one avoids: by their class, or by a soft rule."""
    if cluster.affinity.rules and soft_conflicts(cluster, vm, node):
        return True
    return next(classmates_on(cluster, vm, node), None) is not None
