"""Finds in the performance history how much a node had to catch up after a restart, and how long that took.

`ClusterNode.Storage.Degraded` rises while the node is away and falls while it is repaired. Windows only keeps averages,
whose highest is well below the real peak. So a rise and a fall are fitted whose averages are those of the history.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from itertools import product

import numpy as np

from hvgui.cluster.records.past_nights import PastResync
from hvgui.exchange.inventory.history.measurements import Series, Values
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name

_DEGRADED = "clusternode.storage.degraded"
_WRITES = "volume.throughput.write"
RESYNC_SERIES = (_DEGRADED, _WRITES)
_COARSEST_STEP_SECONDS = 900.0
"""That of the last eight days. The hourly averages of older nights can't tell a long repair from a large one."""
_SHORTEST_SECONDS = 30.0
_LONGEST_SECONDS = 12 * 3600.0
_DURATIONS = 240
_MAX_MISFIT = 0.35
"""As a share of the values. Beyond it, something else has happened to the pool, such as a failed drive."""


def resync_of(history: Sequence[Series], node: str, left: Sequence[float], back: float) -> PastResync | None:
    """Return the resync of a node, or None if the history doesn't show it.

    `left`: the moments at which its drives may have left the pool, as seconds since 1970. `back`: when they returned.
    """
    own = (series for series in history if (series.name, series.subject) == (_DEGRADED, short_name(node)))
    for series in sorted(own, key=lambda series: series.step_seconds):
        if series.step_seconds <= _COARSEST_STEP_SECONDS and (fit := _fitted(series, left, back)):
            left_at, missed_bytes, seconds = fit
            began = datetime.fromtimestamp(round(left_at), UTC).isoformat()
            return PastResync(
                began, round(back - left_at), round(missed_bytes), seconds, _written(history, left_at, back)
            )
    return None


def _fitted(series: Series, left: Sequence[float], back: float) -> tuple[float, float, int] | None:
    """Return when the rise began, its peak, and the seconds of the fall."""
    step = series.step_seconds
    start = series.start.timestamp()
    first = int((min(left) - start) // step)
    returned = int((back - start) // step)
    later = series.values[max(0, returned) + 1 : returned + int(_LONGEST_SECONDS // step)]
    if first < 0 or not (later == 0).any():
        return None
    # The first step without any lies after the repair, whichever end of its step a value is dated by.
    last = returned + 1 + int((later == 0).argmax())
    values = series.values[first : last + 1]
    edges = start + step * np.arange(first, last + 2)
    known = ~np.isnan(values)
    size = float((values[known] ** 2).sum())
    if not size or not known[returned - first :].all():
        return None
    # The longest first: of equally good fits, that is the careful one.
    durations = np.linspace(edges[-1] - back, _SHORTEST_SECONDS, _DURATIONS).round()
    fits = []
    for left_at, shift in product((moment for moment in left if moment < back), (0.0, step)):
        shapes = np.diff(_area(np.subtract(edges, shift, dtype=np.float64), left_at, back, durations))[:, known] / step
        weights = (shapes**2).sum(axis=1)
        peaks = (shapes * values[known]).sum(axis=1) / np.where(weights > 0, weights, np.inf)
        misfits = np.sqrt(((peaks[:, np.newaxis] * shapes - values[known]) ** 2).sum(axis=1) / size).round(4)
        best = int(misfits.argmin())
        fits.append((float(misfits[best]), -int(durations[best]), left_at, float(peaks[best])))
    if not fits or min(fits)[0] > _MAX_MISFIT:
        return None
    _, negative_seconds, left_at, peak = min(fits)
    return left_at, peak, -negative_seconds


def _area(moments: Values, left_at: float, back: float, durations: Values) -> Values:
    """Return the area up to each moment under a line that rises to 1 and falls to 0, for each duration of the fall."""
    seconds = durations[:, np.newaxis]
    risen = np.clip(moments - left_at, 0, back - left_at)
    fallen = np.clip(moments - back, 0, seconds)
    area: Values = risen**2 / (2 * (back - left_at)) + fallen - fallen**2 / (2 * seconds)
    return area


def _written(history: Sequence[Series], start: float, end: float) -> float | None:
    """Return what was written to all volumes, or None if the history lacks some of it."""
    by_volume: dict[str, float] = {}
    for series in (series for series in history if series.name == _WRITES):
        edges = series.start.timestamp() + series.step_seconds * np.arange(len(series.values) + 1)
        seconds = np.diff(np.clip(edges, start, end))
        is_covered = edges[0] <= start and end <= edges[-1]
        by_volume[series.subject] = float((seconds * series.values)[seconds > 0].sum()) if is_covered else np.nan
    total = sum(by_volume.values())
    return round(total) if total > 0 else None
