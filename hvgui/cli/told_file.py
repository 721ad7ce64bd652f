"""The incidents of any file that `hvgui incidents` takes, with that file's clock."""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path

from hvgui.cli.terminal import BadInputError, print_error
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.values.calendar import DAY_NS, WEEK_NS
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds, parse_duration
from hvgui.exchange.files.sqlite_files import is_recording
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.lab.batch.recorded_incidents import recorded_incidents
from hvgui.lab.messages.errors import LabError
from hvgui.simulation.lab import Lab

_TIME_OF_DAY = re.compile(r"([0-9]{1,2}:[0-9]{2})(?::([0-5][0-9]))?")


@dataclass(frozen=True)
class ToldFile:
    """What has happened in a lab, a recording or an inventory."""

    cluster_name: str
    happened: WhatHappened
    clock: IncidentClock
    moment: Callable[[int], datetime | None]
    """Returns None in a lab without dates."""

    def iso(self, time_ns: int | None) -> str | None:
        """Return a moment for programs: in ISO 8601, or else as the lab's clock shows it."""
        if time_ns is None:
            return None
        moment = self.moment(time_ns)
        if moment is None:
            return self.clock.short(time_ns)
        return moment.isoformat(timespec="seconds")

    def parse_time(self, text: str) -> int:
        """Return the moment that a user names. It counts back from the end of the file. Raises BadInputError."""
        text = text.strip()
        # A bare number could be an hour, a year or a duration.
        for parse in (self._dated_ns, self._ago_ns, self._last_shown_ns) if not text.isdigit() else ():
            with suppress(ValueError, OverflowError):
                return parse(text)
        if self.clock.calendar.first_day is None:
            raise BadInputError(f"--since: '{text}' isn't a time of this lab, which has no dates. Use 00:30 or 12h.")
        raise BadInputError(f"--since: '{text}' isn't a time. Use a format such as 2026-11-28T22:00, 22:00 or 12h.")

    def _dated_ns(self, text: str) -> int:
        wanted, time_ns = datetime.fromisoformat(text), self.happened.ended_ns
        # The second step corrects for clocks that were set in between.
        for _ in range(2):
            shown = self.moment(time_ns)
            if shown is None:
                raise ValueError("the lab has no dates")
            if wanted.tzinfo is None or shown.tzinfo is None:
                wanted, shown = wanted.replace(tzinfo=None), shown.replace(tzinfo=None)
            time_ns += (wanted - shown) // timedelta(microseconds=1) * 1000
        return time_ns

    def _ago_ns(self, text: str) -> int:
        return self.happened.ended_ns - nanoseconds(parse_duration(text))

    def _last_shown_ns(self, text: str) -> int:
        calendar, end_ns = self.clock.calendar, self.clock.local_ns(self.happened.ended_ns)
        period_ns, seconds = WEEK_NS, 0
        if time_of_day := _TIME_OF_DAY.fullmatch(text):
            period_ns, text, seconds = DAY_NS, time_of_day[1], int(time_of_day[2] or 0)
        earliest_ns = end_ns - period_ns + 1
        if calendar.first_day is None:
            earliest_ns = max(0, earliest_ns)
        local_ns = calendar.parse(text, earliest_ns) + seconds * NANOSECONDS
        shift_ns = self.clock.local_ns(local_ns) - local_ns
        return local_ns - shift_ns


def told_file(named: str) -> ToldFile:
    """Read a file or a sample, which isn't changed. Raises BadInputError."""
    try:
        if is_recording(Path(named)):
            return _told_recording(Path(named))
        lab = Lab.load(named)
        cluster = lab.world.cluster
        return ToldFile(cluster.name, lab.what_happened(), IncidentClock(cluster.calendar), partial(_moment, cluster))
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None


def _told_recording(path: Path) -> ToldFile:
    recorded = recorded_incidents(path)
    if recorded.about_damage:
        print_error(recorded.about_damage)
    clock = IncidentClock(recorded.calendar, recorded.local_ns)
    return ToldFile(recorded.cluster_name, recorded.happened, clock, recorded.moment)


def _moment(cluster: Cluster, time_ns: int) -> datetime | None:
    moment = cluster.calendar.moment(time_ns)
    if moment is not None:
        with suppress(ValueError):  # A sample can have dates without ever having been read.
            return moment.replace(tzinfo=datetime.fromisoformat(cluster.collected).tzinfo)
    return moment
