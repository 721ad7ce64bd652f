"""Feeds an `AlertWatch` from a session without a window, and posts its alerts, for `hvgui follow --notify`."""

from collections.abc import Sequence
from concurrent.futures import Future
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.calendar import MINUTE_NS, format_date
from hvgui.exchange.delivery.message import Message
from hvgui.lab.daily.risks import LabRisks
from hvgui.lab.health.check import first_look
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.alerts.outbox import AlertOutbox
from hvgui.real_cluster.alerts.watch import Alert, AlertWatch
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.requests.health.report import HealthReport

_LOOK_AFTER_CHANGE_NS = MINUTE_NS // 4
_LOOK_NS = 3 * MINUTE_NS


class Alerts:
    """Watches a session, and posts its alerts. Create it before the session starts; it then runs on its thread."""

    def __init__(self, session: FollowedSession, outbox: AlertOutbox, risks: LabRisks | None = None) -> None:
        self._session = session
        self._outbox = outbox
        self._risks = risks
        self._watch = AlertWatch(outbox.alerted(), self._in_ms, partial(dated_time, session))
        self._polled: Update | None = None
        self._look: Future[tuple[Cluster, HealthReport]] | None = None
        self._looked: Update | None = None
        self._looked_ns = 0
        self._has_changed = False
        session.finds_incidents = True
        session.on_update = self._on_update
        session.on_tick = self._tick

    def _on_update(self, update: Update) -> None:
        self._has_changed |= bool(update.happenings)

    def _tick(self) -> None:
        session = self._session
        if not session.window.is_open or (last := session.follower.last) is None:
            return
        status = session.following
        now_ns = session.live.now_ns()
        if status.is_connected:
            if last is not self._polled:
                self._polled = last
                self._watch.note_poll(last.record.nodes, last.record.vms, status, now_ns)
            self._look_at_health(last, now_ns)
        self._post(self._watch.due(status, session.live.night.alarms, now_ns))

    def _look_at_health(self, last: Update, now_ns: int) -> None:
        if self._look is None and not last.record.gaps.is_partial and self._is_look_due(last, now_ns):
            self._looked = last
            self._looked_ns = now_ns
            self._has_changed = False
            self._look = self._session.thread.calculate(partial(_look_at, last.record, self._accepted(), now_ns))
        look = self._look
        if look is not None and look.done() and not look.cancelled():
            self._look = None
            self._watch.note_look(*look.result())

    def _is_look_due(self, last: Update, now_ns: int) -> bool:
        if self._looked is None or self._watch.needs_look:
            return True
        has_changed = self._has_changed or last.configuration is not self._looked.configuration
        return now_ns - self._looked_ns >= (_LOOK_AFTER_CHANGE_NS if has_changed else _LOOK_NS)

    def _accepted(self) -> AcceptedRisks:
        risks = self._risks
        if risks is None:
            return AcceptedRisks()
        try:
            risks.check_cluster(self._session.name)
        except LabError:
            self._risks = None  # The session reports this once, and alerts go on without them.
            raise
        return risks.accepted

    def _post(self, alerts: Sequence[Alert]) -> None:
        name = self._outbox.cluster = name_in_subjects(self._session.following)
        self._outbox.post([named(name, alert.message) for alert in alerts], self._watch.alerted)

    def _in_ms(self, time_ns: int) -> int:
        return self._session.present.window_clock.in_ms(time_ns)


def dated_time(session: FollowedSession, time_ns: int) -> str:
    """Return a time with its day, since an alert may be delivered or read much later."""
    clock = session.present.window_clock
    moment = clock.moment(clock.in_ms(time_ns))
    return f"{moment:%H:%M} on {format_date(moment.date())}"


def name_in_subjects(status: FollowingStatus) -> str:
    """Return what each alert's subject begins with."""
    return f"{status.cluster} (simulated)" if status.is_practice else status.cluster


def named(cluster: str, message: Message) -> Message:
    """Return an alert whose subject says which cluster it's about."""
    return replace(message, subject=f"{cluster}: {message.subject}")


def _look_at(record: ClusterRecord, accepted: AcceptedRisks, time_ns: int) -> tuple[Cluster, HealthReport]:
    cluster = Cluster(replace(record, accepted_risks=record.accepted_risks.plus(accepted)))
    return cluster, first_look(cluster, time_ns)
