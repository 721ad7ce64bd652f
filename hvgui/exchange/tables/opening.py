"""Opens workbooks, JSON lists, CSV files and folders of them, to read the VMs in them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path

import msgspec

from hvgui.exchange.csv_reading import AmbiguousNumberError
from hvgui.exchange.findings import Findings
from hvgui.exchange.recognition import FileKind
from hvgui.exchange.tables.any_table import Answers, ColumnMeaning, first_table, guessed, read_any_table
from hvgui.exchange.tables.csv_tables import CsvTables
from hvgui.exchange.tables.hosts import HOST_HEADINGS, hosts_in, is_host_sheet
from hvgui.exchange.tables.json_table import JsonTable
from hvgui.exchange.tables.machine_list import ColumnUse, ListedHost, MachineList
from hvgui.exchange.tables.rvtools import exports_in, is_rvtools, is_vinfo, read_rvtools
from hvgui.exchange.tables.table import SourceTable, TableError, Tables, Told, VmLimit
from hvgui.exchange.tables.workbook import Workbook

TABLES = (FileKind.TABLE, FileKind.RVTOOLS_FOLDER)
"""The kinds of files that this module reads."""
_JSON = re.compile(rb"[\xef\xbb\xbf\xfe\xff\s]*\[?\s*\{")


class OpenedTable(msgspec.Struct):
    """An opened file or folder: an RVTools export that is already read, or a table whose columns must be selected."""

    title: str
    machines: MachineList | None = None
    table: SourceTable | None = None
    columns: dict[ColumnMeaning, str] = {}
    """Guessed from the headings."""
    beside: MachineList | None = None
    """What the table's other sheets contain: its hosts."""
    limit: VmLimit | None = None

    def read(self, columns: Mapping[ColumnMeaning, str], answers: Answers | None = None) -> MachineList:
        """Return its VMs. Raises TableError, which is an OpenQuestionError if an answer would help."""
        if self.machines is not None or self.table is None:
            return self.machines or MachineList(self.title, ())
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
    table = first_table(tables)
    if is_vinfo(table.headings):
        return OpenedTable(path.name, read_rvtools(tables, told, table.name, limit))
    return OpenedTable(path.name, None, table, guessed(table.headings), _beside(tables, table.name), limit)


def _beside(tables: Tables, vm_sheet: str) -> MachineList:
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
    return MachineList(tables.title, (), tuple(hosts), findings=findings.gathered(), columns=tuple(uses))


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
