"""A VHDX that is open for reading."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.units import MIB
from hvgui.exchange.vhd import vhdx_layout as layout
from hvgui.exchange.vhd.any_image import Image, has_data
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.layout import BLOCK_BYTES, VhdType
from hvgui.exchange.vhd.vhd_image import Bits, runs
from hvgui.exchange.vhd.vhdx_layout import Parameters, Region, VhdxHeader
from hvgui.exchange.vhd.vhdx_log import Replayed, replayed
from hvgui.exchange.vhd.vhdx_reading import first_regions, newest_header, read_parameters

MOST_TABLE_BYTES = 512 * MIB
_LINKS = ("parent_linkage", "parent_linkage2")
_PATHS = ("relative_path", "absolute_win32_path", "volume_path")
_STATE = np.uint64(7)


class VhdxImage(Image):
    """A fixed, dynamic or differencing VHDX."""

    format = "VHDX"

    def __init__(self, path: Path, file: BinaryIO) -> None:
        super().__init__(path, file)
        self._log = Replayed()
        self.header = newest_header(self._at)
        self._log = replayed(self.header, self.file_bytes, self._at)
        self.regions = first_regions(self._at)
        self.parameters = read_parameters(self._at, self.regions)
        self.creator = self._at(8, 512).decode("utf-16-le", errors="replace").split("\0", 1)[0]
        self._describe(self.header, self.parameters)
        self.states, self.places, self.bitmaps = self._read_table(self.regions[layout.BLOCK_TABLE])
        self.table_bytes = self.states.nbytes + self.places.nbytes + self.bitmaps.nbytes
        self._bits: tuple[int, Bits] | None = None

    def _describe(self, header: VhdxHeader, told: Parameters) -> None:
        self.kind = VhdType.FIXED if told.keeps_blocks else VhdType.DYNAMIC
        self.unique_id, self.content_id = told.disk_id, header.content_id
        self.size_bytes, self.sector_bytes, self.block_bytes = told.size_bytes, told.sector_bytes, told.block_bytes
        if told.has_parent:
            self.kind = VhdType.DIFFERENCING
            self.parent_ids = tuple(one for key in _LINKS if (one := layout.identity(told.locator.get(key, ""))))
            self.parent_name = next(self.parent_paths(), "")

    @property
    def was_closed(self) -> bool:
        """Return whether its log is empty. A disk that is in use, or that lost power, still has log entries."""
        return self.header.log_id == layout.NOBODY

    def fill(self, out: memoryview, offset: int) -> None:
        done = 0
        while done < len(out):
            block, within = divmod(offset + done, self.block_bytes)
            part = min(self.block_bytes - within, len(out) - done)
            self._fill_block(out[done : done + part], block, within)
            done += part

    def may_hold(self, offset: int, length: int) -> bool:
        first, last = offset // self.block_bytes, (offset + length - 1) // self.block_bytes
        states = self.states[first : last + 1]
        if bool((states == layout.PARTIAL).any()):
            return True
        if self.kind is VhdType.DIFFERENCING and bool((states == layout.ABSENT).any()):
            return bool((states == layout.PRESENT).any()) or self.parent_may_hold(offset, length)
        present = [first + number for number in np.flatnonzero(states == layout.PRESENT).tolist()]
        return any(self._has_data(block, offset, length) for block in present)

    def data_ranges(self) -> Iterator[tuple[int, int]]:
        """See Image. Without a parent, absent blocks are skipped, because a 64 TB disk has many."""
        if self.parent is not None:
            yield from super().data_ranges()
            return
        for block in np.flatnonzero(self.states == layout.PRESENT).tolist():
            base = block * self.block_bytes
            for offset in range(base, min(base + self.block_bytes, self.size_bytes), BLOCK_BYTES):
                length = min(BLOCK_BYTES, base + self.block_bytes - offset, self.size_bytes - offset)
                if self.may_hold(offset, length):
                    yield offset, length

    def own_ranges(self) -> Iterator[tuple[int, int]]:
        for block in np.flatnonzero(self.states != layout.ABSENT).tolist():
            base = block * self.block_bytes
            end = min(self.block_bytes, self.size_bytes - base)
            bits = self._own_sectors(block) if self.states[block] == layout.PARTIAL else None
            stretches = [(True, 0, end)] if bits is None else runs(bits, self.sector_bytes, 0, end)
            for here, low, high in stretches:
                for start in range(low, high if here else low, BLOCK_BYTES):
                    yield base + start, min(BLOCK_BYTES, high - start)

    def allocated_blocks(self) -> int:
        held = (self.states == layout.PRESENT) | (self.states == layout.PARTIAL)
        return 0 if self.kind is VhdType.FIXED else int(np.count_nonzero(held))

    def parent_paths(self) -> Iterator[str]:
        yield from (text for key in _PATHS if (text := self.parameters.locator.get(key, "")))

    # Internals

    def _read_table(self, region: Region) -> tuple[NDArray[np.uint8], NDArray[np.uint64], NDArray[np.uint64]]:
        """Read the states and offsets of the blocks, and the entries of their sector bitmaps."""
        told = self.parameters
        if 8 * told.entries > region.length:
            raise VhdError(f"its block table has {region.length // 8:,} entries, but {told.entries:,} are required")
        if 8 * told.entries > MOST_TABLE_BYTES:
            raise VhdError("its block table is too large")
        table = np.frombuffer(self._at(region.offset, 8 * told.entries), dtype="<u8").astype(np.uint64)
        numbers = np.arange(len(table))
        is_bitmap = numbers % (told.blocks_a_bitmap + 1) == told.blocks_a_bitmap
        blocks = table[~is_bitmap][: told.blocks]
        return (blocks & _STATE).astype(np.uint8), (blocks >> np.uint64(20)) * np.uint64(MIB), table[is_bitmap]

    def _at(self, place: int, length: int) -> bytes:
        out = bytearray(length)
        self._read_into(memoryview(out), place)
        return bytes(out)

    def _read_into(self, out: memoryview, place: int) -> None:
        size = self.file_bytes
        if place + len(out) > max(size, self._log.file_bytes):
            raise VhdError(f"it is truncated: it has {size:,} bytes, but refers to byte {place:,}")
        self._file.seek(min(place, size))
        self._file.readinto(out)  # type: ignore[attr-defined]  # a buffered file has it
        self._log.over(out, place)

    def _own_sectors(self, block: int) -> Bits:
        """Return which sectors of a block are stored in this file, from the bitmap shared with its neighbors."""
        if self._bits is None or self._bits[0] != block:
            shared, number = divmod(block, self.parameters.blocks_a_bitmap)
            entry = int(self.bitmaps[shared]) if shared < len(self.bitmaps) else 0
            if entry & 7 != layout.PRESENT:
                raise VhdError(f"the sector bitmap of its block {block:,} is missing")
            sectors = self.block_bytes // self.sector_bytes
            raw = self._at((entry >> 20) * MIB + number * sectors // 8, sectors // 8)
            self._bits = block, np.unpackbits(np.frombuffer(raw, dtype=np.uint8), bitorder="little").astype(np.bool_)
        return self._bits[1]

    def _fill_block(self, out: memoryview, block: int, within: int) -> None:
        state, place = int(self.states[block]), int(self.places[block])
        if state == layout.PRESENT:
            self._read_into(out, place + within)
        elif state == layout.ABSENT:
            self.fill_from_parent(out, block * self.block_bytes + within)
        elif state == layout.PARTIAL:
            bits = self._own_sectors(block)
            for here, start, end in runs(bits, self.sector_bytes, within, within + len(out)):
                piece = out[start - within : end - within]
                if here:
                    self._read_into(piece, place + start)
                else:
                    self.fill_from_parent(piece, block * self.block_bytes + start)

    def _has_data(self, block: int, offset: int, length: int) -> bool:
        """Return whether a block's part of a range contains data rather than a hole."""
        base = block * self.block_bytes
        start, end = max(offset, base), min(offset + length, base + self.block_bytes)
        place = int(self.places[block]) + start - base
        return bool(self._log.changes) or has_data(self._file.fileno(), place, end - start)
