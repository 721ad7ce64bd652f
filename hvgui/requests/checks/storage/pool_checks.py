"""Checks of a Storage Spaces Direct pool: whether a node may be taken out, and which volumes go offline without it."""

from collections.abc import Collection, Iterable
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import MAX_POOL_NODES, DriveKey, DriveState, Health
from hvgui.cluster.rules.storage.base_images import vms_needing_volume
from hvgui.cluster.rules.storage.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import (
    PoolOutage,
    drive_name,
    has_data,
    health,
    is_online,
    offline_without,
    pool_quorum,
    pool_volume_name,
    present_outage,
    repair_progress,
    why_unhealthy,
)
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.requests.checks.storage.storage_checks import manual_start_note
from hvgui.requests.core.problems import Problem, as_warning, san_name, vm_names, warning


def volume_names(cluster: Cluster, luns: Iterable[LunId]) -> str:
    """Return the names of volumes of the pool as `A`, `A and B`, or `A, B, C, D and 5 more`."""
    return list_names([pool_volume_name(cluster, lun) for lun in luns], 4)


def san_only_problems(cluster: Cluster, san: SanId) -> tuple[Problem, ...]:
    """Refuse SAN-only operations if the storage system is the pool."""
    if not cluster.pool.is_san(san):
        return ()
    text = f"{san_name(cluster, san)} consists of the nodes' own drives, and has no LUNs, paths or settings of a SAN."
    return (Problem("is-pool", text, "Create a volume, or simulate failure of a drive, a node or a network."),)


def drain_takes_drives(cluster: Cluster, node: NodeId) -> bool:
    """Return whether draining a node now would take its drives out of the pool."""
    pool = cluster.pool
    return cluster.profile.drained_drives.are_out and node in pool.nodes and node not in pool.drained


def drain_problems(cluster: Cluster, node: NodeId) -> tuple[Problem, ...]:
    """Refuse a drain while a volume isn't healthy, or if one can't do without the drives that it takes out."""
    if unhealthy := unhealthy_problems(cluster, (node,)):
        return unhealthy
    if drain_takes_drives(cluster, node):
        return _needed_problems(cluster, node, "drain")
    return ()


def turn_problems(cluster: Cluster, nodes: Iterable[NodeId], *, restarts: bool) -> tuple[Problem, ...]:
    """Refuse maintenance of a node without which volumes go offline, even after all repairs have finished."""
    if not cluster.pool.exists or not (restarts or cluster.profile.drained_drives.are_out):
        return ()
    pool = cluster.pool
    repaired = cluster.fork()
    drives = (
        drive if drive.state is DriveState.OK else replace(drive, state=DriveState.RETIRED) for drive in pool.drives
    )
    volumes = (replace(volume, repairs=()) for volume in pool.volumes)
    repaired.put(replace(pool, drives=tuple(drives), volumes=tuple(volumes), in_maintenance=(), drained=()))
    for node in nodes:
        if problems := _needed_problems(repaired, node, "update"):
            return problems
    return ()


def _needed_problems(cluster: Cluster, node: NodeId, verb: str) -> tuple[Problem, ...]:
    """Refuse an action (`verb`) on a node without which volumes go offline."""
    luns = offline_without(cluster, (node,))
    if not luns:
        return ()
    cause = offline_cause(cluster, luns[0], (node,))
    text = f"Can't {verb} {cluster.nodes[node].name} because {volume_names(cluster, luns)} would go offline"
    return (Problem("volumes-go-offline", f"{text}: {cause.clause}.", cause.remedy),)


class OfflineCause(NamedTuple):
    """Why a volume doesn't survive a loss."""

    clause: str
    """The reason, as a clause that follows "because"."""
    remedy: str
    is_by_design: bool = False
    """Nothing is wrong with the pool, and it isn't meant to survive that loss."""


def offline_cause(
    cluster: Cluster, lun: LunId, nodes: Collection[NodeId] = (), drives: Collection[DriveKey] = ()
) -> OfflineCause:
    """Return why a volume of the pool is offline without these nodes and drives, and what would prevent that."""
    pool = cluster.pool
    loss = PoolOutage().plus(nodes, drives)
    volume = pool.volume(lun)
    if volume is None or volume.is_unprotected:
        return OfflineCause("it has no copies on other nodes", "Move its files to a volume with resiliency.")
    # The cause is found by mending one thing after the other on a copy, until the volume would stay online.
    repaired = cluster.fork()
    intact = replace(volume, repairs=())
    if is_online(repaired, intact, loss):
        return OfflineCause(why_unhealthy(cluster, lun), _remedy(cluster))
    repaired.put(replace(pool, drives=tuple(replace(drive, state=DriveState.OK) for drive in pool.drives)))
    if is_online(repaired, intact, loss):
        names = list_names(
            [drive_name(cluster, drive.key) for drive in pool.drives if drive.state is DriveState.RETIRED]
        )
        return OfflineCause(f"the pool's quorum lacks {names}", f"Replace {names}.")
    if not has_data(repaired, intact, loss):
        return OfflineCause("too few copies are left", "Give the volumes more resiliency.", is_by_design=True)
    if pool_quorum(repaired, loss, has_witness=True).has_quorum:
        return OfflineCause("the pool needs a witness to keep quorum", "Configure a file share or cloud witness.")
    return OfflineCause("the pool has too few drives left", "Add nodes.", is_by_design=True)


def unhealthy_problems(cluster: Cluster, leaving: Collection[NodeId] = ()) -> tuple[Problem, ...]:
    """Refuse to take a node out while a volume isn't healthy, and say what to wait for.

    That includes a node whose own drives are in storage maintenance mode: the drain comes first, then the mode. But
    what the drain of a `leaving` node has taken out doesn't count.
    """
    cluster = _without_drains(cluster, leaving)
    unhealthy = [lun for lun, state in health(cluster).items() if state is not Health.HEALTHY]
    if not unhealthy:
        return ()
    verb = "isn't" if len(unhealthy) == 1 else "aren't"
    text = f"{volume_names(cluster, unhealthy)} {verb} healthy because {why_unhealthy(cluster, unhealthy[0])}."
    return (Problem("volume-not-healthy", text, _remedy(cluster)),)


def _without_drains(cluster: Cluster, nodes: Collection[NodeId]) -> Cluster:
    """Return the cluster as if the drains of these nodes hadn't taken their drives out, unless a volume is offline."""
    pool = cluster.pool
    drained = [node for node in nodes if node in pool.drained]
    if not drained or not all(cluster.luns[volume.lun].up for volume in pool.volumes):
        return cluster
    for node in drained:
        pool = pool.without_maintenance(node)
    volumes = []
    for volume in pool.volumes:
        other_repairs = tuple(repair for repair in volume.repairs if repair.drive or repair.node not in drained)
        volumes.append(replace(volume, repairs=other_repairs))
    after = cluster.fork()
    after.put(replace(pool, volumes=tuple(volumes)))
    return after


def _remedy(cluster: Cluster) -> str:
    """Return what to do or to wait for until all volumes are healthy."""
    outage = present_outage(cluster)
    progress = repair_progress(cluster.pool)
    if paused := [cluster.nodes[node].name for node in cluster.pool.drained if cluster.nodes[node].is_up]:
        return f"Resume {list_names(paused)}, and wait for the repair."
    if cluster.pool.in_maintenance != cluster.pool.drained:
        return "Resume the drives, and wait for the repair."
    if outage.nodes:
        return f"Bring {plural(len(outage.nodes), 'the node', 'the nodes')} back, and wait for the repair."
    if not has_room_for_repair(cluster.pool):
        return f"Replace the {_lost_drive_noun(cluster)}, and wait for the repair."
    if outage.drives or progress.seconds_left == inf:
        has_lost_drive = any(drive.state is not DriveState.OK and not drive.is_intact for drive in cluster.pool.drives)
        start = " It begins when the drive is replaced, or 15 minutes after it failed." if has_lost_drive else ""
        return f"Wait for the repair.{start}"
    left = format_bytes(progress.total_bytes - progress.done_bytes)
    return (
        f"Wait for the repair, which has {left} left and takes about {format_seconds(rounded(progress.seconds_left))}."
    )


def _lost_drive_noun(cluster: Cluster) -> str:
    lost = [drive for drive in cluster.pool.drives if drive.state is not DriveState.OK]
    return "retired drive" if lost and all(drive.is_intact for drive in lost) else "failed drive"


def rounded(seconds: float) -> float:
    """Return an estimated duration in whole seconds, or in whole minutes from two minutes on."""
    if seconds < 120.0:
        return max(1.0, round(seconds))
    return 60.0 * round(seconds / 60.0)


def heals_by_itself(cluster: Cluster, leaving: Collection[NodeId] = ()) -> bool:
    """Return whether every volume will be healthy without intervention, apart from the drains of `leaving` nodes."""
    cluster = _without_drains(cluster, leaving)
    if present_outage(cluster).nodes or Health.OFFLINE in health(cluster).values():
        return False
    is_rebuilding = any(repair.is_rebuild for volume in cluster.pool.volumes for repair in volume.repairs)
    has_failed = any(drive.state is DriveState.FAILED and not drive.is_cache for drive in cluster.pool.drives)
    return not (is_rebuilding or has_failed) or has_room_for_repair(cluster.pool)


def offline_warnings(
    cluster: Cluster, nodes: Collection[NodeId] = (), drives: Collection[DriveKey] = ()
) -> tuple[Problem, ...]:
    """Warn about the volumes that go offline without these nodes and drives."""
    luns = offline_without(cluster, nodes, drives)
    if not luns:
        return ()
    cause = offline_cause(cluster, luns[0], nodes, drives)
    text = f"{volume_names(cluster, luns)} will go offline because {cause.clause}."
    volumes = [volume.id for volume in cluster.volumes.values() if volume.lun in luns]
    users = {vm for volume in volumes for vm in vms_needing_volume(cluster, volume)}
    affected = {vm for vm in users if cluster.vms[vm].state.holds_memory}
    if affected:
        names = vm_names(cluster, sorted(affected))
        text += f" {names} will lose access to {plural(len(affected), 'its', 'their')} disks."
        text = f"{text} {manual_start_note(cluster)}".rstrip()
    return (
        warning(
            "volumes-go-offline", text, "" if cause.is_by_design else cause.remedy, subject=volume_names(cluster, luns)
        ),
    )


def leaving_warnings(cluster: Cluster, nodes: Collection[NodeId]) -> tuple[Problem, ...]:
    """Warn about volumes that go offline without these nodes, or that are already unhealthy."""
    offline = offline_warnings(cluster, nodes)
    if offline or not cluster.pool.exists or present_outage(cluster).nodes.issuperset(nodes):
        return offline
    return tuple(as_warning(problem, cluster.name) for problem in unhealthy_problems(cluster))


def eviction_warnings(cluster: Cluster, node: NodeId) -> tuple[Problem, ...]:
    """Warn that the pool keeps waiting for the drives of an evicted node."""
    if node not in cluster.pool.nodes:
        return ()
    text = f"The volumes of the pool stay degraded without the drives of {cluster.nodes[node].name}."
    remedy = "Add the node again, or remove its server so that its data is rebuilt on the others."
    return (
        *offline_warnings(cluster, (node,)),
        warning("drives-missing", text, remedy, subject=cluster.nodes[node].name),
    )


def removal_problems(cluster: Cluster, node: NodeId) -> tuple[Problem, ...]:
    """Check that the other nodes have all data of a server's drives, and room to rebuild it."""
    pool = cluster.pool
    refusal = f"Can't remove {cluster.nodes[node].name} because"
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
    if len({*pool.nodes, *(node.id for node in cluster.member_nodes)}) >= MAX_POOL_NODES:
        text = f"Storage Spaces Direct supports up to {MAX_POOL_NODES} nodes."
        return (Problem("too-many-nodes", text, "Evict a node and remove its server first."),)
    if nested := [volume.lun for volume in pool.volumes if volume.resiliency.is_nested]:
        text = f"Can't add a third node because the nested resiliency of {volume_names(cluster, nested)} requires two."
        return (Problem("nested", text),)
    return ()
