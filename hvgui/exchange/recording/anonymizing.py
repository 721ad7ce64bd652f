"""Anonymizes a recording with the replacements and the key of an anonymized inventory.

It writes a new file row by row, so that nothing of the original is carried over unseen. Times, states and loads stay.
"""

import contextlib
import enum
import hashlib
import secrets
import sqlite3
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.exchange.files.atomic_write import atomic_write
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import Replaceable, no_file
from hvgui.exchange.inventory.anonymizing import (
    REMOVED_MESSAGE,
    NameKey,
    ReplacedNames,
    anonymized,
    default_key_path,
    event_names,
    names_for,
    read_key,
    replaced_name,
    sections_in,
    write_key,
)
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.history.anonymous_events import anonymous_excerpt
from hvgui.exchange.recording.differences import ReadingDifference
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import RecordedEvent
from hvgui.exchange.recording.inventories import InventoryWriter
from hvgui.exchange.recording.live_readings import FullReading, LogReading
from hvgui.exchange.recording.recording import MALFORMED, Recording
from hvgui.exchange.recording.rewriting import clock_rows, write_recording
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import Row, RowKind
from hvgui.exchange.recording.samples import StoredAverage
from hvgui.exchange.recording.state_changes import StateChanges

_PAYLOADS: dict[RowKind, Any] = {
    RowKind.READING: ReadingDifference,
    RowKind.DAILY_READING: ReadingDifference,
    RowKind.FIVE_MINUTES: StoredAverage,
    RowKind.HOUR: StoredAverage,
    RowKind.HAPPENING: RecordedEvent,
    RowKind.STATE_CHANGES: StateChanges,
    RowKind.LOG_READING: LogReading,
}
_PROGRESS_RANGES = {RowKind.FULL_READING: (0.0, 0.6), RowKind.READING: (0.6, 0.35), RowKind.FIVE_MINUTES: (0.95, 0.05)}
"""For each slow table: the share of the whole progress at which it begins, and the share that it takes."""


def anonymize_recording(
    source: Path,
    target: Path,
    on_progress: Callable[[float], None] = lambda _share: None,
    key_path: Path | None = None,
    replaceable: Replaceable = no_file,
) -> str:
    """Write a recording with its names replaced, and return sentences on damaged parts that were left out.

    The original names go to `key_path`, or else to `default_key_path(target)`; an existing key is used again.
    `on_progress` gets the share that is done, and may raise to cancel. Raises RecordingError, and leaves no file then.
    """
    key_path = key_path or default_key_path(target)
    try:
        with contextlib.closing(RecordedRows(source)) as rows:
            if any(path.exists() and path.samefile(source) for path in (target, key_path)):
                raise RecordingError(f"Can't replace {source.name} with its anonymized copy. Enter another name.")
            recording = Recording(rows)
            key = read_key(key_path) if key_path.exists() else None
            texts = _TextReplacer(_initial_replacements(recording, key))
            with atomic_write(target, Privacy.USUAL, replaceable) as draft:
                new_rows = _anonymized_rows(recording, rows, texts)
                write_recording(draft, _with_progress(new_rows, recording, on_progress))
                # The key is written first, so that it can't be missing.
                write_key(texts.names.key, key_path)
            return recording.notice
    except InventoryError as error:
        raise RecordingError(str(error)) from None
    except (OSError, sqlite3.Error) as error:
        reason = error.strerror if isinstance(error, OSError) and error.strerror else str(error)
        raise RecordingError(f"Can't write {target} or its key {key_path.name}: {reason.lower()}.") from None


def _initial_replacements(recording: Recording, key: NameKey | None) -> ReplacedNames:
    """Return the replacements for the names in the last full reading, or none if there is no such reading.

    Even then, the recording is worth sending with a fault report.
    """
    with contextlib.suppress(RecordingError, InventoryError):
        return names_for(sections_in(recording.path, recording.full_reading_at(recording.last_ms).inventory), key)
    return ReplacedNames((), key)


def _with_progress(rows: Iterator[Row], recording: Recording, on_progress: Callable[[float], None]) -> Iterator[Row]:
    first_ms = recording.detail_from_ms
    last_ms = recording.last_ms
    reported = -1.0
    for row in rows:
        start, share = _PROGRESS_RANGES.get(row.table, (0.0, 0.0))
        done = start + share * min(1.0, max(0.0, (row.key - first_ms) / max(1, last_ms - first_ms)))
        if row.table is RowKind.FULL_READING or done >= reported + 0.001:
            reported = max(reported, done)
            on_progress(reported)
        yield row
    on_progress(1.0)


def _anonymized_rows(recording: Recording, rows: RecordedRows, replacer: _TextReplacer) -> Iterator[Row]:
    # Full readings come first, because they say best what kind of thing each name is.
    inventories = InventoryWriter()
    for full in recording.full_readings():
        try:
            content = anonymized(sections_in(recording.path, full.inventory), replacer.names, indent=-1)
        except InventoryError:
            rows.is_damaged = True
        else:
            yield from inventories.rows(FullReading(full.time_ms, content))
    yield Row.of(RowKind.ORIGIN, 0, msgspec.msgpack.encode(replacer.replaced(recording.origin)))
    yield from (row._replace(packed=b"") for row in rows.rows(RowKind.GAP))
    yield from clock_rows(recording)
    for table, kind in _PAYLOADS.items():
        decoder = msgspec.msgpack.Decoder(kind, strict=False)
        for row in rows.rows(table):
            try:
                payload = msgspec.msgpack.encode(replacer.replaced(decoder.decode(row.payload)))
            except MALFORMED:
                rows.is_damaged = True
            else:
                yield Row.of(table, row.key, payload, row.base)


class _TextReplacer:
    """Replaces each text in a record by the rule for its field's name. A text without a rule is emptied."""

    def __init__(self, names: ReplacedNames) -> None:
        self.names = names
        salt = secrets.token_bytes(16)

        def named(section: str) -> Callable[[str], str]:
            return lambda text: replaced_name(names, section, text)

        self._rules: dict[str, Callable[[str], str]] = {
            **dict.fromkeys(("id", "vm", "vms", "gone_vms", "migrated_vms"), names.guid),
            **dict.fromkeys(("vm_name", "VmReading.name"), named("vms")),
            **dict.fromkeys(("node", "nodes", "owner", "owners", "target", "NodeReading.name"), named("nodes")),
            **dict.fromkeys(("volume", "volumes", "VolumeReading.name"), named("volumes")),
            "cluster": lambda text: replaced_name(names, "cluster", text.partition(".")[0]),
            "addresses": names.address,
            "key": lambda text: hashlib.blake2b(text.encode(), digest_size=8, key=salt).hexdigest(),
            **dict.fromkeys(("wmi_class", "fact"), lambda text: text),
            "error": lambda _text: REMOVED_MESSAGE,
        }
        self._cache: dict[tuple[str, str], str] = {}

    def replaced(self, value: Any, field: str = "") -> Any:
        """Return the value with its texts replaced."""
        if value is None or isinstance(value, int | float | bytes | enum.Enum):
            return value
        if isinstance(value, str):
            if (field, value) not in self._cache:
                has_rule = value and field in self._rules
                self._cache[field, value] = self._rules[field](value) if has_rule else ""
            return self._cache[field, value]
        if isinstance(value, list | tuple):
            return [self.replaced(item, field) for item in value]
        if isinstance(value, LogExcerpt):
            return anonymous_excerpt(value, event_names(self.names))
        fields = {}
        for name in value.__struct_fields__:
            # What a `name` is depends on its class.
            rule_key = f"{type(value).__name__}.name" if name == "name" else name
            fields[name] = self.replaced(getattr(value, name), rule_key)
        return replace(value, **fields)
