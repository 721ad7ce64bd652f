"""Recommendations and the loads of the nodes as text, and the badge that counts them."""

from collections.abc import Iterator
from concurrent.futures import Future

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    LoadWatch,
    PowerCourse,
    PowerSaving,
    PowerStep,
    Tip,
    Tips,
    TipState,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.metrics import BalancingMetrics
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.balancing.balance.answer import tip_brief
from hvgui.gui.features.balancing.balance.draft import draft_of_tip
from hvgui.gui.features.balancing.node_loads import loads_detail
from hvgui.gui.features.balancing.properties import power_rows
from hvgui.gui.features.balancing.tips_badge import TipsBadge
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.labels.balancing import (
    hour_text,
    patience_text,
    span_text,
)
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import node_ref
from hvgui.gui.settings.cluster_pages.balancing_page import settings_forecast
from hvgui.gui.style.theme import Theme
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.mock_session import MockSession

MANUAL = LoadWatch(WatchMode.MANUAL)
PROCESSORS = WatchedResource.PROCESSORS
MANY = 64


def a_tip(number: int = 1, node: int = 0, vm: int | None = 0, target: int | None = 1) -> Tip:
    return Tip(
        id=number,
        raised_ns=0,
        node=NodeId(node),
        resource=PROCESSORS,
        share=0.95,
        limit=0.85,
        reason=f"NODE{node + 1} has used 95% of its processors over the last 5 minutes, above 85%",
        evidence=(0.9,) * 15 + (1.0,) * 15,
        vm=None if vm is None else VmId(vm),
        target=None if target is None else NodeId(target),
        seconds=12.0,
        blackout_seconds=0.15,
        source_after=0.7,
        target_before=0.2,
        target_after=0.45,
    )


def figures(*processors: float, counted: int = 30, others: float = 0.1) -> BalancingMetrics:
    """Each node has a constant processor load, and little memory, disk and network load."""
    nodes = len(processors)
    now = np.full((4, nodes), others)
    now[0] = processors
    samples = np.broadcast_to(now, (30, 4, nodes)).copy() if counted else np.zeros((30, 4, 0))
    return BalancingMetrics(0, now, samples, np.full(nodes if counted else 0, counted, dtype=np.int64))


class WatchedSession(MockSession):
    """Returns the measured loads immediately."""

    def __init__(self, record: ClusterRecord) -> None:
        super().__init__(record)
        self.seen = figures(*[0.5] * len(record.nodes))
        self.questions = 0

    def watch_figures(self) -> Future[BalancingMetrics]:
        self.questions += 1
        answer: Future[BalancingMetrics] = Future()
        answer.set_result(self.seen)
        return answer


@pytest.fixture
def session() -> WatchedSession:
    vms = tuple(small_vm(number, owner=number) for number in range(MANY))
    return WatchedSession(replace(small_record(vms=vms, nodes=MANY), load_watch=MANUAL))


@pytest.fixture
def bridge(qapp: QApplication, session: WatchedSession) -> Iterator[Bridge]:
    Theme(qapp).apply("light")
    made = Bridge(session)  # type: ignore[arg-type]  # same interface
    yield made
    made.stop()


@pytest.fixture
def cluster_view(bridge: Bridge) -> ClusterView:
    return ClusterView(bridge)


def _tell(session: WatchedSession, cluster_view: ClusterView, *tips: Tip) -> None:
    session.put(Tips(tips))
    cluster_view.bridge.tick()


def test_spans_hours_and_settings_as_text() -> None:
    assert [span_text(seconds) for seconds in (0, 45, 60, 90, 300, 5400, 86_400)] == [
        *("0 s", "45 s", "1 min", "1 min 30 s", "5 min", "1 h 30 min", "24 h")
    ]
    assert [hour_text(hour) for hour in (0.0, 6.5, 22.0, 24.0)] == ["00:00", "06:30", "22:00", "00:00"]
    assert patience_text(replace(MANUAL, window_seconds=60, aggressiveness=5)).startswith(
        "Creates a recommendation when the average load has exceeded its limit for 2 s. A VM is only moved"
        " to a node that stays 5 % below"
    )


def test_node_with_a_tip_is_marked_unless_it_has_a_worse_problem(cluster_view: ClusterView) -> None:
    cluster = cluster_view.cluster
    assert look_of(cluster, node_ref(0)).state == "Up"
    cluster.put(Tips((a_tip(),)))
    assert (look_of(cluster, node_ref(0)).brief, look_of(cluster, node_ref(0)).state) == (
        "Overloaded",
        "Up, overloaded (processors)",
    )
    cluster.put(replace(cluster.nodes[NodeId(0)], state=NodeState.PAUSED))
    assert look_of(cluster, node_ref(0)).brief == "Paused"


def test_nodes_are_refreshed_when_their_tips_change(cluster_view: ClusterView, session: WatchedSession) -> None:
    told: list[Refresh] = []
    cluster_view.refreshed.connect(told.append)
    _tell(session, cluster_view, a_tip(1, node=0), a_tip(2, node=5))
    cluster_view.flush()
    assert told[-1].nodes == {NodeId(0), NodeId(5)}
    _tell(session, cluster_view, a_tip(2, node=5))
    cluster_view.flush()
    assert told[-1].nodes == {NodeId(0)}


def test_worst_node_comes_first_and_small_differences_keep_the_order(cluster_view: ClusterView) -> None:
    cluster = cluster_view.cluster
    loads = [0.2] * MANY
    loads[9], loads[4], loads[30] = 0.9, 0.5, 0.505
    period, *lines = loads_detail(cluster, figures(*loads)).lines
    assert period.startswith("Average load over 5 min. The limits are processors 85 %")
    assert [line.partition(":")[0] for line in lines[:4]] == ["NODE10", "NODE5", "NODE31", "NODE1"]
    assert lines[0] == "NODE10: processors 90 %, memory 10 %, disk 10 %, network 10 %"
    cluster.put(replace(cluster.nodes[NodeId(9)], state=NodeState.DOWN))
    _, filling, *_ = loads_detail(cluster, figures(*loads, counted=7)).lines
    assert filling.startswith("NODE5")
    assert filling.endswith("(7 of 30 samples so far)")


def test_a_tip_without_a_move_says_what_to_do_and_cannot_be_sent(cluster_view: ClusterView) -> None:
    tip = a_tip(vm=None, target=None)
    assert "Add a node, shut down VMs" in tip_brief(cluster_view.cluster, tip, 0).text
    assert draft_of_tip(tip, cluster_view.cluster).obstacle


def test_forecast_names_overloaded_nodes_or_else_the_closest() -> None:
    cluster = Cluster(replace(small_record(nodes=5), load_watch=MANUAL))
    seen = figures(0.5, 0.91, 0.6, 0.7, 0.89)
    words = "These limits are exceeded over the last 5 min by NODE2 (processors: 91 %), NODE5 (processors: 89 %)."
    assert settings_forecast(cluster, seen, MANUAL) == (words, Rating.WARNING)
    low = replace(MANUAL, processors_limit=0.4)
    assert settings_forecast(cluster, seen, low)[0].endswith("NODE4 (processors: 70 %) and 2 more.")
    high = replace(MANUAL, processors_limit=0.95)
    nearest = "Highest load: NODE2 (processors: 91 %), limit 95 %."
    assert settings_forecast(cluster, figures(0.5, 0.91, 0.6, 0.7, 0.8, counted=0), high) == (
        f"No node exceeds these limits at the moment. {nearest}",
        None,
    )


def test_badge_counts_pending_tips_and_hides_at_zero(
    qtbot: QtBot, cluster_view: ClusterView, session: WatchedSession
) -> None:
    badge = TipsBadge(cluster_view)
    qtbot.addWidget(badge)
    _tell(session, cluster_view, a_tip(1, node=0), replace(a_tip(2, node=1), state=TipState.DISMISSED))
    cluster_view.flush()
    assert (badge.text(), badge.isHidden(), badge.accessibleName()) == (
        "1 recommendation",
        False,
        "Balance: 1 recommendation",
    )
    assert "NODE1 has used 95% of its processors" in badge.toolTip()
    _tell(session, cluster_view)
    cluster_view.flush()
    assert badge.isHidden()


def test_a_node_that_is_emptied_to_save_power_says_so(cluster_view: ClusterView, session: WatchedSession) -> None:
    node = NodeId(3)
    cluster_view.cluster.put(PowerCourse(PowerStep.EMPTYING, node, "nobody needs it"))
    assert look_of(cluster_view.cluster, node_ref(node)).state == "Draining, then power optimization turns it off"
    rows = dict(power_rows(cluster_view.cluster, 0))
    assert rows["Status"] == "Draining NODE4 before turning it off"
    cluster_view.cluster.put(PowerCourse(woken=(node,)))
    assert dict(power_rows(cluster_view.cluster, 0))["Status"] == "Turning on NODE4"
    cluster_view.cluster.put(PowerCourse(saved_ns=3600 * 10**9))
    hours = PowerSaving(is_on=True, from_hour=22.0, until_hour=6.5, node_watts=100.0)
    cluster_view.cluster.put(LoadWatch(WatchMode.AUTOMATIC, power=hours))
    rows = dict(power_rows(cluster_view.cluster, 12 * 3600 * 10**9))
    assert rows["Status"] == "Waiting for the scheduled hours (22:00-06:30)"
    assert rows["Energy saved"] == "about 0.10 kWh (nodes off for 1 h)"
    assert session.questions == 0
