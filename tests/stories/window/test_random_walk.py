"""Clicking at random raises no error, however small the lab is. `tests/bench/random_walk.py` walks much further."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path

import pytest
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.gui.shell.application import Application
from hvgui.gui.tables.record_table import RecordTable
from window_walk import LABS, Walk, WalkedLab

Expectation = Callable[..., AbstractContextManager[object]]
_ACTIONS = 60


@pytest.fixture(autouse=True)
def _in_lockstep() -> None:
    """The walk waits by itself, so that frames and answers also arrive in the middle of a visit."""


@pytest.fixture
def empty_app(qtbot: QtBot, styled_application: QApplication) -> Iterator[Application]:
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    yield app
    app.window.close()
    app.close()
    app.deleteLater()


@pytest.mark.thorough
@pytest.mark.parametrize("lab", LABS, ids=str)
def test_walk_raises_no_error(empty_app: Application, tmp_path: Path, lab: WalkedLab) -> None:
    walk = Walk(empty_app, LABS.index(lab), tmp_path)
    walk.run(lab, _ACTIONS)
    assert "\n".join(walk.faults) == ""
    assert {"command", "tab"} <= {kind for kind, _ in walk.seen}


@pytest.mark.thorough
def test_walk_notices_a_page_that_raises(
    empty_app: Application, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, expect_log: Expectation
) -> None:
    def fail(_table: RecordTable, _refresh: object) -> bool:
        raise KeyError("planted")

    monkeypatch.setattr(RecordTable, "_may_rearrange", fail)
    walk = Walk(empty_app, 0, tmp_path)
    with expect_log("Uncaught error"):
        walk.run(LABS[0], 1_000)
    assert "KeyError: 'planted'" in walk.faults[0]
