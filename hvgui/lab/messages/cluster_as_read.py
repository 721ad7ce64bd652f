"""Unpacks the cluster as its import made it, before anything was rehearsed in the lab."""

import zlib
from functools import lru_cache

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import ClusterAsRead
from hvgui.engine.saving import saved_world


@lru_cache(maxsize=1)  # Health needs it for the real cluster, and again for the account of its logs.
def record_as_read(as_read: ClusterAsRead) -> ClusterRecord | None:
    """Return the cluster as it was read. None: the lab doesn't have it, or it's damaged."""
    try:
        state = zlib.decompressobj().decompress(as_read.packed, saved_world.MAX_BYTES + 1)
        if state:
            return saved_world.restore(state, shortcuts=False).cluster.record()
        return None
    except zlib.error, ValueError:
        return None
