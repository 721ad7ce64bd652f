"""Opening the practice cluster, as the window does."""

from concurrent.futures import Future

import pytest

from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepGoal
from hvgui.gui.shell.following.connecting import follow_practice_cluster

pytestmark = pytest.mark.slow


def _recorded(session, step):
    """Only the session's own thread may write to its recording."""
    answer = Future()
    session.thread.post(lambda: answer.set_result(session.live.record_step(step)))
    return answer.result(60)


def test_practice_cluster_says_that_it_has_started_over_if_steps_were_carried_out_on_it() -> None:
    notices = []
    for number in "12":
        session, _ = follow_practice_cluster(lambda _: None)
        step = SentStep(
            session.live.recording_clock.now_ms(), number, "Start APP01", "me", StepGoal(RealStepKind.START, "HV01"), ""
        )
        notices.append(session.notice)
        assert _recorded(session, step) == ""
        session.close()
    assert ["starts over" in notice for notice in notices] == [False, True]
