"""Gives Health the past of a real cluster, from its recording or from the logs in its inventory, and its risks.

A report and a followed cluster use the same `PastWatch`. The one fills it from the file, and the other goes on with
each reading.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from datetime import UTC, tzinfo
from pathlib import Path
from typing import Self

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import ClusterAsRead
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.watched_past import BackupRhythm, SpaceRise, WatchedPast
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.inventory_digests import InventoryDigest, digest_of
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.risk_file import load_risks
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS
from hvgui.exchange.recording.state_history import state_history
from hvgui.lab.importing.backup_rhythms import rhythm_of
from hvgui.lab.importing.past_stops import PastStops
from hvgui.lab.importing.space_rises import rises_of

_BACKUP_DAYS = 36
"""Five weeks show a weekly rhythm even with a holiday among them."""
_MIN_BACKUP_DAYS = 9
_MAX_DIGESTED_BYTES = 100 * 2**20
"""A large cluster gets fewer weeks, so that its report and its connection don't wait for them."""
_SHORTEST_DAY_MS = 18 * HOUR_MS
_LONGEST_DAY_MS = 4 * DAY_MS
"""A rise is measured between readings that are this far apart. A report may skip a long weekend."""


class PastWatch:
    """Collects what a cluster's past tells. One thread at a time may use it."""

    def __init__(self) -> None:
        self.stops = PastStops()
        self._backups: dict[str, BackupRhythm] = {}
        self._rises: dict[str, SpaceRise] = {}
        self._backups_by_reading: dict[int, dict[str, int]] = {}
        self._digests: dict[int, InventoryDigest] = {}

    @classmethod
    def of_recording(cls, recording: Recording) -> Self:
        """Return the watch at the end of a recording. Raises RecordingError."""
        watch = cls()
        for changes in state_history(recording, recording.last_ms):
            watch.stops.add_poll(changes)
        watch.stops.add_logs(recording.log_excerpts())
        for step in recording.steps():
            watch.stops.add_step(step)
        watch.read_inventories(recording)
        return watch

    def read_inventories(self, recording: Recording) -> None:
        """Find the backups and rises up to the last full reading. Raises RecordingError."""
        times_ms = recording.full_reading_times(recording.last_ms - _BACKUP_DAYS * DAY_MS)
        if not times_ms:
            return
        self._digests = {time_ms: self._digest(recording, time_ms) for time_ms in _days_apart(times_ms)}
        self._rises = rises_of(list(self._digests.values()))

        size_bytes = len(recording.full_reading_at(times_ms[-1]).inventory)
        day_count = max(_MIN_BACKUP_DAYS, _MAX_DIGESTED_BYTES // max(1, size_bytes))
        # The first reading of each day stays the same as the recording grows, so it's only digested once.
        first_of_days = {time_ms // DAY_MS: time_ms for time_ms in reversed(times_ms)}
        known = self._backups_by_reading
        self._backups_by_reading = {
            time_ms: known[time_ms] if time_ms in known else self._digest(recording, time_ms).backups_ms
            for time_ms in sorted({*first_of_days.values(), times_ms[-1]})[-day_count:]
        }
        self._backups = _rhythms(self._backups_by_reading, recording.clock_history().moment(times_ms[-1]).tzinfo or UTC)

    def _digest(self, recording: Recording, time_ms: int) -> InventoryDigest:
        return self._digests.get(time_ms) or digest_of(recording.full_reading_at(time_ms))

    def past_of(self, vms: Iterable[VirtualMachine], zero_ms: int) -> WatchedPast:
        """Return the past of a cluster with these VMs, whose clock began at `zero_ms`."""
        stops = {}
        backups = {}
        for vm in vms:
            guid = vm.guid.lower()
            if not vm.is_running and (stop := self.stops.open_stop(guid)):
                stops[guid] = stop
            # Programs may skip a VM that is off. So the job that starts it mustn't be blamed for a missed backup.
            if vm.state.holds_memory and guid in self._backups:
                backups[guid] = self._backups[guid]
        return WatchedPast(zero_ms, stops, backups, self._rises)


def with_watched_past(record: ClusterRecord, source: Path) -> ClusterRecord:
    """Return an imported cluster with its past, for a clock that begins now. A recording adds its accepted risks.

    `source` is the file that it was imported from. A made-up cluster has no past. Raises InventoryError.
    """
    reading = record.readings.own
    if reading is None or reading.date is None:
        return record
    if kind_of(source) is not FileKind.RECORDING:
        watch = PastWatch()
        watch.stops.add_logs(record.readings.logs())
        past = watch.past_of(record.vms, round(1000 * reading.date.timestamp()))
        return with_past(without_import_snapshot(record), past)
    try:
        with Recording.open(source) as recording:
            past = PastWatch.of_recording(recording).past_of(record.vms, recording.last_ms)
            risks = load_risks(source, recording.origin.cluster)
    except RecordingError as error:
        raise InventoryError(str(error)) from None
    return with_past(without_import_snapshot(replace(record, accepted_risks=risks)), past)


def with_past(record: ClusterRecord, past: WatchedPast | None) -> ClusterRecord:
    """Return the cluster with another past, or with none."""
    return replace(record, readings=replace(record.readings, watched=past))


def without_import_snapshot(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster without the snapshots of its state and its health findings at the import.

    A lab uses those to point out problems that are only fixed in the lab. Here, they are fixed on the real cluster.
    """
    by_date = tuple(
        replace(reading, packed=replace(reading.details(), health=None, health_objects=None).packed())
        for reading in record.readings.by_date
    )
    return replace(record, readings=replace(record.readings, by_date=by_date, as_read=ClusterAsRead()))


def _days_apart(times_ms: Sequence[int]) -> list[int]:
    """Return the last of these moments, after up to two that are each about a day earlier than the next."""
    chosen = [times_ms[-1]]
    for _ in range(2):
        later_ms = chosen[0]
        earlier = [time_ms for time_ms in times_ms if _SHORTEST_DAY_MS <= later_ms - time_ms <= _LONGEST_DAY_MS]
        if not earlier:
            break
        # The same time of day leaves out what comes and goes each night.
        _, nearest_ms = min((abs(later_ms - DAY_MS - time_ms), time_ms) for time_ms in earlier)
        chosen.insert(0, nearest_ms)
    return chosen


def _rhythms(backups_by_reading: dict[int, dict[str, int]], zone: tzinfo) -> dict[str, BackupRhythm]:
    sightings: dict[str, list[tuple[int, int]]] = defaultdict(list)
    for read_ms, backups_ms in backups_by_reading.items():
        for vm, backup_ms in backups_ms.items():
            sightings[vm].append((read_ms, backup_ms))
    return {vm: rhythm for vm, seen in sightings.items() if (rhythm := rhythm_of(seen, zone))}
