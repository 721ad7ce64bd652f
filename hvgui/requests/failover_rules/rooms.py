"""The room on each node during one round of placement.

`PlainRooms` reads everything from the records each time. `Rooms` gives the same answers from a cache, so that thousands
of failed VMs don't each examine every node and its VMs. It isn't in `engine/shortcuts`, because the N-1 rule places VMs
in the same way, without an engine. A world without shortcuts uses `PlainRooms`, and must give the same bits.

A round takes no time, and nothing happens in it except that VMs are placed or begin to be saved. So nodes and storage
stay as they are. The caller says where something has changed, with `reread` and `reread_reclaimable`.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from math import inf

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.storage.storage_access import is_open_to_all
from hvgui.cluster.rules.vms.dynamic_memory import reclaimable_bytes
from hvgui.cluster.rules.vms.guests import system_of
from hvgui.cluster.values.ids import LunId, NodeId, VolumeId
from hvgui.requests.checks.migration.host_needs import needs_key
from hvgui.requests.checks.migration.migration_checks import storage_problems
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover_rules.order import Sites, by_site_and_crowd, nodes_in_order
from hvgui.requests.failover_rules.reasons import NodeRefusal, RefusalCode, Refusals
from hvgui.requests.failover_rules.refusals import lacking_bytes, ties_of, why_not_taking
from hvgui.requests.failover_rules.stranded_vms import Barriers, known_barriers, note_if_stranded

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
"""The refusals that also hold for every later VM of the same `_refusal_key`."""
_PASSING_CODES = _GENERAL_CODES | {RefusalCode.TOO_MANY_VCPUS, RefusalCode.NO_SWITCH}
"""Refusals that only hold until a node's memory changes. A lack of memory would be named before one of processors."""


class PlainRooms:
    """What a round of placement needs to know about the nodes."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._held_bytes: Mapping[NodeId, int] = {}

    def reread(self, node: NodeId) -> None:
        """Note that a VM, running or not, was placed on a node or has left it."""

    def reread_reclaimable(self, node: NodeId) -> None:
        """Note that VMs of a node have begun to be saved, and so don't release Dynamic Memory anymore."""

    # Memory

    def free_bytes(self, node: NodeId) -> int:
        """Return how much memory of a node is free and not reserved for waiting VMs."""
        return -lacking_bytes(self._cluster, (), node) - self._held_bytes.get(node, 0)

    def reclaimable_bytes(self, node: NodeId, enough_bytes: float = inf) -> int:
        """Return how much a node's VMs would release, up to `enough_bytes`. 0 if the release doesn't ask them to."""
        if self._cluster.profile.features.makes_room:
            return reclaimable_bytes(self._cluster, node, enough_bytes)
        return 0

    def fits(self, node: NodeId, wanted_bytes: int) -> bool:
        """Return whether a node has this much memory, counting what its VMs could release."""
        lacks_bytes = wanted_bytes - self.free_bytes(node)
        return lacks_bytes <= 0 or lacks_bytes <= self.reclaimable_bytes(node, lacks_bytes)

    def hold(self, held_bytes: Mapping[NodeId, int]) -> None:
        """Reserve free memory, by node, for VMs that are waiting for others to be saved."""
        self._held_bytes = held_bytes

    def may_outrank(self, priority: Priority) -> bool:
        """Return whether VMs with a lower priority may be running. If not, no node needs to be searched for them."""
        return priority > Priority.NO_AUTO_START

    # The nodes, and their order

    def why_unwilling(self, node: NodeId) -> NodeRefusal | None:
        """Return why a node doesn't accept additional VMs. None: it does."""
        return why_not_taking(self._cluster.nodes[node], at_home=False)

    @property
    def takers(self) -> list[NodeId]:
        """Return the nodes that accept additional VMs."""
        return [node for node in self._cluster.nodes if not self.why_unwilling(node)]

    def in_order(self, vm: VirtualMachine, others: Iterable[NodeId]) -> Iterator[NodeId]:
        """Return the VM's owner, its preferred owners and some other nodes, in the order in which they are tried."""
        return nodes_in_order(self._cluster, vm, others, self._ranked)

    def _ranked(self, nodes: frozenset[NodeId], sites: Sites) -> list[NodeId]:
        return by_site_and_crowd(self._cluster, self._cluster.crowds.__getitem__, nodes, sites)

    # Storage

    def is_cut_off(self, group: Sequence[VirtualMachine]) -> bool:
        """Return whether no node can access the storage of one of the VMs."""
        for vm in group:
            for disk in needed_files(self._cluster, vm):
                if disk.local_node is None and self._is_out_of_reach(vm, disk):
                    return True
        return False

    def _is_out_of_reach(self, vm: VirtualMachine, disk: VirtualDisk) -> bool:
        cluster = self._cluster
        alone = msgspec.structs.replace(disk, parent="")
        with_this_disk = msgspec.structs.replace(vm, disks=(alone,), dvd=None, local_files=(), folders=())
        working = (node.id for node in cluster.up_nodes)
        lacks_access = (bool(blockers(storage_problems(cluster, with_this_disk, node))) for node in working)
        # Out of reach for all working nodes, if there is at least one.
        return next(lacks_access, False) and all(lacks_access)

    # VMs that no node can host

    def search_unless_known(
        self, _group: Sequence[VirtualMachine], search: Callable[[], NodeId | Refusals], /
    ) -> NodeId | Refusals:
        """Return the result of `search` for a group. `Rooms` skips the search if it already knows the refusals."""
        return search()

    def barriers(self, _group: Sequence[VirtualMachine], /) -> Barriers | None:
        """Return why no node would host a group with any capacity. Only `Rooms` may know that without a search."""
        return None


class Rooms(PlainRooms):
    """`PlainRooms` with a cache for one round."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        # These change when a VM is placed.
        self._free_bytes: dict[NodeId, int] = {}
        self._rankings: dict[tuple[frozenset[NodeId], Sites], list[NodeId]] = {}
        self._passing_refusals: dict[Hashable, Refusals] = {}
        # These change when VMs begin to be saved.
        self._reclaimable_bytes: dict[NodeId, int] = {}
        self._counted_up_to_bytes: dict[NodeId, float] = {}
        """The `enough_bytes` that `_reclaimable_bytes` can answer. Infinite: all VMs of the node are in it."""
        self._refusals: dict[Hashable, Refusals] = {}
        # These last for the round.
        self._unwilling: dict[NodeId, NodeRefusal | None] = {}
        self._out_of_reach: dict[tuple[VolumeId | None, LunId | None], bool] = {}

    def reread(self, node: NodeId) -> None:
        self._free_bytes.pop(node, None)
        self._rankings.clear()
        self._passing_refusals.clear()

    def reread_reclaimable(self, node: NodeId) -> None:
        self._passing_refusals.clear()
        # A refusal stays true when less can be released, but it also says whether anything can.
        self._counted_up_to_bytes.pop(node, None)
        if self._reclaimable_bytes.pop(node, None) and self._refusals and not self.reclaimable_bytes(node, 1):
            self._refusals.clear()

    def free_bytes(self, node: NodeId) -> int:
        if node not in self._free_bytes:
            self._free_bytes[node] = -lacking_bytes(self._cluster, (), node)
        return self._free_bytes[node] - self._held_bytes.get(node, 0)

    def reclaimable_bytes(self, node: NodeId, enough_bytes: float = inf) -> int:
        if self._counted_up_to_bytes.get(node, -inf) < enough_bytes:
            counted_bytes = self._reclaimable_bytes[node] = super().reclaimable_bytes(node, enough_bytes)
            self._counted_up_to_bytes[node] = inf if counted_bytes < enough_bytes else enough_bytes
        return int(min(self._reclaimable_bytes[node], enough_bytes))

    def hold(self, held_bytes: Mapping[NodeId, int]) -> None:
        if self._refusals and any(held_bytes.get(node, 0) < before for node, before in self._held_bytes.items()):
            self._refusals.clear()
        self._passing_refusals.clear()
        super().hold(held_bytes)

    def may_outrank(self, priority: Priority) -> bool:
        return priority > self._lowest_running_priority

    @cached_property
    def _lowest_running_priority(self) -> Priority:
        running = VmState.RUNNING
        vms = self._cluster.vms.values()
        return min([vm.priority for vm in vms if vm.state is running and vm.highly_available], default=Priority.HIGH)

    def why_unwilling(self, node: NodeId) -> NodeRefusal | None:
        if node not in self._unwilling:
            self._unwilling[node] = why_not_taking(self._cluster.nodes[node], at_home=False)
        return self._unwilling[node]

    @cached_property
    def takers(self) -> list[NodeId]:
        return super().takers

    def _ranked(self, nodes: frozenset[NodeId], sites: Sites) -> list[NodeId]:
        if (nodes, sites) not in self._rankings:
            self._rankings[nodes, sites] = super()._ranked(nodes, sites)
        return self._rankings[nodes, sites]

    def _is_out_of_reach(self, vm: VirtualMachine, disk: VirtualDisk) -> bool:
        home = (disk.volume, disk.lun)
        if home not in self._out_of_reach:
            self._out_of_reach[home] = not self._is_open_to_all(disk) and super()._is_out_of_reach(vm, disk)
        return self._out_of_reach[home]

    def _is_open_to_all(self, disk: VirtualDisk) -> bool:
        if disk.volume is None:
            return False
        volume = self._cluster.volumes[disk.volume]
        return volume.going is None and is_open_to_all(self._cluster, volume)

    def search_unless_known(
        self, group: Sequence[VirtualMachine], search: Callable[[], NodeId | Refusals], /
    ) -> NodeId | Refusals:
        if (self._refusals or self._passing_refusals) and (known := self.known_refusals(group)) is not None:
            return known
        node_or_refusals = search()
        if isinstance(node_or_refusals, Refusals):
            self.remember_refusals(group, node_or_refusals)
            if known_barriers(self._cluster, group[0]) is None and self._has_lasting_barriers(group):
                note_if_stranded(self._cluster, group[0])
        return node_or_refusals

    def barriers(self, group: Sequence[VirtualMachine], /) -> Barriers | None:
        known = known_barriers(self._cluster, group[0])
        return known if known is not None and self._has_lasting_barriers(group) else None

    def _has_lasting_barriers(self, group: Sequence[VirtualMachine]) -> bool:
        """Return whether all checks but that of capacity only depend on one VM and on the records of the nodes."""
        vm = group[0]
        if self._depends_on_other_vms(group) or vm.folders or vm.state is VmState.SAVED:
            return False
        is_ordinary = all(not (disk.shared or disk.parent) and disk.local_node is None for disk in vm.disks)
        return is_ordinary and all(map(self._is_open_to_all, vm.disks))

    def _depends_on_other_vms(self, group: Sequence[VirtualMachine]) -> bool:
        """Return whether a node's answer may depend on which VMs are where, and not only on what they take."""
        cluster = self._cluster
        vm = group[0]
        is_ruled = cluster.affinity.naming(vm.id) or (vm.anti_affinity and cluster.affinity.enforces_classes)
        return bool(len(group) > 1 or is_ruled or vm.devices or ties_of(cluster, group))

    def known_refusals(self, group: Sequence[VirtualMachine]) -> Refusals | None:
        """Return why no node could host a single VM like this one earlier in the round, or None."""
        key = self._refusal_key(group)
        return self._refusals.get(key) or self._passing_refusals.get((key, _processor_key(group[0])))

    def remember_refusals(self, group: Sequence[VirtualMachine], reasons: Refusals) -> None:
        """Note that no node can host a single VM, if the reasons also apply to VMs like it."""
        key = self._refusal_key(group)
        if key is None:
            return
        if reasons.codes <= _GENERAL_CODES:
            self._refusals[key] = reasons
        elif reasons.codes <= _PASSING_CODES:
            self._passing_refusals[key, _processor_key(group[0])] = reasons

    def _refusal_key(self, group: Sequence[VirtualMachine]) -> Hashable:
        """Return a cache key: all that the checks up to that of memory read of a VM. None: it can't be cached."""
        cluster = self._cluster
        vm = group[0]
        if self._depends_on_other_vms(group):
            return None
        # Only such an owner is judged differently for its own VMs than for others.
        owner = cluster.nodes[vm.owner]
        special_owner = vm.owner if owner.state is NodeState.PAUSED or not owner.is_member else None
        vcpus = vm.vcpus if vm.vcpus > self._fewest_processors else 0
        switches = [(adapter.switch, adapter.network) for adapter in vm.adapters]
        owners = vm.preferred_owners, vm.possible_owners
        return special_owner, vm.memory_bytes, owners, vm.version, vcpus, needs_key(vm), *switches

    @cached_property
    def _fewest_processors(self) -> int:
        return min(map(self._cluster.logical_processors_of, self._cluster.nodes))


def _processor_key(vm: VirtualMachine) -> Hashable:
    """Return what the limit of a node's virtual processors reads of a VM. On 2008 R2, it depends on the guests."""
    return vm.vcpus, system_of(vm.guest).name
