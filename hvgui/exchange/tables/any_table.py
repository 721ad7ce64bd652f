"""Reads one list of VMs with whatever columns it has, and asks where its rows can mean several things.

`headings` guesses what the columns mean, and `row_values` reads each row. Here the rows become VMs: several rows can be
the disks of one VM, and one row can stand for several VMs.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.values.units import GIB
from hvgui.exchange.findings import MEMORY_ASSUMED, PROCESSORS_ASSUMED
from hvgui.exchange.tables import table as limits
from hvgui.exchange.tables.headings import (
    ColumnMeaning,
    Mapped,
    guess_columns,
    is_list_of_vms,
    words_of,
)
from hvgui.exchange.tables.loads import load_columns, load_title, read_loads
from hvgui.exchange.tables.questions import (
    BOTH,
    N_MINUS_1,
    TableQuestions,
    some_of,
)
from hvgui.exchange.tables.row_kinds import host_heading, names_in, vms_in_name
from hvgui.exchange.tables.row_values import TEXT_COLUMNS, Places, RowReader, VmRow
from hvgui.exchange.tables.rvtools import is_host_sheet
from hvgui.exchange.tables.table import (
    ColumnUse,
    ListedInventory,
    ListedVm,
    Rows,
    SourceTable,
    TableError,
    VmLimit,
    cell_text,
    flag_in,
    is_total,
    note_implausible,
    text_in,
    too_many_rows,
    uses_memory,
)

_WORDS_OF_A_REMARK = 4
_NAMES_A_DISK = re.compile(r"dis[ck]|vhd|vmdk|drive|controller")
_DISK_FILE = re.compile(r"\.(?:a?vhd[xs]?|vmdk|qcow2)$", re.IGNORECASE)


def best_of(title: str, tables: Sequence[SourceTable]) -> SourceTable:
    """Return the one of these tables whose headings best match a VM list. Raises TableError if there is none."""

    def score(table: SourceTable) -> tuple[int, ...]:
        columns, filled = guess_columns(table.headings), sum(map(bool, table.headings))
        return not is_host_sheet(table.name), is_list_of_vms(columns), not host_heading(table), len(columns), filled

    if not tables:
        raise TableError(f"{title} is empty. Select a table with a row for each VM.")
    return max(tables, key=score)


def load_rows(title: str, table: SourceTable, columns: Mapped, limit: VmLimit | None) -> None:
    """Load the rows of a table, unless it shows earlier that it has too many VMs. Raises TableError."""
    places = _places(title, table, columns)
    if limit is not None:
        table.check_first_vms(
            title, limit, lambda rows: _count_vms(table, places, limit, rows), places.values(), limits.MAX_ROWS
        )
    table.keep_rows(title)
    if limit is not None:
        _count_vms(table, places, limit, table.rows)


def read_rows(title: str, table: SourceTable, columns: Mapped, questions: TableQuestions) -> ListedInventory:
    """Return the VMs in a table whose rows are loaded. Its questions are added to `questions`. Raises TableError."""
    return _ListedRows(title, table, _places(title, table, columns), questions).read()


def _places(title: str, table: SourceTable, columns: Mapped) -> Places:
    places: dict[ColumnMeaning, int] = {}
    for field, heading in columns.items():
        place = table.headings.index(heading) if heading in table.headings else table.place(heading)
        if place is None:
            headings = ", ".join(heading for heading in table.headings if heading)[:300]
            raise TableError(f"{title} has no column '{heading}'. Its columns are: {headings}.")
        places[field] = place
    if ColumnMeaning.NAME not in places:
        raise TableError(f"{title}: no column with the names of the VMs was recognized. Select the column.")
    return places


def _count_vms(table: SourceTable, places: Mapping[ColumnMeaning, int], limit: VmLimit, rows: Rows) -> None:
    """Count the rows that surely are VMs, which takes much less time than reading them. Raises TableError."""
    meanings = (ColumnMeaning.NAME, ColumnMeaning.HOST, ColumnMeaning.CLUSTER, ColumnMeaning.STATE)
    columns, template = [places.get(one) for one in meanings], places.get(ColumnMeaning.TEMPLATE)
    headings = [text_in(table.headings, place) for place in columns]
    stopped: set[tuple[str, str, str]] = set()
    for row in rows:
        name, host, cluster, state = (text_in(row, place) for place in columns)
        if name and name != headings[0] and not is_total(name):
            vm = name.casefold(), host, cluster
            # Further rows of a VM can be its disks, without a state.
            is_on = vm not in stopped and (not state or uses_memory(state, headings[3]) is True)
            is_template = bool(flag_in(row, template))
            if is_template or not is_on:
                stopped.add(vm)
            if not is_template:
                limit.count(vm, cluster, is_on=is_on)


class _ListedRows:
    def __init__(self, title: str, table: SourceTable, places: Places, questions: TableQuestions) -> None:
        self._title, self._table, self._questions = title, table, questions
        reader = self._reader = RowReader(title, table, places, questions)
        self._rows, self._cells, self._texts, self._findings = reader.rows, reader.cells, reader.texts, reader.findings

    def read(self) -> ListedInventory:
        """Read all rows."""
        rows = self._joined(self._without_titles(self._with_names(self._reader.read())))
        self._ask_about_names(rows)
        if sum(row.count for row in rows) > limits.MAX_VMS:
            raise too_many_rows(self._title)
        loads = read_loads(self._cells)
        for place, load in load_columns(self._table.headings).items():
            self._reader.use(place, load_title(*load))
        vms = tuple(
            vm for row in rows for vm in copies_of(loads[row.number].applied_to(self._vm(row)), row.count, row.names)
        )
        headings = enumerate(self._table.headings)
        uses = (ColumnUse(self._table.name, one, self._reader.uses.get(at, "")) for at, one in headings if one)
        return ListedInventory(
            self._title,
            vms,
            findings=self._findings.gathered(),
            columns=tuple(uses),
            possible_disks=tuple(self._reader.possible_disks),
        )

    # Which rows are one VM

    def _with_names(self, rows: Sequence[VmRow]) -> list[VmRow]:
        """Return the rows that are VMs. One without a name is a total, a further disk, or perhaps a VM."""
        found: list[VmRow] = []
        doubtful: list[VmRow] = []
        named = [row for row in rows if row.name]
        # Totals of the whole table, and of the rows since the last total.
        whole, section = (
            (sum(row.memory_bytes for row in named), sum(row.disk_bytes for row in rows if row.name)),
            [0, 0],
        )
        in_section = 0
        for row in rows:
            own = (row.memory_bytes, row.disk_bytes)
            sums = [*([whole] * (len(named) > 1)), *([section] * (in_section > 1))]
            if row.name:
                found.append(row)
            elif any(own) and any(
                all(size in (0, total) for size, total in zip(own, one, strict=True)) for one in sums
            ):
                if row.memory_bytes or row is rows[-1]:
                    self._findings.assumed("This row is a total, not a VM. It was left out.", self._row_title(row))
                    section, in_section = [0, 0], 0
                    continue
                self._add_unnamed(row, found, doubtful)
            else:
                self._add_unnamed(row, found, doubtful)
            section, in_section = [section[0] + own[0], section[1] + own[1]], in_section + 1
        if doubtful:
            asked = (
                f"Are the rows without a name VMs? There are {len(doubtful):,}, such as {self._row_title(doubtful[0])}."
            )
            if self._questions.ask("rows without a name", asked, ("vms", "unused"), "unused", BOTH).answer == "vms":
                return [*found, *(replace(row, name=f"Unnamed {at}") for at, row in enumerate(doubtful, 1))]
            for row in doubtful:
                self._findings.assumed("This row has no name. It was left out.", self._row_title(row), Level.ERROR)
        return found

    def _without_titles(self, rows: Sequence[VmRow]) -> Sequence[VmRow]:
        """Ask about rows with nothing but a name, which are often titles of sections. A sentence is a remark."""
        bare = [row for row in rows if not row.memory_bytes and not row.vcpus and not row.disks]
        bare = [row for row in bare if sum(bool(cell_text(cell)) for cell in self._rows[row.number]) == 1]
        if len(bare) == len(rows):
            return rows
        if names := [row.name for row in bare if row.name.count(" ") < _WORDS_OF_A_REMARK]:
            asked = f"The row of {some_of(names)} has only a name. Are such rows VMs?"
            if self._questions.ask("rows with only a name", asked, ("vms", "unused"), "unused", BOTH).answer == "vms":
                bare = [row for row in bare if row.name.count(" ") >= _WORDS_OF_A_REMARK]
        for row in bare:
            self._findings.assumed("This row has no values. It was left out.", row.name[:40], Level.WARNING)
        numbers = {row.number for row in bare}
        return [row for row in rows if row.number not in numbers]

    def _add_unnamed(self, row: VmRow, found: Sequence[VmRow], doubtful: list[VmRow]) -> None:
        if row.memory_bytes or row.vcpus or (row.disks and not found):
            doubtful.append(row)
        elif row.disks:
            found[-1].add_disks(row)
            self._findings.assumed("The rows below the VM have no name. They were read as its disks.", found[-1].name)
        else:
            self._findings.assumed("This row has no name. It was left out.", self._row_title(row), Level.ERROR)

    def _row_title(self, row: VmRow) -> str:
        cells = self._rows[row.number]
        return f"'{', '.join(filter(None, (text_in(cells, place) for place in range(len(cells)))))[:40]}'"

    def _joined(self, rows: Sequence[VmRow]) -> list[VmRow]:
        """Return a row for each VM. Rows that differ in their ID, host, cluster, state or size are different VMs."""
        hosts, clusters, states, systems = (self._texts[meaning] for meaning in TEXT_COLUMNS[:4])
        groups: dict[tuple[object, ...], list[VmRow]] = {}
        latest: dict[str, list[VmRow]] = {}
        for row in rows:
            at, name = row.number, row.name.casefold()
            where = (self._reader.ids[at].casefold(), hosts[at].casefold(), clusters[at])
            before = latest.get(name)
            if before and not row.memory_bytes and not row.vcpus and row.disks and self._is_at(before[0], where):
                before.append(row)
                continue
            size = () if self._reader.ids[at] else (row.memory_bytes, row.vcpus, states[at], systems[at], row.count)
            # Without disks, nothing but an ID explains a second row.
            key = (name, *where, *size, *(() if row.disks or self._reader.ids[at] else (at,)))
            latest[name] = groups.setdefault(key, [])
            latest[name].append(row)
            if before is not None and len(latest[name]) == 1:
                self._findings.assumed("Several rows have this name. Each was read as a VM.", row.name, Level.WARNING)
        unsure = {key for key, group in groups.items() if len(group) > 1 and not self._are_disks(group)}
        if unsure:
            names = [group[0].name for key, group in groups.items() if key in unsure]
            asked = f"Several rows have the name {some_of(names)}. Are they the disks of one VM, or separate VMs?"
            if (
                self._questions.ask("same name", asked, ("disks", "vms"), "disks", N_MINUS_1, vms=names).answer
                == "disks"
            ):
                unsure.clear()
        found = []
        for key, group in groups.items():
            found += group if key in unsure else group[:1]
            for row in group[1:] if key not in unsure else ():
                group[0].add_disks(row)
            if len(group) > 1 and key not in unsure and group[0].disks:
                self._findings.assumed("The VM has several rows. Each row was read as one of its disks.", group[0].name)
        return found

    def _is_at(self, row: VmRow, where: tuple[str, str, str]) -> bool:
        """Return whether a row has this ID, host and cluster, as far as they are given."""
        hosts, clusters = self._texts[ColumnMeaning.HOST], self._texts[ColumnMeaning.CLUSTER]
        own = (self._reader.ids[row.number].casefold(), hosts[row.number].casefold(), clusters[row.number])
        return all(other in ("", mine) for mine, other in zip(own, where, strict=True))

    def _are_disks(self, group: Sequence[VmRow]) -> bool:
        """Return whether the table shows that these rows are one VM: by its ID, by gaps, or by naming each disk."""
        if self._reader.ids[group[0].number] or not any(row.memory_bytes or row.vcpus for row in group[1:]):
            return True
        for place in self._disk_names:
            texts = {text_in(self._rows[row.number], place) for row in group}
            # The files of two VMs have different paths, too, but lie in different folders.
            if len(texts) == len(group) and len({re.sub(r"[^\\/]*$", "", text) for text in texts}) == 1:
                return True
        return False

    @cached_property
    def _disk_names(self) -> list[int]:
        unused = (place for place in range(len(self._table.headings)) if place not in self._reader.uses)
        return [
            place
            for place in unused
            if (
                _NAMES_A_DISK.search(words := words_of(self._table.headings[place]))
                or _DISK_FILE.search(text_in(self._rows[0], place))
            )
            and not re.search("size|used|free|space|capacity|type|format", words)
            and not self._cells.has_unit(place)
        ]

    def _ask_about_names(self, rows: Sequence[VmRow]) -> None:
        """Ask whether a name such as `RDS01-RDS12` stands for several VMs."""
        if any(self._reader.ids) and self._reader.are_rows_single():
            return
        is_typed = not self._reader.are_rows_single()
        counts = [(row, vms_in_name(row.name, is_typed=is_typed)) for row in rows if row.count == 1]
        if several := [(row, count) for row, count in counts if count > 1]:
            names = [row.name for row, _ in several]
            asked = f"Does a name such as '{names[0]}' stand for one VM, or for several ({several[0][1]:,})?"
            if self._questions.ask("names", asked, ("one", "several"), "one", BOTH, vms=names).answer == "several":
                for row, count in several:
                    own = names_in(row.name)
                    row.count, row.names = count, own if len(own) == count else ()
                self._questions.extend_to({row.name: row.names for row, _ in several})

    # The VM

    def _vm(self, row: VmRow) -> ListedVm:
        host, cluster, _, system, network, generation = (self._texts[meaning][row.number] for meaning in TEXT_COLUMNS)
        if not row.memory_bytes:
            self._findings.assumed(
                "The VM's memory isn't specified. 2 GB was assumed.", row.name, Level.WARNING, MEMORY_ASSUMED
            )
        if not row.vcpus:
            text = "The VM's number of processors isn't specified. 1 was assumed."
            self._findings.assumed(text, row.name, Level.WARNING, PROCESSORS_ASSUMED)
        is_on = self._reader.is_on(row.number)
        if is_on is None:
            text = (
                f"The state '{self._texts[ColumnMeaning.STATE][row.number]}' is unknown. The VM was treated as running."
            )
            self._findings.assumed(text, row.name, Level.WARNING)
        vm = ListedVm(
            row.name,
            row.vcpus or 1,
            row.memory_bytes or 2 * GIB,
            tuple(row.disks),
            cluster,
            host,
            system,
            (network,) if network else (),
            self._reader.ids[row.number],
            generation=2 if re.search("2|efi", generation.lower()) else 1,
            is_on=is_on is not False,
            is_template=self._reader.is_template(row.number),
            is_memory_known=row.is_memory_known,
            are_vcpus_known=bool(row.vcpus),
            are_disks_complete=row.are_disks_complete,
        )
        return note_implausible(vm, self._findings)


def copies_of(vm: ListedVm, count: int, names: Sequence[str] = ()) -> Iterator[ListedVm]:
    """Return the VMs that a row stands for. Without `names`, the first keeps the name, which questions refer to."""
    if names:
        yield from (replace(vm, name=name, guid="") for name in names)
        return
    yield vm
    yield from (replace(vm, name=f"{vm.name} ({number})", guid="") for number in range(2, count + 1))
