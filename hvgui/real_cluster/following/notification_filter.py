"""Decides when a node that is down, a failed VM or a critical finding gets a notification: once for each cause."""

from collections.abc import Iterable, Sequence

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.incident import IncidentAccount, IncidentPart
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.health.report import HealthFinding, HealthReport

_CONSEQUENCES_NS = 2 * MINUTE_NS
"""What fails or becomes critical this soon after a node counts as its consequence."""
_UNDECIDED_NS = 2 * MINUTE_NS
"""A node that crashes is only silent at first. It can take this long until the outage is recognized."""
_FORGOTTEN_NS = 60 * MINUTE_NS
"""A finding that comes and goes with the load is only new again after it has been gone for so long."""
_KINDS_OF_A_TURN = ("node", "node-needed", "pool-at-risk")
"""The findings that only say that a node is out, or that the pool lacks its copies."""


class NotificationFilter:
    """Decides which outages and findings are worth a notification, and remembers those that had one."""

    def __init__(self, since_ns: int = 0, critical_keys: Iterable[str] | None = None, now_ns: int = 0) -> None:
        """`since_ns`: an outage that began before isn't news, even if it only turns up in a log later.

        `critical_keys`: what an earlier run knew at `now_ns`. Without them, no finding of the first look is news.
        """
        self._since_ns = since_ns
        self._reported_nodes: dict[str, set[str]] = {}
        """The failed nodes of each outage that was reported, by its key."""
        self._absent: set[NodeId | None] = set()
        """The nodes that were reported, and haven't come back."""
        self._up: set[NodeId] = set()
        self._missed_ns: dict[NodeId, int] = {}
        """Since when each node that was up hasn't been, or hasn't answered."""
        self._failed_ns = -_CONSEQUENCES_NS
        self._critical_ns = None if critical_keys is None else dict.fromkeys(critical_keys, now_ns)
        """When each critical finding was last seen, by its key. None until the first look."""
        self._looked_ns = now_ns

    @property
    def critical_keys(self) -> frozenset[str]:
        """Return the findings that wouldn't be news."""
        return frozenset(self._critical_ns or ())

    def has_reported(self, outage_key: str) -> bool:
        """Return whether an outage has had its notification."""
        return outage_key in self._reported_nodes

    def of_outages(self, outages: Sequence[IncidentAccount], now_ns: int) -> list[IncidentAccount]:
        """Return the news about outages: once when a node or a VM fails, and again for each further node."""
        news = []
        for outage in outages:
            if not (outage.nodes or outage.vms) or _last_failure_ns(outage) < self._since_ns:
                continue
            if outage.key not in self._reported_nodes or not self._reported_nodes[outage.key].issuperset(outage.nodes):
                if not self._only_names_its_node(outage):
                    news.append(outage)
                self._reported_nodes.setdefault(outage.key, set()).update(outage.nodes)
                self._absent.update(part.node for part in outage.parts if _is_absent_node(part))
                self._failed_ns = now_ns
            changes_ns = (vm.spans[-1].began_ns for vm in outage.vms if vm.spans)
            self._failed_ns = max(self._failed_ns, max(changes_ns, default=0))
        return news

    def _only_names_its_node(self, outage: IncidentAccount) -> bool:
        """Return whether a reported outage has only gained its node. A poll can show the stopped VMs before that."""
        if outage.key not in self._reported_nodes or len(outage.nodes) != 1:
            return False
        are_its_vms = all(vm.ran_on in outage.nodes for vm in outage.vms)
        return are_its_vms and _last_failure_ns(outage) - outage.began_ns < MINUTE_NS

    def awaits_outage(self, now_ns: int) -> bool:
        """Return whether new findings have to wait, because they may belong to an outage that isn't reported yet."""
        if self._critical_ns is None:
            return False
        missed_ns = (since_ns for node, since_ns in self._missed_ns.items() if node not in self._absent)
        return any(now_ns - since_ns < _UNDECIDED_NS for since_ns in missed_ns)

    def note_nodes_up(self, nodes: set[NodeId], now_ns: int) -> bool:
        """Let findings on these nodes be news again. Return whether the last absent node is among them."""
        for node in self._up - nodes:
            self._missed_ns[node] = now_ns
        for node in nodes - self._up:
            self._missed_ns.pop(node, None)
        self._up = nodes
        had_absent = bool(self._absent)
        self._absent -= nodes
        return had_absent and not self._absent

    def new_findings(self, findings: Sequence[HealthFinding], now_ns: int) -> list[HealthFinding]:
        """Take the critical findings of a look at the present, and return those that are news."""
        before = self._critical_ns
        known = {}
        for key, seen_ns in (before or {}).items():
            was_in_last_look = seen_ns == self._looked_ns
            if was_in_last_look or now_ns - seen_ns < _FORGOTTEN_NS:
                known[key] = seen_ns
        self._critical_ns = known | {finding.key: now_ns for finding in findings}
        self._looked_ns = now_ns
        if before is None or now_ns - self._failed_ns < _CONSEQUENCES_NS:
            return []
        return [finding for finding in findings if finding.key not in known and not self._is_of_absent_node(finding)]

    def forget_findings(self, keys: Iterable[str]) -> None:
        """Let findings be news again, because their end has been told."""
        for key in keys:
            (self._critical_ns or {}).pop(key, None)

    def _is_of_absent_node(self, finding: HealthFinding) -> bool:
        return any(subject.kind == "node" and subject.id in self._absent for subject in finding.objects)


def _last_failure_ns(outage: IncidentAccount) -> int:
    return max([outage.began_ns, *(part.spans[0].began_ns for part in outage.parts if part.spans)])


def _is_absent_node(part: IncidentPart) -> bool:
    return part.node is not None and any(span.ended_ns is None for span in part.spans)


def nodes_up(nodes: Iterable[Node]) -> set[NodeId]:
    """Return the nodes that are up and answer."""
    return {node.id for node in nodes if node.is_up and node.unanswered_since_ns is None}


def critical_findings(report: HealthReport) -> list[HealthFinding]:
    """Return the findings that can get a notification."""
    return [finding for finding in report.open_findings if finding.severity is HealthSeverity.CRITICAL]


def unplanned_findings(report: HealthReport, night: WatchedNight | None, nodes: Iterable[Node]) -> list[HealthFinding]:
    """Return the critical findings without those that a patch night causes. It has its own alarm for a late node."""
    turns = night.turns if night is not None and night.end is None else ()
    names = {turn.node for turn in turns if turn.is_in_progress}
    in_turn = {node.id for node in nodes if node.name in names}

    if not in_turn:
        return critical_findings(report)

    def is_planned(finding: HealthFinding) -> bool:
        named = {subject.id for subject in finding.objects if subject.kind == "node"}
        return finding.kind in _KINDS_OF_A_TURN and named <= in_turn

    return [finding for finding in critical_findings(report) if not is_planned(finding)]
