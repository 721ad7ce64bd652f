"""`hvgui validate`: validates a cluster."""

import argparse
import textwrap
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import Path

import msgspec

from hvgui.cli.caveat import caveat_lines
from hvgui.cli.files import check_outputs, write_report
from hvgui.cli.terminal import (
    EXIT_CODES,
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
from hvgui.cluster.values.names import list_names
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.reports.validation_report import validation_html_pieces
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.health.check import validate
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.messages.errors import LabError, require_cluster
from hvgui.lab.validation.definitions import ValidationTest
from hvgui.lab.validation.running import ALL_TESTS, ValidationPlan, ValidationProgress, chosen_tests

_MAX_TITLES = 3


def add_validate_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui validate`."""
    parser.description = "Validates the cluster of a lab, an inventory or a sample."
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              verdict (Success, Warning, Failed, Not checked, Not applicable or Cancelled), conclusion, cluster,
                platform, nodes, started, seconds, lab_time_ns, is_complete, is_in_doubt, caveat (says if a finding was
                fixed only in the lab)
              results[]: id, category, title, about, verdict, seconds
              results[].findings[]: verdict, about, sentence, remedy, code, title, severity
              results[].findings[].objects[]: kind, name, id
              results[].listing (for tests that list objects): heads, rows
            Nothing is changed in the lab.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument(
        "validated",
        metavar="LAB_INVENTORY_OR_SAMPLE",
        help="a lab (.hvlab), an inventory (.json) or the name of a sample",
    )
    parser.add_argument(
        "--tests",
        nargs="+",
        default=[],
        metavar="TEST",
        help="run only these tests: IDs, titles or categories (inventory, network, storage, system, cluster)",
    )
    parser.add_argument(
        "--offline",
        nargs="+",
        default=[],
        metavar="DISK",
        help="LUNs in use that can be taken offline for the tests ('*' for all); others are skipped",
    )
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.add_argument(
        "--strict", action="store_true", help="also exit with 1 if a test lacks data that should have been read"
    )
    parser.set_defaults(run=run_validate)


def run_validate(options: argparse.Namespace) -> int:
    """Run the tests. Returns 1 if one failed, and with `--strict` if one may have. Raises BadInputError."""
    if options.html is not None:
        check_outputs([options.html], (Path(options.validated),), overwrite=options.force)
    try:
        tests = chosen_tests(options.tests) if options.tests else ALL_TESTS
        source = load_cluster(options.validated)
        require_cluster(source.cluster, "Validation")
    except (LabError, InventoryError, ValueError) as error:
        raise BadInputError(str(error)) from None
    plan = ValidationPlan(tests, _offline_luns(source.cluster, options.offline), lab_time_ns=source.time_ns)
    with progress(f"Validating {source.cluster.name}") as bar:
        report = validate(source.cluster, plan, _TerminalProgress(bar, len(tests)), world=source.world)
    caveat = lab_caveat(source.cluster)
    if options.html is not None:
        privacy = privacy_of_cluster(source.cluster)
        write_report(options.html, validation_html_pieces(report, caveat), privacy, overwrite=options.force)
    if options.json:
        print_json(
            {
                "verdict": report.verdict,
                "conclusion": report.conclusion,
                "is_in_doubt": report.is_in_doubt,
                "caveat": caveat,
                **msgspec.structs.asdict(report),
            }
        )
    else:
        print_lines([*_text_lines(report), *caveat_lines(caveat)])
    if options.html is not None and not options.json:
        print_line(f"The report was saved as {options.html}.")
    if report.counts[Verdict.FAILED] or (options.strict and report.is_in_doubt):
        return FAILURE
    return SUCCESS


class _TerminalProgress(ValidationProgress):
    """Shows the progress in the terminal."""

    def __init__(self, bar: Progress, tests: int) -> None:
        self._bar = bar
        self._tests = tests

    def begins(self, test: ValidationTest, number: int) -> None:
        self._bar.reached(number, self._tests, test.title)


def _offline_luns(cluster: Cluster, names: list[str]) -> frozenset[LunId]:
    luns: set[LunId] = set()
    for name in names:
        matching = [lun.id for lun in cluster.luns.values() if fnmatchcase(lun.name.lower(), name.lower())]
        if not matching:
            available = ", ".join(lun.name for lun in list(cluster.luns.values())[:8]) or "none"
            raise BadInputError(f"the disk '{name[:60]}' to take offline wasn't found; available: {available}.")
        luns.update(matching)
    return frozenset(luns)


def _text_lines(report: ValidationReport) -> Iterator[str]:
    rows = [(label(result.category), result.title, label(result.verdict)) for result in report.results]
    yield from format_table(("Category", "Test", "Result"), rows)
    yield ""
    for result in report.results:
        for finding in result.findings:
            if finding.verdict is Verdict.WARNING and finding.severity:
                yield f"{finding.severity.capitalize()}: {result.title}: {finding}"
            elif finding.verdict in (Verdict.WARNING, Verdict.FAILED):
                yield f"{label(finding.verdict)}: {result.title}: {finding}"
    yield from _not_checked_lines(report)
    yield f"{report.totals}."
    yield report.conclusion


def _not_checked_lines(report: ValidationReport) -> Iterator[str]:
    """Return a line for each reason, with the tests that it concerns."""
    tests: dict[str, list[str]] = {}
    for result in report.results:
        for finding in result.findings:
            if finding.verdict is Verdict.NOT_CHECKED:
                tests.setdefault(str(finding), []).append(result.title)
    for reason, titles in tests.items():
        yield f"{label(Verdict.NOT_CHECKED)}: {list_names(titles, _MAX_TITLES)}: {reason}"
