"""What a configuration of Hyper-V's (2008 to 2012 R2) says: the machine, its drives, its adapters.

The structure is that of `export.configuration`. These files don't describe the guest's workload, so it is assumed.
"""

from __future__ import annotations

import re
import uuid
from collections.abc import Iterator
from xml.etree.ElementTree import Element

import msgspec

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import Guest, NetworkAdapter, Scheduling, VirtualMachine, VmState
from hvgui.cluster.memory import GuestMemory, MemorySettings
from hvgui.cluster.one_line import one_line
from hvgui.cluster.storage import Controller, Slot
from hvgui.cluster.units import MIB
from hvgui.exchange.export.configuration import HVGUI, IDE, SCSI
from hvgui.exchange.guest_defaults import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.imports.bounds import LONGEST_NAME, LONGEST_NOTES, LONGEST_PATH
from hvgui.exchange.imports.documents import child, children, integer_of, local, text_of, truth_of
from hvgui.exchange.imports.found import Notes
from hvgui.exchange.imports.guest_names import unnamed_guest

DEFAULT_MEMORY_MB = 512
"""Hyper-V Manager's default in those releases."""
_NUMBERED = re.compile(r"(?:controller|drive)([0-9]{1,3})")
_MAC = re.compile(r"[0-9A-F]{12}")
_MOST_MB = 2**40


class Drive(msgspec.Struct, frozen=True):
    """A location on a controller that a disk or drive uses."""

    slot: Slot
    path: str
    type: str
    """`vhd`, `physical`, `iso` ..."""


def named(root: Element, notes: Notes, otherwise: str) -> str:
    """Return the name of the VM, shortened if necessary."""
    told = text_of(root, "properties", "name") or ""
    name = one_line(told)[:LONGEST_NAME].strip()
    if not name:
        name = one_line(otherwise)[:LONGEST_NAME].strip() or "unnamed"
        notes.doubt("no-name", f"The configuration {otherwise} doesn't name the VM.", f"The VM was named {name}.")
    elif name != told:
        notes.doubt(
            "name", f"The name of {name} is too long or contains invalid characters.", "The name was shortened."
        )
    return name


def identity(root: Element, notes: Notes, name: str, drawn_from: str) -> str:
    """Return the ID of the VM. If it is invalid, a new one is derived from the file."""
    told = text_of(root, "properties", "global_id") or text_of(root, "settings", "global", "logical_id") or ""
    try:
        return str(uuid.UUID(told.strip("{}")))
    except ValueError:
        text = f"{name} has no valid unique ID."
        notes.doubt("no-id", text, "A new ID was created from the file.")
        return str(uuid.uuid5(uuid.NAMESPACE_OID, drawn_from))


def machine_of(root: Element, notes: Notes, name: str, guid: str) -> VirtualMachine:
    """Return the VM without its disks and snapshots. It is off."""
    memory = _memory(root, notes, name)
    known = KnownGuest(memory.startup_bytes, running=False)
    count = integer_of(root, "settings", "processors", "count")
    if count is None:
        notes.assume(f"{name}: the number of processors isn't given. One processor was assumed.")
    adapters, _ = adapters_of(root)
    generation = integer_of(root, HVGUI, "generation") or 1 + (integer_of(root, "properties", "subtype") or 0)
    notes.assume(
        f"{name}: configuration files don't describe the workload. Typical load and memory activity without "
        "clients were assumed."
    )
    return VirtualMachine(
        id=VmId(0),
        name=name,
        guid=guid,
        owner=NodeId(0),
        state=VmState.OFF,
        vcpus=1 if count is None else count,
        memory=GuestMemory(memory, assumed_regions(known), assumed_cold_zero_share(known)),
        load=assumed_load(known),
        adapters=adapters,
        guest=_guest(root, notes, name, generation),
        clients=assumed_clients(known),
        processor_compatibility=truth_of(root, "settings", "processors", "features", "limit") or False,
        highly_available=truth_of(root, "properties", "highly_available") is not False,
        generation=generation,
        notes=text_of(root, "properties", "notes", longest=LONGEST_NOTES)
        or text_of(root, "notes", longest=LONGEST_NOTES)
        or "",
        scheduling=_scheduling(root),
        version=_version(root),
    )


def _version(root: Element) -> float:
    """Return the configuration version (9.0 is written as 0x900), or 0 if it is missing or invalid."""
    written = integer_of(root, "properties", "version") or 0
    version = written // 256 + written % 256 / 10
    return version if 0x500 <= written <= 0x6300 and written % 256 < 10 else 0.0


def settings_of(root: Element, before: VirtualMachine) -> VirtualMachine:
    """Return a VM with the processors and the memory that a snapshot's configuration names."""
    notes = Notes()
    return msgspec.structs.replace(
        before,
        vcpus=integer_of(root, "settings", "processors", "count") or before.vcpus,
        memory=msgspec.structs.replace(before.memory, settings=_memory(root, notes, before.name)),
        processor_compatibility=truth_of(root, "settings", "processors", "features", "limit") or False,
    )


def _memory(root: Element, notes: Notes, name: str) -> MemorySettings:
    bank = child(root, "settings", "memory", "bank")
    if bank is None:
        bank = child(root, "settings", "memory")
    size = integer_of(bank, "size")
    if size is None:
        notes.assume(f"{name}: the memory isn't given. {DEFAULT_MEMORY_MB} MB were assumed.")
        size = DEFAULT_MEMORY_MB
    dynamic = truth_of(bank, "dynamic_memory_enabled") or False
    least, most = (integer_of(bank, "reservation"), integer_of(bank, "limit")) if dynamic else (None, None)
    return MemorySettings(
        startup_bytes=_bytes(size),
        minimum_bytes=min(_bytes(least or 0), _bytes(size)),
        maximum_bytes=max(_bytes(most), _bytes(size)) if most else 0,
        dynamic=dynamic,
        buffer_percent=min(2_000, max(5, _or(integer_of(bank, "target_memory_buffer"), 20))),
        weight=min(10_000, max(0, _or(integer_of(bank, "priority"), 5_000))),
    )


def _or(value: int | None, otherwise: int) -> int:
    return otherwise if value is None else value


def _bytes(megabytes: int) -> int:
    return max(-1, min(megabytes, _MOST_MB)) * MIB


def _scheduling(root: Element) -> Scheduling:
    """Shares are in thousandths of a percent."""
    processors = child(root, "settings", "processors")
    return Scheduling(
        weight=min(10_000, max(1, _or(integer_of(processors, "weight"), 100))),
        reserve_percent=min(100, max(0, _or(integer_of(processors, "reservation"), 0) // 1_000)),
        limit_percent=min(100, max(1, _or(integer_of(processors, "limit"), 100_000) // 1_000)),
    )


def _guest(root: Element, notes: Notes, name: str, generation: int) -> Guest:
    system = text_of(root, HVGUI, "guest_system", longest=LONGEST_NAME)
    components = truth_of(root, HVGUI, "integration_components")
    guest = Guest(one_line(system)) if system else unnamed_guest(generation)
    if not system:
        notes.assume(f"{name}: the guest operating system isn't given. {guest.system} was assumed.")
    return guest if components is None else msgspec.structs.replace(guest, integration_components=components)


def drives_of(root: Element) -> list[Drive]:
    """Return everything that is attached to the controllers, in order."""
    found = []
    counts = {Controller.IDE: 0, Controller.SCSI: 0}
    for bus, device in _buses(root):
        first = counts[bus] if bus is Controller.SCSI else 0
        for controller in device:
            number = _number(controller)
            for drive in controller if number is not None else ():
                location, path = _number(drive), text_of(drive, "pathname", longest=LONGEST_PATH + 1)
                if number is not None and location is not None and path:
                    kind = (text_of(drive, "type") or "vhd").lower()
                    place = (bus, first + number, location)
                    found.append(Drive(place, path, "iso" if path.lower().endswith(".iso") else kind))
            counts[bus] = max(counts[bus], first + (number or 0) + 1)
    return found


def _buses(root: Element) -> Iterator[tuple[Controller, Element]]:
    """Return the devices that contain controllers.

    The manifest gives the type of each device. Every SCSI controller is a separate device with its own ID. Vagrant
    boxes put all of them in one element, without IDs.
    """
    kinds = {IDE: Controller.IDE, SCSI: Controller.SCSI}
    for entry in child(root, "manifest") or ():
        kind = kinds.get((text_of(entry, "device") or "").lower())
        instance = (text_of(entry, "instance") or "").lower()
        if kind is not None and instance:
            kinds[instance] = kind
    for device in root:
        if local(device) == "vm-controllers":
            yield from ((Controller.SCSI, one) for one in children(device, "scsi"))
            yield Controller.IDE, device
        else:
            bus = kinds.get(local(device).strip("_"))
            if bus is not None:
                yield bus, device


def _number(element: Element) -> int | None:
    match = _NUMBERED.fullmatch(local(element))
    return int(match[1]) if match else None


def adapters_of(root: Element) -> tuple[tuple[NetworkAdapter, ...], tuple[str, ...]]:
    """Return the network adapters and the names of their switches."""
    adapters, switches = [], []
    for device in root:
        if local(device) == "altswitchname":  # a Vagrant box has one adapter and gives only its switch
            adapters.append(NetworkAdapter("Network Adapter", "", None))
            switches.append(one_line(device.text or "")[:LONGEST_NAME].strip())
        if not local(device).startswith("_") or local(device) in (f"_{IDE}_", f"_{SCSI}_"):
            continue
        connection = children(device, "connection")
        parts = [device, *connection]
        mac = next((text for part in parts if (text := text_of(part, "MacAddress")) is not None), None)
        if mac is None:
            continue
        named_switches = (text_of(part, tag) for tag in ("AltSwitchName", "SwitchName") for part in parts)
        switch = next((text for text in named_switches if text), "")
        legacy = truth_of(device, "IsLegacy") or False
        name = text_of(device, "FriendlyName", longest=LONGEST_NAME) or "Network Adapter"
        adapters.append(NetworkAdapter(one_line(name), mac_of(mac), None, legacy))
        switches.append(one_line(switch)[:LONGEST_NAME] if truth_of(device, "IsConnected") is not False else "")
    return tuple(adapters), tuple(switches)


def mac_of(text: str) -> str:
    """Return a MAC address in hvgui's format, or an empty text if it is invalid or not yet assigned."""
    digits = text.upper().replace("-", "").replace(":", "").strip()
    if not _MAC.fullmatch(digits) or digits == "000000000000":
        return ""
    return "-".join(digits[at : at + 2] for at in range(0, 12, 2))
