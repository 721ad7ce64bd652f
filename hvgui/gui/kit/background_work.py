"""Runs work on a thread, with progress and cancellation."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.exchange.vhd.errors import StoppedError

_POLL_MS = 60


class Channel:
    """Connects the worker thread to the window for one job."""

    def __init__(self, most_news: int | None) -> None:
        self.news: deque[Any] = deque(maxlen=most_news)
        self.is_stopped = False
        self.answer: Future[Any] = Future()

    def tell(self, news: object) -> None:
        """Report progress from the thread. Raises StoppedError if the work was canceled."""
        self.news.append(news)
        if self.is_stopped:
            raise StoppedError


Work = Callable[[Channel], object]


class BackgroundWork(QObject):
    """Runs one background job at a time."""

    heard = Signal(object)
    """Emitted with progress from the thread."""
    succeeded = Signal(object)
    """Emitted with the result."""
    raised = Signal(object)
    """Emitted with the error that ended the work."""

    def __init__(self, parent: QObject, name: str, most_news: int | None = None) -> None:
        """`most_news`: how many of the newest progress messages to keep for the window; None keeps all."""
        super().__init__(parent)
        self._name, self._most_news = name, most_news
        self._channel: Channel | None = None
        self._thread: threading.Thread | None = None
        self._timer = QTimer(self)
        self._timer.setObjectName(name)
        self._timer.setInterval(_POLL_MS)
        self._timer.timeout.connect(self._look)

    @property
    def is_busy(self) -> bool:
        """Whether work is in progress."""
        return self._channel is not None

    def begin_work(self, work: Work) -> None:
        """Run a function on a thread, and cancel previous work first."""
        self.close()
        channel = self._channel = Channel(self._most_news)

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
        self._timer.stop()
        self._channel = self._thread = None

    def _look(self) -> None:
        channel = self._channel
        if channel is None:
            return
        is_over = channel.answer.done()
        while channel.news:
            self.heard.emit(channel.news.popleft())
        if not is_over or channel is not self._channel:
            return
        self.close()
        error = channel.answer.exception()
        if error is None:
            self.succeeded.emit(channel.answer.result())
        else:
            self.raised.emit(error)
