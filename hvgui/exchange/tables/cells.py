"""Reads the sizes and counts in the columns of a list of VMs, and asks where a unit or a number is ambiguous.

Few tables state the unit of a size. A unit in a cell or heading is used if there is one. Otherwise it is inferred from
the column's values, since VMs don't have 4,096 GB of memory each.
"""

import math
import re
import statistics
from collections.abc import Callable, Sequence

import msgspec

from hvgui.cluster.values.units import GIB, KIB, MIB, TIB, format_bytes
from hvgui.exchange.files.csv_files import AmbiguousNumberError
from hvgui.exchange.findings import Findings
from hvgui.exchange.tables.questions import BOTH, N_MINUS_1, STORAGE, OpenQuestionError, TableQuestions, some_of
from hvgui.exchange.tables.table import (
    PLAUSIBLE_DISK_BYTES,
    PLAUSIBLE_MEMORY_BYTES,
    SourceTable,
    VerdictName,
    cell_text,
    column_letters,
    without_zero_decimals,
)

Sizes = tuple[int | None, ...]
"""The sizes in one cell, in bytes. None stands for a part that isn't a size."""
_UNITS = {"bytes": 1, "KB": KIB, "MB": MIB, "GB": GIB, "TB": TIB}
_UNIT_NAMES = {size: name for name, size in _UNITS.items()}
_SEVERAL_SIZES = re.compile(r"\s*(?:[;|\n]|(?<!\d[Ee])\+|,\s|(?<=[Bb]),)\s*")
_TIMES = re.compile(r"([1-9]\d?)\s*[x\u00d7*]\s*(\d.*)", re.IGNORECASE)
_NOTHING = re.compile(r"|[-\u2013\u2014/]+|n/?a|none|null|no|nein|keine?", re.IGNORECASE)
_WORDED_COUNT = re.compile(r"(?:(\d\d?) ?[x\u00d7*] ?)?(\d{1,4}) ?(?:v?cpus?|v?cores?)?", re.IGNORECASE | re.ASCII)
_THREE_DECIMALS = re.compile(r"[1-9]\d{0,2}\.\d{3}(?!\d)")
_OTHER_DECIMALS = re.compile(r"\.\d\d?(?!\d)|\.\d{4}|\d{4}\.|\b0\.|,\d{3}")
_NUMBERS = "numbers"
"""The subject of the question about the number format."""
_MAX_VCPUS = 4_096


def _memory_unit(usual: float, largest: float) -> int:
    if largest >= 256 * MIB or usual >= 128 * MIB:
        return 1
    if usual >= 512 * KIB:
        return KIB
    if usual >= 256:
        return MIB
    return GIB


def _disk_unit(usual: float, largest: float) -> int:
    # New dynamic disks have a few MB, so one large value says more than the typical one.
    if largest >= 4 * GIB or usual >= GIB / 4:
        return 1
    if usual >= 16 * MIB:
        return KIB
    if usual >= 8_000:
        return MIB
    return GIB


class SizeKind(msgspec.Struct, frozen=True):
    """What is plausible for a kind of size. The limits are estimates."""

    unit_by_values: Callable[[float, float], int]
    """Infers a unit from the typical and the largest number of a column."""
    plausible: range
    """For the typical VM."""
    rare_bytes: int
    """A single size below this may have been typed in the next larger unit."""
    max_usual_bytes: int
    """The next larger unit is worth a question if the typical VM stays below this with it."""
    decides: tuple[VerdictName, ...]


MEMORY = SizeKind(_memory_unit, PLAUSIBLE_MEMORY_BYTES, 128 * MIB, 768 * GIB, N_MINUS_1)
DISK = SizeKind(_disk_unit, range(GIB, PLAUSIBLE_DISK_BYTES.stop), 4 * GIB, 16 * TIB, STORAGE)
USED_SPACE = SizeKind(_disk_unit, range(PLAUSIBLE_DISK_BYTES.stop), 0, 0, ())


def total_bytes(sizes: Sizes) -> int:
    """Return the sum of the sizes that could be read."""
    return sum(filter(None, sizes))


class Cells:
    """The cells of the rows that are VMs. Each method returns a value for each row."""

    def __init__(
        self,
        table: SourceTable,
        rows: Sequence[Sequence[object]],
        names: Sequence[str],
        questions: TableQuestions,
        findings: Findings,
    ) -> None:
        self.table = table
        self.names = names
        self._rows = rows
        self._questions = questions
        self._findings = findings
        self._units: dict[int, int] = {}

    def label(self, place: int) -> str:
        """Return what a column is called in questions: its heading, and its letter unless the heading is unique."""
        heading = self.table.headings[place]
        letter = f"column {column_letters(place)}"
        if heading and self.table.headings.index(heading) == place:
            return heading
        return f"{heading} in {letter}" if heading else letter

    def column(self, place: int | None) -> list[object]:
        """Return the cells as they are."""
        if place is None:
            return [None] * len(self._rows)
        return [row[place] if place < len(row) else None for row in self._rows]

    def texts(self, place: int | None) -> list[str]:
        """Return the cells as text."""
        if place is None:
            return [""] * len(self._rows)
        return list(map(cell_text, self.column(place)))

    def expect_numbers(self, title: str, places: Sequence[int]) -> None:
        """Find out what points and commas mean. Raises OpenQuestionError if the table doesn't show it."""
        self.table.expect_numbers(*places)
        written: list[tuple[int, str]] = []
        for place in places:
            for distinct_cell in dict.fromkeys(self.column(place)):
                texts = [part for part in _parts(distinct_cell) if isinstance(part, str)]
                written += [(place, text) for text in texts if not text.isdecimal()]
        # A workbook or a file with commas is taken to have decimal points, but `1.024` may have been typed or pasted.
        shows_points = any(_OTHER_DECIMALS.search(cell) for _, cell in written)
        for place, cell in written:
            try:
                size = self.table.size_of(cell, 1_000)
            except AmbiguousNumberError as error:
                ambiguity = f"column '{self.label(place)}': '{cell}' {error}"
                assumed = ""
            else:
                number = _THREE_DECIMALS.match(cell)
                if shows_points or number is None or size is None or not self._is_fraction(number[0]):
                    continue
                ambiguity = (
                    f"column '{self.label(place)}': '{cell}' can mean {number[0].replace('.', '')} or {number[0]}"
                )
                assumed = "decimals"
            sentence = f"In the {ambiguity}. Is the separator a thousands separator or a decimal mark?"
            question = self._questions.ask(_NUMBERS, sentence, ("thousands", "decimals"), assumed, BOTH)
            if not question.answer:
                raise OpenQuestionError(
                    f"{title}, {ambiguity}. Write the numbers without thousands separators.", question
                )
            is_comma = ("," in cell) == (question.answer == "decimals")
            self.table.expect_numbers(*places, decimal="," if is_comma else ".")
            return

    def _is_fraction(self, text: str) -> bool:
        return self._number(text) == float(text)

    def numbers(self, place: int) -> list[float | None]:
        """Return the numbers without a unit."""
        column = self.column(place)
        by_cell = {cell: self._number(cell) for cell in set(column)}
        return [by_cell[cell] for cell in column]

    def _number(self, cell: object) -> float | None:
        try:
            return self.table.number((cell,), 0)
        except AmbiguousNumberError:  # only in a column that isn't used, where the larger reading raises the question
            return float(re.sub(r"\D", "", str(cell)))

    def counts(self, place: int | None) -> list[int]:
        """Return numbers of processors, also from `4 vCPU` and `2 x 8`. 0: there is none."""
        column = self.column(place)
        by_cell = {cell: self._count(cell) for cell in set(column)}
        return [by_cell[cell] for cell in column]

    def _count(self, cell: object) -> int:
        worded = _WORDED_COUNT.fullmatch(without_zero_decimals(cell_text(cell)))
        count = int(worded[1] or 1) * int(worded[2]) if worded else (self._number(cell) or 0)
        return math.ceil(count) if 1 <= count <= _MAX_VCPUS else 0

    def has_unit(self, place: int) -> bool:
        """Return whether the heading or a cell names a unit of size."""
        if self.table.unit(place) is not None:
            return True
        texts = (cell for cell in set(self.column(place)) if isinstance(cell, str) and cell[-1:].isalpha())
        return any(text[0].isdigit() and total_bytes(self._sizes_in(text, 0)) for text in texts)

    def likely_bytes(self, place: int, kind: SizeKind) -> list[int]:
        """Return the sums of `likely_sizes`."""
        return list(map(total_bytes, self.likely_sizes(place, kind)))

    def likely_sizes(self, place: int, kind: SizeKind) -> list[Sizes]:
        """Return what a column that isn't used would hold as sizes of this kind, without asking anything."""
        numbers = self._plain_numbers(place)
        column = self.column(place)
        unit = self.table.unit(place)
        if not unit:
            unit = kind.unit_by_values(statistics.median(numbers), max(numbers)) if numbers else 1
        by_cell = {cell: self._sizes_in(cell, unit) for cell in set(column)}
        return [by_cell[cell] for cell in column]

    def sizes(self, place: int | None, kind: SizeKind) -> list[Sizes]:
        """Return the sizes of a column that is used, and ask for its unit unless it's certain."""
        if place is None:
            return [()] * len(self._rows)
        numbers = self._plain_numbers(place)
        column = self.column(place)
        unit, is_settled = self._unit(place, numbers, kind) if numbers else (1, True)
        by_cell = {cell: self._sizes_in(cell, unit) for cell in set(column)}
        self._units[place] = unit
        if is_settled:
            by_cell |= self._in_larger_unit(place, unit, kind)
        return [by_cell[cell] for cell in column]

    def bytes_in(self, row: Sequence[object], place: int | None) -> int:
        """Return the size that another row, such as a total, has in a column whose `sizes` were read."""
        if place is None or place not in self._units or place >= len(row):
            return 0
        return total_bytes(self._sizes_in(row[place], self._units[place]))

    def _plain_numbers(self, place: int) -> list[float]:
        column = self.column(place)
        by_cell = {cell: list(filter(None, map(self._number, _parts(cell)))) for cell in set(column)}
        return [number for cell in column for number in by_cell[cell]]

    def _sizes_in(self, cell: object, unit: int) -> Sizes:
        sizes: list[int | None] = []
        for part in _parts(cell):
            try:
                size = self.table.size_of(part, unit)
            except AmbiguousNumberError:
                size = self.table.size_of(re.sub("[.,]", "", str(part)), unit)
            if size or (size is None and not _NOTHING.fullmatch(cell_text(part))):
                sizes.append(size)
        return tuple(sizes)

    def _unit(self, place: int, numbers: Sequence[float], kind: SizeKind) -> tuple[int, bool]:
        """Return the unit of a column's plain numbers, and whether it's certain or can't affect a verdict."""
        stated_unit = self.table.unit(place)
        usual = statistics.median(numbers)
        label = self.label(place)
        unit = stated_unit or kind.unit_by_values(usual, max(numbers))
        if stated_unit:
            is_certain = round(usual * stated_unit) in kind.plausible
            may_be_larger = usual * stated_unit < kind.plausible.start
        elif unit == 1:
            # KVM counts memory in KB, and its largest VMs then look like tiny ones in bytes.
            may_be_larger = kind is MEMORY and usual < 512 * MIB
            is_certain = not may_be_larger
        else:
            is_certain = False
            may_be_larger = usual * unit * KIB <= kind.max_usual_bytes
        if is_certain and self._questions.given(label) not in map(str.casefold, _UNITS):
            return unit, True
        unit_name = _UNIT_NAMES[unit]
        sentence = f"What is the unit of the column '{label}'? A typical value is {usual:,.10g}."
        question = self._questions.ask(label, sentence, tuple(_UNITS), unit_name, kind.decides if may_be_larger else ())
        if not question.is_answered:
            text = f"The column heading has no unit. {unit_name} was assumed."
            if stated_unit:
                text = f"A typical value is {format_bytes(round(usual * unit))}, which is unlikely. Check the unit."
            self._findings.doubt(label, text)
        return _UNITS[question.answer], not question.is_answered and not may_be_larger

    def _in_larger_unit(self, place: int, unit: int, kind: SizeKind) -> dict[object, Sizes]:
        """Ask whether outliers, such as 64 among 4096 and 8192, are in a larger unit. If so, return their sizes."""
        is_stated = self.table.unit(place) is not None
        if unit != MIB and (unit != GIB or is_stated):
            return {}
        column = self.column(place)
        numbers = self.numbers(place)
        least = kind.rare_bytes * (1 if is_stated else 2) / unit
        rows = [row for row, number in enumerate(numbers) if number and number < least]
        if not rows or (unit == MIB and kind is DISK and is_stated):
            return {}
        names = [self.names[row] for row in rows]
        options = (_UNIT_NAMES[unit], _UNIT_NAMES[unit * KIB])
        sentence = (
            f"In the column '{self.label(place)}', the value of {some_of(names)} is as small as {numbers[rows[0]]:g}. "
            f"Is that {options[0]} or {options[1]}?"
        )
        subject = f"small values of {self.label(place)}"
        if self._questions.ask(subject, sentence, options, options[0], kind.decides, vms=names).answer == options[0]:
            return {}
        return {column[row]: self._sizes_in(column[row], unit * KIB) for row in rows}


def _parts(cell: object) -> Sequence[object]:
    """Return a cell, or the sizes that it lists: `100 GB; 900 GB`, `2 x 500`."""
    if not isinstance(cell, str) or cell.isdecimal():
        return (cell,)
    parts: list[object] = []
    for part in _SEVERAL_SIZES.split(cell.strip()):
        times = _TIMES.fullmatch(part)
        if times:
            parts += [times[2]] * int(times[1])
        else:
            parts.append(part)
    return parts
