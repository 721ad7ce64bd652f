"""Sizes of differencing disks: how much of a file replaces data of its parent, and how large the two are after a merge.

A differencing disk holds whole blocks, so the first write into a block allocates all of it. A guest overwrites old data
only in the hot part, which is the same in every file of a chain. If two files hold u and l bytes of a hot part of H
bytes, u l / H bytes are expected to overlap, and a merge frees those. New data, which makes a disk grow permanently,
overlaps nothing.
"""

from __future__ import annotations

from collections.abc import Mapping

from msgspec.structs import replace

from hvgui.cluster.storage import DiskKind, VirtualDisk
from hvgui.cluster.units import MIB

BLOCK_BYTES = 2 * MIB
"""Block of a dynamic or differencing VHD: the default of its specification."""
HOT_SHARE = 0.2
"""The share of a disk's data that its guest rewrites repeatedly. This is our own estimate."""


def bottom(files: Mapping[str, VirtualDisk], disk: VirtualDisk) -> VirtualDisk:
    """Return the first file of a chain of differencing disks that is in `files`."""
    seen = {disk.path}
    while disk.parent in files and disk.parent not in seen:
        disk = files[disk.parent]
        seen.add(disk.path)
    return disk


def hot_bytes(first: VirtualDisk) -> float:
    """Return the size of the frequently written data in the chain that begins with this file. If its parent is unknown,
    the file's own size decides."""
    data = first.size_bytes if first.kind is DiskKind.DIFFERENCING else min(first.file_bytes, first.size_bytes)
    return HOT_SHARE * data


def merged(upper: VirtualDisk, lower: VirtualDisk, hot: float) -> VirtualDisk:
    """Return two files of a chain merged into the parent. `hot` is the frequently written data of their chain."""
    new = upper.file_bytes - upper.rewritten_bytes
    if lower.kind is DiskKind.DIFFERENCING:
        both = upper.rewritten_bytes * lower.rewritten_bytes / hot if hot > 0.0 else 0.0
        both = min(both, upper.rewritten_bytes, lower.rewritten_bytes)
        rewritten = round(upper.rewritten_bytes + lower.rewritten_bytes - both)
        size = lower.file_bytes - lower.rewritten_bytes + new + rewritten
    else:
        rewritten, size = 0, lower.file_bytes + new
    size = lower.file_bytes if lower.kind is DiskKind.FIXED else min(max(size, lower.file_bytes), lower.size_bytes)
    return replace(
        upper,
        kind=lower.kind,
        file_bytes=size,
        path=lower.path,
        parent=lower.parent,
        rewritten_bytes=min(rewritten, size),
        origin=lower.origin,
    )
