"""The loads of a recording over time, as columns for graphs."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from operator import attrgetter

import msgspec
import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.exchange.recording.live_readings import LoadColumn
from hvgui.exchange.recording.load_encoding import Matrix, places
from hvgui.exchange.recording.samples import (
    NODE_CPU,
    NODE_FREE,
    NODE_GUEST_MEMORY,
    NODE_PRECISION,
    NODE_RECEIVED,
    NODE_SENT,
    TOTAL_PRECISION,
    VM_ASSIGNED,
    VM_CPU,
    VM_DEMAND,
    VM_DISK,
    VM_IOPS,
    VM_PRECISION,
    Sample,
    averaged,
)


class LoadHistory(msgspec.Struct, frozen=True, eq=False):
    """The loads of nodes, volumes and all VMs together. NaN: unknown. A gap is a row of NaN.

    A row is a reading, or the average of the span that begins at its time.
    """

    time_ms: NDArray[np.int64]
    node_cpu_share: dict[str, LoadColumn]
    node_free_bytes: dict[str, LoadColumn]
    node_sent_bytes_per_second: dict[str, LoadColumn]
    node_received_bytes_per_second: dict[str, LoadColumn]
    node_assigned_bytes: dict[str, LoadColumn]
    """The memory of each node's VMs."""
    volume_free_bytes: dict[str, LoadColumn]
    total_cpu_share: LoadColumn
    """The sum of the VMs' shares of their own processors. All totals are unknown while a silent node has VMs."""
    total_assigned_bytes: LoadColumn
    total_demand_bytes: LoadColumn
    total_disk_bytes_per_second: LoadColumn
    total_iops: LoadColumn


class VmLoadHistory(msgspec.Struct, frozen=True, eq=False):
    """The loads of some VMs by their IDs, with rows as in `LoadHistory`."""

    time_ms: NDArray[np.int64]
    vm_cpu_share: dict[str, LoadColumn]
    vm_assigned_bytes: dict[str, LoadColumn]
    vm_demand_bytes: dict[str, LoadColumn]
    vm_disk_bytes_per_second: dict[str, LoadColumn]
    vm_iops: dict[str, LoadColumn]
    node: dict[str, tuple[str, ...]]
    """The owner in each row. Empty: unknown."""


class NodeMemoryHistory(msgspec.Struct, frozen=True, eq=False):
    """The memory of each VM that has had some on a node, with rows as in `LoadHistory`."""

    time_ms: NDArray[np.int64]
    vm_assigned_bytes: dict[str, LoadColumn]
    """0 while the VM was elsewhere. NaN while the node didn't answer."""


def graph_rows(samples: Iterable[Sample], gaps: Sequence[tuple[int, int]], max_rows: int) -> list[Sample]:
    """Return at most `max_rows` samples, with an empty one wherever the time between two is part of a gap."""
    measured = list(samples)
    rows = list(_with_gap_markers(measured, gaps))
    if len(rows) <= max_rows:
        return rows
    first_ms = measured[0].time_ms
    span_ms = measured[-1].time_ms - first_ms
    # An empty row stands for at least one step without samples, so it doesn't add to their number.
    step_ms = span_ms // max(1, max_rows) + 1
    return list(_with_gap_markers(list(averaged(measured, step_ms, first_ms)), gaps))


def _with_gap_markers(samples: Sequence[Sample], gaps: Sequence[tuple[int, int]]) -> Iterator[Sample]:
    gaps_ahead = list(reversed(gaps))
    for index, sample in enumerate(samples):
        yield sample
        end_ms = sample.time_ms + max(1, sample.span_ms)
        while gaps_ahead and gaps_ahead[-1][1] <= end_ms:
            gaps_ahead.pop()
        if gaps_ahead and index + 1 < len(samples):
            gap_start_ms = max(end_ms, gaps_ahead[-1][0])
            if gap_start_ms < samples[index + 1].time_ms:
                yield _empty_sample(gap_start_ms)


def _empty_sample(time_ms: int) -> Sample:
    nodes = np.empty((NODE_PRECISION.rows, 0), np.float32)
    volumes = np.empty((1, 0), np.float32)
    vms = np.empty((VM_PRECISION.rows, 0), np.float32)
    totals = np.full((TOTAL_PRECISION.rows, 1), np.nan, np.float32)
    return Sample(time_ms, 0, (), nodes, (), volumes, totals, (), vms, ())


def with_only(vm_ids: Sequence[str], samples: Iterable[Sample]) -> Iterator[Sample]:
    """Yield the samples without other VMs."""
    all_vms: tuple[str, ...] = ()
    selected_vms: tuple[str, ...] = ()
    columns: list[int] = []
    for sample in samples:
        if sample.vms is not all_vms:
            all_vms = sample.vms
            columns = [place for place in places(vm_ids, sample.vms).tolist() if place >= 0]
            selected_vms = tuple(all_vms[place] for place in columns)
        owners = tuple(sample.owners[place] for place in columns)
        yield replace(sample, vms=selected_vms, vm_loads=sample.vm_loads[:, columns], owners=owners)


def with_vms_on(node: str, samples: Iterable[Sample]) -> Iterator[Sample]:
    """Yield the samples without the VMs that were on other nodes at that time."""
    for (vms, owners), group in groupby(samples, attrgetter("vms", "owners")):
        vms_on_node = [vm for vm, owner in zip(vms, owners, strict=True) if owner.casefold() == node.casefold()]
        yield from with_only(vms_on_node, group)


def columns_of(
    rows: Sequence[tuple[tuple[str, ...], Matrix]], kinds: int, names: Iterable[str] | None = None
) -> list[dict[str, LoadColumn]]:
    """Turn rows of (names, loads) into a column for each name, for each kind of load. `names` defaults to all."""
    if names is None:
        distinct_lists = dict.fromkeys(listed for listed, _ in rows)
        names = (name for listed in distinct_lists for name in listed)
    wanted = tuple(dict.fromkeys(names))
    # Whatever isn't wanted goes to an extra place at the end.
    table = np.full((kinds, len(wanted) + 1, len(rows)), np.nan, np.float32)
    last_names: tuple[str, ...] = ()
    columns = places(last_names, wanted)
    for row, (listed, loads) in enumerate(rows):
        if listed is not last_names and listed != last_names:
            last_names = listed
            columns = places(listed, wanted)
        table[:, columns, row] = loads
    return [dict(zip(wanted, kind[:-1], strict=True)) for kind in table]


def load_history_of(samples: Sequence[Sample]) -> LoadHistory:
    """Return the columns of nodes, volumes and totals."""
    nodes = columns_of([(sample.nodes, sample.node_loads) for sample in samples], NODE_PRECISION.rows)
    (volumes,) = columns_of([(sample.volumes, sample.free_bytes) for sample in samples], 1)
    totals = columns_of([(("",), sample.totals) for sample in samples], TOTAL_PRECISION.rows, ("",))
    return LoadHistory(
        np.array([sample.time_ms for sample in samples], np.int64),
        nodes[NODE_CPU],
        nodes[NODE_FREE],
        nodes[NODE_SENT],
        nodes[NODE_RECEIVED],
        nodes[NODE_GUEST_MEMORY],
        volumes,
        *(totals[kind][""] for kind in (VM_CPU, VM_ASSIGNED, VM_DEMAND, VM_DISK, VM_IOPS)),
    )


def vm_load_history_of(vm_ids: Sequence[str], samples: Sequence[Sample]) -> VmLoadHistory:
    """Return the columns of some VMs."""
    loads = columns_of([(sample.vms, sample.vm_loads) for sample in samples], VM_PRECISION.rows, vm_ids)
    owners = [dict(zip(sample.vms, sample.owners, strict=True)) for sample in samples]
    return VmLoadHistory(
        np.array([sample.time_ms for sample in samples], np.int64),
        loads[VM_CPU],
        loads[VM_ASSIGNED],
        loads[VM_DEMAND],
        loads[VM_DISK],
        loads[VM_IOPS],
        {vm: tuple(row.get(vm, "") for row in owners) for vm in vm_ids},
    )


def node_memory_history_of(node: str, samples: Sequence[Sample]) -> NodeMemoryHistory:
    """Return the columns of samples that only have the VMs of this node."""
    history = load_history_of(samples)
    # A silent node's VMs are recorded with their last known memory. Only the node's own sum is unknown then.
    is_measured = np.zeros(len(samples), np.bool_)
    for name, total_bytes in history.node_assigned_bytes.items():
        if name.casefold() == node.casefold():
            is_measured |= np.isfinite(total_bytes)
    loads = columns_of([(sample.vms, sample.vm_loads) for sample in samples], VM_PRECISION.rows)
    by_vm: dict[str, LoadColumn] = {}
    for vm, column in loads[VM_ASSIGNED].items():
        if (column > 0).any():
            by_vm[vm] = np.nan_to_num(column)
            by_vm[vm][~is_measured] = np.nan
    return NodeMemoryHistory(history.time_ms, by_vm)
