"""Reads KVM and Xen VMs from libvirt's domain XML and from the resource list of Proxmox VE."""

from __future__ import annotations

import re
import uuid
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
from hvgui.exchange.imports.hyper_v import normalized_mac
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
from hvgui.requests.core.problems import Problem, Severity

_DEFAULT_BYTES = 127 * GIB
_SOURCES = ("file", "dev", "volume", "name", "dir")
_NETWORKS = ("network", "bridge", "dev", "portgroup")
_X86 = ("x86_64", "amd64", "i686", "i586", "i486", "i386")
_EXTENT = re.compile(rb"^(?:RW|RDONLY) +(\d{1,15}) ", re.MULTILINE)
"""An extent in a VMDK descriptor, with its number of sectors."""
_UNITS = {"b": "byte", "bytes": "byte", "k": "kb", "m": "mb", "g": "gb", "t": "tb"}

MAX_MACHINES = 1_000
_KINDS = ("qemu", "lxc", "node", "storage", "sdn", "pool", "openvz", "network")

_Row = dict[str, Value]


def domain_in(root: Element) -> Element | None:
    """Return the domain element, which can be inside the description of a running domain or of a snapshot."""
    found = root if local_name(root) == "domain" else find_child(root, "domain")
    known = found is not None and (find_child(found, "name") is not None or find_child(found, "devices") is not None)
    return found if known else None


def read_libvirt_vm(file: Path, domain: Element) -> FoundVm:
    """Return the VM that a domain describes. Disk sizes are read from images in the same folder."""
    notes = ImportNotes()
    name = one_line(element_text(domain, "name") or file.stem)[:LONGEST_NAME].strip() or "unnamed"
    _check_architecture(domain, name, notes)
    devices = find_child(domain, "devices")
    generation = 2 if _boots_by_efi(domain) else 1
    disks, found = _disks(file, name, find_children(devices, "disk"), generation, notes)
    ports = find_children(devices, "interface")[:64]
    system = guest_system_named([attribute_text(one, "id") for one in domain.iter() if local_name(one) == "os"])
    guest = guest_with_drivers(system, generation)
    if system is None:
        notes.assume(f"{name}: the guest operating system isn't specified. {guest.system} was assumed.")
    vm = assumed_vm(
        name,
        _identity(domain, name, notes),
        vcpus=_processors(domain, name, notes),
        memory=_memory(domain, name, notes),
        disks=disks,
        adapters=tuple(
            NetworkAdapter("Network Adapter", normalized_mac(_inner(one, "mac", "address")), None) for one in ports
        ),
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
        disks=found,
        networks=tuple(one_line(_first(find_child(one, "source"), _NETWORKS))[:LONGEST_NAME] for one in ports),
        problems=notes.problems,
        assumed=notes.assumed,
    )


def _inner(element: Element, tag: str, name: str) -> str:
    found = find_child(element, tag)
    return "" if found is None else attribute_text(found, name)


def _first(element: Element | None, names: tuple[str, ...]) -> str:
    texts = (attribute_text(element, name) for name in names) if element is not None else ()
    return next((text for text in texts if text), "")


def _identity(domain: Element, name: str, notes: ImportNotes) -> str:
    try:
        return str(uuid.UUID(element_text(domain, "uuid") or ""))
    except ValueError:
        notes.assume(f"{name}: the file has no unique ID for this VM. An ID was generated from its name.")
        return str(uuid.uuid5(uuid.NAMESPACE_OID, f"libvirt {name}"))


def _boots_by_efi(domain: Element) -> bool:
    system = find_child(domain, "os")
    loader = (element_text(system, "loader") or "").lower()
    if system is None:
        return False
    is_flash = _inner(system, "loader", "type") == "pflash" or find_child(system, "nvram") is not None
    return (
        is_flash or attribute_text(system, "firmware") == "efi" or any(one in loader for one in ("ovmf", "efi", "edk2"))
    )


def _check_architecture(domain: Element, name: str, notes: ImportNotes) -> None:
    system = find_child(domain, "os")
    architecture = "" if system is None else _inner(system, "type", "arch")
    if architecture and architecture.lower() not in _X86:
        text = f"{name} requires {one_line(architecture)[:40]} processors, so it can't run on x64 nodes."
        notes.doubt(
            "architecture", text, "Only its hardware is imported. Reinstall the guest with an x64 operating system."
        )


def _processors(domain: Element, name: str, notes: ImportNotes) -> int:
    told = find_child(domain, "vcpu")
    current = "" if told is None else attribute_text(told, "current")
    count = int(current[:9]) if current.isascii() and current.isdecimal() else element_integer(domain, "vcpu")
    if count is None:
        notes.assume(f"{name}: the number of processors isn't specified. One processor was assumed.")
    return 1 if count is None else count


def _memory(domain: Element, name: str, notes: ImportNotes) -> MemorySettings:
    """Return the memory settings. Memory is dynamic if the current size is below the maximum."""
    sizes = [_size(find_child(domain, tag)) for tag in ("memory", "currentMemory")]
    most, present = sizes[0] or sizes[1], sizes[1] or sizes[0]
    if most is None or present is None:
        notes.assume(f"{name}: the memory isn't specified. 512 MB was assumed.")
        return MemorySettings(512 * MIB)
    if present < most:
        return MemorySettings(present, minimum_bytes=present, maximum_bytes=most, dynamic=True)
    return MemorySettings(present)


def _size(element: Element | None) -> int | None:
    """Return a size. The default unit is KiB."""
    if element is None:
        return None
    units = attribute_text(element, "unit") or "KiB"
    return size_in_bytes(element_integer(element), _UNITS.get(units.lower(), units))


def _disks(
    file: Path, name: str, told: list[Element], generation: int, notes: ImportNotes
) -> tuple[tuple[VirtualDisk, ...], tuple[FoundDisk, ...]]:
    drives = [one for one in told if (attribute_text(one, "device") or "disk") in ("disk", "lun")][:256]
    places = disk_slots_for([_was_at(one) for one in drives], generation, name, notes)
    folder = ImportFolder(file.parent)
    disks: list[VirtualDisk] = []
    found: list[FoundDisk] = []
    for number, (drive, slot) in enumerate(zip(drives, places, strict=True)):
        source = _first(find_child(drive, "source"), _SOURCES) or f"disk{number}"
        label = short_file_name(source)
        image, size = _image(folder, source, _inner(drive, "driver", "type"))
        if size is None:
            why = "can't be read" if image else "wasn't found in the same folder"
            text = f"The size of {label} of {name} isn't specified, and its image {why}."
            notes.doubt("no-size", text, "A size of 127 GB was assumed.")
        stem = f"{number}-{Path(label).stem}" if source in {one.path for one in disks} else Path(label).stem
        disk = VirtualDisk(
            name=f"{stem[:100] or 'disk'}.vhd",
            size_bytes=size or _DEFAULT_BYTES,
            kind=DiskKind.DYNAMIC,
            file_bytes=0,
            path=source[: LONGEST_PATH + 1] if stem == Path(label).stem else f"{stem}.vhd",
            controller=slot[0],
            controller_number=slot[1],
            controller_location=slot[2],
        )
        disks.append(disk)
        found.append(FoundDisk(disk.path.lower(), disk.name, image, size_bytes=disk.size_bytes))
    return tuple(disks), tuple(found)


def _was_at(drive: Element) -> Slot | None:
    """Derive the location from the guest's device name: `sda` is the first on SCSI, `hdb` the second on IDE."""
    target = _inner(drive, "target", "dev")
    letter = ord(target[2]) - ord("a") if len(target) == 3 and "a" <= target[2] <= "z" else None
    if letter is None or not target.startswith(("sd", "hd")):
        return None
    return (Controller.SCSI, 0, letter) if target.startswith("sd") else (Controller.IDE, letter // 2, letter % 2)


def _image(folder: ImportFolder, source: str, kind: str) -> tuple[str, int | None]:
    """Return the path of an image in the same folder, if it's there, and the size that its guest sees, if known."""
    path = None
    try:
        path = folder.located(source)
        size = None if path is None else _guest_bytes(path, kind)
    except (OSError, OutsideFolderError, VhdError):
        size = None
    return str(path or ""), (size or 0) // 512 * 512 or None


def _guest_bytes(path: Path, kind: str) -> int | None:
    """Only a raw image is as large as its disk. Raises OSError, VhdError."""
    with path.open("rb") as file:
        head = file.read(64 * 1024)
    if head.startswith(b"QFI\xfb"):
        return int.from_bytes(head[24:32], "big")
    if head.startswith(b"KDMV"):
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
    found = [one for one in rows if isinstance(one, dict)]
    kinds = [one.get("type") for one in found]
    is_own = len(found) == len(rows) and all(kind in _KINDS for kind in kinds)
    return (
        found
        if is_own and any(kind in ("qemu", "lxc") and "vmid" in one for kind, one in zip(kinds, found, strict=True))
        else None
    )


def read_proxmox_vms(file: Path, rows: list[_Row]) -> ScanResult:
    """Return the VMs in the list. Containers and templates are counted and left out."""
    machines = [one for one in rows if one.get("type") == "qemu" and not as_number(one.get("template"))]
    problems = [
        _left_out(count, one, several)
        for count, one, several in (
            (sum(one.get("type") == "lxc" for one in rows), "container", "containers"),
            (
                sum(one.get("type") == "qemu" and bool(as_number(one.get("template"))) for one in rows),
                "template",
                "templates",
            ),
            (max(0, len(machines) - MAX_MACHINES), "virtual machine", "virtual machines"),
        )
        if count
    ]
    found = tuple(_machine(file, one) for one in machines[:MAX_MACHINES])
    return ScanResult(str(file), found, tuple(problems))


def _left_out(count: int, one: str, several: str) -> Problem:
    text = f"{count:,} {one} was left out." if count == 1 else f"{count:,} {several} were left out."
    return Problem("left-out", text, severity=Severity.WARNING)


def _machine(file: Path, row: _Row) -> FoundVm:
    notes = ImportNotes()
    number = clean_text(row.get("vmid"), 20)
    name = one_line(clean_text(row.get("name"), LONGEST_NAME)).strip() or f"VM {number}"
    memory, count = _whole(row.get("maxmem")), _whole(row.get("maxcpu"))
    size = _whole(row.get("maxdisk"))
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
        disks=(FoundDisk(disk.path, disk.name, size_bytes=disk.size_bytes),),
        owner=one_line(clean_text(row.get("node"), LONGEST_NAME)),
        problems=notes.problems,
        assumed=notes.assumed,
    )


def _whole(value: Value) -> int | None:
    number = as_number(value)
    return None if number is None else max(-1, min(round(number), 2**62))
