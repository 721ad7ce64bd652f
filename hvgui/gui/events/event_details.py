"""Explains one event: what happened, the cause, what to do, and where to find more."""

from __future__ import annotations

from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import (
    QFormLayout,
    QFrame,
    QHBoxLayout,
    QLabel,
    QPushButton,
    QScrollArea,
    QSizePolicy,
    QToolButton,
    QVBoxLayout,
    QWidget,
)

from hvgui.cluster.event_help import help_for
from hvgui.cluster.events import Event, Level
from hvgui.cluster.units import format_clock
from hvgui.gui.events.event_model import object_of
from hvgui.gui.look.icons import icon, pixmap
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.translate import tr
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.wording import ref_name

WIDTH = 480
_REST_OF_WINDOW = 540
"""The height that the window needs for everything but the explanation's text."""
_ICONS = {
    Level.INFORMATION: ("info-circle", "accent"),
    Level.WARNING: ("alert-triangle", "warning"),
    Level.ERROR: ("circle-x", "bad"),
}


class EventDetails(QFrame):
    """Appears beside the log, or replaces it if there isn't enough room."""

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
        self._sign, self._title = QLabel(self), _text(self, "event title")
        self._title.setProperty("role", "strong")
        self._close = QToolButton(self)
        self._close.setObjectName("close event")
        self._close.setToolTip(tr("Close (Esc)"))
        self._close.setAccessibleName(tr("Close"))
        self._close.setAutoRaise(True)
        self._close.clicked.connect(self.closed)
        self._message = _text(self, "event message")
        self._cause, self._action, self._log = (
            _text(self, name) for name in ("event cause", "event action", "event log")
        )
        self._form = QFormLayout()
        self._form.setHorizontalSpacing(12)
        self._form.setVerticalSpacing(6)
        self.show_task = self._button("show task", "list-check")
        self.show_task.setText(tr("Show task"))
        self.show_task.clicked.connect(self._ask_task)
        for caption, value in (
            (tr("Cause"), self._cause),
            (tr("What to do"), self._action),
            (tr("Log"), self._log),
            (tr("Part of task"), self.show_task),
        ):
            name = QLabel(caption, self)
            name.setProperty("role", "muted")
            self._form.addRow(name, value)
        self.go_to = self._button("go to event", "history")
        self.go_to.clicked.connect(self._ask_time)
        self.show_object = self._button("show event object", "search")
        self.show_object.clicked.connect(self._ask_object)
        self.copy = self._button("copy event", "copy")
        self.copy.setText(tr("Copy"))
        self.copy.clicked.connect(self._copy_text)
        self._lay_out()
        self.dress()

    @property
    def text(self) -> str:
        """Return all text in the pane."""
        lines = [self._title.text(), self._message.text()]
        for row in range(self._form.rowCount()):
            caption, value = (self._form.itemAt(row, role) for role in _ROLES)
            if caption is not None and value is not None and self._form.isRowVisible(row):
                label, words = caption.widget(), value.widget()
                if isinstance(label, QLabel) and isinstance(words, QLabel):
                    lines.append(f"{label.text()}: {words.text()}")
        return "\n".join(lines)

    def show_event(self, event: Event) -> None:
        """Explain an event."""
        self._event = event
        explained = help_for(event.code)
        clock = format_clock(event.time_ns)
        where = tr("(Event {number}, {clock})", number=event.number, clock=clock) if event.number else f"({clock})"
        self._title.setText(tr(explained.title))
        self._message.setText(f"{event.message} {where}")
        for label, words in (
            (self._cause, explained.cause),
            (self._action, explained.action),
            (self._log, event.log if event.number else ""),
        ):
            label.setText(tr(words) if words else "")
            self._form.setRowVisible(label, bool(words))
        self._form.setRowVisible(self.show_task, event.task is not None)
        self._sign.setPixmap(pixmap(*_ICONS[event.level], 16))
        self.go_to.setText(tr("Go to {clock}", clock=clock.rpartition(".")[0]))
        about = object_of(self._bridge.cluster, event)
        self.show_object.setVisible(about is not None)
        if about is not None:
            name = ref_name(self._bridge.cluster, about)
            self.show_object.setText(tr("Show {name}", name=escape_mnemonic(_short(name))))
            self.show_object.setToolTip(name)
        self.setAccessibleName(self._title.text())
        self._ask_for_room()

    def _ask_for_room(self) -> None:
        """Make the pane tall enough for the whole text. It only scrolls in a small window."""
        words = self._scroll.widget()
        needed = 0 if words is None else words.heightForWidth(WIDTH - 24)
        self._scroll.setMinimumHeight(max(0, min(needed + 2, self.window().height() - _REST_OF_WINDOW)))

    def dress(self) -> None:
        """Draw icons in the scheme's colors."""
        self._close.setIcon(icon("x"))
        for button, drawing in (
            (self.go_to, "history"),
            (self.show_object, "search"),
            (self.copy, "copy"),
            (self.show_task, "list-check"),
        ):
            button.setIcon(icon(drawing))
        if self._event is not None:
            self._sign.setPixmap(pixmap(*_ICONS[self._event.level], 16))

    def _ask_time(self) -> None:
        if self._event is not None:
            self.time_wanted.emit(self._event.time_ns)

    def _ask_object(self) -> None:
        about = object_of(self._bridge.cluster, self._event) if self._event is not None else None
        if about is not None:
            self.object_wanted.emit(about)

    def _ask_task(self) -> None:
        if self._event is not None and self._event.task is not None:
            self.task_wanted.emit(Ref(Kind.TASK, self._event.task))

    def _copy_text(self) -> None:
        QGuiApplication.clipboard().setText(self.text)

    def _button(self, name: str, drawing: str) -> QPushButton:
        button = QPushButton(icon(drawing), "", self)
        button.setObjectName(name)
        return button

    def _lay_out(self) -> None:
        top = QHBoxLayout()
        top.setSpacing(8)
        top.addWidget(self._sign)
        top.addWidget(self._title, 1)
        top.addWidget(self._close)
        words = QWidget(self)
        inner = QVBoxLayout(words)
        inner.setContentsMargins(0, 0, 8, 0)
        inner.setSpacing(8)
        inner.addWidget(self._message)
        inner.addLayout(self._form)
        inner.addStretch(1)
        scroll = self._scroll = QScrollArea(self)
        scroll.setWidget(words)
        scroll.setWidgetResizable(True)
        words.setAutoFillBackground(False)  # let the pane's own background show
        scroll.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        bottom = QHBoxLayout()
        bottom.setSpacing(8)
        for button in (self.go_to, self.show_object, self.copy):
            bottom.addWidget(button)
        bottom.addStretch(1)
        column = QVBoxLayout(self)
        column.setContentsMargins(12, 8, 12, 8)
        column.setSpacing(8)
        column.addLayout(top)
        column.addWidget(scroll, 1)
        column.addLayout(bottom)


_ROLES = (QFormLayout.ItemRole.LabelRole, QFormLayout.ItemRole.FieldRole)
_LONGEST = 18


def _short(name: str) -> str:
    """Shorten a name for a button. The tooltip has the full name."""
    return name if len(name) <= _LONGEST else f"{name[: _LONGEST - 1].rstrip()}…"


def _text(parent: QWidget, name: str) -> QLabel:
    label = QLabel(parent)
    label.setObjectName(name)
    label.setWordWrap(True)
    label.setTextFormat(Qt.TextFormat.PlainText)
    label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
    label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
    return label
