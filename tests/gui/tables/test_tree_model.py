"""The tree follows the cluster: rows are moved, added and removed, and the selection is kept."""

from pathlib import Path

import msgspec
import pytest
from PySide6.QtCore import QObject, QPersistentModelIndex, Qt
from PySide6.QtTest import QAbstractItemModelTester
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import name_key
from hvgui.gui.cards.lab_picture import PictureMaker
from hvgui.gui.details.idle_status import _of_vms
from hvgui.gui.details.state_line import state_line
from hvgui.gui.features.health.votes_panel import VotesPanel
from hvgui.gui.features.network.map_tab import NetworkMap
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, node_ref, place_ref, ref_of, tree_key, vm_ref
from hvgui.gui.model.tree_text import cell_icon, in_place_of_state, state_text
from hvgui.gui.shell.panes.tree_view import Tree
from hvgui.gui.tables.node_columns import NODE_TABLE
from hvgui.gui.tables.tree_model import TreeModel, refs_as_mime, vms_of_mime
from hvgui.gui.tables.vm_columns import VM_TABLE
from hvgui.requests.nodes.servers import NewServer
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.window.mock_session import MockSession
from tests.harness.window.scripted_session import sample


@pytest.fixture
def model(office_facts: ClusterView) -> TreeModel:
    made = TreeModel(office_facts)
    QAbstractItemModelTester(made, QAbstractItemModelTester.FailureReportingMode.Fatal, made)
    return made


def _below(model: TreeModel, ref: Ref) -> list[str]:
    parent = model.index_of_ref(ref)
    return [str(model.index(row, 0, parent).data()) for row in range(model.rowCount(parent))]


def _catch_up(bridge: Bridge, cluster_view: ClusterView) -> None:
    bridge.tick()
    cluster_view.flush()


def test_the_branches_begin_with_the_nodes_and_end_with_the_vms(model: TreeModel, office_facts: ClusterView) -> None:
    assert _below(model, Ref(Kind.CLUSTER)) == [
        "Nodes",
        "Cluster Shared Volumes",
        "Storage",
        "Networks",
        "Virtual switches",
        "Cluster Events",
        "Virtual machines",
    ]
    assert _below(model, Ref(Kind.SWITCHES)) == ["Client"]
    names = _below(model, Ref(Kind.SERVICES))
    assert len(names) == 25
    assert names == sorted(names, key=name_key)
    owners = [_below(model, node_ref(node)) for node in office_facts.cluster.nodes]
    assert sorted(name for ones in owners for name in ones) == sorted(names)


def test_names_sort_in_natural_order() -> None:
    assert sorted(["NODE10", "node2", "NODE1"], key=name_key) == ["NODE1", "node2", "NODE10"]


@pytest.mark.parametrize("number", [1, 3, 20])
def test_moved_vms_appear_under_their_new_owner_and_stay_selected(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession, number: int
) -> None:
    vms = list(mock_session.cluster.vms.values())[:number]
    keys = [tree_key(vm_ref(vm), on_node=True) for vm in mock_session.cluster.vms]
    chosen = [QPersistentModelIndex(model.index_of(key)) for key in keys]
    names = [index.data() for index in chosen]
    mock_session.put(*(msgspec.structs.replace(vm, owner=NodeId((vm.owner + 1) % 3)) for vm in vms))
    _catch_up(office_bridge, office_facts)
    for vm in vms:
        assert vm.name in _below(model, node_ref((vm.owner + 1) % 3))
        assert vm.name not in _below(model, node_ref(vm.owner))
    assert [index.data() for index in chosen] == names
    for node in mock_session.cluster.nodes:
        below = _below(model, node_ref(node))
        assert below == sorted(below, key=name_key)


def test_new_renamed_and_removed_vms(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    first = mock_session.cluster.vms[VmId(0)]
    mock_session.put(msgspec.structs.replace(first, id=VmId(99), name="AAA"))
    _catch_up(office_bridge, office_facts)
    assert _below(model, Ref(Kind.SERVICES))[0] == "AAA"
    mock_session.put(msgspec.structs.replace(mock_session.cluster.vms[VmId(99)], name="ZZZ"))
    _catch_up(office_bridge, office_facts)
    assert _below(model, Ref(Kind.SERVICES))[-1] == "ZZZ"
    mock_session.remove(VmId(99))
    _catch_up(office_bridge, office_facts)
    assert "ZZZ" not in _below(model, Ref(Kind.SERVICES))
    assert not model.index_of_ref(vm_ref(99)).isValid()


def test_a_vm_that_comes_and_goes_within_one_refresh(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    mock_session.put(msgspec.structs.replace(mock_session.cluster.vms[VmId(0)], id=VmId(99), name="AAA"))
    office_bridge.tick()
    mock_session.remove(VmId(99))
    _catch_up(office_bridge, office_facts)
    assert len(_below(model, Ref(Kind.SERVICES))) == 25


def test_the_filter_looks_at_name_owner_state_and_tags(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    vm = mock_session.cluster.vms[VmId(0)]
    mock_session.put(msgspec.structs.replace(vm, tags=("payroll",)))
    _catch_up(office_bridge, office_facts)
    cluster = office_facts.cluster
    node = cluster.nodes[NodeId(0)]
    expected = {
        vm.name.lower(): {one.name for one in cluster.vms.values() if vm.name.lower() in one.name.lower()},
        "PAYR": {vm.name},
        node.name: {cluster.vms[one].name for one in cluster.vms_on(NodeId(0))},
        "off": {one.name for one in cluster.vms.values() if one.state is VmState.OFF},
    }
    for text, names in expected.items():
        model.set_filter(text)
        assert names <= set(_below(model, Ref(Kind.SERVICES))), text
        if text == "PAYR":
            assert set(_below(model, Ref(Kind.SERVICES))) == names
    model.set_filter("no such thing")
    assert model.vms_shown == 0
    assert _below(model, Ref(Kind.NODES)) == []
    model.set_filter("")
    assert model.vms_shown == 25


def test_a_filter_on_the_state_follows_the_state(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    model.set_filter("paused")
    assert model.vms_shown == 0
    vm = mock_session.cluster.vms[VmId(0)]
    mock_session.put(msgspec.structs.replace(vm, state=VmState.PAUSED))
    _catch_up(office_bridge, office_facts)
    assert _below(model, Ref(Kind.SERVICES)) == [vm.name]


def test_vms_are_dragged_onto_nodes_only(model: TreeModel) -> None:
    dropped: list[tuple[object, object]] = []

    class Ear(QObject):
        def hear(self, vms: object, node: object) -> None:
            dropped.append((vms, node))

    ear = Ear()
    model.vms_dropped.connect(ear.hear)
    node, services = model.index_of_ref(node_ref(1)), model.index_of_ref(Ref(Kind.SERVICES))
    data = refs_as_mime([vm_ref(3), vm_ref(3)])
    assert vms_of_mime(data) == (VmId(3),)
    move = Qt.DropAction.MoveAction
    assert model.canDropMimeData(data, move, -1, -1, node)
    assert not model.canDropMimeData(data, move, -1, -1, services)
    assert not model.dropMimeData(data, move, -1, -1, node)  # nothing is taken out of the tree
    assert dropped == [((VmId(3),), NodeId(1))]


def test_keys_map_one_to_one_to_objects() -> None:
    refs = [Ref(kind, number) for kind in Kind for number in (0, 7, 2**40)]
    keys = {tree_key(ref): ref for ref in refs}
    assert len(keys) == len(refs)
    assert all(ref_of(key) == ref for key, ref in keys.items())
    assert ref_of(tree_key(vm_ref(5), on_node=True)) == vm_ref(5)


def test_names_have_the_whole_width_of_the_tree(qtbot: QtBot, model: TreeModel) -> None:
    tree = Tree(model)
    qtbot.addWidget(tree)
    for width in (400, 100):
        tree.resize(width, 300)
        tree.show()
        assert tree.columnWidth(0) == tree.viewport().width()


def test_server_is_added_and_removed(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    chosen = QPersistentModelIndex(model.index_of_ref(node_ref(1)))
    request = NewServer("HV00", links=(), paths=())
    mock_session.put(*request.records(mock_session.cluster))
    _catch_up(office_bridge, office_facts)
    assert _below(model, Ref(Kind.NODES)) == ["HV00", "HV01", "HV02", "HV03"]
    assert _below(model, node_ref(3)) == []
    assert chosen.data() == "HV02"
    mock_session.put(*NewServer("HV04").records(mock_session.cluster))
    _catch_up(office_bridge, office_facts)
    network = Ref(Kind.NETWORK, 0)
    assert _below(model, network)[-1].startswith("HV04")
    for node in (3, 4):
        mock_session.remove_node(NodeId(node))
    _catch_up(office_bridge, office_facts)
    assert _below(model, Ref(Kind.NODES)) == ["HV01", "HV02", "HV03"]
    assert len(_below(model, network)) == 3
    assert chosen.data() == "HV02"


def test_node_icons_never_refer_to_a_removed_node(
    qtbot: QtBot, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    picture, tab = NetworkMap(office_facts), VotesPanel(office_facts)
    for widget in (picture, tab):
        qtbot.addWidget(widget)
        office_facts.refreshed.connect(widget.refresh)
        widget.show()
        qtbot.waitExposed(widget)
    mock_session.put(*NewServer("HV04").records(mock_session.cluster))
    _catch_up(office_bridge, office_facts)
    assert NodeId(3) in picture.places.nodes
    mock_session.remove_node(NodeId(3))
    office_bridge.tick()
    for widget in (picture, tab):
        assert not widget.grab().isNull()
    assert NodeId(3) not in picture.places.nodes


def test_nodes_are_below_their_site_and_rack(model: TreeModel, office_bridge: Bridge, qtbot: QtBot) -> None:
    cluster, view = office_bridge.cluster, model.cluster_view
    before = _below(model, Ref(Kind.NODES))
    for node, (site, rack) in enumerate((("South", "R2"), ("North", ""))):
        record = msgspec.structs.replace(cluster.nodes[NodeId(node)], site=site, rack=rack)
        office_bridge.session.put(record)  # type: ignore[attr-defined]  # a mock
    _catch_up(office_bridge, view)
    assert _below(model, Ref(Kind.NODES)) == ["North", "South", before[2]]
    assert _below(model, place_ref(FaultDomain("South"))) == ["R2"]
    assert _below(model, place_ref(FaultDomain("South", "R2"))) == [before[0]]
    assert state_text(view, place_ref(FaultDomain("North"))) == "1 up"
    assert cell_icon(view, place_ref(FaultDomain("North")))[1] is Ink.MUTED
    # A site with only an evicted server isn't part of the cluster.
    evicted = msgspec.structs.replace(cluster.nodes[NodeId(1)], is_member=False)
    office_bridge.session.put(evicted)  # type: ignore[attr-defined]  # a mock
    _catch_up(office_bridge, view)
    assert _below(model, Ref(Kind.NODES)) == ["South", before[1], before[2]]
    model.set_filter("site:r2")
    found = {view.cluster.vms[vm].owner for vm in view.cluster.vms if "south, r2" in view.haystack(vm)}
    assert found == {NodeId(0)}
    assert _below(model, Ref(Kind.NODES)) == ["South"]
    assert model.vms_shown == len(view.cluster.vms_on(NodeId(0)))


def test_running_vm_without_its_network_is_not_shown_as_healthy(
    model: TreeModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    cluster = mock_session.cluster
    vm = next(vm for vm in cluster.vms.values() if vm.is_running)
    link = cluster.links[vm.owner, vm.adapters[0].network]
    group = Ref(Kind.SERVICES)
    index = model.index_of_ref(vm_ref(vm.id))
    columns = {column.id: column for column in VM_TABLE.columns}
    maker = PictureMaker(office_facts)
    office_facts.refreshed.connect(maker.follow)
    maker.picture()
    repainted = []
    model.dataChanged.connect(lambda first, last: repainted.append((first.parent(), first.row(), last.row())))
    for is_up, text, tint in ((False, "No network", Rating.BAD), (True, "", None)):
        repainted.clear()
        mock_session.put(msgspec.structs.replace(link, up=is_up))
        _catch_up(office_bridge, office_facts)
        _, state = model.row_cells(index)
        assert (state.text, state.tint) == (text, tint)
        assert cell_icon(office_facts, vm_ref(vm.id))[1] == (tint or Rating.GOOD)
        assert cell_icon(office_facts, group)[1] == (tint or Ink.MUTED)
        assert any(parent == index.parent() and low <= index.row() <= high for parent, low, high in repainted)
        tiles = (tile for group in maker.picture().groups for card in group.cards for tile in card.tiles)
        assert [(tile.state, tile.tone) for tile in tiles if tile.vm == vm.id] == [(text, tint)]
        assert state_line(office_facts, vm_ref(vm.id)).state.startswith("No network") is not is_up
        assert columns["doing"].value(office_facts, vm) == text
        assert columns["state"].tint(office_facts, vm) == (tint or Ink.MUTED)
        assert columns["state"].value(office_facts, vm) == ("Running" if is_up else "Running, no network")
        assert (f"{vm.name}: No network." in _of_vms(office_facts, group).words) is not is_up


@pytest.mark.usefixtures("qapp")
@pytest.mark.parametrize(
    ("has_role", "count", "header"),
    [(False, "VMs not read", "Up. VMs not read."), (True, "1 VM or more", "Up. 1 virtual machine or more.")],
)
def test_unread_node_looks_neither_healthy_nor_idle(has_role: bool, count: str, header: str, tmp_path: Path) -> None:
    inventory = barely_read()
    del inventory["hosts"][2], inventory["vms"][-1]
    if not has_role:
        del inventory["groups"][-1], inventory["resources"][-1]
    session = MockSession(barely_read_record(tmp_path, inventory))
    bridge = Bridge(session)  # type: ignore[arg-type]
    view = ClusterView(bridge)
    session.say(samples=(sample(0, vms=6),))
    _catch_up(bridge, view)
    bridge.stop()
    _, read, unread = PictureMaker(view).picture().groups[0].cards
    assert (read.icon[1], read.count, read.cpu_percent is None) == (Rating.GOOD, "1 VM", False)
    assert (unread.icon[1], unread.count, unread.cpu_percent) == (Rating.UNKNOWN, count, None)
    assert in_place_of_state(view, node_ref(2)) == ("Not read", Rating.UNKNOWN)
    assert cell_icon(view, node_ref(2))[1] is Rating.UNKNOWN
    columns = [column for column in NODE_TABLE.columns if column.id in ("vms", "cpu", "memory", "free")]
    assert [column.written(view, view.cluster.nodes[2]) for column in columns] == ["", "–", "", ""]
    assert all(column.written(view, view.cluster.nodes[1]) not in ("", "–") for column in columns)
    assert state_line(view, node_ref(2)).rest.startswith(header)
