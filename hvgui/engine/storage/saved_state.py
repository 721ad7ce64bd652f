"""Writes the memory of a VM to its disk and reads it, for saving, restoring and quick migration."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import TaskId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.slow_storage import most_bytes_per_second
from hvgui.cluster.storage_access import Access, disk_access, volume_access
from hvgui.engine.physics.quick import QuickPlan, plan_quick
from hvgui.engine.state.ownership import home_of
from hvgui.engine.storage import io as storage_io
from hvgui.engine.storage.redirection import network_rows, san_rows
from hvgui.requests.lun_groups import own_luns

if TYPE_CHECKING:
    from hvgui.engine.state.procedure import Procedure
    from hvgui.engine.state.world import World

LOCAL_DISK_BYTES_PER_SECOND = 100_000_000.0
"""The write speed of a node's local disk, for VMs without shared storage: sequential writes to a 2009 SATA disk."""


def plan(cluster: Cluster, vm: VirtualMachine) -> QuickPlan:
    """Return what saving a VM and restoring it takes."""
    return plan_quick(vm.memory_bytes, cluster.profile.timings, moves_owner=bool(own_luns(cluster, vm)))


def is_out_of_reach(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the VM's owner can't access one of its disks at the moment."""
    return any(
        disk_access(cluster, vm.owner, disk) is not Access.DIRECT for disk in vm.disks if disk.local_node is None
    )


def open_flow(world: World, task: TaskId, vm: VirtualMachine, size_bytes: float | None = None) -> int | None:
    """Begin to write or read a VM's saved state. None: its disks aren't on a SAN."""
    way = _way(world, vm)
    if way is None:
        return None
    flow = world.flows.open(task, way, most_bytes_per_second(world.cluster, vm.disks))
    size = float(plan(world.cluster, vm).state_bytes) if size_bytes is None else size_bytes
    world.flows.carry(flow, size, world.now_ns)
    storage_io.share(world)
    return flow


def reroute(world: World, procedure: Procedure, flow: int | None) -> int | None:
    """Continue over another path or at another speed, because the access to the storage has changed."""
    vm = world.cluster.vms[procedure.vm]
    way, most = _way(world, vm), most_bytes_per_second(world.cluster, vm.disks)
    if (
        flow is None
        or way is None
        or (way, most) == (world.flows.sharing.links_of[flow], world.flows.sharing.caps[flow])
    ):
        return flow
    left = world.flows.left_bytes(flow, world.now_ns)
    world.flows.close(flow)
    flow = world.flows.open(procedure.task, way, most)
    world.flows.carry(flow, left, world.now_ns)
    storage_io.share(world)
    return flow


def _way(world: World, vm: VirtualMachine) -> tuple[int, int] | None:
    """Return the links that limit the speed: path and SAN, or the cluster network for redirected access."""
    cluster, home = world.cluster, home_of(world.cluster, vm)
    if home is None:
        return None
    volume, lun = home
    if volume is not None and volume_access(cluster, vm.owner, volume) is Access.REDIRECTED:
        detour = network_rows(world, vm.owner, volume.coordinator)
        if detour is not None:
            return detour
    return san_rows(world, vm.owner, lun.san, reads=vm.state in (VmState.RESTORING, VmState.STARTING))


def local_seconds(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return how long it takes on the node's own disk."""
    return plan(cluster, vm).state_bytes / LOCAL_DISK_BYTES_PER_SECOND
