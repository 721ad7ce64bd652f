"""The event log with its filters and export, and an explanation of the selected event."""

from functools import partial

from PySide6.QtCore import QEvent, QModelIndex, QObject, QPoint, Qt, Signal
from PySide6.QtGui import QGuiApplication, QKeyEvent, QResizeEvent
from PySide6.QtWidgets import (
    QComboBox,
    QFormLayout,
    QFrame,
    QLabel,
    QScrollArea,
    QSizePolicy,
    QWidget,
)

from hvgui.cluster.records.events import Event, Level, help_for
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.csv_files import escape_lines
from hvgui.gui.features.history.event_model import LEVEL_ICONS, LEVELS, EventGroup, EventModel, number_of, object_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import escape_mnemonic, shortened
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.newest_first import ListTools
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import (
    Label,
    enable_unless,
    hbox,
    popup_menu,
    push_button,
    selectable,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.file_dialogs import Fields, ask_new_file, save_at, writing
from hvgui.gui.widgets.icon_widgets import IconButton, ToneIcon, tool_button
from hvgui.requests.core.request import node_name, vm_name

_EXPANDS_BY_KEY: dict[int, bool | None] = {
    Qt.Key.Key_Right: True,
    Qt.Key.Key_Left: False,
    Qt.Key.Key_Return: None,
    Qt.Key.Key_Enter: None,
}
"""Whether a key expands or collapses a group. None means that it toggles."""

DETAILS_WIDTH = 480
_MIN_LOG_WIDTH = 320
_REST_OF_WINDOW = 540
"""The height that the window needs for everything but the explanation's text."""
_LEVELS = {Level.INFORMATION: "All levels", Level.WARNING: "Warnings and errors", Level.ERROR: "Errors"}
_MAX_BUTTON_NAME_LENGTH = 18

EVENT_FIELDS: Fields = {
    "time_seconds": lambda _, event: f"{in_seconds(event.time_ns):.6f}",
    "level": lambda _, event: LEVELS[event.level],
    "number": lambda _, event: number_of(event),
    "code": lambda _, event: event.code,
    "message": lambda _, event: event.message,
    "vm": lambda cluster, event: "" if event.vm is None else vm_name(cluster, event.vm),
    "node": lambda cluster, event: "" if event.node is None else node_name(cluster, event.node),
    "task": lambda _, event: "" if event.task is None else str(event.task),
}
"""Takes a cluster and an event. Times are on the lab's clock."""


class EventArea(QWidget):
    """The event log, and beside it the explanation of the selected event."""

    time_wanted = Signal(object)
    """See EventDetailsPanel.time_wanted."""
    task_wanted = Signal(object)
    """See EventDetailsPanel.task_wanted."""
    room_wanted = Signal()
    """Emitted when an event is selected whose explanation doesn't fit beside the log."""

    def __init__(
        self,
        bridge: Bridge,
        parent: QWidget | None = None,
        model: EventModel | None = None,
        view_type: type[TableView] = TableView,
    ) -> None:
        """`model`: an existing one, which has collected the events from before the area was built."""
        super().__init__(parent)
        self.setObjectName("events")
        self.pane = EventPane(bridge, self, model, view_type)
        self._bridge = bridge
        self._details: EventDetailsPanel | None = None
        self.setFocusProxy(self.pane.view)
        self._row = hbox((self.pane, 1), margins=0, spacing=0)
        self.setLayout(self._row)
        # Not the current row: the first row becomes current as soon as the log gets the focus.
        self.pane.view.selectionModel().selectionChanged.connect(self._on_selection_changed)
        self.pane.view.clicked.connect(self._show)

    @property
    def details(self) -> EventDetailsPanel:
        """The explanation. It is built when it is first needed."""
        if self._details is None:
            details = self._details = EventDetailsPanel(self._bridge, self)
            details.hide()
            self._row.addWidget(details)
            details.closed.connect(self.close_details)
            details.time_wanted.connect(self.time_wanted)
            details.task_wanted.connect(self.task_wanted)
            details.object_wanted.connect(self.pane.opened)
        return self._details

    @property
    def _has_details_open(self) -> bool:
        return self._details is not None and not self._details.isHidden()

    def dress(self) -> None:
        """Draw icons in the scheme's colors."""
        if self._details is not None:
            self._details.dress()

    def close_details(self) -> None:
        """Close the explanation."""
        self.details.hide()
        self.pane.show()
        self.pane.view.setFocus()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show log and explanation side by side, or only the explanation if there isn't enough room."""
        super().resizeEvent(event)
        self._share_width()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Close the explanation with Escape."""
        if event.key() == Qt.Key.Key_Escape and self._has_details_open:
            self.close_details()
        else:
            super().keyPressEvent(event)

    def _on_selection_changed(self) -> None:
        """Follow the arrow keys without hiding the log."""
        selection = self.pane.view.selectionModel()
        index = self.pane.view.currentIndex()
        if selection.isSelected(index) and not self._has_room_for_both:
            self.room_wanted.emit()
        if selection.isSelected(index) and (self._has_details_open or self._has_room_for_both):
            self._show(index)

    @property
    def _has_room_for_both(self) -> bool:
        return self.width() >= DETAILS_WIDTH + max(_MIN_LOG_WIDTH, self.pane.minimumSizeHint().width())

    def _show(self, index: QModelIndex) -> None:
        row = self.pane.model.row_at(index)
        is_group = isinstance(row, EventGroup)
        # A click on a group opens it, so the explanation must not take the place of the log.
        if row is not None and (self._has_room_for_both or not is_group):
            self.details.show_event(row.first if is_group else row)
            self.details.show()
            self._share_width()

    def _share_width(self) -> None:
        if not self._has_details_open:
            return
        fits = self._has_room_for_both
        self.details.setMinimumWidth(DETAILS_WIDTH if fits else 0)
        self.details.setMaximumWidth(DETAILS_WIDTH if fits else self.maximumWidth())
        self.pane.setVisible(fits)
        if not fits:
            self.details.go_to.setFocus()


class EventPane(QWidget):
    """A row of filters over the log."""

    opened = Signal(object)
    """Emitted with the object of an event that the user wants to see."""
    message_wanted = Signal(str, object)
    """Emitted with a message for the window and its tone."""

    def __init__(
        self,
        bridge: Bridge,
        parent: QWidget | None = None,
        model: EventModel | None = None,
        view_type: type[TableView] = TableView,
    ) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._chosen: tuple[Ref, ...] = ()
        self.model = EventModel(bridge, self) if model is None else model
        self.view = view_type(self.model, self)
        self.tools = ListTools(self.view, self.model, tr("Filter events"), "events")
        """Shown above the log unless it is placed elsewhere."""
        self._level = with_name(QComboBox(), "event level", tr("Event level"))
        self._only_selected = IconButton("filter", "event chosen")
        self._only_selected.describe(tr("Show only events about the selected objects"))
        self._only_selected.toggled.connect(self._filter)
        self._export = tool_button("download", tr("Export as CSV..."), "event export", self.ask_export)
        self._lay_out()
        self._level.currentIndexChanged.connect(self._filter)
        self.tools.search.textChanged.connect(self._filter)
        self.view.opened.connect(self._open)
        # Not `clicked`: the explanation opens on the press, and moves the cell away from under the pointer.
        self.view.pressed.connect(self._toggle)
        self.view.installEventFilter(self)
        self.view.menu_wanted.connect(self._show_menu)

    def show_chosen(self, refs: tuple[Ref, ...]) -> None:
        """Set the current selection. If the button is pressed, only events about it are shown."""
        if refs == self._chosen:
            return
        self._chosen = refs
        if self._only_selected.isChecked():
            self._filter()

    def ask_export(self) -> None:
        """Ask for a file and write the visible events."""
        kinds = (tr("Tables (*.csv)"),)
        file = tr("events.csv")
        ask_new_file(self, tr("Export events"), kinds, self.export_to, name="export events", proposed=file)

    def export_to(self, path: str) -> None:
        """Write the visible events, oldest first, and report the result."""
        cluster = self._bridge.cluster
        write = writing(EVENT_FIELDS, cluster, self.model.events[::-1], privacy_of_cluster(cluster))
        save_at(path, write, self.message_wanted.emit)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Open and close a group with Enter and the arrow keys, as in a tree."""
        if isinstance(event, QKeyEvent) and event.type() is QEvent.Type.KeyPress:
            row = self.model.row_at(self.view.currentIndex())
            if isinstance(row, EventGroup) and event.key() in _EXPANDS_BY_KEY:
                opens = _EXPANDS_BY_KEY[event.key()]
                self.model.set_open(row, not row.is_open if opens is None else opens)
                return True
        return super().eventFilter(watched, event)

    def _toggle(self, index: QModelIndex) -> None:
        row = self.model.row_at(index)
        if isinstance(row, EventGroup) and QGuiApplication.mouseButtons() != Qt.MouseButton.RightButton:
            self.model.set_open(row, not row.is_open)

    def _show_menu(self, position: QPoint) -> None:
        """Show a menu with commands to copy, filter and export."""
        menu = popup_menu(self, "event menu")
        menu.addAction(self.view.copy_action)
        current = self.model.row_at(self.view.currentIndex())
        happened = menu.addAction(tr("What happened"))
        if (incident := self.model.account_of(current)) is not None:
            happened.triggered.connect(partial(self._show_incident, incident.account.key))
        else:
            enable_unless(happened, tr("This row isn't part of an incident."))
        if isinstance(current, Event) and current.number:
            menu.addAction(tr("Show only events {number}", number=number_of(current)), self._only_this_number)
        else:
            enable_unless(menu.addAction(tr("Show only events with this ID")), tr("This row has no event ID."))
        menu.addAction(tr("Export as CSV..."), self.ask_export)
        menu.popup(position)

    def _show_incident(self, key: str, _checked: bool = False) -> None:
        self._bridge.incident_wanted.emit(key)

    def _only_this_number(self) -> None:
        self.tools.search.setText(number_of(self.model.row_at(self.view.currentIndex())))

    def _lay_out(self) -> None:
        for level, title in _LEVELS.items():
            self._level.addItem(tr(title), int(level))
        self.tools.search.setToolTip(tr("Text of an event or its explanation, or an event number"))
        self._only_selected.setCheckable(True)
        for button in (self._only_selected, self._export):
            button.setAutoRaise(True)
        keep_space(self._level, self._only_selected, self._export)
        self.tools.row.insertWidget(1, self._only_selected)
        self.tools.row.insertWidget(2, self._level)
        self.tools.row.addWidget(self._export)
        bar = hbox(spring(), self.tools, margins=(8, 0, 8, 0))
        self.setLayout(vbox(bar, self.view, margins=0, spacing=0))

    def _filter(self) -> None:
        about = self._chosen if self._only_selected.isChecked() else None
        self.model.narrow(Level(self._level.currentData()), self.tools.search.text(), about)

    def _open(self, row: Event | EventGroup) -> None:
        ref = object_of(self._bridge.cluster, row) if isinstance(row, Event) else None
        if ref is not None:
            self.opened.emit(ref)


class EventDetailsPanel(QFrame):
    """Explains one event: its cause and what to do, with buttons that lead to its moment, object and task."""

    closed = Signal()
    """Emitted when the user closes the explanation."""
    object_wanted = Signal(object)
    """Emitted with the object of the event."""
    time_wanted = Signal(object)
    """Emitted with the time of the event in ns."""
    task_wanted = Signal(object)
    """Emitted with the task to which the event belongs."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("event details")
        self.setProperty("role", "aside")
        self._bridge = bridge
        self._event: Event | None = None
        self._icon = ToneIcon(self, pixels=16)
        self._title = _selectable_label(self, "event title", "strong")
        self._close = tool_button("x", tr("Close (Esc)"), "close event", self.closed.emit)
        self._close.setAccessibleName(tr("Close"))
        self._close.setAutoRaise(True)
        self._message = _selectable_label(self, "event message")
        self._cause = _selectable_label(self, "event cause")
        self._action = _selectable_label(self, "event action")
        self._log = _selectable_label(self, "event log")
        self.show_task = push_button(tr("Show task"), "show task", self._ask_task, self)
        self._form = QFormLayout(horizontalSpacing=12, verticalSpacing=6)
        for caption, value in (
            ("Cause", self._cause),
            ("What to do", self._action),
            ("Log", self._log),
            ("Part of task", self.show_task),
        ):
            self._form.addRow(Label(tr(caption), self, tone=Ink.MUTED), value)
        self.go_to = push_button("", "go to event", self._ask_time, self)
        self.show_object = push_button("", "show event object", self._ask_object, self)
        self.copy = push_button(tr("Copy"), "copy event", self._copy_text, self)
        self._lay_out()
        self.dress()

    @property
    def text(self) -> str:
        """Return all text in the pane."""
        lines = [self._title.text(), self._message.text()]
        for value in (self._cause, self._action, self._log):
            caption = self._form.labelForField(value)
            if isinstance(caption, QLabel) and self._form.isRowVisible(value):
                lines.append(f"{caption.text()}: {value.text()}")
        return "\n".join(lines)

    def show_event(self, event: Event) -> None:
        """Explain an event."""
        self._event = event
        explained = help_for(event.code)
        clock = clock_text(event.time_ns)
        where = f"({clock})"
        if event.number:
            where = tr("(Event {number}, {clock})", number=event.number, clock=clock)
        self._title.setText(tr(explained.title))
        self._message.setText(f"{event.message} {where}")
        for label, text in (
            (self._cause, explained.cause),
            (self._action, explained.action),
            (self._log, event.log if event.number else ""),
        ):
            label.setText(tr(text))
            self._form.setRowVisible(label, bool(text))
        self._form.setRowVisible(self.show_task, event.task is not None)
        drawing, tone = LEVEL_ICONS[event.level]
        self._icon.show_tone(tone, drawing)
        self.go_to.setText(tr("Go to {clock}", clock=clock.rpartition(".")[0]))
        about = object_of(self._bridge.cluster, event)
        self.show_object.setVisible(about is not None)
        if about is not None:
            name = ref_name(self._bridge.cluster, about)
            self.show_object.setText(tr("Show {name}", name=escape_mnemonic(shortened(name, _MAX_BUTTON_NAME_LENGTH))))
            self.show_object.setToolTip(name)
        self.setAccessibleName(self._title.text())
        self._fit_height()

    def _fit_height(self) -> None:
        """Make the pane tall enough for the whole text. It only scrolls in a small window."""
        content = self._scroll.widget()
        needed = 0 if content is None else content.heightForWidth(DETAILS_WIDTH - 24)
        self._scroll.setMinimumHeight(max(0, min(needed + 2, self.window().height() - _REST_OF_WINDOW)))

    def dress(self) -> None:
        """Draw icons in the scheme's colors."""
        for button, drawing in (
            (self.go_to, "history"),
            (self.show_object, "search"),
            (self.copy, "copy"),
            (self.show_task, "list-check"),
        ):
            button.setIcon(icon(drawing))

    def _ask_time(self) -> None:
        if self._event is not None:
            self.time_wanted.emit(self._event.time_ns)

    def _ask_object(self) -> None:
        if self._event is not None and (about := object_of(self._bridge.cluster, self._event)) is not None:
            self.object_wanted.emit(about)

    def _ask_task(self) -> None:
        if self._event is not None and self._event.task is not None:
            self.task_wanted.emit(Ref(Kind.TASK, self._event.task))

    def _copy_text(self) -> None:
        QGuiApplication.clipboard().setText(escape_lines(self.text))

    def _lay_out(self) -> None:
        top = hbox(self._icon, (self._title, 1), self._close, spacing=8)
        content = QWidget(self)
        content.setLayout(vbox(self._message, self._form, spring(), margins=(0, 0, 8, 0), spacing=8))
        self._scroll = QScrollArea(self, widgetResizable=True)
        self._scroll.setWidget(content)
        content.setAutoFillBackground(False)  # let the pane's own background show
        self._scroll.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        bottom = hbox(self.go_to, self.show_object, self.copy, spring(), spacing=8)
        self.setLayout(vbox(top, (self._scroll, 1), bottom, margins=(12, 8, 12, 8), spacing=8))


def _selectable_label(parent: QWidget, name: str, role: str = "") -> QLabel:
    label = selectable(Label(parent=parent, name=name, role=role))
    label.setWordWrap(True)
    label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
    return label
