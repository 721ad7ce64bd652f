"""Gives Health the past of a real cluster, from its recording or from the logs in its inventory, and its risks.

A report and a followed cluster use the same `PastWatch`. The one fills it from the file, and the other goes on with
each reading.
"""

from collections.abc import Iterable, Sequence
from datetime import UTC
from pathlib import Path
from typing import Self

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.past_readings import ClusterAsRead
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.watched_past import SpaceRise, WatchedPast
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.inventory_digests import InventoryDigest, VmBackup, digest_of
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.risk_file import load_risks
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS
from hvgui.exchange.recording.state_history import state_history
from hvgui.lab.importing.past_backups import LEARNING_DAYS, BackupReading, PastBackups, past_backups
from hvgui.lab.importing.past_stops import PastStops
from hvgui.lab.importing.space_rises import rises_of

_MIN_BACKUP_DAYS = 9
_MAX_DIGESTED_BYTES = 100 * 2**20
"""A large cluster gets fewer weeks, so that its report and its connection don't wait for them."""
_OLD_READINGS_APART_MS = 28 * DAY_MS
"""Older readings only have to show that a VM once had backups."""
_SHORTEST_DAY_MS = 18 * HOUR_MS
_LONGEST_DAY_MS = 4 * DAY_MS
"""A rise is measured between readings that are this far apart. A report may skip a long weekend."""
_DAYS_OF_A_RISE = 4
"""Two, and a weekend."""


class PastWatch:
    """Collects what a cluster's past tells. One thread at a time may use it."""

    def __init__(self) -> None:
        self.stops = PastStops()
        self._backups = PastBackups({}, {})
        self._rises: dict[str, SpaceRise] = {}
        self._backups_by_reading: dict[int, dict[str, VmBackup]] = {}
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
        times_ms = recording.full_reading_times(0)
        if not times_ms:
            return
        self._digests = {time_ms: self._digest(recording, time_ms) for time_ms in _days_apart(times_ms)}
        moment = recording.clock_history().moment
        self._rises = rises_of(list(self._digests.values()), moment(times_ms[-1]).tzinfo or UTC)

        size_bytes = len(recording.full_reading_at(times_ms[-1]).inventory)
        day_count = min(LEARNING_DAYS, max(_MIN_BACKUP_DAYS, _MAX_DIGESTED_BYTES // max(1, size_bytes)))
        chosen_ms = {*_first_of_each(times_ms, DAY_MS)[-day_count:], *_first_of_each(times_ms, _OLD_READINGS_APART_MS)}
        known = self._backups_by_reading
        self._backups_by_reading = {
            time_ms: known[time_ms] if time_ms in known else self._digest(recording, time_ms).backups
            for time_ms in sorted({*chosen_ms, times_ms[-1]})
        }
        readings = [BackupReading(moment(time_ms), vms) for time_ms, vms in self._backups_by_reading.items()]
        self._backups = past_backups(readings)

    def _digest(self, recording: Recording, time_ms: int) -> InventoryDigest:
        return self._digests.get(time_ms) or digest_of(recording.full_reading_at(time_ms))

    def past_of(self, vms: Iterable[VirtualMachine], zero_ms: int, now_ms: int) -> WatchedPast:
        """Return the past of a cluster with these VMs, whose clock began at `zero_ms`."""
        stops = {}
        backups = {}
        for vm in vms:
            guid = vm.guid.lower()
            if not vm.is_running and (stop := self.stops.open_stop(guid)):
                stops[guid] = stop
            # Programs may skip a VM that is off, unless it's off every night. So the job that starts it mustn't be
            # blamed for a missed backup.
            is_asleep = guid in stops and stops[guid].usual_ms > 0 and not stops[guid].is_overdue(now_ms)
            if (vm.state.holds_memory or is_asleep) and guid in self._backups.rhythms:
                backups[guid] = self._backups.rhythms[guid]
        return WatchedPast(zero_ms, stops, backups, self._rises)

    def with_forgotten_backups(self, record: ClusterRecord) -> ClusterRecord:
        """Return a cluster in which a VM whose backup time has become empty has the last one that was read."""
        ages_seconds = self._backups.forgotten_ages_seconds
        # After a query that has failed, an empty time says nothing.
        if not ages_seconds or any(gap.topic is Topic.BACKUPS for gap in record.gaps.gaps):
            return record
        vms = list(record.vms)
        for row, vm in enumerate(vms):
            age_seconds = ages_seconds.get(vm.guid.lower())
            if age_seconds is not None and vm.protection.backup_age_seconds is None:
                vms[row] = replace(vm, protection=replace(vm.protection, backup_age_seconds=age_seconds))
        return replace(record, vms=tuple(vms))

    def added_to(self, record: ClusterRecord, zero_ms: int, now_ms: int) -> ClusterRecord:
        """Return a cluster with all that its past tells."""
        return with_past(self.with_forgotten_backups(record), self.past_of(record.vms, zero_ms, now_ms))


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
        read_ms = round(1000 * reading.date.timestamp())
        return watch.added_to(without_import_snapshot(record), read_ms, read_ms)
    try:
        with Recording.open(source) as recording:
            record = PastWatch.of_recording(recording).added_to(record, recording.last_ms, recording.last_ms)
            risks = load_risks(source, recording.origin.cluster)
    except RecordingError as error:
        raise InventoryError(str(error)) from None
    return without_import_snapshot(replace(record, accepted_risks=risks))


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
    """Return the last of these moments, after up to four that are each about a day earlier than the next."""
    chosen = [times_ms[-1]]
    for _ in range(_DAYS_OF_A_RISE):
        later_ms = chosen[0]
        earlier = [time_ms for time_ms in times_ms if _SHORTEST_DAY_MS <= later_ms - time_ms <= _LONGEST_DAY_MS]
        if not earlier:
            break
        # The same time of day leaves out what comes and goes each night.
        _, nearest_ms = min((abs(later_ms - DAY_MS - time_ms), time_ms) for time_ms in earlier)
        chosen.insert(0, nearest_ms)
    return chosen


def _first_of_each(times_ms: Sequence[int], span_ms: int) -> list[int]:
    """Return the first moment in each span. It stays the same as the recording grows, so it's only digested once."""
    return sorted({time_ms // span_ms: time_ms for time_ms in reversed(times_ms)}.values())
