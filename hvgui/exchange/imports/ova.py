"""An OVA file: a tar archive that begins with its OVF file. That is read, the disks behind it are not."""

from __future__ import annotations

from pathlib import Path
from typing import BinaryIO

from hvgui.cluster.one_line import one_line
from hvgui.cluster.units import format_bytes
from hvgui.exchange.imports.documents import MOST_BYTES
from hvgui.exchange.imports.found import ImportRefusedError

_BLOCK = 512
_MOST_MEMBERS = 10_000
_FILES, _LONG_NAME = (b"0", b"\0", b"7"), b"L"


def is_archive(head: bytes) -> bool:
    """Return whether a file begins like a TAR archive, which an OVA file is."""
    return head[257:262] == b"ustar"


def ovf_in(path: Path) -> bytes:
    """Return the OVF file in an archive. Raises ImportRefusedError if there is none or the archive is truncated.

    Headers are read one by one and members are skipped. Nothing is extracted, and stated sizes aren't trusted.
    """
    name = one_line(path.name)[:200]
    try:
        with path.open("rb") as file:
            found = _first_ovf(file, path.stat().st_size)
    except ValueError as error:
        raise ImportRefusedError(f"{name} is a damaged archive: {error}. Copy the file again.") from None
    if found is None:
        raise ImportRefusedError(
            f"{name} is an archive without an OVF file. Extract it, and open the extracted folder."
        )
    return found


def _first_ovf(file: BinaryIO, file_bytes: int) -> bytes | None:
    place, long_name = 0, ""
    for _ in range(_MOST_MEMBERS):
        file.seek(place)
        head = file.read(_BLOCK)
        if place and not head.strip(b"\0"):
            return None
        if len(head) < _BLOCK or not is_archive(head):
            raise ValueError("it contains an invalid entry")
        size = _size(head[124:136])
        if place + _BLOCK + size > file_bytes:
            raise ValueError("it is truncated")
        kind, told = head[156:157], long_name or _text(head[:100])
        long_name = _text(file.read(min(size, 4_096))) if kind == _LONG_NAME else ""
        if kind in _FILES and told.lower().endswith(".ovf"):
            if size > MOST_BYTES:
                raise ValueError(f"its OVF file is too large ({format_bytes(size)})")
            return file.read(size)
        place += _BLOCK + -(-size // _BLOCK) * _BLOCK
    return None


def _size(field: bytes) -> int:
    """Parse a size field: octal digits, or a binary number if the highest bit is set."""
    if field[0] & 0x80:
        return int.from_bytes(bytes([field[0] & 0x7F]) + field[1:], "big")
    digits = field.strip(b" \0")
    return int(digits, 8) if digits else 0


def _text(raw: bytes) -> str:
    return raw.split(b"\0", 1)[0].decode("utf-8", errors="replace")
