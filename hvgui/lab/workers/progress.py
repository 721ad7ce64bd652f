"""The progress of calculations in other processes, and how to cancel them or replace them with newer ones.

A busy process can't answer queries, so both sides share a few cells of memory. The worker writes its progress into one,
and reads from the other whether it has been canceled. It may also leave lines of *news*, such as parts of its result.
Each calculation has its own slot in that memory, called its *place*.
"""

import ctypes
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, Protocol
lazy from multiprocessing.sharedctypes import RawArray

from hvgui.lab.messages.errors import RestoreCanceledError

_PLACES = 8
"""Maximum simultaneous calculations: two running, and some waiting."""
_NEWS_BYTES = 65_536
"""The room for the news of one calculation."""


class _Cells(Protocol):
    """`RawArray` of numbers or Booleans."""

    def __getitem__(self, place: int) -> float: ...

    def __setitem__(self, place: int, value: float) -> None: ...


class SharedProgress:
    """Memory that all processes share. Pass it to a process when it's started."""

    def __init__(self) -> None:
        self._fractions: _Cells = RawArray(ctypes.c_double, _PLACES)
        self._cancelled: _Cells = RawArray(ctypes.c_bool, _PLACES)
        self._news = RawArray(ctypes.c_char, _PLACES * _NEWS_BYTES)
        self._news_bytes: _Cells = RawArray(ctypes.c_int32, _PLACES)
        self._last = -1

    def begin(self) -> int:
        """Return the number for a new calculation. Only the main process may call it."""
        self._last = (self._last + 1) % _PLACES
        self._fractions[self._last] = 0.0
        self._cancelled[self._last] = False
        self._news_bytes[self._last] = 0
        return self._last

    def fraction(self, place: int) -> float:
        """Return the progress of a calculation, 0..1."""
        return float(self._fractions[place])

    def news(self, place: int) -> bytes:
        """Return all lines that a calculation has added."""
        first = place * _NEWS_BYTES
        return bytes(memoryview(self._news)[first : first + int(self._news_bytes[place])])

    def add_news(self, place: int, line: bytes) -> None:
        """Add a line if there is room. The length is written last, so that no reader sees half of it."""
        used_bytes = int(self._news_bytes[place])
        new_bytes = used_bytes + len(line) + 1
        if new_bytes <= _NEWS_BYTES:
            first = place * _NEWS_BYTES
            memoryview(self._news).cast("B")[first + used_bytes : first + new_bytes] = line + b"\n"
            self._news_bytes[place] = new_bytes

    def cancel(self, place: int) -> None:
        """Cancel a calculation."""
        self._cancelled[place] = True

    def report(self, place: int, fraction: float) -> None:
        """Report the progress. Raises RestoreCanceledError if the calculation was canceled."""
        if self._cancelled[place]:
            raise RestoreCanceledError("The operation was canceled. Nothing was changed.")
        self._fractions[place] = fraction


class RemoteCalculation[T]:
    """The main process's handle on a calculation in another process: its result, its progress, and Cancel."""

    def __init__(
        self,
        future: Future[T],
        fraction: Callable[[], float] | None = None,
        cancel: Callable[[], None] | None = None,
        news: Callable[[], bytes] = bytes,
    ) -> None:
        self.future = future
        self.news = news
        """Returns the lines that it has passed to `share_news` so far."""
        self._fraction = fraction
        self._cancel = cancel

    def fraction(self) -> float | None:
        """Return the progress, 0..1. None: unknown."""
        return None if self._fraction is None else self._fraction()

    def cancel(self) -> None:
        """Cancel the calculation. Its future gets a RestoreCanceledError, or the result if it's already there."""
        if self._cancel is not None:
            self._cancel()


class NewestOnly:
    """Cancels the pending future of a query when a newer query replaces it. Any thread may call it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._newest: Future[Any] | None = None

    def offer(self, answer: Future[Any]) -> None:
        """Remember a new future, and cancel the previous one unless it's already running."""
        with self._lock:
            older, self._newest = self._newest, answer
        if older is not None:
            older.cancel()
