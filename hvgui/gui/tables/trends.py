"""The lines of the small graphs in a list. Only rows that are painted ask for theirs.

They come from the measurements in memory. Reading the lab file for each row would make scrolling slow.
"""

from __future__ import annotations

import math
from itertools import pairwise
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.metric_history import MetricHistory, StoredMetrics
from hvgui.gui.graphs.ring_buffers import Series, gap_moments
from hvgui.gui.model.bridge import Bridge

SPAN_SECONDS = 600.0
_MIN_SAMPLES = 3
"""Fewer make no line that says more than a bar."""
_STEPS_SECONDS = (1, 2, 5, 10, 20, 30)
"""Each point is the average of such a step. The steps are fixed in time, so that a line moves without trembling."""
_MAX_POINTS = 24
_STORED_IN = {name: stored for stored in StoredMetrics for name in stored.value}

Run = tuple[list[float], list[float]]
"""A part of a line without a gap: its places from 0 to 1, and its values."""


class _TimeAxis(NamedTuple):
    """Which samples make each point. All rows of a list have the same."""

    sample_count: int
    samples: slice
    starts: NDArray[np.intp]
    counts: NDArray[np.intp]
    places: list[float]
    after_gaps: frozenset[int]
    """The points that aren't connected to the one before."""


class Trends:
    """Finds the recent course of a measurement. Until ten minutes are known, what there is fills the graph."""

    def __init__(self, bridge: Bridge) -> None:
        self._history = history_of(bridge)
        self._bridge = bridge
        self._axes: dict[StoredMetrics, tuple[object, _TimeAxis | None]] = {}

    def runs(self, metrics: tuple[str, ...], row: int) -> list[Run]:
        """Return the line of the sum of some columns of the samples, for one object. Empty if too little is known."""
        stored = _STORED_IN[metrics[0]]
        history = self._history.rings[stored]
        now_seconds = self._history.now_seconds
        axis = self._axis(stored, history, now_seconds)
        if axis is None or row >= history.objects:
            return []
        since_seconds = now_seconds - SPAN_SECONDS
        values, *others = (
            history.values(row, stored.value.index(name), since_seconds, axis.sample_count) for name in metrics
        )
        for other in others:
            values = values + other
        means = np.add.reduceat(values[axis.samples], axis.starts) / axis.counts
        return _without_gaps(axis, means)

    def _axis(self, stored: StoredMetrics, history: MetricHistory, now_seconds: float) -> _TimeAxis | None:
        made_from = (history, history.latest_seconds, now_seconds)
        known_for, axis = self._axes.get(stored, (None, None))
        if known_for != made_from:
            (times,) = history.series(0, (), now_seconds - SPAN_SECONDS)
            # A lab only has fewer samples while its clock is fast. A real cluster wasn't read during a long step.
            axis = _time_axis(times, now_seconds, has_gaps=self._bridge.following is not None)
            self._axes[stored] = (made_from, axis)
        return axis


def _time_axis(all_times: Series, now_seconds: float, *, has_gaps: bool) -> _TimeAxis | None:
    first = int(np.searchsorted(all_times, now_seconds - SPAN_SECONDS))
    # While the past is shown, later samples are kept but hidden.
    end = int(np.searchsorted(all_times, now_seconds, side="right"))
    times = all_times[first:end]
    if len(times) < _MIN_SAMPLES:
        return None
    length_seconds = times[-1] - times[0]
    step_seconds = next(step for step in _STEPS_SECONDS if step * _MAX_POINTS >= length_seconds)
    _, starts, counts = np.unique(times // step_seconds, return_index=True, return_counts=True)
    if len(starts) < 2:
        return None
    moments = times[starts]
    places = (moments - moments[0]) / (moments[-1] - moments[0])
    after_gaps = np.searchsorted(moments, gap_moments(times)).tolist() if has_gaps else ()
    return _TimeAxis(len(all_times), slice(first, end), starts, counts, places.tolist(), frozenset(after_gaps))


def _without_gaps(axis: _TimeAxis, means: Series) -> list[Run]:
    """Split a line where nothing was measured."""
    values = means.tolist()
    if not axis.after_gaps and not math.isnan(sum(values)):
        return [(axis.places, values)]
    unknown = np.flatnonzero(np.isnan(means))
    cuts = sorted({0, len(values), *axis.after_gaps, *unknown.tolist(), *(unknown + 1).tolist()})
    return [(axis.places[start:end], values[start:end]) for start, end in pairwise(cuts) if end - start > 1]
