"""Finds in the performance history how much a node had to catch up after a restart, and how long that took.

`ClusterNode.Storage.Degraded` rises while the node is away and falls while it is repaired. Windows only keeps averages,
whose highest is well below the real peak. So a rise and a fall are fitted whose averages are those of the history.
"""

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
"""The resolution of the last eight days. Older, hourly averages can't distinguish a long repair from a large one."""
_SHORTEST_SECONDS = 30.0
_LONGEST_SECONDS = 12 * 3600.0
_DURATIONS = 240
"""How many durations of the repair are tried."""
_MAX_MISFIT = 0.35
"""The largest relative error of a fit. Beyond it, something else has happened to the pool, such as a failed drive."""


def resync_of(
    history: Sequence[Series], node: str, leave_times: Sequence[float], return_time: float
) -> PastResync | None:
    """Return the resync of a node, or None if the history doesn't show it.

    `left`: the moments at which its drives may have left the pool, as seconds since 1970. `back`: when they returned.
    """
    node_series = (series for series in history if (series.name, series.subject) == (_DEGRADED, short_name(node)))
    for series in sorted(node_series, key=lambda series: series.step_seconds):
        if series.step_seconds <= _COARSEST_STEP_SECONDS and (
            fit := _fit_rise_and_fall(series, leave_times, return_time)
        ):
            left_at, missed_bytes, seconds = fit
            began = datetime.fromtimestamp(round(left_at), UTC).isoformat()
            return PastResync(
                began,
                round(return_time - left_at),
                round(missed_bytes),
                seconds,
                _written_bytes(history, left_at, return_time),
            )
    return None


def _fit_rise_and_fall(
    series: Series, leave_times: Sequence[float], return_time: float
) -> tuple[float, float, int] | None:
    """Fit a linear rise and fall to a series. Returns when the rise began, its peak, and the seconds of the fall."""
    step = series.step_seconds
    start = series.start.timestamp()
    first_index = int((min(leave_times) - start) // step)
    return_index = int((return_time - start) // step)
    later = series.values[max(0, return_index) + 1 : return_index + int(_LONGEST_SECONDS // step)]
    if first_index < 0 or not (later == 0).any():
        return None
    # The first step with nothing degraded lies after the repair, whichever end of its step a value is dated by.
    last_index = return_index + 1 + int((later == 0).argmax())
    values = series.values[first_index : last_index + 1]
    edges = start + step * np.arange(first_index, last_index + 2)
    is_known = ~np.isnan(values)
    sum_of_squares = float((values[is_known] ** 2).sum())
    if not sum_of_squares or not is_known[return_index - first_index :].all():
        return None
    # The longest comes first, so that it wins among equally good fits.
    durations = np.linspace(edges[-1] - return_time, _SHORTEST_SECONDS, _DURATIONS).round()
    fits = []
    # A value may be dated by the start or the end of its step, so both are tried. The peak is found by least squares.
    for left_at, shift in product((moment for moment in leave_times if moment < return_time), (0.0, step)):
        shapes = (
            np.diff(_area(np.subtract(edges, shift, dtype=np.float64), left_at, return_time, durations))[:, is_known]
            / step
        )
        weights = (shapes**2).sum(axis=1)
        peaks = (shapes * values[is_known]).sum(axis=1) / np.where(weights > 0, weights, np.inf)
        misfits = np.sqrt(((peaks[:, np.newaxis] * shapes - values[is_known]) ** 2).sum(axis=1) / sum_of_squares).round(
            4
        )
        best = int(misfits.argmin())
        fits.append((float(misfits[best]), -int(durations[best]), left_at, float(peaks[best])))
    if not fits or min(fits)[0] > _MAX_MISFIT:
        return None
    _, negative_seconds, left_at, peak = min(fits)
    return left_at, peak, -negative_seconds


def _area(moments: Values, left_at: float, return_time: float, durations: Values) -> Values:
    """Return the area up to each moment under a line that rises to 1 and falls to 0, for each duration of the fall."""
    seconds = durations[:, np.newaxis]
    risen = np.clip(moments - left_at, 0, return_time - left_at)
    fallen = np.clip(moments - return_time, 0, seconds)
    area: Values = risen**2 / (2 * (return_time - left_at)) + fallen - fallen**2 / (2 * seconds)
    return area


def _written_bytes(history: Sequence[Series], start: float, end: float) -> float | None:
    """Return what was written to all volumes, or None if the history lacks some of it."""
    by_volume: dict[str, float] = {}
    for series in (series for series in history if series.name == _WRITES):
        edges = series.start.timestamp() + series.step_seconds * np.arange(len(series.values) + 1)
        seconds = np.diff(np.clip(edges, start, end))
        is_covered = edges[0] <= start and end <= edges[-1]
        by_volume[series.subject] = float((seconds * series.values)[seconds > 0].sum()) if is_covered else np.nan
    total = sum(by_volume.values())
    return round(total) if total > 0 else None
