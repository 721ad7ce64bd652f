"""Findings on backups, and on what they leave behind in the chains of disk files. `space.py` merges checkpoints."""

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import CheckpointType, IntegrationService
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.watched_past import BackupRhythm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.knowledge.gaps import open_gaps_on
from hvgui.cluster.rules.vms.backups import backup_rhythm, backups_of_last_night, is_backup_overdue, last_backup
from hvgui.cluster.rules.vms.protection import (
    DAY_SECONDS,
    RECENT_BACKUP_SECONDS,
    age_text,
    is_shared_vhdx,
)
from hvgui.cluster.values.calendar import format_day
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.requests.checks.disks.disk_plan import extension
from hvgui.requests.findings.parts import INFO, WARNING, key_of, of_vm, on_vm, one_if_many
from hvgui.requests.findings.vm_files import damaged_chain, leftover_files
from hvgui.requests.health.report import HealthCard, HealthFinding, HealthFix
from hvgui.requests.health.risks import object_key

_CHECK_ITS_JOB = "Check its job in your backup program, or accept the risk if its replica or its guest is backed up."


def backup_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    """Return the findings on the backups and disk chains of an imported cluster."""
    vms = [vm for vm in cluster.vms.values() if vm.can_run]
    in_use = _vms_in_use(cluster)
    yield from _old_backup_findings(cluster, in_use)
    yield from filter(None, map(damaged_chain, cluster.vms.values()))
    yield from one_if_many(
        (leftover_files(cluster, vm) for vm in vms if not vm.protection.is_fragile),
        "{vms} run on chains of leftover files",
        "The files grow unseen, slow the disks down, and keep them from being expanded.",
        "Find out why the backups don't finish. Then merge the checkpoint files of each VM with Merge-VHD while it is "
        "off. Stop at the VM's own disk, and never merge that into a base image.",
    )
    # A pass-through disk that isn't the cluster's has a finding of its own.
    explained_vms = {vm for gap in open_gaps_on(cluster, (Topic.UNSHARED_DISKS,)) for vm in gap.vms}
    yield from one_if_many(
        (_inconsistent_backup_finding(vm) for vm in in_use if vm.id not in explained_vms),
        "{vms} can't be backed up consistently from the host",
        "Such a backup fails, lacks a disk, or is like one after a crash.",
        "Turn on their integration service for backup, or back them up from inside their guests.",
    )
    yield from one_if_many(
        (_old_format_finding(cluster, vm) for vm in vms),
        "{vms} have differencing disks in the old VHD format",
        "A power failure can damage them.",
        "Merge each disk into its parent, and convert that to VHDX while its VM is off.",
    )


def _vms_in_use(cluster: Cluster) -> list[VirtualMachine]:
    """Return the VMs whose data changes."""
    return [vm for vm in cluster.vms.values() if vm.state.holds_memory]


def _backup_ages(vms: Iterable[VirtualMachine]) -> list[tuple[VirtualMachine, int]]:
    return [(vm, age) for vm in vms if (age := vm.protection.backup_age_seconds) is not None]


def _has_recent_backup(vms: Sequence[VirtualMachine]) -> bool:
    """Return whether any VM has a recent backup. Only then is it known that the backup program tells Hyper-V."""
    return any(age <= RECENT_BACKUP_SECONDS for _, age in _backup_ages(vms))


def _missed_backup_finding(cluster: Cluster, vm: VirtualMachine, rhythm: BackupRhythm) -> HealthFinding:
    days = round(rhythm.common_gap_seconds / DAY_SECONDS)
    consequence = f"It usually gets one {'every day' if days <= 1 else f'every {days} days'}."
    if last := last_backup(cluster, vm):
        consequence += f" The last ended at {last:%H:%M} on {format_day(last.date())}."
    return on_vm("old-backup", vm, WARNING, f"{vm.name} has missed its backup", consequence, _CHECK_ITS_JOB)


def _old_backup_findings(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    """A missed backup and an old one are one kind, because the one becomes the other when its rhythm is forgotten."""
    missed = []
    overdue = []
    for vm, age in _backup_ages(cluster.vms.values()):
        if not is_backup_overdue(cluster, vm):
            continue
        if rhythm := backup_rhythm(cluster, vm):
            missed.append(_missed_backup_finding(cluster, vm, rhythm))
        elif vm.state.holds_memory:
            overdue.append((vm, age))
    if overdue and not missed and not _has_recent_backup(vms):
        yield HealthFinding(
            "no-recent-backup",
            WARNING,
            f"The last backup that Hyper-V knows of is {age_text(min(age for _, age in overdue))} old",
            "Either the backups have stopped, or your backup program doesn't tell Hyper-V.",
            tuple(of_vm(vm) for vm, _ in overdue),
            HealthFix("Check the jobs in your backup program. If they run, accept this risk."),
            Urgency.ON_FAILURE,
            len(overdue),
        )
        return
    consequence = "Other VMs have recent backups. A restore would lose all changes since."
    findings = [
        on_vm("old-backup", vm, WARNING, f"{vm.name}'s last backup is {age_text(age)} old", consequence, _CHECK_ITS_JOB)
        for vm, age in overdue
    ]
    title = "{vms} have had no backup for over a week"
    if missed:
        title = "{vms} have missed their backups"
        consequence = "A restore would lose all changes since their last ones."
    advice = "Check their jobs in your backup program."
    yield from one_if_many([*missed, *findings], title, consequence, advice)


def _inconsistent_backup_finding(vm: VirtualMachine) -> HealthFinding | None:
    title = f"{vm.name} can't be backed up consistently from the host"
    is_off = IntegrationService.BACKUP in vm.services_off
    if is_off or IntegrationService.BACKUP in vm.reported.silent_services:
        if vm.checkpoints is CheckpointType.PRODUCTION_ONLY:
            severity = WARNING
            result = "its production checkpoints fail"
        else:
            severity = INFO
            result = "a backup is like one after a crash"
        state = "is off" if is_off else "didn't answer"
        advice = "Turn on that service." if is_off else "Start that service in the guest."
        consequence = f"Its integration service for backup {state}, so {result}."
        return on_vm("backup-inconsistent", vm, severity, title, consequence, advice)
    if names := [disk.name for disk in vm.disks if disk.kind is DiskKind.PHYSICAL or is_shared_vhdx(disk)]:
        consequence = f"Such a backup fails, or lacks the pass-through or shared disk {list_names(names, 2)}."
        return on_vm("backup-inconsistent", vm, INFO, title, consequence, "Back it up from inside the guest.")
    return None


def _old_format_finding(cluster: Cluster, vm: VirtualMachine) -> HealthFinding | None:
    differencing = (disk for disk in vm.disks if disk.kind is DiskKind.DIFFERENCING)
    names = [disk.name for disk in differencing if disk.path.lower().endswith((".vhd", ".avhd"))]
    if not names or extension(cluster) == "vhd" or vm.protection.is_fragile:
        return None
    title = f"{vm.name} has a differencing disk in the old VHD format"
    consequence = f"A power failure can damage {list_names(names, 2)}."
    advice = "Merge it into its parent, and convert that to VHDX while the VM is off."
    return on_vm("differencing-vhd", vm, WARNING, title, consequence, advice)


def backup_cards(cluster: Cluster) -> tuple[HealthCard, ...]:
    """Return the card on last night's backups, if any were due. None is for a VM whose risk was accepted."""
    night = backups_of_last_night(cluster)
    night = night._replace(missed=[vm for vm in night.missed if not _is_accepted_without_backup(cluster, vm)])
    due_count = len(night.done) + len(night.missed) + len(night.running)
    if not due_count and not night.unread:
        return ()
    answer = "It isn't known which VMs were backed up last night"
    if due_count:
        verb = plural(due_count, "was", "were")
        answer = f"{len(night.done):,} of {count_of(due_count, 'VM')} {verb} backed up last night"
    others = {"Missed": night.missed, "Still running": night.running, "Not read": night.unread}
    detail = ". ".join(f"{state}: {list_names([vm.name for vm in vms])}" for state, vms in others.items() if vms)
    rating = Rating.GOOD
    if night.missed:
        rating = Rating.WARNING
    elif night.running or night.unread:
        rating = Rating.UNKNOWN
    return (HealthCard("backups", "Backups", rating, answer, detail),)


def _is_accepted_without_backup(cluster: Cluster, vm: VirtualMachine) -> bool:
    objects = (object_key(cluster, of_vm(vm)),)
    return cluster.accepted_risks.note_for(key_of("old-backup", vm.name), WARNING.value, objects) is not None


def backup_coverage(cluster: Cluster) -> tuple[list[str], list[str]]:
    """Return what was checked of the backups and disk chains of a cluster, and what wasn't."""
    in_use = _vms_in_use(cluster)
    vms = cluster.vms.values()
    unread = {
        "the disk chains": [vm.name for vm in vms if vm.protection.has_unread_chain],
        "failed checkpoints": [vm.name for vm in vms if vm.protection.has_unread_events],
    }
    if _has_recent_backup(in_use):
        unread["the last backup"] = [vm.name for vm in in_use if vm.protection.backup_age_seconds is None]
        checked = ["the age of backups"]
        not_checked = ["VSS writers, and whether a restore works"]
    else:
        checked = []
        not_checked = ["backups"]
    not_checked += [f"{topic} of {list_names(names)}" for topic, names in unread.items() if names]
    return checked, not_checked
