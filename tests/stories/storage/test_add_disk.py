"""The Add disk dialog, from the right-click to the result."""

from __future__ import annotations

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton

from every_place import drawn_inventory, lab_of
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.guests import guest_disks, is_linux
from hvgui.cluster.values.units import GIB
from hvgui.engine.procedures.storage.disks import FORMAT_BYTES_PER_SECOND
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.disks.add_disk_dialog import AddDiskDialog, DiskOverview
from hvgui.gui.features.storage.disks.controller_grid import SlotGrid
from hvgui.gui.features.storage.disks.disk_draft import DiskSource, DraftDisk
from hvgui.gui.features.storage.disks.tab import DisksTab
from hvgui.gui.model.objects import disk_ref, vm_ref
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.vms.lifecycle import TurnOffVm
from live_dialogs import assert_in_view, assert_moves, assert_working, last_value, pause, right_click
from user_actions import cluster_of, label_text, main_button, press, run_command, select_object, visible_widget

SAMPLE = "article-lab"
SCSI = Controller.SCSI


def vm_named(app, name="FS01"):
    return next(vm for vm in cluster_of(app).vms.values() if vm.name == name)


def until_verdict(qtbot, dialog, text):
    def says():
        assert text in label_text(dialog, "verdict")

    qtbot.waitUntil(says)


def click_slot(qtbot, dialog, slot):
    qtbot.mouseClick(dialog.grid, Qt.MouseButton.LeftButton, pos=dialog.grid.place_of(slot).center().toPoint())


def opened(app):
    select_object(app, vm_ref(vm_named(app).id))
    run_command(app, "vm.add-disk")
    return visible_widget(app, AddDiskDialog)


@pytest.mark.parametrize(("lab", "name"), [("article-lab", "FS01"), ("todays-business", "SQL01")])
def test_new_disk_is_forecast_added_and_measured(qtbot, furnished, lab, name):
    app = furnished(sample(lab))
    vm, bridge = vm_named(app, name), app.bridge
    right_click(qtbot, app, vm_ref(vm.id), "Add disk...")
    dialog = visible_widget(app, AddDiskDialog)
    qtbot.keyClicks(dialog.form["disk size"].control, "0.25 TB")
    until_verdict(qtbot, dialog, f"{name} will detect the disk immediately. Formatting will take about 8 s.")
    assert_in_view(qtbot, dialog, dialog.chart)
    assert [slot for slot, cell in dialog.grid.cells.items() if cell.is_new] == [(SCSI, 0, 1)]
    assert dialog.guest_disks.rows[-1].text == "New Volume (F:), 256 GB"
    assert "Format-Volume" in dialog.command.commands
    assert not len(dialog.chart.curve("Disk 2").measured[0])
    forecast = dict(zip(*dialog.chart.curve("Disk 2").forecast, strict=True))
    assert max(forecast.values()) == FORMAT_BYTES_PER_SECOND
    assert vm_named(app, name).disks == vm.disks
    # The clock is paused, and the main button starts it.
    bridge.session.set_speed(8)
    press(qtbot, dialog)
    assert_moves(qtbot, dialog.chart)
    until_verdict(qtbot, dialog, f"The disk was added to {name}. It took 8 s. The guest can use F: now.")
    qtbot.waitUntil(lambda: bridge.latest.time_ns > 10e9)
    pause(qtbot, dialog)
    assert_in_view(qtbot, dialog, dialog.chart)
    disks, rates = guest_disks(vm_named(app, name)), bridge.latest.disks.of(vm.id)
    assert (disks[2].disk.size_bytes, disks[2].contents.partitions[0].letter) == (256 * GIB, "F")
    drawn = [last_value(dialog.chart, f"Disk {one.number}") for one in disks]
    assert drawn == [rates[one.disk.slot] for one in disks]
    assert min(drawn) > 0
    assert sum(drawn) == pytest.approx(bridge.latest.vm_iops[vm.id] * vm.load.disk_bytes_per_io)
    measured = {at: value for at, value in zip(*dialog.chart.curve("Disk 2").measured, strict=True) if at in forecast}
    assert len(measured) > 1
    assert measured == {at: pytest.approx(forecast[at]) for at in measured}
    qtbot.waitUntil(lambda: app.window.panes.task_model.rowCount() == 1)
    roles = {curve.name: curve.role for curve in dialog.chart.curves}
    press(qtbot, dialog)
    dialog.redraw()
    assert {name: dialog.chart.curve(name).role for name in roles} == roles, "the next disk takes no other's color"
    assert len({curve.role for curve in dialog.chart.curves}) == len(dialog.chart.curves)


def test_pass_through_disk_leaves_a_row_in_tasks_and_undo_returns_to_the_form(qtbot, app):
    dialog = opened(app)
    dialog.form["disk source"].value = DiskSource.WHOLE_LUN
    dialog.form["format disk"].value = False
    until_verdict(qtbot, dialog, "FS01 will detect the disk immediately. It won't be initialized.")
    assert_in_view(qtbot, dialog, dialog.chart)
    assert not dialog.form_area.verticalScrollBar().maximum()
    press(qtbot, dialog)
    until_verdict(qtbot, dialog, "The disk was added to FS01. Initialize it in Disk Management.")
    assert vm_named(app).disks[-1].kind is DiskKind.PHYSICAL
    qtbot.waitUntil(lambda: app.window.panes.task_model.rowCount() == 1)
    qtbot.waitUntil(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    until_verdict(qtbot, dialog, "FS01 will detect the disk immediately.")
    assert len(vm_named(app).disks) == 2


def test_controllers_are_added_only_with_the_main_button_and_only_while_the_vm_is_off(qtbot, app):
    dialog = opened(app)
    dialog.form["disk size"].value, dialog.form["number of disks"].value = "1 GB", 63
    until_verdict(qtbot, dialog, "FS01 has free locations for 15 of these 63 disks.")
    assert not main_button(dialog).isEnabled()
    app.bridge.session.set_speed(600)
    press(qtbot, dialog, "shut down")
    until_verdict(qtbot, dialog, "FS01 will detect the 63 disks when it starts. 3 SCSI controllers will be added.")
    assert (vm_named(app).state, vm_named(app).scsi_controller_count) == (VmState.OFF, 1)
    assert label_text(dialog, "disk count") == "64 of 64 SCSI disks"
    assert_in_view(qtbot, dialog, dialog.chart)
    press(qtbot, dialog)
    until_verdict(qtbot, dialog, "63 disks were added to FS01.")
    vm = vm_named(app)
    assert (vm.scsi_controller_count, vm.disks[-1].slot, vm.disks[-1].name) == (4, (SCSI, 3, 15), "FS01-disk65.vhd")


def test_closing_takes_back_a_selected_controller(qtbot, app):
    app.bridge.submit(TurnOffVm(vm_named(app).id))
    qtbot.waitUntil(lambda: vm_named(app).state is VmState.OFF)
    dialog = opened(app)
    assert not dialog.form["format disk"].value
    dialog.form["number of disks"].value = 2
    click_slot(qtbot, dialog, (SCSI, 1, 0))
    until_verdict(qtbot, dialog, "A SCSI controller will be added.")
    assert [disk.slot for disk in dialog.form.request().disks] == [(SCSI, 1, 0), (SCSI, 1, 1)]
    assert dialog.command.commands.count("add a SCSI controller") == 1
    press(qtbot, dialog, "cancel")
    assert vm_named(app).scsi_controller_count == 1


def test_different_disks_are_canceled_together_and_the_form_keeps_them(qtbot, app):
    dialog = opened(app)
    form = dialog.form
    form["disk kind"].value, form["disk size"].value = DiskKind.FIXED, "20 GB"
    form.several.set_open(True)
    form.add_another()
    listed = ["FS01-disk3, 20 GB", "FS01-disk4, 100 GB"]
    assert [form.list.item(row).text() for row in range(form.list.count())] == listed
    until_verdict(qtbot, dialog, "The 2 disks will be ready after about 3 min")
    press(qtbot, dialog)
    until_verdict(qtbot, dialog, "FS01-disk3.vhd is being written. About")
    assert_working(qtbot, dialog)
    dialog.bridge.session.skip_to(dialog.bridge.time_ns + 10 * 10**9)
    qtbot.waitUntil(lambda: bool(dialog.chart.curves[-1].measured[1].any()))
    press(qtbot, dialog, "cancel task")
    until_verdict(qtbot, dialog, "was canceled. No files were created.")
    written = dialog.chart.curve("Not added")
    assert written.measured[1].any()
    assert len(vm_named(app).disks) == len(dialog.guest_disks.rows) == 2
    press(qtbot, dialog)
    assert [form.list.item(row).text() for row in range(form.list.count())] == listed
    assert main_button(dialog).text() == "&Add 2 disks"
    qtbot.waitUntil(lambda: dialog.chart.curves[-1].name == "Disks 2 to 3")
    *_, canceled, planned = dialog.chart.curves
    assert (canceled.role, canceled.measured[1].max()) == (written.role, written.measured[1].max())
    assert not len(planned.measured[0])


def test_removed_disk_is_offered_as_a_file_and_as_a_parent_and_is_never_formatted(qtbot, app):
    dialog = opened(app)
    app.bridge.submit(RemoveDisk(vm_named(app).id, (SCSI, 0, 0)))
    dialog.form["disk source"].value = DiskSource.EXISTING
    until_verdict(qtbot, dialog, "The guest will recognize E: with the data on it.")
    assert label_text(dialog, "about the file") == "100 GB on LUN FS01"
    assert not dialog.form.request().format
    dialog.form["disk source"].value, dialog.form["disk kind"].value = DiskSource.NEW, DiskKind.DIFFERENCING
    press(qtbot, dialog)
    until_verdict(qtbot, dialog, "The disk was added to FS01. The guest can use E: now.")
    assert vm_named(app).disks[-1].parent.endswith("FS01-data.vhd")


def test_disabled_choices_give_a_reason(qtbot, app):
    dialog = opened(app)
    form = dialog.form
    assert "Can't change IDE disks" in dialog.grid.cells[Controller.IDE, 1, 0].reason
    assert "while the VM is off" in dialog.grid.cells[SCSI, 1, 0].reason
    click_slot(qtbot, dialog, (SCSI, 1, 0))
    assert form.request().disks[0].slot is None
    form["disk size"].value = "90 TB"
    qtbot.waitUntil(lambda: "between 3 MB and 1.99 TB" in label_text(dialog, "verdict"))
    assert not main_button(dialog).isEnabled()
    form["disk size"].value = "large"
    until_verdict(qtbot, dialog, "'large'")
    form["disk size"].value, form["disk name"].value = "10 GB", "a/b"
    assert form.more.is_open
    form["disk name"].value = "logs"
    click_slot(qtbot, dialog, (SCSI, 0, 1))
    for key in (Qt.Key.Key_Right, Qt.Key.Key_Right, Qt.Key.Key_Right, Qt.Key.Key_Space):
        qtbot.keyClick(dialog.grid, key)
    assert form.request().disks[0].slot == (SCSI, 0, 4)


def test_disks_tab_adds_another_disk_while_one_is_selected(qtbot, app):
    vm, details = vm_named(app), app.window.panes.details
    select_object(app, vm_ref(vm.id))
    details.open_tab("table disks")
    disks = details.findChild(DisksTab)
    remove = disks.findChild(QPushButton, "disk.remove")
    assert (remove.isEnabled(), remove.toolTip()) == (False, "Select a disk first.")
    disks.table.choose((disk_ref(vm.id, (SCSI, 0, 0)),))
    assert remove.isEnabled()
    press(qtbot, disks, "vm.add-disk")
    dialog = visible_widget(app, AddDiskDialog)
    dialog.form["format disk"].value = False
    for count in (3, 4):
        press(qtbot, dialog)
        until_verdict(qtbot, dialog, "The disk was added")
        assert vm_named(app).disks[-1].name == f"FS01-disk{count}.vhd"
        press(qtbot, dialog)
        until_verdict(qtbot, dialog, "will detect the disk")
    assert len(vm_named(app).disks) == 4


@pytest.mark.parametrize(
    ("name", "names"), [("data", ["data-1", "data-2"]), ("log09", ["log09", "log10"]), ("", ["", ""])]
)
def test_names_of_several_disks_are_numbered(name, names):
    assert DraftDisk(name=name, count=2).names() == names


def test_forecast_is_not_green_for_a_vm_whose_disks_were_not_read(qtbot, furnished, tmp_path):
    inventory = drawn_inventory(0, node_count=3, flaws=())
    del inventory["vms"][0]["HardDrives"]
    app = furnished(lab_of(inventory, tmp_path).world.cluster.record())
    select_object(app, vm_ref(vm_named(app, inventory["vms"][0]["Name"]).id))
    run_command(app, "vm.add-disk")
    dialog = visible_widget(app, AddDiskDialog)
    until_verdict(qtbot, dialog, "will detect the disk")
    assert dialog.verdict.property("tone") == "warning"


def test_linux_has_no_drive_letters_and_missing_controllers_take_one_row(qtbot):
    cluster = Cluster(sample("todays-business"))
    vm = next(vm for vm in cluster.vms.values() if is_linux(vm.guest))
    disks, grid = DiskOverview(), SlotGrid()
    for widget in (disks, grid):
        qtbot.addWidget(widget)
    disks.show_vm(vm)
    grid.show_vm(cluster, vm)
    assert (disks.rows[0].caption, disks.rows[0].text) == ("sda", "System, 60 GB")
    more = tuple(replace(vm.disks[0], controller=SCSI, controller_location=place) for place in range(1, 28))
    disks.show_vm(replace(vm, disks=(vm.disks[0], *more)), [disk.slot for disk in more[1:]])
    assert (disks.rows[1].caption, disks.rows[1].text) == ("sdb", "Data, 60 GB")
    assert disks.rows[2].text.startswith("sdc to sdab, ")
    assert max(number for kind, number, _ in grid.cells if kind is SCSI) == vm.scsi_controller_count
