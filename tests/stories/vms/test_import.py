"""Import with new ID in detail: copied, restored, canceled, refused. Its main story is in `test_four_dialogs.py`."""

import threading
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QMimeData, QPoint, Qt, QUrl
from PySide6.QtGui import QDropEvent, QGuiApplication
from PySide6.QtWidgets import QPushButton, QTreeWidget
from pytestqt.qtbot import QtBot

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.vm_settings import Guest, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState, identity_of, sid_of
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.exchange.building.samples import sample
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.features.vms.import_vm import contents
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.job_dialogs import open_job
from hvgui.gui.shell.menus.menu_layout import CONTEXT_MENUS
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.gui.widgets.step_list import StepState
from hvgui.lab.forecasts.preview import TaskTraffic
from hvgui.requests.checks.migration.migration_checks import alone_problems
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.clusters.small_cluster import CLIENTS
from tests.harness.engine.snapshot_labs import snapshot_lab, take_snapshot
from tests.harness.engine.storage_labs import VOLUME2, busy_guest, storage_record
from tests.harness.inventories.on_images import BASE_BYTES, lab_on_images
from tests.harness.inventories.realistic_inventory import write_realistic_inventory
from tests.harness.long_form import short_or_long
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.request_cases.import_labs import EXPORT_FOLDER, NEW_ID, put_export, write_export
from tests.harness.runbooks.round_trip import assert_runbook_matches_lab
from tests.harness.window.live_dialogs import assert_in_view, assert_moves, assert_working, chart_of, pause, right_click
from tests.harness.window.lockstep import PATIENCE_SECONDS, finish_deferred_work
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    label_text,
    press,
    run_command,
    select_object,
    visible_widget,
)

Furnish = Callable[[ClusterRecord], Application]
IMPORT = "Import with new ID..."
_PAIRED_PLOT_HEIGHT = 64


def _bridge(app: Application) -> Bridge:
    assert app.bridge is not None
    return app.bridge


def _off(number: int, size: int = 2**20, *, is_template: bool = False) -> VirtualMachine:
    vm = replace(busy_guest(number), state=VmState.OFF, assigned_bytes=0)
    adapter = NetworkAdapter("Network Adapter", f"00-15-5D-FF-00-{number:02X}", CLIENTS)
    return replace(vm, disks=(replace(vm.disks[0], file_bytes=size),), adapters=(adapter,), is_template=is_template)


@pytest.fixture
def exports(tmp_path: Path) -> Path:
    """A folder with exports of VM00 and VM01, next to the lab file."""
    into = tmp_path / "exports"
    into.mkdir()
    cluster = Cluster(storage_record(_off(0), _off(1)))
    for vm in cluster.vms:
        export_vm(plan_export(cluster, vm), into)
    return into


def _drop(app: Application, path: Path) -> None:
    data = QMimeData()
    data.setUrls([QUrl.fromLocalFile(str(path))])
    copy, left, none = Qt.DropAction.CopyAction, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier
    app.window.dropEvent(QDropEvent(QPoint(50, 50).toPointF(), copy, data, left, none))
    finish_deferred_work()


def _open(qtbot: QtBot, app: Application, path: Path, ref: Ref | None = None) -> ImportDialog:
    right_click(qtbot, app, ref or Ref(Kind.CLUSTER), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    dialog.form.source.open(path)
    return dialog


def _says(qtbot: QtBot, dialog: ImportDialog, text: str) -> None:
    def check() -> None:
        assert text in dialog.answer.text

    qtbot.waitUntil(check)


def _refuses(qtbot: QtBot, dialog: ImportDialog, text: str) -> None:
    _says(qtbot, dialog, text)
    assert not dialog.buttons.main.isEnabled()
    assert dialog.buttons.reason.text()


def _remedy(dialog: ImportDialog) -> QPushButton:
    return dialog.banner.findChild(QPushButton)


def _click_remedy(qtbot: QtBot, dialog: ImportDialog, label: str) -> None:
    qtbot.waitUntil(
        lambda: any(button.isVisible() and button.text() == label for button in dialog.findChildren(QPushButton))
    )
    _remedy(dialog).click()


def _pick(qtbot: QtBot, dialog: ImportDialog, text: str) -> list[str]:
    """Choose the last entry of the first field that begins with a text, and return all entries."""
    box = dialog.form.source.box
    qtbot.keyClick(box, Qt.Key.Key_Down)
    entries = [box.itemText(row) for row in range(box.count())]
    row = max(row for row, entry in enumerate(entries) if entry.startswith(text))
    box.view().setCurrentIndex(box.model().index(row, 0))
    qtbot.keyClick(box.view(), Qt.Key.Key_Return)
    return entries


def _go(qtbot: QtBot, dialog: ImportDialog, speed: float = 600.0) -> None:
    qtbot.waitUntil(lambda: is_accepted(dialog))
    dialog.bridge.session.set_speed(speed)
    press(qtbot, dialog)


def _until_complete(qtbot: QtBot, dialog: ImportDialog) -> None:
    qtbot.waitUntil(lambda: dialog.job.phase.is_over)
    pause(qtbot, dialog)


def _named(app: Application, name: str) -> VirtualMachine:
    return next(vm for vm in _bridge(app).cluster.vms.values() if vm.name == name)


def _lines(tree: QTreeWidget) -> list[list[str]]:
    items = [tree.topLevelItem(row) for row in range(tree.topLevelItemCount())]
    return [[item.text(column) for column in range(tree.columnCount())] for item in items if item is not None]


_OF_2008, _OF_TODAY = ("article-lab", "TEST01", "TEST02"), ("todays-business", "DC01", "DC05")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lab", "name", "new_name", "entry"),
    [(*_OF_2008, "export"), (*_OF_TODAY, "export"), *short_or_long([], [(*_OF_2008, "VM"), (*_OF_TODAY, "VM")])],
)
def test_cards_graph_and_tasks_agree_with_the_imported_copy(
    qtbot: QtBot, furnished: Furnish, tmp_path: Path, *, lab: str, name: str, new_name: str, entry: str
) -> None:
    app = furnished(sample(lab))
    bridge, original = _bridge(app), _named(app, name)
    if entry == "export":
        select_object(app, vm_ref(original.id))
        run_command(app, "vm.export")
        export = visible_widget(app, ExportDialog)
        export.form.folder.value, export.form.configuration_only.value = tmp_path, True
        press(qtbot, export)
        qtbot.waitUntil(export.import_button.isVisible)
        press(qtbot, export, "cancel")
    right_click(qtbot, app, Ref(Kind.CLUSTER) if entry == "export" else vm_ref(original.id), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _says(qtbot, dialog, f"{new_name} will run on")
    assert dialog.answer.text.count("share a node") == (name == "DC01")
    assert_in_view(qtbot, dialog, chart_of(dialog), _PAIRED_PLOT_HEIGHT)
    shown, forecast = dialog.graphs.cards.pair.rows, dialog.job.forecast.preview

    _go(qtbot, dialog, speed=4.0)
    assert_moves(qtbot, chart_of(dialog))
    qtbot.waitUntil(lambda: dialog.job.copied_share > 0.0)
    bridge.session.set_speed(100.0)
    _until_complete(qtbot, dialog)

    made, run = _named(app, new_name), dialog.job.new_vms[0]
    assert made.state is VmState.RUNNING
    assert f"{new_name} started on {bridge.cluster.nodes[made.owner].name}" in dialog.answer.text
    assert dialog.answer.brief.figures[0].label == "copy time"
    assert [step.state for step in dialog.steps.steps] == [StepState.DONE] * 3
    assert [row.old for row in shown] == [original.guid, original.adapters[0].mac, sid_of(original)]
    assert [row.new for row in shown] == [made.guid, made.adapters[0].mac, sid_of(made)]
    assert [row.old != row.new for row in shown] == [True, True, not original.guest.is_domain_controller]
    took_seconds = (run.start.ended_ns - run.part.task.asked_ns) / 1e9
    assert took_seconds == pytest.approx(forecast.duration_seconds, rel=0.02)
    phases = [band.label.partition(":")[0] for band in chart_of(dialog).drawing.bands if band.label]
    assert phases == ["Copy", "Start", "New ID"]
    _, *layers = chart_of(dialog, "traffic").curves
    assert len(layers) == (1 if entry == "export" else 2)
    top = sum(layer.measured[1].max() for layer in layers)
    assert top == pytest.approx(forecast.values[TaskTraffic()].max(), rel=0.1)
    assert_in_view(qtbot, dialog, chart_of(dialog), _PAIRED_PLOT_HEIGHT)
    assert not alone_problems(bridge.cluster, bridge.cluster.vms[original.id])
    assert bridge.cluster.vms[original.id].state is original.state
    model = app.window.panes.task_model
    wanted = {f"{new_name} was added to the cluster", *([f"{name} was exported to {tmp_path}."] * (entry == "export"))}
    qtbot.waitUntil(lambda: wanted <= {model.index(row, 2).data() for row in range(model.rowCount())})
    press(qtbot, dialog, "show new vm")
    assert app.window.context.one_vm == made.id


@pytest.mark.slow
def test_a_dropped_export_is_copied_twice_and_then_once_more(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    select_object(app, Ref(Kind.VOLUME, VOLUME2))
    _drop(app, exports / "VM00")
    dialog = visible_widget(app, ImportDialog)
    form = dialog.form
    _says(qtbot, dialog, "VM02 will run on")
    assert not dialog.graphs.tabs.isVisible()
    form.name.value, form.count.value = "COPY#", 2
    form.generalised.value = form.then_start.value = False
    _says(qtbot, dialog, "2 virtual machines will be on 2 nodes")
    _says(qtbot, dialog, " in all, ")
    assert "stays off the network" in dialog.answer.text
    form.connect_anyway.value = True
    _says(qtbot, dialog, "will be on the network with the original's computer name (VM00)")
    table = dialog.graphs.rows.table
    assert [row.name for row in table.rows()] == ["COPY1", "COPY2"]
    assert dialog.minimumSizeHint().height() <= SIZE.height()
    assert (form.volumes.chosen_option.name, form.volumes.chosen_option.needed_bytes) == ("Volume2", 2 * 2**20)
    assert dialog.buttons.powershell.commands.count("Copy the virtual machine") == 2
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    assert [row.rating for row in table.rows()] == [Rating.GOOD] * 2
    made = [_named(app, name) for name in ("COPY1", "COPY2")]
    assert {(vm.disks[0].volume, vm.adapters[0].network, vm.state) for vm in made} == {(VOLUME2, CLIENTS, VmState.OFF)}
    assert {identity_of(vm) for vm in made} == {_named(app, "VM00").guid}
    assert any("Copy the virtual machine" in made.statements() for made in app.window.context.sent_requests)
    press(qtbot, dialog, "again")
    _says(qtbot, dialog, "will be on")
    assert [row.name for row in table.rows()] == ["COPY3", "COPY4"]


@pytest.mark.slow
def test_empty_disk_of_an_ovf_file_is_not_called_missing(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0)))
    dialog = _open(qtbot, app, Path(__file__).parents[2] / "data/tables/13-empty-disk-twice.ovf")
    assert dialog.form.source is not None
    tree, anywhere = dialog.form.source.contents, Qt.MatchFlag.MatchRecursive
    qtbot.waitUntil(lambda: bool(tree.findItems("Empty, so it has no file", anywhere, 3)))
    assert not tree.findItems("The file is missing", anywhere, 3)


@pytest.mark.slow
def test_restoring_is_offered_once_the_id_is_free(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    before = _named(app, "VM00")
    dialog = _open(qtbot, app, exports / "VM00")
    form = dialog.form
    _says(qtbot, dialog, "will run on")
    types = form.import_type.control
    assert [bool(choice.reason) for choice in types.choices] == [False, True, True]
    assert "VM00 is already in this cluster" in types.accessibleDescription()
    dialog.bridge.submit(DeleteVm(vm=before.id, delete_files=True))
    qtbot.waitUntil(lambda: not any(choice.reason for choice in types.choices))
    form.then_start.value = False
    form.place.value = next(option.place for option in form.volumes.options if option.name == "Volume2")
    qtbot.keyClick(types, Qt.Key.Key_Down)
    qtbot.waitUntil(lambda: dialog.windowTitle() == "Restore with existing ID")
    assert form.volumes.chosen_option.name == "Volume1", "the disabled list shows where the files go"
    assert [(request.copies, request.machine.guid) for request in form.plan.requests] == [(True, before.guid)]
    qtbot.keyClick(types, Qt.Key.Key_Down)
    _says(qtbot, dialog, "No files are copied. The lab adds them to the used space of Volume1.")
    qtbot.waitUntil(lambda: dialog.windowTitle() == "Register in place")
    assert form.copy_in_place.isHidden()
    time, space = dialog.answer.brief.figures
    assert (time.value, space.label) == ("< 1 s", "space left")
    assert not any(field.isEnabled() for field in (form.name, form.count, form.generalised))
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    back = _named(app, "VM00")
    assert space.value == format_bytes(known_room(cluster_of(app), StoragePlace(back.disks[0].volume)))
    assert (back.guid, back.adapters, sid_of(back)) == (before.guid, before.adapters, sid_of(before))
    assert dialog.windowTitle() == "Register in place"


@pytest.mark.slow
def test_files_in_place_need_no_room_on_a_volume_that_was_read_with_them(
    qtbot: QtBot, furnished: Furnish, exports: Path
) -> None:
    record = storage_record(_off(2))
    free_bytes = MIB // 2  # The export's disk has 1 MB.
    volumes = tuple(replace(volume, used_bytes=volume.size_bytes - free_bytes) for volume in record.volumes)
    app = furnished(replace(record, volumes=volumes, collected="2026-10-20T10:35"))
    dialog = _open(qtbot, app, exports / "VM00")
    dialog.form.then_start.value = False
    qtbot.waitUntil(lambda: bool(dialog.form.volumes.options))
    dialog.form.place.value = StoragePlace(volumes[0].id)
    qtbot.waitUntil(lambda: bool(dialog.form.plan.blockers))

    dialog.form.copy_in_place.value = True
    qtbot.waitUntil(lambda: dialog.job.draft.plan.choices.in_place and bool(dialog.answer.brief.figures))
    assert dialog.answer.brief.figures[-1].value == format_bytes(free_bytes)
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)

    assert [volume.used_bytes for volume in cluster_of(app).volumes.values()] == [one.used_bytes for one in volumes]


@pytest.mark.slow
def test_copy_is_the_default_and_can_use_its_files_in_place(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    dialog = _open(qtbot, furnished(storage_record(_off(2))), exports / "VM00")
    form = dialog.form
    _says(qtbot, dialog, "will run on")
    (copy,) = form.plan.copies
    assert copy.request.copies
    form.copy_in_place.value = True
    _says(qtbot, dialog, "No files are copied.")
    (copy,) = form.plan.copies
    assert not copy.request.copies
    assert copy.vm.guid != copy.original.guid
    assert dialog.windowTitle() == "Import with new ID"
    form.source.choose_vm(VmId(2))
    qtbot.waitUntil(form.import_type.isHidden)


@pytest.mark.slow
def test_two_vms_go_to_the_selected_node_without_a_network(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    app = furnished(storage_record(_off(2)))
    dialog = _open(qtbot, app, exports, node_ref(1))
    _says(qtbot, dialog, "2 virtual machines will run on NODE2")
    assert dialog.graphs.rows.table.isVisible()
    assert_in_view(qtbot, dialog, dialog.graphs.graph.chart, _PAIRED_PLOT_HEIGHT)
    dialog.form.switch.value = ""
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    made = [_named(app, name) for name in ("VM00", "VM01")]
    assert {(vm.owner, vm.adapters[0].network, vm.state) for vm in made} == {(NodeId(1), None, VmState.RUNNING)}


@pytest.mark.slow
def test_import_asks_for_a_switch_that_no_node_has(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    switches = (
        VirtualSwitch("Clients", network=CLIENTS, nodes=()),
        VirtualSwitch("LAN", network=CLIENTS),
        VirtualSwitch("DMZ", network=CLIENTS),
    )
    app = furnished(replace(storage_record(_off(2)), switches=switches))
    dialog = _open(qtbot, app, exports / "VM00")
    _says(qtbot, dialog, "Which switch takes the place of Clients?")
    box = dialog.form.switch.control
    assert (box.currentText(), box.itemText(box.count() - 1)) == ("Select a switch", "Not connected")
    assert not dialog.buttons.main.isEnabled()
    dialog.form.switch.value = "DMZ"
    _says(qtbot, dialog, "VM00 will run")
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    assert _named(app, "VM00").adapters[0].switch == "DMZ"


@pytest.mark.slow
def test_card_and_slider_give_the_same_time(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0, 8 * 2**30), busy_guest(1, iops=50.0)))
    right_click(qtbot, app, vm_ref(VmId(0)), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _says(qtbot, dialog, "copy time")
    on_card = dialog.answer.brief.figures[0]
    qtbot.waitUntil(dialog.experiment.try_button.isEnabled)
    dialog.experiment.try_button.click()
    qtbot.waitUntil(lambda: dialog.experiment.view is not None and bool(dialog.experiment.view.answer.brief.figures))
    assert dialog.experiment.view.answer.brief.figures[0] == on_card


@pytest.mark.slow
def test_each_of_several_switches_is_mapped(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    record = storage_record(_off(0))
    other = next(one for one in record.networks if one.id != CLIENTS)
    vm = replace(record.vms[0], adapters=(*record.vms[0].adapters, NetworkAdapter("Second", "", other.id)))
    folder = export_vm(plan_export(Cluster(replace(record, vms=(vm,))), vm.id), tmp_path)
    app = furnished(record)
    dialog = _open(qtbot, app, folder)
    _says(qtbot, dialog, "VM01 will")
    assert dialog.form.by_switch[other.name].isVisible()
    dialog.form.by_switch[other.name].value = record.networks[CLIENTS].name
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    assert [one.network for one in _named(app, "VM01").adapters] == [CLIENTS, CLIENTS]


@pytest.mark.slow
def test_size_includes_the_files_of_checkpoints(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    lab = snapshot_lab(_off(0, 2**28))
    take_snapshot(lab, "first")
    folder = export_vm(plan_export(lab.world.cluster, VmId(0)), tmp_path)
    dialog = _open(qtbot, furnished(storage_record(_off(5))), folder)
    _says(qtbot, dialog, "VM00 will")
    assert label_text(dialog, "source summary").endswith("1 disk that takes 256 MB")
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    assert dialog.steps.steps[1].title == "Copy 256 MB"


@pytest.mark.slow
def test_copies_are_canceled_one_by_one_and_all(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0, 2**35)))
    right_click(qtbot, app, vm_ref(0), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    dialog.form.count.value = 3
    _go(qtbot, dialog, speed=1.0)
    table = dialog.graphs.rows.table
    qtbot.waitUntil(lambda: table.rows()[0].why_not_cancel == "")
    assert_working(qtbot, dialog)
    qtbot.keyClick(table.view, Qt.Key.Key_Delete)
    qtbot.waitUntil(lambda: "All copied files were deleted" in table.rows()[0].reason)
    assert (table.rows()[1].reason, table.rows()[1].why_not_cancel) == ("", ""), "The others go on."
    press(qtbot, dialog, "cancel job")
    _says(qtbot, dialog, "0 of 3 VMs were added")
    assert [vm.name for vm in dialog.bridge.cluster.vms.values()] == ["VM00"]


@pytest.mark.slow
def test_undo_returns_the_dialog_to_its_forecast(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0)))
    right_click(qtbot, app, vm_ref(0), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    guid = dialog.graphs.cards.pair.rows[0].new
    qtbot.waitUntil(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    _says(qtbot, dialog, "VM01 will run on")
    assert dialog.form.isVisible()
    assert dialog.graphs.cards.pair.rows[0].new == guid
    qtbot.waitUntil(app.window.registry.actions["edit.redo"].isEnabled)
    run_command(app, "edit.redo")
    qtbot.waitUntil(dialog.steps.isVisible)


@pytest.mark.slow
def test_copy_that_cannot_start_says_so_before_and_after(qtbot: QtBot, furnished: Furnish) -> None:
    record = storage_record(_off(0))
    vm = record.vms[0]
    settings = replace(vm.memory.settings, startup_bytes=record.nodes[0].memory_bytes)
    app = furnished(replace(record, vms=(replace(vm, memory=replace(vm.memory, settings=settings)),)))
    right_click(qtbot, app, vm_ref(0), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _says(qtbot, dialog, "VM01 needs")
    assert _remedy(dialog).text() == "Leave it off"
    _go(qtbot, dialog)
    _says(qtbot, dialog, "VM01 was added, but not started. VM01 needs")


@pytest.mark.slow
def test_list_of_volumes_counts_the_base_image_of_a_copy(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    lab = lab_on_images(tmp_path)
    app = furnished(lab.world.cluster.record())
    right_click(qtbot, app, vm_ref(lab.vms["SPARE"].id), IMPORT)
    form = visible_widget(app, ImportDialog).form
    form.then_start.value = False

    qtbot.waitUntil(lambda: bool(form.plan.copies) and not form.plan.requests[0].then_start)

    copy_bytes = sum(disk.file_bytes for disk in form.plan.copies[0].vm.disks)
    assert form.volumes.chosen_option.needed_bytes == copy_bytes > BASE_BYTES
    assert "on a base image of 60 GB" in form.source._summary_text()


@pytest.mark.slow
def test_copy_of_a_domain_controller_is_neither_generalized_nor_connected(qtbot: QtBot, furnished: Furnish) -> None:
    controller = replace(_off(1), guest=Guest(is_domain_controller=True))
    app = furnished(storage_record(_off(0), controller))
    right_click(qtbot, app, vm_ref(controller.id), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    form = dialog.form
    _says(qtbot, dialog, "domain controller")
    assert (form.generalised.value, form.generalised.isEnabled()) == (False, False)
    assert "domain controllers" in form.generalised.toolTip()
    assert form.name.isEnabled()
    assert form.connect_anyway.isVisible()
    form.connect_anyway.value = True
    _pick(qtbot, dialog, "VM00")
    assert (form.generalised.value, form.generalised.isEnabled()) == (True, True)
    _pick(qtbot, dialog, "VM01")
    assert (form.generalised.value, form.connect_anyway.value) == (False, False)
    _says(qtbot, dialog, "domain controller")
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    made = _named(app, dialog.job.new_vms[0].name)
    assert (made.adapters[0].network, sid_of(made)) == (None, sid_of(controller))


def test_new_vm_from_a_template_on_a_node(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0), _off(1, is_template=True), _off(2, is_template=True)))
    select_object(app, node_ref(1))
    run_command(app, "new-vm.from-template")
    dialog = visible_widget(app, ImportDialog)
    assert dialog.form.source.original == 1
    assert _pick(qtbot, dialog, "VM02 (template)")[2:] == ["VM01 (template)", "VM02 (template)", "VM00"]
    assert dialog.form.source.original == 2
    dialog.form.name.value = "DESK##"
    qtbot.waitUntil(lambda: is_accepted(dialog))
    dialog.bridge.session.set_speed(600.0)
    qtbot.keyClick(dialog.form.name.control, Qt.Key.Key_Return)
    _until_complete(qtbot, dialog)
    made = _named(app, "DESK01")
    assert (made.owner, made.is_template, made.state) == (NodeId(1), False, VmState.RUNNING)


@pytest.mark.slow
def test_running_vm_of_2008_r2_is_shut_down_from_the_dialog(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest(0)))
    right_click(qtbot, app, vm_ref(0), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _refuses(qtbot, dialog, "Can't copy VM00 because it is running.")
    dialog.bridge.session.set_speed(100.0)
    _click_remedy(qtbot, dialog, "Shut down VM00")
    _says(qtbot, dialog, "VM01 will run on")
    assert not _remedy(dialog).isVisible()


@pytest.mark.slow
def test_dialog_says_why_it_cannot_import(qtbot: QtBot, furnished: Furnish, exports: Path, tmp_path: Path) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    right_click(qtbot, app, Ref(Kind.VOLUME, VOLUME2), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    form, source = dialog.form, dialog.form.source
    assert form.place.value.volume == VOLUME2
    _says(qtbot, dialog, "VM02 will run on")
    assert source.box.currentText() == "VM00"
    qtbot.keyClicks(source.box, "-nowhere")
    _refuses(qtbot, dialog, "doesn't exist")
    (tmp_path / "empty").mkdir()
    source.open(tmp_path / "empty")
    _refuses(qtbot, dialog, "doesn't contain a virtual machine")
    source.open(Path(__file__).parents[2] / "data" / "files" / "18-export-of-2016")
    _refuses(qtbot, dialog, "Click Copy PowerShell")
    dialog.buttons.powershell.click()
    assert QGuiApplication.clipboard().text().splitlines()[2].startswith("    $vm = (Hyper-V\\Compare-VM")
    (exports / "VM01" / "Virtual Hard Disks" / "system1.vhd").write_bytes(b"no disk at all" * 100)
    source.open(exports)
    _says(qtbot, dialog, "VM02 will run on")
    whole, spoilt = source.contents.topLevelItem(0), source.contents.topLevelItem(1)
    assert not spoilt.flags() & Qt.ItemFlag.ItemIsUserCheckable
    assert "system1.vhd" in spoilt.child(0).text(0)
    whole.setCheckState(0, Qt.CheckState.Unchecked)
    _refuses(qtbot, dialog, "Select at least one virtual machine")
    whole.setCheckState(0, Qt.CheckState.Checked)
    for name, said in (("VM01", "named VM01 already exists"), ("A:B", "Can't use 'A:B'"), ("", "Can't use ''")):
        form.name.value = name
        _refuses(qtbot, dialog, said)
        assert label_text(form, "copy name problem").startswith("Enter ")
    form.name.value, form.count.value, form.node.value = "MANY###", 300, NodeId(0)
    qtbot.waitUntil(lambda: len(dialog.job.draft.plan.left_out) == 44)
    dialog.redraw()
    assert dialog.job.verb == "&Import 256 of 300"
    assert "All 256 MAC addresses of NODE1" in dialog.graphs.rows.table.rows()[0].reason
    assert str(exports) in _pick(qtbot, dialog, "VM01")
    assert source.original == 1
    dialog.reject()
    assert len(_bridge(app).cluster.vms) == 2


@pytest.mark.slow
def test_reading_is_stopped(qtbot: QtBot, furnished: Furnish, exports: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    app = furnished(storage_record(_off(0)))
    read = contents.scan_for_vms
    begun, go_on = threading.Event(), threading.Event()

    def slow(path, cluster, told):  # type: ignore[no-untyped-def]  # mocks look_into
        begun.set()
        assert go_on.wait(PATIENCE_SECONDS)
        return read(path, cluster, told)

    monkeypatch.setattr(contents, "scan_for_vms", slow)
    dialog = _open(qtbot, app, exports)
    qtbot.waitUntil(begun.is_set)
    _says(qtbot, dialog, "Reading the files")
    assert not is_accepted(dialog)
    press(qtbot, dialog, "stop reading")
    go_on.set()
    _refuses(qtbot, dialog, "Reading was canceled")
    assert dialog.answer.brief.rating is NEUTRAL
    dialog.form.source.open(exports)
    _says(qtbot, dialog, "will run on")


@pytest.mark.slow
def test_nothing_is_imported_without_a_lab_or_into_the_past(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    app = furnished(storage_record(_off(0)))
    bridge = _bridge(app)
    bridge.session.set_speed(60.0)
    bridge.session.play()
    qtbot.waitUntil(lambda: bridge.time_ns > 10**9)
    past = app.window.context.past
    assert past is not None
    past.look_at(0)
    action = app.window.registry.actions["file.import-vm"]
    qtbot.waitUntil(lambda: bool(app.window.context.past_reason))
    app.window.registry.refresh()
    assert not action.isEnabled()
    _drop(app, exports)
    assert app.window.notice.text == app.window.context.past_reason
    assert not [one for one in app.window.findChildren(ImportDialog) if one.isVisible()]
    assert "file.import-vm" in CONTEXT_MENUS[Kind.CLUSTER]


@pytest.mark.slow
def test_full_volume_leads_the_answer_and_a_button_picks_another(qtbot: QtBot, furnished: Furnish) -> None:
    record = storage_record(_off(0, 2**35))
    roomy, tight = record.volumes
    app = furnished(replace(record, volumes=(roomy, replace(tight, used_bytes=tight.size_bytes - 2**36))))
    right_click(qtbot, app, Ref(Kind.VOLUME, VOLUME2), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _says(qtbot, dialog, "VM01 will run on")
    assert dialog.answer.brief.sentence.startswith("Volume2 would be 97 % full")
    assert [option.name for option in dialog.form.volumes.options[:2]] == ["Volume1", "Volume2"]
    assert chart_of(dialog).accessibleName() == "Written to Volume2"
    _click_remedy(qtbot, dialog, "Use Volume1")
    qtbot.waitUntil(lambda: dialog.answer.brief.rating is Rating.GOOD)
    assert chart_of(dialog).accessibleName() == "Written to Volume1"


@pytest.mark.slow
def test_copy_that_was_started_elsewhere_opens_from_its_task(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0, 2**33)))
    bridge = _bridge(app)
    bridge.submit(CloneVm(VmId(0), "COPY", NEW_ID, generalised=True, then_start=True))
    qtbot.waitUntil(lambda: bool(bridge.cluster.tasks))
    assert open_job(app.window.context, *bridge.cluster.tasks.values())
    dialog = visible_widget(app, ImportDialog)
    _says(qtbot, dialog, " left, ")
    assert dialog.graphs.cards.pair.rows[0].new == NEW_ID
    bridge.session.set_speed(600.0)
    bridge.session.play()
    _says(qtbot, dialog, "COPY started on NODE1")
    assert dialog.job.has_task(dialog.job.new_vms[0].start)
    press(qtbot, dialog, "again")
    _says(qtbot, dialog, "VM01 will run on")


@pytest.mark.slow
@pytest.mark.parametrize("source", ["export", "VM"])
def test_import_on_a_realistic_cluster_leaves_the_mocks_equal_to_the_lab(
    qtbot: QtBot, furnished: Furnish, real: MockCluster, tmp_path: Path, source: str
) -> None:
    grove = Lab.load(write_realistic_inventory(tmp_path)).world.cluster
    app = furnished(grove.record())
    right_click(qtbot, app, vm_ref(_named(app, "ERP").id), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    _says(qtbot, dialog, "ERP-2 will run on")
    assert (dialog.answer.brief.rating, dialog.answer.brief.remarks) == (Rating.GOOD, ())
    assert dialog.answer.brief.details[0].link == "What was checked"
    answers = {}
    if source == "export":
        dialog.form.source.open(write_export(grove, "SQL", tmp_path))
        answers["ExportFolder"] = EXPORT_FOLDER
    else:
        namesakes = (vm for vm in grove.vms.values() if vm.name == "TEST")
        original = next(vm for vm in namesakes if grove.nodes[vm.owner].name.startswith("ASH"))
        _pick(qtbot, dialog, vm_label(grove, original))
        assert dialog.form.source.original == original.id
    dialog.form.generalised.value = False
    _click_remedy(qtbot, dialog, "Generalize the guest")
    _go(qtbot, dialog)
    _until_complete(qtbot, dialog)
    run = assert_runbook_matches_lab(
        real, app, prepare=lambda state: put_export(state, grove, "SQL"), answers=answers, ignoring=(EXPORT_FOLDER,)
    )
    assert run.commands[-3:] == ["by hand", "Connect-VMNetworkAdapter", "Start-VM"]


@pytest.mark.slow
def test_narrow_dialog_does_not_scroll_sideways(qtbot: QtBot, furnished: Furnish, exports: Path) -> None:
    dialog = _open(qtbot, furnished(storage_record(_off(2))), exports / "VM00")
    dialog.resize(790, SIZE.height())
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    qtbot.waitUntil(lambda: dialog.graphs.width() <= dialog.graphs.parentWidget().width() < 450)


@pytest.mark.parametrize("is_on_two_volumes", [False, True])
def test_list_of_volumes_only_stays_if_one_of_them_gets_all_kept_disks(qtbot, furnished, is_on_two_volumes):
    original = _off(0)
    first = original.disks[0]
    second = replace(
        busy_guest(1, volume=VOLUME2 if is_on_two_volumes else first.volume).disks[0], controller_location=1
    )
    app = furnished(storage_record(replace(original, disks=(first, second))))
    right_click(qtbot, app, vm_ref(original.id), IMPORT)
    dialog = visible_widget(app, ImportDialog)
    qtbot.waitUntil(lambda: bool(dialog.form.plan.copies))
    assert dialog.form.volumes.isVisible()
    dialog.form.keeps_places.value = True
    qtbot.waitUntil(lambda: all(request.volume is None for request in dialog.job.draft.requests))
    assert dialog.form.volumes.isVisible() is not is_on_two_volumes
