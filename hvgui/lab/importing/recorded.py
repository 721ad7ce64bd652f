"""Imports the full readings of a followed cluster, with the history and the migrations that its recording adds."""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from functools import reduce
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.joined_logs import packed_excerpts
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.past_migrations import PastMigration
from hvgui.cluster.records.past_nights import merged_nights
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.watched_night_times import as_past_night
from hvgui.cluster.rules.measurements.timed_jobs import with_timed_jobs
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.gaps_and_faults.stopped_vm_causes import with_causes
from hvgui.exchange.inventory.history.past_migrations import MAX_MIGRATIONS
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.merging.merge import lacks_node, merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.events import MEMBERSHIP_CHANGES, JobOutcome, SeenChange
from hvgui.exchange.recording.live_readings import FullReading, LightReading
from hvgui.exchange.recording.performance_history import recorded_series
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.rows import RowKind
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS
from hvgui.exchange.recording.step_records import StepEnd
from hvgui.lab.importing.highest_demands import note_recorded_peaks
from hvgui.lab.importing.measured_copies import with_measured_copies
from hvgui.lab.importing.ongoing_failure import with_running_timers
from hvgui.lab.importing.post_import import ABOUT_RECORDING, fitted_to_past, with_sorted_findings
from hvgui.lab.importing.present_state import with_reading
from hvgui.lab.incidents.imported_logs import with_logged_faults

_SAME_MIGRATION_SECONDS = 60.0
"""By how much the clocks of a node and of the computer that has recorded may differ."""
MAX_MEASURED_MIGRATIONS = 200
"""Only this many of the newest are calibrated on. More would hardly change the fit, but delay each past moment."""
_MAX_EARLIER_READINGS = 30
_MAX_HAPPENINGS = 100 * MAX_MEASURED_MIGRATIONS


def import_full_reading(full: FullReading, recording: Recording | None = None) -> ImportedInventory:
    """Return the cluster of a full reading as `import_inventory` would, with what was recorded until then.

    Its reading has no first look at its health, which only a lab needs. Raises InventoryError or RecordingError.
    """
    imported = fitted_to_past(_read_full_reading(full, recording, full.time_ms))
    return replace(imported, record=with_logged_faults(imported.record))


def read_recording(path: Path) -> ImportedInventory:
    """Return the cluster at the last moment of a recording, as `read_inventory` would. Raises InventoryError."""
    try:
        with Recording.open(path) as recording:
            last_ms = recording.last_ms
            full = recording.full_reading_at(last_ms)
            reading = recording.reading_at(last_ms)
            imported = _read_full_reading(with_earlier_nodes(full, recording), recording, last_ms)
            record = with_recorded_logs(imported.record, recording.recent_log_excerpts(), recording.clock_history())
            if reading is not None:
                happenings = recording.happenings(full.time_ms, last_ms)
                changes = (happening for happening in happenings if isinstance(happening, SeenChange))
                is_pool_stale = any(seen.change in MEMBERSHIP_CHANGES for seen in changes)
                record = _at_reading(record, reading, is_pool_stale=is_pool_stale)
                last_ms = reading.time_ms
            record = note_recorded_peaks(record, recording.samples(RowKind.READING, last_ms - HOUR_MS, last_ms))
            if recording.origin.is_practice:
                record = replace(record, name=f"{record.name} (simulated)")
            findings = (*_recording_findings(recording, last_ms), *imported.findings)
    except RecordingError as error:
        raise InventoryError(str(error)) from None
    return with_sorted_findings(imported, record, findings)


def with_recorded_logs(record: ClusterRecord, excerpts: Sequence[LogExcerpt], clocks: ClockHistory) -> ClusterRecord:
    """Return the cluster with a recording's logs. A lab compares the nodes' clocks with the computer's."""
    if not excerpts:
        return record
    moved = [excerpt.for_reader_ahead_by(clocks.latest.ahead_ms) for excerpt in excerpts]
    return replace(record, readings=replace(record.readings, packed_logs=packed_excerpts(moved)))


def _at_reading(record: ClusterRecord, reading: LightReading, *, is_pool_stale: bool) -> ClusterRecord:
    def in_ns(time_ms: int) -> int:
        return (time_ms - reading.time_ms) * 1_000_000

    record = with_reading(record, reading, in_ns=in_ns, is_pool_stale=is_pool_stale)
    return with_causes(with_running_timers(_without_drains(record), 0))


def with_earlier_nodes(full: FullReading, recording: Recording) -> FullReading:
    """Return a full reading with the nodes that it lacks taken from earlier ones."""
    inventories = [full.inventory]
    earliest = full
    while lacks_node(earliest.inventory):
        earlier = recording.full_reading_at(earliest.time_ms - 1)
        if earlier.time_ms >= earliest.time_ms or len(inventories) > _MAX_EARLIER_READINGS:
            break
        earliest = earlier
        inventories.append(earlier.inventory)
    return replace(full, inventory=reduce(merged_inventory, reversed(inventories)))


def _read_full_reading(full: FullReading, recording: Recording | None, until_ms: int) -> ImportedInventory:
    if recording is None:
        return read_inventory(Path("The full reading"), content=full.inventory)
    content = recording.with_past(full).inventory
    history = recorded_series(recording, until_ms)
    imported = read_inventory(recording.path, content=content, recorded=history)
    happenings = recording.happenings(0, until_ms, newest=_MAX_HAPPENINGS)
    jobs = [happening for happening in happenings if isinstance(happening, JobOutcome)]
    record = with_measured_copies(with_measured_migrations(imported.record, jobs, recording.clock_history()), jobs)
    ends = (step for step in recording.steps() if isinstance(step, StepEnd) and step.time_ms <= until_ms)
    record = with_timed_jobs(record, (end.timed_job for end in ends if end.timed_job is not None))
    record = _with_watched_nights(record, recording, until_ms)
    # Decoding all polls of a day would take too long.
    record = note_recorded_peaks(record, recording.samples(RowKind.FIVE_MINUTES, until_ms - DAY_MS, until_ms))
    measured = set(record.past_migrations.migrations).difference(imported.record.past_migrations.migrations)
    return replace(imported, record=record, recorded_migrations=len(measured))


def _with_watched_nights(record: ClusterRecord, recording: Recording, until_ms: int) -> ClusterRecord:
    """Return the cluster with the patch nights that hvgui has watched, beside those of the event logs."""
    ended = [night for night in recording.nights() if night.end is not None and night.end.time_ms <= until_ms]
    if not ended:
        return record
    moment = recording.clock_history().moment
    watched = filter(None, (as_past_night(night, moment) for night in ended))
    nights = merged_nights((*watched, *record.readings.nights))
    return replace(record, readings=replace(record.readings, nights=nights))


def has_migrated(job: JobOutcome) -> bool:
    """Return whether a job is a live migration that was seen from start to end."""
    return (job.kind, job.state) == (TaskKind.LIVE_MIGRATION, TaskState.SUCCEEDED) and job.time_ms > job.started_ms


def with_measured_migrations(record: ClusterRecord, jobs: Iterable[JobOutcome], clocks: ClockHistory) -> ClusterRecord:
    """Return the cluster with those of the live migrations that it lacks, or else itself. Calibrate it next."""
    known = record.past_migrations
    measured = tuple(_measured_migrations(record, jobs, clocks))
    if not measured:
        return record
    migrations = sorted((*known.migrations, *measured), key=lambda past: datetime.fromisoformat(past.began))
    return replace(record, past_migrations=replace(known, migrations=tuple(migrations[-MAX_MIGRATIONS:])))


def _measured_migrations(
    record: ClusterRecord, jobs: Iterable[JobOutcome], clocks: ClockHistory
) -> Iterator[PastMigration]:
    vms = {vm.guid.lower(): vm for vm in record.vms}
    nodes = {node.name.casefold(): node.id for node in record.nodes}
    known: dict[int, list[PastMigration]] = {}
    for past in record.past_migrations.migrations:
        known.setdefault(past.vm, []).append(past)
    for job in deque(filter(has_migrated, jobs), MAX_MEASURED_MIGRATIONS):
        vm = vms.get(job.vm)
        began = clocks.moment(job.started_ms)
        if vm is None:
            continue
        # A VM that moves on at once does so from another node.
        alike = (past for past in known.get(vm.id, ()) if past.source in (None, nodes.get(job.node.casefold())))
        others = (datetime.fromisoformat(past.began) for past in alike)
        if all(abs((began - other).total_seconds()) > _SAME_MIGRATION_SECONDS for other in others):
            yield PastMigration(
                began.isoformat(timespec="seconds"),
                vm.id,
                (job.time_ms - job.started_ms) / 1000,
                job.memory_bytes or vm.memory_bytes,
                nodes.get(job.node.casefold()),
                nodes.get(job.target.casefold()),
                job.blackout_seconds,
                job.at_once,
            )


def _without_drains(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster without running drains, because a lab doesn't continue work that was in progress."""
    nodes = list(record.nodes)
    for index, node in enumerate(nodes):
        if node.drain is DrainState.IN_PROGRESS:
            nodes[index] = replace(node, drain=DrainState.NONE)
    return replace(record, nodes=tuple(nodes))


def _recording_findings(recording: Recording, last_ms: int) -> Iterator[Finding]:
    cluster = "the practice cluster, which is simulated," if recording.origin.is_practice else "the cluster"
    moment = f"{recording.clock_history().moment(last_ms):%Y-%m-%d %H:%M}"
    sentence = f"This is {cluster} as it was at {moment}, the last moment of {recording.path.name}."
    yield Finding(Level.INFORMATION, ABOUT_RECORDING, sentence)
    if about_loads := recording.about_old_loads:
        yield Finding(Level.INFORMATION, ABOUT_RECORDING, about_loads)
    if recording.notice:
        yield Finding(Level.WARNING, ABOUT_RECORDING, recording.notice)
