"""Keeps the record of rolling maintenance (`Cluster.maintenance`): when each step of each node began and ended.

`maintenance.py` decides what happens. Forecasts, progress and results all read this record.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.settings import (
    NodeOutcome,
    NodeTurn,
    PlanStep,
    StepTime,
)
from hvgui.cluster.rules.storage.pool_health import why_offline
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.checks.storage.pool_checks import volume_names

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def store_turn(world: World, turn: NodeTurn) -> None:
    """Replace the record of a node's turn."""
    plan = world.cluster.maintenance
    turns = {known.node: known for known in plan.turns} | {turn.node: turn}
    world.cluster.put(replace(plan, turns=tuple(turns.values())))


def begin_step(world: World, step: PlanStep, nodes: Iterable[NodeId] | None = None) -> None:
    """Take the batch to its next step. `nodes`: those that it applies to, if not all."""
    plan = world.cluster.maintenance
    world.cluster.put(replace(plan, step=step, step_since_ns=world.now_ns))
    for node in plan.batch:
        end_step(world, node)
    beginning = plan.batch if nodes is None else nodes
    for node in beginning:
        turn = world.cluster.maintenance.turn_of(node)
        steps = (*turn.steps, StepTime(step, world.now_ns))
        store_turn(world, replace(turn, steps=steps, outcome=NodeOutcome.RUNNING))


def end_step(world: World, node: NodeId) -> None:
    """Note that a node has finished its step, unless that has been noted already."""
    turn = world.cluster.maintenance.turn_of(node)
    vms = world.cluster.vms
    if turn.step is None:
        return
    if turn.step is PlanStep.DRAINING:
        moved_away = (vm for vm in turn.vms if vm in vms and vms[vm].owner != node)
        turn = replace(turn, moved=tuple(vm for vm in moved_away if vm not in turn.stopped))
    store_turn(world, replace(turn, steps=(*turn.steps[:-1], replace(turn.steps[-1], ended_ns=world.now_ns))))


def end_turn(world: World, node: NodeId, outcome: NodeOutcome, message: str = "") -> None:
    """Note how a node's turn has ended, and which of its VMs are back."""
    end_step(world, node)
    turn = world.cluster.maintenance.turn_of(node)
    vms = world.cluster.vms
    returned = tuple(vm for vm in turn.moved if vm in vms and vms[vm].owner == node)
    store_turn(world, replace(turn, outcome=outcome, message=message, returned=returned, held_back=()))


def note_offline_volumes(world: World) -> None:
    """Note the first loss of volumes as the plan's message, with which it fails when its present nodes are back."""
    cluster = world.cluster
    offline = [volume.lun for volume in cluster.pool.volumes if not cluster.luns[volume.lun].up]
    if offline and not cluster.maintenance.message:
        text = f"{volume_names(cluster, offline)} went offline because {why_offline(cluster, offline[0])}."
        cluster.put(replace(cluster.maintenance, message=text))


def note_stopped(world: World, node: NodeId, vms: Iterable[VmId]) -> None:
    """Note that VMs were stopped for a node's turn."""
    turn = world.cluster.maintenance.turn_of(node)
    if new := tuple(vm for vm in vms if vm not in turn.stopped):
        store_turn(world, replace(turn, stopped=(*turn.stopped, *new)))
