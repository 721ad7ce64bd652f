"""A list of VMs in JSON as a table: what `ConvertTo-Json` makes of the VMs of PowerCLI or Virtual Machine Manager."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_file import InventoryError, read_values
from hvgui.exchange.tables.table import SourceTable, TableError

_MOST_COLUMNS = 500


class JsonTable:
    """Each object is a row, and each of its keys a column."""

    def __init__(self, path: Path) -> None:
        self._path, self.title, self.names = path, path.name, (path.stem,)

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """See Tables.table."""
        del known
        try:
            value = read_values(self._path, Findings())
        except InventoryError as error:
            raise TableError(str(error)) from None
        objects = [one for one in (value if isinstance(value, list) else [value]) if isinstance(one, dict)]
        headings = list(dict.fromkeys(key for one in objects for key in one))[:_MOST_COLUMNS]
        rows = [[_cell(one.get(key)) for key in headings] for one in objects]
        return SourceTable(name, headings, rows) if rows else None


def _cell(value: object) -> object:
    """Convert a value to a cell. An object, such as a host or an enum value, becomes its name, and a list its items."""
    if isinstance(value, dict):
        return next((value[key] for key in ("Name", "Value", "name") if isinstance(value.get(key), str)), None)
    if isinstance(value, list):
        return "; ".join(str(one) for one in value if isinstance(one, str | int | float))
    return value
