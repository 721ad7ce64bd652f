"""The tiles of VMs in the picture of a volume or LUN."""

import numpy as np
import pytest
from PySide6.QtCore import QRectF
from PySide6.QtGui import QColor, QFont, QImage, QPainter

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.cards.card_style import current_style
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.space.stored_vm_tiles import paint_vm_tile
from hvgui.gui.space.stored_vms import MAX_DRAWN_VMS, StoredVm, was_served_throughout

_VM = StoredVm(VmId(0), "SHOP01", NodeId(0), "200 ms blackout")
_HUES_OF_BLUE_AND_VIOLET = range(180, 270)


def _color_at(x: int, vm: StoredVm, row: int) -> QColor:
    image = QImage(300, 24, QImage.Format.Format_RGB32)
    with QPainter(image) as painter:
        paint_vm_tile(painter, current_style(QFont()), QRectF(image.rect()), vm, row)
    return image.pixelColor(x, 12)


def test_no_row_has_the_color_of_a_rating(qapp) -> None:
    hues = [_color_at(2, _VM, row).hue() for row in range(MAX_DRAWN_VMS)]
    assert len(set(hues)) == MAX_DRAWN_VMS
    assert all(hue in _HUES_OF_BLUE_AND_VIOLET for hue in hues)


def test_blackout_stands_on_its_own_color(qapp) -> None:
    assert _color_at(296, _VM._replace(blackout_color=ColorRole.SECOND), 0) == line_color(ColorRole.SECOND)


@pytest.mark.parametrize(("served_iops", "is_served"), [([100, 97.6, 100], True), ([100, 80, 100], False), ([], False)])
def test_slight_dip_during_a_move_goes_unnoticed(served_iops: list[float], is_served: bool) -> None:
    assert was_served_throughout(np.array(served_iops), np.full(len(served_iops), 100.0)) is is_served
