"""Reads published measurements of Hyper-V from a CSV file, such as the one that ships with hvgui.

A row needs `id`, `job`, `quantity` and `measured`. The other columns of the shipped file may be missing or empty. A
`note` may begin with facts that have no column, as in `[vcpus=4 simultaneous=20]`.
"""

import re
from collections.abc import Iterator
from pathlib import Path

import msgspec

from hvgui.exchange.files.csv_files import NumberStyle
from hvgui.lab.batch.measurement_table import MeasuredError, MeasurementKind, MeasurementRow, read_rows
from hvgui.shipped import shipped_file

SHIPPED_ROWS = "measurements/published_hyper_v.csv"
_NEEDED = ("id", "job", "quantity", "measured")
_OPTIONAL_NUMBERS = ("link_gbit", "links", "vm_count", "memory_gb", "used_memory_gb", "disk_gb")
_TEXTS = ("release", "transport", "activity", "file_system", "storage", "unit", "tuned_on", "storage_decides")
PUBLISHED_TIMES = MeasurementKind(
    "times of Hyper-V's jobs",
    needed=tuple((column,) for column in _NEEDED),
    optional=(*_OPTIONAL_NUMBERS, *_TEXTS, "source", "note"),
    numbers=("measured", *_OPTIONAL_NUMBERS),
)
_MAX_NUMBER = 1e9
_FACTS = re.compile(r"\[(.*?)\]")


class PublishedRow(msgspec.Struct, frozen=True, kw_only=True):
    """One measurement. A number that its source doesn't state is 0, and a text is empty."""

    id: str
    job: str
    quantity: str
    measured: float
    unit: str = ""
    release: str = ""
    transport: str = ""
    link_gbit: float = 0.0
    links: float = 0.0
    vm_count: float = 0.0
    memory_gb: float = 0.0
    used_memory_gb: float = 0.0
    activity: str = ""
    disk_gb: float = 0.0
    file_system: str = ""
    storage: str = ""
    tuned_on: str = ""
    """`yes`: the model was fitted to it."""
    storage_decides: str = ""
    """`yes`: it depends on a speed of the storage that the source doesn't state."""
    source: str = ""
    note: str = ""

    @property
    def facts(self) -> dict[str, str]:
        """Return the facts at the beginning of the note."""
        match = _FACTS.match(self.note)
        if match is None:
            return {}
        pairs = (word.partition("=") for word in match[1].split())
        return {key: value for key, _, value in pairs}


def read_published(path: Path | None = None) -> tuple[PublishedRow, ...]:
    """Return the rows of a file, or else the shipped ones. Raises MeasuredError."""
    shipped = tuple(_read_rows(shipped_file(SHIPPED_ROWS)))
    if path is None:
        return shipped
    # Another copy of a row may be from before the model was fitted to it.
    fitted = {(row.id, row.measured) for row in shipped if row.tuned_on == "yes"}
    rows = list(_read_rows(path))
    for index, row in enumerate(rows):
        if (row.id, row.measured) in fitted:
            rows[index] = msgspec.structs.replace(row, tuned_on="yes")
    return tuple(rows)


def _read_rows(path: Path) -> Iterator[PublishedRow]:
    for row in read_rows(path, PUBLISHED_TIMES):
        yield _parse_row(row)


def _parse_row(row: MeasurementRow) -> PublishedRow:
    for needed in _NEEDED:
        if needed not in row.cells:
            raise MeasuredError(f"{row.place}: '{needed}' is empty.")
    values: dict[str, str | float] = dict(row.cells)
    for column in PUBLISHED_TIMES.numbers:
        if column in row.cells:
            values[column] = _parse_number(row.place, column, row.cells[column], row.number_style)
    return msgspec.convert(values, PublishedRow)


def _parse_number(place: str, column: str, text: str, style: NumberStyle) -> float:
    try:
        number = style.number(text)
    except ValueError as error:
        raise MeasuredError(f"{place}: '{text[:40]}' in '{column}' {error}.") from None
    if not 0 < number <= _MAX_NUMBER:
        raise MeasuredError(f"{place}: '{column}' must be more than 0, and at most {_MAX_NUMBER:,.0f}.")
    return number
