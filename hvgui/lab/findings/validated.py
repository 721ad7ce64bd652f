"""Turns the results of Validate into findings, for the causes that only Validate looks for."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.severity import HealthSeverity, Urgency
from hvgui.cluster.results.validation import ValidationFinding, Verdict
from hvgui.lab.findings.evidence import Evidence
from hvgui.lab.findings.slow_links import with_cost_of_slow_link
from hvgui.lab.validation.causes import KEYS_OF_CAUSES, SLOW_LINK_CODES, URGENT_CAUSES
from hvgui.lab.validation.running import BY_ID, ValidationPlan, ValidationProgress, run_tests
from hvgui.requests.findings.parts import key_of, of_cluster
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject

_MAX_DETAILS = 20


class _EvidenceProgress(ValidationProgress):
    """Passes the pauses of a validation on to the health check, which may cancel it."""

    def __init__(self, evidence: Evidence) -> None:
        self._evidence = evidence

    def yield_control(self) -> None:
        self._evidence.pause()


def validated_findings(evidence: Evidence, others: Sequence[HealthFinding]) -> Iterator[HealthFinding]:
    """Return a finding for each cause that none of the other findings explains."""
    if not evidence.up:
        return
    explained = {code for finding in others for code in finding.explains}
    plan = ValidationPlan(tuple(BY_ID[test] for test in KEYS_OF_CAUSES))
    for result in run_tests(evidence.cluster, plan, _EvidenceProgress(evidence)).results:
        keys = KEYS_OF_CAUSES[result.id]
        by_key: dict[str, list[ValidationFinding]] = {}
        for trouble in result.findings:
            if trouble.severity and trouble.code in keys and trouble.code not in explained:
                by_key.setdefault(keys[trouble.code], []).append(trouble)
        for key, troubles in by_key.items():
            troubles.sort(key=_worst_first)
            finding = _health_finding(evidence.cluster, key_of("validate", f"{result.id} {key}"), troubles)
            if troubles[0].code in SLOW_LINK_CODES:
                finding = with_cost_of_slow_link(evidence.cluster, finding, troubles)
            explained.update(finding.explains)
            yield finding


def _worst_first(trouble: ValidationFinding) -> tuple[int, bool]:
    return HealthSeverity(trouble.severity).place, trouble.verdict is not Verdict.FAILED


def _health_finding(cluster: Cluster, key: str, troubles: list[ValidationFinding]) -> HealthFinding:
    worst = troubles[0]
    others = len(troubles) - 1
    title = worst.title
    urgency = URGENT_CAUSES.get(worst.code, Urgency.SOMEDAY)
    details = [trouble.sentence for trouble in troubles[:_MAX_DETAILS]]
    if details == [f"{title}. {worst.consequence}"]:
        details = []
    if len(troubles) > _MAX_DETAILS:
        details.append(f"Validate lists {len(troubles) - _MAX_DETAILS:,} more.")
    objects = dict.fromkeys(thing for trouble in troubles for thing in trouble.objects)
    return HealthFinding(
        key,
        HealthSeverity(worst.severity),
        f"{title} (and {others:,} more)" if others else title,
        worst.consequence,
        tuple(HealthObject(thing.kind, thing.name, thing.id) for thing in objects) or (of_cluster(cluster),),
        HealthFix(worst.remedy),
        urgency,
        details=tuple(details),
    )
