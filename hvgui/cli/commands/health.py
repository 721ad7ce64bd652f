"""`hvgui health`: says whether a cluster is all right, and what to fix first."""

import argparse
import textwrap
from collections.abc import Iterator, Sequence
from pathlib import Path

from hvgui.cli.files import check_outputs, print_recording_notes, write_outputs
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.loading import load_with_past
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    is_watched,
    print_error,
    print_json,
    print_lines,
    print_meanwhile,
    progress,
)
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.knowledge.source_table import source_counts
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recognition import INSTEAD, FileKind, is_json_table, kind_of
from hvgui.lab.messages.errors import LabError
from hvgui.simulation.health import LabHealth, LabHealthFinding

_MAX_FIRST_LINES = 10


def add_health_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui health`."""
    parser.description = "Says whether a cluster is all right, and what to fix first."
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui health office.hvlab --html health.html
              hvgui health today.json --since office.hvlab --strict

            JSON keys:
              cluster, collected, verdict, rating (good, warning or bad), rating_in_lab (without only_in_lab), checked,
                not_checked, assumed, sources (how many values of each kind were read, measured or assumed),
                node_failure
              findings[] (worst first, accepted ones last): severity (critical, warning or info), title, consequence,
                objects (names), fix, key, can_fix, accepted, note, is_new, vms_affected, days_left, details, questions
                (failover, drain, quorum, storage, site, space or start)
              only_in_lab[] (findings that the real cluster still has): severity, title, consequence, key, is_milder,
                is_later
              cards[]: key, question, rating (can also be unknown), answer, detail
              since (null without an earlier reading): collected, summary, new (titles of findings), gone, changes
            Nothing is changed in a lab.

            """
        )
        + SHARED_KEYS
        + EXIT_CODES
    )
    parser.add_argument(
        "checked",
        metavar="LAB_INVENTORY_OR_SAMPLE",
        help="a lab (.hvlab), an inventory (.json), a recording (.hvrec) or the name of a sample",
    )
    parser.add_argument(
        "--since",
        type=Path,
        metavar="FILE",
        help="compare with this earlier inventory or lab; risks that were accepted in the lab stay accepted",
    )
    parser.add_argument("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace OUT.html if it exists")
    parser.add_argument(
        "--strict",
        action="store_true",
        help="exit with 1 if there is a critical finding that you haven't accepted, or if missing data may "
        "hide one; a fix in the lab doesn't count",
    )
    parser.set_defaults(run=run_health)


def run_health(options: argparse.Namespace) -> int:
    """Check the cluster. Returns 1 with `--strict` if there may be a critical finding. Raises BadInputError."""
    checked = Path(options.checked)
    if options.html is not None:
        check_outputs([options.html], (checked, options.since), overwrite=options.force)
    try:
        lab = load_with_past(options.checked)
        cluster = lab.world.cluster
        print_recording_notes(checked, cluster)
        if is_json_table(checked):
            print_error(f"{checked.name} is a table, whose sizes Health doesn't read. {INSTEAD[FileKind.TABLE]}")
        with progress(f"Checking {cluster.name}") as bar:
            health = lab.health(
                options.since,
                watch=lambda share: bar.reached(share, 1.0, "simulating failures"),
                # One host has nothing to simulate, so its whole answer comes as soon.
                on_first_findings=_print_first_findings if is_watched() and not cluster.is_standalone else None,
            )
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    if options.html is not None:
        is_as_read = checked.is_file() and kind_of(checked) not in (FileKind.LAB, FileKind.SCENARIO)
        report = health.report(is_as_read=is_as_read)
        write_outputs({options.html: report.encode()}, privacy_of_cluster(cluster), overwrite=options.force)
    if options.json:
        print_json(_for_programs(health, cluster))
    else:
        print_lines(_text_lines(health))
        if options.html is not None:
            print_lines([f"The report was saved as {options.html}."])
    return FAILURE if options.strict and health.may_be_critical else SUCCESS


def _print_first_findings(findings: Sequence[LabHealthFinding]) -> None:
    lines = [f"  {_headline(finding)}" for finding in findings if not finding.accepted]
    if len(lines) > _MAX_FIRST_LINES:
        lines[_MAX_FIRST_LINES - 1 :] = [f"  and {len(lines) - _MAX_FIRST_LINES + 1:,} more"]
    if lines:
        print_meanwhile(["Found so far. The whole answer follows:", *lines, ""])


def _for_programs(health: LabHealth, cluster: Cluster) -> dict[str, object]:
    since = health.since and {
        "collected": health.since.collected or None,
        "summary": [line.text for line in health.since.lines],
        "new": health.since.new,
        "gone": health.since.gone,
        "changes": health.since.changes,
    }
    return {
        "cluster": cluster.name,
        "collected": cluster.collected or None,
        "verdict": health.verdict,
        "rating": health.rating,
        "rating_in_lab": health.rating_in_lab,
        "findings": health.findings,
        "only_in_lab": health.only_in_lab,
        "cards": health.cards,
        "node_failure": health.node_failure and health.node_failure.for_programs(),
        "since": since,
        "checked": health.checked,
        "not_checked": health.not_checked,
        "assumed": health.assumed,
        "sources": source_counts(cluster.record()),
    }


def _text_lines(health: LabHealth) -> Iterator[str]:
    yield health.verdict
    width = max((len(card.question) for card in health.cards), default=0)
    for card in health.cards:
        line = f"  {card.question:<{width}}  {card.answer}"
        yield f"{line} ({card.detail})" if card.detail else line
    for finding in health.findings:
        yield ""
        yield from _finding_lines(finding)
    if health.only_in_lab:
        yield from ("", "In the real cluster, but not in the lab:")
        yield from (f"  {real.severity.capitalize()}: {real.title}" for real in health.only_in_lab)
        yield "  To make the lab's fixes in the real cluster, save them with hvgui runbook."
    if health.since is not None:
        yield from ("", f"{health.since.title}:")
        yield from (f"  {line.text}" for line in health.since.lines)
        yield from (f"  No longer found: {title}" for title in health.since.gone)
    yield ""
    basis = {"Checked": health.checked, "Assumed": health.assumed, "Not checked": health.not_checked}
    yield from (f"{heading}: {'; '.join(phrases)}." for heading, phrases in basis.items() if phrases)


def _headline(finding: LabHealthFinding) -> str:
    status = "Accepted" if finding.accepted else finding.severity.capitalize()
    return f"{status}{', new' if finding.is_new else ''}: {finding.title}"


def _finding_lines(finding: LabHealthFinding) -> Iterator[str]:
    yield _headline(finding)
    yield f"  {finding.consequence}"
    if finding.questions:
        yield f"  Affects: {', '.join(finding.questions)}"
    if not finding.accepted:
        yield f"  Fix: {finding.fix}"
    elif finding.note:
        yield f"  Note: {' '.join(finding.note.split())}"
