"""What the four dialogs and their runbook say about imported VMs that have something wrong or unread."""

from __future__ import annotations

import pytest
from PySide6.QtWidgets import QLabel

from disk_cases import Grove
from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.runbook_dialog import RunbookPage
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.settings import SetNotes
from realistic_inventory import vm_entry
from user_actions import press, run_command, select_object, visible_widget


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
    assert dialog.answer.brief.rating is Rating.WARNING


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
    assert dialog.graphs.node_bar.isVisible()
    dialog.bridge.submit_all((CrashNode(grove.vm("WEB").owner),), starts_clock=True)
    qtbot.waitUntil(dialog.graphs.node_bar.isHidden)


def test_runbook_names_unfinished_steps_and_quotes_its_own_name(qtbot, furnished, grove, tmp_path):
    app = furnished(grove.cluster.record())
    spare = grove.vm("SPARE").id
    app.bridge.submit_all((SetNotes(spare, "Ask first."), StartVm(spare)))
    qtbot.waitUntil(lambda: bool(app.bridge.cluster.tasks))
    run_command(app, "file.save-runbook")
    page = visible_widget(app, RunbookPage)
    qtbot.waitUntil(lambda: "Still in progress, and left out: Start SPARE." in _words_in(page))
    page.file.value = tmp_path / "Runbook GROVE.ps1"
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: "The runbook was saved as" in page.told.text())
    assert '-File "Runbook GROVE.ps1" -WhatIf' in page.file.value.read_text("utf-8-sig")
    page.window().reject()
