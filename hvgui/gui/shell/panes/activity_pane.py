"""Tasks and events below the details, with a count of the warnings and errors that weren't seen yet."""

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QObject, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QSplitter, QTabBar, QWidget

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.history.event_log import EventArea
from hvgui.gui.features.history.event_model import KEPT
from hvgui.gui.features.history.task_list import TaskModel, TaskView
from hvgui.gui.shell.panes.job_chips import JobChips
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.settings import remember, remembered_text
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import hbox, spring, vbox, with_name
from hvgui.gui.widgets.icon_widgets import IconButton

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.cluster_view import ClusterView
    from hvgui.lab.messages.frames import Opening

_NO_MAXIMUM = 16_777_215
"""Qt's QWIDGETSIZE_MAX."""
_SIDE_BY_SIDE = 1_100
"""Minimum width of the pane to show both, in a window of about 1600 pixels."""
_SHARE_OF_TASKS = 0.6
"""The task list's share of the width. It leaves the event log room for more columns."""


class ActivityColumn(QWidget):
    """One of the two lists, below its tabs."""

    view: QWidget
    tools: QWidget

    def __init__(self, name: str, parent: QWidget) -> None:
        super().__init__(parent)
        self.name = name
        self.tabs = with_name(QTabBar(self, drawBase=False, expanding=False), f"{name} tabs")
        self.row = hbox(self.tabs, spring(0), margins=(8, 0, 8, 0), spacing=8)
        self._column = vbox(self.row, margins=0, spacing=0)
        self.setLayout(self._column)

    def hold(self, view: QWidget, tools: QWidget) -> None:
        """Show a list. It's created inside the column, because Qt would style all of it again after a move."""
        self.view = view
        self.tools = tools
        self.row.addWidget(tools)
        self._column.addWidget(view, 1)


class ActivityPane(QWidget):
    """The lists of tasks and events. Until the user opens it, it's only a bar with their tabs and the running jobs."""

    closed = Signal(bool)
    """Whether the pane is collapsed to its tabs."""

    def __init__(self, task_model: TaskModel, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("activity")
        self._titles = [tr("Tasks"), tr("Events")]
        self._split = with_name(QSplitter(self, childrenCollapsible=False), "tasks and events")
        self.setLayout(vbox(self._split, margins=0))
        for_tasks = ActivityColumn("tasks", self._split)
        for_events = ActivityColumn("events", self._split)
        self._columns = (for_tasks, for_events)
        self.tasks = TaskView(task_model, for_tasks)
        self.event_area = EventArea(view.bridge, for_events)
        for_tasks.hold(self.tasks, self.tasks.tools)
        for_events.hold(self.event_area, self.event_area.pane.tools)
        self.event_area.room_wanted.connect(self._widen_events)
        self.chips = JobChips(view, self)
        self.chips.list_wanted.connect(partial(self.open_at, "tasks"))
        self._fold = IconButton("chevron-up", "fold activity", self)
        self._fold.setAutoRaise(True)
        self._fold.clicked.connect(self.toggle)
        keep_space(self._fold)
        for column in self._columns:
            self._split.addWidget(column)
            column.tabs.tabBarClicked.connect(self._on_tab_clicked)
            column.tabs.currentChanged.connect(self._on_tab_changed)
        self._shown = 1 if remembered_text("activity/shown") == "events" else 0
        self._has_room_for_both = False
        self._is_folded = True
        self._arrange()

    @property
    def is_folded(self) -> bool:
        """Whether the pane is collapsed to its tabs."""
        return self._is_folded

    @property
    def _is_wide(self) -> bool:
        """Whether both lists are shown. The closed bar has its tabs together, which leaves the rest to the jobs."""
        return self._has_room_for_both and not self._is_folded

    def show_titles(self, tasks: str, events: str) -> None:
        """Set the titles with their counts."""
        if [tasks, events] != self._titles:
            self._titles = [tasks, events]
            for index, column in enumerate(self._columns):
                for tab in range(column.tabs.count()):
                    column.tabs.setTabText(tab, self._titles[index if self._is_wide else tab])

    def open_at(self, name: str) -> None:
        """Show and focus `tasks` or `events`."""
        self._shown = [column.name for column in self._columns].index(name)
        self._is_folded = False
        self._arrange()
        self.closed.emit(False)
        self._columns[self._shown].view.setFocus()

    def toggle(self) -> None:
        """Collapse or expand the pane."""
        self._is_folded = not self._is_folded
        self._arrange()
        self.closed.emit(self._is_folded)

    def present(self) -> tuple[QWidget, ...]:
        """Return the visible lists, or the first job in the closed bar."""
        if self._is_folded:
            return tuple(self.chips.chips[:1])
        return tuple(column.view for column in self._columns if not column.isHidden())

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show both lists or one of them."""
        super().resizeEvent(event)
        has_room = self.width() >= _SIDE_BY_SIDE * text_scale(self)
        if has_room is not self._has_room_for_both:
            self._has_room_for_both = has_room
            self._arrange()

    def _on_tab_clicked(self, tab: int) -> None:
        """Expand the pane when a tab is clicked."""
        if self._is_folded and tab >= 0:
            self._on_tab_changed(tab)
            self.toggle()

    def _on_tab_changed(self, tab: int) -> None:
        if not self._is_wide and tab >= 0 and tab != self._shown:
            self._shown = tab
            remember("activity/shown", self._columns[tab].name)
            self._arrange()

    def _widen_events(self) -> None:
        """Give the log and its explanation the larger share."""
        events_width = round(_SHARE_OF_TASKS * self.width())
        if self._is_wide and self.event_area.width() < events_width:
            self._split.setSizes([self.width() - events_width, events_width])

    def _arrange(self) -> None:
        were_both_shown = not any(column.isHidden() for column in self._columns)
        for index, column in enumerate(self._columns):
            tabs = column.tabs
            tabs.blockSignals(True)
            while tabs.count():
                tabs.removeTab(0)
            titles = [self._titles[index]] if self._is_wide else self._titles
            for title in titles:
                tabs.addTab(title)
            tabs.setCurrentIndex(0 if self._is_wide else index)
            tabs.blockSignals(False)
            # A hidden tab bar doesn't tell its layout about new tabs.
            tabs.ensurePolished()
            tabs.updateGeometry()
            column.view.setVisible(not self._is_folded)
            column.tools.setVisible(not self._is_folded)
            column.setVisible(self._is_wide or index == self._shown)
        last = self._columns[1 if self._is_wide else self._shown]
        last.row.insertWidget(1, self.chips, 1)
        last.row.addWidget(self._fold)
        self.chips.setVisible(self._is_folded)
        if self._is_wide and not were_both_shown:
            tasks_width = round(_SHARE_OF_TASKS * self.width())
            self._split.setSizes([tasks_width, self.width() - tasks_width])
        self._fold.describe(tr("Expand") if self._is_folded else tr("Collapse"))
        self._fold.show_icon("chevron-up" if self._is_folded else "chevron-down")
        policy = QSizePolicy.Policy.Fixed if self._is_folded else QSizePolicy.Policy.Preferred
        self.setSizePolicy(QSizePolicy.Policy.Preferred, policy)
        self.setMaximumHeight(self._columns[0].tabs.sizeHint().height() if self._is_folded else _NO_MAXIMUM)


class UnseenEvents(QObject):
    """Counts the warnings and errors since the event log was last visible.

    Events that were undone don't count, nor do those after the moment that is shown.
    """

    changed = Signal()
    """Emitted when the title has changed."""

    def __init__(self, bridge: Bridge, view: QWidget) -> None:
        super().__init__(view)
        self._view = view
        self._warnings = self._errors = 0
        self._unseen: list[Event] = []
        self._ahead: list[Event] = []
        """Unseen events after the moment that is shown. Redo or returning to the present brings them back."""
        bridge.events_arrived.connect(self._on_events)
        bridge.world_replaced.connect(self._on_world_replaced)
        view.installEventFilter(self)

    @property
    def gravest(self) -> tuple[str, Rating | None]:
        """Return `2 errors` with its color, or empty strings if there is nothing new."""
        if self._errors:
            return counted(self._errors, "{count} error", "{count} errors"), Rating.BAD
        if self._warnings:
            return counted(self._warnings, "{count} warning", "{count} warnings"), Rating.WARNING
        return "", None

    @property
    def title(self) -> str:
        """Return `Events (2 errors)`. Only the most serious level is counted."""
        count, _ = self.gravest
        return tr("Events ({what})", what=count) if count else tr("Events")

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Reset the count when the log becomes visible."""
        if event.type() is QEvent.Type.Show and (self._warnings or self._errors):
            self._warnings = self._errors = 0
            self._unseen = []
            self.changed.emit()
        return super().eventFilter(watched, event)

    def _on_events(self, events: tuple[Event, ...]) -> None:
        if any(event.serial > 0 for event in events):
            self._ahead = []
        if not self._view.isVisible():
            self._count([event for event in events if event.level is not Level.INFORMATION])

    def _on_world_replaced(self, opening: Opening) -> None:
        """Recount, because another branch has different events with the same serial numbers."""
        known = {event.serial: event for event in opening.events}
        oldest = min(known, default=0)
        events = (*self._unseen, *self._ahead)
        has_happened = [0 < event.serial < oldest or known.get(event.serial) == event for event in events]
        self._ahead = [event for event, happened in zip(events, has_happened, strict=True) if not happened]
        self._unseen = []
        self._warnings = 0
        self._errors = 0
        if not self._view.isVisible():
            self._count([event for event, happened in zip(events, has_happened, strict=True) if happened])
        self.changed.emit()

    def _count(self, events: list[Event]) -> None:
        if events:
            errors = sum(event.level is Level.ERROR for event in events)
            self._errors += errors
            self._warnings += len(events) - errors
            self._unseen += events
            del self._unseen[:-KEPT]
            self.changed.emit()
