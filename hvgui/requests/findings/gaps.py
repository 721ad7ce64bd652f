"""The findings on gaps: facts that weren't read from a real cluster, and faults whose effect the lab can't tell."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.knowledge.gap_index import possible_gaps
from hvgui.cluster.rules.knowledge.gap_topics import NODE_CONDITIONS
from hvgui.cluster.rules.knowledge.gaps import gap_clause, gap_remedy, open_part, questions_needing
from hvgui.cluster.rules.knowledge.unread_sites import SITE_TOPICS
from hvgui.cluster.values.names import list_names
from hvgui.requests.core.problems import capitalized
from hvgui.requests.findings.parts import (
    CRITICAL,
    INFO,
    WARNING,
    key_of,
    of_cluster,
    of_nodes,
    of_vms,
    of_volume,
)
from hvgui.requests.health.report import HealthFinding, HealthFix

_SEVERITIES = {Topic.NODE: CRITICAL, **dict.fromkeys((Topic.DETAILS, *SITE_TOPICS), INFO)}
"""No reading can have the sites of storage and witness, so their lack is no fault."""
_KEYS = {
    Topic.NODE: "nodes",
    Topic.NODES: "list of nodes",
    Topic.VM_MEMORY: "memory",
    Topic.TABLE_QUESTION: "memory",
    Topic.UNKNOWN_QUERY: "rest",
    Topic.OTHER: "rest",
    **dict.fromkeys((*NODE_CONDITIONS, Topic.WORKGROUPS), "node condition"),
}
"""Accepted risks are stored under these keys. Every other topic is its own key."""


_CONSEQUENCES = {
    Topic.OTHER: "Answers can be wrong where the import had to assume something or leave it out.",
    Topic.UNMATCHED_TPMS: "It runs, but may not start again, there or on another node.",
    Topic.LIVE_MIGRATION: "The real cluster may refuse live migrations and drains there.",
    Topic.DETAILS: "No answer here depends on them.",
}
_KIND_OF_TOPIC = {
    Topic.MISSING_PARENTS: "chain-broken",
    Topic.UNSHARED_DISKS: "pass-through",
    Topic.UNMATCHED_TPMS: "not-read:unmatched tpms",
    Topic.LIVE_MIGRATION: "not-read:live migration",
}


def finding_kind_of(gap: FactGap) -> str:
    """Return the kind of the finding whose fault causes this gap. Empty: a fact just wasn't read."""
    return gap.finding_kind or _KIND_OF_TOPIC.get(gap.topic, "")


def gap_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on the gaps that faults of an effect's nodes and VMs cause."""
    topics = (Topic.UNSHARED_DISKS, Topic.UNMATCHED_TPMS, Topic.LIVE_MIGRATION)
    for gap in (gap for topic in topics for gap in possible_gaps(cluster, topic)):
        if gap.topic is Topic.LIVE_MIGRATION:
            if any(node in effect.nodes for node in gap.nodes):
                nodes = tuple(node for node in gap.nodes if node in cluster.nodes)
                yield gap_finding(cluster, replace(gap, nodes=nodes))
        elif gap.topic is Topic.UNMATCHED_TPMS:
            if part := _gap_for_vms(cluster, gap, effect):
                yield gap_finding(cluster, part)
        elif gap.topic is Topic.UNSHARED_DISKS and (part := _gap_for_vms(cluster, gap, effect)):
            yield from pass_through_findings(cluster, part)


def _gap_for_vms(cluster: Cluster, gap: FactGap, effect: Effect) -> FactGap | None:
    vms = tuple(vm.id for vm in effect.vms if vm.id in gap.vms)
    return open_part(cluster, replace(gap, vms=vms)) if vms else None


def gap_finding(cluster: Cluster, gap: FactGap) -> HealthFinding:
    """Return the finding on a gap, which names the fact and says how to read or enter it."""
    objects = (
        *of_nodes(cluster, gap.nodes),
        *of_vms(cluster, () if gap.nodes else gap.vms),
        *(of_volume(cluster.volumes[volume]) for volume in gap.volumes),
    )
    more = [f"File > Readings lists {gap.more_notes:,} more."] if gap.more_notes else []
    title = gap_clause(cluster, gap)
    if gap.topic is not Topic.NODE or not gap.nodes:  # The clause on a node begins with its name.
        title = capitalized(title)
    return HealthFinding(
        key_of("not-read", _KEYS.get(gap.topic, gap.topic.value)),
        _SEVERITIES.get(gap.topic, WARNING),
        title,
        _consequence(cluster, gap),
        objects or (of_cluster(cluster),),
        HealthFix(gap_remedy(cluster, gap)),
        {Topic.NODE: Urgency.NOW, Topic.UNMATCHED_TPMS: Urgency.ON_FAILURE}.get(gap.topic, Urgency.SOMEDAY),
        details=(*gap.notes, *more),
        is_gap=True,
        questions=questions_needing(cluster, gap.topic),
    )


def _consequence(cluster: Cluster, gap: FactGap) -> str:
    if gap.topic is Topic.NODE:
        known = "Hardware and VMs there are assumed"
        if gap.cause is GapCause.UNANSWERED:
            known = "VMs there are shown as they were last read"
        if cluster.is_standalone:
            return f"{known}, so hvgui can't confirm that any VM can start."
        return f"{known}, so hvgui can't confirm that any node can fail."
    if gap.topic is Topic.UNMATCHED_TPMS and cluster.is_standalone:
        return "It runs, but may not start again."
    if gap.topic in _CONSEQUENCES:
        return _CONSEQUENCES[gap.topic]
    if unknown := [question.clause for question in questions_needing(cluster, gap.topic)]:
        return f"hvgui can't tell {list_names(unknown[:2], word='or')}."
    return "Health can't find what may be wrong with them."


def pass_through_findings(cluster: Cluster, gap: FactGap) -> Iterator[HealthFinding]:
    """Yield a finding for each VM with a pass-through disk that other nodes may not have."""
    for vm in of_vms(cluster, gap.vms):
        yield HealthFinding(
            key_of("pass-through", vm.name),
            WARNING,
            f"{vm.name} has a pass-through disk that isn't a cluster disk",
            "It isn't known whether it can fail over. hvgui assumes that every node has the disk.",
            (vm,),
            HealthFix(gap_remedy(cluster, gap)),
            Urgency.ON_FAILURE,
            1,
            is_gap=True,
        )
