"""Preemption: from 2012 on, VMs of a lower priority are saved to make room for a failed VM that no node can host.

`RoomMaking` chooses them. The failed VM waits until they are saved, and is then placed like any other.
They in turn join `world.failed_vms`, and start again as soon as a node can host them. No VM is saved for one of its own
priority.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from hvgui.cluster.records.events import EventDetails, Level
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import HANDLERS
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.preemption import RoomMaking
from hvgui.requests.vms.lifecycle import SaveVm
lazy from hvgui.requests.failover_rules.rooms import PlainRooms

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class Preemption(RoomMaking):
    """Saves lower-priority VMs to make room for others during one round of placement."""

    def __init__(self, world: World, rooms: PlainRooms) -> None:
        super().__init__(world.cluster, rooms, world.preempted, world.silent_nodes)
        self._world = world

    def save(self, giving: Sequence[VirtualMachine], vm: VirtualMachine, node: NodeId) -> None:
        world = self._world
        preempted = [other.id for other in giving]
        subject = f"{vm_names(world.cluster, preempted)} {plural(len(preempted), 'is', 'are')}"
        text = f"{subject} saved to make room for {vm.name}, whose priority is higher"
        world.log_event(
            "preempted", text, Level.WARNING, vm=vm.id, node=node, details=EventDetails(vms=tuple(preempted))
        )
        for other in preempted:
            _begin_save(world, other)


def save_until_hosted(world: World, vm: VmId) -> None:
    """Save a VM that can neither stay on its node nor leave it. Like a preempted one, it starts again when it can."""
    world.preempted[vm] = vm  # It makes room for no other VM.
    _begin_save(world, vm)


def _begin_save(world: World, vm: VmId) -> None:
    # The handler is in `procedures`, which this layer can't import.
    HANDLERS[SaveVm](world, SaveVm(vm))


def requeue_preempted(world: World) -> None:
    """Add the preempted VMs whose save has ended to those that wait for a node.

    A VM for which the last save has ended gets its turn, even if the room is no longer there. It then learns why.
    """
    waited = dict.fromkeys(world.preempted.values())
    for vm_id in list(world.preempted):
        vm = world.cluster.vms.get(vm_id)
        if vm is None or vm.task is None:
            del world.preempted[vm_id]
            if vm is not None and vm.state is VmState.SAVED:
                record_updates.start_again(world, vm_id)
    still_waiting = set(world.preempted.values())
    world.pending.host_needed(*(vm_id for vm_id in waited if vm_id not in still_waiting))
