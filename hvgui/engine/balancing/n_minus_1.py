"""Tracks N-1 capacity during planning, and how many more VMs a cluster can host with and without it.

A quick test that is never too optimistic decides almost every case: the other nodes can host at least as many VMs of
the node's largest size as it has VMs. If that test fails, or if a VM can't run on every node, the VMs are placed one by
one as the cluster does after a crash (see `requests.checks.failover_placement`): by priority, then in the order of
their ids, each on the first of its preferred owners with room, or on the node with the fewest VMs. What-if trials give
the same result.
"""

from __future__ import annotations

import enum
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.balancing.population import Bound, Mask, Population, population
from hvgui.engine.balancing.score import MEASURES, usual_loads
from hvgui.engine.balancing.search import BalancingMove, ChangingOwners

MEDIUM = int(Priority.MEDIUM)
_NOBODY = np.iinfo(np.int64).max
_LOOKED_AT_ALWAYS = 256
"""In larger clusters, only the quick test is used, even for VMs that can't run on every node."""

MOST = 100_000
"""Counting stops at this number."""


class NMinus1Capacity:
    """Tracks a placement, and checks whether a move would cost a node its N-1 capacity."""

    def __init__(self, placement: ChangingOwners) -> None:
        of = placement.of
        self._placement = placement
        self._serves = of.serves.copy()
        self._may_start: Mask = of.allowed if of.may_start is None else of.may_start
        usable = self._may_start if of.no_network is None else self._may_start & ~of.no_network
        bound: Mask = np.logical_not(np.asarray(usable[:, of.serves].all(axis=1)))
        self._bound: Mask = bound[of.vm_class] if len(of.vm_class) else np.zeros(0, dtype=np.bool_)
        self._looks_at_bound = of.nodes <= _LOOKED_AT_ALWAYS and bool(self._bound.any())
        self._free: Column = placement.free.copy()
        self._largest: Column = np.zeros(of.nodes)
        np.maximum.at(self._largest, placement.owner, of.memory_bytes)
        # This is `_room_for` for all nodes at once.
        sizes = np.where(self._largest > 0.0, self._largest, 1.0)[:, np.newaxis]
        pieces = np.floor(np.maximum(self._free, 0.0) / sizes) * self._serves
        self._room: Column = np.where(self._largest > 0.0, pieces.sum(axis=1) - pieces.diagonal(), np.inf)

    def keeps(self, step: BalancingMove) -> bool:
        """Return whether every node that is covered stays covered after the move."""
        self._follow()
        place, of = self._placement, self._placement.of
        vm, source, target = step
        size = of.memory_bytes[vm]
        after = place.free.copy()
        after[source] += size + of.shadow_bytes[source]
        after[target] -= size + of.shadow_bytes[target]
        room, count = self._room.copy(), np.array([len(vms) for vms in place.on])
        for node in (source, target):
            if self._serves[node]:
                change = _pieces(after[node], self._largest) - _pieces(place.free[node], self._largest)
                change[node] = 0.0
                room += change
        count[source] -= 1
        count[target] += 1
        if size > self._largest[target]:
            room[target] = self._room_for(size, target, after)
        doubtful = np.flatnonzero((room < count) | self._has_bound(step))
        return all(not self._loses(int(node), step, after) for node in doubtful)

    def covered(self) -> Mask:
        """Return for each node whether the others can host its VMs."""
        self._follow()
        place = self._placement
        answers = [
            (self._room[node] >= len(vms) and not any(self._bound[vm] for vm in vms) and not self._stuck(node))
            or self._fits_elsewhere(node, vms, place.free)
            for node, vms in enumerate(place.on)
        ]
        return np.array(answers, dtype=np.bool_)

    def _has_bound(self, step: BalancingMove) -> Mask:
        """Return the nodes with a VM that can't run on every node."""
        doubtful = np.zeros(self._placement.of.nodes, dtype=np.bool_)
        if self._placement.of.bound:
            doubtful |= np.array([bool(vms) for vms in self._placement.of.bound])
        if self._looks_at_bound:
            doubtful[np.unique(self._placement.owner[self._bound])] = True
            doubtful[step.target] |= bool(self._bound[step.vm])
        return doubtful

    def _loses(self, node: int, step: BalancingMove, after: Column) -> bool:
        place = self._placement
        vms = [vm for vm in place.on[node] if vm != step.vm] + ([step.vm] if node == step.target else [])
        return not self._fits_elsewhere(node, vms, after, step) and self._fits_elsewhere(
            node, place.on[node], place.free
        )

    def _stuck(self, node: int) -> tuple[Bound, ...]:
        """Return the clustered VMs on a node that can't be moved at the moment."""
        bound = self._placement.of.bound
        return bound[node] if bound else ()

    def _fits_elsewhere(self, node: int, vms: list[int], free: Column, step: BalancingMove | None = None) -> bool:
        """Return whether the other nodes can host these VMs. `step`: a move that is assumed to be complete."""
        of, left = self._placement.of, np.where(self._serves, free, -1.0)
        left[node] = -1.0
        crowd = np.array([len(on) for on in self._placement.on]) + (0 if of.others is None else of.others)
        lost = [
            Bound(
                of.vm_ids[vm],
                of.memory_bytes[vm],
                of.priority.get(vm, MEDIUM),
                int(of.vm_class[vm]),
                of.preferred.get(vm, ()),
            )
            for vm in vms
        ]
        rows, went = {of.vm_ids[vm]: vm for vm in vms if vm in of.apart}, dict[int, int]()
        if step is not None:
            went[step.vm] = step.target
            crowd[[step.source, step.target]] += (-1, 1)
        for vm in sorted((*lost, *self._stuck(node)), key=lambda one: (-one.priority, one.vm)):
            fits = (left >= vm.memory_bytes) & self._may_start[vm.vm_class]
            if not np.count_nonzero(fits):
                return False
            row = rows.get(vm.vm)
            if row is not None:
                fits = self._kept_apart(row, fits, went)
            wanted = next((one for one in vm.preferred if fits[one]), None) if vm.preferred else None
            chosen = int(np.where(fits, crowd, _NOBODY).argmin()) if wanted is None else wanted
            # The cluster doesn't notice a partition, or the loss of a network that isn't protected.
            if of.no_network is not None and of.no_network[vm.vm_class, chosen]:
                return False
            left[chosen] -= vm.memory_bytes + of.shadow_bytes[chosen]
            crowd[chosen] += 1
            if row is not None:
                went[row] = chosen
        return True

    def _kept_apart(self, vm: int, fits: Mask, went: dict[int, int]) -> Mask:
        """Exclude nodes with VMs of the same anti-affinity class, unless no other node has enough capacity.

        `went`: VMs that were placed before.
        """
        place = self._placement
        met = {went.get(other, int(place.owner[other])) for other in place.of.apart[vm]}
        alone = fits.copy()
        alone[[*met, *place.of.apart_from_fixed[vm]]] = False
        return alone if alone.any() else fits

    def _follow(self) -> None:
        """Apply the changes to the placement since the last query."""
        changed = np.flatnonzero(self._placement.free != self._free).tolist()
        for node in changed:
            if self._serves[node]:
                change = _pieces(self._placement.free[node], self._largest) - _pieces(self._free[node], self._largest)
                change[node] = 0.0
                self._room += change
        self._free = self._placement.free.copy()
        for node in changed:
            largest = self._largest_on(node)
            if largest != self._largest[node]:
                self._largest[node] = largest
                self._room[node] = self._room_for(largest, node)

    def _largest_on(self, node: int) -> float:
        vms = self._placement.on[node]
        return float(self._placement.of.memory_bytes[vms].max()) if vms else 0.0

    def _room_for(self, size: float, node: int, free: Column | None = None) -> float:
        """Return how many VMs of this size the other nodes can host."""
        if size <= 0.0:
            return np.inf
        pieces = np.floor(np.maximum(self._placement.free if free is None else free, 0.0) / size)
        return float(pieces[self._serves].sum() - (pieces[node] if self._serves[node] else 0.0))


def _pieces(free: float, sizes: Column) -> Column:
    """Return how many VMs of each size fit into this much memory."""
    whole: Column = np.floor(max(free, 0.0) / np.maximum(sizes, 1.0))
    return np.where(sizes > 0.0, whole, 0.0)


class Scarce(enum.Enum):
    """The resource that runs out first."""

    MEMORY = "memory"
    PROCESSORS = "virtual processors"
    PLACES = "the maximum number of running VMs"
    CLUSTER = "the maximum number of VMs in the cluster"


class Headroom(NamedTuple):
    """How many more VMs fit, and what prevents another one."""

    in_all: int
    covered: int
    """How many fit while keeping N-1 capacity for every node. 0 if a node already lacks it."""
    ends: dict[Scarce, int]
    """Nodes by the resource that prevents one more VM (CLUSTER: all nodes).

    Empty if no node accepts VMs, or at MOST.
    """
    uncovered: NodeId | None
    """The node that would lose N-1 capacity with one VM more than `covered`. None if that isn't the limiting factor."""
    is_covered_now: bool


def more_like(cluster: Cluster, vm: VmId) -> Headroom:
    """Return how many more VMs like this one fit.

    Memory, virtual processors and the platform's maximums are considered. The VM's possible owners are ignored.
    """
    of, record = population(cluster, usual_loads(cluster)), cluster.vms[vm]
    memory, vcpus = float(record.memory_bytes), float(record.vcpus)
    places, ends = _places(of, memory, vcpus)
    left = max(0, cluster.profile.limits.vms - len(cluster.vms))
    if len(places) > left:
        places, ends = places[:left], {Scarce.CLUSTER: int(of.serves.sum())}
    now = NMinus1Capacity(ChangingOwners(of)).covered()
    if not now.all():
        return Headroom(len(places), 0, ends, of.node_ids[int(np.argmin(now))], is_covered_now=False)
    low, high, first = 0, len(places), None
    while low < high:
        middle = (low + high + 1) // 2
        with_more = _with_more(of, places[:middle], memory, vcpus)
        if with_more.all():
            low = middle
        else:
            high, first = middle - 1, of.node_ids[int(np.argmin(with_more))]
    return Headroom(len(places), low, ends, first if low < len(places) else None, is_covered_now=True)


def _places(of: Population, memory: float, vcpus: float) -> tuple[list[int], dict[Scarce, int]]:
    """Place VMs one by one until no node can host another. Return their nodes, and what each node then lacks."""
    free, free_vcpus, free_places = of.free_bytes.copy(), of.free_vcpus.copy(), of.free_places.copy()
    places: list[int] = []
    while len(places) < MOST:
        takes = of.serves & (free >= memory) & (free_vcpus >= vcpus) & (free_places >= 1.0)
        if not takes.any():
            break
        node = int(np.argmax(np.where(takes, free, -1.0)))
        free[node] -= memory + of.shadow_bytes[node]
        free_vcpus[node] -= vcpus
        free_places[node] -= 1.0
        places.append(node)
    too_little = {
        Scarce.MEMORY: free < memory,
        Scarce.PROCESSORS: (free >= memory) & (free_vcpus < vcpus),
        Scarce.PLACES: (free >= memory) & (free_vcpus >= vcpus) & (free_places < 1.0),
    }
    counts = {scarce: int((of.serves & nodes).sum()) for scarce, nodes in too_little.items()}
    return places, {scarce: count for scarce, count in counts.items() if count}


def _with_more(of: Population, places: list[int], memory: float, vcpus: float) -> Mask:
    """Return which nodes have N-1 capacity after this many VMs are added."""
    more, newest = len(places), max(of.vm_ids, default=VmId(-1))
    taken = np.bincount(np.array(places, dtype=np.int64), minlength=of.nodes) if more else np.zeros(of.nodes)
    anywhere = np.ones((1, of.nodes), dtype=np.bool_)
    grown = replace(
        of,
        vm_ids=(*of.vm_ids, *(VmId(newest + 1 + number) for number in range(more))),
        owner=np.concatenate([of.owner, np.array(places, dtype=np.int64)]),
        memory_bytes=np.concatenate([of.memory_bytes, np.full(more, memory)]),
        vcpus=np.concatenate([of.vcpus, np.full(more, vcpus)]),
        use=np.concatenate([of.use, np.zeros((MEASURES, more))], axis=1),
        free_bytes=of.free_bytes - taken * (memory + of.shadow_bytes),
        vm_class=np.concatenate([of.vm_class, np.full(more, len(of.allowed), dtype=np.int64)]),
        allowed=np.concatenate([of.allowed.reshape(-1, of.nodes), anywhere]),
        goes=np.concatenate([of.goes.reshape(-1, of.nodes), anywhere]),
        may_start=None if of.may_start is None else np.concatenate([of.may_start, anywhere]),
        no_network=None if of.no_network is None else np.concatenate([of.no_network, ~anywhere]),
    )
    return NMinus1Capacity(ChangingOwners(grown)).covered()
