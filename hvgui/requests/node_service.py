"""Requests that drain a node, stop and start its Cluster service, evict it, and add it to the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.hearing import hears
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import Priority
from hvgui.cluster.membership import members, standing, tally_of
from hvgui.cluster.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.profiles import capabilities
from hvgui.cluster.releases import needs_slat, release_of
from hvgui.cluster.vm_settings import MoveType
from hvgui.requests.affinity_checks import class_conflict
from hvgui.requests.faults import NodeRequest, pool_problems
from hvgui.requests.host_rules import restarts_to_move
from hvgui.requests.leaving import Stay, bound_vms, is_saved_by_drains, not_clustered, still_there
from hvgui.requests.migration_checks import live_migration_limit, overridden_limit
from hvgui.requests.powershell import get, is_2012, on_node, quoted, steps
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import node_name
from hvgui.requests.server_processors import processor_warnings
from hvgui.requests.storage_names import vm_names

VM_RESOURCES = "Get-ClusterResource | Where-Object { $_.ResourceType -eq 'Virtual Machine' }"
VMS_LEAVE = VM_RESOURCES + " | ForEach-Object { Move-ClusterVirtualMachineRole -InputObject $_.OwnerGroup }"
"""The commands that live migrate the VMs of the piped-in node to nodes that the cluster chooses. A node has other roles
as well.
"""


class DrainNode(NodeRequest, frozen=True, tag="drain-node"):
    """Pause a node and live migrate its clustered VMs to other nodes. Before 2012, this is an extension of hvgui."""

    def title(self, cluster: Cluster) -> str:
        ours = "" if cluster.profile.features.drain else " (not available in Windows Server 2008 R2)"
        return f"Drain {node_name(cluster, self.node)}{ours}"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if node.drain is DrainState.IN_PROGRESS:
            text = f"{node.name} is already being drained."
            return (Problem("draining", text, "Wait until the drain has finished, or resume the node."),)
        if not node.is_up:
            return (
                Problem(
                    "not-up", f"Can't drain {node.name} because it is {node.state_words}.", "Bring the node up first."
                ),
            )
        if node.service is not ServiceState.RUNNING:
            text = f"The Cluster service of {node.name} isn't responding."
            return (Problem("service-hangs", text, "Wait until the node has restarted."),)
        if not any(one.takes_vms and one.id != self.node for one in cluster.nodes.values()):
            return (
                Problem(
                    "no-other",
                    f"No other node can host the virtual machines of {node.name}.",
                    "Resume or start a node first.",
                ),
            )
        stays = bound_vms(cluster, self.node)
        return (
            *_bound_problems(cluster, self.node, stays),
            *_apart_problems(cluster, self.node),
            *_conflict_problems(cluster, self.node),
            *_saved_problems(cluster, self.node, stays),
            *_restart_problems(cluster, self.node, stays),
            *pool_problems(cluster),
            *_limit_problems(cluster, self.node),
        )

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Before 2012 a paused node keeps its VMs: each is moved."""
        if is_2012(cluster):
            return on_node(cluster, "Suspend-ClusterNode", self.node, "-Drain")
        node = get("Get-ClusterNode", node_name(cluster, self.node))
        return steps(on_node(cluster, "Suspend-ClusterNode", self.node), f"{node} | {VMS_LEAVE}")


def _bound_problems(
    cluster: Cluster, node: NodeId, stays: Mapping[VmId, Stay], *, service_stops: bool = False, saves: bool = False
) -> Iterator[Problem]:
    """Warn of VMs that can't leave the node in any case. Those with the same reason share a warning."""
    found: dict[Stay, list[VmId]] = {}
    for vm, stay in stays.items():
        found.setdefault(stay, []).append(vm)
    for stay, vms in found.items():
        text = f"{vm_names(cluster, vms)} can't leave {node_name(cluster, node)} because {stay.reason}."
        if saves:
            then = (
                "It is saved until a node can host it."
                if len(vms) == 1
                else "They are saved until a node can host them."
            )
            text = f"{text} {then}"
        elif service_stops:
            text = f"{text} {'It stops' if len(vms) == 1 else 'They stop'} together with the Cluster service."
        yield warning("cannot-leave", text, stay.remedy)


def _limit_problems(cluster: Cluster, node: NodeId) -> Iterator[Problem]:
    """Warn if VMs wait for each other although the host is set to migrate more at a time."""
    text = overridden_limit(cluster, node)
    if text and len(still_there(cluster, node)) > live_migration_limit(cluster, node):
        yield warning("hosts-overridden", text, "Raise the number in the cluster's migration settings.")


def _apart_problems(cluster: Cluster, node: NodeId) -> Iterator[Problem]:
    apart = not_clustered(cluster, node)
    if apart:
        one = len(apart) == 1
        text = (
            f"{vm_names(cluster, apart)} {'is' if one else 'are'}n't clustered, so {'it stays' if one else 'they stay'}"
        )
        yield warning("not-clustered", f"{text} on {node_name(cluster, node)}.")


def _conflict_problems(cluster: Cluster, node: NodeId) -> Iterator[Problem]:
    """Warn of VMs that will be offline during the drain because anti-affinity is enforced."""
    if not cluster.affinity.enforces_classes:
        return
    others = [one.id for one in cluster.nodes.values() if one.takes_vms and one.id != node]
    vms = [
        vm.id
        for vm in still_there(cluster, node)
        if vm.anti_affinity and all(class_conflict(cluster, vm, other) is not None for other in others)
    ]
    if vms:
        are = "is" if len(vms) == 1 else "are"
        text = (
            f"{vm_names(cluster, vms)} {are} saved because all other nodes host a VM with the same anti-affinity class."
        )
        yield warning("anti-affinity-conflict", text, "To keep clients connected, stop enforcing anti-affinity.")


def _saved_problems(cluster: Cluster, node: NodeId, stays: Mapping[VmId, Stay]) -> Iterator[Problem]:
    """Warn of VMs that a drain saves instead of keeping them running."""
    vms = [vm.id for vm in still_there(cluster, node) if is_saved_by_drains(cluster, vm)]
    return saved_problems(cluster, [vm for vm in vms if vm not in stays])


def saved_problems(cluster: Cluster, vms: Sequence[VmId]) -> Iterator[Problem]:
    """Warn that these VMs are saved when their nodes are drained."""
    quick = [vm for vm in vms if cluster.vms[vm].move_type is MoveType.QUICK]
    if quick:
        text = f"{vm_names(cluster, quick)} {'has' if len(quick) == 1 else 'have'} the move type quick migration, so"
        text = f"{text} {'it' if len(quick) == 1 else 'they'} will be saved, moved and restored: clients may lose their"
        yield warning("saved-by-drain", f"{text} connections.", "Change the move type to keep them connected.")
        vms = [vm for vm in vms if cluster.vms[vm].move_type is not MoveType.QUICK]
    if any(cluster.vms[vm].priority > Priority.LOW for vm in vms):
        text = (
            f"The migration settings will save, move and restore {vm_names(cluster, vms)}: clients may lose their "
            "connections."
        )
        yield warning("saved-by-drain", text, "Change what drains quick-migrate to keep them connected.")
    elif vms:
        one = len(vms) == 1
        text = f"{vm_names(cluster, vms)} {'has' if one else 'have'} low priority, so {'it' if one else 'they'}"
        text = f"{text} will be saved, moved and restored: clients may lose their connections."
        yield warning("saved-by-drain", text, f"Raise {'its' if one else 'their'} priority to keep them connected.")


def _restart_problems(cluster: Cluster, node: NodeId, stays: Mapping[VmId, Stay]) -> Iterator[Problem]:
    """Warn of VMs that are shut down and started elsewhere, because they have exclusive use of a device of the node."""
    vms = [vm.id for vm in still_there(cluster, node) if vm.id not in stays and restarts_to_move(vm)]
    if vms:
        one = len(vms) == 1
        text = f"{vm_names(cluster, vms)} {'uses a GPU' if one else 'use GPUs'} of {node_name(cluster, node)}, so"
        text = f"{text} {'it is' if one else 'they are'} shut down and started on another node."
        yield warning("restarted-by-drain", text)


class StopClusterService(NodeRequest, frozen=True, tag="stop-cluster-service"):
    """Stop the Cluster service of a node. Its clustered VMs move to other nodes first, and the rest is stopped."""

    title_text = "Stop the Cluster service on {node}"
    cmdlet = "Stop-ClusterNode"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if node.service is ServiceState.CRASHED:
            text = f"The Cluster service of {node.name} has crashed and restarts automatically."
            return (Problem("not-running", text, "Wait until it has restarted."),)
        if state is NodeState.ISOLATED:
            return ()
        if not node.is_up:
            return (
                Problem(
                    "not-up",
                    f"The Cluster service isn't running on {node.name} because the node is {node.state_words}.",
                ),
            )
        if node.service is not ServiceState.RUNNING:
            text = f"Can't stop the Cluster service of {node.name} because it isn't responding."
            return (
                Problem("service-hangs", text, "Wait until the node has restarted, or simulate a failure of the node."),
            )
        if node.drain is DrainState.IN_PROGRESS:
            return (
                Problem(
                    "draining",
                    f"{node.name} is being drained.",
                    "Wait until the drain has finished, or resume the node.",
                ),
            )
        return tuple(_leaving_problems(cluster, self))


def _leaving_problems(cluster: Cluster, request: NodeRequest) -> Iterator[Problem]:
    """Warn of what stops when the node leaves."""
    now = standing(cluster)
    left = [node for node in now.active if node != request.node]
    votes = tally_of(cluster, left, with_witness=now.has_witness)
    if now.active and not votes.has_quorum and not cluster.profile.features.dynamic_quorum:
        text = f"The cluster will stop because it loses quorum without {node_name(cluster, request.node)} ({votes})."
        yield warning("stops-cluster", text, "Bring other nodes up first.")
    stays = bound_vms(cluster, request.node)
    leaving = [vm for vm in still_there(cluster, request.node) if vm.id not in stays]
    vms = [vm.id for vm in leaving if not restarts_to_move(vm)]
    drains = isinstance(request, StopClusterService) and cluster.profile.failures.drains_on_stop
    if drains:
        yield from _saved_problems(cluster, request.node, stays)
    elif vms:
        yield warning("vms-move", f"{vm_names(cluster, vms)} will be saved, moved to other nodes and restored there.")
    yield from _restart_problems(cluster, request.node, stays)
    yield from _bound_problems(cluster, request.node, stays, service_stops=True, saves=drains)
    yield from pool_problems(cluster)


class StartClusterService(NodeRequest, frozen=True, tag="start-cluster-service"):
    """Start the Cluster service of a node, which then joins the cluster."""

    title_text = "Start the Cluster service on {node}"
    cmdlet = "Start-ClusterNode"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if not node.is_member:
            return (Problem("not-member", f"{node.name} isn't a node of the cluster.", "Add it to the cluster."),)
        if node.quarantined_until_ns is not None:
            text = f"Can't start the Cluster service on {node.name} because the node is quarantined."
            return (Problem("quarantined", text, "Clear the quarantine, or wait until it has ended."),)
        if (state is NodeState.DOWN and node.service is ServiceState.STOPPED) or node.service is ServiceState.CRASHED:
            return ()
        if state is NodeState.DOWN:
            return (Problem("no-power", f"{node.name} is powered off.", "Power it on first."),)
        return (Problem("runs-already", f"The Cluster service of {node.name} has already been started."),)


class EvictNode(NodeRequest, frozen=True, tag="evict-node"):
    """Evict a node from the cluster."""

    title_text = "Evict {node}"
    cmdlet = "Remove-ClusterNode -Force"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if not node.is_member:
            return (Problem("not-member", f"{node.name} isn't a node of the cluster."),)
        if state is NodeState.JOINING:
            return (
                Problem(
                    "joining",
                    f"Can't evict {node.name} while it is joining the cluster.",
                    "Wait until it has joined, or turn it off.",
                ),
            )
        if len(members(cluster)) < 2:
            text = f"Can't evict {node.name} because it is the only node of {cluster.name}."
            return (Problem("last-node", text, "Add another node first."),)
        if not [one for one in standing(cluster).active if one != self.node]:
            text = f"Can't evict {node.name} because no other node of {cluster.name} is up."
            return (Problem("no-quorum", text, "Bring another node up first."),)
        return tuple(self._bound(cluster))

    def _bound(self, cluster: Cluster) -> Iterator[Problem]:
        name = node_name(cluster, self.node)
        busy = [
            vm
            for vm in cluster.vms_on(self.node)
            if cluster.vms[vm].highly_available and (cluster.vms[vm].state.holds_memory or cluster.vms[vm].task)
        ]
        coming = [task.vm for task in cluster.tasks_on(self.node) if task.vm not in busy]
        if busy or coming:
            names = vm_names(cluster, list(dict.fromkeys([*busy, *coming])))
            text = f"Can't evict {name} because it owns {names}."
            is_isolated = cluster.nodes[self.node].isolated_since_ns is not None
            remedy = "Wait until its VMs have started on other nodes." if is_isolated else "Drain the node first."
            yield Problem("vms-there", text, remedy)
        bound = [vm.id for vm in cluster.vms.values() if vm.possible_owners == (self.node,)]
        if bound:
            text = f"Can't evict {name} because it is the only possible owner of {vm_names(cluster, bound)}."
            yield Problem("only-owner", text, "Select other possible owners first.")


class AddNode(NodeRequest, frozen=True, tag="add-node"):
    """Add a server to the cluster as a node. It may have been evicted before."""

    def title(self, cluster: Cluster) -> str:
        return f"Add {node_name(cluster, self.node)} to {cluster.name}"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        node = cluster.nodes[self.node]
        if node.is_member:
            return (Problem("member-already", f"{node.name} is already a node of the cluster."),)
        if not node.has_power:
            return (Problem("no-power", f"Can't add {node.name} because it is {label(state)}.", "Power it on first."),)
        if not standing(cluster).active:
            text = f"Can't add a node because {cluster.name} has no quorum."
            return (Problem("no-quorum", text, "Bring its nodes up first."),)
        most = cluster.profile.limits.nodes
        if len(members(cluster)) >= most:
            text = f"{cluster.name} already has {most} nodes, the maximum on Windows Server {cluster.profile.title}."
            return (Problem("too-many-nodes", text, "Evict a node first."),)
        found = _domain_problems(cluster, node) or _release_problems(cluster, node)
        return found or tuple(_hardware_problems(cluster, node))

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Without -NoStorage, every disk that the nodes share would be added, too."""
        return f"Add-ClusterNode -Name {quoted(node_name(cluster, self.node))}{' -NoStorage' * is_2012(cluster)}"


def _domain_problems(cluster: Cluster, node: Node) -> tuple[Problem, ...]:
    """Check that the server is in the same domain as all nodes of the cluster."""
    if not node.domain and any(cluster.nodes[one].domain for one in members(cluster)):
        text = f"{node.name} isn't joined to a domain."
        return (Problem("no-domain", text, "Join it to the cluster's domain first."),)
    if cluster.domain and node.domain and node.domain.lower() != cluster.domain.lower():
        text = f"{node.name} is joined to the domain {node.domain}, but {cluster.name} belongs to {cluster.domain}."
        return (Problem("other-domain", text, "Join it to the cluster's domain first."),)
    return ()


def _release_problems(cluster: Cluster, node: Node) -> tuple[Problem, ...]:
    """Check that the server has the release of the cluster, or the next one for a rolling upgrade."""
    level, release = capabilities(cluster.profile).functional_level, capabilities(release_of(cluster, node.id))
    if release.functional_level in (level, level + 1):
        return ()
    wanted = f"Windows Server {cluster.profile.title}"
    text = f"{node.name} runs Windows Server {release.title}, and the functional level of {cluster.name} is that of"
    return (Problem("other-release", f"{text} {wanted}.", f"Install {wanted} on it first."),)


def _hardware_problems(cluster: Cluster, node: Node) -> Iterator[Problem]:
    """Check that the server can run VMs and communicate with the cluster, and warn if VMs couldn't migrate to it."""
    if not node.hardware_virtualisation:
        text = f"Hardware virtualization, which Hyper-V requires, is disabled on {node.name}."
        remedy = "Enable it in the firmware and restart the node, or replace its processors."
        yield Problem("no-virtualisation", text, remedy)
        return
    if needs_slat(cluster.profile) and not node.processor.slat:
        text = f"{node.name} can't run virtual machines because its processor lacks second level address translation,"
        text = f"{text} which Windows Server {cluster.profile.title} requires."
        yield Problem("no-slat", text, "Replace its processors.")
        return
    if not any(hears(cluster, node.id, other) for other in standing(cluster).active):
        text = f"{node.name} can't communicate with any node of {cluster.name}. It joins as soon as it can."
        remedy = "Connect it to a network that allows cluster communication, and check its firewall."
        yield warning("not-joined", text, remedy)
    yield from processor_warnings(cluster, node)
