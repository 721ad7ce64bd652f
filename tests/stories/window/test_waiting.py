"""A story's wait that can't succeed ends early, and says what it saw."""

from __future__ import annotations

import pytest
from PySide6.QtWidgets import QLabel, QVBoxLayout, QWidget
from pytestqt.exceptions import TimeoutError as WaitedInVainError

import patience
from small_cluster import small_record, small_vm


@pytest.fixture(autouse=True)
def _impatient(monkeypatch):
    monkeypatch.setattr(patience, "_IDLE_PROCESSOR_SECONDS", float("inf"))


def test_wait_says_what_it_saw_when_nothing_is_at_work(qtbot, monkeypatch):
    window = QWidget()
    qtbot.addWidget(window)
    label = QLabel("Still waiting")
    QVBoxLayout(window).addWidget(label)
    window.show()

    def shown_text():
        return label.text()

    monkeypatch.setattr(patience, "QUIET_SECONDS", 0.0)
    with pytest.raises(WaitedInVainError, match="nothing is at work") as failure:
        qtbot.waitUntil(lambda: shown_text() == "Done")
    assert "shown_text returned 'Still waiting'" in str(failure.value)
    assert "['Still waiting']" in str(failure.value)


@pytest.mark.thorough
def test_wait_ends_although_the_clock_plays(qtbot, furnished, monkeypatch):
    app = furnished(small_record(vms=(small_vm(),)))
    app.bridge.session.play()
    qtbot.waitUntil(lambda: app.bridge.pace.playing)
    with monkeypatch.context() as patch, pytest.raises(WaitedInVainError, match="the clock took"):
        patch.setattr(patience, "QUIET_SECONDS", 0.0)
        patch.setattr(patience, "MAX_STEPS", 0)
        qtbot.waitUntil(lambda: False)
