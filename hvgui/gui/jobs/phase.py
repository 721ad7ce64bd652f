"""The phases of a job, and of each of its parts."""

import enum
from collections.abc import Iterable

from hvgui.cluster.records.tasks import Operation, Task, TaskState
from hvgui.cluster.results.rating import NEUTRAL, Rating


class JobPhase(enum.Enum):
    """How far a job has got."""

    DRAFTING = enum.auto()
    """The form can be changed, and the graphs show a forecast."""
    SENT = enum.auto()
    """The requests are on their way, and no task has been seen yet."""
    RUNNING = enum.auto()
    DONE = enum.auto()
    FAILED = enum.auto()
    """The job was refused, or has failed midway."""
    CANCELED = enum.auto()
    UNKNOWN = enum.auto()
    """Nothing tells how it has ended: a real cluster doesn't answer, or the simulation has stopped."""

    @property
    def is_active(self) -> bool:
        """Whether the job was sent and hasn't ended."""
        return self in (JobPhase.SENT, JobPhase.RUNNING)

    @property
    def is_over(self) -> bool:
        """Whether the job has ended, in whatever way."""
        return self is not JobPhase.DRAFTING and not self.is_active

    @property
    def can_be_tried_again(self) -> bool:
        """Whether the job is known to have ended without doing what was asked."""
        return self in (JobPhase.FAILED, JobPhase.CANCELED)

    @property
    def rating(self) -> Rating:
        """The color of work in this phase, before its harm is counted."""
        if self.is_active:
            return Rating.IN_PROGRESS
        return _RATINGS_OF_ENDS.get(self, Rating.UNKNOWN)


_RATINGS_OF_ENDS = {JobPhase.DONE: Rating.GOOD, JobPhase.FAILED: Rating.BAD, JobPhase.CANCELED: NEUTRAL}
_PHASES_OF_TASKS = {
    TaskState.QUEUED: JobPhase.RUNNING,
    TaskState.RUNNING: JobPhase.RUNNING,
    TaskState.SUCCEEDED: JobPhase.DONE,
    TaskState.FAILED: JobPhase.FAILED,
    TaskState.CANCELLED: JobPhase.CANCELED,
    TaskState.UNKNOWN: JobPhase.UNKNOWN,
}


def phase_of_task(task: Task | Operation) -> JobPhase:
    """Return the phase that a task's state stands for."""
    return _PHASES_OF_TASKS[task.state]


def phase_of_whole(part_phases: Iterable[JobPhase]) -> JobPhase:
    """Return the phase of a job: it runs while any part does, and ends as its worst part has."""
    phases = set(part_phases)
    if not phases:
        return JobPhase.DRAFTING
    if phases == {JobPhase.SENT}:
        return JobPhase.SENT
    if any(phase.is_active for phase in phases):
        return JobPhase.RUNNING
    for bad_end in (JobPhase.FAILED, JobPhase.UNKNOWN, JobPhase.CANCELED):
        if bad_end in phases:
            return bad_end
    return JobPhase.DONE
