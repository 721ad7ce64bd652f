"""Converts a migration to lines and areas over time, from a recording, a finished task or a forecast.

Remaining memory is the guest's memory that the target lacks: what wasn't sent yet, and what has changed since it was.
It is in the same unit as the threshold, whereas data that was sent is counted after compression. The ends of the passes
are exact; the values between them come from the recorded frames.
"""

from dataclasses import dataclass, replace

import numpy as np

from hvgui.cluster.records.tasks import MemoryPass, MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.measurements.recordings import (
    COLUMNS,
    DIRTY,
    LINK,
    MOVING_OWNERSHIP,
    PASS,
    PASS_DONE,
    PASS_MEMORY,
    PASS_SENT,
    PHASE,
    READING,
    REMAINING,
    SENT,
    THRESHOLD,
    TIME,
    MigrationRecording,
    code_of,
)
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line, Series

_PAUSED_CODES = tuple(float(code_of(phase)) for phase in (Phase.BLACKOUT, Phase.ARP))
_COPYING_CODE = float(code_of(Phase.COPYING))
_ENOUGH_ROWS = 60
"""With fewer points (at high speed), averages per pass are more accurate than lines between points."""
_MIN_STEP_SECONDS = 1e-4
"""Over a shorter time, the rounding of the bytes would show in their rate."""

_Span = tuple[float, float] | None


@dataclass(frozen=True)
class PassSpan:
    """One pass: number, time span, amount sent, and amount changed meanwhile (None while it is running)."""

    number: int
    start_seconds: float
    end_seconds: float
    sent_bytes: float
    rest_bytes: float | None
    memory_bytes: float
    """The guest's memory that it has to copy."""
    threshold_bytes: float = 0.0
    """The VM is paused after this pass if less remains. 0 if unknown."""
    done: float = 1.0
    """The share that has been sent."""


@dataclass(frozen=True)
class MigrationSeries:
    """The data of a migration for graphs. Times are in seconds on the lab's clock unless shifted."""

    kind: TaskKind
    start_seconds: float
    end_seconds: float
    """When the migration ended, or the last known moment of a running one."""
    has_ended: bool
    rest: Line = EMPTY_LINE
    """The remaining memory, in bytes."""
    sent: Line = EMPTY_LINE
    dirty: Line = EMPTY_LINE
    """How fast the guest changes its memory, in bytes per second."""
    link: Line = EMPTY_LINE
    """How fast memory is sent, in bytes per second."""
    passes: tuple[PassSpan, ...] = ()
    blackout: _Span = None
    """When the VM was paused."""
    result: MigrationResult | None = None

    @property
    def blackout_seconds(self) -> float:
        """Duration of the blackout so far, or 0 before it."""
        if self.result is not None:
            return self.result.blackout_seconds
        return self.blackout[1] - self.blackout[0] if self.blackout else 0.0

    @property
    def stall_seconds(self) -> float:
        """How long the VM's video stream stalled because of it."""
        return self.result.stall_seconds if self.result is not None else 0.0

    def sending_rate(self) -> Line:
        """Return the bytes per second that it sends, as steps whose area is what was sent."""
        times, sent = self.sent
        if not len(times):
            return EMPTY_LINE
        if times[0] > self.start_seconds:
            times = np.append(self.start_seconds, times)
            sent = np.append(0.0, sent)
        lengths = np.diff(times)
        lasts = lengths > _MIN_STEP_SECONDS
        rates = np.repeat(np.diff(sent)[lasts] / lengths[lasts], 2)
        corners = np.column_stack((times[:-1][lasts], times[1:][lasts])).ravel()
        line = np.append(times[0], corners), np.append(0.0, rates)
        if self.has_ended:
            return np.append(line[0], times[-1]), np.append(line[1], 0.0)
        return line

    def shifted(self, by_seconds: float) -> MigrationSeries:
        """Return a copy of the series with another start time."""
        passes = tuple(
            replace(span, start_seconds=span.start_seconds + by_seconds, end_seconds=span.end_seconds + by_seconds)
            for span in self.passes
        )
        blackout = None
        if self.blackout:
            blackout = (self.blackout[0] + by_seconds, self.blackout[1] + by_seconds)
        return replace(
            self,
            start_seconds=self.start_seconds + by_seconds,
            end_seconds=self.end_seconds + by_seconds,
            passes=passes,
            blackout=blackout,
            rest=(self.rest[0] + by_seconds, self.rest[1]),
            sent=(self.sent[0] + by_seconds, self.sent[1]),
            dirty=(self.dirty[0] + by_seconds, self.dirty[1]),
            link=(self.link[0] + by_seconds, self.link[1]),
        )


def series_of_ended(
    task: Task,
    recording: MigrationRecording | None = None,
    marks: dict[str, float] | None = None,
    timings: MigrationTimings | None = None,
) -> MigrationSeries:
    """Return the data of a finished task. A recording adds the measured rates.

    For a quick migration, `marks` contains the times of its steps. Without them, the platform's `timings` are used,
    with equal times for writing and reading the state.
    """
    result = task.result or MigrationResult(0.0, 0, 0.0, 0, converged=True)
    start = _start_seconds(task)
    end = in_seconds(task.ended_ns if task.ended_ns is not None else task.asked_ns)
    blackout = _blackout_of(result, end)
    passes = _pass_spans(result.memory_passes)
    rows = _rows_of(recording)
    uses_rows = len(rows) >= _ENOUGH_ROWS or not passes
    dirty, link = _rates_of_rows(rows) if uses_rows else _rates_of_passes(passes)
    if task.kind is TaskKind.LIVE_MIGRATION:
        sent = _sent_of_passes(start, passes, blackout, result)
        if task.state is TaskState.SUCCEEDED and blackout is not None:
            rest = _remaining(start, passes, rows, complete_seconds=blackout[1])
        else:  # It ended in the middle of a pass, for which the result only has the total.
            rest = _remaining(start, passes, rows)
            known = (rows[:, TIME], rows[:, SENT]) if len(rows) else sent
            sent = np.append(known[0], end), np.append(known[1], result.sent_bytes)
            if len(rows) and rows[-1, PASS] > (passes[-1].number if passes else 0):
                passes += _running_pass(passes, rows)
    else:
        sent, rest = _saved_state(result, blackout, marks or _estimated_marks(blackout, timings))
    return MigrationSeries(
        task.kind,
        start,
        max(end, start),
        has_ended=True,
        rest=rest,
        sent=sent,
        dirty=dirty,
        link=link,
        passes=passes,
        blackout=blackout,
        result=task.result,
    )


def series_of_running(task: Task, recording: MigrationRecording | None, now_seconds: float) -> MigrationSeries:
    """Return the data of a running task up to now. Later measurements are ignored when looking at the past."""
    start = _start_seconds(task)
    rows = _rows_of(recording)
    rows = rows[rows[:, TIME] <= now_seconds + 1e-6]
    if not len(rows):
        end = max(start, now_seconds)
        blackout = (start, end) if task.kind is not TaskKind.LIVE_MIGRATION else None
        return MigrationSeries(task.kind, start, end, has_ended=False, blackout=blackout)
    dirty, link = _rates_of_rows(rows)
    end = max(float(rows[-1, TIME]), start)
    is_live = task.kind is TaskKind.LIVE_MIGRATION
    finished: tuple[MemoryPass, ...] = ()
    if recording is not None and recording.latest is not None:
        finished = recording.latest.passes
    passes = tuple(span for span in _pass_spans(finished) if span.end_seconds <= end)
    return MigrationSeries(
        task.kind,
        start,
        end,
        has_ended=False,
        rest=_remaining(start, passes, rows),
        sent=(rows[:, TIME], rows[:, SENT]),
        dirty=dirty,
        link=link,
        passes=(*passes, *_running_pass(passes, rows)),
        # A quick migration interrupts the VM from the start.
        blackout=_blackout_of_rows(passes, rows) if is_live else (start, end),
    )


def _start_seconds(task: Task) -> float:
    return in_seconds(task.started_ns if task.started_ns is not None else task.asked_ns)


def _rows_of(recording: MigrationRecording | None) -> Series:
    return recording.rows() if recording is not None else np.empty((0, COLUMNS))


def _pass_spans(passes: tuple[MemoryPass, ...]) -> tuple[PassSpan, ...]:
    """Return the passes.

    If a pass lacks the memory that it copied, that is what the previous pass left.
    """
    return tuple(
        PassSpan(
            memory_pass.number,
            in_seconds(memory_pass.started_ns),
            in_seconds(memory_pass.ended_ns),
            float(memory_pass.sent_bytes),
            memory_pass.rest_bytes,
            memory_pass.memory_bytes or (passes[place - 1].rest_bytes if place else memory_pass.sent_bytes),
            memory_pass.threshold_bytes,
        )
        for place, memory_pass in enumerate(passes)
    )


def _blackout_of(result: MigrationResult, end_seconds: float) -> _Span:
    """Return the blackout, which follows the last pass of a live migration and ends with other tasks."""
    if result.blackout_seconds <= 0:
        return None
    if result.memory_passes:
        begin = in_seconds(result.memory_passes[-1].ended_ns)
        return (begin, begin + result.blackout_seconds)
    return (end_seconds - result.blackout_seconds, end_seconds)


def _remaining(
    start_seconds: float, passes: tuple[PassSpan, ...], rows: Series, complete_seconds: float | None = None
) -> Line:
    """Return the remaining memory. `complete_seconds`: when the target had all of it."""
    points = dict(zip(rows[:, TIME].tolist(), rows[:, REMAINING].tolist(), strict=True))
    if passes and passes[0].number == 1:
        points[start_seconds] = points[passes[0].start_seconds] = passes[0].memory_bytes
    points |= {span.end_seconds: span.rest_bytes or 0.0 for span in passes}
    if complete_seconds is not None and points:
        points[complete_seconds] = 0.0
    times = sorted(points)
    return np.array(times), np.array([points[moment] for moment in times])


def _estimated_marks(blackout: _Span, timings: MigrationTimings | None) -> dict[str, float]:
    """Estimate the times of a quick migration's steps.

    Writing and reading the state take equally long, and the owner changes at once, as on a Cluster Shared Volume.
    """
    if blackout is None or timings is None:
        return {}
    writing = max(0.0, blackout[1] - blackout[0] - timings.quick_flush_seconds - timings.quick_fixed_seconds) / 2
    saved = min(blackout[1], blackout[0] + writing + timings.quick_flush_seconds)
    return {MOVING_OWNERSHIP: saved, READING: saved}


def _saved_state(result: MigrationResult, blackout: _Span, marks: dict[str, float]) -> tuple[Line, Line]:
    """Return how much state was saved, and how much remains to be read on the other node."""
    if blackout is None or not result.sent_bytes or MOVING_OWNERSHIP not in marks or READING not in marks:
        return EMPTY_LINE, EMPTY_LINE
    size = float(result.sent_bytes)
    saved = np.array([blackout[0], marks[MOVING_OWNERSHIP], blackout[1]]), np.array([0.0, size, size])
    return saved, (np.array([blackout[0], marks[READING], blackout[1]]), np.array([size, size, 0.0]))


def saved_after_seconds(series: MigrationSeries | None) -> float | None:
    """Return how long a quick migration took to save the VM's state, or None if unknown or for other kinds."""
    if series is None or series.kind is not TaskKind.QUICK_MIGRATION or len(series.sent[0]) < 2:
        return None
    return float(series.sent[0][1] - series.sent[0][0])


def _sent_of_passes(start: float, passes: tuple[PassSpan, ...], blackout: _Span, result: MigrationResult) -> Line:
    times, sent = [start], [0.0]
    for span in passes:
        times += [span.start_seconds, span.end_seconds]
        sent += [sent[-1], sent[-1] + span.sent_bytes]
    if blackout is not None:
        times += list(blackout)
        sent += [sent[-1], max(sent[-1], float(result.sent_bytes))]
    return np.array(times), np.array(sent)


def _rates_of_passes(passes: tuple[PassSpan, ...]) -> tuple[Line, Line]:
    """Return the average rates of changed and sent memory per pass, as steps."""
    lasting = [span for span in passes if span.end_seconds > span.start_seconds]
    times = np.array([(span.start_seconds, span.end_seconds) for span in lasting]).ravel()
    lengths = np.array([span.end_seconds - span.start_seconds for span in lasting])
    dirty = np.array([span.rest_bytes or 0.0 for span in lasting])
    sent = np.array([span.sent_bytes for span in lasting])
    return (times, np.repeat(dirty / lengths, 2)), (times, np.repeat(sent / lengths, 2))


def _rates_of_rows(rows: Series) -> tuple[Line, Line]:
    return (rows[:, TIME], rows[:, DIRTY]), (rows[:, TIME], rows[:, LINK])


def _running_pass(finished: tuple[PassSpan, ...], rows: Series) -> tuple[PassSpan, ...]:
    """Return the pass that is running in the last row, if there is one."""
    last = rows[-1]
    if last[PHASE] != _COPYING_CODE:
        return ()
    first_seen = rows[(rows[:, PHASE] == _COPYING_CODE) & (rows[:, PASS] == last[PASS]), TIME][0]
    start = finished[-1].end_seconds if finished else float(first_seen)
    sent = float(last[PASS_SENT])
    memory = float(last[PASS_MEMORY])
    threshold = float(last[THRESHOLD])
    done = float(last[PASS_DONE])
    return (PassSpan(int(last[PASS]), start, float(last[TIME]), sent, None, memory, threshold, done),)


def _blackout_of_rows(finished: tuple[PassSpan, ...], rows: Series) -> _Span:
    if rows[-1, PHASE] not in _PAUSED_CODES or not finished:
        return None
    return finished[-1].end_seconds, float(rows[-1, TIME])
