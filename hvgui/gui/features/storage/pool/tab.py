"""The Overview tab of a pool: its nodes and drives, its capacity, and what else may fail."""

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFrame, QScrollArea, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.knowledge.last_known import is_pool_state_old
from hvgui.cluster.rules.storage.pool_health import (
    losses_of,
    pool_quorum,
    present_outage,
)
from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.features.storage.pool.capacity_bar import PoolCapacityBar, capacity_parts, room_text
from hvgui.gui.features.storage.pool.outlook_table import OutlookTable, outlook_rows
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.pool_states import LOSS_TITLES
from hvgui.gui.space.drive_cards import DriveCards, cards_of
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, WrappedLabel, hbox, spring, vbox

_DRIVE_HEIGHT = 140


class PoolTab(QScrollArea):
    """The Overview tab of a pool. Its owner calls `refresh` while it's visible."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("pool overview")
        self.setAccessibleName(tr("Overview"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._view = cluster_view
        self._outlook_inputs: object = None
        self.cards = DriveCards(tall_drive_height=_DRIVE_HEIGHT)
        self.bar = PoolCapacityBar()
        self.outlook = OutlookTable()
        self._legend = ElidedLabel()
        self.bar.unlabeled.connect(self._legend.show_message)
        self.room = WrappedLabel(tone=Ink.MUTED, name="room for repair")
        self._votes = Label(tone=Ink.MUTED, name="pool quorum")
        self._votes.setToolTip(
            tr("Each drive has a vote, and a witness adds one. Without a majority, all volumes go offline.")
        )
        heading = hbox(Label(tr("What else may fail right now?"), role="section"), spring(), self._votes)
        room = _card()
        failures = _card()
        content = PageBackground()
        self._legend.setAlignment(Qt.AlignmentFlag.AlignRight)
        title = hbox(Label(tr("Capacity"), role="section"), (self._legend, 1))
        margins = (12, 8, 12, 8)
        room.setLayout(vbox(title, self.bar, self.room, margins=margins, spacing=6))
        failures.setLayout(vbox(heading, self.outlook, margins=margins, spacing=6))
        content.setLayout(vbox(self.cards, room, failures, spring(), margins=(16, 0, 16, 10), spacing=10))
        self.setWidget(content)
        self.setFocusProxy(self.cards)

    def refresh(self) -> None:
        """Show the pool as it is now."""
        cluster, pool = self._view.cluster, self._view.cluster.pool
        if not pool.exists:
            return
        self.cards.show_cards(cards_of(self._view))
        self.bar.show_parts(capacity_parts(cluster))
        sentence, tone = room_text(cluster)
        self.room.setText(sentence)
        set_tone(self.room, tone or Ink.MUTED)
        votes = pool_quorum(cluster)
        tally = tr("Pool quorum: {present} of {all} votes", present=votes.present, all=votes.votes)
        self._votes.setText(with_pool_mark(tally, cluster))
        set_tone(self._votes, None if votes.has_quorum else Rating.BAD)
        self._refresh_outlook()

    def _refresh_outlook(self) -> None:
        """Fill the table again if its inputs have changed, because trying every pair of nodes takes a moment."""
        cluster = self._view.cluster
        pool = cluster.pool
        volumes = []
        for volume in pool.volumes:
            repaired = [(repair.node, repair.drive) for repair in volume.repairs]
            volumes.append((volume.lun, volume.resiliency, repaired))
        nodes = [(node.name, node.place, node.state, node.may_vote) for node in cluster.nodes.values()]
        names = [volume.name for volume in cluster.volumes.values()]
        state = (pool.drives, present_outage(cluster), is_pool_state_old(cluster))
        inputs = (state, volumes, names, nodes, cluster.quorum, self._view.quorum_status)
        if inputs != self._outlook_inputs:
            self._outlook_inputs = inputs
            self.outlook.show_rows([tr(LOSS_TITLES[loss]) for loss in losses_of(cluster)], outlook_rows(cluster))

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.outlook.rebuild()


def _card() -> QFrame:
    card = QFrame()
    card.setProperty("role", "tile")
    return card
