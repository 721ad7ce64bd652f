"""How much a job in a lab has written, and how that will go on."""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, until_moment
from hvgui.gui.jobs.graphs.course import VmCourse
from hvgui.gui.jobs.graphs.views import Span, writing_seconds_of
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import BytesLeft, Preview


def whole_bytes_of(job: Job[Any], size_bytes: float) -> float:
    """Return how much the job writes in all. `size_bytes`: what is known of that without a forecast."""
    _, left_bytes = job.forecast.line(BytesLeft())
    return job.readings.whole_bytes or float(left_bytes.max(initial=0.0)) or size_bytes


def describe_share(written_bytes: float, whole_bytes: float) -> str:
    """Return `47 of 94 GB`, or `512 MB of 94 GB`."""
    written = format_bytes(written_bytes)
    whole = format_bytes(whole_bytes)
    if written == whole:
        return whole
    number, unit = written.split()
    is_same_unit = unit == whole.split()[-1]
    return tr("{part} of {whole}", part=number if is_same_unit or not written_bytes else written, whole=whole)


def written_curve(job: Job[Any], whole_bytes: float, writing: Sequence[Stretch], span: Span) -> Curve:
    """Return the line up to now, with its forecast. `writing`: the stretches in which it writes."""
    measured = _measured_line(job, whole_bytes, writing, span)
    figure = describe_share(measured[1][-1], whole_bytes)
    curve = Curve(tr("Written"), ColorRole.MAIN, measured, forecast_name=tr("Forecast"), filled=True, figure=figure)
    if job.phase.is_over:
        return curve
    if job.phase is not JobPhase.DRAFTING:
        return replace(curve, forecast=held_until(_rest_of_line(job, measured, whole_bytes, writing), span[1]))
    forecast = _foreseen_line(job, whole_bytes)
    curve = replace(curve, forecast=forecast)
    if job.drawn_range is None:
        return replace(curve, forecast=held_until(forecast, span[1]))
    # The sizes, or the speed, are a guess.
    figure = "" if job.drawn_range.unread_bytes else figure
    return replace(_with_range(curve, job.times.now_seconds, job.drawn_range), figure=figure)


def written_by_vm(job: Job[Any], course: VmCourse, size_bytes: float, span: Span) -> tuple[Curve, float]:
    """Return the line of one of several VMs, and how much that one writes in all."""
    curve = Curve(tr("Written"), ColorRole.MAIN, forecast_name=tr("Forecast"), filled=True)
    writing = next((stretch for stretch in course.stretches if stretch.stage.writes and not stretch.is_mark), None)
    now_seconds = job.times.now_seconds
    if writing is None:  # The VM has yet to begin, and no forecast has its end.
        nothing_yet = _line_of([(min(span[0], now_seconds), 0.0), (now_seconds, 0.0)])
        curve = replace(curve, measured=nothing_yet)
        return _until_forecast_ends(job, course, curve, size_bytes) if course.is_beyond_forecast else (curve, 0.0)
    start_seconds = in_seconds(writing.start_ns)
    end_seconds = in_seconds(writing.end_ns)
    foreseen_times, left_bytes = _foreseen_left(job, course)
    whole_bytes = max(size_bytes, float(left_bytes.max(initial=0.0)))
    past = [(min(span[0], now_seconds), 0.0), (min(start_seconds, now_seconds), 0.0)]
    if course.vm is not None and course.vm in job.readings.written_by_vm:
        readings = zip(*job.readings.written_by_vm[course.vm].line(now_seconds), strict=True)
        past += [reading for reading in readings if start_seconds < reading[0] < end_seconds]
    is_complete = writing.stage is not LaneStage.ABANDONED
    if is_complete and end_seconds <= now_seconds and not writing.is_forecast:
        past.append((end_seconds, max(whole_bytes, past[-1][1])))
    done_bytes = past[-1][1]
    whole_bytes = max(whole_bytes, done_bytes)
    measured = held_until(_line_of(past), now_seconds)
    curve = replace(curve, measured=measured, figure=describe_share(done_bytes, whole_bytes))
    if not is_complete or end_seconds <= now_seconds:
        return curve, whole_bytes
    first_seconds = max(now_seconds, start_seconds)
    ahead = [(now_seconds, done_bytes), (first_seconds, done_bytes)]
    for seconds, written_bytes in zip(foreseen_times, whole_bytes - left_bytes, strict=True):
        if first_seconds < seconds < end_seconds and done_bytes < written_bytes < whole_bytes:
            ahead.append((seconds, written_bytes))
    ahead.append((end_seconds, whole_bytes))
    return replace(curve, forecast=held_until(_line_of(ahead), span[1])), whole_bytes


def _until_forecast_ends(job: Job[Any], course: VmCourse, curve: Curve, size_bytes: float) -> tuple[Curve, float]:
    """Return a curve with as much as the forecast has written, and how much the VM writes in all."""
    times, left_bytes = _foreseen_left(job, course)
    most_bytes = float(left_bytes.max())
    written_bytes = most_bytes - left_bytes
    written_bytes[: left_bytes.argmax()] = 0.0  # A task in a queue has nothing left yet.
    whole_bytes = max(size_bytes, most_bytes)
    return replace(curve, forecast=(times, written_bytes), figure=describe_share(0.0, whole_bytes)), whole_bytes


def _foreseen_left(job: Job[Any], course: VmCourse) -> Line:
    preview = job.forecast.preview
    if preview is None or course.foreseen_vm not in preview.bytes_left_by_vm:
        return EMPTY_LINE
    return preview.seconds + job.forecast.start_seconds, preview.bytes_left_by_vm[course.foreseen_vm]


def _line_of(points: Sequence[tuple[float, float]]) -> Line:
    times, values = np.array(points, dtype=float).T
    return times, values


def _measured_line(job: Job[Any], whole_bytes: float, writing: Sequence[Stretch], span: Span) -> Line:
    now_seconds = job.times.now_seconds
    start_seconds = min((in_seconds(stretch.start_ns) for stretch in writing), default=job.times.start_seconds)
    times, left_bytes = job.readings.bytes_left.line(now_seconds)
    # The last reading comes after the end, which falls between two frames.
    is_during = (times > start_seconds) & (left_bytes > 0)
    first_seconds = min(span[0], now_seconds)  # The window can show a moment long before the job.
    times = np.append([first_seconds, start_seconds], times[is_during])
    written_bytes = np.append([0.0, 0.0], whole_bytes - left_bytes[is_during])
    is_complete = all(stretch.stage is not LaneStage.ABANDONED for stretch in writing)
    if job.written_ns is not None and is_complete:
        times = np.append(times, max(times[-1], in_seconds(job.written_ns)))
        written_bytes = np.append(written_bytes, whole_bytes)
    return until_moment(held_until((times, written_bytes), now_seconds), now_seconds)


def _foreseen_line(job: Job[Any], whole_bytes: float) -> Line:
    if job.forecast.preview is None:
        return EMPTY_LINE
    times, written_bytes = foreseen_written_line(job.forecast.preview, whole_bytes)
    return times + job.forecast.start_seconds, written_bytes


def foreseen_written_line(preview: Preview, whole_bytes: float) -> Line:
    """Return how much a preview has written, from its start to its last byte."""
    times = preview.seconds.copy()
    left_bytes = preview.values.get(BytesLeft(), np.zeros(0))
    if not left_bytes.any():
        return EMPTY_LINE
    written_bytes = whole_bytes - left_bytes
    written_bytes[: left_bytes.argmax()] = 0.0  # A task in a queue has nothing left yet.
    count = np.flatnonzero(left_bytes)[-1] + 2
    if (writing_seconds := writing_seconds_of(preview)) is not None and count <= len(times):
        times[count - 1] = writing_seconds  # The end falls between two points.
    return times[:count], written_bytes[:count]


def _rest_of_line(job: Job[Any], measured: Line, whole_bytes: float, writing: Sequence[Stretch]) -> Line:
    """Return the forecast's shape from the present point on, stretched to the end that is expected now."""
    now_seconds = job.times.now_seconds
    done_bytes = measured[1][-1]
    if job.written_ns is not None:
        return np.array([now_seconds]), np.array([done_bytes])
    times, written_bytes = _foreseen_line(job, whole_bytes)
    is_ahead = written_bytes > done_bytes
    end_seconds = max((in_seconds(stretch.end_ns) for stretch in writing), default=now_seconds)
    if not is_ahead.any():
        is_known = end_seconds > now_seconds
        return (np.array([now_seconds, end_seconds]), np.array([done_bytes, whole_bytes])) if is_known else EMPTY_LINE
    ahead_seconds = times[is_ahead] - np.interp(done_bytes, written_bytes, times)
    if end_seconds > now_seconds and written_bytes[-1] == whole_bytes and ahead_seconds[-1] > 0:
        ahead_seconds *= (end_seconds - now_seconds) / ahead_seconds[-1]
    return np.append(now_seconds, now_seconds + ahead_seconds), np.append(done_bytes, written_bytes[is_ahead])


def held_until(line: Line, end_seconds: float) -> Line:
    """Return a line that keeps its last value up to a moment."""
    times, values = line
    if not len(times) or times[-1] >= end_seconds:
        return line
    return np.append(times, end_seconds), np.append(values, values[-1])


def _with_range(curve: Curve, now_seconds: float, time_range: TimeRange) -> Curve:
    """Only the writing is faster or slower. What follows it, such as a VM's start, takes the same time."""
    if time_range.unread_bytes:
        return curve.with_unread_bytes(now_seconds, time_range)
    times, _ = curve.forecast
    if not len(times):
        return curve
    after_seconds = max(0.0, time_range.seconds - (times[-1] - now_seconds))
    return curve.with_range(now_seconds, time_range.without(after_seconds))
