"""An executor that keeps its first worker for the previews of dialogs, as far as other workers are idle.

A worker keeps what it has found out about a state, and a dialog's next question is about the same one. The processes of
one `ProcessPoolExecutor` take turns, so each of them would have to work that out.
"""

import threading
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Executor, Future
from concurrent.futures.process import BrokenProcessPool
from functools import partial
from typing import Any, NamedTuple
from weakref import WeakSet


class _Work(NamedTuple):
    call: Callable[[], Any]
    answer: Future[Any]
    wants_first: bool


class ChoosingExecutor(Executor):
    """Has a single queue for executors with one worker each. Any thread may call it."""

    def __init__(self, workers: Sequence[Executor]) -> None:
        self._workers = workers
        self._lock = threading.Lock()
        self._started: set[Executor] = set()
        self._busy: dict[Executor, Future[Any]] = {}
        self._brief: WeakSet[Future[Any]] = WeakSet()
        self._waiting: deque[_Work] = deque()
        self._warm_up: _Work | None = None
        self._is_shut_down = False

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Run a function as soon as a worker is idle. If its process can't start, the future has BrokenProcessPool."""
        return self._enqueue(partial(fn, *args, **kwargs), wants_first=False)

    def submit_to_first[T](self, call: Callable[[], T]) -> Future[T]:
        """Like `submit`, for work that the first worker should get if it's idle."""
        return self._enqueue(call, wants_first=True)

    def warm_up(self, call: Callable[[], object]) -> Future[object]:
        """Prepare the first worker as soon as it has nothing else to do."""
        work = _Work(call, Future(), wants_first=True)
        with self._lock:
            self._warm_up = work
            self._brief.add(work.answer)
        self._start_waiting()
        return work.answer

    def expect_end(self, answer: Future[Any]) -> None:
        """Note that some work ends sooner than another process would start, so that the next work waits for it."""
        with self._lock:
            self._brief.add(answer)

    def _enqueue[T](self, call: Callable[[], T], *, wants_first: bool) -> Future[T]:
        answer: Future[T] = Future()
        with self._lock:
            if self._is_shut_down:
                raise RuntimeError("the workers have been shut down")
            self._waiting.append(_Work(call, answer, wants_first))
        self._start_waiting()
        return answer

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """End the workers. Work that is still waiting is canceled, or else fails as it would in a broken pool."""
        with self._lock:
            self._is_shut_down = True
            waiting = tuple(self._waiting)
            self._waiting.clear()
        for work in waiting:
            if cancel_futures:
                work.answer.cancel()
            if work.answer.set_running_or_notify_cancel():
                work.answer.set_exception(BrokenProcessPool("the workers have been shut down"))
        for worker in self._workers:
            worker.shutdown(wait=wait)

    def _start_waiting(self) -> None:
        while taken := self._take_next():
            worker, work = taken
            try:
                running = worker.submit(work.call)
            except (OSError, RuntimeError) as error:
                self._mark_idle(worker)
                work.answer.set_exception(BrokenProcessPool(str(error)))
            else:
                running.add_done_callback(partial(self._finish, worker, work.answer))

    def _take_next(self) -> tuple[Executor, _Work] | None:
        with self._lock:
            idle = [worker for worker in self._workers if worker not in self._busy]
            if self._warm_up and not (self._waiting or self._is_shut_down) and self._workers[0] in idle:
                self._waiting.append(self._warm_up)
                self._warm_up = None
            while idle and self._waiting and not self._is_worth_waiting(idle):
                work = self._waiting.popleft()
                if work.answer.set_running_or_notify_cancel():
                    worker = self._choose(idle, work)
                    self._started.add(worker)
                    self._busy[worker] = work.answer
                    return worker, work
        return None

    def _is_worth_waiting(self, idle: Sequence[Executor]) -> bool:
        soon_idle = sum(answer in self._brief for answer in self._busy.values())
        return self._started.isdisjoint(idle) and len(self._waiting) <= soon_idle

    def _choose(self, idle: Sequence[Executor], work: _Work) -> Executor:
        """Keeping the first worker free isn't worth another process."""
        started = [worker for worker in idle if worker in self._started]
        if work.wants_first or not started:
            return idle[0]
        return started[-1]

    def _finish(self, worker: Executor, answer: Future[Any], running: Future[Any]) -> None:
        # Before the answer, so that a question which follows from it goes to the same worker.
        self._mark_idle(worker)
        error = running.exception()
        if error is None:
            answer.set_result(running.result())
        else:
            answer.set_exception(error)
        if not isinstance(error, BrokenProcessPool):  # A broken executor calls this while it holds its own lock.
            self._start_waiting()

    def _mark_idle(self, worker: Executor) -> None:
        with self._lock:
            self._busy.pop(worker, None)
