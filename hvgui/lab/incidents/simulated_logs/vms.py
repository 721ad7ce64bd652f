"""What Hyper-V and the cluster log when a VM changes its state or its node.

The numbers are Windows' event IDs. `from_logs/event_schemas.py` says what each of them means.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.lab.incidents.simulated_logs.node_logs import SimulatedNodeLogs

_NUMBERS_BY_CHANGE = {
    (VmState.RESTORING, VmState.RUNNING): 18596,
    (VmState.PAUSED, VmState.RUNNING): 18518,
    (VmState.PAUSED_CRITICAL, VmState.RUNNING): 18526,
    (VmState.PAUSED_CRITICAL, VmState.CRITICAL): 18528,
    (VmState.STOPPING, VmState.OFF): 18504,
}
_NUMBERS_BY_NEW_STATE = {
    VmState.STARTING: 18512,
    VmState.SAVED: 18510,
    VmState.PAUSED: 18516,
    VmState.PAUSED_CRITICAL: 18524,
    VmState.OFF: 18502,
    VmState.CRITICAL: 18502,
}
"""For a VM that was in memory before."""


def log_vm_change(logs: SimulatedNodeLogs, cluster: Cluster, vm: VirtualMachine, before: VirtualMachine) -> None:
    """Log the difference between two records of a VM."""
    if vm.owner != before.owner and vm.highly_available:
        _log_move(logs, cluster, vm, before)
    if vm.state is before.state:
        return
    node = cluster.nodes[vm.owner]
    if not vm.state.holds_memory:
        node = cluster.nodes.get(before.owner, node)
    number = _worker_number(before.state, vm.state)
    if number is None or not node.has_power:
        return
    fields = [vm.name, vm.guid.upper()]
    if number == 18504:
        fields += ["false", ""]
    logs.write(node.name, EventProvider.WORKER, number, *fields)
    if vm.state is VmState.CRITICAL and vm.highly_available and node.is_up:
        logs.write_as_cluster([node.name], 1069, f"Virtual Machine {vm.name}", vm.role_name, "Virtual Machine")


def _worker_number(before: VmState, after: VmState) -> int | None:
    if before.holds_memory:
        return _NUMBERS_BY_CHANGE.get((before, after)) or _NUMBERS_BY_NEW_STATE.get(after)
    if after is VmState.STARTING:
        return 18500
    return None


def _log_move(logs: SimulatedNodeLogs, cluster: Cluster, vm: VirtualMachine, before: VirtualMachine) -> None:
    target = cluster.nodes[vm.owner]
    source = cluster.nodes.get(before.owner, target)
    if not source.is_up:
        # A survivor has adopted the orphaned role, and Windows names that one as the source.
        source = target
    if target.is_up:
        logs.write_as_cluster({source.name, target.name}, 1641, vm.role_name, source.name, target.name)
