"""Work goes to the first idle worker, which has the state of the question before it."""

from __future__ import annotations

import os
from concurrent.futures import Executor, Future
from concurrent.futures.process import BrokenProcessPool

import pytest

from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.workers.first_idle import FirstIdleExecutor


class Worker(Executor):
    """Ends its work when the test says so."""

    def __init__(self) -> None:
        self.work = []

    def submit(self, fn, /):
        self.work.append((fn, Future()))
        return self.work[-1][1]

    def finish(self) -> None:
        call, answer = self.work[-1]
        answer.set_result(call())


def test_question_that_follows_from_an_answer_goes_to_the_same_worker() -> None:
    first, second = Worker(), Worker()
    executor = FirstIdleExecutor([first, second])
    executor.submit(str, "sketch").add_done_callback(lambda _: executor.submit(str, "verdict"))
    first.finish()

    assert ([call() for call, _ in first.work], second.work) == (["sketch", "verdict"], [])


def test_waiting_work_takes_the_worker_that_is_idle_next_unless_it_was_canceled() -> None:
    first, second = Worker(), Worker()
    executor = FirstIdleExecutor([first, second])
    long, short, canceled, waiting = (executor.submit(str, number) for number in range(4))
    assert canceled.cancel()
    second.finish()
    second.finish()

    assert (long.done(), short.result(0), waiting.result(0)) == (False, "1", "3")


@pytest.mark.parametrize("cancels", [True, False])
def test_shutdown_leaves_nobody_waiting(cancels: bool) -> None:
    executor = FirstIdleExecutor([Worker()])
    executor.submit(str)
    waiting = executor.submit(str)
    executor.shutdown(cancel_futures=cancels)

    assert waiting.cancelled() if cancels else isinstance(waiting.exception(0), BrokenProcessPool)
    with pytest.raises(RuntimeError):
        executor.submit(str)


@pytest.mark.thorough
def test_questions_in_a_row_reach_one_process_although_there_are_two() -> None:
    pool = ForecastPool()
    try:
        started = set()
        while len(started) < 2:
            together = [pool._workers.submit(os.getpid) for _ in range(2)]
            started.update(answer.result(120) for answer in together)
        in_a_row = {pool._workers.submit(os.getpid).result(120) for _ in range(6)}
    finally:
        pool.close()

    assert len(in_a_row) == 1
