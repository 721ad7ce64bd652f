"""Turns the polled jobs of a real step into bytes, a share and a speed."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from hvgui.exchange.recording.live_readings import FileWork
from hvgui.gui.jobs.real_writing.speed import MeasuredSpeed, measure_speed
from hvgui.lab.messages.step_progress import StepProgress

ALMOST_DONE = 0.99


class PlannedWrite(NamedTuple):
    """What one of Hyper-V's jobs is expected to write."""

    work: FileWork
    size_bytes: int


def join_progress(steps: Sequence[StepProgress | None]) -> StepProgress | None:
    """Return the progress of one step, or of a series of moves, which have one job each. None: nothing is tracked."""
    sent = [step for step in steps if step is not None]
    if len(steps) == 1 or not sent:
        return next(iter(sent), None)
    points = tuple(
        point._replace(position=number + point.position)
        for number, step in enumerate(steps)
        if step is not None
        for point in step.points
    )
    is_last = steps[-1] is not None  # An earlier one without progress was skipped.
    newest = sent[-1]
    is_between_jobs = (newest.has_written and not is_last) or (len(sent) > 1 and not newest.points)
    if is_between_jobs and points and not newest.has_stopped:
        return StepProgress(FileWork.MOVE, None, points)
    return newest._replace(points=points, has_written=newest.has_written and is_last)


class WrittenSoFar:
    """A step's progress, weighed by the sizes of its jobs. A *phase* is all its jobs of one kind."""

    def __init__(self, progress: StepProgress, planned: Sequence[PlannedWrite]) -> None:
        self.progress = progress
        # A job without any size still gets a share.
        ends_bytes = np.cumsum([0, *(max(1, write.size_bytes) for write in planned)])
        positions = [point.position for point in progress.points]
        self.ends_bytes = ends_bytes
        """What is written before the first job, and after each."""
        self.whole_bytes = float(ends_bytes[-1])
        self.times_seconds = np.array([point.seconds for point in progress.points])
        self.written_bytes = np.interp(positions, np.arange(len(ends_bytes)), ends_bytes)
        self.phase_bytes = 0.0
        self.done_share: float | None = None
        """How far the present phase is. None: that isn't measured."""
        self.speed: MeasuredSpeed | None = None
        rows = [row for row, write in enumerate(planned) if write.work is progress.work]
        if not rows or progress.why_unmeasured is not None:
            return
        self.phase_bytes = float(ends_bytes[rows[-1] + 1] - ends_bytes[rows[0]])
        shares = (self.written_bytes - ends_bytes[rows[0]]) / self.phase_bytes
        self.done_share = float(np.clip(shares[-1], 0.0, ALMOST_DONE))
        is_of_phase = shares >= 0.0
        self.speed = measure_speed(self.times_seconds[is_of_phase], np.minimum(shares[is_of_phase], ALMOST_DONE))
