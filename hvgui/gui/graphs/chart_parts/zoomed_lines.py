"""The lines of a zoomed chart. Its owner only passes the last minutes, so what scrolls out of those is kept here."""

import math
from collections.abc import Sequence
from dataclasses import replace

import numpy as np

from hvgui.gui.graphs.chart_parts.time_axis import TimeSpan
from hvgui.gui.graphs.plotting.plot import Drawing, ShadedBand, value_at
from hvgui.gui.measurements.ring_buffers import Line

_MAX_KEPT_POINTS = 20_000
"""A zoom that is left alone for hours keeps what it shows, and has a gap after that."""


class ZoomedLines:
    """Joins each drawing to the earlier ones, for as long as a chart is zoomed."""

    def __init__(self) -> None:
        self.earliest_seconds = math.inf
        self._lines: dict[str, Line] = {}
        self._bands: tuple[ShadedBand, ...] = ()
        self._end_seconds = math.inf

    def extend(self, drawing: Drawing, names: Sequence[str]) -> Drawing:
        """Return the drawing with its past. `names`: those of its first lines, which aren't forecasts."""
        self.earliest_seconds = min(self.earliest_seconds, drawing.start_seconds)
        has_jumped = drawing.start_seconds > self._end_seconds
        self._end_seconds = drawing.end_seconds
        lines = list(drawing.lines)
        for number, name in enumerate(names):
            if name in self._lines:
                lines[number] = _joined(self._lines[name], lines[number], drawing.start_seconds, has_jumped=has_jumped)
        # The owner's arrays may be views of a ring buffer, which is written to again.
        self._lines = {name: (line[0].copy(), line[1].copy()) for name, line in zip(names, lines, strict=False)}
        gone = [band for band in self._bands if band.end_seconds <= drawing.start_seconds]
        self._bands = tuple(dict.fromkeys((*gone, *drawing.bands)))
        return replace(drawing, lines=tuple(lines), bands=self._bands)


def _joined(earlier: Line, line: Line, start_seconds: float, *, has_jumped: bool) -> Line:
    """Return a line that begins with the points that have scrolled out. Nothing is drawn across what is missing."""
    first_seconds = float(line[0][0]) if len(line[0]) else start_seconds
    count = int(earlier[0].searchsorted(min(first_seconds, start_seconds)))
    if not count:
        return line
    times = earlier[0][: min(count, _MAX_KEPT_POINTS)]
    values = earlier[1][: len(times)]
    if has_jumped or count > _MAX_KEPT_POINTS:
        times = np.append(times, times[-1])
        values = np.append(values, np.nan)
    return np.concatenate((times, line[0])), np.concatenate((values, line[1]))


def cut_to(line: Line, span: TimeSpan, *, stepped: bool) -> Line:
    """Return a line whose first and last point are moved onto the edges of a span that they lie beyond.

    Otherwise a peak far outside would decide the scale. The line has at most one point beyond each edge.
    """
    times, values = (np.array(part, dtype=float) for part in line)
    if len(times) < 2:
        return line if len(times) and span[0] <= times[0] <= span[1] else (times[:0], values[:0])
    for place, edge in ((0, span[0]), (-1, span[1])):
        value = value_at(line, edge, stepped=stepped)
        if value is not None:
            times[place] = edge
            values[place] = value
    return times, values
