"""The strip above a VM's graphs: a band of the nodes that it was on, and the words of its marks."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import QEvent, QRectF, QSize
from PySide6.QtGui import QPainter, QRegion, QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.cards.card_style import CENTER, LEFT, box, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.graphs.axes import LEFT_WIDTH
from hvgui.gui.graphs.colors import line_color
from hvgui.gui.graphs.mark_bands import MIN_GAP_SHARE, ROLE_OF_KIND, MarkGroup, merge_marks, middle_seconds
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.model.vm_marks import VmMark
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr

_ROWS = 2
_BAND_PADDING = 5
_GAP = 3
_INDENT = 7
_BETWEEN_LABELS = 12
_MAX_TOOLTIP_LINES = 12


class NodeStay(NamedTuple):
    """A time that a VM has spent on one node."""

    name: str
    ref: Ref | None
    """None: the node is no longer there."""
    start_seconds: float
    end_seconds: float


class PlacedLabel(NamedTuple):
    """The words of some marks, and their place in the strip."""

    group: MarkGroup
    rect: QRectF
    mark_x: float


class StoryStrip(PaintedChart):
    """Has the time axis of the charts below it."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("vm story", tr("What has happened to the VM"), parent)
        self.stays: Sequence[NodeStay] = ()
        self.labels: list[PlacedLabel] = []
        self._marks: Sequence[VmMark] = ()
        self._span = (0.0, 1.0)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)

    def show_story(self, stays: Sequence[NodeStay], marks: Sequence[VmMark], span: tuple[float, float]) -> None:
        """Show the nodes and the marks of a time span."""
        if (stays, marks, span) == (self.stays, self._marks, self._span):
            return
        had_band = bool(self.stays)
        self.stays = stays
        self._marks = marks
        self._span = span
        if had_band != bool(stays):
            self.updateGeometry()
        self._place_labels()
        self.show_change()

    def sizeHint(self) -> QSize:
        return QSize(200, round(self._band_height + _GAP + _ROWS * self._row_height))

    @property
    def _band_height(self) -> float:
        return self.inks.line + _BAND_PADDING if self.stays else 0

    @property
    def _row_height(self) -> float:
        return self.inks.line - 1

    @property
    def _left(self) -> float:
        return round(LEFT_WIDTH * text_scale(self))

    def _x_of(self, seconds: float) -> float:
        start, end = self._span
        share = min(1.0, max(0.0, (seconds - start) / (end - start)))
        return self._left + share * (self.width() - self._left)

    # Placing the words

    def _place_labels(self) -> None:
        """Merge as few marks as possible. A single label always fits."""
        start, end = self._span
        gap_seconds = -1.0
        while (labels := self._try_groups(merge_marks(self._marks, start, gap_seconds))) is None:
            gap_seconds = max(1.5 * gap_seconds, MIN_GAP_SHARE * (end - start))
        self.labels = labels

    def _try_groups(self, groups: Sequence[MarkGroup]) -> list[PlacedLabel] | None:
        """Return a place for each label, or None if they don't fit. What matters most chooses first."""
        labels: list[PlacedLabel] = []
        for group in sorted(groups, key=lambda group: group.main.kind, reverse=True):
            x = self._x_of(middle_seconds(group.main, self._span[0]))
            places = [rect for rect in self._places_for(group.label, x) if _is_free(rect, labels)]
            if not places:
                return None
            rect = next((rect for rect in places if not _meets_stem(PlacedLabel(group, rect, x), labels)), places[0])
            labels.append(PlacedLabel(group, rect, x))
        return sorted(labels, key=lambda label: label.mark_x)

    def _places_for(self, text: str, x: float) -> list[QRectF]:
        """Return where a label may be: around its mark, or to one side of it. The row beside the charts is first."""
        width = min(text_width(self.inks.small_bold, text) + 2, self.width())
        lefts = [min(max(0.0, left), self.width() - width) for left in (x - width / 2, x - _GAP, x - width + _GAP)]
        tops = [self._band_height + _GAP + row * self._row_height for row in reversed(range(_ROWS))]
        return [QRectF(left, top, width, self._row_height) for top in tops for left in lefts]

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._place_labels()

    def changeEvent(self, event: QEvent) -> None:
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self._place_labels()

    # Painting

    def _rect_of(self, stay: NodeStay) -> QRectF:
        left = self._x_of(stay.start_seconds)
        return QRectF(left, 0, max(1.0, self._x_of(stay.end_seconds) - left), self._band_height)

    def spots(self) -> list[PictureSpot]:
        spots = [PictureSpot(self._rect_of(stay), _stay_text(stay), stay.ref) for stay in self.stays]
        return spots + [PictureSpot(label.rect, _group_text(label.group)) for label in self.labels]

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        if self.stays:
            write(painter, QRectF(2, 0, self._left, self._band_height), tr("Node"), inks.small, inks.muted, LEFT)
        for number, stay in enumerate(self.stays):
            # Neighbors differ in their shade, and the present node has the stronger one.
            shade = (len(self.stays) - number) % 2 if len(self.stays) > 1 else 0
            rect = self._rect_of(stay).adjusted(1 if number else 0, 0, 0, 0)
            box(painter, rect, 3, inks.shades[shade], inks.border if inks.is_contrast else None)
            room = rect.adjusted(_INDENT, 0, -2, 0)
            if room.width() > min(text_width(inks.small, stay.name), 3 * inks.line):
                write(painter, room, stay.name, inks.small, inks.on_shades[shade], LEFT)
        for label in self.labels:
            color = line_color(ROLE_OF_KIND[label.group.main.kind])
            write(painter, label.rect, label.group.label, inks.small_bold, color, CENTER)
            is_in_upper_row = label.rect.bottom() < self.height() - _GAP
            if is_in_upper_row and not _meets_stem(label, self.labels):
                draw_line(painter, line_pen(color, 1), label.mark_x, label.rect.bottom(), label.mark_x, self.height())


def _is_free(rect: QRectF, labels: Sequence[PlacedLabel]) -> bool:
    with_room = rect.adjusted(-_BETWEEN_LABELS, 1, _BETWEEN_LABELS, -1)
    return not any(with_room.intersects(other.rect) for other in labels)


def _meets_stem(label: PlacedLabel, labels: Sequence[PlacedLabel]) -> bool:
    """Return whether the stem of a label in the upper row would cross one in the lower row, and this is either."""
    for other in labels:
        upper, lower = sorted((label, other), key=lambda placed: placed.rect.top())
        if upper.rect.top() < lower.rect.top() and lower.rect.left() < upper.mark_x < lower.rect.right():
            return True
    return False


def _stay_text(stay: NodeStay) -> str:
    start, end = (clock_seconds(nanoseconds(max(0.0, seconds))) for seconds in (stay.start_seconds, stay.end_seconds))
    return tr("On {node} from {start} to {end}.", node=stay.name, start=start, end=end)


def _group_text(group: MarkGroup) -> str:
    marks = sorted(group.marks, key=lambda mark: mark.began_ns)[-_MAX_TOOLTIP_LINES:]
    return "\n".join(tr("{time}: {mark}.", time=clock_seconds(mark.began_ns), mark=mark.text) for mark in marks)
