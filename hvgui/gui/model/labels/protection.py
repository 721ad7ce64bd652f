"""The rows of a VM's card Protection: what was read of its replica, its backups and its disk chains."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.protection import Replication, ReplicationHealth, ReplicationRole, ReplicationState
from hvgui.cluster.records.snapshots import CheckpointPurpose, shown
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.rules.vms.protection import (
    RECENT_BACKUP_SECONDS,
    age_text,
    disk_chains,
    is_lagging,
    unreplicated_disks,
)
from hvgui.cluster.values.names import list_names
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.migration.host_needs import can_unlock_tpm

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
_TONES: dict[ReplicationState | ReplicationHealth, Rating] = {
    ReplicationState.NOT_STARTED: Rating.WARNING,
    ReplicationState.FAILED_OVER: Rating.WARNING,
    ReplicationState.PAUSED: Rating.WARNING,
    ReplicationState.NEEDS_RESYNC: Rating.WARNING,
    ReplicationState.FAILED: Rating.BAD,
    ReplicationHealth.WARNING: Rating.WARNING,
    ReplicationHealth.CRITICAL: Rating.BAD,
}


class TonedText(str):
    """The value of a property that is a problem."""

    __slots__ = ("tone",)
    tone: Tone


def _toned(text: str, tone: Tone = Rating.WARNING) -> TonedText:
    toned = TonedText(text)
    toned.tone = tone
    return toned


def tpm_rows(cluster: Cluster, vm: VirtualMachine) -> tuple[_Row, ...]:
    """Return the row on a VM's virtual TPM, if it has one."""
    gaps = filter(None, (gap_of(cluster, topic, vm) for topic in (Topic.UNMATCHED_TPMS, Topic.VIRTUAL_TPMS)))
    topics = {gap.topic for gap in gaps if gap.cause is GapCause.MISSING}
    members = cluster.member_nodes
    if Topic.UNMATCHED_TPMS in topics:
        value: str = _toned(tr("Enabled, but its own node lacks the certificates"))
    elif not vm.tpm_guardians:
        if Topic.VIRTUAL_TPMS in topics:
            return ((tr("Virtual TPM"), tr("Its guardians weren't read")),)
        return ()
    elif lacking := [node.name for node in members if not can_unlock_tpm(node, vm)]:
        value = _toned(tr("Enabled; no certificates on {nodes}", nodes=list_names(lacking)))
    elif any(node.tpm_certificates is None for node in members):
        value = tr("Enabled")
    else:
        value = tr("Enabled; all nodes have its certificates")
    return ((tr("Virtual TPM"), value),)


def protection_rows(vm: VirtualMachine) -> tuple[_Row, ...]:
    """Return a row for each fact that was read. Empty: there is nothing to show."""
    protection = vm.protection
    rows: list[_Row] = []
    if protection.replication is not None:
        rows += _replication_rows(vm, protection.replication)
    if protection.is_unreplicated:
        rows.append((tr("Replication"), tr("Not enabled")))
    if protection.backup_age_seconds is not None:
        age = _before_reading(protection.backup_age_seconds)
        if protection.backup_age_seconds > RECENT_BACKUP_SECONDS:
            age = _toned(age)
        rows.append((tr("Last backup"), age))
    return (*rows, *_leftover_rows(vm))


def _before_reading(seconds: int) -> str:
    return tr("{age} before the reading", age=age_text(seconds))


def _replication_rows(vm: VirtualMachine, replication: Replication) -> Iterator[_Row]:
    yield tr("Replication"), tr(_ROLES[replication.role])
    if replication.partner:
        is_primary = replication.role is ReplicationRole.PRIMARY
        yield tr("Replica server") if is_primary else tr("Primary server"), replication.partner
    if replication.state is not None:
        state = tr(_STATES[replication.state])
        tone = _TONES.get(replication.state)
        yield tr("Replication state"), _toned(state, tone) if tone else state
    if replication.health is not None:
        health = tr(replication.health.name.capitalize())
        tone = _TONES.get(replication.health)
        yield tr("Replication health"), _toned(health, tone) if tone else health
    if replication.age_seconds is not None:
        age = _before_reading(replication.age_seconds)
        if is_lagging(vm, replication):
            age = _toned(tr("Overdue: {age}", age=age))
        yield tr("Last replicated"), age
    if replication.frequency_seconds is not None:
        yield tr("Frequency"), age_text(replication.frequency_seconds)
    if disks := unreplicated_disks(vm):
        yield tr("Not replicated"), _toned(", ".join(disk.name for disk in disks))
    if lacking := [copy.node_name for copy in replication.certificates if not copy.is_present]:
        yield tr("Certificate missing on"), _toned(", ".join(lacking))
    if left := [copy.valid_seconds for copy in replication.certificates if copy.valid_seconds is not None]:
        valid = tr("Valid for {span} after the reading", span=age_text(max(0, min(left))))
        yield tr("Certificate"), valid if min(left) > 0 else _toned(tr("Expired"))


def _leftover_rows(vm: VirtualMachine) -> Iterator[_Row]:
    purposes = [checkpoint.purpose for checkpoint in shown(vm.snapshots)]
    chains = [chain for _, chain in disk_chains(vm)]
    counts = (
        (tr("Recovery points"), purposes.count(CheckpointPurpose.RECOVERY_POINT)),
        (tr("Backup checkpoints"), purposes.count(CheckpointPurpose.BACKUP)),
    )
    yield from ((caption, f"{count:,}") for caption, count in counts if count)
    if unlisted := sum(chain.unlisted_files for chain in chains):
        yield tr("Unlisted checkpoint files"), _toned(f"{unlisted:,}")
    if missing := [chain.missing_path for chain in chains if chain.missing_path]:
        yield tr("Missing parent disk"), _toned(", ".join(missing), Rating.BAD)
    if unopened := [file.path for file in vm.protection.unopened_files if file.path not in missing]:
        yield tr("Can't be opened"), _toned(", ".join(unopened))
    if (age_seconds := vm.protection.failed_checkpoint_age_seconds) is not None:
        yield tr("Checkpoint failed halfway"), _toned(_before_reading(age_seconds), Rating.BAD)
