"""The loads of all VMs, and the balancing score of Ganeti's `hbal`: a higher score means a less even load.

From hbal(1), "Cluster scoring", and the weights that `hbal -v -v -v` prints (Ganeti 3.0): free memory, free disk and
the ratio of virtual to physical processors count 0.5 as they are and 0.5 as forthcoming, which is the same here; loads
count 1 each; a node that fails N+1 counts 1; a VM on a node that is to be emptied counts 4 and, since that is its
primary node, 16 more. On shared storage (template `ext`) free disk is the same for every node and drops out, and no
memory is reserved for secondaries.
"""

import enum

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.metrics import Column
from hvgui.engine import dynamic_memory
from hvgui.engine.physics.guest_load import Use
from hvgui.engine.state.world import World
from hvgui.engine.storage.io import layout_of

Rows = NDArray[np.int64]
"""Row numbers of VMs or nodes in a `Population`."""
Mask = NDArray[np.bool_]
OFFLINE_WEIGHT = 4.0 + 16.0
"""Weight of each VM on a node that is to be emptied."""
N1_WEIGHT = 1.0
"""Weight of each node whose VMs the other nodes can't host."""

_USES = (Use.CPU, Use.DISK, Use.NETWORK)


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
    from_mean = shares - shares.mean(axis=1)[:, np.newaxis]
    spread: Column = np.sqrt((from_mean * from_mean).mean(axis=1))
    return spread


def spread_score(shares: Column) -> float:
    """Return the part of the score that comes from the deviations."""
    return float((WEIGHTS * deviations(shares)).sum())


class Loads(msgspec.Struct, frozen=True, eq=False):
    """The loads of VMs. Row i belongs to the VM with ID i, and is 0 if it isn't running."""

    processors: Column
    """Each VM's processor demand, in logical processors."""
    memory_bytes: Column
    """Each VM's memory demand."""
    disk_bytes_per_second: Column
    network_bytes_per_second: Column


def present_loads(world: World) -> Loads:
    """Return the guests' demand in the current second."""
    cpu, disk, network = (world.guests.wanted_now(use, world.cluster, world.random_key) for use in _USES)
    return _loads(world, cpu, dynamic_memory.demand_of(world), disk, network)


def loads_in(world: World, ticks: range) -> Loads:
    """Return the guests' demands in the given seconds, assuming no changes until then, with a row for each second."""
    cpu, disk, network = (world.guests.wanted_in(use, ticks, world.cluster, world.random_key) for use in _USES)
    memory = world.guests.wanted_in(Use.MEMORY, ticks, world.cluster, world.random_key) * world.memory.startup
    return _loads(world, cpu, memory, disk, network)


def _loads(world: World, cpu: Column, memory: Column, disk: Column, network: Column) -> Loads:
    """Return the loads that result from the guests' demands.

    A further input has to be added to `shortcuts.load_samples.basis_of`.
    """
    guests = world.guests
    active = guests.running
    vcpus = guests.vcpus
    assigned = guests.assigned_bytes
    # What a guest demands beyond its static memory is no load on any node.
    memory = np.where(world.memory.has_dynamic_memory, memory, np.minimum(memory, world.memory.startup))
    return Loads(
        cpu * vcpus * active,
        np.where(assigned > 0.0, memory, 0.0),
        np.minimum(disk, guests.most_iops) * layout_of(world).bytes_per_io * active,
        np.minimum(network, guests.most_network_bytes_per_second) * active,
    )


def usual_loads(cluster: Cluster) -> Loads:
    """Return the guests' average demand."""
    columns = np.zeros((4, cluster.vm_rows))
    for vm in cluster.vms.values():
        if vm.state.holds_memory:
            load = vm.load
            memory_share = load.memory.usual
            if not vm.memory.settings.dynamic:
                memory_share = min(1.0, memory_share)
            columns[:, vm.id] = (
                min(1.0, load.cpu.usual) * vm.vcpus,
                memory_share * vm.memory.settings.startup_bytes,
                load.disk_iops.usual * load.disk_bytes_per_io,
                load.network_bytes_per_second.usual,
            )
    return Loads(*columns)
