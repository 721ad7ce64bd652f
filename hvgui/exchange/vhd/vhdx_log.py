"""The log of a VHDX that was not closed: what it would change is shown as done, and never written into the file."""

from __future__ import annotations

import struct
import uuid
from collections.abc import Callable

import msgspec
import numpy as np

from hvgui.cluster.units import KIB, MIB
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.vhdx_layout import VhdxHeader, is_intact

SECTOR = 4 * KIB
MOST_LOG_BYTES = 16 * MIB
"""Longer logs aren't replayed. Hyper-V's logs have 1 MB."""
_ENTRY = struct.Struct("<4sIIIQI4x16sQQ")
_DESCRIPTOR = struct.Struct("<4sIQQQ")
_MOST_READ = 16
"""Maximum bytes checked, as a multiple of the log's length. Remains of older entries overlap the newer ones."""


class LoggedBytes(msgspec.Struct, frozen=True):
    """One write that is recorded in the log."""

    offset: int
    length: int
    data: bytes | None
    """None: zeros."""


class _LogEntry(msgspec.Struct, frozen=True):
    sequence: int
    at: int
    length: int
    tail: int
    flushed_bytes: int
    last_bytes: int
    changes: tuple[LoggedBytes, ...]


class Replayed:
    """The file's bytes with its log applied."""

    def __init__(self, changes: tuple[LoggedBytes, ...] = (), file_bytes: int = 0) -> None:
        self.changes = changes
        self.file_bytes = max((one.offset + one.length for one in changes), default=0)
        self.file_bytes = max(self.file_bytes, file_bytes)
        self._starts = np.array([one.offset for one in changes], dtype=np.uint64)
        self._ends = np.array([one.offset + one.length for one in changes], dtype=np.uint64)

    def over(self, out: memoryview, place: int) -> None:
        """Overlay the logged changes on bytes that were read at an offset."""
        if not self.changes:
            return
        touched = (self._starts < place + len(out)) & (self._ends > place)
        for number in np.flatnonzero(touched).tolist():
            one = self.changes[number]
            start, end = max(place, one.offset), min(place + len(out), one.offset + one.length)
            data = bytes(end - start) if one.data is None else one.data[start - one.offset : end - one.offset]
            out[start - place : end - place] = data


def replayed(header: VhdxHeader, file_bytes: int, read: Callable[[int, int], bytes]) -> Replayed:
    """Replay a file's log in memory. Raises VhdError if there is a log but no complete sequence in it."""
    if header.log_id.int == 0:
        return Replayed()
    if header.log_bytes > MOST_LOG_BYTES or header.log_bytes % MIB or not header.log_bytes:
        raise VhdError(f"it wasn't closed, and its log of {header.log_bytes:,} bytes can't be replayed")
    sequence = _Log(read(header.log_offset, header.log_bytes), header.log_id).active()
    if not sequence:
        raise VhdError("it wasn't closed, and its log has no complete entry. Open the disk in Hyper-V once")
    head = sequence[-1]
    if file_bytes < head.flushed_bytes:
        raise VhdError(f"it is truncated: it has {file_bytes:,} bytes, but had {head.flushed_bytes:,}")
    return Replayed(tuple(change for entry in sequence for change in entry.changes), head.last_bytes)


class _Log:
    """The log's bytes, and the entries that were found in them."""

    def __init__(self, raw: bytes, identity: uuid.UUID) -> None:
        self._raw, self._identity = raw, identity
        self._left = _MOST_READ * len(raw)
        self._known: dict[int, _LogEntry | None] = {}

    def active(self) -> list[_LogEntry]:
        """Return the newest complete sequence of entries, starting at its tail. Empty if there is none."""
        best: list[_LogEntry] = []
        start = 0
        while start < len(self._raw):
            found = self._sequence(start)
            tail = next((number for number, one in enumerate(found) if one.at == found[-1].tail), None)
            if tail is None:
                start += SECTOR
                continue
            if not best or found[-1].sequence > best[-1].sequence:
                best = found[tail:]
            start += sum(one.length for one in found)
        return best

    def _sequence(self, start: int) -> list[_LogEntry]:
        found: list[_LogEntry] = []
        at, length = start, 0
        while length < len(self._raw):
            entry = self._entry(at)
            if entry is None or (found and entry.sequence != found[-1].sequence + 1):
                break
            found.append(entry)
            length += entry.length
            at = (at + entry.length) % len(self._raw)
        return found

    def _entry(self, at: int) -> _LogEntry | None:
        """Return the intact entry at an offset, or None."""
        if at not in self._known:
            self._known[at] = self._read(at)
        return self._known[at]

    def _read(self, at: int) -> _LogEntry | None:
        size = len(self._raw)
        signature, _, length, tail, sequence, count, log_id, flushed, last = _ENTRY.unpack_from(self._raw, at)
        fits = SECTOR <= length <= size and length % SECTOR == 0 and tail % SECTOR == 0 and tail < size
        if signature != b"loge" or log_id != self._identity.bytes_le or not fits or not sequence:
            return None
        self._left -= length
        if self._left < 0:
            raise VhdError("it wasn't closed, and the entries of its log overlap each other")
        raw = self._raw[at : at + length] + self._raw[: max(0, at + length - size)]
        if _ENTRY.size + count * _DESCRIPTOR.size > length or not is_intact(raw):
            return None
        changes = _changes(raw, count, sequence)
        return None if changes is None else _LogEntry(sequence, at, length, tail, flushed, last, changes)


def _changes(raw: bytes, count: int, sequence: int) -> tuple[LoggedBytes, ...] | None:
    data_at = -(-(_ENTRY.size + count * _DESCRIPTOR.size) // SECTOR) * SECTOR
    found = []
    for number in range(count):
        place = _ENTRY.size + number * _DESCRIPTOR.size
        kind, trailing, leading, offset, told = _DESCRIPTOR.unpack_from(raw, place)
        if told != sequence or offset % SECTOR or offset >= 2**62:
            return None
        if kind == b"zero":
            found.append(LoggedBytes(offset, min(leading, 2**62), None))
            continue
        sector = raw[data_at : data_at + SECTOR]
        halves = sequence >> 32, sequence & 0xFFFF_FFFF
        if kind != b"desc" or len(sector) != SECTOR or sector[:4] != b"data":
            return None
        if struct.unpack("<I", sector[4:8])[0] != halves[0] or struct.unpack("<I", sector[-4:])[0] != halves[1]:
            return None
        data = struct.pack("<Q", leading) + sector[8:-4] + struct.pack("<I", trailing)
        found.append(LoggedBytes(offset, SECTOR, data))
        data_at += SECTOR
    return tuple(found)
