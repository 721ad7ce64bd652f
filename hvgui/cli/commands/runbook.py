"""`hvgui runbook`: turns a rehearsal into a PowerShell script, and compares its forecast with a real run."""

from __future__ import annotations

import argparse
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec

from hvgui.cli.files import check_output
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.files.atomic_write import write_files_atomically
from hvgui.exchange.reports.runbook_report import runbook_html
from hvgui.exchange.runbook.plan import Runbook, RunbookStep
from hvgui.exchange.runbook.script import (
    MARK,
    ComparedStep,
    TranscriptError,
    compare_transcript,
    read_transcript,
    runbook_script,
    total_seconds,
)
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.messages.errors import LabError


def add_runbook_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui runbook`."""
    parser.description = (
        "Saves the rehearsal in a lab as a PowerShell script for the real cluster, together with a report."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui runbook night.hvlab                          # list the steps
              hvgui runbook night.hvlab -o night.ps1             # write night.ps1 and night.html
              hvgui runbook night.hvlab -o night.ps1 --steps 1-3,7
              hvgui runbook night.hvlab --compare runbook-2026-12-24-2200.txt

            JSON keys:
              title, cluster, platform, lab, rehearsed, inventory, seconds, left_out
              steps: list of number, title, run, before, after, seconds, interruption_seconds, connections_lost, moves,
                remarks; with --compare: number, title, forecast_seconds, seconds, result, message
            The lab isn't changed. With --compare, the exit code is 1 if a step failed or didn't end.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument("file", type=Path, metavar="LAB.hvlab", help="the lab that contains the rehearsal")
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        metavar="OUT.ps1",
        help="the script to create; the report is saved in the same folder",
    )
    parser.add_argument(
        "--steps", type=_parse_steps, default=frozenset(), metavar="STEPS", help="only these steps, such as 1-3,7"
    )
    parser.add_argument(
        "--compare",
        type=Path,
        metavar="TRANSCRIPT.txt",
        help="compare the forecast with the transcript of the script",
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace existing files")
    parser.set_defaults(run=run_runbook)


def _parse_steps(text: str) -> frozenset[int]:
    """Read step numbers such as `1-3,7`."""
    found: set[int] = set()
    for part in text.split(","):
        first, _, last = part.partition("-")
        if not first.strip().isdecimal() or (last and not last.strip().isdecimal()) or len(part) > 12:
            raise argparse.ArgumentTypeError(f"'{part[:20]}' isn't a step. Enter numbers such as 1-3,7.")
        found.update(range(int(first), min(int(last or first), int(first) + 10_000) + 1))
    return frozenset(found)


def run_runbook(options: argparse.Namespace) -> int:
    """Write, list or compare a runbook. Raises BadInputError."""
    script = options.output
    report = None if script is None else script.with_suffix(".html")
    for path in (script, report):
        if path is not None:
            check_output(path, overwrite=options.force)
    try:
        transcript = "" if options.compare is None else read_transcript(options.compare)
        with progress(f"Reading {options.file}") as bar:
            found = runbook_of(options.file, bar.reached)
    except (LabError, TranscriptError) as error:
        raise BadInputError(str(error)) from None
    if options.steps:
        found = found.only(options.steps)
        if not found.steps:
            raise BadInputError(f"{options.file} doesn't contain this step. To list all steps, leave out --steps.")
    rows = _compare_steps(found, transcript) if options.compare is not None else ()
    if script is not None and report is not None:
        _write(
            {
                script: (MARK + runbook_script(found, script.name)).encode(),
                report: "".join(runbook_html(found)).encode(),
            }
        )
    if options.json:
        print_json(_json_value(found, rows))
    else:
        print_lines(_comparison_lines(rows) if rows else _step_lines(found))
        if script is not None:
            print_line(f"The runbook was saved as {script}, and the report as {report}.")
    return FAILURE if any(row.result in ("failed", "not finished") for row in rows) else SUCCESS


def _compare_steps(found: Runbook, transcript: str) -> tuple[ComparedStep, ...]:
    try:
        return compare_transcript(found, transcript)
    except TranscriptError as error:
        raise BadInputError(str(error)) from None


def _write(files: dict[Path, bytes]) -> None:
    try:
        write_files_atomically(files)
    except OSError as error:
        path = error.filename2 or error.filename
        raise BadInputError(f"Can't write {path}: {(error.strerror or str(error)).lower()}.") from None


def _step_lines(found: Runbook) -> Iterator[str]:
    yield f"{found.title}: {found.length} on {found.cluster}, {format_seconds(found.seconds)} in total"
    yield ""
    yield from format_table(
        ("Step", "Action", "Duration", "Interruption", "Connections lost"), [_row(one) for one in found.steps]
    )
    yield ""
    yield from (f"Left out: {sentence}" for sentence in found.left_out)


def _row(step: RunbookStep) -> tuple[str, ...]:
    forecast = step.forecast
    return (
        str(step.number),
        step.title,
        step.duration,
        format_seconds(forecast.interruption_seconds) if forecast.interruption_seconds else "",
        str(forecast.connections_lost or ""),
    )


def _comparison_lines(rows: Iterable[ComparedStep]) -> Iterator[str]:
    rows = tuple(rows)
    cells = [
        (
            str(row.number),
            row.title,
            format_seconds(row.forecast_seconds),
            "" if row.seconds is None else format_seconds(row.seconds),
            row.result,
        )
        for row in rows
    ]
    yield from format_table(("Step", "Action", "Forecast", "Actual", "Result"), cells)
    yield ""
    yield from (f"Step {row.number}: {row.message}" for row in rows if row.message)
    forecast, took = total_seconds(rows)
    yield f"Forecast for the completed steps: {format_seconds(forecast)}. They took {format_seconds(took)}."


def _json_value(found: Runbook, rows: tuple[ComparedStep, ...]) -> dict[str, object]:
    summary: dict[str, object] = {
        key: getattr(found, key)
        for key in ("title", "cluster", "platform", "lab", "rehearsed", "inventory", "seconds", "left_out")
    }
    steps = [
        {key: getattr(step, key) for key in ("number", "title", "run", "before", "after", "remarks")}
        | msgspec.structs.asdict(step.forecast)
        for step in found.steps
    ]
    return {**summary, "steps": rows or steps}
