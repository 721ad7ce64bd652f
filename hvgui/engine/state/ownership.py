"""Moves VMs to other owners, with the LUNs that only one node can use at a time."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.profiles import MigrationTimings
from hvgui.cluster.slow_storage import handover_delay_seconds
from hvgui.cluster.storage import Lun, Volume
from hvgui.cluster.transports import migration_timings
from hvgui.engine.state import register
from hvgui.requests.lun_groups import own_luns

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def lun_move_seconds(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return how long it takes to move the VM's dedicated LUNs to another node."""
    return cluster.profile.timings.lun_move_seconds if own_luns(cluster, vm) else 0.0


def timings_for(cluster: Cluster, vm: VirtualMachine) -> MigrationTimings:
    """Return the durations of a migration, including the move of dedicated LUNs and the wait for slow storage."""
    timings, more = migration_timings(cluster, vm), lun_move_seconds(cluster, vm)
    more += handover_delay_seconds(cluster, vm.disks)
    if not more:
        return timings
    return replace(timings, storage_handover_seconds=timings.storage_handover_seconds + more)


def taken_in(vm: VirtualMachine, node: NodeId) -> VirtualMachine:
    """Return the VM with another owner after a failure or a drain. It remembers the preferred owner that it came
    from."""
    order, home = vm.preferred_owners, vm.fails_back_to
    if vm.owner == node or vm.owner not in order:
        return replace(vm, owner=node)
    if home is None or home not in order or order.index(vm.owner) < order.index(home):
        home = vm.owner
    return replace(vm, owner=node, fails_back_to=home)


def give(world: World, vm: VirtualMachine) -> None:
    """Give a VM to its new owner, with its LUNs."""
    for lun in own_luns(world.cluster, vm):
        world.cluster.put(replace(world.cluster.luns[lun], owner=vm.owner))
        world.layout = None
        for other in world.cluster.vms_on_lun(lun):
            _take_along(world, vm, world.cluster.vms[other])
    register.resume(world, vm)


def _take_along(world: World, vm: VirtualMachine, other: VirtualMachine) -> None:
    """Move stopped VMs with the LUN that they share."""
    if other.id != vm.id and other.owner != vm.owner and not other.state.holds_memory and other.task is None:
        register.keep_vm(world, replace(other, owner=vm.owner))
        if other.id in world.lost:
            # Its new node may have capacity that the previous one lacked.
            world.hopeful[other.id] = None


def home_of(cluster: Cluster, vm: VirtualMachine) -> tuple[Volume | None, Lun] | None:
    """Return the volume and LUN for a VM's saved state: those of its first shared disk. None: it has none."""
    for disk in vm.disks:
        volume = cluster.volumes[disk.volume] if disk.volume is not None else None
        lun = volume.lun if volume is not None else disk.lun
        if lun is not None:
            return volume, cluster.luns[lun]
    return None
