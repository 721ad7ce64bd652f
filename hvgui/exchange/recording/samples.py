"""The loads of one reading or of a span of time, and how they are averaged and stored."""

from collections.abc import Iterable, Iterator

import msgspec
import numpy as np
from msgspec.structs import astuple, replace

from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.load_encoding import Matrix, Precision, places
from hvgui.exchange.recording.rows import VERSION, Row, RowKind

HOUR_MS = 3_600_000
DAY_MS = 24 * HOUR_MS
STEP_MS = {RowKind.FIVE_MINUTES: 300_000, RowKind.HOUR: HOUR_MS}

# The rows of the matrices of loads.
NODE_CPU, NODE_FREE, NODE_SENT, NODE_RECEIVED, NODE_GUEST_MEMORY = range(5)
VM_CPU, VM_ASSIGNED, VM_DEMAND, VM_DISK, VM_IOPS = range(5)
# The binary digits that are kept of each kind of load, in the order above.
NODE_PRECISION = Precision(8, 12, 7, 7, 12)
VM_PRECISION = Precision(5, 15, 8, 4, 4)
TOTAL_PRECISION = Precision(10, 15, 15, 10, 10)
_VM_AVERAGE_PRECISION = Precision(7, 15, 9, 6, 6)
_VOLUME_PRECISION = Precision(23)
_ROWS_PER_BASE = 24


class Sample(msgspec.Struct, frozen=True, eq=False):
    """Loads at a moment, or their averages over the span that begins then. NaN: unknown."""

    time_ms: int
    span_ms: int
    nodes: tuple[str, ...]
    node_loads: Matrix
    volumes: tuple[str, ...]
    free_bytes: Matrix
    totals: Matrix
    """The sums over all VMs, as one column."""
    vms: tuple[str, ...]
    vm_loads: Matrix
    owners: tuple[str, ...]
    """Each VM's node, at the end of the span."""


def sample_of(reading: LightReading, vms: tuple[str, ...], owners: tuple[str, ...], hosts: Hosts) -> Sample:
    """Return the loads of a reading, with the sums over the VMs of each node and of the cluster."""
    columns = astuple(reading.loads)
    node_loads = np.empty((NODE_PRECISION.rows, len(reading.nodes)), np.float32)
    node_loads[:NODE_GUEST_MEMORY] = columns[:NODE_GUEST_MEMORY]
    vm_loads = np.array(columns[NODE_GUEST_MEMORY:], np.float32).reshape(VM_PRECISION.rows, len(vms))
    is_known = np.isfinite(vm_loads)
    known = np.where(is_known, vm_loads, np.float32(0))
    count = len(reading.nodes) + 1
    guest_bytes = np.bincount(hosts.places, known[VM_ASSIGNED], count).astype(np.float32)
    guest_bytes[hosts.places[hosts.is_active & ~is_known[VM_ASSIGNED]]] = np.nan
    node_loads[NODE_GUEST_MEMORY] = np.where(hosts.is_silent, np.nan, guest_bytes[1:])
    # A sum without the VMs of a silent node would look like a drop in the load.
    has_total = (is_known.any(axis=1) | (not hosts.is_active.any())) & hosts.is_complete
    totals = np.where(has_total, known.sum(axis=1), np.float32(np.nan))[:, None]
    nodes = tuple(node.name for node in reading.nodes)
    volumes = tuple(volume.name for volume in reading.volumes)
    free_bytes = np.array([[volume.free_bytes for volume in reading.volumes]], np.float32)
    return Sample(reading.time_ms, 0, nodes, node_loads, volumes, free_bytes, totals, vms, vm_loads, owners)


class Hosts:
    """Where the VMs of a reading are, and which of them can have a load."""

    def __init__(self, reading: LightReading) -> None:
        self.places = places([vm.node for vm in reading.vms], [node.name for node in reading.nodes]) + 1
        """Each VM's node, counted from 1. 0: the reading doesn't list it."""
        idle = (VmState.OFF, VmState.SAVED, VmState.CRITICAL)
        self.is_active = np.array([vm.state not in idle for vm in reading.vms], np.bool_)
        self.is_silent = np.array([node.silence is not None for node in reading.nodes], np.bool_)
        is_on_silent_node = np.concatenate(([False], self.is_silent))[self.places] & self.is_active
        self.is_complete = not is_on_silent_node.any() and not self.is_silent.all()


class _ColumnSums:
    """Adds up matrices whose columns can come and go."""

    def __init__(self, rows: int) -> None:
        self.columns: dict[str, int] = {}
        self._sums = np.zeros((rows, 0))
        self._counts = np.zeros((rows, 0))
        self._names: tuple[str, ...] = ()
        self._places: slice | list[int] = []

    def add(self, names: tuple[str, ...], loads: Matrix) -> None:
        if names is not self._names and names != self._names:
            columns = [self.columns.setdefault(name, len(self.columns)) for name in names]
            new_columns = np.zeros((len(self._sums), len(self.columns) - self._sums.shape[1]))
            self._sums = np.hstack((self._sums, new_columns))
            self._counts = np.hstack((self._counts, new_columns))
            self._names = names
            is_in_order = columns == list(range(len(columns)))
            self._places = slice(len(columns)) if is_in_order else columns
        is_known = np.isfinite(loads)
        self._sums[:, self._places] += np.where(is_known, loads, 0)
        self._counts[:, self._places] += is_known

    def averages(self, names: tuple[str, ...]) -> Matrix:
        averages = np.where(self._counts > 0, self._sums / np.maximum(self._counts, 1), np.nan)
        return averages[:, [self.columns[name] for name in names]].astype(np.float32)


class Average:
    """The average of the samples in a span. What is unknown in a sample doesn't count."""

    def __init__(self, time_ms: int, span_ms: int) -> None:
        self.time_ms = time_ms
        self.span_ms = span_ms
        self._nodes = _ColumnSums(NODE_PRECISION.rows)
        self._volumes = _ColumnSums(1)
        self._totals = _ColumnSums(TOTAL_PRECISION.rows)
        self._vms = _ColumnSums(VM_PRECISION.rows)
        self._owners: dict[str, str] = {}
        self._last_owners: tuple[str, ...] = ()

    def add(self, sample: Sample) -> None:
        """Include a sample."""
        self._nodes.add(sample.nodes, sample.node_loads)
        self._volumes.add(sample.volumes, sample.free_bytes)
        self._totals.add(("",), sample.totals)
        self._vms.add(sample.vms, sample.vm_loads)
        if sample.owners is not self._last_owners:
            self._owners.update(zip(sample.vms, sample.owners, strict=True))
            self._last_owners = sample.owners

    def sample(self) -> Sample:
        """Return the averages so far."""
        nodes = tuple(self._nodes.columns)
        volumes = tuple(self._volumes.columns)
        vms = tuple(sorted(self._vms.columns))
        return Sample(
            self.time_ms,
            self.span_ms,
            nodes,
            self._nodes.averages(nodes),
            volumes,
            self._volumes.averages(volumes),
            self._totals.averages(("",)),
            vms,
            self._vms.averages(vms),
            tuple(self._owners.get(vm, "") for vm in vms),
        )


def averaged(samples: Iterable[Sample], step_ms: int, start_ms: int = 0) -> Iterator[Sample]:
    """Yield the average of each step that has samples. Steps are counted from `start_ms`."""
    average: Average | None = None
    for sample in samples:
        time_ms = sample.time_ms - (sample.time_ms - start_ms) % step_ms
        if average is None or average.time_ms != time_ms:
            if average is not None:
                yield average.sample()
            average = Average(time_ms, step_ms)
        average.add(sample)
    if average is not None:
        yield average.sample()


class StoredAverage(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """What the row of an average holds."""

    nodes: tuple[str, ...]
    node_loads: bytes
    volumes: tuple[str, ...]
    free_bytes: bytes
    totals: bytes
    vms: tuple[str, ...]
    """The IDs of the VMs. Only a base has them, because they would be most of each row."""
    vm_loads: bytes
    owners: tuple[str, ...]
    version: int = 1


_DECODER = msgspec.msgpack.Decoder(StoredAverage)


class AverageWriter:
    """Makes the rows of one table of averages."""

    def __init__(self, table: RowKind) -> None:
        self._table = table
        self._base_ms: int | None = None
        self._vms: tuple[str, ...] = ()

    def row(self, sample: Sample) -> Row:
        """Return the row of the next average."""
        is_old = self._base_ms is None or sample.time_ms - self._base_ms >= _ROWS_PER_BASE * sample.span_ms
        is_base = is_old or sample.vms != self._vms
        if is_base:
            self._base_ms = sample.time_ms
            self._vms = sample.vms
        stored = StoredAverage(
            sample.nodes,
            NODE_PRECISION.pack(sample.node_loads),
            sample.volumes,
            _VOLUME_PRECISION.pack(sample.free_bytes),
            TOTAL_PRECISION.pack(sample.totals),
            sample.vms if is_base else (),
            _VM_AVERAGE_PRECISION.pack(sample.vm_loads),
            sample.owners,
            VERSION,
        )
        return Row.of(self._table, sample.time_ms, msgspec.msgpack.encode(stored), self._base_ms)


def vms_in(base: Row) -> tuple[str, ...]:
    """Return the VMs of the rows that have this base. Raises ValueError, zlib.error and msgspec.DecodeError."""
    return _DECODER.decode(base.payload).vms


def average_in(row: Row, vms: tuple[str, ...] | None, *, is_practice: bool) -> Sample:
    """Return the average in a row, with the VMs of its base or without any. Raises what `vms_in` raises."""
    stored = _DECODER.decode(row.payload)
    if vms is not None and len(vms) != len(stored.owners):
        raise ValueError("its base has other VMs")
    sample = Sample(
        row.key,
        STEP_MS[row.table],
        stored.nodes,
        NODE_PRECISION.unpack(stored.node_loads, len(stored.nodes)),
        stored.volumes,
        _VOLUME_PRECISION.unpack(stored.free_bytes, len(stored.volumes)),
        TOTAL_PRECISION.unpack(stored.totals, 1),
        vms or (),
        _VM_AVERAGE_PRECISION.unpack(stored.vm_loads if vms else b"", len(vms or ())),
        stored.owners if vms else (),
    )
    if has_host_shares(stored.version, is_practice=is_practice):
        return without_vm_cpu(sample)
    return sample


def has_host_shares(version: int, *, is_practice: bool) -> bool:
    """Return whether a row has the processor loads of VMs in whole percents of their hosts.

    Those are too coarse to convert: most VMs on a large host have 0, and would pass for idle and oversized.
    """
    return version == 1 and not is_practice


def without_vm_cpu(sample: Sample) -> Sample:
    """Return a sample in which the processor loads of VMs are unknown."""
    vm_loads = sample.vm_loads.copy()
    totals = sample.totals.copy()
    vm_loads[VM_CPU] = totals[VM_CPU] = np.nan
    return replace(sample, vm_loads=vm_loads, totals=totals)
