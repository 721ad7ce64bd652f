"""Writes binary configurations of Hyper-V 2016 and later, as FORMAT.md of microsoft/openvmm describes them."""

import struct
import zlib
from collections.abc import Mapping
from pathlib import Path

Tree = Mapping[str, "str | int | bool | Tree"]
_SPARE = b"old"
"""Leftover bytes of a longer value in an entry. They aren't part of its checksum."""
_TEXTS_AT = 0x40000
"""The offset of long texts, after the only key table."""


def write_vmcx(path: Path, tree: Tree, *, changes: int = 0, elsewhere: int = 2048, chained: bool = False) -> None:
    """A file with one tree. `changes`: entries in its log; texts of `elsewhere` bytes or more lie outside the tree.
    `chained`: the first object table only leads to a second one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    long_texts = bytearray()
    table = sealed(struct.pack("<HHHI", 2, 1, 1, 0), 6) + _entries(tree, 10, (0, 0), long_texts, elsewhere)[0]
    at = {"log": 0x3000, "table": 0x4000, "texts": _TEXTS_AT}
    raw = bytearray(at["texts"] + len(long_texts))
    for place, number in ((0, 2), (0x1000, 1)):
        header = sealed(struct.pack("<IIHIQIQQI", 0x01282014, 0, number, 0x400, 0, 4096, at["log"], 4096, 46), 4)
        raw[place : place + len(header)] = header
    raw[at["log"] : at["log"] + 12] = struct.pack("<III", 0x01110003, 0, changes)
    objects = _objects((2, at["table"], len(table) + 512), (3, at["texts"], len(long_texts)), (0, 0, 0))
    if chained:
        raw[0x2800 : 0x2800 + len(objects)] = objects
        objects = _objects((4, 0, 0), (1, 0x2800, len(objects)))
    raw[0x2000 : 0x2000 + len(objects)] = objects
    raw[at["table"] : at["table"] + len(table)] = table
    raw[at["texts"] :] = long_texts
    path.write_bytes(raw)


def sealed(record: bytes, checksum_at: int) -> bytes:
    """Return the record with its CRC-32 in place of four zero bytes."""
    return record[:checksum_at] + struct.pack("<I", zlib.crc32(record)) + record[checksum_at + 4 :]


def _objects(*entries: tuple[int, int, int]) -> bytes:
    rows = (sealed(struct.pack("<BIQIB", kind, 0, at, size, 1), 1) for kind, at, size in entries)
    return struct.pack("<II", 0x01110001, len(entries)) + b"".join(rows)


def _entries(tree: Tree, at: int, parent: tuple[int, int], long_texts: bytearray, elsewhere: int) -> tuple[bytes, int]:
    """Return consecutive entries, and the offset of the next one."""
    made = bytearray()
    for name, value in tree.items():
        key = name.encode() + b"\0"
        kind, data = _data(value, long_texts, elsewhere)
        head = struct.pack("<HIHIIIB", kind, 21 + len(key) + len(data) + len(_SPARE), *parent, 0, 0, len(key))
        entry = sealed(head + key + data, 12) + _SPARE
        made += entry
        here, at = at, at + len(entry)
        if isinstance(value, Mapping):
            inner, at = _entries(value, at, (1, here), long_texts, elsewhere)
            made += inner
    return bytes(made), at


def _data(value: str | int | bool | Tree, long_texts: bytearray, elsewhere: int) -> tuple[int, bytes]:
    if isinstance(value, bool):
        return 8, struct.pack("<I", value)
    if isinstance(value, int):
        return 3, struct.pack("<q", value)
    if isinstance(value, str):
        text = (value + "\0").encode("utf-16-le")
        if len(text) < elsewhere:
            return 6, struct.pack("<I", len(text)) + text
        place = _TEXTS_AT + len(long_texts)
        long_texts += text
        return 0x106, struct.pack("<IQ", len(text), place)
    return 9, bytes(12)
