"""Notes on each finding which questions it affects, such as failover or quorum, as the catalogue declares."""

import logging
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Question
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.catalogue import check_of
from hvgui.cluster.rules.health.check import HealthCheck
from hvgui.cluster.rules.knowledge.gaps import open_gaps, questions_asked
from hvgui.requests.health.report import HealthFinding

_log = logging.getLogger(__name__)


def with_questions(cluster: Cluster, findings: Iterable[HealthFinding]) -> Iterator[HealthFinding]:
    """Yield the findings with their questions. Those on facts that weren't read have them already."""
    doubted = _doubted_objects(open_gaps(cluster))
    for finding in findings:
        check = check_of(finding.key)
        if check is not None and check.validate is None and finding.severity is HealthSeverity.CRITICAL:
            _log.error("The finding %s is critical, but its entry names no test of Validate", finding.key)
        if check is not None and check.needs_cluster and cluster.is_standalone:
            _log.error("The finding %s needs a cluster, but was looked for on a standalone host", finding.key)
        if check is None and finding.is_gap:
            yield finding
        elif check is None:
            _log.error("The finding %s has no entry in the catalogue", finding.key)
            yield replace(finding, questions=questions_asked(cluster))
        elif check.doubt and not _is_about(finding, doubted.get(check.kinds[0], set())):
            yield finding  # Its VM is off, for example, or its team has a link left.
        else:
            yield replace(finding, questions=_questions_changed(cluster, check))


def _questions_changed(cluster: Cluster, check: HealthCheck) -> tuple[Question, ...]:
    if not cluster.is_standalone:
        return check.changes
    changed = {*check.changes, Question.START} if RequestAction.START in check.endangers else check.changes
    return tuple(question for question in questions_asked(cluster) if question in changed)


def _doubted_objects(gaps: Sequence[FactGap]) -> dict[str, set[tuple[str, int]]]:
    """Return the objects that put a verdict in doubt, as kind and ID, by the kind of the finding about them."""
    by_kind: dict[str, set[tuple[str, int]]] = {}
    for gap in gaps:
        if gap.finding_kind:
            objects = by_kind.setdefault(gap.finding_kind, set())
            objects.update(("node", node) for node in gap.nodes)
            objects.update(("vm", vm) for vm in gap.vms)
            if gap.nodes:
                objects.add(("cluster", 0))
    return by_kind


def _is_about(finding: HealthFinding, objects: set[tuple[str, int]]) -> bool:
    return any((thing.kind, thing.id) in objects for thing in finding.objects)
