"""The loads of all nodes as load balancing sees them at one moment."""

from __future__ import annotations

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.load_watch import LoadWatch, WatchedResource
from hvgui.cluster.metrics import Column

RESOURCE_ROW = {resource: row for row, resource in enumerate(WatchedResource)}
"""The row of each resource in the columns below."""


class WatchFigures(msgspec.Struct, frozen=True, eq=False):
    """The load of each resource and node, as a share of its capacity. It's above 1 if guests need more than the node
    has."""

    time_ns: int
    now: Column
    """(resources, nodes): the current demand."""
    samples: Column
    """(samples, resources, nodes): the window, oldest first; without nodes while the watch is off. Read-only."""
    filled: NDArray[np.int64]
    """By node: how many of the newest samples count; fewer than all of them after something has changed there."""

    def counted(self, node: int) -> int:
        """Return how many samples of a node are used."""
        return int(self.filled[node]) if node < len(self.filled) else 0

    def window(self, resource: WatchedResource, node: int) -> tuple[float, ...]:
        """Return the samples of a node that are used, oldest first."""
        counted = self.counted(node)
        if not counted:
            return ()
        return tuple(self.samples[len(self.samples) - counted :, RESOURCE_ROW[resource], node].tolist())

    def share(self, resource: WatchedResource, node: int) -> float:
        """Return the average of the samples, or the present load if there are none."""
        window = self.window(resource, node)
        if window:
            return sum(window) / len(window)
        return float(self.now[RESOURCE_ROW[resource], node]) if node < self.now.shape[1] else 0.0

    def shares(self, node: int) -> tuple[float, ...]:
        """Return the average of each resource, in the order of `WatchedResource`."""
        return tuple(self.share(resource, node) for resource in WatchedResource)

    def pressure(self, watch: LoadWatch, node: int) -> float:
        """Return how close the node is to the limit of any resource. Above 1, it's overloaded."""
        return max(self.share(resource, node) / watch.limit(resource) for resource in WatchedResource)
