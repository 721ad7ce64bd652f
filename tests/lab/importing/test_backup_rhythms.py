"""A backup only counts as missed if it was, whichever days have backups and whichever mornings have readings."""

from datetime import UTC, datetime, timedelta

import pytest

from hvgui.exchange.recording.inventory_digests import VmBackup
from hvgui.lab.importing.backup_rhythms import BackupSighting, rhythm_of
from hvgui.lab.importing.past_backups import BackupReading, past_backups

MONDAY = datetime(2026, 11, 2, tzinfo=UTC)
EVERY_DAY = range(7)
WORKDAYS = range(5)


def at(day: int, hour: float) -> datetime:
    """Day 0 is a Monday."""
    return (MONDAY + timedelta(days=day, hours=hour)).replace(tzinfo=None)


def job(weekdays, hour: float = 22, failed=()) -> list[datetime]:
    return [at(day, hour) for day in range(-7, 40) if day % 7 in weekdays and day not in failed]


def is_missed(backups, now: datetime, reading_days=EVERY_DAY, first_day: int = 0, **more) -> bool | None:
    """Return the answer after readings at 07:00, and one now. None: there is no rhythm."""
    mornings = (at(day, 7) for day in range(first_day, 40) if day % 7 in reading_days)
    readings = [*(morning for morning in mornings if morning < now), now]
    seen = [BackupSighting(read, max(backup for backup in backups if backup < read)) for read in readings]
    rhythm = rhythm_of(seen, now, **more)
    return rhythm and (now - seen[-1].backup).total_seconds() > rhythm.longest_gap_seconds


@pytest.mark.parametrize("hour", [1, 12, 22])
@pytest.mark.parametrize("reading_days", [EVERY_DAY, WORKDAYS, (0, 3)])
@pytest.mark.parametrize("weekdays", [EVERY_DAY, WORKDAYS, range(6), range(1, 6), (0, 2, 4), (5,)])
def test_backup_that_keeps_its_days_is_never_late(weekdays, reading_days, hour: int) -> None:
    backups = job(weekdays, hour)
    for first_day in range(7):
        for day in range(first_day, first_day + 17):
            assert not is_missed(backups, at(day, 7), reading_days, first_day), (first_day, day)


LATE_FRIDAYS = [*job(range(4)), *job((4,), 33)]
AROUND_NOON = [at(day, 11.9 + day % 2 / 5) for day in range(-1, 20)]
CASES = {
    "too early to tell": (job(EVERY_DAY, failed=[1]), at(2, 7), None),
    "the first week": (job(EVERY_DAY, failed=[3]), at(4, 7), True),
    "within two hours": (job(WORKDAYS, failed=[15]), at(15, 23.9), False),
    "after two hours": (job(WORKDAYS, failed=[15]), at(16, 0.1), True),
    "Friday's, all weekend": (job(WORKDAYS, failed=[18]), at(21, 7), True),
    "a Saturday of a daily job": (job(EVERY_DAY, failed=[12]), at(13, 7), True),
    "a weekly job": (job((5,), failed=[19]), at(20, 7), True),
    "a failure doesn't become usual": (job(EVERY_DAY, failed=[8, 9, 15]), at(16, 7), True),
    "nor does the first Sunday's": (job(EVERY_DAY, failed=[6, 13]), at(14, 7), True),
    "nor do three weeks": (job(EVERY_DAY, failed=[*range(7, 28), 29]), at(30, 7), True),
    "a late retry doesn't either": ([*job(EVERY_DAY, failed=[8, 15]), at(9, 10)], at(16, 7), True),
    "a full backup takes longer": (LATE_FRIDAYS, at(19, 7), False),
    "but only on its day": ([backup for backup in LATE_FRIDAYS if backup != at(22, 22)], at(23, 7), True),
    "a job around noon": (AROUND_NOON, at(19, 15), False),
    "which has failed": (AROUND_NOON, at(20, 15), True),
    "one by hand on a Sunday": ([*job(WORKDAYS), at(-1, 22)], at(7, 7), False),
    "every other day": ([at(day, 22) for day in range(-2, 40, 2)], at(20, 7), None),
}


@pytest.mark.parametrize("case", CASES)
def test_when_a_backup_is_missed(case: str) -> None:
    backups, now, expected = CASES[case]
    assert is_missed(backups, now) is expected


def test_backup_that_runs_only_excuses_its_own_night() -> None:
    answers = [is_missed(job(EVERY_DAY, failed=failed), at(10, 7), is_running=True) for failed in ([9], [8, 9])]
    assert answers == [False, True]


@pytest.mark.parametrize(
    ("later", "is_continued"),
    [
        pytest.param({5: "old"}, True, id="its time has become empty"),
        pytest.param({5: "new"}, True, id="restored"),
        pytest.param({5: "", 6: "new", 7: "newer"}, True, id="restored twice"),
        pytest.param({5: "", 20: "new"}, False, id="another VM of that name"),
        pytest.param({5: "new", 200: "new"}, True, id="months later"),
    ],
)
def test_vm_without_a_time_keeps_its_last_one(later: dict[int, str], is_continued: bool) -> None:
    """`later` has the ID of the VM that is called app on each further morning. It has no backup time then."""

    def reading(day: int, vm: str, backup: datetime | None) -> BackupReading:
        time_ms = backup and round(1000 * backup.replace(tzinfo=UTC).timestamp())
        return BackupReading(at(day, 7).replace(tzinfo=UTC), {vm: VmBackup("app", time_ms)} if vm else {})

    readings = [reading(day, "old", at(day - 1, 22)) for day in range(5)]
    past = past_backups([*readings, *(reading(day, vm, None) for day, vm in later.items())])
    last_day, vm = max(later.items())
    age_seconds = (at(last_day, 7) - at(3, 22)).total_seconds()
    assert past.forgotten_ages_seconds == ({vm: age_seconds} if is_continued else {})
    assert (vm in past.rhythms) is (is_continued and last_day < 36)
