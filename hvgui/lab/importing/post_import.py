"""What every imported cluster gets after it has been read: calibration on its past, and a first look at its health."""

from collections.abc import Iterable
from datetime import datetime, timedelta

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.past_migrations import PastMigrations
from hvgui.cluster.rules.vms.memory_surplus import with_lasting_surplus
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.comparing.summary import with_findings
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.lab.health.check import with_health
from hvgui.lab.importing.calibration import calibrated
from hvgui.lab.importing.earlier_processors import with_earlier_processors
from hvgui.lab.importing.resync_fit import with_resync_fit
from hvgui.lab.incidents.imported_logs import with_logged_faults

ABOUT_RECORDING = "recording"
"""The place of the findings that say which moment of a recording was imported, and what is wrong with the file."""
_MARGIN = timedelta(minutes=1)
"""Moments are rounded, and the first migration of a night must not count as one before it."""
_ROUGH_ERROR_SHARE = 0.5
"""Forecasts that can be off by more than this share need a warning."""


def finished(imported: ImportedInventory) -> ImportedInventory:
    """Return the cluster calibrated on its past, with the faults in its logs, and with its health in its reading."""
    imported = fitted_to_past(imported)
    record = with_read_memory(imported.record)
    return replace(imported, record=with_health(with_logged_faults(record)))


def with_read_memory(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster so that its lab doesn't release memory which the real hosts have left to their guests."""
    if not record.profile.delays_balloon:
        return record
    return replace(record, vms=tuple(map(with_lasting_surplus, record.vms)))


def fitted_to_past(imported: ImportedInventory) -> ImportedInventory:
    """Return the cluster calibrated on its past migrations and storage repairs, and with what its VMs' moves show."""
    record = _with_timings_before(with_earlier_processors(imported.record))
    imported = _calibrated(replace(imported, record=record))
    return replace(imported, record=with_resync_fit(imported.record))


def _with_timings_before(record: ClusterRecord) -> ClusterRecord:
    """Store with the last patch night the timings that a calibration on only the migrations before it gives."""
    if not record.readings.nights:
        return record
    *earlier, last = record.readings.nights
    before = tuple(
        past for past in record.past_migrations.migrations if datetime.fromisoformat(past.began) < last.start - _MARGIN
    )
    known = calibrated(replace(record, past_migrations=PastMigrations(before)))
    count = known.past_migrations.calibrated_count
    last = replace(last, timings_before=known.profile.timings, migrations_before=count)
    return replace(record, readings=replace(record.readings, nights=(*earlier, last)))


def _calibrated(imported: ImportedInventory) -> ImportedInventory:
    if not imported.record.past_migrations.migrations:
        return imported
    record = calibrated(imported.record)
    past = record.past_migrations
    level = Level.WARNING if (past.within_share or 0.0) > _ROUGH_ERROR_SHARE else Level.INFORMATION
    assumed = "so what it has today, or usually has at that hour, was assumed"
    sentence = f"{past.summary}. The events don't say how much memory a VM had then, {assumed}."
    if imported.recorded_migrations:
        sentence = f"{past.summary}. The recording has measured {imported.recorded_migrations:,} of them."
    return with_sorted_findings(imported, record, (*imported.findings, Finding(level, "migrations", sentence)))


def with_sorted_findings(
    imported: ImportedInventory, record: ClusterRecord, findings: Iterable[Finding]
) -> ImportedInventory:
    """Return an import with another cluster and other findings, the worst first. The cluster stores them too."""
    worst_first = sorted(findings, key=lambda finding: -finding.severity)
    return replace(imported, record=with_findings(record, worst_first), findings=tuple(worst_first))
