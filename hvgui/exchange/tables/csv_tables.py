"""CSV files as tables: one file, or the folder of them that RVTools writes."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

from hvgui.cluster.units import MIB, format_bytes
from hvgui.exchange.csv_reading import NotCsvError, first_full_row, heading_row, read_csv
from hvgui.exchange.tables.table import MOST_ROWS, SourceTable, TableError, too_many_rows
from hvgui.exchange.text_encoding import DamagedTextError, as_utf8

MOST_BYTES = 256 * MIB
_MOST_FILES = 200
_FILLED_LINE = re.compile(rb"[0-9A-Za-z][^\n]*\n")


class CsvTables:
    """One table per file, named after the file without its extension."""

    def __init__(self, path: Path) -> None:
        self.title = path.name
        files = [path]
        if path.is_dir():
            files = sorted(one for one in path.iterdir() if one.suffix.lower() == ".csv" and one.is_file())
        self._files = {one.stem: one for one in files[:_MOST_FILES]}
        self.names = tuple(self._files)

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """See Tables.table."""
        path = self._files[name]
        try:
            if _has_too_many_rows(path):
                raise too_many_rows(path.name)
            if path.stat().st_size > MOST_BYTES:
                raise TableError(
                    f"{path.name} is larger than {format_bytes(MOST_BYTES)}, the maximum for a table of VMs. Save "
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
        found = heading_row(rows, known)
        heads = first_full_row(rows) if found is None else found
        return SourceTable(name, rows[heads], rows[heads + 1 :], table.separator)


def _has_too_many_rows(path: Path) -> bool:
    """Count the non-empty lines without storing them. Raises OSError."""
    count = 0
    with path.open("rb") as file:
        while count <= MOST_ROWS and file.tell() <= MOST_BYTES and (part := file.read(MIB)):
            count += _FILLED_LINE.subn(b"", part[: part.rfind(b"\n") + 1])[1]
    return count > MOST_ROWS
