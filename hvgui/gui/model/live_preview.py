"""The forecast behind the dashed lines of a real-time graph."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.gui.model.lab_questions import LabQuestions
from hvgui.gui.model.standing_question import user_changes

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Metric, Preview, PreviewQuestion

_RENEW_MS = 2_000


class LivePreview(QObject):
    """Keeps a preview up to date while time passes, until `hold` pins it to the moment of the request."""

    changed = Signal()

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.preview: Preview | None = None
        """The latest answer. It stays while a newer one is calculated, so that the graph doesn't flicker."""
        self.failure = ""
        """Why there is no answer."""
        self._question: PreviewQuestion | None = None
        self._answered: PreviewQuestion | None = None
        self._held_seconds: float | None = None
        self._user_changes = user_changes(bridge)
        self._future: Future[Preview] | None = None
        self._questions = LabQuestions(bridge, self, self._send, "preview debounce")
        self._questions.answered.connect(self._take)
        self._questions.failed.connect(self._fail)
        self._renew_timer = _timer("renew preview", _RENEW_MS, self)
        self._renew_timer.timeout.connect(self._renew)
        bridge.frame_arrived.connect(self._time_passed)
        bridge.world_replaced.connect(self._outdate)
        bridge.timeline_changed.connect(self._look_for_user_change)

    @property
    def is_current(self) -> bool:
        """Whether `preview` answers the latest question. A verdict must never be based on an outdated preview."""
        return self.preview is not None and self._answered == self._question

    @property
    def is_coming(self) -> bool:
        """Whether the answer to the latest question is pending. Always False after a failure or `hold`."""
        return self._question is not None and not self.is_current and not self.failure and self._held_seconds is None

    @property
    def held_seconds(self) -> float | None:
        """When the requests were sent, while the forecast is held."""
        return self._held_seconds

    def ask(self, question: PreviewQuestion | None) -> None:
        """Preview other requests, or none. A different question releases `hold`."""
        if question == self._question:
            return
        self._question, self._held_seconds, self.failure = question, None, ""
        if question is None:
            self._stop()
            self.preview = None
        self.renew()
        if self._future is None:
            self._questions.send_now()  # The delay waits for typing, and nobody has typed before the first question.
        self.changed.emit()

    def hold(self, began_seconds: float) -> None:
        """Freeze the forecast because its requests have been sent. A forecast for other requests is discarded."""
        self._held_seconds = began_seconds
        self._stop()
        if not self.is_current:
            self.preview = None

    def release(self) -> None:
        """End `hold`."""
        self._held_seconds = None
        self.renew()

    def renew(self, *_: object) -> None:
        """Ask the same question again, because the cluster has changed."""
        if self._question is not None and self._held_seconds is None:
            self._questions.put(self._question)

    def line(self, metric: Metric) -> tuple[Column, Column]:
        """Return simulated times and values, starting now or when the requests were sent."""
        if self.preview is None or metric not in self.preview.values:
            return np.zeros(0), np.zeros(0)
        start_seconds = in_seconds(self._bridge.time_ns) if self._held_seconds is None else self._held_seconds
        return self.preview.seconds + start_seconds, self.preview.values[metric]

    def _look_for_user_change(self) -> None:
        if user_changes(self._bridge) != self._user_changes:
            self._outdate()

    def _outdate(self) -> None:
        """The same question has another answer after a change to the lab, even while its clock is paused."""
        self._user_changes = user_changes(self._bridge)
        if self._question is None or self._held_seconds is not None:
            return
        self._answered = None
        self._stop()
        self.renew()
        self.changed.emit()

    def _send(self, question: PreviewQuestion) -> Future[Preview]:
        if self._future is not None:
            self._future.cancel()
        self._future = self._bridge.session.preview(question)
        return self._future

    def _stop(self) -> None:
        self._renew_timer.stop()
        self._questions.drop()
        if self._future is not None:
            self._future.cancel()

    def _take(self, question: PreviewQuestion, preview: Preview) -> None:
        self._answered, self.preview, self.failure = question, preview, ""
        self.changed.emit()

    def _fail(self, sentence: str) -> None:
        self.preview, self.failure = None, sentence
        self.changed.emit()

    def _time_passed(self, _frame: object) -> None:
        if self._question is not None and self._held_seconds is None and not self._renew_timer.isActive():
            self._renew_timer.start()

    def _renew(self) -> None:
        if not self._questions.is_busy and abs(self._bridge.time_ns - self._questions.asked_ns) >= NANOSECONDS:
            self.renew()


def _timer(name: str, interval_ms: int, parent: QObject) -> QTimer:
    timer = QTimer(parent)
    timer.setObjectName(name)
    timer.setSingleShot(True)
    timer.setInterval(interval_ms)
    return timer
