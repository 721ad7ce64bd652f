"""The balancing score, as Ganeti's `hbal` calculates it: the more unequal the loads of the nodes, the higher.

From hbal(1), "Cluster scoring", and the weights that `hbal -v -v -v` prints (Ganeti 3.0): free memory, free disk and
the ratio of virtual to physical processors count 0.5 as they are and 0.5 as forthcoming, which is the same here; loads
count 1 each; a node that fails N+1 counts 1; a VM on a node that is to be emptied counts 4 and, since that is its
primary node, 16 more. On shared storage (template `ext`) free disk is the same for every node and drops out, and no
memory is reserved for secondaries.
"""

from __future__ import annotations

import enum

import numpy as np

from hvgui.cluster.metrics import Column

OFFLINE_WEIGHT = 4.0 + 16.0
"""Weight of each VM on a node that is to be emptied."""
N1_WEIGHT = 1.0
"""Weight of each node whose VMs the other nodes can't host."""


class BalancedColumns(enum.IntEnum):
    """The values that are to be balanced."""

    MEMORY = 0
    """Assigned, as a share of the node's memory (free memory deviates as used memory does)."""
    VCPUS = 1
    """Virtual processors per logical processor."""
    PROCESSOR_LOAD = 2
    MEMORY_LOAD = 3
    DISK_LOAD = 4
    NETWORK_LOAD = 5


MEASURES = len(BalancedColumns)
WEIGHTS: Column = np.ones(MEASURES)


def deviations(shares: Column) -> Column:
    """Return the standard deviation of each row. A row is a resource, a column a node."""
    if shares.shape[1] == 0:
        return np.zeros(len(shares))
    apart = shares - shares.mean(axis=1)[:, np.newaxis]
    spread: Column = np.sqrt((apart * apart).mean(axis=1))
    return spread


def spread_score(shares: Column) -> float:
    """Return the part of the score that comes from the deviations."""
    return float((WEIGHTS * deviations(shares)).sum())
