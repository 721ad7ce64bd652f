"""The disks of an OVF file: which of them a drive means, how large it is, and whether its file is there."""

from __future__ import annotations

from pathlib import Path
from xml.etree.ElementTree import Element

import msgspec
from msgspec.structs import replace

from hvgui.cluster.one_line import one_line
from hvgui.cluster.storage import DiskKind, Slot, VirtualDisk
from hvgui.cluster.units import GIB
from hvgui.exchange.imports.bounds import LONGEST_PATH
from hvgui.exchange.imports.disk_files import DiskReader, RealDisk
from hvgui.exchange.imports.documents import attribute, text_of
from hvgui.exchange.imports.found import FoundDisk, Notes
from hvgui.exchange.imports.ovf_document import Envelope
from hvgui.exchange.imports.ovf_units import bytes_of
from hvgui.exchange.imports.places import Folder, OutsideError, last_part
from hvgui.exchange.vhd.errors import VhdError

DEFAULT_BYTES = 127 * GIB
"""Hyper-V Manager's default size for a new disk."""
_READ = (".vhd", ".vhdx", ".avhd", ".avhdx")


class Meant(msgspec.Struct, frozen=True):
    """The disk that a drive refers to."""

    key: str
    """The ID of the disk or its file, or empty if the OVF file gives none."""
    told: Element | None
    """Its entry in the DiskSection."""
    reference: Element | None
    """Its file's entry."""
    drive: Element | None = None
    """The drive that refers to it. The size of an empty disk is stored there."""

    @property
    def href(self) -> str:
        """Return the name of its file as written in the OVF file."""
        return "" if self.reference is None else attribute(self.reference, "href")


class OvfDisks:
    """Finds the disks of an OVF file and their files."""

    def __init__(self, envelope: Envelope, folder: Path | None) -> None:
        """`folder` is None if the OVF file came from an archive and has no files next to it."""
        self._envelope = envelope
        self._folder = None if folder is None else Folder(folder)
        self._reader = None if folder is None else DiskReader(folder)
        self.owners: dict[str, str] = {}
        """The owner of each disk, by key."""

    def meant(self, drive: Element) -> Meant:
        """Return the disk that a drive refers to: `ovf:/disk/<id>`, `/disk/<id>`, `ovf:/file/<id>` or an image's path.

        XenServer uses the disk's ID as the drive's ID.
        """
        disks, files = self._envelope.disks, self._envelope.files
        resource = self._envelope.text(text_of(drive, "HostResource") or "")
        names = [resource, resource.rsplit("/", 1)[-1], text_of(drive, "InstanceID") or ""]
        key = next((one for one in names if one in disks), "")
        if key:
            return self.entry(key)
        key = next((one for one in names[:2] if one in files), "")
        return Meant(key or names[1], None, files.get(key), drive)

    def entry(self, key: str) -> Meant:
        """Return a disk of the DiskSection."""
        told, files = self._envelope.disks[key], self._envelope.files
        reference = attribute(told, "fileRef")
        return Meant(key, told, files.get(reference) or files.get(reference.rsplit("/", 1)[-1]))

    def disk(self, meant: Meant, slot: Slot, name: str, notes: Notes) -> tuple[VirtualDisk, FoundDisk]:
        """Return the disk as it will be imported, and add warnings about its file."""
        label = one_line(last_part(meant.href) if meant.href else f"disk {meant.key or slot[2]}")
        size, why = self._capacity(meant.told) if meant.drive is None else (self._asked(meant.drive), "")
        stem = Path(label if meant.href else one_line(meant.key)).stem[:100].strip() or f"disk{slot[2]}"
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
        real = self._real(meant.href, f"{label} of {name}", notes) if meant.href else None
        if real is not None:
            return _as_real(disk, real), _told(disk, real)
        if size is None:
            notes.doubt("no-size", f"The size of {label} of {name} isn't given{why}.", "A size of 127 GB was assumed.")
        is_empty = meant.told is not None and not attribute(meant.told, "fileRef")
        kind = DiskKind.DYNAMIC if is_empty else None
        populated = min(disk.size_bytes, self._populated(meant))
        return replace(disk, file_bytes=populated), FoundDisk(disk.path.lower(), disk.name, "", kind, disk.size_bytes)

    def _capacity(self, told: Element | None) -> tuple[int | None, str]:
        """Return a disk's size, or the reason why it is unknown. oVirt writes it in GB, as `size`."""
        if told is None:
            return None, ""
        text, units = attribute(told, "capacity"), attribute(told, "capacityAllocationUnits")
        quantity = self._envelope.integer(text)
        if quantity is None and not text:
            quantity, units = self._envelope.integer(attribute(told, "size")), "GB"
        size = bytes_of(quantity, self._envelope.text(units))
        if size is not None and size > 0:
            return -(-size // 512) * 512, ""
        return None, f" ('{one_line(text)[:40]} {one_line(units)[:40]}')" if text else ""

    def _asked(self, drive: Element) -> int | None:
        """Return the size of an empty disk if its drive gives it in a byte unit. Other quantities count drives."""
        units = text_of(drive, "VirtualQuantityUnits") or text_of(drive, "AllocationUnits") or ""
        size = bytes_of(self._envelope.integer(text_of(drive, "VirtualQuantity")), self._envelope.text(units))
        return -(-size // 512) * 512 if units and size is not None and size > 512 else None

    def _populated(self, meant: Meant) -> int:
        """Return the size of the data that the guest has written, if the file contains it."""
        for element, name in ((meant.told, "populatedSize"), (meant.reference, "size")):
            size = None if element is None else self._envelope.integer(attribute(element, name))
            if size is not None and size >= 0:
                return size
        return 0

    def _real(self, href: str, what: str, notes: Notes) -> RealDisk | None:
        """Read a real VHD or VHDX file. Files in other formats are only checked for existence."""
        told = "The disk is imported with the size that the OVF file gives."
        if self._folder is None or self._reader is None:
            return None  # reported once for the whole archive
        try:
            path = self._folder.located(href)
            if path is None:
                notes.doubt("missing-disk", f"{what} is missing.", told)
            elif path.suffix.lower() in _READ:
                return self._reader.look_at(path)
            else:
                notes.doubt("format", f"{what} isn't a VHD file and wasn't read.", told)
        except OutsideError as error:
            notes.block("outside", f"Can't use {what}: {error}.", "Copy the file itself to the folder of the OVF file.")
        except VhdError as error:
            notes.block("damaged", f"Can't use {what}: {one_line(str(error))}.", "Export the VM again.")
        return None


def _told(disk: VirtualDisk, real: RealDisk) -> FoundDisk:
    return FoundDisk(disk.path.lower(), disk.name, str(real.path), real.kind, real.size_bytes, real.file_bytes)


def _as_real(disk: VirtualDisk, real: RealDisk) -> VirtualDisk:
    kind = DiskKind.FIXED if real.kind is DiskKind.FIXED else DiskKind.DYNAMIC
    size = min(real.all_bytes, 2 * real.size_bytes)
    return replace(disk, size_bytes=real.size_bytes, kind=kind, file_bytes=size, origin=f"vhd {real.unique_id}")
