"""Creating and using folders and saved searches under Virtual machines."""

import msgspec
import pytest
from PySide6.QtCore import QPoint, QPointF, Qt
from PySide6.QtGui import QAction, QDragEnterEvent, QDropEvent
from PySide6.QtTest import QTest
from PySide6.QtWidgets import QApplication, QDialog, QLineEdit, QMenu, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.vms.folder_commands import COMMANDS
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.folders import Folders
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.command_palette import CommandPalette, entries
from hvgui.gui.shell.menus.palette_model import ObjectEntry, PaletteModel
from hvgui.gui.tables.tree_model import TreeModel, refs_as_mime, vms_as_mime
from hvgui.gui.widgets.question import QuestionDialog
from tests.harness.window.mock_session import MockSession

pytestmark = pytest.mark.slow

SERVICES = Ref(Kind.SERVICES)


@pytest.fixture
def view(window: MainWindow) -> ClusterView:
    assert window.context.cluster_view is not None
    return window.context.cluster_view


@pytest.fixture
def folders(view: ClusterView) -> Folders:
    return view.folders


def _model(window: MainWindow) -> TreeModel:
    assert window.panes is not None
    return window.panes.model


def _below(window: MainWindow, ref: Ref) -> list[str]:
    model = _model(window)
    above = model.index_of_ref(ref)
    return [str(model.index(row, 0, above).data()) for row in range(model.rowCount(above))]


def _vms(window: MainWindow, *names: str) -> list[Ref]:
    vms = window.context.cluster.vms.values()
    return [vm_ref(vm.id) for name in names for vm in vms if vm.name == name]


def _fill_in(window: MainWindow, qtbot: QtBot, **fields: str) -> None:
    """Type into the fields of the open dialog, and press Enter."""
    dialog = next(one for one in window.findChildren(QDialog) if one.isVisible())
    for name, text in fields.items():
        line = dialog.findChild(QLineEdit, name.replace("_", " "))
        assert line is not None
        line.clear()
        qtbot.keyClicks(line, text)
    assert dialog.buttons.main.isEnabled()
    qtbot.mouseClick(dialog.buttons.main, Qt.MouseButton.LeftButton)
    assert not dialog.isVisible()


def _choose_folder(window: MainWindow, title: str) -> None:
    """The entry of Move to folder in the menu of the selected VMs."""
    menu = window.registry.context_menu(window)
    assert menu is not None
    entry = menu.findChild(QAction, "vm.folder")
    assert entry is not None
    menu.close()
    entry.trigger()
    palette = window.findChildren(CommandPalette)[-1]
    line = palette.findChild(QLineEdit, "palette line")
    line.setText(title.rstrip("."))
    QTest.keyClick(line, Qt.Key.Key_Return)


def test_person_makes_a_folder_for_several_vms_renames_and_deletes_it(
    qtbot: QtBot, window: MainWindow, mock_session: MockSession
) -> None:
    window.context.refs = tuple(_vms(window, "SQL01", "SQL02"))
    _choose_folder(window, "New folder...")
    _fill_in(window, qtbot, folder_name="Databases")
    databases = window.context.refs[0]
    assert databases.kind is Kind.FOLDER  # it is selected, and its page shows what is in it
    assert _below(window, SERVICES)[0] == "Databases"
    assert _below(window, databases) == ["SQL01", "SQL02"]
    assert "SQL01" not in _below(window, SERVICES)
    assert window.panes is not None
    assert window.panes.details.tables["vms"].model().rowCount() == 2
    window.registry.actions["folder.change"].trigger()
    _fill_in(window, qtbot, folder_name="SQL Server")
    assert _below(window, SERVICES)[0] == "SQL Server"
    window.registry.actions["folder.delete"].trigger()
    _fill_in(window, qtbot)
    names = _below(window, SERVICES)
    assert "SQL Server" not in names
    assert {"SQL01", "SQL02"} <= set(names)
    assert window.context.refs == (SERVICES,)
    assert mock_session.submitted == []  # none of this affects the cluster


def _question(window: MainWindow) -> QuestionDialog:
    return next(question for question in window.findChildren(QuestionDialog) if question.isVisible())


def test_search_is_saved_changed_and_renamed_in_questions(qtbot: QtBot, window: MainWindow, folders: Folders) -> None:
    folders.typed = "SQL0"
    window.registry.actions["search.save"].trigger()
    assert _question(window).note.text().endswith("Now 2 do.")
    _fill_in(window, qtbot, search_name="Databases")
    window.registry.actions["folder.change"].trigger()
    _fill_in(window, qtbot, search_text="SQL01")
    window.registry.actions["folder.change"].trigger()
    _question(window).findChild(QPushButton, "rename search").click()
    _fill_in(window, qtbot, folder_name="First")
    folders.typed = ""
    window.registry.actions["search.save"].trigger()
    assert not _question(window).buttons.main.isEnabled()
    _fill_in(window, qtbot, search_text="state:off")
    saved = [(search.name, search.text) for search in folders.searches.values()]
    assert saved == [("First", "SQL01"), ("state:off", "state:off")]


def test_folder_is_moved_from_the_question_that_renames_it(qtbot: QtBot, window: MainWindow, folders: Folders) -> None:
    outer = folders.add_folder("Web")
    inner = folders.add_folder("Shop")
    window.panes.reveal(inner)
    window.registry.actions["folder.change"].trigger()
    _question(window).findChild(QPushButton, "move folder").click()
    _question(window).field.value = outer.number
    _fill_in(window, qtbot)
    assert folders.folders[inner.number].above == outer.number


def test_folder_needs_a_name_that_is_free_where_it_is(folders: Folders) -> None:
    first = folders.add_folder("Web")
    assert folders.why_not("", Ref(Kind.FOLDER))
    assert folders.why_not("web", Ref(Kind.FOLDER))
    assert not folders.why_not("web", first)  # it is its own
    assert not folders.why_not("web", Ref(Kind.FOLDER), first.number)


def _drop(window: MainWindow, vms: tuple[VmId, ...], on: Ref) -> None:
    assert window.panes is not None
    tree, model = window.panes.inventory.tree, window.panes.model
    tree.scrollTo(model.index_of_ref(on))
    place = QPointF(tree.visualRect(model.index_of_ref(on)).center())
    data = vms_as_mime(vms)
    move, left, none = Qt.DropAction.MoveAction, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier
    QApplication.sendEvent(tree.viewport(), QDragEnterEvent(place, move, data, left, none))
    QApplication.sendEvent(tree.viewport(), QDropEvent(place, move, data, left, none))


def test_vms_are_dragged_into_a_folder_and_out_again(window: MainWindow, folders: Folders) -> None:
    web = folders.add_folder("Web")
    vms = tuple(ref.vm for ref in _vms(window, "WEB01", "WEB02"))
    _drop(window, vms, web)
    assert _below(window, web) == ["WEB01", "WEB02"]
    _drop(window, vms[:1], SERVICES)
    assert _below(window, web) == ["WEB02"]
    assert "WEB01" in _below(window, SERVICES)


def test_folders_are_dragged_into_folders_and_never_into_themselves(window: MainWindow, folders: Folders) -> None:
    outer, inner = folders.add_folder("Databases"), folders.add_folder("Test")
    model = _model(window)
    move = Qt.DropAction.MoveAction
    data = refs_as_mime([inner])
    assert model.canDropMimeData(data, move, -1, -1, model.index_of_ref(outer))
    model.dropMimeData(data, move, -1, -1, model.index_of_ref(outer))
    assert _below(window, outer) == ["Test"]
    folders.put_folder(outer.number, inner.number)
    assert _below(window, SERVICES)[0] == "Databases"
    folders.put([window.context.cluster.vms[VmId(0)]], inner.number)
    folders.remove(inner)
    assert _below(window, outer) == [window.context.cluster.vms[VmId(0)].name]


def test_saved_search_shows_the_vms_that_match_now(
    qtbot: QtBot, window: MainWindow, view: ClusterView, office_bridge: Bridge, mock_session: MockSession
) -> None:
    assert window.panes is not None
    inventory = window.panes.inventory
    inventory.line.setText("state:off")
    assert inventory.line.save in inventory.line.actions()
    inventory.line.save.trigger()
    _fill_in(window, qtbot, search_name="Turned off")
    inventory.line.clear()
    search = Ref(Kind.SEARCH, 1)
    assert _below(window, search) == ["TEST02"]
    assert "TEST02" in _below(window, SERVICES)  # it stays where it is as well
    vm = mock_session.cluster.vms[_vms(window, "WEB01")[0].vm]
    mock_session.put(msgspec.structs.replace(vm, state=VmState.OFF, assigned_bytes=0))
    office_bridge.tick()
    view.flush()
    assert _below(window, search) == ["TEST02", "WEB01"]
    window.panes.reveal(search)
    window.registry.actions["folder.delete"].trigger()
    window.findChild(QDialog, "delete folder").accept()
    assert "Turned off" not in _below(window, SERVICES)


def test_filter_and_palette_find_folders_and_searches(window: MainWindow, folders: Folders) -> None:
    databases = folders.add_folder("Ledgers")
    folders.put([window.context.cluster.vms[_vms(window, "SQL01")[0].vm]], databases.number)
    folders.save_search("Ledger hosts", "node:HV01")
    assert window.panes is not None
    window.panes.inventory.line.setText("ledger")
    assert _below(window, SERVICES) == ["Ledgers", "Ledger hosts"]
    assert _below(window, databases) == ["SQL01"]
    model = PaletteModel(entries(window.registry), window.context.cluster_view)
    model.search("ledger")
    found = [model.entry(0), model.entry(1)]
    assert [one.ref for one in found if isinstance(one, ObjectEntry)] == [Ref(Kind.SEARCH, 1), databases]


def test_folders_are_restored_with_the_lab(
    window: MainWindow, folders: Folders, mock_session: MockSession, view: ClusterView
) -> None:
    databases = folders.add_folder("Databases")
    folders.put([window.context.cluster.vms[VmId(3)]], databases.number)
    folders.save_search("Off", "state:off")
    again = Folders(mock_session)
    assert (again.folders, again.searches) == (folders.folders, folders.searches)
    assert again.folder_of(window.context.cluster.vms[VmId(3)]) == databases.number


@pytest.mark.parametrize(
    "text",
    [
        "no json",
        '{"folders": [{"number": "x"}]}',
        '{"folders": [{"number": 1, "name": "a", "above": 2}, {"number": 2, "name": "b", "above": 1}]}',
        '{"folders": [{"number": 1, "name": "a", "above": 7, "color": "red"}], "more": 1}',
    ],
)
def test_foreign_or_newer_arrangement_is_tolerated(mock_session: MockSession, text: str) -> None:
    mock_session.arrangement = text
    folders = Folders(mock_session)
    assert all(folders.path_of(number) for number in folders.folders)
    assert len(folders.below(0)) == min(1, len(folders.folders))


def test_vms_in_a_folder_stay_below_their_nodes(window: MainWindow, folders: Folders) -> None:
    cluster, folder = window.context.cluster, folders.add_folder("First ten")
    folders.put(list(cluster.vms.values())[:10], folder.number)
    assert (len(_below(window, SERVICES)), len(_below(window, folder))) == (1 + 15, 10)
    assert len(_below(window, node_ref(0))) == len(cluster.vms_on(NodeId(0)))


def test_menu_of_a_folder_has_its_commands(window: MainWindow, folders: Folders) -> None:
    assert window.panes is not None
    window.panes.reveal(folders.add_folder("Web"))
    tree = window.panes.inventory.tree
    tree.menu_wanted.emit(tree.viewport().mapToGlobal(QPoint(20, 20)))
    menu = window.findChild(QMenu, "context menu")
    assert menu is not None
    names = {action.objectName() for action in menu.actions()}
    assert (
        {"folder.new", "folder.change", "folder.delete"}
        <= names
        <= {one.id for one in COMMANDS} | {"", "view.export-list"}
    )
    menu.close()
