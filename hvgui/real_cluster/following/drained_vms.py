"""Notes which VMs a node had when it was paused. The cluster fails these back, but no reading lists them."""

from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.values.ids import NodeId, VmId

MAX_GAP_MS = 60_000


class StoredDrain(NamedTuple):
    """A drain as a patch night has recorded it."""

    paused_ms: int
    vms: frozenset[str]


class DrainedVms:
    """The VMs that each node had when it was paused. It knows those that it has watched from the start, or is told."""

    def __init__(self) -> None:
        self.by_node: dict[NodeId, frozenset[VmId]] = {}
        self.paused_since_ms: dict[str, int] = {}
        """When each of these nodes was first seen paused, by its name."""
        self.stored: dict[str, StoredDrain] = {}
        """The drains that outlast a gap in the polls and a restart of hvgui, by the name of their node."""
        self._last = ClusterRecord()
        self._last_ms = 0

    def on_reading(self, record: ClusterRecord, time_ms: int) -> None:
        """Update the paused nodes from a reading in which the cluster has answered."""
        if time_ms - self._last_ms > MAX_GAP_MS:
            # A node may have been resumed and drained again meanwhile.
            self.by_node.clear()
            self.paused_since_ms.clear()
            self._last = ClusterRecord()
        were_up = {node.id for node in self._last.nodes if node.state is NodeState.UP}
        for node in record.nodes:
            if node.state is NodeState.UP:
                self.by_node.pop(node.id, None)
                self.paused_since_ms.pop(node.name, None)
            elif node.state is NodeState.PAUSED and node.id in were_up:
                self.paused_since_ms[node.name] = time_ms
                own_vms = (vm for vm in (*self._last.vms, *record.vms) if vm.owner == node.id)
                self.by_node[node.id] = frozenset(vm.id for vm in own_vms if vm.highly_available)
            elif node.id not in self.by_node and (stored := self.stored.get(node.name)) is not None:
                self.paused_since_ms[node.name] = stored.paused_ms
                self.by_node[node.id] = frozenset(vm.id for vm in record.vms if vm.guid.lower() in stored.vms)
        self._last = record
        self._last_ms = time_ms

    def noted_in(self, record: ClusterRecord) -> ClusterRecord:
        """Return the cluster with these VMs in its nodes' records, where a failback and its forecast look for them."""
        if not self.by_node:
            return record
        nodes = (replace(node, drained_vms=tuple(sorted(self.by_node.get(node.id, ())))) for node in record.nodes)
        return replace(record, nodes=tuple(nodes))
