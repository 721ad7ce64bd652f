"""Checks of the script: calls of the functions in resources/runbook/functions.ps1, each with its names as literals."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.storage import VolumeState
from hvgui.cluster.units import MIB
from hvgui.requests.leaving import bound_vms, not_clustered
from hvgui.requests.powershell import is_2012, quoted, quoted_list, role_name
from hvgui.requests.request import node_name
from hvgui.requests.storage_names import lun_name

_ONLINE = (VmState.RUNNING, VmState.PAUSED, VmState.PAUSED_CRITICAL, VmState.STARTING, VmState.RESTORING)


def node_is(cluster: Cluster, node: NodeId, state: str) -> str:
    """Check that a node is `Up`, `Paused` or `Down`."""
    return f"Assert-Node {quoted(node_name(cluster, node))} {state}"


def can_be_drained(cluster: Cluster, node: NodeId) -> Iterator[str]:
    """Check that the other nodes are up and have memory for a node's VMs. The node may be paused by a failed drain."""
    name = quoted(node_name(cluster, node))
    others = quoted_list(one.name for one in cluster.nodes.values() if one.takes_vms and one.id != node)
    yield f"Assert-Node {name} 'Up', 'Paused'"
    if others:
        yield f"Assert-Node {others} Up"
        yield f"Assert-Room -For {name} -On {others}"


def is_drained(cluster: Cluster, node: NodeId) -> str:
    """Check that no VM is still running on a node, except those that can't leave it."""
    stay = quoted_list(role_name(cluster, vm) for vm in bound_vms(cluster, node))
    check = f"Assert-Drained {quoted(node_name(cluster, node))}"
    return f"{check} -Except {stay}" if stay else check


def takes_no_vm_down(cluster: Cluster, node: NodeId) -> tuple[str, ...]:
    """Check that no unclustered VM runs on a node, except those that went down with it in the rehearsal."""
    known = quoted_list(cluster.vms[vm].name for vm in not_clustered(cluster, node))
    check = f"Assert-NoLocalVM {quoted(node_name(cluster, node))}{f' -Except {known}' if known else ''}"
    return (check,) if is_2012(cluster) else ()


def vm_is(cluster: Cluster, vm: VmId, state: str = "", on: NodeId | None = None) -> str:
    """Check that a VM's role is `Online` or `Offline` (default: its current state) and, if given, on the node `on`."""
    check = f"Assert-Role {quoted(role_name(cluster, vm))} {state or state_of(cluster.vms[vm])}"
    return check if on is None else f"{check} -On {quoted(node_name(cluster, on))}"


def state_of(vm: VirtualMachine) -> str:
    """Return the state of a VM's role as the cluster shows it."""
    return "Online" if vm.state in _ONLINE else "Offline"


def has_memory(cluster: Cluster, node: NodeId, size_bytes: int) -> str:
    """Check that a node has at least `size_bytes` of free memory."""
    return f"Assert-Memory {quoted(node_name(cluster, node))} {_megabytes(size_bytes)}"


def has_storage(cluster: Cluster, *, is_direct: bool = False) -> tuple[str, ...]:
    """Check that the Cluster Shared Volumes are online, except those that the lab has set otherwise.

    With `is_direct`, none may be in redirected access. Without volumes there is no check, because listing them fails on
    2008 R2.
    """
    volumes = [one for one in cluster.volumes.values() if not one.share]
    usual = (VolumeState.DIRECT,) if is_direct else (VolumeState.DIRECT, VolumeState.REDIRECTED)
    unusual = quoted_list(lun_name(cluster, one.lun) for one in volumes if one.state not in usual)
    check = f"Assert-Storage{' -Direct' if is_direct else ''}{f' -Except {unusual}' if unusual else ''}"
    return (check,) if volumes else ()


def is_healthy(cluster: Cluster, stopped: Iterable[VmId]) -> tuple[str, ...]:
    """Check that the cluster can do without a node: roles that were online still are, as are the witness and volumes.

    `stopped` has the VMs that may be offline, because they were stopped or failed in the rehearsal.
    """
    names = quoted_list(role_name(cluster, vm) for vm in stopped)
    return f"Assert-StillOnline {names}".rstrip(), "Assert-Witness", *has_storage(cluster, is_direct=True)


def pool_is_repaired(cluster: Cluster, *, is_paused: bool = False) -> tuple[str, ...]:
    """Wait until Storage Spaces Direct has finished its repairs, if the real cluster has a pool.

    With `is_paused`, a node is paused, so only running jobs count.
    """
    return ("Wait-Pool -Paused" if is_paused else "Wait-Pool",) if is_2012(cluster) else ()


def runs_elsewhere(cluster: Cluster, node: NodeId) -> str:
    """Check that the script isn't running on a node that it takes down."""
    return f"Assert-Elsewhere {quoted(node_name(cluster, node))}"


def _megabytes(size_bytes: int) -> int:
    return -(-size_bytes // MIB)
