"""The forecast behind the dashed lines of a real-time graph."""

import enum
from functools import partial
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.model.live_query import DEBOUNCE_MS, LiveQuery, no_answer
from hvgui.gui.model.preview_start import PreviewStart

if TYPE_CHECKING:
    from concurrent.futures import Future

    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Metric, Preview, PreviewQuestion
    from hvgui.lab.messages.frames import Frame

SKETCH_FROM_VMS = 100
"""A smaller cluster is judged so quickly that a sketch would only delay its verdict."""


class SentForecast(enum.Enum):
    """What becomes of the forecast of a draft while its job runs."""

    KEEP = enum.auto()
    """The forecast stays as it was when the job was sent, so that the result can be compared with it."""
    RENEW = enum.auto()
    """The forecast follows whatever happens meanwhile, such as a link that slows down."""


class ForecastStage(enum.Enum):
    """How far the answer to the latest question is."""

    NEW = enum.auto()
    """There has never been a question."""
    UNASKED = enum.auto()
    """There is no question at the moment."""
    ASKED = enum.auto()
    """A preview that is still there answers an earlier question, or is of the lab before a change."""
    SKETCHED = enum.auto()
    """The preview has the lines and figures, but not yet the harm."""
    JUDGED = enum.auto()
    """The preview is whole. It stays so while it's renewed for a later time."""
    FAILED = enum.auto()


class JobForecast(QObject):
    """Keeps a preview up to date while the lab changes, until `hold` pins it to the moment of the request.

    In a large cluster, a new question is answered twice: first with its lines and figures, and then with its harm.
    """

    changed = Signal()
    replaced = Signal()
    """Emitted before `changed` if the answer is for other requests or a changed lab, and not only for a later time."""

    def __init__(self, bridge: Bridge, parent: QObject, sent_forecast: SentForecast) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._sent_forecast = sent_forecast
        self.stage = ForecastStage.NEW
        self.preview: Preview | None = None
        """The latest answer. It stays while a newer one is calculated, so that the graph doesn't flicker."""
        self.is_seen = True
        """False while its dialog is minimized. Time alone then doesn't renew it."""
        self._question: PreviewQuestion | None = None
        self._why_failed = ""
        self._held_seconds: float | None = None
        self._start = PreviewStart(bridge)
        self._query = LiveQuery("preview", bridge, self)
        self._query.answered.connect(self._on_answer)
        self._query.failed.connect(self._on_failure)
        self._query.outdated.connect(self._on_outdated)
        bridge.frame_arrived.connect(self._on_frame)

    @property
    def is_current(self) -> bool:
        """Whether `preview` answers the latest question. An answer must never be based on an outdated preview."""
        return self.stage in (ForecastStage.SKETCHED, ForecastStage.JUDGED)

    @property
    def is_coming(self) -> bool:
        """Whether the whole answer to the latest question is pending. Always False after a failure or `hold`."""
        return self.stage in (ForecastStage.ASKED, ForecastStage.SKETCHED) and self._held_seconds is None

    @property
    def is_sketch(self) -> bool:
        """Whether `preview` has the lines and figures of the latest question, but not yet its harm."""
        return self.stage is ForecastStage.SKETCHED

    @property
    def failure(self) -> str:
        """Why there is no answer. Empty unless the forecast has failed."""
        return self._why_failed if self.stage is ForecastStage.FAILED else ""

    @property
    def held_seconds(self) -> float | None:
        """When the requests were sent, while the forecast is held."""
        return self._held_seconds

    @property
    def start_seconds(self) -> float:
        """When the forecast's lines begin: now, or when the requests were sent."""
        if self._held_seconds is None:
            return in_seconds(self._bridge.time_ns)
        return self._held_seconds

    def ask(self, question: PreviewQuestion | None) -> None:
        """Preview other requests, or none. A different question releases `hold`."""
        if question == self._question:
            return
        earlier = self._question
        self._question = question
        self._held_seconds = None
        self._query.watch(is_wanted=question is not None)
        if question is None:
            self.stage = ForecastStage.UNASKED
            self.preview = None
        elif self.is_current and earlier is not None and question.only_records_another_vm(earlier):
            self._query.ask(partial(self._send, question))
        else:
            # The delay waits for typing, and nobody has typed before the first question.
            is_first = self.stage is ForecastStage.NEW
            self.stage = ForecastStage.ASKED
            self._query.ask(partial(self._send, question), at_once=is_first)
        self.changed.emit()

    def hold(self, began_seconds: float) -> None:
        """Freeze the forecast because its requests have been sent. A forecast for other requests is discarded."""
        self._held_seconds = began_seconds
        self._query.watch(is_wanted=False)
        if self.stage in (ForecastStage.ASKED, ForecastStage.SKETCHED):
            self.stage = ForecastStage.ASKED
            self.preview = None

    def release(self) -> None:
        """End `hold`."""
        self._held_seconds = None
        self._query.watch(is_wanted=self._question is not None)
        self.renew()

    def release_unless_kept(self) -> None:
        """End `hold` because the requests have arrived, unless there is a forecast to keep."""
        if self._sent_forecast is SentForecast.RENEW or self.preview is None:
            self.release()

    def renew(self, *_: object) -> None:
        """Ask the same question again, because the cluster has changed."""
        self._start.forget()
        self._query.refresh_in(DEBOUNCE_MS)

    def end_rest(self) -> None:
        """Ask again if any time has passed, because what has drifted turns out to matter."""
        self._start.forget()
        self._follow_drift()

    def line(self, metric: Metric) -> tuple[Column, Column]:
        """Return simulated times and values, starting now or when the requests were sent."""
        if self.preview is None or metric not in self.preview.values:
            return np.zeros(0), np.zeros(0)
        return self.preview.seconds + self.start_seconds, self.preview.values[metric]

    def _send(self, question: PreviewQuestion) -> Future[Preview]:
        is_large = len(self._bridge.cluster.vms) >= SKETCH_FROM_VMS
        has_lines = self.is_current and self.preview is not None and self.preview.migrating == question.migrating
        # After a failure, the card keeps saying so until there is a whole answer.
        awaits_lines = not has_lines and self.stage is not ForecastStage.FAILED
        is_sketch = is_large and bool(question.requests) and awaits_lines
        return self._start.send(replace(question, is_sketch=is_sketch), may_keep_moment=self.is_coming)

    def _on_outdated(self) -> None:
        self._start.forget()
        # The same question has another answer after a change to the lab, even while its clock is paused.
        if self._question is not None and self._held_seconds is None:
            self.stage = ForecastStage.ASKED
            self.changed.emit()

    def _on_answer(self, preview: Preview) -> None:
        self._start.note_answer()
        if not self.is_current:
            self.replaced.emit()
        if preview.is_sketch and self.stage is ForecastStage.JUDGED and self.preview is not None:
            preview = preview.with_judgment_of(self.preview)  # Only the lines of another VM were missing.
        self.preview = preview
        self.stage = ForecastStage.SKETCHED if preview.is_sketch else ForecastStage.JUDGED
        if preview.is_sketch:
            self._query.ask(at_once=True)
        self._follow_drift()
        self.changed.emit()

    def _on_failure(self, why: str) -> None:
        self.stage = ForecastStage.FAILED
        self.preview = None
        self._why_failed = no_answer(why)
        self.changed.emit()

    def _on_frame(self, frame: Frame) -> None:
        self._start.note_frame(frame)
        self._follow_drift()

    def _follow_drift(self) -> None:
        if not self._start.has_time_passed or not self.is_seen or self._query.is_busy:
            return
        if self._start.is_basis_unchanged:
            self._start.note_rest()
        else:
            self._query.refresh_in(self._start.drift_wait_ms)
