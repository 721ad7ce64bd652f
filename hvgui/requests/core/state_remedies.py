"""What brings a VM from its present state into the one that a request needs. Each first step would be accepted."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.vm_wording import WAIT_FOR_ISOLATED_NODE, is_lost_unnoticed

_WAIT = "Wait until the operation has finished."
_TO_OFF = {
    VmState.RUNNING: "Shut it down first.",
    VmState.PAUSED: "Resume it, and shut it down.",
    VmState.SAVED: "Delete its saved state, or start it and shut it down.",
    VmState.PAUSED_CRITICAL: "Turn it off, or restore its storage and shut it down.",
    VmState.CRITICAL: "Start it, and shut it down.",
}
_TO_RUNNING = {
    VmState.OFF: "Start it first.",
    VmState.SAVED: "Start it first.",
    VmState.CRITICAL: "Start it first.",
    VmState.PAUSED: "Resume it first.",
    VmState.PAUSED_CRITICAL: "Restore its storage first.",
}


def how_to_turn_off(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the remedy for a VM that has to be off."""
    return how_to_reach_node(cluster, vm) or _TO_OFF.get(vm.state, _WAIT)


def how_to_get_running(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the remedy for a VM that has to be running."""
    if vm.state is VmState.PAUSED_CRITICAL and vm.lacks_room:
        return "Free some space, and resume it."
    return how_to_reach_node(cluster, vm) or _TO_RUNNING.get(vm.state, _WAIT)


def how_to_reach_node(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return what has to come before anything starts or stops a VM. Empty: its node is up."""
    if is_lost_unnoticed(cluster, vm):
        return WAIT_FOR_ISOLATED_NODE
    node = cluster.nodes[vm.owner]
    if node.is_up or (node.has_power and not vm.highly_available):
        return ""
    is_failing_over = vm.state is VmState.CRITICAL and vm.highly_available and not vm.is_failed
    if is_failing_over and cluster.up_nodes:
        return WAIT_FOR_ISOLATED_NODE
    return cluster.wording("Bring its node up first.", on_host="Bring the host up first.")
