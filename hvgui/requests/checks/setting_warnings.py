"""Warns of what Health would find a moment after a setting. Each warning asks Health's rule before and after it."""

from collections.abc import Iterable, Iterator
from itertools import combinations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Record
from hvgui.cluster.records.network import Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.spare_networks import (
    WITHOUT_SPARE_NETWORK,
    WITHOUT_SPARE_PATH,
    WITHOUT_SPARE_STORAGE_NETWORK,
    networks_between,
    nodes_by_only_storage_network,
    only_cluster_network,
)
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.checks.migration.processor_checks import is_bound_by_processors
from hvgui.requests.checks.nodes.drain_checks import is_saved_by_drains
from hvgui.requests.core.problems import Problem, vm_names, warning

_KEEP_ITS_ROLE = "Leave its role as it is, or set up another network first."


def with_record(cluster: Cluster, record: Record) -> Cluster:
    """Return a copy of a cluster in which a setting has been made."""
    changed = cluster.fork()
    changed.put(record)
    return changed


def saved_by_drains_warnings(
    before: Cluster, after: Cluster, vms: Iterable[VirtualMachine], remedy: str
) -> Iterator[Problem]:
    """Warn of the clustered VMs among these that drains only save afterward."""
    not_yet = (vm.id for vm in vms if vm.highly_available and not is_saved_by_drains(before, vm))
    saved = [vm for vm in not_yet if is_saved_by_drains(after, after.vms[vm])]
    if saved:
        text = (
            f"Drains will save {vm_names(after, saved)} instead of live migrating {plural(len(saved), 'it', 'them')}."
        )
        clients = f"In every patch night, {plural(len(saved), 'its', 'their')} clients may lose their connections."
        yield warning("saved-by-drain", f"{text} {clients}", remedy, subject=vm_names(after, saved))


def spare_network_warnings(cluster: Cluster, network: Network) -> Iterator[Problem]:
    """Warn if the new role of a network leaves some traffic with a single one."""
    after = with_record(cluster, network)
    only = only_cluster_network(after)
    if only is not None and len(cluster.used_networks) > 1:
        text = f"{only.name} will be the only network that allows cluster communication. {WITHOUT_SPARE_NETWORK}"
        yield warning("no-spare-network", text, _KEEP_ITS_ROLE, subject=only.name)
        return
    if cluster.has_pool:
        yield from _storage_network_warnings(cluster, after)
    if len(after.used_networks) < len(cluster.used_networks):
        yield from _path_warnings(cluster, after)


def _storage_network_warnings(before: Cluster, after: Cluster) -> Iterator[Problem]:
    nodes = before.member_nodes
    already = {name for names in nodes_by_only_storage_network(before, nodes).values() for name in names}
    others = (node for node in nodes if node.name not in already)
    for network, names in nodes_by_only_storage_network(after, others).items():
        text = f"{network.name} will be the only storage network of {list_names(names, 3)}."
        yield warning(
            "no-spare-network", f"{text} {WITHOUT_SPARE_STORAGE_NETWORK}", _KEEP_ITS_ROLE, subject=network.name
        )


def _path_warnings(before: Cluster, after: Cluster) -> Iterator[Problem]:
    """The other networks are no spare for nodes whose links to them are down or missing. One pair is named."""
    for first, second in combinations(before.up_nodes, 2):
        left = networks_between(after, first.id, second.id)
        if len(left) == 1 and len(networks_between(before, first.id, second.id)) > 1:
            text = f"{first.name} and {second.name} will only communicate over {left[0].name}. {WITHOUT_SPARE_PATH}"
            yield warning("no-spare-network", text, _KEEP_ITS_ROLE, subject=first.name)
            return


def bound_by_processors_warnings(cluster: Cluster, node: Node) -> Iterator[Problem]:
    """Warn of the running VMs of other nodes that lose their last target when a node gets other processors."""
    if set(node.processor.features) >= set(cluster.nodes[node.id].processor.features):
        return
    after = with_record(cluster, node)
    nodes = [member.id for member in cluster.member_nodes]
    running = (vm for vm in cluster.vms.values() if vm.is_running and vm.highly_available)
    bound_afterward = (vm for vm in running if is_bound_by_processors(after, vm, nodes))
    bound = [vm.id for vm in bound_afterward if not is_bound_by_processors(cluster, vm, nodes)]
    if bound:
        text = f"{vm_names(cluster, bound)} can't be live migrated afterward, because the new processors of {node.name}"
        text = f"{text} lack features that {plural(len(bound), 'it uses', 'they use')}."
        yield warning(
            "ends-live-migration",
            text,
            "Select a newer model, or turn on processor compatibility first.",
            subject=cluster.name,
        )
