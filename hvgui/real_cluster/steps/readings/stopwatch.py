"""Finds out how long a step has written its disks, and whether it had the storage to itself."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.records.storage import TimedJob
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.exchange.recording.live_readings import JobReading, LightReading
from hvgui.exchange.recording.step_records import RealStepKind, SentStep
from hvgui.exchange.runbook.timed_commands import timed_jobs_in
from hvgui.real_cluster.following.last_known_values import is_up

CLOCKS_DIFFER_MS = 5_000
WRITING_STEPS = (
    RealStepKind.ADD_DISK,
    RealStepKind.IMPORT,
    RealStepKind.COPY,
    RealStepKind.NEW_VM,
    RealStepKind.MOVE_STORAGE,
)


class StepStopwatch:
    """Watches one step from its sending on."""

    def __init__(self, sent: SentStep) -> None:
        self._sent = sent
        self._is_alone = True
        self._own_job: JobReading | None = None

    def on_reading(self, reading: LightReading, open_steps: Iterable[SentStep]) -> None:
        """Note the other work on storage. Hyper-V doesn't list every kind, so the other steps count too."""
        others = (step for step in open_steps if step is not self._sent)
        if any(step.goal.kind in WRITING_STEPS for step in others):
            self._is_alone = False
        if not reading.cluster_answers or any(node.silence is not None and is_up(node) for node in reading.nodes):
            self._is_alone = False  # Nobody can tell.
        for job in reading.jobs:
            was_over = job.state.has_ended and job.started_ms + job.elapsed_ms <= self._sent.time_ms
            if was_over or not job.kind.writes_disks:
                continue
            if self._is_own(job):
                self._own_job = job
            else:
                self._is_alone = False

    def _is_own(self, job: JobReading) -> bool:
        goal = self._sent.goal
        if self._own_job is not None:
            return job.key == self._own_job.key
        if job.node != goal.node or job.started_ms < self._sent.time_ms - CLOCKS_DIFFER_MS:
            return False
        if goal.kind is RealStepKind.IMPORT:
            return job.kind is TaskKind.IMPORT
        if goal.kind is RealStepKind.COPY:
            return job.kind is TaskKind.CLONE
        own_kind = TaskKind.STORAGE_MIGRATION if goal.kind is RealStepKind.MOVE_STORAGE else TaskKind.ADD_DISKS
        return job.kind is own_kind and job.vm == goal.vm

    def timed_job(self, output: str) -> TimedJob | None:
        """Return what a step that is done teaches. `output` is that of its script."""
        planned = self._sent.job_to_time
        if planned is None:
            return None
        planned = replace(planned, had_company=not self._is_alone)
        for job in timed_jobs_in(output):
            return replace(planned, seconds=job.seconds)
        # The practice cluster runs no script, but lists this work as a job.
        own = self._own_job
        if own is None or own.state is not TaskState.SUCCEEDED or not own.elapsed_ms:
            return None
        return replace(planned, seconds=own.elapsed_ms / 1000)
