"""The incidents of a lab or a recording with its clock, for the command line and the Python API."""

import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.values.calendar import DAY_NS, WEEK_NS, Calendar
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds, parse_duration
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.exchange.reports.incident_clock import IncidentClock, utc_offset_of
from hvgui.lab.importing.recorded import with_earlier_nodes
from hvgui.lab.incidents.from_readings.account import account_of_recording
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS
from hvgui.lab.messages.errors import LabError

_YEARS = range(1900, 3000)
_TIME_OF_DAY = re.compile(r"([0-9]{1,2}:[0-9]{2})(?::([0-5][0-9]))?")


@dataclass(frozen=True)
class DatedIncidents:
    """What has happened in a lab, a recording or an inventory."""

    cluster_name: str
    happened: WhatHappened
    clock: IncidentClock
    moment: Callable[[int], datetime | None]
    """Returns None in a lab without dates."""
    privacy: Privacy
    """Who may read a report of them."""
    about_damage: str = ""
    is_practice: bool = False

    def iso(self, time_ns: int | None) -> str | None:
        """Return a moment for programs: in ISO 8601, or else as the lab's clock shows it."""
        if time_ns is None:
            return None
        moment = self.moment(time_ns)
        if moment is None:
            return self.clock.short(time_ns)
        return moment.isoformat(timespec="seconds")

    def parse_time(self, text: str) -> int:
        """Return the moment that a user names. It counts back from the end of the file. Raises LabError."""
        text = text.strip()
        # A bare number could be an hour, a year or a duration.
        if not text.isdigit():
            for parse in (self._parse_date, self._parse_age, self._parse_clock_time):
                with suppress(ValueError, OverflowError):
                    return self._checked_ns(parse(text))
        if self.clock.calendar.first_day is None:
            raise LabError(f"'{text}' isn't a time of this lab, which has no dates. Use 00:30 or 12h.")
        raise LabError(f"'{text}' isn't a time. Use a format such as 2026-11-28T22:00, 22:00 or 12h.")

    def _checked_ns(self, time_ns: int) -> int:
        """Return the moment. Raises OverflowError or ValueError if it has no date that every system can write."""
        moment = self.clock.calendar.moment(time_ns)
        if moment is not None and moment.year not in _YEARS:
            raise ValueError("the year is out of range")
        return time_ns

    def _parse_date(self, text: str) -> int:
        wanted = datetime.fromisoformat(text)
        time_ns = self.happened.ended_ns
        # The second step corrects for clocks that were set in between.
        for _ in range(2):
            current = self.moment(time_ns)
            if current is None:
                raise ValueError("the lab has no dates")
            if wanted.tzinfo is None or current.tzinfo is None:
                wanted = wanted.replace(tzinfo=None)
                current = current.replace(tzinfo=None)
            time_ns += (wanted - current) // timedelta(microseconds=1) * 1000
        return time_ns

    def _parse_age(self, text: str) -> int:
        return self.happened.ended_ns - nanoseconds(parse_duration(text))

    def _parse_clock_time(self, text: str) -> int:
        """Return the last moment at which the clock showed a time such as `22:00`, with or without a weekday."""
        calendar = self.clock.calendar
        end_ns = self.clock.local_ns(self.happened.ended_ns)
        period_ns, seconds = WEEK_NS, 0
        if time_of_day := _TIME_OF_DAY.fullmatch(text):
            period_ns = DAY_NS
            text = time_of_day[1]
            seconds = int(time_of_day[2] or 0)
        earliest_ns = end_ns - period_ns + 1
        if calendar.first_day is None:
            earliest_ns = max(0, earliest_ns)
        local_ns = calendar.parse(text, earliest_ns) + seconds * NANOSECONDS
        shift_ns = self.clock.local_ns(local_ns) - local_ns
        return local_ns - shift_ns


def incidents_of_lab(cluster: Cluster, happened: WhatHappened) -> DatedIncidents:
    """Return the account of a lab with that lab's clock."""
    clock = IncidentClock(cluster.calendar, utc_offset=utc_offset_of(cluster.collected))
    return DatedIncidents(cluster.name, happened, clock, partial(_moment_in_lab, cluster), privacy_of_cluster(cluster))


def recorded_incidents(path: Path) -> DatedIncidents:
    """Return all incidents of a recording, on the clock that the window has for it. Raises InventoryError."""
    try:
        with Recording.open(path) as recording:
            return _incidents_of_recording(recording)
    except RecordingError as error:
        raise InventoryError(str(error)) from None


def _incidents_of_recording(recording: Recording) -> DatedIncidents:
    full = with_earlier_nodes(recording.full_reading_at(recording.last_ms), recording)
    cluster = Cluster(read_inventory(recording.path, content=full.inventory).record)
    clocks = recording.clock_history()
    first_ms = recording.first_ms
    zero_ms = first_ms - (first_ms + clocks.latest.shift_ms) % DAY_MS

    def moment(time_ns: int) -> datetime:
        return clocks.moment(zero_ms + time_ns // NS_PER_MS)

    def local_ns(time_ns: int) -> int:
        setting = clocks.at(zero_ms + time_ns // NS_PER_MS)
        return time_ns + (setting.shift_ms - clocks.latest.shift_ms) * NS_PER_MS

    name = cluster.name
    if recording.origin.is_practice:
        name += " (simulated)"
    happened = account_of_recording(recording, zero_ms=zero_ms, cluster=cluster)
    zero = clocks.latest.moment(zero_ms)
    clock = IncidentClock(Calendar(zero.date()), local_ns, zero.utcoffset())
    return DatedIncidents(
        name, happened, clock, moment, Privacy.PRIVATE, recording.notice, recording.origin.is_practice
    )


def _moment_in_lab(cluster: Cluster, time_ns: int) -> datetime | None:
    moment = cluster.calendar.moment(time_ns)
    if moment is not None:
        with suppress(ValueError):  # A sample can have dates without ever having been read.
            return moment.replace(tzinfo=datetime.fromisoformat(cluster.collected).tzinfo)
    return moment
