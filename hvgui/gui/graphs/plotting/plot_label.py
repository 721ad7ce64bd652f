"""The label of a band or a limit in a plot. It moves out of the way of the lines, and never hides one."""

from collections.abc import Iterator, Sequence
from typing import Any

from PySide6.QtCore import QPointF, QRectF, QSizeF, Qt
from PySide6.QtGui import QBrush, QColor, QFont, QTransform
from PySide6.QtWidgets import QGraphicsRectItem, QGraphicsSimpleTextItem

from hvgui.gui.graphs.plotting.label_placement import LabelPlacer
from hvgui.gui.graphs.plotting.repainting import repaint_old_place

_DEPTH = -2
"""Below the lines, and above the opaque areas of a stack."""
_GAP = 5.0
_ROW_PIXELS = 4
_GROUND_OPACITY = 0.8
_LIMIT_COLUMNS = 6
_LIMIT_DISTANCES = (2.0, 6.0, 10.0)
"""How far a label may be from its limit. A curve may run right along that."""

_Place = tuple[int, float]
"""The number of one of the left edges that a label may have, and its top."""


class PlotLabel:
    """A text at a place in pixels. It stays there for as long as that is free, so that it doesn't hop."""

    def __init__(self, view_box: Any) -> None:
        self.item = QGraphicsSimpleTextItem()
        self.item.setFlag(QGraphicsSimpleTextItem.GraphicsItemFlag.ItemIgnoresTransformations)
        self.item.setZValue(_DEPTH)
        self._ground = QGraphicsRectItem(self.item)
        self._ground.setFlag(QGraphicsRectItem.GraphicsItemFlag.ItemStacksBehindParent)
        self._ground.setPen(Qt.PenStyle.NoPen)
        self._ground.setOpacity(_GROUND_OPACITY)
        view_box.addItem(self.item, ignoreBounds=True)
        self.area = QRectF()
        """Where the label is, in pixels."""
        self._size = QSizeF()
        self._look: object = None
        self._place: _Place | None = None
        self._basis: object = None
        """What `_place` was chosen for."""

    @property
    def span(self) -> tuple[float, float]:
        """The label's first and last pixel, with the gap that it keeps from the "now" line."""
        return self.area.left() - _GAP, self.area.right() + _GAP

    def dress(self, text: str, color: QColor, font: QFont, ground: QColor | None = None) -> None:
        """Set the text. A `ground` keeps grid lines from striking it through."""
        look = (text, color, font, ground)
        if look == self._look:
            return
        self._look = look
        repaint_old_place(self.item)
        self.item.setFont(font)
        self.item.setBrush(color)
        self.item.setText(text)
        self._size = self.item.boundingRect().size()
        self._ground.setRect(self.item.boundingRect().adjusted(-2, 2, 2, -2))
        self._ground.setBrush(QBrush() if ground is None else QBrush(ground))

    def hide(self) -> None:
        """Hide the label."""
        self.item.hide()
        self._place = None

    def place_in_band(
        self,
        room: LabelPlacer,
        left: float,
        right: float,
        grid: Sequence[float],
        *,
        may_leave: bool,
        prefers_right: bool = False,
    ) -> None:
        """Show the label as high as possible between two pixels, or if it `may_leave`, beside them.

        `grid`: its values.
        """
        width = self._size.width()
        lefts = []
        if right - left >= width + 4:
            lefts = [(left + right - width) / 2, left + 2, right - width - 2]
        if may_leave:
            sides = [left - width - _GAP, right + _GAP]
            lefts += reversed(sides) if prefers_right else sides
        lefts = [each for each in lefts if 0 <= each <= room.size.width() - width]
        if not lefts and may_leave:
            lefts = [0.0]
        if not lefts:
            self.hide()
            return
        tops = range(2, max(3, int(room.size.height() - self._size.height())), _ROW_PIXELS)

        def choices() -> Iterator[tuple[_Place, Sequence[float]]]:
            for levels in (grid, ()):
                for column in range(len(lefts)):
                    yield from (((column, float(top)), levels) for top in tops)

        self._settle(room, lefts, choices(), basis=(len(lefts), tuple(grid)), is_optional=not may_leave)

    def place_at_level(self, room: LabelPlacer, value: float, now_seconds: float) -> None:
        """Show the label as far left as possible above a horizontal line, because curves stay below a maximum."""
        width = self._size.width()
        last_left = max(_GAP, room.size.width() - width - _GAP)
        lefts = [_GAP + (last_left - _GAP) * column / _LIMIT_COLUMNS for column in range(_LIMIT_COLUMNS + 1)]
        now_x = room.x_of(now_seconds)
        # The "now" line would strike it through.
        lefts = [now_x + _GAP if left - _GAP < now_x < left + width + _GAP else left for left in lefts]
        y = room.y_of(value)

        def choices() -> Iterator[tuple[_Place, Sequence[float]]]:
            for distance in _LIMIT_DISTANCES:
                for column in range(len(lefts)):
                    yield (column, y - distance - self._size.height()), ()
                    yield (column, y + distance), ()

        self._settle(room, lefts, choices(), basis=y)

    def _settle(
        self,
        room: LabelPlacer,
        lefts: Sequence[float],
        choices: Iterator[tuple[_Place, Sequence[float]]],
        basis: object,
        *,
        is_optional: bool = False,
    ) -> None:
        """Take the first free choice, each with the levels that it avoids.

        If none is free, an optional label is left out. Another one goes below the lines, but never onto a label.
        """

        def area_of(place: _Place) -> QRectF:
            column, top = place
            return QRectF(QPointF(round(lefts[column]), round(top)), self._size)

        basis = (basis, room.size)
        if self._place is None or basis != self._basis or not room.is_free(area_of(self._place)):
            self._basis = basis
            self._place = None
            for place, levels in choices:
                if room.is_free(area_of(place), levels):
                    self._place = place
                    break
                may_cross_lines = self._place is None and place[1] >= 0 and not is_optional
                if may_cross_lines and not room.has_label_in(area_of(place)):
                    self._place = place
        if self._place is None:
            self.hide()
            return
        self._move_to(room, area_of(self._place))

    def _move_to(self, room: LabelPlacer, area: QRectF) -> None:
        room.take(area)
        # An item that is moved is painted again, even if it ends up where it was.
        if room.corner != self.item.pos():
            self.item.setPos(room.corner)
        if area != self.area:
            repaint_old_place(self.item)
            self.area = area
            self.item.setTransform(QTransform.fromTranslate(area.left(), area.top()))
        self.item.show()
