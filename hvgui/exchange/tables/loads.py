"""Reads loads that were measured over some time, as Live Optics and Azure Migrate list them.

Live Optics has an average and a peak for each. Azure Migrate has one value, which stands for both. The `CPUUsage` of
Get-VM isn't read: it is one instant, and a share of the host.
"""

import re
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.exchange.tables.cells import MEMORY, Cells
from hvgui.exchange.tables.headings import words_of
from hvgui.exchange.tables.table import ListedVm, MeasuredLoad, unit_of

_PEAK = re.compile(r"\b(?:peak|max|maximum|p ?95|95 ?(?:th)?)\b")
_AVERAGE = re.compile(r"\b(?:avg|average|mean|utili[sz]ation)\b")
_PERCENT = re.compile(r"%|\bpercent(?:age)?\b|\bpct\b")
_DISK_OPERATIONS = re.compile(r"disk \d+ (?:read|write) ops\b")
_TITLES = {"cpu": "processor load", "memory": "memory load", "memory_bytes": "memory load", "iops": "IOPS"}


class RowLoads(NamedTuple):
    """The loads of one row. The memory is given as a share, in bytes, or both."""

    cpu: MeasuredLoad | None = None
    memory: MeasuredLoad | None = None
    memory_bytes: MeasuredLoad | None = None
    iops: MeasuredLoad | None = None

    def applied_to(self, vm: ListedVm) -> ListedVm:
        """Return the VM with these loads. Of two measurements, the higher one counts."""
        if not any(self):
            return vm
        memory = self.memory
        size = self.memory_bytes
        if size is not None:
            memory = MeasuredLoad(min(1.0, size.average / vm.memory_bytes), min(1.0, size.peak / vm.memory_bytes))
        return replace(
            vm,
            cpu_load=_higher(vm.cpu_load, self.cpu),
            memory_load=_higher(vm.memory_load, memory),
            iops_load=_higher(vm.iops_load, self.iops),
        )


def _higher(*loads: MeasuredLoad | None) -> MeasuredLoad | None:
    return max(filter(None, loads), key=lambda load: load.average, default=None)


def load_columns(headings: Sequence[str]) -> dict[int, tuple[str, str]]:
    """Return the columns with loads, each with the field of `RowLoads` and with `average` or `peak`."""
    columns = {}
    for place, heading in enumerate(headings):
        heading_words = words_of(heading)
        if _DISK_OPERATIONS.match(heading_words):
            columns[place] = "iops", "average"
            continue
        measure = _measure_in(heading_words)
        if not measure or re.search(r"host|read|write|limit|reserv|stop", heading_words):
            continue
        if field := _field_in(heading_words, has_unit=unit_of(heading)[1] is not None):
            columns[place] = field, measure
    return columns


def _measure_in(heading_words: str) -> str:
    if _PEAK.search(heading_words):
        return "peak"
    if _AVERAGE.search(heading_words):
        return "average"
    return ""


def _field_in(heading_words: str, *, has_unit: bool) -> str:
    """Return the field of `RowLoads` that a heading is about, or an empty text."""
    is_utilization = "utili" in heading_words and not has_unit and "hz" not in heading_words
    is_share = _PERCENT.search(heading_words) or is_utilization
    is_memory = re.search(r"\bmem|\bram\b", heading_words)
    is_limit = "max" in heading_words
    if is_share and re.search("cpu|processor", heading_words):
        return "cpu"
    if is_memory and is_share:
        return "memory"
    if is_memory and has_unit and not is_limit:
        return "memory_bytes"
    if "iops" in heading_words and not is_limit:
        return "iops"
    return ""


def load_title(field: str, measure: str) -> str:
    """Return what a column of `load_columns` is used as: `peak processor load`."""
    return f"{measure} {_TITLES[field]}"


def read_loads(cells: Cells) -> list[RowLoads]:
    """Return the loads of each row."""
    columns: dict[tuple[str, str], list[list[float | None]]] = {}
    for place, (field, measure) in load_columns(cells.table.headings).items():
        values: list[float | None]
        if field == "memory_bytes":
            values = [size or None for size in cells.likely_bytes(place, MEMORY)]
        elif field == "iops":
            values = cells.numbers(place)
        else:
            values = _shares(cells.column(place))
        columns.setdefault((field, measure), []).append(values)
    if not columns:
        return [RowLoads()] * len(cells.names)

    def load(field: str, row: int) -> MeasuredLoad | None:
        combine = sum if field == "iops" else max  # Each disk has columns for its reads and its writes.
        known = []
        for measure in ("average", "peak"):
            in_row = [column[row] for column in columns.get((field, measure), ())]
            if numbers := [value for value in in_row if value is not None]:
                known.append(combine(numbers))
        return MeasuredLoad(min(known), max(known)) if known else None

    return [RowLoads(*(load(field, row) for field in RowLoads._fields)) for row in range(len(cells.names))]


def _shares(column: Sequence[object]) -> list[float | None]:
    """Return percentages as shares. A workbook stores a cell that it shows as 35% as 0.35."""
    numbers = [re.fullmatch(r"\s*(\d{1,4}(?:[.,]\d+)?)\s*%?\s*", str(cell)) for cell in column]
    percents = [None if number is None else float(number[1].replace(",", ".")) for number in numbers]
    are_shares = max(filter(None, percents), default=0) <= 1 and not any("%" in str(cell) for cell in column)
    divisor = 1 if are_shares else 100
    return [None if percent is None else min(1.0, percent / divisor) for percent in percents]
