"""Calls that wait for a quiet turn of the event loop."""

import time
from collections.abc import Callable

from PySide6.QtCore import QCoreApplication, QEvent, QObject, QTimer, Signal

from hvgui.gui.model.scheduling.pacing import BUSY_SECONDS, Pacing

_MAX_WAITS = 6
_PRELOAD_LOOK_MS = 30


class DeferredCall(QTimer):
    """Calls `work` once after `start`.

    If the main thread has been busy since, it waits for a quieter turn of the event loop, so that the two don't add up.
    """

    _due = Signal()

    def __init__(self, name: str, parent: QObject, work: Callable[[], object], delay_ms: int = 0) -> None:
        super().__init__(parent)
        self.delay_ms = delay_ms
        self._waits = 0
        self._since_seconds = 0.0
        self.setObjectName(name)
        self.setSingleShot(True)
        self.timeout.connect(self._call_or_give_way)
        self._due.connect(work)

    def start(self) -> None:  # type: ignore[override]  # The interval is `delay_ms`.
        """Schedule the call."""
        self._wait(self.delay_ms)

    def start_at_once(self) -> None:
        """Schedule the call without its delay."""
        self._wait(0)

    def _wait(self, milliseconds: int) -> None:
        self._since_seconds = time.thread_time()
        super().start(milliseconds)

    def _call_or_give_way(self) -> None:
        if Pacing.is_on:
            # Painting that is due counts as other work. It would follow in the same turn.
            QCoreApplication.sendPostedEvents(None, QEvent.Type.UpdateRequest)
        if Pacing.is_on and Pacing.stepped_at_seconds > self._since_seconds:
            self._wait(1)
        elif Pacing.is_on and self._waits < _MAX_WAITS and time.thread_time() - self._since_seconds > BUSY_SECONDS:
            self._waits += 1
            self._wait(1)
        else:
            if self._waits == _MAX_WAITS:
                # Others may have waited just as long, and would all follow in this turn.
                Pacing.stepped_at_seconds = time.thread_time()
            self._waits = 0
            self._due.emit()


class PreloadedCall(DeferredCall):
    """A call that waits for the end of preloading, instead of holding the window until its modules are imported."""

    def _call_or_give_way(self) -> None:
        if Pacing.is_on and Pacing.is_preloading:
            self._wait(_PRELOAD_LOOK_MS)
        else:
            super()._call_or_give_way()
