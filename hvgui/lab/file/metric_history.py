"""Reads the performance history for graphs from a lab file, and thins it out as it ages.

Old rows, of nodes and of VMs, are replaced by means over longer intervals, each stamped with the end of its interval.
This is done one chunk at a time while the lab runs. It also applies to old data that a lab still has at one-minute
intervals.
"""

import logging
import sqlite3
from collections.abc import Callable, Iterator
from typing import Literal, NamedTuple

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.file import metric_chunks
from hvgui.lab.file.branches import Line
from hvgui.lab.messages.frames import FigureHistory, MemoryByVm, VmFigures

Table = Literal["sample", "vm_sample"]
_log = logging.getLogger(__name__)

_DAY_NS = 86_400 * NANOSECONDS
_MIN_ROWS = 16
"""Fewer rows aren't worth a chunk: slowly changing values only compress well next to similar ones."""
THINNED_EVERY_NS = 4 * 3_600 * NANOSECONDS
"""In lab time. In a shorter interval, not enough rows become old enough to fill a chunk."""

Columns = tuple[NDArray[np.int64], tuple[NDArray[np.float64], ...]]
"""The times of the rows, and their values in blocks whose first axis is the row."""


class PackedMetrics(msgspec.Struct, frozen=True):
    """Compressed data from the file, and which part of it is needed."""

    columns: bytes
    rows: int
    from_ns: int
    to_ns: int


def packed_between(
    connection: sqlite3.Connection, line: Line, from_ns: int, to_ns: int, table: Table = "sample"
) -> list[PackedMetrics]:
    """Return the compressed data between two times, oldest first."""
    chunks: list[PackedMetrics] = []
    for segment in reversed(line):
        is_first = segment is line[-1]
        first_ns = max(from_ns, 0 if is_first else segment.start_ns + 1)
        last_ns = min(to_ns, segment.until_ns)
        rows = connection.execute(
            f"SELECT columns, rows FROM {table}"  # noqa: S608 - one of two names of ours
            " WHERE branch = ? AND end_ns >= ? AND start_ns <= ? ORDER BY start_ns, step_seconds",
            (segment.branch, first_ns, last_ns),
        )
        chunks += [PackedMetrics(columns, int(count), first_ns, last_ns) for columns, count in rows]
    return chunks


def read_node_metrics(packed: list[PackedMetrics]) -> FigureHistory:
    """Return the data of all nodes. Damaged parts are left out and logged."""
    return metric_chunks.join_node_chunks(_node_values(packed))


def _node_values(packed: list[PackedMetrics]) -> Iterator[metric_chunks.NodeChunkValues]:
    for chunk in packed:
        try:
            yield metric_chunks.unpack_node_chunk(chunk.columns, chunk.rows).between(chunk.from_ns, chunk.to_ns)
        except ValueError as error:
            _log.warning("a block of performance data was skipped: %s", error)


def read_vm_metrics(packed: list[PackedMetrics], vm: VmId) -> VmFigures:
    """Return the data of one VM. Damaged parts are left out and logged."""
    return metric_chunks.join_vm_chunks(_vm_values(packed, vm))


def _vm_values(packed: list[PackedMetrics], vm: VmId) -> Iterator[tuple[NDArray[np.int64], NDArray[np.float64]]]:
    for chunk in packed:
        try:
            moments, figures = metric_chunks.values_of_vm(chunk.columns, chunk.rows, vm)
        except ValueError as error:
            _log.warning("a block of VM performance data was skipped: %s", error)
            continue
        wanted = (moments >= chunk.from_ns) & (moments <= chunk.to_ns)
        yield moments[wanted], figures[:, wanted]


def read_memory_by_vm(packed: list[PackedMetrics], node: NodeId) -> MemoryByVm:
    """Return the memory of each VM on a node. Damaged parts are left out and logged."""
    parts = []
    for chunk in packed:
        try:
            moments, by_vm = metric_chunks.vm_memory_on_node(chunk.columns, chunk.rows, node)
        except ValueError as error:
            _log.warning("a block of VM performance data was skipped: %s", error)
            continue
        wanted = (moments >= chunk.from_ns) & (moments <= chunk.to_ns)
        parts.append((moments[wanted], {vm: values[wanted] for vm, values in by_vm.items()}))
    times_ns = np.unique(np.concatenate([np.zeros(0, dtype=np.int64), *(moments for moments, _ in parts)]))
    column_of_vm = {vm: column for column, vm in enumerate(sorted({vm for _, by_vm in parts for vm in by_vm}))}
    assigned = np.zeros((len(times_ns), len(column_of_vm)))
    for moments, by_vm in parts:
        rows = np.searchsorted(times_ns, moments)
        for vm, values in by_vm.items():
            assigned[rows, column_of_vm[vm]] = values
    return MemoryByVm(times_ns / float(NANOSECONDS), tuple(column_of_vm), assigned)


# Thinning


class ThinningLevel(NamedTuple):
    """Rows that are `step_seconds` apart become rows that are `then_seconds` apart once they are `age_ns` old."""

    step_seconds: int
    age_ns: int
    then_seconds: int


LEVELS = (
    ThinningLevel(metric_chunks.COARSE_SECONDS, _DAY_NS, 900),
    ThinningLevel(900, 7 * _DAY_NS, 7_200),
    ThinningLevel(7_200, 60 * _DAY_NS, 43_200),
)
"""The rows of the last level, two per day, are kept forever."""


def spacing_seconds(age_ns: int) -> int:
    """Return the interval between values of this age."""
    seconds = metric_chunks.COARSE_SECONDS
    for level in LEVELS:
        if age_ns > level.age_ns:
            seconds = level.then_seconds
    return seconds


def thin_metrics(connection: sqlite3.Connection, begin: Callable[[], None], branch: int, now_ns: int) -> Iterator[bool]:
    """Reduce the old data of a branch step by step.

    Each step yields True. `begin` starts a transaction, and the caller commits it.
    """
    for level in LEVELS:
        for table in ("sample", "vm_sample"):
            while starts := _chunks_to_thin(connection, table, branch, level, now_ns):
                yield from _replace_by_means(connection, begin, table, branch, level, starts)


def _chunks_to_thin(
    connection: sqlite3.Connection, table: Table, branch: int, level: ThinningLevel, now_ns: int
) -> list[int]:
    """Return the start times of the oldest chunks that together fill a chunk of the next level.

    Empty if there aren't enough yet.
    """
    rows = connection.execute(
        f"SELECT start_ns, end_ns FROM {table}"  # noqa: S608 - one of two names of ours
        " WHERE branch = ? AND step_seconds = ? AND end_ns < ? ORDER BY start_ns",
        (branch, level.step_seconds, now_ns - level.age_ns),
    ).fetchall()
    starts: list[int] = []
    for start_ns, end_ns in rows:
        starts.append(int(start_ns))
        if end_ns - starts[0] >= (_MIN_ROWS * level.then_seconds - level.step_seconds) * NANOSECONDS:
            return starts
    return []


def _replace_by_means(
    connection: sqlite3.Connection,
    begin: Callable[[], None],
    table: Table,
    branch: int,
    level: ThinningLevel,
    starts: list[int],
) -> Iterator[bool]:
    read_columns = _node_columns if table == "sample" else _vm_columns
    means = _Means(level.then_seconds * NANOSECONDS)
    for start_ns in starts:
        row = connection.execute(
            f"SELECT columns, rows FROM {table} WHERE branch = ? AND step_seconds = ? AND start_ns = ?",  # noqa: S608
            (branch, level.step_seconds, start_ns),
        ).fetchone()
        try:
            means.add(*read_columns(*row))
        except ValueError as error:
            _log.warning("a block of performance data was lost: %s", error)
        yield True
    begin()
    connection.executemany(
        f"DELETE FROM {table} WHERE branch = ? AND step_seconds = ? AND start_ns = ?",  # noqa: S608 - ours, likewise
        ((branch, level.step_seconds, start_ns) for start_ns in starts),
    )
    chunks = means.node_chunks() if table == "sample" else means.vm_chunks()
    for chunk in chunks:
        connection.execute(
            f"INSERT OR REPLACE INTO {table} VALUES (?, ?, ?, ?, ?, ?)",  # noqa: S608 - ours, likewise
            (branch, level.then_seconds, chunk.start_ns, chunk.end_ns, len(chunk), chunk.packed()),
        )
    yield True


def _node_columns(columns: bytes, rows: int) -> Columns:
    chunk = metric_chunks.unpack_node_chunk(columns, rows)
    blocks = (chunk.nodes, chunk.vms, *chunk.more)
    return chunk.time_ns, tuple(block.swapaxes(0, 1).astype(np.float64) for block in blocks)


def _vm_columns(columns: bytes, rows: int) -> Columns:
    moments, steps = metric_chunks.unpack_vm_chunk(columns, rows)
    vms, quantities, _ = steps.shape
    figures = np.full((rows, max(quantities, len(metric_chunks.QUANTITIES)), vms), np.nan)
    figures[:, :quantities] = steps.transpose(2, 1, 0)
    return moments, (figures,)


class _Interval:
    """The running sum of an interval's rows, and how often each value was known."""

    def __init__(self, number: int) -> None:
        self.number = number
        self.end_ns = 0
        self._sums: list[NDArray[np.float64]] = []
        self._known: list[NDArray[np.float64]] = []
        self.last_row: list[NDArray[np.float64]] = []

    def add(self, end_ns: int, blocks: tuple[NDArray[np.float64], ...]) -> None:
        self.end_ns = end_ns
        self.last_row = [block[-1].copy() for block in blocks]
        sums = [np.nansum(block, axis=0) for block in blocks]
        known = [(~np.isnan(block)).sum(axis=0).astype(np.float64) for block in blocks]
        if self._sums:
            sums = [_padded_sum(old, new) for old, new in zip(self._sums, sums, strict=True)]
            known = [_padded_sum(old, new) for old, new in zip(self._known, known, strict=True)]
        self._sums = sums
        self._known = known

    def means(self) -> list[NDArray[np.float64]]:
        """Return the means, with NaN where no value was known."""
        return [
            np.divide(total, known, out=np.full(total.shape, np.nan), where=known > 0)
            for total, known in zip(self._sums, self._known, strict=True)
        ]


def _padded_sum(first: NDArray[np.float64], second: NDArray[np.float64]) -> NDArray[np.float64]:
    """Add two blocks. Servers, VMs and quantities that are in only one of them keep their values."""
    size = tuple(max(sides) for sides in zip(first.shape, second.shape, strict=True))
    total = np.zeros(size)
    for block in (first, second):
        total[tuple(slice(0, side) for side in block.shape)] += block
    return total


class _Means:
    """Gathers rows, oldest first, as means over intervals that end at whole multiples of the step."""

    def __init__(self, step_ns: int) -> None:
        self._step_ns = step_ns
        self._intervals: list[_Interval] = []

    def add(self, moments: NDArray[np.int64], blocks: tuple[NDArray[np.float64], ...]) -> None:
        numbers = (moments - 1) // self._step_ns
        starts = np.flatnonzero(np.diff(numbers, prepend=numbers[0] - 1)).tolist()
        for start, end in zip(starts, [*starts[1:], len(moments)], strict=True):
            if not self._intervals or self._intervals[-1].number != numbers[start]:
                self._intervals.append(_Interval(int(numbers[start])))
            self._intervals[-1].add(int(moments[end - 1]), tuple(block[start:end] for block in blocks))

    def node_chunks(self) -> Iterator[metric_chunks.NodeChunk]:
        """Yield the means as chunks of the table `sample`."""
        chunk = metric_chunks.NodeChunk()
        for interval in self._intervals:
            nodes, vms, *more = (means.astype("<f4") for means in interval.means())
            chunk.add_row(interval.end_ns, nodes, vms, more)
            if chunk.is_full:
                yield chunk
                chunk = metric_chunks.NodeChunk()
        if chunk:
            yield chunk

    def vm_chunks(self) -> Iterator[metric_chunks.VmChunk]:
        """Yield the means as chunks of the table `vm_sample`."""
        chunk = metric_chunks.VmChunk()
        for interval in self._intervals:
            means = interval.means()[0]
            owners = interval.last_row[0][metric_chunks.OWNER]
            # Owners can't be averaged. The row is stamped with the interval's end, so it has the owners at that time.
            means[metric_chunks.OWNER] = np.pad(owners, (0, means.shape[1] - len(owners)))
            chunk.add_row(interval.end_ns, np.rint(np.nan_to_num(means)).astype(np.int32))
            if chunk.is_full:
                yield chunk
                chunk = metric_chunks.VmChunk()
        if chunk:
            yield chunk
