"""Previews go to the first worker, which has the state of the one before, and other work keeps out of their way."""

import os
from concurrent.futures import Executor, Future
from concurrent.futures.process import BrokenProcessPool

import pytest

from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.workers.process_pool import WorkerPool
from hvgui.lab.workers.worker_choice import ChoosingExecutor
from tests.harness.answers.slow_questions import process_id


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
    executor = ChoosingExecutor([first, second])
    executor.submit_to_first(lambda: "sketch").add_done_callback(lambda _: executor.submit_to_first(lambda: "verdict"))
    first.finish()

    assert ([call() for call, _ in first.work], second.work) == (["sketch", "verdict"], [])


def test_other_work_leaves_the_first_worker_to_previews_once_a_second_has_started() -> None:
    first, second = Worker(), Worker()
    executor = ChoosingExecutor([first, second])
    executor.submit(str, "alone")
    first.finish()
    executor.submit(str, "needs no second process")
    executor.submit(str, "beside it")
    first.finish()
    second.finish()
    executor.submit(str, "health")
    executor.submit_to_first(lambda: "preview")

    assert [call() for call, _ in first.work] == ["alone", "needs no second process", "preview"]
    assert [call() for call, _ in second.work] == ["beside it", "health"]


def test_waiting_work_takes_the_worker_that_is_idle_next_unless_it_was_canceled() -> None:
    first, second = Worker(), Worker()
    executor = ChoosingExecutor([first, second])
    long, short, canceled, waiting = (executor.submit(str, number) for number in range(4))
    assert canceled.cancel()
    second.finish()
    second.finish()

    assert (long.done(), short.result(0), waiting.result(0)) == (False, "1", "3")


@pytest.mark.parametrize("cancels", [True, False])
def test_shutdown_leaves_nobody_waiting(cancels: bool) -> None:
    executor = ChoosingExecutor([Worker()])
    executor.submit(str)
    waiting = executor.submit(str)
    executor.shutdown(cancel_futures=cancels)

    assert waiting.cancelled() if cancels else isinstance(waiting.exception(0), BrokenProcessPool)
    with pytest.raises(RuntimeError):
        executor.submit(str)


@pytest.mark.slow
def test_previews_have_one_process_and_other_questions_the_other() -> None:
    pool = ForecastPool()
    try:
        started = set()
        while len(started) < 2:
            together = [pool._workers.submit(os.getpid) for _ in range(2)]
            started.update(answer.result(120) for answer in together)
        previews, others = (
            {pool.beside(process_id, None, is_preview=is_preview).future.result(120) for _ in range(4)}
            for is_preview in (True, False)
        )
    finally:
        pool.close()

    assert len(previews) == len(others) == 1
    assert previews != others


def test_work_waits_for_a_worker_that_is_about_to_be_idle_instead_of_starting_a_process() -> None:
    first, second = Worker(), Worker()
    executor = ChoosingExecutor([first, second])
    executor.expect_end(executor.submit(str, "warm up"))
    executor.submit_to_first(lambda: "preview")
    assert second.work == []
    first.finish()
    executor.submit(str, "health")

    assert [call() for call, _ in first.work] == ["warm up", "preview"]
    assert [call() for call, _ in second.work] == ["health"]


@pytest.mark.parametrize("first_work", ["warm-up", "canceled", "wanted"])
def test_pool_starts_a_second_process_only_beside_work_that_is_wanted(first_work: str) -> None:
    first, second = Worker(), Worker()
    pool = WorkerPool(2, chooses_workers=True)
    pool._executor = ChoosingExecutor([first, second])
    if first_work == "warm-up":
        pool.warm_up(str)
    else:
        calculation = pool.calculate(str)
    if first_work == "canceled":
        calculation.future.cancel()
    pool.calculate(str, wants_first=True)

    assert len(second.work) == (first_work == "wanted")


def test_warm_up_comes_after_all_other_work_of_the_first_worker_and_only_once() -> None:
    first, second = Worker(), Worker()
    executor = ChoosingExecutor([first, second])
    executor.submit(str, "failure").add_done_callback(lambda _: executor.submit_to_first(lambda: "preview"))
    executor.warm_up(lambda: "warm up")
    for _ in range(3):
        first.finish()

    assert [call() for call, _ in first.work] == ["failure", "preview", "warm up"]
    assert second.work == []


def test_work_that_waits_for_a_warm_up_is_answered_if_that_process_crashes() -> None:
    first, second = Worker(), Worker()
    with WorkerPool(2, chooses_workers=True) as pool:
        pool._executor = ChoosingExecutor([first, second])
        pool.warm_up(str)
        preview = pool.submit(str, "preview")
        first.work[0][1].set_exception(BrokenProcessPool("killed"))

        assert preview.result(timeout=60) == "preview"
