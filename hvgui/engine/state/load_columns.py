"""The measurements of load balancing: the last samples of each node, and the moving average of each VM."""

from copy import copy

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.balancing import WINDOW_SAMPLES
from hvgui.cluster.results import metrics

RESOURCES = 4
"""Processors, memory, disk, network: the order of `WatchedResource`."""


class LoadColumns:
    """The measurements as tables. They are replaced and never changed, so that copies can share them."""

    __slots__ = ("filled", "held", "last_tip", "samples", "vm_means")

    def __init__(self, nodes: int = 0, vms: int = 0) -> None:
        self.samples: metrics.Column = np.zeros((WINDOW_SAMPLES, RESOURCES, nodes))
        """By sample (oldest first), resource and node."""
        self.filled: NDArray[np.int64] = np.zeros(nodes, dtype=np.int64)
        """By node: samples that count; fewer than `WINDOW_SAMPLES` after something has changed there."""
        self.held: NDArray[np.int64] = np.zeros((RESOURCES, nodes), dtype=np.int64)
        """By resource and node: the number of samples since the mean exceeded its limit."""
        self.vm_means: metrics.Column = np.zeros((RESOURCES, vms))
        """By resource and VM, in its own unit: the moving average of its demand, in which older seconds count less."""
        self.last_tip = 0

    def fork(self) -> LoadColumns:
        """Return an independent copy."""
        return copy(self)

    def emptied(self) -> LoadColumns:
        """Return empty measurements that continue the numbers of recommendations."""
        fresh = LoadColumns()
        fresh.last_tip = self.last_tip
        return fresh

    def add_samples(self, shares: metrics.Column, wants: metrics.Column) -> None:
        """Add several samples of the nodes' loads (`shares`) and the VMs' demands (`wants`), by their first axis."""
        self._grow(shares.shape[2], wants.shape[2])
        self.samples = np.concatenate([self.samples[len(shares) :], shares[-WINDOW_SAMPLES:]])
        self.filled = np.minimum(self.filled + len(shares), WINDOW_SAMPLES)
        means = self.vm_means
        wants_any = wants.any(axis=(0, 1))
        awaits_first = True
        for want in wants:
            if awaits_first:
                # The first sample of a VM counts as its mean.
                known = means.any(axis=0)
                part = np.where(known, 1.0 / WINDOW_SAMPLES, 1.0)
                awaits_first = bool((wants_any & ~known).any())
            means = means + part * (want - means)
        self.vm_means = means

    def means(self) -> metrics.Column:
        """Return the average loads by resource and node."""
        means: metrics.Column = self.samples.sum(axis=0) / WINDOW_SAMPLES
        return means

    def start_anew(self, nodes: list[int]) -> None:
        """Discard the samples of nodes that have changed."""
        self.filled = self.filled.copy()
        self.held = self.held.copy()
        self.filled[nodes] = 0
        self.held[:, nodes] = 0

    def narrow(self, nodes: int) -> None:
        """Discard the data of removed servers."""
        # Keep the arrays contiguous, as they are when restored, because sums over views may run in another order.
        self.samples = np.ascontiguousarray(self.samples[:, :, :nodes])
        self.filled = self.filled[:nodes].copy()
        self.held = np.ascontiguousarray(self.held[:, :nodes])

    def _grow(self, nodes: int, vms: int) -> None:
        more = nodes - len(self.filled)
        if more > 0:
            self.samples = np.pad(self.samples, ((0, 0), (0, 0), (0, more)))
            self.filled = np.pad(self.filled, (0, more))
            self.held = np.pad(self.held, ((0, 0), (0, more)))
        more = vms - self.vm_means.shape[1]
        if more > 0:
            self.vm_means = np.pad(self.vm_means, ((0, 0), (0, more)))
