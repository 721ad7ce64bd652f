"""The items in the cluster's status line, such as N-1 capacity. `status_items.py` decides which there are."""

from concurrent.futures import Future
from functools import partial

from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import (
    QAction,
    QHideEvent,
    QResizeEvent,
    QShowEvent,
)
from PySide6.QtWidgets import QLabel, QMenu, QSizePolicy, QToolButton, QWidget, QWidgetAction

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.features.overview.status_items import StatusItem, assess, more_text, not_shown, with_findings
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.drift import DRIFT_MS
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.question_thread import ask_on_thread
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import popup_menu

_ICONS = {
    Rating.GOOD: "circle-check",
    Rating.WARNING: "alert-triangle",
    Rating.BAD: "circle-x",
    Rating.IN_PROGRESS: "tool",
    Rating.UNKNOWN: "help",
}
_MAX_SHOWN = 5
_MAX_LISTED = 14
_SOON_MS = 100
_REASON_WIDTH = 340


class StatusItemRow(QWidget):
    """Shows the items that fit. They are computed on a thread, and have an hourglass while they are out of date."""

    followed = Signal(object)
    """Emitted with the item that the user wants details on."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("verdicts")
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._view = cluster_view
        self.items: tuple[StatusItem, ...] = ()
        self._assessed: tuple[StatusItem, ...] = ()
        self.is_stale = True
        self._changes = self._asked_changes = 0
        self.buttons = [self._button(f"verdict {number}") for number in range(_MAX_SHOWN)]
        self._more = self._button("more verdicts")
        self._shown = 0
        self._answer: Future[tuple[StatusItem, ...]] = Future()
        self._query = LiveQuery(
            "assess cluster", cluster_view.bridge, self, self._ask, debounce_ms=_SOON_MS, is_background=True
        )
        self._query.answered.connect(self._on_assessed)
        self._query.failed.connect(self._on_failure)
        self._states = cluster_view.states.copy()
        cluster_view.health.changed.connect(self._add_findings)
        cluster_view.refreshed.connect(self._on_refresh)

    def _on_refresh(self, refresh: Refresh) -> None:
        states = self._states
        self._states = self._view.states.copy()
        if self.isVisible():
            self.renew(is_stale=bool(refresh.nodes or refresh.things) or states != self._states)

    def _button(self, name: str) -> QToolButton:
        button = QToolButton(self)
        button.setObjectName(name)
        button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        button.setContextMenuPolicy(Qt.ContextMenuPolicy.CustomContextMenu)
        button.clicked.connect(self._explain)
        button.customContextMenuRequested.connect(self._explain)
        button.hide()
        return button

    def renew(self, *, is_stale: bool) -> None:
        """Judge again: soon if nodes, storage, or the places or states of VMs have changed, otherwise later."""
        if is_stale:
            self._changes += 1
            if not self.is_stale:
                self.is_stale = True
                self.redraw()
        self._query.refresh_in(_SOON_MS if self.is_stale else self._view.debounce_ms(DRIFT_MS))

    def _ask(self) -> Future[tuple[StatusItem, ...]]:
        self._asked_changes = self._changes
        self._answer = ask_on_thread(partial(assess, self._view.cluster.fork(), self._view.sample))
        return self._answer

    def _on_assessed(self, items: tuple[StatusItem, ...]) -> None:
        self._assessed = items
        self.is_stale = self._asked_changes != self._changes
        self._add_findings()

    def _add_findings(self) -> None:
        self.items = with_findings(
            self._assessed, self._view.health.report, is_current=not self._view.health.is_outdated
        )
        if self.isVisible():
            self.redraw()

    def _on_failure(self) -> None:
        self._on_assessed(())
        self._answer.result()  # It can only be a bug, so it's raised here to be reported.

    def redraw(self) -> None:
        """Show the items that fit, and the number of the others."""
        left = 0
        self._shown = 0
        report = self._view.health.report
        for number, button in enumerate(self.buttons):
            fits = self._shown == number < len(self.items)
            if fits:
                self._fill_button(button, self.items[number])
                width = button.sizeHint().width()
                self._more.setText(more_text(self.items, number + 1, report))
                has_more = number + 1 < len(self.items)
                more_width = self._more.sizeHint().width() if has_more else 0
                fits = left + width + more_width <= self.width()
            if fits:
                button.setGeometry(left, 0, width, self.height())
                left += width + 6
                self._shown = number + 1
            button.setVisible(fits)
        self._more.setText(more_text(self.items, self._shown, report))
        self._more.setGeometry(left, 0, self._more.sizeHint().width(), self.height())
        self._more.setVisible(self._shown < len(self.items))

    def _fill_button(self, button: QToolButton, item: StatusItem) -> None:
        button.setText(" " + escape_mnemonic(item.text))
        is_stale = self._view.health.is_outdated if item.aspect is None else self.is_stale
        if is_stale:
            button.setIcon(icon("hourglass", Ink.MUTED))
            button.setToolTip(tr("Out of date. Recalculating."))
            button.setAccessibleName(tr("{item} (out of date)", item=item.text))
        else:
            button.setIcon(icon(_ICONS[item.tone], item.tone))
            button.setToolTip(item.why)
            button.setAccessibleName(item.text)

    def _explain(self) -> None:
        """Go to a finding, or open the reason for another item, or the list of those that don't fit."""
        button = self.sender()
        if not isinstance(button, QToolButton):
            return
        if button is not self._more and self.items[self.buttons.index(button)].finding:
            self.followed.emit(self.items[self.buttons.index(button)])
            return
        menu = popup_menu(self)
        if button is self._more:
            self._list_hidden_items(menu)
        else:
            self._show_reason(menu, self.items[self.buttons.index(button)])
        menu.triggered.connect(self._follow)
        menu.popup(button.mapToGlobal(button.rect().bottomLeft()))

    def _list_hidden_items(self, menu: QMenu) -> None:
        rest = not_shown(self.items, self._shown, self._view.health.report)
        for row, item in enumerate(rest[:_MAX_LISTED]):
            if row and rest[row - 1].finding and not item.finding:
                menu.addSeparator()
            action = menu.addAction(icon(_ICONS[item.tone], item.tone), escape_mnemonic(item.text))
            action.setToolTip(item.why)
            action.setData(item)

    def _show_reason(self, menu: QMenu, item: StatusItem) -> None:
        label = QLabel(item.why, menu)
        label.setWordWrap(True)
        label.setContentsMargins(12, 8, 12, 8)
        label.setFixedSize(_REASON_WIDTH, label.heightForWidth(_REASON_WIDTH))
        why = QWidgetAction(menu)
        why.setDefaultWidget(label)
        menu.addAction(why)
        menu.addSeparator()
        show_object = tr("Show {name}", name=ref_name(self._view.cluster, item.ref))
        titles = {"what if": tr("What if..."), "quorum": tr("Show votes"), "health": tr("Show Health")}
        menu.addAction(escape_mnemonic(titles.get(item.tab, show_object))).setData(item)

    def _follow(self, action: QAction) -> None:
        if action.data() is not None:
            self.followed.emit(action.data())

    def sizeHint(self) -> QSize:
        return QSize(0, self.fontMetrics().height() + 12)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show as many items as fit."""
        super().resizeEvent(event)
        self.redraw()

    def showEvent(self, event: QShowEvent) -> None:
        """Judge what has changed while it was hidden."""
        super().showEvent(event)
        self._query.watch(is_wanted=True)
        self.renew(is_stale=True)
        self.redraw()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop working."""
        super().hideEvent(event)
        self._query.watch(is_wanted=False)
