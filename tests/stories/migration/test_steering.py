"""The user steers the rows of several VMs in Migrate and in Add disk."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QAbstractScrollArea

from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.failover.affinity import AddAffinityRule
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.user_actions import cluster_of, press, visible_widget

pytestmark = pytest.mark.slow
_LOW_SCREEN = (1188, 680)
"""The size of a dialog at 1366x768."""


def _open(qtbot, app, command: str, vms) -> tuple[JobDialog, VmTable]:
    app.window.services.run_command(command, refs=tuple(map(vm_ref, vms)))
    dialog = visible_widget(app, JobDialog)
    dialog.resize(*_LOW_SCREEN)
    _settle(qtbot, dialog)
    return dialog, dialog.findChild(VmTable)


def _settle(qtbot, dialog: JobDialog) -> None:
    qtbot.waitUntil(lambda: not dialog.job.draft.is_checking and not dialog.job.forecast.is_coming)
    dialog.redraw()


def _press_in_row(qtbot, dialog: JobDialog, table: VmTable, number: int, key: Qt.Key) -> None:
    table.view.setCurrentIndex(table.model.index(number, 0))
    qtbot.keyClick(table.view, key)
    _settle(qtbot, dialog)


def _scrolling(dialog: JobDialog) -> list[QAbstractScrollArea]:
    areas = dialog.findChildren(QAbstractScrollArea)
    return [area for area in areas if area.isVisible() and area.verticalScrollBar().maximum()]


def _finish(qtbot, dialog: JobDialog) -> None:
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is not JobPhase.DRAFTING)
    dialog.bridge.skip_to(dialog.bridge.time_ns + 3600 * 10**9)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    dialog.redraw()


def test_only_ticked_vms_migrate_each_to_the_target_of_its_row(qtbot, furnished) -> None:
    app = furnished(small_record(tuple(small_vm(number, gigabytes=1) for number in range(3)), nodes=3))
    dialog, table = _open(qtbot, app, "vm.live-migrate-ask", range(3))

    _press_in_row(qtbot, dialog, table, 0, Qt.Key.Key_Space)
    other = next(
        option.value for option in table.list_targets(2) if option.value != dialog.job.draft.plans[2].request.to
    )
    dialog.page.form.steering.pin(2, other)
    _settle(qtbot, dialog)

    assert (dialog.buttons.main.text(), dialog.brief().rating) == ("&Migrate 2 of 3", Rating.GOOD)
    assert table.rows()[0].reason == "Stays on NODE1"
    assert "VM00; Memory: 1 GB; From: NODE1; Stays on NODE1" in dialog.result_caption().outcome
    _finish(qtbot, dialog)
    assert (cluster_of(app).vms[0].owner, cluster_of(app).vms[2].owner) == (0, other)
    assert (dialog.brief().sentence, table.rows()[0].reason) == ("2 of 2 VMs moved", "Stayed on NODE1")


@pytest.mark.parametrize("command", ["vm.live-migrate-ask", "vm.add-disk"])
def test_nothing_can_be_sent_while_no_row_is_ticked(qtbot, furnished, command) -> None:
    app = furnished(sample("small-business"))
    dialog, table = _open(qtbot, app, command, list(cluster_of(app).vms)[:3])

    qtbot.keyClick(table.view, Qt.Key.Key_A, Qt.KeyboardModifier.ControlModifier)
    _settle(qtbot, dialog)

    assert dialog.brief().sentence == dialog.job.why_not_send() == "Select at least one VM."
    assert not dialog.brief().rating.is_trouble
    assert table.isVisible()


def test_vm_without_room_on_the_common_target_is_cured_in_its_row(qtbot, furnished) -> None:
    record = small_record((small_vm(0),), nodes=3)
    third_of_a_node = record.nodes[0].memory_bytes // GIB // 3
    sizes = (third_of_a_node, third_of_a_node, 1, 1, 1)
    vms = [small_vm(number, gigabytes=size) for number, size in enumerate(sizes)]
    app = furnished(small_record((*vms, small_vm(5, 1, gigabytes=third_of_a_node)), nodes=3))
    dialog, table = _open(qtbot, app, "vm.live-migrate-ask", range(5))
    dialog.page.form.targets.target_chosen.emit(1)
    _settle(qtbot, dialog)

    (left_out,) = (row for row in table.rows() if row.reason)
    assert (left_out.name, left_out.cure.label) == ("VM01", "Move it to NODE3")
    assert "VM00" in left_out.reason
    assert (dialog.buttons.main.text(), dialog.brief().rating) == ("&Migrate 4 of 5", Rating.WARNING)
    qtbot.waitUntil(lambda: not _scrolling(dialog))
    assert dialog.several_vms.room.isVisible()

    left_out.cure.apply()
    _settle(qtbot, dialog)
    assert [row.target for row in table.rows()] == ["NODE3", "NODE2", "NODE2", "NODE2", "NODE2"]


def test_disk_without_room_is_cured_in_its_row_and_each_vm_has_its_graph(qtbot, furnished) -> None:
    app = furnished(sample("todays-business"))
    cluster = cluster_of(app)
    vms = [vm.id for vm in cluster.vms.values() if vm.name.startswith("APP")][:5]
    dialog, table = _open(qtbot, app, "vm.add-disk", vms)
    fullest = min(map(StoragePlace, cluster.volumes), key=lambda place: known_room(cluster, place))
    size_bytes = int(0.3 * known_room(cluster, fullest)) // GIB * GIB
    dialog.page["disk place"].value = fullest
    dialog.page["disk kind"].value = DiskKind.FIXED
    dialog.page["disk size"].value = size_bytes
    _settle(qtbot, dialog)

    rows = table.rows()
    assert [bool(row.reason) for row in rows] == [True, True, False, False, False]
    assert all(row.name in rows[0].reason for row in rows[2:])
    qtbot.waitUntil(lambda: not _scrolling(dialog))

    rows[0].cure.apply()
    _press_in_row(qtbot, dialog, table, 1, Qt.Key.Key_Space)
    table.view.setCurrentIndex(table.model.index(0, 0))
    dialog.graph.select_view("progress")
    assert [row.target == fullest.name_in(cluster) for row in table.rows()] == [False, False, True, True, True]
    assert [request.vm for request in sorted(dialog.job.draft.requests, key=lambda one: one.vm)] == sorted(vms[:4])
    assert dialog.graph.view.title == rows[0].name
    times, written_bytes = dialog.graph.chart.curve("Written").forecast
    assert written_bytes[-1] == pytest.approx(size_bytes, rel=0.001)
    end_seconds = times[written_bytes.argmax()]
    assert end_seconds == pytest.approx(table.rows()[0].stretches[0].end_ns / 10**9)


def _cancel_one_and_try_again(qtbot, dialog: JobDialog, table: VmTable, number: int) -> None:
    dialog.bridge.session.set_speed(0.01)
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: bool(dialog.job.parts) and all(part.task for part in dialog.job.parts))
    dialog.redraw()
    table.view.cancel_pressed.emit(number)
    qtbot.waitUntil(lambda: dialog.job.parts.count_in(JobPhase.CANCELED) == 1)
    dialog.bridge.skip_to(dialog.bridge.time_ns + 3600 * 10**9)
    qtbot.waitUntil(lambda: dialog.job.phase.is_over)
    press(qtbot, dialog)  # Edit and try again
    _settle(qtbot, dialog)


@pytest.mark.parametrize("command", ["vm.live-migrate-ask", "vm.add-disk", "vm.move-storage"])
def test_retry_only_takes_the_vm_that_was_canceled(qtbot, furnished, command) -> None:
    app = furnished(sample("todays-business"))
    vms = [vm.id for vm in cluster_of(app).vms.values() if vm.name.startswith("APP")][:3]
    dialog, table = _open(qtbot, app, command, vms)
    if command == "vm.add-disk":
        dialog.page["disk kind"].value = DiskKind.FIXED
    if command == "vm.move-storage":
        dialog.page.use_best_for_each()
    _settle(qtbot, dialog)

    _cancel_one_and_try_again(qtbot, dialog, table, 1)

    assert [request.vm for request in dialog.job.draft.requests] == [table.model.keys[1]]


def test_retry_keeps_the_target_for_all(qtbot, furnished) -> None:
    app = furnished(small_record(tuple(small_vm(number, gigabytes=1) for number in range(3)), nodes=3))
    dialog, table = _open(qtbot, app, "vm.live-migrate-ask", range(3))
    dialog.page.form.targets.target_chosen.emit(2)
    _settle(qtbot, dialog)

    _cancel_one_and_try_again(qtbot, dialog, table, 2)

    assert [(request.vm, request.to) for request in dialog.job.draft.requests] == [(2, 2)]


def test_retry_only_makes_the_missing_copies(qtbot, furnished) -> None:
    app = furnished(sample("todays-business"))
    original = next(vm for vm in cluster_of(app).vms.values() if vm.name == "APP01")
    dialog, _ = _open(qtbot, app, "file.import-vm", [original.id])
    dialog.form.count.value = 3
    qtbot.waitUntil(lambda: len(dialog.job.draft.plan.rows) == 3)
    _settle(qtbot, dialog)

    _cancel_one_and_try_again(qtbot, dialog, dialog.findChild(VmTable), 1)

    assert len(dialog.job.draft.plan.rows) == 1


def test_vm_that_is_taken_along_unselected_is_named_and_awaited(qtbot, furnished) -> None:
    app = furnished(sample("todays-business"))
    cluster = cluster_of(app)
    first, second, companion = [vm.id for vm in cluster.vms.values() if vm.name.startswith("APP") and vm.owner == 0][:3]
    app.bridge.submit(AddAffinityRule(name="Pair", kind=AffinityKind.SAME_NODE, vms=(second, companion)))
    qtbot.waitUntil(lambda: any(rule.name == "Pair" for rule in cluster_of(app).affinity.rules))
    dialog, table = _open(qtbot, app, "vm.live-migrate-ask", [first, second])

    assert table.rows()[1].target.endswith(f", takes {cluster.vms[companion].name} along")
    assert companion in dialog.job.expected_tasks
    _finish(qtbot, dialog)
    assert dialog.brief().sentence == "2 of 2 VMs moved"


def test_vm_that_a_rule_keeps_from_the_common_target_is_cured_in_its_row(qtbot, furnished) -> None:
    app = furnished(sample("todays-business"))
    vms = [vm for vm in cluster_of(app).vms.values() if vm.name.startswith("APP")]
    first, second = [vm.id for vm in vms if vm.owner == 0][:2]
    rival = next(vm.id for vm in vms if vm.owner == 1)
    app.bridge.submit(AddAffinityRule(name="Apart", kind=AffinityKind.DIFFERENT_NODE, vms=(second, rival)))
    qtbot.waitUntil(lambda: any(rule.name == "Apart" for rule in cluster_of(app).affinity.rules))
    dialog, table = _open(qtbot, app, "vm.live-migrate-ask", [first, second])
    dialog.page.form.targets.target_chosen.emit(1)
    _settle(qtbot, dialog)

    table.rows()[0].cure.apply()
    _settle(qtbot, dialog)

    targets = {request.vm: request.to for request in dialog.job.draft.requests}
    assert targets[first] == 1 and targets[second] != 1
    assert not dialog.job.draft.choices.ignores_rules
