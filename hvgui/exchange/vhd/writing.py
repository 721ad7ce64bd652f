"""Creates fixed, dynamic and differencing disks as VHD or VHDX, completely or not at all."""

from __future__ import annotations

import os
import shutil
import sys
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO, Protocol

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.values.units import MIB, format_bytes, format_compared_bytes
from hvgui.exchange.files import sparse_files
from hvgui.exchange.files.atomic_write import sync, temporary_path_beside
from hvgui.exchange.files.sparse_files import make_sparse, set_length
from hvgui.exchange.vhd import vhd_format, vhdx_format
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import Image, VhdImage, VhdxImage, open_image
from hvgui.exchange.vhd.vhd_format import (
    NO_OFFSET,
    SECTOR_BYTES,
    UNUSED,
    Footer,
    Header,
    VhdType,
    locators_for,
    path_texts,
)
from hvgui.exchange.vhd.vhdx_format import Region, VhdxHeader, VhdxParameters

Watch = Callable[[int, int], None]
"""Called with the bytes done and the total. May raise StoppedError."""
_VHD_TABLE_AT = vhd_format.FOOTER_BYTES + vhd_format.HEADER_BYTES

DYNAMIC_BLOCK = 32 * MIB
CHILD_BLOCK = 2 * MIB
"""Hyper-V's block sizes for dynamic and for differencing disks."""
_METADATA_AT = 2 * MIB
_VHDX_TABLE_AT = 3 * MIB
_CREATOR = "hvgui"


def ignore_progress(_done: int, _whole: int) -> None:
    """Ignore the progress."""


class Writer(Protocol):
    """Writes guest data into a new file."""

    def write(self, offset: int, data: bytes) -> None:
        """Write whole sectors at a sector-aligned offset."""

    def finish(self) -> None:
        """Complete the file."""


class FixedWriter:
    """Writes a fixed disk: the raw data, followed by the footer. Unwritten ranges are holes."""

    def __init__(self, file: BinaryIO, footer: Footer) -> None:
        self._file = file
        self._footer = footer
        make_sparse(file)

    def write(self, offset: int, data: bytes) -> None:
        """See Writer.write."""
        self._file.seek(offset)
        self._file.write(data)

    def finish(self) -> None:
        """See Writer.finish."""
        set_length(self._file, self._footer.size_bytes)
        self._file.seek(self._footer.size_bytes)
        self._file.write(self._footer.encoded())


class SparseWriter:
    """Writes a dynamic or differencing disk. Blocks are allocated on their first write."""

    def __init__(self, file: BinaryIO, footer: Footer, header: Header, locators: bytes = b"") -> None:
        self._file = file
        self._footer = footer
        self._header = header
        self._table: NDArray[np.uint32] = np.full(header.entries, UNUSED, dtype=np.uint32)
        self._bits: dict[int, NDArray[np.uint8]] = {}
        self._end = header.table_offset + header.table_bytes + len(locators)
        file.write(footer.encoded())
        file.write(header.encoded())
        file.seek(header.table_offset + header.table_bytes)
        file.write(locators)

    def write(self, offset: int, data: bytes) -> None:
        """See Writer.write."""
        block_bytes = self._header.block_bytes
        done = 0
        while done < len(data):
            block, within = divmod(offset + done, block_bytes)
            part = min(block_bytes - within, len(data) - done)
            place = self._allocate(block) + self._header.bitmap_bytes + within
            self._file.seek(place)
            self._file.write(data[done : done + part])
            self._bits[block][within // SECTOR_BYTES : -(-(within + part) // SECTOR_BYTES)] = 1
            done += part

    def _allocate(self, block: int) -> int:
        """Return the offset of a block in the file, allocating it if it has none yet."""
        if self._table[block] == UNUSED:
            self._table[block] = self._end // SECTOR_BYTES
            self._end += self._header.bitmap_bytes + self._header.block_bytes
            self._bits[block] = np.zeros(self._header.bitmap_bytes * 8, dtype=np.uint8)
        return int(self._table[block]) * SECTOR_BYTES

    def finish(self) -> None:
        """See Writer.finish."""
        for block, bits in self._bits.items():
            self._file.seek(int(self._table[block]) * SECTOR_BYTES)
            self._file.write(np.packbits(bits).tobytes())
        self._file.seek(self._header.table_offset)
        raw = self._table.astype(">u4").tobytes()
        self._file.write(raw.ljust(self._header.table_bytes, b"\xff"))
        set_length(self._file, self._end)
        self._file.seek(self._end)
        self._file.write(self._footer.encoded())


@contextmanager
def new_file(path: Path, *, overwrite: bool = False) -> Iterator[BinaryIO]:
    """Provide a temporary file next to `path`, which is renamed to `path` on success and deleted otherwise.

    Raises VhdError if the path exists (unless `overwrite` is set) or no file can be created in the folder.
    """
    if path.exists() and not overwrite:
        raise VhdError(f"{path} already exists")
    try:
        with temporary_path_beside(path) as draft:
            with draft.open("xb") as file:
                yield file
                file.flush()
                sync(file.fileno())
            _move_into_place(draft, path, overwrite=overwrite)
    except OSError as error:
        raise VhdError(f"can't write {path}: {(error.strerror or str(error)).lower()}") from None


def _move_into_place(draft: Path, path: Path, *, overwrite: bool) -> None:
    if overwrite:
        draft.replace(path)
        return
    try:
        os.link(draft, path)
    except FileExistsError:
        raise
    except OSError:  # a file system without links
        if path.exists():
            raise FileExistsError(17, "another program created the file in the meantime") from None
        draft.rename(path)
        return
    draft.unlink()


def footer_of(kind: VhdType, size_bytes: int, unique_id: uuid.UUID | None = None) -> Footer:
    """Return a new disk's footer. Raises VhdError if the size isn't valid for a VHD."""
    vhd_format.check_size(size_bytes)
    return Footer(
        kind=kind,
        size_bytes=size_bytes,
        unique_id=unique_id or uuid.uuid4(),
        data_offset=NO_OFFSET if kind is VhdType.FIXED else vhd_format.FOOTER_BYTES,
        created_seconds=vhd_format.now_seconds(),
        original_bytes=size_bytes,
    )


def writer_for(
    file: BinaryIO, footer: Footer, path: Path, parent: Image | None = None, *, portable: bool = False
) -> Writer:
    """Start a VHD in an empty file that will end up at `path`.

    A portable disk stores only the relative path to its parent. Raises VhdError if the parent isn't a VHD.
    """
    if footer.kind is VhdType.FIXED:
        check_room_for_fixed(path, footer.size_bytes)
        return FixedWriter(file, footer)
    entries = -(-footer.size_bytes // vhd_format.BLOCK_BYTES)
    header = Header(_VHD_TABLE_AT, entries)
    locators = b""
    if parent is not None:
        if not isinstance(parent, VhdImage):
            raise VhdError(f"the parent of a VHD must be a VHD, but {parent.path.name} is a VHDX. Convert it first")
        locator_entries, locators = locators_for(
            path, parent.path, _VHD_TABLE_AT + header.table_bytes, portable=portable
        )
        header = msgspec.structs.replace(
            header,
            parent_id=parent.footer.unique_id,
            parent_seconds=parent.footer.created_seconds,
            parent_name=parent.path.name,
            locators=locator_entries,
        )
    return SparseWriter(file, footer, header, locators)


def is_vhdx_name(path: Path) -> bool:
    """Return whether a new file with this name should be a VHDX."""
    return path.suffix.lower() in (".vhdx", ".avhdx")


def new_disk_writer(
    file: BinaryIO,
    path: Path,
    kind: VhdType,
    size_bytes: int,
    parent: Image | None = None,
    *,
    sector_bytes: int = SECTOR_BYTES,
) -> Writer:
    """Start a new disk in an empty file. The extension decides between VHD and VHDX. Raises VhdError."""
    if is_vhdx_name(path):
        return vhdx_writer(file, kind, size_bytes, path, parent=parent, sector_bytes=sector_bytes)
    if sector_bytes != SECTOR_BYTES:
        raise VhdError(
            f"a VHD requires sectors of 512 bytes, but the disk has sectors of {sector_bytes:,} bytes. Use a VHDX"
        )
    return writer_for(file, footer_of(kind, size_bytes), path, parent)


def same_disk_writer(
    file: BinaryIO,
    image: Image,
    path: Path,
    parent: Image | None = None,
    *,
    size_bytes: int | None = None,
    content_id: uuid.UUID | None = None,
) -> Writer:
    """Start rewriting a disk into an empty file, keeping its identity.

    `content_id` is that of another VHDX whose content it will have. Children of a VHDX use this ID to check that they
    still match.
    """
    size = image.size_bytes if size_bytes is None else size_bytes
    if isinstance(image, VhdxImage):
        if not image.was_closed:
            text = "wasn't closed because a VM is using it or its host lost power. Convert it to a new file instead"
            raise VhdError(f"{image.path.name} {text}")
        if content_id is None and size == image.size_bytes:
            content_id = image.content_id
        return vhdx_writer(
            file,
            image.kind,
            size,
            path,
            parent=parent,
            disk_id=image.unique_id,
            content_id=content_id,
            sector_bytes=image.sector_bytes,
        )
    if not isinstance(image, VhdImage):
        raise AssertionError("the format must be VHD or VHDX")
    vhd_format.check_size(size)
    return writer_for(file, msgspec.structs.replace(image.footer, size_bytes=size), path, parent)


def create_disk(
    path: Path, kind: VhdType, size_bytes: int | None = None, parent: Path | None = None, *, overwrite: bool = False
) -> None:
    """Create an empty disk, VHD or VHDX by its extension. A differencing disk takes its size from its parent.

    Raises VhdError on failure.
    """
    if (kind is VhdType.DIFFERENCING) != (parent is not None):
        raise VhdError("a differencing disk requires a parent, and other disks can't have one")
    if parent is None:
        if size_bytes is None:
            raise VhdError("enter the size of the disk")
        with new_file(path, overwrite=overwrite) as file:
            new_disk_writer(file, path, kind, size_bytes).finish()
        return
    with open_image(parent) as image:
        if size_bytes is not None and size_bytes != image.size_bytes:
            raise VhdError(f"a differencing disk must have the size of its parent, {image.size_bytes:,} bytes")
        if path.resolve() in {link.path.resolve() for link in image.chain}:
            raise VhdError(f"{path.name} can't be its own parent")
        with new_file(path, overwrite=overwrite) as file:
            new_disk_writer(file, path, kind, image.size_bytes, image, sector_bytes=image.sector_bytes).finish()


class VhdxWriter:
    """Writes guest data into a new VHDX. Blocks are allocated on their first write."""

    def __init__(self, file: BinaryIO, parameters: VhdxParameters, content_id: uuid.UUID) -> None:
        self._file = file
        self._parameters = parameters
        self._content_id = content_id
        blocks = parameters.blocks
        self._table_bytes = -(-8 * parameters.entries // MIB) * MIB
        self._end = _VHDX_TABLE_AT + self._table_bytes
        self._states: NDArray[np.uint64] = np.zeros(blocks, dtype=np.uint64)
        self._places: NDArray[np.uint64] = np.zeros(blocks, dtype=np.uint64)
        self._bits: dict[int, NDArray[np.uint8]] = {}
        if parameters.keeps_blocks:
            make_sparse(file)
            self._states[:] = vhdx_format.PRESENT
            self._places[:] = self._end + np.arange(blocks, dtype=np.uint64) * np.uint64(parameters.block_bytes)
            self._end += blocks * parameters.block_bytes

    def write(self, offset: int, data: bytes) -> None:
        """See Writer.write."""
        block_bytes = self._parameters.block_bytes
        done = 0
        while done < len(data):
            block, within = divmod(offset + done, block_bytes)
            part = min(block_bytes - within, len(data) - done)
            self._write_block(block, within, data[done : done + part])
            done += part

    def finish(self) -> None:
        """See Writer.finish."""
        parameters = self._parameters
        entries = self._entries()
        self._put(0, vhdx_format.SIGNATURE + _CREATOR.encode("utf-16-le"))
        header = VhdxHeader(1, uuid.uuid5(self._content_id, "new file"), self._content_id)
        regions = {
            vhdx_format.BLOCK_TABLE: Region(_VHDX_TABLE_AT, self._table_bytes),
            vhdx_format.METADATA: Region(_METADATA_AT, MIB),
        }
        for number, place in enumerate(vhdx_format.HEADERS_AT):
            self._put(place, msgspec.structs.replace(header, sequence=number + 1).encoded())
        for place in vhdx_format.REGIONS_AT:
            self._put(place, vhdx_format.encode_region_table(regions))
        self._put(_METADATA_AT, vhdx_format.encode_metadata(parameters))
        self._put(_VHDX_TABLE_AT, entries.astype("<u8").tobytes())
        set_length(self._file, self._end)

    def _put(self, place: int, raw: bytes) -> None:
        self._file.seek(place)
        self._file.write(raw)

    def _write_block(self, block: int, within: int, data: bytes) -> None:
        parameters = self._parameters
        length = min(parameters.block_bytes, parameters.size_bytes - block * parameters.block_bytes)
        if not self._places[block]:
            if len(data) == length and data.count(0) == length:
                self._states[block] = vhdx_format.ZERO  # recorded without using space
                return
            self._places[block] = self._end
            self._end += parameters.block_bytes
            was_zero = self._states[block] == vhdx_format.ZERO
            is_partial = parameters.has_parent and not was_zero
            self._states[block] = vhdx_format.PARTIAL if is_partial else vhdx_format.PRESENT
            if self._states[block] == vhdx_format.PARTIAL:
                self._bits[block] = np.zeros(parameters.block_bytes // parameters.sector_bytes, dtype=np.uint8)
        self._put(int(self._places[block]) + within, data)
        bits = self._bits.get(block)
        if bits is not None:
            bits[within // parameters.sector_bytes : -(-(within + len(data)) // parameters.sector_bytes)] = 1
            if bits[: length // parameters.sector_bytes].all():
                self._states[block] = vhdx_format.PRESENT
                del self._bits[block]

    def _entries(self) -> NDArray[np.uint64]:
        """Return the block table. The sector bitmaps of a differencing disk are written to the file on the way."""
        parameters = self._parameters
        entries = np.zeros(parameters.entries, dtype=np.uint64)
        blocks = np.arange(parameters.blocks)
        entries[blocks + blocks // parameters.blocks_a_bitmap] = self._places | self._states
        shared: dict[int, list[int]] = {}
        for block in self._bits:
            shared.setdefault(block // parameters.blocks_a_bitmap, []).append(block)
        for number, members in sorted(shared.items()):
            place = self._end
            self._end += vhdx_format.BITMAP_BYTES
            set_length(self._file, self._end)
            for block in members:
                raw = np.packbits(self._bits[block], bitorder="little").tobytes()
                self._put(place + block % parameters.blocks_a_bitmap * len(raw), raw)
            entries[number * (parameters.blocks_a_bitmap + 1) + parameters.blocks_a_bitmap] = (
                place | vhdx_format.PRESENT
            )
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
    vhdx_format.check_vhdx_size(size_bytes, sector_bytes)
    if parent is not None and parent.format != "VHDX":
        raise VhdError(f"the parent of a VHDX must be a VHDX, but {parent.path.name} is a VHD. Convert it first")
    if kind is VhdType.FIXED:
        check_room_for_fixed(path, size_bytes)
    parameters = VhdxParameters(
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
    locator = {"parent_linkage": f"{{{parent.content_id}}}", "relative_path": relative}
    if not portable:
        locator["absolute_win32_path"] = absolute
    return locator


def check_room_for_fixed(path: Path, size_bytes: int) -> None:
    """Raise VhdError if the disk would take its full size, and that doesn't fit. Raises OSError."""
    free_bytes = shutil.disk_usage(path.parent).free
    if size_bytes > free_bytes and not sparse_files.can_have_holes(path.parent):
        needed, free = format_compared_bytes(size_bytes, free_bytes)
        raise VhdError(
            f"{path.name} would take {needed} because its drive can't store sparse files, and "
            f"{free} is available. Use a dynamic disk, which only takes as much space as its data"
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
            "A dynamic disk only takes as much space as its data."
        )
    if system == "win32":
        return f"{path.name} will be a sparse file, which Hyper-V can't attach. A dynamic disk isn't sparse."
    return ""
