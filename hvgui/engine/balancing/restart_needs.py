"""The resources that each VM needs to restart after a node failure, as tables for the quick test of `spare_guard`."""

from functools import cached_property
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.ids import NodeId, VmId
lazy from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity


class RestartTables(NamedTuple):
    """What VMs need to restart, and which nodes accept them. VMs and nodes are rows of a `Population`."""

    sizes: Column
    """By movable VM: the memory, virtual processors and places that it needs to restart."""
    kind: NDArray[np.int64]
    """By movable VM: its row in `accepted`."""
    accepted: NDArray[np.bool_]
    """By kind and node: whether the node is certain to accept such a VM if it has room."""
    fixed: dict[int, list[Column]]
    """By node: the sizes of the VMs that can't be migrated, but fail over."""
    fixed_kinds: dict[int, set[int]]

    @classmethod
    def of_tables(
        cls, memory_bytes: Column, vcpus: Column, allowed: NDArray[np.bool_], kind: NDArray[np.int64]
    ) -> RestartTables:
        """Return the needs of VMs of which nothing else is known."""
        return cls(np.column_stack((memory_bytes, vcpus, np.ones(len(vcpus)))), kind, allowed, {}, {})


class RestartNeeds:
    """Calculates the needs when they are first asked for, because most checks of the load never do."""

    def __init__(self, cluster: Cluster, movable: tuple[VmId, ...], nodes: tuple[NodeId, ...]) -> None:
        self._cluster = cluster
        self._movable = movable
        self._nodes = nodes

    @cached_property
    def spare(self) -> SpareCapacity:
        """Return the spare capacity before any move."""
        return SpareCapacity(self._cluster)

    @cached_property
    def needs(self) -> RestartTables:
        """Return the tables."""
        spare = self.spare
        movable = set(self._movable)
        row_of = {node: row for row, node in enumerate(self._nodes)}
        fixed_vms = [vm for node in self._nodes for vm in spare.failing_over_from(node) if vm.id not in movable]
        vms = [*map(spare.cluster.vms.__getitem__, self._movable), *fixed_vms]
        # VMs that the same hosts accept are of one kind. `hosts_of` returns these hosts as a bit mask.
        kinds: dict[int, int] = {}
        kind = np.array([kinds.setdefault(spare.hosts_of(vm), len(kinds)) for vm in vms], dtype=np.int64)
        accepted = np.zeros((len(kinds), len(self._nodes)), dtype=np.bool_)
        hosts = [row_of[host] for host in spare.hosts]
        for mask, row in kinds.items():
            accepted[row, hosts] = [bool(mask >> bit & 1) for bit in range(len(hosts))]
        sizes = spare.sizes_of(vms)
        count = len(movable)
        tables = RestartTables(sizes[:count], kind[:count], accepted, {}, {})
        for row, vm in enumerate(fixed_vms, count):
            tables.fixed.setdefault(row_of[vm.owner], []).append(sizes[row])
            tables.fixed_kinds.setdefault(row_of[vm.owner], set()).add(int(kind[row]))
        return tables
