"""How far the cells of an Excel sheet reach, counted without keeping any.

The library that reads sheets stores each as a block from its first used cell to its last, so a single stray cell in the
last row would exhaust memory. Formatted cells without a value don't count, since many sheets have them all the way
down.
"""

from __future__ import annotations

import re
import zipfile
from collections.abc import Iterator

from hvgui.cluster.units import MIB
from hvgui.exchange.tables.table import MOST_ROWS

_ROW_END = re.compile(rb"</(?:\w+:)?row>")
_PLACE = re.compile(rb' r="([A-Z]{1,3})(\d{1,9})"')
_FAR = re.compile(rb' r="(?:[A-Z]{3}|[A-Z]{1,2}\d{6})')
"""A cell to the right of column ZZ or below row 99,999."""
_LONGEST_ROW = 32 * MIB


class TooLargeError(ValueError):
    """Raised if the uncompressed sheet exceeds the size limit."""


class TooManyRowsError(ValueError):
    """The sheet has more filled rows than a table of VMs."""


def last_cell(file: zipfile.ZipFile, member: str, most_bytes: int) -> tuple[int, int]:
    """Return the last non-empty row and column, counted from 1. Raises TooLargeError and TooManyRowsError."""
    last_row = last_column = 0
    if _is_longer(file, member, most_bytes):
        raise TooManyRowsError
    for text in _whole_rows(file, member, most_bytes):
        for place in _last_places(text):
            last_row, last_column = max(last_row, int(place[2])), max(last_column, _number_of(place[1]))
    return last_row, last_column


def _last_places(text: bytes) -> Iterator[re.Match[bytes]]:
    """Return the places of the cells that may be the farthest of each row that holds anything."""
    start, has_far = 0, _FAR.search(text) is not None
    for end in _ROW_END.finditer(text):
        first, start = start, end.end()
        if text.find(b"v>", first, start) >= 0 or text.find(b"t>", first, start) >= 0:
            # The last cell of a row is the rightmost one, except in deliberately malformed files.
            is_far = has_far and _FAR.search(text, first, start)
            yield from _PLACE.finditer(text, first if is_far else text.rfind(b' r="', first, start), start)


def _is_longer(file: zipfile.ZipFile, member: str, most_bytes: int) -> bool:
    """Return whether more than `MOST_ROWS` rows end with a value, which is quick to count."""
    if file.getinfo(member).file_size < 30 * MOST_ROWS:
        return False
    count = 0
    for text in _whole_rows(file, member, most_bytes):
        count += text.count(b"</c></row>")
        if count > MOST_ROWS:
            return True
    return False


def _whole_rows(file: zipfile.ZipFile, member: str, most_bytes: int) -> Iterator[bytes]:
    unpacked, tail = 0, b""
    with file.open(member) as sheet:
        while part := sheet.read(MIB):
            unpacked += len(part)
            text = tail + part
            end = max(text.rfind(b"row>") + 4, 0) if b"row>" in part or b"row>" in tail[-4:] + part[:4] else 0
            tail = text[end:]
            if unpacked > most_bytes or len(tail) > _LONGEST_ROW:
                raise TooLargeError
            if end:
                yield text[:end]


def _number_of(column: bytes) -> int:
    """3 for C, 27 for AA."""
    number = 0
    for letter in column:
        number = number * 26 + letter - 64
    return number
