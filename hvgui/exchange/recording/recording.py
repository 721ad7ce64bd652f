"""Reads a recording: any moment, what has happened, and the loads over time.

A recording (.hvrec) is an SQLite database. Its application ID marks it as a recording, and its user version is the
version of the format. It has a table for each `RowKind`, and all tables have the same two columns:

    key    A moment in milliseconds. Where rows can share a moment, 16 more bits hold a serial number.
    value  CRC-32 (4 bytes), table (1), key (8) and base (8), all little-endian, and then the deflated payload.

The value repeats its table and its key, so that `salvage.py` can recognize rows in a file that SQLite can't read.

The main tables are:

    READING             The polls of states, owners and loads (`differences.py`).
    FULL_READING        The inventories (`inventories.py`).
    FIVE_MINUTES, HOUR  Average loads, for long graphs (`samples.py`).
    STATE_CHANGES       The changes from poll to poll, from which incidents are rebuilt.
    LOG_READING         Excerpts of Windows' event logs.
    STEP                The real steps that hvgui has sent.
    NIGHT               The plans of patch nights, and how they went.

Most readings are stored as their difference from an earlier row, whose key is their base. To show a moment, the reader
decodes the base and applies the difference. Losing a base would lose many rows, so the table SPARE has a copy of it.

A week is kept in detail and a year condensed, within a limit of size (`condensing.py`). `rows.py` defines the layout,
and `recorder.py` writes it.
"""

import contextlib
import zlib
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, cached_property
from itertools import chain, islice, pairwise
from pathlib import Path
from typing import Self

import msgspec

from hvgui.cluster.records.joined_logs import joined_excerpts
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.watched_night import NightRecord, WatchedNight, nights_of
from hvgui.exchange.recording.clock_history import ClockHistory, ClockSetting, offset_changes
from hvgui.exchange.recording.condensing import DETAIL_MS
from hvgui.exchange.recording.differences import ReadingDecoder
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import RecordedEvent
from hvgui.exchange.recording.histories import (
    LoadHistory,
    NodeMemoryHistory,
    VmLoadHistory,
    graph_rows,
    load_history_of,
    node_memory_history_of,
    vm_load_history_of,
    with_only,
    with_vms_on,
)
from hvgui.exchange.recording.inventories import full_reading_in, utc_offset_in, with_past_of
from hvgui.exchange.recording.legacy_step_goals import upgrade_step
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import NO_LIMIT, NUMBERED, SERIAL_BITS, Row, RowKind
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS, STEP_MS, Sample, average_in, vms_in
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.exchange.recording.state_changes import MIN_GAP_MS, StateChanges
from hvgui.exchange.recording.step_records import StepRecord

MALFORMED = (ValueError, IndexError, OverflowError, zlib.error, msgspec.DecodeError)
_MAX_DETAILED_GRAPH_MS = 6 * HOUR_MS
"""A longer graph is drawn from averages, because reading each of its moments would take too long."""
_STEPS = msgspec.msgpack.Decoder(StepRecord, strict=False)
_NIGHTS = msgspec.msgpack.Decoder(NightRecord, strict=False)
_LOG_READINGS = msgspec.msgpack.Decoder(LogReading, strict=False)
_STATE_CHANGES = msgspec.msgpack.Decoder(StateChanges, strict=False)
_HAPPENINGS = msgspec.msgpack.Decoder(RecordedEvent, strict=False)


def _merge_spans(spans: Iterable[tuple[int, int]]) -> list[tuple[int, int]]:
    merged: list[tuple[int, int]] = []
    for start, end in sorted(spans):
        if merged and start < merged[-1][1]:
            merged[-1] = (merged[-1][0], max(end, merged[-1][1]))
        else:
            merged.append((start, end))
    return merged


class Recording:
    """A recording that is open for reading. It sees what a recorder adds meanwhile. One thread at a time may use it.

    Spans include both ends. Damaged parts are skipped; RecordingError is raised if the file can't be read at all.
    """

    def __init__(self, rows: RecordedRows) -> None:
        self.path = rows.path
        self._rows = rows
        self.origin = self._read_origin()

    @classmethod
    def open(cls, path: Path) -> Self:
        """Open a recording. Raises RecordingError."""
        rows = RecordedRows(path)
        try:
            return cls(rows)
        except BaseException:
            rows.close()
            raise

    def close(self) -> None:
        """Close the file."""
        self._rows.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    @property
    def notice(self) -> str:
        """Return sentences about damage in what has been read so far, or nothing."""
        if not self._rows.is_damaged:
            return ""
        return f"{self.path.name} is damaged or incomplete. The parts that can't be read were skipped."

    @property
    def about_old_loads(self) -> str:
        """Return a message for the user if the recording begins with CPU loads of VMs that can't be used."""
        first = next(self._replays(RowKind.READING, -NO_LIMIT, NO_LIMIT, with_vms=False), None)
        if first is None or not first.has_host_shares:
            return ""
        return "The CPU usage of VMs is unknown for the time that hvgui 0.5 recorded, which measured it too low."

    def clock_history(self) -> ClockHistory:
        """Return the settings of the clocks, with which the recording's times are converted to real ones."""
        if RowKind.CLOCK not in self._rows.tables:
            return self._offsets_of_full_readings
        settings = []
        for row in self._rows.rows(RowKind.CLOCK):
            with self._skipping_damage():
                setting = msgspec.msgpack.decode(row.payload, type=ClockSetting)
                setting.moment(setting.time_ms)  # This raises for values that no calendar has.
                settings.append(setting)
        if not settings:
            return ClockHistory.constant(self.origin.utc_offset_minutes)
        return ClockHistory(tuple(settings))

    @cached_property
    def _offsets_of_full_readings(self) -> ClockHistory:
        """Work out the clock history from the full readings, for a file that only stores its last offset."""

        @cache
        def offset_at(time_ms: int) -> int:
            return utc_offset_in(self.full_reading_at(time_ms), self.origin.utc_offset_minutes)

        times_ms = [row.key for row in self._rows.rows(RowKind.FULL_READING)]
        try:
            return ClockHistory((ClockSetting(0, offset_at(0)), *offset_changes(times_ms, offset_at)))
        except RecordingError:
            return ClockHistory.constant(self.origin.utc_offset_minutes)

    @property
    def end_ms(self) -> int:
        """Return the last moment of anything in the recording. 0: it's empty."""
        moments_ms = [0]
        for table in RowKind:
            if table is RowKind.SPARE or (row := self._rows.last(table)) is None:
                continue
            if table in NUMBERED:
                moments_ms.append(row.key >> SERIAL_BITS)
            else:
                moments_ms.append(row.key)
        return max(moments_ms)

    @property
    def first_ms(self) -> int:
        """Return the moment of the first light reading, or else of the first full one. 0: there is neither."""
        first_rows = [self._rows.first(RowKind.DAILY_READING), self._rows.first(RowKind.READING)]
        if any(first_rows):
            return min(row.key for row in first_rows if row is not None)
        full = self._rows.first(RowKind.FULL_READING)
        return 0 if full is None else full.key

    @property
    def last_ms(self) -> int:
        """Return the moment of the last light reading, or else of the last full one. 0: there is neither."""
        rows = map(self._rows.last, (RowKind.READING, RowKind.DAILY_READING, RowKind.FULL_READING))
        return next((row.key for row in rows if row is not None), 0)

    @property
    def detail_from_ms(self) -> int:
        """Return from when every reading is kept. Before that, there is one a day."""
        row = self._rows.first(RowKind.READING)
        return self.last_ms if row is None else row.key

    def gaps(self, from_ms: int, to_ms: int) -> list[tuple[int, int]]:
        """Return the spans without readings that touch a span, each from the reading before to the one after."""
        gaps: list[tuple[int, int]] = []
        for row in self._rows.rows(RowKind.GAP, from_ms + 1):
            if row.base >= to_ms:
                break
            gaps.append((row.base, row.key))
        if not self._rows.is_salvaged:
            return gaps
        lost = (gap for gap in self._unreadable_spans if gap[0] < to_ms and from_ms < gap[1])
        return _merge_spans((*gaps, *lost))

    @cached_property
    def _unreadable_spans(self) -> list[tuple[int, int]]:
        """Return the gaps that damage has left. Later gaps have their own rows, so these needn't be searched again."""
        times = (replay.time_ms for replay in self._replays(RowKind.READING, -NO_LIMIT, NO_LIMIT, with_vms=False))
        return [(before, after) for before, after in pairwise(times) if after - before > MIN_GAP_MS]

    def full_reading_at(self, time_ms: int) -> FullReading:
        """Return the newest full reading at or before a moment, or else the first. Raises RecordingError if none."""
        earlier = self._rows.rows(RowKind.FULL_READING, high=time_ms, backward=True)
        for row in chain(earlier, self._rows.rows(RowKind.FULL_READING, time_ms + 1)):
            if (full := self._full_reading(row)) is not None:
                return full
        if self._rows.is_damaged:
            raise RecordingError(f"{self.path.name} is so damaged that the cluster can't be read. Copy it again.")
        raise RecordingError(
            f"{self.path.name} ends before the cluster was read for the first time. Record for longer."
        )

    def with_past(self, full: FullReading) -> FullReading:
        """Return a full reading with Windows' history and event logs. They may come from an earlier reading."""
        marks = self._rows.rows(RowKind.WITH_PAST, full.time_ms - 7 * DAY_MS, full.time_ms, backward=True)
        rows = filter(None, (self._rows.at(RowKind.FULL_READING, mark.key) for mark in marks))
        return with_past_of(filter(None, map(self._full_reading, rows)), full)

    def full_readings(self) -> Iterator[FullReading]:
        """Yield all full readings, the oldest first."""
        return filter(None, map(self._full_reading, self._rows.rows(RowKind.FULL_READING)))

    def full_reading_times(self, from_ms: int) -> list[int]:
        """Return the moments of the full readings from one on, the oldest first."""
        return [row.key for row in self._rows.rows(RowKind.FULL_READING, from_ms)]

    def volume_sizes(self) -> list[tuple[int, dict[str, int]]]:
        """Return the sizes of the volumes by their names in lower case, with each moment from which they hold."""
        sizes = []
        for row in self._rows.rows(RowKind.VOLUME_SIZES):
            with self._skipping_damage():
                sizes.append((row.key, msgspec.msgpack.decode(row.payload, type=dict[str, int])))
        return sizes

    def reading_at(self, time_ms: int) -> LightReading | None:
        """Return the light reading at or before a moment, or None if there is none."""
        for table in (RowKind.READING, RowKind.DAILY_READING):
            until_ms = time_ms
            while (row := self._rows.last(table, until_ms)) is not None:
                replays = list(self._replays(table, row.base, row.key))
                with self._skipping_damage():
                    if replays:
                        return replays[-1].reading()
                until_ms = min(row.base, row.key) - 1
        return None

    def readings(self, from_ms: int, to_ms: int) -> Iterator[LightReading]:
        """Yield the light readings in a span, the oldest first."""
        daily = self._replays(RowKind.DAILY_READING, from_ms, min(to_ms, self.detail_from_ms - 1))
        for replay in chain(daily, self._replays(RowKind.READING, from_ms, to_ms)):
            with self._skipping_damage():
                yield replay.reading()

    def happenings(self, from_ms: int, to_ms: int, newest: int | None = None) -> list[RecordedEvent]:
        """Return what has happened in a span, the oldest first. `newest`: only the last so many."""
        low = from_ms << SERIAL_BITS
        high = ((to_ms + 1) << SERIAL_BITS) - 1
        happenings: list[RecordedEvent] = []
        for row in islice(self._rows.rows(RowKind.HAPPENING, low, high, backward=True), newest):
            with self._skipping_damage():
                happenings.append(_HAPPENINGS.decode(row.payload))
        return happenings[::-1]

    def log_excerpts(self, from_ms: int = 0, before_ms: int = NO_LIMIT) -> tuple[LogExcerpt, ...]:
        """Return what was read of Windows' logs from a moment on. The time of a damaged part isn't covered."""
        excerpts: list[LogExcerpt] = []
        for row in self._rows.rows(RowKind.LOG_READING, from_ms << SERIAL_BITS, (before_ms << SERIAL_BITS) - 1):
            with self._skipping_damage():
                excerpts += _LOG_READINGS.decode(row.payload).excerpts
        return joined_excerpts(excerpts)

    def recent_log_excerpts(self) -> tuple[LogExcerpt, ...]:
        """Return the log excerpts of the time that is kept in detail, and at least of the last week."""
        return self.log_excerpts(self._recent_from_ms)

    def older_log_excerpts(self) -> tuple[LogExcerpt, ...]:
        """Return the log excerpts from before those of `recent_log_excerpts`."""
        return self.log_excerpts(before_ms=self._recent_from_ms)

    @property
    def _recent_from_ms(self) -> int:
        return min(self.detail_from_ms, self.last_ms - DETAIL_MS)

    def stored_state_changes(self, until_ms: int) -> Iterator[StateChanges]:
        """Yield the changes of state that are stored, the oldest first. `state_history` adds the missing ones."""
        for row in self._rows.rows(RowKind.STATE_CHANGES, high=until_ms):
            with self._skipping_damage():
                yield _STATE_CHANGES.decode(row.payload)

    def steps(self) -> list[StepRecord]:
        """Return the records of all steps that were carried out, the oldest first."""
        records: list[StepRecord] = []
        for row in self._rows.rows(RowKind.STEP):
            with self._skipping_damage():
                records.append(upgrade_step(_STEPS.decode(row.payload)))
        return records

    def nights(self) -> list[WatchedNight]:
        """Return the patch nights that were begun, the oldest first."""
        records: list[NightRecord] = []
        for row in self._rows.rows(RowKind.NIGHT):
            with self._skipping_damage():
                records.append(_NIGHTS.decode(row.payload))
        return nights_of(records)

    def load_history(self, from_ms: int, to_ms: int, max_rows: int) -> LoadHistory:
        """Return the loads of nodes, volumes and all VMs together. If there are more rows, they are averaged."""
        samples = self.samples(self._table_for(from_ms, to_ms, max_rows), from_ms, to_ms, with_vms=False)
        return load_history_of(graph_rows(samples, self.gaps(from_ms, to_ms), max_rows))

    def vm_load_history(self, vm_ids: Sequence[str], from_ms: int, to_ms: int, max_rows: int) -> VmLoadHistory:
        """Return the loads and the owners of some VMs. If there are more rows, they are averaged."""
        samples = with_only(vm_ids, self.samples(self._table_for(from_ms, to_ms, max_rows), from_ms, to_ms))
        return vm_load_history_of(vm_ids, graph_rows(samples, self.gaps(from_ms, to_ms), max_rows))

    def node_memory_history(self, node: str, from_ms: int, to_ms: int, max_rows: int) -> NodeMemoryHistory:
        """Return the memory of each VM on a node. If there are more rows, they are averaged."""
        samples = with_vms_on(node, self.samples(self._table_for(from_ms, to_ms, max_rows), from_ms, to_ms))
        return node_memory_history_of(node, graph_rows(samples, self.gaps(from_ms, to_ms), max_rows))

    def samples(self, table: RowKind, from_ms: int, to_ms: int, *, with_vms: bool = True) -> Iterator[Sample]:
        """Yield the loads in a span from one table.

        Hours fill in where that table has been dropped, and finer tables where its last average isn't complete yet.
        """
        if table is not RowKind.HOUR and (first := self._rows.first(table)) is not None and from_ms < first.key:
            yield from self.averages(RowKind.HOUR, from_ms, min(to_ms, first.key - HOUR_MS), with_vms=with_vms)
        coarse_to_fine = (RowKind.HOUR, RowKind.FIVE_MINUTES)
        average_tables = coarse_to_fine[coarse_to_fine.index(table) :] if table in coarse_to_fine else ()
        for averages in average_tables:
            for sample in self.averages(averages, from_ms, to_ms, with_vms=with_vms):
                from_ms = sample.time_ms + sample.span_ms
                yield sample
        for replay in self._replays(RowKind.READING, from_ms, to_ms, with_vms=with_vms):
            with self._skipping_damage():
                yield replay.sample()

    def averages(self, table: RowKind, from_ms: int, to_ms: int, *, with_vms: bool = True) -> Iterator[Sample]:
        """Yield the stored averages that begin in a span."""
        base_ms: int | None = None
        vms: tuple[str, ...] | None = None
        for row in self._rows.rows(table, from_ms, to_ms):
            with self._skipping_damage():
                if with_vms and row.base != base_ms:
                    base = self._rows.at(table, row.base)
                    base_ms = row.base
                    vms = None if base is None else vms_in(base)
                yield average_in(row, vms, is_practice=self.origin.is_practice)

    def _table_for(self, from_ms: int, to_ms: int, max_rows: int) -> RowKind:
        """Return the table whose resolution suits a graph of this span."""
        span_ms = min(to_ms, self.last_ms) - max(from_ms, self.first_ms)
        if span_ms >= max_rows * HOUR_MS:
            return RowKind.HOUR
        is_long = span_ms > _MAX_DETAILED_GRAPH_MS or span_ms >= max_rows * STEP_MS[RowKind.FIVE_MINUTES]
        return RowKind.FIVE_MINUTES if is_long else RowKind.READING

    def _replays(self, table: RowKind, from_ms: int, to_ms: int, *, with_vms: bool = True) -> Iterator[ReadingDecoder]:
        """Yield a replay each time it has reached a reading in the span. It's the same one until the next base."""
        first = self._rows.first(table, from_ms)
        if first is None or first.key > to_ms:
            return
        replay: ReadingDecoder | None = None
        for row in self._rows.rows(table, first.base, to_ms):
            try:
                if row.base == row.key:
                    replay = ReadingDecoder(row, with_vms=with_vms)
                elif replay is not None and replay.base_ms == row.base:
                    replay.apply(row)
                    self._rows.is_damaged |= replay.has_missed_rows
                else:
                    raise ValueError("its base is missing")
            except MALFORMED:
                replay = None
                self._rows.is_damaged = True
            if replay is not None and row.key >= from_ms:
                yield replay

    def _full_reading(self, row: Row) -> FullReading | None:
        base = row if row.base == row.key else self._rows.at(RowKind.FULL_READING, row.base)
        if base is not None:
            with contextlib.suppress(*MALFORMED):
                return full_reading_in(row, base)
        self._rows.is_damaged = True
        return None

    def _read_origin(self) -> ReadingOrigin:
        if (row := self._rows.first(RowKind.ORIGIN)) is not None:
            with contextlib.suppress(*MALFORMED):
                return msgspec.msgpack.decode(row.payload, type=ReadingOrigin)
        self._rows.is_damaged = True
        for table in (RowKind.DAILY_READING, RowKind.READING):
            for replay in self._replays(table, -NO_LIMIT, NO_LIMIT, with_vms=False):
                if replay.origin is not None:
                    return replay.origin
        raise RecordingError(f"{self.path.name} is so damaged that its cluster can't be told. Copy it again.")

    @contextlib.contextmanager
    def _skipping_damage(self) -> Iterator[None]:
        try:
            yield
        except MALFORMED:
            self._rows.is_damaged = True
