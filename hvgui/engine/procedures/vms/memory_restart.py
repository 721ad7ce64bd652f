"""Restarts a VM with new memory settings, in its turn among all restarts (`restart.py`)."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import TaskId
from hvgui.engine.procedures.vms.restart import wait_for_turn
from hvgui.engine.state.agenda import handles
from hvgui.requests.vms.memory_restart import RestartWithMemory
lazy from hvgui.requests.checks.memory.memory_checks import rounded_settings

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(RestartWithMemory)
def _restart_with_memory(world: World, request: RestartWithMemory) -> TaskId:
    new_memory = rounded_settings(world.cluster.vms[request.vm], request.settings)
    return wait_for_turn(world, request, TaskKind.MEMORY_RESTART, new_memory)
