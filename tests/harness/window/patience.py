"""When a story's wait gives up, and what it says then.

A fixed short limit would fail on a busy machine, and a long one lets a failing story hang. So a wait gives up when
nothing is at work that could still change the window.
"""

import contextlib
import reprlib
import sys
import time
from collections.abc import Callable
from pathlib import Path
from types import FrameType

import psutil
from PySide6.QtWidgets import QAbstractButton, QApplication, QLabel, QWidget

PATIENCE_SECONDS = 150
"""The limit of all waiting, even while something is at work."""
QUIET_SECONDS = 10.0
"""How long nothing may be at work. It is longer than the timers that stories wait for."""
MAX_STEPS = 1_500
"""The steps of a playing clock that count as work. No story needs half as many for one wait."""
_IDLE_PROCESSOR_SECONDS = 0.1
_TESTS = str(Path(__file__).resolve().parents[2])
_MAX_CALLS, _MAX_TEXTS = 20, 60
_SHORT = reprlib.Repr()
_SHORT.maxstring = _SHORT.maxother = 300


class Patience:
    """Watches one wait."""

    def __init__(self) -> None:
        self._started_at = self._quiet_since = time.monotonic()
        self._steps = 0
        self._worked_seconds: float | None = None

    @property
    def is_overdue(self) -> bool:
        return time.monotonic() > self._started_at + PATIENCE_SECONDS

    def note_work(self) -> None:
        """The window is waiting for an answer."""
        self._quiet_since = time.monotonic()
        self._worked_seconds = None

    def note_step(self) -> None:
        """The clock has moved."""
        self._steps += 1
        if self._steps <= MAX_STEPS:
            self.note_work()

    def reason_to_give_up(self) -> str | None:
        """Return why more waiting is useless, or None."""
        if self.is_overdue:
            return f"still at work after {PATIENCE_SECONDS} s"
        if not self._has_been_quiet():
            return None
        if self._steps > MAX_STEPS:
            return f"the clock took {self._steps:,} steps"
        return "nothing is at work"

    def _has_been_quiet(self) -> bool:
        """Listing processes is slow, so only a wait that has been quiet for half the time begins to measure them."""
        if time.monotonic() < self._quiet_since + QUIET_SECONDS / 2:
            return False
        before, self._worked_seconds = self._worked_seconds, self._processor_seconds_of_others()
        self._quiet_since = time.monotonic()
        return before is not None and abs(self._worked_seconds - before) < _IDLE_PROCESSOR_SECONDS

    def _processor_seconds_of_others(self) -> float:
        seconds = 0.0
        if self._steps <= MAX_STEPS:  # Beyond that, the engine's thread works in vain.
            seconds += time.process_time() - time.thread_time()
        for child in psutil.Process().children(recursive=True):
            with contextlib.suppress(psutil.Error):
                times = child.cpu_times()
                seconds += times.user + times.system
        return seconds


def what_was_seen(condition: Callable[[], object]) -> str:
    """Try a wait's condition once more, and describe what the tests' functions returned and what the windows show."""
    lines = _results_of_calls(condition)[-_MAX_CALLS:]
    for window in QApplication.topLevelWidgets():
        if window.isVisible():
            name = window.windowTitle() or type(window).__name__
            lines.append(f"Window {name!r}, {window.width()}x{window.height()}: {_texts_in(window)[:_MAX_TEXTS]}")
    return "\n".join(lines)


def _results_of_calls(condition: Callable[[], object]) -> list[str]:
    results = []

    def on_event(frame: FrameType, event: str, value: object) -> None:
        if event == "return" and value is not None and frame.f_back.f_code.co_filename.startswith(_TESTS):
            results.append(f"{frame.f_code.co_qualname} returned {_SHORT.repr(value)}")

    previous = sys.getprofile()
    sys.setprofile(on_event)
    try:
        condition()
    except AssertionError as failure:
        return [f"Failed: {failure}"]
    finally:
        sys.setprofile(previous)
    return results


def _texts_in(window: QWidget) -> list[str]:
    widgets = [*window.findChildren(QLabel), *window.findChildren(QAbstractButton)]
    return [widget.text() for widget in widgets if widget.isVisible() and widget.window() is window and widget.text()]
