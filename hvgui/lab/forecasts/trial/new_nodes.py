"""Validates a cluster that a job has given another node. Microsoft only supports a cluster that passes."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import GraveWarning
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import ValidationFinding, Verdict
from hvgui.lab.forecasts.observed.health_changes import quick_findings
from hvgui.lab.validation.running import ValidationPlan, ValidationProgress, run_tests
from hvgui.lab.validation.shared_findings import findings_of_test

VALIDATION_FAILED = "validation-failed"


def list_new_failures(before: Cluster, after: Cluster, time_ns: int) -> Iterator[GraveWarning]:
    """Yield a warning for each test that fails because of the new nodes. What fails without them too isn't theirs."""
    failures = _find_failures(after, time_ns)
    earlier = _find_failures(before, time_ns) if failures else {}
    for test, findings in failures.items():
        if new := [finding for finding in findings if finding not in earlier.get(test, ())]:
            yield GraveWarning(Rating.BAD, f"Validation would fail. {new[0]}", VALIDATION_FAILED, test)


def _find_failures(cluster: Cluster, time_ns: int) -> dict[str, list[ValidationFinding]]:
    """Return the failed findings by the titles of their tests."""
    of_health = quick_findings(cluster, time_ns).values()
    plan = ValidationPlan(lab_time_ns=time_ns)
    report = run_tests(
        cluster, plan, ValidationProgress(), None, lambda test: findings_of_test(test, lambda: of_health)
    )
    failed = (result for result in report.results if result.verdict is Verdict.FAILED)
    return {test.title: [finding for finding in test.findings if finding.verdict is Verdict.FAILED] for test in failed}
