"""Lists the functions that look for findings. Health and the trial of every job both ask them."""

from collections.abc import Callable, Iterable, Sequence
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.rules.health.catalogue import is_looked_for
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.lab.findings.anti_affinity import apart_findings
from hvgui.lab.findings.backups import backup_findings
from hvgui.lab.findings.bad_migrations import with_bad_migrations
from hvgui.lab.findings.capacity import capacity_findings
from hvgui.lab.findings.current_problems import (
    present_findings,
    symptom_keys,
    vms_on_one_connection,
    vms_without_volume,
)
from hvgui.lab.findings.domain_controllers import controller_findings
from hvgui.lab.findings.evidence import Evidence
from hvgui.lab.findings.full_links import full_link_findings
from hvgui.lab.findings.logged_outages import with_lost_nodes
from hvgui.lab.findings.migration_networks import migration_network_findings
from hvgui.lab.findings.peaks import peak_findings, start_findings
from hvgui.lab.findings.pool_findings import pool_findings
from hvgui.lab.findings.replication import replication_findings
from hvgui.lab.findings.settings import setting_findings
from hvgui.lab.findings.space import space_findings
from hvgui.lab.findings.standalone import host_findings
from hvgui.lab.findings.unmovable_vms import bound_vm_findings
from hvgui.lab.findings.votes_and_witness import quorum_findings
from hvgui.requests.findings.faults import open_fault_findings
from hvgui.requests.findings.parts import CRITICAL, vms_of
from hvgui.requests.findings.request_warnings import SHARED_FINDERS
from hvgui.requests.findings.self_hosted_shares import share_findings
from hvgui.requests.health.report import HealthFinding

Finders = dict[str, Callable[[], Iterable[HealthFinding]]]
"""Functions that look for findings, each under one of its kinds: if it has any that hosts have too, one of those."""

_COVERING_KEYS = {
    "full-nodes:memory": "no-reserve",
    "full-nodes:processors": "overload:processors",
    "not-read:quorum": "no-witness",
}
"""For the key of a finding: that of another one with the same cause, which replaces it if both are there."""


def found_by(cluster: Cluster, finders: Finders) -> list[HealthFinding]:
    """Return the findings of those finders whose checks are made in this cluster. The others aren't called."""
    return [finding for kind, find in finders.items() if is_looked_for(cluster, kind) for finding in find()]


def finders_of(evidence: Evidence) -> Finders:
    """Return the finders that need neither a patch night, nor Validate, nor the dates of Capacity."""
    cluster = evidence.cluster
    binding: Finders = {
        "missing-iso": partial(bound_vm_findings, evidence),
        "share-on-node": partial(share_findings, cluster),
    }
    bound = found_by(cluster, binding)
    # VMs that can't fail over for a cause with its own finding aren't counted again as a lack of capacity.
    explained = vms_of(finding for finding in bound if finding.severity is CRITICAL)
    explained |= vms_without_volume(cluster) | vms_on_one_connection(cluster)
    explained |= vms_with(cluster, BadState.SWITCH_UNKNOWN)
    grouped_faults = with_bad_migrations(cluster, open_fault_findings(cluster, are_grouped=True))
    return {
        "node": partial(present_findings, evidence, explained),
        "volume-full": partial(space_findings, evidence),
        "replication": partial(replication_findings, cluster),
        "old-backup": lambda: backup_findings(cluster) if is_imported(cluster) else (),
        "pool": partial(pool_findings, evidence),
        "quorum": partial(quorum_findings, evidence),
        "strict-heartbeats": partial(setting_findings, cluster),
        "no-migration-network": partial(migration_network_findings, cluster),
        "service-stopped": partial(_with_accounts, evidence, grouped_faults),
        **{kinds[0]: partial(find, cluster) for find, kinds in SHARED_FINDERS.items()},
        "missing-iso": lambda: bound,
        "no-reserve": partial(capacity_findings, evidence, explained),
        "peak": partial(peak_findings, evidence),
        "full-link": partial(full_link_findings, cluster),
        "no-space-to-start": partial(start_findings, evidence),
        "no-controller": partial(controller_findings, cluster),
        "together": partial(apart_findings, evidence),
        "stays-off": partial(host_findings, evidence),
    }


def _with_accounts(evidence: Evidence, faults: Iterable[HealthFinding]) -> Iterable[HealthFinding]:
    if not evidence.may_place:  # Reading Windows' logs takes long, and no job changes them.
        return faults
    return (with_lost_nodes(evidence.cluster, finding) for finding in faults)


def without_covered(cluster: Cluster, findings: Sequence[HealthFinding]) -> list[HealthFinding]:
    """Return the findings without those whose cause another one names."""
    keys = {finding.key for finding in findings}
    symptoms = symptom_keys(cluster)
    return [
        finding for finding in findings if _COVERING_KEYS.get(finding.key) not in keys and finding.key not in symptoms
    ]
