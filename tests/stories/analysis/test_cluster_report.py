"""The cluster report, from the button in the header to the browser."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.features.analysis import report_dialog
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.dialogs import PageDialog
from small_cluster import small_record
from user_actions import press, run_command, select_object

_LONG_MS = 30_000


def test_the_report_opens_in_the_browser_with_its_forecast(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], monkeypatch: pytest.MonkeyPatch
) -> None:
    viewed: list[Path] = []
    monkeypatch.setattr(report_dialog, "view_report", lambda path: viewed.append(path) or "")
    app = furnished(small_record())
    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.status-report")
    (dialog,) = (one for one in app.window.findChildren(PageDialog) if one.isVisible())
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: bool(viewed), timeout=_LONG_MS)
    page = viewed[0].read_text(encoding="utf-8")
    assert "fails</" in page
    assert "<h2>Virtual machines</h2>" in page
    dialog.reject()
