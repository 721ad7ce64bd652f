"""The events that hvgui knows, by provider, number and count of fields. One number can have several schemas."""

import enum
import re
from collections.abc import Sequence
from typing import NamedTuple

from hvgui.cluster.records.windows_events import EventProvider, WindowsEvent
from hvgui.cluster.results.logged_events import LoggedEvent, WindowsLevel

AnyEvent = WindowsEvent | LoggedEvent


class EventMeaning(enum.IntEnum):
    """What an event means."""

    UNKNOWN_FORM = enum.auto()
    ROUTINE = enum.auto()
    CONTEXT = enum.auto()
    """The event is shown with an incident of its time, but nothing is concluded from it."""
    ERROR_TEXT = enum.auto()
    """Like `CONTEXT`, with the text of any error in a field, in the node's language."""
    # Membership
    REMOVED = enum.auto()
    ISOLATED = enum.auto()
    NOT_ISOLATED = enum.auto()
    QUARANTINED = enum.auto()
    KEPT_IN_QUARANTINE = enum.auto()
    UNMONITORED = enum.auto()
    MONITORED = enum.auto()
    NO_QUORUM = enum.auto()
    JOINED = enum.auto()
    SERVICE_STOPPED = enum.auto()
    # Windows on a node
    STOP_REQUESTED = enum.auto()
    WINDOWS_STOPPED = enum.auto()
    WINDOWS_STARTED = enum.auto()
    UNCLEAN_END = enum.auto()
    STOP_ERROR = enum.auto()
    LAST_ALIVE = enum.auto()
    CLOCK_SET = enum.auto()
    # What the nodes share
    VOLUME_PAUSED = enum.auto()
    VOLUME_LOST = enum.auto()
    REDIRECTED = enum.auto()
    DIRECT = enum.auto()
    WITNESS_FAILED = enum.auto()
    NETWORK_FAILED = enum.auto()
    NETWORK_UP = enum.auto()
    # Roles, which needn't be VMs
    RESOURCE_FAILED = enum.auto()
    ROLE_FAILED = enum.auto()
    ROLE_GIVEN_UP = enum.auto()
    ROLE_ONLINE = enum.auto()
    ROLE_MOVED = enum.auto()
    ROLE_STATE = enum.auto()
    NAME_FAILED = enum.auto()
    # VMs
    VM_STARTED = enum.auto()
    VM_RESET = enum.auto()
    VM_CONTINUED = enum.auto()
    VM_STOPPED = enum.auto()
    VM_PAUSED_CRITICAL = enum.auto()
    VM_OUT_OF_SPACE = enum.auto()
    VM_TIMED_OUT = enum.auto()
    GUEST_RESTARTED = enum.auto()
    GUEST_CRASHED = enum.auto()
    WATCHDOG_RESET = enum.auto()
    MIGRATION_FAILED = enum.auto()
    MERGE_FAILED = enum.auto()
    MERGE_FINISHED = enum.auto()


class EventSchema(NamedTuple):
    """One schema of an event."""

    sign: EventMeaning
    min_fields: int
    max_fields: int
    sentence: str
    """With the fields by position, and `node` for the node that logged it. `names` gathers the events of many VMs."""


_ANY = 99
"""As `max_fields`: any number of fields."""
_CLUSTER = {
    1135: EventSchema(EventMeaning.REMOVED, 1, 1, "{0} was reported as removed from the cluster."),
    1177: EventSchema(EventMeaning.NO_QUORUM, 0, 1, "The Cluster service on {node} stopped because it had no quorum."),
    1061: EventSchema(EventMeaning.JOINED, 0, 2, "{node} formed the cluster."),
    1062: EventSchema(EventMeaning.JOINED, 0, 2, "{node} joined the cluster."),
    1063: EventSchema(EventMeaning.SERVICE_STOPPED, 0, 1, "The Cluster service on {node} stopped cleanly."),
    1673: EventSchema(EventMeaning.ISOLATED, 1, 1, "{0} was isolated."),
    1680: EventSchema(EventMeaning.NOT_ISOLATED, 1, 1, "{0} was no longer isolated."),
    1681: EventSchema(EventMeaning.UNMONITORED, 2, 2, "The VMs on {0} were unmonitored. They may have kept running."),
    1682: EventSchema(EventMeaning.MONITORED, 2, 2, "The VMs of {0} were failed over, or the node was back."),
    1672: EventSchema(EventMeaning.QUARANTINED, 3, 3, "{0} was quarantined."),
    1675: EventSchema(EventMeaning.KEPT_IN_QUARANTINE, 3, 3, "{0} couldn't join because it was quarantined."),
    1676: EventSchema(EventMeaning.KEPT_IN_QUARANTINE, 2, 2, "{node} was told that it was quarantined."),
    1126: EventSchema(EventMeaning.NETWORK_FAILED, 3, 3, "The adapter of {1} on {2} was unreachable."),
    1127: EventSchema(EventMeaning.NETWORK_FAILED, 3, 3, "The adapter of {1} on {2} failed."),
    1129: EventSchema(EventMeaning.NETWORK_FAILED, 1, 1, "The network {0} was partitioned."),
    1130: EventSchema(EventMeaning.NETWORK_FAILED, 1, 1, "The network {0} was down."),
    1125: EventSchema(EventMeaning.NETWORK_UP, 3, 3, "The adapter of {1} on {2} was up."),
    1128: EventSchema(EventMeaning.NETWORK_UP, 1, 1, "The network {0} was up."),
    **dict.fromkeys(
        (1562, 1564, 1658, 1659), EventSchema(EventMeaning.WITNESS_FAILED, 1, _ANY, "{0} was unavailable.")
    ),
    1558: EventSchema(EventMeaning.CONTEXT, 0, _ANY, "The cluster tried its witness from another node."),
    **dict.fromkeys((5120, 5157), EventSchema(EventMeaning.VOLUME_PAUSED, 3, 4, "{0} was paused with the status {2}.")),
    5142: EventSchema(EventMeaning.VOLUME_LOST, 3, 4, "{0} was no longer accessible, with the status {2}."),
    5121: EventSchema(
        EventMeaning.REDIRECTED, 2, 3, "{node} lost its direct access to {0}, and used redirected access."
    ),
    5136: EventSchema(EventMeaning.CONTEXT, 2, 3, "Redirected access was turned on for {0}."),
    **dict.fromkeys((5122, 5137), EventSchema(EventMeaning.DIRECT, 2, 3, "{0} was accessed directly again.")),
    1069: EventSchema(EventMeaning.RESOURCE_FAILED, 2, _ANY, "The cluster reported a failure of {names}."),
    1205: EventSchema(EventMeaning.ROLE_FAILED, 1, _ANY, "The cluster couldn't bring {names} online."),
    1254: EventSchema(EventMeaning.ROLE_GIVEN_UP, 1, _ANY, "The cluster stopped trying to start {names}."),
    1230: EventSchema(EventMeaning.CONTEXT, 3, _ANY, "{names} didn't respond to the cluster."),
    1146: EventSchema(EventMeaning.CONTEXT, 0, _ANY, "The process that hosts the cluster's resources was ended."),
    1137: EventSchema(EventMeaning.CONTEXT, 1, _ANY, "A drain couldn't move {names}."),
    1155: EventSchema(EventMeaning.CONTEXT, 1, _ANY, "The move of {names} wasn't completed."),
    **dict.fromkeys((1195, 1196), EventSchema(EventMeaning.CONTEXT, 1, _ANY, "{names} couldn't be registered in DNS.")),
    **dict.fromkeys(
        (1206, 1207), EventSchema(EventMeaning.CONTEXT, 1, _ANY, "The computer object of {names} couldn't be updated.")
    ),
    1228: EventSchema(EventMeaning.NAME_FAILED, 1, _ANY, "The network name {names} couldn't be enabled on {node}."),
    1153: EventSchema(EventMeaning.ROLE_MOVED, 2, _ANY, "The cluster began to fail over {names}."),
    1154: EventSchema(EventMeaning.ROLE_MOVED, 2, _ANY, "The cluster began to fail back {names}."),
    1641: EventSchema(EventMeaning.ROLE_MOVED, 2, _ANY, "The cluster began to move {names}."),
    1674: EventSchema(EventMeaning.ROLE_STATE, 3, _ANY, "The state of {names} changed from {1} to {2}."),
    1201: EventSchema(EventMeaning.ROLE_ONLINE, 1, _ANY, "The cluster brought {names} online."),
    1204: EventSchema(EventMeaning.ROUTINE, 1, _ANY, "The cluster took {names} offline."),
    1650: EventSchema(
        EventMeaning.ROUTINE, 0, _ANY, "A route to another node missed heartbeats, was lost, or was made."
    ),
}
_WATCHDOG = EventSchema(EventMeaning.WATCHDOG_RESET, 2, _ANY, "A watchdog reset {names}.")
_WORKER = {
    18500: EventSchema(EventMeaning.VM_STARTED, 2, _ANY, "Hyper-V started {names}."),
    18596: EventSchema(EventMeaning.VM_CONTINUED, 2, _ANY, "Hyper-V restored {names}."),
    **dict.fromkeys((18518, 18526), EventSchema(EventMeaning.VM_CONTINUED, 2, _ANY, "Hyper-V resumed {names}.")),
    18516: EventSchema(EventMeaning.ROUTINE, 2, _ANY, "Hyper-V paused {names}."),
    18608: EventSchema(EventMeaning.VM_STOPPED, 2, _ANY, "The guest hibernated in {names}."),
    18510: EventSchema(EventMeaning.VM_STOPPED, 2, _ANY, "Hyper-V saved {names}."),
    18502: EventSchema(EventMeaning.VM_STOPPED, 2, _ANY, "Hyper-V turned off {names}."),
    18504: EventSchema(EventMeaning.VM_STOPPED, 2, _ANY, "Hyper-V shut down {names}."),
    18508: EventSchema(EventMeaning.VM_STOPPED, 2, _ANY, "The guest operating system shut down in {names}."),
    18512: EventSchema(EventMeaning.VM_RESET, 2, _ANY, "Hyper-V reset {names}."),
    **dict.fromkeys(
        (18514, 18515), EventSchema(EventMeaning.GUEST_RESTARTED, 2, _ANY, "The guest restarted in {names}.")
    ),
    18524: EventSchema(EventMeaning.VM_PAUSED_CRITICAL, 2, _ANY, "Hyper-V paused {names} after a critical error."),
    18528: EventSchema(
        EventMeaning.VM_TIMED_OUT, 2, _ANY, "Hyper-V turned off {names} because the critical error lasted."
    ),
    **dict.fromkeys(
        (18590, 18602, 18604),
        EventSchema(EventMeaning.GUEST_CRASHED, 2, _ANY, "The guest in {0} reported a fatal error."),
    ),
    18580: EventSchema(
        EventMeaning.GUEST_CRASHED, 2, _ANY, "{0} was turned off after an error of a virtual processor."
    ),
    18610: EventSchema(EventMeaning.GUEST_CRASHED, 2, _ANY, "The firmware of {0} reported a fatal error."),
    **dict.fromkeys((18600, 18617), _WATCHDOG),
    **dict.fromkeys(
        (18539, 18540, 18550, 18560),
        EventSchema(EventMeaning.GUEST_CRASHED, 2, _ANY, "{0} was reset after a triple fault."),
    ),
}
_BY_PROVIDER = {
    EventProvider.CLUSTER: _CLUSTER,
    EventProvider.WORKER: _WORKER,
    EventProvider.CHIPSET: {18600: _WATCHDOG},
    EventProvider.VMMS: {
        21024: EventSchema(EventMeaning.MIGRATION_FAILED, 1, _ANY, "The migration of {names} failed."),
        16060: EventSchema(EventMeaning.VM_OUT_OF_SPACE, 2, _ANY, "Hyper-V paused {names} for lack of disk space."),
        19100: EventSchema(EventMeaning.MERGE_FAILED, 1, _ANY, "A disk merge of {names} failed."),
        19080: EventSchema(EventMeaning.MERGE_FINISHED, 1, _ANY, "A disk merge of {names} was finished."),
        19070: EventSchema(EventMeaning.ROUTINE, 1, _ANY, "A disk merge of {names} began."),
        19090: EventSchema(EventMeaning.CONTEXT, 1, _ANY, "A disk merge of {names} was interrupted."),
    },
    EventProvider.HIGH_AVAILABILITY: {
        21111: EventSchema(EventMeaning.MIGRATION_FAILED, 1, _ANY, "The live migration of {names} failed."),
        21502: EventSchema(EventMeaning.ERROR_TEXT, 3, _ANY, "Hyper-V reported an error of {names}: {text}"),
    },
    EventProvider.STORAGE: {
        129: EventSchema(EventMeaning.CONTEXT, 0, 0, "A storage device of {node} was reset."),
        153: EventSchema(EventMeaning.CONTEXT, 0, 0, "An I/O on a disk of {node} was retried."),
        **dict.fromkeys((55, 98), EventSchema(EventMeaning.CONTEXT, 0, 0, "{node} found damage in a file system.")),
    },
    EventProvider.KERNEL_GENERAL: {
        12: EventSchema(EventMeaning.WINDOWS_STARTED, 0, _ANY, "Windows started on {node}."),
        13: EventSchema(EventMeaning.WINDOWS_STOPPED, 0, _ANY, "Windows shut down on {node}."),
        1: EventSchema(EventMeaning.CLOCK_SET, 2, _ANY, "The clock of {node} was set."),
    },
    EventProvider.KERNEL_POWER: {
        41: EventSchema(
            EventMeaning.UNCLEAN_END, 7, _ANY, "{node} had ended without a shutdown and without a stop code."
        )
    },
    EventProvider.ERROR_REPORTING: {
        1001: EventSchema(EventMeaning.STOP_ERROR, 1, _ANY, "{node} reported a stop error.")
    },
    EventProvider.USER32: {
        1074: EventSchema(
            EventMeaning.STOP_REQUESTED, 7, 8, "{6} requested a restart or shutdown of {node} through {0}."
        )
    },
    EventProvider.EVENT_LOG: {
        6008: EventSchema(EventMeaning.LAST_ALIVE, 0, _ANY, "{node} had shut down unexpectedly.")
    },
}
_FORMS = {
    (provider.lower(), number): form for provider, forms in _BY_PROVIDER.items() for number, form in forms.items()
}
_UNKNOWN = EventSchema(EventMeaning.UNKNOWN_FORM, 0, 0, "")
_RESOURCE_CHANGED_GROUP = EventSchema(EventMeaning.ROUTINE, 5, 5, "The resource {0} was moved to another role.")
_FROM_HARDWARE_CLOCK = "2"
"""The reason for a change of the time when a computer wakes. Its clock has stood still, and wasn't wrong before."""
_CLOCK_CAUGHT_UP = EventSchema(
    EventMeaning.ROUTINE, 2, _ANY, "{node} took the time from its hardware clock, as it does after sleep."
)
_WITNESS_RESOURCE_FAILED = _CLUSTER[1069]._replace(sign=EventMeaning.WITNESS_FAILED)
_WITNESS_TYPES = ("file share witness", "cloud witness")
_READ_LEVELS = {1: WindowsLevel.CRITICAL, 2: WindowsLevel.ERROR, 3: WindowsLevel.WARNING}
_USUAL_LEVELS = {
    **dict.fromkeys((41, 1135, 1146, 1177, 1564, 1672), WindowsLevel.CRITICAL),
    **dict.fromkeys((18539, 18540, 18550, 18560, 18580, 18590, 18602, 18604, 18610), WindowsLevel.CRITICAL),
    **dict.fromkeys((55, 98, 1001, 6008, 5120, 5142, 1658, 1659, 1675, 1676), WindowsLevel.ERROR),
    **dict.fromkeys((1069, 1137, 1195, 1196, 1205, 1206, 1207, 1228, 1230, 1254), WindowsLevel.ERROR),
    **dict.fromkeys((16060, 18524, 18528, 18600, 18617, 19100, 21024, 21111, 21502), WindowsLevel.ERROR),
    **dict.fromkeys((129, 153, 1126, 1127, 1129, 1130, 1155, 1558, 1562, 1673, 1681), WindowsLevel.WARNING),
    **dict.fromkeys((5121, 5136, 5157), WindowsLevel.WARNING),
}
"""An estimate for known events whose level wasn't read, because releases differ. The others are information."""
ERROR_TEXT_FIELD = 2
POWER_BUTTON_FIELD = 6
"""In event 41, the time at which the power button was pressed, or 0. The first field has the stop code."""
_NEWEST_VERSION_OF_41 = 10
_HOST_NAME = re.compile(r"(?![0-9.]+$)\w[\w.-]*")
_NUMBER = re.compile(r"0x[0-9a-f]{1,16}\b|[0-9]{1,20}\b", re.IGNORECASE)

REPORTS_OF_LOSS = frozenset(
    {EventMeaning.REMOVED, EventMeaning.ISOLATED, EventMeaning.UNMONITORED, EventMeaning.QUARANTINED}
)
"""With these, a node says that it has lost the node in the first field."""
OF_FAILED_ROLE = frozenset({EventMeaning.RESOURCE_FAILED, EventMeaning.ROLE_FAILED, EventMeaning.ROLE_GIVEN_UP})


def form_of(event: AnyEvent) -> EventSchema:
    """Return the known schema that an event's fields fit, or one with `EventMeaning.UNKNOWN_FORM`."""
    form = _FORMS.get((event.provider.lower(), event.number), _UNKNOWN)
    fields = event.fields
    if not form.min_fields <= len(fields) <= form.max_fields:
        # The same number also stands for an unrelated event with five fields.
        if form.sign is EventMeaning.ISOLATED and len(fields) == _RESOURCE_CHANGED_GROUP.min_fields:
            return _RESOURCE_CHANGED_GROUP
        return _UNKNOWN
    if not _has_fitting_fields(event, form):
        return _UNKNOWN
    if form.sign is EventMeaning.RESOURCE_FAILED and len(fields) > 2 and fields[2].casefold() in _WITNESS_TYPES:
        return _WITNESS_RESOURCE_FAILED
    if form.sign is EventMeaning.CLOCK_SET and _clock_change_reason(fields) == _FROM_HARDWARE_CLOCK:
        return _CLOCK_CAUGHT_UP
    return form


def _clock_change_reason(fields: Sequence[str]) -> str:
    """The reason follows the two times. Newer releases of Windows put their difference in between."""
    if len(fields) > 3 and fields[3].isdecimal():
        return fields[3]
    return fields[2] if len(fields) > 2 else ""


def _has_fitting_fields(event: AnyEvent, form: EventSchema) -> bool:
    if form.min_fields and not event.fields[0]:
        return False
    if form.sign in REPORTS_OF_LOSS:
        return bool(_HOST_NAME.fullmatch(event.fields[0].strip()))
    return form.sign is not EventMeaning.UNCLEAN_END or _is_known_41(event)


def level_of(event: WindowsEvent) -> WindowsLevel:
    """Return the level that was read, or else the usual one."""
    if event.level:
        return _READ_LEVELS.get(event.level, WindowsLevel.INFORMATION)
    form = form_of(event)
    if form.sign is EventMeaning.ROUTINE:
        return WindowsLevel.INFORMATION
    if form.sign is not EventMeaning.UNKNOWN_FORM:
        return _USUAL_LEVELS.get(event.number, WindowsLevel.INFORMATION)
    if (event.provider.lower(), event.number) in _FORMS:
        return _USUAL_LEVELS.get(event.number, WindowsLevel.UNKNOWN)
    return WindowsLevel.UNKNOWN


def is_orphaned(role_state: WindowsEvent) -> bool:
    """Return whether an event 1674 says that a role was online when it lost its node."""
    _, before, after = role_state.fields[:3]
    return before.casefold() == "online" and after.casefold() == "orphaned"


def _is_known_41(event: AnyEvent) -> bool:
    has_numbers = _NUMBER.fullmatch(event.fields[0]) and _NUMBER.fullmatch(event.fields[POWER_BUTTON_FIELD])
    return bool(has_numbers) and event.version <= _NEWEST_VERSION_OF_41


def leading_number(field: str) -> int:
    """Return the decimal or hexadecimal number with which a field begins, or 0."""
    match = _NUMBER.match(field)
    if match is None:
        return 0
    if "x" in match[0].lower():
        return int(match[0], 16)
    return int(match[0])
