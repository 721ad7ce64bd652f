"""A user without a cluster opens the inherited one from the start page, and saves its files to import them."""

from pathlib import Path

import pytest
from PySide6.QtWidgets import QApplication, QListWidget, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.gui.features.new_lab.import_cluster import InventorySource
from hvgui.gui.shell.application import Application
from tests.harness.window.user_actions import cluster_of, main_button, press, run_command, visible_page

pytestmark = pytest.mark.slow


def test_sample_opens_with_its_findings_and_its_files_can_be_saved(
    qtbot: QtBot, styled_application: QApplication, tmp_path: Path
) -> None:
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    app.open_first(None)
    app.window.show()
    press(qtbot, app.window, "welcome inherited-cluster")
    qtbot.waitUntil(lambda: app.window.findChild(QPushButton, "import notes") is not None)
    assert app.window.findChild(QListWidget, "findings list") is None
    press(qtbot, app.window, "import notes")
    findings = app.window.findChild(QListWidget, "findings list")
    assert any("Predictive Failure" in findings.item(row).text() for row in range(findings.count()))
    findings.window().close()
    assert len(cluster_of(app).readings.by_date) == 2

    run_command(app, "file.read-cluster")
    page = visible_page(app, "read cluster")
    page["source"].value = InventorySource.FILE
    page.copy_examples(str(tmp_path))
    assert page["inventory file"].value == tmp_path / "inherited-september.json"
    assert "were saved in" in page.answer.text
    assert main_button(page).isEnabled()
    page.window().close()
    app.window.close()
    app.close()
    app.deleteLater()
