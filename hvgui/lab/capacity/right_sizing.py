"""Finds oversized and idle VMs, from a measured week only.

The rule is a cautious estimate: processors from the 95th percentile times 1.3, rounded up to an even number; memory
from the highest demand times 1.2; never less than half; no small savings; and no advice on the memory of databases,
which fill what they get.
"""

import math
import re
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import WHOLE_WEEKS, Input
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.capacity import OversizedVm, RightSizing
from hvgui.cluster.rules.knowledge.facts import explained_source
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.requests.core.request import Request
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from hvgui.requests.vms.resize import ResizeVm

CPU_COMFORT = 1.3
MEMORY_COMFORT = 1.2
_LEAST_SAVED_BYTES = 2 * GIB
_LEAST_SAVED_SHARE = 0.2
"""Less isn't worth a change, and often a restart."""
_IDLE_CPU_SHARE = 0.03
_IDLE_IOPS = 10.0
_IDLE_NETWORK_BYTES_PER_SECOND = 10_000.0
"""Our own limits for the busiest hour of an idle VM."""
_DATABASE = re.compile(r"sql|ora(?![a-z])|oracle|db|database|exch|mbx|postgres|pg\d|maria|mongo|hana|redis|elastic")


def percentile_95(values: Sequence[float]) -> float:
    """Return the smallest value that 95 % of the values don't exceed."""
    return sorted(values)[math.ceil(95 * len(values) / 100) - 1]


def needed_processors(vcpus: int, busy_share: float, comfort: float = CPU_COMFORT) -> float:
    """Return how many processors carry a load with some comfort."""
    return vcpus * busy_share * comfort


def _measured_week(cluster: Cluster, vm: VirtualMachine, quantity: Input, curve: LoadCurve) -> Sequence[float]:
    """Return the hours of a load. Empty unless a whole week of it was measured."""
    is_measured = curve.kind is CurveKind.RECORDED and explained_source(cluster, quantity, vm) in WHOLE_WEEKS
    return curve.recorded if is_measured else ()


def _enough_vcpus(vm: VirtualMachine, week: Sequence[float]) -> int:
    if not week:
        return vm.vcpus
    needed = max(needed_processors(vm.vcpus, percentile_95(week)), vm.vcpus / 2)
    return min(vm.vcpus, 2 * math.ceil(needed / 2))


def _enough_bytes(vm: VirtualMachine, week: Sequence[float]) -> int:
    settings = vm.memory.settings
    if not week or _DATABASE.search(f"{vm.name} {vm.role} {vm.notes}".casefold()):
        return settings.least_bytes
    needed_bytes = max(MEMORY_COMFORT * max(week) * settings.startup_bytes, settings.least_bytes / 2)
    enough_bytes = GIB * math.ceil(needed_bytes / GIB)
    min_saving_bytes = max(_LEAST_SAVED_BYTES, _LEAST_SAVED_SHARE * settings.least_bytes)
    if settings.least_bytes - enough_bytes < min_saving_bytes:
        return settings.least_bytes
    return enough_bytes


def _is_idle(cluster: Cluster, vm: VirtualMachine) -> bool:
    loads = (
        (Input.CPU_LOAD, vm.load.cpu, _IDLE_CPU_SHARE),
        (Input.DISK_LOAD, vm.load.disk_iops, _IDLE_IOPS),
        (Input.NETWORK_LOAD, vm.load.network_bytes_per_second, _IDLE_NETWORK_BYTES_PER_SECOND),
    )
    return all(
        max(_measured_week(cluster, vm, quantity, curve), default=math.inf) < limit for quantity, curve, limit in loads
    )


def _set_memory(vm: VirtualMachine, size_bytes: int) -> SetMemory:
    settings = vm.memory.settings
    if settings.dynamic:
        return SetMemory(vm.id, replace(settings, minimum_bytes=size_bytes))
    return SetMemory(vm.id, replace(settings, startup_bytes=size_bytes, minimum_bytes=0, maximum_bytes=0))


def right_sizing(cluster: Cluster) -> RightSizing:
    """Return the VMs that could be smaller or turned off, those that free the most first."""
    oversized = []
    judged = 0
    has_network = False
    for vm in (vm for vm in cluster.vms.values() if vm.is_running):
        cpu = _measured_week(cluster, vm, Input.CPU_LOAD, vm.load.cpu)
        demand = _measured_week(cluster, vm, Input.MEMORY_DEMAND, vm.load.memory)
        judged += bool(cpu or demand)
        has_network |= bool(_measured_week(cluster, vm, Input.NETWORK_LOAD, vm.load.network_bytes_per_second))
        vcpus = _enough_vcpus(vm, cpu)
        size_bytes = _enough_bytes(vm, demand)
        present_bytes = vm.memory.settings.least_bytes
        needs_restart = vcpus < vm.vcpus or (
            size_bytes < present_bytes and bool(_set_memory(vm, size_bytes).refusals(cluster))
        )
        advice = OversizedVm(
            vm.id, vm.name, vm.vcpus, vcpus, present_bytes, size_bytes, needs_restart, _is_idle(cluster, vm)
        )
        if advice.can_shrink or advice.is_idle:
            peak_bytes = round(max(demand) * vm.memory.settings.startup_bytes) if demand else None
            busy_vcpus = round(vm.vcpus * percentile_95(cpu), 2) if cpu else None
            oversized.append(replace(advice, peak_memory_bytes=peak_bytes, busy_vcpus=busy_vcpus))
    oversized.sort(key=lambda vm: (vm.enough_memory_bytes - vm.memory_bytes, vm.enough_vcpus - vm.vcpus, vm.name))
    sizing = RightSizing(
        tuple(oversized),
        judged,
        sum(vm.memory_bytes - vm.enough_memory_bytes for vm in oversized),
        sum(vm.vcpus - vm.enough_vcpus for vm in oversized),
        sum(cluster.vms[vm.vm].assigned_bytes for vm in oversized if vm.is_idle),
    )
    return replace(sizing, sentence=" ".join(_sentences(sizing, can_tell_idle=has_network)))


def freed_text(vms: Sequence[OversizedVm]) -> str:
    """Return `330 GB and 24 virtual processors`."""
    size_bytes = sum(vm.memory_bytes - vm.enough_memory_bytes for vm in vms)
    vcpus = sum(vm.vcpus - vm.enough_vcpus for vm in vms)
    parts = []
    if size_bytes:
        parts.append(format_bytes(size_bytes))
    if vcpus:
        noun = "processors" if vcpus > 1 else "processor"
        parts.append(f"{vcpus:,} virtual {noun}")
    return " and ".join(parts)


def _sentences(sizing: RightSizing, *, can_tell_idle: bool) -> Iterator[str]:
    large = [vm for vm in sizing.vms if vm.can_shrink]
    idle = sum(vm.is_idle for vm in sizing.vms)
    if not sizing.judged:
        yield "It isn't known whether VMs are oversized, because none has a week of performance history."
    elif not sizing.vms:
        # A recording has no network traffic of VMs, without which none counts as idle.
        adjectives = "oversized or idle" if can_tell_idle else "oversized"
        yield f"No VM with a week of performance history is {adjectives}."
    if large:
        restarts = sum(vm.needs_restart for vm in large)
        verb = "need" if restarts > 1 else "needs"
        who = f"{restarts:,}" if restarts else "none"
        noun = "VMs" if len(large) > 1 else "VM"
        yield f"Shrinking {len(large):,} oversized {noun} frees {freed_text(large)}; {who} {verb} a restart."
    if idle:
        vms_were = "VM was" if idle == 1 else "VMs were"
        yield f"{idle:,} {vms_were} idle all week, with {format_bytes(sizing.idle_bytes)}."


def shrink_requests(cluster: Cluster, advice: OversizedVm) -> Iterator[Request]:
    """Return the requests that give a VM its advised size at once. The lab leaves out the restart that some need."""
    vm = cluster.vms[advice.vm]
    size_bytes = advice.enough_memory_bytes
    shrinks_memory = size_bytes < advice.memory_bytes
    shrinks_processors = advice.enough_vcpus < advice.vcpus
    # A running guest may not give up all of that memory, so a VM that is shut down anyway gets its size then.
    at_restart = shrinks_processors and not vm.memory.settings.dynamic
    while_running = shrinks_memory and not at_restart and not _set_memory(vm, size_bytes).refusals(cluster)
    if while_running:
        yield _set_memory(vm, size_bytes)
    resizes_memory = shrinks_memory and not while_running
    if shrinks_processors or resizes_memory:
        # 0 leaves a value as it is.
        new_bytes = size_bytes if resizes_memory else 0
        new_vcpus = advice.enough_vcpus if shrinks_processors else 0
        yield ResizeVm(vm.id, new_bytes, new_vcpus, skips_restart=True)
    if shrinks_processors:
        # Fewer processors do the same work, and the guest wants the same memory.
        factor = vm.vcpus / advice.enough_vcpus
        memory = vm.load.memory
        if not vm.memory.settings.dynamic:
            memory = memory.times(advice.memory_bytes / size_bytes)
        usual = vm.load.usual_cpu * factor
        yield SetLoad(vm.id, replace(vm.load, cpu=vm.load.cpu.times(factor), memory=memory, cpu_at_write_rates=usual))
