"""How much of a job's VMs still has to move at each moment: so far, and according to the forecast."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from hvgui.cluster.records.tasks import Phase, Task, TaskKind
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.moves.move import MoveCourse, VmMove

_MIN_SECONDS = 0.001


class Drop(NamedTuple):
    """An amount that leaves evenly between two moments."""

    start_seconds: float
    end_seconds: float
    amount: float


def falling_line(total: float, drops: Sequence[Drop], first_seconds: float, last_seconds: float) -> Line:
    """Return what is left of a total from one moment to another."""
    if not drops:
        return np.array([first_seconds, last_seconds]), np.array([total, total])
    starts, ends, amounts = np.array(drops, dtype=np.float64).T
    ends = np.maximum(ends, starts + _MIN_SECONDS)
    rates = amounts / (ends - starts)
    moments = np.concatenate((starts, ends))
    order = np.argsort(moments, kind="stable")
    corners = moments[order]
    rate_after_corner = np.cumsum(np.concatenate((rates, -rates))[order])
    gone = np.append(0.0, np.cumsum(rate_after_corner[:-1] * np.diff(corners)))
    inside = corners[(corners > first_seconds) & (corners < last_seconds)]
    times = np.concatenate(([first_seconds], inside, [last_seconds]))
    return times, np.maximum(0.0, total - np.interp(times, corners, gone))


def remaining_memory(
    moves: Sequence[VmMove], timings: MigrationTimings, first_seconds: float, now_seconds: float
) -> tuple[Line, Line]:
    """Return the bytes left so far, and their forecast. A VM counts less once its migration is set up."""
    past: list[Drop] = []
    future: list[Drop] = []
    total_bytes = 0.0
    for move in moves:
        total_bytes += move.size_bytes
        done_bytes = 0.0
        if move.task is not None and (move.has_arrived or move.is_running):
            drop = _drop_so_far(move, move.task, timings, now_seconds)
            done_bytes = drop.amount
            past.append(drop)
        expected = move.expected_from_start
        if expected is not None and move.is_ahead:
            start_seconds = max(now_seconds, _copy_start_seconds(move, expected, timings))
            end_seconds = max(start_seconds, in_seconds(expected.end_ns))
            future.append(Drop(start_seconds, end_seconds, move.size_bytes - done_bytes))
    so_far = falling_line(total_bytes, past, first_seconds, max(first_seconds, now_seconds))
    if not future:
        return so_far, EMPTY_LINE
    end_seconds = max(drop.end_seconds for drop in future) + _MIN_SECONDS
    return so_far, falling_line(float(so_far[1][-1]), future, now_seconds, end_seconds)


def _drop_so_far(move: VmMove, task: Task, timings: MigrationTimings, now_seconds: float) -> Drop:
    """Return what has moved of a VM that is under way or has arrived."""
    if move.has_arrived:
        course = MoveCourse.of_task(task)
        return Drop(_copy_start_seconds(move, course, timings), in_seconds(course.end_ns), move.size_bytes)
    if task.phase is Phase.SETUP:
        return Drop(now_seconds, now_seconds, 0.0)
    expected = move.expected_from_start
    if expected is None or in_seconds(expected.end_ns) <= now_seconds:
        start_seconds = in_seconds(task.started_ns or task.asked_ns)
        return Drop(start_seconds, now_seconds, move.size_bytes * move.done_share(nanoseconds(now_seconds)))
    start_seconds = min(now_seconds, _copy_start_seconds(move, expected, timings))
    share = (now_seconds - start_seconds) / (in_seconds(expected.end_ns) - start_seconds)
    return Drop(start_seconds, now_seconds, move.size_bytes * share)


def _copy_start_seconds(move: VmMove, course: MoveCourse, timings: MigrationTimings) -> float:
    """Return when the first memory is sent."""
    if (copy_ns := course.copy_start_ns) is not None:
        return in_seconds(copy_ns)
    setup_seconds = timings.setup_seconds_of(move.size_bytes)
    if course.kind is not TaskKind.LIVE_MIGRATION or setup_seconds >= course.seconds:
        return in_seconds(course.start_ns)
    return in_seconds(course.start_ns) + setup_seconds


def remaining_count(count: int, ends_seconds: Sequence[float], first_seconds: float, last_seconds: float) -> Line:
    """Return how many VMs are left, if one leaves at each of these moments."""
    drops = [Drop(end_seconds - _MIN_SECONDS, end_seconds, 1.0) for end_seconds in ends_seconds]
    times, counts = falling_line(count, drops, first_seconds, last_seconds)
    return times, np.round(counts)
