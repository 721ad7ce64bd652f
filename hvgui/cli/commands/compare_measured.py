"""`hvgui compare-measured`: compares the model with times or memory readings of Hyper-V, or measured migrations."""

import argparse
import textwrap
from pathlib import Path

from hvgui.cli.commands.compare_memory import print_memory_comparison
from hvgui.cli.commands.compare_published import print_published_comparison
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_error,
    print_json,
    print_lines,
    progress,
)
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.lab.batch.measured_migrations import (
    BLACKOUT_TOLERANCE,
    BLACKOUT_TOLERANCE_SECONDS,
    MEASURED_RUNS,
    TOLERANCE,
    ComparedRow,
    Comparison,
    MeasuredRun,
    RelativeErrors,
    compare_row,
    read_measured,
    summarize_comparison,
)
from hvgui.lab.batch.measurement_table import MeasuredError, recognize_kind, total_lines
from hvgui.lab.batch.memory_readings import MEMORY_READINGS, SHIPPED_READINGS, read_memory_readings
from hvgui.lab.batch.published_rows import PUBLISHED_TIMES, read_published
from hvgui.shipped import shipped_file

_HEADINGS = ("Run", "Converges", "Total", "Model", "Error", "Range", "Sent", "Model", "Blackout", "Model", "Passes", "")


def add_compare_measured_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui compare-measured`."""
    parser.description = "Runs the model on each row of a file with measurements, and compares the results."
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys for published times of Hyper-V:
              rows[]: id, job, quantity, unit, measured, forecast, ratio, counted, fitted, not_run, source
              summary: counted, within (a factor of 1.5), not_fitted, not_fitted_within, holds
            JSON keys for runs of live migrations:
              rows[]: run_id, converged_measured, converged_model, total_seconds_measured, total_seconds_model,
                total_seconds_range, sent_bytes_measured, sent_bytes_model, blackout_seconds_measured,
                blackout_seconds_model, passes_measured, passes_model, within_tolerance, lottery (the result depends on
                the moment of the start, so the measured time only has to be in the range)
              summary: rows, verdicts, verdicts_right, completed, lottery_rows, lottery_in_range, holds
              summary.total_seconds, summary.sent_bytes, summary.blackout_seconds (relative errors): rows, within,
                least, p5, median, p95, greatest
            JSON keys for readings of Dynamic Memory:
              rows[]: row, phase, demand_mb, assigned_mb, source, model_mb, within_tolerance, not_compared
              summary: not_compared, holds (9 of 10 are within 5 percent)
              summary.phases[]: phase, compared, within
            The name published_memory.csv finds the readings that ship with hvgui.

            """
        )
        + EXIT_CODES
    )
    parser.add_argument(
        "file", type=Path, nargs="?", metavar="FILE.csv", help="the measurements (default: published times of Hyper-V)"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument(
        "--strict", action="store_true", help="exit with 1 unless the results are within the tolerances"
    )
    parser.set_defaults(run=run_compare_measured)


def run_compare_measured(options: argparse.Namespace) -> int:
    """Compare every row. Returns 1 with `--strict` if a difference is too large."""
    path: Path | None = options.file
    if path is not None and str(path) == Path(SHIPPED_READINGS).name and not path.exists():
        path = shipped_file(SHIPPED_READINGS)  # Users of an installed hvgui don't know its folder.
    try:
        holds = _compare_file(path, as_json=options.json)
    except MeasuredError as error:
        raise BadInputError(str(error)) from None
    return SUCCESS if holds or not options.strict else FAILURE


def _compare_file(path: Path | None, *, as_json: bool) -> bool:
    """Print the comparison that suits the file's columns, and return whether it holds."""
    if path is None:
        return print_published_comparison(read_published(), as_json=as_json)
    kind = recognize_kind(path, (MEMORY_READINGS, PUBLISHED_TIMES, MEASURED_RUNS))
    for line in total_lines(path, kind):
        print_error(f"{path}, line {line} was left out, because it's a total.")
    if kind is MEMORY_READINGS:
        return print_memory_comparison(read_memory_readings(path), as_json=as_json)
    if kind is PUBLISHED_TIMES:
        return print_published_comparison(read_published(path), as_json=as_json)
    return _print_comparison(read_measured(path), as_json=as_json)


def _print_comparison(runs: tuple[MeasuredRun, ...], *, as_json: bool) -> bool:
    comparison = summarize_comparison(runs, _compare_runs(runs))
    if as_json:
        print_json(comparison)
    else:
        print_lines(_text_lines(comparison))
    return comparison.summary.holds


def _compare_runs(runs: tuple[MeasuredRun, ...]) -> list[ComparedRow]:
    rows: list[ComparedRow] = []
    with progress("Comparing") as bar:
        for run in runs:
            bar.reached(len(rows), len(runs), run.run_id)
            rows.append(compare_row(run))
    return rows


def _text_lines(comparison: Comparison) -> list[str]:
    summary = comparison.summary
    blackout_tolerance = f"{BLACKOUT_TOLERANCE:.0%} or {format_seconds(BLACKOUT_TOLERANCE_SECONDS)}"
    return [
        *format_table(_HEADINGS, [_row(row) for row in comparison.rows]),
        "",
        f"The model predicted convergence correctly in {summary.verdicts_right} of {summary.verdicts} runs. "
        f"{summary.completed} runs were completed.",
        _distribution("Total time", summary.total_seconds, f"{TOLERANCE:.0%}"),
        _distribution("Bytes sent", summary.sent_bytes, f"{TOLERANCE:.0%}"),
        _distribution("Blackout of runs limited by their link", summary.blackout_seconds, blackout_tolerance),
        f"Runs that depend on the phase of the guest's writes: {summary.lottery_in_range} of "
        f"{summary.lottery_rows} within their range.",
        f"The results are {'within' if summary.holds else 'outside'} the tolerances.",
    ]


def _distribution(quantity: str, errors: RelativeErrors, tolerance: str) -> str:
    if errors.median is None:
        return f"{quantity}: no data to compare."
    spread = (
        f"{name} {value:+.1%}"
        for name, value in (
            ("minimum", errors.least),
            ("5th percentile", errors.p5),
            ("median", errors.median),
            ("95th", errors.p95),
            ("maximum", errors.greatest),
        )
        if value is not None
    )
    return f"{quantity}: {errors.within} of {errors.rows} runs within {tolerance}; error {', '.join(spread)}."


def _row(row: ComparedRow) -> tuple[str, ...]:
    low, high = row.total_seconds_range or (None, None)
    return (
        row.run_id,
        f"{_yes_or_no(row.converged_measured)}/{_yes_or_no(row.converged_model)}",
        _seconds(row.total_seconds_measured),
        _seconds(row.total_seconds_model),
        _error(row),
        "" if low is None or not row.lottery else f"{_seconds(low)}..{_seconds(high)}",
        "" if row.sent_bytes_measured is None else format_bytes(row.sent_bytes_measured),
        format_bytes(row.sent_bytes_model),
        _seconds(row.blackout_seconds_measured),
        _seconds(row.blackout_seconds_model),
        f"{'?' if row.passes_measured is None else row.passes_measured}/{row.passes_model}",
        " ".join(_marks(row)),
    )


def _marks(row: ComparedRow) -> list[str]:
    marks = ["lottery"] if row.lottery else []
    if row.within_tolerance is False:
        marks.append("OFF")
    return marks


def _yes_or_no(answer: bool | None) -> str:
    if answer is None:
        return "?"
    if answer:
        return "yes"
    return "no"


def _seconds(value: float | None) -> str:
    if value is None:
        return ""
    if value < 10:
        return f"{value:.3f} s"
    return f"{value:.1f} s"


def _error(row: ComparedRow) -> str:
    if not row.total_seconds_measured or not row.converged_measured:
        return ""
    return f"{row.total_seconds_model / row.total_seconds_measured - 1:+.1%}"
