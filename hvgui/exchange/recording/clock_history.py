"""Converts the times in a recording to the real date and time, although clocks and time zones change.

A recording has its own clock, which never goes back, so the difference of two moments is a duration. It agrees with the
computer's clock until that is set. The history has each such change, and each change of the cluster's offset from UTC.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from datetime import UTC, datetime, timedelta, timezone

import msgspec

from hvgui.exchange.recording.rows import NO_LIMIT
from hvgui.exchange.recording.samples import DAY_MS

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_SHORTEST_SEASON_MS = 28 * DAY_MS
"""An offset is assumed not to change and change back within this time."""


class ClockSetting(msgspec.Struct, frozen=True, gc=False):
    """The cluster's UTC offset and the difference of the computer's clock, from a moment on."""

    time_ms: int
    utc_offset_minutes: int
    ahead_ms: int = 0
    """How far the computer's clock was ahead of the recording's."""

    @property
    def shift_ms(self) -> int:
        """Return how far the local time was ahead of the recording's clock."""
        return self.ahead_ms + 60_000 * self.utc_offset_minutes

    def moment(self, time_ms: int) -> datetime:
        """Return the date and time of a moment by this setting."""
        zone = timezone(timedelta(minutes=self.utc_offset_minutes))
        return (_EPOCH + timedelta(milliseconds=time_ms + self.ahead_ms)).astimezone(zone)


class ClockHistory(msgspec.Struct, frozen=True):
    """All clock settings of a recording, the oldest first. The first also applies to the time before it."""

    settings: tuple[ClockSetting, ...]

    @classmethod
    def constant(cls, utc_offset_minutes: int) -> ClockHistory:
        """Return the history of a clock that was never changed."""
        return cls((ClockSetting(0, utc_offset_minutes),))

    @property
    def latest(self) -> ClockSetting:
        """Return the setting that holds at the end."""
        return self.settings[-1]

    def at(self, time_ms: int) -> ClockSetting:
        """Return the setting that held at a moment."""
        started_count = bisect_right(self.settings, time_ms, key=lambda setting: setting.time_ms)
        return self.settings[max(0, started_count - 1)]

    def moment(self, time_ms: int) -> datetime:
        """Return the date and time that a moment had then, in the cluster's time zone."""
        return self.at(time_ms).moment(time_ms)

    def computer_ms(self, time_ms: int) -> int:
        """Return what the computer's clock said at a moment."""
        return time_ms + self.at(time_ms).ahead_ms

    def spans(self) -> Iterator[tuple[int, int, ClockSetting]]:
        """Return the start, the end and the setting of each span in which the clocks weren't changed."""
        changes_ms = [setting.time_ms for setting in self.settings[1:]]
        return zip([-NO_LIMIT, *changes_ms], [*changes_ms, NO_LIMIT], self.settings, strict=True)

    def with_setting(self, setting: ClockSetting) -> ClockHistory:
        """Return the history with a new latest setting."""
        earlier = (known for known in self.settings if known.time_ms < setting.time_ms)
        return ClockHistory((*earlier, setting))


def offset_changes(times_ms: Sequence[int], offset_at: Callable[[int], int]) -> Iterator[ClockSetting]:
    """Yield a setting for each moment whose offset differs from that of the one before.

    It bisects, so `offset_at` is called for few of the moments.
    """
    if len(times_ms) < 2:
        return
    first_ms, last_ms = times_ms[0], times_ms[-1]
    has_changed = offset_at(first_ms) != offset_at(last_ms)
    if len(times_ms) == 2:
        if has_changed:
            yield ClockSetting(last_ms, offset_at(last_ms))
    elif has_changed or last_ms - first_ms > _SHORTEST_SEASON_MS:
        middle = len(times_ms) // 2
        yield from offset_changes(times_ms[: middle + 1], offset_at)
        yield from offset_changes(times_ms[middle:], offset_at)
