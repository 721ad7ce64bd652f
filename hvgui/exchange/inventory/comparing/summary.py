"""Summarizes an imported cluster as a `Reading`: the totals, sizes and facts that a lab keeps to compare later."""

from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, date, timedelta
from math import isnan

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.past_readings import (
    DailySeries,
    NodeSize,
    Reading,
    ReadingDetails,
    Readings,
    ReadingTotals,
    VmSize,
    VolumeSize,
    daily_series,
)
from hvgui.cluster.records.snapshots import file_bytes
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
    rests_on_stand_in,
    vms_with_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.comparing.facts import FIRST_STATE, Gaps, facts_of, is_use_known
from hvgui.exchange.inventory.history.measurements import Series
from hvgui.requests.verdicts.node_statements import usual_cpu_shares

YEAR_SERIES = (
    "ClusterNode.Cpu.Usage",
    "ClusterNode.Memory.Usage.Guest",
    "Volume.Size.Total",
    "Volume.Size.Available",
    "PhysicalDisk.Capacity.Size.Total",
    "PhysicalDisk.Capacity.Size.Used",
)
"""The series of the performance history that a lab keeps by day."""
_WEEK_STEP_SECONDS = 3600
"""Series with steps up to this length are those of the last week."""


def _used_of_total(used: float | None, total: int, format_amount: Callable[[float], str] = format_bytes) -> str:
    if total and used is not None:
        return f"{format_amount(used)} of {format_amount(total)}"
    return ""


def _memory_text(reading: Reading) -> str:
    text = _used_of_total(reading.totals.assigned_bytes, reading.totals.memory_bytes)
    return marked(text, not set(reading.stand_ins).isdisjoint(MEMORY_IN_USE))


def _vcpus_text(reading: Reading) -> str:
    return marked(f"{reading.totals.vcpus:,}", Input.VM_PROCESSORS in reading.stand_ins)


def _processors_text(reading: Reading) -> str:
    text = _used_of_total(reading.totals.busy_processors, reading.totals.logical_processors, "{:,.0f}".format)
    return marked(text, not set(reading.stand_ins).isdisjoint(CPU_USAGE))


TOTALS_COLUMNS: dict[str, Callable[[Reading], str]] = {
    "Read": lambda reading: reading.name,
    "VMs": lambda reading: f"{reading.totals.vms:,}",
    "Memory of VMs": _memory_text,
    "Virtual processors": _vcpus_text,
    "Processors in use": _processors_text,
    "Volumes": lambda reading: _used_of_total(reading.totals.volume_used_bytes, reading.totals.volume_bytes),
    "Pool": lambda reading: _used_of_total(reading.totals.pool_used_bytes, reading.totals.pool_bytes),
}
"""The columns of the table of readings, each with the function for its cell. An unknown value is empty."""


def readings_of(
    cluster: Cluster, collected: str, gaps: Gaps, findings: Iterable[Finding], history: Iterable[Series]
) -> Readings:
    """Return the readings of a cluster that has just been imported, which consist of this import alone."""
    reading = _reading(cluster, collected, gaps, findings, has_loads=True)
    return Readings((reading,), collected, _daily_history(history), cluster.name, cluster.domain)


def readings_of_first_state(first: ClusterRecord) -> Readings:
    """Return the reading of a lab that has none, such as a sample. The loads of such an import aren't trusted."""
    reading = _reading(Cluster(first), first.collected, FIRST_STATE, (), has_loads=not first.collected)
    return Readings((reading,), first.collected, (), first.name, first.domain)


def with_findings(record: ClusterRecord, findings: Iterable[Finding]) -> ClusterRecord:
    """Return a cluster that has just been imported with other findings in its reading."""
    (reading,) = record.readings.by_date
    packed = replace(reading.details(), findings=_stored_findings(findings)).packed()
    return replace(record, readings=replace(record.readings, by_date=(replace(reading, packed=packed),)))


def findings_of(reading: Reading) -> tuple[Finding, ...]:
    """Return the findings of a reading's import. Raises ValueError if the reading is damaged."""
    return tuple(Finding(*finding) for finding in reading.details().findings)


def _stored_findings(findings: Iterable[Finding]) -> tuple[tuple[Level, str, str], ...]:
    return tuple((finding.severity, finding.where, finding.sentence) for finding in findings)


def _reading(cluster: Cluster, collected: str, gaps: Gaps, findings: Iterable[Finding], *, has_loads: bool) -> Reading:
    shares = usual_cpu_shares(cluster)
    vms = cluster.vms.values()
    nodes = tuple(
        NodeSize(
            node.name,
            node.memory_bytes,
            cluster.assigned_bytes_on(node.id),
            node.processor.logical,
            round(shares[node.id] * cluster.logical_processors_of(node.id), 2) if has_loads else None,
            len(cluster.vms_on(node.id)),
        )
        for node in cluster.nodes.values()
        if node.is_member
    )
    used = filter(is_use_known, cluster.volumes.values())
    known = (volume for volume in used if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in)
    volumes = tuple(VolumeSize(volume.name, volume.size_bytes, volume.used_bytes) for volume in known)
    is_pool_known = cluster.pool.exists and source_of(cluster, RecordFact.POOL_DRIVES).is_known
    pool = capacity(cluster.pool) if is_pool_known else None
    totals = ReadingTotals(
        nodes=len(nodes),
        vms=len(vms),
        running_vms=sum(vm.is_running for vm in vms),
        memory_bytes=_total(node.memory_bytes for node in nodes),
        assigned_bytes=_total(node.assigned_bytes for node in nodes),
        vcpus=sum(vm.vcpus for vm in vms),
        logical_processors=sum(node.logical_processors for node in nodes),
        busy_processors=round(sum(node.busy_processors or 0.0 for node in nodes), 2) if has_loads else None,
        volume_bytes=_total(volume.size_bytes for volume in volumes),
        volume_used_bytes=_total(volume.used_bytes for volume in volumes),
        pool_bytes=pool.raw_bytes if pool else 0,
        pool_used_bytes=pool.footprint_bytes if pool else 0,
    )
    details = ReadingDetails(tuple(map(_vm_size, vms)), facts_of(cluster, gaps), _stored_findings(findings))
    return Reading(collected, totals, nodes, volumes, details.packed(), stand_ins=_stand_ins(cluster))


def _stand_ins(cluster: Cluster) -> tuple[Input, ...]:
    inputs = {what for what in (*MEMORY_IN_USE, *CPU_USAGE) if rests_on_stand_in(cluster, None, what)}
    if vms_with_stand_in(cluster, Input.VM_PROCESSORS):
        inputs.add(Input.VM_PROCESSORS)  # Their sum includes the VMs that are off.
    return tuple(what for what in Input if what in inputs)


def _total(sizes: Iterable[int]) -> int:
    # A lab file holds numbers of up to 64 bits, which the sum of absurd sizes can exceed.
    return min(sum(sizes), 2**63 - 1)


def _vm_size(vm: VirtualMachine) -> VmSize:
    files = _total((*(disk.file_bytes for disk in vm.disks), *map(file_bytes, vm.snapshots)))
    return VmSize(vm.name, vm.guid, vm.memory_bytes, vm.vcpus, _total(disk.size_bytes for disk in vm.disks), files)


def _daily_history(history: Iterable[Series]) -> tuple[DailySeries, ...]:
    values_by_day: dict[tuple[str, str], dict[date, float]] = {}
    for series in history:
        if series.name in map(str.lower, YEAR_SERIES) and series.step_seconds > _WEEK_STEP_SECONDS:
            values_by_day.setdefault((series.name, series.subject), {}).update(_days(series))
    return tuple(daily_series(*key, values_by_day[key]) for key in sorted(values_by_day) if values_by_day[key])


def _days(series: Series) -> Iterator[tuple[date, float]]:
    # A value belongs to the day in the middle of its step, which doesn't depend on how its start is written.
    start = series.start.astimezone(UTC)
    for step, value in enumerate(series.values.tolist()):
        if not isnan(value):
            yield (start + timedelta(seconds=(step + 0.5) * series.step_seconds)).date(), value
