"""Notes in each event which VMs have lost their network or have it back, so that incidents can tell for how long."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import EventDetails
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.network.switches import NetworkOutages, nodes_with_outages
from hvgui.cluster.values.ids import NodeId, VmId

_STARTING = (VmState.STARTING, VmState.RESTORING)


def with_network_changes(
    cluster: Cluster, reported: dict[VmId, NodeId | None], details: EventDetails, subject: VmId | None
) -> EventDetails:
    """Return the details of an event with what isn't in `reported` yet, and update that. `subject`: the event's VM."""
    if not reported and not nodes_with_outages(cluster):
        return details
    outages = NetworkOutages(cluster)
    disconnected = []
    reconnected = []
    for vm_id in _candidates(cluster, outages, reported, subject):
        vm = cluster.vms.get(vm_id)
        if vm is None:
            continue
        if not outages.network(vm, vm.owner):
            if vm_id in reported and vm.state not in _STARTING:
                del reported[vm_id]
                reconnected.append((vm_id, vm.owner))
        elif vm.is_running and reported.get(vm_id) != vm.owner:
            reported[vm_id] = vm.owner
            disconnected.append((vm_id, vm.owner))
        elif not vm.is_running and vm_id in reported:
            reported[vm_id] = None
    if not disconnected and not reconnected:
        return details
    return replace(details, disconnected=tuple(disconnected), reconnected=tuple(reconnected))


def _candidates(
    cluster: Cluster, outages: NetworkOutages, reported: Iterable[VmId], subject: VmId | None
) -> list[VmId]:
    # A failure can cause thousands of events about single VMs, which can't each look at all the others.
    if subject is not None:
        return [subject]
    return sorted({*reported, *(vm for node in outages.nodes for vm in cluster.vms_on(node))})
