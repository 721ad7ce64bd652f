"""Questions take turns on one thread, and canceling one neither waits nor holds up the next."""

import threading

import pytest

from hvgui.gui.model.question_thread import GiveWay, ask_on_thread, wait_for_questions
from tests.harness.window.patience import PATIENCE_SECONDS


def test_canceled_questions_end_at_their_next_step_and_the_next_one_follows() -> None:
    steps: list[str] = []
    has_begun = threading.Event()
    may_go_on = threading.Event()

    def slow(give_way: GiveWay) -> None:
        has_begun.set()
        may_go_on.wait(PATIENCE_SECONDS)
        steps.append("first step")
        give_way()
        steps.append("second step")

    running = ask_on_thread(slow)
    waiting = ask_on_thread(lambda _give_way: steps.append("never wanted"))
    last = ask_on_thread(lambda _give_way: tuple(steps))
    assert has_begun.wait(PATIENCE_SECONDS)
    assert running.cancel()
    assert waiting.cancel()
    may_go_on.set()
    wait_for_questions()
    assert last.result(0) == ("first step",)
    assert steps == ["first step"]


def test_error_goes_to_whoever_asked() -> None:
    answer = ask_on_thread(lambda _give_way: int("no number"))
    with pytest.raises(ValueError, match="no number"):
        answer.result(PATIENCE_SECONDS)
