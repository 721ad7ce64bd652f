"""The start page is painted before the cluster's records and the commands are imported, and is usable at once."""

import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QFileDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.results.tones import Ink
from hvgui.exchange.building.sample_catalog import sample_infos
from hvgui.gui.features.capacity.tab import CapacityTab
from hvgui.gui.features.health.tab import HealthTab
from hvgui.gui.features.health.votes_panel import VotesPanel
from hvgui.gui.features.history.event_log import EventArea
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.shell.help.context_help import topic_of_page
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.style.theme import Theme
from tests.harness.lazy_imports import needs_lazy_imports

_HEAVY = {"jinja2", "logging.handlers", "msgspec", "numpy", "platformdirs", "pyqtgraph", "socket", "sqlite3", "tomllib"}
_MAX_OWN_MODULES = 55
_MAX_IN_A_TURN = 150
"""A module takes about half a millisecond, and a pause may take a quarter of a second."""
_START = """
import builtins, sys
from PySide6.QtCore import QTimer
from PySide6.QtWidgets import QApplication, QMainWindow
from hvgui.cli import main
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.shell import application
from hvgui.gui.shell.start_page import StartCard

def own():
    return sum(name.startswith("hvgui") for name in sys.modules)

def paint(card, event, paint=StartCard.paintEvent):
    if not steps:
        print(*sys.modules)
        steps.append(0)
        card.window().equipped.connect(lambda: QTimer.singleShot(0, QApplication.quit))
    paint(card, event)

def step(slices, step=Slices._run_next_slice):
    before = own()
    step(slices)
    steps.append(own() - before)

steps = []
application._AFTER_START_MS = 60_000
StartCard.paintEvent, Slices._run_next_slice = paint, step
main([])
print(max(steps), "numpy" in sys.modules, builtins.__import__.__name__)
"""


@pytest.mark.slow
@needs_lazy_imports
def test_few_modules_are_imported_before_the_first_paint_and_in_each_step_after_it(tmp_path: Path) -> None:
    home = {name: str(tmp_path) for name in ("XDG_DATA_HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "HOME")}
    child = subprocess.run(
        [sys.executable, "-c", _START], env=os.environ | home, capture_output=True, text=True, check=True, timeout=120
    )
    painted, (in_a_turn, has_numpy, import_hook) = (line.split() for line in child.stdout.splitlines())
    own = [name for name in painted if name.startswith("hvgui")]
    assert not _HEAVY.intersection(painted)
    assert len(own) <= _MAX_OWN_MODULES, own
    assert 0 < int(in_a_turn) <= _MAX_IN_A_TURN
    assert has_numpy == "False"
    assert import_hook != "__feature_import__", "PySide's hook reads the source of every imported module"


@pytest.fixture
def early(qtbot: QtBot, qapp: QApplication, monkeypatch: pytest.MonkeyPatch) -> Iterator[MainWindow]:
    """A painted window whose steps after the first paint never get their turn."""
    monkeypatch.setattr(Slices, "begin", lambda *_, **__: None)
    theme = Theme(qapp)
    theme.apply("light")
    window = MainWindow(theme)
    qtbot.addWidget(window)
    with qtbot.waitActive(window):
        window.show()
        window.activateWindow()
    assert window._controls is None
    yield window
    window.close()


@pytest.mark.slow
def test_window_looks_the_same_before_and_after_the_commands_are_loaded(early: MainWindow) -> None:
    before = early.grab().toImage()
    assert early.registry.actions
    QApplication.processEvents()
    assert early.grab().toImage() == before


def test_action_is_created_once_and_only_when_it_is_needed(early: MainWindow) -> None:
    actions = early.registry.actions
    early.registry.refresh()
    waiting = set(actions) - {action.command.id for action in actions.created()}
    assert len(waiting) > len(actions) / 2
    first = actions[min(waiting)]
    assert first in actions.created()
    assert actions[min(waiting)] is first


@pytest.mark.slow
def test_shortcut_works_before_the_commands_are_loaded(qtbot: QtBot, early: MainWindow) -> None:
    qtbot.keyClick(early.focusWidget(), Qt.Key.Key_O, Qt.KeyboardModifier.ControlModifier)
    early.findChild(QFileDialog).reject()


@pytest.mark.parametrize("by_mouse", [True, False])
def test_menu_opens_before_the_commands_are_loaded(qtbot: QtBot, early: MainWindow, by_mouse: bool) -> None:
    bar = early.menuBar()
    if by_mouse:
        qtbot.mouseClick(bar, Qt.MouseButton.LeftButton, pos=bar.actionGeometry(bar.actions()[0]).center())
    else:
        qtbot.keyClick(early.focusWidget(), Qt.Key.Key_F, Qt.KeyboardModifier.AltModifier)
    menu = QApplication.activePopupWidget()
    assert early.registry.actions["file.open"] in menu.actions()
    menu.close()


def test_start_page_has_every_sample_with_its_title(early: MainWindow) -> None:
    page = early.opening_page.first
    titles = {card.objectName(): card.text() for card in page.cards}
    assert titles == {f"welcome {one.name}": one.title for one in sample_infos()}


@pytest.mark.slow
def test_pages_of_health_and_capacity_are_not_built_with_the_lab(window: MainWindow) -> None:
    assert [window.findChild(kind)._page for kind in (HealthTab, CapacityTab)] == [None, None]


@pytest.mark.slow
def test_votes_are_built_when_they_are_opened_and_have_their_own_help(window: MainWindow) -> None:
    details = window.panes.details
    assert details.findChild(VotesPanel) is None
    window.services.run_command("cluster.health", "votes")
    assert isinstance(details.health.page.shown_panel, VotesPanel)
    assert topic_of_page(details.health.page.shown_panel, Kind.CLUSTER) == "quorum"


@pytest.mark.slow
def test_page_of_events_is_built_when_it_is_opened_and_has_heard_what_came_before(window: MainWindow) -> None:
    panes = window.panes
    assert panes.details.findChild(EventArea) is None
    event = Event(serial=10_000, time_ns=0, code="request-refused", message="Heard", level=Level.WARNING)
    window.context.bridge.events_arrived.emit((event,))
    panes.show_tab(Ref(Kind.EVENTS), "events")
    pane = panes.details.shown_tab.area.pane
    assert event in pane.model.events
    assert panes.list_in_sight(None) is pane.view
    pane.message_wanted.emit("Passed on", Ink.ACCENT)
    assert window.notice.text == "Passed on"


@pytest.mark.slow
@needs_lazy_imports
def test_lab_opens_without_the_modules_of_its_long_questions_and_of_following() -> None:
    code = "import sys, hvgui.lab.running.session, hvgui.gui.shell.panes.lab_panes; print(*sys.modules)"
    child = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    later = tuple(f"hvgui.lab.{name}" for name in ("health", "capacity", "maintenance", "validation"))
    later += ("hvgui.exchange.recording", "hvgui.real_cluster", "hvgui.gui.shell.following")
    later += (
        "multiprocessing",
        "hvgui.lab.forecasts.nodes.drains",
        "hvgui.gui.details.summary_tab",
        "hvgui.gui.widgets.dialogs",
    )
    assert [name for name in child.stdout.split() if name.startswith(later)] == []


@pytest.mark.slow
@needs_lazy_imports
def test_the_overview_does_not_wait_for_pyqtgraph() -> None:
    code = "import sys, hvgui.gui.features.overview.tab; print('pyqtgraph' in sys.modules)"
    child = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert child.stdout.strip() == "False"


_PRELOAD = """
import sys
import shiboken6
from PySide6.QtCore import QEventLoop, QObject
from PySide6.QtWidgets import QApplication
from hvgui.gui.shell.application import Preloader

application = QApplication([])
preloader = Preloader(application)
preloader.start()
print("pyqtgraph" in sys.modules)
while "hvgui.gui.settings.window" not in sys.modules:
    application.processEvents(QEventLoop.ProcessEventsFlag.WaitForMoreEvents)
preloader.stop()
objects = [one for one in shiboken6.getAllValidWrappers() if isinstance(one, QObject)]
print("pyqtgraph" in sys.modules, all(one.thread() is application.thread() for one in objects))
"""


@pytest.mark.slow
@needs_lazy_imports
def test_preloading_imports_pyqtgraph_later_and_leaves_no_object_on_another_thread() -> None:
    child = subprocess.run([sys.executable, "-c", _PRELOAD], capture_output=True, text=True, check=True, timeout=120)
    assert child.stdout.split() == ["False", "True", "True"]
