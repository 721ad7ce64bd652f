"""The thread of a followed session, on which all that changes its state runs, one function after the other."""

import enum
import queue
import threading
from collections.abc import Callable
from concurrent.futures import Executor, Future, ThreadPoolExecutor, wait

Action = Callable[[], None]
_TICK_SECONDS = 1.0
"""The thread wakes up this often without a message, to advance the window's clock."""


class _State(enum.Enum):
    NEW = enum.auto()
    THREADED = enum.auto()
    STEPPED = enum.auto()
    """The caller of `step` takes the thread's place. It waits for other threads too, so that tests are repeatable."""
    CLOSED = enum.auto()


class SessionThread:
    """Runs what any thread posts, in that order."""

    def __init__(self, run: Callable[[Action], None], tick: Action, end: Action) -> None:
        """`run` calls an action and handles its errors. `tick` follows each batch of actions, and `end` comes last."""
        self._run = run
        self._tick = tick
        self._end = end
        self._state = _State.NEW
        self._inbox: queue.SimpleQueue[Action] = queue.SimpleQueue()
        self._thread = threading.Thread(target=self._loop, name="hvgui-follow", daemon=True)
        self._calculator = ThreadPoolExecutor(1, thread_name_prefix="hvgui-fixed-forecasts")

    @property
    def is_stepped(self) -> bool:
        """Return whether `step` is used instead of a thread."""
        return self._state is _State.STEPPED

    @property
    def is_closed(self) -> bool:
        """Return whether `close` has been called."""
        return self._state is _State.CLOSED

    def start(self) -> None:
        """Start the thread, unless it has been started, stepped or closed."""
        if self._state is _State.NEW:
            self._state = _State.THREADED
            self._thread.start()

    def step(self) -> bool:
        """Run the posted actions on the caller's thread, and return whether there were any."""
        if self._state not in (_State.NEW, _State.STEPPED):
            raise RuntimeError("can't step a session manually if it is closed or has its own thread")
        self._state = _State.STEPPED
        had_actions = not self._inbox.empty()
        self._run_batch()
        return had_actions

    def post(self, action: Action) -> None:
        """Queue an action. Those that haven't begun when the session closes are dropped."""
        self._inbox.put(action)

    def calculate[T](self, work: Callable[[], T]) -> Future[T]:
        """Run a forecast or a calibration on a second thread, so that no reading waits for it."""
        result = submit_or_cancel(self._calculator, work)
        if self.is_stepped:
            wait((result,))
        return result

    def wake_after[T](self, result: Future[T]) -> None:
        """Have a tick see the result of another thread as soon as it's there."""
        if self.is_stepped:
            wait((result,))
        else:
            result.add_done_callback(lambda _: self.post(_wake))

    def close(self, timeout_seconds: float) -> None:
        """Finish the present action, call `end`, and stop both threads."""
        has_thread = self._state is _State.THREADED
        self._state = _State.CLOSED
        if has_thread:
            self.post(_wake)
            self._thread.join(timeout_seconds)
        else:
            self._end()
        self._calculator.shutdown(cancel_futures=True)

    def _loop(self) -> None:
        first: Action = _wake
        while not self.is_closed:
            self._run(first)
            self._run_batch()
            try:
                first = self._inbox.get(timeout=_TICK_SECONDS)
            except queue.Empty:
                first = _wake
        self._end()

    def _run_batch(self) -> None:
        while not self._inbox.empty() and not self.is_closed:
            self._run(self._inbox.get())
        self._tick()


def _wake() -> None:
    """Do nothing. Posting it ends the thread's wait."""


def submit_or_cancel[T](executor: Executor, work: Callable[[], T]) -> Future[T]:
    """Submit work. After the session has shut the executor down, the future is canceled instead."""
    try:
        return executor.submit(work)
    except RuntimeError:
        canceled: Future[T] = Future()
        canceled.cancel()
        return canceled
