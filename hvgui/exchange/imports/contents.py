"""What a file is by its first bytes, as far as imports go: each reader knows its own."""

from __future__ import annotations

import re

from hvgui.exchange.imports.ova import is_archive

HEAD_BYTES = 64 * 1024
"""How many bytes from the start of a file callers should pass."""
_PROXMOX = re.compile(rb'"type"\s*:\s*"(?:qemu|lxc)"')
_PACKED = ((b"\x1f\x8b", "a compressed archive"), (b"PK\x03\x04", "a ZIP archive"), (b"7z\xbc\xaf", "a 7z archive"))
_DISKS = (
    (b"vhdxfile", "a VHDX disk"),
    (b"conectix", "a VHD disk"),
    (b"KDMV", "a VMware disk"),
    (b"# Disk Descriptor", "a VMware disk"),
    (b"QFI\xfb", "a QEMU disk"),
    (b"<<< ", "a VirtualBox disk"),
)


def is_machine_json(head: bytes) -> bool:
    """Return whether JSON text is an importable list of Proxmox VE machines.

    The output of Compare-VM and Get-VM can be either an import or an inventory, so the caller has to decide.
    """
    text = head.replace(b"\0", b"")
    return _PROXMOX.search(text) is not None and b'"vmid"' in text


def is_machine_archive(head: bytes) -> bool:
    """Return whether a file is an OVA archive, whose OVF file can be read directly."""
    return is_archive(head)


def other_product(head: bytes) -> str:
    """Return the product that wrote a VM's file in a format that isn't supported, or an empty text."""
    text = head.replace(b"\0", b"").lower()
    if b"virtualhw.version" in text:
        return "VMware"
    return "VirtualBox" if b"<virtualbox" in text else ""


def packed_as(head: bytes) -> str:
    """Return the type of archive if a file has to be extracted first, or an empty text."""
    return next((what for mark, what in _PACKED if head.startswith(mark)), "")


def disk_kind(head: bytes, tail: bytes) -> str:
    """Return the type of disk that a file contains, by its first and last 512 bytes, or an empty text."""
    if tail.startswith(b"conectix"):
        return "a VHD disk"
    return next((what for mark, what in _DISKS if head.startswith(mark)), "")
