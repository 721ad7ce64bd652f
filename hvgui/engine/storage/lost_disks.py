"""Detaches shared disks from running VMs while their storage is lost.

A shared disk is looked for again every 10 minutes, as Hyper-V does from 2016 on. A VM that starts has all of its disks.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.units import nanoseconds
from hvgui.engine.state import register
from hvgui.engine.state.agenda import AgendaEntry, Class
from hvgui.engine.state.handlers import handles
from hvgui.requests.storage_losses import lost_disk

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

LOOKED_FOR_EVERY_SECONDS = 600.0


class SharedDisksDue(AgendaEntry, frozen=True, gc=False, tag="shared-disks"):
    """Time to look whether the detached shared disks of a VM are available again."""

    vm: VmId

    def counts(self, world: World) -> bool:
        vm = world.cluster.vms.get(self.vm)
        return vm is not None and any(disk.away for disk in vm.disks)


def detach_lost(world: World, vm: VirtualMachine) -> None:
    """Detach the shared disks that a running VM can't access."""
    shares = any(disk.shared for disk in vm.disks)
    if not shares or not world.cluster.profile.failures.isolates or vm.state is not VmState.RUNNING:
        return
    causes = {
        disk.slot: cause
        for disk in vm.disks
        if disk.shared and not disk.away and (cause := lost_disk(world.cluster, vm.owner, disk))
    }
    if not causes:
        return
    if not any(disk.away for disk in vm.disks):
        world.agenda.add(world.now_ns + nanoseconds(LOOKED_FOR_EVERY_SECONDS), Class.NODE, SharedDisksDue(vm.id))
    _put(world, vm, frozenset(causes), away=True)
    for disk in vm.disks:
        if disk.slot in causes:
            text = f"The shared disk {disk.name} was detached from {vm.name} because {causes[disk.slot]}"
            world.tell("shared-disk-lost", text, Level.ERROR, vm=vm.id, node=vm.owner)


@handles(SharedDisksDue)
def look_for_detached(world: World, entry: SharedDisksDue) -> None:
    """Reattach the shared disks that are available, and check the others again later."""
    vm = world.cluster.vms[entry.vm]
    detached = [disk for disk in vm.disks if disk.away]
    back = [disk for disk in detached if not lost_disk(world.cluster, vm.owner, disk)]
    if len(back) < len(detached):
        world.agenda.add(world.now_ns + nanoseconds(LOOKED_FOR_EVERY_SECONDS), Class.NODE, entry)
    if not back:
        return
    _put(world, vm, frozenset(disk.slot for disk in back), away=False)
    for disk in back:
        text = f"The shared disk {disk.name} was attached to {vm.name} again because it is available"
        world.tell("shared-disk-back", text, vm=vm.id, node=vm.owner)


def _put(world: World, vm: VirtualMachine, slots: frozenset[object], *, away: bool) -> None:
    disks = tuple(replace(disk, away=away) if disk.slot in slots else disk for disk in vm.disks)
    register.keep_vm(world, replace(vm, disks=disks))
    world.layout = None
