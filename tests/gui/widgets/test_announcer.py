"""A screen reader hears a new answer once."""

from collections.abc import Callable, Iterator

import pytest
from PySide6.QtCore import QTimer
from PySide6.QtWidgets import QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.gui.widgets import announcer
from hvgui.gui.widgets.message_banner import MessageBanner

Hear = Callable[..., list[str]]


@pytest.fixture
def banner(qtbot: QtBot) -> Iterator[MessageBanner]:
    window = QWidget()
    qtbot.addWidget(window)
    made = MessageBanner(window, "answer")
    window.show()
    window.activateWindow()
    qtbot.waitUntil(window.isActiveWindow)
    yield made
    window.close()


@pytest.fixture
def hear(banner: MessageBanner, monkeypatch: pytest.MonkeyPatch) -> Hear:
    """Shows answers in quick succession, lets them settle, and returns what was spoken."""
    spoken: list[str] = []
    monkeypatch.setattr(announcer, "is_screen_reader_on", lambda: True)
    monkeypatch.setattr(
        announcer.QtGui.QAccessible, "updateAccessibility", lambda event: spoken.append(event.message())
    )

    def show(*briefs: Brief) -> list[str]:
        spoken.clear()
        for brief in briefs:
            banner.show_brief(brief)
        timer = banner.findChild(QTimer)
        if timer.isActive():
            timer.stop()
            timer.timeout.emit()
        return list(spoken)

    return show


def _running(left: str, node: str = "HOST1") -> Brief:
    return Brief(f"Moving to {node}, {left} left", Rating.IN_PROGRESS, figures=(Figure(left, "left"),))


def test_running_figures_are_spoken_once_and_the_result_again(hear: Hear) -> None:
    assert hear(_running("1 min 02 s")) == [_running("1 min 02 s").spoken]
    assert hear(_running("59 s")) == hear(_running("300 ms")) == []
    assert len(hear(_running("300 ms", "HOST2"))) == 1
    assert len(hear(Brief("It has moved", Rating.GOOD))) == 1


def test_answer_between_two_keys_is_not_spoken(hear: Hear) -> None:
    good = Brief("It fits", Rating.GOOD)
    assert hear(Brief("Checking..."), good) == [good.spoken]
    assert hear(Brief("Checking..."), good) == []


def test_same_words_are_spoken_again_for_another_question(hear: Hear, banner: MessageBanner) -> None:
    hear(_running("9 s"))
    banner.announcer.expect_new_answer()
    assert hear(_running("20 s")) == [_running("20 s").spoken]


def test_hidden_answer_is_not_spoken(hear: Hear, banner: MessageBanner) -> None:
    banner.hide()
    assert hear(_running("9 s")) == []
