"""Looks at the columns that aren't used: could one of them make the VMs larger or more?

A column with numbers is passed over only if its values can't matter or its heading shows that it means something else.
So a heading that isn't known here, in whatever language, leads to a question and not to a wrong "yes".
"""

import re
from collections.abc import Collection, Sequence
from itertools import pairwise

import msgspec

from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.exchange.tables.cells import DISK, MEMORY, Cells, total_bytes
from hvgui.exchange.tables.headings import DISK_WORDS, MEMORY_WORDS, PROCESSOR_WORDS, is_one_disk, may_be_disk, words_of
from hvgui.exchange.tables.loads import load_columns
from hvgui.exchange.tables.questions import BOTH, N_MINUS_1, STORAGE, TableQuestions
from hvgui.exchange.tables.remarks import RemarkedNeeds, needs_beyond, siblings_in
from hvgui.exchange.tables.table import VerdictName, unit_of

UNUSED = "unused"
_FACTOR = re.compile(r"socket|sockel|\b(?:per|pro|par)\b")
_PER_PROCESSOR = re.compile(r"(?:core|kern|thread)[a-z]*?(?:per|pro|par|por|je|/)v?(?:cpu|proc|proz|core|kern)")
"""In a heading without spaces. Unlike cores per socket, these aren't included in a number of virtual processors."""
_PRESENT = re.compile(r"demand|assigned|current|bedarf|zugewiesen")
_USAGE = re.compile(
    r"\buse|used|usage|consum|shared|committed|activ|actual|peak|avg|average|utili[sz]|belegt|genutzt|"
    r"\bon (?:physical )?disk|file|^mem$"
)
_INSTEAD = re.compile(
    r"\bmin|max|limit|start|reserv|static|recommend|empfohl|target|ziel|\bsoll|\bnew|\bneu|\bold|\balt\b|previous|"
    r"config|provisioned|allocated|total|guest|\bafter|before|future|planned|right ?siz|\b20\d\d\b"
)
"""Another view of the same memory, and not more of it."""
_ADDITIONAL = re.compile(r"\badd|extra|zusatz|\bplus|\+")
_MAXIMUM = re.compile(r"max|limit")
_WHOLE = re.compile(r"total|provisioned|max|guest|gesamt|\bsum|^(?:capacity|size)\b")
_NO_SIZE = re.compile(
    r"%|percent|\bpct|prozent|\b[mg] ?hz|\bratio\b|\bper second|\b[kmg]i?b s$|bps\b|iops|\bops\b|throughput|latency|"
    r"read\b|write|speed|free|\bfrei|\bavail|buffer|weight|priority|shares|overhead|balloon|\bswapped|pressure|\bnuma|"
    r"video|^(?:host|node|esxi?) \w|sector|\bblock|\bid$|enabled|status|\bhot ?(?:add|plug)|^net(?:work)? ?(?:in|out)|"
    r"traffic|bandwidth|\bcost|price|preis|mapped|system files"
)
"""Measures of something else, and sizes that don't add to what a VM needs."""
_NO_PROCESSORS = re.compile(
    r"usage|used|\buse\b|util|load|last\b|ready|readi|limit|peak|avg|average|time|wait|type|model|maximum|^cpu max$|"
    r"demand|thread|reserv"
)
_COUNT = re.compile(
    r"(?:(?:number|no|nr|num|#|nb|nombre|anzahl|total)(?: of| de)? ?)?"
    r"(?:vms|servers|instances|machines|desktops|copies|replicas)|(?:vm|server|instance) count|"
    r"count|qty|quantity|quantite|quantita|quantidade|cantidad|anzahl|menge|stuck|aantal"
)
_DISK_COUNT = re.compile(
    r"(?:(?:number|no|num|#|anzahl)(?: of)? ?)?(?:v|hard ?)?(?:disks|drives)|(?:v|hard ?)?disk count"
)
_SOMETHING_ELSE = re.compile(
    r"[#$€£]|nummer|gruppe|kosten|"
    r"\b(?:\w?id|\w*[ug]uid|vmid|no|nr|pos|row|gen|os|ip|mac|nics?|age|tage|sla|r[pt]o|eur|usd|gbp|chf|tel|ext|tags?|ha|"
    r"cc|kst|"
    r"bits?|date|datum|mode|name|code)\b|"
    r"\b(?:index|number(?! of)|version|generation|build|release|year|jahr|month|week|day|hour|minute|second|"
    r"(?:up)?time|created|vlan|port|adapter|network|tier|prio|wave|welle|phase|group|level|class|categor|critical|order|rank|score|"
    r"rack|room|raum|floor|site|zone|location|standort|cent(?:er|re)|budget|ticket|phone|user|benutzer|session|"
    r"licen[sc]|lizenz|snapshot|checkpoint|retention|delay|state|type|owner|depart|project|note|comment|descr|template|"
    r"action|heartbeat|health|policy|v?gpu|architecture|serial|asset|firmware|replica|automatic|"
    r"(?:host|node|cluster)\b)"
)
"""Headings of numbers that are neither sizes nor counts of VMs."""
_COUNT_OF_A_PART = re.compile(
    r"\b(?:vms|servers|instances|qty)\b|^(?:site|zone|location|standort|phase|wave|welle) (?:[a-z]|\d)$"
)
"""`VMs in phase 2`, and `Site A` next to `Site B`."""
_GROWTH = re.compile(r"grow|increase|wachs|steiger|croissance|crecim|cresc|groei|headroom|uplift|рост|增长")
_PERCENT = re.compile(r"%|percent|\bpct|prozent")
_OTHER_SHARE = re.compile(
    r"\bus(?:e|age)|util|load|last\b|free|\bfrei|avail|verfug|uptime|\bsla\b|occupan|belegt|complet|progress|done|"
    r"discount|rabatt|\btax|\bvat\b|cost|price|confidence|coverage|read|write|dedup|compress|change|peak|avg|average"
)
_REMARKS = re.compile(r"note|comment|descr|remark|annotation|bemerk|kommentar|notiz|beschreib")
_NO_REMARKS = re.compile(
    r"\b(?:\w?id|\w*[ug]uid|os|ip|mac|date|datum|path|folder|directory|file|version|vlan|network|port|ticket|model|"
    r"address|phone|room|rack|location|standort|cent(?:er|re)|data ?stores?|pool|policy|schedule|retention|snapshots?|"
    r"operating|betriebssystem|kostenstelle|host|cluster|v?gpu|(?:up)?time|created|tools|adapters?|drives)\b"
)
"""Headings of texts whose numbers are part of a name."""
_ONLY_SIZES = re.compile(r"(?:[\d\s.,;+|]|(?<=[\d ])(?:[kmgt]i?[bo]|e(?=\+)))*", re.IGNORECASE)
_MAX_COUNT = 2_000
_MAX_COUNT_OF_LISTED = 500
"""An estimate: where rows have a state, a host or an address, a larger number is hardly a count."""


class ReadSoFar(msgspec.Struct, frozen=True):
    """The values of each row according to the columns that are already used. 0: not given."""

    vcpus: Sequence[int]
    memory_bytes: Sequence[int]
    disk_bytes: Sequence[int]
    can_grow: Sequence[bool]
    """Whether each VM runs and may use Dynamic Memory, and its assigned memory isn't given."""
    processors_heading: str
    is_disk_total: bool
    """Whether the column of disks says that it holds the sum."""
    are_rows_single: bool
    """Whether something like an ID or a state suggests that each row is one VM."""
    has_ids: bool
    """Whether the rows have IDs, which proves that each is one VM."""


class OtherColumns:
    """Finds the further columns that count, by their headings or by the answers."""

    def __init__(self, cells: Cells, questions: TableQuestions, so_far: ReadSoFar) -> None:
        self._cells = cells
        self._questions = questions
        self._so_far = so_far
        self.uses: dict[int, str] = {}
        """The use of each column that counts:

        - `memory`, `processors`, `total` (of the disks): they count where they are larger.
        - `more memory`, `more processors`, `disk`: they are added.
        - `multiply`: a factor of the processors. `growth`: a percentage.
        - `count`: a number of VMs. Several add up, and `count factor` multiplies them.
        - `number of disks`: a check. `notes`: text.
        """
        self.remarks: list[tuple[int, RemarkedNeeds]] = []
        """What the `notes` say, with the row."""
        self._ones: list[int] = []
        self._counts: list[int] = []
        self._has_count = False
        self._listed_names = {name.casefold().partition(".")[0] for name in cells.names}
        self.possible_disks: list[str] = []

    def examine(self, used: Collection[int], used_space: int | None, single_disks: Collection[int]) -> None:
        """Look at all columns except the `used` ones. The used space can show that the disks are larger, too.

        `single_disks` are columns such as `Disk 1`, if another column was taken for their sum.
        """
        single_disks = [place for place in single_disks if self._questions.given(self._cells.label(place)) != "disk"]
        self._examine_single_disks(single_disks)
        for place in range(len(self._cells.table.headings)):
            if place == used_space:
                self._examine_disks(place, "used")
            elif place not in used and place not in single_disks:
                heading_words = words_of(self._cells.table.headings[place])
                self._examine(place, heading_words)
                if place not in self.uses:
                    self._examine_notes(place, heading_words)
        self._examine_columns_of_ones()

    def _examine_columns_of_ones(self) -> None:
        # A 1 under `Test` makes the VMs more if the row also has a number under `Prod`.
        columns = {place: self._cells.numbers(place) for place in (*self._counts, *self._ones)}
        sums = [sum(filter(None, numbers)) for numbers in zip(*columns.values(), strict=True)]
        for place in self._ones:
            if rows := [row for row, number in enumerate(columns[place]) if number and sums[row] > 1]:
                self._ask(place, "a number of such VMs", ("count",), BOTH, rows)

    def _examine_notes(self, place: int, heading_words: str) -> None:
        """Ask once about all texts of a column that speak of larger or more VMs."""
        if _NO_REMARKS.search(heading_words) and not _REMARKS.search(heading_words):
            return
        so_far = self._so_far
        texts = self._cells.texts(place)
        needs_by_row = dict[int, RemarkedNeeds]()
        is_one_vm = so_far.has_ids or heading_words.endswith("annotation")
        worded = {text for text in set(texts) if not _ONLY_SIZES.fullmatch(text)}
        for row, text in enumerate(texts):
            if text in worded:
                unlisted: set[str] = set()
                if not is_one_vm:
                    unlisted = siblings_in(text, self._cells.names[row]) - self._listed_names
                present = RemarkedNeeds(so_far.vcpus[row], so_far.memory_bytes[row], so_far.disk_bytes[row], 1)
                if more := needs_beyond(text, present, heading_words, is_one_vm=is_one_vm, unlisted_vms=len(unlisted)):
                    needs_by_row[row] = more
        if not needs_by_row:
            return
        label = self._cells.label(place)
        names = [self._cells.names[row] for row in needs_by_row]
        row, first = next(iter(needs_by_row.items()))
        others = f" {len(needs_by_row):,} rows have such notes." if len(needs_by_row) > 1 else ""
        sentence = (
            f"Do the notes in '{label}' make the VMs larger or more? For {names[0] or 'one row'}, "
            f"'{' '.join(texts[row].split())[:60]}' would mean {first}.{others}"
        )
        decides: tuple[VerdictName, ...] = ()
        if any(needs.count or needs.vcpus or needs.memory_bytes for needs in needs_by_row.values()):
            decides += N_MINUS_1
        if any(needs.count or needs.disk_bytes for needs in needs_by_row.values()):
            decides += STORAGE
        vms = names if all(names) else ()
        if self._questions.ask(f"notes in {label}", sentence, ("yes", "no"), "no", decides, vms=vms).answer == "yes":
            self.uses[place] = "notes"
            self.remarks += needs_by_row.items()

    def _may_be_growth(self, place: int, heading_words: str) -> bool:
        """Return whether a column is called growth, or has percentages of nothing that is known here."""
        if _GROWTH.search(heading_words):
            return not self._cells.has_unit(place)
        texts = [text for text in set(self._cells.texts(place)) if text]
        has_percent_signs = texts and all(text.endswith("%") for text in texts)
        if not _PERCENT.search(heading_words) and not has_percent_signs:
            return False
        known_subjects = (_OTHER_SHARE, MEMORY_WORDS, PROCESSOR_WORDS, DISK_WORDS)
        if any(pattern.search(heading_words) for pattern in known_subjects):
            return False
        return place not in load_columns(self._cells.table.headings)

    def _examine_growth(self, place: int, heading_words: str) -> None:
        if rows := [row for row, factor in enumerate(growth_factors(self._cells, place)) if factor > 1]:
            vcpus, memory, disks = what_grows(heading_words)
            decides = N_MINUS_1 if vcpus or memory else ()
            if disks:
                decides += STORAGE
            self._ask(place, "the growth that the VMs need room for", ("growth",), decides, rows)

    def _examine_single_disks(self, places: Sequence[int]) -> None:
        """Ask whether columns such as `Disk 1` are further disks, if they add up to more than the supposed total."""
        sums = map(sum, zip(*(self._cells.likely_bytes(place, DISK) for place in places), strict=True))
        if any(size > 1.025 * total for size, total in zip(sums, self._so_far.disk_bytes, strict=False)):
            for place in places:
                self._ask(place, "the size of another disk", ("disk",), STORAGE, ())

    def _examine(self, place: int, heading_words: str) -> None:
        """Decide from its heading what an unused column may hold, and examine it as that."""
        if self._questions.given(self._cells.label(place)) == "disk":
            self._ask(place, "the size of another disk", ("disk",), STORAGE, ())
        elif _DISK_COUNT.fullmatch(heading_words) and not self._cells.has_unit(place):
            self.uses[place] = "number of disks"
        elif _COUNT.fullmatch(heading_words):
            self._examine_count(place)
        elif self._may_be_growth(place, heading_words):
            self._examine_growth(place, heading_words)
        elif "socket" in heading_words and not re.search("host|numa|maximum", heading_words):
            self._examine_processors(place, heading_words)
        elif _NO_SIZE.search(heading_words):
            return
        elif MEMORY_WORDS.search(heading_words):
            self._examine_memory(place, heading_words)
        elif PROCESSOR_WORDS.search(heading_words):
            self._examine_processors(place, heading_words)
        elif DISK_WORDS.search(heading_words) or is_one_disk(self._cells.table.headings[place]):
            self._examine_disks(place, heading_words)
        elif self._cells.has_unit(place):
            self._examine_size(place, heading_words)
        elif _COUNT_OF_A_PART.search(heading_words) or not _SOMETHING_ELSE.search(heading_words):
            self._examine_number(place)

    def _ask(
        self, place: int, meaning: str, uses: Sequence[str], decides: tuple[VerdictName, ...], rows: Sequence[int]
    ) -> None:
        """Ask whether a column is `meaning`, with `uses` as the answers, and record its use. `rows` are affected."""
        label = self._cells.label(place)
        names = [self._cells.names[row] for row in rows]
        column = label if label.startswith("column ") else f"the column '{label}'"
        example = ""
        if names and names[0]:
            example = f" For {names[0]}, it has {self._cells.texts(place)[rows[0]]}."
        # A row without a name adds to some other VM.
        vms = names if all(names) else ()
        question = self._questions.ask(
            label, f"Is {column} {meaning}?{example}", (*uses, UNUSED), UNUSED, decides, vms=vms
        )
        if question.answer != UNUSED:
            self.uses[place] = question.answer
        elif not question.is_answered and "disk" in uses:
            self.possible_disks.append(label)

    def _rows_with_more_memory(self, sizes: Sequence[int], *, is_usage: bool = False) -> list[int]:
        """Return the rows in which these sizes exceed the memory. A rounded copy in another unit doesn't."""
        pairs = enumerate(zip(sizes, self._so_far.memory_bytes, strict=True))
        if is_usage:
            return [row for row, (size, memory) in pairs if is_beyond_overhead(size, memory)]
        return [row for row, (size, memory) in pairs if size > 1.025 * memory]

    def _examine_memory(self, place: int, heading_words: str) -> None:
        cell_sizes = self._cells.likely_sizes(place, MEMORY)
        so_far = self._so_far
        sizes = list(map(total_bytes, cell_sizes))
        is_present = _PRESENT.search(heading_words)
        is_usage = _USAGE.search(heading_words)
        rows = self._rows_with_more_memory(sizes, is_usage=bool(is_usage and not is_present))
        if _MAXIMUM.search(heading_words) and not is_usage and not is_present:
            # Hyper-V has a maximum for every VM, but only Dynamic Memory uses it.
            present = self._present_memory()
            rows = [row for row in rows if (so_far.can_grow[row] and not present[row]) or not so_far.memory_bytes[row]]
        shows_higher_usage = rows and is_usage and self._cells.has_unit(place)
        is_certain = (is_present and any(cell_sizes)) or shows_higher_usage
        if is_certain and any(so_far.memory_bytes):
            if not rows or self._is_confirmed(place, "show memory that the VMs need", "memory in use"):
                self.uses[place] = "memory in use"
        elif is_usage or _INSTEAD.search(heading_words) or not any(so_far.memory_bytes):
            if rows:
                self._ask(place, "the memory that the VMs need", ("memory",), N_MINUS_1, rows)
        elif any(sizes) and not self._is_copy(place, sizes, so_far.memory_bytes):
            meaning = "the memory that the VMs need, or memory to add"
            filled = [row for row, size in enumerate(sizes) if size]
            self._ask(place, meaning, ("memory", "more memory"), N_MINUS_1, rows + filled)

    def _present_memory(self) -> list[bool]:
        """Return for each row whether some column gives the memory that it has at present."""
        headings = map(words_of, self._cells.table.headings)
        places = [
            place
            for place, heading_words in enumerate(headings)
            if MEMORY_WORDS.search(heading_words) and re.search("demand|assigned", heading_words)
        ]
        columns = [self._cells.likely_bytes(place, MEMORY) for place in places]
        return [any(column[row] for column in columns) for row in range(len(self._cells.names))]

    def _examine_processors(self, place: int, heading_words: str) -> None:
        is_per_processor = _PER_PROCESSOR.search(re.sub(r"[\s_-]", "", self._cells.table.headings[place].casefold()))
        if _NO_PROCESSORS.search(heading_words) and not is_per_processor:
            return
        heading = words_of(self._so_far.processors_heading)
        pairs = list(enumerate(zip(self._cells.counts(place), self._so_far.vcpus, strict=True)))
        larger = [row for row, (count, vcpus) in pairs if count > vcpus]
        # `Sockets` next to `Cores` are a factor, as in Proxmox VE. `CPUs` of VMware already include them.
        are_cores_included = "core" in heading_words and "core" not in heading and not larger
        is_total = re.search(r"\bv ?cpu|total|virtual|logical|num|count|^cpus$", heading) or are_cores_included
        may_be_factor = not is_total or is_per_processor or "socket" in heading
        factors = [row for row, (count, vcpus) in pairs if count > 1 and vcpus] if may_be_factor else []
        if _ADDITIONAL.search(heading_words):
            if filled := [row for row, (count, _) in pairs if count]:
                self._ask(place, "a number of processors to add", ("more processors",), N_MINUS_1, filled)
        elif (is_per_processor or _FACTOR.search(heading_words)) and factors:
            meaning = f"a factor by which to multiply '{self._so_far.processors_heading}'"
            self._ask(place, meaning, ("multiply",), N_MINUS_1, factors)
        elif larger and factors:
            meaning = f"the number of processors, or a factor by which to multiply '{self._so_far.processors_heading}'"
            self._ask(place, meaning, ("processors", "multiply"), N_MINUS_1, factors + larger)
        elif larger:
            self._ask(place, "the number of virtual processors", ("processors",), N_MINUS_1, larger)

    def _examine_disks(self, place: int, heading_words: str) -> None:
        heading = self._cells.table.headings[place]
        so_far = self._so_far
        is_size = may_be_disk(heading) or is_one_disk(heading) or re.search("size|space|capacity|used", heading_words)
        if not is_size and not self._cells.has_unit(place) and _SOMETHING_ELSE.search(heading_words):
            return
        sizes = self._cells.likely_bytes(place, DISK)
        rows = list(enumerate(zip(sizes, so_far.disk_bytes, so_far.memory_bytes, strict=True)))
        if self._is_copy(place, sizes, so_far.disk_bytes):
            return
        if _USAGE.search(heading_words) or _WHOLE.search(heading_words) or so_far.is_disk_total:
            # These are the same disks as seen from elsewhere. VMware adds a swap file of the memory's size.
            if larger := [row for row, (size, disks, memory) in rows if size > 1.1 * disks + memory + GIB]:
                self._ask(place, "the size of all disks of a VM together", ("total",), STORAGE, larger)
        elif filled := [row for row, size in enumerate(sizes) if size]:
            self._ask(place, "the size of another disk", ("disk",), STORAGE, filled)

    def _is_copy(self, place: int, sizes: Sequence[int], used: Sequence[int]) -> bool:
        """Return whether a column repeats the sizes that are used, under the same heading with another unit."""
        if any(
            size and abs(size - used_size) > max(0.025 * used_size, GIB / 2)
            for size, used_size in zip(sizes, used, strict=True)
        ):
            return False
        table = self._cells.table
        name = unit_of(table.headings[place])[0]
        if re.fullmatch("(?:v ?)?(?:mem|memory|ram)(?: size)?", words_of(name)):
            return True
        namesakes = [other for other, heading in enumerate(table.headings) if unit_of(heading)[0] == name]
        return any(table.unit(other) != table.unit(place) for other in namesakes)

    def _examine_size(self, place: int, heading_words: str) -> None:
        """Ask about a size of something unknown."""
        sizes = self._cells.likely_bytes(place, MEMORY)
        if max(sizes) > 4 * TIB or not self._rows_with_more_memory(sizes):
            self._examine_disks(place, heading_words)
        else:
            filled = [row for row, size in enumerate(sizes) if size]
            self._ask(place, "the memory of the VMs, or the size of another disk", ("memory", "disk"), BOTH, filled)

    def _examine_count(self, place: int) -> None:
        is_several = max(vm_counts(self._cells.texts(place))) > 1
        self._counts.append(place)
        if not is_several or self._is_confirmed(place, "say how many such VMs there are", "count"):
            # `Replicas` next to `Quantity` are those of each VM.
            self.uses[place] = "count factor" if self._has_count else "count"
            self._has_count = True

    def _is_confirmed(self, place: int, claim: str, use: str) -> bool:
        """Ask whether a column has this use, and return the answer. Without an answer, it's assumed that it has."""
        label = self._cells.label(place)
        return self._questions.ask(label, f"Does the column '{label}' {claim}?", (use, UNUSED), use).answer == use

    def _examine_number(self, place: int) -> None:
        """Ask about plain numbers under a heading that says nothing, if they look like a size or a count."""
        by_row = self._cells.numbers(place)
        so_far = self._so_far
        rows = [row for row, number in enumerate(by_row) if number]
        numbers = [number for number in by_row if number]
        if not numbers or 2 * len(numbers) < sum(map(bool, self._cells.texts(place))):
            return
        are_whole = all(number.is_integer() for number in numbers)
        if all(later == earlier + 1 for earlier, later in pairwise(numbers)) and (place == 0 or len(numbers) > 3):
            return  # the rows are numbered
        sizes = self._cells.likely_bytes(place, MEMORY)
        uses = list[str]()
        is_round = all(size % (256 * MIB) == 0 and size <= 4 * TIB for size in sizes)
        is_even = 5 * sum(size % (2 * GIB) == 0 for size in sizes) >= 4 * len(sizes)
        if self._rows_with_more_memory(sizes) and ((is_round and is_even) or not any(so_far.memory_bytes)):
            uses.append("memory")
        if are_whole and max(numbers) <= 256 and not any(so_far.vcpus):
            uses.append("processors")
        max_count = self._max_count()
        if are_whole and 1 < max(numbers) <= max_count:
            uses.append("count")
            self._counts.append(place)
        elif are_whole and max(numbers) <= max_count and not uses:
            self._ones.append(place)
        if uses:
            phrases = {"memory": "their memory", "processors": "their processors", "count": "how many there are"}
            meaning = f"about the size of the VMs: {', '.join(phrases[use] for use in uses)}, or a disk"
            if "count" in uses and any(_COUNT.fullmatch(words_of(heading)) for heading in self._cells.table.headings):
                uses.append("count factor")
            self._ask(place, meaning, (*uses, "disk"), BOTH, rows)

    def _max_count(self) -> int:
        """Return the largest number that may still say how many VMs a row stands for."""
        if self._so_far.has_ids:
            return 0
        if self._so_far.are_rows_single:
            return _MAX_COUNT_OF_LISTED
        return _MAX_COUNT


def what_grows(heading_words: str) -> tuple[bool, bool, bool]:
    """Return whether a column of growth is about the processors, the memory and the disks. By default, all grow."""
    vcpus, memory, disks = (
        bool(pattern.search(heading_words)) for pattern in (PROCESSOR_WORDS, MEMORY_WORDS, DISK_WORDS)
    )
    if vcpus or memory or disks:
        return (vcpus, memory, disks)
    return (True, True, True)


def growth_factors(cells: Cells, place: int) -> list[float]:
    """Return 1.2 for `20`, `20%`, the 0.2 that a workbook stores for it, and 1.2 under a heading such as `Factor`."""
    texts = cells.texts(place)
    numbers = [_largest_number(text) for text in texts]
    if re.search("fa[ck]tor", words_of(cells.table.headings[place])):
        return [max(1.0, number) for number in numbers]
    are_shares = max(numbers) <= 1 or (max(numbers) <= 3 and any(0 < number < 1 for number in numbers))
    factors = []
    for number, text in zip(numbers, texts, strict=True):
        is_share = are_shares and "%" not in text
        factors.append(1 + (number if is_share else number / 100))
    return factors


def _largest_number(text: str) -> float:
    """Return the largest number in a cell of growth, or 0 if it has none or is negative."""
    if text.startswith("-"):
        return 0.0
    numbers = re.findall(r"\d{1,4}(?:[.,]\d+)?", text)
    return max((float(number.replace(",", ".")) for number in numbers), default=0.0)


def is_beyond_overhead(used_bytes: int, memory_bytes: int) -> bool:
    """Return whether a VM uses more than its memory. VMware reports a little more for one that uses all of it."""
    return used_bytes > 1.05 * memory_bytes + 256 * MIB


def vm_counts(texts: Sequence[str]) -> list[int]:
    """Return how many VMs each row stands for: the largest number in `12`, `1,200` or `10 to 12`. 0: none."""
    plain = (re.sub(r"(?<=\d)[.,' ](?=\d{3}\b)", "", text) for text in texts)
    return [max([0, *map(int, re.findall(r"\d{1,9}", text))]) for text in plain]
