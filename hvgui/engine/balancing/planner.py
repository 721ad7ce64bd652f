"""Makes load balancing plans for a whole cluster, with forecasts."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import numpy as np
from msgspec.structs import replace

from hvgui.cluster.assessment import Aspect, Assessment, Rating, Statement
from hvgui.cluster.balance_plan import BalancePlan, LeftOut, NodeBalance, PlannedMove, Policy
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.metrics import Column
from hvgui.cluster.transports import migration_timings
from hvgui.engine.balancing.ceilings import ceilings, undone
from hvgui.engine.balancing.cheaper import cheaper
from hvgui.engine.balancing.coverage import Coverage
from hvgui.engine.balancing.descent import Descent, Guard
from hvgui.engine.balancing.emptying import LEAST_NODES, drain, pack, why_it_stays
from hvgui.engine.balancing.loads import Loads
from hvgui.engine.balancing.placement import BalancingMove, ChangingOwners
from hvgui.engine.balancing.population import Mask, Population, population
from hvgui.engine.balancing.rounds import Order, in_rounds
from hvgui.engine.balancing.score import N1_WEIGHT, BalancedColumns
from hvgui.engine.physics.migration_time import GuestMemoryColumns, guests_of, predicted
from hvgui.requests.assessing import assess, with_statements
from hvgui.requests.spare_capacity import SpareCapacity
from hvgui.requests.storage_names import vm_names

Tell = Callable[[float], None]
"""Called often with the progress of a plan (0..1, and 0 while unknown). It may raise an exception to cancel."""
_DESCENDED, _ARRANGED = 0.7, 0.9
"""Shares of a large plan's time: the descent alone, and together with the exchanges for cheaper moves."""
_PLANNED_FOR = (Aspect.N_MINUS_1, Aspect.MEMORY, Aspect.PROCESSORS, Aspect.RULES, Aspect.POOL)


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
    least_nodes: int = LEAST_NODES
    """Minimum nodes that PACK leaves in service."""
    stay: frozenset[VmId] = frozenset()
    """VMs that must not move."""


def _not_told(_: float) -> None:
    """Ignore the progress."""


def plan(cluster: Cluster, loads: Loads, wish: Wish | None = None, tell: Tell = _not_told) -> BalancePlan:
    """Return the plan for a cluster with these loads. The cluster isn't changed."""
    wish = wish or Wish()
    tell(0.0)
    of = population(cluster, loads, wish.emptied, wish.stay)
    of = replace(of, ceiling=ceilings(cluster, ChangingOwners(of)))
    timing = Timing(cluster, of)
    place, emptied = arranged(of, wish, timing.usual_seconds, tell)
    steps = [
        BalancingMove(vm, int(of.owner[vm]), int(place.owner[vm]))
        for vm in np.flatnonzero(place.owner != of.owner).tolist()
    ]
    tell(_ARRANGED)
    order = in_rounds(of, steps, timing.usual_seconds)
    made = _written(cluster, of, wish, order, timing, emptied)
    made = _with_present_cover(made, population(cluster, loads, absent=wish.stay)) if wish.emptied else made
    return _as_assessed(cluster, _with_those_left(cluster, made, wish, place))


def _with_those_left(cluster: Cluster, made: BalancePlan, wish: Wish, place: ChangingOwners) -> BalancePlan:
    """Return the plan with a reason for each VM that stays on a node that was to be emptied, and a warning."""
    left_out, warnings = list(made.left_out), []
    ends, explained = {move.vm: move.target for move in made.moves}, {one.vm for one in left_out}
    for node in sorted(wish.emptied.intersection(place.of.node_ids)):
        stay = [cluster.vms[vm] for vm in sorted(cluster.vms_on(node)) if ends.get(vm, node) == node]
        for vm in (one for one in stay if one.id not in explained):
            why = "it was selected to stay" if vm.id in wish.stay else why_it_stays(cluster, place, vm)
            left_out.append(LeftOut(vm.id, node, node, why))
        running = [vm.id for vm in stay if vm.state.holds_memory]
        if running:
            name = cluster.nodes[node].name
            title = f"{name} won't be empty"
            text = f"{title}: {vm_names(cluster, running)} will still run there."
            warnings.append(Statement(Aspect.NODE_STATE, Rating.WARNING, title, text, text, name, node=node))
    return replace(made, left_out=tuple(left_out), assessment=with_statements(made.assessment, warnings))


def _as_assessed(cluster: Cluster, made: BalancePlan) -> BalancePlan:
    """Clear the plan's N-1 capacity where the assessment, which also considers quorum and priorities, denies it."""
    before, after = SpareCapacity(cluster), SpareCapacity(_moved(cluster, made.moves))
    rows = (
        replace(
            row,
            covered_before=row.covered_before and before.without((row.node,)).answer != "no",
            covered_after=row.covered_after and after.without((row.node,)).answer != "no",
        )
        for row in made.nodes
    )
    return replace(made, nodes=tuple(rows))


def _moved(cluster: Cluster, moves: tuple[PlannedMove, ...]) -> Cluster:
    moved = cluster.fork()
    for move in moves:
        moved.put(replace(moved.vms[move.vm], owner=move.target))
    return moved


def _with_present_cover(made: BalancePlan, now: Population) -> BalancePlan:
    """Return the N-1 capacity as it is before the plan, when nodes that are to be emptied still count."""
    covered = Coverage(ChangingOwners(now)).covered()
    rows = [replace(row, covered_before=bool(one)) for row, one in zip(made.nodes, covered, strict=True)]
    return replace(made, nodes=tuple(rows))


def arranged(of: Population, wish: Wish, seconds: Column, tell: Tell = _not_told) -> tuple[ChangingOwners, list[int]]:
    """Return the best placement, and the nodes that are empty in it. `seconds`: how long each VM's migration takes."""

    def descended(fraction: float) -> None:
        tell(_DESCENDED * fraction)

    place = ChangingOwners(of)
    if len(of.vm_ids) == 0:
        return place, []
    drain(place)
    if wish.policy is Policy.PACK:
        return place, pack(place, wish.least_nodes, tell)[1]
    guard = Coverage(place).keeps if wish.keep_covered else None
    cost = wish.score_per_second * seconds if wish.score_per_second > 0.0 else None
    if wish.most_moves is None:
        _separate(place, guard)
    Descent(place, cost, guard, wish.most_moves, descended).run()
    tell(_DESCENDED)
    cheaper(place, seconds, guard)
    return place, []


def _separate(place: ChangingOwners, guard: Guard | None) -> None:
    """Separate VMs that share a node in violation of their class or rule: smallest first, each to the emptiest node."""
    of, nodes = place.of, np.arange(place.of.nodes)
    for vm in sorted(of.apart, key=lambda row: (of.memory_bytes[row], row)):
        source = int(place.owner[vm])
        if not place.meets(vm, source):
            continue
        fits = place.fits(np.full(of.nodes, vm), nodes)
        if of.ceiling is not None:
            fits &= (place.share + of.use[:, [vm]] * of.scale <= of.ceiling).all(axis=0)
        targets = sorted(nodes[fits].tolist(), key=lambda node: place.share[BalancedColumns.MEMORY, node])
        steps = (BalancingMove(vm, source, target) for target in targets)
        step = next((one for one in steps if guard is None or guard(one)), None)
        if step is not None:
            place.move(step)


class Timing:
    """The durations of live migrations."""

    def __init__(self, cluster: Cluster, of: Population) -> None:
        self._profile, self._timings, self._of = cluster.profile, migration_timings(cluster), of
        vms = [cluster.vms[vm] for vm in of.vm_ids]
        self._guests = guests_of([vm.memory for vm in vms], [vm.memory_bytes for vm in vms], migration_timings(cluster))
        best = of.rate.max(axis=2) if of.rate.size else np.zeros((1, of.nodes))
        line = best[of.network, of.owner] if vms else np.zeros(0)
        timings = migration_timings(cluster)
        self.usual_seconds: Column = predicted(
            self._guests, cluster.profile.pass_rule, timings, line, of.handover_seconds
        ).seconds
        """By VM: the duration of a single migration on the fastest network from its node."""

    def of_steps(self, steps: list[BalancingMove], sharing: Column) -> tuple[Column, Column]:
        """Return the durations and blackouts of moves. `sharing`: how many migrations share the links of each one."""
        of = self._of
        rows = np.array([step.vm for step in steps], dtype=np.int64)
        rates = np.array([of.rate[of.network[step.vm], step.source, step.target] for step in steps], dtype=np.float64)
        whole = self._guests
        guests = GuestMemoryColumns(whole.first_bytes[rows], whole.size[rows], whole.rate[rows], whole.cyclic[rows])
        timings = self._timings
        found = predicted(guests, self._profile.pass_rule, timings, rates / sharing, of.handover_seconds[rows])
        return found.seconds, found.blackout_seconds


def _written(
    cluster: Cluster, of: Population, wish: Wish, order: Order, timing: Timing, emptied: list[int]
) -> BalancePlan:
    """Return the ordered moves as a plan with forecasts."""
    steps = [timed.step for timed in order.timed]
    seconds, blackouts = timing.of_steps(steps, _sharing(of, order))
    moves = tuple(
        PlannedMove(
            vm=of.vm_ids[timed.step.vm],
            source=of.node_ids[timed.step.source],
            target=of.node_ids[timed.step.target],
            round=timed.round,
            seconds=float(seconds[row]),
            blackout_seconds=float(blackouts[row]),
            memory_bytes=int(of.memory_bytes[timed.step.vm]),
            on_the_way=timed.on_the_way,
        )
        for row, timed in enumerate(order.timed)
    )
    longest: dict[int, float] = {}
    for move in moves:
        longest[move.round] = max(longest.get(move.round, 0.0), move.seconds)
    before, after = ChangingOwners(of), ChangingOwners(of)
    for step in steps:
        after.move(step)
    covers = (Coverage(before).covered(), Coverage(after).covered())
    return BalancePlan(
        policy=wish.policy,
        moves=moves,
        left_out=tuple(
            LeftOut(of.vm_ids[step.vm], of.node_ids[step.source], of.node_ids[step.target], reason)
            for step, reason in order.left_out
        ),
        score_before=_score(before, covers[0]),
        score_after=_score(after, covers[1]),
        nodes=_balances(cluster, before, after, covers),
        seconds=float(sum(longest.values())),
        emptied=tuple(of.node_ids[node] for node in emptied if not after.on[node]),
        assessment=_assessed(cluster, moves, after),
    )


def _assessed(cluster: Cluster, moves: tuple[PlannedMove, ...], after: ChangingOwners) -> Assessment:
    """Return the remaining placement problems after the plan."""
    moved = _moved(cluster, moves)
    found = assess(
        moved, dict(zip(after.of.node_ids, after.share[BalancedColumns.PROCESSOR_LOAD].tolist(), strict=True))
    )
    told = [one if moves else replace(one, forecast=one.sentence) for one in found.about(*_PLANNED_FOR)]
    return with_statements(replace(found, statements=tuple(told)), undone(cluster, after))


def _sharing(of: Population, order: Order) -> Column:
    """Return how many migrations of the same round share the links of each one."""
    leave, come = np.zeros((2, 1 + max((timed.round for timed in order.timed), default=0), of.nodes))
    for timed in order.timed:
        leave[timed.round, timed.step.source] += 1
        come[timed.round, timed.step.target] += 1
    shared = [max(leave[one.round, one.step.source], come[one.round, one.step.target]) for one in order.timed]
    return np.array(shared, dtype=np.float64)


def _score(place: ChangingOwners, covered: Mask) -> float:
    return place.score() + N1_WEIGHT * float((~covered & place.of.serves).sum())


def _balances(
    cluster: Cluster, before: ChangingOwners, after: ChangingOwners, covers: tuple[Mask, Mask]
) -> tuple[NodeBalance, ...]:
    rows = []
    for row, node in enumerate(before.of.node_ids):
        stay = len(cluster.vms_on(node)) - len(before.on[row])
        rows.append(
            NodeBalance(
                node=node,
                vms_before=stay + len(before.on[row]),
                vms_after=stay + len(after.on[row]),
                memory_before=float(before.share[BalancedColumns.MEMORY, row]),
                memory_after=float(after.share[BalancedColumns.MEMORY, row]),
                processor_before=float(before.share[BalancedColumns.PROCESSOR_LOAD, row]),
                processor_after=float(after.share[BalancedColumns.PROCESSOR_LOAD, row]),
                covered_before=bool(covers[0][row]),
                covered_after=bool(covers[1][row]),
            )
        )
    return tuple(rows)
