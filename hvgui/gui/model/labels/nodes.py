"""Describes nodes: membership, Cluster service, drain status and misconfigurations."""

from collections.abc import Iterator, Sequence, Set

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.settings import NodeOutcome, PlanStep
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.misconfigurations import Misconfiguration, is_misconfigured, lacks_domain
from hvgui.cluster.rules.network.connectivity import can_communicate
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.model.objects import place_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr, vm_count_text
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name


def is_joining(cluster: Cluster, node: Node) -> bool:
    """Return whether nothing keeps a node whose Cluster service has just started from joining a running cluster."""
    if node.state is not NodeState.ISOLATED or node.service is not ServiceState.RUNNING or not node.is_member:
        return False
    if node.isolated_since_ns is not None or node.quarantined_until_ns is not None or lacks_domain(cluster, node):
        return False
    active = quorum_status(cluster).active
    return bool(active) and all(can_communicate(cluster, node.id, other) for other in active)


def node_vms_text(cluster: Cluster, node: NodeId, count: int, *, is_short: bool = True) -> str:
    """Return `16 VMs`. If the node's VMs weren't read, the lab only has those that the cluster lists as roles."""
    text = counted(count, "{count} VM", "{count} VMs") if is_short else vm_count_text(count)
    if not _are_vms_unread(cluster, node):
        return text
    return tr("{vms} or more", vms=text) if count else tr("VMs not read")


def is_load_unknown(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node's load is simulated without all of its VMs. That of a real cluster is measured."""
    return _are_vms_unread(cluster, node) and is_simulated()


def _are_vms_unread(cluster: Cluster, node: NodeId) -> bool:
    if not cluster.gaps.is_recorded:  # Each frame asks for each node.
        return False
    return source_of(cluster, Topic.VMS, cluster.nodes[node]).is_stand_in


def grouped_nodes(nodes: list[Node]) -> Iterator[tuple[str, int, list[Node]]]:
    """Yield the nodes of each site with its title and the number of its Ref. With only one site, racks are groups."""
    by_site = len({node.site for node in nodes}) > 1
    if not by_site and len({node.rack for node in nodes}) <= 1:
        yield "", 0, nodes
        return
    groups: dict[FaultDomain, list[Node]] = {}
    for node in sorted(nodes, key=lambda node: (node.rack, node.id)):
        rack = "" if by_site else node.rack
        groups.setdefault(FaultDomain(node.site, rack), []).append(node)
    kind = "Site" if by_site else "Rack"
    for place, members in sorted(groups.items()):
        name = place.site if by_site else place.rack
        if not name:
            yield tr("No site" if by_site else "No rack"), 0, members
        elif name.casefold().startswith(kind.casefold()):
            yield name, place_ref(place).number, members
        else:
            yield f"{tr(kind)} {name}", place_ref(place).number, members


def misconfiguration_text(cluster: Cluster, node: Node) -> str:
    """List how a node is misconfigured or differs from the others: `firewall, driver`."""
    names = [
        tr(misconfiguration.value)
        for misconfiguration in Misconfiguration
        if is_misconfigured(cluster, node, misconfiguration)
    ]
    return ", ".join(names) or tr("none")


def virtualization_text(node: Node) -> str:
    """Describe whether hardware virtualization is on, and what the next restart will change."""
    now = tr("on") if node.hardware_virtualisation else tr("off")
    if node.virtualisation_at_start is None:
        return now
    then = tr("on") if node.virtualisation_at_start else tr("off")
    return tr("{now} ({then} after the next start)", now=now, then=then)


# Maintenance

_CANCELED_IN = {
    PlanStep.WAITING: "{node} wasn't drained.",
    PlanStep.DRAINING: "{node} was left during its drain, and has no updates yet.",
    PlanStep.INSTALLING: "{node} was left during its installation, and hasn't finished its updates.",
    PlanStep.RESTARTING: "{node} was left during its restart.",
    PlanStep.REPAIRING: "{node} has restarted, and its storage was still being repaired.",
    PlanStep.RETURNING: "{node} has restarted, and its VMs were still moving back.",
}


def half_done_nodes(cluster: Cluster) -> Iterator[Remark]:
    """Return a note on each node that a canceled maintenance has left half done."""
    for turn in cluster.maintenance.turns:
        if turn.outcome is NodeOutcome.CANCELLED and turn.steps:
            yield Remark.note(tr(_CANCELED_IN[turn.steps[-1].step], node=node_name(cluster, turn.node)))


def what_was_interrupted(
    cluster: Cluster, moves: Sequence[Task], agreed_stops: Set[VmId] = frozenset()
) -> Iterator[str]:
    """Return sentences on the VMs that noticed a maintenance. `agreed_stops`: stopped VMs that are told elsewhere."""
    stopped = {vm for turn in cluster.maintenance.turns for vm in turn.stopped}
    moves = [task for task in moves if task.vm in cluster.vms and task.vm not in stopped]
    paused = {task.vm for task in moves if task.kind is not TaskKind.LIVE_MIGRATION and cluster.vms[task.vm].is_running}
    disconnected = {task.vm for task in moves if task.result and task.result.connections_lost} - paused
    blackouts: dict[VmId, float] = {}
    for task in moves:
        if task.result is not None:
            blackouts[task.vm] = max(task.result.blackout_seconds, blackouts.get(task.vm, 0.0))
    waited = {task.vm for task in moves if is_noticed(task)} - paused - disconnected
    for vms, template in (
        ((stopped - agreed_stops) & cluster.vms.keys(), "{names} had to be stopped."),
        (paused, "{names} had downtime of up to {span} while moving."),
        (disconnected, "Clients of {names} lost their connections in a blackout of up to {span}."),
        (waited, "Clients of {names} noticed a blackout of up to {span}."),
    ):
        if vms:
            longest_seconds = max(blackouts.get(vm, 0.0) for vm in vms)
            yield tr(template, names=vm_names(cluster, list(vms)), span=format_seconds(longest_seconds))
