"""Runs the tests of a validation, with progress. It can be canceled."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId
from hvgui.cluster.validation import (
    GRAVEST_FIRST,
    Listing,
    ValidationFinding,
    ValidationReport,
    ValidationResult,
    Verdict,
)
from hvgui.lab.file.wall_time import wall_time
from hvgui.lab.validation.all_tests import ALL_TESTS
from hvgui.lab.validation.subject import Subject, failed
from hvgui.lab.validation.table import ValidationTest

MOST_FINDINGS = 200
"""Maximum per test. Further findings are only counted."""


class ValidationCalledOffError(Exception):
    """The validation was canceled."""


class Plan(msgspec.Struct, frozen=True):
    """The tests to run, and their options."""

    tests: tuple[ValidationTest, ...] = ALL_TESTS
    take_offline: frozenset[LunId] = frozenset()
    """LUNs in use that tests of disks may take offline."""
    is_formed: bool = True
    """False: the servers aren't a cluster yet."""
    lab_time_ns: int = 0


class Watcher:
    """Receives the progress of a validation. It ignores it by default."""

    def begins(self, test: ValidationTest, number: int) -> None:
        """A test has begun. The first one has `number` 0."""

    def ended(self, result: ValidationResult) -> None:
        """A test has finished."""

    def breathe(self) -> None:
        """Called every few milliseconds, and may wait. Raises ValidationCalledOffError to cancel the validation."""


def validate(cluster: Cluster, plan: Plan, watcher: Watcher | None = None) -> ValidationReport:
    """Run the tests on a cluster that doesn't change meanwhile. Tests that didn't run are canceled."""
    watching = watcher or Watcher()
    subject = Subject(cluster, plan.take_offline, is_formed=plan.is_formed, breathe=watching.breathe)
    started, began = wall_time(), time.monotonic()
    results: list[ValidationResult] = []
    try:
        for number, test in enumerate(plan.tests):
            watching.breathe()
            watching.begins(test, number)
            results.append(_run(test, subject))
            watching.ended(results[-1])
    except ValidationCalledOffError:
        results.extend(_result(test, Verdict.CANCELLED) for test in plan.tests[len(results) :])
    return ValidationReport(
        cluster.name,
        cluster.profile.title,
        tuple(node.name for node in cluster.nodes.values()),
        started,
        time.monotonic() - began,
        plan.lab_time_ns,
        tuple(results),
        is_complete=len(plan.tests) == len(ALL_TESTS),
    )


def _run(test: ValidationTest, subject: Subject) -> ValidationResult:
    began = time.monotonic()
    reason = test.needs(subject)
    if reason:
        note = ValidationFinding(Verdict.NOT_APPLICABLE, subject.cluster.name, reason)
        return _result(test, Verdict.NOT_APPLICABLE, (note,))
    if not subject.nodes and subject.cluster.nodes:
        findings: tuple[ValidationFinding, ...] = (
            failed(subject.cluster.name, "No node is up, so nothing could be tested.", "Bring the nodes up."),
        )
    else:
        findings = tuple(_bounded(test, subject))
    listing = test.listing(subject) if test.listing is not None else None
    found = {finding.verdict for finding in findings}
    verdict = next((one for one in GRAVEST_FIRST if one in found), Verdict.SUCCESS)
    return _result(test, verdict, findings, listing, time.monotonic() - began)


def _bounded(test: ValidationTest, subject: Subject) -> Iterator[ValidationFinding]:
    """Return the first findings, plus one that counts the rest and has the most serious of their verdicts."""
    beyond, worst = 0, Verdict.SUCCESS
    for number, finding in enumerate(test.check(subject)):
        if number < MOST_FINDINGS:
            yield finding
            continue
        beyond += 1
        worst = min(worst, finding.verdict, key=GRAVEST_FIRST.index)
    if beyond:
        yield ValidationFinding(worst, subject.cluster.name, f"There are {beyond:,} more findings in this test.")


def _result(
    test: ValidationTest,
    verdict: Verdict,
    findings: tuple[ValidationFinding, ...] = (),
    listing: Listing | None = None,
    seconds: float = 0.0,
) -> ValidationResult:
    return ValidationResult(test.id, test.category, test.title, test.about, verdict, findings, listing, seconds)


class Paced(Watcher):
    """Pauses regularly, so that the window stays responsive."""

    def __init__(
        self, is_stopped: Callable[[], bool], work_seconds: float = 0.004, rest_seconds: float = 0.008
    ) -> None:
        self._is_stopped = is_stopped
        self._work_seconds, self._rest_seconds = work_seconds, rest_seconds
        self._since = time.monotonic()

    def breathe(self) -> None:
        if self._is_stopped():
            raise ValidationCalledOffError
        if time.monotonic() - self._since >= self._work_seconds:
            time.sleep(self._rest_seconds)
            self._since = time.monotonic()
