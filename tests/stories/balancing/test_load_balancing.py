"""Load balancing in the window: turn it on, overload a node, and implement or dismiss the recommendation."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel, QMenu
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.balancing import LoadWatch, TipState, WatchedResource, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.balancing.automatic.page import AutomaticBalancingPage
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    label_text,
    main_button,
    open_settings,
    press,
    press_main,
    run_command,
    select_object,
    trigger,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

WATCH = LoadWatch(WatchMode.MANUAL, window_seconds=60, aggressiveness=5)
Furnish = Callable[[ClusterRecord], Application]


def _record(watch: LoadWatch = LoadWatch()) -> ClusterRecord:  # noqa: B008  a frozen record
    """Eight VMs with 1 GB and four virtual processors, on the first of three nodes with 16 logical processors."""
    vms = tuple(replace(small_vm(number, owner=0, gigabytes=1), vcpus=4) for number in range(8))
    return replace(small_record(vms=vms, nodes=3), load_watch=watch)


def _play(app: Application, speed: float = AS_FAST_AS_POSSIBLE) -> None:
    app.session.set_speed(speed)
    assert app.bridge is not None
    app.bridge.session.play()


def _pause(qtbot: QtBot, app: Application) -> None:
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: app.bridge is not None and not app.bridge.pace.playing)


def _overload(qtbot: QtBot, app: Application, percent: int = 95) -> None:
    """Use the node's command to raise its processor load to this share."""
    select_object(app, node_ref(0))
    simulate = app.window.registry.context_menu(app.window).findChild(QMenu, "menu simulate")
    next(action for action in simulate.actions() if action.text() == "Overload...").trigger()
    page = visible_page(app, "overload")
    page["raise load"].value = True
    page["wanted"].value = percent
    press(qtbot, page)
    level = percent / 100 * 16 / 32
    vms = cluster_of(app).vms
    qtbot.waitUntil(lambda: all(abs(vm.load.cpu.level - level) < 1e-9 for vm in vms.values()))


def _recommendation(qtbot: QtBot, app: Application, speed: float = AS_FAST_AS_POSSIBLE) -> BalanceDialog:
    """Wait for a recommendation and open it from the badge. The simulation is paused again by then."""
    panes = app.window.panes
    assert panes is not None
    _play(app, speed)
    qtbot.waitUntil(lambda: bool(cluster_of(app).tips.all))
    _pause(qtbot, app)
    qtbot.waitUntil(lambda: panes.badge.isVisible() and panes.badge.text() == "1 recommendation")
    qtbot.mouseClick(panes.badge, Qt.MouseButton.LeftButton)
    tips = visible_widget(app, AutomaticBalancingPage).tips
    qtbot.waitUntil(tips.isVisible)
    tips.implement.click()
    return visible_widget(app, BalanceDialog)


def test_overloaded_node_raises_a_tip_that_is_a_plan_of_one_move(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record(LoadWatch(WatchMode.MANUAL)))
    cluster = cluster_of(app)
    _overload(qtbot, app)
    dialog = _recommendation(qtbot, app)
    reason = "NODE1 has used 95% of its processor time over the last 5 minutes, which exceeds 85%."
    qtbot.waitUntil(lambda: reason in dialog.answer.text)
    assert "NODE1 goes from 9" in dialog.answer.text
    (tip,) = cluster.tips.all
    assert [(move.vm, move.target) for move in dialog.view.moves] == [(tip.vm, tip.target)]
    dialog.view.chart_button.click()
    (curve,) = dialog.load_chart.curves
    assert (len(curve.measured[1]), curve.forecast[1][-1]) == (30, tip.source_after)
    qtbot.waitUntil(lambda: any(detail.link == "Loads" for detail in dialog.answer.brief.details))
    (loads,) = (detail for detail in dialog.answer.brief.details if detail.link == "Loads")
    assert loads.lines[1].startswith("NODE1: processors 9")
    panes = app.window.panes
    assert panes is not None
    assert panes.model.index_of_ref(node_ref(0)).siblingAtColumn(1).data() == "Overloaded"
    assert dialog.buttons.main.text() == "&Implement"
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    assert cluster.vms[tip.vm].owner == tip.target
    qtbot.waitUntil(panes.badge.isHidden)


def test_dismissed_tip_stays_visible_and_needs_no_action(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record(WATCH))
    cluster = cluster_of(app)
    _overload(qtbot, app)
    dialog = _recommendation(qtbot, app)
    qtbot.keyClick(visible_widget(app, AutomaticBalancingPage).tips.dismiss, Qt.Key.Key_Space)
    qtbot.waitUntil(lambda: "Dismissed until the average load falls below 75 %" in dialog.answer.text)
    assert [tip.state for tip in cluster.tips.all] == [TipState.DISMISSED]
    assert not dialog.buttons.main.isEnabled()
    dialog.close()
    panes = app.window.panes
    assert panes is not None
    qtbot.waitUntil(panes.badge.isHidden)
    _overload(qtbot, app, percent=40)
    _play(app)
    qtbot.waitUntil(lambda: cluster.tips.all == ())


def test_tip_is_implemented_from_the_node_page(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record(WATCH))
    _overload(qtbot, app)
    _recommendation(qtbot, app).close()
    panes = app.window.panes
    assert panes is not None
    panes.show_tab(node_ref(0), "summary")
    finish_deferred_work()
    texts = [one.text() for one in panes.details.tabs.currentWidget().findChildren(QLabel)]
    assert "Live migrate" in next(texts[place + 1] for place, one in enumerate(texts) if one == "Recommended migration")
    select_object(app, node_ref(0))
    press(qtbot, panes.page.status_line, "status implement tip")
    qtbot.waitUntil(lambda: any(task.kind.is_migration for task in cluster_of(app).tasks.values()))


def test_automatic_mode_respects_quiet_hours(qtbot: QtBot, furnished: Furnish) -> None:
    quiet = replace(WATCH, mode=WatchMode.AUTOMATIC, quiet_from_hour=0.1, quiet_until_hour=0.5)
    app = furnished(_record(quiet))
    cluster = cluster_of(app)
    _overload(qtbot, app)
    # Slow enough that the clock is paused before the scheduled hours begin, even on a busy machine.
    dialog = _recommendation(qtbot, app, speed=20.0)
    assert app.bridge is not None
    assert app.bridge.time_ns < 360 * 10**9
    qtbot.waitUntil(lambda: "Waiting for the migration hours, which begin at 00:06" in dialog.answer.text)
    (tip,) = cluster.tips.all
    _play(app)
    qtbot.waitUntil(lambda: any(vm.owner != NodeId(0) for vm in cluster.vms.values()))
    assert app.bridge.time_ns >= 360 * 10**9
    assert tip.vm is not None


def _settings(app: Application) -> FormPage:
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.settings#balancing")
    return visible_page(app, "load watch")


def test_settings_explain_themselves_and_preview_their_effect(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(replace(_record(), profile=_record().profile))
    cluster = cluster_of(app)
    _overload(qtbot, app)
    page = _settings(app)
    assert "when the average load has exceeded its limit for 1 min." in label_text(page, "patience")
    page["aggressiveness"].value = 1
    assert "for 5 min. A VM is only moved to a node that stays 25 % below every limit" in label_text(page, "patience")
    assert label_text(page, "patience").startswith("1 (very conservative)")
    _play(app)
    said = "These limits are exceeded at the moment by NODE1 (processors: 95 %)."
    qtbot.waitUntil(lambda: label_text(page, "preview") == said)
    _pause(qtbot, app)
    page["limit processors"].value = 0.97
    assert label_text(page, "preview").endswith("Highest load: NODE1 (processors: 95 %), limit 97 %.")
    assert not page["quiet hours"].isEnabled()
    assert page["quiet hours"].toolTip() == "Requires the option Move VMs."
    page["mode"].value, page["quiet hours"].value = WatchMode.AUTOMATIC, True
    assert any(label.text().startswith("Ends on the following day") for label in page.findChildren(QLabel))
    page["quiet from"].value = 23.5
    page["limit disk"].value = 0.05
    assert not main_button(page).isEnabled()
    assert answer_text(page) == "Automatic balancing: 5% isn't a valid limit for disk throughput. Enter 10 % to 100 %."
    page["limit disk"].value = 0.7
    assert page.window().review.powershell.commands.startswith("# PRO tips of System Center do this")
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.load_watch.mode is WatchMode.AUTOMATIC)
    assert cluster.load_watch == LoadWatch(
        WatchMode.AUTOMATIC, 1, quiet_from_hour=23.5, quiet_until_hour=6.0, processors_limit=0.97, disk_limit=0.7
    )


def test_untouched_settings_stay_exact(qtbot: QtBot, furnished: Furnish) -> None:
    odd = LoadWatch(
        WatchMode.AUTOMATIC, 2, 61, quiet_from_hour=0.001, quiet_until_hour=24.0, processors_limit=0.85, hysteresis=0.07
    )
    app = furnished(_record(odd))
    page = _settings(app)
    page["aggressiveness"].value = 3
    assert list(page.requests()) == [SetLoadWatch(replace(odd, aggressiveness=3))]


def test_hours_with_equal_start_and_end_give_a_warning(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record(replace(WATCH, mode=WatchMode.AUTOMATIC)))
    page = _settings(app)
    page["quiet hours"].value = True
    page["quiet until"].value = page["quiet from"].value
    assert "no virtual machines are ever moved" in answer_text(page)


def test_node_whose_guests_have_too_few_processors_cannot_be_overloaded(qtbot: QtBot, furnished: Furnish) -> None:
    record = _record()
    app = furnished(replace(record, vms=record.vms[:2]))
    select_object(app, node_ref(0))
    run_command(app, "node.settings#load")
    page = visible_page(app, "overload")
    page["raise load"].value = True
    assert page["what"].value is WatchedResource.DISK, "what the watch would see"
    page["what"].value, page["wanted"].value = WatchedResource.PROCESSORS, 50
    assert label_text(page, "unseen").startswith("This load doesn't exceed the limit of automatic balancing (85 %)")
    page["wanted"].value = 90
    said = "Load: The VMs on NODE1 have 8 virtual processors for 16 logical processors"
    assert answer_text(page).startswith(said)
    page.window().close_for_good()
    page = open_settings(app, "load", node_ref(1))
    assert label_text(page, "reason") == "No VMs are running on NODE2."
    assert not page["raise load"].isEnabled()


def test_tip_in_the_past_is_visible_but_cannot_be_implemented(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record(WATCH))
    _overload(qtbot, app)
    dialog = _recommendation(qtbot, app)
    (tip,) = cluster_of(app).tips.all
    past = app.window.context.past
    assert past is not None
    seen_ns = tip.raised_ns + 1_000_000
    # The clock may be paused in the very second of the tip, and the future can't be viewed.
    _play(app)
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.time_ns > seen_ns)
    _pause(qtbot, app)
    past.look_at(seen_ns)
    qtbot.waitUntil(lambda: past.is_looking)
    assert dialog.form.tip.id == tip.id
    assert not dialog.buttons.main.isEnabled()
    assert "the past can't be changed" in dialog.buttons.main.toolTip()
