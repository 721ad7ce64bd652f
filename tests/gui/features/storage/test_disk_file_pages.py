"""The forms that work on disk files."""

from __future__ import annotations

from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.gui.features.storage.vhd_dialogs import EditDiskPage


def test_vhd_can_be_converted_to_vhdx_where_vhd_is_the_usual_format(qtbot, tmp_path):
    create_disk(tmp_path / "old.vhd", VhdType.DYNAMIC, 2**24, None)
    page = EditDiskPage(".vhd")
    qtbot.addWidget(page)
    page.file.value = tmp_path / "old.vhd"
    page.action.value = "convert-dynamic"

    page.target.value = tmp_path / "new.vhd"
    assert page.why_not() == "The disk is already dynamically expanding."

    page.target.value = tmp_path / "new.vhdx"
    assert page.why_not() == ""
