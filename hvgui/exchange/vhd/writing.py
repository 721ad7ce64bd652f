"""Creates fixed, dynamic and differencing disks as VHD or VHDX, completely or not at all."""

import enum
import shutil
import sys
import uuid
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO, Protocol

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.values.units import MIB, format_bytes, format_compared_bytes
from hvgui.exchange.files import sparse_files
from hvgui.exchange.files.atomic_write import empty_draft, replace_file
from hvgui.exchange.files.file_status import real_path
from hvgui.exchange.files.permissions import Privacy, privacy_of
from hvgui.exchange.files.replacing import KeptFileError, Replaceable, no_file
from hvgui.exchange.files.sparse_files import fill_holes, make_sparse, set_length
from hvgui.exchange.vhd import vhd_format, vhdx_format
from hvgui.exchange.vhd.children import may_be_parent
from hvgui.exchange.vhd.disks_in_use import while_unused
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import Image, VhdImage, VhdxImage, open_image
from hvgui.exchange.vhd.old_files import name_for_old_file
from hvgui.exchange.vhd.vhd_format import (
    NO_OFFSET,
    SECTOR_BYTES,
    UNUSED,
    Footer,
    Header,
    VhdType,
    locator_contents,
    path_texts,
    placed_locators,
)
from hvgui.exchange.vhd.vhdx_format import Region, VhdxHeader, VhdxParameters

Watch = Callable[[int, int], None]
"""Called with the bytes done and the total. May raise StoppedError."""
_VHD_TABLE_AT = vhd_format.FOOTER_BYTES + vhd_format.HEADER_BYTES

DYNAMIC_BLOCK = 32 * MIB
CHILD_BLOCK = 2 * MIB
"""Hyper-V's block sizes for dynamic and for differencing disks."""
_METADATA_AT = 2 * MIB
_CREATOR = "hvgui"


class Allocation(enum.Enum):
    """Whether the unwritten parts of a file take space."""

    USUAL = enum.auto()
    """Unwritten parts take space on Windows, and are holes elsewhere."""
    SPARSE = enum.auto()
    FULL = enum.auto()


def ignore_progress(_done: int, _whole: int) -> None:
    """Ignore the progress."""


class Writer(Protocol):
    """Writes guest data into a new file."""

    def write(self, offset: int, data: bytes) -> None:
        """Write whole sectors at a sector-aligned offset."""

    def finish(self) -> None:
        """Complete the file."""


class FixedWriter:
    """Writes a fixed disk: the raw data, followed by the footer."""

    def __init__(self, file: BinaryIO, footer: Footer) -> None:
        self._file = file
        self._footer = footer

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
def new_file(
    path: Path,
    privacy: Privacy,
    replaceable: Replaceable = no_file,
    *,
    keep_as: Path | None = None,
    allocation: Allocation = Allocation.USUAL,
) -> Iterator[BinaryIO]:
    """Provide a temporary file next to `path`, which takes its place on success and is deleted otherwise.

    The file that it replaces stays as `keep_as`. Raises VhdError if a file at the path has to stay, or no file can be
    created in the folder.
    """
    try:
        with empty_draft(path, privacy, replaceable) as draft:
            with draft.open("r+b") as file:
                if allocation is Allocation.SPARSE:
                    make_sparse(file)
                yield file
                if allocation is Allocation.FULL:
                    fill_holes(file)
            replace_file(draft, path, replaceable, keep_as=keep_as)
    except KeptFileError as error:
        raise VhdError(f"can't write {path} because {error.strerror}") from None
    except OSError as error:
        raise VhdError(f"can't write {path}: {(error.strerror or str(error)).lower()}") from None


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
        return FixedWriter(file, footer)
    if parent is None:
        return sparse_writer(file, footer, Header(0, 0), {})
    header = with_parent(Header(0, 0), parent)
    return sparse_writer(file, footer, header, locator_contents(path, parent.path, portable=portable))


def with_parent(header: Header, parent: Image) -> Header:
    """Return a VHD's header that names this parent. Raises VhdError if that isn't a VHD."""
    if not isinstance(parent, VhdImage):
        raise VhdError(f"the parent of a VHD must be a VHD, but {parent.path.name} is a VHDX. Convert it first")
    footer = parent.footer
    return msgspec.structs.replace(
        header, parent_id=footer.unique_id, parent_seconds=footer.created_seconds, parent_name=parent.path.name
    )


def sparse_writer(file: BinaryIO, footer: Footer, header: Header, locators: Mapping[bytes, bytes]) -> Writer:
    """Start a dynamic or differencing VHD in an empty file. Of `header`, the block size and the parent count."""
    block_count = -(-footer.size_bytes // header.block_bytes)
    header = msgspec.structs.replace(header, table_offset=_VHD_TABLE_AT, entries=block_count)
    entries, raw = placed_locators(locators, _VHD_TABLE_AT + header.table_bytes)
    footer = msgspec.structs.replace(footer, data_offset=vhd_format.FOOTER_BYTES)
    return SparseWriter(file, footer, msgspec.structs.replace(header, locators=entries), raw)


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
    source: Image | None = None,
) -> Writer:
    """Start a new disk in an empty file. The extension decides between VHD and VHDX. Raises VhdError.

    Its guest sees the same kind of disk as in `parent`, or in the `source` whose data it will get.
    """
    model = parent or source
    sector_bytes = SECTOR_BYTES if model is None else model.sector_bytes
    if is_vhdx_name(path):
        parameters = _new_parameters(kind, size_bytes, path, parent=parent, sector_bytes=sector_bytes)
        return VhdxWriter(file, parameters if model is None else _modeled_on(parameters, model), uuid.uuid4())
    if sector_bytes != SECTOR_BYTES:
        raise VhdError(
            f"a VHD requires sectors of 512 bytes, but the disk has sectors of {sector_bytes:,} bytes. Use a VHDX"
        )
    return writer_for(file, footer_of(kind, size_bytes), path, parent)


def _modeled_on(parameters: VhdxParameters, model: Image) -> VhdxParameters:
    """Return a new VHDX's parameters with what the guest knows of its parent, or of the disk that it's a copy of."""
    if not isinstance(model, VhdxImage):
        return msgspec.structs.replace(parameters, physical_sector_bytes=SECTOR_BYTES)
    known = model.parameters
    is_same_kind = not parameters.has_parent and not known.has_parent and parameters.keeps_blocks == known.keeps_blocks
    return msgspec.structs.replace(
        parameters,
        # A copy is another disk, which a guest may get beside the original.
        disk_id=known.disk_id if parameters.has_parent else parameters.disk_id,
        block_bytes=known.block_bytes if is_same_kind else parameters.block_bytes,
        physical_sector_bytes=known.physical_sector_bytes,
        other_items=tuple(item for item in known.other_items if item.is_of_virtual_disk or not parameters.has_parent),
    )


def write_new_disk(
    path: Path,
    kind: VhdType,
    size_bytes: int,
    *,
    parent: Image | None = None,
    source: Image | None = None,
    fill: Callable[[Writer], None] = lambda _writer: None,
    overwrite: bool = False,
) -> Path | None:
    """Write a new disk, which `fill` gives its data. Returns where a replaced disk was kept. Raises VhdError."""
    is_source_full = source is not None and source.kind is VhdType.FIXED and not sparse_files.is_sparse(source.path)
    allocation = Allocation.USUAL
    if kind is VhdType.FIXED and (is_source_full or is_full_by_default()):
        allocation = Allocation.FULL
    origin = source or parent
    privacy = Privacy.USUAL if origin is None else privacy_of(origin.path)
    replaceable = while_unused(path) if overwrite else no_file
    kept = name_for_old_file(path, "replacing") if overwrite and may_be_parent(path) else None
    with new_file(path, privacy, replaceable, keep_as=kept, allocation=allocation) as file:
        writer = new_disk_writer(file, path, kind, size_bytes, parent, source=source)
        if kind is VhdType.FIXED:
            check_room_for_fixed(path, size_bytes, allocation)
        fill(writer)
        writer.finish()
    return kept


def create_disk(
    path: Path, kind: VhdType, size_bytes: int | None = None, parent: Path | None = None, *, overwrite: bool = False
) -> Path | None:
    """Create an empty disk, VHD or VHDX by its extension. A differencing disk takes its size from its parent.

    Returns where a disk that it replaces was kept. Raises VhdError on failure.
    """
    if (kind is VhdType.DIFFERENCING) != (parent is not None):
        raise VhdError("a differencing disk requires a parent, and other disks can't have one")
    if parent is None:
        if size_bytes is None:
            raise VhdError("enter the size of the disk")
        return write_new_disk(path, kind, size_bytes, overwrite=overwrite)
    with open_image(parent) as image:
        if size_bytes is not None and size_bytes != image.size_bytes:
            raise VhdError(f"a differencing disk must have the size of its parent, {image.size_bytes:,} bytes")
        if path.resolve() in {link.path.resolve() for link in image.chain}:
            raise VhdError(f"{path.name} can't be its own parent")
        return write_new_disk(path, kind, image.size_bytes, parent=image, overwrite=overwrite)


class VhdxWriter:
    """Writes guest data into a new VHDX. Blocks are allocated on their first write."""

    def __init__(
        self,
        file: BinaryIO,
        parameters: VhdxParameters,
        content_id: uuid.UUID,
        creator: str = _CREATOR,
        other_regions: Mapping[uuid.UUID, bytes] | None = None,
    ) -> None:
        self._file = file
        self._parameters = parameters
        self._content_id = content_id
        self._creator = creator
        self._regions: dict[uuid.UUID, Region] = {}
        self._end = _METADATA_AT
        self._metadata = vhdx_format.encode_metadata(parameters)
        metadata_region = self._reserve(len(self._metadata))
        self._regions[vhdx_format.BLOCK_TABLE] = self._reserve(8 * parameters.entries)
        self._regions[vhdx_format.METADATA] = metadata_region
        for identity, content in (other_regions or {}).items():
            self._regions[identity] = self._reserve(len(content), is_required=False)
            self._put(self._regions[identity].offset, content)
        blocks = parameters.blocks
        self._states: NDArray[np.uint64] = np.zeros(blocks, dtype=np.uint64)
        self._places: NDArray[np.uint64] = np.zeros(blocks, dtype=np.uint64)
        self._bits: dict[int, NDArray[np.uint8]] = {}
        if parameters.keeps_blocks and not parameters.has_parent:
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
        entries = self._entries()
        self._put(0, vhdx_format.SIGNATURE + self._creator.encode("utf-16-le"))
        header = VhdxHeader(1, uuid.uuid5(self._content_id, "new file"), self._content_id)
        for number, place in enumerate(vhdx_format.HEADERS_AT):
            self._put(place, msgspec.structs.replace(header, sequence=number + 1).encoded())
        for place in vhdx_format.REGIONS_AT:
            self._put(place, vhdx_format.encode_region_table(self._regions))
        self._put(_METADATA_AT, self._metadata)
        self._put(self._regions[vhdx_format.BLOCK_TABLE].offset, entries.astype("<u8").tobytes())
        set_length(self._file, self._end)

    def _reserve(self, size_bytes: int, *, is_required: bool = True) -> Region:
        region = Region(self._end, -(-size_bytes // MIB) * MIB, is_required)
        self._end += region.length
        return region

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
    parameters = _new_parameters(
        kind, size_bytes, path, parent=parent, sector_bytes=sector_bytes, block_bytes=block_bytes, portable=portable
    )
    if disk_id is not None:
        parameters = msgspec.structs.replace(parameters, disk_id=disk_id)
    return VhdxWriter(file, parameters, content_id or uuid.uuid4())


def _new_parameters(
    kind: VhdType,
    size_bytes: int,
    path: Path,
    *,
    parent: Image | None,
    sector_bytes: int,
    block_bytes: int = 0,
    portable: bool = False,
) -> VhdxParameters:
    vhdx_format.check_vhdx_size(size_bytes, sector_bytes)
    return VhdxParameters(
        size_bytes=size_bytes,
        block_bytes=_block_bytes(kind, size_bytes, block_bytes or DYNAMIC_BLOCK),
        disk_id=uuid.uuid4(),
        keeps_blocks=kind is VhdType.FIXED,
        has_parent=parent is not None,
        sector_bytes=sector_bytes,
        locator={} if parent is None else vhdx_locator(path, parent, portable=portable),
    )


def _block_bytes(kind: VhdType, size_bytes: int, block: int) -> int:
    """Choose the block size. For a fixed disk it must divide the disk size, since there is no space beyond its end."""
    if kind is VhdType.DIFFERENCING:
        return CHILD_BLOCK
    while kind is VhdType.FIXED and block > MIB and size_bytes % block:
        block //= 2
    return block


def vhdx_locator(path: Path, parent: Image, *, portable: bool = False) -> dict[str, str]:
    """Return the entries with which a VHDX names its parent. Raises VhdError if that isn't a VHDX."""
    if parent.format != "VHDX":
        raise VhdError(f"the parent of a VHDX must be a VHDX, but {parent.path.name} is a VHD. Convert it first")
    relative, absolute = path_texts(path, parent.path)
    locator = {"parent_linkage": f"{{{parent.content_id}}}", "relative_path": relative}
    if not portable:
        locator["absolute_win32_path"] = absolute
    return locator


def is_full_by_default() -> bool:
    """Return whether a new fixed disk is written in full. On Windows it is, as Hyper-V attaches no sparse file."""
    return sys.platform == "win32"


def check_room_for_fixed(path: Path, size_bytes: int, allocation: Allocation) -> None:
    """Raise VhdError if the disk would take its full size, and that doesn't fit. Raises OSError."""
    folder = real_path(path).parent
    free_bytes = shutil.disk_usage(folder).free
    if size_bytes > free_bytes and (allocation is Allocation.FULL or not sparse_files.can_have_holes(folder)):
        needed, free = format_compared_bytes(size_bytes, free_bytes)
        raise VhdError(
            f"{path.name} would take {needed} as a fixed size disk, and {free} is available. "
            "Use a dynamic disk, which only takes as much space as its data"
        )


def note_on_fixed(path: Path, size_bytes: int) -> str:
    """Return a notice to show before a fixed size disk is written to this path, or an empty text."""
    try:
        if is_full_by_default() or sparse_files.can_have_holes(path.parent):
            return ""
    except OSError:  # Writing the disk will report the error.
        return ""
    return (
        f"{path.name} will take its full {format_bytes(size_bytes)} because its drive can't store sparse files. "
        "A dynamic disk only takes as much space as its data."
    )
