"""The model of the event log, with its filter. Events with one cause are one row that opens."""

from collections.abc import Hashable, Iterable, Iterator
from itertools import islice
from operator import attrgetter

from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails, Level, event_help, help_for
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.rules.vms.vm_lookup import namesakes_in
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref, exists, is_branch, node_ref, place_ref, vm_ref
from hvgui.gui.model.shown_incidents import CachedIncident
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.cells import Cell
from hvgui.gui.tables.newest_first import NewestFirst
from hvgui.gui.tables.table_model import Column, Index, Number, TableKind
from hvgui.lab.incidents.tracked_incidents import Incident

KEPT = 50_000
"""Number of events kept in the window. The lab file has all of them."""
MIN_GROUPED = 6
"""Events with a common cause are only grouped if there are at least this many."""
_EVENT_COLUMN = 1
LEVELS = {Level.INFORMATION: "Information", Level.WARNING: "Warning", Level.ERROR: "Error"}
LEVEL_ICONS: dict[Level, Drawing] = {
    Level.INFORMATION: ("info-circle", Ink.ACCENT),
    Level.WARNING: ("alert-triangle", Rating.WARNING),
    Level.ERROR: ("circle-x", Rating.BAD),
}
_IDS_IN_DETAILS = {
    Kind.VOLUME: attrgetter("volumes"),
    Kind.LUN: attrgetter("luns"),
    Kind.SAN: attrgetter("sans"),
    Kind.POOL: attrgetter("sans"),
    Kind.NETWORK: attrgetter("networks"),
}
_SHORT_MESSAGES = {"paused-critical": "{name} is paused", "vm-lost": "{name} has failed"}
"""The messages of these events within a group, whose own row already names the cause."""


def number_of(event: Event) -> str:
    """Return the number under which Windows logs such an event, or an empty string if there is none."""
    return str(event.number) if event.number else ""


def _number_tip(_world: object, event: Event) -> str:
    if event.number:
        return tr("Windows logs this as event {number}.", number=event.number)
    return ""


def object_of(cluster: Cluster, event: Event) -> Ref | None:
    """Return the object of the event if it still exists. A VM takes precedence over its node."""
    if event.vm is not None and exists(cluster, vm_ref(event.vm)):
        return vm_ref(event.vm)
    if event.node is not None and exists(cluster, node_ref(event.node)):
        return node_ref(event.node)
    return None


def _object_name(bridge: Bridge, event: Event) -> str:
    """Return the object's name. Events without a VM or node belong to the cluster."""
    about = object_of(bridge.cluster, event)
    labels = namesakes_in(bridge.cluster)
    if event.vm is not None and event.vm in labels:
        return labels[event.vm]
    if about is not None:
        return ref_name(bridge.cluster, about)
    if event.vm is None and event.node is None:
        return bridge.cluster.name
    return ""


def _tint(_world: object, event: Event) -> Tone | None:
    return None if event.level is Level.INFORMATION else LEVEL_ICONS[event.level][1]


EVENT_TABLE = TableKind(
    id="event list",
    rows="Events",
    columns=(
        Column("time", "Time", lambda _, event: event.time_ns, 11, clock_text),
        Column(
            "event",
            "Event",
            lambda _, event: event.message,
            60,
            tint=_tint,
            icon=lambda _, event: LEVEL_ICONS[event.level],
            tip=lambda _, event: event.message,
            takes_rest=True,
        ),
        Column("object", "Object", _object_name, 18, is_name=True, min_width=11),
        Column("level", "Level", lambda _, event: tr(LEVELS[event.level]), 12, tint=_tint, shown=False),
        Number("number", "Number", lambda _, event: number_of(event), 11, tip=_number_tip, shown=False),
    ),
    sorted_by=None,
    can_sort=False,
    empty="No events yet.",
    unmatched="No events match the filter.",
    key=id,
)


def is_about(event: Event, ref: Ref, name: str) -> bool:
    """Return whether an event is about an object. Every event is about the cluster and the groups in the tree."""
    match ref.kind:
        case Kind.VM:
            return event.vm == ref.number
        case Kind.NODE:
            return event.node == ref.number
        case Kind.TASK:
            return event.task == ref.number
    if is_branch(ref.kind):
        return True
    details = event.details or NO_DETAILS
    return details is not NO_DETAILS and _is_in_details(event, details, ref, name)


def _is_in_details(event: Event, details: EventDetails, ref: Ref, name: str) -> bool:
    match ref.kind:
        case Kind.LINK:
            return ref.network in details.networks and event.node in (None, ref.node)
        case Kind.DISK | Kind.FILE:
            return name in details.disks and (ref.kind is Kind.FILE or event.vm == ref.disk[0])
        case Kind.SWITCH:
            return name in details.switches
        case Kind.DRIVE:
            return ref.drive in details.drives
        case Kind.PLACE:
            return any(place_ref(FaultDomain(*names)) == ref for names in details.places)
    ids_of = _IDS_IN_DETAILS.get(ref.kind)
    return ids_of is not None and ref.number in ids_of(details)


def _explained_with(text: str) -> frozenset[str]:
    """Return the codes of the events whose explanation contains a lowercase text."""
    if not text:
        return frozenset()
    return frozenset(
        code
        for code, explained in event_help().items()
        if text in "\n".join(map(tr, (explained.title, explained.cause, explained.action))).casefold()
    )


class EventGroup:
    """Events with one cause: those of an outage or maintenance, or the same event for many VMs at one moment."""

    __slots__ = ("cause", "errors", "events", "incident", "is_open", "level")

    def __init__(self, incident: Incident | None) -> None:
        self.incident = incident
        self.cause: Event | None = None
        """The event with which the outage or maintenance began."""
        if incident is not None and incident.first.serial:
            self.cause = incident.first
        self.events: list[Event] = []
        self.errors = 0
        self.level = Level.INFORMATION
        self.is_open = False

    def add(self, event: Event) -> None:
        """Add the newest event."""
        self.events.append(event)
        self.errors += event.level is Level.ERROR
        self.level = max(self.level, event.level)

    @property
    def is_row(self) -> bool:
        """Whether the group has enough events to be one row."""
        return len(self.events) >= MIN_GROUPED

    @property
    def first(self) -> Event:
        """The event that explains the group."""
        return self.cause or self.events[0]

    def summary(self, incident: CachedIncident | None) -> Event:
        """Return the row's contents: the account and the number of events, with their most serious level."""
        count = counted(len(self.events), "{count} event", "{count} events")
        if self.errors:
            count = f"{count}, {counted(self.errors, '{count} error', '{count} errors')}"
        if incident is not None:
            return replace(self.first, message=f"{incident.headline} ({count})", level=self.level)
        if self.cause is None:
            title = tr(help_for(self.first.code).title)
            return replace(self.first, message=f"{title} ({count})", level=self.level, vm=None, node=None, task=None)
        return replace(self.cause, message=f"{self.cause.message.partition('. ')[0]} ({count})", level=self.level)


class EventModel(NewestFirst):
    """The rows are events and groups of them. With a filter, they are only events."""

    def __init__(self, bridge: Bridge, parent: QObject | None = None) -> None:
        super().__init__(EVENT_TABLE, bridge, parent)
        self._bridge = bridge
        self._level = Level.INFORMATION
        self._codes: frozenset[str] = frozenset()
        """Kinds of events whose explanation contains the filter's text."""
        self._about: tuple[tuple[Ref, str], ...] | None = None
        """Selected objects as `is_about` takes them, or None for events about anything."""
        self._groups: dict[Hashable, EventGroup] = {}
        self._group_of: dict[Hashable, EventGroup] = {}
        """By the key of an event."""
        self._on_world_replaced()
        bridge.world_replaced.connect(self._on_world_replaced)
        bridge.events_arrived.connect(self.add)
        self._account_revision = 0
        bridge.frame_arrived.connect(self._follow_account)

    @property
    def name(self) -> str:
        return "events"

    @property
    def events(self) -> tuple[Event, ...]:
        """The events that pass the filter, newest first, whether or not their group is open."""
        return tuple(filter(self.passes, reversed(self.known.values())))

    def newest(self) -> Iterable[Event | EventGroup]:
        """Return the newest rows. A group stays at its first event, so it doesn't move while it grows."""
        if self.is_filtered or not self._group_of:
            return super().newest()
        return self._grouped()

    def _grouped(self) -> Iterator[Event | EventGroup]:
        for key, event in reversed(self.known.items()):
            group = self._group_of.get(key)
            if group is None or not group.is_row:
                yield event
            elif event is group.events[0]:
                yield group
                if group.is_open:
                    yield from reversed(group.events)

    def record(self, row: Event | EventGroup) -> Event:
        if isinstance(row, EventGroup):
            return row.summary(self.account_of(row))
        return row

    def account_of(self, row: Event | EventGroup | None) -> CachedIncident | None:
        """Return the account of the incident that a row belongs to, if there is one."""
        group = row if isinstance(row, EventGroup) else self._group_of.get(id(row))
        if group is None or group.incident is None:
            return None
        return self._bridge.account.of(group.incident)

    def _follow_account(self) -> None:
        """Update the rows of groups. An account also changes without new events, for example when a log was read."""
        revision = self._bridge.account.revision()
        if revision != self._account_revision and self._groups:
            self._account_revision = revision
            self.notify_all()

    def cell(self, index: Index) -> Cell | None:
        """Return a cell. A group has an arrow, and its events are indented."""
        cell = super().cell(index)
        row = self.row_at(index)
        if cell is None or index.column() != _EVENT_COLUMN or self.is_filtered:
            return cell
        if isinstance(row, EventGroup):
            arrow = "chevron-down" if row.is_open else "chevron-right"
            return cell._replace(icon=icon(arrow, LEVEL_ICONS[row.level][1]))
        group = self._group_of.get(id(row))
        if group is None or not group.is_open:
            return cell
        vm = None if row.vm is None else self._bridge.cluster.vms.get(row.vm)
        if group.cause and vm is not None and row.code in _SHORT_MESSAGES:
            return cell._replace(text=tr(_SHORT_MESSAGES[row.code], name=vm.name), is_indented=True)
        return cell._replace(is_indented=True)

    def set_open(self, group: EventGroup, is_open: bool) -> None:
        """Show or hide the events of a group. The rows above them stay where they are."""
        if group.is_open is is_open or self.row_of(id(group)) is None:
            return
        group.is_open = is_open
        if self._held is not None:
            held = [row for row in self._held if self._group_of.get(id(row)) is not group]
            index = held.index(group) + 1
            held[index:index] = reversed(group.events) if is_open else ()
            self._held = held
        self.rearrange()

    def _group(self, events: Iterable[Event]) -> list[EventGroup]:
        """Put events into their groups, and return those of the groups that are rows."""
        of_event = self._bridge.incidents.of_event
        grown = {}
        for event in events:
            incident = of_event.get(event.serial)
            if incident is None and event.vm is None:
                continue
            key = incident or (event.code, event.time_ns)
            group = self._groups.get(key)
            if group is None:
                group = self._groups[key] = EventGroup(incident)
            group.add(event)
            self._group_of[id(event)] = grown[key] = group
        return [group for group in grown.values() if group.is_row]

    def _regroup(self, events: Iterable[Event]) -> None:
        self._groups = {}
        self._group_of = {}
        self._group(events)

    def latest(self, count: int) -> tuple[Event, ...]:
        """Return the latest events, oldest first, regardless of the filter."""
        return tuple(self.known.values())[-count:]

    def add(self, events: Iterable[Event]) -> None:
        """Add new events."""
        new = tuple(events)
        groups = self._group(new)
        if self.is_filtered or not groups:
            self.add_on_top(new)
        elif all(not group.is_open and self.row_of(id(group)) is not None for group in groups):
            # The usual case while an outage goes on: only the count of its row changes.
            self.known.update(self._by_key(new))
            self.add_on_top([event for event in new if self._group_of.get(id(event)) not in groups])
            self.notify_all()
        else:
            self.known.update(self._by_key(new))
            self.note_new(len(new))
            self.rearrange()
            self.notify_all()
        surplus = len(self.known) - KEPT
        # Events that are being read must not vanish: while the list is in use, more of them are kept.
        if surplus > (KEPT if self.is_held else KEPT // 10):
            for key in tuple(islice(self.known, surplus)):
                del self.known[key]
            self._regroup(self.known.values())
            self.reset()

    def narrow(self, level: Level, text: str, about: tuple[Ref, ...] | None = None) -> None:
        """Show only events of a minimum level that contain the text, or have it as their number.

        The text is also searched in their explanations. `about` limits them to these objects.
        """
        self._level = level
        self._filter = text.strip().casefold()
        self._codes = _explained_with(self._filter)
        self._about = None if about is None else tuple(map(self._with_name, about))
        self.reset()

    def _with_name(self, ref: Ref) -> tuple[Ref, str]:
        return ref, ref_name(self._bridge.cluster, ref)

    @property
    def is_filtered(self) -> bool:
        return bool(self._filter) or self._level is not Level.INFORMATION or self._about is not None

    def passes(self, row: Event) -> bool:
        if row.level < self._level:
            return False
        if self._about is not None and not any(is_about(row, *selected) for selected in self._about):
            return False
        return self._filter in row.message.casefold() or self._filter == number_of(row) or row.code in self._codes

    def _on_world_replaced(self) -> None:
        """Show the log as it was at another moment. An incident that reaches into it is shown from its beginning."""
        last = self._bridge.opening_events
        of_event = self._bridge.incidents.of_event
        present = {of_event[event.serial] for event in last if event.serial in of_event}
        events = (*(event for event in self._bridge.earlier_events if of_event.get(event.serial) in present), *last)
        self._regroup(events)
        self.show_rows(events)
