"""Reads and writes CSV files in the forms that spreadsheets and scripts use.

Columns are separated by commas, semicolons, tabs or bars, with or without a `sep=;` line. Titles may appear above the
headings, and empty lines anywhere. `NumberStyle` detects the decimal separator of the file.

Writing needs care. Spreadsheets treat a cell as a formula based on its first character, even if it is quoted, and names
in a lab come from untrusted inventories. Such text gets a leading apostrophe, which marks it as text. Without a byte
order mark, spreadsheets assume the wrong encoding.
"""

import csv
import io
import re
import unicodedata
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path

import msgspec

from hvgui.exchange.files.atomic_write import atomic_write
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import Replaceable, no_file

_SEPARATORS = ";\t|,"
"""The comma comes last, because it also occurs in titles and numbers."""
_SAMPLE_LINES = 50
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
_GROUPING_SPACES = re.compile(r"(?<=\d)[\s\u00a0\u202f'’](?=\d{3})")
_PLAIN = re.compile(r"[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?")

_FORMULA = ("=", "+", "-", "@", "\t", "\r")
_NUMBER = re.compile(r"-?\d+([.,]\d+)?([eE][+-]?\d+)?", re.ASCII)
_FORMULA_IN_TEXT = re.compile(r'(?:^|(?<=[\t\r\n]))(?="?[=+@-])')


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
    declared = _SEPARATOR_LINE.fullmatch(first.rstrip("\r"))
    if declared is not None:
        return CsvTable(declared[1], _rows(rest, declared[1], skipped_lines=1))
    separator = _separator_of(text)
    return CsvTable(separator, _rows(text, separator))


def _rows(text: str, separator: str, skipped_lines: int = 0) -> list[CsvRow]:
    csv.field_size_limit(_LONGEST_CELL)
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, strict=True)
    may_have_escapes = "'" in text
    rows = []
    try:
        for cells in reader:
            if not "".join(cells).strip():
                continue
            texts = [unescape_formula(cell) for cell in cells] if may_have_escapes else cells
            rows.append(CsvRow(reader.line_num + skipped_lines, texts))
    except csv.Error as error:
        raise NotCsvError(reader.line_num + skipped_lines, str(error)) from None
    return rows


def _separator_of(text: str) -> str:
    """Return the separator that gives the most rows of equal width. The widest rows break a tie."""
    end = 0
    for _ in range(_SAMPLE_LINES):
        following = text.find("\n", end) + 1
        if not following:
            end = len(text)
            break
        end = following
    return max(_SEPARATORS, key=lambda separator: _separator_score(text[:end], separator))


def _separator_score(text: str, separator: str) -> tuple[int, int]:
    """Return how many rows have the most common width, and that width."""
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
        if decimal:
            self._decimal = decimal
        elif points != commas:
            self._decimal = "." if points > commas else ","
        elif separator == ",":
            self._decimal = "."  # Comma-separated files use decimal points.
        else:
            self._decimal = ""

    def number(self, text: str) -> float:
        """Return the number in a cell. Raises ValueError, or AmbiguousNumberError where it could be two numbers."""
        if not text.isascii():
            text = unicodedata.normalize("NFKC", text)  # Full-width digits and other variants of the same characters.
        plain = _GROUPING_SPACES.sub("", text).strip()
        if (self._are_whole or not self._decimal) and _EITHER.fullmatch(plain):
            digits = re.sub(r"[.,]", "", plain)
            if self._are_whole:
                return float(digits)
            raise AmbiguousNumberError(f"can mean {digits} or {plain.replace(',', '.')}")
        # A number that is valid in only one style is read in that style, even in a file that mixes both.
        if _COMMA.fullmatch(plain) or (self._decimal == "," and not _POINT.fullmatch(plain)):
            if _is_grouped(plain, "."):
                plain = plain.replace(".", "")
            plain = plain.replace(",", ".")
        elif _is_grouped(plain, ","):
            plain = plain.replace(",", "")
        if not _PLAIN.fullmatch(plain):
            raise ValueError("isn't a number")
        return float(plain)


def _is_grouped(text: str, sign: str) -> bool:
    """Return whether `sign` is used as the thousands separator."""
    other = "," if sign == "." else "."
    integer_part = text.partition(other)[0].lstrip("+-")
    groups = integer_part.split(sign)
    return len(groups) > 1 and 1 <= len(groups[0]) <= 3 and all(len(group) == 3 for group in groups[1:])


def write_csv(path: Path, rows: Iterable[Sequence[str]], privacy: Privacy, replaceable: Replaceable = no_file) -> None:
    """Write a CSV file: the headings first, then the rows. Raises OSError."""
    with atomic_write(path, privacy, replaceable) as draft, draft.open("w", newline="", encoding="utf-8-sig") as file:
        csv.writer(file).writerows([escape_formula(cell) for cell in row] for row in rows)


def tab_separated(rows: Iterable[Sequence[str]]) -> str:
    """Return rows as text for the clipboard, which a spreadsheet pastes as columns."""
    text = io.StringIO()
    writer = csv.writer(text, delimiter="\t", lineterminator="\n")
    writer.writerows([escape_formula(cell) for cell in row] for row in rows)
    return text.getvalue()


def escape_lines(text: str) -> str:
    """Escape sentences for the clipboard. A spreadsheet pastes each line as a cell, and it may begin with a name."""
    return _FORMULA_IN_TEXT.sub("'", text)


def unescape_formula(cell: str) -> str:
    """Undo `escape_formula`: return the original text of a cell."""
    if cell.startswith("'") and cell[1:].startswith(_FORMULA):
        return cell[1:]
    return cell


def escape_formula(cell: str) -> str:
    """Escape a cell so that spreadsheets don't treat it as a formula. Numbers stay numbers."""
    if cell.startswith(_FORMULA) and not _NUMBER.fullmatch(cell):
        return f"'{cell}"
    return cell
