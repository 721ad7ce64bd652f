"""Disk access of all guests: what they need, what SANs and paths allow, latency, and growth of differencing disks.

Disks serve their queues first come, first served, so under contention every guest gets the same share of its demand.
The time of one operation is L = base / (1 - u), the mean time in an M/M/1 queue at utilization u (Kleinrock, *Queueing
Systems*, vol. 1, 3.2). It is capped at the point where a real queue is full and its initiators are throttled. Only
the guests count in u. The wait behind jobs is added to it, and comes from `job_queues`.

A differencing disk grows when its guest replaces data of the parent. The writes go anywhere into the hot part of that
data (`cluster.records.storage`), a write touches one block, and the first one into a block takes the whole block of the
file. Of N blocks n writes leave N exp(-n / N) untouched: the chance that one stays so is (1 - 1/N)^n (the saturation of
`dirty_pages.unique_random`, in blocks). So the file grows fast at first and then ever more slowly, and rewriting never
makes it larger than the hot part.
"""

from functools import cached_property

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.storage import BLOCK_BYTES, VirtualDisk
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.portable_math import expm1

Column = NDArray[np.float64]
Rows = NDArray[np.int64]

NO_WAY = 0
DIRECT = 1
REDIRECTED = 2
"""Values of `StorageLayout.way`."""
MAX_UTILISATION = 0.98
"""At this utilisation latency stops rising: fifty times the base."""


class StorageLayout(msgspec.Struct, frozen=True, eq=False, dict=True):
    """Which guest uses which LUN. Each entry is one VM's share on one LUN: of its own disks, or of its shared ones."""

    vm: Rows
    lun: Rows
    share: Column
    """The share of the VM's operations that go there. Operations on nodes' local disks have no entry."""
    is_shared: NDArray[np.bool_]
    """Whether the entry stands for disks that several VMs share."""
    bytes_per_io: Column
    """By VM."""
    san: Rows
    """By LUN."""
    volume: Rows
    """By LUN: the volume that it carries, or -1."""
    coordinator: Rows
    """By LUN: the node that serves redirected I/O."""
    way: NDArray[np.int8]
    """By node and LUN: NO_WAY, DIRECT or REDIRECTED."""
    shared_way: NDArray[np.int8]
    """By node and LUN: the way to a shared disk."""
    path_bytes_per_second: Column
    """By node and SAN, flat."""
    san_bytes_per_second: Column
    san_iops: Column
    san_latency_seconds: Column
    is_redirected: bool
    """Whether there is any REDIRECTED at all."""
    disks: dict[VmId, tuple[VirtualDisk, ...]] = {}
    """The disks that the entries stand for."""
    is_direct: bool = False
    """Whether every node has DIRECT access to the LUN of every entry."""

    # Cached, because they are needed in every second in which a VM is being saved.

    @cached_property
    def san_of_entries(self) -> Rows:
        """Return the SAN of each entry."""
        return self.san[self.lun]

    @cached_property
    def bytes_per_io_of_entries(self) -> Column:
        """Return the size of an operation for each entry."""
        return self.bytes_per_io[self.vm]

    @cached_property
    def direct_ways(self) -> Rows:
        """Return DIRECT for each entry."""
        return np.full(len(self.vm), DIRECT, dtype=np.int64)

    @cached_property
    def san_of_paths(self) -> Rows:
        """Return the SAN to which each path leads."""
        return np.arange(len(self.path_bytes_per_second)) % len(self.san_iops)


class Wanted(msgspec.Struct, frozen=True, eq=False):
    """The guests' disk demand at one moment, by entry of a `StorageLayout`."""

    iops: Column
    bytes_per_second: Column
    node: Rows
    """The node that the guest is on."""
    way: Rows
    path: Rows
    """The index in `path_bytes_per_second` of the path that serves it: its own node's, or the coordinator's."""


class Served(msgspec.Struct, frozen=True, eq=False):
    """The disk throughput that the guests get, and the utilization of the storage."""

    part: Column
    """By entry: the share of the demand that is served, 0..1."""
    utilisation: Column
    """By SAN, 0..1."""


def wanted(layout: StorageLayout, vm_iops: Column, owner: Rows) -> Wanted:
    """Return what the guests need, given the operations per second and the owner of each."""
    node = owner[layout.vm]
    iops = vm_iops[layout.vm] * layout.share
    if layout.is_direct:
        way, server = layout.direct_ways, node
    else:
        way = layout.way[node, layout.lun].astype(np.int64)
        if layout.shared_way is not layout.way:
            way = np.where(layout.is_shared, layout.shared_way[node, layout.lun], way)
        iops = np.where(way == NO_WAY, 0.0, iops)
        server = np.where(way == REDIRECTED, layout.coordinator[layout.lun], node)
    path = server * len(layout.san_iops) + layout.san_of_entries
    return Wanted(iops, iops * layout.bytes_per_io_of_entries, node, way, path)


def serve(
    layout: StorageLayout, want: Wanted, taken_on_paths: Column, taken_on_sans: Column, network_part: Column
) -> Served:
    """Return what the guests get when SANs and paths are shared.

    `taken_on_...` is the current traffic of saved states and new disks (bytes per second). `network_part` is, by entry,
    the share of redirected I/O that the cluster network can carry (1 for other entries).
    """
    sans = len(layout.san_iops)
    san = layout.san_of_entries
    moving = want.bytes_per_second * network_part
    on_path = summed(want.path, moving, len(layout.path_bytes_per_second))
    path_part = _served_share(layout.path_bytes_per_second - taken_on_paths, on_path)
    part = network_part * path_part[want.path]
    on_san = summed(san, want.bytes_per_second * part, sans)
    operations = summed(san, want.iops * part, sans)
    san_part = np.minimum(
        _served_share(layout.san_bytes_per_second - taken_on_sans, on_san), _served_share(layout.san_iops, operations)
    )
    part = part * san_part[san]
    with np.errstate(divide="ignore", invalid="ignore"):
        by_bytes = (on_san * san_part + taken_on_sans) / layout.san_bytes_per_second
        by_operations = operations * san_part / layout.san_iops
    by_either = np.maximum(by_bytes, by_operations)
    # A SAN that is down has NaN, which `fmax` turns into 0.
    demanded_share = np.fmax(by_either, 0.0)
    utilisation = np.minimum(demanded_share, 1.0)
    return Served(np.where(want.way == NO_WAY, 0.0, part), utilisation)


def latency_seconds(base_seconds: Column | float, utilisation: Column | float) -> Column:
    """Return how long one operation takes."""
    return np.asarray(base_seconds / (1.0 - np.minimum(utilisation, MAX_UTILISATION)), dtype=np.float64)


def summed(rows: Rows, figures: Column, size: int) -> Column:
    """Return an array of `size` sums: each figure is added at the index that `rows` has for it."""
    return np.bincount(rows, weights=figures, minlength=size).astype(np.float64, copy=False)


def _served_share(capacity: Column, wanted_there: Column) -> Column:
    """Return the share of the demand that a capacity allows."""
    left = np.maximum(capacity, 0.0)
    part: Column = np.divide(left, wanted_there, out=np.ones(len(left)), where=wanted_there > left)
    return part


def differencing_growth_bytes(rewritten_bytes: float, hot_bytes: float, writes: float) -> float:
    """Return how much a file grows when it already contains `rewritten_bytes` of the frequently written data."""
    left = hot_bytes - rewritten_bytes
    if left <= 0.0 or writes <= 0.0:
        return 0.0
    return -left * expm1(-writes * BLOCK_BYTES / hot_bytes)
