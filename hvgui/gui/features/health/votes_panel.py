"""The part of Health that shows the votes, and on request the failures that each quorum model survives."""

from PySide6.QtCore import Signal
from PySide6.QtGui import QResizeEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.cards.panels import Panel
from hvgui.gui.features.health.answer import with_caveat
from hvgui.gui.features.health.survival_table import SurvivalTable
from hvgui.gui.features.health.vote_diagram import VoteDiagram
from hvgui.gui.features.health.votes_answer import votes_brief, votes_remedy
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.failover import heartbeat_sentence
from hvgui.gui.model.votes import VoteCount, count_votes, survivals
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    ScrollArea,
    WrappedLabel,
    hbox,
    link_button,
    push_button,
    selectable,
    spring,
    vbox,
    with_name,
)
from hvgui.gui.widgets.message_banner import MessageBanner

_COMPARE = "Compare quorum models"
_LINES_FOR_BOTH = 34
"""A panel with room for this many lines of text shows the models below the votes, without being asked."""


class VotesPanel(Panel):
    """The votes of the quorum. It follows the cluster while it's visible. Its page places `banner` and `controls`."""

    settings_wanted = Signal()

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        with_name(self, "quorum", tr("Votes"))
        self._cluster_view = cluster_view
        self.banner = MessageBanner(self, "quorum sentence")
        self.controls = QWidget(self)
        self.compare = link_button(tr(_COMPARE), "quorum models", self._toggle_models)
        self.settings = push_button(tr("Quorum settings..."), "quorum settings", self.settings_wanted.emit)
        keep_space(self.compare, self.settings)
        self.controls.setLayout(hbox(spring(), self.compare, self.settings, margins=0, spacing=16))
        area = ScrollArea(self, scrolls_sideways=False)
        content = QWidget(area)
        self.diagram = VoteDiagram(content)
        self.table = SurvivalTable(content)
        self.table.hide()
        self._wants_models = False
        self.remedy = selectable(WrappedLabel(parent=content, name="quorum remedy"))
        self.model = selectable(WrappedLabel(parent=content, tone=Ink.MUTED, name="quorum model"))
        self.heartbeat = selectable(WrappedLabel(parent=content, tone=Ink.MUTED, name="heartbeat sentence"))
        remarks = vbox(self.remedy, self.model, self.heartbeat, spacing=2)
        content.setLayout(vbox((self.diagram, 1), self.table, spring(0), remarks, margins=(13, 9, 13, 7), spacing=10))
        area.set_content(content)
        self.setLayout(vbox(area, margins=(1, 3, 1, 3)))
        cluster_view.refreshed.connect(self._on_refresh)
        cluster_view.health.changed.connect(self._refresh_if_shown)

    def _on_refresh(self, refresh: Refresh) -> None:
        if refresh:
            self._refresh_if_shown()

    def _refresh_if_shown(self) -> None:
        if self.isVisible():
            self.refresh()

    def _toggle_models(self) -> None:
        self._wants_models = not self._wants_models
        self._show_what_fits()

    def _show_what_fits(self) -> None:
        fits_both = self.height() >= _LINES_FOR_BOTH * self.fontMetrics().height()
        self.diagram.setVisible(fits_both or not self._wants_models)
        self.table.setVisible(fits_both or self._wants_models)
        self.compare.setVisible(not fits_both)
        self.compare.setText(tr("Show the votes") if self._wants_models else tr(_COMPARE))

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Use the room of a large window."""
        super().resizeEvent(event)
        self._show_what_fits()

    def showEvent(self, event: QShowEvent) -> None:
        """Show what has changed meanwhile."""
        super().showEvent(event)
        self.refresh()

    def refresh(self) -> None:
        """Update everything."""
        cluster = self._cluster_view.cluster
        count = count_votes(cluster, self._cluster_view.quorum_status)
        brief = votes_brief(cluster, count)
        if brief.rating is Rating.GOOD and self._cluster_view.health.caveat:
            brief = with_caveat(brief)
        self.banner.show_brief(brief)
        self.remedy.setText(votes_remedy(count))
        self.model.setText(_model_text(cluster, count))
        self.diagram.show_count(count)
        self.table.show_rows(survivals(cluster), count.status.model)
        self.heartbeat.setText(heartbeat_sentence(cluster))


def _model_text(cluster: Cluster, count: VoteCount) -> str:
    model = tr(label(count.status.model))
    if count.tone is Rating.UNKNOWN:
        model = marked(model)
    elif cluster.quorum.model is None:
        model = tr("{model} (the recommended default)", model=model)
    template = "Quorum model: {model}. Windows Server {profile} doesn't count the votes again when a node leaves."
    if cluster.profile.features.dynamic_quorum:
        template = "Quorum model: {model}. When a node leaves, dynamic quorum counts the votes again without it."
    return tr(template, model=model, profile=cluster.profile.title)
