"""Reads any list of VMs: guesses the meaning of its columns, and asks where a value is ambiguous.

Few tables state the unit of a size. A unit in a cell or heading is used if there is one. Otherwise it is inferred from
the column's values, since VMs don't have 4,096 GB of memory each.

Get-VM, Virtual Machine Manager, PowerCLI and handwritten tables use different names for the same thing. Known headings
come first; the others are recognized by their form.
"""

from __future__ import annotations

import enum
import re
import statistics
from collections.abc import Callable, Mapping, Sequence

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.values.units import GIB, KIB, MIB, TIB, format_bytes
from hvgui.exchange.files.csv_files import AmbiguousNumberError, heading_key
from hvgui.exchange.findings import Findings
from hvgui.exchange.tables.rvtools import is_host_sheet
from hvgui.exchange.tables.table import (
    PLAUSIBLE_DISK_BYTES,
    PLAUSIBLE_MEMORY_BYTES,
    ColumnUse,
    ListedDisk,
    ListedInventory,
    ListedVm,
    Rows,
    SourceTable,
    TableError,
    TableQuestion,
    Tables,
    VmLimit,
    flag_in,
    is_total,
    note_implausible,
    text_in,
    unit_of,
    uses_memory,
)

Answers = Mapping[str, str]
"""The answer to each question, by its subject."""
_UNITS = {"bytes": 1, "KB": KIB, "MB": MIB, "GB": GIB, "TB": TIB}
_SEVERAL_SIZES = re.compile(r"\s*(?:[;|+\n]|,\s|(?<=[Bb]),)\s*")
_MAX_STATES_ASKED = 8
_NUMBERS = "numbers"
"""The subject of the question about the number format."""

_UnitByValues = Callable[[float, float], int]
"""Infers a unit from the typical and the largest number of a column."""

_ASSIGNED = "MemoryAssigned; Assigned Memory; Current Memory"

_OF = r"(?:vm|guest|total|virtual|allocated|provisioned|configured|sizes?|capacity|amount|space)"
_DISK = r"(?:(?:v|hard)?(?:disk|drive)s?|hdds?|vhdx?s?|vmdks?|storage|festplatten?|volume)"
_ONE_DISK = re.compile(
    rf"{_OF}*(?:{_DISK}{_OF}*#?(?:\d+|[c-z]){_OF}*|(?:os|system|boot|data|logs?|additional|second|[c-z]){_DISK}\d*{_OF}*)"
)
"""`Disk 2 size`, `OS disk`, `D: drive`."""
_DRIVE_LETTER = re.compile(r"([c-z])(?::\\?)?(?:\s*(?:size|capacity|total))?", re.IGNORECASE)


class OpenQuestionError(TableError):
    """The table can't be read before a question is answered."""

    def __init__(self, sentence: str, question: TableQuestion) -> None:
        super().__init__(sentence)
        self.question = question


def best_vm_table(tables: Tables) -> SourceTable:
    """Return the table whose headings best match a VM list. Raises TableError if all tables are empty."""
    best: tuple[tuple[bool, int, int], SourceTable] | None = None
    for name in tables.names[:20]:
        table = tables.table(name, known_headings())
        if table is not None:
            score = not is_host_sheet(name), len(guess_columns(table.headings)), sum(map(bool, table.headings))
            if best is None or score > best[0]:
                best = score, table
    if best is None:
        raise TableError(f"{tables.title} is empty. Select a table with a row for each VM.")
    return best[1]


def read_any_table(
    title: str, table: SourceTable, columns: Mapped, answers: Answers | None = None, limit: VmLimit | None = None
) -> ListedInventory:
    """Return the VMs of a table by its columns. Raises TableError with a sentence that names the line or column."""
    places: dict[ColumnMeaning, int] = {}
    for field, heading in columns.items():
        place = table.headings.index(heading) if heading in table.headings else table.place(heading)
        if place is None:
            headings = ", ".join(heading for heading in table.headings if heading)[:300]
            raise TableError(f"{title} has no column '{heading}'. Its columns are: {headings}.")
        places[field] = place
    if ColumnMeaning.NAME not in places:
        raise TableError(f"{title}: no column with the names of the VMs was recognized. Select the column.")
    if limit is not None:
        table.check_first_vms(title, limit, lambda rows: _count_vms(table, places, limit, rows), places.values())
    table.keep_rows(title)
    if limit is not None:
        _count_vms(table, places, limit, table.rows)
    return _ListedRows(title, table, places, answers or {}).read()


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
    def __init__(self, title: str, table: SourceTable, places: Mapping[ColumnMeaning, int], answers: Answers) -> None:
        self._title, self._table, self._places = title, table, places
        self._answers = {subject.casefold(): answer.casefold() for subject, answer in answers.items()}
        self._findings = Findings()
        self._questions: dict[str, TableQuestion] = {}
        self._possible_disks: list[str] = []
        self._uses = {place: meaning.value for meaning, place in places.items()}
        self._rows = [row for row in table.rows if self._is_vm(row)]
        self._dynamic = table.place("DynamicMemoryEnabled", "Dynamic Memory", "DynamicMemory Enabled")

    def read(self) -> ListedInventory:
        """Read every row that has a name. Several rows for one VM are its disks."""
        if not self._rows:
            raise TableError(
                f"{self._title} contains no VMs because the column with their names is empty. Select another column."
            )
        disk_places = self._disk_places()
        counted = (ColumnMeaning.VCPUS, ColumnMeaning.MEMORY, ColumnMeaning.ASSIGNED, ColumnMeaning.USED)
        self._expect_numbers([*(self._places[one] for one in counted if one in self._places), *disk_places])
        memory, assigned = (self._column(one, _memory_unit, PLAUSIBLE_MEMORY_BYTES) for one in counted[1:3])
        used = self._column(ColumnMeaning.USED, _disk_unit, range(PLAUSIBLE_DISK_BYTES.stop))
        disks = [self._sizes(place, _disk_unit, PLAUSIBLE_DISK_BYTES) for place in disk_places]
        machines: dict[tuple[str, ...], ListedVm] = {}
        for number, row in enumerate(self._rows):
            name, size = self._text(row, ColumnMeaning.NAME), sum(memory[number])
            own = _disks([size for column in disks for size in column[number]], sum(used[number]))
            key: tuple[str, ...] = (
                name.casefold(),
                self._text(row, ColumnMeaning.HOST),
                self._text(row, ColumnMeaning.CLUSTER),
            )
            before = machines.get(key)
            size = max(size, sum(assigned[number]))
            if before is not None and own and size in (0, before.memory_bytes):
                machines[key] = msgspec.structs.replace(before, disks=(*before.disks, *own))
                self._findings.assumed("The VM has several rows. Each row was read as one of its disks.", name)
                continue
            if before is not None:
                self._findings.assumed("Several rows have this name. Each was read as a VM.", name, Level.WARNING)
                key = (*key, str(number))
            machines[key] = self._vm(row, name, size, own, has_assigned=bool(sum(assigned[number])))
            if size > sum(memory[number]) > 0:
                self._findings.assumed(
                    "The VM's assigned memory was used, because it is more than its startup memory.", name
                )
        if not any(vm.disks for vm in machines.values()):
            self._findings.doubt(self._title, "The table contains no disk sizes. The VMs were read without disks.")
        vms = tuple(note_implausible(vm, self._findings) for vm in machines.values())
        uses = (ColumnUse(self._table.name, one, self._uses.get(at, "")) for at, one in enumerate(self._table.headings))
        return ListedInventory(
            self._title,
            vms,
            findings=self._findings.gathered(),
            columns=tuple(one for one in uses if one.heading),
            questions=tuple(self._questions.values()),
            possible_disks=tuple(self._possible_disks),
        )

    def _ask(self, subject: str, sentence: str, options: Sequence[str], assumed: str) -> str:
        """Return the given answer, or else the assumed one. Raises TableError for an answer that isn't an option."""
        given = self._answers.get(subject.casefold())
        answer = assumed if given is None else next((one for one in options if one.casefold() == given), None)
        if answer is None:
            raise TableError(
                f"'{str(given)[:40]}' isn't a valid answer for '{subject}'. Use one of: {', '.join(options)}."
            )
        self._questions[subject] = TableQuestion(
            subject, sentence, tuple(options), answer, is_answered=given is not None
        )
        return answer

    def _text(self, row: Sequence[object], field: ColumnMeaning) -> str:
        return text_in(row, self._places.get(field))

    def _is_vm(self, row: Sequence[object]) -> bool:
        name = self._text(row, ColumnMeaning.NAME)
        if not name:
            first = next((text for place in range(len(row)) if (text := text_in(row, place))), "")
            self._findings.assumed("This row has no name. It was left out.", f"Row '{first[:40]}'", Level.ERROR)
            return False
        is_heading = name == self._table.headings[self._places[ColumnMeaning.NAME]]
        if is_heading or (is_total(name) and uses_memory(self._text(row, ColumnMeaning.STATE)) is None):
            self._findings.loss(name, "This row is a total or a separator, not a VM. It was left out.")
            return False
        return True

    def _vm(
        self, row: Sequence[object], name: str, size: int, disks: tuple[ListedDisk, ...], *, has_assigned: bool
    ) -> ListedVm:
        is_on = self._is_on(row, name)
        lacks_assigned = bool(flag_in(row, self._dynamic)) and is_on and not has_assigned and not self._is_assigned()
        if self._dynamic is not None:
            self._uses.setdefault(self._dynamic, "dynamic memory")
        if not size:
            self._findings.assumed("The VM's memory isn't specified. 2 GB was assumed.", name, Level.WARNING)
        elif lacks_assigned:
            text = "The VM uses Dynamic Memory, and only its startup memory is given. Add the column MemoryAssigned."
            self._findings.assumed(text, name, Level.WARNING)
        return ListedVm(
            name,
            self._processors(row, name),
            size or 2 * GIB,
            disks,
            self._text(row, ColumnMeaning.CLUSTER),
            self._text(row, ColumnMeaning.HOST),
            self._text(row, ColumnMeaning.SYSTEM),
            (network,) if (network := self._text(row, ColumnMeaning.NETWORK)) else (),
            generation=2 if re.search("2|efi", self._text(row, ColumnMeaning.GENERATION).lower()) else 1,
            is_on=is_on,
            is_template=bool(flag_in(row, self._places.get(ColumnMeaning.TEMPLATE))),
            is_memory_known=bool(size) and not lacks_assigned,
        )

    def _is_assigned(self) -> bool:
        """Return whether the memory column contains the assigned memory."""
        place = self._places.get(ColumnMeaning.MEMORY)
        return place is not None and "assigned" in self._table.headings[place].lower()

    def _processors(self, row: Sequence[object], name: str) -> int:
        place = self._places.get(ColumnMeaning.VCPUS)
        worded = re.fullmatch(r"(\d{1,4}) ?(?:v?cpus?|cores?)", text_in(row, place), re.IGNORECASE | re.ASCII)
        count = int(worded[1]) if worded else self._table.number(row, place)
        if not count or not 1 <= count <= 4_096:
            self._findings.assumed("The VM's number of processors isn't specified. 1 was assumed.", name, Level.WARNING)
            return 1
        return int(count)

    def _is_on(self, row: Sequence[object], name: str) -> bool:
        state = self._text(row, ColumnMeaning.STATE)
        known = uses_memory(state, self._table.headings[self._places[ColumnMeaning.STATE]]) if state else True
        if known is not None:
            return known
        if state in self._questions or len(self._questions) < _MAX_STATES_ASKED:
            answer = self._ask(state, f"Is a VM with the state '{state}' running?", ("running", "off"), "running")
            if self._questions[state].is_answered:
                return answer == "running"
        self._findings.assumed(f"The state '{state}' is unknown. The VM was treated as running.", name, Level.WARNING)
        return True

    # Sizes

    def _disk_places(self) -> list[int]:
        """Return the selected column, plus the other disks' columns if it holds the size of a single disk."""
        headings, first = self._table.headings, self._places.get(ColumnMeaning.DISK)
        if first is None:
            return []
        places = [first]
        is_total_size = not is_one_disk(headings[first]) and re.search("total|provisioned", headings[first].lower())
        has_first = any(is_one_disk(one) and re.search(r"(?<!\d)[01](?!\d)", one) for one in headings)
        has_first = has_first or "c" in map(_drive_letter, headings)
        for place, heading in enumerate(headings):
            is_chosen = self._answers.get(heading.casefold()) == "disk"
            if place in self._uses or (is_total_size and not is_chosen):
                continue
            if is_one_disk(heading) and not is_chosen:
                # `Disk` next to `Disk 2` is the first disk, and next to `Disk 1` it's their sum.
                counts = is_one_disk(headings[first]) or not has_first
            elif is_chosen or may_be_disk(heading):
                asked = f"Is the column '{heading}' the size of another disk?"
                counts = self._ask(heading, asked, ("disk", "unused"), "unused") == "disk"
                if not self._questions[heading].is_answered:
                    self._possible_disks.append(heading)
                    self._findings.doubt(heading, "The column may contain the size of another disk. It wasn't used.")
            else:
                continue
            if counts:
                places.append(place)
                self._uses[place] = ColumnMeaning.DISK.value
        return places

    def _expect_numbers(self, places: Sequence[int]) -> None:
        """Find out what points and commas mean. Raises OpenQuestionError if the table doesn't show it."""
        self._table.expect_numbers(*places)
        for place in places:
            parts = (part for row in self._rows for part in self._parts(row, place))
            for cell in (part for part in parts if isinstance(part, str) and not part.isdecimal()):
                try:
                    self._table.size_of(cell, 1)
                except AmbiguousNumberError as error:
                    said = f"column '{self._table.headings[place]}': '{cell}' {error}"
                    asked = f"In the {said}. Is the separator a thousands separator or a decimal mark?"
                    answer = self._ask(_NUMBERS, asked, ("thousands", "decimals"), "")
                    if not answer:
                        text = f"{self._title}, {said}. Write the numbers without thousands separators."
                        raise OpenQuestionError(text, self._questions[_NUMBERS]) from None
                    is_comma = ("," in cell) == (answer == "decimals")
                    self._table.expect_numbers(*places, decimal="," if is_comma else ".")
                    return

    def _parts(self, row: Sequence[object], place: int) -> Sequence[object]:
        """Return a cell, or the sizes that it lists: `100 GB; 900 GB`."""
        cell = row[place] if place < len(row) else None
        return _SEVERAL_SIZES.split(cell.strip()) if isinstance(cell, str) and not cell.isdecimal() else (cell,)

    def _column(self, field: ColumnMeaning, by_values: _UnitByValues, plausible: range) -> list[list[int]]:
        place = self._places.get(field)
        return [[] for _ in self._rows] if place is None else self._sizes(place, by_values, plausible)

    def _sizes(self, place: int, by_values: _UnitByValues, plausible: range) -> list[list[int]]:
        """Return the sizes in each cell of a column, in bytes."""
        table, heading = self._table, self._table.headings[place]
        cells = [self._parts(row, place) for row in self._rows]
        numbers = [number for parts in cells for part in parts if (number := table.number((part,), 0))]
        unit = self._unit(heading, numbers, by_values, plausible) if numbers else 1
        found = []
        for row, parts in zip(self._rows, cells, strict=True):
            sizes = [table.size_of(part, unit) for part in parts]
            if None in sizes and any(letter.isdigit() for letter in text_in(row, place)):
                text = f"The value in the column '{heading}' isn't a size. It wasn't used."
                self._findings.assumed(text, self._text(row, ColumnMeaning.NAME), Level.WARNING)
            found.append([size for size in sizes if size])
        return found

    def _unit(self, heading: str, numbers: Sequence[float], by_values: _UnitByValues, plausible: range) -> int:
        """Return the unit of a column's plain numbers, and ask for it unless it's certain."""
        told, usual = unit_of(heading)[1], statistics.median(numbers)
        unit = told or by_values(usual, max(numbers))
        is_certain = round(usual * told) in plausible if told else unit == 1
        subject = heading if heading not in self._questions else f"{heading} unit"
        if is_certain and subject.casefold() not in self._answers:
            return unit
        said = next(name for name, size in _UNITS.items() if size == unit)
        asked = f"What is the unit of the column '{heading}'? A typical value is {usual:,.10g}."
        answer = self._ask(subject, asked, tuple(_UNITS), said)
        if not self._questions[subject].is_answered:
            unlikely = f"A typical value is {format_bytes(round(usual * unit))}, which is unlikely. Check the unit."
            self._findings.doubt(heading, unlikely if told else f"The column heading has no unit. {said} was assumed.")
        return _UNITS[answer]


def _memory_unit(usual: float, largest: float) -> int:
    if largest >= 256 * MIB or usual >= 128 * MIB:
        return 1
    return KIB if usual >= 512 * KIB else MIB if usual >= 256 else GIB


def _disk_unit(usual: float, largest: float) -> int:
    # New dynamic disks have a few MB, so one large value says more than the typical one.
    if largest >= 4 * GIB or usual >= GIB / 4:
        return 1
    return KIB if usual >= 16 * MIB else MIB if usual >= 8_000 else GIB


def _disks(sizes: Sequence[int], used_bytes: int) -> tuple[ListedDisk, ...]:
    """Return disks that share what the VM uses, or half full if that isn't specified."""
    share = min(1.0, used_bytes / sum(sizes)) if used_bytes and sizes else 0.5
    return tuple(ListedDisk(size, round(size * share), is_use_estimated=not used_bytes) for size in sizes)


class ColumnMeaning(enum.Enum):
    """What a column can mean; the values are those of `hvgui inventory --column`."""

    NAME = "name"
    VCPUS = "processors"
    MEMORY = "memory"
    ASSIGNED = "assigned"
    """The memory that a VM with Dynamic Memory has at present."""
    DISK = "disk"
    USED = "used"
    STATE = "state"
    TEMPLATE = "template"
    GENERATION = "generation"
    HOST = "host"
    CLUSTER = "cluster"
    SYSTEM = "system"
    NETWORK = "network"


Mapped = Mapping[ColumnMeaning, str]
"""The heading that each field is taken from."""

_HEADINGS: dict[ColumnMeaning, tuple[str, ...]] = {
    meaning: tuple(headings.split("; "))
    for meaning, headings in {
        ColumnMeaning.NAME: "VM; VMName; Virtual Machine; Virtual Machine Name; Name; Server; Server Name; Machine; "
        "Machine Name; Computer Name; Hostname; Guest; Guest Name; Display Name; Name Label",
        ColumnMeaning.VCPUS: "CPUs; ProcessorCount; vCPU; vCPUs; CPUCount; NumCPU; # CPU; # CPUs; Virtual CPU; "
        "Virtual CPUs; vCPU Count; CPU(s); CPU Cores; VM CPUs; Allocated CPU; CPU; Processors; Cores; "
        "Virtual Processors; vProc; Number of CPUs; vCores; Prozessoren",
        ColumnMeaning.MEMORY: "MemoryStartup; Memory; RAM; Memory Size; vRAM; Startup Memory; Mem; "
        "Provisioned Memory; Memory Provisioned; Memory Capacity; Allocated Memory; Total Memory; VM Memory; "
        f"Configured Memory; Arbeitsspeicher; {_ASSIGNED}",
        ColumnMeaning.ASSIGNED: _ASSIGNED,
        ColumnMeaning.DISK: "Provisioned; Disk; Disk Size; Storage; Total disk capacity; HDD; Virtual Disk Size; "
        "Total Disk Size; Guest VM Disk Capacity; Total Disk; Allocated Disk; Disk Capacity; Provisioned Space; "
        "TotalSize; Capacity; Disks Size; Disk Space",
        ColumnMeaning.USED: "In Use; Used; Used Space; FileSize; Disk Used; Used Storage; Virtual Disk Used; Consumed",
        ColumnMeaning.STATE: "Powerstate; State; VirtualMachineState; StatusString; Power Status; Status; Power",
        ColumnMeaning.TEMPLATE: "Template; Is Template",
        ColumnMeaning.GENERATION: "Generation; VM Generation; Firmware; Boot type",
        ColumnMeaning.HOST: "ComputerName; ESXi Host; ESX Host; VMHost; Host; HostName; Hypervisor; Owner Node; Node",
        ColumnMeaning.CLUSTER: "Cluster; Cluster Name; HostCluster",
        ColumnMeaning.SYSTEM: "OS; VM OS; OS Name; Operating System; Guest OS; Guest OS Name; Guest System; "
        "Betriebssystem; System",
        ColumnMeaning.NETWORK: "Network; SwitchName; Switch; Network #1; Port Group; Virtual Switch; "
        "Virtual Network; VMNetwork",
    }.items()
}
"""The headings of each field, most reliable first. A trailing unit is ignored."""

_FORMS = {
    ColumnMeaning.VCPUS: re.compile(
        r"(?:vm|total|num(?:ber)?(?:of)?|noof|#(?:of)?|virtual|logical)*v?(?:cpus?|processors?|cores?)+(?:count|num|qty)?"
    ),
    ColumnMeaning.MEMORY: re.compile(rf"(?:{_OF}|startup|static)*(?:memory|v?ram|mem)(?:{_OF}|startup)*"),
    ColumnMeaning.DISK: re.compile(rf"{_OF}*{_DISK}{_OF}*"),
}
_LAST_RESORT = {ColumnMeaning.DISK: "size"}


def known_headings() -> list[str]:
    """Return the headings that identify the heading row."""
    sized = (*_HEADINGS[ColumnMeaning.MEMORY], *_HEADINGS[ColumnMeaning.DISK])
    return [
        *(name for names in _HEADINGS.values() for name in names),
        *(f"{name} {unit}" for name in sized for unit in ("GB", "MB")),
    ]


def guess_columns(headings: Sequence[str]) -> dict[ColumnMeaning, str]:
    """Return the fields that can be recognized from the headings. No heading is used twice."""
    by_key: dict[str, str] = {}
    # Prefer headings with a unit: `MemoryGB` is more reliable than `Memory`, and `Disk GB` than `Disk`.
    for heading in sorted(headings, key=lambda one: unit_of(one)[1] is None):
        for form in (heading, unit_of(heading)[0]):
            if form.strip():
                by_key.setdefault(heading_key(form), heading)
    found: dict[ColumnMeaning, str] = {}
    for field, names in _HEADINGS.items():
        fitting = [by_key[key] for key in map(heading_key, names) if key in by_key]
        if field is ColumnMeaning.DISK:
            fitting += [heading for heading in headings if is_one_disk(heading)]
        if field in _FORMS:
            # `Disks` and `Hard drives` count them, or list their names.
            fitting += [one for one in headings if _FORMS[field].fullmatch(_key(one)) and not _is_count(one, field)]
        fitting += [one for one in headings if _key(one) == _LAST_RESORT.get(field)]
        told = next((one for one in fitting if one not in found.values()), "")
        if told:
            found[field] = told
    return found


def is_one_disk(heading: str) -> bool:
    """Return whether a column has the size of one of several disks."""
    key = _key(heading)
    is_named = _ONE_DISK.fullmatch(key) is not None and not _FORMS[ColumnMeaning.DISK].fullmatch(key)
    return is_named or bool(_drive_letter(heading))


def _drive_letter(heading: str) -> str:
    """Return the letter of `C: (GB)`, `D:` or `E (GB)` in lowercase, and an empty text for other headings."""
    name, unit = unit_of(heading)
    match = _DRIVE_LETTER.fullmatch(name.strip())
    return match[1].lower() if match is not None and (unit is not None or ":" in name) else ""


def may_be_disk(heading: str) -> bool:
    """Return whether a column that isn't recognized could have the size of a disk."""
    key = heading_key(heading)
    is_size = unit_of(heading)[1] is not None or re.search("size|capacity", key) is not None
    is_other = re.search("use|free|consumed|read|write|sector|block|file|mem|ram|total|provisioned", key) is not None
    return is_size and not is_other and re.search(rf"{_DISK}|data|lun", key) is not None


def _is_count(heading: str, field: ColumnMeaning) -> bool:
    is_plural = _key(heading).endswith("s") or _key(heading) == "volume"
    return field is ColumnMeaning.DISK and is_plural and unit_of(heading)[1] is None


def _key(heading: str) -> str:
    return heading_key(unit_of(heading)[0])
