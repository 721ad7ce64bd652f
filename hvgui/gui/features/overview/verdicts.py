"""Which verdicts the cluster's status line shows, and in which order.

They come from two sources: the quick assessment of this very moment, and the findings of Health, which take longer.
"""

from __future__ import annotations

from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import OF_RULE_ALONE, Failure, ReasonCode
from hvgui.gui.model.labels.nodes import as_shown, short_node_state
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.question_thread import GiveWay
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.verdicts import assessment
from hvgui.requests.verdicts.failures import FailureVerdicts
from hvgui.requests.verdicts.node_statements import cpu_shares_of

_ORDER = (Rating.BAD, Rating.WARNING, Rating.IN_PROGRESS, Rating.UNKNOWN, Rating.GOOD)
"""The end of the line may be collapsed, so good news must never come before bad news."""
_ASPECT_ORDER = (Aspect.POOL, Aspect.QUORUM, Aspect.POOL_HEALTH, Aspect.UNAVAILABLE, Aspect.N_MINUS_1)
_ASPECT_ORDER_OF_GOOD = (Aspect.N_MINUS_1, Aspect.QUORUM)
_TABS = {Aspect.N_MINUS_1: "what if", Aspect.SITES: "what if", Aspect.POOL_FAILURES: "what if", Aspect.QUORUM: "quorum"}
_LIVE_ASPECTS = {
    Aspect.QUORUM: "quorum",
    Aspect.NODE_STATE: "node",
    Aspect.UNAVAILABLE: "vms-unavailable",
    Aspect.MEMORY: "memory",
    Aspect.PROCESSORS: "processors",
    Aspect.CLIENTS: "",
    Aspect.N_MINUS_1: "overload",
    Aspect.POOL: "",
}
"""Aspects that are shown from the assessment even if they are trouble, each with the kind of its findings."""


class ClusterVerdict(msgspec.Struct, frozen=True):
    """One finding. `tone` is `good`, `warning`, `bad`, `accent` for work in progress, or `muted` if it isn't known."""

    tone: str
    text: str
    why: str
    ref: Ref = Ref(Kind.CLUSTER)
    """The object that has more details."""
    tab: str = ""
    """The object's tab with the details, or `what if` for What if."""
    finding: str = ""
    """The key of the finding on the Health tab, if it has one."""
    aspect: Aspect | None = None
    """None: it is a finding."""
    needs_simulation: bool = False
    """Whether it's only unknown until Health has simulated the failures."""


def with_findings(
    assessed: Sequence[ClusterVerdict], report: HealthReport | None, *, is_current: bool = False
) -> tuple[ClusterVerdict, ...]:
    """Return the serious findings of Health, with good news and with the verdicts on this very moment.

    Those follow the clock more closely than a health check. They stand for their findings, and lead to them.
    `is_current`: nothing has changed since the report, so its simulations can settle a verdict.
    """
    if report is None:
        return tuple(assessed)
    findings = {finding.key: finding for finding in report.findings}
    verdicts = []
    if is_current:
        assessed = [_settled(verdict, report) for verdict in assessed]
    for verdict in assessed:
        own = next((finding for finding in findings.values() if _stands_for(verdict, finding)), None)
        if own is not None and verdict.aspect in _LIVE_ASPECTS:
            verdicts.append(replace(verdict, finding=findings.pop(own.key).key))
        elif verdict.aspect in _LIVE_ASPECTS or not Rating(verdict.tone).is_trouble:
            verdicts.append(verdict)
    serious = [
        _of_finding(finding)
        for finding in findings.values()
        if finding.severity.rating.is_trouble and not finding.is_accepted and not _is_over(finding, assessed)
    ]
    line = (*_about_real_cluster(report), *verdicts, *serious)
    return tuple(sorted(line, key=_place_in_line))


def _is_over(unmatched: HealthFinding, assessed: Sequence[ClusterVerdict]) -> bool:
    """Return whether a finding on a node's state is obsolete. That state changes faster than Health checks it."""
    return bool(assessed) and unmatched.kind == _LIVE_ASPECTS[Aspect.NODE_STATE]


def _place_in_line(verdict: ClusterVerdict) -> int:
    """Return a verdict's rank. Not knowing whether a node can fail matters as much as a warning."""
    is_doubt = verdict.aspect is Aspect.N_MINUS_1 and verdict.tone == Rating.UNKNOWN.value
    return _ORDER.index(Rating.WARNING if is_doubt else Rating(verdict.tone))


def _settled(verdict: ClusterVerdict, report: HealthReport) -> ClusterVerdict:
    simulated = report.node_failure
    if not verdict.needs_simulation or simulated is None:
        return verdict
    return replace(verdict, tone=simulated.rating.value, text=simulated.title, why=simulated.sentence)


def _about_real_cluster(report: HealthReport) -> tuple[ClusterVerdict, ...]:
    """Return the reminder that the real cluster is worse than the lab, if it is."""
    serious = [finding for finding in report.only_in_lab if finding.severity.rating.is_trouble]
    if not serious:
        return ()
    text = counted(
        len(serious), "{count} finding only in the real cluster", "{count} findings only in the real cluster"
    )
    return (ClusterVerdict(serious[0].severity.rating.value, text, report.about_real_cluster, tab="health"),)


def _of_finding(finding: HealthFinding) -> ClusterVerdict:
    return ClusterVerdict(finding.severity.rating.value, finding.title, finding.consequence, finding=finding.key)


def not_shown(
    verdicts: Sequence[ClusterVerdict], shown_count: int, report: HealthReport | None
) -> list[ClusterVerdict]:
    """Return what the line leaves out: first the findings of Health, also the smaller ones, then the other verdicts."""
    known = {verdict.finding for verdict in verdicts}
    smaller = [_of_finding(finding) for finding in (report.open_findings if report else ()) if finding.key not in known]
    return sorted((*verdicts[shown_count:], *smaller), key=lambda verdict: not verdict.finding)


def more_text(verdicts: Sequence[ClusterVerdict], shown_count: int, report: HealthReport | None) -> str:
    """Return how much the line leaves out. Good news isn't counted with findings, so that they add up to Health's."""
    rest = not_shown(verdicts, shown_count, report)
    keys = {finding.key for finding in (report.open_findings if report else ())}
    if findings := sum(verdict.finding in keys for verdict in rest):
        if findings == len(keys):
            return counted(findings, "{count} finding", "{count} findings")
        return counted(findings, "{count} more finding", "{count} more findings")
    return counted(len(rest), "{count} more", "{count} more")


def _stands_for(verdict: ClusterVerdict, finding: HealthFinding) -> bool:
    if verdict.aspect is None or finding.kind != _LIVE_ASPECTS.get(verdict.aspect) or verdict.tone == "good":
        return False
    if verdict.aspect is Aspect.N_MINUS_1:
        return verdict.tone == finding.severity.rating.value
    return verdict.ref.kind is not Kind.NODE or any(subject.id == verdict.ref.node for subject in finding.objects[:1])


def assess(
    cluster: Cluster, sample: MetricsSample | None, give_way: GiveWay = lambda: None
) -> tuple[ClusterVerdict, ...]:
    """Return the verdicts, the most serious first. Any thread may call it with a copy."""
    verdicts = FailureVerdicts(cluster)
    of_nodes = []
    for verdict in verdicts.of_each(Failure((node,)) for node in verdicts.up):
        of_nodes.append(verdict)
        give_way()
    result = assessment.assess(cluster, cpu_shares_of(cluster, sample), verdicts=verdicts, of_nodes=of_nodes)
    return tuple(_verdict(cluster, statement, result) for statement in sorted(result.statements, key=_sort_key))


def _sort_key(statement: Statement) -> tuple[int, int]:
    aspects = _ASPECT_ORDER_OF_GOOD if statement.rating is Rating.GOOD else _ASPECT_ORDER
    aspect_rank = aspects.index(statement.aspect) if statement.aspect in aspects else len(aspects)
    return _ORDER.index(statement.rating), aspect_rank


def _verdict(cluster: Cluster, statement: Statement, result: Assessment) -> ClusterVerdict:
    text = statement.title
    why = statement.sentence
    ref = Ref(Kind.CLUSTER)
    if statement.node is not None and statement.aspect is not Aspect.QUORUM:
        ref = node_ref(statement.node)
        node = as_shown(cluster, cluster.nodes[statement.node])
        if statement.aspect is Aspect.NODE_STATE and statement.rating.is_trouble:
            # The label is that of its card, and the tooltip has the finding.
            text = tr("{name}: {state}", name=node.name, state=short_node_state(node))
    elif statement.volume is not None:
        ref = Ref(Kind.VOLUME, statement.volume)
    elif statement.aspect in (Aspect.POOL_HEALTH, Aspect.POOL_DRIVES, Aspect.POOL_RESERVE, Aspect.POOL_SPACE):
        ref = Ref(Kind.POOL, cluster.pool.san)
    elif statement.aspect is Aspect.UNAVAILABLE:
        ref = Ref(Kind.SERVICES)
    elif statement.aspect is Aspect.N_MINUS_1:
        why = f"{why} {result.basis}"
    is_open = False
    if statement.aspect is Aspect.N_MINUS_1 and result.node_failure and result.node_failure.reasons:
        is_open = ReasonCode(result.node_failure.reasons[0].code) in OF_RULE_ALONE
    tab = _TABS.get(statement.aspect, "")
    return ClusterVerdict(
        statement.rating.value, text, why, ref, tab, aspect=statement.aspect, needs_simulation=is_open
    )
