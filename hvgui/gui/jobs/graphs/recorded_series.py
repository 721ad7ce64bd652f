"""A quantity that a job notes itself, because the history of the graphs doesn't have it."""

import numpy as np

from hvgui.gui.measurements.ring_buffers import Line

_MAX_POINTS = 1_200


class RecordedSeries:
    """A time series recorded by a job.

    To limit its size, a long series is thinned to every second point, then to every fourth.
    """

    def __init__(self) -> None:
        self._points: list[tuple[float, float]] = []
        self._waits_until_seconds = 0.0

    @property
    def has_readings(self) -> bool:
        """Whether anything was noted."""
        return bool(self._points)

    @property
    def last_value(self) -> float:
        """The latest reading, or 0 if there is none."""
        if not self._points:
            return 0.0
        return self._points[-1][1]

    def add(self, time_seconds: float, value: float, *, waits_until_seconds: float = 0.0) -> None:
        """Note a reading. Those after it are dropped, because an undo has taken their time back.

        `waits_until_seconds`: the end of a wait, during which the value doesn't change.
        """
        while self._points and self._points[-1][0] >= time_seconds:
            self._points.pop()
        if self._points and self._points[-1][0] < self._waits_until_seconds < time_seconds:
            # Skipping ahead has passed the end of the wait, and the line would slope across it.
            self._points.append((self._waits_until_seconds, self.last_value))
        self._waits_until_seconds = waits_until_seconds
        if len(self._points) >= _MAX_POINTS:
            self._points = self._points[::2]
        self._points.append((time_seconds, value))

    def line(self, until_seconds: float) -> Line:
        """Return the readings up to a moment."""
        times, values = np.array(self._points).reshape(-1, 2).T
        is_past = times <= until_seconds
        return times[is_past], values[is_past]
