"""The agenda of planned events, and `@handles`, which registers the handler of a request or a planned event."""

import enum
import heapq
from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING, Any, ClassVar

import msgspec

from hvgui.engine.state.flows import NEVER

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


HANDLERS: dict[type[msgspec.Struct], Callable[[World, Any], Any]] = {}
"""Handlers by kind.

A request's handler gets a world in which its check has passed, and returns the task that carries it out, if there is
one.
"""


class Class(enum.IntEnum):
    """The order of events at the same moment. Finished data transfers come before all of these."""

    STEP = 1
    """A procedure's own timer."""
    NODE = 2
    STREAM = 3
    SETTLED = 4
    """Entries that need the rates that result from all changes of the instant. The rates are calculated first."""


class AgendaEntry(msgspec.Struct, frozen=True, gc=False):
    """A planned event. `handles` registers the function for each kind."""

    has_stamp: ClassVar[bool] = False
    """Whether each timer of this kind has a number of its own (a stamp), so that no two entries are equal."""

    def counts(self, world: World) -> bool:
        """Return whether the event still applies. The state may have changed since it was scheduled."""
        del world
        return True


Item = tuple[int, int, int, AgendaEntry]
"""(time_ns, class, serial, entry)."""
_NOTHING: Item = (NEVER, 0, 0, AgendaEntry())


class Agenda:
    """All planned events.

    An entry that no longer counts may stay in the heap, but isn't saved. So it must never count again, or a loaded
    world would differ from the one that was saved. A timer that is stopped and set to the same time again would revive
    it. That's why a new entry replaces an equal one of the same time.
    """

    __slots__ = ("_newest", "_stamped_ns", "_stamped_serial", "heap", "serial")

    def __init__(self, heap: list[Item] | None = None, serial: int = 0) -> None:
        self.heap: list[Item] = heap if heap is not None else []
        self.serial = serial
        self._stamped_ns: dict[AgendaEntry, int] = {}
        self._stamped_serial = -1
        self._newest: dict[tuple[int, AgendaEntry], int] = {}
        """By time and entry: the serial of the one that counts."""
        for time_ns, _, entry_serial, entry in sorted(self.heap, key=lambda item: item[2]):
            if _can_revive(type(entry)):
                self._newest[time_ns, entry] = entry_serial

    def fork(self) -> Agenda:
        """Return an independent copy."""
        copy = Agenda(serial=self.serial)
        copy.heap = self.heap.copy()
        copy._newest = self._newest.copy()
        return copy

    def add(self, time_ns: int, order: Class, entry: AgendaEntry) -> None:
        """Schedule an event."""
        self.serial += 1
        heapq.heappush(self.heap, (time_ns, order._value_, self.serial, entry))
        if _can_revive(type(entry)):
            self._newest[time_ns, entry] = self.serial

    def first(self) -> Item:
        """Return the next event without removing it. An empty agenda has one that never comes."""
        return self.heap[0] if self.heap else _NOTHING

    def time_of(self, entry: AgendaEntry) -> int | None:
        """Return the time for which an entry with a stamp was planned. None: it wasn't."""
        # Hundreds of tasks may ask for one frame.
        if self._stamped_serial != self.serial:
            self._stamped_serial = self.serial
            self._stamped_ns = {planned: time_ns for time_ns, _, _, planned in self.heap if planned.has_stamp}
        return self._stamped_ns.get(entry)

    def is_due(self, time_ns: int) -> bool:
        """Return whether an event is planned up to a time."""
        return bool(self.heap) and self.heap[0][0] <= time_ns

    def counts(self, item: Item, world: World) -> bool:
        """Return whether one of the planned events still applies."""
        time_ns, _, serial, entry = item
        is_newest = not _can_revive(type(entry)) or self._newest.get((time_ns, entry)) == serial
        return is_newest and entry.counts(world)

    def drop_obsolete(self, world: World, until_ns: int = NEVER) -> None:
        """Remove the next events up to a time, for as long as they don't apply anymore."""
        while self.heap and self.heap[0][0] <= until_ns and not self.counts(self.heap[0], world):
            self.pop()

    def pop_and_check(self, world: World) -> tuple[AgendaEntry, bool]:
        """Remove the next event. Returns it, and whether it still applies."""
        time_ns, _, serial, entry = heapq.heappop(self.heap)
        if _can_revive(type(entry)):
            if self._newest.get((time_ns, entry)) != serial:
                return entry, False
            del self._newest[time_ns, entry]
        return entry, entry.counts(world)

    def pop(self) -> Item:
        """Remove the next event and return it."""
        item = heapq.heappop(self.heap)
        time_ns, _, serial, entry = item
        if _can_revive(type(entry)) and self._newest.get((time_ns, entry)) == serial:
            del self._newest[time_ns, entry]
        return item


@cache
def _can_revive(kind: type[AgendaEntry]) -> bool:
    """Return whether an obsolete entry of this kind could apply again. See `Agenda`."""
    return kind.counts is not AgendaEntry.counts and not kind.has_stamp


def handles[K: msgspec.Struct, R](kind: type[K]) -> Callable[[Callable[[World, K], R]], Callable[[World, K], R]]:
    """Register a function as the handler of a kind."""

    def register(handler: Callable[[World, K], R]) -> Callable[[World, K], R]:
        HANDLERS[kind] = handler
        return handler

    return register
