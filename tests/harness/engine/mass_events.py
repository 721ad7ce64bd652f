"""Events that affect a whole cluster: each failure and its repair, drains, mass starts and mass migrations.

For benchmarks, and for tests of how the engine scales with the size of the cluster.
"""

import time
from collections.abc import Callable, Iterable

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import World
from hvgui.exchange.building.generated import generate_cluster
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.network.cluster_networks import (
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetHeartbeatLoss,
)
from hvgui.requests.nodes.failures import CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan, RestoreLun, RestorePath, RestoreSan
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm

LINK_BYTES_PER_SECOND = 1.25e9
SAN, CLIENT = SanId(0), NetworkId(0)
Step = tuple[float, list[Request]]
"""Seconds to wait, and the requests that are then made together."""


class TooLongError(Exception):
    """The case exceeded its time limit."""


class CaseRun:
    """Runs a case in a world and measures each step. It's also the world's sink."""

    def __init__(self, record: ClusterRecord, limit_seconds: float) -> None:
        self.world = new_world(record, 1)
        self.limit_seconds = limit_seconds
        self.events = 0
        advance_to(self.world, 10 * NANOSECONDS, self)
        self.began = self._looked = time.process_time()
        self.longest_seconds = 0.0

    def event(self, _: Event) -> None:
        self.events += 1

    def task_ended(self, _: Task) -> None:
        pass

    def tick(self, _: World) -> None:
        pass

    def ask(self, requests: Iterable[Request]) -> None:
        for request in requests:
            apply(self.world, request, self, self._look)
            self.wait(0.0)
            self._look()

    def wait(self, seconds: float) -> None:
        until_ns = self.world.now_ns + round(seconds * NANOSECONDS)
        while not advance_to(self.world, until_ns, self, self._look):
            pass

    def _look(self) -> bool:
        now = time.process_time()
        self.longest_seconds = max(self.longest_seconds, now - self._looked)
        self._looked = now
        if now - self.began > self.limit_seconds:
            raise TooLongError
        return False


def _half(world: World) -> list[NodeId]:
    nodes = list(world.cluster.nodes)
    return nodes[: len(nodes) // 2]


def _most(world: World) -> list[NodeId]:
    nodes = list(world.cluster.nodes)
    return nodes[: len(nodes) * 3 // 4]


def _opposite(world: World, vm: VmId) -> NodeId:
    nodes = len(world.cluster.nodes)
    return NodeId((world.cluster.vms[vm].owner + nodes // 2) % nodes)


def _quorum_lost(world: World) -> list[Request]:
    return [CrashNode(node) for node in _most(world)]


CASES: dict[str, Callable[[World], list[Step]]] = {
    "idle": lambda _: [(180.0, [])],
    "node crash": lambda _: [(0.0, [CrashNode(NodeId(0))]), (180.0, [])],
    "node repaired": lambda _: [(0.0, [CrashNode(NodeId(0))]), (180.0, [PowerOnNode(NodeId(0))]), (600.0, [])],
    "cluster service hangs": lambda _: [(0.0, [HangClusterService(NodeId(0))]), (600.0, [])],
    "link cut and restored": lambda _: [
        (0.0, [CutLink(NodeId(0), CLIENT)]),
        (60.0, [RestoreLink(NodeId(0), CLIENT)]),
        (60.0, []),
    ],
    "heartbeats lost": lambda _: [(0.0, [SetHeartbeatLoss(NetworkId(n), 0.4) for n in range(3)]), (180.0, [])],
    "partition healed": lambda world: [
        (0.0, [PartitionNetwork((tuple(_half(world)),))]),
        (180.0, [HealNetwork()]),
        (300.0, []),
    ],
    "SAN fails": lambda _: [(0.0, [FailSan(SAN)]), (180.0, [])],
    "SAN repaired": lambda _: [(0.0, [FailSan(SAN)]), (90.0, [RestoreSan(SAN)]), (300.0, [])],
    "SAN away for 30 s": lambda _: [(0.0, [FailSan(SAN)]), (30.0, [RestoreSan(SAN)]), (60.0, [])],
    "LUN repaired": lambda _: [(0.0, [FailLun(LunId(0))]), (90.0, [RestoreLun(LunId(0))]), (300.0, [])],
    "path repaired": lambda _: [
        (0.0, [FailPath(NodeId(0), SAN)]),
        (90.0, [RestorePath(NodeId(0), SAN)]),
        (60.0, []),
    ],
    "quorum lost": lambda world: [(0.0, _quorum_lost(world)), (180.0, [])],
    "quorum repaired": lambda world: [
        (0.0, _quorum_lost(world)),
        (180.0, [PowerOnNode(node) for node in _most(world)]),
        (900.0, []),
    ],
    "volumes run full": lambda _: [(600.0, [])],
    "drain": lambda _: [(0.0, [DrainNode(NodeId(0))]), (600.0, [])],
    "half of the nodes drained": lambda world: [(0.0, [DrainNode(node) for node in _half(world)]), (1200.0, [])],
    "all VMs shut down": lambda world: [(0.0, [ShutDownVm(vm) for vm in world.cluster.vms]), (180.0, [])],
    "all VMs started": lambda world: [(0.0, [StartVm(vm) for vm in world.cluster.vms]), (180.0, [])],
    "every second VM migrated live": lambda world: [
        (0.0, [LiveMigrate(vm, _opposite(world, vm)) for vm in list(world.cluster.vms)[::2]]),
        (1200.0, []),
    ],
    "every tenth VM migrated quickly": lambda world: [
        (0.0, [QuickMigrate(vm, _opposite(world, vm)) for vm in list(world.cluster.vms)[::10]]),
        (600.0, []),
    ],
}


def lab_of(case: str, nodes: int, vms: int) -> ClusterRecord:
    """Return the cluster at the start of a case."""
    record = generate_cluster(
        nodes,
        vms,
        PROFILES["2022"],
        link_bytes_per_second=LINK_BYTES_PER_SECOND,
        off_share=1.0 if case == "all VMs started" else 0.0,
    )
    if case != "volumes run full":
        return record
    return replace(record, volumes=tuple(replace(one, used_bytes=one.size_bytes - 201 * MIB) for one in record.volumes))


def run_case(case: str, course: CaseRun) -> None:
    """Run the whole case. Raises TooLongError."""
    for seconds, requests in CASES[case](course.world):
        course.wait(seconds)
        course.ask(requests)
