"""Machines out of an OVF file (DMTF DSP0243), as VMware, VirtualBox, oVirt, XenServer and others write them.

Disks in other formats aren't read. Their sizes come from the OVF file.
"""

from __future__ import annotations

import hashlib
import uuid
from collections.abc import Iterator
from pathlib import Path
from xml.etree.ElementTree import Element

from msgspec.structs import replace

from hvgui.cluster.machines import Guest, NetworkAdapter
from hvgui.cluster.memory import MemorySettings
from hvgui.cluster.one_line import one_line
from hvgui.cluster.storage import Controller, Slot, VirtualDisk
from hvgui.cluster.units import MIB
from hvgui.exchange.imports.assumed_machine import assumed_machine, places_for
from hvgui.exchange.imports.bounds import LONGEST_NAME, LONGEST_NOTES
from hvgui.exchange.imports.documents import attribute, local, text_of
from hvgui.exchange.imports.found import FoundDisk, FoundMachine, Notes, Source
from hvgui.exchange.imports.guest_names import guest_called, guest_with_drivers
from hvgui.exchange.imports.hyper_v import mac_of
from hvgui.exchange.imports.judged import judged
from hvgui.exchange.imports.ovf_disks import Meant, OvfDisks
from hvgui.exchange.imports.ovf_document import Envelope, section, sections
from hvgui.exchange.imports.ovf_units import bytes_of
from hvgui.requests.problems import Problem, Severity

PROCESSORS, MEMORY, IDE, SCSI, ADAPTER = 3, 4, 5, 6, 10
"""Resource types of CIM_ResourceAllocationSettingData."""
DISKS = (17, 19, 31, 32)
"""Disk drive, storage extent (XenServer), logical disk and storage volume (2.0)."""
ADAPTERS = (ADAPTER, 33)
_MOST_MB_OF_MEMORY = 2**28
"""A larger number can't be in MB, so it is read as bytes."""


def ovf_machines(file: Path, root: Element, *, archive: bool = False) -> list[FoundMachine]:
    """Return every virtual system in an envelope. An OVF file from an archive has no files next to it."""
    envelope = Envelope(root)
    disks = OvfDisks(envelope, None if archive else file.parent)
    drawn = hashlib.sha256(file.name.encode("utf-8", errors="replace")).hexdigest()
    machines = [
        _System(file, envelope, disks, system).machine(f"{drawn} {number}")
        for number, system in enumerate(envelope.systems())
    ]
    return _with_left_out(machines, envelope)


def _with_left_out(machines: list[FoundMachine], envelope: Envelope) -> list[FoundMachine]:
    """Report unattached disks in the notes of the first VM. Parent disks don't need a drive."""
    bases = {attribute(one, "parentRef") for one in envelope.disks.values()}
    lost = [key for key in envelope.disks if key not in envelope.named and key not in bases]
    if not machines or not lost or any(one.code == "no-drives" for one in machines[0].problems):
        return machines
    named = ", ".join(one_line(key)[:60] for key in lost[:3]) + (f" and {len(lost) - 3} more" if len(lost) > 3 else "")
    if len(lost) == 1:
        text, remedy = f"The file has a disk that no VM uses: {named}.", "The disk was left out."
    else:
        text, remedy = f"The file has {len(lost):,} disks that no VM uses: {named}.", "The disks were left out."
    problem = Problem("unused-disk", text, remedy, Severity.WARNING)
    return [replace(machines[0], problems=(*machines[0].problems, problem)), *machines[1:]]


class _System:
    """Reads one virtual system of an OVF file."""

    def __init__(self, file: Path, envelope: Envelope, disks: OvfDisks, system: Element) -> None:
        self._file, self._envelope, self._disks, self._system = file, envelope, disks, system
        hardware = sections(system, "VirtualHardwareSection")
        self._hardware = next((one for one in hardware if envelope.items(one)), next(iter(hardware), None))
        self._items = envelope.items(self._hardware)
        self._kinds = [(envelope.integer(text_of(one, "ResourceType")), one) for one in self._items]
        self._notes = Notes()
        self._found: list[FoundDisk] = []
        self._name = self._called()

    def machine(self, drawn_from: str) -> FoundMachine:
        """Return the VM that the file describes, with assumptions for everything else."""
        notes, name = self._notes, self._name
        adapters, networks = self._adapters()
        generation = 2 if any(map(_is_efi, self._system.iter())) else 1
        annotation = section(self._system, "AnnotationSection")
        vm = assumed_machine(
            name,
            str(uuid.uuid5(uuid.NAMESPACE_OID, f"ovf {drawn_from}")),
            vcpus=self._processors(),
            memory=MemorySettings(self._memory()),
            disks=self._attached(generation),
            adapters=adapters,
            guest=self._guest(generation),
            generation=generation,
            notes=text_of(annotation, "Annotation", longest=LONGEST_NOTES) or "",
        )
        if generation == 2:
            notes.assume(f"{name}: its guest boots with UEFI, which requires a generation 2 VM.")
        count = self._envelope.copies.get(attribute(self._system, "id"), 1)
        if count > 1:
            notes.assume(f"{name}: the file requests {count:,} instances of this VM. One is imported.")
        notes.assume(f"{name}: OVF files have no unique IDs for VMs. An ID was created from its name.")
        notes.assume(f"{name}: the file doesn't describe the workload. A typical load without clients was assumed.")
        judged(vm, notes, self._file.name)
        return FoundMachine(
            machine=vm,
            source=Source.OVF,
            file=str(self._file),
            disks=tuple(self._found),
            networks=networks,
            problems=notes.problems,
            assumed=notes.assumed,
        )

    def _called(self) -> str:
        told = (
            text_of(self._system, "Name"),
            text_of(self._hardware, "System", "VirtualSystemIdentifier"),
            attribute(self._system, "id"),
            self._file.stem,
        )
        names = (one_line(self._envelope.text(one or ""))[:LONGEST_NAME].strip() for one in told)
        return next((name for name in names if name), "unnamed")

    def _of(self, *kinds: int) -> list[Element]:
        return [one for kind, one in self._kinds if kind in kinds]

    def _number(self, item: Element, name: str) -> int | None:
        return self._envelope.integer(text_of(item, name))

    def _processors(self) -> int:
        for one in self._of(PROCESSORS):
            count = self._number(one, "VirtualQuantity")
            if count is None:  # oVirt's older files
                sockets, cores = self._number(one, "num_of_sockets"), self._number(one, "cpu_per_socket")
                count = None if sockets is None else sockets * (cores or 1)
            if count is not None:
                return count
        self._notes.assume(f"{self._name}: the number of processors isn't given. One processor was assumed.")
        return 1

    def _memory(self) -> int:
        """Return the memory in bytes. The default unit is MB, as in the first OVF version."""
        for one in self._of(MEMORY):
            quantity = self._number(one, "VirtualQuantity")
            units = self._envelope.text(text_of(one, "VirtualQuantityUnits") or text_of(one, "AllocationUnits") or "")
            if quantity is None:
                continue
            if not units:
                return min(quantity, 2**62) if quantity > _MOST_MB_OF_MEMORY else quantity * MIB
            size = bytes_of(quantity, units)
            if size is None or 0 < size < MIB:
                text = f"The memory of {self._name} is {quantity:,} '{one_line(units)[:40]}', which isn't a valid size."
                self._notes.doubt("units", text, f"{quantity:,} MB were assumed.")
                return min(quantity, _MOST_MB_OF_MEMORY) * MIB
            return size
        self._notes.assume(f"{self._name}: the memory isn't given. 512 MB were assumed.")
        return 512 * MIB

    def _adapters(self) -> tuple[tuple[NetworkAdapter, ...], tuple[str, ...]]:
        adapters, networks = [], []
        ports = [one for kind, one in self._kinds if local(one) == "ethernetportitem" or kind in ADAPTERS]
        for one in ports:
            names = (text_of(one, tag, longest=LONGEST_NAME) for tag in ("ElementName", "Name", "Caption"))
            name = next((one_line(told) for told in names if told), "Network Adapter")
            mac = mac_of(text_of(one, "Address") or text_of(one, "MACAddress") or "")
            adapters.append(NetworkAdapter(name, mac, None))
            network = self._envelope.text(text_of(one, "Connection", longest=LONGEST_NAME) or "")
            networks.append(one_line(network)[:LONGEST_NAME])
        return tuple(adapters), tuple(networks)

    def _guest(self, generation: int) -> Guest:
        """Identify the guest by VMware's or VirtualBox's exact type, then by the description, then by the number."""
        told = section(self._system, "OperatingSystemSection")
        exact = "" if told is None else attribute(told, "osType") or text_of(told, "OSType") or ""
        description = text_of(told, "Description", longest=LONGEST_NAME) or ""
        texts = (exact, description) if "linux" not in exact.lower() else (description, exact)
        system = guest_called(
            (*texts, text_of(told, "Info", longest=LONGEST_NAME) or ""), "" if told is None else attribute(told, "id")
        )
        guest = guest_with_drivers(system, generation)
        if system is None:
            self._notes.assume(f"{self._name}: the guest operating system isn't given. {guest.system} was assumed.")
        return guest

    def _attached(self, generation: int) -> tuple[VirtualDisk, ...]:
        drives = list(self._drives())
        self._other_devices()
        controllers = self._controllers()
        wanted = [self._was_at(drive, controllers) for drive, _ in drives]
        places = places_for(wanted, generation, self._name, self._notes)
        disks: list[VirtualDisk] = []
        taken: set[str] = set()
        for (_, meant), slot in zip(drives, places, strict=True):
            disk, found = self._disks.disk(meant, slot, self._name, self._notes)
            if disk.path.lower() in taken:  # disks without a file of their own
                disk = replace(disk, name=f"{len(disks)}-{disk.name}", path=f"{len(disks)}-{disk.path}"[:1_000])
                found = replace(found, key=disk.path.lower(), name=disk.name)
            taken.add(disk.path.lower())
            disks.append(disk)
            self._found.append(found)
        return tuple(disks)

    def _other_devices(self) -> None:
        """Add a warning for each disk that is attached to a device that Hyper-V doesn't support."""
        for kind, one in self._kinds:
            if kind in (*DISKS, 14, 15, 16) or not text_of(one, "HostResource"):
                continue
            meant = self._disks.meant(one)
            if meant.told is not None:
                name = one_line(text_of(one, "ElementName", longest=LONGEST_NAME) or meant.key)
                text = f"{name} of {self._name} isn't a disk drive. Hyper-V doesn't support this device."
                self._notes.doubt("device", text, "The device was left out.")

    def _drives(self) -> Iterator[tuple[Element | None, Meant]]:
        """Return the drives with their disks, each disk once."""
        own: set[str] = set()
        drives: list[tuple[Element | None, Meant]] = [(one, self._disks.meant(one)) for one in self._of(*DISKS)]
        if not drives and len(self._envelope.systems()) == 1 and self._envelope.disks:
            text = f"The file doesn't attach any of its disks to {self._name}."
            self._notes.doubt("no-drives", text, "All disks were attached in the order of the file.")
            drives = [(None, self._disks.entry(key)) for key in list(self._envelope.disks)[:64]]
        for drive, meant in drives:
            if meant.href.lower().endswith(".iso"):
                continue
            if meant.told is not None and not attribute(meant.told, "fileRef"):
                yield drive, meant  # an empty disk is only a size, so each drive that refers to it gets its own
                continue
            if meant.key in own and meant.key:
                self._notes.doubt(
                    "twice",
                    f"The disk {one_line(meant.key)[:100]} is attached to {self._name} twice.",
                    "It is attached once.",
                )
                continue
            own.add(meant.key)
            other = self._disks.owners.setdefault(meant.key, self._name) if meant.key else self._name
            if other != self._name:
                text = f"{other} and {self._name} share the disk {one_line(meant.key)[:100]}."
                self._notes.doubt("shared", text, "Each VM gets its own copy.")
            yield drive, meant

    def _controllers(self) -> dict[str, tuple[Controller, int]]:
        """Return the controllers by ID.

        SCSI controllers are numbered as they appear; IDE controllers have an address.
        """
        found = {text_of(one, "InstanceID"): (Controller.SCSI, number) for number, one in enumerate(self._of(SCSI))}
        for number, one in enumerate(self._of(IDE)):
            address = self._number(one, "Address")
            found[text_of(one, "InstanceID")] = (Controller.IDE, number if address is None else address)
        return {key: place for key, place in found.items() if key}

    def _was_at(self, drive: Element | None, controllers: dict[str, tuple[Controller, int]]) -> Slot | None:
        """Return the original location of a drive, if it was on SCSI or IDE."""
        place = controllers.get(text_of(drive, "Parent") or "") if drive is not None else None
        return None if place is None or drive is None else (*place, self._number(drive, "AddressOnParent") or 0)


def _is_efi(element: Element) -> bool:
    """Return whether the guest boots with UEFI, as VMware or VirtualBox describe it."""
    if local(element) in ("config", "extraconfig"):
        return attribute(element, "key") == "firmware" and attribute(element, "value").lower() == "efi"
    return local(element) == "firmware" and attribute(element, "type").upper().startswith("EFI")
