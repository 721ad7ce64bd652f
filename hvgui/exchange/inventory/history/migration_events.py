"""Pairs the events with which live migrations begin and end, for calibration and for past patch nights.

Event 20413 is logged on the source when a migration begins. One of 20415, 20417 (a long blackout) and 20418 is logged
when it has ended. A migration that failed has no such end.
"""

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from typing import NamedTuple

from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.format.powershell_json import PsObject, as_list, as_number, clean_text
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in

MIGRATION_BEGINS = 20413
MIGRATION_ENDS = (20415, 20417, 20418)
_WITH_BLACKOUT = (20415, 20417)
_SHORTEST_SECONDS = 0.5
_LONGEST_SECONDS = 6 * 3600.0
"""The plausible durations. Otherwise, the two events don't belong together, or the nodes' clocks differ."""
_YEARS = range(2000, 3000)
_CLOCK_AHEAD = timedelta(days=1)


class MigrationEvent(NamedTuple):
    """A live migration that began and ended."""

    start: datetime
    end: datetime
    vm_guid: str
    source: NodeId | None
    """None: the events don't name a node of this cluster. The same goes for the target."""
    target: NodeId | None
    blackout_seconds: float | None

    @property
    def seconds(self) -> float:
        """Return how long the migration took."""
        return (self.end - self.start).total_seconds()


class MigrationStart(NamedTuple):
    """A live migration that began, and has no end in the logs."""

    start: datetime
    vm_guid: str
    source: NodeId | None
    target: NodeId | None


class _Event(NamedTuple):
    time: datetime
    number: int
    vm_guid: str
    node: NodeId | None
    properties: list[str]
    """The event's properties after the first, which is the VM's name and could look like a node's name or an ID."""


def logged_time(entry: PsObject, name: str, collected: datetime | None) -> datetime | None:
    """Return a time in an event log. None: it's missing, or a wrong clock has put it long before or after today."""
    time = entry.moment(name)
    if time is None or time.year not in _YEARS:
        return None
    if collected is None or time - collected <= _CLOCK_AHEAD:
        return time
    return None


def logged_migrations(root: PsObject, nodes: InventoryNodes, collected: datetime | None) -> list[MigrationEvent]:
    """Return the complete migrations in the order of their starts, also those of VMs that no longer exist."""
    return [attempt for attempt in logged_attempts(root, nodes, collected) if isinstance(attempt, MigrationEvent)]


def logged_attempts(
    root: PsObject, nodes: InventoryNodes, collected: datetime | None
) -> list[MigrationEvent | MigrationStart]:
    """Return `logged_migrations` together with the migrations that have no end."""
    events = sorted(_events(root, nodes, collected), key=lambda event: (event.time, event.number))
    return sorted(_paired(events, nodes), key=lambda attempt: attempt.start)


def _events(root: PsObject, nodes: InventoryNodes, collected: datetime | None) -> Iterator[_Event]:
    for event in root.objects("migrationEvents"):
        number = event.count("Id") or 0
        time = logged_time(event, "TimeCreated", collected)
        texts = [clean_text(value) for value in as_list(event.raw("Properties"))]
        name = texts[:1]
        properties = texts[1:]
        vm_guid = next(filter(None, map(guid_in, properties + name)), "")
        if number in (MIGRATION_BEGINS, *MIGRATION_ENDS) and time is not None and vm_guid:
            yield _Event(time, number, vm_guid, nodes.find(event.text("MachineName")), properties)


def _paired(events: Iterable[_Event], nodes: InventoryNodes) -> Iterator[MigrationEvent | MigrationStart]:
    begun: dict[str, _Event] = {}
    for event in events:
        if event.number == MIGRATION_BEGINS:
            if event.vm_guid in begun:
                yield _unfinished(begun[event.vm_guid], nodes)
            begun[event.vm_guid] = event
            continue
        start = begun.pop(event.vm_guid, None)
        if start is None:
            continue
        seconds = (event.time - start.time).total_seconds()
        if _SHORTEST_SECONDS <= seconds <= _LONGEST_SECONDS:
            target = _target_of(start, nodes, event.node)
            blackout_seconds = _blackout_seconds(event, seconds)
            yield MigrationEvent(start.time, event.time, event.vm_guid, start.node, target, blackout_seconds)
    yield from (_unfinished(start, nodes) for start in begun.values())


def _unfinished(start: _Event, nodes: InventoryNodes) -> MigrationStart:
    return MigrationStart(start.time, start.vm_guid, start.node, _target_of(start, nodes, None))


def _target_of(start: _Event, nodes: InventoryNodes, ended_on: NodeId | None) -> NodeId | None:
    named = (*map(nodes.find, start.properties), ended_on)
    return next((node for node in named if node is not None and node != start.node), None)


def _blackout_seconds(end: _Event, at_most: float) -> float | None:
    """Return the blackout that an event reports. Its text has the decimal separator of the node."""
    if end.number not in _WITH_BLACKOUT or len(end.properties) < 2:
        return None
    seconds = as_number(end.properties[1].replace(",", "."))
    if seconds is None or not 0 <= seconds <= _LONGEST_SECONDS:
        return None
    # The duration rests on the clocks of two nodes, so it's no reason to doubt a long blackout.
    return min(seconds, at_most)
