"""What is wrong with a VHDX, finding by finding: every structure is looked at, past the first fault."""

from __future__ import annotations

import os
import uuid
from collections.abc import Iterator
from typing import BinaryIO

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.units import MIB
from hvgui.exchange.vhd import vhdx_layout as layout
from hvgui.exchange.vhd.damage import Damage, each_block
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.vhdx_layout import Parameters, Region, VhdxHeader
from hvgui.exchange.vhd.vhdx_log import Replayed, replayed
from hvgui.exchange.vhd.vhdx_reading import newest_header, read_parameters

MOST_ENTRIES = 2**26 + 2**14
"""Enough for 64 TB in blocks of 1 MB."""


class _FileWithLog:
    """The file with its log applied."""

    def __init__(self, file: BinaryIO) -> None:
        self._file, self.log = file, Replayed()
        self.size = os.fstat(file.fileno()).st_size

    @property
    def whole_size(self) -> int:
        """Return the size of the file after its log is applied."""
        return max(self.size, self.log.file_bytes)

    def read(self, place: int, length: int) -> bytes:
        """Read bytes. Raises VhdError beyond the end of the file."""
        if place + length > self.whole_size:
            raise VhdError(f"it is truncated: it has {self.size:,} bytes, but refers to byte {place:,}")
        self._file.seek(min(place, self.size))
        out = bytearray(self._file.read(length).ljust(length, b"\0"))
        self.log.over(memoryview(out), place)
        return bytes(out)


def vhdx_damages(raw: BinaryIO) -> Iterator[Damage]:
    """Everything that is wrong with the structures of one file."""
    file = _FileWithLog(raw)
    try:
        header = newest_header(file.read)  # one is enough: they are written alternately to survive power failures
    except VhdError as error:
        yield Damage("header", str(error))
        return
    try:
        file.log = replayed(header, file.size, file.read)
    except VhdError as error:
        yield Damage("log", str(error))
        return
    regions, damages = _regions(file)
    yield from damages
    if regions is None:
        return
    wrong = list(_places(file, header, regions))
    yield from wrong
    if wrong:
        return
    try:
        told = read_parameters(file.read, regions)
    except VhdError as error:
        yield Damage("metadata", str(error))
        return
    yield from _table(file, header, regions, told)
    if told.has_parent:
        yield from _parent(told)


def _regions(file: _FileWithLog) -> tuple[dict[uuid.UUID, Region] | None, list[Damage]]:
    """Return the file's regions, and the errors in the two region tables."""
    found, wrong = None, []
    for place in layout.REGIONS_AT:
        try:
            one = layout.decode_regions(file.read(place, layout.REGIONS_BYTES))
        except VhdError as error:
            wrong.append(str(error))
        else:
            found = found or one
    if found is None:
        return None, [Damage("region table", wrong[0])]
    return found, [Damage("region table", f"{text}. Its copy is valid") for text in wrong]


def _places(file: _FileWithLog, header: VhdxHeader, regions: dict[uuid.UUID, Region]) -> Iterator[Damage]:
    """Check that each region is inside the file, is aligned to megabytes and overlaps no other."""
    parts = [("log", header.log_offset, header.log_bytes)]
    parts += [
        ("block table" if one == layout.BLOCK_TABLE else "metadata", region.offset, region.length)
        for one, region in regions.items()
        if one in (layout.BLOCK_TABLE, layout.METADATA)
    ]
    end, before = layout.FIRST_BYTES, "file header"
    for name, offset, length in sorted(parts, key=lambda one: one[1]):
        if offset % MIB or length % MIB or not length:
            yield Damage(
                "region table",
                f"the {name} is at byte {offset:,} with {length:,} bytes, but both must be multiples of 1 MB",
            )
        elif offset < end:
            yield Damage("region table", f"the {name} overlaps the {before}")
        elif offset + length > file.whole_size:
            yield Damage("region table", f"the {name} is beyond the end of the file, which is truncated")
        end, before = max(end, offset + length), name


def _table(
    file: _FileWithLog, header: VhdxHeader, regions: dict[uuid.UUID, Region], told: Parameters
) -> Iterator[Damage]:
    region = regions[layout.BLOCK_TABLE]
    if 8 * told.entries > region.length or told.entries > MOST_ENTRIES:
        yield Damage("block table", f"it has {region.length // 8:,} entries, but the disk needs {told.entries:,}")
        return
    table = np.frombuffer(file.read(region.offset, 8 * told.entries), dtype="<u8").astype(np.uint64)
    numbers = np.arange(len(table))
    is_bitmap = numbers % (told.blocks_a_bitmap + 1) == told.blocks_a_bitmap
    states = (table & np.uint64(7)).astype(np.int64)
    starts = (table >> np.uint64(20)).astype(np.int64) * MIB
    blocks = numbers - numbers // (told.blocks_a_bitmap + 1)
    known = np.isin(states, list(layout.STATES)) & ~is_bitmap
    known |= is_bitmap & np.isin(states, (layout.ABSENT, layout.PRESENT))
    yield from each_block("block table", blocks[~known], "it gives an invalid state to block")
    if not told.has_parent:
        parted = blocks[(states == layout.PARTIAL) & ~is_bitmap]
        yield from each_block("block table", parted, "the disk has no parent, but the table requires one for block")
    else:
        yield from _bitmaps(told, states, is_bitmap, blocks)
    held = (states == layout.PRESENT) | (states == layout.PARTIAL)
    lengths = np.where(is_bitmap, layout.BITMAP_BYTES, told.block_bytes)
    taken = [(header.log_offset, header.log_bytes), *((one.offset, one.length) for one in regions.values())]
    yield from _overlaps(file, blocks[held], starts[held], lengths[held], taken)


def _bitmaps(
    told: Parameters, states: NDArray[np.int64], is_bitmap: NDArray[np.bool_], blocks: NDArray[np.int64]
) -> Iterator[Damage]:
    """Check that every partially present block has a sector bitmap."""
    parted = blocks[(states == layout.PARTIAL) & ~is_bitmap]
    entries = parted // told.blocks_a_bitmap * (told.blocks_a_bitmap + 1) + told.blocks_a_bitmap
    missing = parted[states[np.minimum(entries, len(states) - 1)] != layout.PRESENT]
    yield from each_block("block table", missing, "it has no sector bitmap for block")


def _overlaps(
    file: _FileWithLog,
    blocks: NDArray[np.int64],
    starts: NDArray[np.int64],
    lengths: NDArray[np.int64],
    taken: list[tuple[int, int]],
) -> Iterator[Damage]:
    where = "block table"
    inside = starts < layout.FIRST_BYTES
    for offset, length in taken:
        inside |= (starts < offset + length) & (starts + lengths > offset)
    yield from each_block(where, blocks[inside], "it points into other structures of the file for block")
    beyond = starts + lengths > file.whole_size
    yield from each_block(where, blocks[beyond], "it points beyond the end of the file, which is truncated, for block")
    order = np.argsort(starts, kind="stable")
    gaps = np.diff(starts[order])
    yield from each_block(where, blocks[order][1:][gaps == 0], "it repeats the location of another block for block")
    reaching = (gaps > 0) & (gaps < lengths[order][:-1])
    yield from each_block(where, blocks[order][1:][reaching], "the previous block overlaps block")


def _parent(told: Parameters) -> Iterator[Damage]:
    if layout.identity(told.locator.get("parent_linkage", "")) is None:
        yield Damage("locator", "it doesn't say which disk is the parent")
    if not any(told.locator.get(key) for key in ("relative_path", "absolute_win32_path", "volume_path")):
        yield Damage("locator", "no entry names the location of the parent")
