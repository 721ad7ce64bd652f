"""A table with its headings and rows, and the VMs, hosts and datastores that it lists."""

import re
import unicodedata
from collections.abc import Callable, Collection, Hashable, Iterable, Sequence
from itertools import islice
from typing import Literal, Protocol

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.vm_settings import GuestMemory, Load
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.exchange.files.csv_files import NumberStyle, heading_key
from hvgui.exchange.findings import Finding, Findings

ReadingProgress = Callable[[str], None]
"""Called periodically with what is being read. It can stop the reading by raising an exception."""
LONGEST_TEXT = 256
MAX_BYTES = 2**50
"""Maximum for a size in a table: more than any VM has."""
_MAX_NUMBER = 2.0**60
_CONTROL = re.compile(r"[\x00-\x1f\x7f]+")
MAX_VMS = 100_000
"""Maximum VMs per table. A subset of them can be selected."""
MAX_ROWS = 200_000
"""Maximum rows per sheet or file, which can have a row for each disk."""
TABLE_LIMITS = (
    f"A table can list up to {MAX_VMS:,} VMs in {MAX_ROWS:,} rows, and a cluster has up to 8,000 VMs. Export only the "
    "VMs of one cluster."
)
VerdictName = Literal["n_minus_1", "enough_storage"]
"""The two answers of a sizing."""
Rows = Iterable[Sequence[object]]
_SAMPLE_ROWS = 300
_MAX_FIRST_ROWS = 40_000
"""Maximum rows that are read in advance to find that a table has too many VMs."""
_YES = "true 1 yes y x on wahr ja vrai oui verdadero sí vero verdadeiro waar sant sand tosi prawda pravda igaz истина"
_NO = "false 0 no n off falsch nein faux non falso onwaar falskt usann falsk epätosi fałsz nepravda hamis ложь"
_FLAGS = dict.fromkeys(_YES.split(), True) | dict.fromkeys(_NO.split(), False)
"""Words for true and false. Excel writes them in the user's language."""
_RUNNING = (
    "running poweredon poweron on an ein started starting active up online paused true yes läuft eingeschaltet "
    "stopping saving pausing resuming wirdausgeführt allumé allumée encendido encendida acceso"
)
_OFF = (
    "poweredoff poweroff off aus stopped saved savedstate suspended stored shutdown shutoff halted notrunning offline "
    "fastsaved hibernated shelved shelvedoffloaded terminated "
    "deallocated down false no ausgeschaltet gespeichert arrêté arrêtée éteint éteinte apagado apagada spento"
)
_POWER = dict.fromkeys(_RUNNING.split(), True) | dict.fromkeys(_OFF.split(), False)
"""A paused VM keeps its memory."""
_AROUND_A_STATE = re.compile(r"^(?:vm|powerstate)|(?:critical|kritisch)$")
"""As in Azure's `VM deallocated` and Hyper-V's `OffCritical`, which is off and has lost its storage."""
_STATE_PARTS = re.compile(r"[(,;:]| [-/] ")
_WHOLE_WITH_ZEROS = re.compile(r"(?<![\d.,])(\d+)[.,]00?(?![\d.,])")
"""Three zeros may be thousands."""
_POWER_NUMBERS = {
    "state": {"2": True, "3": False, "6": False, "9": True, "32768": True, "32769": False, "32779": False},
    "powerstate": {"0": False, "1": True, "2": False},
}
"""By heading: Get-VM's Running, Off, Saved and Paused; PowerCLI's PoweredOff, PoweredOn and Suspended."""
_ASIAN_BRACKETS = str.maketrans("\u3010\u3011\u3014\u3015", "[][]")
"""The brackets that stay as they are when full-width characters are made narrow."""
_UNIT = re.compile(r"(.*?)(?:[\s_(\[/-]+(?:in\s+)?(bytes|[KMGT]i?B|[GT]o)[\s)\]]*|[(\[]([KMGT])[)\]])", re.IGNORECASE)
_GLUED_UNIT = re.compile(
    r"(.*[a-z\d]|RAM|HDD|VHDX?)(?:In)?([KMGT]i?B|[KMG]b|Bytes)()|"
    # In one case throughout, only the word before it tells a unit from the end of a word such as `THUMB`.
    r"(?i:(.*(?:mem|memory|ram|size|disk|storage|space|capacity|provisioned|allocated|used|assigned|startup|minimum|"
    r"maximum|demand|total|hdd|vhdx?|drive|speicher|\d))(?:in)?([kmgt]i?b|bytes))"
)
_WITH_UNIT = re.compile(r"\s*([\d.,][\d.,\s'\u2019]*?)\s*(bytes|B|[KMGTP](?:i?B|i|o|Bytes?)?)\s*", re.IGNORECASE)
_SCIENTIFIC = re.compile(r"\s*(\d)(?:[.,](\d{1,17}))?E\+?(\d\d?)\s*", re.IGNORECASE | re.ASCII)
_TOTAL = (
    r"(?:(?:grand |sub-?|sous-)?totals?|(?:gesamt|zwischen)?summe|(?:gesamt|teil)?ergebnis|gesamt|totale|totaal|"
    r"razem|celkem|итого|合計|合计)"
)
_TOTALS = re.compile(
    rf"{_TOTAL}(?:[ :(].*)?|.* {_TOTAL}:?|(?:grandtotal|sum|somme|suma|average|count|overall)(?::.*| (?:of |all|\().*)?"
    r"|all (?:\d+ )?(?:vms|servers|machines):?|[\W_]+",
    re.IGNORECASE,
)

PLAUSIBLE_MEMORY_BYTES = range(32 * MIB, 2 * TIB + 1)
PLAUSIBLE_DISK_BYTES = range(MIB * 128, 64 * TIB + 1)
"""The plausible range for a typical VM. Outside it, a wrong unit is more likely."""


class TableError(Exception):
    """Raised if a file isn't a table of VMs. The message says which file, what is wrong with it and what to do."""


class Tables(Protocol):
    """A workbook, or a folder of CSV files."""

    title: str
    """The name of the file or folder."""

    @property
    def names(self) -> tuple[str, ...]:
        """Return the names of its tables."""
        ...

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """Return a table unless it is empty. Title rows above the row with the `known` headings are skipped."""
        ...


class LongTable(Protocol):
    """A sheet or file that can be examined without reading all of it. Its methods raise TableError."""

    def has_more_rows(self, count: int) -> bool:
        """Return whether the table has more than this many non-empty rows."""
        ...

    def first_rows(self, count: int, columns: Collection[int] = ()) -> list[list[object]]:
        """Return up to this many non-empty rows. There are none if its beginning can't be read alone.

        If `columns` are given, the cells of other columns may be empty.
        """
        ...

    def all_rows(self) -> Rows:
        """Return all non-empty rows."""
        ...


class UnreadRows(msgspec.Struct, frozen=True):
    """The rows of a long table, which are read when they are needed."""

    table: LongTable
    first: int
    """Number of rows with titles and headings."""


class SourceTable:
    """One table. Its rows can be iterated only once, unless `keep_rows` was called."""

    def __init__(
        self,
        name: str,
        headings: Sequence[object],
        rows: Rows | UnreadRows,
        separator: str = ",",
        titles: Sequence[Sequence[object]] = (),
    ) -> None:
        """`titles`: the rows above the headings."""
        self.name = name
        self.titles = titles
        self.headings = tuple(cell_text(heading) for heading in headings)
        self._rows = rows
        self._separator = separator
        self._style = NumberStyle((), separator)
        self._places: dict[str, int] = {}
        self._units = [unit_of(heading)[1] for heading in self.headings]
        self.used: set[int] = set()
        """The columns that `use` has found."""
        self.why_partial = ""
        """Why the table may have only some of the VMs, as a clause, if its file shows that outside the cells."""
        self.know_without("")

    @property
    def rows(self) -> Rows:
        """Return the rows below the headings. Raises TableError."""
        if isinstance(self._rows, UnreadRows):
            rows = self._rows.table.all_rows()
            first = self._rows.first
            self._rows = rows[first:] if isinstance(rows, list) else islice(rows, first, None)
        return self._rows

    @rows.setter
    def rows(self, rows: Rows) -> None:
        self._rows = rows

    def part(self, name: str, headings: Sequence[object], rows: Rows) -> SourceTable:
        """Return another table with the same way of writing numbers."""
        return SourceTable(name, headings, rows, self._separator)

    def keep_rows(self, title: str) -> None:
        """Read the rows of a table of VMs, so that they can be iterated repeatedly. Raises TableError."""
        self.check_length(title, MAX_ROWS)
        rows = self._rows = list(self.rows)
        if len(rows) > MAX_ROWS:
            raise too_many_rows(title)

    def check_length(self, title: str, max_rows: int | None = None) -> None:
        """Raise TableError if a table that hasn't been read yet has too many rows. By default, each row is a VM."""
        rows = self._rows
        if isinstance(rows, UnreadRows) and rows.table.has_more_rows(rows.first + (max_rows or MAX_VMS)):
            raise too_many_rows(title)

    def check_first_vms(
        self,
        title: str,
        limit: VmLimit,
        count_vms: Callable[[Rows], None],
        columns: Iterable[int | None],
        max_rows: int | None = None,
    ) -> None:
        """Raise TableError if the beginning of a table that hasn't been read yet already has too many VMs.

        `count_vms` counts rows with the limit, by these `columns`. The share of rows that count tells how many
        rows are worth reading.
        """
        if not isinstance(self._rows, UnreadRows):
            return
        if not limit.chooses_all:
            # A single cluster rarely has too many VMs, so the length is the more likely reason to refuse.
            self.check_length(title, max_rows)
        table = self._rows.table
        first = self._rows.first
        wanted = _SAMPLE_ROWS
        if not table.has_more_rows(limit.max_vms):
            return
        places = {place for place in columns if place is not None}
        while wanted <= _MAX_FIRST_ROWS:
            before = limit.counted
            count_vms(table.first_rows(wanted, places)[first:])
            if limit.counted == before:
                return
            wanted = round(1.1 * wanted * limit.max_vms / limit.counted)

    def know_without(self, prefix: str) -> None:
        """Index the headings so that `place` also finds them without their unit or a prefix such as `vInfo`."""
        # Headings as they are written win over those that only match without their unit.
        without_units = [unit_of(heading)[0] for heading in self.headings]
        for headings in (self.headings, without_units):
            for place, heading in enumerate(headings):
                self._places.setdefault(heading_key(heading).removeprefix(prefix), place)

    def place(self, *names: str) -> int | None:
        """Return the column of the first of these headings that exists, in any spelling."""
        return next((self._places[key] for key in map(heading_key, names) if key in self._places), None)

    def use(self, *names: str) -> int | None:
        """Return a column as `place` does, and count it as used."""
        place = self.place(*names)
        if place is not None:
            self.used.add(place)
        return place

    def unit(self, place: int | None) -> int | None:
        """Return the unit in a column's heading, in bytes. None: it has none."""
        return None if place is None else self._units[place]

    def expect_numbers(self, *places: int | None, are_whole: bool = False, decimal: str = "") -> None:
        """Detect the number format of these columns. This only works for a table whose rows are a list."""
        known = [place for place in places if place is not None]
        rows = self.rows if isinstance(self.rows, list) else []
        cells = (row[place] for row in rows for place in known if place < len(row))
        texts = (cell.rstrip("KMGTPiBkmgtbo \u00a0") for cell in cells if isinstance(cell, str))
        self._style = NumberStyle(texts, self._separator, are_whole=are_whole, decimal=decimal)

    def size(self, row: Sequence[object], place: int | None, unit: int) -> int:
        """Return the bytes in a cell, or 0.

        `unit` applies if neither the cell nor its heading has one. Raises AmbiguousNumberError.
        """
        if place is None or place >= len(row):
            return 0
        return self.size_of(row[place], self._units[place] or unit) or 0

    def size_of(self, cell: object, unit: int) -> int | None:
        """Return the bytes of `24,576 MB`, or of a number in a unit. None: no size. Raises AmbiguousNumberError."""
        if isinstance(cell, str) and not cell.isdecimal() and (written := _WITH_UNIT.fullmatch(cell)):
            cell = written[1]
            unit = _unit_called(written[2])
        number = self.number((cell,), 0)
        return None if number is None else min(MAX_BYTES, round(number * unit))

    def number(self, row: Sequence[object], place: int | None) -> float | None:
        """Return the number in a cell, or None if it isn't a valid count or measurement.

        Raises AmbiguousNumberError.
        """
        value = self._number(row, place)
        return value if value is not None and 0 <= value < _MAX_NUMBER else None

    def _number(self, row: Sequence[object], place: int | None) -> float | None:
        cell = row[place] if place is not None and place < len(row) else None
        if isinstance(cell, float | int) and not isinstance(cell, bool):
            return float(cell)
        if not isinstance(cell, str) or not cell.strip():
            return None
        if cell.isdecimal():  # the common case
            return float(cell)
        if scientific := _SCIENTIFIC.fullmatch(cell):
            return _unrounded(scientific[1], scientific[2] or "", int(scientific[3]))
        try:
            return self._style.number(cell)
        except ValueError as error:
            if type(error) is not ValueError:
                raise
            return None


def _unrounded(digit: str, decimals: str, exponent: int) -> float:
    """Return the number that a spreadsheet saved as `1.71799E+11`, restored to whole GB or MB if those round to it."""
    number = float(f"{digit}.{decimals}e{exponent}")
    error = 10.0 ** (exponent - max(2, len(decimals))) / 2
    round_sizes = (round(number / unit) * unit for unit in (GIB, MIB))
    return next((float(size) for size in round_sizes if size and abs(size - number) <= error), number)


class VmLimit:
    """Counts the VMs that will be chosen while a table is read, to refuse too many before the rest is read."""

    def __init__(self, profile: Profile, is_chosen: Callable[[str], bool] | None, *, with_off: bool) -> None:
        """`is_chosen` tells from a cluster's name whether its VMs are selected. None: all are."""
        self._profile = profile
        self._is_chosen = is_chosen
        self._with_off = with_off
        self._seen: set[Hashable] = set()
        self.max_vms = profile.limits.vms
        self.chooses_all = is_chosen is None

    @property
    def counted(self) -> int:
        """Return how many chosen VMs have been found so far."""
        return len(self._seen)

    def count(self, vm: Hashable, cluster: str, *, is_on: bool) -> None:
        """Count a non-template VM once, even if it's listed repeatedly. Raises TableError."""
        if (is_on or self._with_off) and (self._is_chosen is None or self._is_chosen(cluster)):
            self._seen.add(vm)
        most = self.max_vms
        if len(self._seen) > most:
            fewer = "Select one cluster of the table, or split" if cluster else "Split"
            raise TableError(
                f"A cluster on Windows Server {self._profile.title} has up to {most:,} VMs, and the table has more. "
                f"{fewer} them into several clusters."
            )


def too_many_rows(title: str) -> TableError:
    """Return the error for a table that is too long."""
    return TableError(f"{title} has too many rows. {TABLE_LIMITS}")


def unit_of(heading: str) -> tuple[str, int | None]:
    """Return a heading without its unit, and the unit in bytes; None where it names none."""
    narrow = unicodedata.normalize("NFKC", heading).translate(_ASIAN_BRACKETS).strip()
    match = _UNIT.fullmatch(narrow) or _GLUED_UNIT.fullmatch(narrow)
    parts = [group for group in match.groups() if group] if match is not None else []
    if len(parts) != 2 or not parts[0].strip():
        return heading, None
    return parts[0].strip(" _([/-").removesuffix("In"), _unit_called(parts[1])


def _unit_called(name: str) -> int:
    return int(1024 ** "bkmgtp".index(name[0].lower()))


def is_total(name: str) -> bool:
    """Return whether a name is that of a total or a separator: `Total (12 VMs)`, `North Total`, `-----`."""
    return _TOTALS.fullmatch(name) is not None


def uses_memory(state: str, heading: str = "") -> bool | None:
    """Return whether a VM in this state uses memory. None: the state is unknown."""
    key = heading_key(without_zero_decimals(state))
    if key in ("no", "false") and heading_key(heading) == "status":
        return None  # the status of anything, such as a backup
    if key.isdecimal():
        return _POWER_NUMBERS.get(heading_key(heading), {}).get(key)
    if key in _POWER:
        return _POWER[key]
    parts = (_AROUND_A_STATE.sub("", heading_key(part)) for part in _STATE_PARTS.split(state))
    first, *details = [_POWER.get(part) for part in parts if part] or [None]
    # `Stopped (deallocated)` is off, but `Off (starts at night)` may need its memory.
    if first or all(detail is False for detail in details):
        return first
    return None


def without_zero_decimals(text: str) -> str:
    """Return `3` for `3.0`, as some programs write every number."""
    return _WHOLE_WITH_ZEROS.sub(r"\1", text) if "0" in text else text


def cell_text(cell: object, longest: int = LONGEST_TEXT) -> str:
    """Return a cell as one line of text; whole numbers without decimals."""
    if isinstance(cell, str) and cell.isprintable() and len(cell) <= longest:
        return cell.strip()
    if cell is None:
        return ""
    if isinstance(cell, bool):
        return str(cell)
    if isinstance(cell, float) and cell.is_integer():
        cell = int(cell)
    return _CONTROL.sub(" ", str(cell)[: 2 * longest]).strip()[:longest]


def column_letters(place: int) -> str:
    """Return C for the column with index 2, and AA for 26."""
    higher_letters = column_letters(place // 26 - 1) if place >= 26 else ""
    return higher_letters + chr(ord("A") + place % 26)


def text_in(row: Sequence[object], place: int | None) -> str:
    """Return a row's text in a column; empty where there is none."""
    if place is not None and place < len(row):
        return cell_text(row[place])
    return ""


def flag_in(row: Sequence[object], place: int | None) -> bool | None:
    """Return the Boolean in a row's column, which many programs write as text, or None if it isn't one."""
    return _FLAGS.get(without_zero_decimals(text_in(row, place)).casefold())


class ListedDisk(msgspec.Struct, frozen=True, gc=False):
    """A disk. `used_bytes` is the space that it takes up on the storage."""

    size_bytes: int
    used_bytes: int
    is_thin: bool = True
    is_use_estimated: bool = False
    """The table doesn't give `used_bytes`."""


class MeasuredLoad(msgspec.Struct, frozen=True, gc=False):
    """A load that was measured over some time."""

    average: float
    peak: float


class ListedVm(msgspec.Struct, frozen=True, gc=False):
    """A VM."""

    name: str
    vcpus: int
    memory_bytes: int
    disks: tuple[ListedDisk, ...] = ()
    cluster: str = ""
    """Where the VM runs today; empty: the table doesn't say."""
    host: str = ""
    system: str = ""
    """The guest's operating system; empty: not given."""
    networks: tuple[str, ...] = ()
    guid: str = ""
    generation: int = 1
    """2: its firmware is UEFI."""
    is_on: bool = True
    is_template: bool = False
    busy_share: float | None = None
    """The share of its processors that the VM uses (0..1)."""
    used_memory_bytes: int | None = None
    """The memory that the VM's guest uses."""
    is_memory_known: bool = True
    """False: its memory is assumed or implausible, so it is unknown whether the VM fits."""
    are_vcpus_known: bool = True
    are_disks_complete: bool = True
    """False: the table shows that it has disks whose size isn't known."""
    cpu_load: MeasuredLoad | None = None
    """As a share of its processors (0..1)."""
    memory_load: MeasuredLoad | None = None
    """As a share of its memory (0..1)."""
    iops_load: MeasuredLoad | None = None
    guest_memory: GuestMemory | None = None
    """The VM's settings, Dynamic Memory too, and what its guest writes. `memory_bytes` is then what it holds now."""
    load: Load | None = None
    """The load that goes with `guest_memory`."""

    @property
    def runs(self) -> bool:
        """Whether the VM is running."""
        return self.is_on and not self.is_template

    @property
    def disk_bytes(self) -> int:
        """Return the maximum total size of its disks."""
        return sum(disk.size_bytes for disk in self.disks)


class ListedHost(msgspec.Struct, frozen=True, gc=False):
    """A server that runs VMs today."""

    name: str
    cluster: str
    model: str
    sockets: int
    cores_per_socket: int
    threads_per_core: int
    memory_bytes: int
    manufacturer: str = ""
    server: str = ""
    single_thread_cores: int = 0


class ListedDatastore(msgspec.Struct, frozen=True, gc=False):
    """Storage of the existing hosts."""

    name: str
    capacity_bytes: int
    hosts: tuple[str, ...] = ()
    host_count: int = 0
    """How many hosts can access it. 0: not given."""


class ColumnUse(msgspec.Struct, frozen=True, gc=False):
    """A column of a table. Without a heading, it stands for a whole sheet that wasn't read."""

    sheet: str
    heading: str
    used_as: str = ""
    """Empty: it isn't used."""


class TableQuestion(msgspec.Struct, frozen=True):
    """Something in a table that can mean several things."""

    subject: str
    """What the question is about, such as a heading. Answers are keyed by it."""
    sentence: str
    options: tuple[str, ...]
    answer: str
    """What was answered or assumed. Empty: nothing can be assumed."""
    is_answered: bool = False
    decides: tuple[VerdictName, ...] = ()
    """The verdicts that can't be "yes" while it is open, because another answer makes the VMs larger or more."""
    vms: tuple[str, ...] = ()
    """Names of the VMs that it is about. Empty: all."""

    @property
    def is_in_the_way(self) -> bool:
        """Whether a verdict waits for its answer."""
        return bool(self.decides) and not self.is_answered


class SheetUse(msgspec.Struct, frozen=True):
    """A sheet that lists VMs, or may do so."""

    name: str
    is_read: bool
    vms: int = 0
    """How many VMs were read from it."""


def note_implausible(vm: ListedVm, findings: Findings) -> ListedVm:
    """Return the VM, with its memory marked as unknown if it's implausibly small.

    Implausibly large memory needs no mark, because it can't lead to a wrong "it fits".
    """
    if vm.memory_bytes >= PLAUSIBLE_MEMORY_BYTES.start:
        return vm
    findings.assumed("The VM has less than 32 MB of memory, which is unlikely. Check the unit.", vm.name, Level.WARNING)
    return msgspec.structs.replace(vm, is_memory_known=False)


def larger_of(first: ListedVm, second: ListedVm) -> ListedVm:
    """Return a VM that is listed twice with the larger of each known value."""
    memory = max(first, second, key=lambda vm: (vm.is_memory_known, vm.memory_bytes))
    disks = max(first, second, key=lambda vm: vm.disk_bytes)
    return msgspec.structs.replace(
        first,
        vcpus=max(first.vcpus, second.vcpus),
        are_vcpus_known=first.are_vcpus_known or second.are_vcpus_known,
        memory_bytes=memory.memory_bytes,
        is_memory_known=memory.is_memory_known,
        disks=disks.disks,
        are_disks_complete=first.are_disks_complete and second.are_disks_complete,
        cluster=first.cluster or second.cluster,
        host=first.host or second.host,
        is_on=first.is_on or second.is_on,
        is_template=first.is_template and second.is_template,
        cpu_load=first.cpu_load or second.cpu_load,
        memory_load=first.memory_load or second.memory_load,
        iops_load=first.iops_load or second.iops_load,
    )


class ListedInventory(msgspec.Struct, frozen=True):
    """Everything that was read from a table."""

    source: str
    """The name of the file or folder."""
    vms: tuple[ListedVm, ...]
    hosts: tuple[ListedHost, ...] = ()
    storage_bytes: int = 0
    """Capacity of all datastores that several hosts can access; 0: not given."""
    findings: tuple[Finding, ...] = ()
    datastores: tuple[ListedDatastore, ...] = ()
    columns: tuple[ColumnUse, ...] = ()
    questions: tuple[TableQuestion, ...] = ()
    possible_disks: tuple[str, ...] = ()
    """Headings of unused columns that may be sizes of disks, while the question about them is open."""
    sheets: tuple[SheetUse, ...] = ()
    custom_cells: tuple[dict[str, object], ...] = ()
    """For each VM of an RVTools export, its annotation and its cells in custom columns, until they are examined."""

    @property
    def clusters(self) -> tuple[str, ...]:
        """Return the names of its VMs' clusters, with an empty text for VMs outside any cluster."""
        return tuple(sorted({vm.cluster for vm in self.vms}, key=str.casefold))
