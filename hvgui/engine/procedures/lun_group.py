"""VMs that share a LUN have to move together: the LUN changes its owner when all of them are stopped.

The first VM to be saved (or shut down) waits for the others. When the last one is done, all continue at the same
instant, so that the LUN moves only once. If one of them can't be stopped, none moves, and the waiting VMs stay where
they are, saved or off.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.requests.lun_groups import neighbours

if TYPE_CHECKING:
    from hvgui.engine.state.procedure import Procedure
    from hvgui.engine.state.world import World


def hindered_by(world: World, procedure: Procedure) -> str:
    """Return the name of a VM on the same LUN that is running and doesn't move with this one. Empty: none."""
    for other in neighbours(world.cluster, world.cluster.vms[procedure.vm]):
        on_its_way = other.task is not None and other.task in procedure.group
        if other.state.holds_memory and other.owner == procedure.source and not on_its_way:
            return other.name
    return ""


def must_wait(world: World, procedure: Procedure) -> bool:
    """Return whether a VM of the group is still being stopped."""
    return any(not one.waits_for_group for one in _partners(world, procedure))


def let_go(world: World, procedure: Procedure) -> None:
    """Let all VMs of the group continue, because all are stopped."""
    for one in _partners(world, procedure):
        one.group_ready(world)


def break_up(world: World, procedure: Procedure, why: str) -> None:
    """End the migrations of the whole group, because one VM can't move."""
    for task in procedure.group:
        # Ending one migration can end others, so each is checked in its current state.
        one = world.procedures.get(task)
        if one is not None and one.waits_for_group:
            one.group_broken(world, why)


def _partners(world: World, procedure: Procedure) -> list[Procedure]:
    return [world.procedures[task] for task in procedure.group if task in world.procedures]
