"""The curves of a job on storage: the traffic of guests and jobs as a stack, and the estimated wait as a band."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from hvgui.cluster.results.metrics import Column
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.colors import HUE_OF_ROLE, ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, with_jumps
from hvgui.gui.jobs.graphs.storage_contention import SharedStorage
from hvgui.gui.jobs.graphs.views import forecast_line
from hvgui.gui.jobs.job import Job
from hvgui.gui.measurements.ring_buffers import Line
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import TaskTraffic

_WAITING_ROLES = (ColorRole.PAUSE, ColorRole.THIRD, ColorRole.SECOND)
_JOB_ROLES = (ColorRole.STALL, ColorRole.MAIN)
_MAX_LIMIT_FACTOR = 5.0
"""A limit that is so many times higher than the traffic stays out of view, or the curve would become flat."""
_EDGE_SECONDS = 1e-6
"""The width of a jump. Curves can only be stacked if they have one value for each moment."""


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
    """Return a layer of a stack, whose area has the color of its dashed line."""
    return Curve(name, role, measured, forecast, stacked=True, hue=HUE_OF_ROLE[role])


def _past_line(job: Job[Any], storage: SharedStorage, values: Column) -> Line:
    return with_sharp_edges((storage.past.seconds, values), job.times.began_ns, job.written_ns)


def _future_line(job: Job[Any], storage: SharedStorage, values: Column) -> Line:
    seconds, values = with_sharp_edges((storage.forecast.seconds, values), 0)
    return seconds + job.forecast.start_seconds, values


# Traffic


def traffic_curves(job: Job[Any], storage: SharedStorage, job_names: Sequence[str]) -> list[Curve]:
    """Return the layers of a SAN's traffic, from the bottom. With two `job_names`, each is half of the job's."""
    guests, other_jobs, own = zip(storage.past.traffic, storage.forecast.traffic, strict=True)

    def make_layer(name: str, role: ColorRole, past: Column, future: Column) -> Curve:
        return stacked_curve(tr(name), role, _past_line(job, storage, past), _future_line(job, storage, future))

    curves = [make_layer("VMs", ColorRole.LIMIT, *guests)]
    if any(rates.any() for rates in other_jobs):
        curves.append(make_layer("Other jobs", ColorRole.THIRD, *other_jobs))
    part = [rates / len(job_names) for rates in own]
    for name, role in zip(job_names, _JOB_ROLES[-len(job_names) :], strict=True):
        curves.append(make_layer(name, role, *part))
    return curves


def traffic_limits(job: Job[Any], storage: SharedStorage) -> list[LimitLine]:
    """Return the limit of a SAN, and that of a node's path if the job reaches that first."""
    san = storage.san
    top = max(storage.past.max_bytes_per_second, storage.forecast.max_bytes_per_second)
    is_near = not storage.forecast.loads and job.times.began_ns is None
    is_near |= san.bytes_per_second <= _MAX_LIMIT_FACTOR * top
    limits = [LimitLine(san.bytes_per_second, tr("Limit of {storage}", storage=san.name), ColorRole.SECOND, is_near)]
    load = storage.worst
    if load is not None and load.limiting_node is not None:
        label = tr("Limit set by the path of {node}", node=node_name(job.cluster, load.limiting_node))
        limits.append(LimitLine(load.bytes_per_second, label, ColorRole.SECOND))
    return limits


def local_traffic_curves(job: Job[Any], since_seconds: float) -> list[Curve]:
    """Return the job's traffic on a node's own drive, which the lab doesn't share out among its users."""
    times, rates = job.readings.storage_traffic.line(job.times.now_seconds)
    if job.draft is not job.empty_draft:  # Of a job that was begun elsewhere, the first part isn't known.
        times = np.append([since_seconds, job.times.start_seconds], times)
        rates = np.append([0.0, 0.0], rates)
    if job.written_ns is not None and job.written_ns <= job.bridge.time_ns:
        times = np.append(times, job.times.now_seconds)
        rates = np.append(rates, 0.0)
    measured = with_sharp_edges((times, rates), job.times.began_ns, job.written_ns)
    return [Curve(tr("Traffic"), ColorRole.MAIN, measured, forecast_line(job, TaskTraffic()), filled=True)]


# The wait


def wait_curves(job: Job[Any], storages: Sequence[SharedStorage]) -> list[Curve]:
    """Return the latency on each SAN. The first one has the band of its range."""
    curves = []
    for storage, role in zip(storages, _WAITING_ROLES, strict=False):
        name = storage.san.name if len(storages) > 1 else tr("Estimate")
        past = with_jumps(_past_line(job, storage, storage.past.latency_seconds))  # for earlier jobs
        future = _future_line(job, storage, storage.forecast.latency_seconds)
        curves.append(Curve(name, role, past, future))
    edges = tuple(_range_edge(job, storages[0], end) for end in (0, 1))
    curves[0] = replace(curves[0], edges=edges, edge_labels=(tr("low"), tr("high")), writes_edge_labels=False)
    return curves


def _range_edge(job: Job[Any], storage: SharedStorage, end: int) -> Line:
    """A lab's past is as much of an estimate as its future, so the band covers both."""
    past_times, past_seconds = _past_line(job, storage, storage.past.range_seconds[end])
    future_times, future_seconds = _future_line(job, storage, storage.forecast.range_seconds[end])
    is_ahead = future_times > past_times.max(initial=-np.inf)
    times = np.append(past_times, future_times[is_ahead])
    seconds = np.append(past_seconds, future_seconds[is_ahead])
    is_known = ~np.isnan(seconds)
    return times[is_known], seconds[is_known]
