"""Random failures (chaos): each one, and its end, is an ordinary request that is skipped if it isn't possible."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.settings import Chaos, FaultKind
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.portable_math import log1p
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.physics.randomness import RandomStream, key_of_seed, uniform
from hvgui.engine.procedures import dispatch
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.event_details import about_request
from hvgui.requests.catalogue import AnyRequest
from hvgui.requests.failover.quorum import FailWitnessShare, RestoreWitnessShare
from hvgui.requests.network.cluster_networks import (
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetHeartbeatLoss,
)
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.nodes.random_failures import StartChaos, StopChaos
from hvgui.requests.storage.pool import FailDrive, ReplaceDrive, RestoreDrive
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan, RestoreLun, RestorePath, RestoreSan

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

FailureAndRepair = tuple[AnyRequest, AnyRequest | None]
"""The request that causes a failure, and the one that ends it (None: it ends by itself)."""
Draw = Callable[[int], int]
"""Returns a new random integer below the given one on each call."""


_HOUR_SECONDS = 3600.0
_LAB_SEED_BIT = 2**63


class ChaosDue(AgendaEntry, frozen=True, gc=False, tag="chaos"):
    """Time for the next random failure."""

    number: int
    since_ns: int

    def counts(self, world: World) -> bool:
        chaos = world.cluster.chaos
        is_next = (self.number, self.since_ns) == (chaos.last_fault + 1, chaos.since_ns)
        return bool(chaos.faults_per_hour) and is_next


class MendDue(AgendaEntry, frozen=True, gc=False, tag="mend"):
    """Time to end a random failure, or one whose repair was planned."""

    request: AnyRequest


@handles(StartChaos)
def _start_chaos(world: World, request: StartChaos) -> None:
    chaos = Chaos(
        request.faults_per_hour, request.kinds, request.chaos_seed, request.mended_after_seconds, since_ns=world.now_ns
    )
    world.cluster.put(chaos)
    _plan_next_failure(world)
    world.log_event("chaos-began", f"Random failures were started, {request.faults_per_hour:g} per hour", Level.WARNING)


@handles(StopChaos)
def _stop_chaos(world: World, _request: StopChaos) -> None:
    world.cluster.put(replace(world.cluster.chaos, faults_per_hour=0.0))
    world.log_event("chaos-ended", "Random failures were stopped")


def _random_key(world: World) -> int:
    """Return what decides the failures: their own seed if they have one, and otherwise the lab's."""
    chaos_seed = world.cluster.chaos.seed
    if not world.mixes_seeds:
        return chaos_seed
    # A chaos seed never has this bit, so the lab's seed 3 gives other failures than the chaos seed 3.
    return key_of_seed(chaos_seed or world.seed ^ _LAB_SEED_BIT)


def _plan_next_failure(world: World) -> None:
    """Schedule the next failure at a random time."""
    chaos = world.cluster.chaos
    chance = uniform(_random_key(world), RandomStream.CHAOS, chaos.last_fault + 1, 0)
    # Exponentially distributed, so that failures are independent of each other.
    seconds = -log1p(-chance) * _HOUR_SECONDS / chaos.faults_per_hour
    entry = ChaosDue(chaos.last_fault + 1, chaos.since_ns)
    world.agenda.add(world.now_ns + nanoseconds(seconds), Class.NODE, entry)


@handles(ChaosDue)
def due(world: World, _entry: ChaosDue) -> None:
    """Cause a failure if possible, and schedule the next one."""
    chaos = replace(world.cluster.chaos, last_fault=world.cluster.chaos.last_fault + 1)
    world.cluster.put(chaos)
    counter = 0

    def draw(below: int) -> int:
        nonlocal counter
        counter += 1
        return min(below - 1, int(uniform(_random_key(world), RandomStream.CHAOS, chaos.last_fault, counter) * below))

    kinds = chaos.kinds_with(has_pool=world.cluster.pool.exists)
    drawn = _FAILURES[kinds[draw(len(kinds))]](world.cluster, draw)
    if drawn is not None:
        _cause(world, drawn, chaos)
    _plan_next_failure(world)


def _cause(world: World, drawn: FailureAndRepair, chaos: Chaos) -> None:
    """Cause a failure unless it's refused, and plan its end."""
    failure, repair = drawn
    if failure.obstacles(world.cluster):
        return
    world.log_event("chaos", f"Random failure: {failure.title(world.cluster)}", details=about_request(failure))
    dispatch.begin(world, failure)
    if repair is not None:
        chance = uniform(_random_key(world), RandomStream.CHAOS_MENDING, chaos.last_fault, 0)
        seconds = -log1p(-chance) * chaos.mended_after_seconds
        world.agenda.add(world.now_ns + nanoseconds(seconds), Class.NODE, MendDue(repair))


@handles(MendDue)
def end_failure(world: World, entry: MendDue) -> None:
    """End a failure, unless that was already done."""
    request = entry.request
    if isinstance(request, ReplaceDrive) and request.obstacles(world.cluster):
        request = RestoreDrive(request.node, request.drive)  # a volume can't do without its data
    if not request.obstacles(world.cluster):
        dispatch.begin(world, request)


# The kinds of failures


def _random_node(cluster: Cluster, draw: Draw) -> NodeId:
    nodes = sorted(cluster.nodes)
    return nodes[draw(len(nodes))]


def _crash_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair:
    node = _random_node(cluster, draw)
    return CrashNode(node), PowerOnNode(node)


def _link_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair | None:
    keys = sorted(cluster.links)
    if not keys:
        return None
    node, network = keys[draw(len(keys))]
    return CutLink(node, network), RestoreLink(node, network)


def _partition_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair:
    group = tuple(node for node in sorted(cluster.nodes) if draw(2))
    return PartitionNetwork((group or (_random_node(cluster, draw),),)), HealNetwork()


def _hang_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair:
    return HangClusterService(_random_node(cluster, draw)), None


def _service_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair:
    return CrashClusterService(_random_node(cluster, draw)), None


def _heartbeat_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair | None:
    networks = sorted(network.id for network in cluster.used_networks)
    if not networks:
        return None
    network = networks[draw(len(networks))]
    lost_percent = 50 + draw(51)
    return SetHeartbeatLoss(network, lost_percent / 100), SetHeartbeatLoss(network, 0.0)


def _san_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair | None:
    sans = sorted(cluster.sans)
    if not sans:
        return None
    san = sans[draw(len(sans))]
    return FailSan(san), RestoreSan(san)


def _lun_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair | None:
    luns = sorted(cluster.luns)
    if not luns:
        return None
    lun = luns[draw(len(luns))]
    return FailLun(lun), RestoreLun(lun)


def _path_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair | None:
    sans = sorted(cluster.sans)
    node = _random_node(cluster, draw)
    if not sans:
        return None
    san = sans[draw(len(sans))]
    return FailPath(node, san), RestorePath(node, san)


def _drive_failure(cluster: Cluster, draw: Draw) -> FailureAndRepair | None:
    drives = cluster.pool.drives
    if not drives:
        return None
    key = drives[draw(len(drives))].key
    return FailDrive(*key), ReplaceDrive(*key)


def _witness_failure(_cluster: Cluster, _draw: Draw) -> FailureAndRepair:
    return FailWitnessShare(), RestoreWitnessShare()


_FAILURES: dict[FaultKind, Callable[[Cluster, Draw], FailureAndRepair | None]] = {
    FaultKind.CRASH: _crash_failure,
    FaultKind.LINK: _link_failure,
    FaultKind.PARTITION: _partition_failure,
    FaultKind.HANG: _hang_failure,
    FaultKind.HEARTBEATS: _heartbeat_failure,
    FaultKind.SAN: _san_failure,
    FaultKind.LUN: _lun_failure,
    FaultKind.PATH: _path_failure,
    FaultKind.WITNESS: _witness_failure,
    FaultKind.SERVICE: _service_failure,
    FaultKind.DRIVE: _drive_failure,
}
