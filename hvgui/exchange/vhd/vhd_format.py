"""The VHD format: footer, header of sparse disks, and parent locators. All numbers are big-endian."""

import enum
import os
import struct
import time
import uuid
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice
from pathlib import Path
from typing import BinaryIO

import msgspec

from hvgui.cluster.values.units import GIB, MIB
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.vhd.errors import VhdError

SECTOR_BYTES = 512
FOOTER_BYTES = 512
HEADER_BYTES = 1024
BLOCK_BYTES = 2 * MIB
MAX_BYTES = 2040 * GIB
UNUSED = 0xFFFF_FFFF
"""In the block allocation table: the block is not in the file."""
NO_OFFSET = 0xFFFF_FFFF_FFFF_FFFF
VERSION = 0x0001_0000
EPOCH_SECONDS = 946_684_800
"""The format counts seconds from 2000-01-01 UTC."""
RELATIVE = b"W2ru"
ABSOLUTE = b"W2ku"
"""Kinds of locators that Windows writes: UTF-16LE paths."""

_FOOTER = struct.Struct(">8sIIQI4sI4sQQHBBII16sB427x")
_HEADER = struct.Struct(">8sQQIIII16sII512s192s256x")
_LOCATOR = struct.Struct(">4sIIIQ")
_FOOTER_CHECKSUM = slice(64, 68)
_HEADER_CHECKSUM = slice(36, 40)
LOCATORS = 8
_SIZED_BY_GEOMETRY = (b"vpc ", b"qemu")
"""The creators whose disks QEMU measures by their geometry."""

LONGEST_BYTES = 64 * 1024
"""Longer paths are invalid."""
_FOLDERS = ("Virtual Hard Disks", "Snapshots", "")
"""The folders that contain an export's disks, whatever their original location."""
_MAX_ENTRIES = 20_000


class VhdType(enum.IntEnum):
    """Kinds of disks, with the format's own numbers."""

    FIXED = 2
    DYNAMIC = 3
    DIFFERENCING = 4


class Footer(msgspec.Struct, frozen=True):
    """The last 512 bytes of every file, and the first of sparse ones."""

    kind: VhdType
    size_bytes: int
    """The size that the guest sees."""
    unique_id: uuid.UUID
    data_offset: int
    """The offset of a sparse disk's header."""
    created_seconds: int
    """Since 2000-01-01 UTC."""
    original_bytes: int
    creator: bytes = b"win "
    """With other creator values, QEMU takes the size from the geometry."""
    creator_version: int = 0x0006_0001
    host: bytes = b"Wi2k"
    features: int = 2
    is_saved: bool = False
    stored_geometry: tuple[int, int, int] | None = None
    """The cylinders, heads and sectors per track that the file has. None: they follow from the size."""

    def encoded(self) -> bytes:
        """Return the footer's 512 bytes."""
        cylinders, heads, sectors = self.stored_geometry or geometry(self.size_bytes)
        raw = _FOOTER.pack(
            b"conectix",
            self.features,
            VERSION,
            self.data_offset,
            self.created_seconds,
            self.creator,
            self.creator_version,
            self.host,
            self.original_bytes,
            self.size_bytes,
            cylinders,
            heads,
            sectors,
            self.kind,
            0,
            self.unique_id.bytes,
            self.is_saved,
        )
        return with_checksum(raw, _FOOTER_CHECKSUM)

    def resized(self, size_bytes: int) -> Footer:
        """Return the footer for another size. Raises VhdError if that isn't valid for a VHD."""
        if size_bytes == self.size_bytes:
            return self
        check_size(size_bytes)
        # A geometry can't express every size.
        creator = b"win " if self.creator in _SIZED_BY_GEOMETRY else self.creator
        return msgspec.structs.replace(self, size_bytes=size_bytes, stored_geometry=None, creator=creator)


class Locator(msgspec.Struct, frozen=True):
    """The position of a parent's path in the file."""

    code: bytes
    space_sectors: int
    length_bytes: int
    offset: int


class Header(msgspec.Struct, frozen=True):
    """The header of a dynamic or differencing disk."""

    table_offset: int
    entries: int
    block_bytes: int = BLOCK_BYTES
    parent_id: uuid.UUID = uuid.UUID(int=0)
    parent_seconds: int = 0
    """The parent's time stamp: when it was last changed, since 2000-01-01 UTC."""
    parent_name: str = ""
    locators: tuple[Locator, ...] = ()

    def encoded(self) -> bytes:
        """Return the header's 1,024 bytes."""
        locators = b"".join(
            _LOCATOR.pack(locator.code, locator.space_sectors, locator.length_bytes, 0, locator.offset)
            for locator in self.locators
        )
        raw = _HEADER.pack(
            b"cxsparse",
            NO_OFFSET,
            self.table_offset,
            VERSION,
            self.entries,
            self.block_bytes,
            0,
            self.parent_id.bytes,
            self.parent_seconds,
            0,
            self.parent_name.encode("utf-16-be")[:512],
            locators,
        )
        return with_checksum(raw, _HEADER_CHECKSUM)

    @property
    def bitmap_bytes(self) -> int:
        """Return the size of the sector bitmap before each block, rounded up to whole sectors."""
        return -(-(self.block_bytes // SECTOR_BYTES // 8) // SECTOR_BYTES) * SECTOR_BYTES

    @property
    def table_bytes(self) -> int:
        """Return the size of the block allocation table, rounded up to whole sectors."""
        return -(-self.entries * 4 // SECTOR_BYTES) * SECTOR_BYTES


def with_checksum(raw: bytes, place: slice) -> bytes:
    """Return a structure with its checksum: the one's complement of the sum of its other bytes."""
    blank = raw[: place.start] + b"\0\0\0\0" + raw[place.stop :]
    return blank[: place.start] + (~sum(blank) & 0xFFFF_FFFF).to_bytes(4, "big") + blank[place.stop :]


def is_footer_intact(raw: bytes) -> bool:
    """Return whether a footer's checksum matches."""
    return with_checksum(raw, _FOOTER_CHECKSUM) == raw


def is_header_intact(raw: bytes) -> bool:
    """Return whether a header's checksum matches."""
    return with_checksum(raw, _HEADER_CHECKSUM) == raw


def decode_footer(raw: bytes) -> Footer:
    """Decode a footer without verifying its checksum. Raises VhdError."""
    if len(raw) != FOOTER_BYTES or raw[:8] != b"conectix":
        raise VhdError("it has no footer ('conectix')")
    values = _FOOTER.unpack(raw)
    if values[2] != VERSION:
        raise VhdError(f"its format version is {values[2]:#x}, not {VERSION:#x}")
    if values[13] not in set(VhdType):
        raise VhdError(f"its disk type is {values[13]}, which isn't fixed, dynamic or differencing")
    return Footer(
        kind=VhdType(values[13]),
        size_bytes=values[9],
        unique_id=uuid.UUID(bytes=values[15]),
        data_offset=values[3],
        created_seconds=values[4],
        original_bytes=values[8],
        creator=values[5],
        creator_version=values[6],
        host=values[7],
        features=values[1],
        is_saved=bool(values[16]),
        stored_geometry=(values[10], values[11], values[12]),
    )


def decode_header(raw: bytes) -> Header:
    """Decode a sparse disk's header without verifying its checksum. Raises VhdError."""
    if len(raw) != HEADER_BYTES or raw[:8] != b"cxsparse":
        raise VhdError("the footer refers to a header ('cxsparse') that is missing")
    values = _HEADER.unpack(raw)
    if values[3] != VERSION:
        raise VhdError(f"its header's version is {values[3]:#x}, not {VERSION:#x}")
    block = values[5]
    # Smaller blocks don't occur in practice and would need gigabytes for the table.
    if not MIB // 2 <= block <= 256 * MIB or block & (block - 1):
        raise VhdError(f"its block size is {block:,} bytes, which isn't a power of two between 512 KiB and 256 MiB")
    locators = []
    for start in range(0, 24 * LOCATORS, 24):
        code, space, length, _reserved, offset = _LOCATOR.unpack(values[11][start : start + 24])
        if code != b"\0\0\0\0":
            locators.append(Locator(code, space, length, offset))
    return Header(
        table_offset=values[2],
        entries=values[4],
        block_bytes=block,
        parent_id=uuid.UUID(bytes=values[7]),
        parent_seconds=values[8],
        parent_name=values[10].decode("utf-16-be", errors="replace").split("\0", 1)[0],
        locators=tuple(locators),
    )


def geometry(size_bytes: int) -> tuple[int, int, int]:
    """Return the cylinders, heads and sectors per track for a size, by the algorithm in the specification."""
    total = min(size_bytes // SECTOR_BYTES, 65_535 * 16 * 255)
    if total >= 65_535 * 16 * 63:
        return total // 255 // 16, 16, 255
    sectors = 17
    tracks = total // 17
    heads = max(4, (tracks + 1023) // 1024)
    if tracks >= heads * 1024 or heads > 16:
        sectors = 31
        heads = 16
        tracks = total // 31
    if tracks >= heads * 1024:
        sectors = 63
        heads = 16
        tracks = total // 63
    return tracks // heads, heads, sectors


def now_seconds() -> int:
    """Return the current time in seconds since the format's epoch."""
    return max(0, int(time.time()) - EPOCH_SECONDS)


def check_size(size_bytes: int) -> None:
    """Raise VhdError if the size isn't valid for a VHD."""
    if size_bytes < SECTOR_BYTES or size_bytes % SECTOR_BYTES:
        raise VhdError(f"the size of a disk must be a multiple of 512 bytes, not {size_bytes:,} bytes")
    if size_bytes > MAX_BYTES:
        raise VhdError(f"the maximum for a VHD is 2,040 GB, not {size_bytes / GIB:,.1f} GB")


def parent_candidates(child: Path, texts: Iterable[str], name: str, within: Path | None = None) -> Iterator[Path]:
    """Yield the paths to search for the parent, without duplicates.

    First come the paths stored in the child, then the bare name next to the child and, with `within`, in the folders of
    an export.
    """
    stored_paths = [text for text in texts if text]
    names = dict.fromkeys(stored_file_name(text) for text in (name, *stored_paths) if text)
    yielded: set[Path] = set()
    for place in _search_paths(child, stored_paths, tuple(names), within):
        if place not in yielded:
            yielded.add(place)
            yield place


def _search_paths(
    child: Path, stored_paths: Sequence[str], names: Sequence[str], within: Path | None
) -> Iterator[Path]:
    yield from (_path_of(child, text) for text in stored_paths if within is None or not _is_on_a_server(text))
    folders = [child.parent]
    if within is not None:
        folders += [within / name for name in _FOLDERS]
    yield from (_find_ignoring_case(folder, name) for folder in folders for name in names)


def locator_paths(file: BinaryIO, header: Header) -> Iterator[str]:
    """Yield the paths in a VHD's locators, the relative one first."""
    texts = [(locator.code, locator_text(file, locator)) for locator in header.locators]
    for wanted in (RELATIVE, ABSOLUTE):
        yield from (text for code, text in texts if code == wanted and text)


def locator_text(file: BinaryIO, locator: Locator) -> str:
    """Return the path in a locator, or an empty text if it can't be read."""
    size = os.fstat(file.fileno()).st_size
    if not 0 < locator.length_bytes <= LONGEST_BYTES or locator.offset + locator.length_bytes > size:
        return ""
    file.seek(locator.offset)
    raw = file.read(locator.length_bytes)
    if len(raw) != locator.length_bytes:
        return ""
    try:
        return raw.decode("utf-16-le").rstrip("\0")
    except UnicodeDecodeError:
        return ""


def _path_of(child: Path, text: str) -> Path:
    """Resolve a stored path relative to the child's folder.

    Drive letters are meaningless on other systems, where only the file name is used.
    """
    if "\0" in text:
        return child.parent / "?"
    if os.name != "nt" and (text[1:2] == ":" or _is_on_a_server(text)):
        return child.parent / stored_file_name(text)
    return child.parent / text.replace("\\", "/")


def _is_on_a_server(text: str) -> bool:
    """Return whether a path starts with two slashes: a network share, or a volume given by its ID."""
    return text.replace("\\", "/").startswith("//")


def _find_ignoring_case(folder: Path, name: str) -> Path:
    """Find a file by name, ignoring case as Windows does."""
    path = folder / name
    try:
        if path.exists():
            return path
        with os.scandir(folder) as scanned:
            for entry in islice(scanned, _MAX_ENTRIES):
                if entry.name.lower() == name.lower():
                    return folder / entry.name
    except OSError, ValueError:
        return path
    return path


def stored_file_name(text: str) -> str:
    """Return the file name in a path that a disk stores, which may be damaged."""
    return file_name_of(text).replace("\0", "") or "?"


def path_texts(child: Path, parent: Path) -> tuple[str, str]:
    """Return the two parent paths that a disk stores: relative to its own folder, and absolute."""
    try:
        relative = os.path.relpath(parent.resolve(), child.resolve().parent).replace("/", "\\")
    except ValueError:  # another drive
        relative = parent.name
    if not relative.startswith("."):
        relative = f".\\{relative}"
    return relative, str(parent.resolve())


def locator_contents(child: Path, parent: Path, *, portable: bool = False) -> dict[bytes, bytes]:
    """Return the two locators that Windows writes, by their codes. A portable disk has only the relative one."""
    relative, absolute = path_texts(child, parent)
    paths = {RELATIVE: relative}
    if not portable:
        paths[ABSOLUTE] = absolute
    return {code: text.encode("utf-16-le") for code, text in paths.items()}


def placed_locators(contents: Mapping[bytes, bytes], offset: int) -> tuple[tuple[Locator, ...], bytes]:
    """Return the header's entries for these locators, and their data, which goes at `offset`."""
    locators = []
    raw = b""
    for code, content in contents.items():
        sectors = -(-len(content) // SECTOR_BYTES)
        locators.append(Locator(code, sectors, len(content), offset + len(raw)))
        raw += content.ljust(sectors * SECTOR_BYTES, b"\0")
    return tuple(locators), raw
