"""Findings on nodes that follow from their own records: another system drive, missing updates, a failed drain."""

from collections import Counter
from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import DrainState, Node
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.knowledge.unmodeled_faults import with_other_system_drive
from hvgui.cluster.rules.versions import system_of
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.requests.findings.faults import findings_on
from hvgui.requests.findings.parts import WARNING, key_of, of_node, of_nodes
from hvgui.requests.health.report import HealthFinding, HealthFix


def system_drive_findings(cluster: Cluster, effect: Effect | None = None) -> Iterator[HealthFinding]:
    """Yield the finding on different drive letters, if an effect's nodes, or else any, have an unusual one."""
    if not cluster.gaps.is_recorded:
        return
    unusual = with_other_system_drive(cluster)
    if unusual.isdisjoint(effect.nodes if effect else cluster.nodes):
        return
    objects = of_nodes(cluster, sorted(unusual))
    names = list_names([node.name for node in objects])
    yield HealthFinding(
        key_of("validate", "system.system-drive use the same"),
        WARNING,
        "The nodes have different system drive letters",
        "The path of ClusterStorage isn't the same on all of them.",
        objects,
        HealthFix("Use the same system drive letter on all nodes."),
        details=(f"It's different on {names}.",),
        explains=("uneven-system-drives",),
    )


def failed_drain_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on nodes that are still paused after a failed drain. That's a state, and no reported fault."""
    nodes = (cluster.nodes[node] for node in effect.nodes)
    faults = [ReportedFault(BadState.NODE_DRAIN, node.name) for node in nodes if node.drain is DrainState.FAILED]
    return findings_on(cluster, faults)


def missing_update_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on the targets of an effect that lack an update which the node of one of its VMs has."""
    lacking_by_node = lacking_updates(cluster)
    targets = [node for node in effect.nodes if node in lacking_by_node]
    if not targets:
        return
    sources = {vm.owner for vm in effect.vms}
    installed = {update for node in sources for update in cluster.nodes[node].installation.updates}
    for target in targets:
        if not installed.isdisjoint(lacking_by_node[target]):
            yield missing_updates(cluster.nodes[target], lacking_by_node[target])


@remembered
def lacking_updates(cluster: Cluster) -> dict[NodeId, tuple[str, ...]]:
    """Return, for each node that lacks some, the updates which at least half of the nodes of its release have."""
    by_system: dict[str, list[Node]] = {}
    for node in cluster.member_nodes:
        # An empty list is one that wasn't read.
        if node.installation.updates:
            by_system.setdefault(system_of(cluster, node), []).append(node)
    lacking_by_node = {}
    for nodes in by_system.values():
        counts = Counter(update for node in nodes for update in set(node.installation.updates))
        usual = sorted(update for update, count in counts.items() if 2 * count >= len(nodes))
        for node in nodes:
            if lacking := tuple(update for update in usual if update not in node.installation.updates):
                lacking_by_node[node.id] = lacking
    return lacking_by_node


def missing_updates(node: Node, lacking: Sequence[str]) -> HealthFinding:
    """Return the finding on a node that lacks updates."""
    updates_text = f"the update {lacking[0]}" if len(lacking) == 1 else count_of(len(lacking), "update")
    them = plural(len(lacking), "it", "them")
    return HealthFinding(
        key_of("missing-updates", node.name),
        WARNING,
        f"{node.name} lacks {updates_text}",
        f"Other nodes have {them}, so VMs run without the fixes here, and a live migration to it can fail.",
        (of_node(node),),
        HealthFix(f"Install {list_names(lacking)} in the next patch night."),
        explains=("uneven-updates",),
    )
