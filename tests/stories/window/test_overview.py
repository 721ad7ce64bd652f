"""The overview of a running lab: its tiles and outlines agree with the engine through a drag, a drain, a failure and
the past."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt, QTimer
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import Clients
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.details.state_line import state_line
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.overview.large_graph import TotalPanel
from hvgui.gui.features.overview.small_graphs import Total
from hvgui.gui.features.overview.status_items import assess
from hvgui.gui.features.overview.tab import OverviewTab
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model import health
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.lab.running.engine_loop import EngineLoop
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.engine.site_labs import NORTH, stored, two_sites
from tests.harness.window.card_actions import drag_over, drop_on, outlines_of, point_of, tiles_of
from tests.harness.window.user_actions import cluster_of, reveal, run_command, send_job, visible_widget

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


class Story:
    """Four nodes in two sites. NODE1 has three VMs of 8 GB with 10 clients each, and NODE4 is nearly full."""

    def __init__(self, qtbot: QtBot, furnished: Furnish) -> None:
        sizes = ((0, 8), (0, 8), (0, 8), (1, 12), (2, 4), (3, 28))
        vms = (stored(number, owner, gigabytes=size) for number, (owner, size) in enumerate(sizes))
        self.qtbot = qtbot
        self.app = furnished(two_sites(*(replace(vm, clients=Clients(connections=10)) for vm in vms)))
        self.app.window.resize(1280, 900)
        self.tab = visible_widget(self.app, OverviewTab)
        self.cards = self.tab.cards
        assert self.app.session is not None
        self.session: Session = self.app.session
        self.until(self.agrees)

    def until(self, come: Callable[[], object]) -> None:
        self.qtbot.waitUntil(lambda: bool(come()))

    def run_until(self, come: Callable[[], object], speed: float = 200.0) -> None:
        self.session.set_speed(speed)
        self.session.play()
        self.until(come)
        self.session.pause()
        self.until(lambda: self.app.bridge is not None and not self.app.bridge.pace.playing and self.agrees())

    def owners(self) -> dict[int, int]:
        return {vm.id: vm.owner for vm in cluster_of(self.app).vms.values()}

    def agrees(self) -> bool:
        return tiles_of(self.cards) == self.owners()

    def status_items(self) -> list[str]:
        return [item.text for item in assess(cluster_of(self.app), self.app.bridge.latest)]


@pytest.fixture
def story(qtbot: QtBot, furnished: Furnish) -> Story:
    return Story(qtbot, furnished)


def test_a_dragged_tile_migrates_its_vm_and_moves_its_storage(story: Story) -> None:
    cards, vm = story.cards, (VmId(0),)
    assert [group.title for group in cards.placed.picture.groups] == ["Site North", "Site South"]
    assert not drag_over(cards, vm, node_ref(3))
    full = cards.placed.cards[3].card.offer
    assert full is not None
    assert (full.tone, full.headline) == (Rating.BAD, "Can't host VM00")
    assert "2 GB" in full.detail
    assert outlines_of(cards) == {}
    assert drag_over(cards, vm, node_ref(2))
    assert outlines_of(cards) == {0: 2}
    story.until(lambda: "blackout" in cards.drops.offers[node_ref(2)].detail)
    drop_on(cards, vm, node_ref(2))
    story.until(lambda: cards.routes)
    assert (outlines_of(cards), story.agrees()) == ({0: 2}, True)
    assert story.app.bridge.pace.playing, "A dragged VM starts the clock."
    story.session.pause()
    story.until(lambda: cards.routes[0].migration.label.endswith(". The clock is paused"))
    assert all(card.offer is None for card in cards.placed.picture.cards)
    story.run_until(lambda: cards.routes and cards.routes[0].migration.copied_share > 0, speed=10.0)
    assert cards.routes[0].migration.label.startswith("Pass ")
    # Not earlier: the first task opens the task pane, which makes the cards lower.
    outline = cards.placed.cards[2].rect_of(0)
    story.run_until(lambda: not cluster_of(story.app).tasks)
    story.until(lambda: not cards.routes and not cards._timer.isActive())
    assert (story.owners()[0], outlines_of(cards)) == (2, {})
    assert cards.placed.rect_of(vm_ref(0)) == outline
    assert story.tab.graphs.totals.series(Total.MIGRATION, 0.0)[1].max() > 1e6
    north = Ref(Kind.VOLUME, NORTH)
    assert drag_over(cards, vm, north)
    drop_on(cards, vm, north)
    send_job(story.qtbot, story.app)
    story.run_until(lambda: cluster_of(story.app).vms[VmId(0)].disks[0].volume == NORTH, speed=2000.0)
    story.qtbot.mouseClick(cards, Qt.MouseButton.LeftButton, pos=point_of(cards, north))
    assert {tile.vm for card in cards.placed.picture.cards for tile in card.tiles if not tile.is_dimmed} == {0}
    story.tab.graphs.graphs[0].click()
    drawing = visible_widget(story.app, TotalPanel).chart.drawing
    assert drawing is not None
    assert len(drawing.lines[0][0])


def test_the_vms_of_a_draining_node_land_on_their_outlines(story: Story) -> None:
    story.session.submit(DrainNode(NodeId(0)))
    story.until(lambda: story.cards.lab.landings.keys() == {0, 1, 2})
    foretold = outlines_of(story.cards)
    assert foretold == story.cards.lab.landings
    assert "NODE1 is draining: 3 VMs left" in story.status_items()
    route = story.cards.routes[0]
    assert route.target is not None
    story.qtbot.mouseClick(story.cards, Qt.MouseButton.LeftButton, pos=route.target.center().toPoint())
    story.until(lambda: any(dialog.isVisible() for dialog in story.app.window.findChildren(JobDialog)))
    dialog = story.app.window.findChild(JobDialog)
    assert cluster_of(story.app).vms[route.migration.vm].name in dialog.windowTitle()
    dialog.close()
    story.run_until(lambda: 0 not in story.owners().values() and not cluster_of(story.app).tasks)
    story.until(lambda: not outlines_of(story.cards))
    assert {vm: story.owners()[vm] for vm in foretold} == foretold
    assert story.cards.placed.cards[0].card.state == "Drained"


def test_a_failover_lands_on_its_outlines_and_the_timeline_replays_it(story: Story) -> None:
    cards, graphs, before, bridge = story.cards, story.tab.graphs, story.owners(), story.app.bridge
    assert bridge is not None
    story.run_until(lambda: bridge.time_ns > 3e9, speed=20.0)
    story.session.submit(CrashNode(NodeId(0)))
    story.run_until(lambda: cluster_of(story.app).nodes[NodeId(0)].isolated_since_ns is not None, speed=10.0)
    story.until(lambda: len(outlines_of(cards)) == 3 and graphs.graphs[2].total is Total.CLIENTS)
    foretold, isolated_ns, card = outlines_of(cards), bridge.time_ns, cards.placed.cards[0].card
    assert card.state.startswith("Isolated, ")
    assert (card.footer, {tile.tone for tile in card.tiles}) == ("3 VMs unavailable", {Rating.WARNING})
    assert graphs.graphs[2].figure == "30"
    assert story.app.window.panes is not None
    assert state_line(story.app.window.panes.cluster_view, Ref(Kind.CLUSTER)).state == "NODE1 is isolated."
    assert "3 VMs are unavailable" in story.status_items()
    story.run_until(lambda: all(vm.is_running for vm in cluster_of(story.app).vms.values()))
    after = story.owners()
    story.until(lambda: not outlines_of(cards) and graphs.totals.clients_cut_off == 0)
    assert {vm: after[vm] for vm in foretold} == foretold
    assert sum(tile.size_bytes for card in cards.placed.picture.cards for tile in card.tiles) == 68 * GIB

    past = story.app.window.context.past
    assert past is not None
    past.look_at(isolated_ns)
    story.until(lambda: past.is_looking and outlines_of(cards) == foretold)
    assert tiles_of(cards) == story.owners() == before
    assert graphs.graphs[2].figure == "30"
    assert graphs.totals.series(Total.CPU, 0.0)[0][-1] <= isolated_ns / 1e9
    assert not drag_over(cards, (VmId(4),), node_ref(1))
    assert cards.drops.offers[node_ref(1)].headline == "The past can't be changed"
    drop_on(cards, (VmId(4),), node_ref(1))
    run_command(story.app, "time.present")
    story.until(lambda: tiles_of(cards) == after and not outlines_of(cards))
    assert graphs.totals.series(Total.STORAGE, 0.0)[0][-1] > isolated_ns / 1e9


def test_dragged_tile_opens_its_migration_while_it_moves(story: Story) -> None:
    cards, vm = story.cards, (VmId(0),)
    assert drag_over(cards, vm, node_ref(2))
    drop_on(cards, vm, node_ref(2))
    story.run_until(lambda: cards.routes and cards.routes[0].migration.copied_share > 0, speed=10.0)
    story.qtbot.mouseDClick(cards, Qt.MouseButton.LeftButton, pos=point_of(cards, vm_ref(0)))
    dialog = visible_widget(story.app, MigrateDialog)
    story.until(lambda: " left" in dialog.answer.text)
    assert dialog.graphs.passes.bars[0].sent > 0
    cards.opened.emit(Ref(Kind.TASK, cards.routes[0].migration.task))  # as a click on its arrow does
    assert visible_widget(story.app, MigrateDialog) is dialog


def test_tiles_keep_their_places_through_a_node_and_the_past(story: Story) -> None:
    cards, bridge, panes, past = story.cards, story.app.bridge, story.app.window.panes, story.app.window.context.past
    assert bridge is not None
    assert panes is not None
    assert past is not None

    def order() -> dict[int, object]:
        return {node: card.rows for node, card in cards.placed.cards.items()}

    story.run_until(lambda: bridge.time_ns > 3e9, speed=20.0)
    first, first_ns = order(), bridge.time_ns - 1
    # They arrive in an order that a fresh layout wouldn't use.
    for vm in (2, 0, 4):
        story.session.submit(LiveMigrate(VmId(vm), NodeId(1 + (vm == 2))))
        story.run_until(lambda vm=vm: story.owners()[vm] == 1 + (vm == 2) and not cluster_of(story.app).tasks)  # type: ignore[misc]
    story.session.submit(LiveMigrate(VmId(0), NodeId(0)))
    story.run_until(lambda: story.owners()[0] == 0 and not cluster_of(story.app).tasks)
    last = order()
    assert last[0] != first[0]
    past.look_at(first_ns)
    story.until(lambda: past.is_looking and story.owners()[2] == 0 and story.agrees())
    assert order() == first
    run_command(story.app, "time.present")
    story.until(lambda: story.owners()[2] == 2 and story.agrees())
    assert order() == last
    reveal(panes, node_ref(1))
    story.until(lambda: len(cards.placed.cards) == 1)
    reveal(panes, Ref(Kind.CLUSTER))
    story.until(story.agrees)
    assert order() == last


def test_a_paused_lab_wakes_no_timer_and_no_thread(story: Story, monkeypatch: pytest.MonkeyPatch) -> None:
    turns: list[float | None] = []
    turn = EngineLoop.turn

    def counted(loop: EngineLoop) -> float | None:
        turns.append(turn(loop))
        return turns[-1]

    def awake() -> list[str]:
        timers = (*story.app.findChildren(QTimer), *story.app.window.findChildren(QTimer))
        return [one.objectName() for one in timers if one.isActive()]

    def sleeps() -> None:
        assert (awake(), story.app.bridge._followed, turns[-1]) == ([], [], None)

    monkeypatch.setattr(EngineLoop, "turn", counted)
    # Health looks once more after the clock has stopped. That wait must not depend on the computer's speed.
    monkeypatch.setattr(health, "_AFTER_TIME_MS", 1_000)
    monkeypatch.setattr(health, "_PAUSE_FACTOR", 0)
    story.session.submit(DrainNode(NodeId(0)))
    story.run_until(lambda: story.cards.routes and story.cards.routes[0].migration.copied_share > 0, speed=10.0)
    story.qtbot.waitUntil(sleeps)
    before = len(turns)
    for _ in range(100):
        QApplication.processEvents()
    assert len(turns) == before
    story.run_until(lambda: not cluster_of(story.app).tasks)


def test_leaving_the_overview_does_not_lay_out_its_cards_again(story: Story) -> None:
    """With thousands of tiles, that would hold up the click."""
    placed = story.cards.placed
    story.app.window.panes.reveal(Ref(Kind.SERVICES))
    assert not story.cards.isVisible()
    assert story.cards.placed is placed
