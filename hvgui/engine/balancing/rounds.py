"""Orders the moves of a plan into rounds. The moves of a round run at the same time, and each one is possible when its
round begins.

While a move runs, its VM counts on both nodes: the target reserves memory for it from the beginning, and the source
keeps it to the end. If VMs wait for each other's memory, one of them moves to a third node first. If that isn't
possible either, moves are left out.
"""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from hvgui.cluster.metrics import Column
from hvgui.engine.balancing.placement import BalancingMove, ChangingOwners
from hvgui.engine.balancing.population import Population


class Timed(NamedTuple):
    """A move with its round, from 1."""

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

    def __init__(self, of: Population) -> None:
        self.timed: list[Timed] = []
        self._of = of
        self._place = ChangingOwners(of)
        self._number = 1
        self._running: list[BalancingMove] = []
        self._slots = of.slots.copy()
        self._sent: set[int] = set()
        """VMs that have already moved to a third node, which each may do only once."""

    def is_empty(self) -> bool:
        """Return whether the present round has no moves."""
        return not self._running

    def fill(self, waiting: list[BalancingMove]) -> list[BalancingMove]:
        """Start all moves that are possible in this round, and return the others."""
        return [step for step in waiting if not self._begin(step, on_the_way=False)]

    def _begin(self, step: BalancingMove, *, on_the_way: bool) -> bool:
        if self._slots[step.source] <= 0 or self._slots[step.target] <= 0 or self.reason(step):
            return False
        # The target reserves everything from now on, and the source frees it at the end of the round.
        self._take(step, -1.0)
        self._slots[[step.source, step.target]] -= 1
        self._running.append(step)
        self.timed.append(Timed(step, self._number, on_the_way))
        return True

    def _take(self, step: BalancingMove, sign: float) -> None:
        place, of = self._place, self._of
        place.free[step.target] += sign * (of.memory_bytes[step.vm] + of.shadow_bytes[step.target])
        place.free_vcpus[step.target] += sign * of.vcpus[step.vm]
        place.free_places[step.target] += sign

    def end(self) -> None:
        """End the round: its VMs are on their new nodes."""
        for step in self._running:
            self._take(step, +1.0)
            self._place.move(step)
        self._running, self._slots = [], self._of.slots.copy()
        self._number += 1

    def make_way(self, waiting: list[BalancingMove]) -> list[BalancingMove]:
        """Move the smallest possible VM to a third node for a while, because no other move is possible."""
        for step in sorted(waiting, key=lambda one: (self._of.memory_bytes[one.vm], one.vm)):
            third = self._third(step)
            if third is not None:
                way = BalancingMove(step.vm, step.source, third)
                if self._begin(way, on_the_way=True):
                    self._sent.add(step.vm)
                    rest = [one for one in waiting if one is not step]
                    return [*rest, BalancingMove(step.vm, third, step.target)]
        return waiting

    def _third(self, step: BalancingMove) -> int | None:
        """Return the node with the most capacity from which the VM could move on later."""
        of, place = self._of, self._place
        if step.vm in self._sent:
            return None
        every = np.arange(of.nodes)
        fits = place.fits(np.full(len(every), step.vm), every)
        fits &= of.rate[of.network[step.vm], :, step.target] > 0.0
        fits[step.target] = False
        places = every[fits]
        return int(places[np.argmax(place.free[places])]) if len(places) else None

    def reason(self, step: BalancingMove) -> str:
        """Return why a move can't begin. Empty: it can."""
        of, place, (vm, source, target) = self._of, self._place, step
        met = place.meets(vm, target) or self._meets_coming(vm, target)
        reasons = (
            (of.rate[of.network[vm], source, target] <= 0.0, "no network connects the two nodes"),
            (of.memory_bytes[vm] > place.free[target], "the target node doesn't have enough memory at that time"),
            (of.vcpus[vm] > place.free_vcpus[target], "the target node can't run more virtual processors"),
            (place.free_places[target] < 1.0, "the target node can't run more virtual machines"),
            (met, "the target node hosts a virtual machine with the same anti-affinity class"),
            (of.slots[source] <= 0 or of.slots[target] <= 0, "one of the two nodes doesn't allow live migrations"),
        )
        return next((reason for applies, reason in reasons if applies), "")

    def _meets_coming(self, vm: int, target: int) -> bool:
        others = self._of.apart.get(vm, ())
        return any(one.target == target and one.vm in others for one in self._running)
