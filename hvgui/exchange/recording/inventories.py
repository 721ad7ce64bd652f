"""Stores a full reading as its difference from an earlier one. It comes back byte for byte.

Both are cut into pieces at marks in their content, so that a VM that has moved to another place in the file, or a
series of the performance history that has gone on by an hour, is found again.
"""

import codecs
import contextlib
from collections import Counter
from collections.abc import Iterable, Iterator
from datetime import datetime

import msgspec

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, objects_in
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import volume_folder
from hvgui.exchange.recording.live_readings import FullReading
from hvgui.exchange.recording.rows import Row, RowKind
from hvgui.exchange.recording.samples import DAY_MS

_BASE_EVERY_MS = 7 * DAY_MS
_PAST_SECTIONS = ("history", "migrationEvents", "maintenanceEvents", "eventLogs")
"""Recent errors and backups aren't among them, because old ones would pass for the present."""
_MAX_OFFSET_MINUTES = 14 * 60
_CUT = b"\xff"
"""Separates the pieces. UTF-8 never contains this byte."""
_MARKS = (b"{", b'",', b"7,")
"""The pieces end with these. `7,` occurs at about every tenth value, so it cuts long lists of numbers."""


class _Difference(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The edits from a base, in parallel lists. Each inserts bytes, skips pieces (maybe backward), and copies some."""

    new: list[bytes]
    skipped: list[int]
    taken: list[int]


class InventoryWriter:
    """Makes the rows of full readings. A reading becomes the new base if its difference saves too little."""

    def __init__(self, base: Row | None = None) -> None:
        self._base = base
        self._volume_sizes: dict[str, int] = {}

    def rows(self, full: FullReading) -> Iterator[Row]:
        """Yield the rows of the next full reading."""
        yield self._row(full)
        sections = _sections(full)
        if _has_past(sections):
            yield Row(RowKind.WITH_PAST, full.time_ms, full.time_ms, b"")
        # Light readings only have the free space, and a year of full ones would take too long to read for this.
        sizes = self._volume_sizes | _volume_sizes(sections)
        if sizes != self._volume_sizes:
            self._volume_sizes = sizes
            yield Row.of(RowKind.VOLUME_SIZES, full.time_ms, msgspec.msgpack.encode(sizes))

    def _row(self, full: FullReading) -> Row:
        base = self._base
        if base is not None and 0 < full.time_ms - base.key < _BASE_EVERY_MS:
            difference = _difference(_pieces(base.payload), _pieces(full.inventory))
            row = Row.of(RowKind.FULL_READING, full.time_ms, msgspec.msgpack.encode(difference), base.key)
            if len(row.packed) < 0.6 * len(base.packed):
                return row
        self._base = Row.of(RowKind.FULL_READING, full.time_ms, full.inventory)
        return self._base


def full_reading_in(row: Row, base: Row) -> FullReading:
    """Return the full reading in a row. Raises ValueError, zlib.error and msgspec.DecodeError."""
    if row.key == row.base:
        return FullReading(row.key, row.payload)
    difference = msgspec.msgpack.decode(row.payload, type=_Difference)
    old = _pieces(base.payload)
    pieces: list[bytes] = []
    position = 0
    for new, skipped, taken in zip(difference.new, difference.skipped, difference.taken, strict=True):
        pieces += (new, *old[position + skipped : position + skipped + taken])
        position += skipped + taken
    return FullReading(row.key, b"".join(pieces))


def with_past_of(earlier: Iterable[FullReading], full: FullReading) -> FullReading:
    """Fill in Windows' history and event logs from the first of the `earlier` readings, if `full` has skipped them."""
    sections = _sections(full)
    if not sections or _has_past(sections):
        return full
    donor = next(iter(earlier), None)
    if donor is None:
        return full
    past = {name: section for name, section in _sections(donor).items() if name in _PAST_SECTIONS}
    return FullReading(full.time_ms, msgspec.json.encode(sections | past))


def parts_of(full: FullReading, *names: str) -> PsObject:
    """Return an inventory with only these keys, as far as they can be read."""
    parts = {}
    for name, section in _sections(full).items():
        if name in names:
            with contextlib.suppress(msgspec.DecodeError, UnicodeDecodeError, RecursionError):
                parts[name] = msgspec.json.decode(section)
    return PsObject(parts, "", Findings())


def utc_offset_in(full: FullReading, default_minutes: int) -> int:
    """Return how many minutes the cluster's time was ahead of UTC at a full reading."""
    root = parts_of(full, "utcOffsetMinutes", "collected")
    minutes = root.number("utcOffsetMinutes")
    if minutes is None:
        with contextlib.suppress(ValueError):
            offset = datetime.fromisoformat(root.text("collected")).utcoffset()
            if offset is not None:
                minutes = offset.total_seconds() / 60
    if minutes is None or abs(minutes) > _MAX_OFFSET_MINUTES:
        return default_minutes
    return round(minutes)


def _sections(full: FullReading) -> dict[str, msgspec.Raw]:
    try:
        return msgspec.json.decode(full.inventory.removeprefix(codecs.BOM_UTF8), type=dict[str, msgspec.Raw])
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return {}


def _has_past(sections: dict[str, msgspec.Raw]) -> bool:
    return not sections.keys().isdisjoint(_PAST_SECTIONS)


def _volume_sizes(sections: dict[str, msgspec.Raw]) -> dict[str, int]:
    """Return the size of each Cluster Shared Volume by its name in lower case."""
    try:
        volumes = msgspec.json.decode(sections.get("sharedVolumes", b"null"))
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return {}
    sizes = {}
    for volume in objects_in(volumes, "", Findings()):
        for info in volume.objects("SharedVolumeInfo"):
            if size_bytes := info.child("Partition").size("Size"):
                sizes[volume_folder(info).lower()] = size_bytes
    return sizes


def _pieces(inventory: bytes) -> list[bytes]:
    if _CUT in inventory:
        return [inventory]
    for mark in _MARKS:
        inventory = inventory.replace(mark, mark + _CUT)
    return inventory.split(_CUT)


def _difference(old: list[bytes], new: list[bytes]) -> _Difference:
    counts = Counter(old)
    # Only a piece that occurs once tells where in the base the new file goes on.
    unique = {piece: position for position, piece in enumerate(old) if counts[piece] == 1}
    difference = _Difference([], [], [])
    new_pieces: list[bytes] = []
    end = 0
    for piece in new:
        expected = end + len(new_pieces)
        is_as_expected = expected < len(old) and old[expected] == piece
        place = expected if is_as_expected else unique.get(piece)
        if place is None:
            new_pieces.append(piece)
            continue
        if place == end and not new_pieces and difference.taken:
            difference.taken[-1] += 1
        else:
            _add_run(difference, new_pieces, place - end, 1)
        end = place + 1
    _add_run(difference, new_pieces, 0, 0)
    return difference


def _add_run(difference: _Difference, new_pieces: list[bytes], skipped: int, taken: int) -> None:
    difference.new.append(b"".join(new_pieces))
    difference.skipped.append(skipped)
    difference.taken.append(taken)
    new_pieces.clear()
