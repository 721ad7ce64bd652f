"""A figure that wasn't read doesn't look certain in the window."""

from __future__ import annotations

import pytest

from barely_read import GB, barely_read, barely_read_record
from hvgui.gui.cards.view import CardsView
from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from user_actions import answer_text, main_button, run_command, select_object, visible_widget

pytestmark = pytest.mark.thorough


def test_assumed_size_of_a_volume_refuses_no_extension(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]
    app = furnished(barely_read_record(tmp_path, inventory))
    select_object(app, Ref(Kind.VOLUME, 1))
    run_command(app, "volume.extend")
    dialog = visible_widget(app, JobDialog)
    dialog.form["new size"].value = 800 * GB
    qtbot.waitUntil(lambda: "800 GB" in answer_text(dialog) and main_button(dialog).isEnabled())
    dialog.redraw()
    assert dialog.graph.view.title == "Assumed size"


def test_only_checkpoints_that_were_read_are_none(furnished, tmp_path):
    inventory = barely_read()
    inventory["vms"][0]["Checkpoints"] = []
    app = furnished(barely_read_record(tmp_path, inventory))
    vms = {vm.name: vm_ref(vm.id) for vm in app.bridge.cluster.vms.values()}
    for name, words in (("DC01", "No checkpoints"), ("ERP01", "weren't read")):
        select_object(app, vms[name])
        app.window.panes.details.open_tab("snapshots")
        assert words in visible_widget(app, SnapshotsTab).empty.text()


def test_free_memory_is_no_figure_if_that_of_the_node_or_a_vm_is_unread(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["hosts"][2]["VMHost"]
    erp = next(vm for vm in inventory["vms"] if vm["Name"] == "ERP01")
    del erp["MemoryStartup"], erp["MemoryAssigned"]
    app = furnished(barely_read_record(tmp_path, inventory))
    select_object(app, Ref(Kind.CLUSTER))
    cards = visible_widget(app, CardsView)
    qtbot.waitUntil(lambda: len(cards.placed.cards) == 3)
    read, *unread = (placed.card.footer for placed in cards.placed.cards.values())
    assert read.endswith("GB free")
    assert unread == ["Free memory unknown"] * 2
    select_object(app, node_ref(2))
    run_command(app, "new-vm.create")
    caption = visible_widget(app, JobDialog).picture.memory_bar.caption
    qtbot.waitUntil(lambda: caption.text() == "New 2 GB, free memory unknown")
