"""Reads a VM from a Hyper-V configuration, with its disks, network adapters, snapshots and saved memory.

hvgui takes only the size, type and chain of a foreign disk, not the guest's data. The disk's mark is derived from its
unique ID, so two imports of one file have the same content.

The structure of a configuration is that of `export.configuration`. These files don't describe the guest's workload, so
it is assumed.
"""

import re
import uuid
from collections.abc import Iterator
from pathlib import Path
from xml.etree.ElementTree import Element

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller, DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vm_settings import Guest, GuestMemory, MemorySettings, NetworkAdapter, Scheduling
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import MIB, one_line
from hvgui.exchange.building.workloads import (
    KnownGuest,
    assumed_clients,
    assumed_cold_zero_share,
    assumed_load,
    assumed_regions,
)
from hvgui.exchange.export.configuration import HVGUI, IDE, SCSI
from hvgui.exchange.export.plan import DISKS, MACHINES
from hvgui.exchange.imports.assumptions import default_guest
from hvgui.exchange.imports.found_vms import (
    LONGEST_NAME,
    LONGEST_NOTES,
    LONGEST_PATH,
    FoundDisk,
    FoundVm,
    ImportNotes,
    SourceFormat,
    with_value_blockers,
)
from hvgui.exchange.imports.source_files import (
    DISK_SUFFIXES,
    DiskReader,
    ImportFolder,
    OtherFormatError,
    OutsideFolderError,
    RealDisk,
    disk_folders,
    element_boolean,
    element_integer,
    element_text,
    file_within,
    find_child,
    find_children,
    local_name,
    short_file_name,
)
from hvgui.exchange.vhd.errors import VhdError
from hvgui.requests.checks.vms.incoming_vm import STAND_IN_DISK_BYTES
from hvgui.requests.network.adapters import HIGHEST_VLAN

DEFAULT_DISK_BYTES = STAND_IN_DISK_BYTES
"""Hyper-V Manager's default size for a new disk."""

DEFAULT_MEMORY_MB = 512
"""Hyper-V Manager's default in those releases."""
_NUMBERED = re.compile(r"(?:controller|drive)([0-9]{1,3})")
_LEGACY_CARD = re.compile(r"ethernet_card[0-9]+")
_VLAN = re.compile(r"[0-9]{1,4}")
_MAC = re.compile(r"[0-9A-F]{12}")
_MAX_MB = 2**40

MIN_BYTES = 16 * MIB
"""Every VM of 2016 and later has a `.vmrs` file. A smaller one holds no memory."""


class ConfigurationFiles(msgspec.Struct, frozen=True):
    """The configuration files of one VM, and the folder that contains its disks."""

    file: Path
    root: Element
    folder: Path
    source: SourceFormat
    snapshots: tuple[tuple[Path, Element], ...] = ()
    brings_disks: bool = True
    """Whether disk files are expected. A single configuration file or a configuration-only export has none."""

    @property
    def is_export(self) -> bool:
        """Return whether the configuration is where an export has it."""
        return self.file.parent.name == MACHINES


class _DiskSet(msgspec.Struct, frozen=True):
    """A snapshot, or the current state, with the disk files that it uses."""

    disks: tuple[VirtualDisk, ...]
    real: dict[str, RealDisk]
    """By the path of the disk."""

    @property
    def depth(self) -> int:
        """Return the length of the longest chain of parent disks."""
        return max((len(disk.parents) for disk in self.real.values()), default=0)


def read_hyper_v_vm(given: ConfigurationFiles) -> FoundVm:
    """Read a VM from Hyper-V's configuration and its files."""
    notes = ImportNotes()
    name = vm_name_of(given.root, notes, given.file.stem)
    guid = vm_guid_of(given.root, notes, name, f"{name} {given.file.stem}")
    vm = configured_vm(given.root, notes, name, guid)
    collector = _DiskCollector(given, notes, name)
    current = collector.disks_of(given.root)
    snapshots = [(path, root, collector.disks_of(root)) for path, root in given.snapshots]
    # Parents first: their disk chains are shorter.
    snapshots.sort(key=lambda entry: (entry[2].depth, entry[0].name))
    collector.check_folders()
    _report_left_out(given.root, notes, name)
    tree, disks = _snapshot_tree(vm, snapshots, current, collector)
    memory_bytes = saved_bytes(given.file, given.folder, vm.memory.settings.most_bytes)
    vm = replace(
        vm,
        disks=disks,
        snapshots=tree,
        current_snapshot=_parent_snapshot(disks, tree),
        last_snapshot=len(tree),
        state=VmState.SAVED if memory_bytes else VmState.OFF,
        saved_bytes=memory_bytes,
    )
    with_value_blockers(vm, notes, given.file.name)
    return FoundVm(
        machine=vm,
        source=given.source,
        file=str(given.file),
        disks=tuple(collector.found_disks.values()),
        networks=adapters_of(given.root)[1],
        problems=notes.problems_of(vm.name),
        assumed=notes.assumed,
    )


def _report_left_out(root: Element, notes: ImportNotes, name: str) -> None:
    """Report each device with a name, and each file, that hasn't become an adapter or a disk."""
    read_paths = {drive.path for drive in drives_of(root) if drive.type != "iso"}
    read_devices = {*(device for _, device in _buses(root)), *(card for card, _ in _cards(root))}
    parts = []
    for device in root:
        if not local_name(device).startswith("_"):
            continue
        if read_devices.isdisjoint(device.iter()) and (title := _setting(device, "friendlyname", "elementname")):
            parts.append(title)
        paths = ((leaf.text or "").strip() for leaf in device.iter() if local_name(leaf) == "pathname")
        for path in paths:
            if not path or path[: LONGEST_PATH + 1] in read_paths:
                continue
            file = short_file_name(path)
            if file.lower().endswith(DISK_SUFFIXES):
                text = f"{file} of {name} is on a controller that hvgui doesn't know."
                notes.doubt("unused-disk", text, "The disk was left out.")
            else:
                parts.append(file)
    notes.leave_out(name, parts)


class _DiskCollector:
    """Collects the disks of a VM, reading each file once."""

    def __init__(self, files: ConfigurationFiles, notes: ImportNotes, name: str) -> None:
        self._files = files
        self.notes = notes
        self.name = name
        self.found_disks: dict[str, FoundDisk] = {}
        self._folder = ImportFolder(files.folder)
        self._reader = DiskReader(files.folder)
        self._has_searched = False
        self._missing_paths: set[str] = set()

    def disks_of(self, root: Element) -> _DiskSet:
        """Return the disks that a configuration names."""
        disks: list[VirtualDisk] = []
        real: dict[str, RealDisk] = {}
        for drive in drives_of(root):
            if drive.type == "physical":
                text = f"{self.name} has a pass-through disk, which is a LUN of another cluster."
                self.notes.doubt("pass-through", text, "The disk was left out. Add a LUN after the import.")
            elif drive.type != "iso":
                real_disk = self._read_file(drive)
                disks.append(self._disk(drive, real_disk))
                if real_disk is not None:
                    real[drive.path] = real_disk
        return _DiskSet(tuple(disks), real)

    def check_folders(self) -> None:
        """Refuse disks that were found all over the export: they may not belong together."""
        folders = disk_folders(self._files.folder, self.found_disks.values())
        if self._has_searched and len(folders) > 1:
            text = f"The disks of {self.name} are in several folders: {one_line(list_names(folders))[:200]}."
            self.notes.block("scattered-disks", text, f"Move them to the {DISKS} folder of the export.")

    def _disk(self, drive: AttachedDrive, real: RealDisk | None) -> VirtualDisk:
        bus, number, location = drive.slot
        name = short_file_name(drive.path)
        is_unread = real is None and drive.path not in self._missing_paths
        self.found_disks[drive.path.lower()] = replace(_found_disk(drive.path, name, real), is_unread=is_unread)
        disk = VirtualDisk(
            name=name,
            size_bytes=DEFAULT_DISK_BYTES,
            kind=DiskKind.DYNAMIC,
            file_bytes=0,
            path=drive.path,
            controller=bus,
            controller_number=number,
            controller_location=location,
        )
        if real is None:
            return disk
        origin = f"vhd {real.unique_id}"
        return replace(disk, size_bytes=real.size_bytes, kind=real.kind, file_bytes=real.file_bytes, origin=origin)

    def _read_file(self, drive: AttachedDrive) -> RealDisk | None:
        subject = f"{short_file_name(drive.path)} of {self.name}"
        assumed = "An empty dynamic disk of 127 GB is used instead."
        try:
            path = self._folder.located(drive.path) or self._in_other_folder(drive)
            if path is not None:
                return self._reader.look_at(path)
        except OutsideFolderError as error:
            self.notes.block("outside", f"Can't use {subject}: {error}.", "Replace the link with a copy of the file.")
        except OtherFormatError as error:
            self.notes.doubt("format", f"Can't read {subject}: {error}.", assumed)
        except VhdError as error:
            remedy = "Export the VM again, or repair the disk with hvgui vhd."
            self.notes.block("damaged", f"Can't use {subject}: {one_line(str(error))}.", remedy)
        else:
            self._missing_paths.add(drive.path)
            self._report_missing(subject, assumed)
        return None

    def _in_other_folder(self, drive: AttachedDrive) -> Path | None:
        """Return the disk's file if a backup tool or a person has put it elsewhere in the export."""
        if not self._files.is_export:
            return None
        self._has_searched = True
        return self._folder.only_disk_named(drive.path)

    def _report_missing(self, subject: str, remedy_for_lone_file: str) -> None:
        if self._files.brings_disks or (self._files.is_export and self._folder.disk_files):
            remedy = "Copy its file to the Virtual Hard Disks folder of the export."
            self.notes.block("missing-disk", f"{subject} is missing.", remedy)
        else:
            self.notes.doubt("missing-disk", f"{subject} is missing.", remedy_for_lone_file)


def _found_disk(key: str, name: str, real: RealDisk | None) -> FoundDisk:
    if real is None:
        return FoundDisk(key.lower(), name)
    parents = tuple(parent.name for parent in real.parents)
    return FoundDisk(key.lower(), name, str(real.path), real.kind, real.size_bytes, real.file_bytes, parents)


def _snapshot_tree(
    vm: VirtualMachine, snapshots: list[tuple[Path, Element, _DiskSet]], current: _DiskSet, collector: _DiskCollector
) -> tuple[tuple[Snapshot, ...], tuple[VirtualDisk, ...]]:
    """Return the snapshots in disk chain order: each snapshot's parent is the one that has its parent disks."""
    owners: dict[Path, VirtualDisk] = {}
    tree: list[Snapshot] = []
    for number, (path, root, disk_set) in enumerate(snapshots, start=1):
        disks = _linked_to_parents(disk_set, owners, collector)
        settings = with_snapshot_settings(root, vm)
        written_name = element_text(root, "properties", "name") or path.stem
        name = one_line(written_name)[:LONGEST_NAME].strip() or path.stem[:40]
        tree.append(
            Snapshot(
                id=number,
                name=name,
                taken_ns=0,
                disks=disks,
                vcpus=settings.vcpus,
                memory=settings.memory,
                parent=_parent_snapshot(disks, tuple(tree)),
                memory_bytes=saved_bytes(path, path.parent, settings.memory.settings.most_bytes),
                processor_compatibility=settings.processor_compatibility,
            )
        )
        for disk in disks:
            if disk.path in disk_set.real:
                owners[disk_set.real[disk.path].path.resolve()] = disk
    return tuple(tree), _linked_to_parents(current, owners, collector)


def _linked_to_parents(
    disk_set: _DiskSet, owners: dict[Path, VirtualDisk], collector: _DiskCollector
) -> tuple[VirtualDisk, ...]:
    """Link differencing disks to their parent disk in a snapshot.

    A disk whose parent belongs to no snapshot is merged with it.
    """
    linked = []
    for disk in disk_set.disks:
        real = disk_set.real.get(disk.path)
        if real is None or disk.kind is not DiskKind.DIFFERENCING:
            linked.append(disk)
            continue
        owner = owners.get(real.parents[0]) if real.parents else None
        if owner is not None:
            linked.append(replace(disk, parent=owner.path))
            continue
        text = (
            f"{disk.name} of {collector.name} has the parent {real.parents[0].name}, which no "
            "configuration file of this VM mentions."
        )
        collector.notes.doubt("own-parent", text, "The two disks are merged into one dynamic disk.")
        linked.append(replace(disk, kind=DiskKind.DYNAMIC, file_bytes=min(real.all_bytes, 2 * disk.size_bytes)))
    return tuple(linked)


def _parent_snapshot(disks: tuple[VirtualDisk, ...], tree: tuple[Snapshot, ...]) -> int:
    """Return the number of the snapshot that has the parent disks, or 0 if there is none."""
    parents = {disk.parent for disk in disks if disk.parent}
    for snapshot in reversed(tree):
        if any(disk.path in parents for disk in snapshot.disks):
            return snapshot.id
    return 0


class AttachedDrive(msgspec.Struct, frozen=True):
    """A location on a controller that a disk or drive uses."""

    slot: Slot
    path: str
    type: str
    """`vhd`, `physical`, `iso` ..."""


def vm_name_of(root: Element, notes: ImportNotes, otherwise: str) -> str:
    """Return the name of the VM, shortened if necessary."""
    written = element_text(root, "properties", "name") or ""
    name = one_line(written)[:LONGEST_NAME].strip()
    if not name:
        name = one_line(otherwise)[:LONGEST_NAME].strip() or "unnamed"
        notes.doubt("no-name", f"The configuration {otherwise} doesn't contain a VM name.", f"The VM was named {name}.")
    elif name != written:
        notes.doubt(
            "name", f"The name of {name} is too long or contains invalid characters.", "The name was shortened."
        )
    return name


def vm_guid_of(root: Element, notes: ImportNotes, name: str, drawn_from: str) -> str:
    """Return the ID of the VM. If it is invalid, a new one is derived from the file."""
    written = (
        element_text(root, "properties", "global_id") or element_text(root, "settings", "global", "logical_id") or ""
    )
    try:
        return str(uuid.UUID(written.strip("{}")))
    except ValueError:
        text = f"{name} has no valid unique ID."
        notes.doubt("no-id", text, "A new ID was generated from the file.")
        return str(uuid.uuid5(uuid.NAMESPACE_OID, drawn_from))


def configured_vm(root: Element, notes: ImportNotes, name: str, guid: str) -> VirtualMachine:
    """Return the VM without its disks and snapshots. It is off."""
    memory = _memory(root, notes, name)
    known = KnownGuest(memory.startup_bytes, running=False)
    count = element_integer(root, "settings", "processors", "count")
    if count is None:
        notes.assume(f"{name}: the number of processors isn't specified. One processor was assumed.")
    adapters, _ = adapters_of(root)
    generation = element_integer(root, HVGUI, "generation")
    if not generation:
        generation = 1 + (element_integer(root, "properties", "subtype") or 0)
    vm_notes = element_text(root, "properties", "notes", longest=LONGEST_NOTES)
    if not vm_notes:
        vm_notes = element_text(root, "notes", longest=LONGEST_NOTES) or ""
    notes.assume(
        f"{name}: configuration files don't describe the workload. Typical load and memory activity, and no "
        "clients, were assumed."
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
        processor_compatibility=element_boolean(root, "settings", "processors", "features", "limit") or False,
        highly_available=element_boolean(root, "properties", "highly_available") is not False,
        generation=generation,
        notes=vm_notes,
        scheduling=_scheduling(root),
        version=_version(root),
    )


def _version(root: Element) -> float:
    """Return the configuration version (9.0 is written as 0x900), or 0 if it is missing or invalid."""
    written = element_integer(root, "properties", "version") or 0
    version = written // 256 + written % 256 / 10
    if 0x500 <= written <= 0x6300 and written % 256 < 10:
        return version
    return 0.0


def with_snapshot_settings(root: Element, before: VirtualMachine) -> VirtualMachine:
    """Return a VM with the processors and the memory that a snapshot's configuration names."""
    notes = ImportNotes()
    return msgspec.structs.replace(
        before,
        vcpus=element_integer(root, "settings", "processors", "count") or before.vcpus,
        memory=msgspec.structs.replace(before.memory, settings=_memory(root, notes, before.name)),
        processor_compatibility=element_boolean(root, "settings", "processors", "features", "limit") or False,
    )


def _memory(root: Element, notes: ImportNotes, name: str) -> MemorySettings:
    bank = find_child(root, "settings", "memory", "bank")
    if bank is None:
        bank = find_child(root, "settings", "memory")
    size = element_integer(bank, "size")
    if size is None:
        notes.assume(f"{name}: the memory isn't specified. {DEFAULT_MEMORY_MB} MB was assumed.")
        size = DEFAULT_MEMORY_MB
    dynamic = element_boolean(bank, "dynamic_memory_enabled") or False
    minimum_mb = maximum_mb = None
    if dynamic:
        minimum_mb = element_integer(bank, "reservation")
        maximum_mb = element_integer(bank, "limit")
    startup_bytes = _from_megabytes(size)
    return MemorySettings(
        startup_bytes=startup_bytes,
        minimum_bytes=min(_from_megabytes(minimum_mb or 0), startup_bytes),
        maximum_bytes=max(_from_megabytes(maximum_mb), startup_bytes) if maximum_mb else 0,
        dynamic=dynamic,
        buffer_percent=min(2_000, max(5, _or_default(element_integer(bank, "target_memory_buffer"), 20))),
        weight=min(10_000, max(0, _or_default(element_integer(bank, "priority"), 5_000))),
    )


def _or_default(value: int | None, default: int) -> int:
    return default if value is None else value


def _from_megabytes(megabytes: int) -> int:
    return max(-1, min(megabytes, _MAX_MB)) * MIB


def _scheduling(root: Element) -> Scheduling:
    """Return the processor weight, reserve and limit. The file has shares in thousandths of a percent."""
    processors = find_child(root, "settings", "processors")
    return Scheduling(
        weight=min(10_000, max(1, _or_default(element_integer(processors, "weight"), 100))),
        reserve_percent=min(100, max(0, _or_default(element_integer(processors, "reservation"), 0) // 1_000)),
        limit_percent=min(100, max(1, _or_default(element_integer(processors, "limit"), 100_000) // 1_000)),
    )


def _guest(root: Element, notes: ImportNotes, name: str, generation: int) -> Guest:
    system = element_text(root, HVGUI, "guest_system", longest=LONGEST_NAME)
    components = element_boolean(root, HVGUI, "integration_components")
    guest = Guest(one_line(system)) if system else default_guest(generation)
    if not system:
        notes.assume(f"{name}: the guest operating system isn't specified. {guest.system} was assumed.")
    if components is None:
        return guest
    return msgspec.structs.replace(guest, integration_components=components)


def drives_of(root: Element) -> list[AttachedDrive]:
    """Return everything that is attached to the controllers, in order."""
    drives: list[AttachedDrive] = []
    counts = {Controller.IDE: 0, Controller.SCSI: 0}
    for bus, device in _buses(root):
        # Each SCSI device counts its controllers from 0.
        first = counts[bus] if bus is Controller.SCSI else 0
        for controller in device:
            number = _number(controller)
            if number is not None:
                drives.extend(_drives_on(controller, bus, first + number))
            counts[bus] = max(counts[bus], first + (number or 0) + 1)
    return drives


def _drives_on(controller: Element, bus: Controller, controller_number: int) -> Iterator[AttachedDrive]:
    for drive in controller:
        location = _number(drive)
        path = element_text(drive, "pathname", longest=LONGEST_PATH + 1)
        if location is None or not path:
            continue
        kind = (element_text(drive, "type") or "vhd").lower()
        if path.lower().endswith(".iso"):
            kind = "iso"
        yield AttachedDrive((bus, controller_number, location), path, kind)


def _buses(root: Element) -> Iterator[tuple[Controller, Element]]:
    """Return the devices that contain controllers.

    The manifest gives the type of each device. Every SCSI controller is a separate device with its own ID. Vagrant
    boxes put all of them in one element, without IDs.
    """
    kinds = {IDE: Controller.IDE, SCSI: Controller.SCSI}
    manifest = find_child(root, "manifest")
    entries = [] if manifest is None else list(manifest)
    for entry in entries:
        kind = kinds.get((element_text(entry, "device") or "").lower())
        instance = (element_text(entry, "instance") or "").lower()
        if kind is not None and instance:
            kinds[instance] = kind
    for device in root:
        if local_name(device) == "vm-controllers":
            yield from ((Controller.SCSI, controller) for controller in find_children(device, "scsi"))
            yield Controller.IDE, device
        else:
            bus = kinds.get(local_name(device).strip("_"))
            if bus is not None:
                yield bus, device


def _number(element: Element) -> int | None:
    match = _NUMBERED.fullmatch(local_name(element))
    return int(match[1]) if match else None


def adapters_of(root: Element) -> tuple[tuple[NetworkAdapter, ...], tuple[str, ...]]:
    """Return the network adapters and the names of their switches."""
    adapters, switches = [], []
    for device in find_children(root, "altswitchname"):  # a Vagrant box has one adapter and gives only its switch
        adapters.append(NetworkAdapter("Network Adapter", "", None))
        switches.append(one_line(device.text or "")[:LONGEST_NAME].strip())
    for card, is_legacy in _cards(root):
        name = _setting(card, "friendlyname") or ("Legacy Network Adapter" if is_legacy else "Network Adapter")
        mac = normalized_mac(_setting(card, "macaddress"))
        is_static = bool(mac) and _setting(card, "macaddressisstatic").lower() == "true"
        vlan = vlan_in(_setting(card, "accessvlanid", "vlanid"))
        adapters.append(NetworkAdapter(name, mac, None, is_legacy, vlan=vlan, static_mac=is_static))
        is_connected = _setting(card, "isconnected").lower() not in ("false", "0")
        switches.append(_setting(card, "altswitchname", "switchname") if is_connected else "")
    return tuple(adapters), tuple(switches)


def _cards(root: Element) -> Iterator[tuple[Element, bool]]:
    """Yield each network adapter, and whether it's a legacy one. Old releases keep all of those in one device."""
    for device in root:
        cards = [part for part in (device, *device) if _LEGACY_CARD.fullmatch(local_name(part))]
        # A card without any setting is an empty slot.
        yield from ((card, True) for card in cards if len(card))
        has_mac = any(local_name(part) == "macaddress" for part in device.iter())
        if has_mac and not cards and local_name(device).startswith("_"):
            yield device, element_boolean(device, "IsLegacy") or False


def _setting(device: Element, *names: str) -> str:
    """Return the first of these settings that a device has, at any depth. Releases spell them with or without `_`."""
    for name in names:
        for leaf in device.iter():
            if local_name(leaf).replace("_", "") == name and (text := one_line(leaf.text or "").strip()):
                return text[:LONGEST_NAME]
    return ""


def vlan_in(text: str) -> int:
    """Return a VLAN's number, or 0 for untagged."""
    is_valid = _VLAN.fullmatch(text) is not None and int(text) <= HIGHEST_VLAN
    return int(text) if is_valid else 0


def normalized_mac(text: str) -> str:
    """Return a MAC address in hvgui's format, or an empty text if it is invalid or not yet assigned."""
    digits = text.upper().replace("-", "").replace(":", "").strip()
    if not _MAC.fullmatch(digits) or digits == "000000000000":
        return ""
    return "-".join(digits[start : start + 2] for start in range(0, 12, 2))


def memory_file(configuration: Path, folder: Path) -> Path | None:
    """Return the file with the saved memory of a configuration, or None if it is missing."""
    name = configuration.stem
    try:
        return file_within(folder, configuration.parent / name / f"{name}.vsv")
    except OutsideFolderError:
        return None


def saved_bytes(configuration: Path, folder: Path, most_bytes: int) -> int:
    """Return the bytes that a foreign VM reads to resume: the file size, capped at its memory. 0 if there are none."""
    path = memory_file(configuration, folder)
    try:
        if path is not None:
            return max(0, min(path.stat().st_size, most_bytes))
        state_files = (configuration.with_suffix(suffix) for suffix in (".vmrs", ".VMRS"))
        size = max(
            (file.stat().st_size for file in state_files if file.is_file() and file_within(folder, file)), default=0
        )
        return min(size, most_bytes) if size >= MIN_BYTES else 0
    except OSError, OutsideFolderError:
        return 0
