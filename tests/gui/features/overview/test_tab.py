"""The overview tab, its verdicts, and the hints on nodes while a VM is dragged. No engine runs."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtGui import QContextMenuEvent
from PySide6.QtWidgets import QApplication, QMenu
from pytestqt.qtbot import QtBot

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.gui.cards.card_style import FIRST_CATEGORY, NO_SHADE
from hvgui.gui.cards.shading import TileColoring, shades_of
from hvgui.gui.features.overview.drops import plan_drop
from hvgui.gui.features.overview.status_items import assess, with_findings
from hvgui.gui.features.overview.tab import OverviewTab
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.lab.health.check import check_health, first_look
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.card_actions import point_of, tiles_of
from tests.harness.window.scripted_session import live_task, sample


@pytest.fixture
def tab(window: MainWindow) -> OverviewTab:
    assert window.panes is not None
    window.resize(1280, 900)
    QApplication.processEvents()
    return window.panes.details.overview


def _cluster(*vms: VirtualMachine, nodes: int = 3) -> Cluster:
    return Cluster(small_record(vms, nodes))


@pytest.mark.slow
def test_a_lab_opens_on_the_overview_and_a_node_on_its_own_card(window: MainWindow, tab: OverviewTab) -> None:
    assert window.panes is not None
    tabs, cluster = window.panes.details.tabs, window.context.cluster
    assert (tabs.currentWidget(), tabs.currentIndex(), tabs.tabText(tabs.count() - 1)) == (tab, 0, "Properties")
    assert tiles_of(tab.cards) == {vm.id: vm.owner for vm in cluster.vms.values()}
    resting = {tile.vm for card in tab.cards.placed.picture.cards for tile in card.resting}
    assert resting == {vm.id for vm in cluster.vms.values() if not vm.state.holds_memory} != set()
    window.panes.reveal(node_ref(1))
    assert tabs.currentWidget() is tab
    assert tiles_of(tab.cards) == dict.fromkeys(cluster.vms_on(NodeId(1)), 1)


@pytest.mark.slow
@pytest.mark.parametrize("ref", [vm_ref(0), node_ref(1), Ref(Kind.VOLUME, 0)], ids=lambda ref: ref.kind.name)
def test_right_click_opens_the_menu_of_the_clicked_object(window: MainWindow, tab: OverviewTab, ref: Ref) -> None:
    point = point_of(tab.cards, ref)
    event = QContextMenuEvent(QContextMenuEvent.Reason.Mouse, point, tab.cards.mapToGlobal(point))
    QApplication.sendEvent(tab.cards, event)
    menu = QApplication.activePopupWidget()
    assert isinstance(menu, QMenu)
    menu.close()
    assert window.context.refs == (ref,)
    assert window.registry.actions["vm.live-migrate-ask"].isEnabled() is (ref.kind is Kind.VM)


@pytest.mark.slow
def test_the_filter_of_the_tree_dims_other_tiles(window: MainWindow, tab: OverviewTab) -> None:
    assert window.panes is not None
    window.panes.inventory.line.setText("sql")
    QApplication.processEvents()
    lit = {tile.name for card in tab.cards.placed.picture.cards for tile in card.tiles if not tile.is_dimmed}
    assert lit == {"SQL01", "SQL02"}


@pytest.mark.slow
def test_a_status_item_gives_its_reason_and_leads_to_its_tab(
    qtbot: QtBot, window: MainWindow, tab: OverviewTab
) -> None:
    assert window.panes is not None
    item_row = window.panes.page.status_line.item_row
    window.panes.cluster_view.health.stop()  # Its findings would come first in the line.
    cluster = window.context.cluster
    cluster.put(replace(cluster.nodes[NodeId(1)], state=NodeState.DOWN))  # Sound votes get no item.
    item_row.renew(is_stale=True)
    qtbot.waitUntil(lambda: window.context.required_bridge.tick() or not item_row.is_stale, timeout=20_000)
    (votes,) = (button for button in item_row.buttons if "votes" in button.accessibleName())
    item_row.renew(is_stale=True)
    assert votes.accessibleName() == "2 of 3 votes, none to spare (out of date)"
    qtbot.mouseClick(votes, Qt.MouseButton.LeftButton)
    menu = QApplication.activePopupWidget()
    assert isinstance(menu, QMenu)
    menu.actions()[-1].trigger()
    menu.close()
    assert window.panes.details.health.page.votes.isVisible()


def test_capacity_is_affirmed_only_if_other_nodes_can_host_all_vms_of_any_node() -> None:
    def capacity(cluster: Cluster) -> tuple[str, str]:
        return next((one.tone, one.text) for one in assess(cluster, None) if one.tab == "what if")

    fits = _cluster(small_vm(0, 0, gigabytes=20), small_vm(1, 1, gigabytes=8), small_vm(2, 2, gigabytes=12))
    assert capacity(fits) == (Rating.GOOD, "Any one node can fail")
    # The others have 36 GB free, but not in one piece.
    split = _cluster(small_vm(0, 0, gigabytes=20), small_vm(1, 1, gigabytes=12), small_vm(2, 2, gigabytes=12))
    assert capacity(split) == (Rating.BAD, "VM00 stays offline if NODE1 fails")
    migrating = fits.fork()
    migrating.put(replace(live_task(), reserved_bytes=20 * GIB))
    assert "NODE1" not in assess(migrating, None)[0].why
    fits.put(replace(fits.nodes[NodeId(0)], state=NodeState.DOWN))
    assert capacity(fits) == (Rating.BAD, "Can't sustain a node failure"), (
        "wherever its VM ends up, the next failure costs quorum"
    )
    assert capacity(_cluster(small_vm(), nodes=1))[0] is Rating.BAD


def test_current_health_check_settles_what_only_a_simulation_can_tell(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = _cluster(small_vm(0, 0, gigabytes=20), small_vm(1, 1, gigabytes=12), small_vm(2, 2, gigabytes=12))
    report = check_health(new_world(cluster.record()))
    monkeypatch.setattr("hvgui.requests.failover_rules.n_minus_1.MAX_PLACED", 0)
    lines = (with_findings(assess(cluster, None), report, is_current=is_current) for is_current in (False, True))
    titles = ("The effect of a node failure is unknown", report.node_failure.title)
    assert [one.tone for line in lines for one in line if one.text.endswith(titles)] == [Rating.UNKNOWN, Rating.BAD]


@pytest.mark.slow
def test_line_says_that_a_finding_is_gone_only_in_the_lab() -> None:
    lab = Lab.load("inherited-cluster")
    lab.fix("local-iso:payroll")
    first = with_findings((), first_look(lab.world.cluster))[0]
    assert (first.tone, first.text, first.tab) == (Rating.BAD, "2 findings only in the real cluster", "health")


def test_the_most_serious_status_item_comes_first_and_good_news_last() -> None:
    cluster = _cluster(small_vm(0, 0), small_vm(1, 1, VmState.PAUSED_CRITICAL))
    volume = cluster.volumes[VolumeId(0)]
    cluster.put(replace(volume, used_bytes=volume.size_bytes * 88 // 100))
    busy = sample(0)
    busy.node_cpu_share[2] = 0.95
    texts = [one.text for one in assess(cluster, busy)[:-1]]
    assert texts == ["1 VM is unavailable", "NODE3 is overloaded", f"{volume.name} is 88 % full"]
    last = assess(cluster, busy)[-1]
    assert (last.tone, last.aspect) == (Rating.GOOD, Aspect.N_MINUS_1), "Votes that are green aren't shown."


def test_a_node_promises_only_the_vms_that_fit_together() -> None:
    cluster = _cluster(*(small_vm(vm, vm % 2, gigabytes=12) for vm in range(3)), small_vm(3, 0, VmState.OFF))
    plan = plan_drop(cluster, tuple(cluster.vms), node_ref(2))
    there = NodeId(2)
    assert plan.requests == (
        LiveMigrate(VmId(0), there, queue=True),
        LiveMigrate(VmId(1), there, queue=True),
        MoveVm(VmId(3), there),
    )
    assert plan.offer is not None
    assert (plan.offer.tone, plan.offer.headline) == (Rating.WARNING, "Can host 3 of 4 VMs")
    assert plan.offer.detail == "VM02 is left out. VM02 needs 12 GB, and the others leave 6 GB."
    assert plan_drop(cluster, (VmId(0),), node_ref(0)).offer is None


def test_shades_follow_the_choice_and_unknown_values_have_none() -> None:
    cluster = _cluster(replace(small_vm(0), tags=("sql",)), small_vm(1))
    measured = sample(0, vms=1)
    measured.vm_cpu_share[0] = 1.0
    assert list(shades_of(TileColoring.CPU, cluster, measured)[0]) == [4, NO_SHADE]
    assert list(shades_of(TileColoring.PRESSURE, cluster, measured)[0]) == [3, NO_SHADE]
    shades, key = shades_of(TileColoring.TAG, cluster, None)
    assert (list(shades), key) == ([FIRST_CATEGORY, NO_SHADE], ((FIRST_CATEGORY, "sql"), (NO_SHADE, "None")))
