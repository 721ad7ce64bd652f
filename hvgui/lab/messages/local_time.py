"""What clocks on the wall showed at each moment of a followed cluster's window, whose own clock runs evenly."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec


class LocalTime(msgspec.Struct, frozen=True):
    """Both clocks count from the midnight of the calendar's first day."""

    shifts: tuple[tuple[int, int], ...] = ((0, 0),)
    """From which moment on the local time was how far ahead, in nanoseconds. The oldest is first."""
    utc_offset_minutes: int = 0
    """Of the local time where it isn't ahead."""

    def at(self, time_ns: int) -> int:
        """Return the local time of a moment."""
        for from_ns, ahead_ns in reversed(self.shifts):
            if from_ns <= time_ns:
                return time_ns + ahead_ns
        return time_ns + self.shifts[0][1]

    def spans(self, begin_ns: int, end_ns: int) -> Iterator[tuple[int, int, int]]:
        """Yield the first moment, the last moment and the shift of each even part of a span, the latest first."""
        for from_ns, ahead_ns in reversed(self.shifts):
            first_ns = max(begin_ns, from_ns)
            if first_ns <= end_ns:
                yield first_ns, end_ns, ahead_ns
                end_ns = first_ns - 1
