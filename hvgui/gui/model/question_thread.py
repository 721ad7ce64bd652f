"""The window's one thread for questions that take less time than sending them to a process would.

A second busy thread would make the window stutter, so the questions take turns.
"""

import threading
import time
from collections.abc import Callable
from concurrent.futures import CancelledError, Future

from hvgui.lab.messages.errors import fail_future, resolve_future
from hvgui.lab.workers.pacing import DutyCycle

MAX_VMS_ON_THREAD = 500
"""A thread answers before a process has even started, but a long calculation on it would slow the window down."""

GiveWay = Callable[..., None]
"""Call this between the steps of a question. It lets the window work, and raises if the answer is no longer wanted."""


class _Queue:
    """Each question has a thread that waits for the one before, so that none is left while there is nothing to do."""

    last: threading.Thread | None = None


def ask_on_thread[T](question: Callable[[GiveWay], T]) -> Future[T]:
    """Start calculating an answer from data that the window won't change. Canceling it never waits."""
    answer: Future[T] = Future()
    arguments = (question, answer, _Queue.last)
    thread = threading.Thread(target=_calculate, args=arguments, name="hvgui-question", daemon=True)
    thread.start()
    _Queue.last = thread
    return answer


def wait_for_questions() -> None:
    """Wait until all questions have ended. Cancel them first."""
    if _Queue.last is not None:
        _Queue.last.join()


def _calculate[T](question: Callable[[GiveWay], T], answer: Future[T], before: threading.Thread | None) -> None:
    if before is not None:
        before.join()
    rest = DutyCycle(time.thread_time)  # By the wall clock, it would pause for many seconds on a busy computer.

    def give_way(*_progress: object) -> None:
        if answer.cancelled():
            raise CancelledError
        rest()

    try:
        give_way()
        resolve_future(answer, question(give_way))
    except Exception as error:  # noqa: BLE001  handed over to the window, which says it
        if not answer.cancelled():
            fail_future(answer, error)
