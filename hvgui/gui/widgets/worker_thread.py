"""The worker thread of a dialog, with progress and cancellation, for work on files."""

import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject, Signal

from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.translate import tr
lazy from hvgui.exchange.files.replacing import KeptFileError
lazy from hvgui.exchange.vhd.errors import StoppedError, VhdError
lazy from hvgui.gui.model.question_thread import MAX_VMS_ON_THREAD
lazy from hvgui.requests.core.problems import capitalized

if TYPE_CHECKING:
    from hvgui.exchange.vhd.writing import Watch
    from hvgui.gui.model.bridge import Bridge

_POLL_MS = 60

FileJob = Callable[["Watch"], str]
"""A function that reports progress and returns a sentence about the result."""


class Channel:
    """Connects the worker thread to the window for one job."""

    def __init__(self, max_news: int | None) -> None:
        self.news: deque[Any] = deque(maxlen=max_news)
        self.is_stopped = False
        self.answer: Future[Any] = Future()

    def report(self, news: object) -> None:
        """Report progress from the thread. Raises StoppedError if the work was canceled."""
        self.news.append(news)
        self.raise_if_stopped()

    def raise_if_stopped(self) -> None:
        """Raise StoppedError if the work was canceled."""
        if self.is_stopped:
            raise StoppedError


Work = Callable[[Channel], object]


class BackgroundWork(QObject):
    """Runs one background job at a time."""

    progressed = Signal(object)
    """Emitted with progress from the thread."""
    succeeded = Signal(object)
    """Emitted with the result."""
    raised = Signal(object)
    """Emitted with the error that ended the work."""
    ticked = Signal()
    """Emitted at short intervals while the work is in progress."""

    def __init__(self, parent: QObject, name: str, max_news: int | None = None, poll_ms: int = _POLL_MS) -> None:
        """`max_news`: how many of the newest progress messages to keep for the window; None keeps all."""
        super().__init__(parent)
        self._name, self._max_news = name, max_news
        self._channel: Channel | None = None
        self._thread: threading.Thread | None = None
        self._abandoned: list[threading.Thread] = []
        self._timer = timer(name, self, self._poll, poll_ms, repeats=True)

    @property
    def is_busy(self) -> bool:
        """Whether work is in progress."""
        return self._channel is not None

    def begin_work(self, work: Work) -> None:
        """Run a function on a thread, and cancel previous work first."""
        self.close()
        channel = self._channel = Channel(self._max_news)

        def run() -> None:
            try:
                channel.answer.set_result(work(channel))
            except BaseException as error:  # noqa: BLE001  handed over to the window, which says it
                channel.answer.set_exception(error)

        self._thread = threading.Thread(target=run, name=f"hvgui-{self._name}", daemon=True)
        self._thread.start()
        self._timer.start()

    def stop(self) -> None:
        """Cancel the work. Its completion is still reported."""
        if self._channel is not None:
            self._channel.is_stopped = True

    def close(self) -> None:
        """Cancel the work, wait for it to finish, and emit no more signals."""
        self.stop()
        if self._thread is not None:
            self._thread.join()
        self._forget_work()

    def abandon(self, discard: Callable[[Any], object]) -> None:
        """Cancel the work without waiting, and emit no more signals. `discard` gets a late result."""
        self.stop()
        if self._channel is not None and self._thread is not None:
            self._channel.answer.add_done_callback(lambda answer: answer.exception() or discard(answer.result()))
            self._abandoned = [*(thread for thread in self._abandoned if thread.is_alive()), self._thread]
        self._forget_work()

    def _forget_work(self) -> None:
        self._timer.stop()
        self._channel = self._thread = None

    def wait_for_abandoned(self, timeout_seconds: float) -> None:
        """Wait until all abandoned work has ended."""
        while self._abandoned:
            self._abandoned.pop().join(timeout_seconds)

    def _poll(self) -> None:
        channel = self._channel
        if channel is None:
            return
        is_over = channel.answer.done()
        while channel.news:
            self.progressed.emit(channel.news.popleft())
        if channel is not self._channel:
            return
        if not is_over:
            self.ticked.emit()
            return
        self.close()
        error = channel.answer.exception()
        if error is None:
            self.succeeded.emit(channel.answer.result())
        else:
            self.raised.emit(error)


class FileWork(BackgroundWork):
    """Background work that writes a file, and reports its progress from 0 to 1. If canceled, it deletes the file."""

    ended = Signal(str, bool)
    """Emitted with the result as a sentence, and whether it succeeded."""

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent, "disk-work", max_news=1)
        self.succeeded.connect(self._succeeded)
        self.raised.connect(self._raised)

    def begin(self, work: FileJob) -> None:
        """Run `work` on a thread and report its result."""
        self.begin_work(lambda channel: work(lambda done, whole: channel.report(done / whole if whole else 0.0)))

    def _succeeded(self, sentence: str) -> None:
        self.ended.emit(sentence, True)

    def _raised(self, error: BaseException) -> None:
        self.ended.emit(error_sentence(error), False)


def calculate_for[Data, T](
    bridge: Bridge,
    work: Callable[[Data, Callable[[float], None]], T],
    data: Data,
) -> Callable[[Callable[[float], None]], T]:
    """Return a function for a `BackgroundWork` that takes a progress callback, and does work that loads the lab.

    A large lab is loaded in a process, because decoding it on a thread would hold the window.
    """
    if len(bridge.cluster.vms) > MAX_VMS_ON_THREAD:
        return partial(bridge.session.wait_for_worker, work, data)
    return partial(work, data)


def error_sentence(error: BaseException) -> str:
    """Return an error as a sentence."""
    if isinstance(error, StoppedError):
        return tr("Canceled. Nothing was changed.")
    if isinstance(error, KeptFileError):
        return tr("Can't write {file} because {why}.", file=Path(error.filename).name, why=error.strerror)
    if isinstance(error, OSError):
        return tr("Can't process the file: {why}.", why=(error.strerror or str(error)).lower())
    text = str(error)
    if isinstance(error, VhdError | ValueError):
        return f"{capitalized(text)}."
    return tr("Unexpected error: {why}.", why=text or type(error).__name__)
