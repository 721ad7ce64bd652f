"""Runs a job on storage at an invented speed: once with graphs, or many times for the track of a slider.

Every run has all VMs, because those of all nodes share the storage.
"""

import time
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.results.devices import Device
from hvgui.cluster.results.slow_disks import DiskEffect, SlowDisks
from hvgui.cluster.rules.storage.storage_access import path_bytes_per_second
from hvgui.cluster.values.ids import SanId
from hvgui.engine.state.world import World
from hvgui.engine.storage.transfers import reroute_all
from hvgui.lab.forecasts.deadlines import deadline_check
from hvgui.lab.forecasts.experiments.changed_world import fork_with
from hvgui.lab.forecasts.experiments.conditions import BATCH_SECONDS, Notice, Pause
from hvgui.lab.forecasts.experiments.writing_experiment import (
    WritingConditions,
    WritingForecast,
    WritingRoute,
    WritingTrial,
)
from hvgui.lab.forecasts.preview import MAX_WORK_SECONDS, PreviewQuestion, preview
from hvgui.lab.forecasts.trial.harm_watch import UnwatchedRecorder
from hvgui.lab.forecasts.trial.job_trial import JobTrial

_SKETCH_POINTS = 60
"""The points of a curve cost more than the job."""


def forecast_writing(
    start: World, route: WritingRoute, conditions: WritingConditions, pause: Pause = lambda: None, *, is_sketch: bool
) -> WritingForecast:
    """Return the forecast with its graphs. `start` isn't changed."""
    question = replace(route.question, is_sketch=is_sketch, max_points=_SKETCH_POINTS)
    result = preview(_fork_at_speed(start, route, conditions), question, pause)
    notice = _notice_of(result.slow_disks, has_ended=result.duration_seconds is not None)
    return WritingForecast(WritingTrial(conditions, notice), result)


def try_speeds(
    start: World,
    route: WritingRoute,
    wanted: Sequence[WritingConditions],
    pause: Pause = lambda: None,
    clock: Callable[[], float] = time.thread_time,
) -> tuple[WritingTrial, ...]:
    """Try speeds in their order for a short while, and at least the first. `start` isn't changed."""
    deadline = clock() + BATCH_SECONDS
    results = []
    for conditions in wanted:
        world = _fork_at_speed(start, route, conditions)
        is_late = deadline_check(clock() + MAX_WORK_SECONDS, pause, clock)
        results.append(WritingTrial(conditions, _watch_other_vms(world, start, route.question, is_late)))
        if clock() >= deadline:
            break
    return tuple(results)


def _watch_other_vms(world: World, start: World, question: PreviewQuestion, is_late: Callable[[], bool]) -> Notice:
    """Run the job without graphs, and only until some VM has been slow for long enough."""
    job = JobTrial(world, question.requests, UnwatchedRecorder(), start=start)
    rounds = [(request,) for request in question.requests] if question.is_series else [question.requests]
    for requests in rounds:
        if not all(job.apply(request).accepted for request in requests):
            return Notice.UNKNOWN
        job.run_to_end(lambda: is_late() or job.disk_watch.has_slow_vms)
        if job.ended_ns is None:
            break
    return _notice_of(job.disk_watch.find_effect(), has_ended=job.ended_ns is not None)


def _notice_of(slow_disks: SlowDisks | None, *, has_ended: bool) -> Notice:
    effect = DiskEffect.NONE if slow_disks is None else slow_disks.effect
    if effect is DiskEffect.SLOW:
        return Notice.YES
    return Notice.NO if has_ended and effect is not DiskEffect.UNKNOWN else Notice.UNKNOWN


def _fork_at_speed(start: World, route: WritingRoute, conditions: WritingConditions) -> World:
    world = fork_with(start, route.requests_to_set(conditions))
    for volume in route.volumes_as_ntfs:
        world.cluster.put(replace(world.cluster.volumes[volume], file_system=FileSystem.NTFS))
    if not route.can_be_kept and conditions != route.real:
        _force_speed(world, route.device, conditions.bytes_per_second)
    return world


def _force_speed(world: World, device: Device, bytes_per_second: float) -> None:
    """Give a pool or a drive another speed. What earlier jobs have shown is dropped, because it would pace this one."""
    cluster = world.cluster
    sharing = world.flows.sharing
    if device.node is None:
        pool = cluster.sans[SanId(device.number)]
        cluster.put(replace(pool, bytes_per_second=bytes_per_second, copy_speeds=(), timed_jobs=()))
        sharing.set_capacity(world.rows.san(pool.id), bytes_per_second)
        for node in cluster.nodes:
            sharing.set_capacity(world.rows.path(node, pool.id), path_bytes_per_second(cluster, node, pool.id))
    else:
        drive = cluster.node_drives.get((device.node, device.root))
        if drive is not None:
            cluster.put(replace(drive, copy_speeds=(), timed_jobs=()))
        sharing.set_capacity(world.rows.drive(device.node, drive), bytes_per_second)
    reroute_all(world)
