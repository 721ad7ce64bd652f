"""CSV files from people, spreadsheets and scripts are read alike, and ambiguous numbers aren't guessed."""

import pytest

from hvgui.exchange.files.csv_files import AmbiguousNumberError, NotCsvError, NumberStyle, find_heading_row, read_csv

ROWS = [["name", "size", "share"], ["WEB01", "4", "10.5"], ["SQL01", "8", "0.25"]]


@pytest.mark.parametrize("separator", [",", ";", "\t", "|"])
@pytest.mark.parametrize("end", ["\n", "\r\n"])
@pytest.mark.parametrize("names_separator", [False, True])
def test_every_usual_separator_is_recognized(separator: str, end: str, names_separator: bool) -> None:
    lines = [separator.join(row) for row in ROWS]
    text = end.join([f"sep={separator}"] * names_separator + lines) + end
    table = read_csv(text)
    assert table.separator == separator
    assert [row.cells for row in table.rows] == ROWS
    assert [row.line for row in table.rows] == [one + names_separator for one in (1, 2, 3)]


def test_titles_and_empty_rows_do_not_hide_the_headings() -> None:
    table = read_csv("Servers of 2024, all sites\n\n;;\nName;Memory (GB)\nWEB01;4,5\n;\nSQL01;8,25\n")
    assert table.separator == ";"
    assert find_heading_row([row.cells for row in table.rows], ["name", "memory_gb"]) == 1
    assert [row.line for row in table.rows] == [1, 4, 5, 7]


def test_decimal_commas_do_not_count_as_separators() -> None:
    assert [row.cells for row in read_csv("a;b;c\n1,5;2,5;3,5\n1,5;2,5;3,5\n").rows][1] == ["1,5", "2,5", "3,5"]


def test_unclosed_quote_is_reported_with_its_line() -> None:
    with pytest.raises(NotCsvError) as wrong:
        read_csv('a,b\n1,"2\n')
    assert wrong.value.line == 2


@pytest.mark.parametrize(
    ("cells", "separator", "expected"),
    [
        (["117,5", "1.024"], ";", [117.5, 1024.0]),
        (["117.5", "1,024"], ";", [117.5, 1024.0]),
        (["1.234,5", "2.000"], "\t", [1234.5, 2000.0]),
        (["1,234", "7"], ",", [1234.0, 7.0]),
        (["1.234", "7"], ",", [1.234, 7.0]),
        (["0,125"], ";", [0.125]),
        (["1.234.567", "1.000"], ";", [1234567.0, 1000.0]),
        (["12 345", "1\u00a0000", "1e3", "-3"], ";", [12345.0, 1000.0, 1000.0, -3.0]),
        (["\uff14.\uff15"], ",", [4.5]),
        (["1024.0", "117,5"], ";", [1024.0, 117.5]),
    ],
)
def test_numbers_are_read_in_the_format_of_their_table(cells: list[str], separator: str, expected: list[float]) -> None:
    style = NumberStyle(cells, separator)
    assert [style.number(cell) for cell in cells] == expected


def test_ambiguous_number_is_not_guessed() -> None:
    with pytest.raises(AmbiguousNumberError, match=r"can mean 1234 or 1\.234"):
        NumberStyle(["1.234", "5"], ";").number("1.234")


@pytest.mark.parametrize("text", ["", "nan", "inf", "1,2,3x", "12 GB", "0x10", "1_000"])
def test_other_text_is_not_a_number(text: str) -> None:
    with pytest.raises(ValueError, match="isn't a number"):
        NumberStyle([], ",").number(text)
