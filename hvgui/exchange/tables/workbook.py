"""Excel workbooks as tables. A sheet that is not asked for is not read."""

from __future__ import annotations

import zipfile
import zlib
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, TypeVar
from xml.etree.ElementTree import Element, ParseError

import defusedxml.ElementTree as Defused
from defusedxml.common import DefusedXmlException

from hvgui.cluster.units import MIB, format_bytes
from hvgui.exchange.csv_reading import first_full_row, heading_row
from hvgui.exchange.tables.sheet_extent import TooLargeError, TooManyRowsError, last_cell
from hvgui.exchange.tables.table import SourceTable, TableError, text_of, too_many_rows

if TYPE_CHECKING:
    from python_calamine import CalamineWorkbook

Cell = TypeVar("Cell")
MOST_BYTES = 256 * MIB
MOST_UNPACKED_BYTES = 1024 * MIB
"""Maximum for one sheet or for the shared strings. An export of 8,000 VMs has about 60 MB in total."""
MOST_CELLS = 12_000_000
"""Maximum from the first used cell to the last. vDisk for 8,000 VMs has less than a million."""
_DAMAGED = (zipfile.BadZipFile, zlib.error, EOFError)
_TITLES = 30
"""Number of rows that are searched for the headings."""
_SHEETS, _TARGETS, _TEXTS = "xl/workbook.xml", "xl/_rels/workbook.xml.rels", "xl/sharedStrings.xml"


class Workbook:
    """An .xlsx, .xlsm or .xls file. Raises TableError where it can't be read."""

    def __init__(self, path: Path) -> None:
        self._path, self.title = path, path.name
        if path.stat().st_size > MOST_BYTES:
            size, most = format_bytes(path.stat().st_size), format_bytes(MOST_BYTES)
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
        texts = [[text_of(cell) for cell in row] for row in first]
        found = heading_row(texts, known)
        heads = first_full_row(texts) if found is None else found
        return SourceTable(name, first[heads], _chained(first[heads + 1 :], rows)) if first else None

    def _check_extent(self, name: str) -> None:
        """Raises TableError for a sheet that would not fit into memory."""
        if not self._members.get(name):
            return
        with zipfile.ZipFile(self._path) as file:
            if file.getinfo(self._members[name]).file_size > MOST_UNPACKED_BYTES:
                raise TooLargeError
            row, column = last_cell(file, self._members[name], MOST_UNPACKED_BYTES)
        if row * column > MOST_CELLS:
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
        most = format_bytes(MOST_UNPACKED_BYTES)
        raise TableError(
            f"{title} wasn't read because its contents are larger than {most}. Export only the VMs of one cluster."
        ) from None
    except (*_DAMAGED, ParseError, DefusedXmlException, RuntimeError, ValueError, KeyError) as error:
        raise TableError(f"{title} is a damaged workbook ({text_of(str(error), 120)}). {again}") from None
    except OSError as error:
        raise TableError(f"Can't read {title}: {error.strerror or error}.") from None
    except BaseException as error:
        # The library's own errors, and its panics, which aren't ordinary Python exceptions.
        kind = type(error)
        if kind.__name__ == "PasswordError":
            raise TableError(f"{title} is password-protected. Save it without a password.") from None
        if "calamine" in kind.__module__ or kind.__name__ == "PanicException":
            raise TableError(f"{title} is a damaged workbook ({text_of(str(error), 120)}). {again}") from None
        raise


def _members(path: Path) -> dict[str, str]:
    """The file in the archive for each sheet."""
    with zipfile.ZipFile(path) as file:
        names = set(file.namelist())
        if _TEXTS in names and file.getinfo(_TEXTS).file_size > MOST_UNPACKED_BYTES // 8:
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
