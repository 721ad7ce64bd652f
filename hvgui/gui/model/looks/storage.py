"""The looks of volumes, LUNs, storage systems, a pool's drives and a VM's disks."""

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import Lun, LunUse, NodeDrive, San, Slot, Volume, VolumeState
from hvgui.cluster.records.storage_pool import Drive, DriveKey, DriveState, Health
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import is_pool_state_old, is_volume_state_unread
from hvgui.cluster.rules.storage.pool_health import health, present_outage
from hvgui.cluster.rules.storage.storage_access import lun_is_online, volume_state
from hvgui.cluster.rules.storage.volume_space import rating_of_share
from hvgui.cluster.values.ids import LunId, VmId
from hvgui.cluster.values.units import format_percent
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.pool_states import HEALTH_TEXTS, health_text, missing_bytes
from hvgui.gui.model.labels.storage import disk_text
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.objects import Kind
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.verdicts.storage_statements import fullness

_State = tuple[str, Rating]
_VOLUME_STATES = {
    VolumeState.DIRECT: ("Online", Rating.GOOD),
    VolumeState.REDIRECTED: ("Redirected", Rating.WARNING),
    VolumeState.MAINTENANCE: ("Maintenance mode", Rating.WARNING),
    VolumeState.OFFLINE: ("Offline", Rating.BAD),
}


def volume_look(cluster: Cluster, volume: Volume) -> Look:
    """Return the access to a volume, or in a pool its health. The remark is about its space."""
    # The use of a volume changes every second, and the rest rarely does.
    parts = (volume.going, volume.size_bytes, source_of(cluster, Input.VOLUME_SIZE, volume))
    look = cached(cluster, (volume_look, volume.id), partial(_find_volume_look, cluster, volume), *parts)
    space = fullness(volume)
    if look.remark or not space.is_trouble:
        return look
    share = format_percent(volume.used_bytes / max(1, volume.size_bytes))
    return look.with_remark(tr("{share} full", share=share), space)


def lun_look(cluster: Cluster, lun: Lun) -> Look:
    """Return whether a LUN is online. One in a pool has the same trouble as its volume."""
    look = _look(Kind.LUN.icon, _lun_state(cluster, lun)).unless_unanswered(is_unanswered(cluster))
    if cluster.pool.is_san(lun.san):
        look = _unless_pool_is_unread(cluster, look)
    return look.unless_assumed(_is_lun_state_assumed(cluster, lun))


def san_look(san: San) -> Look:
    """Return whether a SAN works."""
    if not san.up:
        return _look(Kind.SAN.icon, (tr("Failed"), Rating.BAD))
    if not is_simulated():
        return _look(Kind.SAN.icon, (tr("Only known through its LUNs"), Rating.UNKNOWN))
    return _look(Kind.SAN.icon, (tr("Up"), Rating.GOOD))


def pool_look(cluster: Cluster) -> Look:
    """Return the state of the whole pool. It's degraded without a drive even if it has no volume."""
    return cached(cluster, pool_look, partial(_find_pool_look, cluster))


def drive_look(cluster: Cluster, drive: DriveKey) -> Look:
    """Return the state of a drive of the pool."""
    return cached(cluster, drive_look, partial(_find_drive_looks, cluster))[drive]


def disk_look(cluster: Cluster, vm: VmId, slot: Slot) -> Look:
    """Return how a VM accesses one of its disks."""
    record = cluster.vms[vm]
    disk = {disk.slot: disk for disk in record.disks}[slot]
    return _look(Kind.DISK.icon, disk_text(cluster, record.owner, disk))


def _look(icon: str, state: _State) -> Look:
    text, rating = state
    return Look(text, icon, rating, is_quiet=True)


def _find_pool_look(cluster: Cluster) -> Look:
    return _unless_pool_is_unread(cluster, _look(Kind.POOL.icon, _pool_state(cluster)))


def _find_volume_look(cluster: Cluster, volume: Volume) -> Look:
    look = _look(Kind.VOLUME.icon, _volume_state(cluster, volume))
    look = look.unless_unanswered(not is_simulated() and is_volume_state_unread(cluster, volume.id))
    if cluster.pool.volume(volume.lun) is not None:
        look = _unless_pool_is_unread(cluster, look)
    look = look.unless_assumed(source_of(cluster, Topic.VOLUME_STATES, volume) is Source.FAILED)
    if source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        return look.with_remark(tr("Size not read"), Rating.UNKNOWN)
    return look


def _volume_state(cluster: Cluster, volume: Volume) -> _State:
    if volume.going is VolumeState.MAINTENANCE:
        return tr("Turning on maintenance mode"), Rating.WARNING
    if volume.going is not None:
        return tr("Taking offline"), Rating.WARNING
    if volume.moving_to is not None:
        return tr("Moving to {node}", node=node_name(cluster, volume.moving_to)), Rating.WARNING
    state = volume_state(cluster, volume)
    in_pool = _health_in_pool(cluster, volume.lun)
    if in_pool is not None and state is VolumeState.DIRECT:
        return health_text(in_pool)
    word, rating = _VOLUME_STATES[state]
    return tr(word), rating


def _lun_state(cluster: Cluster, lun: Lun) -> _State:
    if not lun.up or not cluster.sans[lun.san].up:
        return tr("Offline" if cluster.pool.is_san(lun.san) else "Failed"), Rating.BAD
    if lun.moving_to is not None:
        return tr("Moving to {node}", node=node_name(cluster, lun.moving_to)), Rating.WARNING
    if not lun_is_online(cluster, lun.id):
        return tr("Offline"), Rating.BAD
    in_pool = _health_in_pool(cluster, lun.id)
    if in_pool is not None and in_pool is not Health.HEALTHY:
        return health_text(in_pool)
    return tr("Online"), Rating.GOOD


def _health_in_pool(cluster: Cluster, lun: LunId) -> Health | None:
    return cached(cluster, health, partial(health, cluster)).get(lun)


def _is_lun_state_assumed(cluster: Cluster, lun: Lun) -> bool:
    """The state of a LUN that carries a volume is read with that volume."""
    if source_of(cluster, Topic.VOLUME_STATES) is Source.FAILED:
        for volume in cluster.volumes.values():
            if volume.lun == lun.id:
                return source_of(cluster, Topic.VOLUME_STATES, volume) is Source.FAILED
    return lun.use is not LunUse.SHARED_VOLUME and source_of(cluster, Topic.CLUSTER_DISKS) is Source.FAILED


def _pool_state(cluster: Cluster) -> _State:
    states = set(health(cluster).values())
    if Health.OFFLINE in states and len(states) > 1:
        return tr("Partly offline"), Rating.BAD
    states.add(Health.DEGRADED if present_outage(cluster) else Health.HEALTHY)
    state = next(state for state in HEALTH_TEXTS if state in states)
    retired = sum(drive.state is DriveState.RETIRED for drive in cluster.pool.drives)
    if state is Health.HEALTHY and retired:
        return counted(retired, "{count} drive retired", "{count} drives retired"), Rating.WARNING
    if state is Health.HEALTHY and (weak := cluster.pool.weak_drives):
        return counted(len(weak), "{count} drive at risk", "{count} drives at risk"), Rating.WARNING
    return health_text(state)


def _find_drive_looks(cluster: Cluster) -> dict[DriveKey, Look]:
    pool = cluster.pool
    away = present_outage(cluster).nodes
    missing = missing_bytes(pool)

    def state_of(drive: Drive) -> _State:
        if drive.state is not DriveState.OK:
            rating = Rating.WARNING if drive.is_intact else Rating.BAD
            return tr("Failed" if drive.state is DriveState.FAILED else "Retired"), rating
        if drive.node in pool.in_maintenance:
            return tr("Suspended"), Rating.WARNING
        if drive.node in away:
            return tr("Lost communication"), Rating.WARNING
        if drive.warning:
            return drive.warning, Rating.WARNING
        if drive.key in missing or ((drive.node, 0) in missing and not drive.is_cache):
            return tr("Catching up"), Rating.IN_PROGRESS
        return tr("OK"), Rating.GOOD

    states = {drive.key: state_of(drive) for drive in pool.drives}
    looks = {state: _unless_pool_is_unread(cluster, _look(Kind.DRIVE.icon, state)) for state in set(states.values())}
    return {drive: looks[state] for drive, state in states.items()}


def _unless_pool_is_unread(cluster: Cluster, look: Look) -> Look:
    look = look.unless_unanswered(not is_simulated() and is_pool_state_old(cluster))
    return look.unless_assumed(source_of(cluster, Topic.POOL) is Source.FAILED)


def local_drive_look(drive: NodeDrive) -> Look:
    """Return how full a standalone host's drive is."""
    look = Look(tr("Online"), Kind.LOCAL_DRIVE.icon, Rating.GOOD, is_quiet=True)
    if drive.size_bytes is None or drive.free_bytes is None:
        return look.with_remark(tr("Not read" if drive.free_bytes is None else "Partly read"), Rating.UNKNOWN)
    used_share = 1 - drive.free_bytes / max(1, drive.size_bytes)
    rating = rating_of_share(used_share)
    if rating is Rating.GOOD:
        return look
    return look.with_remark(tr("{share} full", share=format_percent(used_share)), rating)
