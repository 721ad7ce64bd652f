"""The table of Windows' events. A row's texts are only built when it's painted, searched or exported."""

from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter
from typing import NamedTuple

from PySide6.QtCore import QObject

from hvgui.cluster.results.evidence_text import LOG_NAMES
from hvgui.cluster.results.logged_events import LoggedEvent, WindowsLevel
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.gui.features.history.incidents.moments import clock_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.cells import Cell
from hvgui.gui.tables.newest_first import NewestFirst
from hvgui.gui.tables.table_model import Column, Index, Number, TableKind
from hvgui.gui.widgets.file_dialogs import Fields
from hvgui.lab.incidents.from_logs.wording import event_sentence

_EVENTS_PER_STEP = 200
_MAX_CACHED_ROWS = 500
_MAX_CELL_CHARACTERS = 150
_ICONS: dict[WindowsLevel, Drawing] = {
    WindowsLevel.INFORMATION: ("info-circle", Ink.ACCENT),
    WindowsLevel.UNKNOWN: ("help", Rating.UNKNOWN),
    WindowsLevel.WARNING: ("alert-triangle", Rating.WARNING),
    WindowsLevel.ERROR: ("circle-x", Rating.BAD),
    WindowsLevel.CRITICAL: ("circle-x", Rating.BAD),
}
_SUBJECTS = {Kind.VM: attrgetter("vms"), Kind.NODE: attrgetter("nodes"), Kind.VOLUME: attrgetter("volumes")}


def fields_text(event: LoggedEvent) -> str:
    """Return all fields in one line."""
    return " ".join(" | ".join(event.fields).split())


def message_text(event: LoggedEvent) -> str:
    """Return Windows' own message in one line."""
    return " ".join(event.message.split())


WINDOWS_EVENT_TABLE = TableKind(
    id="windows events",
    rows="Windows' events",
    columns=(
        Column("time", "Time", lambda clock, event: clock.day_and_second(event.time_ns), 16),
        Column("level", "Level", lambda _, event: tr(event.level.label), 17, icon=lambda _, event: _ICONS[event.level]),
        Column("node", "Node", lambda _, event: event.node, 12, is_name=True),
        Number("id", "ID", lambda _, event: event.number, 7),
        Column("event", "Event", lambda _, event: event_sentence(event), 50, takes_rest=True),
        Column("fields", "Fields", lambda _, event: fields_text(event)[:_MAX_CELL_CHARACTERS], 30, min_width=14),
        Column("log", "Log", lambda _, event: LOG_NAMES[event.log], 18, shown=False),
    ),
    sorted_by=None,
    can_sort=False,
    empty="No such events were read.",
    unmatched="No events match the filter.",
    key=attrgetter("time_ns", "node", "number", "record_id"),
)
EXPORTED_FIELDS: Fields = {
    "time": lambda clock, event: clock.iso(event.time_ns),
    "level": lambda _, event: event.level.label,
    "node": lambda _, event: event.node,
    "log": lambda _, event: event.log.value,
    "provider": lambda _, event: str(event.provider),
    "id": lambda _, event: str(event.number),
    "event": lambda _, event: event_sentence(event),
    "fields": lambda _, event: fields_text(event),
    "message": lambda _, event: message_text(event),
}


class WindowsEventFilter(NamedTuple):
    """Which events are listed."""

    least_level: WindowsLevel = WindowsLevel.INFORMATION
    text: str = ""
    """An ID, or a part of the node, the sentence, the fields or the message. In lower case."""
    subject: Ref | None = None
    """A VM, a node or a volume. None: any."""

    def matching(self, events: Sequence[LoggedEvent], matches: list[LoggedEvent]) -> Iterator[None]:
        """Add the events that pass to `matches`, the newest first, in short steps."""
        # Most events repeat others, and wording them takes the longest.
        has_text: dict[tuple[object, ...], bool] = {}
        for end in range(len(events), 0, -_EVENTS_PER_STEP):
            batch = self._of_level_and_subject(events[max(0, end - _EVENTS_PER_STEP) : end])
            for event in reversed(batch):
                content = (event.node, event.provider, event.number, event.fields, event.message)
                if self.text and content not in has_text:
                    has_text[content] = self._has_text(event)
                if not self.text or has_text[content]:
                    matches.append(event)
            yield

    def _of_level_and_subject(self, events: Sequence[LoggedEvent]) -> list[LoggedEvent]:
        passing = [event for event in events if event.level >= self.least_level]
        if self.subject is None:
            return passing
        ids_in = _SUBJECTS[self.subject.kind]
        return [event for event in passing if self.subject.number in ids_in(event.subjects)]

    def _has_text(self, event: LoggedEvent) -> bool:
        if self.text == str(event.number):
            return True
        texts = (event.node, event_sentence(event), fields_text(event), message_text(event))
        return self.text in "\n".join(texts).casefold()


class WindowsEventModel(NewestFirst):
    """The model, which gets rows that are already filtered: filtering 100,000 of them has to be done in slices."""

    def __init__(self, view: ClusterView, parent: QObject) -> None:
        super().__init__(WINDOWS_EVENT_TABLE, clock_of(view), parent)
        self._view = view
        self._cells: dict[int, tuple[Cell, ...]] = {}
        """Of the rows that were painted last, by the identity of their events."""
        self._matches: list[LoggedEvent] = []
        self._used_filter = WindowsEventFilter()

    def newest(self) -> Iterable[LoggedEvent]:
        return self._matches

    @property
    def nothing(self) -> str:
        if self._used_filter.text or self._used_filter.least_level is not WindowsLevel.INFORMATION:
            return tr(self.kind.unmatched)
        return self.empty

    def cell(self, index: Index) -> Cell | None:
        """Return a cell. Scrolling paints all rows again, so the cells of a row are built together and cached."""
        event = self.row_at(index)
        if event is None:
            return None
        cells = self._cells.get(id(event))
        if cells is None:
            if len(self._cells) > _MAX_CACHED_ROWS:
                self.forget_cells()
            cells = self._cells[id(event)] = tuple([self._cell(column, event) for column in self.columns])
        return cells[index.column()]

    def _cell(self, column: Column, event: LoggedEvent) -> Cell:
        text = str(column.value(self.world, event))
        if column.icon is None:
            return Cell(text, None, column.numeric, is_name=column.is_name)
        return Cell(text, icon(*_ICONS[event.level]))

    def forget_cells(self) -> None:
        """Clear the cached cells, for example because the color scheme has changed."""
        self._cells.clear()

    def rearrange(self) -> None:
        self.forget_cells()  # An event that is gone may have left its identity to a new one.
        super().rearrange()

    def show_matches(self, matches: list[LoggedEvent], used_filter: WindowsEventFilter) -> None:
        """Show the result of a filter. If the logs have only grown, the selection and the position stay."""
        new_count = len(matches) - len(self._matches)
        has_grown = used_filter == self._used_filter and bool(self._matches) and new_count >= 0
        self.world = clock_of(self._view)
        self.forget_cells()
        self._matches = matches
        self._used_filter = used_filter
        if not has_grown:
            self.reset()
        elif self.is_held:
            self.note_new(new_count)
        else:
            self.rearrange()
