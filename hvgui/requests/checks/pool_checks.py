"""Checks of a Storage Spaces Direct pool: whether a node may be taken out, and which volumes go offline without it."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from math import inf

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.pool import MAX_POOL_NODES, DriveKey, DriveState, Health
from hvgui.cluster.rules.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.pool_health import (
    PoolOutage,
    has_data,
    health,
    offline_without,
    pool_volume_name,
    present_outage,
    repair_progress,
    why_unhealthy,
)
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.requests.core.problems import Problem, san_name, vm_names, warning


def volume_names(cluster: Cluster, luns: Iterable[LunId]) -> str:
    """Return the names of volumes of the pool as `A`, `A and B`, or `A, B, C, D and 5 more`."""
    return list_names([pool_volume_name(cluster, lun) for lun in luns], 4)


def san_only_problems(cluster: Cluster, san: SanId) -> tuple[Problem, ...]:
    """Refuse SAN-only operations if the storage system is the pool."""
    if not cluster.pool.is_san(san):
        return ()
    text = f"{san_name(cluster, san)} consists of the nodes' own drives, and has no LUNs, paths or settings of a SAN."
    return (Problem("is-pool", text, "Create a volume, or simulate failure of a drive, a node or a network."),)


def unhealthy_problems(cluster: Cluster) -> tuple[Problem, ...]:
    """Refuse to take a node out while a volume isn't healthy, and say what to wait for.

    That includes a node whose own drives are in storage maintenance mode: the drain comes first, then the mode.
    """
    unhealthy = [lun for lun, state in health(cluster).items() if state is not Health.HEALTHY]
    if not unhealthy:
        return ()
    verb = "isn't" if len(unhealthy) == 1 else "aren't"
    text = f"{volume_names(cluster, unhealthy)} {verb} healthy because {why_unhealthy(cluster, unhealthy[0])}."
    return (Problem("volume-not-healthy", text, _remedy(cluster)),)


def _remedy(cluster: Cluster) -> str:
    outage, progress = present_outage(cluster), repair_progress(cluster.pool)
    if cluster.pool.in_maintenance:
        return "Turn off storage maintenance mode, and wait for the repair."
    if outage.nodes:
        return f"Bring {'the node' if len(outage.nodes) == 1 else 'the nodes'} back, and wait for the repair."
    if not has_room_for_repair(cluster.pool):
        return "Replace the failed drive, and wait for the repair."
    if outage.drives or progress.seconds_left == inf:
        return "Wait for the repair. It begins when the drive is replaced, or 15 minutes after it failed."
    left = format_bytes(progress.total_bytes - progress.done_bytes)
    return (
        f"Wait for the repair, which has {left} left and takes about {format_seconds(rounded(progress.seconds_left))}."
    )


def rounded(seconds: float) -> float:
    """Return an estimated duration in whole seconds, or in whole minutes from two minutes on."""
    return max(1.0, round(seconds)) if seconds < 120.0 else 60.0 * round(seconds / 60.0)


def heals_by_itself(cluster: Cluster) -> bool:
    """Return whether every volume will be healthy without intervention."""
    if present_outage(cluster).nodes or Health.OFFLINE in health(cluster).values():
        return False
    is_rebuilding = any(one.is_rebuild for volume in cluster.pool.volumes for one in volume.repairs)
    has_failed = any(drive.state is DriveState.FAILED and not drive.is_cache for drive in cluster.pool.drives)
    return not (is_rebuilding or has_failed) or has_room_for_repair(cluster.pool)


def offline_warnings(
    cluster: Cluster, nodes: Collection[NodeId] = (), drives: Collection[DriveKey] = ()
) -> tuple[Problem, ...]:
    """Warn about the volumes that go offline without these nodes and drives."""
    luns = offline_without(cluster, nodes, drives)
    if not luns:
        return ()
    lacks = why_unhealthy(cluster, luns[0])
    why = f"because {lacks}" if lacks else "because the pool has too few drives left"
    text = f"{volume_names(cluster, luns)} will go offline {why}."
    volumes = [volume.id for volume in cluster.volumes.values() if volume.lun in luns]
    above = {vm for volume in volumes for vm in cluster.vms_on_volume(volume) if cluster.vms[vm].state.holds_memory}
    if above:
        text += (
            f" {vm_names(cluster, sorted(above))} will lose access to {'its' if len(above) == 1 else 'their'} disks."
        )
    return (warning("volumes-go-offline", text, _remedy(cluster) if lacks else ""),)


def leaving_warnings(cluster: Cluster, nodes: Collection[NodeId]) -> tuple[Problem, ...]:
    """Warn about volumes that go offline without these nodes, or that are already unhealthy."""
    offline = offline_warnings(cluster, nodes)
    if offline or not cluster.pool.exists or present_outage(cluster).nodes.issuperset(nodes):
        return offline
    return tuple(warning(one.code, one.message, one.remedy) for one in unhealthy_problems(cluster))


def eviction_warnings(cluster: Cluster, node: NodeId) -> tuple[Problem, ...]:
    """Warn that the pool keeps waiting for the drives of an evicted node."""
    if node not in cluster.pool.nodes:
        return ()
    text = f"The volumes of the pool stay degraded without the drives of {cluster.nodes[node].name}."
    remedy = "Add the node again, or remove its server so that its data is rebuilt on the others."
    return (*offline_warnings(cluster, (node,)), warning("drives-missing", text, remedy))


def removal_problems(cluster: Cluster, node: NodeId) -> tuple[Problem, ...]:
    """Check that the other nodes have all data of a server's drives, and room to rebuild it."""
    pool, refusal = cluster.pool, f"Can't remove {cluster.nodes[node].name} because"
    if node not in pool.nodes:
        return ()
    needing = [volume.lun for volume in pool.volumes if not has_data(cluster, volume, PoolOutage().plus((node,)))]
    if needing:
        text = f"{refusal} it has the last current copy of data of {volume_names(cluster, needing)}."
        return (Problem("last-copy", text, "Add it to the cluster again, and wait for the repair."),)
    if len(pool.nodes) <= 2 or not has_room_for_repair(pool, without=[drive.key for drive in pool.drives_of(node)]):
        text = f"{refusal} the other nodes can't hold all copies of the pool's volumes."
        return (Problem("no-room-for-repair", text, "Add another node first, or add this one again."),)
    return ()


def addition_problems(cluster: Cluster, node: NodeId) -> tuple[Problem, ...]:
    """Check that the pool can take the drives of a new node."""
    pool = cluster.pool
    if not pool.exists or node in pool.nodes:
        return ()
    if len({*pool.nodes, *(one.id for one in cluster.nodes.values() if one.is_member)}) >= MAX_POOL_NODES:
        text = f"Storage Spaces Direct supports up to {MAX_POOL_NODES} nodes."
        return (Problem("too-many-nodes", text, "Evict a node and remove its server first."),)
    if nested := [volume.lun for volume in pool.volumes if volume.resiliency.is_nested]:
        text = f"Can't add a third node because the nested resiliency of {volume_names(cluster, nested)} requires two."
        return (Problem("nested", text),)
    return ()
