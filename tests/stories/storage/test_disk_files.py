"""Disk files in the window: creating, inspecting, editing with progress, and canceling."""

import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.vhd.image import describe_disk
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk, footer_of, new_file, writer_for
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.style.theme import Theme
from hvgui.gui.widgets.file_page import FilePage
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.worker_thread import Channel
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import label_text, main_button, press, reveal, trigger

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


@pytest.fixture
def window(qtbot: QtBot, qapp: QApplication) -> Iterator[MainWindow]:
    """The window without a lab."""
    made = MainWindow(Theme(qapp))
    qtbot.addWidget(made)
    made.show()
    yield made
    made.close()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


def _open[P: FormPage](window: MainWindow, command: str, kind: type[P]) -> P:
    trigger(window.registry.actions[command])
    return next(one for one in window.findChildren(kind) if one.isVisible())


def _do(qtbot: QtBot, page: FilePage, what: object) -> str:
    page["type" if isinstance(what, VhdType) else "doing"].value = what
    press(qtbot, page)
    qtbot.waitUntil(lambda: not page.work.is_busy)
    return page.answer.text


def test_disk_file_is_created_inspected_and_edited(qtbot: QtBot, window: MainWindow, tmp_path: Path) -> None:
    base, child = tmp_path / "base.vhd", tmp_path / "child.avhd"
    new = _open(window, "disk-file.new", FilePage)
    new["disk file"].value = base
    assert not main_button(new).isEnabled()
    new["size"].value = 100 * GIB
    assert "was created with 100 GB" in _do(qtbot, new, VhdType.DYNAMIC)
    new["disk file"].value = child
    new["parent file"].value = base
    assert "was created with 100 GB" in _do(qtbot, new, VhdType.DIFFERENCING)
    press(qtbot, new, "cancel")
    look = _open(window, "disk-file.edit", FilePage)
    look["disk file"].value = child
    names = [look.inspection.chain.topLevelItem(row).text(0) for row in range(2)]  # type: ignore[union-attr]
    assert names == ["child.avhd", "base.vhd"]
    assert "No errors were found." in look.inspection.findings.toPlainText()
    press(qtbot, look, "cancel")
    edit = _open(window, "disk-file.edit", FilePage)
    edit["disk file"].value = child
    edit["doing"].value = "expand"
    assert "has the size of its parent" in edit.answer.text
    edit["new file"].value = tmp_path / "merged.vhd"
    assert _do(qtbot, edit, "merge-new") == "Merged into merged.vhd."
    assert _do(qtbot, edit, "merge-parent").startswith("Merged into base.vhd. The old base.vhd was kept as")
    edit["disk file"].value = tmp_path / "merged.vhd"
    edit["size"].value = 200 * GIB
    assert "kept as merged.before-expand.vhd" in _do(qtbot, edit, "expand")
    assert describe_disk(tmp_path / "merged.vhd").size_bytes == 200 * GIB
    assert "freed" in _do(qtbot, edit, "compact")
    press(qtbot, edit, "cancel")


def test_name_without_an_extension_becomes_a_vhdx(qtbot: QtBot, window: MainWindow, tmp_path: Path) -> None:
    new = _open(window, "disk-file.new", FilePage)
    new["disk file"].value = tmp_path / "disk"
    new["size"].value = GIB
    assert "disk.vhdx was created" in _do(qtbot, new, VhdType.DYNAMIC)
    press(qtbot, new, "cancel")
    edit = _open(window, "disk-file.edit", FilePage)
    edit["disk file"].value = tmp_path / "disk.vhdx"
    edit["new file"].value = tmp_path / "old.vhd"
    assert _do(qtbot, edit, "convert-dynamic") == "Done."
    press(qtbot, edit, "cancel")
    look = _open(window, "disk-file.edit", FilePage)
    look["disk file"].value = tmp_path / "disk.vhdx"
    told = look.inspection.findings.toPlainText()
    assert "VHDX, unique ID" in told
    assert "No errors were found." in told
    look["disk file"].value = tmp_path / "old.vhd"
    assert "VHD, unique ID" in look.inspection.findings.toPlainText()
    press(qtbot, look, "cancel")


def test_long_conversion_is_canceled(
    qtbot: QtBot, window: MainWindow, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    report, may_go_on = Channel.report, threading.Event()

    def held(channel: Channel, share: float) -> None:
        report(channel, share)
        if share > 0.1:
            may_go_on.wait(PATIENCE_SECONDS)

    monkeypatch.setattr(Channel, "report", held)
    path = tmp_path / "big.vhd"
    with new_file(path, Privacy.USUAL) as file:
        writer = writer_for(file, footer_of(VhdType.DYNAMIC, 256 * MIB), path)
        for number in range(4):
            writer.write(number * 64 * MIB, b"\1" * 2 * MIB)
        writer.finish()
    edit = _open(window, "disk-file.edit", FilePage)
    edit["disk file"].value = path
    edit["new file"].value = tmp_path / "fixed.vhd"
    edit["doing"].value = "convert-fixed"
    press(qtbot, edit)
    qtbot.waitUntil(lambda: edit.bar.value() > 0)
    press(qtbot, edit, "cancel")
    may_go_on.set()
    qtbot.waitUntil(lambda: not edit.work.is_busy)
    assert edit.answer.text == "Canceled. Nothing was changed."
    assert [one.name for one in tmp_path.iterdir()] == ["big.vhd"]
    press(qtbot, edit, "cancel")


def test_damage_is_shown_and_a_lost_parent_is_reconnected(qtbot: QtBot, window: MainWindow, tmp_path: Path) -> None:
    base, child = tmp_path / "base.vhd", tmp_path / "child.avhd"
    create_disk(base, VhdType.DYNAMIC, GIB)
    create_disk(child, VhdType.DIFFERENCING, parent=base)
    (tmp_path / "away").mkdir()
    moved = base.rename(tmp_path / "away" / "moved.vhd")
    look = _open(window, "disk-file.edit", FilePage)
    look["disk file"].value = child
    assert "its parent base.vhd is missing" in look.inspection.findings.toPlainText()
    press(qtbot, look, "cancel")
    edit = _open(window, "disk-file.edit", FilePage)
    edit["disk file"].value = child
    assert "is missing" in edit.answer.text
    edit["parent file"].value = moved
    assert _do(qtbot, edit, "reconnect") == "Done."
    assert describe_disk(child).parents == (str(moved),)
    edit["disk file"].value = tmp_path / "none.vhd"
    assert "doesn't exist" in edit.answer.text
    press(qtbot, edit, "cancel")


def test_a_vm_is_exported_to_a_real_folder(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    app = furnished(storage_record(replace(busy_guest(), state=VmState.OFF, assigned_bytes=0), busy_guest(1)))
    registry, panes = app.window.registry, app.window.panes
    assert panes is not None
    reveal(panes, vm_ref(1))
    assert "Shut it down or save it first" in registry.actions["vm.export"].toolTip()
    reveal(panes, vm_ref(0))
    trigger(registry.actions["vm.export"])
    dialog = next(one for one in app.window.findChildren(ExportDialog) if one.isVisible())
    page = dialog.form
    page["export folder"].value = tmp_path / "none"
    assert not main_button(page).isEnabled()
    page["export folder"].value = tmp_path
    assert "appears as 10 GB" in label_text(page, "export about")
    press(qtbot, page)
    qtbot.waitUntil(lambda: dialog.job.phase.is_over)
    assert dialog.brief().outcome == f"The files are in {tmp_path / 'VM00'}."
    assert describe_disk(tmp_path / "VM00" / "Virtual Hard Disks" / "system0.vhd").size_bytes == 40 * GIB
