"""Finds what free text says about a VM: `12 identical servers`, `will be upgraded to 256 GB RAM`.

The form of a number decides, so that any language works. Known words only rule numbers out, or tell memory from disks.
"""

import re

import msgspec

from hvgui.cluster.values.units import GIB, MIB, TIB, format_bytes
from hvgui.exchange.tables.headings import DISK_WORDS, MEMORY_WORDS, PROCESSOR_WORDS

_UNITS = {"m": MIB, "g": GIB, "t": TIB, "м": MIB, "г": GIB, "т": TIB}
_SIZE = re.compile(
    r"(?<![a-z\d_.])(?:(\d\d?) ?[x\u00d7*] ?)?(\d{1,3}(?:[.,]\d{3})+|\d{1,7}(?:[.,]\d\d?)?)[ -]?"
    r"(?:([mgt])(?:i?b|o|(?:ega|iga|era)?bytes?|igs?)|([gt])|([\u043c\u0433\u0442])\u0431|(?=ram\b))"
    r"(?:(?=ram\b)|(?![a-z\d_]|/s| (?:nic|link|net|ether)))"
)
_PROCESSORS = re.compile(
    rf"(?<![a-z\d_.-])(\d{{1,3}}) ?(?:x )?v?(?:{PROCESSOR_WORDS.pattern}|cores?\b)|"
    r"\b(?:v?cpus?|cores)(?: ?[:=]| to| auf| ?->) ?(\d{1,3})\b(?! ?%|[.,]\d)"
)
_MEMORY_WITHOUT_UNIT = re.compile(r"\b(?:ram|memory) ?(?:[:=]|to|auf|->) ?\d{1,3}\b(?! ?(?:%|[kmgt]i?[bo]?\b)|[.,]\d)")
_START_OF_RANGE = re.compile(r"(?<![\w.:/-])[1-9]\d?[-\u2013](?=\d{1,3} [^\W\d])")
_ADDS = re.compile(r"(?:\+|\b(?:add\w*|extra|plus|another|by|um|weitere|zus\w+))\s*$")
_CLAUSES = re.compile(r"[;\n|]|[,.] | and | und ")
_WHOLE = r"(?<![a-z\d_#/.:,-])([1-9]\d{0,2})(?![\d_]|[.:/,-]\d)"
_MARKED_COUNT = re.compile(
    r"(?:(?<![a-z\d_-])x|(?<!\d)[\u00d7*])(?<!\d .) ?(?!64\b|86\b)([1-9]\d{0,3})(?![a-z\d_]|[.:/-]\d)|"
    rf"{_WHOLE} ?[x\u00d7](?![a-z\d]| \d| ?(?:daily|weekly|a |per |pro |t.glich))|"
    rf"\b(?:qty|quantity|count|anzahl|menge|instances|vms|servers|hosts|nodes) ?[:=] ?{_WHOLE}|"
    rf"\b(?:qty|quantity|anzahl|(?:farm|pool|cluster) of) {_WHOLE}|"
    rf"{_WHOLE}[ -](?:identi|(?:\w+ )?(?:vms|servers|instances|machines|copies)\b)"
)
_BRACKETED_COUNT = re.compile(r"[(\[\uff08](?:(?:ca|approx|about|up to|~)\.? ?)?([1-9]\d{0,2})[)\]\uff09]")
_COUNT_OF_SOMETHING = re.compile(rf"{_WHOLE}(?: (?=[^\W\d])|(?=[^\x00-\x7f])(?=\w)|-(?=node))")
_LABEL = re.compile(
    r"(?:\b(?:no|nr|id|v|ver|os|win|gen|of|von|kw|cw|at|um|on|am|since|seit|sp|cu|sles|rhel|el|php|iis|sql|java)|"
    r"version|release|build|windows|(?:sql|ubuntu|enterprise) server|linux|ubuntu|debian|centos|rocky|alma|"
    r"suse|fedora|bsd|hat|solaris|oracle|"
    r"postgres\w*|tomcat|office|microsoft|dynamics|esxi?|vsphere|ticket|case|change|incident|vlan|port|tier|level|"
    r"prio\w*|phase|wave|welle|rack|room|raum|floor|building|site|zone|node|group|gruppe|week|cent(?:er|re)|stelle)"
    r"[ .:#]*$"
)
"""Before a number that names something."""
_MEASURE = re.compile(
    r"(?:\w+ )?(?:users?|benutzer|sessions?|licen[sc]|lizenz|days?\b|tage)|"
    r"(?:h|am|pm|uhr|min|sec|ms|bits?|(?:of|von) \d+|eur|usd|[mg]hz|[kmg]b(?:it|ps|e)?|nics?|disks?|drives?)\b|"
    r"hour|stunde|minute|second|week|woche|month|monat|year|jahr|jours|mois|percent|prozent|iops|snapshot|checkpoint|"
    r"(?:jan|feb|mar|apr|may|mai|jun|jul|aug|sept?|o[ck]t|nov|de[cz])(?:r?uary?|ch|il|[eiy]|ust|[eo]m?ber)?\b|[年月日]"
)
"""After a number that doesn't count VMs."""
_SPELLED = {
    word: count
    for numerals in (
        "two three four five six seven eight nine ten eleven twelve",
        "zwei drei vier fünf sechs sieben acht neun zehn elf zwölf",
    )
    for count, word in enumerate(numerals.split(), 2)
}
_SPELLED_COUNT = re.compile(rf"\b(?:{'|'.join(_SPELLED)})(?= )")
_MAX_LENGTH = 2_000


class RemarkedNeeds(msgspec.Struct, frozen=True, gc=False):
    """The size and the number of the VMs in a row. 0: nothing is said."""

    vcpus: int = 0
    memory_bytes: int = 0
    disk_bytes: int = 0
    count: int = 0

    def __str__(self) -> str:
        parts = []
        if self.count:
            parts.append(f"{self.count:,} VMs")
        if self.vcpus:
            parts.append(f"{self.vcpus:,} processors")
        if self.memory_bytes:
            parts.append(f"{format_bytes(self.memory_bytes)} of memory")
        if self.disk_bytes:
            parts.append(f"{format_bytes(self.disk_bytes)} of disks")
        return " and ".join(parts)


def count_in(text: str, *, must_be_marked: bool = False) -> int:
    """Return how many VMs a text may speak of, and at least 1. `must_be_marked`: as in `x12` or `12 servers`."""
    text = _PROCESSORS.sub(";", _SIZE.sub(";", text[:_MAX_LENGTH].casefold()))
    text = _SPELLED_COUNT.sub(lambda word: str(_SPELLED[word[0]]), _START_OF_RANGE.sub("", text))
    matches = list(_MARKED_COUNT.finditer(text))
    if not must_be_marked:
        matches += _BRACKETED_COUNT.finditer(text)
        matches += (match for match in _COUNT_OF_SOMETHING.finditer(text) if not _MEASURE.match(text, match.end()))
    count = 1
    for match in matches:
        # In `Linux 12x` and `Linux (12)`, the number isn't a version.
        is_bare_number = match[0][0].isdigit() and match[0][-1] not in "x\u00d7"
        if is_bare_number and _is_label(match):
            continue
        count = max(count, int(next(filter(None, match.groups()))))
    return count


def _is_label(number: re.Match[str]) -> bool:
    before = number.string[max(0, number.start() - 20) : number.start()]
    return _LABEL.search(before) is not None and not re.search(r"(?:farm|pool|cluster|group|set) of $", before)


def siblings_in(text: str, name: str) -> set[str]:
    """Return the names in a text that differ from a VM's only in their number: `sql02` for `SQL01`, in lowercase."""
    short_name = name.casefold().partition(".")[0]
    stem = short_name.rstrip("0123456789")
    if not stem or stem == short_name:
        return set()
    candidates = re.findall(r"[\w-]+", text[:_MAX_LENGTH].casefold())
    return {word for word in candidates if len(word) == len(short_name) and word.rstrip("0123456789") == stem}


def needs_beyond(
    text: str, own: RemarkedNeeds, heading_words: str, *, is_one_vm: bool, unlisted_vms: int
) -> RemarkedNeeds | None:
    """Return those values in a text that exceed the row's own, or None.

    `is_one_vm`: an ID shows that it is. `unlisted_vms`: how many of `siblings_in` have no row.
    """
    text = _MEMORY_WITHOUT_UNIT.sub(r"\g<0> gb", text[:_MAX_LENGTH].casefold())
    if not re.search(r"\d", text) and not _SPELLED_COUNT.search(text):
        return None
    vcpus = memory = disks = 0
    for clause in _CLAUSES.split(text):
        for match in _PROCESSORS.finditer(clause):
            adds = bool(_ADDS.search(clause[: match.start()]))
            vcpus = max(vcpus, int(match[1] or match[2]) + own.vcpus * adds)
        for match in _SIZE.finditer(clause):
            size = _bytes_of(match)
            adds = bool(_ADDS.search(clause[: match.start()]))
            kind = _kind_of(clause[match.end() : match.end() + 12], clause[: match.start()], clause, heading_words)
            if kind == "memory" or (not kind and size <= TIB):
                memory = max(memory, size + own.memory_bytes * adds)
            if kind != "memory":
                disks = max(disks, size + own.disk_bytes * adds)
    count = max(count_in(text, must_be_marked=is_one_vm), 1 + unlisted_vms)
    more = RemarkedNeeds(
        vcpus if vcpus > own.vcpus else 0,
        memory if memory > 1.025 * own.memory_bytes else 0,
        disks if disks > 1.025 * own.disk_bytes else 0,
        count if count > own.count else 0,
    )
    return None if more == RemarkedNeeds() else more


def _bytes_of(size: re.Match[str]) -> int:
    number = float(re.sub(r"[.,](?=\d{3})", "", size[2]).replace(",", "."))
    unit = _UNITS[size[3] or size[4] or size[5] or ("g" if number < 2_048 else "m")]
    return round(int(size[1] or 1) * number * unit)


def _kind_of(*surroundings: str) -> str:
    """Return `memory` or `disk` by the first of these texts that speaks of only one, or an empty text."""
    for text in surroundings:
        is_memory = bool(MEMORY_WORDS.search(text))
        is_disk = bool(DISK_WORDS.search(text))
        if is_memory != is_disk:
            return "memory" if is_memory else "disk"
    return ""
