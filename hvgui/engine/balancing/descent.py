"""Finds the best moves one by one: each lowers the score more than any other, as hbal(1) does.

Large clusters are balanced in groups. Nodes are sorted by load and dealt out like cards, so that each group has both
busy and idle nodes. Every group is balanced separately, and then the nodes are dealt again.
"""

from __future__ import annotations

from collections.abc import Callable

import numpy as np

from hvgui.cluster.metrics import Column
from hvgui.engine.balancing.placement import BalancingMove, ChangingOwners
from hvgui.engine.balancing.population import Rows
from hvgui.engine.balancing.table import PossibleMoves

MIN_SCORE = 1e-9
MIN_GAIN, MIN_GAIN_BELOW = 0.01, 0.1
"""hbal's defaults: below a score of 0.1 a move has to gain 0.01."""
NOTHING = 1e-12
"""Smaller gains are rounding errors."""
MOST_PLACES = 1_000_000
"""All moves are evaluated at once if VMs times nodes is at most this."""
GROUP_NODES = 40
DEALS = 6
"""Maximum number of times that the nodes of a large cluster are regrouped."""

Guard = Callable[[BalancingMove], bool]
"""Decides whether a move is allowed, in addition to the capacity check."""


class Descent:
    """Improves a placement move by move."""

    def __init__(
        self,
        placement: ChangingOwners,
        cost: Column | None = None,
        guard: Guard | None = None,
        most_moves: int | None = None,
        tell: Callable[[float], None] = lambda _: None,
    ) -> None:
        """`tell` is called before every move with the progress (0..1). It may raise an exception to stop."""
        self.placement = placement
        self.steps: list[BalancingMove] = []
        self._cost = cost
        """By VM: how much the score must fall to justify moving it. None: moves are free."""
        self._guard = guard
        self._most = most_moves
        self._tell = tell
        self._come = 0.0
        self._serving = np.flatnonzero(placement.of.serves)

    def run(self) -> list[BalancingMove]:
        """Return all moves, until none improves the score."""
        if len(self._serving) == 0 or len(self.placement.owner) == 0:
            return self.steps
        if len(self._serving) * len(self.placement.owner) <= MOST_PLACES:
            self._go_down(self._serving)
        else:
            self._deal()
        return self.steps

    def _go_down(self, nodes: Rows) -> None:
        """Make the best moves among these nodes, until none improves the score."""
        table = PossibleMoves(self.placement, nodes, self._cost)
        score = table.score()
        while score >= MIN_SCORE and (self._most is None or len(self.steps) < self._most):
            self._tell(self._come)
            found = table.best(score - NOTHING)
            if found is None or (score < MIN_GAIN_BELOW and score - found[0] < MIN_GAIN):
                return
            step = found[1]
            if self._guard is not None and not self._guard(step):
                table.close(step)
                continue
            self.placement.move(step)
            self.steps.append(step)
            table.moved(step)
            score = table.score()

    def _deal(self) -> None:
        """Improve one group of nodes after the other, until new groups hardly help."""
        groups = -(-len(self._serving) // GROUP_NODES)
        for deal in range(DEALS):
            before = self.placement.score()
            carried = self.placement.share[:, self._serving].sum(axis=0)
            order = self._serving[np.lexsort((self._serving, carried))]
            for group in range(groups):
                self._come = (deal + group / groups) / DEALS
                self._go_down(np.sort(order[group::groups]))
            if before - self.placement.score() < MIN_GAIN:
                return
