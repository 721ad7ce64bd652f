"""The order in which a session's thread runs what is posted, and what closing it leaves undone."""

import threading
from concurrent.futures import Future

import pytest

from hvgui.real_cluster.following.session_thread import SessionThread


def thread_noting_in(done: list[str]) -> SessionThread:
    return SessionThread(lambda action: action(), lambda: done.append("tick"), lambda: done.append("end"))


def test_step_runs_what_was_posted_in_order_and_closing_drops_the_rest() -> None:
    done: list[str] = []
    thread = thread_noting_in(done)
    thread.post(lambda: done.append("first"))
    thread.post(lambda: done.append("second"))
    assert (thread.step(), thread.step()) == (True, False)
    thread.post(lambda: done.append("too late"))
    thread.close(0)
    assert done == ["first", "second", "tick", "tick", "end"]
    assert thread.calculate(int).cancelled()
    with pytest.raises(RuntimeError, match="closed"):
        thread.step()


def test_started_thread_runs_the_actions_itself_and_refuses_steps() -> None:
    done: list[str] = []
    runner: Future[threading.Thread] = Future()
    thread = thread_noting_in(done)
    thread.post(lambda: runner.set_result(threading.current_thread()))
    thread.start()
    with pytest.raises(RuntimeError, match="its own thread"):
        thread.step()
    assert runner.result(60) is not threading.current_thread()
    thread.close(60)
    assert (done[-1], runner.result().is_alive()) == ("end", False)
