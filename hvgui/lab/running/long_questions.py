"""Answers questions that take seconds, such as a load balancing plan, in a separate process.

The world is forked on the engine thread, which takes negligible time. The fork is encoded piece by piece on a
background thread, and the question is answered in a process. Only the newest question of each kind is answered.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Executor, Future
from concurrent.futures.process import BrokenProcessPool
from typing import Generic, TypeVar

from hvgui.engine.saving import checkpoint
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.forecasters import CLOSED, Duty, Forecasters, Work
from hvgui.lab.messages.answers import failed, resolved
from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.journeys import Carried
from hvgui.lab.workers.newest_only import NewestOnly

_T = TypeVar("_T")


class LongQuestions(Generic[_T]):
    """Questions of one type. A newer one cancels the one before. Any thread may call it."""

    def __init__(self, forecasters: Forecasters, encoder: Executor) -> None:
        """`encoder` is the thread that encodes worlds as bytes."""
        self._forecasters, self._encoder = forecasters, encoder
        self._newest = NewestOnly()
        self._lock = threading.Lock()
        self._carried: tuple[Future[_T], Carried[_T]] | None = None

    @property
    def fraction(self) -> float | None:
        """Return the progress of the newest question, 0..1. None: unknown, or there is none."""
        with self._lock:
            carried = self._carried
        return None if carried is None or carried[0].done() else carried[1].fraction()

    def ask(self, fork: Future[World], work: Work[_T]) -> Future[_T]:
        """Ask a question about a state that is passed later.

        The future can be canceled at any time, even while it is running. It may hold a LabError.
        """
        answer: Future[_T] = Future()
        self._newest.offer(answer)
        fork.add_done_callback(lambda done: self._encode(done, work, answer))
        return answer

    def _encode(self, fork: Future[World], work: Work[_T], answer: Future[_T]) -> None:
        error = LabError(CLOSED) if fork.cancelled() else fork.exception()
        if error is not None:
            _refused(answer, error)
            return
        self._tried(answer, lambda: self._encoder.submit(self._send, fork.result(), work, answer))

    def _send(self, world: World, work: Work[_T], answer: Future[_T]) -> None:
        """Encode the world and submit the question. Runs on the encoder's thread."""
        duty, data = Duty(), b""
        try:
            for data in checkpoint.in_pieces(world):  # noqa: B007 - the last piece is the whole
                if answer.done():
                    return
                duty()
            self._begin(data, work, answer)
        except Exception as error:  # noqa: BLE001 - whatever it is, it belongs to whoever asked
            failed(answer, error)

    def _begin(self, data: bytes, work: Work[_T], answer: Future[_T], *, again: bool = False) -> None:
        def begin() -> None:
            if answer.done():
                return
            carried = self._forecasters.beside(work, data)
            with self._lock:
                self._carried = (answer, carried)
            answer.add_done_callback(lambda done: _called_off(carried) if done.cancelled() else None)
            carried.future.add_done_callback(ended)

        def ended(done: Future[_T]) -> None:
            if not done.cancelled() and isinstance(done.exception(), BrokenProcessPool) and not again:
                self._begin(data, work, answer, again=True)
            else:
                _passed_on(done, answer)

        self._tried(answer, begin)

    @staticmethod
    def _tried(answer: Future[_T], step: Callable[[], object]) -> None:
        try:
            step()
        except (OSError, RuntimeError) as error:  # the lab is being closed, or no process or thread is available
            failed(answer, LabError(f"The calculation failed: {error}."))


def _called_off(carried: Carried[_T]) -> None:
    carried.cancel()
    carried.future.cancel()


def _passed_on(done: Future[_T], answer: Future[_T]) -> None:
    error = LabError(CLOSED) if done.cancelled() else done.exception()
    if error is not None:
        _refused(answer, error)
    else:
        resolved(answer, done.result())


def _refused(answer: Future[_T], error: BaseException) -> None:
    failed(answer, error if isinstance(error, Exception) else LabError(str(error)))
