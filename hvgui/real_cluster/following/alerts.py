"""The window's notifications for a session without a window, as `hvgui follow --notify` sends them.

`NotificationFilter` decides what is news, and `TroubleWatch` when it has ended, as in the window. This module feeds
them from the session, and remembers their decisions for the next run.
"""

from collections.abc import Sequence
from concurrent.futures import Future
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.incident import IncidentAccount, WhatHappened
from hvgui.cluster.results.incident_text import incident_sentence, incident_title
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, format_date
from hvgui.exchange.delivery.message import Message
from hvgui.lab.daily.risks import LabRisks
from hvgui.lab.daily.told import ToldIncident
from hvgui.lab.health.check import first_look
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.alert_outbox import AlertOutbox
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.notification_filter import NotificationFilter, nodes_up, unplanned_findings
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.following.troubles import TroubleWatch, findings_message, gone_message
from hvgui.requests.health.report import HealthReport

_LOOK_AFTER_CHANGE_NS = MINUTE_NS // 4
_LOOK_NS = 3 * MINUTE_NS
_MAX_REMEMBERED_OUTAGES = 500


class Alerts:
    """Watches a session, and posts its alerts. Create it before the session starts; it then runs on its thread."""

    def __init__(self, session: FollowedSession, outbox: AlertOutbox, risks: LabRisks | None = None) -> None:
        self._session = session
        self._outbox = outbox
        self._risks = risks
        self._alerted = outbox.alerted()
        self._news: NotificationFilter | None = None
        self._watch = TroubleWatch(self._alerted.troubles, self._in_ms, self._moment)
        self._account: WhatHappened | None = None
        self._look: Future[HealthReport] | None = None
        self._looked: Update | None = None
        self._looked_ns = 0
        self._has_changed = False
        self._night_alarm_count = 0
        session.finds_incidents = True
        session.on_update = self._on_update
        session.on_tick = self._tick

    def note_failure(self, why: str) -> None:
        """Tell once that following couldn't begin, unless it never has: whoever tries it first sees the error."""
        troubles = self._alerted.troubles
        if self._alerted.since_ms is not None and not troubles.is_lost:
            troubles.is_lost = True
            self._post([Message("It can't be followed", (why,), Rating.BAD)])

    def _on_update(self, update: Update) -> None:
        self._has_changed |= bool(update.happenings)

    def _tick(self) -> None:
        session = self._session
        if not session.window.is_open or (last := session.follower.last) is None:
            return
        status = session.following
        now_ns = session.live.now_ns()
        if self._news is None:
            self._news = self._first_filter(now_ns)
        news = self._news
        messages = self._watch.of_connection(status, now_ns)
        alarms = session.live.night.alarms[self._night_alarm_count :]
        self._night_alarm_count += len(alarms)
        messages += (Message(alarm.subject, (alarm.text,), Rating.WARNING) for alarm in alarms)
        account = status.what_happened
        if account is not None and account is not self._account:
            self._account = account
            messages += self._of_outages(news, account.outages, now_ns)
        if status.is_connected:
            news.note_nodes_up(nodes_up(last.record.nodes), now_ns)
            if account is not None:
                messages += self._of_ends(account.outages, last.record, now_ns)
            # Half of the settings would give half of the findings, and the rest would then be news.
            if not last.record.gaps.is_partial:
                messages += self._of_health(news, last, now_ns)
        self._post(messages)

    def _first_filter(self, now_ns: int) -> NotificationFilter:
        clock = self._session.present.window_clock
        alerted = self._alerted
        # An outage begins with the last poll before it. After a long pause, the report is the place for old ones.
        alerted.since_ms = max(alerted.since_ms or self._in_ms(now_ns - MINUTE_NS), self._in_ms(now_ns - DAY_NS))
        return NotificationFilter((alerted.since_ms - clock.midnight_ms) * 1_000_000, alerted.critical_keys, now_ns)

    def _of_outages(self, news: NotificationFilter, outages: Sequence[IncidentAccount], now_ns: int) -> list[Message]:
        alerted = self._alerted
        since_ms = alerted.since_ms or 0
        described = {outage.key: ToldIncident.of(outage, self._in_ms, now_ns) for outage in outages}
        known = [*alerted.outages, *self._watch.outages_until(now_ns)]
        told_keys = {key for key, told in described.items() if told.is_among(known)}
        current = [outage for outage in outages if outage.ended_ns is None or outage.key not in told_keys]
        new = [outage for outage in news.of_outages(current, now_ns) if outage.key not in told_keys]
        for key, told in described.items():
            if key not in told_keys and news.has_reported(key):
                alerted.outages.append(told)
        alerted.outages = [told for told in alerted.outages if not told.is_over or told.until_ms >= since_ms]
        alerted.outages = alerted.outages[-_MAX_REMEMBERED_OUTAGES:]
        if not new:
            return []
        self._watch.note_outages(new, now_ns)
        subject = incident_title(new[0]) if len(new) == 1 else f"{len(new):,} outages"
        return [Message(subject, tuple(incident_sentence(outage, self._moment) for outage in new), Rating.BAD)]

    def _of_ends(self, outages: Sequence[IncidentAccount], record: ClusterRecord, now_ns: int) -> list[Message]:
        lasting = self._watch.outages_until(now_ns)
        messages = self._watch.ended_outages(outages, record.nodes, record.vms, now_ns)
        if messages:
            self._alerted.outages += lasting
        return messages

    def _of_health(self, news: NotificationFilter, last: Update, now_ns: int) -> list[Message]:
        if self._look is None and self._is_look_due(last, now_ns):
            self._looked = last
            self._looked_ns = now_ns
            self._has_changed = False
            self._look = self._session.thread.calculate(partial(_look_at, last.record, self._accepted(), now_ns))
        look = self._look
        if look is None or self._looked is None:
            return []
        if not look.done() or look.cancelled() or news.awaits_outage(now_ns):
            return []
        self._look = None
        if nodes_up(last.record.nodes) - nodes_up(self._looked.record.nodes):
            self._looked = None  # A node is back, so only the next look tells what is left of its findings.
            return []
        report = look.result()
        messages = []
        critical = unplanned_findings(report, self._session.following.night, last.record.nodes)
        if new := news.new_findings(critical, now_ns):
            self._watch.note_findings(new, report, now_ns)
            messages.append(findings_message(new))
        if gone := self._watch.gone_findings(report, now_ns):
            news.forget_findings(gone)
            messages.append(gone_message(gone))
        self._alerted.critical_keys = news.critical_keys
        return messages

    def _is_look_due(self, last: Update, now_ns: int) -> bool:
        if self._looked is None:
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

    def _post(self, messages: Sequence[Message]) -> None:
        status = self._session.following
        name = f"{status.cluster} (simulated)" if status.is_practice else status.cluster
        named = [replace(message, subject=f"{name}: {message.subject}") for message in messages]
        self._outbox.post(named, self._alerted)

    def _in_ms(self, time_ns: int) -> int:
        return self._session.present.window_clock.in_ms(time_ns)

    def _moment(self, time_ns: int) -> str:
        """An alert may be delivered or read much later, so each time has its day."""
        moment = self._session.present.window_clock.moment(self._in_ms(time_ns))
        return f"{moment:%H:%M} on {format_date(moment.date())}"


def _look_at(record: ClusterRecord, accepted: AcceptedRisks, time_ns: int) -> HealthReport:
    return first_look(Cluster(replace(record, accepted_risks=record.accepted_risks.plus(accepted))), time_ns)
