"""Names the moments of incidents as the cluster's clocks showed them."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar, format_time_of_day
from hvgui.cluster.values.units import format_clock


class IncidentClock(NamedTuple):
    """A lab without dates has its own clock, which is read with seconds."""

    calendar: Calendar
    local_ns: Callable[[int], int] = int
    """Adds the shift of daylight saving time."""

    def exact(self, time_ns: int) -> str:
        """Return `03:12:20`."""
        return format_clock(self.local_ns(time_ns) % DAY_NS).partition(".")[0]

    def short(self, time_ns: int) -> str:
        """Return `03:12`."""
        if self.calendar.first_day is None:
            return format_clock(time_ns).partition(".")[0]
        return format_time_of_day(self.local_ns(time_ns))

    def dated(self, time_ns: int) -> str:
        """Return `03:12 on Tue 29 Dec`."""
        if self.calendar.first_day is None:
            return self.short(time_ns)
        return f"{self.short(time_ns)} on {self.calendar.day(self.local_ns(time_ns))}"

    def seen_from(self, today_ns: int, time_ns: int) -> str:
        """Return a moment with its date, unless it's on the same day as another."""
        if self.local_ns(time_ns) // DAY_NS == self.local_ns(today_ns) // DAY_NS:
            return self.short(time_ns)
        return self.dated(time_ns)

    def tick(self, time_ns: int, step_ns: int) -> str:
        """Return the label of a tick on an axis."""
        if self.calendar.first_day is None:
            return self.short(time_ns)
        if step_ns < MINUTE_NS:
            return self.exact(time_ns)
        if step_ns >= DAY_NS or self.local_ns(time_ns) % DAY_NS == 0:
            return self.calendar.day(self.local_ns(time_ns)).partition(" ")[2]
        return self.short(time_ns)
