"""Locations on a VM's IDE and SCSI controllers: which exist, which are in use, and why a disk can't be attached to
one."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.storage import Controller, Slot
from hvgui.requests.problems import Problem

IDE_CONTROLLERS = 2
IDE_PLACES = 2
"""Locations per IDE controller. The startup disk uses one of them."""


def in_words(slot: Slot) -> str:
    """Return a controller location as people write it: `SCSI 0:3`."""
    return f"{label(slot[0])} {slot[1]}:{slot[2]}"


def ide_controllers(vm: VirtualMachine) -> int:
    """Return the number of IDE controllers of a VM. VMs of generation 2 have none, because they start from SCSI."""
    return IDE_CONTROLLERS if vm.generation == 1 else 0


def places(cluster: Cluster, vm: VirtualMachine) -> Iterator[Slot]:
    """Return every location on the VM's controllers, IDE first."""
    for number in range(ide_controllers(vm)):
        for location in range(IDE_PLACES):
            yield (Controller.IDE, number, location)
    for number in range(vm.scsi_controller_count):
        for location in range(cluster.profile.limits.disks_per_scsi_controller):
            yield (Controller.SCSI, number, location)


def next_free(cluster: Cluster, vm: VirtualMachine, taken: Collection[Slot]) -> Slot | None:
    """Return the first free location for a disk. SCSI comes first, because a running VM accepts disks there."""
    free = [slot for slot in places(cluster, vm) if slot not in taken]
    scsi = next((slot for slot in free if slot[0] is Controller.SCSI), None)
    if scsi is not None or vm.state is not VmState.OFF:
        return scsi
    return free[0] if free else None


def place_problem(cluster: Cluster, vm: VirtualMachine, slot: Slot, taken: Collection[Slot] = ()) -> Problem | None:
    """Return why no disk can be attached to a location at the moment. None: it's possible."""
    kind, number, location = slot
    limits = cluster.profile.limits
    scsi = kind is Controller.SCSI
    controllers = vm.scsi_controller_count if scsi else ide_controllers(vm)
    most = limits.disks_per_scsi_controller if scsi else IDE_PLACES
    if not 0 <= number < controllers:
        text = f"{vm.name} has no {label(kind)} controller {number}."
        remedy = "Shut down the virtual machine and add a controller first." if scsi else "Select another location."
        return Problem("no-such-controller", text, remedy)
    if not 0 <= location < most:
        there = f"locations 0 to {most - 1} on Windows Server {cluster.profile.title}"
        text = f"{label(kind)} controller {number} has {there}, so location {location} isn't valid."
        return Problem("no-such-place", text, "Select another location.")
    holder = next((disk.name for disk in vm.disks if disk.slot == slot), None)
    if holder is not None or slot in taken:
        text = f"{in_words(slot)} of {vm.name} is already used by {holder or 'another of these disks'}."
        return Problem("place-taken", text, "Select a free location.")
    return bus_problem(vm, kind)


def bus_problem(vm: VirtualMachine, kind: Controller) -> Problem | None:
    """Return why the VM's disks on this type of controller can't be changed at the moment. None: they can be
    changed."""
    if vm.state is not VmState.RUNNING:
        return None
    if kind is Controller.IDE:
        text = f"Can't change IDE disks of {vm.name} while it is running."
        return Problem("ide-while-running", text, "Use a SCSI controller, or shut down the virtual machine first.")
    if not vm.guest.integration_components:
        text = (
            f"Can't change disks of {vm.name} while it is running, because integration services aren't installed in "
            "its guest."
        )
        return Problem("no-integration-components", text, "Shut down the virtual machine first.")
    return None
