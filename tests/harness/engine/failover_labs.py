"""Clusters for failover tests, with three or more nodes and VMs that can run anywhere, and helpers to query them."""

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel
from hvgui.cluster.records.settings import FaultKind, RepairWait, Unmovable
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, Profile
from hvgui.cluster.values.ids import NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetOwners
from hvgui.requests.failover.quorum import (
    FailWitnessShare,
    ForceQuorum,
    RestoreWitnessShare,
    SetHeartbeat,
    SetNodeVote,
    SetQuorum,
)
from hvgui.requests.failover.repairs import RestoreLater
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork, SetHeartbeatLoss
from hvgui.requests.nodes.failures import CrashClusterService, HangClusterService
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.random_failures import StartChaos, StopChaos
from hvgui.requests.nodes.servers import NewServer, RemoveServer, ServerLink, ServerPath
from tests.harness.clusters.small_cluster import MIGRATION
from tests.harness.engine.engine_world import Lab, guest, lab_record

ONE_OF_EACH_ON_THE_CLUSTER: tuple[Request, ...] = (
    PartitionNetwork(groups=((NodeId(0),), (NodeId(1),)), network=MIGRATION),
    HealNetwork(),
    SetHeartbeatLoss(network=MIGRATION, loss=0.25, node=NodeId(1)),
    HangClusterService(node=NodeId(0)),
    CrashClusterService(node=NodeId(0)),
    FailWitnessShare(),
    RestoreWitnessShare(),
    SetQuorum(quorum_model=QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"),
    SetHeartbeat(heartbeat=HeartbeatSettings(500, 10)),
    ForceQuorum(node=NodeId(0)),
    SetNodeVote(node=NodeId(0)),
    DrainNode(node=NodeId(0)),
    StopClusterService(node=NodeId(0)),
    StartClusterService(node=NodeId(0)),
    EvictNode(node=NodeId(0)),
    AddNode(node=NodeId(0)),
    NewServer(
        "NODE9",
        64 * GIB,
        "xeon-e5-2650",
        2,
        like=NodeId(0),
        links=(ServerLink(MIGRATION, 1.25e9),),
        paths=(ServerPath(SanId(0), 4e8),),
    ),
    RemoveServer(node=NodeId(0)),
    StartChaos(faults_per_hour=6.0, kinds=(FaultKind.CRASH,), chaos_seed=7, mended_after_seconds=60.0),
    StopChaos(),
    RestoreLater(RestoreWitnessShare(), 60.0),
    PatchNodes(nodes=(NodeId(1), NodeId(0)), restarts=False, offline_seconds=60.0),
    PatchNodes(
        install_seconds=60.0,
        restart_seconds=90.0,
        spread=0.25,
        repair_wait=RepairWait.BEFORE_FAILBACK,
        unmovable=Unmovable.SAVE,
        protected=(VmId(0),),
        restart_timeout_seconds=900.0,
    ),
    CancelMaintenance(),
    SetOwners(vm=VmId(0), preferred=(NodeId(1),), possible=(NodeId(0), NodeId(1))),
    SetFailoverPolicy(
        vm=VmId(0),
        policy=FailoverPolicy(3, 2.5, Failback.BETWEEN_HOURS, 22, 4),
        anti_affinity=("dc",),
        start_delay_seconds=30.0,
        priority=Priority.HIGH,
    ),
)
BOOT = DEFAULT_PROFILE.timings.boot_seconds
MOVE = DEFAULT_PROFILE.timings.group_move_seconds
PATIENT = FailoverPolicy(most_failures=1_000)


def failover_lab(
    *vms: VirtualMachine,
    nodes: int = 3,
    heartbeat: HeartbeatSettings = HeartbeatSettings(),  # noqa: B008 - frozen
    profile: Profile = DEFAULT_PROFILE,
) -> Lab:
    """Return a lab for tests of node failures."""
    record = lab_record(*(vms or (guest(),)), nodes=nodes, profile=profile)
    return Lab(replace(record, heartbeat=heartbeat))


def partitioned(record: ClusterRecord, *groups: tuple[int, ...]) -> ClusterRecord:
    """Return the cluster with every network partitioned into these groups."""
    parts = tuple(tuple(NodeId(node) for node in group) for group in groups)
    return replace(record, networks=tuple(replace(network, partition=parts) for network in record.networks))


def node_states(lab: Lab) -> list[NodeState]:
    """Return the state of every node."""
    return [node.state for node in lab.world.cluster.nodes.values()]


def vm_locations(lab: Lab) -> list[tuple[int, VmState]]:
    """Return the owner and state of every VM."""
    return [(int(vm.owner), vm.state) for vm in lab.world.cluster.vms.values()]


def machine(lab: Lab, number: int = 0) -> VirtualMachine:
    """Return the current record of a VM."""
    return lab.world.cluster.vms[VmId(number)]
