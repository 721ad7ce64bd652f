"""Tells Capacity which obstacles to a failover the user has accepted as risks in Health."""

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.capacity import AcceptedCauses, CapacityQuestion
from hvgui.cluster.results.severity import Urgency
from hvgui.requests.findings.parts import CRITICAL, vms_of
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.health.risks import accepted_note
lazy from hvgui.lab.health.check import findings_of
lazy from hvgui.lab.health.evidence import HealthEvidence


def with_accepted_causes(
    cluster: Cluster, time_ns: int, question: CapacityQuestion, pause: Callable[[], None] = lambda: None
) -> CapacityQuestion:
    """Return Capacity's question with the VMs whose failover problems are accepted, and have no other open cause."""
    if not cluster.accepted_risks.risks:
        return replace(question, accepted=AcceptedCauses())
    evidence = HealthEvidence(cluster, time_ns, pause=pause)
    accepted = []
    still_open = []
    for finding in findings_of(evidence):
        if finding.urgency is not Urgency.ON_FAILURE:
            continue
        if accepted_note(cluster, finding) is not None:
            accepted.append(finding)
        elif finding.severity is CRITICAL:
            still_open.append(finding)
    critical = [finding for finding in accepted if finding.severity is CRITICAL]
    # A large VM that only fails over at the cost of others is a mere warning.
    large = [finding for finding in accepted if finding.kind == "vm-too-large"]
    open_for_other_causes = [finding for finding in still_open if finding.kind not in ("vm-too-large", "no-reserve")]
    causes = AcceptedCauses(
        frozenset(vms_of(critical) - vms_of(open_for_other_causes)),
        frozenset(vms_of(large)),
        _concern_whole_cluster(critical) and not _concern_whole_cluster(still_open),
    )
    return replace(question, accepted=causes)


def _concern_whole_cluster(findings: Sequence[HealthFinding]) -> bool:
    return any(thing.kind == "cluster" for finding in findings for thing in finding.objects)
