"""Whether the clocks of a real cluster may change within a maintenance window.

A lab's clock runs evenly, and an inventory only has the cluster's offset from UTC. So every time zone counts that had
this offset at the reading.
"""

from contextlib import suppress
from datetime import datetime
from functools import lru_cache
from zoneinfo import ZoneInfo, available_timezones

from hvgui.cluster.cluster import Cluster


def possible_shifts_seconds(cluster: Cluster, start_ns: int, end_ns: int) -> set[float]:
    """Return by how much the clocks may be put forward between two moments, or back if that is negative."""
    start = cluster.calendar.moment(start_ns)
    end = cluster.calendar.moment(end_ns)
    if start is None or end is None:
        return set()
    shifts = {_shift_seconds(zone, start, end) for zone in _possible_zones(cluster.collected)}
    return shifts - {0.0}


def _shift_seconds(zone: ZoneInfo, start: datetime, end: datetime) -> float:
    """An end within the hour that is skipped has the new offset, because the clock jumps past it."""
    first = start.replace(tzinfo=zone).timestamp()
    last = min(end.replace(tzinfo=zone, fold=fold).timestamp() for fold in (0, 1))
    return float(round((end - start).total_seconds() - (last - first)))


@lru_cache(maxsize=4)
def _possible_zones(collected: str) -> tuple[ZoneInfo, ...]:
    with suppress(ValueError):
        read_at = datetime.fromisoformat(collected)
        zones = map(ZoneInfo, sorted(available_timezones()))
        return tuple(zone for zone in zones if read_at.astimezone(zone).utcoffset() == read_at.utcoffset())
    return ()
