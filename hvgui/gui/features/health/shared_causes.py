"""Finds the tests of a validation that have trouble for the same reason, such as a node that is down."""

from collections import defaultdict
from collections.abc import Hashable, Iterable
from typing import NamedTuple

from hvgui.cluster.results.validation import GRAVEST_FIRST, ValidationFinding, ValidationResult, Verdict

_MIN_TESTS = 3
_TROUBLE = (Verdict.FAILED, Verdict.WARNING)


class SharedCause(NamedTuple):
    """Tests with one result, and the findings that all of them have. None of them has other trouble."""

    verdict: Verdict
    results: tuple[ValidationResult, ...]
    findings: tuple[ValidationFinding, ...]
    """The gravest first. Tests may word one cause in several ways."""

    @property
    def cause_count(self) -> int:
        """How many different things are wrong, such as two nodes that are down."""
        return len(set(map(_key_of, self.findings)))


def shared_causes(results: Iterable[ValidationResult]) -> list[SharedCause]:
    """Return the causes that many tests share. The one with the most tests comes first."""
    alike: dict[Hashable, list[ValidationResult]] = defaultdict(list)
    for result in results:
        troubles = _troubles_of(result)
        if result.verdict in _TROUBLE and troubles and all(finding.code for finding in troubles):
            causes = frozenset(map(_key_of, troubles))
            alike[result.verdict, causes].append(result)
    largest_first = sorted(alike.values(), key=len, reverse=True)
    return [_cause_of(group) for group in largest_first if len(group) >= _MIN_TESTS]


def own_findings(result: ValidationResult, causes: Iterable[SharedCause]) -> list[ValidationFinding]:
    """Return a test's findings without the shared ones, unless only those explain its result."""
    shared = {finding for cause in causes for finding in cause.findings}
    own = [finding for finding in result.findings if finding not in shared]
    if any(finding.verdict is result.verdict for finding in own):
        return own
    return list(result.findings)


def _key_of(finding: ValidationFinding) -> Hashable:
    return finding.code, finding.about, finding.objects


def _troubles_of(result: ValidationResult) -> list[ValidationFinding]:
    return [finding for finding in result.findings if finding.verdict in _TROUBLE]


def _cause_of(results: list[ValidationResult]) -> SharedCause:
    findings = dict.fromkeys(finding for result in results for finding in _troubles_of(result))
    gravest_first = sorted(findings, key=lambda finding: GRAVEST_FIRST.index(finding.verdict))
    return SharedCause(results[0].verdict, tuple(results), tuple(gravest_first))
