"""The memory demand that a guest's load curve gives over a span of time, without running the simulation."""

import math

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.rules.vms.shortage_times import DAY_SECONDS
from hvgui.cluster.values.ids import VmId
from hvgui.engine.physics.guest_load import Curves, Use

_MAX_POINTS = 1_440
_PERIODS = 3
_BURSTS = 4
"""How many bursts a span has on average."""
_MAX_BURST_PERIODS = 240
_MIN_RAMP_MARGIN_SECONDS = 30.0


def choose_span(curve: LoadCurve, now_seconds: float) -> tuple[float, float]:
    """Return the span that shows a pattern: a day, or a few periods.

    It begins now, because the guest may have had another demand in the past.
    """
    start_seconds = float(math.floor(now_seconds))
    period_seconds = curve.period_seconds
    length_seconds = DAY_SECONDS
    if curve.kind is CurveKind.RAMP:
        margin_seconds = max(_MIN_RAMP_MARGIN_SECONDS, period_seconds / 2)
        return start_seconds, max(start_seconds, curve.peak_seconds + period_seconds) + margin_seconds
    if curve.kind is CurveKind.BURSTY and curve.burst_share:
        length_seconds = period_seconds * math.ceil(min(_MAX_BURST_PERIODS, _BURSTS / curve.burst_share))
    elif curve.kind is CurveKind.DAILY:
        length_seconds = _length_for_cycle(period_seconds)
    elif curve.kind is CurveKind.RECORDED and curve.recorded:
        cycle_seconds = period_seconds * len(curve.recorded)
        if cycle_seconds > DAY_SECONDS:
            start_seconds = max(start_seconds, _next_day_with_peak(curve, now_seconds))
        else:
            length_seconds = _length_for_cycle(cycle_seconds)
    # The span only moves by whole points, so that a graph needn't be calculated again in each frame.
    start_seconds -= start_seconds % math.ceil(length_seconds / _MAX_POINTS)
    return start_seconds, start_seconds + length_seconds


def calculate_course(curve: LoadCurve, vm: VmId, random_key: int, span: tuple[float, float]) -> tuple[Column, Column]:
    """Return times, and the curve's values without noise. Its bursts are those that the simulation has."""
    start_seconds, end_seconds = span
    step_seconds = math.ceil((end_seconds - start_seconds) / _MAX_POINTS)
    ticks = range(math.floor(start_seconds), math.ceil(end_seconds), step_seconds)
    curves = Curves(Use.MEMORY, [replace(curve, noise=0.0)], vms=np.array([vm], dtype=np.int64))
    values = curves.values(random_key, ticks.start, len(ticks), step_seconds)[:, 0]
    # The value at the very end would already be that of the next day.
    return np.append(ticks, float(end_seconds)), np.append(values, values[-1])


def _length_for_cycle(cycle_seconds: float) -> float:
    return max(cycle_seconds, min(DAY_SECONDS, _PERIODS * cycle_seconds))


def _next_day_with_peak(curve: LoadCurve, now_seconds: float) -> float:
    """Return the midnight before a recording's next peak."""
    first_step = math.floor(now_seconds / curve.period_seconds)
    steps_to_peak = int(np.roll(curve.recorded, -first_step).argmax())
    peak_seconds = (first_step + steps_to_peak) * curve.period_seconds
    return peak_seconds - peak_seconds % DAY_SECONDS
