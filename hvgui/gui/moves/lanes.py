"""A migration as a lane: when it is set up, copies and pauses its VM, so far and according to the forecast."""

from hvgui.cluster.records.tasks import Phase, Task, TaskKind
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.model.migration import SWITCHING_OVER
from hvgui.gui.moves.move import MoveCourse, VmMove

_STAGES = {
    Phase.SETUP: LaneStage.SETUP,
    Phase.COPYING: LaneStage.COPY,
    **dict.fromkeys(SWITCHING_OVER, LaneStage.BLACKOUT),
}


def stretches_of(move: VmMove, now_ns: int, *, is_simulated: bool = True) -> list[Stretch]:
    """Return the bars of a move. A VM that stays has none."""
    task = move.task
    course = move.course
    if task is not None and move.is_running:
        return _while_running(move, task, now_ns, is_simulated=is_simulated)
    if course is None:
        return []
    if move.has_ended:
        has_left_queue = move.has_arrived or (task is not None and task.started_ns is not None)
        return _of_course(course) if has_left_queue else []
    course = course.delayed(max(0, now_ns - course.start_ns))
    return [stretch._replace(is_forecast=True) for stretch in _of_course(course)]


def _of_course(course: MoveCourse) -> list[Stretch]:
    if course.failure:
        return [Stretch(LaneStage.ABANDONED, course.start_ns, course.end_ns)]
    pause_ns = max(course.start_ns, course.end_ns - nanoseconds(course.blackout_seconds or 0.0))
    stretches = [Stretch(LaneStage.MOVING, course.start_ns, pause_ns)]
    if (copy_ns := course.copy_start_ns) is not None:
        stretches = [Stretch(LaneStage.SETUP, course.start_ns, copy_ns), Stretch(LaneStage.COPY, copy_ns, pause_ns)]
    stretches.append(Stretch(LaneStage.BLACKOUT, pause_ns, course.end_ns))
    return [stretch for stretch in stretches if stretch.end_ns > stretch.start_ns]


def _while_running(move: VmMove, task: Task, now_ns: int, *, is_simulated: bool) -> list[Stretch]:
    """The task says which stage it's in, even if the forecast has it in another one by now."""
    start_ns = task.asked_ns if task.started_ns is None else task.started_ns
    course = move.expected_from_start
    expected = [] if course is None else _of_course(course)
    stage = _STAGES.get(task.phase) if task.kind is TaskKind.LIVE_MIGRATION else LaneStage.BLACKOUT
    stages = [stretch.stage for stretch in expected]
    # A real cluster's past is never taken from a forecast.
    if not is_simulated or stage is None or stage not in stages:
        stretches = [Stretch(LaneStage.MOVING, start_ns, now_ns)]
        if expected and expected[-1].end_ns > now_ns:
            stretches.append(Stretch(LaneStage.MOVING, now_ns, expected[-1].end_ns, is_forecast=True))
        return stretches
    index = stages.index(stage)
    present = expected[index]
    stretches = [Stretch(past.stage, min(past.start_ns, now_ns), min(past.end_ns, now_ns)) for past in expected[:index]]
    stretches.append(Stretch(stage, min(present.start_ns, now_ns), now_ns))
    if present.end_ns > now_ns:
        stretches.append(Stretch(stage, now_ns, present.end_ns, is_forecast=True))
    late_ns = max(0, now_ns - present.end_ns)
    for later in expected[index + 1 :]:
        stretches.append(Stretch(later.stage, later.start_ns + late_ns, later.end_ns + late_ns, is_forecast=True))
    return stretches
