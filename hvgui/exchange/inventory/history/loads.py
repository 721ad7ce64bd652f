"""The loads of an inventory's VMs, each from the best source that the inventory has for it.

That is the week in the performance history, else the collector's sample, else what Get-VM showed at one instant.
Windows gives a VM's processor usage as a share of the host, in Get-VM and in the history; only the sample has it as a
share of the VM's own virtual processors, as the lab does.

A measured load is never scaled. What a host computes beyond its VMs is the node's own load.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import MEASURED_WEEK, RECORDED_WEEK, Input, Origin, Source
from hvgui.cluster.records.vm_settings import HOUR_SECONDS, WEEK_HOURS, CurveKind, Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.rules.vms.dynamic_memory import target_bytes
from hvgui.cluster.rules.vms.peak_demand import note_read_demand
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, format_seconds
from hvgui.exchange.building.workloads import (
    CPU_NOISE,
    KnownGuest,
    assumed_cold_zero_share,
    assumed_regions,
)
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.demand_peaks import find_collected_peak, full_pressure_of
from hvgui.exchange.inventory.history.measurements import (
    OWN_CPU_SERIES,
    Measurements,
    Values,
    Week,
    amount,
    fuller_week,
)

OLD_MEANING = "written by hvgui from a simulated cluster"
"""The `collector` of inventories in which CPUUsage is a share of the VM's own processors."""
DISAGREEMENT = 0.05
"""By this share of its processors, a host's load may differ from the sum of its VMs, since it has work of its own."""
_MIN_OWN_LOAD = 0.025
"""A smaller measured rest is about the 2 % that the lab already keeps from the guests, and would count twice."""
_LEAST_CPU = 0.001
_LEAST_DEMAND = 0.05
_LEAST_IOPS = 0.1
"""The floors of the loads, because no guest is entirely idle. A disk load of 0 means unknown."""
_MOST_CPU_BELOW_ONE_STEP = 0.1
_IMPOSSIBLE_PERCENT = 125.0
"""The VMs of a host can't use this much of it, even if they were asked one after the other."""
_SMALLEST_IO_BYTES = 512.0
_LARGEST_IO_BYTES = 4.0 * MIB
_SCALING_ROUNDS = 8

_INSTANT = Origin(Source.READ, "at one instant")
_BELOW_ONE_STEP = Origin(Source.ESTIMATED, "Get-VM shows less than 1 % of the host")
_TYPICAL = Origin(Source.ASSUMED, "a typical value")
_NOT_MEASURED = Origin(Source.ASSUMED, "none, because it wasn't measured")
_SCALED = Origin(Source.ESTIMATED, "scaled to the measured total of the hosts")


class _SourcedLoad(NamedTuple):
    """A load with its origin: one value, or one for each hour of the week."""

    values: Values
    origin: Origin

    def curve(self, noise: float, least: float = 0.0) -> LoadCurve:
        """Return the load as a curve. A week is rounded to three digits, which keeps lab files small."""
        values = np.maximum(self.values, least)
        if len(values) == 1:
            if values.item():
                return LoadCurve(level=values.item(), noise=noise)
            return LoadCurve()
        recorded = tuple(_in_three_digits(values).tolist())
        level = float(f"{values.mean():.3g}")
        return LoadCurve(CurveKind.RECORDED, level, period_seconds=HOUR_SECONDS, noise=noise, recorded=recorded)


def _in_three_digits(values: Values) -> Values:
    """Round non-negative values to three significant digits. Only whole powers of ten are used, as they are exact."""
    decimals = 2 - np.floor(np.log10(np.maximum(values, 1e-20)))
    up = 10.0 ** np.maximum(decimals, 0)
    down = 10.0 ** np.maximum(-decimals, 0)
    rounded: Values = np.rint(values * up / down) * down / up
    return rounded


def _steady(value: float, origin: Origin) -> _SourcedLoad:
    return _SourcedLoad(np.array([value], dtype=np.float64), origin)


def _weekly(week: Week, factor: float | Values) -> _SourcedLoad:
    days = max(1, round(week.measured_hours / 24))
    full_week = RECORDED_WEEK if week.is_recorded else MEASURED_WEEK
    source = "in the recording" if week.is_recorded else "of history"
    how = full_week.how if days == 7 else f"{days} of 7 days {source}; the others repeat them"
    return _SourcedLoad(week.values * factor, Origin(Source.MEASURED, how))


def _sampled(seconds: float | None) -> Origin:
    """Return the origin of a value in a sample of this length."""
    if seconds is not None and 0 < seconds < 1e7:
        return Origin(Source.MEASURED, f"a sample of {format_seconds(seconds)}")
    return Origin(Source.MEASURED, "a sample")


def with_loads(
    record: ClusterRecord, listed: Mapping[VmId, PsObject], root: PsObject, measured: Measurements, findings: Findings
) -> ClusterRecord:
    """Return the cluster with the loads of its VMs. `listed`: what Get-VM gave for each VM that a node reported."""
    has_old_meaning = root.text("collector") == OLD_MEANING
    nothing = PsObject({}, "vms", findings)
    guests = [_GuestLoads(vm, listed.get(vm.id, nothing), record.nodes[vm.owner], measured) for vm in record.vms]
    running: dict[NodeId, list[_GuestLoads]] = {node.id: [] for node in record.nodes}
    for guest in guests:
        if guest.vm.is_running:
            running[guest.vm.owner].append(guest)
    own_loads: dict[NodeId, Values] = {}
    for node in record.nodes:
        is_own_share = has_old_meaning or _exceed_their_host(node, running[node.id], findings)
        for guest in running[node.id]:
            guest.cpu = guest.cpu_at_reading(is_own_share=is_own_share)
        own_loads[node.id] = _divide_sample(node, running[node.id], measured, findings)
    for guest in guests:
        guest.cpu = guest.cpu_of_week() or guest.cpu
    own_loads |= _divide_history(record.nodes, guests, own_loads, measured, findings)
    nodes = tuple(_with_own_load(node, own_loads[node.id], findings) for node in record.nodes)
    loaded = replace(record, nodes=nodes, vms=tuple(guest.with_load(findings) for guest in guests))
    _report_sources(loaded, findings)
    return loaded


def with_written_own_load(node: Node, host: PsObject | None) -> Node:
    """Return a node with the own load that hvgui or a user has written into its entry."""
    percent = None if host is None else amount(host, "OwnCpuPercent")
    if not percent:
        return node
    return replace(node, own_load_processors=min(1.0, percent / 100.0) * node.processor.logical)


def weekly_demand(vm: VirtualMachine, measured: Measurements) -> Week | None:
    """Return the bytes that a guest wants in each hour of the week, if the history has its memory pressure."""
    assigned = measured.week("VM.Memory.Assigned", vm.guid)
    pressure = measured.week("VM.Memory.Pressure", vm.guid)
    if pressure is None or not pressure.values.any() or (assigned is None and vm.memory.settings.dynamic):
        return None
    bytes_per_unit = (vm.memory_bytes if assigned is None else assigned.values) / full_pressure_of(pressure.values)
    return replace(pressure, values=pressure.values * bytes_per_unit)


class _GuestLoads:
    """What an inventory knows about the load of one VM."""

    def __init__(self, vm: VirtualMachine, listed: PsObject, node: Node, measured: Measurements) -> None:
        self.vm = vm
        self.listed = listed
        self._measured = measured
        self._vm_share_per_host_percent = node.processor.logical / vm.vcpus / 100.0
        sample = measured.sample_of_vm(vm.guid) if vm.is_running else None
        counters, sample_seconds = sample or (None, None)
        self._sample: PsObject | None = counters
        self._sampled = _sampled(sample_seconds)
        self.cpu = self._written_cpu() or _steady(StandIns.cpu_share, _TYPICAL)

    def _counter(self, name: str) -> float | None:
        return None if self._sample is None else amount(self._sample, name)

    def _week(self, series: str) -> Week | None:
        return self._measured.week(series, self.vm.guid)

    def _written_cpu(self) -> _SourcedLoad | None:
        percent = amount(self.listed, "CpuPercent")
        if percent is None:
            return None
        return _steady(min(1.0, percent / 100.0), Origin(Source.READ))

    def cpu_at_reading(self, *, is_own_share: bool) -> _SourcedLoad:
        """Return how busy the VM's processors were while the cluster was read."""
        percent = self._counter("CpuPercent")
        usage = amount(self.listed, "CPUUsage")
        if percent is not None:
            return _steady(min(1.0, percent / 100.0), self._sampled)
        if usage is None or self.listed.has("CpuPercent"):
            return self.cpu
        if is_own_share:
            return _steady(min(1.0, max(1.0, usage) / 100.0), _INSTANT)
        if usage:
            return _steady(min(1.0, usage * self._vm_share_per_host_percent), _INSTANT)
        # 0 means below 1 % of the host. On a large host, even half of that would overstate a small VM's load.
        return _steady(min(_MOST_CPU_BELOW_ONE_STEP, 0.5 * self._vm_share_per_host_percent), _BELOW_ONE_STEP)

    def cpu_of_week(self) -> _SourcedLoad | None:
        """Return how busy its processors usually are, if the history says so."""
        host_share_week = self._week("VM.Cpu.Usage")
        week = fuller_week(host_share_week, self._week(OWN_CPU_SERIES))
        if week is None:
            return None
        level = _weekly(week, self._vm_share_per_host_percent if week is host_share_week else 0.01)
        return _SourcedLoad(np.minimum(level.values, 1.0), level.origin)

    def with_load(self, findings: Findings) -> VirtualMachine:
        """Return the VM with all its loads, and with the writes to its memory that follow from them."""
        vm = self.vm
        demand = self._demand_bytes()
        disk = self._iops()
        network = self._network()
        levels = {
            Input.CPU_LOAD: self.cpu,
            Input.MEMORY_DEMAND: demand,
            Input.DISK_LOAD: disk,
            Input.NETWORK_LOAD: network,
        }
        for kind, level in levels.items():
            findings.came_from(kind, vm.id, level.origin)
        # The demand can be many times the startup memory that the curve is a share of.
        share = demand.values / vm.memory.settings.startup_bytes
        wanted = _SourcedLoad(share, demand.origin)
        # The floor is for the hours in which the VM was off, and raises nothing that was measured.
        least_share = float(share.min(where=share > 0.0, initial=_LEAST_DEMAND))
        load = Load(
            self.cpu.curve(CPU_NOISE, _LEAST_CPU),
            # Noise would make Dynamic Memory work every second of the days until a maintenance window.
            self._with_read_demand(wanted.curve(0.0, least_share)),
            disk.curve(CPU_NOISE, 0.0 if disk.origin is _NOT_MEASURED else _LEAST_IOPS),
            network.curve(CPU_NOISE),
        )
        uptime_seconds = self.listed.span_seconds("Uptime") if vm.is_running else None
        known = KnownGuest(vm.memory_bytes, round(demand.values.mean()), load.cpu.usual, uptime_seconds, vm.is_running)
        memory = replace(vm.memory, regions=assumed_regions(known), cold_zero_share=assumed_cold_zero_share(known))
        return replace(self._note_highest_reading(demand), load=self._with_disk_operations(load), memory=memory)

    def _with_read_demand(self, week: LoadCurve) -> LoadCurve:
        """Return a week that keeps the guest's memory as it was read, until the hour of the reading is over.

        A lab's clock begins at the midnight before. With that hour's demand, guests would release memory within
        seconds, their memory files would shrink, and a job would fit for which the real cluster has no room.
        """
        vm = self.vm
        settings = vm.memory.settings
        collected = self._measured.collected
        if collected is None or not (week.recorded and settings.dynamic and vm.is_running):
            return week
        usual_bytes = week.recorded[collected.hour] * settings.startup_bytes
        read_bytes: float = self.listed.quietly().memory("MemoryDemand") or usual_bytes
        if target_bytes(read_bytes, settings) < vm.assigned_bytes:
            # The demand was higher a moment ago, as far as the week makes that credible.
            explaining_bytes = vm.assigned_bytes / (1.0 + settings.buffer_percent / 100.0)
            read_bytes = max(read_bytes, min(explaining_bytes, week.busiest * settings.startup_bytes))
        until_seconds = (collected.hour + 1) * HOUR_SECONDS
        return replace(week, read_level=read_bytes / settings.startup_bytes, read_until_seconds=until_seconds)

    def _note_highest_reading(self, demand: _SourcedLoad) -> VirtualMachine:
        """Return the VM with the highest reading of its demand, unless its load has that already."""
        read_bytes = max(self._counter("MemoryDemand") or 0.0, self.listed.quietly().memory("MemoryDemand") or 0)
        vm = self.vm
        peak = find_collected_peak(vm, self._measured)
        if peak is not None and peak.is_upper_bound:
            vm = replace(vm, reported=replace(vm.reported, demand_bound_bytes=round(peak.size_bytes)))
        elif peak is not None:
            read_bytes = max(read_bytes, peak.size_bytes)
        if demand.origin.source.is_known and read_bytes <= demand.values.max():
            return vm
        return note_read_demand(vm, read_bytes)

    def _demand_bytes(self) -> _SourcedLoad:
        """Return the memory that the guest wants. Windows gives 0 if the guest doesn't tell it."""
        vm = self.vm
        settings = vm.memory.settings
        if (week := weekly_demand(vm, self._measured)) is not None:
            return _weekly(week, 1.0)
        assigned = self._week("VM.Memory.Assigned")
        # Dynamic Memory gives a guest its demand and its buffer.
        without_buffer = 100.0 / (100.0 + settings.buffer_percent)
        from_assigned = Origin(Source.ESTIMATED, "its assigned memory without the buffer")
        if settings.dynamic and assigned is not None and assigned.values.any():
            return _SourcedLoad(assigned.values * without_buffer, from_assigned)
        if demand := self._counter("MemoryDemand"):
            return _steady(demand, self._sampled)
        if demand := self.listed.memory("MemoryDemand"):
            return _steady(demand, _INSTANT)
        if settings.dynamic and vm.assigned_bytes:
            return _steady(vm.assigned_bytes * without_buffer, from_assigned)
        return _steady(StandIns.demand_share * vm.memory_bytes, _TYPICAL)

    def _sum(self, *counters: str) -> float | None:
        values = [value for value in map(self._counter, counters) if value is not None]
        return sum(values) if values else None

    def _measured_or_none(self, series: str, factor: float, *counters: str) -> _SourcedLoad:
        week = self._week(series)
        total = self._sum(*counters)
        if week is not None:
            return _weekly(week, factor)
        if total is None:
            return _steady(0.0, _NOT_MEASURED)
        return _steady(total, self._sampled)

    def _iops(self) -> _SourcedLoad:
        return self._measured_or_none("VHD.IOPS.Total", 1.0, "ReadIops", "WriteIops", "TotalIops")

    def _network(self) -> _SourcedLoad:
        return self._measured_or_none("VMNetworkAdapter.Bandwidth.Total", 1.0 / 8.0, "NetworkBytesPerSecond")

    def _with_disk_operations(self, load: Load) -> Load:
        """Return the load with the size of its disk operations and the share of reads, where they were measured."""
        iops = self._iops()
        traffic = self._measured_or_none(
            "VHD.Throughput.Total", 1.0, "ReadBytesPerSecond", "WriteBytesPerSecond", "TotalBytesPerSecond"
        )
        if iops.values.any() and traffic.values.any() and len(iops.values) == len(traffic.values):
            size = float(traffic.values.mean() / max(_LEAST_IOPS, iops.values.mean()))
            load = replace(load, disk_bytes_per_io=float(round(min(_LARGEST_IO_BYTES, max(_SMALLEST_IO_BYTES, size)))))
        reads = self._counter("ReadIops")
        writes = self._counter("WriteIops")
        # A few operations say nothing about the share.
        if reads is not None and writes is not None and reads + writes >= 1.0:
            load = replace(load, disk_read_share=round(reads / (reads + writes), 3))
        return load


def _exceed_their_host(node: Node, guests: Sequence[_GuestLoads], findings: Findings) -> bool:
    """Return whether CPUUsage can't be a share of the host, as in a file that was written by hand."""
    total = sum(amount(guest.listed, "CPUUsage") or 0.0 for guest in guests if not guest.listed.has("CpuPercent"))
    if total > _IMPOSSIBLE_PERCENT:
        findings.note(
            node.name,
            f"The CPUUsage of its VMs adds up to {total:,.0f} % of the host, which is impossible. It was read as a "
            "share of each VM's own processors.",
        )
    return total > _IMPOSSIBLE_PERCENT


def _divide_sample(node: Node, guests: Sequence[_GuestLoads], measured: Measurements, findings: Findings) -> Values:
    """Scale the VMs without counters to the node's sample, and return the processors that are left as its own load."""
    sample = measured.sample_of_node(node.name)
    percent = None if sample is None else amount(sample, "CpuPercent")
    if percent is None:
        return np.array([node.own_load_processors])
    host = min(1.0, percent / 100.0)
    vms_share = _busy_processors(guests).item() / node.processor.logical
    total = np.array([host * node.processor.logical])
    unmeasured = [guest for guest in guests if guest.cpu.origin.source is not Source.MEASURED]
    # Without counters, a small difference may well be the error of the VMs' own figures.
    tolerance = DISAGREEMENT if unmeasured else _MIN_OWN_LOAD
    if abs(host - vms_share) <= tolerance:
        return np.zeros(1)
    _scale_unmeasured(unmeasured, guests, total)
    # A VM with history doesn't keep the load that it had during the sample.
    if any(guest.cpu_of_week() is None for guest in unmeasured):
        findings.note(node.name, _disagreement("The host was", host, "its VMs", vms_share))
    return _rest_of(total, guests)


def _divide_history(
    nodes: Sequence[Node],
    guests: Sequence[_GuestLoads],
    sampled_own_loads: Mapping[NodeId, Values],
    measured: Measurements,
    findings: Findings,
) -> dict[NodeId, Values]:
    """Scale the VMs without history to that of the nodes, and return the own load of each node that has one.

    VMs change their node during a week, so only the totals of the cluster can be compared.
    """
    busy = {
        node.id: np.minimum(week.values / 100.0, 1.0) * node.processor.logical
        for node in nodes
        if (week := measured.week("ClusterNode.Cpu.Usage", node.name))
    }
    if not busy:
        return {}
    # A VM that is off now still explains the hours in which it ran.
    guests = [guest for guest in guests if guest.vm.owner in busy and (guest.vm.is_running or guest.cpu_of_week())]
    logical = sum(nodes[node].processor.logical for node in busy)
    total = sum(busy.values(), np.zeros(WEEK_HOURS))
    of_vms = np.resize(_busy_processors(guests), WEEK_HOURS)
    has_rest = total - of_vms > DISAGREEMENT * logical
    sampled_own_load = sum(sampled_own_loads[node].item() for node in busy)
    for_vms = np.maximum(total - sampled_own_load, np.minimum(total, of_vms))
    differs = np.abs(for_vms - of_vms) > DISAGREEMENT * logical
    if differs.any() and (unmeasured := [guest for guest in guests if guest.cpu_of_week() is None]):
        _scale_unmeasured(unmeasured, guests, np.where(differs, for_vms, of_vms))
        worst = np.abs(for_vms - of_vms).argmax()
        hours = f"In {differs.sum()} of the week's {WEEK_HOURS} hours, the history of the hosts differs from the VMs'."
        worst_hour = _disagreement("At worst they were", total[worst] / logical, "the VMs", of_vms[worst] / logical)
        findings.note("history", f"{hours} {worst_hour}")
    rest = _rest_of(total, guests)
    # One busy node hardly shows in the total of many, so a small rest counts if a sample has shown it too.
    if not sampled_own_load:
        rest = np.where(has_rest, rest, 0.0)
    return _split_rest(rest, busy, guests)


def _split_rest(rest: Values, busy: Mapping[NodeId, Values], guests: Sequence[_GuestLoads]) -> dict[NodeId, Values]:
    """Split the own load of all nodes by how much busier each was than the VMs that it has now."""
    if not rest.any():
        return dict.fromkeys(busy, rest)
    excess = {node: _rest_of(busy[node], [guest for guest in guests if guest.vm.owner == node]) for node in busy}
    total_excess = np.maximum(sum(excess.values(), np.zeros(1)), _LEAST_CPU)
    return {node: rest * excess[node] / total_excess for node in busy}


def _rest_of(processors: Values, guests: Sequence[_GuestLoads]) -> Values:
    """Return how many of some busy processors the VMs don't explain."""
    return np.maximum(processors - _busy_processors(guests), 0.0)


def _with_own_load(node: Node, processors: Values, findings: Findings) -> Node:
    """Return a node with its own load, which is one value or a week."""
    processors = np.minimum(processors, node.processor.logical).round(2)
    peak_percent = round(100 * float(processors.max()) / node.processor.logical)
    if not peak_percent:
        return replace(node, own_load_processors=0.0)
    text = f"The host used up to {peak_percent} % of its processors beyond what its VMs did. That load stays on it."
    if peak_percent >= round(100 * DISAGREEMENT):  # Most hosts have a little.
        findings.note(node.name, text)
    by_hour = tuple(processors.tolist()) if processors.min() < processors.max() else ()
    return replace(node, own_load_processors=round(float(processors.mean()), 3), own_load_by_hour=by_hour)


def _scale_unmeasured(unmeasured: Sequence[_GuestLoads], guests: Sequence[_GuestLoads], processors: Values) -> None:
    """Give some of the guests their proportional part of a total, but no more than the others leave of it."""
    if not unmeasured:
        return
    of_measured = _rest_of(_busy_processors(guests), unmeasured)
    of_unmeasured = np.maximum(_busy_processors(unmeasured), _LEAST_CPU)
    part = processors * (of_unmeasured / (of_unmeasured + of_measured))
    left = np.maximum(processors - of_measured, 0.0)
    _scale_cpu_loads(unmeasured, np.minimum(part, left))


def _disagreement(subject: str, host: float, vms: str, vms_share: float) -> str:
    return (
        f"{subject} {100 * host:.0f} % busy, but {vms} add up to {100 * vms_share:.0f} %. The loads that weren't "
        "measured were scaled to that total, as far as their processors allow."
    )


def _busy_processors(guests: Sequence[_GuestLoads]) -> Values:
    """Return how many logical processors the VMs use together."""
    return sum((guest.cpu.values * guest.vm.vcpus for guest in guests), np.zeros(1))


def _scale_cpu_loads(guests: Sequence[_GuestLoads], processors: Values) -> None:
    """Scale the loads so that they add up to this many processors. What one VM can't take goes to the others."""
    vcpus = np.array([[guest.vm.vcpus] for guest in guests], dtype=np.float64)
    loads = np.maximum([np.resize(guest.cpu.values, len(processors)) for guest in guests], _LEAST_CPU)
    for _ in range(_SCALING_ROUNDS):
        loads = np.minimum(loads * processors / np.maximum((loads * vcpus).sum(axis=0), _LEAST_CPU), 1.0)
    for guest, values in zip(guests, loads, strict=True):
        guest.cpu = _SourcedLoad(values, _SCALED)


def _report_sources(record: ClusterRecord, findings: Findings) -> None:
    """Add one finding for the loads that weren't measured, and one for what never is."""
    running = [vm for vm in record.vms if vm.is_running]
    for vm in running:
        if findings.origin(Input.CPU_LOAD, vm.id) in (_INSTANT, _BELOW_ONE_STEP, _TYPICAL):
            findings.assumed(
                "The VM's load wasn't measured. What Get-VM showed at one instant, or else a typical load, was "
                "assumed for the whole week. The current collector measures it.",
                vm.name,
            )
    if record.vms:
        findings.note(
            "guests",
            "Windows doesn't report how fast guests change their memory, or their clients. The first was estimated "
            "from each VM's memory demand and processor usage, and a few connections were assumed for each running VM.",
        )
