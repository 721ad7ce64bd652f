"""Places the cards, tiles and volumes of a picture in a given size, and finds what is at a point.

A *card* shows a node, and a *tile* a VM. The tiles lie in the card's *well*, the area below its bars.
On a large card, a tile's area grows with its memory. On a small card, tiles are equal squares, whose
distance is the *pitch*. Lengths are in pixels, and `line` is the height of a line of text. Begin with `lay_out`.
"""

import math
from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import NamedTuple

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QPointF, QRectF, QSizeF

from hvgui.gui.cards.card_style import JOB_SHADE
from hvgui.gui.cards.job_tiles import MIN_ROWS, Block, job_tiles
from hvgui.gui.cards.packing import RowPacker, Rows, Slots, slots_for
from hvgui.gui.cards.picture import CardGroup, ClusterPicture, JobFocus, NodeCard, VmTile, VolumeCard
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref

GAP, SMALL_GAP = 12, 6
PADDING = 8
"""Between the border of a large card and its tiles."""
_LARGE_WIDTH = 10.5
_NARROW_WIDTH = 7.5
_SMALL_WIDTH = 7.0
_VOLUME_WIDTH = 9.0
"""Minimum widths, in lines of text."""
_LARGE_HEIGHT = 10.0
"""The minimum height of a large card, in lines of text."""
_TWO_VOLUME_ROWS_HEIGHT = 32
"""At this height and above, in lines of text, volumes may take two rows."""
_MAX_TILES = 150
"""With more VMs per node, cards are small."""
_MAX_LARGE_ROWS = 2
_MIN_PITCH, _MAX_PITCH = 3, 18
_MIN_WELL = 0.3
"""The smallest node gets at least this share of the area of the largest one."""
_SAME_WIDTH, _SAME_HEIGHT = 1.3, 2.0
"""Rows are packed again when the width or height of the memory has changed by more than these factors. A pane
that opens changes the height by less."""
_MAX_KEPT_HEIGHT = 1.5
"""Tiles keep their size while their card shrinks by up to this factor, unless that hides half of its free memory."""
_GAUGE_WIDTH = 3
_ABOVE_VOLUMES = 10
_SMALL_LEFT = 5
_SMALL_RIGHT = 4
_SMALL_BOTTOM = 5
"""The margins around the well of a small card."""
_SPARE_SQUARES_FACTOR = 1.1
"""A new pitch leaves room for this many times as many VMs."""
_AROUND_NAME = 10
_ROW_FILL = 0.5
"""The share of a row that names fill. Tiles of different sizes don't share a row."""

NameWidth = Callable[[str], int]
"""Returns the width of a name on a tile."""


class PlacedCard(msgspec.Struct, frozen=True):
    """A positioned card. `well` and `rects` are relative to the card's corner."""

    card: NodeCard
    rect: QRectF
    well: QRectF
    rects: tuple[QRectF, ...]
    """The rectangle of each tile, followed by those of the VMs that use no memory."""
    rows: Rows = ()
    slots: Slots = ()
    packed_for: tuple[float, float] = (1.0, 1.0)
    """The width and the `scale` that the rows are made for."""
    scale: float = 0.0
    """The height that stands for the largest node's memory, or on a small card the distance between squares."""
    blocks: tuple[tuple[Block, QRectF], ...] = ()
    """In a job, the VMs without a tile of their own. `card` then lacks them."""

    def tiles(self) -> Iterator[tuple[VmTile, QRectF]]:
        """Yield every tile with its rectangle on the card."""
        return zip((*self.card.tiles, *self.card.resting), self.rects, strict=True)

    @property
    def filled_height(self) -> float:
        """How far the tiles reach into the well."""
        bottoms = [rect.bottom() for rect in self.rects[: len(self.card.tiles)]]
        bottoms += [rect.bottom() for _, rect in self.blocks]
        return max(bottoms, default=self.well.top()) - self.well.top()

    def looks_like(self, other: PlacedCard) -> bool:
        """Return whether the drawing of another card of this size can be reused."""
        return self.rects is other.rects and self.card == other.card and self.blocks == other.blocks

    def differs_only_in_loads(self, other: PlacedCard) -> bool:
        """Return whether the card looks like another one of this size, but for the shades and the CPU usage."""
        card = msgspec.structs.replace(self.card, shades=other.card.shades, cpu_percent=other.card.cpu_percent)
        return msgspec.structs.replace(self, card=card).looks_like(other)

    def shaded_tiles(self) -> Iterator[tuple[VmTile, QRectF, int]]:
        """Yield every tile with its rectangle on the card and its shade."""
        card = self.card
        shades = card.shades[: len(card.tiles)].ljust(len(self.rects), b"\0")
        return zip((*card.tiles, *card.resting), self.rects, shades, strict=True)

    def rect_of(self, vm: int) -> QRectF | None:
        """Return the rectangle of a VM's tile, outline or block in the picture."""
        rects = [rect for tile, rect in self.tiles() if tile.vm == vm]
        rects += [rect for block, rect in self.blocks if vm in block.vms]
        return rects[0].translated(self.rect.topLeft()) if rects else None


class CardsLayout(msgspec.Struct, frozen=True):
    """A picture with the positions of its parts."""

    picture: ClusterPicture = msgspec.field(default_factory=ClusterPicture)
    size: QSizeF = msgspec.field(default_factory=QSizeF)
    line: int = 16
    """The height of a line of text."""
    is_small: bool = False
    """Whether cards have one square per VM."""
    cards: dict[int, PlacedCard] = msgspec.field(default_factory=dict)
    headings: tuple[tuple[CardGroup, QRectF], ...] = ()
    volumes: tuple[tuple[VolumeCard, QRectF], ...] = ()
    volumes_heading: QRectF | None = None
    """Set if there are so many volumes that each is only a gauge."""
    min_height: int = 0
    """With less height than this, the parts don't fit."""
    named_height: int = 0
    """With less height than this, tiles lose their names."""

    def card_at(self, point: QPointF) -> PlacedCard | None:
        """Return the card at a point."""
        return next((placed for placed in self.cards.values() if placed.rect.contains(point)), None)

    def ref_at(self, point: QPointF) -> Ref | None:
        """Return the VM, node, volume, site or rack at a point. An outline stands for its VM."""
        placed = self.card_at(point)
        if placed is not None:
            inside = point - placed.rect.topLeft()
            tile = next((tile for tile, rect in placed.tiles() if rect.contains(inside)), None)
            return node_ref(placed.card.node) if tile is None else vm_ref(tile.vm)
        return next((ref for ref, rect in self._others() if rect.contains(point)), None)

    def rect_of(self, ref: Ref) -> QRectF | None:
        """Return the rectangle of an object, or None if it isn't in the picture."""
        if ref.kind is Kind.VM:
            return next((rect for _, rect in self.tiles_of(frozenset({ref.number}))), None)
        if ref.kind is Kind.NODE:
            return self.cards[ref.number].rect if ref.number in self.cards else None
        return next((rect for other, rect in self._others() if other == ref), None)

    def tiles_of(self, vms: frozenset[int]) -> Iterator[tuple[VmTile, QRectF]]:
        """Yield the tiles of VMs, without their outlines, with their rectangles in the picture."""
        if not vms:
            return
        for placed in self.cards.values():
            for tile, rect in placed.tiles():
                if tile.vm in vms and not tile.is_outline:
                    yield tile, rect.translated(placed.rect.topLeft())

    def vms_in(self, frame: QRectF) -> Iterator[int]:
        """Yield the VMs whose tiles touch a frame and aren't dimmed."""
        for placed in self.cards.values():
            if placed.rect.intersects(frame):
                inside = frame.translated(-placed.rect.topLeft())
                for tile, rect in placed.tiles():
                    if not (tile.is_outline or tile.is_dimmed) and rect.intersects(inside):
                        yield tile.vm

    def stops(self) -> Iterator[tuple[Ref, QRectF]]:
        """Yield the stops for the arrow keys: each card's header, its tiles, and the volumes."""
        for node, placed in self.cards.items():
            corner = placed.rect.topLeft()
            yield (
                node_ref(node),
                QRectF(placed.well.left(), 0, placed.well.width(), placed.well.top()).translated(corner),
            )
            yield from (
                (vm_ref(tile.vm), rect.translated(corner)) for tile, rect in placed.tiles() if not tile.is_outline
            )
        yield from ((Ref(Kind.VOLUME, card.volume), rect) for card, rect in self.volumes)

    def _others(self) -> Iterator[tuple[Ref, QRectF]]:
        yield from ((Ref(Kind.VOLUME, card.volume), rect) for card, rect in self.volumes)
        yield from ((Ref(Kind.PLACE, group.place), rect) for group, rect in self.headings if group.place)


def host_top(line: int) -> int:
    """Return where the host's share begins on a card that shows it."""
    return line + 15


def large_cards_width(count: int, line: int) -> int:
    """Return the width in which this many large cards fit side by side."""
    return math.ceil(count * (_LARGE_WIDTH * line + GAP))


def lay_out(
    picture: ClusterPicture,
    size: QSizeF,
    line: int,
    before: CardsLayout | None = None,
    name_width: NameWidth | None = None,
) -> CardsLayout:
    """Lay out a picture.

    `line` is the height of a line of text. Tiles keep the positions that they had `before`. With `name_width`, tiles
    grow to show their names.
    """
    cards = picture.cards
    if not cards:
        return CardsLayout(picture, size, line)
    width = max(size.width(), _LARGE_WIDTH * line)
    grid = _grid_for(picture, width, line)
    row_count = len(grid.rows)

    # Headings, gaps and volumes take the height that they need, and the rows of cards share the rest.
    is_high = size.height() >= _TWO_VOLUME_ROWS_HEIGHT * line
    max_volume_rows = 2 if is_high and not grid.is_small else 1
    volumes, volumes_heading, volumes_height = _volumes(picture.volumes, width, line, max_volume_rows)
    fixed_height = sum(map(_has_heading, grid.rows)) * grid.heading_height + (row_count - 1) * grid.gap
    if volumes:
        fixed_height += _ABOVE_VOLUMES + volumes_height
    min_card_height = _LARGE_HEIGHT * line
    if grid.is_small:
        min_card_height = _min_small_height(_max_vm_count(cards), grid.card_width, line)
    elif picture.is_of_job:
        min_card_height = _head_height(line) + MIN_ROWS * line + PADDING
    card_height = math.floor(max(min_card_height, (size.height() - fixed_height) / row_count))

    card_size = QSizeF(math.floor(grid.card_width), card_height)
    placer = _Placer(cards, card_size, line, grid.is_small, before)
    placer.name_width = name_width
    placed_cards, headings, bottom = _place_rows(grid, card_height, placer)
    volumes_corner = QPointF(0, bottom + _ABOVE_VOLUMES)
    return CardsLayout(
        picture=picture,
        size=size,
        line=line,
        is_small=grid.is_small,
        cards=placed_cards,
        headings=tuple(headings),
        volumes=tuple((volume, rect.translated(volumes_corner)) for volume, rect in volumes),
        volumes_heading=None if volumes_heading is None else volumes_heading.translated(volumes_corner),
        min_height=math.ceil(fixed_height + row_count * min_card_height),
        named_height=math.ceil(fixed_height + row_count * max(min_card_height, placer.named_height)),
    )


class _GroupPart(NamedTuple):
    """The cards of a group that are in one row."""

    group: CardGroup
    cards: tuple[NodeCard, ...]
    begins_group: bool

    @property
    def has_heading(self) -> bool:
        return self.begins_group and bool(self.group.title)


_Row = list[_GroupPart]


class _CardGrid(NamedTuple):
    """The rows of cards, and the measures that don't depend on the picture's height."""

    rows: list[_Row]
    is_small: bool
    card_width: float
    gap: int
    heading_height: int


def _grid_for(picture: ClusterPicture, width: float, line: int) -> _CardGrid:
    """Choose between large and small cards, and break them into rows."""
    cards = picture.cards
    min_width = _NARROW_WIDTH if picture.is_of_job else _LARGE_WIDTH
    max_columns = max(1, _count_across(width, min_width * line, GAP))
    is_small = _needs_small_cards(cards, max_columns)
    gap = SMALL_GAP if is_small else GAP
    if is_small:
        square_columns = max(4, math.ceil(math.sqrt(len(cards))))
        max_columns = min(_count_across(width, _SMALL_WIDTH * line, gap), square_columns)
    rows = _best_rows(picture.groups, max(1, max_columns))
    columns = max(sum(len(part.cards) for part in row) for row in rows)
    return _CardGrid(rows, is_small, card_width=(width + gap) / columns - gap, gap=gap, heading_height=line + 4)


def _place_rows(
    grid: _CardGrid, card_height: int, placer: _Placer
) -> tuple[dict[int, PlacedCard], list[tuple[CardGroup, QRectF]], float]:
    """Return the positioned cards by node, the headings of the groups, and the bottom of the last row."""
    cards = {}
    headings = []
    column_width = grid.card_width + grid.gap
    top = 0.0
    for row in grid.rows:
        heading_top = top
        if _has_heading(row):
            top += grid.heading_height
        column = 0
        for part in row:
            if part.has_heading:
                left = round(column * column_width)
                part_width = len(part.cards) * column_width - grid.gap
                headings.append((part.group, QRectF(left, heading_top, part_width, grid.heading_height - 3)))
            for card in part.cards:
                cards[card.node] = placer.place(card, QPointF(round(column * column_width), top))
                column += 1
        top += card_height + grid.gap
    return cards, headings, top - grid.gap


def _has_heading(row: _Row) -> bool:
    return any(part.has_heading for part in row)


def _count_across(width: float, item_width: float, gap: int) -> int:
    """Return how many items fit side by side, with gaps between them."""
    return int((width + gap) // (item_width + gap))


def _max_vm_count(cards: tuple[NodeCard, ...]) -> int:
    return max(len(card.tiles) + len(card.resting) for card in cards)


def _needs_small_cards(cards: tuple[NodeCard, ...], max_columns: int) -> bool:
    """Return whether there are too many nodes or VMs for tiles with names."""
    if len(cards) == 1:
        return False
    if len(cards) > max(4, _MAX_LARGE_ROWS * max_columns):
        return True
    if len(cards) > 2 * max_columns or cards[0].focus is not None:
        return False
    vm_count = sum(not tile.is_outline for card in cards for tile in card.tiles)
    return vm_count > _MAX_TILES * len(cards)


def _best_rows(groups: tuple[CardGroup, ...], max_columns: int) -> list[_Row]:
    """Return the fewest rows, with as few columns as these need."""
    return min((_rows(groups, columns) for columns in range(1, max_columns + 1)), key=len)


def _rows(groups: tuple[CardGroup, ...], columns: int) -> list[_Row]:
    """Return the rows of cards. A group is placed beside the previous one only if all of it fits there."""
    rows: list[_Row] = []
    free_columns = 0
    for group in groups:
        if 0 < len(group.cards) <= free_columns:
            rows[-1].append(_GroupPart(group, group.cards, begins_group=True))
            free_columns -= len(group.cards)
            continue
        for start in range(0, len(group.cards), columns):
            part = _GroupPart(group, group.cards[start : start + columns], begins_group=start == 0)
            rows.append([part])
        free_columns = max(0, columns - len(group.cards))
    return rows


def _volumes(
    volumes: tuple[VolumeCard, ...], width: float, line: int, max_rows: int
) -> tuple[list[tuple[VolumeCard, QRectF]], QRectF | None, int]:
    """Return the volumes' rectangles, the rectangle of their heading if they are gauges, and their height."""
    if not volumes:
        return [], None, 0
    max_columns = max(1, _count_across(width, _VOLUME_WIDTH * line, GAP))
    if len(volumes) <= max_columns * max_rows:
        left = 0
        gap = GAP
        height = 2 * line + 16
        heading = None
    else:
        # Too many for cards: each is a narrow gauge, to the right of a common heading.
        left = 4 * line
        gap = 3 if width / len(volumes) >= 12 else 1
        height = line + 4
        heading = QRectF(0, 0, left, height)
        max_columns = max(1, _count_across(width - left, _GAUGE_WIDTH, gap))
    rows = math.ceil(len(volumes) / max_columns)
    columns = math.ceil(len(volumes) / rows)
    column_width = (width - left + gap) / columns
    row_height = height + min(gap, 8)
    rects = []
    for index, volume in enumerate(volumes):
        row, column = divmod(index, columns)
        rect = QRectF(left + round(column * column_width), row * row_height, math.floor(column_width - gap), height)
        rects.append((volume, rect))
    return rects, heading, (rows - 1) * row_height + height


def _head_height(line: int) -> int:
    """Return the height of a large card's name and its two bars."""
    return 3 * line + 18


def _small_well(size: QSizeF, line: int) -> QRectF:
    return QRectF(_SMALL_LEFT, line, size.width() - _SMALL_LEFT - _SMALL_RIGHT, size.height() - line - _SMALL_BOTTOM)


def _min_small_height(vm_count: int, width: float, line: int) -> float:
    """Return the height at which a small card has room for its VMs at the smallest pitch."""
    columns = max(1, (math.floor(width) - _SMALL_LEFT - _SMALL_RIGHT) // _MIN_PITCH)
    return line + _SMALL_BOTTOM + _MIN_PITCH * max(5, math.ceil(vm_count / columns))


def _square_count(well: QRectF, pitch: int) -> int:
    return int(well.width() // pitch) * int(well.height() // pitch)


@lru_cache(maxsize=256)
def _square_rects(left: int, top: int, pitch: int, rows: int, count: int) -> tuple[QRectF, ...]:
    """Return the squares of a small card, column by column. All cards share them, and they are never changed."""
    return tuple(
        QRectF(left + index // rows * pitch, top + index % rows * pitch, pitch - 1, pitch - 1) for index in range(count)
    )


class _Placer:
    """Places the tiles of cards that have the same size and scale."""

    def __init__(
        self, cards: tuple[NodeCard, ...], size: QSizeF, line: int, is_small: bool, before: CardsLayout | None
    ) -> None:
        self._size = size
        self._line = line
        self._is_small = is_small
        self._cards = cards
        self.name_width: NameWidth | None = None
        is_alike = before is not None and (before.is_small, before.line) == (is_small, line)
        self._before = before.cards if before is not None and is_alike else {}
        self._largest_bytes = max(1, *(card.capacity_bytes for card in cards))
        self._resting_height = line + 2 if any(card.resting for card in cards) else 0
        self._well_top = self._top_of_wells()
        self._well_height = size.height() - self._well_top - PADDING - self._resting_height
        self._scale = self._pitch_for(_max_vm_count(cards)) if is_small else self._full_height(cards)

    def _top_of_wells(self) -> int:
        """Return where the memory for VMs begins. On a node's own page, the host's share lies above it."""
        host = self._cards[0].host
        if host is None:
            return _head_height(self._line)
        top = host_top(self._line)
        if not host.share:
            return top
        whole_height = self._size.height() - top - PADDING - self._resting_height
        host_height = min(host.share, 1 - _MIN_WELL) * whole_height
        return top + max(self._line + 2, round(host_height))

    def _full_height(self, cards: tuple[NodeCard, ...]) -> float:
        """Return the height for the largest node's memory. When a pane opens, free memory gives way before tiles."""
        if cards[0].host is not None:
            return self._well_height
        old = next(iter(self._before.values()), None)
        if old is None or old.rect.width() != self._size.width() or old.scale <= self._well_height:
            return self._well_height
        used_share = max(sum(tile.size_bytes for tile in card.tiles) / max(1, card.capacity_bytes) for card in cards)
        # At this factor, the fullest node's tiles reach halfway into the area of its free memory.
        half_free_factor = (1 + used_share) / (2 * used_share or 1)
        max_factor = min(_MAX_KEPT_HEIGHT, half_free_factor)
        return max(self._well_height, min(old.scale, math.floor(max_factor * self._well_height)))

    def _pitch_for(self, count: int) -> int:
        """Return the distance between squares. It stays as long as they fit, and a new one leaves room for more."""
        well = _small_well(self._size, self._line)
        old = next(iter(self._before.values()), None)
        if old is not None and old.well == well and count <= _square_count(well, int(old.scale)):
            return int(old.scale)
        pitches = range(_MAX_PITCH, _MIN_PITCH, -1)
        wanted_count = _SPARE_SQUARES_FACTOR * count
        roomy = next((pitch for pitch in pitches if _square_count(well, pitch) >= wanted_count), _MIN_PITCH)
        if roomy == _MIN_PITCH and _square_count(well, roomy + 1) >= count:
            return roomy + 1
        return roomy

    def place(self, card: NodeCard, corner: QPointF) -> PlacedCard:
        """Return a card positioned at this corner."""
        rect = QRectF(corner, self._size)
        old = self._before.get(card.node)
        if card.focus is not None and not self._is_small:
            return self._place_in_job(card, card.focus, rect, old)
        well = _small_well(self._size, self._line) if self._is_small else self._large_well()
        if (
            old is not None
            and (old.well, old.rect.size()) == (well, self._size)
            and (old.card.tiles, old.card.resting) == (card.tiles, card.resting)
            and (old.scale, old.card.capacity_bytes) == (self._scale, card.capacity_bytes)
        ):
            return replace(old, card=card, rect=rect)
        if self._is_small:
            return self._place_small(card, rect, well, old)
        return self._place_large(card, rect, well, old)

    @property
    def named_height(self) -> float:
        """The height of a card in which each tile has a row that is high and wide enough for its name."""
        if self._is_small or self.name_width is None or self._cards[0].focus is not None:
            return 0.0
        width = self._size.width() - 2 * PADDING
        needed = 0.0
        for card in self._cards:
            names_width = sum(self._tile_width(tile.name) for tile in card.tiles)
            rows = min(len(card.tiles), math.ceil(names_width / (_ROW_FILL * width)))
            needed = max(needed, (rows + 1) * (self._line + 2))
        return self._size.height() - self._well_height + needed

    def _large_well(self) -> QRectF:
        return QRectF(PADDING, self._well_top, self._size.width() - 2 * PADDING, self._well_height)

    def _tile_width(self, name: str) -> int:
        return _AROUND_NAME + (0 if self.name_width is None else self.name_width(name))

    def _place_in_job(self, card: NodeCard, focus: JobFocus, rect: QRectF, old: PlacedCard | None) -> PlacedCard:
        """Return a card on which only the VMs of the job have tiles."""
        well = self._large_well().adjusted(0, 0, 0, self._resting_height)
        named, rects, blocks = job_tiles(card, focus, well, self._line, self._tile_width)
        if old is not None and (old.card.tiles, old.rects, old.blocks) == (named, rects, blocks):
            rects = old.rects  # The canvas and the routes tell by their identity that nothing has moved.
        shown = replace(card, tiles=named, resting=(), shades=bytes([JOB_SHADE]) * len(named))
        return PlacedCard(shown, rect, well, rects, blocks=blocks)

    def _place_small(self, card: NodeCard, rect: QRectF, well: QRectF, old: PlacedCard | None) -> PlacedCard:
        """Return a card with a square for each VM."""
        pitch = int(self._scale)
        vms = [tile.vm for tile in (*card.tiles, *card.resting)]
        if old is not None and (old.scale, old.well) == (pitch, well) and vms == [tile.vm for tile, _ in old.tiles()]:
            return replace(old, card=card, rect=rect)
        slots = slots_for(vms, () if old is None else old.slots, _square_count(well, pitch))
        left = int(well.left())
        top = int(well.top())
        rows = max(1, int(well.height() // pitch))
        squares = _square_rects(left, top, pitch, rows, max(len(slots), _square_count(well, pitch)))
        if slots == tuple(vms):
            return PlacedCard(card, rect, well, squares[: len(vms)], slots=slots, scale=pitch)
        square_by_vm = dict(zip(slots, squares, strict=False))
        rects = tuple(map(square_by_vm.__getitem__, vms))
        return PlacedCard(card, rect, well, rects, slots=slots, scale=pitch)

    def _place_large(self, card: NodeCard, rect: QRectF, well: QRectF, old: PlacedCard | None) -> PlacedCard:
        """Return a card with rows of tiles whose areas are proportional to their memory."""
        bytes_by_vm = {tile.vm: max(1, tile.size_bytes) for tile in card.tiles}
        used_bytes = sum(bytes_by_vm.values())
        # A forecast can put more on a node than it has now: dynamic memory shrinks, or other VMs leave first.
        whole_bytes = max(1, card.capacity_bytes, used_bytes)
        # A node with less memory fills less of its well, so that tiles can be compared.
        share = max(_MIN_WELL, card.capacity_bytes / self._largest_bytes)
        whole_area = share * well.width() * well.height() * self._scale / self._well_height
        areas = {vm: whole_area * size_bytes / whole_bytes for vm, size_bytes in bytes_by_vm.items()}

        name_widths = {}
        row_height = 0
        if self.name_width is not None:
            name_widths = {tile.vm: min(well.width(), self._tile_width(tile.name)) for tile in card.tiles}
            row_height = self._line + 2
        packer = RowPacker(areas, well.width(), row_height, name_widths)

        # Free memory stays in view, with its text if there is that much of it.
        free_height = well.height() * (1 - share * used_bytes / whole_bytes)
        room = well.adjusted(0, 0, 0, -min(row_height, free_height))
        outlines = frozenset(tile.vm for tile in card.tiles if tile.is_outline)
        rows, packed_for = self._tile_rows(packer, outlines, room, old)
        if not packer.has_room_for_names(rows, room.height()):
            tighter = packer.with_own_names()
            tighter_rows = tighter.rows((), outlines)
            if tighter.has_room_for_names(tighter_rows, room.height()):
                packer, rows = tighter, tighter_rows
        rows = packer.spread_out(rows, well.height())
        is_crowded = not packer.has_room_for_names(rows, room.height())
        if is_crowded and packer.has_room_for_names(rows, well.height()):
            room = well  # The names matter more: the bar shows the free memory, and its text moves into the head.
        rect_by_vm = packer.rects(rows, room)
        rects = (*(rect_by_vm[tile.vm] for tile in card.tiles), *self._resting_rects(card, well))
        return PlacedCard(card, rect, well, rects, rows, packed_for=packed_for, scale=self._scale)

    def _resting_rects(self, card: NodeCard, well: QRectF) -> list[QRectF]:
        """Return the rectangles of the VMs that use no memory: equally wide, in one row at the card's bottom."""
        wanted_widths = [4.0 * self._line]
        if self.name_width is not None:
            wanted_widths += [self._tile_width(tile.name) for tile in card.resting]
        width = min(max(wanted_widths), well.width() / max(1, len(card.resting)))
        top = self._size.height() - PADDING - self._line + 1
        return [QRectF(well.left() + index * width, top, width, self._line + 1) for index in range(len(card.resting))]

    def _tile_rows(
        self, packer: RowPacker, outlines: frozenset[int], room: QRectF, old: PlacedCard | None
    ) -> tuple[Rows, tuple[float, float]]:
        """Return a card's rows and their `packed_for`. The old rows stay while they suit its size and its VMs."""
        if old is not None:
            old_width, old_scale = old.packed_for
            is_width_similar = 1 / _SAME_WIDTH < room.width() / old_width < _SAME_WIDTH
            is_height_similar = 1 / _SAME_HEIGHT < self._scale / old_scale < _SAME_HEIGHT
            if is_width_similar and is_height_similar:
                rows = packer.rows(old.rows, outlines)
                is_tighter = len(rows) > len(old.rows) or self._size.height() < old.rect.height()
                if not is_tighter or packer.has_room_for_names(rows, self._well_height):
                    return rows, old.packed_for
        rows = packer.rows((), outlines)
        if not packer.has_room_for_names(rows, self._well_height):
            rows = packer.rows_with_fewer_names(room.height(), outlines)
        return rows, (room.width(), self._scale)
