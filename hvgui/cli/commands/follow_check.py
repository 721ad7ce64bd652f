"""`hvgui follow --check`: checks the connection to a cluster, and prints the result of each query."""

from collections.abc import Iterator

from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, print_json, print_lines, progress
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.real_cluster.checking.practice_check import PracticeFailure, check_practice_cluster
from hvgui.real_cluster.checking.real_check import check_connection
from hvgui.real_cluster.checking.report import ConnectionReport


def run_check(cluster: str | None, *, as_json: bool, is_anonymized: bool, failure: str | None = None) -> int:
    """Check a cluster, or without a name the practice cluster. Raises BadInputError for an invalid name."""
    report = _report(cluster, PracticeFailure(failure) if failure else None)
    if is_anonymized:
        report = report.anonymized()
    if as_json:
        print_json(report.for_programs())
    else:
        print_lines(_lines(report))
    return FAILURE if report.failed else SUCCESS


def _report(cluster: str | None, failure: PracticeFailure | None) -> ConnectionReport:
    with progress("Checking the connection") as bar:

        def show(text: str, done_share: float) -> None:
            bar.reached(done_share, 1.0, text)

        if cluster is None:
            return check_practice_cluster(show, failure)
        try:
            return check_connection(cluster, show)
        except InventoryError as error:
            raise BadInputError(str(error)) from None


def _lines(report: ConnectionReport) -> Iterator[str]:
    width = max(len(check.name) for check in report.checks)
    for node, checks in report.by_node().items():
        yield node
        for check in checks:
            state = "OK" if check.is_ok else "Failed"
            result, *explanations = check.sentences
            yield f"  {state:<6}  {check.name:<{width}}  {check.time_text:>8}  {result}"
            yield from (f"            {sentence}" for sentence in explanations)
        yield ""
    yield report.sentence
