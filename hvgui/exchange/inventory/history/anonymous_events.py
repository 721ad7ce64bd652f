"""Anonymizes the fields of Windows' events.

A field is only kept if its event has a code at that position and the text looks like one. All others are replaced.
"""

import re
from collections.abc import Callable, Collection
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent

_GUID = re.compile(r"\{?[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?", re.IGNORECASE)
_HEX = "0x[0-9a-f]{1,16}"
_CODE_FORMS = (
    r"(-|%%)?\d{1,20}|true|false",
    rf"{_HEX}( \({_HEX}(, ?{_HEX})*\))?",
    r"(STATUS_[A-Z_]+)?\([0-9a-f]{1,10}\)|c0[0-9a-f]{6}",
    r"\d{4}[-/]\d\d[-/]\d\d[-T ][\d:.+Z-]{5,24}",
    r"Online|Offline|Failed|PartialOnline|Pending|Orphaned|Unknown",
    r"Virtual Machine( Configuration)?|Physical Disk|IP Address|Network Name|(File Share|Cloud) Witness",
    r"restart|shutdown|power off|NT AUTHORITY\\SYSTEM",
)
_CODE = re.compile("|".join(_CODE_FORMS), re.IGNORECASE)
_CODE_POSITIONS: dict[tuple[str, int], Collection[int]] = {
    (EventProvider.KERNEL_GENERAL, 1): range(4),
    (EventProvider.KERNEL_GENERAL, 12): range(7),
    (EventProvider.KERNEL_GENERAL, 13): (0,),
    (EventProvider.KERNEL_POWER, 41): range(30),
    (EventProvider.ERROR_REPORTING, 1001): (0,),
    (EventProvider.USER32, 1074): (3, 4, 6),
    (EventProvider.CLUSTER, 1069): (2, 3, 4),
    (EventProvider.CLUSTER, 1230): (1,),
    (EventProvider.CLUSTER, 1672): (1, 2),
    (EventProvider.CLUSTER, 1674): (1, 2),
    (EventProvider.CLUSTER, 1675): (2,),
    (EventProvider.CLUSTER, 1676): (1,),
    (EventProvider.CLUSTER, 5120): (2,),
    (EventProvider.CLUSTER, 5142): (2,),
    (EventProvider.CLUSTER, 5157): (2,),
    (EventProvider.WORKER, 18504): (2,),
    (EventProvider.WORKER, 18590): range(2, 7),
    (EventProvider.WORKER, 18602): range(2, 7),
    (EventProvider.WORKER, 18604): range(2, 7),
    (EventProvider.VMMS, 19100): (2, 3),
}
"""For each provider and event ID, the positions of the fields that hold codes."""
_HYPER_V_PROVIDERS = (EventProvider.WORKER, EventProvider.VMMS, EventProvider.HIGH_AVAILABILITY)
_WIN32_RESULT = re.compile(r"\b0x8007[0-9a-f]{4}\b", re.IGNORECASE)
_MIGRATION_FAILED = 21024
_WITH_VM_LIST = (1681, 1682)
_ABOUT_A_NODE = (1135, 1672, 1673, 1675, 1676, 1680, 1681, 1682)
_MOVES = (1153, 1154, 1641)
_RESOURCE_FAILED = 1069
_HOST_NAME = re.compile(r"(?![0-9.]+$)\w[\w.-]*")
_AROUND_VM_NAME = re.compile("(SCVMM |Virtual Machine )(.+?)( Resources|)")
_LAST_ALIVE = (EventProvider.EVENT_LOG, 6008)
_TWO_SYSTEM_TIMES = re.compile("[0-9a-f]{64}", re.IGNORECASE)
_LIST_SEPARATOR = re.compile(r"([,;\n])")
_MAX_PIECES_OF_A_NAME = 9
_PROVIDERS = frozenset(EventProvider)


class EventNames(NamedTuple):
    """The functions that replace names, and the one that says whether a name already has a replacement."""

    name: Callable[[str], str]
    computer: Callable[[str], str]
    guid: Callable[[str], str]
    knows: Callable[[str], bool]


def anonymous_excerpt(excerpt: LogExcerpt, names: EventNames) -> LogExcerpt:
    """Return an excerpt with its names replaced, and without messages. Every event keeps its number of fields."""
    node = names.computer(excerpt.node)
    return replace(excerpt, node=node, events=tuple(_anonymous_event(event, names) for event in excerpt.events))


def _anonymous_event(event: WindowsEvent, names: EventNames) -> WindowsEvent:
    kind = (event.provider, event.number)
    fields = tuple(_field(kind, position, text, names) for position, text in enumerate(event.fields))
    provider = event.provider
    if provider not in _PROVIDERS:
        provider = names.name(provider)
    # A message can have any name at any place.
    return replace(event, provider=provider, fields=fields, message="")


def _field(kind: tuple[str, int], position: int, text: str, names: EventNames) -> str:
    if position in _CODE_POSITIONS.get(kind, ()) and _CODE.fullmatch(text):
        return text
    if kind == _LAST_ALIVE and (times := _TWO_SYSTEM_TIMES.match(text)):
        return times[0]
    if _GUID.fullmatch(text):
        return names.guid(text)
    if kind[0] == EventProvider.CLUSTER:
        return _cluster_field(kind[1], position, text, names)
    if kind[0] in _HYPER_V_PROVIDERS:
        return _hyper_v_field(kind, position, text, names)
    return names.name(text)


def _hyper_v_field(kind: tuple[str, int], position: int, text: str, names: EventNames) -> str:
    if kind[0] == EventProvider.HIGH_AVAILABILITY and position == 0:
        return _named_after_vm(text, names)
    if kind == (EventProvider.VMMS, _MIGRATION_FAILED) and position == 2:
        return names.computer(text)
    # Of the text of an error, only its code stays.
    if position >= 2 and (code := _WIN32_RESULT.search(text)):
        return code[0]
    return names.name(text)


def _cluster_field(number: int, position: int, text: str, names: EventNames) -> str:
    if number in _WITH_VM_LIST and position == 1:
        return _vm_list(text, names)
    if number in _ABOUT_A_NODE and position == 0 and text:
        if _HOST_NAME.fullmatch(text):
            return names.computer(text)
        # An event of an unknown form must not come to name a node.
        return f"({names.name(text)})"
    if number == _RESOURCE_FAILED and position == 0:
        return _named_after_vm(text, names)
    if number in _MOVES and position in (1, 2):
        return names.computer(text)
    return _role(text, names)


def _role(text: str, names: EventNames) -> str:
    if names.knows(text):
        return names.name(text)
    return _named_after_vm(text, names)


def _named_after_vm(text: str, names: EventNames) -> str:
    # Only its name tells which VM a resource, or the role of a deleted VM, belongs to.
    match = _AROUND_VM_NAME.fullmatch(text)
    if match is None:
        return names.name(text)
    before, name, after = match.groups()
    if names.knows(name + after):
        return before + names.name(name + after)
    return before + names.name(name) + after


def _unquoted(item: str, names: EventNames) -> str:
    # A quotation mark may be around a name, or a part of it.
    name = item.strip()
    for candidate in (name, name[1:-1]):
        if names.knows(candidate) and candidate.strip("'\"") == name.strip("'\""):
            return candidate
    return name.strip(" '\"")


def _vm_list(text: str, names: EventNames) -> str:
    """Return a list of VMs with each name replaced. A known name may itself contain a separator."""
    # The pieces alternate between names and separators, so a name is an odd number of pieces.
    pieces = _LIST_SEPARATOR.split(text)
    replaced: list[str] = []
    while pieces:
        lengths = range(1, _MAX_PIECES_OF_A_NAME + 1, 2)
        runs = {length: _unquoted("".join(pieces[:length]), names) for length in lengths}
        length = max((length for length, run in runs.items() if names.knows(run)), default=1)
        name = runs[length]
        if not names.knows(name) and all(map(names.knows, name.split())):
            replaced += map(names.name, name.split())
        else:
            replaced.append(_role(name, names))
        del pieces[: length + 1]
    return ", ".join(replaced)
