"""Waiting until what was written is on the disk, so that it outlives a power cut.

On macOS, `fsync` hands the data to the drive, which may keep it in its cache for a while; `F_FULLFSYNC` asks the drive
to write it, too. File systems that don't support `F_FULLFSYNC` (most network drives) get the plain `fsync`.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from pathlib import Path

if sys.platform == "win32":

    def _full_sync() -> Callable[[int], object] | None:
        return None

else:
    import fcntl

    def _full_sync() -> Callable[[int], object] | None:
        """What reaches the drive's own memory, too; None where the system has no such thing."""
        command: int | None = getattr(fcntl, "F_FULLFSYNC", None)
        return None if command is None else lambda handle: fcntl.fcntl(handle, command)


def sync(handle: int) -> None:
    """Wait until an open file has been written to disk. Raises OSError."""
    full_sync = _full_sync()
    if full_sync is not None:
        try:
            full_sync(handle)
        except OSError:  # the file system doesn't support it
            os.fsync(handle)
    else:
        os.fsync(handle)


def sync_file(path: Path) -> None:
    """Wait until a file has been written to disk. Raises OSError."""
    with path.open("rb+") as file:
        sync(file.fileno())


def sync_folder(folder: Path) -> None:
    """Wait until a folder's entries have been written to disk, if the system supports that. Raises OSError."""
    if os.name == "nt":
        return
    handle = os.open(folder, os.O_RDONLY)
    try:
        sync(handle)
    except OSError:  # the file system can't sync folders
        return
    finally:
        os.close(handle)
