"""Describes a Storage Spaces Direct pool: the health of its volumes, the state of its drives, and its repairs."""

from math import inf

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Drive, DriveKey, DriveState, Health, Media, Resiliency, StoragePool
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.storage.pool_health import Loss, RepairProgress, present_outage
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_bytes, format_rate, format_seconds
from hvgui.gui.model.labels.states import part_of
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.checks.storage.pool_checks import rounded

HEALTH_TEXTS = {
    Health.OFFLINE: ("Offline", Rating.BAD),
    Health.REPAIRING: ("Repairing", Rating.WARNING),
    Health.DEGRADED: ("Degraded", Rating.WARNING),
    Health.HEALTHY: ("Healthy", Rating.GOOD),
}
"""Text and tone of each health, in the order in which one stands for the whole pool."""
MEDIA_TITLES = {Media.NVME: "NVMe", Media.SSD: "SSD", Media.HDD: "HDD"}
LOSS_TITLES = {
    Loss.DRIVE: "A drive",
    Loss.NODE: "A node",
    Loss.NODE_AND_DRIVE: "A node and a drive",
    Loss.TWO_NODES: "Two nodes",
    Loss.RACK: "A rack",
}


def health_text(state: Health) -> tuple[str, Rating]:
    """Return a volume's health as text, with its tone."""
    word, tone = HEALTH_TEXTS[state]
    return tr(word), tone


def resiliency_text(resiliency: Resiliency, mirror_share: float) -> str:
    """Return the name of a resiliency, with the share of its mirror part if it has one."""
    if not resiliency.has_mirror_share:
        return tr(resiliency.title)
    return tr("{title} ({percent} % mirror)", title=tr(resiliency.title), percent=round(100 * mirror_share))


def drive_title(drive: Drive) -> str:
    """Return what kind of drive it is: `3.49 TB SSD`, or `1.46 TB NVMe cache`."""
    template = "{size} {media} cache" if drive.is_cache else "{size} {media}"
    return tr(template, size=format_bytes(drive.size_bytes), media=MEDIA_TITLES[drive.media])


def missing_bytes(pool: StoragePool) -> dict[DriveKey, float]:
    """Return what remains to be copied to each drive. Number 0 stands for all drives of a node."""
    bytes_by_drive: dict[DriveKey, float] = {}
    for volume in pool.volumes:
        for repair in volume.repairs:
            key = (repair.node, repair.drive)
            bytes_by_drive[key] = bytes_by_drive.get(key, 0.0) + repair.left_bytes
    return bytes_by_drive


def node_drives_text(cluster: Cluster, node: NodeId) -> tuple[str, Tone]:
    """Return what a node contributes to the pool, with its tone."""
    pool, record = cluster.pool, cluster.nodes[node]
    if not pool.drives_of(node):
        return tr("No drives"), Ink.MUTED
    if not record.is_member:
        return tr("Evicted"), Rating.BAD
    if node in present_outage(cluster).nodes:
        if record.is_starting:
            return tr("Joining"), Rating.IN_PROGRESS
        if not record.has_power:
            return tr("Down"), Rating.BAD
        return tr("Suspended" if node in pool.in_maintenance else "Unavailable"), Rating.WARNING
    return _working_drives_text(cluster, node)


def _working_drives_text(cluster: Cluster, node: NodeId) -> tuple[str, Tone]:
    pool = cluster.pool
    drives = pool.drives_of(node)
    working = sum(drive.state is DriveState.OK for drive in drives)
    if working == len(drives) and any(behind == node for behind, _ in missing_bytes(pool)):
        return tr("Catching up"), Rating.IN_PROGRESS
    if working == len(drives) and (weak := sum(bool(drive.warning) for drive in drives)):
        return counted(weak, "{count} drive at risk", "{count} drives at risk"), Rating.WARNING
    text = tr("{working} of {count} drives", working=working, count=len(drives))
    text = with_pool_mark(text, cluster)
    return text, Ink.MUTED if working == len(drives) else Rating.BAD


def repair_span(progress: RepairProgress) -> str:
    """Return the estimated time that a repair still takes. Empty if a part of it waits."""
    if progress.seconds_left == inf:
        return ""
    seconds = rounded(progress.seconds_left)
    if seconds < 60:
        return tr("{count} s", count=round(seconds))
    return format_seconds(seconds)


def copied_text(progress: RepairProgress) -> str:
    """Return a repair's bytes and speed: `310 of 720 GB, 620 MB/s`."""
    copied = part_of(progress.done_bytes, progress.total_bytes)
    if progress.bytes_per_second:
        return f"{copied}, {format_rate(progress.bytes_per_second)}"
    return copied


def repair_text(progress: RepairProgress) -> str:
    """Return a repair's bytes, speed and time left, or what is missing while it waits."""
    if not progress.bytes_per_second:
        return tr("Waiting, {size} to copy", size=format_bytes(progress.total_bytes - progress.done_bytes))
    span = repair_span(progress)
    if span:
        return tr("{copied}, about {span} left", copied=copied_text(progress), span=span)
    return copied_text(progress)


def repair_share(progress: RepairProgress) -> float:
    """Return how much of a repair is done, from 0 to 1."""
    if progress.total_bytes:
        return progress.done_bytes / progress.total_bytes
    return 0.0
