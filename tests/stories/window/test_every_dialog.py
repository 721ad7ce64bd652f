"""Every dialog that a command opens is of one of three kinds, fits a laptop's screen, is filled, and needs no mouse."""

from collections.abc import Callable, Iterator

import pytest
from PySide6.QtCore import Qt
from PySide6.QtTest import QTest
from PySide6.QtWidgets import QDialog, QFileDialog
from pytestqt.qtbot import QtBot
from shiboken6 import isValid

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.building.samples import sample
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.compare_window import CompareWindow
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.gui.shell.following.rehearsing import RehearsalQuestion
from hvgui.gui.shell.following.self_test_dialog import SelfTestDialog
from hvgui.gui.shell.help.guide import GuideWindow
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.style.screen_fit import ScrolledWindow
from hvgui.gui.widgets.graph_dialog import GraphDialog
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.maintenance.planning import Planner, Stage
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.blank_room import blank_height
from tests.harness.window.cut_text import cut_painted_texts, cut_texts
from tests.harness.window.every_dialog import dialogs_of, missed_by_tab, wait_for_all_work
from tests.harness.window.graph_actions import check_graphs
from tests.harness.window.layout_rest import restless_widgets
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen

pytestmark = pytest.mark.slow

_KINDS = (GraphDialog, SettingsWindow, QuestionDialog)
"""A job, and whatever else has its layout, is a `GraphDialog`."""
_OF_ITS_OWN_KIND = SelfTestDialog
"""It has no form, and its list of results needs the whole width. All other checks apply to it."""
_NOT_OUR_DIALOGS = (QFileDialog, GuideWindow)
"""The system draws the first. The second is a manual that stays open beside the work."""
_SHARES = 3
_MAX_BLANK_HEIGHT = 250
_KEEP_THEIR_SIZE = (CompareWindow, ConfirmStep)
"""The first is as large as its largest comparison. The second keeps room for its forecast, so that no button moves."""


@pytest.fixture(autouse=True)
def _quick_answers(forecasts_in_this_process: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """Two nights fill a plan's dialog as twenty do."""
    monkeypatch.setattr(Planner, "plan", _plan_two_nights)


def _plan_two_nights(planner, start, runs=2, stages=tuple(Stage), plan=Planner.plan):
    return plan(planner, start, min(runs, 2), stages)


def _tallest_blank(dialog: QDialog) -> int:
    """Look across the dialog, and at its answer alone."""
    parts = [dialog, dialog.answer] if isinstance(dialog, GraphDialog) else [dialog]
    return max(map(blank_height, parts))


def _faults_of(qtbot: QtBot, dialog: QDialog) -> Iterator[str]:
    if not isinstance(dialog, (*_KINDS, _OF_ITS_OWN_KIND)):
        yield f"{type(dialog).__name__} is none of the three kinds"
    assert_on_screen(dialog, LAPTOP)
    if not isinstance(dialog, _KEEP_THEIR_SIZE) and _tallest_blank(dialog) > _MAX_BLANK_HEIGHT:
        yield f"it has {_tallest_blank(dialog)} blank points: see fits_contents"
    if dialog.findChild(ScrolledWindow) is not None:
        yield "it only fits the screen by scrolling"
    if isinstance(dialog, GraphDialog) and not dialog.banner.words.text().strip():
        yield "its answer is blank"
    if isinstance(dialog, GraphDialog) and dialog.page.width() > dialog.form_area.viewport().width():
        yield f"its form is {dialog.page.width()} points wide, and cut off"
    yield from (f"cut off: {text}" for text in cut_texts(dialog) if not text.startswith("cell"))
    yield from (f"painted with an ellipsis: {text}" for text in cut_painted_texts(dialog))
    yield from (f"its layout never stops resizing {name}" for name in restless_widgets(dialog))
    check_graphs(dialog)
    yield from (f"Tab doesn't reach {name}" for name in missed_by_tab(dialog))
    # The first one may only cancel what is being read.
    for _ in range(2):
        if isValid(dialog) and dialog.isVisible():
            QTest.keyClick(dialog.focusWidget() or dialog, Qt.Key.Key_Escape)
        if isValid(dialog) and dialog.isVisible():
            qtbot.waitUntil(lambda: not isValid(dialog) or not dialog.page.why_not().endswith("in progress."))
    if isValid(dialog) and dialog.isVisible():
        yield "Escape doesn't close it"


def _check_dialogs(
    qtbot: QtBot, app: Application, scheme: str, share: int, followed: FollowedWindow | None = None
) -> None:
    app.theme.choose(scheme)
    faults = []
    count = 0
    try:
        for command, dialog in dialogs_of(app, COMMANDS[share::_SHARES], with_pages=scheme == "light"):
            if isinstance(dialog, _NOT_OUR_DIALOGS):
                continue
            count += 1
            opening_width = dialog.width()
            if isinstance(dialog, ConfirmStep):
                # Its forecast waits for a reading that begins after it has asked.
                qtbot.waitUntil(lambda dialog=dialog: not dialog._typing.isActive())
                followed.session.work()
                followed.read(1)
            # Otherwise the speed of the machine would decide whether a dialog is seen with its answer.
            wait_for_all_work(qtbot, app, dialog)
            if dialog.width() > opening_width:
                faults.append(f"{command}: its answer widens it from {opening_width} to {dialog.width()} points")
            faults += [f"{command}: {fault}" for fault in _faults_of(qtbot, dialog)]
    finally:
        app.theme.choose("system")
    assert not faults, "\n".join(faults)
    assert count > 5
    assert not app.errors.traces


@pytest.mark.parametrize("share", range(_SHARES))
@pytest.mark.parametrize(("lab", "scheme"), [("todays-business", "light"), ("hyperconverged", "dark")])
def test_dialogs_of_a_lab(
    qtbot: QtBot,
    furnished: Callable[[ClusterRecord], Application],
    monkeypatch: pytest.MonkeyPatch,
    lab: str,
    scheme: str,
    share: int,
) -> None:
    use_screen(monkeypatch, LAPTOP)
    _check_dialogs(qtbot, furnished(sample(lab)), scheme, share)


@pytest.mark.parametrize("share", range(_SHARES))
def test_dialogs_of_a_followed_cluster(
    qtbot: QtBot, follow: Callable[..., FollowedWindow], monkeypatch: pytest.MonkeyPatch, share: int
) -> None:
    use_screen(monkeypatch, LAPTOP)
    # It would close by itself as soon as its lab is ready.
    monkeypatch.setattr(RehearsalQuestion, "_open_window", lambda _question, _path: None)
    followed = follow(sample("todays-business"))
    _check_dialogs(qtbot, followed.app, "dark", share, followed)
    assert not followed.applied
