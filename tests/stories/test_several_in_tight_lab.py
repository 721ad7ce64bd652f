"""Jobs for several VMs in a lab with little room. The law on drawings compares the lines of each dialog meanwhile."""

import dataclasses

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QScrollBar

from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.afterward import RowTopic
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.space.volume_chooser import VolumeChooser
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME2
from tests.harness.engine.tight_lab import tight_record
from tests.harness.window.drawings.lines import agreeing_pairs
from tests.harness.window.layout_rest import restless_widgets
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow
_APPS = ("APP0001", "APP0002", "APP0003", "APP0004", "APP0005")


def _open(user: Newcomer, command: str, *names: str) -> JobDialog:
    user.app.window.services.run_command(command, refs=tuple(vm_ref(user.vm(name).id) for name in names))
    dialog = user.sees(JobDialog)
    _settle(user, dialog)
    return dialog


def _settle(user: Newcomer, dialog: JobDialog, has_arrived=lambda: True) -> None:
    job = dialog.job
    user.until(lambda: has_arrived() and not job.draft.is_checking and not job.forecast.is_coming)
    dialog.redraw()
    assert [pair for pair in agreeing_pairs(dialog) if not pair.is_equal] == []


def test_vms_that_are_left_out_count_as_slowed_in_card_and_graph(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    dialog = _open(user, "vm.add-disk", *_APPS, "BATCH0001")
    dialog.page["disk kind"].value = DiskKind.FIXED
    dialog.page["disk size"].value = 100 * GIB
    _settle(user, dialog, lambda: dialog.job.draft.partial_refusals)

    others = len(user.cluster.vms) - len(dialog.job.draft.requests)
    dialog.graph.select_view("latency")
    assert dialog.graph.chart.accessibleName().startswith(f"Disk latency of {others} other VMs")


def test_nodes_show_who_is_left_out_and_follow_a_drag_and_a_cancel(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    vms = sorted((vm for vm in user.cluster.vms.values() if vm.owner == 0), key=lambda vm: -vm.assigned_bytes)
    dialog = _open(user, "vm.live-migrate-ask", *(vm.name for vm in vms[:5]))
    job, table, room = dialog.job, dialog.several_vms.table, dialog.several_vms.room
    dialog.resize(1130, 680)
    assert restless_widgets(dialog) == []
    left_out = [row.name for row in table.rows() if row.reason]
    assert left_out and left_out == [row.name for row in table.rows()[: len(left_out)]]
    assert dialog.answer.brief.sentence.startswith(f"{len(job.draft.requests)} VMs move, and ")
    assert dialog.answer.brief.outcome == "Clients won't notice."
    assert room.isVisible() and any(bar.excess_bytes for bar in room.picture.bars)
    assert not [bar for bar in dialog.findChildren(QScrollBar) if bar.isVisible() and bar.maximum()]
    assert dialog.form_area.isAncestorOf(dialog.answer.details)

    dialog.several_vms.overview.chart_button.click()
    assert not room.isVisible(), "A view that the user has chosen stays."
    dialog.several_vms.overview.picture_button.click()

    order = list(table.model.keys)
    request = job.draft.requests[0]
    room.picture.pointed.emit([request.vm])
    assert table.view.marked_keys == [request.vm]
    room.picture.dropped.emit(request.vm, 3 - request.to)
    _settle(user, dialog)
    assert job.draft.plans[request.vm].request.to == 3 - request.to
    assert list(table.model.keys) == order

    *others, last = job.draft.requests
    job.send()
    user.until(lambda: job.why_not_cancel_vm(last.vm) == "")
    dialog.redraw()
    assert "low on memory" in dialog.answer.brief.afterward_text
    assert "Afterward:" in dialog.brief().outcome and "Afterward:" not in dialog.answer.brief.outcome
    assert dialog.answer.brief.rating is Rating.WARNING
    job.cancel_vm(last.vm)
    user.until(lambda: job.canceled_rows)
    assert not any(answer.warns for answer in dialog.brief().afterward)
    user.skips_to_end_of(dialog)
    dialog.redraw()
    assert [command.request for command in job.sent_commands] == others
    assert len(dialog.result_caption().settings) == len(others)
    assert not any(bar.excess_bytes for bar in room.picture.bars)


def test_nodes_take_the_place_of_the_graph_of_a_vm_that_is_cleared(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    dialog = _open(user, "vm.live-migrate-ask", *_APPS[:2])
    job, mode = dialog.job, dialog.several_vms
    mode.overview.chart_button.click()
    assert not mode.room.isVisible()

    other_row = 1 - mode.table.view.currentIndex().row()
    mode.table.view.setCurrentIndex(mode.table.model.index(other_row, 0))
    qtbot.keyClick(mode.table.view, Qt.Key.Key_Space)
    _settle(user, dialog, lambda: job.shown_vm in job.draft.unticked)
    assert mode.room.isVisible()

    job.send()
    user.until(lambda: job.phase.is_active)
    dialog.redraw()
    assert mode.room.isVisible()


def test_cure_of_one_disk_is_in_its_row_and_best_for_each_offers_what_it_leaves_out(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    dialog = _open(user, "vm.add-disk", *_APPS)
    assert dialog.remedy_for(dialog.brief()) is None, "It would move the disks of all VMs."
    assert dialog.stage.room.isVisible()

    choices = dialog.job.draft.choices.spread()
    dialog.form.show_choices(dataclasses.replace(choices, kind=DiskKind.FIXED, size_bytes=85 * GIB))
    _settle(user, dialog, lambda: dialog.job.draft.offered)
    count = len(dialog.job.draft.requests)
    cure = next(row.cure for row in dialog.table.rows() if row.reason)
    assert cure.label.endswith(" anyway")
    cure.apply()
    _settle(user, dialog)
    assert len(dialog.job.draft.requests) == count + 1


def test_typing_a_size_keeps_the_volume(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    dialog = _open(user, "vm.add-disk", "FILE0002")
    dialog.page["disk kind"].value = DiskKind.FIXED
    chosen = dialog.form.volumes.chosen

    for gigabytes in (1, 17, 170, 1700):
        dialog.page["disk size"].value = gigabytes * GIB
        assert dialog.form.volumes.chosen == chosen


def test_several_copies_have_one_share_of_their_volume(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record("370GiB", vms=("application server=4",))))
    dialog = _open(user, "file.import-vm", "APP0001")
    dialog.form.count.value = 3
    _settle(user, dialog, lambda: len(dialog.job.draft.plan.copies) == 3)
    assert "% full" in dialog.brief().text

    dialog.form.count.value = 9
    _settle(user, dialog, lambda: len(dialog.job.draft.plan.rows) == 9)
    count = len(dialog.job.draft.requests)
    rows = dialog.graphs.rows.table.rows()
    assert [bool(row.reason) for row in rows] == [True] * (9 - count) + [False] * count
    assert rows[0].reason.startswith(f"It needs {rows[0].cells[0].text}. ")
    assert any(row.name in rows[0].reason for row in rows[-count:])
    assert f"Import {count} of 9" in dialog.buttons.main.text()
    assert "left out" in dialog.brief().text


def test_move_without_room_says_so_in_the_rows_and_moves_what_fits(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    dialog = _open(user, "vm.move-storage", *_APPS, "FILE0001", "FILE0002")
    left_out = [row for row in dialog.table.rows() if row.rating is Rating.WARNING and row.reason]

    assert len(left_out) == len(dialog.job.draft.partial_refusals) > 0
    assert {row.cure.label for row in left_out} == {"Extend...", "Use Volume2 anyway"}
    assert "left out" in dialog.brief().text
    assert dialog.brief().rating is Rating.WARNING
    assert not dialog.form._chooser.isVisible(), "No volume has room for all, so none is preselected."
    assert dialog.job.moved.leaving[dialog.job.place]
    assert "space left" not in dialog.brief().figures_text, "It wouldn't count the rows that leave the volume."
    assert not dialog.picture.isVisible()
    dialog.banner.afterward.items[RowTopic.SPACE].click()
    assert dialog.picture.isVisible()


def test_card_counts_all_vms_that_are_short(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(Lab.load("inherited-cluster").world.cluster.record()))
    dialog = _open(user, "vm.memory", "APP1", "APP2", "APP3", "APP4", "APP5")
    dialog.form.dynamic.control.click()
    dialog.form.startup.value = 4 * GIB
    dialog.form.minimum.value = 2 * GIB
    dialog.form.maximum.value = 6 * GIB
    _settle(user, dialog, lambda: dialog.job.draft.restarted_vms)

    assert dialog.brief().sentence.endswith(" and 4 more will restart with too little memory")
    assert "5 VMs lack memory" in dialog.brief().afterward_text


def test_the_one_vm_that_fits_is_named(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(Lab.load("inherited-cluster").world.cluster.record()))
    dialog = _open(user, "vm.move-storage", "APP6", "DWH")
    files = next(option for option in dialog.job.draft.options if option.name == "Files")
    dialog.form._chooser.choose(files.place)
    dialog.form.recheck()
    _settle(user, dialog, lambda: dialog.job.draft.partial_refusals)
    assert "Only APP6 moves to Files" in dialog.brief().text

    assert dialog.table.rows()[0].target == "Files", "It keeps the target that the user has chosen."
    dialog.table.rows()[0].cure.apply()
    _settle(user, dialog, lambda: len(dialog.job.draft.requests) == 2)
    assert [row.target for row in dialog.table.rows()] == ["Servers", "Files"], "Only its own row changes, in place."


def test_card_counts_the_short_vms_also_without_a_restart(qtbot, furnished) -> None:
    lab = Lab.load("inherited-cluster")
    lab.run(minutes=2)  # At midnight, the guests give back what they need by day.
    cluster = lab.world.cluster
    names = ("TEST1", "TEST2", "TEST3")
    for vm in [vm for vm in cluster.vms.values() if vm.name in names]:
        settings = replace(vm.memory.settings, maximum_bytes=6 * GIB)
        cluster.put(replace(vm, memory=replace(vm.memory, settings=settings)))
    user = Newcomer(qtbot, furnished(cluster.record()))
    dialog = _open(user, "vm.memory", *names)
    dialog.form.maximum.value = 7 * GIB
    _settle(user, dialog, lambda: dialog.job.draft.changes)

    assert dialog.brief().sentence.endswith(" and 2 more will have too little memory")
    assert "3 VMs lack memory" in dialog.brief().afterward_text


def test_memory_that_no_placement_has_gets_no_migration_as_a_cure(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(tight_record()))
    dialog = _open(user, "vm.memory", *_APPS)
    dialog.form.maximum.value = 16 * GIB
    dialog.form.startup.value = 14 * GIB
    _settle(user, dialog, lambda: dialog.job.draft.obstacle)

    assert [cure.label.split()[0] for cure in dialog.refusal.cures] == ["Use"]
    assert all(bar.excess_bytes for bar in dialog.stage.room.picture.bars)


def test_each_vm_has_a_row_and_is_only_down_in_its_turn(qtbot, furnished) -> None:
    user = Newcomer(qtbot, furnished(sample("medium-business-6")))
    dialog = _open(user, "vm.memory", "RDS03", "SQL01", "RDS01", "RDS02")
    dialog.form.dynamic.control.click()
    dialog.form.startup.value = 16 * GIB
    dialog.form.maximum.value = 32 * GIB
    _settle(user, dialog, lambda: dialog.job.draft.restarted_vms)
    before = dialog.brief()
    assert before.sentence == "SQL01 will restart with too little memory"
    assert "each down for about 1 min" in before.outcome.replace("\N{NO-BREAK SPACE}", " ")
    assert [row.name for row in dialog.rows.table.rows()] == ["SQL01", "RDS01", "RDS02", "RDS03"]
    assert not [bar for bar in dialog.findChildren(QScrollBar) if bar.isVisible() and bar.maximum()]

    table = dialog.rows.table
    table.view.setCurrentIndex(table.model.index(2, 0))
    dialog.stage.graph_button.click()
    _settle(user, dialog)
    (band,) = dialog.graphs.chart.drawing.bands
    (earlier,), (own,) = (row.stretches for row in table.rows()[1:3])
    assert (band.start_seconds, band.end_seconds) == pytest.approx((own.start_ns / 1e9, own.end_ns / 1e9))
    assert band.start_seconds == pytest.approx(earlier.end_ns / 1e9)
    assert (dialog.brief().sentence, dialog.brief().figures) == (before.sentence, before.figures)


@pytest.mark.parametrize(("moved_gib", "present_gib", "growth"), [(60, 600, 2e7), (3, 900, 2e7), (3, 900, 3e4)])
def test_volume_lasts_equally_long_in_card_and_list(qtbot, furnished, moved_gib, present_gib, growth) -> None:
    writer = guest_of(0, moved_gib, growth=growth)
    writer = replace(writer, disks=(replace(writer.disks[0], size_bytes=TIB),))
    record = cluster_with(writer, guest_of(1, present_gib, VOLUME2, growth=6e5)).record()
    user = Newcomer(qtbot, furnished(record))
    dialog = _open(user, "vm.move-storage", writer.name)

    answer = next(answer for answer in dialog.job.harm().afterward if answer.subject == "Volume2")
    assert dialog.form._chooser.chosen_option.days_left == answer.after


@pytest.mark.parametrize("command", ["vm.add-disk", "file.import-vm", "vm.move-storage"])
def test_long_list_of_volumes_takes_the_room_of_its_form_and_comes_to_rest(qtbot, furnished, command: str) -> None:
    record = tight_record(volumes=20)
    user = Newcomer(qtbot, furnished(record))
    dialog = _open(user, command, record.vms[0].name)
    chooser = next(one for one in dialog.findChildren(VolumeChooser) if one.isVisible())
    heights = []
    for height in (900, 1000, 900):
        dialog.resize(dialog.width(), height)
        assert restless_widgets(dialog) == []
        assert not dialog.form_area.verticalScrollBar().maximum()
        heights.append(chooser.height())
    assert heights == [heights[0], heights[0] + 100, heights[0]]
