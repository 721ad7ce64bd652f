"""How fast dynamic memory is. Run by hand: `python tests/bench/memory_speed.py`.

One second's balance of a node with 384 VMs, at rest and short of memory with every demand fluctuating; and a lab of
64 nodes and 8,000 VMs, all with dynamic memory.
"""

import statistics
import sys
import time

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine import dynamic_memory
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to
from hvgui.engine.shortcuts import quiet_memory
from hvgui.engine.state.world import Silent
from tests.bench.measuring import sized
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.memory_labs import TODAY, dynamic_guest


def host(vms: int, gigabytes: int, noise: float, nodes: int = 1) -> ClusterRecord:
    """Return a cluster whose nodes have so many gigabytes each, with the VMs spread evenly."""
    guests = tuple(
        dynamic_guest(vm, 800 + vm % 7 * 300, weight=vm * 37 % 10_000, noise=noise, owner=vm % nodes)
        for vm in range(vms)
    )
    record = small_record(guests, max(2, nodes), TODAY)
    bigger = tuple(replace(node, memory_bytes=gigabytes * GIB + node.root_reserve_bytes) for node in record.nodes)
    return replace(record, nodes=bigger)


def balance(name: str, record: ClusterRecord) -> None:
    """Print how long balancing the memory takes per simulated second, after the first minutes."""
    world = new_world(record)
    sink = Silent()
    advance_to(world, 180 * NANOSECONDS, sink)
    times = []
    for second in range(181, sized(281, 183)):
        world.now_ns = second * NANOSECONDS
        world.guests.advance_to_second(second, world.cluster, world.random_key)
        dynamic_memory.demand_of(world)
        began = time.perf_counter()
        quiet_memory.tick(world)
        times.append(1000 * (time.perf_counter() - began))
    free = world.cluster.free_bytes_on(NodeId(0)) / GIB
    sys.stdout.write(
        f"{name}: median {statistics.median(times):.3f} ms, worst {max(times):.3f} ms ({free:.1f} GB free)\n"
    )


def large() -> None:
    """Print the speed of a lab with 8,000 VMs whose demand fluctuates."""
    world = new_world(host(sized(8000, 8), 500, 0.03, nodes=sized(64, 2)))
    sink = Silent()
    advance_to(world, 300 * NANOSECONDS, sink)
    began = time.perf_counter()
    advance_to(world, 900 * NANOSECONDS, sink)
    sys.stdout.write(f"64 nodes x 8,000 VMs, all dynamic: {600 / (time.perf_counter() - began):,.0f} x real time\n")


if __name__ == "__main__":
    vms = sized(384, 4)
    balance("384 VMs, constant demand, room enough", host(vms, 1000, 0.0))
    balance("384 VMs, fluctuating, room enough   ", host(vms, 1000, 0.03))
    balance("384 VMs, constant, short             ", host(vms, 450, 0.0))
    balance("384 VMs, fluctuating, short          ", host(vms, 450, 0.03))
    large()
