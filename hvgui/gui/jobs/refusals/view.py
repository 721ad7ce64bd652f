"""Shows the picture of a refusal in the place of a job's usual one. A refusal that has none dims the usual one."""

from __future__ import annotations

from PySide6.QtCore import QEvent, QObject, Qt, Signal
from PySide6.QtGui import QColor, QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.cards.card_style import faded
from hvgui.gui.jobs.refusals.candidates import candidates_of
from hvgui.gui.jobs.refusals.feature_rows import FeatureComparison, compare_features
from hvgui.gui.jobs.refusals.feature_table import FeatureTable
from hvgui.gui.jobs.refusals.refusal import RefusedRequest
from hvgui.gui.jobs.refusals.remedies import cures_of
from hvgui.gui.jobs.refusals.room_bars import RoomBars
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, link_button, spring, vbox
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.requests.conditions.condition import Fix

_VEIL_OPACITY = 0.5


class _Veil(QWidget):
    """Dims its parent, which can still be used."""

    def __init__(self, picture: QWidget) -> None:
        super().__init__(picture)
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.resize(picture.size())
        picture.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        if event.type() is QEvent.Type.Resize and isinstance(watched, QWidget):
            self.resize(watched.size())
        return False

    def paintEvent(self, event: QPaintEvent) -> None:
        with QPainter(self) as painter:
            painter.fillRect(event.rect(), faded(QColor(colors().base), _VEIL_OPACITY))


class RefusalView(QWidget):
    """Hidden unless a refusal has a picture. Its parts are built for the first refusal, so that dialogs open sooner."""

    cure_chosen = Signal(object)

    def __init__(self, usual_picture: QWidget, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("refusal")
        self._usual_picture = usual_picture
        self._is_built = False
        self._other_cure: Fix | None = None
        self.refused: RefusedRequest | None = None
        self.cures: list[Fix] = []
        self.hide()

    def _build(self) -> None:
        self._is_built = True
        self.veil = _Veil(self._usual_picture)
        pictures = QWidget()
        self.features = FeatureTable(pictures)
        self.bars = RoomBars(pictures)
        pictures.setLayout(vbox((self.features, 1), (self.bars, 1), margins=0))
        self.other_link = link_button("", "other cure", self._choose_other_cure)
        self.setLayout(vbox((PictureArea(pictures), 1), hbox(self.other_link, spring()), margins=0, spacing=2))

    def show_refusal(self, cluster: Cluster, refused: RefusedRequest | None) -> None:
        """Show a refusal, or with None the usual picture."""
        if refused is None and self.refused is None:
            return
        if not self._is_built:
            self._build()
        self.refused = refused
        self.cures = list(cures_of(cluster, refused)) if refused else []
        self.bars.show_candidates(candidates_of(cluster, refused) if refused else [])
        comparison = FeatureComparison()
        if refused and (migration := refused.between_processors):
            comparison = compare_features(cluster, cluster.vms[migration.vm], cluster.nodes[migration.to])
        self.features.show_comparison(comparison)
        self.features.setVisible(bool(comparison.rows))
        self.bars.setVisible(bool(self.bars.candidates))
        has_picture = bool(comparison.rows or self.bars.candidates)
        self.veil.setVisible(refused is not None)
        # Both at once would make the dialog grow.
        if has_picture:
            self._usual_picture.hide()
            self.show()
        elif not self.isHidden():
            self.hide()
            self._usual_picture.show()

    def offer_other_cure(self, offered_label: str) -> None:
        """Show a link to the best cure that the answer doesn't have."""
        self._other_cure = next((cure for cure in self.cures if cure.label != offered_label), None)
        self.other_link.setVisible(self._other_cure is not None)
        if self._other_cure is not None:
            self.other_link.setText(escape_mnemonic(tr("Or: {cure}", cure=self._other_cure.label)))

    def _choose_other_cure(self) -> None:
        self.cure_chosen.emit(self._other_cure)
