"""A figure that wasn't read doesn't look certain in the window."""

import numpy as np
import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.view import CardsView
from hvgui.gui.features.nodes.add_node_form import NewServerForm
from hvgui.gui.features.overview.small_graphs import SmallGraphs
from hvgui.gui.features.storage.move_storage.picture import MovePicture
from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab
from hvgui.gui.graphs.painted.bar_chart import CapacityBar
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.labels.storage import disk_text
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.space.space_parts import SpacePartKind
from hvgui.gui.widgets.host_rating import TargetList
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.inventories.barely_read import GB, barely_read, barely_read_record
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import (
    answer_text,
    label_text,
    main_button,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow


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
    size = dialog.graph.chart.curve("Size")
    assert np.isnan(size.measured[1]).all(), "the assumed size isn't drawn"
    assert size.forecast[1][-1] == 800 * GB
    assert dialog.graph.chart.curve("Known files").measured[1][-1] == 900 * GB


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
    assert [card.memory_percent is None for card in cards.placed.picture.cards] == [False, True, True]
    select_object(app, node_ref(2))
    run_command(app, "new-vm.create")
    caption = visible_widget(app, JobDialog).picture.memory_bar.caption
    qtbot.waitUntil(lambda: caption.text() == "New 2 GB, free memory unknown")


def _opened(app, ref, command):
    select_object(app, ref)
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    dialog.redraw()
    return dialog


def _vm_ref(app, name):
    return next(vm_ref(vm.id) for vm in app.bridge.cluster.vms.values() if vm.name == name)


def test_no_memory_bar_draws_what_was_not_read(qtbot, furnished, tmp_path):
    inventory = barely_read()
    for host in inventory["hosts"]:
        del host["VMHost"]["MemoryCapacity"]
    app = furnished(barely_read_record(tmp_path, inventory))
    for command in ("vm.live-migrate-ask", "vm.memory", "new-vm.create"):
        dialog = _opened(app, _vm_ref(app, "SQL01"), command)
        if command == "vm.memory":
            qtbot.waitUntil(dialog.graphs.node_bar.isVisible)
            assert [bar.free_bytes for bar in dialog.graphs.node_bar.bars] == [None]
        elif command == "new-vm.create":  # Migrate only has its list of targets.
            room = dialog.findChild(CapacityBar)
            qtbot.waitUntil(room.isVisible)
            assert "free memory unknown" in room.caption.text().lower()
            assert [(bar.value, bar.is_minimum) for bar in room.bar.bars] == [(0, True)]
        for targets in dialog.findChildren(TargetList):
            assert [row.note for row in targets.rows if row.is_rated and row.stars] == []
        dialog.reject()


def test_migrate_marks_assumed_memory(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["vms"][0]["MemoryStartup"], inventory["vms"][0]["MemoryAssigned"]
    app = furnished(barely_read_record(tmp_path, inventory))
    page = _opened(app, _vm_ref(app, "DC01"), "vm.live-migrate-ask").page
    qtbot.waitUntil(lambda: page.subject.text().endswith("(assumed)"))


def test_apply_says_that_the_lost_changes_were_not_read(qtbot, furnished, tmp_path):
    app = furnished(barely_read_record(tmp_path))
    ref = _vm_ref(app, "DC01")
    app.bridge.session.submit(TakeSnapshot(ref.vm, "before")).result(PATIENCE_SECONDS)
    _skip_minutes(qtbot, app, 5)
    picture = _opened(app, ref, "vm.revert").picture
    qtbot.waitUntil(lambda: "Size not read, discarded" in picture.chain.summary())


def test_overview_and_add_node_show_no_assumed_size_as_a_fact(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["hosts"][2]["VMHost"]["MemoryCapacity"]
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]["FreeSpace"]
    app = furnished(barely_read_record(tmp_path, inventory))
    _skip_minutes(qtbot, app, 1)
    select_object(app, Ref(Kind.CLUSTER))
    cards = visible_widget(app, CardsView)
    qtbot.waitUntil(lambda: [card.used_share for card, _ in cards.placed.volumes] == [0.5, None])
    memory = visible_widget(app, SmallGraphs).graphs[1]
    qtbot.waitUntil(lambda: memory.figure.endswith("GB (assumed)"))
    assert " of " not in memory.figure
    dialog = _opened(app, Ref(Kind.CLUSTER), "cluster.add-node")
    form = visible_widget(app, NewServerForm)
    for node, is_assumed in ((2, True), (0, False)):
        form.like.value = node
        form.recheck()
        assert ("wasn't read" in label_text(dialog, "server in words")) == is_assumed


def test_disk_and_import_say_what_was_not_read(qtbot, furnished, tmp_path):
    app = furnished(barely_read_record(tmp_path))
    cluster = app.bridge.cluster
    vm = next(iter(cluster.vms.values()))
    assert disk_text(cluster, vm.owner, vm.disks[0]) == ("Not read", Rating.UNKNOWN)
    app.window.services.run_command("file.import-vm", refs=(vm_ref(vm.id),))
    cards = visible_widget(app, JobDialog).graphs.cards
    qtbot.waitUntil(lambda: "MAC address: Not read" in cards.summary())


def test_move_storage_counts_no_file_of_its_vm_for_other_vms(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]["FreeSpace"]
    disks = inventory["vms"][3]["HardDrives"]
    disks.append(disks[0] | {"Path": r"D:\VMs\data.vhdx", "ControllerLocation": 1})
    app = furnished(barely_read_record(tmp_path, inventory))
    dialog = _opened(app, _vm_ref(app, "FILE01"), "vm.move-storage")
    qtbot.waitUntil(main_button(dialog).isEnabled)

    def other_bytes():
        dialog.redraw()
        parts = dialog.findChild(MovePicture).bars[0].picture.parts
        return [part.size_bytes for part in parts if part.kind in (SpacePartKind.GATHERED, SpacePartKind.NO_VM)]

    assert other_bytes() == [548 * GB]
    main_button(dialog).click()
    qtbot.waitUntil(
        lambda: dialog.job.readings.bytes_left.has_readings and " left, " in dialog.job.answer().figures_text
    )
    assert other_bytes() == [548 * GB]


def test_move_of_files_without_any_size_has_only_bounds(qtbot, furnished, tmp_path):
    inventory = barely_read()
    for disk in inventory["vms"][3]["HardDrives"]:
        disk["VhdType"] = "Dynamic"
        disk.pop("Size", None)
        disk.pop("FileSize", None)
    app = furnished(barely_read_record(tmp_path, inventory))
    dialog = _opened(app, _vm_ref(app, "FILE01"), "vm.move-storage")
    qtbot.waitUntil(lambda: dialog.job.draft.requests and not dialog.job.forecast.is_coming)
    values = {figure.label: figure.value for figure in dialog.job.figures()}
    assert values["in all"] == "Not known"
    assert values["space left"].startswith("≤ ")


def _skip_minutes(qtbot, app, minutes):
    until_ns = app.bridge.time_ns + minutes * 60 * 10**9
    app.bridge.skip_to(until_ns)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= until_ns)
