"""Reads and writes CSV files in the forms that spreadsheets and scripts use.

Columns are separated by commas, semicolons, tabs or bars, with or without a `sep=;` line. Titles may appear above the
headings, and empty lines anywhere. `NumberStyle` detects the decimal separator of the file.

Writing needs care. Spreadsheets treat a cell as a formula based on its first character, even if it is quoted, and names
in a lab come from untrusted inventories. Such text gets a leading apostrophe, which marks it as text. Without a byte
order mark, spreadsheets assume the wrong encoding.
"""

from __future__ import annotations

import csv
import io
import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path

import msgspec

from hvgui.exchange.files.atomic_write import atomic_write

_SEPARATORS = ";\t|,"
"""The comma comes last, because it also occurs in titles and numbers."""
_LOOKED_AT = 50
"""Number of lines used to detect the separator."""
_SEPARATOR_LINE = re.compile(r'\s*"?sep=(.)"?[\s,;]*', re.IGNORECASE)
_LONGEST_CELL = 2**24
# Patterns that occur only with a decimal point, only with a decimal comma, and with both.
_POINT = re.compile(
    r"[-+]?(?:\d{1,3}(?:,\d{3})+\.\d+|\d{1,3}(?:,\d{3}){2,}|\d*\.(?:\d{1,2}|\d{4,})|0?\.\d+|\d{4,}\.\d+)(?:[eE][+-]?\d+)?"
)
_COMMA = re.compile(
    r"[-+]?(?:\d{1,3}(?:\.\d{3})+,\d+|\d{1,3}(?:\.\d{3}){2,}|\d*,(?:\d{1,2}|\d{4,})|0?,\d+|\d{4,},\d+)(?:[eE][+-]?\d+)?"
)
_EITHER = re.compile(r"[-+]?[1-9]\d{0,2}[.,]\d{3}")
_SPACES = re.compile(r"(?<=\d)[\s\u00a0\u202f'’](?=\d{3})")
_PLAIN = re.compile(r"[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?")

_FORMULA = ("=", "+", "-", "@", "\t", "\r")
_NUMBER = re.compile(r"-?\d+(\.\d+)?([eE][+-]?\d+)?", re.ASCII)


class NotCsvError(ValueError):
    """Raised if the text isn't CSV. `line` is the line of the error, counted from 1."""

    def __init__(self, line: int, why: str) -> None:
        super().__init__(why)
        self.line = line


class AmbiguousNumberError(ValueError):
    """Raised for a number like `1.234` if the file doesn't show whether the dot separates thousands or decimals."""


class CsvRow(msgspec.Struct, frozen=True, gc=False):
    """One row, and the line of the file on which it ends."""

    line: int
    cells: list[str]


class CsvTable(msgspec.Struct, frozen=True):
    """All non-empty rows, including titles and headings."""

    separator: str
    rows: list[CsvRow]


def read_csv(text: str) -> CsvTable:
    """Return the rows of a CSV text. Raises NotCsvError."""
    first, _, rest = text.partition("\n")
    named = _SEPARATOR_LINE.fullmatch(first.rstrip("\r"))
    if named is not None:
        return CsvTable(named[1], _rows(rest, named[1], before=1))
    separator = _separator_of(text)
    return CsvTable(separator, _rows(text, separator))


def _rows(text: str, separator: str, before: int = 0) -> list[CsvRow]:
    csv.field_size_limit(_LONGEST_CELL)
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, strict=True)
    has_guards = "'" in text
    try:
        return [
            CsvRow(reader.line_num + before, [unescape_formula(cell) for cell in cells] if has_guards else cells)
            for cells in reader
            if "".join(cells).strip()
        ]
    except csv.Error as error:
        raise NotCsvError(reader.line_num + before, str(error)) from None


def _separator_of(text: str) -> str:
    """Return the separator that gives the most rows of equal width. The widest rows break a tie."""
    end = 0
    for _ in range(_LOOKED_AT):
        following = text.find("\n", end) + 1
        if not following:
            end = len(text)
            break
        end = following
    return max(_SEPARATORS, key=lambda one: _fit(text[:end], one))


def _fit(text: str, separator: str) -> tuple[int, int]:
    widths: Counter[int] = Counter()
    try:
        for cells in csv.reader(io.StringIO(text, newline=""), delimiter=separator):
            if len(cells) > 1 and any(cell.strip() for cell in cells):
                widths[len(cells)] += 1
    except csv.Error:
        return 0, 0
    return max(((count, width) for width, count in widths.items()), default=(0, 0))


def find_heading_row(rows: Sequence[Sequence[str]], known: Iterable[str], most: int = 30) -> int | None:
    """Return the number of the row with the most `known` headings, or None if no row has any."""
    names = {heading_key(name) for name in known}
    scores = [len(names.intersection(heading_key(cell) for cell in row)) for row in rows[:most]]
    best = max(scores, default=0)
    return scores.index(best) if best else None


def first_full_row(rows: Sequence[Sequence[str]], most: int = 30) -> int:
    """Return the number of the first row with the highest count of filled cells. Title rows have fewer."""
    filled = [sum(bool(cell.strip()) for cell in row) for row in rows[:most]]
    return filled.index(max(filled)) if filled else 0


def heading_key(heading: str) -> str:
    """Normalize a heading: ignore case, width, spaces, underscores, brackets and hyphens."""
    return re.sub(r"[\s_()\[\]./:*-]+", "", unicodedata.normalize("NFKC", heading)).casefold()


class NumberStyle:
    """How a table writes numbers: `117.5` and `1,024`, or `117,5` and `1.024`."""

    def __init__(self, cells: Iterable[str], separator: str, *, are_whole: bool = False, decimal: str = "") -> None:
        """`are_whole`: the table has no fractions, so `1.024` and `1,024` both mean 1024.

        `decimal`: the decimal separator, if known.
        """
        self._are_whole = are_whole
        points = commas = 0
        for cell in cells:
            text = cell.strip()
            if "," in text or "." in text:
                points += _POINT.fullmatch(text) is not None
                commas += _COMMA.fullmatch(text) is not None
        self._decimal = decimal or ("." if points > commas else "," if commas > points else "")
        if not self._decimal and separator == ",":
            self._decimal = "."  # comma-separated files use decimal points

    def number(self, text: str) -> float:
        """Return the number in a cell. Raises ValueError, or AmbiguousNumberError where it could be two numbers."""
        # Full-width digits and other Unicode variants of the same characters.
        plain = _SPACES.sub("", text if text.isascii() else unicodedata.normalize("NFKC", text)).strip()
        if (self._are_whole or not self._decimal) and _EITHER.fullmatch(plain):
            digits = re.sub(r"[.,]", "", plain)
            if self._are_whole:
                return float(digits)
            raise AmbiguousNumberError(f"can mean {digits} or {plain.replace(',', '.')}")
        # A number that is valid in only one style is read in that style, even in a file that mixes both.
        if _COMMA.fullmatch(plain) or (self._decimal == "," and not _POINT.fullmatch(plain)):
            plain = plain.replace(".", "").replace(",", ".") if _is_grouped(plain, ".") else plain.replace(",", ".")
        elif _is_grouped(plain, ","):
            plain = plain.replace(",", "")
        if not _PLAIN.fullmatch(plain):
            raise ValueError("isn't a number")
        return float(plain)


def _is_grouped(text: str, sign: str) -> bool:
    """Return whether `sign` is used as the thousands separator."""
    other = "," if sign == "." else "."
    whole = text.partition(other)[0].lstrip("+-")
    groups = whole.split(sign)
    return len(groups) > 1 and 1 <= len(groups[0]) <= 3 and all(len(group) == 3 for group in groups[1:])


def write_csv(path: Path, rows: Iterable[Sequence[str]]) -> None:
    """Write a CSV file: the headings first, then the rows. Raises OSError."""
    with atomic_write(path) as draft, draft.open("w", newline="", encoding="utf-8-sig") as file:
        csv.writer(file).writerows([escape_formula(cell) for cell in row] for row in rows)


def unescape_formula(cell: str) -> str:
    """Undo `as_text`: return the original text of a cell."""
    return cell[1:] if cell.startswith("'") and cell[1:].startswith(_FORMULA) else cell


def escape_formula(cell: str) -> str:
    """Escape a cell so that spreadsheets don't treat it as a formula. Numbers stay numbers."""
    return f"'{cell}" if cell.startswith(_FORMULA) and not _NUMBER.fullmatch(cell) else cell
