"""Packs the tiles of a card so that they keep their places, and paints miniatures of a cluster with them.

A large card has rows of tiles whose areas are proportional to their memory, except that each row is at least one line
high and each tile as wide as its name. Only a tile that needs it for its name is larger than that of a larger VM.
A small card has a grid of equal squares. Both remember their order, and start the next packing from it.
"""

import math
from collections.abc import Mapping, Sequence
from copy import copy

from PySide6.QtCore import QRectF
from PySide6.QtGui import QPainter

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.cards.card_style import RAMP_SHADES, CardStyle, box
from hvgui.gui.cards.picture import NodeCard, VmTile

Rows = tuple[tuple[int, ...], ...]
"""The VMs of each row."""
Slots = tuple[int | None, ...]
"""The VM in each square, column by column. None is a gap."""

_ASPECT = 3.0
"""The width-to-height ratio of a tile that suits a name."""
_ALIKE = 1.5
"""Tiles share a row only if the heights that suit them differ by at most this factor."""
_TIGHTER = 3
"""A row that is this much lower than usual still has room for names."""
_SHORTENED = 3.6
"""The width of a tile with a shortened name, in heights of a row."""
_NAMED_SHARES = (1.0, 0.75, 0.5, 0.25, 0.0)
"""If there is no room for all names, the largest tiles keep theirs."""
_STRETCHED = 0.5
"""A row that fills at least this share of the width is stretched to all of it."""
_CLEARLY_LARGER = 1.05
"""Sizes that differ by less count as equal, so that tiles stay as they are while Dynamic Memory drifts."""
_MAX_IN_ONE_ROW = 4
_TILE_HEIGHT = 6.0


class RowPacker:
    """Packs tiles into rows.

    `areas` has the area of each VM in square pixels, and `names` the width of each tile that should show its name. Rows
    are at least `row_height` high where there is room.
    """

    def __init__(
        self, areas: Mapping[int, float], width: float, row_height: float, names: Mapping[int, float] | None = None
    ) -> None:
        self._areas = areas
        self._width = width
        self._row_height = row_height
        self._own_names = names or {}
        self._names = _rising_with_area(self._own_names, areas)

    def with_own_names(self) -> RowPacker:
        """Return a packer that needs fewer rows, because no tile is widened for the long name of a smaller VM."""
        packer = copy(self)
        packer._names = dict(self._own_names)
        return packer

    def rows_with_fewer_names(self, height: float, late: frozenset[int] = frozenset()) -> Rows:
        """Return rows with as many names as fit into this height: first shortened, then only some.

        The `late` VMs, which a forecast is about, keep their names longest. Among equals, the largest tiles do.
        """
        largest = sorted(self._names, key=lambda vm: (vm not in late, -self._areas[vm], vm))
        for share in _NAMED_SHARES:
            named = largest[: math.ceil(share * len(largest))]
            names = {vm: min(self._names[vm], _SHORTENED * self._row_height) for vm in named}
            rows = RowPacker(self._areas, self._width, self._row_height, names).rows((), late)
            if self.has_room_for_names(rows, height):
                break
        return rows

    def spread_out(self, rows: Rows, height: float) -> Rows:
        """Return the rows, with those halved whose names don't fit, as long as the height has room for another."""
        while self.has_room_for_names((*rows, ()), height):
            fullest = max(rows, key=self._names_width, default=())
            if len(fullest) < 2 or self._names_width(fullest) <= self._width:
                break
            index = rows.index(fullest)
            middle = len(fullest) // 2
            rows = (*rows[:index], fullest[:middle], fullest[middle:], *rows[index + 1 :])
        return rows

    def _names_width(self, row: Sequence[int]) -> float:
        return sum(self._own_names.get(vm, 0.0) for vm in row)

    def has_room_for_names(self, rows: Rows, height: float) -> bool:
        """Return whether each of the rows can be high enough for a name."""
        return len(rows) * (self._row_height - _TIGHTER) <= height

    def rows(self, before: Rows, late: frozenset[int] = frozenset()) -> Rows:
        """Return the rows.

        VMs stay in the rows they were in, and new ones follow, the largest first. New VMs in `late` come last, so that
        a forecast that is withdrawn leaves no gaps.
        """
        rows: list[list[int]] = []
        has_left = False
        for old in before:
            row = [vm for vm in old if vm in self._areas]
            had_left = has_left
            has_left = len(row) < len(old)
            if rows and (has_left or had_left) and self._suit_one_row((*rows[-1], *row)):
                rows[-1] += row
            elif row:
                rows.append(row)
        placed = {vm for row in rows for vm in row}
        old_rows = list(rows)
        for vm in sorted(self._areas.keys() - placed, key=lambda vm: (vm in late, -self._areas[vm], vm)):
            open_rows = (*(() if vm in late else old_rows), *rows[-1:])
            fitting = next((row for row in open_rows if self._suit_one_row((*row, vm))), None)
            if fitting is None:
                rows.append([vm])
            else:
                fitting.append(vm)
        return tuple(map(tuple, rows))

    def rects(self, rows: Rows, well: QRectF) -> dict[int, QRectF]:
        """Return each VM's rectangle. If the rows are too high for the well, the highest give way first."""
        heights = [max(self._row_height, sum(self._areas[vm] for vm in row) / self._width) for row in rows]
        if sum(heights) > well.height():
            min_height = min(max(0.0, self._row_height - _TIGHTER), well.height() / len(rows))
            share = (well.height() - min_height * len(rows)) / max(1e-9, sum(heights) - min_height * len(rows))
            heights = [min_height + share * (height - min_height) for height in heights]
        wanted_areas: dict[int, float] = {}
        name_areas: dict[int, float] = {}
        for row, height in zip(rows, heights, strict=True):
            for vm, width in zip(row, self._widths(row), strict=True):
                wanted_areas[vm] = width * height
                name_areas[vm] = min(width, self._own_names.get(vm, 0.0)) * height
        areas = self._in_order_of_size(wanted_areas, name_areas)
        places = {}
        top = well.top()
        for row, height in zip(rows, heights, strict=True):
            left = well.left()
            for vm in row:
                width = areas[vm] / height if height > 0.0 else 0.0
                places[vm] = QRectF(left, top, width, height)
                left += width
            top += height
        return places

    def _in_order_of_size(self, wanted_areas: Mapping[int, float], name_areas: Mapping[int, float]) -> dict[int, float]:
        """Return the areas, each cut down to the smallest of a clearly larger VM, but not below that of its name."""
        largest_first = sorted(wanted_areas, key=self._areas.__getitem__, reverse=True)
        areas: dict[int, float] = {}
        max_area = math.inf
        larger_count = 0
        for vm in largest_first:
            while self._areas[largest_first[larger_count]] > _CLEARLY_LARGER * self._areas[vm]:
                max_area = min(max_area, areas[largest_first[larger_count]])
                larger_count += 1
            areas[vm] = max(name_areas[vm], min(wanted_areas[vm], max_area))
        return areas

    def _widths(self, row: Sequence[int]) -> list[float]:
        """Return the widths of a row's tiles. Those that are wider than their names give way to the others."""
        equal = self._width / len(row)
        min_widths = self._min_widths(row)
        if sum(min_widths) > self._width:
            min_widths = [self._own_names.get(vm, self._row_height) for vm in row]
        if sum(min_widths) > self._width:
            widest = equal if equal >= _SHORTENED * self._row_height else min(equal, self._row_height)
            min_widths = [min(width, widest) for width in min_widths]
        height = max(self._row_height, sum(self._areas[vm] for vm in row) / self._width)
        widths = [max(needed, self._areas[vm] / height) for vm, needed in zip(row, min_widths, strict=True)]
        if sum(widths) < _STRETCHED * self._width:
            return widths
        if max(widths) <= equal:
            return [equal] * len(row)
        if sum(widths) <= self._width:
            return [width * self._width / sum(widths) for width in widths]
        share = (self._width - sum(min_widths)) / max(1e-9, sum(widths) - sum(min_widths))
        return [needed + share * (width - needed) for width, needed in zip(widths, min_widths, strict=True)]

    def _min_widths(self, row: Sequence[int]) -> list[float]:
        return [self._names.get(vm, self._row_height) for vm in row]

    def _suit_one_row(self, row: Sequence[int]) -> bool:
        """Return whether tiles are alike, their names fit side by side, and they don't make the row too high."""
        areas = [self._areas[vm] for vm in row]
        min_widths = self._min_widths(row)
        low, high = (max(self._row_height, math.sqrt(area / _ASPECT)) for area in (min(areas), max(areas)))
        width = sum(max(needed, area / high) for area, needed in zip(areas, min_widths, strict=True))
        return high <= _ALIKE * low and sum(min_widths) <= self._width and width - min(areas) / high / 2 <= self._width


def _rising_with_area(names: Mapping[int, float], areas: Mapping[int, float]) -> dict[int, float]:
    """Return the widths of the names, each at least that of every smaller VM, whose tile must not be the larger one."""
    widths = {}
    widest = 0.0
    for vm in sorted(names, key=lambda vm: (areas[vm], names[vm])):
        widths[vm] = widest = max(widest, names[vm])
    return widths


def slots_for(vms: Sequence[int], before: Slots, most: int) -> Slots:
    """Return the squares of a small card.

    VMs keep theirs and new ones fill the gaps, unless that takes more than `most` squares.
    """
    if not before or before == tuple(vms):
        return tuple(vms)
    here = set(vms)
    slots = [vm if vm in here else None for vm in before]
    known = set(before)
    new = [vm for vm in reversed(vms) if vm not in known]
    for number, vm in enumerate(slots):
        if vm is None and new:
            slots[number] = new.pop()
    slots += reversed(new)
    while slots and slots[-1] is None:
        slots.pop()
    if len(slots) <= most:
        return tuple(slots)
    return tuple(vm for vm in slots if vm is not None)


def miniature_of(record: ClusterRecord) -> tuple[NodeCard, ...]:
    """Return the nodes of a cluster that isn't running yet. A shade is the VM's CPU usage in its busiest hour."""
    vms = {node.id: [vm for vm in record.vms if vm.owner == node.id and vm.state.holds_memory] for node in record.nodes}
    return tuple(
        NodeCard(
            node.id,
            node.name,
            node.memory_for_vms_bytes,
            tuple(VmTile(vm.id, vm.name, vm.memory_bytes) for vm in vms[node.id]),
            bytes(min(RAMP_SHADES - 1, int(vm.load.cpu.busiest * RAMP_SHADES)) for vm in vms[node.id]),
        )
        for node in record.nodes
    )


def paint_miniature(painter: QPainter, cards: tuple[NodeCard, ...], rect: QRectF, inks: CardStyle) -> None:
    """Fill a rectangle with the nodes."""
    is_few = len(cards) <= _MAX_IN_ONE_ROW
    rows = 1 if is_few else max(1, round(math.sqrt(len(cards) / _MAX_IN_ONE_ROW)))
    columns = math.ceil(len(cards) / rows)
    gap = 6 if is_few else 3
    padding = 3 if is_few else 1
    across = (rect.width() + gap) / max(1, columns)
    down = (rect.height() + gap) / rows
    for number, card in enumerate(cards):
        left = rect.left() + number % columns * across
        top = rect.top() + number // columns * down
        well = QRectF(round(left), round(top), math.floor(across - gap), math.floor(down - gap))
        box(painter, well, 4 if is_few else 2, inks.page, inks.border if inks.is_contrast else None)
        inside = well.adjusted(padding, padding, -padding, -padding)
        used_bytes = sum(tile.size_bytes for tile in card.tiles)
        scale = inside.width() * inside.height() / max(1, card.capacity_bytes, used_bytes)
        areas = {tile.vm: max(1, tile.size_bytes) * scale for tile in card.tiles}
        packer = RowPacker(areas, inside.width(), _TILE_HEIGHT if is_few else 0.0)
        places = packer.rects(packer.rows(()), inside)
        for tile, shade in zip(card.tiles, card.shades, strict=True):
            if is_few:
                box(painter, places[tile.vm].adjusted(0.75, 0.75, -0.75, -0.75), 2.5, inks.squares[shade])
            else:
                painter.fillRect(places[tile.vm], inks.squares[shade])
