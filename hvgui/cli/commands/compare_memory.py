"""The part of `hvgui compare-measured` that compares Dynamic Memory with readings of Hyper-V."""

from collections.abc import Iterator, Sequence

from hvgui.cli.terminal import format_table, print_json, print_lines
from hvgui.lab.batch.memory_comparison import (
    TOLERANCE,
    ComparedReading,
    MemorySummary,
    compare_readings,
    summarize_readings,
)
from hvgui.lab.batch.memory_readings import MemoryReading

_HEADINGS = ("Row", "Phase", "Demand", "Assigned", "Model", "Error", "")


def print_memory_comparison(readings: Sequence[MemoryReading], *, as_json: bool) -> bool:
    """Compare every reading, and return whether enough of them are near the model."""
    rows = compare_readings(readings)
    summary = summarize_readings(rows)
    if as_json:
        print_json({"rows": rows, "summary": summary})
    else:
        print_lines(list(_text_lines(rows, summary)))
    return summary.holds


def _text_lines(rows: Sequence[ComparedReading], summary: MemorySummary) -> Iterator[str]:
    yield from format_table(_HEADINGS, [_cells(row) for row in rows])
    yield ""
    for count in summary.phases:
        yield f"{count.phase.capitalize()}: {count.within} of {count.compared} within {TOLERANCE:.0%}."
    if summary.not_compared:
        yield f"Not compared: {summary.not_compared}."
    yield "The balloon's wait was fitted to the series in published_memory.csv, which comes from one Linux guest."


def _cells(row: ComparedReading) -> tuple[str, ...]:
    as_read = (row.row, row.phase, f"{row.demand_mb:,.0f} MB", f"{row.assigned_mb:,.0f} MB")
    if row.model_mb is None:
        return (*as_read, "", "", f"not compared: {row.not_compared}")
    error = f"{row.model_mb / row.assigned_mb - 1:+.1%}"
    return (*as_read, f"{row.model_mb:,.0f} MB", error, "" if row.within_tolerance else "OFF")
