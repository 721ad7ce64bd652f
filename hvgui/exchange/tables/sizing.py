"""Sizing: whether listed VMs fit on a planned cluster with N-1 capacity, and how many nodes that takes."""

from collections import Counter
from collections.abc import Iterable, Sequence

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage_pool import MAX_POOL_NODES
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.building.cluster_builder import (
    WITNESS_SHARE,
    ClusterBuilder,
    default_cluster,
    default_quorum,
)
from hvgui.exchange.tables.sizing_plan import (
    NewPool,
    PlannedNode,
    SizingPlan,
    chosen_hosts,
    chosen_vms,
    plan_problem,
    planned_nodes,
    planned_pool,
    pool_problems,
    with_fewest_nodes,
)
from hvgui.exchange.tables.sizing_result import NodeLoss, ProcessorLoad, Proposal, Sizing, storage_demand_bytes
from hvgui.exchange.tables.table import ListedDatastore, ListedInventory, ListedVm, MeasuredLoad
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity

_MEMORY_STEP = 2 * MIB
"""Hyper-V assigns memory in multiples of this."""
_CORES = 1
"""The column of `_needs` that the planned overcommitment limits."""
_LOGICAL = 3
"""The column of logical processors in `_needs`: a VM can't have more than its node, but it doesn't use them up."""
_Numbers = NDArray[np.float64]
_DOMAIN = "corp.example"
_LINK = 10 * GIGABIT
_POOL_LINK = 25 * GIGABIT


def calculate_sizing(listed: ListedInventory, plan: SizingPlan) -> Sizing:
    """Return whether the VMs fit. Raises ValueError with the sentence of `plan_problem`."""
    problem = plan_problem(listed, plan)
    if problem:
        raise ValueError(problem)
    nodes = planned_nodes(listed, plan)
    pool = None if plan.pool is None else planned_pool(plan.pool, len(nodes))
    if pool is not None:
        storage_bytes: int | None = pool.usable_bytes
    else:
        storage_bytes = plan.storage_bytes or _storage_of_today(listed, plan)
    sizing = _sized_on(nodes, _moving_vms(listed, plan), plan, storage_bytes)
    names = {vm.name for vm in sizing.vms}
    questions = tuple(
        question
        for question in listed.questions
        if question.is_in_the_way and (not question.vms or names.intersection(question.vms))
    )
    sizing = msgspec.structs.replace(sizing, possible_disks=listed.possible_disks, pool=pool, questions=questions)
    return _assessed(sizing, plan)


def propose_node_count(listed: ListedInventory, plan: SizingPlan) -> Proposal:
    """Return how many nodes give N-1 capacity, using the plan's new nodes or the most common host.

    A planned pool must also hold the disks. The plan's own node count is ignored. Raises ValueError with the sentence
    of `plan_problem`.
    """
    plan = with_fewest_nodes(plan)
    problem = plan_problem(listed, plan)
    if problem:
        raise ValueError(problem)
    nodes = planned_nodes(listed, plan)
    vms = _moving_vms(listed, plan)
    kinds = Counter((node.memory_bytes, node.cores) for node in nodes)
    node = max(nodes, key=lambda node: (kinds[node.memory_bytes, node.cores], -node.memory_bytes))
    needs = _needs(vms, plan)
    room = _capacities((node,), plan)[0]
    too_large = tuple(vms[place].name for place in np.flatnonzero((needs > room).any(axis=1)))
    max_nodes = PROFILES[plan.profile].limits.nodes
    if too_large:
        return Proposal(node, None, too_large)
    # The totals give a lower bound. Search upward from there in growing steps, then bisect.
    too_few = max(1, int(np.ceil((needs.sum(axis=0) / np.maximum(room, 1e-9))[:_LOGICAL].max())))
    step = 1
    enough = max_nodes + 1
    while too_few + 1 < enough:
        count = min(too_few + step, max_nodes) if enough > max_nodes else (too_few + enough) // 2
        if _has_spare_node((node,) * count, vms, plan):
            enough = count
        else:
            too_few = count
            step *= 2
    if plan.pool is not None:
        return _with_pool(node, enough, vms, plan, plan.pool)
    return Proposal(node, enough if enough <= max_nodes else None)


def _with_pool(node: PlannedNode, fewest: int, vms: tuple[ListedVm, ...], plan: SizingPlan, new: NewPool) -> Proposal:
    """Return the fewest nodes whose pool holds the files of the VMs.

    Every count from `fewest` on is tried, because capacity doesn't always grow with it: a third node adds no usable
    capacity if it also adds a third copy.
    """
    needed = storage_demand_bytes(vms)
    lacks_storage = False
    for count in range(max(2, fewest), MAX_POOL_NODES + 1):
        if any(pool_problems(plan, new, count)):
            continue
        pool = planned_pool(new, count)
        if pool.usable_bytes < needed:
            lacks_storage = True
        elif _has_spare_node((node,) * count, vms, plan):
            return Proposal(node, count, pool=pool)
    return Proposal(node, None, lacks_storage=lacks_storage)


def _assessed(sizing: Sizing, plan: SizingPlan) -> Sizing:
    """Return the sizing with the VMs that stay offline when a node of the planned cluster fails."""
    cluster = _bare_cluster(sizing, plan)
    losses = {loss.node: loss for loss in sizing.losses}
    spare = SpareCapacity(cluster)
    for node in cluster.nodes:
        if node not in losses and spare.without((node,)).answer != "yes":
            detail = spare.in_detail((node,))
            if detail.offline:
                losses[node] = NodeLoss(node, tuple(sorted(detail.offline)))
    return msgspec.structs.replace(sizing, losses=tuple(losses[node] for node in sorted(losses)))


def _has_spare_node(nodes: tuple[PlannedNode, ...], vms: tuple[ListedVm, ...], plan: SizingPlan) -> bool:
    """Return `has_spare_node` of the sizing on these nodes, without finding out which VMs would stay offline."""
    sizing = _sized_on(nodes, vms, plan, None)
    if not sizing.has_spare_node:
        return False
    spare = SpareCapacity(_bare_cluster(sizing, plan))
    return all(spare.keeps_quorum((node,)) and spare.has_room_without(node) for node in spare.hosts)


def _bare_cluster(sizing: Sizing, plan: SizingPlan) -> Cluster:
    """Return the planned cluster with all VMs running, and with only what matters when a node fails."""
    memory = {size: GuestMemory(MemorySettings(size)) for size in {vm.memory_bytes for vm in sizing.vms}}
    vms = tuple(
        VirtualMachine(
            id=VmId(place),
            name=vm.name,
            guid=str(place),
            owner=NodeId(owner),
            state=VmState.RUNNING,
            vcpus=vm.vcpus,
            memory=memory[vm.memory_bytes],
            assigned_bytes=vm.memory_bytes,
        )
        for place, (vm, owner) in enumerate(zip(sizing.vms, sizing.owners, strict=True))
        if owner is not None and not vm.is_template
    )
    cluster = ClusterBuilder(msgspec.structs.replace(empty_cluster(sizing, plan), vms=vms))
    cluster.add_witness()
    return Cluster(cluster.record())


def empty_cluster(sizing: Sizing, plan: SizingPlan) -> ClusterRecord:
    """Return the planned cluster without its VMs and volumes."""
    profile = PROFILES[plan.profile]
    nodes = node_records(sizing.nodes)
    link_speed = _POOL_LINK if plan.pool else _LINK
    record = default_cluster(plan.cluster, _DOMAIN, profile, nodes, len(sizing.vms), link_speed)
    if plan.pool is not None:
        # With a witness, every resiliency and the pool's quorum survive the loss of a node.
        quorum = QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share=WITNESS_SHARE)
        return msgspec.structs.replace(record, quorum=quorum)
    return msgspec.structs.replace(record, quorum=QuorumSettings(default_quorum(len(nodes), profile)))


def _moving_vms(listed: ListedInventory, plan: SizingPlan) -> tuple[ListedVm, ...]:
    return tuple(_grown(listed.vms[place], plan.growth) for place in chosen_vms(listed, plan))


def _sized_on(
    nodes: tuple[PlannedNode, ...], vms: tuple[ListedVm, ...], plan: SizingPlan, storage_bytes: int | None
) -> Sizing:
    """Place the VMs on these nodes, and return the sizing. Node failures are only checked against overcommitment."""
    needs = _needs(vms, plan)
    capacity = _capacities(nodes, plan)
    room = capacity.copy()
    owners = _placed(range(len(vms)), needs, room, capacity)
    return Sizing(
        nodes,
        vms,
        tuple(owners[place] for place in range(len(vms))),
        tuple(_losses(owners, needs, room, capacity)),
        storage_demand_bytes(vms) if storage_bytes is None else storage_bytes,
        sum(vm.disk_bytes for vm in vms),
        sum(disk.used_bytes for vm in vms for disk in vm.disks),
        float(capacity[:, 1].sum()) / plan.growth,
        is_storage_assumed=storage_bytes is None,
        processor_load=_processor_load(nodes, vms, plan),
    )


def _processor_load(nodes: Sequence[PlannedNode], vms: Sequence[ListedVm], plan: SizingPlan) -> ProcessorLoad | None:
    """Return the measured load on the processors that the largest node's failure leaves.

    A busy virtual processor counts as one logical processor, as in the lab, however fast the new ones are.
    """
    logical = sorted(node.processor.logical for node in nodes)
    measured: list[tuple[int, MeasuredLoad]] = [
        (vm.vcpus, vm.cpu_load) for vm in vms if vm.cpu_load and not vm.is_template
    ]
    if not measured or len(nodes) < 2:
        return None
    factor = plan.growth / sum(logical[:-1])
    average = sum(vcpus * load.average for vcpus, load in measured)
    peak = sum(vcpus * load.peak for vcpus, load in measured)
    return ProcessorLoad(len(measured), average * factor, peak * factor)


def _storage_of_today(listed: ListedInventory, plan: SizingPlan) -> int | None:
    """Return the capacity of the datastores that the plan's hosts share. None: the table doesn't say."""
    if plan.new_nodes is not None:
        return None
    if not listed.datastores:
        if plan.clusters is not None:
            return None
        return listed.storage_bytes or None
    if plan.clusters is not None and not any(datastore.hosts for datastore in listed.datastores):
        return None
    names = {_short_name(host.name) for host in chosen_hosts(listed, plan)}
    min_hosts = min(2, len(names))

    def is_shared(datastore: ListedDatastore) -> bool:
        if datastore.hosts:
            return len(names.intersection(map(_short_name, datastore.hosts))) >= min_hosts
        return not datastore.host_count or datastore.host_count >= min_hosts

    return sum(datastore.capacity_bytes for datastore in listed.datastores if is_shared(datastore))


def _short_name(host: str) -> str:
    """Return a host's name without its domain. An address is kept as it is."""
    short = host.partition(".")[0]
    return (host if short.isdigit() else short).casefold()


def _grown(vm: ListedVm, factor: float) -> ListedVm:
    memory = -(-round(vm.memory_bytes * factor) // _MEMORY_STEP) * _MEMORY_STEP
    if factor == 1 and memory == vm.memory_bytes:
        return vm
    disks = tuple(
        msgspec.structs.replace(
            disk, size_bytes=round(disk.size_bytes * factor), used_bytes=round(disk.used_bytes * factor)
        )
        for disk in vm.disks
    )
    return msgspec.structs.replace(vm, memory_bytes=memory, disks=disks)


def _needs(vms: Sequence[ListedVm], plan: SizingPlan) -> _Numbers:
    """Return a row for each VM: its memory, its share of the cores, 1 for the count of VMs, and its logical processors.

    A template needs nothing.
    """
    factor = plan.growth
    rows = [(0, 0, 0, 0) if vm.is_template else (vm.memory_bytes, vm.vcpus * factor, 1, vm.vcpus) for vm in vms]
    return np.array(rows, dtype=np.float64).reshape(-1, 4)


def _capacities(nodes: Sequence[PlannedNode], plan: SizingPlan) -> _Numbers:
    """Return a row for each node, with its capacity for each column of `_needs`."""
    ratio = plan.vcpus_per_core or np.inf
    most = PROFILES[plan.profile].limits.running_vms_per_node
    rows = [(node.memory_for_vms_bytes, node.cores * ratio, most, node.processor.logical) for node in nodes]
    return np.array(rows, dtype=np.float64)


def _placed(vms: Iterable[int], needs: _Numbers, room: _Numbers, capacity: _Numbers) -> dict[int, int | None]:
    """Place the largest VMs first, each on the node with the most left of its scarcer resource. Updates `room`."""
    owners: dict[int, int | None] = {}
    # Without a processor limit, the share is the same on every node.
    compared = 1 if np.isinf(capacity[:, 1]).all() else 2
    share = np.maximum(capacity[:, :compared], 1.0)
    for vm in sorted(vms, key=lambda place: (-needs[place, 0], place)):
        left = room - needs[vm]
        lowest = (left[:, :compared] / share).min(axis=1)
        node = int(lowest.argmax())
        if min(left[node]) < 0:
            lowest[left.min(axis=1) < 0] = -1.0
            node = int(lowest.argmax())
        if lowest[node] < 0:
            owners[vm] = None
            continue
        owners[vm] = node
        room[node, :_LOGICAL] = left[node, :_LOGICAL]
    return owners


def _losses(owners: dict[int, int | None], needs: _Numbers, room: _Numbers, capacity: _Numbers) -> Iterable[NodeLoss]:
    """Return the failures after which VMs would only fit by exceeding the planned overcommitment.

    The cluster knows nothing of that limit. What it does after a failure is left to `_assessed`.
    """
    if np.isinf(capacity[:, _CORES]).all():
        return
    by_node: list[list[int]] = [[] for _ in capacity]
    for vm, node in owners.items():
        if node is not None and needs[vm, 0]:
            by_node[node].append(vm)
    # Memory is ignored here, because `_assessed` alone decides whether it's enough.
    by_cores = needs.copy()
    by_cores[:, 0] = 0.0
    for node, vms in enumerate(by_node):
        left = room.copy()
        left[node] = -np.inf
        lost = sorted(vm for vm, other in _placed(vms, needs, left.copy(), capacity).items() if other is None)
        if lost and None in _placed(vms, by_cores, left, capacity).values():
            yield NodeLoss(node, tuple(lost))


def node_records(nodes: Sequence[PlannedNode]) -> tuple[Node, ...]:
    """Return the planned nodes as those of a cluster."""
    return tuple(
        Node(
            NodeId(row),
            node.name,
            processor=node.processor,
            memory_bytes=node.memory_bytes,
            root_reserve_bytes=node.reserve_bytes,
            domain=_DOMAIN,
            manufacturer=node.manufacturer or "Contoso",
            model=node.server or "Rack 2U",
        )
        for row, node in enumerate(nodes)
    )
