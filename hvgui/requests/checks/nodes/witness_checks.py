"""Checks for a file share witness inside the cluster, which is lost with one of its nodes or VMs."""

from collections.abc import Collection

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState, ServiceState
from hvgui.cluster.records.quorum import Tally
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.quorum import assigned_votes, is_share_served, quorum_status, witness_node, witness_vm
from hvgui.cluster.rules.storage.storage_access import disk_access, needed_disks
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.core.problems import Problem, warning

MOVE_WITNESS = "Move the witness to a server outside the cluster first."


def witness_fails_with(cluster: Cluster, nodes: Collection[NodeId], sans: Collection[SanId]) -> bool:
    """Return whether the witness share is lost if these nodes and SANs fail: with its node, or with its VM's disks."""
    server = witness_node(cluster)
    vm = witness_vm(cluster)
    if server is not None and server.id in nodes:
        return True
    if vm is None:
        return False
    after = cluster.fork()
    for node in nodes:
        after.put(replace(after.nodes[node], state=NodeState.DOWN, service=ServiceState.RUNNING))
    for san in sans:
        after.put(replace(after.sans[san], up=False))
    return not _has_its_disks(after, vm)


def witness_vm_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Warn if the cluster stops with a VM, because it needs the vote of the witness share in it."""
    if not vm.is_running or witness_vm(cluster) is not vm or not quorum_status(cluster).active:
        return ()
    after = cluster.fork()
    after.put(replace(vm, state=VmState.OFF))
    status = quorum_status(after)
    if status.active:
        return ()
    text = f"The cluster will stop because it loses quorum without the witness share on {vm.name} ({status.tally})."
    return (warning("stops-cluster", text, "Bring other nodes up first.", subject=vm.name),)


def leaving_witness_problems(cluster: Cluster, node: NodeId, *, powers_off: bool) -> tuple[Problem, ...]:
    """Warn if the cluster stops because a node that leaves in an orderly way takes the witness share along."""
    votes = votes_lost_with_witness(cluster, (node,), powers_off=powers_off)
    if votes is None:
        return ()
    name = cluster.nodes[node].name
    text = f"The cluster will stop because it loses quorum without {name} and the witness share there ({votes})."
    return (warning("stops-cluster", text, MOVE_WITNESS, subject=name),)


def votes_lost_with_witness(cluster: Cluster, nodes: Collection[NodeId], *, powers_off: bool) -> Tally | None:
    """Return the remaining votes if the witness share is lost with these nodes and that costs quorum, or else None."""
    server = witness_node(cluster)
    if server is None or server.id not in nodes or set(quorum_status(cluster).active).issubset(nodes):
        return None
    status = quorum_status(after_leaving(cluster, nodes, powers_off=powers_off))
    if status.active or status.has_witness or not is_share_served(cluster):
        return None
    return status.tally


def after_leaving(cluster: Cluster, nodes: Collection[NodeId], *, powers_off: bool) -> Cluster:
    """Return a copy of the cluster that these nodes have left in an orderly way, to count its votes.

    Of the VMs, only the one with the witness share has moved or stopped.
    """
    after = cluster.fork()
    active = quorum_status(cluster).active
    staying = [node for node in active if node not in nodes]
    vm = witness_vm(cluster)
    if vm is not None and vm.is_running and vm.owner in nodes:
        if vm.highly_available and staying and vm.id not in bound_vms(cluster, vm.owner):
            after.put(replace(vm, owner=staying[0]))
        elif vm.highly_available or powers_off:
            after.put(replace(vm, state=VmState.OFF))
            _assign_votes(after, quorum_status(after).active)  # The nodes are still there to notice it.
    if len(staying) < len(active):
        _assign_votes(after, staying)
    service = ServiceState.RUNNING if powers_off else ServiceState.STOPPED
    for node in nodes:
        after.put(replace(after.nodes[node], state=NodeState.DOWN, service=service))
    vm = witness_vm(after)
    if vm is not None and vm.is_running and not _has_its_disks(after, vm):
        after.put(replace(vm, state=VmState.PAUSED_CRITICAL))
    return after


def _has_its_disks(cluster: Cluster, vm: VirtualMachine) -> bool:
    return all(disk_access(cluster, vm.owner, disk).is_there for disk in needed_disks(cluster, vm))


def _assign_votes(cluster: Cluster, among: Collection[NodeId]) -> None:
    for record in assigned_votes(cluster, among):
        cluster.put(record)
