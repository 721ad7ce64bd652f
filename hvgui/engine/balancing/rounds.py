"""Orders the moves of a load balancing plan into rounds of simultaneous live migrations.

While a move runs, its VM counts on both nodes: the target reserves memory for it from the beginning, and the source
keeps it to the end. If VMs wait for each other's memory, one of them moves to a third node first. If that isn't
possible either, moves are left out.
"""

from typing import NamedTuple

import numpy as np

from hvgui.cluster.results.metrics import Column
from hvgui.engine.balancing.population import Population
from hvgui.engine.balancing.search import BalancingMove, ChangingOwners


class Timed(NamedTuple):
    """A move with its round, counted from 1. `on_the_way`: it goes to a stopover node, from which the VM moves on."""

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
        """Take what a VM needs from the room of its target (`sign` -1), or give it back (+1)."""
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
        breaks_anti_affinity = placement.meets(vm, target) or self._meets_arriving_vm(vm, target)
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
            (breaks_anti_affinity, "the target node hosts a virtual machine with the same anti-affinity class"),
            (
                tables.slots[source] <= 0 or tables.slots[target] <= 0,
                "one of the two nodes doesn't allow live migrations",
            ),
        )
        return next((reason for applies, reason in reasons if applies), "")

    def _meets_arriving_vm(self, vm: int, target: int) -> bool:
        others = self._tables.apart.get(vm, ())
        return any(running.target == target and running.vm in others for running in self._running)
