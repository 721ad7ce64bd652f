"""A question fits its text, but not while the window manager is placing it."""

import pytest
from PySide6.QtCore import QCoreApplication, QEvent
from pytestqt.qtbot import QtBot

from hvgui.gui.widgets.question import QuestionDialog


def test_question_is_only_resized_once_it_is_on_screen(qtbot: QtBot, monkeypatch: pytest.MonkeyPatch) -> None:
    question = QuestionDialog(None, "Go on? " * 30, name="question", verb="Go on")
    qtbot.addWidget(question)
    fitted = []
    monkeypatch.setattr(question, "fit_to_text", lambda: fitted.append(question.windowHandle().isExposed()))
    question.show()
    QCoreApplication.sendEvent(question, QEvent(QEvent.Type.LayoutRequest))
    qtbot.waitUntil(lambda: bool(fitted))
    assert all(fitted)
