"""Reads one list of VMs with whatever columns it has, and asks where its rows can mean several things.

`headings` guesses what the columns mean, and `row_values` reads each row. Here the rows become VMs: several rows can be
the disks of one VM, and one row can stand for several VMs.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.units import format_bytes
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
        columns = guess_columns(table.headings)
        filled = sum(map(bool, table.headings))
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
    return _VmListReader(title, table, _places(title, table, columns), questions).read()


def _places(title: str, table: SourceTable, columns: Mapped) -> Places:
    """Return the index of the column for each meaning. Raises TableError if one is missing."""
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
    columns = [places.get(meaning) for meaning in meanings]
    template = places.get(ColumnMeaning.TEMPLATE)
    name_heading, _, _, state_heading = (text_in(table.headings, place) for place in columns)
    stopped: set[tuple[str, str, str]] = set()
    for row in rows:
        name, host, cluster, state = (text_in(row, place) for place in columns)
        if name and name != name_heading and not is_total(name):
            vm = name.casefold(), host, cluster
            # Further rows of a VM can be its disks, without a state.
            is_on = vm not in stopped and (not state or uses_memory(state, state_heading) is True)
            is_template = bool(flag_in(row, template))
            if is_template or not is_on:
                stopped.add(vm)
            if not is_template:
                limit.count(vm, cluster, is_on=is_on)


class _RunningTotal:
    """Adds up rows, to recognize a row that is their total."""

    def __init__(self) -> None:
        self._count = 0
        self._memory_bytes = 0
        self._disk_bytes = 0

    def add(self, row: VmRow) -> None:
        self._count += 1
        self._memory_bytes += row.memory_bytes
        self._disk_bytes += row.disk_bytes

    def matches(self, row: VmRow) -> bool:
        """Return whether each size that a row has is the sum of several rows."""
        if self._count < 2 or not (row.memory_bytes or row.disk_bytes):
            return False
        return row.memory_bytes in (0, self._memory_bytes) and row.disk_bytes in (0, self._disk_bytes)


class _VmListReader:
    """Turns the rows of one table into VMs, and asks where they can mean several things."""

    def __init__(self, title: str, table: SourceTable, places: Places, questions: TableQuestions) -> None:
        self._title = title
        self._table = table
        self._questions = questions
        reader = self._reader = RowReader(title, table, places, questions)
        self._rows = reader.rows
        self._cells = reader.cells
        self._texts = reader.texts
        self._findings = reader.findings

    def read(self) -> ListedInventory:
        """Read all rows."""
        rows = self._with_names(self._reader.read())
        rows = self._one_row_per_vm(self._without_titles(rows))
        self._ask_about_names(rows)
        if sum(row.count for row in rows) > limits.MAX_VMS:
            raise too_many_rows(self._title)
        loads = read_loads(self._cells)
        for place, load in load_columns(self._table.headings).items():
            self._reader.use(place, load_title(*load))
        vms: list[ListedVm] = []
        for row in rows:
            vm = loads[row.number].applied_to(self._vm(row))
            vms += copies_of(vm, row.count, row.names)
        uses = [
            ColumnUse(self._table.name, heading, self._reader.uses.get(place, ""))
            for place, heading in enumerate(self._table.headings)
            if heading
        ]
        return ListedInventory(
            self._title,
            tuple(vms),
            findings=self._findings.gathered(),
            columns=tuple(uses),
            possible_disks=tuple(self._reader.possible_disks),
        )

    # Which rows are one VM

    def _with_names(self, rows: Sequence[VmRow]) -> list[VmRow]:
        """Return the rows that are VMs. One without a name is a total, a further disk, or perhaps a VM."""
        vms: list[VmRow] = []
        doubtful: list[VmRow] = []
        named = [row for row in rows if row.name]
        table_sizes = _RunningTotal()
        for row in named:
            table_sizes.add(row)
        section_sizes = _RunningTotal()  # Of the rows since the last total.
        for row in rows:
            if row.name:
                vms.append(row)
            elif (row.memory_bytes or row is rows[-1]) and (table_sizes.matches(row) or section_sizes.matches(row)):
                self._findings.assumed("This row is a total, not a VM. It was left out.", self._row_title(row))
                section_sizes = _RunningTotal()
                continue
            else:
                self._add_unnamed(row, vms, doubtful)
            section_sizes.add(row)
        return vms + self._confirmed_unnamed(doubtful)

    def _confirmed_unnamed(self, rows: Sequence[VmRow]) -> list[VmRow]:
        """Ask whether these rows without a name are VMs. If so, return them with names."""
        if not rows:
            return []
        question = f"Are the rows without a name VMs? There are {len(rows):,}, such as {self._row_title(rows[0])}."
        if self._questions.ask("rows without a name", question, ("vms", "unused"), "unused", BOTH).answer == "vms":
            return [replace(row, name=f"Unnamed {number}") for number, row in enumerate(rows, 1)]
        for row in rows:
            self._findings.assumed("This row has no name. It was left out.", self._row_title(row), Level.ERROR)
        return []

    def _without_titles(self, rows: Sequence[VmRow]) -> Sequence[VmRow]:
        """Return the rows without section titles.

        A row with only a name is often a title, so the user is asked. A name as long as a sentence is always left out.
        """
        bare = [row for row in rows if not row.memory_bytes and not row.vcpus and not row.disks]
        bare = [row for row in bare if sum(bool(cell_text(cell)) for cell in self._rows[row.number]) == 1]
        if len(bare) == len(rows):
            return rows
        if names := [row.name for row in bare if row.name.count(" ") < _WORDS_OF_A_REMARK]:
            question = f"The row of {some_of(names)} has only a name. Are such rows VMs?"
            answer = self._questions.ask("rows with only a name", question, ("vms", "unused"), "unused", BOTH).answer
            if answer == "vms":
                bare = [row for row in bare if row.name.count(" ") >= _WORDS_OF_A_REMARK]
        for row in bare:
            self._findings.assumed("This row has no values. It was left out.", row.name[:40], Level.WARNING)
        numbers = {row.number for row in bare}
        return [row for row in rows if row.number not in numbers]

    def _add_unnamed(self, row: VmRow, vms: Sequence[VmRow], doubtful: list[VmRow]) -> None:
        """Handle a row without a name: add it to `doubtful`, add its disks to the previous VM, or leave it out."""
        if row.memory_bytes or row.vcpus or (row.disks and not vms):
            doubtful.append(row)
        elif row.disks:
            vms[-1].add_disks(row)
            self._findings.assumed("The rows below the VM have no name. They were read as its disks.", vms[-1].name)
        else:
            self._findings.assumed("This row has no name. It was left out.", self._row_title(row), Level.ERROR)

    def _row_title(self, row: VmRow) -> str:
        cells = self._rows[row.number]
        texts = [text_in(cells, place) for place in range(len(cells))]
        return f"'{', '.join(filter(None, texts))[:40]}'"

    def _one_row_per_vm(self, rows: Sequence[VmRow]) -> list[VmRow]:
        """Return a row for each VM. Rows that differ in their ID, host, cluster, state or size are different VMs."""
        groups = self._groups_of_equal_rows(rows)
        separate = {key for key, group in groups.items() if len(group) > 1 and not self._are_disks(group)}
        if separate:
            names = [group[0].name for key, group in groups.items() if key in separate]
            question = f"Several rows have the name {some_of(names)}. Are they the disks of one VM, or separate VMs?"
            answer = self._questions.ask("same name", question, ("disks", "vms"), "disks", N_MINUS_1, vms=names).answer
            if answer == "disks":
                separate.clear()
        vms = []
        for key, group in groups.items():
            if key in separate:
                vms += group
                continue
            first, *others = group
            vms.append(first)
            for row in others:
                first.add_disks(row)
            if others and first.disks:
                self._findings.assumed("The VM has several rows. Each row was read as one of its disks.", first.name)
        return vms

    def _groups_of_equal_rows(self, rows: Sequence[VmRow]) -> dict[tuple[object, ...], list[VmRow]]:
        """Group the rows that may be the disks of one VM."""
        hosts, clusters, states, systems = (self._texts[meaning] for meaning in TEXT_COLUMNS[:4])
        groups: dict[tuple[object, ...], list[VmRow]] = {}
        latest: dict[str, list[VmRow]] = {}
        for row in rows:
            index = row.number
            name = row.name.casefold()
            identity = (self._reader.ids[index].casefold(), hosts[index].casefold(), clusters[index])
            earlier_rows = latest.get(name)
            has_only_disks = row.disks and not row.memory_bytes and not row.vcpus
            if earlier_rows and has_only_disks and self._has_identity(earlier_rows[0], identity):
                earlier_rows.append(row)
                continue
            key: tuple[object, ...] = (name, *identity)
            if not self._reader.ids[index]:
                key += (row.memory_bytes, row.vcpus, states[index], systems[index], row.count)
                if not row.disks:
                    key += (index,)  # Without disks, nothing but an ID explains a second row.
            latest[name] = groups.setdefault(key, [])
            latest[name].append(row)
            if earlier_rows is not None and len(latest[name]) == 1:
                self._findings.assumed("Several rows have this name. Each was read as a VM.", row.name, Level.WARNING)
        return groups

    def _has_identity(self, row: VmRow, identity: tuple[str, str, str]) -> bool:
        """Return whether a row has this ID, host and cluster, as far as they are given."""
        hosts = self._texts[ColumnMeaning.HOST]
        clusters = self._texts[ColumnMeaning.CLUSTER]
        row_identity = (self._reader.ids[row.number].casefold(), hosts[row.number].casefold(), clusters[row.number])
        return all(wanted in ("", actual) for actual, wanted in zip(row_identity, identity, strict=True))

    def _are_disks(self, group: Sequence[VmRow]) -> bool:
        """Return whether the table shows that these rows are one VM: by its ID, by gaps, or by naming each disk."""
        if self._reader.ids[group[0].number] or not any(row.memory_bytes or row.vcpus for row in group[1:]):
            return True
        for place in self._disk_name_columns:
            texts = {text_in(self._rows[row.number], place) for row in group}
            # The files of two VMs have different paths, too, but lie in different folders.
            if len(texts) == len(group) and len({re.sub(r"[^\\/]*$", "", text) for text in texts}) == 1:
                return True
        return False

    @cached_property
    def _disk_name_columns(self) -> list[int]:
        """Return the unused columns that seem to have the name of a disk or of its file."""
        columns = []
        for place, heading in enumerate(self._table.headings):
            if place in self._reader.uses:
                continue
            heading_words = words_of(heading)
            is_about_disks = _NAMES_A_DISK.search(heading_words) or _DISK_FILE.search(text_in(self._rows[0], place))
            if not is_about_disks or re.search("size|used|free|space|capacity|type|format", heading_words):
                continue
            if not self._cells.has_unit(place):
                columns.append(place)
        return columns

    def _ask_about_names(self, rows: Sequence[VmRow]) -> None:
        """Ask whether a name such as `RDS01-RDS12` stands for several VMs."""
        if any(self._reader.ids) and self._reader.are_rows_single():
            return
        is_typed = not self._reader.are_rows_single()
        counts = [(row, vms_in_name(row.name, is_typed=is_typed)) for row in rows if row.count == 1]
        if several := [(row, count) for row, count in counts if count > 1]:
            names = [row.name for row, _ in several]
            example, example_count = several[0]
            question = f"Does a name such as '{example.name}' stand for one VM, or for several ({example_count:,})?"
            if self._questions.ask("names", question, ("one", "several"), "one", BOTH, vms=names).answer == "several":
                for row, count in several:
                    vm_names = names_in(row.name)
                    row.count = count
                    row.names = vm_names if len(vm_names) == count else ()
                self._questions.extend_to({row.name: row.names for row, _ in several})

    # The VM

    def _vm(self, row: VmRow) -> ListedVm:
        host, cluster, _, system, network, generation = (self._texts[meaning][row.number] for meaning in TEXT_COLUMNS)
        if not row.memory_bytes:
            self._findings.assumed(
                f"The VM's memory isn't specified. {format_bytes(StandIns.vm_memory_bytes)} was assumed.",
                row.name,
                Level.WARNING,
                MEMORY_ASSUMED,
            )
        if not row.vcpus:
            text = f"The VM's number of processors isn't specified. {StandIns.vm_processors} was assumed."
            self._findings.assumed(text, row.name, Level.WARNING, PROCESSORS_ASSUMED)
        is_on = self._reader.is_on(row.number)
        if is_on is None:
            state = self._texts[ColumnMeaning.STATE][row.number]
            text = f"The state '{state}' is unknown. The VM was treated as running."
            self._findings.assumed(text, row.name, Level.WARNING)
        vm = ListedVm(
            row.name,
            row.vcpus or StandIns.vm_processors,
            row.memory_bytes or StandIns.vm_memory_bytes,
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
