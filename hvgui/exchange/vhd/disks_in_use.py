"""Keeps a disk that another program uses from being edited. Its later writes would go to a file that is gone."""

from pathlib import Path

from hvgui.exchange.files.foreign_locks import is_locked
from hvgui.exchange.files.replacing import Replaceable
from hvgui.exchange.vhd.errors import VhdError

_Stamp = tuple[int, int, int]


def refuse_if_locked(disk: Path) -> None:
    """Raise VhdError if another program has locked a disk."""
    if is_locked(disk):
        raise VhdError(f"can't edit {disk.name} because another program is using it. Stop its VM, or detach it")


def while_unused(*disks: Path) -> Replaceable:
    """Return the condition for an edit that begins now: nobody has locked or changed these disks. Raises VhdError."""
    for disk in disks:
        refuse_if_locked(disk)
    stamps = {disk: _stamp_of(disk) for disk in disks}

    def why_kept(_replaced: Path) -> str:
        for disk, stamp in stamps.items():
            if is_locked(disk):
                return f"another program is using {disk.name}"
            if _stamp_of(disk) != stamp:
                return f"another program has changed {disk.name} in the meantime"
        return ""

    return why_kept


def _stamp_of(disk: Path) -> _Stamp | None:
    """Return what any write changes. None: there is no such file."""
    try:
        status = disk.stat()
    except OSError:
        return None
    return status.st_ino, status.st_size, status.st_mtime_ns
