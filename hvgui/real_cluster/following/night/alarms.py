"""Decides what a night notifies of: a node that is late, a window that will be missed, and VMs that are down."""

from collections.abc import Iterator

from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.maintenance_plan import format_minutes
from hvgui.cluster.results.watched_night import Alarm, Turn, TurnPhase, VmDowntime
from hvgui.cluster.results.watched_night_text import clock_time, minutes_between
from hvgui.cluster.results.watched_night_times import late_after_seconds, outlook_of, present_step
from hvgui.cluster.values.names import list_names, plural
from hvgui.real_cluster.following.night.look import NightLook

_DOWN_MS = 30_000
"""A VM that a drain saves and restores is usually back sooner."""
_ACTIVITIES = {
    NightStep.DRAIN: "has been draining",
    NightStep.INSTALL: "has been drained without a restart",
    NightStep.RESTART: "has been down",
    NightStep.MOVE_BACK: "has been getting its VMs back",
    NightStep.REPAIR: "has been waiting for the storage repair",
}


def why_late(look: NightLook, turn: Turn) -> str:
    """Return a sentence if the present step of a node takes much longer than planned, or an empty string."""
    if not turn.is_in_progress:
        return ""
    plan = look.night.plan
    step = present_step(look.night, turn, look.now_ms)
    if step is None:
        return _why_waiting_too_long(look, turn)
    if step.seconds <= late_after_seconds(plan, turn.node, step.step):
        return ""
    taken = minutes_between(step.start_ms, look.now_ms)
    if turn.phase is TurnPhase.RESTARTING and look.polled(turn.node).state is NodeState.PAUSED:
        return f"{turn.node} is back in the cluster, but {taken} after it left, its Hyper-V still doesn't answer."
    planned = format_minutes(round(plan.turn_of(turn.node).seconds_of(step.step)))
    return f"{turn.node} {_ACTIVITIES[step.step]} for {taken}, and the plan has {planned} for that."


def _why_waiting_too_long(look: NightLook, turn: Turn) -> str:
    """A node that needs another restart gets the time for its updates again."""
    since_ms = turn.checked_from_ms
    if turn.phase is not TurnPhase.CHECKING or since_ms is None:
        return ""
    is_pending = look.has_fault(turn.node, BadState.RESTART_PENDING)
    late_seconds = late_after_seconds(look.night.plan, turn.node, NightStep.INSTALL if is_pending else None)
    if look.now_ms - since_ms <= 1000 * late_seconds:
        return ""
    awaited = "for a restart that is pending" if is_pending else "to be resumed"
    return f"{turn.node} has been waiting {awaited} for {minutes_between(since_ms, look.now_ms)}."


def new_alarms(look: NightLook) -> list[Alarm]:
    """Return the alarms that are due, and that the night hasn't had."""
    told = {alarm.key for alarm in look.night.alarms}
    return [alarm for alarm in (*_of_times(look), *_of_vms(look, told)) if alarm.key not in told]


def _of_times(look: NightLook) -> Iterator[Alarm]:
    night = look.night
    now_ms = look.now_ms
    for turn in night.turns:
        if text := why_late(look, turn):
            key = f"late {turn.node} {turn.phase.name} {turn.last_left_ms}"
            yield Alarm(now_ms, key, f"{turn.node} is late", text)
    end_ms = outlook_of(night, now_ms).end_ms
    if end_ms > night.plan.window_end_ms:
        end, window_end = (clock_time(look.moment, time_ms) for time_ms in (end_ms, night.plan.window_end_ms))
        text = f"The patch night will end at about {end}, and its window ends at {window_end}."
        yield Alarm(now_ms, "window", "The patch night will miss its window", text)


def _of_vms(look: NightLook, told: set[str]) -> Iterator[Alarm]:
    """The VMs that go down at one poll share an alarm."""
    by_key: dict[str, list[str]] = {}
    for downtime in look.night.downtimes:
        key = f"down {downtime.began_ms} {downtime.vm in look.night.plan.stopped_vms}"
        if key not in told and _is_overdue(downtime, look):
            by_key.setdefault(key, []).append(downtime.name)
    for key, names in by_key.items():
        subject = f"{list_names(names)} {plural(len(names), 'is', 'are')} down"
        yield Alarm(look.now_ms, key, subject, f"{subject} in the patch night.")


def _is_overdue(downtime: VmDowntime, look: NightLook) -> bool:
    """A failure is an outage, which has its own notification. A VM that the plan stops has until its node is back."""
    if downtime.ended_ms is not None or downtime.has_failed:
        return False
    since_ms = downtime.began_ms
    turn = look.night.turn_of(downtime.node)
    if downtime.vm in look.night.plan.stopped_vms and turn is not None:
        if turn.returned_ms is None:
            return False
        since_ms = max(since_ms, turn.returned_ms)
    return look.now_ms - since_ms >= _DOWN_MS
