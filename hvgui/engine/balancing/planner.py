"""Plans rounds of load balancing moves for a whole cluster, and finds the single move that relieves a node.

While a move runs, its VM counts on both nodes: the target reserves memory for it from the beginning, and the source
keeps it to the end. If VMs wait for each other's memory, one of them moves to a third node first. If that isn't
possible either, moves are left out.

When a single move relieves a node, its target must stay below every limit by a margin. At steady load, targets
therefore never become overloaded, no VM is moved back, and each move reduces the number of overloaded nodes or the load
of one of them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import cached_property
from itertools import groupby
from typing import NamedTuple

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import ABOVE_AVERAGE, LIMITS, BalancerMode, Policy, WatchMode
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.balance_plan import BalancePlan, LeftOut, NodeBalance, PlannedMove
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.rules.effects import Effect, moving
from hvgui.cluster.rules.live_migration import cores_to_compress, migration_timings, uncompressed
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.engine.balancing.drain_and_fill import DAMAGED_CHAIN, MIN_NODES, drain, pack, why_it_stays
from hvgui.engine.balancing.population import Mask, Population, Rows, population
from hvgui.engine.balancing.score import N1_WEIGHT, BalancedColumns, Loads
from hvgui.engine.balancing.search import BalancingMove, ChangingOwners, Descent, Guard, cheaper
from hvgui.engine.balancing.spare_guard import NMinus1Capacity
from hvgui.engine.physics.migration_time import guests_of, predicted
from hvgui.requests.checks.move_warnings import assumed_target_problems
from hvgui.requests.core.problems import vm_names
from hvgui.requests.findings.join import endangering, warnings_of
from hvgui.requests.verdicts.assessment import as_side_effect, assess, with_statements
from hvgui.requests.verdicts.failures import FailureVerdicts

ProgressCallback = Callable[[float], None]
"""Called often with the progress of a plan (0..1, and 0 while unknown). It may raise an exception to cancel."""
_PROGRESS_AFTER_SEARCH = 0.7
_PROGRESS_AFTER_SWAPS = 0.9
"""Shares of a large plan's time: the search for moves alone, and together with the swaps for cheaper moves."""
_PLANNED_FOR = (Aspect.N_MINUS_1, Aspect.MEMORY, Aspect.PROCESSORS, Aspect.RULES, Aspect.POOL)

MEASURES_WATCHED = (
    BalancedColumns.PROCESSOR_LOAD,
    BalancedColumns.MEMORY_LOAD,
    BalancedColumns.DISK_LOAD,
    BalancedColumns.NETWORK_LOAD,
)
"""The order of `WatchedResource`."""
_MIN_RELIEF = 0.005
"""A move that takes less than this share off the node is not worth a migration."""
_MIN_CHANGE = 0.05
"""A plan that changes no node's load by this share isn't worth its migrations."""
_BUSY_SHARE = 0.7
"""Above this share, any relief counts."""


class Wish(msgspec.Struct, frozen=True):
    """The goals of a plan."""

    policy: Policy = Policy.SPREAD
    score_per_second: float = 0.0
    """The cost of migration time: a move must lower the score by this much for each second that it takes."""
    most_moves: int | None = None
    keep_covered: bool = True
    """Whether moves must preserve the N-1 capacity of nodes that have it."""
    emptied: frozenset[NodeId] = frozenset()
    """Nodes to be emptied of all their VMs."""
    least_nodes: int = MIN_NODES
    """Minimum nodes that PACK leaves in service."""
    stay: frozenset[VmId] = frozenset()
    """VMs that must not move."""
    skips_small_gains: bool = False
    """Whether to propose nothing that nobody would notice. Programs that compare policies need every gain."""


def _ignore_progress(_: float) -> None:
    """Ignore the progress."""


def plan(
    cluster: Cluster,
    loads: Loads,
    wish: Wish | None = None,
    on_progress: ProgressCallback = _ignore_progress,
    present: Loads | None = None,
) -> BalancePlan:
    """Return the plan for a cluster with these loads.

    The cluster isn't changed. `present`: the loads while the migrations run, if they differ.
    """
    wish = wish or Wish()
    on_progress(0.0)
    tables = population(cluster, loads, wish.emptied, wish.stay)
    if tables.no_network is not None:
        tables = replace(tables, allowed=tables.allowed & ~tables.no_network, goes=tables.goes & ~tables.no_network)
    tables = replace(tables, ceiling=ceilings(cluster, ChangingOwners(tables)))
    timing = Timing(cluster, tables)
    placement, emptied = arranged(tables, wish, timing.usual_seconds, on_progress)
    if _skips_small_gains(wish) and not _is_worth_migrating(ChangingOwners(tables), placement):
        placement = ChangingOwners(tables)
    steps = [
        BalancingMove(vm, int(tables.owner[vm]), int(placement.owner[vm]))
        for vm in np.flatnonzero(placement.owner != tables.owner).tolist()
    ]
    on_progress(_PROGRESS_AFTER_SWAPS)
    order = in_rounds(tables, steps, timing.usual_seconds)
    balance_plan = _as_plan(cluster, tables, wish, order, timing, emptied, present or loads)
    if wish.emptied:
        balance_plan = _with_present_cover(balance_plan, population(cluster, loads, absent=wish.stay))
    balance_plan = _with_findings(cluster, balance_plan)
    balance_plan = _with_assumed_targets(cluster, balance_plan)
    if wish.policy is Policy.SPREAD and not wish.emptied and not balance_plan.moves:
        balance_plan = replace(
            balance_plan, left_out=(*balance_plan.left_out, *_damaged_on_full_nodes(cluster, balance_plan))
        )
    return _with_assessed_cover(cluster, _with_remaining_vms(cluster, balance_plan, wish, placement))


def _skips_small_gains(wish: Wish) -> bool:
    """Whoever limits the number of moves expects a small gain."""
    is_only_for_even_load = wish.policy is Policy.SPREAD and not wish.emptied
    return wish.skips_small_gains and is_only_for_even_load and wish.most_moves is None


def _is_worth_migrating(before: ChangingOwners, after: ChangingOwners) -> bool:
    """Return whether another placement changes a load noticeably, relieves a busy node, or fixes something."""
    measures = [BalancedColumns.MEMORY, *MEASURES_WATCHED]
    relief = before.share[measures] - after.share[measures]
    if (np.abs(relief) >= _MIN_CHANGE).any():
        return True
    is_busy = before.share[measures] > _BUSY_SHARE
    if (relief[is_busy] >= _MIN_RELIEF).any():
        return True
    for vm in np.flatnonzero(before.owner != after.owner).tolist():
        source = int(before.owner[vm])
        is_beside_rival = vm in before.of.apart and before.meets(vm, source)
        if is_beside_rival or not before.of.serves[source]:
            return True
    gains_capacity = NMinus1Capacity(after).covered() & ~NMinus1Capacity(before).covered()
    return bool(gains_capacity.any())


def _with_remaining_vms(cluster: Cluster, plan: BalancePlan, wish: Wish, placement: ChangingOwners) -> BalancePlan:
    """Return the plan with a reason for each VM that stays on a node that was to be emptied, and a warning."""
    left_out = list(plan.left_out)
    warnings = []
    ends = {move.vm: move.target for move in plan.moves}
    explained = {unmoved.vm for unmoved in left_out}
    for node in sorted(wish.emptied.intersection(placement.of.node_ids)):
        stay = [cluster.vms[vm] for vm in sorted(cluster.vms_on(node)) if ends.get(vm, node) == node]
        for vm in (vm for vm in stay if vm.id not in explained):
            why = "it was selected to stay"
            if vm.id not in wish.stay:
                why = why_it_stays(cluster, placement, vm)
            left_out.append(LeftOut(vm.id, node, node, why))
        running = [vm.id for vm in stay if vm.state.holds_memory]
        if running:
            name = cluster.nodes[node].name
            title = f"{name} won't be empty"
            text = f"{title}: {vm_names(cluster, running)} will still run there."
            warnings.append(Statement(Aspect.NODE_STATE, Rating.WARNING, title, text, text, name, node=node))
    return replace(plan, left_out=tuple(left_out), assessment=with_statements(plan.assessment, warnings))


def _damaged_on_full_nodes(cluster: Cluster, plan: BalancePlan) -> Iterator[LeftOut]:
    """Yield the VMs with a damaged chain whose move to the emptiest node would even out the memory noticeably."""
    shares = [row.memory_before for row in plan.nodes if cluster.nodes[row.node].takes_vms]
    least_share = min(shares, default=1.0)
    for row in plan.nodes:
        for vm_id in sorted(cluster.vms_on(row.node)):
            vm = cluster.vms[vm_id]
            if not (vm.protection.is_fragile and vm.is_running and vm.highly_available):
                continue
            own_share = vm.memory_bytes / cluster.nodes[row.node].memory_bytes
            if row.memory_before - own_share - least_share >= _MIN_CHANGE:
                yield LeftOut(vm_id, row.node, row.node, DAMAGED_CHAIN)


def _with_findings(cluster: Cluster, plan: BalancePlan) -> BalancePlan:
    """Return the plan with a warning for each finding of Health that endangers one of its moves."""
    vms_by_route: dict[tuple[NodeId, NodeId], list[VirtualMachine]] = {}
    for move in plan.moves:
        vms_by_route.setdefault((move.source, move.target), []).append(cluster.vms[move.vm])
    effects: list[Effect] = []
    for (source, target), vms in vms_by_route.items():
        effects += moving(vms, (source,), (target,), is_live=True)
    warnings = []
    for problem, (first, *_) in warnings_of(endangering(cluster, effects)):
        warnings.append(Statement(Aspect.FINDING, Rating.WARNING, first.title, str(problem), str(problem), first.key))
    return replace(plan, assessment=with_statements(plan.assessment, warnings))


def _with_assumed_targets(cluster: Cluster, plan: BalancePlan) -> BalancePlan:
    """Return the plan with a warning for each kind of assumption without which a move might be refused."""
    warnings: dict[str, Statement] = {}
    for move in plan.moves:
        for problem in assumed_target_problems(cluster, (cluster.vms[move.vm],), (move.target,)):
            text = str(problem)
            statement = Statement(Aspect.FINDING, Rating.WARNING, "A migration may fail", text, text, problem.code)
            warnings.setdefault(problem.code, statement)
    return replace(plan, assessment=with_statements(plan.assessment, warnings.values()))


def _with_assessed_cover(cluster: Cluster, plan: BalancePlan) -> BalancePlan:
    """Clear the plan's N-1 flags where the assessment, which also considers quorum and priorities, disagrees."""
    verdict = plan.assessment.node_failure
    doubt = ""
    if verdict and verdict.reasons and verdict.reasons[0].code == ReasonCode.NOT_READ.value:
        doubt = verdict.reasons[0].text
    before = _uncovered_nodes(cluster)
    after = _uncovered_nodes(_cluster_after(cluster, plan.moves))
    rows = (
        replace(
            row,
            covered_before=row.covered_before and row.node not in before,
            covered_after=row.covered_after and row.node not in after,
        )
        for row in plan.nodes
    )
    return replace(plan, nodes=tuple(rows), doubt=doubt)


def _uncovered_nodes(cluster: Cluster) -> set[NodeId]:
    """Return the nodes whose failure the cluster can't sustain, or may not because of a fact that wasn't read."""
    verdicts = FailureVerdicts(cluster).of_each_node
    lost = (verdict for verdict in verdicts if verdict.value is VerdictValue.NO or verdict.reason(ReasonCode.NOT_READ))
    return {node for verdict in lost for node in verdict.failure.nodes}


def _cluster_after(cluster: Cluster, moves: tuple[PlannedMove, ...]) -> Cluster:
    moved = cluster.fork()
    for move in moves:
        moved.put(replace(moved.vms[move.vm], owner=move.target))
    return moved


def _with_present_cover(plan: BalancePlan, now: Population) -> BalancePlan:
    """Return the plan with its initial N-1 capacity, counting the nodes that are to be emptied."""
    covered = NMinus1Capacity(ChangingOwners(now)).covered()
    rows = [replace(row, covered_before=bool(is_covered)) for row, is_covered in zip(plan.nodes, covered, strict=True)]
    return replace(plan, nodes=tuple(rows))


def arranged(
    of: Population, wish: Wish, seconds: Column, on_progress: ProgressCallback = _ignore_progress
) -> tuple[ChangingOwners, list[int]]:
    """Return the best placement, and the nodes that are empty in it. `seconds`: how long each VM's migration takes."""
    if len(of.vm_ids) == 0:
        return ChangingOwners(of), []
    placement = _drained_placement(of)
    if wish.policy is Policy.PACK:
        return placement, pack(placement, wish.least_nodes, on_progress)[1]
    # Asking the N-1 rule before each move is slow on a full cluster, and only the end counts. So it is tried without.
    cover = NMinus1Capacity(placement)
    to_keep = cover.covered() if wish.keep_covered else np.zeros(of.nodes, dtype=np.bool_)
    _spread(placement, wish, seconds, None, lambda fraction: on_progress(_PROGRESS_AFTER_SEARCH * fraction / 2))
    if to_keep.any() and (to_keep & ~cover.covered()).any():
        placement = _drained_placement(of)
        guard = NMinus1Capacity(placement).keeps
        _spread(
            placement, wish, seconds, guard, lambda fraction: on_progress(_PROGRESS_AFTER_SEARCH * (1 + fraction) / 2)
        )
    on_progress(_PROGRESS_AFTER_SEARCH)
    return placement, []


def _drained_placement(tables: Population) -> ChangingOwners:
    placement = ChangingOwners(tables)
    drain(placement)
    return placement


def _spread(
    placement: ChangingOwners, wish: Wish, seconds: Column, guard: Guard | None, on_progress: ProgressCallback
) -> None:
    cost = wish.score_per_second * seconds if wish.score_per_second > 0.0 else None
    if wish.most_moves is None:
        _separate(placement, guard)
    Descent(placement, cost, guard, wish.most_moves, on_progress).run()
    cheaper(placement, seconds, guard)


def _separate(placement: ChangingOwners, guard: Guard | None) -> None:
    """Separate VMs that share a node in violation of their class or rule: smallest first, each to the emptiest node."""
    tables = placement.of
    nodes = np.arange(placement.of.nodes)
    for vm in sorted(tables.apart, key=lambda row: (tables.memory_bytes[row], row)):
        source = int(placement.owner[vm])
        if not placement.meets(vm, source):
            continue
        fits = placement.fits(np.full(tables.nodes, vm), nodes)
        if tables.ceiling is not None:
            fits &= (placement.share + tables.use[:, [vm]] * tables.scale <= tables.ceiling).all(axis=0)
        targets = sorted(nodes[fits].tolist(), key=lambda node: placement.share[BalancedColumns.MEMORY, node])
        steps = [BalancingMove(vm, source, target) for target in targets]
        step = next((move for move in steps if guard is None or guard(move)), None)
        if step is None and steps and _is_in_a_rule(tables, vm):
            # With as many VMs in a rule as there are nodes, keeping the rule is what costs N-1 capacity.
            step = steps[0]
        if step is not None:
            placement.move(step)


def _is_in_a_rule(tables: Population, vm: int) -> bool:
    """Return whether an affinity rule binds a VM. The cluster enforces those itself, unlike classes."""
    rules = () if tables.restarts is None else tables.restarts.spare.cluster.affinity.in_force
    return any(tables.vm_ids[vm] in rule.vms for rule in rules)


class Timing:
    """The durations of live migrations."""

    def __init__(self, cluster: Cluster, of: Population) -> None:
        self._cluster = cluster
        self._tables = of
        self._vms = [cluster.vms[vm] for vm in of.vm_ids]
        self._timings = migration_timings(cluster)

    @cached_property
    def usual_seconds(self) -> Column:
        """Return by VM the duration of a single migration on the fastest network from its node."""
        return self.usual_seconds_of(np.arange(len(self._vms)))

    def usual_seconds_of(self, rows: Rows) -> Column:
        """Return `usual_seconds` of some VMs."""
        tables = self._tables
        memories = [self._vms[row].memory for row in rows.tolist()]
        guests = guests_of(memories, tables.memory_bytes[rows].astype(np.int64).tolist(), self._timings)
        best = tables.rate.max(axis=2) if tables.rate.size else np.zeros((1, tables.nodes))
        line = best[tables.network[rows], tables.owner[rows]]
        pass_rule = self._cluster.profile.pass_rule
        return predicted(guests, pass_rule, self._timings, line, tables.handover_seconds[rows]).seconds

    def of_steps(
        self, steps: list[BalancingMove], sharing: Column, busy: Column | None = None
    ) -> tuple[Column, Column]:
        """Return the durations and blackouts of moves.

        `sharing`: how many migrations share the links of each one. `busy`: the processor load of each one's source,
        which decides how fast it can compress.
        """
        tables = self._tables
        timings = self._timings
        rows = np.array([step.vm for step in steps], dtype=np.int64)
        rates = np.array(
            [tables.rate[tables.network[step.vm], step.source, step.target] for step in steps], dtype=np.float64
        )
        cores = self.cores(steps, np.zeros(len(steps)) if busy is None else busy)
        compressing = cores * timings.compression_core_bytes_per_second / timings.idle_compression
        rates = np.minimum(rates / sharing, np.where(cores > 0.0, compressing, np.inf))
        seconds, blackouts = np.zeros((2, len(steps)))
        for chosen, applied_timings in ((cores > 0.0, timings), (cores <= 0.0, uncompressed(timings))):
            vms = [self._vms[row] for row in rows[chosen].tolist()]
            if not vms:
                continue
            guests = guests_of([vm.memory for vm in vms], [vm.memory_bytes for vm in vms], applied_timings)
            handovers = tables.handover_seconds[rows[chosen]]
            forecast = predicted(guests, self._cluster.profile.pass_rule, applied_timings, rates[chosen], handovers)
            seconds[chosen], blackouts[chosen] = forecast.seconds, forecast.blackout_seconds
        return seconds, blackouts

    def cores(self, steps: list[BalancingMove], busy: Column) -> Column:
        """Return how many logical processors each move uses for compression. 0: its memory is sent uncompressed."""
        tables = self._tables
        core_counts = np.zeros(len(steps))
        if self._timings.idle_compression <= 1.0:
            return core_counts
        for row, step in enumerate(steps):
            source = tables.node_ids[step.source]
            idle = max(0.0, 1.0 - busy[row]) * self._cluster.logical_processors_of(source)
            line = float(tables.rate[tables.network[step.vm], step.source, step.target])
            core_counts[row] = cores_to_compress(self._cluster, replace(self._vms[step.vm], owner=source), idle, line)
        return core_counts


def _as_plan(
    cluster: Cluster, tables: Population, wish: Wish, order: Order, timing: Timing, emptied: list[int], present: Loads
) -> BalancePlan:
    """Return the ordered moves as a plan with forecasts."""
    steps = [timed.step for timed in order.timed]
    busy = _source_loads(cluster, tables, order, present)
    seconds, blackouts = timing.of_steps(steps, _migrations_per_link(tables, order), busy)
    moves = tuple(
        PlannedMove(
            vm=tables.vm_ids[timed.step.vm],
            source=tables.node_ids[timed.step.source],
            target=tables.node_ids[timed.step.target],
            round=timed.round,
            seconds=float(seconds[row]),
            blackout_seconds=float(blackouts[row]),
            memory_bytes=int(tables.memory_bytes[timed.step.vm]),
            on_the_way=timed.on_the_way,
        )
        for row, timed in enumerate(order.timed)
    )
    longest: dict[int, float] = {}
    for move in moves:
        longest[move.round] = max(longest.get(move.round, 0.0), move.seconds)
    before = ChangingOwners(tables)
    after = ChangingOwners(tables)
    for step in steps:
        after.move(step)
    covers = (NMinus1Capacity(before).covered(), NMinus1Capacity(after).covered())
    return BalancePlan(
        policy=wish.policy,
        moves=moves,
        left_out=tuple(
            LeftOut(tables.vm_ids[step.vm], tables.node_ids[step.source], tables.node_ids[step.target], reason)
            for step, reason in order.left_out
        ),
        score_before=_score(before, covers[0]),
        score_after=_score(after, covers[1]),
        nodes=_node_balances(cluster, before, after, covers),
        seconds=float(sum(longest.values())),
        emptied=tuple(tables.node_ids[node] for node in emptied if not after.on[node]),
        assessment=_assessment_after(
            cluster, moves, after, _timing_assumptions(cluster, moves, timing.cores(steps, busy))
        ),
    )


def _timing_assumptions(cluster: Cluster, moves: tuple[PlannedMove, ...], cores: Column) -> tuple[str, ...]:
    """Return the assumptions behind the move forecasts. `cores`: the processors used for compression in each move."""
    steady = ("guests change their memory at their average rate",) if moves else ()
    if not moves or migration_timings(cluster).idle_compression <= 1.0:
        return steady
    slow = [move.vm for move, count in zip(moves, cores, strict=True) if not count]
    if slow:
        return (*steady, f"nodes stay too busy to compress the memory of {vm_names(cluster, slow)}, which takes longer")
    return (*steady, "nodes keep enough idle processors to compress memory")


def _assessment_after(
    cluster: Cluster, moves: tuple[PlannedMove, ...], after: ChangingOwners, assumed: tuple[str, ...]
) -> Assessment:
    """Return the remaining placement problems after the plan."""
    moved = _cluster_after(cluster, moves)
    # Like the search, the verdict doesn't count on a node that is being emptied.
    idle = (cluster.nodes[node] for node, serves in zip(after.of.node_ids, after.of.serves, strict=True) if not serves)
    emptied = [node for node in idle if node.takes_vms]
    for node in emptied:
        moved.put(replace(node, state=NodeState.PAUSED))
        assumed += (f"{node.name} takes no VMs if another node fails",)
    assessment = assess(
        moved, dict(zip(after.of.node_ids, after.share[BalancedColumns.PROCESSOR_LOAD].tolist(), strict=True))
    )
    statements = []
    for statement in assessment.about(*_PLANNED_FOR):
        adjusted = statement
        if not moves:
            adjusted = replace(adjusted, forecast=adjusted.sentence)
        if emptied and adjusted.rating is Rating.BAD:
            adjusted = as_side_effect(adjusted)
        statements.append(adjusted)
    assessment = replace(assessment, statements=tuple(statements), assumed=(*assessment.assumed, *assumed))
    return with_statements(assessment, undone(cluster, after))


def _migrations_per_link(tables: Population, order: Order) -> Column:
    """Return, for each migration, how many migrations in the same round share its links."""
    last_round = max((timed.round for timed in order.timed), default=0)
    outgoing = np.zeros((last_round + 1, tables.nodes))
    incoming = np.zeros((last_round + 1, tables.nodes))
    for timed in order.timed:
        outgoing[timed.round, timed.step.source] += 1
        incoming[timed.round, timed.step.target] += 1
    shared = [
        max(outgoing[timed.round, timed.step.source], incoming[timed.round, timed.step.target]) for timed in order.timed
    ]
    return np.array(shared, dtype=np.float64)


def _source_loads(cluster: Cluster, tables: Population, order: Order, present: Loads) -> Column:
    """Return the processor load of each move's source at the beginning of its round."""
    wanted = [float(present.processors[sorted(cluster.vms_on(node))].sum()) for node in tables.node_ids]
    loads: list[float] = []
    for _, of_round in groupby(order.timed, key=lambda timed: timed.round):
        steps = [timed.step for timed in of_round]
        loads += [wanted[step.source] * tables.scale[BalancedColumns.PROCESSOR_LOAD, step.source] for step in steps]
        for step in steps:
            wanted[step.source] -= present.processors[tables.vm_ids[step.vm]]
            wanted[step.target] += present.processors[tables.vm_ids[step.vm]]
    return np.array(loads, dtype=np.float64)


def _score(placement: ChangingOwners, covered: Mask) -> float:
    return placement.score() + N1_WEIGHT * float((~covered & placement.of.serves).sum())


def _node_balances(
    cluster: Cluster, before: ChangingOwners, after: ChangingOwners, covers: tuple[Mask, Mask]
) -> tuple[NodeBalance, ...]:
    rows = []
    for row, node in enumerate(before.of.node_ids):
        fixed_vms = len(cluster.vms_on(node)) - len(before.on[row])
        rows.append(
            NodeBalance(
                node=node,
                vms_before=fixed_vms + len(before.on[row]),
                vms_after=fixed_vms + len(after.on[row]),
                memory_before=float(before.share[BalancedColumns.MEMORY, row]),
                memory_after=float(after.share[BalancedColumns.MEMORY, row]),
                processor_before=float(before.share[BalancedColumns.PROCESSOR_LOAD, row]),
                processor_after=float(after.share[BalancedColumns.PROCESSOR_LOAD, row]),
                covered_before=bool(covers[0][row]),
                covered_after=bool(covers[1][row]),
            )
        )
    return tuple(rows)


class Timed(NamedTuple):
    """A move and its round number, starting at 1."""

    step: BalancingMove
    round: int
    on_the_way: bool


class Order(NamedTuple):
    """The rounds, and the moves that don't fit into any, with the reasons."""

    timed: list[Timed]
    left_out: list[tuple[BalancingMove, str]]


def in_rounds(of: Population, steps: list[BalancingMove], seconds: Column) -> Order:
    """Order moves into rounds. `seconds`: how long each VM's migration takes; similar ones run together."""
    waiting = sorted(steps, key=lambda step: (-seconds[step.vm], step.vm))
    rounds = _Rounds(of)
    while waiting:
        waiting = rounds.fill(waiting)
        if rounds.is_empty() and waiting:
            waiting = rounds.make_way(waiting)
        if rounds.is_empty():
            break
        rounds.end()
    return Order(rounds.timed, [(step, rounds.reason(step)) for step in waiting])


class _Rounds:
    """Tracks the placement from round to round."""

    def __init__(self, tables: Population) -> None:
        self.timed: list[Timed] = []
        self._tables = tables
        self._placement = ChangingOwners(tables)
        self._number = 1
        self._running: list[BalancingMove] = []
        self._slots = tables.slots.copy()
        self._have_stopped_over: set[int] = set()
        """VMs that have already moved to a third node, which each may do only once."""

    def is_empty(self) -> bool:
        """Return whether the current round has no moves."""
        return not self._running

    def fill(self, waiting: list[BalancingMove]) -> list[BalancingMove]:
        """Start all moves that are possible in this round, and return the others."""
        return [step for step in waiting if not self._begin(step, on_the_way=False)]

    def _begin(self, step: BalancingMove, *, on_the_way: bool) -> bool:
        if self._slots[step.source] <= 0 or self._slots[step.target] <= 0 or self.reason(step):
            return False
        # The target reserves everything from now on, and the source frees it at the end of the round.
        self._count_room(step, -1.0)
        self._slots[[step.source, step.target]] -= 1
        self._running.append(step)
        self.timed.append(Timed(step, self._number, on_the_way))
        return True

    def _count_room(self, step: BalancingMove, sign: float) -> None:
        placement = self._placement
        tables = self._tables
        placement.free[step.target] += sign * (tables.memory_bytes[step.vm] + tables.shadow_bytes[step.target])
        placement.free_vcpus[step.target] += sign * tables.vcpus[step.vm]
        placement.free_places[step.target] += sign
        if tables.reserves is not None:
            placement.free_reserves[step.target] += sign * tables.reserves[step.vm]

    def end(self) -> None:
        """End the round: its VMs are on their new nodes."""
        for step in self._running:
            self._count_room(step, +1.0)
            self._placement.move(step)
        self._running = []
        self._slots = self._tables.slots.copy()
        self._number += 1

    def make_way(self, waiting: list[BalancingMove]) -> list[BalancingMove]:
        """Temporarily move the smallest possible VM to a third node, when no other move is possible."""
        for step in sorted(waiting, key=lambda move: (self._tables.memory_bytes[move.vm], move.vm)):
            third = self._stopover_node(step)
            if third is not None:
                way = BalancingMove(step.vm, step.source, third)
                if self._begin(way, on_the_way=True):
                    self._have_stopped_over.add(step.vm)
                    rest = [other for other in waiting if other is not step]
                    return [*rest, BalancingMove(step.vm, third, step.target)]
        return waiting

    def _stopover_node(self, step: BalancingMove) -> int | None:
        """Return the node with the most capacity from which the VM could move on later."""
        tables = self._tables
        placement = self._placement
        if step.vm in self._have_stopped_over:
            return None
        all_nodes = np.arange(tables.nodes)
        fits = placement.fits(np.full(len(all_nodes), step.vm), all_nodes)
        fits &= tables.rate[tables.network[step.vm], :, step.target] > 0.0
        fits[step.target] = False
        places = all_nodes[fits]
        return int(places[np.argmax(placement.free[places])]) if len(places) else None

    def reason(self, step: BalancingMove) -> str:
        """Return why a move can't begin. Empty: it can."""
        tables = self._tables
        placement = self._placement
        vm, source, target = step
        met = placement.meets(vm, target) or self._meets_arriving_vm(vm, target)
        is_reserved = tables.reserves is not None and not placement.can_reserve(tables.reserves[vm], target)
        reasons = (
            (tables.rate[tables.network[vm], source, target] <= 0.0, "no network connects the two nodes"),
            (
                tables.memory_bytes[vm] > placement.free[target],
                "the target node doesn't have enough memory at that time",
            ),
            (tables.vcpus[vm] > placement.free_vcpus[target], "the target node can't run more virtual processors"),
            (is_reserved, "other virtual machines have reserved the processors of the target node"),
            (placement.free_places[target] < 1.0, "the target node can't run more virtual machines"),
            (met, "the target node hosts a virtual machine with the same anti-affinity class"),
            (
                tables.slots[source] <= 0 or tables.slots[target] <= 0,
                "one of the two nodes doesn't allow live migrations",
            ),
        )
        return next((reason for applies, reason in reasons if applies), "")

    def _meets_arriving_vm(self, vm: int, target: int) -> bool:
        others = self._tables.apart.get(vm, ())
        return any(running.target == target and running.vm in others for running in self._running)


def ceilings(cluster: Cluster, place: ChangingOwners) -> Column | None:
    """Return the maximum share that a plan may fill, by resource and node. None if there is no automatic balancing."""
    limits = _balancer_limits(cluster, place)
    if limits is None:
        return None
    serves = place.of.serves
    # If the average exceeds a limit, no node can stay below it, so the best possible result is an even load.
    mean = place.share[:, serves].mean(axis=1, keepdims=True)
    limits = np.where(mean < limits[:, serves].mean(axis=1, keepdims=True), limits, mean + ABOVE_AVERAGE)
    # A node that is overloaded now would move a VM back before the plan has relieved it.
    limits[:, (place.share > limits).any(axis=0)] = -np.inf
    return limits


def undone(cluster: Cluster, after: ChangingOwners) -> Iterator[Statement]:
    """Return a warning if load balancing will move VMs again after the plan.

    That happens if one node is overloaded and another has capacity for one of its VMs.
    """
    tables = after.of
    limits = _balancer_limits(cluster, after)
    if limits is None:
        return
    room = limits - after.share
    is_full = np.asarray((room < 0.0).any(axis=0))
    takers = [row for row, node in enumerate(tables.node_ids) if cluster.nodes[node].takes_vms and not is_full[row]]

    def can_give(row: int) -> bool:
        use = tables.use[:, after.on[row]]
        return any((use * tables.scale[:, [to]] <= room[:, [to]]).all(axis=0).any() for to in takers)

    names = [cluster.nodes[tables.node_ids[row]].name for row in np.flatnonzero(is_full).tolist() if can_give(row)]
    if names:
        sentence = (
            f"Automatic load balancing will move VMs off {list_names(names)}, where the load stays above its limit. "
            "Turn it off to keep this placement."
        )
        yield Statement(Aspect.BALANCER, Rating.WARNING, "Load balancing will move VMs", sentence, sentence)


def _balancer_limits(cluster: Cluster, placement: ChangingOwners) -> Column | None:
    """Return the share above which VMs are moved away automatically, by resource and node."""
    tables = placement.of
    watch = cluster.load_watch
    balancer = cluster.auto_balancer
    if not tables.serves.any():
        return None
    limits = np.full(placement.share.shape, np.inf)
    if watch.mode is WatchMode.AUTOMATIC:
        limits[BalancedColumns.PROCESSOR_LOAD :] = np.array(watch.limits)[:, np.newaxis]
        return limits
    if watch.mode is not WatchMode.OFF or balancer.mode is not BalancerMode.ALWAYS:
        return None
    if not cluster.profile.features.auto_balancing:
        return None
    # The cluster compares assigned memory with what a node has for VMs, a plan with all of its memory.
    for_vms = tables.scale[BalancedColumns.MEMORY] / np.maximum(tables.scale[BalancedColumns.MEMORY_LOAD], 1e-30)
    for measure, unit in ((BalancedColumns.PROCESSOR_LOAD, 1.0), (BalancedColumns.MEMORY, for_vms)):
        limits[measure] = unit * LIMITS.get(balancer.level, (placement.share[measure] / unit).mean() + ABOVE_AVERAGE)
    return limits


class Relief(msgspec.Struct, frozen=True):
    """The migration with its forecast. Shares are of the overloaded resource."""

    step: BalancingMove
    seconds: float
    blackout_seconds: float
    source_after: float
    target_before: float
    target_after: float


class ReliefFinder:
    """Finds the best migration for each overloaded node in turn. Shared values are calculated once."""

    def __init__(self, cluster: Cluster, of: Population) -> None:
        self._cluster = cluster
        self._tables = of
        self._placement = ChangingOwners(of)

    @cached_property
    def _timing(self) -> Timing:
        return Timing(self._cluster, self._tables)

    @cached_property
    def _guard(self) -> NMinus1Capacity:
        return NMinus1Capacity(self._placement)

    def find(self, source: int, watched: int, limits: Column, margin: float, targets: Mask) -> Relief | None:
        """Return the result of `choose` with the forecast of its duration and blackout."""
        relief = self.choose(source, watched, limits, margin, targets)
        if relief is None:
            return None
        busy = self._placement.share[BalancedColumns.PROCESSOR_LOAD, [source]]
        took, blackout = self._timing.of_steps([relief.step], np.ones(1), busy)
        return replace(relief, seconds=float(took[0]), blackout_seconds=float(blackout[0]))

    def choose(self, source: int, watched: int, limits: Column, margin: float, targets: Mask) -> Relief | None:
        """Return the best migration for a node that is overloaded in resource number `watched`. Its times are NaN.

        None if no migration helps.

        It is the quickest migration that brings the node below its limit. If no single one does, it is the one that
        helps most. `limits`: by watched resource. `targets`: nodes that may be given VMs.
        """
        placement = self._placement
        tables = self._tables
        vms, nodes = _possible_moves(placement, source, targets)
        after = np.array(
            [
                placement.share[measure, nodes] + tables.use[measure, vms] * tables.scale[measure, nodes]
                for measure in MEASURES_WATCHED
            ]
        )
        measure = MEASURES_WATCHED[watched]
        relieved = tables.use[measure, vms] * tables.scale[measure, source]
        stays_below = (after <= (limits - margin)[:, np.newaxis]).all(axis=0) & (relieved >= _MIN_RELIEF)
        vms = vms[stays_below]
        nodes = nodes[stays_below]
        after = after[:, stays_below]
        relieved = relieved[stays_below]
        if not len(vms):
            return None
        source_after = placement.share[measure, source] - relieved
        helps = source_after <= limits[watched]
        seconds = self._timing.usual_seconds_of(vms) if helps.any() else 0.0
        worst = (after / limits[:, np.newaxis]).max(axis=0)
        keys = (nodes, vms, worst, np.where(helps, seconds, source_after), ~helps)
        # The last key counts most: moves that suffice, then the quickest or most helpful, then the emptiest target.
        for candidate in np.lexsort(keys).tolist():
            step = BalancingMove(int(vms[candidate]), source, int(nodes[candidate]))
            if self._guard.keeps(step):
                return Relief(
                    step,
                    np.nan,
                    np.nan,
                    float(source_after[candidate]),
                    float(placement.share[measure, nodes[candidate]]),
                    float(after[watched, candidate]),
                )
        return None

    def begun(self, step: BalancingMove) -> None:
        """Count a VM on its new node from now on, for the remaining searches."""
        self._placement.move(step)


def _possible_moves(placement: ChangingOwners, source: int, targets: Mask) -> tuple[Rows, Rows]:
    """Return all possible (VM, target node) pairs for the VMs of this node."""
    source_vms = np.array(placement.on[source], dtype=np.int64)
    target_rows = np.flatnonzero(targets)
    vms = np.repeat(source_vms, len(target_rows))
    nodes = np.tile(target_rows, len(source_vms))
    fits = placement.fits(vms, nodes)
    return vms[fits], nodes[fits]
