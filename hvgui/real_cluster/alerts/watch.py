"""Turns the polls of a followed cluster into alerts, for `hvgui follow --notify` and for the window alike.

`news_for` decides what is news. This module describes the present to it, and puts its answer into words.
"""

import enum
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import MomentText, incident_sentence, incident_title
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night import Alarm
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.lab.attention.absent_nodes import (
    Absences,
    follows_from_absence,
    follows_from_outage,
    follows_from_repair,
    is_present,
    restarting_nodes,
)
from hvgui.lab.attention.by_object import joined_sentence, look_of
from hvgui.lab.attention.news import Ending, News, Present, news_for
from hvgui.lab.attention.told import MINUTE_MS, OF_ALERTS, Told, ToldIncident, last_failure_ns
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.alerts.outcomes import (
    Outage,
    is_outcome_due,
    is_outcome_outdated,
    outcome_message,
    vms_saved_for,
    vms_still_down,
)
from hvgui.requests.health.report import HealthFinding, HealthReport

LOST_NS = 2 * MINUTE_NS
_UNDECIDED_NS = 2 * MINUTE_NS
"""A node that crashes is only silent at first. It can take this long until the outage is recognized."""
_FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)


class Alerted(msgspec.Struct, frozen=True):
    """What a restart has to know, so that it repeats no alert and misses none."""

    told: Told = Told()
    absences: Absences = Absences()

    def after_failed_start(self) -> Alerted:
        """Return what the readers know once they have heard that connecting has failed. A connection is news then."""
        return replace(self, told=news_for(OF_ALERTS, self.told, Present(0, is_read=False)).told)


class AlertTopic(enum.Enum):
    """What an alert is about."""

    CONNECTION = enum.auto()
    ALARM = enum.auto()
    OUTAGES = enum.auto()
    OUTCOME = enum.auto()
    NODES_BACK = enum.auto()
    VMS_BACK = enum.auto()
    FINDINGS = enum.auto()
    FINDINGS_GONE = enum.auto()


class Alert(NamedTuple):
    """A message, with what the window needs to keep its notice of it true."""

    topic: AlertTopic
    message: Message
    keys: tuple[str, ...] = ()
    """The keys of the alert's outages or findings."""


class _Checked(NamedTuple):
    """A look at Health."""

    cluster: Cluster
    findings: list[HealthFinding]
    down: frozenset[str]


class AlertWatch:
    """Takes polls and looks at Health, and returns the alerts that are due."""

    def __init__(self, alerted: Alerted, in_ms: Callable[[int], int], moment: MomentText) -> None:
        """`in_ms` converts a moment of the window's clock to that of the readings."""
        self.alerted = alerted
        self._in_ms = in_ms
        self._moment = moment
        self._has_begun = False
        self._down: frozenset[str] | None = None
        """The names of the nodes that are out of reach and of the VMs that have failed. None: before the first poll."""
        self._went_down_ns: dict[str, int] = {}
        self._nodes: Collection[Node] = ()
        self._vms: Collection[VirtualMachine] = ()
        self._saved_ms: dict[str, int] = {}
        """When a poll last saw that a VM had been saved, by its name."""
        self._looked_at: Cluster | None = None
        """The cluster of the last look at Health."""
        self._waiting: _Checked | None = None
        """The last look at Health, until it's clear whether an outage explains its findings."""
        self.needs_look = False
        """Whether the last look was dropped, because something has come back since."""

    def note_look(self, cluster: Cluster, report: HealthReport) -> None:
        """Take Health's first look at a cluster, which mustn't change afterward."""
        self.needs_look = False
        # Half of the settings would give half of the findings, and the rest would then be news.
        if cluster.gaps.is_partial:
            return
        findings = [found for found in report.findings if not OF_ALERTS.least_severity.is_worse_than(found.severity)]
        self._waiting = _Checked(cluster, findings, _down_among(cluster.nodes.values(), cluster.vms.values()))
        self._looked_at = cluster

    def note_poll(
        self, nodes: Collection[Node], vms: Collection[VirtualMachine], status: FollowingStatus, now_ns: int
    ) -> None:
        """Take the state of the nodes and VMs, which the cluster has just reported."""
        unsaved = {vm.name for vm in self._vms if vm.state is not VmState.SAVED}
        just_saved = (vm.name for vm in vms if vm.state is VmState.SAVED and vm.name in unsaved)
        self._saved_ms |= dict.fromkeys(just_saved, self._in_ms(now_ns))
        self._nodes = tuple(nodes)
        self._vms = tuple(vms)
        down = _down_among(nodes, vms)
        if self._down is not None:
            went_down_ns = self._went_down_ns | dict.fromkeys(down - self._down, now_ns)
            self._went_down_ns = {name: time_ns for name, time_ns in went_down_ns.items() if name in down}
        # Only a node that went down before the first poll needs the account to tell whether it was emptied.
        restarting = restarting_nodes(status.what_happened) if self._down is None else ()
        self._down = down
        absences = self.alerted.absences.after_poll(nodes, vms, self._in_ms(now_ns), restarting)
        self.alerted = replace(self.alerted, absences=absences)

    def due(self, status: FollowingStatus, alarms: Sequence[Alarm], now_ns: int) -> list[Alert]:
        """Return the alerts that are due, and count them as told. `alarms`: those of this session's patch nights."""
        self._begin(now_ns)
        now_ms = self._in_ms(now_ns)
        outages = self._outages(status, now_ns)
        described = [ToldIncident.of(outage, self._in_ms, now_ns) for outage in outages.values()]
        alarms_by_key = {f"alarm {alarm.time_ms} {alarm.key}": alarm for alarm in alarms}
        down = self._down or frozenset()
        if not status.is_connected or self._down is None:
            # Nothing has ended as long as the present can't confirm it.
            down = frozenset(name for one in (*self.alerted.told.incidents, *described) for name in one.names)
        present = Present(
            now_ms,
            is_read=self._is_read(status, outages.values(), now_ns),
            incidents=None if status.what_happened is None else described,
            earlier_keys={key for key, outage in outages.items() if self._is_no_alert(outage)},
            down=down,
            remembers_from_ms=now_ms - DAY_MS,
            events=frozenset(alarms_by_key),
        )
        told_nodes = {node for told in self.alerted.told.incidents if not told.is_over for node in told.nodes}
        news = self._ask(present)
        alerts = [*self._of_connection(news, status, now_ns)]
        new_alarms = (alarm for key, alarm in alarms_by_key.items() if key in news.events)
        alerts += (Alert(AlertTopic.ALARM, Message(one.subject, (one.text,), Rating.WARNING)) for one in new_alarms)
        if news.incidents:
            alerts.append(self._of_outages([outages[told.key] for told in news.incidents], told_nodes))
        alerts += (self._of_end(told, outages.get(told.key), now_ns) for told in news.ended_incidents)
        if self._waiting is not None and (news.ended_incidents or self._waiting.down - down):
            self._waiting = None  # Only the next look tells what is left of its findings.
            self.needs_look = True
        if status.is_connected and status.what_happened is not None and self._down is not None:
            alerts += self._of_outcomes(outages, now_ms)
        if status.is_connected:
            alerts += self._of_health(status, outages.values(), now_ns)
        return alerts

    def _ask(self, present: Present) -> News:
        news = news_for(OF_ALERTS, self.alerted.told, present)
        self.alerted = replace(self.alerted, told=news.told)
        return news

    def _begin(self, now_ns: int) -> None:
        if self._has_begun:
            return
        self._has_begun = True
        told = self.alerted.told
        now_ms = self._in_ms(now_ns)
        # An outage begins with the last poll before it. After a long pause, the report is the place for old ones.
        first_ms = max(told.first_ms or now_ms - MINUTE_MS, now_ms - DAY_MS)
        self.alerted = replace(self.alerted, told=replace(told, first_ms=first_ms))

    # The connection

    def _is_read(self, status: FollowingStatus, outages: Collection[IncidentAccount], now_ns: int) -> bool | None:
        if status.is_connected:
            return True
        if status.read_ns is None or now_ns - status.read_ns < LOST_NS:
            return None
        if any(outage.lost_quorum and outage.ended_ns is None for outage in self._told_among(outages)):
            return None  # The nodes answer, and their outage has had its message.
        return False

    def _of_connection(self, news: News, status: FollowingStatus, now_ns: int) -> Iterator[Alert]:
        if news.is_read_again:
            text = f"The cluster answered again at {self._moment(now_ns)}."
            yield Alert(AlertTopic.CONNECTION, Message("The connection is back", (text,), Rating.GOOD))
        if news.is_unread:
            since = self._moment(status.read_ns or 0)
            text = f"The cluster hasn't answered since {since}, so it isn't known how it is."
            lines = tuple(filter(None, (text, status.refusal or status.trouble)))
            yield Alert(AlertTopic.CONNECTION, Message("The connection is lost", lines, Rating.BAD))

    # Outages

    def _outages(self, status: FollowingStatus, now_ns: int) -> dict[str, IncidentAccount]:
        """Return the outages of nodes and VMs that may be news, or whose end may be, by their keys."""
        told_keys = {told.key for told in self.alerted.told.incidents if not told.is_over}
        from_ms = self._in_ms(now_ns) - DAY_MS
        return {
            outage.key: outage
            for outage in (status.what_happened.outages if status.what_happened else ())
            if outage.nodes or outage.vms
            if outage.ended_ns is None or outage.key in told_keys or self._in_ms(outage.ended_ns) >= from_ms
        }

    def _is_no_alert(self, outage: IncidentAccount) -> bool:
        failed_ms = self._in_ms(last_failure_ns(outage))
        if failed_ms < (self.alerted.told.first_ms or 0):
            return True
        if outage.vms or outage.lost_quorum:
            return False
        return all(self.alerted.absences.was_in_maintenance(node, failed_ms) for node in outage.nodes)

    def _told_among(self, outages: Collection[IncidentAccount]) -> list[IncidentAccount]:
        """Return the outages that were told, and whose end wasn't."""
        keys = {told.key for told in self.alerted.told.incidents if not told.is_over}
        return [outage for outage in outages if outage.key in keys]

    def _of_outages(self, outages: Sequence[IncidentAccount], told_nodes: Collection[str]) -> Alert:
        subject = incident_title(outages[0]) if len(outages) == 1 else f"{len(outages):,} outages"
        further = [node for node in outages[0].nodes if node not in told_nodes]
        if len(outages) == 1 and 0 < len(further) < len(outages[0].nodes):
            # The title names the first failure, which the reader knows.
            subject = f"{list_names(further)} dropped out of the cluster too"
        lines = tuple(incident_sentence(outage, self._moment) for outage in outages)
        return Alert(AlertTopic.OUTAGES, Message(subject, lines, Rating.BAD), tuple(outage.key for outage in outages))

    def _of_outcomes(self, accounts: Mapping[str, IncidentAccount], now_ms: int) -> list[Alert]:
        incidents = list(self.alerted.told.incidents)
        alerts = []
        for row, told in enumerate(incidents):
            if told.is_over:
                continue
            account = accounts.get(told.key)
            away = [node for node in told.nodes if node in (self._down or ())]
            failed_ms = told.began_ms if account is None else self._in_ms(last_failure_ns(account))
            outage = Outage(told, account, away, failed_ms)
            saved = vms_saved_for(outage, self._vms, self._saved_ms)
            if is_outcome_outdated(outage, self._nodes, self._vms):
                incidents[row] = replace(told, still_down=None)
                outage = outage._replace(told=incidents[row])
            down = (*vms_still_down(outage, self._nodes, self._vms), *saved)
            if is_outcome_due(outage, down, now_ms):
                incidents[row] = replace(told, still_down=down)
                summary = f"{told.title} earlier." if account is None else incident_sentence(account, self._moment)
                message = outcome_message(outage, down, summary, self._looked_at)
                alerts.append(Alert(AlertTopic.OUTCOME, message, (told.key,)))
        self.alerted = replace(self.alerted, told=replace(self.alerted.told, incidents=tuple(incidents)))
        return alerts

    def _of_end(self, told: ToldIncident, account: IncidentAccount | None, now_ns: int) -> Alert:
        topic = AlertTopic.VMS_BACK
        subject = f"The outage of {list_names(told.vms)} is over"
        if told.nodes:
            topic = AlertTopic.NODES_BACK
            subject = f"{list_names(told.nodes)} {plural(len(told.nodes), 'is', 'are')} back"
        if account is None:
            text = f"{told.title} earlier. That was over by {self._moment(now_ns)}."
        else:
            text = incident_sentence(account, self._moment)
        return Alert(topic, Message(subject, (text,), Rating.GOOD), (told.key,))

    # Health

    def _of_health(self, status: FollowingStatus, outages: Collection[IncidentAccount], now_ns: int) -> list[Alert]:
        checked = self._waiting
        if checked is None:
            return []
        now_ms = self._in_ms(now_ns)
        lasting = [told for told in self.alerted.told.incidents if not told.is_over]
        in_maintenance = self._in_maintenance(status, outages, now_ms)
        accounted_for = in_maintenance.union(*(told.names for told in lasting))
        undecided_ns = (time_ns for name, time_ns in self._went_down_ns.items() if name not in accounted_for)
        if any(now_ns - time_ns < _UNDECIDED_NS for time_ns in undecided_ns):
            return []
        self._waiting = None
        absent = in_maintenance.union(*(checked.down.intersection(told.nodes) for told in lasting))
        accounts = self._told_among(outages)
        may_be_repairing = self.alerted.absences.may_be_repairing(now_ms)
        explained_keys = {
            finding.key
            for finding in checked.findings
            if follows_from_absence(finding, absent)
            or follows_from_outage(finding, lasting, accounts)
            or (may_be_repairing and follows_from_repair(finding))
        }
        look = look_of(checked.cluster, checked.findings, explained_keys=explained_keys)
        news = self._ask(Present(now_ms, is_read=None, look=look))
        alerts = []
        if news.findings:
            new = [self._with_maintenance(found, now_ms) for found in checked.findings if found.key in news.findings]
            alerts.append(_of_findings(new, news))
        if news.endings:
            alerts.append(_of_endings(news.endings))
        return alerts

    def _with_maintenance(self, finding: HealthFinding, now_ms: int) -> HealthFinding:
        """Health doesn't know that a node was emptied before it went down, and would have it repaired."""
        absences = self.alerted.absences
        if finding.kind != "node" or finding.subject not in (self._down or ()):
            return finding
        if not absences.was_in_maintenance(finding.subject, now_ms):
            return finding
        advice = "It was paused and empty before, as for maintenance. Check whether its restart is stuck, or it's off."
        return replace(finding, fix=replace(finding.fix, advice=advice))

    def _in_maintenance(
        self, status: FollowingStatus, outages: Collection[IncidentAccount], now_ms: int
    ) -> frozenset[str]:
        night = status.night
        turns = night.turns if night is not None and night.end is None else ()
        in_turn = {turn.node for turn in turns if turn.is_in_progress}
        vm_failed_ms = max((self._in_ms(last_failure_ns(outage)) for outage in outages if outage.vms), default=None)
        return self.alerted.absences.in_maintenance(now_ms, vm_failed_ms, in_turn)


def _down_among(nodes: Collection[Node], vms: Collection[VirtualMachine]) -> frozenset[str]:
    absent = (node.name for node in nodes if not is_present(node))
    return frozenset(absent).union(vm.name for vm in vms if vm.state in _FAILED_STATES)


def _of_findings(findings: Sequence[HealthFinding], news: News) -> Alert:
    """Return one message for critical findings that have come together. Its subject is the worst."""
    subject = findings[0].title
    if len(findings) > 1:
        subject += f" (and {len(findings) - 1:,} more)"
    lines = (
        " ".join(filter(None, (finding.sentence, joined_sentence(finding, news), finding.fix.advice)))
        for finding in findings
    )
    keys = tuple(finding.key for finding in findings)
    return Alert(AlertTopic.FINDINGS, Message(subject, tuple(lines), Rating.BAD), keys)


def _of_endings(endings: Sequence[Ending]) -> Alert:
    subject = f"{len(endings):,} findings are no longer critical"
    if len(endings) == 1:
        subject = endings[0].recovery or f"No longer critical: {endings[0].text}"
    lines = tuple(f"No longer critical: {ending.text}." for ending in endings)
    return Alert(AlertTopic.FINDINGS_GONE, Message(subject, lines, Rating.GOOD))
