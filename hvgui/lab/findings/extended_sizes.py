"""The size to which Health and Capacity propose to extend a volume."""

import math
from datetime import timedelta

from hvgui.cluster.records.storage import Volume
from hvgui.cluster.results.capacity import CapacityResource
from hvgui.cluster.results.margin_limits import NEARLY_FULL
from hvgui.cluster.values.calendar import MONTH_DAYS
from hvgui.cluster.values.units import GIB, TIB

_RISE_DAYS = 90
_EXTENDED_FULL = 0.75
"""An extended volume is at most so full, so that it isn't a finding again next week."""
RISE_SHARE = 0.25
"""Our own limit: a sudden rise gets this share of its volume as more room, which buys time to find its cause."""


def use_to_plan_for(volume: CapacityResource, months: int) -> float:
    """Return the most that a volume is likely to hold. Nobody would buy storage for years of a sudden rise."""
    days = int(months * MONTH_DAYS)
    most_bytes = math.inf
    if volume.growth_percent is None and volume.trend is not None and (rise := volume.trend.rise) is not None:
        days = min(days, _RISE_DAYS)
        if rise.is_pace:
            most_bytes = NEARLY_FULL * (1 + RISE_SHARE) * volume.limit
    return max(volume.used, min(most_bytes, volume.expected(volume.today + timedelta(days)).value))


def extended_bytes(volume: Volume, planned_bytes: float) -> int:
    """Return a round size with which a volume has room to spare today, and isn't nearly full with a planned use."""
    least_bytes = max(volume.used_bytes / _EXTENDED_FULL, planned_bytes / NEARLY_FULL)
    if least_bytes > 4 * TIB:
        step_bytes = 512 * GIB
    elif least_bytes > TIB:
        step_bytes = 100 * GIB
    else:
        step_bytes = 10 * GIB
    return math.ceil(round(least_bytes) / step_bytes) * step_bytes
