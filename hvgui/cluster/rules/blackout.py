"""Whether clients notice a migration. Dialogs, bands, tasks and plans all take their color from this rule."""

from __future__ import annotations

from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.time_range import TimeRange

LONG_BLACKOUT_SECONDS = 2.0
"""From here on, users feel a blackout even if their connections survive. An estimate."""


def is_long_blackout(blackout_seconds: float) -> bool:
    """Return whether users feel a blackout, whichever kind of migration causes it."""
    return blackout_seconds >= LONG_BLACKOUT_SECONDS


def is_blackout_unknown(time_range: TimeRange | None, kind: TaskKind) -> bool:
    """Return whether a forecast blackout only describes a made-up memory. Other kinds are long with any memory."""
    return time_range is not None and time_range.is_assumed and kind is TaskKind.LIVE_MIGRATION


def notice_verb(
    blackout_seconds: float,
    time_range: TimeRange | None,
    kind: TaskKind = TaskKind.LIVE_MIGRATION,
    *,
    is_noticed: bool = False,
) -> str:
    """Return `will` or `may` for a forecast blackout that clients notice, and otherwise an empty string.

    `is_noticed`: they noticed it in the simulation, if only by a lost connection.
    """
    if is_blackout_unknown(time_range, kind):
        return ""  # The answer says that the memory wasn't read.
    if not is_noticed and not is_long_blackout(blackout_seconds):
        return "may" if _is_long_at_slow_end(blackout_seconds, time_range) else ""
    if kind is TaskKind.LIVE_MIGRATION and _is_short_at_fast_end(blackout_seconds, time_range):
        return "may"
    return "will"


def may_hide_losses(blackout_seconds: float, time_range: TimeRange | None) -> bool:
    """Return whether the real blackout may break a connection or a video that survived the simulated one."""
    if time_range is None:
        return False
    return time_range.is_assumed or _is_long_at_slow_end(blackout_seconds, time_range)


def _is_long_at_slow_end(blackout_seconds: float, time_range: TimeRange | None) -> bool:
    """Return whether a forecast blackout is long if the guessed speed turns out to be low."""
    if time_range is None:
        return False
    _, high_seconds = time_range.stretched(blackout_seconds)
    return is_long_blackout(high_seconds)


def _is_short_at_fast_end(blackout_seconds: float, time_range: TimeRange | None) -> bool:
    """Return whether a forecast blackout is short if the guessed speed turns out to be high."""
    if time_range is None:
        return False
    low_seconds, _ = time_range.stretched(blackout_seconds)
    return not is_long_blackout(low_seconds)


def clients_notice(blackout_seconds: float, connections_lost: int, streams_stalled: int) -> bool:
    """Return whether clients notice a migration that was forecast or has ended."""
    return is_long_blackout(blackout_seconds) or connections_lost > 0 or streams_stalled > 0


def is_noticed(task: Task) -> bool:
    """Return whether clients noticed a task that has ended."""
    result = task.result
    if result is None:
        return False
    return clients_notice(result.blackout_seconds, result.connections_lost, result.streams_stalled)
