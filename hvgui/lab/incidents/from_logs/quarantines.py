"""Reads how long a quarantine was to last. The events have its end as a text, in the node's local time."""

import re
from datetime import datetime, tzinfo

from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry

_UNTIL = re.compile(r"(\d{4})[/-](\d\d)[/-](\d\d)[-T ](\d\d):(\d\d):(\d\d)", re.ASCII)
_LONGEST_MS = 7 * 24 * 60 * MINUTE_MS


def planned_quarantine_seconds(entry: LogEntry, zone: tzinfo | None) -> float | None:
    """Return the time from an event to the end that it names, in whole minutes. None: that can't be told."""
    match = _UNTIL.match(entry.event.fields[-1])
    if match is None or zone is None:
        return None
    year, month, day, hour, minute, second = map(int, match.groups())
    try:
        until = datetime(year, month, day, hour, minute, second, tzinfo=zone)
    except ValueError:
        return None
    length_ms = until.timestamp() * SECOND_MS - entry.event.time_ms
    if not MINUTE_MS <= length_ms <= _LONGEST_MS:
        return None
    return 60.0 * round(length_ms / MINUTE_MS)
