"""The event log with filters by level, number, text and object, and commands to copy and export."""

from __future__ import annotations

from PySide6.QtCore import QEvent, QModelIndex, QObject, QPoint, Qt, Signal
from PySide6.QtGui import QGuiApplication, QKeyEvent
from PySide6.QtWidgets import QComboBox, QMenu, QToolButton, QVBoxLayout, QWidget

from hvgui.cluster.events import Event, Level
from hvgui.gui.events.event_file import EVENT_FIELDS
from hvgui.gui.events.event_model import EventGroup, EventModel, number_of, object_of
from hvgui.gui.kit.boxes import hbox
from hvgui.gui.kit.file_dialogs import ask_new_file
from hvgui.gui.kit.saving import save_at, writing
from hvgui.gui.look.icons import icon
from hvgui.gui.look.keys import keep_space
from hvgui.gui.look.translate import tr
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Ref
from hvgui.gui.tables.newest_first import ListTools
from hvgui.gui.tables.table_view import TableView

_OPENS: dict[int, bool | None] = {
    Qt.Key.Key_Right: True,
    Qt.Key.Key_Left: False,
    Qt.Key.Key_Return: None,
    Qt.Key.Key_Enter: None,
}
"""Whether a key expands or collapses a group. None means that it toggles."""


class EventPane(QWidget):
    """A row of filters over the log."""

    opened = Signal(object)
    """Emitted with the object of an event that the user wants to see."""
    said = Signal(str, str)
    """Emitted with a message for the window and its tone."""

    def __init__(self, bridge: Bridge, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._chosen: tuple[Ref, ...] = ()
        self.model = EventModel(bridge, self)
        self.view = TableView(self.model, self)
        self.tools = ListTools(self.view, self.model, tr("Filter events"), "events")
        """Shown above the log unless it is placed elsewhere."""
        self._level = QComboBox()
        self._about, self._export = QToolButton(), QToolButton()
        self._lay_out()
        self._level.currentIndexChanged.connect(self._filter)
        self.tools.search.textChanged.connect(self._filter)
        self._about.toggled.connect(self._filter)
        self._export.clicked.connect(self.ask_export)
        self.view.opened.connect(self._open)
        # Not `clicked`: the explanation opens on the press, and moves the cell away from under the pointer.
        self.view.pressed.connect(self._toggle)
        self.view.installEventFilter(self)
        self.view.menu_wanted.connect(self._show_menu)

    def dress(self) -> None:
        """Draw icons in the scheme's colors."""
        self._export.setIcon(icon("download"))
        self._about.setIcon(icon("filter"))

    def show_chosen(self, refs: tuple[Ref, ...]) -> None:
        """Set the current selection. If the button is pressed, only events about it are shown."""
        if refs == self._chosen:
            return
        self._chosen = refs
        if self._about.isChecked():
            self._filter()

    def ask_export(self) -> None:
        """Ask for a file and write the visible events."""
        kinds, file = (tr("Tables (*.csv)"),), tr("events.csv")
        ask_new_file(self, tr("Export events"), kinds, self.export_to, name="export events", proposed=file)

    def export_to(self, path: str) -> None:
        """Write the visible events, oldest first, and report the result."""
        save_at(path, writing(EVENT_FIELDS, self._bridge.cluster, self.model.events[::-1]), self.said.emit)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Open and close a group with Enter and the arrow keys, as in a tree."""
        if isinstance(event, QKeyEvent) and event.type() is QEvent.Type.KeyPress:
            row = self.model.row_at(self.view.currentIndex())
            if isinstance(row, EventGroup) and event.key() in _OPENS:
                opens = _OPENS[event.key()]
                self.model.set_open(row, not row.is_open if opens is None else opens)
                return True
        return super().eventFilter(watched, event)

    def _toggle(self, index: QModelIndex) -> None:
        row = self.model.row_at(index)
        if isinstance(row, EventGroup) and QGuiApplication.mouseButtons() != Qt.MouseButton.RightButton:
            self.model.set_open(row, not row.is_open)

    def _show_menu(self, place: QPoint) -> None:
        """Show a menu with commands to copy, filter and export."""
        menu = QMenu(self)
        menu.setObjectName("event menu")
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        menu.addAction(self.view.copy_action)
        current = self.model.row_at(self.view.currentIndex())
        if isinstance(current, Event) and current.number:
            only = menu.addAction(tr("Show only events {number}", number=number_of(current)))
            only.triggered.connect(self._only_this_number)
        menu.addAction(tr("Export as CSV...")).triggered.connect(self.ask_export)
        menu.popup(place)

    def _only_this_number(self) -> None:
        self.tools.search.setText(number_of(self.model.row_at(self.view.currentIndex())))

    def _lay_out(self) -> None:
        for level, words in (
            (Level.INFORMATION, tr("All levels")),
            (Level.WARNING, tr("Warnings and errors")),
            (Level.ERROR, tr("Errors")),
        ):
            self._level.addItem(words, int(level))
        self._level.setObjectName("event level")
        self._level.setAccessibleName(tr("Event level"))
        self.tools.search.setToolTip(tr("Text of an event or its explanation, or an event number"))
        self._about.setObjectName("event chosen")
        self._about.setCheckable(True)
        self._export.setObjectName("event export")
        for button, words in (
            (self._about, tr("Show only events about the selected objects")),
            (self._export, tr("Export as CSV...")),
        ):
            button.setToolTip(words)
            button.setAccessibleName(words)
            button.setAutoRaise(True)
        self.dress()
        keep_space(self._level, self._about, self._export)
        for place, widget in enumerate((self._about, self._level)):
            self.tools.row.insertWidget(1 + place, widget)
        self.tools.row.addWidget(self._export)
        bar = hbox(self.tools, margins=(8, 0, 8, 0))
        bar.insertStretch(0, 1)
        column = QVBoxLayout(self)
        column.setContentsMargins(0, 0, 0, 0)
        column.setSpacing(0)
        column.addLayout(bar)
        column.addWidget(self.view)

    def _filter(self) -> None:
        about = self._chosen if self._about.isChecked() else None
        self.model.narrow(Level(self._level.currentData()), self.tools.search.text(), about)

    def _open(self, row: Event | EventGroup) -> None:
        ref = object_of(self._bridge.cluster, row) if isinstance(row, Event) else None
        if ref is not None:
            self.opened.emit(ref)
