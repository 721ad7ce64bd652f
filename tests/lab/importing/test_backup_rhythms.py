"""A backup only counts as missed if it was, whichever days have backups and whichever mornings have readings."""

from datetime import UTC, datetime

import pytest

from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS
from hvgui.lab.importing.backup_rhythms import rhythm_of

MONDAY_MS = round(1000 * datetime(2026, 11, 2, tzinfo=UTC).timestamp())
EVERY_DAY = range(7)
WORKDAYS = range(5)


def sightings(backup_days, reading_days, first_day: int, last_day: int, hour: int = 22) -> list[tuple[int, int]]:
    """Return what readings at 09:00 see. Day 0 is a Monday."""
    backups_ms = [
        MONDAY_MS + day * DAY_MS + hour * HOUR_MS for day in range(-7, last_day + 1) if day % 7 in backup_days
    ]
    days = (day for day in range(first_day, last_day + 1) if day % 7 in reading_days or day == last_day)
    readings_ms = [MONDAY_MS + day * DAY_MS + 9 * HOUR_MS for day in days]
    return [(read_ms, max(backup for backup in backups_ms if backup < read_ms)) for read_ms in readings_ms]


@pytest.mark.parametrize("hour", [1, 22])
@pytest.mark.parametrize("reading_days", [EVERY_DAY, WORKDAYS, (0, 3)])
@pytest.mark.parametrize("backup_days", [EVERY_DAY, WORKDAYS, range(6), range(1, 6), (0, 2, 4), (5,)])
def test_backup_that_keeps_its_days_is_never_late(backup_days, reading_days, hour: int) -> None:
    for first_day in range(7):
        for last_day in range(first_day, first_day + 23):
            seen = sightings(backup_days, reading_days, first_day, last_day, hour)
            read_ms, backup_ms = seen[-1]
            if rhythm := rhythm_of(seen, UTC):
                assert read_ms - backup_ms <= 1000 * rhythm.longest_gap_seconds + DAY_MS // 2, (first_day, last_day)


@pytest.mark.parametrize(
    ("backup_days", "reading_days", "last_day", "longest_days"),
    [
        (EVERY_DAY, EVERY_DAY, 1, None),
        (EVERY_DAY, EVERY_DAY, 3, 1),
        (EVERY_DAY, EVERY_DAY, 12, 1),
        (WORKDAYS, EVERY_DAY, 10, 3),
        (WORKDAYS, WORKDAYS, 24, 3),
        ((5,), EVERY_DAY, 24, 7),
        # Weekly readings can't tell a weekly backup from a nightly one.
        (EVERY_DAY, (0,), 28, None),
    ],
)
def test_longest_usual_gap(backup_days, reading_days, last_day: int, longest_days: int | None) -> None:
    rhythm = rhythm_of(sightings(backup_days, reading_days, 0, last_day), UTC)
    assert (rhythm and rhythm.longest_gap_seconds / 86_400) == longest_days


def test_one_failure_does_not_become_usual() -> None:
    seen = sightings(EVERY_DAY, EVERY_DAY, 0, 24)
    seen[9:11] = [(read_ms, seen[8][1]) for read_ms, _ in seen[9:11]]
    assert rhythm_of(seen, UTC).longest_gap_seconds == 86_400
