"""The Balancing tab tells how an overload leads to a move, or why it doesn't."""

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel

from hvgui.cluster.records.balancing import LoadWatch, WatchedResource, WatchMode
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.balancing.automatic.page import AutomaticBalancingPage
from hvgui.gui.features.balancing.overload import raised
from hvgui.lab.importing.samples import load_sample
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.nodes.pause_and_drain import PauseNode
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.window.user_actions import run_command, visible_widget

pytestmark = pytest.mark.slow

WATCH = LoadWatch(WatchMode.AUTOMATIC, window_seconds=180, aggressiveness=4)
PROCESSORS = WatchedResource.PROCESSORS


def _record(watch=WATCH, nodes=2, gigabytes=5):
    vms = tuple(replace(small_vm(number, gigabytes=gigabytes), vcpus=4) for number in range(4))
    return replace(small_record(vms, nodes), load_watch=watch)


def _page(app):
    run_command(app, "cluster.balance#automatic")
    return visible_widget(app, AutomaticBalancingPage)


def _skip_to(qtbot, app, seconds):
    app.bridge.skip_to(seconds * NANOSECONDS)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= seconds * NANOSECONDS)


def _overload(qtbot, app, resource=PROCESSORS):
    cluster = app.bridge.cluster
    if resource is WatchedResource.MEMORY:
        requests = [SetLoad(vm.id, replace(vm.load, memory=LoadCurve(level=1.0))) for vm in cluster.vms.values()]
    else:
        requests = raised(cluster, NodeId(0), resource, 0.98)
    before = cluster.vms[3].load
    app.bridge.submit_all(requests)
    qtbot.waitUntil(lambda: cluster.vms[3].load != before)


def _wait_for(qtbot, page, words):
    def has_them():
        assert words in page.answer.brief.summary

    qtbot.waitUntil(has_them)


@pytest.mark.parametrize("resource", WatchedResource, ids=lambda resource: resource.value)
def test_page_that_opens_after_a_move_tells_its_whole_story(qtbot, furnished, resource):
    # A guest's demand only loads its node up to its static memory.
    app = furnished(_record(gigabytes=7 if resource is WatchedResource.MEMORY else 5))
    _skip_to(qtbot, app, 300)
    _overload(qtbot, app, resource)
    _skip_to(qtbot, app, 640)
    page = _page(app)
    _wait_for(qtbot, page, "System Center moved VM00 to NODE2")
    assert page.buttons[resource].isChecked()
    noticed, chose, migrated = (card.stage for card in page.cards)
    assert (noticed.title, chose.title) == ("Operations Manager noticed", "Virtual Machine Manager chose")
    assert noticed.time_ns == chose.time_ns < migrated.time_ns
    curves = page.chart.curves
    moment = noticed.time_ns / NANOSECONDS
    in_window = (curves.seconds > moment - 180) & (curves.seconds <= moment)
    seconds, averages = curves.average
    (judged,) = averages[seconds == moment]
    assert judged == pytest.approx(curves.named["NODE1"][in_window].mean())
    assert noticed.text == f"NODE1 averaged {100 * judged:.0f} % for 3 min."
    assert curves.named["NODE1"][0] < curves.named["NODE1"][-1] < curves.limit < judged
    for second in range(300, int(moment), 6):
        samples = curves.named["NODE1"][(curves.seconds > 300) & (curves.seconds <= second)]
        calm_share = curves.named["NODE1"][0]
        assert averages[seconds == second] == pytest.approx([calm_share + (samples - calm_share).sum() / 30])
    assert np.isnan(averages[seconds > moment]).all(), "a move restarts the window"
    _skip_to(qtbot, app, 900)
    qtbot.waitUntil(lambda: bool(page.chart.curves.seconds[-1] == 900))
    seconds, averages = page.chart.curves.average
    judged_again = seconds[(seconds > moment) & np.isfinite(averages)][0]
    assert judged_again == pytest.approx(migrated.time_ns / NANOSECONDS + 180, abs=6)


def test_balancing_is_turned_on_says_why_nothing_moves_and_follows_undo(qtbot, furnished):
    app = furnished(_record(replace(WATCH, mode=WatchMode.OFF)))
    _skip_to(qtbot, app, 300)
    page = _page(app)
    _wait_for(qtbot, page, "Automatic balancing is off")
    assert len(page.chart.curves.seconds) == 30
    page.answer.banner.remedy_button.click()
    _wait_for(qtbot, page, "No node is overloaded")
    app.bridge.submit(PauseNode(NodeId(1)))
    _overload(qtbot, app)
    _wait_for(qtbot, page, "Nothing moves until its average over 3 min")
    _skip_to(qtbot, app, 600)
    _wait_for(qtbot, page, "No other node can host VMs.")
    assert not page.tips.implement.isEnabled()
    run_command(app, "edit.undo")
    _wait_for(qtbot, page, "No node is overloaded")
    _skip_to(qtbot, app, 700)
    qtbot.waitUntil(lambda: bool(page.chart.curves.seconds[-1] == 700))
    assert page.chart.curves.named["NODE1"].max() < 0.5


def _all_words(page):
    return " ".join(label.text() for label in page.findChildren(QLabel))


def test_clusters_own_balancer_is_named_and_the_other_nodes_are_a_band(qtbot, furnished):
    app = furnished(replace(_record(LoadWatch(), nodes=64), profile=PROFILES["2019"]))
    _skip_to(qtbot, app, 1200)
    _overload(qtbot, app)
    page = _page(app)
    _wait_for(qtbot, page, "looks again in 10 min")
    _skip_to(qtbot, app, 2000)
    _wait_for(qtbot, page, "The cluster's balancer moved VM00 to NODE2")
    assert page.cards[0].stage.text == "NODE1 averaged 98 % for 5 min."
    assert "Manager" not in _all_words(page)
    assert (list(page.chart.curves.named), page.chart.curves.others.shape[1]) == (["NODE1", "NODE2"], 62)
    page.buttons[WatchedResource.MEMORY].click()
    assert "assigned" in page.measure.text()
    assert page.chart.curves.named["NODE1"][-1] == pytest.approx(0.5)


def test_imported_cluster_has_no_system_center_and_no_made_up_load(qtbot, furnished, tmp_path):
    app = furnished(cluster_of(realistic_inventory(), tmp_path).record())
    app.bridge.submit(SetLoadWatch(WATCH))
    _skip_to(qtbot, app, app.bridge.time_ns // NANOSECONDS + 120)
    page = _page(app)
    _wait_for(qtbot, page, "Some loads weren't read")
    assert "Manager" not in _all_words(page)
    page.buttons[WatchedResource.NETWORK].click()
    assert not page.chart.curves.named


def test_followed_cluster_only_shows_readings(qtbot, follow):
    page = _page(follow(load_sample("todays-business").record).app)
    _wait_for(qtbot, page, "Readings don't tell")
    assert page.answer.brief.rating is not Rating.GOOD
    assert page.chart.curves.named
    assert np.isnan(page.chart.curves.average[1]).all()
    assert not page.mode.isVisible()
    assert "Manager" not in _all_words(page)


def test_cluster_at_its_node_limit_is_not_told_to_add_a_node(qtbot, furnished):
    vms = tuple(small_vm(number, number, gigabytes=27) for number in range(64))
    app = furnished(replace(small_record(vms, 64), profile=PROFILES["2019"]))
    _skip_to(qtbot, app, 600)
    _wait_for(qtbot, _page(app), "Upgrade the nodes, or raise the limits.")


def test_average_follows_an_overload_slowly_and_the_page_skips_to_the_next_look(qtbot, furnished):
    app = furnished(replace(_record(LoadWatch()), profile=PROFILES["2022"]))
    _skip_to(qtbot, app, 100)
    _overload(qtbot, app)
    _skip_to(qtbot, app, 130)
    page = _page(app)
    _wait_for(qtbot, page, "looks again in")
    load, average = (int(figure.value.split()[0]) for figure in page.answer.brief.figures)
    assert average < 50
    assert load > 95
    seconds, shares = page.chart.curves.average
    assert seconds[seconds <= 100].max() == 100
    assert shares[seconds <= 100].max() < shares[0] + 0.05, "it doesn't rise before the load"

    page.answer.banner.remedy_button.click()
    _wait_for(qtbot, page, "VM00 is moving to NODE2")
    assert not page.answer.banner.remedy_button.isVisible()
    _skip_to(qtbot, app, 1_880)
    _wait_for(qtbot, page, "Clients didn't notice.")  # although the average still counts the VM that has left


def test_move_that_is_not_enough_offers_the_next_look(qtbot, furnished):
    vms = tuple(replace(small_vm(number, gigabytes=1), vcpus=2) for number in range(12))
    app = furnished(replace(small_record(vms, 2), profile=PROFILES["2022"]))
    _overload(qtbot, app)
    _skip_to(qtbot, app, 1_880)
    page = _page(app)
    _wait_for(qtbot, page, "It's still above the balancer's threshold. The cluster's balancer looks again in")

    page.answer.banner.remedy_button.click()
    _wait_for(qtbot, page, "is moving to NODE2")
