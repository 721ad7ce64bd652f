"""The left pane of the window: its filter, the New VM menu, its width, and context menus."""

import cProfile
from unittest import mock

import msgspec
import pytest
from PySide6.QtCore import QPoint, QPointF, Qt
from PySide6.QtGui import QContextMenuEvent, QMouseEvent
from PySide6.QtWidgets import QApplication, QLabel, QPushButton, QSplitter
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, node_ref, tree_key, vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.panes import tree_pane
from hvgui.gui.shell.panes.tree_pane import TreePane
from hvgui.gui.style.theme import Theme
from hvgui.gui.tables.tree_model import TreeModel, vms_as_mime
from tests.harness.window.mock_session import MockSession

LONG = "ERP production database: accounting and payroll, Amsterdam 2"


@pytest.fixture
def inventory(window: MainWindow) -> TreePane:
    assert window.panes is not None
    return window.panes.inventory


@pytest.fixture
def lone_pane(qtbot: QtBot, office_facts: ClusterView) -> TreePane:
    """The pane without the window around it."""
    pane = TreePane(TreeModel(office_facts, office_facts))
    qtbot.addWidget(pane)
    pane.restore()
    pane.show()
    return pane


def _names(inventory: TreePane, ref: Ref) -> list[str]:
    model = inventory.tree.model()
    above = inventory._model.index_of_ref(ref)
    return [str(model.index(row, 0, above).data()) for row in range(model.rowCount(above))]


def _state(inventory: TreePane, ref: Ref) -> tuple[str, str]:
    """The text at the right edge of a row, and its color."""
    cells = inventory._model.row_cells(inventory._model.index_of_ref(ref))
    assert cells is not None
    return cells[1].text, cells[1].tint


def _put(inventory: TreePane, *records: object) -> None:
    view = inventory._model.cluster_view
    view.bridge.session.put(*records)  # type: ignore[attr-defined]  # the mock's
    view.bridge.tick()
    view.flush()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "passes"),
    [
        ("state:off", lambda vm, _: vm.state is VmState.OFF),
        ("node:hv02", lambda _, node: node == "HV02"),
        ("tag:database", lambda vm, _: "database" in vm.tags),
        ("state:running node:HV01 sql", lambda vm, node: vm.is_running and node == "HV01" and "SQL" in vm.name),
        ('name:"web0"', lambda vm, _: vm.name.startswith("WEB0")),
    ],
)
def test_filter_looks_in_the_field_that_is_named(
    inventory: TreePane, office_bridge: Bridge, text: str, passes: object
) -> None:
    cluster = office_bridge.cluster
    assert callable(passes)
    inventory.line.setText(text)
    wanted = {vm.name for vm in cluster.vms.values() if passes(vm, cluster.nodes[vm.owner].name)}
    assert set(_names(inventory, Ref(Kind.SERVICES))) == wanted
    assert 0 < len(wanted) < len(cluster.vms)
    assert _state(inventory, Ref(Kind.SERVICES))[0] == f"{len(wanted)}"


def test_long_list_of_nodes_does_not_hide_the_matching_vms(
    lone_pane: TreePane, monkeypatch: pytest.MonkeyPatch
) -> None:
    def is_open(kind: Kind) -> bool:
        return lone_pane.tree.isExpanded(lone_pane._model.index_of_ref(Ref(kind)))

    lone_pane.line.setText("state:running")
    assert (is_open(Kind.NODES), is_open(Kind.SERVICES)) == (True, True)
    monkeypatch.setattr(tree_pane, "_MAX_ROWS_ABOVE_MATCHES", 2)
    lone_pane.line.setText("running")
    assert (is_open(Kind.NODES), is_open(Kind.SERVICES)) == (False, True)


def test_filter_explains_its_fields_and_shortens_its_hint(lone_pane: TreePane) -> None:
    assert "state:off" in lone_pane.line.toolTip()
    lone_pane.line.resize(400, 28)
    assert lone_pane.line.placeholderText() == "Filter by name, node, state or tag"
    lone_pane.line.resize(90, 28)
    assert lone_pane.line.placeholderText() == "Filter"


@pytest.mark.slow
def test_new_vm_offers_every_way_to_make_one(window: MainWindow, inventory: TreePane) -> None:
    menu = inventory.new_vm.menu()
    titles = [action.text() for action in menu.actions()]
    assert titles[:3] == [
        "New virtual machine...",
        "New virtual machine from template...",
        "Import with new ID...",
    ]
    assert menu.actions()[0] is window.registry.actions["new-vm.create"]
    assert inventory.new_vm.isVisible()


@pytest.mark.slow
def test_tree_opens_wide_enough_for_its_names_and_keeps_its_width(
    qtbot: QtBot, window: MainWindow, inventory: TreePane, mock_session: MockSession
) -> None:
    assert window.panes is not None
    splitter = window.panes.area.findChild(QSplitter, "tree and page")
    assert splitter is not None
    assert 240 <= inventory.width() < 320
    _put(inventory, msgspec.structs.replace(mock_session.cluster.vms[VmId(0)], name=LONG))
    assert inventory.width() < 320  # nothing moves by itself
    edge = splitter.handle(1)
    place = QPointF(edge.rect().center())
    left, none = Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier
    QApplication.sendEvent(edge, QMouseEvent(QMouseEvent.Type.MouseButtonDblClick, place, place, left, left, none))
    assert 400 < inventory.width() <= 480
    splitter.moveSplitter(300, 1)
    window.panes.keep_settings()
    bridge = window.context.bridge
    assert bridge is not None
    window.show_lab(bridge)
    qtbot.waitUntil(lambda: window.panes is not None and window.panes.inventory.width() == 300)


def test_groups_show_their_count_and_worst_color(lone_pane: TreePane, mock_session: MockSession) -> None:
    assert _state(lone_pane, Ref(Kind.SERVICES)) == ("25", Ink.MUTED)
    assert _state(lone_pane, Ref(Kind.NODES)) == ("3 up", Ink.MUTED)
    assert _state(lone_pane, Ref(Kind.STORAGE)) == ("1", Ink.MUTED)
    cluster = lone_pane._model.cluster_view.cluster
    assert _state(lone_pane, node_ref(0)) == (str(sum(vm.owner == 0 for vm in cluster.vms.values())), Ink.MUTED)
    volume = next(iter(cluster.volumes.values()))
    assert (
        _state(lone_pane, Ref(Kind.VOLUME, volume.id))[0][:-2] == f"{100 * volume.used_bytes / volume.size_bytes:.0f}"
    )
    node, vm = mock_session.cluster.nodes[NodeId(1)], mock_session.cluster.vms[VmId(0)]
    _put(lone_pane, msgspec.structs.replace(node, state=NodeState.DOWN))
    _put(lone_pane, msgspec.structs.replace(vm, state=VmState.CRITICAL, assigned_bytes=0))
    assert _state(lone_pane, Ref(Kind.NODES)) == ("2 of 3 up", Rating.BAD)
    assert _state(lone_pane, Ref(Kind.SERVICES)) == ("25", Rating.BAD)


@pytest.mark.slow
def test_cluster_events_show_the_unread_count(
    window: MainWindow, inventory: TreePane, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert _state(inventory, Ref(Kind.EVENTS))[0] == ""
    mock_session.say(events=(Event(1, 0, Level.ERROR, "test", "one"),))
    office_bridge.tick()
    assert _state(inventory, Ref(Kind.EVENTS)) == ("1 error", Rating.BAD)


@pytest.mark.slow
def test_tree_without_a_cluster_shows_a_getting_started_hint(qtbot: QtBot, qapp: QApplication) -> None:
    window = MainWindow(Theme(qapp))
    qtbot.addWidget(window)
    bridge = Bridge(MockSession(ClusterRecord()))  # type: ignore[arg-type]  # same interface
    window.show_lab(bridge)
    window.show()
    said = window.findChild(QLabel, "nothing in the tree")
    new_lab = window.findChild(QPushButton, "begin file.create-lab")
    assert said is not None
    assert new_lab is not None
    assert (said.text(), said.isVisible(), new_lab.isVisible()) == ("No cluster yet", True, True)
    bridge.stop()


def _right_click(inventory: TreePane, place: QPoint) -> None:
    """Send a mouse press and then a context menu event, as Qt does."""
    tree, wanted = inventory.tree, QContextMenuEvent.Reason.Mouse
    right, none = Qt.MouseButton.RightButton, Qt.KeyboardModifier.NoModifier
    where = QPointF(place)
    QApplication.sendEvent(
        tree.viewport(), QMouseEvent(QMouseEvent.Type.MouseButtonPress, where, where, right, right, none)
    )
    QApplication.sendEvent(tree.viewport(), QContextMenuEvent(wanted, place, tree.viewport().mapToGlobal(place), none))


@pytest.mark.slow
def test_menu_belongs_to_the_row_that_was_clicked(
    window: MainWindow, inventory: TreePane, office_bridge: Bridge
) -> None:
    assert window.panes is not None
    tree, model = inventory.tree, inventory._model
    window.panes.reveal(vm_ref(3))
    for ref in (Ref(Kind.NODES), node_ref(1), Ref(Kind.SERVICES)):
        tree.scrollTo(model.index_of_ref(ref))
        row = tree.visualRect(model.index_of_ref(ref))
        _right_click(inventory, QPoint(row.left() - 6, row.center().y()))  # at its arrow
        assert window.context.refs == (ref,)
    tree.collapseAll()
    _right_click(inventory, QPoint(60, tree.viewport().height() - 4))  # below the last row
    assert window.context.refs == (Ref(Kind.CLUSTER),)


@pytest.mark.slow
def test_menu_of_a_selected_row_is_not_that_of_a_row_in_a_table(window: MainWindow, inventory: TreePane) -> None:
    assert window.panes is not None
    window.panes.reveal(node_ref(1))
    window.panes.details.open_tab("table vms")
    table = window.panes.details.tables["vms"]
    table.setCurrentIndex(table.model().index(0, 0))
    assert window.context.refs[0].kind is Kind.VM
    inventory.tree.scrollTo(inventory._model.index_of_ref(node_ref(1)))
    row = inventory.tree.visualRect(inventory._model.index_of_ref(node_ref(1)))
    _right_click(inventory, row.center())
    assert window.context.refs == (node_ref(1),)
    assert not table.selectionModel().hasSelection()


def test_long_states_of_nodes_have_short_words_in_the_tree(lone_pane: TreePane, mock_session: MockSession) -> None:
    node = mock_session.cluster.nodes[NodeId(1)]
    _put(lone_pane, msgspec.structs.replace(node, state=NodeState.ISOLATED))
    assert _state(lone_pane, node_ref(1))[0] == "Joining"
    others = (other for other in mock_session.cluster.nodes.values() if other.id != node.id)
    for other in (*others, node):
        _put(lone_pane, msgspec.structs.replace(other, state=NodeState.ISOLATED))
    assert _state(lone_pane, node_ref(1)) == ("Waiting for quorum", Rating.WARNING)


@pytest.mark.slow
def test_tree_begins_right_below_the_filter(window: MainWindow, inventory: TreePane) -> None:
    top = inventory.tree.y()
    assert 32 <= top <= 44
    inventory.line.setText("no such name")
    QApplication.processEvents()
    assert inventory.tree.y() > top
    inventory.line.clear()
    QApplication.processEvents()
    assert inventory.tree.y() == top


@pytest.mark.slow
def test_rows_are_laid_out_and_changed_without_a_call_to_python_for_each(inventory: TreePane) -> None:
    model, tree = inventory._model, inventory.tree
    root = model.index(0, 0)
    first, last = model.index(0, 0, root), model.index(model.rowCount(root) - 1, 1, root)
    model.dataChanged.emit(first, last)  # This starts a timer, which the harness notes with many calls.
    with cProfile.Profile() as profile:
        tree.expandAll()
        tree.doItemsLayout()
        model.dataChanged.emit(first, last)
    calls = sum(one.callcount for one in profile.getstats() if not isinstance(one.code, str))
    assert calls < model.vms_shown


@pytest.mark.slow
def test_vm_dropped_on_another_vm_goes_to_its_node_or_folder(inventory: TreePane) -> None:
    model, dropped = inventory._model, []
    model.vms_dropped.connect(lambda vms, node: dropped.append((vms, node)))
    vms, folders = model.cluster_view.cluster.vms, model.cluster_view.folders
    data, move = vms_as_mime((VmId(0),)), Qt.DropAction.MoveAction
    model.dropMimeData(data, move, -1, -1, model.index_of(tree_key(vm_ref(1), on_node=True)))
    assert dropped == [((VmId(0),), vms[VmId(1)].owner)]
    assert not model.canDropMimeData(data, move, -1, -1, model.index_of_ref(vm_ref(1)))
    folder = folders.add_folder("Web").number
    folders.put([vms[VmId(1)]], folder)
    model.cluster_view.flush()
    model.dropMimeData(data, move, -1, -1, model.index_of_ref(vm_ref(1)))
    assert folders.folder_of(vms[VmId(0)]) == folder


@pytest.mark.slow
def test_only_rows_that_look_different_are_repainted(window: MainWindow, inventory: TreePane) -> None:
    tree, model = inventory.tree, inventory._model
    cluster = model.cluster_view.cluster
    running = cluster.vms[VmId(0)]
    paused = msgspec.structs.replace(running, state=VmState.PAUSED)
    tree.scrollTo(model.index_of_ref(vm_ref(0)))

    def list_repainted(vm) -> list[Ref]:
        cluster.put(vm)
        with mock.patch.object(tree._rows, "paint_row", wraps=tree._rows.paint_row) as paint_row:
            model._notify_spans(model._whole_spans([tree_key(Ref(Kind.SERVICES))]))
            for _ in range(3):
                QApplication.processEvents()
        return [model.ref_at(call.args[1]) for call in paint_row.call_args_list]

    window.show()
    list_repainted(running)
    assert list_repainted(running) == []
    assert list_repainted(paused) == [vm_ref(0)]
    # A state that was only painted in between mustn't stay on screen.
    cluster.put(running)
    tree.viewport().repaint()
    assert list_repainted(paused) == [vm_ref(0)]
