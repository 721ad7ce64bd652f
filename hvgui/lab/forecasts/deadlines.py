"""The limits of a forecast: how far it simulates, and when it has used up its processor time."""

from collections.abc import Callable

HORIZON_SECONDS = 86_400.0
"""Simulated time after which a run is abandoned."""
MAX_WATCH_SECONDS = 6.0
"""Processor time for the minutes after a job, and for the same minutes without it."""


def deadline_check(deadline: float, pause: Callable[[], None] | None, clock: Callable[[], float]) -> Callable[[], bool]:
    """Return a function to call between steps: it calls `pause`, and returns whether the deadline has passed."""

    def is_late() -> bool:
        if pause is not None:
            pause()
        return clock() >= deadline

    return is_late
