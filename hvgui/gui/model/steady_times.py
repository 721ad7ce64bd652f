"""Forecast times below a second: one significant digit, which doesn't follow the noise of the lab's load."""

import math
from collections.abc import Hashable

from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_forecast_seconds
from hvgui.gui.style.translate import tr

_TOLERATED_SHARE = 1 / 3


def round_forecast(seconds: float) -> float:
    """Return a time below a second with one significant digit, and a longer one as it is."""
    if seconds >= 1:
        return seconds
    return float(f"{seconds:.1g}")


def about_blackout(seconds: float) -> str:
    """Format the forecast blackout of a live migration in a lab. It depends on the moment at which the job begins."""
    return tr("about {time}", time=format_forecast_seconds(seconds))


def round_outward(low_seconds: float, high_seconds: float) -> tuple[float, float]:
    """Return a range around the given one whose ends, below a second, have one significant digit."""
    low = round_forecast(low_seconds)
    if low > low_seconds:
        low -= _first_digit_unit(low_seconds)
    high = round_forecast(high_seconds)
    if high < high_seconds:
        high += _first_digit_unit(high_seconds)
    return round_forecast(low), round_forecast(high)


def _first_digit_unit(seconds: float) -> float:
    return math.pow(10, math.floor(math.log10(seconds)))


class SteadyTimes:
    """The short times that a job's forecast shows. They are only for display, and nothing is judged on them."""

    def __init__(self) -> None:
        self._held_seconds: dict[Hashable, float] = {}
        self._verdict: Hashable | None = None

    def hold(self, subject: Hashable, seconds: float) -> float:
        """Return the time to show for a subject. It stays until the forecast has moved by a third."""
        # The unrounded value is kept, because rounding alone can move it by a third.
        held = self._held_seconds.get(subject, seconds)
        if max(held, seconds) >= 1 or abs(seconds - held) >= _TOLERATED_SHARE * held:
            held = seconds
        self._held_seconds[subject] = held
        return round_forecast(held)

    def hold_blackout(self, vm: VmId, seconds: float) -> float:
        """Return the blackout to show for a VM, which is the same in the answer, the graphs and the lists."""
        return self.hold((vm, "blackout"), seconds)

    def follow_verdict(self, verdict: Hashable) -> bool:
        """Release the times if the verdict has changed, and return whether it has."""
        has_changed = self._verdict not in (None, verdict)
        if has_changed:
            self.release()
        self._verdict = verdict
        return has_changed

    def release(self) -> None:
        """Let all times start anew, because an input has changed."""
        self._held_seconds.clear()
        self._verdict = None
