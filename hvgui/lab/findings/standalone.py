"""The verdicts on a standalone host as Health's cards, and as findings where no other finding has their cause."""

from collections.abc import Iterator
from typing import Literal, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import StartAction
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import Urgency
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.findings.parts import INFO, WARNING, as_finding, of_vms, with_button
from hvgui.requests.health.report import HealthCard, HealthFinding
from hvgui.requests.verdicts import host_statements
from hvgui.requests.vms.settings import SetAutomaticActions


class _HostCard(NamedTuple):
    key: Literal["memory", "drives", "restart"]
    question: str
    checked: str
    """The card's phrase under Checked or Not checked."""


_CARDS = {
    Aspect.HOST_MEMORY: _HostCard("memory", "If the VMs that are off start", "memory for the VMs that are off"),
    Aspect.HOST_DRIVES: _HostCard("drives", "If the disks grow", "whether a drive can fill up"),
    Aspect.HOST_RESTART: _HostCard("restart", "If the host restarts", "which VMs come back after a restart"),
}
# Many hosts have more VMs than run at once, and larger disks than their drives, on purpose.
_SEVERITIES = {
    host_statements.NO_MEMORY_TO_START: WARNING,
    host_statements.NOT_ALL_CAN_START: INFO,
    host_statements.DRIVE_CAN_FILL: INFO,
    host_statements.NO_MEMORY_AFTER_RESTART: WARNING,
    host_statements.STAYS_OFF: INFO,
}


def _verdicts(evidence: Evidence) -> list[Statement]:
    return [verdict for aspect in _CARDS for verdict in evidence.assessment.about(aspect)]


def host_cards(evidence: Evidence) -> tuple[HealthCard, ...]:
    """Return the three cards of a standalone host."""
    cards = []
    for verdict in _verdicts(evidence):
        card = _CARDS[verdict.aspect]
        answer = "Unknown" if verdict.rating is Rating.UNKNOWN else verdict.title
        cards.append(HealthCard(card.key, card.question, verdict.rating, answer, verdict.consequence.removesuffix(".")))
    return tuple(cards)


def host_coverage(evidence: Evidence) -> tuple[list[str], list[str]]:
    """Return the questions of a standalone host that were answered, and those that weren't."""
    checked: list[str] = []
    not_checked: list[str] = []
    for verdict in _verdicts(evidence):
        phrases = not_checked if verdict.rating is Rating.UNKNOWN else checked
        phrases.append(_CARDS[verdict.aspect].checked)
    return checked, not_checked


def host_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Yield the findings on a standalone host's verdicts. A cluster has none."""
    cluster = evidence.cluster
    verdicts = _verdicts(evidence)
    if cluster.is_standalone:
        verdicts += host_statements.filling_beside_full_drive(cluster)
    for verdict in verdicts:
        if verdict.code not in _SEVERITIES:
            continue
        finding = as_finding(verdict, verdict.code, of_vms(cluster, verdict.vms), Urgency.SOMEDAY)
        finding = replace(finding, severity=_SEVERITIES[verdict.code])
        if verdict.code == host_statements.STAYS_OFF:
            finding = with_button(cluster, finding, "Start automatically", _start_requests(cluster, verdict))
        yield finding


def _start_requests(cluster: Cluster, verdict: Statement) -> list[SetAutomaticActions]:
    requests = []
    for vm in verdict.vms:
        actions = cluster.vms[vm].automatic
        requests.append(SetAutomaticActions(vm, StartAction.IF_RUNNING, actions.delay_seconds, actions.stop))
    return requests
