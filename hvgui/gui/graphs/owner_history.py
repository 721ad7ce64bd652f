"""Remembers which node owned each VM at each time."""

from __future__ import annotations

from collections import deque
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.ids import NodeId
from hvgui.gui.graphs.metric_history import LONGEST_SECONDS
from hvgui.gui.graphs.rings import Series

_NONE = -1


class _OwnerChanges(NamedTuple):
    """The VMs whose owner changed at one moment, and the nodes that they left."""

    seconds: float
    vms: NDArray[np.int64]
    left: NDArray[np.int64]


class OwnerHistory:
    """Stores the current owners and the moves that led to them, because owners rarely change and can't be averaged."""

    def __init__(self) -> None:
        self._owners = np.zeros(0, dtype=np.int64)
        self._moves: deque[_OwnerChanges] = deque()

    def take(self, time_seconds: float, owner_nodes: Series) -> None:
        """Add a sample's owners."""
        owners = np.full(max(len(owner_nodes), len(self._owners)), _NONE, dtype=np.int64)
        before = owners.copy()
        owners[: len(owner_nodes)], before[: len(self._owners)] = owner_nodes, self._owners
        moved = np.flatnonzero(owners != before)
        # The first owners also count for the averages whose step began just before the first sample.
        if len(moved) and len(self._owners):
            self._moves.append(_OwnerChanges(time_seconds, moved, before[moved]))
        self._owners = owners
        while self._moves and self._moves[0].seconds < time_seconds - LONGEST_SECONDS:
            self._moves.popleft()

    def forget_after(self, time_seconds: float) -> None:
        """Revert the moves after a moment, because the lab was rewound."""
        while self._moves and self._moves[-1].seconds > time_seconds:
            last = self._moves.pop()
            self._owners[last.vms] = last.left

    def on_node(self, node: NodeId, times: Series) -> tuple[NDArray[np.int64], NDArray[np.bool_]]:
        """Return the VMs that a node owned at any of the ascending times, and an ownership mask: (times, VMs)."""
        first = times[0] if len(times) else np.inf
        moves = [one for one in self._moves if one.seconds > first]
        ever = self._owners == node
        for one in moves:
            ever[one.vms[one.left == node]] = True
        vms = np.flatnonzero(ever)
        owned = np.empty((len(times), len(vms)), dtype=np.bool_)
        owners, end = self._owners.copy(), len(times)
        for one in reversed(moves):
            start = int(np.searchsorted(times, one.seconds))
            owned[start:end], end = owners[vms] == node, start
            owners[one.vms] = one.left
        owned[:end] = owners[vms] == node
        return vms, owned
