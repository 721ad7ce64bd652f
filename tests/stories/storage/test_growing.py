"""Disks, volumes, pools and the memory of nodes grow, from the right-click to the result."""

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind, LunUse
from hvgui.cluster.records.storage_pool import REBALANCE_AFTER_SECONDS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.disks.expand_disk.dialog import ExpandDiskDialog
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.model.objects import Kind, Ref, disk_ref, node_ref, vm_ref
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.space.space_parts import SpacePartKind
from hvgui.lab.importing.samples import load_sample
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.extend_volume import ExtendVolume
from tests.harness.window.live_dialogs import assert_in_view, chart_of
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    main_button,
    open_settings,
    press,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow


def vm_named(app, name):
    return next(vm for vm in cluster_of(app).vms.values() if vm.name == name)


def until_answer(qtbot, dialog, text):
    def says():
        assert text in " ".join(dialog.answer.text.splitlines())

    qtbot.waitUntil(says)


def opened(app, ref, command, kind):
    BY_ID[command].run(app.window.context.about((ref,)))
    return visible_widget(app, kind)


def test_fixed_disk_of_running_vm_is_forecast_and_expanded_and_undo_returns_to_the_form(qtbot, furnished):
    app = furnished(sample("todays-business"))
    vm = vm_named(app, "SQL01")
    app.bridge.submit(AddDisks(vm.id, (NewDisk(DiskKind.FIXED, "logs", GIB, volume=vm.disks[0].volume),), format=True))
    app.bridge.session.skip_to(60 * 10**9)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= 60 * 10**9)
    dialog = opened(app, disk_ref(vm.id, vm_named(app, "SQL01").disks[-1].slot), "vm.expand-disk", ExpandDiskDialog)
    dialog.form["disk size"].value = 3 * GIB
    until_answer(qtbot, dialog, " s in all, ")
    assert "the new 2 GB are written" in str(dialog.answer.brief.details)
    assert_in_view(qtbot, dialog, chart_of(dialog))
    assert "+ 2 GB" in dialog.guest_disk.accessibleDescription()
    chart_of(dialog, "volume_free_bytes")
    assert [part.size_bytes for part in dialog.graph.space.picture.parts if part.kind is SpacePartKind.NEW] == [2 * GIB]
    assert "Resize-VHD" in dialog.buttons.powershell.commands
    app.bridge.session.set_speed(60)
    press(qtbot, dialog)
    until_answer(qtbot, dialog, "The disk was expanded to 3 GB F: has")
    assert vm_named(app, "SQL01").disks[-1].size_bytes == 3 * GIB
    qtbot.waitUntil(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    until_answer(qtbot, dialog, "SQL01 will see 3 GB")
    until_answer(qtbot, dialog, " s in all, ")
    # At the speed of real time, this would take many minutes.
    app.bridge.session.set_speed(1)
    dialog.form["disk size"].value = 4 * TIB
    press(qtbot, dialog)
    qtbot.waitUntil(dialog.buttons.stop.isEnabled)
    press(qtbot, dialog, "cancel job")
    until_answer(qtbot, dialog, "was canceled. The disk keeps its size.")


def test_vm_of_2008_r2_is_shut_down_first(qtbot, furnished):
    app = furnished(sample("article-lab"))
    select_object(app, vm_ref(vm_named(app, "FS01").id))
    run_command(app, "vm.expand-disk")
    dialog = visible_widget(app, ExpandDiskDialog)
    until_answer(qtbot, dialog, "requires Windows Server 2012 R2 or later")
    assert not main_button(dialog).isEnabled()
    app.bridge.session.set_speed(600)
    press(qtbot, dialog, "remedy")
    qtbot.waitUntil(main_button(dialog).isEnabled)


def test_extension_into_the_reserve_opens_with_a_possible_size_and_a_warning(qtbot, furnished):
    app = furnished(sample("hyperconverged"))
    volume = next(iter(cluster_of(app).volumes.values()))
    largest_bytes = ExtendVolume(volume.id, 0).extension(cluster_of(app)).largest_bytes()
    app.window.context.bridge.ask(ExtendVolume(volume.id, largest_bytes))
    qtbot.waitUntil(lambda: cluster_of(app).volumes[volume.id].size_bytes == largest_bytes)
    dialog = opened(app, Ref(Kind.VOLUME, volume.id), "volume.extend", RequestDialog)
    until_answer(qtbot, dialog, "of its reserve")
    assert (dialog.job.why_not_send(), dialog.answer.brief.rating) == ("", Rating.WARNING)
    dialog.reject()


def test_pool_gets_drives_a_volume_is_extended_and_a_node_gets_memory(qtbot, furnished):
    app = furnished(sample("hyperconverged"))
    cluster = cluster_of(app)
    drives, volume = len(cluster.pool.drives), next(iter(cluster.volumes.values()))
    node = next(iter(cluster.nodes.values()))
    dialog = opened(app, node_ref(node.id), "pool.add-drives", RequestDialog)
    until_answer(qtbot, dialog, "The pool will have room for")
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: len(cluster_of(app).pool.drives) == drives + len(cluster.nodes))
    dialog.close()
    dialog = opened(app, Ref(Kind.VOLUME, volume.id), "volume.extend", RequestDialog)
    dialog.page["new size"].value = 200 * TIB
    until_answer(qtbot, dialog, "the pool has")
    assert not main_button(dialog).isEnabled()
    dialog.page["new size"].value = volume.size_bytes + TIB
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: cluster_of(app).volumes[volume.id].size_bytes == volume.size_bytes + TIB)
    until_answer(qtbot, dialog, "was extended from 4 TB to 5 TB")
    dialog.close()
    page = open_settings(app, "memory", node_ref(node.id))
    page["node memory"].value = node.memory_bytes // 2
    assert "Shut it down first" in answer_text(page)
    page["node memory"].value = 2 * node.memory_bytes
    qtbot.waitUntil(lambda: "for virtual machines instead of" in answer_text(page))
    assert "would have to be drained" in answer_text(page), "the forecast doesn't hide the warning"
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster_of(app).nodes[node.id].memory_bytes == 2 * node.memory_bytes)


def test_new_drives_are_done_when_the_pool_has_copied_its_data(qtbot, furnished):
    app = furnished(sample("hyperconverged"))
    dialog = opened(app, node_ref(0), "pool.add-drives", RequestDialog)
    dialog.form["drive size"].value = 100e9
    until_answer(qtbot, dialog, "will have copied")
    job = dialog.job
    forecast_seconds = job.forecast.preview.duration_seconds
    assert " more as three-way mirror" in dialog.answer.brief.sentence
    planned = [slot.ref for card in dialog.picture.cards for slot in card.slots if slot.is_planned]
    assert len(planned) == len(cluster_of(app).nodes)
    press(qtbot, dialog)
    until_answer(qtbot, dialog, "min in case more drives follow")
    assert [slot.ref for card in dialog.picture.cards for slot in card.slots if slot.is_new] == planned
    app.bridge.skip_to(round(2 * forecast_seconds) * 10**9)
    until_answer(qtbot, dialog, " in all")
    times, left = job.readings.bytes_left.line(job.times.now_seconds)
    assert times[-1] == job.times.ended_ns / 10**9 == pytest.approx(forecast_seconds, rel=0.2)
    assert left[0] > left[-1] == 0
    assert np.interp(job.times.start_seconds + REBALANCE_AFTER_SECONDS, times, left) == pytest.approx(left[0], rel=0.01)
    assert "add room for" in dialog.answer.brief.sentence


@pytest.mark.parametrize("collected", ["", "2026-11-02T09:00:00+00:00"])
def test_only_a_real_pool_copies_at_an_assumed_speed(qtbot, furnished, collected):
    app = furnished(replace(sample("hyperconverged"), collected=collected))
    dialog = opened(app, node_ref(0), "pool.add-drives", RequestDialog)
    until_answer(qtbot, dialog, "will have copied")
    assert ("only assumed" in dialog.answer.text) is bool(collected)


def _extend_fullest_volume(qtbot, app):
    volume = max(cluster_of(app).volumes.values(), key=lambda volume: volume.used_bytes / volume.size_bytes)
    dialog = opened(app, Ref(Kind.VOLUME, volume.id), "volume.extend", RequestDialog)
    dialog.page["new size"].value = volume.size_bytes + TIB
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    gained = [part.size_bytes for part in dialog.picture.picture.parts if part.kind is SpacePartKind.GAINED]
    assert gained == [TIB]
    return dialog, volume


def test_extension_says_how_long_it_lasts_if_the_growth_was_read(qtbot, furnished):
    dialog, volume = _extend_fullest_volume(qtbot, furnished(load_sample("inherited-cluster").record))
    assert "months at its present growth" in dialog.answer.brief.outcome
    used = dialog.graph.chart.curve("Used")
    assert used.measured[1][0] < used.measured[1][-1] == volume.used_bytes
    assert used.forecast[1][-1] == pytest.approx(0.97 * (volume.size_bytes + TIB))


def test_extension_of_a_witness_claims_no_free_space(qtbot, furnished):
    app = furnished(sample("article-lab"))
    witness = next(lun for lun in cluster_of(app).luns.values() if lun.use is LunUse.WITNESS)
    dialog = opened(app, Ref(Kind.LUN, witness.id), "volume.extend", RequestDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    assert [part.label for part in dialog.picture.picture.parts] == ["Use not known", "New space"]
    assert dialog.graph.view.title == "Size"
    assert [sizes[-1] for _, sizes in dialog.graph.chart.curves[-1].edges] == [0, witness.size_bytes]


def test_extension_forecasts_no_growth_that_is_not_known(qtbot, furnished):
    dialog, volume = _extend_fullest_volume(qtbot, furnished(sample("todays-business")))
    assert "growth" not in dialog.answer.brief.summary
    used = dialog.graph.chart.curve("Used")
    assert not len(used.forecast[0])
    assert [sizes[-1] for _, sizes in used.edges] == [volume.size_bytes, volume.size_bytes + TIB]
