"""The example at the top of `job.py` runs as printed."""

import doctest

import pytest
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.gui.jobs import job
from hvgui.gui.shell.application import Application

pytestmark = pytest.mark.slow


def test_example_of_a_job_runs_as_printed(qtbot: QtBot, styled_application: QApplication) -> None:
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    try:
        app.open_first("small-business-2")
        qtbot.waitUntil(lambda: app.window.panes is not None)
        app.bridge.session.pause()
        qtbot.waitUntil(lambda: not app.bridge.pace.playing)
        result = doctest.testmod(job, extraglobs={"bridge": app.bridge, "wait_until": qtbot.waitUntil})
    finally:
        app.window.close()
        app.close()
        app.deleteLater()
    assert result.attempted and not result.failed
