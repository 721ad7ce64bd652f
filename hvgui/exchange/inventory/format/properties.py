"""The table of an inventory's properties: what each is for, which values are bad, and which query reads it.

Its rows are in `resources/collector/properties.toml`.
"""

import enum
import re
import tomllib
from collections.abc import Iterator
from functools import cache, lru_cache
from typing import NamedTuple

import msgspec

from hvgui.cluster.records.gaps import Topic
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_list, as_number, as_scalar
from hvgui.shipped import shipped_file

_PLACEHOLDER = re.compile(r"\{(\w+)\}")
_NAME_PATTERNS = {"node": r"[^:]+", "path": r"(?:[a-z]:)?\\.+", "series": r"[a-z.]+"}
_UNREADABLE_PROPERTY = re.compile(r"property (\w+)", re.IGNORECASE)
_FLAGS = ("nodes.StatusInformation",)
"""Properties whose number is the sum of several states."""


class Absence(enum.Enum):
    """The meaning of a property that an object lacks. The comment at the top of `properties.toml` explains each."""

    ESSENTIAL = "essential"
    NOT_ASKED = "not asked"
    NONE = "none"
    SETTLED = "settled"
    ASSUMED = "assumed"
    HARMLESS = "harmless"

    @property
    def is_gap(self) -> bool:
        """Return whether the absence itself is a gap."""
        return self in (Absence.ESSENTIAL, Absence.NOT_ASKED)


class BlankValueRule(enum.Enum):
    """How a property's blank values differ from the rule, by which null is absent and an empty list is a value."""

    ABSENT = "absent"
    NONE = "none"
    LEFT_OUT = "left out"


class InventoryProperty(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A row of the table. The comment at the top of `properties.toml` explains its fields."""

    use: str = ""
    unused: str = ""
    topic: Topic | None = None
    absent: Absence | None = None
    unless: tuple[str, ...] = ()
    since: str = ""
    blank: BlankValueRule | None = None
    always: bool = False
    query: tuple[str, ...] = ()
    bad: tuple[str, ...] = ()
    by_hand: bool = False

    @property
    def bad_values(self) -> dict[str, int | None]:
        """Return the names of the bad values, each with its number if that is known."""
        parts = (value.partition("=") for value in self.bad)
        return {name: int(number) if number else None for name, _, number in parts}


class FailedQuery(NamedTuple):
    """A query of the collector that the `where` of a problem may stand for."""

    pattern: str
    """The query's pattern in the table, such as `{node}: updates`."""
    names: dict[str, str]
    """The text in place of each placeholder."""
    topics: tuple[Topic, ...]
    paths: tuple[str, ...] = ()
    """If a property couldn't be read, the paths of all with its name. The collector doesn't say of which object."""

    @property
    def is_only_names(self) -> bool:
        """Return whether the pattern consists of placeholders only, so that any text matches it."""
        return self.pattern in ("{node}", "{node}: {vm}")


@cache
def properties() -> dict[str, InventoryProperty]:
    """Return the rows by their paths, such as `hosts.VMHost.MemoryCapacity`."""
    text = shipped_file("collector/properties.toml").read_text(encoding="utf-8")
    tables = msgspec.convert(tomllib.loads(text), dict[str, dict[str, InventoryProperty]])
    return {f"{owner}.{name}".lstrip("."): row for owner, rows in tables.items() for name, row in rows.items()}


def entries_at(entry: PsObject, path: str) -> list[PsObject]:
    """Return the objects at a path below an object, through all lists. For an empty path, that is the object."""
    entries = [entry]
    if not path:  # It's asked for each of thousands of VMs.
        return entries
    for name in filter(None, path.split(".")):
        entries = [inner for outer in entries for inner in outer.quiet_objects(name)]
    return entries


def bad_states(entry: PsObject, path: str) -> list[str]:
    """Return the names of the bad values that an object has in the property with this path."""
    value = entry.raw(path.rpartition(".")[2])
    if value is None:
        return []
    if isinstance(value, str | int):
        return list(_cached_bad_names(value, path))
    return _bad_names(value, path)


@lru_cache(maxsize=1_024, typed=True)
def _cached_bad_names(value: str | int, path: str) -> tuple[str, ...]:
    """Return `_bad_names` from a cache, because thousands of objects have the same few states."""
    return tuple(_bad_names(value, path))


def _bad_names(value: Value, path: str) -> list[str]:
    keywords = set[str]()
    numbers = list[int]()
    for part in as_list(value):
        if (number := as_number(part)) is not None:
            numbers.append(int(number))
        else:
            keywords.update(str(as_scalar(part)).replace(" ", "").lower().split(","))

    def has_number(bad: int | None) -> bool:
        if bad is None:
            return False
        if path in _FLAGS:
            return any(number & bad for number in numbers)
        return bad in numbers

    return [name for name, word, number in _bad_values(path) if word in keywords or has_number(number)]


@cache
def _bad_values(path: str) -> list[tuple[str, str, int | None]]:
    return [(name, name.replace(" ", "").lower(), number) for name, number in properties()[path].bad_values.items()]


def failed_queries(where: str) -> Iterator[FailedQuery]:
    """Yield the queries that fit the `where` of a problem, the most exact first. A VM may have any name."""
    if match := _UNREADABLE_PROPERTY.fullmatch(where):
        paths = tuple(path for path in properties() if path.rpartition(".")[2].lower() == match[1].lower())
        if paths:
            yield FailedQuery(where, {}, _topics([properties()[path] for path in paths]), paths)
    for pattern, expression, topics in _queries():
        if match := expression.fullmatch(where):
            yield FailedQuery(pattern, match.groupdict(), topics)


@cache
def _queries() -> list[tuple[str, re.Pattern[str], tuple[Topic, ...]]]:
    rows_by_query: dict[str, list[InventoryProperty]] = {}
    for row in properties().values():
        for pattern in row.query:
            rows_by_query.setdefault(pattern, []).append(row)
    patterns = sorted(rows_by_query, key=lambda pattern: -len(_PLACEHOLDER.sub("", pattern)))
    return [(pattern, _expression(pattern), _topics(rows_by_query[pattern])) for pattern in patterns]


def _topics(rows: list[InventoryProperty]) -> tuple[Topic, ...]:
    return tuple(dict.fromkeys(row.topic for row in rows if row.topic)) or (Topic.DETAILS,)


def _expression(pattern: str) -> re.Pattern[str]:
    """Return the regular expression for a query's pattern, with a named group for each placeholder."""
    parts = []
    # Splitting at the placeholders gives literal texts and the placeholders' names in turn.
    for index, part in enumerate(_PLACEHOLDER.split(pattern)):
        is_placeholder = index % 2 == 1
        parts.append(f"(?P<{part}>{_NAME_PATTERNS.get(part, '.+')})" if is_placeholder else re.escape(part))
    return re.compile("".join(parts), re.IGNORECASE)
