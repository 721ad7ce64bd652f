"""Making disks: fixed, dynamic, differencing. A file comes to be whole under another name, and takes its own at the
end; whatever breaks off before leaves nothing behind."""

from __future__ import annotations

import os
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO, Protocol

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.exchange.durable import sync
from hvgui.exchange.sparse_files import make_sparse, set_length
from hvgui.exchange.vhd import layout
from hvgui.exchange.vhd.any_image import Image
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.fixed_disks import check_room_for_fixed
from hvgui.exchange.vhd.image import open_image
from hvgui.exchange.vhd.layout import NO_OFFSET, SECTOR_BYTES, UNUSED, Footer, Header, VhdType
from hvgui.exchange.vhd.parents import locators_for
from hvgui.exchange.vhd.vhd_image import VhdImage
from hvgui.exchange.vhd.vhdx_image import VhdxImage
from hvgui.exchange.vhd.vhdx_writing import vhdx_writer
from hvgui.exchange.whole_file import draft_of

Watch = Callable[[int, int], None]
"""Called with the bytes done and the total. May raise StoppedError."""
_TABLE_AT = layout.FOOTER_BYTES + layout.HEADER_BYTES


def nobody(_done: int, _whole: int) -> None:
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
        self._file, self._footer = file, footer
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
        self._file, self._footer, self._header = file, footer, header
        self._table: NDArray[np.uint32] = np.full(header.entries, UNUSED, dtype=np.uint32)
        self._bits: dict[int, NDArray[np.uint8]] = {}
        self._end = header.table_offset + header.table_bytes + len(locators)
        file.write(footer.encoded())
        file.write(header.encoded())
        file.seek(header.table_offset + header.table_bytes)
        file.write(locators)

    def write(self, offset: int, data: bytes) -> None:
        """See Writer.write."""
        block_bytes, done = self._header.block_bytes, 0
        while done < len(data):
            block, within = divmod(offset + done, block_bytes)
            part = min(block_bytes - within, len(data) - done)
            place = self._place(block) + self._header.bitmap_bytes + within
            self._file.seek(place)
            self._file.write(data[done : done + part])
            self._bits[block][within // SECTOR_BYTES : -(-(within + part) // SECTOR_BYTES)] = 1
            done += part

    def _place(self, block: int) -> int:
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
        with draft_of(path) as draft:
            with draft.open("xb") as file:
                yield file
                file.flush()
                sync(file.fileno())
            _take_place(draft, path, overwrite=overwrite)
    except OSError as error:
        raise VhdError(f"can't write {path}: {(error.strerror or str(error)).lower()}") from None


def _take_place(draft: Path, path: Path, *, overwrite: bool) -> None:
    if overwrite:
        draft.replace(path)
        return
    try:
        os.link(draft, path)
    except FileExistsError:
        raise
    except OSError:  # a file system without links
        if path.exists():
            raise FileExistsError(17, "another program has created the file in the meantime") from None
        draft.rename(path)
        return
    draft.unlink()


def footer_of(kind: VhdType, size_bytes: int, unique_id: uuid.UUID | None = None) -> Footer:
    """Return a new disk's footer. Raises VhdError if the size isn't valid for a VHD."""
    layout.check_size(size_bytes)
    return Footer(
        kind=kind,
        size_bytes=size_bytes,
        unique_id=unique_id or uuid.uuid4(),
        data_offset=NO_OFFSET if kind is VhdType.FIXED else layout.FOOTER_BYTES,
        created_seconds=layout.now_seconds(),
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
    entries = -(-footer.size_bytes // layout.BLOCK_BYTES)
    header, locators = Header(_TABLE_AT, entries), b""
    if parent is not None:
        if not isinstance(parent, VhdImage):
            raise VhdError(f"the parent of a VHD must be a VHD, but {parent.path.name} is a VHDX. Convert it first")
        found, locators = locators_for(path, parent.path, _TABLE_AT + header.table_bytes, portable=portable)
        header = msgspec.structs.replace(
            header,
            parent_id=parent.footer.unique_id,
            parent_seconds=parent.footer.created_seconds,
            parent_name=parent.path.name,
            locators=found,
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
    sector_bytes: int = layout.SECTOR_BYTES,
) -> Writer:
    """Start a new disk in an empty file. The extension decides between VHD and VHDX. Raises VhdError."""
    if is_vhdx_name(path):
        return vhdx_writer(file, kind, size_bytes, path, parent=parent, sector_bytes=sector_bytes)
    if sector_bytes != layout.SECTOR_BYTES:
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
            text = "wasn't closed because a VM is using it or its host lost power. Convert it into a new file instead"
            raise VhdError(f"{image.path.name} {text}")
        kept = image.content_id if content_id is None and size == image.size_bytes else content_id
        return vhdx_writer(
            file,
            image.kind,
            size,
            path,
            parent=parent,
            disk_id=image.unique_id,
            content_id=kept,
            sector_bytes=image.sector_bytes,
        )
    if not isinstance(image, VhdImage):
        raise AssertionError("a disk is a VHD or a VHDX")
    layout.check_size(size)
    return writer_for(file, msgspec.structs.replace(image.footer, size_bytes=size), path, parent)


def create(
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
        if path.resolve() in {one.path.resolve() for one in image.chain}:
            raise VhdError(f"{path.name} can't be its own parent")
        with new_file(path, overwrite=overwrite) as file:
            new_disk_writer(file, path, kind, image.size_bytes, image, sector_bytes=image.sector_bytes).finish()
