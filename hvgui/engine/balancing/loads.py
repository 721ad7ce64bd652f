"""The loads of all VMs, as tables for load balancing."""

from __future__ import annotations

import msgspec
import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.metrics import Column
from hvgui.engine import dynamic_memory
from hvgui.engine.physics.guests import Use
from hvgui.engine.state.world import World
from hvgui.engine.storage.layout import layout_of

_USES = (Use.CPU, Use.DISK, Use.NETWORK)


class Loads(msgspec.Struct, frozen=True, eq=False):
    """The loads of VMs. Row i belongs to the VM with ID i, and is 0 if it isn't running."""

    processors: Column
    """Its processor demand, in logical processors."""
    memory_bytes: Column
    """Its memory demand."""
    disk_bytes_per_second: Column
    network_bytes_per_second: Column


def present_loads(world: World) -> Loads:
    """Return what the guests need in the present second."""
    cpu, disk, network = (world.guests.wanted_now(use, world.cluster, world.seed) for use in _USES)
    return _loads(world, cpu, dynamic_memory.demand_of(world), disk, network)


def loads_in(world: World, ticks: range) -> Loads:
    """Return the guests' demands in the given seconds, assuming no changes until then, with a row for each second."""
    cpu, disk, network = (world.guests.wanted_in(use, ticks, world.cluster, world.seed) for use in _USES)
    memory = world.guests.wanted_in(Use.MEMORY, ticks, world.cluster, world.seed) * world.memory.startup
    return _loads(world, cpu, memory, disk, network)


def _loads(world: World, cpu: Column, memory: Column, disk: Column, network: Column) -> Loads:
    """Return the loads that result from the guests' demands. Every input used here must also be in `basis_of`."""
    guests = world.guests
    _, active, vcpus, assigned = guests.assignment()
    return Loads(
        cpu * vcpus * active,
        np.where(assigned > 0.0, memory, 0.0),
        np.minimum(disk, guests.most_iops) * layout_of(world).bytes_per_io * active,
        np.minimum(network, guests.most_network_bytes_per_second) * active,
    )


def basis_of(world: World) -> tuple[int | bytes, ...]:
    """Return all inputs except time that determine the loads and the nodes they are on."""
    guests = world.guests
    owner, active, vcpus, assigned = guests.assignment()
    tables = (owner, active, vcpus, assigned > 0.0, guests.with_drivers, world.memory.startup)
    return guests.curve_changes, layout_of(world).bytes_per_io.tobytes(), *(table.tobytes() for table in tables)


def usual_loads(cluster: Cluster) -> Loads:
    """Return the average needs of the guests."""
    columns = np.zeros((4, cluster.vm_rows))
    for vm in cluster.vms.values():
        if vm.state.holds_memory:
            load = vm.load
            columns[:, vm.id] = (
                min(1.0, load.cpu.usual) * vm.vcpus,
                load.memory.usual * vm.memory.settings.startup_bytes,
                load.disk_iops.usual * load.disk_bytes_per_io,
                load.network_bytes_per_second.usual,
            )
    return Loads(*columns)
