"""The moment from which a dialog's previews start.

While the clock runs, each moment is another state, which a worker has to restore and judge before it tries a draft.
So a draft starts from the moment of the last answer, as long as the rule of `drift.py` would let that answer stand.
"""

from typing import TYPE_CHECKING, Any, NamedTuple

from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.gui.model.drift import DRIFT_MS, is_drift_due
from hvgui.gui.model.forecast_basis import ForecastBasis

if TYPE_CHECKING:
    from concurrent.futures import Future

    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Preview, PreviewQuestion
    from hvgui.lab.messages.frames import Frame


class _Moment(NamedTuple):
    copy: Future[Any]
    time_ns: int
    basis: ForecastBasis


class PreviewStart:
    """Sends the questions of one dialog, and keeps the moment of the last answer until anything happens."""

    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._asked: _Moment | None = None
        self._answered: _Moment | None = None
        self._time_ns = 0
        self.drift_wait_ms: float = DRIFT_MS
        """How long the last answer may stand after a change. It's less by the age that its moment had when asked."""

    @property
    def has_time_passed(self) -> bool:
        """Whether the lab is a second or more away from the moment of the last question."""
        return abs(self._bridge.time_ns - self._time_ns) >= NANOSECONDS

    @property
    def is_basis_unchanged(self) -> bool:
        """Whether the lab has only drifted a little since the moment of the last question."""
        return self._asked is not None and self._asked.basis.holds

    def send(self, question: PreviewQuestion, *, may_keep_moment: bool) -> Future[Preview]:
        """Ask about the moment of the last answer, if that is allowed and still fresh, or else about now."""
        bridge = self._bridge
        moment = self._find_fresh_moment() if may_keep_moment else None
        if moment is None:
            basis = ForecastBasis(bridge, question.vms)
            moment = _Moment(bridge.session.copy_for_previews(), bridge.time_ns, basis)
            self.drift_wait_ms = DRIFT_MS
        else:
            age_seconds = in_seconds(bridge.time_ns - moment.time_ns) / bridge.pace.effective_speed
            self.drift_wait_ms = DRIFT_MS - 1000 * age_seconds
        self._asked = moment
        self._time_ns = moment.time_ns
        return bridge.session.preview(question, moment.copy)

    def note_answer(self) -> None:
        """Note that the last question was answered."""
        self._answered = self._asked

    def note_rest(self) -> None:
        """Note that the last answer still stands. Once it's as old as drift may get, a change waits no longer."""
        if is_drift_due(self._bridge.pace, self._bridge.time_ns - self._time_ns):
            self.drift_wait_ms = 0

    def note_frame(self, frame: Frame) -> None:
        """Forget the moment if more than drift has happened."""
        if frame.events or frame.ended_tasks:
            self.forget()
        if self._asked is not None:
            self._asked.basis.note_frame(frame)

    def forget(self) -> None:
        """Let the next question start from its own moment."""
        self._asked = self._answered = None

    def _find_fresh_moment(self) -> _Moment | None:
        """A paused lab needs none, because it stays in one state."""
        bridge = self._bridge
        if self._answered is None or bridge.following is not None:  # A reading can change anything without an event.
            return None
        if is_drift_due(bridge.pace, bridge.time_ns - self._answered.time_ns):
            return None
        return self._answered
