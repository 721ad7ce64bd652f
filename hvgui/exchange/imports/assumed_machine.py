"""A machine of which only the hardware is known: off, with a usual load; and places for its disks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import Guest, NetworkAdapter, VirtualMachine, VmState
from hvgui.cluster.memory import GuestMemory, MemorySettings
from hvgui.cluster.storage import Controller, Slot, VirtualDisk
from hvgui.exchange.guest_defaults import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.imports.found import Notes


def assumed_machine(
    name: str,
    guid: str,
    *,
    vcpus: int,
    memory: MemorySettings,
    disks: tuple[VirtualDisk, ...] = (),
    adapters: tuple[NetworkAdapter, ...] = (),
    guest: Guest | None = None,
    generation: int = 1,
    notes: str = "",
) -> VirtualMachine:
    """Return a VM with the given hardware and an assumed workload."""
    known = KnownGuest(max(1, memory.startup_bytes), running=False)
    return VirtualMachine(
        id=VmId(0),
        name=name,
        guid=guid,
        owner=NodeId(0),
        state=VmState.OFF,
        vcpus=vcpus,
        memory=GuestMemory(memory, assumed_regions(known), assumed_cold_zero_share(known)),
        load=assumed_load(known),
        disks=disks,
        adapters=adapters,
        guest=guest or Guest(),
        clients=assumed_clients(known),
        generation=generation,
        notes=notes,
    )


def places_for(wanted: Sequence[Slot | None], generation: int, name: str, notes: Notes) -> list[Slot]:
    """Assign disks to controller locations.

    Generation 1 boots from IDE 0:0 and generation 2 from SCSI, so the first disk goes there. Other disks keep their
    SCSI location or get a free one.
    """
    first: Slot = (Controller.IDE, 0, 0) if generation == 1 else (Controller.SCSI, 0, 0)
    if wanted and wanted[0] != first and generation == 1:
        notes.assume(f"{name}: Hyper-V boots from IDE, so the first disk was attached to IDE 0:0.")
    free, found = _every_place(generation), []
    taken: set[Slot] = set()
    for number, asked in enumerate(wanted):
        place = first if number == 0 else asked
        if place is None or place in taken or not _exists(place, generation):
            place = next((one for one in free if one not in taken), (Controller.SCSI, 0, 64))
        taken.add(place)
        found.append(place)
    return found


def _exists(place: Slot, generation: int) -> bool:
    bus, number, location = place
    if bus is Controller.IDE:
        return generation == 1 and (number, location) in ((0, 0), (0, 1), (1, 1))  # 1:0 is reserved for the DVD drive
    return 0 <= number < 4 and 0 <= location < 64


def _every_place(generation: int) -> Iterator[Slot]:
    for place in ((0, 1), (1, 1)) if generation == 1 else ():
        yield (Controller.IDE, *place)
    for number in range(4):
        for location in range(64):
            yield (Controller.SCSI, number, location)
