"""Splits long work of the main thread into slices, so that the window stays responsive."""

from __future__ import annotations

import time
from collections.abc import Iterator

from PySide6.QtCore import QObject, QTimer

STEPS = 200
"""Number of steps in a slice if each takes microseconds."""
_MOST_SECONDS = 0.025
"""Processor time after which a slice of slow steps ends early."""
_LOOK_EVERY = 8
"""Number of steps between checks of the elapsed time."""


class Slices(QObject):
    """Runs one job at a time."""

    def __init__(self, name: str, parent: QObject, *, steps: int = STEPS, rest_ms: int = 0) -> None:
        """`steps`: steps per slice; `rest_ms`: time left to the event loop between slices."""
        super().__init__(parent)
        self._steps: Iterator[object] | None = None
        self._in_a_slice = steps
        self._timer = QTimer(self)
        self._timer.setObjectName(name)
        self._timer.setSingleShot(True)
        self._timer.setInterval(rest_ms)
        self._timer.timeout.connect(self._go_on)

    @property
    def is_busy(self) -> bool:
        """Whether there is work left."""
        return self._steps is not None

    def begin(self, steps: Iterator[object], *, at_once: bool = True) -> None:
        """Start a job in place of the previous one. The first slice runs immediately, so that short jobs are done when
        this returns, or later if requested."""
        self._steps = steps
        if at_once:
            self._go_on()
        else:
            self._timer.start()

    def rest_for(self, milliseconds: int) -> None:
        """Set the time for the event loop between two slices."""
        self._timer.setInterval(milliseconds)

    def finish(self) -> None:
        """Do all remaining work now, however long it takes."""
        while self.is_busy:
            self._go_on()

    def stop(self) -> None:
        """Discard the remaining work."""
        self._timer.stop()
        self._steps = None

    def _go_on(self) -> None:
        self._timer.stop()
        steps = self._steps
        if steps is None:
            return
        end = time.thread_time() + _MOST_SECONDS
        for number in range(1, self._in_a_slice + 1):
            try:
                next(steps)
            except StopIteration:
                if self._steps is steps:  # The last step may have started another job.
                    self._steps = None
                return
            if self._steps is not steps:
                return
            if number % _LOOK_EVERY == 0 and time.thread_time() > end:
                break
        self._timer.start()
