"""Learns in which nights of the week a VM is backed up, and by when, from its last backup's time in many readings.

FILE01 has had backups from Monday to Friday, which ended by 23:00. So Tuesday's is missed at 01:00 on Wednesday, and
none is due on Saturday. A night lasts from noon to noon. Times are local, so summer time moves none.
"""

from calendar import FRIDAY, SATURDAY, SUNDAY, THURSDAY, TUESDAY, WEDNESDAY
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence
from datetime import date, datetime, time, timedelta
from itertools import count, pairwise
from statistics import median_low
from typing import NamedTuple

from hvgui.cluster.records.watched_past import BackupRhythm
from hvgui.cluster.rules.vms.backups import NIGHT_BEGINS

_DAY = timedelta(days=1)
_WEEK = timedelta(days=7)
_GRACE = timedelta(hours=2)
_HOURS_AROUND_NOON = range(9, 15)
_MIDWEEK = (TUESDAY, WEDNESDAY, THURSDAY, FRIDAY)
_WEEKEND = (SATURDAY, SUNDAY)


class BackupSighting(NamedTuple):
    """What one reading says of a VM."""

    read: datetime
    backup: datetime


def rhythm_of(sightings: Sequence[BackupSighting], now: datetime, *, is_running: bool = False) -> BackupRhythm | None:
    """Return when a VM's backup is missed. None: it has no usual nights yet. The oldest sighting comes first."""
    backups = sorted({sighting.backup for sighting in sightings})
    calendar = _Calendar(backups, sightings)
    if not calendar.weekdays:
        return None
    last = sightings[-1].backup
    deadlines = calendar.deadlines_after(last)
    passed = []
    while (upcoming := next(deadlines)) < now:
        passed.append(upcoming)
    # A backup that runs excuses its own night, but not an earlier one.
    is_missed = len(passed) > is_running
    deadline = passed[-1] if is_missed else upcoming
    common_gap = median_low(later - earlier for earlier, later in pairwise(backups))
    return BackupRhythm(round((deadline - last).total_seconds()), round(common_gap.total_seconds()))


class _Calendar:
    """The usual nights of one VM. A night goes by the date on which it begins."""

    def __init__(self, backups: Sequence[datetime], sightings: Sequence[BackupSighting]) -> None:
        # The backups of a job that ends around noon would fall into two nights by turns.
        is_by_day = 2 * sum(backup.hour in _HOURS_AROUND_NOON for backup in backups) > len(backups)
        self._begins = timedelta() if is_by_day else NIGHT_BEGINS
        self._done = {self._night_of(backup): backup for backup in backups}
        self._ends: dict[int, list[timedelta]] = defaultdict(list)
        """For each weekday: how long after the beginning of their nights its backups ended."""
        for night, backup in self._done.items():
            self._ends[night.weekday()].append(backup - self._beginning_of(night))
        # One or two weekdays may have a retry or a full backup, which says nothing about the others.
        latest = sorted(map(max, self._ends.values()), reverse=True)
        self._usual_end = latest[min(2, len(latest) // 2)]
        self.weekdays = self._usual_weekdays(self._skipped_nights(sightings))

    def deadlines_after(self, backup: datetime) -> Iterator[datetime]:
        """Generate when the backups of all later nights count as missed."""
        nights = (self._night_of(backup) + days * _DAY for days in count(1))
        return (self._deadline_of(night) for night in nights if night.weekday() in self.weekdays)

    def _night_of(self, moment: datetime) -> date:
        return (moment - self._begins).date()

    def _beginning_of(self, night: date) -> datetime:
        return datetime.combine(night, time()) + self._begins

    def _deadline_of(self, night: date) -> datetime:
        seen_twice = sorted(self._ends.get(night.weekday(), ()))[:-1]
        return self._beginning_of(night) + max([self._usual_end, *seen_twice]) + _GRACE

    def _skipped_nights(self, sightings: Sequence[BackupSighting]) -> set[date]:
        """Return the nights that a reading has seen without a backup. Others may be hidden by a later backup.

        The pause that lasts teaches nothing, and neither does one of over a week: the job was broken, or the VM off.
        """
        last_read = {sighting.backup: sighting.read for sighting in sightings}
        skipped = set()
        for backup, following in pairwise(sorted(last_read)):
            first = self._night_of(backup)
            pause = self._night_of(following) - first
            if pause <= _WEEK:
                nights = (first + days * _DAY for days in range(1, pause.days))
                skipped |= {night for night in nights if self._deadline_of(night) <= last_read[backup]}
        return skipped

    def _usual_weekdays(self, skipped_nights: Collection[date]) -> set[int]:
        done = Counter(night.weekday() for night in self._done)
        skipped = Counter(night.weekday() for night in skipped_nights)
        usual = {weekday for weekday in done if done[weekday] >= 2 and done[weekday] > 2 * skipped[weekday]}
        if not any(night + _DAY in self._done and night + 2 * _DAY in self._done for night in self._done):
            return usual
        # Three nights in a row make a daily job. It needs less evidence, except for the weekend and the day after it.
        days_later = (self._begins + self._usual_end).days
        night_of_day = [(day - days_later) % 7 for day in range(7)]
        usual |= {night_of_day[day] for day in _MIDWEEK if skipped[night_of_day[day]] < 2}
        has_whole_weekend = all(done[night_of_day[day]] for day in _WEEKEND)
        for day, weekday in enumerate(night_of_day):
            least_done = 2 if day in _WEEKEND and not has_whole_weekend else 1
            # A job that runs on both days of the weekend keeps a day that it has failed as often as not.
            if done[weekday] >= least_done and done[weekday] + has_whole_weekend > skipped[weekday]:
                usual.add(weekday)
        return usual
