"""Windows' events as incidents refer to them: without repeats, with their node, and on one common clock."""

import enum
from bisect import bisect_left, bisect_right
from operator import attrgetter

import msgspec

from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId

_BY_TIME = attrgetter("time_ns")


class WindowsLevel(enum.IntEnum):
    """How serious an event is. The more serious one is greater."""

    INFORMATION = enum.auto()
    UNKNOWN = enum.auto()
    """The level wasn't read, and hvgui doesn't know the event. So it may be an error."""
    WARNING = enum.auto()
    ERROR = enum.auto()
    CRITICAL = enum.auto()

    @property
    def label(self) -> str:
        """Return the level's name in Event Viewer."""
        return self.name.capitalize()


class EventSubjects(msgspec.Struct, frozen=True, gc=False):
    """The objects of the cluster that an event is about. The node that logged it is one of them."""

    nodes: tuple[NodeId, ...] = ()
    vms: tuple[VmId, ...] = ()
    volumes: tuple[VolumeId, ...] = ()


class LoggedEvent(msgspec.Struct, frozen=True, gc=False):
    """One entry of a node's log."""

    time_ns: int
    """Corrected for that node's clock."""
    node: str
    log: WindowsLog
    provider: str
    number: int
    version: int
    record_id: int
    level: WindowsLevel
    fields: tuple[str, ...]
    subjects: EventSubjects
    message: str = ""
    """Windows' own text, if it was read."""

    @property
    def is_error_or_warning(self) -> bool:
        """Return whether the event may be a problem. An unknown level counts as one."""
        return self.level is not WindowsLevel.INFORMATION


def events_since(events: tuple[LoggedEvent, ...], time_ns: int) -> tuple[LoggedEvent, ...]:
    """Return the sorted events from a moment on."""
    return events[bisect_left(events, time_ns, key=_BY_TIME) :]


def events_until(events: tuple[LoggedEvent, ...], time_ns: int) -> tuple[LoggedEvent, ...]:
    """Return the sorted events up to a moment."""
    return events[: bisect_right(events, time_ns, key=_BY_TIME)]
