"""Nights with random failures, and their truth: the states of the simulation, and the failures that were asked for."""

from collections.abc import Callable
from dataclasses import dataclass
from random import Random

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.incident import IncidentCause
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.engine.run import is_quiet
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.storage.sans import FailLun, FailSan, RestoreLun, RestoreSan
from tests.harness.clusters.small_cluster import small_record, small_vm

FAILURES = ("power loss", "stop error", "partition", "lost storage", "requested restart", "service crash")
KINDS = (*FAILURES, "two at once", "two at once", "patch night")
_LONGEST_SECONDS = 3_600


@dataclass
class TrueOutage:
    """A time in which a VM didn't run, by the clock of the readings."""

    stopped_ms: int
    ran_on: str
    started_ms: int | None = None
    """When it was last turned on, or continued. That's what Windows logs."""
    running_ms: int | None = None
    """When its guest was up."""
    came_back_on: str = ""
    start_count: int = 0
    saved_ms: int | None = None


class SeededNight(SimulatedCluster):
    """Two to five nodes. The seeds take the kinds in turn."""

    def __init__(self, seed: int) -> None:
        self.seed = seed
        self.kind = KINDS[seed % len(KINDS)]
        self.outages: dict[str, list[TrueOutage]] = {}
        """By the names of VMs."""
        self.causes: dict[str, IncidentCause] = {}
        """By the names of the nodes, networks and volumes that were hit. A power loss is an unclean end."""
        self.absent_nodes: set[str] = set()
        self.nodes_outside: set[str] = set()
        """The absent nodes that ran and tried to join at some time."""
        self._chance = Random(seed)
        self._plan: list[tuple[float, Request, dict[str, IncidentCause]]] = []
        record = self._record()
        self._vms_before = {vm.id: vm for vm in record.vms}
        super().__init__(record, seed)
        self.start_ms = self.now_ms
        self.apply(SetQuorum(quorum_model=QuorumModel.NODE_AND_SHARE, witness_share=r"\\files\witness"))
        self._plan_night()

    @property
    def seconds(self) -> float:
        return self.world.now_ns / 1e9

    @property
    def is_over(self) -> bool:
        return not self._plan and (is_quiet(self.world) or self.seconds > _LONGEST_SECONDS)

    def was_cut_off(self, node_name: str) -> bool:
        """Either side of a partition can lose it, or both."""
        return IncidentCause.CUT_OFF in self.causes.values() and node_name in self.nodes_outside

    def advance(self, seconds: float) -> None:
        """Let time pass, with the failures and repairs that are due."""
        until_seconds = self.seconds + seconds
        while self._plan and self._plan[0][0] <= until_seconds:
            due_seconds, request, causes = self._plan.pop(0)
            super().advance(max(0.0, due_seconds - self.seconds))
            if self.apply(request).accepted:
                self.causes.update(causes)
        super().advance(max(0.0, until_seconds - self.seconds))

    def run(self, step_seconds: float = 120, after_step: Callable[[], object] = lambda: None) -> SeededNight:
        while not self.is_over:
            self.advance(step_seconds)
            after_step()
        return self

    def _record(self) -> ClusterRecord:
        chance = self._chance
        node_count = chance.randint(2, 5)
        vms = [small_vm(number, number % node_count, gigabytes=1) for number in range(2 * node_count)]
        vms.append(small_vm(len(vms), chance.randrange(node_count), VmState.OFF))
        if self.kind != "patch night":
            for number in chance.sample(range(node_count), chance.randint(0, 2)):
                vms[number] = replace(vms[number], highly_available=False)
        return small_record(tuple(vms), node_count, PROFILES[chance.choice(("2012 R2", "2016", "2022", "2025"))])

    def _plan_night(self) -> None:
        chance, nodes = self._chance, self.world.cluster.nodes
        first, second = chance.sample(list(nodes), 2)
        at_seconds = chance.uniform(30, 60)
        if self.kind == "patch night":
            causes = {node.name: IncidentCause.REQUESTED_RESTART for node in nodes.values()}
            self._plan.append((at_seconds, PatchNodes(offline_seconds=30, restart_seconds=60), causes))
        elif self.kind == "two at once":
            first_kind, second_kind = chance.sample((*FAILURES, "power loss"), 2)
            self._plan_failure(first_kind, first, at_seconds)
            self._plan_failure(second_kind, second, at_seconds + chance.choice((0, 0, 3, 40)))
        else:
            self._plan_failure(self.kind, first, at_seconds)
        self._plan.sort(key=lambda step: step[0])

    def _plan_failure(self, kind: str, node: NodeId, at_seconds: float) -> None:
        cluster = self.world.cluster
        name = cluster.nodes[node].name
        storage = self._chance.choice(
            ((FailSan(SanId(0)), RestoreSan(SanId(0))), (FailLun(LunId(0)), RestoreLun(LunId(0))))
        )
        split = {network.name: IncidentCause.NETWORK for network in cluster.networks.values()}
        split[name] = IncidentCause.CUT_OFF
        failure, repair, causes = {
            "power loss": (CrashNode(node), PowerOnNode(node), {name: IncidentCause.UNCLEAN_END}),
            "stop error": (HangClusterService(node), None, {name: IncidentCause.CRASH}),
            "service crash": (CrashClusterService(node), None, {name: IncidentCause.CLUSTER_SERVICE}),
            "partition": (PartitionNetwork(((node,),)), HealNetwork(), split),
            "lost storage": (*storage, {"Volume1": IncidentCause.STORAGE}),
            "requested restart": (ShutDownNode(node), PowerOnNode(node), {name: IncidentCause.REQUESTED_RESTART}),
        }[kind]
        self._plan.append((at_seconds, failure, causes))
        repair_seconds = self._chance.choice((45, 120, 300))
        if kind == "requested restart":
            repair_seconds = 150
        if repair is not None:
            self._plan.append((at_seconds + repair_seconds, repair, {}))

    def _note_instant(self) -> None:
        super()._note_instant()
        cluster = self.world.cluster
        self.absent_nodes.update(node.name for node in cluster.nodes.values() if not node.is_up)
        self.nodes_outside.update(node.name for node in cluster.nodes.values() if node.state is NodeState.ISOLATED)
        for vm in cluster.vms.values():
            before, self._vms_before[vm.id] = self._vms_before[vm.id], vm
            if vm.state is before.state:
                continue
            if before.is_running:
                self.outages.setdefault(vm.name, []).append(TrueOutage(self.now_ms, cluster.nodes[before.owner].name))
            if vm.name not in self.outages:
                continue
            outage = self.outages[vm.name][-1]
            if vm.state is VmState.STARTING or (vm.is_running and before.state is not VmState.STARTING):
                outage.started_ms = self.now_ms
                outage.start_count += 1
            if vm.state is VmState.SAVED:
                outage.saved_ms = outage.saved_ms or self.now_ms
            if vm.is_running:
                outage.running_ms = self.now_ms
                outage.came_back_on = cluster.nodes[vm.owner].name
