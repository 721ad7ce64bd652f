"""Finds how often a VM is backed up, from the times of its last backup in many readings.

A VM with backups from Monday to Friday has gaps of one day, and of three. A gap that was seen twice is usual, so it
has missed a backup after three and a half days. Until two weekends were seen, a weekend has the benefit of the doubt.
"""

from calendar import SATURDAY, SUNDAY
from collections.abc import Sequence
from datetime import datetime, timedelta, tzinfo
from itertools import pairwise
from statistics import median_low

from hvgui.cluster.records.watched_past import BackupRhythm
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS

_LONGEST_UNWATCHED_MS = DAY_MS + 6 * HOUR_MS
"""A reading only has the last backup. After a longer time without readings, it may hide others."""
_WEEKEND_MS = 3 * DAY_MS
_MIN_GAPS = 2


def rhythm_of(sightings: Sequence[tuple[int, int]], zone: tzinfo) -> BackupRhythm | None:
    """Return a VM's rhythm, or None. Each sighting is the time of a reading and that of the last backup, in order."""
    gaps = [
        (earlier_ms, later_ms)
        for (read_ms, earlier_ms), (_, later_ms) in pairwise(sightings)
        if earlier_ms < later_ms <= read_ms + _LONGEST_UNWATCHED_MS
    ]
    if len(gaps) < _MIN_GAPS:
        return None
    lengths_ms = sorted(later_ms - earlier_ms for earlier_ms, later_ms in gaps)
    # Readings that are a day apart can't show a shorter rhythm.
    longest_ms = max(DAY_MS, lengths_ms[-2], _weekend_gap_ms(gaps, sightings[-1][1], zone))
    return BackupRhythm(longest_ms // 1000, median_low(lengths_ms) // 1000)


def _weekend_gap_ms(gaps: Sequence[tuple[int, int]], last_ms: int, zone: tzinfo) -> int:
    """Return the gap that a weekend may have, as long as too few were seen to show that twice."""

    def day_after(backup_ms: int) -> int:
        return (datetime.fromtimestamp(backup_ms / 1000, zone) + timedelta(days=1)).weekday()

    longest_ms = 0
    for weekday in (SATURDAY, SUNDAY):
        lengths_ms = [later_ms - earlier_ms for earlier_ms, later_ms in gaps if day_after(earlier_ms) == weekday]
        if not lengths_ms and day_after(last_ms) == weekday:
            return _WEEKEND_MS
        if len(lengths_ms) == 1:
            longest_ms = max(longest_ms, min(_WEEKEND_MS, *lengths_ms))
    return longest_ms
