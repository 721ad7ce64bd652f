"""What stands on a simulated disk: the same for the same data, and little of it.

A simulated guest writes no real data. In each allocated block, one piece contains a mark that identifies the data, and
bytes generated from that mark. The rest is a hole, which takes no space on file systems with sparse files. Everything
is derived from the disk's mark (`content_mark`), so a copy's file has the same bytes, ID and time stamp as the
original.
"""

from __future__ import annotations

import hashlib
import math
import uuid
from collections.abc import Iterator

from hvgui.cluster.storage import VirtualDisk, content_mark
from hvgui.exchange.vhd.layout import BLOCK_BYTES, SECTOR_BYTES

PIECE_BYTES = 4096
_OURS = uuid.uuid5(uuid.NAMESPACE_DNS, "exports.hvgui")
_GOLDEN = (math.sqrt(5) - 1) / 2
_FIRST_SECONDS, _SPAN_SECONDS = 315_532_800, 126_230_400
"""File time stamps fall between 2010 and 2013, the years of the platform, and count from the format's epoch."""


def mark_of(disk: VirtualDisk, guid: str) -> str:
    """Return the mark that distinguishes a disk's data from that of all other disks. See `content_mark`."""
    return content_mark(disk, guid) if disk.path or disk.origin else f"{guid.lower()} {disk.name.lower()}"


def disk_id(mark: str, parent: uuid.UUID | None = None) -> uuid.UUID:
    """Return the unique ID of a disk's file, which also depends on its parent."""
    return uuid.uuid5(parent or _OURS, mark)


def created_seconds(identity: uuid.UUID) -> int:
    """Return the time stamp of a disk's file. It is derived from the ID, so that repeated exports are identical."""
    return _FIRST_SECONDS + identity.int % _SPAN_SECONDS


def whole_size(disk: VirtualDisk) -> int:
    """Return the size of the disk in whole sectors, as a VHD stores it."""
    return max(SECTOR_BYTES, disk.size_bytes // SECTOR_BYTES * SECTOR_BYTES)


def blocks_of(disk: VirtualDisk) -> int:
    """Return the blocks that contain data, as many as the size of the file implies."""
    return min(-(-disk.file_bytes // BLOCK_BYTES), -(-whole_size(disk) // BLOCK_BYTES))


def pieces(disk: VirtualDisk, identity: uuid.UUID) -> Iterator[tuple[int, bytes]]:
    """Offset and bytes of each block's piece, in allocation order, so existing pieces stay the same as a file grows."""
    size = whole_size(disk)
    total = -(-size // BLOCK_BYTES)
    stride = _stride(total)
    for number in range(blocks_of(disk)):
        block = number * stride % total
        offset = block * BLOCK_BYTES
        yield offset, _piece(identity, block, min(PIECE_BYTES, size - offset))


def _stride(total: int) -> int:
    """Return a step that visits every block once and spreads few blocks over the entire disk."""
    step = max(1, int(total * _GOLDEN))
    while math.gcd(step, total) != 1:
        step += 1
    return step


def _piece(identity: uuid.UUID, block: int, length: int) -> bytes:
    head = f"{identity} {block}\n".encode()
    drawn = hashlib.shake_256(head).digest(length)
    return (head + drawn)[:length]
