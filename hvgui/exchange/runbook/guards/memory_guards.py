"""The guards before a step changes a VM's memory, and the report of what it has left behind if it fails."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.corrected_records import with_vm_size
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.units import MIB
from hvgui.exchange.runbook.core.guard import AsRead, BareLine, Checked
from hvgui.exchange.runbook.core.guard_tables import LEFT_BEHIND, VM_NEEDS
from hvgui.exchange.runbook.guards.common_guards import left_if
from hvgui.requests.checks.memory.memory_checks import is_resized_while_running, rounded_settings
from hvgui.requests.core.powershell import get_vm, stop_if
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm


@VM_NEEDS.register(SetMemory, RestartWithMemory, ResizeVm)
def _can_have_the_sizes(
    request: SetMemory | RestartWithMemory | ResizeVm, cluster: Cluster, vm: VirtualMachine
) -> Iterator[BareLine]:
    if isinstance(request, SetMemory | RestartWithMemory):
        settings = rounded_settings(vm, request.settings)
    else:
        settings = with_vm_size(vm, request.rounded_bytes(vm)).memory.settings
    yield from _sizes_stay_in_order(vm, settings)
    yield from _node_has_extra_memory(cluster, vm, settings)


def _sizes_stay_in_order(vm: VirtualMachine, new: MemorySettings) -> Iterator[Checked]:
    # Only changed sizes are sent, and the real VM's others may not be the lab's anymore.
    old = vm.memory.settings
    if not (old.dynamic and new.dynamic):
        return
    minimum = _size_afterward("Minimum", old.least_bytes, new.least_bytes)
    startup = _size_afterward("Startup", old.startup_bytes, new.startup_bytes)
    maximum = _size_afterward("Maximum", old.most_bytes, new.most_bytes)
    is_narrower = new.least_bytes > old.least_bytes or new.most_bytes < old.most_bytes
    if is_narrower or new.startup_bytes != old.startup_bytes:
        sentence = f"The startup memory of {vm.name} wouldn't be between its minimum and maximum."
        yield Checked(
            stop_if(f"{minimum} -gt {startup} -or {startup} -gt {maximum}", f"{sentence} Read the cluster again.")
        )


def _size_afterward(name: str, old_bytes: int, new_bytes: int) -> str:
    if new_bytes == old_bytes:
        return f"($vm | Get-VMMemory).{name}"
    return f"{new_bytes // MIB}MB"


def _node_has_extra_memory(cluster: Cluster, vm: VirtualMachine, new: MemorySettings) -> Iterator[AsRead]:
    # A running VM isn't shut down for a size that it couldn't start with.
    old_bytes = vm.memory.settings.startup_bytes
    is_old_known = not source_of(cluster, Input.VM_MEMORY, vm).is_stand_in
    if new.startup_bytes == old_bytes or (is_old_known and new.startup_bytes < old_bytes):
        return
    if is_old_known and new.startup_bytes > vm.assigned_bytes + cluster.free_bytes_on(vm.owner):
        return  # The lab doesn't count on that room either.
    more_megabytes = f"({new.startup_bytes // MIB} - $vm.MemoryAssigned / 1MB)"
    yield AsRead(f"if ($vm.MemoryAssigned) {{ Assert-Memory $vm.ComputerName {more_megabytes} }}")


@LEFT_BEHIND.register(SetMemory)
def _partly_resized(request: SetMemory, cluster: Cluster) -> Iterator[str]:
    """Report a changed size after a failure, because a guest may have given up only part of the memory."""
    vm = cluster.vms.get(request.vm)
    if vm is None or not is_resized_while_running(vm, request.settings):
        return
    old_megabytes = vm.memory.settings.startup_bytes // MIB
    is_changed = f"({get_vm(cluster, vm.id)} | Get-VMMemory).Startup -ne {old_megabytes}MB"
    yield left_if(is_changed, f"{vm.name} no longer has {old_megabytes:,} MB of memory. Check its present size.")
