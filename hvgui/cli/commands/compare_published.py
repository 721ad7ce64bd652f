"""The part of `hvgui compare-measured` that compares forecasts with published measurements of Hyper-V."""

from collections.abc import Iterator, Sequence

from hvgui.cli.terminal import format_table, print_json, print_lines, progress
from hvgui.lab.batch.published_rows import PublishedRow
from hvgui.simulation.published_trials import (
    FACTOR,
    ComparedPublication,
    PublishedSummary,
    compare_publication,
    summarize_publications,
)

_HEADINGS = ("Row", "Job", "Quantity", "Measured", "Forecast", "Ratio", "")


def print_published_comparison(rows: Sequence[PublishedRow], *, as_json: bool) -> bool:
    """Compare every row, and return whether all that count are near their forecast."""
    compared: list[ComparedPublication] = []
    with progress("Comparing") as bar:
        for row in rows:
            bar.reached(len(compared), len(rows), row.id)
            compared.append(compare_publication(row))
    summary = summarize_publications(compared)
    if as_json:
        print_json({"rows": compared, "summary": summary})
    else:
        print_lines(list(_text_lines(compared, summary)))
    return summary.holds


def _text_lines(rows: Sequence[ComparedPublication], summary: PublishedSummary) -> Iterator[str]:
    yield from format_table(_HEADINGS, [_cells(row) for row in rows])
    yield ""
    yield from (f"{row.id} wasn't run. {row.not_run}" for row in rows if row.not_run)
    yield f"{summary.within} of {summary.counted} counted rows are within a factor of {FACTOR}."
    yield f"Of those that the model wasn't fitted to, {summary.not_fitted_within} of {summary.not_fitted} are."
    left_out = [row for row in rows if row.forecast is not None and not row.counted]
    if left_out:
        near = sum(row.is_near for row in left_out)
        yield "A row isn't counted if it depends on a speed of the storage that its source doesn't state."
        yield f"Of those that aren't counted, {near} of {len(left_out)} are within that factor."


def _cells(row: ComparedPublication) -> tuple[str, ...]:
    marks = ["fitted"] if row.fitted else []
    if row.not_run:
        marks.append("not run")
    elif not row.counted:
        marks.append("not counted")
    elif not row.is_near:
        marks.append("OFF")
    forecast = "" if row.forecast is None else f"{row.forecast:,.1f} {row.unit}"
    ratio = "" if row.ratio is None else f"{row.ratio:.2f}"
    return (row.id, row.job, row.quantity, f"{row.measured:,g} {row.unit}", forecast, ratio, ", ".join(marks))
