"""Today's use of each resource as a bar up to its limit. It replaces the chart while there is no trend."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import QRectF
from PySide6.QtGui import QColor, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.capacity import CapacityResource, SpareFor
from hvgui.cluster.results.margin_limits import NEARLY_FULL
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import PictureSpot, write
from hvgui.gui.features.capacity.chart import MIN_HEIGHT
from hvgui.gui.graphs.colors import ColorRole, grid_color, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_MAX_ROW_HEIGHT = 110
_MIN_BAR_HEIGHT = 4
_BAR_SHARE = 0.45
"""Of what a row's text leaves."""
_MARGIN = 4
_RADIUS = 4
_QUIET_OPACITY = 0.45


class UseBar(NamedTuple):
    """A resource as it is, and after the selected option if that changes it."""

    resource: CapacityResource
    option: CapacityResource | None
    is_selected: bool


class UseBars(PaintedGraph):
    """A row for each resource, and below them how to get dates."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("capacity bars", tr("Use today"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMinimumHeight(MIN_HEIGHT)
        self.bars: Sequence[UseBar] = ()
        self._spare_for = SpareFor.NODE

    def show_bars(self, bars: Sequence[UseBar], spare_for: SpareFor) -> None:
        """Draw these rows. The limits of the nodes are those after the failure in `spare_for`."""
        self._spare_for = spare_for
        self.bars = bars
        self.show_change()

    def spots(self) -> list[PictureSpot]:
        """Return the rows."""
        room = self.height() - self.fontMetrics().height() - 2 * _MARGIN
        height = min(_MAX_ROW_HEIGHT, room / max(1, len(self.bars)))
        top = (room - height * len(self.bars)) / 2 + 1
        spots = []
        for row, bar in enumerate(self.bars):
            place = QRectF(1, top + row * height, self.width() - 2, height)
            text = f"{bar.resource.title}: {_use_text(bar.resource, self._spare_for)}. {_option_text(bar)}"
            spots.append(PictureSpot(place, text.strip()))
        return spots

    def table(self) -> GraphTable:
        rows = []
        for bar in self.bars:
            for resource, is_option in ((bar.resource, False), (bar.option, True)):
                if resource is not None:
                    limit = resource.limit if resource.is_limit_known else None
                    rows.append((resource.title, resource.used, limit, resource.unit, resource.is_assumed, is_option))
        return GraphTable(("resource", "used", "limit", "unit", "assumed", "with_option"), rows)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        """Paint the rows and the hint."""
        for bar, spot in zip(self.bars, self.spots(), strict=True):
            self._paint_row(painter, bar, spot.rect.adjusted(_MARGIN, 0, -_MARGIN, 0))
        line = self.fontMetrics().height()
        hint = tr("There is too little history for dates. To get them, click Change the question and enter a growth.")
        write(painter, QRectF(_MARGIN, self.height() - line - _MARGIN, self.width(), line), hint, colors().muted)

    def _paint_row(self, painter: QPainter, bar: UseBar, place: QRectF) -> None:
        metrics = self.fontMetrics()
        left_over = place.height() - metrics.height() - _MARGIN
        bar_height = max(_MIN_BAR_HEIGHT, _BAR_SHARE * left_over)
        words = QRectF(place.left(), place.top() + (left_over - bar_height) / 2, place.width(), metrics.height())
        track = QRectF(place.left(), words.bottom() + _MARGIN, place.width(), bar_height)
        use = _use_text(bar.resource, self._spare_for)
        for text, color in ((_option_text(bar), line_color(ColorRole.THIRD)), (use, QColor(colors().text))):
            if text:
                write(painter, words, text, color, is_right=True)
                words.setWidth(max(0.0, words.width() - metrics.horizontalAdvance(text) - 4 * _MARGIN))
        write(painter, words, bar.resource.title, colors().text, bold=bar.is_selected)
        box(painter, track, _RADIUS, grid_color())
        if not bar.resource.is_limit_known:
            return
        filled = QRectF(track)
        filled.setWidth(track.width() * min(1.0, bar.resource.share))
        box(painter, filled, _RADIUS, _bar_color(bar))
        if (share := _share_with_option(bar)) is not None:
            left = track.left() + (track.width() - 3) * min(1.0, share)
            painter.fillRect(QRectF(left, track.top() - 3, 3, track.height() + 6), line_color(ColorRole.THIRD))


def _bar_color(bar: UseBar) -> QColor:
    resource = bar.resource
    if resource.is_assumed:
        return QColor(colors().muted)
    if resource.runway.is_over:
        return QColor(colors().of(Rating.BAD))
    if resource.is_stored and resource.share >= NEARLY_FULL:
        return QColor(colors().of(Rating.WARNING))
    color = QColor(line_color(ColorRole.MAIN))
    if not bar.is_selected:
        color.setAlphaF(_QUIET_OPACITY)
    return color


def _use_text(resource: CapacityResource, spare_for: SpareFor) -> str:
    used = resource.format(resource.used)
    limit = resource.format(resource.limit)
    if not resource.is_limit_known:
        text = tr("{used} used; the limit isn't known" if resource.is_in_bytes else "The limit isn't known", used=used)
    elif resource.is_stored:
        text = tr("{used} of {limit}", used=used, limit=limit)
    elif resource.kind == "cpu":
        text = f"{used} {spare_for.phrase}"
    else:
        template = "{used}, but only {limit} fit {failure}" if resource.share > 1 else "{used} of {limit} {failure}"
        text = tr(template, used=used, limit=limit, failure=spare_for.phrase)
    return marked(text, resource.is_assumed)


def _share_with_option(bar: UseBar) -> float | None:
    option = bar.option
    if option is None or not option.is_limit_known or option.limit <= 0:
        return None
    planned = 0.0 if option.planned is None else option.planned[1]
    return (option.used + planned) / option.limit


def _option_text(bar: UseBar) -> str:
    share = _share_with_option(bar)
    if share is None:
        return ""
    return marked(tr("With the option: {percent} %", percent=f"{100 * share:,.0f}"), bar.resource.is_assumed)
