"""Findings on settings of an imported cluster that work until something else goes wrong."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.quorum import usual_heartbeat
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.quorum import is_witness_in_dfs
from hvgui.requests.failover.quorum import SetHeartbeat
from hvgui.requests.findings.parts import WARNING, of_cluster, offered
from hvgui.requests.findings.witness import witness_in_dfs
from hvgui.requests.health.report import HealthFinding


def setting_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    """Return the findings on the witness share and the heartbeats."""
    if cluster.gaps.is_recorded:
        if is_witness_in_dfs(cluster):
            yield witness_in_dfs(cluster)
        yield from _strict_heartbeat_findings(cluster)


def _strict_heartbeat_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    heartbeat = cluster.heartbeat
    usual = usual_heartbeat(cluster.profile)
    seconds = heartbeat.delay_seconds() * heartbeat.threshold()
    usual_seconds = usual.delay_seconds() * usual.threshold()
    if seconds >= usual_seconds:
        return
    relaxed = replace(
        heartbeat,
        same_subnet_delay_ms=usual.same_subnet_delay_ms,
        same_subnet_threshold=usual.same_subnet_threshold,
        cross_subnet_threshold=max(heartbeat.cross_subnet_threshold, usual.cross_subnet_threshold),
    )
    advice = f"Allow {usual_seconds:g} s, the default of this release."
    yield HealthFinding(
        "strict-heartbeats",
        WARNING,
        f"A node is removed after only {seconds:g} s without heartbeats",
        "A short stall of the network takes it out of the cluster, and repeated ones can quarantine it.",
        (of_cluster(cluster),),
        offered(cluster, "Use default", advice, [SetHeartbeat(relaxed)]),
        Urgency.ON_FAILURE,
    )
