"""Findings on the setup of an effect's nodes that the lab doesn't simulate.

Health has them from Validate, under the same keys.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.subnets import needed_network, networks_of_switch
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.values.names import list_names
from hvgui.requests.findings.parts import WARNING, key_of, of_node
from hvgui.requests.health.report import HealthFinding, HealthFix

_NO_SIGN_IN = "Sign-ins between the nodes can fail, and with them live migrations."


def domain_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on nodes that aren't in the cluster's domain."""
    if not cluster.domain:
        return
    for node in (cluster.nodes[node] for node in effect.nodes):
        advice = f"Join it to {cluster.domain}."
        if node.domain and node.domain.lower() != cluster.domain.lower():
            title = f"{node.name} is joined to the domain {node.domain}, but the cluster belongs to {cluster.domain}"
            yield _on_node(node, "system.active-directory join it to", title, _NO_SIGN_IN, advice)
        elif not node.domain and not cluster.gaps.is_recorded:  # In an inventory, it may only be unread.
            title = f"{node.name} isn't joined to a domain"
            yield _on_node(node, "system.active-directory join the node", title, _NO_SIGN_IN, advice)


def manual_service_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on nodes whose Cluster service doesn't start by itself."""
    for node in (cluster.nodes[node] for node in effect.nodes):
        if not node.installation.cluster_service_automatic:
            title = f"The Cluster service of {node.name} doesn't start automatically"
            consequence = "The node stays out of the cluster after a restart."
            advice = "Set its start type to Automatic."
            yield _on_node(node, "system.cluster-service set its start", title, consequence, advice)


def firewall_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on nodes whose firewall is closed, as long as the cluster hasn't removed them for it."""
    for node_id in effect.nodes:
        node = cluster.nodes[node_id]
        is_closed = node.blocks_cluster_traffic or not node.installation.firewall_open
        if is_closed and node.is_up:
            title = f"{node.name} has a firewall that blocks cluster traffic"
            consequence = "It can't communicate with the other nodes over UDP 3343."
            advice = "Enable the firewall rules of the group 'Failover Clusters'."
            yield _on_node(node, "network.firewall enable the firewall", title, consequence, advice)


def missing_network_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on nodes that have no adapter on a network which the VMs of an effect use."""
    for node_id in effect.nodes:
        node = cluster.nodes[node_id]
        missing = [network for network in cluster.networks.values() if (node.id, network.id) not in cluster.links]
        if not missing or not source_of(cluster, Topic.NETWORKS, node).is_known:
            continue
        arriving = (vm for vm in effect.vms if vm.possible_owners is None or node.id in vm.possible_owners)
        adapters = ((vm, adapter) for vm in arriving if vm.owner != node.id for adapter in vm.adapters)
        switches = {needed_network(cluster, vm, adapter): switch_name(cluster, adapter) for vm, adapter in adapters}
        if needed := [network for network in missing if network.id in switches]:
            names = [network.name for network in needed]
            switch = switches[needed[0].id]
            title = f"{node.name} isn't connected to {list_names(names)}"
            consequence = "Virtual machines that move there lose their connection."
            if node.id in networks_of_switch(cluster, switch):
                consequence = f"Its switch {switch} is in another subnet, so VMs that move there lose their connection."
            advice = "Connect the node, or remove it from the possible owners."
            yield _on_node(node, "cluster.vm-networks connect these nodes", title, consequence, advice)


def _on_node(node: Node, test_and_cause: str, title: str, consequence: str, advice: str) -> HealthFinding:
    key = key_of("validate", test_and_cause)
    return HealthFinding(key, WARNING, title, consequence, (of_node(node),), HealthFix(advice))
