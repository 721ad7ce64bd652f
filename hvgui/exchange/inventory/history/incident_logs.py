"""Reads and writes the section `incidentLogs`. The script that follows a cluster answers in the same form."""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from functools import cache, partial
from typing import Annotated

import msgspec

from hvgui.cluster.records.joined_logs import joined_excerpts
from hvgui.cluster.records.windows_events import (
    GUEST_CRASH_EVENTS,
    MAX_MESSAGE_CHARACTERS,
    EventProvider,
    LogExcerpt,
    WindowsEvent,
    WindowsLog,
)
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_list, clean_text
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, short_name
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in

INCIDENT_LOGS = "incidentLogs"
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)
_YEARS = range(1970, 2200)
_MAX_CLOCK_OFFSET_SECONDS = 50 * 366 * 86_400
_MAX_RECORD_ID = 2**53
_MAX_LEVEL = 255
_LONGEST_FIELD = 32_000
"""The limit is high because one field can list all VMs of a node."""
_ELLIPSIS = "..."
_LOGS = {log.value.lower(): log for log in WindowsLog}
_PROVIDERS = {provider.lower(): provider.value for provider in EventProvider}
_LOGS_OF_MAINTENANCE_EVENTS: dict[tuple[str, int], WindowsLog] = {
    (EventProvider.KERNEL_GENERAL, 12): WindowsLog.SYSTEM,
    (EventProvider.KERNEL_GENERAL, 13): WindowsLog.SYSTEM,
    (EventProvider.CLUSTER, 1641): WindowsLog.CLUSTER,
}
_CLUSTER_ERRORS = (1135, 5120, 5142)
_MIGRATION_FAILED = 21024
_ERROR_LEVEL = 2
_LEVELS_OF_STORAGE_ERRORS = {129: 3, 153: 3, 55: 2, 98: 2}

_Count = Annotated[int, msgspec.Meta(ge=0, le=_MAX_RECORD_ID)]


class _WrittenEvent(msgspec.Struct, rename="pascal", gc=False):
    """An event exactly as the collector writes it, which is much quicker to read than PowerShell's other forms."""

    record_id: _Count
    time_created: Annotated[datetime, msgspec.Meta(tz=True)]
    provider_name: str
    id: _Count
    version: _Count
    properties: tuple[str, ...]
    level: Annotated[int, msgspec.Meta(ge=0, le=_MAX_LEVEL)] = 0
    message: str = ""


def incident_logs_of(root: PsObject, nodes: InventoryNodes) -> tuple[LogExcerpt, ...]:
    """Return the log excerpts in an inventory, supplemented with the events in its other sections."""
    names = {short_name(node.name): node.name for node in nodes.records}
    clocks_ms = {key: _clock_ahead_ms(host.quietly()) for key, host in nodes.hosts.items()}
    excerpts = []
    for entry in root.quiet_objects(INCIDENT_LOGS):
        key = short_name(entry.text("ComputerName"))
        if key in names and (excerpt := excerpt_in(entry, names[key], clocks_ms.get(key))):
            excerpts.append(excerpt)
    index_by_log = {(excerpt.node, excerpt.log): place for place, excerpt in enumerate(excerpts)}
    other_events: defaultdict[tuple[str, WindowsLog], list[WindowsEvent]] = defaultdict(list)
    for key, log, event in _events_of_patch_nights(root):
        if key in names and (names[key], log) not in index_by_log:
            other_events[key, log].append(event)
    # A limit can have cut an error out of its log, and those of disks are never in it.
    excerpted = {(excerpt.node, event.number) for excerpt in excerpts for event in excerpt.events if event.record_id}
    for key, log, event in _listed_errors(root):
        if key in names and (names[key], event.number) not in excerpted:
            other_events[key, log].append(event)
    for (key, log), events in other_events.items():
        events.sort(key=lambda event: event.time_ms)
        index = index_by_log.get((names[key], log))
        if index is not None:
            excerpts[index] = _with_events(excerpts[index], events)
            continue
        # Those sections only have a few kinds of events, so the excerpt doesn't claim to cover any time.
        end_ms = _time_ms(root.quietly().moment("collected")) or events[-1].time_ms
        excerpts.append(LogExcerpt(names[key], log, end_ms, end_ms, tuple(events), clocks_ms.get(key)))
    return joined_excerpts(excerpts)


def _with_events(excerpt: LogExcerpt, events: list[WindowsEvent]) -> LogExcerpt:
    # An inventory that hvgui has written or merged can have them in both sections.
    listed = set(excerpt.events)
    all_events = [*excerpt.events, *(event for event in events if event not in listed)]
    all_events.sort(key=lambda event: event.time_ms)
    return msgspec.structs.replace(excerpt, events=tuple(all_events))


def excerpt_in(entry: PsObject, node: str, clock_ahead_ms: int | None = None) -> LogExcerpt | None:
    """Return the excerpt in an entry of the section. None: it doesn't say which log was read, or when."""
    log = _LOGS.get(entry.text("LogName").lower())
    until_ms = _time_ms(entry.moment("CompleteUntil"))
    if log is None or until_ms is None:
        return None
    listed = as_list(entry.raw("Events"))
    events = sorted(_events_in(listed), key=lambda event: (event.time_ms, event.record_id))
    from_ms = _time_ms(entry.moment("CompleteFrom"))
    # If an event can't be read, no part of the time is known to be complete.
    if from_ms is None or len(events) < len(listed) or not entry.has("Events"):
        from_ms = until_ms
    if entry.has("ClockOffsetSeconds"):
        clock_ahead_ms = _clock_ahead_ms(entry)
    return LogExcerpt(
        node,
        log,
        min(from_ms, until_ms),
        until_ms,
        tuple(events),
        clock_ahead_ms,
        is_cut=bool(entry.flag("IsCut")),
        last_record_id=entry.count("LastRecordId", most=_MAX_RECORD_ID) or 0,
    )


def excerpt_table(excerpt: LogExcerpt) -> dict[str, Value]:
    """Return an excerpt as an entry of the section."""
    table: dict[str, Value] = {
        "ComputerName": excerpt.node,
        "LogName": excerpt.log.value,
        "CompleteFrom": _moment_text(excerpt.from_ms),
        "CompleteUntil": _moment_text(excerpt.until_ms),
        "LastRecordId": excerpt.last_record_id,
        "IsCut": excerpt.is_cut,
        "Events": [_event_table(event) for event in excerpt.events],
    }
    if excerpt.clock_ahead_ms is not None:
        table["ClockOffsetSeconds"] = excerpt.clock_ahead_ms / 1000
    return table


def _event_table(event: WindowsEvent) -> dict[str, Value]:
    table: dict[str, Value] = {
        "RecordId": event.record_id,
        "TimeCreated": _moment_text(event.time_ms),
        "ProviderName": str(event.provider),
        "Id": event.number,
        "Version": event.version,
        "Properties": [*event.fields],
    }
    if event.level:
        table["Level"] = event.level
    if event.message:
        table["Message"] = event.message
    return table


def _events_in(listed: list[Value]) -> Iterator[WindowsEvent]:
    try:
        written = msgspec.convert(listed, list[_WrittenEvent])
    except msgspec.ValidationError:
        entries = (PsObject(table, "", Findings()) for table in listed if isinstance(table, dict))
        yield from filter(None, map(_event_in, entries))
        return
    provider_of = cache(_provider)
    field_of = cache(_field)
    for event in written:
        if (time_ms := _time_ms(event.time_created)) is not None:
            provider = provider_of(event.provider_name)
            fields = tuple(map(field_of, event.properties))
            message = _message(event.id, event.message)
            yield WindowsEvent(
                event.record_id, time_ms, provider, event.id, fields, event.version, event.level, message
            )


def _event_in(entry: PsObject) -> WindowsEvent | None:
    time_ms = _time_ms(entry.moment("TimeCreated"))
    number = entry.count("Id")
    provider = _provider(entry.text("ProviderName"))
    if time_ms is None or number is None or not provider:
        return None
    record_id = entry.count("RecordId", most=_MAX_RECORD_ID) or 0
    fields = _fields(*as_list(entry.raw("Properties")))
    level = entry.count("Level", most=_MAX_LEVEL) or 0
    message = _message(number, entry.raw("Message"))
    return WindowsEvent(record_id, time_ms, provider, number, fields, entry.count("Version") or 0, level, message)


def _events_of_patch_nights(root: PsObject) -> Iterator[tuple[str, WindowsLog, WindowsEvent]]:
    """Yield what was collected for patch nights, each with the key of its node."""
    for entry in root.quiet_objects("maintenanceEvents"):
        event = _event_in(entry)
        if event is not None and (log := _LOGS_OF_MAINTENANCE_EVENTS.get((event.provider, event.number))):
            yield short_name(entry.text("MachineName")), log, event


def _listed_errors(root: PsObject) -> Iterator[tuple[str, WindowsLog, WindowsEvent]]:
    """Yield the events of the section `errorLogs`, each with the key of its node."""
    vm_names = cache(partial(_vm_names, root))
    for errors in root.quiet_objects("errorLogs"):
        key = short_name(errors.text("ComputerName"))
        repeats: Counter[tuple[int, int]] = Counter()
        for entry in errors.quiet_objects("Events"):
            # An error without its time still counts.
            time_ms = _time_ms(entry.moment("TimeCreated") or root.quietly().moment("collected"))
            number = entry.count("Id")
            if time_ms is None or number is None:
                continue
            # Without a record ID, only the time tells an error from its repeat.
            distinct_ms = time_ms + repeats[time_ms, number]
            repeats[time_ms, number] += 1
            if logged := _listed_error(entry, distinct_ms, number, vm_names):
                yield key, *logged


def _listed_error(
    entry: PsObject, time_ms: int, number: int, vm_names: Callable[[], dict[str, str]]
) -> tuple[WindowsLog, WindowsEvent] | None:
    """Return an entry of `errorLogs` as an event. Of its fields, that section only has a code and the VM's ID."""
    codes = tuple(f"0x{code}" for code in entry.text("Code").lower().split())
    if number in _CLUSTER_ERRORS:
        return WindowsLog.SYSTEM, WindowsEvent(0, time_ms, EventProvider.CLUSTER, number, codes)
    if level := _LEVELS_OF_STORAGE_ERRORS.get(number):
        return WindowsLog.SYSTEM, WindowsEvent(0, time_ms, EventProvider.STORAGE, number, level=level)
    if number != _MIGRATION_FAILED and not codes:
        return None
    guid = entry.text("VmId")
    fields = (vm_names().get(guid_in(guid), ""), guid, *codes)
    return WindowsLog.VMMS, WindowsEvent(0, time_ms, EventProvider.VMMS, number, fields, level=_ERROR_LEVEL)


def _vm_names(root: PsObject) -> dict[str, str]:
    vms = root.quiet_objects("vms")
    return {guid: vm.text("Name", "VMName") for vm in vms if (guid := guid_in(vm.text("Id", "VMId")))}


def _provider(name: str) -> str:
    """Return a provider's name in its usual spelling. Windows ignores the case, and some releases write USER32."""
    return _PROVIDERS.get(name.lower()) or clean_text(name)


def _fields(*values: Value) -> tuple[str, ...]:
    return tuple(map(_field, values))


def _field(value: Value) -> str:
    """Return a field as clean text. Line breaks stay, because they may separate the names in a list."""
    if isinstance(value, str) and "\n" in value:
        lines = value[:_LONGEST_FIELD].strip().splitlines()
        return "\n".join(clean_text(line, _LONGEST_FIELD) for line in lines)
    return clean_text(value, _LONGEST_FIELD)


def _message(number: int, value: Value) -> str:
    """Return a message as clean text. A file that another tool has written gets the collector's limits too."""
    if not value or not isinstance(value, str) or number in GUEST_CRASH_EVENTS:
        return ""
    if len(value) > MAX_MESSAGE_CHARACTERS:
        value = f"{value[: MAX_MESSAGE_CHARACTERS - len(_ELLIPSIS)]}{_ELLIPSIS}"
    lines = value.strip().splitlines()
    if all(map(str.isprintable, lines)):  # That is usual, and much quicker than cleaning.
        return "\n".join(lines)
    return "\n".join(clean_text(line, MAX_MESSAGE_CHARACTERS) for line in lines)


def _clock_ahead_ms(entry: PsObject) -> int | None:
    seconds = entry.number("ClockOffsetSeconds")
    if seconds is None or abs(seconds) > _MAX_CLOCK_OFFSET_SECONDS:
        return None
    return round(1000 * seconds)


def _time_ms(moment: datetime | None) -> int | None:
    if moment is None or moment.year not in _YEARS:
        return None
    return (moment - _EPOCH) // _MILLISECOND


def _moment_text(time_ms: int) -> str:
    return (_EPOCH + time_ms * _MILLISECOND).isoformat(timespec="milliseconds")
