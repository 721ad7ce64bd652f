"""What the four dialogs and their runbook say about imported VMs that have something wrong or unread."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.lab_picture import PictureMaker
from hvgui.gui.commands.availability import AvailabilityChecker
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.tree_text import cell_text
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.palette_model import ObjectFinder
from hvgui.gui.tables.vm_columns import VM_TABLE
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.runbook_dialog import RunbookPage
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.settings import RenameVm, SetNotes
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.realistic_inventory import vm_entry
from tests.harness.request_cases.disk_cases import Grove
from tests.harness.window.migrate_dialog import open_migrate_dialog
from tests.harness.window.user_actions import press, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


def _spoil(content):
    del vm_entry(content, "NESTED")["HardDrives"]
    parent = r"C:\ClusterStorage\Volume1\gold.vhdx"
    vm_entry(content, "WEB")["HardDrives"][0].update(VhdType="Differencing", ParentPaths=[parent])
    vm_entry(content, "WEB").update(MemoryStatus="", MemoryDemand=0)
    vm_entry(content, "ERP")["DvdDrives"][0]["Path"] = r"D:\setup.iso"
    for processor in content["hosts"][1]["Processors"]:
        processor["Name"] = "Intel(R) Xeon(R) CPU E5-2680 v3"


@pytest.fixture
def grove(tmp_path):
    return Grove(tmp_path, _spoil)


@pytest.fixture
def opened(furnished, grove):
    def open_dialog(command, name):
        app = furnished(grove.cluster.record())
        select_object(app, vm_ref(grove.vm(name).id))
        run_command(app, command)
        return visible_widget(app, JobDialog)

    return open_dialog


def _words_in(widget):
    return " ".join(label.text() for label in widget.findChildren(QLabel) if label.isVisible())


@pytest.mark.parametrize(("name", "words"), [("NESTED", "No disks of NESTED were read"), ("WEB", "has a parent disk")])
def test_copy_of_unread_files_is_not_green_even_after_a_disk_was_added(qtbot, grove, opened, name, words):
    grove.carry_out(grove.adding(name))
    dialog = opened("file.import-vm", name)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    assert words in dialog.answer.text
    assert dialog.answer.brief.rating is Rating.UNKNOWN


def test_vm_that_no_node_can_host_leads_with_what_all_nodes_object_to(qtbot, opened):
    dialog = opened("vm.live-migrate-ask", "ERP")
    qtbot.waitUntil(lambda: dialog.answer.brief.rating is Rating.BAD)
    assert dialog.answer.brief.sentence.startswith("ASH can't access setup.iso")


def test_vm_that_has_to_be_shut_down_for_a_disk_is_not_said_to_keep_running(opened):
    assert "LEGACY is running." in _words_in(opened("vm.add-disk", "LEGACY"))


@pytest.mark.parametrize(("name", "words"), [("WEB", "doesn't answer"), ("NESTED", "wouldn't follow the demand")])
def test_memory_that_cannot_follow_the_demand_is_told_once(qtbot, opened, name, words):
    dialog = opened("vm.memory", name)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    assert _words_in(dialog.answer).count(words) == 1


def test_node_that_is_down_has_no_available_memory(qtbot, grove, opened):
    dialog = opened("vm.memory", "WEB")
    assert "free on" in dialog.answer.brief.figures_text
    dialog.bridge.submit_all((CrashNode(grove.vm("WEB").owner),), starts_clock=True)
    qtbot.waitUntil(lambda: "free on" not in dialog.answer.brief.figures_text)
    assert dialog.graphs.node_bar.bars[0].free_bytes is None


def test_runbook_names_unfinished_steps_and_quotes_its_own_name(qtbot, furnished, grove, tmp_path):
    app = furnished(grove.cluster.record())
    spare = grove.vm("SPARE").id
    app.bridge.submit_all((SetNotes(spare, "Ask first."), StartVm(spare)))
    qtbot.waitUntil(lambda: bool(app.bridge.cluster.tasks))
    run_command(app, "file.save-runbook")
    page = visible_widget(app, RunbookPage)
    qtbot.waitUntil(lambda: "Still in progress, and left out: Start SPARE." in page.answer.text)
    page.file.value = tmp_path / "Runbook GROVE.ps1"
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: "The runbook was saved as" in page.answer.text)
    assert '-File "Runbook GROVE.ps1" -WhatIf' in page.file.value.read_text("utf-8-sig")
    page.window().reject()


def test_vm_whose_disks_were_not_read_is_not_said_to_have_none(grove):
    vm = grove.vm("NESTED").id
    for request in (TakeSnapshot(vm), MoveStorage(vm, min(grove.cluster.volumes))):
        (unknown,) = request.check(grove.cluster)
        assert unknown.message.startswith("It isn't known whether this works")
        assert "the disks of NESTED" in unknown.message


def test_no_command_calls_an_unmonitored_vm_critical(qtbot, furnished, grove):
    app = furnished(grove.cluster.record())
    vm = grove.vm("WEB")
    app.bridge.submit_all((CrashNode(vm.owner),), starts_clock=True)
    app.session.set_speed(60.0)
    qtbot.waitUntil(lambda: cell_text(app.window.panes.cluster_view, vm_ref(vm.id), 1) == "Unmonitored")
    checker = AvailabilityChecker(app.window.context.about((vm_ref(vm.id),)), app.window)
    reasons = {name: checker.availability(command).reason for name, command in BY_ID.items() if name.startswith("vm.")}
    assert "is unmonitored. Wait until" in reasons["vm.shut-down"]
    assert not [reason for reason in reasons.values() if "critical" in reason]


def test_vms_of_one_name_are_told_apart_until_one_is_renamed(qtbot, furnished, grove):
    twins = (grove.vm("WEB").id, grove.vm("ERP").id)
    grove.cluster.put(replace(grove.vm("ERP"), name="WEB"))
    app = furnished(grove.cluster.record())

    def in_tree():
        return {cell_text(app.window.panes.cluster_view, vm_ref(vm), 0) for vm in twins}

    assert [text[:8] for text in in_tree()] == ["WEB (ID "] * 2
    dialog = open_migrate_dialog(app.window, app.bridge, twins, TaskKind.LIVE_MIGRATION, None)
    assert {row.name for row in dialog.several_vms.table.rows()} == in_tree()
    dialog.close()
    app.bridge.submit(RenameVm(twins[1], "SHOP"))
    qtbot.waitUntil(lambda: in_tree() == {"WEB", "SHOP"})


def test_vm_with_a_namesake_has_the_label_of_the_tree_wherever_it_is_acted_on(qtbot, furnished, grove):
    web, twin = grove.vm("WEB"), replace(grove.vm("ERP"), name="WEB")
    grove.cluster.put(twin)
    app = furnished(grove.cluster.record())
    view = app.window.panes.cluster_view
    label = cell_text(view, vm_ref(web.id), 0)
    pictures = PictureMaker(view)

    def names_in_views():
        tiles = {tile.vm: tile.name for card in pictures.picture().cards for tile in card.tiles}
        in_palette = {ref: name for name, ref in ObjectFinder(view.cluster, view.folders).find("web")}
        return {tiles[web.id], in_palette[vm_ref(web.id)], VM_TABLE.columns[0].written(view, web)}

    assert label != "WEB"
    assert names_in_views() == {label}
    select_object(app, vm_ref(web.id))
    for command in ("vm.live-migrate-ask", "vm.add-disk", "vm.memory"):
        run_command(app, command)
        dialog = visible_widget(app, JobDialog)
        assert label in dialog.windowTitle()
        dialog.close()
    run_command(app, "vm.turn-off")
    confirmation = visible_widget(app, QuestionDialog)
    assert label in _words_in(confirmation)
    confirmation.close()
    app.bridge.submit(RenameVm(twin.id, "SHOP"))
    qtbot.waitUntil(lambda: names_in_views() == {"WEB"})


def test_start_asks_first_if_it_would_damage_the_disk_of_another_vm(furnished, tmp_path):
    def build_on_spare(content):
        parent = vm_entry(content, "SPARE")["HardDrives"][0]["Path"]
        vm_entry(content, "WEB")["HardDrives"][0].update(VhdType="Differencing", ParentPaths=[parent])

    grove = Grove(tmp_path, build_on_spare)
    app = furnished(grove.cluster.record())
    select_object(app, vm_ref(grove.vm("SPARE").id))
    run_command(app, "vm.start")
    assert "damages the disks of WEB" in visible_widget(app, QuestionDialog).answer.text


def test_shut_down_asks_first_only_if_health_says_that_the_vm_will_not_start_again(qtbot, furnished, tmp_path):
    def lose_parent(content):
        parent = r"C:\ClusterStorage\Volume1\gold.vhdx"
        disk = vm_entry(content, "WEB")["HardDrives"][0]
        disk.update(VhdType="Differencing", ParentPaths=[parent], MissingParent=parent)

    grove = Grove(tmp_path, lose_parent)
    app = furnished(grove.cluster.record())
    select_object(app, vm_ref(grove.vm("WEB").id))
    run_command(app, "vm.shut-down")
    confirmation = visible_widget(app, QuestionDialog)
    assert "The VM won't start again" in confirmation.answer.text
    confirmation.close()
    sound = grove.vm("ERP").id
    select_object(app, vm_ref(sound))
    run_command(app, "vm.shut-down")
    qtbot.waitUntil(lambda: not app.bridge.cluster.vms[sound].is_running)
    assert app.bridge.cluster.vms[grove.vm("WEB").id].is_running
