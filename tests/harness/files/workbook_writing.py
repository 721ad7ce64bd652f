"""Writes Excel workbooks of any size for tests, with shared strings as spreadsheet programs use them."""

import zipfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from xml.sax.saxutils import escape

Cell = str | int | float | bool | None
Rows = Iterable[Sequence[Cell]]
_MAIN = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
_OFFICE = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
_PACKAGE = "http://schemas.openxmlformats.org/package/2006"
_HEAD = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n'


def column_name(place: int) -> str:
    """A, B, ... Z, AA, ..."""
    text = ""
    while place >= 0:
        text = chr(65 + place % 26) + text
        place = place // 26 - 1
    return text


def write_workbook(path: Path, sheets: Mapping[str, Rows], *, empty_rows: int = 0, last_cell: str = "") -> Path:
    """Writes the sheets; `empty_rows` with a style and no value follow each, and a cell at `last_cell` (`B900`)."""
    texts: dict[str, int] = {}
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as file:
        for number, (_, rows) in enumerate(sheets.items(), 1):
            with file.open(f"xl/worksheets/sheet{number}.xml", "w") as sheet:
                sheet.write(f'{_HEAD}<worksheet xmlns="{_MAIN}"><dimension ref="A1:CL1048576"/><sheetData>'.encode())
                last = 0
                for last, row in enumerate(rows, 1):
                    sheet.write(_row(last, row, texts).encode())
                for more in range(last + 1, last + 1 + empty_rows):
                    sheet.write(f'<row r="{more}"><c r="A{more}" s="1"/><c r="B{more}" s="1"/></row>'.encode())
                if last_cell:
                    row_number = last_cell.lstrip("ABCDEFGHIJKLMNOPQRSTUVWXYZ")
                    sheet.write(f'<row r="{row_number}"><c r="{last_cell}"><v>1</v></c></row>'.encode())
                sheet.write(b"</sheetData></worksheet>")
        listed = "".join(
            f'<sheet name="{escape(name)}" sheetId="{number}" r:id="rId{number}"/>'
            for number, name in enumerate(sheets, 1)
        )
        file.writestr(
            "xl/workbook.xml",
            f'{_HEAD}<workbook xmlns="{_MAIN}" xmlns:r="{_OFFICE}"><sheets>{listed}</sheets></workbook>',
        )
        related = "".join(
            f'<Relationship Id="rId{number}" Type="{_OFFICE}/worksheet" Target="worksheets/sheet{number}.xml"/>'
            for number in range(1, len(sheets) + 1)
        )
        strings = f'<Relationship Id="rId0" Type="{_OFFICE}/sharedStrings" Target="sharedStrings.xml"/>'
        file.writestr(
            "xl/_rels/workbook.xml.rels",
            f'{_HEAD}<Relationships xmlns="{_PACKAGE}/relationships">{related}{strings}</Relationships>',
        )
        items = "".join(f'<si><t xml:space="preserve">{escape(text)}</t></si>' for text in texts)
        file.writestr("xl/sharedStrings.xml", f'{_HEAD}<sst xmlns="{_MAIN}">{items}</sst>')
        workbook = f'<Relationship Id="rId1" Type="{_OFFICE}/officeDocument" Target="xl/workbook.xml"/>'
        file.writestr(
            "_rels/.rels", f'{_HEAD}<Relationships xmlns="{_PACKAGE}/relationships">{workbook}</Relationships>'
        )
        file.writestr("[Content_Types].xml", f'{_HEAD}<Types xmlns="{_PACKAGE}/content-types"/>')
    return path


def _row(number: int, cells: Sequence[Cell], texts: dict[str, int]) -> str:
    found = []
    for place, cell in enumerate(cells):
        where = f"{column_name(place)}{number}"
        if isinstance(cell, bool):
            found.append(f'<c r="{where}" t="b"><v>{cell:d}</v></c>')
        elif isinstance(cell, str) and cell:
            found.append(f'<c r="{where}" t="s"><v>{texts.setdefault(cell, len(texts))}</v></c>')
        elif isinstance(cell, int | float):
            found.append(f'<c r="{where}"><v>{cell}</v></c>')
    return f'<row r="{number}">{"".join(found)}</row>'
