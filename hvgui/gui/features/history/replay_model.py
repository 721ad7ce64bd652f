"""Asks what would have helped against an outage, caches the answers, and creates the labs of replays."""

from collections import deque
from concurrent.futures import Future
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_title
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.translate import tr
from hvgui.lab.replay.advice import Precaution, ReplayAdvice, ReplayLab, ReplayLabOrder, ReplayOutcome, ReplayQuestion

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_DEBOUNCE_MS = 250
"""Nothing is asked while the user runs through the list, or while an account grows quickly."""
_POLL_MS = 100
_MAX_CACHED_ANSWERS = 16
_ASK_AGAIN_NS = nanoseconds(120.0)


class ReplayModel(QObject):
    """The state behind `ReplayPanel`."""

    changed = Signal()
    progressed = Signal(int)
    """Emits a percentage."""
    lab_created = Signal(object)
    """Emits a `ReplayLab`."""
    lab_failed = Signal(str)

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self.advice: ReplayAdvice | None = None
        self.failure = ""
        """Why the last question has no answer."""
        self._bridge = bridge
        self._outage: IncidentAccount | None = None
        self._is_wanted = False
        self._answers: deque[tuple[IncidentAccount, ReplayAdvice]] = deque(maxlen=_MAX_CACHED_ANSWERS)
        self._pending_lab: Future[ReplayLab] | None = None
        self.query = LiveQuery("ask what would have helped", bridge, self, debounce_ms=_DEBOUNCE_MS)
        self.query.answered.connect(self._on_advice)
        self.query.failed.connect(self._on_failure)
        self._poll = timer("replay progress", self, self._report_progress, _POLL_MS, repeats=True)
        bridge.world_replaced.connect(self._forget_other_history)
        bridge.frame_arrived.connect(self._ask_again_if_due)

    @property
    def is_creating_lab(self) -> bool:
        """Whether a lab is on its way."""
        return self._pending_lab is not None

    @property
    def is_busy(self) -> bool:
        """Whether the user waits for something."""
        return self.is_creating_lab or (self.query.is_busy and self.advice is None)

    def set_outage(self, outage: IncidentAccount | None) -> None:
        """Turn to another outage. More evidence for the same one changes nothing."""
        before = self._outage
        self._outage = outage
        if _have_same_course(before, outage):
            return
        goes_on = before is not None and outage is not None and outage.key == before.key and outage.ended_ns is None
        # Otherwise the sentence would flicker with each VM that comes back.
        if not (goes_on and self._is_in_progress):
            self.advice = self._cached_advice()
        self._start_over()

    def set_wanted(self, *, is_wanted: bool) -> None:
        """Begin or cancel the question. A lab that the user has asked for is created either way."""
        self._is_wanted = is_wanted
        self._start_over()

    def ask(self) -> None:
        """Ask about the outage now."""
        if self._outage is None:
            return
        self.failure = ""
        self.query.ask_once(partial(self._send, self._outage), at_once=True)
        self._notify()

    def why_no_lab(self) -> str:
        """Return why no lab can be created now, or an empty string."""
        if self.is_creating_lab:
            return tr("A lab is being created. Wait until it opens.")
        if self.advice is not None and self.advice.outcome is ReplayOutcome.IMPOSSIBLE:
            return self.advice.sentence
        return ""

    def create_lab(self, precaution: Precaution | None = None) -> None:
        """Have a lab saved in which the outage happens again."""
        if self._outage is None:
            return
        name = tr("Replay - {incident}", incident=incident_title(self._outage))
        if precaution is not None:
            name = f"{name} ({precaution.title})"
        order = ReplayLabOrder(name, precaution)
        self._pending_lab = self._bridge.session.replay_lab(ReplayQuestion(self._outage, self._bridge.time_ns), order)
        self._bridge.follow(self._pending_lab, self._on_lab_created)
        self._notify()

    @property
    def _is_in_progress(self) -> bool:
        return self.advice is not None and self.advice.outcome is ReplayOutcome.IN_PROGRESS

    def _cached_advice(self) -> ReplayAdvice | None:
        for outage, advice in self._answers:
            if _have_same_course(outage, self._outage):
                return advice
        return None

    def _start_over(self) -> None:
        self.failure = ""
        self.query.cancel()
        needs_answer = self.advice is None or self._is_in_progress
        if self._is_wanted and self._outage is not None and needs_answer:
            self.query.ask_once(partial(self._send, self._outage))
        self._notify()

    def _forget_other_history(self) -> None:
        """On another branch of a lab, the same outage can have hit another cluster. A recording has only one past."""
        if self._bridge.following is None:
            self._answers.clear()
            self.advice = None
            self._start_over()

    def _ask_again_if_due(self) -> None:
        """Ask again after a while, because an account doesn't change if what the replay expects fails to happen."""
        is_idle = self._is_wanted and not self.query.is_busy
        if is_idle and self._is_in_progress and self._bridge.time_ns > self.query.asked_ns + _ASK_AGAIN_NS:
            self.query.ask_once()

    def _send(self, outage: IncidentAccount) -> Future[ReplayAdvice]:
        return self._bridge.session.what_would_have_helped(ReplayQuestion(outage, self._bridge.time_ns))

    def _on_advice(self, advice: ReplayAdvice) -> None:
        self.advice = advice
        if self._outage is not None and not self._is_in_progress:
            self._answers.append((self._outage, advice))
        self._notify()

    def _on_failure(self, why: str) -> None:
        self.advice = None
        self.failure = tr("The replay failed. {why}.", why=why[:1].upper() + why[1:])
        self._notify()

    def _on_lab_created(self, answer: Future[ReplayLab]) -> None:
        self._pending_lab = None
        self._notify()
        if answer.cancelled():
            return
        if (error := answer.exception()) is not None:
            self.lab_failed.emit(str(error))
        else:
            self.lab_created.emit(answer.result())

    def _notify(self) -> None:
        if self.is_busy:
            self._poll.start()
            self._report_progress()
        else:
            self._poll.stop()
        self.changed.emit()

    def _report_progress(self) -> None:
        self.progressed.emit(round(100 * self._bridge.session.replay_fraction))


def _have_same_course(first: IncidentAccount | None, second: IncidentAccount | None) -> bool:
    if first is None or second is None or first is second:
        return first is second
    return _course(first) == _course(second)


def _course(outage: IncidentAccount) -> tuple[object, ...]:
    return outage.key, outage.began_ns, outage.ended_ns, outage.has_all_vms, outage.parts, outage.vms
