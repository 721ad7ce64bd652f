"""The Balance tab of the cluster, and the actions of its cards."""

from __future__ import annotations

from msgspec.structs import replace
from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QFrame, QScrollArea, QWidget

from hvgui.cluster.records.balancing import WINDOW_SAMPLES, Tip, TipState, WatchedResource, WatchMode
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import import_named
from hvgui.gui.features.balancing.node_loads import LoadBars, LoadRequester, heading_text, load_rows
from hvgui.gui.features.balancing.tip_card import TipCard, card_contents
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.balancing import automatic_text, role_text
from hvgui.gui.model.labels.releases import is_of_2008
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.model.scheduling import soon
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, push_button, spring, vbox
from hvgui.requests.balancing.load_balancing import DismissTip, ImplementTip, SetLoadWatch

_CARDS_A_TURN = 6
"""Cards built per batch. The rest follow shortly, so the window stays responsive with one card per node."""
_STATES = (TipState.UNDER_WAY, TipState.OPEN, TipState.DISMISSED)

_MEMORY, _GRAPHS = "memory graphs", "graphs"
"""Names of tabs in the details pane."""


class TipsTab(QScrollArea):
    """Follows the cluster while it is visible."""

    asked = Signal(str, int)
    """Emitted with an action and a recommendation (see TipCard), or with `switch-on` or `settings` and -1."""
    chosen = Signal(object)
    """Forwarded from LoadBars, like the next two signals."""
    opened = Signal(object)
    menu_wanted = Signal(object)

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("tips")
        self.setAccessibleName(tr("Balance"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._cluster_view = cluster_view
        self._asker = LoadRequester(cluster_view.bridge, self)
        self._asker.arrived.connect(self._show_figures)
        self.cards: dict[int, TipCard] = {}
        content = QWidget()
        self.sentence = WrappedLabel(name="watch sentence")
        self.roles = WrappedLabel(role="muted", name="balancing roles")
        self.switch = push_button(tr("Rec&ommend moves"), "switch-on", lambda: self.asked.emit("switch-on", -1))
        self.switch.setDefault(True)
        self.settings = push_button(tr("&Balance..."), "settings", lambda: self.asked.emit("settings", -1))
        self.nothing = WrappedLabel(role="muted", name="no tips")
        self.heading = WrappedLabel(role="section", name="loads heading")
        self.bars = LoadBars(content)
        self._cards = vbox(spacing=10)
        self._lay_out(content)
        self.setWidget(content)
        self._more = soon("more cards", self, self._show_tips)
        self.bars.chosen.connect(self.chosen)
        self.bars.opened.connect(self.opened)
        self.bars.menu_wanted.connect(self.menu_wanted)

    def refresh(self, refresh: Refresh | None = None) -> None:
        """Update everything. The load values follow a moment later."""
        if refresh is None or refresh.replaced:
            self._asker.forget()
        watch = self._cluster_view.cluster.load_watch
        words = automatic_text(self._cluster_view.cluster)
        if self.sentence.text() != words:
            self.sentence.setText(words)
            self.roles.setText("\n".join(role_text(watch)))
        self.roles.setVisible(is_of_2008(self._cluster_view.cluster.profile))
        past = reason_of(self._cluster_view.bridge.timeline)
        self.switch.setVisible(watch.mode is WatchMode.OFF)
        for button in (self.switch, self.settings):
            button.setEnabled(not past)
            button.setToolTip(past)
        self._show_tips()
        if refresh is None or refresh.metrics or refresh.things or refresh.nodes:
            self._asker.request()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        for card in self.cards.values():
            card.redraw()

    def showEvent(self, event: QShowEvent) -> None:
        """Update what has changed while the tab was hidden."""
        super().showEvent(event)
        self.refresh()

    def _show_tips(self) -> None:
        """Show a card for each recommendation, those in progress first."""
        tips = sorted(self._cluster_view.cluster.tips.all, key=lambda tip: (_STATES.index(tip.state), tip.id))
        for gone in set(self.cards) - {tip.id for tip in tips}:
            card = self.cards.pop(gone)
            self._cards.removeWidget(card)
            card.hide()
            card.deleteLater()
        fresh = [tip for tip in tips if tip.id not in self.cards]
        for tip in fresh[:_CARDS_A_TURN]:
            self.cards[tip.id] = TipCard(tip.id, self.widget())
            self.cards[tip.id].asked.connect(self.asked)
        if len(fresh) > _CARDS_A_TURN:
            self._more.start()
        self._arrange([tip for tip in tips if tip.id in self.cards])
        self._show_empty_text(bool(tips))

    def _arrange(self, tips: list[Tip]) -> None:
        past = reason_of(self._cluster_view.bridge.timeline)
        for place, tip in enumerate(tips):
            card = self.cards[tip.id]
            card.show_contents(card_contents(self._cluster_view, tip, self._asker.figures, past))
            if self._cards.indexOf(card) != place:
                self._cards.removeWidget(card)
                self._cards.insertWidget(place, card)
                card.show()

    def _show_empty_text(self, has_tips: bool) -> None:
        """Explain why there are no recommendations, if that is the case."""
        self.nothing.setVisible(not has_tips)
        figures, watch = self._asker.figures, self._cluster_view.cluster.load_watch
        words = tr("There are no recommendations because no node has exceeded a limit for long enough.")
        if watch.mode is WatchMode.OFF:
            words = tr("Click Recommend moves to get recommendations for overloaded nodes.")
        elif figures is not None and (figures.filled < WINDOW_SAMPLES).all():
            most = int(figures.filled.max()) if len(figures.filled) else 0
            words = tr(
                "There are no recommendations yet. {some} of {all} samples have been collected.",
                some=most,
                all=WINDOW_SAMPLES,
            )
        if self.nothing.text() != words:
            self.nothing.setText(words)

    def _show_figures(self) -> None:
        figures, cluster = self._asker.figures, self._cluster_view.cluster
        if figures is None or not self.isVisible():
            return
        self.heading.setText(heading_text(cluster.load_watch, figures))
        self.bars.show_rows(load_rows(cluster, figures, cluster.load_watch), cluster.load_watch)
        self._show_tips()

    def _lay_out(self, content: QWidget) -> None:
        top = hbox((self.sentence, 1), self.switch, self.settings, spacing=8)
        content.setLayout(
            vbox(
                top,
                self.roles,
                self.nothing,
                self._cards,
                self.heading,
                self.bars,
                spring(0),
                margins=(14, 12, 14, 12),
                spacing=10,
            )
        )


def run_tip_action(what: str, tip: int, context: CommandContext) -> None:
    """Perform an action: `implement`, `dismiss` or `show-...` for a recommendation, or `switch-on` or `settings`."""
    if not context.has_lab:
        return
    if what == "settings":
        import_named("features.balancing.optimize.window:open_plan")(context)
    elif what == "switch-on":
        context.submit((SetLoadWatch(replace(context.cluster.load_watch, mode=WatchMode.MANUAL)),))
    elif what == "implement":
        context.submit((ImplementTip(tip=tip),))
    elif what == "dismiss":
        context.submit((DismissTip(tip=tip),))
    else:
        found = context.cluster.tips.with_id(tip)
        if found is not None:
            _show(what, found, context)


def _show(what: str, tip: Tip, context: CommandContext) -> None:
    of_node = _MEMORY if tip.resource is WatchedResource.MEMORY else _GRAPHS
    if what == "show-node":
        context.window.show_tab(node_ref(tip.node), of_node)
    elif what == "show-target" and tip.target is not None:
        context.window.show_tab(node_ref(tip.target), of_node)
    elif what == "show-migration" and tip.vm is not None:
        context.window.open_latest_job(tip.vm)
    elif tip.vm is not None:
        context.window.show_tab(vm_ref(tip.vm), _GRAPHS)
