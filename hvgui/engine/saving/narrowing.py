"""Reduces a copy of a simulation to some of its VMs, which makes forecasts faster."""

from __future__ import annotations

from collections.abc import Set as AbstractSet

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.load_watch import Tips
from hvgui.engine.state.load_columns import LoadColumns
from hvgui.engine.state.world import World
from hvgui.engine.storage import io as storage_io


def narrowed(world: World, vms: AbstractSet[VmId]) -> World:
    """Return a copy with only these VMs, and those with a video stream or a task, because they share the links.

    Every random value depends only on an object's own ID, so the remaining VMs behave exactly as in the whole world, as
    long as their nodes keep all their VMs. The disk traffic of the other VMs stays at its current level. The result is
    meant to be saved as a checkpoint.
    """
    needed = {*vms, *world.streams, *world.halted, *world.unreachable}
    needed.update(procedure.vm for procedure in world.procedures.values())
    needed.update(recovery.task.vm for recovery in world.recoveries.values())
    needed.update(world.stopped, world.suspects, world.preempted, world.preempted.values())
    for _, volume in world.redirected:
        needed.update(world.cluster.vms_on_volume(volume))
    copy = world.fork()
    record = world.cluster.record()
    whole = storage_io.background_of(world)
    left_in = tuple(vm for vm in record.vms if vm.id in needed)
    # With only some of the VMs, the nodes' loads can't be measured.
    unwatched = record.load_watch.only_limits
    copy.cluster = Cluster(replace(record, vms=left_in, last_vm_id=-1, load_watch=unwatched, tips=Tips()))
    copy.watch, copy.ended = LoadColumns(), {}
    rows = copy.cluster.vm_rows
    guests = copy.guests
    guests.forget_curves()
    guests.delivered, guests.pace, guests.work = guests.delivered[:rows], guests.pace[:rows], guests.work[:rows]
    copy.memory.narrow(rows)
    copy.layout, copy.background = None, {}
    left = storage_io.background_of(copy)
    copy.background = {san: max(0.0, whole[san] - left[san]) for san in whole}
    return copy
