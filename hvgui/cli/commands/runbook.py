"""`hvgui runbook`: turns a rehearsal into a PowerShell script, and compares its forecast with a real run."""

import argparse
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path

from hvgui.cli.files import check_outputs, write_outputs
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_error,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.rules.knowledge.clients import reported_connections
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.reports.runbook_report import runbook_files
from hvgui.exchange.runbook.core.plan import FINAL_TITLE, Runbook, RunbookStep
from hvgui.exchange.runbook.plan_text import (
    by_hand_sentences,
    dependency_sentences,
    interruption_cell,
    interruption_sentences,
    remark_sentences,
)
from hvgui.exchange.runbook.transcript import (
    NIGHT_COLUMNS,
    ComparedStep,
    RealNight,
    StepResult,
    TranscriptError,
    compare_transcript,
    night_of,
    read_transcripts,
    total_seconds,
)
from hvgui.lab.batch.runbook import LostStepsError, NoStepsError, runbook_of
from hvgui.lab.messages.errors import LabError

_FORECAST_KEYS = ("seconds", "interruption_seconds", "moves", "range_seconds")
_CLIENT_KEYS = ("connections_lost", "clients")


def add_runbook_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui runbook`."""
    parser.description = (
        "Saves the rehearsal in a lab as a PowerShell script for the real cluster, with a list of its steps, or "
        "compares the\ntranscript of such a script with its forecast."
    )
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui runbook night.hvlab                          # list the steps
              hvgui runbook night.hvlab -o night.ps1             # write night.ps1 and night.html
              hvgui runbook night.hvlab -o night.ps1 --steps 1-3,7
              hvgui runbook --compare runbook-2026-12-24-2200.txt

            JSON keys:
              title, cluster, platform, lab, rehearsed, inventory, seconds, range_seconds (the fast and the slow end, if
                a real cluster's speed is a guess), left_out
              steps[]: number, title, run, before, after, seconds, range_seconds, interruption_seconds, connections_lost
                (null if it isn't known), clients, moves, remarks, depends_on, interrupted_vms, by_hand
              steps[] (with --compare): number, title, forecast_seconds, seconds, result, message
              night (with --compare; null unless nodes were maintained): cluster, began, is_complete, is_upgrade,
                summary, notes, install_seconds, restart_seconds
              night.phases[]: node, phase, forecast_seconds, seconds, result, start_seconds
            The lab isn't changed. The exit code is 1 if steps of an older lab can't be replayed, and with --compare
            if a step failed or didn't end.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument(
        "file",
        type=Path,
        nargs="?",
        metavar="LAB.hvlab",
        help="the lab that contains the rehearsal; --compare doesn't need it",
    )
    parser.add_argument(
        "-o",
        "--output",
        type=Path,
        metavar="OUT.ps1",
        help="the script to create; the list of its steps is saved in the same folder",
    )
    parser.add_argument(
        "--steps", type=_parse_steps, default=frozenset(), metavar="STEPS", help="only these steps, such as 1-3,7"
    )
    parser.add_argument(
        "--compare",
        type=Path,
        action="append",
        metavar="TRANSCRIPT.txt",
        help="compare the forecast with the transcript of the script; repeat it if a night has several",
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.add_argument("--force", action="store_true", help="replace existing files")
    parser.set_defaults(run=run_runbook)


def _parse_steps(text: str) -> frozenset[int]:
    """Read step numbers such as `1-3,7`."""
    numbers: set[int] = set()
    for part in text.split(","):
        first, _, last = part.partition("-")
        if not first.strip().isdecimal() or (last and not last.strip().isdecimal()) or len(part) > 12:
            raise argparse.ArgumentTypeError(f"'{part[:20]}' isn't a step. Enter numbers such as 1-3,7.")
        numbers.update(range(int(first), min(int(last or first), int(first) + 10_000) + 1))
    return frozenset(numbers)


def run_runbook(options: argparse.Namespace) -> int:
    """Write, list or compare a runbook. Raises BadInputError."""
    script = options.output
    if options.file is None and (script is not None or not options.compare):
        raise BadInputError("Enter the lab that contains the rehearsal, or use --compare without -o.")
    outputs = () if script is None else (script, script.with_suffix(".html"))
    check_outputs(outputs, (options.file, *(options.compare or ())), overwrite=options.force)
    try:
        transcript = read_transcripts(options.compare or ())
        full_runbook = _read_runbook(options)
        rows = compare_transcript(full_runbook, transcript) if transcript else ()
        night = night_of(transcript) if transcript else None
    except LostStepsError as error:
        print_error(str(error))
        return FAILURE
    except (LabError, TranscriptError) as error:
        raise BadInputError(str(error)) from None
    runbook = full_runbook.only(options.steps) if full_runbook is not None and options.steps else full_runbook
    rows = tuple(row for row in rows if not options.steps or row.number in options.steps or row.title == FINAL_TITLE)
    uses_runbook = script is not None or not transcript
    listed = runbook.steps if runbook is not None and uses_runbook else rows
    if options.steps and options.steps.isdisjoint(step.number for step in listed):
        source_file = options.file if uses_runbook else options.compare[0]
        raise BadInputError(f"{source_file} doesn't contain this step. To list all steps, leave out --steps.")
    if script is not None and runbook is not None:
        write_outputs(runbook_files(runbook, script), runbook.privacy, overwrite=options.force)
    lacks_steps = False
    if runbook is not None and uses_runbook:
        lacks_steps = bool(runbook.early_end)
        for warning in filter(None, (runbook.early_end, *runbook.missing_steps)):
            print_error(warning)
    if options.json:
        print_json(_json_value(runbook, rows, night))
    else:
        if runbook is not None and not rows:
            print_lines(_step_lines(runbook))
        else:
            print_lines(_comparison_lines(rows, None if options.steps else night))
        if outputs:
            print_line(f"The runbook was saved as {outputs[0]}, and the list of its steps as {outputs[1]}.")
    has_failed = any(row.result in (StepResult.FAILED, StepResult.NOT_FINISHED) for row in rows)
    return FAILURE if lacks_steps or has_failed else SUCCESS


def _read_runbook(options: argparse.Namespace) -> Runbook | None:
    """Return the runbook of the lab, unless a transcript is compared without one. Raises LabError."""
    if options.file is None:
        return None
    try:
        with progress(f"Reading {options.file}") as bar:
            return runbook_of(options.file, bar.reached)
    except NoStepsError:
        if options.output is not None or not options.compare:
            raise
        return None  # the runbook was saved from a plan


def night_lines(night: RealNight) -> Iterator[str]:
    """Return a real night by node, with the times for the next plan."""
    yield from format_table(NIGHT_COLUMNS, night.rows())
    yield ""
    yield night.summary
    yield from night.notes
    times = (("install", night.install_seconds), ("restart", night.restart_seconds))
    known = [f"{format_seconds(seconds)} to {step}" for step, seconds in times if seconds is not None]
    if known:
        yield f"Times for the next plan: {' and '.join(known)}."


def _step_lines(runbook: Runbook) -> Iterator[str]:
    yield f"{runbook.title}: {runbook.length} on {runbook.cluster}, {runbook.duration} in total"
    yield ""
    yield from format_table(
        ("Step", "Action", "Duration", "Interruption", "Connections lost"),
        [_row(runbook, step) for step in runbook.steps],
    )
    yield ""
    yield from remark_sentences(runbook)
    for step in runbook.steps:
        yield from interruption_sentences(runbook, step)
    yield from (f"By hand: {sentence}" for sentence in by_hand_sentences(runbook))
    yield from dependency_sentences(runbook)
    yield from (f"Left out: {sentence}" for sentence in runbook.left_out)


def _row(runbook: Runbook, step: RunbookStep) -> tuple[str, ...]:
    forecast = step.forecast
    return (
        str(step.number),
        step.title,
        step.duration,
        interruption_cell(runbook, step),
        forecast.lost_cell,
    )


def _comparison_lines(rows: Iterable[ComparedStep], night: RealNight | None) -> Iterator[str]:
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
    if night is not None:
        yield from night_lines(night)
        return
    yield from (f"Step {row.number}: {row.message}" for row in rows if row.message)
    forecast, took = total_seconds(rows)
    yield f"Forecast for the completed steps: {format_seconds(forecast)}. They took {format_seconds(took)}."


def _json_value(runbook: Runbook | None, rows: tuple[ComparedStep, ...], night: RealNight | None) -> dict[str, object]:
    names = ("title", "cluster", "platform", "lab", "rehearsed", "inventory")
    if runbook is None:
        known = {"cluster": night.cluster if night else "", "seconds": sum(row.forecast_seconds for row in rows)}
        return {
            **dict.fromkeys(names, ""),
            **known,
            "range_seconds": None,
            "left_out": (),
            "steps": rows,
            "night": night,
        }
    summary: dict[str, object] = {
        key: getattr(runbook, key) for key in (*names, "seconds", "range_seconds", "left_out")
    }
    steps = [
        {key: getattr(step, key) for key in ("number", "title", "run", "before", "after", "remarks")}
        | {key: getattr(step.forecast, key) for key in _FORECAST_KEYS}
        | {
            key: reported_connections(getattr(step.forecast, key), is_counted=not step.forecast.has_made_up_clients)
            for key in _CLIENT_KEYS
        }
        | {
            "depends_on": [needed.number for needed in step.depends_on],
            "interrupted_vms": [interruption.name for interruption in step.interruptions],
            "by_hand": step.instructions,
        }
        for step in runbook.steps
    ]
    if rows:
        return {**summary, "steps": rows, "night": night}
    return {**summary, "steps": steps}
