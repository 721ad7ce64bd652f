"""Whether a VM's backup is missed, and which were due last night. Health, reports and lists all ask here."""

from datetime import datetime, time, timedelta
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.watched_past import BackupRhythm
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.rules.vms.protection import RECENT_BACKUP_SECONDS

NIGHT_BEGINS = timedelta(hours=12)
"""A night lasts from noon to noon."""


class LastNight(NamedTuple):
    """The VMs whose backups were due last night, each in one list."""

    done: list[VirtualMachine]
    missed: list[VirtualMachine]
    running: list[VirtualMachine]
    unread: list[VirtualMachine]
    """These usually have backups, so one may have been due."""


def last_backup(cluster: Cluster, vm: VirtualMachine) -> datetime | None:
    """Return when a VM's last backup ended, in the cluster's time. None: that isn't known."""
    age_seconds = vm.protection.backup_age_seconds
    if age_seconds is None or not cluster.collected:
        return None
    return datetime.fromisoformat(cluster.collected) - timedelta(seconds=age_seconds)


def is_backup_current(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the last reading has asked for a VM's backup. A silent node's VMs keep its last answer."""
    is_silent = cluster.nodes[vm.owner].unanswered_since_ns is not None
    is_last_known = any(vm.id in known.vms for known in cluster.gaps.last_known)
    return not is_silent and not is_last_known and gap_of(cluster, Topic.BACKUPS, vm) is None


def backup_rhythm(cluster: Cluster, vm: VirtualMachine) -> BackupRhythm | None:
    """Return the rhythm by which a VM's backup is judged. None: it has none, or its backup wasn't read."""
    past = cluster.readings.watched
    rhythm = None if past is None else past.backups.get(vm.guid.lower())
    return rhythm if rhythm is not None and is_backup_current(cluster, vm) else None


def is_backup_overdue(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM is known to have missed a backup by its rhythm, or else to have had none for a week."""
    rhythm = backup_rhythm(cluster, vm)
    limit_seconds = RECENT_BACKUP_SECONDS if rhythm is None else rhythm.longest_gap_seconds
    return (vm.protection.backup_age_seconds or 0) > limit_seconds and is_backup_current(cluster, vm)


def backups_of_last_night(cluster: Cluster) -> LastNight:
    """Return how the night went that has begun at noon on the day before the reading."""
    night = LastNight([], [], [], [])
    past = cluster.readings.watched
    if past is None or not past.backups or not cluster.collected:
        return night
    read = datetime.fromisoformat(cluster.collected)
    began = datetime.combine(read.date() - timedelta(days=1), time(), read.tzinfo) + NIGHT_BEGINS
    for vm in cluster.vms.values():
        if vm.guid.lower() not in past.backups:
            continue
        rhythm = backup_rhythm(cluster, vm)
        last = last_backup(cluster, vm)
        if rhythm is None or last is None:
            night.unread.append(vm)
        elif is_backup_overdue(cluster, vm):
            if last + timedelta(seconds=rhythm.longest_gap_seconds) >= began:
                night.missed.append(vm)
        elif last >= began:
            night.done.append(vm)
        elif vm.protection.is_backing_up:
            night.running.append(vm)
    return night
