"""Opens Excel workbooks, JSON lists, CSV files and folders of them as tables of VMs.

The extent of an Excel sheet is measured before it is read. The library that reads sheets stores each as a block from
its first used cell to its last, so a single stray cell in the last row would exhaust memory. Formatted cells without a
value don't count, since many sheets have them all the way down.
"""

from __future__ import annotations

import re
import zipfile
import zlib
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar
from xml.etree.ElementTree import Element, ParseError

import defusedxml.ElementTree as Defused
import msgspec
from defusedxml.common import DefusedXmlException

from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.exchange.files.csv_files import AmbiguousNumberError, NotCsvError, find_heading_row, first_full_row, read_csv
from hvgui.exchange.files.text_encoding import DamagedTextError, as_utf8
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.powershell_json import InventoryError, read_json_file
from hvgui.exchange.recognition import FileKind
from hvgui.exchange.tables.any_table import Answers, ColumnMeaning, best_vm_table, guess_columns, read_any_table
from hvgui.exchange.tables.rvtools import (
    HOST_HEADINGS,
    exports_in,
    hosts_in,
    is_host_sheet,
    is_rvtools,
    is_vinfo,
    read_rvtools,
)
from hvgui.exchange.tables.table import (
    MAX_ROWS,
    ColumnUse,
    ListedHost,
    ListedInventory,
    SourceTable,
    TableError,
    Tables,
    Told,
    VmLimit,
    cell_text,
    too_many_rows,
)

if TYPE_CHECKING:
    from python_calamine import CalamineWorkbook

TABLES = (FileKind.TABLE, FileKind.RVTOOLS_FOLDER)
"""The kinds of files that this module reads."""
_JSON = re.compile(rb"[\xef\xbb\xbf\xfe\xff\s]*\[?\s*\{")

Cell = TypeVar("Cell")
MAX_BYTES = 256 * MIB
MAX_UNPACKED_BYTES = 1024 * MIB
"""Maximum for one sheet or for the shared strings. An export of 8,000 VMs has about 60 MB in total."""
MAX_CELLS = 12_000_000
"""Maximum from the first used cell to the last. vDisk for 8,000 VMs has less than a million."""
_DAMAGED = (zipfile.BadZipFile, zlib.error, EOFError)
_TITLES = 30
"""Number of rows that are searched for the headings."""
_SHEETS, _TARGETS, _TEXTS = "xl/workbook.xml", "xl/_rels/workbook.xml.rels", "xl/sharedStrings.xml"

_ROW_END = re.compile(rb"</(?:\w+:)?row>")
_PLACE = re.compile(rb' r="([A-Z]{1,3})(\d{1,9})"')
_FAR = re.compile(rb' r="(?:[A-Z]{3}|[A-Z]{1,2}\d{6})')
"""A cell to the right of column ZZ or below row 99,999."""
_LONGEST_ROW = 32 * MIB

_MAX_FILES = 200
_FILLED_LINE = re.compile(rb"[0-9A-Za-z][^\n]*\n")

_MAX_COLUMNS = 500


class OpenedTable(msgspec.Struct):
    """An opened file or folder: an RVTools export that is already read, or a table whose columns must be selected."""

    title: str
    machines: ListedInventory | None = None
    table: SourceTable | None = None
    columns: dict[ColumnMeaning, str] = {}
    """Guessed from the headings."""
    beside: ListedInventory | None = None
    """What the table's other sheets contain: its hosts."""
    limit: VmLimit | None = None

    def read(self, columns: Mapping[ColumnMeaning, str], answers: Answers | None = None) -> ListedInventory:
        """Return its VMs. Raises TableError, which is an OpenQuestionError if an answer would help."""
        if self.machines is not None or self.table is None:
            return self.machines or ListedInventory(self.title, ())
        listed, beside = read_any_table(self.title, self.table, columns, answers, self.limit), self.beside
        if beside is None:
            return listed
        findings, uses = (*listed.findings, *beside.findings), (*listed.columns, *beside.columns)
        return msgspec.structs.replace(listed, hosts=beside.hosts, findings=findings, columns=uses)


def open_table(path: Path, told: Told = lambda _: None, limit: VmLimit | None = None) -> OpenedTable:
    """Open a table. `told` is called with the name of each sheet as it is read. `limit`: for a caller that knows
    which VMs it wants. Raises TableError."""
    told(path.name)
    tables, vinfo = _tables(path)
    if is_rvtools(tables):
        return OpenedTable(path.name, read_rvtools(tables, told, vinfo, limit))
    table = best_vm_table(tables)
    if is_vinfo(table.headings):
        return OpenedTable(path.name, read_rvtools(tables, told, table.name, limit))
    return OpenedTable(path.name, None, table, guess_columns(table.headings), _beside(tables, table.name), limit)


def _beside(tables: Tables, vm_sheet: str) -> ListedInventory:
    """Return the hosts of a workbook, and which of its other sheets aren't read."""
    findings, hosts, uses = Findings(), list[ListedHost](), list[ColumnUse]()
    for name in (one for one in tables.names if one != vm_sheet):
        table = tables.table(name, HOST_HEADINGS) if is_host_sheet(name) and not hosts else None
        if table is None:
            uses.append(ColumnUse(name, ""))
            continue
        try:
            hosts += hosts_in(table, findings)
        except AmbiguousNumberError as error:
            raise TableError(f"{tables.title}, sheet {name}: a number {error}. Write it without separators.") from None
        uses += [ColumnUse(name, one, "used" * (at in table.used)) for at, one in enumerate(table.headings) if one]
    return ListedInventory(tables.title, (), tuple(hosts), findings=findings.gathered(), columns=tuple(uses))


def _tables(path: Path) -> tuple[Tables, str]:
    """Return the tables at a path and, if it's one of RVTools' files, the name of the vInfo that belongs to it."""
    if path.is_dir():
        return CsvTables(path), ""
    try:
        with path.open("rb") as file:
            head = file.read(64)
    except OSError as error:
        raise TableError(f"Can't read {path}: {error.strerror or error}.") from None
    if head.startswith((b"PK\x03\x04", b"\xd0\xcf\x11\xe0")):
        return Workbook(path), ""
    if _JSON.match(head.replace(b"\0", b"")):
        return JsonTable(path), ""
    beside = CsvTables(path.parent)
    # Opening one RVTools file opens its whole export.
    vinfo = next((sheets["vinfo"] for sheets in exports_in(beside) if path.stem in sheets.values()), "")
    return (beside, vinfo) if vinfo else (CsvTables(path), "")


class Workbook:
    """An .xlsx, .xlsm or .xls file. Raises TableError where it can't be read."""

    def __init__(self, path: Path) -> None:
        self._path, self.title = path, path.name
        if path.stat().st_size > MAX_BYTES:
            size, most = format_bytes(path.stat().st_size), format_bytes(MAX_BYTES)
            raise TableError(
                f"{path.name} has {size}, but the maximum for a workbook of VMs is {most}. Save only the sheets "
                "with VMs."
            )
        with _sentences(path.name):
            self._members = _members(path) if zipfile.is_zipfile(path) else {}
            if zipfile.is_zipfile(path) and not self._members:
                raise TableError(f"{path.name} is an Excel workbook without sheets. Export it again.")
            self._book: CalamineWorkbook | None = None if self._members else _opened(path)
        self.names = tuple(self._members if self._book is None else self._book.sheet_names)

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """See Tables.table."""
        with _sentences(self.title):
            self._check_extent(name)
            # Not earlier, because the library reads the strings of all sheets at once.
            self._book = self._book or _opened(self._path)
            sheet = self._book.get_sheet_by_name(name)
        rows = _filled(sheet.iter_rows()) if sheet.start is not None else iter(())
        first = [row for _, row in zip(range(_TITLES), rows, strict=False)]
        texts = [[cell_text(cell) for cell in row] for row in first]
        found = find_heading_row(texts, known)
        heads = first_full_row(texts) if found is None else found
        return SourceTable(name, first[heads], _chained(first[heads + 1 :], rows)) if first else None

    def _check_extent(self, name: str) -> None:
        """Raises TableError for a sheet that would not fit into memory."""
        if not self._members.get(name):
            return
        with zipfile.ZipFile(self._path) as file:
            if file.getinfo(self._members[name]).file_size > MAX_UNPACKED_BYTES:
                raise TooLargeError
            row, column = last_cell(file, self._members[name], MAX_UNPACKED_BYTES)
        if row * column > MAX_CELLS:
            raise TableError(
                f"{self.title}: the sheet {name} has cells down to row {row:,}, which is too many for a table "
                "of VMs. Delete the cells below the table, and save the workbook."
            )


def _filled(rows: Iterator[list[Cell]]) -> Iterator[list[object]]:
    """Return the non-empty rows. Most of them have a value in the first cell."""
    return ([*row] for row in rows if row[0] != "" or any(cell != "" for cell in row))


def _chained(first: list[list[object]], rest: Iterator[list[object]]) -> Iterator[list[object]]:
    yield from first
    yield from rest


def _opened(path: Path) -> CalamineWorkbook:
    import python_calamine  # noqa: PLC0415  for workbooks only: the window starts without it

    return python_calamine.CalamineWorkbook.from_path(path)


@contextmanager
def _sentences(title: str) -> Iterator[None]:
    """Turns whatever a damaged workbook raises into a TableError."""
    again = "Save or export it again."
    try:
        yield
    except TooManyRowsError:
        raise too_many_rows(title) from None
    except TooLargeError:
        most = format_bytes(MAX_UNPACKED_BYTES)
        raise TableError(
            f"{title} wasn't read because its contents are larger than {most}. Export only the VMs of one cluster."
        ) from None
    except (*_DAMAGED, ParseError, DefusedXmlException, RuntimeError, ValueError, KeyError) as error:
        raise TableError(f"{title} is a damaged workbook ({cell_text(str(error), 120)}). {again}") from None
    except OSError as error:
        raise TableError(f"Can't read {title}: {error.strerror or error}.") from None
    except BaseException as error:
        # The library's own errors, and its panics, which aren't ordinary Python exceptions.
        kind = type(error)
        if kind.__name__ == "PasswordError":
            raise TableError(f"{title} is password-protected. Save it without a password.") from None
        if "calamine" in kind.__module__ or kind.__name__ == "PanicException":
            raise TableError(f"{title} is a damaged workbook ({cell_text(str(error), 120)}). {again}") from None
        raise


def _members(path: Path) -> dict[str, str]:
    """The file in the archive for each sheet."""
    with zipfile.ZipFile(path) as file:
        names = set(file.namelist())
        if _TEXTS in names and file.getinfo(_TEXTS).file_size > MAX_UNPACKED_BYTES // 8:
            raise TooLargeError
        targets = {one.get("Id"): one.get("Target", "") for one in _elements(file, _TARGETS, names)}
        found = {}
        for one in _elements(file, _SHEETS, names):
            id_ = next((value for key, value in one.attrib.items() if key.endswith("}id")), None)
            target = targets.get(id_, "")
            member = target.lstrip("/") if target.startswith("/") else f"xl/{target}"
            if one.tag.rpartition("}")[2] == "sheet" and member in names:
                found[one.get("name", "")] = member
        return found


def _elements(file: zipfile.ZipFile, member: str, names: set[str]) -> list[Element]:
    if member not in names:
        return []
    with file.open(member) as part:
        return list(Defused.fromstring(part.read(4 * MIB), forbid_dtd=True).iter())


class TooLargeError(ValueError):
    """Raised if the uncompressed sheet exceeds the size limit."""


class TooManyRowsError(ValueError):
    """The sheet has more filled rows than a table of VMs."""


def last_cell(file: zipfile.ZipFile, member: str, most_bytes: int) -> tuple[int, int]:
    """Return the last non-empty row and column, counted from 1. Raises TooLargeError and TooManyRowsError."""
    last_row = last_column = 0
    if _is_longer(file, member, most_bytes):
        raise TooManyRowsError
    for text in _whole_rows(file, member, most_bytes):
        for place in _last_places(text):
            last_row, last_column = max(last_row, int(place[2])), max(last_column, _number_of(place[1]))
    return last_row, last_column


def _last_places(text: bytes) -> Iterator[re.Match[bytes]]:
    """Return the places of the cells that may be the farthest of each row that holds anything."""
    start, has_far = 0, _FAR.search(text) is not None
    for end in _ROW_END.finditer(text):
        first, start = start, end.end()
        if text.find(b"v>", first, start) >= 0 or text.find(b"t>", first, start) >= 0:
            # The last cell of a row is the rightmost one, except in deliberately malformed files.
            is_far = has_far and _FAR.search(text, first, start)
            yield from _PLACE.finditer(text, first if is_far else text.rfind(b' r="', first, start), start)


def _is_longer(file: zipfile.ZipFile, member: str, most_bytes: int) -> bool:
    """Return whether more than `MAX_ROWS` rows end with a value, which is quick to count."""
    if file.getinfo(member).file_size < 30 * MAX_ROWS:
        return False
    count = 0
    for text in _whole_rows(file, member, most_bytes):
        count += text.count(b"</c></row>")
        if count > MAX_ROWS:
            return True
    return False


def _whole_rows(file: zipfile.ZipFile, member: str, most_bytes: int) -> Iterator[bytes]:
    unpacked, tail = 0, b""
    with file.open(member) as sheet:
        while part := sheet.read(MIB):
            unpacked += len(part)
            text = tail + part
            end = max(text.rfind(b"row>") + 4, 0) if b"row>" in part or b"row>" in tail[-4:] + part[:4] else 0
            tail = text[end:]
            if unpacked > most_bytes or len(tail) > _LONGEST_ROW:
                raise TooLargeError
            if end:
                yield text[:end]


def _number_of(column: bytes) -> int:
    """3 for C, 27 for AA."""
    number = 0
    for letter in column:
        number = number * 26 + letter - 64
    return number


class CsvTables:
    """One table per file, named after the file without its extension."""

    def __init__(self, path: Path) -> None:
        self.title = path.name
        files = [path]
        if path.is_dir():
            files = sorted(one for one in path.iterdir() if one.suffix.lower() == ".csv" and one.is_file())
        self._files = {one.stem: one for one in files[:_MAX_FILES]}
        self.names = tuple(self._files)

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """See Tables.table."""
        path = self._files[name]
        try:
            if _has_too_many_rows(path):
                raise too_many_rows(path.name)
            if path.stat().st_size > MAX_BYTES:
                raise TableError(
                    f"{path.name} is larger than {format_bytes(MAX_BYTES)}, the maximum for a table of VMs. Save "
                    "only the rows of the VMs."
                )
            table = read_csv(as_utf8(path.read_bytes()).text)
        except OSError as error:
            raise TableError(f"Can't read {path.name}: {error.strerror or error}.") from None
        except DamagedTextError as error:
            raise TableError(f"{path.name}: {error}. Copy or export the file again.") from None
        except NotCsvError as error:
            raise TableError(
                f"{path.name}, line {error.line}: this isn't valid CSV ({error}). Export the file again."
            ) from None
        rows = [row.cells for row in table.rows]
        if not rows:
            return None
        found = find_heading_row(rows, known)
        heads = first_full_row(rows) if found is None else found
        return SourceTable(name, rows[heads], rows[heads + 1 :], table.separator)


def _has_too_many_rows(path: Path) -> bool:
    """Count the non-empty lines without storing them. Raises OSError."""
    count = 0
    with path.open("rb") as file:
        while count <= MAX_ROWS and file.tell() <= MAX_BYTES and (part := file.read(MIB)):
            count += _FILLED_LINE.subn(b"", part[: part.rfind(b"\n") + 1])[1]
    return count > MAX_ROWS


class JsonTable:
    """Each object is a row, and each of its keys a column."""

    def __init__(self, path: Path) -> None:
        self._path, self.title, self.names = path, path.name, (path.stem,)

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """See Tables.table."""
        del known
        try:
            value = read_json_file(self._path, Findings())
        except InventoryError as error:
            raise TableError(str(error)) from None
        objects = [one for one in (value if isinstance(value, list) else [value]) if isinstance(one, dict)]
        headings = list(dict.fromkeys(key for one in objects for key in one))[:_MAX_COLUMNS]
        rows = [[_cell(one.get(key)) for key in headings] for one in objects]
        return SourceTable(name, headings, rows) if rows else None


def _cell(value: object) -> object:
    """Convert a value to a cell. An object, such as a host or an enum value, becomes its name, and a list its items."""
    if isinstance(value, dict):
        return next((value[key] for key in ("Name", "Value", "name") if isinstance(value.get(key), str)), None)
    if isinstance(value, list):
        return "; ".join(str(one) for one in value if isinstance(one, str | int | float))
    return value
