"""The page of a volume on a SAN, on a pool, and on an imported and a followed cluster. A full volume is cured."""

import math
import re

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtGui import QContextMenuEvent
from PySide6.QtWidgets import QApplication, QLabel, QMenu

from hvgui.cluster.records.storage import DetachedDisk, DiskKind, LunUse, VolumeState
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.properties import volume_sections
from hvgui.gui.features.storage.volume.traffic import steady_order
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.model.tree_text import cell_icon, in_place_of_state
from hvgui.gui.tables.tree_model import TreeModel, vms_as_mime
from hvgui.gui.widgets.uncertainty_note import UncertaintyNote
from hvgui.requests.checks.storage.volume_choice import volume_options
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.sans import FailPath, FailSan
from hvgui.requests.storage.shared_volumes import TurnOnRedirectedAccess
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import SAN, SPARE, SPARE2, VOLUME1, VOLUME2, disk
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.on_images import inventory_on_images
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.full_volume import adds_storage, fills_volume, looks_at_volume, moves_vms_off, reads_status
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.table_rows import tick_only
from tests.harness.window.user_actions import is_accepted, run_command, select_object


@pytest.fixture
def user_of(qtbot, furnished):
    def open_lab(record):
        user = Newcomer(qtbot, furnished(record))
        user.app.window.resize(1280, 800)
        user.holds_clock()
        user.skips_to(2 * NANOSECONDS)
        return user

    return open_lab


def _status(user):
    return user.app.window.panes.page.status_line.status


def _graphs(tab):
    return [card.title for card in tab.graphs.cards if card.isVisible()]


def _cells(user, table, *columns):
    user.app.window.panes.details.open_tab(f"table {table}")
    model = user.app.window.panes.details.tables[table].model()
    numbers = [[column.id for column in model.columns].index(column) for column in columns]
    return [tuple(model.index(row, number).data() for number in numbers) for row in range(model.rowCount())]


@pytest.mark.slow
@pytest.mark.parametrize("neighbor", ["working", "idle", "paused meanwhile"])
def test_neighbor_of_a_moved_vm_only_did_not_notice_if_it_was_seen_working(user_of, neighbor):
    user = user_of(cluster_with(guest_of(0, 10), guest_of(1, 10)).record())
    mover, other = user.cluster.vms.values()
    target = next(node for node in user.cluster.nodes if node != mover.owner)
    load = replace(other.load, disk_iops=LoadCurve(level=0.0 if neighbor == "idle" else 50.0))
    user.bridge.submit(SetLoad(other.id, load))
    tab = looks_at_volume(user, VOLUME1)
    user.skips_to(5 * NANOSECONDS)
    assert [(vm.node, vm.move) for vm in tab.reach_picture.vms] == [(mover.owner, None), (other.owner, None)]

    user.bridge.submit(LiveMigrate(mover.id, target))
    if neighbor == "paused meanwhile":
        user.bridge.submit(PauseVm(other.id))
    user.reads(tab.move_sentence.text, "is moving")
    user.skips_to(7 * NANOSECONDS)
    if neighbor == "paused meanwhile":
        user.bridge.submit(ResumeVm(other.id))
    user.skips_until(lambda: not user.cluster.tasks, seconds=1)
    user.reads(tab.move_sentence.text, "Its files stayed here.")
    moved, stayed = tab.reach_picture.vms
    assert (moved.node, moved.move) == (target, (mover.owner, target))
    assert stayed.is_undisturbed == ("didn't notice" in tab.move_sentence.text()) == (neighbor == "working")

    user.skips_to(900 * NANOSECONDS)
    user.until(tab.move_sentence.isHidden)


@pytest.mark.slow
def test_full_volume_is_cured_with_defaults_only(user_of):
    cluster = cluster_with(guest_of(0, 800), guest_of(1, 190), guest_of(2, 800, VOLUME2))
    del cluster.luns[SPARE], cluster.luns[SPARE2]
    user = user_of(cluster.record())
    fills_volume(user, VOLUME1)
    user.clicks("header volume.move-off")
    dialog = user.sees(RequestDialog)
    assert "fit elsewhere, but Volume2 would be 97 % full" in dialog.answer.text
    assert "Add storage, or extend Volume1" in dialog.answer.text
    dialog.close()

    added = adds_storage(user)
    moves_vms_off(user, VOLUME1)

    assert user.cluster.vms_on_volume(added) == (1,)
    select_object(user.app, Ref(Kind.VOLUMES))
    assert _cells(user, "volumes", "used") == [("79 %",), ("78 %",), ("19 %",)]


@pytest.mark.slow
def test_one_undo_takes_back_the_new_volume_and_its_lun(user_of):
    cluster = cluster_with()
    del cluster.luns[SPARE], cluster.luns[SPARE2]
    user = user_of(cluster.record())
    adds_storage(user)
    user.until(user.app.window.registry.actions["edit.undo"].isEnabled)
    run_command(user.app, "edit.undo")
    user.until(lambda: user.cluster.luns.keys() == cluster.luns.keys())


@pytest.mark.slow
def test_vm_that_the_full_volume_has_paused_is_resumed_from_the_status_line(user_of):
    user = user_of(cluster_with(guest_of(0, 800, growth=1e6), guest_of(1, 214), guest_of(2, 10)).record())
    looks_at_volume(user, VOLUME1)
    user.skips_until(lambda: user.cluster.vms[0].lacks_room, 60)
    reads_status(user, "100 % full", "is paused")
    user.clicks("header volume.move-off")
    dialog = user.sees(RequestDialog)
    tick_only(dialog, 0, 2)
    user.until(lambda: [move.vm for move in dialog.job.draft.requests] == [2])
    assert "paused" in next(row.reason for row in dialog.table.rows() if row.name == "VM00")
    tick_only(dialog, 2)
    user.reads(lambda: dialog.answer.brief.outcome, "That isn't enough", "99 % full")
    tick_only(dialog, 1)
    user.reads(lambda: dialog.answer.brief.text, "may be slow")  # A press before an amber answer would start nothing.
    user.clicks("apply", dialog)
    user.skips_until(lambda: user.cluster.vms_on_volume(VOLUME2), 600)
    reads_status(user, "still paused")
    user.until(lambda: "Resume" in _status(user).actions[0].title)
    user.clicks("status fix finding")
    user.until(lambda: user.cluster.vms[0].is_running)


@pytest.mark.slow
@pytest.mark.parametrize(("gigabytes", "rating"), [(100, Rating.WARNING), (1010, Rating.BAD)])
def test_redirected_access_does_not_hide_a_full_volume(user_of, gigabytes, rating):
    user = user_of(cluster_with(guest_of(0, gigabytes)).record())
    looks_at_volume(user, VOLUME1)
    user.bridge.submit(TurnOnRedirectedAccess(VOLUME1))
    user.skips_until(lambda: user.cluster.volumes[VOLUME1].state is VolumeState.REDIRECTED)
    user.reads(lambda: _status(user).words, "through its coordinator")
    user.until(lambda: _status(user).rating is rating)
    assert ("% full" in _status(user).words) == (rating is Rating.BAD)
    assert _status(user).actions[-1].title == "Change access..."


@pytest.mark.slow
def test_only_available_storage_can_be_added_from_its_header(user_of):
    cluster = cluster_with()
    cluster.put(replace(cluster.luns[SPARE], use=LunUse.WITNESS))
    user = user_of(cluster.record())
    header = user.app.window.panes.page.header
    for lun in user.cluster.luns.values():
        select_object(user.app, Ref(Kind.LUN, lun.id))
        commands = [button.command for button in header.commands.buttons]
        assert ("csv.add" in commands) == (lun.use is LunUse.AVAILABLE), lun.name
    assert {lun.use for lun in user.cluster.luns.values()} >= {LunUse.AVAILABLE, LunUse.WITNESS}


@pytest.mark.slow
def test_page_shows_files_traffic_and_failures_of_a_san(qtbot, user_of):
    cluster = cluster_with(guest_of(0, 100), guest_of(1, 300), guest_of(2, 50, VOLUME2))
    cluster.put(DetachedDisk(disk(9)))
    user = user_of(cluster.record())
    tab, details = looks_at_volume(user, VOLUME1), user.app.window.panes.details
    reads_status(user, "has room for 624 GB more")
    assert [details.tabs.tabText(number) for number in range(4)] == ["Summary", "Files", "Graphs", "Properties"]
    assert _graphs(tab) == ["Free space", "Operations", "Latency", "Redirected"]
    assert [row.vm for row in tab.busy_list.rows] == [1, 0]
    assert sum(row.iops for row in tab.busy_list.rows) == pytest.approx(user.bridge.latest.volume_iops[VOLUME1])
    assert cut_texts(tab) == []

    user.bridge.submit(FailPath(node=1, san=SAN))
    user.skips_to(10 * NANOSECONDS)
    user.until(lambda: tab.busy_list.rows[0].latency_seconds > tab.busy_list.rows[1].latency_seconds)
    assert "has no path, and goes through" in tab.reach_picture.reach.sentence
    reads_status(user, "Volume1", "Redirected")
    user.bridge.submit(FailSan(SAN))
    user.until(lambda: _status(user).tone is Rating.BAD)
    assert _cells(user, "files", "total") == [("300 GB",), ("100 GB",), ("10 GB",)]


@pytest.mark.slow
def test_part_of_the_bar_has_the_menu_of_its_vm_and_leads_to_it(qtbot, user_of):
    user = user_of(cluster_with(guest_of(0, 100), guest_of(1, 300)).record())
    bar, window = looks_at_volume(user, VOLUME1).space_bar, user.app.window
    point = bar.spots()[0].rect.center().toPoint()
    QApplication.sendEvent(bar, QContextMenuEvent(QContextMenuEvent.Reason.Mouse, point, bar.mapToGlobal(point)))
    user.sees(QMenu).close()
    assert window.context.refs == (vm_ref(1),)
    qtbot.keyClick(bar, Qt.Key.Key_Right)
    assert window.context.refs == (Ref(Kind.VOLUME, VOLUME1),)
    qtbot.keyClick(bar, Qt.Key.Key_Return)
    user.until(lambda: window.panes.details.ref == vm_ref(0))


@pytest.mark.slow
def test_vm_dropped_on_a_volume_opens_its_storage_migration(user_of):
    user = user_of(sample("todays-business"))
    tree, vm = user.app.window.panes.model, user.vm("WEB01")
    smallest = min(user.cluster.volumes.values(), key=lambda volume: volume.size_bytes)
    drop = (vms_as_mime((vm.id,)), Qt.DropAction.MoveAction, -1, -1)
    assert not tree.canDropMimeData(*drop, tree.index_of_ref(Ref(Kind.VOLUME, vm.disks[0].volume)))
    row = tree.index_of_ref(Ref(Kind.VOLUME, smallest.id))
    assert tree.flags(row) & Qt.ItemFlag.ItemIsDropEnabled
    tree.dropMimeData(*drop, row)
    dialog = user.sees(RequestDialog)
    assert dialog.picture.headings[1].text().startswith(f"{smallest.name}: ")
    leaving, arriving = (
        next(part for part in bar.picture.parts if part.label == "WEB01") for bar in dialog.picture.bars[:2]
    )
    assert leaving.size_bytes == arriving.size_bytes > GIB
    assert not user.cluster.tasks
    dialog.close()


@pytest.mark.slow
def test_volume_of_a_pool_shows_the_copy_that_a_failed_node_takes_along(user_of):
    user = user_of(sample("hyperconverged"))
    tab = looks_at_volume(user, VOLUME1)
    assert tab.reach_picture.reach.copies == (True, True, True)
    user.bridge.submit(CrashNode(1))
    user.skips_to(30 * NANOSECONDS)
    user.until(lambda: tab.reach_picture.reach.copies == (True, True, False))
    assert _status(user).tone in (Rating.WARNING, Rating.BAD)


@pytest.mark.slow
def test_imported_volume_draws_no_assumed_load_and_promises_no_time(user_of, tmp_path):
    user = user_of(cluster_of(realistic_inventory(), tmp_path).record())
    tab = looks_at_volume(user, VOLUME1)
    reads_status(user, "How long that lasts isn't known")
    assert _status(user).tone is Rating.UNKNOWN
    assert tab.busy_list.accessibleDescription() == "The disk load of its VMs wasn't measured."
    assert _graphs(tab) == ["Free space"]
    assert not any(node.bytes_per_second for node in tab.reach_picture.reach.nodes)


@pytest.mark.slow
def test_volume_whose_size_wasnt_read_has_no_free_space_anywhere(user_of, tmp_path):
    content = realistic_inventory()
    _drop_partitions(content)
    user = user_of(cluster_of(content, tmp_path).record())
    tab = looks_at_volume(user, VOLUME1)
    user.until(lambda: "Checking" not in _status(user).words)
    assert _status(user).tone is not Rating.GOOD
    assert tab.space_bar.caption == "The free space wasn't read"
    assert "Free" not in tab.space_bar.accessibleDescription()
    assert _graphs(tab) == []
    select_object(user.app, Ref(Kind.VOLUMES))
    assert set(_cells(user, "volumes", "used", "free")) == {("", "")}


def _drop_partitions(content):
    if isinstance(content, dict):
        content.pop("Partition", None)
        _drop_partitions(list(content.values()))
    elif isinstance(content, list):
        for part in content:
            _drop_partitions(part)


@pytest.mark.slow
def test_followed_volume_has_measured_traffic_and_no_latency(qtbot, follow):
    followed = follow(sample("todays-business"))
    user = Newcomer(qtbot, followed.app)
    tab = looks_at_volume(user, VOLUME1)
    followed.read(10)
    user.until(lambda: tab.busy_list.rows)
    assert all(row.iops > 0 and math.isnan(row.latency_seconds) for row in tab.busy_list.rows)
    assert _graphs(tab) == ["Free space", "Operations", "Traffic"]
    run_command(user.app, "volume.move-off")
    dialog = user.sees(RequestDialog)
    assert dialog.buttons.main.text() == "Rehearse in a lab"
    tick_only(dialog, dialog.job.draft.requests[-1].vm)
    user.reads(lambda: dialog.answer.text, " move to ")
    assert dialog.answer.brief.figures[0].rating is Rating.UNKNOWN
    explanation = " ".join(label.text() for label in dialog.findChild(UncertaintyNote).findChildren(QLabel))
    assert re.search(r"may take .+ to .+ min", explanation)
    assert "Move-VMStorage" in dialog.buttons.powershell.commands
    dialog.close()


def test_busy_vms_only_change_places_for_a_clear_lead():
    assert steady_order([0, 1], [1, 0], np.array([100.0, 110.0])) == [0, 1]
    assert steady_order([0, 1], [1, 0], np.array([100.0, 150.0])) == [1, 0]


@pytest.mark.slow
@pytest.mark.parametrize(("gigabytes", "rating"), [(900, Rating.WARNING), (1014, Rating.BAD)])
def test_volume_has_one_color_in_the_tree_in_its_group_and_in_add_disk(user_of, gigabytes, rating):
    user = user_of(cluster_with(guest_of(0, gigabytes), guest_of(1, gigabytes - 100, VOLUME2)).record())
    for ref in (Ref(Kind.VOLUME, VOLUME1), Ref(Kind.VOLUMES)):
        assert cell_icon(user.app.window.panes.cluster_view, ref)[1] is rating
    select_object(user.app, vm_ref(1))
    run_command(user.app, "vm.add-disk")
    dialog = user.sees(JobDialog)
    dialog.form["disk kind"].value = DiskKind.FIXED
    user.reads(lambda: dialog.answer.brief.sentence, f"Volume2 would be {round(gigabytes / 10.24)} % full")
    assert dialog.form.volumes.chosen_option.rating is rating
    assert dialog.answer.brief.rating is Rating.WARNING  # The job itself works, and no VM stays down.
    user.until(lambda: is_accepted(dialog))


@pytest.mark.slow
def test_tree_repaints_a_volume_whose_disks_grow(user_of):
    user = user_of(cluster_with(guest_of(0, 100, growth=5e7)).record())
    model = user.app.window.findChild(TreeModel)
    repainted = []
    model.dataChanged.connect(lambda first, _last: repainted.append(model.ref_at(first)))
    user.skips_to(120 * NANOSECONDS)
    user.until(lambda: Ref(Kind.VOLUME, VOLUME1) in repainted)


@pytest.mark.slow
def test_unread_volume_has_no_made_up_figures(user_of, tmp_path):
    inventory = realistic_inventory()
    info = {"FriendlyVolumeName": "C:\\ClusterStorage\\Unread", "Partition": {}}
    inventory["sharedVolumes"].append({"Name": "Unread", "State": "Online", "SharedVolumeInfo": [info]})
    user = user_of(cluster_of(inventory, tmp_path).record())
    volume = next(volume.id for volume in user.cluster.volumes.values() if volume.name == "Unread")
    assert in_place_of_state(user.app.window.panes.cluster_view, Ref(Kind.VOLUME, volume))[0] == "Not read"
    assert _graphs(looks_at_volume(user, volume)) == []
    select_object(user.app, Ref(Kind.VOLUMES))
    assert ("Unread", "", "–") in _cells(user, "volumes", "name", "size", "iops")


def test_redirected_volume_is_not_the_best_even_for_its_coordinator():
    cluster = cluster_with(guest_of(0, 300))
    cluster.put(replace(cluster.volumes[VOLUME2], state=VolumeState.REDIRECTED))
    options = volume_options(cluster, GIB, cluster.volumes[VOLUME2].coordinator)
    assert [option.name for option in options] == ["Volume1", "Volume2"]


def test_refused_move_says_why_it_needs_more_than_what_arrives():
    vm = guest_of(0, 900)
    data = replace(disk(9), volume=VOLUME2, file_bytes=100 * GIB, size_bytes=100 * GIB)
    cluster = cluster_with(replace(vm, disks=(*vm.disks, data)))
    (refusal,) = MoveStorage(vm.id, VOLUME2).refusals(cluster)
    assert "The 100 GB that are already there are copied too." in refusal.message


@pytest.mark.slow
def test_base_image_names_its_vms_and_counts_in_their_move(user_of, tmp_path):
    user = user_of(cluster_of(inventory_on_images(), tmp_path).record())
    images = next(volume.id for volume in user.cluster.volumes.values() if volume.name == "Images")
    looks_at_volume(user, images)
    ((name, state, total, files),) = _cells(user, "files", "name", "state", "total", "files")
    assert (name, state, total) == ("Base.vhdx", "Base image", "60 GB")
    assert files == "Used by ERP, SPARE, WEB and WIKI"

    select_object(user.app, vm_ref(user.vm("ERP").id))
    run_command(user.app, "vm.move-storage")
    dialog = user.sees(JobDialog)
    user.until(lambda: "may copy the base image Base.vhdx (60 GB)" in dialog.answer.text)
    # Its own 3 GB, the image, and 8 GB for its memory file.
    assert dialog.job.moved.arriving.total() == 71 * GIB


@pytest.mark.slow
def test_used_and_free_space_add_up_to_the_capacity(user_of):
    cluster = cluster_with()
    cluster.volumes[VOLUME1] = replace(cluster.volumes[VOLUME1], size_bytes=3072 * GIB, used_bytes=792 * GIB)
    user = user_of(cluster.record())
    user.reads(looks_at_volume(user, VOLUME1).used.text, "0.77 of 3 TB")
    space = dict(dict(volume_sections(user.cluster, user.cluster.volumes[VOLUME1]))["Space"])
    assert (space["Capacity"], space["Used"], space["Free"]) == ("3 TB", "0.77 TB", "2.23 TB")
