"""The tab What happened: the list of incidents beside the selected one."""

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtGui import QHideEvent, QResizeEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.values.calendar import DAY_NS
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.features.history.incidents.detail import IncidentDetail
from hvgui.gui.features.history.incidents.entries import QUIET, UNPLACED, IncidentEntry, entries_of
from hvgui.gui.features.history.incidents.entry_list import IncidentList
from hvgui.gui.features.history.incidents.moments import moments_of
from hvgui.gui.model.cluster_view import REFRESH_MS, ClusterView
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.model.terms import local_ns
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, vbox

if TYPE_CHECKING:
    from hvgui.cluster.results.incident import IncidentAccount
    from hvgui.gui.commands.context import CommandContext

_LIST_SHARE = 0.29
_MAX_LIST_WIDTH = 400


class WhatHappenedPage(PageBackground):
    """The list of incidents and the selected one. It only updates while it's visible."""

    def __init__(self, context: CommandContext, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setAccessibleName(tr("What happened"))
        self._view = view
        self._visit = 0
        self._key = ""
        """Of the entry that is selected, or will be again when the present is shown."""
        self._seen: tuple[IncidentAccount, ...] | None = None
        self._seen_until_ns = 0
        self._texts_day = 0
        self._list_panel = Panel(self)
        self.list = IncidentList(self._list_panel)
        self._list_panel.setLayout(vbox(self.list, margins=1))
        self.detail = IncidentDetail(context, view, self)
        self.setLayout(hbox(self._list_panel, (self.detail, 1), margins=(16, 0, 16, 12), spacing=10))
        self._growing = DeferredCall("grow the incident", self, self._follow_clock, REFRESH_MS)
        self.list.entry_chosen.connect(self._on_entry_chosen)
        view.happened_changed.connect(self._refresh_if_shown)
        view.bridge.frame_arrived.connect(self._follow_clock_soon)

    def select(self, key: str) -> None:
        """Show the incident with this key."""
        self._refresh()
        self.list.select(key)

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self._refresh()

    def hideEvent(self, event: QHideEvent) -> None:
        super().hideEvent(event)
        self._growing.stop()
        if self._seen is not None:
            self._view.last_look.note_seen(self._seen, self._seen_until_ns)

    def resizeEvent(self, event: QResizeEvent) -> None:
        self._list_panel.setFixedWidth(round(min(_LIST_SHARE * self.width(), _MAX_LIST_WIDTH * text_scale(self))))

    def _refresh_if_shown(self) -> None:
        if self.isVisible():
            self._refresh()

    def _refresh(self) -> None:
        self._texts_day = self._today()
        entries = entries_of(self._view)
        self._key = self._key_to_show(entries)
        self._visit = self._view.last_look.visits
        self.list.blockSignals(True)
        self.list.rows.show_entries(entries, moments_of(self._view))
        self.list.select(self._key)
        self.list.blockSignals(False)
        has_list = [entry.key for entry in entries] != [QUIET]
        self._list_panel.setVisible(has_list)
        # Tab would go to a proxy even while it's hidden, and never get past this page.
        self.setFocusProxy(self.list if has_list else None)  # type: ignore[arg-type]  # None removes it
        self._show_selected()
        self._note_seen()

    def _key_to_show(self, entries: list[IncidentEntry]) -> str:
        """Return the entry to select: the most important news at first. Later news doesn't replace an older entry."""
        news = [entry for entry in entries if entry.is_new]
        if self._visit == self._view.last_look.visits:
            listed = {entry.key for entry in self.list.rows.entries}
            listed.update(account.key for account in self._seen or ())
            news = [entry for entry in news if entry.key not in listed]
            if self._key != QUIET:
                is_on_newest = all(entry.account is None for entry in self._entries_above())
                news = [entry for entry in news if entry.is_new_outage and is_on_newest]
        elif not news and entries[0].key in (QUIET, UNPLACED):
            return entries[0].key
        if not news:
            return self._key
        return max(news, key=lambda entry: entry.is_new_outage).key

    def _entries_above(self) -> Sequence[IncidentEntry]:
        return self.list.rows.entries[: self.list.currentIndex().row()]

    def _on_entry_chosen(self) -> None:
        if self.list.entry is not None:
            self._key = self.list.entry.key
            self._show_selected()

    def _show_selected(self) -> None:
        if self.list.entry is not None:
            self.detail.show_entry(self.list.entry, self.list.rows.texts(self.list.currentIndex().row()))

    def _note_seen(self) -> None:
        if not self._view.what_happened().sources:  # A recording that is still being read must not undo the last look.
            return
        if self._is_watched():
            self._seen = self._view.what_happened().incidents
            self._seen_until_ns = self._view.what_happened().ended_ns

    def _is_watched(self) -> bool:
        """Return whether the user can see the present here."""
        return not self._view.bridge.is_in_past and not self.window().isMinimized()

    def _follow_clock_soon(self) -> None:
        if self.isVisible() and not self._growing.isActive():
            self._growing.start()

    def _today(self) -> int:
        return local_ns(self._view.time_ns) // DAY_NS

    def _follow_clock(self) -> None:
        if self._today() != self._texts_day:  # Yesterday's moments need their date now.
            self._refresh()
        self.detail.follow_clock()
        if self._is_watched():
            self._seen_until_ns = self._view.what_happened().ended_ns
