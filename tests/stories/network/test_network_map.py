"""The network map shows a migration on its link, and lets the user fail and restore links."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QPointF, Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.gui.features.network.map_layout import MARGIN, PORT_LABEL_WIDTH, lay_out
from hvgui.gui.features.network.map_tab import NetworkMap, NetworkMapTab
from hvgui.gui.model.link_traffic import load_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.tables.network_columns import NETWORK_TABLE
from hvgui.lab.importing.samples import load_sample
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.clusters.small_cluster import MIGRATION, small_record, small_vm
from tests.harness.engine.engine_world import lab_record
from tests.harness.window.failure_dialog import simulate_failure
from tests.harness.window.user_actions import label_text, reveal, trigger

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _map(app: Application) -> NetworkMap:
    """Open Networks and its map."""
    panes = app.window.panes
    assert panes is not None
    reveal(panes, Ref(Kind.NETWORKS))
    tab = panes.details.findChild(NetworkMapTab)
    assert tab is not None
    panes.details.tabs.setCurrentWidget(tab)
    return tab.map


def _click(qtbot: QtBot, view: NetworkMap, place: QPointF) -> None:
    qtbot.mouseClick(view, Qt.MouseButton.LeftButton, pos=place.toPoint())


def test_a_link_is_cut_and_restored_on_the_map(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record())
    view = _map(app)
    line = view.places.lines[(NodeId(1), MIGRATION)]
    _click(qtbot, view, QPointF(line.x1() + 3, (line.y1() + line.y2()) / 2))
    assert view.current == link_ref(1, MIGRATION)
    assert app.window.context.refs == (link_ref(1, MIGRATION),)
    actions = app.window.registry.actions
    simulate_failure(app)
    qtbot.waitUntil(lambda: "The link is down" in view.text_of(view.current))
    assert "1 of them down" in _description_without_choice(view)
    trigger(actions["failure.restore"])
    qtbot.waitUntil(lambda: "The link is down" not in view.text_of(view.current))


def test_links_of_a_node_without_power_are_down_on_the_map_and_in_the_list(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(nodes=3))
    view = _map(app)
    assert app.bridge is not None
    assert app.window.panes is not None
    app.bridge.submit(CrashNode(NodeId(1)))
    qtbot.waitUntil(lambda: "The link is down because NODE2 is." in view.text_of(link_ref(1, MIGRATION)))
    cluster_view = app.window.panes.cluster_view
    cluster = cluster_view.cluster
    assert f"{len(cluster.networks)} of them down" in view.summary()
    assert not look_of(cluster, link_ref(1, MIGRATION)).has_usual_state
    assert NETWORK_TABLE.column("links").written(cluster_view, cluster.networks[MIGRATION]) == "2 up, 1 down"


def test_only_an_idle_link_shows_no_load() -> None:
    assert [load_text(share) for share in (-1, 0, 0.002, 0.04)] == ["–", "0 %", "<1 %", "4 %"]


def _description_without_choice(view: NetworkMap) -> str:
    chosen = view.current
    view.choose(None)
    words = view.accessibleDescription()
    view.choose(chosen)
    return words


def test_a_migration_is_seen_on_its_link(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record())
    view = _map(app)
    assert app.bridge is not None
    app.bridge.submit(LiveMigrate(vm=VmId(0), to=NodeId(1)))
    trigger(app.window.registry.actions["time.play"])
    key = (NodeId(0), MIGRATION)
    links = app.bridge.cluster.links
    qtbot.waitUntil(lambda: key in view.traffic and view.traffic[key].share_of(links[key]) > 0.9)
    assert "of its capacity" in view.text_of(link_ref(*key))
    assert view.traffic[(NodeId(0), NetworkId(0))].share_of(links[(NodeId(0), NetworkId(0))]) < 0.1


def test_arrow_keys_move_over_nodes_and_links_and_enter_opens(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(nodes=3))
    view = _map(app)
    view.setFocus()
    seen = []
    for key in (Qt.Key.Key_Right, Qt.Key.Key_Right, Qt.Key.Key_Down, Qt.Key.Key_Down, Qt.Key.Key_Left):
        qtbot.keyClick(view, key)
        seen.append(view.current)
    assert seen == [node_ref(0), node_ref(1), link_ref(1, 0), link_ref(1, 1), link_ref(0, 1)]
    qtbot.keyClick(view, Qt.Key.Key_Return)
    panes = app.window.panes
    assert panes is not None
    qtbot.waitUntil(lambda: panes.details.ref == link_ref(0, 1))
    for network in (Ref(Kind.NETWORK, MIGRATION), Ref(Kind.NETWORK, 0)):
        panes.show_tab(network, "map")
        assert view.current == network, "the map follows the tree"


@pytest.mark.parametrize("nodes", [2, 64])
def test_every_link_can_be_pointed_at(qtbot: QtBot, furnished: Furnish, nodes: int) -> None:
    app = furnished(lab_record(replace(small_vm()), nodes=nodes))
    view = _map(app)
    for key, line in view.places.lines.items():
        middle = QPointF(line.x1(), line.y2() - 4)
        assert view.item_at(middle) == link_ref(*key)
    for node, box in view.places.nodes.items():
        assert view.item_at(box.center()) == node_ref(node)
    for network, rail in view.places.rails.items():
        assert view.item_at(QPointF(40.0, rail.center().y())) == Ref(Kind.NETWORK, network)
    assert view.height() >= view.places.height - 1


@pytest.mark.parametrize("height", [400, 480, 600])
def test_map_reaches_down_to_its_margin(height: int) -> None:
    places = lay_out(Cluster(small_record()), 1000.0, height)
    parts = [*places.rails.values(), *(machine.box for machine in places.machines.values())]
    assert height - 2 * MARGIN < max(part.bottom() for part in parts) <= height - MARGIN


def test_line_below_the_map_does_not_repeat_the_label_of_a_network(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record())
    view = _map(app)
    hint = label_text(app.window, "map words")
    view.choose(link_ref(1, MIGRATION))
    assert label_text(app.window, "map words").startswith("NODE2 to ")
    view.choose(Ref(Kind.NETWORK, MIGRATION))
    assert label_text(app.window, "map words") == hint


def test_wires_of_other_computers_end_on_a_rail_and_spare_the_labels_of_ports() -> None:
    cluster = Cluster(load_sample("article-lab").record)
    for width in range(800, 1700, 50):
        places = lay_out(cluster, width)
        assert places.machines
        for machine in places.machines.values():
            plug = machine.line.p1()
            assert any(rail.contains(plug) for rail in places.rails.values())
            assert not any(link.x1() <= plug.x() < link.x1() + PORT_LABEL_WIDTH for link in places.lines.values())
