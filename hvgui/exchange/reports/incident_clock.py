"""Formats the times of incidents in the cluster's local time."""

from collections.abc import Callable
from datetime import datetime, timedelta, timezone
from typing import NamedTuple

from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar, format_time_of_day
from hvgui.cluster.values.units import format_clock


class IncidentClock(NamedTuple):
    """Formats moments. A lab without dates has only its own clock, whose times are shown with seconds."""

    calendar: Calendar
    local_ns: Callable[[int], int] = int
    """Converts a moment to local time by adding the shift of daylight saving time. By default, there is none."""
    utc_offset: timedelta | None = None
    """The cluster's offset while that shift is 0. None: it isn't known, or the lab has no dates."""

    def zone(self, time_ns: int) -> timezone | None:
        """Return the time zone of a moment. None: it isn't known."""
        if self.utc_offset is None:
            return None
        shift = timedelta(microseconds=(self.local_ns(time_ns) - time_ns) // 1000)
        # Zones differ by quarters of an hour. The rest of a shift is a clock that was set.
        quarters = round((self.utc_offset + shift) / timedelta(minutes=15))
        return timezone(quarters * timedelta(minutes=15))

    def exact(self, time_ns: int) -> str:
        """Return the time with seconds, such as `03:12:20`."""
        return format_clock(self.local_ns(time_ns) % DAY_NS).partition(".")[0]

    def day_and_second(self, time_ns: int) -> str:
        """Return the date and time, such as `29 Dec 03:12:20`."""
        day = self.calendar.day(self.local_ns(time_ns)).split(" ", 1)[-1]
        return f"{day} {self.exact(time_ns)}"

    def iso(self, time_ns: int) -> str:
        """Return `2026-12-29T03:12:20+01:00`, as far as date and zone are known."""
        moment = self.calendar.moment(self.local_ns(time_ns))
        if moment is None:
            return self.short(time_ns)
        return moment.replace(tzinfo=self.zone(time_ns)).isoformat(timespec="seconds")

    def short(self, time_ns: int) -> str:
        """Return the time without seconds, such as `03:12`."""
        if self.calendar.first_day is None:
            return format_clock(time_ns).partition(".")[0]
        return format_time_of_day(self.local_ns(time_ns))

    def dated(self, time_ns: int) -> str:
        """Return the time with its day, such as `03:12 on Tue 29 Dec`."""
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


def utc_offset_of(collected: str) -> timedelta | None:
    """Return the time zone in which a cluster was read. None: it was never read."""
    try:
        return datetime.fromisoformat(collected).utcoffset()
    except ValueError:
        return None
