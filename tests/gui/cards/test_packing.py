"""Tiles keep the order of their VMs' sizes, as far as their names allow."""

from itertools import permutations
from random import Random

import pytest
from PySide6.QtCore import QRectF, QSizeF

from hvgui.cluster.values.units import GIB
from hvgui.gui.cards.layout import lay_out
from hvgui.gui.cards.packing import RowPacker
from hvgui.gui.cards.picture import CardGroup, ClusterPicture, NodeCard, VmTile

ROW_HEIGHT = 20
LINE = 16
TIGHTEST_ROW = 15
LETTER_WIDTH = 7


@pytest.mark.parametrize("seed", range(20))
def test_smaller_vm_has_the_larger_tile_only_for_its_name(seed: int) -> None:
    dice = Random(seed)
    well = QRectF(0, 0, dice.choice([140, 240, 500]), dice.choice([90, 200, 600]))
    sizes = {vm: dice.choice([1.0, 2.0, 3.6, 4.0, 8.0, 16.0, 64.0]) for vm in range(dice.randint(2, 40))}
    scale = dice.uniform(0.2, 1.0) * well.width() * well.height() / sum(sizes.values())
    names = {vm: dice.uniform(30, 110) for vm in sizes}
    packer = RowPacker({vm: size * scale for vm, size in sizes.items()}, well.width(), ROW_HEIGHT, names)
    # The last is the order of a card whose VMs have arrived one by one.
    for rows in (packer.rows(()), packer.rows_with_fewer_names(well.height()), tuple((vm,) for vm in sizes)):
        rects = packer.rects(rows, well)
        areas = {vm: rect.width() * rect.height() for vm, rect in rects.items()}
        assert min(areas.values()) > 0.0
        larger = {a for a, b in permutations(sizes, 2) if sizes[a] < sizes[b] and areas[a] > areas[b] + 1e-6}
        assert [vm for vm in larger if rects[vm].width() > names[vm] + 1e-6] == []


@pytest.mark.parametrize("seed", range(40))
def test_tile_lacks_its_name_only_when_the_card_has_no_room_for_another_row(seed: int) -> None:
    dice = Random(seed)
    tiles = tuple(
        VmTile(vm, "x" * dice.randint(4, 13), dice.choice([1, 2, 4, 8, 16, 64]) * GIB)
        for vm in range(dice.randint(2, 30))
    )
    capacity_bytes = int(dice.uniform(1.0, 3.0) * sum(tile.size_bytes for tile in tiles))
    picture = ClusterPicture((CardGroup("", (NodeCard(0, "HOST1", capacity_bytes, tiles),)),))
    layout = None
    # Each layout begins with the rows of the last one, as when the window is resized.
    for _ in range(4):
        size = QSizeF(dice.randint(170, 330), dice.randint(170, 450))
        layout = lay_out(picture, size, LINE, layout, lambda name: LETTER_WIDTH * len(name))
        card = layout.cards[0]
        cut = [tile.name for tile, rect in card.tiles() if rect.width() < LETTER_WIDTH * len(tile.name)]
        spare_height = card.well.height() - len(card.rows) * TIGHTEST_ROW
        assert not cut or spare_height < TIGHTEST_ROW
