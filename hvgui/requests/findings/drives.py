"""Findings on the drives of a pool: those that fail, too few copies on them, and too little space."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Drive, DriveState, Health, Resiliency
from hvgui.cluster.results.severity import Urgency, critical_if
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.storage.base_images import vms_needing_volume
from hvgui.cluster.rules.storage.pool_capacity import has_room_for_repair, unallocated_bytes
from hvgui.cluster.rules.storage.pool_health import drive_name, drive_warning, health, offline_without
from hvgui.cluster.rules.storage.thin_volumes import allocated_share, is_above_alert, is_full
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.requests.checks.storage.pool_checks import volume_names
from hvgui.requests.core.problems import capitalized
from hvgui.requests.findings.parts import WARNING, about, key_of, of_node, of_pool, of_volume
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject


def weak_drive_findings(cluster: Cluster, _effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on drives with a warning. The pool needs them most while any node is out."""
    return (weak_drive(cluster, drive) for drive in weak_drives(cluster))


_RETIRED_ADVICE = (
    "Find out why first, because Windows also retires drives for their latency or for lost contact. "
    "Then replace it, or return a capacity drive with Set-PhysicalDisk -Usage AutoSelect."
)


def weak_drives(cluster: Cluster) -> list[Drive]:
    """Return the drives with a warning whose node is still there."""
    return [drive for drive in cluster.pool.weak_drives if drive.node in cluster.nodes]


def weak_drive(cluster: Cluster, drive: Drive, repair_seconds: float | None = None) -> HealthFinding:
    """Return the finding on a drive with a warning. `repair_seconds`: from a trial of its failure."""
    this_drive = (drive.key,)
    others = (node for node in cluster.up_nodes if node.id != drive.node)
    offline_with_node = next(
        (luns for node in others if (luns := offline_without(cluster, (node.id,), this_drive))), ()
    )
    if luns := offline_without(cluster, (), this_drive):
        consequence = f"If it fails, {go_offline(cluster, luns)}."
    elif offline_with_node:
        consequence = f"If it fails while another node is down, {go_offline(cluster, offline_with_node)}."
    elif not drive.is_cache and not has_room_for_repair(cluster.pool, without=this_drive):
        consequence = "If it fails, the volumes stay degraded until it's replaced."
    else:
        how_long = f"for {about(repair_seconds)}" if repair_seconds else "until it's rebuilt"
        consequence = f"If it fails, the volumes are degraded {how_long}, and no node can be drained."
    title = capitalized(drive_warning(cluster, drive))
    return drive_finding(cluster, drive, title, consequence, is_critical=True)


def failed_drives(cluster: Cluster) -> Iterator[tuple[Drive, HealthFinding]]:
    """Yield each failed or retired drive with its finding, which is critical until the volumes are healthy."""
    failed = [
        drive for drive in cluster.pool.drives if drive.state is not DriveState.OK and drive.node in cluster.nodes
    ]
    if not failed:
        return
    is_degraded = any(state is not Health.HEALTHY for state in health(cluster).values())
    if is_degraded and not has_room_for_repair(cluster.pool):
        consequence = "The pool has no room to rebuild it, so its volumes stay degraded."
    elif is_degraded:
        consequence = "The volumes are degraded until it's rebuilt. Don't take out a node meanwhile."
    elif has_room_for_repair(cluster.pool, one_more=True):
        consequence = "All volumes are healthy, but the pool has less room."
    else:
        consequence = "The pool has no room left to rebuild another drive."
    for drive in failed:
        name = drive_name(cluster, drive.key)
        title = f"{capitalized(name)} {'is retired' if drive.is_intact else 'has failed'}"
        finding = drive_finding(cluster, drive, title, consequence, is_critical=is_degraded)
        yield drive, replace(finding, fix=HealthFix(_RETIRED_ADVICE)) if drive.is_intact else finding


def drive_finding(cluster: Cluster, drive: Drive, title: str, consequence: str, *, is_critical: bool) -> HealthFinding:
    """Return a finding that a drive has to be replaced."""
    name = drive_name(cluster, drive.key)
    still_works = drive.state is DriveState.OK
    description = ", ".join(filter(None, (drive.model, drive.serial and f"serial number {drive.serial}")))
    return HealthFinding(
        key_of("drive-failing" if still_works else "drive-failed", drive.serial or name),
        critical_if(is_critical),
        title,
        consequence,
        (HealthObject("drive", capitalized(name), drive.node, drive.number), of_node(cluster.nodes[drive.node])),
        HealthFix(f"Replace {name}."),
        Urgency.SOON if still_works else Urgency.NOW,
        details=(f"The drive is {description}.",) if description else (),
        explains=() if still_works else ("pool-reserve",),
    )


def two_copies_findings(cluster: Cluster, _effect: Effect | None = None) -> Iterator[HealthFinding]:
    """Yield a finding if volumes in use have two copies, although there are nodes for three."""
    pool = cluster.pool
    if len(pool.nodes) < 3 or pool.spans_racks or cluster.pool_doubt:
        return
    used = {volume.lun for volume in cluster.volumes.values() if vms_needing_volume(cluster, volume.id)}
    two_way = (volume for volume in pool.volumes if volume.resiliency is Resiliency.TWO_WAY)
    if luns := [volume.lun for volume in two_way if volume.lun in used and not volume.is_unprotected]:
        yield HealthFinding(
            "two-copies",
            WARNING,
            f"{volume_names(cluster, luns)} {plural(len(luns), 'has', 'have')} only two copies",
            f"If a drive fails while another node is down, as in a patch night, {go_offline(cluster, luns)}.",
            tuple(of_volume(volume) for volume in cluster.volumes.values() if volume.lun in luns),
            HealthFix(f"Move {plural(len(luns), 'its', 'their')} VMs to a three-way mirror."),
            Urgency.IN_MAINTENANCE,
        )


def full_pool_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the finding on the pool's space, if an effect writes to a thin volume."""
    thin = {volume.lun for volume in cluster.pool.thin_volumes}
    if any(cluster.volumes[volume].lun in thin for volume in effect.volumes) and (finding := full_pool(cluster)):
        yield finding


def full_pool(cluster: Cluster) -> HealthFinding | None:
    """Return the finding on a pool that is running out of space for its thin volumes."""
    pool = cluster.pool
    if not pool.thin_volumes or not (is_full(pool) or is_above_alert(pool)):
        return None
    names = volume_names(cluster, [volume.lun for volume in pool.thin_volumes])
    if is_full(pool):
        title = "The pool is full"
        consequence = f"VMs on {names} are paused as soon as their disks grow, whatever is free there."
    else:
        title = f"The pool is {format_percent(allocated_share(pool))} full"
        consequence = f"VMs on {names} are paused when the last {format_bytes(unallocated_bytes(pool))} are used."
    fix = HealthFix("Delete checkpoints and unused disks on the thin volumes, or add drives or a node.")
    return HealthFinding("pool-space", critical_if(is_full(pool)), title, consequence, (of_pool(cluster),), fix)


def go_offline(cluster: Cluster, luns: Sequence[LunId]) -> str:
    """Return the clause that volumes go offline."""
    return f"{volume_names(cluster, luns)} {plural(len(luns), 'goes', 'go')} offline"
