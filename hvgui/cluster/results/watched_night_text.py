"""The sentences on a watched night, which the band, its dialog and the reports share."""

from hvgui.cluster.results.maintenance_plan import format_minutes
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night import Turn, TurnPhase, WatchedNight
from hvgui.cluster.results.watched_night_times import MomentOf
from hvgui.cluster.values.names import count_of, list_names, plural

_MAX_NAMED_VMS = 3
_STATES = {
    TurnPhase.WAITING: "is next",
    TurnPhase.DRAINING: "is being drained",
    TurnPhase.UPDATING: "is drained",
    TurnPhase.RESTARTING: "is down for its restart",
    TurnPhase.CHECKING: "is being checked",
    TurnPhase.RETURNING: "has been resumed",
    TurnPhase.REPAIRING: "is back",
    TurnPhase.DONE: "is done",
}


def clock_time(moment: MomentOf, time_ms: int) -> str:
    """Return `22:51`."""
    return f"{moment(time_ms):%H:%M}"


def minutes_between(start_ms: int, end_ms: int) -> str:
    """Return `46 min`, or the seconds of less than a minute."""
    return format_minutes(round((end_ms - start_ms) / 1000))


def state_clause(turn: Turn) -> str:
    """Return `HV02 is drained`. That a node is down doesn't prove that it restarts."""
    return f"{turn.node} {_STATES[turn.phase]}"


def count_clause(night: WatchedNight) -> str:
    """Return `1 of 4 nodes is done`."""
    count = len(night.done)
    if len(night.turns) == 1:
        return f"its node {'is' if count else 'is not yet'} done"
    if count == len(night.turns):
        return f"all {count:,} nodes are done"
    return f"{count:,} of {len(night.turns):,} nodes {plural(count, 'is', 'are')} done"


def standing_sentence(night: WatchedNight) -> str:
    """Return where a night in progress stands."""
    turn = night.present or next(iter(night.coming), None)
    if turn is None:
        return f"Patch night: {count_clause(night)}, and storage is being repaired."
    if len(night.turns) == 1:
        return f"Patch night: {state_clause(turn)}."
    return f"Patch night: {state_clause(turn)}, and {count_clause(night)}."


def updates_phrase(turn: Turn) -> str:
    """Return `2 new updates`, or that there are none, or that this isn't known."""
    if turn.new_updates is None:
        return "unread updates"
    return count_of(len(turn.new_updates), "new update") if turn.new_updates else "no new updates"


def downtime_sentence(night: WatchedNight) -> str:
    """Return which VMs are or were down. A time without polls is never called quiet."""
    if down := _names_of_down_vms(night, only_still=True):
        verb = plural(len(down), "is", "are") if night.end is None else plural(len(down), "was", "were")
        return f"{list_names(down, _MAX_NAMED_VMS)} {verb} {'down' if night.end is None else 'still down at its end'}."
    if down := _names_of_down_vms(night, only_still=False):
        return f"{list_names(down, _MAX_NAMED_VMS)} {plural(len(down), 'was', 'were')} down for a time."
    if night.unwatched:
        seconds = sum(gap.time_ms - gap.began_ms for gap in night.unwatched) / 1000
        return f"No poll has shown a VM down, but there were none for {format_minutes(round(seconds))}."
    return "No VM was down so far." if night.end is None else "No VM was down."


def _names_of_down_vms(night: WatchedNight, *, only_still: bool) -> list[str]:
    downtimes = (downtime for downtime in night.downtimes if not only_still or downtime.ended_ms is None)
    return list({downtime.vm: downtime.name for downtime in downtimes}.values())


def ending_sentence(night: WatchedNight, moment: MomentOf) -> str:
    """Return how a night has ended, or that it hasn't."""
    if night.end is None:
        return standing_sentence(night).replace("Patch night:", "The patch night isn't over:")
    end_ms = night.end.time_ms
    overrun = ", after its window" if end_ms > night.plan.window_end_ms else ""
    return f"The patch night ended at {clock_time(moment, end_ms)}{overrun}, and {count_clause(night)}."


def doubts_about(night: WatchedNight, turn: Turn) -> tuple[str, ...]:
    """Return sentences on what is amiss with a node, also if only the other nodes' updates show it."""
    if turn.new_updates is None:
        return turn.doubts
    of_night = {update for other in night.turns for update in other.new_updates or ()}
    missing = sorted(of_night.difference(turn.updates_before or (), turn.new_updates))
    if not missing:
        return turn.doubts
    return (*turn.doubts, f"{turn.node} lacks {list_names(missing)}, which another node got in this night.")


def loose_ends(night: WatchedNight) -> list[str]:
    """Return sentences on what somebody should look at after a night."""
    sentences = [doubt for turn in night.turns for doubt in doubts_about(night, turn)]
    if night.end is not None and (out := [turn.node for turn in night.turns if turn.is_out]):
        sentences.append(f"{list_names(out)} hadn't been resumed when the night ended.")
    if stayed := [name for turn in night.turns for name in turn.stayed_behind]:
        sentences.append(f"{list_names(stayed, _MAX_NAMED_VMS)} didn't move back.")
    return sentences


def night_rating(night: WatchedNight) -> Rating:
    """Return the color of a night's record. One that isn't over needs somebody."""
    surprises = (gap for gap in night.downtimes if gap.ended_ms is None or gap.vm not in night.plan.stopped_vms)
    is_complete = night.end is not None and not night.end.reason and night.end.time_ms <= night.plan.window_end_ms
    if not is_complete or loose_ends(night) or any(surprises):
        return Rating.WARNING
    return Rating.UNKNOWN if night.unwatched else Rating.GOOD
