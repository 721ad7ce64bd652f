"""Finds the faults that only show in the nodes' recent error events."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import Node
from hvgui.exchange.inventory.accounting.parts import ImportedParts
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.migration_events import logged_migrations
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in
from hvgui.requests.checks.drain_checks import bound_vms

# IDs of Windows events
_VOLUME_PAUSED = 5120
_VOLUME_LOST = 5142
_NODE_REMOVED = 1135
_MIGRATION_FAILED = 21024
_DISK_RESET = 129
_DISK_RETRIED = 153
_FILE_SYSTEM_DAMAGED = (55, 98)
_HARMLESS_PAUSE = "c0130021"
_NO_LOGON_RIGHT = "80070569"
_MANY_EVENTS = 10
"""From this many retries and harmless pauses in a week on, they are a fault. It's our own estimate."""
_PATH_FAULTS = (
    BadState.SAN_PATHS_LOST,
    BadState.SAN_LUN_MISSING,
    BadState.VOLUME_NOT_CONNECTED,
    BadState.ISCSI_CONNECTIONS_LOST,
)


def logged_faults(cluster: Cluster, parts: ImportedParts, others: Sequence[ReportedFault]) -> Iterator[ReportedFault]:
    """Yield the faults in the nodes' error logs, unless the lab or one of the other faults shows their cause."""
    without_paths = {fault.name for fault in others if fault.kind in _PATH_FAULTS}
    has_all_nodes = all(node.is_up for node in cluster.nodes.values())
    failed_migrations: list[tuple[Node, PsObject]] = []
    for log in parts.root.quiet_objects("errorLogs"):
        if (node_id := parts.nodes.find(log.text("ComputerName"))) is None:
            continue
        node = cluster.nodes[node_id]
        events = list(log.quiet_objects("Events"))
        counts = Counter(event.count("Id") for event in events)
        codes = Counter(event.text("Code").lower() for event in events)
        stalls = counts[_VOLUME_PAUSED] + counts[_VOLUME_LOST] + counts[_DISK_RESET] + counts[_DISK_RETRIED]
        has_lost_volume = counts[_VOLUME_LOST] or counts[_VOLUME_PAUSED] > codes[_HARMLESS_PAUSE]
        if (has_lost_volume or stalls >= _MANY_EVENTS) and node.name not in without_paths:
            yield ReportedFault(BadState.STORAGE_ERRORS, node.name)
        if any(counts[event] for event in _FILE_SYSTEM_DAMAGED):
            yield ReportedFault(BadState.FILE_SYSTEM_ERRORS, node.name)
        if counts[_NODE_REMOVED] and has_all_nodes:
            yield ReportedFault(BadState.NODE_REMOVED, node.name)
        if codes[_NO_LOGON_RIGHT]:
            yield ReportedFault(BadState.VM_RIGHTS, node.name)
        else:
            failed_migrations += [(node, event) for event in events if event.count("Id") == _MIGRATION_FAILED]
    if failed_migrations:
        yield from _still_failing(cluster, parts, failed_migrations)


def _still_failing(
    cluster: Cluster, parts: ImportedParts, failures: Sequence[tuple[Node, PsObject]]
) -> Iterator[ReportedFault]:
    """Yield a fault for each VM whose migration failed, unless it has moved since or the lab shows why it can't."""
    migrations = logged_migrations(parts.root.quietly(), parts.nodes, parts.measured.collected)
    last_moves: dict[str, datetime] = {migration.vm_guid: migration.end for migration in migrations}
    nodes = {node.id for node, _ in failures}
    bound = {vm for node in nodes for vm in bound_vms(cluster, node)}
    vms = {vm.guid: vm for vm in cluster.vms.values()}
    for node, event in failures:
        vm = vms.get(guid_in(event.text("VmId")))
        time = event.moment("TimeCreated")
        if vm is None or vm.owner != node.id or vm.id in bound:
            continue
        if time is None or last_moves.get(vm.guid, time) <= time:
            yield ReportedFault(BadState.MIGRATION_FAILED, vm=vm.id)
