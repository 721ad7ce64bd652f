"""The times of a watched night: what its steps have taken, when it will end, and what the next plan learns from it."""

from collections.abc import Callable
from datetime import datetime
from statistics import fmean
from typing import NamedTuple

from hvgui.cluster.records.past_nights import NightStep, PastNight, PastStep, PastTurn
from hvgui.cluster.results.watched_night import NightPlan, Turn, TurnPhase, WatchedNight

MomentOf = Callable[[int], datetime]
"""Returns the cluster's date and time at a moment of the recording."""

STEP_ORDER = (NightStep.DRAIN, NightStep.INSTALL, NightStep.RESTART, NightStep.MOVE_BACK, NightStep.REPAIR)
"""Resume fails back at once, and the pool only repairs after it."""
_LATE_FACTOR = 1.25
"""A plan lets each step vary by a quarter."""
_LATE_GRACE_SECONDS = 300.0
"""Our own choice, so that a step of a minute isn't late after 75 seconds."""


class TimedStep(NamedTuple):
    """A step of a node, as measured, planned or forecast."""

    step: NightStep
    start_ms: int
    end_ms: int
    is_open: bool = False
    """Whether the phase is still in progress, and only ends at the present."""

    @property
    def seconds(self) -> float:
        """Return how long the step takes."""
        return (self.end_ms - self.start_ms) / 1000


class NightOutlook(NamedTuple):
    """The forecast for the rest of a night."""

    steps: dict[str, list[TimedStep]]
    """What is left for each node."""
    end_ms: int

    def end_of(self, node: str) -> int:
        """Return when a node will be done."""
        return max((step.end_ms for step in self.steps.get(node, ())), default=0)


def planned_steps(plan: NightPlan, node: str) -> list[TimedStep]:
    """Return the steps of a node as they were planned."""

    def in_ms(seconds: float) -> int:
        return plan.time_ms + round(1000 * seconds)

    steps = plan.turn_of(node).steps
    return [TimedStep(step.step, in_ms(step.start_seconds), in_ms(step.end_seconds)) for step in steps]


def measured_steps(night: WatchedNight, turn: Turn, now_ms: int) -> list[TimedStep]:
    """Return the steps that a node has taken. The time between its restart and its resume belongs to none."""
    left_ms = turn.left_ms or turn.booted_ms
    is_repair_seen = night.plan.has_pool and (turn.done_ms is None or turn.repaired_ms is not None)
    edges = (
        (turn.began_ms, turn.drained_ms or turn.resumed_ms),
        (turn.drained_ms, left_ms or turn.waived_ms or turn.resumed_ms),
        (left_ms, turn.back_ms or turn.resumed_ms),
        (turn.resumed_ms, turn.returned_ms),
        (turn.returned_ms if is_repair_seen else None, turn.repaired_ms),
    )
    until_ms = now_ms if night.end is None else night.end.time_ms
    steps = []
    earliest_ms = 0
    for step, (began_ms, ended_ms) in zip(STEP_ORDER, edges, strict=True):
        if began_ms is None:
            continue
        start_ms = max(began_ms, earliest_ms)
        earliest_ms = max(start_ms, ended_ms or until_ms)
        if earliest_ms > start_ms or ended_ms is None:
            steps.append(TimedStep(step, start_ms, earliest_ms, is_open=ended_ms is None))
    return steps


def present_step(night: WatchedNight, turn: Turn, now_ms: int) -> TimedStep | None:
    """Return the step that a node is in. A further restart counts from its own beginning."""
    step = next((step for step in measured_steps(night, turn, now_ms) if step.is_open), None)
    if step is not None and step.step is NightStep.RESTART and turn.left_again_ms is not None:
        return step._replace(start_ms=turn.left_again_ms)
    return step


def late_after_seconds(plan: NightPlan, node: str, step: NightStep | None) -> float:
    """Return from when on a step is late. None stands for the wait until the node is resumed."""
    planned_seconds = 0.0 if step is None else plan.turn_of(node).seconds_of(step)
    return _LATE_FACTOR * planned_seconds + _LATE_GRACE_SECONDS


def outlook_of(night: WatchedNight, now_ms: int) -> NightOutlook:
    """Forecast the rest of a night: the plan's steps, at the pace of the nodes that are done."""
    if night.end is not None:
        return NightOutlook({}, night.end.time_ms)
    paces, pause_ms = _pace_so_far(night)
    steps: dict[str, list[TimedStep]] = {}
    end_ms = now_ms
    for turn in (*(turn for turn in night.turns if turn.is_in_progress), *night.coming):
        # Turns that colleagues have begun go on side by side.
        start_ms = now_ms if turn.is_in_progress else end_ms + pause_ms
        taken_seconds = {taken.step: taken.seconds for taken in measured_steps(night, turn, now_ms)}
        if (present := present_step(night, turn, now_ms)) is not None:
            taken_seconds[present.step] = present.seconds
        steps[turn.node] = []
        for step in _steps_left(turn):
            seconds = paces[step] * night.plan.turn_of(turn.node).seconds_of(step) - taken_seconds.get(step, 0.0)
            if seconds > 0:
                steps[turn.node].append(TimedStep(step, start_ms, start_ms + round(1000 * seconds)))
                start_ms = steps[turn.node][-1].end_ms
        end_ms = max(end_ms, start_ms)
    return NightOutlook(steps, end_ms)


def _steps_left(turn: Turn) -> tuple[NightStep, ...]:
    first = {
        TurnPhase.UPDATING: NightStep.INSTALL,
        TurnPhase.RESTARTING: NightStep.RESTART,
        TurnPhase.CHECKING: NightStep.MOVE_BACK,
        TurnPhase.RETURNING: NightStep.MOVE_BACK,
        TurnPhase.REPAIRING: NightStep.REPAIR,
    }.get(turn.phase, NightStep.DRAIN)
    return STEP_ORDER[STEP_ORDER.index(first) :]


def _pace_so_far(night: WatchedNight) -> tuple[dict[NightStep, float], int]:
    """Return how many times as long as planned each step has taken, and the usual time of a turn outside its steps."""
    measured = dict.fromkeys(STEP_ORDER, 0.0)
    planned = dict.fromkeys(STEP_ORDER, 0.0)
    pauses_ms = []
    for turn in night.done:
        if turn.is_rough or turn.done_ms is None or turn.began_ms is None:
            continue
        steps = measured_steps(night, turn, turn.done_ms)
        pauses_ms.append(turn.done_ms - turn.began_ms - 1000 * sum(step.seconds for step in steps))
        for step in steps:
            # A node that has needed no restart says nothing about the updates of those that do.
            if turn.restarts or step.step is not NightStep.INSTALL:
                measured[step.step] += step.seconds
                planned[step.step] += night.plan.turn_of(turn.node).seconds_of(step.step)
    paces = {step: measured[step] / planned[step] if planned[step] else 1.0 for step in STEP_ORDER}
    return paces, max(0, round(fmean(pauses_ms or [0])))


def as_past_night(night: WatchedNight, moment: MomentOf) -> PastNight | None:
    """Return a night that is over as one that later plans take their times from. None: no node was timed."""
    timed = [turn for turn in night.done if not turn.is_rough]
    steps = {turn.node: measured_steps(night, turn, turn.done_ms or 0) for turn in timed}
    timed = sorted((turn for turn in timed if steps[turn.node]), key=lambda turn: turn.began_ms or 0)
    if night.end is None or not timed:
        return None
    began_ms = steps[timed[0].node][0].start_ms
    turns = tuple(
        PastTurn(
            turn.node,
            tuple(PastStep(step.step, (step.start_ms - began_ms) / 1000, step.seconds) for step in steps[turn.node]),
            unknown=(NightStep.REPAIR,) if night.plan.has_pool and turn.repaired_ms is None else (),
            is_typical=turn.restarts > 0,
        )
        for turn in timed
    )
    return PastNight(
        moment(began_ms).isoformat(timespec="seconds"),
        turns,
        lacks_nodes=len(timed) < len(night.done),
        moved_back=night.plan.moves_back,
        repaired_first=False,
    )
