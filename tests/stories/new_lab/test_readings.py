"""A user reads an imperfect cluster again a month later, keeps the lab, and looks through its readings."""

from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QDialog, QListWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.inventory.comparing.changes import ChangeKind, InventoryChange
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.gui.features.new_lab.import_cluster import ChangesPage, InventorySource
from hvgui.gui.features.new_lab.readings_dialog import ReadingsPage
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, drive_ref
from hvgui.gui.shell.application import Application
from tests.harness.window.user_actions import cluster_of, label_text, press, run_command, visible_page, visible_widget

pytestmark = pytest.mark.slow

INVENTORIES = Path(__file__).parents[2] / "data" / "inventories"


def test_december_is_kept_as_a_reading_undone_and_added_again(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(read_inventory(INVENTORIES / "november.json").record)
    view = app.window.context.cluster_view
    assert view is not None
    pool = look_of(view.cluster, Ref(Kind.POOL, view.cluster.pool.san))
    assert (pool.state, pool.rating) == ("1 drive at risk", Rating.WARNING)
    drives = (look_of(view.cluster, drive_ref(drive.key)) for drive in view.cluster.pool.drives)
    assert [drive.state for drive in drives if drive.rating is not Rating.GOOD] == ["Predictive Failure"]
    run_command(app, "file.read-again")
    page = visible_page(app, "read cluster")
    page["source"].value, page["inventory file"].value = InventorySource.FILE, INVENTORIES / "december.json"
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: bool(app.window.findChildren(ChangesPage)))
    changes = visible_widget(app, ChangesPage)
    assert label_text(changes, "verdict") == "11 changes since 2026-11-25 08:00."
    press(qtbot, changes.window(), "cancel")
    qtbot.waitUntil(lambda: len(cluster_of(app).readings.by_date) == 2)
    assert len(cluster_of(app).vms) == 120
    assert app.bridge is not None
    app.bridge.session.undo()
    qtbot.waitUntil(lambda: len(cluster_of(app).readings.by_date) == 1)

    run_command(app, "file.readings")
    readings = visible_widget(app, ReadingsPage)
    assert readings.answer.text.startswith("This is the first reading.")
    press(qtbot, readings.window(), "show findings")
    findings = readings.window().findChild(QListWidget, "findings list")
    assert findings is not None
    assert any("Predictive Failure" in findings.item(row).text() for row in range(findings.count()))
    findings.window().close()

    readings.add_files([str(INVENTORIES / name) for name in ("full-hosts.json", "december.json", "november.json")])
    qtbot.waitUntil(lambda: readings.list.topLevelItemCount() == 2)
    added, other, repeated = readings.result.text().splitlines()
    assert added == "1 reading was added."
    assert other.startswith("full-hosts.json can't be a reading of HVCL01")
    assert repeated.startswith("The lab already has the reading of november.json")
    assert (readings.answer.text, readings.changes.topLevelItemCount()) == ("11 changes since 2026-11-25 08:00.", 11)
    readings.list.setCurrentIndex(readings.list.model().index(1, 0))
    assert readings.answer.text == "This is the first reading. Select a later one to see what has changed."
    long = "Dynamic Memory of 512 MB to 1,024 GB"
    readings.changes.show_changes([InventoryChange(ChangeKind.CHANGED, "VM", "SQL1", long, "static memory")])
    assert readings.changes.columnWidth(2) > readings.changes.fontMetrics().horizontalAdvance(long) > 200
    qtbot.waitUntil(lambda: len(cluster_of(app).readings.by_date) == 2)
    for dialog in app.window.findChildren(QDialog):
        dialog.close()


@pytest.mark.parametrize("max_vms_on_thread", [500, 0])
def test_lab_of_an_earlier_version_has_its_first_state_as_a_reading(
    qtbot: QtBot,
    furnished: Callable[[ClusterRecord], Application],
    monkeypatch: pytest.MonkeyPatch,
    max_vms_on_thread: int,
) -> None:
    monkeypatch.setattr("hvgui.gui.widgets.worker_thread.MAX_VMS_ON_THREAD", max_vms_on_thread)
    app = furnished(replace(read_inventory(INVENTORIES / "november.json").record, readings=Readings()))
    run_command(app, "file.readings")
    readings = visible_widget(app, ReadingsPage)
    qtbot.waitUntil(readings.add.isEnabled)
    assert (readings.list.topLevelItemCount(), readings.findings.isEnabled()) == (1, False)
    readings.add_files([str(INVENTORIES / "december.json")])
    qtbot.waitUntil(lambda: readings.changes.topLevelItemCount() == 11)
    qtbot.waitUntil(lambda: len(cluster_of(app).readings.by_date) == 2)
    readings.window().close()
