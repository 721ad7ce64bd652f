"""Plans moves that drain nodes, for maintenance or to save power, and that fill nodes that were turned on.

VMs and nodes are given by their rows in the `Population`, which is `placement.of`. No real VM is moved here.
"""

from collections.abc import Callable

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.metrics import Column
from hvgui.engine.balancing.score import MEASURES, BalancedColumns, Mask, Rows, spread_score
from hvgui.engine.balancing.search import BalancingMove, ChangingOwners
from hvgui.engine.balancing.spare_guard import NMinus1Capacity
from hvgui.requests.checks.migration.migration_checks import neighbours

MAX_PROCESSOR_SHARE = 0.8
"""Nodes are not filled beyond this share of their processors to empty others."""
MAX_EXAMINED_NODES = 8
"""Maximum nodes to try before concluding that none can be emptied."""
FILLED_TO: Column = np.where(np.arange(MEASURES) == BalancedColumns.PROCESSOR_LOAD, MAX_PROCESSOR_SHARE, np.inf)
"""The fill limit for each measure."""
_FULLNESS_MEASURES = [measure for measure in BalancedColumns if measure is not BalancedColumns.VCPUS]
MIN_NODES = 2
"""Minimum nodes that stay in service. A single node would have no node to fail over to."""
DAMAGED_CHAIN = "the chain of its disk files is damaged, so it mustn't be moved"
"""Why such a VM stays, as a clause."""

_MIN_GAIN = 0.01
"""A move isn't worth a migration if it reduces the load of the fuller node by less than this."""
_LOAD_MEASURES = [
    BalancedColumns.MEMORY,
    BalancedColumns.PROCESSOR_LOAD,
    BalancedColumns.MEMORY_LOAD,
    BalancedColumns.DISK_LOAD,
    BalancedColumns.NETWORK_LOAD,
]


def drain(placement: ChangingOwners) -> list[BalancingMove]:
    """Move the VMs of nodes that are being emptied, largest first, each to the node with the best score.

    VMs without a suitable node stay. Changes the placement.
    """
    tables = placement.of
    vms = [vm for node in np.flatnonzero(~tables.serves).tolist() for vm in placement.on[node]]
    steps: list[BalancingMove] = []
    for vm in sorted(vms, key=lambda vm: (-tables.memory_bytes[vm], vm)):
        targets = _possible_targets(placement, vm)
        if len(targets):
            scores = [_score_after_move(placement, vm, target) for target in targets.tolist()]
            step = BalancingMove(vm, int(placement.owner[vm]), int(targets[int(np.argmin(scores))]))
            placement.move(step)
            steps.append(step)
    return steps


def why_it_stays(cluster: Cluster, placement: ChangingOwners, vm: VirtualMachine) -> str:
    """Return why `drain` has left a VM on its node, as a clause."""
    tables = placement.of
    if vm.id not in tables.vm_ids:
        unmovable = (
            (not vm.is_running, "it isn't running, and plans use only live migration"),
            (not vm.highly_available, "it isn't clustered"),
            (vm.protection.is_fragile, DAMAGED_CHAIN),
            (vm.task is not None, "another task is in progress for it"),
            (bool(neighbours(cluster, vm)), "it shares a LUN with other virtual machines"),
        )
        other_reason = "its move type, a device of its node or an affinity rule keeps it from being live migrated alone"
        return next((why for applies, why in unmovable if applies), other_reason)
    row = tables.vm_ids.index(vm.id)
    apart = np.array([not placement.meets(row, node) for node in range(tables.nodes)])
    can_reserve: Mask | bool = True
    if tables.reserves is not None:
        can_reserve = placement.can_reserve(tables.reserves[row], np.arange(tables.nodes))
    tests = (
        (tables.serves, "no other node accepts virtual machines"),
        (
            tables.goes[tables.vm_class[row]],
            "no other node is a possible owner with the processor, storage and switches it needs",
        ),
        (
            tables.rate[tables.network[row], tables.owner[row]] > 0.0,
            "no network connects its node to one that could host it",
        ),
        (apart, "every node that could host it has a virtual machine that it must be kept apart from"),
        (tables.memory_bytes[row] <= placement.free, "no node that could host it has enough memory left"),
        (can_reserve, "other virtual machines have reserved the processors of every node that could host it"),
    )
    able = np.ones(tables.nodes, dtype=np.bool_)
    for passed, why in tests:
        able &= passed
        if not able.any():
            return why
    return "no node that could host it can run more virtual processors or virtual machines"


def _possible_targets(placement: ChangingOwners, vm: int) -> Rows:
    all_nodes = np.arange(placement.of.nodes)
    targets: Rows = all_nodes[placement.fits(np.full(len(all_nodes), vm), all_nodes)]
    return targets


def _score_after_move(placement: ChangingOwners, vm: int, target: int) -> float:
    tables = placement.of
    share = placement.share[:, tables.serves].copy()
    column = int(np.count_nonzero(tables.serves[:target]))
    share[:, column] += tables.use[:, vm] * tables.scale[:, target]
    return spread_score(share)


def pack(
    placement: ChangingOwners, least_nodes: int = MIN_NODES, on_progress: Callable[[float], None] = lambda _: None
) -> tuple[list[BalancingMove], list[int]]:
    """Empty as many nodes as possible, the least used first.

    The other nodes must be able to host their VMs and still have N-1 capacity. Empty nodes come first, so that they
    stay empty.

    Returns the moves and the nodes. Changes the placement, whose population has these nodes out of service afterwards.
    `on_progress` is called with the share of nodes examined so far (0..1).
    """
    moves: list[BalancingMove] = []
    emptied: list[int] = []
    for examined, node in enumerate(_nodes_by_memory_use(placement)):
        on_progress(examined / placement.of.nodes)
        if int(placement.of.serves.sum()) <= least_nodes:
            break
        if placement.of.serves[node] and placement.of.can_be_emptied[node]:
            moves += _try_to_empty(placement, node)
            if not placement.of.serves[node]:
                emptied.append(node)
    return moves, emptied


def emptiest(placement: ChangingOwners, able: Mask, ceilings: Column) -> tuple[int, list[BalancingMove]] | None:
    """Return the row of the least used node that can be emptied without losing N-1 capacity, and the moves.

    `able`: the nodes that may be emptied. `ceilings`: how full the others may become. Changes the placement.
    """
    if not (NMinus1Capacity(placement).covered() | ~placement.of.serves).all():
        return None
    suited = able & placement.of.serves & placement.of.can_be_emptied
    candidates = [node for node in _nodes_by_memory_use(placement) if suited[node]]
    for node in candidates[:MAX_EXAMINED_NODES]:
        moves = _try_to_empty(placement, node, ceilings, evenly=True)
        if not placement.of.serves[node]:
            return node, moves
    return None


def _nodes_by_memory_use(placement: ChangingOwners) -> list[int]:
    order = np.argsort(placement.share[BalancedColumns.MEMORY], kind="stable")
    return [int(node) for node in order]


def _try_to_empty(
    placement: ChangingOwners, node: int, ceilings: Column = FILLED_TO, *, evenly: bool = False
) -> list[BalancingMove]:
    """Empty a node, and return the moves. If the others can't host its VMs, nothing changes and there are no moves.

    `evenly`: use the least full nodes instead of the fullest suitable ones.
    """
    population = placement.of
    was_covered = NMinus1Capacity(placement).covered()
    serves = population.serves.copy()
    serves[node] = False
    placement.of = replace(population, serves=serves)
    placement.stranded += len(placement.on[node])
    steps: list[BalancingMove] = []
    for vm in sorted(placement.on[node], key=lambda vm: (-population.memory_bytes[vm], vm)):
        target = _best_target(placement, vm, ceilings, evenly=evenly)
        if target is None:
            break
        steps.append(BalancingMove(vm, node, target))
        placement.move(steps[-1])
    if not placement.on[node]:
        loses_cover = was_covered & serves & ~NMinus1Capacity(placement).covered()
        if not loses_cover.any():
            return steps
    # The attempt has failed, so it is rolled back.
    for step in reversed(steps):
        placement.move(BalancingMove(step.vm, step.target, step.source))
    placement.stranded -= len(placement.on[node])
    placement.of = population
    return []


def _best_target(placement: ChangingOwners, vm: int, ceilings: Column, *, evenly: bool) -> int | None:
    """Return the target node for a VM, among those that would stay within their ceilings."""
    tables = placement.of
    targets = _possible_targets(placement, vm)
    filled: Column = placement.share[:, targets] + tables.use[:, vm, np.newaxis] * tables.scale[:, targets]
    suited = (filled <= ceilings[:, np.newaxis]).all(axis=0)
    if not suited.any():
        return None
    fullness = filled[_FULLNESS_MEASURES].max(axis=0) if evenly else placement.free[targets]
    return int(targets[suited][np.argmin(fullness[suited])])


def fill(placement: ChangingOwners, empty: list[int], most_moves: int) -> list[BalancingMove]:
    """Return moves that fill these nodes from fuller ones.

    No node loses its N-1 capacity, and each VM moves only once. Changes the placement.
    """
    guard = NMinus1Capacity(placement)
    moved = set[int]()
    steps = list[BalancingMove]()
    # Nodes that give no VMs: those to be filled, and those from which no move is worthwhile any more.
    closed: Mask = np.zeros(placement.of.nodes, dtype=np.bool_)
    closed[empty] = True
    while len(steps) < most_moves:
        fullness = np.where(placement.of.serves & ~closed, _fullness(placement), -1.0)
        source = int(np.argmax(fullness))
        if fullness[source] <= 0.0:
            break
        step = _best_filling_move(placement, guard, source, empty, moved)
        if step is None:
            closed[source] = True
            continue
        placement.move(step)
        moved.add(step.vm)
        steps.append(step)
    return steps


def _fullness(placement: ChangingOwners) -> Column:
    """Return the load of the busiest resource of each node."""
    fullest: Column = placement.share[_LOAD_MEASURES].max(axis=0)
    return fullest


def _best_filling_move(
    placement: ChangingOwners, guard: NMinus1Capacity, source: int, empty: list[int], moved: set[int]
) -> BalancingMove | None:
    """Return the move from a node to an empty one after which the fuller of the two has the least load."""
    tables = placement.of
    load_before = float(_fullness(placement)[source])
    movable = [vm for vm in placement.on[source] if vm not in moved]
    vms = np.repeat(np.array(movable, dtype=np.int64), len(empty))
    nodes = np.tile(np.array(empty, np.int64), len(movable))
    fits = placement.fits(vms, nodes)
    vms, nodes = vms[fits], nodes[fits]
    use = tables.use[:, vms]
    target_load = (placement.share[:, nodes] + use * tables.scale[:, nodes])[_LOAD_MEASURES].max(axis=0)
    source_shares = placement.share[:, source, np.newaxis] - use * tables.scale[:, source, np.newaxis]
    source_load = source_shares[_LOAD_MEASURES].max(axis=0)
    higher_load = np.maximum(target_load, source_load)
    for candidate in np.lexsort((nodes, vms, higher_load)).tolist():
        if higher_load[candidate] > load_before - _MIN_GAIN:
            return None
        step = BalancingMove(int(vms[candidate]), source, int(nodes[candidate]))
        if guard.keeps(step):
            return step
    return None
