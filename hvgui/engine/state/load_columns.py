"""The measurements of load balancing: samples of the nodes' loads, and average loads of the VMs."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.load_watch import WINDOW_SAMPLES
from hvgui.cluster.metrics import Column

RESOURCES = 4
"""Processors, memory, disk, network: the order of `WatchedResource`."""


class SamplesAhead(NamedTuple):
    """Future samples, calculated at once. They are valid while their basis stays the same, and are never saved."""

    basis: tuple[int | bytes, ...]
    """Everything that they were calculated from."""
    ticks: range
    """Their seconds."""
    sums: Column
    """By sample, resource and node: the demand of its VMs."""
    wants: Column
    """By sample, resource and VM."""


class LoadColumns:
    """The measurements as tables. They are replaced and never changed, so that copies can share them."""

    __slots__ = ("ahead", "filled", "held", "last_tip", "samples", "scale", "vm_means")

    def __init__(self, nodes: int = 0, vms: int = 0) -> None:
        self.samples: Column = np.zeros((WINDOW_SAMPLES, RESOURCES, nodes))
        """By sample (oldest first), resource and node."""
        self.filled: NDArray[np.int64] = np.zeros(nodes, dtype=np.int64)
        """By node: samples that count; fewer than `WINDOW_SAMPLES` after something has changed there."""
        self.held: NDArray[np.int64] = np.zeros((RESOURCES, nodes), dtype=np.int64)
        """By resource and node: the number of samples since the mean exceeded its limit."""
        self.vm_means: Column = np.zeros((RESOURCES, vms))
        """By resource and VM, in its own unit: the moving average of its demand, in which older seconds count less."""
        self.last_tip = 0
        self.scale: tuple[tuple[object, ...], Column] = ((), np.zeros((RESOURCES, 0)))
        """By resource and node: one unit as a share of the node, preceded by the records it was calculated from."""
        self.ahead: SamplesAhead | None = None

    def fork(self) -> LoadColumns:
        """Return an independent copy."""
        copy = LoadColumns.__new__(LoadColumns)
        copy.samples, copy.filled, copy.held = self.samples, self.filled, self.held
        copy.vm_means, copy.last_tip, copy.scale = self.vm_means, self.last_tip, self.scale
        copy.ahead = self.ahead
        return copy

    def emptied(self) -> LoadColumns:
        """Return empty measurements that continue the numbers of recommendations."""
        fresh = LoadColumns()
        fresh.last_tip = self.last_tip
        return fresh

    def take(self, shares: Column, wants: Column) -> None:
        """Add a sample of all nodes and VMs."""
        self._grow(shares.shape[1], wants.shape[1])
        self.samples = np.concatenate([self.samples[1:], shares[np.newaxis]])
        # The first sample of a VM counts as its mean.
        part = np.where(self.vm_means.any(axis=0), 1.0 / WINDOW_SAMPLES, 1.0)
        self.vm_means = self.vm_means + part * (wants - self.vm_means)
        self.filled = np.minimum(self.filled + 1, WINDOW_SAMPLES)

    def means(self) -> Column:
        """Return the average loads by resource and node."""
        means: Column = self.samples.sum(axis=0) / WINDOW_SAMPLES
        return means

    def start_anew(self, nodes: list[int]) -> None:
        """Discard the samples of nodes on which something has changed."""
        self.filled, self.held = self.filled.copy(), self.held.copy()
        self.filled[nodes] = 0
        self.held[:, nodes] = 0

    def narrow(self, nodes: int) -> None:
        """Discard the data of removed servers."""
        # Keep the arrays contiguous, as they are when restored, because sums over views may run in another order.
        self.samples = np.ascontiguousarray(self.samples[:, :, :nodes])
        self.filled, self.held = self.filled[:nodes].copy(), np.ascontiguousarray(self.held[:, :nodes])

    def _grow(self, nodes: int, vms: int) -> None:
        more = nodes - len(self.filled)
        if more > 0:
            self.samples = np.pad(self.samples, ((0, 0), (0, 0), (0, more)))
            self.filled = np.pad(self.filled, (0, more))
            self.held = np.pad(self.held, ((0, 0), (0, more)))
        more = vms - self.vm_means.shape[1]
        if more > 0:
            self.vm_means = np.pad(self.vm_means, ((0, 0), (0, more)))
