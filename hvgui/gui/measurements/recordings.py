"""Records running migrations, and the buffers and stalls of video streams."""

from collections import Counter, OrderedDict

import msgspec
import numpy as np

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import EndedTask, Phase, Task
from hvgui.cluster.results.metrics import MigrationProgress, StreamProgress
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line, RowRing, Series, ThinningRing

RECORDED_AT_ONCE = 64
"""If more migrations are running, only watched VMs are recorded. The others are drawn from their results."""
KEPT_RECORDINGS = 128
KEPT_TASKS = 2_000
KEPT_TASKS_PER_VM = 6
_ROWS = 2_048
_GAP_SECONDS = 2.0
_MAX_DEVIATION = 0.02
"""How much the data sent during a gap may differ from a preview's, as a share."""
_CODES = {phase: code for code, phase in enumerate(Phase)}

MOVING_OWNERSHIP = "moving-ownership"
READING = "reading-state"
MARKS = (MOVING_OWNERSHIP, READING)
"""Codes of events that mark the steps of a quick migration."""

COLUMNS = 12
TIME, PHASE, PASS, PASS_SENT, REST, SENT, DIRTY, LINK, REMAINING, PASS_MEMORY, THRESHOLD, PASS_DONE = range(COLUMNS)
"""Columns of a recording."""

_STREAM_COLUMNS = 5
_BUFFER, _IS_STALLED, _STALLS, _STALL_SECONDS = range(1, _STREAM_COLUMNS)
"""Columns of a stream after `TIME`. The last two are totals since it began."""
FEW_STREAMS = 100
_ROWS_FOR_FEW = 4_096
_ROWS_FOR_MANY = 512
_MIN_STEP_SECONDS = 0.1


def code_of(phase: Phase) -> int:
    """Return the number of a phase in a recording."""
    return _CODES[phase]


class MigrationRecording:
    """The data of one migration, thinned if it is large. `latest` is the last row."""

    def __init__(self, asked_ns: int | None = None) -> None:
        self.asked_ns = asked_ns
        """The time of the request, which distinguishes it from tasks with the same number on other branches."""
        self._ring = ThinningRing(_ROWS, COLUMNS)
        self.latest: MigrationProgress | None = None
        self.sent_while_skipping = EMPTY_LINE
        """What the source node sent in the gaps that were filled."""
        self._filled_seconds = -np.inf

    def add(self, progress: MigrationProgress) -> None:
        """Add a row, unless the time hasn't changed."""
        if self.latest is not None and progress.time_ns <= self.latest.time_ns:
            if progress.time_ns == self.latest.time_ns:
                return
            self._ring.forget_after(in_seconds(progress.time_ns))
            self._filled_seconds = -np.inf
        self.latest = progress
        self._ring.append(
            (
                in_seconds(progress.time_ns),
                code_of(progress.phase),
                progress.pass_number,
                progress.pass_sent_bytes,
                progress.rest_bytes,
                progress.sent_bytes,
                progress.dirty_bytes_per_second,
                progress.link_bytes_per_second,
                progress.remaining_memory_bytes,
                progress.pass_memory_bytes,
                progress.threshold_bytes,
                progress.pass_done_share,
            )
        )

    def rows(self) -> Series:
        """The rows so far, with the columns named above."""
        return self._ring.view()

    def fill_gaps(self, expected: Series) -> list[tuple[float, float]]:
        """Add what the window missed while the lab skipped ahead, from the rows of a preview of the same task.

        The simulation repeats itself, so the preview is what happened, if the row after the gap confirms it.
        Returns the start and the end of each gap that was filled.
        """
        rows = self.rows()
        if len(rows) < 2 or not len(expected):
            return []
        gaps = (np.diff(rows[:, TIME]) > _GAP_SECONDS) & (rows[:-1, TIME] >= self._filled_seconds)
        for place in np.flatnonzero(gaps):
            before, after = rows[place], rows[place + 1]
            missed = expected[(expected[:, TIME] > before[TIME]) & (expected[:, TIME] < after[TIME])]
            expected_bytes = np.interp(after[TIME], expected[:, TIME], expected[:, SENT])
            if len(missed) and abs(expected_bytes - after[SENT]) <= _MAX_DEVIATION * (after[SENT] - before[SENT]):
                gap = (float(before[TIME]), float(after[TIME]))
                later = rows[place + 1 :].copy()
                self._filled_seconds = gap[1]
                self._ring.forget_after(gap[0])
                for row in (*missed, *later):
                    self._ring.append(row)
                return [gap, *self.fill_gaps(expected)]
        return []


class MigrationRecordings:
    """Recordings by task, the finished tasks of each VM, and their forecasts."""

    def __init__(self) -> None:
        self._recordings: OrderedDict[TaskId, MigrationRecording] = OrderedDict()
        self._ended: OrderedDict[TaskId, Task] = OrderedDict()
        self._ended_of: dict[VmId, list[TaskId]] = {}
        self._marks: OrderedDict[TaskId, dict[str, float]] = OrderedDict()
        self._watched = Counter[VmId]()

    def watch(self, vm: VmId) -> None:
        """Record this VM's migrations, however many are running."""
        self._watched[vm] += 1

    def unwatch(self, vm: VmId) -> None:
        """Stop recording this VM's migrations."""
        self._watched -= Counter((vm,))

    def add(self, migrations: tuple[MigrationProgress, ...], running: dict[TaskId, Task]) -> None:
        """Record a frame's migrations. `running` contains the running tasks."""
        records_all = len(migrations) <= RECORDED_AT_ONCE
        for progress in migrations:
            task = running.get(progress.task)
            if records_all or (task is not None and task.vm in self._watched):
                asked_ns = None if task is None else task.asked_ns
                self._recording(progress.task, asked_ns).add(progress)

    def _recording(self, task: TaskId, asked_ns: int | None) -> MigrationRecording:
        recording = self._recordings.get(task)
        if recording is None or (asked_ns is not None and recording.asked_ns != asked_ns):
            recording = self._recordings[task] = MigrationRecording(asked_ns)
            if len(self._recordings) > KEPT_RECORDINGS + RECORDED_AT_ONCE:
                self._recordings.popitem(last=False)
        return recording

    def add_events(self, events: tuple[Event, ...]) -> None:
        """Record the exact times of a quick migration's steps from a frame's events."""
        for event in events:
            if event.task is not None and event.code in MARKS:
                self._marks.setdefault(event.task, {})[event.code] = in_seconds(event.time_ns)
                if len(self._marks) > KEPT_TASKS:
                    self._marks.popitem(last=False)

    def marks_of(self, task: TaskId) -> dict[str, float]:
        """Return the times of a task's steps in seconds, by event code."""
        return self._marks.get(task, {})

    def add_ended_tasks(self, tasks: tuple[Task, ...]) -> None:
        """Record a frame's finished tasks with their results."""
        for task in tasks:
            if not task.kind.is_migration:
                continue
            self._ended[task.id] = task
            task_ids = self._ended_of.setdefault(task.vm, [])
            if task.id not in task_ids:  # Otherwise the video stream has recovered, and the result is final.
                task_ids.append(task.id)
            if len(task_ids) > KEPT_TASKS_PER_VM:
                self._ended.pop(task_ids.pop(0), None)
            if len(self._ended) > KEPT_TASKS:
                self._forget(self._ended.popitem(last=False)[1])

    def _forget(self, task: Task) -> None:
        task_ids = self._ended_of.get(task.vm, [])
        if task.id in task_ids:
            task_ids.remove(task.id)
        if not task_ids:
            self._ended_of.pop(task.vm, None)

    def forget_after(self, time_ns: int) -> None:
        """Forget tasks that ended after the moment to which the lab was rewound."""
        late = [task for task in self._ended.values() if (task.ended_ns or 0) > time_ns]
        for task in late:
            del self._ended[task.id]
            self._forget(task)
            self._recordings.pop(task.id, None)

    def begin_at(self, ended: tuple[EndedTask, ...], events: tuple[Event, ...], until_ns: int) -> None:
        """Use the tasks that had ended by another moment.

        Data up to `until_ns` stays valid. Recorded data is kept, because an undo can be redone.
        """
        first = min((entry.task.id for entry in ended), default=None)
        older = [
            task
            for task in self._ended.values()
            if first is not None and task.id < first and (task.ended_ns or 0) <= until_ns
        ]
        self._ended.clear()
        self._ended_of.clear()
        self._marks.clear()
        self.add_ended_tasks((*older, *(entry.task for entry in ended)))
        self.add_events(events)

    def of_task(self, task: TaskId) -> MigrationRecording | None:
        """Return the recording of a task."""
        recording = self._recordings.get(task)
        ended = self._ended.get(task)
        if recording is None or (ended is not None and recording.asked_ns not in (None, ended.asked_ns)):
            return None
        return recording

    def ended_task(self, task: TaskId) -> Task | None:
        """Return a finished task, if it is still stored."""
        return self._ended.get(task)

    def ended_of(self, vm: VmId) -> tuple[Task, ...]:
        """Return the last finished migrations of a VM, oldest first."""
        return tuple(self._ended[task] for task in self._ended_of.get(vm, ()) if task in self._ended)


class StallSpan(msgspec.Struct, frozen=True):
    """A stall between two moments of the lab's clock."""

    start_seconds: float
    end_seconds: float


class StreamTrack:
    """The last rows of one video stream: its buffer and its stalls over time."""

    def __init__(self, rows: int) -> None:
        self._ring = RowRing(rows, _STREAM_COLUMNS)
        self.shown_until_seconds = np.inf
        """Later rows are kept but not returned: they come after the moment that is shown."""

    def _rows(self) -> Series:
        rows = self._ring.view()
        return rows[: np.searchsorted(rows[:, TIME], self.shown_until_seconds, side="right")]

    def forget_after(self, time_seconds: float) -> None:
        """Remove rows later than a moment, because the lab was rewound."""
        self._ring.forget_after(time_seconds)

    def add(self, progress: StreamProgress) -> None:
        """Add a row, unless it is close to the last one and contains nothing new."""
        time = in_seconds(progress.time_ns)
        if len(self._ring):
            last = self._ring.view()[-1]
            if time < last[TIME]:
                self._ring.forget_after(time)
            elif time - last[TIME] < _MIN_STEP_SECONDS and bool(last[_IS_STALLED]) == progress.stalled:
                return
        self._ring.append((time, progress.buffer_seconds, progress.stalled, progress.stalls, progress.stall_seconds))

    def buffer(self) -> Line:
        """Return times and the buffered video in seconds."""
        rows = self._rows()
        return rows[:, TIME], rows[:, _BUFFER]

    def line(self) -> Line:
        """Return the line to draw. During an interruption, the buffer is empty, also between two measurements."""
        times, left = self.buffer()
        empty = [moment for stall in self.stalls() for moment in (stall.start_seconds, stall.end_seconds)]
        if not empty:
            return times, left
        places = np.searchsorted(times, empty)
        return np.insert(times, places, empty), np.insert(left, places, 0.0)

    def totals(self) -> tuple[int, float]:
        """Return the number and total duration of stalls since the stream began."""
        rows = self._rows()
        return (int(rows[-1, _STALLS]), float(rows[-1, _STALL_SECONDS])) if len(rows) else (0, 0.0)

    def stalls(self) -> tuple[StallSpan, ...]:
        """Return the stalls as precisely as the rows allow. Adjacent ones are joined."""
        rows = self._rows()
        spans: list[StallSpan] = []
        for index in np.flatnonzero(np.diff(rows[:, _STALL_SECONDS]) > 1e-9):
            start, end = _stall_span(rows[index], rows[index + 1])
            if spans and start - spans[-1].end_seconds < 1e-3:
                start = spans.pop().start_seconds
            spans.append(StallSpan(start, end))
        return tuple(spans)


def _stall_span(before: Series, after: Series) -> tuple[float, float]:
    """Return when the player was stalled between two rows, which only tell for how long."""
    length_seconds = float(after[_STALL_SECONDS] - before[_STALL_SECONDS])
    start = float(before[TIME])
    end = float(after[TIME])
    if after[_IS_STALLED]:
        return max(start, end - length_seconds), end
    if before[_IS_STALLED]:
        return start, min(end, start + length_seconds)
    # The stall ended between the rows: the buffer lasted a while first, and was filled again afterwards.
    first = min(end - length_seconds, start + float(before[_BUFFER]))
    return max(start, first), min(end, max(start, first) + length_seconds)


class StreamHistory:
    """The recordings of all streams in a cluster."""

    def __init__(self) -> None:
        self._tracks: dict[int, StreamTrack] = {}

    def add(self, streams: tuple[StreamProgress, ...]) -> None:
        """Record a frame's streams."""
        rows = _ROWS_FOR_FEW if len(streams) <= FEW_STREAMS else _ROWS_FOR_MANY
        for progress in streams:
            track = self._tracks.get(progress.vm)
            if track is None:
                track = self._tracks[progress.vm] = StreamTrack(rows)
            track.add(progress)

    def track(self, vm: int) -> StreamTrack | None:
        """Return the stream of a VM, if it has one."""
        track = self._tracks.get(vm)
        return track if track is not None and len(track.buffer()[0]) else None

    def show_until(self, time_seconds: float) -> None:
        """Hide what comes after a moment. Infinity shows everything."""
        for track in self._tracks.values():
            track.shown_until_seconds = time_seconds

    def forget_after(self, time_seconds: float) -> None:
        """Forget what came after a moment, because the lab was rewound."""
        for track in self._tracks.values():
            track.forget_after(time_seconds)
