"""What one round of placement remembers, so that thousands of failed VMs don't each examine every node and its VMs.

It isn't in `engine/shortcuts`, because the N-1 rule places VMs in the same way, without an engine. A round takes no
time, and nothing happens in it except that VMs are placed or begin to be saved. So nodes and storage stay as they are,
and free capacity only shrinks. The caller says where it has, with `reread`.

Compared with placing each VM from the records in: tests/requests/checks/test_host_rules.py.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.dynamic_memory import reclaimable_bytes
from hvgui.cluster.rules.storage_access import is_working
from hvgui.cluster.values.ids import LunId, NodeId, VolumeId
from hvgui.requests.checks.migration_checks import storage_problems
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover_rules.order import Sites, by_site_and_crowd, nodes_in_order
from hvgui.requests.failover_rules.reasons import NodeRefusal, RefusalCode, Refusals
from hvgui.requests.failover_rules.refusals import lacking_bytes, ties_of, why_not_taking

_GENERAL_CODES = frozenset(
    {
        RefusalCode.NO_HEARTBEATS,
        RefusalCode.NOT_A_MEMBER,
        RefusalCode.DRAINING,
        RefusalCode.NODE_STATE,
        RefusalCode.SAVES_POWER,
        RefusalCode.SERVICE_HANGS,
        RefusalCode.NOT_POSSIBLE_OWNER,
        RefusalCode.NO_VIRTUALIZATION,
        RefusalCode.NO_SLAT,
        RefusalCode.MEMORY,
        RefusalCode.TOO_MANY_VMS,
    }
)
"""The refusals that also hold for every other VM with the same memory and owners."""


class Rooms:
    """The room on each node during one round of placement."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._held_bytes: Mapping[NodeId, int] = {}
        # These change when a VM is placed.
        self._free_bytes: dict[NodeId, int] = {}
        self._crowd: dict[NodeId, int] = {}
        self._rankings: dict[tuple[frozenset[NodeId], Sites], list[NodeId]] = {}
        # This changes when VMs begin to be saved.
        self._reclaimable_bytes: dict[NodeId, int] = {}
        # These last for the round.
        self._unwilling: dict[NodeId, NodeRefusal | None] = {}
        self._out_of_reach: dict[tuple[VolumeId | None, LunId | None], bool] = {}
        self._refusals: dict[object, Refusals] = {}

    def reread(self, node: NodeId) -> None:
        """Read a node's free memory and VMs again, after a VM was placed there or left off."""
        self._free_bytes.pop(node, None)
        self._crowd.pop(node, None)
        self._rankings.clear()

    def reread_reclaimable(self, node: NodeId) -> None:
        """Read again what a node's VMs would release. The memory of those that are being saved is taken."""
        self._reclaimable_bytes.pop(node, None)

    # Memory

    def free_bytes(self, node: NodeId) -> int:
        """Return how much memory of a node is free and not reserved for waiting VMs."""
        if node not in self._free_bytes:
            self._free_bytes[node] = -lacking_bytes(self._cluster, (), node)
        return self._free_bytes[node] - self._held_bytes.get(node, 0)

    def reclaimable_bytes(self, node: NodeId) -> int:
        """Return how much a node's VMs with Dynamic Memory would release. 0 if the release doesn't ask them to."""
        if not self._cluster.profile.features.makes_room:
            return 0
        if node not in self._reclaimable_bytes:
            self._reclaimable_bytes[node] = reclaimable_bytes(self._cluster, node)
        return self._reclaimable_bytes[node]

    def fits(self, node: NodeId, wanted_bytes: int) -> bool:
        """Return whether a node has this much memory, counting what its VMs could release."""
        lacks_bytes = wanted_bytes - self.free_bytes(node)
        return lacks_bytes <= 0 or lacks_bytes <= self.reclaimable_bytes(node)

    def hold(self, held_bytes: Mapping[NodeId, int]) -> None:
        """Reserve free memory, by node, for VMs that are waiting for others to be saved."""
        self._held_bytes = held_bytes

    @cached_property
    def lowest_priority(self) -> Priority:
        """Return the lowest priority of a running clustered VM. Only a VM with a higher one could take its place."""
        running = (vm for vm in self._cluster.vms.values() if vm.state is VmState.RUNNING and vm.highly_available)
        return min((vm.priority for vm in running), default=Priority.HIGH)

    # The nodes, and their order

    def why_unwilling(self, node: NodeId) -> NodeRefusal | None:
        """Return why a node doesn't accept additional VMs. None: it does."""
        if node not in self._unwilling:
            self._unwilling[node] = why_not_taking(self._cluster.nodes[node], at_home=False)
        return self._unwilling[node]

    @cached_property
    def takers(self) -> list[NodeId]:
        """Return the nodes that accept additional VMs."""
        return [node for node in self._cluster.nodes if not self.why_unwilling(node)]

    def crowd(self, node: NodeId) -> int:
        """Return the number of VMs that are on a node or on their way there."""
        if node not in self._crowd:
            self._crowd[node] = self._cluster.crowd_on(node)
        return self._crowd[node]

    def in_order(self, vm: VirtualMachine, others: Iterable[NodeId]) -> Iterator[NodeId]:
        """Return the VM's owner, its preferred owners and some other nodes, in the order in which they are tried."""
        return nodes_in_order(self._cluster, vm, others, self._ranked)

    def _ranked(self, nodes: frozenset[NodeId], sites: Sites) -> list[NodeId]:
        if (nodes, sites) not in self._rankings:
            self._rankings[nodes, sites] = by_site_and_crowd(self._cluster, self.crowd, nodes, sites)
        return self._rankings[nodes, sites]

    # Storage

    def is_cut_off(self, group: Sequence[VirtualMachine]) -> bool:
        """Return whether no node can access the storage of one of the VMs."""
        return any(self._is_out_of_reach(vm, disk) for vm in group for disk in vm.disks if disk.local_node is None)

    def _is_out_of_reach(self, vm: VirtualMachine, disk: VirtualDisk) -> bool:
        home = (disk.volume, disk.lun)
        if home not in self._out_of_reach:
            cluster, with_this_disk = self._cluster, msgspec.structs.replace(vm, disks=(disk,), dvd=None)
            lacks_access = (bool(blockers(storage_problems(cluster, with_this_disk, node))) for node in self._working)
            self._out_of_reach[home] = bool(self._working) and all(lacks_access)
        return self._out_of_reach[home]

    @cached_property
    def _working(self) -> list[NodeId]:
        return [node for node in self._cluster.nodes if is_working(self._cluster, node)]

    # VMs that no node can host

    def search_unless_known(
        self, group: Sequence[VirtualMachine], search: Callable[[], NodeId | Refusals]
    ) -> NodeId | Refusals:
        """Return what `search` finds for a group, or the refusals of a VM like it that has found no node."""
        if ties_of(self._cluster, group):
            return search()  # Its LUN ties it to a node, so no other VM is like it.
        if (known := self.known_refusals(group)) is not None:
            return known
        found = search()
        if isinstance(found, Refusals):
            self.remember_refusals(group, found)
        return found

    def known_refusals(self, group: Sequence[VirtualMachine]) -> Refusals | None:
        """Return why no node could host a single VM like this one earlier in the round, or None."""
        return self._refusals.get(self._likeness(group[0])) if len(group) == 1 else None

    def remember_refusals(self, group: Sequence[VirtualMachine], reasons: Refusals) -> None:
        """Note that no node can host a single VM, if the reasons also apply to VMs like it."""
        if len(group) == 1 and reasons.codes <= _GENERAL_CODES:
            self._refusals[self._likeness(group[0])] = reasons

    def _likeness(self, vm: VirtualMachine) -> object:
        # Only such an owner is judged differently for its own VMs than for others.
        owner = self._cluster.nodes[vm.owner]
        special_owner = vm.owner if owner.state is NodeState.PAUSED or not owner.is_member else None
        return special_owner, vm.memory_bytes, vm.preferred_owners, vm.possible_owners
