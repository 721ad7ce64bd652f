"""Reads what others have seen of Dynamic Memory from a CSV file, such as the one that ships with hvgui.

A row needs `assigned_mb` and `demand_mb`. Rows with the same `vm` and `series` follow one guest, and need a `second`.
"""

from pathlib import Path

import msgspec

from hvgui.cluster.values.units import one_line
from hvgui.exchange.files.csv_files import NumberStyle
from hvgui.lab.batch.measurement_table import MeasuredError, MeasurementKind, MeasurementRow, read_rows

SHIPPED_READINGS = "measurements/published_memory.csv"
STEADY = "steady"
MAX_MB = 2**24
_NEEDED = ("assigned_mb", "demand_mb")
_RANGE_OF_NUMBER = {
    "assigned_mb": (1, MAX_MB),
    "demand_mb": (0, MAX_MB),
    "minimum_mb": (1, MAX_MB),
    "maximum_mb": (1, MAX_MB),
    "buffer_percent": (0, 2000),
    "second": (0, 31 * 86_400),
}
MEMORY_READINGS = MeasurementKind(
    "readings of Dynamic Memory",
    needed=tuple((column,) for column in _NEEDED),
    optional=("minimum_mb", "maximum_mb", "buffer_percent", "second", "row", "vm", "series", "phase", "address"),
    numbers=tuple(_RANGE_OF_NUMBER),
)


class MemoryReading(msgspec.Struct, frozen=True, kw_only=True):
    """The memory of one guest at one moment. Settings that its source doesn't state are Hyper-V's defaults."""

    row: str
    assigned_mb: float
    demand_mb: float
    vm: str = ""
    series: str = ""
    second: float = 0.0
    phase: str = STEADY
    buffer_percent: float = 20.0
    minimum_mb: float = 512.0
    maximum_mb: float = 1_048_576.0
    address: str = ""


def read_memory_readings(path: Path) -> tuple[MemoryReading, ...]:
    """Return the rows of a file. Raises MeasuredError."""
    return tuple(_parse_reading(row) for row in read_rows(path, MEMORY_READINGS))


def _parse_reading(row: MeasurementRow) -> MemoryReading:
    place = row.place
    values: dict[str, str | float] = {"row": f"line {row.line}"}
    for column, cell in row.cells.items():
        if column in _RANGE_OF_NUMBER:
            values[column] = _parse_number(place, column, cell, row.number_style)
        else:
            values[column] = one_line(cell.lower() if column == "phase" else cell)
    needed_columns = (*_NEEDED, "second") if "series" in values else _NEEDED
    for needed in needed_columns:
        if needed not in values:
            raise MeasuredError(f"{place}: '{needed}' is empty.")
    reading = msgspec.convert(values, MemoryReading)
    if reading.minimum_mb > reading.maximum_mb:
        raise MeasuredError(f"{place}: 'maximum_mb' is below the minimum of {reading.minimum_mb:,.0f}.")
    return reading


def _parse_number(place: str, column: str, text: str, style: NumberStyle) -> float:
    try:
        number = style.number(text)
    except ValueError as error:
        raise MeasuredError(f"{place}: '{one_line(text)[:40]}' in '{column}' {error}.") from None
    least, most = _RANGE_OF_NUMBER[column]
    if not least <= number <= most:
        raise MeasuredError(f"{place}: '{column}' must be between {least:,} and {most:,}.")
    return number
