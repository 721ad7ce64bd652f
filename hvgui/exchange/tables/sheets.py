"""Reads all lists of VMs in a file together: its sheets, and the lists that are below or beside each other in a sheet.

A VM in several lists counts once, with the larger values. Sheets with loads or disks add to the VMs that they name. If
a sheet has numbers and it isn't clear what they are, a question asks whether it lists further VMs.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.values.units import GIB
from hvgui.exchange.files.csv_files import first_full_row
from hvgui.exchange.findings import MEMORY_ASSUMED, PROCESSORS_ASSUMED, Finding, Findings
from hvgui.exchange.tables import table as limits
from hvgui.exchange.tables.cells import Cells
from hvgui.exchange.tables.generic_table import read_rows
from hvgui.exchange.tables.headings import ColumnMeaning, Mapped, guess_columns, is_list_of_vms, words_of
from hvgui.exchange.tables.loads import load_columns, load_title, read_loads
from hvgui.exchange.tables.mixed_rows import only_vms
from hvgui.exchange.tables.partial_lists import why_sheet_is_partial
from hvgui.exchange.tables.questions import BOTH, STORAGE, TableQuestions, some_of, with_missing_values
from hvgui.exchange.tables.row_kinds import host_heading, hosts_instead_of_vms, why_not_vms
from hvgui.exchange.tables.table import (
    ColumnUse,
    ListedInventory,
    ListedVm,
    SheetUse,
    SourceTable,
    TableError,
    cell_text,
    is_total,
    larger_of,
    text_in,
    too_many_rows,
    unit_of,
)
from hvgui.exchange.tables.unused_columns import is_beyond_overhead

SHEET_OPTIONS = READ, UNUSED = ("vms", "unused")
"""The answers about a sheet."""
_Cells = Sequence[object]
_OTHER_SUBJECT = re.compile(
    r"\b(?:hosts|host \D|esxi?\b(?! \d)|data ?stores?|storage|disks|volumes|luns?|networks?|vlans?|switch|licen[sc]|"
    r"lizenz|pric|preis|cost|kosten|summary|overview|ubersicht|details|pivot|chart|legend|change ?log|history|contacts|"
    r"attributes|snapshots|backup jobs|metadata)"
)
"""In the name of a sheet that has no columns of VMs."""
_NUMBER = re.compile(r"\d[\d.,\s]*(?:[KMGT]i?[Bo]?|v?CPUs?)?", re.IGNORECASE)
_SAMPLE_ROWS = 200


def sheet_subject(name: str) -> str:
    """Return the subject under which a sheet is selected or left out."""
    return f"sheet {name}"


def lists_in(table: SourceTable) -> list[SourceTable]:
    """Return the lists of a sheet whose rows are loaded. The first has the sheet's name and headings."""
    rows = list(table.rows)
    blocks = _blocks(table.headings, rows)
    above = list(table.titles)
    if any(map(_has_sizes, above)):
        first = first_full_row([list(map(cell_text, row)) for row in above])
        blocks += _blocks(above[first], above[first + 1 :])
    lists: list[SourceTable] = []
    for block in blocks:
        for headings, list_rows in _side_by_side(*_with_all_headings(*block)):
            lists.append(table.part(f"{table.name}, list {len(lists) + 1}", headings, list_rows))
    lists[0].name = table.name
    lists[0].titles = table.titles
    return lists


def _is_number(cell: object) -> bool:
    if isinstance(cell, str):
        return _NUMBER.fullmatch(cell.strip()) is not None
    return type(cell) in (int, float)


def _has_sizes(row: _Cells) -> bool:
    """Return whether a row could be a VM: it has a name that isn't a total's, and at least two numbers."""
    name = next((cell for cell in row if isinstance(cell, str) and cell.strip() and not _is_number(cell)), "")
    return bool(name) and not is_total(name.strip()) and sum(map(_is_number, row)) >= 2


def _blocks(headings: _Cells, rows: Sequence[_Cells]) -> list[tuple[_Cells, list[_Cells]]]:
    """Split rows where other headings follow, since their columns may have another order or other units."""
    blocks: list[tuple[_Cells, list[_Cells]]] = [(headings, [])]
    for row in rows:
        block_headings, block_rows = blocks[-1]
        if not _is_heading_row(row) or list(map(cell_text, row)) == list(map(cell_text, block_headings)):
            block_rows.append(row)
            continue
        if block_rows and sum(bool(cell_text(cell)) for cell in block_rows[-1]) == 1:
            block_rows.pop()  # The title of the next list.
        blocks.append((row, []))
    return blocks


def _is_heading_row(row: _Cells) -> bool:
    if any(map(_is_number, row)):
        return False
    texts = list(map(cell_text, row))
    if sum(map(bool, texts)) < 2:
        return False
    columns = guess_columns(texts)
    return len(columns) > 1 and (ColumnMeaning.MEMORY in columns or ColumnMeaning.VCPUS in columns)


def _with_all_headings(headings: _Cells, rows: list[_Cells]) -> tuple[_Cells, list[_Cells]]:
    """Join a second row of headings with the first, as for units. A first row with sizes is a VM, too."""
    if _has_sizes(headings):
        return headings, [headings, *rows]
    second = list(map(cell_text, rows[0])) if rows else []
    if any(map(_is_number, second)) or not any(unit_of(f"size {text}")[1] for text in second):
        return headings, rows
    joined = []
    above = ""
    for place in range(max(len(headings), len(second))):
        upper = text_in(headings, place)
        below = text_in(second, place)
        above = upper or above  # a heading can span several columns
        adds = unit_of(f"size {below}")[1] or (below and not upper)
        joined.append(f"{unit_of(above)[0]} {below}".strip() if adds else upper)
    return joined, rows[1:]


def _side_by_side(headings: _Cells, rows: list[_Cells]) -> Iterator[tuple[_Cells, list[_Cells]]]:
    """Split the columns where the heading of the names comes again, followed by sizes."""
    texts = list(map(cell_text, headings))
    name = guess_columns(texts).get(ColumnMeaning.NAME)
    starts = [0, *[place for place, text in enumerate(texts) if text == name][1:]]
    spans = list(zip(starts, [*starts[1:], None], strict=True))
    if len(spans) == 1 or not all(is_list_of_vms(guess_columns(texts[start:end])) for start, end in spans):
        yield headings, rows
        return
    for start, end in spans:
        yield texts[start:end], [row[start:end] for row in rows if any(map(cell_text, row[start:end]))]


class SheetReader:
    """Joins the VMs of a file's lists."""

    def __init__(self, title: str, questions: TableQuestions, known: ListedInventory) -> None:
        """`known`: what was read already, such as the hosts or an RVTools export."""
        self._title = title
        self._questions = questions
        self._known = known
        self._vms = list(known.vms)
        self._findings = Findings()
        self._findings_of_lists: list[Finding] = []
        self._columns: list[ColumnUse] = []
        self._possible_disks: list[str] = []
        self._sheets: list[SheetUse] = []
        self._has_several_sheets = False

    def read(self, main: SourceTable | None, columns: Mapped, sheets: Sequence[SourceTable]) -> ListedInventory:
        """Return all VMs. `columns` are those of `main`, which is among the `sheets`. Raises TableError."""
        self._has_several_sheets = len(sheets) > 1
        guessed = {} if main is None else guess_columns(main.headings)
        chosen = {
            meaning: columns.get(meaning, "")
            for meaning in ColumnMeaning
            if columns.get(meaning) != guessed.get(meaning)
        }
        rest: list[tuple[SourceTable, Mapped]] = []
        for export in self._known.sheets:
            if self._is_left_out(export.name):
                self._vms.clear()
            else:
                self._sheets.append(export)
        for sheet in sheets:
            for whole in lists_in(sheet):
                table = only_vms(self._title, whole, self._findings)
                table_columns = _columns_of(table, sheet, chosen)
                is_main = sheet is main and table.name == sheet.name
                has_loads = ColumnMeaning.MEMORY not in table_columns and load_columns(table.headings)
                is_alike = main is not None and table.headings == main.headings
                looks_like_list = is_list_of_vms(table_columns) and not has_loads and not host_heading(table)
                if table.name != sheet.name and self._questions.given(sheet_subject(sheet.name)) == UNUSED:
                    continue
                if is_main or is_alike or looks_like_list:
                    self._read_list(table, table_columns, is_main=is_main)
                else:
                    rest.append((table, table_columns))
        for table, table_columns in rest:
            self._read_other(table, table_columns)
        for sheet in sheets:
            self._ask_if_complete(sheet)
        return self._inventory()

    def _ask_if_complete(self, sheet: SourceTable) -> None:
        is_read = any(use.name == sheet.name and use.is_read for use in self._sheets)
        if is_read and (why := why_sheet_is_partial(sheet, len(self._vms))):
            sentence = f"Does {self._title} list all VMs? Some may be missing, because {why}."
            if self._questions.ask("all listed", sentence, ("yes", "no"), "yes", BOTH).answer == "no":
                raise TableError(f"{self._title} doesn't list all VMs. Export it again with all pages and no filter.")

    def _inventory(self) -> ListedInventory:
        if not self._vms:
            raise TableError(f"{self._title}: no sheet that lists VMs is selected. Select at least one.")
        if len(self._vms) > limits.MAX_VMS:
            raise too_many_rows(self._title)
        if not any(vm.disks for vm in self._vms) and not self._known.vms:
            self._findings.doubt(self._title, "The table contains no disk sizes. The VMs were read without disks.")
        vms = with_missing_values(self._vms, self._questions)
        known = self._known
        # What one list lacks, another one or an answer may have given.
        settled = set()
        if all(vm.is_memory_known for vm in vms):
            settled.add(MEMORY_ASSUMED)
        if all(vm.are_vcpus_known for vm in vms):
            settled.add(PROCESSORS_ASSUMED)
        findings = (*known.findings, *self._findings_of_lists, *self._findings.gathered())
        findings = tuple(finding for finding in findings if finding.code not in settled)
        seen = {column.sheet for column in self._columns}
        return replace(
            known,
            vms=vms,
            findings=tuple(sorted(dict.fromkeys(findings), key=lambda finding: -finding.severity)),
            columns=(*self._columns, *(column for column in known.columns if column.sheet not in seen)),
            questions=self._questions.asked,
            possible_disks=tuple(self._possible_disks),
            sheets=tuple(self._sheets),
        )

    def _read_list(self, table: SourceTable, columns: Mapped, *, is_main: bool) -> None:
        if self._is_left_out(table.name):
            return
        place = table.place(columns.get(ColumnMeaning.NAME, ""))
        if not table.rows and (not is_main or self._has_several_sheets):
            self._columns.append(ColumnUse(table.name, ""))
            return
        if not is_main and (place is None or not any(text_in(row, place) for row in table.rows)):
            self._read_other(table, {})
            return
        listed = read_rows(self._title, table, columns, self._questions)
        if is_main and (why := why_not_vms(table, columns[ColumnMeaning.NAME], listed.vms)):
            sentence = f"Are the rows of {table.name} VMs? They may be hosts or something else, because {why}."
            question = self._questions.ask("rows", sentence, ("vms", "hosts"), "vms", BOTH)
            if question.answer == "hosts":
                raise hosts_instead_of_vms(self._title)
            if not question.is_answered:
                self._findings.doubt(table.name, f"This may be a list of hosts instead of VMs, because {why}.")
        self._add(table, listed)

    def _is_left_out(self, name: str) -> bool:
        """Return whether the user has left out a sheet that clearly lists VMs."""
        return bool(self._questions.given(sheet_subject(name))) and not self._is_selected(name, "", READ)

    def _is_selected(self, name: str, why: str, assumed: str) -> bool:
        """Return whether a sheet is to be read. If it isn't, note that. `why`: what makes it a question."""
        sentence = f"Does the sheet '{name}' list VMs that count? {why}".strip()
        question = self._questions.ask(sheet_subject(name), sentence, SHEET_OPTIONS, assumed, BOTH if why else ())
        if question.answer == UNUSED:
            self._sheets.append(SheetUse(name, is_read=False))
            self._columns.append(ColumnUse(name, ""))
        return question.answer == READ

    def _add(self, table: SourceTable, listed: ListedInventory) -> None:
        """Add the VMs of a list. One that an earlier list has too is merged with it, unless the user says otherwise."""
        self._findings_of_lists += listed.findings
        self._columns += listed.columns
        self._possible_disks += listed.possible_disks
        self._sheets.append(SheetUse(table.name, is_read=True, vms=len(listed.vms)))
        earlier = self._by_name()
        pairs = list[tuple[int, ListedVm]]()
        for vm in listed.vms:
            namesakes = earlier.get(vm.name.casefold(), [])
            place = next((place for place in namesakes if _may_be_same(self._vms[place], vm)), None)
            if place is None:
                self._vms.append(vm)
            else:
                namesakes.remove(place)
                pairs.append((place, vm))
        differing = {place: vm.name for place, vm in pairs if _differ(self._vms[place], vm)}
        if differing:
            sentence = (
                f"{some_of(differing.values())}: several sheets have the name with different sizes. Is it one VM?"
            )
            subject = "same name on several sheets"
            question = self._questions.ask(subject, sentence, ("one", "several"), "one", BOTH, vms=differing.values())
            if question.answer == "one":
                differing = {}
        for place, vm in pairs:
            if place in differing:
                self._vms.append(vm)
            else:
                self._vms[place] = larger_of(self._vms[place], vm)
                self._findings.assumed(
                    "The VM is in several lists. It was counted once, with the larger values.", vm.name
                )

    def _by_name(self) -> dict[str, list[int]]:
        places: dict[str, list[int]] = {}
        for place, vm in enumerate(self._vms):
            places.setdefault(vm.name.casefold(), []).append(place)
        return places

    def _read_other(self, table: SourceTable, columns: Mapped) -> None:
        """Read a sheet that isn't clearly a list of VMs."""
        name_heading = columns.get(ColumnMeaning.NAME)
        place = _first_text_column(table) if name_heading is None else table.place(name_heading)
        rows = list(table.rows)
        known = self._by_name()
        names = [text_in(row, place) for row in rows]
        hosts = {vm.host.casefold() for vm in self._vms} | {host.name.casefold() for host in self._known.hosts}
        unknown_names = [
            name for name in names if name and name.casefold() not in known and name.casefold() not in hosts
        ]
        unknown_names = [name for name in unknown_names if not is_total(name)]
        is_about_vms = any(name.casefold() in known for name in names)
        answer = self._questions.given(sheet_subject(table.name))
        if is_about_vms and load_columns(table.headings) and (answer != READ or not unknown_names):
            self._add_loads(table, rows, names)
            return
        if is_about_vms and ColumnMeaning.DISK in columns and ColumnMeaning.NAME in columns and answer != UNUSED:
            self._add_disks(table, columns)
        is_worth_asking = unknown_names and (answer == READ or _may_list_vms(table, columns, is_about_vms=is_about_vms))
        if place is not None and is_worth_asking:
            if self._is_selected(table.name, f"It names {some_of(unknown_names)}, which no other sheet does.", UNUSED):
                self._add_as_list(table, rows, columns, place)
        elif all(column.sheet != table.name for column in self._columns):
            self._columns.append(ColumnUse(table.name, ""))

    def _add_as_list(self, table: SourceTable, rows: Sequence[_Cells], columns: Mapped, name_place: int) -> None:
        """Read a sheet as a list of VMs whose names are in this column."""
        headings = list(table.headings)
        name_heading = headings[name_place] = headings[name_place] or "Name"
        named = table.part(table.name, headings, rows)
        named_columns = {meaning: heading for meaning, heading in columns.items() if heading != name_heading}
        named_columns[ColumnMeaning.NAME] = name_heading
        self._add(named, read_rows(self._title, named, named_columns, self._questions))

    def _add_loads(self, table: SourceTable, rows: Sequence[_Cells], names: Sequence[str]) -> None:
        known = self._by_name()
        uses = load_columns(table.headings)
        table.expect_numbers(*uses)
        for name, loads in zip(names, read_loads(Cells(table, rows, names, self._questions, Findings())), strict=True):
            for place in known.get(name.casefold(), ()):
                vm = self._vms[place]
                peak_bytes = round(loads.memory_bytes.peak) if loads.memory_bytes else 0
                if is_beyond_overhead(peak_bytes, vm.memory_bytes):
                    self._findings.assumed("The VM's measured peak was used, because it is more than its memory.", name)
                    vm = replace(vm, memory_bytes=peak_bytes)
                self._vms[place] = loads.applied_to(vm)
        for place, heading in enumerate(table.headings):
            if heading:
                used_as = load_title(*uses[place]) if place in uses else ""
                self._columns.append(ColumnUse(table.name, heading, used_as))

    def _add_disks(self, table: SourceTable, columns: Mapped) -> None:
        """Take the disks of VMs that have none. Where they are larger than those of the VM's own row, ask."""
        known = self._by_name()
        larger = dict[int, ListedVm]()
        listed = read_rows(self._title, table, columns, self._questions)
        is_used = False
        for vm in listed.vms:
            for place in known.get(vm.name.casefold(), ()):
                listed_before = self._vms[place]
                if not listed_before.disks:
                    self._vms[place] = replace(listed_before, disks=vm.disks, are_disks_complete=vm.are_disks_complete)
                    is_used = True
                elif vm.disk_bytes > 1.1 * listed_before.disk_bytes + GIB:
                    larger[place] = vm
        if larger:
            names = [vm.name for vm in larger.values()]
            sentence = f"The sheet '{table.name}' gives larger disks for {some_of(names)}. Do these count?"
            question = self._questions.ask(f"disks of {table.name}", sentence, ("yes", "no"), "no", STORAGE, vms=names)
            if question.answer == "yes":
                is_used = True
                for place, vm in larger.items():
                    self._vms[place] = replace(self._vms[place], disks=vm.disks)
        if is_used:
            self._columns += listed.columns


def _may_list_vms(table: SourceTable, columns: Mapped, *, is_about_vms: bool) -> bool:
    """Return whether the unknown names in a sheet are worth a question. `is_about_vms`: it names known VMs, too."""
    name = words_of(table.name)
    if is_about_vms or re.search(r"\bvms\b|virtual|server", name):
        return True
    names_machines = words_of(columns.get(ColumnMeaning.NAME, "name")) not in ("name", "nom", "nombre", "nome", "naam")
    has_sizes = is_list_of_vms(columns) or any(map(_has_sizes, islice(table.rows, _SAMPLE_ROWS)))
    return (names_machines or has_sizes) and not _OTHER_SUBJECT.search(name)


def _columns_of(table: SourceTable, sheet: SourceTable, chosen: Mapped) -> Mapped:
    """Return the guessed columns of a list, with the user's choices where it has their headings."""
    # A second row of headings may have been joined with the one that the user saw.
    renamed = dict(zip(sheet.headings, table.headings, strict=False)) if table.name == sheet.name else {}
    columns: dict[ColumnMeaning, str] = {}
    for meaning, heading in chosen.items():
        if not heading:
            columns[meaning] = ""  # The user has chosen no column.
        elif heading in renamed:
            columns[meaning] = renamed[heading]
        elif (place := table.place(heading)) is not None:
            columns[meaning] = table.headings[place]
        elif heading in table.headings:
            columns[meaning] = heading
    guessed = {
        meaning: heading
        for meaning, heading in guess_columns(table.headings).items()
        if heading not in columns.values()
    }
    return {meaning: heading for meaning, heading in (guessed | columns).items() if heading}


def _first_text_column(table: SourceTable) -> int | None:
    """Return the first column that holds mostly words."""
    rows = list(table.rows)[:_SAMPLE_ROWS]
    for place in range(len(table.headings)):
        texts = [text_in(row, place) for row in rows]
        word_count = sum(not _is_number(text) for text in texts if text)
        if 2 * word_count > len(rows):
            return place
    return None


def _may_be_same(first: ListedVm, second: ListedVm) -> bool:
    if first.guid and first.guid.casefold() == second.guid.casefold():
        return first.cluster == second.cluster or len(first.guid) >= len("0" * 32)
    pairs = ((first.guid, second.guid), (first.host, second.host), (first.cluster, second.cluster))
    return not any(
        of_first and of_second and of_first.casefold() != of_second.casefold() for of_first, of_second in pairs
    )


def _differ(first: ListedVm, second: ListedVm) -> bool:
    """Return whether two rows without a common ID give different sizes."""
    if first.guid and second.guid:
        return False
    if first.is_memory_known and second.is_memory_known and first.memory_bytes != second.memory_bytes:
        return True
    return first.are_vcpus_known and second.are_vcpus_known and first.vcpus != second.vcpus
