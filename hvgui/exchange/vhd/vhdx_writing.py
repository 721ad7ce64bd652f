"""Writing a VHDX: head, empty log, metadata, block table, and behind them the blocks."""

from __future__ import annotations

import uuid
from pathlib import Path
from typing import BinaryIO

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.units import MIB
from hvgui.exchange.sparse_files import make_sparse, set_length
from hvgui.exchange.vhd import vhdx_layout as layout
from hvgui.exchange.vhd.any_image import Image
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.fixed_disks import check_room_for_fixed
from hvgui.exchange.vhd.layout import VhdType
from hvgui.exchange.vhd.parents import path_texts
from hvgui.exchange.vhd.vhdx_layout import Parameters, Region, VhdxHeader

DYNAMIC_BLOCK, CHILD_BLOCK = 32 * MIB, 2 * MIB
"""Hyper-V's block sizes for dynamic and for differencing disks."""
_METADATA_AT, _TABLE_AT = 2 * MIB, 3 * MIB
_CREATOR = "hvgui"


class VhdxWriter:
    """Writes guest data into a new VHDX. Blocks are allocated on their first write."""

    def __init__(self, file: BinaryIO, parameters: Parameters, content_id: uuid.UUID) -> None:
        self._file, self._parameters, self._content_id = file, parameters, content_id
        blocks = parameters.blocks
        self._table_bytes = -(-8 * parameters.entries // MIB) * MIB
        self._end = _TABLE_AT + self._table_bytes
        self._states: NDArray[np.uint64] = np.zeros(blocks, dtype=np.uint64)
        self._places: NDArray[np.uint64] = np.zeros(blocks, dtype=np.uint64)
        self._bits: dict[int, NDArray[np.uint8]] = {}
        if parameters.keeps_blocks:
            make_sparse(file)
            self._states[:] = layout.PRESENT
            self._places[:] = self._end + np.arange(blocks, dtype=np.uint64) * np.uint64(parameters.block_bytes)
            self._end += blocks * parameters.block_bytes

    def write(self, offset: int, data: bytes) -> None:
        """See Writer.write."""
        block_bytes, done = self._parameters.block_bytes, 0
        while done < len(data):
            block, within = divmod(offset + done, block_bytes)
            part = min(block_bytes - within, len(data) - done)
            self._write_block(block, within, data[done : done + part])
            done += part

    def finish(self) -> None:
        """See Writer.finish."""
        told = self._parameters
        entries = self._entries()
        self._put(0, layout.SIGNATURE + _CREATOR.encode("utf-16-le"))
        header = VhdxHeader(1, uuid.uuid5(self._content_id, "new file"), self._content_id)
        regions = {
            layout.BLOCK_TABLE: Region(_TABLE_AT, self._table_bytes),
            layout.METADATA: Region(_METADATA_AT, MIB),
        }
        for number, place in enumerate(layout.HEADERS_AT):
            self._put(place, msgspec.structs.replace(header, sequence=number + 1).encoded())
        for place in layout.REGIONS_AT:
            self._put(place, layout.region_table(regions))
        self._put(_METADATA_AT, layout.metadata(told))
        self._put(_TABLE_AT, entries.astype("<u8").tobytes())
        set_length(self._file, self._end)

    def _put(self, place: int, raw: bytes) -> None:
        self._file.seek(place)
        self._file.write(raw)

    def _write_block(self, block: int, within: int, data: bytes) -> None:
        told = self._parameters
        length = min(told.block_bytes, told.size_bytes - block * told.block_bytes)
        if not self._places[block]:
            if len(data) == length and data.count(0) == length:
                self._states[block] = layout.ZERO  # recorded without using space
                return
            self._places[block] = self._end
            self._end += told.block_bytes
            was_zero = self._states[block] == layout.ZERO
            self._states[block] = layout.PARTIAL if told.has_parent and not was_zero else layout.PRESENT
            if self._states[block] == layout.PARTIAL:
                self._bits[block] = np.zeros(told.block_bytes // told.sector_bytes, dtype=np.uint8)
        self._put(int(self._places[block]) + within, data)
        bits = self._bits.get(block)
        if bits is not None:
            bits[within // told.sector_bytes : -(-(within + len(data)) // told.sector_bytes)] = 1
            if bits[: length // told.sector_bytes].all():
                self._states[block] = layout.PRESENT
                del self._bits[block]

    def _entries(self) -> NDArray[np.uint64]:
        """The block table, with the sector bitmaps of a differencing disk among the blocks."""
        told = self._parameters
        entries = np.zeros(told.entries, dtype=np.uint64)
        blocks = np.arange(told.blocks)
        entries[blocks + blocks // told.blocks_a_bitmap] = self._places | self._states
        shared: dict[int, list[int]] = {}
        for block in self._bits:
            shared.setdefault(block // told.blocks_a_bitmap, []).append(block)
        for number, members in sorted(shared.items()):
            place, self._end = self._end, self._end + layout.BITMAP_BYTES
            set_length(self._file, self._end)
            for block in members:
                raw = np.packbits(self._bits[block], bitorder="little").tobytes()
                self._put(place + block % told.blocks_a_bitmap * len(raw), raw)
            entries[number * (told.blocks_a_bitmap + 1) + told.blocks_a_bitmap] = place | layout.PRESENT
        return entries


def vhdx_writer(
    file: BinaryIO,
    kind: VhdType,
    size_bytes: int,
    path: Path,
    *,
    parent: Image | None = None,
    disk_id: uuid.UUID | None = None,
    content_id: uuid.UUID | None = None,
    sector_bytes: int = 512,
    block_bytes: int = 0,
    portable: bool = False,
) -> VhdxWriter:
    """Start a VHDX in an empty file that will end up at `path`. The block size defaults to Hyper-V's.

    Raises VhdError for an invalid size or a parent in another format.
    """
    layout.check_vhdx_size(size_bytes, sector_bytes)
    if parent is not None and parent.format != "VHDX":
        raise VhdError(f"the parent of a VHDX must be a VHDX, but {parent.path.name} is a VHD. Convert it first")
    if kind is VhdType.FIXED:
        check_room_for_fixed(path, size_bytes)
    parameters = Parameters(
        size_bytes=size_bytes,
        block_bytes=_block_bytes(kind, size_bytes, block_bytes or DYNAMIC_BLOCK),
        disk_id=disk_id or uuid.uuid4(),
        keeps_blocks=kind is VhdType.FIXED,
        has_parent=parent is not None,
        sector_bytes=sector_bytes,
        locator={} if parent is None else _locator(path, parent, portable=portable),
    )
    return VhdxWriter(file, parameters, content_id or uuid.uuid4())


def _block_bytes(kind: VhdType, size_bytes: int, block: int) -> int:
    """Choose the block size. For a fixed disk it must divide the disk size, since there is no space beyond its end."""
    if kind is VhdType.DIFFERENCING:
        return CHILD_BLOCK
    while kind is VhdType.FIXED and block > MIB and size_bytes % block:
        block //= 2
    return block


def _locator(path: Path, parent: Image, *, portable: bool) -> dict[str, str]:
    relative, absolute = path_texts(path, parent.path)
    found = {"parent_linkage": f"{{{parent.content_id}}}", "relative_path": relative}
    return found if portable else {**found, "absolute_win32_path": absolute}
