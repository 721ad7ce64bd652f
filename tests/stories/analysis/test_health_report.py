"""The Health report, from the menu to the browser."""

from collections.abc import Callable
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.features.analysis import health_report_dialog
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.form_dialog import FormDialog
from tests.harness.clusters.ailing_cluster import ailing_record
from tests.harness.window.user_actions import press, run_command

pytestmark = pytest.mark.slow


def test_report_is_saved_where_the_user_says_and_opens(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    viewed: list[Path] = []
    monkeypatch.setattr(health_report_dialog, "view_report", lambda path: viewed.append(path) or "")
    app = furnished(ailing_record())
    run_command(app, "cluster.status-report")
    (dialog,) = (one for one in app.window.findChildren(FormDialog) if one.isVisible())
    page = dialog.page
    assert isinstance(page, health_report_dialog.HealthReportPage)
    page.file.value = tmp_path / "missing" / "ours"
    page.recheck()
    assert page.why_not() == "The folder doesn't exist."
    (tmp_path / "protected.html").touch(0o444)
    page.file.value = tmp_path / "protected"
    page.recheck()
    assert page.why_not() == "Can't write protected.html because it's write-protected."
    page.file.value = tmp_path / "ours"
    page.recheck()
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: bool(viewed))
    assert viewed == [tmp_path / "ours.html"]
    assert "PINNED has an ISO from a local disk" in viewed[0].read_text(encoding="utf-8")
    dialog.reject()
