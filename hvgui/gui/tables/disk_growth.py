"""How far the disks on a volume can still grow, without going through its VMs each time that its row is painted."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.hardware_cache import cached

_PRECISION = 0.0005
"""A smaller change doesn't show in the three figures of a size."""


class _Counted(NamedTuple):
    devices_version: object
    used_bytes: int
    growth_bytes: int


def disk_growth_bytes(view: ClusterView, volume: Volume) -> int:
    """Return the bytes, or -1 if a size wasn't read. The growth of the other disks alone would pass for all of it."""
    cluster = view.cluster
    version = view.vm_devices_version
    if not cached(cluster, (_are_sizes_read, volume.id), lambda: _are_sizes_read(cluster, volume), version):
        return -1
    key = (disk_growth_bytes, volume.id)
    counted: _Counted | None = cluster.remembered.get(key)
    if counted is None or not _holds(counted, version, volume):
        counted = _Counted(version, volume.used_bytes, growth_ahead(cluster, StoragePlace(volume.id)))
        cluster.remembered[key] = counted
    return counted.growth_bytes


def _holds(counted: _Counted, devices_version: object, volume: Volume) -> bool:
    """A file that grows takes as much of the volume, so the used space tells when to count again."""
    if counted.devices_version is not devices_version:
        return False
    changed_bytes = abs(volume.used_bytes - counted.used_bytes)
    return changed_bytes <= _PRECISION * (counted.growth_bytes or counted.used_bytes)


def _are_sizes_read(cluster: Cluster, volume: Volume) -> bool:
    if source_of(cluster, Topic.VMS).is_stand_in or rests_on_stand_in(cluster, volume, Input.DISK_SIZES):
        return False
    vms = cluster.vms_stored_on(volume.id)
    return not any(source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess for vm in vms)
