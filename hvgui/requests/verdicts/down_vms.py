"""The part of a verdict on VMs that are down before their node fails.

The N-1 rule and the trials only follow what a failure stops. Alone, they would say that all VMs restart.
"""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.verdict import Reason, ReasonCode
from hvgui.cluster.rules.storage.storage_access import is_on_offline_volume
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.read_faults import stays_down


def down_vm_reasons(cluster: Cluster, nodes: Iterable[NodeId]) -> Iterator[Reason]:
    """Yield the reasons for the clustered VMs on these nodes of a real cluster that no failover would start.

    A paused VM could still resume, so losing it for a known cause is a no. Any other is a price.
    """
    if not is_imported(cluster):
        return
    lost = []
    down = []
    for node in nodes:
        for vm in cluster.vms_owned_by(node):
            if vm.is_running or not vm.highly_available:
                continue
            is_paused = vm.state is VmState.PAUSED_CRITICAL
            if vm.is_failed or (is_paused and vm.has_unknown_fault):
                down.append(vm.id)
            elif is_paused and (stays_down(cluster, vm) or is_on_offline_volume(cluster, vm)):
                lost.append(vm.id)
    if lost:
        yield Reason(ReasonCode.STAYS_DOWN, tuple(sorted(lost)))
    if down:
        yield Reason(ReasonCode.ALREADY_DOWN, tuple(sorted(down)))
