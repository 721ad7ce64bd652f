"""Recommendations as text and cards, and loads as bars. Only changes are repainted."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtCore import QEvent, QObject, QPointF, Qt
from PySide6.QtWidgets import QApplication, QWidget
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
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.results.metrics import BalancingMetrics, MigrationProgress
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.gui.features.balancing.node_loads import LoadBars, heading_text, load_rows
from hvgui.gui.features.balancing.properties import power_rows
from hvgui.gui.features.balancing.tip_card import CardContents, TipCard, card_contents
from hvgui.gui.features.balancing.tips_badge import TipsBadge
from hvgui.gui.features.balancing.tips_tab import TipsTab
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.balancing import (
    automatic_text,
    hour_text,
    node_text,
    patience_text,
    short_node_text,
    span_text,
)
from hvgui.gui.model.objects import Ref, node_ref
from hvgui.gui.settings.cluster_pages.balancing_page import settings_forecast
from hvgui.gui.style.theme import Theme
from small_cluster import small_record, small_vm
from stand_in import StandInSession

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


class WatchedSession(StandInSession):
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


@pytest.fixture
def tab(qtbot: QtBot, cluster_view: ClusterView) -> TipsTab:
    made = TipsTab(cluster_view)
    qtbot.addWidget(made)
    made.resize(700, 600)
    return made


def _tell(session: WatchedSession, cluster_view: ClusterView, *tips: Tip) -> None:
    session.put(Tips(tips))
    cluster_view.bridge.tick()


def test_spans_hours_and_settings_as_text() -> None:
    assert [span_text(seconds) for seconds in (0, 45, 60, 90, 300, 5400, 86_400)] == [
        *("0 s", "45 s", "1 min", "1 min 30 s", "5 min", "1 h 30 min", "24 h")
    ]
    assert [hour_text(hour) for hour in (0.0, 6.5, 22.0, 24.0)] == ["00:00", "06:30", "22:00", "00:00"]
    quiet = replace(MANUAL, mode=WatchMode.AUTOMATIC, quiet_from_hour=22.0, quiet_until_hour=6.0)
    off, automatic, manual = (
        automatic_text(Cluster(replace(small_record(), load_watch=watch)))
        for watch in (LoadWatch(), quiet, replace(quiet, mode=WatchMode.MANUAL))
    )
    assert off == "Automatic balancing is off."
    assert automatic.endswith("moves VMs between 22:00 and 06:00: average over 5 min, aggressiveness 3 (balanced).")
    assert "between" not in manual, "by hand they count for nothing"
    assert patience_text(replace(MANUAL, window_seconds=60, aggressiveness=5)).startswith(
        "Creates a recommendation when the average load has exceeded its limit for 2 s. A VM is only moved"
        " to a node that stays 5 % below"
    )


def test_card_shows_the_current_window_and_the_move_forecast(cluster_view: ClusterView) -> None:
    contents = card_contents(cluster_view, a_tip(), figures(*[0.88] * MANY), "")
    assert contents.title == "NODE1: processors from 88 % to 70 %"
    assert contents.tone == "bad"
    assert contents.evidence.samples == (0.88,) * 30
    assert contents.evidence.ease == pytest.approx(0.75)
    assert contents.move == "Live migrate VM00 from NODE1 to NODE2"
    assert contents.costs == "Will take about 12 s, with a blackout of 150 ms"
    assert [(one.node, one.before, one.after) for one in contents.changes] == [
        ("NODE1", pytest.approx(0.88), 0.7),
        ("NODE2", 0.2, 0.45),
    ]
    between = card_contents(cluster_view, a_tip(), figures(*[0.8] * MANY), "")
    assert between.tone == "warning", "below the limit, but not so far below that the tip goes"


def test_card_keeps_its_evidence_while_the_window_restarts(cluster_view: ClusterView) -> None:
    contents = card_contents(cluster_view, a_tip(), figures(*[0.1] * MANY, counted=4), "")
    assert contents.evidence.samples == a_tip().evidence
    assert contents.title == "NODE1: processors from 95 % to 70 %"


def _state_of(cluster_view: ClusterView, session: WatchedSession, tip: Tip, watch: LoadWatch) -> CardContents:
    session.put(watch, Tips((tip,)))
    cluster_view.bridge.tick()
    return card_contents(cluster_view, tip, None, "")


def test_tip_outcome_is_shown(cluster_view: ClusterView, session: WatchedSession) -> None:
    automatic = replace(MANUAL, mode=WatchMode.AUTOMATIC)
    quiet = replace(automatic, quiet_from_hour=22.0, quiet_until_hour=6.5)
    later = replace(quiet, quiet_from_hour=1.25)
    assert _state_of(cluster_view, session, a_tip(), MANUAL).state == "Open"
    assert _state_of(cluster_view, session, a_tip(), automatic).state.startswith("Will be implemented")
    assert _state_of(cluster_view, session, a_tip(), quiet).state.startswith("Will be implemented"), "it is midnight"
    assert (
        _state_of(cluster_view, session, a_tip(), later).state
        == "Waiting for the migration hours, which begin at 01:15"
    )
    dismissed = _state_of(cluster_view, session, replace(a_tip(), state=TipState.DISMISSED), MANUAL)
    assert dismissed.state == "Dismissed until the average load falls below 75 %"
    assert dismissed.why_not_implement.startswith("This recommendation was dismissed.")
    nobody = _state_of(cluster_view, session, a_tip(vm=None, target=None), automatic)
    assert nobody.state == "Open"
    assert nobody.move.startswith("Moving a single VM wouldn't solve this.")
    assert (nobody.changes, nobody.costs) == ((), "")
    assert "Add a node, shut down virtual machines on this node, or raise the limit." in nobody.why_not_implement
    assert nobody.why_not_dismiss == ""


def test_tip_in_progress_shows_migration_progress(
    cluster_view: ClusterView, session: WatchedSession, monkeypatch
) -> None:
    task = Task(
        TaskId(7), TaskKind.LIVE_MIGRATION, VmId(0), NodeId(0), NodeId(1), TaskState.RUNNING, Phase.COPYING, 0, 0
    )
    tip = replace(a_tip(), state=TipState.UNDER_WAY, task=task.id)
    session.put(task, Tips((tip,)))
    cluster_view.bridge.tick()
    cluster_view.progress[task.id] = MigrationProgress(task.id, 0, Phase.COPYING, 1, 25, 75, 25, 1e6, 1e8, 3.0, 5.0)
    # The time left is that of the one forecast which all places show.
    monkeypatch.setattr(job_clock_of(cluster_view.bridge), "end_ns", lambda _: cluster_view.time_ns + 4_000_000_000)
    contents = card_contents(cluster_view, tip, None, "")
    assert contents.state == "In progress: pass 1, 25 %, 4 s remaining"
    assert contents.per_mille == 250
    assert "show-migration" in [what for what, _ in contents.shown]
    assert contents.why_not_dismiss == "The migration is already in progress."


def test_node_with_a_tip_is_marked_unless_it_has_a_worse_problem(cluster_view: ClusterView) -> None:
    cluster = cluster_view.cluster
    assert node_text(cluster, NodeId(0)) == "Up"
    cluster.put(Tips((a_tip(),)))
    assert (short_node_text(cluster, NodeId(0)), node_text(cluster, NodeId(0))) == (
        "Overloaded",
        "Up, overloaded (processors)",
    )
    cluster.put(replace(cluster.nodes[NodeId(0)], state=NodeState.PAUSED))
    assert short_node_text(cluster, NodeId(0)) == "Paused"


def test_nodes_are_refreshed_when_their_tips_change(cluster_view: ClusterView, session: WatchedSession) -> None:
    told: list[Refresh] = []
    cluster_view.refreshed.connect(told.append)
    _tell(session, cluster_view, a_tip(1, node=0), a_tip(2, node=5))
    cluster_view.flush()
    assert told[-1].nodes == {NodeId(0), NodeId(5)}
    _tell(session, cluster_view, a_tip(2, node=5))
    cluster_view.flush()
    assert told[-1].nodes == {NodeId(0)}


class PaintCounter(QObject):
    """Counts paint events."""

    def __init__(self) -> None:
        super().__init__()
        self.painted: list[str] = []

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        if event.type() is QEvent.Type.Paint and isinstance(watched, QWidget):
            holder = watched.parentWidget()
            self.painted.append(holder.objectName() if holder is not None else "")
        return False


@pytest.mark.thorough
def test_only_the_changed_card_of_64_is_repainted(
    qtbot: QtBot, tab: TipsTab, cluster_view: ClusterView, session: WatchedSession
) -> None:
    tips = [a_tip(number + 1, node=number, vm=number, target=(number + 1) % MANY) for number in range(MANY)]
    _tell(session, cluster_view, *tips)
    session.seen = figures(*[0.95] * MANY)
    tab.resize(900, 12_000)
    tab.show()
    assert 0 < len(tab.cards) < MANY, "a few at once, so that the window stays quick"
    qtbot.waitUntil(lambda: len(tab.cards) == MANY)
    cluster_view.bridge.tick()
    QApplication.processEvents()
    counter = PaintCounter()
    for card in tab.cards.values():
        card.graph.installEventFilter(counter)
    session.seen = figures(*[0.9 if node == 7 else 0.95 for node in range(MANY)])
    tab.refresh(Refresh(metrics=True))
    cluster_view.bridge.tick()
    QApplication.processEvents()
    assert set(counter.painted) == {"tip 8"}
    assert tab.cards[8].title.text() == "NODE8: processors from 90 % to 70 %"
    tab.refresh(Refresh(metrics=True))
    cluster_view.bridge.tick()
    counter.painted.clear()
    QApplication.processEvents()
    assert counter.painted == [], "nothing has changed"
    for card in tab.cards.values():
        card.graph.removeEventFilter(counter)


def test_tips_in_progress_come_first_and_dismissed_ones_last(
    qtbot: QtBot, tab: TipsTab, cluster_view: ClusterView, session: WatchedSession
) -> None:
    tips = [a_tip(number, node=number, vm=number) for number in (2, 3, 4)]
    _tell(session, cluster_view, replace(tips[0], state=TipState.DISMISSED), tips[1], tips[2])
    tab.show()

    def shown() -> list[int]:
        cards = [card for card in tab.findChildren(TipCard) if tab._cards.indexOf(card) >= 0]
        return [card.tip for card in sorted(cards, key=tab._cards.indexOf)]

    assert shown() == [3, 4, 2]
    _tell(session, cluster_view, tips[0], tips[1], replace(tips[2], state=TipState.UNDER_WAY, task=TaskId(1)))
    tab.refresh(Refresh(things=True))
    assert shown() == [4, 2, 3]
    _tell(session, cluster_view, tips[1])
    tab.refresh(Refresh(things=True))
    assert shown() == [3]
    qtbot.waitUntil(lambda: tab.widget().findChild(QWidget, "tip 4") is None)


def test_tab_requests_metrics_only_while_visible(
    tab: TipsTab, cluster_view: ClusterView, session: WatchedSession
) -> None:
    cluster_view.flush()
    assert session.questions == 0
    tab.show()
    assert session.questions == 1
    tab.refresh(Refresh(metrics=True))
    assert session.questions == 1, "the answer is still to come"
    cluster_view.bridge.tick()
    assert len(tab.bars.rows) == MANY
    tab.refresh(Refresh(metrics=True))
    assert session.questions == 2


def test_an_empty_tab_says_why(qtbot: QtBot, tab: TipsTab, cluster_view: ClusterView, session: WatchedSession) -> None:
    session.seen = figures(*[0.5] * MANY, counted=12)
    tab.show()
    cluster_view.bridge.tick()
    assert tab.nothing.text() == "There are no recommendations yet. 12 of 30 samples have been collected."
    assert tab.switch.isHidden()
    session.seen = figures(*[0.5] * MANY)
    tab.refresh()
    cluster_view.bridge.tick()
    assert tab.nothing.text() == "There are no recommendations because no node has exceeded a limit for long enough."
    session.put(LoadWatch())
    cluster_view.bridge.tick()
    session.seen = figures(*[0.5] * MANY, counted=0)
    tab.refresh()
    cluster_view.bridge.tick()
    assert tab.heading.text() == "Current load"
    with qtbot.waitSignal(tab.asked) as asked:
        qtbot.mouseClick(tab.switch, Qt.MouseButton.LeftButton)
    assert asked.args == ["switch-on", -1]


def test_worst_node_comes_first_and_small_differences_keep_the_order(cluster_view: ClusterView) -> None:
    cluster = cluster_view.cluster
    loads = [0.2] * MANY
    loads[9], loads[4], loads[30] = 0.9, 0.5, 0.505
    rows = load_rows(cluster, figures(*loads), MANUAL)
    assert [row.name for row in rows[:4]] == ["NODE10", "NODE5", "NODE31", "NODE1"]
    assert rows[0].words == "NODE10: processors 90 %, memory 10 %, disk 10 %, network 10 %"
    cluster.put(replace(cluster.nodes[NodeId(9)], state=NodeState.DOWN))
    filling = load_rows(cluster, figures(*loads, counted=7), MANUAL)
    assert filling[0].name == "NODE5"
    assert filling[0].words.endswith("7 of 30 samples so far")
    assert heading_text(MANUAL, figures(*loads)) == "Average load over 5 min"


def test_bars_support_keyboard_and_screen_readers(qtbot: QtBot, cluster_view: ClusterView) -> None:
    bars = LoadBars()
    qtbot.addWidget(bars)
    bars.resize(700, 2000)
    chosen: list[tuple[Ref, ...]] = []
    bars.chosen.connect(chosen.append)
    bars.show_rows(load_rows(cluster_view.cluster, figures(*[0.1 * (n % 9) for n in range(MANY)]), MANUAL), MANUAL)
    bars.show()
    assert bars.accessibleDescription().startswith("NODE9: processors 80 %")
    for key in (Qt.Key.Key_Down, Qt.Key.Key_Down, Qt.Key.Key_Up):
        qtbot.keyClick(bars, key)
    assert chosen == [(node_ref(8),), (node_ref(17),), (node_ref(8),)]
    with qtbot.waitSignal(bars.opened) as opened:
        qtbot.keyClick(bars, Qt.Key.Key_Return)
    assert opened.args == [node_ref(8)]
    fifth = bars.rows[5].node
    assert bars.item_at(bars.place_of(fifth).center()) == fifth
    assert bars.item_at(QPointF(5.0, 1.0)) is None, "the headings"


def test_forecast_names_overloaded_nodes_or_else_the_closest() -> None:
    cluster = Cluster(replace(small_record(nodes=5), load_watch=MANUAL))
    seen = figures(0.5, 0.91, 0.6, 0.7, 0.89)
    words = "These limits are exceeded over the last 5 min by NODE2 (processors: 91 %), NODE5 (processors: 89 %)."
    assert settings_forecast(cluster, seen, MANUAL) == (words, "warning")
    low = replace(MANUAL, processors_limit=0.4)
    assert settings_forecast(cluster, seen, low)[0].endswith("NODE4 (processors: 70 %) and 2 more.")
    high = replace(MANUAL, processors_limit=0.95)
    nearest = "Highest load: NODE2 (processors: 91 %), limit 95 %."
    assert settings_forecast(cluster, figures(0.5, 0.91, 0.6, 0.7, 0.8, counted=0), high) == (
        f"No node exceeds these limits at the moment. {nearest}",
        "",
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
    assert node_text(cluster_view.cluster, node) == "Draining, then power optimization turns it off"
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
