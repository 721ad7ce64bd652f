"""The course of one migration on the lab's clock: what has happened, and what the forecast adds."""

from dataclasses import dataclass
from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.migration_drawing import series_of
from hvgui.gui.graphs.migration_scene import MigrationScene, metrics_of
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.migration_series import MigrationSeries, series_of_ended
from hvgui.gui.measurements.recordings import MARKS, MigrationRecording
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import Metric, Preview


@dataclass(frozen=True)
class MigrationCourse:
    """What the graphs of one moment are drawn from."""

    scene: MigrationScene
    so_far: MigrationSeries | None
    """None until the migration has started."""
    ahead: MigrationSeries | None
    """The forecast, moved to the moment of the request."""
    shift_seconds: float
    """How far the forecast was moved."""
    sent_while_skipping: Line
    """What the source node sent while the lab skipped ahead, according to previews that came true."""

    @property
    def whole(self) -> MigrationSeries | None:
        """The migration from its start to its end, as it happened or as it is forecast."""
        if self.so_far is not None and self.so_far.has_ended:
            return self.so_far
        return self.ahead

    def previewed(self, metric: Metric) -> Line:
        """Return the dashed line of a metric."""
        times, values = _line_of(self.scene.preview, metric)
        return times + self.shift_seconds, values


@dataclass(frozen=True)
class _PreviewedRun:
    preview: Preview
    task: Task
    recording: MigrationRecording
    series: MigrationSeries


class CourseBuilder:
    """Builds the course of a migration. Its last preview fills in what the window misses when the lab skips ahead."""

    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._recordings = history_of(bridge).migrations
        self._last_run: _PreviewedRun | None = None

    def course_of(self, scene: MigrationScene) -> MigrationCourse:
        """Return the course at the moment that is shown."""
        so_far = None
        sent_while_skipping = EMPTY_LINE
        if scene.task is not None and scene.task.started_ns is not None:
            self._fill_gaps(scene.task)
            so_far = series_of(self._bridge, scene.task)
            if recording := self._recordings.of_task(scene.task.id):
                sent_while_skipping = recording.sent_while_skipping
        ahead = None
        shift_seconds = 0.0
        if scene.expected is not None:
            sent_ns = scene.asked_ns(self._bridge.time_ns) + scene.wait_ns
            shift_seconds = in_seconds(sent_ns - scene.expected.asked_ns)
            ahead = self._expected_series(scene, scene.expected).shifted(shift_seconds)
        return MigrationCourse(scene, so_far, ahead, shift_seconds, sent_while_skipping)

    def _expected_series(self, scene: MigrationScene, expected: Task) -> MigrationSeries:
        """Return the forecast, at the times of its own run."""
        preview = scene.preview
        timings = self._bridge.cluster.profile.timings
        if preview is None:
            return series_of_ended(expected, timings=timings)
        if self._last_run is not None and self._last_run.preview is preview:
            return self._last_run.series
        recording = MigrationRecording()
        for progress in preview.progress:
            recording.add(progress)
        marks: dict[str, float] = {}
        if _is_same(scene.task, expected):
            marks.update(self._recordings.marks_of(expected.id))
        for event in preview.events:
            if event.task == expected.id and event.code in MARKS:
                marks[event.code] = in_seconds(event.time_ns)
        series = series_of_ended(expected, recording, marks, timings)
        self._last_run = _PreviewedRun(preview, expected, recording, series)
        return series

    def _fill_gaps(self, task: Task) -> None:
        """Keep the solid lines from cutting straight across a stretch that was skipped."""
        run = self._last_run
        recording = self._recordings.of_task(task.id)
        if run is None or recording is None or not _is_same(task, run.task):
            return
        gaps = recording.fill_gaps(run.recording.rows())
        last_seen = recording.latest
        # No row follows a gap at the end, so the moment of the end confirms the preview.
        has_come_true = task.state is TaskState.SUCCEEDED and task.ended_ns == run.task.ended_ns
        if has_come_true and last_seen is not None:
            missed = [progress for progress in run.preview.progress if progress.time_ns > last_seen.time_ns]
            for progress in missed:
                recording.add(progress)
            if missed:
                gaps.append((in_seconds(last_seen.time_ns), in_seconds(task.ended_ns or 0)))
        sent_metric, _ = metrics_of(task.vm, task.source)
        times, sent = _line_of(run.preview, sent_metric)
        for start_seconds, end_seconds in gaps:
            inside = (times > start_seconds) & (times < end_seconds)
            recording.sent_while_skipping = merged(recording.sent_while_skipping, (times[inside], sent[inside]))


def _line_of(preview: Preview | None, metric: Metric) -> Line:
    if preview is None or metric not in preview.values:
        return EMPTY_LINE
    return preview.seconds + in_seconds(preview.asked_ns), preview.values[metric]


def _is_same(task: Task | None, other: Task | None) -> bool:
    """Return whether two records are of one task. Its number alone may belong to another one on another branch."""
    if task is None or other is None:
        return False
    return task.id == other.id and task.asked_ns == other.asked_ns


def merged(line: Line, more: Line) -> Line:
    """Return the points of both in their order. Where both have one, the first line counts."""
    times, places = np.unique(np.concatenate((line[0], more[0])), return_index=True)
    return times, np.concatenate((line[1], more[1]))[places]
