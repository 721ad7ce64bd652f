"""An event with its node, its meaning, and its time on the clock that all nodes' events are put on."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from operator import attrgetter

import msgspec

from hvgui.cluster.records.windows_events import LogExcerpt, WindowsEvent
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning

SECOND_MS = 1_000
MINUTE_MS = 60_000
NEVER_MS = 2**62
BY_TIME = attrgetter("time_ms")


class LogEntry(msgspec.Struct, eq=False, gc=False):
    """One event, however often it was read."""

    time_ms: int
    node: str
    """The `node_key` of the node that logged it."""
    sign: EventMeaning
    event: WindowsEvent
    excerpt: LogExcerpt
    """The first excerpt that contained it."""

    @property
    def content(self) -> tuple[object, ...]:
        """Return a key that is equal for entries with the same meaning. Floods of events are cached by it."""
        event = self.event
        fields = event.fields
        if self.sign is EventMeaning.GUEST_CRASHED:
            fields = fields[:3]  # The parameters of a stop error differ each time.
        return self.node, event.provider, event.number, event.version, event.level, fields, event.message

    @property
    def named_node(self) -> str:
        """Return the node that an event about another node is about."""
        return node_key(self.event.fields[0])


def node_key(name: str) -> str:
    """Return what all spellings of a node's name share: Windows varies the case, and may add the domain."""
    return name.strip().partition(".")[0].casefold()


def entries_between(entries: Sequence[LogEntry], from_ms: int, until_ms: int) -> Sequence[LogEntry]:
    """Return the entries from one time up to and including another. `entries` must be sorted by time."""
    return entries[bisect_left(entries, from_ms, key=BY_TIME) : bisect_right(entries, until_ms, key=BY_TIME)]


def first_between(entries: Sequence[LogEntry], from_ms: int, until_ms: int) -> LogEntry | None:
    """Return the first of `entries_between`, or None."""
    index = bisect_left(entries, from_ms, key=BY_TIME)
    if index < len(entries) and entries[index].time_ms <= until_ms:
        return entries[index]
    return None
