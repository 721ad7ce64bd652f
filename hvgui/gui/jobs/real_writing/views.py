"""The graphs of a real step that writes: how much is written, above how long the other VMs wait."""

from __future__ import annotations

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
from hvgui.gui.jobs.graphs.views import SECONDS_BEFORE, GraphView, Span
from hvgui.gui.jobs.real_writing.job import SECONDS_AFTER, WritingJob
from hvgui.gui.jobs.real_writing.written import WrittenSoFar
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.style.translate import tr

_AXIS_STEP_SECONDS = 30.0
_AXIS_STEP_FACTOR = 1.5
"""The axis grows in such steps, so that it doesn't change with each poll."""
_PAST_SHARE = 0.2
_ROOM_FACTOR = 1.1


def measured_views(job: WritingJob[Any], written: WrittenSoFar) -> list[GraphView]:
    """Return one view with both graphs, or with the one that has something to show."""
    span = partial(_find_span, job, written)
    written_view = _written_view(job, written)
    wait_view = _wait_view(job)
    if wait_view is not None and written_view is not None:
        return [
            replace(wait_view, title=tr("Progress"), title_alone=wait_view.title, span=span, above=lambda: written_view)
        ]
    return [replace(view, span=span) for view in (written_view, wait_view) if view is not None]


def _written_view(job: WritingJob[Any], written: WrittenSoFar) -> GraphView | None:
    place = job.place
    if place is None or not job.knows_sizes or not written.progress.points:
        return None
    # A line that ends halfway, as before an import without a job, would look like a job that hangs.
    if written.done_share is None and written.written_bytes[-1] < written.whole_bytes:
        return None
    heading = tr("Written to {place}", place=place.name_in_sentence(job.cluster))
    curves = partial(_list_written_curves, job, written)
    limits = []
    if written.progress.work is FileWork.EXPORT:
        limits.append(LimitLine(written.phase_bytes, tr("End of the export")))
    return GraphView(
        "written", tr("Written"), Quantity.BYTES, curves, heading=heading, limits=limits, is_measured=False
    )


def _list_written_curves(job: WritingJob[Any], written: WrittenSoFar) -> list[Curve]:
    measured = until_moment((written.times_seconds, written.written_bytes), job.times.now_seconds)
    curve = Curve(tr("Measured"), ColorRole.MAIN, measured, filled=True)
    if written.speed is not None:
        rate = format_rate(written.speed.share_per_second * written.phase_bytes)
        curve = replace(curve, forecast=_extend_line(job, written), forecast_name=tr("At {rate}", rate=rate))
    sent = next((step.sent for step in job.bridge.steps if step.sent.id in job.backend.step_ids), None)
    if sent is None:
        return [curve]
    # The forecast leaves out the checks with which the script begins.
    has_first_byte = written.progress.points[0].position == 0
    began_seconds = written.times_seconds[0] if has_first_byte else job.times.start_seconds

    def line_lasting(seconds: float) -> Line:
        return began_seconds + np.array([0.0, seconds]), np.array([0.0, written.whole_bytes])

    forecast = Curve(tr("Forecast"), ColorRole.LIMIT, forecast=line_lasting(sent.forecast_seconds), keeps_forecast=True)
    if sent.range_seconds is not None:
        edges = tuple(map(line_lasting, sent.range_seconds))
        forecast = replace(forecast, edges=edges, edge_labels=(tr("fast"), tr("slow")), writes_edge_labels=False)
    return [curve, forecast]


def _extend_line(job: WritingJob[Any], written: WrittenSoFar) -> Line:
    """Return the rest of the present phase at the measured speed."""
    if written.speed is None or written.done_share is None or not job.has_measurements:
        return EMPTY_LINE
    left_shares = np.array([0.0, 1.0 - written.done_share])
    times_seconds = written.times_seconds[-1] + left_shares / written.speed.share_per_second
    return times_seconds, written.written_bytes[-1] + left_shares * written.phase_bytes


def _wait_view(job: WritingJob[Any]) -> GraphView | None:
    line = until_moment(job.neighbor_wait.line(), job.times.now_seconds)
    if np.isnan(line[1]).all():
        return None
    limits = []
    if usual_seconds := job.neighbor_wait.usual_seconds:
        limits.append(LimitLine(usual_seconds, tr("Before: {time}", time=Quantity.LATENCY.text_of(usual_seconds))))
    curves = [Curve(tr("Measured"), ColorRole.PAUSE, line, filled=True)]
    heading = tr("How long other VMs wait for their disks")
    return GraphView("measured", tr("Latency"), Quantity.LATENCY, lambda: curves, heading=heading, limits=limits)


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
