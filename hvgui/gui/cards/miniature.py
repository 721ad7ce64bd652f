"""Paints a cluster so small that it has no text: one well for each node, with its VMs as tiles."""

from __future__ import annotations

import math

from PySide6.QtCore import QRectF
from PySide6.QtGui import QPainter

from hvgui.cluster.records import ClusterRecord
from hvgui.gui.cards.inks import Inks, box
from hvgui.gui.cards.packing import RowPacker
from hvgui.gui.cards.picture import RAMP_SHADES, NodeCard, VmTile

_MOST_IN_ONE_ROW = 4
_TILE_HEIGHT = 9.0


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


def paint_miniature(painter: QPainter, cards: tuple[NodeCard, ...], rect: QRectF, inks: Inks) -> None:
    """Fill a rectangle with the nodes."""
    is_few = len(cards) <= _MOST_IN_ONE_ROW
    rows = 1 if is_few else max(1, round(math.sqrt(len(cards) / _MOST_IN_ONE_ROW)))
    columns, gap, padding = math.ceil(len(cards) / rows), 6 if is_few else 3, 3 if is_few else 1
    across, down = (rect.width() + gap) / max(1, columns), (rect.height() + gap) / rows
    for number, card in enumerate(cards):
        left, top = rect.left() + number % columns * across, rect.top() + number // columns * down
        well = QRectF(round(left), round(top), math.floor(across - gap), math.floor(down - gap))
        box(painter, well, 4 if is_few else 2, inks.page, inks.border if inks.is_contrast else None)
        inside = well.adjusted(padding, padding, -padding, -padding)
        scale = (
            inside.width() * inside.height() / max(1, card.capacity_bytes, sum(one.size_bytes for one in card.tiles))
        )
        areas = {tile.vm: max(1, tile.size_bytes) * scale for tile in card.tiles}
        packer = RowPacker(areas, inside.width(), _TILE_HEIGHT if is_few else 0.0)
        places = packer.rects(packer.rows(()), inside)
        for tile, shade in zip(card.tiles, card.shades, strict=True):
            if is_few:
                box(painter, places[tile.vm].adjusted(0.75, 0.75, -0.75, -0.75), 2.5, inks.squares[shade])
            else:
                painter.fillRect(places[tile.vm], inks.squares[shade])
