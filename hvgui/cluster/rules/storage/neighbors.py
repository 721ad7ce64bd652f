"""The other VMs on the storage that a job uses, and whether the lab can tell how they fare."""

from collections.abc import Collection

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import SanId, VmId


def lun_of(cluster: Cluster, place: StoragePlace | None) -> Lun | None:
    """Return the LUN of a place. None: it's a node's own disk, or is gone."""
    if place is None:
        return None
    if place.volume in cluster.volumes:
        return cluster.luns[cluster.volumes[place.volume].lun]
    if place.lun in cluster.luns:
        return cluster.luns[place.lun]
    return None


def is_load_known(cluster: Cluster, place: StoragePlace | None) -> bool:
    """Return whether the simulated traffic and latency of a place rest on a known speed."""
    lun = lun_of(cluster, place)
    if lun is None:
        return not is_imported(cluster)
    san = cluster.sans[lun.san]
    # Earlier jobs only pace this one. Whether they were slow because the storage was saturated isn't known.
    if san.copy_speeds or san.timed_jobs:
        return False
    return source_of(cluster, Input.STORAGE_SPEED, lun).is_known


def san_of(cluster: Cluster, place: StoragePlace) -> SanId | None:
    """Return the SAN of a place, if it has one. An import puts a share's LUN on the SAN, but it's another server's."""
    if is_imported(cluster) and place.volume in cluster.volumes and cluster.volumes[place.volume].share:
        return None
    lun = lun_of(cluster, place)
    return None if lun is None else lun.san


def find_neighbors(cluster: Cluster, place: StoragePlace, own_vms: Collection[VmId]) -> set[VmId]:
    """Return the other running VMs with a disk on the same SAN, pool, share or drive."""
    vms = set(place.vms_in(cluster))
    san = san_of(cluster, place)
    if san is not None:
        volumes = [StoragePlace(volume) for volume in cluster.volumes]
        luns = [StoragePlace(lun=lun) for lun in cluster.luns]
        for other in (*volumes, *luns):
            if san_of(cluster, other) == san:
                vms.update(other.vms_in(cluster))
    elif place.local_node is not None and not place.drive:
        # The node's drives weren't read, so they count as one.
        vms = {vm for vm in cluster.vms_on(place.local_node) if place.holds_any(cluster, cluster.vms[vm].disks)}
    return {vm for vm in vms if vm not in own_vms and cluster.vms[vm].is_running}
