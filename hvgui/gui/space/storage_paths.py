"""How each node reaches a volume or a LUN, as the boxes and lines of a picture. It needs no widget."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, RecordFact
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Lun, Volume, VolumeState
from hvgui.cluster.records.storage_pool import Health, PoolVolume, Resiliency
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import open_faults
from hvgui.cluster.rules.knowledge.last_known import is_pool_state_old
from hvgui.cluster.rules.storage.pool_health import health, present_outage
from hvgui.cluster.rules.storage.storage_access import Access, lun_access, reaches_lun, volume_access
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.translate import counted, tr

MAX_BOXES = 8
_MAX_SINGLED_OUT = 3
_COPIES = {Resiliency.TWO_WAY: 2, Resiliency.THREE_WAY: 3, Resiliency.NESTED_MIRROR: 4, Resiliency.FOUR_COPIES: 4}


class NodeRoute(enum.Enum):
    """How a node's reads and writes get to the storage. The value is its label."""

    DIRECT = "Direct"
    REDIRECTED = "Redirected"
    WAITING = "Waiting"
    CUT_OFF = "No access"
    DOWN = "Down"
    NOT_OWNER = "Not the owner"
    UNKNOWN = "Not read"

    @property
    def rating(self) -> Rating:
        """The rating whose color shows it."""
        if self is NodeRoute.DIRECT:
            return Rating.GOOD
        if self is NodeRoute.CUT_OFF:
            return Rating.BAD
        if self in (NodeRoute.REDIRECTED, NodeRoute.WAITING):
            return Rating.WARNING
        return Rating.UNKNOWN


_ROUTES = {
    Access.DIRECT: NodeRoute.DIRECT,
    Access.REDIRECTED: NodeRoute.REDIRECTED,
    Access.WAITING: NodeRoute.WAITING,
    Access.NONE: NodeRoute.CUT_OFF,
}


@dataclass(frozen=True)
class NodeReach:
    """One node, or several that reach the storage in the same way."""

    name: str
    route: NodeRoute
    node: NodeId | None = None
    role: str = ""
    """The label of the coordinator or owner."""
    has_lost_path: bool = False
    bytes_per_second: float | None = None
    """None: it wasn't measured."""
    drawing: Drawing = (Kind.NODE.icon, Ink.MUTED)
    """A single node has its own look."""


@dataclass(frozen=True)
class StorageReach:
    """The nodes above, and the storage below them."""

    name: str = ""
    nodes: tuple[NodeReach, ...] = ()
    sentence: str = ""
    rating: Rating = Rating.GOOD
    resiliency: str = ""
    copies: tuple[bool, ...] = ()
    """For each copy of a mirror, whether it is complete."""
    drawing: Drawing = (Kind.VOLUME.icon, Ink.ACCENT)


def volume_reach(cluster: Cluster, volume: Volume, rates: Mapping[NodeId, float]) -> StorageReach:
    """Return how the nodes reach a volume. `rates` has the bytes per second of the nodes that were measured."""
    lun = cluster.luns[volume.lun]
    routes = volume_routes(cluster, volume)
    nodes = []
    for node in cluster.member_nodes:
        route = routes[node.id]
        role = ""
        if node.id == volume.coordinator and not volume.share:
            role = tr("Coordinator")
        has_lost_path = node.is_up and not reaches_lun(cluster, node.id, lun)
        nodes.append(NodeReach(node.name, route, node.id, role, has_lost_path, rates.get(node.id)))
    reach = StorageReach(volume.name, _gathered(nodes), *_volume_sentence(cluster, volume, nodes))
    reach = _with_looks(cluster, reach, Ref(Kind.VOLUME, volume.id))
    in_pool = cluster.pool.volume(volume.lun)
    if in_pool is None or cluster.pool_doubt:
        return reach
    if in_pool.is_unprotected:
        return replace(reach, resiliency=tr("No copies"))
    copies = _copies(cluster, in_pool)
    if all(copies) and is_pool_state_old(cluster):
        copies = ()
    return replace(reach, resiliency=tr(in_pool.resiliency.title), copies=copies)


def volume_routes(cluster: Cluster, volume: Volume) -> dict[NodeId, NodeRoute]:
    """Return the route of each node to a volume. It's only direct if that is simulated or was read."""
    reported = _reported_routes(cluster, volume)
    routes = {}
    for node in cluster.nodes.values():
        route = _route_of(node, volume_access(cluster, node.id, volume))
        if route is NodeRoute.DIRECT:
            route = reported.get(node.name, route)
        routes[node.id] = route
    return routes


def lun_reach(cluster: Cluster, lun: Lun, rates: Mapping[NodeId, float]) -> StorageReach:
    """Return how the nodes reach a LUN that isn't shared: only its owner does."""
    nodes = []
    for node in cluster.member_nodes:
        if node.id == lun.owner:
            route = _route_of(node, lun_access(cluster, node.id, lun))
            nodes.append(NodeReach(node.name, route, node.id, tr("Owner"), bytes_per_second=rates.get(node.id)))
        elif node.id == lun.moving_to:
            nodes.append(NodeReach(node.name, NodeRoute.WAITING, node.id))
        elif node.is_up:
            nodes.append(NodeReach(node.name, NodeRoute.NOT_OWNER, node.id))
        else:
            nodes.append(NodeReach(node.name, NodeRoute.DOWN, node.id))
    reach = StorageReach(lun.name, _gathered(nodes), *_lun_sentence(nodes))
    return _with_looks(cluster, reach, Ref(Kind.LUN, lun.id))


def _with_looks(cluster: Cluster, reach: StorageReach, storage: Ref) -> StorageReach:
    nodes = tuple(
        node if node.node is None else replace(node, drawing=look_of(cluster, node_ref(node.node)).drawing)
        for node in reach.nodes
    )
    return replace(reach, nodes=nodes, drawing=look_of(cluster, storage).drawing)


def _route_of(node: Node, access: Access) -> NodeRoute:
    if access is Access.NONE and not node.has_power:
        return NodeRoute.DOWN
    if access is Access.DIRECT and node.unanswered_since_ns is not None:
        return NodeRoute.UNKNOWN
    return _ROUTES[access]


def _reported_routes(cluster: Cluster, volume: Volume) -> dict[str, NodeRoute]:
    """Return, by name, the nodes that have direct access in the lab, but not surely in the cluster that was read."""
    routes = {}
    if not source_of(cluster, RecordFact.DIRECT_ACCESS, volume).is_known:
        routes = {node.name: NodeRoute.UNKNOWN for node in cluster.nodes.values()}
    others = [node.name for node in cluster.nodes.values() if node.id != volume.coordinator]
    faults = [fault for fault in open_faults(cluster) if fault.part == volume.name]
    if any(fault.kind is BadState.REFS_ON_SAN for fault in faults):
        routes.update(dict.fromkeys(others, NodeRoute.REDIRECTED))
    for fault in faults:
        if fault.kind is BadState.VOLUME_FILTERED and fault.name in others:
            routes[fault.name] = NodeRoute.REDIRECTED
        elif fault.kind is BadState.VOLUME_PAUSED:
            routes[fault.name] = NodeRoute.CUT_OFF
    return routes


def _gathered(nodes: list[NodeReach]) -> tuple[NodeReach, ...]:
    """Of many nodes, the coordinator and a few in trouble keep their boxes. The others share one for each route."""
    if len(nodes) <= MAX_BOXES:
        return tuple(nodes)
    singled_out = [node for node in nodes if node.role]
    unusual = [node for node in nodes if not node.role and node.route not in (NodeRoute.DIRECT, NodeRoute.NOT_OWNER)]
    if len(unusual) <= _MAX_SINGLED_OUT:
        singled_out += unusual
    by_route: dict[NodeRoute, list[NodeReach]] = {}
    for node in nodes:
        if node not in singled_out:
            by_route.setdefault(node.route, []).append(node)
    return (*map(_together, by_route.values()), *singled_out)


def _together(nodes: list[NodeReach]) -> NodeReach:
    if len(nodes) == 1:
        return nodes[0]
    have_lost_paths = all(node.has_lost_path for node in nodes)
    group = NodeReach(tr("{count} nodes", count=len(nodes)), nodes[0].route, has_lost_path=have_lost_paths)
    rates = [node.bytes_per_second for node in nodes if node.bytes_per_second is not None]
    if not rates:
        return group
    return replace(group, bytes_per_second=sum(rates))


def _volume_sentence(cluster: Cluster, volume: Volume, nodes: list[NodeReach]) -> tuple[str, Rating]:
    def names_with(*routes: NodeRoute) -> list[str]:
        return [node.name for node in nodes if node.route in routes]

    if len(names_with(NodeRoute.CUT_OFF, NodeRoute.DOWN)) == len(nodes):
        return tr("No node can access it."), Rating.BAD
    if cut_off := names_with(NodeRoute.CUT_OFF):
        # What the cluster has only reported is a warning, as in Health.
        reported = _reported_routes(cluster, volume)
        is_only_reported = all(reported.get(name) is NodeRoute.CUT_OFF for name in cut_off)
        rating = Rating.WARNING if is_only_reported else Rating.BAD
        return tr("{nodes} can't access it.", nodes=list_names(cut_off, 2)), rating
    if names_with(NodeRoute.WAITING):
        return tr("Reads and writes wait for the next coordinator."), Rating.WARNING
    if names_with(NodeRoute.REDIRECTED):
        return _redirection_sentence(volume, nodes), Rating.WARNING
    if unknown := names_with(NodeRoute.UNKNOWN):
        return tr("The access of {nodes} wasn't read.", nodes=list_names(unknown, 3)), Rating.UNKNOWN
    count = len(names_with(NodeRoute.DIRECT))
    return counted(
        count, "One node can read and write it.", "{count} nodes can read and write it at once."
    ), Rating.GOOD


def _redirection_sentence(volume: Volume, nodes: list[NodeReach]) -> str:
    coordinator = next((node.name for node in nodes if node.role), tr("the coordinator"))
    if volume.state is VolumeState.REDIRECTED:
        return tr("Redirected access is on, so all traffic goes through {node}.", node=coordinator)
    redirected = [node for node in nodes if node.route is NodeRoute.REDIRECTED]
    names = list_names([node.name for node in redirected], 2)
    if not all(node.has_lost_path for node in redirected):
        return tr("The traffic of {nodes} goes through {node} over the network.", nodes=names, node=coordinator)
    return counted(
        len(redirected),
        "{nodes} has no path, and goes through {node} over the network.",
        "{nodes} have no path, and go through {node} over the network.",
        nodes=names,
        node=coordinator,
    )


def _lun_sentence(nodes: list[NodeReach]) -> tuple[str, Rating]:
    owner = next((node for node in nodes if node.role), None)
    if owner is None:
        return tr("No node owns it."), Rating.UNKNOWN
    if any(node.route is NodeRoute.WAITING for node in nodes):
        return tr("It's changing hands. Meanwhile, no node can read or write it."), Rating.WARNING
    if owner.route is NodeRoute.UNKNOWN:
        return tr("Its owner {node} doesn't answer.", node=owner.name), Rating.UNKNOWN
    if owner.route is not NodeRoute.DIRECT:
        return tr("Its owner {node} can't access it.", node=owner.name), Rating.BAD
    return tr("Only {node} can read and write it, until it's handed over.", node=owner.name), Rating.GOOD


def _copies(cluster: Cluster, volume: PoolVolume) -> tuple[bool, ...]:
    """Data is spread over all nodes, so each node that is away or behind leaves one more copy incomplete."""
    count = _COPIES.get(volume.resiliency, 0)
    whole_nodes = {*present_outage(cluster).nodes, *(repair.node for repair in volume.repairs if not repair.drive)}
    incomplete = len(whole_nodes | {repair.node for repair in volume.repairs})
    if volume.resiliency.is_nested:
        incomplete += len(whole_nodes)
    if health(cluster)[volume.lun] is not Health.HEALTHY:
        incomplete = max(1, incomplete)
    if not cluster.luns[volume.lun].up:
        incomplete = count
    return tuple(number < count - incomplete for number in range(count))
