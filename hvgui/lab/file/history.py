"""The performance data of nodes, compressed for the lab file. `vm_history` has that of VMs.

There are two sets of rows. Fine rows are a few seconds apart and are discarded after an hour. Coarse rows are a minute
apart, and are kept for a day and then thinned (see `figure_thinning`). Each row has its own time stamp.

A chunk is two zlib streams: the nodes, and then `MORE_QUANTITIES`. Chunks of older versions have only the first.
"""

from __future__ import annotations

import struct
import zlib
from collections.abc import Iterable, Sequence

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.metrics import MetricsSample
from hvgui.cluster.units import NANOSECONDS
from hvgui.lab.file.moments import Gathered
from hvgui.lab.messages.frames import FigureHistory

FINE_SECONDS = 30
"""Maximum interval between fine rows.

A row costs up to 3 ms of engine time with 8,000 VMs. Rows are closer together when the data is displayed anyway.
"""
FINEST_SECONDS = 5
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
MOST_OBJECTS = 256
"""Only the first objects of a block are saved, because these values compress poorly."""
_OBJECTS = struct.Struct("<3H")
MOST_CHUNK_BYTES = 64 * 1024 * 1024

Rows = NDArray[np.float32]


class Chunk(Gathered):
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
        nodes = np.array([getattr(sample, quantity) for quantity in NODE_QUANTITIES], dtype="<f4")
        shares = sample.vm_cpu_share
        vms = (
            float(shares.mean()) if len(shares) else 0.0,
            float(sample.vm_memory_bytes.sum()),
            float(sample.vm_memory_demand_bytes.sum()),
        )
        self.add_row(
            sample.time_ns, nodes, np.array(vms, dtype="<f4"), [_block(sample, one) for one in MORE_QUANTITIES]
        )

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


def _block(sample: MetricsSample, names: tuple[str, ...]) -> Rows:
    columns = [getattr(sample, name) for name in names]
    objects = min(MOST_OBJECTS, *(len(column) for column in columns))
    return np.array([column[:objects] for column in columns], dtype="<f4")


def _stacked(rows: Sequence[Rows]) -> Rows:
    """Return rows of (quantities, objects) as (quantities, rows, objects)."""
    most = max(row.shape[1] for row in rows)
    return np.stack([_widened(row, most) for row in rows], axis=1)


class Unpacked(msgspec.Struct, frozen=True, eq=False):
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

    def between(self, from_ns: int, to_ns: int) -> Unpacked:
        """Return the values between two times, both included."""
        wanted = (self.time_ns >= from_ns) & (self.time_ns <= to_ns)
        more = tuple(block[:, wanted] for block in self.more)
        return Unpacked(self.time_ns[wanted], self.nodes[:, wanted], self.vms[:, wanted], more)

    def chunk(self) -> Chunk:
        """Return the values as a chunk."""
        chunk = Chunk()
        for row, moment in enumerate(self.time_ns.tolist()):
            nodes, vms, *more = (block[:, row].astype("<f4") for block in (self.nodes, self.vms, *self.more))
            chunk.add_row(moment, nodes, vms, more)
        return chunk


def unpacked(columns: bytes, rows: int) -> Unpacked:
    """Return the values of a chunk. Raises ValueError."""
    raw, rest = _decompressed(columns)
    if not 0 < rows <= MOST_CHUNK_BYTES:
        raise ValueError("a part of the measurements has no rows")
    fixed = 8 * rows + 4 * len(VM_QUANTITIES) * rows
    cells = 4 * len(NODE_QUANTITIES) * rows
    if len(raw) < fixed or (len(raw) - fixed) % cells:
        raise ValueError("a part of the measurements has an unexpected size")
    moments = np.frombuffer(raw, "<i8", rows)
    if (np.diff(moments) <= 0).any():
        raise ValueError("a part of the measurements isn't in order")
    nodes = np.frombuffer(raw, "<f4", (len(raw) - fixed) // 4, 8 * rows)
    vms = np.frombuffer(raw, "<f4", len(VM_QUANTITIES) * rows, len(raw) - 4 * len(VM_QUANTITIES) * rows)
    return Unpacked(
        moments.astype(np.int64),
        nodes.reshape(len(NODE_QUANTITIES), rows, -1),
        vms.reshape(len(VM_QUANTITIES), rows),
        _more_of(_decompressed(rest)[0] if rest else bytes(_OBJECTS.size), rows),
    )


def _more_of(raw: bytes, rows: int) -> tuple[Rows, ...]:
    """Raises ValueError."""
    if len(raw) < _OBJECTS.size:
        raise ValueError("a part of the measurements is incomplete")
    counts = _OBJECTS.unpack_from(raw)
    shapes = [(len(names), rows, objects) for names, objects in zip(MORE_QUANTITIES, counts, strict=True)]
    ends = np.cumsum([quantities * rows * objects for quantities, _, objects in shapes])
    if len(raw) != _OBJECTS.size + 4 * ends[-1]:
        raise ValueError("a part of the measurements has an unexpected size")
    blocks = np.split(np.frombuffer(raw[_OBJECTS.size :], "<f4"), ends[:-1])
    return tuple(block.reshape(shape) for block, shape in zip(blocks, shapes, strict=True))


def between(columns: bytes, rows: int, from_ns: int, to_ns: int) -> Chunk:
    """Return the part of a chunk between two times, both included. Raises ValueError."""
    return unpacked(columns, rows).between(from_ns, to_ns).chunk()


def of_version_1(columns: bytes, rows: int, start_ns: int, step_seconds: int) -> Chunk:
    """Return a chunk from a file of version 1, which only had values of nodes. Raises ValueError."""
    raw, _ = _decompressed(columns)
    cells = 4 * len(NODE_QUANTITIES) * rows
    if rows <= 0 or not raw or len(raw) % cells:
        raise ValueError("a part of the measurements has an unexpected size")
    nodes = np.frombuffer(raw, "<f4").reshape(len(NODE_QUANTITIES), rows, -1)
    chunk = Chunk()
    for row in range(rows):
        unknown = np.full(len(VM_QUANTITIES), np.nan, dtype="<f4")
        chunk.add_row(start_ns + row * step_seconds * NANOSECONDS, nodes[:, row], unknown)
    return chunk


def _decompressed(columns: bytes) -> tuple[bytes, bytes]:
    """Return what the first stream contains, and the bytes after it."""
    unpacker = zlib.decompressobj()
    try:
        return unpacker.decompress(columns, MOST_CHUNK_BYTES), unpacker.unused_data
    except (zlib.error, TypeError) as error:
        raise ValueError(f"a part of the measurements is damaged: {error}") from error


def figures_of(chunks: Iterable[Unpacked]) -> FigureHistory:
    """Return the values of several chunks as one history."""
    kept = [chunk for chunk in chunks if len(chunk.time_ns)]
    if not kept:
        return _nothing()
    moments, order = np.unique(np.concatenate([chunk.time_ns for chunk in kept]), return_index=True)
    by_node = _joined([chunk.nodes for chunk in kept])[:, order]
    of_all = np.concatenate([chunk.vms for chunk in kept], axis=1)[:, order]
    more: dict[str, Rows] = {}
    for place, names in enumerate(MORE_QUANTITIES):
        more.update(zip(names, _each(_joined([chunk.more[place] for chunk in kept])[:, order]), strict=True))
    cpu, memory, sent, received = _each(by_node)
    vms_cpu, vms_memory, vms_demand = _each(of_all)
    return FigureHistory(moments, cpu, memory, sent, received, vms_cpu, vms_memory, vms_demand, more)


def _joined(blocks: Sequence[Rows]) -> Rows:
    most = max(block.shape[2] for block in blocks)
    return np.concatenate([_widened(block, most) for block in blocks], axis=1)


def _widened(rows: Rows, nodes: int) -> Rows:
    """Widen the rows to `nodes` columns. Nodes that don't exist at the time get NaN."""
    more = nodes - rows.shape[-1]
    if not more:
        return rows
    absent = np.full((*rows.shape[:-1], more), np.nan, dtype="<f4")
    return np.concatenate([rows, absent], axis=-1)


def _each(quantities: Rows) -> Sequence[Rows]:
    return [np.ascontiguousarray(quantity) for quantity in quantities]


def _nothing() -> FigureHistory:
    rows = np.zeros((0, 0), dtype=np.float32)
    return FigureHistory(np.zeros(0, dtype=np.int64), rows, rows, rows, rows, *(np.zeros(0, dtype=np.float32),) * 3)


def is_due(time_ns: int) -> bool:
    """Return whether to save the values of this second."""
    return time_ns // NANOSECONDS % FINE_SECONDS == 0


def is_coarse(time_ns: int) -> bool:
    """Return whether the values of this second are kept long-term."""
    return time_ns // NANOSECONDS % COARSE_SECONDS == 0
