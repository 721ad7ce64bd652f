"""The weekdays and dates of a lab's clock, which begins at midnight of its first day.

An imported lab's first day is the day on which its cluster was read, in the cluster's time zone. A sample with a
history has a fixed first day, and other labs have no dates. Their first day counts as a Saturday, so a new lab reaches
the usual maintenance window on that day. Every day has 24 hours: the clock isn't changed for daylight saving time.
"""

import re
from contextlib import suppress
from datetime import date, datetime, time, timedelta

import msgspec

from hvgui.cluster.values.units import NANOSECONDS

MINUTE_NS = 60 * NANOSECONDS
DAY_NS = 24 * 60 * MINUTE_NS
WEEK_NS = 7 * DAY_NS
YEAR_DAYS = 365.25
MONTH_DAYS = YEAR_DAYS / 12
WEEKDAYS = ("Saturday", "Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday")
"""In the order of a lab without dates."""
_MONTHS = (
    *("January", "February", "March", "April", "May", "June"),
    *("July", "August", "September", "October", "November", "December"),
)
"""Spelled out here because `strftime` follows the language of the computer."""
_SATURDAY = 5
"""As `date.weekday` counts."""
_MOMENT = re.compile(
    r"(?:(?P<weekday>[a-z]{2,9})\.?,?\s*)?"
    r"(?:(?P<iso>[0-9]{4}-[0-9]{2}-[0-9]{2})(?:t|,?\s*)"
    r"|(?P<day>[0-9]{1,2})\.?\s*(?P<month>[a-z]{3,9})\.?(?:\s+(?P<year>[0-9]{4}))?,?\s*)?"
    r"(?P<hour>[0-9]{1,2})(?:[:.](?P<minute>[0-9]{2}))?"
)


def format_time_of_day(time_ns: int) -> str:
    """Format a moment as a clock shows it: `23:39`."""
    hours, minutes = divmod(time_ns % DAY_NS // MINUTE_NS, 60)
    return f"{hours:02d}:{minutes:02d}"


def format_date(day: date) -> str:
    """Format a date with its year: `25 Nov 2026`."""
    return f"{day.day} {_MONTHS[day.month - 1][:3]} {day.year}"


def format_day(day: date) -> str:
    """Format a date for a sentence: `12 November`."""
    return f"{day.day} {_MONTHS[day.month - 1]}"


def format_month(day: date) -> str:
    """Format the month of a date: `Nov 2026`."""
    return format_date(day).partition(" ")[2]


def span_text(days: float) -> str:
    """Return `9 days`, `14 months` or `3 years`."""
    if days < 2 * MONTH_DAYS:
        return "1 day" if days < 1.5 else f"{days:.0f} days"
    if days < 2 * YEAR_DAYS:
        return f"{days // MONTH_DAYS:.0f} months"
    return f"{days // YEAR_DAYS:,.0f} years"


class Calendar(msgspec.Struct, frozen=True, gc=False):
    """Names the moments of a lab's clock, and finds the moments that users name."""

    first_day: date | None = None
    """None: the lab has weekdays, but no dates."""
    read_ns: int = 0
    """When the cluster was read, on the lab's clock."""

    @classmethod
    def of(cls, first_day: str, collected: str = "") -> Calendar:
        """Return the calendar of a cluster's `first_day` and `collected`, both in ISO 8601 and in its time zone."""
        try:
            day = date.fromisoformat(first_day)
        except ValueError:
            return cls()
        with suppress(ValueError):
            read = datetime.fromisoformat(collected)
            if read.date() == day:
                return cls(day, (60 * read.hour + read.minute) * MINUTE_NS)
        return cls(day)

    def moment(self, time_ns: int) -> datetime | None:
        """Return the date and time that clocks show at the cluster, without a time zone. None: there are no dates."""
        if self.first_day is None:
            return None
        return datetime.combine(self.first_day, time()) + timedelta(microseconds=time_ns // 1000)

    @property
    def reading(self) -> str:
        """Return when the cluster was read: `20 Oct 2026, 10:35`. Empty: there are no dates."""
        read = self.moment(self.read_ns)
        if read is None:
            return ""
        return f"{format_date(read.date())}, {format_time_of_day(self.read_ns)}"

    def weekday(self, time_ns: int) -> str:
        """Return `Saturday`."""
        first = 0 if self.first_day is None else self.first_day.weekday() - _SATURDAY
        return WEEKDAYS[(first + time_ns // DAY_NS) % len(WEEKDAYS)]

    def day(self, time_ns: int) -> str:
        """Return `Sat 28 Nov`, or `Sat` if there are no dates."""
        weekday = self.weekday(time_ns)[:3]
        moment = self.moment(time_ns)
        if moment is None:
            return weekday
        return f"{weekday} {moment.day} {_MONTHS[moment.month - 1][:3]}"

    def weekday_and_time(self, time_ns: int) -> str:
        """Return `Tue 14:00`. That's for what happens every week, and for moments whose date is clear."""
        return f"{self.weekday(time_ns)[:3]} {format_time_of_day(time_ns)}"

    def date_and_time(self, time_ns: int) -> str:
        """Return `Sat 28 Nov, 22:00`, or `Sat 22:00` if there are no dates."""
        separator = "" if self.first_day is None else ","
        return f"{self.day(time_ns)}{separator} {format_time_of_day(time_ns)}"

    def night_time(self, time_ns: int, start_ns: int) -> str:
        """Format a moment of a night, with its weekday if it's 12 hours or more after the start."""
        if time_ns - start_ns < DAY_NS // 2:
            return format_time_of_day(time_ns)
        return self.weekday_and_time(time_ns)

    def present_ns(self, now_ns: int) -> int:
        """Return the moment from which plans look ahead: now, but not before the cluster was read."""
        return max(now_ns, self.read_ns)

    def parse(self, text: str, earliest_ns: int) -> int:
        """Return the first moment from `earliest_ns` on at which the clock shows `Sat 22:00`, or `22:00` on any day.

        A date, as in `28 Nov 22:00` or `2026-11-28 22:00`, can also be earlier. Raises ValueError with a sentence.
        """
        match = _MOMENT.fullmatch(text.strip().lower())
        named = (match and match["weekday"]) or ""
        days = [day for day in range(len(WEEKDAYS)) if self.weekday(day * DAY_NS).lower().startswith(named)]
        if match is None or not days:
            raise self._not_a_moment(text, earliest_ns)
        hour = int(match["hour"])
        minute = int(match["minute"] or 0)
        if hour > 23 or minute > 59:
            raise self._not_a_moment(text, earliest_ns)
        wanted_ns = (60 * hour + minute) * MINUTE_NS
        if not (match["iso"] or match["day"]):
            return earliest_ns + min((day * DAY_NS + wanted_ns - earliest_ns) % WEEK_NS for day in days)
        if self.first_day is None:
            raise ValueError(f"Can't find '{text}' because this lab has no dates. Use a format such as Sat 22:00.")
        dates = [(day - self.first_day).days * DAY_NS for day in _dates(match, self.first_day, earliest_ns)]
        if not dates:
            raise self._not_a_moment(text, earliest_ns)
        midnight_ns = min(dates, key=lambda day_ns: abs(day_ns - earliest_ns))
        if midnight_ns // DAY_NS % len(WEEKDAYS) not in days:
            day = self.day(midnight_ns).partition(" ")[2]
            raise ValueError(f"{day} is a {self.weekday(midnight_ns)}. Enter only the weekday, or only the date.")
        return midnight_ns + wanted_ns

    def _not_a_moment(self, text: str, earliest_ns: int) -> ValueError:
        dated = "" if self.first_day is None else f", {self.day(earliest_ns + DAY_NS).partition(' ')[2]} 22:00"
        return ValueError(f"'{text}' isn't a day and a time. Use a format such as Sat 22:00{dated} or 22:00.")


def _dates(match: re.Match[str], first_day: date, near_ns: int) -> list[date]:
    """Return the dates that a text can mean: without a year, those of the years around a moment."""
    if match["iso"]:
        year, month, day = map(int, match["iso"].split("-"))
        years, months = [year], [month]
    else:
        near_year = (first_day + timedelta(days=near_ns // DAY_NS)).year
        years = [int(match["year"])] if match["year"] else [near_year - 1, near_year, near_year + 1]
        months = [number for number, name in enumerate(_MONTHS, 1) if name.lower().startswith(match["month"])]
        day = int(match["day"])
    dates = []
    for year in years:
        with suppress(ValueError, IndexError):
            dates.append(date(year, months[0], day))
    return dates
