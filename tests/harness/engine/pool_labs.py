"""Clusters with Storage Spaces Direct."""

import functools
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import DriveState, PoolVolume, Resiliency
from hvgui.cluster.rules.quorum import model_of, quorum_status
from hvgui.exchange.building.lab_plan import HYPERCONVERGED, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster


@functools.cache
def pool_record(nodes: int = 4, resiliency: Resiliency | None = None, vms: int = 0, **plan: Any) -> ClusterRecord:
    """A cluster on 2025 with two volumes. With four copies, its nodes are in two racks."""
    has_racks = resiliency is Resiliency.FOUR_COPIES
    given = {"volumes": 2, "sites": 1 + has_racks, "video": False, **plan}
    wanted = replace(HYPERCONVERGED, nodes=nodes, resiliency=resiliency, machines=typical_vm_mix(vms), **given)
    record = build_lab_cluster(wanted)
    if has_racks:
        record = replace(record, nodes=tuple(replace(node, site="", rack=node.site) for node in record.nodes))
    return record


def should_be_online(cluster: Cluster, volume: PoolVolume) -> bool:
    """The rules of a pool on nodes without racks, counted drive by drive and independently of the product."""
    pool = cluster.pool
    active = {node for node in quorum_status(cluster).active if cluster.nodes[node].silent_since_ns is None}
    there = [one for one in pool.drives if one.node in active - {*pool.in_maintenance} and one.state is DriveState.OK]
    stale = {(one.node, one.drive) for one in volume.repairs}
    lacking = [
        one
        for one in pool.drives
        if one.key in stale or (one.node, 0) in stale or (one not in there and one.state is not DriveState.RETIRED)
    ]
    witness = model_of(cluster).has_witness
    has_majority = 2 * len(there) + witness > len(pool.drives)
    if witness and any(one.resiliency.is_nested for one in pool.volumes):
        has_majority = any(
            2 * sum(one.node == node for one in there) >= len(pool.drives_of(node)) for node in pool.nodes
        )
    if volume.resiliency.is_nested:
        return has_majority and any(
            sum(1 + one.is_cache for one in lacking if one.node == node) < 2 for node in pool.nodes
        )
    return has_majority and len({one.node for one in lacking}) <= (1 if volume.resiliency is Resiliency.TWO_WAY else 2)
