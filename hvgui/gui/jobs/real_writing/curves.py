"""Feeds the view Progress with what the polls of a real step have measured."""

import math
from dataclasses import replace
from functools import partial
from typing import Any

import numpy as np

from hvgui.cluster.values.units import format_rate, in_seconds
from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, until_moment
from hvgui.gui.jobs.graphs.course import VmCourse
from hvgui.gui.jobs.graphs.latency_view import slow_limit
from hvgui.gui.jobs.graphs.progress_view import phase_bands, phases_view, written_view
from hvgui.gui.jobs.graphs.views import SECONDS_BEFORE, GraphView, Span
from hvgui.gui.jobs.graphs.written_curve import describe_share
from hvgui.gui.jobs.real_writing.job import SECONDS_AFTER, WritingJob
from hvgui.gui.jobs.real_writing.written import WrittenSoFar
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.style.translate import tr

_AXIS_STEP_SECONDS = 30.0
_AXIS_STEP_FACTOR = 1.5
"""The axis grows in such steps, so that it doesn't change with each poll."""
_PAST_SHARE = 0.2
_ROOM_FACTOR = 1.1


def measured_view(job: WritingJob[Any], written: WrittenSoFar) -> GraphView:
    """Return the view of a real step. Where no percentage tells what is written, it has the step's phases."""
    span = _find_span(job, written)
    stretches = job.list_measured_phases()
    view = phases_view(job, [VmCourse("", job.phase, stretches)])
    if _has_written_line(job, written):
        limits = []
        if written.progress.work is FileWork.EXPORT:
            limits.append(LimitLine(written.phase_bytes, tr("End of the export")))
        curves = partial(_list_written_curves, job, written)
        view = replace(
            written_view(job, job.place, written.whole_bytes, span),
            curves=curves,
            limits=limits,
            bands=phase_bands(stretches),
        )
    return replace(view, span=lambda: span, below=_latency_view(job))


def _has_written_line(job: WritingJob[Any], written: WrittenSoFar) -> bool:
    if not job.knows_sizes or not written.progress.points:
        return False
    if written.progress.has_stopped:
        return True
    # A line that ends halfway, as before an import without a job, would look like a job that hangs.
    return written.done_share is not None or written.written_bytes[-1] >= written.whole_bytes


def _list_written_curves(job: WritingJob[Any], written: WrittenSoFar) -> list[Curve]:
    measured = until_moment((written.times_seconds, written.written_bytes), job.times.now_seconds)
    figure = describe_share(measured[1][-1], written.whole_bytes) if len(measured[1]) else None
    curve = Curve(tr("Measured"), ColorRole.MAIN, measured, filled=True, figure=figure)
    if written.speed is not None:
        rate = format_rate(written.speed.share_per_second * written.phase_bytes)
        curve = replace(curve, forecast=_extend_line(job, written), forecast_name=tr("At {rate}", rate=rate))
    steps = [step.sent for step in job.bridge.steps if step.sent.id in job.backend.step_ids]
    if not steps:
        return [curve]
    # Each step of a series gets its forecast when it's sent.
    sent = steps[-1]
    earlier_count = len(steps) - 1
    is_series = len(job.backend.step_ids) > 1
    sizes_bytes = written.ends_bytes[earlier_count : earlier_count + 2] if is_series else (0.0, written.whole_bytes)
    # The forecast leaves out the checks with which the script begins.
    began_seconds = _first_byte_seconds(job, written, earlier_count)

    def line_lasting(seconds: float) -> Line:
        return began_seconds + np.array([0.0, seconds]), np.array(sizes_bytes, dtype=float)

    forecast = Curve(tr("Forecast"), ColorRole.LIMIT, forecast=line_lasting(sent.forecast_seconds), keeps_forecast=True)
    # Once the polls tell a speed, the range of the guess would only cover them.
    if sent.range_seconds is not None and written.speed is None and job.phase.is_active:
        edges = tuple(map(line_lasting, sent.range_seconds))
        forecast = replace(forecast, edges=edges, edge_labels=(tr("fast"), tr("slow")), writes_edge_labels=False)
    return [curve, forecast]


def _first_byte_seconds(job: WritingJob[Any], written: WrittenSoFar, earlier_step_count: int) -> float:
    points = written.progress.points
    if earlier_step_count:
        earlier = (point.seconds for point in points if point.position <= earlier_step_count)
        return max(earlier, default=job.times.start_seconds)
    return points[0].seconds if points[0].position == 0 else job.times.start_seconds


def _extend_line(job: WritingJob[Any], written: WrittenSoFar) -> Line:
    """Return the rest of the present phase at the measured speed."""
    if written.speed is None or written.done_share is None or not job.has_measurements:
        return EMPTY_LINE
    left_shares = np.array([0.0, 1.0 - written.done_share])
    times_seconds = written.times_seconds[-1] + left_shares / written.speed.share_per_second
    return times_seconds, written.written_bytes[-1] + left_shares * written.phase_bytes


def _latency_view(job: WritingJob[Any]) -> GraphView | None:
    line = until_moment(job.neighbor_wait.line(), job.times.now_seconds)
    if np.isnan(line[1]).all():
        return None
    limits = [slow_limit(float(np.nanmax(line[1])))]
    curves = [Curve(tr("Measured"), ColorRole.PAUSE, line, filled=True)]
    return GraphView("latency", tr("Disk latency of the other VMs"), Quantity.LATENCY, lambda: curves, limits=limits)


def _find_span(job: WritingJob[Any], written: WrittenSoFar) -> Span:
    """Return an axis that the job fills. The slow end of its forecast can be many times as far away."""
    start_seconds = job.times.start_seconds
    if job.times.ended_ns is not None:
        ahead_seconds = in_seconds(job.times.ended_ns) + SECONDS_AFTER - start_seconds
    else:
        needed_seconds = job.times.now_seconds - start_seconds
        if written.speed is not None:
            left_bytes = written.whole_bytes - written.written_bytes[-1]
            needed_seconds += left_bytes / (written.speed.share_per_second * written.phase_bytes)
        step_count = math.log(max(1.0, _ROOM_FACTOR * needed_seconds / _AXIS_STEP_SECONDS), _AXIS_STEP_FACTOR)
        ahead_seconds = _AXIS_STEP_SECONDS * _AXIS_STEP_FACTOR ** math.ceil(step_count)
    return start_seconds - min(SECONDS_BEFORE, _PAST_SHARE * ahead_seconds), start_seconds + ahead_seconds
