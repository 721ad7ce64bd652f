"""The part of Health that shows the votes, and on request the failures that each quorum model survives."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QFont, QPainter, QRegion, QResizeEvent, QShowEvent
from PySide6.QtWidgets import (
    QAbstractItemView,
    QHeaderView,
    QLabel,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import PaintedChart, fitting, write
from hvgui.gui.cards.panels import Panel
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.failover import heartbeat_sentence
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.votes import Ballot, Survival, VoteCount, count_votes, survivals
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import icon, pixmap
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ScrollArea, WrappedLabel, hbox, link_button, selectable, spring, vbox, with_name
from hvgui.gui.widgets.forms.lists import set_up_listing
from hvgui.gui.widgets.forms.section import Section
from hvgui.gui.widgets.message_banner import MessageBanner

_MARGIN = 12.0
_GAP = 10.0
_BAR_TOP = 26.0
_BAR_HEIGHT = 18.0
_BOX_TOP = _BAR_TOP + _BAR_HEIGHT + 18.0
_BOX_HEIGHT = 64.0
_MIN_BOX_WIDTH = 176.0
_MAX_BOX_WIDTH = 260.0

_MIN_REMARK_WIDTH = 100
_NODES_COLUMN = 2
_TABLE_GAP = 12
"""Between columns, so that their texts don't read as one sentence."""


class VotesPanel(ScrollArea):
    """The votes of the quorum in a sentence and a diagram. It follows the cluster while it is visible."""

    settings_wanted = Signal()

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent, scrolls_sideways=False)
        with_name(self, "quorum", tr("Votes"))
        self._cluster_view = cluster_view
        content = Panel(self)
        self.banner = MessageBanner(self, "quorum sentence")
        self.model = _remark(content, "quorum model")
        self.diagram = VoteDiagram(content)
        self.heartbeat = _remark(content, "heartbeat sentence")
        self.settings = link_button(tr("Quorum settings..."), "quorum settings", self.settings_wanted.emit)
        self.table = SurvivalTable(content)
        self.models = Section(tr("Failures that each quorum model can sustain"), "quorum models", (self.table,))
        keep_space(self.settings, self.models.button)
        self.controls = QWidget(self)
        self.controls.setLayout(hbox(spring(), self.settings, margins=0))
        parts = (self.model, self.diagram, self.heartbeat, self.models)
        content.setLayout(vbox(*parts, spring(1), margins=(14, 12, 14, 12), spacing=6))
        self.setWidget(content)
        self.tab_stops = (self.settings, self.diagram, self.models.button, self.table)
        cluster_view.refreshed.connect(self._on_refresh)

    def _on_refresh(self, refresh: Refresh) -> None:
        if refresh and self.isVisible():
            self.refresh()

    def showEvent(self, event: QShowEvent) -> None:
        """Show what has changed meanwhile."""
        super().showEvent(event)
        self.refresh()

    def refresh(self) -> None:
        """Update everything."""
        cluster = self._cluster_view.cluster
        count = count_votes(cluster, self._cluster_view.quorum_status)
        self.banner.show_brief(Brief(count.sentence, count.tone))
        self.model.setText("\n".join(filter(None, (count.explanation, _model_text(cluster, count)))))
        self.diagram.show_count(count)
        self.table.show_rows(survivals(cluster), count.status.model)
        self.heartbeat.setText(heartbeat_sentence(cluster))


def _model_text(cluster: Cluster, count: VoteCount) -> str:
    chosen = cluster.quorum.model is not None
    model = tr(label(count.status.model))
    model_text = model if chosen else tr("{model} (recommended default)", model=model)
    if cluster.profile.features.dynamic_quorum:
        return tr("{model} with dynamic quorum. Nodes that leave the cluster lose their votes.", model=model_text)
    return tr(
        "{model}. Windows Server {profile} doesn't support dynamic quorum.",
        model=model_text,
        profile=cluster.profile.title,
    )


def _remark(parent: QWidget, name: str) -> QLabel:
    return selectable(WrappedLabel(parent=parent, tone=Ink.MUTED, name=name))


@dataclass(frozen=True)
class Boxes:
    """The positions of the voters."""

    places: tuple[QRectF, ...]
    columns: int
    height: float


def lay_out(voter_count: int, width: float) -> Boxes:
    """Lay out the voters in a picture of this width."""
    room = max(_MIN_BOX_WIDTH, width - 2 * _MARGIN)
    columns = max(1, min(voter_count, int((room + _GAP) // (_MIN_BOX_WIDTH + _GAP))))
    box_width = min(_MAX_BOX_WIDTH, (room + _GAP) / columns - _GAP)
    places = []
    for number in range(voter_count):
        row, column = divmod(number, columns)
        left = _MARGIN + column * (box_width + _GAP)
        top = _BOX_TOP + row * (_BOX_HEIGHT + _GAP)
        places.append(QRectF(left, top, box_width, _BOX_HEIGHT))
    rows = -(-voter_count // columns)
    return Boxes(tuple(places), columns, _BOX_TOP + rows * (_BOX_HEIGHT + _GAP) + _MARGIN)


class VoteDiagram(PaintedChart):
    """The diagram of the quorum's votes. Its items are the numbers of the ballots."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("votes", tr("Votes"), parent)
        self._count: VoteCount | None = None
        self.boxes = lay_out(0, 0.0)

    @property
    def ballots(self) -> Sequence[Ballot]:
        """The ballots that are drawn."""
        return self._count.ballots if self._count is not None else ()

    def show_count(self, count: VoteCount) -> None:
        """Show another vote count."""
        if count != self._count:
            self._count = count
            self._lay_out()
            self.show_change()

    def sizeHint(self) -> QSize:
        """Return the height that the rows need."""
        return QSize(round(_MIN_BOX_WIDTH * 2), round(self.boxes.height))

    def items(self) -> Sequence[int]:
        """Return the numbers of the ballots."""
        return range(len(self.ballots))

    def place_of(self, item: int) -> QRectF:
        """Return a voter's box."""
        return self.boxes.places[item]

    def text_of(self, item: int) -> str:
        """Describe a ballot in one line."""
        return self.ballots[item].text if item < len(self.ballots) else ""

    def summary(self) -> str:
        """Describe the result of the vote count."""
        return self._count.sentence if self._count is not None else ""

    def subject_of(self, item: int) -> Ref | None:
        """Return the object that a voter represents, or None for a share."""
        return self.ballots[item].ref if item < len(self.ballots) else None

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        """Paint the bar and the visible boxes."""
        if self._count is None:
            return
        _paint_bar(painter, self._count, self.width())
        for number, (ballot, place) in enumerate(zip(self.ballots, self.boxes.places, strict=True)):
            if visible.intersects(place.toRect()):
                _paint_voter(painter, ballot, place, is_chosen=number == self.current)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Resize the boxes to the available space."""
        super().resizeEvent(event)
        self._lay_out()

    def _lay_out(self) -> None:
        self.boxes = lay_out(len(self.ballots), float(self.width()))
        self.columns = self.boxes.columns
        self.setMinimumHeight(round(self.boxes.height))


def _paint_bar(painter: QPainter, count: VoteCount, width: float) -> None:
    """Paint one segment per vote, those that count first, and a line that marks the majority."""
    tally = count.status.tally
    scheme = colors()
    vote_width = min((width - 2 * _MARGIN) / max(1, tally.votes), 56.0)
    for number in range(tally.votes):
        segment = QRectF(_MARGIN + number * vote_width + 1, _BAR_TOP, vote_width - 2, _BAR_HEIGHT)
        if number < tally.present:
            box(painter, segment, 3, scheme.of(count.tone))
        else:
            box(painter, segment, 3, None, scheme.muted, is_dashed=True)
    x = _MARGIN + tally.needed * vote_width
    draw_line(painter, line_pen(scheme.text, 2), x, _BAR_TOP - 5, x, _BAR_TOP + _BAR_HEIGHT + 5)
    required = tr("{needed} required", needed=tally.needed)
    metrics = painter.fontMetrics()
    left = max(_MARGIN, x - metrics.horizontalAdvance(required))
    write(painter, QRectF(left, 2, 200, metrics.height()), required, scheme.text)


def _paint_voter(painter: QPainter, ballot: Ballot, place: QRectF, *, is_chosen: bool) -> None:
    """Paint icon, name, state and vote. A missing vote is also dashed, so that color is never the only cue."""
    scheme = colors()
    if is_chosen:
        box(painter, place, 6, scheme.selected, scheme.accent, 2)
    elif ballot.counts and ballot.is_known:
        box(painter, place, 6, scheme.base, scheme.muted if ballot.rating is Rating.UNKNOWN else scheme.good)
    else:
        box(painter, place, 6, scheme.base, scheme.muted, is_dashed=True)
    painter.drawPixmap(place.topLeft() + QPointF(10, 10), pixmap(*ballot.icon, 20))
    muted = scheme.on_selected if is_chosen else scheme.muted
    state_color = muted
    if ballot.rating is not None and ballot.rating.is_trouble:
        state_color = scheme.of(ballot.rating)
    height = painter.fontMetrics().height()
    line = QRectF(place.left() + 40, place.center().y() - height / 2, place.width() - 48, height)
    write(
        painter, line.translated(0, -height), ballot.name, scheme.on_selected if is_chosen else scheme.text, bold=True
    )
    write(painter, line, fitting(painter, line.width(), ballot.state, ballot.short_state or ballot.state), state_color)
    write(painter, line.translated(0, height), ballot.vote_text, muted)


class SurvivalTable(QTreeWidget):
    """The table of how many failures each quorum model survives."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        titles = (tr("Model"), tr("Votes"), tr("Nodes that can fail"), tr("Without its witness"), tr("Remark"))
        set_up_listing(self, "survival", tr("Failures that each quorum model can sustain"), titles, widths=None)
        self.setUniformRowHeights(False)
        self.setWordWrap(True)
        self.setSelectionMode(QAbstractItemView.SelectionMode.NoSelection)
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.header().setStretchLastSection(True)
        self.header().setSectionResizeMode(QHeaderView.ResizeMode.Fixed)
        self._shown: tuple[tuple[Survival, ...], QuorumModel] | None = None

    def show_rows(self, rows: tuple[Survival, ...], chosen: QuorumModel) -> None:
        """Show one row per model. The selected one is checked and bold."""
        if self._shown == (rows, chosen):
            return
        self._shown = (rows, chosen)
        self.clear()
        for row in rows:
            self.addTopLevelItem(_item(row, is_chosen=row.model is chosen))
        for column in range(self.columnCount() - 1):
            needed = max(self.sizeHintForColumn(column), self.header().sectionSizeHint(column))
            self.setColumnWidth(column, needed + _TABLE_GAP)
        self._fit_remarks()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Wrap the remarks to the width that is left for them."""
        super().resizeEvent(event)
        if event.size().width() != event.oldSize().width():
            self._fit_remarks()

    def _fit_remarks(self) -> None:
        last = self.columnCount() - 1
        metrics = self.fontMetrics()
        height = self.header().sizeHint().height()
        items = list(filter(None, map(self.topLevelItem, range(self.topLevelItemCount()))))
        # In a narrow window, the nodes that can fail are wrapped too, so that a remark gets more than a word per line.
        shared = self.viewport().width() - self.columnViewportPosition(last) + self.columnWidth(_NODES_COLUMN)
        unwrapped = (
            max((metrics.horizontalAdvance(item.text(_NODES_COLUMN)) for item in items), default=0) + 3 * _TABLE_GAP
        )
        nodes_width = max(self.header().sectionSizeHint(_NODES_COLUMN), min(unwrapped, 2 * shared // 5))
        self.setColumnWidth(_NODES_COLUMN, nodes_width)
        widths = {_NODES_COLUMN: nodes_width, last: max(_MIN_REMARK_WIDTH, shared - nodes_width)}
        for item in items:
            texts = (
                metrics.boundingRect(0, 0, width - 2 * _TABLE_GAP, 0, Qt.TextFlag.TextWordWrap, item.text(column))
                for column, width in widths.items()
            )
            text_height = max(metrics.height(), *(text.height() for text in texts))
            item.setSizeHint(last, QSize(_MIN_REMARK_WIDTH, text_height + _TABLE_GAP))
            height += item.sizeHint(last).height()
        self.setFixedHeight(height + 2 * self.frameWidth() + 6)


def _item(row: Survival, *, is_chosen: bool) -> QTreeWidgetItem:
    remark = row.remark
    if row.is_recommended:
        remark = f"{tr('Recommended.')} {remark}".strip()
    item = QTreeWidgetItem([tr(label(row.model)), row.votes, row.with_witness, row.without_witness, remark])
    item.setIcon(0, icon("circle-check", Ink.ACCENT) if is_chosen else icon("circle", Ink.MUTED))
    font = QFont(item.font(0))
    font.setBold(is_chosen)
    item.setFont(0, font)
    for column in range(5):
        item.setToolTip(column, item.text(column))
    return item
