"""A machine out of libvirt's domain XML, as `virsh dumpxml` writes it for KVM and Xen."""

from __future__ import annotations

import re
import uuid
from pathlib import Path
from xml.etree.ElementTree import Element

from hvgui.cluster.machines import NetworkAdapter
from hvgui.cluster.memory import MemorySettings
from hvgui.cluster.one_line import one_line
from hvgui.cluster.storage import Controller, DiskKind, Slot, VirtualDisk
from hvgui.cluster.units import GIB, MIB
from hvgui.exchange.imports.assumed_machine import assumed_machine, places_for
from hvgui.exchange.imports.bounds import LONGEST_NAME, LONGEST_NOTES, LONGEST_PATH
from hvgui.exchange.imports.disk_files import DiskReader
from hvgui.exchange.imports.documents import attribute, child, children, integer_of, local, text_of
from hvgui.exchange.imports.found import FoundDisk, FoundMachine, Notes, Source
from hvgui.exchange.imports.guest_names import guest_called, guest_with_drivers
from hvgui.exchange.imports.hyper_v import mac_of
from hvgui.exchange.imports.judged import judged
from hvgui.exchange.imports.ovf_units import bytes_of
from hvgui.exchange.imports.places import Folder, OutsideError, last_part
from hvgui.exchange.vhd.errors import VhdError

_DEFAULT_BYTES = 127 * GIB
_SOURCES = ("file", "dev", "volume", "name", "dir")
_NETWORKS = ("network", "bridge", "dev", "portgroup")
_X86 = ("x86_64", "amd64", "i686", "i586", "i486", "i386")
_EXTENT = re.compile(rb"^(?:RW|RDONLY) +(\d{1,15}) ", re.MULTILINE)
"""An extent in a VMDK descriptor, with its number of sectors."""
_UNITS = {"b": "byte", "bytes": "byte", "k": "kb", "m": "mb", "g": "gb", "t": "tb"}


def is_domain(root: Element) -> bool:
    """Return whether a document describes a libvirt domain."""
    return domain_in(root) is not None


def domain_in(root: Element) -> Element | None:
    """Return the domain element, which can be inside the description of a running domain or of a snapshot."""
    found = root if local(root) == "domain" else child(root, "domain")
    known = found is not None and (child(found, "name") is not None or child(found, "devices") is not None)
    return found if known else None


def libvirt_machine(file: Path, domain: Element) -> FoundMachine:
    """Return the VM that a domain describes. Disk sizes are read from images in the same folder."""
    notes = Notes()
    name = one_line(text_of(domain, "name") or file.stem)[:LONGEST_NAME].strip() or "unnamed"
    _check_architecture(domain, name, notes)
    devices = child(domain, "devices")
    generation = 2 if _boots_by_efi(domain) else 1
    disks, found = _disks(file, name, children(devices, "disk"), generation, notes)
    ports = children(devices, "interface")[:64]
    system = guest_called([attribute(one, "id") for one in domain.iter() if local(one) == "os"])
    guest = guest_with_drivers(system, generation)
    if system is None:
        notes.assume(f"{name}: the guest operating system isn't given. {guest.system} was assumed.")
    vm = assumed_machine(
        name,
        _identity(domain, name, notes),
        vcpus=_processors(domain, name, notes),
        memory=_memory(domain, name, notes),
        disks=disks,
        adapters=tuple(NetworkAdapter("Network Adapter", mac_of(_inner(one, "mac", "address")), None) for one in ports),
        guest=guest,
        generation=generation,
        notes=text_of(domain, "description", longest=LONGEST_NOTES) or "",
    )
    notes.assume(f"{name}: the file doesn't describe the workload. A typical load without clients was assumed.")
    judged(vm, notes, file.name)
    return FoundMachine(
        machine=vm,
        source=Source.LIBVIRT,
        file=str(file),
        disks=found,
        networks=tuple(one_line(_first(child(one, "source"), _NETWORKS))[:LONGEST_NAME] for one in ports),
        problems=notes.problems,
        assumed=notes.assumed,
    )


def _inner(element: Element, tag: str, name: str) -> str:
    found = child(element, tag)
    return "" if found is None else attribute(found, name)


def _first(element: Element | None, names: tuple[str, ...]) -> str:
    texts = (attribute(element, name) for name in names) if element is not None else ()
    return next((text for text in texts if text), "")


def _identity(domain: Element, name: str, notes: Notes) -> str:
    try:
        return str(uuid.UUID(text_of(domain, "uuid") or ""))
    except ValueError:
        notes.assume(f"{name}: the file has no unique ID for this VM. An ID was created from its name.")
        return str(uuid.uuid5(uuid.NAMESPACE_OID, f"libvirt {name}"))


def _boots_by_efi(domain: Element) -> bool:
    system = child(domain, "os")
    loader = (text_of(system, "loader") or "").lower()
    if system is None:
        return False
    is_flash = _inner(system, "loader", "type") == "pflash" or child(system, "nvram") is not None
    return is_flash or attribute(system, "firmware") == "efi" or any(one in loader for one in ("ovmf", "efi", "edk2"))


def _check_architecture(domain: Element, name: str, notes: Notes) -> None:
    system = child(domain, "os")
    architecture = "" if system is None else _inner(system, "type", "arch")
    if architecture and architecture.lower() not in _X86:
        text = f"{name} is a guest for {one_line(architecture)[:40]} processors. It can't run on x64 nodes."
        notes.doubt("architecture", text, "Only its hardware is imported. Install the guest again for x64.")


def _processors(domain: Element, name: str, notes: Notes) -> int:
    told = child(domain, "vcpu")
    current = "" if told is None else attribute(told, "current")
    count = int(current[:9]) if current.isascii() and current.isdecimal() else integer_of(domain, "vcpu")
    if count is None:
        notes.assume(f"{name}: the number of processors isn't given. One processor was assumed.")
    return 1 if count is None else count


def _memory(domain: Element, name: str, notes: Notes) -> MemorySettings:
    """Return the memory settings. Memory is dynamic if the current size is below the maximum."""
    sizes = [_size(child(domain, tag)) for tag in ("memory", "currentMemory")]
    most, present = sizes[0] or sizes[1], sizes[1] or sizes[0]
    if most is None or present is None:
        notes.assume(f"{name}: the memory isn't given. 512 MB were assumed.")
        return MemorySettings(512 * MIB)
    if present < most:
        return MemorySettings(present, minimum_bytes=present, maximum_bytes=most, dynamic=True)
    return MemorySettings(present)


def _size(element: Element | None) -> int | None:
    """Return a size. The default unit is KiB."""
    if element is None:
        return None
    units = attribute(element, "unit") or "KiB"
    return bytes_of(integer_of(element), _UNITS.get(units.lower(), units))


def _disks(
    file: Path, name: str, told: list[Element], generation: int, notes: Notes
) -> tuple[tuple[VirtualDisk, ...], tuple[FoundDisk, ...]]:
    drives = [one for one in told if (attribute(one, "device") or "disk") in ("disk", "lun")][:256]
    places = places_for([_was_at(one) for one in drives], generation, name, notes)
    folder = Folder(file.parent)
    disks: list[VirtualDisk] = []
    found: list[FoundDisk] = []
    for number, (drive, slot) in enumerate(zip(drives, places, strict=True)):
        source = _first(child(drive, "source"), _SOURCES) or f"disk{number}"
        label = last_part(source)
        image, size = _image(folder, source, _inner(drive, "driver", "type"))
        if size is None:
            why = "can't be read" if image else "wasn't found in the same folder"
            text = f"The size of {label} of {name} isn't given, and its image {why}."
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


def _image(folder: Folder, source: str, kind: str) -> tuple[str, int | None]:
    """Return the path of an image in the same folder, if it's there, and the size that its guest sees, if known."""
    path = None
    try:
        path = folder.located(source)
        size = None if path is None else _guest_bytes(path, kind)
    except (OSError, OutsideError, VhdError):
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
