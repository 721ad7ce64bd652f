"""The curves of a job on storage: the traffic of guests and jobs as a stack, and the estimated latency as a band."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any, NamedTuple

import numpy as np

from hvgui.cluster.results.devices import Device
from hvgui.cluster.results.job_route import RouteSeries
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.graphs.colors import HUE_OF_ROLE, ColorRole
from hvgui.gui.graphs.live_chart import Curve, with_jumps
from hvgui.gui.jobs.graphs.storage_contention import SharedStorage
from hvgui.gui.jobs.graphs.views import Span, foreseen_writing_seconds
from hvgui.gui.jobs.job import Job
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.style.translate import tr

_WAITING_ROLES = (ColorRole.PAUSE, ColorRole.THIRD, ColorRole.SECOND)
_EDGE_SECONDS = 1e-6
"""The width of a jump. Curves can only be stacked if they have one value for each moment."""
_STEP_SHARE = 0.25
"""A job's forecast only shows a change of its rate by more than this share. Less is the noise of the guests."""
_HELD_SHARE = 2.0
"""The guests' forecast goes on for this multiple of its length, so that it reaches the end of the axis."""


def with_sharp_edges(line: Line, *edges_ns: int | None) -> Line:
    """Return samples that change at these moments, which a fast clock may have left out."""
    times, values = line
    for edge_ns in edges_ns:
        if edge_ns is None:
            continue
        edge_seconds = in_seconds(edge_ns)
        later = int(times.searchsorted(edge_seconds + _EDGE_SECONDS, side="right"))
        if 0 < later < len(times):
            edge_seconds = max(edge_seconds, times[later - 1])
            times = np.concatenate((times[:later], [edge_seconds, edge_seconds + _EDGE_SECONDS], times[later:]))
            values = np.concatenate((values[:later], values[later - 1 : later + 1], values[later:]))
    return times, values


def stacked_curve(name: str, role: ColorRole, measured: Line, forecast: Line) -> Curve:
    """Return a layer of a stack, whose forecast is a lighter area. While it's empty, its legend has no figure."""
    _, values = measured
    figure = "" if len(values) and not values[-1] else None
    return Curve(
        name, role, measured, forecast, stacked=True, fills_forecast=True, hue=HUE_OF_ROLE[role], figure=figure
    )


# Traffic


class Traffic(NamedTuple):
    """The bytes per second of a storage over time, in four rows: guests, other jobs, the job's reads and its writes."""

    seconds: Column
    rates: Column


def san_curves(
    job: Job[Any], storage: SharedStorage, since_seconds: float, job_name: str, *, is_copy: bool
) -> list[Curve]:
    """Return the layers of a SAN's traffic, from the bottom. The job of a copy has one each for reads and writes."""
    # A job that ended before the axis begins gets no entry in the legend.
    first = max(0, int(storage.past.seconds.searchsorted(since_seconds)) - 1)
    past = Traffic(storage.past.seconds[first:], storage.past.traffic[:, first:])
    future = Traffic(storage.forecast.seconds, storage.forecast.traffic)
    return _layers(job, past, future, job_name, is_copy=is_copy)


def drive_curves(job: Job[Any], drive: Device, since_seconds: float, job_name: str, *, is_copy: bool) -> list[Curve]:
    """Return the layers of the jobs on a node's own drive. The lab doesn't count the guests' traffic there."""
    now_seconds = job.times.now_seconds
    seconds, rates = _drive_traffic(job.readings.routes, drive)
    is_past = seconds <= now_seconds
    seconds = seconds[is_past]
    rates = rates[:, is_past]
    if job.draft is not job.empty_draft:  # Of a job that was begun elsewhere, the first part isn't known.
        seconds = np.append([since_seconds, job.times.start_seconds], seconds)
        rates = np.hstack((np.zeros((len(rates), 2)), rates))
    if job.written_ns is not None and job.written_ns <= job.bridge.time_ns:
        seconds = np.append(seconds, now_seconds)
        rates = np.hstack((rates, np.zeros((len(rates), 1))))
    routes = RouteSeries()
    if job.forecast.preview is not None and not job.phase.is_over:
        routes = job.forecast.preview.routes
    return _layers(job, Traffic(seconds, rates), _drive_traffic(routes, drive), job_name, is_copy=is_copy)


def _drive_traffic(routes: RouteSeries, drive: Device) -> Traffic:
    no_guests = np.zeros((1, len(routes.seconds)))
    return Traffic(routes.seconds, np.vstack((no_guests, routes.traffic_of(drive))))


def _layers(job: Job[Any], past: Traffic, future: Traffic, job_name: str, *, is_copy: bool) -> list[Curve]:
    """Return a curve for each row that has any traffic."""
    names = [tr("VMs"), tr("Other jobs"), tr("{job} reads", job=job_name), job_name]
    if is_copy:
        names[-1] = tr("{job} writes", job=job_name)
    roles = (ColorRole.LIMIT, ColorRole.THIRD, ColorRole.STALL, ColorRole.MAIN)
    future = without_noise(future, foreseen_writing_seconds(job))
    future_seconds = future.seconds + job.forecast.start_seconds
    curves = []
    for name, role, past_rates, future_rates in zip(names, roles, past.rates, future.rates, strict=True):
        is_only_layer = role is ColorRole.MAIN and not past.rates[2].any() and not future.rates[2].any()
        if past_rates.any() or future_rates.any() or is_only_layer:
            measured = with_sharp_edges((past.seconds, past_rates), job.times.began_ns, job.written_ns)
            curves.append(stacked_curve(name, role, measured, (future_seconds, future_rates)))
    return curves


def without_noise(forecast: Traffic, written_seconds: float | None) -> Traffic:
    """Return a forecast as steps with the same areas. A step ends where a job begins, ends, or changes its speed.

    A sample stands for the time since the one before. `written_seconds`: the job's end, which falls between two.
    """
    seconds, rates = forecast
    if len(seconds) < 2:
        return forecast
    starts = _find_steps(rates[1:, 1:])
    edges = np.append(seconds[starts], _HELD_SHARE * seconds[-1])
    lengths = np.diff(seconds)
    heights = np.add.reduceat(rates[:, 1:] * lengths, starts, axis=1)
    heights /= np.maximum(np.add.reduceat(lengths, starts), _EDGE_SECONDS)
    writing = np.flatnonzero(heights[2:].sum(axis=0))
    if len(writing) and writing[-1] + 1 == len(starts):
        edges[-1] = seconds[-1]  # The forecast has ended before the job.
    elif len(writing) and written_seconds is not None:
        after = writing[-1] + 1
        latest_seconds = edges[after + 1] - 2 * _EDGE_SECONDS
        edges[after] = np.clip(written_seconds, edges[after], latest_seconds)
    times = np.array([moment for start, end in pairwise(edges) for moment in (start + _EDGE_SECONDS, end)])
    return Traffic(times, np.repeat(heights, 2, axis=1))


def _find_steps(job_rates: Column) -> list[int]:
    """Return the first sample of each step, given a row of rates for each layer of jobs."""
    samples = job_rates.T
    changes = np.diff(samples, axis=0)
    higher = np.maximum(samples[1:], samples[:-1])
    is_jump = np.abs(changes) > _STEP_SHARE * higher
    return [0, *(np.flatnonzero(is_jump.any(axis=1)) + 1).tolist()]


# The latency


def _past_line(job: Job[Any], storage: SharedStorage, values: Column) -> Line:
    return with_sharp_edges((storage.past.seconds, values), job.times.began_ns, job.written_ns)


def _future_line(job: Job[Any], storage: SharedStorage, values: Column, end_seconds: float) -> Line:
    """Return the forecast with sharp edges. If the job ends within it, its last value holds to the end of the axis."""
    written_seconds = foreseen_writing_seconds(job)
    if written_seconds is None or not len(values):
        seconds, values = with_sharp_edges((storage.forecast.seconds, values), 0)
        return seconds + job.forecast.start_seconds, values
    seconds, values = with_sharp_edges((storage.forecast.seconds, values), 0, nanoseconds(written_seconds))
    seconds = seconds + job.forecast.start_seconds
    return np.append(seconds, max(seconds[-1], end_seconds)), np.append(values, values[-1])


def wait_curves(job: Job[Any], storages: Sequence[SharedStorage], span: Span, estimate: str) -> list[Curve]:
    """Return the latency on each SAN. The first one has the band of its range, for which the legend has `estimate`."""
    curves = []
    for storage, role in zip(storages, _WAITING_ROLES, strict=False):
        name = storage.san.name if len(storages) > 1 else tr("Mean")
        past = with_jumps(_past_line(job, storage, storage.past.latency_seconds))  # for earlier jobs
        future = _future_line(job, storage, storage.forecast.latency_seconds, span[1])
        # A figure of its own would be taken for a second estimate of the harm.
        curves.append(Curve(name, role, past, future, figure=""))
    edges = tuple(_range_edge(job, storages[0], end, span) for end in (0, 1))
    curves[0] = replace(curves[0], edges=edges, edge_labels=(tr("low"), tr("high")), writes_edge_labels=False)
    return [*curves, Curve(tr("Estimated"), curves[0].role, is_band=True, figure=estimate)]


def _range_edge(job: Job[Any], storage: SharedStorage, end: int, span: Span) -> Line:
    """A lab's past is as much of an estimate as its future, so the band covers both."""
    past_times, past_seconds = with_jumps(_past_line(job, storage, storage.past.range_seconds[end]))
    future_times, future_seconds = _future_line(job, storage, storage.forecast.range_seconds[end], span[1])
    is_ahead = future_times > past_times.max(initial=-np.inf)
    times = np.append(past_times, future_times[is_ahead])
    seconds = np.append(past_seconds, future_seconds[is_ahead])
    is_known = ~np.isnan(seconds)
    return times[is_known], seconds[is_known]
