"""Reads VMs from OVF and OVA files (DMTF DSP0243), as VMware, VirtualBox, oVirt and XenServer write them.

Disks in other formats aren't read. Their sizes come from the OVF file.
"""

import hashlib
import re
import uuid
from collections.abc import Container, Iterator
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import BinaryIO
from xml.etree.ElementTree import Element

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vm_settings import Guest, MemorySettings, NetworkAdapter
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, MIB, format_bytes, one_line
from hvgui.exchange.imports.assumptions import assumed_vm, disk_slots_for, guest_system_named, guest_with_drivers
from hvgui.exchange.imports.found_vms import (
    LONGEST_NAME,
    LONGEST_NOTES,
    LONGEST_PATH,
    FoundDisk,
    FoundVm,
    ImportNotes,
    ImportRefusedError,
    SourceFormat,
    with_value_blockers,
)
from hvgui.exchange.imports.hyper_v import normalized_mac
from hvgui.exchange.imports.source_files import (
    DISK_SUFFIXES,
    MAX_BYTES,
    DiskReader,
    ImportFolder,
    OutsideFolderError,
    RealDisk,
    attribute_text,
    element_text,
    find_child,
    find_children,
    local_name,
    short_file_name,
)
from hvgui.exchange.recognition import is_tar_archive
from hvgui.exchange.vhd.errors import VhdError
from hvgui.requests.core.problems import warning

PROCESSORS = 3
MEMORY = 4
IDE = 5
SCSI = 6
ADAPTER = 10
"""Resource types of CIM_ResourceAllocationSettingData."""
DISKS = (17, 19, 31, 32)
"""Disk drive, storage extent (XenServer), logical disk and storage volume (2.0)."""
ADAPTERS = (ADAPTER, 33)
_REMOVABLE_DRIVES = (14, 15, 16)
"""Floppy, CD and DVD drives."""
_USUAL_DEVICES = (PROCESSORS, MEMORY, IDE, SCSI, *ADAPTERS, *DISKS, *_REMOVABLE_DRIVES, 20, 24)
"""Devices that are imported, or whose like every Hyper-V VM has: 20 is a SATA controller, and 24 a graphics card."""
_MAX_MB_OF_MEMORY = 2**28
"""A larger number can't be in MB, so it is read as bytes."""

MAX_SYSTEMS = 100
_MAX_ITEMS = 1_000
_MAX_PARENTS = 50
_ITEMS = ("item", "storageitem", "ethernetportitem")
_PROPERTY = re.compile(r"\$\{([^{}]{1,200})\}")
_INTEGER = re.compile(r"\s*([+-]?[0-9]{1,18})(?:\.0*)?\s*")

DEFAULT_BYTES = 127 * GIB
"""Hyper-V Manager's default size for a new disk."""

_FACTOR = re.compile(r"([0-9]{1,15})(?:\^([0-9]{1,2}))?")
_UNIT_BYTES = {
    "": 1,
    "b": 1,
    "byte": 1,
    "bytes": 1,
    **dict.fromkeys(("kb", "kib", "kbyte", "kbytes", "kilobyte", "kilobytes", "kibibytes", "kbs"), 2**10),
    **dict.fromkeys(("mb", "mib", "mbyte", "mbytes", "megabyte", "megabytes", "mebibytes", "mbs"), 2**20),
    **dict.fromkeys(("gb", "gib", "gbyte", "gbytes", "gigabyte", "gigabytes", "gibibytes", "gbs"), 2**30),
    **dict.fromkeys(("tb", "tib", "tbyte", "tbytes", "terabyte", "terabytes", "tebibytes", "tbs"), 2**40),
}
_MAX_SIZE_BYTES = 2**62

_TAR_BLOCK_BYTES = 512
_MAX_MEMBERS = 10_000
_TAR_FILE_TYPES = (b"0", b"\0", b"7")
_TAR_LONG_NAME_TYPE = b"L"
_CHUNK_NUMBER = re.compile(r"\.[0-9]{9}$")


def read_ovf_vms(file: Path, root: Element, *, archive: bool = False) -> list[FoundVm]:
    """Return every virtual system in an envelope. An OVF file from an archive has no files next to it."""
    envelope = Envelope(root)
    disks = OvfDisks(envelope, None, _packed_names(file)) if archive else OvfDisks(envelope, file.parent)
    name_hash = hashlib.sha256(file.name.encode("utf-8", errors="replace")).hexdigest()
    machines = [
        _SystemReader(file, envelope, disks, system).machine(f"{name_hash} {number}")
        for number, system in enumerate(envelope.systems())
    ]
    return _with_unused_disk_warning(machines, envelope)


def _parent_keys(envelope: Envelope) -> set[str]:
    return {attribute_text(disk, "parentRef") for disk in envelope.disks.values()}


def _with_unused_disk_warning(machines: list[FoundVm], envelope: Envelope) -> list[FoundVm]:
    """Report unattached disks in the notes of the first VM. Parent disks don't need a drive."""
    parent_keys = _parent_keys(envelope)
    unused = [key for key in envelope.disks if key not in envelope.named and key not in parent_keys]
    if not machines or not unused or any(problem.code == "no-drives" for problem in machines[0].problems):
        return machines
    named = list_names([one_line(key)[:60] for key in unused], commas_only=True)
    if len(unused) == 1:
        text = f"The file has a disk that no VM uses: {named}."
        remedy = "The disk was left out."
    else:
        text = f"The file has {len(unused):,} disks that no VM uses: {named}."
        remedy = "The disks were left out."
    problem = warning("unused-disk", text, remedy, subject=named)
    return [replace(machines[0], problems=(*machines[0].problems, problem)), *machines[1:]]


class _SystemReader:
    """Reads one virtual system of an OVF file."""

    def __init__(self, file: Path, envelope: Envelope, disks: OvfDisks, system: Element) -> None:
        self._file = file
        self._envelope = envelope
        self._disks = disks
        self._system = system
        hardware = find_sections(system, "VirtualHardwareSection")
        self._hardware = next((section for section in hardware if envelope.items(section)), next(iter(hardware), None))
        self._items = envelope.items(self._hardware)
        self._typed_items = [(envelope.integer(element_text(item, "ResourceType")), item) for item in self._items]
        self._notes = ImportNotes()
        self._found_disks: list[FoundDisk] = []
        self._name = self._vm_name()

    def machine(self, seed_text: str) -> FoundVm:
        """Return the VM that the file describes, with assumptions for everything else."""
        notes = self._notes
        name = self._name
        adapters, networks = self._adapters()
        generation = 2 if any(map(_is_efi, self._system.iter())) else 1
        annotation = find_section(self._system, "AnnotationSection")
        vm = assumed_vm(
            name,
            str(uuid.uuid5(uuid.NAMESPACE_OID, f"ovf {seed_text}")),
            vcpus=self._processors(),
            memory=MemorySettings(self._memory()),
            disks=self._attached_disks(generation),
            adapters=adapters,
            guest=self._guest(generation),
            generation=generation,
            notes=element_text(annotation, "Annotation", longest=LONGEST_NOTES) or "",
        )
        if generation == 2:
            notes.assume(f"{name}: its guest boots with UEFI, which requires a generation 2 VM.")
        count = self._envelope.copies.get(attribute_text(self._system, "id"), 1)
        if count > 1:
            notes.assume(f"{name}: the file requests {count:,} instances of this VM. One is imported.")
        notes.assume(f"{name}: OVF files have no unique IDs for VMs. An ID was generated from its name.")
        notes.assume(f"{name}: the file doesn't describe the workload. A typical load and no clients were assumed.")
        with_value_blockers(vm, notes, self._file.name)
        return FoundVm(
            machine=vm,
            source=SourceFormat.OVF,
            file=str(self._file),
            disks=tuple(self._found_disks),
            networks=networks,
            problems=notes.problems_of(vm.name),
            assumed=notes.assumed,
        )

    def _vm_name(self) -> str:
        candidates = (
            element_text(self._system, "Name"),
            element_text(self._hardware, "System", "VirtualSystemIdentifier"),
            attribute_text(self._system, "id"),
            self._file.stem,
        )
        names = (one_line(self._envelope.text(candidate or ""))[:LONGEST_NAME].strip() for candidate in candidates)
        return next((name for name in names if name), "unnamed")

    def _items_of_type(self, *kinds: int) -> list[Element]:
        return [item for kind, item in self._typed_items if kind in kinds]

    def _number(self, item: Element, name: str) -> int | None:
        return self._envelope.integer(element_text(item, name))

    def _processors(self) -> int:
        for item in self._items_of_type(PROCESSORS):
            count = self._number(item, "VirtualQuantity")
            if count is None:  # oVirt's older files
                sockets = self._number(item, "num_of_sockets")
                cores = self._number(item, "cpu_per_socket")
                count = None if sockets is None else sockets * (cores or 1)
            if count is not None:
                return count
        self._notes.assume(f"{self._name}: the number of processors isn't specified. One processor was assumed.")
        return 1

    def _memory(self) -> int:
        """Return the memory in bytes. The default unit is MB, as in the first OVF version."""
        for item in self._items_of_type(MEMORY):
            quantity = self._number(item, "VirtualQuantity")
            units = self._envelope.text(
                element_text(item, "VirtualQuantityUnits") or element_text(item, "AllocationUnits") or ""
            )
            if quantity is None:
                continue
            if not units:
                if quantity > _MAX_MB_OF_MEMORY:
                    return min(quantity, 2**62)
                return quantity * MIB
            size = size_in_bytes(quantity, units)
            if size is None or 0 < size < MIB:
                text = f"The memory of {self._name} is {quantity:,} '{one_line(units)[:40]}', which isn't a valid size."
                self._notes.doubt("units", text, f"{quantity:,} MB was assumed.")
                return min(quantity, _MAX_MB_OF_MEMORY) * MIB
            return size
        self._notes.assume(f"{self._name}: the memory isn't specified. 512 MB was assumed.")
        return 512 * MIB

    def _adapters(self) -> tuple[tuple[NetworkAdapter, ...], tuple[str, ...]]:
        adapters, networks = [], []
        ports = [item for kind, item in self._typed_items if local_name(item) == "ethernetportitem" or kind in ADAPTERS]
        for port in ports:
            names = (element_text(port, tag, longest=LONGEST_NAME) for tag in ("ElementName", "Name", "Caption"))
            name = next((one_line(text) for text in names if text), "Network Adapter")
            mac = normalized_mac(element_text(port, "Address") or element_text(port, "MACAddress") or "")
            adapters.append(NetworkAdapter(name, mac, None))
            network = self._envelope.text(element_text(port, "Connection", longest=LONGEST_NAME) or "")
            networks.append(one_line(network)[:LONGEST_NAME])
        return tuple(adapters), tuple(networks)

    def _guest(self, generation: int) -> Guest:
        """Identify the guest by VMware's or VirtualBox's exact type, then by the description, then by the number."""
        section = find_section(self._system, "OperatingSystemSection")
        exact_type = cim_number = ""
        if section is not None:
            exact_type = attribute_text(section, "osType") or element_text(section, "OSType") or ""
            cim_number = attribute_text(section, "id")
        description = element_text(section, "Description", longest=LONGEST_NAME) or ""
        info = element_text(section, "Info", longest=LONGEST_NAME) or ""
        texts = (exact_type, description, info)
        if "linux" in exact_type.lower():
            texts = (description, exact_type, info)  # The description may name the distribution.
        system = guest_system_named(texts, cim_number)
        guest = guest_with_drivers(system, generation)
        if system is None:
            self._notes.assume(f"{self._name}: the guest operating system isn't specified. {guest.system} was assumed.")
        return guest

    def _attached_disks(self, generation: int) -> tuple[VirtualDisk, ...]:
        drives = list(self._drives())
        self._report_other_devices()
        controllers = self._controllers()
        wanted = [self._original_slot(drive, controllers) for drive, _ in drives]
        places = disk_slots_for(wanted, generation, self._name, self._notes)
        disks: list[VirtualDisk] = []
        taken: set[str] = set()
        for (_, referenced), slot in zip(drives, places, strict=True):
            disk, found_disk = self._disks.disk(referenced, slot, self._name, self._notes)
            if disk.path.lower() in taken:  # disks without a file of their own
                disk = replace(disk, name=f"{len(disks)}-{disk.name}", path=f"{len(disks)}-{disk.path}"[:1_000])
                found_disk = replace(found_disk, key=disk.path.lower(), name=disk.name)
            taken.add(disk.path.lower())
            disks.append(disk)
            self._found_disks.append(found_disk)
        return tuple(disks)

    def _report_other_devices(self) -> None:
        """Name the devices and media that are left out. A disk on a device that Hyper-V lacks gets a warning."""
        parts = []
        for kind, item in self._typed_items:
            referenced = self._disks.meant(item)
            has_resource = bool(element_text(item, "HostResource"))
            title = element_text(item, "ElementName") or element_text(item, "Caption")
            if referenced.href.lower().endswith(".iso") or (kind in _REMOVABLE_DRIVES and referenced.href):
                parts.append(short_file_name(referenced.href))
            elif kind not in (*DISKS, *_REMOVABLE_DRIVES) and has_resource and referenced.told is not None:
                name = one_line(title or referenced.key)[:LONGEST_NAME]
                text = f"{name} of {self._name} isn't a disk drive. Hyper-V doesn't support this device."
                self._notes.doubt("device", text, "The device was left out.")
            elif kind not in _USUAL_DEVICES and local_name(item) != "ethernetportitem":
                parts.append(title or f"a device of type {kind}")
        self._notes.leave_out(self._name, parts)

    def _drives(self) -> Iterator[tuple[Element | None, ReferencedDisk]]:
        """Return the drives with their disks, each disk once."""
        attached_keys: set[str] = set()
        drives: list[tuple[Element | None, ReferencedDisk]] = [
            (item, self._disks.meant(item)) for item in self._items_of_type(*DISKS)
        ]
        if not drives and len(self._envelope.systems()) == 1 and self._envelope.disks:
            text = f"The file doesn't attach any of its disks to {self._name}."
            self._notes.doubt("no-drives", text, "All disks were attached in the order listed in the file.")
            parent_keys = _parent_keys(self._envelope)
            keys = [key for key in self._envelope.disks if key not in parent_keys] or list(self._envelope.disks)
            drives = [(None, self._disks.entry(key)) for key in keys[:64]]
        for drive, referenced in drives:
            if referenced.href.lower().endswith(".iso"):
                continue
            if referenced.is_empty:
                yield drive, referenced  # an empty disk is only a size, so each drive that refers to it gets its own
                continue
            if referenced.key in attached_keys and referenced.key:
                self._notes.doubt(
                    "twice",
                    f"The disk {one_line(referenced.key)[:100]} is attached to {self._name} twice.",
                    "The duplicate was removed.",
                )
                continue
            attached_keys.add(referenced.key)
            other = self._name
            if referenced.key:
                other = self._disks.owners.setdefault(referenced.key, self._name)
            if other != self._name:
                text = f"{other} and {self._name} share the disk {one_line(referenced.key)[:100]}."
                self._notes.doubt("shared", text, "Each VM gets its own copy.")
            yield drive, referenced

    def _controllers(self) -> dict[str, tuple[Controller, int]]:
        """Return the controllers by ID.

        SCSI controllers are numbered as they appear; IDE controllers have an address.
        """
        controllers = {
            element_text(item, "InstanceID"): (Controller.SCSI, number)
            for number, item in enumerate(self._items_of_type(SCSI))
        }
        for number, item in enumerate(self._items_of_type(IDE)):
            address = self._number(item, "Address")
            controllers[element_text(item, "InstanceID")] = (Controller.IDE, number if address is None else address)
        return {key: place for key, place in controllers.items() if key}

    def _original_slot(self, drive: Element | None, controllers: dict[str, tuple[Controller, int]]) -> Slot | None:
        """Return the original location of a drive, if it was on SCSI or IDE."""
        if drive is None:
            return None
        place = controllers.get(element_text(drive, "Parent") or "")
        if place is None:
            return None
        return (*place, self._number(drive, "AddressOnParent") or 0)


def _is_efi(element: Element) -> bool:
    """Return whether the guest boots with UEFI, as VMware or VirtualBox describe it."""
    if local_name(element) in ("config", "extraconfig"):
        return attribute_text(element, "key") == "firmware" and attribute_text(element, "value").lower() == "efi"
    return local_name(element) == "firmware" and attribute_text(element, "type").upper().startswith("EFI")


def is_envelope(root: Element) -> bool:
    """Whether a document is an OVF file."""
    return local_name(root) == "envelope"


class Envelope:
    """One OVF file."""

    def __init__(self, root: Element) -> None:
        self._root = root
        self.option = self._chosen_option()
        self._values = dict(self._properties(root))
        references = [file for section in find_sections(root, "References") for file in find_children(section, "File")]
        self.files = {attribute_text(file, "id"): file for file in references}
        disks = [disk for section in find_sections(root, "DiskSection") for disk in find_children(section, "Disk")]
        self.disks = {attribute_text(disk, "diskId"): disk for disk in disks}

    @cached_property
    def named(self) -> frozenset[str]:
        """Return the disks that the file refers to anywhere, in any deployment option."""
        texts = [
            (element.text or "").strip()
            for element in self._root.iter()
            if local_name(element) in ("hostresource", "instanceid")
        ]
        return frozenset(part for text in texts for part in (text, text.rsplit("/", 1)[-1]) if part in self.disks)

    @cached_property
    def copies(self) -> dict[str, int]:
        """Return the requested number of copies of each virtual system, by ID (OVF 2.0)."""
        sections = [element for element in self._root.iter() if local_name(element) == "scaleoutsection"]
        counts = {attribute_text(section, "id"): find_child(section, "InstanceCount") for section in sections}
        return {
            key: self.integer(attribute_text(count, "default")) or 1
            for key, count in counts.items()
            if count is not None
        }

    def systems(self) -> list[Element]:
        """Return every virtual system, including those in collections."""
        systems: list[Element] = []
        pending = [self._root]
        while pending and len(systems) < MAX_SYSTEMS:
            for child in pending.pop(0):
                if _is_section(child, "VirtualSystem"):
                    systems.append(child)
                elif _is_section(child, "VirtualSystemCollection"):
                    pending.append(child)
        return systems[:MAX_SYSTEMS]

    def items(self, hardware: Element | None) -> list[Element]:
        """Return the hardware items of the selected deployment option.

        An item specific to the option replaces the general item with the same ID.
        """
        if hardware is None:
            return []
        items = [child for child in hardware if local_name(child) in _ITEMS][:_MAX_ITEMS]
        # An item with a bound only gives the range of another one.
        items = [item for item in items if attribute_text(item, "bound").lower() not in ("min", "max")]
        items = [item for item in items if self.counts(item)]
        specific = [item for item in items if attribute_text(item, "configuration")]
        replaced_ids = {element_text(item, "InstanceID") for item in specific} - {None, ""}
        return [
            item
            for item in items
            if attribute_text(item, "configuration") or element_text(item, "InstanceID") not in replaced_ids
        ]

    def counts(self, element: Element) -> bool:
        """Return whether an element applies to the selected deployment option."""
        wanted = attribute_text(element, "configuration").split()
        return not wanted or not self.option or self.option in wanted

    def text(self, told: str) -> str:
        """Return a text with each `${key}` replaced by that property's value. Unknown ones stay as they are."""
        if "$" in told:
            return _PROPERTY.sub(lambda match: self._values.get(match[1].strip(), match[0]), told)
        return told

    def integer(self, told: str | None) -> int | None:
        """Parse a whole number, resolving a reference to a property if there is one."""
        match = _INTEGER.fullmatch(self.text(told or ""))
        return int(match[1]) if match else None

    def _chosen_option(self) -> str:
        """Return the ID of the default deployment option, or else of the first. Empty: there are none."""
        options = []
        for section in find_sections(self._root, "DeploymentOptionSection"):
            options += find_children(section, "Configuration")
        for option in options:
            if attribute_text(option, "default").lower() in ("true", "1"):
                return attribute_text(option, "id")
        return attribute_text(options[0], "id") if options else ""

    def _properties(self, root: Element) -> Iterator[tuple[str, str]]:
        """Return property defaults by key, both the plain key and the one qualified by class and instance."""
        for product in (element for element in root.iter() if _is_section(element, "ProductSection")):
            kind = attribute_text(product, "class")
            instance = attribute_text(product, "instance")
            for definition in find_children(product, "Property"):
                key = attribute_text(definition, "key")
                value = attribute_text(definition, "value")
                for other in find_children(definition, "Value"):
                    if attribute_text(other, "configuration") and self.counts(other):
                        value = attribute_text(other, "value")
                yield key, value
                if kind and instance:
                    yield f"{kind}.{key}.{instance}", value
                elif kind:
                    yield f"{kind}.{key}", value


def find_sections(parent: Element, name: str) -> list[Element]:
    """Return the sections with the given name, in any OVF version's syntax."""
    return [child for child in parent if _is_section(child, name)]


def find_section(parent: Element, name: str) -> Element | None:
    """Return the first section with a name."""
    return next(iter(find_sections(parent, name)), None)


def _is_section(element: Element, name: str) -> bool:
    if local_name(element) in ("section", "content"):
        kind = attribute_text(element, "type").rpartition(":")[2].lower()
        return kind in (f"{name}_type".lower(), name.lower())
    return local_name(element) == name.lower()


class ReferencedDisk(msgspec.Struct, frozen=True):
    """The disk that a drive refers to."""

    key: str
    """The ID of the disk or its file, or empty if the OVF file gives none."""
    told: Element | None
    """The disk's entry in the DiskSection."""
    reference: Element | None
    """The entry of the disk's file in the References."""
    drive: Element | None = None
    """The drive that refers to it. The size of an empty disk is stored there."""

    @property
    def is_empty(self) -> bool:
        """Return whether the disk has only a size, and no file."""
        return self.told is not None and not attribute_text(self.told, "fileRef")

    @property
    def href(self) -> str:
        """Return the name of its file as written in the OVF file."""
        if self.reference is None:
            return ""
        return attribute_text(self.reference, "href")


class OvfDisks:
    """Finds the disks of an OVF file and their files."""

    def __init__(self, envelope: Envelope, folder: Path | None, packed: Container[str] = ()) -> None:
        """`folder` is None if the OVF file came from an archive. That has the `packed` files, which aren't read."""
        self._envelope = envelope
        self._folder = None if folder is None else ImportFolder(folder)
        self._reader = None if folder is None else DiskReader(folder)
        self._packed = packed
        self._missing_hrefs: set[str] = set()
        self.owners: dict[str, str] = {}
        """The owner of each disk, by key."""

    def meant(self, drive: Element) -> ReferencedDisk:
        """Return the disk that a drive refers to: `ovf:/disk/<id>`, `/disk/<id>`, `ovf:/file/<id>` or an image's path.

        XenServer uses the disk's ID as the drive's ID.
        """
        disks = self._envelope.disks
        files = self._envelope.files
        resource = self._envelope.text(element_text(drive, "HostResource") or "")
        names = [resource, resource.rsplit("/", 1)[-1], element_text(drive, "InstanceID") or ""]
        key = next((name for name in names if name in disks), "")
        if key:
            return self.entry(key)
        key = next((name for name in names[:2] if name in files), "")
        return ReferencedDisk(key or names[1], None, files.get(key), drive)

    def entry(self, key: str) -> ReferencedDisk:
        """Return a disk of the DiskSection."""
        entry = self._envelope.disks[key]
        files = self._envelope.files
        reference = attribute_text(entry, "fileRef")
        if reference not in files:
            reference = reference.rsplit("/", 1)[-1]
        return ReferencedDisk(key, entry, files.get(reference))

    def disk(self, meant: ReferencedDisk, slot: Slot, name: str, notes: ImportNotes) -> tuple[VirtualDisk, FoundDisk]:
        """Return the disk as it will be imported, and add warnings about its file."""
        if meant.href:
            label = one_line(short_file_name(meant.href))
            stem = Path(label).stem
        else:
            label = one_line(f"disk {meant.key or slot[2]}")
            stem = Path(one_line(meant.key)).stem
        stem = stem[:100].strip() or f"disk{slot[2]}"
        if meant.drive is None:
            size, why = self._capacity(meant.told)
        else:
            size = self._size_from_drive(meant.drive)
            why = ""
        disk = VirtualDisk(
            name=f"{stem}.vhd",
            size_bytes=DEFAULT_BYTES if size is None else size,
            kind=DiskKind.DYNAMIC,
            file_bytes=0,
            path=(meant.href or f"{meant.key or slot[2]}.vhd")[: LONGEST_PATH + 1],
            controller=slot[0],
            controller_number=slot[1],
            controller_location=slot[2],
        )
        real = self._read_file(meant.href, f"{label} of {name}", notes) if meant.href else None
        # A differencing file names its parents itself, and they were read with it.
        parent_bytes = 0 if real is not None and real.parents else self._parent_bytes(meant, label, name, notes)
        if real is not None:
            return _with_real_file(disk, real, parent_bytes), _found_disk(disk, real)
        if size is None:
            notes.doubt(
                "no-size", f"The size of {label} of {name} isn't specified{why}.", "A size of 127 GB was assumed."
            )
        kind = DiskKind.DYNAMIC if meant.is_empty else None
        populated = min(disk.size_bytes, self._populated_bytes(meant) + parent_bytes)
        is_unread = bool(meant.href) and meant.href not in self._missing_hrefs
        found_disk = FoundDisk(disk.path.lower(), disk.name, "", kind, disk.size_bytes, is_unread=is_unread)
        return replace(disk, file_bytes=populated), found_disk

    def _parent_bytes(self, child: ReferencedDisk, label: str, name: str, notes: ImportNotes) -> int:
        """Return the data in the disks that a disk builds on. They become part of it, and the notes say so."""
        labels_by_key: dict[str, str] = {}
        total_bytes = 0
        upper = child
        while upper.told is not None and (key := attribute_text(upper.told, "parentRef")):
            is_endless = key == child.key or key in labels_by_key or len(labels_by_key) == _MAX_PARENTS
            if is_endless or key not in self._envelope.disks:
                why = "whose chain of parents doesn't end" if is_endless else "which the file doesn't list"
                text = f"{label} of {name} builds on the disk {one_line(key)[:60]}, {why}."
                notes.doubt("unlisted-parent", text, "The data of that disk isn't counted.")
                break
            upper = self.entry(key)
            labels_by_key[key] = one_line(short_file_name(upper.href) if upper.href else f"disk {key}")[:100]
            real = self._read_file(upper.href, f"{labels_by_key[key]} of {name}", notes) if upper.href else None
            total_bytes += self._populated_bytes(upper) if real is None else real.file_bytes
        if labels_by_key:
            parents = list_names(list(labels_by_key.values()))
            notes.assume(f"{name}: {label} builds on {parents}. They're imported as one disk, with the data of all.")
        return total_bytes

    def _capacity(self, entry: Element | None) -> tuple[int | None, str]:
        """Return a disk's size, or the reason why it is unknown. oVirt writes it in GB, as `size`."""
        if entry is None:
            return None, ""
        text = attribute_text(entry, "capacity")
        units = attribute_text(entry, "capacityAllocationUnits")
        quantity = self._envelope.integer(text)
        if quantity is None and not text:
            quantity = self._envelope.integer(attribute_text(entry, "size"))
            units = "GB"
        size = size_in_bytes(quantity, self._envelope.text(units))
        if size is not None and size > 0:
            return -(-size // 512) * 512, ""
        if not text:
            return None, ""
        return None, f" ('{one_line(text)[:40]} {one_line(units)[:40]}')"

    def _size_from_drive(self, drive: Element) -> int | None:
        """Return the size of an empty disk if its drive gives it in a byte unit. Other quantities count drives."""
        units = element_text(drive, "VirtualQuantityUnits") or element_text(drive, "AllocationUnits") or ""
        size = size_in_bytes(self._envelope.integer(element_text(drive, "VirtualQuantity")), self._envelope.text(units))
        if units and size is not None and size > 512:
            return -(-size // 512) * 512
        return None

    def _populated_bytes(self, referenced: ReferencedDisk) -> int:
        """Return the size of the data that the guest has written, if the file contains it."""
        for element, name in ((referenced.told, "populatedSize"), (referenced.reference, "size")):
            if element is None:
                continue
            size = self._envelope.integer(attribute_text(element, name))
            if size is not None and size >= 0:
                return size
        return 0

    def _read_file(self, href: str, subject: str, notes: ImportNotes) -> RealDisk | None:
        """Read a real VHD or VHDX file. Files in other formats are only checked for existence."""
        remedy = "The disk is imported with the size specified in the OVF file."
        if short_file_name(href).lower() in self._packed:
            return None
        try:
            path = None if self._folder is None else self._folder.located(href)
            if path is None or self._reader is None:
                self._missing_hrefs.add(href)
                notes.doubt("missing-disk", f"{subject} is missing.", remedy)
            elif path.suffix.lower() in DISK_SUFFIXES:
                return self._reader.look_at(path)
            else:
                notes.doubt("format", f"{subject} isn't a VHD file and wasn't read.", remedy)
        except OutsideFolderError as error:
            notes.block(
                "outside",
                f"Can't use {subject}: {error}.",
                "Copy the actual file to the folder that contains the OVF file.",
            )
        except VhdError as error:
            notes.block("damaged", f"Can't use {subject}: {one_line(str(error))}.", "Export the VM again.")
        return None


def _found_disk(disk: VirtualDisk, real: RealDisk) -> FoundDisk:
    return FoundDisk(disk.path.lower(), disk.name, str(real.path), real.kind, real.size_bytes, real.file_bytes)


def _with_real_file(disk: VirtualDisk, real: RealDisk, parent_bytes: int) -> VirtualDisk:
    kind = DiskKind.FIXED if real.kind is DiskKind.FIXED else DiskKind.DYNAMIC
    size = min(real.all_bytes + parent_bytes, 2 * real.size_bytes)
    return replace(disk, size_bytes=real.size_bytes, kind=kind, file_bytes=size, origin=f"vhd {real.unique_id}")


def bytes_per_unit(units: str) -> int | None:
    """Return how many bytes a unit has. None: it's unknown."""
    first, *rest = units.lower().replace(" ", "").replace("x", "*").split("*")
    factor = _UNIT_BYTES.get(first)
    for part in rest:
        match = _FACTOR.fullmatch(part)
        if match is None or factor is None:
            return None
        power = int(match[2] or 1)
        if int(match[1]) > 1 and power * int(match[1]).bit_length() > 128:
            return None
        factor = min(_MAX_SIZE_BYTES, factor * int(match[1]) ** power)
    return factor


def size_in_bytes(quantity: int | None, units: str) -> int | None:
    """Return a size in bytes, or None if it is missing or its units are unknown."""
    factor = bytes_per_unit(units)
    if quantity is None or factor is None:
        return None
    return max(-1, min(quantity * factor, _MAX_SIZE_BYTES))


def read_ovf_from_ova(path: Path) -> bytes:
    """Return the OVF file in an archive. Raises ImportRefusedError if there is none or the archive is truncated.

    Headers are read one by one and members are skipped. Nothing is extracted, and stated sizes aren't trusted.
    """
    name = one_line(path.name)[:200]
    try:
        with path.open("rb") as file:
            content = _first_ovf(file, path.stat().st_size)
    except ValueError as error:
        raise ImportRefusedError(f"{name} is a damaged archive: {error}. Copy the file again.") from None
    if content is None:
        raise ImportRefusedError(
            f"{name} is an archive without an OVF file. Extract it, and open the extracted folder."
        )
    return content


def _first_ovf(file: BinaryIO, file_bytes: int) -> bytes | None:
    for name, size in _members(file, file_bytes):
        if name.lower().endswith(".ovf"):
            if size > MAX_BYTES:
                raise ValueError(f"its OVF file is too large ({format_bytes(size)})")
            return file.read(size)
    return None


def _packed_names(path: Path) -> set[str]:
    """Return the files that are whole in an archive, in lower case. A large one can be split into numbered chunks."""
    names = set()
    with suppress(ValueError), path.open("rb") as file:
        for name, _ in _members(file, path.stat().st_size):
            names.add(_CHUNK_NUMBER.sub("", short_file_name(name).lower()))
    return names


def _members(file: BinaryIO, file_bytes: int) -> Iterator[tuple[str, int]]:
    """Yield the name and size of each file in an archive, which is then at its content. Raises ValueError."""
    place = 0
    long_name = ""
    for _ in range(_MAX_MEMBERS):
        file.seek(place)
        head = file.read(_TAR_BLOCK_BYTES)
        if place and not head.strip(b"\0"):
            return
        if len(head) < _TAR_BLOCK_BYTES or not is_tar_archive(head):
            raise ValueError("it contains an invalid entry")
        size = _tar_size(head[124:136])
        if place + _TAR_BLOCK_BYTES + size > file_bytes:
            raise ValueError("it is truncated")
        kind = head[156:157]
        member_name = long_name or _tar_text(head[:100])
        long_name = _tar_text(file.read(min(size, 4_096))) if kind == _TAR_LONG_NAME_TYPE else ""
        if kind in _TAR_FILE_TYPES:
            yield member_name, size
        place += _TAR_BLOCK_BYTES + -(-size // _TAR_BLOCK_BYTES) * _TAR_BLOCK_BYTES


def _tar_size(field: bytes) -> int:
    """Parse a size field: octal digits, or a binary number if the highest bit is set."""
    if field[0] & 0x80:
        return int.from_bytes(bytes([field[0] & 0x7F]) + field[1:], "big")
    digits = field.strip(b" \0")
    return int(digits, 8) if digits else 0


def _tar_text(raw: bytes) -> str:
    return raw.split(b"\0", 1)[0].decode("utf-8", errors="replace")
