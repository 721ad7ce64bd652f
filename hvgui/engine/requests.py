"""Carries out requests in a simulation. Each procedure registers the requests that it handles."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.cluster.ids import TaskId
from hvgui.engine.procedures import (  # noqa: F401 - imported for the requests that they handle
    adapters,
    affinity,
    disks,
    fabric_setup,
    failover_policy,
    fault_domains,
    faults,
    gpus,
    imports,
    inside_guests,
    lifecycle_requests,
    live,
    maintenance,
    migration_settings,
    misconfigurations,
    move,
    network_faults,
    new_vm,
    nodes,
    quick,
    resiliency,
    resources,
    servers,
    service_faults,
    shared_volumes,
    shutdowns,
    snapshot_merging,
    snapshots,
    storage_faults,
    storage_migration,
    switches,
    upgrade,
    vm_settings,
)
from hvgui.engine.state.handlers import HANDLERS
from hvgui.requests.migration import LiveMigrate, MoveVm, QuickMigrate
from hvgui.requests.request import Request

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def begin(world: World, request: Request) -> TaskId | None:
    """Begin to carry out a request whose check has passed. Returns its task if it takes time."""
    snapshot_merging.give_way(world, request)
    # Several requests may share the handler of their base class.
    handler = next(HANDLERS[kind] for kind in type(request).__mro__ if kind in HANDLERS)
    task: TaskId | None = handler(world, request)
    if isinstance(request, LiveMigrate | QuickMigrate | MoveVm) and task is not None:
        affinity.take_along(world, request, task)
    return task
