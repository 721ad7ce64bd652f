"""Begins to carry out a request: finds its handler, which has registered itself with `@handles`."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.ids import TaskId
from hvgui.engine.procedures.failover import affinity
from hvgui.engine.procedures.vms import snapshots
from hvgui.engine.state.agenda import HANDLERS
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def begin(world: World, request: Request) -> TaskId | None:
    """Begin to carry out a request whose check has passed. Returns its task if it takes time."""
    snapshots.interrupt_merge(world, request)
    # Several requests may share the handler of their base class.
    handler = HANDLERS.get(type(request)) or next(HANDLERS[kind] for kind in type(request).__mro__ if kind in HANDLERS)
    task: TaskId | None = handler(world, request)
    if world.cluster.affinity.rules and task is not None and isinstance(request, LiveMigrate | QuickMigrate | MoveVm):
        affinity.move_companions(world, request, task)
    return task
