"""A user reads a real cluster, and reads it again a week later, with a mock for PowerShell."""

import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.features.new_lab.import_cluster import ChangesPage, InventorySource, ReadClusterPage
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.form_dialog import FormDialog
from tests.harness.clusters.small_cluster import small_record
from tests.harness.window.user_actions import cluster_of, press, run_command, visible_page, visible_widget

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform == "win32", reason="the mock is a script of a Unix shell"),
]


@pytest.fixture
def set_script(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., None]:
    """Set what the fake PowerShell does, as lines of a shell script. `$out` is the output file."""
    mock_program = tmp_path / "bin" / "powershell"
    mock_program.parent.mkdir()
    monkeypatch.setenv("PATH", f"{mock_program.parent}:/usr/bin:/bin")

    def answer(*lines: str) -> None:
        find = 'while [ "$1" != -OutFile ]; do shift; done; out="$2"'
        mock_program.write_text("\n".join(["#!/bin/sh", find, *lines, ""]), encoding="utf-8")
        mock_program.chmod(0o755)

    answer("exit 4")
    return answer


def shown_text(page: ReadClusterPage) -> str:
    return page.answer.text


def test_cluster_is_read_again_and_lab_notes_are_kept(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], set_script: Callable[..., None], tmp_path: Path
) -> None:
    record = small_record()
    first, *others = record.vms
    app = furnished(replace(record, vms=(replace(first, notes="Ask Anna"), *others), collected="2026-01-05T08:00:00Z"))
    run_command(app, "file.read-again")
    page = visible_page(app, "read cluster")
    assert isinstance(page, ReadClusterPage)
    dialog = page.window()
    assert isinstance(dialog, FormDialog)
    assert page["cluster"].value == record.name
    page["kept file"].value = tmp_path / "newer.json"

    # No response: an error message is shown, and the dialog stays open.
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: "no cluster or host with that name is responding" in shown_text(page))

    # One node has responded. After Cancel, nothing is written.
    set_script("echo '  NODE1 (1 of 2): 3 VMs'", "sleep 60")
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: shown_text(page) == "NODE1 (1 of 2): 3 VMs")
    dialog.reject()
    qtbot.waitUntil(lambda: shown_text(page).startswith("Canceled"))
    assert not (tmp_path / "newer.json").exists()

    newer: Any = inventory_of(record)
    newer["vms"][0]["ProcessorCount"] = 3
    (tmp_path / "answer").write_text(json.dumps(newer), encoding="utf-8")
    set_script(f'cp "{tmp_path}/answer" "$out"')
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: bool(app.window.findChildren(ChangesPage)))
    changes = visible_widget(app, ChangesPage)
    row = changes.list.topLevelItem(0)
    assert row is not None
    assert [row.text(column) for column in range(4)] == ["Changed", f"VM {first.name}", "2 processors", "3 processors"]
    view = app.window.context.cluster_view
    assert view is not None
    view.folders.add_folder("Shop")
    bridge, window = app.bridge, changes.window()
    assert isinstance(window, FormDialog)
    press(qtbot, window)
    qtbot.waitUntil(lambda: app.bridge is not bridge and app.bridge is not None)
    vm = cluster_of(app).vms[first.id]
    assert (vm.vcpus, vm.notes) == (3, "Ask Anna")
    assert "Shop" in app.bridge.session.arrangement
    for one in app.window.findChildren(QDialog):
        one.close()


def test_dialog_shows_the_command_and_accepts_a_file_without_powershell(
    qtbot: QtBot, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    page = ReadClusterPage()
    dialog = FormDialog(page, None)
    dialog.show()
    assert page.source.value is InventorySource.FILE
    page.cluster.value = "OFFICE"
    assert page.copy_line.commands.endswith("-File Collect-HvguiInventory.ps1 -Cluster OFFICE")
    page.sample.value, page.history.value = 300, False
    assert page.copy_line.commands.endswith("-Cluster OFFICE -SampleSeconds 300 -WithoutHistory")
    assert page.why_not() == "Select the file that the collector wrote."
    (tmp_path / "office.json").write_text(json.dumps(inventory_of(small_record())), encoding="utf-8")
    page.file.value = tmp_path / "office.json"
    assert page.why_not() == ""
    page.replaces.value = True
    page.kept.value = tmp_path / "shared.json"
    with qtbot.waitSignal(page.was_read):
        page.pressed()
    assert small_record().vms[0].name not in (tmp_path / "shared.json").read_text(encoding="utf-8")
    assert small_record().vms[0].name in (tmp_path / "shared.key.json").read_text(encoding="utf-8")
    dialog.close()
