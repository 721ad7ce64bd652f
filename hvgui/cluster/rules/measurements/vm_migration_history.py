"""What a VM's own last live migrations, and those on its route, add to its forecast.

The calibration ignores the few migrations that went badly, so that they don't bend the forecasts of other VMs. For the
VM that had them, they are the best evidence. They only ever widen a range: a good record proves nothing about today.
"""

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.past_migrations import PastMigration
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.time_range import TimeRange, is_long_blackout
from hvgui.cluster.rules.measurements.route_migration_history import NOISE_SECONDS, find_bad_record, is_recent
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds

_RECENT_MOVES = 2
"""A patch night moves a VM away and back."""
_CLEARLY_WORSE = 1.5
"""The model is within this factor of all published live migrations."""
_WORSE_THAN_CALIBRATED = 1.2
"""A calibrated forecast is usually much closer. An estimate."""
_OF_ROUTE = "The range includes how the last moves between these nodes went."
"""The request's warning has the figures."""


class ForecastMove(NamedTuple):
    """The times that the simulation or the planner gives to one live migration."""

    vm: VmId
    seconds: float
    blackout_seconds: float
    source: NodeId | None = None
    target: NodeId | None = None


class _WorseRecord(NamedTuple):
    """Where the last moves of one VM were worse than its forecast. 0: they weren't."""

    blackout_seconds: float
    added_seconds: float
    sentence: str


def with_own_records(
    cluster: Cluster, moves: Iterable[ForecastMove], seconds: float, time_range: TimeRange | None
) -> TimeRange | None:
    """Return the range of a job that takes `seconds`, widened by the VMs and routes with a clearly worse past."""
    recent = _recent_moves(cluster)
    records = (_worst_record(cluster, move, recent.get(move.vm, ())) for move in moves)
    worse = [record for record in records if record is not None]
    if not worse:
        return time_range
    if time_range is None:
        time_range = TimeRange(seconds, seconds, seconds, Guess.OWN_RECORD)
    worst = max(worse)
    added_seconds = sum(record.added_seconds for record in worse)
    return replace(
        time_range,
        high_seconds=time_range.high_seconds + added_seconds,
        record=worst.sentence,
        record_seconds=added_seconds,
        record_blackout_seconds=worst.blackout_seconds,
    )


@remembered_until("past_migrations")
def _recent_moves(cluster: Cluster) -> dict[VmId, list[PastMigration]]:
    """Return the last moves of each VM, oldest first. The result is cached, because plans ask for every VM."""
    today = cluster.calendar.first_day
    by_vm: dict[VmId, list[PastMigration]] = {}
    for past in cluster.past_migrations.migrations:
        if is_recent(datetime.fromisoformat(past.began), today):
            moves = [*by_vm.get(past.vm, ()), past]
            by_vm[past.vm] = moves[-_RECENT_MOVES:]
    return by_vm


def _worst_record(cluster: Cluster, move: ForecastMove, recent: Sequence[PastMigration]) -> _WorseRecord | None:
    """Return the worse of the VM's own record and that of its route, in the words of its own."""
    own = _worse_record(cluster, move, recent)
    of_route = _route_record(cluster, move)
    if own is None or of_route is None:
        return own or of_route
    blackout_seconds = max(own.blackout_seconds, of_route.blackout_seconds)
    return _WorseRecord(blackout_seconds, max(own.added_seconds, of_route.added_seconds), own.sentence)


def _route_record(cluster: Cluster, move: ForecastMove) -> _WorseRecord | None:
    if move.source is None or move.target is None:
        return None
    record = find_bad_record(cluster, move.source, move.target)
    if record is None:
        return None
    blackout_seconds = record.blackout_seconds if record.blackout_seconds > move.blackout_seconds else 0.0
    added_seconds = max(move.seconds * record.times_forecast, blackout_seconds) - move.seconds
    if not added_seconds and not blackout_seconds:
        return None
    return _WorseRecord(blackout_seconds, added_seconds, _OF_ROUTE)


def _worse_record(cluster: Cluster, move: ForecastMove, recent: Sequence[PastMigration]) -> _WorseRecord | None:
    bad = [past for past in recent if _was_slow(past, move) or _had_long_blackout(past, move)]
    if not bad or move.vm not in cluster.vms:
        return None
    slow_seconds = [past.seconds for past in bad if _was_slow(past, move)]
    blackouts = [past.blackout_seconds or 0.0 for past in bad if _had_long_blackout(past, move)]
    blackout_seconds = max(blackouts, default=0.0)
    # A blackout is a part of the duration, even of one that was usual.
    longest_seconds = max(move.seconds, blackout_seconds, *slow_seconds)
    subject = _subject(cluster.vms[move.vm].name, bad, recent)
    sentence = f"{subject} took {_times_text([past.seconds for past in bad])}"
    if blackouts:
        sentence += f", with a blackout of {_times_text(blackouts)}"
    return _WorseRecord(blackout_seconds, longest_seconds - move.seconds, f"{sentence}.")


def _was_slow(past: PastMigration, move: ForecastMove) -> bool:
    # What a slower link or the company of other migrations explains isn't the VM's own.
    explained_seconds = _CLEARLY_WORSE * move.seconds * past.at_once
    if past.forecast_seconds is not None:
        explained_seconds = _WORSE_THAN_CALIBRATED * past.forecast_seconds
    return past.seconds > max(explained_seconds, move.seconds + NOISE_SECONDS)


def _had_long_blackout(past: PastMigration, move: ForecastMove) -> bool:
    if past.blackout_seconds is None or not is_long_blackout(past.blackout_seconds):
        return False
    if not is_long_blackout(move.blackout_seconds):
        return True
    return past.blackout_seconds > _CLEARLY_WORSE * move.blackout_seconds


def _subject(name: str, bad: Sequence[PastMigration], recent: Sequence[PastMigration]) -> str:
    if len(bad) == _RECENT_MOVES:
        return f"{name}'s last two moves"
    if bad[0] is recent[-1]:
        return f"{name}'s last move"
    return f"One of {name}'s last two moves"


def _times_text(seconds: Sequence[float]) -> str:
    longest = format_seconds(max(seconds))
    if format_seconds(min(seconds)) == longest:
        return longest
    return f"up to {longest}"
