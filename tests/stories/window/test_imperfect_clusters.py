"""Everything in the window works on clusters as they really come.

`tests/bench/searches/imperfect_clusters.py` tries 200.
"""

from collections.abc import Iterator
from pathlib import Path

import pytest
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.gui.shell.application import Application
from tests.harness.inventories.imperfect_inventories import write_readings
from tests.harness.window.screens import LAPTOP_AT_150, assert_on_screen, use_screen
from tests.harness.window.window_tour import Tour

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _in_lockstep() -> None:
    """The tour waits by itself and runs in real time, so that frames and answers also arrive in the middle of steps."""


@pytest.fixture
def empty_app(qtbot: QtBot, styled_application: QApplication) -> Iterator[Application]:
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    yield app
    app.window.close()
    app.close()
    app.deleteLater()


@pytest.mark.parametrize(("seed", "share"), [(11, 0), (0, 1)])
def test_every_tab_dialog_and_story_works(
    empty_app: Application, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seed: int, share: int
) -> None:
    """One cluster has a pool, the other a SAN. Each opens half of the dialogs and tells half of the stories.

    That is on a laptop's screen at 150 %.
    """
    use_screen(monkeypatch, LAPTOP_AT_150)
    first, later = write_readings(seed, tmp_path)
    tour = Tour(empty_app, seed, tmp_path)
    tour.look_at = lambda window: assert_on_screen(window, LAPTOP_AT_150)
    with tour.watching():
        assert tour.open(first), tour.faults
        tour.see_tabs()
        tour.tell_stories(share, 2)
        tour.try_commands(share, 2)
        tour.read_again(later)
    assert "\n".join(tour.faults) == ""
    assert tour.counts["tabs"] > 40
    assert tour.counts["dialogs"] > 35
    stories = (*("migrate", "add disk", "import", "memory")[share::2], "read again")
    assert [story for story in stories if not tour.counts[f"{story} done"]] == []
