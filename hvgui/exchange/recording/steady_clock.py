"""A clock for readings that goes on evenly when somebody sets the computer's clock."""

import sys
import threading
import time
from collections.abc import Callable

from hvgui.exchange.recording.source import ClockSet

_NS_PER_MS = 1_000_000


def _computer_ms() -> int:
    return time.time_ns() // _NS_PER_MS


def _uptime_ms() -> int:
    """Return a time that can't be set. It includes sleep, which `time.monotonic` leaves out on Linux and macOS."""
    if sys.platform == "win32":
        uptime_ns = time.monotonic_ns()
    elif sys.platform == "linux":
        uptime_ns = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    else:
        uptime_ns = time.clock_gettime_ns(time.CLOCK_MONOTONIC)
    return uptime_ns // _NS_PER_MS


def computer_offset_minutes(computer_ms: int) -> int:
    """Return how far this computer's time zone is ahead of UTC at a moment."""
    return round(time.localtime(max(0, computer_ms) // 1000).tm_gmtoff / 60)


class SteadyClock:
    """Follows the computer's clock, without its jumps of more than `tolerance_ms`. Any thread may call it."""

    def __init__(
        self,
        computer_ms: Callable[[], int] = _computer_ms,
        uptime_ms: Callable[[], int] = _uptime_ms,
        tolerance_ms: int = 1_000,
    ) -> None:
        self._computer_ms = computer_ms
        self._uptime_ms = uptime_ms
        self._tolerance_ms = tolerance_ms
        self._lock = threading.Lock()
        self._ahead_ms = self._reported_ahead_ms = 0
        _, self._boot_ms = self._read_clocks()

    def __call__(self) -> int:
        """Return the present moment."""
        with self._lock:
            computer_ms, boot_ms = self._read_clocks()
            jump_ms = boot_ms - self._boot_ms
            self._boot_ms = boot_ms
            if abs(jump_ms) > self._tolerance_ms:
                self._ahead_ms += jump_ms
            return computer_ms - self._ahead_ms

    def pop_jump(self) -> ClockSet | None:
        """Return the message about the jumps since the last call, if there were any."""
        with self._lock:
            jump_ms = self._ahead_ms - self._reported_ahead_ms
            self._reported_ahead_ms = self._ahead_ms
        if jump_ms == 0:
            return None
        return ClockSet(jump_ms)

    def _read_clocks(self) -> tuple[int, int]:
        """Return the present and the boot time, both by the computer's clock. Setting it moves the boot time."""
        while True:
            uptime_ms = self._uptime_ms()
            computer_ms = self._computer_ms()
            # A thread that is held up between the two would see a jump.
            if self._uptime_ms() - uptime_ms <= self._tolerance_ms // 4:
                return computer_ms, computer_ms - uptime_ms


def jump_of(clock: Callable[[], int]) -> ClockSet | None:
    """Return the jump that a source has to report. Only a `SteadyClock` hides jumps, so other clocks have none."""
    if isinstance(clock, SteadyClock):
        return clock.pop_jump()
    return None
