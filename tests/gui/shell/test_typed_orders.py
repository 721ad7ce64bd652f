"""The palette understands a command together with its object, and a migration with its target."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtTest import QTest
from PySide6.QtWidgets import QLineEdit, QListView

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import TaskKind
from hvgui.exchange.building.samples import sample
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.shell.menus.palette_model import Entry, Row

pytestmark = pytest.mark.slow


@pytest.fixture
def office() -> ClusterRecord:
    return sample("small-business")


def _rows(palette: CommandPalette, typed: str) -> list[Row]:
    palette.findChild(QLineEdit).setText(typed)
    model = palette.findChild(QListView).model()
    return [model.entry(row) for row in range(model.rowCount())]


def test_first_row_is_the_command_on_the_typed_object(window: MainWindow) -> None:
    palette = CommandPalette(window.registry, window)
    wanted = {
        "migrate sql01": "SQL01: Live migrate",
        "SQL01 migrate": "SQL01: Live migrate",
        "migrate vm sql0": "SQL01: Live migrate",
        "migrte sql01": "SQL01: Live migrate",
        "quick migrate sql01 to hv03": "SQL01: Quick migrate to HV03",
        "add disk to sql01": "SQL01: Add disk",
        "shut sql01 down": "SQL01: Shut down",
        "Save-VM -Name 'SQL01'": "SQL01: Save",
        "sql01 boot order": "SQL01: Settings: Boot order",
        "drain node hv02": "HV02: Drain... (added by hvgui)",
        "extend volume1": "Volume1: Extend",
        "clone sql01": "SQL01: Import with new ID",
        "crash hv02": "HV02: Simulate failure",
        "add node": "Cluster: Add node",
    }
    assert {typed: _rows(palette, typed)[0].title for typed in wanted} == wanted


def test_most_words_decide_when_nothing_matches_all(window: MainWindow) -> None:
    palette = CommandPalette(window.registry, window)
    wanted = {
        "add 200 gb disk to sql01": "SQL01: Add disk",
        "give sql01 more ram": "SQL01: Dynamic Memory",
        "give sql02 more ram": "SQL02: Dynamic Memory",  # The guide only knows SQL01.
        "please migrate sql01 to hv03 tonight": "SQL01: Live migrate to HV03",
        "kindly migrte sql01": "SQL01: Live migrate",
        "could you drain hv02": "HV02: Drain... (added by hvgui)",
        "put hv02 in maintenance mode": "HV02: Drain... (added by hvgui)",
        "take hv02 out of maintenance": "HV02: Resume",
        "what happens if hv02 dies": "HV02: Simulate failure",
        "put sql01 on volume2": "SQL01: Move storage to Volume2",
        "put sql01 disks on volume1": "SQL01: Move storage to Volume1",
        "add disk to sql01 on volume1": "SQL01: Add disk on Volume1",
        "new disk for sql01 on volume1": "SQL01: Add disk on Volume1",
        "copy sql01 to volume1": "SQL01: Import with new ID to Volume1",
        "please shut down sql01 on hv02": "SQL01: Shut down",
        "email me every morning": "File: Daily report",
        "yonder sql01": "Go to SQL01",
    }
    assert {typed: _rows(palette, typed)[0].title for typed in wanted} == wanted


@pytest.mark.parametrize("typed", ["shut down zebra7", "please delete zebra7", "add 200 gb disk to zebra7"])
def test_guess_never_acts_on_the_selection(window: MainWindow, office: ClusterRecord, typed: str) -> None:
    window.context.window.reveal(vm_ref(office.vms[0].id))
    rows = _rows(CommandPalette(window.registry, window), typed)
    on_objects = [row for row in rows if isinstance(row, Entry) and row.command.on]
    assert on_objects
    assert all(row.lacks_object for row in on_objects)


def test_guess_without_a_dialog_is_spelled_out_before_it_runs(
    window: MainWindow, monkeypatch: pytest.MonkeyPatch
) -> None:
    given = []
    monkeypatch.setattr(window.registry, "give", lambda command, _page: given.append(command.id))
    palette = CommandPalette(window.registry, window)
    line = palette.findChild(QLineEdit)
    _rows(palette, "never shut down sql01")

    QTest.keyClick(line, Qt.Key.Key_Return)
    assert (given, line.text()) == ([], "SQL01: Shut down")
    QTest.keyClick(line, Qt.Key.Key_Return)
    assert given == ["vm.shut-down"]


def test_unfinished_target_lists_the_other_nodes(window: MainWindow, office: ClusterRecord) -> None:
    owner = next(vm.owner for vm in office.vms if vm.name == "SQL01")
    titles = [row.title for row in _rows(CommandPalette(window.registry, window), "live migrate sql01 to hv")]
    assert titles[:2] == [f"SQL01: Live migrate to {node.name}" for node in office.nodes if node.id != owner]


def test_refusal_of_the_typed_object_stays_first(window: MainWindow) -> None:
    first = _rows(CommandPalette(window.registry, window), "start sql01")[0]
    assert first.title == "SQL01: Start"
    assert "it is running" in first.reason


def test_enter_acts_on_the_typed_vm_and_not_on_the_selected_one(
    window: MainWindow, office: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    vms = {vm.name: vm.id for vm in office.vms}
    window.context.window.reveal(vm_ref(next(vm for name, vm in vms.items() if name != "SQL01")))
    asked = []
    monkeypatch.setattr(window.context.window, "ask_migration", lambda *arguments: asked.append(arguments))
    palette = CommandPalette(window.registry, window)
    _rows(palette, "migrate sql01 to hv03")
    QTest.keyClick(palette.findChild(QLineEdit), Qt.Key.Key_Return)
    assert asked == [((vms["SQL01"],), TaskKind.LIVE_MIGRATION, office.nodes[2].id)]
