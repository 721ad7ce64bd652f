"""Ends the wait of balloons for a job that only fits without their surplus.

The memory is taken in an instant, because such a job reserves it when it begins. Its check has warned that Hyper-V may
need minutes. Starts and failovers don't come here: they wait for their memory in `dynamic_memory`.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.memory_surplus import SURPLUS_TAKEN, surplus_holders
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes
from hvgui.engine.state import record_updates

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def make_room(world: World, node: NodeId, arriving: Sequence[VirtualMachine], more_bytes: int = 0) -> None:
    """Take back the surplus of a node's VMs and of arriving ones, if the node lacks memory for those and `more_bytes`.

    The caller has to read the records of the arriving VMs again.
    """
    cluster = world.cluster
    if not cluster.has_memory_surplus:
        return
    wanted_bytes = more_bytes + sum(vm.memory_bytes for vm in arriving)
    if wanted_bytes <= max(0, cluster.free_bytes_on(node)):
        return
    holders = [vm for vm in (*surplus_holders(cluster, node), *arriving) if vm.surplus_bytes]
    if not holders:
        return
    for vm in holders:
        _take_surplus(world, vm)
    size = format_bytes(sum(vm.surplus_bytes for vm in holders))
    text = f"{size} of unused Dynamic Memory was taken back at once to make room on {cluster.nodes[node].name}"
    world.log_event(SURPLUS_TAKEN, f"{text}. Hyper-V may need minutes for that", Level.WARNING, node=node)


def _take_surplus(world: World, vm: VirtualMachine) -> None:
    record_updates.keep_vm(world, replace(vm, assigned_bytes=vm.needed_bytes, surplus=None))
    task = None if vm.task is None else world.cluster.tasks[vm.task]
    if task is not None and task.reserved_bytes:
        world.cluster.put(replace(task, reserved_bytes=vm.needed_bytes))
    world.pending.capacity_freed(vm.owner)
