"""Finds what has failed in the selected objects, for the command Restore."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import DriveState
from hvgui.cluster.rules.fault_domains import places
from hvgui.gui.model.objects import Kind, Ref, drive_ref, link_ref, node_ref, place_ref
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import RestorePlace
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.network.cluster_networks import HealNetwork, RestoreLink, SetHeartbeatLoss
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.storage.pool import RestoreDrive
from hvgui.requests.storage.sans import RestoreLun, RestorePath, RestoreSan

RESTORABLE = frozenset(
    {
        *(Kind.CLUSTER, Kind.NODE, Kind.PLACE),
        *(Kind.NETWORKS, Kind.NETWORK, Kind.LINK),
        *(Kind.SAN, Kind.LUN, Kind.VOLUME, Kind.POOL, Kind.DRIVE),
    }
)
_Repair = tuple[Request, tuple[Ref, ...]]
"""A request, and the objects for which it's offered."""


def repairs_for(cluster: Cluster, refs: Sequence[Ref]) -> tuple[Request, ...]:
    """Return the requests that end the failures of these objects and their parts. For the cluster, those are all."""
    selected = set(refs)
    # Storage and networks come first, so that nodes find them when they start.
    repairs = [*_of_storage(cluster), *_of_networks(cluster), *_of_nodes(cluster)]
    if Ref(Kind.CLUSTER) in selected:
        requests = [request for request, _ in repairs]
    else:
        requests = [request for request, objects in repairs if not selected.isdisjoint(objects)]
        selected_places = [place for place in places(cluster) if place_ref(place) in selected]
        requests += [RestorePlace(place.site, place.rack, place.chassis) for place in selected_places]
    return tuple(request for request in requests if not request.refusals(cluster))


def _of_storage(cluster: Cluster) -> Iterator[_Repair]:
    for san in cluster.sans.values():
        if not san.up:
            yield RestoreSan(san.id), (Ref(Kind.SAN, san.id),)
    for lun in cluster.luns.values():
        if not lun.up:
            volumes = [Ref(Kind.VOLUME, volume.id) for volume in cluster.volumes.values() if volume.lun == lun.id]
            yield RestoreLun(lun.id), (Ref(Kind.LUN, lun.id), *volumes)
    for path in cluster.paths.values():
        if not path.up:
            yield RestorePath(path.node, path.san), (node_ref(path.node), Ref(Kind.SAN, path.san))
    for drive in cluster.pool.drives:
        if drive.state is not DriveState.OK:
            yield RestoreDrive(*drive.key), (drive_ref(drive.key), Ref(Kind.POOL, cluster.pool.san))
    if not cluster.quorum.share_up:
        yield RestoreWitnessShare(), ()


def _of_networks(cluster: Cluster) -> Iterator[_Repair]:
    for network in cluster.networks.values():
        objects: tuple[Ref, ...] = (Ref(Kind.NETWORKS), Ref(Kind.NETWORK, network.id))
        if network.partition or network.is_reported_partitioned:
            yield HealNetwork(network.id), objects
        if network.heartbeat_loss:
            yield SetHeartbeatLoss(network.id, 0.0), objects
    for (node, network_id), link in cluster.links.items():
        if link.up and not link.heartbeat_loss:
            continue
        objects = (Ref(Kind.NETWORKS), Ref(Kind.NETWORK, network_id), link_ref(node, network_id), node_ref(node))
        if not link.up:
            yield RestoreLink(node, network_id), objects
        if link.heartbeat_loss:
            yield SetHeartbeatLoss(network_id, 0.0, node), objects


def _of_nodes(cluster: Cluster) -> Iterator[_Repair]:
    for node in cluster.nodes.values():
        if not node.has_power:
            yield PowerOnNode(node.id), (node_ref(node.id),)
