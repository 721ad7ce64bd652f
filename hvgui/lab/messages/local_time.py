"""Converts the steady clock of a followed cluster to local time, which jumps when clocks are set or change for DST."""

from collections.abc import Iterator

import msgspec


class LocalTime(msgspec.Struct, frozen=True):
    """The local time at each moment. Both clocks count from the midnight of the calendar's first day."""

    shifts: tuple[tuple[int, int], ...] = ((0, 0),)
    """From which moment on the local time was how far ahead, in nanoseconds. The oldest is first."""
    utc_offset_minutes: int = 0
    """The offset of the local time from UTC while its shift is 0."""

    def at(self, time_ns: int) -> int:
        """Return the local time of a moment."""
        for from_ns, ahead_ns in reversed(self.shifts):
            if from_ns <= time_ns:
                return time_ns + ahead_ns
        _, first_ahead_ns = self.shifts[0]
        return time_ns + first_ahead_ns

    def spans(self, begin_ns: int, end_ns: int) -> Iterator[tuple[int, int, int]]:
        """Split a span where the local time jumps. Yields each part's first and last moment and shift, latest first."""
        for from_ns, ahead_ns in reversed(self.shifts):
            first_ns = max(begin_ns, from_ns)
            if first_ns <= end_ns:
                yield first_ns, end_ns, ahead_ns
                end_ns = first_ns - 1
