"""No picture or table of a followed cluster shows as healthy what the last reading didn't have."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.assessment import Aspect
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.balancing.balance.load_graphs import draw_spread
from hvgui.gui.features.network.map_tab import NetworkMap
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.space.storage_paths import volume_reach
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.verdicts.assessment import assess
from tests.harness.engine.pool_labs import pool_record
from tests.harness.real_cluster.followed_failures import FailingCluster
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.user_actions import label_text, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow
_CLUSTER = Ref(Kind.CLUSTER)
_VOLUME = Ref(Kind.VOLUME, 0)


def _drawn(followed, ref, title):
    followed.window.resize(1600, 1200)
    select_object(followed.app, ref)
    tabs = followed.panes.details.tabs
    titles = [tabs.tabText(number) for number in range(tabs.count())]
    tabs.setCurrentIndex(titles.index(title))
    followed.read(0)
    return drawn_text(tabs.currentWidget())


def test_links_disks_and_load_of_a_silent_node_are_unknown(qtbot, follow):
    followed = follow(pool_record(vms=8))
    assert "?" not in _drawn(followed, Ref(Kind.NETWORKS), "Map")
    assert label_text(followed.panes.details, "map words").startswith("hvgui doesn't read the load of each link.")
    followed.simulated.silence("NODE3")
    followed.read(10)

    assert _drawn(followed, Ref(Kind.NETWORKS), "Map").count("?") == 3
    picture = visible_widget(followed.app, NetworkMap)
    assert picture.summary().startswith("12 links, 0 of them down, 3 unknown")
    assert "unknown" in picture.text_of(link_ref(2, 0))
    assert picture.text_of(node_ref(2)) == "NODE3: No answer"
    assert "NODE3|Not read|NODE4|Direct" in _drawn(followed, _VOLUME, "Properties")
    assert "|Unknown|" in _drawn(followed, vm_ref(min(followed.cluster.vms_on(2))), "Disks")
    run_command(followed.app, "cluster.balance")
    balance = visible_widget(followed.app, BalanceDialog)
    qtbot.waitUntil(lambda: any(detail.link == "Loads" for detail in balance.brief().details))
    (loads,) = (detail.lines for detail in balance.brief().details if detail.link == "Loads")
    assert "NODE4" in " ".join(loads)
    assert "NODE3" not in " ".join(loads)
    draw_spread(balance.load_chart, followed.bridge)
    busiest_and_idlest = [curve.name for curve in balance.load_chart.curves]
    assert len(busiest_and_idlest) == 2
    assert "NODE3" not in busiest_and_idlest


def test_a_node_that_answers_without_quorum_doesnt_speak_for_the_cluster(follow):
    followed = follow(SteppedSource(FailingCluster()))
    for node in (1, 2, 3):
        followed.simulated.apply(CrashNode(node))
    followed.read(40, every=10)

    view = followed.panes.cluster_view
    card = followed.panes.details.overview.cards.placed.cards[1].card
    assert "it's up" not in " ".join(card.last_known)
    assert state_text(view, Ref(Kind.NODES)) == "No answer"
    for kind in (Kind.VOLUME, Kind.LUN, Kind.NETWORK):
        assert state_text(view, Ref(kind, 0)) == "Unknown"
    followed.window.services.run_command("cluster.health", "votes")
    votes = _drawn(followed, _CLUSTER, "Health")
    assert votes.count("|1 vote (last known)") == 5
    assert "Up|" not in votes
    assert "The votes aren't known" in votes
    assert "Nodes up|Unknown" in _drawn(followed, _CLUSTER, "Properties")


def test_volume_is_unknown_while_its_query_fails(follow, monkeypatch):
    followed = follow(SteppedSource(FailingCluster()))
    view = followed.panes.cluster_view
    whole_reading = followed.simulated.light_reading
    with monkeypatch.context() as patch:
        patch.setattr(followed.simulated, "light_reading", lambda: replace(whole_reading(), volumes=()))
        followed.read()
        assert state_text(view, _VOLUME) == "Unknown"
    followed.read()
    assert state_text(view, _VOLUME) == "Online"


def test_pool_promises_nothing_between_the_return_of_a_node_and_its_next_reading(follow, monkeypatch):
    followed = follow(pool_record(vms=8))
    pool = Ref(Kind.POOL, followed.cluster.pool.san)
    assert "Stays online" in _drawn(followed, pool, "Overview")
    monkeypatch.setattr(followed.source, "read_fully", lambda **_: None)
    for request in (CrashNode(2), PowerOnNode(2)):
        followed.simulated.apply(request)
        followed.read(400, every=50)

    cluster = followed.cluster
    assert cluster.nodes[2].is_up
    assert "Stays online" not in _drawn(followed, pool, "Overview")
    assert "|OK|" not in _drawn(followed, pool, "Drives")
    assert "Healthy" not in _drawn(followed, _VOLUME, "Properties")
    assert not volume_reach(cluster, cluster.volumes[0], {}).copies
    assert not assess(cluster).about(Aspect.POOL_FAILURES)
