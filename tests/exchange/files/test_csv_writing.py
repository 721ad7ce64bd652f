"""CSV files open correctly in a spreadsheet: names aren't evaluated as formulas, and numbers and umlauts survive."""

import csv
from pathlib import Path

import pytest

import hvgui
from hvgui.exchange.files.csv_files import escape_formula, write_csv
from hvgui.exchange.files.permissions import Privacy


@pytest.mark.parametrize(
    "name", ["=1+1", "+49 30 1", "+1", "-SQL", "-1+2", "-", "@SUM(A1)", "\t=1", "\r=1", "=cmd|' /C calc'!A0", "-1\n"]
)
def test_a_text_that_begins_like_a_formula_is_marked_as_text(name: str) -> None:
    assert escape_formula(name) == f"'{name}"


@pytest.mark.parametrize("cell", ["", "-1", "-0.25", "1e-07", "-1.5e+09", "42", "SQL=01", "a-b", "'=1", " =1"])
def test_numbers_and_other_text_are_unchanged(cell: str) -> None:
    assert escape_formula(cell) == cell


def test_table_has_a_byte_order_mark_and_round_trips(tmp_path: Path) -> None:
    rows = [("name", "share"), ('M\u00fcnchen, "West"', "-0.5"), ("two\nlines", "1"), ("=HYPERLINK(1)", "2")]
    write_csv(tmp_path / "t.csv", rows, Privacy.USUAL)
    assert (tmp_path / "t.csv").read_bytes().startswith(b"\xef\xbb\xbf")
    with (tmp_path / "t.csv").open(newline="", encoding="utf-8-sig") as file:
        assert [tuple(row) for row in csv.reader(file)] == [*rows[:3], ("'=HYPERLINK(1)", "2")]


@pytest.mark.slow
def test_nothing_else_in_hvgui_writes_csv() -> None:
    # By path, because files in different packages can have the same name.
    sources = {path: path.read_text(encoding="utf-8") for path in Path(hvgui.__path__[0]).rglob("*.py")}
    writers = [path.name for path, text in sources.items() if "csv.writer" in text or "DictWriter" in text]
    assert writers == ["csv_files.py"]


def test_window_separates_no_columns_with_tabs_by_itself() -> None:
    sources = (Path(hvgui.__path__[0]) / "gui").rglob("*.py")
    offenders = [path.name for path in sources if r'"\t"' in path.read_text(encoding="utf-8")]
    assert offenders == [], "Use tab_separated, so that a spreadsheet doesn't paste a name as a formula."
