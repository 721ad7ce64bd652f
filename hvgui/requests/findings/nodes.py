"""Findings on nodes that follow from their own records: another system drive, and a drain that has failed."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.knowledge.fault_doubts import with_other_system_drive
from hvgui.cluster.values.names import list_names
from hvgui.requests.findings.faults import findings_on
from hvgui.requests.findings.parts import WARNING, key_of, of_nodes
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
