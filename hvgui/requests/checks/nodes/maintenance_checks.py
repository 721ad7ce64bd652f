"""Checks of rolling maintenance: which nodes can be away together, and which VMs their turn would interrupt."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.quorum import Tally
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.rules.quorum import quorum_status, tally_of
from hvgui.cluster.rules.storage.pool_health import offline_without
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.requests.checks.migration.host_rules import restarts_to_move
from hvgui.requests.checks.migration.migration_checks import neighbours
from hvgui.requests.checks.nodes.drain_blockers import MAX_NAMED, Stay, StayCode, stay_for
from hvgui.requests.checks.nodes.drain_checks import bound_vms, is_saved_by_drains
from hvgui.requests.checks.nodes.witness_checks import MOVE_WITNESS, votes_lost_with_witness
from hvgui.requests.checks.storage.pool_checks import volume_names
from hvgui.requests.core.problems import Problem, by_priority
from hvgui.requests.core.request import node_name

FEWER_AT_ONCE = "Update fewer nodes at once."
ONE_AT_A_TIME = "Update one node at a time."


def batch_names(cluster: Cluster, batch: Sequence[NodeId]) -> str:
    """Return the names of nodes that are updated together as `A`, `A and B`, or `A, B, C, D and 5 more`."""
    return list_names([node_name(cluster, node) for node in batch], 4)


def together_problems(cluster: Cluster, batch: Sequence[NodeId]) -> Iterator[Problem]:
    """Check that the pool allows several nodes to be away together, and that a node is left for their VMs."""
    if len(batch) < 2:
        return
    refusal = f"Can't update {batch_names(cluster, batch)} at once because"
    if offline := offline_without(cluster, batch):
        text = f"{refusal} {volume_names(cluster, offline)} would go offline."
        yield Problem("batch-pool", text, ONE_AT_A_TIME)
    elif cluster.has_pool or cluster.pool.exists:
        text = f"{refusal} Storage Spaces Direct only lets a node be drained while all of its volumes are healthy."
        yield Problem("batch-pool", text, ONE_AT_A_TIME)
    elif not any(node.takes_vms and node.id not in batch for node in cluster.nodes.values()):
        yield Problem("batch-no-other", f"{refusal} no other node can host their virtual machines.", FEWER_AT_ONCE)


def restart_problems(cluster: Cluster, batch: Sequence[NodeId]) -> Iterator[Problem]:
    """Check that the cluster keeps quorum while these nodes restart.

    Dynamic quorum lets a single node hand over its vote. Several nodes may stop in the same moment, so the others need
    a majority of their own, whichever node's vote has been taken away by then.
    """
    status = quorum_status(cluster)
    is_dynamic = cluster.profile.features.dynamic_quorum
    remaining = [node for node in status.active if node not in batch]
    votes = tally_of(cluster, remaining, with_witness=status.has_witness)
    refusal = f"Can't restart {batch_names(cluster, batch)}"
    if (too_few := votes_lost_with_witness(cluster, batch, powers_off=True)) is not None:
        text = f"{refusal} because the cluster would lose its witness share, and with it quorum ({too_few})."
        yield Problem("stops-cluster", text, MOVE_WITNESS)
        return
    if len(batch) == 1:
        keeps_quorum = bool(remaining) if is_dynamic else votes.has_quorum
        if not keeps_quorum:
            text = f"{refusal} because the cluster would lose quorum ({votes})."
            remedy = "Bring other nodes up first."
            votes_with_witness = Tally(votes.present + 1, votes.votes + 1)
            if not status.has_witness and votes_with_witness.has_quorum:
                remedy = "Bring other nodes up first, or configure a quorum witness."
            yield Problem("stops-cluster", text, remedy)
        return
    if is_dynamic and votes.has_quorum and votes.votes > 1:
        voters = [node for node in status.active if cluster.nodes[node].may_vote]
        present_votes = sum(node in remaining for node in voters) + status.has_witness
        votes = Tally(present_votes, len(voters) + status.has_witness)
    if not votes.has_quorum:
        text = f"{refusal} at once because the cluster would lose quorum ({votes})."
        yield Problem("batch-quorum", text, FEWER_AT_ONCE)


def is_protected(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether maintenance is in progress that must not interrupt this VM, or one that moves with it."""
    plan = cluster.maintenance
    if not plan.protected or plan.present is None:
        return False
    return any(member.id in plan.protected and member.state.holds_memory for member in (vm, *neighbours(cluster, vm)))


def interruptions(
    cluster: Cluster, nodes: Collection[NodeId], protected: Collection[VmId], *, restarts: bool = True
) -> dict[VmId, Stay]:
    """Return the protected VMs that updating these nodes would save or shut down, however much memory is free."""
    interrupted: dict[VmId, Stay] = {}
    wanted = set(protected)
    for node in nodes:
        vms = [cluster.vms[vm] for vm in cluster.vms_on(node) if vm in wanted and cluster.vms[vm].state.holds_memory]
        bound = bound_vms(cluster, node) if vms else {}
        for vm in vms:
            stay = bound.get(vm.id) or _interruption(cluster, vm, restarts=restarts)
            if stay is not None:
                interrupted[vm.id] = stay
    return interrupted


def _interruption(cluster: Cluster, vm: VirtualMachine, *, restarts: bool) -> Stay | None:
    if not vm.highly_available:
        return stay_for(cluster, vm, StayCode.NOT_CLUSTERED) if restarts else None
    if restarts_to_move(vm):
        return stay_for(cluster, vm, StayCode.USES_GPU)
    if vm.move_type.stops_vm:
        return stay_for(cluster, vm, StayCode.STOPPING_MOVE_TYPE)
    if vm.move_type is MoveType.QUICK:
        return stay_for(cluster, vm, StayCode.QUICK_MOVE_TYPE)
    if is_saved_by_drains(cluster, vm):
        return stay_for(cluster, vm, StayCode.LOW_PRIORITY)
    return None


def interruption_text(cluster: Cluster, found: Mapping[VmId, Stay]) -> str:
    """Return sentences that say why VMs that must not be interrupted would be, and what to do."""
    sentences = list[str]()
    previous_stay = None
    for vm in (cluster.vms[vm_id] for vm_id in by_priority(cluster, found)[:MAX_NAMED]):
        stay = found[vm.id]
        node = node_name(cluster, vm.owner)
        if stay == previous_stay:
            sentences.append(f"The same applies to {vm.name} on {node}.")
        else:
            text = f"{vm.name} must not be interrupted, but can't leave {node} while it runs because {stay.reason}."
            sentences.append(f"{text} {stay.remedy}".rstrip())
        previous_stay = stay
    if (more := len(found) - MAX_NAMED) > 0:
        sentences.append(f"{more} more would be interrupted.")
    return " ".join(sentences)


def held_by_isos(cluster: Cluster, choices: MaintenanceChoices) -> list[VmId]:
    """Return the running clustered VMs on the nodes of a plan that have an ISO file from a local disk."""
    vms = (vm for vm in cluster.vms.values() if vm.owner in choices.nodes and vm.highly_available and vm.is_running)
    return [vm.id for vm in vms if vm.dvd is not None and vm.dvd.node is not None]
