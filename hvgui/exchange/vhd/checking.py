"""What is wrong with a virtual hard disk, finding by finding: every structure is looked at, past the first fault."""

from __future__ import annotations

import os
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import BinaryIO

import numpy as np
from numpy.typing import NDArray

from hvgui.exchange.vhd import layout
from hvgui.exchange.vhd.damage import Damage, each_block
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import is_vhdx, open_alone, open_image
from hvgui.exchange.vhd.layout import ABSOLUTE, NO_OFFSET, RELATIVE, SECTOR_BYTES, UNUSED, Footer, Header, VhdType
from hvgui.exchange.vhd.parents import last_part, locator_text
from hvgui.exchange.vhd.vhdx_checking import vhdx_damages

MOST_ENTRIES = layout.MOST_BYTES // (512 * 1024)
"""Enough for the largest disk with the smallest blocks. Without a limit, memory use would be unbounded."""


def check(path: Path) -> tuple[Damage, ...]:
    """Return all errors in a file and its parents. Raises VhdError if the file can't be read at all."""
    return check_file(path) or tuple(_parents(path))


def check_file(path: Path) -> tuple[Damage, ...]:
    """Return all errors in the structures of a file, without its parents. Raises VhdError if it can't be read."""
    try:
        if path.exists() and not path.is_file():
            raise VhdError(f"{path} isn't a regular file")
        with path.open("rb") as file:
            return tuple(vhdx_damages(file) if is_vhdx(file) else _structures(file))
    except OSError as error:
        raise VhdError(f"{path} can't be read: {(error.strerror or str(error)).lower()}") from None


def _structures(file: BinaryIO) -> Iterator[Damage]:
    size = os.fstat(file.fileno()).st_size
    raw = _piece(file, max(0, size - layout.FOOTER_BYTES), layout.FOOTER_BYTES)
    footer, damage = _footer(raw, "footer")
    yield from damage
    first = _piece(file, 0, layout.FOOTER_BYTES)
    if footer is None:
        copy, _ = _footer(first, "footer copy")
        if copy is None or copy.kind is VhdType.FIXED:
            return
        yield Damage("footer", "the copy at the beginning of the file is valid, so the disk can be repaired")
        footer = copy
    if footer.kind is VhdType.FIXED:
        yield from _fixed(footer, size)
        return
    if first != raw and raw[:8] == b"conectix":
        copy, damage = _footer(first, "footer copy")
        yield from damage
        if copy is not None and not damage:
            yield Damage("footer copy", "it differs from the footer at the end of the file")
    yield from _sparse(file, footer, size)


def _footer(raw: bytes, where: str) -> tuple[Footer | None, list[Damage]]:
    try:
        footer = layout.decode_footer(raw)
    except VhdError as error:
        return None, [Damage(where, str(error))]
    found = [] if layout.is_footer_intact(raw) else [Damage(where, "its checksum doesn't match")]
    try:
        layout.check_size(footer.size_bytes)
    except VhdError as error:
        found.append(Damage(where, str(error)))
    return footer, found


def _fixed(footer: Footer, size: int) -> Iterator[Damage]:
    if footer.data_offset != NO_OFFSET:
        yield Damage("footer", "it refers to a header, but fixed disks have none")
    held = size - layout.FOOTER_BYTES
    if held != footer.size_bytes:
        yield Damage(
            "footer", f"it states a size of {footer.size_bytes:,} bytes, but the file has room for only {held:,}"
        )


def _sparse(file: BinaryIO, footer: Footer, size: int) -> Iterator[Damage]:
    if footer.data_offset % SECTOR_BYTES or footer.data_offset + layout.HEADER_BYTES > size:
        yield Damage("footer", f"it refers to an invalid location for the header ({footer.data_offset:,})")
        return
    raw = _piece(file, footer.data_offset, layout.HEADER_BYTES)
    try:
        header = layout.decode_header(raw)
    except VhdError as error:
        yield Damage("header", str(error))
        return
    if not layout.is_header_intact(raw):
        yield Damage("header", "its checksum doesn't match")
    needed = -(-footer.size_bytes // header.block_bytes)
    if header.entries < needed:
        yield Damage("header", f"its block table has {header.entries:,} entries, but {needed:,} are required")
        return
    if header.entries > MOST_ENTRIES:
        yield Damage("header", f"its block table has {header.entries:,} entries, which is more than any disk needs")
        return
    if header.table_offset % SECTOR_BYTES or header.table_offset + 4 * header.entries > size - layout.FOOTER_BYTES:
        yield Damage(
            "header", f"its block table can't be at byte {header.table_offset:,} because the file is too small"
        )
        return
    yield from _table(file, footer, header, size)
    if footer.kind is VhdType.DIFFERENCING:
        yield from _locators(file, header, size)


def _table(file: BinaryIO, footer: Footer, header: Header, size: int) -> Iterator[Damage]:
    table = np.frombuffer(_piece(file, header.table_offset, 4 * header.entries), dtype=">u4").astype(np.uint64)
    blocks = np.flatnonzero(table != UNUSED)
    starts = table[blocks] * SECTOR_BYTES
    length = header.bitmap_bytes + header.block_bytes
    metadata = max(
        layout.FOOTER_BYTES, footer.data_offset + layout.HEADER_BYTES, header.table_offset + header.table_bytes
    )
    needed = -(-footer.size_bytes // header.block_bytes)
    yield from each_block("block table", blocks[starts < metadata], "it points into the file header for block")
    yield from each_block(
        "block table", blocks[starts + length > size], "it points beyond the end of the file for block"
    )
    yield from each_block(
        "block table", blocks[blocks >= needed], "it has an entry beyond the end of the disk for block"
    )
    order = np.argsort(starts, kind="stable")
    gaps = np.diff(starts[order])
    yield from each_block(
        "block table", blocks[order][1:][gaps == 0], "it repeats the location of another block for block"
    )
    overlapping = (gaps > 0) & (gaps < length)
    yield from each_block("block table", blocks[order][1:][overlapping], "the previous block overlaps block")
    inside = (starts >= metadata) & (starts + length <= size)
    yield from _bitmaps(file, footer, header, blocks[inside], starts[inside])


def _bitmaps(
    file: BinaryIO, footer: Footer, header: Header, blocks: NDArray[np.int64], starts: NDArray[np.uint64]
) -> Iterator[Damage]:
    """Check that no bitmap marks sectors beyond the end of the disk."""
    last = -(-footer.size_bytes // header.block_bytes) - 1
    beyond = [(block, start) for block, start in zip(blocks.tolist(), starts.tolist(), strict=True) if block == last]
    for block, start in beyond:
        bits = np.unpackbits(np.frombuffer(_piece(file, start, header.bitmap_bytes), dtype=np.uint8))
        usable = (footer.size_bytes - block * header.block_bytes) // SECTOR_BYTES
        # Hyper-V marks all sectors of a block that it allocates. Only a differencing disk's marks are meaningful.
        if footer.kind is VhdType.DIFFERENCING and bits[usable:].any():
            yield Damage("bitmap", f"the bitmap of block {block:,} contains sectors beyond the end of the disk")


def _locators(file: BinaryIO, header: Header, size: int) -> Iterator[Damage]:
    if not header.parent_name:
        yield Damage("header", "it doesn't name the parent")
    readable = False
    for number, one in enumerate(header.locators, start=1):
        if one.offset + one.length_bytes > size or one.offset < layout.FOOTER_BYTES:
            yield Damage("locator", f"no. {number} points beyond the end of the file")
        elif one.code in (RELATIVE, ABSOLUTE):
            text = locator_text(file, one)
            if not text:
                yield Damage("locator", f"no. {number} contains an invalid path")
            elif last_part(text).casefold() != last_part(header.parent_name).casefold():  # Windows writes full paths
                yield Damage("locator", f"no. {number} names {text!r}, but the header names {header.parent_name!r}")
            readable = readable or bool(text)
        elif not one.code.isascii() or not one.code.strip().isalnum():
            yield Damage("locator", f"no. {number} is of an unknown type")
    if not readable:
        yield Damage("locator", "no entry names the location of the parent")


def _parents(path: Path) -> list[Damage]:
    """Check that the whole chain can be opened and that each of its files is intact."""
    try:
        with open_image(path) as image:
            chain = image.chain
            found = [
                Damage("parent", f"{parent.path.name} and {child.path.name} have different sizes")
                for child, parent in pairwise(chain)
                if child.size_bytes != parent.size_bytes
            ]
            parents = [one.path for one in chain[1:]]
    except VhdError as error:
        try:
            open_alone(path).close()
        except VhdError as own:
            return [Damage("footer", str(own))]
        return [Damage("parent", str(error))]
    for parent in parents:
        found += [Damage("parent", f"{parent.name}: {damage}") for damage in check_file(parent)]
    return found


def _piece(file: BinaryIO, place: int, length: int) -> bytes:
    """Return the bytes at a position, or fewer if the file ends earlier."""
    if place > os.fstat(file.fileno()).st_size:
        return b""
    file.seek(place)
    return file.read(length)
