"""Keeps the health report of the open lab up to date for the Health tab, its badge and the status line.

A first look follows each change. The complete check simulates failures in another process, so it only runs while the
Health tab is shown, after a command or when a first look has found something else. Time alone doesn't start it.
On a followed cluster, both are renewed quietly: soon after a change, and every few minutes for what drifts.
"""

import enum
import time
from concurrent.futures import Future
from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.results.rating import Rating
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.question_thread import MAX_VMS_ON_THREAD, GiveWay, ask_on_thread
from hvgui.gui.style.translate import tr
from hvgui.requests.health.report import HealthFinding, HealthReport
lazy from hvgui.lab.health.check import first_look
lazy from hvgui.real_cluster.following.new_marks import NewMarks
lazy from hvgui.real_cluster.following.session import FollowedSession

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.bridge import Bridge

_SOON_MS = 100
_AFTER_CHANGE_MS = 1_500
_AFTER_TIME_MS = 15_000
_AFTER_REAL_TIME_MS = 60_000
"""A lab that isn't sped up drifts no faster than a real cluster."""
_AFTER_DRIFT_MS, _DRIFT_PAUSE_FACTOR = 180_000, 50
"""A followed cluster without a change is checked again after this time, or this many times as long as that took."""
_PAUSE_FACTOR = 8
"""Unless the user has changed something, the next look waits this many times as long as the last one took."""


class Depth(enum.IntEnum):
    """How much of the report is on screen."""

    NONE = 0
    FIRST_LOOK = 1
    COMPLETE = 2


class HealthMonitor(QObject):
    """Updates the health report. It is owned by a cluster view, which notifies it of changes."""

    changed = Signal()
    """Emitted when the report, `is_checking` or `error` has changed."""
    looked = Signal(object)
    """Emitted with each first look, which doesn't depend on what is on screen."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self.report: HealthReport | None = None
        """While a check runs, it keeps what only the check before it could tell."""
        self.error = ""
        """Why the last look or check has no result."""
        self.checks = 0
        """How many complete checks have begun."""
        self._bridge, self._depth = bridge, Depth.NONE
        self._gives_way = False
        self._first: HealthReport | None = None
        self._new_marks: NewMarks | None = None
        self._looked_at = self._pause_ms = self._checked_at = self._check_ms = 0.0
        self._look = LiveQuery("look at health", bridge, self, self._begin_look, debounce_ms=_SOON_MS)
        self._look.outdated.connect(self._outdate_report)
        self._look.answered.connect(self._show_look)
        self._check = LiveQuery(
            "check health", bridge, self, self._begin_check, debounce_ms=0, depends_on=lambda: _causes(self._first)
        )
        self._check.answered.connect(self._show_check)
        for question in (self._look, self._check):
            question.failed.connect(self._show_failure)

    @property
    def is_outdated(self) -> bool:
        """Whether the user has changed the lab since the last look."""
        return not self._look.is_current

    @property
    def is_checking(self) -> bool:
        """Whether the report is known to be out of date, or lacks what is wanted."""
        lacks_check = self._depth is Depth.COMPLETE and not self._check.is_current
        return not self.error and (self.is_outdated or lacks_check)

    @property
    def caveat(self) -> str:
        """What other answers have to add if the real cluster has findings that the lab doesn't."""
        return self.report.caveat if self.report is not None else ""

    @property
    def fraction(self) -> float | None:
        """The progress of the complete check from 0 to 1, or None if it isn't known."""
        if self._check.is_sent:
            return self._bridge.session.health_fraction
        return None

    def watch(self, depth: Depth) -> None:
        """Say how much is on screen. What isn't shown isn't calculated."""
        if depth is not self._depth:
            self._depth = depth
            # A followed cluster's news come from one look to the next, so its looks never wait.
            self._look.is_background = depth is not Depth.COMPLETE and self._bridge.following is None
            self._look.watch(is_wanted=depth is not Depth.NONE)
            # The badge of a lab that is just opening can wait, so that its thread doesn't hold up the first frames.
            if depth is Depth.COMPLETE or self._first is not None:
                self._look.hurry()
            self._check_if_wanted()

    def give_way(self, *, is_needed: bool) -> None:
        """Put off the complete check while something that is shown in place of its findings is being simulated."""
        self._gives_way = is_needed
        self._check_if_wanted()

    def follow(self, *, is_change: bool) -> None:
        """Look again soon after a change, or else much later, because only time has passed."""
        if self._bridge.following is None:
            pace = self._bridge.pace
            drift_ms = _AFTER_REAL_TIME_MS if pace.playing and pace.wanted_speed == 1.0 else _AFTER_TIME_MS
            wait_ms = _AFTER_CHANGE_MS if is_change else drift_ms
            self._look.refresh_in(max(self._pause_ms, wait_ms))
        elif is_change:
            self._look.refresh_in(max(self._pause_ms, _AFTER_CHANGE_MS))
        else:
            self._look.refresh_in(max(_DRIFT_PAUSE_FACTOR * self._check_ms, self._pause_ms, _AFTER_DRIFT_MS))

    def check_again(self) -> None:
        """Start over, because the user has asked for it or a fix has ended."""
        self._look.outdate()

    def stop(self) -> None:
        """Cancel all work."""
        self.watch(Depth.NONE)

    def _outdate_report(self) -> None:
        self._check_if_wanted()
        self._check.ask()
        self.error = ""
        if self.report is not None:
            self.report = replace(self.report, is_complete=False)
        self.changed.emit()

    def _show_failure(self, why: str) -> None:
        self.error = tr("The check wasn't completed: {why}.", why=why)
        self.changed.emit()

    # The first look

    def _begin_look(self) -> Future[HealthReport]:
        bridge = self._bridge
        self._looked_at = time.monotonic()
        if len(bridge.cluster.vms) > MAX_VMS_ON_THREAD:
            return bridge.session.first_look()
        return ask_on_thread(partial(_look_at, bridge.cluster.fork(), bridge.time_ns))

    def _show_look(self, first: HealthReport) -> None:
        self._pause_ms = (time.monotonic() - self._looked_at) * 1000 * _PAUSE_FACTOR
        before, self._first = self._first, first
        if self._bridge.following is None:
            self._check.look_for_change()
        elif before is not None:
            self._renew_check()
        if self.error and not self._check.is_current and not self._check.is_busy:
            self._check.ask()
        self._check_if_wanted()
        risks = self._bridge.cluster.accepted_risks
        self.error = ""
        report = first
        if before is not None and self.report is not None:
            report = renewed(self.report, before, first, risks)
        self._note_news(first)
        self.report = self._marked(replace(report, is_complete=self._check.is_current))
        self.changed.emit()
        self.looked.emit(first)

    def _note_news(self, first: HealthReport) -> None:
        """A lab's report comes with its marks New. A followed cluster gets them from one look to the next."""
        bridge = self._bridge
        status = bridge.following
        if status is None or status.is_replay or bridge.is_in_past:
            return
        if isinstance(bridge.session, FollowedSession):
            self._new_marks = self._new_marks or NewMarks(status.recording)
            now_ms = bridge.session.present.window_clock.in_ms(bridge.time_ns)
            self._new_marks.note_look(bridge.cluster, first, now_ms)

    def _marked(self, report: HealthReport) -> HealthReport:
        if self._new_marks is None or self._bridge.is_in_past:
            return report
        return self._new_marks.marked(report)

    # The complete check

    def _check_if_wanted(self) -> None:
        has_its_turn = self._look.is_current and not self._gives_way
        self._check.watch(is_wanted=self._depth is Depth.COMPLETE and has_its_turn)

    def _renew_check(self) -> None:
        """Check a followed cluster again. Meanwhile the last result stays, unless nobody would renew it."""
        if self._depth is not Depth.COMPLETE:
            self._check.ask()
            self.report = None
        elif self._check.is_current:
            since_ms = 1000 * (time.monotonic() - self._checked_at)
            self._check.refresh_in(max(0.0, _PAUSE_FACTOR * self._check_ms - since_ms))
        else:
            self._check.refresh_in(0)

    def _begin_check(self) -> Future[HealthReport]:
        self.checks = self.checks + 1
        self._checked_at = time.monotonic()
        return self._bridge.session.check_health()

    def _show_check(self, report: HealthReport) -> None:
        self.report = self._marked(report)
        self.error = ""
        self._check_ms = 1000 * (time.monotonic() - self._checked_at)
        self.changed.emit()


def _look_at(cluster: Cluster, time_ns: int, give_way: GiveWay) -> HealthReport:
    return first_look(cluster, time_ns, pause=give_way)


def _causes(report: HealthReport | None) -> set[object]:
    findings = () if report is None else report.findings
    return {(finding.key, finding.severity, finding.is_accepted) for finding in findings}


def renewed(shown: HealthReport, before: HealthReport, now: HealthReport, risks: AcceptedRisks) -> HealthReport:
    """Return the report that is shown, with what differs between two first looks, so that the rest doesn't flicker."""
    old, new = ({finding.key: finding for finding in look.findings} for look in (before, now))
    findings: list[HealthFinding] = []
    for finding in shown.findings:
        if finding.key not in old and finding.key not in new:
            note = risks.note_for(finding.key, finding.severity.value, finding.object_keys)
            findings.append(replace(finding, accepted=note))
        elif finding.key in new and old.get(finding.key) == new[finding.key]:
            findings.append(finding)
        elif finding.key in new:
            findings.append(new[finding.key])
    listed_keys = {finding.key for finding in findings}
    findings += (finding for finding in now.findings if finding.key not in listed_keys and finding.key not in old)
    findings.sort(key=lambda finding: (finding.is_accepted, -finding.severity.rating.rank, finding.urgency))
    shown_cards = {card.key: card for card in shown.cards}
    cards = []
    for card in now.cards:
        keeps_shown = card in before.cards or card.rating is Rating.IN_PROGRESS
        cards.append(shown_cards.get(card.key, card) if keeps_shown else card)
    since = shown.since if now.since == before.since else now.since
    # Keep the findings that only the complete check can have.
    looked_at = {*new, *(real.key for real in (*before.only_in_lab, *now.only_in_lab))}
    only_in_lab = (*now.only_in_lab, *(real for real in shown.only_in_lab if real.key not in looked_at))
    return replace(
        shown, time_ns=now.time_ns, findings=tuple(findings), cards=tuple(cards), since=since, only_in_lab=only_in_lab
    )
