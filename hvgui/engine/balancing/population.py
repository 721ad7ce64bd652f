"""A cluster as tables for load balancing: the needs of VMs, the capacity of nodes, and which node can host which VM.

A VM that can't be moved (it isn't running, is busy, isn't clustered or shares its LUN) counts as a fixed part of its
node. Rows of VMs and nodes are indexes into `vm_ids` and `node_ids`, not IDs.
"""

from __future__ import annotations

from collections import Counter

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.affinity import AffinityRules
from hvgui.cluster.cluster import SHADOW_BYTES_A_VM, Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import Priority, VirtualMachine, VmState
from hvgui.cluster.metrics import Column
from hvgui.cluster.nodes import Node
from hvgui.cluster.tasks import Task
from hvgui.cluster.transports import migration_timings
from hvgui.engine.balancing.loads import Loads
from hvgui.engine.balancing.reach import Reach
from hvgui.engine.balancing.score import MEASURES, BalancedColumns
from hvgui.requests.host_rules import is_held
from hvgui.requests.lun_groups import neighbours
from hvgui.requests.migration_checks import live_migration_limit

Rows = NDArray[np.int64]
Mask = NDArray[np.bool_]


class Bound(msgspec.Struct, frozen=True):
    """A clustered VM that can't be moved, but counts if its node fails."""

    vm: VmId
    memory_bytes: float
    priority: int
    vm_class: int
    preferred: tuple[int, ...]


class Population(msgspec.Struct, frozen=True, eq=False):
    """Immutable tables, by movable VM and by node."""

    vm_ids: tuple[VmId, ...]
    node_ids: tuple[NodeId, ...]
    owner: Rows
    memory_bytes: Column
    """The memory that moves with each VM."""
    vcpus: Column
    use: Column
    """By measure and VM: its usage, in the measure's own unit."""
    scale: Column
    """By measure and node: one unit as a share of the node. 0: the node doesn't have this resource."""
    fixed: Column
    """By measure and node: the share that remains regardless of any moves."""
    free_bytes: Column
    """Memory available for more VMs on each node now. Memory reserved for incoming VMs counts as used."""
    shadow_bytes: Column
    """Each VM's overhead on a node in addition to its own memory: shadow page tables on nodes without SLAT."""
    free_vcpus: Column
    free_places: Column
    """How many more VMs the platform allows each node to run."""
    slots: Rows
    """Simultaneous live migrations per node."""
    serves: Mask
    """Nodes that accept VMs and count in the score. The others are emptied if possible."""
    can_be_emptied: Mask
    """Nodes without immovable or incoming VMs."""
    vm_class: Rows
    allowed: Mask
    """By class and node: whether such a VM may go there while it runs (owners, processor, storage)."""
    network: Rows
    """By VM: its index into `rate`."""
    rate: Column
    """By kind of VM, source and target: the speed of the network in bytes per second. 0: not connected."""
    apart: dict[int, tuple[int, ...]]
    """For each VM with anti-affinity: the rows of the VMs that it must be kept apart from."""
    apart_from_fixed: dict[int, frozenset[int]]
    """By VM: rows of the nodes that have an immovable VM that it must be kept apart from."""
    handover_seconds: Column
    """By VM: how long it takes to hand over its storage."""
    goes: Mask = np.zeros((0, 0), dtype=np.bool_)
    """By class and node: whether balancing may move such a VM there.

    Defaults to `allowed`. A VM with failback stays on its preferred owner.
    """
    priority: dict[int, int] = {}
    """By VM, unless it is medium: the restart priority after a node failure."""
    preferred: dict[int, tuple[int, ...]] = {}
    """By VM, if it has any: the nodes that it would fail over to first."""
    bound: tuple[tuple[Bound, ...], ...] = ()
    """By node: clustered VMs that can't be live migrated now but still fail over."""
    may_start: Mask | None = None
    """By class and node: whether such a VM may boot there after a crash (owners, storage). None: as `allowed`."""
    others: Rows | None = None
    """By node: the number of immovable VMs, including those that aren't running. None: there are none."""
    ceiling: Column | None = None
    """By measure and node: the maximum share that load balancing may fill. None: as much as fits."""

    def __post_init__(self) -> None:
        """Without other rules, VMs may be moved to any node that can host them."""
        if not self.goes.size:
            msgspec.structs.force_setattr(self, "goes", self.allowed)

    @property
    def nodes(self) -> int:
        """Return the number of nodes."""
        return len(self.node_ids)


def population(
    cluster: Cluster,
    loads: Loads,
    emptied: frozenset[NodeId] = frozenset(),
    absent: frozenset[VmId] = frozenset(),
) -> Population:
    """Return the tables of a cluster. `emptied`: nodes that are to be emptied; paused ones always are. `absent`: VMs
    that must not move."""
    nodes = [node for node in cluster.nodes.values() if node.is_up]
    row_of = {node.id: row for row, node in enumerate(nodes)}
    movable, stays = _parted(cluster, row_of, absent)
    reach = Reach(cluster, nodes, emptied)
    use, held = _uses(movable, loads), _Held(cluster, nodes, row_of)
    scale = scales(cluster, nodes)
    fixed = np.zeros((MEASURES, len(nodes)))
    for vm in stays:
        held.add(vm, row_of[vm.owner])
        held.keeps[row_of[vm.owner]] = True
        fixed[:, row_of[vm.owner]] += _use_of(vm, loads) * scale[:, row_of[vm.owner]]
    for vm in movable:
        held.add(vm, row_of[vm.owner])
    held.expect()
    fixed[BalancedColumns.MEMORY] += held.reserved_bytes * scale[BalancedColumns.MEMORY]
    classes = [reach.class_of(vm) for vm in movable]
    bound = _bound(stays, reach, row_of)
    apart, apart_from_fixed = _kept_apart(cluster.affinity, movable, stays, row_of)
    return Population(
        vm_ids=tuple(vm.id for vm in movable),
        node_ids=tuple(node.id for node in nodes),
        owner=np.array([row_of[vm.owner] for vm in movable], dtype=np.int64),
        memory_bytes=np.array([vm.memory_bytes for vm in movable], dtype=np.float64),
        vcpus=np.array([vm.vcpus for vm in movable], dtype=np.float64),
        use=use,
        scale=scale,
        fixed=fixed,
        free_bytes=np.array([cluster.free_bytes_on(node.id) for node in nodes], dtype=np.float64),
        shadow_bytes=np.array([0.0 if node.processor.slat else SHADOW_BYTES_A_VM for node in nodes]),
        free_vcpus=held.free_vcpus,
        free_places=held.free_places,
        slots=np.array([live_migration_limit(cluster, node.id) for node in nodes], dtype=np.int64),
        serves=np.array([node.takes_vms and node.id not in emptied for node in nodes], dtype=np.bool_),
        can_be_emptied=~held.keeps,
        vm_class=np.array(classes, dtype=np.int64),
        allowed=reach.allowed(),
        goes=reach.goes(),
        network=np.array([reach.network_of(vm) for vm in movable], dtype=np.int64),
        rate=reach.rates(),
        apart=apart,
        apart_from_fixed=apart_from_fixed,
        handover_seconds=_handovers(cluster, movable, reach),
        priority={row: int(vm.priority) for row, vm in enumerate(movable) if vm.priority is not Priority.MEDIUM},
        preferred={row: _rows_of(vm, row_of) for row, vm in enumerate(movable) if vm.preferred_owners},
        bound=bound,
        may_start=reach.may_start(),
        others=_others(cluster, movable, nodes),
    )


def _handovers(cluster: Cluster, movable: list[VirtualMachine], reach: Reach) -> Column:
    timings = migration_timings(cluster)
    own = np.array([reach.owns_lun(vm) for vm in movable], dtype=np.float64)
    return timings.storage_handover_seconds + timings.lun_move_seconds * own


def _rows_of(vm: VirtualMachine, row_of: dict[NodeId, int]) -> tuple[int, ...]:
    return tuple(row_of[node] for node in vm.preferred_owners if node in row_of)


def _bound(stays: list[VirtualMachine], reach: Reach, row_of: dict[NodeId, int]) -> tuple[tuple[Bound, ...], ...]:
    found: list[list[Bound]] = [[] for _ in row_of]
    for vm in stays:
        if vm.highly_available:
            one = Bound(vm.id, float(vm.memory_bytes), int(vm.priority), reach.class_of(vm), _rows_of(vm, row_of))
            found[row_of[vm.owner]].append(one)
    return tuple(tuple(vms) for vms in found)


def _others(cluster: Cluster, movable: list[VirtualMachine], nodes: list[Node]) -> Rows:
    moving = Counter(vm.owner for vm in movable)
    return np.array([len(cluster.vms_on(node.id)) - moving[node.id] for node in nodes], dtype=np.int64)


def _parted(
    cluster: Cluster, row_of: dict[NodeId, int], absent: frozenset[VmId]
) -> tuple[list[VirtualMachine], list[VirtualMachine]]:
    """Return the VMs that can be live migrated, and the others that use memory on a running node."""
    movable: list[VirtualMachine] = []
    stays: list[VirtualMachine] = []
    for vm in cluster.vms.values():
        if vm.owner in row_of and vm.state.holds_memory:
            goes = vm.state is VmState.RUNNING and vm.task is None and vm.highly_available and vm.id not in absent
            goes = goes and not is_held(cluster, vm)
            (movable if goes and not neighbours(cluster, vm) else stays).append(vm)
    return movable, stays


def _use_of(vm: VirtualMachine, loads: Loads) -> Column:
    return np.array(
        [
            vm.memory_bytes,
            vm.vcpus,
            loads.processors[vm.id],
            loads.memory_bytes[vm.id],
            loads.disk_bytes_per_second[vm.id],
            loads.network_bytes_per_second[vm.id],
        ],
        dtype=np.float64,
    )


def _uses(movable: list[VirtualMachine], loads: Loads) -> Column:
    ids = np.array([vm.id for vm in movable], dtype=np.int64)
    own = [[vm.memory_bytes for vm in movable], [vm.vcpus for vm in movable]]
    columns = (loads.processors, loads.memory_bytes, loads.disk_bytes_per_second, loads.network_bytes_per_second)
    return np.array([*own, *(column[ids] for column in columns)], dtype=np.float64).reshape(MEASURES, len(movable))


def scales(cluster: Cluster, nodes: list[Node]) -> Column:
    """Return what one unit of each resource is as a share of each node."""
    logical = np.array([cluster.logical_processors_of(node.id) for node in nodes], dtype=np.float64)
    whole = np.array([node.memory_bytes for node in nodes], dtype=np.float64)
    for_vms = np.array([node.memory_for_vms_bytes for node in nodes], dtype=np.float64)
    disk, network = np.zeros(len(nodes)), np.zeros(len(nodes))
    row_of = {node.id: row for row, node in enumerate(nodes)}
    for (node_id, san_id), path in cluster.paths.items():
        if path.up and node_id in row_of and cluster.sans[san_id].up:
            disk[row_of[node_id]] += path.bytes_per_second
    known = {key for key in cluster.paths if key[0] in row_of}
    for san in cluster.sans.values():
        for node in nodes if san.up else ():
            if (node.id, san.id) not in known:
                disk[row_of[node.id]] += san.bytes_per_second
    for (node_id, _), link in cluster.links.items():
        if node_id in row_of:
            network[row_of[node_id]] += link.goodput_bytes_per_second
    capacities = np.array([whole, logical, logical, for_vms, disk, network])
    shares: Column = np.divide(1.0, capacities, out=np.zeros_like(capacities), where=capacities > 0.0)
    return shares


class _Held:
    """Tracks the capacity that the VMs leave on each node."""

    def __init__(self, cluster: Cluster, nodes: list[Node], row_of: dict[NodeId, int]) -> None:
        limits = cluster.profile.limits
        ratio = limits.vcpus_per_logical_processor
        self._cluster, self._row_of = cluster, row_of
        # The ratio for desktops applies only while every guest is a desktop, so it isn't relied on.
        logical = [cluster.logical_processors_of(node.id) for node in nodes]
        most = [min(limits.vcpus_per_node, ratio * one or limits.vcpus_per_node) for one in logical]
        self.free_vcpus = np.array(most, dtype=np.float64)
        self.free_places = np.full(len(nodes), float(limits.running_vms_per_node))
        self.reserved_bytes = np.zeros(len(nodes))
        self.keeps: Mask = np.zeros(len(nodes), dtype=np.bool_)

    def add(self, vm: VirtualMachine, row: int) -> None:
        """Count a VM that is on a node."""
        self.free_vcpus[row] -= vm.vcpus
        self.free_places[row] -= 1.0

    def expect(self) -> None:
        """Count the incoming VMs of each node."""
        for task in self._cluster.tasks.values():
            self._expect_one(task)

    def _expect_one(self, task: Task) -> None:
        row, vm = self._row_of.get(task.target), self._cluster.vms.get(task.vm)
        if row is None or vm is None or task.target == vm.owner:
            return
        self.reserved_bytes[row] += task.reserved_bytes
        self.keeps[row] = True
        self.add(vm, row)


def _kept_apart(
    rules: AffinityRules, movable: list[VirtualMachine], stays: list[VirtualMachine], row_of: dict[NodeId, int]
) -> tuple[dict[int, tuple[int, ...]], dict[int, frozenset[int]]]:
    """Return which VMs must be kept apart because of anti-affinity classes or affinity rules."""
    members: dict[str, list[int]] = {}
    places: dict[str, set[int]] = {}
    classes = rules.classes_apart()
    of = {vm.id: (*vm.anti_affinity, *classes.get(vm.id, ())) for vm in (*movable, *stays)}
    for row, vm in enumerate(movable):
        for name in of[vm.id]:
            members.setdefault(name, []).append(row)
    for vm in stays:
        for name in of[vm.id]:
            places.setdefault(name, set()).add(row_of[vm.owner])
    apart: dict[int, tuple[int, ...]] = {}
    fixed: dict[int, frozenset[int]] = {}
    for row, vm in enumerate(movable):
        if of[vm.id]:
            others = {other for name in of[vm.id] for other in members[name]} - {row}
            apart[row] = tuple(sorted(others))
            fixed[row] = frozenset(place for name in of[vm.id] for place in places.get(name, ()))
    return apart, fixed
