"""Exports in the window: several VMs at once, free space, configuration only, a snapshot, and canceling."""

import threading
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.files import sparse_files
from hvgui.exchange.vhd.image import describe_disk
from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab
from hvgui.gui.features.vms.import_export import export_form, export_work
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import label_text, main_button, press, reveal, trigger, visible_widget

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


@pytest.fixture
def into(tmp_path: Path) -> Path:
    """A folder next to the lab file."""
    folder = tmp_path / "exports"
    folder.mkdir()
    return folder


def _off(number: int) -> VirtualMachine:
    return replace(busy_guest(number), state=VmState.OFF, assigned_bytes=0)


def _open(qtbot: QtBot, app: Application, *vms: int) -> ExportDialog:
    app.window.panes.inventory.tree.choose(vm_ref(vms[0]))  # type: ignore[union-attr]  # a lab is open
    app.window.controls._on_selection_changed(tuple(vm_ref(one) for one in vms))
    action = app.window.registry.actions["vm.export"]
    qtbot.waitUntil(action.isEnabled)
    trigger(action)
    return next(one for one in app.window.findChildren(ExportDialog) if one.isVisible())


def _rows(page: ExportDialog) -> list[tuple[str, ...]]:
    page.redraw()
    (each_vm,) = (detail for detail in page.answer.brief.details if detail.link == "Each VM")
    return [tuple(line.split(": ", 1)) for line in each_vm.lines]


def _go(qtbot: QtBot, page: ExportDialog) -> None:
    press(qtbot, page)
    qtbot.waitUntil(lambda: page.job.phase.is_over)


def test_several_vms_are_exported_each_with_a_result(qtbot: QtBot, furnished: Furnish, into: Path) -> None:
    app = furnished(storage_record(_off(0), busy_guest(1), _off(2)))
    page = _open(qtbot, app, 0, 1, 2)
    page.form.folder.value = into
    assert dict(_rows(page))["VM01"].startswith("Can't export VM01 because it is running. Shut it down or save it")
    assert (
        dict(_rows(page))["VM00"]
        == dict(_rows(page))["VM02"]
        == "10 GB of files. The lab's disks are empty, and take about 40.1 MB."
    )
    source, target = page.route.stations
    assert (source.name, source.holds, target.share) == ("2 virtual machines", "20 GB of files", 0.0)
    qtbot.waitUntil(lambda: page.brief().rating is Rating.WARNING)
    assert "VM01 is left out" in page.brief().sentence
    assert "is available there" in label_text(page, "export about")
    _go(qtbot, page)
    assert page.brief().sentence == "2 VMs were exported"
    assert dict(_rows(page))["VM02"] == f"Exported to {into / 'VM02'}."
    assert page.route.stations[-1].share == 1.0
    assert {one.name for one in into.iterdir()} == {"VM00", "VM02"}
    model = app.window.panes.task_model  # type: ignore[union-attr]  # a lab is open
    qtbot.waitUntil(lambda: model.rowCount() == 2)
    assert {model.index(row, 2).data() for row in range(2)} == {f"VM0{n} was exported to {into}." for n in (0, 2)}
    press(qtbot, page, "cancel")
    # The folder is remembered.
    again = _open(qtbot, app, 2)
    assert again.form.folder.value == into
    assert "already exists" in again.brief().sentence
    press(qtbot, again, "cancel")


def test_configuration_only_export_is_small(qtbot: QtBot, furnished: Furnish, into: Path) -> None:
    app = furnished(storage_record(_off(0)))
    page = _open(qtbot, app, 0)
    page.form.folder.value = into
    assert "appears as 10 GB" in label_text(page, "export about")
    page.form.configuration_only.value = True
    assert "Exports the configuration to" in label_text(page, "export about")
    _go(qtbot, page)
    assert not list((into / "VM00" / "Virtual Hard Disks").iterdir())
    assert list((into / "VM00" / "Virtual Machines").glob("*.xml"))
    press(qtbot, page, "cancel")


def test_insufficient_space_is_reported_beforehand(
    qtbot: QtBot, furnished: Furnish, into: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = furnished(storage_record(_off(0)))
    monkeypatch.setattr(export_form, "free_bytes", lambda _folder: 1000)
    page = _open(qtbot, app, 0)
    page.form.folder.value = into
    assert "1000 B is available, and about" in page.brief().sentence
    assert not main_button(page).isEnabled()
    press(qtbot, page, "cancel")


def test_cancel_keeps_finished_exports_and_removes_the_rest(
    qtbot: QtBot, furnished: Furnish, into: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    page = _open(qtbot, app, 0, 1)
    page.form.folder.value = into
    second, go_on = threading.Event(), threading.Event()
    write = export_work.export_vm

    def waiting(plan, into, *, watch):  # type: ignore[no-untyped-def]  # mocks export_vm
        if plan.vm.name == "VM01":
            watch(0, 1)
            second.set()
            assert go_on.wait(PATIENCE_SECONDS)
        return write(plan, into, watch=watch)

    monkeypatch.setattr(export_work, "export_vm", waiting)
    press(qtbot, page)
    qtbot.waitUntil(second.is_set)
    # Half of it is written, so the remaining time is known.
    qtbot.waitUntil(lambda: page.job.parts[0].phase.is_over and page.job.parts[1].done_share == 0)
    assert page.brief().figures[0].label == "left"
    # It goes on in the background, and its chip leads back to it.
    job = page.job
    press(qtbot, page, "cancel")
    (chip,) = app.window.panes.activity.chips.chips
    assert (chip.job.title, chip.job.done_share) == ("Export 2 VMs", 0.5)
    chip.click()
    page = visible_widget(app, ExportDialog)
    assert page.job is job
    press(qtbot, page, "cancel job")
    go_on.set()
    qtbot.waitUntil(lambda: page.job.phase.is_over)
    assert dict(_rows(page)) == {
        "VM00": f"Exported to {into / 'VM00'}.",
        "VM01": "Canceled. All exported files were deleted.",
    }
    assert page.route.stations[-1].share == 0.5
    assert [one.name for one in into.iterdir()] == ["VM00"]
    press(qtbot, page, "cancel")


def test_snapshot_of_a_running_vm_is_exported(qtbot: QtBot, furnished: Furnish, into: Path) -> None:
    app = furnished(storage_record(busy_guest(0)))
    bridge = app.bridge
    assert bridge is not None
    bridge.session.set_speed(600.0)
    bridge.session.play()
    vms = bridge.cluster.vms
    for number, name in enumerate(("clean", "patched"), start=1):
        bridge.submit(TakeSnapshot(VmId(0), name))
        qtbot.waitUntil(
            lambda number=number: len(vms[VmId(0)].snapshots) == number and vms[VmId(0)].task is None,  # type: ignore[misc]  # bound early
        )
    panes = app.window.panes
    assert panes is not None
    reveal(panes, vm_ref(VmId(0)))
    tab = panes.details.findChild(SnapshotsTab)
    assert tab is not None
    panes.details.tabs.setCurrentWidget(tab)
    anywhere = Qt.MatchFlag.MatchExactly | Qt.MatchFlag.MatchRecursive
    tab.tree.setCurrentItem(tab.tree.findItems("Now", anywhere)[0])
    assert tab.buttons["export"].toolTip() == "Select a snapshot on the Snapshots tab of VM00 first."
    assert not tab.buttons["export"].isEnabled()
    tab.tree.setCurrentItem(tab.tree.findItems("patched", anywhere)[0])
    qtbot.mouseClick(tab.buttons["export"], Qt.MouseButton.LeftButton)
    page = next(one for one in app.window.findChildren(ExportDialog) if one.isVisible())
    page.form.folder.value = into
    assert page.window().windowTitle() == "Export VM00 - patched"
    _go(qtbot, page)
    assert page.brief().outcome == f"The files are in {into / 'VM00 - patched'}."
    disks = sorted(one.name for one in (into / "VM00 - patched").rglob("*.*vhd"))
    assert disks == ["system0.vhd", "system0_0001.avhd"]
    chain = describe_disk(into / "VM00 - patched" / "Snapshots" / "system0_0001.avhd")
    assert chain.size_bytes == 40 * GIB
    assert vms[VmId(0)].state is VmState.RUNNING
    press(qtbot, page, "cancel")


def test_drive_without_holes_gets_the_true_size_and_dynamic_disks_are_offered(
    qtbot: QtBot, furnished: Furnish, into: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sparse_files, "can_have_holes", lambda folder: folder != into)
    monkeypatch.setattr(export_form, "free_bytes", lambda _folder: 50 * GIB)
    page = _open(qtbot, furnished(storage_record(_off(0))), 0)
    assert not page.form.dynamic_disks.isVisible()
    page.form.folder.value = into
    assert page.form.dynamic_disks.isVisible()
    assert "takes about 10 GB. This drive can't store sparse files" in label_text(page, "export about")
    monkeypatch.setattr(export_form, "free_bytes", lambda _folder: GIB)
    page.form.recheck()
    assert "about 10 GB is needed" in page.brief().sentence
    assert "select Empty dynamic disks" in page.brief().sentence
    assert not main_button(page).isEnabled()
    page.form.dynamic_disks.value = True
    _go(qtbot, page)
    assert 0 < sum(path.stat().st_size for path in into.rglob("*.vhd*")) < GIB / 100
    press(qtbot, page, "cancel")
