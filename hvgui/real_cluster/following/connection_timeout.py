"""Decides when a followed cluster that sends no readings counts as lost."""

LOST_AFTER_MS = 30_000
"""After this long without a light reading, the connection counts as lost. A cluster that is slow gets more time."""
_LONGEST_PATIENCE_MS = 10 * LOST_AFTER_MS
_MISSED_READINGS = 3
"""A slow cluster counts as lost after this many times the interval between its last two readings."""


class ConnectionTimeout:
    """When light readings have come, by the recording's clock."""

    def __init__(self) -> None:
        self.last_ms = 0
        """0: none has come yet."""
        self._interval_ms = 0

    def on_reading(self, time_ms: int) -> None:
        """Note a light reading that the source has delivered."""
        self._interval_ms = time_ms - (self.last_ms or time_ms)
        self.last_ms = time_ms

    def is_overdue(self, now_ms: int) -> bool:
        """Return whether the next reading has taken too long."""
        patience_ms = max(LOST_AFTER_MS, _MISSED_READINGS * self._interval_ms)
        return now_ms - self.last_ms > min(patience_ms, _LONGEST_PATIENCE_MS)
