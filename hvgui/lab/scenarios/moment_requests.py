"""Requests whose object is only known at their time, such as a task to cancel or a snapshot by its name."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.every_kind import every_kind
from hvgui.cluster.ids import LunId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.storage import Lun
from hvgui.cluster.terms import in_terms_of
from hvgui.lab.scenarios.scenario_requests import CancelOf, TimedRequest
from hvgui.lab.scenarios.scenario_snapshots import NamedSnapshot
from hvgui.requests.cancelling import CancelRequest
from hvgui.requests.request import Request, vm_name


def with_present_ids(timed: TimedRequest, cluster: Cluster) -> tuple[TimedRequest, VirtualMachine | Lun | None]:
    """Return the request with the actual IDs of the VMs and LUNs that earlier requests created, and any of them that
    doesn't exist. The IDs differ from the expected ones if an earlier request was refused.
    """
    changed: dict[str, object] = {}
    for one in timed.made:
        present = _present(one, cluster)
        if present is None:
            return timed, one
        for field in ("vm", "vms") if isinstance(one, VirtualMachine) else ("lun",):
            before = getattr(timed.request, field, None)
            if before == one.id:
                changed[field] = present
            elif isinstance(before, tuple):
                # Rebuilt from the names, so that no ID is replaced twice.
                several = changed.setdefault(field, list(before))
                if isinstance(several, list):
                    several[before.index(one.id)] = present
    values = {field: tuple(value) if isinstance(value, list) else value for field, value in changed.items()}
    return replace(timed, request=replace(timed.request, **values)), None


def _present(one: VirtualMachine | Lun, cluster: Cluster) -> VmId | LunId | None:
    if isinstance(one, VirtualMachine):
        return next((vm.id for vm in cluster.vms.values() if vm.guid == one.guid), None)
    return next((lun.id for lun in cluster.luns.values() if lun.name == one.name), None)


def request_at_this_moment(request: Request | CancelOf | NamedSnapshot, cluster: Cluster) -> Request | None:
    """Return the request with its object filled in. None: there is no such task or snapshot."""
    if isinstance(request, NamedSnapshot):
        return request.resolved(cluster)
    if not isinstance(request, CancelOf):
        return request
    tasks = (task for task in cluster.tasks.values() if task.vm == request.vm)
    cancels = every_kind(CancelRequest).values()
    return next((cancel(task.id) for task in tasks for cancel in cancels if task.kind in cancel.cancels), None)


def why_without_target(timed: TimedRequest, cluster: Cluster) -> str:
    """Return why a request has no target at this moment, as a sentence."""
    if isinstance(timed.request, NamedSnapshot):
        return timed.request.why_not(cluster)
    doing = {
        "cancel-add-disks": "isn't creating disks",
        "cancel-snapshot": in_terms_of(cluster.profile, "isn't taking or merging snapshots"),
    }
    vm = vm_name(cluster, getattr(timed.request, "vm", VmId(-1)))
    now = doing.get(timed.do, "isn't migrating")
    return f"{vm} {now} at this moment."
