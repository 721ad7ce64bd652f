"""What a health check has checked, and what it hasn't. Nothing counts as checked if its facts weren't read."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.rules.health.catalogue import HEALTH_CHECKS, checks_of
from hvgui.cluster.rules.health.check import HealthCheck
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gap_index import is_missed_on_its_own
from hvgui.cluster.rules.knowledge.gaps import gap_phrase, open_gaps
from hvgui.cluster.rules.knowledge.unmodeled_faults import FAULT_TOPICS
from hvgui.cluster.rules.storage.space_runway import space_runway
from hvgui.cluster.rules.storage.storage_access import luns_outside_pool
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.findings.backups import backup_coverage
from hvgui.lab.findings.replication import replication_coverage
from hvgui.lab.findings.standalone import host_coverage
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.health.report import PATCH_NIGHT
from hvgui.requests.verdicts.assessment import FURTHER_LOW_MEMORY

_UNLISTED_TOPICS = (
    *(Topic.DETAILS, Topic.OTHER, *FAULT_TOPICS, Topic.DOMAINS, Topic.SYSTEM_NAMES),
    *(Topic.SYSTEM_DRIVES, Topic.ARCHITECTURES, Topic.INSTALLATION_OPTIONS),
    *(Topic.CHECKPOINT_EVENTS, Topic.DISK_CHAINS, Topic.BACKUPS, Topic.REPLICATION, Topic.REPLICA_CERTIFICATES),
    *(check.reads for check in HEALTH_CHECKS if check.reads),
    *(Topic.WORKGROUPS, Topic.MIGRATION_ENABLED, Topic.GUEST_HEARTBEATS, Topic.CHECKPOINT_TYPES),
)
"""Gaps that another phrase stands for, or on which no finding depends."""
_UNLISTED_UNLESS_FAILED = (
    *(Topic.VM_DEVICES, Topic.INTEGRATION_SERVICES, Topic.MOVE_TYPES, Topic.CHECKPOINTS, Topic.VM_CONDITIONS),
    *(Topic.DYNAMIC_MEMORY, Topic.DISK_TYPES, Topic.ROLE_STATES, Topic.PRIORITIES),
)
"""Details that matter to single jobs, whose answers name them. Here, they would bury what else wasn't asked for."""
_NEVER_CHECKED = "physical switches, cabling, power and storage controllers"
_NEVER_READ_OF_HOST = "group policies, firewalls and drivers"
_NEVER_READ = (
    "group policies, accounts in the directory, RDMA settings and space behind thin LUNs",
    "firewalls, drivers and the other tests of Validate that have no data",
)


def coverage(evidence: HealthEvidence) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the phrases for the report's lists Checked and Not checked, in the order in which they are shown."""
    cluster = evidence.cluster
    gaps = open_gaps(cluster)
    unread_topics = {gap.topic for gap in gaps if not _is_only_of_shares(cluster, gap)}
    checked, unanswered = host_coverage(evidence) if cluster.is_standalone else (_checked_failures(evidence), [])
    if cluster.is_standalone and not source_of(cluster, Topic.NODE_DRIVES).is_known:
        unread_topics.add(Topic.VOLUME_SPACE)  # A host's free space is that of its drives.
    if Topic.SETUP in unread_topics:  # A table only lists VMs.
        unread_topics |= {Topic.QUORUM, Topic.UPDATES, Topic.PROCESSOR_MODELS, Topic.SWITCHES, Topic.ROLES}
    if cluster.gaps.is_recorded and is_missed_on_its_own(cluster, Topic.CHECKPOINTS):
        unread_topics.add(Topic.CHECKPOINTS)
    checks = checks_of(is_standalone=cluster.is_standalone)
    listed = [check for check in checks if check.listed_as and _is_check_applicable(cluster, check.reads)]
    skipped = [check for check in listed if not _has_facts(cluster, check, unread_topics)]
    checked += _check_phrases(cluster, [check for check in listed if check not in skipped])
    if not cluster.is_standalone:
        checked.append("the tests of Validate that take no disk offline")
    if cluster.pool.exists and Topic.POOL not in unread_topics:
        checked.append("the drives and the reserve of the pool")
    done = (FURTHER_LOW_MEMORY,) if evidence.is_complete else ()
    not_checked = unanswered + [phrase for phrase in evidence.assessment.not_checked if phrase not in done]
    listed_gaps = list(filter(_is_listed, gaps))
    not_checked += [gap_phrase(cluster, gap) for gap in listed_gaps]
    if Topic.CHECKPOINTS in unread_topics and all(gap.topic is not Topic.CHECKPOINTS for gap in listed_gaps):
        not_checked.append("checkpoints")
    # The gaps have named what the other checks lack.
    not_checked += _check_phrases(cluster, [check for check in skipped if check.reads])
    protection = [backup_coverage(cluster)]
    if is_imported(cluster):
        protection.append(replication_coverage(cluster))
    for checked_phrases, unchecked_phrases in protection:
        checked += checked_phrases
        not_checked += unchecked_phrases
    not_checked.append(_NEVER_CHECKED)
    if cluster.is_standalone:
        return tuple(checked), tuple(dict.fromkeys([*not_checked, _NEVER_READ_OF_HOST]))
    return _with_phrases_of_cluster(evidence, checked, not_checked, unread_topics)


def _checked_failures(evidence: HealthEvidence) -> list[str]:
    return [] if evidence.node_failure.value == "unknown" else ["the failure of each node"]


def _with_phrases_of_cluster(
    evidence: HealthEvidence, checked: list[str], not_checked: list[str], unread_topics: set[Topic]
) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return both lists, with the phrases at their ends that only a cluster has."""
    cluster = evidence.cluster
    if is_imported(cluster):
        not_checked += _NEVER_READ
    if evidence.night is None:
        not_checked.append(PATCH_NIGHT)
    else:
        checked.append(PATCH_NIGHT)
    undated = [volume.name for volume in cluster.volumes.values() if not _is_growth_known(cluster, volume.id)]
    if undated and len(undated) < len(cluster.volumes):
        not_checked.append(f"how fast {list_names(undated)} {plural(len(undated), 'fills', 'fill')}")
    elif cluster.volumes:
        phrases = not_checked if undated else checked
        phrases.append("how fast volumes fill")
    if Topic.NODE in unread_topics:
        checked = [phrase.replace(" of the nodes", " of the nodes that answered") for phrase in checked]
    return tuple(checked), tuple(dict.fromkeys(not_checked))


def _is_growth_known(cluster: Cluster, volume: VolumeId) -> bool:
    runway = space_runway(cluster, StoragePlace(volume))
    return runway is not None and runway.is_known


def _is_listed(gap: FactGap) -> bool:
    if gap.topic in _UNLISTED_UNLESS_FAILED:
        return gap.cause is not GapCause.NOT_ASKED
    return gap.topic not in _UNLISTED_TOPICS


def _is_only_of_shares(cluster: Cluster, gap: FactGap) -> bool:
    # An inventory can lack the space of a file share, which leaves that of the cluster's own volumes checked.
    is_unasked = gap.topic is Topic.VOLUME_SPACE and gap.cause is GapCause.NOT_ASKED
    return is_unasked and 0 < len(gap.volumes) < len(cluster.volumes)


def _has_facts(cluster: Cluster, check: HealthCheck, unread_topics: set[Topic]) -> bool:
    if check.reads is not None:
        has_any_answered = any(not source_of(cluster, Topic.NODE, node).is_stand_in for node in cluster.nodes.values())
        if not has_any_answered or is_missed_on_its_own(cluster, check.reads):
            return False
    return unread_topics.isdisjoint(check.needs)


def _check_phrases(cluster: Cluster, checks: list[HealthCheck]) -> list[str]:
    phrases = []
    if general := [check.listed_as for check in checks if not check.is_of_nodes]:
        phrases.append(list_names(general, len(general)))
    if of_nodes := [check.listed_as for check in checks if check.is_of_nodes]:
        nodes = cluster.wording("the nodes", on_host="the host")
        phrases.append(f"{list_names(of_nodes, len(of_nodes))} of {nodes}")
    return phrases


def _is_check_applicable(cluster: Cluster, reads: Topic | None) -> bool:
    if reads is None:
        return True
    if not is_imported(cluster):
        return False
    if reads in (Topic.SAN_PATHS, Topic.ISCSI_SESSIONS):
        return bool(luns_outside_pool(cluster))
    if reads is Topic.VOLUME_ACCESS:
        return any(not volume.share for volume in cluster.volumes.values())
    return cluster.has_pool if reads is Topic.HEALTH_FAULTS else True
