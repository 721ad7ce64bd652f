"""Finds the entries of an inventory that lack a property, as the table of properties defines that."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from hvgui.cluster.releases.profiles import PROFILES, Profile, capabilities
from hvgui.exchange.inventory.format.powershell_json import PsObject, as_list
from hvgui.exchange.inventory.format.properties import BlankValueRule, InventoryProperty, entries_at, properties

_NEVER_EMPTY = (
    "Processors",
    "ComputerSystem",
    "OperatingSystem",
    "VMHost",
    "Restart",
    "SystemVolume",
    "Bios",
    "Processor",
    "Memory",
)
"""The parts that every real object has, unlike disks or adapters. Without one, it lacks all of its properties."""


class MissingProperty(NamedTuple):
    """Which objects lack a property."""

    objects: list[int]
    is_everywhere: bool
    """Whether nothing in the file has it, as if its collector didn't know it."""


class Absences:
    """Looks for absent properties. It remembers the parts of entries, because each has several properties."""

    def __init__(self, entries: Mapping[str, Mapping[int, PsObject]]) -> None:
        """`entries`: for each section, the entry of each node, VM or volume that has one."""
        self._entries = entries
        self._parts: dict[tuple[str, str], dict[int, list[PsObject]]] = {}

    def of(self, path: str, expected: Iterable[int]) -> MissingProperty:
        """Return the expected objects that lack the property with this path, in any of their parts."""
        section, _, inner = path.partition(".")
        owner, _, name = inner.rpartition(".")
        row = properties()[path]
        parts = self.parts_at(section, owner)
        lacking = []
        is_anywhere = False
        for number in expected:
            if number not in parts or (not parts[number] and owner in _NEVER_EMPTY):
                lacking.append(number)
                continue
            is_lacking = False
            for part in parts[number]:
                if not inner or is_given(part, name, row):
                    is_anywhere = True
                else:
                    is_lacking = True
            if is_lacking:
                lacking.append(number)
        if (
            lacking
            and is_anywhere
            and row.blank is BlankValueRule.LEFT_OUT
            and _leaves_out_blanks(parts.values(), name)
        ):
            return MissingProperty([], is_everywhere=False)
        return MissingProperty(lacking, not is_anywhere)

    def parts_at(self, section: str, owner: str) -> dict[int, list[PsObject]]:
        """Return the parts at a path within each entry of a section."""
        if (section, owner) not in self._parts:
            entries = self._entries[section].items()
            self._parts[section, owner] = {number: entries_at(entry, owner) for number, entry in entries}
        return self._parts[section, owner]


def _leaves_out_blanks(parts_of_objects: Iterable[list[PsObject]], name: str) -> bool:
    """Return whether a file only has a property where there is something to tell, as one that a script has made."""
    values = [part.raw(name) for parts in parts_of_objects for part in parts]
    given = [value for value in values if value is not None]
    has_blank = any(not value or value == "None" for value in given)
    return not has_blank and 2 * len(given) < len(values)


def is_given(entry: PsObject, name: str, row: InventoryProperty) -> bool:
    """Return whether an entry has a property, or another one that settles it."""
    value = entry.raw(name)
    if value is None:
        if row.blank is BlankValueRule.NONE and entry.names_property(name):
            return True
    elif row.blank is not BlankValueRule.ABSENT or (value != "" and as_list(value)):
        return True
    for other in row.unless:
        owner, _, other_name = other.rpartition(".")
        if any(part.has(other_name) for part in entries_at(entry, owner)):
            return True
    return False


def is_in_release(row: InventoryProperty, profile: Profile) -> bool:
    """Return whether a release has a property at all."""
    if not row.since:
        return True
    first = PROFILES[row.since]
    release = capabilities(profile)
    # The two editions of 2008 R2 have the same functional level.
    has_features = release.features.dynamic_memory or not first.features.dynamic_memory
    return release.functional_level >= first.functional_level and has_features
