"""Asks in the background what would have helped, keeps the answers, and has the labs of replays created."""

from __future__ import annotations

from collections import deque
from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_title
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.style.translate import tr
from hvgui.lab.replay.advice import Precaution, ReplayAdvice, ReplayLab, ReplayLabOrder, ReplayQuestion, ReplayVerdict

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_REST_MS = 250
"""Nothing is asked while the user runs through the list, or while an account grows quickly."""
_POLL_MS = 100
_KEPT_ANSWERS = 16
_LOOK_AGAIN_NS = nanoseconds(120.0)


class ReplayWork(QObject):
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
        self._asked_ns = 0
        self._answers: deque[tuple[IncidentAccount, ReplayAdvice]] = deque(maxlen=_KEPT_ANSWERS)
        self._coming_advice: Future[ReplayAdvice] | None = None
        self._coming_lab: Future[ReplayLab] | None = None
        self._rest = QTimer(self, singleShot=True, interval=_REST_MS)
        self._rest.setObjectName("ask what would have helped")
        self._rest.timeout.connect(self.ask)
        self._poll = QTimer(self, interval=_POLL_MS)
        self._poll.setObjectName("replay progress")
        self._poll.timeout.connect(self._report_progress)
        bridge.world_replaced.connect(self._forget_other_history)
        bridge.frame_arrived.connect(self._look_again_if_due)

    @property
    def is_creating_lab(self) -> bool:
        """Whether a lab is on its way."""
        return self._coming_lab is not None

    @property
    def is_busy(self) -> bool:
        """Whether the user waits for something."""
        is_asking = self._rest.isActive() or self._coming_advice is not None
        return self.is_creating_lab or (is_asking and self.advice is None)

    def set_outage(self, outage: IncidentAccount | None) -> None:
        """Turn to another outage. More evidence for the same one changes nothing."""
        before = self._outage
        self._outage = outage
        if _have_same_course(before, outage):
            return
        goes_on = before is not None and outage is not None and outage.key == before.key and outage.ended_ns is None
        # Otherwise the sentence would flicker with each VM that comes back.
        if not (goes_on and self._is_in_progress):
            self.advice = self._kept_advice()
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
        self._asked_ns = self._bridge.time_ns
        self._coming_advice = self._bridge.session.what_would_have_helped(ReplayQuestion(self._outage, self._asked_ns))
        self._bridge.follow(self._coming_advice, self._take_advice)
        self._tell()

    def why_no_lab(self) -> str:
        """Return why no lab can be created now, or an empty string."""
        if self.is_creating_lab:
            return tr("A lab is being created. Wait until it opens.")
        if self.advice is not None and self.advice.verdict is ReplayVerdict.IMPOSSIBLE:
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
        self._coming_lab = self._bridge.session.replay_lab(ReplayQuestion(self._outage, self._bridge.time_ns), order)
        self._bridge.follow(self._coming_lab, self._take_lab)
        self._tell()

    @property
    def _is_in_progress(self) -> bool:
        return self.advice is not None and self.advice.verdict is ReplayVerdict.IN_PROGRESS

    def _kept_advice(self) -> ReplayAdvice | None:
        for outage, advice in self._answers:
            if _have_same_course(outage, self._outage):
                return advice
        return None

    def _start_over(self) -> None:
        self.failure = ""
        self._rest.stop()
        if self._coming_advice is not None:
            self._coming_advice.cancel()
            self._coming_advice = None
        needs_answer = self.advice is None or self._is_in_progress
        if self._is_wanted and self._outage is not None and needs_answer:
            self._rest.start()
        self._tell()

    def _forget_other_history(self) -> None:
        """On another branch of a lab, the same outage can have hit another cluster. A recording has only one past."""
        if self._bridge.following is None:
            self._answers.clear()
            self.advice = None
            self._start_over()

    def _look_again_if_due(self) -> None:
        """An account doesn't change if what the replay expects fails to happen."""
        is_idle = self._is_wanted and self._coming_advice is None and not self._rest.isActive()
        if is_idle and self._is_in_progress and self._bridge.time_ns > self._asked_ns + _LOOK_AGAIN_NS:
            self._rest.start()

    def _take_advice(self, answer: Future[ReplayAdvice]) -> None:
        if answer is not self._coming_advice or self._outage is None:
            return
        self._coming_advice = None
        self.advice = None
        if answer.cancelled():
            self.failure = tr("The replay was canceled.")
        elif (error := answer.exception()) is not None:
            self.failure = tr("The replay failed. {why}", why=error)
        else:
            self.advice = answer.result()
            if not self._is_in_progress:
                self._answers.append((self._outage, self.advice))
        self._tell()

    def _take_lab(self, answer: Future[ReplayLab]) -> None:
        self._coming_lab = None
        self._tell()
        if answer.cancelled():
            return
        if (error := answer.exception()) is not None:
            self.lab_failed.emit(str(error))
        else:
            self.lab_created.emit(answer.result())

    def _tell(self) -> None:
        if self.is_busy:
            self._poll.start()
            self._report_progress()
        else:
            self._poll.stop()
        self.changed.emit()

    def _report_progress(self) -> None:
        self.progressed.emit(round(100 * self._bridge.session.replay_fraction))


def _have_same_course(first: IncidentAccount | None, second: IncidentAccount | None) -> bool:
    if first is second:
        return True
    if first is None or second is None:
        return False
    return _course(first) == _course(second)


def _course(outage: IncidentAccount) -> tuple[object, ...]:
    return outage.key, outage.began_ns, outage.ended_ns, outage.has_all_vms, outage.parts, outage.vms
