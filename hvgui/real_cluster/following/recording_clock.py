"""The recording's clock, which never goes back, even if somebody sets the computer's clock.

Each reading is converted to it. The `ClockHistory` keeps the differences, so that real times can still be shown.
"""

import threading
from collections.abc import Callable

import msgspec
from msgspec.structs import replace

from hvgui.cluster.values.calendar import span_text
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.recording.clock_history import ClockHistory, ClockSetting
from hvgui.exchange.recording.inventories import utc_offset_in
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.exchange.recording.steady_clock import computer_offset_minutes

MAX_PAUSE_MS = 366 * DAY_MS
"""If the computer's clock advances by more than this, it's assumed to have been set."""
_UNKNOWN_PAUSE_MS = 60_000
"""The assumed time between two runs of hvgui if the clock is implausible. It's long enough to show as a gap."""
_TOLERANCE_MS = 1_000
_REMARKABLE_JUMP_MS = 60_000
_REMARK_MS = 600_000
_DURATIONS = frozenset(("elapsed_ms",))
"""All other fields in milliseconds that the parts of a light reading have are moments."""


class RecordingClock:
    """Converts the moments of readings. It belongs to the session's thread, but any thread may ask for the present."""

    def __init__(self, source_ms: Callable[[], int], history: ClockHistory, first_ms: int, end_ms: int) -> None:
        """`first_ms` is when the source began to read. `end_ms` is the end of the recording so far, or 0."""
        self.history = history
        self.has_just_jumped = False
        """Whether the clock has jumped since the last light reading, so that its age isn't certain."""
        self._source_ms = source_ms
        self._lock = threading.RLock()
        self._remark = ""
        self._remark_until_ms = 0
        self._unrecorded = [history.latest]
        ahead_ms = _ahead_after_pause(first_ms, end_ms, history.latest.ahead_ms)
        self._source_ahead_ms = self._source_ahead_before_ms = ahead_ms
        """How far the source's clock is ahead of this one, and was before its last jump."""
        self._now_ms = first_ms - ahead_ms
        self._computer_offset_minutes = computer_offset_minutes(first_ms)
        if ahead_ms not in (0, history.latest.ahead_ms):
            self._set_remark(first_ms - history.computer_ms(end_ms), "at the end of the recording")
        self._set(self._now_ms, history.latest.utc_offset_minutes, ahead_ms)

    @property
    def remark(self) -> str:
        """Return sentences for a while after the computer's clock was set, and otherwise nothing."""
        if self._now_ms > self._remark_until_ms:
            return ""
        return self._remark

    def now_ms(self) -> int:
        """Return the present moment, which never goes back. This also detects jumps of the source's clock."""
        with self._lock:
            source_ms = self._source_ms()
            passed_ms = source_ms - self._source_ahead_ms - self._now_ms
            if -_TOLERANCE_MS <= passed_ms <= MAX_PAUSE_MS:
                self._now_ms += max(0, passed_ms)
                return self._now_ms
            is_right_again = 0 < source_ms - self._now_ms <= _UNKNOWN_PAUSE_MS
            if is_right_again:
                self._now_ms = source_ms
            else:
                self._now_ms += 1
            self._source_ahead_before_ms = self._source_ahead_ms
            self._source_ahead_ms = source_ms - self._now_ms
            self._note_jump(self._now_ms, self._source_ahead_ms - self._source_ahead_before_ms)
            return self._now_ms

    def on_jump(self, jump_ms: int, from_ms: int) -> None:
        """Note a jump of the computer's clock that the source has already kept out of its own times."""
        with self._lock:
            self.now_ms()
            self._note_jump(from_ms, jump_ms)

    def convert_full(self, full: FullReading) -> FullReading:
        """Return a full reading on this clock, and note the cluster's offset."""
        with self._lock:
            time_ms = self._converted(full.time_ms)
            latest = self.history.latest
            has_asked_nodes = full.extent is None or bool(full.extent.nodes)
            # One that began before the last change may still have the old offset.
            if has_asked_nodes and time_ms >= latest.time_ms:
                self._set(time_ms, utc_offset_in(full, latest.utc_offset_minutes), latest.ahead_ms)
        return replace(full, time_ms=time_ms)

    def convert_light(self, reading: LightReading) -> LightReading:
        """Return a light reading on this clock."""
        with self._lock:
            time_ms = self._converted(reading.time_ms)
            self._follow_daylight_saving(time_ms)
            self.has_just_jumped = False
        later_ms = time_ms - reading.time_ms
        if later_ms == 0:
            return reading
        return replace(
            reading,
            time_ms=time_ms,
            nodes=_shifted(reading.nodes, later_ms, time_ms),
            vms=_shifted(reading.vms, later_ms, time_ms),
            jobs=_shifted(reading.jobs, later_ms, time_ms),
            logged=_shifted(reading.logged, later_ms, time_ms),
        )

    def convert_logs(self, reading: LogReading) -> LogReading:
        """Return a reading of logs on this clock. Their events keep the times of their nodes."""
        with self._lock:
            time_ms = self._converted(reading.time_ms)
        later_ms = time_ms - reading.time_ms
        return LogReading(time_ms, tuple(excerpt.for_reader_ahead_by(later_ms) for excerpt in reading.excerpts))

    def pop_unrecorded(self) -> list[ClockSetting]:
        """Return the clock settings that are new since the last call."""
        with self._lock:
            settings, self._unrecorded = self._unrecorded, []
        return settings

    def _converted(self, source_ms: int) -> int:
        """Return a moment of the source on this clock.

        A reading can have been on its way during a jump, but it can't be from the future.
        """
        now_ms = self.now_ms()
        moments_ms = [source_ms - self._source_ahead_ms]
        if self.has_just_jumped or not 0 <= now_ms + _TOLERANCE_MS - moments_ms[0] <= MAX_PAUSE_MS:
            moments_ms.append(source_ms - self._source_ahead_before_ms)
        possible_ms = (time_ms for time_ms in moments_ms if time_ms <= now_ms + _TOLERANCE_MS)
        return max(possible_ms, default=now_ms)

    def _follow_daylight_saving(self, time_ms: int) -> None:
        # A cluster with this computer's offset changes it at the same moment, unless a full reading says otherwise.
        latest = self.history.latest
        before_minutes = self._computer_offset_minutes
        self._computer_offset_minutes = computer_offset_minutes(time_ms + latest.ahead_ms)
        if latest.utc_offset_minutes == before_minutes:
            self._set(time_ms, self._computer_offset_minutes, latest.ahead_ms)

    def _note_jump(self, from_ms: int, jump_ms: int) -> None:
        latest = self.history.latest
        self._set(from_ms, latest.utc_offset_minutes, latest.ahead_ms + jump_ms)
        self._set_remark(jump_ms, "before")
        self.has_just_jumped = True

    def _set(self, time_ms: int, utc_offset_minutes: int, ahead_ms: int) -> None:
        latest = self.history.latest
        if (utc_offset_minutes, ahead_ms) != (latest.utc_offset_minutes, latest.ahead_ms):
            setting = ClockSetting(max(time_ms, latest.time_ms), utc_offset_minutes, ahead_ms)
            self.history = self.history.with_setting(setting)
            self._unrecorded.append(setting)

    def _set_remark(self, jump_ms: int, compared_with: str) -> None:
        if abs(jump_ms) < _REMARKABLE_JUMP_MS:
            return
        amount = format_seconds(round(abs(jump_ms) / 1000))
        if abs(jump_ms) >= 2 * DAY_MS:
            amount = span_text(abs(jump_ms) / DAY_MS)
        direction = "later" if jump_ms > 0 else "earlier"
        self._remark = f"This computer's clock is {amount} {direction} than {compared_with}. No polls are lost."
        self._remark_until_ms = self._now_ms + _REMARK_MS


def _ahead_after_pause(computer_ms: int, end_ms: int, ahead_before_ms: int) -> int:
    """Return how far the computer's clock is ahead of a continued recording's: 0, or as before, if that's plausible."""
    if end_ms == 0:
        return 0
    for ahead_ms in (0, ahead_before_ms):
        if 0 <= computer_ms - ahead_ms - end_ms <= MAX_PAUSE_MS:
            return ahead_ms
    return computer_ms - end_ms - _UNKNOWN_PAUSE_MS


def _shifted[Part: msgspec.Struct](parts: tuple[Part, ...], later_ms: int, latest_ms: int) -> tuple[Part, ...]:
    moved = []
    for part in parts:
        moments = {}
        for name, value in msgspec.structs.asdict(part).items():
            if name.endswith("_ms") and name not in _DURATIONS and value is not None:
                moments[name] = min(value + later_ms, latest_ms)
        moved.append(replace(part, **moments))
    return tuple(moved)
