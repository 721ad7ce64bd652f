"""`hvgui runbook`: turns a rehearsal into a PowerShell script, and compares its forecast with a real run."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path

import msgspec

from hvgui.cli.arguments import Options
from hvgui.cli.files import check_output
from hvgui.cli.terminal import (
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


def run_runbook(options: Options) -> int:
    """Write, list or compare a runbook. Raises BadInputError."""
    script = options.output
    report = None if script is None else script.with_suffix(".html")
    for path in (script, report):
        if path is not None:
            check_output(path, overwrite=options.force)
    try:
        transcript = "" if options.compare is None else read_transcript(options.compare)
        with progress(f"Going through {options.file}") as shown:
            found = runbook_of(options.file, shown.reached)
    except (LabError, TranscriptError) as error:
        raise BadInputError(str(error)) from None
    if options.steps:
        found = found.only(options.steps)
        if not found.steps:
            raise BadInputError(f"{options.file} doesn't contain this step. To list all steps, leave out --steps.")
    rows = _rows(found, transcript) if options.compare is not None else ()
    if script is not None and report is not None:
        _write(
            {
                script: (MARK + runbook_script(found, script.name)).encode(),
                report: "".join(runbook_html(found)).encode(),
            }
        )
    if options.json:
        print_json(_for_programs(found, rows))
    else:
        print_lines(_compared(rows) if rows else _listed(found))
        if script is not None:
            print_line(f"The runbook was saved as {script}, and the report as {report}.")
    return FAILURE if any(row.result in ("failed", "not finished") for row in rows) else SUCCESS


def _rows(found: Runbook, transcript: str) -> tuple[ComparedStep, ...]:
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


def _listed(found: Runbook) -> Iterator[str]:
    yield f"{found.title}: {found.length} on {found.cluster}, {format_seconds(found.seconds)} in total"
    yield ""
    yield from format_table(
        ("Step", "What", "Duration", "Interruption", "Connections lost"), [_row(one) for one in found.steps]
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


def _compared(rows: Iterable[ComparedStep]) -> Iterator[str]:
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
    yield from format_table(("Step", "What", "Forecast", "Took", "Result"), cells)
    yield ""
    yield from (f"Step {row.number}: {row.message}" for row in rows if row.message)
    forecast, took = total_seconds(rows)
    yield f"Forecast for the completed steps: {format_seconds(forecast)}. They took {format_seconds(took)}."


def _for_programs(found: Runbook, rows: tuple[ComparedStep, ...]) -> dict[str, object]:
    told: dict[str, object] = {
        key: getattr(found, key)
        for key in ("title", "cluster", "platform", "lab", "rehearsed", "inventory", "seconds", "left_out")
    }
    steps = [
        {key: getattr(step, key) for key in ("number", "title", "run", "before", "after", "remarks")}
        | msgspec.structs.asdict(step.forecast)
        for step in found.steps
    ]
    return {**told, "steps": rows or steps}
