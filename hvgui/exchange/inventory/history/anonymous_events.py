"""Replaces the texts in Windows' events. A field only stays if a code belongs in its place, and it looks like one."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent

_GUID = re.compile(r"\{?[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?", re.IGNORECASE)
_HEX = "0x[0-9a-f]{1,16}"
_CODE_FORMS = (
    r"-?\d{1,20}|true|false",
    rf"{_HEX}( \({_HEX}(, ?{_HEX})*\))?",
    r"(STATUS_[A-Z_]+)?\([0-9a-f]{1,10}\)|c0[0-9a-f]{6}",
    r"\d{4}[-/]\d\d[-/]\d\d[-T ][\d:.+Z-]{5,24}",
    r"Online|Offline|Failed|PartialOnline|Pending|Orphaned|Unknown",
    r"Virtual Machine( Configuration)?|Physical Disk|IP Address|Network Name|(File Share|Cloud) Witness",
    r"restart|shutdown|power off|NT AUTHORITY\\SYSTEM",
)
_CODE = re.compile("|".join(_CODE_FORMS), re.IGNORECASE)
_PLACES_OF_CODES: dict[tuple[str, int], Collection[int]] = {
    (EventProvider.KERNEL_GENERAL, 1): range(3),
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
}
_WITH_VM_LIST = ((EventProvider.CLUSTER, 1681), (EventProvider.CLUSTER, 1682))
_LAST_ALIVE = (EventProvider.EVENT_LOG, 6008)
_TWO_SYSTEM_TIMES = re.compile("[0-9a-f]{64}", re.IGNORECASE)
_LIST_SEPARATOR = re.compile("([,;] ?)")
_MAX_PIECES_OF_A_NAME = 9
_PROVIDERS = frozenset(EventProvider)


class EventNames(NamedTuple):
    """The replacements of the inventory or recording that has the events."""

    name: Callable[[str], str]
    computer: Callable[[str], str]
    guid: Callable[[str], str]
    knows: Callable[[str], bool]


def anonymous_excerpt(excerpt: LogExcerpt, names: EventNames) -> LogExcerpt:
    """Return an excerpt that tells the same with other names. Every event keeps its number of fields."""
    node = names.computer(excerpt.node)
    return replace(excerpt, node=node, events=tuple(_anonymous_event(event, names) for event in excerpt.events))


def _anonymous_event(event: WindowsEvent, names: EventNames) -> WindowsEvent:
    kind = (event.provider, event.number)
    fields = tuple(_field(kind, place, text, names) for place, text in enumerate(event.fields))
    if event.provider not in _PROVIDERS:
        return replace(event, provider=names.name(event.provider), fields=fields)
    return replace(event, fields=fields)


def _field(kind: tuple[str, int], place: int, text: str, names: EventNames) -> str:
    if place in _PLACES_OF_CODES.get(kind, ()) and _CODE.fullmatch(text):
        return text
    if kind == _LAST_ALIVE and (times := _TWO_SYSTEM_TIMES.match(text)):
        return times[0]
    if kind in _WITH_VM_LIST and place == 1:
        return _vm_list(text, names)
    if _GUID.fullmatch(text):
        return names.guid(text)
    is_about_vm = kind[0] in (EventProvider.WORKER, EventProvider.VMMS)
    if not is_about_vm and not names.knows(text) and names.knows(text.partition(".")[0]):
        return names.computer(text)
    return names.name(text)


def _vm_list(text: str, names: EventNames) -> str:
    """Names and separators take turns in the pieces, and a known name may have separators itself."""
    pieces = _LIST_SEPARATOR.split(text)
    replaced = []
    while pieces:
        lengths = range(_MAX_PIECES_OF_A_NAME, 1, -2)
        length = next((length for length in lengths if names.knows("".join(pieces[:length]))), 1)
        replaced.append(names.name("".join(pieces[:length])))
        replaced += pieces[length : length + 1]
        del pieces[: length + 1]
    return "".join(replaced)
