"""Reads KVM and Xen VMs from libvirt's domain XML and from the resource list of Proxmox VE."""

import re
import uuid
from collections.abc import Iterator
from pathlib import Path
from xml.etree.ElementTree import Element

from hvgui.cluster.records.storage import Controller, DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vm_settings import MemorySettings, NetworkAdapter
from hvgui.cluster.values.units import GIB, MIB, one_line
from hvgui.exchange.imports.assumptions import assumed_vm, disk_slots_for, guest_system_named, guest_with_drivers
from hvgui.exchange.imports.found_vms import (
    LONGEST_NAME,
    LONGEST_NOTES,
    LONGEST_PATH,
    FoundDisk,
    FoundVm,
    ImportNotes,
    ScanResult,
    SourceFormat,
    with_value_blockers,
)
from hvgui.exchange.imports.hyper_v import normalized_mac, vlan_in
from hvgui.exchange.imports.ovf import size_in_bytes
from hvgui.exchange.imports.source_files import (
    DiskReader,
    ImportFolder,
    OutsideFolderError,
    attribute_text,
    element_integer,
    element_text,
    find_child,
    find_children,
    local_name,
    short_file_name,
)
from hvgui.exchange.inventory.format.powershell_json import Value, as_number, clean_text
from hvgui.exchange.vhd.errors import VhdError
from hvgui.requests.core.problems import Problem, warning

_DEFAULT_BYTES = 127 * GIB
_DISK_SOURCE_ATTRIBUTES = ("file", "dev", "volume", "name", "dir")
_NETWORK_ATTRIBUTES = ("network", "bridge", "dev", "portgroup")
_USUAL_DEVICES = ("disk", "interface", "controller", "emulator", "input", "graphics", "video", "console", "memballoon")
"""Devices that are imported, or whose like every Hyper-V VM has."""
_X86 = ("x86_64", "amd64", "i686", "i586", "i486", "i386")
_EXTENT = re.compile(rb"^(?:RW|RDONLY) +(\d{1,15}) ", re.MULTILINE)
"""An extent in a VMDK descriptor, with its number of sectors."""
_UNITS = {"b": "byte", "bytes": "byte", "k": "kb", "m": "mb", "g": "gb", "t": "tb"}

MAX_MACHINES = 1_000
_PROXMOX_TYPES = ("qemu", "lxc", "node", "storage", "sdn", "pool", "openvz", "network")

_Row = dict[str, Value]


def domain_in(root: Element) -> Element | None:
    """Return the domain element, which can be inside the description of a running domain or of a snapshot."""
    domain = root if local_name(root) == "domain" else find_child(root, "domain")
    if domain is None:
        return None
    if find_child(domain, "name") is None and find_child(domain, "devices") is None:
        return None
    return domain


def read_libvirt_vm(file: Path, domain: Element) -> FoundVm:
    """Return the VM that a domain describes. Disk sizes are read from images in the same folder."""
    notes = ImportNotes()
    name = one_line(element_text(domain, "name") or file.stem)[:LONGEST_NAME].strip() or "unnamed"
    _check_architecture(domain, name, notes)
    devices = find_child(domain, "devices")
    generation = 2 if _boots_by_efi(domain) else 1
    disks, found_disks = _disks(file, name, find_children(devices, "disk"), generation, notes)
    ports = find_children(devices, "interface")[:64]
    system = guest_system_named(
        [attribute_text(element, "id") for element in domain.iter() if local_name(element) == "os"]
    )
    guest = guest_with_drivers(system, generation)
    if system is None:
        notes.assume(f"{name}: the guest operating system isn't specified. {guest.system} was assumed.")
    notes.leave_out(name, _other_devices(devices))
    networks = [_first_attribute(find_child(port, "source"), _NETWORK_ATTRIBUTES) for port in ports]
    vm = assumed_vm(
        name,
        _guid(domain, name, notes),
        vcpus=_processors(domain, name, notes),
        memory=_memory(domain, name, notes),
        disks=disks,
        adapters=tuple(map(_adapter, ports)),
        guest=guest,
        generation=generation,
        notes=element_text(domain, "description", longest=LONGEST_NOTES) or "",
    )
    notes.assume(f"{name}: the file doesn't describe the workload. A typical load and no clients were assumed.")
    with_value_blockers(vm, notes, file.name)
    return FoundVm(
        machine=vm,
        source=SourceFormat.LIBVIRT,
        file=str(file),
        disks=found_disks,
        networks=tuple(one_line(network)[:LONGEST_NAME] for network in networks),
        problems=notes.problems_of(vm.name),
        assumed=notes.assumed,
    )


def _adapter(port: Element) -> NetworkAdapter:
    mac = normalized_mac(_child_attribute(port, "mac", "address"))
    vlan = vlan_in(_first_attribute(find_child(port, "vlan", "tag"), ("id",)))
    return NetworkAdapter("Network Adapter", mac, None, vlan=vlan)


def _other_devices(devices: Element | None) -> Iterator[str]:
    """Yield the names of the devices and media that aren't imported."""
    if devices is None:
        return
    for device in devices:
        if attribute_text(device, "device") in ("cdrom", "floppy"):
            if source := _first_attribute(find_child(device, "source"), _DISK_SOURCE_ATTRIBUTES):
                yield short_file_name(source)
        elif local_name(device) not in _USUAL_DEVICES:
            yield local_name(device)


def _child_attribute(element: Element, tag: str, name: str) -> str:
    child = find_child(element, tag)
    return "" if child is None else attribute_text(child, name)


def _first_attribute(element: Element | None, names: tuple[str, ...]) -> str:
    """Return the value of the first of these attributes that has one."""
    if element is None:
        return ""
    texts = (attribute_text(element, name) for name in names)
    return next((text for text in texts if text), "")


def _guid(domain: Element, name: str, notes: ImportNotes) -> str:
    try:
        return str(uuid.UUID(element_text(domain, "uuid") or ""))
    except ValueError:
        notes.assume(f"{name}: the file has no unique ID for this VM. An ID was generated from its name.")
        return str(uuid.uuid5(uuid.NAMESPACE_OID, f"libvirt {name}"))


def _boots_by_efi(domain: Element) -> bool:
    system = find_child(domain, "os")
    if system is None:
        return False
    loader = (element_text(system, "loader") or "").lower()
    is_efi_loader = any(word in loader for word in ("ovmf", "efi", "edk2"))
    is_flash = _child_attribute(system, "loader", "type") == "pflash" or find_child(system, "nvram") is not None
    return is_flash or is_efi_loader or attribute_text(system, "firmware") == "efi"


def _check_architecture(domain: Element, name: str, notes: ImportNotes) -> None:
    system = find_child(domain, "os")
    architecture = "" if system is None else _child_attribute(system, "type", "arch")
    if architecture and architecture.lower() not in _X86:
        text = f"{name} requires {one_line(architecture)[:40]} processors, so it can't run on x64 nodes."
        notes.doubt(
            "architecture", text, "Only its hardware is imported. Reinstall the guest with an x64 operating system."
        )


def _processors(domain: Element, name: str, notes: ImportNotes) -> int:
    element = find_child(domain, "vcpu")
    current = "" if element is None else attribute_text(element, "current")
    if current.isascii() and current.isdecimal():
        return int(current[:9])
    count = element_integer(domain, "vcpu")
    if count is None:
        notes.assume(f"{name}: the number of processors isn't specified. One processor was assumed.")
        return 1
    return count


def _memory(domain: Element, name: str, notes: ImportNotes) -> MemorySettings:
    """Return the memory settings. Memory is dynamic if the current size is below the maximum."""
    sizes = [_size(find_child(domain, tag)) for tag in ("memory", "currentMemory")]
    maximum_bytes = sizes[0] or sizes[1]
    current_bytes = sizes[1] or sizes[0]
    if maximum_bytes is None or current_bytes is None:
        notes.assume(f"{name}: the memory isn't specified. 512 MB was assumed.")
        return MemorySettings(512 * MIB)
    if current_bytes < maximum_bytes:
        return MemorySettings(current_bytes, minimum_bytes=current_bytes, maximum_bytes=maximum_bytes, dynamic=True)
    return MemorySettings(current_bytes)


def _size(element: Element | None) -> int | None:
    """Return a size. The default unit is KiB."""
    if element is None:
        return None
    units = attribute_text(element, "unit") or "KiB"
    return size_in_bytes(element_integer(element), _UNITS.get(units.lower(), units))


def _disks(
    file: Path, name: str, elements: list[Element], generation: int, notes: ImportNotes
) -> tuple[tuple[VirtualDisk, ...], tuple[FoundDisk, ...]]:
    drives = [element for element in elements if (attribute_text(element, "device") or "disk") in ("disk", "lun")][:256]
    slots = disk_slots_for([_original_slot(drive) for drive in drives], generation, name, notes)
    folder = ImportFolder(file.parent)
    disks: list[VirtualDisk] = []
    found_disks: list[FoundDisk] = []
    for number, (drive, slot) in enumerate(zip(drives, slots, strict=True)):
        source = _first_attribute(find_child(drive, "source"), _DISK_SOURCE_ATTRIBUTES) or f"disk{number}"
        label = short_file_name(source)
        image, size = _image(folder, source, _child_attribute(drive, "driver", "type"))
        if size is None:
            why = "can't be read" if image else "wasn't found in the same folder"
            text = f"The size of {label} of {name} isn't specified, and its image {why}."
            notes.doubt("no-size", text, "A size of 127 GB was assumed.")
        stem = Path(label).stem
        path = source[: LONGEST_PATH + 1]
        if any(earlier.path == source for earlier in disks):
            stem = f"{number}-{stem}"
            path = f"{stem}.vhd"
        disk = VirtualDisk(
            name=f"{stem[:100] or 'disk'}.vhd",
            size_bytes=size or _DEFAULT_BYTES,
            kind=DiskKind.DYNAMIC,
            file_bytes=0,
            path=path,
            controller=slot[0],
            controller_number=slot[1],
            controller_location=slot[2],
        )
        disks.append(disk)
        found_disks.append(FoundDisk(disk.path.lower(), disk.name, image, size_bytes=disk.size_bytes))
    return tuple(disks), tuple(found_disks)


def _original_slot(drive: Element) -> Slot | None:
    """Derive the location from the guest's device name: `sda` is the first on SCSI, `hdb` the second on IDE."""
    target = _child_attribute(drive, "target", "dev")
    if len(target) != 3 or not target.startswith(("sd", "hd")) or not "a" <= target[2] <= "z":
        return None
    letter = ord(target[2]) - ord("a")
    if target.startswith("sd"):
        return (Controller.SCSI, 0, letter)
    return (Controller.IDE, letter // 2, letter % 2)


def _image(folder: ImportFolder, source: str, kind: str) -> tuple[str, int | None]:
    """Return the path of an image in the same folder, if it's there, and the size that its guest sees, if known."""
    path = None
    try:
        path = folder.located(source)
        size = None if path is None else _guest_bytes(path, kind)
    except OSError, OutsideFolderError, VhdError:
        size = None
    size_in_whole_sectors = (size or 0) // 512 * 512
    return str(path or ""), size_in_whole_sectors or None


def _guest_bytes(path: Path, kind: str) -> int | None:
    """Return the size that the guest sees. Only a raw image is as large as its disk. Raises OSError and VhdError."""
    with path.open("rb") as file:
        head = file.read(64 * 1024)
    if head.startswith(b"QFI\xfb"):  # QCOW2
        return int.from_bytes(head[24:32], "big")
    if head.startswith(b"KDMV"):  # A sparse VMDK
        return int.from_bytes(head[12:20], "little") * 512
    if head.startswith(b"# Disk DescriptorFile"):
        return sum(map(int, _EXTENT.findall(head))) * 512
    if head[64:68] == b"\x7f\x10\xda\xbe":  # VDI
        return int.from_bytes(head[368:376], "little")
    if kind in ("vpc", "vhd", "vhdx") or head.startswith((b"conectix", b"vhdxfile")):
        return DiskReader(path.parent).look_at(path).size_bytes
    is_raw = kind == "raw" or (not kind and path.suffix.lower() not in (".vmdk", ".qcow2", ".qed", ".vdi"))
    return path.stat().st_size if is_raw else None


def proxmox_resources(value: Value) -> list[_Row] | None:
    """Return the rows of a Proxmox VE list, or None if it is another kind of file."""
    rows = value.get("data") if isinstance(value, dict) else value
    if not isinstance(rows, list) or not rows:
        return None
    resources = [row for row in rows if isinstance(row, dict) and row.get("type") in _PROXMOX_TYPES]
    if len(resources) != len(rows):
        return None
    has_guests = any(row.get("type") in ("qemu", "lxc") and "vmid" in row for row in resources)
    return resources if has_guests else None


def read_proxmox_vms(file: Path, rows: list[_Row]) -> ScanResult:
    """Return the VMs in the list. Containers and templates are counted and left out."""
    qemu_rows = [row for row in rows if row.get("type") == "qemu"]
    vm_rows = [row for row in qemu_rows if not as_number(row.get("template"))]
    left_out = (
        (sum(row.get("type") == "lxc" for row in rows), "container", "containers"),
        (len(qemu_rows) - len(vm_rows), "template", "templates"),
        (max(0, len(vm_rows) - MAX_MACHINES), "virtual machine", "virtual machines"),
    )
    problems = tuple(_left_out(file, count, singular, plural) for count, singular, plural in left_out if count)
    vms = tuple(_proxmox_vm(file, row) for row in vm_rows[:MAX_MACHINES])
    return ScanResult(str(file), vms, problems)


def _left_out(file: Path, count: int, singular: str, plural: str) -> Problem:
    text = f"{count:,} {singular} was left out." if count == 1 else f"{count:,} {plural} were left out."
    return warning("left-out", text, subject=file.name)


def _proxmox_vm(file: Path, row: _Row) -> FoundVm:
    notes = ImportNotes()
    number = clean_text(row.get("vmid"), 20)
    name = one_line(clean_text(row.get("name"), LONGEST_NAME)).strip() or f"VM {number}"
    memory = _integer(row.get("maxmem"))
    count = _integer(row.get("maxcpu"))
    size = _integer(row.get("maxdisk"))
    if memory is None:
        notes.assume(f"{name}: the memory isn't specified. 512 MB was assumed.")
    if count is None:
        notes.assume(f"{name}: the number of processors isn't specified. One processor was assumed.")
    if not size:
        notes.assume(f"{name}: the size of the disk isn't specified. 127 GB was assumed.")
    disk = VirtualDisk(
        name=f"vm-{number}-disk-0.vhd",
        size_bytes=-(-(size or _DEFAULT_BYTES) // 512) * 512,
        kind=DiskKind.DYNAMIC,
        file_bytes=0,
        path=f"vm-{number}-disk-0.vhd",
        controller=Controller.IDE,
    )
    vm = assumed_vm(
        name,
        str(uuid.uuid5(uuid.NAMESPACE_OID, f"proxmox {number} {name}")),
        vcpus=1 if count is None else count,
        memory=MemorySettings(512 * MIB if memory is None else memory),
        disks=(disk,),
    )
    notes.assume(f"{name}: the list has only one disk per VM, and no networks or guest operating system.")
    with_value_blockers(vm, notes, file.name)
    return FoundVm(
        machine=vm,
        source=SourceFormat.PROXMOX,
        file=str(file),
        disks=(FoundDisk(disk.path, disk.name, size_bytes=disk.size_bytes, is_unread=True),),
        owner=one_line(clean_text(row.get("node"), LONGEST_NAME)),
        problems=notes.problems_of(vm.name),
        assumed=notes.assumed,
    )


def _integer(value: Value) -> int | None:
    number = as_number(value)
    return None if number is None else max(-1, min(round(number), 2**62))
