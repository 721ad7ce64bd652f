"""Restarts a VM with another size, in its turn among all restarts (`restart.py`)."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import TaskKind, VmSize
from hvgui.cluster.values.ids import TaskId
from hvgui.engine.procedures.vms.memory_and_processors import resize_at_once
from hvgui.engine.procedures.vms.restart import wait_for_turn
from hvgui.engine.state.agenda import handles
from hvgui.requests.vms.resize import ResizeVm

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(ResizeVm)
def _resize(world: World, request: ResizeVm) -> TaskId | None:
    size = VmSize(request.rounded_bytes(world.cluster.vms[request.vm]), request.vcpus)
    if request.skips_restart:
        resize_at_once(world, request.vm, size)
        return None
    return wait_for_turn(world, request, TaskKind.RESIZE, new_size=size)
