"""Checks every structure of a VHD or VHDX file and lists all damage."""

import os
import uuid
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import BinaryIO

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.values.units import MIB
from hvgui.exchange.vhd import vhd_format, vhdx_format
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import is_vhdx, open_image, open_without_parents
from hvgui.exchange.vhd.vhd_format import (
    ABSOLUTE,
    NO_OFFSET,
    RELATIVE,
    SECTOR_BYTES,
    UNUSED,
    Footer,
    Header,
    VhdType,
    locator_text,
    stored_file_name,
)
from hvgui.exchange.vhd.vhdx_format import (
    Region,
    ReplayedLog,
    VhdxHeader,
    VhdxParameters,
    newest_header,
    read_parameters,
    replay_log,
)

MAX_VHD_ENTRIES = vhd_format.MAX_BYTES // (512 * 1024)
"""Enough for the largest disk with the smallest blocks. Without a limit, memory use would be unbounded."""

MAX_VHDX_ENTRIES = 2**26 + 2**14
"""Enough for 64 TB in blocks of 1 MB."""


def check_disk(path: Path) -> tuple[Damage, ...]:
    """Return all errors in a file and its parents. Raises VhdError if the file can't be read at all."""
    return check_file(path) or tuple(_chain_damages(path))


def check_file(path: Path) -> tuple[Damage, ...]:
    """Return all errors in the structures of a file, without its parents. Raises VhdError if it can't be read."""
    try:
        if path.exists() and not path.is_file():
            raise VhdError(f"{path} isn't a regular file")
        with path.open("rb") as file:
            return tuple(vhdx_damages(file) if is_vhdx(file) else _vhd_damages(file))
    except OSError as error:
        raise VhdError(f"{path} can't be read: {(error.strerror or str(error)).lower()}") from None


def _vhd_damages(file: BinaryIO) -> Iterator[Damage]:
    size = os.fstat(file.fileno()).st_size
    raw = _read_at(file, max(0, size - vhd_format.FOOTER_BYTES), vhd_format.FOOTER_BYTES)
    footer, damage = _footer(raw, "footer")
    yield from damage
    first = _read_at(file, 0, vhd_format.FOOTER_BYTES)
    if footer is None:
        copy, _ = _footer(first, "footer copy")
        if copy is None or copy.kind is VhdType.FIXED:
            return
        yield Damage("footer", "the copy at the beginning of the file is valid, so the disk can be repaired")
        footer = copy
    if footer.kind is VhdType.FIXED:
        yield from _fixed_disk_damages(footer, size)
        return
    if first != raw and raw[:8] == b"conectix":
        copy, damage = _footer(first, "footer copy")
        yield from damage
        if copy is not None and not damage:
            yield Damage("footer copy", "it differs from the footer at the end of the file")
    yield from _sparse_disk_damages(file, footer, size)


def _footer(raw: bytes, where: str) -> tuple[Footer | None, list[Damage]]:
    try:
        footer = vhd_format.decode_footer(raw)
    except VhdError as error:
        return None, [Damage(where, str(error))]
    damages = [] if vhd_format.is_footer_intact(raw) else [Damage(where, "its checksum doesn't match")]
    try:
        vhd_format.check_size(footer.size_bytes)
    except VhdError as error:
        damages.append(Damage(where, str(error)))
    return footer, damages


def _fixed_disk_damages(footer: Footer, size: int) -> Iterator[Damage]:
    if footer.data_offset != NO_OFFSET:
        yield Damage("footer", "it refers to a header, but fixed disks have none")
    data_bytes = size - vhd_format.FOOTER_BYTES
    if data_bytes != footer.size_bytes:
        yield Damage(
            "footer",
            f"it specifies a size of {footer.size_bytes:,} bytes, but the file has room for only {data_bytes:,}",
        )


def _sparse_disk_damages(file: BinaryIO, footer: Footer, size: int) -> Iterator[Damage]:
    if footer.data_offset % SECTOR_BYTES or footer.data_offset + vhd_format.HEADER_BYTES > size:
        yield Damage("footer", f"it refers to an invalid location for the header ({footer.data_offset:,})")
        return
    raw = _read_at(file, footer.data_offset, vhd_format.HEADER_BYTES)
    try:
        header = vhd_format.decode_header(raw)
    except VhdError as error:
        yield Damage("header", str(error))
        return
    if not vhd_format.is_header_intact(raw):
        yield Damage("header", "its checksum doesn't match")
    needed = -(-footer.size_bytes // header.block_bytes)
    if header.entries < needed:
        yield Damage("header", f"its block table has {header.entries:,} entries, but {needed:,} are required")
        return
    if header.entries > MAX_VHD_ENTRIES:
        yield Damage("header", f"its block table has {header.entries:,} entries, which is more than any disk needs")
        return
    if header.table_offset % SECTOR_BYTES or header.table_offset + 4 * header.entries > size - vhd_format.FOOTER_BYTES:
        yield Damage(
            "header", f"its block table can't be at byte {header.table_offset:,} because the file is too small"
        )
        return
    yield from _block_table_damages(file, footer, header, size)
    if footer.kind is VhdType.DIFFERENCING:
        yield from _locator_damages(file, header, size)


def _block_table_damages(file: BinaryIO, footer: Footer, header: Header, size: int) -> Iterator[Damage]:
    table = np.frombuffer(_read_at(file, header.table_offset, 4 * header.entries), dtype=">u4").astype(np.uint64)
    blocks = np.flatnonzero(table != UNUSED)
    starts = table[blocks] * SECTOR_BYTES
    length = header.bitmap_bytes + header.block_bytes
    metadata = max(
        vhd_format.FOOTER_BYTES, footer.data_offset + vhd_format.HEADER_BYTES, header.table_offset + header.table_bytes
    )
    needed = -(-footer.size_bytes // header.block_bytes)
    yield from damage_of_blocks("block table", blocks[starts < metadata], "an entry points into the file header: block")
    yield from damage_of_blocks(
        "block table", blocks[starts + length > size], "an entry points beyond the end of the file: block"
    )
    yield from damage_of_blocks(
        "block table", blocks[blocks >= needed], "an entry is beyond the end of the disk: block"
    )
    order = np.argsort(starts, kind="stable")
    gaps = np.diff(starts[order])
    yield from damage_of_blocks("block table", blocks[order][1:][gaps == 0], "two blocks have the same location: block")
    overlapping = (gaps > 0) & (gaps < length)
    yield from damage_of_blocks("block table", blocks[order][1:][overlapping], "the previous block overlaps block")
    inside = (starts >= metadata) & (starts + length <= size)
    yield from _bitmap_damages(file, footer, header, blocks[inside], starts[inside])


def _bitmap_damages(
    file: BinaryIO, footer: Footer, header: Header, blocks: NDArray[np.int64], starts: NDArray[np.uint64]
) -> Iterator[Damage]:
    """Check that no bitmap marks sectors beyond the end of the disk."""
    last = -(-footer.size_bytes // header.block_bytes) - 1
    beyond = [(block, start) for block, start in zip(blocks.tolist(), starts.tolist(), strict=True) if block == last]
    for block, start in beyond:
        bits = np.unpackbits(np.frombuffer(_read_at(file, start, header.bitmap_bytes), dtype=np.uint8))
        usable = (footer.size_bytes - block * header.block_bytes) // SECTOR_BYTES
        # Hyper-V marks all sectors of a block that it allocates. Only a differencing disk's marks are meaningful.
        if footer.kind is VhdType.DIFFERENCING and bits[usable:].any():
            yield Damage("bitmap", f"the bitmap of block {block:,} contains sectors beyond the end of the disk")


def _locator_damages(file: BinaryIO, header: Header, size: int) -> Iterator[Damage]:
    if not header.parent_name:
        yield Damage("header", "it doesn't name the parent")
    readable = False
    for number, locator in enumerate(header.locators, start=1):
        if locator.offset + locator.length_bytes > size or locator.offset < vhd_format.FOOTER_BYTES:
            yield Damage("locator", f"entry {number} points beyond the end of the file")
        elif locator.code in (RELATIVE, ABSOLUTE):
            text = locator_text(file, locator)
            if not text:
                yield Damage("locator", f"entry {number} contains an invalid path")
            # Only the names are compared, because Windows writes full paths.
            elif stored_file_name(text).casefold() != stored_file_name(header.parent_name).casefold():
                yield Damage("locator", f"entry {number} names {text!r}, but the header names {header.parent_name!r}")
            readable = readable or bool(text)
        elif not locator.code.isascii() or not locator.code.strip().isalnum():
            yield Damage("locator", f"entry {number} is of an unknown type")
    if not readable:
        yield Damage("locator", "no entry specifies the location of the parent")


def _chain_damages(path: Path) -> list[Damage]:
    """Check that the whole chain can be opened and that each of its files is intact."""
    try:
        with open_image(path) as image:
            chain = image.chain
            damages = [
                Damage("parent", f"{parent.path.name} and {child.path.name} have different sizes")
                for child, parent in pairwise(chain)
                if child.size_bytes != parent.size_bytes
            ]
            parents = [parent.path for parent in chain[1:]]
    except VhdError as error:
        try:
            open_without_parents(path).close()
        except VhdError as own_error:
            return [Damage("footer", str(own_error))]
        return [Damage("parent", str(error))]
    for parent in parents:
        damages += [Damage("parent", f"{parent.name}: {damage}") for damage in check_file(parent)]
    return damages


def _read_at(file: BinaryIO, place: int, length: int) -> bytes:
    """Return the bytes at a position, or fewer if the file ends earlier."""
    if place > os.fstat(file.fileno()).st_size:
        return b""
    file.seek(place)
    return file.read(length)


class _FileWithLog:
    """The file with its log applied."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self.log = ReplayedLog()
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
    """Yield everything that is wrong with the structures of one VHDX file."""
    file = _FileWithLog(raw)
    try:
        header = newest_header(file.read)  # one is enough: they are written alternately to survive power failures
    except VhdError as error:
        yield Damage("header", str(error))
        return
    try:
        file.log = replay_log(header, file.size, file.read)
    except VhdError as error:
        yield Damage("log", str(error))
        return
    regions, damages = _regions(file)
    yield from damages
    if regions is None:
        return
    region_damages = list(_region_damages(file, header, regions))
    yield from region_damages
    if region_damages:
        return
    try:
        parameters = read_parameters(file.read, regions)
    except VhdError as error:
        yield Damage("metadata", str(error))
        return
    yield from _vhdx_table_damage(file, header, regions, parameters)
    if parameters.has_parent:
        yield from _vhdx_locator_damages(parameters)


def _regions(file: _FileWithLog) -> tuple[dict[uuid.UUID, Region] | None, list[Damage]]:
    """Return the file's regions, and the errors in the two region tables."""
    regions = None
    errors = []
    for place in vhdx_format.REGIONS_AT:
        try:
            decoded = vhdx_format.decode_regions(file.read(place, vhdx_format.REGIONS_BYTES))
        except VhdError as error:
            errors.append(str(error))
        else:
            regions = regions or decoded
    if regions is None:
        return None, [Damage("region table", errors[0])]
    return regions, [Damage("region table", f"{text}. Its copy is valid") for text in errors]


def _region_damages(file: _FileWithLog, header: VhdxHeader, regions: dict[uuid.UUID, Region]) -> Iterator[Damage]:
    """Check that each region is inside the file, is aligned to megabytes and overlaps no other."""
    parts = [("log", header.log_offset, header.log_bytes)]
    names = {vhdx_format.BLOCK_TABLE: "block table", vhdx_format.METADATA: "metadata"}
    parts += [(names[key], region.offset, region.length) for key, region in regions.items() if key in names]
    end = vhdx_format.FIRST_BYTES
    before = "file header"
    for name, offset, length in sorted(parts, key=lambda part: part[1]):
        if offset % MIB or length % MIB or not length:
            yield Damage(
                "region table",
                f"the {name} is at byte {offset:,} with {length:,} bytes, but both must be multiples of 1 MB",
            )
        elif offset < end:
            yield Damage("region table", f"the {name} overlaps the {before}")
        elif offset + length > file.whole_size:
            yield Damage("region table", f"the {name} is beyond the end of the file, which is truncated")
        end = max(end, offset + length)
        before = name


def _vhdx_table_damage(
    file: _FileWithLog, header: VhdxHeader, regions: dict[uuid.UUID, Region], parameters: VhdxParameters
) -> Iterator[Damage]:
    region = regions[vhdx_format.BLOCK_TABLE]
    if 8 * parameters.entries > region.length or parameters.entries > MAX_VHDX_ENTRIES:
        yield Damage("block table", f"it has {region.length // 8:,} entries, but the disk needs {parameters.entries:,}")
        return
    table = np.frombuffer(file.read(region.offset, 8 * parameters.entries), dtype="<u8").astype(np.uint64)
    numbers = np.arange(len(table))
    is_bitmap = numbers % (parameters.blocks_a_bitmap + 1) == parameters.blocks_a_bitmap
    states = (table & np.uint64(7)).astype(np.int64)
    starts = (table >> np.uint64(20)).astype(np.int64) * MIB
    blocks = numbers - numbers // (parameters.blocks_a_bitmap + 1)
    known = np.isin(states, list(vhdx_format.STATES)) & ~is_bitmap
    known |= is_bitmap & np.isin(states, (vhdx_format.ABSENT, vhdx_format.PRESENT))
    yield from damage_of_blocks("block table", blocks[~known], "an entry has an invalid state: block")
    if not parameters.has_parent:
        partial = blocks[(states == vhdx_format.PARTIAL) & ~is_bitmap]
        yield from damage_of_blocks("block table", partial, "the disk has no parent, but an entry requires one: block")
    else:
        yield from _vhdx_bitmap_damage(parameters, states, is_bitmap, blocks)
    held = (states == vhdx_format.PRESENT) | (states == vhdx_format.PARTIAL)
    lengths = np.where(is_bitmap, vhdx_format.BITMAP_BYTES, parameters.block_bytes)
    taken = [(header.log_offset, header.log_bytes), *((region.offset, region.length) for region in regions.values())]
    yield from _overlaps(file, blocks[held], starts[held], lengths[held], taken)


def _vhdx_bitmap_damage(
    parameters: VhdxParameters, states: NDArray[np.int64], is_bitmap: NDArray[np.bool_], blocks: NDArray[np.int64]
) -> Iterator[Damage]:
    """Check that every partially present block has a sector bitmap."""
    partial = blocks[(states == vhdx_format.PARTIAL) & ~is_bitmap]
    entries = partial // parameters.blocks_a_bitmap * (parameters.blocks_a_bitmap + 1) + parameters.blocks_a_bitmap
    missing = partial[states[np.minimum(entries, len(states) - 1)] != vhdx_format.PRESENT]
    yield from damage_of_blocks("block table", missing, "it has no sector bitmap for block")


def _overlaps(
    file: _FileWithLog,
    blocks: NDArray[np.int64],
    starts: NDArray[np.int64],
    lengths: NDArray[np.int64],
    taken: list[tuple[int, int]],
) -> Iterator[Damage]:
    where = "block table"
    inside = starts < vhdx_format.FIRST_BYTES
    for offset, length in taken:
        inside |= (starts < offset + length) & (starts + lengths > offset)
    yield from damage_of_blocks(where, blocks[inside], "an entry points into the file's other structures: block")
    beyond = starts + lengths > file.whole_size
    yield from damage_of_blocks(where, blocks[beyond], "an entry points beyond the end of the truncated file: block")
    order = np.argsort(starts, kind="stable")
    gaps = np.diff(starts[order])
    yield from damage_of_blocks(where, blocks[order][1:][gaps == 0], "two blocks have the same location: block")
    reaching = (gaps > 0) & (gaps < lengths[order][:-1])
    yield from damage_of_blocks(where, blocks[order][1:][reaching], "the previous block overlaps block")


def _vhdx_locator_damages(parameters: VhdxParameters) -> Iterator[Damage]:
    if vhdx_format.parse_guid(parameters.locator.get("parent_linkage", "")) is None:
        yield Damage("locator", "it doesn't say which disk is the parent")
    if not any(parameters.locator.get(key) for key in ("relative_path", "absolute_win32_path", "volume_path")):
        yield Damage("locator", "no entry specifies the location of the parent")


class Damage(msgspec.Struct, frozen=True):
    """One error in the structure of a virtual hard disk."""

    where: str
    """`footer`, `footer copy`, `header`, `log`, `region table`, `metadata`, `block table`, `bitmap`, `locator` or
    `parent`."""
    what: str
    """A sentence fragment that describes the error."""

    def __str__(self) -> str:
        return f"{self.where}: {self.what}"


def damage_of_blocks(where: str, blocks: NDArray[np.int64], what: str) -> Iterator[Damage]:
    """Return an error for the first of several blocks, with the number of the others."""
    if len(blocks):
        more = f" and {len(blocks) - 1:,} more" if len(blocks) > 1 else ""
        yield Damage(where, f"{what} {int(blocks[0]):,}{more}")
