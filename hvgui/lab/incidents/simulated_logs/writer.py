"""Writes Windows' logs for a simulation. It only watches, so the simulation's results are the same without it."""

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.lab.incidents.simulated_logs.cluster_service import ClusterLogWriter
from hvgui.lab.incidents.simulated_logs.node_logs import SimulatedNodeLogs
from hvgui.lab.incidents.simulated_logs.servers import ServerLogWriter
from hvgui.lab.incidents.simulated_logs.vms import log_vm_change


class WindowsLogWriter:
    """Compares a cluster with what it was an instant before, and logs the difference."""

    def __init__(self, cluster: Cluster, logs: SimulatedNodeLogs) -> None:
        self._logs = logs
        self._servers = ServerLogWriter(logs)
        self._cluster = cluster
        self._nodes_before = dict(cluster.nodes)
        self._vms_before = dict(cluster.vms)

    def log_instant(self, now_ms: int, changes: Changes, events: Sequence[Event]) -> None:
        """Log what has happened in one instant. Who logs an event depends on the cluster of that instant."""
        self._logs.now_ms = now_ms
        cluster = self._cluster
        if events or cluster.nodes != self._nodes_before:
            ClusterLogWriter(self._logs, cluster, self._nodes_before, events).write()
            for node in cluster.nodes.values():
                self._servers.log_change(node, self._nodes_before.get(node.id, node), events)
            self._nodes_before = dict(cluster.nodes)
        for event in events:
            self._log_failed_migration(event)
        for record in changes.records:
            if isinstance(record, VirtualMachine):
                log_vm_change(self._logs, cluster, record, self._vms_before.get(record.id, record))
                self._vms_before[record.id] = record
        for vm in changes.removed_vms:
            self._vms_before.pop(vm, None)

    def _log_failed_migration(self, event: Event) -> None:
        if event.code != "live-migrate-failed" or event.vm is None:
            return
        vm = self._vms_before[event.vm]
        source = self._cluster.nodes[vm.owner]
        if source.has_power:
            self._logs.write(source.name, EventProvider.VMMS, 21024, vm.name, vm.guid.upper())
