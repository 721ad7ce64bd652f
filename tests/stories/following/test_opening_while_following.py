"""No way of opening something ends the following of a cluster, or its recording, unasked."""

from collections.abc import Callable
from pathlib import Path

import pytest
from PySide6.QtCore import QMimeData, QPointF, Qt, QUrl
from PySide6.QtGui import QDropEvent
from PySide6.QtTest import QTest
from PySide6.QtWidgets import QApplication, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.exchange.building.lab_plan import ARTICLE
from hvgui.exchange.building.samples import sample
from hvgui.gui.shell import new_instance
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.style.settings import remember_file
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.running.session import Session
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.user_actions import trigger

pytestmark = pytest.mark.slow

Way = Callable[[MainWindow, Path], object]


def _drop(window: MainWindow, path: Path) -> None:
    data = QMimeData()
    data.setUrls([QUrl.fromLocalFile(str(path))])
    window.dropEvent(
        QDropEvent(QPointF(), Qt.DropAction.CopyAction, data, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier)
    )


def _recent(window: MainWindow, path: Path) -> None:
    remember_file(str(path))
    BY_ID["file.recent"].choices(window.context)[0].run(window.context)


def _tour(window: MainWindow, _path: Path) -> None:
    trigger(window.registry.actions["help.tour"])
    window.findChild(QPushButton, "confirm tour").click()


WAYS: dict[str, Way] = {
    "open": lambda window, path: window.services.open_path(str(path)),
    "drop": _drop,
    "recent": _recent,
    "sample": lambda window, _: BY_ID["file.sample"].choices(window.context)[0].run(window.context),
    "tour": _tour,
    "create": lambda window, _: window.services.open_requested.emit(WhatToOpen(plan=ARTICLE)),
}


@pytest.fixture
def followed(follow: Callable[..., FollowedWindow]) -> FollowedWindow:
    return follow(sample("small-business"))


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    Session.new(sample("article-lab"), path=tmp_path / "other.hvlab").close()
    return tmp_path / "other.hvlab"


def _press_enter(question: QuestionDialog) -> None:
    QTest.keyClick(question.focusWidget() or question, Qt.Key.Key_Return)


def _question(window: MainWindow) -> QuestionDialog:
    (box,) = (box for box in window.findChildren(QuestionDialog, "leaving cluster") if box.isVisible())
    return box


def _assert_still_recorded(followed: FollowedWindow) -> None:
    before_ns = followed.bridge.time_ns
    followed.read(5)
    assert followed.bridge.session is followed.session
    assert followed.bridge.time_ns > before_ns
    assert followed.bridge.following.recording is not None


@pytest.mark.parametrize("way", WAYS)
def test_each_way_asks_and_offers_a_new_window(
    qtbot: QtBot, followed: FollowedWindow, lab: Path, monkeypatch: pytest.MonkeyPatch, way: str
) -> None:
    started: list[str] = []
    monkeypatch.setattr(new_instance, "start_window", lambda what, _speed: not started.append(what))
    WAYS[way](followed.window, lab)
    qtbot.keyClick(_question(followed.window), Qt.Key.Key_Escape)
    _assert_still_recorded(followed)
    assert started == []

    WAYS[way](followed.window, lab)
    _press_enter(_question(followed.window))
    qtbot.waitUntil(lambda: len(started) == 1)
    _assert_still_recorded(followed)
    if way in ("sample", "tour"):
        assert sample(started[0]).nodes
    else:
        Session.open(Path(started[0])).close()


def test_lab_takes_the_place_of_the_cluster_if_the_user_says_so(
    qtbot: QtBot, followed: FollowedWindow, lab: Path
) -> None:
    followed.window.services.open_path(str(lab))
    _question(followed.window).findChild(QPushButton, "open here").click()
    qtbot.waitUntil(lambda: followed.bridge.following is None)
    assert followed.source.is_closed


def test_enter_stays_with_the_cluster_when_another_is_to_be_followed(followed: FollowedWindow) -> None:
    followed.app.open(WhatToOpen(is_practice=True))
    _press_enter(_question(followed.window))
    _assert_still_recorded(followed)


def test_second_start_on_the_recording_leaves_it_running(
    qtbot: QtBot, followed: FollowedWindow, styled_application: QApplication
) -> None:
    """A second start opens the newest of the recent files if the user prefers that, and that is the recording."""
    second = Application(styled_application)
    qtbot.addWidget(second.window)
    second.open_first(str(followed.session.path))
    qtbot.waitUntil(lambda: second.bridge is not None)
    assert second.bridge.following.is_replay
    _assert_still_recorded(followed)
    second.window.close()
    second.deleteLater()
    _assert_still_recorded(followed)
