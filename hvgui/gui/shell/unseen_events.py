"""Counts new warnings and errors while the event log is hidden, for the title of its tab."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QObject, Signal

from hvgui.cluster.events import Event, Level
from hvgui.gui.events.event_model import KEPT
from hvgui.gui.look.translate import counted, tr

if TYPE_CHECKING:
    from PySide6.QtWidgets import QWidget

    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Opening


class UnseenEvents(QObject):
    """Starts at zero, and again when the log is opened. Events that were undone don't count, nor do those after
    the moment that is shown."""

    changed = Signal()
    """Emitted when the title has changed."""

    def __init__(self, bridge: Bridge, view: QWidget) -> None:
        super().__init__(view)
        self._view = view
        self._warnings = self._errors = 0
        self._unseen: list[Event] = []
        self._ahead: list[Event] = []
        """Unseen events after the moment that is shown. Redo or returning to the present brings them back."""
        bridge.events_arrived.connect(self._take)
        bridge.world_replaced.connect(self._take_world)
        view.installEventFilter(self)

    @property
    def gravest(self) -> tuple[str, str]:
        """Return `2 errors` with its color, or empty strings if there is nothing new."""
        if self._errors:
            return counted(self._errors, "{count} error", "{count} errors"), "bad"
        if self._warnings:
            return counted(self._warnings, "{count} warning", "{count} warnings"), "warning"
        return "", ""

    @property
    def title(self) -> str:
        """Return `Events (2 errors)`. Only the most serious level is counted."""
        what, _ = self.gravest
        return tr("Events ({what})", what=what) if what else tr("Events")

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Reset the count when the log becomes visible."""
        if event.type() is QEvent.Type.Show and (self._warnings or self._errors):
            self._warnings = self._errors = 0
            self._unseen = []
            self.changed.emit()
        return super().eventFilter(watched, event)

    def _take(self, events: tuple[Event, ...]) -> None:
        if any(one.serial > 0 for one in events):
            self._ahead = []
        if not self._view.isVisible():
            self._count([one for one in events if one.level is not Level.INFORMATION])

    def _take_world(self, opening: Opening) -> None:
        """Recount, because another branch has different events with the same serial numbers."""
        known = {one.serial: one for one in opening.events}
        oldest, events = min(known, default=0), (*self._unseen, *self._ahead)
        has_happened = [0 < one.serial < oldest or known.get(one.serial) == one for one in events]
        self._ahead = [one for one, happened in zip(events, has_happened, strict=True) if not happened]
        self._unseen, self._warnings, self._errors = [], 0, 0
        if not self._view.isVisible():
            self._count([one for one, happened in zip(events, has_happened, strict=True) if happened])
        self.changed.emit()

    def _count(self, events: list[Event]) -> None:
        if events:
            errors = sum(one.level is Level.ERROR for one in events)
            self._errors += errors
            self._warnings += len(events) - errors
            self._unseen += events
            del self._unseen[:-KEPT]
            self.changed.emit()
