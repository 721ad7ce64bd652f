"""Which items the cluster's status line shows, and in which order.

They come from two sources: the quick assessment of this very moment, and the findings of Health, which take longer.
Whatever is red or amber in the line is one row of Fix first, in the same order, so that Health's badge counts both.
"""

from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import NODE_NEEDED
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.results.verdict import OF_RULE_ALONE, Failure, ReasonCode
from hvgui.cluster.rules.effects import RequestAction
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.question_thread import GiveWay
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.verdicts.failures import FailureVerdicts
from hvgui.requests.verdicts.node_statements import cpu_shares_of
lazy from hvgui.requests.verdicts import assessment

_ORDER = (Rating.BAD, Rating.WARNING, Rating.IN_PROGRESS, Rating.UNKNOWN, Rating.GOOD)
"""The end of the line may be collapsed, so good news must never come before bad news."""
_ASPECT_ORDER = (Aspect.POOL, Aspect.QUORUM, Aspect.POOL_HEALTH, Aspect.UNAVAILABLE, Aspect.N_MINUS_1)
_ASPECT_ORDER_OF_GOOD = (Aspect.N_MINUS_1,)
_TABS = {Aspect.N_MINUS_1: "what if", Aspect.SITES: "what if", Aspect.POOL_FAILURES: "what if", Aspect.QUORUM: "quorum"}
_LIVE_ASPECTS = {
    Aspect.QUORUM: "quorum",
    Aspect.NODE_STATE: "node",
    Aspect.UNAVAILABLE: "vms-unavailable",
    Aspect.MEMORY: "full-nodes:memory",
    Aspect.PROCESSORS: "full-nodes:processors",
    Aspect.CLIENTS: "",
    Aspect.N_MINUS_1: "",
    Aspect.POOL: "",
}
"""Aspects that are shown from the assessment even if they are trouble, each with the key or kind of its finding."""
_KINDS_OF_ABSENCE = (NODE_NEEDED, "node")
_KINDS_OF_SHORTAGE = ("overload", "no-reserve", "failure-breaks-rule")
"""Findings whose titles say what the verdict on N-1 capacity says."""
_FOLLOW_FROM_ABSENCE = (Aspect.N_MINUS_1, Aspect.QUORUM, Aspect.UNAVAILABLE)
_JOINER = " · "


class StatusItem(msgspec.Struct, frozen=True):
    """One item of the line: a statement of the assessment, or a finding of Health."""

    tone: Rating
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
    """Whether the item is only unknown until Health has simulated the failures."""
    follows_from_fault: bool = False
    """Whether the item only says that one of Health's findings can prevent a restart."""


def with_findings(
    assessed: Sequence[StatusItem], report: HealthReport | None, *, is_current: bool = False
) -> tuple[StatusItem, ...]:
    """Return the serious findings of Health, with good news and with the items on this very moment.

    Those follow the clock more closely than a health check. Each goes with its row, unless Health has none yet.
    `is_current`: nothing has changed since the report, so its simulations can settle an item.
    """
    if report is None:
        return tuple(assessed)
    if is_current:
        assessed = [_settled(item, report) for item in assessed]
    findings = [finding for finding in report.open_findings if not _is_over(finding, assessed)]
    rows = {finding.key: _of_row(finding, assessed) for finding in findings}
    others = []
    for item in assessed:
        is_trouble = item.tone.is_trouble
        if any(_stands_for(item, finding) for finding in findings):
            continue
        if is_trouble and item.aspect not in _LIVE_ASPECTS:
            continue
        cause = _cause_of(item, findings) if is_trouble else None
        if cause is None:
            others.append(item)
        elif cause.kind not in _KINDS_OF_SHORTAGE or item.tone is Rating.BAD:
            rows[cause.key] = _with_consequence(rows[cause.key], item)
    shown_rows = [row for row in rows.values() if row.aspect is not None or row.tone.is_trouble]
    return tuple(sorted((*_about_real_cluster(report), *others, *shown_rows), key=_place_in_line))


def _of_row(finding: HealthFinding, assessed: Sequence[StatusItem]) -> StatusItem:
    """Return a finding in the words of this very moment, if one item says the same."""
    own = [item for item in assessed if _stands_for(item, finding)]
    if len(own) == 1:
        return replace(own[0], finding=finding.key)
    return _of_finding(finding)


def _cause_of(item: StatusItem, findings: Sequence[HealthFinding]) -> HealthFinding | None:
    """Return the finding that an item without one of its own follows from. It is at least as serious."""
    if item.aspect not in _FOLLOW_FROM_ABSENCE:
        return None
    serious = [finding for finding in findings if finding.severity.rating.rank >= item.tone.rank]
    causes = [finding for finding in serious if finding.kind in _KINDS_OF_ABSENCE]
    if item.aspect is Aspect.N_MINUS_1:
        alike = [finding for finding in serious if finding.severity.rating is item.tone]
        causes += [finding for finding in alike if finding.kind in _KINDS_OF_SHORTAGE]
        causes += [finding for finding in alike if _spoils_failover(finding)]
    if item.follows_from_fault:
        causes += [finding for finding in serious if RequestAction.START in finding.endangers]
        causes += [finding for finding in serious if RequestAction.MOVE_TO in finding.endangers]
    return next(iter(causes), None)


def _spoils_failover(finding: HealthFinding) -> bool:
    changes_answer = Question.FAILOVER in finding.questions or Question.QUORUM in finding.questions
    return changes_answer and finding.urgency is Urgency.ON_FAILURE


def _with_consequence(row: StatusItem, item: StatusItem) -> StatusItem:
    """Add an item to the row of its cause. Only the first is named, because the line is short."""
    text = row.text
    if _JOINER not in text:
        text = f"{text}{_JOINER}{item.text}"
    return replace(row, text=text, why=f"{row.why} {item.why}")


def _is_over(finding: HealthFinding, assessed: Sequence[StatusItem]) -> bool:
    """Return whether a finding on a node's state is obsolete. That state changes faster than Health checks it."""
    if not assessed or finding.kind != _LIVE_ASPECTS[Aspect.NODE_STATE]:
        return False
    return not any(_stands_for(item, finding) for item in assessed)


def _place_in_line(item: StatusItem) -> int:
    """Return an item's rank. Not knowing whether a node can fail matters as much as a warning."""
    is_doubt = item.aspect is Aspect.N_MINUS_1 and item.tone is Rating.UNKNOWN
    return _ORDER.index(Rating.WARNING if is_doubt else item.tone)


def _settled(item: StatusItem, report: HealthReport) -> StatusItem:
    simulated = report.node_failure
    if not item.needs_simulation or simulated is None:
        return item
    return replace(item, tone=simulated.rating, text=simulated.title, why=simulated.sentence)


def _about_real_cluster(report: HealthReport) -> tuple[StatusItem, ...]:
    """Return the reminder that the real cluster is worse than the lab, if it is."""
    serious = [finding for finding in report.only_in_lab if finding.severity.rating.is_trouble]
    if not serious:
        return ()
    text = counted(
        len(serious), "{count} finding only in the real cluster", "{count} findings only in the real cluster"
    )
    return (StatusItem(serious[0].severity.rating, text, report.about_real_cluster, tab="health"),)


def _of_finding(finding: HealthFinding) -> StatusItem:
    return StatusItem(finding.severity.rating, finding.title, finding.consequence, finding=finding.key)


def not_shown(items: Sequence[StatusItem], shown_count: int, report: HealthReport | None) -> list[StatusItem]:
    """Return what the line leaves out: first the findings of Health, also the smaller ones, then the other items."""
    known = {item.finding for item in items}
    smaller = [_of_finding(finding) for finding in (report.open_findings if report else ()) if finding.key not in known]
    return sorted((*items[shown_count:], *smaller), key=lambda item: not item.finding)


def more_text(items: Sequence[StatusItem], shown_count: int, report: HealthReport | None) -> str:
    """Return how much the line leaves out. Good news isn't counted with findings, so that they add up to Health's."""
    rest = not_shown(items, shown_count, report)
    keys = {finding.key for finding in (report.open_findings if report else ())}
    if findings := sum(item.finding in keys for item in rest):
        if findings == len(keys):
            return counted(findings, "{count} finding", "{count} findings")
        return counted(findings, "{count} more finding", "{count} more findings")
    return counted(len(rest), "{count} more", "{count} more")


def _stands_for(item: StatusItem, finding: HealthFinding) -> bool:
    if item.aspect is None or item.tone is Rating.GOOD:
        return False
    if _LIVE_ASPECTS.get(item.aspect) not in (finding.kind, finding.key):
        return False
    return item.ref.kind is not Kind.NODE or any(subject.id == item.ref.node for subject in finding.objects)


def assess(cluster: Cluster, sample: MetricsSample | None, give_way: GiveWay = lambda: None) -> tuple[StatusItem, ...]:
    """Return the items, the most serious first. Any thread may call it with a copy."""
    verdicts = FailureVerdicts(cluster)
    of_nodes = []
    for verdict in verdicts.of_each(Failure((node,)) for node in verdicts.up if not cluster.is_standalone):
        of_nodes.append(verdict)
        give_way()
    result = assessment.assess(cluster, cpu_shares_of(cluster, sample), verdicts=verdicts, of_nodes=of_nodes)
    shown = (one for one in result.statements if one.aspect is not Aspect.QUORUM or one.rating is not Rating.GOOD)
    return tuple(_of_statement(cluster, statement, result) for statement in sorted(shown, key=_sort_key))


def _sort_key(statement: Statement) -> tuple[int, int]:
    aspects = _ASPECT_ORDER_OF_GOOD if statement.rating is Rating.GOOD else _ASPECT_ORDER
    aspect_rank = aspects.index(statement.aspect) if statement.aspect in aspects else len(aspects)
    return _ORDER.index(statement.rating), aspect_rank


def _of_statement(cluster: Cluster, statement: Statement, result: Assessment) -> StatusItem:
    text = statement.title
    why = statement.sentence
    ref = Ref(Kind.CLUSTER)
    if statement.node is not None and statement.aspect is not Aspect.QUORUM:
        ref = node_ref(statement.node)
        if statement.aspect is Aspect.NODE_STATE and statement.rating.is_trouble:
            # The label is that of its card, and the tooltip has the statement.
            text = tr("{name}: {state}", name=cluster.nodes[statement.node].name, state=look_of(cluster, ref).brief)
    elif statement.volume is not None:
        ref = Ref(Kind.VOLUME, statement.volume)
    elif statement.aspect in (Aspect.POOL_HEALTH, Aspect.POOL_DRIVES, Aspect.POOL_RESERVE, Aspect.POOL_SPACE):
        ref = Ref(Kind.POOL, cluster.pool.san)
    elif statement.aspect is Aspect.UNAVAILABLE:
        ref = Ref(Kind.SERVICES)
    elif statement.aspect is Aspect.N_MINUS_1:
        why = f"{why} {result.basis}"
    reason = None
    if statement.aspect is Aspect.N_MINUS_1 and result.node_failure and result.node_failure.reasons:
        reason = ReasonCode(result.node_failure.reasons[0].code)
    tab = _TABS.get(statement.aspect, "")
    return StatusItem(
        statement.rating,
        text,
        why,
        ref,
        tab,
        aspect=statement.aspect,
        needs_simulation=reason in OF_RULE_ALONE,
        follows_from_fault=reason is ReasonCode.KNOWN_FAULT,
    )
