"""What an open disk can do, whatever its format: read as the guest does, through all parents of a differencing disk."""

from __future__ import annotations

import os
import uuid
from abc import ABC, abstractmethod
from collections.abc import Iterator
from pathlib import Path
from types import TracebackType
from typing import BinaryIO

from hvgui.exchange import sparse_files
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.layout import BLOCK_BYTES, VhdType


class Image(ABC):
    """An open virtual hard disk. Close it, or use it in a `with` statement."""

    format: str
    """`VHD` or `VHDX`."""
    kind: VhdType
    size_bytes: int
    """The size that the guest sees."""
    sector_bytes: int
    """The sector size that the guest sees."""
    unique_id: uuid.UUID
    """The disk's identity."""
    content_id: uuid.UUID
    """The ID that its child disks store to identify it."""
    parent_ids: tuple[uuid.UUID, ...] = ()
    """The content IDs that a differencing disk accepts for its parent."""
    parent_name: str = ""
    """As stored in the file: a name, or a full path on another computer."""
    block_bytes: int = 0
    """0: the disk has no blocks."""
    table_bytes: int = 0
    """Memory that its block table takes."""

    def __init__(self, path: Path, file: BinaryIO) -> None:
        self.path = path
        self.parent: Image | None = None
        self._file = file

    @property
    def file_bytes(self) -> int:
        """Return the size of the file, unallocated ranges included."""
        return os.fstat(self._file.fileno()).st_size

    @property
    def chain(self) -> tuple[Image, ...]:
        """Return this disk and all its parents."""
        return (self, *(self.parent.chain if self.parent is not None else ()))

    @property
    def blocks(self) -> int:
        """Return the number of blocks, or 0 for a fixed disk."""
        return -(-self.size_bytes // self.block_bytes) if self.block_bytes else 0

    def __enter__(self) -> Image:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def close(self) -> None:
        """Close the file and the files of its parents."""
        self._file.close()
        if self.parent is not None:
            self.parent.close()

    def read(self, offset: int, length: int) -> bytes:
        """Return data as the guest reads it. Raises VhdError beyond the end of the disk or of a truncated file."""
        if offset < 0 or length < 0 or offset + length > self.size_bytes:
            raise VhdError(
                f"{self.path.name} has only {self.size_bytes:,} bytes, so it ends before byte {offset + length:,}"
            )
        out = bytearray(length)
        self.fill(memoryview(out), offset)
        return bytes(out)

    def data_ranges(self) -> Iterator[tuple[int, int]]:
        """Offset and length of every range that may contain nonzero data, in order, by block."""
        for offset in range(0, self.size_bytes, BLOCK_BYTES):
            length = min(BLOCK_BYTES, self.size_bytes - offset)
            if self.may_hold(offset, length):
                yield offset, length

    def fill_from_parent(self, out: memoryview, offset: int) -> None:
        """Copy the parent's data into a zeroed buffer."""
        reach = min(len(out), self.parent.size_bytes - offset) if self.parent is not None else 0
        if self.parent is not None and reach > 0:
            self.parent.fill(out[:reach], offset)

    def parent_may_hold(self, offset: int, length: int) -> bool:
        """Return whether the parent may contain nonzero data in a range."""
        if self.parent is None or offset >= self.parent.size_bytes:
            return False
        return self.parent.may_hold(offset, min(length, self.parent.size_bytes - offset))

    @abstractmethod
    def fill(self, out: memoryview, offset: int) -> None:
        """Copy the disk's data into a zeroed buffer."""

    @abstractmethod
    def may_hold(self, offset: int, length: int) -> bool:
        """Return whether a range may contain nonzero data."""

    @abstractmethod
    def own_ranges(self) -> Iterator[tuple[int, int]]:
        """Offset and length of the data that a differencing disk stores itself, zeros included, in ordered chunks."""

    @abstractmethod
    def allocated_blocks(self) -> int:
        """Return the number of blocks that are allocated in this file, or 0 for a fixed disk."""

    @abstractmethod
    def parent_paths(self) -> Iterator[str]:
        """Return the parent paths stored in the file, the relative one first."""


has_data = sparse_files.has_data
