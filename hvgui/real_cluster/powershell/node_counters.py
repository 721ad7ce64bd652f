"""Turns a node's raw performance counters, which are running totals, into rates."""

from collections import Counter
from collections.abc import Iterable, Iterator
from math import isnan, nan

from hvgui.cluster.values.units import MIB
from hvgui.exchange.recording.live_readings import DiskLoad
from hvgui.real_cluster.powershell.known_names import disk_family, instance_key
from hvgui.real_cluster.powershell.protocol import AdapterRow, BalancerRow, DiskCountersRow, ProcessorRow, Rows

_LONGEST_SECONDS = 180
"""An average over more time doesn't describe the present."""
_PROCESSOR_TICKS_PER_SECOND = 10_000_000
_LONGEST_QUEUE = 10_000
"""The raw counter may be a length, or a running total of ticks. A larger value is taken for a total."""
_TOTAL = "_Total"


class NodeCounters:
    """The rates of one node between its last two answers. NaN until there are two."""

    def __init__(self) -> None:
        self.cpu_share = nan
        self.free_bytes = nan
        self.sent_bytes_per_second = nan
        self.received_bytes_per_second = nan
        self.disks: tuple[DiskLoad, ...] = ()
        self._disks_by_family: dict[str, DiskLoad] = {}
        self._waits_by_family: dict[str, list[tuple[float, float]]] = {}
        """For each file of a disk: the seconds that its operations took together, and their number."""
        self.logical_processors = 0
        self._vm_cpu_shares: dict[str, float] = {}
        self._last_load_rows = Rows()
        self._last_traffic_rows = Rows()

    def on_loads(self, rows: Rows) -> None:
        """Note an answer about processors, memory and disks."""
        before, self._last_load_rows = self._last_load_rows, rows
        self.cpu_share = _cpu_share(_pairs(before.processors, rows.processors))
        self.logical_processors = sum(row.name != _TOTAL for row in rows.processors or ())
        self._vm_cpu_shares = _vm_cpu_shares(before.virtual_processors, rows.virtual_processors)
        self.free_bytes = _free_bytes(rows.balancers or ())
        self.disks = tuple(filter(None, (_disk_load(old, new) for old, new in _pairs(before.disks, rows.disks))))
        self._waits_by_family = {}
        for old, new in _pairs(before.disks, rows.disks):
            self._waits_by_family.setdefault(disk_family(new.name), []).append(_waits(old, new))
        self._disks_by_family = {}
        for disk in self.disks:
            family = disk_family(disk.path)
            other = self._disks_by_family.get(family, DiskLoad(family, 0.0, 0.0))
            self._disks_by_family[family] = DiskLoad(
                family, other.bytes_per_second + disk.bytes_per_second, other.iops + disk.iops
            )

    def on_traffic(self, rows: Rows) -> None:
        """Note an answer about network adapters."""
        before, self._last_traffic_rows = self._last_traffic_rows, rows
        rates = [_adapter_rates(old, new) for old, new in _pairs(before.adapters, rows.adapters)]
        if not rates:
            self.sent_bytes_per_second = nan
            self.received_bytes_per_second = nan
            return
        rates += [_adapter_rates(old, new) for old, new in _pairs(before.rdma, rows.rdma)]
        self.sent_bytes_per_second = sum(sent for sent, _ in rates)
        self.received_bytes_per_second = sum(received for _, received in rates)

    def cpu_share_of(self, vm_name: str) -> float:
        """Return how busy a VM's own processors are. Counters go by name, so VMs of one name have NaN."""
        return self._vm_cpu_shares.get(instance_key(vm_name), nan)

    def latency_seconds_of(self, families: Iterable[str]) -> float:
        """Return how long the operations on a VM's disks have taken on average. NaN if there were none."""
        waits = [wait for family in families for wait in self._waits_by_family.get(family, [(nan, nan)])]
        operations = sum(count for _, count in waits)
        if not operations > 0:
            return nan
        return sum(seconds for seconds, _ in waits) / operations

    def traffic_of(self, families: Iterable[str]) -> tuple[float, float]:
        """Return the bytes and operations per second of a VM's disks. A sum without one of them would be too low."""
        loads = [self._disks_by_family.get(family) for family in families]
        known = [load for load in loads if load is not None]
        if not known or len(known) < len(loads):
            return nan, nan
        return sum(load.bytes_per_second for load in known), sum(load.iops for load in known)


def _pairs[Row: (ProcessorRow, DiskCountersRow, AdapterRow)](
    before: tuple[Row, ...] | None, after: tuple[Row, ...] | None
) -> Iterator[tuple[Row, Row]]:
    old = {row.name: row for row in before or () if row.name != _TOTAL}
    return ((old[row.name], row) for row in after or () if row.name in old)


def _growth(old: float | None, new: float | None) -> float:
    """Return how much a counter of 64 bits has grown, or NaN if it's missing or was reset."""
    return nan if old is None or new is None or new < old else new - old


def _wrapped_growth(old: float | None, new: float | None) -> float:
    """Return how much a counter of 32 bits has grown. It can't go half of the way around between two readings."""
    if old is None or new is None:
        return nan
    growth = (new - old) % 2**32
    return growth if growth < 2**31 else nan


def _seconds(old: DiskCountersRow | AdapterRow, new: DiskCountersRow | AdapterRow) -> float:
    seconds = (new.ticks - old.ticks) / new.ticks_per_second if new.ticks_per_second else 0.0
    return seconds if 0 < seconds <= _LONGEST_SECONDS else nan


def _cpu_share(pairs: Iterable[tuple[ProcessorRow, ProcessorRow]]) -> float:
    run_time = all_time = 0.0
    for old, new in pairs:
        run_time += _growth(old.run_time, new.run_time)
        passed_time = _growth(old.all_time, new.all_time)
        is_recent = passed_time <= _LONGEST_SECONDS * _PROCESSOR_TICKS_PER_SECOND
        all_time += passed_time if is_recent else nan
    return min(run_time / all_time, 1.0) if all_time > 0 else nan


def _vm_cpu_shares(before: tuple[ProcessorRow, ...] | None, after: tuple[ProcessorRow, ...] | None) -> dict[str, float]:
    by_vm: dict[str, list[tuple[ProcessorRow, ProcessorRow]]] = {}
    for old, new in _pairs(before, after):
        by_vm.setdefault(_vm_and_processor(new)[0], []).append((old, new))
    for rows in (before, after):
        for (vm, _), count in Counter(map(_vm_and_processor, rows or ())).items():
            if count > 1:
                by_vm.pop(vm, None)
    return {vm: _cpu_share(pairs) for vm, pairs in by_vm.items()}


def _vm_and_processor(row: ProcessorRow) -> tuple[str, str]:
    # An instance is called `SQL01:Hv VP 0`. That of a second VM of this name may end with `#1`.
    vm, _, processor = row.name.rpartition(":")
    return instance_key(vm), processor.partition("#")[0]


def _free_bytes(balancers: tuple[BalancerRow, ...]) -> float:
    """Return a node's available memory. Of several balancers, only the system's covers all of it."""
    named = [row for row in balancers if row.name != _TOTAL]
    system_rows = [row for row in named if row.name == "System Balancer" or len(named) == 1]
    if not system_rows or system_rows[0].available_megabytes is None:
        return nan
    return system_rows[0].available_megabytes * MIB


def _disk_load(old: DiskCountersRow, new: DiskCountersRow) -> DiskLoad | None:
    seconds = _seconds(old, new)
    moved_bytes = _growth(old.read_bytes, new.read_bytes) + _growth(old.written_bytes, new.written_bytes)
    operations = _wrapped_growth(old.reads, new.reads) + _wrapped_growth(old.writes, new.writes)
    load = DiskLoad(new.name, moved_bytes / seconds, operations / seconds)
    return load if load.bytes_per_second >= 0 and load.iops >= 0 else None


def _waits(old: DiskCountersRow, new: DiskCountersRow) -> tuple[float, float]:
    """Return the seconds that a disk's operations have taken together, and their number.

    The sum has 32 bits. Behind a long queue it can go all the way around, and an overloaded disk would seem fast.
    """
    queued_ticks = max(old.queue, new.queue) * (new.ticks - old.ticks)
    if new.queue > _LONGEST_QUEUE:
        queued_ticks = new.queue - old.queue
    if isnan(_seconds(old, new)) or queued_ticks >= 2**31:
        return nan, nan
    seconds = _wrapped_growth(old.latency_ticks, new.latency_ticks) / new.ticks_per_second
    return seconds, _wrapped_growth(old.timed_operations, new.timed_operations)


def _adapter_rates(old: AdapterRow, new: AdapterRow) -> tuple[float, float]:
    seconds = _seconds(old, new)
    return _growth(old.sent_bytes, new.sent_bytes) / seconds, _growth(old.received_bytes, new.received_bytes) / seconds
