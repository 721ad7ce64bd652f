"""Asks the lab slow questions in the background, once the user has stopped typing."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

Q = TypeVar("Q")
_MAX_CANCELLED = 3
REST_MS = 150


class LabQuestions(QObject, Generic[Q]):
    """Sends questions to the lab in the background. `ask` sends one question to the lab's session."""

    began = Signal()
    answered = Signal(object, object)
    """Emitted with the question and its answer."""
    failed = Signal(str)
    """Emitted with the reason if the last question has no answer. Waiting questions are still sent."""

    def __init__(
        self,
        bridge: Bridge,
        parent: QObject,
        ask: Callable[[Q], Future[Any]],
        name: str = "ask the lab",
        rest_ms: int = REST_MS,
    ) -> None:
        super().__init__(parent)
        self._ask = ask
        self._bridge = bridge
        self._waiting: deque[Q] = deque()
        self._future: Future[Any] | None = None
        self._sent: Q | None = None
        self._cancelled = 0
        self.asked_ns = 0
        """The simulated time of the last question."""
        self._timer = QTimer(self)
        self._timer.setObjectName(name)
        self._timer.setSingleShot(True)
        self._timer.setInterval(rest_ms)
        self._timer.timeout.connect(self._put_next)

    @property
    def is_busy(self) -> bool:
        """Whether an answer is pending."""
        return self._timer.isActive() or self._future is not None

    def put(self, *questions: Q) -> None:
        """Send these questions in order after a short delay. They replace previous ones."""
        self._waiting, self._cancelled = deque(questions), 0
        if self._timer.interval():
            self._timer.start()
        else:
            self._put_next()

    def send_now(self) -> None:
        """End the delay of the questions that were just put."""
        if self._timer.isActive():
            self._timer.stop()
            self._put_next()

    def drop(self) -> None:
        """Ignore all pending answers."""
        self._timer.stop()
        self._waiting.clear()
        self._future = None

    def _put_next(self) -> None:
        if not self._waiting:
            return
        self.asked_ns, self._sent = self._bridge.time_ns, self._waiting[0]
        try:
            self._future = self._ask(self._waiting[0])
        except RuntimeError as error:  # The pool is shut down because the lab is being closed.
            self._future = None
            self._fail(str(error))
            return
        self.began.emit()
        self._bridge.follow(self._future, self._take)

    def _take(self, future: Future[Any]) -> None:
        if future is not self._future:
            return
        self._future = None
        if self._timer.isActive():
            self._take_outdated(future)
            return
        if future.cancelled():
            # A question from another window has replaced this one.
            self._cancelled += 1
            if self._cancelled < _MAX_CANCELLED:
                self._timer.start()
            else:
                self._fail(tr("the lab is busy or was closed"))
            return
        error = future.exception()
        if error is not None:
            self._fail(str(error) or type(error).__name__)
            return
        waiting = self._waiting
        self.answered.emit(waiting.popleft(), future.result())
        self._go_on(waiting)

    def _take_outdated(self, future: Future[Any]) -> None:
        """Newer questions are about to be sent. If the first is the same again, this answer serves until then."""
        is_same = bool(self._waiting) and self._waiting[0] == self._sent
        if is_same and not future.cancelled() and future.exception() is None:
            self.answered.emit(self._sent, future.result())

    def _fail(self, why: str) -> None:
        waiting = self._waiting
        waiting.popleft()
        self.failed.emit(self._no_answer(why))
        self._go_on(waiting)

    def _go_on(self, waiting: deque[Q]) -> None:
        """Send the next question, unless a new one was asked while the answer was being handled."""
        self._cancelled = 0
        if self._waiting is waiting and waiting and self._future is None and not self._timer.isActive():
            self._put_next()

    def _no_answer(self, why: str) -> str:
        return tr("No answer: {why}.", why=why.rstrip("."))
