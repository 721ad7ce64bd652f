"""Drain as a job: the forecast of each VM, the run in its dialog, stopping, shutting down, and failing back."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt

from hvgui.cluster.records.gaps import BadState, FactGaps, ReportedFault
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm_answer import under_headline
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS, format_seconds
from hvgui.gui.details.current_status import status_of
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.features.nodes.drain.job import Goal
from hvgui.gui.jobs.listing.running import running_jobs
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.steady_times import round_forecast
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record
from tests.harness.request_cases.endangered_requests import AILMENTS
from tests.harness.window.user_actions import (
    cluster_of,
    press_main,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow

FIRST = NodeId(0)


def three_on_first_node(**changes_of_first):
    vms = [small_vm(number, 0, gigabytes=2) for number in range(3)]
    vms[0] = replace(vms[0], **changes_of_first)
    return small_record(tuple(vms), nodes=3)


def opened(qtbot, app, command="node.drain"):
    select_object(app, node_ref(FIRST))
    run_command(app, command)
    dialog = visible_widget(app, DrainDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    return dialog


def send(qtbot, app, dialog):
    app.session.set_speed(4.0)
    press_main(dialog)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= dialog.job.times.began_ns + 6 * NANOSECONDS)
    app.session.pause()
    qtbot.waitUntil(lambda: dialog.job.question() is None)
    dialog.redraw()


def finish(qtbot, dialog):
    dialog.buttons.skip.click()
    qtbot.waitUntil(lambda: dialog.job.phase.is_over)
    dialog.redraw()


def outlines(dialog):
    cards = dialog.view.picture.cards.placed.picture.cards
    return {tile.vm: card.node for card in cards for tile in card.tiles if tile.is_outline}


def test_a_drain_goes_as_forecast(qtbot, furnished):
    app = furnished(three_on_first_node())
    cluster = cluster_of(app)
    select_object(app, node_ref(FIRST))
    assert app.window.registry.actions["node.drain"].text() == "Drain... (added by hvgui)"
    run_command(app, "node.drain")
    dialog = visible_widget(app, DrainDialog)
    assert [row.reason for row in dialog.view.table.rows()] == ["Calculating..."] * 3, "before the forecast arrives"
    assert dialog.view.picture.cards.placed.cards[FIRST].card.state == "To drain"

    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    assert (dialog.answer.brief.sentence, dialog.answer.brief.rating) == ("NODE1 can be drained", Rating.GOOD)
    assert dialog.answer.brief.figures_text.endswith("s in all, 3 VMs move, 0 interrupted")
    assert cluster.nodes[FIRST].state is NodeState.UP, "a forecast changes nothing"
    targets = outlines(dialog)
    assert targets.keys() == {0, 1, 2}
    forecasts = [move.course for move in dialog.view.moves]
    assert dialog.view.table.isVisible() and dialog.view.picture.isVisible()
    assert dialog.view.table.model.steering is None
    assert dialog.form.isAncestorOf(dialog.answer.remarks)
    assert dialog.view.table.model.text_of(0).endswith(format_seconds(round_forecast(forecasts[0].blackout_seconds)))
    assert {move.vm: move.target for move in dialog.view.moves} == targets
    dialog.view.chart_button.click()
    assert dialog.view.table.isVisible() and not dialog.view.picture.isVisible()
    _, forecast_bytes = dialog.memory_chart.curves[0].forecast
    assert (forecast_bytes[0], forecast_bytes[-1]) == pytest.approx((6 * GIB, 0), abs=1000)

    send(qtbot, app, dialog)
    assert dialog.answer.brief.figures_text.endswith("s left, 0 of 3 moved, 0 interrupted")
    button = app.window.panes.page.header.commands.buttons[0]
    qtbot.waitUntil(lambda: not button.isEnabled())
    assert button.command == "node.drain", "a second click doesn't cancel the drain"
    assert [row.takes.split()[-1] for row in dialog.view.table.rows()] == ["left", "s", "s"]
    assert 4 * GIB < dialog.memory_chart.curves[0].measured[1][-1] < 6 * GIB

    finish(qtbot, dialog)
    qtbot.waitUntil(lambda: button.command == "node.resume")
    assert {vm.id: vm.owner for vm in cluster.vms.values()} == targets
    for row, forecast in zip(dialog.view.table.rows(), forecasts, strict=True):
        blackout = format_seconds(forecast.blackout_seconds)
        assert (row.takes, row.cells[1].text) == (format_seconds(forecast.seconds), blackout)
    assert dialog.answer.brief.rating is Rating.GOOD
    assert dialog.memory_chart.curves[0].measured[1][-1] == pytest.approx(0, abs=1000)
    dialog.view.picture_button.click()
    assert not outlines(dialog)


def test_chip_and_status_line_of_a_drain_have_one_progress(qtbot, furnished):
    app = furnished(three_on_first_node())
    send(qtbot, app, opened(qtbot, app))
    view = app.window.context.cluster_view
    qtbot.waitUntil(lambda: running_jobs(view)[0].end_ns is not None)
    (chip,) = running_jobs(view)
    assert chip.done_share == status_of(view, node_ref(FIRST)).done_share > 0


def test_a_vm_that_cannot_leave_is_named_before_and_after(qtbot, furnished):
    app = furnished(three_on_first_node(possible_owners=(FIRST,)))
    dialog = opened(qtbot, app)
    assert "VM00 can't leave" in dialog.answer.text
    assert dialog.view.table.model.text_of(2).startswith("VM00\nMemory: 2 GB\nStays. VM00 can't leave ")
    assert dialog.buttons.main.text() == "&Drain anyway"
    send(qtbot, app, dialog)
    assert (dialog.answer.brief.sentence, dialog.answer.brief.rating) == ("VM00 can't move", Rating.BAD)
    finish(qtbot, dialog)
    assert (dialog.job.phase, dialog.answer.brief.rating) == (JobPhase.FAILED, Rating.BAD)
    assert dialog.view.table.model.text_of(2).startswith("VM00\nMemory: 2 GB\nStayed")
    assert "2 of 3 moved" in dialog.answer.brief.figures_text
    dialog.view.chart_button.click()
    assert dialog.memory_chart.curves[0].measured[1][-1] == pytest.approx(2 * GIB)


def test_a_change_during_the_drain_is_forecast_anew(qtbot, furnished):
    app = furnished(three_on_first_node())
    dialog = opened(qtbot, app)
    send(qtbot, app, dialog)
    end_ns = dialog.job.forecast_end_ns()
    app.bridge.submit(TurnOffVm(VmId(2)))
    qtbot.waitUntil(lambda: dialog.job.forecast_end_ns() < end_ns - NANOSECONDS)


def test_a_drain_that_was_begun_elsewhere_opens_with_its_migrations(qtbot, furnished):
    app = furnished(three_on_first_node())
    cluster = cluster_of(app)
    app.bridge.submit(DrainNode(FIRST))
    qtbot.waitUntil(lambda: bool(cluster.tasks))
    app.window.panes.tasks.opened.emit(Ref(Kind.TASK, cluster.operations.running[0].id))
    dialog = visible_widget(app, DrainDialog)
    qtbot.waitUntil(lambda: len(outlines(dialog)) == 3)
    dialog.view.table.select(VmId(0))
    qtbot.keyClick(dialog.view.table.view, Qt.Key.Key_Return)
    assert visible_widget(app, MigrateDialog).job.vms == (0,)
    dialog.buttons.stop.click()
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.CANCELED)
    assert (cluster.nodes[FIRST].state, cluster.nodes[FIRST].drain) == (NodeState.UP, DrainState.NONE)


def test_drained_vms_fail_back(qtbot, furnished):
    app = furnished(three_on_first_node())
    dialog = opened(qtbot, app)
    send(qtbot, app, dialog)
    finish(qtbot, dialog)
    dialog.close()
    dialog = opened(qtbot, app, "node.fail-back")
    assert dialog.answer.brief.sentence == "The VMs can move back to NODE1"
    assert outlines(dialog) == dict.fromkeys(range(3), FIRST)
    send(qtbot, app, dialog)
    finish(qtbot, dialog)
    assert "3 of 3 moved" in dialog.answer.brief.figures_text
    assert len(cluster_of(app).vms_on(FIRST)) == 3


@pytest.mark.parametrize(
    ("command", "goal"), [("node.stop-service", Goal.STOP_SERVICE), ("node.shut-down", Goal.SHUT_DOWN)]
)
def test_stopping_a_node_is_a_drain(qtbot, furnished, command, goal):
    app = furnished(three_on_first_node())
    dialog = opened(qtbot, app, command)
    assert dialog.form.goal.value is goal
    assert len(outlines(dialog)) == 3
    send(qtbot, app, dialog)
    assert not dialog.buttons.stop.isEnabled()
    finish(qtbot, dialog)
    node = cluster_of(app).nodes[FIRST]
    assert (dialog.job.phase, node.is_up, node.has_power) == (JobPhase.DONE, False, goal is Goal.STOP_SERVICE)


@pytest.mark.parametrize(
    ("command", "change", "words"),
    [
        ("node.shut-down", {"highly_available": False}, "isn't clustered, and will be unavailable"),
        ("node.drain", {"move_type": MoveType.TURN_OFF}, "has the move type 'turn off'"),
    ],
)
def test_answer_names_a_vm_that_will_stop(qtbot, furnished, command, change, words):
    app = furnished(replace(three_on_first_node(**change), profile=PROFILES["2019"]))
    dialog = opened(qtbot, app, command)
    assert words in dialog.answer.text


def test_another_node_is_chosen_in_the_picture(qtbot, furnished):
    app = furnished(three_on_first_node())
    dialog = opened(qtbot, app)
    cards = dialog.view.picture.cards
    cards.go_to(node_ref(NodeId(1)))
    qtbot.keyClick(cards, Qt.Key.Key_Space)
    qtbot.waitUntil(lambda: "No VM has to move" in dialog.answer.text)
    assert (dialog.windowTitle(), dialog.view.table.rows()) == ("Drain NODE2", [])


def test_warning_of_a_finding_offers_the_fix_of_health(qtbot, furnished):
    app = furnished(AILMENTS["drive-failing"].clusters()[1].record())
    dialog = opened(qtbot, app)
    health = dialog.context.cluster_view.health
    qtbot.waitUntil(lambda: health.report is not None and not health.is_outdated)
    dialog.redraw()
    fix = dialog.remedy_for(dialog.answer.brief)
    assert fix is not None, dialog.answer.brief
    assert fix.label.startswith("Replace (Drive ")
    led_by_other = under_headline(dialog.answer.brief, Brief("HV1 can't be drained", Rating.BAD))
    assert dialog.remedy_for(led_by_other) is None, "a remedy belongs to the headline"
    dialog.apply_fix(fix)
    if fix.question:
        visible_widget(app, QuestionDialog).buttons.main.click()
    qtbot.waitUntil(lambda: not cluster_of(app).pool.weak_drives)


def test_a_local_disc_leads_the_answer_and_can_be_ejected(qtbot, furnished):
    app = furnished(three_on_first_node())
    app.bridge.submit(SetDvdDrive(VmId(0), "C:\\ISO\\setup.iso"))
    qtbot.waitUntil(lambda: cluster_of(app).vms[VmId(0)].dvd is not None)
    dialog = opened(qtbot, app)
    brief = dialog.answer.brief
    assert (brief.sentence, brief.rating) == ("NODE1 can't be drained", Rating.BAD)
    assert brief.outcome.startswith("VM00 can't leave NODE1 because ")
    assert "2 VMs move" in brief.figures_text
    dialog.apply_fix(dialog.remedy_for(brief))
    qtbot.waitUntil(lambda: "3 VMs move" in dialog.answer.brief.figures_text)


def test_result_keeps_the_warnings_that_still_hold(qtbot, furnished):
    app = furnished(pool_record(3, vms=3))
    dialog = opened(qtbot, app)
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    finish(qtbot, dialog)
    qtbot.waitUntil(lambda: "are degraded because" in dialog.answer.text)
    assert (dialog.answer.brief.sentence, dialog.answer.brief.rating) == ("The drain of NODE1 is complete", Rating.GOOD)


def test_result_of_a_drain_without_a_forecast_has_the_warnings_too(qtbot, furnished):
    app = furnished(small_record((small_vm(0, 0),), profile=PROFILES["2022"]))
    select_object(app, node_ref(FIRST))
    assert not app.window.registry.actions["vm.show-job"].isEnabled()
    app.bridge.submit(DrainNode(FIRST))
    app.session.skip_to(120 * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns == 120 * NANOSECONDS)
    run_command(app, "vm.show-job")
    dialog = visible_widget(app, DrainDialog)
    qtbot.waitUntil(lambda: "can't sustain a node failure" in dialog.answer.text)
    assert (dialog.job.phase, dialog.answer.brief.rating) == (JobPhase.DONE, Rating.GOOD)


def test_forecast_says_why_a_vm_is_quick_migrated(qtbot, furnished):
    vm = replace(small_vm(0, 0), priority=Priority.LOW)
    dialog = opened(qtbot, furnished(small_record((vm,), nodes=3, profile=PROFILES["2022"])))
    assert "VM00 has low priority" in dialog.answer.text
    assert "Raise its priority" in dialog.answer.text


def with_failed_migration_of(vm, record):
    gaps = FactGaps(faults=(ReportedFault(BadState.MIGRATION_FAILED, vm=vm),), is_recorded=True)
    return replace(record, gaps=gaps)


def test_vm_whose_last_migration_failed_is_marked_and_leads_the_answer(qtbot, furnished):
    dialog = opened(qtbot, furnished(with_failed_migration_of(VmId(1), three_on_first_node())))
    assert dialog.answer.brief.sentence.startswith("The last live migration of VM01 has failed.")
    assert dialog.answer.brief.rating is Rating.WARNING
    marked = [(row.name, row.cells[1].text) for row in dialog.view.table.rows() if row.rating.is_trouble]
    assert marked == [("VM01", "May fail")]


def test_two_rows_of_cards_are_whole(qtbot, furnished):
    dialog = opened(qtbot, furnished(small_record((small_vm(0),), nodes=8)))
    dialog.resize(1130, 660)
    picture = dialog.view.picture
    qtbot.waitUntil(lambda: picture.cards.minimumHeight() <= picture.height())
    assert not picture.cards.placed.is_small
