"""The tab "Quorum" of the cluster: the sentence, the votes as a picture, what each model survives."""

from __future__ import annotations

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QFrame, QLabel, QScrollArea, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.gui.kit.boxes import spring, vbox
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.heartbeat_labels import heartbeat_sentence
from hvgui.gui.quorum.diagram import VoteDiagram
from hvgui.gui.quorum.survival import survivals
from hvgui.gui.quorum.survival_table import SurvivalTable
from hvgui.gui.quorum.votes import Count, count_votes


class QuorumTab(QScrollArea):
    """Follows the cluster while it is visible."""

    chosen = Signal(object)
    """Forwarded from VoteDiagram, like the next two signals."""
    opened = Signal(object)
    menu_wanted = Signal(object)

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("quorum")
        self.setAccessibleName(tr("Quorum"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._cluster_view = cluster_view
        content = QWidget()
        self.sentence = _label(content, "quorum sentence", "title")
        self.model = _label(content, "quorum model", "muted")
        self.diagram = VoteDiagram(content)
        heading = _label(content, "survival heading", "section")
        heading.setText(tr("Failures that each model can sustain"))
        self.table = SurvivalTable(content)
        self.heartbeat = _label(content, "heartbeat sentence", "muted")
        content.setLayout(
            vbox(
                self.sentence,
                self.model,
                self.diagram,
                heading,
                self.table,
                self.heartbeat,
                spring(0),
                margins=(14, 12, 14, 12),
                spacing=6,
            )
        )
        self.setWidget(content)
        self.diagram.chosen.connect(self.chosen)
        self.diagram.opened.connect(self.opened)
        self.diagram.menu_wanted.connect(self.menu_wanted)

    def refresh(self) -> None:
        """Update everything."""
        cluster = self._cluster_view.cluster
        count = count_votes(cluster, self._cluster_view.standing)
        self.sentence.setText(count.sentence)
        set_tone(self.sentence, count.tone)
        self.model.setText(_model_words(cluster, count))
        self.diagram.show_count(count)
        self.table.show_rows(survivals(cluster), count.standing.model)
        self.heartbeat.setText(heartbeat_sentence(cluster))


def _model_words(cluster: Cluster, count: Count) -> str:
    chosen = cluster.quorum.model is not None
    model = tr(label(count.standing.model))
    words = model if chosen else tr("{model} (recommended default)", model=model)
    if cluster.profile.features.dynamic_quorum:
        return tr("{model} with dynamic quorum. Nodes that leave the cluster lose their votes.", model=words)
    return tr(
        "{model}. Windows Server {profile} doesn't support dynamic quorum.", model=words, profile=cluster.profile.title
    )


def _label(parent: QWidget, name: str, role: str) -> QLabel:
    label = WrappedLabel(parent=parent, role=role, name=name)
    label.setTextFormat(Qt.TextFormat.PlainText)
    label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
    return label
