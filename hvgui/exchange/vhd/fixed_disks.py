"""What a fixed size disk file takes on the drive that it's written to."""

from __future__ import annotations

import shutil
import sys
from pathlib import Path

from hvgui.cluster.units import format_bytes
from hvgui.exchange import sparse_files
from hvgui.exchange.vhd.errors import VhdError


def check_room_for_fixed(path: Path, size_bytes: int) -> None:
    """Raise VhdError if the disk would take its full size, and that doesn't fit. Raises OSError."""
    free_bytes = shutil.disk_usage(path.parent).free
    if size_bytes > free_bytes and not sparse_files.can_have_holes(path.parent):
        raise VhdError(
            f"{path.name} would take {format_bytes(size_bytes)} because its drive can't store sparse files, and "
            f"{format_bytes(free_bytes)} is available. Use a dynamic disk, which only takes the space of its data"
        )


def note_on_fixed(path: Path, size_bytes: int, system: str = sys.platform) -> str:
    """Return a notice to show before a fixed size disk is written to this path, or an empty text."""
    try:
        is_sparse = sparse_files.can_have_holes(path.parent)
    except OSError:  # Writing the disk will report the error.
        return ""
    if not is_sparse:
        return (
            f"{path.name} will take its full {format_bytes(size_bytes)} because its drive can't store sparse files. "
            "A dynamic disk only takes the space of its data."
        )
    if system == "win32":
        return f"{path.name} will be a sparse file, which Hyper-V doesn't attach. A dynamic disk isn't sparse."
    return ""
