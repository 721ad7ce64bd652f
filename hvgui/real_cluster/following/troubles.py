"""The troubles that have had a notification, and the notification when each one ends. A lost connection is one too."""

from collections.abc import Callable, Iterable, Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import MomentText, incident_sentence, plain_title
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.delivery.message import Message
from hvgui.lab.daily.told import ToldFinding, ToldIncident, gaps_among
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.requests.health.report import HealthFinding, HealthReport

LOST_NS = 2 * MINUTE_NS
GONE_MS = 10 * 60_000
"""A finding can come and go with the load, so its end is only told once it has stayed away so long."""
_FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)


class OpenOutage(msgspec.Struct, frozen=True):
    """An outage whose end hasn't been told."""

    told: ToldIncident
    title: str
    nodes: tuple[str, ...]
    vms: tuple[str, ...]


class OpenTroubles(msgspec.Struct):
    """What was told and hasn't ended. It can be stored, so that a later run tells the end."""

    outages: list[OpenOutage] = []
    findings: dict[str, ToldFinding] = {}
    is_lost: bool = False


class TroubleWatch:
    """Keeps `OpenTroubles` up to date. Each method returns the messages that are due."""

    def __init__(self, troubles: OpenTroubles, in_ms: Callable[[int], int], moment: MomentText) -> None:
        """`in_ms` converts a moment of the window's clock to that of the readings."""
        self.troubles = troubles
        self._in_ms = in_ms
        self._moment = moment
        self._seen_ms: dict[str, int] = {}

    def of_connection(self, status: FollowingStatus, now_ns: int) -> list[Message]:
        """Return that the cluster hasn't answered for two minutes, or that it answers again."""
        troubles = self.troubles
        if status.is_connected:
            was_lost, troubles.is_lost = troubles.is_lost, False
            text = f"The cluster answered again at {self._moment(now_ns)}."
            return [Message("The connection is back", (text,), Rating.GOOD)] if was_lost else []
        if troubles.is_lost or status.read_ns is None or now_ns - status.read_ns < LOST_NS:
            return []
        outages = status.what_happened.outages if status.what_happened else ()
        if troubles.outages and any(outage.lost_quorum and outage.ended_ns is None for outage in outages):
            return []  # The nodes answer, and their outage has had its message.
        troubles.is_lost = True
        text = f"The cluster hasn't answered since {self._moment(status.read_ns)}, so it isn't known how it is."
        lines = tuple(filter(None, (text, status.refusal or status.trouble)))
        return [Message("The connection is lost", lines, Rating.BAD)]

    def note_outages(self, outages: Sequence[IncidentAccount], now_ns: int) -> None:
        """Wait for the end of outages that have just been told."""
        for outage in outages:
            # An outage ends when its VMs run again, which may be long before its node does.
            if outage.ended_ns is None or outage.down_at(now_ns):
                opened = self._opened(outage, now_ns)
                others = [known for known in self.troubles.outages if not known.told.is_same_as(opened.told)]
                self.troubles.outages = [*others, opened]

    def ended_outages(
        self, outages: Sequence[IncidentAccount], nodes: Iterable[Node], vms: Iterable[VirtualMachine], now_ns: int
    ) -> list[Message]:
        """Return the ends of outages. `nodes` and `vms` are the present, which has to agree with the account."""
        if not self.troubles.outages:
            return []
        described = [(ToldIncident.of(outage, self._in_ms, now_ns), outage) for outage in outages]
        absent = {node.name for node in nodes if not node.is_up or node.unanswered_since_ns is not None}
        failed = {vm.name for vm in vms if vm.state in _FAILED_STATES}
        messages = []
        still_open = []
        for known in self.troubles.outages:
            # After a restart without a recording, the account may lack it.
            account = next((outage for told, outage in reversed(described) if _is_part_of(known, told, outage)), None)
            latest = known
            if account is not None and account.nodes != known.nodes:
                latest = replace(known, nodes=tuple(dict.fromkeys((*known.nodes, *account.nodes))))
            is_down = absent.intersection(latest.nodes) or failed.intersection(latest.vms)
            if is_down or (account is not None and account.ended_ns is None):
                still_open.append(latest)
            else:
                messages.append(self._end_of(latest, account, now_ns))
        self.troubles.outages = still_open
        return messages

    def outages_until(self, now_ns: int) -> list[ToldIncident]:
        """Return the open outages as lasting until a moment. What a node logs when it returns belongs to them."""
        return [
            replace(
                known.told,
                subjects=known.told.subjects.union(map(str.casefold, known.nodes)),
                until_ms=self._in_ms(now_ns),
                is_over=True,
            )
            for known in self.troubles.outages
        ]

    def note_findings(self, told: Sequence[HealthFinding], report: HealthReport, now_ns: int) -> None:
        """Wait for the end of findings that have just been told."""
        gaps = gaps_among(report.findings)
        for finding in told:
            self.troubles.findings[finding.key] = ToldFinding(
                finding.severity, finding.title, self._in_ms(now_ns), gaps
            )

    def gone_findings(self, report: HealthReport, now_ns: int) -> dict[str, ToldFinding]:
        """Return the told findings that are no longer critical, by their keys, and forget them."""
        now_ms = self._in_ms(now_ns)
        gaps = gaps_among(report.findings)
        gone = {}
        for key, told in list(self.troubles.findings.items()):
            finding = report.finding(key)
            if finding is None:
                may_last = key not in told.gaps and told.may_be_hidden(gaps)
            else:
                may_last = not told.severity.is_worse_than(finding.severity)
            if may_last:
                self._seen_ms[key] = now_ms
            elif now_ms - self._seen_ms.setdefault(key, now_ms) >= GONE_MS:
                gone[key] = self.troubles.findings.pop(key)
                del self._seen_ms[key]
        return gone

    def _opened(self, outage: IncidentAccount, now_ns: int) -> OpenOutage:
        told = ToldIncident.of(outage, self._in_ms, now_ns)
        return OpenOutage(told, plain_title(outage), outage.nodes, tuple(vm.name for vm in outage.vms))

    def _end_of(self, known: OpenOutage, account: IncidentAccount | None, now_ns: int) -> Message:
        subject = f"The outage of {list_names(known.vms)} is over"
        if known.nodes:
            subject = f"{list_names(known.nodes)} {plural(len(known.nodes), 'is', 'are')} back"
        if account is None:
            text = f"{known.title} earlier. That was over by {self._moment(now_ns)}."
        else:
            text = incident_sentence(account, self._moment)
        return Message(subject, (text,), Rating.GOOD)


def findings_message(findings: Sequence[HealthFinding]) -> Message:
    """Return one message for critical findings that have come together."""
    subject = findings[0].title if len(findings) == 1 else f"{len(findings):,} new critical findings"
    return Message(subject, tuple(f"{finding.sentence} {finding.fix.advice}" for finding in findings), Rating.BAD)


def gone_message(gone: dict[str, ToldFinding]) -> Message:
    """Return one message for critical findings that have ended together."""
    subject = f"{len(gone):,} {plural(len(gone), 'finding is', 'findings are')} no longer critical"
    return Message(subject, tuple(f"No longer critical: {told.title}." for told in gone.values()), Rating.GOOD)


def _is_part_of(known: OpenOutage, told: ToldIncident, outage: IncidentAccount) -> bool:
    """A poll can show stopped VMs before their node, so an outage may have been told under their names."""
    names = frozenset(vm.name.casefold() for vm in outage.vms)
    return known.told.is_same_as(replace(told, subjects=told.subjects | names))
