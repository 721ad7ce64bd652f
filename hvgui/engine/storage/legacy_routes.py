"""The flows of storage jobs up to hvgui 0.11, for replays of its commands: see `jobs_have_short_routes`.

A flow had at most two links, a clone sent each byte twice to its destination, and work on a node's own drive only
waited for a timer. Later commands rely on when such jobs ended. Nothing here may change.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from math import inf
from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.measurements.copy_speeds import (
    ASSUMED_DRIVE_BYTES_PER_SECOND,
    copy_speed_on_drives,
    job_bytes_per_second,
    san_of,
)
from hvgui.cluster.rules.measurements.timed_jobs import TimedPace
from hvgui.cluster.rules.storage.offloading import NO_OFFLOAD, Offload, copying_offload
from hvgui.cluster.rules.storage.storage_access import (
    Access,
    max_bytes_per_second,
    path_bytes_per_second,
    volume_access,
)
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.engine.physics.bandwidth import FlowLinks
from hvgui.engine.state.record_updates import home_of
from hvgui.engine.storage.io import network_rows, san_rows
from hvgui.engine.storage.routes import End, FlowPlan, Transfer

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_TIMED_SHARE = 0.25
"""What a timed job took at most of its destination. Our own choice."""


class LegacyWriting(NamedTuple):
    """The writing of one file. Only a storage migration has an end that is read."""

    read: End | None
    written: End
    network: NetworkId | None
    offload: Offload
    pace: TimedPace | None
    times_sent: float
    most_rate: float

    @property
    def _transfer(self) -> Transfer:
        return Transfer(self.read, self.written)

    def flow_plan(self, world: World) -> FlowPlan | None:
        """Return the file's flow. None: it waits for a timer."""
        cluster = world.cluster
        offload = self._paced_offload(cluster)
        links = self._links(world, offload)
        if links is None:
            return None
        files = self._transfer.files
        as_earlier = job_bytes_per_second(cluster, files) * self.times_sent if self.pace is None else inf
        with_latency = max_bytes_per_second(cluster, files)
        cap = min(self.most_rate, self._max_of_move(cluster), with_latency, as_earlier, offload.max_bytes_per_second)
        return FlowPlan(links, cap, offload.gain / self.times_sent)

    def timer_bytes_per_second(self, cluster: Cluster) -> float:
        """Return how fast the file gets done without a flow."""
        if self.most_rate < inf:
            return self.most_rate
        copy_speed = copy_speed_on_drives(cluster, self._transfer.files)
        drive_speed = ASSUMED_DRIVE_BYTES_PER_SECOND if copy_speed is None else copy_speed * self.times_sent
        return self._paced_offload(cluster).local_bytes_per_second(drive_speed) / self.times_sent

    def _paced_offload(self, cluster: Cluster) -> Offload:
        if self.pace is None:
            return self.offload
        san = san_of(cluster, self.written.file)
        bytes_per_second = self.pace.usual * self.times_sent
        traffic = min(bytes_per_second, inf if san is None else _TIMED_SHARE * san.bytes_per_second)
        return Offload(bytes_per_second / traffic, traffic)

    def _links(self, world: World, offload: Offload) -> FlowLinks | None:
        if offload.is_inside_array:
            san = san_of(world.cluster, self.written.file)
            return None if san is None else (world.rows.san(san.id),)
        if self.read is None:
            return links_to(world, *self.written)
        if self.network is not None:
            up = world.rows.up((self.read.node, self.network))
            down = world.rows.down((self.written.node, self.network))
            return None if up is None or down is None else (up, down)
        read = links_to(world, *self.read)
        written = links_to(world, self.read.node, self.written.file)
        if read is None or written is None or set(read) & set(written):
            return read or written
        return _bottleneck(world, read), _bottleneck(world, written)

    def _max_of_move(self, cluster: Cluster) -> float:
        if self.read is None:
            return inf
        if self.network is not None:
            return min(_storage_rate(cluster, end) for end in self._transfer.ends)
        is_local = any(file.local_node is not None for file in self._transfer.files)
        return local_speed(cluster, self._transfer.files) if is_local else inf


def local_speed(cluster: Cluster, files: Iterable[VirtualDisk]) -> float:
    """Return the bytes per second of work that waits for a timer: that of earlier copies, or the estimate."""
    return copy_speed_on_drives(cluster, files) or ASSUMED_DRIVE_BYTES_PER_SECOND


def links_to(world: World, node: NodeId, disk: VirtualDisk) -> tuple[int, int] | None:
    """Return the two links between a node and a file. None: the file is on the node's own disk."""
    cluster = world.cluster
    volume = cluster.volumes[disk.volume] if disk.volume is not None else None
    lun_id = volume.lun if volume is not None else disk.lun
    if lun_id is None:
        return None
    if volume is not None and volume_access(cluster, node, volume) is Access.REDIRECTED:
        return network_rows(world, node, volume.coordinator)
    return san_rows(world, node, cluster.luns[lun_id].san)


def _bottleneck(world: World, rows: tuple[int, int]) -> int:
    capacities = world.flows.sharing.capacities
    return min(reversed(rows), key=lambda row: capacities[row])


def _storage_rate(cluster: Cluster, end: End) -> float:
    san = san_of(cluster, end.file)
    if san is None:
        return local_speed(cluster, (end.file,))
    return path_bytes_per_second(cluster, end.node, san.id)


def clone_offload(cluster: Cluster, originals: Sequence[VirtualDisk], copy: VirtualDisk) -> Offload:
    """Return how a file of a clone is copied. The array had to have all of the originals."""
    if any(original.volume not in cluster.volumes and original.lun not in cluster.luns for original in originals):
        return NO_OFFLOAD
    offloads = {copying_offload(cluster, original, copy) for original in originals}
    return offloads.pop() if len(offloads) == 1 else NO_OFFLOAD


def state_flow_plan(world: World, vm: VirtualMachine, offload: Offload) -> FlowPlan | None:
    """Return the flow of a saved state or a merge. None: it waits for a timer."""
    cluster = world.cluster
    home = home_of(cluster, vm)
    if home is None:
        return None
    volume, lun = home
    links: FlowLinks | None = None
    if offload.is_inside_array:
        links = (world.rows.san(lun.san),)
    elif volume is not None and volume_access(cluster, vm.owner, volume) is Access.REDIRECTED:
        links = network_rows(world, vm.owner, volume.coordinator)
    if links is None:
        links = san_rows(world, vm.owner, lun.san, reads=vm.state in (VmState.RESTORING, VmState.STARTING))
    as_earlier = job_bytes_per_second(cluster, vm.disks)
    cap = min(max_bytes_per_second(cluster, vm.disks), as_earlier, offload.max_bytes_per_second)
    return FlowPlan(links, cap, offload.gain)
