"""What a forecast on a VM's memory only assumes, so that it can't promise that the VM will have enough."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory, gap_clause
from hvgui.cluster.rules.vms.peak_demand import find_peak_demand, source_of_demand
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.memory.memory_shortage import is_limit_assumed
from hvgui.requests.core.problems import MEMORY_ASSUMED, Problem, warning


def memory_doubts(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> list[Problem]:
    """Return the first figure that is only assumed, if a VM has these settings."""
    text = _why_sizes_are_assumed(cluster, vm)
    if vm.assigned_bytes:
        text = text or _why_limit_is_assumed(cluster, vm, settings) or _why_demand_is_assumed(cluster, vm)
    return [warning(MEMORY_ASSUMED, text, subject=vm.name)] if text else []


def _why_sizes_are_assumed(cluster: Cluster, vm: VirtualMachine) -> str:
    if source_of(cluster, Input.VM_MEMORY, vm) is Source.ASSUMED:
        return f"The memory of {vm.name} wasn't read, so these sizes are assumed."
    if source_of(cluster, Topic.VM_STATES, vm).is_stand_in:
        return f"{vm.name} is assumed to be off. Its state wasn't read, so it may be running."
    if vm.assigned_bytes and (gap := doubt_on_free_memory(cluster, vm.owner)):
        owner = "host" if cluster.is_standalone else "node"
        return f"The {owner}'s free memory is assumed, because {gap_clause(cluster, gap)}."
    return ""


def _why_limit_is_assumed(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> str:
    if settings.dynamic and is_limit_assumed(cluster, vm, settings):
        return f"The maximum of {vm.name} wasn't read, so it is assumed."
    return ""


def _why_demand_is_assumed(cluster: Cluster, vm: VirtualMachine) -> str:
    vm = with_usual_demand(vm)  # A played demand says nothing about the guest.
    peak = find_peak_demand(cluster, vm)
    if peak is None and source_of_demand(cluster, vm) is Source.ESTIMATED:
        return f"The demand of {vm.name} is an estimate."
    if peak is None:
        return f"The demand of {vm.name} wasn't read, so it is assumed."
    if peak.is_lower_bound:
        return f"The peak of {vm.name} isn't known. Its table gives only one figure, {format_bytes(peak.size_bytes)}."
    return ""
