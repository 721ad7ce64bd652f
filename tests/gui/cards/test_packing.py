"""Tiles keep the order of their VMs' sizes, however little room there is."""

from __future__ import annotations

from itertools import permutations
from random import Random

import pytest
from PySide6.QtCore import QRectF

from hvgui.gui.cards.packing import RowPacker

ROW_HEIGHT = 20


@pytest.mark.parametrize("seed", range(20))
def test_smaller_vm_never_has_the_larger_tile(seed: int) -> None:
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
        assert [(a, b) for a, b in permutations(sizes, 2) if sizes[a] < sizes[b] and areas[a] > areas[b] + 1e-6] == []
