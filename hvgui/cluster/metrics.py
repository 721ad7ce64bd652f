"""Performance data of a cluster, for graphs and the lab's history."""

from __future__ import annotations

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.disk_activity import DiskActivity
from hvgui.cluster.ids import TaskId, VmId
from hvgui.cluster.tasks import MemoryPass, Phase

Column = NDArray[np.float64]


def _nothing() -> Column:
    return np.zeros(0)


class MetricsSample(msgspec.Struct, frozen=True, eq=False):
    """The performance data of one simulated second. Row i of a `node_` column belongs to the node with ID i, and so on
    for `vm_`, `lun_` and `volume_`. The last two are empty unless they were requested."""

    time_ns: int
    node_cpu_share: Column
    """Delivered processor time as a share of the node's logical processors, 0..1, the parent's overhead included."""
    node_memory_bytes: Column
    """Occupied physical memory, root reserve included."""
    node_sent_bytes_per_second: Column
    node_received_bytes_per_second: Column
    vm_cpu_share: Column
    """Delivered processor time as a share of the VM's virtual processors, 0..1."""
    vm_cpu_wanted_share: Column
    vm_memory_bytes: Column
    """Assigned memory."""
    vm_memory_demand_bytes: Column
    vm_memory_target_bytes: Column = msgspec.field(default_factory=_nothing)
    """The memory that dynamic memory would assign for the demand. For other VMs, their current memory."""
    vm_memory_balloon_bytes: Column = msgspec.field(default_factory=_nothing)
    """Memory that the guest has seen since its start and has released again."""
    node_overhead_share: Column = msgspec.field(default_factory=_nothing)
    """Part of `node_cpu_share` that address translation and the emulation of devices take."""
    node_shadow_bytes: Column = msgspec.field(default_factory=_nothing)
    """Part of `node_memory_bytes` that shadow page tables take, where there is no SLAT."""
    link_sent_bytes_per_second: Column = msgspec.field(default_factory=_nothing)
    """By link, in the order of their keys (node, network): migrations, streams, redirected I/O and, on a node's first
    client network, its guests' other traffic.
    """
    link_received_bytes_per_second: Column = msgspec.field(default_factory=_nothing)
    vm_iops: Column = msgspec.field(default_factory=_nothing)
    """Disk operations served per second."""
    vm_iops_wanted: Column = msgspec.field(default_factory=_nothing)
    lun_iops: Column = msgspec.field(default_factory=_nothing)
    lun_bytes_per_second: Column = msgspec.field(default_factory=_nothing)
    lun_latency_seconds: Column = msgspec.field(default_factory=_nothing)
    """How long an operation takes on the SAN itself. 0 if no node can access the LUN."""
    volume_direct_bytes_per_second: Column = msgspec.field(default_factory=_nothing)
    volume_redirected_bytes_per_second: Column = msgspec.field(default_factory=_nothing)
    """What goes over the cluster network through the coordinator."""
    volume_iops: Column = msgspec.field(default_factory=_nothing)
    volume_latency_seconds: Column = msgspec.field(default_factory=_nothing)
    """The mean of all operations, including the detour of redirected ones."""
    volume_free_bytes: Column = msgspec.field(default_factory=_nothing)
    vm_owner_node: Column = msgspec.field(default_factory=_nothing)
    """The ID of the node that owns the VM, and so holds its assigned memory."""
    disks: DiskActivity | None = None
    """What each disk of each VM reads and writes."""
    vm_copy_bytes_per_second: Column = msgspec.field(default_factory=_nothing)
    """What the import, the copy or the creation of a VM reads and writes. It isn't part of `lun_bytes_per_second`."""


class MigrationProgress(msgspec.Struct, frozen=True):
    """The progress of a migration at one moment."""

    task: TaskId
    time_ns: int
    phase: Phase
    pass_number: int
    pass_sent_bytes: int
    """Sent in this pass so far."""
    rest_bytes: int
    """Still to be sent in this pass."""
    sent_bytes: int
    """The total sent so far."""
    dirty_bytes_per_second: float
    link_bytes_per_second: float
    seconds_left_low: float | None = None
    """The remaining time as a range. None if it is unknown or the migration doesn't finish by itself."""
    seconds_left_high: float | None = None
    remaining_memory_bytes: int = 0
    """The guest's memory that hasn't reached the target yet, or has changed since it did."""
    pass_memory_bytes: int = 0
    """The guest's memory that this pass has to copy."""
    threshold_bytes: int = 0
    """The VM is paused after a pass that leaves less memory than this."""
    passes: tuple[MemoryPass, ...] = ()
    """The finished passes."""


class StreamProgress(msgspec.Struct, frozen=True):
    """The state of a video stream at one moment."""

    vm: VmId
    time_ns: int
    buffer_seconds: float
    """What the player has left to show; 0 while it stalls."""
    stalled: bool
    stalls: int
    """Stalls since the stream began."""
    stall_seconds: float
    """Their total length, including the current one."""
