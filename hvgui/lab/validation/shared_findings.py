"""Converts statements of the overview and findings of Health to findings of a validation, with the same wording."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import ValidatedObject, ValidationFinding, Verdict
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, RULE_OF_STATE
from hvgui.cluster.rules.knowledge.gaps import open_faults
from hvgui.lab.validation.definitions import Examined, examined
from hvgui.requests.findings.faults import findings_on
from hvgui.requests.findings.parts import severity_of
from hvgui.requests.health.report import HealthFinding


def from_statement(
    statement: Statement, about: str, of: Iterable[Examined] = (), *, code: str = "", fails_test: bool = False
) -> ValidationFinding:
    """Return a statement of the assessment as a finding. `code` replaces the statement's own code."""
    return ValidationFinding(
        _verdict(statement.rating),
        about,
        statement.sentence,
        statement.remedy,
        code or statement.code,
        examined(of),
        statement.title,
        statement.consequence or statement.sentence,
        fails_test,
        severity_of(statement.rating).value,
    )


def from_finding(finding: HealthFinding, code: str, about: str = "", *, fails_test: bool = False) -> ValidationFinding:
    """Return a finding of Health under Validate's code. By default, it's about its first object."""
    objects = []
    for thing in finding.objects:
        match thing.kind:
            case "node" | "vm" | "volume" | "lun" | "san" | "network":
                objects.append(ValidatedObject(thing.kind, thing.name, thing.id))
            case _:
                pass
    return ValidationFinding(
        _verdict(finding.severity.rating),
        about or finding.objects[0].name,
        finding.sentence,
        finding.fix.advice,
        code,
        tuple(objects),
        finding.title,
        finding.consequence,
        fails_test,
        finding.severity.value,
    )


def _verdict(rating: Rating) -> Verdict:
    return Verdict.FAILED if rating is Rating.BAD else Verdict.WARNING


def reported_state_findings(cluster: Cluster, test_id: str) -> Iterator[ValidationFinding]:
    """Yield the findings on the faults that a real cluster has reported, and whose entries name this test."""
    rules = {
        kind.finding_kind: rule
        for kind, rule in RULE_OF_STATE.items()
        if CHECK_OF_KIND[kind.finding_kind].validate == test_id
    }
    if not rules:
        return
    faults = (fault for fault in open_faults(cluster) if fault.kind.finding_kind in rules)
    for finding in findings_on(cluster, faults):
        yield from_finding(finding, "reported", fails_test=rules[finding.kind].fails_test)
