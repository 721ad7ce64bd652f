"""Keeps the health report of the open lab up to date for the Health tab, its badge and the overview's verdicts.

A first look follows each change. The complete check simulates failures in another process, so it only runs while the
Health tab is shown, after a command or when a first look has found something else. Time alone doesn't start it.
"""

from __future__ import annotations

import enum
import threading
import time
from concurrent.futures import Future
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.results.assessment import Rating
from hvgui.gui.style.translate import tr
from hvgui.requests.health.report import HealthFinding, HealthReport

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.bridge import Bridge

_SOON_MS, _AFTER_CHANGE_MS, _AFTER_TIME_MS = 100, 1_500, 15_000
_REST_FOR_WORK = 8
"""Unless the user has changed something, the next look waits this many times as long as the last one took."""
_MAX_VMS_ON_THREAD = 500
"""A thread answers before a process has even started, but a long calculation on it would slow the window down."""
_MAX_CANCELED = 3


class Depth(enum.IntEnum):
    """How much of the report is on screen."""

    NONE = 0
    FIRST_LOOK = 1
    COMPLETE = 2


class HealthMonitor(QObject):
    """Belongs to a cluster view, which tells it about changes."""

    changed = Signal()
    """Emitted when the report, `is_checking` or `error` has changed."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self.report: HealthReport | None = None
        """While a check runs, it keeps what only the check before it could tell."""
        self.error = ""
        """Why the last look or check has no result."""
        self.checks = 0
        """How many complete checks have begun."""
        self._bridge, self._depth = bridge, Depth.NONE
        self._first: HealthReport | None = None
        self._look: Future[HealthReport] | None = None
        self._check: Future[HealthReport] | None = None
        self._is_look_due = self._is_check_due = self._is_urgent = True
        self._looked_at = self._rest_ms = 0.0
        self._canceled = 0
        self._thread: threading.Thread | None = None
        self._timer = QTimer(self)
        self._timer.setObjectName("look at health")
        self._timer.setSingleShot(True)
        self._timer.timeout.connect(self._begin_look)
        self._commands: object = None
        bridge.timeline_changed.connect(self._follow_commands)

    @property
    def is_outdated(self) -> bool:
        """Whether the user has changed the lab since the last look."""
        return self._is_urgent

    @property
    def is_checking(self) -> bool:
        """Whether the report is known to be out of date, or lacks what is wanted."""
        return not self.error and (self._is_urgent or (self._depth is Depth.COMPLETE and self._is_check_due))

    @property
    def fraction(self) -> float | None:
        """The progress of the complete check from 0 to 1, or None if it isn't known."""
        return None if self._check is None else self._bridge.session.health_fraction

    def watch(self, depth: Depth) -> None:
        """Say how much is on screen. What isn't shown isn't calculated."""
        if depth is self._depth:
            return
        self._depth = depth
        if depth is not Depth.COMPLETE:
            self._cancel_check()
        self._timer.stop()
        if self._is_look_due:
            self._look_in(0)
        else:
            self._begin_check()

    def follow(self, *, is_change: bool) -> None:
        """Look again soon after a change, or else much later, because only time has passed."""
        self._look_in(max(self._rest_ms, _AFTER_CHANGE_MS if is_change else _AFTER_TIME_MS))

    def check_again(self) -> None:
        """Start over, because the user has changed the lab or asked for it."""
        self._is_urgent = self._is_check_due = True
        self._cancel_check()
        if self._look is not None:
            self._look.cancel()
        self._look, self.error = None, ""
        if self.report is not None:
            self.report = replace(self.report, is_complete=False)
        self._look_in(_SOON_MS)
        self.changed.emit()

    def stop(self) -> None:
        """Cancel all work."""
        self.watch(Depth.NONE)
        if self._look is not None:
            self._look.cancel()
        self._look = None
        if self._thread is not None:
            self._thread.join()

    def _follow_commands(self) -> None:
        timeline = self._bridge.timeline
        commands = timeline and (timeline.commands[-1:], timeline.undo_title, timeline.redo_title)
        before, self._commands = self._commands, commands
        if before is not None and before != commands:
            self.check_again()

    # The first look

    def _look_in(self, wait_ms: float) -> None:
        self._is_look_due = True
        if self._depth is not Depth.NONE and (not self._timer.isActive() or self._timer.remainingTime() > 2 * wait_ms):
            self._timer.start(round(wait_ms))

    def _begin_look(self) -> None:
        bridge = self._bridge
        if self._look is not None or (self._thread is not None and self._thread.is_alive()):
            self._timer.start(_SOON_MS if self._is_urgent else _AFTER_CHANGE_MS)
            return
        self._is_look_due, self._looked_at = False, time.monotonic()
        if len(bridge.cluster.vms) > _MAX_VMS_ON_THREAD:
            self._look = bridge.session.first_look()
        else:
            self._look = Future()
            about = (self._look, bridge.cluster.fork(), bridge.time_ns)
            self._thread = threading.Thread(target=_look_at, args=about, name="hvgui-health", daemon=True)
            self._thread.start()
        bridge.follow(self._look, self._take_look)

    def _take_look(self, answer: Future[HealthReport]) -> None:
        if answer is not self._look:
            return
        self._look = None
        self._rest_ms = (time.monotonic() - self._looked_at) * 1000 * _REST_FOR_WORK
        if (first := self._result_of(answer)) is None:
            return
        before, self._first, self._is_urgent = self._first, first, False
        if before is None or _causes(before) != _causes(first):
            self._is_check_due = True
            self._cancel_check()
        risks = self._bridge.cluster.accepted_risks
        self.report = first if before is None or self.report is None else renewed(self.report, before, first, risks)
        self.report = replace(self.report, is_complete=not self._is_check_due)
        self._begin_check()
        self.changed.emit()

    # The complete check

    def _begin_check(self) -> None:
        if self._depth is Depth.COMPLETE and self._is_check_due and self._check is None and not self._is_urgent:
            self.checks += 1
            self._check = self._bridge.session.check_health()
            self._bridge.follow(self._check, self._take_check)

    def _take_check(self, answer: Future[HealthReport]) -> None:
        if answer is not self._check:
            return
        self._check = None
        if (report := self._result_of(answer)) is not None:
            self.report, self._is_check_due, self._canceled = report, False, 0
            self.changed.emit()

    def _cancel_check(self) -> None:
        check, self._check = self._check, None
        if check is not None:
            check.cancel()

    def _result_of(self, answer: Future[HealthReport]) -> HealthReport | None:
        if answer.cancelled() and self._canceled < _MAX_CANCELED:
            # A question of another window has replaced this one.
            self._canceled += 1
            self._look_in(_AFTER_CHANGE_MS)
            return None
        if not answer.cancelled() and answer.exception() is None:
            self.error = ""
            return answer.result()
        why = tr("the lab is busy") if answer.cancelled() else str(answer.exception()) or repr(answer.exception())
        self.error = tr("The check wasn't completed: {why}.", why=why.rstrip("."))
        self.changed.emit()
        return None


def _look_at(answer: Future[HealthReport], cluster: Cluster, time_ns: int) -> None:
    from hvgui.lab.health.check import first_look  # noqa: PLC0415  brings numpy along

    if answer.set_running_or_notify_cancel():
        try:
            answer.set_result(first_look(cluster, time_ns))
        except Exception as error:  # noqa: BLE001  handed over to the window, which says it
            answer.set_exception(error)


def _causes(report: HealthReport) -> set[object]:
    return {(finding.key, finding.severity, finding.is_accepted) for finding in report.findings}


def renewed(shown: HealthReport, before: HealthReport, now: HealthReport, risks: AcceptedRisks) -> HealthReport:
    """Return the report that is shown, with what differs between two first looks, so that the rest doesn't flicker."""
    old, new = ({finding.key: finding for finding in look.findings} for look in (before, now))
    findings: list[HealthFinding] = []
    for finding in shown.findings:
        if finding.key not in old and finding.key not in new:
            risk = risks.of(finding.key)
            findings.append(replace(finding, accepted=None if risk is None else risk.note))
        elif finding.key in new:
            findings.append(finding if old.get(finding.key) == new[finding.key] else new[finding.key])
    kept = {finding.key for finding in findings}
    findings += (finding for finding in now.findings if finding.key not in kept and finding.key not in old)
    findings.sort(key=lambda finding: (finding.is_accepted, -finding.severity.rating.rank, finding.urgency))
    known = {card.key: card for card in shown.cards}
    cards = tuple(
        known.get(card.key, card) if card in before.cards or card.rating is Rating.IN_PROGRESS else card
        for card in now.cards
    )
    since = shown.since if now.since == before.since else now.since
    # What no first look knows of was told by the complete check.
    looked_at = {*new, *(real.key for real in (*before.only_in_lab, *now.only_in_lab))}
    only_in_lab = (*now.only_in_lab, *(real for real in shown.only_in_lab if real.key not in looked_at))
    return replace(
        shown, time_ns=now.time_ns, findings=tuple(findings), cards=cards, since=since, only_in_lab=only_in_lab
    )
