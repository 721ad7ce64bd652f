"""The performance data of each VM, compressed for the lab file. One VM can be read without the others.

A value is stored as a whole number of steps (a thousandth of a share, a mebibyte), which is finer than any graph shows.
Each VM's rows are stored consecutively as differences from row to row, with bytes of the same significance grouped
together, so nearly constant values compress to almost nothing. VMs are packed in groups of `GROUP_VMS`.

A chunk is: the header (below), the moments, and the groups with their sizes. A quantity that a chunk does not have,
because it was written before that quantity existed, reads as unknown.
"""

from __future__ import annotations

import struct
import zlib
from collections.abc import Iterable, Iterator

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.metrics import MetricsSample
from hvgui.cluster.units import MIB
from hvgui.lab.file.moments import Gathered
from hvgui.lab.messages.frames import VmFigures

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
)
"""Columns of a sample that are saved per VM, each with its step. Add new ones at the end, and never remove any."""
_MEMORY, OWNER = 2, 4
"""Indexes into `QUANTITIES`. The owner is kept as its ID plus 1, so that 0 means unknown."""
GROUP_VMS = 64
MOST_ROWS = 120
_CELLS_A_CHUNK = 2**15
"""VMs times rows. Packing one chunk takes about 10 ms on the engine's thread."""
_LEAST_ROWS = 6
_HEADER = struct.Struct("<HHI")
"""The numbers of quantities, of VMs per group, and of VMs."""
_SIZE = struct.Struct("<I")
_MOST_QUANTITIES = 64
_MOST_CHUNK_BYTES = 64 * MIB

Whole = NDArray[np.int32]


class VmChunk(Gathered):
    """Consecutive values of all VMs."""

    table = "vm_sample"

    def __init__(self) -> None:
        super().__init__()
        self._rows: list[Whole] = []

    @property
    def is_full(self) -> bool:
        """Return whether to begin a new chunk."""
        if not self._rows:
            return False
        vms = max(1, int(self._rows[-1].shape[1]))
        return len(self) >= max(_LEAST_ROWS, min(MOST_ROWS, _CELLS_A_CHUNK // vms))

    def add(self, sample: MetricsSample) -> None:
        """Add the next values."""
        row = np.zeros((len(QUANTITIES), len(sample.vm_cpu_share)))
        for place, (name, step) in enumerate(QUANTITIES):
            column = getattr(sample, name)
            row[place, : len(column)] = column / step + (place == OWNER)
        self.add_row(sample.time_ns, np.rint(np.clip(row, 0.0, 2.0**31 - 1.0)).astype(np.int32))

    def add_row(self, time_ns: int, steps: Whole) -> None:
        """Add a row: (quantities, VMs), each a whole number of its quantity's step."""
        self._moments.append(time_ns)
        self._rows.append(steps)

    def packed(self) -> bytes:
        """Return the chunk as bytes."""
        quantities, vms = len(self._rows[0]), max(row.shape[1] for row in self._rows)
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


def _packed_group(steps: Whole) -> bytes:
    weights = steps.astype("<i4").reshape(-1, 1).view(np.uint8)
    return zlib.compress(np.ascontiguousarray(weights.T).tobytes(), 1)


class _Chunk(msgspec.Struct, frozen=True, eq=False):
    """A chunk's times, and the positions of its groups."""

    moments: NDArray[np.int64]
    quantities: int
    group_vms: int
    vms: int
    groups: list[memoryview]

    def steps_of_group(self, number: int) -> Whole:
        """(VMs of the group, quantities, rows). Raises ValueError."""
        vms = min(self.group_vms, self.vms - number * self.group_vms)
        shape = (vms, self.quantities, len(self.moments))
        size = 4 * vms * self.quantities * len(self.moments)
        raw = _decompressed(self.groups[number], size)
        weights = np.frombuffer(raw, np.uint8).reshape(4, -1).T
        differences = np.ascontiguousarray(weights).view("<i4").reshape(shape)
        return np.cumsum(differences, axis=2, dtype=np.int32)


def _decompressed(data: memoryview, size: int) -> bytes:
    unpacker = zlib.decompressobj()
    try:
        raw = unpacker.decompress(data, size + 1)
    except zlib.error as error:
        raise ValueError(f"a part of the VMs' measurements is damaged: {error}") from error
    if len(raw) != size:
        raise ValueError("a part of the VMs' measurements has an unexpected size")
    return raw


def _opened(columns: bytes, rows: int) -> _Chunk:
    """Raises ValueError."""
    if not 0 < rows <= MOST_ROWS or len(columns) < _HEADER.size + 8 * rows:
        raise ValueError("a part of the VMs' measurements has no rows")
    quantities, group_vms, vms = _HEADER.unpack_from(columns)
    fits = 0 < quantities <= _MOST_QUANTITIES and group_vms > 0
    if not fits or 4 * quantities * max(vms, group_vms) * rows > _MOST_CHUNK_BYTES:
        raise ValueError("a part of the VMs' measurements has an unexpected size")
    moments = np.frombuffer(columns, "<i8", rows, _HEADER.size).astype(np.int64)
    if (np.diff(moments) <= 0).any():
        raise ValueError("a part of the VMs' measurements isn't in order")
    groups = list(_groups(memoryview(columns), _HEADER.size + 8 * rows))
    if len(groups) != -(-vms // group_vms):
        raise ValueError("a part of the VMs' measurements has an unexpected size")
    return _Chunk(moments, quantities, group_vms, vms, groups)


def _groups(columns: memoryview, place: int) -> Iterator[memoryview]:
    while place < len(columns):
        if place + _SIZE.size > len(columns):
            raise ValueError("a part of the VMs' measurements is incomplete")
        size = _SIZE.unpack_from(columns, place)[0]
        place += _SIZE.size
        if place + size > len(columns):
            raise ValueError("a part of the VMs' measurements is incomplete")
        yield columns[place : place + size]
        place += size


def check(columns: bytes, rows: int) -> None:
    """Check that a chunk can be read. Raises ValueError."""
    chunk = _opened(columns, rows)
    for number in range(len(chunk.groups)):
        chunk.steps_of_group(number)


def unpacked(columns: bytes, rows: int) -> tuple[NDArray[np.int64], Whole]:
    """A chunk's moments, and (VMs, quantities, rows) as whole numbers of their steps. Raises ValueError."""
    chunk = _opened(columns, rows)
    steps = [chunk.steps_of_group(number) for number in range(len(chunk.groups))]
    return chunk.moments, np.concatenate(steps) if steps else np.zeros((0, chunk.quantities, rows), dtype=np.int32)


def between(columns: bytes, rows: int, from_ns: int, to_ns: int) -> VmChunk:
    """Return the part of a chunk between two times, both included. Raises ValueError."""
    moments, by_vm = unpacked(columns, rows)
    part = VmChunk()
    for row, moment in enumerate(moments.tolist()):
        if from_ns <= moment <= to_ns:
            part.add_row(moment, np.ascontiguousarray(by_vm[:, :, row].T))
    return part


def of_vm(columns: bytes, rows: int, vm: VmId) -> tuple[NDArray[np.int64], NDArray[np.float64]]:
    """Return the times and values of one VM. Unknown values are NaN. Raises ValueError."""
    chunk = _opened(columns, rows)
    figures = np.full((len(QUANTITIES), rows), np.nan)
    if 0 <= vm < chunk.vms:
        steps = chunk.steps_of_group(vm // chunk.group_vms)[vm % chunk.group_vms]
        known = min(chunk.quantities, len(QUANTITIES))
        sizes = np.array([step for _, step in QUANTITIES[:known]])
        figures[:known] = steps[:known] * sizes[:, None]
        figures[OWNER] = np.where(figures[OWNER] > 0, figures[OWNER] - 1, np.nan)
    return chunk.moments, figures


def memory_on(columns: bytes, rows: int, node: NodeId) -> tuple[NDArray[np.int64], dict[VmId, NDArray[np.float64]]]:
    """Return the times at which the owners are known, and the bytes of each VM on a node then. Raises ValueError."""
    moments, by_vm = unpacked(columns, rows)
    if by_vm.shape[1] <= OWNER:
        return moments[:0], {}
    known = by_vm[:, OWNER].any(axis=0) | ~by_vm[:, _MEMORY].any(axis=0)
    steps = np.where(by_vm[:, OWNER] == node + 1, by_vm[:, _MEMORY], 0)[:, known]
    return moments[known], {VmId(vm): steps[vm] * float(MIB) for vm in np.flatnonzero(steps.any(axis=1)).tolist()}


def figures_of(parts: Iterable[tuple[NDArray[np.int64], NDArray[np.float64]]]) -> VmFigures:
    """Return the values of several chunks as one history."""
    kept = [part for part in parts if len(part[0])]
    if not kept:
        nothing = np.zeros(0)
        return VmFigures(np.zeros(0, dtype=np.int64), *(nothing for _ in QUANTITIES))
    moments, order = np.unique(np.concatenate([moments for moments, _ in kept]), return_index=True)
    figures = np.concatenate([columns for _, columns in kept], axis=1)[:, order]
    return VmFigures(moments, *figures)
