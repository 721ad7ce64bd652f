"""A VHD that is open for reading."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import BinaryIO

import numpy as np
from numpy.typing import NDArray

from hvgui.exchange.vhd import layout
from hvgui.exchange.vhd.any_image import Image, has_data
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.layout import SECTOR_BYTES, UNUSED, Footer, Header, VhdType
from hvgui.exchange.vhd.parents import locator_paths

Bits = NDArray[np.bool_]


class VhdImage(Image):
    """A fixed, dynamic or differencing VHD."""

    format = "VHD"
    sector_bytes = SECTOR_BYTES

    def __init__(self, path: Path, file: BinaryIO, footer: Footer) -> None:
        super().__init__(path, file)
        self.footer, self.kind, self.size_bytes = footer, footer.kind, footer.size_bytes
        self.unique_id = self.content_id = footer.unique_id
        self.header: Header | None = None
        self.table: NDArray[np.uint32] = np.empty(0, dtype=np.uint32)
        self._bits: tuple[int, Bits] | None = None
        if footer.kind is not VhdType.FIXED:
            self.header = self._read_table()
            self.block_bytes, self.table_bytes = self.header.block_bytes, self.table.nbytes
            self.parent_ids, self.parent_name = (self.header.parent_id,), self.header.parent_name

    def fill(self, out: memoryview, offset: int) -> None:
        if self.header is None:
            self._file.seek(offset)
            if self._file.readinto(out) != len(out):  # type: ignore[attr-defined]  # a buffered file has it
                raise VhdError(f"it is truncated before byte {offset + len(out):,}")
            return
        done = 0
        while done < len(out):
            block, within = divmod(offset + done, self.block_bytes)
            part = min(self.block_bytes - within, len(out) - done)
            self._fill_block(out[done : done + part], block, within)
            done += part

    def may_hold(self, offset: int, length: int) -> bool:
        if self.header is None:
            return has_data(self._file.fileno(), offset, length)
        first, last = offset // self.block_bytes, (offset + length - 1) // self.block_bytes
        return bool((self.table[first : last + 1] != UNUSED).any()) or self.parent_may_hold(offset, length)

    def own_ranges(self) -> Iterator[tuple[int, int]]:
        for block in np.flatnonzero(self.table != UNUSED).tolist():
            bits, base = self.own_sectors(block), block * self.block_bytes
            if bits is None or not bits.any():
                continue
            usable = min(len(bits), (self.size_bytes - base) // SECTOR_BYTES)
            edges = np.flatnonzero(np.diff(np.concatenate(([False], bits[:usable], [False])).astype(np.int8)))
            for low, high in edges.reshape(-1, 2).tolist():
                yield base + low * SECTOR_BYTES, (high - low) * SECTOR_BYTES

    def allocated_blocks(self) -> int:
        return int(np.count_nonzero(self.table != UNUSED))

    def parent_paths(self) -> Iterator[str]:
        if self.header is not None:
            yield from locator_paths(self._file, self.header)

    def own_sectors(self, block: int) -> Bits | None:
        """Return which sectors of a block are stored in this file, or None if the block isn't allocated."""
        if self.header is None or self.table[block] == UNUSED:
            return None
        if self._bits is None or self._bits[0] != block:
            raw = self._at(int(self.table[block]) * SECTOR_BYTES, self.header.bitmap_bytes)
            bits = np.unpackbits(np.frombuffer(raw, dtype=np.uint8)).astype(np.bool_)
            self._bits = (block, bits[: self.header.block_bytes // SECTOR_BYTES])
        return self._bits[1]

    def _read_table(self) -> Header:
        raw = self._at(self.footer.data_offset, layout.HEADER_BYTES)
        if not layout.is_header_intact(raw):
            raise VhdError("the checksum of its header doesn't match")
        header = layout.decode_header(raw)
        needed = -(-self.size_bytes // header.block_bytes)
        if header.entries < needed:
            raise VhdError(f"its block table has {header.entries:,} entries, but {needed:,} are required")
        if header.table_offset + 4 * needed > self.file_bytes:
            raise VhdError("its block table is beyond the end of the file")
        table = np.frombuffer(self._at(header.table_offset, 4 * needed), dtype=">u4")
        self.table = table.astype(np.uint32)
        return header

    def _at(self, place: int, length: int) -> bytes:
        if place + length > self.file_bytes:
            raise VhdError(f"it is truncated: it has {self.file_bytes:,} bytes, but refers to byte {place:,}")
        self._file.seek(place)
        raw = self._file.read(length)
        if len(raw) != length:
            raise VhdError(f"it is truncated at byte {place + len(raw):,}")
        return raw

    def _fill_block(self, out: memoryview, block: int, within: int) -> None:
        bits, header = self.own_sectors(block), self.header
        base = block * self.block_bytes
        if bits is None or header is None:
            self.fill_from_parent(out, base + within)
            return
        data = int(self.table[block]) * SECTOR_BYTES + header.bitmap_bytes
        for here, start, end in runs(bits, SECTOR_BYTES, within, within + len(out)):
            piece = out[start - within : end - within]
            if here:
                piece[:] = self._at(data + start, end - start)
            else:
                self.fill_from_parent(piece, base + start)


def runs(bits: Bits, sector_bytes: int, start: int, end: int) -> Iterator[tuple[bool, int, int]]:
    """Byte ranges within a block whose sectors are either all present or all absent."""
    first, last = start // sector_bytes, -(-end // sector_bytes)
    part = bits[first:last]
    edges = [0, *(np.flatnonzero(part[1:] != part[:-1]) + 1).tolist(), len(part)]
    for low, high in pairwise(edges):
        begin = max(start, (first + low) * sector_bytes)
        yield bool(part[low]), begin, min(end, (first + high) * sector_bytes)
