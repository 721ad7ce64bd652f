"""Statements on SANs, LUNs, paths and volumes."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage_access import volume_state
from hvgui.cluster.rules.volume_space import rating_of_share
from hvgui.cluster.values.units import format_bytes, format_percent


def fullness(volume: Volume) -> Rating:
    """Return whether a volume is full (bad), nearly full (a warning), or neither."""
    return rating_of_share(volume.used_bytes / max(1, volume.size_bytes))


def storage_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return what is wrong with the storage, except with a pool."""
    sans = [san.name for san in cluster.sans.values() if not san.up]
    # Volumes of the pool have one statement together, with the reason.
    down = {lun.id: lun for lun in cluster.luns.values() if not lun.up}
    of_pool = {lun.id for lun in down.values() if cluster.pool.is_san(lun.san)}
    for name in (*sans, *(lun.name for lun in down.values() if lun.id not in of_pool)):
        yield Statement(Aspect.STORAGE, Rating.BAD, f"{name} is unavailable", f"{name} is unavailable.", subject=name)
    for path in cluster.paths.values():
        node, san = cluster.nodes[path.node], cluster.sans[path.san]
        if not path.up and san.up and node.is_member:
            title = f"{node.name} can't access {san.name}"
            yield Statement(Aspect.STORAGE, Rating.WARNING, title, f"{title}.", subject=title, node=node.id)
    for volume in cluster.volumes.values():
        for statement in _of_volume(cluster, volume):
            if volume.lun not in of_pool or statement.aspect is Aspect.SPACE:
                yield replace(statement, subject=volume.name, volume=volume.id)


def _of_volume(cluster: Cluster, volume: Volume) -> Iterator[Statement]:
    state = volume_state(cluster, volume)
    if state is not VolumeState.DIRECT:
        words = {VolumeState.REDIRECTED: "in redirected access", VolumeState.MAINTENANCE: "in exclusive access"}
        title = f"{volume.name} is {words.get(state, 'offline')}"
        yield Statement(Aspect.STORAGE, Rating.WARNING if state in words else Rating.BAD, title, f"{title}.")
    if fullness(volume).is_trouble:
        share = volume.used_bytes / max(1, volume.size_bytes)
        free = format_bytes(max(0, volume.size_bytes - volume.used_bytes))
        full = f"{'full' if share >= 1 else 'nearly full'}: {free} free"
        title = f"{volume.name} is {format_percent(share)} full"
        sentence, forecast = f"{volume.name} is {full}.", f"{volume.name} will be {full}."
        yield Statement(Aspect.SPACE, fullness(volume), title, sentence, forecast, amount=share)
