"""The space bar: what takes the space of a volume, what a job would add, and how far the disks can grow."""

from collections.abc import Collection

from PySide6.QtCore import QLineF, QRectF, QSize, Qt
from PySide6.QtGui import QBrush, QColor, QPainter, QPen, QRegion, QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import SpaceLedger, StoragePlace, known_room
from hvgui.cluster.rules.vms.vm_lookup import namesakes_in
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, dashed_box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PictureSpot
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.space.space_parts import (
    NO_CHANGE,
    SpaceChange,
    SpacePart,
    SpacePartKind,
    SpacePicture,
    space_picture,
    without_stand_ins,
)
from hvgui.gui.style.translate import tr

_OVERHANG = 4
"""How far the line at the volume's end rises above the bar."""
_TALL_BAR_LINES = 7.0
_HATCH_GAP, _HATCH_HEIGHT = 4, 9
_MIN_JOB_WIDTH = 7.0
"""A job's part stays visible, however small it is."""
_MIN_VOLUME_SHARE = 0.8
"""The volume keeps this share of the width, however far beyond its end the disks can grow."""
_MIN_LABEL_LETTERS = 12
_OF_JOB = (SpacePartKind.NEW, SpacePartKind.FOCUS, SpacePartKind.LEAVING, SpacePartKind.GAINED)
_DASHED = (SpacePartKind.NEW, SpacePartKind.LEAVING, SpacePartKind.GAINED)
_EMPTY = (SpacePartKind.FREE, SpacePartKind.GAINED)


class SpaceBar(PaintedGraph):
    """Blue is a VM, amber is worth a look, and dashed is what a job changes."""

    def __init__(self, parent: QWidget | None = None, *, bar_lines: float = 2.7, adds_up: bool = False) -> None:
        """`bar_lines`: the height of the bar itself, in lines of text. For `adds_up`, see `space_picture`."""
        super().__init__("space bar", tr("Space in use"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.picture = SpacePicture()
        self._adds_up = adds_up
        self._usual_bar_lines = bar_lines
        self._bar_lines = bar_lines
        self._cluster: Cluster | None = None
        self._ledger = SpaceLedger(StoragePlace())
        self._change = NO_CHANGE
        self._free_bytes: int | None = None
        self._basis: tuple[object, ...] = ()
        self._focus: Collection[VmId] | None = None

    def show_place(
        self,
        cluster: Cluster,
        place: StoragePlace,
        change: SpaceChange = NO_CHANGE,
        focus: Collection[VmId] | None = None,
    ) -> None:
        """Show a place as it is now. With a `focus`, those VMs stand out and all others are gathered."""
        if place != self._ledger.place:
            self._ledger = SpaceLedger(place)
        label_share = 3.2 * self.inks.line / max(1, self.width())
        use = self._ledger.use_in(cluster)
        self._cluster = cluster
        self._focus = focus
        # Files grow about once a minute, and this is called several times a second.
        free_bytes = known_room(cluster, place)
        basis = (place, self._ledger.renames, namesakes_in(cluster), use, free_bytes, change, focus, label_share)
        if basis == self._basis:
            return
        self._basis = basis
        read_use = without_stand_ins(cluster, place, use)
        picture = space_picture(cluster, read_use, change, focus, label_share, adds_up=self._adds_up)
        if picture != self.picture or change != self._change or free_bytes != self._free_bytes:
            self._free_bytes = free_bytes
            self.picture = picture
            self._change = change
            self.show_change()

    @property
    def caption(self) -> str:
        """The line below the bar."""
        picture = self.picture
        place = self._ledger.place
        if picture.size is None and self._free_bytes is not None:
            return tr("{free} is free. The drive's size wasn't read", free=format_bytes(self._free_bytes))
        if picture.size is None and place.is_local and not place.drive:
            return tr("The free space of a local disk isn't known")
        if picture.size is None:
            return tr("The free space wasn't read")
        if self._change.caption:
            return self._change.caption
        sentences = []
        if picture.excess_bytes:
            excess = format_bytes(picture.excess_bytes)
            sentences.append(tr("The bar adds {size} for estimated memory files", size=excess))
        if picture.left_out_bytes:
            sentences.append(tr("{size} of memory files aren't counted", size=format_bytes(picture.left_out_bytes)))
        is_all_read = not any(part.is_minimum for part in picture.parts)
        if picture.growth_bytes and is_all_read and not self._change.is_leaving:
            grown = format_bytes(picture.taken_bytes + picture.growth_bytes)
            sentences.append(tr("The disks can grow to {size}", size=grown))
        return ". ".join(sentences)

    def table(self) -> GraphTable:
        rows = [(part.label, part.size_bytes, part.is_minimum, part.note) for part in self.picture.parts]
        return GraphTable(("part", "size_bytes", "is_minimum", "note"), rows)

    def set_tall(self, is_tall: bool) -> None:
        """Take more height, in place of a graph."""
        bar_lines = _TALL_BAR_LINES if is_tall else self._usual_bar_lines
        if bar_lines != self._bar_lines:
            self._bar_lines = bar_lines
            self.updateGeometry()
            self.show_change()

    def sizeHint(self) -> QSize:
        return QSize(240, round(self._hatch_top + _HATCH_HEIGHT + self.inks.line + 3))

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Name as many VMs as fit."""
        super().resizeEvent(event)
        if self._cluster is not None and self._focus is None:
            self.show_place(self._cluster, self._ledger.place, self._change)

    # Where things are

    @property
    def _bar_height(self) -> int:
        return round(self._bar_lines * self.inks.line)

    @property
    def _hatch_top(self) -> int:
        return _OVERHANG + self._bar_height + _HATCH_GAP

    def _x_of(self, position_bytes: float) -> float:
        picture = self.picture
        if picture.size is None:
            return self.width() * position_bytes / max(1, picture.taken_bytes)
        size_bytes = max(1, picture.size.size_bytes)
        volume_share = max(_MIN_VOLUME_SHARE, size_bytes / max(1, picture.taken_bytes + picture.growth_bytes))
        label_width = text_width(self.inks.small_bold, format_bytes(size_bytes)) + 8
        volume_width = min(volume_share * self.width(), self.width() - label_width)
        return min(self.width(), volume_width * position_bytes / size_bytes)

    def _boxes(self) -> list[tuple[SpacePart, QRectF]]:
        parts = self.picture.parts
        file_bytes = sum(part.size_bytes for part in parts if part.kind not in _EMPTY)
        # With deduplication, files are larger than the space that they take.
        file_scale = self.picture.taken_bytes / max(1, file_bytes)
        boxes = []
        left = position_bytes = 0.0
        for part in parts:
            if part.kind in _EMPTY:
                position_bytes += part.size_bytes
            else:
                position_bytes += part.size_bytes * file_scale
            width = max(0.0, self._x_of(position_bytes) - left)
            if part.kind in _OF_JOB:
                width = max(width, _MIN_JOB_WIDTH)
            boxes.append((part, QRectF(left, _OVERHANG, width, self._bar_height)))
            left += width
        return boxes

    def spots(self) -> list[PictureSpot]:
        spots = []
        for part, rect in self._boxes():
            if part.vm is None:
                spots.append(PictureSpot(rect, part.tooltip))
            else:
                spots.append(PictureSpot(rect, part.tooltip, vm_ref(part.vm)))
        return spots

    # Painting

    def paint(self, painter: QPainter, _sight: QRegion) -> None:
        if self._cluster is None:
            return
        inks, size = self.inks, self.picture.size
        whole = QRectF(0, _OVERHANG, self.width(), self._bar_height)
        if size is not None:
            whole.setWidth(self._x_of(size.size_bytes))
        box(painter, whole, 5, faded(inks.muted, 0.07), inks.border)
        unlabeled: list[str] = []
        for part, rect in self._boxes():
            ink = self._paint_box(painter, part, rect.adjusted(0.75, 1, -0.75, -1))
            if self._label_width(part) <= rect.width():
                self._paint_label(painter, part, rect, ink)
            elif (part.size_bytes or part.is_minimum) and part.kind in _OF_JOB:
                unlabeled.insert(0, f"{part.label}: {part.size_text}")
            elif part.size_bytes and (part.kind is SpacePartKind.NO_VM or self._focus is None):
                unlabeled.append(f"{part.label}: {part.size_text}")
        if size is not None:
            self._paint_growth(painter, whole.right())
            self._paint_end(painter, whole, size.size_bytes)
        below = QRectF(0, self.height() - inks.line, self.width(), inks.line)
        write(painter, below, self.caption, inks.small, inks.muted, RIGHT)
        below.setWidth(below.width() - text_width(inks.small, self.caption) - 12)
        while unlabeled and text_width(inks.small, ", ".join(unlabeled)) > below.width():
            unlabeled.pop()
        write(painter, below, ", ".join(unlabeled), inks.small, inks.text, LEFT)

    def _paint_box(self, painter: QPainter, part: SpacePart, rect: QRectF) -> QColor:
        """Paint the box of a part, and return the color for its text."""
        inks = self.inks
        if part.kind in _DASHED:
            return self._paint_dashed_box(painter, rect)
        ground, ink = {
            SpacePartKind.VM: (inks.shades[2], inks.on_shades[2]),
            SpacePartKind.FOCUS: (inks.accent, inks.on_accent),
            SpacePartKind.GATHERED: (inks.shades[0], inks.on_shades[0]),
            SpacePartKind.IMAGE: (inks.shades[1], inks.on_shades[1]),
            SpacePartKind.CHECKPOINT: (inks.grounds[Rating.WARNING], inks.text),
            SpacePartKind.NO_VM: (inks.grounds[Rating.WARNING], inks.text),
            SpacePartKind.FREE: (None, inks.muted),
        }[part.kind]
        if rect.width() > 0:
            box(painter, rect, 3, ground)
        if inks.is_contrast or (part.kind is SpacePartKind.FREE and part.note):
            box(painter, rect, 3, None, inks.border)
        return ink

    def _paint_dashed_box(self, painter: QPainter, rect: QRectF) -> QColor:
        inks, size = self.inks, self.picture.size
        ink = inks.accent
        if size is not None and self.picture.taken_bytes > size.used_bytes + size.room_bytes:
            ink = inks.tone(Rating.BAD)
        box(painter, rect, 3, inks.card)
        dashed_box(painter, rect, 3, ink, self._change.done_share)
        return ink

    def _label_width(self, part: SpacePart) -> int:
        """A long name may be shortened, but not until it can't be recognized."""
        name_width = text_width(self.inks.tiny, part.label[:_MIN_LABEL_LETTERS])
        return max(name_width, text_width(self.inks.small, part.size_text)) + 4

    def _paint_label(self, painter: QPainter, part: SpacePart, rect: QRectF, ink: QColor) -> None:
        inks = self.inks
        line_height = inks.line - 2
        upper = QRectF(rect.left() + 2, rect.center().y() - line_height, rect.width() - 4, line_height)
        font = inks.small_bold
        if part.kind is SpacePartKind.FREE or text_width(font, part.label) > upper.width():
            font = inks.small
        if text_width(font, part.label) > upper.width():
            font = inks.tiny
        write(painter, upper, part.label, font, ink, CENTER)
        write(painter, upper.translated(0, line_height), part.size_text, inks.small, ink, CENTER)

    def _paint_growth(self, painter: QPainter, end_x: float) -> None:
        if self._change.is_leaving:
            return
        from_x = self._x_of(self.picture.taken_bytes)
        to_x = self._x_of(self.picture.taken_bytes + self.picture.growth_bytes)
        self._hatch(painter, from_x, min(to_x, end_x), self.inks.muted)
        self._hatch(painter, max(from_x, end_x), to_x, self.inks.tone(Rating.BAD))

    def _hatch(self, painter: QPainter, from_x: float, to_x: float, color: QColor) -> None:
        if to_x > from_x:
            strip = QRectF(from_x, self._hatch_top, to_x - from_x, _HATCH_HEIGHT)
            painter.fillRect(strip, QBrush(faded(color, 0.75), Qt.BrushStyle.BDiagPattern))

    def _paint_end(self, painter: QPainter, whole: QRectF, size_bytes: int) -> None:
        inks = self.inks
        painter.setPen(QPen(inks.text, 1.5))
        painter.drawLine(QLineF(whole.right(), 0, whole.right(), self._hatch_top + _HATCH_HEIGHT + 2))
        # A part that doesn't fit on the volume has its own label there.
        if self.picture.taken_bytes <= size_bytes:
            beside = QRectF(whole.right() + 6, whole.top(), self.width(), whole.height())
            write(painter, beside, format_bytes(size_bytes), inks.small_bold, inks.text, LEFT)
