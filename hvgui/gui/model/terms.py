"""How the window speaks of what it shows: a lab with its own clock, or a followed cluster with the time of day.

A process has one window, so views needn't pass this on. They write their texts for a lab, and `tr` replaces those that
would be wrong on a followed cluster, or on a standalone host.
"""

from typing import TYPE_CHECKING

from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.cluster.values.units import format_clock
from hvgui.gui.style.translate import tr, use_texts
from hvgui.lab.messages.local_time import LocalTime
lazy from hvgui.gui.model.followed_texts import FOLLOWED_TEXTS
lazy from hvgui.gui.model.host_texts import with_host_texts

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class _Shown:
    followed: Bridge | None = None


def use_terms_for(bridge: Bridge | None) -> None:
    """Speak of this lab or followed cluster from now on. None: nothing is open."""
    _Shown.followed = None if bridge is None or bridge.following is None else bridge
    texts: dict[str, str] = {}
    if _Shown.followed is not None:
        texts = FOLLOWED_TEXTS
    if bridge is not None and bridge.cluster.is_standalone:
        texts = with_host_texts(texts)
    use_texts(texts)


def is_simulated() -> bool:
    """Return whether the window has what only a simulation knows, such as clients, and values that can be corrected."""
    return _Shown.followed is None


def local_time() -> LocalTime:
    """Return what clocks showed at each moment. In a lab, that is its own clock."""
    if _Shown.followed is None or _Shown.followed.following is None:
        return LocalTime()
    return _Shown.followed.following.local_time


def local_ns(time_ns: int) -> int:
    """Return a moment with the offset that held then, for a calendar to name it."""
    return local_time().at(time_ns)


def round_moments(begin_ns: int, end_ns: int, step_ns: int) -> list[int]:
    """Return the moments in a span at which the local time is a multiple of a step, for the ticks of an axis."""
    moments_ns: list[int] = []
    for first_ns, last_ns, ahead_ns in sorted(local_time().spans(begin_ns, end_ns)):
        # Around a change of the clock, two labels must not overlap.
        earliest_ns = first_ns
        if moments_ns:
            earliest_ns = max(first_ns, moments_ns[-1] + step_ns * 3 // 4)
        until_round_ns = -(earliest_ns + ahead_ns) % step_ns
        moments_ns += range(earliest_ns + until_round_ns, last_ns + 1, step_ns)
    return moments_ns


def clock_text(time_ns: int) -> str:
    """Return a moment as `00:03:54.2` in a lab, and otherwise as `14:31:32` or, before today, `26 Dec 14:31:32`."""
    followed = _Shown.followed
    if followed is None:
        return format_clock(time_ns)
    if time_ns <= 0:  # Records have this for what began before the first reading.
        return tr("an unknown time")
    is_today = local_ns(time_ns) // DAY_NS == local_ns(followed.present_ns) // DAY_NS
    if is_today:
        return time_of_day(time_ns)
    return f"{_date(followed, time_ns)} {time_of_day(time_ns)}"


def clock_seconds(time_ns: int) -> str:
    """Return a moment in whole seconds."""
    return clock_text(time_ns).partition(".")[0]


def time_of_day(time_ns: int) -> str:
    """Return `14:31:32`."""
    return format_clock(local_ns(time_ns) % DAY_NS).partition(".")[0]


def real_tick_text(time_ns: int, step_ns: int) -> str:
    """Return the label of a tick on an axis: the date at midnight, or else the time. Empty in a lab."""
    followed = _Shown.followed
    if followed is None:
        return ""
    if local_ns(time_ns) % DAY_NS == 0:
        return _date(followed, time_ns)
    if step_ns % MINUTE_NS:
        return time_of_day(time_ns)
    return time_of_day(time_ns).rpartition(":")[0]


def _date(followed: Bridge, time_ns: int) -> str:
    return followed.cluster.calendar.day(local_ns(time_ns)).partition(" ")[2]
