"""Ends a live migration: measures it, and reports its result."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.tasks import MigrationResult, TaskState
from hvgui.cluster.units import PAGE_BYTES, format_seconds
from hvgui.engine.physics import precopy
from hvgui.engine.physics.connections import connections_lost
from hvgui.engine.physics.precopy import Blackout, StopReason
from hvgui.engine.procedures import live_rates
from hvgui.engine.procedures.live_step import LiveStep
from hvgui.engine.state import register
from hvgui.engine.state.procedure import announce_new_port, keep, seconds_since
from hvgui.engine.storage import relocation as storage_relocation

if TYPE_CHECKING:
    from hvgui.engine.procedures.live import LiveMigration
    from hvgui.engine.state.world import World


def succeed(world: World, procedure: LiveMigration) -> None:
    """Finish a successful migration. Clients can access the VM on the target."""
    result = _result(world, procedure, seconds_since(world, procedure.halted_ns), _blackout_bytes(procedure))
    register.reach(world, procedure.vm)
    announce_new_port(world, procedure)
    took, dark = format_seconds(result.duration_seconds), format_seconds(result.blackout_seconds)
    passes = "1 pass" if result.passes == 1 else f"{result.passes} passes"
    network = world.cluster.networks[procedure.network].name
    text = f"{title(world, procedure)} over {network} succeeded in {took}: {passes}, blackout {dark}"
    register.end_task(world, procedure.task, TaskState.SUCCEEDED, text, result)


def fail(
    world: World,
    procedure: LiveMigration,
    message: str,
    state: TaskState = TaskState.FAILED,
    *,
    lost: bool = False,
) -> None:
    """End a migration without success. A paused VM resumes on the source."""
    halted = procedure.vm in world.halted
    dark = seconds_since(world, procedure.halted_ns) if halted else 0.0
    result = _result(world, procedure, dark, 0)
    if lost:
        result = replace(result, connections_lost=world.cluster.vms[procedure.vm].clients.connections)
    if procedure.files is not None:
        storage_relocation.take_room(world, procedure.files, -1)
    if procedure.flow is not None:
        world.flows.close(procedure.flow)
        live_rates.left(world, keep(world, replace(procedure, flow=None, cores=0.0)), procedure)
    if halted:
        register.resume(world, world.cluster.vms[procedure.vm])
        register.reach(world, procedure.vm)
    register.end_task(world, procedure.task, state, message, result)


def _result(world: World, procedure: LiveMigration, blackout_seconds: float, more_bytes: int) -> MigrationResult:
    vm, copy = world.cluster.vms[procedure.vm], procedure.copy
    sent = precopy.sent_bytes(copy, _flow_left(world, procedure)) if copy is not None else 0.0
    if procedure.files is not None:
        sent += procedure.files.size_bytes
    blackout = procedure.blackout
    return MigrationResult(
        duration_seconds=seconds_since(world, procedure.started_ns),
        passes=copy.pass_number - 1 if copy is not None else 0,
        blackout_seconds=blackout_seconds,
        sent_bytes=round(sent) + more_bytes,
        converged=blackout is not None and blackout.reason is StopReason.FITS,
        connections_lost=connections_lost(vm.clients, blackout_seconds, world.cluster.profile),
        memory_passes=procedure.passes,
        zero_bytes=round(copy.course.zero_pages * PAGE_BYTES) if copy is not None else 0,
        compressed=copy is not None and copy.course.timings.idle_compression > 1.0,
    )


def _flow_left(world: World, procedure: LiveMigration) -> float:
    """Return how much data of the current pass wasn't sent."""
    if procedure.step is not LiveStep.COPYING or procedure.flow is None:
        return 0.0
    return world.flows.left_bytes(procedure.flow, world.now_ns)


def _blackout_bytes(procedure: LiveMigration) -> int:
    """Return how much data was sent only while the VM was paused."""
    blackout = blackout_of(procedure)
    return blackout.rest_wire_bytes + blackout.device_state_bytes


# Messages

REASONS = {
    StopReason.PASSES: "the maximum number of passes was reached",
    StopReason.NOT_SHRINKING: "the remaining memory no longer decreased",
}
"""Why the passes were stopped by force."""


def title(world: World, procedure: LiveMigration) -> str:
    """Return the name of the migration, for the beginning of sentences."""
    cluster = world.cluster
    files = "" if procedure.files is None else " and its storage"
    return f"Live migration of {cluster.vms[procedure.vm].name}{files} to {cluster.nodes[procedure.target].name}"


def where_left(world: World, procedure: LiveMigration) -> str:
    """Return where the VM is after a failure, for the end of a sentence."""
    cluster = world.cluster
    if procedure.step is LiveStep.QUEUED:
        return " while it was queued"
    name, node = cluster.vms[procedure.vm].name, cluster.nodes[procedure.source].name
    in_blackout = procedure.vm in world.halted and procedure.step is not LiveStep.STUNNED
    return f". {name} {'was resumed' if in_blackout else 'keeps running'} on {node}"


def blackout_of(procedure: LiveMigration) -> Blackout:
    """Return the pause of a migration that has reached its switchover."""
    if procedure.blackout is None:
        raise AssertionError(f"{procedure.step} without a blackout")
    return procedure.blackout
