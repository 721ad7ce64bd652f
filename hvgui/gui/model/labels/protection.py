"""The rows of a VM's card Protection: what was read of its replica, its backups and its disk chains."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.protection import Replication, ReplicationRole, ReplicationState
from hvgui.cluster.records.snapshots import CheckpointPurpose, shown
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.protection import age_text, disk_chains, is_lagging, unreplicated_disks
from hvgui.gui.style.translate import tr

_Row = tuple[str, str]
_ROLES = {
    ReplicationRole.PRIMARY: "Primary",
    ReplicationRole.REPLICA: "Replica",
    ReplicationRole.TEST_REPLICA: "Test replica",
    ReplicationRole.EXTENDED_REPLICA: "Extended replica",
}
_STATES = {
    ReplicationState.NOT_STARTED: "Not started",
    ReplicationState.FIRST_COPY: "Making the first copy",
    ReplicationState.REPLICATING: "Replicating",
    ReplicationState.SWITCHING: "Switching over",
    ReplicationState.FAILED_OVER: "Failed over",
    ReplicationState.PAUSED: "Paused",
    ReplicationState.FAILED: "Error",
    ReplicationState.NEEDS_RESYNC: "Resynchronization required",
    ReplicationState.RESYNCING: "Resynchronizing",
}


def protection_rows(vm: VirtualMachine) -> tuple[_Row, ...]:
    """Return a row for each fact that was read. Empty: there is nothing to show."""
    protection = vm.protection
    rows = [] if protection.replication is None else list(_replication_rows(vm, protection.replication))
    if protection.is_unreplicated:
        rows.append((tr("Replication"), tr("Not enabled")))
    if protection.backup_age_seconds is not None:
        rows.append((tr("Last backup"), _before_reading(protection.backup_age_seconds)))
    return (*rows, *_leftover_rows(vm))


def _before_reading(seconds: int) -> str:
    return tr("{age} before the reading", age=age_text(seconds))


def _replication_rows(vm: VirtualMachine, replication: Replication) -> Iterator[_Row]:
    yield tr("Replication"), tr(_ROLES[replication.role])
    if replication.partner:
        is_primary = replication.role is ReplicationRole.PRIMARY
        yield tr("Replica server") if is_primary else tr("Primary server"), replication.partner
    if replication.state is not None:
        yield tr("Replication state"), tr(_STATES[replication.state])
    if replication.health is not None:
        yield tr("Replication health"), tr(replication.health.name.capitalize())
    if replication.age_seconds is not None:
        age = _before_reading(replication.age_seconds)
        yield tr("Last replicated"), tr("Overdue: {age}", age=age) if is_lagging(vm, replication) else age
    if replication.frequency_seconds is not None:
        yield tr("Frequency"), age_text(replication.frequency_seconds)
    if disks := unreplicated_disks(vm):
        yield tr("Not replicated"), ", ".join(disk.name for disk in disks)
    if lacking := [copy.node_name for copy in replication.certificates if not copy.is_present]:
        yield tr("Certificate missing on"), ", ".join(lacking)
    if left := [copy.valid_seconds for copy in replication.certificates if copy.valid_seconds is not None]:
        valid = tr("Valid for {span} after the reading", span=age_text(max(0, min(left))))
        yield tr("Certificate"), valid if min(left) > 0 else tr("Expired")


def _leftover_rows(vm: VirtualMachine) -> Iterator[_Row]:
    purposes = [checkpoint.purpose for checkpoint in shown(vm.snapshots)]
    chains = [chain for _, chain in disk_chains(vm)]
    counts = (
        (tr("Recovery points"), purposes.count(CheckpointPurpose.RECOVERY_POINT)),
        (tr("Backup checkpoints"), purposes.count(CheckpointPurpose.BACKUP)),
        (tr("Unlisted checkpoint files"), sum(chain.unlisted_files for chain in chains)),
    )
    yield from ((caption, f"{count:,}") for caption, count in counts if count)
    if missing := [chain.missing_path for chain in chains if chain.missing_path]:
        yield tr("Missing parent disk"), ", ".join(missing)
    if (age_seconds := vm.protection.failed_checkpoint_age_seconds) is not None:
        yield tr("Checkpoint failed halfway"), _before_reading(age_seconds)
