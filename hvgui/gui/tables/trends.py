"""The lines of the small graphs in a list. Only rows that are painted ask for theirs.

They come from the measurements in memory. Reading the lab file for each row would make scrolling slow.
"""

from collections import defaultdict
from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.metric_history import MetricHistory, StoredMetrics
from hvgui.gui.measurements.ring_buffers import Series, gap_moments
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.tables.cells import Gauge

SPAN_SECONDS = 600.0
_MIN_SAMPLES = 3
"""Fewer make no line that says more than a bar."""
_STEPS_SECONDS = (1, 2, 5, 10, 20, 30)
"""Each point is the average of such a step. The steps are fixed in time, so that a line moves without trembling."""
_MAX_POINTS = 24
_STORED_IN = {name: stored for stored in StoredMetrics for name in stored.value}

Run = NDArray[np.float64]
"""A part of a line without a gap. Each of its rows is a point: the place from 0 to 1, and the value."""


class _TimeAxis(NamedTuple):
    """Which samples make each point. All rows of a list have the same."""

    samples: slice
    starts: NDArray[np.intp]
    counts: NDArray[np.intp]
    places: Series
    after_gaps: frozenset[int]
    """The points that aren't connected to the one before."""


class Trends:
    """Finds the recent course of a measurement. Until ten minutes are known, what there is fills the graph."""

    def __init__(self, bridge: Bridge) -> None:
        self._history = history_of(bridge)
        self._bridge = bridge
        self._axes: dict[StoredMetrics, tuple[object, _TimeAxis | None]] = {}

    def lines(self, gauges: Sequence[Gauge | None]) -> list[list[Run]]:
        """Return the line of each gauge, which is empty if too little is known. Many take hardly longer than one."""
        rows_by_metrics: dict[tuple[str, ...], list[int]] = defaultdict(list)
        for gauge in gauges:
            if gauge is not None and gauge.metrics:
                rows_by_metrics[gauge.metrics].append(gauge.row)
        found = {metrics: self._lines_by_row(metrics, rows) for metrics, rows in rows_by_metrics.items()}
        return [found[gauge.metrics].get(gauge.row, []) if gauge and gauge.metrics else [] for gauge in gauges]

    def _lines_by_row(self, metrics: tuple[str, ...], rows: list[int]) -> dict[int, list[Run]]:
        """Return the lines of the sum of some columns of the samples."""
        stored = _STORED_IN[metrics[0]]
        history = self._history.rings[stored]
        now_seconds = self._history.now_seconds
        axis = self._axis(stored, history, now_seconds)
        rows = [row for row in rows if row < history.objects]
        if axis is None or not rows:
            return {}
        since_seconds = now_seconds - SPAN_SECONDS
        values, *others = (history.table(np.array(rows), stored.value.index(name), since_seconds) for name in metrics)
        for other in others:
            values = values + other
        means = np.add.reduceat(values[axis.samples], axis.starts).T / axis.counts
        points = np.empty((*means.shape, 2))
        points[:, :, 0] = axis.places
        points[:, :, 1] = means
        if axis.after_gaps or np.isnan(means).any():
            return {row: _without_gaps(line, axis.after_gaps) for row, line in zip(rows, points, strict=True)}
        return {row: [line] for row, line in zip(rows, points, strict=True)}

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
    return _TimeAxis(slice(first, end), starts, counts, places, frozenset(after_gaps))


def _without_gaps(line: Run, after_gaps: frozenset[int]) -> list[Run]:
    """Split a line where nothing was measured."""
    unknown = np.flatnonzero(np.isnan(line[:, 1]))
    cuts = sorted({0, len(line), *after_gaps, *unknown.tolist(), *(unknown + 1).tolist()})
    return [line[start:end] for start, end in pairwise(cuts) if end - start > 1]
