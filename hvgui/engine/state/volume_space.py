"""Books the space of files on a volume, and in the pool if the volume is thin."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.rules.thin_volumes import ALERT_SHARE, is_above_alert, is_full, room_bytes
from hvgui.engine.state.event_details import about_pool

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def book(world: World, volume: Volume, more_bytes: int) -> int:
    """Change the used space of a volume as far as there is room, and return what it uses then."""
    cluster = world.cluster
    before = world.cluster.pool
    used_bytes = max(0, volume.used_bytes + min(more_bytes, room_bytes(cluster, volume)))
    cluster.put(replace(volume, used_bytes=used_bytes))
    pool = cluster.pool
    if pool is before:
        return used_bytes
    if more_bytes < 0 and world.without_host:
        # A VM on another thin volume may be waiting for the space.
        world.pending.storage_changed(*(thin.lun for thin in pool.thin_volumes))
    if is_above_alert(pool) and not is_above_alert(before):
        text = f"{cluster.sans[pool.san].name} is more than {100 * ALERT_SHARE:.0f} % full, and its thin volumes grow"
        world.log_event("pool-filling", text, Level.WARNING, details=about_pool(cluster))
    if is_full(pool) and not is_full(before):
        text = f"{cluster.sans[pool.san].name} is full. Its thin volumes can't take more, although they show free space"
        world.log_event("pool-full", text, Level.ERROR, details=about_pool(cluster))
    return used_bytes
