"""How many more VMs of one size fit while the cluster can still sustain a failure, and what limits them.

New VMs are put into a copy of the cluster, each on the node with the most free memory and the volume with the most free
space. The N-1 rule and the usual peak then judge that copy, as they judge the cluster in Health.

Begin with `RoomCounter.room_for`. An "obstacle" is anything but capacity that keeps the cluster from sustaining a
failure, such as a VM with a local disk. Obstacles are reported, and the count is made on a copy without them. They are
told from a lack of capacity by trying the failure on a "roomy" copy, whose nodes have unlimited memory and processors.
"""

import heapq
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import combinations, compress
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import SHADOW_BYTES_A_VM, Cluster
from hvgui.cluster.records.failover import AffinityRules
from hvgui.cluster.records.gaps import FactGap, Question
from hvgui.cluster.records.snapshots import merged_bytes
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import DiskKind, Volume, VolumeState
from hvgui.cluster.records.vm_settings import HOUR_SECONDS, CurveKind, GuestMemory, Load, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState, memory_file_bytes
from hvgui.cluster.results.capacity import AcceptedCauses, LimitedBy, NewVmSize, SpareFor, VmPlace, VmRoom
from hvgui.cluster.results.margin_limits import FULL
from hvgui.cluster.results.verdict import (
    Failure,
    Reason,
)
from hvgui.cluster.rules.fault_domains import has_witness, nodes_in, places, sans_in
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.capacity_needs import DECIDE_ROOM
from hvgui.cluster.rules.knowledge.facts import source_of, vms_by_source
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause
from hvgui.cluster.rules.knowledge.volume_facts import has_estimated_use
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.rules.storage import pool_capacity
from hvgui.cluster.rules.vms.boots import demand_sums
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, MIB, format_bytes
from hvgui.requests.checks.vms.start_checks import min_vcpus, sizes_of
from hvgui.requests.failover_rules.n_minus_1 import LossResult, SpareCapacity
from hvgui.requests.failover_rules.usual_peak import UsualPeak, without_week
from hvgui.requests.verdicts.failures import OF_ROOM, FailureVerdicts

MAX_COUNTED = 100_000
_PLENTY_BYTES = 2**50
_PLENTY_SOCKETS = 2**12
_LARGE_SHARE = 0.25
"""A VM that needs more than this share of a node's memory counts as large."""
_MAX_MOVES = 30
_MAX_PROBES = 200
"""In how many VMs the spare memory is measured at most, so that no limit on their number gets in the way."""


class SpareCase(NamedTuple):
    """A failure that the cluster should sustain."""

    if_clause: str
    """`If HV01 fails`."""
    nodes: tuple[NodeId, ...]
    sans: tuple[SanId, ...] = ()
    witness: bool = False
    site: str = ""


class _Obstacle(NamedTuple):
    """Something other than capacity that keeps the cluster from sustaining a failure."""

    sentence: str
    is_accepted: bool = False


class _Count(NamedTuple):
    """A number of VMs, and what keeps it from being larger."""

    vms: int
    limit: LimitedBy
    why: str


def most_common_vm(cluster: Cluster) -> VmId | None:
    """Return a running VM of the most common size, with disks of the middle size among those."""
    sizes: dict[tuple[int, int], list[VirtualMachine]] = {}
    for vm in cluster.vms.values():
        if vm.state.holds_memory:
            sizes.setdefault((_memory_bytes(vm), vm.vcpus), []).append(vm)
    if not sizes:
        return None
    counts = Counter({size: len(vms) for size, vms in sizes.items()})
    if cluster.is_standalone:  # It has few VMs, and many of them are off.
        counts = Counter((_memory_bytes(vm), vm.vcpus) for vm in cluster.vms.values() if vm.can_run)
    alike = sizes[max(sizes, key=lambda size: (counts[size], -sizes[size][0].id))]
    middle_bytes = sorted(map(_disk_bytes, alike))[len(alike) // 2]
    return next(vm.id for vm in alike if _disk_bytes(vm) == middle_bytes)


def size_like(vm: VirtualMachine) -> NewVmSize:
    """Return the size of a new VM like this one. Dynamic Memory counts with the most that the guest usually gets."""
    return NewVmSize(_memory_bytes(vm), vm.vcpus, _disk_bytes(vm))


def _memory_bytes(vm: VirtualMachine) -> int:
    settings = vm.memory.settings
    if not settings.dynamic:
        return settings.startup_bytes
    peak_bytes = max(vm.memory_bytes, settings.startup_bytes, sizes_of(vm)[0])
    return peak_bytes + -peak_bytes % (2 * MIB)  # Hyper-V only takes multiples of 2 MB.


def _disk_bytes(vm: VirtualMachine) -> int:
    """Return what a VM's disks take once their checkpoints are merged. A pass-through disk counts with its size."""
    total_bytes = 0
    for disk in vm.disks:
        if disk.kind is DiskKind.PHYSICAL:
            total_bytes += disk.size_bytes
        else:
            total_bytes += merged_bytes(vm.snapshots, disk)
    return total_bytes


def spare_cases(cluster: Cluster, spare_for: SpareFor) -> list[SpareCase]:
    """Return the failures of a kind. Empty: the cluster has too few nodes or sites for it."""
    up = [node.id for node in cluster.up_nodes]
    if spare_for is SpareFor.SITE:
        sites = [place for place in places(cluster) if place.kind == "site"]
        if len(sites) < 2:
            return []
        cases = []
        for site in sites:
            nodes = tuple(node for node in nodes_in(cluster, site) if node in up)
            sans = tuple(sans_in(cluster, site))
            if_clause = f"If the site {site.name} fails"
            cases.append(SpareCase(if_clause, nodes, sans, has_witness(cluster, site), site.name))
        return cases
    count, verb = (1, "fails") if spare_for is SpareFor.NODE else (2, "fail")
    hosts = sum(node.takes_vms or node.saves_power for node in cluster.nodes.values())
    groups = combinations(up, count) if hosts > count else ()
    return [
        SpareCase(f"If {list_names([cluster.nodes[node].name for node in nodes])} {verb}", nodes) for nodes in groups
    ]


def _with_plenty(cluster: Cluster, *, of_processors: bool) -> Cluster:
    """Return a copy whose nodes never run out of memory, and optionally not of virtual processors either."""
    roomy = cluster.fork()
    for node in cluster.nodes.values():
        processor = replace(node.processor, sockets=_PLENTY_SOCKETS) if of_processors else node.processor
        roomy.put(replace(node, memory_bytes=_PLENTY_BYTES, processor=processor))
    if of_processors:
        no_limits = {"vcpus_per_node": 2**30, "running_vms_per_node": 2**30, "vcpus_per_logical_processor": 0}
        roomy.put(replace(cluster.profile, limits=replace(cluster.profile.limits, **no_limits)))
    return roomy


class RoomCounter:
    """Answers the questions on room for one state of a cluster and one kind of failure."""

    def __init__(
        self,
        cluster: Cluster,
        spare_for: SpareFor = SpareFor.NODE,
        pause: Callable[[], None] = lambda: None,
        accepted: AcceptedCauses = AcceptedCauses(),  # noqa: B008  it's frozen
        filling: Collection[VolumeId] = (),
    ) -> None:
        """`pause` is called during long work, and may raise an exception to cancel.

        `filling`: the volumes that will soon be full, and so get no new VMs.
        """
        self._filling = filling
        self.spare_for = spare_for
        self.pause = pause
        self._accepted = accepted
        verdicts = FailureVerdicts(cluster)
        self._original = self.cluster = verdicts.cluster
        # `_remove_obstacles` and `_make_room_for_large_vm` replace `cluster` by changed copies, in this order.
        self.cases = spare_cases(self.cluster, spare_for)
        failures = (Failure(case.nodes, case.sans, case.witness, case.site) for case in self.cases)
        gaps = dict.fromkeys(gap for failure in failures for gap in verdicts.doubts_on(failure))
        self._deciding_gaps = tuple(gap for gap in gaps if gap.topic in DECIDE_ROOM)
        self.caveats = tuple(gap for gap in gaps if gap.topic not in DECIDE_ROOM)
        """The gaps that the room isn't calculated from. They are no obstacles, and make it an upper limit."""
        self.gaps = (*self._deciding_gaps, *self.caveats)
        """The facts that weren't read, and on which it depends whether the failure is sustained."""
        obstacles = [*(_Obstacle(self.doubt_sentence(gap)) for gap in self._deciding_gaps), *self._remove_obstacles()]
        self._spare = SpareCapacity(self.cluster)
        self.shortfall = self._first_harmful_case(self._spare)
        """The failure for which the cluster lacks capacity even without the obstacles, if there is one."""
        too_large = self._make_room_for_large_vm()
        self.needs_moves = too_large is not None
        if too_large is not None:
            obstacles.append(too_large)
        self.obstacles = tuple(dict.fromkeys(obstacle.sentence for obstacle in obstacles))
        """What keeps the cluster from sustaining the failure although it has the capacity. `cluster` is without it."""
        self.open_obstacles = tuple(dict.fromkeys(text for text, is_accepted in obstacles if not is_accepted))
        """The obstacles that weren't accepted as risks."""
        self.peak = UsualPeak(self.cluster)

    def doubt_sentence(self, gap: FactGap) -> str:
        """Return the sentence for the obstacle that a fact wasn't read."""
        return f"It isn't known whether the cluster can lose {self.spare_for.loss}: {gap_clause(self._original, gap)}."

    def _remove_obstacles(self) -> Iterator[_Obstacle]:
        """Yield what fails however large the nodes are, and set `cluster` to a copy without those causes."""
        given = self._original
        if not self.cases:
            too_few = "sites" if self.spare_for is SpareFor.SITE else "available nodes"
            yield _Obstacle(f"The cluster has too few {too_few} to lose {self.spare_for.loss}.")
        roomy = SpareCapacity(_with_plenty(given, of_processors=True))
        reported = set[tuple[Reason | None, bool]]()
        if roomy.is_unsettled:
            yield _Obstacle("Some VMs are waiting for a node.")
        self.cluster = given.fork()
        for case in self.cases:
            self.pause()
            result = roomy.without(case.nodes, case.sans, witness=case.witness)
            if result.answer == "yes":
                continue
            is_accepted = self._is_accepted(roomy, case, result)
            if (result.reason, is_accepted) not in reported:
                reported.add((result.reason, is_accepted))
                yield _Obstacle(f"{case.if_clause}, {result.why}.", is_accepted)
            if roomy.capacity_without(case.nodes).answer != "yes":
                self._remove_ties(roomy, case)

    def _is_accepted(self, roomy: SpareCapacity, case: SpareCase, result: LossResult) -> bool:
        """Return whether accepted risks explain everything that goes wrong in a failure."""
        accepted = self._accepted
        if result.answer != "no" or result.reason is None or not (accepted.offline_vms or accepted.quorum):
            return False
        if roomy.without_quorum_or_storage(case.nodes, case.sans, witness=case.witness) is not None:
            # Health's findings are on the failure of one node.
            if not accepted.quorum or self.spare_for is not SpareFor.NODE:
                return False
            result = roomy.capacity_without(case.nodes)
        else:
            result = roomy.in_detail(case.nodes, case.sans, witness=case.witness)
        vms = {*result.offline, *(result.reason.vms if result.reason else ())}
        return result.answer == "yes" or (bool(vms) and vms <= accepted.offline_vms)

    def _remove_ties(self, roomy: SpareCapacity, case: SpareCase) -> None:
        """Strip the VMs of a failure of all that limits their hosts, and drop affinity rules if they still block it."""
        failing_over = [vm for node in case.nodes for vm in roomy.failing_over_from(node)]
        for vm in (vm for vm in failing_over if roomy.hosts_of(vm) != -1):
            bare = VirtualMachine(vm.id, vm.name, vm.guid, vm.owner, vm.state, vm.vcpus, vm.memory, vm.assigned_bytes)
            self.cluster.put(replace(bare, load=vm.load, priority=vm.priority or Priority.MEDIUM))
        if self.cluster.affinity.in_force and not SpareCapacity(self._roomy()).capacity_without(case.nodes).is_harmless:
            self.cluster.put(AffinityRules())

    def _roomy(self) -> Cluster:
        return _with_plenty(self.cluster, of_processors=True)

    def _largest_vm(self, nodes: Sequence[NodeId]) -> tuple[VirtualMachine, NodeId] | None:
        """Return the largest VM that fails over from some nodes, and the other node with the most free memory."""
        vms = [vm for node in nodes for vm in self._spare.failing_over_from(node)]
        vm = max(vms, key=lambda vm: vm.memory.settings.startup_bytes, default=None)
        others = [host for host in self._spare.hosts if vm and host != vm.owner]
        if vm and others:
            return (vm, max(others, key=self.cluster.free_bytes_on))
        return None

    def _make_room_for_large_vm(self) -> _Obstacle | None:
        """If all that is lacking is a node with room for one large VM, move others off a node in `cluster`.

        Return the obstacle that reports these moves. None: they aren't needed, or wouldn't help.
        """
        case = self.shortfall
        spare = self._spare
        if case is None or len(case.nodes) > 1 or (largest := self._largest_vm(case.nodes)) is None:
            return None
        large, node = largest
        moved = self.cluster.fork()
        count = 0
        size_bytes = large.memory.settings.startup_bytes
        if moved.free_bytes_on(node) >= size_bytes:
            return None
        for vm in sorted(spare.failing_over_from(node), key=lambda vm: -vm.assigned_bytes)[:_MAX_MOVES]:
            # On the large VM's own node, it would need room after the same failure.
            takers = set(compress(spare.hosts, spare.takers(node, spare.hosts_of(vm)))) - {large.owner}
            target = max(sorted(takers), key=moved.free_bytes_on, default=None)
            if target is None or moved.free_bytes_on(target) <= vm.assigned_bytes:
                continue
            moved.put(replace(vm, owner=target))
            count += 1
            if (
                moved.free_bytes_on(node) > size_bytes
                and self._first_harmful_case(after := SpareCapacity(moved)) is None
            ):
                break
        else:
            return None
        self.cluster = moved
        self._spare = after
        self.shortfall = None
        vms = f"{count:,} {'VM is' if count == 1 else 'VMs are'}"
        sentence = f"{large.name} fits on no other node until {vms} moved off {moved.nodes[node].name}."
        return _Obstacle(sentence, large.id in self._accepted.large_vms)

    # The N-1 rule

    def _first_harmful_case(self, spare: SpareCapacity) -> SpareCase | None:
        """Return the first failure for which capacity is lacking. None: the cluster sustains them all."""
        doubtful = self.cases
        if self.spare_for is SpareFor.TWO_NODES and self.cases:
            pairs = set(spare.pairs_in_doubt([node.id for node in spare.cluster.up_nodes]))
            doubtful = [case for case in self.cases if case.nodes in pairs]
        for case in doubtful:
            self.pause()
            if not spare.capacity_without(case.nodes).is_harmless:
                # It will most likely be the one that fails next time, too.
                self.cases = [case, *(other for other in self.cases if other is not case)]
                return case
        return None

    def lack_in(self, cluster: Cluster, case: SpareCase) -> tuple[LimitedBy, str]:
        """Return what is lacking in a failure that isn't harmless, and a clause on what happens."""
        result = SpareCapacity(cluster).capacity_without(case.nodes)
        why = result.why or "VMs of lower priority are stopped to make room"
        roomy = _with_plenty(cluster, of_processors=False)
        if SpareCapacity(roomy).capacity_without(case.nodes).is_harmless:
            return LimitedBy.MEMORY, why
        roomy = _with_plenty(cluster, of_processors=True)
        most_vms = cluster.profile.limits.running_vms_per_node
        roomy.put(replace(roomy.profile, limits=replace(roomy.profile.limits, running_vms_per_node=most_vms)))
        if SpareCapacity(roomy).capacity_without(case.nodes).is_harmless:
            return LimitedBy.VCPUS, why
        return LimitedBy.OTHER, why

    def _with_new_vms(self, vm: VirtualMachine, nodes: Sequence[NodeId]) -> Cluster:
        demand_sums(self.cluster)  # once for all the copies
        grown = self.cluster.fork()
        for node in nodes:
            grown.put(replace(vm, id=VmId(grown.vm_rows), owner=node))
        return grown

    def _count_by_n_minus_1(self, vm: VirtualMachine, nodes: Sequence[NodeId]) -> tuple[int, SpareCase | None]:
        """Return how many new VMs fit on `nodes`, taken in order, and the failure that one more makes harmful."""
        if self.shortfall is not None:
            return 0, self.shortfall
        # The answer is usually near the top, so the search goes down in growing steps before it bisects.
        good = 0
        bad = len(nodes) + 1
        step = 1
        failure = None
        while good + 1 < bad:
            count = max(bad - step, (good + bad) // 2)
            failed_case = self._first_harmful_case(self._spare.after_moves(self._with_new_vms(vm, nodes[:count])))
            if failed_case is None:
                good = count
            else:
                bad = count
                step = 2 * step
                failure = failed_case
        return good, failure

    def _upper_bound(self, vm: VirtualMachine) -> int:
        """Return a number of VMs that is too many by the totals alone, unless Dynamic Memory makes room for them."""
        room = self._spare.room
        hosts = np.array(self._spare.hosts)
        size_per_vm = np.array([vm.memory_bytes, max(vm.vcpus, 1e-3)])
        counts = [(room[~np.isin(hosts, case.nodes), :2].sum(axis=0) / size_per_vm).min() for case in self.cases]
        return max(0, int(min(counts, default=0))) + 1

    def _counts_at_peak(self, vm: VirtualMachine, cases: Sequence[SpareCase]) -> Iterator[_Count]:
        """Return how many VMs the processors and the memory of the remaining nodes carry at the usual peak."""
        load_per_vm = self.peak.wanted([vm])
        for case in cases:
            wanted, capacity = self.peak.pooled(case.nodes)
            counts = ((capacity[:, np.newaxis] - wanted) / np.maximum(load_per_vm, 1e-9)).min(axis=1)
            for row, (limit, resource) in enumerate(((LimitedBy.CPU, "processors"), (LimitedBy.MEMORY, "memory"))):
                if limit is LimitedBy.CPU and not vm.vcpus:
                    continue
                count = max(0, int(counts[row] + 1e-9))
                share = wanted[row].max() / max(1.0, capacity[row])
                needs = f"{100 * share:.0f} % of" if share > 1 else "more than"
                verb = "are" if limit is LimitedBy.CPU else "is"
                rest = f" that {verb} left" if case.nodes else ""
                clause = f"the VMs need {needs} the {resource}{rest} at their usual peak"
                yield _Count(count, limit, _sentence(case, clause, is_already=share > 1))

    # Choosing nodes and volumes

    def _nodes_for(self, vm: VirtualMachine, max_count: int, *, keeps_room: bool) -> tuple[list[NodeId], _Count]:
        """Return the nodes of new VMs until no node takes another, and why that is.

        `keeps_room`: they leave room for the largest VM on one node.
        """
        cluster = self.cluster
        spare = self._spare
        outages = NetworkOutages(self.cluster)
        hosts = [row for row, node in enumerate(spare.hosts) if not outages.network(vm, node)]
        large = [row for row in hosts if cluster.logical_processors_of(spare.hosts[row]) >= vm.vcpus]
        room = spare.room.copy()
        if keeps_room and (largest := self._largest_vm(spare.hosts)):
            largest_vm, host = largest
            row = spare.hosts.index(host)
            if self.needs_moves:
                room[row, 0] = 0
            else:
                room[row, 0] -= largest_vm.memory.settings.startup_bytes
        # The memory is negated, so that the node with the most is on top.
        heap = []
        for row in large:
            memory, vcpus, count = room[row].tolist()
            heap.append((-memory, row, vcpus, count))
        heapq.heapify(heap)
        nodes: list[NodeId] = []
        ends = Counter[LimitedBy]({LimitedBy.VCPUS: len(hosts) - len(large)})
        while heap and len(nodes) < max_count:
            negated_free_bytes, row, vcpus, count = heapq.heappop(heap)
            node = cluster.nodes[spare.hosts[row]]
            size_bytes = vm.memory_bytes + (0 if node.processor.slat else SHADOW_BYTES_A_VM)
            if -negated_free_bytes < size_bytes:
                ends[LimitedBy.MEMORY] += 1
            elif vcpus < vm.vcpus or count < 1:
                ends[LimitedBy.VCPUS if vcpus < vm.vcpus else LimitedBy.OTHER] += 1
            else:
                nodes.append(node.id)
                heapq.heappush(heap, (negated_free_bytes + size_bytes, row, vcpus - vm.vcpus, count - 1))
        if not hosts:
            return nodes, _Count(0, LimitedBy.OTHER, "No node can host virtual machines now.")
        if len(nodes) >= max_count:
            why = f"A cluster on {cluster.profile.product} has up to {cluster.profile.limits.vms:,} VMs."
            return nodes, _Count(max_count, LimitedBy.OTHER, why)
        limit = ends.most_common(1)[0][0]
        reasons = {
            LimitedBy.MEMORY: f"Memory is the limit: no node has {format_bytes(vm.memory_bytes)} left for another.",
            LimitedBy.VCPUS: "Virtual processors are the limit: no node may run those of another.",
            LimitedBy.OTHER: f"A node runs up to {cluster.profile.limits.running_vms_per_node:,} virtual machines.",
        }
        return nodes, _Count(len(nodes), limit, reasons[limit])

    def _volumes_for(self, size_bytes: int, max_count: int) -> tuple[Sequence[VolumeId | None], _Count]:
        """Return the volumes of new VMs until the next would make one full, and why that is."""
        volumes = [volume for volume in self.cluster.volumes.values() if _is_online(self.cluster, volume)]
        if not self.cluster.volumes or not all(
            source_of(self.cluster, Input.VOLUME_SIZE, volume).is_known for volume in volumes
        ):
            return [volumes[0].id if volumes else None] * max_count, _Count(MAX_COUNTED, LimitedBy.STORAGE, "")
        # The free space is negated, so that the volume with the most is on top.
        heap = [(volume.used_bytes - FULL * volume.size_bytes, volume.id) for volume in volumes]
        filling = [volume for negated, volume in heap if volume in self._filling and -negated > size_bytes]
        heap = [(negated, volume) for negated, volume in heap if volume not in filling]
        heapq.heapify(heap)
        chosen: list[VolumeId] = []
        pool = self.cluster.pool
        size = format_bytes(size_bytes)
        thin = {
            volume.id: pool_volume.thin_factor for volume in volumes if (pool_volume := pool.thin_volume(volume.lun))
        }
        pool_bytes = float(pool_capacity.capacity(pool).free_bytes) if thin else 0.0
        why = f"Storage is the limit: no volume can take another {size} and stay below {100 * FULL:.0f} % full."
        if filling:
            names = list_names([self.cluster.volumes[volume].name for volume in filling])
            why = f"Storage is the limit: {names} will soon be full even without new VMs."
        while heap and -heap[0][0] > size_bytes and len(chosen) <= max_count:
            negated_free_bytes, volume_id = heapq.heappop(heap)
            if (taken_bytes := size_bytes * thin.get(volume_id, 0.0)) > pool_bytes:
                why = f"Storage is the limit: with its copies, another {size} would use the pool's reserve."
                continue
            pool_bytes -= taken_bytes
            chosen.append(volume_id)
            heapq.heappush(heap, (negated_free_bytes + size_bytes, volume_id))
        return chosen, _Count(len(chosen), LimitedBy.STORAGE, why)

    # Answers

    def new_vm(self, like: VmId | NewVmSize) -> VirtualMachine:
        """Return a running VM with static memory and without ties to nodes. An entered size gets the average load."""
        model = None if isinstance(like, NewVmSize) else self._original.vms[like]
        size = like if isinstance(like, NewVmSize) else size_like(self._original.vms[like])
        memory = GuestMemory(MemorySettings(size.memory_bytes))
        vm = VirtualMachine(VmId(0), "a new VM", "", NodeId(0), VmState.RUNNING, size.vcpus, memory, size.memory_bytes)
        if model is not None:
            adapters = tuple(replace(adapter, mac="") for adapter in model.adapters)
            return replace(vm, load=Load(cpu=model.load.cpu), adapters=adapters)
        running = [other for other in self.cluster.vms.values() if other.assigned_bytes]
        if not running:
            return vm
        shares = self.peak.wanted(running)[0] / sum(other.vcpus for other in running)
        week = LoadCurve(
            CurveKind.RECORDED, float(shares.mean()), period_seconds=HOUR_SECONDS, recorded=tuple(shares.tolist())
        )
        return replace(vm, load=Load(cpu=week))

    def room_for(self, like: VmId | NewVmSize) -> VmRoom:
        """Return how many more VMs like one of the cluster's, or of a size, fit."""
        cluster = self.cluster
        vm = self.new_vm(like)
        size = like if isinstance(like, NewVmSize) else size_like(self._original.vms[like])
        max_count = min(MAX_COUNTED, max(0, cluster.profile.limits.vms - len(cluster.vms)))
        nodes, on_nodes = self._nodes_for(vm, max_count, keeps_room=False)
        volumes, stored = self._volumes_for(size.disk_bytes + memory_file_bytes(cluster.profile, vm), len(nodes))
        in_all = min((on_nodes, stored, *self._counts_at_peak(vm, [SpareCase("", ())])), key=lambda count: count.vms)
        count = self._count_with_failure(vm, nodes, in_all)
        if count.limit is LimitedBy.MEMORY and (reserved_room := self._reserved_room_text()):
            # More may fit if the new VMs avoid the node that the largest VM needs after a failure.
            careful, on_careful = self._nodes_for(vm, max_count, keeps_room=True)
            more = self._count_with_failure(vm, careful, min(in_all, on_careful, key=lambda count: count.vms))
            if more.vms > count.vms and self.needs_moves:
                count = more._replace(why=f"{more.why} New VMs must leave {reserved_room}.")
            elif more.vms > count.vms:
                count = count._replace(why=f"{count.why} {more.vms:,} fit if they leave {reserved_room}.")
        waiting = "VMs that are waiting for a node aren't counted" if self._spare.is_unsettled else ""
        caveat = gap_clause(self._original, self.caveats[0]) if self.caveats else ""
        clauses = (caveat, load_doubt(self._original), storage_doubt(self._original), waiting)
        is_blocked = bool(self.open_obstacles) and (count.vms > 0 or not self.cases)
        is_size_assumed = self._is_size_assumed(like)
        is_assumed = is_size_assumed or rests_on_stand_in(self._original, None, *MEMORY_IN_USE, *CPU_USAGE)
        return VmRoom(
            like=None if isinstance(like, NewVmSize) else like,
            name="" if isinstance(like, NewVmSize) else cluster.vms[like].name,
            size=size,
            vms=0 if self.open_obstacles else count.vms,
            limited_by=LimitedBy.OTHER if is_blocked else count.limit,
            why=count.why if count.why in self.obstacles else marked(count.why, is_assumed),
            obstacles=self.open_obstacles,
            vms_once_fixed=count.vms,
            limit_once_fixed=count.limit,
            is_exceeded=self.shortfall is not None or any(self.peak.shortage(case.nodes) for case in self.cases),
            in_all=in_all.vms,
            limit_in_all=in_all.limit,
            why_in_all=marked(in_all.why, is_assumed),
            doubts=tuple(dict.fromkeys(filter(None, clauses))),
            places=tuple(map(VmPlace, nodes[: in_all.vms], volumes, strict=False)),
            has_accepted_risk=self.obstacles != self.open_obstacles,
            is_known=self._is_room_known(),
            is_assumed=is_assumed,
            is_size_assumed=is_size_assumed,
        )

    def _is_size_assumed(self, like: VmId | NewVmSize) -> bool:
        if isinstance(like, NewVmSize):
            return False
        vm = self._original.vms[like]
        # Any other disk counts with its file.
        whole_disks = (disk for disk in vm.disks if disk.kind in (DiskKind.FIXED, DiskKind.PHYSICAL))
        if any(rests_on_stand_in(self._original, disk, Input.DISK_SIZES) for disk in whole_disks):
            return True
        return rests_on_stand_in(self._original, vm, Input.VM_MEMORY, Input.VM_PROCESSORS)

    def _is_room_known(self) -> bool:
        """Return whether the count holds despite unread facts. It only does if it's 0 for another reason anyway."""
        if any(gap.topic in OF_ROOM for gap in self.gaps):
            return False
        unread = set(map(self.doubt_sentence, self._deciding_gaps))
        return not unread or self.shortfall is not None or not unread.issuperset(self.open_obstacles)

    def _reserved_room_text(self) -> str:
        """Return `room for ERP on HV02` if the largest VM is so large that it matters where new ones go."""
        largest = self._largest_vm(self._spare.hosts)
        if largest is None or self.shortfall is not None:
            return ""
        vm, node_id = largest
        node = self.cluster.nodes[node_id]
        is_large = self.needs_moves or vm.memory.settings.startup_bytes > _LARGE_SHARE * node.memory_bytes
        return f"room for {vm.name} on {node.name}" if is_large else ""

    def _count_with_failure(self, vm: VirtualMachine, nodes: Sequence[NodeId], in_all: _Count) -> _Count:
        """Return how many of the VMs that fit in all (`in_all`) still fit if the cluster has to sustain a failure."""
        if not self.cases:
            return _Count(0, LimitedBy.OTHER, self.obstacles[0])
        fewest = min((*self._counts_at_peak(vm, self.cases), in_all), key=lambda count: count.vms)
        count, failure = self._count_by_n_minus_1(vm, nodes[: min(fewest.vms, self._upper_bound(vm))])
        if failure is None and count < fewest.vms:
            count, failure = self._count_by_n_minus_1(vm, nodes[: fewest.vms])
        if failure is None:
            return fewest
        is_already = self.shortfall is not None
        added_count = 0 if is_already else count + 1
        limit, why = self.lack_in(self._with_new_vms(vm, nodes[:added_count]), failure)
        return _Count(count, limit, _sentence(failure, why, is_already=is_already))

    def spare_memory_bytes(self) -> int:
        """Return the memory that new VMs of the usual size could take if nothing else were a limit."""
        like = most_common_vm(self.cluster)
        free_bytes = self._spare.room[:, 0].sum()
        usual_bytes = 4 * GIB if like is None else _memory_bytes(self.cluster.vms[like])
        usual_bytes = max(usual_bytes, int(free_bytes / _MAX_PROBES))
        return self._bytes_taken_by(usual_bytes) or self._bytes_taken_by(max(256 * MIB, usual_bytes // 8))

    def _bytes_taken_by(self, size_bytes: int) -> int:
        probe = replace(self.new_vm(NewVmSize(size_bytes)), vcpus=0)
        counts = []
        for keeps_room in {False, bool(self._reserved_room_text())}:
            nodes, on_nodes = self._nodes_for(probe, MAX_COUNTED, keeps_room=keeps_room)
            if self.shortfall is None:
                counts.append(self._count_with_failure(probe, nodes, on_nodes).vms)
            else:  # Something else is short, so the rule can't tell.
                counts.append(min(count.vms for count in (*self._counts_at_peak(probe, self.cases), on_nodes)))
        return max(counts) * size_bytes

    def vcpus_left(self) -> int:
        """Return how many virtual processors the nodes may run together after the worst failure."""
        vcpus_by_node = {node: min_vcpus(self.cluster, self.cluster.nodes[node]) for node in self._spare.hosts}
        cases = self.cases or [SpareCase("", ())]
        return sum(vcpus_by_node.values()) - max(
            sum(vcpus_by_node.get(node, 0) for node in case.nodes) for case in cases
        )


def _sentence(case: SpareCase, clause: str, *, is_already: bool) -> str:
    if_clause = case.if_clause or "Even if nothing fails"
    if is_already:
        return f"{if_clause}, {clause}."
    if not case.if_clause:
        return f"With one more, {clause}."
    return f"With one more, {if_clause[0].lower()}{if_clause[1:]}, {clause}."


def _is_online(cluster: Cluster, volume: Volume) -> bool:
    lun = cluster.luns[volume.lun]
    return volume.state in (VolumeState.DIRECT, VolumeState.REDIRECTED) and lun.up and cluster.sans[lun.san].up


def load_doubt(cluster: Cluster) -> str:
    """Return a clause on the VMs whose peak isn't known, if there are any."""
    by_source = vms_by_source(cluster, Input.CPU_LOAD, without_week(cluster))
    count = sum(len(vms) for source, vms in by_source.items() if source is not Source.ENTERED)
    if count:
        return f"the peak processor load of {count:,} {'VM' if count == 1 else 'VMs'} wasn't measured"
    return ""


def storage_doubt(cluster: Cluster) -> str:
    """Return a clause on why the free space isn't certain, if it isn't."""
    if gaps := doubts(cluster, Question.SPACE):
        return gap_clause(cluster, gaps[0])
    if not cluster.volumes:
        return "storage wasn't checked, because the cluster has no shared volume"
    if name := next(
        (
            volume.name
            for volume in cluster.volumes.values()
            if not source_of(cluster, Input.VOLUME_SIZE, volume).is_known
        ),
        "",
    ):
        return f"the size of {name} isn't known"
    if cluster.pool.assumed and cluster.pool.thin_volumes:
        return "the size of the pool isn't known"
    return "the used space of the disks is an estimate" if has_estimated_use(cluster) else ""
