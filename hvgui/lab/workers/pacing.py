"""Real time and simulated time: how fast the simulation runs, and when it pauses for the window.

The engine works in slices of at most 4 ms and rests for three times as long. Measured: a thread that runs flat out
beside a window freezes it for seconds, because each call from Qt into Python waits for the interpreter's lock; with
4 ms of work and 12 ms of real sleep, 99 of 100 of the window's turns are less than 9 ms late.

The long pause is for the window, which is idle most of the time. So while the engine has more to do, it pauses only
briefly and checks whether the main thread did much work in that time. If not, it continues. A thread that was waiting
for the interpreter lock runs during the brief pause, which is then extended until that thread is done, up to the full
length.

The pace decides only *when* the engine may continue and how far, never what happens: that depends on the simulated
clock alone.
"""

import datetime
import math
import threading
import time
from collections import deque
from collections.abc import Callable

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.messages.frames import Pace

SLICE_SECONDS = 0.004
REST_SECONDS = 0.012
QUIET_REST_SECONDS = 0.11
"""The pause in real time while only loads drift. Graphs aren't drawn more often, and a message ends it at once."""
REST_FOR_WORK = 3.0
"""After a slice that took too long, the pause grows in proportion."""
GLANCE_SECONDS = 0.001
"""The brief pause after which the engine checks whether the main thread has worked."""
IDLE_SHARE = 0.3
"""The main thread counts as idle if it works for less than this share of a brief pause."""
NEXT_GLANCE_SECONDS = 0.003
"""If the main thread has worked, the next check comes this much later."""
FORGIVEN_SECONDS = 0.25
"""If the simulation falls behind by more than this, it doesn't try to catch up."""
MEASURED_SECONDS = 1.0
"""The period over which the effective speed is measured."""
_SPEED_TOLERANCE = 0.02
"""A measured speed this close to the wanted one counts as that, so that the window doesn't hear of each jitter."""


class Pacer:
    """Converts real time to simulated time."""

    def __init__(self) -> None:
        self.playing = False
        self.wanted_speed = 1.0
        self._from_wall = 0.0
        self._from_ns = 0
        self._measurements: deque[tuple[float, int]] = deque()

    def play(self, wall_seconds: float, now_ns: int) -> None:
        """Let time pass from now on."""
        if not self.playing:
            self.playing = True
            self._anchor(wall_seconds, now_ns)
            self._measurements.clear()
            self._measurements.append((wall_seconds, now_ns))

    def pause(self) -> None:
        """Stop time."""
        self.playing = False
        self._measurements.clear()

    def set_speed(self, speed: float, wall_seconds: float, now_ns: int) -> None:
        """Change the speed. Raises ValueError unless it's above 0."""
        if not speed > 0.0:
            raise ValueError(f"The speed must be above 0, not {speed}.")
        self.wanted_speed = speed
        self._anchor(wall_seconds, now_ns)

    def due_ns(self, wall_seconds: float, now_ns: int) -> int | None:
        """Return the simulated time that should have been reached by now. None: as fast as possible."""
        if math.isinf(self.wanted_speed):
            return None
        due_ns = self._due_ns(wall_seconds)
        if (due_ns - now_ns) / NANOSECONDS > FORGIVEN_SECONDS * self.wanted_speed:
            self._anchor(wall_seconds - FORGIVEN_SECONDS, now_ns)
            due_ns = self._due_ns(wall_seconds)
        return max(now_ns, due_ns)

    def note(self, wall_seconds: float, now_ns: int) -> None:
        """Take a measurement for the actual speed."""
        self._measurements.append((wall_seconds, now_ns))
        while len(self._measurements) > 2 and self._measurements[1][0] <= wall_seconds - MEASURED_SECONDS:
            self._measurements.popleft()

    def pace(self) -> Pace:
        """Return the speed for the window."""
        effective_speed = self._effective_speed() if self.playing else 0.0
        if math.isclose(effective_speed, self.wanted_speed, rel_tol=_SPEED_TOLERANCE):
            effective_speed = self.wanted_speed
        return Pace(self.playing, self.wanted_speed, effective_speed)

    def _effective_speed(self) -> float:
        if len(self._measurements) < 2:
            return 0.0
        first_wall, first_ns = self._measurements[0]
        last_wall, last_ns = self._measurements[-1]
        if last_wall <= first_wall:
            return 0.0
        return (last_ns - first_ns) / NANOSECONDS / (last_wall - first_wall)

    def _due_ns(self, wall_seconds: float) -> int:
        return self._from_ns + math.floor((wall_seconds - self._from_wall) * self.wanted_speed * NANOSECONDS)

    def _anchor(self, wall_seconds: float, now_ns: int) -> None:
        self._from_wall = wall_seconds
        self._from_ns = now_ns


def rest_seconds(worked_seconds: float) -> float:
    """Return how long to pause after working for this long."""
    return max(REST_SECONDS, REST_FOR_WORK * worked_seconds)


class DutyCycle:
    """Pauses a long calculation regularly, so that the window stays responsive."""

    def __init__(
        self, clock: Callable[[], float] = time.monotonic, sleep: Callable[[float], None] = time.sleep
    ) -> None:
        self._clock = clock
        self._sleep = sleep
        self._since = clock()

    def __call__(self) -> None:
        """Pause if it's time to. Call it between steps."""
        worked = self._clock() - self._since
        if worked >= SLICE_SECONDS:
            self._sleep(rest_seconds(worked))
            self._since = self._clock()


class ProcessorShare:
    """Decides when the simulation may continue after a pause, which ends early if the window is idle.

    A *glance* is a check of how much the window's thread has worked during the pause. `others` returns the processor
    time of that thread, and is None if the system can't tell.
    """

    def __init__(self, others: Callable[[], float] | None) -> None:
        self._window_clock = others
        self._window_seconds = 0.0
        """The processor time of the window's thread at the last check."""
        self._glance_seconds = GLANCE_SECONDS
        self._full_pause_end = self._glance_at = -math.inf

    def worked(self, seconds: float, now: float, *, has_more: bool) -> None:
        """Begin a pause. `has_more`: the simulation has more to do at once."""
        self._full_pause_end = self._glance_at = now + rest_seconds(seconds)
        if has_more and self._window_clock is not None:
            self._glance_seconds = GLANCE_SECONDS
            self._glance_at = now + self._glance_seconds
            self._window_seconds = self._window_clock()

    def may_work(self, now: float) -> bool:
        """Return whether the pause is over."""
        if now >= self._full_pause_end:
            return True
        if now < self._glance_at or self._window_clock is None:
            return False
        before = self._window_seconds
        self._window_seconds = self._window_clock()
        if self._window_seconds - before < IDLE_SHARE * self._glance_seconds:
            return True
        self._glance_seconds = NEXT_GLANCE_SECONDS
        self._glance_at = min(now + self._glance_seconds, self._full_pause_end)
        return False

    def left(self, now: float) -> float:
        """Return how many seconds the pause still lasts."""
        return max(0.0, self._glance_at - now)

    def seconds_to_wait(self, turn_began: float, now: float) -> float:
        """Return how long the simulation's thread sleeps after a turn that has left work to do."""
        if self.is_short:
            # Always pause briefly, whatever was saved and sent since the slice, because other threads have waited.
            return max(GLANCE_SECONDS, self.left(now))
        return max(self.left(now), REST_SECONDS - (now - turn_began))

    @property
    def is_short(self) -> bool:
        """Return whether the main thread is checked before the full pause is over."""
        return self._glance_at < self._full_pause_end


def main_thread_clock() -> Callable[[], float] | None:
    """Return a function that returns the processor time of the main thread.

    None: the system has none (macOS, Windows).
    """
    clock_of = getattr(time, "pthread_getcpuclockid", None)
    ident = threading.main_thread().ident
    read = getattr(time, "clock_gettime", None)
    if clock_of is None or read is None or ident is None:
        return None
    number = clock_of(ident)
    return lambda: float(read(number))


def wall_time() -> str:
    """Return the present time in ISO 8601, UTC, with milliseconds."""
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
