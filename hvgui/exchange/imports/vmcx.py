"""Binary configurations (`.vmcx`) of 2016 and later: the same tree as in the XML files of older releases, in tables.

The format is described by Microsoft in `support/hvs_file/FORMAT.md` of microsoft/openvmm. All numbers are
little-endian, and records aren't aligned. Headers and entries have a CRC-32; long values have none.

==============  =========================================================================================
Header          at 0 and 4,096; of those that are whole, the one with the higher number counts
Log             with entries, the file wasn't closed properly: then it isn't read
Object table    at 8,192: where the key tables and long values are. Its last entry can lead to another one
Key table       entries one after the other: kind, size, where the parent is, name, value
==============  =========================================================================================
"""

from __future__ import annotations

import struct
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from xml.etree.ElementTree import Element

from hvgui.exchange.imports.documents import LONGEST_TEXT, MOST_ELEMENTS, check_shape, read_bytes
from hvgui.exchange.imports.found import ImportRefusedError

_HEADER, _HEADERS_AT, _HEADER_SIGNATURE, _VERSION = struct.Struct("<IIHIQIQQI"), (0, 0x1000), 0x01282014, 0x400
_LOG, _LOG_SIGNATURE = struct.Struct("<III"), 0x01110003
_OBJECTS, _OBJECTS_AT, _OBJECTS_SIGNATURE = struct.Struct("<II"), 0x2000, 0x01110001
_OBJECT = struct.Struct("<BIQIB")
_KEYS, _KEYS_SIGNATURE = struct.Struct("<HHHI"), 2
_ENTRY = struct.Struct("<HIHIIIB")
_OBJECT_TABLE, _KEY_TABLE = 1, 2
"""Kinds of objects."""
_FREE, _TEXT, _BYTES, _BRANCH = 1, 6, 7, 9
_NUMBERS = {3: "<q", 4: "<Q", 5: "<d", 8: "<I"}
"""Kinds of entries; others are branches and bytes."""
_TRUTH = 8
_ELSEWHERE = 0x100
"""The entry points to the value instead of containing it."""


class _Key(NamedTuple):
    """An entry of a key table."""

    place: tuple[int, int]
    """Its table and its offset in that table."""
    parent: tuple[int, int]
    name: str
    text: str


class UnreadableError(ImportRefusedError):
    """The file is damaged, or has a form that hvgui doesn't know."""


class _DamageError(Exception):
    """Raised if a part of the file is corrupt. The message names the part."""


def read_vmcx(path: Path) -> Element:
    """Return the configuration in a binary file as the tree of an XML file. Raises ImportRefusedError."""
    raw = read_bytes(path)
    try:
        root = _tree(list(_entries(raw)))
        check_shape(root, path)
    except _DamageError as error:
        raise ImportRefusedError(f"{path.name[:200]} is damaged: {error}. Export or copy the VM again.") from None
    except (struct.error, ValueError, IndexError, OverflowError, ImportRefusedError):
        raise UnreadableError(f"{path.name[:200]} isn't a configuration that hvgui can read.") from None
    return root


def _tree(entries: list[_Key]) -> Element:
    """Attach every entry to its parent. Entries without a parent, or in a cycle, are left out."""
    elements = {one.place: Element(one.name) for one in entries}
    for one in entries:
        elements[one.place].text = one.text
        if one.parent in elements and one.parent != one.place:
            elements[one.parent].append(elements[one.place])
    roots = [elements[one.place] for one in entries if not one.parent[0] and one.name == "configuration"]
    if len(roots) != 1:
        raise ValueError("no configuration")
    return roots[0]


def _entries(raw: bytes) -> Iterator[_Key]:
    headers = [raw[at : at + _HEADER.size] for at in _HEADERS_AT]
    headers = [one for one in headers if _HEADER.unpack(one)[0] == _HEADER_SIGNATURE]
    whole = [_HEADER.unpack(one) for one in headers if _is_whole(one, 4)]
    if headers and not whole:
        raise _DamageError("its header doesn't match its checksum")
    signature, _, _, version, _, _, log_at, *_ = max(whole, key=lambda one: int(one[2]))
    log_signature, _, changes = _LOG.unpack_from(raw, log_at)
    if (signature, version, log_signature, changes) != (_HEADER_SIGNATURE, _VERSION, _LOG_SIGNATURE, 0):
        raise ValueError("another format, or a file that wasn't closed")
    newest: dict[int, tuple[int, memoryview]] = {}
    for table in _key_tables(raw):
        _, index, number, _ = _KEYS.unpack_from(table)
        if index not in newest or number > newest[index][0]:
            newest[index] = (number, table)
    count = 0
    for index, (_, table) in newest.items():
        for entry in _entries_of(raw, index, table):
            count += 1
            if count > MOST_ELEMENTS:
                raise ValueError("too many entries")
            yield entry


def _is_whole(record: bytes | memoryview, checksum_at: int) -> bool:
    """Return whether a record matches its CRC-32, which is computed with the checksum field set to zero."""
    end = checksum_at + 4
    found = zlib.crc32(record[end:], zlib.crc32(bytes(4), zlib.crc32(record[:checksum_at])))
    return found == int.from_bytes(record[checksum_at:end], "little")


def _objects(raw: bytes) -> Iterator[tuple[int, int]]:
    """Return the place and size of each key table, following the chain of object tables."""
    waiting, seen, count = [_OBJECTS_AT], {_OBJECTS_AT}, 0
    while waiting:
        start = waiting.pop()
        signature, rows = _OBJECTS.unpack_from(raw, start)
        count += rows + 1
        if signature != _OBJECTS_SIGNATURE or count > MOST_ELEMENTS:
            raise ValueError("no object table")
        for row in range(rows):
            entry_at = start + _OBJECTS.size + row * _OBJECT.size
            entry = raw[entry_at : entry_at + _OBJECT.size]
            kind, checksum, at, size, _ = _OBJECT.unpack(entry)
            is_blank = kind not in (_OBJECT_TABLE, _KEY_TABLE) and not checksum
            if not is_blank and not _is_whole(entry, 1):
                raise _DamageError("an entry of its object table doesn't match its checksum")
            if kind == _KEY_TABLE:
                yield at, size
            elif kind == _OBJECT_TABLE and at not in seen:
                seen.add(at)
                waiting.append(at)


def _key_tables(raw: bytes) -> Iterator[memoryview]:
    """The tables aren't copied: a damaged file may have any number of them in the same place."""
    for at, size in _objects(raw):
        table = memoryview(raw)[at : at + size]
        if len(table) < size:
            raise _DamageError("its end is missing")
        if _KEYS.unpack_from(table)[0] != _KEYS_SIGNATURE or not _is_whole(table[: _KEYS.size], 6):
            raise _DamageError("a key table doesn't match its checksum")
        yield table


def _entries_of(raw: bytes, index: int, table: memoryview) -> Iterator[_Key]:
    at = _KEYS.size
    while at + _ENTRY.size < len(table):
        kind, size, parent_table, parent_at, _, _, value_at = _ENTRY.unpack_from(table, at)
        if not (kind or size):
            return
        if not _ENTRY.size <= size <= len(table) - at:
            raise _DamageError("an entry doesn't fit into its key table")
        entry = bytes(table[at : at + size])
        name, value = entry[_ENTRY.size :][:value_at].rstrip(b"\0"), entry[_ENTRY.size + value_at :]
        if kind & 0xFF != _FREE:
            # The checksum excludes the unused space at the end of an entry.
            if not _is_whole(entry[: _ENTRY.size + value_at + _length(kind, value)], 12):
                raise _DamageError(f"the entry {name.decode(errors='replace')[:60]!r} doesn't match its checksum")
            yield _Key((index, at), (parent_table, parent_at), name.decode(), _value(raw, kind, value))
        at += size


def _length(kind: int, value: bytes) -> int:
    """Return how many bytes of an entry are its value."""
    if kind & _ELSEWHERE or kind & 0xFF == _BRANCH:
        return 12
    if kind & 0xFF in (_TEXT, _BYTES):
        return 4 + int.from_bytes(value[:4], "little")
    return struct.calcsize(_NUMBERS[kind & 0xFF]) if kind & 0xFF in _NUMBERS else len(value)


def _value(raw: bytes, kind: int, value: bytes) -> str:
    """Return the value as it would appear in an XML file. Binary values aren't needed and are left out."""
    kind_of_value = kind & 0xFF
    if kind_of_value in _NUMBERS:
        (number,) = struct.unpack_from(_NUMBERS[kind_of_value], value)
        return str(bool(number) if kind_of_value == _TRUTH else number)
    if kind_of_value != _TEXT:
        return ""
    if kind & _ELSEWHERE:
        size, at = struct.unpack_from("<IQ", value)
        if at + size > len(raw):
            raise _DamageError("its end is missing")
        found = raw[at : at + min(size, 2 * LONGEST_TEXT)]
    else:
        found = value[4 : 4 + struct.unpack_from("<I", value)[0]]
    return found.decode("utf-16-le", errors="replace").rstrip("\0")[:LONGEST_TEXT]
