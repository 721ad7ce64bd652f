"""How long ago a checkpoint was taken, in the lab or on the real cluster."""

from contextlib import suppress
from datetime import datetime, timedelta

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.values.units import in_seconds


def checkpoint_age(cluster: Cluster, checkpoint: Snapshot, time_ns: int) -> timedelta | None:
    """Return a checkpoint's age at a moment of the lab's clock, or None if that isn't known."""
    calendar = cluster.calendar
    now = calendar.moment(calendar.present_ns(time_ns))
    if checkpoint.created and now is not None:
        with suppress(ValueError, OverflowError):
            created = datetime.fromisoformat(checkpoint.created)
            # The collector writes dates in UTC, and the lab's clock shows the cluster's own time.
            if created.tzinfo and cluster.collected and (zone := datetime.fromisoformat(cluster.collected).tzinfo):
                created = created.astimezone(zone)
            return now - created.replace(tzinfo=None)
    # Those that the lab began with were taken at an unknown time before.
    if checkpoint.taken_ns:
        return timedelta(seconds=in_seconds(time_ns - checkpoint.taken_ns))
    return None
