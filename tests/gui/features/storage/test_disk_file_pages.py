"""The forms that work on disk files."""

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


def test_parent_is_only_changed_after_agreeing_to_break_its_children(qtbot, tmp_path):
    base = tmp_path / "base.vhd"
    create_disk(base, VhdType.DYNAMIC, 2**24, None)
    create_disk(tmp_path / "one.avhd", VhdType.DIFFERENCING, None, base)
    page = EditDiskPage()
    qtbot.addWidget(page)
    page.file.value = base
    assert (page.action.value, page.why_not()) == ("compact", "")

    page.action.value = "expand"
    page.disk_size.value = 2**25
    assert page.why_not() == ("Changing base.vhd would disconnect its differencing disk one.avhd.")
    page.breaks_children.value = True
    assert page.why_not() == ""

    page.file.value = tmp_path / "one.avhd"
    page.action.value = "merge-parent"
    assert (page.why_not(), page.breaks_children.value) == ("", False)
    create_disk(tmp_path / "two.avhd", VhdType.DIFFERENCING, None, base)
    page.pressed()
    assert not page.work.is_busy
    assert "disk two.avhd." in page.why_not()


def test_middle_disk_is_only_merged_after_agreeing_to_break_those_above_it(qtbot, tmp_path):
    base, patched, top = (tmp_path / name for name in ("base.vhd", "patched.vhd", "top.vhd"))
    create_disk(base, VhdType.DYNAMIC, 2**24, None)
    create_disk(patched, VhdType.DIFFERENCING, None, base)
    create_disk(top, VhdType.DIFFERENCING, None, patched)
    page = EditDiskPage()
    qtbot.addWidget(page)
    page.file.value = patched
    page.action.value = "merge-parent"
    assert "would break the chain of top.vhd" in page.why_not()
    assert "hvgui vhd reconnect" in page.why_not()
    page.breaks_children.value = True
    assert page.why_not() == ""
