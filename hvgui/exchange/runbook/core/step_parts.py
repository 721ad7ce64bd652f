"""Helpers for steps of every kind: the servers that a step names, the IDs of roles, and Azure Arc's restrictions."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.runbook.core.plan import (
    RunbookStep,
    literals_and_comments,
)
from hvgui.requests.core.azure_arc import arc_problems
from hvgui.requests.core.powershell import (
    has_id,
    quoted,
)
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.storage.shared_volumes import LeaveRequest, users_of


def with_hosts(step: RunbookStep, cluster: Cluster) -> RunbookStep:
    """Return the step with the servers that its commands and guards name."""
    texts = literals_and_comments((*step.before, *step.run))
    named = [node for node in cluster.nodes.values() if quoted(node.name) in texts]
    return replace(
        step,
        hosts=tuple(node.name for node in named if node.is_member),
        outside=tuple(node.name for node in named if not node.is_member),
    )


def vms_in(request: Request, cluster: Cluster) -> list[VmId]:
    """Return the VMs of the cluster that the steps of a request may name."""
    if isinstance(request, PatchNodes):
        return list(cluster.vms)
    named: list[VmId] = list(getattr(request, "vms", None) or ())
    if request.named_vm is not None:
        named.insert(0, request.named_vm)
    if isinstance(request, LeaveRequest):
        named += users_of(cluster, request.volume)
    named += [vm.id for vm in request.started_from_off(cluster) if vm.id not in named]
    return [vm for vm in named if vm in cluster.vms]


def role_ids(cluster: Cluster, vms: Iterable[VmId | None]) -> dict[str, str]:
    """Return the IDs of clustered VMs by the names of their roles, as literals. A VM that the lab made has none."""
    machines = (cluster.vms[vm] for vm in vms if vm is not None and vm in cluster.vms)
    return {quoted(vm.role_name): quoted(vm.guid) for vm in machines if vm.highly_available and has_id(cluster, vm)}


def arc_warnings(cluster: Cluster, requests: Iterable[Request]) -> tuple[str, ...]:
    """Return Azure Local's warnings about making these requests for VMs that Azure Arc manages."""
    warnings: list[str] = []
    for request in requests:
        vm = request.vm_in(cluster)
        if vm is not None:
            warnings += map(str, arc_problems(cluster, vm, request.arc_limit(vm)))
    return tuple(warnings)
