"""The locations for disks on a VM's IDE and SCSI controllers: which exist, which are free, and which can be used now.

A `Slot` is such a location: the type of the controller, its number, and the location on it.
"""

from collections.abc import Collection, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import (
    Controller,
    DiskKind,
    Slot,
    VirtualDisk,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.assumptions import MoreControllers
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_hardware import dvd_slots_of
from hvgui.requests.core.guesses import GuessedRefusal
from hvgui.requests.core.problems import Problem

_USUAL_DVD_SLOT = (Controller.SCSI, 0, 1)
"""Where a VM of generation 2 that was installed from a disc has its drive."""
IDE_CONTROLLERS = 2
IDE_PLACES = 2
"""Locations per IDE controller. The startup disk uses one of them."""


def slot_text(slot: Slot) -> str:
    """Return a controller location for display: `SCSI 0:3`."""
    controller, number, location = slot
    return f"{label(controller)} {number}:{location}"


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


def likely_dvd_slots(cluster: Cluster, vm: VirtualMachine) -> frozenset[Slot]:
    """Return the slots of the VM's DVD drives. If they weren't read, the usual one counts even without a disc."""
    slots = frozenset(dvd_slots_of(vm))
    if vm.generation == 1 or source_of(cluster, RecordFact.DVD_SLOTS, vm).is_known:
        return slots
    if any(disk.slot == _USUAL_DVD_SLOT for disk in vm.disks):
        return slots
    return slots | {_USUAL_DVD_SLOT}


def next_free(cluster: Cluster, vm: VirtualMachine, taken: Collection[Slot]) -> Slot | None:
    """Return the first free location for a disk. SCSI comes first, because a running VM accepts disks there."""
    unavailable = likely_dvd_slots(cluster, vm).union(taken)
    free = [slot for slot in places(cluster, vm) if slot not in unavailable]
    scsi = next((slot for slot in free if slot[0] is Controller.SCSI), None)
    if scsi is not None or vm.state is not VmState.OFF:
        return scsi
    return free[0] if free else None


def place_problem(cluster: Cluster, vm: VirtualMachine, slot: Slot, taken: Collection[Slot] = ()) -> Problem | None:
    """Return why no disk can be attached to a location at the moment. None: it's possible."""
    kind, number, location = slot
    limits = cluster.profile.limits
    is_scsi = kind is Controller.SCSI
    controllers = vm.scsi_controller_count if is_scsi else ide_controllers(vm)
    location_count = limits.disks_per_scsi_controller if is_scsi else IDE_PLACES
    if not 0 <= number < controllers:
        text = f"{vm.name} has no {label(kind)} controller {number}."
        remedy = "Shut down the virtual machine and add a controller first." if is_scsi else "Select another location."
        if (
            is_scsi
            and 0 <= number < limits.scsi_controllers
            and not source_of(cluster, RecordFact.SCSI_CONTROLLERS, vm).is_known
        ):
            text = f"It wasn't read whether {vm.name} has a SCSI controller {number}."
            remedy = f"Read the {cluster.noun} again, or select another location."
            return GuessedRefusal("no-such-controller", text, remedy, instead=MoreControllers(vm.id, number + 1))
        return Problem("no-such-controller", text, remedy)
    if not 0 <= location < location_count:
        there = f"locations 0 to {location_count - 1} on {cluster.profile.product}"
        text = f"{label(kind)} controller {number} has {there}, so location {location} isn't valid."
        return Problem("no-such-place", text, "Select another location.")
    holder = next((disk.name for disk in vm.disks if disk.slot == slot), None)
    if slot in dvd_slots_of(vm) and source_of(cluster, RecordFact.DVD_SLOTS, vm).is_known:
        holder = "a DVD drive"
    if holder is not None or slot in taken:
        text = f"{slot_text(slot)} of {vm.name} is already used by {holder or 'another of these disks'}."
        return Problem("place-taken", text, "Select a free location.")
    return bus_problem(vm, kind)


def bus_problem(vm: VirtualMachine, kind: Controller) -> Problem | None:
    """Return why the VM's disks on this type of controller can't be changed at the moment, or None if they can."""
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


def sharing_problem(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk, slot: Slot) -> Problem | None:
    """Return why a VM can't have this disk as a shared one. None: it can, or the disk isn't to be shared."""
    if disk.shared:
        return next(_sharing_problems(cluster, vm, disk, slot), None)
    return None


def _sharing_problems(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk, slot: Slot) -> Iterator[Problem]:
    if not cluster.profile.features.shared_disks:
        text = f"Can't share {disk.name} because {cluster.profile.product} doesn't support shared disks."
        yield Problem("no-shared-disks", text, "They need Windows Server 2012 R2 or later.")
    if disk.volume is None:
        text = f"Can't share {disk.name} because it isn't on a Cluster Shared Volume or an SMB 3 share."
        yield Problem("shared-place", text, "Select another location.")
    if disk.kind is DiskKind.DIFFERENCING:
        text = f"Can't share {disk.name} because it is a {label(disk.kind)} disk."
        yield Problem("shared-kind", text, "Select a disk of a fixed size, or a dynamically expanding one.")
    if slot[0] is not Controller.SCSI:
        text = f"Can't share {disk.name} at {slot_text(slot)} because shared disks need a SCSI controller."
        yield Problem("shared-bus", text, "Select a location on a SCSI controller.")
    if vm.snapshots:
        text = f"Can't attach the shared disk {disk.name} to {vm.name} because it has checkpoints."
        yield Problem("has-snapshots", text, "Delete them first, and wait until their files have been merged.")
