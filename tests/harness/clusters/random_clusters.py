"""Random, unbalanced clusters for load balancing tests. Owners, classes and processors restrict their placement."""

from random import Random

from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import GuestMemory, Load, LoadCurve, MemoryRegion, MemorySettings, WritePattern
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB, MIB
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION, small_record, small_vm

_OLD = Processor(features=("cmov", "sse", "sse2"))
_SEEN = Processor().features


def random_cluster(seed: int, most_nodes: int = 6) -> ClusterRecord:
    """Return a cluster with 30 GB for VMs per node. A VM that doesn't fit on its first node goes to the next."""
    dice = Random(seed)
    nodes = dice.randint(2, most_nodes)
    left = [30 * GIB] * nodes
    vms = []
    for number in range(dice.randint(1, 8 * nodes)):
        size = dice.choice((1, 2, 3, 4, 8))
        first = int(dice.random() ** 2 * nodes)
        home = next((one % nodes for one in range(first, first + nodes) if left[one % nodes] >= size * GIB), None)
        if home is None:
            continue
        left[home] -= size * GIB
        vms.append(_vm(dice, number, home, size, nodes))
    record = small_record(tuple(vms), nodes, dice.choice((PROFILES["2008 R2 SP1"], PROFILES["2022"])))
    members = tuple(
        replace(
            node,
            processor=_OLD if dice.random() < 0.15 else node.processor,
            state=NodeState.PAUSED if dice.random() < 0.1 else NodeState.UP,
        )
        for node in record.nodes
    )
    # Heartbeats use the client network, which never fails, so no node leaves while a plan is running.
    links = tuple(replace(link, up=link.network == CLIENTS or dice.random() > 0.1) for link in record.links)
    return replace(record, nodes=members, links=_faster(links))


def _faster(links: tuple[Link, ...]) -> tuple[Link, ...]:
    return tuple(replace(link, bytes_per_second=10 * link.bytes_per_second) for link in links)


def _vm(dice: Random, number: int, home: int, size: int, nodes: int) -> VirtualMachine:
    vm = small_vm(number, home, dice.choice((VmState.RUNNING,) * 9 + (VmState.PAUSED,)), size)
    owners = None
    if dice.random() < 0.15:
        owners = tuple({NodeId(home), NodeId(dice.randrange(nodes))})
    region = MemoryRegion("hot", dice.randint(16, 256) * MIB, dice.random() * 3e8, dice.choice(tuple(WritePattern)))
    return replace(
        vm,
        vcpus=dice.choice((1, 2, 4)),
        memory=GuestMemory(MemorySettings(size * GIB), (region,)),
        load=Load(cpu=LoadCurve(level=dice.random() * 0.6), network_bytes_per_second=LoadCurve(level=1e6)),
        possible_owners=owners,
        migration_networks=(MIGRATION,) if dice.random() < 0.3 else (),
        anti_affinity=(f"class {dice.randrange(3)}",) if dice.random() < 0.2 else (),
        seen_features=_SEEN if dice.random() < 0.5 else _OLD.features,
        booted_vendor="Intel",
        highly_available=dice.random() > 0.05,
    )


SEEDS = st.integers(0, 2**32 - 1)
"""Hypothesis draws seeds, because whole clusters would be too long to read in a failure report."""
