"""A standing question is asked again after each change, and never passes an old answer off as current."""

from concurrent.futures import Future

import pytest
from PySide6.QtCore import QObject, QTimer
from pytestqt.qtbot import QtBot

from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.live_query import LiveQuery
from tests.harness.window.mock_session import MockSession


class Owner(QObject):
    """Has a question whose answers the test gives."""

    def __init__(self, bridge: Bridge, debounce_ms: int = 0) -> None:
        super().__init__(bridge)
        self.bridge, self.nodes_up = bridge, 2
        self.sent: list[Future[str]] = []
        self.heard: list[str] = []
        self.question = LiveQuery(
            "test", bridge, self, self._send, debounce_ms=debounce_ms, depends_on=lambda: self.nodes_up
        )
        self.question.answered.connect(self.heard.append)
        self.question.failed.connect(self.heard.append)
        self.question.outdated.connect(lambda: self.heard.append("outdated"))
        self.question.watch(is_wanted=True)

    def _send(self) -> Future[str]:
        self.sent.append(Future())
        return self.sent[-1]

    def answer(self, text: str, number: int = -1) -> None:
        self.sent[number].set_result(text)
        self.bridge.tick()

    def end_wait(self) -> None:
        timer = self.question.findChild(QTimer)
        assert timer is not None and timer.isActive()
        timer.stop()
        timer.timeout.emit()


@pytest.fixture
def owner(office_bridge: Bridge) -> Owner:
    return Owner(office_bridge)


def test_answer_is_discarded_when_the_user_changes_the_lab_meanwhile(owner: Owner, mock_session: MockSession) -> None:
    owner.sent[0].set_running_or_notify_cancel()
    mock_session.command("Crash NODE1")
    owner.answer("old", 0)
    assert (owner.heard, owner.question.is_current, owner.question.is_busy) == (["outdated"], False, True)
    owner.answer("new")
    assert (owner.heard[1:], owner.question.is_current, owner.question.is_busy) == (["new"], True, False)
    mock_session.command("Crash NODE1")
    owner.bridge.tick()
    assert owner.question.is_current, "the same timeline again is no change"
    owner.bridge.world_replaced.emit(mock_session.opening())
    assert (owner.question.is_current, len(owner.sent)) == (False, 3)


def test_hidden_answer_is_outdated_but_only_calculated_when_shown(owner: Owner, mock_session: MockSession) -> None:
    owner.question.watch(is_wanted=False)
    owner.question.watch(is_wanted=True)
    assert [future.cancelled() for future in owner.sent] == [True, False]
    owner.answer("first")
    owner.question.watch(is_wanted=False)
    mock_session.command("Crash NODE1")
    owner.bridge.tick()
    assert (owner.question.is_current, len(owner.sent)) == (False, 2)
    owner.question.watch(is_wanted=True)
    assert len(owner.sent) == 3


def test_changes_in_quick_succession_are_asked_about_once(office_bridge: Bridge, qtbot: QtBot) -> None:
    owner = Owner(office_bridge, debounce_ms=60_000)
    owner.question.outdate()
    owner.question.outdate()
    assert (owner.question.is_busy, owner.sent) == (True, [])
    owner.question.hurry()
    qtbot.waitUntil(lambda: len(owner.sent) == 1)


def test_question_is_asked_again_when_what_it_depends_on_differs(owner: Owner) -> None:
    owner.answer("first")
    owner.question.look_for_change()
    assert owner.question.is_current
    owner.nodes_up = 1
    owner.question.look_for_change()
    owner.question.look_for_change()
    assert (owner.heard, len(owner.sent)) == (["first", "outdated"], 2)


def test_refresh_waits_for_the_answer_on_its_way_and_leaves_it_current(owner: Owner) -> None:
    owner.question.refresh_in(60_000)
    owner.end_wait()
    owner.answer("first", 0)
    owner.end_wait()
    assert (owner.heard, owner.question.is_current, len(owner.sent)) == (["first"], True, 2)
    owner.sent[1].set_exception(RuntimeError("A process has ended."))
    owner.bridge.tick()
    assert (owner.heard[1:], owner.question.is_current) == (["A process has ended"], False)


def test_question_that_others_keep_replacing_is_given_up(owner: Owner) -> None:
    for _ in range(3):
        owner.sent[-1].cancel()
        owner.bridge.tick()
        owner.end_wait()
    owner.sent[-1].cancel()
    owner.bridge.tick()
    assert (owner.heard, owner.question.is_busy) == (["the lab is busy or was closed"], False)


def test_canceled_question_rests_until_the_next_change(owner: Owner, mock_session: MockSession) -> None:
    owner.question.cancel()
    owner.question.watch(is_wanted=False)
    owner.question.watch(is_wanted=True)
    assert (owner.question.is_busy, [future.cancelled() for future in owner.sent]) == (False, [True])
    mock_session.command("Crash NODE1")
    owner.bridge.tick()
    assert len(owner.sent) == 2


def test_answer_does_not_wait_for_the_next_tick(owner: Owner, qtbot: QtBot) -> None:
    owner.bridge.findChild(QTimer, "bridge tick").setInterval(3_600_000)
    owner.bridge.start()
    owner.sent[-1].set_result("soon")
    qtbot.waitUntil(lambda: owner.heard == ["soon"])
