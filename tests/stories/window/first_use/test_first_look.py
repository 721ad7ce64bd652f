"""The window's initial view, and the Settings and Balance dialogs."""

from collections.abc import Callable, Sequence

import pytest
from PySide6.QtWidgets import QApplication, QTabBar
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.balancing import BalancerLevel, BalancerMode, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.balancing.automatic.page import AutomaticBalancingPage
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.application import Application
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import PauseNode
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import (
    cluster_of,
    label_text,
    main_button,
    press,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _medium(furnished: Furnish) -> Application:
    app = furnished(sample("todays-business"))
    app.window.resize(1280, 772)
    QApplication.processEvents()
    return app


@pytest.mark.usefixtures("each_font")
def test_lab_opens_with_nodes_vms_and_volumes_in_view_and_no_text_cut(furnished: Furnish) -> None:
    app = _medium(furnished)
    panes, cluster = app.window.panes, cluster_of(app)
    tree = panes.inventory.tree
    refs = [*map(node_ref, cluster.nodes), Ref(Kind.SERVICES), *(Ref(Kind.VOLUME, one) for one in cluster.volumes)]
    rows = [tree.visualRect(panes.model.index_of_ref(ref)) for ref in refs]
    assert all(row.isValid() and row.bottom() < tree.viewport().height() for row in rows)
    assert rows[0].top() < rows[len(cluster.nodes)].top()
    assert panes.activity.is_folded
    tabs = panes.activity.findChild(QTabBar, "tasks tabs")
    assert tabs.visibleRegion().boundingRect().contains(tabs.tabRect(1))
    for ref in (Ref(Kind.CLUSTER), node_ref(0), vm_ref(0), Ref(Kind.VOLUME, 0), Ref(Kind.LUN, 0)):
        select_object(app, ref)
        QApplication.processEvents()
        header = panes.page.header
        assert header.height() == 48
        assert label_text(header, "header line").endswith(".")
        assert cut_texts(header) == []


def test_summary_forecast_matches_the_failover(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(sample("small-business"))
    cluster = cluster_of(app)
    vm = next(one for one in cluster.vms.values() if one.is_running and one.highly_available)
    select_object(app, vm_ref(vm.id))
    forecast = app.window.panes.page.status_line.calm.forecast
    qtbot.waitUntil(lambda: "restarts" in forecast.latest.verdict)
    first = forecast.latest.verdict
    target = next(node for node in cluster.nodes.values() if f"restarts on {node.name} " in first)
    app.window.context.submit((PauseNode(target.id),))
    qtbot.waitUntil(lambda: forecast.latest.verdict != first and forecast.latest.tone is not Rating.UNKNOWN)
    assert target.name not in forecast.latest.verdict
    app.session.undo().result(PATIENCE_SECONDS)
    qtbot.waitUntil(lambda: forecast.latest.verdict == first)
    cluster, began_ns = cluster_of(app), app.bridge.time_ns
    ended = []
    app.window.panes.cluster_view.refreshed.connect(lambda refresh: ended.extend(refresh.ended_tasks))
    app.window.context.submit((CrashNode(vm.owner),))
    app.session.set_speed(60.0)
    app.session.play()
    qtbot.waitUntil(lambda: any(one.vm == vm.id and one.kind is TaskKind.FAILOVER for one in ended))
    task = next(one for one in ended if one.vm == vm.id and one.kind is TaskKind.FAILOVER)
    seconds = round(in_seconds(task.ended_ns - began_ns))
    source, target = cluster.nodes[vm.owner].name, cluster.nodes[task.target].name
    assert first == f"If {source} fails, the VM restarts on {target} in {seconds} s"


def test_settings_save_the_changes_of_several_pages_and_no_others(qtbot: QtBot, furnished: Furnish) -> None:
    app = _medium(furnished)
    cluster = cluster_of(app)
    select_object(app, node_ref(1))
    run_command(app, "node.settings")
    settings = visible_widget(app, SettingsWindow)
    assert not main_button(settings).isEnabled()
    settings.show_page("site")["site"].value = "West"
    settings.show_page("gpus")["gpu count"].value = 2
    assert [key for key in settings.listed if settings.rows.is_marked(key)] == ["gpus", "site"]
    press(qtbot, settings)
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(1)].gpu_count == 2)
    assert cluster.nodes[NodeId(1)].site == "West"
    run_command(app, "cluster.settings")
    settings = visible_widget(app, SettingsWindow)
    assert not main_button(settings).isEnabled()
    for key in settings.listed:
        settings.show_page(key)
        QApplication.processEvents()
        assert cut_texts(settings) == [], key
    settings.window().close()
    select_object(app, Ref(Kind.VOLUME, 0))
    run_command(app, "volume.settings")
    page = visible_page(app, "volume settings")
    page["volume state"].value = VolumeState.REDIRECTED
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.volumes[VolumeId(0)].state is VolumeState.REDIRECTED)


def test_balance_says_which_kind_is_on(qtbot: QtBot, furnished: Furnish) -> None:
    app = _medium(furnished)
    cluster = cluster_of(app)
    run_command(app, "cluster.balance")
    press(qtbot, visible_widget(app, BalanceDialog), "automatic balancing")
    tab = visible_widget(app, AutomaticBalancingPage)
    qtbot.waitUntil(lambda: tab.mode.box.currentText() == "Let the cluster move VMs")

    def save(mode: object) -> Sequence[Request]:
        press(qtbot, tab, "balancing limits")
        page = visible_page(app, "load watch")
        page["mode"].value, page["balancer level"].value = mode, BalancerLevel.HIGH
        requests = list(page.requests())
        press(qtbot, page)
        return requests

    save(WatchMode.MANUAL)
    qtbot.waitUntil(lambda: tab.mode.box.currentText() == "Recommend moves")
    assert cluster.auto_balancer.level is not BalancerLevel.HIGH, "a hidden field changes nothing"
    assert SetAutoBalancer(BalancerMode.OFF) in save(WatchMode.OFF), "a runbook mustn't write the level too"
    qtbot.waitUntil(lambda: tab.answer.brief.sentence == "Automatic balancing is off")
    save("cluster")
    qtbot.waitUntil(lambda: tab.mode.box.currentText() == "Let the cluster move VMs")
    assert (cluster.auto_balancer.level, cluster.load_watch.mode) == (BalancerLevel.HIGH, WatchMode.OFF)


def test_settings_of_several_nodes_give_all_the_first_ones_value_once_it_is_entered(
    qtbot: QtBot, furnished: Furnish
) -> None:
    app = _medium(furnished)
    nodes = cluster_of(app).nodes
    for refs, values in (((node_ref(1),), (False,)), ((node_ref(0), node_ref(1)), (False, True))):
        app.window.context.refs = refs
        app.window.registry.refresh()
        run_command(app, "node.settings#vote")
        page = visible_page(app, "node vote")
        for value in values:
            page["node votes"].value = value
        press(qtbot, page)
        qtbot.waitUntil(lambda wanted=values[-1]: nodes[NodeId(1)].may_vote is wanted)
