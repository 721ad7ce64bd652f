"""Converts statements of the overview and findings of Health to findings of a validation, with the same wording."""

from collections.abc import Callable, Iterable, Sequence

from hvgui.cluster.results.assessment import Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.validation import ValidatedObject, ValidationFinding, Verdict
from hvgui.cluster.rules.health.catalogue import HEALTH_CHECKS, RULE_OF_STATE
from hvgui.lab.validation.unknowns import Examined, examined
from hvgui.requests.findings.parts import severity_of
from hvgui.requests.health.report import HealthFinding

_RULE_OF_KIND = {state.finding_kind: rule for state, rule in RULE_OF_STATE.items()}


def from_statement(
    statement: Statement,
    about: str | Examined,
    of: Iterable[Examined] = (),
    *,
    code: str = "",
    fails_test: bool = False,
) -> ValidationFinding:
    """Return a statement of the assessment as a finding. `code` replaces the statement's own code."""
    if not isinstance(about, str):
        of = (about,)
        about = about.name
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


def with_findings_of_health(
    own: Sequence[ValidationFinding], of_health: Iterable[HealthFinding]
) -> list[ValidationFinding]:
    """Return a test's own findings, after the reported faults and the critical findings that it doesn't have itself."""
    codes = {finding.code for finding in own if finding.severity}
    critical = [finding for finding in own if finding.severity == HealthSeverity.CRITICAL.value]
    critical_objects = {thing for finding in critical for thing in finding.objects}
    added = []
    for finding in of_health:
        if rule := _RULE_OF_KIND.get(finding.kind):
            added.append(from_finding(finding, "reported", fails_test=rule.fails_test))
        elif finding.severity is HealthSeverity.CRITICAL and finding.kind not in codes:
            shown = from_finding(finding, finding.kind)
            # One on the whole cluster has no objects that could tell it from the test's own.
            is_new = critical_objects.isdisjoint(shown.objects) if shown.objects else not critical
            if is_new:
                added.append(shown)
    return [*added, *own]


def findings_of_test(test_id: str, find_all: Callable[[], Iterable[HealthFinding]]) -> list[HealthFinding]:
    """Return those of Health's findings whose entries name a test. They are only looked for if it has any."""
    kinds = {kind for check in HEALTH_CHECKS if check.validate == test_id for kind in check.kinds}
    return [finding for finding in find_all() if finding.kind in kinds] if kinds else []
