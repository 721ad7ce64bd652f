"""Starting VMs slow each other down: from 2012 on, they share the processors and disks of their node.

A VM that boots alone takes the platform's `boot_seconds`. With other VMs, that time is multiplied by the factor by
which the booting VMs' demand exceeds their node's processors or their SAN's operations per second. The factor is
calculated when the boot begins, so the first VM of a boot storm is back soon, and the last one when the work of all is
done.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.cluster.ids import LunId, NodeId, SanId, TaskId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.slow_storage import guest_slowdown
from hvgui.engine.physics.processors import capacity

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_NO_SAN = SanId(-1)


def begin(world: World, task: TaskId, vm: VirtualMachine) -> float:
    """Begin to start a VM. Returns how long it will take, in seconds."""
    cluster = world.cluster
    alone, rules = cluster.profile.timings.boot_seconds * guest_slowdown(cluster, vm.disks), cluster.profile.failures
    if not rules.starts_at_once:
        return alone
    san = next((cluster.luns[lun].san for lun in _luns_of(world, vm)), _NO_SAN)
    world.boots[task] = (vm.owner, san)
    on_node = world.boots_on[vm.owner] = world.boots_on.get(vm.owner, 0) + 1
    from_san = world.boots_from[san] = world.boots_from.get(san, 0) + 1
    wanted = on_node * rules.boot_processors / capacity(cluster.nodes[vm.owner].processor)
    if san != _NO_SAN:
        wanted = max(wanted, from_san * rules.boot_iops / cluster.sans[san].iops)
    return alone * max(1.0, wanted)


def shutdown_seconds(world: World, vm: VirtualMachine) -> float:
    """Return how long a guest takes to shut down."""
    return world.cluster.profile.timings.shutdown_seconds * guest_slowdown(world.cluster, vm.disks)


def end(world: World, task: TaskId) -> None:
    """Stop counting a VM whose start is finished."""
    place = world.boots.pop(task, None)
    if place is not None:
        world.boots_on[place[0]] -= 1
        world.boots_from[place[1]] -= 1


def has_place(world: World, node: NodeId) -> bool:
    """Return whether the cluster may start another VM on a node by itself."""
    most = world.cluster.profile.failures.starts_at_once
    return not most or world.boots_on.get(node, 0) < most


def _luns_of(world: World, vm: VirtualMachine) -> list[LunId]:
    volumes = world.cluster.volumes
    found = (volumes[disk.volume].lun if disk.volume is not None else disk.lun for disk in vm.disks)
    return [lun for lun in found if lun is not None]
