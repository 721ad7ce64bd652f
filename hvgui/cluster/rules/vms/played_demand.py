"""A memory demand that is only played for a while. The VM keeps its usual demand, so that it can be brought back."""

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import LoadCurve, UsualDemand
from hvgui.cluster.records.vms import VirtualMachine


def usual_demand_of(vm: VirtualMachine) -> LoadCurve:
    """Return the guest's own demand as a share of its present startup memory, whether or not another is played."""
    usual = vm.usual_demand
    if usual is None:
        return vm.load.memory
    return usual.curve.times(usual.startup_bytes / vm.memory.settings.startup_bytes)


def with_usual_demand(vm: VirtualMachine) -> VirtualMachine:
    """Return a VM as it is when no demand is played."""
    if vm.usual_demand is None:
        return vm
    return replace(vm, load=replace(vm.load, memory=usual_demand_of(vm)), usual_demand=None)


def with_demand_of(original: VirtualMachine, vm: VirtualMachine) -> VirtualMachine:
    """Return a VM with the usual demand of its earlier record, in bytes, even if it has another startup memory now."""
    ratio = original.memory.settings.startup_bytes / vm.memory.settings.startup_bytes
    return replace(vm, load=replace(vm.load, memory=usual_demand_of(original).times(ratio)), usual_demand=None)


def demand_to_keep(vm: VirtualMachine, new_demand: LoadCurve, *, is_played: bool) -> UsualDemand | None:
    """Return the `usual_demand` of a VM that gets another demand. One that isn't played becomes the usual one."""
    if new_demand == vm.load.memory:
        return vm.usual_demand
    if not is_played or new_demand == usual_demand_of(vm):
        return None
    return vm.usual_demand or UsualDemand(vm.load.memory, vm.memory.settings.startup_bytes)
