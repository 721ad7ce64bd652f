"""`hvgui readings`: lists the readings of a lab, and adds inventories to them."""

import argparse
import textwrap
from itertools import pairwise
from pathlib import Path

import msgspec

from hvgui.cli.files import record_with_readings
from hvgui.cli.terminal import EXIT_CODES, SUCCESS, BadInputError, print_json, print_line, print_lines, progress
from hvgui.cluster.records.past_readings import Readings
from hvgui.exchange.inventory.comparing.changes import changes_since
from hvgui.exchange.inventory.comparing.summary import TOTALS_COLUMNS, findings_of
from hvgui.lab.batch.unattended import open_unattended
from hvgui.lab.importing.further_readings import FoundReadings, read_more
from hvgui.lab.messages.errors import LabError
from hvgui.simulation.records import as_text


def add_readings_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui readings`."""
    parser.description = "Lists each time that the cluster of a lab was read, with its totals, and adds inventories."
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui readings office.hvlab --changes
              hvgui readings office.hvlab --add september.json october.json
            If one of the files can't be a reading of the lab, none is added.

            JSON keys:
              cluster, added, notes
              readings[]: collected, is_origin, findings
              readings[].totals: nodes, vms, running_vms, memory_bytes, assigned_bytes, vcpus, logical_processors,
                busy_processors, volume_bytes, volume_used_bytes, pool_bytes, pool_used_bytes
              readings[].changes[] (since the reading before): kind, what, name, before, now, sentence, fact, summary

            """
        )
        + EXIT_CODES
    )
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab")
    parser.add_argument(
        "--add", type=Path, nargs="+", action="extend", default=[], metavar="FILE", help="add these inventories"
    )
    parser.add_argument("--changes", action="store_true", help="list the changes from each reading to the next")
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.set_defaults(run=run_readings)


def run_readings(options: argparse.Namespace) -> int:
    """Add the files, and print the readings. Raises BadInputError before anything has changed."""
    readings = record_with_readings(options.lab).readings
    new_readings = _add(readings, options.add, options.lab)
    if new_readings.request is not None:
        readings = readings.plus(new_readings.request.readings)
    try:
        if options.json:
            summary = {"cluster": readings.cluster, "added": new_readings.added, "notes": new_readings.repeated}
            print_json({**summary, "readings": [_for_programs(readings, row) for row in range(len(readings.by_date))]})
        else:
            print_lines(new_readings.repeated)
            _print_readings(readings, with_changes=options.changes)
    except ValueError as error:
        raise BadInputError(f"Can't read {options.lab} because {error}.") from None
    if new_readings.added and not options.json:
        subject = "reading was" if new_readings.added == 1 else "readings were"
        print_line(f"{new_readings.added:,} {subject} added to {options.lab}.")
    return SUCCESS


def _add(readings: Readings, files: list[Path], lab: Path) -> FoundReadings:
    with progress("Reading") as bar:
        new_readings = read_more(readings, files, lambda file: bar.reached(files.index(file), len(files), file.name))
    if new_readings.refused:
        raise BadInputError(" ".join(new_readings.refused))
    if new_readings.request is not None:
        try:
            with open_unattended(lab) as opened:
                receipt = opened.ask(new_readings.request)
                if not receipt.accepted:
                    raise BadInputError(str(receipt.problems[0]))
        except LabError as error:
            raise BadInputError(str(error)) from None
    return new_readings


def _print_readings(readings: Readings, *, with_changes: bool) -> None:
    rows = [[cell_of(reading) for cell_of in TOTALS_COLUMNS.values()] for reading in readings.by_date]
    print_lines(as_text(tuple(TOTALS_COLUMNS), rows, len(rows)).splitlines())
    if not with_changes:
        return
    for before, now in pairwise(readings.by_date):
        changes = changes_since(before, now)
        noun = "change" if len(changes) == 1 else "changes"
        print_line(f"{before.name} to {now.name}: {len(changes):,} {noun}.")
        print_lines(f"  {change}" for change in changes)


def _for_programs(readings: Readings, row: int) -> dict[str, object]:
    reading = readings.by_date[row]
    return {
        "collected": reading.collected or None,
        "is_origin": reading.collected == readings.origin,
        "totals": msgspec.structs.asdict(reading.totals),
        "changes": changes_since(readings.by_date[row - 1], reading) if row else None,
        "findings": [str(finding) for finding in findings_of(reading)],
    }
