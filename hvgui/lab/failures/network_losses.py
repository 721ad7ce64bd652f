"""Times the VMs that a failure leaves without their network. They keep running, so an incident only names them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.incident import IncidentAccount, SpanState, StateSpan, VmOutage, VmRecovery
from hvgui.cluster.rules.switches import NetworkOutages, vms_without_network
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds

_FAILURE_CODES = ("link-cut", "network-partitioned")
_REPAIR_CODES = ("link-restored", "network-healed")
NETWORK_CODES = (*_FAILURE_CODES, *_REPAIR_CODES)
_BACK = (VmRecovery.RESTARTED, VmRecovery.RESUMED)


class NetworkLosses:
    """The time for which clients can't reach each VM. One that had no network before the failure isn't counted."""

    def __init__(self, before: Cluster) -> None:
        self._lost_before = set(vms_without_network(before))
        self._losses: dict[VmId, VmOutage] = {}

    def note(self, cluster: Cluster, now_ns: int, events: Sequence[Event], ended_tasks: Iterable[Task]) -> None:
        """Look at the cluster. The events and tasks since the last look tell when each change happened."""
        outages = NetworkOutages(cluster)
        moved_ns = {task.vm: task.ended_ns or now_ns for task in ended_tasks if task.source != task.target}
        failed_ns = min((event.time_ns for event in events if event.code in _FAILURE_CODES), default=None)
        repaired_ns = max((event.time_ns for event in events if event.code in _REPAIR_CODES), default=now_ns)
        for vm_id, loss in list(self._losses.items()):
            vm = cluster.vms.get(vm_id)
            if vm is None:
                del self._losses[vm_id]
            elif is_lasting(loss) and not outages.network(vm, vm.owner):
                ended_ns = min(moved_ns.get(vm_id, now_ns), repaired_ns)
                self._losses[vm_id] = _ended(loss, ended_ns, cluster.nodes[vm.owner].name)
        for vm_id in vms_without_network(cluster):
            vm = cluster.vms[vm_id]
            earlier = self._losses.get(vm.id)
            if vm.id in self._lost_before or (earlier is not None and is_lasting(earlier)):
                continue
            causes_ns = [time_ns for time_ns in (failed_ns, moved_ns.get(vm.id)) if time_ns is not None]
            span = StateSpan(SpanState.DOWN, max(causes_ns, default=now_ns), None)
            self._losses[vm.id] = VmOutage(
                name=vm.name,
                recovery=VmRecovery.WAITING,
                down_seconds=None,
                spans=(span,) if earlier is None else (*earlier.spans, span),
                ran_on=cluster.nodes[vm.owner].name,
                priority=vm.priority,
                vm=vm.id,
            )

    def beyond(self, outages: Iterable[IncidentAccount]) -> tuple[VmOutage, ...]:
        """Return the losses that the outages don't cover: a VM that was stopped only counts if it runs without one."""
        stopped = {vm.vm: vm.recovery for outage in outages for vm in outage.vms}
        return tuple(
            loss
            for loss in self._losses.values()
            if loss.vm not in stopped or (is_lasting(loss) and stopped[loss.vm] in _BACK)
        )


def is_lasting(loss: VmOutage) -> bool:
    """Return whether the VM still has no network."""
    return loss.recovery is VmRecovery.WAITING


def _ended(loss: VmOutage, ended_ns: int, node_name: str) -> VmOutage:
    *earlier, last = loss.spans
    spans = (*earlier, replace(last, ended_ns=max(ended_ns, last.began_ns)))
    seconds = sum(in_seconds((span.ended_ns or span.began_ns) - span.began_ns) for span in spans)
    return replace(loss, recovery=VmRecovery.RESUMED, down_seconds=seconds, spans=spans, came_back_on=node_name)
