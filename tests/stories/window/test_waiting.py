"""A story's wait that can't succeed ends early, and says what it saw."""

import pytest
from PySide6.QtWidgets import QLabel, QVBoxLayout, QWidget
from pytestqt.exceptions import TimeoutError as WaitedInVainError

from tests.harness.window import patience

pytestmark = pytest.mark.slow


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


def test_steps_of_a_playing_clock_count_as_work_only_up_to_a_limit(monkeypatch):
    monkeypatch.setattr(patience, "QUIET_SECONDS", 0.0)
    monkeypatch.setattr(patience, "MAX_STEPS", 3)
    wait = patience.Patience()
    reasons = []
    for _ in range(4):
        wait.note_step()
        reasons.append(wait.reason_to_give_up())
    assert reasons == [None, None, None, "the clock took 4 steps"]
