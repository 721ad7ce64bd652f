"""Lists and runs the tests of cluster validation, with progress, and saves the last report of each lab."""

import difflib
import hashlib
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

import msgspec
import platformdirs

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.validation import (
    GRAVEST_FIRST,
    Category,
    Listing,
    ValidationFinding,
    ValidationReport,
    ValidationResult,
    Verdict,
)
from hvgui.cluster.rules.versions import platform_title
from hvgui.cluster.values.ids import LunId
from hvgui.engine.state.world import World
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.reports.validation_report import validation_html_pieces
from hvgui.lab.failures.crashes import ClusterState
from hvgui.lab.validation import (
    cluster_configuration,
    inventory,
    network,
    storage,
    storage_spaces_direct,
    system_configuration,
    vms,
)
from hvgui.lab.validation.causes import with_severity
from hvgui.lab.validation.definitions import APPLIES_BY, ValidatedCluster, ValidationTest, failure_finding
from hvgui.lab.validation.required_facts import ANYTHING, BASES, FROM_ASSUMPTION
from hvgui.lab.validation.shared_findings import with_findings_of_health
from hvgui.lab.validation.unknowns import UnknownFact
from hvgui.lab.workers.pacing import wall_time
from hvgui.requests.health.report import HealthFinding
lazy from hvgui.exchange.files.atomic_write import write_text_atomically

MAX_FINDINGS = 200
"""Maximum per test. Further findings are only counted."""

ALL_TESTS: tuple[ValidationTest, ...] = (
    *inventory.TESTS,
    *network.TESTS,
    *storage.DISK_TESTS,
    *storage.SHARED_VOLUME_TESTS,
    *storage_spaces_direct.TESTS,
    *system_configuration.TESTS,
    *cluster_configuration.TESTS,
    *vms.TESTS,
)
"""By category."""

BY_ID = {test.id: test for test in ALL_TESTS}


class ValidationCanceledError(Exception):
    """The validation was canceled."""


class ValidationPlan(msgspec.Struct, frozen=True):
    """The tests to run, and their options."""

    tests: tuple[ValidationTest, ...] = ALL_TESTS
    take_offline: frozenset[LunId] = frozenset()
    """LUNs in use that tests of disks may take offline."""
    is_formed: bool = True
    """False: the servers aren't a cluster yet."""
    lab_time_ns: int = 0


class ValidationProgress:
    """Receives the progress of a validation. It ignores it by default."""

    def begins(self, test: ValidationTest, number: int) -> None:
        """A test has begun. The first one has `number` 0."""

    def ended(self, result: ValidationResult) -> None:
        """A test has finished."""

    def yield_control(self) -> None:
        """Called every few milliseconds, and may wait. Raises ValidationCanceledError to cancel the validation."""


def run_tests(
    cluster: Cluster,
    plan: ValidationPlan,
    progress: ValidationProgress,
    world: World | None = None,
    findings_of_health: Callable[[str], Iterable[HealthFinding]] = lambda _: (),
) -> ValidationReport:
    """Run the tests on a cluster that doesn't change meanwhile. Tests that didn't run are canceled.

    Health runs them for causes of their own. Users get `validate`, which gives each test the findings of Health too.
    """
    subject = ValidatedCluster(
        cluster,
        plan.take_offline,
        is_formed=plan.is_formed,
        state=ClusterState(cluster, plan.lab_time_ns, world),
        yield_control=progress.yield_control,
    )
    started = wall_time()
    began = time.monotonic()
    results: list[ValidationResult] = []
    try:
        for number, test in enumerate(plan.tests):
            progress.yield_control()
            progress.begins(test, number)
            results.append(_run_test(test, subject, findings_of_health))
            progress.ended(results[-1])
    except ValidationCanceledError:
        results.extend(_test_result(test, Verdict.CANCELLED) for test in plan.tests[len(results) :])
    return ValidationReport(
        cluster.name,
        platform_title(cluster),
        tuple(node.name for node in cluster.nodes.values()),
        started,
        time.monotonic() - began,
        plan.lab_time_ns,
        tuple(results),
        is_complete=len(plan.tests) == len(ALL_TESTS),
    )


def _run_test(
    test: ValidationTest, subject: ValidatedCluster, findings_of_health: Callable[[str], Iterable[HealthFinding]]
) -> ValidationResult:
    began = time.monotonic()
    reason = test.needs(subject)
    if not reason and not subject.nodes and subject.cluster.nodes:
        findings: tuple[ValidationFinding, ...] = (
            failure_finding(subject.cluster.name, "No node is up, so nothing could be tested.", "Bring the nodes up."),
        )
    else:
        # A finding of Health counts even if the test has nothing of its own to look at, as with a single node.
        own = [] if reason else [with_severity(subject.cluster, finding) for finding in test.check(subject)]
        findings = tuple(_limited_findings(subject, with_findings_of_health(own, findings_of_health(test.id))))
        if reason and not findings:
            return _inapplicable_result(test, subject, reason)
        findings += _reasons_not_checked(subject, subject.unknown((*BASES.get(test.id, ()), *ANYTHING)))
    listing = test.listing(subject) if test.listing is not None else None
    verdicts = {finding.verdict for finding in findings}
    if any(finding.fails_test for finding in findings):
        verdicts.add(Verdict.FAILED)
    verdict = next((candidate for candidate in GRAVEST_FIRST if candidate in verdicts), Verdict.SUCCESS)
    return _test_result(test, verdict, findings, listing, time.monotonic() - began)


def _inapplicable_result(test: ValidationTest, subject: ValidatedCluster, reason: str) -> ValidationResult:
    if unknown := subject.unknown(APPLIES_BY.get(test.needs, ())):
        return _test_result(test, Verdict.NOT_CHECKED, _reasons_not_checked(subject, unknown))
    note = ValidationFinding(Verdict.NOT_APPLICABLE, subject.cluster.name, reason)
    return _test_result(test, Verdict.NOT_APPLICABLE, (note,))


def _is_assumed(finding: ValidationFinding, subject: ValidatedCluster) -> bool:
    """Return whether the trouble may only come from a value that the import had to assume."""
    return any(fact.concerns(finding.objects) for fact in subject.unknown(FROM_ASSUMPTION.get(finding.code, ())))


def _reasons_not_checked(subject: ValidatedCluster, unknown: Sequence[UnknownFact]) -> tuple[ValidationFinding, ...]:
    """Return a finding for each unknown fact that keeps a test from being checked.

    Facts that should have been read are always listed. Others are left out if an earlier one covers their objects.
    """
    reported: list[UnknownFact] = []
    for fact in sorted(unknown, key=lambda fact: not fact.is_doubt):
        if fact.is_doubt or not any(earlier.includes(fact) for earlier in reported):
            reported.append(fact)
    return tuple(fact.as_finding(subject.cluster) for fact in reported)


def _limited_findings(subject: ValidatedCluster, findings: Iterable[ValidationFinding]) -> Iterator[ValidationFinding]:
    """Return the first findings, plus one that counts the rest and has the most serious of their verdicts."""
    further_count = 0
    worst_verdict = Verdict.SUCCESS
    certain_findings = (finding for finding in findings if not _is_assumed(finding, subject))
    for number, finding in enumerate(certain_findings):
        if number < MAX_FINDINGS:
            yield finding
            continue
        further_count += 1
        verdict = Verdict.FAILED if finding.fails_test else finding.verdict
        worst_verdict = min(worst_verdict, verdict, key=GRAVEST_FIRST.index)
    if further_count:
        text = f"There are {further_count:,} more findings in this test."
        yield ValidationFinding(worst_verdict, subject.cluster.name, text)


def _test_result(
    test: ValidationTest,
    verdict: Verdict,
    findings: tuple[ValidationFinding, ...] = (),
    listing: Listing | None = None,
    seconds: float = 0.0,
) -> ValidationResult:
    return ValidationResult(test.id, test.category, test.title, test.about, verdict, findings, listing, seconds)


# Running beside the window


class PacedProgress(ValidationProgress):
    """Pauses regularly, so that the window stays responsive."""

    def __init__(
        self, is_stopped: Callable[[], bool], work_seconds: float = 0.004, rest_seconds: float = 0.008
    ) -> None:
        self._is_stopped = is_stopped
        self._work_seconds = work_seconds
        self._rest_seconds = rest_seconds
        self._working_since = time.monotonic()

    def yield_control(self) -> None:
        if self._is_stopped():
            raise ValidationCanceledError
        if time.monotonic() - self._working_since >= self._work_seconds:
            time.sleep(self._rest_seconds)
            self._working_since = time.monotonic()


# Selecting tests by name


def chosen_tests(names: Iterable[str]) -> tuple[ValidationTest, ...]:
    """Return the tests with these IDs or categories, such as `network.speed`, `network` or `System Configuration`.

    Raises ValueError for an unknown test, and suggests the most similar one.
    """
    wanted: set[str] = set()
    for name in names:
        test_ids = _test_ids_named(name)
        if not test_ids:
            raise ValueError(f"there is no test or category named '{name[:60]}'; {_hint_for_unknown_name(name)}")
        wanted.update(test_ids)
    return tuple(test for test in ALL_TESTS if test.id in wanted)


def _hint_for_unknown_name(name: str) -> str:
    similar = difflib.get_close_matches(name.lower(), [*BY_ID, *_category_names()], 1)
    if similar:
        return f"did you mean '{similar[0]}'?"
    return f"available categories: {', '.join(_category_names())}."


def _test_ids_named(name: str) -> set[str]:
    key = name.strip().lower()
    return {
        test.id
        for test in ALL_TESTS
        if key in (test.id, test.title.lower(), test.category.name.lower(), test.category.value.lower())
    }


def _category_names() -> list[str]:
    return [category.name.lower() for category in Category]


# Saved reports


def report_path(lab: Path) -> Path:
    """Return the path of a lab's report."""
    path_hash = hashlib.sha256(str(lab.absolute()).encode("utf-8", "surrogateescape")).hexdigest()[:12]
    return platformdirs.user_data_path("hvgui") / "reports" / f"{lab.stem[:60]} {path_hash}.html"


def last_report(lab: Path) -> Path | None:
    """Return the last report of a lab. None: there is none."""
    path = report_path(lab)
    return path if path.is_file() else None


def write_report(
    report: ValidationReport,
    path: Path,
    privacy: Privacy,
    yield_control: Callable[[], None] = lambda: None,
    caveat: str = "",
) -> None:
    """Write the report as HTML, in place of the file at that path. Raises OSError."""
    write_text_atomically(validation_html_pieces(report, caveat), path, privacy, any_file, yield_control)
