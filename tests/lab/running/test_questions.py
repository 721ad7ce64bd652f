"""Long calculations run in the background, can be canceled or replaced, and are never lost."""

import multiprocessing
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import CancelledError, Future, ProcessPoolExecutor, ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.forecast_pool import ForecastPool
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.questions import LongQuestions
from tests.harness.answers.slow_questions import crashing, endless, nodes_of, raising

PATIENCE_SECONDS = 30.0


@pytest.fixture
def pool() -> Iterator[ForecastPool]:
    made = ForecastPool()
    yield made
    made.close()


@pytest.fixture
def questions(pool: ForecastPool) -> Iterator[LongQuestions[int]]:
    with ThreadPoolExecutor(1, thread_name_prefix="hvgui-figures") as encoder:
        yield LongQuestions(pool, encoder)


def forked(record: ClusterRecord) -> Future[World]:
    future: Future[World] = Future()
    future.set_result(new_world(record, 1).fork())
    return future


def until(seen: Callable[[], bool]) -> None:
    give_up, pause = time.monotonic() + PATIENCE_SECONDS, threading.Event()
    while not seen():
        assert time.monotonic() < give_up
        pause.wait(0.005)


def test_question_is_answered_in_a_separate_process(record: ClusterRecord, questions: LongQuestions[int]) -> None:
    assert questions.fraction is None
    answer = questions.ask(forked(record), nodes_of)
    assert answer.result(PATIENCE_SECONDS) == 2
    assert len(multiprocessing.active_children()) >= 1
    assert questions.fraction is None


def test_running_question_reports_progress_and_yields_to_a_newer_one(
    record: ClusterRecord, questions: LongQuestions[int]
) -> None:
    older = questions.ask(forked(record), endless)
    until(lambda: questions.fraction == 0.25)
    newer = questions.ask(forked(record), nodes_of)
    assert older.cancelled()
    assert newer.result(PATIENCE_SECONDS) == 2


def test_canceling_a_running_question_frees_its_process(
    record: ClusterRecord, questions: LongQuestions[int], pool: ForecastPool
) -> None:
    """More questions are canceled than there are processes, so the last needs a freed process."""
    for _ in range(3):
        answer = questions.ask(forked(record), endless)
        until(lambda: questions.fraction == 0.25)
        assert answer.cancel()
        with pytest.raises(CancelledError):
            answer.result(0)
        assert questions.fraction is None
    assert questions.ask(forked(record), nodes_of).result(PATIENCE_SECONDS) == 2
    assert pool.are_in_processes


def test_thread_takes_over_when_the_process_dies(
    record: ClusterRecord, questions: LongQuestions[int], pool: ForecastPool, tmp_path: Path
) -> None:
    answer = questions.ask(forked(record), partial(crashing, marks=tmp_path))
    assert answer.result(PATIENCE_SECONDS) == 2
    assert not pool.are_in_processes
    ended = questions.ask(forked(record), endless)
    until(lambda: questions.fraction == 0.25)
    assert ended.cancel()


def test_thread_answers_when_processes_are_unavailable(
    record: ClusterRecord, questions: LongQuestions[int], monkeypatch: pytest.MonkeyPatch
) -> None:
    class NoMore(ProcessPoolExecutor):
        def __init__(self, *_: object, **__: object) -> None:
            raise OSError("no more processes")

    monkeypatch.setattr("hvgui.lab.workers.process_pool.ProcessPoolExecutor", NoMore)
    assert questions.ask(forked(record), nodes_of).result(PATIENCE_SECONDS) == 2


def test_failure_is_delivered_to_the_caller(record: ClusterRecord, questions: LongQuestions[int]) -> None:
    assert isinstance(questions.ask(forked(record), raising).exception(PATIENCE_SECONDS), ZeroDivisionError)
    without_world: Future[World] = Future()
    without_world.set_exception(KeyError(NodeId(3)))
    assert isinstance(questions.ask(without_world, nodes_of).exception(0), KeyError)


def test_nothing_is_computed_after_the_lab_is_closed(
    record: ClusterRecord, questions: LongQuestions[int], pool: ForecastPool
) -> None:
    under_way = questions.ask(forked(record), endless)
    until(lambda: questions.fraction == 0.25)
    pool.close()
    assert isinstance(under_way.exception(PATIENCE_SECONDS), LabError)
    refused = questions.ask(forked(record), nodes_of).exception(PATIENCE_SECONDS)
    assert isinstance(refused, LabError)
    assert "The calculation failed" in str(refused)


def test_any_executor_works(record: ClusterRecord) -> None:
    with ThreadPoolExecutor(1) as lent:
        assert LongQuestions[int](ForecastPool(lent), lent).ask(forked(record), nodes_of).result(PATIENCE_SECONDS) == 2
