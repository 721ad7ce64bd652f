"""Clicking at random raises no error and freezes nothing, however small or imperfect the lab is.

`tests/bench/searches/random_walk.py` walks much further.
"""

import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path

import pytest
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.gui.shell.application import Application
from hvgui.gui.tables.record_table import RecordTable
from tests.harness.window.walked_labs import LABS
from tests.harness.window.window_walk import Walk, last_actions

pytestmark = pytest.mark.slow

Expectation = Callable[..., AbstractContextManager[object]]
_ACTIONS = 60
_FREEZING_WALK = """
import itertools, pathlib, sys
from tests.bench.searches import random_walk
from tests.harness.window import freeze_watch
from hvgui.gui.features.vms.checkpoints.tree import SnapshotTree

def loop_outside_python(_tree, _cluster, vm):
    if vm.snapshots and not vm.current_snapshot:
        freeze_watch.MAX_PROCESSOR_SECONDS = 0.1
        freeze_watch.FreezeWatch().note_life()
        all(itertools.repeat(True))

SnapshotTree.show_vm = loop_outside_python
random_walk.take_walk(random_walk.ImportedLab("unsound"), 8, 1_000, pathlib.Path(sys.argv[1]))
"""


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


@pytest.mark.parametrize("seed", range(len(LABS)), ids=lambda seed: f"{seed}-{LABS[seed]}")
def test_walk_raises_no_error_and_never_freezes(
    empty_app: Application, tmp_path: Path, capfd: pytest.CaptureFixture[str], seed: int
) -> None:
    walk = Walk(empty_app, seed, tmp_path)
    with capfd.disabled():  # A freeze ends the process, and its stack has to be seen.
        walk.run(LABS[seed], _ACTIONS)
    assert "\n".join(walk.faults) == ""
    assert {"command", "tab"} <= {kind for kind, _ in walk.seen}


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


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no timer for processor time")
def test_walk_finds_a_tab_that_freezes_for_a_flaw_of_the_import_and_says_where(tmp_path: Path) -> None:
    command = [sys.executable, "-c", _FREEZING_WALK, str(tmp_path)]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.returncode == -signal.SIGVTALRM, ended.stderr
    assert "in loop_outside_python" in ended.stderr
    assert "show " in last_actions(tmp_path)
