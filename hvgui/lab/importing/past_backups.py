"""Follows the backups of each VM through a recording's full readings, also across a restore."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple

from hvgui.cluster.records.watched_past import BackupRhythm
from hvgui.exchange.recording.inventory_digests import VmBackup
from hvgui.lab.importing.backup_rhythms import BackupSighting, rhythm_of

_LONGEST_RESTORE = timedelta(days=7)
"""A VM that appears later than this with the name of a deleted one is another machine."""
LEARNING_DAYS = 36
"""Five weeks show a weekly rhythm even with a holiday among them."""


class BackupReading(NamedTuple):
    """One full reading."""

    moment: datetime
    """With the cluster's offset at that time."""
    vms: Mapping[str, VmBackup]


class PastBackups(NamedTuple):
    """Both are by the IDs of the last reading's VMs."""

    rhythms: dict[str, BackupRhythm]
    forgotten_ages_seconds: dict[str, int]
    """The age of the last backup of each VM for which Hyper-V had a time, and has none anymore."""


def past_backups(readings: Sequence[BackupReading]) -> PastBackups:
    """Return what the readings tell at the last of them. The oldest comes first."""
    last = readings[-1]
    now = last.moment.replace(tzinfo=None)
    past = PastBackups({}, {})
    for vm, sightings in _sightings_by_vm(readings).items():
        backup = last.vms[vm]
        if backup.time_ms is None:
            past.forgotten_ages_seconds[vm] = max(0, round((now - sightings[-1].backup).total_seconds()))
        recent = [sighting for sighting in sightings if (now - sighting.read).days < LEARNING_DAYS]
        if recent and (rhythm := rhythm_of(recent, now, is_running=backup.is_running)):
            past.rhythms[vm] = rhythm
    return past


def _sightings_by_vm(readings: Sequence[BackupReading]) -> dict[str, list[BackupSighting]]:
    """Return the sightings of the last reading's VMs, each after those of the VMs that it has replaced."""
    heirs = _heirs(readings)
    sightings = defaultdict(list)
    for reading in readings:
        for vm, backup in reading.vms.items():
            if backup.time_ms is not None and vm in heirs:
                ended = datetime.fromtimestamp(backup.time_ms / 1000, reading.moment.tzinfo)
                sighting = BackupSighting(reading.moment.replace(tzinfo=None), ended.replace(tzinfo=None))
                sightings[heirs[vm]].append(sighting)
    return sightings


def _heirs(readings: Sequence[BackupReading]) -> dict[str, str]:
    """Return the present VM that continues each one: itself, or one that has soon got its name, as by a restore."""
    present = readings[-1].vms
    heirs = {vm: vm for vm in present}
    bearers: dict[str, tuple[str, datetime]] = {}
    """For each name: the present VM that it leads to, and the earliest reading of the name so far."""
    later = readings[-1].moment
    for reading in reversed(readings):
        for vm, backup in reading.vms.items():
            heir, since = bearers.get(backup.name, ("", later))
            # Old readings are weeks apart, so what counts is for how long the name was seen to be free.
            if vm not in heirs and heir and since - later <= _LONGEST_RESTORE:
                heirs[vm] = heir
            if vm in heirs:
                bearers[backup.name] = heirs[vm], reading.moment
        later = reading.moment
    return heirs
