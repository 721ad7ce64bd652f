"""All checks of Health, by subject and by the kind of their findings.

From them follow the doubt on a verdict (`gaps.py`, `unmodeled_faults.py`), the questions that a finding names, the
warnings of requests (`requests/findings/request_warnings.py`), the lists Checked and Not checked, and the list in the
guide.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import ReportedFault
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.health import backup, host, migration, nodes, pool, quorum, replica, setup, vms, volumes
from hvgui.cluster.rules.health.check import FaultRule, HealthCheck, volume_of

CHECKS_BY_SUBJECT = {
    "Quorum": quorum.CHECKS,
    "Nodes and the cluster": nodes.CHECKS,
    "VMs that can't start elsewhere": vms.CHECKS,
    "Live migration, drains and networks": migration.CHECKS,
    "Shared volumes and SAN": volumes.CHECKS,
    "Storage Spaces Direct": pool.CHECKS,
    "Checkpoints and backup": backup.CHECKS,
    "Hyper-V Replica": replica.CHECKS,
    "What Validate finds": setup.CHECKS,
    "A standalone host": host.CHECKS,
}
HEALTH_CHECKS = tuple(check for checks in CHECKS_BY_SUBJECT.values() for check in checks)
CHECK_OF_KIND = {kind: check for check in HEALTH_CHECKS for kind in check.kinds}
RULE_OF_STATE = {rule.state: rule for check in HEALTH_CHECKS for rule in check.finds if isinstance(rule, FaultRule)}
_CHECKS_OF_HOSTS = tuple(check for check in HEALTH_CHECKS if not check.needs_cluster)
_KINDS_OF_HOSTS = frozenset(kind for check in _CHECKS_OF_HOSTS for kind in check.kinds)


def checks_of(*, is_standalone: bool) -> tuple[HealthCheck, ...]:
    """Return the checks that are made. This is the one place that leaves out those which need a cluster."""
    return _CHECKS_OF_HOSTS if is_standalone else HEALTH_CHECKS


def is_looked_for(cluster: Cluster, kind: str) -> bool:
    """Return whether one of `checks_of` has findings of this kind."""
    return not cluster.is_standalone or kind in _KINDS_OF_HOSTS


def still_applies(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether the lab still has the objects of a fault, and hasn't removed its cause."""
    if fault.vm is not None and fault.vm not in cluster.vms:
        return False
    rule = RULE_OF_STATE.get(fault.kind)
    if rule is None:
        return True
    if not is_looked_for(cluster, fault.kind.finding_kind):
        return False
    if rule.is_of_volume and volume_of(cluster, fault) is None:
        return False
    return rule.applies(cluster, fault)


def severity_of_fault(cluster: Cluster, fault: ReportedFault) -> HealthSeverity:
    """Return how serious a fault is."""
    rule = RULE_OF_STATE.get(fault.kind)
    severity = HealthSeverity.WARNING if rule is None else rule.severity
    return severity if isinstance(severity, HealthSeverity) else severity(cluster, fault)


def is_harmless(fault: ReportedFault) -> bool:
    """Return whether a fault is too slight to endanger anything yet."""
    return fault.kind in RULE_OF_STATE and RULE_OF_STATE[fault.kind].is_harmless(fault)


def kind_in_table(finding_key: str) -> str:
    """Return the kind under which a finding is listed. Those of Validate are told apart by the test in their key."""
    with_test = finding_key.partition(" ")[0]
    for kind in (finding_key, with_test):
        if kind in CHECK_OF_KIND:
            return kind
    return with_test.partition(":")[0]


def is_lost_redundancy(finding_key: str) -> bool:
    """Return whether a finding only says that less can fail."""
    check = check_of(finding_key)
    return check is not None and not {finding_key, kind_in_table(finding_key)}.isdisjoint(check.redundancy_kinds)


def check_of(finding_key: str) -> HealthCheck | None:
    """Return the check that gives a finding."""
    return CHECK_OF_KIND.get(kind_in_table(finding_key))
