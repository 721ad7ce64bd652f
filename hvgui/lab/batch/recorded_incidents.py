"""Reads the incidents of a recording without a window."""

from __future__ import annotations

from datetime import datetime
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.values.calendar import Calendar
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.lab.importing.recorded import with_earlier_nodes
from hvgui.lab.incidents.from_readings.account import what_recording_tells
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS


class RecordedIncidents(msgspec.Struct, frozen=True):
    """What has happened, on the clock that the window has for this recording."""

    cluster_name: str
    happened: WhatHappened
    zero_ms: int
    clocks: ClockHistory
    about_damage: str

    @property
    def calendar(self) -> Calendar:
        """Return the calendar for the results of `local_ns`."""
        return Calendar(self.clocks.latest.moment(self.zero_ms).date())

    def moment(self, time_ns: int) -> datetime:
        """Return the date and time that a moment had then, in the cluster's time zone."""
        return self.clocks.moment(self.zero_ms + time_ns // NS_PER_MS)

    def local_ns(self, time_ns: int) -> int:
        """Return a moment with the shift that clocks had then."""
        setting = self.clocks.at(self.zero_ms + time_ns // NS_PER_MS)
        return time_ns + (setting.shift_ms - self.clocks.latest.shift_ms) * NS_PER_MS


def recorded_incidents(path: Path) -> RecordedIncidents:
    """Return all incidents of a recording, which isn't changed. Raises InventoryError."""
    try:
        with Recording.open(path) as recording:
            full = with_earlier_nodes(recording.full_reading_at(recording.last_ms), recording)
            cluster = Cluster(read_inventory(path, content=full.inventory).record)
            clocks, first_ms = recording.clock_history(), recording.first_ms
            zero_ms = first_ms - (first_ms + clocks.latest.shift_ms) % DAY_MS
            happened = what_recording_tells(recording, zero_ms=zero_ms, cluster=cluster)
            name = cluster.name
            if recording.origin.is_practice:
                name += " (simulated)"
            return RecordedIncidents(name, happened, zero_ms, clocks, recording.notice)
    except RecordingError as error:
        raise InventoryError(str(error)) from None
