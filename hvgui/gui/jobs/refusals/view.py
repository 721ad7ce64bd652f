"""Shows the picture of a refusal in the place of a job's usual one. A refusal that has none dims the usual one."""

from collections.abc import Hashable

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QBoxLayout, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.jobs.refusals.feature_rows import FeatureComparison, compare_features
from hvgui.gui.jobs.refusals.feature_table import FeatureTable
from hvgui.gui.jobs.refusals.refusal import RefusedRequest
from hvgui.gui.jobs.refusals.remedies import cures_of
from hvgui.gui.jobs.refusals.shortage import shortage_bars
from hvgui.gui.jobs.refusals.veil import Veil
from hvgui.gui.space.room import RoomPlace
from hvgui.gui.space.room_picture import RoomPicture
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, link_button, spring, vbox
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.lab.drafts.draft import Draft
from hvgui.requests.conditions.condition import Fix

_ROW_LINES = 4.5
"""The bars have the whole picture to themselves."""


class RefusalView(QWidget):
    """Hidden unless a refusal has a picture. Its parts are built for the first refusal, so that dialogs open sooner."""

    cure_chosen = Signal(object)

    def __init__(self, usual_picture: QWidget, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("refusal")
        self._usual_picture = usual_picture
        self.veil = Veil(usual_picture)
        self._has_rows = False
        self._draft = Draft()
        self._is_built = False
        self._other_cure: Fix | None = None
        self.refused: RefusedRequest | None = None
        self.cures: list[Fix] = []
        self.hide()

    def leave_to_rows(self, graph: QWidget, column: QBoxLayout) -> None:
        """Only dim this graph, and offer the other cure at the end of a column. The rows have their own picture."""
        self._has_rows = True
        self.dim_only(graph)
        column.addWidget(self)

    def dim_only(self, graph: QWidget) -> None:
        """Leave the rest of the usual picture as it is, because that needs no forecast."""
        self.veil.deleteLater()
        self.veil = Veil(graph)

    def _build(self) -> None:
        self._is_built = True
        pictures = QWidget()
        self.features = FeatureTable(pictures)
        self.room = RoomPicture(pictures)
        self.room.max_row_lines = _ROW_LINES
        self.room.dropped.connect(self._choose_target)
        pictures.setLayout(vbox((self.features, 1), (self.room, 1), margins=0))
        self.other_link = link_button("", "other cure", self._choose_other_cure)
        self._area = PictureArea(pictures)
        self._area.setVisible(not self._has_rows)
        self.setLayout(vbox((self._area, 1), hbox(self.other_link, spring()), margins=0, spacing=2))

    def show_refusal(self, cluster: Cluster, refused: RefusedRequest | None, draft: Draft) -> None:
        """Show a draft's refusal, or with None the usual picture."""
        if refused is None and self.refused is None:
            return
        if not self._is_built:
            self._build()
        self.refused = refused
        self.cures = list(cures_of(cluster, refused, draft)) if refused else []
        if self._has_rows:
            self.setVisible(refused is not None and not self.isHidden())
            return
        self._draft = draft
        self.room.show_bars(shortage_bars(cluster, refused) if refused else [], shows_present=True)
        self.room.list_targets = self._list_targets if self._list_targets(None) else None
        comparison = FeatureComparison()
        if refused and (migration := refused.between_processors):
            comparison = compare_features(cluster, cluster.vms[migration.vm], cluster.nodes[migration.to])
        self.features.show_comparison(comparison)
        self.features.setVisible(bool(comparison.rows))
        self.room.setVisible(bool(self.room.bars))
        has_picture = bool(comparison.rows or self.room.bars)
        # Both at once would make the dialog grow.
        if has_picture:
            self._usual_picture.hide()
            self.show()
        elif not self.isHidden():
            self.hide()
            self._usual_picture.show()

    def _list_targets(self, _key: Hashable) -> dict[RoomPlace, str]:
        others = (bar for bar in self.room.bars[1:] if self._draft.fix_for_target(bar.place) is not None)
        return {bar.place: bar.why_unusable for bar in others}

    def _choose_target(self, _key: Hashable, place: RoomPlace) -> None:
        self.cure_chosen.emit(self._draft.fix_for_target(place))

    def dim_usual_picture(self, *, has_refused_field: bool, is_outdated: bool) -> None:
        """Dim the usual picture while the request or the text of a field is refused, or its forecast is outdated."""
        is_dimmed = has_refused_field or is_outdated or self.refused is not None
        self.veil.setVisible(is_dimmed)
        if is_dimmed:
            self.veil.raise_()

    def offer_other_cure(self, offered_label: str) -> None:
        """Show a link to the best cure that the answer doesn't have."""
        self._other_cure = next((cure for cure in self.cures if cure.label != offered_label), None)
        self.other_link.setVisible(self._other_cure is not None)
        if self._has_rows:
            self.setVisible(self._other_cure is not None)
        if self._other_cure is not None:
            self.other_link.setText(escape_mnemonic(tr("Or: {cure}", cure=self._other_cure.label)))

    def _choose_other_cure(self) -> None:
        self.cure_chosen.emit(self._other_cure)
