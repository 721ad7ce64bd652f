"""What the Cluster service logs. Each node writes what it sees, so one that is cut off names all the others.

The numbers are Windows' event IDs. `from_logs/event_schemas.py` says what each of them means.
"""

from collections.abc import Mapping, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import NO_DETAILS, Event
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.connectivity import can_communicate
from hvgui.cluster.rules.storage.storage_access import volume_access
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.incidents.simulated_logs.node_logs import SimulatedNodeLogs

_DISCONNECTED = "STATUS_CONNECTION_DISCONNECTED(c000020c)"
_STORAGE_FAILURES = frozenset({"san-failed", "lun-failed", "path-failed", "pool-volume-offline", "pool-quorum-lost"})


class ClusterLogWriter:
    """Writes the Cluster service's Windows events for the simulation's events of one instant."""

    def __init__(
        self, logs: SimulatedNodeLogs, cluster: Cluster, nodes_before: Mapping[NodeId, Node], events: Sequence[Event]
    ) -> None:
        self._write = logs.write_as_cluster
        self._cluster = cluster
        self._nodes_before = nodes_before
        self._events = events
        self._happened = {(event.code, event.node) for event in events}
        self._members = [node.name for node in cluster.up_nodes]

    def write(self) -> None:
        """Write to the logs of all nodes that notice something."""
        for node in self._cluster.nodes.values():
            self._log_own_membership(node, self._nodes_before.get(node.id, node))
        for event in self._events:
            if event.node is not None and event.node in self._cluster.nodes:
                self._log_other_node(event, self._cluster.nodes[event.node])
            self._log_volumes(event)
            self._log_networks(event)
            self._log_resources(event)

    def _log_own_membership(self, node: Node, before: Node) -> None:
        if node.is_up == before.is_up:
            return
        codes = {code for code, subject in self._happened if subject in (node.id, None)}
        if node.is_up:
            has_run = any(other.is_up for other in self._nodes_before.values())
            if has_run or node.name != self._members[0]:
                self._write([node.name], 1062, self._cluster.name)
            else:
                self._write([node.name], 1061, self._cluster.name)
        elif codes & {"service-stopped", "cluster-stopped"}:
            self._write([node.name], 1063)
        elif node.has_power and codes & {"node-removed", "quorum-lost"} and "service-crashed" not in codes:
            self._log_lost_quorum(node, hears_none="heartbeats-lost" in codes)

    def _log_lost_quorum(self, node: Node, *, hears_none: bool) -> None:
        for other in self._cluster.nodes.values():
            before = self._nodes_before.get(other.id, other)
            if other.id == node.id or not (before.is_up or before.is_unnoticed):
                continue
            if hears_none or not other.has_power or not can_communicate(self._cluster, node.id, other.id):
                self._write([node.name], 1135, other.name)
        self._write([node.name], 1177)
        self._write([node.name], 1146)

    def _log_other_node(self, event: Event, node: Node) -> None:
        survivors = [name for name in self._members if name != node.name]
        if event.code == "node-removed":
            self._write(survivors, 1135, node.name)
            if ("node-isolated", node.id) not in self._happened:
                self._log_orphans(node)
        elif event.code == "node-isolated":
            self._write(survivors, 1673, node.name)
            self._write(survivors, 1681, node.name, self._role_list(node))
        elif event.code == "isolation-over":
            self._write(survivors, 1682, node.name, self._role_list(node))
            self._log_orphans(node)
        elif event.code == "isolation-ended":
            self._write(survivors, 1680, node.name)
            self._write(survivors, 1682, node.name, self._role_list(node))
        elif event.code == "node-quarantined":
            self._write(survivors[:1], 1672, node.name, str(len(node.isolations_ns)), "")
        elif event.code == "quarantined-node-tried" and survivors:
            self._write(survivors[:1], 1675, node.name, survivors[0], "")

    def _online_roles(self, node: Node) -> list[str]:
        vms = (self._cluster.vms[vm] for vm in sorted(self._cluster.vms_on(node.id)))
        return [vm.role_name for vm in vms if _was_online(vm)]

    def _role_list(self, node: Node) -> str:
        return ", ".join(self._online_roles(node))

    def _log_orphans(self, node: Node) -> None:
        for role in self._online_roles(node):
            self._write(self._members[:1], 1674, role, "Online", "Orphaned")

    def _log_volumes(self, event: Event) -> None:
        cluster = self._cluster
        if event.code in _STORAGE_FAILURES and ("volume-paused", None) not in self._happened:
            self._log_inaccessible_volumes()
        for volume in (event.details or NO_DETAILS).volumes:
            if volume not in cluster.volumes:
                continue
            name = cluster.volumes[volume].name
            if event.number in (5120, 5157):
                self._write(self._members, event.number, name, name, _DISCONNECTED)
            elif event.number == 5121 and event.node is not None:
                self._write([cluster.nodes[event.node].name], 5121, name, name)
            elif event.number == 5136:
                self._write(self._members[:1], 5136, name, name)

    def _log_inaccessible_volumes(self) -> None:
        for volume in self._cluster.volumes.values():
            for node in self._cluster.nodes.values():
                if node.is_up and not volume.share and not volume_access(self._cluster, node.id, volume).is_there:
                    self._write([node.name], 5120, volume.name, volume.name, _DISCONNECTED)

    def _log_networks(self, event: Event) -> None:
        for network in (event.details or NO_DETAILS).networks:
            if event.code not in ("link-cut", "link-restored", "network-partitioned", "network-healed"):
                return
            name = self._cluster.networks[network].name
            if event.node is None:
                self._write(self._members[:1], event.number or 1128, name)
            else:
                node = self._cluster.nodes[event.node].name
                self._write(self._members[:1], event.number or 1125, f"{node} - {name}", node, name)

    def _log_resources(self, event: Event) -> None:
        owner = self._members[:1]
        if event.number == 1564:
            self._write(owner, 1564, "File Share Witness", self._cluster.quorum.witness_share)
        elif event.number == 1658:
            self._write(owner, 1658, "Cloud Witness")
        elif event.number == 1558:
            self._write(owner, 1558)
        elif event.number in (1205, 1254) and event.vm is not None and event.vm in self._cluster.vms:
            self._write(owner, event.number, self._cluster.vms[event.vm].role_name)


def _was_online(vm: VirtualMachine) -> bool:
    return vm.highly_available and vm.state not in (VmState.OFF, VmState.SAVED)
