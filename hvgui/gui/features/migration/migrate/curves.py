"""The lines of the Migrate dialog's graphs: memory, network and video. Each has a solid and a dashed part."""

import math
from dataclasses import replace

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.migration.comparison_side import forecast_stream
from hvgui.gui.features.migration.migrate.course import MigrationCourse, merged
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.graphs.migration_drawing import pause_bands
from hvgui.gui.graphs.migration_scene import metrics_of, step_moments
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.measurements.history import GraphHistory
from hvgui.gui.measurements.migration_series import MigrationSeries
from hvgui.gui.measurements.recordings import DIRTY, TIME
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr

_REFILL_SECONDS = 0.001


def remaining_memory(course: MigrationCourse, history: GraphHistory, since_seconds: float) -> Curve:
    """Return the memory that the target lacks. Until the migration begins, that is all of it."""
    scene = course.scene
    now_seconds = history.now_seconds
    times, _, _, assigned, _ = history.vm_series(scene.vm.id, since_seconds)
    dashed = EMPTY_LINE
    if course.ahead is not None:
        dashed = course.ahead.rest
    if course.so_far is None:
        earlier = times < now_seconds
        solid = _joined((times[earlier], assigned[earlier]), _point(now_seconds, scene.vm.assigned_bytes))
        if len(dashed[0]):  # It may have to wait in the queue.
            dashed = _joined(_point(now_seconds, dashed[1][0]), dashed)
    else:
        earlier = times < course.so_far.start_seconds
        solid = _joined((times[earlier], assigned[earlier]), course.so_far.rest)
        if scene.task is not None and scene.task.state is TaskState.SUCCEEDED:
            solid = _joined(solid, _point(max(now_seconds, course.so_far.end_seconds), 0.0))
    return Curve(tr("Remaining"), ColorRole.MAIN, solid, dashed, filled=True)


def memory_by_node(
    course: MigrationCourse, history: GraphHistory, cluster: Cluster, since_seconds: float
) -> list[Curve]:
    """Return each node's curve. A move copies nothing: memory is freed on one node and assigned on the other."""
    scene = course.scene
    times, _, _, assigned, _ = history.vm_series(scene.vm.id, since_seconds)
    solid = _joined((times, assigned), _point(history.now_seconds, scene.vm.assigned_bytes))
    _, memory_metric = metrics_of(scene.vm.id, scene.source)
    dashed = course.previewed(memory_metric)

    def on_node(node: NodeId, role: ColorRole, stay: tuple[float, float]) -> Curve:
        name = tr("On {node}", node=node_name(cluster, node))
        return Curve(name, role, _zero_outside(solid, *stay), _zero_outside(dashed, *stay), filled=True, stepped=True)

    left_seconds, arrived_seconds = _handover(course, cluster)
    curves = [on_node(scene.source, ColorRole.MAIN, (-math.inf, left_seconds))]
    if scene.target is not None:
        curves.append(on_node(scene.target, ColorRole.THIRD, (arrived_seconds, math.inf)))
    return curves


def _handover(course: MigrationCourse, cluster: Cluster) -> tuple[float, float]:
    """Return when a moved VM leaves its source, and when it arrives on its target."""
    scene = course.scene
    moments = step_moments(scene, course.whole, cluster.profile.timings)
    if moments:
        return moments[1], moments[2]
    if scene.task is None or scene.vm.owner == scene.source:
        return math.inf, math.inf
    asked_seconds = in_seconds(scene.task.asked_ns)
    return asked_seconds, asked_seconds


def network_curves(course: MigrationCourse, history: GraphHistory, since_seconds: float) -> list[Curve]:
    """Return what a live migration sends, and how fast the guest changes its memory.

    The other kinds send nothing between the nodes, so they show all that the source node sends.
    """
    scene = course.scene
    if scene.kind is TaskKind.LIVE_MIGRATION:
        return [_own_traffic(course, since_seconds, history.now_seconds), _memory_changes(course, history)]
    times, _, _, sent, _ = history.node_series(scene.source, since_seconds)
    if len(course.sent_while_skipping[0]):
        times, sent = history.up_to_now(*merged((times, sent), course.sent_while_skipping))
    sent_metric, _ = metrics_of(scene.vm.id, scene.source)
    return [
        Curve(tr("All that its node sends"), ColorRole.MAIN, (times, sent), course.previewed(sent_metric), filled=True)
    ]


def _own_traffic(course: MigrationCourse, since_seconds: float, now_seconds: float) -> Curve:
    dashed = EMPTY_LINE if course.ahead is None else course.ahead.sending_rate()
    if course.so_far is None:
        solid = _joined(_point(since_seconds, 0.0), _point(now_seconds, 0.0))
        return Curve(tr("Migration"), ColorRole.MAIN, solid, dashed, filled=True, figure="")
    start_seconds = course.so_far.start_seconds
    solid = _joined(_point(min(since_seconds, start_seconds), 0.0), course.so_far.sending_rate())
    if course.so_far.has_ended:
        solid = _joined(solid, _point(max(now_seconds, course.so_far.end_seconds), 0.0))
    figure = "" if course.so_far.has_ended else None
    return Curve(tr("Migration"), ColorRole.MAIN, solid, dashed, filled=True, figure=figure)


def _memory_changes(course: MigrationCourse, history: GraphHistory) -> Curve:
    scene = course.scene
    solid = EMPTY_LINE
    if scene.task is not None and (recording := history.migrations.of_task(scene.task.id)) is not None:
        rows = recording.rows()
        times, rates = history.up_to_now(rows[:, TIME], rows[:, DIRTY])
        solid = (times, rates)
    dashed = EMPTY_LINE
    if scene.preview is not None:
        times = np.array([in_seconds(progress.time_ns) for progress in scene.preview.progress])
        rates = np.array([progress.dirty_bytes_per_second for progress in scene.preview.progress])
        dashed = (times + course.shift_seconds, rates)
    return Curve(tr("Memory changes"), ColorRole.SECOND, solid, dashed)


def video_buffer(course: MigrationCourse, history: GraphHistory, full_seconds: float, until_seconds: float) -> Curve:
    """Return how much video the client has left to play."""
    solid = EMPTY_LINE
    if (track := history.streams.track(course.scene.vm.id)) is not None:
        times, buffered = history.up_to_now(*track.line())
        solid = _with_dent((times, buffered), course.so_far, full_seconds)
    dashed = EMPTY_LINE
    if course.ahead is not None:
        start_seconds = course.ahead.start_seconds
        (times, buffered), _ = forecast_stream(course.ahead.shifted(-start_seconds), full_seconds)
        dashed = _joined((times + start_seconds, buffered), _point(until_seconds, buffered[-1]))
    return Curve(tr("Buffer"), ColorRole.THIRD, solid, dashed, filled=True)


def _with_dent(buffer: Line, so_far: MigrationSeries | None, full_seconds: float) -> Line:
    """Add what a short blackout took from the video buffer, if it fell between two measurements."""
    if so_far is None or so_far.result is None or so_far.blackout is None or so_far.stall_seconds:
        return buffer
    begin, end = so_far.blackout
    times, _ = buffer
    was_measured = ((times > begin) & (times <= end)).any()
    if was_measured or not (times < begin).any():
        return buffer
    levels = (full_seconds, max(0.0, full_seconds - (end - begin)), full_seconds)
    return merged(buffer, (np.array([begin, end, end + _REFILL_SECONDS]), np.array(levels)))


def shaded_blackout(course: MigrationCourse) -> tuple[ShadedBand, ...]:
    """Return the area of the blackout. It's paler while it is only forecast."""
    series = course.whole or course.so_far
    if series is None:
        return ()
    return tuple(replace(band, strong=series is course.so_far) for band in pause_bands(series))


def shaded_setup(series: MigrationSeries | None) -> tuple[ShadedBand, ...]:
    """Return the area in which a live migration prepares its target, and nothing has been copied yet."""
    if series is None or series.kind is not TaskKind.LIVE_MIGRATION:
        return ()
    if series.passes and series.passes[0].number != 1:
        return ()  # Only the last passes are kept of a migration with very many.
    end_seconds = series.passes[0].start_seconds if series.passes else series.end_seconds
    return (ShadedBand(series.start_seconds, end_seconds, ColorRole.STEP, tr("Set up")),)


def _point(seconds: float, value: float) -> Line:
    return np.array([seconds]), np.array([float(value)])


def _joined(first: Line, second: Line) -> Line:
    return np.concatenate((first[0], second[0])), np.concatenate((first[1], second[1]))


def _zero_outside(line: Line, start_seconds: float, end_seconds: float) -> Line:
    times, values = line
    return times, np.where((times >= start_seconds) & (times < end_seconds), values, 0.0)
