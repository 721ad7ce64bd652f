"""Reports where VMs are after a request on nodes or volumes has finished."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VmState
from hvgui.requests.faults import ResumeNode, drained_vms
from hvgui.requests.leaving import why_it_stays
from hvgui.requests.maintenance import PatchNodes
from hvgui.requests.node_service import DrainNode, StopClusterService
from hvgui.requests.request import Request, node_name
from hvgui.requests.shutdowns import ShutDownCluster, ShutDownNode
from hvgui.requests.volume_requests import LeaveRequest, users_of


class Whereabouts(msgspec.Struct, frozen=True):
    """Where one VM is. The fields are the keys of the JSON."""

    vm: str
    node: str
    state: str
    reason: str = ""
    """Why it couldn't leave its node. Empty if it left or didn't have to."""


def concerned(cluster: Cluster, request: Request) -> tuple[VmId, ...]:
    """Return the VMs that a request moves, saves or leaves behind."""
    match request:
        case ResumeNode(failback=True):
            return drained_vms(cluster, request.node)
        case ShutDownCluster():
            return tuple(vm.id for vm in request.concerned(cluster))
        case DrainNode() | StopClusterService() | ShutDownNode():
            nodes: tuple[NodeId, ...] = (request.node,)
        case PatchNodes():
            nodes = request.meant(cluster)
        case LeaveRequest():
            return users_of(cluster, request.volume)
        case _:
            return ()
    return tuple(vm for node in nodes for vm in cluster.vms_on(node) if cluster.vms[vm].state.holds_memory)


def whereabouts(cluster: Cluster, request: Request, vms: Sequence[VmId]) -> tuple[Whereabouts, ...]:
    """Return where these VMs are, by name. Deleted ones are left out."""
    left = request.node if isinstance(request, DrainNode | StopClusterService) else None
    if isinstance(request, PatchNodes):
        # A plan that succeeded has no current node. One that failed still names it first.
        left = next(iter(cluster.maintenance.nodes), None)
    found = []
    for vm in (cluster.vms[one] for one in vms if one in cluster.vms):
        reason = why_it_stays(cluster, vm).reason if vm.owner == left else ""
        found.append(Whereabouts(vm.name, node_name(cluster, vm.owner), vm.state.value, reason))
    return tuple(sorted(found, key=lambda one: one.vm))


def in_words(found: Sequence[Whereabouts]) -> list[str]:
    """Return a sentence for each node with VMs, and for each VM that couldn't leave."""
    there: dict[tuple[str, str], list[str]] = {}
    told = []
    for one in found:
        if one.reason:
            then = "" if one.state == VmState.RUNNING.value else f" It is {label(VmState(one.state))}."
            told.append(f"{one.vm} stayed on {one.node} because {one.reason}.{then}")
        else:
            there.setdefault((one.node, one.state), []).append(one.vm)
    names = (
        (_names(vms), "is" if len(vms) == 1 else "are", label(VmState(state)), node)
        for (node, state), vms in there.items()
    )
    return [f"{who} {verb} {state} on {node}." for who, verb, state, node in names] + told


def _names(vms: list[str], most: int = 5) -> str:
    if len(vms) > most:
        return f"{', '.join(vms[:most])} and {len(vms) - most} more"
    return vms[0] if len(vms) == 1 else f"{', '.join(vms[:-1])} and {vms[-1]}"
