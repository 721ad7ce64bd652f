"""Reads what each row of a list of VMs says: its processors, memory, disks and state.

`cells` reads the columns that are selected, and `unused_columns` finds those that count as well.
"""

import math
import operator
import re
from collections.abc import Mapping, Sequence

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.exchange.findings import Findings
from hvgui.exchange.tables.cells import DISK, MEMORY, USED_SPACE, Cells, SizeKind, Sizes, total_bytes
from hvgui.exchange.tables.headings import (
    ColumnMeaning,
    drive_letter,
    id_place,
    is_one_disk,
    words_of,
)
from hvgui.exchange.tables.questions import (
    BOTH,
    STORAGE,
    TableQuestions,
    some_of,
)
from hvgui.exchange.tables.remarks import RemarkedNeeds
from hvgui.exchange.tables.table import (
    ListedDisk,
    SourceTable,
    TableError,
    flag_in,
    is_total,
    text_in,
    uses_memory,
    without_zero_decimals,
)
from hvgui.exchange.tables.unused_columns import OtherColumns, ReadSoFar, growth_factors, vm_counts, what_grows

Places = Mapping[ColumnMeaning, int]
_MAX_STATES_ASKED = 8
_DYNAMIC = ("DynamicMemoryEnabled", "Dynamic Memory", "DynamicMemory Enabled", "Dynamic", "Dynamic RAM", "Memory Type")
_NAMES_A_VM = re.compile(r"\bip\b|\bips\b|address|\bmac\b|fqdn|dns")
_REAL_ID = re.compile(r"(?![\d.,]+[Ee]\+\d+$).*[1-9].*")
"""Not `n/a`, and not what a spreadsheet has left of a long number."""
_POWER = re.compile(r"power ?(?:state|status)?|(?:is ?)?running", re.IGNORECASE)
_UNNAMED = "(no name)"
TEXT_COLUMNS = (
    *(ColumnMeaning.HOST, ColumnMeaning.CLUSTER, ColumnMeaning.STATE),
    *(ColumnMeaning.SYSTEM, ColumnMeaning.NETWORK, ColumnMeaning.GENERATION),
)


class VmRow(msgspec.Struct, gc=False):
    """The values of one row. Further rows of the same VM are merged into it. 0: not given."""

    number: int
    name: str
    vcpus: int
    memory_bytes: int
    disks: list[ListedDisk]
    is_memory_known: bool
    are_disks_complete: bool
    count: int = 1
    """How many VMs it stands for."""
    names: Sequence[str] = ()
    """The names of the VMs, if the row gives them."""

    @property
    def disk_bytes(self) -> int:
        """Return the total size of its disks."""
        return sum(disk.size_bytes for disk in self.disks)

    def add_disks(self, other: VmRow) -> None:
        """Add the disks of another row of the same VM, and take its sizes where they are larger."""
        self.disks += other.disks
        self.are_disks_complete &= other.are_disks_complete
        if other.memory_bytes > self.memory_bytes:
            self.memory_bytes = other.memory_bytes
            self.is_memory_known = other.is_memory_known
        self.vcpus = max(self.vcpus, other.vcpus)

    def raise_to(self, needs: RemarkedNeeds) -> None:
        """Take the values that are larger. What the disks lack becomes another disk."""
        self.vcpus = max(self.vcpus, needs.vcpus)
        self.count = max(self.count, needs.count)
        self.memory_bytes = max(self.memory_bytes, needs.memory_bytes)
        if needs.disk_bytes > self.disk_bytes:
            self.disks += _disks([needs.disk_bytes - self.disk_bytes], 0)

    def grow(self, factor: float, vcpus: bool, memory: bool, disks: bool) -> None:
        """Multiply the processors, the memory and the disks by `factor`, each only if its flag is set."""
        memory_bytes = math.ceil(self.memory_bytes * factor / (2 * MIB)) * 2 * MIB
        count = math.ceil(round(self.vcpus * factor, 6))
        self.raise_to(RemarkedNeeds(count * vcpus, memory_bytes * memory, round(self.disk_bytes * factor) * disks))


class RowReader:
    """Reads the rows of one list, without its totals and separators."""

    def __init__(self, title: str, table: SourceTable, places: Places, questions: TableQuestions) -> None:
        self._title = title
        self._table = table
        self._places = places
        self._questions = questions
        self.findings = Findings()
        self.uses = {place: meaning.value for meaning, place in places.items()}
        self._totals: list[Sequence[object]] = []
        self.rows = [row for row in table.rows if self._is_vm(row)]
        names = [self._name(row) for row in self.rows]
        self.cells = Cells(table, self.rows, names, questions, self.findings)
        self.texts = {meaning: self.cells.texts(places.get(meaning)) for meaning in TEXT_COLUMNS}
        for meaning in (ColumnMeaning.STATE, ColumnMeaning.GENERATION):
            self.texts[meaning] = list(map(without_zero_decimals, self.texts[meaning]))
        ids = self.cells.texts(self.use(id_place(table.headings), "ID"))
        self.ids = [text if _REAL_ID.fullmatch(text) else "" for text in ids]
        unused = [(place, heading) for place, heading in enumerate(table.headings) if place not in self.uses]
        self._power_column = next((place for place, heading in unused if _POWER.fullmatch(heading)), None)
        self._dynamic_column = self.use(table.place(*_DYNAMIC), "dynamic memory")
        self.possible_disks: list[str] = []
        self._remarks: Sequence[tuple[int, RemarkedNeeds]] = ()
        self._states: dict[str, bool | None] = {}
        self._unknown_states = 0

    def use(self, place: int | None, use: str) -> int | None:
        """Claim a column for a use. Return it, or None if it's missing or has another use."""
        if place is not None and self.uses.setdefault(place, use) == use:
            return place
        return None

    def read(self) -> list[VmRow]:
        """Return what each row says."""
        if not any(self.cells.names):
            raise TableError(
                f"{self._title} contains no VMs because the column with their names is empty. Select another column."
            )
        self._fill_merged_clusters()
        rows = self._values()
        self._check_totals(rows)
        return rows

    def _name(self, row: Sequence[object]) -> str:
        """Return the name in a row. A question mark or a ditto mark next to sizes isn't one."""
        name = text_in(row, self._places[ColumnMeaning.NAME])
        is_mark = not any(map(str.isalnum, name))
        if is_mark and text_in(row, self._places.get(ColumnMeaning.MEMORY))[:1].isdigit() and len(name) < 3:
            return ""
        return name

    def _is_vm(self, row: Sequence[object]) -> bool:
        place = self._places[ColumnMeaning.NAME]
        name = self._name(row)
        if not name:
            texts = (text_in(row, place) for place in range(len(row)))
            name = next((text for text in texts if any(map(str.isalpha, text)) and is_total(text)), "")
            if not name:
                return True  # see `_with_names`
        state = text_in(row, self._places.get(ColumnMeaning.STATE))
        is_heading = (
            name == self._table.headings[place] and sum(text_in(row, column).isdecimal() for column in self.uses) < 2
        )
        if is_heading or (is_total(name) and uses_memory(state) is None):
            self.findings.loss(name, "This row is a total or a separator, not a VM. It was left out.")
            self._totals.append(row)
            return False
        return True

    def _check_totals(self, rows: Sequence[VmRow]) -> None:
        # A total above the sum of the rows shows that some are missing, or were misread.
        place = self._places.get(ColumnMeaning.MEMORY)
        listed = sum(row.memory_bytes * row.count for row in rows)
        total = max((self.cells.bytes_in(row, place) for row in self._totals), default=0)
        if total > 1.025 * listed:
            sentence = (
                f"A total in {self._table.name} gives {format_bytes(total)} of memory, but the VMs have "
                f"{format_bytes(listed)}. Are all VMs listed?"
            )
            if self._questions.ask("total", sentence, ("yes", "no"), "yes", BOTH).answer == "no":
                raise TableError(f"{self._title} doesn't list all VMs. Export it again without a filter.")

    def _fill_merged_clusters(self) -> None:
        # A cell that spans several rows is stored in its first one. Selecting the cluster must select them all.
        clusters = self.texts[ColumnMeaning.CLUSTER]
        named = list(filter(None, clusters))
        if clusters[0] and len(set(named)) == len(named) < len(clusters):
            for row in range(1, len(clusters)):
                clusters[row] = clusters[row] or clusters[row - 1]
            heading = self._table.headings[self._places[ColumnMeaning.CLUSTER]]
            self.findings.note(heading, "Each cluster is named once. It was applied to the rows below it, too.")

    def _values(self) -> list[VmRow]:
        """Read the selected columns, then apply the further columns that count, and return a row for each VM."""
        cells = self.cells
        places = self._places
        disk_places = self._disk_places()
        counted = (ColumnMeaning.VCPUS, ColumnMeaning.MEMORY, ColumnMeaning.ASSIGNED, ColumnMeaning.USED)
        numeric = [*(places[meaning] for meaning in counted if meaning in places), *disk_places]
        cells.expect_numbers(self._title, numeric)
        vcpus = cells.counts(places.get(ColumnMeaning.VCPUS))
        memory = self._sizes(places.get(ColumnMeaning.MEMORY), MEMORY)
        assigned = self._sizes(places.get(ColumnMeaning.ASSIGNED), MEMORY)
        disks = self._joined_sizes([self._sizes(place, DISK) for place in disk_places])
        used = cells.sizes(places.get(ColumnMeaning.USED), USED_SPACE)
        further = self._further_columns(vcpus, memory, assigned, disks)
        if sized := [place for place, use in further.items() if use in ("memory", "more memory", "disk", "total")]:
            cells.expect_numbers(self._title, [*numeric, *sized])

        def columns(use: str) -> list[int]:
            return [place for place, column_use in further.items() if column_use == use]

        for place in columns("processors"):
            vcpus = list(map(max, vcpus, cells.counts(place), strict=False))
        for place in columns("more processors"):
            vcpus = list(map(operator.add, vcpus, cells.counts(place), strict=False))
        for place in columns("multiply"):
            vcpus = [count * max(1, factor) for count, factor in zip(vcpus, cells.counts(place), strict=True)]
        disks = self._joined_sizes([disks, *(self._sizes(place, DISK) for place in columns("disk"))])
        for place in columns("total"):
            disks = list(map(_grown_to, disks, cells.sizes(place, DISK), strict=False))
        needed = [self._sizes(place, MEMORY) for place in columns("memory")]
        in_use = [cells.likely_sizes(place, MEMORY) for place in columns("memory in use")]
        added = self._joined_sizes([self._sizes(place, MEMORY) for place in columns("more memory")])
        rows = []
        for number, name in enumerate(cells.names):
            alternatives = [assigned[number], *(column[number] for column in needed)]
            size, is_known = self._memory(number, memory[number], alternatives, [column[number] for column in in_use])
            size += total_bytes(added[number])
            is_known = is_known and None not in added[number]
            listed = _disks(list(filter(None, disks[number])), total_bytes(used[number]))
            rows.append(VmRow(number, name, vcpus[number], size, listed, is_known, None not in disks[number]))
        self._count_and_grow(rows, columns("count"), columns("count factor"), columns("growth"))
        for place in columns("number of disks"):
            self._check_number_of_disks(rows, cells.counts(place), disk_places)
        self._ask_about_boot_disks(rows, disk_places)
        self._ask_about_surplus_cells(rows)
        return rows

    def _count_and_grow(
        self, rows: Sequence[VmRow], counts: Sequence[int], factors: Sequence[int], growths: Sequence[int]
    ) -> None:
        """Apply the columns with numbers of VMs, the notes that count, and then the columns of growth."""
        for row, *parts in zip(rows, *(vm_counts(self.cells.texts(place)) for place in counts), strict=True):
            row.count = max(1, sum(parts))
        for place in factors:
            for row, factor in zip(rows, vm_counts(self.cells.texts(place)), strict=True):
                row.count *= max(1, factor)
        for number, needs in self._remarks:
            rows[number].raise_to(needs)
        for place in growths:
            grows = what_grows(words_of(self._table.headings[place]))
            for row, growth in zip(rows, growth_factors(self.cells, place), strict=True):
                row.grow(growth, *grows)

    def _sizes(self, place: int | None, kind: SizeKind) -> list[Sizes]:
        by_row = self.cells.sizes(place, kind)
        for name, sizes in zip(self.cells.names, by_row, strict=True):
            if None in sizes and place is not None and name:
                text = f"The value in the column '{self.cells.label(place)}' isn't a size. It wasn't used."
                self.findings.assumed(text, name, Level.WARNING)
        return by_row

    def _joined_sizes(self, columns: Sequence[Sequence[Sizes]]) -> list[Sizes]:
        if columns:
            return [sum(cells, ()) for cells in zip(*columns, strict=True)]
        return [()] * len(self.rows)

    def _disk_places(self) -> list[int]:
        """Return the selected column, plus the other disks' columns if it holds the size of a single disk."""
        headings = self._table.headings
        first = self._places.get(ColumnMeaning.DISK)
        if first is None:
            return []
        has_first = any(is_one_disk(heading) and re.search(r"(?<!\d)[01](?!\d)", heading) for heading in headings)
        has_first = has_first or "c" in map(drive_letter, headings)
        # `Disk` next to `Disk 2` is the first disk, and next to `Disk 1` it's their sum.
        if not is_one_disk(headings[first]) and (has_first or self._is_disk_total()):
            return [first]
        others = [place for place, heading in enumerate(headings) if place not in self.uses and is_one_disk(heading)]
        # One that the user has named is taken with the other columns, where the answer is checked.
        others = [place for place in others if self._questions.given(self.cells.label(place)) != "disk"]
        self.uses |= dict.fromkeys(others, ColumnMeaning.DISK.value)
        return [first, *others]

    def _is_disk_total(self) -> bool:
        heading = text_in(self._table.headings, self._places.get(ColumnMeaning.DISK))
        return not is_one_disk(heading) and re.search("total|provisioned", heading.lower()) is not None

    def _further_columns(
        self, vcpus: Sequence[int], memory: Sequence[Sizes], assigned: Sequence[Sizes], disks: Sequence[Sizes]
    ) -> dict[int, str]:
        """Return the other columns that count, each with its use."""
        headings = self._table.headings
        places = self._places
        can_grow = [
            not total_bytes(present) and self._is_dynamic(number) is not False and self.is_on(number) is not False
            for number, present in enumerate(assigned)
        ]
        so_far = ReadSoFar(
            vcpus,
            [
                max(total_bytes(startup), total_bytes(present))
                for startup, present in zip(memory, assigned, strict=True)
            ],
            list(map(total_bytes, disks)),
            can_grow,
            text_in(headings, places.get(ColumnMeaning.VCPUS)),
            self._is_disk_total(),
            self.are_rows_single(),
            self._has_guids(),
        )
        others = OtherColumns(self.cells, self._questions, so_far)
        unused_disks = [
            place for place, heading in enumerate(headings) if place not in self.uses and is_one_disk(heading)
        ]
        others.examine(self.uses, places.get(ColumnMeaning.USED), unused_disks if ColumnMeaning.DISK in places else ())
        self.possible_disks = others.possible_disks
        self._remarks = others.remarks
        self.uses = others.uses | self.uses
        return others.uses

    def are_rows_single(self) -> bool:
        """Return whether something like an ID, an address or a state shows that each row is one VM."""
        has_address = any(_NAMES_A_VM.search(words_of(heading)) for heading in self._table.headings)
        is_placed = any(self.texts[ColumnMeaning.STATE]) or any(self.texts[ColumnMeaning.HOST])
        return has_address or is_placed or self._has_guids()

    def _has_guids(self) -> bool:
        return any(len(text) >= len("vm-123") for text in self.ids[:1])

    def _is_assigned(self) -> bool:
        """Return whether the memory column contains the assigned memory."""
        return "assigned" in text_in(self._table.headings, self._places.get(ColumnMeaning.MEMORY)).lower()

    def _is_dynamic(self, number: int) -> bool | None:
        if self._dynamic_column is None:
            return None
        text = text_in(self.rows[number], self._dynamic_column).casefold()
        if text.startswith(("dyn", "enabled")):
            return True
        if text.startswith(("stat", "disabled")):
            return False
        return flag_in(self.rows[number], self._dynamic_column)

    def _memory(
        self, number: int, startup: Sizes, others: Sequence[Sizes], in_use: Sequence[Sizes]
    ) -> tuple[int, bool]:
        """Return the largest memory that a row gives, and whether it can be relied on."""
        name = self.cells.names[number]
        configured = total_bytes(startup)
        given = max(map(total_bytes, others))
        in_use_bytes = max(map(total_bytes, in_use), default=0)
        size = max(configured, given, in_use_bytes)
        if size > configured > 0:
            which = ""
            if size == total_bytes(others[0]):
                which = "assigned memory"
            elif size > given:
                which = "memory in use"
            if which:
                self.findings.assumed(f"The VM's {which} was used, because it is more than its startup memory.", name)
        if not (configured or given) or any(None in sizes for sizes in (startup, *others, *in_use)):
            return size, False
        has_present_size = given or in_use_bytes or self._is_assigned()
        if self._is_dynamic(number) and not has_present_size and self.is_on(number) is not False:
            text = "The VM uses Dynamic Memory, and only its startup memory is given. Add the column MemoryAssigned."
            self.findings.assumed(text, name, Level.WARNING)
            return size, False
        return size, True

    def _check_number_of_disks(self, rows: Sequence[VmRow], counts: Sequence[int], disk_places: Sequence[int]) -> None:
        if disk_places and is_one_disk(self._table.headings[disk_places[0]]):
            for row in (row for row, count in zip(rows, counts, strict=True) if count > len(row.disks)):
                row.are_disks_complete = False
                self.findings.assumed("The VM has more disks than the table gives sizes for.", row.name, Level.WARNING)

    def _ask_about_boot_disks(self, rows: Sequence[VmRow], disk_places: Sequence[int]) -> None:
        """Proxmox VE lists only the disk that a VM boots from."""
        heading = self._table.headings[disk_places[0]] if len(disk_places) == 1 else ""
        if heading.casefold() == "maxdisk" or heading.upper().startswith("BOOTDISK"):
            sentence = f"The column '{heading}' has only the size of the boot disk. Is that the only disk of each VM?"
            if self._questions.ask("boot disks", sentence, ("yes", "no"), "yes", STORAGE).answer == "no":
                for row in rows:
                    row.are_disks_complete = False

    def _ask_about_surplus_cells(self, rows: Sequence[VmRow]) -> None:
        # A separator inside a value, as in an unquoted 1,024, moves all further values to the right.
        width = len(self._table.headings)
        longer = [row for row in rows if any(str(cell).strip() for cell in self.rows[row.number][width:])]
        if not longer:
            return
        names = [row.name or _UNNAMED for row in longer]
        sentence = f"The row of {some_of(names)} has more values than there are headings. Are its sizes read correctly?"
        vms = () if _UNNAMED in names else names
        if self._questions.ask("long rows", sentence, ("yes", "no"), "yes", BOTH, vms=vms).answer == "no":
            for row in longer:
                row.vcpus = 0
                row.is_memory_known = False
                row.are_disks_complete = False

    def is_template(self, number: int) -> bool:
        """Return whether a row is a template. A VM that runs isn't one, but may have been made from one."""
        runs = self.texts[ColumnMeaning.STATE][number] and self.is_on(number)
        return bool(flag_in(self.rows[number], self._places.get(ColumnMeaning.TEMPLATE))) and not runs

    def is_on(self, number: int) -> bool | None:
        """Return whether a row's VM uses memory. None: its state is unknown, and no answer explains it."""
        state = self.texts[ColumnMeaning.STATE][number]
        if self._power_column is not None and uses_memory(text_in(self.rows[number], self._power_column)):
            return True
        if state not in self._states:
            known = uses_memory(state, self._table.headings[self._places[ColumnMeaning.STATE]]) if state else True
            if state.isdecimal() and {"1", "3"} <= set(self.texts[ColumnMeaning.STATE]):
                known = None  # these aren't the numbers of Hyper-V or PowerCLI
            if known is None and self._unknown_states < _MAX_STATES_ASKED:
                self._unknown_states += 1
                sentence = f"Is a VM with the state '{state}' running?"
                question = self._questions.ask(state, sentence, ("running", "off"), "running")
                known = question.answer == "running" if question.is_answered else None
            self._states[state] = known
        return self._states[state]


def _grown_to(disks: Sizes, total: Sizes) -> Sizes:
    """Return the disks, with one more added if that's needed to reach the total size."""
    missing = total_bytes(total) - total_bytes(disks)
    return (*disks, missing) if missing > 0 else disks


def _disks(sizes: Sequence[int], used_bytes: int) -> list[ListedDisk]:
    """Return disks that share what the VM uses, or half full if that isn't specified."""
    share = min(1.0, used_bytes / sum(sizes)) if used_bytes and sizes else 0.5
    return [ListedDisk(size, round(size * share), is_use_estimated=not used_bytes) for size in sizes]
