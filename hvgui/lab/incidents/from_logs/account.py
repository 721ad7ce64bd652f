"""Reconstructs incidents from excerpts of the nodes' Windows event logs."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.results.incident import BlindSpot, BlindSpotKind, EvidenceSource, IncidentKind, WhatHappened
from hvgui.cluster.results.logged_events import WindowsLevel
from hvgui.lab.incidents.from_logs import problems, shared_failures
from hvgui.lab.incidents.from_logs.account_writer import LogAccountWriter
from hvgui.lab.incidents.from_logs.cluster_stops import mark_cluster_stops
from hvgui.lab.incidents.from_logs.entries import SECOND_MS, LogEntry, node_key
from hvgui.lab.incidents.from_logs.event_schemas import OF_FAILED_ROLE, EventMeaning, level_of
from hvgui.lab.incidents.from_logs.failures import FailureIndex, LoggedFailure
from hvgui.lab.incidents.from_logs.grouping import gather, gather_problems, gather_stops
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs
from hvgui.lab.incidents.from_logs.node_failures import node_failures
from hvgui.lab.incidents.from_logs.roles import RoleTracer
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms
from hvgui.lab.incidents.from_logs.vm_tracing import OF_WORKER, VmTracer

_USUAL_HEARTBEAT_LIMIT_MS = 20 * SECOND_MS
"""The default from Windows Server 2019 on."""
_MAY_BE_LOOSE = (EventMeaning.UNKNOWN_FORM, EventMeaning.CONTEXT, EventMeaning.ERROR_TEXT, *OF_FAILED_ROLE)


def account_of_logs(excerpts: Iterable[LogExcerpt], *, zero_ms: int, cluster: Cluster | None = None) -> WhatHappened:
    """Return the incidents in excerpts, which may overlap and repeat. With more of them, accounts keep their keys.

    Each error and warning is evidence of an incident, or else is listed as unplaced.

    `zero_ms` is the account's moment 0 on the reader's clock. `cluster` is as it was when the logs were last read. It
    tells which nodes' logs are missing, which roles are VMs, and how long a loss takes to be noticed.
    """
    all_excerpts = list(excerpts)
    if not all_excerpts:
        return WhatHappened(began_ns=0, ended_ns=0)
    logs = JoinedLogs(all_excerpts, cluster)
    vms = LoggedVms(logs.of(*OF_WORKER), cluster)
    gathered = _gathered_failures(logs, vms, cluster)
    writer = LogAccountWriter(logs, vms, zero_ms, cluster)
    incidents = writer.accounts(gathered)
    happened = WhatHappened(
        began_ns=writer.in_ns(logs.coverage.from_ms),
        ended_ns=writer.in_ns(logs.coverage.until_ms),
        incidents=tuple(sorted(incidents, key=lambda incident: incident.began_ns)),
        sources=(EvidenceSource.WINDOWS_EVENT,),
        blind_spots=writer.blind_spots(logs.coverage.all_unread(logs.node_names)),
        events=tuple(writer.events.values()),
        unplaced=writer.evidence.unplaced_lines(),
    )
    # Single events can be older than the time that any log covers.
    listed_ns = [incident.began_ns for incident in incidents] + [line.time_ns for line in happened.unplaced]
    happened = happened.reaching_back(min(listed_ns, default=happened.began_ns))
    if logs.coverage.is_empty:
        unread = BlindSpot(kind=BlindSpotKind.LOG_NOT_READ, began_ns=happened.began_ns, ended_ns=happened.ended_ns)
        return replace(happened, blind_spots=(unread,))
    return happened


def _gathered_failures(
    logs: JoinedLogs, vms: LoggedVms, cluster: Cluster | None
) -> list[tuple[IncidentKind, list[LoggedFailure]]]:
    """Find the failures in the logs, and group them into incidents.

    The order matters: nodes, volumes and witnesses come first, because VMs and roles are traced against their failures.
    """
    failed_nodes = node_failures(logs, _heartbeat_limit_ms(cluster))
    mark_cluster_stops(logs, failed_nodes, _absent_nodes(cluster))
    absences = FailureIndex(failed_nodes)
    failed_volumes = shared_failures.volume_failures(logs, absences)
    failed_witnesses = shared_failures.witness_failures(logs)
    tracer = VmTracer(logs, vms, failed_nodes, failed_volumes)
    vm_failures = tracer.trace()
    operations = problems.failed_operations(logs, vms)
    role_failures = RoleTracer(logs, vms, absences, FailureIndex(failed_witnesses)).trace()
    for node in failed_nodes:
        node.end_isolation_at_failover()
    for volume in failed_volumes:
        volume.cause = shared_failures.volume_cause(volume, absences)
    shared = [*failed_volumes, *failed_witnesses, *shared_failures.network_failures(logs)]
    # What fails together with a node, and stops no VM, is only an effect of that node's failure.
    independent = [
        part for part in shared if part.interruptions or not shared_failures.accompanies_node(part, absences)
    ]
    outages = [*failed_nodes, *independent, *tracer.full_volumes.failures, *vm_failures, *role_failures]
    problems.add_errors_of_vms([*vm_failures, *operations], _loose_errors(logs, outages), vms)
    redirections = problems.redirections(logs, absences, FailureIndex(failed_volumes))
    names = problems.failed_names(logs)
    stops = tracer.stops.unexplained()
    return [*gather(outages), *gather_problems([*operations, *redirections, *names]), *gather_stops(stops)]


def _loose_errors(logs: JoinedLogs, failures: list[LoggedFailure]) -> list[LogEntry]:
    """Return the errors and warnings that begin no incident, and that these failures don't cite."""
    cited = {entry for failure in failures for entry in failure.evidence}
    loose = (entry for entry in logs.of(*_MAY_BE_LOOSE) if entry not in cited)
    return [entry for entry in loose if level_of(entry.event) is not WindowsLevel.INFORMATION]


def _absent_nodes(cluster: Cluster | None) -> set[str]:
    if cluster is None:
        return set()
    return {node_key(node.name) for node in cluster.nodes.values() if not node.is_up}


def _heartbeat_limit_ms(cluster: Cluster | None) -> int:
    if cluster is None:
        return _USUAL_HEARTBEAT_LIMIT_MS
    return round(cluster.heartbeat.detection_seconds() * SECOND_MS)
