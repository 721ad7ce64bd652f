"""How much of a job's VMs still has to move at each moment: so far, and according to the forecast."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.graphs.plot import EMPTY_LINE, Line
from hvgui.gui.moves.move import VmMove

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


def remaining_memory(moves: Sequence[VmMove], first_seconds: float, now_seconds: float) -> tuple[Line, Line]:
    """Return the bytes so far, and their forecast. A VM counts less with the progress of its migration."""
    past: list[Drop] = []
    future: list[Drop] = []
    total_bytes = 0.0
    for move in moves:
        total_bytes += move.size_bytes
        done_bytes = 0.0
        if move.task is not None and (move.has_arrived or move.is_running):
            start_seconds = in_seconds(move.task.started_ns or move.task.asked_ns)
            end_seconds = now_seconds if move.task.ended_ns is None else in_seconds(move.task.ended_ns)
            done_bytes = move.size_bytes * (1.0 if move.has_arrived else move.done_share(nanoseconds(now_seconds)))
            past.append(Drop(start_seconds, end_seconds, done_bytes))
        if move.expected is not None and move.is_ahead:
            start_seconds = max(now_seconds, in_seconds(move.expected.start_ns))
            end_seconds = max(start_seconds, in_seconds(move.expected.end_ns))
            future.append(Drop(start_seconds, end_seconds, move.size_bytes - done_bytes))
    so_far = falling_line(total_bytes, past, first_seconds, max(first_seconds, now_seconds))
    if not future:
        return so_far, EMPTY_LINE
    end_seconds = max(drop.end_seconds for drop in future) + _MIN_SECONDS
    return so_far, falling_line(float(so_far[1][-1]), future, now_seconds, end_seconds)


def remaining_count(count: int, ends_seconds: Sequence[float], first_seconds: float, last_seconds: float) -> Line:
    """Return how many VMs are left, if one leaves at each of these moments."""
    drops = [Drop(end_seconds - _MIN_SECONDS, end_seconds, 1.0) for end_seconds in ends_seconds]
    times, counts = falling_line(count, drops, first_seconds, last_seconds)
    return times, np.round(counts)
