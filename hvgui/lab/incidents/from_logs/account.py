"""From excerpts of Windows' logs to what happened."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.incident import BlindSpot, BlindSpotKind, EvidenceSource, WhatHappened
from hvgui.lab.incidents.from_logs import shared_failures
from hvgui.lab.incidents.from_logs.entries import SECOND_MS
from hvgui.lab.incidents.from_logs.evidence import evidence_lines
from hvgui.lab.incidents.from_logs.failures import FailureIndex, LoggedFailure
from hvgui.lab.incidents.from_logs.forms import Sign
from hvgui.lab.incidents.from_logs.gathering import gather
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.node_failures import node_failures
from hvgui.lab.incidents.from_logs.records import LogAccountWriter
from hvgui.lab.incidents.from_logs.vm_tracing import VmTracer

_USUAL_HEARTBEAT_LIMIT_MS = 20 * SECOND_MS
"""The default from Windows Server 2019 on."""


def what_logs_tell(excerpts: Iterable[LogExcerpt], *, zero_ms: int, cluster: Cluster | None = None) -> WhatHappened:
    """Return the incidents in excerpts, which may overlap and repeat. With more of them, accounts keep their keys.

    `zero_ms` is the account's moment 0 on the reader's clock. `cluster` is as it was when the logs were last read. It
    tells which nodes' logs are missing, which roles are VMs, and how long a loss takes to be noticed.
    """
    all_excerpts = list(excerpts)
    if not all_excerpts:
        return WhatHappened(began_ns=0, ended_ns=0)
    logs = JoinedLogs(all_excerpts, cluster)
    writer = LogAccountWriter(logs, zero_ms, cluster)
    incidents = [writer.account(kind, failures) for kind, failures in gather(_failures(logs, cluster))]
    happened = WhatHappened(
        began_ns=writer.in_ns(logs.coverage.from_ms),
        ended_ns=writer.in_ns(logs.coverage.until_ms),
        incidents=tuple(sorted(incidents, key=lambda incident: incident.began_ns)),
        sources=(EvidenceSource.WINDOWS_EVENT,),
        blind_spots=writer.blind_spots(logs.coverage.all_unread(logs.node_names)),
        uninterpreted=evidence_lines(logs.of(Sign.UNKNOWN_FORM), logs.node_names, writer.in_ns),
    )
    # Single events can be older than the time that any log covers.
    listed_ns = [incident.began_ns for incident in incidents] + [line.time_ns for line in happened.uninterpreted]
    happened = happened.reaching_back(min(listed_ns, default=happened.began_ns))
    if logs.coverage.is_empty:
        unread = BlindSpot(kind=BlindSpotKind.LOG_NOT_READ, began_ns=happened.began_ns, ended_ns=happened.ended_ns)
        return replace(happened, blind_spots=(unread,))
    return happened


def _failures(logs: JoinedLogs, cluster: Cluster | None) -> list[LoggedFailure]:
    nodes = node_failures(logs, _heartbeat_limit_ms(cluster))
    absences = FailureIndex(nodes)
    volumes = shared_failures.volume_failures(logs, absences)
    vms = VmTracer(logs, cluster, nodes, volumes).trace()
    for node in nodes:
        node.end_isolation_at_failover()
    for volume in volumes:
        volume.cause = shared_failures.volume_cause(volume, absences)
    shared = [*volumes, *shared_failures.witness_failures(logs), *shared_failures.network_failures(logs)]
    independent = [
        part for part in shared if part.interruptions or not shared_failures.accompanies_node(part, absences)
    ]
    return [*nodes, *independent, *vms]


def _heartbeat_limit_ms(cluster: Cluster | None) -> int:
    if cluster is None:
        return _USUAL_HEARTBEAT_LIMIT_MS
    return round(cluster.heartbeat.detection_seconds() * SECOND_MS)
