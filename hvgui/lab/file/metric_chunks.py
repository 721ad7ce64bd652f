"""Performance data of nodes and VMs, compressed in chunks for the lab file.

A *row* has the values of one moment, with its own time stamp, and a *chunk* has consecutive rows. There are two sets of
rows. Fine rows are a few seconds apart and are discarded after an hour. Coarse rows are a minute apart, and are kept
for a day and then thinned (see `metric_history`).

A `NodeChunk` is two zlib streams. The first has the times (8 bytes each), `NODE_QUANTITIES` for each node and
`VM_QUANTITIES` (4 bytes each). The second has `MORE_QUANTITIES`, and may be missing.

A `VmChunk` is `_HEADER`, the times, and groups of `GROUP_VMS` VMs with their sizes, so that one VM can be read without
the others. Each value is stored as a whole number of *steps* (a thousandth of a share, a mebibyte), which is finer than
any graph shows. A VM's rows are stored as differences from row to row, with bytes of the same significance grouped
together, so nearly constant values compress to almost nothing. A quantity that a chunk doesn't have, because it was
written before that quantity existed, reads as unknown.
"""

import struct
import sys
import zlib
from collections.abc import Iterable, Iterator, Sequence

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.lab.messages.frames import FigureHistory, VmFigures

FINE_SECONDS = 30
"""Maximum interval between fine rows.

A row costs up to 3 ms of engine time with 8,000 VMs. Rows are closer together when the data is displayed anyway.
"""
FINEST_SECONDS = 5
"""Minimum interval between fine rows."""
COARSE_SECONDS = 60
FINE_AGE_NS = 3_600 * NANOSECONDS
"""Fine rows older than this are discarded."""
CHUNK_ROWS = 120
NODE_QUANTITIES = (
    "node_cpu_share",
    "node_memory_bytes",
    "node_sent_bytes_per_second",
    "node_received_bytes_per_second",
)
"""Columns of a sample that are saved per node, in their order within a chunk."""
VM_QUANTITIES = ("vms_cpu_share", "vms_memory_bytes", "vms_memory_demand_bytes")
"""Columns that are saved for all VMs together."""
MORE_QUANTITIES = (
    ("node_overhead_share", "node_shadow_bytes"),
    ("lun_iops", "lun_bytes_per_second", "lun_latency_seconds"),
    (
        "volume_iops",
        "volume_direct_bytes_per_second",
        "volume_redirected_bytes_per_second",
        "volume_latency_seconds",
        "volume_free_bytes",
    ),
)
"""Further columns, in blocks by their objects: the hypervisor of each node, LUNs, and volumes."""
MAX_OBJECTS = 256
"""Only the first objects of a block are saved, because these values compress poorly."""
_OBJECTS = struct.Struct("<3H")
"""The number of objects in each block of `MORE_QUANTITIES`."""
MAX_CHUNK_BYTES = 64 * 1024 * 1024

Rows = NDArray[np.float32]

QUANTITIES: tuple[tuple[str, float], ...] = (
    ("vm_cpu_share", 0.001),
    ("vm_cpu_wanted_share", 0.001),
    ("vm_memory_bytes", MIB),
    ("vm_memory_demand_bytes", MIB),
    ("vm_owner_node", 1),
    ("vm_memory_target_bytes", MIB),
    ("vm_memory_balloon_bytes", MIB),
    ("vm_iops", 0.1),
    ("vm_iops_wanted", 0.1),
    ("vm_sent_bytes_per_second", 1000.0),
)
"""Columns of a sample that are saved per VM, each with its step. Add new ones at the end, and never remove any."""
_STEPS = np.array([[step] for _, step in QUANTITIES])
_MEMORY = 2
OWNER = 4
"""Indexes into `QUANTITIES`. The owner is kept as its ID plus 1, so that 0 means unknown."""
GROUP_VMS = 64
MAX_ROWS = 120
_CELLS_A_CHUNK = 2**15
"""VMs times rows. Packing one chunk takes about 10 ms on the engine's thread."""
_MIN_ROWS = 6
_HEADER = struct.Struct("<HHI")
"""The numbers of quantities, of VMs per group, and of VMs."""
_SIZE = struct.Struct("<I")
_MAX_QUANTITIES = 64
_MAX_VM_CHUNK_BYTES = 64 * MIB

Steps = NDArray[np.int32]
NodeRow = tuple[Rows, Rows, Sequence[Rows]]
SampleRows = tuple[NodeRow, Steps]
"""The arguments of `NodeChunk.add_row` and of `VmChunk.add_row` for one sample."""


class TimedRows:
    """The row times that every kind of chunk has."""

    def __init__(self) -> None:
        self._moments: list[int] = []

    def __len__(self) -> int:
        return len(self._moments)

    @property
    def start_ns(self) -> int:
        """The moment of the first row."""
        return self._moments[0]

    @property
    def end_ns(self) -> int:
        """The moment of the last row."""
        return self._moments[-1]


# Chunks of nodes


class NodeChunk(TimedRows):
    """Consecutive values of all nodes. Servers that didn't exist at a time have NaN."""

    table = "sample"

    def __init__(self) -> None:
        super().__init__()
        self._nodes: list[Rows] = []
        self._vms: list[Rows] = []
        self._more: list[Sequence[Rows]] = []

    @property
    def is_full(self) -> bool:
        """Return whether to begin a new chunk."""
        return len(self._moments) >= CHUNK_ROWS

    def add(self, sample: MetricsSample) -> None:
        """Add the next values."""
        self.add_row(sample.time_ns, *_node_rows([sample])[0])

    def add_row(self, time_ns: int, nodes: Rows, vms: Rows, more: Sequence[Rows] = ()) -> None:
        """Add a row: (quantities, nodes), (quantities of all VMs,), and blocks of (quantities, objects)."""
        self._more.append(more or [np.zeros((len(names), 0), dtype="<f4") for names in MORE_QUANTITIES])
        self._moments.append(time_ns)
        self._nodes.append(nodes)
        self._vms.append(vms)

    def packed(self) -> bytes:
        """Return the chunk as bytes."""
        parts = (np.array(self._moments, dtype="<i8"), _stacked(self._nodes), np.stack(self._vms, axis=1))
        blocks = [_stacked(rows) for rows in zip(*self._more, strict=True)]
        more = _OBJECTS.pack(*(block.shape[2] for block in blocks)) + b"".join(block.tobytes() for block in blocks)
        return zlib.compress(b"".join(part.tobytes() for part in parts), 1) + zlib.compress(more, 1)


def _node_rows(samples: Sequence[MetricsSample]) -> list[NodeRow]:
    nodes = _block(samples, NODE_QUANTITIES)
    shares = _table(samples, "vm_cpu_share")
    totals = (
        shares.sum(axis=1) / max(1, shares.shape[1]),
        _table(samples, "vm_memory_bytes").sum(axis=1),
        _table(samples, "vm_memory_demand_bytes").sum(axis=1),
    )
    vms = np.array(totals, dtype="<f4").T
    more = zip(*(_block(samples, names, MAX_OBJECTS) for names in MORE_QUANTITIES), strict=True)
    return list(zip(nodes, vms, more, strict=True))


def _block(samples: Sequence[MetricsSample], names: tuple[str, ...], max_objects: int = sys.maxsize) -> Rows:
    """Return some columns as (samples, quantities, objects)."""
    tables = [_table(samples, name) for name in names]
    objects = min(max_objects, *(table.shape[1] for table in tables))
    cut_tables = [table[:, :objects] for table in tables]
    return np.array(cut_tables, dtype="<f4").swapaxes(0, 1)


def _table(samples: Sequence[MetricsSample], name: str) -> NDArray[np.float64]:
    """Return a column as (samples, objects)."""
    return np.array([getattr(sample, name) for sample in samples])


def _stacked(rows: Sequence[Rows]) -> Rows:
    """Return rows of (quantities, objects) as (quantities, rows, objects)."""
    max_objects = max(row.shape[1] for row in rows)
    return np.stack([_widened(row, max_objects) for row in rows], axis=1)


class NodeChunkValues(msgspec.Struct, frozen=True, eq=False):
    """The values of a chunk."""

    time_ns: NDArray[np.int64]
    nodes: Rows
    """(quantities, rows, nodes)"""
    vms: Rows
    """(quantities, rows)"""
    more: tuple[Rows, ...] = ()
    """For each block of `MORE_QUANTITIES`: (quantities, rows, objects). Omitted blocks have no objects."""

    def __post_init__(self) -> None:
        if not self.more:
            blocks = (np.zeros((len(names), len(self.time_ns), 0), dtype="<f4") for names in MORE_QUANTITIES)
            msgspec.structs.force_setattr(self, "more", tuple(blocks))

    def between(self, from_ns: int, to_ns: int) -> NodeChunkValues:
        """Return the values between two times, both included."""
        wanted = (self.time_ns >= from_ns) & (self.time_ns <= to_ns)
        more = tuple(block[:, wanted] for block in self.more)
        return NodeChunkValues(self.time_ns[wanted], self.nodes[:, wanted], self.vms[:, wanted], more)

    def chunk(self) -> NodeChunk:
        """Return the values as a chunk."""
        chunk = NodeChunk()
        for row, moment in enumerate(self.time_ns.tolist()):
            nodes, vms, *more = (block[:, row].astype("<f4") for block in (self.nodes, self.vms, *self.more))
            chunk.add_row(moment, nodes, vms, more)
        return chunk


def unpack_node_chunk(columns: bytes, rows: int) -> NodeChunkValues:
    """Return the values of a chunk. Raises ValueError."""
    raw, rest = _decompressed(columns)
    if not 0 < rows <= MAX_CHUNK_BYTES:
        raise ValueError("a block of performance data has no rows")
    vm_cell_count = len(VM_QUANTITIES) * rows
    node_bytes = len(raw) - 8 * rows - 4 * vm_cell_count
    if node_bytes < 0 or node_bytes % (4 * len(NODE_QUANTITIES) * rows):
        raise ValueError("a block of performance data has an unexpected size")
    moments = np.frombuffer(raw, "<i8", rows)
    if (np.diff(moments) <= 0).any():
        raise ValueError("a block of performance data isn't in order")
    nodes = np.frombuffer(raw, "<f4", node_bytes // 4, offset=8 * rows)
    vms = np.frombuffer(raw, "<f4", vm_cell_count, offset=8 * rows + node_bytes)
    return NodeChunkValues(
        moments.astype(np.int64),
        nodes.reshape(len(NODE_QUANTITIES), rows, -1),
        vms.reshape(len(VM_QUANTITIES), rows),
        _unpack_more_blocks(_decompressed(rest)[0] if rest else bytes(_OBJECTS.size), rows),
    )


def _unpack_more_blocks(raw: bytes, rows: int) -> tuple[Rows, ...]:
    """Return the blocks of `MORE_QUANTITIES` in a chunk's second stream. Raises ValueError."""
    if len(raw) < _OBJECTS.size:
        raise ValueError("a block of performance data is incomplete")
    counts = _OBJECTS.unpack_from(raw)
    shapes = [(len(names), rows, objects) for names, objects in zip(MORE_QUANTITIES, counts, strict=True)]
    ends = np.cumsum([quantities * rows * objects for quantities, _, objects in shapes])
    if len(raw) != _OBJECTS.size + 4 * ends[-1]:
        raise ValueError("a block of performance data has an unexpected size")
    blocks = np.split(np.frombuffer(raw[_OBJECTS.size :], "<f4"), ends[:-1])
    return tuple(block.reshape(shape) for block, shape in zip(blocks, shapes, strict=True))


def node_chunk_between(columns: bytes, rows: int, from_ns: int, to_ns: int) -> NodeChunk:
    """Return the part of a chunk between two times, both included. Raises ValueError."""
    return unpack_node_chunk(columns, rows).between(from_ns, to_ns).chunk()


def node_chunk_from_version_1(columns: bytes, rows: int, start_ns: int, step_seconds: int) -> NodeChunk:
    """Return a chunk from a file of version 1, which only had values of nodes. Raises ValueError."""
    raw, _ = _decompressed(columns)
    bytes_per_node = 4 * len(NODE_QUANTITIES) * rows
    if rows <= 0 or not raw or len(raw) % bytes_per_node:
        raise ValueError("a block of performance data has an unexpected size")
    nodes = np.frombuffer(raw, "<f4").reshape(len(NODE_QUANTITIES), rows, -1)
    chunk = NodeChunk()
    for row in range(rows):
        unknown = np.full(len(VM_QUANTITIES), np.nan, dtype="<f4")
        chunk.add_row(start_ns + row * step_seconds * NANOSECONDS, nodes[:, row], unknown)
    return chunk


def _decompressed(columns: bytes) -> tuple[bytes, bytes]:
    """Return what the first stream contains, and the bytes after it."""
    unpacker = zlib.decompressobj()
    try:
        return unpacker.decompress(columns, MAX_CHUNK_BYTES), unpacker.unused_data
    except (zlib.error, TypeError) as error:
        raise ValueError(f"a block of performance data is damaged: {error}") from error


def join_node_chunks(chunks: Iterable[NodeChunkValues]) -> FigureHistory:
    """Return the values of several chunks as one history."""
    filled = [chunk for chunk in chunks if len(chunk.time_ns)]
    if not filled:
        return _empty_history()
    moments, order = np.unique(np.concatenate([chunk.time_ns for chunk in filled]), return_index=True)
    by_node = _joined([chunk.nodes for chunk in filled])[:, order]
    vm_values = np.concatenate([chunk.vms for chunk in filled], axis=1)[:, order]
    more: dict[str, Rows] = {}
    for index, names in enumerate(MORE_QUANTITIES):
        more.update(
            zip(names, _split_quantities(_joined([chunk.more[index] for chunk in filled])[:, order]), strict=True)
        )
    cpu, memory, sent, received = _split_quantities(by_node)
    vms_cpu, vms_memory, vms_demand = _split_quantities(vm_values)
    return FigureHistory(moments, cpu, memory, sent, received, vms_cpu, vms_memory, vms_demand, more)


def _joined(blocks: Sequence[Rows]) -> Rows:
    max_objects = max(block.shape[2] for block in blocks)
    return np.concatenate([_widened(block, max_objects) for block in blocks], axis=1)


def _widened(rows: Rows, nodes: int) -> Rows:
    """Widen the rows to `nodes` columns. Nodes that don't exist at the time get NaN."""
    missing_count = nodes - rows.shape[-1]
    if not missing_count:
        return rows
    absent = np.full((*rows.shape[:-1], missing_count), np.nan, dtype="<f4")
    return np.concatenate([rows, absent], axis=-1)


def _split_quantities(quantities: Rows) -> Sequence[Rows]:
    return [np.ascontiguousarray(quantity) for quantity in quantities]


def _empty_history() -> FigureHistory:
    rows = np.zeros((0, 0), dtype=np.float32)
    return FigureHistory(np.zeros(0, dtype=np.int64), rows, rows, rows, rows, *(np.zeros(0, dtype=np.float32),) * 3)


def is_due(time_ns: int, every_seconds: int = FINE_SECONDS) -> bool:
    """Return whether to save the values of this second."""
    return time_ns // NANOSECONDS % every_seconds == 0


def is_coarse(time_ns: int) -> bool:
    """Return whether the values of this second are kept long-term."""
    return time_ns // NANOSECONDS % COARSE_SECONDS == 0


# Chunks of VMs


def _vm_rows(samples: Sequence[MetricsSample]) -> list[Steps]:
    rows = np.zeros((len(samples), len(QUANTITIES), len(samples[0].vm_cpu_share)))
    for index, (name, _) in enumerate(QUANTITIES):
        table = _table(samples, name)
        rows[:, index, : table.shape[1]] = table + 1 if index == OWNER else table
    unlimited_steps = np.maximum(rows / _STEPS, 0.0)
    steps = np.minimum(unlimited_steps, 2.0**31 - 1.0)
    return list(np.rint(steps).astype(np.int32))


def rows_of(samples: Sequence[MetricsSample]) -> list[SampleRows]:
    """Return what the chunks store of samples that have the same objects. Many at once take far less time each."""
    if not samples:
        return []
    return list(zip(_node_rows(samples), _vm_rows(samples), strict=True))


class VmChunk(TimedRows):
    """Consecutive values of all VMs."""

    table = "vm_sample"

    def __init__(self) -> None:
        super().__init__()
        self._rows: list[Steps] = []

    @property
    def is_full(self) -> bool:
        """Return whether to begin a new chunk."""
        if not self._rows:
            return False
        vms = max(1, int(self._rows[-1].shape[1]))
        return len(self) >= max(_MIN_ROWS, min(MAX_ROWS, _CELLS_A_CHUNK // vms))

    def add(self, sample: MetricsSample) -> None:
        """Add the next values."""
        self.add_row(sample.time_ns, _vm_rows([sample])[0])

    def add_row(self, time_ns: int, steps: Steps) -> None:
        """Add a row: (quantities, VMs), each a whole number of its quantity's step."""
        self._moments.append(time_ns)
        self._rows.append(steps)

    def packed(self) -> bytes:
        """Return the chunk as bytes."""
        quantities = len(self._rows[0])
        vms = max(row.shape[1] for row in self._rows)
        cube = np.zeros((len(self._rows), quantities, vms), dtype=np.int32)
        for number, row in enumerate(self._rows):
            cube[number, :, : row.shape[1]] = row
        cube[1:] = np.diff(cube, axis=0)
        by_vm = np.ascontiguousarray(cube.transpose(2, 1, 0))
        parts = [_HEADER.pack(quantities, GROUP_VMS, vms), np.array(self._moments, dtype="<i8").tobytes()]
        for first in range(0, vms, GROUP_VMS):
            group = _packed_group(by_vm[first : first + GROUP_VMS])
            parts += [_SIZE.pack(len(group)), group]
        return b"".join(parts)


def _packed_group(steps: Steps) -> bytes:
    bytes_by_value = steps.astype("<i4").reshape(-1, 1).view(np.uint8)
    return zlib.compress(np.ascontiguousarray(bytes_by_value.T).tobytes(), 1)


class _OpenVmChunk(msgspec.Struct, frozen=True, eq=False):
    """A chunk's times, and the positions of its groups."""

    moments: NDArray[np.int64]
    quantities: int
    group_vms: int
    vms: int
    groups: list[memoryview]

    def steps_of_group(self, number: int) -> Steps:
        """Return the values as (VMs of the group, quantities, rows). Raises ValueError."""
        vms = min(self.group_vms, self.vms - number * self.group_vms)
        shape = (vms, self.quantities, len(self.moments))
        size = 4 * vms * self.quantities * len(self.moments)
        raw = _decompressed_vm_chunk(self.groups[number], size)
        bytes_by_value = np.frombuffer(raw, np.uint8).reshape(4, -1).T
        differences = np.ascontiguousarray(bytes_by_value).view("<i4").reshape(shape)
        return np.cumsum(differences, axis=2, dtype=np.int32)


def _decompressed_vm_chunk(data: memoryview, size: int) -> bytes:
    unpacker = zlib.decompressobj()
    try:
        raw = unpacker.decompress(data, size + 1)
    except zlib.error as error:
        raise ValueError(f"a block of VM performance data is damaged: {error}") from error
    if len(raw) != size:
        raise ValueError("a block of VM performance data has an unexpected size")
    return raw


def _open_vm_chunk(columns: bytes, rows: int) -> _OpenVmChunk:
    """Check the header of a chunk of VMs and find its groups, without decompressing them. Raises ValueError."""
    if not 0 < rows <= MAX_ROWS or len(columns) < _HEADER.size + 8 * rows:
        raise ValueError("a block of VM performance data has no rows")
    quantities, group_vms, vms = _HEADER.unpack_from(columns)
    fits = 0 < quantities <= _MAX_QUANTITIES and group_vms > 0
    if not fits or 4 * quantities * max(vms, group_vms) * rows > _MAX_VM_CHUNK_BYTES:
        raise ValueError("a block of VM performance data has an unexpected size")
    moments = np.frombuffer(columns, "<i8", rows, _HEADER.size).astype(np.int64)
    if (np.diff(moments) <= 0).any():
        raise ValueError("a block of VM performance data isn't in order")
    groups = list(_groups(memoryview(columns), _HEADER.size + 8 * rows))
    group_count = (vms + group_vms - 1) // group_vms
    if len(groups) != group_count:
        raise ValueError("a block of VM performance data has an unexpected size")
    return _OpenVmChunk(moments, quantities, group_vms, vms, groups)


def _groups(columns: memoryview, offset: int) -> Iterator[memoryview]:
    while offset < len(columns):
        if offset + _SIZE.size > len(columns):
            raise ValueError("a block of VM performance data is incomplete")
        size = _SIZE.unpack_from(columns, offset)[0]
        offset += _SIZE.size
        if offset + size > len(columns):
            raise ValueError("a block of VM performance data is incomplete")
        yield columns[offset : offset + size]
        offset += size


def check_vm_chunk(columns: bytes, rows: int) -> None:
    """Check that a chunk can be read. Raises ValueError."""
    chunk = _open_vm_chunk(columns, rows)
    for number in range(len(chunk.groups)):
        chunk.steps_of_group(number)


def unpack_vm_chunk(columns: bytes, rows: int) -> tuple[NDArray[np.int64], Steps]:
    """Return a chunk's times, and (VMs, quantities, rows) as whole numbers of their steps. Raises ValueError."""
    chunk = _open_vm_chunk(columns, rows)
    steps = [chunk.steps_of_group(number) for number in range(len(chunk.groups))]
    if not steps:
        return chunk.moments, np.zeros((0, chunk.quantities, rows), dtype=np.int32)
    return chunk.moments, np.concatenate(steps)


def vm_chunk_between(columns: bytes, rows: int, from_ns: int, to_ns: int) -> VmChunk:
    """Return the part of a chunk between two times, both included. Raises ValueError."""
    moments, by_vm = unpack_vm_chunk(columns, rows)
    part = VmChunk()
    for row, moment in enumerate(moments.tolist()):
        if from_ns <= moment <= to_ns:
            part.add_row(moment, np.ascontiguousarray(by_vm[:, :, row].T))
    return part


def values_of_vm(columns: bytes, rows: int, vm: VmId) -> tuple[NDArray[np.int64], NDArray[np.float64]]:
    """Return the times and values of one VM. Unknown values are NaN. Raises ValueError."""
    chunk = _open_vm_chunk(columns, rows)
    figures = np.full((len(QUANTITIES), rows), np.nan)
    if 0 <= vm < chunk.vms:
        steps = chunk.steps_of_group(vm // chunk.group_vms)[vm % chunk.group_vms]
        known = min(chunk.quantities, len(QUANTITIES))
        sizes = np.array([step for _, step in QUANTITIES[:known]])
        figures[:known] = steps[:known] * sizes[:, None]
        has_owner = figures[OWNER] > 0
        owner_ids = figures[OWNER] - 1
        figures[OWNER] = np.where(has_owner, owner_ids, np.nan)
    return chunk.moments, figures


def vm_memory_on_node(
    columns: bytes, rows: int, node: NodeId
) -> tuple[NDArray[np.int64], dict[VmId, NDArray[np.float64]]]:
    """Return the times at which the owners are known, and the bytes of each VM on a node then. Raises ValueError."""
    moments, by_vm = unpack_vm_chunk(columns, rows)
    if by_vm.shape[1] <= OWNER:
        return moments[:0], {}
    # A row can have memory without an owner.
    known = by_vm[:, OWNER].any(axis=0) | ~by_vm[:, _MEMORY].any(axis=0)
    steps = np.where(by_vm[:, OWNER] == node + 1, by_vm[:, _MEMORY], 0)[:, known]
    return moments[known], {VmId(vm): steps[vm] * float(MIB) for vm in np.flatnonzero(steps.any(axis=1)).tolist()}


def join_vm_chunks(parts: Iterable[tuple[NDArray[np.int64], NDArray[np.float64]]]) -> VmFigures:
    """Return the values of several chunks as one history."""
    filled = [part for part in parts if len(part[0])]
    if not filled:
        nothing = np.zeros(0)
        return VmFigures(np.zeros(0, dtype=np.int64), *(nothing for _ in QUANTITIES))
    moments, order = np.unique(np.concatenate([moments for moments, _ in filled]), return_index=True)
    figures = np.concatenate([columns for _, columns in filled], axis=1)[:, order]
    return VmFigures(moments, *figures)
