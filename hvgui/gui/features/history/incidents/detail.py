"""The right side of What happened: the answer, the chart, what would have helped, and the evidence."""

from typing import TYPE_CHECKING

from PySide6.QtCore import Signal
from PySide6.QtGui import QHideEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.brief import Brief, sentences_of
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind
from hvgui.cluster.results.tones import Ink
from hvgui.exchange.reports.incident_chart import drawn_until_ns, is_growing
from hvgui.gui.cards.panels import Panel
from hvgui.gui.features.history.incidents.entries import EntryTexts, IncidentEntry
from hvgui.gui.features.history.incidents.evidence import EvidenceList
from hvgui.gui.features.history.incidents.moments import clock_of_incident, happened_so_far, reading_remark
from hvgui.gui.features.history.replay_panel import ReplayPanel
from hvgui.gui.graphs.painted.incident_chart import IncidentChartView
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.recovery_query import RecoveryQuery
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import ICON_WITH_GAP, icon_with_gap
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    ScrollArea,
    WrappedLabel,
    enable_unless,
    hbox,
    push_button,
    selectable,
    spring,
    vbox,
)
from hvgui.gui.widgets.message_banner import MessageBanner

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_MARGIN = 11
_MIN_CHART_HEIGHT = 200


def _brief_of(entry: IncidentEntry, texts: EntryTexts) -> Brief:
    """Return the answer. An incident's first sentence already is its title, with the time."""
    if entry.account is None:
        return Brief(texts.title, texts.tone, outcome=texts.sentence)
    headline, *rest = sentences_of(texts.sentence)
    return Brief(headline.removesuffix("."), texts.tone, outcome=" ".join(rest))


class IncidentDetail(Panel):
    """Shows one entry of What happened. Everything scrolls, except for the buttons."""

    time_wanted = Signal(object)
    """Emitted with a moment to show, in ns."""

    def __init__(self, context: CommandContext, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = view
        self._key = ""
        self.account: IncidentAccount | None = None
        self._area = ScrollArea(self)
        content = QWidget(self._area.viewport())
        self.answer = MessageBanner(content, "incident sentence")
        # It can be copied into a ticket, and a long path in it doesn't widen the page.
        selectable(self.answer.outcome)
        self.answer.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.chart = IncidentChartView(content, _MIN_CHART_HEIGHT)
        self.replay = ReplayPanel(context, view.bridge, content)
        self._evidence = EvidenceList(view, content)
        hint = tr("Outages and drains appear here. To see one, right-click a node and simulate its failure.")
        self._hint = WrappedLabel(hint, content, tone=Ink.MUTED)
        self._earlier = WrappedLabel("", content, name="earlier than the lab", tone=Ink.MUTED)
        # The evidence comes last, because it can have any length and would push the advice out of sight.
        parts = (self.answer, self._earlier, self._hint, self.chart, self.replay, self._evidence)
        content.setLayout(vbox(*parts, spring(), margins=(_MARGIN, 0, _MARGIN, 0), spacing=6))
        self._area.set_content(content)
        self.go_to = push_button("", "go to incident", self._go_to_beginning, self)
        self.go_to.setIconSize(ICON_WITH_GAP)
        keep_space(self.go_to)
        buttons = hbox(self.go_to, self.replay.replay_button, spring(), margins=(_MARGIN, 0, _MARGIN, 0), spacing=8)
        self.setLayout(vbox((self._area, 1), buttons, margins=(1, _MARGIN + 1, 1, _MARGIN), spacing=8))
        self._recovery = RecoveryQuery(view.bridge, self)
        self._recovery.changed.connect(self._show_forecast)
        self.redraw()

    def show_entry(self, entry: IncidentEntry, texts: EntryTexts) -> None:
        """Show another entry, or the same one after it has grown."""
        if entry.key != self._key:
            self._area.verticalScrollBar().setValue(0)
        self._key = entry.key
        self.account = entry.account
        self.answer.show_brief(_brief_of(entry, texts), drawing=texts.icon)
        is_empty_lab = self._view.bridge.following is None and not self._view.what_happened().incidents
        self._hint.setVisible(is_empty_lab and not entry.unplaced)
        self._earlier.setText(reading_remark(self._view))
        self._earlier.setVisible(self._is_before_lab(entry))
        self._recovery.follow(self.account, is_wanted=self._has_forecast())
        self.chart.show_incident(self.account, self._drawn_until_ns(), clock_of_incident(self._view, self.account))
        self._evidence.show_entry(entry)
        self.replay.show_incident(self.account)
        self._show_go_to()

    def _is_before_lab(self, entry: IncidentEntry) -> bool:
        if self._view.what_happened().logged_until_ns is None:
            return False
        return bool(entry.unplaced) or (entry.account is not None and not entry.account.is_simulated)

    def follow_clock(self) -> None:
        """Let the chart grow."""
        self.chart.show_now(self._drawn_until_ns())

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.go_to.setIcon(icon_with_gap("history"))

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop a forecast that wouldn't be shown."""
        super().hideEvent(event)
        self._recovery.follow(self.account, is_wanted=False)

    def _drawn_until_ns(self) -> int:
        if self.account is None:
            return 0
        return drawn_until_ns(happened_so_far(self._view), self.account)

    # Go to

    def _show_go_to(self) -> None:
        self.go_to.setVisible(self.account is not None and self._earlier.isHidden())
        if self.account is None:
            return
        clock = clock_of_incident(self._view, self.account)
        self.go_to.setText(tr("Go to {time}", time=clock.short(self.account.visible_ns)))
        enable_unless(self.go_to, self._why_not_shown(self.account), tr("Shows the cluster as it was at that moment."))

    def _why_not_shown(self, account: IncidentAccount) -> str:
        following = self._view.bridge.following
        if following is None:
            if account.is_simulated and not account.began_earlier:
                return ""
            return tr("Can't show that moment because it was before this lab began.")
        if following.recorded_from_ns is None:
            return tr("Can't show that moment because the cluster isn't being recorded.")
        if account.began_ns < following.recorded_from_ns:
            return tr("Can't show that moment because the recording begins later.")
        for gap in self._view.what_happened().incidents:
            if gap.kind is IncidentKind.GAP and gap.began_ns < account.began_ns < (gap.ended_ns or gap.began_ns):
                return tr("Can't show that moment because the cluster wasn't followed then.")
        return ""

    def _go_to_beginning(self) -> None:
        if self.account is not None:
            self.time_wanted.emit(self.account.visible_ns)

    # The forecast

    def _has_forecast(self) -> bool:
        if self.account is None:
            return False
        has_course = self.account.kind in (IncidentKind.OUTAGE, IncidentKind.DRAIN)
        return has_course and is_growing(self.account) and self.account.is_simulated

    def _show_forecast(self) -> None:
        self.chart.show_forecast(self._recovery.forecast)
