"""The picture of room: a bar for each node and volume, whose blocks can be pointed at, selected and dragged."""

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

from PySide6.QtCore import QEvent, QPointF, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QColor, QFocusEvent, QKeyEvent, QMouseEvent, QPainter, QRegion
from PySide6.QtWidgets import QApplication, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.graphs.graph import GraphTable, TableCell
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.space.room import Claim, ClaimState, RoomBar, RoomPlace, describe_bar, describe_claim, describe_free
from hvgui.gui.space.room_layout import BarLayout, Block, lay_out_bars
from hvgui.gui.space.room_painting import paint_block, paint_end, paint_name, paint_track
from hvgui.gui.style.translate import tr

_MIN_ROW_LINES = 1.45
_BAR_SHARE = 0.7
_GAP = 12
_MAX_NAME_SHARE = 0.22
_NAME_PADDING = 10
_MAX_READABLE_LINES = 5.5
_WIDEST_FIGURE = "Lacks 888 GB"
_STEPS = {Qt.Key.Key_Up: -1, Qt.Key.Key_Down: 1}


class _Row(NamedTuple):
    layout: BarLayout
    whole: QRectF
    line: QRectF
    """The width that bars can have."""
    heading: str
    """The title above the first bar of a kind."""


class _Part(NamedTuple):
    """A bar, or one of its blocks. Its number is an item of the picture."""

    row_number: int
    rect: QRectF
    block: Block | None = None

    @property
    def claims(self) -> Sequence[Claim]:
        return () if self.block is None else self.block.claims

    @property
    def keys(self) -> list[Hashable]:
        return [claim.key for claim in self.claims]


class RoomPicture(PaintedGraph):
    """Shows `RoomBar`s. If `list_targets` is set, a block can be dragged to another bar, or sent there by keyboard."""

    max_row_lines = 2.5
    """The most height that a bar takes, in lines of text."""

    pointed = Signal(object)
    """Emitted with the keys of the block under the pointer, or with none."""
    row_chosen = Signal(object)
    dropped = Signal(object, object)
    """Emitted with the key of a block, and the place that the user wants for it."""

    def __init__(self, parent: QWidget | None = None, *, many: str = "{count} VMs", has_headings: bool = True) -> None:
        """`many`: the name of a block that stands for several."""
        super().__init__("room", tr("What fits where"), parent)
        self.setMouseTracking(True)
        self.bars: Sequence[RoomBar] = ()
        self.list_targets: Callable[[Hashable], Mapping[RoomPlace, str]] | None = None
        """Returns the places that a block can be given, each with why it can't go there, or an empty string."""
        self._many = many
        self._has_headings = has_headings
        self._shows_present = False
        self._selected_key: Hashable = None
        self._pointed_keys: list[Hashable] = []
        self._pressed: tuple[QPointF, _Part] | None = None
        self._targets: Mapping[RoomPlace, str] | None = None
        """Those of the block that is being dragged."""
        self._pointer = QPointF()
        self._laid_out_for: object = None
        self._laid_out: tuple[list[_Row], list[_Part]] = ([], [])

    def show_bars(self, bars: Sequence[RoomBar], *, selected_key: Hashable = None, shows_present: bool = False) -> None:
        """Show other bars. The keyboard stays on its block. `shows_present`: no job is ahead."""
        if (bars, selected_key, shows_present) == (self.bars, self._selected_key, self._shows_present):
            return
        focused = self._part(self.current)
        self.bars = bars
        self._selected_key = selected_key
        self._shows_present = shows_present
        self._laid_out_for = None
        self.setMinimumHeight(round(self._headings_height + len(bars) * _MIN_ROW_LINES * self.inks.line))
        if focused is not None and focused.block is not None:
            self._focus_on(focused.block.claims[0])
        self.show_change()

    def _focus_on(self, claim: Claim) -> None:
        for number, part in enumerate(self._parts):
            for other in part.claims:
                if (other.key, other.state, type(other.place)) == (claim.key, claim.state, type(claim.place)):
                    self.current = number

    def sizeHint(self) -> QSize:
        return QSize(0, round(self._headings_height + len(self.bars) * self.max_row_lines * self.inks.line))

    def table(self) -> GraphTable:
        rows: list[tuple[TableCell, ...]] = []
        for bar in self.bars:
            rows.append((bar.name, tr("Others"), "stays", None if bar.capacity_bytes is None else bar.other_bytes))
            for claim in bar.claims:
                state = claim.state.name.lower().replace("_", " ")
                rows.append((bar.name, claim.name, state, claim.whole_bytes if claim.is_size_known else None))
            rows.append((bar.name, tr("Free afterward"), "", bar.free_bytes))
        return GraphTable(("place", "part", "state", "size_bytes"), rows)

    # Where things are

    @property
    def _headings_height(self) -> float:
        return self._has_headings * len({bar.is_node for bar in self.bars}) * (self.inks.line + 2)

    @property
    def layouts(self) -> list[BarLayout]:
        """The bars as they are drawn."""
        return [row.layout for row in self._rows]

    @property
    def _rows(self) -> list[_Row]:
        return self._arranged()[0]

    @property
    def _parts(self) -> list[_Part]:
        return self._arranged()[1]

    def _arranged(self) -> tuple[list[_Row], list[_Part]]:
        basis = (self.size(), self.font().key())
        if basis != self._laid_out_for:
            self._laid_out_for = basis
            rows = list(self._place_rows())
            self._laid_out = rows, [part for number, row in enumerate(rows) for part in _parts_of(number, row)]
        return self._laid_out

    def _place_rows(self) -> Iterator[_Row]:
        inks = self.inks
        name_width = max((text_width(inks.bold, bar.name) for bar in self.bars), default=0)
        left = round(min(name_width, _MAX_NAME_SHARE * self.width()) + 1.5 * _GAP)
        width = max(1, self.width() - left - self._figure_width - _GAP / 2)
        height = (self.height() - self._headings_height) / max(1, len(self.bars))
        height = int(min(self.max_row_lines * inks.line, max(_MIN_ROW_LINES * inks.line, height)))
        bar_height = round(_BAR_SHARE * height)
        widths = (text_width(inks.tiny, claim.name) for bar in self.bars for claim in bar.claims)
        readable_width = min(max(widths, default=0) + _NAME_PADDING, _MAX_READABLE_LINES * inks.line)
        top = 0
        for is_node, bars in groupby(self.bars, key=lambda bar: bar.is_node):
            heading = ""
            if self._has_headings:
                heading = tr("Memory" if is_node else "Space")
                top += inks.line + 2
            for layout in lay_out_bars(list(bars), width, readable_width):
                line = QRectF(left, top + (height - bar_height) // 2, width, bar_height)
                yield _Row(layout, QRectF(0, top, self.width(), height), line, heading)
                heading = ""
                top += height

    @property
    def _figure_width(self) -> int:
        return text_width(self.inks.body, _WIDEST_FIGURE)

    def _part(self, item: int | None) -> _Part | None:
        return self._parts[item] if item is not None and item < len(self._parts) else None

    def items(self) -> Sequence[int]:
        return range(len(self._parts))

    def place_of(self, item: int) -> QRectF:
        part = self._part(item)
        return QRectF() if part is None else part.rect

    def text_of(self, item: int) -> str:
        part = self._part(item)
        if part is None:
            return ""
        bar = self.bars[part.row_number]
        if part.block is None:
            return describe_bar(bar)
        if len(part.block.claims) == 1:
            return describe_claim(part.block.claims[0], bar.name)
        names = list_names([claim.name for claim in part.block.claims], 5)
        size = format_bytes(sum(claim.whole_bytes for claim in part.block.claims))
        return tr("{names}: {size} in all, on {place}.", names=names, size=size, place=bar.name)

    def subject_of(self, _item: int) -> None:
        """No part opens anything."""

    def summary(self) -> str:
        sentences = list(map(describe_bar, self.bars))
        if self.list_targets is not None:
            sentences.append(tr("Shift+Up and Shift+Down send a block to another bar."))
        return " ".join(sentences)

    def item_at(self, place: QPointF) -> int | None:
        hits = [number for number, part in enumerate(self._parts) if part.rect.contains(place)]
        return hits[-1] if hits else None  # A block follows its bar.

    def next_item(self, across: int, down: int) -> int | None:
        part = self._part(self.current)
        if part is None or not down:
            item: int | None = super().next_item(across, 0)
            return item
        row_number = min(len(self.bars) - 1, max(0, part.row_number + down))
        return next(number for number, other in enumerate(self._parts) if other.row_number == row_number)

    # What the user does

    def choose(self, item: int) -> None:
        self.show_chosen(item)
        if keys := self._parts[item].keys:
            self.row_chosen.emit(keys[0])

    def _movable_claim(self, part: _Part | None) -> Claim | None:
        """Of a block that stands for several, one goes at a time."""
        if part is None or part.block is None or self.list_targets is None:
            return None
        return part.block.claims[-1]

    def _targets_of(self, claim: Claim) -> dict[RoomPlace, str]:
        targets = {} if self.list_targets is None else self.list_targets(claim.key)
        return {place: why_not for place, why_not in targets.items() if type(place) is type(claim.place)}

    def _point_at(self, keys: list[Hashable]) -> None:
        if keys != self._pointed_keys:
            self._pointed_keys = keys
            self.pointed.emit(keys)
            self.update()

    def mousePressEvent(self, event: QMouseEvent) -> None:
        part = self._part(self.item_at(event.position()))
        if event.button() is Qt.MouseButton.LeftButton and part is not None and self._movable_claim(part):
            self._pressed = (event.position(), part)
        super().mousePressEvent(event)

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        self._pointer = event.position()
        if self._pressed is None:
            part = self._part(self.item_at(self._pointer))
            self._point_at([] if part is None else part.keys)
            self.setCursor(Qt.CursorShape.OpenHandCursor if self._movable_claim(part) else Qt.CursorShape.ArrowCursor)
            return
        start, dragged = self._pressed
        is_far = (self._pointer - start).manhattanLength() >= QApplication.startDragDistance()
        if self._targets is None and is_far and (claim := self._movable_claim(dragged)):
            self._targets = self._targets_of(claim)
        if self._targets is not None:
            is_allowed = self._place_under_pointer() is not None
            self.setCursor(Qt.CursorShape.ClosedHandCursor if is_allowed else Qt.CursorShape.ForbiddenCursor)
            self.reveal(QRectF(self._pointer, self._pointer))
            self.update()

    def _place_under_pointer(self) -> RoomPlace | None:
        """Return the bar that would take the dragged block."""
        place = next((row.layout.bar.place for row in self._rows if row.whole.contains(self._pointer)), None)
        return place if place is not None and (self._targets or {}).get(place) == "" else None

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        self._pointer = event.position()
        claim = None if self._pressed is None else self._movable_claim(self._pressed[1])
        place = self._place_under_pointer()
        self._end_drag()
        if claim is not None and place is not None and place != claim.place:
            self.dropped.emit(claim.key, place)

    def _end_drag(self) -> None:
        self._pressed = None
        self._targets = None
        self.unsetCursor()
        self.update()

    def leaveEvent(self, event: QEvent) -> None:
        """No row stays marked."""
        super().leaveEvent(event)
        self._point_at([])

    def focusInEvent(self, event: QFocusEvent) -> None:
        super().focusInEvent(event)
        if self.current is None and self.bars:
            self.current = 0

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Shift with Up or Down sends a block to the next bar that can take it. Escape ends a drag."""
        step = _STEPS.get(Qt.Key(event.key()))
        if event.key() == Qt.Key.Key_Escape and self._targets is not None:
            self._end_drag()
        elif step is not None and event.modifiers() & Qt.KeyboardModifier.ShiftModifier:
            self._send_block(step)
        else:
            super().keyPressEvent(event)

    def _send_block(self, step: int) -> None:
        part = self._part(self.current)
        claim = self._movable_claim(part)
        if part is None or claim is None:
            return
        targets = self._targets_of(claim)
        following = self.bars[part.row_number + 1 :] if step > 0 else self.bars[: part.row_number][::-1]
        place = next((bar.place for bar in following if targets.get(bar.place) == ""), None)
        if place is not None:
            self.dropped.emit(claim.key, place)

    # Painting

    def paint(self, painter: QPainter, visible: QRegion) -> None:
        line_height = self.inks.line
        in_view = {
            number
            for number, row in enumerate(self._rows)
            if visible.intersects(row.whole.adjusted(0, -line_height - 2, 0, 0).toRect())
        }
        for number in in_view:
            self._paint_bar(painter, self._rows[number])
        for part in self._parts:
            if part.row_number in in_view and part.block is not None:
                self._paint_block(painter, self._rows[part.row_number], part.block, part.rect)
        for number in in_view:
            self._paint_end(painter, self._rows[number])
        self._paint_hint(painter)
        self._paint_dragged_block(painter)
        if self.hasFocus() and self.current is not None and self._pressed is None:
            box(painter, self.place_of(self.current), 4, None, self.inks.text, 1.5)

    def _paint_bar(self, painter: QPainter, row: _Row) -> None:
        inks = self.inks
        bar = row.layout.bar
        if row.heading:
            above = QRectF(0, row.whole.top() - inks.line - 2, self.width(), inks.line)
            write(painter, above, row.heading, inks.small, inks.muted, LEFT)
            write(
                painter,
                above,
                tr("Free now" if self._shows_present else "Free afterward"),
                inks.small,
                inks.muted,
                RIGHT,
            )
        is_barred = self._targets is not None and self._targets.get(bar.place) != ""
        if self._targets is not None and bar.place == self._place_under_pointer():
            box(painter, row.whole, 4, QColor(inks.scheme.selected))
        name = QRectF(0, row.line.top(), row.line.left() - _GAP, row.line.height())
        write(painter, name, bar.name, inks.bold, inks.muted if is_barred or bar.why_unusable else inks.text, LEFT)
        paint_track(painter, inks, row.layout, row.line)
        figure = QRectF(row.line.right(), row.line.top(), self.width() - row.line.right(), row.line.height())
        text = describe_free(bar)
        if not self._has_headings and not bar.why_unusable and (bar.free_bytes or 0) > 0:
            text = tr("{size} free", size=text)
        write(painter, figure, text, inks.body, inks.tone(_rating_of(bar)), RIGHT)

    def _names_of(self, block: Block) -> list[str]:
        """Return what can stand in a block, the longest first."""
        first, *others = block.claims
        name = tr(self._many, count=f"{len(block.claims):,}") if others else first.name
        size = format_bytes(sum(claim.whole_bytes for claim in block.claims))
        if not all(claim.is_size_known for claim in block.claims):
            return [tr("{name}, size not read", name=name), f"{name} ?"]
        return [f"{name}, {size}", name]

    def _paint_block(self, painter: QPainter, row: _Row, block: Block, rect: QRectF) -> None:
        inks = self.inks
        excess_x = row.line.left() + row.layout.end if row.layout.bar.excess_bytes else None
        ink = paint_block(painter, inks, block, rect, excess_x)
        keys = [claim.key for claim in block.claims]
        if any(key in self._pointed_keys for key in keys):
            box(painter, rect, 3, faded(inks.accent, 0.12), inks.accent, 2)
        elif self._selected_key in keys and block.state is not ClaimState.LEFT_OUT:
            box(painter, rect, 3, faded(inks.accent, 0.12))
        if excess_x is None or rect.right() <= excess_x:
            paint_name(painter, inks, rect, self._names_of(block), ink, has_ground=False)

    def _paint_end(self, painter: QPainter, row: _Row) -> None:
        """The names of the blocks that overhang lie above the line."""
        layout = row.layout
        if layout.bar.capacity_bytes is None:
            return
        inks = self.inks
        end_x = row.line.left() + layout.end
        paint_end(painter, inks, end_x, row.line)
        if not layout.bar.excess_bytes:
            return
        for block in layout.blocks:
            rect = _rect_of(row, block)
            if rect.right() > end_x:
                ink = inks.text if block.state is ClaimState.LEAVING else inks.tone(Rating.BAD)
                paint_name(painter, inks, rect, self._names_of(block), ink, has_ground=True)

    def _paint_hint(self, painter: QPainter) -> None:
        if self.list_targets is None or not self._rows:
            return
        inks = self.inks
        last = self._rows[-1]
        below = QRectF(last.line.left(), last.whole.bottom() + 4, self.width() - last.line.left(), inks.line)
        hint = tr("Drag a block to another bar to change its target.")
        if self.hasFocus() and self._pressed is None:
            hint = tr("Drag a block to another bar, or press Shift+Up or Shift+Down.")
        pointed = next((row.layout.bar.place for row in self._rows if row.whole.contains(self._pointer)), None)
        if self._targets is not None and pointed is not None:
            hint = self._targets.get(pointed) or hint
        if below.bottom() <= self.height() and not self._is_for_picture:
            write(painter, below, hint, inks.small, inks.muted, LEFT)

    def _paint_dragged_block(self, painter: QPainter) -> None:
        if self._pressed is None or self._targets is None:
            return
        start, part = self._pressed
        if claim := self._movable_claim(part):
            inks = self.inks
            rect = part.rect.translated(self._pointer - start)
            box(painter, rect, 3, faded(inks.accent, 0.85))
            paint_name(painter, inks, rect, [claim.name], inks.on_accent, has_ground=False)


def _rect_of(row: _Row, block: Block) -> QRectF:
    rect = QRectF(row.line.left() + block.left, row.line.top(), block.width, row.line.height()).adjusted(
        0.5, 0, -0.5, 0
    )
    if not row.layout.is_shared or block.state is ClaimState.STAYS:
        return rect
    half = rect.height() / 2
    return rect.adjusted(0, 0, 0, -half) if block.state is ClaimState.LEAVING else rect.adjusted(0, half, 0, 0)


def _parts_of(number: int, row: _Row) -> Iterator[_Part]:
    yield _Part(number, row.whole)
    for block in row.layout.blocks:
        yield _Part(number, _rect_of(row, block), block)


def _rating_of(bar: RoomBar) -> Rating | None:
    if (bar.free_bytes or 0) < 0:
        return Rating.BAD
    return Rating.WARNING if bar.has_trouble else None
