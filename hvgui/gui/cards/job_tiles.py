"""Arranges a card in a job's dialog: the VMs that the job touches have names, and the others are one block.

If there is no room for all names, the foremost VMs keep theirs. The rest are counted by what becomes of them.
"""

import math
from collections.abc import Callable, Sequence
from typing import NamedTuple

from PySide6.QtCore import QRectF

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.picture import JobFocus, NodeCard, VmRole, VmTile
from hvgui.gui.style.translate import counted, tr

MIN_ROWS = 3
"""One each for the foremost VMs, the other touched ones, and the untouched ones."""
_MAX_ROW_LINES = 1.6
_NO_VM = -1
_COUNTS = {
    VmRole.LEAVES: ("{vms} leaves", "{vms} leave"),
    VmRole.ARRIVES: ("{vms} arrives", "{vms} arrive"),
    VmRole.HAS_ARRIVED: ("{vms} arrived", "{vms} arrived"),
    VmRole.STAYS: ("{vms}", "{vms}"),
}


class Block(NamedTuple):
    """Several VMs that are painted as one tile."""

    tile: VmTile
    vms: frozenset[int]


class JobTiles(NamedTuple):
    """What a card shows, with the rectangles."""

    named: tuple[VmTile, ...]
    rects: tuple[QRectF, ...]
    blocks: tuple[tuple[Block, QRectF], ...]


def job_tiles(card: NodeCard, focus: JobFocus, well: QRectF, line: int, tile_width: Callable[[str], int]) -> JobTiles:
    """Arrange the VMs of a card. `tile_width` returns the width that a name needs."""
    by_vm = {tile.vm: tile for tile in (*card.tiles, *card.resting)}
    touched = [by_vm[vm] for vm in focus.roles]
    untouched = frozenset(by_vm.keys() - focus.roles.keys())
    # The last line says how much memory is free. On a low card, its head does.
    footer_height = line if well.height() >= (MIN_ROWS + 1) * line else 0
    room = well.adjusted(0, 0, 0, -footer_height)
    max_rows = int(room.height() // line) - bool(untouched)
    widest = max((tile_width(tile.name) for tile in touched), default=1)
    max_columns = max(1, int(room.width() // widest))

    named, blocks = _named_and_counted(touched, focus, max_rows, max_columns)
    columns = max(1, math.ceil(len(named) / max(1, max_rows - len(blocks))))
    named_rows = math.ceil(len(named) / columns)
    row_count = max(1, named_rows + len(blocks) + bool(untouched))
    height = math.floor(min(_MAX_ROW_LINES * line, room.height() / row_count))
    width = room.width() / columns
    rects = []
    for index in range(len(named)):
        row, column = divmod(index, columns)
        rects.append(QRectF(room.left() + column * width, room.top() + row * height, width, height))

    first_row = QRectF(room.left(), room.top(), room.width(), height)
    placed_blocks = [(block, first_row.translated(0, row * height)) for row, block in enumerate(blocks, named_rows)]
    if untouched:
        free_height = room.height() - (named_rows + len(blocks)) * height
        block_height = max(height, min(free_height, round(_untouched_share(card, touched) * room.height())))
        place = QRectF(room.left(), room.bottom() - block_height, room.width(), block_height)
        placed_blocks.append((_untouched_block(untouched, "" if touched else card.count), place))
    return JobTiles(tuple(named), tuple(rects), tuple(placed_blocks))


def _untouched_share(card: NodeCard, touched: Sequence[VmTile]) -> float:
    """Return how much of the node's memory isn't the job's. A larger block would make the node look fuller."""
    if card.memory_percent is None or not card.capacity_bytes:
        return 0.0
    touched_bytes = sum(tile.size_bytes for tile in touched if not tile.is_outline)
    return card.memory_percent / 100 - touched_bytes / card.capacity_bytes


def _named_and_counted(
    touched: list[VmTile], focus: JobFocus, max_rows: int, max_columns: int
) -> tuple[list[VmTile], list[Block]]:
    if len(touched) <= max_rows * max_columns:
        return touched, []

    def kind_of(tile: VmTile) -> object:
        return tile.state or focus.roles[tile.vm], tile.tone

    count = min(len(focus.foremost), (max_rows - 1) * max_columns)
    if not focus.names_only_foremost:
        count = max(count, (max_rows - len(set(map(kind_of, touched)))) * max_columns)
    by_urgency = sorted(touched, key=lambda tile: (tile.vm not in focus.foremost, tile.tone is not Rating.BAD))
    named_vms = {tile.vm for tile in by_urgency[:count]}
    named = [tile for tile in touched if tile.vm in named_vms]
    rest = by_urgency[count:]
    alike: dict[object, list[VmTile]] = {}
    for tile in rest:
        alike.setdefault(kind_of(tile), []).append(tile)
    if math.ceil(count / max_columns) + len(alike) > max_rows:
        return named, [_mixed_block(rest)]
    named_kinds = set(map(kind_of, named))
    return named, [_block_of_alike(tiles, focus, is_rest=kind in named_kinds) for kind, tiles in alike.items()]


def _block_of_alike(tiles: Sequence[VmTile], focus: JobFocus, *, is_rest: bool) -> Block:
    first = tiles[0]
    vms = counted(len(tiles), "{count} VM", "{count} VMs")
    if is_rest:
        vms = tr("{count} more", count=len(tiles))
    name = counted(len(tiles), *_COUNTS[focus.roles[first.vm]], vms=vms)
    if first.state:
        name = tr("{state}: {vms}", state=first.state, vms=vms)
    tile = VmTile(_NO_VM, name, 0, tone=first.tone, is_outline=first.is_outline)
    return Block(tile, frozenset(tile.vm for tile in tiles))


def _mixed_block(tiles: Sequence[VmTile]) -> Block:
    """Return one block for several tiles, in the color of the VM that is worst off."""
    tones = {tile.tone for tile in tiles}
    worst = next((tone for tone in (Rating.BAD, Rating.WARNING) if tone in tones), None)
    name = tr("{count} VMs affected", count=len(tiles))
    return Block(VmTile(_NO_VM, name, 0, tone=worst), frozenset(tile.vm for tile in tiles))


def _untouched_block(vms: frozenset[int], name: str = "") -> Block:
    name = name or counted(len(vms), "{count} other VM", "{count} other VMs")
    return Block(VmTile(_NO_VM, name, 0, tone=Ink.MUTED), vms)
