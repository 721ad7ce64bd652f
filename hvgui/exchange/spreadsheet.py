"""Tables for spreadsheets: the one way in which hvgui writes CSV.

Spreadsheets treat a cell as a formula based on its first character, even if it is quoted, and names in a lab come from
untrusted inventories. Such text gets a leading apostrophe, which marks it as text. Without a byte order mark,
spreadsheets assume the wrong encoding.
"""

from __future__ import annotations

import csv
import re
from collections.abc import Iterable, Sequence
from pathlib import Path

from hvgui.exchange.whole_file import written_whole

_FORMULA = ("=", "+", "-", "@", "\t", "\r")
_NUMBER = re.compile(r"-?\d+(\.\d+)?([eE][+-]?\d+)?", re.ASCII)


def write_table(path: Path, rows: Iterable[Sequence[str]]) -> None:
    """Write a CSV file: the headings first, then the rows. Raises OSError."""
    with written_whole(path) as draft, draft.open("w", newline="", encoding="utf-8-sig") as file:
        csv.writer(file).writerows([as_text(cell) for cell in row] for row in rows)


def without_guard(cell: str) -> str:
    """Undo `as_text`: return the original text of a cell."""
    return cell[1:] if cell.startswith("'") and cell[1:].startswith(_FORMULA) else cell


def as_text(cell: str) -> str:
    """Escape a cell so that spreadsheets don't treat it as a formula. Numbers stay numbers."""
    return f"'{cell}" if cell.startswith(_FORMULA) and not _NUMBER.fullmatch(cell) else cell
