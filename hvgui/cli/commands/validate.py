"""`hvgui validate`: validates a cluster."""

from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatchcase

import msgspec

from hvgui.cli.arguments import Options
from hvgui.cli.files import check_output
from hvgui.cli.terminal import (
    FAILURE,
    SUCCESS,
    BadInputError,
    Progress,
    format_table,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.results.validation import ValidationReport, Verdict
from hvgui.cluster.values.ids import LunId
from hvgui.exchange.files.atomic_write import atomic_write
from hvgui.exchange.inventory.powershell_json import InventoryError
from hvgui.exchange.reports.validation_report import validation_html_pieces
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.messages.errors import LabError
from hvgui.lab.validation.definitions import ValidationTest
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan, ValidationProgress, chosen_tests, validate


def run_validate(options: Options) -> int:
    """Run the tests. Returns 1 with `--strict` if one failed. Raises BadInputError."""
    if options.html is not None:
        check_output(options.html, overwrite=options.force)
    try:
        tests = chosen_tests(options.tests) if options.tests else ALL_TESTS
        present = load_cluster(options.validated)
    except (LabError, InventoryError, ValueError) as error:
        raise BadInputError(str(error)) from None
    plan = ValidationPlan(tests, _offline(present.cluster, options.offline), lab_time_ns=present.time_ns)
    with progress(f"Validating {present.cluster.name}") as shown:
        report = validate(present.cluster, plan, _Shown(shown, len(tests)))
    if options.html is not None:
        _write(report, options)
    if options.json:
        print_json({"verdict": report.verdict, "conclusion": report.conclusion, **msgspec.structs.asdict(report)})
    else:
        print_lines(_for_people(report))
    if options.html is not None and not options.json:
        print_line(f"The report was saved as {options.html}.")
    return FAILURE if options.strict and report.counts[Verdict.FAILED] else SUCCESS


class _Shown(ValidationProgress):
    """Shows the progress in the terminal."""

    def __init__(self, shown: Progress, tests: int) -> None:
        self._shown, self._tests = shown, tests

    def begins(self, test: ValidationTest, number: int) -> None:
        self._shown.reached(number, self._tests, test.title)


def _offline(cluster: Cluster, names: list[str]) -> frozenset[LunId]:
    found: set[LunId] = set()
    for name in names:
        meant = [lun.id for lun in cluster.luns.values() if fnmatchcase(lun.name.lower(), name.lower())]
        if not meant:
            there = ", ".join(lun.name for lun in list(cluster.luns.values())[:8]) or "none"
            raise BadInputError(f"the disk '{name[:60]}' to take offline wasn't found; available: {there}.")
        found.update(meant)
    return frozenset(found)


def _write(report: ValidationReport, options: Options) -> None:
    if options.html is None:
        return
    try:
        with atomic_write(options.html) as beside, beside.open("w", encoding="utf-8") as file:
            file.writelines(validation_html_pieces(report))
    except OSError as error:
        raise BadInputError(f"Can't write {options.html}: {(error.strerror or str(error)).lower()}.") from None


def _for_people(report: ValidationReport) -> Iterator[str]:
    rows = [(label(result.category), result.title, label(result.verdict)) for result in report.results]
    yield from format_table(("Category", "Test", "Result"), rows)
    yield ""
    for result in report.results:
        for finding in result.findings:
            if finding.verdict in (Verdict.WARNING, Verdict.FAILED):
                yield f"{label(finding.verdict)}: {result.title}: {finding}"
    yield f"{report.totals}."
    yield report.conclusion
