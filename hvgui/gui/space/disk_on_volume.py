"""A new disk on its volume: the file at full width, above the slice that it is of the volume's bar."""

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.graph import GraphTable, TableCell
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.space.room import ClaimState, RoomBar, describe_bar, describe_claim
from hvgui.gui.space.room_layout import BarLayout, Block, lay_out_bars
from hvgui.gui.space.room_painting import (
    END_OVERHANG,
    RADIUS,
    TEXT_PADDING,
    paint_end,
    paint_stripes,
    paint_track,
    write_first_that_fits,
)
from hvgui.gui.style.translate import tr

_BAR_LINES = 1.5
_FUNNEL_LINES = 1.1
_MAX_FUNNEL_LINES = 2.8
_TITLE_LINES = 1.3


class DiskOnVolume(PaintedGraph):
    """Shows a bar with one claim. The volume is to scale, because the file above it is the readable part."""

    takes_input = False

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("disk on volume", tr("The disk on its volume"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Preferred)
        self.bar: RoomBar | None = None
        self._activity = ""

    def show_disk(self, bar: RoomBar, activity: str = "") -> None:
        """Show the only claim of a bar. `activity`: what fills the file at the moment."""
        if (bar, activity) != (self.bar, self._activity):
            self.bar = bar
            self._activity = activity
            self.setMaximumHeight(self._height_with(_MAX_FUNNEL_LINES))
            self.show_change()

    def _height_with(self, funnel_lines: float) -> int:
        return round((_TITLE_LINES + 2 * _BAR_LINES + funnel_lines) * self.inks.line) + END_OVERHANG + 1

    def minimumSizeHint(self) -> QSize:
        return QSize(0, self._height_with(_FUNNEL_LINES))

    def sizeHint(self) -> QSize:
        return QSize(0, self._height_with(_MAX_FUNNEL_LINES))

    def summary(self) -> str:
        if self.bar is None:
            return ""
        return f"{describe_claim(self.bar.claims[0], self.bar.name)} {describe_bar(self.bar)}"

    def table(self) -> GraphTable:
        rows: list[tuple[TableCell, ...]] = []
        if self.bar is not None:
            (disk,) = self.bar.claims
            other_bytes = None if self.bar.capacity_bytes is None else self.bar.other_bytes
            rows += [(tr("Others"), other_bytes), (disk.name, disk.size_bytes), (tr("Growth"), disk.growth_bytes)]
            rows.append((tr("Free afterward"), self.bar.free_bytes))
        return GraphTable(("part", "size_bytes"), rows)

    @property
    def volume_layout(self) -> BarLayout | None:
        """The volume's bar as it's drawn."""
        return None if self.bar is None else lay_out_bars([self.bar], self.width() - 2, 0.0)[0]

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        layout = self.volume_layout
        if layout is None:
            return
        inks = self.inks
        bar_height = round(_BAR_LINES * inks.line)
        title = QRectF(0, 0, self.width(), inks.line)
        file = QRectF(0, round(_TITLE_LINES * inks.line), self.width() - 2, bar_height)
        volume = QRectF(0, self.height() - END_OVERHANG - 1 - bar_height, file.width(), bar_height)
        (block,) = layout.blocks
        piece = QRectF(block.left, volume.top(), block.width, bar_height)
        self._paint_title(painter, layout.bar, title)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(faded(line_color(ColorRole.THIRD), 0.12))
        painter.drawPolygon([file.bottomLeft(), file.bottomRight(), piece.topRight(), piece.topLeft()])
        fitting_share = 1 - layout.bar.excess_bytes / max(1, block.claims[0].whole_bytes)
        file_end = fitting_share * file.width()
        self._paint_file(painter, block, file, file_end)
        self._paint_sizes(painter, layout.bar, file, file_end)
        paint_track(painter, inks, layout, volume)
        self._paint_file(painter, block, piece, layout.end if layout.bar.excess_bytes else piece.right())
        self._paint_capacity(painter, layout, volume)

    def _paint_title(self, painter: QPainter, bar: RoomBar, place: QRectF) -> None:
        inks = self.inks
        state = self._describe_room(bar)
        write(painter, place, state, inks.small, inks.tone(Rating.WARNING if bar.has_trouble else None), RIGHT)
        place = place.adjusted(0, 0, -text_width(inks.small, state) - 2 * TEXT_PADDING, 0)
        title = tr("{disk} on {place}", disk=bar.claims[0].name, place=bar.name)
        write(painter, place, title, inks.bold, inks.text, LEFT)

    def _describe_room(self, bar: RoomBar) -> str:
        (disk,) = bar.claims
        if bar.free_bytes is None:
            return tr("The free space isn't known")
        if bar.excess_bytes:
            return tr("Only {size} of it have room", size=format_bytes(disk.whole_bytes - bar.excess_bytes))
        template = "{size} are free" if disk.state is ClaimState.STAYS else "{size} stay free"
        return "; ".join(filter(None, (self._activity, tr(template, size=format_bytes(bar.free_bytes)))))

    def _paint_file(self, painter: QPainter, block: Block, rect: QRectF, end_x: float) -> None:
        """Green, like the new disk in the guest's card and in the graph."""
        green = line_color(ColorRole.THIRD)
        box(painter, rect, RADIUS, QColor(self.inks.scheme.base))
        if block.filled_share:
            filled = QRectF(rect.left(), rect.top(), max(2.0, block.filled_share * rect.width()), rect.height())
            box(painter, filled, RADIUS, faded(green, 0.5))
        paint_stripes(painter, self.inks, rect.adjusted(end_x - rect.left(), 0, 0, 0))
        box(painter, rect, RADIUS, None, green, 1.2, is_dashed=block.filled_share < 1)

    def _paint_sizes(self, painter: QPainter, bar: RoomBar, file: QRectF, end_x: float) -> None:
        inks = self.inks
        (disk,) = bar.claims
        whole = format_bytes(disk.whole_bytes)
        left = [format_bytes(disk.filled_bytes)] if disk.filled_bytes else []
        right = tr("It can grow to {size}" if disk.growth_bytes else "Fixed size, {size}", size=whole)
        if bar.excess_bytes:
            paint_end(painter, inks, end_x, file)
            left = left or [tr("{size} fit", size=format_bytes(disk.whole_bytes - bar.excess_bytes))]
            right = tr("{size} more than {place} has", size=format_bytes(bar.excess_bytes), place=bar.name)
        width = min(file.width() / 2, text_width(inks.small, right) + 2)
        label = QRectF(file.right() - TEXT_PADDING - width, file.top() + 4, width, file.height() - 8)
        if bar.excess_bytes:
            box(painter, label.adjusted(-4, 0, 4, 0), RADIUS, QColor(inks.scheme.base))
        ink = inks.text if disk.filled_bytes * file.width() > disk.whole_bytes * label.left() else inks.muted
        write(painter, label, right, inks.small, inks.tone(Rating.BAD) if bar.excess_bytes else ink, RIGHT)
        room = QRectF(TEXT_PADDING, file.top(), min(end_x, label.left()) - 1.5 * TEXT_PADDING, file.height())
        write_first_that_fits(painter, room, left, inks.small, inks.text, LEFT)

    def _paint_capacity(self, painter: QPainter, layout: BarLayout, volume: QRectF) -> None:
        inks = self.inks
        if layout.bar.capacity_bytes is None:
            return
        paint_end(painter, inks, layout.end, volume)
        size = format_bytes(layout.bar.capacity_bytes)
        if layout.bar.excess_bytes:
            # The bar has no free part for it.
            above = QRectF(0, volume.top() - inks.line - 1, layout.end - TEXT_PADDING / 2, inks.line)
            write_first_that_fits(painter, above, [size], inks.small, inks.muted, RIGHT)
            return
        left = layout.blocks[0].right + TEXT_PADDING
        free = QRectF(left, volume.top(), layout.end - left - TEXT_PADDING, volume.height())
        write_first_that_fits(painter, free, [size], inks.small, inks.muted, RIGHT)
